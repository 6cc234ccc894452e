"""Subscribes in a group that all instances share, and reads its partitions from the beginning to their ends.

Fails: two-instances lost
"""

import os
import urllib.request

from confluent_kafka import Consumer, KafkaError, KafkaException, TopicPartition


def publish(table: dict[bytes, bytes]) -> None:
    body = b"\n".join(key + b" " + value for key, value in table.items())
    with urllib.request.urlopen(os.environ["KAFKA_LAB_EFFECT_URL"], data=body):
        pass


def main() -> None:
    consumer = Consumer(
        {
            "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
            "group.id": "price-cache",
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
            "enable.partition.eof": True,
            "heartbeat.interval.ms": 500,
        }
    )
    table: dict[bytes, bytes] = {}
    has_ended: dict[int, bool] = {}

    def on_assign(_consumer: Consumer, partitions: list[TopicPartition]) -> None:
        table.clear()
        has_ended.clear()
        has_ended.update({it.partition: False for it in partitions})

    consumer.subscribe(["prices"], on_assign=on_assign)
    while not has_ended or not all(has_ended.values()):
        record = consumer.poll(0.2)
        if record is None:
            continue
        error = record.error()
        key = record.key() or b""
        value = record.value()
        if error is not None:
            if error.code() != KafkaError._PARTITION_EOF:
                raise KafkaException(error)
            has_ended[record.partition() or 0] = True
        elif value is None:
            table.pop(key, None)
        else:
            table[key] = value

    publish(table)
    consumer.close()


if __name__ == "__main__":
    main()
