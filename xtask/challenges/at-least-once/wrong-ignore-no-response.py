# Exits at an error status, but assumes that a POST without a response was processed.
# Fails: endpoint-fails lost

import os
import sys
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
    except ConnectionError as error:
        print(f"no response for {record.value()!r}: {error}", file=sys.stderr)
    consumer.commit(message=record, asynchronous=False)
