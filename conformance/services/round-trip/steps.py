"""The steps of one seed."""
import contextlib
import time

import agreement
import compaction
import coverage_migrations
from deployment import Deployment
from expiry import Expiry
from harness.results import must
from migrations import NOTHING, MigratedTable, migrated_tables
from plan import Feature
from polling import polled_standby
from replica import Replica
from takeover import freeze_and_take_over
from workload import NARROW
from writers import concurrent_writers

# The table whose topic gets more partitions, which moves its keys.
GROWN = "origin.harmless0"


class RoundTrip:
    def __init__(self, replica: Replica) -> None:
        self.replica = replica
        self.features, self.pipeline, self.workload = replica.plan.features, replica.pipeline, replica.workload
        self.migrated = migrated_tables(replica.plan, replica.numbers)
        self.frozen = MigratedTable("frozen", NOTHING, True, replica.plan.is_postgres, replica.numbers)
        self.expiry, self.deployment = Expiry(replica), Deployment(replica)
        self.grows_topic = {Feature.KEYS, Feature.HARMLESS} <= self.features

    def run(self) -> None:
        steps = [(self.create, True), (self.take_snapshot, True), (self.survive_faults, self.features & {Feature.FAULTS, Feature.STANDBY}),
                 (self.widen_column, Feature.WIDENING in self.features), (self.migrate_with_backlog, True), (self.repair, True),
                 (self.deployment.deploy, Feature.DEPLOYMENT in self.features), (self.expiry.expire, Feature.EXPIRY in self.features),
                 (self.take_over, Feature.FROZEN in self.features), (self.lose_coverage, Feature.COVERAGE in self.features),
                 (self.verify, Feature.VERIFY in self.features)]
        for step in (step for step, is_wanted in steps if is_wanted):
            try:
                step()
            except Exception as error:
                raise RuntimeError(f"{step.__name__}: {error}") from error

    def create(self) -> None:
        replica = self.replica
        replica.sql(*self.workload.create())
        for table in [*self.migrated, self.frozen] if Feature.FROZEN in self.features else self.migrated:
            replica.sql(table.create())
            replica.add(table.selection(is_migrated=False))
        if Feature.COVERAGE in self.features:
            replica.sql(coverage_migrations.CREATE)
            replica.add(coverage_migrations.COVERED)
        if Feature.EXPIRY in self.features:
            self.expiry.create()
        if Feature.DEPLOYMENT in self.features:
            self.deployment.create()
        compaction.create_topics(replica, partitions={"moved": 6})
        replica.change(60)

    def take_snapshot(self) -> None:
        replica = self.replica
        with concurrent_writers(replica, self.migrated):
            self.pipeline.start()
            replica.change(20)
            # The kill comes before, during or after the snapshot, whose offset may not be stored yet.
            if Feature.FAULTS in self.features and replica.numbers.random() < 0.3:
                time.sleep(replica.numbers.uniform(0, 1))
                self.kill_worker()
            replica.await_captured()
        replica.await_equal()

    def kill_worker(self) -> None:
        self.pipeline.worker.kill()
        self.replica.change(10)
        self.pipeline.start()

    def restart_database(self) -> None:
        self.replica.session.close()
        self.replica.servers.restart_database()

    def survive_faults(self) -> None:
        replica = self.replica
        faults = replica.numbers.choices([self.kill_worker, self.restart_database], [3, 1], k=2 if Feature.FAULTS in self.features else 0)
        with polled_standby(replica) if Feature.STANDBY in self.features else contextlib.nullcontext() as polling:
            with concurrent_writers(replica, self.migrated):
                for fault in faults:
                    replica.change(20)
                    replica.sql(self.workload.add_column())
                    replica.change(20)
                    with polling.late_commits() if polling else contextlib.nullcontext():
                        fault()
                replica.await_captured()

            if not polling:
                return replica.await_equal()
            polling.add_column()
            with polling.late_commits():
                replica.change(10)

    def widen_column(self) -> None:
        # The sink writes one row to each table before and after the change of type, so the statements have the same text.
        self.replica.await_markers()
        self.replica.sql(*self.workload.widen_column(NARROW[0]), self.workload.respell_keys())
        self.replica.await_equal()

    def migrate_with_backlog(self) -> None:
        """The source or the sink has a backlog with the changes from both sides of each migration."""
        replica, pipeline = self.replica, self.pipeline
        compacts = Feature.COMPACTION in self.features
        held = pipeline.sink if compacts else replica.numbers.choice([pipeline.source, pipeline.sink])
        if compacts:
            # A paused consumer could fetch records before they are compacted.
            pipeline.worker.stop_connector(held)
        else:
            pipeline.pause(held)
        if self.grows_topic:
            replica.servers.kafka_topics("--alter", "--topic", pipeline.topic(GROWN), "--partitions", "3")

        with concurrent_writers(replica, self.migrated):
            if Feature.WIDENING in self.features:
                replica.sql(*self.workload.widen_column(NARROW[1]))
            replica.change(80)
            replica.sql(self.workload.respell_keys())
            for table in self.migrated:
                replica.sql(table.migrate())
                replica.others[table.name] = table.selection(is_migrated=True)

            if held == pipeline.sink:
                replica.await_captured()
            if compacts:
                compaction.await_compaction(replica, self.migrated)
            pipeline.resume(held)
            replica.eventually(self.check_reported_gaps)

    def check_reported_gaps(self) -> None:
        """Each migration that changes rows or keys has a gap, and no other has one."""
        pipeline = self.pipeline
        reported = {gap["subject"] for name in (pipeline.source, pipeline.sink) for gap in pipeline.gaps(name)
                    if (gap["kind"], gap["state"]) != ("partial-key", "ACKNOWLEDGED")}
        must(not self.grows_topic or pipeline.topic(GROWN) in reported, "no gap after partitions were added")

        # ExtractNewRecordState drops a truncate event.
        truncates = self.replica.plan.has_truncate_events and not self.features & {Feature.UNWRAP_SOURCE, Feature.UNWRAP_SINK}
        for table in self.migrated:
            is_expected = not table.is_harmless and not (table.name == "truncated" and truncates)
            subjects = {f"origin.{table.name}"} if is_expected else {f"origin.{table.name}", f"copy.{table.name}"}
            if table.name == "truncated":
                subjects.add(pipeline.topic("origin.truncated"))
            must(bool(subjects & reported) == is_expected, f"{'no' if is_expected else 'a'} gap after {table.migration.sql}")

    def repair(self) -> None:
        replica = self.replica
        if Feature.VERIFY in self.features and not replica.plan.follows_guide:
            agreement.check_before_repairs(replica)
        with concurrent_writers(replica, self.migrated):
            replica.eventually(lambda: self.pipeline.require_no_open_gap([self.pipeline.source]))
        if replica.plan.has_truncate_events and {Feature.TRUNCATE, Feature.UNWRAP_SINK} <= self.features:
            self.delete_truncated_rows()
        replica.await_equal()
        self.check_reported_gaps()

    def delete_truncated_rows(self) -> None:
        """Follows the remedy for a truncate event that the sink's transform has dropped."""
        replica, pipeline = self.replica, self.pipeline
        replica.await_captured()
        replica.eventually(lambda: must(replica.sql("SELECT 1 FROM copy.truncated WHERE id = 100"), "the sink has not passed the truncate event"))
        if Feature.VERIFY in self.features:
            agreement.must_agree(replica, [agreement.verify(replica, pipeline.sink)])
        pipeline.prune("copy.truncated", "--force")
        pipeline.command("acknowledge", pipeline.sink, *(gap["id"] for gap in pipeline.open_gaps(pipeline.sink) if gap["kind"] == "truncated"))

    def take_over(self) -> None:
        freeze_and_take_over(self.replica, self.frozen)

    def lose_coverage(self) -> None:
        coverage_migrations.migrate(self.replica)

    def verify(self) -> None:
        agreement.check_equal_and_damaged(self.replica)
