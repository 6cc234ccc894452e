# Tries each POST three times, and then commits its record whether or not it succeeded.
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
    for _ in range(3):
        try:
            ship(record.value())
            break
        except OSError as error:
            print(f"could not ship {record.value()!r}: {error}", file=sys.stderr)
    consumer.commit(message=record, asynchronous=False)
