# Resumes after the committed offset, although that offset already names the next record to read.
# Fails: crash-in-effect lost

import os
import urllib.request

from confluent_kafka import Consumer, TopicPartition


def ship(value: bytes | None) -> None:
    urllib.request.urlopen(os.environ["KAFKA_LAB_EFFECT_URL"], data=value).close()


def resume(consumer: Consumer, partitions: list[TopicPartition]) -> None:
    committed = consumer.committed(partitions)
    for partition in committed:
        if partition.offset >= 0:
            partition.offset += 1
    consumer.assign(committed)


consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "shipping",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
    }
)
consumer.subscribe(["orders"], on_assign=resume)

while True:
    record = consumer.poll(1.0)
    if record is None or record.error():
        continue
    ship(record.value())
    consumer.commit(message=record, asynchronous=False)
