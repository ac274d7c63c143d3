"""Materialized views on two servers equal PostgreSQL, while their inputs change and the servers and the broker are killed.

Each seed generates one view. The views of a round share their inputs and their kills.
"""
import base64
import json
import os
import re
import time
import urllib.request
from collections import defaultdict
from pathlib import Path
from random import Random

from confluent_kafka import Producer
from harness.broker import Broker
from harness.databases import PostgreSQL
from harness.results import Checks, eventually, must
from harness.services import OPENER, Services
from user import server, sql

TESTDATA = Path(__file__).resolve().parents[3] / "crates/core/sql/testdata/views"
STREAM = "e"
KEYS, CHANGES, SEEDS_PER_ROUND, TIMEOUT_S = 7, 20, 10, 240

Row = dict[str, object]


def lines(file: str, separator: str) -> list[list[str]]:
    return [line.split(separator, 1) for line in (TESTDATA / file).read_text(encoding="utf-8").splitlines() if line and not line.startswith("--")]


def read_rules() -> dict[str, list[str]]:
    rules = defaultdict[str, list[str]](list)
    for name, choices in lines("grammar.txt", ": "):
        rules[name] += choices.split("|")
    return rules


RULES = read_rules()


def expand(rule: str, chance: Random, depth: int) -> str:
    if rule == "relation":
        return f"({expand('query', chance, depth - 1)})" if depth and chance.randrange(3) else chance.choice(RULES["input"])
    return re.sub(r"<(\w+)>", lambda found: expand(found[1], chance, depth), chance.choice(RULES[rule]))


def for_postgresql(row: Row, binary_columns: list[str]) -> Row:
    return row | {name: "\\x" + base64.b64decode(str(row[name])).hex() for name in binary_columns if row[name] is not None}


def select(service: Services, query: str) -> list[Row]:
    request = urllib.request.Request(f"{service.url}/query-stream", json.dumps({"sql": query}).encode(), {"Content-Type": "application/json"})
    with OPENER.open(request, timeout=TIMEOUT_S) as response:
        header, *rows = (json.loads(line, parse_float=str) for line in response)
    must(all(isinstance(row, list) for row in rows), f"{query}: {rows[-1:]}")

    names = [name.lower() for name in header["columnNames"]]
    binary_columns = [name for name, kind in zip(names, header["columnTypes"], strict=True) if kind == "BYTES"]
    return [for_postgresql(dict(zip(names, row, strict=True)), binary_columns) for row in rows]


class Round:
    def __init__(self, seeds: range, broker: Broker, servers: list[Services], database: PostgreSQL) -> None:
        self.chance = Random(seeds[0])
        self.broker, self.servers, self.database = broker, servers, database
        self.producer = Producer({"bootstrap.servers": broker.bootstrap, "enable.idempotence": True, "log_level": 0})
        self.inputs = {name: f"{name}_{seeds[0]}" for name in RULES["input"]}

        self.views = {f"view_{seed}": self.generate(Random(seed)) for seed in seeds}
        first = f"view_{seeds[0]}"
        self.views[f"reader_of_{first}"] = f"SELECT s, count(*) AS n FROM {first} GROUP BY s"

    def generate(self, chance: Random) -> str:
        column = chance.choice(RULES["column"])
        inputs = ", ".join(f"{name} AS (SELECT k, n, {column} AS s FROM {table})" for name, table in self.inputs.items())
        return f"WITH {inputs} {expand('query', chance, 1)}"

    def execute(self, statement: str) -> None:
        sql(self.servers[0].url, "-e", statement)

    def create_inputs(self) -> None:
        for name, columns in lines("tables.sql", " "):
            table, kind = self.inputs[name], "STREAM" if name == STREAM else "TABLE"
            partitions = self.chance.choice([1, 1, 1, 2, 3])
            self.database.sql(f"CREATE TABLE {table} {columns.replace('DOUBLE', 'FLOAT8').replace('BYTES', 'BYTEA')}")
            self.execute(f"CREATE {kind} {table} {columns} WITH (kafka_topic='{table}', format='JSON', partitions={partitions})")

    def change(self) -> None:
        statements = []
        for _ in range(CHANGES):
            name, key = self.chance.choice(RULES["input"]), self.chance.randrange(KEYS)
            table = self.inputs[name]
            row: Row = {"id": key, **{column: self.chance.choice([*RULES[column], None]) for column in RULES["column"]}}
            is_deleted = name != STREAM and self.chance.randrange(4) == 0
            self.producer.produce(table, key=str(key), value=None if is_deleted else json.dumps(row))

            if name != STREAM:
                statements.append(f"DELETE FROM {table} WHERE id = {key};")
            if not is_deleted:
                statements.append(f"INSERT INTO {table} SELECT * FROM json_populate_record(NULL::{table}, '{json.dumps(for_postgresql(row, ['v']))}');")

        must(self.producer.flush(TIMEOUT_S) == 0, "records were not delivered")
        self.database.sql("\n".join(statements))

    def verify(self, view: str) -> None:
        def compare() -> None:
            # A condition on the offset reads the view's topic instead of its state.
            for service, condition in zip(self.servers, ["", " WHERE ROWOFFSET >= 0"], strict=True):
                rows = json.dumps(select(service, f"SELECT * FROM {view}{condition}"))
                differences = self.database.sql(f"""
                    WITH found AS (SELECT * FROM json_populate_recordset(NULL::{view}, '{rows}'))
                    SELECT 'extra', r::text FROM (TABLE found EXCEPT ALL TABLE {view}) r UNION ALL
                    SELECT 'missing', r::text FROM (TABLE {view} EXCEPT ALL TABLE found) r""")
                must(not differences, f"{view}{condition} has {differences}: {self.views[view]}")
        eventually(compare, TIMEOUT_S, every=2)

    def play(self) -> None:
        self.create_inputs()
        self.change()
        for view, query in self.views.items():
            self.database.sql(f"CREATE VIEW {view} AS {query}")
            self.execute(f"CREATE MATERIALIZED VIEW {view} AS {query}")
        for view in self.views:
            self.verify(view)

        victims: list[Broker | Services] = [*self.servers, self.broker]
        for victim in self.chance.sample(victims, len(victims)):
            self.change()
            time.sleep(self.chance.uniform(0, 0.5))
            victim.kill()
            victim.start()

        self.change()
        for view in reversed(self.views):
            self.verify(view)
            self.execute(f"DROP MATERIALIZED VIEW {view} DELETE TOPIC")


def run(checks: Checks, broker: Broker, work: Path) -> None:
    start = int(os.environ.get("FIRST_SEED", "1"))
    end = start + int(os.environ.get("SEEDS", "2"))
    with PostgreSQL() as database, server(broker, work, "views") as one, server(broker, work, "views") as two:
        for first in range(start, end, SEEDS_PER_ROUND):
            seeds = range(first, min(first + SEEDS_PER_ROUND, end))
            checks.check(f"seeds {first} to {seeds[-1]}: the views equal PostgreSQL after three kills", Round(seeds, broker, [one, two], database).play)
