"""DDL from the ALTER TABLE and ALTER TYPE references of PostgreSQL and MySQL. Each migration gets a table of its own, so that no repair hides another's effect.

Left out:
- New columns and names in the key, and a type of another kind, such as text for a number. The sink changes no keys, and only widens types.
- On PostgreSQL: generated columns, which it does not stream before version 18; INHERIT, OF, row-level security, rules, triggers, owners, tablespaces,
  access methods and SET UNLOGGED.
- On MySQL: DISCARD and IMPORT TABLESPACE, encryption, and MariaDB's system versioning.

coverage_migrations.py has those after which changes have no events: RENAME TO, SET SCHEMA, DROP TABLE, and MySQL's foreign keys that cascade.
"""
import itertools
import random
from dataclasses import dataclass

from comparison import Selection
from plan import Feature, Plan

ROWS = 24


@dataclass(frozen=True)
class Migration:
    # `$` is the table, and `$_mood` the enum type of its column `e`. `@` starts an ALTER TABLE of it, and `~` is its name without the schema.
    sql: str
    # The columns to compare afterwards, beside the key and `version`.
    columns: str = "n s e"
    is_partitioned: bool = False
    moves_keys: bool = False
    # Whether the table has a column `pair` of the composite type `$_pair`.
    has_composite: bool = False


ADDED = "n s e c"
TRUNCATE = Migration("TRUNCATE $")
NOTHING = Migration("SELECT 1")

