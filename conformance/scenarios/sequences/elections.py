"""New librdkafka producers write their first records with metadata from before a leader election.

librdkafka lowers its count of requests in flight before it puts a refused batch back. In between, the new leader's thread can send
the next batch. Latency and a busy machine make that likely.
"""
import json
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import slow_proxy
from confluent_kafka import Producer
from harness.cluster import BOTH, Cluster
from harness.propagation import wait_for_metadata
from harness.results import Checks, must
from records import SECONDS, TRANSACTION_LOG, committed_numbers

TOPIC = "ordered"
BROKERS = [1, 2, 3]
PARTITIONS = 12
# librdkafka polls without a pause while it waits for the refused batches, so many producers share each wait.
PRODUCERS_PER_ELECTION = 20
RECORDS_PER_PARTITION = 20


class Writer:
    """A producer that has its id and the topic's metadata, but has not written to the topic."""

    def __init__(self, bootstrap: str, number: int) -> None:
        self.key = b"%d" % number
        self.is_transactional = number % 2 == 1
        self.errors: list[object] = []
        settings = {"bootstrap.servers": bootstrap, "enable.idempotence": "true", "batch.num.messages": "5", "enable.sparse.connections": "false",
                    "log_level": "2"}
        self.producer = Producer({**settings, "transactional.id": f"writer-{number}"} if self.is_transactional else {**settings})

    def prepare(self) -> None:
        if self.is_transactional:
            self.producer.init_transactions(SECONDS)
            self.producer.begin_transaction()

        # The additional partition exists only to make the producer fetch its id and the leaders.
        self.producer.produce(TOPIC, b"0", partition=PARTITIONS)
        must(self.producer.flush(SECONDS) == 0, "the first record was not delivered")

    def write(self) -> None:
        for number in range(RECORDS_PER_PARTITION):
            for partition in range(PARTITIONS):
                self.producer.produce(TOPIC, b"%d" % number, self.key, partition, on_delivery=lambda error, _: self.errors.append(error))

    def finish(self) -> None:
        self.producer.flush(SECONDS)
        must(self.errors == [None] * (PARTITIONS * RECORDS_PER_PARTITION), f"delivery reports: {set(self.errors)}")
        if self.is_transactional:
            self.producer.commit_transaction(SECONDS)
        self.producer.close()


def start(cluster: Cluster) -> str:
    """Starts the brokers, each with a listener behind a proxy, and returns the proxies' addresses."""
    proxies = []
    for number in BROKERS:
        node = cluster.add(number, "headwater", BOTH if number in cluster.voters else "broker", TRANSACTION_LOG)
        port, proxy_port = cluster.network.port(), cluster.network.port()
        slow_proxy.start(proxy_port, port)
        proxies.append(f"127.0.0.1:{proxy_port}")

        text = Path(node.config).read_text().replace("\nlisteners=", f"\nlisteners=SLOW://127.0.0.1:{port},")
        text = text.replace("protocol.map=", "protocol.map=SLOW:PLAINTEXT,")
        Path(node.config).write_text(f"{text}advertised.listeners=PLAINTEXT://{node.address},SLOW://{proxies[-1]}\n")

    cluster.start(*cluster.nodes)
    cluster.ours("kafka-topics", "--create", "--topic", TOPIC, "--partitions", str(PARTITIONS + 1), "--replication-factor", "3")
    return ",".join(proxies)


def move_leaders(cluster: Cluster) -> None:
    current = cluster.brokers[1].metadata().partitions
    assignments = [current[f"{TOPIC}-{partition}"].replicas for partition in range(PARTITIONS)]
    rotated = [{"topic": TOPIC, "partition": partition, "replicas": [*others, first]} for partition, (first, *others) in enumerate(assignments)]
    plan = Path(cluster.work, "plan.json")
    plan.write_text(json.dumps({"version": 1, "partitions": rotated}))

    cluster.ours("kafka-reassign-partitions", "--execute", "--reassignment-json-file", str(plan))
    wait_for_metadata(cluster.bootstrap)
    cluster.elect_preferred()


def write(cluster: Cluster, proxies: str, producers: int) -> None:
    for first in range(0, producers, PRODUCERS_PER_ELECTION):
        writers = [Writer(proxies, number) for number in range(first, min(first + PRODUCERS_PER_ELECTION, producers))]
        with ThreadPoolExecutor(len(writers)) as pool:
            list(pool.map(Writer.prepare, writers))

        move_leaders(cluster)
        for writer in writers:
            writer.write()
        for writer in writers:
            writer.finish()


def verify(cluster: Cluster, producers: int) -> None:
    stored = committed_numbers(cluster.bootstrap, TOPIC, PARTITIONS)
    expected = list(range(RECORDS_PER_PARTITION))
    written = [(b"%d" % number, partition) for number in range(producers) for partition in range(PARTITIONS)]

    wrong = {pair: stored.get(pair) for pair in written if stored.get(pair) != expected}
    must(not wrong, f"{len({key for key, _ in wrong})} of {producers} producers have other records: {wrong}")


def run(checks: Checks, cluster: Cluster, producers: int) -> None:
    proxies = checks.check("three brokers start behind slow proxies", start, cluster)
    checks.check(f"{producers} producers have all records acknowledged", write, cluster, proxies, producers)
    checks.check("each record is stored once and in order", verify, cluster, producers)

    gaps = sum(node.log.read_text().count("previous batch is not known") for node in cluster.nodes)
    print(f"the brokers logged {gaps} batches that came too early")
