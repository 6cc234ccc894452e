"""Reports each record whose delivery report has an error, and each that produce() rejects."""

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


def send(producer: Producer, key: bytes, value: bytes) -> None:
    while True:
        try:
            producer.produce("orders", key=key, value=value, on_delivery=on_delivery)
            return
        except BufferError:
            producer.poll(1.0)
        except KafkaException:
            report_failure(key)
            return


def main() -> None:
    producer = Producer({"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]})

    for line in sys.stdin.buffer:
        key, value = line.rstrip(b"\n").split(b" ", 1)
        send(producer, key, value)
        producer.poll(0)

    producer.flush()


if __name__ == "__main__":
    main()