HARMLESS = [
    Migration("@ ADD c int", ADDED),
    Migration("@ ALTER n SET DEFAULT 5; @ ALTER n DROP DEFAULT; @ ALTER s SET DEFAULT 'x'"),
    Migration("@ DROP s", "n e"),
    Migration("@ DROP required"),
    Migration("@ ADD CONSTRAINT positive CHECK (part >= 0); @ DROP CONSTRAINT positive; CREATE INDEX by_n ON $ (n)"),
]
CHANGING = [
    Migration("@ ADD c int; @ ALTER c SET DEFAULT 3", ADDED),
    Migration("@ ADD c int NOT NULL DEFAULT 1; @ ALTER c SET DEFAULT 0", ADDED),
    Migration("@ RENAME COLUMN s TO c", "n e c"),
    Migration("@ ADD s2 varchar(20); UPDATE $ SET s2 = 'second'; @ DROP s; @ RENAME COLUMN s2 TO s"),
    Migration("@ DROP n; @ ADD n int"),
    Migration("@ RENAME COLUMN s TO c; UPDATE $ SET c = 'meanwhile' WHERE id < 9; @ RENAME COLUMN c TO s"),
]
POSTGRESQL_HARMLESS = [
    *HARMLESS,
    Migration("@ ALTER s TYPE text, ALTER required DROP NOT NULL; UPDATE $ SET required = NULL WHERE id < 9", "n s e required"),
    Migration("@ ALTER n SET STATISTICS 9, ALTER s SET STORAGE MAIN, ALTER version SET NOT NULL, SET (fillfactor = 50), REPLICA IDENTITY FULL"),
    Migration("ALTER TYPE $_mood ADD VALUE 'new' BEFORE 'sad'; UPDATE $ SET e = 'new' WHERE id < 9; ALTER TYPE $_mood RENAME TO renamed"),
    Migration("CREATE TABLE $_more PARTITION OF $ FOR VALUES FROM (-9) TO (0)", is_partitioned=True),
    Migration("VACUUM FULL $"),
]
POSTGRESQL_CHANGING = [
    *CHANGING,
    Migration("@ ADD c text DEFAULT 'en'; @ ALTER c DROP DEFAULT", ADDED),
    Migration("CREATE SEQUENCE $_numbers; @ ADD c text DEFAULT 'INV-' || nextval('$_numbers')", ADDED),
    Migration("@ ADD c int GENERATED ALWAYS AS IDENTITY", ADDED),
    Migration("@ ALTER n TYPE int USING n * 100", is_partitioned=True),
    Migration("@ ALTER s TYPE text USING upper(s)"),
    Migration("@ ALTER n TYPE bigint USING n * 10000000000"),
    Migration("ALTER TYPE $_mood RENAME VALUE 'ok' TO 'fine'"),
    Migration("ALTER TYPE $_pair ADD ATTRIBUTE c int", has_composite=True),
    Migration("ALTER TYPE $_pair DROP ATTRIBUTE a", has_composite=True),
    Migration("@ DETACH PARTITION $_low", is_partitioned=True),
    Migration("TRUNCATE $_low", is_partitioned=True),
    Migration("CREATE TABLE $_next (LIKE $ INCLUDING ALL); INSERT INTO $_next SELECT * FROM $ WHERE id > 3; "
              "BEGIN; DROP TABLE $; ALTER TABLE $_next RENAME TO ~; COMMIT"),
]
POSTGRESQL_MOVING = [Migration("@ ALTER id TYPE bigint", moves_keys=True), Migration("@ ALTER id SET DEFAULT 7", moves_keys=True)]
MYSQL_HARMLESS = [
    *HARMLESS,
    Migration("@ MODIFY s text, MODIFY n bigint FIRST, MODIFY required int; UPDATE $ SET required = NULL WHERE id < 9", "n s e required"),
    Migration("@ MODIFY e enum('ok', 'new', 'sad'); UPDATE $ SET e = 'new' WHERE id < 9"),
    Migration("@ CONVERT TO CHARACTER SET utf8mb4 COLLATE utf8mb4_bin, COMMENT 'c', ENGINE = InnoDB; @ FORCE"),
    Migration("@ REORGANIZE PARTITION low, high INTO (PARTITION whole VALUES LESS THAN MAXVALUE); @ REMOVE PARTITIONING", is_partitioned=True),
]
MYSQL_CHANGING = [
    *CHANGING,
    Migration("@ ADD c int NOT NULL AFTER id; @ ALTER c SET DEFAULT 4", ADDED),
    Migration("@ ADD c int AS (n + 1) STORED", ADDED),
    Migration("@ ADD c int DEFAULT (id * 2)", ADDED),
    Migration("SET sql_mode = ''; @ MODIFY n tinyint, MODIFY s varchar(2); SET sql_mode = DEFAULT"),
    Migration("@ MODIFY e enum('SAD', 'OK')"),
    Migration("@ CHANGE n required int, CHANGE required n int", "n s e required"),
    Migration("@ DROP PARTITION low", is_partitioned=True),
    Migration("@ TRUNCATE PARTITION low", is_partitioned=True),
    Migration("CREATE TABLE $_next LIKE $; INSERT INTO $_next SELECT * FROM $ WHERE id > 3; RENAME TABLE $ TO $_last, $_next TO $"),
]
MYSQL_MOVING = [Migration("@ MODIFY id bigint", moves_keys=True), Migration("@ ALTER id SET DEFAULT 7", moves_keys=True)]


def dropped_partition(is_postgres: bool) -> Migration:
    return Migration("DROP TABLE $_low" if is_postgres else "@ DROP PARTITION low", is_partitioned=True)


