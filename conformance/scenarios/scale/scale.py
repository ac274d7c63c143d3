"""See `run`."""
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from collections import Counter
from contextlib import ExitStack
from pathlib import Path

from workload import PARTITIONS, TOPIC, Workload

from harness.cluster import BOTH, Cluster, Node
from harness.paths import HEADWATER
from harness.results import Checks, Failed, eventually, must
from harness.server import server_command
from harness.services import Services

SETTINGS = [f"headwater.failover.timeout.ms={os.environ.get('FAILOVER_MS', '2000')}", "default.replication.factor=3", "min.insync.replicas=2",
            "offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=3", "group.initial.rebalance.delay.ms=0"]
PARTITIONS_PER_BROKER = 30
SETTLE_S = 10
IDLE_S = 20
SLOW_DISK = ["strace", "-D", "-f", "--seccomp-bpf", "-o", os.devnull, "-e", "trace=fsync,fdatasync", "-e", "inject=fsync,fdatasync:delay_exit=200ms"]


def command(cluster: Cluster, *words: str) -> None:
    done = subprocess.run([HEADWATER, *words, "--bootstrap-server", cluster.bootstrap], capture_output=True, text=True, timeout=900, check=False)
    must(done.returncode == 0, f"{words}: {done.stdout[-500:]} {done.stderr[-500:]}")


def create(cluster: Cluster, topic: str, partitions: int) -> None:
    cluster.ours("kafka-topics", "--create", "--topic", topic, "--partitions", str(partitions))


def wait_in_sync(cluster: Cluster, node: Node) -> None:
    def check() -> None:
        view = node.metadata()
        must(view.brokers == set(cluster.brokers), f"fenced: {set(cluster.brokers) - view.brokers}")
        lagging = [name for name, it in view.partitions.items() if it.leader < 0 or len(it.isr) < len(it.replicas)]
        must(not lagging, f"{len(lagging)} partitions are not in sync, such as {lagging[:3]}")
    eventually(check, 300, every=0.1)


def must_have_no_timeout(cluster: Cluster, apart_from: int | None = None) -> None:
    lines = [line for node in cluster.controllers.values() for line in re.findall(r".*fenced a broker whose.*", node.said())]
    needless = [line for line in lines if not re.search(rf"={apart_from}\b", line)]
    must(not needless, f"{len(needless)} live brokers were fenced: {needless[:3]}")


def cpu_seconds(nodes: list[Node]) -> float:
    fields = [Path(f"/proc/{node.pid}/stat").read_text().rsplit(")", 1)[1].split() for node in nodes]
    return sum(int(it[11]) + int(it[12]) for it in fields) / os.sysconf("SC_CLK_TCK")


def print_idle_cost(nodes: list[Node]) -> None:
    time.sleep(SETTLE_S)
    before = cpu_seconds(nodes)
    time.sleep(IDLE_S)
    percent = (cpu_seconds(nodes) - before) * 100 / IDLE_S
    kib = sum(int(re.findall(r"(?m)^Pss:\s+(\d+)", Path(f"/proc/{node.pid}/smaps_rollup").read_text())[0]) for node in nodes)
    print(f"# idle, for each broker: {kib / 1024 / len(nodes):.1f} MiB of PSS and {percent / len(nodes):.2f} % of a core", flush=True)


def fill(cluster: Cluster, count: int) -> None:
    """The last broker starts after the topics, so that the balance has replicas to move."""
    cluster.start(*(cluster.add(node, "headwater", BOTH if node in cluster.voters else "broker", SETTINGS) for node in range(1, count)))
    create(cluster, TOPIC, PARTITIONS)
    for index in range(PARTITIONS_PER_BROKER):
        create(cluster, f"events-{index}", count)
    cluster.start(cluster.add(count, "headwater", "broker", SETTINGS))
    wait_in_sync(cluster, cluster.brokers[count])


def fail_over(cluster: Cluster, workload: Workload) -> int:
    active = cluster.leader()
    active.kill()
    eventually(lambda: must(cluster.leader() is not active, "no other controller is active"), 60)
    workload.advance()
    active.start()
    wait_in_sync(cluster, active)
    return active.id


def roll(cluster: Cluster, workload: Workload) -> None:
    for node in cluster.brokers.values():
        command(cluster, "cluster", "can-stop", str(node.id), "--wait", "120")
        node.stop()
        node.start()
        wait_in_sync(cluster, node)
    workload.advance()


