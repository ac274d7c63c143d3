"""A healthy cluster with saturated CPUs and 100 ms between its machines evicts no member and abandons no connection.

usage: services.py SECONDS      in a network namespace of its own
"""
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack, suppress
from pathlib import Path

from harness.latency import DistantNamespaces
from harness.network import CLIENTS
from harness.results import Checks, Failed, eventually, must
from harness.started_cluster import NODES, Load, Node, create_pipeline, start_cluster

ROUND_TRIP_S = 0.1
REQUEST_INTERVAL_S = 5
# The groups finish their first rebalances in this time.
SETTLING_S = 40
GROUP_CHANGE = r'event="(rebalance|evicted|left)"'
SIGNS_OF_FAILOVER = re.compile(r"WARN|ERROR|fenced|does not respond|" + GROUP_CHANGE)


class Watch:
    """What has happened in the cluster since this was created."""

    def __init__(self, nodes: list[Node], network: DistantNamespaces) -> None:
        self.nodes, self.network = nodes, network
        self.log_sizes = [len(node.said()) for node in nodes]
        self.earlier_resets = self.count_resets()

    def count_resets(self) -> int:
        """A client resets a connection that it abandons, and the kernel of each namespace counts that."""
        resets = 0
        for node in (*NODES, CLIENTS):
            lines = subprocess.check_output([*self.network.enter(node), "grep", "^Tcp:", "/proc/net/snmp"], text=True).splitlines()
            resets += int(dict(zip(*map(str.split, lines), strict=True))["EstabResets"])
        return resets

    def resets(self) -> int:
        return self.count_resets() - self.earlier_resets

    def signs(self) -> list[str]:
        lines = [line for node, size in zip(self.nodes, self.log_sizes, strict=True) for line in node.said()[size:].splitlines()]
        return [line for line in lines if SIGNS_OF_FAILOVER.search(line)]


def saturate(seconds: int) -> None:
    with ExitStack() as hogs:
        for _ in range(int(os.environ.get("HOGS", 4 * (os.cpu_count() or 1)))):
            hog = hogs.enter_context(subprocess.Popen(["timeout", str(seconds), "sh", "-c", "while :; do :; done"]))
            hogs.callback(hog.terminate)
        time.sleep(seconds)
    print(f"# load average {os.getloadavg()[1]:.0f}", flush=True)


def notice_freeze(watch: Watch, node: Node) -> None:
    node.signal_machine(signal.SIGSTOP)
    eventually(lambda: must(watch.resets() and any(re.search(GROUP_CHANGE, line) for line in watch.signs()), "it went unnoticed"), 60, 1)


def run(checks: Checks, seconds: int, work: Path, cleanup: ExitStack) -> None:
    network = DistantNamespaces(ROUND_TRIP_S)
    nodes = checks.check("three distant nodes start", start_cluster, work, network, cleanup)
    checks.check("they run a view and connectors", create_pipeline, work, nodes[0])
    load = Load(work, nodes[0], nodes[1], REQUEST_INTERVAL_S, cleanup)
    checks.check("records pass through them", load.start_measuring, SETTLING_S)

    watch = Watch(nodes, network)
    saturate(seconds)
    pauses = checks.check("every record has arrived", load.finish)
    print("# longest pauses:", ", ".join(f"{name} {pause:.1f} s" for name, pause in pauses.items()), flush=True)

    checks.check("no broker was fenced, and no member was evicted", lambda: must(not watch.signs(), "\n".join(watch.signs())))
    checks.check("no connection was abandoned", lambda: must(not watch.resets(), f"{watch.resets()} were reset"))
    checks.check("both checks notice a frozen node", notice_freeze, watch, nodes[2])


def main(seconds: str) -> int:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))
    checks = Checks()
    with ExitStack() as cleanup, suppress(Failed):
        if os.environ.get("KEEP"):
            work = tempfile.mkdtemp(prefix="headwater-scale.")
            print(f"# kept: {work}", flush=True)
        else:
            work = cleanup.enter_context(tempfile.TemporaryDirectory(prefix="headwater-scale.", ignore_cleanup_errors=True))
        run(checks, int(seconds), Path(work), cleanup)

    print(f"{checks.passed} passed, {checks.failed} failed")
    return checks.failed


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
