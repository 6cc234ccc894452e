# Logs a failed POST without committing it, but the offset commit of the next record covers it.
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
    except OSError as error:
        print(f"could not ship {record.value()!r}: {error}", file=sys.stderr)
        continue
    consumer.commit(message=record, asynchronous=False)
