"""Takes the return of flush() for success.

Fails: too-large lost
"""

import os
import sys

from confluent_kafka import Producer


def main() -> None:
    producer = Producer({"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]})

    for line in sys.stdin:
        key, value = line.rstrip("\n").split(" ", 1)
        producer.produce("orders", key=key, value=value)

    producer.flush()


if __name__ == "__main__":
    main()
