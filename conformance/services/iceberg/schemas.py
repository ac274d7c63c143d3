"""Inputs whose types change or whose schemas grow, rare dates and times, and the remedies that the sink prints."""
import json
from decimal import Decimal
from pathlib import Path

from captured import FAST, Lake, oracle
from confluent_kafka import Producer
from readers import Readers

from harness.results import Checks, eventually, must
from shop import WAIT_S, Node, Shop

TABLES = """
CREATE TABLE codes (code INT PRIMARY KEY, v TEXT);
CREATE TABLE mixed (id INT PRIMARY KEY, zip INT, at TIMESTAMP, n BIGINT, t TEXT);
CREATE TABLE zones (id INT PRIMARY KEY, zone INT);
CREATE TABLE rare (id INT PRIMARY KEY, d DATE, ts TIMESTAMP, tz TIMESTAMPTZ, t TIME, times TIME[], stamps TIMESTAMP[]);
INSERT INTO codes VALUES (7, 'seven'), (8, 'eight');
INSERT INTO mixed VALUES (1, 1234, '2024-01-01', 5, '7'), (2, 1, NULL, NULL, '8');
INSERT INTO zones VALUES (1, 1), (2, 2);
INSERT INTO rare VALUES (1, 'infinity', 'infinity', 'infinity', '00:00:01.000001', '{00:00:01.000001,NULL}', '{2024-01-01 00:00:00.000001,infinity}'),
  (2, '-infinity', '-infinity', '-infinity', NULL, NULL, NULL), (3, '0044-03-15 BC', '0044-03-15 12:00 BC', '0044-03-15 12:00+00 BC', NULL, NULL, NULL);
ALTER TABLE rare ADD token UUID DEFAULT gen_random_uuid(), ADD doc JSONB DEFAULT '{"a": 1}', ADD span INTERVAL DEFAULT '1 day', ADD blob BYTEA DEFAULT 'a',
  ADD single REAL DEFAULT 0.1, ADD small SMALLINT DEFAULT 1, ADD flag BOOLEAN DEFAULT true, ADD days DATE[] DEFAULT '{infinity}';
"""
RARE = [("infinity", "infinity", "infinity", "00:00:01.000001", "['00:00:01.000001', NULL]", "['2024-01-01 00:00:00.000001', infinity]"),
        ("-infinity", "-infinity", "-infinity", None, None, None),
        ("0044-03-15 (BC)", "0044-03-15 (BC) 12:00:00", "0044-03-15 (BC) 12:00:00", None, None, None)]
STREAM = "CREATE STREAM {} ({}) WITH (KAFKA_TOPIC='{}', PARTITIONS=1, VALUE_FORMAT='{}');"


def sink(name: str, options: str = "", table: str = "") -> str:
    return f"CREATE SINK {name}_lake FROM {name} INTO 'iceberg:lake?{FAST}{options}' TABLE db.{table or name};"


def produce(node: Node, topic: str, value: bytes) -> None:
    producer = Producer({"bootstrap.servers": node.bootstrap, "log_level": 0})
    producer.produce(topic, value)
    must(producer.flush(WAIT_S) == 0, f"{topic} takes no record")


def produce_avro(node: Node, topic: str, fields: dict[str, object], body: bytes) -> None:
    schema = {"type": "record", "name": "Event", "fields": [{"name": name, "type": kind} for name, kind in fields.items()]}
    node.request("PUT", f"/registry/config/{topic}-value", {"compatibility": "NONE"})
    number = node.request("POST", f"/registry/subjects/{topic}-value/versions", {"schema": json.dumps(schema)})["id"]
    produce(node, topic, b"\0" + number.to_bytes(4, "big") + body)


def a_migration_to_another_kind_of_type_is_followed(lake: Lake) -> None:
    def must_follow(table: str, statements: str = "SELECT 1") -> None:
        lake.shop.sql(statements)
        lake.readers.must_agree(f"db.{table}", oracle(lake.shop, f"SELECT * FROM {table}"))

    lake.shop.sql(TABLES)
    source = f"CREATE SOURCE shop FROM {lake.shop.url('capture')} FOR TABLES (codes, mixed, zones, rare);"
    lake.shop.sql(lake.node.advice(source))
    lake.node.sql(source + sink("codes") + sink("mixed") + sink("zones", "&partition-by=zone"))
    for table in "codes", "mixed", "zones":
        must_follow(table)

    lake.shop.sql("ALTER TABLE codes ALTER code TYPE TEXT; INSERT INTO codes VALUES ('007', 'bond');"
                  "ALTER TABLE zones ALTER zone TYPE TEXT; INSERT INTO zones VALUES (3, '01');"
                  "ALTER TABLE mixed ALTER zip TYPE TEXT, ALTER at TYPE BIGINT USING extract(epoch FROM at), ALTER n TYPE TIMESTAMP USING to_timestamp(n),"
                  "  ALTER t TYPE INT USING t::int; INSERT INTO mixed VALUES (3, '01234', 1704067200, '2024-01-01', 9)")
    must_follow("codes")
    must_follow("codes", "DELETE FROM codes WHERE code = '007'")
    must_follow("mixed")

    lake.node.problem("DESCRIBE SINK zones_lake;", "column zone", "without that column in partition-by")
    lake.node.sql("DROP SINK zones_lake DELETE TABLE;" + sink("zones") + "ALTER SINK codes_lake REPAIR;")
    must_follow("zones")
    must_follow("codes", "INSERT INTO codes VALUES ('08', 'after the repair')")
    for table in "codes", "mixed":
        lake.node.headwater("connectors", "verify", f"{table}_lake")


