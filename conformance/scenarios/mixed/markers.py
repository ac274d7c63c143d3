"""A broker dies while transactions are decided and their markers are not all written: all of each counts, or nothing.

Three brokers take turns as the transactions' coordinator, as leader of the first partition, and as leader of the second one and
coordinator of the groups. The coordinator is barred from opening connections, which holds its markers back, while its followers still
fetch the decision. The leaders' files show that the moment is the right one. The Java client (transaction.version 2) and librdkafka (the
protocol before it) each commit one transaction and abort one.
"""
import itertools
import subprocess
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass

import layouts
import logs
from harness.cluster import Cluster, Node
from confluent_kafka import OFFSET_INVALID, Consumer, Producer, TopicPartition
from copiers import coordinator_partition
from load import JAVA_CLIENT
from harness.network import Namespaces
from harness.results import Checks, eventually, must


class Java:
    def __init__(self, cluster: Cluster) -> None:
        with open(f"{cluster.work}/java.log", "wb") as log:
            self.process = subprocess.Popen([*JAVA_CLIENT, "Transactions", cluster.bootstrap],
                                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True)

    def tell(self, *words: str) -> None:
        print(*words, file=self.process.stdin, flush=True)
        must(self.process.stdout and self.process.stdout.readline() == "ok\n", f"the Java client failed at {words}, see java.log")

    def open(self, name: str, topic: str, group: str) -> None:
        self.tell("open", name, topic, group)

    def end(self, name: str, commits: bool) -> None:
        self.tell("commit" if commits else "abort", name)

    def close(self) -> None:
        self.process.kill()
        self.process.wait()


class Rdkafka:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.producers: dict[str, Producer] = {}

    def open(self, name: str, topic: str, group: str) -> None:
        producer = self.producers[name] = Producer(
            {"bootstrap.servers": self.cluster.bootstrap, "transactional.id": name, "transaction.timeout.ms": 300_000, "log_level": 0})
        producer.init_transactions(60)
        producer.begin_transaction()
        for partition in (0, 1):
            producer.produce(topic, name.encode(), partition=partition)
        must(producer.flush(60) == 0, f"{name} cannot write")
        with consumer_of(self.cluster, group) as consumer:
            producer.send_offsets_to_transaction([TopicPartition(topic, 0, 1)], consumer.consumer_group_metadata(), 60)

    def end(self, name: str, commits: bool) -> None:
        producer = self.producers.pop(name)
        (producer.commit_transaction if commits else producer.abort_transaction)(60)


def consumer_of(cluster: Cluster, group: str) -> closing[Consumer]:
    return closing(Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": group, "isolation.level": "read_committed",
                             "enable.auto.commit": False, "enable.partition.eof": True, "log_level": 0}))


@dataclass
class Transaction:
    client: Java | Rdkafka
    name: str
    group: str
    commits: bool


