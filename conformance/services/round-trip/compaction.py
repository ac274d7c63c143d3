"""Compacted topics, which lose records of the sink's backlog before it reads them."""
import subprocess

from harness.results import must
from migrations import MigratedTable
from plan import Feature
from replica import Replica

# `compacted` has no migration, and shows that the cleaner has run. The others combine compaction with DDL.
TABLES = ("compacted", "existing", "harmless1", "changed0", "moved")
SETTINGS = ("cleanup.policy=compact", "segment.ms=500", "min.cleanable.dirty.ratio=0")


def create_topics(replica: Replica, partitions: dict[str, int]) -> None:
    """Creates the topics that do not have the broker's defaults."""
    compacted = TABLES if Feature.COMPACTION in replica.plan.features else ()
    for name in {*compacted, *partitions}:
        if f"origin.{name}" in replica.pipeline.tables:
            settings = [word for setting in (SETTINGS if name in compacted else ["cleanup.policy=delete"]) for word in ("--config", setting)]
            replica.servers.kafka_topics("--create", "--topic", replica.pipeline.topic(f"origin.{name}"), "--partitions", str(partitions.get(name, 1)), *settings)

    # Compaction can leave only the marker for an unchanged TOAST value, which a source writes only on request.
    if compacted and replica.plan.is_postgres and not replica.plan.follows_guide:
        replica.sql("ALTER TABLE origin.existing REPLICA IDENTITY FULL")


def lone_tombstones(replica: Replica, topic: str) -> int:
    """The number of keys whose only record is a tombstone, or the null payload that ExtractNewRecordState leaves in JSON, as in Debezium."""
    command = ["kcat", "-C", "-b", replica.servers.bootstrap, "-t", topic, "-e", "-q", "-X", "fetch.wait.max.ms=10", "-f", "%S %k<value>%s<end>"]
    deletes: dict[bytes, list[bool]] = {}
    for record in subprocess.check_output(command, timeout=replica.patience_s).split(b"<end>")[:-1]:
        size, key = record.partition(b"<value>")[0].split(b" ", 1)
        deletes.setdefault(key, []).append(size == b"-1" or record.endswith(b'"payload":null}'))
    return list(deletes.values()).count([True])


def await_compaction(replica: Replica, tables: list[MigratedTable]) -> None:
    """Returns when the delete events of `compacted` are gone."""
    [witness] = [table for table in tables if table.name == "compacted"]

    def check() -> None:
        # Only an append closes a segment, and the cleaner leaves the open one alone.
        replica.sql(*(table.named("UPDATE $ SET version = version + 1 WHERE id = 100") for table in tables if table.name in TABLES))
        count = lone_tombstones(replica, replica.pipeline.topic("origin.compacted"))
        must(count >= len(witness.deleted), f"only {count} delete events are compacted")
    replica.eventually(check)
