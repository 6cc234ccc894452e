"""Reads orders in batches, and sends each one to the shipping service."""

import os
import sys
import urllib.request

from confluent_kafka import Consumer, KafkaException


def ship(value: bytes | None) -> None:
    with urllib.request.urlopen(os.environ["KAFKA_LAB_EFFECT_URL"], data=value) as response:
        if response.status != 200:
            raise OSError(f"the endpoint responded with status {response.status}")


# The timeouts are short, so that the group replaces a stuck instance within 10 s.
consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "shipping",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
        "max.poll.interval.ms": 6000,
        "session.timeout.ms": 6000,
        "heartbeat.interval.ms": 1000,
    }
)
consumer.subscribe(["orders"])

while True:
    records = [record for record in consumer.consume(num_messages=500, timeout=1.0) if not record.error()]
    for record in records:
        ship(record.value())
    if records:
        try:
            consumer.commit(asynchronous=False)
        except KafkaException as error:
            print(f"The offset commit failed: {error}", file=sys.stderr)
