"""The SQL of one seed: tables in the schema `origin`, some of their copies in `copy`, and changes."""
import copy
import itertools
import random
from dataclasses import dataclass
from typing import Self

from column_types import BIGINT, DATE, INTEGER, MYSQL, POSTGRESQL, TIMESTAMPS, ColumnType, texts
from comparison import Selection

NUMBERS = tuple(map(str, range(12)))
WORDS = texts("ann", "Ann", "ANN", "bob", "Bob", "eve", "Eve")
SPELLINGS = [texts(word, word.title(), word.title().swapcase(), word.upper()) for word in ("ann", "bob", "eve")]
# Columns of `existing`. The first is widened while all connectors run, and the second while one is paused.
NARROW = ("narrow_running", "narrow_paused")
# An upsert keeps the spelling of an existing key.
RESPELLED = Selection("respelled", {"version": "version"}, key="lower(id)")


@dataclass
class Table:
    name: str
    keys: tuple[str, ...]
    columns: dict[str, ColumnType]


class Workload:
    def __init__(self, numbers: random.Random, is_postgres: bool, is_plain: bool) -> None:
        self.numbers = numbers
        self.is_postgres = is_postgres
        self.is_plain = is_plain
        self.types = [kind for kind in (POSTGRESQL if is_postgres else MYSQL) if kind.is_plain or not is_plain]
        self.serial = itertools.count(100)
        self.existing = self.table("existing", NUMBERS, self.types)
        creatable = [kind for kind in self.types if kind.is_creatable]
        self.tables = [self.existing, self.table("words", WORDS, self.types),
                       self.table("created", NUMBERS, creatable), self.table("partitioned", NUMBERS, creatable)]
        self.existing.columns |= dict.fromkeys(NARROW, INTEGER if is_plain else DATE)
        # The sink chooses the types of later columns, so only these are sure to take the same values in the copy.
        self.first_columns = list(self.existing.columns)
        # The parent of each row of `tree` but its root, 0.
        self.parents: dict[int, int] = {}

    def fork(self) -> Self:
        """A generator of changes for another thread. It knows only the present columns."""
        fork = copy.copy(self)
        fork.numbers = random.Random(self.numbers.random())
        fork.tables = [Table(table.name, table.keys, dict(table.columns)) for table in self.tables]
        return fork

    def table(self, name: str, keys: tuple[str, ...], types: list[ColumnType]) -> Table:
        return Table(name, keys, {f"c{index}": kind for index, kind in enumerate(self.numbers.sample(types, len(types) // 2))})

    def create(self) -> list[str]:
        if self.is_postgres:
            statements = ["CREATE EXTENSION IF NOT EXISTS hstore", "CREATE EXTENSION IF NOT EXISTS citext", "DROP SCHEMA IF EXISTS origin, archive, copy CASCADE",
                          "CREATE SCHEMA origin", "CREATE SCHEMA archive", "CREATE SCHEMA copy"]
        else:
            statements = [f"DROP SCHEMA IF EXISTS {schema}; CREATE SCHEMA {schema} CHARSET utf8mb4" for schema in ("origin", "archive", "copy")]
        word = "citext" if self.is_postgres else "varchar(9)"
        for table in self.tables:
            key = "int" if table.keys == NUMBERS else word
            columns = ", ".join(f"{name} {kind.sql}" for name, kind in table.columns.items())
            # MySQL cannot partition a table with a geometry.
            options = "PARTITION BY HASH (id)" if table.name == "partitioned" and self.is_postgres else ""
            schemas = ["origin", "copy"] if table.name in ("existing", "words") else ["origin"]
            statements += [f"CREATE TABLE {schema}.{table.name} (id {key} PRIMARY KEY, {columns}) {options}" for schema in schemas]
        if self.is_postgres:
            statements += [f"CREATE TABLE origin.p{n} PARTITION OF origin.partitioned FOR VALUES WITH (MODULUS 2, REMAINDER {n})" for n in range(2)]
        statements += [f"CREATE TABLE {schema}.tree (id int PRIMARY KEY, parent int, FOREIGN KEY (parent) REFERENCES {schema}.tree (id) ON DELETE CASCADE)"
                       for schema in ("origin", "copy")]
        statements += [f"CREATE TABLE {schema}.respelled (id {word} PRIMARY KEY, version int)" for schema in ("origin", "copy")]
        statements += [f"INSERT INTO origin.respelled VALUES ({keys[0]}, 0)" for keys in SPELLINGS]
        return [*statements, "INSERT INTO origin.tree VALUES (0, NULL)"]

    def value(self, kind: ColumnType) -> str:
        return "NULL" if self.numbers.random() < 0.15 else self.numbers.choice(kind.values)

    def insert(self, table: Table, key: str) -> str:
        # This column is never NULL in a new row, so the first row after it is widened shows a truncation.
        values = (self.numbers.choice(kind.values) if name == NARROW[0] else self.value(kind) for name, kind in table.columns.items())
        return f"INSERT INTO origin.{table.name} (id, {', '.join(table.columns)}) VALUES ({key}, {', '.join(values)})"

    def markers(self) -> tuple[list[str], str]:
        """Inserts of a new row into each table, and a query for those of them that the copy has. The sink writes them after all earlier records."""
        key = f"'{next(self.serial)}'"
        query = " UNION ALL ".join(f"SELECT '{table.name}' FROM copy.{table.name} WHERE id = {key}" for table in self.tables)
        return [self.insert(table, key) for table in self.tables], query

    def change(self) -> tuple[str, str]:
        """The start of a transaction, and its end."""
        table = self.numbers.choice(self.tables)
        key, other = self.numbers.sample(table.keys, 2)
        name, kind = self.numbers.choice(list(table.columns.items()))
        delete = f"DELETE FROM origin.{table.name} WHERE id = {key}"
        update = f"UPDATE origin.{table.name} SET {name} = {self.value(kind)} WHERE id IN ({key}, {other})"
        move = f"{delete} AND id <> {other}; UPDATE origin.{table.name} SET id = {key} WHERE id = {other}"
        [sql] = self.numbers.choices([f"{delete}; {self.insert(table, key)}", update, delete, move], [4, 4, 1, 1])
        return f"BEGIN; {sql}", "ROLLBACK" if self.numbers.random() < 0.1 else "COMMIT"

    def add_column(self) -> str:
        table = self.numbers.choice(self.tables)
        name = f"c{next(self.serial)}"
        kind = table.columns[name] = self.numbers.choice([kind for kind in self.types if kind.is_creatable])
        # MySQL needs parentheses around the default of some types.
        default = kind.values[0] if kind.has_default else f"({kind.values[0]})"
        return f"ALTER TABLE origin.{table.name} ADD {name} {kind.sql} DEFAULT {default}"

    def widen_column(self, name: str) -> list[str]:
        kind = self.existing.columns[name] = BIGINT if self.is_plain else ColumnType("timestamp" if self.is_postgres else "datetime(6)", TIMESTAMPS)
        clause = f"ALTER {name} TYPE" if self.is_postgres else f"MODIFY {name}"
        return [f"ALTER TABLE {schema}.existing {clause} {kind.sql}" for schema in ("copy", "origin")]

    def respell_keys(self) -> str:
        """One transaction that gives each row of `respelled` several keys that differ only in case."""
        keys = [key for spellings in SPELLINGS for key in self.numbers.sample(spellings, len(spellings))]
        return "; ".join(["BEGIN", *(f"UPDATE origin.respelled SET id = {key}, version = {next(self.serial)} WHERE id = {key}" for key in keys), "COMMIT"])

    def grow_tree(self) -> str:
        node = next(self.serial)
        self.parents[node] = self.numbers.choice([0, *self.parents][-3:])
        return f"INSERT INTO origin.tree VALUES ({node}, {self.parents[node]})"

    def prune_tree(self) -> str:
        """Removes a node after moving its children to its parent."""
        node = self.numbers.choice(list(self.parents))
        parent = self.parents.pop(node)
        self.parents = {child: parent if old == node else old for child, old in self.parents.items()}
        return f"UPDATE origin.tree SET parent = {parent} WHERE parent = {node}; DELETE FROM origin.tree WHERE id = {node}"

    def change_tree(self) -> str:
        return self.prune_tree() if len(self.parents) > 3 and self.numbers.random() < 0.4 else self.grow_tree()

    def damage(self, keys: list[str]) -> list[str]:
        """Changes of the copy: a missing row, an extra row, and a random value in each of these rows of `existing`. Some values stay the same."""
        missing, *others = self.numbers.sample(keys, len(keys))
        names = self.numbers.choices(self.first_columns, k=len(others))
        return [f"DELETE FROM copy.existing WHERE id = {missing}", f"INSERT INTO copy.{self.numbers.choice(self.tables).name} (id) VALUES ('9999')",
                *(f"UPDATE copy.existing SET {name} = {self.value(self.existing.columns[name])} WHERE id = {key}" for key, name in zip(others, names))]

    def selections(self) -> list[Selection]:
        text = "to_jsonb({})" if self.is_postgres else "HEX(CONCAT({}))"
        return [Selection(table.name, {name: text.format(name) for name in table.columns}, {name: kind.sql for name, kind in table.columns.items()})
                for table in [*self.tables, Table("tree", (), {"parent": INTEGER})]]
