"""Mirroring with other software: an Apache Kafka 3.x broker and a secured node as sources, and Kafka's own connectors after ours."""
import subprocess
from pathlib import Path

from fixture import Connect, must_match
from harness.connect import SMALL_JVM, Worker, write_properties
from harness.ports import free_port
from harness.paths import CACHE, CONFORMANCE, HEADWATER
from harness.processes import Process
from harness.results import eventually, must, wait_for

from systems.mirror import READ_PART, Cluster, connector, contents, mirror_command, must_have_moved, offsets_at

INSTALL = ("connect_libs", "kafka3")
BYTES = "org.apache.kafka.connect.converters.ByteArrayConverter"


def run(connect: Connect) -> None:
    source, target = connect.check("Apache Kafka 3.3 starts", start_kafka3, connect), Cluster(connect.broker.bootstrap)
    connect.check("headwater mirror moves a topic and a group from it", from_kafka3, connect, source, target)
    connect.check("Kafka's connectors continue at our offsets, and translate by our offset syncs", hand_over, connect, source, target)
    connect.check("records and ACLs go from one secured node to another", secured, connect)


def start_kafka3(connect: Connect) -> Cluster:
    port, controller = free_port(), free_port()
    file = write_properties(connect.directory / "kafka3.properties", {
        "process.roles": "broker,controller", "node.id": 1, "controller.quorum.voters": f"1@127.0.0.1:{controller}", "controller.listener.names": "CONTROLLER",
        "listeners": f"PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}", "log.dirs": connect.directory / "kafka3", "log.retention.hours": -1,
        "offsets.topic.replication.factor": 1, "offsets.topic.num.partitions": 1, "log.cleaner.enable": "false",
        "transaction.state.log.replication.factor": 1, "transaction.state.log.min.isr": 1, "transaction.state.log.num.partitions": 1})
    java = ["java", *SMALL_JVM, "-cp", f"{CACHE}/kafka-3.3.2/*"]
    subprocess.run([*java, "kafka.tools.StorageTool", "format", "-t", "MkU3OEVBNTcwNTJENDM2Qg", "-c", file], check=True, capture_output=True)
    broker = Process(connect.directory / "kafka3.log")
    broker.spawn([*java, "kafka.Kafka", file])
    connect.cleanup.callback(broker.close)
    subprocess.run(["python3", CONFORMANCE / "lib/wait_ready.py", str(port), str(broker.pid), "300"], check=True)
    return Cluster(f"127.0.0.1:{port}")


def from_kafka3(connect: Connect, source: Cluster, target: Cluster) -> None:
    # Kafka 4 has removed the first setting.
    source.create("legacy", {"message.downconversion.enable": "false", "segment.bytes": "12345678"})
    source.write("legacy", range(connect.records), transactional=True)
    original = source.read("legacy", connect.records)
    source.commit("billing", "legacy", offsets_at(original, READ_PART))
    done = mirror_command("--from", source.bootstrap, "--to", target.bootstrap)
    must(done.returncode == 0 and "Group billing can switch." in done.stdout and "Consumers can switch" in done.stdout, done.stdout + done.stderr)
    must_have_moved(target, original)
    must([target.config("legacy")[name] for name in ("segment.bytes", "retention.ms")] == ["12345678", "-1"], "the settings differ")


def hand_over(connect: Connect, source: Cluster, target: Cluster) -> None:
    shared = {"source.cluster.alias": "old", "topics": "shared", "replication.factor": "1", "offset-syncs.topic.replication.factor": "1",
              "checkpoints.topic.replication.factor": "1", "key.converter": BYTES, "value.converter": BYTES, "header.converter": BYTES}
    source.create("shared", {"retention.ms": "-1"})
    source.write("shared", range(3000), transactional=True)
    connect.create("handed-over", connector("Source", source.bootstrap, target.bootstrap, **shared))
    copy = target.read("old.shared", 3000)
    source.commit("audit", "shared", offsets_at(source.read("shared", 3000), READ_PART))
    connect.worker.stop()
    with Worker("java", target.bootstrap, connect.directory, f"{connect.name}-workers", {"exactly.once.source.support": "enabled"}) as java:
        java.command[java.command.index("-cp") + 1] = f"{CACHE}/connect-libs-4.3.1/*"
        java.start()
        java.put("java-checkpoints", connector("Checkpoint", source.bootstrap, target.bootstrap, **shared))
        exact = offsets_at(copy, READ_PART)
        # Kafka's connector keeps fewer syncs the older they are, so it may repeat as many records as the group has not read.
        eventually(lambda: must(all(300 <= offset <= exact[index] for index, offset in target.committed("audit", "old.shared").items()), "no translation"), 200)
        source.write("shared", range(3000, 3300))
        must_match(contents(target.read("old.shared", 3300)), contents(source.read("shared", 3300)))


def start_secured(connect: Connect, name: str, *arguments: str) -> tuple[str, Path, Process]:
    """A node with TLS and SCRAM: its address, the properties of its first user, and its process."""
    directory, node = connect.directory / name, Process(connect.directory / f"{name}.log")
    port_file = directory.with_suffix(".port")
    node.spawn([HEADWATER, "start", "--secure", "--data", str(directory), "--listen", f"127.0.0.1:{free_port()}", "--port-file", str(port_file),
                "--override", "offsets.topic.num.partitions=1", "--override", "transaction.state.log.num.partitions=1", *arguments])
    connect.cleanup.callback(node.close)

    def written_port() -> str:
        node.must_run()
        return port_file.read_text().strip() if port_file.exists() else ""
    port = wait_for(written_port, 120, f"{name} does not start")
    return f"127.0.0.1:{port}", next(connect.directory.glob(f"{name}*/**/client.properties")), node


def secured(connect: Connect) -> None:
    def tool(name: str, node: tuple[str, Path, Process], *arguments: str, text: str = "") -> str:
        command = [HEADWATER, name, "--bootstrap-server", node[0], "--command-config", str(node[1]), *arguments]
        return subprocess.run(command, input=text, capture_output=True, text=True, timeout=120, check=True).stdout
    source, target = (start_secured(connect, name, "--services", "off") for name in ("east", "west"))
    tool("kafka-console-producer", source, "--topic", "secrets", text="one\ntwo\n")
    for user, operation in ("ann", "All"), ("bob", "Write"):
        tool("kafka-acls", source, "--add", "--allow-principal", f"User:{user}", "--operation", operation, "--topic", "secrets")
    done = mirror_command("--from", source[0], "--from-config", str(source[1]), "--to", target[0], "--to-config", str(target[1]),
                          "--prefix", "east", "--set", "sync.topic.acls.enabled=true")
    must(done.returncode == 0, done.stderr)
    must(tool("kafka-console-consumer", target, "--topic", "east.secrets", "--from-beginning", "--max-messages", "2").split() == ["one", "two"], "other records")
    acls = tool("kafka-acls", target, "--list", "--topic", "east.secrets")
    must("User:ann, host=*, operation=READ" in acls and "bob" not in acls, f"the target has {acls}")
    refused = mirror_command("--from", source[0], "--from-config", str(target[1]), "--to", target[0], "--to-config", str(target[1]))
    must(refused.returncode == 1 and "The source cluster" in refused.stderr, f"with another cluster's credentials: {refused.stderr}")
