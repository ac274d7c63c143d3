"""The cost of a table above the memory limit, of a large Top-N, and of idle persistent queries.

    cargo build --release -p headwater && bench/run sql costs

CPU times are those of the SQL server, without the broker. Nothing here is a test.
"""
import argparse
import contextlib
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from harness.broker import Broker
from harness.paths import HEADWATER
from harness.results import eventually, must
from harness.services import Services

PARTITIONS = 6
MEMORY_LIMIT = 256 << 20
IDLE_QUERIES = [
    "CREATE STREAM {} AS SELECT * FROM quiet WHERE v > 0;",
    "CREATE TABLE {} AS SELECT page, COUNT(*) n FROM quiet GROUP BY page;",
    "CREATE TABLE {} AS SELECT page, SUM(v) v FROM quiet WINDOW TUMBLING (SIZE 1 MINUTE) GROUP BY page;",
]


class Server(Services):
    def proc(self, name: str) -> Path:
        assert self.process
        return Path(f"/proc/{self.process.pid}/{name}")

    def cpu_s(self) -> float:
        fields = self.proc("stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def status(self, name: str) -> int:
        return int(re.findall(rf"{name}:\s+(\d+)", self.proc("status").read_text())[0])

    def execute(self, statement: str) -> None:
        status, response = self.request("POST", "/ksql", {"ksql": statement})
        assert status == 200, response

    def measure(self, query: str) -> tuple[list[tuple[Any, ...]], float, float]:
        """The rows, the CPU time and the elapsed time."""
        cpu_s = self.cpu_s()
        began = time.monotonic()
        output = subprocess.check_output([HEADWATER, "sql", "--url", self.url, "--format", "json", "-e", query + ";"], text=True)
        return [tuple(json.loads(line).values()) for line in output.splitlines()], self.cpu_s() - cpu_s, time.monotonic() - began


@contextlib.contextmanager
def running_server(broker: Broker, work: Path, name: str, memory_limit: int = MEMORY_LIMIT) -> Iterator[Server]:
    server = Server("sql", broker.bootstrap, work, {"service.id": name, "query.max.bytes": str(memory_limit)})
    try:
        server.start()
        yield server
    finally:
        server.close()


def orders(count: int) -> Iterator[str]:
    for n in range(count):
        yield f'{{"id":{n},"page":"page-{n * 7 % 100}","customer":{n * 7919 % 1_000_003},"amount":{n % 997},"price":{n % 89}.25,"note":"order number {n}"}}\n'


def load(broker: Broker, file: Path, lines: Iterable[str], *flags: str) -> None:
    """Writes the lines to the file, and to the topic of the same name."""
    with file.open("w") as output:
        output.writelines(lines)
    subprocess.run(["kcat", "-b", broker.bootstrap, "-P", "-t", file.stem, *flags, "-l", file], check=True)


def table(broker: Broker, work: Path, scale: float) -> None:
    count = int(10_000_000 * scale)
    load(broker, work / "rows.txt", (f"key-{n}\t{line}" for n, line in enumerate(orders(count))), "-K", "\t")
    print(f"| A table of {count:,} rows | CPU s | Elapsed s | Peak MiB so far | Results |\n| --- | ---: | ---: | ---: | --- |")
    with running_server(broker, work, "table", int(MEMORY_LIMIT * scale)) as server:
        server.execute("CREATE TABLE t (k STRING PRIMARY KEY, id BIGINT, amount INT, note STRING) WITH (kafka_topic='rows', value_format='JSON');")
        for query, expected in [("SELECT id FROM t WHERE k = 'key-5'", (5,)),
                                ("SELECT COUNT(*) FROM t WHERE amount = 5", (len(range(5, count, 997)),)),
                                ("SELECT COUNT(*) FROM t", (count,)),
                                ("SELECT * FROM t LIMIT 1", ("key-0", 0, 0, "order number 0"))]:
            rows, cpu_s, elapsed_s = server.measure(query)
            print(f"| `{query}` | {cpu_s:.2f} | {elapsed_s:.2f} | {server.status('VmHWM') // 1024} | {'right' if rows == [expected] else 'WRONG'} |")


def top(broker: Broker, work: Path, scale: float) -> None:
    count = int(1_000_000 * scale)
    scores = [n * 7919 % 1_000_003 for n in range(count)]
    leaders = sorted(range(count), key=lambda n: -scores[n])

    # The five best rows are deleted at the end, so the query must still have the others.
    rows = [f'key-{n}\t{{"board":1,"score":{score}}}\n' for n, score in enumerate(scores)]
    load(broker, work / "scores.txt", rows + [f"key-{n}\t\n" for n in leaders[:5]], "-K", "\t", "-Z")
    expected = [(place, f"key-{n}") for place, n in enumerate(leaders[5:15], 1)]

    with running_server(broker, work, "top") as server:
        def has_result() -> None:
            must(server.request("GET", "/queries")[1][0]["state"] == "RUNNING", "the query does not run")
            must(server.measure("SELECT place, k FROM best ORDER BY place")[0] == expected, "the ten best rows differ")

        server.execute("CREATE TABLE scores (k STRING PRIMARY KEY, board INT, score INT) WITH (kafka_topic='scores', value_format='JSON');")
        server.execute("SET 'auto.offset.reset' = 'earliest'; CREATE TABLE best WITH (key_format='JSON') AS SELECT board, place, k FROM ("
                       "SELECT board, k, ROW_NUMBER() OVER (PARTITION BY board ORDER BY score DESC) AS place FROM scores) WHERE place <= 10;")
        eventually(has_result, 1800, every=5)
        print("| Query | CPU s | Peak MiB (aim 256) |\n| --- | ---: | ---: |\n"
              f"| the ten best of {count:,} rows | {server.cpu_s():.0f} | {server.status('VmHWM') // 1024} |")


def idle(broker: Broker, work: Path, scale: float) -> None:
    count = max(int(50 * scale), len(IDLE_QUERIES))
    seconds = max(40 * scale, 2)
    with running_server(broker, work, "idle") as server:
        def usage() -> list[float]:
            before = server.cpu_s()
            time.sleep(seconds)
            return [server.status("Threads"), 100 * (server.cpu_s() - before) / seconds, len(list(server.proc("fd").iterdir())), server.status("VmRSS") / 1024]

        def all_run() -> None:
            must([it["state"] for it in server.request("GET", "/queries")[1]] == ["RUNNING"] * count, "a query does not run")

        server.execute("CREATE STREAM quiet (page STRING, v INT) WITH (kafka_topic='quiet', value_format='JSON', partitions=2);")
        without = usage()
        for n in range(count):
            server.execute(IDLE_QUERIES[n % len(IDLE_QUERIES)].format(f"result{n}"))
        eventually(all_run, 120)
        time.sleep(seconds / 2)
        threads, percent, descriptors, mib = (after - before for after, before in zip(usage(), without, strict=True))
    print("| Added by | Threads (aim 20) | % of a core (aim 1) | File descriptors | MiB |\n| --- | ---: | ---: | ---: | ---: |\n"
          f"| {count} idle queries, two thirds with state | {threads} | {percent:.1f} | {descriptors} | {mib:.0f} |")


def main() -> None:
    parts = {"table": table, "top": top, "idle": idle}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--scale", type=float, default=1, help="multiplies the records, the table's memory limit and the idle queries (1)")
    parser.add_argument("--only", default=".*", metavar="REGEX", help=f"only these of: {', '.join(parts)}")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with tempfile.TemporaryDirectory(prefix="headwater-sql-costs.") as work:
        broker = Broker("headwater", f"{work}/broker", settings=[f"num.partitions={PARTITIONS}"])
        broker.start()
        try:
            for name, part in parts.items():
                if re.fullmatch(options.only, name):
                    part(broker, Path(work), options.scale)
                    print(flush=True)
        finally:
            broker.stop()


if __name__ == "__main__":
    main()
