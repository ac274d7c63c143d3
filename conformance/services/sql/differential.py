"""Random statements as history, push, persistent and pull queries, with DuckDB as the oracle.

librdkafka partitions the keys. The persistent queries get a backlog, live records, and another backlog during a pause or a kill.
"""
import contextlib
import json
import os
import re
import subprocess
import sys
import time
import urllib.request
from collections import Counter
from collections.abc import Iterable, Sequence
from pathlib import Path
from random import Random
from typing import Any

import duckdb
from confluent_kafka import KafkaError, Message, Producer
from harness.broker import Broker
from harness.paths import HEADWATER
from harness.results import Checks, Failed, eventually, must
from harness.services import OPENER, Services
from statements import HOUR_MS, QUESTIONS, Aggregation, question
from user import produce, server, sql

USERS, EVENTS_PER_PHASE, AGGREGATIONS = 30, 300, 4
TIMEOUT_S = int(os.environ.get("TIMEOUT", "180"))
EARLIEST = "SET 'auto.offset.reset' = 'earliest';"
# The events have late records and NULL keys, and the users are older than all of them.
AS_THEY_CAME = "SET 'ksql.errors.policy' = 'skip'; SET 'ksql.source.table.backfill' = 'false';"
REFERENCE = Path(__file__).resolve().parents[3] / "docs/reference/sql/language.md"
Row = Sequence[Any]


def bag(rows: Iterable[Row]) -> Counter[Row]:
    return Counter(map(tuple, rows))


def compare(query: str, found: Counter[Row], expected: Counter[Row]) -> None:
    must(found == expected, f"{query}: lacks {list(expected - found)[:3]}, and should not have {list(found - expected)[:3]}")


