"""Queues every record, flushes, and derives the exit status from the delivery reports."""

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
        while True:
            try:
                producer.produce("orders", key=key, value=value, on_delivery=on_delivery)
                break
            except BufferError:
                # The buffer is full, so wait for delivery reports.
                producer.poll(1.0)
        producer.poll(0)

    producer.flush()
    if errors:
        sys.exit(f"{len(errors)} records were not stored: {errors[0]}")


if __name__ == "__main__":
    main()
