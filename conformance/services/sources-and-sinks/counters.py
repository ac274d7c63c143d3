"""A writer commits a counter and a time stamp. The counter never falls in a view, its topic or its sink, and a view that is CURRENT never has an old stamp."""
import json
import os
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from http.client import HTTPException
from functools import partial
from pathlib import Path
from typing import Any, Self
from urllib.request import Request

from shop import PASSWORD, WAIT_S, Node, Shop

from harness.binlog import SERVERS, Server
from harness.results import Checks, eventually, must
from harness.services import OPENER
from harness.silent_proxy import SilentProxy

IDLE_S = int(os.environ.get("IDLE_SECONDS", "20"))
# Each commit changes all rows.
ROWS = int(os.environ.get("ROWS", "1"))
# The stated delay of a CURRENT view's source, and of its query.
SOURCE_DELAY_S, QUERY_DELAY_S = 15, 1
# A silent connection would be given up after 20 seconds.
LOCK_WAIT_S = 25
# The load ends by itself if a step hangs.
MAX_LOAD_S = 1800
VIEW = "MATERIALIZED VIEW latest WITH (VALUE_FORMAT = 'JSON') AS SELECT MAX(n) AS n, MAX(stamp) AS stamp FROM counter"


class Counter:
    """The pipeline, and a writer and readers that run while its `with` block lasts."""

    def __init__(self, database: Shop | Server, proxy: SilentProxy, nodes: list[Node]) -> None:
        self.database, self.proxy, self.nodes, self.is_postgresql = database, proxy, nodes, isinstance(database, Shop)
        self.sink = "writer.latest" if self.is_postgresql else "reports.latest"
        self.has_ended, self.noting, self.pool = threading.Event(), threading.Lock(), ThreadPoolExecutor(len(nodes) + 2)
        # The stamp of each value of the counter, and the time at which the writer had its commit confirmed.
        self.commits = [(0.0, 0.0)]
        self.seen = {"view": 0, "sink": 0}
        # The times at which the counter has risen in the sink.
        self.rises: list[float] = []
        self.current_reads = 0
        self.found: dict[str, object] = {}

    def url(self, user: str, schema: str) -> str:
        scheme, name = ("postgresql", "postgres?sslmode=disable") if self.is_postgresql else ("mysql", f"{schema}?ssl-mode=disabled")
        return f"'{scheme}://{user}:{PASSWORD}@{self.proxy.host}:{self.proxy.port}/{name}'"

    def create_pipeline(self) -> None:
        node, database = self.nodes[0], self.database
        if self.is_postgresql:
            # Only a successor may free the slot.
            database.sql("ALTER ROLE capture SET wal_sender_timeout = 0")
        else:
            database.sql(f"CREATE DATABASE reports; CREATE USER capture@localhost IDENTIFIED BY '{PASSWORD}', writer@localhost IDENTIFIED BY '{PASSWORD}';"
                         "GRANT SELECT ON test.* TO capture@localhost; GRANT ALL ON reports.* TO writer@localhost")
        rows = ", ".join(f"({row + 1}, 0, 0)" for row in range(ROWS))
        database.sql(f"CREATE TABLE counter (id INT PRIMARY KEY, n INT, stamp DOUBLE PRECISION); INSERT INTO counter VALUES {rows}")

        source = f"CREATE SOURCE clock FROM {self.url('capture', 'test')} FOR TABLES (counter);"
        database.sql(node.advice(source))
        node.sql(f"{source} CREATE {VIEW}; SELECT n FROM latest; CREATE SINK latest FROM latest INTO {self.url('writer', 'reports')};")
        eventually(lambda: must(database.sql(f"SELECT n FROM {self.sink}"), "the sink has no row"), WAIT_S, 0.5)
        self.await_state("CURRENT")

    @staticmethod
    def ask(node: Node, path: str, body: dict[str, str]) -> Any:
        request = Request(f"{node.url}/sql/{path}", json.dumps(body).encode(), {"Content-Type": "application/json", "Accept": "application/json"})
        with OPENER.open(request, timeout=30) as response:
            return json.load(response)

    def freshness(self, node: Node | None = None) -> dict[str, Any]:
        [listing] = self.ask(node or self.nodes[0], "ksql", {"ksql": "SHOW VIEWS;"})
        return dict(listing["tables"][0]["freshness"])

    def await_state(self, state: str) -> None:
        eventually(lambda: must((found := self.freshness())["state"] == state, f"the view is {found}"), WAIT_S, 0.5)

    def in_sink(self) -> int:
        return int(self.database.sql(f"SELECT n FROM {self.sink}")[0][0])

    @contextmanager
    def session(self, statements: str) -> Iterator[None]:
        """A transaction that stays open during the block, once its statements have run."""
        with subprocess.Popen([*self.database.client(), *([] if self.is_postgresql else ["--unbuffered"])], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              text=True, env={**os.environ, **self.database.environment()}) as client:
            assert client.stdin and client.stdout
            print(f"BEGIN; {statements}; SELECT 'ready';", file=client.stdin, flush=True)
            must("ready\n" in client.stdout, f"{statements} has failed")
            yield
            output, _ = client.communicate("SELECT 'alive';\n", WAIT_S)
            must("alive" in output, "another client's session was ended")

    def stay_idle(self) -> None:
        """In PostgreSQL, the open transaction lets the flushed log end within a record."""
        self.database.sql("CREATE TABLE other (n INT)")
        with self.session("INSERT INTO other SELECT generate_series(1, 5000)" if self.is_postgresql else "INSERT INTO other VALUES (1)"):
            end = time.monotonic() + IDLE_S
            while time.monotonic() < end:
                for node in self.nodes:
                    found = self.freshness(node)
                    must(found["state"] == "CURRENT" and found["age_ms"] <= SOURCE_DELAY_S * 1000, f"the view is {found}")
                time.sleep(1)
        self.nodes[0].must_become_healthy()

    def __enter__(self) -> Self:
        steps: list[Callable[[], None]] = [self.write, self.read_sink, *(partial(self.try_view, node) for node in self.nodes)]
        self.workers = [self.pool.submit(self.repeat, step) for step in steps]
        return self

    def __exit__(self, *_: object) -> None:
        self.has_ended.set()
        self.pool.shutdown()

    def repeat(self, step: Callable[[], None]) -> None:
        end = time.monotonic() + MAX_LOAD_S
        while not self.has_ended.wait(0.3) and time.monotonic() < end:
            step()

    def write(self) -> None:
        stamp = round(time.time(), 3)
        self.database.sql(f"UPDATE counter SET n = {len(self.commits)}, stamp = {stamp}")
        self.commits.append((stamp, time.time()))

    def note(self, reader: str, earlier: int, value: int) -> None:
        """`earlier` is the highest value that was seen before this one was asked for."""
        must(value >= earlier, f"the {reader} has gone from {earlier} to {value}")
        with self.noting:
            self.seen[reader] = max(self.seen[reader], value)

    def read_sink(self) -> None:
        earlier = self.seen["sink"]
        self.note("sink", earlier, self.in_sink())
        if self.seen["sink"] > earlier:
            self.rises.append(time.monotonic())

    def try_view(self, node: Node) -> None:
        # A node can be down, or still be looking for the view's state.
        try:
            self.read_view(node)
        except (OSError, HTTPException) as error:
            self.found[node.id] = error

    def read_view(self, node: Node) -> None:
        """The SELECT follows the state, so its stamp is at least as new as that has promised."""
        asked_at, found = time.time(), self.freshness(node)
        earlier, self.found[node.id] = self.seen["view"], found
        _, row, *_ = self.ask(node, "query-stream", {"sql": "SELECT n, stamp FROM latest;"})
        if not isinstance(row, list):
            return
        self.note("view", earlier, row[0])

        promises = [found["age_ms"] / 1000] if "age_ms" in found else []
        if found["state"] == "CURRENT":
            promises.append(SOURCE_DELAY_S)
            self.current_reads += 1
        for age_s in promises:
            owed = max(stamp for stamp, committed_at in self.commits if committed_at < asked_at - age_s - QUERY_DELAY_S)
            must(row[1] >= owed, f"the view is {found}, and its stamp is {asked_at - row[1]:.1f} s old")

    def go_on(self) -> None:
        """Waits until both readers have a value that is written from now on, and the view is CURRENT. Reports a reader's failure."""
        written, current_reads, end = len(self.commits), self.current_reads, time.monotonic() + WAIT_S
        while min(self.seen.values()) <= written or self.current_reads == current_reads:
            for worker in self.workers:
                must(not worker.done(), f"a client has ended: {worker.done() and worker.exception()}")
            must(time.monotonic() < end, f"{written} was written {WAIT_S} s ago; the readers have {self.seen}, and last found {self.found}")
            time.sleep(0.05)

    def wait_for_lock(self) -> None:
        with self.session(f"SELECT n FROM {self.sink} FOR UPDATE"):
            time.sleep(LOCK_WAIT_S)
        self.go_on()
        for node in self.nodes:
            must("has not answered" not in node.said(), "a connection was given up while it waited for a lock")

    def task_sessions(self) -> set[str]:
        listing = "pid FROM pg_stat_activity WHERE usename" if self.is_postgresql else "id FROM information_schema.processlist WHERE user"
        return {session for [session] in self.database.sql(f"SELECT {listing} IN ('capture', 'writer')")}

    def go_silent(self) -> None:
        """The old connections never come back, so their sessions keep the slot until they are ended."""
        lasting = self.task_sessions()
        time.sleep(3)
        lasting &= self.task_sessions()
        must(len(lasting) >= 3, f"the source and the sink have only the sessions {lasting}")

        with self.session("SELECT 1"):
            self.proxy.silence()
            self.await_state("BEHIND")
            self.nodes[0].shows("SELECT n FROM latest;", "may be out of date")
            must((found := self.freshness())["age_ms"] > SOURCE_DELAY_S * 1000, f"the view is {found}")
            self.proxy.mend()
            self.go_on()
        must(not (left := lasting & self.task_sessions()), f"the sessions {left} were not ended")

    def replace_view(self) -> None:
        self.nodes[0].sql(f"CREATE OR REPLACE {VIEW} WHERE id > 0;")
        self.go_on()

    def check_topic(self) -> None:
        command = ["kcat", "-C", "-e", "-q", "-b", self.nodes[0].bootstrap, "-t", "LATEST", "-X", "isolation.level=read_committed"]
        values = [json.loads(line)["N"] or 0 for line in subprocess.check_output(command, text=True, timeout=WAIT_S).splitlines() if line]
        must(values == sorted(values) and values[-1] >= self.seen["sink"], f"the topic has {values}")


def check_silence(counter: Counter, checks: Checks, where: str, faults: Callable[[], None] = lambda: None) -> None:
    checks.check(f"{where}: the view of a counter becomes CURRENT", counter.create_pipeline)
    checks.check(f"{where}: it stays so while the database is idle", counter.stay_idle)
    with counter:
        checks.check(f"{where}: the counter rises in the view and in its sink", counter.go_on)
        checks.check(f"{where}: a sink keeps its connection while it waits for a lock", counter.wait_for_lock)
        checks.check(f"{where}: behind a silent proxy the view is BEHIND, and source and sink reconnect", counter.go_silent)
        faults()
    checks.check(f"{where}: the counter never falls in the view's topic", counter.check_topic)


def start_database(kind: str, stack: ExitStack) -> Shop | Server:
    database: Shop | Server = Shop() if kind == "postgresql" else SERVERS[kind]()
    stack.enter_context(database)
    return database


def run(kind: str, checks: Checks, work: Path) -> None:
    with ExitStack() as stack:
        database = start_database(kind, stack)
        proxy = stack.enter_context(SilentProxy(database.port))
        check_silence(Counter(database, proxy, [stack.enter_context(Node(work))]), checks, kind)
