"""See `run`. `headwater demo` has one node without authentication, so this builds the same pipeline from the demo's files.

Each round adds a day of flights. The expected results are computed from the CSV file, so a lost or repeated record fails a check.
"""
import base64
import csv
import json
import os
import signal
import sqlite3
import ssl
import subprocess
import sys
import tempfile
import urllib.request
from collections import Counter
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

from confluent_kafka import Consumer, Producer
from harness.paths import HEADWATER
from harness.processes import end_process
from harness.results import Checks, Failed, eventually, must, wait_for

DATA = Path(__file__).resolve().parents[3] / "crates/services/demo/data"
WAIT_S = 180
BILLED_PER_ROUND = 5
CONNECTOR = {"name": "delays-to-sqlite", "config": {
    "connector.class": "io.confluent.connect.jdbc.JdbcSinkConnector", "topics": "delays", "connection.url": "jdbc:sqlite:delays.db",
    "insert.mode": "upsert", "pk.mode": "record_key", "pk.fields": "CARRIER", "auto.create": "true",
    "key.converter": "org.apache.kafka.connect.storage.StringConverter", "value.converter": "io.confluent.connect.avro.AvroConverter"}}


def equal(found: object, expected: object) -> None:
    must(found == expected, f"found {found}, expected {expected}")


