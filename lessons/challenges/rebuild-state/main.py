"""Loads the compacted topic `prices` into a table, and publishes the table."""

import os
import urllib.request

from confluent_kafka import Consumer, KafkaException


def publish(table: dict[bytes, bytes]) -> None:
    """Raises an OSError if the POST fails or gets an error status."""
    body = b"\n".join(key + b" " + value for key, value in table.items())
    with urllib.request.urlopen(os.environ["KAFKA_LAB_EFFECT_URL"], data=body):
        pass


def main() -> None:
    consumer = Consumer(
        {
            "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
            "group.id": "price-cache",
            "auto.offset.reset": "earliest",
        }
    )
    consumer.subscribe(["prices"])

    table: dict[bytes, bytes] = {}
    # Wait for the first record, and then read until the topic is quiet.
    record = consumer.poll()
    while record is not None:
        if record.error():
            raise KafkaException(record.error())
        key, value = record.key(), record.value()
        if key is not None and value is not None:
            table[key] = value
        record = consumer.poll(2.0)

    publish(table)
    consumer.close()


if __name__ == "__main__":
    main()
