# Takes the return of flush() for success, although it also returns after a failed delivery.
# Fails: dead-letter-fails lost

import json
import os
import urllib.request

from confluent_kafka import Consumer, Message, Producer


def ship(value: bytes) -> None:
    urllib.request.urlopen(os.environ["KAFKA_LAB_EFFECT_URL"], data=value).close()


producer = Producer({"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]})


def dead_letter(record: Message) -> None:
    producer.produce("orders.dlt", record.value(), record.key())
    producer.flush()


consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "shipping",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
    }
)
consumer.subscribe(["orders"])

while True:
    record = consumer.poll(1.0)
    if record is None or record.error():
        continue
    value = record.value() or b""
    try:
        json.loads(value)
    except ValueError:
        dead_letter(record)
    else:
        ship(value)
    consumer.commit(message=record, asynchronous=False)
