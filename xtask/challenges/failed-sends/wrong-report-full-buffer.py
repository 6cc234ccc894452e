"""Reports a record when the buffer is full. Its buffer is so small that the input of a round fills it.

Fails: baseline false-alarm
"""

import os
import sys
import urllib.request

from confluent_kafka import KafkaError, KafkaException, Message, Producer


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
            "queue.buffering.max.messages": 10,
        }
    )

    for line in sys.stdin.buffer:
        key, value = line.rstrip(b"\n").split(b" ", 1)
        try:
            producer.produce("orders", key=key, value=value, on_delivery=on_delivery)
        except (BufferError, KafkaException):
            report_failure(key)

    producer.flush()


if __name__ == "__main__":
    main()
