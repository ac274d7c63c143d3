"""What the repair of a gap may do to the database, the topics and their consumers. Each case has a schema of its own."""
import contextlib
import dataclasses
import json
import random
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from captured_schema import CapturedSchema
from defaults import CASES as DEFAULT_CASES
from destinations import CASES as DESTINATION_CASES
from destinations import prune, remove
from harness.connect import JSON_CONVERTER, Worker
from harness.results import Checks, Failed, must
from harness.session import Session
from pipeline import MANUAL_REPAIRS, topic_creation
from servers import Postgres, Servers
from verification import verify

SCHEMALESS = {"value.converter": JSON_CONVERTER, "value.converter.schemas.enable": "false"}
THREE_PARTITIONS = topic_creation({"default.partitions": "3"})
# With this setting, the connector treats MySQL like a server without GTIDs.
WITHOUT_GTIDS = {"gtid.ignore.on.recovery": "true"}


def lose_log(schema: CapturedSchema, *statements: str) -> None:
    """Stops the source, and runs statements whose changes it can never read."""
    schema.worker.stop_connector(schema.name)
    if schema.is_postgres:
        schema.drop_slot()
    schema.sql(*statements)
    if schema.is_postgres:
        return

    def purge() -> None:
        newest = schema.sql("SHOW BINARY LOGS")[-1][0]
        must(len(schema.sql(f"PURGE BINARY LOGS TO '{newest}'", "SHOW BINARY LOGS")) == 1, "an old log is still in use")
    schema.sql("FLUSH BINARY LOGS")
    schema.eventually(purge)


def reset_offsets(schema: CapturedSchema) -> None:
    schema.worker.stop_connector(schema.name)
    schema.worker.request("DELETE", f"/connectors/{schema.name}/offsets")
    schema.worker.request("PUT", f"/connectors/{schema.name}/resume")


def reconfigure(schema: CapturedSchema, settings: dict[str, str]) -> None:
    """No later change is read with the former settings."""
    schema.worker.stop_connector(schema.name)
    schema.worker.request("PATCH", f"/connectors/{schema.name}/config", settings)
    schema.worker.request("PUT", f"/connectors/{schema.name}/resume")


def locks(schema: CapturedSchema) -> None:
    """A repair that waits for one table holds no lock on another, and takes no global lock."""
    for table in "accounts", "invoices":
        schema.create(table, 40)
    schema.capture({"snapshot.mode": "when_needed"} | ({} if schema.is_postgres else WITHOUT_GTIDS) | MANUAL_REPAIRS)
    schema.copy("accounts", "invoices")
    lose_log(schema, *(f"DELETE FROM $.{table} WHERE id IN (15, 16); INSERT INTO $.{table} VALUES (99, 0)" for table in ("accounts", "invoices")))
    schema.worker.request("PUT", f"/connectors/{schema.name}/resume")
    schema.eventually(lambda: must(schema.sql("SELECT 1 FROM $_copy.invoices WHERE id = 99"), "the new snapshot is incomplete"))

    flushes, lock, limit = "SHOW GLOBAL STATUS LIKE 'Com_flush'", "LOCK TABLES $.invoices WRITE", "SET lock_wait_timeout = 10"
    waiting = "SELECT 1 FROM information_schema.processlist WHERE state LIKE 'Waiting for % lock'"
    if schema.is_postgres:
        flushes, lock, limit = "SELECT 0", "BEGIN; LOCK $.invoices", "SET lock_timeout = '10s'"
        waiting = "SELECT 1 FROM pg_locks WHERE NOT granted"
    earlier_flushes = schema.sql(flushes)

    with Session(schema.servers.database) as migration:
        schema.sql(lock, session=migration)
        schema.command("repair", schema.await_gap("lost-log", "OPEN")["id"], "--no-wait")
        schema.eventually(lambda: must(schema.sql(waiting) or f"Cannot read {schema.name}.invoices" in schema.worker.said(), "the repair does not wait"))
        schema.sql(limit, "ALTER TABLE $.accounts ADD note int", "UPDATE $.accounts SET note = 1 WHERE id = 0")

    schema.await_gap("lost-log", "REPAIRED")
    schema.await_equal("accounts", "invoices")
    must(schema.sql(flushes) == earlier_flushes, "the repair has taken the global read lock")


