"""Stores each order in PostgreSQL once: it inserts first, commits the offset afterwards, and ignores repeats."""

import json
import os

import psycopg
from confluent_kafka import Consumer, KafkaException

database = psycopg.connect(autocommit=True)  # The PG* variables name the server.
with database.transaction():
    # Two instances that start together must not both create the table.
    database.execute("SELECT pg_advisory_xact_lock(1)")
    database.execute("CREATE TABLE IF NOT EXISTS orders (id text PRIMARY KEY, cents integer NOT NULL)")

consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "order-sink",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
    }
)
consumer.subscribe(["orders"])

while True:
    record = consumer.poll(1.0)
    if record is None or record.error():
        continue
    order = json.loads(record.value() or b"")
    # A crash before the commit repeats the record, and the primary key makes the second insert harmless.
    database.execute("INSERT INTO orders VALUES (%s, %s) ON CONFLICT DO NOTHING", (order["id"], order["cents"]))
    try:
        consumer.commit(message=record, asynchronous=False)
    except KafkaException as error:
        # A rebalance has moved the partition, and its new owner repeats the record.
        print("the offset was not committed:", error)
