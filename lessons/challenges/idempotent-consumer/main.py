"""Reads orders, and charges the customer for each one."""

import os
import urllib.request
import uuid

from confluent_kafka import Consumer


def charge(value: bytes | None, idempotency_key: str) -> None:
    headers = {"Idempotency-Key": idempotency_key}
    request = urllib.request.Request(os.environ["KAFKA_LAB_EFFECT_URL"], data=value, headers=headers)
    with urllib.request.urlopen(request) as response:
        if response.status != 200:
            raise OSError(f"the endpoint responded with status {response.status}")


consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "billing",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
    }
)
consumer.subscribe(["orders"])

while True:
    record = consumer.poll(1.0)
    if record is None or record.error():
        continue
    charge(record.value(), idempotency_key=str(uuid.uuid4()))
    consumer.commit(message=record, asynchronous=False)
