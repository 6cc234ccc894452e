"""Aborts a failed transaction and keeps polling, so its orders never get an invoice (KAFKA-17582).

Fails: aborted-transaction lost
"""

import os

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition


def main() -> None:
    servers = os.environ["KAFKA_BOOTSTRAP_SERVERS"]
    instance = os.environ["KAFKA_LAB_INSTANCE"]
    producer = Producer({"bootstrap.servers": servers, "transactional.id": f"billing-{instance}"})
    producer.init_transactions()
    consumer = Consumer(
        {
            "bootstrap.servers": servers,
            "group.id": "billing",
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
            "isolation.level": "read_committed",
        }
    )
    consumer.subscribe(["orders"])

    while True:
        order = consumer.poll(0.2)
        if order is None:
            continue
        if order.error():
            raise KafkaException(order.error())
        group = consumer.consumer_group_metadata()
        offsets = [TopicPartition("orders", order.partition() or 0, (order.offset() or 0) + 1)]
        producer.begin_transaction()
        try:
            producer.produce("invoices", key=order.key(), value=b"invoice-" + (order.value() or b""))
            producer.send_offsets_to_transaction(offsets, group)
            producer.commit_transaction()
        except KafkaException as exception:
            if not exception.args[0].txn_requires_abort():
                raise
            producer.abort_transaction()


if __name__ == "__main__":
    main()
