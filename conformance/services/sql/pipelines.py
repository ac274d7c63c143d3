"""Generated chains of persistent queries on two servers, with DuckDB as the oracle.

Each table has the columns `id`, `f` and `x`, so any query can read any earlier one. The inputs get a backlog, live changes, and
another backlog during a pause or a kill. At rest, each query's store and topic must equal DuckDB's view of the final inputs.
"""
import contextlib
import json
import os
import time
from collections import Counter
from collections.abc import Iterable, Sequence
from pathlib import Path
from random import Random

import duckdb
from confluent_kafka import Producer
from differential import EARLIEST, TIMEOUT_S, bag, compare
from harness.broker import Broker
from harness.results import Checks, Failed, eventually, must
from harness.services import Services
from user import rows, server, sql

KEYS, CHANGES_PER_PHASE, MAX_QUERIES = 40, 100, 4
TABLES = ("a", "b")
# The final inputs have none of these values. All others are multiples of 1/4, whose sums are the same in any order.
EXTREMES = (1e20, -1e300, 0.1)
Values = tuple[int | None, float | None]


def definition(chance: Random, left: str, right: str) -> tuple[str, str]:
    """A query that reads `left`, and perhaps `right`, in Headwater's dialect and in DuckDB's. For tables they are the same."""
    bound = chance.randrange(1, 4)
    kind = chance.choice(["INNER", "LEFT"])
    groups = "WHERE f IS NOT NULL GROUP BY f HAVING COUNT(*) > 0"
    numbered = f"SELECT id, f, x, ROW_NUMBER() OVER (PARTITION BY f ORDER BY id DESC) AS n FROM {left} WHERE f IS NOT NULL"
    query = chance.choice([
        f"SELECT id, f, x FROM {left} WHERE f >= {bound}",
        f"SELECT l.id AS id, r.f AS f, l.x AS x FROM {left} l {kind} JOIN {right} r ON l.id = r.id",
        f"SELECT l.id AS id, l.f AS f, r.x AS x FROM {left} l {kind} JOIN {right} r ON l.f = r.id",
        f"SELECT f AS id, CAST(COUNT(*) AS INT) AS f, SUM(x) AS x FROM {left} {groups}",
        f"SELECT f AS id, MIN(id) AS f, MAX(x) AS x FROM {left} {groups}",
        f"SELECT f AS id, MAX(id) AS f, SUM(x) AS x FROM ({numbered}) t WHERE n <= {bound} GROUP BY f HAVING COUNT(*) > 0",
    ])
    return query, query


def first_definition(chance: Random) -> tuple[str, str]:
    """Like `definition`, for a query that reads the inputs."""
    if chance.random() < 0.6:
        return definition(chance, *chance.sample(TABLES, 2))
    if chance.random() < 0.6:
        query = "SELECT {0} AS id, MAX(r.f) AS f, MAX(l.x) AS x FROM {1}a l JOIN {1}b r ON {2} GROUP BY {0} HAVING COUNT(*) > 0"
        ours, theirs = chance.choice([("l.k = r.k", "l.id = r.id"), ("STRUCT(id := l.f) = r.k", "l.f = r.id")])
        return query.format("l.k->id", "captured_", ours), query.format("l.id", "", theirs)
    query = "SELECT f AS id, {} AS f, MAX(x) AS x FROM s WHERE f IS NOT NULL GROUP BY f"
    return query.format("LATEST_BY_OFFSET(id)"), query.format("arg_max(id, position)")


def numbers(found: Iterable[Sequence[str]]) -> Counter[Sequence[object]]:
    return bag([float(cell) if cell else None for cell in row] for row in found)


