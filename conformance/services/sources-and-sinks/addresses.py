"""SET URL accepts another address of the same database, and refuses its copies."""
from pathlib import Path
from typing import Self

import binlog_source
from shop import PASSWORD, REVENUE, Node, Shop, must_become_equal

from harness.binlog import SERVERS, Server
from harness.results import Checks


class Copy(Shop):
    """A copy of a stopped server's files, which include its replication slots."""

    def __init__(self, original: Shop) -> None:
        super().__init__()
        self.original = original

    def __enter__(self) -> Self:
        self.unprivileged()
        self.original.output(["cp", "-a", str(self.original.data), str(self.data)])
        self.start()
        return self

    def stop(self) -> None:
        shut_down(self)


def shut_down(shop: Shop) -> None:
    """SIGTERM would wait for the connectors' sessions."""
    shop.output([*shop.unprivileged(), shop.program("pg_ctl"), "stop", "-D", str(shop.data), "-m", "fast", "--no-wait"])
    shop.wait()


def add_order(shop: Shop, key: int) -> None:
    shop.sql(f"INSERT INTO orders VALUES ({key}, 1, {key})")
    shop.must_have_revenue()


def another_name_of_the_server_is_accepted(node: Node, shop: Shop) -> None:
    shop.create_pipeline(node)
    shop.sql("CREATE DATABASE other OWNER writer")
    shop.sql("\\c other\nCREATE SCHEMA writer AUTHORIZATION writer; GRANT CREATE ON DATABASE other TO capture")
    for name, user, reason in ("SOURCE shop", "capture", "lacks the replication slot"), ("SINK report", "writer", "lacks the sink's table"):
        node.refuses(f"ALTER {name} SET URL {shop.url(user).replace('/postgres', '/other')};", reason)
        node.sql(f"ALTER {name} SET URL {shop.url(user).replace('127.0.0.1', 'localhost')};")
        node.shows(f"DESCRIBE {name};", "Database: postgresql://localhost")
    add_order(shop, 1)


def a_moved_database_is_accepted_and_a_copy_is_not(node: Node, shop: Shop) -> None:
    shut_down(shop)
    with Copy(shop) as stale:
        shop.start()
        node.refuses(f"ALTER SOURCE shop SET URL {stale.url('capture')};", "cannot continue")
        shop.sql("SELECT pg_switch_wal()")
        add_order(shop, 2)
        add_order(shop, 3)
        shut_down(shop)
        node.refuses(f"ALTER SOURCE shop SET URL {stale.url('capture')};", "The server's log ends at")

        with Copy(shop) as moved:
            node.sql(f"ALTER SOURCE shop SET URL {moved.url('capture')}; ALTER SINK report SET URL {moved.url('writer')};")
            add_order(moved, 4)
            node.must_become_healthy()

            # The only row that differs has a write whose offset the sink has not committed yet.
            add_order(moved, 5)
            node.refuses(f"ALTER SINK report SET URL {stale.url('writer')};", "stale copy")
            node.sql(f"DROP SINK report; CREATE SINK report FROM revenue INTO {stale.url('writer')};")
            must_become_equal(lambda: stale.sql("SELECT name, total FROM writer.revenue"), moved.sql(REVENUE))


def in_mysql(node: Node, database: Server, other: Server) -> None:
    def url(host: str, server: Server) -> str:
        return f"'mysql://capture:{PASSWORD}@{host}:{server.port}/shop'"

    source = f"CREATE SOURCE shop FROM {url('127.0.0.1', database)} FOR TABLES (orders);"
    for server in database, other:
        server.sql(binlog_source.SCHEMA)
    grants = node.advice(source)
    for server in database, other:
        server.sql(grants)
    node.sql(f"{source} CREATE SINK copy FROM orders INTO {binlog_source.reports_url(database)};")

    node.refuses(f"ALTER SOURCE shop SET URL {url('127.0.0.1', other)};", "cannot continue")
    node.sql(f"ALTER SOURCE shop SET URL {url('localhost', database)};")
    database.sql("INSERT INTO shop.Orders (code) VALUES ('z')")
    must_become_equal(lambda: database.sql("SELECT code FROM reports.orders"), database.sql("SELECT code FROM shop.Orders"))

    database.stop()
    node.refuses(f"ALTER SOURCE shop SET URL {url('127.0.0.1', other)};", "cannot continue")


def run(kind: str, checks: Checks, work: Path) -> None:
    if kind == "postgresql":
        with Shop() as shop, Node(work) as node:
            for step in another_name_of_the_server_is_accepted, a_moved_database_is_accepted_and_a_copy_is_not:
                checks.check(step.__name__.replace("_", " "), step, node, shop)
    else:
        with SERVERS[kind]() as database, SERVERS[kind]() as other, Node(work) as node:
            checks.check(f"{kind}: a source gets another name of its server, and no other server", in_mysql, node, database, other)
