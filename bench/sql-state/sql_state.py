"""The CPU time a row of Top-N, SUM, MAX and a foreign-key join over tables, beside a stateless filter and Flink SQL.

    cargo build --release -p headwater && bench/run sql state

The input inserts orders, and then updates a tenth of them. There are 100 shops, and a customer for every 100 orders. The filter
reads the orders as a stream and keeps half. A run ends when its topic has exactly the expected rows.

CPU times exclude the broker and the planning of the query, but include the start of its tasks.
Headwater has its defaults. Flink has one task, RocksDB, mini-batches, a checkpoint every ten seconds, and an at-least-once sink.
Nothing here is a test.
"""
import argparse
import contextlib
import functools
import itertools
import json
import re
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

from brokers import LIMIT_S, cpu_s, say
from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition
from harness.broker import Broker
from harness.paths import CACHE, CONFORMANCE, HEADWATER
from harness.services import Services
from jvm import MainRunner, main_runner, take_warning, warm_up

PARTITIONS = 6
SHOPS = 100
FLINK_VERSION = "2.2.1"
COLUMNS = {"orders": "id INT, shop INT, customer STRING, amount INT, note STRING", "customers": "city STRING"}
RUN_NAMES = (f"run{number}" for number in itertools.count())

Row = tuple[object, ...]


@dataclass(frozen=True)
class Query:
    title: str
    select: str
    # The key of the result, and its other columns, which are compared.
    key: dict[str, str]
    values: dict[str, str]


QUERIES = {
    "filter": Query("Filter", "SELECT k, id, amount FROM orders WHERE amount % 2 = 0", {"k": "STRING"}, {"id": "INT", "amount": "INT"}),
    "top": Query("Top-10", "SELECT shop, place, id, amount FROM (SELECT shop, id, amount, ROW_NUMBER() OVER "
                           "(PARTITION BY shop ORDER BY amount DESC) AS place FROM orders) ranked WHERE place <= 10",
                 {"shop": "INT", "place": "BIGINT"}, {"id": "INT", "amount": "INT"}),
    "sum": Query("SUM", "SELECT shop, SUM(CAST(amount AS BIGINT)) AS amount FROM orders GROUP BY shop", {"shop": "INT"}, {"amount": "BIGINT"}),
    "max": Query("MAX", "SELECT shop, MAX(amount) AS amount FROM orders GROUP BY shop", {"shop": "INT"}, {"amount": "INT"}),
    "join": Query("Foreign-key join", "SELECT o.k, o.id AS id, o.amount AS amount, c.city AS city FROM orders o JOIN customers c ON o.customer = c.k",
                  {"k": "STRING"}, {"id": "INT", "amount": "INT", "city": "STRING"}),
}


