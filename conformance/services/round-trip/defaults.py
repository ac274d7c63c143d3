"""A source that has no setting beside its database and its tables keeps its copies equal, and does not harm the database."""
import json
import re
import subprocess

from captured_schema import CapturedSchema
from harness.connect import JSON_CONVERTER
from harness.results import must
from pipeline import UNWRAP, Config, regex_router, topic_creation, transforms
from verification import headwater

DAY_MS = "86400000"


def own_settings(schema: CapturedSchema, topic: str) -> Config:
    def describe() -> str:
        must(schema.servers.read(topic, "%o"), f"{topic} has no record")
        return headwater("kafka-configs", "--bootstrap-server", schema.servers.bootstrap, "--describe", "--topic", topic).stdout
    schema.eventually(lambda: must(topic in schema.worker.request("GET", f"/connectors/{schema.name}/topics")[schema.name]["topics"], f"{topic} is not used"))
    return dict(re.findall(r"(?m)^  ([\w.]+)=(\S*)", schema.eventually(describe)))


def count_records(schema: CapturedSchema, topic: str) -> int:
    """A topic that does not exist yet has none."""
    try:
        return len(schema.servers.read(topic, "%o"))
    except subprocess.CalledProcessError:
        return 0


def drop_key(schema: CapturedSchema, table: str) -> str:
    return f"ALTER TABLE $.{table} " + (f"REPLICA IDENTITY FULL, DROP CONSTRAINT {table}_pkey" if schema.is_postgres else "DROP PRIMARY KEY")


def retained(schema: CapturedSchema) -> None:
    """The topic of a table with a key keeps every row, and all that the broker would have kept. Other topics have the broker's settings."""
    arguments = "--alter", "--entity-type", "brokers", "--entity-default", "--add-config", f"log.retention.ms={DAY_MS}"
    headwater("kafka-configs", "--bootstrap-server", schema.servers.bootstrap, *arguments).check_returncode()
    for table in "items", "routed", "keyless":
        schema.create(table, 3)
    schema.sql(drop_key(schema, "keyless"), "DELETE FROM $.items")
    schema.capture(transforms(route=regex_router(r"(.*)\.routed", "$1.elsewhere")))

    # The sink has subscribed before the table has its first row.
    schema.worker.put(schema.sink, schema.sink_config("items"))
    group = "--bootstrap-server", schema.servers.bootstrap, "--describe", "--group", f"connect-{schema.sink}", "--state"
    schema.eventually(lambda: must("Stable" in headwater("kafka-consumer-groups", *group).stdout, "the sink has not joined its group"))
    schema.sql("INSERT INTO $.items VALUES (1, 1)")
    schema.await_equal("items")

    found = own_settings(schema, schema.topic("items"))
    must(found == {"cleanup.policy": "compact", "min.compaction.lag.ms": DAY_MS, "delete.retention.ms": "3153600000000"}, f"items has {found}")
    for table in "elsewhere", "keyless":
        must(not (found := own_settings(schema, schema.topic(table))), f"{table} has {found}")

    # A compacted topic refuses a record without a key, which must not stop the other tables.
    schema.sql(drop_key(schema, "items"), "INSERT INTO $.items VALUES (7, 7)", "INSERT INTO $.keyless VALUES (7, 7)")
    schema.eventually(lambda: must(len(schema.events("keyless")) == 4, "the other tables have stopped"))
    must("Changes without a key are skipped" in schema.await_gap("missed-changes", "OPEN")["cause"], str(schema.gaps()))


def unkeyed(schema: CapturedSchema) -> None:
    """A change that its compacted topic cannot hold, and that no repair would write, stops the task until the topic can."""
    schema.create("items", 3)
    schema.capture({"snapshot.mode": "no_data"})
    schema.sql("INSERT INTO $.items VALUES (6, 6)")
    must(own_settings(schema, schema.topic("items"))["cleanup.policy"] == "compact", "the topic is not compacted")
    schema.sql(drop_key(schema, "items"), "INSERT INTO $.items VALUES (7, 7)")

    path = f"/connectors/{schema.name}"
    schema.eventually(lambda: must("cleanup.policy to delete" in str(status := schema.worker.request("GET", f"{path}/status")), str(status)))
    arguments = "--alter", "--topic", schema.topic("items"), "--add-config", "cleanup.policy=delete"
    headwater("kafka-configs", "--bootstrap-server", schema.servers.bootstrap, *arguments).check_returncode()
    schema.worker.request("POST", f"{path}/tasks/0/restart")
    schema.eventually(lambda: must(7 in (event["after"]["id"] for event in schema.events("items")), "the change is lost"))


