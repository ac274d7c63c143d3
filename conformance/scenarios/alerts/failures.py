"""Failures of connectors, consumers, disks, brokers and the controller, and the public alerts that each must fire."""
import json
import shutil
import sys
import tempfile
import threading
from contextlib import ExitStack, suppress
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from confluent_kafka import Producer

from harness.cluster import Cluster
from harness.connect import STRING_CONVERTER, Worker
from harness.ports import free_port
from harness.results import Checks, Failed, eventually
from harness.tiered import directory_store, tier_settings
from prometheus import PATIENCE_S, SHIPPED, Prometheus, read_yaml

# docs/deploy/migrate.md gives the reasons.
WITHOUT_EQUIVALENT = {
    "Stray Partitions Miss Classified Count", "Deprecated API Requests rate (5m)", "Deprecated API Requests rate (5m) by client name:version",
    "Request Queue Size", "Acceptor Blocked Percentage", "Number of produced message conversion", "Number of consumed message conversion",
}
STRAY_BYTES = 1234


class Kubelet(BaseHTTPRequestHandler):
    """Takes the place of the kubelet, with the names that the Helm chart gives a release `shop`. Its volume is nearly full."""

    def do_GET(self) -> None:
        containers = ['pod="shop-headwater-2",container="node"', 'pod="shop-headwater-services-0",container="services"']
        lines = [f'container_{name}{{namespace="kafka",{labels}}} 1\n'
                 for name in ("last_seen", "memory_usage_bytes", "cpu_usage_seconds_total") for labels in containers]
        lines += [f'kubelet_volume_stats_{name}_bytes{{namespace="kafka",persistentvolumeclaim="data-shop-headwater-2"}} {size}\n'
                  for name, size in (("available", 1), ("capacity", 100))]

        self.send_response(200)
        self.end_headers()
        self.wfile.write("".join(lines).encode())

    def log_message(self, format: str, *arguments: object) -> None:
        pass


def pod(name: str, address: str, port_name: str) -> dict[str, object]:
    """A target as Prometheus discovers it in Kubernetes."""
    labels = {"namespace": "kafka", "pod_name": name, "pod_label_app_kubernetes_io_instance": "shop", "pod_container_port_name": port_name}
    return {"targets": [address], "labels": {f"__meta_kubernetes_{label}": value for label, value in labels.items()}}


