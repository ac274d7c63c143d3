"""The image in each role of a Compose stack, with the variables of Confluent's, Bitnami's, Debezium's and Kafbat's images."""
import json
import os
import signal
import subprocess
import urllib.error
import urllib.request
from typing import Any

from containers import PATIENCE_S, Container, Engine, run_scenario
from harness.paths import CONFORMANCE, HEADWATER
from harness.results import Checks, Failed, must, wait_for

REGISTRY = "http://registry:8081"
AVRO = "application/vnd.kafka.avro.v2+json"
# Each container's variables, as NAME=VALUE between spaces. The services start first, as they do without `depends_on`.
STACK = {
    "registry": "SCHEMA_REGISTRY_HOST_NAME=registry SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS=PLAINTEXT://broker:9092",
    "connect": f"""CONNECT_BOOTSTRAP_SERVERS=broker:9092 CONNECT_REST_ADVERTISED_HOST_NAME=connect CONNECT_GROUP_ID=c CONNECT_REST_PORT=8083
        CONNECT_CONFIG_STORAGE_TOPIC=c-configs CONNECT_OFFSET_STORAGE_TOPIC=c-offsets CONNECT_STATUS_STORAGE_TOPIC=c-status
        CONNECT_KEY_CONVERTER=org.apache.kafka.connect.storage.StringConverter CONNECT_VALUE_CONVERTER=io.confluent.connect.avro.AvroConverter
        CONNECT_VALUE_CONVERTER_SCHEMA_REGISTRY_URL={REGISTRY} CONNECT_PLUGIN_PATH=/usr/share/java CONNECT_LOG4J_ROOT_LOGLEVEL=INFO
        CONNECT_CONSUMER_INTERCEPTOR_CLASSES=io.confluent.monitoring.clients.interceptor.MonitoringConsumerInterceptor""",
    "debezium": "BOOTSTRAP_SERVERS=broker:9092 GROUP_ID=1 CONFIG_STORAGE_TOPIC=d-configs OFFSET_STORAGE_TOPIC=d-offsets",
    "sql": f"KSQL_BOOTSTRAP_SERVERS=broker:9092 KSQL_LISTENERS=http://0.0.0.0:8088 KSQL_KSQL_SCHEMA_REGISTRY_URL={REGISTRY} KSQL_AUTO_OFFSET_RESET=earliest",
    "rest": f"KAFKA_REST_HOST_NAME=rest KAFKA_REST_BOOTSTRAP_SERVERS=broker:9092 KAFKA_REST_SCHEMA_REGISTRY_URL={REGISTRY}",
    "ui": f"""KAFKA_CLUSTERS_0_NAME=shop KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS=broker:9092 KAFKA_CLUSTERS_0_SCHEMAREGISTRY={REGISTRY}
        KAFKA_CLUSTERS_0_KAFKACONNECT_0_ADDRESS=http://connect:8083 KAFKA_CLUSTERS_0_KSQLDBSERVER=http://sql:8088""",
    "center": "CONTROL_CENTER_BOOTSTRAP_SERVERS=broker:9092 CONTROL_CENTER_KSQL_ONE_URL=http://sql:8088",
    "broker": f"""KAFKA_CFG_NODE_ID=0 KAFKA_CFG_PROCESS_ROLES=controller,broker KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@broker:9093
        KAFKA_CFG_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093 KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://:9092
        KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER SCHEMA_REGISTRY_URL={REGISTRY}""",
}


def start(engine: Engine, name: str, variables: str) -> Container:
    environment = dict(entry.split("=", 1) for entry in variables.split())
    return Container(engine, name, name, ["/etc/confluent/docker/run"], environment, [f"{engine.volume(name)}:/bitnami:rw"])


def call(url: str, body: object = None, media_type: str = "application/json") -> Any:
    request = urllib.request.Request(url, None if body is None else json.dumps(body).encode(), {"Content-Type": media_type})
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=PATIENCE_S) as response:
            return json.loads(response.read() or "null")
    except urllib.error.HTTPError as error:
        raise Failed(f"{url}: {error.code} {error.read().decode()}") from error