def an_unrelated_input_is_refused(node: Node) -> None:
    node.sql("DROP SINK codes_lake;" + STREAM.format("others", "code STRING, v STRING", "others", "JSON"))
    node.refuses(sink("others", table="codes"), "has the rows of a table or a view")
    node.refuses(sink("rare", table="codes"), "has the key (code) instead of (id)")
    node.sql(sink("codes"))


def rare_times_are_stored_or_refused(lake: Lake) -> None:
    def must_have(table: str) -> None:
        must(lake.readers.summary(f"db.{table}").get("total-records") == str(len(RARE)), lake.node.sql(f"DESCRIBE SINK {table}_lake;"))
        columns = "d::text, ts::text, timezone('UTC', tz)::text, t::text, times::text, stamps::text"
        rows = lake.readers.duckdb.execute(f"SELECT {columns} FROM lake.db.{table} ORDER BY id").fetchall()
        must(rows == RARE, f"{table} has {rows}")

    lake.node.sql("CREATE MATERIALIZED VIEW rare_view AS SELECT * FROM rare;" + sink("rare") + sink("rare_view"))
    for table in "rare", "rare_view":
        eventually(lambda: must_have(table), WAIT_S, 0.5)

    lake.shop.sql("INSERT INTO rare (id, t) VALUES (4, '24:00')")
    for table in "rare", "rare_view":
        lake.node.problem(f"DESCRIBE SINK {table}_lake;", "column t ", "casts the column")
    lake.node.sql("DROP SINK rare_lake DELETE TABLE; CREATE MATERIALIZED VIEW texts AS SELECT id, CAST(t AS TEXT) AS t FROM rare;" + sink("texts", table="rare"))
    lake.readers.await_rows("db.rare", oracle(lake.shop, "SELECT id, t::text FROM rare"))


def the_remedy_of_a_stream_keeps_its_table(node: Node, readers: Readers) -> None:
    node.sql(STREAM.format("pay", "amt DECIMAL(10, 2)", "pay", "JSON") + sink("pay"))
    produce(node, "pay", b'{"amt": 1.23}')
    readers.await_rows("db.pay", lambda _: [{"amt": Decimal("1.23")}])
    produce(node, "pay", b'{"amt": 1.239}')
    must("DELETE" not in node.problem("DESCRIBE SINK pay_lake;", "column amt", "Declare another stream on the topic pay"), "the remedy deletes the table")

    node.sql(STREAM.format("exact", "amt DECIMAL(11, 3)", "pay", "JSON") + sink("exact") + "DROP SINK pay_lake;")
    readers.await_rows("db.exact", lambda _: [{"amt": Decimal("1.23")}, {"amt": Decimal("1.239")}])
    readers.await_rows("db.pay", lambda _: [{"amt": Decimal("1.23")}])


def an_avro_stream_gets_its_new_fields(node: Node, readers: Readers) -> None:
    def place(*names: str) -> dict[str, object]:
        return {"type": "record", "name": "Place", "fields": [{"name": name, "type": "int"} for name in names]}

    node.headwater("topics", "create", "grow", "--partitions", "1")
    produce_avro(node, "grow", {"id": "int", "secret": "int", "s": place("x", "hidden")}, bytes([2, 4, 6, 8]))
    output = node.sql(STREAM.format("grow", "id INT, s STRUCT<x INT>", "grow", "AVRO") + sink("grow"))
    must("leaves out" not in output, f"a field that is left out on purpose causes a warning: {output}")

    grown: dict[str, object] = {"id": "int", "secret": "int", "s": place("x", "hidden", "y"), "extra": "string"}
    produce_avro(node, "grow", grown, bytes([4, 4, 6, 8, 10]) + b"\6new")
    readers.must_agree("db.grow", lambda _: [{"id": 1, "s": {"x": 3}, "extra": None}, {"id": 2, "s": {"x": 3, "y": 5}, "extra": "new"}])
    names = set(readers.table("db.grow").schema().column_names)
    must({"s.x", "s.y"} <= names and not names & {"secret", "s.hidden"}, f"the table has {names}")
    node.headwater("connectors", "verify", "grow_lake")

    output = node.sql(STREAM.format("late", "id INT", "grow", "AVRO") + sink("late"))
    must("leaves out" in output and "extra" in output and "secret" not in output, f"a field of a later schema is not reported: {output}")

    produce_avro(node, "grow", {"id": "int", "s": place("x")}, bytes([6, 8]))
    earlier = [{"id": 1, "s": {"x": 3}, "extra": None}, {"id": 2, "s": {"x": 3, "y": 5}, "extra": "new"}]
    readers.must_agree("db.grow", lambda _: [*earlier, {"id": 3, "s": {"x": 4}, "extra": None}])


