"""Reads orders as JSON, and sends each one to the shipping service."""

import json
import os
import urllib.request

from confluent_kafka import Consumer


def ship(value: bytes) -> None:
    """Raises an OSError if the POST fails or gets an error status."""
    urllib.request.urlopen(os.environ["KAFKA_LAB_EFFECT_URL"], data=value).close()


consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "shipping",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
    }
)
consumer.subscribe(["orders"])

while True:
    record = consumer.poll(1.0)
    if record is None or record.error():
        continue
    value = record.value() or b""
    order = json.loads(value)
    print(f"Shipping {order['order']}")
    ship(value)
    consumer.commit(message=record, asynchronous=False)