class MigratedTable:
    """A table that the sink creates, with one migration between writes."""

    def __init__(self, name: str, migration: Migration, is_harmless: bool, is_postgres: bool, numbers: random.Random) -> None:
        self.name = name
        self.migration = migration
        self.is_harmless = is_harmless
        self.is_postgres = is_postgres
        self.key = numbers.choice(["id", "part, id"])
        self.deleted = numbers.sample(range(ROWS), ROWS // 4)

    def named(self, sql: str) -> str:
        return sql.replace("@", "ALTER TABLE $").replace("$", f"origin.{self.name}").replace("~", self.name)

    def create(self) -> str:
        mood = "enum('sad', 'ok')"
        before, after = "", ""
        if self.is_postgres:
            before, mood = f"CREATE TYPE $_mood AS {mood}; ", "$_mood"
        if self.migration.is_partitioned and self.is_postgres:
            after = "PARTITION BY RANGE (id); CREATE TABLE $_low PARTITION OF $ FOR VALUES FROM (0) TO (4); CREATE TABLE $_high PARTITION OF $ DEFAULT"
        elif self.migration.is_partitioned:
            after = "PARTITION BY RANGE (id) (PARTITION low VALUES LESS THAN (4), PARTITION high VALUES LESS THAN MAXVALUE)"

        columns = f"id int, part int NOT NULL, version int, required int NOT NULL DEFAULT 0, n int, s varchar(20), e {mood}, PRIMARY KEY ({self.key})"
        rows = ", ".join(f"({key}, {key % 3}, 0, 1, {key * 50}, 'row {key}', '{('sad', 'ok')[key % 2]}')" for key in range(ROWS))
        composite = "; CREATE TYPE $_pair AS (a int, b int); @ ADD pair $_pair; UPDATE $ SET pair = ROW(id, n)" if self.migration.has_composite else ""
        return self.named(f"{before}CREATE TABLE $ ({columns}) {after}; INSERT INTO $ VALUES {rows}{composite}")

    def change(self, numbers: random.Random) -> str:
        """A concurrent writer's change of one row. It spares the rows that show whether the migration is repaired."""
        key = numbers.randrange(50, 54)
        update = f"UPDATE $ SET version = version + 1 WHERE id = {numbers.choice([key, numbers.randrange(ROWS // 2, ROWS)])}"
        return self.named(numbers.choice([update, f"DELETE FROM $ WHERE id = {key}", f"INSERT INTO $ (id, part, version) VALUES ({key}, 0, 0)"]))

    def migrate(self) -> str:
        """Some rows change before and after the migration. The others show whether it is repaired."""
        update = f"UPDATE $ SET version = version + 1 WHERE id >= {0 if self.migration.moves_keys else ROWS // 2}"
        delete = f"DELETE FROM $ WHERE id IN ({', '.join(map(str, self.deleted))})"
        insert = "INSERT INTO $ (id, part, version, n) VALUES (100, 0, 0, 1)"
        return self.named(f"{update}; {self.migration.sql}; {update}; {delete}; {insert}")

    def selection(self, is_migrated: bool) -> Selection:
        text = "{}::text" if self.is_postgres else "CONCAT({})"
        columns = {name: text.format(name) for name in ["part", "version", *(self.migration if is_migrated else NOTHING).columns.split()]}
        if self.migration.has_composite:
            # Events have the bytes of the value's text.
            columns["pair"] = "encode(pair::text::bytea, 'escape')"
        return Selection(self.name, columns, history=self.migration.sql if is_migrated and self.migration != NOTHING else "")


def migrated_tables(plan: Plan, numbers: random.Random) -> list[MigratedTable]:
    """Consecutive seeds take consecutive migrations, so four seeds have all of them."""
    def share(migrations: list[Migration]) -> list[Migration]:
        count = -(-len(migrations) // 4)
        # Every fourth seed starts one place later, so that each migration meets each converter.
        first = (plan.seed * count + plan.seed // 4) % len(migrations)
        return list(itertools.islice(itertools.cycle(migrations), first, first + count))

    postgresql, mysql = (POSTGRESQL_HARMLESS, POSTGRESQL_CHANGING, POSTGRESQL_MOVING), (MYSQL_HARMLESS, MYSQL_CHANGING, MYSQL_MOVING)
    harmless, changing, moving = postgresql if plan.is_postgres else mysql
    tables = [*((Feature.HARMLESS, f"harmless{index}", it) for index, it in enumerate(share(harmless))),
              *((Feature.REWRITES, f"changed{index}", it) for index, it in enumerate(share(changing))),
              # The settings alternate with each seed, so these alternate with every second one.
              (Feature.KEYS, "moved", moving[plan.seed // 2 % len(moving)]),
              (Feature.TRUNCATE, "truncated", TRUNCATE), (Feature.COMPACTION, "compacted", NOTHING)]
    return [MigratedTable(name, migration, migration in [NOTHING, *harmless], plan.is_postgres, numbers)
            for feature, name, migration in tables if feature in plan.features]
