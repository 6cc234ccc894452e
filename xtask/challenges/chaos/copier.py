# Copies each order to `invoices`, and commits once the copy is stored. The argument plants one mistake.

import os
import sys

from confluent_kafka import Consumer, Producer

mistake = sys.argv[1]
servers = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]}
producer = Producer(servers | ({"acks": 0} if mistake == "acks-zero" else {"enable.idempotence": True}))
consumer = Consumer(servers | {"group.id": "billing", "auto.offset.reset": "earliest", "enable.auto.commit": False})
consumer.subscribe(["orders"])

errors = []
while True:
    record = consumer.poll(1.0)
    if record is None or record.error():
        continue
    producer.produce("invoices", record.value(), b"invoice", on_delivery=lambda error, _: errors.append(error))
    producer.flush()
    error = errors.pop()
    if error is not None and mistake != "unchecked-flush":
        sys.exit(f"not stored: {error}")
    consumer.commit(message=record, asynchronous=False)
