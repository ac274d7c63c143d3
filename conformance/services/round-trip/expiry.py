"""Records that expire before a repair, and tombstones that expire before the sink reads them. The printed remedies must make the copy equal."""
import random

from harness.connect import JSON_CONVERTER
from harness.results import must
from migrations import NOTHING, ROWS, MigratedTable, dropped_partition
from plan import Feature
from replica import Replica

SHORT_LIVED = "cleanup.policy=compact,segment.ms=200,min.cleanable.dirty.ratio=0,min.compaction.lag.ms=0,delete.retention.ms=100"


class Expiry:
    def __init__(self, replica: Replica) -> None:
        self.replica, self.pipeline, self.servers = replica, replica.pipeline, replica.servers
        is_postgres, self.numbers = replica.plan.is_postgres, random.Random(f"expiry {replica.plan.seed}")
        self.expired = MigratedTable("expired", dropped_partition(is_postgres), False, is_postgres, self.numbers)
        self.outlived = MigratedTable("outlived", NOTHING, True, is_postgres, self.numbers)

    def create(self) -> None:
        for table, policy in (self.expired, "delete"), (self.outlived, "compact"):
            self.replica.sql(table.create())
            self.replica.add(table.selection(is_migrated=False))
            self.servers.kafka_topics("--create", "--topic", self.topic(table), "--config", f"cleanup.policy={policy}")

    def topic(self, table: MigratedTable) -> str:
        return self.pipeline.topic(f"origin.{table.name}")

    def expire(self) -> None:
        plan = self.replica.plan
        self.expire_records()
        # In JSON, ExtractNewRecordState writes a null payload in place of each tombstone.
        if not (plan.converter == JSON_CONVERTER and Feature.UNWRAP_SOURCE in plan.features):
            self.expire_tombstones()

    def expire_records(self) -> None:
        replica, pipeline = self.replica, self.pipeline

        def is_committed() -> None:
            offsets = pipeline.worker.request("GET", f"/connectors/{pipeline.sink}/offsets")["offsets"]
            must(any(it["partition"]["kafka_topic"] == topic and it["offset"]["kafka_offset"] >= ROWS for it in offsets), f"{topic} is not committed")
        topic = self.topic(self.expired)
        replica.eventually(is_committed)
        self.servers.expire_records(topic, self.numbers.randint(1, ROWS))
        replica.sql(self.expired.migrate())

        def has_remedy() -> None:
            gaps = pipeline.open_gaps(pipeline.source)
            must(gaps, "no gap is open, although the topic cannot prove the deletes")
            if not replica.plan.follows_guide and gaps[0]["state"] == "OPEN" and not gaps[0]["repair_error"]:
                pipeline.command("repair", pipeline.source, "--no-wait")
            must("connectors prune" in (gaps[0]["repair_error"] or ""), f"the gap has no remedy: {gaps}")
        replica.eventually(has_remedy)

        pipeline.prune("copy.expired")
        pipeline.command("repair", pipeline.source, "--no-wait")
        replica.await_equal()

    def expire_tombstones(self) -> None:
        replica, pipeline, topic = self.replica, self.pipeline, self.topic(self.outlived)
        pipeline.worker.stop_connector(pipeline.sink)
        replica.sql(self.outlived.migrate())
        replica.eventually(lambda: must(self.servers.read(topic, "%S").count("-1") >= len(self.outlived.deleted), "the tombstones are not written"))
        self.servers.configure_topic(topic, SHORT_LIVED)

        def have_expired() -> None:
            # Only an append closes a segment.
            replica.sql(self.outlived.named("UPDATE $ SET version = version + 1 WHERE id = 100"))
            must("-1" not in self.servers.read(topic, "%S"), "the tombstones have not expired")
        replica.eventually(have_expired)
        pipeline.resume(pipeline.sink)

        def has_remedy() -> None:
            must(f"connectors prune {pipeline.sink}" in str(pipeline.open_gaps(pipeline.sink)), "the sink has missed deletes silently")
            must({it.verdict for it in replica.differences([replica.others["outlived"]])} == {"extra"}, "the sink has not caught up")
        replica.eventually(has_remedy)

        self.servers.configure_topic(topic, "delete.retention.ms=86400000")
        pipeline.prune("copy.outlived")
        replica.await_equal()
