"""The procedures of docs/deploy/upgrade.md, docs/secure/securing-a-cluster.md and docs/operate/quorum.md, on three nodes that clients use throughout."""
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from workload import PARTITIONS, TOPIC, Workload

from harness import metadata
from harness.cluster import output_of
from harness.paths import CONFORMANCE, HEADWATER
from harness.processes import Process
from harness.propagation import wait_for_metadata
from harness.results import Checks, Failed, eventually, must
from harness.server import CLUSTER_ID

HOSTS = {node: f"127.0.0.{node}" for node in (1, 2, 3)}
SETTINGS = ["offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=3", "group.initial.rebalance.delay.ms=0",
            "headwater.metrics.listener=off"]
PLAIN = {"bootstrap.servers": ",".join(f"{host}:9092" for host in HOSTS.values())}


def overrides(settings: Sequence[str]) -> list[str]:
    return [word for setting in settings for word in ("--override", setting)]


class Node(Process):
    """A node of `headwater start` or of `headwater server`, whose binary and settings may change while it is down."""

    def __init__(self, number: int, style: str, binary: str) -> None:
        super().__init__(Path(f"node-{number}.log"))
        self.id, self.host, self.style, self.binary, self.settings = number, HOSTS[number], style, binary, SETTINGS
        self.arguments = ["start", "--data", f"data-{number}"] if style == "start" else ["server", "--config", f"{number}.properties"]

    def start(self, *more: str) -> None:
        self.spawn([self.binary, *self.arguments, *more, *overrides(self.settings)])

    def create(self) -> None:
        if self.style == "start":
            self.start("--listen", f"{self.host}:9092", "--controller-port", "9093", *(["--join", f"{HOSTS[1]}:9092"] if self.id > 1 else []))
            eventually(self.serves, 120)
            return
        Path(f"{self.id}.properties").write_text("\n".join([
            "process.roles=broker,controller", f"node.id={self.id}", f"log.dirs=data-{self.id}", "controller.listener.names=CONTROLLER",
            f"listeners=PLAINTEXT://{self.host}:9092,CONTROLLER://{self.host}:9093", "default.replication.factor=3", "min.insync.replicas=2",
            f"controller.quorum.bootstrap.servers={','.join(f'{host}:9093' for host in HOSTS.values())}"]))
        voters = ",".join(f"{node}@{host}:9093:{'A' * 20}{node}g" for node, host in HOSTS.items())
        output_of([self.binary, "storage", "format", "-t", CLUSTER_ID, "-c", f"{self.id}.properties", "--initial-controllers", voters])
        self.start()

    def serves(self) -> None:
        self.must_run()
        must(self.id in metadata.ask(self.host, 9092).brokers, f"{self} is fenced")


class Cluster:
    def __init__(self, style: str, binary: str) -> None:
        self.nodes = [Node(number, style, binary) for number in HOSTS]
        self.access = ["--bootstrap-server", PLAIN["bootstrap.servers"]]

    def command(self, name: str, *words: str) -> str:
        for node in self.nodes:
            if node.process:
                node.must_run()
        return output_of([HEADWATER, name, *self.access, *words])

    def create(self) -> None:
        for node in self.nodes:
            node.create()
        for node in self.nodes:
            eventually(node.serves, 120)
        if self.nodes[0].style == "start":
            eventually(lambda: must("survives the loss" in self.nodes[2].said(), "the cluster does not grow"), 120)
        self.command("kafka-topics", "--create", "--topic", TOPIC, "--partitions", str(PARTITIONS))
        wait_for_metadata(PLAIN["bootstrap.servers"])

    def roll(self, workload: Workload, binary: str = HEADWATER, settings: Sequence[str] = ()) -> None:
        """Restarts the nodes one by one, as the pages say. The clients must make progress with each node down, and after its return."""
        for node in self.nodes:
            self.wait_until_it_can_stop(node)
            node.stop()
            workload.advance()
            node.binary, node.settings = binary, [*SETTINGS, *(setting.replace("HOST", node.host) for setting in settings)]
            node.start()
            self.wait_until_it_can_stop(self.nodes[node.id % 3])
            workload.advance()

    def wait_until_it_can_stop(self, node: Node) -> None:
        eventually(lambda: self.command("cluster", "can-stop", str(node.id), "--wait", "10"), 120)


