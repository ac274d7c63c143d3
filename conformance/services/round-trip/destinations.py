"""The cases of repairs.py that concern a JDBC sink's database: the guards of `connectors prune`, and a failover."""
import contextlib
import json
import sqlite3

from captured_schema import CapturedSchema
from harness.databases import PostgreSQL, Standby
from harness.results import must
from promotion import promote, shut_down
from verification import sink_config


def prune(schema: CapturedSchema, *options: str, code: int = 0) -> str:
    return schema.command("prune", *options, connector=schema.sink, code=code)


def remove(schema: CapturedSchema, *options: str, code: int = 0) -> list[dict[str, str]]:
    """Runs a prune, and returns the rows that it has saved."""
    file = schema.servers.work / f"{schema.name}.jsonl"
    file.unlink(missing_ok=True)
    prune(schema, "--execute", "--save", str(file), *options, code=code)
    rows = [json.loads(line)["row"] for line in file.read_text().splitlines()] if file.exists() else []
    return sorted(rows, key=lambda row: int(row["id"]))


def pruned(schema: CapturedSchema) -> None:
    """A prune removes exactly the rows that the source lacks, and none of a shared table or through a cascade."""
    def must_refuse(reason: str, *options: str) -> None:
        must(reason in (output := prune(schema, "--table", table, *options, code=1)), output)
        must(not remove(schema, "--table", table, *options, code=1) and schema.sql(f"SELECT count(*) FROM {table}") == [["1240"]], "rows are removed")

    table, binary = f"{schema.sink}.items", "bytea" if schema.is_postgres else "varbinary(9)"
    schema.create("items", 40)
    schema.sql(f"CREATE TABLE $.typed (id bigint, word varchar(9), day date, price decimal(20, 2), data {binary}, PRIMARY KEY (id, word, day, price, data))",
               "INSERT INTO $.typed VALUES " + ", ".join(f"({2**53 + key}, 'it''s ?', '2020-01-02', 1.5, 'ab')" for key in (0, 2)))
    schema.capture()
    schema.worker.put(schema.sink, schema.sink_config("items", "typed"))
    schema.await_equal("items")
    schema.eventually(lambda: must(len(schema.sql("SELECT 1 FROM $_copy.typed")) == 2, "typed is not copied"))
    schema.sql(f"INSERT INTO {table} VALUES " + ", ".join(f"({key}, NULL)" for key in range(100, 1300)),
               f"INSERT INTO $_copy.typed SELECT id + 1, word, day, price, data FROM $_copy.typed WHERE id = {2**53}")
    must_refuse("Most of its rows")

    schema.sql(f"CREATE TABLE $_copy.children (parent int, FOREIGN KEY (parent) REFERENCES {table} (id) ON DELETE CASCADE)")
    must_refuse("ON DELETE", "--force")
    schema.sql("DROP TABLE $_copy.children")

    schema.worker.put("neighbour", schema.sink_config("elsewhere") | {"collection.name.format": table})
    must_refuse("It is shared", "--force")
    schema.worker.request("DELETE", "/connectors/neighbour")

    must([int(row["id"]) for row in remove(schema, "--force")] == [*range(100, 1300), 2**53 + 1], "other rows are saved than the extra ones")
    must(schema.sql("SELECT id FROM $_copy.typed ORDER BY id") == [[str(2**53)], [str(2**53 + 2)]], "typed has other rows")
    schema.sql("INSERT INTO $.items VALUES (100, 1)")
    schema.await_equal("items")


def sqlite(schema: CapturedSchema) -> None:
    """A prune needs only the destination's own SQL."""
    def sql(statement: str) -> list[tuple[int]]:
        with contextlib.closing(sqlite3.connect(file, timeout=schema.patience_s)) as connection, connection:
            return connection.execute(statement).fetchall()

    file = schema.servers.work / "copy.db"
    sql("CREATE TABLE items (id INTEGER PRIMARY KEY, n INTEGER)")
    sql("INSERT INTO items VALUES (99, 1)")
    schema.create("items", 5)
    schema.capture()
    schema.worker.put(schema.sink, schema.sink_config("items") | {"connection.url": f"jdbc:sqlite:{file}", "collection.name.format": "items"})
    schema.eventually(lambda: must(len(sql("SELECT id FROM items")) == 6, "the rows are not copied"))

    must(remove(schema) == [{"id": "99", "n": "1"}] and len(sql("SELECT id FROM items")) == 5, "another row is removed than the extra one")


