"""Transfers between two tables never change the total in a view's topic, in a SELECT or in a sink."""
import itertools
import json
import os
import subprocess
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from http.client import HTTPException
from pathlib import Path
from random import Random
from typing import Self
from urllib.request import Request

from shop import PASSWORD, WAIT_S, Node, Shop, must_become_equal

from harness.binlog import SERVERS, Server, numbers
from harness.results import Checks, eventually, must, wait_for
from harness.services import OPENER

RATE = int(os.environ.get("RATE", "500"))
SECONDS = int(os.environ.get("TRANSFER_SECONDS", "5"))
RELOADED_ROWS = int(os.environ.get("ROWS", "5000"))
# The load ends by itself if a step hangs.
MAX_LOAD_S = 1200
ACCOUNTS = 200
TOTAL = 2 * ACCOUNTS * 1000

BOTH = "SELECT 'checking' AS kind, id, balance FROM checking UNION ALL SELECT 'savings', id, balance FROM savings"
VIEWS = {
    "accounts": BOTH,
    "total": "SELECT SUM(balance) AS balance FROM accounts",
    "saved": "SELECT SUM(balance) AS balance FROM savings",
    # It reads a table beside a view, a table that never changes, and a view without an input.
    "combined": "SELECT balance + (SELECT SUM(balance) FROM checking) + (SELECT COUNT(*) FROM quiet) + (SELECT SUM(fee) FROM fees) AS balance FROM saved",
    "fee_counts": "SELECT COUNT(*) AS n FROM fees JOIN savings ON id = fee",
    "delays": "SELECT id, at FROM ticks",
}
CHECKED_VIEWS = ["accounts", "total", "combined"]


