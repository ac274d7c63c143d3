"""Drivers and a browser keep copies of results with SUBSCRIBE, while the database changes, its topics are compacted and a node of three is killed.

Each client in `subscribers/` prints its whole copy at every mark, and a driver moves to the next node after every few marks. The copies
must be results that PostgreSQL has had, in their order.
"""
import json
import os
import random
import re
import subprocess
import sys
from collections.abc import Sequence
from contextlib import ExitStack
from decimal import Decimal
from pathlib import Path
from urllib.parse import urlsplit

import psycopg
from harness.databases import PostgreSQL
from harness.paths import CONFORMANCE, HEADWATER
from harness.ports import free_port
from harness.results import Checks, must, wait_for
from servers import Node, output, psql

HERE, CLIENTS = Path(__file__).parent / "subscribers", os.environ["CLIENTS"]
GUIDE = CONFORMANCE.parent / "docs/process/live-page.md"
PATIENCE_S = 300

TOPICS = ["shop.public.orders", "TOTALS"]
VIEW = "SELECT customer, item, count(*) AS orders, sum(amount) AS total FROM orders GROUP BY customer, item"
ORDERS = "SELECT id, item, amount FROM orders WHERE customer = $1"
TOTALS = "SELECT item, orders, total FROM totals WHERE customer = $1"

Result = list[str]


class Shop:
    """Changes the orders, and records the results after each transaction."""

    def __init__(self, connection: psycopg.Connection[tuple[object, ...]]) -> None:
        self.connection, self.random = connection, random.Random(os.environ.get("HEADWATER_FIRST_SEED", "1"))
        self.results: dict[str, list[Result]] = {ORDERS: [], TOTALS: []}

    def commit(self, *statements: str) -> None:
        with self.connection.transaction():
            for statement in statements:
                self.connection.execute(statement)
            # A client may report the state as soon as it is committed.
            for query, results in self.results.items():
                results.append(sorted(" ".join(map(str, row)) for row in self.connection.execute(query.replace("$1", "'ann'"))))

    def change(self) -> str:
        key, customer, cents = self.random.randrange(60), self.random.choice(["ann", "bob"]), self.random.randrange(10_000)
        return self.random.choice([
            f"INSERT INTO orders VALUES ({key}, '{customer}', 'item{key % 5}', {cents} / 100.0) ON CONFLICT DO NOTHING",
            f"UPDATE orders SET amount = amount + 1.25 WHERE id % 7 = {key % 7}",
            f"UPDATE orders SET customer = '{customer}' WHERE id = {key}",
            f"DELETE FROM orders WHERE id = {key}",
        ])

    def work(self, transactions: int) -> None:
        for _ in range(transactions):
            self.commit(*(self.change() for _ in range(4)), "SELECT pg_sleep(0.05)")


def filling(count: int) -> str:
    return f"INSERT INTO orders SELECT n, (ARRAY['ann', 'bob'])[1 + n % 2], 'item' || n % 5, n / 4.0 FROM generate_series(1, {count}) n"


class Client:
    def __init__(self, output: Path, query: str, command: Sequence[str], environment: dict[str, str]) -> None:
        self.output, self.query = output, query
        with open(output, "w") as out, open(output.with_suffix(".log"), "w") as log:
            self.process = subprocess.Popen(command, stdout=out, stderr=log, env=os.environ | environment)

    def close(self) -> None:
        self.process.terminate()
        self.process.wait(PATIENCE_S)

    def copies(self) -> list[Result]:
        must(self.process.poll() is None, f"{self.output.name} has ended: {self.output.with_suffix('.log').read_text()[-1000:]}")
        return [sorted(filter(None, line.split("|"))) for line in self.output.read_text().split("\n")[:-1]]

    def check(self, shop: Shop) -> None:
        results, index = shop.results[self.query], 0
        wait_for(lambda: self.copies()[-1:] == results[-1:], PATIENCE_S, f"{self.output.name} does not reach the last result", every=0.1)
        for copy in self.copies():
            must(copy in results[index:], f"{self.output.name} has had {str(copy)[:600]}, which is no result from number {index} on")
            index = results.index(copy, index)


