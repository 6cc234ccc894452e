# Waits for its tasks without checking their results, so the offset commit passes a failed POST.
# Fails: endpoint-fails lost

import os
import urllib.request
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor, wait

from confluent_kafka import Consumer, Message


def ship(value: bytes | None) -> None:
    urllib.request.urlopen(os.environ["KAFKA_LAB_EFFECT_URL"], data=value).close()


def ship_in_order(records: list[Message]) -> None:
    for record in records:
        ship(record.value())


consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "shipping",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
    }
)
consumer.subscribe(["orders"])
pool = ThreadPoolExecutor(max_workers=12)

while True:
    by_key: defaultdict[bytes | None, list[Message]] = defaultdict(list)
    for record in consumer.consume(num_messages=500, timeout=0.5):
        if not record.error():
            by_key[record.key()].append(record)
    tasks = [pool.submit(ship_in_order, records) for records in by_key.values()]
    wait(tasks)
    if tasks:
        consumer.commit(asynchronous=False)
