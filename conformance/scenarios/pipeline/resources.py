"""Samples what the nodes use during a long run, and decides whether it stays bounded."""
import os
import re
import threading
from collections import defaultdict
from contextlib import suppress
from pathlib import Path
from statistics import median

from nodes import Cluster, Node

from harness.results import must

INTERVAL_S = 5
# Steady growth from zero makes the last third of a run 1.67 times as large as the middle one.
ALLOWED_RATIO = 1.2
# Added to the limit, for what varies with the tasks that a node has at the moment.
ALLOWANCES = {"memory in MiB": 32, "threads": 8, "descriptors": 40, "internal partitions": 0, "internal topics in MiB": 4}
# These grow by design until limits that a run does not reach: a record for each remote segment, audited request or change of metadata.
GROWING_LOGS = ("__remote_log_metadata-", "__headwater_audit-", "__cluster_metadata-")


def process_usage(pid: int) -> dict[str, float]:
    status = dict(re.findall(r"^(\w+):\s+(\d+)", Path(f"/proc/{pid}/status").read_text(), re.MULTILINE))
    return {"memory in MiB": int(status["RssAnon"]) / 1024, "threads": int(status["Threads"]), "descriptors": len(os.listdir(f"/proc/{pid}/fd"))}


def topic_usage(node: Node) -> dict[str, float]:
    partitions = [path for path in node.data.glob("_*-[0-9]*") if not path.name.startswith(GROWING_LOGS)]
    size = sum(segment.stat().st_size for partition in partitions for segment in partition.glob("*.log"))
    return {"internal partitions": len(partitions), "internal topics in MiB": size / (1 << 20)}


class Resources:
    def __init__(self) -> None:
        # By resource, and then by its user.
        self.samples: dict[str, dict[str, list[float]]] = {resource: defaultdict(list) for resource in ALLOWANCES}

    def add(self, user: str, usage: dict[str, float]) -> None:
        for resource, value in usage.items():
            self.samples[resource][user].append(value)

    def watch(self, cluster: Cluster, stop: threading.Event) -> None:
        while not stop.wait(INTERVAL_S):
            for node in cluster.nodes:
                # A segment can be deleted while it is measured.
                with suppress(FileNotFoundError):
                    self.add(str(node), process_usage(node.pid) | topic_usage(node))
                    for pid in node.services_pids():
                        self.add(f"the services of {node}", process_usage(pid))

    def must_be_bounded(self, resource: str) -> None:
        """The first third of the run is the warm-up."""
        must(self.samples[resource], "there are no samples")
        grown = []
        for user, values in self.samples[resource].items():
            third = len(values) // 3
            must(third >= 3, f"{user} has only {len(values)} samples")
            middle, last = median(values[third:2 * third]), median(values[2 * third:])
            print(f"  {resource}, {user}: {middle:.0f}, then {last:.0f}", flush=True)
            if last > middle * ALLOWED_RATIO + ALLOWANCES[resource]:
                grown.append(f"{user} grows from {middle:.0f} to {last:.0f}")
        must(not grown, "; ".join(grown))