class Bank:
    """The tables, their pipeline, and a client that transfers money while its `with` block lasts."""

    def __init__(self, database: Shop | Server, nodes: list[Node]) -> None:
        self.database, self.nodes, self.is_postgresql = database, nodes, isinstance(database, Shop)
        self.sink = "writer.accounts" if self.is_postgresql else "reports.accounts"
        self.turn, self.has_ended, self.pool = threading.Lock(), threading.Event(), ThreadPoolExecutor()
        self.transfers = 0
        self.reads = {"SELECT": 0, "SELECT of two relations": 0, "sink": 0}

    def url(self, user: str, schema: str) -> str:
        if isinstance(self.database, Shop):
            return self.database.url(user)
        return f"'mysql://{user}:{PASSWORD}@127.0.0.1:{self.database.port}/{schema}'"

    def create_pipeline(self) -> None:
        node, database = self.nodes[0], self.database
        if not self.is_postgresql:
            database.sql(f"CREATE DATABASE reports; CREATE USER capture@localhost IDENTIFIED BY '{PASSWORD}', writer@localhost IDENTIFIED BY '{PASSWORD}';"
                         "GRANT SELECT ON test.* TO capture@localhost; GRANT ALL ON reports.* TO writer@localhost;"
                         "SET GLOBAL sync_binlog = 0, innodb_flush_log_at_trx_commit = 0")
        for table in ["checking", "savings"]:
            database.sql(f"CREATE TABLE {table} (id INT PRIMARY KEY, balance INT); INSERT INTO {table} SELECT n, 1000 FROM {numbers(1, ACCOUNTS)}")
        database.sql("CREATE TABLE quiet (id INT PRIMARY KEY); CREATE TABLE ticks (id INT PRIMARY KEY, at DOUBLE PRECISION)")

        source = f"CREATE SOURCE bank FROM {self.url('capture', 'test')} FOR TABLES (checking, savings, quiet, ticks);"
        database.sql(node.advice(source))
        node.sql(f"{source} SELECT COUNT(*) FROM savings; CREATE MATERIALIZED VIEW fees (fee) AS VALUES (1), (-1); SELECT COUNT(*) FROM fees;")
        for name, query in VIEWS.items():
            node.sql(f"CREATE MATERIALIZED VIEW {name} WITH (VALUE_FORMAT = 'JSON') AS {query}; SELECT COUNT(*) FROM {name};")
            node.shows(f"EXPLAIN CREATE MATERIALIZED VIEW other AS SELECT * FROM {name};", "Consistency: whole transactions of the source BANK")

        node.sql("".join(f"CREATE SINK {name} FROM {name} INTO {self.url('writer', 'reports')};" for name in ["accounts", "delays"]))
        self.must_catch_up()
        if self.is_postgresql:
            eventually(lambda: database.sql("ALTER TABLE writer.delays ADD arrived FLOAT8 DEFAULT extract(epoch FROM clock_timestamp())"), WAIT_S)

    def __enter__(self) -> Self:
        self.client = subprocess.Popen(self.database.client(), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                                       env={**os.environ, **self.database.environment()})
        self.workers = [self.pool.submit(work) for work in [self.transfer, self.read_view, self.read_two_relations, self.read_sink]]
        return self

    def __exit__(self, *_: object) -> None:
        self.has_ended.set()
        self.pool.shutdown()
        self.client.communicate()

    def execute(self, statements: str) -> None:
        """Runs statements between two transfers."""
        assert self.client.stdin
        with self.turn:
            self.client.stdin.write(f"{statements}\n")
            self.client.stdin.flush()

    def transfer(self) -> None:
        chance, began = Random(1), time.monotonic()
        while not self.has_ended.wait(0.005) and time.monotonic() < began + MAX_LOAD_S:
            while self.transfers < (time.monotonic() - began) * RATE and not self.has_ended.is_set():
                self.transfers += 1
                amount, payer, payee = chance.randint(-9, 9), chance.randint(1, ACCOUNTS), chance.randint(1, ACCOUNTS)
                self.execute(f"BEGIN; UPDATE checking SET balance = balance - ({amount}) WHERE id = {payer};"
                             f"UPDATE savings SET balance = balance + ({amount}) WHERE id = {payee}; COMMIT;")
                if self.is_postgresql and self.transfers % 10 == 0:
                    self.execute(f"INSERT INTO ticks VALUES ({self.transfers}, extract(epoch FROM clock_timestamp()));")

    def read(self, reader: str, total: Callable[[], object]) -> None:
        while not self.has_ended.wait(0.1):
            if (found := total()) is not None:
                must(str(found) == str(TOTAL), f"a {reader} has the total {found}")
                self.reads[reader] += 1

    def read_view(self) -> None:
        self.select("SELECT", ["SELECT SUM(balance) FROM accounts;"])

    def read_two_relations(self) -> None:
        savings = ["SELECT SUM(balance) FROM savings", "SELECT balance FROM saved"]
        self.select("SELECT of two relations", [f"SELECT SUM(balance) + ({query}) FROM checking;" for query in savings])

    def select(self, reader: str, queries: list[str]) -> None:
        turns = itertools.cycle(itertools.product(queries, self.nodes))

        def total() -> object:
            # A node can be down, or still be looking for the view's state.
            query, node = next(turns)
            body = json.dumps({"sql": query}).encode()
            request = Request(f"{node.url}/sql/query-stream", body, {"Content-Type": "application/json", "Accept": "application/json"})
            with suppress(OSError, HTTPException), OPENER.open(request, timeout=WAIT_S) as response:
                _, row, *_ = json.load(response)
                if isinstance(row, list):
                    return str(row[0])
            return None
        self.read(reader, total)

    def read_sink(self) -> None:
        self.read("sink", lambda: self.database.sql(f"SELECT SUM(balance) FROM {self.sink}")[0][0])

    def go_on(self) -> None:
        """Lets transfers run until all readers have seen them, and reports a reader's failure."""
        def has_read() -> bool:
            for worker in self.workers:
                must(not worker.done(), f"a client has ended: {worker.done() and worker.exception()}")
            return all(count >= before[reader] + 10 for reader, count in self.reads.items())

        before = dict(self.reads)
        time.sleep(SECONDS)
        wait_for(has_read, WAIT_S, "the readers get no answers")
        eventually(lambda: self.nodes[0].sql("REFRESH MATERIALIZED VIEW combined; REFRESH MATERIALIZED VIEW total;"), 2 * WAIT_S, 1)
        has_read()

    def reload(self) -> None:
        """Empties a table, and fills it with more rows. Their money leaves the other table last."""
        empty = "TRUNCATE savings" if self.is_postgresql else "DELETE FROM savings"
        self.execute(f"CREATE TEMPORARY TABLE earlier AS SELECT * FROM savings; BEGIN; {empty}; INSERT INTO savings SELECT * FROM earlier;"
                     f"INSERT INTO savings SELECT n, 1 FROM {numbers(ACCOUNTS + 1, ACCOUNTS + RELOADED_ROWS)};"
                     f"UPDATE checking SET balance = balance - {RELOADED_ROWS} WHERE id = 1; COMMIT;")
        must_become_equal(lambda: self.database.sql(f"SELECT COUNT(*) FROM {self.sink}"), [[str(2 * ACCOUNTS + RELOADED_ROWS)]])
        self.go_on()

    def replace_views(self) -> None:
        for name, query in [("saved", f"{VIEWS['saved']} WHERE id > 0"), ("accounts", f"{BOTH} WHERE id > 0")]:
            self.nodes[0].sql(f"CREATE OR REPLACE MATERIALIZED VIEW {name} WITH (VALUE_FORMAT = 'JSON') AS {query};")
        self.nodes[0].sql("CREATE OR REPLACE MATERIALIZED VIEW fees (fee) AS VALUES (2), (3), (-5); REFRESH MATERIALIZED VIEW fee_counts;")
        self.nodes[0].shows("SELECT 'fees: ' || n FROM fee_counts;", "fees: 2")
        self.go_on()

    def kill(self, node: Node) -> None:
        """In a cluster, the node stays down until its tasks have moved."""
        node.kill()
        time.sleep(15 if len(self.nodes) > 1 else 0)
        node.start()
        self.go_on()

    def must_catch_up(self) -> None:
        must_become_equal(lambda: self.database.sql(f"SELECT kind, id, balance FROM {self.sink}"), self.database.sql(BOTH))

    def check_topics(self) -> None:
        self.must_catch_up()
        for view in CHECKED_VIEWS:
            command = ["kcat", "-C", "-e", "-q", "-b", self.nodes[0].bootstrap, "-t", view.upper(), "-X", "isolation.level=read_committed", "-f", "%o\t%k\t%s\n"]
            records = [line.split("\t") for line in subprocess.check_output(command, text=True, timeout=WAIT_S).splitlines()]
            must(records, f"{view} has no records")

            balances: dict[str, int] = {}
            total = 0
            for (offset, key, value), following in zip(records, [*records[1:], ["-1"]], strict=True):
                total -= balances.pop(key, 0)
                if value:
                    balances[key] = int(json.loads(value)["BALANCE"] or 0)
                    total += balances[key]
                # A marker follows the last record of each commit.
                must(total == TOTAL or int(following[0]) == int(offset) + 1, f"{view} has the total {total} at offset {offset}")

    def check_reports(self) -> None:
        for node in self.nodes:
            node.must_not_report_other_producers()

    def report_delays(self) -> None:
        """Only a machine that has nothing else to do can promise a delay, so MAX_P99_MS is optional."""
        quantiles = "percentile_cont(0.5) WITHIN GROUP (ORDER BY ms), percentile_cont(0.99) WITHIN GROUP (ORDER BY ms)"
        [[median, p99]] = self.database.sql(f"SELECT {quantiles} FROM (SELECT (arrived - at) * 1000 AS ms FROM writer.delays) d")
        print(f"# from a commit to the sink: {float(median):.0f} ms, p99 {float(p99):.0f} ms", flush=True)
        must(float(p99) < float(os.environ.get("MAX_P99_MS", "inf")), f"the p99 is {p99} ms")