class Input:
    """The topics for one number of orders, and the result of each query."""

    def __init__(self, bootstrap: str, count: int) -> None:
        self.bootstrap, self.count = bootstrap, count
        producer = Producer({"bootstrap.servers": bootstrap, "partitioner": "murmur2_random", "enable.idempotence": True,
                             "linger.ms": 100, "queue.buffering.max.messages": 0})
        customers = count // 100
        for customer in range(customers):
            producer.produce(self.topic("customers"), f'{{"city":"city {customer}"}}', f"customer-{customer}")

        # The amounts are distinct and in no order. The last records are the largest of each shop, so no result is complete early.
        ids = [*range(count), *(n * 7919 % count for n in range(count // 10))]
        changes = [(order, n * 618_033_989 % 1_000_000_007) for n, order in enumerate(ids)]
        changes += [(order, 2_000_000_000 + 2 * order) for order in range(SHOPS)]
        self.records = len(changes)
        for order, amount in changes:
            value = f'{{"id":{order},"shop":{order % SHOPS},"customer":"customer-{order * 7919 % customers}","amount":{amount},"note":"order number {order}"}}'
            producer.produce(self.topic("orders"), value, f"order-{order}")
        assert producer.flush(LIMIT_S) == 0

        amounts = dict(changes)
        shops = [sorted(range(shop, count, SHOPS), key=lambda order: -amounts[order]) for shop in range(SHOPS)]
        self.expected: dict[str, list[Row]] = {
            "filter": list({order: amount for order, amount in changes if amount % 2 == 0}.items()),
            "top": [(order, amounts[order]) for orders in shops for order in orders[:10]],
            "sum": [(sum(amounts[order] for order in orders),) for orders in shops],
            "max": [(amounts[orders[0]],) for orders in shops],
            "join": [(order, amount, f"city {order * 7919 % customers}") for order, amount in amounts.items()],
        }

    def topic(self, table: str) -> str:
        return f"{table}-{self.count}"

    def cost_us(self, pid: int, topic: str, name: str) -> float:
        """Waits until the topic has the query's result, and returns the CPU time that the process took for each input record."""
        began_s = cpu_s(pid)
        deadline = time.monotonic() + LIMIT_S
        columns = [column.upper() for column in QUERIES[name].values]
        rows: dict[object, Row] = {}
        missing = Counter(self.expected[name])

        def change(row: Row, copies: int) -> None:
            missing[row] -= copies
            if not missing[row]:
                missing.pop(row)

        with contextlib.closing(Consumer({"bootstrap.servers": self.bootstrap, "group.id": topic, "enable.auto.commit": False})) as consumer:
            consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in range(PARTITIONS)])
            while missing:
                assert time.monotonic() < deadline, f"{len(missing)} rows of {name} differ, such as {next(iter(missing))}"
                for record in consumer.consume(10_000, 0.1):
                    assert not record.error(), record.error()
                    if old := rows.pop(record.key(), None):
                        change(old, -1)
                    if value := record.value():
                        fields = json.loads(value)
                        rows[record.key()] = new = tuple(fields[column] for column in columns)
                        change(new, 1)
            return (cpu_s(pid) - began_s) / self.records * 1e6


def in_headwater(binary: str, work: Path, settings: dict[str, str], is_view: bool, data: Input, name: str) -> float:
    run = next(RUN_NAMES)
    kind, key = ("STREAM", "KEY") if name == "filter" else ("TABLE", "PRIMARY KEY")
    statements = [f"CREATE {kind} {table} (k STRING {key}, {columns}) WITH (kafka_topic='{data.topic(table)}', value_format='JSON');"
                  for table, columns in COLUMNS.items()]
    options = "WITH (key_format='JSON')" if name == "top" and not is_view else ""
    statements.append(f"CREATE {'MATERIALIZED VIEW' if is_view else kind} {run} {options} AS {QUERIES[name].select};")

    server = Services("sql", data.bootstrap, work, {"service.id": run, "streams.auto.offset.reset": "earliest"} | settings)
    server.command[0] = binary
    with contextlib.closing(server):
        server.start()
        status, response = server.request("POST", "/ksql", {"ksql": " ".join(statements)})
        assert status == 200 and server.process, response
        return data.cost_us(server.process.pid, run.upper(), name)


def in_flink(flink: MainRunner, work: Path, data: Input, name: str) -> float:
    def create(table: str, topic: str, columns: str, key: str) -> str:
        options = (f"'topic'='{topic}', 'properties.bootstrap.servers'='{data.bootstrap}', 'value.format'='json', "
                   f"'key.format'='{'raw' if key == 'k' else 'json'}', 'value.fields-include'='EXCEPT_KEY'")
        if name == "filter":
            return f"CREATE TABLE {table} ({columns}) WITH ('connector'='kafka', 'key.fields'='k', 'scan.startup.mode'='earliest-offset', {options})"
        return f"CREATE TABLE {table} ({columns}, PRIMARY KEY ({key}) NOT ENFORCED) WITH ('connector'='upsert-kafka', {options})"

    run, query = next(RUN_NAMES), QUERIES[name]
    results = query.key | {column.upper(): kind for column, kind in query.values.items()}
    statements = [create(table, data.topic(table), f"k STRING, {columns}", "k") for table, columns in COLUMNS.items()]
    statements.append(create(run, run, ", ".join(map(" ".join, results.items())), ", ".join(query.key)))

    # A producer's request for metadata creates the topic.
    Producer({"bootstrap.servers": data.bootstrap}).list_topics(run, LIMIT_S)
    flink.run("FlinkSql", (work / run).as_uri(), *statements, f"INSERT INTO {run} {query.select}")
    cost_us = data.cost_us(flink.pid, run, name)
    flink.run("FlinkSql")
    return cost_us


@contextlib.contextmanager
def running_flink(work: Path) -> Iterator[MainRunner]:
    subprocess.run([CONFORMANCE / "lib/install", "flink", "flink_rocksdb"], check=True)
    class_path = f"{work}:{CACHE}/flink-{FLINK_VERSION}/*:{CACHE}/flink-rocksdb-{FLINK_VERSION}/*"
    subprocess.run(["javac", "-proc:none", "-nowarn", "-d", work, "-cp", class_path, Path(__file__).with_name("FlinkSql.java")], check=True)
    with main_runner("-Xmx2G", f"-Djava.io.tmpdir={work}", f"-Dorg.slf4j.simpleLogger.logFile={work}/flink.log",
                     "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", class_path) as flink:
        yield flink


def report(costs: dict[tuple[str, str, int], list[float]], first_count: int) -> None:
    medians = {row: statistics.median(found) for row, found in costs.items()}
    print("| Query | Run as | Orders | CPU µs a row | Over the filter (aim 5) | Over the first size (aim 2) | Flink over this (aim 3) |\n"
          "| --- | --- | ---: | ---: | ---: | ---: | ---: |")
    for (name, subject, count), cost in medians.items():
        pairs = [(cost, medians.get(("filter", subject.replace("view", "query"), count))),
                 (cost, medians[name, subject, first_count]),
                 (medians.get((name, "Flink", count)), cost)]
        ratios = " | ".join(f"{a / b:.1f}" if a and b else "" for a, b in pairs)
        print(f"| {QUERIES[name].title} | {subject} | {count:,} | {cost:.1f} | {ratios} |")
    print(take_warning(), end="")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--orders", type=int, nargs="+", default=[200_000, 2_000_000], help="the sizes of the table (200000 2000000)")
    parser.add_argument("--only", default=".*", metavar="REGEX", help=f"only these of: {', '.join(QUERIES)}")
    parser.add_argument("--rounds", type=int, default=3, help="the alternating rounds, of which the table has the medians (3)")
    parser.add_argument("--without-java", action="store_true", help="leave out Flink")
    parser.add_argument("--murmur2", action="store_true", help="let queries rely on the partitioner of their tables, which views never do")
    parser.add_argument("--against", metavar="BINARY", help="also measure the SQL server of another build")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))

    with contextlib.ExitStack() as stack:
        work = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="headwater-sql-state.")))
        broker = Broker("headwater", f"{work}/broker", settings=[f"num.partitions={PARTITIONS}"])
        broker.start()
        stack.callback(broker.stop)
        inputs = [Input(broker.bootstrap, count) for count in options.orders]

        settings = {"source.partitioner": "murmur2"} if options.murmur2 else {}
        subjects: dict[str, Callable[[Input, str], float]] = {
            kind + build: functools.partial(in_headwater, binary, work, settings, kind == "view")
            for kind in ("query", "view") for build, binary in (("", HEADWATER), (", other build", options.against)) if binary}
        flink = None if options.without_java else stack.enter_context(running_flink(work))
        if flink:
            subjects["Flink"] = functools.partial(in_flink, flink, work)

        costs: dict[tuple[str, str, int], list[float]] = defaultdict(list)
        for name in filter(re.compile(options.only).fullmatch, QUERIES):
            if flink:
                # The warm-up recognizes a JVM by its compiler threads, which a new process does not have yet.
                subjects["Flink"](inputs[0], name)
                warm_up(f"Flink's {name}", [flink.pid], functools.partial(subjects["Flink"], inputs[0], name))

            for data, _, subject in itertools.product(inputs, range(options.rounds), subjects):
                # Even a view that only filters has state.
                if name != "filter" or not subject.startswith("view"):
                    cost_us = subjects[subject](data, name)
                    say(f"{name}, {subject}, {data.count:,} orders: {cost_us:.1f} µs")
                    costs[name, subject, data.count].append(cost_us)
        report(costs, options.orders[0])


if __name__ == "__main__":
    main()
