"""Uses transactions correctly, but reads with read_uncommitted, the default of Java and franz-go.

Fails: baseline unexpected
"""

import os

from confluent_kafka import Consumer, KafkaException, Producer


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
            "isolation.level": "read_uncommitted",
        }
    )
    consumer.subscribe(["orders"])

    while True:
        orders = consumer.consume(num_messages=10, timeout=0.2)
        if not orders:
            continue
        group = consumer.consumer_group_metadata()
        offsets = consumer.position(consumer.assignment())
        producer.begin_transaction()
        for order in orders:
            if order.error():
                raise KafkaException(order.error())
            producer.produce("invoices", key=order.key(), value=b"invoice-" + (order.value() or b""))
        producer.send_offsets_to_transaction(offsets, group)
        producer.commit_transaction()


if __name__ == "__main__":
    main()
