"""A broker of each kind shares one tiered directory. Each starts a replica from the other's remote segments, and then leads it."""
from pathlib import Path

from topic import Topic, broker_settings

from harness.cluster import BOTH, Cluster, Node
from harness.results import Checks
from harness.tiered import directory_store


def move(topic: Topic, source: Node, target: Node) -> None:
    topic.create(source.id)
    topic.write(3)
    topic.move_to(target)


def lead(topic: Topic) -> None:
    topic.write(2)
    topic.wait_until_tiered()
    topic.search()
    topic.compare()


def run(checks: Checks, cluster: Cluster, kind: str) -> None:
    settings = [*broker_settings(2), *directory_store(Path(cluster.work, "store")), "rsm.config.compression.enabled=true", "broker.session.timeout.ms=60000"]
    kafka, ours = cluster.add(1, "apache", BOTH, settings), cluster.add(2, kind, "broker", settings)
    checks.check("both brokers start", cluster.start, kafka, ours)
    for source, target in ((kafka, ours), (ours, kafka)):
        topic = Topic(cluster, f"from{source.id}")
        checks.check(f"{target} starts a replica from the remote segments of {source}, with all producers", move, topic, source, target)
        checks.check(f"{target} continues to tier it, and serves every record", lead, topic)