class Round:
    """The data and the statements of one seed."""

    def __init__(self, seed: int, broker: Broker, service: Services, work: Path) -> None:
        self.chance = Random(seed)
        self.seed = seed
        self.service = service
        self.file = work / "rows.json"
        self.topic = f"events_{seed}"
        self.producer = Producer({"bootstrap.servers": broker.bootstrap, "enable.idempotence": True})
        self.oracle = duckdb.connect(config={"threads": 1})
        self.start_ms = (int(time.time()) // 86_400 - 5) * 24 * HOUR_MS
        self.events: list[dict[str, Any]] = []
        self.partition_times: dict[int | None, int] = {}
        self.aggregations = [Aggregation.random(self.chance, number) for number in range(AGGREGATIONS)]

    def execute(self, statements: str) -> None:
        sql(self.service.url, "-e", statements)

    def load(self, table: str, rows: list[dict[str, Any]]) -> None:
        self.file.write_text(json.dumps(rows))
        self.oracle.execute(f"CREATE OR REPLACE TABLE {table} AS FROM read_json(?)", [str(self.file)])

    def write_users(self) -> None:
        cities = {}
        for _ in range(2 * USERS):
            user = f"u{self.chance.randrange(USERS)}"
            cities[user] = city = self.chance.choice(["c0", "c1", "c2", "c3", None])
            self.producer.produce(f"users_{self.seed}", city and json.dumps({"city": city}), user, timestamp=self.start_ms - 24 * HOUR_MS)
        must(self.producer.flush(TIMEOUT_S) == 0, "the users were not written")
        self.load("users", [{"id": user, "city": city} for user, city in cities.items() if city])

    def delivered(self, error: KafkaError | None, message: Message) -> None:
        must(error is None, str(error))
        event = json.loads(message.value() or "")
        latest = self.partition_times[message.partition()] = max(event["t"], self.partition_times.get(message.partition(), 0))
        self.events.append({**event, "uid": (message.key() or b"").decode(), "partition_time": latest})

    def write_events(self) -> None:
        chance = self.chance
        for number in range(len(self.events), len(self.events) + EVENTS_PER_PHASE):
            # Not at the start of a phase, when the partition may have been idle.
            is_delayed = number % EVENTS_PER_PHASE > 100 and chance.random() < 0.05
            event = {"t": self.start_ms + number * 300_001 - is_delayed * chance.randrange(6) * HOUR_MS,
                     "page": chance.choice(["p0", "p1", "p2", "p3", "p4", None]), "friend": f"u{chance.randrange(USERS)}",
                     "n": chance.choice([None, *range(0, 30, 2)]), "price": chance.randrange(30), "sparse": None,
                     "seen": time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(1_700_000_000 + chance.randrange(10**8)))}
            if number < EVENTS_PER_PHASE:
                event |= {"price": chance.randrange(120) / 4, "sparse": number, "retired": chance.randrange(9)}
            self.producer.produce(self.topic, json.dumps(event), f"u{chance.randrange(USERS)}", on_delivery=self.delivered)
        must(self.producer.flush(TIMEOUT_S) == 0, "the events were not written")

    def prepare(self) -> None:
        options = f"value_format='JSON', partitions={self.chance.randrange(2, 5)}"
        self.execute(f"""CREATE TABLE users (id STRING PRIMARY KEY, city STRING) WITH (kafka_topic='users_{self.seed}', {options});
            CREATE STREAM events (uid STRING KEY, t BIGINT, page STRING, friend STRING, n INT, price DOUBLE)
              WITH (kafka_topic='{self.topic}', timestamp='t', {options});
            CREATE TABLE dropped (k STRING PRIMARY KEY, w INT) WITH (kafka_topic='t{self.seed}_0', {options});
            INSERT INTO dropped VALUES ('stale', 0); DROP TABLE dropped;""")
        self.write_users()
        self.write_events()
        for number, aggregation in enumerate(self.aggregations):
            self.execute(f"{AS_THEY_CAME} CREATE TABLE t{number} WITH (kafka_topic='t{self.seed}_{number}') AS {aggregation.ours()};")
        time.sleep(self.chance.uniform(0, 3))
        self.write_events()
        time.sleep(self.chance.uniform(0, 1))
        if self.seed % 2:
            self.execute("PAUSE ALL;")
            self.write_events()
            self.execute("RESUME ALL;")
        else:
            self.service.kill()
            self.write_events()
            self.service.start()
        self.load("events", self.events)

    def respond(self, query: str) -> Iterable[Row]:
        properties = {"auto.offset.reset": "earliest", "ksql.errors.policy": "skip", "ksql.source.table.backfill": "false"}
        body = json.dumps({"sql": query, "properties": properties}).encode()
        request = urllib.request.Request(f"{self.service.url}/query-stream", body, {"Content-Type": "application/json"})
        with OPENER.open(request, timeout=TIMEOUT_S) as response:
            for item in map(json.loads, response):
                if isinstance(item, list):
                    yield item
                else:
                    must("error_code" not in item, f"{query}: {item}")

    def verify(self, ours: str, theirs: str) -> None:
        compare(ours, bag(self.respond(ours)), bag(self.oracle.execute(theirs).fetchall()))

    def verify_push(self, aggregation: Aggregation) -> None:
        expected = bag(self.oracle.execute(aggregation.theirs(True, keeps_null_group=True)).fetchall())
        table = {}
        with contextlib.suppress(TimeoutError):
            for row in self.respond(f"{aggregation.ours()} EMIT CHANGES") if expected else []:
                table[row[0], row[1]] = row
                if len(table) == len(expected) and bag(table.values()) == expected:
                    break
        compare(aggregation.ours(), bag(table.values()), expected)

    def verify_aggregation(self, number: int) -> None:
        aggregation = self.aggregations[number]
        self.verify(aggregation.ours(), aggregation.theirs(False))
        scan = f"/* {aggregation.ours()} */ SELECT k, w, a, b FROM t{number}"
        eventually(lambda: self.verify(scan, aggregation.theirs(True)), TIMEOUT_S, every=1)
        keys = ", ".join(f"'{prefix}{index}'" for prefix in "cpu" for index in range(USERS))
        eventually(lambda: self.verify(f"{scan} WHERE k IN ({keys})", aggregation.theirs(True)), TIMEOUT_S, every=1)
        self.verify_push(aggregation)

    def verify_questions(self) -> None:
        for number in range(int(os.environ.get("QUESTIONS", len(QUESTIONS)))):
            self.verify(*question(self.chance, number, self.topic))


def recipe(broker: Broker, service: Services, work: Path) -> None:
    """The reference's commands for what only DuckDB can compute."""
    produce(broker, "purchases", [{"item": "tea", "count": 2}, {"item": "coffee", "count": 3}])
    commands = re.findall(r"## Analysis with DuckDB.*?```text\n(.*?)```", REFERENCE.read_text(), re.DOTALL)[0]
    path = os.pathsep.join([str(Path(HEADWATER).parent), str(Path(sys.executable).parent), os.environ["PATH"]])
    done = subprocess.run(["bash", "-c", commands], env={**os.environ, "PATH": path, "KSQL_URL": service.url}, cwd=work,
                          capture_output=True, text=True, timeout=TIMEOUT_S)
    must(done.stdout.strip() == "[('coffee', 1), ('tea', 2)]", done.stdout + done.stderr)


def run(checks: Checks, broker: Broker, work: Path) -> None:
    first = int(os.environ.get("FIRST_SEED", "1"))
    for seed in range(first, first + int(os.environ.get("SEEDS", "2"))):
        with server(broker, work, f"seed{seed}") as service:
            if seed == first:
                checks.check("a query's rows are piped into DuckDB", recipe, broker, service, work)
            played = Round(seed, broker, service, work)
            checks.check(f"seed {seed}: the records are written", played.prepare)
            with contextlib.suppress(Failed):
                checks.check(f"seed {seed}: history queries equal DuckDB's", played.verify_questions)
            for number in range(AGGREGATIONS):
                with contextlib.suppress(Failed):
                    checks.check(f"seed {seed}: aggregation {number} equals DuckDB's in all four forms", played.verify_aggregation, number)
