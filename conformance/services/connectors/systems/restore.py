"""An index, a bucket, a replication slot and a `claim_offset` table are ahead of the backup from which the cluster is restored.

Payments 0 to 9 are in the backup, 10 to 19 are lost with the cluster, and 20 to 24 get the offsets of lost ones.
`$EXAMPLES` has the program `balances`.
"""
import contextlib
import json
import os
from pathlib import Path

from fixture import PLAIN_JSON, Connect, must_match
from harness.cluster import output_of
from harness.databases import PostgreSQL
from harness.paths import CONFORMANCE, HEADWATER
from harness.processes import Process
from harness.results import eventually, must, wait_for

from systems.aws_tools import CREDENTIALS
from systems.s3 import FORMATS, MinIO
from systems.search import OpenSearch, Sink

INSTALL = ("minio", "aws_python", "opensearch", "postgresql")
SAVED, LOST, NEW = range(10), range(10, 20), range(20, 25)
TIMEOUT_S = 240
EXAMPLES = Path(os.environ.get("EXAMPLES") or Path(os.environ.get("CARGO_TARGET_DIR", CONFORMANCE.parent / "target"), "checked/examples"))


def payment(number: int) -> dict[str, object]:
    return {"account": "ann", "cents": number}


class Platform:
    def __init__(self, connect: Connect) -> None:
        self.connect = connect
        connect.worker_settings |= {"offset.flush.interval.ms": 500, "consumer.session.timeout.ms": 10_000}
        self.database = connect.cleanup.enter_context(PostgreSQL())
        self.store = connect.cleanup.enter_context(MinIO())
        self.index = Sink(connect, connect.cleanup.enter_context(OpenSearch()), "payments", {})
        self.balances = connect.cleanup.enter_context(contextlib.closing(Process(connect.directory / "balances.log")))
        self.store.client("create", "backup")
        self.database.sql("CREATE TABLE payments (id int PRIMARY KEY)")
        self.create_bucket_sink("before")
        self.create_source({})

    def create_bucket_sink(self, topics_dir: str) -> None:
        self.connect.worker.put("bucket", {"connector.class": "io.confluent.connect.s3.S3SinkConnector", "topics": "payments", "flush.size": "5",
                                           "store.kafka.keys": "false", "store.kafka.headers": "false",
                                           "format.class": FORMATS["json"], **self.store.settings(topics_dir), **CREDENTIALS, **PLAIN_JSON})

    def create_source(self, settings: dict[str, str]) -> None:
        self.connect.worker.put("slot", {"connector.class": "io.debezium.connector.postgresql.PostgresConnector", "plugin.name": "pgoutput",
                                         "database.hostname": "127.0.0.1", "database.port": str(self.database.port), "database.user": "postgres",
                                         "database.password": "", "database.dbname": "postgres", "topic.prefix": "shop",
                                         "table.include.list": "public.payments", **PLAIN_JSON, **settings})

    def command(self, *words: object) -> str:
        return output_of([HEADWATER, *map(str, words), "--bootstrap-server", self.connect.broker.bootstrap])

    def start_balances(self) -> None:
        self.balances.spawn([str(EXAMPLES / "balances")], {"BOOTSTRAP_SERVERS": self.connect.broker.bootstrap,
                                                           "DATABASE_URL": f"postgres://postgres@127.0.0.1:{self.database.port}/postgres"})

    def pay(self, numbers: range) -> None:
        self.index.send(*(("ann", payment(number)) for number in numbers))
        self.database.sql(f"INSERT INTO payments SELECT generate_series({numbers[0]}, {numbers[-1]})")

    def must_book(self, end: int) -> None:
        self.start_balances()
        expected = [[str(sum(range(end)))]]
        eventually(lambda: must((found := self.database.sql("SELECT cents FROM balances")) == expected, f"the balance is {found}"), TIMEOUT_S, every=1)
        self.balances.stop()

    def must_capture(self, end: int) -> None:
        reader = self.connect.reader("shop.public.payments")
        self.connect.until(lambda: must_match((str(json.loads(it.value())["after"]["id"]) for it in reader.read()), map(str, range(end)), may_repeat=True))

    def must_store(self, topics_dir: str, numbers: range) -> None:
        def stored() -> None:
            found = [row["cents"] for _, row in self.store.client("read", f"backup/{topics_dir}/payments")]
            must(sorted(it for it in found if it >= numbers.start) == list(numbers), f"the bucket has {found}")
        eventually(stored, TIMEOUT_S, every=2)

    def must_fail(self, connector: str, remedy: str) -> None:
        self.connect.until(lambda: must((task := self.connect.worker.task(connector))["state"] == "FAILED" and remedy in task["trace"], str(task)))

    def deliver(self, numbers: range) -> None:
        self.pay(numbers)
        self.must_book(numbers.stop)
        self.must_capture(numbers.stop)
        self.index.must_have({"ann": payment(numbers[-1])})
        self.must_store("before", numbers)

    def survive_disaster(self) -> None:
        backup = self.connect.directory / "backup"
        self.deliver(SAVED)
        self.command("backup", backup)
        [[lsn]] = self.database.sql("SELECT pg_current_wal_lsn()")
        self.deliver(LOST)
        wait_for(lambda: self.database.sql(f"SELECT 1 FROM pg_replication_slots WHERE confirmed_flush_lsn > '{lsn}'"), TIMEOUT_S, "the slot is not ahead", every=1)
        self.connect.worker.stop()
        self.command("kafka-topics", "--delete", "--topic", "_?[^_].*")
        self.command("restore", backup, "--execute")
        self.connect.worker.start()
        self.pay(NEW)

    def continue_bucket(self) -> None:
        self.must_fail("bucket", "topics.dir")
        self.create_bucket_sink("after")
        self.must_store("after", NEW)
        self.must_store("before", range(LOST.stop))

    def continue_slot(self) -> None:
        self.must_fail("slot", "when_needed")
        self.create_source({"snapshot.mode": "when_needed"})
        self.must_capture(NEW.stop)

    def continue_claims(self) -> None:
        self.start_balances()
        self.balances.wait()
        must("delete the rows of 'payments@id'" in self.balances.said(), "the error has no remedy")
        self.database.sql(f"""UPDATE consumed_offsets SET last_offset = least(last_offset, {SAVED.stop} - 1) WHERE topic = 'payments';
                              DELETE FROM consumed_offsets WHERE topic = 'payments@id'""")
        self.must_book(NEW.stop)


def run(connect: Connect) -> None:
    platform = Platform(connect)
    connect.check("all topics are lost, and restored from an earlier backup", platform.survive_disaster)
    connect.check("a new record replaces a document from a later offset", platform.index.must_have, {"ann": payment(NEW[-1])})
    connect.check("the S3 sink fails, and continues after its remedy", platform.continue_bucket)
    connect.check("the PostgreSQL source fails, and lacks no row after its remedy", platform.continue_slot)
    connect.check("claim_offset fails, and skips no record after its remedy", platform.continue_claims)