def archive(schema: CapturedSchema) -> None:
    """An acknowledged archive survives the forced repair of another table, and later repairs of its own."""
    schema.create("events", 60, is_partitioned=True)
    schema.create("scratch", 5)
    schema.capture(MANUAL_REPAIRS)
    schema.copy("events", "scratch")
    schema.drop_partition("events", "p0")
    schema.command("acknowledge", schema.await_gap("missed-changes", "OPEN")["id"])

    schema.sql("TRUNCATE $.scratch")
    output = schema.command("repair", schema.await_gap("truncated", "OPEN")["id"], "--force")
    schema.await_equal("scratch")
    must(len(schema.events("events")) == 60, "the repair of scratch has written to events")
    must(f"5 deletes to {schema.topic('scratch')}" in output, output)

    schema.drop_partition("events", "p1")
    schema.command("repair", schema.await_gap("missed-changes", "OPEN")["id"], "--no-wait")
    gap = schema.await_gap("missed-changes", "OPEN", "keeps 20 rows")
    must(len(schema.events("events")) == 60, "the archive is deleted")
    must("It is an archive" in prune(schema, "--force", code=1), "a prune would remove the archive")
    schema.command("repair", gap["id"], "--force", "--no-wait")
    schema.await_equal("events")


def unpublished(schema: CapturedSchema) -> None:
    """Only a forced repair publishes rows that snapshot.mode=no_data has left out."""
    schema.create("events", 30, is_partitioned=True)
    schema.create("orders", 30)
    schema.capture({"snapshot.mode": "no_data"})
    schema.sql("INSERT INTO $.events VALUES (99, 0)", "INSERT INTO $.orders VALUES (99, 0)", "ALTER TABLE $.orders ADD c int NOT NULL DEFAULT 1")
    schema.await_gap("altered", "REPAIRED")
    schema.drop_partition("events", "p0")
    gap = schema.await_gap("missed-changes", "OPEN", "no record of 20 rows")
    must(len(schema.events("events")) == 1, "old rows of events are published")

    schema.command("repair", gap["id"], "--force", "--no-wait")
    schema.await_gap("missed-changes", "REPAIRED")
    schema.must_add_up("events")
    orders = [(event["op"], event["after"].get("c")) for event in schema.events("orders")]
    must(orders == [("c", None), ("u", 1)], f"orders has the events {orders}")


def moved(schema: CapturedSchema) -> None:
    """The repair of moved keys ends while a writer changes one row after another, and replaces no newer value."""
    def write() -> None:
        numbers = random.Random(0)
        with Session(schema.servers.database) as session:
            while not stop.wait(0.1):
                schema.sql(f"UPDATE $.items SET n = n + 1 WHERE id = {numbers.randrange(600)}", session=session)

    schema.create("items", 600)
    schema.capture(THREE_PARTITIONS | {"incremental.snapshot.chunk.size": "100"} | ({} if schema.is_postgres else WITHOUT_GTIDS))
    schema.copy("items")

    stop = threading.Event()
    with ThreadPoolExecutor() as pool, contextlib.ExitStack() as ends:
        ends.callback(pool.submit(write).result)
        ends.callback(stop.set)
        schema.sql("ALTER TABLE $.items ALTER id SET DEFAULT 7", "DELETE FROM $.items WHERE id < 9")
        schema.await_gap("keys-moved", "REPAIRED")

    schema.await_equal("items")
    verify(schema.worker, schema.name)


def expired(schema: CapturedSchema) -> None:
    """A topic that has lost records keeps the gap open, whose remedy makes the copy equal."""
    schema.create("events", 40, is_partitioned=True)
    schema.capture(topic_creation({"default.cleanup.policy": "delete"}))
    schema.copy("events")
    schema.servers.expire_records(schema.topic("events"), 30)

    schema.drop_partition("events", "p0")
    gap = schema.await_gap("missed-changes", "OPEN", "has lost records")
    must("repeated or deleted 20 rows" in schema.command("status"), "the status does not say that rows were repeated")

    must('{"id":"9"}' in prune(schema), "the extra rows are not shown")
    schema.command("repair", gap["id"], code=1)
    must(remove(schema) == [{"id": str(key), "n": str(key + 10)} for key in range(10)], "the removed rows are not saved")
    schema.command("repair", gap["id"])
    schema.await_equal("events")


