"""Three brokers that keep three replicas of everything, and notice failures soon: a run waits for many of them."""
import os

from harness.cluster import BOTH, Cluster

INTERNAL_PARTITIONS = 3
REPLICATED = ["default.replication.factor=3", "min.insync.replicas=2", "group.initial.rebalance.delay.ms=0",
              f"offsets.topic.num.partitions={INTERNAL_PARTITIONS}", f"transaction.state.log.num.partitions={INTERNAL_PARTITIONS}",
              "auto.leader.rebalance.enable=false", "log.cleaner.dedupe.buffer.size=2097152",
              "initial.broker.registration.timeout.ms=180000"]
HASTY = ["broker.session.timeout.ms=3000", "broker.heartbeat.interval.ms=750", "replica.lag.time.max.ms=5000",
         "replica.socket.timeout.ms=3000", "replica.fetch.backoff.ms=200", "request.timeout.ms=5000",
         "socket.connection.setup.timeout.ms=2000", "socket.connection.setup.timeout.max.ms=2000"]
TESTED = 10


def beside_apache(cluster: Cluster, kind: str) -> None:
    """One broker of this kind; two more and the controllers are Apache Kafka."""
    kinds = {TESTED: kind, TESTED + 1: "apache", TESTED + 2: "apache"}
    cluster.start(*(cluster.add(node, "apache", "controller", REPLICATED + HASTY) for node in cluster.voters),
                  *(cluster.add(node, of, "broker", REPLICATED + HASTY) for node, of in kinds.items()))


def kinds_of_voters(cluster: Cluster, kind: str) -> list[str]:
    """All are of this kind, unless KINDS names one for each."""
    return os.environ.get("KINDS", "").split() or [kind] * len(cluster.voters)


def combined(cluster: Cluster, kind: str) -> None:
    """Each voter is a broker too."""
    kinds = kinds_of_voters(cluster, kind)
    cluster.start(*(cluster.add(node, of, BOTH, REPLICATED + HASTY) for node, of in zip(cluster.voters, kinds, strict=True)))
