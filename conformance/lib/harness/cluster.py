"""A cluster whose nodes are of either kind and have any roles, each in a process of its own."""
import os
import re
import signal
import subprocess
from collections.abc import Sequence
from pathlib import Path

from harness import metadata
from harness.network import Loopback
from harness.paths import HEADWATER, KAFKA_LIBS
from harness.processes import Process
from harness.propagation import wait_for_metadata
from harness.results import eventually, must
from harness.server import CLASS_PATH, format_command, server_command

# The classes of a node, parsed and verified once. A JVM that cannot use the file only starts more slowly.
ARCHIVE = KAFKA_LIBS.with_name("node.jsa")
SMALL_JVM = ["java", "-Xmx400m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-Xlog:disable"]
JAVA = [*SMALL_JVM, f"-XX:SharedArchiveFile={ARCHIVE}"]
LOG4J = """Configuration: {Appenders: {Console: {name: O, PatternLayout: {pattern: "[%d] %p %m (%c)%n"}}}, \
Loggers: {Root: {level: WARN, AppenderRef: [{ref: O}]}}}
"""
BOTH = "broker,controller"


class Node(Process):
    """Its folder, configuration and process. `kind` may change while it is down."""

    def __init__(self, cluster: "Cluster", node: int, kind: str) -> None:
        self.cluster, self.id, self.kind = cluster, node, kind
        self.folder = Path(cluster.work, f"node-{node}")
        super().__init__(self.folder / "node.log")
        self.config, self.data = str(self.folder / "server.properties"), self.folder / "data"
        self.host, self.port = cluster.network.host(node), cluster.network.port()
        self.address = f"{self.host}:{self.port}"
        self.controller_address = cluster.voters.get(node) or f"{self.host}:{cluster.network.port()}"
        self.folder.mkdir()

    def __str__(self) -> str:
        return f"node {self.id} ({self.kind})"

    def format(self, options: Sequence[str]) -> subprocess.Popen[str]:
        """Starts the format and gives its process: several run side by side."""
        command = format_command(self.kind, self.config, self.cluster.logged(JAVA))
        return subprocess.Popen([*command, *options], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def start(self) -> None:
        self.spawn([*self.cluster.network.enter(self.id), *server_command(self.kind, self.config, self.cluster.logged(self.cluster.jvm))])

    def metadata(self) -> metadata.Metadata:
        self.must_run()
        return metadata.ask(self.host, self.port)


def secured(folder: str) -> list[str]:
    """The lines of nodes that show each other certificates and log in. Clients are served as before."""
    store, authority = f"{folder}/node.p12", f"{folder}/authority.pem"
    subprocess.run(["bash", "-ec", """cd "$0"
        openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=authority -keyout authority.key -out authority.pem
        openssl req -newkey rsa:2048 -nodes -subj /CN=node -keyout node.key -out node.csr
        openssl x509 -req -days 2 -in node.csr -CA authority.pem -CAkey authority.key -CAcreateserial \
          -extfile <(echo subjectAltName=IP:127.0.0.1) -out node.crt
        openssl pkcs12 -export -inkey node.key -in node.crt -passout pass:store-secret -out node.p12""", folder],
                   check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    login = ('org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="node-secret" '
             'user_node="node-secret";')
    return ["listener.security.protocol.map=CONTROLLER:SASL_SSL,INTERNAL:SASL_SSL,PLAINTEXT:PLAINTEXT", "sasl.enabled.mechanisms=PLAIN",
            "sasl.mechanism.inter.broker.protocol=PLAIN", "sasl.mechanism.controller.protocol=PLAIN",
            "ssl.keystore.type=PKCS12", f"ssl.keystore.location={store}", "ssl.keystore.password=store-secret",
            "ssl.truststore.type=PEM", f"ssl.truststore.location={authority}",
            *(f"listener.name.{name}.{line}" for name in ("controller", "internal")
              for line in (f"plain.sasl.jaas.config={login}", "ssl.client.auth=required"))]


class Cluster:
    """The quorum is "static" or "dynamic", and its first voters are the nodes 1 to `voters`. `options` are lines of all controllers."""

    def __init__(self, work: str, quorum: str, voters: int = 3, features: Sequence[str] = (), options: Sequence[str] = (),
                 secure: bool = False, network: type[Loopback] = Loopback, jvm: Sequence[str] = JAVA) -> None:
        self.work, self.quorum, self.features, self.options, self.secure, self.jvm = work, quorum, features, options, secure, jvm
        Path(work, "log4j2.yaml").write_text(LOG4J)
        self.network = network()
        self.voters = {node: f"{self.network.host(node)}:{self.network.port()}" for node in range(1, voters + 1)}
        self.controllers_at = ",".join(self.voters.values())
        static = ",".join(f"{node}@{address}" for node, address in self.voters.items())
        self.members = [f"controller.quorum.voters={static}" if quorum == "static"
                        else f"controller.quorum.bootstrap.servers={self.controllers_at}",
                        "controller.listener.names=CONTROLLER",
                        *(secured(work) if secure else ["listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT"])]
        # A node with both roles is in both.
        self.controllers: dict[int, Node] = {}
        self.brokers: dict[int, Node] = {}

    @property
    def nodes(self) -> list[Node]:
        return list((self.controllers | self.brokers).values())

    @property
    def bootstrap(self) -> str:
        """The brokers that are started."""
        return ",".join(broker.address for broker in self.brokers.values() if broker.process)

    def add(self, number: int, kind: str, roles: str, options: Sequence[str] = ()) -> Node:
        """A node that is neither formatted nor started."""
        node = Node(self, number, kind)
        lines, listeners = [f"process.roles={roles}", f"node.id={number}", f"log.dirs={node.data}", *self.members], []
        if "broker" in roles:
            self.brokers[number] = node
            listeners.append(f"PLAINTEXT://{node.address}")
            if self.secure:
                listeners.append(f"INTERNAL://{node.host}:{self.network.port()}")
                lines.append("inter.broker.listener.name=INTERNAL")
        if "controller" in roles:
            self.controllers[number] = node
            listeners.append(f"CONTROLLER://{node.controller_address}")
            lines += self.options
            # Both kinds of controller give topics the replication that Kafka's does.
            given = {line.partition("=")[0] for line in [*lines, *options]}
            lines += [f"{name}=1" for name in ("default.replication.factor", "min.insync.replicas") if name not in given]
        Path(node.config).write_text("\n".join([*lines, f"listeners={','.join(listeners)}", *options, ""]))
        return node

    def format(self, *nodes: Node) -> None:
        for process in [node.format(self.format_options(node)) for node in nodes]:
            output, _ = process.communicate()
            must(process.returncode == 0, f"format: {output[-1500:]}")

    def format_options(self, node: Node) -> list[str]:
        if node.id not in self.controllers:
            return []
        features = [word for feature in self.features for word in ("--feature", feature)]
        if self.quorum == "static":
            return features
        # Directory ids are 16 bytes in URL-safe base64.
        initial = ",".join(f"{voter}@{address}:{'A' * 20}{voter}g" for voter, address in self.voters.items())
        return [*features, *(["--initial-controllers", initial] if node.id in self.voters else ["--no-initial-controllers"])]

    def start(self, *nodes: Node) -> None:
        """Formats and starts new nodes, and waits for the brokers among them."""
        self.format(*nodes)
        for node in nodes:
            node.start()
        for node in nodes:
            if node.id in self.brokers:
                self.ready(node)

    def start_controllers(self, kind: str = "apache") -> None:
        """All voters, on nodes of their own."""
        self.start(*(self.add(node, kind, "controller") for node in self.voters))

    def broker(self, number: int, kind: str, options: Sequence[str] = ()) -> Node:
        """A formatted broker that is not started, and needs no other for groups and transactions."""
        broker = self.add(number, kind, "broker", [
            "offsets.topic.replication.factor=1", "offsets.topic.num.partitions=3", "transaction.state.log.replication.factor=1",
            "transaction.state.log.min.isr=1", "group.initial.rebalance.delay.ms=0", *options])
        self.format(broker)
        return broker

    def ready(self, broker: Node, seconds: float = 120) -> None:
        """Waits until a broker that was started answers."""
        eventually(lambda: must(broker.id in broker.metadata().brokers, f"{broker} is fenced"), seconds)

    def in_sync(self, seconds: float = 120) -> None:
        """Waits until each broker says that all replicas are in sync."""
        def all_are() -> None:
            for broker in self.brokers.values():
                for name, partition in broker.metadata().partitions.items():
                    must(partition.leader >= 0 and len(partition.isr) == len(partition.replicas), f"{broker} says {name}: {partition}")
        eventually(all_are, seconds)

    def elect_preferred(self) -> None:
        """Afterwards each partition is led by its first replica."""
        def elected() -> None:
            self.ours("kafka-leader-election", "--election-type", "preferred", "--all-topic-partitions")
            for broker in self.brokers.values():
                for name, partition in broker.metadata().partitions.items():
                    must(partition.leader == partition.replicas[0], f"{broker} says {name}: {partition}")
        eventually(elected, 120, every=0.3)

    def logged(self, jvm: Sequence[str]) -> list[str]:
        return [*jvm, f"-Dlog4j2.configurationFile={self.work}/log4j2.yaml"]

    def java(self, main: str, jvm: Sequence[str] = JAVA) -> list[str]:
        return [*self.logged(jvm), *CLASS_PATH, main]

    def tool(self, broker: Node | None, name: str, *arguments: str, stdin: str | None = None, at: str = "--bootstrap-server",
             address: str = "") -> str:
        """One of the reference's command-line tools, by its class."""
        return self.run_tool([*self.java(name), at, broker.address if broker else address, *arguments], stdin)

    def ours(self, name: str, *arguments: str) -> str:
        """Headwater's twin of a tool, which needs no JVM."""
        return self.run_tool([HEADWATER, name, "--bootstrap-server", self.bootstrap, *arguments])

    def run_tool(self, command: Sequence[str], stdin: str | None = None) -> str:
        """If the tool changes topics, ACLs, users or configurations, this returns once every broker has the change."""
        output = output_of(command, stdin)
        if {"--create", "--alter", "--delete", "--add", "--remove"}.intersection(command):
            wait_for_metadata(self.bootstrap)
        return output

    def replication(self, broker: Node) -> dict[int, tuple[int, str]]:
        """What `kafka-metadata-quorum describe --replication` says, asked of a broker: node → (lag, status)."""
        text = self.tool(broker, "org.apache.kafka.tools.MetadataQuorumCommand", "describe", "--replication")
        rows = [line.split() for line in text.splitlines()[1:] if line.strip()]
        return {int(row[0]): (int(row[3]), row[-1]) for row in rows}

    def leader(self) -> Node:
        """The active controller."""
        text = eventually(lambda: self.ours("kafka-metadata-quorum", "describe", "--status"), 60)
        return self.controllers[int(re.findall(r"LeaderId:\s+(\d+)", text)[0])]

    def kill(self) -> None:
        """All nodes at the same moment."""
        running = [node for node in self.nodes if not node.ended()]
        for node in running:
            os.kill(node.pid, signal.SIGKILL)
        for node in running:
            node.wait()

    def end(self) -> None:
        self.kill()
        self.network.close()


def archive_classes(work: str) -> None:
    """Starts are most of what Apache Kafka costs here."""
    written = ARCHIVE.with_suffix(f".{os.getpid()}")
    cluster = Cluster(work, "dynamic", voters=1, jvm=[*SMALL_JVM, f"-XX:ArchiveClassesAtExit={written}"])
    try:
        node = cluster.add(1, "apache", BOTH)
        cluster.start(node)
        cluster.ours("kafka-topics", "--create", "--topic", "any")
        node.stop()
    finally:
        cluster.end()
    if written.exists():
        written.rename(ARCHIVE)


def output_of(command: Sequence[str], stdin: str | None = None) -> str:
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, errors="replace", timeout=180, check=False)
    must(done.returncode == 0, f"{' '.join(command)[-200:]}: {done.stdout[-700:]} {done.stderr[-500:]}")
    return done.stdout
