"""See `run`."""
import argparse
import contextlib
import random
import signal
import sys
from pathlib import Path
from typing import Any

import verification
from harness import binlog
from harness.broker import Broker
from harness.connect import JSON_CONVERTER, Worker
from harness.databases import PostgreSQL
from harness.results import Checks, Failed, eventually, must
from harness.services import Services
from migrations import migrated_tables
from promotion import promote, shut_down
from source import source_config
from workload import NARROW, Workload

PATIENCE_S = 240
CONVERTERS = [JSON_CONVERTER, "io.confluent.connect.avro.AvroConverter", "io.confluent.connect.json.JsonSchemaConverter",
              "io.confluent.connect.protobuf.ProtobufConverter"]


class Postgres(PostgreSQL):
    def __init__(self, programs: Path | None) -> None:
        super().__init__()
        self.programs = programs

    def program(self, path: str) -> str:
        return str(self.programs / path) if self.programs else super().program(path)


class RoundTrip:
    def __init__(self, seed: int, database: Postgres | binlog.Server, bootstrap: str, registry: str, work: Path) -> None:
        self.name = f"seed{seed}"
        self.database = database
        self.bootstrap = bootstrap
        self.numbers = random.Random(seed)
        converter = CONVERTERS[seed % len(CONVERTERS)]
        self.workload = Workload(self.numbers, isinstance(database, Postgres), "protobuf" in converter)
        self.migrated = migrated_tables(seed, self.workload.is_postgres, self.numbers)
        self.is_migrated = False
        self.grown_topic = f"{self.name}.origin.harmless0"
        # Half of the seeds have the guides' settings. The others have the defaults, and an operator who runs the repairs.
        self.follows_guide = (seed + seed // len(CONVERTERS)) % 2 == 0
        (work / self.name).mkdir()
        self.worker = Worker("headwater", bootstrap, work / self.name, self.name, connectors=[])
        options = {".replace.null.with.default": "false"}
        if converter != JSON_CONVERTER:
            options = {".schema.registry.url": registry, ".ignore.default.for.nullables": "true", ".optional.for.nullables": "true"}
        common = {f"{part}.converter{name}": value for part in ("key", "value") for name, value in {"": converter, **options}.items()}
        tables = [f"origin.{table.name}" for table in self.workload.tables] + [f"origin.{table.name}" for table in self.migrated] + ["origin.tree"]
        settings = {**common, "table.include.list": ",".join([*tables, "origin.respelled"])}
        if self.follows_guide:
            settings |= {"gaps.auto.repair": "true", "skipped.operations": "none"}
        if isinstance(database, Postgres):
            if self.follows_guide:
                settings["publication.autocreate.mode"] = "filtered"
            source = source_config(database, self.name, {**settings, "publication.name": self.name, "status.update.interval.ms": "1000"})
            url = f"jdbc:postgresql://127.0.0.1:{database.port}/postgres?user=postgres"
        else:
            source = binlog.source_config(database, bootstrap, self.name, {**settings, "include.schema.changes": "false", "bigint.unsigned.handling.mode": "precise"})
            url = f"jdbc:mysql://127.0.0.1:{database.port}/test?user=root&useSSL=false"
        sink = {**common, "connector.class": "io.debezium.connector.jdbc.JdbcSinkConnector", "connection.url": url, "insert.mode": "upsert",
                "topics": ",".join(f"{self.name}.{table}" for table in tables), "collection.name.format": "copy.${source.table}",
                "primary.key.mode": "record_key", "delete.enabled": "true", "truncate.enabled": "true", "schema.evolution": "basic",
                "consumer.override.group.instance.id": "sink", "consumer.override.metadata.max.age.ms": "500"}
        # A changed key is captured as a delete and an insert. Only a sink that ignores deletes gets successive upserts of keys that differ in case.
        upserts = {**sink, "topics": f"{self.name}.origin.respelled", "delete.enabled": "false"}
        self.connectors = {f"{self.name}-source": source, f"{self.name}-sink": sink, f"{self.name}-upserts": upserts}

    def sql(self, *statements: str) -> list[list[str]]:
        session = "SET synchronous_commit = off" if self.workload.is_postgres else "SET NAMES utf8mb4, time_zone = '+00:00'"
        return self.database.sql(";\n".join([session, *statements]))

    def start(self) -> None:
        self.worker.start()
        for name, config in self.connectors.items():
            self.worker.put(name, config)

    def kill_worker(self) -> None:
        self.worker.kill()
        self.sql(*self.workload.changes(10))
        self.start()

    def restart_database(self) -> None:
        if isinstance(self.database, Postgres):
            shut_down(self.database)
            promote(self.database)
        else:
            self.database.stop()
            self.database.start()

    def gaps(self) -> list[dict[str, Any]]:
        return list(self.worker.request("GET", f"/connectors/{self.name}-source/gaps")["gaps"])

    def require_no_open_gap(self) -> None:
        """With the default settings, this follows the printed remedy of each gap."""
        gaps = [gap for gap in self.gaps() if gap["state"] in ("OPEN", "REPAIRING")]
        # Not an AssertionError, which `eventually` would retry.
        if any(gap["repair_error"] for gap in gaps):
            raise RuntimeError(f"a repair has failed: {gaps}")

        # The truncated table has lost most of its rows, so its remedy is a forced repair.
        for options in [], ["--force"]:
            ids = [gap["id"] for gap in gaps if gap["state"] == "OPEN" and (gap["kind"] == "truncated") == bool(options)]
            if ids and not self.follows_guide:
                verification.headwater("connectors", "repair", f"{self.name}-source", *ids, *options, "--no-wait", "--url", self.worker.url)
        must(not gaps, f"these gaps are open: {gaps}")

    def check_reported_gaps(self) -> None:
        """Each migration that changes rows or keys has a gap, and no other has one. TRUNCATE has an event with the guides' settings."""
        reported = {gap["subject"] for gap in self.gaps()}
        must(self.grown_topic in reported, f"no gap after partitions were added: {self.gaps()}")
        for table in self.migrated:
            is_expected = not table.is_harmless and not (table.name == "truncated" and self.follows_guide)
            must((f"origin.{table.name}" in reported) == is_expected, f"{'no' if is_expected else 'a'} gap after {table.migration.sql}: {self.gaps()}")

    def pause(self, name: str) -> None:
        self.worker.request("PUT", f"/connectors/{name}/pause")
        eventually(lambda: must(self.worker.task(name)["state"] == "PAUSED", f"{name} is not paused"), PATIENCE_S)

    def await_equal(self) -> None:
        def cells(schema: str) -> dict[tuple[str, str], str]:
            queries = self.workload.cells(schema) + "".join(table.cells(schema) for table in self.migrated if self.is_migrated)
            return {(column, key): value for column, key, value in self.sql(queries)}

        def compare() -> None:
            for name in self.connectors:
                self.worker.must_not_have_failed(name)
            self.require_no_open_gap()
            found = cells("copy")
            wrong = {place[0]: f"id {place[1]} has {found.get(place)!s:.60} for {expected.get(place)!s:.60}"
                     for place in found | expected if found.get(place) != expected.get(place)}
            must(not wrong, str(wrong))
        self.sql(*self.workload.markers())
        expected = cells("origin")
        eventually(compare, PATIENCE_S, every=0.5)

    def run(self, verifies: bool) -> None:
        workload = self.workload
        self.sql(*workload.create(), *(table.create() for table in self.migrated), *workload.changes(60))
        created = verification.headwater("kafka-topics", "--bootstrap-server", self.bootstrap, "--create", "--topic", f"{self.name}.origin.moved", "--partitions", "6")
        must(created.returncode == 0, created.stderr)
        with self.worker:
            self.start()
            self.sql(*workload.changes(20))
            self.await_equal()
            for fault in self.numbers.choices([self.kill_worker, self.restart_database], [3, 1], k=2):
                self.sql(*workload.changes(20), workload.add_column(), *workload.changes(20))
                fault()
            # Records that are repeated after a fault can violate a foreign key, so the tree changes only after the last one.
            self.sql(*(workload.grow_tree() for _ in range(20)))
            self.await_equal()
            # The sink writes one row to each table before and after the change of type, so the statements have the same text.
            self.await_equal()
            self.sql(*workload.widen_column(NARROW[0]), workload.respell_keys())
            self.await_equal()
            paused = self.numbers.choice([f"{self.name}-source", f"{self.name}-sink"])
            self.pause(paused)
            grown = verification.headwater("kafka-topics", "--bootstrap-server", self.bootstrap, "--alter", "--topic", self.grown_topic, "--partitions", "3")
            must(grown.returncode == 0, grown.stderr)
            self.sql(*workload.widen_column(NARROW[1]), *workload.changes(80), *(workload.prune_tree() for _ in range(6)), workload.respell_keys())
            self.sql(*(table.migrate() for table in self.migrated))
            self.is_migrated = True
            # A sink's backlog then has the records from both sides of each migration.
            if paused.endswith("sink"):
                eventually(self.check_reported_gaps, PATIENCE_S)
            self.worker.request("PUT", f"/connectors/{paused}/resume")
            eventually(self.check_reported_gaps, PATIENCE_S)
            self.await_equal()
            self.check_reported_gaps()
            if verifies:
                self.verify()

    def verify(self) -> None:
        # The source also captures `tree` and `respelled`, and this sink also writes `tree`.
        for name, others in (f"{self.name}-source", 2), (f"{self.name}-sink", 1):
            report = verification.verify(self.worker, name)
            counts = report["destinations"].values()
            must(len(counts) == len(self.workload.tables) + len(self.migrated) + others and sum(it["equal"] for it in counts) == report["rows_read"], f"{name}: {report}")


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("work", type=Path)
    parser.add_argument("server", choices=["postgresql", *binlog.SERVERS])
    parser.add_argument("--from", dest="first", type=int, default=0)
    parser.add_argument("--seeds", type=int, default=len(CONVERTERS))
    parser.add_argument("--programs", type=Path)
    parser.add_argument("--verify", action="store_true")
    parser.add_argument("--planted", action="store_true")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))
    checks = Checks()
    broker = Broker("headwater", str(options.work / "broker"), settings=["group.initial.rebalance.delay.ms=0"])
    database: Postgres | binlog.Server = Postgres(options.programs) if options.server == "postgresql" else binlog.SERVERS[options.server]()
    with database, contextlib.ExitStack() as ends:
        ends.callback(broker.kill)
        broker.start()
        registry = ends.enter_context(contextlib.closing(Services("registry", broker.bootstrap, options.work)))
        registry.start()
        eventually(lambda: must(registry.request("PUT", "/config", {"compatibility": "NONE"})[0] == 200, "the registry is not ready"), PATIENCE_S)
        for seed in range(options.first, options.first + options.seeds):
            with contextlib.suppress(Failed):
                checks.check(f"{options.server}-seed-{seed}", RoundTrip(seed, database, broker.bootstrap, registry.url, options.work).run, options.verify)
            if isinstance(database, Postgres):
                eventually(lambda: database.sql("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots"), PATIENCE_S)
                database.sql(f"DROP PUBLICATION IF EXISTS seed{seed}")
        if options.planted:
            with contextlib.suppress(Failed):
                verification.run(checks, database, broker.bootstrap, registry.url, options.work)
    return min(checks.failed, 1)


if __name__ == "__main__":
    sys.exit(main())
