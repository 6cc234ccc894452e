"""Run with: kafka-lab dev --port 0 --topic orders:3 -- pytest"""

import os

from confluent_kafka import Consumer, Producer

CONFIG = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]}


def test_an_order_reaches_the_billing_group():
    producer = Producer(CONFIG)
    producer.produce("orders", key="ana", value="coffee")
    assert producer.flush(30) == 0

    consumer = Consumer({**CONFIG, "group.id": "billing", "auto.offset.reset": "earliest"})
    try:
        consumer.subscribe(["orders"])
        record = consumer.poll(30)
        assert (record.key(), record.value()) == (b"ana", b"coffee")
    finally:
        consumer.close()
