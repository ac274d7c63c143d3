"""A job adds each change event's `after` and subtracts its `before`. Its totals must equal PostgreSQL's after two automatic repairs."""
import json
import re
from contextlib import ExitStack

from harness.broker import Broker
from harness.cluster import output_of
from harness.connect import Worker
from harness.databases import PostgreSQL
from harness.guides import example
from harness.paths import HEADWATER
from harness.results import Checks, eventually, must
from programs import PATIENCE_S, Job

TOPIC = "shop.public.stock"


def connector_config(database: PostgreSQL) -> dict[str, str]:
    return example("postgresql.md", "io.debezium.connector.postgresql.PostgresConnector") | {
        "database.hostname": "127.0.0.1", "database.port": str(database.port), "database.dbname": "postgres", "database.user": "postgres",
        "database.sslmode": "disable", "table.include.list": "public.stock",
        "value.converter": "org.apache.kafka.connect.json.JsonConverter", "value.converter.schemas.enable": "false",
    }


def wait_until_captured(database: PostgreSQL, broker: Broker, worker: Worker) -> None:
    """Waits until each key's last event is the table's row, and no gap is open."""
    table = {row["id"]: row for row in json.loads(database.sql("SELECT jsonb_agg(stock) FROM stock")[0][0])}

    def is_captured() -> None:
        worker.must_not_have_failed("shop")
        lines = output_of([HEADWATER, "consume", TOPIC, "--bootstrap-server", broker.bootstrap]).splitlines()
        events = [json.loads(line) for line in lines if line.startswith("{")]
        rows = {(event["after"] or event["before"])["id"]: event["after"] for event in events}
        status = worker.request("GET", "/connectors/shop/status")
        must({key: row for key, row in rows.items() if row} == table and not status.get("gaps"), f"the topic differs from the table: {status}")

    eventually(is_captured, PATIENCE_S, every=1)


def wait_for_totals(job: Job, database: PostgreSQL) -> None:
    [expected] = database.sql("SELECT count(*), sum(n) FROM stock")

    def are_equal() -> None:
        job.must_run()
        last = re.findall(r"(?m)^totals (\S+) (\S+)$", job.said())[-1:]
        must(last == [tuple(expected)], f"the job has {last}, and PostgreSQL {expected}")

    eventually(are_equal, PATIENCE_S, every=1)


def run(job: Job, cleanup: ExitStack, checks: Checks) -> None:
    database = cleanup.enter_context(PostgreSQL())
    database.sql("""CREATE TABLE stock (id int PRIMARY KEY, n int); ALTER TABLE stock REPLICA IDENTITY FULL;
                    INSERT INTO stock SELECT id, 10 FROM generate_series(1, 100) id""")
    broker = Broker("headwater", str(job.directory / "broker"))
    cleanup.callback(broker.kill)
    broker.start()
    worker = cleanup.enter_context(Worker("headwater", broker.bootstrap, job.directory, "connect"))
    worker.start()
    worker.put("shop", connector_config(database))
    checks.check("the table is captured", wait_until_captured, database, broker, worker)
    job.start("totals", broker.bootstrap)

    # PostgreSQL logs no change of a row for a truncation or a new column. Only a repair brings them into the topic.
    changes = {"a truncation": "TRUNCATE stock; INSERT INTO stock SELECT id, id FROM generate_series(201, 260) id",
               "a new column": "ALTER TABLE stock ADD COLUMN shelf int DEFAULT 7; INSERT INTO stock VALUES (300, 5)"}
    for name, statements in changes.items():
        database.sql(statements)
        checks.check(f"the connector repairs {name}", wait_until_captured, database, broker, worker)

        # The totals can be right only after this change, which follows every event of the repair.
        database.sql("UPDATE stock SET n = n + 100000 WHERE id = 201")
        checks.check("the job's totals equal PostgreSQL's", wait_for_totals, job, database)