class Tour:
    def __init__(self, work: Path) -> None:
        self.work = work
        self.day = 0
        self.flights: list[dict[str, str]] = []
        self.cancellations: list[str] = []

    def run(self, *arguments: str, text: str = "") -> str:
        """A command without an address or credentials, as in the tour."""
        done = subprocess.run([HEADWATER, *arguments], input=text, capture_output=True, text=True, cwd=self.work, timeout=WAIT_S,
                              env={**os.environ, "HEADWATER_RUN_DIR": str(self.work / "run")})
        must(done.returncode == 0, f"{' '.join(arguments)}: {done.stderr}{done.stdout}")
        return done.stdout

    def nodes(self) -> list[dict[str, Any]]:
        return list(json.loads(self.run("list", "--format", "json")))

    def client(self) -> dict[str, Any]:
        lines = (self.work / "data/node-1/librdkafka.conf").read_text().splitlines()
        servers = ",".join(node["listeners"][0].split("//")[1] for node in self.nodes())
        return {**dict(line.split("=", 1) for line in lines), "bootstrap.servers": servers, "log_level": 0}

    def counts(self, statement: str) -> dict[str, int]:
        return {row[0]: int(row[1]) for row in list(csv.reader(self.run("sql", "--format", "csv", "-e", statement).splitlines()))[1:]}

    def start(self) -> None:
        self.run("start", "--secure", "--cluster", "3", "--background", "--data", "data", "--listen", "0", "--services")
        self.run("topics", "create", "flights", "cancellations", "cancellations-dlt", "--partitions", "3")
        self.run("schemas", "register", "flights-value", str(DATA / "flight.avsc"))
        self.run("sql", "--file", str(DATA / "delays.sql"))
        (self.work / "sink.json").write_text(json.dumps(CONNECTOR))
        self.run("connectors", "apply", "sink.json")

    def kill(self, node_id: int) -> None:
        end_process(next(node["pid"] for node in self.nodes() if f"node-{node_id}" in str(node["logDirs"])), signal.SIGKILL)

    def restart(self, node_id: int) -> None:
        self.run("start", "--background", "--data", f"data/node-{node_id}", "--services")
        server = self.client()["bootstrap.servers"].split(",")[0]
        eventually(lambda: equal(self.run("kafka-topics", "--bootstrap-server", server, "--describe", "--under-replicated-partitions"), ""), WAIT_S, 1)

    def flights_of_day(self, are_cancelled: bool) -> list[dict[str, str]]:
        rows = csv.DictReader((DATA / "flights.csv").read_text().splitlines())
        return [row for row in rows if row["scheduled"].startswith(f"2013-01-{self.day:02}") and (row["dep_delay"] == "") == are_cancelled]

    def produce_a_day(self) -> None:
        self.day += 1
        rows = self.flights_of_day(are_cancelled=False)
        text = "\n".join([",".join(rows[0]), *(",".join(row.values()) for row in rows)])
        self.run("produce", "flights", "--schema", "flights-value", "--key-column", "tailnum", "--skip-column", "tailnum", text=text)
        self.flights += rows

    def follow_the_table_into_sqlite(self) -> None:
        def read() -> dict[str, int]:
            path = self.work / "data/node-1.services/connect-files/delays.db"
            with suppress(sqlite3.OperationalError), closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True)) as database:
                return dict(database.execute("SELECT carrier, flights FROM delays"))
            return {}
        eventually(lambda: equal(read(), Counter(row["carrier"] for row in self.flights)), WAIT_S, 0.5)
        eventually(lambda: equal(self.run("connectors").split()[5:9], ["delays-to-sqlite", "sink", "RUNNING", "1/1"]), WAIT_S, 1)

    def read_records_and_register_a_schema(self) -> None:
        records = [json.loads(line) for line in self.run("consume", "flights", "--decode").splitlines()]
        equal(sorted(record["flight"] for record in records), sorted(int(row["flight"]) for row in self.flights))
        self.run("schemas", "register", f"day{self.day}-value", str(DATA / "flight.avsc"))
        equal(self.run("schemas").count("AVRO"), 2 + self.day)

    def query_with_sql(self) -> None:
        equal(self.counts("SELECT origin, COUNT(*) AS flights FROM flights GROUP BY origin"), Counter(row["origin"] for row in self.flights))
        eventually(lambda: equal(self.counts("SELECT carrier, flights FROM delays"), Counter(row["carrier"] for row in self.flights)), WAIT_S, 1)

    def find_the_slow_consumer(self) -> None:
        with closing(Consumer({**self.client(), "group.id": "billing", "auto.offset.reset": "earliest", "enable.auto.commit": False})) as consumer:
            consumer.subscribe(["flights"])
            for _ in range(BILLED_PER_ROUND):
                consumer.commit(message=wait_for(lambda: consumer.poll(1), WAIT_S, "no flight"), asynchronous=False)
        rows = [line.split() for line in self.run("groups", "billing").splitlines() if line.startswith("flights")]
        equal(sum(int(row[2]) for row in rows if row[2].isdigit()), self.day * BILLED_PER_ROUND)

    def redrive_the_dead_letters(self) -> None:
        letters = [json.dumps(row) for row in self.flights_of_day(are_cancelled=True)]
        producer = Producer({**self.client(), "enable.idempotence": True})
        for letter in letters:
            producer.produce("cancellations-dlt", letter, headers={"kafka_dlt-original-topic": "cancellations", "kafka_dlt-exception-fqcn": "BookingSystemDown"})
        equal(producer.flush(WAIT_S), 0)
        self.cancellations += letters
        must("BookingSystemDown" in self.run("redrive", "cancellations-dlt"), "the preview lacks the cause")
        for _ in range(2):
            self.run("redrive", "cancellations-dlt", "--execute")
        eventually(lambda: equal(sorted(self.run("consume", "cancellations").splitlines()), sorted(self.cancellations)), WAIT_S, 1)

    def search_in_each_console(self) -> None:
        client = self.client()
        tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=client["ssl.ca.location"]))
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), tls)
        opener.addheaders = [("Authorization", "Basic " + base64.b64encode(f"admin:{client['sasl.password']}".encode()).decode())]
        for node in self.nodes():
            with opener.open(f"{node['services']}/api/topics/flights/records?limit=1000&filter=value.dep_delay%3E30", timeout=WAIT_S) as response:
                equal(sum(json.loads(line)["type"] == "row" for line in response), sum(int(row["dep_delay"]) > 30 for row in self.flights))

    def read_the_audit_log(self) -> None:
        self.run("topics", "create", f"day{self.day}", "--replication-factor", "2")
        expected = {name for day in range(1, self.day + 1) for name in (f"TOPIC day{day}", f"/subjects/day{day}-value/versions")}
        eventually(lambda: equal(expected - {json.loads(line)["resource"] for line in self.run("consume", "__headwater_audit").splitlines()}, set()), WAIT_S, 1)

    def walk(self, checks: Checks, state: str) -> None:
        for step in (self.produce_a_day, self.follow_the_table_into_sqlite, self.read_records_and_register_a_schema, self.query_with_sql,
                     self.find_the_slow_consumer, self.redrive_the_dead_letters, self.search_in_each_console, self.read_the_audit_log):
            checks.check(f"{state}: {step.__name__.replace('_', ' ')}", step)


def main() -> int:
    # An exception, so that the nodes are stopped.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    checks = Checks()
    with tempfile.TemporaryDirectory(prefix="headwater-tour.") as work, suppress(Failed):
        tour = Tour(Path(work))
        try:
            checks.check("start the pipeline", tour.start)
            tour.walk(checks, "all nodes")
            for node_id in (1, 2, 3):
                tour.kill(node_id)
                tour.walk(checks, f"without node {node_id}")
                checks.check(f"node {node_id} returns", tour.restart, node_id)
        finally:
            for node in tour.nodes():
                end_process(node["pid"])
    print(f"{checks.passed} passed, {checks.failed} failed")
    return 1 if checks.failed else 0


sys.exit(main())
