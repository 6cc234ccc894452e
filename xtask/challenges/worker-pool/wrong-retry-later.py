# Moves a record whose POST has failed to the end of its key's queue, so later records overtake it.
# Fails: endpoint-fails reordered

import os
import time
import urllib.request
from collections import defaultdict, deque
from concurrent.futures import ThreadPoolExecutor

from confluent_kafka import Consumer, Message


def ship(value: bytes | None) -> None:
    urllib.request.urlopen(os.environ["KAFKA_LAB_EFFECT_URL"], data=value).close()


def ship_in_order(records: list[Message]) -> None:
    queue = deque(records)
    while queue:
        record = queue.popleft()
        try:
            ship(record.value())
        except OSError:
            queue.append(record)
            time.sleep(0.2)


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
    for task in tasks:
        task.result()
    if tasks:
        consumer.commit(asynchronous=False)