def balance(cluster: Cluster) -> None:
    command(cluster, "cluster", "balance", "--execute")

    def is_even() -> None:
        replicas = Counter(node for it in cluster.brokers[1].metadata().partitions.values() for node in it.replicas)
        mean = replicas.total() / len(cluster.brokers)
        must(all(abs(replicas[node] - mean) <= mean / 10 for node in cluster.brokers), f"replicas by broker: {replicas}")
    eventually(is_even, 30, every=1)


def open_console(cluster: Cluster) -> None:
    console = Services("console", cluster.bootstrap, Path(cluster.work))
    try:
        console.start()
        for page in ("overview", "topics", "groups", "brokers"):
            status, body = console.request("GET", f"/api/{page}")
            must(status == 200, f"{page}: {status} {body}")
        must({it["id"] for it in body["brokers"] if it["up"]} == set(cluster.brokers), "the console does not list every broker as up")
    finally:
        console.close()


def idle(checks: Checks, cluster: Cluster, count: int) -> None:
    checks.check(f"{count} brokers have {count * PARTITIONS_PER_BROKER} partitions in sync", fill, cluster, count)
    print_idle_cost(cluster.nodes)


def brokers(checks: Checks, cluster: Cluster, count: int) -> None:
    idle(checks, cluster, count)
    client = {"bootstrap.servers": cluster.bootstrap}
    workload = Workload("billing", client)
    checks.check("they serve", workload.advance)
    killed = checks.check("a controller failover", fail_over, cluster, workload)
    checks.check("a rolling restart", roll, cluster, workload)
    checks.check("a balance fills the empty broker", balance, cluster)
    checks.check("the console", open_console, cluster)
    checks.check("no client failed", workload.stop)
    checks.check("each acknowledged record is stored once", workload.verify, client)
    checks.check("no live broker was fenced", must_have_no_timeout, cluster, killed)


def quorum_epoch(cluster: Cluster) -> int:
    return int(re.findall(r"LeaderEpoch:\s+(\d+)", cluster.ours("kafka-metadata-quorum", "describe", "--status"))[0])


def overload(checks: Checks, cluster: Cluster, seconds: int) -> None:
    nodes = [cluster.add(node, "headwater", BOTH, SETTINGS) for node in cluster.voters]
    cluster.format(*nodes)
    for node in nodes:
        node.spawn([*SLOW_DISK, *server_command("headwater", node.config)])
    checks.check("three nodes start on a slow disk", wait_in_sync, cluster, nodes[0])
    create(cluster, TOPIC, PARTITIONS)
    client = {"bootstrap.servers": cluster.bootstrap}
    workload = Workload("billing", client)
    checks.check("they serve", workload.advance)
    epoch = quorum_epoch(cluster)
    with ExitStack() as hogs:
        for _ in range(int(os.environ.get("HOGS", 4 * (os.cpu_count() or 1)))):
            hog = hogs.enter_context(subprocess.Popen(["timeout", str(seconds), "sh", "-c", "while :; do :; done"]))
            hogs.callback(hog.terminate)
        time.sleep(seconds)
        print(f"# load average {os.getloadavg()[1]:.0f}", flush=True)
    checks.check("no broker was fenced", must_have_no_timeout, cluster)
    checks.check("the active controller stayed", lambda: must(quorum_epoch(cluster) == epoch, "there was an election"))
    checks.check("no client failed", workload.stop)
    checks.check("each acknowledged record is stored once", workload.verify, client)


def interrupt(*_: object) -> None:
    # `timeout` signals both the process and its group, and the second signal must not interrupt the cleanup.
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    sys.exit("stopped")


def main(part: str, number: str) -> int:
    signal.signal(signal.SIGTERM, interrupt)
    checks = Checks()
    with tempfile.TemporaryDirectory(prefix="headwater-scale.") as work:
        os.environ["HEADWATER_RUN_DIR"] = f"{work}/run"
        cluster = Cluster(work, "static")
        try:
            {"brokers": brokers, "idle": idle, "overload": overload}[part](checks, cluster, int(number))
        except Failed:
            pass
        finally:
            cluster.end()
    print(f"{checks.passed} passed, {checks.failed} failed")
    return checks.failed


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