def chosen(schema: CapturedSchema) -> None:
    """The settings of `topic.creation` keep their meaning, and only a choice of what the topic keeps replaces the default."""
    for table in "items", "brief":
        schema.create(table, 3)
    groups = {"default.partitions": "2", "default.delete.retention.ms": "5000", "groups": "brief",
              "brief.include": ".*brief", "brief.retention.ms": DAY_MS}
    schema.capture(topic_creation(groups))

    found = own_settings(schema, schema.topic("items"))
    must((found["cleanup.policy"], found["delete.retention.ms"]) == ("compact", "5000"), f"items has {found}")
    must((found := own_settings(schema, schema.topic("brief"))) == {"retention.ms": DAY_MS}, f"brief has {found}")


def adopted(schema: CapturedSchema) -> None:
    """A topic that a consumer has created gets the source's settings, unless it has had a record or someone has chosen what it keeps."""
    for table in "items", "brief", "used":
        schema.create(table, 3)
        schema.servers.kafka_topics("--create", "--topic", schema.topic(table), *["--config", f"retention.ms={DAY_MS}"] * (table == "brief"))
    arguments = "--bootstrap-server", schema.servers.bootstrap, "--topic", schema.topic("used"), "--property", "parse.key=true", "--property", "null.marker=NULL"
    headwater("kafka-console-producer", *arguments, stdin=json.dumps({"schema": None, "payload": {"id": 0}}) + "\tNULL\n").check_returncode()
    schema.capture()

    found = [own_settings(schema, schema.topic(table)) for table in ("items", "brief", "used")]
    must(found[0].get("cleanup.policy") == "compact" and found[1:] == [{"retention.ms": DAY_MS}, {}], f"the topics have {found}")


def recreated(schema: CapturedSchema) -> None:
    """The copy of a table that is dropped and created again has only the new rows, whether or not the source looks in between."""
    schema.create("items", 9)
    schema.capture()
    schema.copy("items")
    schema.sql("DROP TABLE $.items; CREATE TABLE $.items (id int PRIMARY KEY, n int); INSERT INTO $.items VALUES (30, 0), (31, 0), (32, 0)")
    schema.await_gap("missed-changes", "REPAIRED")
    schema.await_equal("items")

    schema.sql("DROP TABLE $.items")
    schema.await_gap("missed-changes", "OPEN")
    schema.sql("CREATE TABLE $.items (id int PRIMARY KEY, n int)")
    schema.await_gap("missed-changes", "REPAIRED")
    schema.await_equal("items")
    schema.eventually(lambda: must("matches" not in (status := schema.command("status")), status))
    if schema.is_postgres:
        return

    schema.sql("XA START 'x'; INSERT INTO $.items VALUES (5, 5); XA END 'x'; XA PREPARE 'x'; XA ROLLBACK 'x'")
    schema.eventually(lambda: must("".join(it["op"] for it in schema.events("items")).endswith("cd"), str(schema.gaps())))
    schema.await_equal("items")


def migrated(schema: CapturedSchema) -> None:
    """The copy gets the values that a migration has given to existing rows."""
    schema.create("items", 20)
    schema.capture()
    schema.copy("items")
    schema.sql("ALTER TABLE $.items ADD rate int DEFAULT " + ("random() * 1000" if schema.is_postgres else "7"))
    schema.await_gap("altered", "REPAIRED")
    schema.await_equal("items")


def inherited(schema: CapturedSchema, trial: Config | None = None) -> None:
    """A source that continues the topics of another has its values repaired, but deletes nothing from what may be an archive."""
    schema.create("events", 30, is_partitioned=True)
    schema.create("scratch", 5)
    schema.servers.kafka_topics("--create", "--topic", schema.topic("scratch"))
    earlier = json.dumps({"schema": None, "payload": {"id": 0}})
    arguments = "--bootstrap-server", schema.servers.bootstrap, "--topic", schema.topic("scratch"), "--property", "parse.key=true", "--property", "null.marker=NULL"
    headwater("kafka-console-producer", *arguments, stdin=f"{earlier}\tNULL\n").check_returncode()
    if trial:
        schema.capture(trial)
    schema.capture()
    schema.eventually(lambda: must(len(schema.events("scratch")) == 5, "the snapshot is incomplete"))

    schema.drop_partition("events", "p0")
    schema.sql("TRUNCATE $.scratch", "ALTER TABLE $.events ADD c int DEFAULT 1")
    schema.await_gap("altered", "REPAIRED")
    for kind in "missed-changes", "truncated":
        must(not schema.await_gap(kind, "OPEN")["repair_error"], f"the repair of {kind} was attempted")
    must(all(event["op"] != "d" for table in ("events", "scratch") for event in schema.events(table)), "rows are deleted")