class Case:
    """A topic with four open transactions."""

    def __init__(self, cluster: Cluster, java: Java, topic: str, roles: list[Node]) -> None:
        assert isinstance(cluster.network, Namespaces)
        self.cluster, self.network, self.topic = cluster, cluster.network, topic
        self.coordinator, self.first, self.second = roles
        create(cluster, topic, [[self.first, self.second, self.coordinator], [self.second, self.first, self.coordinator]])
        clients: list[Java | Rdkafka] = [java, Rdkafka(cluster)]
        self.transactions = [
            Transaction(client, self.name_at(self.coordinator, f"id-{number}"), self.name_at(self.second, f"group-{number}"), commits)
            for number, (client, commits) in enumerate(itertools.product(clients, (True, False)))]
        for it in self.transactions:
            it.client.open(it.name, topic, it.group)
        cluster.in_sync()
        cluster.elect_preferred()

    def name_at(self, coordinator: Node, word: str) -> str:
        partition = list(self.cluster.brokers).index(coordinator.id)
        names = (f"{self.topic}-{word}-{number}" for number in itertools.count())
        return next(name for name in names if coordinator_partition(name) == partition)

    def decide(self) -> None:
        for it in self.transactions:
            it.client.end(it.name, it.commits)

    def markers(self, node: Node, partition: int) -> int:
        return sum(batch.is_control for batch in logs.batches(node, f"{self.topic}-{partition}"))

    def coordinator_dies(self) -> Node:
        with self.network.barred(self.coordinator.id, [self.first.port, self.second.port]):
            self.decide()
            must(self.markers(self.first, 0) == self.markers(self.second, 1) == 0, "a marker has got through")
            self.coordinator.kill()
        return self.coordinator

    def leader_dies(self) -> Node:
        with self.network.barred(self.coordinator.id, [self.second.port]):
            self.decide()
            eventually(lambda: must(self.markers(self.first, 0), "no marker in the first partition"), 30)
            self.second.kill()
            must(self.markers(self.second, 1) == 0, "a marker has got through")
        return self.second

    def read(self, partition: int) -> list[str]:
        """All that is committed, if no transaction is open."""
        found = []
        with consumer_of(self.cluster, "reader") as consumer:
            consumer.assign([TopicPartition(self.topic, partition, 0)])
            while (record := consumer.poll(5)) is not None and not record.error():
                found.append((record.value() or b"").decode())
        # The end of the partition, behind a record and a marker of each.
        must(record is not None and (record.offset() or 0) >= 2 * len(self.transactions), f"a transaction is open in partition {partition}")
        return found

    def all_or_nothing(self) -> None:
        committed = [it.name for it in self.transactions if it.commits]
        found = eventually(lambda: [self.read(0), self.read(1)], 90, every=0.5)
        must(found == [committed, committed], f"{found} instead of {committed} in each partition")
        for it in self.transactions:
            with consumer_of(self.cluster, it.group) as consumer:
                [stands] = consumer.committed([TopicPartition(self.topic, 0)], 60)
            must(not stands.error and stands.offset == (1 if it.commits else OFFSET_INVALID), f"{it.group}: {stands}")


def create(cluster: Cluster, topic: str, replicas: list[list[Node]], *options: str) -> None:
    assignment = ",".join(":".join(str(node.id) for node in nodes) for nodes in replicas)
    cluster.ours("kafka-topics", "--create", "--topic", topic, "--replica-assignment", assignment, *options)


def play(cluster: Cluster, java: Java, roles: list[Node], fault: Callable[[Case], Node]) -> None:
    case = Case(cluster, java, f"{fault.__name__.split('_')[0]}-{roles[0].id}", roles)
    dead = fault(case)
    case.all_or_nothing()
    dead.start()
    cluster.in_sync()
    cluster.elect_preferred()


def run(checks: Checks, cluster: Cluster) -> None:
    brokers = list(cluster.brokers.values())
    turns = [brokers[turn:] + brokers[:turn] for turn in range(layouts.INTERNAL_PARTITIONS)]
    for topic in ("__transaction_state", "__consumer_offsets"):
        create(cluster, topic, turns, "--config", "cleanup.policy=compact")
    with closing(Java(cluster)) as java:
        for roles in turns:
            checks.check(f"the coordinator, {roles[0]}, dies before its first marker", play, cluster, java, roles, Case.coordinator_dies)
            checks.check(f"a leader, {roles[2]}, dies between the markers of {roles[0]}", play, cluster, java, roles, Case.leader_dies)
    checks.check("the same batches everywhere", logs.equal, cluster)


def beside_apache(checks: Checks, cluster: Cluster, kind: str) -> None:
    checks.check("nodes start", layouts.beside_apache, cluster, kind)
    run(checks, cluster)


def combined(checks: Checks, cluster: Cluster, kind: str) -> None:
    checks.check("nodes start", layouts.combined, cluster, kind)
    run(checks, cluster)
