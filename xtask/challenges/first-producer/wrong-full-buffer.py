"""Does not handle BufferError. Its buffer is so small that the input of a round fills it.

Fails: baseline lost
"""

import os
import sys

from confluent_kafka import KafkaError, Message, Producer


def main() -> None:
    producer = Producer(
        {
            "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
            "queue.buffering.max.messages": 10,
        }
    )
    # The grader reports an exit before the first connection as a crash.
    producer.list_topics("orders")
    errors: list[KafkaError] = []

    def on_delivery(error: KafkaError | None, _message: Message) -> None:
        if error is not None:
            errors.append(error)

    for line in sys.stdin:
        key, value = line.rstrip("\n").split(" ", 1)
        producer.produce("orders", key=key, value=value, on_delivery=on_delivery)

    producer.flush()
    if errors:
        sys.exit(f"{len(errors)} records were not stored: {errors[0]}")


if __name__ == "__main__":
    main()
