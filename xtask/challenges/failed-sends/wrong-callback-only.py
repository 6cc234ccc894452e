"""Relies on the delivery reports alone, although produce() itself rejects a record above its size limit.

Fails: too-large lost
"""

import os
import sys
import urllib.request

from confluent_kafka import KafkaError, Message, Producer


def report_failure(key: bytes) -> None:
    with urllib.request.urlopen(os.environ["KAFKA_LAB_EFFECT_URL"], data=key):
        pass


def on_delivery(error: KafkaError | None, message: Message) -> None:
    if error is not None:
        report_failure(message.key() or b"")


def main() -> None:
    producer = Producer(
        {
            "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
            "message.max.bytes": 100_000,
        }
    )
    # The grader reports an exit before the first connection as a crash.
    producer.list_topics("orders")

    for line in sys.stdin.buffer:
        key, value = line.rstrip(b"\n").split(b" ", 1)
        producer.produce("orders", key=key, value=value, on_delivery=on_delivery)

    producer.flush()


if __name__ == "__main__":
    main()
