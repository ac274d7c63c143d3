"""A snapshot of a MongoDB collection, and its change stream. The binary needs the feature `mongodb`."""
import argparse
import hashlib
import subprocess
from datetime import datetime, timedelta

from connect_costs import LARGE_BATCHES, WITHOUT_SCHEMAS, Bench, Cost, print_comparison, round_names

from harness.connect import Worker
from harness.mongodb import ReplicaSet, driver
from harness.paths import CONFORMANCE


def insert(server: ReplicaSet, rows: int) -> None:
    decimal = driver("bson").Decimal128
    amounts = [decimal(f"{cents / 100:.2f}") for cents in range(1000)]
    server.client.shop.orders.insert_many(
        {"customer": n % 10_000, "amount": amounts[n % 1000], "status": "shipped", "note": hashlib.md5(str(n).encode()).hexdigest(), "paid": n % 2 == 0,
         "placed": datetime(2024, 1, 1) + timedelta(seconds=n)} for n in range(rows))


def run(bench: Bench, options: argparse.Namespace) -> None:
    """Both workers read the same snapshot and then, one after the other, the same inserts."""
    def measure(worker: Worker, name: str, before: int, method: str, body: object) -> Cost:
        cost = bench.measure(worker, name, rows, lambda: worker.request("PUT", f"/connectors/{name}/{method}", body),
                             lambda: bench.records(f"{name}.shop.orders") - before)
        worker.stop_connector(name)
        return cost

    rows = 2000 if options.tiny else 200_000
    subprocess.run([CONFORMANCE / "lib/install", "mongodb", "pymongo"], check=True)
    with ReplicaSet() as server, bench.worker("headwater", ()) as ours, bench.worker("java", ("mongodb",)) as java:
        workers = {"headwater": ours, "java": java}
        config = {"connector.class": "io.debezium.connector.mongodb.MongoDbConnector", "mongodb.connection.string": server.uri,
                  "collection.include.list": "shop.orders", **LARGE_BATCHES, **WITHOUT_SCHEMAS}
        insert(server, rows)
        rounds, costs = [], {}
        for kind, worker in workers.items():
            for name in round_names(kind, worker, options.warm_up):
                costs[kind] = {"Snapshot": measure(worker, name, 0, "config", config | {"topic.prefix": name})}
                rounds.append((kind, worker, name))

        # Each snapshot's connector reads the stream, so the stream has as many rounds.
        insert(server, rows)
        for kind, worker, name in rounds:
            costs[kind]["Stream of inserts"] = measure(worker, name, rows, "resume", None)
    print_comparison(costs["headwater"], costs["java"])
