"""Replaces the client's retries with a loop of its own, whose sends the broker cannot recognize as repeats.

Fails: lost-response duplicated
"""

import os
import sys

from confluent_kafka import KafkaError, Producer


def try_to_send(producer: Producer, key: str, value: str) -> bool:
    reports: list[KafkaError | None] = []
    producer.produce("orders", key=key, value=value, on_delivery=lambda error, _: reports.append(error))
    producer.flush()
    return reports[0] is None


def main() -> None:
    producer = Producer(
        {
            "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
            "acks": "all",
            "retries": 0,
        }
    )

    for line in sys.stdin:
        key, value = line.rstrip("\n").split(" ", 1)
        while not try_to_send(producer, key, value):
            print(f"sending {value} again", file=sys.stderr)


if __name__ == "__main__":
    main()
