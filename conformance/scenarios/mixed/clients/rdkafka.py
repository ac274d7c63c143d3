"""Clients of librdkafka that write a history down (crates/testing/history/src/format.rs), a thread and a file for each.

usage: rdkafka.py BOOTSTRAP TOPIC PARTITIONS PAUSE_MS FOLDER
"""
import itertools
import os
import random
import sys
import threading
import time
import traceback
from collections.abc import Callable
from typing import Any

from confluent_kafka import Consumer, KafkaException, Producer

BOOTSTRAP, TOPIC, PARTITIONS, PAUSE_S, FOLDER = sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4]) / 1000, sys.argv[5]
# They give a broker up soon, and a record never.
COMMON: dict[str, Any] = {"bootstrap.servers": BOOTSTRAP, "socket.timeout.ms": 3000, "socket.connection.setup.timeout.ms": 2000,
                          "reconnect.backoff.max.ms": 500, "topic.metadata.refresh.interval.ms": 2000, "metadata.max.age.ms": 900000}
PRODUCER = COMMON | {"enable.idempotence": True, "request.timeout.ms": 3000, "linger.ms": 0}


class Recorder:
    def __init__(self, name: str, client: int) -> None:
        self.file = os.open(f"{FOLDER}/rdkafka-{name}.history", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
        self.client, self.values = client, itertools.count(client * 1_000_000)

    def write(self, event: str, *steps: str) -> None:
        os.write(self.file, f"{time.time_ns() // 1_000_000} {self.client} {event} {'; '.join(steps)}\n".encode())


def send_round(producer: Producer, recorder: Recorder) -> list[str]:
    """Two records for each partition; the steps with their offsets."""
    records = [(partition, next(recorder.values)) for partition in [*range(PARTITIONS)] * 2]
    recorder.write("add", *(f"send {TOPIC}-{partition} {value}" for partition, value in records))
    reports: list[Any] = []
    for partition, value in records:
        producer.produce(TOPIC, str(value).encode(), partition=partition, on_delivery=lambda _, report: reports.append(report))
    producer.flush()
    steps = []
    for report in sorted(reports, key=lambda report: int(report.value())):
        if report.error():
            raise KafkaException(report.error())
        offset = "" if report.offset() is None else f"@{report.offset()}"
        steps.append(f"send {TOPIC}-{report.partition()} {int(report.value())}{offset}")
    return steps


def send(recorder: Recorder) -> None:
    producer = Producer(PRODUCER)
    while True:
        recorder.write("begin alone")
        recorder.write("done alone", *send_round(producer, recorder))
        time.sleep(PAUSE_S)


def insist(call: Callable[[], None]) -> None:
    while True:
        try:
            return call()
        except KafkaException as error:
            if not error.args[0].retriable():
                raise


def write(recorder: Recorder) -> None:
    producer = Producer(PRODUCER | {"transactional.id": "rdkafka", "transaction.timeout.ms": 300_000})
    insist(producer.init_transactions)
    while True:
        time.sleep(PAUSE_S)
        producer.begin_transaction()
        recorder.write("begin transaction")
        outcome = "failed"
        try:
            steps = send_round(producer, recorder)
            if random.randrange(5):
                outcome = "unknown"
                insist(producer.commit_transaction)
                recorder.write("done transaction", *steps)
                continue
        except KafkaException:
            traceback.print_exc()
        recorder.write(f"{outcome} transaction")
        insist(producer.abort_transaction)


def read(recorder: Recorder) -> None:
    consumer = Consumer(COMMON | {"group.id": "classic", "partition.assignment.strategy": "range", "auto.offset.reset": "earliest",
                                  "session.timeout.ms": 10000, "max.poll.interval.ms": 10000, "heartbeat.interval.ms": 1000,
                                  "auto.commit.interval.ms": 2000})
    steps: list[str] = []
    consumer.subscribe([TOPIC], on_assign=lambda _, given: steps.extend(f"seek {TOPIC}-{it.partition}" for it in given))
    while True:
        recorder.write("begin alone")
        record: Any = consumer.poll(0.5)
        if record and not record.error():
            steps.append(f"poll {TOPIC}-{record.partition()} {int(record.value())}@{record.offset()}")
        recorder.write("done alone", *steps)
        steps.clear()


def give_up(failure: threading.ExceptHookArgs) -> None:
    traceback.print_exception(failure.exc_value)
    os._exit(1)


threading.excepthook = give_up
for client, (name, work) in enumerate({"send": send, "write": write, "classic": read}.items(), 20):
    threading.Thread(target=work, args=[Recorder(name, client)]).start()
