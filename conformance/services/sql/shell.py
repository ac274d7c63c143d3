"""`headwater sql` in scripts and in a terminal, in front of a server that `ksql-server-start` started."""
import csv
import fcntl
import os
import pty
import re
import select
import signal
import struct
import subprocess
import termios
from pathlib import Path

from harness.broker import Broker
from harness.ports import free_port
from harness.paths import HEADWATER
from harness.processes import Process
from harness.results import Checks, eventually, must, wait_for
from user import produce, rows, sql

COLUMNS = 60
SCRIPT = """-- Notes; with a semicolon in a comment.
CREATE STREAM notes (id INT KEY, text STRING, price DECIMAL(5, 2)) WITH (kafka_topic='notes', value_format='JSON', partitions=1);
INSERT INTO notes VALUES (1, '${greeting}, "you"', 1.50);
INSERT INTO notes (id) VALUES (2);
"""


def scripts(url: str, work: Path) -> None:
    (work / "script.sql").write_text(SCRIPT, encoding="utf-16", newline="\r\n")
    sql(url, "--file", str(work / "script.sql"), "--define", "greeting=grüß")
    printed = sql(url, "--format", "json", stdin="SELECT * FROM notes").stdout
    must(printed == '{"ID":1,"TEXT":"grüß, \\"you\\"","PRICE":1.50}\n{"ID":2,"TEXT":null,"PRICE":null}\n', printed)
    printed = sql(url, "--format", "csv", "-e", "SELECT * FROM notes;").stdout
    must(printed == 'ID,TEXT,PRICE\n1,"grüß, ""you""",1.50\n2,,\n', printed)


def exit_codes(url: str) -> None:
    failed = sql(url, "-e", "SHOW STREAMS;\nSELECT txet FROM notes;\nINSERT INTO notes (id) VALUES (3);", code=1)
    must("NOTES" in failed.stdout and "line 2:8" in failed.stderr and "TEXT" in failed.stderr, f"{failed}")
    must(rows(url, "SELECT COUNT(*) FROM notes") == [["2"]], "a statement ran after the failure")
    must("No response" in sql(f"127.0.0.1:{free_port()}", "-e", "SHOW STREAMS", code=2).stderr, "the cause is not named")


def deletions(url: str) -> None:
    sql(url, "-e", "CREATE TABLE stock (item STRING PRIMARY KEY, n INT) WITH (kafka_topic='stock', value_format='JSON', partitions=1)")
    query = "SELECT n FROM stock WHERE n > 0 EMIT CHANGES LIMIT 2"
    for form, code, ending in [("json", 0, '{"N":7,"@tombstone":true}'), ("table", 0, "7 <deleted>"), ("csv", 1, "CSV cannot express")]:
        sql(url, "-e", "INSERT INTO stock VALUES ('tea', 7)")
        command = [HEADWATER, "sql", "--url", url, "--format", form, "-e", query]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as shell:
            try:
                must(any("7" in line for line in shell.stdout or []), f"{form}: the current row is missing")
                sql(url, "-e", "INSERT INTO stock VALUES ('tea', 0)")
                printed = shell.communicate(timeout=60)[0]
            finally:
                shell.kill()
        must(shell.returncode == code and ending in printed, f"{form}: exit code {shell.returncode}: {printed}")


def commits(url: str) -> None:
    sql(url, "-e", "INSERT INTO stock VALUES ('tea', 7)")
    query = "SUBSCRIBE (SELECT item, n FROM stock WHERE n > 0) WITH (PROGRESS)"
    with subprocess.Popen(["timeout", "60", HEADWATER, "sql", "--url", url, "--format", "csv", "-e", query], stdout=subprocess.PIPE, text=True) as shell:
        lines = csv.DictReader(shell.stdout or [])

        def next_commit() -> list[str]:
            changes = []
            for line in lines:
                if line["mz_progressed"] == "false":
                    changes.append(f"{line['mz_diff']} {line['ITEM']} {line['N']}")
                elif changes:
                    return changes
            return []

        try:
            seen = [next_commit()]
            for count in (8, 0):
                sql(url, "-e", f"INSERT INTO stock VALUES ('tea', {count})")
                seen.append(next_commit())
        finally:
            shell.terminate()
    must(seen == [["1 tea 7"], ["-1 tea 7", "1 tea 8"], ["-1 tea 8"]], f"{seen}")


