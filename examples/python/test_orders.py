"""Run with `pytest`, or with: kafka-lab dev --port 0 --topic orders:3 -- pytest"""

from confluent_kafka import Consumer, Producer


def test_an_order_reaches_the_billing_group(kafka):
    producer = Producer(kafka)
    producer.produce("orders", key="ana", value="coffee")
    assert producer.flush(30) == 0

    consumer = Consumer({**kafka, "group.id": "billing", "auto.offset.reset": "earliest"})
    try:
        consumer.subscribe(["orders"])
        record = consumer.poll(30)
        assert (record.key(), record.value()) == (b"ana", b"coffee")
    finally:
        consumer.close()
