"""A snapshot of MySQL and its stream."""
import argparse
import subprocess

from connect_costs import LARGE_BATCHES, WITHOUT_SCHEMAS, Bench, Cost, print_comparison, print_transaction, round_names

from harness.binlog import MySQL, numbers, source_config
from harness.connect import Worker
from harness.paths import CONFORMANCE

COLUMNS = "id bigint PRIMARY KEY, customer int NOT NULL, amount decimal(12, 2), status varchar(20), note text, paid bool, placed datetime(6)"
VALUES = "n, n % 10000, n % 100000 / 100, 'shipped', hex(random_bytes(16)), n % 2 = 0, timestamp '2024-01-01 00:00:00' + interval n * 1000001 microsecond"


class Loads:
    """For the table and the connector `name`."""

    def __init__(self, bench: Bench, database: MySQL, worker: Worker, name: str) -> None:
        self.bench, self.database, self.worker, self.name = bench, database, worker, name

    def records(self) -> int:
        return self.bench.records(f"{self.name}.test.{self.name}")

    def insert(self, first: int, last: int) -> str:
        return f"INSERT INTO {self.name} SELECT {VALUES} FROM {numbers(first, last)} ORDER BY n"

    def snapshot(self, rows: int, settings: dict[str, str]) -> Cost:
        self.database.sql(f"CREATE TABLE {self.name} ({COLUMNS}); {self.insert(1, rows)}")
        settings = {**LARGE_BATCHES, **WITHOUT_SCHEMAS, "table.include.list": f"test.{self.name}", **settings}
        config = source_config(self.database, self.bench.bootstrap, self.name, settings)
        return self.bench.measure(self.worker, self.name, rows, lambda: self.worker.put(self.name, config), self.records)

    def stream(self, rows: int, statement: str) -> Cost:
        before = self.records()
        return self.bench.measure(self.worker, self.name, rows, lambda: self.database.sql(statement), lambda: self.records() - before)


def run(bench: Bench, options: argparse.Namespace) -> None:
    rows, costs = 2000 if options.tiny else 200_000, []
    subprocess.run([CONFORMANCE / "lib/install", "mysql"], check=True)
    with MySQL() as database:
        for kind in ("headwater", "java"):
            with bench.worker(kind, ("mysql",)) as worker:
                loads = Loads(bench, database, worker, kind)
                if options.transaction:
                    # Compressed, so that the topic fits on a small disk.
                    loads.snapshot(1, {"producer.override.compression.type": "lz4"})
                    print_transaction(loads.stream(options.transaction, loads.insert(2, options.transaction + 1)))
                    return
                for name in round_names(kind, worker, options.warm_up):
                    loads = Loads(bench, database, worker, name)
                    last = {"Snapshot": loads.snapshot(rows, {}), "Stream of one UPDATE": loads.stream(rows, f"UPDATE {name} SET status = 'delivered'")}
                    worker.stop_connector(name)
                costs.append(last)
    print_comparison(costs[0], costs[1])
