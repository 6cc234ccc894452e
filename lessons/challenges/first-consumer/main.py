"""Reads orders, and sends each one to the shipping service."""

import os
import urllib.request

from confluent_kafka import Consumer


def ship(value: bytes | None) -> None:
    with urllib.request.urlopen(os.environ["KAFKA_LAB_EFFECT_URL"], data=value) as response:
        if response.status != 200:
            raise OSError(f"the endpoint responded with status {response.status}")


consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "shipping",
    }
)
consumer.subscribe(["orders"])

while True:
    record = consumer.poll(1.0)
    if record is None or record.error():
        continue
    ship(record.value())