def resets(schema: CapturedSchema) -> None:
    """A reset of the offsets loses no delete, whether or not the task has failed and advised it."""
    schema.create("items", 32)
    schema.capture()
    schema.copy("items")
    must(not schema.gaps(), "the first start has a gap")

    lose_log(schema, "DELETE FROM $.items WHERE id < 3")
    schema.worker.request("PUT", f"/connectors/{schema.name}/resume")
    schema.eventually(lambda: must("reset the" in schema.worker.task(schema.name).get("trace", "").lower(), "the task does not advise a reset"))
    schema.await_gap("lost-log", "REPAIRING")
    reset_offsets(schema)
    schema.await_equal("items")
    schema.await_gap("lost-log", "REPAIRED")

    gaps, checks = schema.gaps(), schema.worker.said().count("a check has ended")
    lose_log(schema, "UPDATE $.items SET n = 0")
    reset_offsets(schema)
    schema.eventually(lambda: must(schema.worker.said().count("a check has ended") > checks, "the new snapshot is not checked"))
    schema.await_equal("items")
    must(schema.gaps() == gaps, f"a new snapshot that has missed no delete is a gap: {schema.gaps()}")

    lose_log(schema, "DELETE FROM $.items WHERE id < 6")
    reset_offsets(schema)
    schema.await_equal("items")


def sums(schema: CapturedSchema) -> None:
    """A consumer that adds and subtracts stays right through a new column, a dropped partition, and TRUNCATE in a compacted topic."""
    schema.create("events", 48, is_partitioned=True)
    schema.capture(SCHEMALESS)
    schema.eventually(lambda: schema.must_add_up("events"))

    schema.sql("ALTER TABLE $.events ADD c int DEFAULT 1", "INSERT INTO $.events (id, n) VALUES (99, 0)")
    schema.await_gap("altered", "REPAIRED")
    schema.must_add_up("events")
    must(sum(event["after"].get("c", 0) for event in schema.events("events")) == 49, "a row has its new value twice or not at all")

    schema.drop_partition("events", "p0")
    schema.await_gap("missed-changes", "REPAIRED")
    schema.must_add_up("events")

    schema.sql("TRUNCATE $.events")
    schema.await_gap("unsent-truncate", "REPAIRED")
    schema.must_add_up("events")
    must("adds and subtracts" not in schema.command("status"), "an exact repair has a warning")


def reloaded(schema: CapturedSchema) -> None:
    """The deletes of a TRUNCATE precede the rows that are loaded again. Without automatic repairs they cannot, and the gap says so."""
    def reload(*rows: str) -> None:
        schema.sql("BEGIN", *(f"TRUNCATE $.items; INSERT INTO $.items (id, n) VALUES {it}" for it in rows), "COMMIT")

    def must_be_exact() -> None:
        schema.await_equal("items")
        schema.await_gap("unsent-truncate", "REPAIRED")
        schema.must_add_up("items")
        must("adds and subtracts" not in schema.command("status"), "an exact repair has a warning")

    schema.create("items", 5)
    schema.capture(THREE_PARTITIONS)
    schema.copy("items")
    reload("(0, 0), (1, 11), (9, 9)")
    must_be_exact()
    must("wrote 5 deletes" in str(schema.gaps()), str(schema.gaps()))

    # One batch has rows and their truncation, and the table has another definition by then.
    schema.worker.request("PUT", f"/connectors/{schema.name}/pause")
    schema.eventually(lambda: must(schema.worker.task(schema.name)["state"] == "PAUSED", "the source is not paused"))
    reload("(0, 1), (2, 2)", "(0, 2), (1, 3)")
    schema.sql("ALTER TABLE $.items ADD note int", "INSERT INTO $.items VALUES (7, 7, 7)")
    schema.worker.request("PUT", f"/connectors/{schema.name}/resume")
    must_be_exact()

    reconfigure(schema, MANUAL_REPAIRS | {"skipped.operations": "none"})
    reload("(0, 5), (1, 5)")
    schema.command("repair", schema.await_gap("unsent-truncate", "OPEN")["id"], "--no-wait")
    summary = schema.await_gap("unsent-truncate", "REPAIRED")["repair_summary"]
    must("repeated or deleted 2 rows" in summary, summary)
    schema.await_equal("items")


