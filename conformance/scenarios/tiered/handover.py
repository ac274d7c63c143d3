"""A node with a tiered directory goes from Apache Kafka with Aiven's plugin to Headwater and back."""
import json
import os
from pathlib import Path

from topic import TIMEOUT_S, Topic, broker_settings

from harness.cluster import BOTH, Cluster, output_of
from harness.paths import HEADWATER
from harness.results import Checks, eventually, must
from harness.tiered import EARLIEST, FIRST_PENDING_UPLOAD, Listed, directory_store

ZSTD = "rsm.config.compression.enabled=true"


class Handover:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.root, self.topic = cluster, Path(cluster.work, "store"), Topic(cluster, "orders")
        self.node = cluster.add(1, "apache", BOTH, [*broker_settings(1), *directory_store(self.root), ZSTD, "broker.session.timeout.ms=60000"])

    def keys(self) -> list[str]:
        return [f"{directory}/{name}" for directory, _, names in os.walk(self.root) for name in names if not name.startswith(".headwater-")]

    def begin(self) -> None:
        self.cluster.start(self.node)
        self.topic.create(1)
        self.write(is_compressed=True)

    def write(self, is_compressed: bool = False) -> None:
        """The first abort marker ends up in a remote segment, and the second in the local one."""
        self.topic.write(3)
        self.topic.write(2)
        self.topic.wait_until_tiered()
        manifest = json.loads(max(self.root.rglob("*.rsm-manifest")).read_text())
        must(manifest["compression"] == is_compressed, f"the last manifest is {manifest}")

    def offsets(self) -> dict[int, Listed]:
        return {timestamp: self.topic.listed(timestamp) for timestamp in range(FIRST_PENDING_UPLOAD, EARLIEST + 1)}

    def restart_as(self, kind: str) -> None:
        def compare() -> None:
            differences = [f"{key} was {before[key]} and is {listed}" for key, listed in self.offsets().items() if listed != before[key]]
            must(not differences, "; ".join(differences))
        before, config = eventually(self.offsets, TIMEOUT_S), Path(self.node.config)
        self.node.stop()
        self.node.kind = kind
        if kind == "apache":
            config.write_text(config.read_text().replace(ZSTD, ""))
        self.node.start()
        self.cluster.ready(self.node, TIMEOUT_S)
        eventually(compare, TIMEOUT_S, every=0.5)

    def read(self) -> None:
        self.topic.search()
        self.topic.compare()

    def verify(self) -> None:
        output_of([HEADWATER, "tiered", "verify", str(self.root / "tier"), "--deep", "--bootstrap-server", self.cluster.bootstrap])

    def expire(self, segments: int) -> None:
        self.topic.expire(segments, self.keys)
        self.topic.read(self.topic.start)

    def delete(self) -> None:
        self.topic.delete()
        eventually(lambda: must(not self.keys(), f"the store still has {self.keys()}"), TIMEOUT_S)


def run(checks: Checks, cluster: Cluster, kind: str) -> None:
    handover = Handover(cluster)
    checks.check("Kafka tiers transactions into zstd chunks", handover.begin)
    checks.check("Headwater takes over, and ListOffsets -2 to -6 are unchanged", handover.restart_as, kind)
    checks.check("Headwater reads Kafka's zstd chunks, and searches them by time", handover.read)
    checks.check("Headwater tiers further transactions of the same producers", handover.write)
    checks.check("Headwater expires some of Kafka's segments", handover.expire, 8)
    checks.check("Kafka takes over, and ListOffsets -2 to -6 are unchanged", handover.restart_as, "apache")
    checks.check("Kafka reads the segments of both, and searches them by time", handover.read)
    checks.check("Kafka tiers transactions into plain chunks", handover.write)
    checks.check("tiered verify accepts the segments of both", handover.verify)
    checks.check("Kafka expires some of Headwater's segments", handover.expire, 8)
    checks.check("Headwater takes over again, and ListOffsets -2 to -6 are unchanged", handover.restart_as, kind)
    checks.check("Headwater reads Kafka's plain chunks, and searches them by time", handover.read)
    checks.check("Headwater deletes the segments of both with the topic", handover.delete)