class Pipeline:
    """The queries and the inputs of one seed."""

    def __init__(self, seed: int, broker: Broker, servers: list[Services]) -> None:
        self.chance = chance = Random(seed)
        self.seed = seed
        self.broker = broker
        self.servers = servers
        self.producers = {
            name: Producer({"bootstrap.servers": broker.bootstrap, "enable.idempotence": True, "log_level": 0,
                            "partitioner": chance.choice(["murmur2", "murmur2", "consistent"])})
            for name in (*TABLES, "s")}
        self.tables: dict[str, dict[int, Values]] = {name: {} for name in TABLES}
        self.stream: list[tuple[int, int, int | None, float | None]] = []
        self.start_ms = int(time.time() - 3600) * 1000

        self.queries = {"q0": first_definition(chance)}
        for number in range(1, chance.randrange(2, MAX_QUERIES + 1)):
            other = chance.choice([*TABLES, *list(self.queries)[:-1]])
            self.queries[f"q{number}"] = definition(chance, f"q{number - 1}", other)

    def execute(self, statements: str) -> None:
        sql(self.servers[0].url, "-e", statements)

    def send(self, name: str, key: int, values: Values | None, timestamp: int = 0) -> None:
        value = values and json.dumps(dict(zip("fx", values, strict=True)))
        self.producers[name].produce(f"{name}_{self.seed}", value, str(key), timestamp=timestamp)
        if name in TABLES:
            # The same change with a key as a source connector writes it, with or without the envelope.
            struct = {"id": key} if name == "a" else {"schema": None, "payload": {"id": key}}
            self.producers[name].produce(f"captured_{name}_{self.seed}", value, json.dumps(struct, separators=(",", ":")))

    def random_values(self) -> Values:
        return self.chance.choice([None, *range(6)]), self.chance.choice([None, *(it / 4 for it in range(-3, 9))])

    def flush(self) -> None:
        must(all(it.flush(TIMEOUT_S) == 0 for it in self.producers.values()), "the inputs were not written")

    def await_queries(self) -> None:
        def attempt() -> None:
            states = [(state, lag) for _, _, state, lag, *_ in rows(self.servers[0].url, "SHOW QUERIES")]
            must(states == [("RUNNING", "0")] * len(self.queries), f"the queries have the states and lags {states}")
        eventually(attempt, TIMEOUT_S, every=1)

    def write_extremes(self) -> None:
        """Gives some rows an extreme value, and restores them once the queries have committed it."""
        rows_to_change = [(name, key) for name in TABLES for key in self.chance.sample(range(KEYS), 4)]
        for name, key in rows_to_change:
            self.send(name, key, (self.chance.randrange(6), self.chance.choice(EXTREMES)))
        self.flush()
        self.await_queries()
        for name, key in rows_to_change:
            self.send(name, key, self.tables[name].get(key))

    def write(self) -> None:
        chance = self.chance
        for _ in range(CHANGES_PER_PHASE):
            key = chance.randrange(KEYS)
            for name in chance.sample(TABLES, chance.randrange(1, 3)):
                if chance.random() < 0.25:
                    self.tables[name].pop(key, None)
                else:
                    self.tables[name][key] = self.random_values()
                self.send(name, key, self.tables[name].get(key))

            values = self.random_values()
            self.send("s", key, values, self.start_ms + len(self.stream))
            self.stream.append((len(self.stream), key, *values))
        self.flush()

    def play(self) -> None:
        partitions = self.chance.randrange(1, 4)
        for name in self.producers:
            kind, key = ("TABLE", "PRIMARY KEY") if name in TABLES else ("STREAM", "KEY")
            self.execute(f"CREATE {kind} {name} (id INT {key}, f INT, x DOUBLE) "
                         f"WITH (kafka_topic='{name}_{self.seed}', format='JSON', partitions={partitions});")
        for name in TABLES:
            self.execute(f"CREATE TABLE captured_{name} (k STRUCT<id INT> PRIMARY KEY, f INT, x DOUBLE) "
                         f"WITH (kafka_topic='captured_{name}_{self.seed}', format='JSON', partitions={partitions});")
        self.write()
        for name, (ours, _) in self.queries.items():
            self.execute(f"{EARLIEST} CREATE TABLE {name} WITH (kafka_topic='{name}_{self.seed}') AS {ours};")
        self.write()
        self.write_extremes()
        self.write()

        victim = self.chance.choice([None, self.servers[1], self.broker])
        if victim is None:
            self.execute("PAUSE ALL;")
            self.write()
            self.execute("RESUME ALL;")
        else:
            victim.kill()
            victim.start()
            self.write()

    def verify(self) -> None:
        oracle = duckdb.connect(config={"threads": 1})
        oracle.execute("CREATE TABLE s (position INT, id INT, f INT, x DOUBLE)")
        oracle.executemany("INSERT INTO s VALUES (?, ?, ?, ?)", self.stream)
        for name, table in self.tables.items():
            oracle.execute(f"CREATE TABLE {name} (id INT, f INT, x DOUBLE)")
            for key, values in table.items():
                oracle.execute(f"INSERT INTO {name} VALUES (?, ?, ?)", [key, *values])

        for name, (_, theirs) in self.queries.items():
            oracle.execute(f"CREATE VIEW {name} AS {theirs}")
            self.verify_query(name, bag(oracle.execute(f"SELECT id, f, x FROM {name}").fetchall()))

    def verify_query(self, name: str, expected: Counter[Sequence[object]]) -> None:
        # A table that is declared on the sink topic reads the topic, and not the query's store.
        self.execute(f"CREATE TABLE topic_of_{name} (id INT PRIMARY KEY, f INT, x DOUBLE) "
                     f"WITH (kafka_topic='{name}_{self.seed}', format='JSON');")
        chain = "; ".join(f"{it} AS {ours}" for it, (ours, _) in self.queries.items())

        def attempt() -> None:
            for source, one in zip((name, f"topic_of_{name}"), self.servers, strict=True):
                compare(f"{source} in {chain}", numbers(rows(one.url, f"SELECT id, f, x FROM {source}")), expected)
        eventually(attempt, TIMEOUT_S, every=1)


def run(checks: Checks, broker: Broker, work: Path) -> None:
    first = int(os.environ.get("FIRST_SEED", "1"))
    for seed in range(first, first + int(os.environ.get("SEEDS", "2"))):
        service_id = f"pipeline{seed}"
        with server(broker, work, service_id) as one, server(broker, work, service_id) as two, contextlib.suppress(Failed):
            pipeline = Pipeline(seed, broker, [one, two])
            checks.check(f"seed {seed}: {len(pipeline.queries)} queries get their inputs", pipeline.play)
            checks.check(f"seed {seed}: their stores and topics equal DuckDB's views", pipeline.verify)
