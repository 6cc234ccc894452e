"""Run with `pytest`, or with: kafka-lab dev --port 0 -- pytest test_faults.py"""

import json
import os
import urllib.request
import uuid
from collections.abc import Iterator
from typing import Any

import pytest
from confluent_kafka import KafkaError, Message, Producer
from confluent_kafka.admin import AdminClient, NewTopic


def lab(method: str, path: str, body: dict[str, Any] | None = None) -> Any:
    """Calls the lab's HTTP API, and returns the JSON of its response."""
    request = urllib.request.Request(
        os.environ["KAFKA_LAB_API"] + path,
        method=method,
        data=None if body is None else json.dumps(body).encode(),
        headers={"Authorization": f"Bearer {os.environ['KAFKA_LAB_TOKEN']}", "Content-Type": "application/json"},
    )
    with urllib.request.urlopen(request, timeout=30) as response:
        return json.load(response)


@pytest.fixture
def topic(kafka: dict[str, str]) -> Iterator[str]:
    """A new topic with one partition. The test's faults are removed afterwards."""
    name = f"payments-{uuid.uuid4()}"
    admin = AdminClient(kafka)
    admin.create_topics([NewTopic(name, num_partitions=1)])[name].result(30)
    yield name
    lab("DELETE", "/api/faults")


def send(producer: Producer, topic: str) -> tuple[KafkaError | None, Message]:
    """Sends one record, and returns its delivery report."""
    reports = []
    producer.produce(topic, value="paid", on_delivery=lambda error, message: reports.append((error, message)))
    assert producer.flush(30) == 0
    return reports[0]


def test_the_producer_retries_a_retriable_error(kafka: dict[str, str], topic: str) -> None:
    lab("POST", "/api/faults", {"api": "Produce", "topic": topic, "count": 2, "error": "NOT_ENOUGH_REPLICAS"})

    error, message = send(Producer(kafka), topic)

    assert (error, message.offset()) == (None, 0)
    assert [fault["fired"] for fault in lab("GET", "/api/faults")] == [2]


def test_only_the_delivery_report_shows_a_permanent_error(kafka: dict[str, str], topic: str) -> None:
    lab("POST", "/api/faults", {"api": "Produce", "topic": topic, "error": "TOPIC_AUTHORIZATION_FAILED"})

    # Neither produce() nor flush() raises an exception.
    error, _ = send(Producer(kafka), topic)

    assert error is not None and error.code() == KafkaError.TOPIC_AUTHORIZATION_FAILED
