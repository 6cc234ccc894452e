"""Reads orders as Avro, and sends each one to the billing service."""

import io
import json
import os
import urllib.request
from typing import Any

import fastavro
from confluent_kafka import Consumer

READER_SCHEMA = """
{"type": "record", "name": "Order", "namespace": "shop", "fields": [
  {"name": "id", "type": "string"},
  {"name": "cents", "type": "int"},
  {"name": "currency", "type": "string", "default": "EUR"}
]}
"""


def decode(value: bytes) -> Any:
    # The Avro data follows a header of five bytes.
    return fastavro.schemaless_reader(io.BytesIO(value[5:]), json.loads(READER_SCHEMA), None)


def bill(text: str) -> None:
    """Raises an OSError if the POST fails or gets an error status."""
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
