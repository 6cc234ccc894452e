"""Avoids duplicates by committing the offsets before it writes the invoices.

Fails: crash-in-transaction lost
"""

import os

from confluent_kafka import Consumer, KafkaException, Producer


def main() -> None:
    servers = os.environ["KAFKA_BOOTSTRAP_SERVERS"]
    producer = Producer({"bootstrap.servers": servers, "enable.idempotence": True})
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
        orders = consumer.consume(num_messages=10, timeout=0.2)
        if not orders:
            continue
        consumer.commit(asynchronous=False)
        for order in orders:
            if order.error():
                raise KafkaException(order.error())
            producer.produce("invoices", key=order.key(), value=b"invoice-" + (order.value() or b""))
        producer.flush()


if __name__ == "__main__":
    main()
