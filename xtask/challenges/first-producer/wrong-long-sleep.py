"""Sleeps for longer than the slow broker takes, and never learns that a record failed.

Fails: too-large lost
"""

import os
import sys
import time

from confluent_kafka import Producer


def main() -> None:
    producer = Producer({"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]})

    for line in sys.stdin:
        key, value = line.rstrip("\n").split(" ", 1)
        producer.produce("orders", key=key, value=value)

    time.sleep(10)


if __name__ == "__main__":
    main()
