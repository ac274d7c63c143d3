"""The test's own comparison of the schemas `origin` and `copy`, by the databases' text of each value."""
from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

from harness.results import must
from harness.session import Session, StatementError

# The cells of each row, by its key.
Rows = dict[str, list[str]]


@dataclass(frozen=True)
class Selection:
    """What is compared of a table."""

    table: str
    # An expression for the text of each column.
    columns: Mapping[str, str]
    # The columns' types and the table's migration, for messages.
    types: Mapping[str, str] = field(default_factory=dict)
    history: str = ""
    key: str = "id"
    origin: str = "origin"

    def read(self, session: Session, schema: str) -> Rows:
        found = session.run(f"SELECT {self.key}, {', '.join(self.columns.values())} FROM {schema}.{self.table}")
        rows = {key: cells for key, *cells in found}
        if len(rows) != len(found):
            raise StatementError(f"several rows of {schema}.{self.table} have the same id")
        return rows


@dataclass(frozen=True)
class Difference:
    selection: Selection
    key: str
    # As `verify` says it: `missing`, `extra`, or `different` and the sorted columns.
    verdict: str
    detail: str = ""


def differences(session: Session, selection: Selection, expected: Rows) -> list[Difference]:
    try:
        found = selection.read(session, "copy")
    except StatementError as error:
        return [Difference(selection, "*", "unreadable", str(error))]

    wrong = [Difference(selection, key, "missing") for key in expected if key not in found]
    for key, cells in found.items():
        if key not in expected:
            wrong.append(Difference(selection, key, "extra"))
        elif cells != expected[key]:
            columns = {name: (has, wanted) for name, has, wanted in zip(selection.columns, cells, expected[key], strict=True) if has != wanted}
            detail = ", ".join(f"{selection.types.get(name, name)} has {has:.60} for {wanted:.60}" for name, (has, wanted) in columns.items())
            wrong.append(Difference(selection, key, " ".join(["different", *sorted(columns)]), detail))
    return wrong


def summary(wrong: Iterable[Difference]) -> str:
    """The count and the first example of each verdict in each table."""
    groups: dict[tuple[str, str], list[Difference]] = {}
    for difference in wrong:
        groups.setdefault((difference.selection.table, difference.verdict), []).append(difference)

    def line(first: Difference, count: int) -> str:
        history = f" after [{first.selection.history}]" if first.selection.history else ""
        return f"{first.selection.table}{history}: {count} {first.verdict}, such as id {first.key}{first.detail and ': '}{first.detail}"
    return "; ".join(line(group[0], len(group)) for group in groups.values())


def must_add_up(events: Iterable[Mapping[str, Any]], expected: list[list[str]]) -> None:
    """Adds each event's `after` and subtracts its `before`, as Flink's format debezium-json does. `expected` has the columns `id` and `n`."""
    rows: Counter[tuple[str, ...]] = Counter()
    for event in events:
        for row, sign in (event.get("before"), -1), (event.get("after"), 1):
            if row:
                # Protobuf omits a zero.
                rows[str(row.get("id", 0)), str(row.get("n", 0))] += sign

    rows.subtract(map(tuple, expected))
    wrong = [(row, count) for row, count in rows.items() if count]
    must(not wrong, f"a consumer that adds and subtracts has {len(wrong)} wrong rows, such as {wrong[:3]}")
