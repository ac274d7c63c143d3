"""Materialized views on two servers equal PostgreSQL, while their inputs change and the servers and the broker are killed."""
import json
import os
import time
from pathlib import Path
from random import Random

from confluent_kafka import Producer
from harness.broker import Broker
from harness.databases import PostgreSQL
from harness.results import Checks, eventually, must
from harness.services import Services
from user import rows, server, sql

COLUMNS = "(id INT PRIMARY KEY, k INT, m DECIMAL(8, 2), s VARCHAR, t TIMESTAMP)"
VALUES: dict[str, list[int | str]] = {"k": list(range(8)), "m": ["1", "-0.25", "19.99"], "s": ["x", "Y", "z"],
                                      "t": [f"2024-01-31T10:00:00.00000{digit}" for digit in range(4)]}
KEYS, CHANGES = 24, 60

# Their values have the same text in both systems. A view can read those before it.
VIEWS = {
    "totals": "SELECT a.s, b.k, count(*) AS n, sum(b.m) AS total, string_agg(b.s, '' ORDER BY b.t, b.id) AS texts "
              "FROM {a} a FULL JOIN {b} b ON a.k = b.k AND a.t <= b.t GROUP BY 1, 2",
    "mixed": "SELECT k FROM {a} a WHERE NOT EXISTS (SELECT 1 FROM {a} x WHERE x.k = a.id) "
             "UNION ALL (SELECT DISTINCT ON (s) k FROM {a} a ORDER BY s, t DESC, id)",
    "large": "SELECT s, n FROM {totals} t WHERE n >= (SELECT avg(n) FROM {totals} t)",
}


def run_seed(seed: int, broker: Broker, servers: list[Services], database: PostgreSQL) -> None:
    chance = Random(seed)
    names = {name: f"{name}_{seed}" for name in ["a", "b", *VIEWS]}
    tables = [names["a"], names["b"]]
    producer = Producer({"bootstrap.servers": broker.bootstrap, "enable.idempotence": True, "log_level": 0})

    def change() -> None:
        statements = []
        for _ in range(CHANGES):
            table, key = chance.choice(tables), chance.randrange(KEYS)
            row = {"id": key} | {name: chance.choice([*values, None]) for name, values in VALUES.items()}
            value = json.dumps(row) if chance.randrange(4) else None
            producer.produce(table, key=str(key), value=value)
            statements.append(f"DELETE FROM {table} WHERE id = {key};")
            if value:
                statements.append(f"INSERT INTO {table} SELECT * FROM json_populate_record(NULL::{table}, '{value}');")
        must(producer.flush(120) == 0, "records were not delivered")
        database.sql("\n".join(statements))

    def verify() -> None:
        for view in VIEWS:
            query = f"SELECT *, 1 FROM {names[view]}"
            expected = sorted(database.sql(query))
            # A condition on the offset reads the view's topic instead of its state.
            for condition in ["", " WHERE ROWOFFSET >= 0"]:
                found = sorted(rows(servers[0].url, query + condition))
                must(found == expected, f"{query}{condition}: {found}, but {expected} in PostgreSQL")

    for table, partitions in zip(tables, [(1, 1), (2, 3), (2, 1)][seed % 3]):
        database.sql(f"CREATE TABLE {table} {COLUMNS}")
        sql(servers[0].url, "-e", f"CREATE TABLE {table} {COLUMNS} WITH (kafka_topic='{table}', format='JSON', partitions={partitions})")
    change()
    for view, query in VIEWS.items():
        database.sql(f"CREATE VIEW {names[view]} AS {query.format(**names)}")
        sql(servers[0].url, "-e", f"CREATE MATERIALIZED VIEW {names[view]} AS {query.format(**names)}")
    eventually(verify, 240, every=2)

    victims: list[Broker | Services] = [*servers, broker]
    for victim in chance.sample(victims, len(victims)):
        change()
        time.sleep(chance.uniform(0, 0.5))
        victim.kill()
        victim.start()
    change()
    eventually(verify, 240, every=2)

    for view in reversed(VIEWS):
        sql(servers[0].url, "-e", f"DROP MATERIALIZED VIEW {names[view]} DELETE TOPIC")


def run(checks: Checks, broker: Broker, work: Path) -> None:
    first_seed = int(os.environ.get("FIRST_SEED", "1"))
    with PostgreSQL() as database, server(broker, work, "views") as first, server(broker, work, "views") as second:
        for seed in range(first_seed, first_seed + int(os.environ.get("SEEDS", "2"))):
            checks.check(f"seed {seed}: the views equal PostgreSQL after three kills", run_seed, seed, broker, [first, second], database)
