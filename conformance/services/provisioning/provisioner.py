"""Makes the requests that SQL makes, and runs the statements that a refusal gives the administrator."""
import contextlib
import sqlite3
from collections.abc import Callable
from typing import Any

from harness import binlog
from harness.connect import Node
from harness.databases import PostgreSQL
from harness.results import eventually, must

WAIT_S = 35
OWNER = "0wner0token"
PASSWORD, ENCODED_PASSWORD = "s3;cr/et", "s3;cr%2Fet"

Server = PostgreSQL | binlog.Server
Rows = list[list[str]]
Json = dict[str, Any]


class Provisioner:
    """Each case has a source, a user without privileges and a schema, all called `name`. Sinks write to the same schema."""

    def __init__(self, node: Node, database: Server, name: str) -> None:
        self.node, self.database, self.name = node, database, name
        self.is_postgresql = isinstance(database, PostgreSQL)
        self.file = node.log.with_name(f"{name}.db")
        self.url = f"{database.installed}://{name}:{ENCODED_PASSWORD}@127.0.0.1:{database.port}/{'postgres' if self.is_postgresql else name}"
        self.topics: dict[str, str] = {}

        user = f"{name} PASSWORD" if self.is_postgresql else f"{name}@'127.0.0.1' IDENTIFIED BY"
        database.sql(f"CREATE SCHEMA {name}; CREATE USER {user} '{PASSWORD}'")

    def close(self) -> None:
        for name in self.node.request("GET", "/connectors"):
            self.remove(name)
            self.node.exchange("DELETE", f"/connectors/{name}")

    def sql(self, statements: str) -> Rows:
        start = f"SET search_path = {self.name}" if self.is_postgresql else f"USE {self.name}; SET NAMES utf8mb4, sql_mode = 'ANSI,TRADITIONAL'"
        return self.database.sql(f"{start}; {statements}")

    def sqlite(self, query: str) -> Rows:
        with contextlib.closing(sqlite3.connect(self.file, timeout=WAIT_S)) as connection:
            try:
                return [list(map(str, row)) for row in connection.execute(query)]
            except sqlite3.OperationalError as error:
                raise AssertionError(error) from error

    def table(self, name: str) -> Json:
        return {"schema": self.name, "name": name}

    def source_request(self, *tables: str) -> Json:
        return {"connector": self.name, "owner": OWNER, "url": self.url, "topic_prefix": self.name, "tables": list(map(self.table, tables))}

    def sink_request(self, table: str, copy: str) -> Json:
        return {"connector": f"{self.name}-{copy}", "owner": OWNER, "url": self.url, "topic": self.topics.get(table, table), "table": self.table(copy),
                "rows": {"captured": {"connector": self.name, "table": self.table(table)}}}

    def in_sqlite(self, request: Json) -> Json:
        return request | {"connector": f"{request['connector']}-file", "url": f"sqlite:{self.file}", "table": {"name": request["table"]["name"]}}

    def exchange(self, request: Json) -> tuple[int, Any]:
        return self.node.exchange("POST", "/provisioning/sink" if "rows" in request else "/provisioning/source", request)

    def refusal(self, request: Json, *reasons: str) -> str:
        status, body = self.exchange(request)
        must(status == 400 and all(reason in body["message"] for reason in reasons) and "s3;cr" not in str(body), f"{reasons}: {status} {body}")
        return str(body["message"])

    def create(self, request: Json) -> Json:
        """Creates or changes a connector. One round of an administrator's statements must be enough."""
        status, plan = self.exchange(request)
        if status == 400:
            self.database.sql(plan["message"].partition("An administrator must run:")[2])
            status, plan = self.exchange(request)
        must(status == 200, f"{status} {plan}")

        # The interval only shortens the wait for the next check of the catalog.
        faster = {"status.update.interval.ms": "500"} if self.is_postgresql and plan["tables"] else {"consumer.override.metadata.max.age.ms": "500"}
        self.node.request("PUT" if request["url"] else "PATCH", f"/connectors/{request['connector']}/config?force=true", plan["config"] | faster)
        self.topics |= {table["name"]: table["topic"] for table in plan["tables"]}
        return dict(plan)

    def copy(self, table: str) -> None:
        """Copies a table to `copy`, both in its own database and in SQLite."""
        self.create(self.source_request(table))
        self.create(self.sink_request(table, "copy"))
        self.create(self.in_sqlite(self.sink_request(table, "copy")))

    def remove(self, connector: str, options: str = "") -> None:
        self.node.request("DELETE", f"/provisioning/connectors/{connector}?owner={OWNER}{options}")

    def statuses(self) -> list[Json]:
        return [it["status"] for it in self.node.request("GET", "/connectors?expand=status").values()]

    def must_become(self, found: Callable[[], Rows], expected: Rows) -> None:
        def compare() -> None:
            statuses = self.statuses()
            # Not an AssertionError, which `eventually` would retry.
            if "'FAILED'" in str(statuses):
                raise RuntimeError([it for it in statuses if "'FAILED'" in str(it)])

            rows = sorted(found())
            must(rows == sorted(expected), f"{str(rows)[:400]} instead of {str(sorted(expected))[:400]}: {statuses}")
        eventually(compare, WAIT_S, 0.3)

    def must_equal(self, columns: str, table: str = "t", copy: str = "copy") -> None:
        self.must_become(lambda: self.sql(f"SELECT {columns} FROM {copy}"), self.sql(f"SELECT {columns} FROM {table}"))

    def must_both_equal(self, columns: str) -> None:
        self.must_equal(columns)
        self.must_become(lambda: self.sqlite(f"SELECT {columns} FROM copy"), self.sql(f"SELECT {columns} FROM t"))

    def must_have_no_gap(self) -> None:
        self.must_become(lambda: [[gap["kind"], str(gap.get("repair_error"))] for it in self.statuses() for gap in it.get("gaps", [])], [])

    def must_show(self, connector: str, text: str) -> None:
        def look() -> None:
            status = self.node.request("GET", f"/connectors/{connector}/status")
            must(text in str(status), f"{status} lacks {text}")
        eventually(look, WAIT_S, 0.3)

    def restart(self, connector: str) -> None:
        self.node.stop_connector(connector)
        self.node.request("PUT", f"/connectors/{connector}/resume")
        eventually(lambda: must(self.node.task(connector)["state"] == "RUNNING", f"{connector} does not run"), WAIT_S, 0.3)
