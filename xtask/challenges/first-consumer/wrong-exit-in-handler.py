# Exits from the signal handler in the middle of a batch, and close() commits the whole batch.
# Fails: restart-in-batch lost

import os
import signal
import sys
import urllib.request

from confluent_kafka import Consumer


def ship(value: bytes | None) -> None:
    urllib.request.urlopen(os.environ["KAFKA_LAB_EFFECT_URL"], data=value).close()


signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))

consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "shipping",
        "auto.offset.reset": "earliest",
    }
)
consumer.subscribe(["orders"])

try:
    while True:
        for record in consumer.consume(100, 0.5):
            if not record.error():
                ship(record.value())
finally:
    consumer.close()
