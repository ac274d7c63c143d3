"""See `run`."""
import importlib
import signal
import sys
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

import frameworks
import safety
import subscriptions
from harness.databases import PostgreSQL
from harness.results import Checks, Failed
from servers import Node, psql
from shop import SCHEMA, TOTALS, Servers

MODULES = {"psql": "terminal", "python": "libraries", "java": "drivers", "go": "drivers", "node": "drivers",
           "dbt": "migrations", "migrations": "migrations"}


def create_view(servers: Servers) -> None:
    views = ["CREATE SCHEMA stored", f"CREATE MATERIALIZED VIEW stored.totals AS {TOTALS}", "REFRESH MATERIALIZED VIEW stored.totals",
             "CREATE VIEW totals AS SELECT customer, orders, latest, span FROM stored.totals"]
    psql(servers.postgresql, SCHEMA, *views)
    psql(servers.headwater, f"CREATE SOURCE shop FROM '{servers.postgresql}' FOR TABLES (orders)", *views)


def compare_frameworks(checks: Checks, work: Path, parts: list[str]) -> None:
    with PostgreSQL() as database, Node(work / "frameworks") as node:
        servers = Servers(f"postgresql://postgres@127.0.0.1:{database.port}/postgres", node.postgresql)
        checks.check("a source of the frameworks' tables is created", frameworks.create, servers)

        for part in parts:
            for name, check in frameworks.CHECKS[part].items():
                with suppress(Failed):
                    checks.check(f"{part}: {name}", check, servers)


def compare(checks: Checks, work: Path, parts: list[str]) -> None:
    with PostgreSQL() as database, Node(work / "node") as node:
        database.sql("ALTER DATABASE postgres SET TimeZone = 'UTC'")
        servers = Servers(f"postgresql://postgres@127.0.0.1:{database.port}/postgres", node.postgresql)
        checks.check("a source and a view are created through the port", create_view, servers)

        for part in parts:
            found: dict[str, Callable[[Servers], None]] = importlib.import_module(MODULES[part]).CHECKS[part]
            for name, check in found.items():
                with suppress(Failed):
                    checks.check(f"{part}: {name}", check, servers)


def main() -> int:
    # An exception, so that the parts stop their processes.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    work, parts = Path(sys.argv[1]), sys.argv[2:]
    checks = Checks()
    if clients := [part for part in parts if part in MODULES]:
        with suppress(Failed):
            compare(checks, work, clients)
    if programs := [part for part in parts if part in frameworks.CHECKS]:
        with suppress(Failed):
            compare_frameworks(checks, work, programs)
    if "safety" in parts:
        with suppress(Failed):
            safety.run(checks, work / "secured")
    if "subscribe" in parts:
        with suppress(Failed):
            subscriptions.run(checks, work / "subscriptions")

    print(f"{checks.passed} passed, {checks.failed} failed")
    return 1 if checks.failed else 0


sys.exit(main())
