# Rewinds a new group by itself, but keeps auto.offset.reset=latest, which applies to an added partition.
# Fails: new-partitions lost

import os
import signal
import threading
import urllib.request

from confluent_kafka import OFFSET_BEGINNING, Consumer, TopicPartition


def ship(value: bytes | None) -> None:
    urllib.request.urlopen(os.environ["KAFKA_LAB_EFFECT_URL"], data=value).close()


def rewind_new_group(consumer: Consumer, partitions: list[TopicPartition]) -> None:
    if all(it.offset < 0 for it in consumer.committed(partitions)):
        consumer.assign([TopicPartition(it.topic, it.partition, OFFSET_BEGINNING) for it in partitions])


stopping = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stopping.set())

consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "shipping",
    }
)
consumer.subscribe(["orders"], on_assign=rewind_new_group)

while not stopping.is_set():
    record = consumer.poll(1.0)
    if record is None or record.error():
        continue
    ship(record.value())
consumer.close()
