# Copies orders to `invoices` in transactions, and exits at any error. The argument plants one mistake.

import os
import signal
import sys

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

mistake = sys.argv[1]
servers = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]}
config = servers | {"group.id": "billing", "auto.offset.reset": "earliest", "enable.auto.commit": False}
producer = Producer(servers | {"transactional.id": "billing-" + os.environ["KAFKA_LAB_INSTANCE"]})
producer.init_transactions()
consumer = Consumer(config)
consumer.subscribe(["orders"])
# A consumer that never joins has no generation, so the group cannot fence the offsets that carry its metadata.
member = Consumer(config) if mistake == "unfenced" else consumer


def send_offsets(offsets, group):
    # librdkafka 2.16 can hang here after the group coordinator has crashed, and ignores a timeout
    # (confluentinc/librdkafka#5511 and #5456). The alarm then ends the process, which is restarted.
    signal.alarm(8)
    try:
        producer.send_offsets_to_transaction(offsets, group)
    finally:
        signal.alarm(0)


while True:
    orders = [record for record in consumer.consume(20, 0.2) if not record.error()]
    if not orders:
        continue
    group = member.consumer_group_metadata()
    offsets = {order.partition(): TopicPartition("orders", order.partition(), order.offset() + 1) for order in orders}
    producer.begin_transaction()
    try:
        for order in orders:
            producer.produce("invoices", order.value(), order.key())
        producer.flush()
        send_offsets(list(offsets.values()), group)
        producer.commit_transaction()
    except KafkaException:
        if mistake != "no-rewind":
            raise
        producer.abort_transaction()
