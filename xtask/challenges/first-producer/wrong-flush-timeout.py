"""Checks the delivery reports, but flushes with a timeout and ignores how many records remain.

Fails: slow-broker lost
"""

import os
import sys

from confluent_kafka import KafkaError, Message, Producer


def main() -> None:
    producer = Producer({"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]})
    errors: list[KafkaError] = []

    def on_delivery(error: KafkaError | None, _message: Message) -> None:
        if error is not None:
            errors.append(error)

    for line in sys.stdin:
        key, value = line.rstrip("\n").split(" ", 1)
        producer.produce("orders", key=key, value=value, on_delivery=on_delivery)

    producer.flush(2)
    if errors:
        sys.exit(f"{len(errors)} records were not stored: {errors[0]}")


if __name__ == "__main__":
    main()
