# Dead-letters a whole batch, including its valid orders, when one record is malformed.
# Fails: poison unexpected

import json
import os
import urllib.request

from kafka import KafkaConsumer, KafkaProducer, OffsetAndMetadata


def ship(value: bytes | None) -> None:
    urllib.request.urlopen(os.environ["KAFKA_LAB_EFFECT_URL"], data=value).close()


producer = KafkaProducer(bootstrap_servers=os.environ["KAFKA_BOOTSTRAP_SERVERS"])
consumer = KafkaConsumer(
    bootstrap_servers=os.environ["KAFKA_BOOTSTRAP_SERVERS"],
    group_id="shipping",
    auto_offset_reset="earliest",
    enable_auto_commit=False,
)
consumer.subscribe(["orders"])

while True:
    for partition, records in consumer.poll(timeout_ms=1000).items():
        try:
            for record in records:
                json.loads(record.value or b"")
        except ValueError:
            for record in records:
                producer.send("orders.dlt", key=record.key, value=record.value).get()
        else:
            for record in records:
                ship(record.value)
        consumer.commit({partition: OffsetAndMetadata(records[-1].offset + 1)})