def is_healthy(container: Container) -> bool:
    must(not container.ended(), f"{container.dns_name} has ended")
    return container.execute("/etc/kafka/docker/health").returncode == 0


def succeeds(container: Container, command: str) -> None:
    done = container.execute("sh", "-c", command)
    must(done.returncode == 0, done.stdout + done.stderr)


def records_flow(connect: Container) -> None:
    schema = json.dumps({"type": "record", "name": "Order", "fields": [{"name": "cents", "type": "int"}]})
    call("http://rest:8082/topics/orders", {"value_schema": schema, "records": [{"value": {"cents": cents}} for cents in (5, 500)]}, AVRO)
    call("http://sql:8088/ksql", {"ksql": """CREATE STREAM orders WITH (kafka_topic='orders', value_format='AVRO');
                                             CREATE STREAM large AS SELECT * FROM orders WHERE cents > 100;"""})
    call("http://connect:8083/connectors", {"name": "file", "config": {"connector.class": "FileStreamSink", "topics": "LARGE", "file": "/tmp/large"}})
    instance = call("http://rest:8082/consumers/g", {"format": "avro", "auto.offset.reset": "earliest"})["base_uri"]
    call(f"{instance}/subscription", {"topics": ["LARGE"]})
    records: list[Any] = wait_for(lambda: call(f"{instance}/records"), PATIENCE_S, "the REST consumer gets no record")
    must([record["value"] for record in records] == [{"CENTS": {"int": 500}}], str(records))
    wait_for(lambda: connect.execute("cat", "/tmp/large").stdout == "Struct{CENTS=500}\n", PATIENCE_S, "the sink writes no record", 0.5)


def is_reported(broker: Container, title: str) -> None:
    """The console's overview has the problem, and so has `doctor`, which reads it from the console."""
    def titles() -> list[str]:
        return [problem["title"] for problem in call("http://ui:8080/api/overview")["problems"]]

    wait_for(lambda: any(title in it for it in titles()), PATIENCE_S, f"the overview lacks {title}", 0.5)
    done = broker.execute("headwater", "doctor", "--interval-s=0", "--server=broker:9092", "--services-url=http://ui:8080")
    must(done.returncode == 1 and title in done.stdout, done.stdout + done.stderr)


def failures_are_shown_in_chromium() -> None:
    variables = {"CONSOLE_URL": "http://ui:8080", "BOOTSTRAP": "broker:9092", "DEPLOYMENT": "stack", "FILES": "/tmp", "HEADWATER_BINARY": HEADWATER}
    walk = ["node", str(CONFORMANCE / "services/console/walk/main.mjs"), "failures"]
    done = subprocess.run(walk, env=os.environ | variables, capture_output=True, text=True, timeout=2 * PATIENCE_S, check=False)
    results = done.stdout.splitlines()
    must(done.returncode == 0 and len(results) > 0 and all(line.startswith("ok ") for line in results), done.stdout + done.stderr)


def bad_record_is_reported(broker: Container) -> None:
    sink = {"connector.class": "FileStreamSink", "topics": "orders", "file": "/tmp/orders"}
    tolerant = {**sink, "errors.tolerance": "all", "errors.deadletterqueue.topic.name": "rejected", "errors.deadletterqueue.topic.replication.factor": 1}
    for name, config in {"strict": sink, "tolerant": tolerant}.items():
        call("http://connect:8083/connectors", {"name": name, "config": config})
    succeeds(broker, "echo not-avro | headwater produce orders --server broker:9092")

    for title in ["Connector strict has failed", "Topic rejected has 1 waiting dead letter", "LARGE"]:
        is_reported(broker, title)


def suspension_is_reported(broker: Container, service: Container, name: str) -> None:
    os.kill(service.first, signal.SIGSTOP)
    try:
        is_reported(broker, f"Service {name} is not available")
    finally:
        os.kill(service.first, signal.SIGCONT)


def logs(engine: Engine, name: str, text: str) -> None:
    wait_for(lambda: text in (engine.work / f"{name}.log").read_text(), PATIENCE_S, f"{name} does not log {text}")


