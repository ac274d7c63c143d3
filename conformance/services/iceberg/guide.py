"""The commands and statements of the guide, as they are printed, in the demo."""
import re
import shlex
from pathlib import Path

from readers import Readers

from harness.paths import CONFORMANCE
from harness.results import Checks, eventually, must
from shop import WAIT_S, Node

GUIDE = (CONFORMANCE.parent / "docs/process/iceberg.md").read_text()


class Demo(Node):
    def __init__(self, directory: Path) -> None:
        super().__init__(directory)
        self.command = [self.command[0], "demo", "--listen", self.bootstrap, "--services", self.id]
        self.environment = {"TMPDIR": str(directory)}

    def start(self) -> None:
        super().start()
        eventually(lambda: must("The demo is ready" in self.said(), self.said()), WAIT_S, 0.5)


def a_view_is_queried_in_duckdb(demo: Demo, readers: Readers) -> None:
    create, verify = (shlex.split(line) for line in re.findall(r"^\$ headwater (.*)", GUIDE, re.MULTILINE))
    demo.headwater(*create)

    # The readers have loaded the extension from its file, which INSTALL would download.
    _, attach, query = re.findall(r"^D (.*)", GUIDE.replace("http://127.0.0.1:9021", demo.url), re.MULTILINE)
    readers.duckdb.execute(f"DETACH lake; {attach}")
    eventually(lambda: must(readers.summary("flights.airports"), "the table has no snapshot"), WAIT_S, 0.5)
    rows = readers.duckdb.execute(query).to_arrow_table().to_pylist()
    must(sorted(row["origin"] for row in rows) == ["EWR", "JFK", "LGA"] and "_row_id" not in rows[0], f"DuckDB has {rows}")
    demo.headwater(*verify)


def a_stream_is_appended(demo: Demo, readers: Readers) -> None:
    [statement] = re.findall(r"^CREATE SINK history [^;]*;", GUIDE, re.MULTILINE)
    demo.sql(statement)
    eventually(lambda: must(readers.summary("flights.departures"), "the table has no snapshot"), WAIT_S, 0.5)
    [(first, count)] = readers.duckdb.execute("SELECT min(_offset), count(*) FROM lake.flights.departures").fetchall()
    must(first == 0 and count >= 1200, f"the table has {count} rows from offset {first}")


def the_table_is_kept_or_deleted(demo: Demo, readers: Readers) -> None:
    keep, delete = re.findall(r"`(DROP SINK lake[^`]*)`", GUIDE)
    demo.sql(keep)
    readers.table("flights.airports")
    demo.headwater(*shlex.split(re.findall(r"^\$ headwater (.*)", GUIDE, re.MULTILINE)[0]))
    demo.sql(delete)
    must(readers.catalog.list_tables("flights") == [("flights", "departures")], "the dropped table is still listed")


def run(checks: Checks, work: Path) -> None:
    with Demo(work) as demo:
        readers = Readers(f"{demo.url}/iceberg")
        for step in a_view_is_queried_in_duckdb, a_stream_is_appended, the_table_is_kept_or_deleted:
            checks.check(f"guide: {step.__name__.replace('_', ' ')}", step, demo, readers)