def corrected(schema: CapturedSchema) -> None:
    """A first run with the empty topics of another prefix changes nothing of that."""
    inherited(schema, {"topic.prefix": f"{schema.name}_trial"})


def withheld(schema: CapturedSchema) -> None:
    """A migration does not publish the rows of an added table that were left unread."""
    for table in "items", "added":
        schema.create(table, 3)
    settings = transforms(unwrap=UNWRAP) | {"skipped.operations": "t"}
    schema.capture(settings | {"table.include.list": rf"{schema.name}\.items"})
    schema.eventually(lambda: must(len(schema.events("items")) == 3, "the snapshot is incomplete"))
    schema.capture(settings)
    schema.command("acknowledge", schema.await_gap("unread-rows", "OPEN")["id"])
    schema.sql("INSERT INTO $.added VALUES (7, 7)")
    schema.eventually(lambda: must(schema.events("added"), "the table is not captured"))

    schema.sql("ALTER TABLE $.added ADD c int DEFAULT 1", "INSERT INTO $.added VALUES (8, 8)", "ALTER TABLE $.items ADD c int DEFAULT 1")
    schema.await_gap("altered", "REPAIRED")
    must(schema.await_gap("altered", "OPEN")["subject"] == f"{schema.name}.added", str(schema.gaps()))
    must((ids := [row["id"] for row in schema.events("added")]) == [7, 8], f"the topic has the rows {ids}")


def truncated(schema: CapturedSchema) -> None:
    """A TRUNCATE deletes the rows before the next ones arrive, also in a topic that is not compacted. No consumer gets or awaits its event."""
    schema.create("items", 3)
    schema.servers.kafka_topics("--create", "--topic", schema.topic("items"), "--config", "cleanup.policy=delete")
    schema.capture({"provide.transaction.metadata": "true"})
    schema.copy("items")

    schema.sql("TRUNCATE $.items", "INSERT INTO $.items VALUES (1, 0)")
    schema.await_gap("unsent-truncate", "REPAIRED")
    schema.await_equal("items")
    must((operations := "".join(event["op"] for event in schema.events("items"))) == "rrrdddc", f"the events are {operations}")

    def must_count_only_the_insert() -> None:
        ends = [json.loads(it)["payload"]["event_count"] for it in schema.servers.read(f"{schema.name}.transaction", "%s")]
        must(sum(count or 0 for count in ends) == 1, f"the transactions count {ends} events")
    schema.eventually(must_count_only_the_insert)


def quiet(schema: CapturedSchema) -> None:
    """A TRUNCATE of updated rows is healthy work, whatever the table's replica identity."""
    schema.sql("CREATE TABLE $.items (id int PRIMARY KEY, n int NOT NULL, name varchar(9) NOT NULL, note varchar(9) DEFAULT 'a')",
               "INSERT INTO $.items VALUES (1, 1, 'a', 'b'), (2, 2, 'b', NULL), (3, 3, 'c', NULL), (4, 4, 'd', NULL)")
    schema.capture()
    schema.copy("items")
    schema.sql("UPDATE $.items SET n = n + 5", "UPDATE $.items SET id = 9 WHERE id = 3", "DELETE FROM $.items WHERE id = 4")
    schema.await_equal("items")

    schema.sql("TRUNCATE $.items", "INSERT INTO $.items VALUES (1, 0, 'e', NULL)")
    schema.await_gap("unsent-truncate", "REPAIRED")
    schema.await_equal("items")
    must("adds and subtracts" not in (status := schema.command("status")), status)


def unwrapped(schema: CapturedSchema) -> None:
    """The deletes of a TRUNCATE pass through the source's transforms, and precede the next rows there too."""
    schema.create("items", 3)
    schema.capture(transforms(unwrap=UNWRAP) | {"value.converter": JSON_CONVERTER, "value.converter.schemas.enable": "false"})
    schema.eventually(lambda: must(len(schema.events("items")) == 3, "the snapshot is incomplete"))

    schema.sql("TRUNCATE $.items", "INSERT INTO $.items VALUES (1, 0)")
    schema.await_gap("unsent-truncate", "REPAIRED")
    values = schema.servers.read(schema.topic("items"), "%s")[3:]
    must(len(values) > 3 and not any("id" in it for it in values[:-1]) and json.loads(values[-1]) == {"id": 1, "n": 0}, f"the records are {values}")
    must("adds and subtracts" not in schema.command("status"), "a source with a transform has that warning")