def is_refused(container: Container, variable: str, cause: str) -> None:
    done = container.execute("/etc/kafka/docker/run", variable)
    must(done.returncode == 1 and cause in done.stderr, done.stderr)


def scenario(engine: Engine, checks: Checks) -> None:
    stack = {name: start(engine, name, variables) for name, variables in STACK.items()}
    for name, container in reversed(stack.items()):
        checks.check(f"{name} is healthy", wait_for, lambda: is_healthy(container), PATIENCE_S, "it is not", 0.5)
    checks.check("the data is in Bitnami's volume", must, (engine.volume("broker") / "kafka/data/meta.properties").exists(), "it is not")
    for command in [
        "cub kafka-ready -b broker:9092 1 60 && ! cub kafka-ready -b broker:9092 2 0 && cub sr-ready registry 8081 60",
        "nc -z broker 9092 && ! nc -z registry 9092 && test -s /etc/ssl/certs/ca-certificates.crt",
        "timeout 60 nc broker 9092 && ksql -e 'SHOW STREAMS;' http://sql:8088",
        "curl --fail http://ui:8080/api/topics http://center:9021/api/topics http://debezium:8083/connectors",
        "/usr/bin/kafka-topics --bootstrap-server broker:9092 --create --topic _confluent-ksql-old_command_topic",
    ]:
        checks.check(command, succeeds, stack["broker"], command)
    checks.check("records flow through the proxy, the registry, a query and a sink", records_flow, stack["connect"])
    checks.check("headwater sql finds its container's service", succeeds, stack["sql"], "headwater sql -e 'SHOW STREAMS;' | grep -q LARGE")
    checks.check("a console without Connect's address says so", succeeds, stack["broker"], "curl -s http://center:9021/api/overview | grep -q connect.url")
    checks.check("a console names the second Connect cluster", succeeds, stack["broker"], "curl -s http://ui:8080/api/overview | grep -q 'group 1, but'")
    checks.check("doctor warns of services that it does not see", succeeds, stack["broker"], "headwater doctor --interval-s 0 -s broker:9092 2>&1 | grep -q 'are not checked'")
    checks.check("and reads them through a console", succeeds, stack["broker"],
                 "headwater doctor --interval-s 0 -s broker:9092 --services-url http://center:9021 2>&1 | grep -q connect.url")
    checks.check("the console shows the tour's failures in Chromium", failures_are_shown_in_chromium)
    checks.check("a failed sink, a dead letter and a query that skips a record are reported", bad_record_is_reported, stack["broker"])
    checks.check("and a worker that hangs", suspension_is_reported, stack["broker"], stack["connect"], "external-connect")
    checks.check("and a SQL server that hangs", suspension_is_reported, stack["broker"], stack["sql"], "sql")
    start(engine, "old-sql", "KSQL_BOOTSTRAP_SERVERS=broker:9092 KSQL_KSQL_SERVICE_ID=old")
    checks.check("ksqlDB's command topic is reported", logs, engine, "old-sql", "_confluent-ksql-old_command_topic are not taken over")
    for name, variable, cause in [
        ("registry", "SCHEMA_REGISTRY_AUTHENTICATION_METHOD=BASIC", "authentication.method"),
        ("connect", "CONNECT_REST_EXTENSION_CLASSES=x", "rest.extension.classes"),
        ("sql", "KSQL_SSL_CLIENT_AUTH=true", "ssl.client.auth"),
        ("sql", "KSQL_OPTS=-Dauthentication.method=BASIC", "authentication.method"),
        ("rest", "KAFKA_REST_AUTHENTICATION_METHOD=BASIC", "authentication.method"),
        ("ui", "AUTH_TYPE=LOGIN_FORM", "AUTH_TYPE"),
    ]:
        checks.check(f"{variable} stops the start", is_refused, stack[name], variable, cause)
    checks.check("a service stops at SIGTERM", must, stack["ui"].remove() == 0, "its exit code is not 0")
    stack["broker"].remove()
    checks.check("without a broker the proxy is unhealthy", must, not is_healthy(stack["rest"]), "it is healthy")


if __name__ == "__main__":
    run_scenario(scenario)
