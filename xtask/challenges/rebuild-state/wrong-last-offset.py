"""Waits for the record just before each end offset, although that offset may be a transaction marker.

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
    ends: dict[int, int] = {}
    for number in consumer.list_topics("prices").topics["prices"].partitions:
        start, end = consumer.get_watermark_offsets(TopicPartition("prices", number))
        # librdkafka reports no position for an empty partition.
        if start < end:
            ends[number] = end
    partitions = [TopicPartition("prices", number, OFFSET_BEGINNING) for number in ends]
    consumer.assign(partitions)

    table: dict[bytes, bytes] = {}
    loading = set(ends)
    while loading:
        record = consumer.poll(0.2)
        if record is not None:
            apply(table, record)
            number = record.partition() or 0
            if (record.offset() or 0) >= ends[number] - 1:
                loading.discard(number)

    publish(table)
    consumer.close()


if __name__ == "__main__":
    main()