def swapped(schema: CapturedSchema) -> None:
    """A table that replaces another gets updates and deletes. On PostgreSQL its rows arrive even if a guard stops the repair."""
    def swap(rows: int) -> None:
        fill = f"INSERT INTO $.t_new SELECT id, 2 * n FROM $.items WHERE id < {rows}"
        if schema.is_postgres:
            schema.sql("BEGIN; CREATE TABLE $.t_new (LIKE $.items INCLUDING ALL)", fill, "DROP TABLE $.items; ALTER TABLE $.t_new RENAME TO items; COMMIT")
        else:
            schema.sql("CREATE TABLE $.t_new LIKE $.items", fill, "RENAME TABLE $.items TO $.t_old, $.t_new TO $.items", "DROP TABLE $.t_old")

    schema.create("items", 9)
    schema.capture()
    schema.copy("items")
    swap(7)
    summary = schema.await_gap("missed-changes", "REPAIRED")["repair_summary"]
    must(summary == f"The repair wrote 0 reads, 7 updates and 2 deletes to {schema.topic('items')}.", summary)
    schema.must_add_up("items")

    # This setting says that the copy may be an archive.
    schema.capture({"skipped.operations": "t", "gaps.auto.repair": "true"})
    swap(2)
    gap = schema.await_gap("missed-changes", "OPEN", "more keys would be deleted")
    written = [event["op"] for event in schema.events("items")[18:]]
    must(written == ["u", "u"] * schema.is_postgres, f"the guarded repair wrote {written}")
    schema.command("repair", gap["id"], "--force", "--no-wait")
    schema.await_equal("items")
    schema.must_add_up("items")
    if not schema.is_postgres:
        return

    twin = schema.worker.request("GET", f"/connectors/{schema.name}/config") | {"name": "twin", "slot.name": "twin"}
    schema.worker.request("POST", "/connectors", {"name": "twin", "config": twin, "initial_state": "STOPPED"})
    swap(2)
    schema.await_gap("missed-changes", "OPEN", "same topic.prefix")
    schema.await_equal("items")
    schema.worker.request("DELETE", "/connectors/twin")


def recaptured(schema: CapturedSchema) -> None:
    """A table that returns to the list gets only its differences, and a new one a snapshot."""
    for table in "items", "others", "news":
        schema.create(table, 9)
    schema.capture({"table.include.list": rf"{schema.name}\.(items|others)"})
    schema.copy("items", "others")

    reconfigure(schema, {"table.include.list": rf"{schema.name}\.others"})
    schema.sql("UPDATE $.items SET n = 0 WHERE id < 2", "DELETE FROM $.items WHERE id = 8", "INSERT INTO $.others VALUES (99, 0)")
    schema.await_equal("others")

    reconfigure(schema, {"table.include.list": rf"{schema.name}\.[a-z]+"})
    schema.await_equal("items")
    schema.eventually(lambda: must({gap["state"] for gap in schema.gaps()} == {"REPAIRED"}, f"gaps are open: {schema.gaps()}"))
    for table in "items", "news":
        schema.must_add_up(table)


def overtaken(schema: CapturedSchema) -> None:
    """The repeated delete of a moved key reaches a sink that has restored the row, and is subtracted only once."""
    schema.create("items", 20)
    if schema.is_postgres:
        schema.sql("ALTER TABLE $.items REPLICA IDENTITY FULL")
    schema.capture(THREE_PARTITIONS | MANUAL_REPAIRS)
    schema.copy("items")
    schema.sql("ALTER TABLE $.items ALTER id SET DEFAULT 7", "DELETE FROM $.items WHERE id < 9")
    schema.await_equal("items")

    # A sink with a backlog can apply a key's former partition last.
    places = {(partition, json.loads(key)["payload"]["id"]) for partition, key in (it.split(" ", 1) for it in schema.servers.read(schema.topic("items"), "%p %k"))}
    moved_keys = [key for key, count in Counter(key for _, key in places).items() if count > 1]
    must(moved_keys, "no deleted key has moved")
    schema.sql(*(f"INSERT INTO $_copy.items VALUES ({key}, 0)" for key in moved_keys))

    schema.command("repair", schema.await_gap("keys-moved", "OPEN")["id"], "--no-wait")
    summary = schema.await_gap("keys-moved", "REPAIRED")["repair_summary"]
    schema.await_equal("items")
    schema.must_add_up("items")
    must("adds and subtracts" not in summary, summary)


def miscounted(schema: CapturedSchema) -> None:
    """Events between a migration and its repair subtract rows that the topic never had, and the gap counts them."""
    schema.create("items", 20)
    if schema.is_postgres:
        schema.sql("ALTER TABLE $.items REPLICA IDENTITY FULL")
    schema.capture(SCHEMALESS | MANUAL_REPAIRS)
    schema.eventually(lambda: schema.must_add_up("items"))

    schema.sql("UPDATE $.items SET n = 50 WHERE id < 9", "ALTER TABLE $.items ADD c int DEFAULT 1",
               "UPDATE $.items SET n = 60 WHERE id IN (1, 2)", "DELETE FROM $.items WHERE id = 3")
    schema.eventually(lambda: schema.must_add_up("items"))
    schema.command("repair", schema.await_gap("altered", "OPEN")["id"], "--no-wait")
    summary = schema.await_gap("altered", "REPAIRED")["repair_summary"]
    must("updated, repeated or deleted 3 rows" in summary, summary)


