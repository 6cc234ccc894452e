# Exits when a POST fails, but commits its record first.
# Fails: endpoint-fails lost

import os
import urllib.request

from confluent_kafka import Consumer


def ship(value: bytes | None) -> None:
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
    try:
        ship(record.value())
    finally:
        consumer.commit(message=record, asynchronous=False)
