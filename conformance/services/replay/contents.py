"""Reads the tables of the source and of its copy, and compares them. Nothing here asks the connectors."""
import json
import subprocess
from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from harness.databases import PostgreSQL

# A row's values other than NULL, each as its column's name and PostgreSQL's text.
Row = frozenset[tuple[str, str]]


@dataclass
class Table:
    oid: int
    file: int
    # The names, types and defaults of the primary key's columns.
    key: str | None
    # The type of each column.
    columns: dict[str, str]
    rows: list[dict[str, str | None]]

    def values(self, columns: Mapping[str, str]) -> Counter[Row]:
        """The rows as they read in `columns`. A column that this table lacks reads as NULL."""
        return Counter(frozenset((name, comparable(text, columns[name])) for name, text in row.items() if text is not None and name in columns)
                       for row in self.rows)


Tables = dict[str, Table]


def comparable(text: str, column_type: str) -> str:
    """The sink copies `json` to `jsonb`, which keeps neither the spaces nor the order of the keys."""
    return json.dumps(json.loads(text), sort_keys=True) if column_type == "json" else text


class Session:
    """One connection for a whole replay, because a new one must fill its catalog caches again."""

    END = "end of the output"

    def __init__(self, database: PostgreSQL) -> None:
        command = [database.program("psql"), "-h", "127.0.0.1", "-p", str(database.port), "-U", "postgres", "-qAtX", "-v", "ON_ERROR_STOP=1"]
        self.client = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, encoding="utf-8",
                                       env={"PGCLIENTENCODING": "UTF8", "PGOPTIONS": "-c jit=off -c client_min_messages=error"})

    def close(self) -> None:
        self.client.kill()
        self.client.wait()

    def sql(self, statements: str) -> str:
        assert self.client.stdin and self.client.stdout
        print(f"{statements};\n\\echo {self.END}", file=self.client.stdin, flush=True)

        output = ""
        for line in self.client.stdout:
            if line.strip() == self.END:
                return output.strip()
            output += line
        # Not an AssertionError, which `eventually` would retry.
        raise RuntimeError(f"psql has ended: {output[-1000:]}")

    def tables(self, schema: str, names: Iterable[str] | None = None) -> Tables:
        wanted = "NULL" if names is None else f"'{{{','.join(names)}}}'"
        found: dict[str, dict[str, Any]] = json.loads(self.sql(f"SELECT replay.read('{schema}', {wanted})"))
        return {name: Table(**table) for name, table in found.items()}


def differences(source: Tables, copy: Tables) -> dict[str, str]:
    """Describes each table of the source whose copy has other rows. The copy may keep columns that the source has dropped."""
    found = {}
    for name, table in source.items():
        expected = table.values(table.columns)
        copied = copy[name].values(table.columns) if name in copy else Counter[Row]()
        if copied != expected:
            missing, extra = (set[tuple[str, str]]().union(*rows) for rows in (expected - copied, copied - expected))
            found[name] = f"{copied.total()} of {expected.total()} rows; missing {sorted(missing - extra)[:3]}, extra {sorted(extra - missing)[:3]}"
    return found


class Judge:
    """Decides from the source alone which tables a migration has affected. One that affects no table is harmless."""

    def __init__(self) -> None:
        # The dropped columns, whose last values stay in the copy.
        self.dropped: set[tuple[str, str]] = set()

    def affected(self, before: Tables, after: Tables) -> set[str]:
        names = before.keys() - after.keys()
        for name, table in after.items():
            if old := before.get(name):
                is_affected = self.is_changed(name, old, table)
                self.dropped |= {(name, column) for column in old.columns.keys() - table.columns.keys()}
            else:
                # A filtered publication cannot include a table before it exists, so rows that its migration writes have no events.
                is_affected = bool(table.rows) or any(it.oid == table.oid for it in before.values())

            if is_affected:
                names.add(name)
        return names

    def is_changed(self, name: str, old: Table, new: Table) -> bool:
        """Whether the key has changed, or an existing row reads differently. Columns may be dropped, or added with only NULL."""
        is_name_reused = any((name, column) in self.dropped for column in new.columns.keys() - old.columns.keys())
        are_rows_kept = old.values(dict.fromkeys(new.columns, "text")) <= new.values(dict.fromkeys(new.columns, "text"))
        return (old.oid, old.key) != (new.oid, new.key) or not are_rows_kept or (is_name_reused and bool(old.rows))


def is_converted(old: Table, new: Table) -> bool:
    """Whether ALTER COLUMN TYPE has rewritten the table. PostgreSQL keeps no sign of whether that has changed any value."""
    return old.file != new.file and any(new.columns.get(name, it) != it for name, it in old.columns.items())
