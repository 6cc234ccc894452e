# Rewinds only if its group does not exist yet, and keeps auto.offset.reset=latest.
# Fails: crash-before-commit lost

import os
import urllib.request

from confluent_kafka import OFFSET_BEGINNING, Consumer, TopicPartition
from confluent_kafka.admin import AdminClient


def ship(value: bytes | None) -> None:
    urllib.request.urlopen(os.environ["KAFKA_LAB_EFFECT_URL"], data=value).close()


def rewind(consumer: Consumer, partitions: list[TopicPartition]) -> None:
    consumer.assign([TopicPartition(it.topic, it.partition, OFFSET_BEGINNING) for it in partitions])


admin = AdminClient({"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]})
is_first_run = all(group.group_id != "shipping" for group in admin.list_consumer_groups().result().valid)

consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "shipping",
        "enable.auto.commit": False,
    }
)
if is_first_run:
    consumer.subscribe(["orders"], on_assign=rewind)
else:
    consumer.subscribe(["orders"])

while True:
    record = consumer.poll(1.0)
    if record is None or record.error():
        continue
    ship(record.value())
    consumer.commit(message=record, asynchronous=False)
