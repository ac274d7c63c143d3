"""Producers continue after the partition has forgotten them, although their next batch is first refused."""
import asyncio
import os
import subprocess
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path

from aiokafka import AIOKafkaProducer
from confluent_kafka import Producer
from harness.cluster import BOTH, Cluster
from harness.paths import HEADWATER
from harness.results import Checks, Failed, must, wait_for
from kafka import KafkaProducer
from records import SECONDS, TRANSACTION_LOG, committed_numbers

ROUNDS, RECORDS_PER_ROUND = 3, 20
# The producer's state expires before each round but the first.
Rounds = Iterator[list[bytes]]
Client = Callable[[str, str, Rounds], None]


def with_librdkafka(bootstrap: str, topic: str, rounds: Rounds) -> None:
    producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, "batch.num.messages": 2})
    for values in rounds:
        for value in values:
            producer.produce(topic, value)
        producer.flush(SECONDS)


def with_librdkafka_transactions(bootstrap: str, topic: str, rounds: Rounds) -> None:
    producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": topic, "batch.num.messages": 2})
    producer.init_transactions(SECONDS)
    for values in rounds:
        producer.begin_transaction()
        for value in values:
            producer.produce(topic, value)
        producer.commit_transaction(SECONDS)


def with_kafka_python(bootstrap: str, topic: str, rounds: Rounds) -> None:
    producer = KafkaProducer(bootstrap_servers=bootstrap, enable_idempotence=True, batch_size=100)
    for values in rounds:
        for delivery in [producer.send(topic, value) for value in values]:
            delivery.get(SECONDS)
    producer.close()


def with_aiokafka(bootstrap: str, topic: str, rounds: Rounds) -> None:
    async def write() -> None:
        async with AIOKafkaProducer(bootstrap_servers=bootstrap, enable_idempotence=True, max_batch_size=100) as producer:
            for values in rounds:
                await asyncio.gather(*[await producer.send(topic, value) for value in values])

    asyncio.run(write())


def with_console_producer(program: Sequence[str], bootstrap: str, topic: str, rounds: Rounds) -> None:
    command = [*program, "--bootstrap-server", bootstrap, "--batch-size", "100", "--timeout", "0", "--request-timeout-ms", "30000", "--topic"]
    with_program(command, bootstrap, topic, rounds)


def with_program(command: Sequence[str], bootstrap: str, topic: str, rounds: Rounds) -> None:
    """The program takes the topic as its last argument, and writes each line of its input."""
    environment = {**os.environ, "BOOTSTRAP": bootstrap}
    with subprocess.Popen([*command, topic], env=environment, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, bufsize=0) as process:
        assert process.stdin
        for values in rounds:
            process.stdin.write(b"".join(value + b"\n" for value in values))
    must(process.returncode == 0, f"exit code {process.returncode}")


def continues(cluster: Cluster, topic: str, client: Client) -> None:
    cluster.ours("kafka-topics", "--create", "--topic", topic)

    def stored() -> list[int]:
        return committed_numbers(cluster.bootstrap, topic, 1).get((b"", 0), [])

    def is_forgotten() -> bool:
        return len(cluster.ours("kafka-transactions", "describe-producers", "--topic", topic, "--partition", "0").splitlines()) == 1

    def rounds() -> Rounds:
        for first in range(0, ROUNDS * RECORDS_PER_ROUND, RECORDS_PER_ROUND):
            wait_for(lambda: len(stored()) >= first and is_forgotten(), SECONDS, "the producer did not write and expire", every=0.5)
            yield [b"%d" % number for number in range(first, first + RECORDS_PER_ROUND)]

    client(cluster.bootstrap, topic, rounds())
    found = stored()
    must(found == list(range(ROUNDS * RECORDS_PER_ROUND)), f"stored: {found}")


def run(checks: Checks, cluster: Cluster) -> None:
    settings = ["producer.id.expiration.ms=1000", "producer.id.expiration.check.interval.ms=100", "log.initial.task.delay.ms=0"]
    checks.check("the broker starts", cluster.start, cluster.add(1, "headwater", BOTH, [*TRANSACTION_LOG, *settings]))

    node_program = ["node", str(Path(__file__).with_name("lines.mjs"))]
    go_programs = os.environ["GO_CHECKS"]
    clients: dict[str, Client] = {
        "librdkafka": with_librdkafka,
        "librdkafka-transactions": with_librdkafka_transactions,
        "kafka-python": with_kafka_python,
        "aiokafka": with_aiokafka,
        "kafkajs": partial(with_program, [*node_program, "kafkajs"]),
        "platformatic": partial(with_program, [*node_program, "platformatic"]),
        "franz-go": partial(with_program, [f"{go_programs}/franz-go", "lines"]),
        "sarama": partial(with_program, [f"{go_programs}/sarama", "lines"]),
        "headwater": partial(with_console_producer, [HEADWATER, "kafka-console-producer"]),
        "java": partial(with_console_producer, cluster.java("org.apache.kafka.tools.ConsoleProducer")),
    }
    for name in os.environ.get("CLIENTS", "").split() or clients:
        with suppress(Failed):
            checks.check(f"{name} continues after its state has expired", continues, cluster, name, clients[name])
