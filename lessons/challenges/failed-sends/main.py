"""Writes each line `KEY VALUE` of standard input to the topic `orders`, and reports the orders that fail."""

import os
import sys
import urllib.request

from confluent_kafka import KafkaException, Producer


def report_failure(key: bytes) -> None:
    with urllib.request.urlopen(os.environ["KAFKA_LAB_EFFECT_URL"], data=key) as response:
        if response.status != 200:
            raise OSError(f"the endpoint responded with status {response.status}")


def main() -> None:
    producer = Producer({"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]})

    for line in sys.stdin.buffer:
        key, value = line.rstrip(b"\n").split(b" ", 1)
        try:
            producer.produce("orders", key=key, value=value)
        except KafkaException:
            report_failure(key)

    producer.flush()


if __name__ == "__main__":
    main()