def run(kind: str, node_count: int, checks: Checks, work: Path) -> None:
    work.mkdir()
    with ExitStack() as stack:
        database: Shop | Server = Shop() if kind == "postgresql" else SERVERS[kind]()
        stack.enter_context(database)
        nodes = [Node(work / str(index)) for index in range(node_count)]
        for node in nodes:
            node.command += ["--join", nodes[0].bootstrap] if node is not nodes[0] else []
            stack.enter_context(node)
        if node_count > 1:
            wait_for(lambda: "survives the loss" in nodes[-1].said(), WAIT_S, "the cluster is not complete")

        bank = Bank(database, nodes)
        where = f"{kind} and three nodes" if node_count > 1 else kind
        checks.check(f"{where}: the views have whole transactions", bank.create_pipeline)
        with bank:
            checks.check(f"{where}: transfers do not change the total", bank.go_on)
            if bank.is_postgresql:
                checks.check(f"{where}: the delay of a sink", bank.report_delays)
            checks.check(f"{where}: nor does a reloaded table", bank.reload)
            checks.check(f"{where}: nor do replaced views", bank.replace_views)
            for number, node in enumerate(nodes, 1):
                checks.check(f"{where}: nor does a kill of node {number}", bank.kill, node)
        checks.check(f"{where}: each commit in the views' topics has the total", bank.check_topics)
        checks.check(f"{where}: no node reports another producer", bank.check_reports)
        print(f"# {bank.transfers} transfers, {bank.reads['SELECT']} SELECTs, {bank.reads['sink']} reads of the sink", flush=True)
