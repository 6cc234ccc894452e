"""Starts `kafka-lab dev` for a plain `pytest`, as an IDE runs it."""

import os
import subprocess
from collections.abc import Iterator

import pytest

DEV = ["kafka-lab", "dev", "--port", "0", "--topic", "orders:3"]
VARIABLES = ["KAFKA_BOOTSTRAP_SERVERS", "KAFKA_LAB_API", "KAFKA_LAB_TOKEN"]


@pytest.fixture(scope="session")
def kafka() -> Iterator[dict[str, str]]:
    """The client settings of a disposable cluster, which all tests share."""
    # Only `dev` sets this variable, whereas KAFKA_BOOTSTRAP_SERVERS may name a production cluster.
    if "KAFKA_LAB_API" in os.environ:
        yield {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]}
        return

    # `cat` ends when its input is closed, and so the cluster stops even if pytest is killed.
    script = "echo " + " ".join(f"${name}" for name in VARIABLES) + "; cat"
    command = [*DEV, "--", "sh", "-c", script]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as dev:
        assert dev.stdout is not None
        if not any(line.startswith("ready ") for line in dev.stdout):
            pytest.fail("kafka-lab dev did not start; its error is in the captured stderr")
        os.environ.update(zip(VARIABLES, dev.stdout.readline().split(), strict=True))
        yield {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]}