def commands(nodes: Sequence[Node], work: Path) -> dict[str, tuple[str, list[str]]]:
    [application] = re.findall(r"```js\n(.*?)```", GUIDE.read_text(), re.DOTALL)
    must(application.count("\n") < 50, "the live page has fifty lines")
    (work / "shop.mjs").write_text(application)

    urls = ",".join(node.postgresql for node in nodes)
    python = [sys.executable, str(HERE / "follow.py"), urls]
    jdbc = ",".join(f"jdbc:postgresql://127.0.0.1:{urlsplit(node.postgresql).port}/postgres?user=postgres" for node in nodes)
    return {
        "psycopg": (TOTALS, [*python, "cursor", TOTALS]),
        "psycopg-copy": (ORDERS, [*python, "copy", ORDERS]),
        "node-postgres": (ORDERS, ["node", str(HERE / "follow.js"), urls, ORDERS]),
        "pgjdbc": (TOTALS, ["java", "-XX:TieredStopAtLevel=1", "-cp", f"{CLIENTS}/java/*", str(HERE / "Follow.java"), jdbc, TOTALS]),
        "chromium": (ORDERS, ["node", str(HERE / "page.mjs"), str(work / "shop.mjs")]),
    }


def compact(node: Node, shop: Shop) -> None:
    """Lets the cleaner work at once, and waits until it has removed the first records of the table."""
    def headwater(*arguments: str) -> str:
        return output(HEADWATER, *arguments, "--server", node.bootstrap)

    def is_compacted() -> bool:
        shop.commit("UPDATE orders SET amount = amount + 1")
        return bool(json.loads(headwater("consume", TOPICS[0], "--max-messages", "1", "--format", "json"))["offset"] > 0)

    for topic in TOPICS:
        headwater("topics", "config", topic, "segment.ms=500", "min.cleanable.dirty.ratio=0")
    wait_for(is_compacted, PATIENCE_S, "the topic is not compacted", every=0.3)


def restart_without_copies(node: Node) -> None:
    """The node then has to find the clients' positions in the topics."""
    [copies] = node.log.parent.glob("**/sql/copies")
    copies.rename(node.log.with_name("lost-copies"))
    node.start()


def swap_table(shop: Shop) -> None:
    """The new table has other rows, and its changes are streamed at once."""
    [(publication,)] = shop.connection.execute("SELECT pubname FROM pg_publication")
    shop.commit("CREATE TABLE next_orders (LIKE orders INCLUDING ALL)",
                "INSERT INTO next_orders SELECT id + 5, customer, item, amount + 1000 FROM orders",
                "DROP TABLE orders CASCADE", "ALTER TABLE next_orders RENAME TO orders", f"CREATE VIEW totals AS {VIEW}",
                f"ALTER PUBLICATION {publication} ADD TABLE orders")


def stream_resumes(nodes: Sequence[Node]) -> None:
    """The positions of so many partitions have more digits than a NUMERIC(38)."""
    psql(nodes[0].postgresql, "CREATE STREAM clicks (id INT KEY, page STRING) WITH (KAFKA_TOPIC = 'clicks', FORMAT = 'JSON', PARTITIONS = 24)")
    position: Decimal | None = None
    for turn, node in enumerate(nodes):
        keys = [10 * turn + key for key in range(4)]
        rows = ", ".join(f"({key}, 'home')" for key in keys)
        output(HEADWATER, "sql", "--url", f"http://{node.id}/sql", "-e", f"INSERT INTO clicks VALUES {rows}")
        with psycopg.connect(node.postgresql) as connection:
            connection.execute(f"DECLARE c CURSOR FOR SUBSCRIBE (SELECT id FROM clicks) WITH (PROGRESS, SNAPSHOT {not position}) AS OF %b - 1", [position])
            received: list[int] = []
            while True:
                [(timestamp, is_mark, _, key)] = connection.execute("FETCH 1 c", binary=turn > 0)
                must(timestamp > (position or 0), f"{timestamp} follows {position}")
                received += [] if is_mark else [key]
                if is_mark and len(received) >= len(keys):
                    break
            must(sorted(received) == keys, f"the stream gives {received} in turn {turn}")
            position = timestamp


