"""Expects one record for each offset, which neither compaction nor transactions leave.

Fails: compacted stalled
"""

import os
import urllib.request

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Message, TopicPartition


def publish(table: dict[bytes, bytes]) -> None:
    body = b"\n".join(key + b" " + value for key, value in table.items())
    with urllib.request.urlopen(os.environ["KAFKA_LAB_EFFECT_URL"], data=body):
        pass


def apply(table: dict[bytes, bytes], record: Message) -> None:
    if record.error():
        raise KafkaException(record.error())
    key = record.key() or b""
    value = record.value()
    if value is None:
        table.pop(key, None)
    else:
        table[key] = value


def main() -> None:
    consumer = Consumer(
        {
            "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
            "group.id": "price-cache",
            "auto.offset.reset": "earliest",
        }
    )
    numbers = consumer.list_topics("prices").topics["prices"].partitions
    partitions = [TopicPartition("prices", number, OFFSET_BEGINNING) for number in numbers]
    consumer.assign(partitions)

    table: dict[bytes, bytes] = {}
    remaining = sum(end - start for start, end in map(consumer.get_watermark_offsets, partitions))
    while remaining > 0:
        record = consumer.poll(0.2)
        if record is not None:
            apply(table, record)
            remaining -= 1

    publish(table)
    consumer.close()


if __name__ == "__main__":
    main()