def extended(schema: CapturedSchema) -> None:
    """The records from before a key gained a column do not make a later repair repeat all rows."""
    schema.create("items", 5)
    schema.capture()
    former_key = "CONSTRAINT items_pkey" if schema.is_postgres else "PRIMARY KEY"
    schema.sql(f"ALTER TABLE $.items ADD tenant int NOT NULL DEFAULT 1, DROP {former_key}, ADD PRIMARY KEY (tenant, id)",
               "INSERT INTO $.items VALUES (5, 0, 1)")
    schema.command("acknowledge", schema.await_gap("keys-moved", "OPEN", "could not compare")["id"])
    schema.await_gap("altered", "REPAIRED")

    def operations() -> list[str]:
        return [event["op"] for event in schema.events("items") if "c" in event["after"]]

    schema.sql("ALTER TABLE $.items ADD c int DEFAULT 1", "INSERT INTO $.items VALUES (6, 0, 1, 1)")
    schema.eventually(lambda: must(len(operations()) >= 7, "the rows lack their new values"))
    schema.await_gap("altered", "REPAIRED")
    must(sorted(operations()) == ["c"] + 6 * ["u"], f"the new column has the events {operations()}")


def batches(schema: CapturedSchema) -> None:
    """A repair that needs several batches writes each row once."""
    schema.create("items", 60)
    schema.capture(SCHEMALESS)
    schema.eventually(lambda: schema.must_add_up("items"))

    long_text = "text DEFAULT repeat('x', 300000)" if schema.is_postgres else "mediumtext AS (repeat('x', 300000 + n)) STORED"
    schema.sql(f"ALTER TABLE $.items ADD c {long_text}")
    summary = schema.await_gap("altered", "REPAIRED").get("repair_summary", "")
    must("60 updates" in summary, summary)
    schema.must_add_up("items")


def unordered(schema: CapturedSchema) -> None:
    """A large table without a unique key keeps its gap, which names the command that repairs it. Other tables are repaired."""
    schema.create("others", 9)
    schema.sql("CREATE TABLE $.items (id int NOT NULL, n int)", "INSERT INTO $.items VALUES (99, 0)")
    if schema.is_postgres:
        schema.sql("ALTER TABLE $.items REPLICA IDENTITY FULL")
    schema.capture({"message.key.columns": f"{schema.name}.items:id"})
    schema.copy("items", "others")

    lose_log(schema, "DELETE FROM $.others WHERE id = 1", "INSERT INTO $.items VALUES " + ", ".join(f"({key}, 0)" for key in range(20)))
    reset_offsets(schema)
    gap = schema.await_gap("lost-log", "OPEN", f"headwater connectors verify {schema.name} --repair")
    schema.await_equal("others")
    schema.command("verify", "--repair")
    schema.command("acknowledge", gap["id"])
    schema.await_equal("items")


def cancelled(schema: CapturedSchema) -> None:
    """The route of verifications shows and cancels a gap's repair."""
    schema.create("items", 5)
    schema.capture(MANUAL_REPAIRS)
    schema.sql("TRUNCATE $.items")
    gap, path = schema.await_gap("truncated", "OPEN"), f"/connectors/{schema.name}/verification"

    with Session(schema.servers.database) as migration:
        schema.sql("BEGIN; LOCK $.items" if schema.is_postgres else "LOCK TABLES $.items WRITE", session=migration)
        schema.command("repair", gap["id"], "--force", "--no-wait")
        schema.eventually(lambda: must(schema.worker.request("GET", path)["state"] == "RUNNING", "the repair is not shown"))
        schema.command("verify", "--cancel")
        schema.await_gap("truncated", "OPEN", "cancelled")

    schema.command("repair", gap["id"], "--force")
    report = schema.worker.request("GET", path)
    must((report["state"], report["repair"], report["destinations"][schema.topic("items")]["repaired"]) == ("COMPLETED", True, 5), str(report))


