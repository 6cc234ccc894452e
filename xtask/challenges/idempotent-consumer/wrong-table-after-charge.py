# Sends no idempotency key, and adds each order to a table of its own after the charge.
# Fails: crash-after-effect duplicated

import os
import sqlite3
import tempfile
import urllib.request

from confluent_kafka import Consumer


def charge(value: bytes | None) -> None:
    urllib.request.urlopen(os.environ["KAFKA_LAB_EFFECT_URL"], data=value).close()


consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "billing",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
    }
)
consumer.subscribe(["orders"])

# The table must outlive a restart, but not the round, which has its own cluster.
name = f"charged-{os.getppid()}-{consumer.list_topics().cluster_id}.db"
database = sqlite3.connect(os.path.join(tempfile.gettempdir(), name), isolation_level=None)
database.execute("PRAGMA synchronous = OFF")
database.execute("CREATE TABLE IF NOT EXISTS charged (id PRIMARY KEY)")

while True:
    record = consumer.poll(1.0)
    if record is None or record.error():
        continue
    if database.execute("SELECT 1 FROM charged WHERE id = ?", [record.value()]).fetchone() is None:
        charge(record.value())
        database.execute("INSERT INTO charged VALUES (?)", [record.value()])
    consumer.commit(message=record, asynchronous=False)