class Scenario:
    """Node 1 is the controller, and nodes 2 to 4 are brokers. Broker 2 has the internal topics, and never fails."""

    def __init__(self, work: Path, cleanup: ExitStack, checks: Checks, strimzi_checkout: Path, confluent_checkout: Path) -> None:
        self.work, self.cleanup, self.check = work, cleanup, checks.check
        self.strimzi_files = strimzi_checkout / "examples/metrics"
        self.confluent_files = confluent_checkout / "jmxexporter-prometheus-grafana/assets"
        self.endpoints = {node: f"127.0.0.1:{free_port()}" for node in range(1, 5)}

        self.start_cluster()
        self.start_work()
        self.start_prometheus()

    def start_cluster(self) -> None:
        self.cluster = cluster = Cluster(str(self.work), "static", voters=1)
        self.cleanup.callback(cluster.end)
        for node, endpoint in self.endpoints.items():
            options = [f"headwater.metrics.listener={endpoint}", "offsets.topic.replication.factor=1", "offsets.topic.num.partitions=1",
                       "group.initial.rebalance.delay.ms=0", *tier_settings(1, 4096), *directory_store(self.work / "store")]
            # A broker keeps running after the failure of a directory only if it has another.
            options += [f"log.dirs={self.work}/node-4/data,{self.work}/second-disk"] if node == 4 else []
            cluster.add(node, "headwater", "broker" if node > 1 else "controller", options)
        cluster.start(cluster.controllers[1], cluster.brokers[2])

        self.workers = [self.cleanup.enter_context(Worker("headwater", cluster.bootstrap, self.work, "connect")) for _ in range(2)]
        for worker in self.workers:
            worker.start()
        self.add_sink("archive", {"value.converter": STRING_CONVERTER})
        self.produce("lines", "not JSON")

        cluster.ours("kafka-topics", "--create", "--topic", "history", "--replica-assignment", "2", "--config", "remote.storage.enable=true")
        eventually(lambda: cluster.ours("kafka-topics", "--describe", "--topic", "__remote_log_metadata"), PATIENCE_S, every=1)
        cluster.start(cluster.brokers[3], cluster.brokers[4])

    def start_work(self) -> None:
        self.cluster.ours("kafka-topics", "--create", "--topic", "orders", "--replica-assignment", "3:4,3:4",
                          "--config", "min.insync.replicas=2", "--config", "unclean.leader.election.enable=true")
        self.produce("orders", "order", count=10)
        self.cluster.ours("kafka-consumer-groups", "--group", "billing", "--topic", "orders", "--reset-offsets", "--to-latest", "--execute")

        stray = self.cluster.brokers[2].data / f"old-0.{'0' * 32}-stray"
        stray.mkdir()
        (stray / f"{0:020}.log").write_bytes(bytes(STRAY_BYTES))

    def start_prometheus(self) -> None:
        kubelet = HTTPServer(("127.0.0.1", 0), Kubelet)
        threading.Thread(target=kubelet.serve_forever, daemon=True).start()
        kubelet_job = {"job_name": "kubelet", "static_configs": [{"targets": [f"127.0.0.1:{kubelet.server_port}"]}],
                       **read_yaml(SHIPPED / "strimzi/kubelet.yaml")}
        pods = {"headwater": [pod(f"shop-headwater-{node}", address, "metrics") for node, address in self.endpoints.items()],
                "headwater-services": [pod(f"shop-headwater-services-{number}", it.id, "http") for number, it in enumerate(self.workers)]}
        rules = [self.strimzi_files / f"prometheus-install/prometheus-rules/prometheus-kafka-{name}.yaml"
                 for name in ("rules", "connect-rules", "exporter-topic-rules-group")]
        self.strimzi = Prometheus(self.work, "strimzi", pods, rules, [kubelet_job])
        self.cleanup.callback(self.strimzi.close)

        jobs = {"kafka-broker": list(self.endpoints.values()), "kafka-controller": [], "kafka-connect": [it.id for it in self.workers]}
        targets = {job: [{"targets": addresses, "labels": {"env": "dev"}}] for job, addresses in jobs.items()}
        rules = [self.confluent_files / f"prometheus/prometheus-alerts/{name}-alerts.yml" for name in ("broker", "connector")]
        self.confluent = Prometheus(self.work, "confluent", targets, rules)
        self.cleanup.callback(self.confluent.close)

    def add_sink(self, name: str, settings: dict[str, str]) -> None:
        config = {"connector.class": "FileStreamSink", "topics": "lines", "file": str(self.work / f"{name}.txt"), **settings}
        eventually(lambda: self.workers[0].put(name, config), PATIENCE_S)

    def produce(self, topic: str, value: str, key: str | None = None, count: int = 1) -> None:
        producer = Producer({"bootstrap.servers": self.cluster.bootstrap, "enable.idempotence": True})
        for _ in range(count):
            producer.produce(topic, value, key, partition=0)
        producer.flush(PATIENCE_S)

    def expect_alerts(self, failure: str, of_strimzi: list[str], of_confluent: list[str]) -> None:
        for server, names in (self.strimzi, of_strimzi), (self.confluent, of_confluent):
            if names:
                self.check(f"{failure} fires {', '.join(names)}", server.wait_for_alerts, *names)

    def expect_values(self, values: dict[str, float]) -> None:
        for expression, value in values.items():
            self.check(f"{expression} is {value}", self.strimzi.wait_for_value, expression, value)

    def healthy(self) -> None:
        for name in "kafka", "kraft", "kafka-connect", "kafka-exporter":
            self.check(f"Strimzi's dashboard {name}", self.strimzi.wait_for_panels, self.strimzi_files / f"grafana-dashboards/strimzi-{name}.json", set())
        dashboard = self.confluent_files / "grafana/provisioning/dashboards/kafka-cluster.json"
        self.check("Confluent's dashboard", self.confluent.wait_for_panels, dashboard, WITHOUT_EQUIVALENT)

        expected = ["NoMessageForTooLong", "KafkaRunningOutOfSpace"]
        self.expect_alerts("an idle topic on a full volume", expected, [])
        self.check("Strimzi's other alerts are silent", self.strimzi.wait_for_silence, *expected)
        # That rule's expression has the threshold 1 in place of 0.4.
        self.check("Confluent's alerts are silent", self.confluent.wait_for_silence, "Broker IO Activity < 0.4")

        self.expect_values({
            'sum(kafka_topic_partitions{topic="orders"})': 2,
            'sum(kafka_topic_partition_in_sync_replica{topic="orders"})': 4,
            'sum(kafka_topic_partition_current_offset{topic="orders"})': 10,
            "sum(kafka_broker_info)": 3,
            "sum(kafka_server_replicamanager_straypartitionstotalsize)": STRAY_BYTES,
            'sum(kafka_server_raftmetrics_current_state{current_state="observer"})': 3,
            "count(kafka_server_raftmetrics_fetch_records_total == kafka_server_raftmetrics_log_end_offset)": 3,
            "count(kafka_server_raftmetrics_commit_latency_sum > 0)": 1,
            "count(kafka_server_raftchannelmetrics_outgoing_byte_total > kafka_server_raftchannelmetrics_request_total > 0)": 3,
            "count(kafka_server_fetcherstats_requests_total > 0)": 1,
            'absent(kafka_server_socket_server_metrics_connections_software{clientSoftwareName="confluent-kafka-python"})': 1,
            "sum(kafka_network_requestchannel_responsequeuesize)": 0,
            "sum(kafka_connect_worker_connector_count)": 1,
            "sum(kafka_connect_worker_task_count)": 1,
            "sum(kafka_connect_worker_rebalance_rebalancing)": 0,
            "count(kafka_consumer_incoming_byte_total > 0 and kafka_consumer_connection_count > 0)": 2,
        })

    def fail_applications(self) -> None:
        # The group's coordinator has no replica of this topic.
        self.produce("orders", "order", count=1500)
        self.expect_alerts("a stalled group", ["TooLargeConsumerGroupLag"], [])
        self.expect_values({'sum(kafka_consumergroup_lag{consumergroup="billing"})': 1500,
                            'count(0 < kafka_consumergroup_lag_seconds{consumergroup="billing"} < 3600)': 1})

        self.add_sink("strict", {})
        self.expect_alerts("a bad record", ["ConnectFailedTask"], ["Failed connector task"])
        self.expect_values({"sum(kafka_connect_worker_connector_failed_task_count)": 1, "sum(kafka_connect_task_error_total_record_failures)": 1})

        # A worker that had this plugin would have stored the same record.
        self.produce("connect-config", json.dumps({"properties": {"name": "legacy", "connector.class": "com.example.Missing"}}), "connector-legacy")
        self.expect_alerts("a missing plugin", ["ConnectFailedConnector"], [])
        for server in self.strimzi, self.confluent:
            self.check(f"all {len(server.rules)} rules of {server} find their series", server.wait_for_series_of_rules)

        for name in "strict", "legacy":
            self.workers[0].request("DELETE", f"/connectors/{name}")
        self.expect_values({'absent(ALERTS{alertname=~"ConnectFailed.*"})': 1})

    def fail_nodes(self) -> None:
        brokers = self.cluster.brokers
        brokers[4].kill()
        self.expect_alerts("a killed follower", ["UnderReplicatedPartitions", "UnderReplicatedPartition", "UnderMinIsrPartitionCount", "ScrapeProblem"],
                           ["UnderReplicatedPartitions > 0", "UnderMinIsrPartitionCount > 0"])

        # The follower stays eligible for a clean election until records can be committed without it.
        self.cluster.ours("kafka-configs", "--alter", "--topic", "orders", "--add-config", "min.insync.replicas=1")
        self.expect_values({'absent(ALERTS{alertname="OfflinePartitions"})': 1})
        brokers[3].kill()
        self.expect_alerts("a killed leader", ["OfflinePartitions"], ["OfflinePartitionCount > 0"])
        self.expect_values({'sum(kafka_topic_partition_replicas{topic="orders"})': 4, 'sum(headwater_consumergroup_lag_unknown{unit="records"})': 2})

        brokers[4].start()
        self.cluster.ready(brokers[4])
        self.expect_alerts("the follower's return", [], ["UncleanLeaderElectionsPerSec > 0"])

        shutil.rmtree(self.work / "second-disk")
        self.cluster.ours("kafka-topics", "--create", "--topic", "more", "--replica-assignment", "4,4")
        self.expect_alerts("a lost disk", ["OfflineLogDirectoryCount"], [])

        self.cluster.controllers[1].kill()
        self.expect_alerts("a killed controller", ["AbnormalControllerState"], ["ActiveControllerCount != 1"])


def main() -> None:
    checks = Checks()
    with tempfile.TemporaryDirectory(prefix="headwater-alerts.") as work, ExitStack() as cleanup, suppress(Failed):
        scenario = Scenario(Path(work), cleanup, checks, Path(sys.argv[1]), Path(sys.argv[2]))
        scenario.healthy()
        scenario.fail_applications()
        scenario.fail_nodes()

    print(f"{checks.passed} passed, {checks.failed} failed")
    sys.exit(1 if checks.failed else 0)


if __name__ == "__main__":
    main()