def archived(schema: CapturedSchema) -> None:
    """A TRUNCATE deletes nothing from a copy in which an operator has chosen to keep rows."""
    schema.create("events", 12, is_partitioned=True)
    schema.capture()
    schema.copy("events")
    schema.drop_partition("events", "p0")
    schema.command("acknowledge", schema.await_gap("missed-changes", "OPEN", "more keys would be deleted")["id"])

    schema.sql("TRUNCATE $.events")
    schema.await_gap("truncated", "OPEN", "keeps 12 rows")
    must(len(schema.events("events")) == 12, "the archive is deleted")


def routed(schema: CapturedSchema) -> None:
    """A TRUNCATE deletes the rows in a topic that a router gives its table alone, and none in a topic that has another table."""
    for table in "items", "east", "west":
        schema.create(table, 3)
    schema.capture(transforms(rename=regex_router(r"(.*)\.items", "$1.elsewhere"), merge=regex_router(r"(.*)\.(east|west)", "$1.merged")))
    schema.eventually(lambda: must(len(schema.events("merged")) == 6, "the snapshot is incomplete"))

    schema.sql("TRUNCATE $.items", "INSERT INTO $.items VALUES (1, 0)")
    schema.await_gap("unsent-truncate", "REPAIRED")
    must((operations := "".join(event["op"] for event in schema.events("elsewhere"))) == "rrrdddc", f"the events are {operations}")

    schema.sql("INSERT INTO $.east VALUES (7, 7)", "TRUNCATE $.east")
    schema.await_gap("unsent-truncate", "OPEN", "may belong to another table")
    must(all(event["op"] != "d" for event in schema.events("merged")), "rows of the shared topic are deleted")


def appended(schema: CapturedSchema) -> None:
    """A sink that has not been told to append stops before the rows that a repair repeats behind a transform."""
    schema.create("items", 3)
    schema.capture(transforms(unwrap=UNWRAP))
    schema.sql("CREATE TABLE $_copy.items (id int, n int, c int)")
    sink = {name: value for name, value in schema.sink_config("items").items() if name.startswith(("conn", "consumer.", "topics"))}
    schema.worker.put(schema.sink, sink | {"collection.name.format": f"{schema.sink}.items"})
    schema.eventually(lambda: must(len(schema.sql("SELECT id FROM $_copy.items")) == 3, "the copy is incomplete"))

    schema.sql("ALTER TABLE $.items ADD c int DEFAULT 7")
    schema.eventually(lambda: must("insert.mode is not set" in (task := schema.worker.task(schema.sink)).get("trace", ""), f"the task is {task}"))
    must(len(rows := schema.sql("SELECT id FROM $_copy.items")) == 3, f"the copy has the rows {rows}")


def stopped(schema: CapturedSchema) -> None:
    """A table stops at a value that no event can hold, and recovers by itself. Its repair does not delete most of a copy unasked."""
    value, column = ("'NaN'", "numeric(9, 2)") if schema.is_postgres else ("'0000-00-00'", "date")
    schema.create("items", 12)
    schema.sql(f"ALTER TABLE $.items ADD v {column}", "ALTER TABLE $.items REPLICA IDENTITY FULL" if schema.is_postgres else "SET sql_mode = ''")
    schema.capture()
    schema.copy("items")

    schema.sql(f"UPDATE $.items SET n = 0, v = {value} WHERE id = 0")
    schema.await_gap("stopped-table", "OPEN", "items.v")
    schema.sql("UPDATE $.items SET v = NULL")
    schema.await_gap("stopped-table", "REPAIRED")
    schema.await_equal("items")

    schema.sql(f"UPDATE $.items SET v = {value} WHERE id > 1", "DELETE FROM $.items WHERE id > 1")
    gap = schema.await_gap("stopped-table", "OPEN", "more keys would be deleted")
    must(all(event["op"] != "d" for event in schema.events("items")), "rows are deleted")
    schema.command("repair", gap["id"], "--force")
    schema.await_equal("items")