class Terminal:
    """The shell on a pseudo-terminal."""

    def __init__(self, url: str, home: Path) -> None:
        self.pid, self.screen = pty.fork()
        if self.pid == 0:
            fcntl.ioctl(0, termios.TIOCSWINSZ, struct.pack("HHHH", 40, COLUMNS, 0, 0))
            os.execve(HEADWATER, [HEADWATER, "sql", "--url", url], {**os.environ, "XDG_DATA_HOME": str(home), "TERM": "xterm"})

    def type(self, keys: str, expected: str) -> str:
        """Returns what was shown until the pattern appeared."""
        os.write(self.screen, keys.encode())
        shown = bytearray()

        def text() -> str:
            return re.sub(r"\x1b\[[?\d;]*[a-zA-Z]|\r", "", shown.decode(errors="replace"))

        while not re.search(expected, text(), re.DOTALL):
            must(select.select([self.screen], [], [], 60)[0], f"after {keys!r} there is no {expected!r} in {text()!r}")
            shown += os.read(self.screen, 65536)
        return text()

    def exit(self) -> None:
        os.write(self.screen, b"\x04")
        must(os.waitpid(self.pid, 0)[1] == 0, "Ctrl-D does not end the shell with 0")
        self.pid = 0

    def close(self) -> None:
        if self.pid:
            os.kill(self.pid, signal.SIGKILL)
        os.close(self.screen)


def terminal(url: str, broker: Broker, work: Path) -> None:
    shell = Terminal(url, work)
    try:
        shell.type("", "sql> ")
        shell.type("DEFINE n = '100';\r", r";\s*\n.*sql> ")
        shell.type("SELECT RPAD('x', ${n}, 'x') AS wide\rFROM not\t", "FROM notes")
        table = shell.type(" LIMIT 1;\r", "1 row.*sql> ")
        must(f"\n{'x' * COLUMNS}\n{'x' * (100 - COLUMNS)}\n" in table, f"the table does not fit: {table}")
        shell.type("\\d\r", "NOTES.*sql> ")
        shell.type("\\x\r", "display is on.*sql> ")
        shell.type("\\timing\r", "Timing is on.*sql> ")
        shell.type("SELECT CAST(NULL AS INT) AS nothing\r", r"\.\.\.> ")
        shell.type("FROM notes LIMIT 1;\r", "Row 1 .*NOTHING  NULL.*Time: .* ms.*sql> ")
        shell.type("\\x\r", "display is off.*sql> ")
        shell.type("SELECT text FROM notes EMIT CHANGES;\r", "Waiting for rows")
        produce(broker, "notes", [{"text": "live\x1b[2J"}])
        shell.type("", re.escape(r"live\u{1b}[2J"))
        shell.type("\x03", "stopped.*sql> ")
        wait_for(lambda: not rows(url, "SHOW QUERIES"), 60, "the query does not end on the server")
        shell.exit()
    finally:
        shell.close()
    shell = Terminal(url, work)
    try:
        shell.type("", "sql> ")
        shell.type("\x1b[A", "EMIT CHANGES;")
    finally:
        shell.close()


def run(checks: Checks, broker: Broker, work: Path) -> None:
    url, file, server = f"http://127.0.0.1:{free_port()}", work / "ksql-server.properties", Process(work / "sql-ksql.log")
    file.write_text(f"listeners={url}\nbootstrap.servers={broker.bootstrap}\nksql.service.id=shell\nksql.streams.state.dir={work}/state\n")
    try:
        server.spawn([HEADWATER, "ksql-server-start", str(file)])
        checks.check("ksql-server-start serves", lambda: eventually(lambda: sql(url, "-e", "SHOW STREAMS"), 60))
        checks.check("scripts, JSON and CSV", scripts, url, work)
        checks.check("exit codes", exit_codes, url)
        checks.check("completion, several lines, a narrow terminal, Ctrl-C and history", terminal, url, broker, work)
        checks.check("a deleted row in each format", deletions, url)
        checks.check("SUBSCRIBE shows old values, deletions and the end of each commit", commits, url)
    finally:
        server.close()
