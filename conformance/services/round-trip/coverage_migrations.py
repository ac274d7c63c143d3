"""Migrations after which changes of a listed table have no events. The running source must report them, and its remedy must work."""
import dataclasses
from dataclasses import dataclass

import agreement
from comparison import Selection, summary
from harness.results import must
from plan import BLOCK, Feature, Plan, drawn_features
from replica import Replica

COVERED = Selection("covered", {"parent": "parent", "version": "version"})
# Row 0 is the parent of the rows 1 to 3.
CREATE = ("CREATE TABLE origin.covered (id int PRIMARY KEY, parent int, version int); INSERT INTO origin.covered VALUES "
          + ", ".join(f"({key}, {0 if 1 <= key <= 3 else 'NULL'}, 0)" for key in range(12)))
RENAME = "ALTER TABLE origin.covered RENAME TO {}"
VIEW = "; CREATE VIEW origin.covered AS SELECT * FROM origin.uncovered"


@dataclass(frozen=True)
class CoverageMigration:
    sql: str
    # The table's name afterwards.
    table: str | None
    # Whether the application goes on using the old name.
    keeps_name: bool = False


DROP = CoverageMigration("DROP TABLE origin.covered", None)
CASCADE = CoverageMigration("ALTER TABLE origin.covered ADD FOREIGN KEY (parent) REFERENCES origin.covered (id) ON DELETE CASCADE", "origin.covered", True)
POSTGRESQL = [CoverageMigration(RENAME.format("uncovered") + VIEW, "origin.uncovered", True),
              CoverageMigration("ALTER TABLE origin.covered SET SCHEMA archive", "archive.covered"),
              CoverageMigration(RENAME.format("uncovered"), "origin.uncovered"), DROP]
MYSQL = [CASCADE, CoverageMigration(RENAME.format("origin.uncovered") + VIEW, "origin.uncovered", True),
         CoverageMigration("RENAME TABLE origin.covered TO archive.covered", "archive.covered"), DROP]


def chosen(plan: Plan) -> CoverageMigration:
    """The seeds that have this feature take the migrations in turn. Each round starts one place later, so that each migration meets each setting."""
    migrations = POSTGRESQL if plan.is_postgres else MYSQL
    turn = sum(Feature.COVERAGE in drawn_features(seed) for seed in range(plan.seed - plan.seed % (2 * BLOCK), plan.seed))
    return migrations[(turn + plan.seed // (2 * BLOCK)) % len(migrations)]


def migrate(replica: Replica) -> None:
    migration = chosen(replica.plan)
    replica.sql(migration.sql)
    if migration.keeps_name:
        replica.others["covered"] = dataclasses.replace(COVERED, history=migration.sql)
    else:
        del replica.others["covered"]
    if table := "origin.covered" if migration.keeps_name else migration.table:
        replica.sql(f"UPDATE {table} SET version = 1 WHERE id > 8", f"DELETE FROM {table} WHERE id = 0", f"INSERT INTO {table} VALUES (100, NULL, 0)")

    replica.await_markers()
    if migration == CASCADE:
        repair_cascade(replica)
    else:
        follow_table(replica, migration)
    replica.await_equal()


def await_report(replica: Replica, is_gap: bool) -> None:
    pipeline = replica.pipeline

    def check() -> None:
        gaps = [gap["subject"] for gap in pipeline.open_gaps(pipeline.source)]
        is_reported = "origin.covered" in gaps if is_gap else "origin.covered cascades" in str(pipeline.worker.task(pipeline.source).get("warnings"))
        if not is_reported:
            wrong = replica.differences([replica.others["covered"]]) if "covered" in replica.others else []
            raise AssertionError(f"the source does not report {chosen(replica.plan).sql}. The copy differs: {summary(wrong)}")
    replica.eventually(check)


def repair_cascade(replica: Replica) -> None:
    if replica.sql("SHOW VARIABLES LIKE 'innodb_native_foreign_keys'"):
        # From MySQL 9.6 on, the binary log has the rows of a cascade.
        return

    await_report(replica, is_gap=False)
    if Feature.VERIFY in replica.plan.features:
        replica.eventually(lambda: must(replica.sql("SELECT 1 FROM copy.covered WHERE id = 100"), "the sink has not caught up"))
        agreement.must_agree(replica, [agreement.verify(replica, replica.pipeline.source)])
    replica.pipeline.command("verify", replica.pipeline.source, "--repair")


def follow_table(replica: Replica, migration: CoverageMigration) -> None:
    """Lists the table under its new name, and acknowledges the gap of the old one."""
    pipeline = replica.pipeline
    await_report(replica, is_gap=True)
    if Feature.VERIFY in replica.plan.features:
        report = agreement.verify(replica, pipeline.source)
        must(report["omissions"] and "origin.covered" in str(report["notes"]), f"verify omits origin.covered silently: {report['notes']}")

    [gap] = [gap["id"] for gap in pipeline.open_gaps(pipeline.source) if gap["subject"] == "origin.covered"]
    pipeline.tables.remove("origin.covered")
    replica.others.pop("covered", None)
    replica.sql("DROP TABLE copy.covered")
    if migration.table:
        schema, name = migration.table.split(".")
        replica.add(dataclasses.replace(COVERED, table=name, origin=schema, history=migration.sql))
    pipeline.apply(pipeline.sink, pipeline.source)
    pipeline.command("acknowledge", pipeline.source, gap)