def upgrade(checks: Checks, cluster: Cluster) -> None:
    released, workload = cluster.nodes[0].binary, Workload("billing", PLAIN)
    checks.check("the release serves", workload.advance)
    checks.check("a rolling upgrade", cluster.roll, workload, HEADWATER)
    checks.check("a rolling downgrade", cluster.roll, workload, released)
    checks.check("a second rolling upgrade", cluster.roll, workload, HEADWATER)
    checks.check("no client failed, and the group got all records", workload.stop)
    checks.check("each acknowledged record is there once", workload.verify, PLAIN)


def documented(name: str) -> list[str]:
    """The lines of a named block of the page, for these nodes."""
    page = (CONFORMANCE / "../docs/secure/securing-a-cluster.md").read_text()
    [block] = re.findall(rf"^```properties {re.escape(name)}\n(.*?)^```", page, re.DOTALL | re.MULTILINE)
    return re.sub(r"\bnode(\d):", r"127.0.0.\1:", block.replace("\\\n", "").replace("/etc/headwater/", "")).splitlines()


def make_certificates() -> None:
    names = ",".join(f"IP:{host}" for host in HOSTS.values())
    request = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "365"]
    output_of([*request, "-subj", "/CN=ca", "-keyout", "ca.key", "-out", "ca.pem"])
    output_of([*request, "-subj", "/CN=node", "-CA", "ca.pem", "-CAkey", "ca.key", "-addext", f"subjectAltName={names}",
               "-addext", "basicConstraints=CA:FALSE", "-keyout", "node.key", "-out", "node.crt"])
    Path("node.pem").write_text(Path("node.key").read_text() + Path("node.crt").read_text())


def add_user(cluster: Cluster, name: str) -> dict[str, Any]:
    """Returns librdkafka's settings for it."""
    cluster.command("kafka-configs", "--alter", "--entity-type", "users", "--entity-name", name, "--add-config", "SCRAM-SHA-256=[password=secret]")
    cluster.command("kafka-acls", "--add", "--allow-principal", f"User:{name}", "--producer", "--consumer", "--topic", TOPIC, "--group", name,
                    "--transactional-id", name)
    wait_for_metadata(PLAIN["bootstrap.servers"])
    eventually(lambda: must(name in cluster.command("kafka-acls", "--list"), "no ACL"), 30)
    return {"bootstrap.servers": PLAIN["bootstrap.servers"].replace("9092", "9094"), "security.protocol": "SASL_SSL", "ssl.ca.location": "ca.pem",
            "sasl.mechanism": "SCRAM-SHA-256", "sasl.username": name, "sasl.password": "secret"}


def is_closed(cluster: Cluster) -> None:
    for host in HOSTS.values():
        for port in (9092, 9093):
            with socket.socket() as probe:
                must(probe.connect_ex((host, port)) != 0, f"{host}:{port} is open")
    login = 'org.apache.kafka.common.security.scram.ScramLoginModule required username="shipping" password="secret";'
    Path("user.properties").write_text("\n".join([*documented("admin.properties"), "sasl.mechanism=SCRAM-SHA-256", f"sasl.jaas.config={login}"]))
    done = subprocess.run([HEADWATER, "kafka-topics", *cluster.access[:2], "--command-config", "user.properties", "--delete", "--topic", TOPIC],
                          capture_output=True, text=True, check=False, timeout=120)
    must("uthoriz" in done.stdout + done.stderr, f"a user may delete the topic: {done}")


def in_order(*steps: Callable[[], object]) -> None:
    for step in steps:
        step()


