# Posts each order, and commits its offset afterwards. The argument plants one mistake from a public bug report.

import os
import sys
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from confluent_kafka import Consumer, TopicPartition

mistake = sys.argv[1]
consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "shipping",
        "auto.offset.reset": "latest" if mistake == "latest" else "earliest",
        "enable.auto.commit": mistake == "background-commit",
    }
)


def ship(record):
    headers = {"Idempotency-Key": record.key().decode()}
    urllib.request.urlopen(urllib.request.Request(os.environ["KAFKA_LAB_EFFECT_URL"], record.value(), headers)).close()


def ship_and_commit(record):
    ship(record)
    consumer.commit(message=record, asynchronous=False)


def on_assign(_, partitions):
    if mistake == "plus-one":
        resumed = [it for it in consumer.committed(partitions) if it.offset >= 0]
        fresh = [it for it in partitions if it not in resumed]
        consumer.assign(fresh + [TopicPartition(it.topic, it.partition, it.offset + 1) for it in resumed])


consumer.subscribe(["orders"], on_assign=on_assign)
pool = ThreadPoolExecutor(4)
shipping = []
while True:
    for future, shipped in [it for it in shipping if it[0].done()]:
        shipping.remove((future, shipped))
        future.result()
        consumer.commit(message=shipped, asynchronous=False)
    record = consumer.poll(0.1)
    if record is None or record.error():
        continue
    if mistake == "background-commit":
        ship(record)
    elif mistake == "highest-finished":
        shipping.append((pool.submit(ship, record), record))
    elif mistake == "log-and-continue":
        try:
            ship_and_commit(record)
        except OSError as error:
            print("not shipped:", error)
    else:
        ship_and_commit(record)