def unconverted(schema: CapturedSchema) -> None:
    """A row that its converter or its size keeps from being a record stops only its table, also behind a router, until a setting admits it."""
    for table in "items", "large", "other":
        schema.create(table, 3)
    schema.sql(f"ALTER TABLE $.large ADD body {'text' if schema.is_postgres else 'longtext'} NOT NULL DEFAULT ('')")
    settings = transforms(rename=regex_router(r"(.*)\.items", "$1.elsewhere"))
    settings |= {"value.converter": "io.confluent.connect.protobuf.ProtobufConverter", "value.converter.schema.registry.url": schema.servers.registry,
                 "value.converter.allow.incompatible.schemas": "true", "topic.creation.default.max.message.bytes": "3000000"} | topic_creation({})
    schema.capture(settings)

    def must_have(**counts: int) -> None:
        found = {table: count_records(schema, schema.topic(table)) for table in counts}
        must(found == counts, f"the topics have {found} records")

    def must_be_stopped(*expected: str) -> None:
        causes = sorted(gap["cause"] for gap in schema.gaps() if gap["kind"] == "stopped-table" and gap["state"] != "REPAIRED")
        must(len(causes) == len(expected) and all(words in cause for words, cause in zip(expected, causes)), f"the gaps are {schema.gaps()}")

    schema.eventually(lambda: must_have(elsewhere=3, large=3, other=3))
    schema.sql("INSERT INTO $.items VALUES (7, NULL)", "INSERT INTO $.large VALUES (7, 7, repeat('x', 1500000))", "INSERT INTO $.other VALUES (7, 7)")
    schema.eventually(lambda: must_have(elsewhere=3, large=3, other=4))
    schema.eventually(lambda: must(all(gap["repair_error"] for gap in schema.gaps()), f"a repair is due: {schema.gaps()}"))
    must_be_stopped("optional.for.nullables", "max.request.size")
    must_have(elsewhere=3, large=3, other=4)
    schema.worker.must_not_have_failed(schema.name)

    schema.capture(settings | {"value.converter.optional.for.nullables": "true", "producer.override.max.request.size": "3000000"})
    schema.eventually(must_be_stopped)
    schema.eventually(lambda: must_have(elsewhere=4, large=4, other=4))


def unregistered(schema: CapturedSchema) -> None:
    """A schema that the registry refuses stops only its table, and the gap names the setting that admits it."""
    for table in "items", "other":
        schema.create(table, 3)
    settings = {"value.converter": "io.confluent.connect.avro.AvroConverter", "value.converter.schema.registry.url": schema.servers.registry,
                "value.converter.allow.incompatible.schemas": "false"}
    schema.capture(settings)

    def must_have(table: str, count: int) -> None:
        must((found := count_records(schema, schema.topic(table))) == count, f"{table} has {found} records")

    schema.eventually(lambda: must_have("items", 3))
    schema.sql("ALTER TABLE $.items " + ("ALTER n SET NOT NULL" if schema.is_postgres else "MODIFY n int NOT NULL"),
               "INSERT INTO $.items VALUES (7, 7)", "INSERT INTO $.other VALUES (7, 7)")
    schema.eventually(lambda: must_have("other", 4))
    must("value.converter.allow.incompatible.schemas=true" in schema.await_gap("stopped-table", "OPEN")["cause"], str(schema.gaps()))
    must_have("items", 3)

    schema.capture(settings | {"value.converter.allow.incompatible.schemas": "true"})
    schema.await_gap("stopped-table", "REPAIRED")
    must_have("items", 4)


def emptied(schema: CapturedSchema) -> None:
    """The TRUNCATE of an outbox loses no event, so it is no gap."""
    schema.sql("CREATE TABLE $.outbox (id int PRIMARY KEY, aggregatetype text, aggregateid text, payload text)")
    schema.capture(transforms(outbox={"type": "io.debezium.transforms.outbox.EventRouter"}))
    schema.sql("INSERT INTO $.outbox VALUES (1, '$', 'a', '{}')", "TRUNCATE $.outbox", "INSERT INTO $.outbox VALUES (2, '$', 'a', '{}')")
    schema.eventually(lambda: must(count_records(schema, f"outbox.event.{schema.name}") == 2, "an event is missing"))
    must(not schema.gaps(), str(schema.gaps()))


CASES = (retained, unkeyed, chosen, adopted, recreated, migrated, inherited, corrected, withheld, truncated, quiet, unwrapped, archived, routed,
         appended, stopped, unconverted, unregistered, emptied)
