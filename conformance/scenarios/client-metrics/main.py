"""Each check has a node of its own, and compares the exported series with what its clients did."""
import json
import signal
import subprocess
import sys
import tempfile
import urllib.request
from contextlib import closing, suppress
from pathlib import Path

from confluent_kafka import Consumer, Producer
from harness import server
from harness.paths import HEADWATER
from harness.ports import free_port
from harness.processes import Process
from harness.results import Checks, Failed, eventually, must, wait_for

ENABLE = "headwater.client.metrics.enable=true"
PUSH_AGE = "headwater_client_push_age_seconds"
DROPPED = "headwater_client_metrics_dropped_total"


def get(port: int, path: str) -> str:
    with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=60) as response:
        return response.read().decode()


class Node(Process):
    def __init__(self, folder: Path) -> None:
        super().__init__(folder / "node.log")
        self.port, self.metrics_port, self.services_port = free_port(), free_port(), free_port()
        self.address = f"127.0.0.1:{self.port}"

    def start(self, *settings: str) -> None:
        controller = f"127.0.0.1:{free_port()}"
        config = self.log.with_name("server.properties")
        config.write_text("\n".join([
            "process.roles=broker,controller", "node.id=1", f"log.dirs={self.log.with_name('data')}",
            f"listeners=PLAINTEXT://{self.address},CONTROLLER://{controller}",
            "controller.listener.names=CONTROLLER", f"controller.quorum.voters=1@{controller}",
            "offsets.topic.replication.factor=1", "offsets.topic.num.partitions=1", "group.initial.rebalance.delay.ms=0",
            f"headwater.metrics.listener=127.0.0.1:{self.metrics_port}",
            f"headwater.services.listener=127.0.0.1:{self.services_port}", "headwater.services.usual.ports=false", *settings,
        ]))

        subprocess.run([*server.format_command("headwater", str(config)), "--ignore-formatted"], check=True, capture_output=True)
        self.spawn(server.server_command("headwater", str(config)))
        server.wait_ready(self, self.port, 120)

    def tool(self, words: str) -> str:
        program = [*server.JAVA, *server.CLASS_PATH] if words.startswith("org.") else [HEADWATER]
        return subprocess.check_output([*program, *words.split(), "--bootstrap-server", self.address], text=True, timeout=300)

    def subscribe(self, settings: str) -> None:
        self.tool(f"kafka-configs --alter --client-metrics test --add-config interval.ms=200,{settings}")

    def values(self, prefix: str, *labels: str) -> list[float]:
        lines = [line for line in get(self.metrics_port, "/metrics").splitlines() if line.startswith(prefix)]
        return [float(line.split()[-1]) for line in lines if all(label in line for label in labels)]

    def wait_for_values(self, expected: list[float], prefix: str, *labels: str) -> None:
        eventually(lambda: must((found := self.values(prefix, *labels)) == expected, f"{prefix} is {found}"), 120, every=0.5)

    def console(self, query: str = "") -> dict:
        return json.loads(eventually(lambda: get(self.services_port, f"/api/clients{query}"), 60))

    def producer(self, client_id: str) -> Producer:
        producer = Producer({"bootstrap.servers": self.address, "client.id": client_id, "log_level": 0})
        producer.produce("orders", b"record")
        must(producer.flush(60) == 0, "a record is not delivered")
        return producer


def disabled(node: Node) -> None:
    node.start()
    must("PushTelemetry(72): UNSUPPORTED" in node.tool("kafka-broker-api-versions"), "the API is advertised")
    must(not node.values(DROPPED) and node.console()["disabled_brokers"] == [1], "the node reports client metrics")


def librdkafka(node: Node) -> None:
    node.start(ENABLE, "num.partitions=3")
    node.subscribe("metrics=*,match=[client_id=shop-.*,client_software_name=confluent-kafka-python]")
    _producers = [node.producer("shop-writer"), node.producer("unmatched")]

    with closing(Consumer({"bootstrap.servers": node.address, "client.id": "shop-reader", "group.id": "billing"})) as consumer:
        consumer.subscribe(["orders"])
        wait_for(lambda: consumer.poll(0.1) or consumer.assignment(), 120, "no assignment")
        node.wait_for_values([3], "kafka_client_consumer_coordinator_assigned_partitions", 'client_id="shop-reader"')
        wait_for(lambda: node.values("kafka_client_producer_node_request_latency_avg", 'node_id="1"'), 120, "no latency", every=0.5)

        clients = node.console()["clients"]
        must([(it["client_id"], it["group"]) for it in clients] == [("shop-reader", "billing"), ("shop-writer", None)], str(clients))
        reader, writer = node.console(f"?instance={clients[0]['instance_id']}")["clients"]
        assigned = {"name": "kafka_client_consumer_coordinator_assigned_partitions", "labels": [], "value": 3}
        must(assigned in reader["metrics"] and not writer["metrics"] and writer["latency_ms"] is not None, f"{reader} {writer}")

        node.subscribe("metrics=org.apache.kafka.consumer.")
        node.wait_for_values([], "kafka_client_producer_")
        node.tool("kafka-configs --alter --client-metrics test --delete-config metrics,match,interval.ms")
        node.wait_for_values([], PUSH_AGE)


def limit(node: Node) -> None:
    node.start(ENABLE, "headwater.client.metrics.series.max=4")
    node.subscribe("metrics=*")
    _producers = [node.producer(f'quoted "{number}"') for number in range(3)]

    wait_for(lambda: len(node.values(PUSH_AGE)) == 3, 120, "not all clients push", every=0.5)
    must(len(node.values("kafka_client_")) == 4 and node.values(DROPPED)[0] > 0, "the limit does not apply")


def java(node: Node) -> None:
    """A counter has the client's true total, even after the broker has restarted."""
    node.start(ENABLE)
    node.tool("org.apache.kafka.tools.ClientMetricsCommand --alter --name test --metrics org.apache.kafka.producer. --interval 500")
    node.tool("kafka-topics --create --topic orders")

    command = [*server.JAVA, *server.CLASS_PATH, "org.apache.kafka.tools.ConsoleProducer", "--topic", "orders", "--bootstrap-server", node.address]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True) as producer:
        print("record\n" * 25, end="", file=producer.stdin, flush=True)
        node.wait_for_values([25], "kafka_client_producer_topic_record_send_total", 'topic="orders"')
        must(node.values(PUSH_AGE, 'client_software_name="apache-kafka-java"') and node.values(DROPPED) == [0], "points are missing")

        node.stop()
        node.start(ENABLE)
        node.wait_for_values([25], "kafka_client_producer_record_send_total")


def main(*names: str) -> bool:
    known = {check.__name__: check for check in (disabled, librdkafka, limit, java)}
    if not set(names) <= set(known):
        sys.exit(f"run [{'|'.join(known)}]…")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))

    checks = Checks()
    for name in names or known:
        with suppress(Failed), tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder, closing(Node(Path(folder))) as node:
            checks.check(name, known[name], node)

    print(f"{checks.passed} passed, {checks.failed} failed")
    return checks.failed > 0


sys.exit(main(*sys.argv[1:]))
