# Finishes the whole batch on SIGTERM, before close() commits it. Uses the consumer group protocol.

import os
import signal
import threading
import urllib.request

from confluent_kafka import Consumer


def ship(value: bytes | None) -> None:
    urllib.request.urlopen(os.environ["KAFKA_LAB_EFFECT_URL"], data=value).close()


stopping = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stopping.set())

consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "shipping",
        "auto.offset.reset": "earliest",
        "group.protocol": "consumer",
    }
)
consumer.subscribe(["orders"])

while not stopping.is_set():
    for record in consumer.consume(100, 0.5):
        if not record.error():
            ship(record.value())
consumer.close()