def shell_shows_rows(node: Node) -> None:
    command = [HEADWATER, "sql", "--url", f"http://{node.id}/sql", "--format", "json", "-e", "SUBSCRIBE (SELECT item FROM orders WHERE id = 2)"]
    with subprocess.Popen(["timeout", str(PATIENCE_S), *command], stdout=subprocess.PIPE, text=True) as shell:
        assert shell.stdout
        line = shell.stdout.readline()
        shell.terminate()
    must('"mz_diff":1,' in line and '"item2"' in line, f"the shell prints {line!r}")


def gap_ends_subscription(node: Node, shop: Shop) -> None:
    with psycopg.connect(node.postgresql) as connection:
        connection.execute("DECLARE c CURSOR FOR SUBSCRIBE totals WITH (PROGRESS)")
        connection.execute("FETCH 1 c")
        shop.connection.execute("ALTER TABLE orders RENAME TO former_orders; UPDATE former_orders SET amount = 0")

        def error() -> str | None:
            try:
                connection.execute("FETCH ALL c WITH (timeout = '1s')")
            except psycopg.Error as failure:
                return f"{failure.sqlstate} {failure}"
            return None

        text = wait_for(error, PATIENCE_S, "the subscription does not end")
        must(text.startswith("55000 The rows of TOTALS may differ") and "gap" in text, text)


def run(checks: Checks, work: Path) -> None:
    work.mkdir()
    nodes = [Node(work / str(index)) for index in range(3)]
    with PostgreSQL() as database, ExitStack() as stack:
        for node in nodes:
            node.command += ["--override=log.cleaner.backoff.ms=200", *(["--join", nodes[0].bootstrap] if node is not nodes[0] else [])]
            stack.enter_context(node)
        wait_for(lambda: "survives the loss" in nodes[-1].said(), PATIENCE_S, "the cluster is not complete")

        url = f"postgresql://postgres@127.0.0.1:{database.port}/postgres"
        shop = Shop(stack.enter_context(psycopg.connect(url, autocommit=True)))
        shop.commit("CREATE TABLE orders (id int PRIMARY KEY, customer text, item text, amount numeric(10, 2))",
                    f"CREATE VIEW totals AS {VIEW}", filling(40))
        psql(nodes[0].postgresql, f"CREATE SOURCE shop FROM '{url}' FOR TABLES (orders)", "CREATE INDEX ON orders (customer)",
             f"CREATE MATERIALIZED VIEW totals AS {VIEW}")
        checks.check("subscribe: the topics are compacted", compact, nodes[0], shop)
        checks.check("subscribe: the shell", shell_shows_rows, nodes[0])
        checks.check("subscribe: a stream resumes on each node", stream_resumes, nodes)

        # The node that is killed runs the source, and is the only one that the browser knows.
        [owner] = wait_for(lambda: list(nodes[0].owners().values()), PATIENCE_S, "the source has no task")
        [node] = [node for node in nodes if node.id == owner]
        environment = {"NODE_PATH": f"{CLIENTS}/node_modules", "HEADWATER": f"http://{node.id}", "PORT": str(free_port())}
        clients = []
        for name, (query, command) in commands(nodes, work).items():
            clients.append(Client(work / name, query, command, environment))
            stack.callback(clients[-1].close)

        def follow(followers: Sequence[Client] = clients) -> None:
            for client in followers:
                client.check(shop)

        checks.check("subscribe: all clients get the first rows", follow)
        shop.work(40)
        checks.check("subscribe: they follow updates and deletions", follow)
        shop.commit("TRUNCATE orders", filling(4_000))
        checks.check("subscribe: they follow a TRUNCATE and a large transaction", follow)
        shop.commit("DELETE FROM orders WHERE id > 30")
        shop.work(10)
        node.kill()
        shop.work(10)
        checks.check("subscribe: the drivers continue without a killed node", follow, clients[:-1])
        restart_without_copies(node)
        shop.work(10)
        checks.check("subscribe: the browser resumes when that node is back", follow)

        swap_table(shop)
        shop.work(20)
        checks.check("subscribe: no client mixes a table with the one that replaces it", follow)
        shop.commit("ALTER TABLE orders ADD COLUMN note text", "UPDATE orders SET amount = amount + 1, note = 'new'")
        psql(node.postgresql, "ALTER SOURCE shop REFRESH", "SELECT note FROM orders")
        shop.work(10)
        checks.check("subscribe: they outlast an added column", follow)
        checks.check("subscribe: a gap of the table ends a subscription of its view", gap_ends_subscription, node, shop)
