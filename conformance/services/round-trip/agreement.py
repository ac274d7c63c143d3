"""Checks that `headwater connectors verify` agrees with the test's own comparison, whether the copy is right or wrong."""
import json
from collections.abc import Collection
from concurrent.futures import ThreadPoolExecutor, wait
from typing import Any

from comparison import summary
from harness.results import must
from replica import Replica
from verification import headwater

Report = dict[str, Any]
# The verdict of each row that differs, by its table and id.
Verdicts = dict[tuple[str, str], str]


def verify(replica: Replica, name: str) -> Report:
    """Runs a verification, and checks its exit code against its report."""
    with ThreadPoolExecutor(1) as pool:
        command = pool.submit(headwater, "connectors", "verify", name, "--url", replica.pipeline.worker.url, "--format", "json")
        while wait([command], timeout=0.2).not_done:
            replica.flush_log()

    done = command.result()
    must(done.stdout, f"verify {name} exits with {done.returncode}: {done.stderr}")
    report: Report = json.loads(done.stdout)
    must(report["state"] == "COMPLETED", f"verify {name} has failed: {report.get('error')}")
    must(done.returncode == int(bool(report["differences"] or report["omissions"])), f"verify {name} exits with {done.returncode}: {brief(report)}")
    return report


def brief(report: Report) -> str:
    return f"{report['differences'][:5]} {report['notes']}"


def verdicts(report: Report) -> Verdicts:
    found = {}
    for difference in report["differences"]:
        key = json.loads(difference["key"])
        table = key.get("__dbz__physicalTableIdentifier", difference["destination"]).rsplit(".")[-1]
        found[table, str(key["id"])] = " ".join([difference["kind"], *sorted(difference["columns"])])
    return found


def must_agree(replica: Replica, reports: list[Report], with_gap: Collection[str] = ()) -> None:
    """The reports list exactly the rows that differ, with their columns.

    In the tables `with_gap` they may list more, because a topic can lack a value or have keys in several partitions although this copy is right.
    """
    wrong = replica.differences(replica.selections())
    own = {(it.selection.table, it.key): it.verdict for it in wrong}
    listed = {row: verdict for report in reports for row, verdict in verdicts(report).items()}

    overlooked = [it for it in wrong if (it.selection.table, it.key) not in listed]
    must(not overlooked, f"verify does not list {summary(overlooked)}. Its notes: {[report['notes'] for report in reports]}")
    disputed = {row: (verdict, own.get(row, "equal")) for row, verdict in listed.items() if row[0] not in with_gap and verdict != own.get(row)}
    must(not disputed, f"verify and the test disagree: {disputed}")


def must_be_complete(replica: Replica, report: Report, tables: list[str]) -> None:
    """The verification has compared every row of these tables."""
    [[rows]] = replica.sql("SELECT " + " + ".join(f"(SELECT count(*) FROM {table})" for table in tables))
    compared = sum(it["equal"] + it["different"] + it["missing"] for it in report["destinations"].values())
    must(compared == int(rows) and not report["omissions"], f"verify has compared {compared} of {rows} rows: {brief(report)}")


def check_before_repairs(replica: Replica) -> None:
    """Each verification waits for its connector, so the copy is as complete afterwards as it gets without a repair."""
    pipeline = replica.pipeline
    reports = [verify(replica, name) for name in (pipeline.source, pipeline.sink)]
    must_agree(replica, reports, {gap["subject"].rsplit(".")[-1] for gap in pipeline.open_gaps(pipeline.source)})


def check_equal_and_damaged(replica: Replica) -> None:
    """The copy must be equal. The sink is verified after random damage, which leaves most of its rows equal."""
    pipeline = replica.pipeline
    source = verify(replica, pipeline.source)
    must_be_complete(replica, source, [*pipeline.tables, "origin.respelled"])
    must_agree(replica, [source])

    replica.sql(*replica.workload.damage([key for [key] in replica.sql("SELECT id FROM copy.existing ORDER BY id")]))
    damaged = verify(replica, pipeline.sink)
    must_be_complete(replica, damaged, pipeline.tables)
    must_agree(replica, [damaged])
