"""Reads orders, and sends them to the shipping service from a pool of threads."""

import os
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from confluent_kafka import Consumer


def ship(value: bytes | None) -> None:
    """Raises an OSError if the POST fails or gets an error status."""
    urllib.request.urlopen(os.environ["KAFKA_LAB_EFFECT_URL"], data=value).close()


consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "shipping",
        "auto.offset.reset": "earliest",
    }
)
consumer.subscribe(["orders"])
pool = ThreadPoolExecutor(max_workers=4)

while True:
    record = consumer.poll(1.0)
    if record is None or record.error():
        continue
    pool.submit(ship, record.value())
