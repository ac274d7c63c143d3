"""A snapshot of PostgreSQL, its stream, and a JDBC sink into PostgreSQL."""
import argparse
import contextlib
import subprocess

from connect_costs import LARGE_BATCHES, WITHOUT_SCHEMAS, Bench, Cost, print_alone, print_comparison, print_transaction, round_names
from source import source_config

from harness.connect import Worker
from harness.databases import PostgreSQL
from harness.paths import CONFORMANCE
from harness.results import eventually

SOURCE = {**LARGE_BATCHES, "publication.autocreate.mode": "filtered"}
COLUMNS = "id int8 PRIMARY KEY, customer int NOT NULL, amount numeric(12, 2), status text, note text, paid bool, placed timestamp"
VALUES = "n, n % 10000, n % 100000 / 100.0, 'shipped', md5(n::text), n % 2 = 0, timestamp '2024-01-01' + n * interval '1.000001 s'"


class Loads:
    def __init__(self, bench: Bench, database: PostgreSQL, converters: dict[str, str]) -> None:
        self.bench, self.database, self.converters = bench, database, converters

    def source(self, worker: Worker, name: str, rows: int, settings: dict[str, str]) -> Cost:
        """Creates the table `name`, and takes its snapshot."""
        self.database.sql(f"CREATE TABLE {name} ({COLUMNS}); INSERT INTO {name} SELECT {VALUES} FROM generate_series(1, {rows}) n")
        config = source_config(self.database, name, {**SOURCE, "publication.name": name, "table.include.list": f"public.{name}", **settings})
        return self.bench.measure(worker, name, rows, lambda: worker.put(name, config), lambda: self.bench.records(f"{name}.public.{name}"))

    def stream(self, worker: Worker, name: str, rows: int, statement: str) -> Cost:
        topic = f"{name}.public.{name}"
        before = self.bench.records(topic)
        return self.bench.measure(worker, name, rows, lambda: self.database.sql(statement), lambda: self.bench.records(topic) - before)

    def remove(self, worker: Worker, name: str) -> None:
        worker.request("DELETE", f"/connectors/{name}")
        eventually(lambda: self.database.sql(f"SELECT pg_drop_replication_slot('{name}'); DROP TABLE {name}"), 120)

    def sink(self, worker: Worker, name: str, topic: str, rows: int) -> Cost:
        self.database.sql(f"CREATE TABLE {name} ({COLUMNS})")
        config = {"connector.class": "io.debezium.connector.jdbc.JdbcSinkConnector", "topics": topic, "collection.name.format": name,
                  "connection.url": f"jdbc:postgresql://127.0.0.1:{self.database.port}/postgres", "connection.username": "postgres",
                  "connection.password": "unused", "insert.mode": "upsert", "primary.key.mode": "record_key", "delete.enabled": "true"}
        return self.bench.measure(worker, name, rows, lambda: worker.put(name, config), lambda: int(self.database.sql(f"SELECT count(*) FROM {name}")[0][0]))

    def compare(self, worker: Worker, name: str, rows: int, sink_rows: int) -> dict[str, Cost]:
        costs = {"Snapshot": self.source(worker, name, rows, self.converters),
                 "Stream of one UPDATE": self.stream(worker, name, rows, f"UPDATE {name} SET status = 'delivered'")}
        self.remove(worker, name)
        if not self.bench.records("input.public.input"):
            # Both sinks read these records. They need schemas.
            self.source(worker, "input", sink_rows, {})
            self.remove(worker, "input")
        costs["JDBC sink, upserts"] = self.sink(worker, f"{name}_copy", "input.public.input", sink_rows)
        worker.request("DELETE", f"/connectors/{name}_copy")
        return costs

    def transaction(self, worker: Worker, rows: int) -> Cost:
        # Compressed, so that the topic fits on a small disk.
        self.source(worker, "large", 1, {**self.converters, "producer.override.compression.type": "lz4"})
        return self.stream(worker, "large", rows, f"INSERT INTO large SELECT {VALUES} FROM generate_series(2, {rows + 1}) n")


def run(bench: Bench, options: argparse.Namespace) -> None:
    rows, sink_rows = (2000, 500) if options.tiny else (200_000, 50_000)
    subprocess.run([CONFORMANCE / "lib/install", "postgresql"], check=True)
    with PostgreSQL() as database, bench.avro() if options.avro else contextlib.nullcontext(WITHOUT_SCHEMAS) as converters:
        loads, costs = Loads(bench, database, converters), []
        for kind in ("headwater", "java"):
            with bench.worker(kind, ("postgres", "jdbc")) as worker:
                if options.transaction:
                    print_transaction(loads.transaction(worker, options.transaction))
                    return
                rounds = [loads.compare(worker, name, rows, sink_rows) for name in round_names(kind, worker, options.warm_up)]
                if options.alone or options.avro:
                    print_alone(rounds[-1])
                    return
                costs.append(rounds[-1])
    print_comparison(costs[0], costs[1])
