# Takes every error of the deserializer for a malformed record, and skips it.
# Fails: registry-fails lost

import os
import urllib.request

from confluent_kafka import Consumer
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer
from confluent_kafka.serialization import MessageField, SerializationContext

READER_SCHEMA = """
{"type": "record", "name": "Order", "namespace": "shop", "fields": [
  {"name": "id", "type": "string"},
  {"name": "cents", "type": "long"},
  {"name": "currency", "type": "string", "default": "EUR"}
]}
"""
registry = SchemaRegistryClient({"url": os.environ["SCHEMA_REGISTRY_URL"]})
deserialize = AvroDeserializer(registry, READER_SCHEMA)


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
    try:
        order = deserialize(record.value(), SerializationContext("orders", MessageField.VALUE))
    except Exception as error:
        print(f"Skipping offset {record.offset()}: {error}")
    else:
        bill(f"{order['id']} {order['cents']} {order['currency']}")
    consumer.commit(message=record, asynchronous=False)
