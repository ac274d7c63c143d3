"""Three voters of which one is of the other kind. That one follows, leads, makes the voters dynamic, and changes them."""
import re
import shutil
from pathlib import Path

from harness.cluster import Cluster, Node
from harness.results import Checks, eventually, must

QUORUM = "org.apache.kafka.tools.MetadataQuorumCommand"
FEATURES = "org.apache.kafka.tools.FeatureCommand"
# Snapshots come early. No election comes of a busy machine.
CONTROLLERS = ["metadata.log.max.record.bytes.between.snapshots=2000", "controller.quorum.fetch.timeout.ms=6000"]


class Quorum:
    def __init__(self, cluster: Cluster, one: str, two: str, kind: str) -> None:
        self.cluster = cluster
        self.one, *self.two = (cluster.add(node, of, "controller") for node, of in zip(cluster.voters, (one, two, two)))
        patient = ["initial.broker.registration.timeout.ms=300000"]
        self.ours, self.theirs = cluster.add(10, kind, "broker", patient), cluster.add(11, "apache", "broker", patient)
        self.topics: list[str] = []

    def voters(self) -> dict[int, tuple[str, int]]:
        """Their directories, and how many records they lack."""
        rows = [line.split() for line in self.cluster.ours("kafka-metadata-quorum", "describe", "--replication").splitlines()[1:]]
        return {int(row[0]): (row[1], int(row[3])) for row in rows if row[-1] != "Observer"}

    def voters_are(self, *nodes: Node, dynamic: bool = True) -> None:
        wanted = {node.id: (directory(node) if dynamic else "A" * 22, 0) for node in nodes}
        eventually(lambda: must((found := self.voters()) == wanted, f"{found}, not {wanted}"), 120, every=0.5)

    def decides(self) -> None:
        """One more topic, and each broker that runs knows them all."""
        self.topics.append(f"topic-{len(self.topics)}")
        eventually(lambda: self.cluster.ours("kafka-topics", "--create", "--if-not-exists", "--topic", self.topics[-1]), 120)
        wanted = {f"{topic}-0" for topic in self.topics}
        running = [broker for broker in (self.ours, self.theirs) if broker.process]
        eventually(lambda: must(all(wanted <= set(it.metadata().partitions) for it in running), f"a broker lacks one of {wanted}"), 60)

    def follows(self) -> None:
        self.cluster.start(*self.two, self.ours)
        self.cluster.start(self.one)
        self.decides()
        self.voters_are(self.one, *self.two, dynamic=False)
        must(self.cluster.leader() in self.two, "the latecomer leads")

    def leads(self) -> None:
        """When the leader is killed, no other voter has the last record."""
        leader = self.cluster.leader()
        other = next(node for node in self.two if node is not leader)
        other.kill()
        self.decides()
        leader.kill()
        other.start()
        self.decides()
        leader.start()
        self.voters_are(self.one, *self.two, dynamic=False)
        must(self.cluster.leader() is self.one, f"{self.cluster.leader()} leads")

    def registers_a_broker(self) -> None:
        self.cluster.start(self.theirs)
        self.decides()

    def upgrades(self) -> None:
        # Each voter has to tell its directory first.
        eventually(lambda: self.cluster.tool(self.theirs, FEATURES, "upgrade", "--feature", "kraft.version=1"), 90, every=2)
        self.voters_are(self.one, *self.two)

    def takes_a_new_disk(self) -> None:
        node = self.two[0]
        node.kill()
        shutil.rmtree(node.data)
        joins = f"controller.quorum.bootstrap.servers={self.cluster.controllers_at}\ncontroller.quorum.auto.join.enable=true"
        Path(node.config).write_text(re.sub("controller.quorum.voters=.*", joins, Path(node.config).read_text()))
        must(node.format(["--no-initial-controllers"]).wait() == 0, "it cannot be formatted")
        node.start()
        self.voters_are(self.one, *self.two)
        must(not (node.data / "__cluster_metadata-0" / f"{0:020}.log").exists(), "it has not begun with a snapshot")

    def removes_itself(self) -> None:
        self.cluster.tool(self.theirs, QUORUM, "remove-controller", "-i", str(self.one.id), "-d", directory(self.one))
        self.voters_are(*self.two)
        self.decides()

    def is_added_again(self) -> None:
        eventually(lambda: self.cluster.tool(self.ours, QUORUM, "--command-config", self.one.config, "add-controller"), 90, every=2)
        self.voters_are(self.one, *self.two)

    def outlives_a_stop(self) -> None:
        self.cluster.leader().stop()
        self.decides()


def directory(node: Node) -> str:
    return str(re.findall("directory.id=(.*)", (node.data / "meta.properties").read_text())[0])


def walk(checks: Checks, quorum: Quorum) -> None:
    for step in (quorum.follows, quorum.leads, quorum.registers_a_broker, quorum.upgrades, quorum.takes_a_new_disk,
                 quorum.removes_itself, quorum.is_added_again, quorum.outlives_a_stop):
        checks.check(f"{quorum.one} {step.__name__.replace('_', ' ')}", step)


def one_of_ours(checks: Checks, cluster: Cluster, kind: str) -> None:
    walk(checks, Quorum(cluster, kind, "apache", kind))


def two_of_ours(checks: Checks, cluster: Cluster, kind: str) -> None:
    walk(checks, Quorum(cluster, "apache", kind, kind))
