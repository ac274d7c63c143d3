"""The copies of the cluster's records: an exact mirror, scheduled backups, and the object store."""
import threading
from collections.abc import Callable
from contextlib import ExitStack

from clients import EVENTS, JOBS, Records, read
from nodes import Cluster, SpareNode, run
from pipeline import CUSTOMERS, DESTINATIONS

from harness.paths import HEADWATER
from harness.processes import Process
from harness.results import must

MIRRORED = [EVENTS, JOBS, CUSTOMERS]
RESTORED = [*MIRRORED, *(destination.topic for destination in DESTINATIONS)]
BACKUP_INTERVAL_S = 15


def latest_rows(records: Records) -> Records:
    """What compaction must keep: the last record of each key in each partition, unless it is a tombstone."""
    last = {(position[0], records[position][0]): position for position in sorted(records)}
    return {position: records[position] for position in last.values() if records[position][1] is not None}


def must_equal_source(cluster: Cluster, copy: SpareNode, topics: list[str]) -> None:
    for topic in topics:
        source, target = read(cluster.client, topic), read(copy.client, topic)
        if topic not in (EVENTS, JOBS):
            source, target = latest_rows(source), latest_rows(target)
        different = sorted(position for position in source.keys() | target.keys() if source.get(position) != target.get(position))
        must(source, f"{topic} is empty")
        must(not different, f"{topic} differs at {len(different)} of {len(source)} partitions and offsets: {different[:5]}")


class Mirror(Process):
    def __init__(self, cluster: Cluster, cleanup: ExitStack) -> None:
        super().__init__(cluster.work / "mirror.log")
        self.cluster, self.target = cluster, SpareNode(cluster.work / "mirror-target")
        self.command = [HEADWATER, "mirror", "--exact", "--from", cluster.bootstrap, "--from-config", str(cluster.config), "--to", self.target.address,
                        *(f"--topic={topic}" for topic in [*MIRRORED, "_schemas"])]
        cleanup.callback(self.target.close)
        cleanup.callback(self.close)

    def start(self) -> None:
        self.spawn(self.command)

    def must_equal_source(self) -> None:
        must_equal_source(self.cluster, self.target, MIRRORED)


class Backups:
    def __init__(self, cluster: Cluster, cleanup: ExitStack) -> None:
        self.cluster, self.directory = cluster, cluster.work / "backup"
        self.target = SpareNode(cluster.work / "restore-target")
        cleanup.callback(self.target.close)

    def run_on_schedule(self, disturbances: Callable[[], int | None], stop: threading.Event) -> None:
        """`disturbances` counts the rounds of faults so far, and is None during one. Only a run that meets a fault may be incomplete."""
        failures = []
        while not stop.is_set():
            before = disturbances()
            try:
                self.back_up()
            except AssertionError as error:
                if before is not None and before == disturbances():
                    failures.append(str(error))
            stop.wait(BACKUP_INTERVAL_S)
        must(not failures, f"{len(failures)} runs failed without a fault: {failures[:1]}")

    def back_up(self) -> None:
        self.cluster.command("backup", self.directory)

    def verify(self) -> None:
        run([HEADWATER, "backup", self.directory, "--verify"])

    def restore(self) -> None:
        self.target.start()
        run([HEADWATER, "restore", self.directory, "--execute", "--bootstrap-server", self.target.address])

    def must_equal_source(self) -> None:
        must_equal_source(self.cluster, self.target, RESTORED)


def verify_store(cluster: Cluster) -> None:
    starts = cluster.command("kafka-get-offsets", "--topic", EVENTS, "--time", "earliest-local").stdout.split()
    must(any(not start.endswith(":0") for start in starts), f"no record of {EVENTS} is only in the store: {starts}")
    cluster.command("tiered", "verify", cluster.store, "--deep")
