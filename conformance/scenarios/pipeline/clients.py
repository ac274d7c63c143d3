"""The applications beside the pipeline: a producer of events and jobs, a queue's worker, and a consumer of the REST Proxy."""
import http.client
import threading
import time
from collections import Counter
from contextlib import closing, suppress
from functools import partial
from typing import Any

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Message, Producer, ShareConsumer, TopicPartition
from nodes import WAIT_S, Cluster

from harness.results import must

EVENTS, JOBS = "events", "jobs"
REST_JSON = "application/vnd.kafka.json.v2+json"
# A fault hits the REST consumer's node only at times, so its instance is also replaced after this many commits.
COMMITS_PER_INSTANCE = 5
# What a request to a node raises while a fault lasts.
REQUEST_ERRORS = (AssertionError, OSError, http.client.HTTPException)

# The key and the value of each record, by partition and offset.
Records = dict[tuple[int, int], tuple[bytes | None, bytes | None]]


def read(client: dict[str, Any], topic: str) -> Records:
    """All committed records of a topic."""
    records: Records = {}
    with closing(Consumer({**client, "group.id": "checks", "enable.auto.commit": False, "enable.partition.eof": True, "fetch.wait.max.ms": 50})) as consumer:
        unfinished = set(consumer.list_topics(topic, 30).topics[topic].partitions)
        must(unfinished, f"{client['bootstrap.servers']} has no topic {topic}")
        consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in unfinished])
        deadline = time.monotonic() + WAIT_S
        while unfinished:
            must(time.monotonic() < deadline, f"the partitions {unfinished} of {topic} cannot be read to their end")
            for message in consumer.consume(1000, 0.1):
                partition, offset, error = message.partition(), message.offset(), message.error()
                assert partition is not None and offset is not None
                if error is None:
                    records[partition, offset] = message.key(), message.value()
                elif error.code() == KafkaError._PARTITION_EOF:
                    unfinished.discard(partition)
    return records


def must_have_none(numbers: set[int], what: str) -> None:
    must(not numbers, f"{len(numbers)} {what}: {sorted(numbers)[:10]}")


class Clients:
    """Each record's value is a number. It is written once to each topic."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.password = cluster, "secret-0"
        self.acknowledged: dict[str, set[int]] = {EVENTS: set(), JOBS: set()}
        self.refused: list[str] = []
        self.done_jobs: set[int] = set()
        self.seen_events: set[int] = set()
        self.last_rest_error = "none"
        # By partition: the offset after the latest event that the REST consumer has seen, and after the latest that it has committed.
        self.seen_ends: Counter[int] = Counter()
        self.committed_ends: Counter[int] = Counter()
        self.wrong_positions: list[str] = []

    def create(self) -> None:
        command = self.cluster.command
        command("topics", "create", f"{EVENTS}:2", "-c", "remote.storage.enable=true", "-c", "local.retention.ms=1000", "-c", "segment.ms=8000")
        command("topics", "create", f"{JOBS}:2")
        command("kafka-configs", "--alter", "--group", "workers", "--add-config", "share.auto.offset.reset=earliest,share.delivery.count.limit=10")
        command("users", "create", "reader", "--password-file", "-", stdin=self.password)
        command("acls", "create", "reader", "read", "--topic", EVENTS, "--group", "readers")

    def producer(self) -> Producer:
        return Producer({**self.cluster.client, "enable.idempotence": True, "topic.metadata.refresh.interval.ms": 5000})

    def send(self, producer: Producer, topic: str, number: int) -> None:
        producer.produce(topic, str(number).encode(), str(number % 50).encode(), on_delivery=partial(self.delivered, topic, number))

    def delivered(self, topic: str, number: int, error: KafkaError | None, _: Message) -> None:
        if error is None:
            self.acknowledged[topic].add(number)
        else:
            self.refused.append(f"{topic} {number}: {error}")

    def produce(self, stop: threading.Event) -> None:
        producer, number = self.producer(), 0
        while not stop.wait(0.25):
            for _ in range(3):
                number += 1
                self.send(producer, EVENTS, number)
                self.send(producer, JOBS, number)
            producer.poll(0)
        must(producer.flush(WAIT_S) == 0, "the producer cannot deliver its last records")
        must(not self.refused, f"{len(self.refused)} records were refused: {self.refused[:3]}")

    def work_on_jobs(self, stop: threading.Event) -> None:
        with ShareConsumer({**self.cluster.client, "group.id": "workers"}) as queue:
            queue.subscribe([JOBS])
            while not stop.wait(0.2):
                try:
                    self.done_jobs.update(int(job.value() or b"") for job in queue.poll(0.5) if not job.error())
                except KafkaException as error:
                    if error.args[0].fatal():
                        raise

    def consume_over_rest(self, stop: threading.Event) -> None:
        """At least once, as the manual describes it: commit after processing, and replace the instance after a failed request."""
        while not stop.wait(1):
            instance = None
            try:
                settings = {"format": "json", "auto.offset.reset": "earliest", "auto.commit.enable": "false"}
                instance = self.rest("POST", "/rest/consumers/readers", settings)["base_uri"]
                self.rest("POST", f"{instance}/subscription", {"topics": [EVENTS]})
                commits = 0
                while commits < COMMITS_PER_INSTANCE and not stop.wait(0.7):
                    if records := self.rest("GET", f"{instance}/records?timeout=1000"):
                        self.note_seen(records)
                        self.rest("POST", f"{instance}/offsets")
                        self.committed_ends |= Counter({record["partition"]: record["offset"] + 1 for record in records})
                        commits += 1
            except REQUEST_ERRORS as error:
                self.last_rest_error = str(error)
            if instance:
                with suppress(*REQUEST_ERRORS):
                    self.rest("DELETE", instance)

    def note_seen(self, records: list[dict[str, Any]]) -> None:
        """Checks each position at once, because a later reset to the earliest offset would hide a skipped event."""
        for record in records:
            partition, offset = record["partition"], record["offset"]
            least, most = self.committed_ends[partition], self.seen_ends[partition]
            if not least <= offset <= most:
                self.wrong_positions.append(f"offset {offset} of partition {partition} instead of {least} to {most}")

            self.seen_ends[partition] = max(most, offset + 1)
            self.seen_events.add(record["value"])

    def rest(self, method: str, url: str, body: object = None) -> Any:
        return self.cluster.request(method, url, body, f"reader:{self.password}", REST_JSON)

    def must_have_done_all_jobs(self) -> None:
        must(self.acknowledged[JOBS], "no job was acknowledged")
        must_have_none(self.acknowledged[JOBS] - self.done_jobs, "jobs are missing")

    def must_have_seen_all_events(self) -> None:
        must(self.acknowledged[EVENTS], "no event was acknowledged")
        must_have_none(self.acknowledged[EVENTS] - self.seen_events, f"events are missing (the last error was: {self.last_rest_error})")

    def must_have_resumed_at_commits(self) -> None:
        must(self.committed_ends, f"no commit has succeeded (the last error was: {self.last_rest_error})")
        must(not self.wrong_positions, f"{len(self.wrong_positions)} events follow a gap or were already committed: {self.wrong_positions[:3]}")

    def must_store_each_event_once(self) -> None:
        counts = Counter(int(value or b"") for _, value in read(self.cluster.client, EVENTS).values())
        must_have_none(self.acknowledged[EVENTS] - set(counts), "events are lost")
        must_have_none({number for number, count in counts.items() if count > 1}, "events are stored twice")
