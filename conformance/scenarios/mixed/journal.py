"""Brokers that cannot replay the journal refuse a log directory that needs it, and open it after a clean shutdown."""
import os
import subprocess
from collections.abc import Sequence
from pathlib import Path

from harness.cluster import BOTH, JAVA, Cluster, Node, output_of
from harness.paths import CONFORMANCE, HEADWATER
from harness.results import Checks, must, wait_for
from harness.server import server_command

RELEASE_0_3_0 = "b3ce84b"
TOPIC = "orders"
VALUES = [f"value-{number}" for number in range(5)]
SETTING = "headwater.log.journal.enable=true"


def segment_of(node: Node) -> Path:
    return node.data / f"{TOPIC}-0" / f"{0:020}.log"


def java_tools_work(cluster: Cluster, node: Node) -> None:
    """Starts the node, and runs Apache Kafka's tools that read `meta.properties`."""
    cluster.start(node)
    wait_for(lambda: "version=01" in (node.data / "meta.properties").read_text(), 30, "there is no journal")

    storage = cluster.java("kafka.tools.StorageTool")
    must("node.id=1" in output_of([*storage, "info", "-c", node.config]), "kafka-storage does not show the node id")
    added = cluster.tool(node, "org.apache.kafka.tools.MetadataQuorumCommand", "--command-config", node.config, "add-controller", "--dry-run")
    must("controller 1 with directory id" in added, added)


def lose_unsynced_records(cluster: Cluster, node: Node) -> None:
    """Leaves the directory as a power loss can: only the first batch was synced in its segment."""
    cluster.ours("kafka-topics", "--create", "--topic", TOPIC)
    cluster.run_tool([HEADWATER, "kafka-console-producer", "--bootstrap-server", node.address, "--topic", TOPIC, "--sync"], "\n".join(VALUES))
    node.kill()

    segment = segment_of(node)
    os.truncate(segment, 12 + int.from_bytes(segment.read_bytes()[8:12], "big"))
    (node.data / ".headwater_boot").unlink(missing_ok=True)


def refuses(node: Node, command: Sequence[str], reason: str) -> None:
    def files() -> dict[Path, bytes]:
        found = {path: path.read_bytes() for path in node.data.rglob("*") if path.is_file()}
        # Kafka creates this file, without contents, before it finds the marker.
        return {node.data / "__cluster_metadata-0/leader-epoch-checkpoint": b"", **found}

    before = files()
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120, check=False)
    must(done.returncode != 0 and reason in done.stdout, done.stdout)
    must(files() == before, "the directory was changed")


def offline_tools_work(node: Node) -> None:
    output_of([HEADWATER, "storage", "info", "-c", node.config])
    formatting = node.format([*node.cluster.format_options(node), "--ignore-formatted"])
    output, _ = formatting.communicate()
    must(formatting.returncode == 0, output)

    dumped = subprocess.run([HEADWATER, "kafka-dump-log", "--files", segment_of(node)], capture_output=True, text=True, check=True)
    must("lacks records that are in the journal" in dumped.stderr, "kafka-dump-log does not report the incomplete segment")


def serves_all_records(cluster: Cluster, node: Node, command: Sequence[str]) -> None:
    node.spawn(command)
    cluster.ready(node)
    found = cluster.ours("kafka-console-consumer", "--topic", TOPIC, "--partition", "0", "--offset", "earliest",
                         "--max-messages", str(len(VALUES)), "--timeout-ms", "60000")
    must(found.split() == VALUES, f"the topic has {found.split()}")
    node.stop()


def guard(checks: Checks, cluster: Cluster, _kind: str, *, has_metadata_log: bool) -> None:
    earlier = os.environ.get("EARLIER_BINARY") or subprocess.check_output([CONFORMANCE / "scenarios/rolling/release", RELEASE_0_3_0], text=True).strip()
    apart = [] if has_metadata_log else [f"metadata.log.dir={cluster.work}/metadata"]
    node = cluster.add(1, "headwater", BOTH, [SETTING, "headwater.metrics.listener=off", *apart])
    others = {"the earlier release": [earlier, "server", "--config", node.config],
              "Apache Kafka": server_command("apache", node.config, cluster.logged(JAVA))}
    ours = server_command("headwater", node.config)

    checks.check("Apache Kafka's tools read a running node's directory", java_tools_work, cluster, node)
    checks.check("records are only in the journal", lose_unsynced_records, cluster, node)
    Path(node.config).write_text(Path(node.config).read_text().replace(SETTING, ""))
    checks.check("the earlier release refuses the directory", refuses, node, others["the earlier release"], "no usable value for version")
    # Kafka's class path may have no logging backend, so its reason is not checked. It starts with the same configuration below.
    checks.check("Apache Kafka refuses the directory", refuses, node, others["Apache Kafka"], "")
    checks.check("offline tools read the directory", offline_tools_work, node)

    checks.check("the journal is replayed although it is off", serves_all_records, cluster, node, ours)
    checks.check("a node with a journal stops cleanly", serves_all_records, cluster, node, [*ours, "--override", SETTING])
    for name, command in others.items():
        checks.check(f"{name} then serves all records", serves_all_records, cluster, node, command)
