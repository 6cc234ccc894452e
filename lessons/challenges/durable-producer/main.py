"""Writes each line `KEY VALUE` of standard input to the topic `orders`."""

from __future__ import annotations

import os
import sys

from confluent_kafka import KafkaError, Message, Producer


def main() -> None:
    producer = Producer(
        {
            "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
            # Tuned for low latency.
            "acks": "1",
            "linger.ms": 0,
        }
    )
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
