"""The clients of one run of `cargo xtask findings`: BOOTSTRAP TOPIC [KEY=VALUE]...

Each line of standard input is a command, which is a method of `Clients` with its arguments. The program prints what
happened to each record as `EVENT NUMBER`, and then `done`. A record's value is its number.
"""

import signal
import sys
import time
from collections.abc import Callable, Iterator
from functools import cached_property
from typing import Any

from confluent_kafka import Consumer, ElectionType, KafkaError, KafkaException, Message, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic  # type: ignore[attr-defined]

# The recommended settings, which the arguments override. The timeouts are librdkafka's defaults.
TOPIC = {"replication.factor": "3", "min.insync.replicas": "2", "unclean.leader.election.enable": "false"}
PRODUCER = {"acks": "all", "enable.idempotence": "true", "delivery.timeout.ms": "300000", "request.timeout.ms": "30000"}
CONSUMER = {"auto.offset.reset": "earliest", "isolation.level": "read_committed", "enable.auto.commit": "false"}

BROKERS = [1, 2, 3]
COMMAND_TIMEOUT_S = 180


def report(event: str, message: Message) -> None:
    print(event, int(message.value() or b""))


def report_delivery(error: KafkaError | None, message: Message) -> None:
    report("fail" if error else "acknowledge", message)


def wait_until(condition: Callable[[], bool]) -> None:
    """Also retries after an error, because a request may reach a broker that is down."""
    while True:
        try:
            if condition():
                return
        except KafkaException as error:
            print(error, file=sys.stderr)
        time.sleep(0.2)


class Clients:
    def __init__(self, bootstrap: str, topic: str) -> None:
        self.common: dict[str, Any] = {"bootstrap.servers": bootstrap, "log_level": 2}
        self.topic = topic
        self.admin = AdminClient(self.common)
        self.sent = 0

    @cached_property
    def producer(self) -> Producer:
        return Producer(self.common | PRODUCER)

    @cached_property
    def transactional_producer(self) -> Producer:
        producer = Producer(self.common | {"transactional.id": self.topic})
        producer.init_transactions()
        return producer

    @cached_property
    def consumer(self) -> Consumer:
        group = {"group.id": self.topic, "session.timeout.ms": 6000, "enable.partition.eof": True}
        consumer = Consumer(self.common | CONSUMER | group)
        consumer.subscribe([self.topic])
        return consumer

    @cached_property
    def log_reader(self) -> Consumer:
        settings = {"isolation.level": "read_uncommitted", "enable.auto.commit": False, "enable.partition.eof": True}
        return Consumer(self.common | settings | {"group.id": "log-reader"})

    def create(self) -> None:
        """Creates the topic with one partition, which broker 1 leads."""
        wait_until(lambda: len(self.admin.list_topics(timeout=5).brokers) == len(BROKERS))
        replicas = BROKERS[: int(TOPIC["replication.factor"])]
        config = {key: value for key, value in TOPIC.items() if key != "replication.factor"}
        topic = NewTopic(self.topic, 1, replica_assignment=[replicas], config=config)
        self.admin.create_topics([topic])[self.topic].result()

        wait_until(lambda: self._is_in_sync(leaders=BROKERS[:1]))

    def await_fencing(self) -> None:
        wait_until(lambda: BROKERS[0] not in self.admin.list_topics(timeout=5).brokers)

    def await_replicas(self) -> None:
        wait_until(lambda: self._is_in_sync(leaders=BROKERS))

    def elect(self) -> None:
        """Requests an unclean election, until one of broker 1's followers leads the partition."""

        def is_elected() -> bool:
            # confluent-kafka 2.16 raises SystemError if this call has a timeout argument.
            self.admin.elect_leaders(ElectionType.UNCLEAN, [TopicPartition(self.topic, 0)]).result()
            return self.admin.list_topics(timeout=5).topics[self.topic].partitions[0].leader in BROKERS[1:]

        wait_until(is_elected)

    def send(self, count: str) -> None:
        self._send(self.producer, int(count))

    def flush(self) -> None:
        self.producer.flush()

    def transact(self, count: str, outcome: str) -> None:
        producer = self.transactional_producer
        producer.begin_transaction()
        print("begin", self.sent)
        first = self.sent
        self._send(producer, int(count))
        # An abort would discard the records that are still in the producer's buffer.
        producer.flush()

        if outcome == "commit":
            producer.commit_transaction()
        else:
            producer.abort_transaction()
        print(outcome, first)

    def consume(self, slow_offset: str = "-1") -> None:
        """Processes records up to the end of the log.

        The record at `slow_offset` stays in progress. The command then ends as soon as the group has committed the
        offsets of the earlier records, so that the caller can kill the process just after an offset commit.
        """
        partition = [TopicPartition(self.topic, 0)]
        for message in self._poll_to_end(self.consumer):
            if message.offset() == int(slow_offset):
                wait_until(lambda: self.consumer.committed(partition, timeout=5)[0].offset >= int(slow_offset))
                return

            report("process", message)
            if CONSUMER["enable.auto.commit"] == "false":
                self.consumer.commit(message=message, asynchronous=False)

    def read_log(self) -> None:
        self.log_reader.assign([TopicPartition(self.topic, 0, 0)])
        for message in self._poll_to_end(self.log_reader):
            report("store", message)

    def _is_in_sync(self, leaders: list[int]) -> bool:
        """Whether every broker is up, every replica is in the ISR, and one of `leaders` leads the partition."""
        cluster = self.admin.list_topics(timeout=5)
        if len(cluster.brokers) < len(BROKERS) or self.topic not in cluster.topics:
            return False

        partition = cluster.topics[self.topic].partitions[0]
        return partition.leader in leaders and len(partition.isrs) == len(partition.replicas)

    def _send(self, producer: Producer, count: int) -> None:
        for number in range(self.sent, self.sent + count):
            print("send", number)
            producer.produce(self.topic, str(number).encode(), on_delivery=report_delivery)
        self.sent += count

    def _poll_to_end(self, consumer: Consumer) -> Iterator[Message]:
        _, end = self.log_reader.get_watermark_offsets(TopicPartition(self.topic, 0), timeout=60)
        while True:
            message = consumer.poll(1)
            if message is None:
                continue

            error = message.error()
            if error is None:
                yield message
            elif error.code() != KafkaError._PARTITION_EOF:
                raise KafkaException(error)
            elif (message.offset() or 0) >= end:
                return


def main() -> None:
    bootstrap, topic, *settings = sys.argv[1:]
    for setting in settings:
        key, value = setting.split("=")
        [part] = [part for part in (TOPIC, PRODUCER, CONSUMER) if key in part]
        part[key] = value

    clients = Clients(bootstrap, topic)
    for line in sys.stdin:
        command, *arguments = line.split()
        # SIGALRM ends the process, even while it waits inside librdkafka.
        signal.alarm(COMMAND_TIMEOUT_S)
        getattr(clients, command)(*arguments)
        signal.alarm(0)
        print("done", flush=True)


if __name__ == "__main__":
    main()