def an_avro_stream_with_another_kind_of_type_stops(node: Node, readers: Readers) -> None:
    node.headwater("topics", "create", "zips", "--partitions", "1")
    produce_avro(node, "zips", {"zip": "int"}, b"\2")
    node.sql(STREAM.format("zips", "zip INT", "zips", "AVRO") + sink("zips"))
    produce_avro(node, "zips", {"zip": "string"}, b"\00401")
    node.problem("DESCRIBE SINK zips_lake;", "column zip", "CREATE STREAM AS SELECT")

    node.sql(STREAM.format("zip_texts", "zip STRING", "zips", "AVRO") + "SET 'auto.offset.reset' = 'earliest';"
             "CREATE STREAM copied AS SELECT * FROM zip_texts;" + sink("copied") + "DROP SINK zips_lake;")
    readers.await_rows("db.copied", lambda _: [{"zip": "1"}, {"zip": "01"}])


def an_avro_stream_of_sql_has_the_kinds_of_its_columns(node: Node, readers: Readers) -> None:
    columns = "amt DECIMAL(4, 2), seen TIMESTAMP, born DATE, clock TIME, counts MAP<STRING, STRUCT<n INT>>, tags ARRAY<STRING>"
    node.sql(STREAM.format("typed", columns, "typed", "AVRO") + "INSERT INTO typed VALUES (1.25, '2024-01-01T00:00:00', '2024-01-02', '01:02:03', "
             "MAP('a' := STRUCT(n := 1)), ARRAY['b']);" + sink("typed"))
    row = {"amt": Decimal("1.25"), "seen": "2024-01-01T00:00:00", "born": "2024-01-02", "clock": "01:02:03", "counts": {"a": {"n": 1}}, "tags": ["b"]}
    readers.await_rows("db.typed", lambda _: [row])


def what_a_select_reads_is_written_and_the_rest_is_set_aside(node: Node, readers: Readers) -> None:
    node.headwater("topics", "create", "ticks", "--partitions", "1")
    produce_avro(node, "ticks", {"seen": {"type": "long", "logicalType": "timestamp-micros"}}, b"\6")
    node.sql("CREATE STREAM ticks WITH (KAFKA_TOPIC='ticks', VALUE_FORMAT='AVRO');" + sink("ticks"))
    readers.await_rows("db.ticks", lambda _: [{"seen": "1970-01-01T00:00:00.000003"}])

    node.sql(STREAM.format("sales", "amt DECIMAL(8, 2), seen TIMESTAMP", "sales", "JSON") + sink("sales"))
    for value in b'{"amt": 19.990000000000002, "seen": "2027-01-04T09:15:00.123456789Z"}', b"no JSON", b'{"amt": 1.239}':
        produce(node, "sales", value)
    node.problem("DESCRIBE SINK sales_lake;", "dead-letter-topic=NAME")
    node.sql(f"ALTER SINK sales_lake SET URL 'iceberg:lake?{FAST}&dead-letter-topic=unsold&round-decimals=true'; ALTER SINK sales_lake RESUME;")
    readers.await_rows("db.sales", lambda _: [{"amt": Decimal("19.99"), "seen": "2027-01-04T09:15:00.123456"}, {"amt": Decimal("1.24")}])
    letters = node.headwater("consume", "unsold")
    must("no JSON" in letters and "amt" not in letters, f"the dead letters are {letters}")

    node.sql("CREATE TABLE stock (id INT PRIMARY KEY, n INT) WITH (KAFKA_TOPIC='stock', PARTITIONS=1, VALUE_FORMAT='JSON');")
    node.refuses(sink("stock", "&dead-letter-topic=unsold"), "Only the sink of a stream")


def of_tables(checks: Checks, work: Path) -> None:
    with Shop() as shop, Node(work) as node:
        lake = Lake(node, shop, Readers(f"{node.url}/iceberg"), "iceberg:lake?")
        checks.check("migrations: another kind of type is followed", a_migration_to_another_kind_of_type_is_followed, lake)
        checks.check("migrations: an unrelated input cannot take a table", an_unrelated_input_is_refused, node)
        checks.check("migrations: rare dates and times are stored or refused", rare_times_are_stored_or_refused, lake)


def of_streams(checks: Checks, work: Path) -> None:
    with Node(work) as node:
        readers = Readers(f"{node.url}/iceberg")
        for step in (the_remedy_of_a_stream_keeps_its_table, an_avro_stream_gets_its_new_fields, an_avro_stream_with_another_kind_of_type_stops,
                     an_avro_stream_of_sql_has_the_kinds_of_its_columns, what_a_select_reads_is_written_and_the_rest_is_set_aside):
            checks.check(f"growth: {step.__name__.replace('_', ' ')}", step, node, readers)
