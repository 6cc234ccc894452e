# Reads only the last byte of the schema ID, which works until a registry has 256 schemas.
# Fails: baseline crash-loop

import io
import json
import os
import urllib.request
from typing import Any

import fastavro
from confluent_kafka import Consumer


def fetch(path: str) -> Any:
    with urllib.request.urlopen(os.environ["SCHEMA_REGISTRY_URL"] + path) as response:
        return json.loads(json.load(response)["schema"])


def decode(value: bytes) -> Any:
    schema_id = value[4]
    writer = fetch(f"/schemas/ids/{schema_id}")
    return {"currency": "EUR"} | fastavro.schemaless_reader(io.BytesIO(value[5:]), writer)


def bill(text: str) -> None:
    urllib.request.urlopen(os.environ["KAFKA_LAB_EFFECT_URL"], data=text.encode()).close()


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
    order = decode(record.value() or b"")
    bill(f"{order['id']} {order['cents']} {order['currency']}")
    consumer.commit(message=record, asynchronous=False)
