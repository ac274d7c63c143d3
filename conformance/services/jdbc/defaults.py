"""PostgreSQL → topic → PostgreSQL without options. The copy keeps NULL, and the sink stops for each choice before the copy differs."""
from pathlib import Path

from harness.broker import Broker
from harness.connect import Worker
from harness.results import eventually, must
from servers import Postgres
from source import source_config

PATIENCE_S = 120


def run(postgres: Postgres, broker: Broker, work: Path) -> None:
    def rows(table: str) -> list[list[str]]:
        if postgres.sql(f"SELECT to_regclass('{table}') IS NULL") == [["t"]]:
            return []
        return postgres.sql(f"SELECT id, coalesce(plan, 'NULL') FROM {table} ORDER BY id")

    def await_equal() -> None:
        eventually(lambda: must((found := rows("tariffs_copy")) == rows("tariffs"), f"the copy has {found}"), PATIENCE_S)

    def must_stop(change: str, setting: str) -> None:
        before = rows("tariffs")
        postgres.sql(change)
        eventually(lambda: must(f"{setting} is not set" in (task := worker.task("tariffs-copy")).get("trace", ""), f"the task is {task}"), PATIENCE_S)
        must(rows("tariffs_copy") == before, f"the copy has {rows('tariffs_copy')} after {change}")

    postgres.sql("CREATE TABLE tariffs (id int PRIMARY KEY, plan text DEFAULT 'free'); INSERT INTO tariffs VALUES (1, NULL), (2, DEFAULT)")
    sink = {"connector.class": "io.confluent.connect.jdbc.JdbcSinkConnector", "topics": "defaults.public.tariffs", "connection.url": postgres.url,
            "table.name.format": "tariffs_copy", "auto.create": "true", "pk.mode": "record_key", "consumer.override.metadata.max.age.ms": "500"}

    with Worker("headwater", broker.bootstrap, work, "defaults", connectors=[]) as worker:
        worker.start()
        # Other checks leave tables without a primary key in this database, which a publication of all tables must not have.
        tables = {"table.include.list": "public.tariffs", "publication.name": "defaults", "publication.autocreate.mode": "filtered"}
        worker.put("tariffs", source_config(postgres, "defaults", tables))
        worker.put("tariffs-copy", sink)
        await_equal()
        postgres.sql("INSERT INTO tariffs VALUES (3, NULL)")
        await_equal()

        for change, setting, value in [("UPDATE tariffs SET plan = NULL WHERE id = 2", "insert.mode", "upsert"),
                                       ("DELETE FROM tariffs WHERE id = 1", "delete.enabled", "true")]:
            must_stop(change, setting)
            sink[setting] = value
            worker.put("tariffs-copy", sink)
            await_equal()
