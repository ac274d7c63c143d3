"""A seed's source tables and their copy, with the operations that all steps share."""
import contextlib
import random
import re
from collections.abc import Callable

from comparison import Difference, Selection, differences, summary
from harness.results import eventually, must
from harness.session import Session, StatementError
from pipeline import Pipeline
from plan import Plan
from servers import Servers
from workload import RESPELLED, Workload

# The errors of a transaction that has lost against a concurrent writer.
CONFLICT = re.compile("deadlock|duplicate (key|entry)|already moved to another partition", re.IGNORECASE)


class Replica:
    def __init__(self, plan: Plan, servers: Servers, patience_s: float) -> None:
        self.plan, self.servers, self.patience_s = plan, servers, patience_s
        self.numbers = random.Random(plan.seed)
        self.workload = Workload(self.numbers, plan.is_postgres, "protobuf" in plan.converter)
        self.pipeline = Pipeline(plan, servers, patience_s)
        self.pipeline.tables += [f"origin.{selection.table}" for selection in self.workload.selections()]
        self.session = Session(servers.database)
        self.sql = self.session.run
        # The compared tables beside those of the workload, by name.
        self.others = {RESPELLED.table: RESPELLED}

    def close(self) -> None:
        self.session.close()
        self.pipeline.worker.close()

    def add(self, selection: Selection) -> None:
        """Has a table captured, copied and compared."""
        self.pipeline.tables.append(f"{selection.origin}.{selection.table}")
        self.others[selection.table] = selection

    def selections(self) -> list[Selection]:
        return [*self.workload.selections(), *self.others.values()]

    def change(self, count: int) -> None:
        """Runs this many transactions of the workload, and changes the tree."""
        for _ in range(count):
            try:
                self.sql(*self.workload.change())
            except StatementError as error:
                must(CONFLICT.search(str(error)), str(error))
        self.sql(*(self.workload.change_tree() for _ in range(count // 5)))

    def flush_log(self) -> None:
        """Commits an empty transaction. On an idle PostgreSQL server, each barrier of a verification waits two seconds for WAL that no commit flushes."""
        if self.plan.is_postgres:
            self.sql("SELECT txid_current()")

    def eventually(self, attempt: Callable[[], object]) -> None:
        def checked() -> None:
            self.flush_log()
            self.pipeline.must_not_have_failed()
            attempt()
        eventually(checked, self.patience_s, every=0.4)

    def differences(self, selections: list[Selection]) -> list[Difference]:
        return [it for selection in selections for it in differences(self.session, selection, selection.read(self.session, selection.origin))]

    def await_captured(self) -> None:
        """Returns when the source has passed all earlier changes. It does not need the sink, because another one writes `respelled`."""
        self.sql(self.workload.respell_keys())
        self.eventually(lambda: must(not self.differences([RESPELLED]), "the source has not caught up"))

    def await_markers(self) -> None:
        inserts, query = self.workload.markers()
        self.sql(*inserts)
        self.eventually(lambda: must(len(found := self.sql(query)) == len(inserts), f"only these tables have their newest row: {found}"))

    def await_equal(self) -> None:
        """Waits until no gap is open and every cell of the copy equals the source's. No writer may be running."""
        self.await_markers()
        expected = [(selection, selection.read(self.session, selection.origin)) for selection in self.selections()]
        suspects = expected

        def compare() -> None:
            nonlocal suspects
            self.pipeline.require_no_open_gap([self.pipeline.source, self.pipeline.sink])
            # While a table differs, only that one is read again. The last pass reads all.
            for tables in [suspects] if suspects is expected else [suspects, expected]:
                wrong = [it for selection, rows in tables for it in differences(self.session, selection, rows)]
                suspects = [(selection, rows) for selection, rows in tables if any(it.selection is selection for it in wrong)]
                must(not wrong, f"the copy differs: {summary(wrong)}")
        self.eventually(compare)

    def diagnosis(self) -> list[str]:
        """What is known after a failure, which may have left a server unreachable."""
        lines = []
        for selection in self.selections():
            with contextlib.suppress(AssertionError):
                lines += [f"differs: {summary(wrong)}"] if (wrong := self.differences([selection])) else []
        try:
            return lines + self.pipeline.diagnosis()
        except (AssertionError, OSError) as error:
            return [*lines, f"the worker does not respond: {error}", *self.pipeline.worker.said().splitlines()[-15:]]
