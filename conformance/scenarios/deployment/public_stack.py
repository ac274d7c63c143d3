"""Runs another project's Compose file with Headwater's image in place of Confluent's, and sends records from Datagen through a query
to a REST consumer. The containers keep their variables and commands; volumes and other images are left out."""
import json
import re
import subprocess
import sys
from typing import Any

from containers import PATIENCE_S, Container, Engine, run_scenario
from harness.paths import CACHE
from harness.results import Checks, must, wait_for
from stack import call, is_healthy

IMAGES = {
    "broker": r"cp-(kafka|server):",
    "registry": "cp-schema-registry",
    "connect": r"(kafka|server)-connect",
    "sql": "ksqldb-server",
    "rest": "cp-kafka-rest",
    "console": "control-center|kafka-ui",
}
RECORDS = 20


def start(engine: Engine, name: str, service: dict[str, Any]) -> Container:
    environment = service["environment"]
    # These are the two changes that the image asks for when it refuses ZooKeeper.
    if environment.pop("KAFKA_ZOOKEEPER_CONNECT", None) and "KAFKA_AUTHORIZER_CLASS_NAME" in environment:
        environment["KAFKA_AUTHORIZER_CLASS_NAME"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
    command = service.get("command") or ["/etc/kafka/docker/run"]
    return Container(engine, name, name, command, environment, [f"{engine.volume(name)}:/var/lib/kafka:rw"])


def records_flow(hosts: dict[str, str], is_avro: bool) -> None:
    number = {"type": "int", "arg.properties": {"iteration": {"start": 0}}}
    schema = json.dumps({"type": "record", "name": "Number", "fields": [{"name": "n", "type": number}]})
    config = {"connector.class": "io.confluent.kafka.connect.datagen.DatagenConnector", "kafka.topic": "numbers", "schema.string": schema,
              "iterations": RECORDS, "max.interval": 1}
    if not is_avro:
        config |= {"value.converter": "org.apache.kafka.connect.json.JsonConverter", "value.converter.schemas.enable": "false"}
    call(f"http://{hosts['connect']}:8083/connectors", {"name": "numbers", "config": config})
    rest = f"http://{hosts['rest']}:8082"
    wait_for(lambda: "numbers" in call(f"{rest}/topics") and call(f"{rest}/topics/numbers/partitions/0/offsets")["end_offset"],
             PATIENCE_S, "Datagen writes no record", 0.5)
    value_format = "avro" if is_avro else "json"
    statements = f"""CREATE STREAM numbers {'' if is_avro else '(n INT)'} WITH (kafka_topic='numbers', value_format='{value_format}');
                     CREATE STREAM squares AS SELECT n * n AS square FROM numbers WHERE n % 2 = 1;"""
    call(f"http://{hosts['sql']}:8088/ksql", {"ksql": statements, "streamsProperties": {"auto.offset.reset": "earliest"}})
    instance = call(f"{rest}/consumers/g", {"format": value_format, "auto.offset.reset": "earliest"})["base_uri"]
    call(f"{instance}/subscription", {"topics": ["SQUARES"]})
    expected = [{"SQUARE": {"int": n * n} if is_avro else n * n} for n in range(1, RECORDS, 2)]
    records: list[Any] = []
    while len(records) < len(expected):
        records += wait_for(lambda: call(f"{instance}/records"), PATIENCE_S, "the REST consumer gets too few records")
    must([record["value"] for record in records] == expected, str(records))


def scenario(engine: Engine, checks: Checks) -> None:
    command = [str(CACHE / "compose/bin/docker-compose"), "-f", sys.argv[2], "config", "--format", "json"]
    services = json.loads(subprocess.check_output(command))["services"]
    roles = {name: role for role, image in IMAGES.items() for name, service in services.items() if re.search(image, service.get("image", ""))}
    print("left out:", ", ".join(sorted(services.keys() - roles.keys())) or "nothing")
    for name in roles:
        container = start(engine, name, services[name])
        checks.check(f"{name} is healthy", wait_for, lambda: is_healthy(container), PATIENCE_S, "it is not", 0.5)
    hosts = {role: name for name, role in roles.items()}
    is_avro = "KSQL_KSQL_SCHEMA_REGISTRY_URL" in services[hosts["sql"]]["environment"]
    checks.check(f"{'Avro' if is_avro else 'JSON'} flows from Datagen through a query to a REST consumer", records_flow, hosts, is_avro)


if __name__ == "__main__":
    run_scenario(scenario)