def secure(checks: Checks, cluster: Cluster) -> None:
    make_certificates()
    Path("admin.properties").write_text("\n".join(documented("admin.properties")))
    first, second, third = (documented(f"roll-{number}.properties") for number in (1, 2, 3))
    plain = Workload("billing", PLAIN)
    checks.check("the first roll opens the secure listeners", cluster.roll, plain, HEADWATER, first)
    client = checks.check("a user and its ACLs are created", add_user, cluster, "shipping")
    secured = Workload("shipping", client)
    checks.check("authenticated clients work beside plaintext clients", in_order, secured.advance, plain.advance, plain.stop)
    cluster.access = ["--bootstrap-server", client["bootstrap.servers"], "--command-config", "admin.properties"]
    checks.check("the second roll moves replication and the quorum", cluster.roll, secured, HEADWATER, first + second)
    checks.check("the third roll closes the plaintext listeners", cluster.roll, secured, HEADWATER, first + second + third)
    checks.check("plaintext ports are closed, and ACLs are enforced", is_closed, cluster)
    checks.check("no client failed, and the group got all records", secured.stop)
    checks.check("each acknowledged record is there once", in_order, partial(plain.verify, client), partial(secured.verify, client))


def recover_first(cluster: Cluster) -> None:
    """All nodes are killed at once, and so is the first attempt."""
    for node in cluster.nodes:
        node.signal(signal.SIGKILL)
    for node in cluster.nodes:
        node.wait()
    first = cluster.nodes[0]
    command = [HEADWATER, "cluster", "recover", *first.arguments[1:], "--execute"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as interrupted:
        eventually(lambda: must(any(Path("data-1").glob("__cluster_metadata-0.*")), "no copy is written"), 60, every=0.0005)
        interrupted.kill()
    output_of(command)
    first.start()
    eventually(lambda: must(list(metadata.ask(first.host, 9092).brokers) == [1], "the others are not fenced"), 120)


def replace_others(cluster: Cluster) -> None:
    for node in cluster.nodes[1:]:
        shutil.rmtree(f"data-{node.id}")
        # It gets the next unused id.
        node.id += 2
        node.create()
    for lost in ("2", "3"):
        eventually(partial(cluster.command, "cluster", "remove", lost), 120)


def rejoin_others(cluster: Cluster) -> None:
    for node in cluster.nodes[1:]:
        output_of([HEADWATER, "cluster", "recover", *node.arguments[1:], "--rejoin", f"{HOSTS[1]}:9093", "--execute"])
        node.start()
    eventually(lambda: must("survives the loss" in cluster.command("cluster", "grow"), "it has no three voters"), 120)


def recover(checks: Checks, cluster: Cluster) -> None:
    workload = Workload("billing", PLAIN)
    checks.check("the cluster serves", in_order, *[workload.advance] * 5)
    checks.check("the first node is recovered", recover_first, cluster)
    if cluster.nodes[0].style == "start":
        checks.check("the others have lost their disks, and are replaced", replace_others, cluster)
    else:
        checks.check("the others rejoin with their partitions", rejoin_others, cluster)
    checks.check("the same clients continue", workload.advance)
    checks.check("they continue without the recovered node", in_order,
                 partial(cluster.wait_until_it_can_stop, cluster.nodes[0]), cluster.nodes[0].stop, workload.advance)
    checks.check("no client failed, and the group got all records", workload.stop)
    checks.check("each acknowledged record is there once", workload.verify, PLAIN)


def main(work: str, change: str, style: str) -> int:
    os.chdir(work)
    checks, cluster = Checks(), Cluster(style, os.environ["RELEASED_BINARY"] if change == "upgrade" else HEADWATER)
    try:
        checks.check("three nodes start", cluster.create)
        {"upgrade": upgrade, "secure": secure, "recover": recover}[change](checks, cluster)
    except Failed:
        for node in cluster.nodes:
            if node.log.exists():
                print(f"--- {node}\n{node.said()[-2500:]}")
    finally:
        for node in cluster.nodes:
            node.close()
    print(f"{checks.passed} passed, {checks.failed} failed")
    return checks.failed


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