def failover(schema: CapturedSchema) -> None:
    """A switch-over of the destination is no gap. A failover that loses rows is one, whose remedy makes the copy equal."""
    def await_rows(server: PostgreSQL, count: int) -> None:
        schema.eventually(lambda: must(server.sql("SELECT count(*) FROM items") == [[str(count)]], f"the copy lacks its {count} rows"))
        schema.eventually(lambda: must(worker.offset(sink)["kafka_offset"] == count, "the rows are not committed"))

    if not schema.is_postgres:
        return
    worker, sink = schema.worker, schema.sink
    schema.create("items", 5)
    schema.capture()

    with PostgreSQL() as primary:
        worker.put(sink, schema.sink_config("items") | sink_config(primary) | {"collection.name.format": "items"})
        await_rows(primary, 5)
        schema.eventually(lambda: must(f'"database","connector":"{sink}"'.encode() in (schema.servers.work / "offsets").read_bytes(), "no identity is stored"))

        checks = worker.said().count("a check has ended")
        shut_down(primary)
        promote(primary)
        schema.sql("INSERT INTO $.items VALUES (5, 0)")
        schema.eventually(lambda: must(worker.said().count("a check has ended") > checks, "the new timeline is not checked"))
        await_rows(primary, 6)

        with Standby(primary) as standby, contextlib.ExitStack() as ends:
            ends.callback(worker.stop_connector, sink)
            standby.sql("SELECT pg_promote(wait_seconds => 240)")
            schema.sql("INSERT INTO $.items VALUES (6, 0), (7, 0)")
            await_rows(primary, 8)
            must(not schema.gaps(sink), f"a switch-over is a gap: {schema.gaps(sink)}")

            shut_down(primary)
            shut_down(standby)
            standby.port = primary.port
            standby.start()
            schema.sql("INSERT INTO $.items VALUES (8, 0)")
            gap = schema.await_gap("destination-replaced", "OPEN", connector=sink)
            must("2 rows" in gap["cause"] and "reset its offsets" in gap["remedy"], str(gap))

            worker.stop_connector(sink)
            schema.eventually(lambda: worker.request("DELETE", f"/connectors/{sink}/offsets"))
            worker.request("PUT", f"/connectors/{sink}/resume")
            await_rows(standby, 9)
            schema.command("repair", connector=sink)


def rebuilt(schema: CapturedSchema) -> None:
    """A sink that starts after keys have moved applies some former records last. That is a gap, whose remedy makes the copy equal."""
    schema.create("items", 40)
    schema.sql("CREATE TABLE $.signals (id varchar(42) PRIMARY KEY, type varchar(32) NOT NULL, data text)")
    schema.capture({"topic.creation.default.partitions": "3", "topic.creation.default.replication.factor": "-1", "signal.data.collection": f"{schema.name}.signals"})
    schema.sql("ALTER TABLE $.items " + ("ALTER id TYPE bigint" if schema.is_postgres else "MODIFY id bigint"), "INSERT INTO $.items VALUES (99, 0)")
    schema.await_gap("keys-moved", "REPAIRED")
    schema.sql("UPDATE $.items SET n = -1", "DELETE FROM $.items WHERE id < 15")
    schema.eventually(lambda: must(sum(event["op"] == "d" for event in schema.events("items")) == 15, "the deletes have not arrived"))

    schema.worker.put(schema.sink, schema.sink_config("items"))
    remedy = schema.await_gap("former-keys", "OPEN", connector=schema.sink)["remedy"]
    must("incremental snapshot" in remedy and "prune" in remedy, remedy)

    schema.sql("""INSERT INTO $.signals VALUES ('1', 'execute-snapshot', '{"data-collections": ["$.items"]}')""")
    remove(schema)
    schema.await_equal("items")
    schema.command("repair", connector=schema.sink)


CASES = (pruned, sqlite, failover, rebuilt)