def kept(schema: CapturedSchema) -> None:
    """The rows that an acknowledged lost log has left survive the repair of a later gap."""
    schema.create("events", 60, is_partitioned=True)
    schema.capture(MANUAL_REPAIRS)
    schema.copy("events")
    lose_log(schema, "DELETE FROM $.events WHERE id >= 55")
    reset_offsets(schema)
    schema.command("acknowledge", schema.await_gap("lost-log", "OPEN")["id"])

    schema.drop_partition("events", "p0")
    must("keeps 15 rows" in schema.command("repair", schema.await_gap("missed-changes", "OPEN")["id"], code=1), "the archive is not named")
    must(all(event["op"] != "d" for event in schema.events("events")), "the archive is deleted")


def relocated(schema: CapturedSchema) -> None:
    """A source that moves to another server with equal names deletes none of the former server's rows, with its offset or without."""
    database = schema.servers.database
    schema.create("items", 5)
    schema.capture({"snapshot.mode": "when_needed"})
    schema.copy("items")
    if not isinstance(database, Postgres):
        return

    for first, keeps_offset in (100, True), (200, False):
        with Postgres(database.programs) as other:
            moved = CapturedSchema(schema.name, dataclasses.replace(schema.servers, database=other), schema.worker, schema.patience_s)
            with moved.session, contextlib.ExitStack() as ends:
                ends.callback(schema.worker.stop_connector, schema.name)
                moved.create("items", first // 5)
                moved.sql(f"UPDATE $.items SET id = id + {first}")
                if not keeps_offset:
                    offsets = schema.worker.request("GET", f"/connectors/{schema.name}/offsets")["offsets"]
                    schema.worker.request("PATCH", f"/connectors/{schema.name}/offsets", {"offsets": [it | {"offset": None} for it in offsets]})
                    schema.command("repair", "--no-wait")

                schema.worker.request("PATCH", f"/connectors/{schema.name}/config", {"database.port": str(other.port)})
                schema.worker.request("PUT", f"/connectors/{schema.name}/resume")
                moved.await_gap("lost-log", "OPEN", "do not prove")
                must(all(event["op"] != "d" for event in schema.events("items")), "the former server's rows are deleted")


def rekeyed(schema: CapturedSchema) -> None:
    """After a key has moved, compaction keeps each row under its present key, and no record of a row that is deleted later."""
    def compacted() -> list[tuple[int, str]]:
        last = {(partition, key): size for partition, size, key in (line.split(" ", 2) for line in schema.servers.read(topic, "%p %S %k"))}
        keys = [json.loads(key) for (_, key), size in last.items() if size != "-1"]
        return sorted((key["payload"]["id"], key["schema"]["fields"][0]["type"]) for key in keys)

    def under_both_keys(first: int) -> list[tuple[int, str]]:
        return [(key, width) for key in range(first, 20) for width in ("int32", "int64")]

    topic = schema.topic("items")
    schema.create("items", 20)
    if schema.is_postgres:
        schema.sql("ALTER TABLE $.items REPLICA IDENTITY FULL")
    schema.capture(THREE_PARTITIONS | {"topic.creation.default.delete.retention.ms": "2000"})
    schema.copy("items")

    schema.sql(f"ALTER TABLE $.items {'ALTER id TYPE' if schema.is_postgres else 'MODIFY id'} bigint")
    schema.await_gap("keys-moved", "REPAIRED")
    must(compacted() == under_both_keys(0), f"equal rows have not moved: {compacted()}")

    schema.sql("DELETE FROM $.items WHERE id < 10")
    schema.eventually(lambda: must(compacted() == under_both_keys(10), f"compaction would keep {compacted()}"))
    schema.await_gap("former-keys", "REPAIRED")
    schema.await_equal("items")
    schema.must_add_up("items")


CASES = {case.__name__: case for case in (locks, archive, unpublished, moved, expired, resets, sums, batches, unordered, cancelled, kept, relocated, rekeyed,
                                          reloaded, swapped, recaptured, overtaken, miscounted, extended, *DESTINATION_CASES, *DEFAULT_CASES)}


def run(checks: Checks, servers: Servers, names: list[str], patience_s: float) -> None:
    with Worker("headwater", servers.bootstrap, servers.work, "repairs", connectors=[]) as worker:
        worker.start()
        for name in names or CASES:
            with contextlib.closing(CapturedSchema(f"case_{name}", servers, worker, patience_s)) as schema:
                try:
                    checks.check(f"repair-{name}", CASES[name], schema)
                except Failed:
                    print("".join(f"  {line[:500]}\n" for line in worker.said().splitlines()[-8:]), end="", flush=True)
