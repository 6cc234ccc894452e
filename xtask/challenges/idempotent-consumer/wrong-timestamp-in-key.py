# Adds the record's timestamp to the idempotency key, which differs for an order that was written twice.
# Fails: duplicate-input duplicated

import os
import urllib.request

from confluent_kafka import Consumer


def charge(value: bytes | None, idempotency_key: str) -> None:
    headers = {"Idempotency-Key": idempotency_key}
    request = urllib.request.Request(os.environ["KAFKA_LAB_EFFECT_URL"], data=value, headers=headers)
    urllib.request.urlopen(request).close()


consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "billing",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
    }
)
consumer.subscribe(["orders"])

while True:
    record = consumer.poll(1.0)
    if record is None or record.error():
        continue
    order = record.value() or b""
    charge(order, idempotency_key=f"{order.decode()}-{record.timestamp()[1]}")
    consumer.commit(message=record, asynchronous=False)
