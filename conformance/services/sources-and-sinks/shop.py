"""A node with its services, and a shop's database with the statements of its pipeline."""
import os
import re
import signal
import subprocess
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any, Self

from harness import connect
from harness.databases import PostgreSQL
from harness.processes import end_process
from harness.results import eventually, must

WAIT_S = int(os.environ.get("WAIT_S", "180"))
PASSWORD = "hunter-2"
SCHEMA = f"""
CREATE TABLE customers (id INT PRIMARY KEY, name TEXT DEFAULT 'unknown');
CREATE TABLE orders (id BIGINT PRIMARY KEY, customer INT, total NUMERIC(10, 2), at TIMESTAMPTZ, note TEXT);
INSERT INTO customers VALUES (1, 'ann'), (2, 'Ann'), (3, NULL), (4, 'ann ');
CREATE USER capture REPLICATION PASSWORD '{PASSWORD}';
CREATE USER writer PASSWORD '{PASSWORD}';
CREATE SCHEMA writer AUTHORIZATION writer;
"""
REVENUE = "SELECT c.name, SUM(o.total) AS total FROM customers c LEFT JOIN orders o ON o.customer = c.id GROUP BY c.name"

Rows = list[list[str]]


def must_become_equal(found: Callable[[], Rows], expected: Rows) -> None:
    def compare() -> None:
        rows = sorted(found())
        must(rows == sorted(expected), f"{rows} instead of {sorted(expected)}")
    eventually(compare, WAIT_S, 0.3)


class Node(connect.Node):
    """It starts with its `with` block."""

    def __init__(self, directory: Path, host: str = "127.0.0.1") -> None:
        directory.mkdir()
        super().__init__(directory, host)
        self.directory, self.url = directory, f"http://{self.id}"

    def __enter__(self) -> Self:
        self.start()
        return self

    def kill(self) -> None:
        """Kills the services too, so that they cannot finish a statement."""
        for thread in Path(f"/proc/{self.pid}/task").iterdir():
            with suppress(FileNotFoundError, ProcessLookupError):
                for pid in (thread / "children").read_text().split():
                    end_process(int(pid), signal.SIGKILL)
        super().kill()

    def headwater(self, *words: str, codes: tuple[int, ...] = (0,)) -> str:
        """The command's output, which must not have the password."""
        address = ["--url", f"{self.url}/sql"] if words[0] == "sql" else ["--bootstrap-server", self.bootstrap]
        done = subprocess.run([self.command[0], *words, *address], capture_output=True, text=True, errors="replace", timeout=WAIT_S, check=False)
        output = done.stdout + done.stderr
        must(done.returncode in codes and PASSWORD not in output, f"{words} exits with {done.returncode}: {output}")
        return output

    def sql(self, statements: str) -> str:
        return self.headwater("sql", "-e", statements)

    def refuses(self, statement: str, reason: str) -> str:
        output = self.headwater("sql", "-e", statement, codes=(1,))
        must(reason in output, f"{statement} is refused without '{reason}': {output}")
        return output

    def shows(self, statement: str, text: str) -> None:
        def look() -> None:
            output = self.sql(statement)
            must(text in output, f"{statement} lacks '{text}': {output}")
        eventually(look, WAIT_S, 0.5)

    def advice(self, statement: str) -> str:
        """The administrator's statements in a refusal."""
        return "\n".join(line for line in self.refuses(statement, ";").splitlines() if line.endswith(";"))

    def problem(self, statement: str, *words: str) -> str:
        """The line of a SHOW or DESCRIBE that has all these words, once there is one."""
        def look() -> str:
            output = self.sql(statement)
            lines = [line for line in output.splitlines() if all(word in line for word in words)]
            must(lines, f"{statement} lacks {words}: {output}")
            return lines[0]
        return eventually(look, WAIT_S, 0.5)

    def run_remedy(self, statement: str, *words: str) -> None:
        """Runs the statements that a problem's message prints, exactly as they are printed."""
        problem = self.problem(statement, *words)
        remedy = re.findall(r"ALTER (?:SOURCE|SINK) [^;]*;", problem.rpartition("run: ")[2])
        must(remedy and "headwater connectors" not in problem, f"the remedy is no statement: {problem}")
        self.sql(" ".join(remedy))

    def accept_changed_values(self, sink: str) -> None:
        """Waits until a sink has stopped at a value that it cannot store, and gives it the setting that it names."""
        self.shows(f"DESCRIBE SINK {sink};", f"set headwater.accept.changed.values=true for the connector {sink}")
        self.request("PATCH", f"/connect/connectors/{sink}/config", {"headwater.accept.changed.values": "true"})

    def reported(self, field: str) -> list[Any]:
        return [item for service in self.request("GET", "/platform")["services"] for item in service[field]]

    def write_tombstone(self, topic: str, is_transactional: bool = False) -> None:
        """Deletes the key of the topic's first record with kcat."""
        kcat = ["kcat", "-b", self.bootstrap, "-t", topic, "-q"]
        key = subprocess.check_output([*kcat, "-C", "-o", "beginning", "-c", "1", "-f", "%k"], timeout=WAIT_S)
        options = ["-X", "transactional.id=another-tool"] if is_transactional else []
        subprocess.run([*kcat, *options, "-P", "-Z", "-K", "|key|", "-D", "|end|"], input=key + b"|key||end|", timeout=WAIT_S, check=True,
                       capture_output=True)

    def must_not_report_other_producers(self) -> None:
        """A search of a view's topic continues in the background, and a repaired gap leaves only the log's warning."""
        for _ in range(3):
            output = self.sql("SHOW VIEWS; SHOW SOURCES;") + self.said()
            must("nother producer" not in output, f"another producer is reported: {output[-3000:]}")

    def must_not_have_warned(self) -> None:
        warnings = [line for line in self.said().splitlines() if "WARN" in line or "ERROR" in line]
        must(not warnings, f"the log has warnings: {warnings}")

    def must_become_healthy(self) -> None:
        must_become_equal(lambda: [[str(problem)] for problem in self.reported("problems")], [])


class Shop(PostgreSQL):
    """Only the user `postgres` needs no password."""

    def __enter__(self) -> Self:
        super().__enter__()
        self.sql(SCHEMA)
        return self

    def initialize(self) -> None:
        super().initialize()
        (self.data / "pg_hba.conf").write_text("host all postgres all trust\nhost all all all md5\n")

    def url(self, user: str, password: str = PASSWORD) -> str:
        return f"'postgresql://{user}:{password}@127.0.0.1:{self.port}/postgres'"

    def statements(self) -> list[str]:
        return [f"CREATE SOURCE shop FROM {self.url('capture')} FOR TABLES (customers, orders);",
                f"CREATE MATERIALIZED VIEW IF NOT EXISTS revenue AS {REVENUE};",
                f"CREATE SINK report FROM revenue INTO {self.url('writer')};"]

    def create_pipeline(self, node: Node) -> None:
        self.sql(node.advice(self.statements()[0]))
        node.sql(" ".join(self.statements()))
        self.must_have_revenue()

    def must_equal(self, destination: str, oracle: str) -> None:
        """Compares the rows' text, in which NULL differs from an empty string."""
        must_become_equal(lambda: self.sql(f"SELECT r::text FROM ({destination}) r"), self.sql(f"SELECT r::text FROM ({oracle}) r"))

    def must_have_revenue(self, oracle: str = REVENUE) -> None:
        self.must_equal("SELECT name, total FROM writer.revenue", oracle)

    def slots(self) -> Rows:
        return self.sql("SELECT slot_name FROM pg_replication_slots")
