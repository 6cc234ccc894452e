"""Collects orders, and sends them to the warehouse in bulk."""

import os
import signal
import sys
import threading
import time
import urllib.request

from confluent_kafka import Consumer, KafkaException, Message

FLUSH_INTERVAL_S = 2.0


def reserve(values: list[bytes]) -> None:
    """Raises an OSError if the POST fails or gets an error status."""
    urllib.request.urlopen(os.environ["KAFKA_LAB_EFFECT_URL"], data=b"\n".join(values)).close()


consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "warehouse",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
        "heartbeat.interval.ms": 1000,
    }
)
buffer: list[Message] = []


def flush() -> None:
    if not buffer:
        return
    reserve([record.value() or b"" for record in buffer])
    buffer.clear()
    try:
        consumer.commit(asynchronous=False)
    except KafkaException as error:
        print(f"The offset commit failed: {error}", file=sys.stderr)


stopping = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stopping.set())
consumer.subscribe(["orders"])

next_flush = time.monotonic() + FLUSH_INTERVAL_S
while not stopping.is_set():
    record = consumer.poll(0.1)
    if record is not None and not record.error():
        buffer.append(record)
    if time.monotonic() >= next_flush:
        flush()
        next_flush = time.monotonic() + FLUSH_INTERVAL_S
flush()
consumer.close()
