"""The walk of docs/migrate.md: three nodes of Apache Kafka with its default features and timeouts are replaced one by one, and back.

Each node keeps its configuration file and its data directory, and the clients run all the time.
"""
from harness.cluster import BOTH, LOWERED, Cluster, Node
from layouts import REPLICATED
from load import Load, under_load
from harness.results import Checks, eventually, must

FEATURES = "org.apache.kafka.tools.FeatureCommand"


def change_features(cluster: Cluster, verb: str, levels: list[str]) -> None:
    cluster.tool(cluster.nodes[0], FEATURES, verb, *(word for level in levels for word in ("--feature", level)))


def replace(cluster: Cluster, load: Load, node: Node, kind: str) -> None:
    node.stop()
    node.kind = kind
    node.start()
    cluster.in_sync()
    cluster.elect_preferred()
    load.goes_on()


def leave_a_topic(cluster: Cluster, name: str) -> None:
    cluster.ours("kafka-topics", "--create", "--topic", name, "--config", "retention.ms=123456789")


def topics_are_known(cluster: Cluster, names: list[str]) -> None:
    def all_are() -> None:
        for name in names:
            text = cluster.ours("kafka-topics", "--describe", "--topic", name)
            must("retention.ms=123456789" in text and "ReplicationFactor: 3" in text, text)
    eventually(all_are, 30)


def exchange(checks: Checks, cluster: Cluster, kind: str) -> None:
    checks.check("nodes start", cluster.start, *(cluster.add(node, "apache", BOTH, REPLICATED) for node in cluster.voters))
    with under_load(checks, cluster) as load:
        checks.check("features are lowered", change_features, cluster, "downgrade", LOWERED)
        topics: list[str] = []
        for becomes in (kind, "apache"):
            for node in cluster.nodes:
                checks.check(f"{node} becomes {becomes}", replace, cluster, load, node, becomes)
                topics.append(f"step-{len(topics)}")
                checks.check(f"{cluster.leader()} decides on a topic", leave_a_topic, cluster, topics[-1])
            checks.check("all topics are known", topics_are_known, cluster, topics)
        checks.check("features are raised again", change_features, cluster, "upgrade", [level.replace("=0", "=1") for level in LOWERED])
        checks.check("all clients go on", load.goes_on)
