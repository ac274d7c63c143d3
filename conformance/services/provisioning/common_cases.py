"""The cases for every database."""
import subprocess

from harness.binlog import numbers
from harness.guides import example
from harness.paths import HEADWATER
from harness.results import must, wait_for
from provisioner import OWNER, WAIT_S, Provisioner


def must_verify(it: Provisioner, connector: str) -> None:
    done = subprocess.run([HEADWATER, "connectors", "verify", connector, "--url", it.node.url], capture_output=True, text=True, timeout=WAIT_S, check=False)
    must(done.returncode == 0, done.stdout + done.stderr)


def truncate_precedes_later_changes(it: Provisioner) -> None:
    it.sql(f"CREATE TABLE t (id int PRIMARY KEY, n int DEFAULT 7); INSERT INTO t SELECT n, n FROM {numbers(1, 4200)}")
    it.copy("t")
    it.must_both_equal("count(*), sum(n)")

    it.sql("""BEGIN; INSERT INTO t VALUES (5000, 1); DELETE FROM t WHERE id = 9; TRUNCATE t; INSERT INTO t VALUES (1, 1), (3, 3);
              TRUNCATE t; INSERT INTO t VALUES (1, NULL), (2, 5); COMMIT""")
    it.must_both_equal("id, coalesce(n, -1)")

    must(not it.node.request("GET", f"/connectors/{it.name}/gaps")["gaps"], "TRUNCATE is a gap")
    must(not any(task.get("warnings") for status in it.statuses() for task in status["tasks"]), f"there is a warning: {it.statuses()}")
    must_verify(it, it.name)


def owned_tables_follow_types_and_keys(it: Provisioner) -> None:
    def retype(column: str, sql_type: str) -> str:
        return f"ALTER TABLE t ALTER {column} TYPE {sql_type} USING {column}::{sql_type}" if it.is_postgresql else f"ALTER TABLE t MODIFY {column} {sql_type}"

    it.sql("""CREATE TABLE t (id int PRIMARY KEY, "a b" varchar(9)); INSERT INTO t VALUES (1, '10'), (2, '20'), (7, '70')""")
    it.copy("t")
    it.must_both_equal('id, "a b"')

    odd, drop_key = '"a b"', "DROP CONSTRAINT t_pkey" if it.is_postgresql else "DROP PRIMARY KEY"
    for migration, columns in [
        (f"{retype(odd, 'int')}; ALTER TABLE t ADD größe int NOT NULL DEFAULT 4", 'id, "a b" + größe'),
        (f"DELETE FROM t WHERE id = 2; {retype('id', 'varchar(9)')}; INSERT INTO t VALUES ('007', 1, 1), ('x', 2, 2)", "id, größe"),
        (f"ALTER TABLE t {drop_key}, ADD PRIMARY KEY (id, größe); INSERT INTO t VALUES ('x', 3, 3); DELETE FROM t WHERE id = '7'", "id, größe"),
    ]:
        it.sql(migration)
        it.must_both_equal(columns)
        it.must_have_no_gap()

    it.sql("INSERT INTO copy (id, größe) VALUES ('x', 9)")
    subprocess.run([HEADWATER, "connectors", "prune", f"{it.name}-copy", "--execute", "--save", it.file.with_suffix(".jsonl"), "--url", it.node.url],
                   stdout=subprocess.DEVNULL, timeout=WAIT_S, check=True)
    it.must_both_equal("id, größe")

    # The earlier records cannot be compared by a renamed key, so its gap stays open.
    for statements in "ALTER TABLE t RENAME COLUMN id TO code; DELETE FROM t WHERE code = '007'", "TRUNCATE t; INSERT INTO t VALUES ('z', 1, 1)":
        it.sql(statements)
        it.must_both_equal("code, größe")
    must("was abandoned" not in str(it.statuses()), f"a snapshot has failed: {it.statuses()}")

    # A new sink meets all those schemas at once.
    it.create(it.sink_request("t", "late"))
    it.must_equal("code, größe", copy="late")


def owned_tables_drop_only_the_columns_of_their_source(it: Provisioner) -> None:
    def migrate(statements: str, columns: str) -> None:
        it.sql(f"{statements}; UPDATE t SET n = n + 1 WHERE id = 1")
        expected = [[name] for name in ["id", "n", *columns.split()]]
        it.must_both_equal("id, n")
        it.must_become(lambda: it.sqlite("SELECT name FROM pragma_table_info('copy') WHERE name <> 'used'"), expected)
        it.must_become(lambda: it.sql(f"""SELECT column_name FROM information_schema.columns
                                          WHERE table_schema = '{it.name}' AND table_name = 'copy' AND column_name <> 'used'"""), [*expected, ["own"]])

    it.sql("CREATE TABLE t (a int, id int PRIMARY KEY, n int, unset int, used int, k int NOT NULL); INSERT INTO t VALUES (1, 1, 1, NULL, 1, 1), (2, 2, 2, NULL, 2, 2)")
    it.copy("t")
    it.must_both_equal("a, id, n, coalesce(unset, 0), used, k")
    it.sql("ALTER TABLE copy ADD own int; UPDATE copy SET own = id")
    it.sql("CREATE VIEW reader AS SELECT used FROM copy" if it.is_postgresql else "ALTER TABLE copy ADD CHECK (used < n + 9)")
    it.sqlite("CREATE INDEX reader ON copy (used)")

    migrate(f"ALTER TABLE t {'ALTER a TYPE' if it.is_postgresql else 'MODIFY a'} varchar(9), DROP unset, DROP used", "a k")
    must(it.sql("SELECT count(used), sum(own) FROM copy") == it.sqlite("SELECT count(used), 3 FROM copy") == [["0", "3"]], "a dropped column has values")
    migrate("ALTER TABLE t RENAME COLUMN a TO b", "b k")
    it.must_both_equal("id, b")

    # The tasks have seen no record with the column.
    it.must_have_no_gap()
    for sink in "copy", "copy-file":
        it.restart(f"{it.name}-{sink}")
    migrate("ALTER TABLE t DROP b", "k")

    # The tombstones of a former key need its columns.
    drop_key = "DROP CONSTRAINT t_pkey" if it.is_postgresql else "DROP PRIMARY KEY"
    migrate(f"ALTER TABLE t {drop_key}, ADD PRIMARY KEY (id, k)", "k")
    migrate(f"ALTER TABLE t {drop_key}, ADD PRIMARY KEY (id), DROP k", "k")

    # A new sink keeps a column that is newer than all records.
    it.must_have_no_gap()
    it.sql("ALTER TABLE t ADD newest int")
    it.create(it.sink_request("t", "late"))
    it.must_equal("id, n, newest", copy="late")


def the_guides_sink_follows_a_text_key_and_names_the_remedy_for_another(it: Provisioner) -> None:
    it.sql("CREATE TABLE t (id int PRIMARY KEY, n int NOT NULL); INSERT INTO t VALUES (1, 1), (7, 7)")
    it.create(it.source_request("t"))
    generated = it.create(it.sink_request("t", "owned"))["config"]
    settings = {name: value for name, value in example("jdbc-sink.md", "io.debezium.connector.jdbc.JdbcSinkConnector").items() if "converter" not in name}
    settings |= {name: value for name, value in generated.items() if name.startswith("connection.") or name.endswith(".converter")}
    settings |= {"topics.regex": it.topics["t"], "collection.name.format": f"{it.name}.copy"}
    it.must_equal("id, n", copy="owned")
    it.node.put("plain", settings)
    it.node.put("file", settings | {"connection.url": f"sqlite:{it.file}", "collection.name.format": "copy"})
    it.must_both_equal("id, n")

    it.sql(f"ALTER TABLE t {'ALTER id TYPE' if it.is_postgresql else 'MODIFY id'} varchar(9); INSERT INTO t VALUES ('007', 2), ('x', 3)")
    it.must_both_equal("id, n")
    it.must_have_no_gap()
    it.node.request("DELETE", "/connectors/file")

    def change_key(table: str, columns: str) -> str:
        return f"ALTER TABLE {table} DROP {f'CONSTRAINT {table}_pkey' if it.is_postgresql else 'PRIMARY KEY'}, ADD PRIMARY KEY ({columns})"

    # The stop puts the records of both keys into one batch.
    it.node.stop_connector("plain")
    it.sql(f"UPDATE t SET n = 9 WHERE id = '1'; {change_key('t', 'id, n')}; INSERT INTO t VALUES ('x', 4)")
    it.must_equal("id, n", copy="owned")
    it.node.request("PUT", "/connectors/plain/resume")
    it.must_show("plain", "give this table the same key")
    it.sql(change_key("copy", "id, n"))
    it.restart("plain")
    it.must_equal("id, n")

    it.sql(f"{change_key('t', 'serial')}, ADD serial {'serial' if it.is_postgresql else 'int AUTO_INCREMENT'}")
    it.must_show("plain", "drop this table instead")
    it.sql("DROP TABLE copy")
    it.restart("plain")
    it.must_equal("serial, id, n")
    it.must_equal("serial, id, n", copy="owned")


def declared_columns_keep_exact_values_and_bytewise_keys(it: Provisioner) -> None:
    def produce(*lines: str) -> None:
        options = ["--reader-property", "parse.key=true", "--reader-property", "null.marker=-"]
        subprocess.run([HEADWATER, "kafka-console-producer", "--bootstrap-server", it.node.bootstrap, "--topic", "declared", *options],
                       input="\n".join(lines), text=True, capture_output=True, timeout=WAIT_S, check=True)

    def rows(**types: object) -> dict[str, object]:
        columns = [{"name": name, "field": name.upper(), "type": kind, "is_key": name == "id"} for name, kind in types.items()]
        return {"rows": {"declared": {"columns": columns, "key_format": "KAFKA", "value_format": "JSON"}}}

    request = it.sink_request("declared", "copy") | rows(id="string", total={"decimal": {"scale": 2}}, at="timestamp", due="date", tags={"array": "integer"})
    it.create(request)
    it.create(it.in_sqlite(request))
    it.must_become(lambda: it.sql("SELECT count(*) FROM copy"), [["0"]])

    value = '{"TOTAL": 12345678901234567890.12, "at": "2024-02-29T13:00:00.123456", "DUE": 1, "TAGS": [1, null], "OTHER": 1}'
    produce(f"a\t{value}", "A\t{}", "a \t{}", "ä\t{}", "b\t{}", "b\t-", "c\t{}")
    for query in it.sql, it.sqlite:
        it.must_become(lambda: query("SELECT id FROM copy"), [["a"], ["A"], ["a "], ["ä"], ["c"]])
        it.must_become(lambda: query("SELECT total, at, due FROM copy WHERE tags IS NOT NULL"),
                       [["12345678901234567890.12", "2024-02-29 13:00:00.123456", "1970-01-02"]])
    must_verify(it, str(request["connector"]))

    it.create(request | {"url": None} | rows(id="string", total={"decimal": {"scale": 4}}, other="bigint"))
    it.must_become(lambda: it.sql("SELECT count(other) FROM copy WHERE id = 'c'"), [["0"]])
    produce('c\t{"TOTAL": 0.1234, "OTHER": 5}')
    it.must_become(lambda: it.sql("SELECT total, other FROM copy WHERE id = 'c'"), [["0.1234", "5"]])

    produce('c\t{"schema": null, "payload": {"OTHER": 6}}')
    it.must_show(str(request["connector"]), "Create the sink from a materialized view")


def a_sink_writes_and_drops_only_its_own_table(it: Provisioner) -> None:
    it.sql("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
    it.copy("t")
    it.must_both_equal("id")
    sink = f"{it.name}-copy"
    for request in it.sink_request("t", "copy"), it.in_sqlite(it.sink_request("t", "copy")):
        it.refusal(request | {"connector": "other", "owner": "another0wner"}, "this sink has not created it")
        must(it.exchange(request | {"owner": "another0wner"})[0] == 409, "another owner gets the connector")

    # A table that is dropped while the sink is stopped must not come back without its rows.
    wait_for(lambda: it.node.request("GET", f"/connectors/{sink}/offsets")["offsets"], WAIT_S, "the sink commits no offset")
    it.node.stop_connector(sink)
    it.sql("DROP TABLE copy")
    it.node.request("PUT", f"/connectors/{sink}/resume")
    it.must_show(sink, f"ALTER SINK {sink} REPAIR")
    it.node.stop_connector(sink)
    it.node.request("DELETE", f"/connectors/{sink}/offsets")
    it.restart(sink)
    it.must_equal("id")

    it.sql("DROP TABLE copy; CREATE TABLE copy (id int PRIMARY KEY); INSERT INTO t VALUES (2)")
    it.must_show(sink, "has not created the table")
    refusal = it.node.exchange("DELETE", f"/provisioning/connectors/{sink}?owner={OWNER}&drop_table=true")
    must("was not dropped" in str(refusal), f"{refusal}")
    it.remove(f"{sink}-file", "&drop_table=true")
    must(it.sql("SELECT count(*) FROM copy") == [["0"]], "the sink has written another table")
    must(not it.sqlite("SELECT name FROM sqlite_schema WHERE name = 'copy'"), "the sink's own table stays")


def an_added_table_gets_its_rows(it: Provisioner) -> None:
    it.sql('''CREATE TABLE t (id int PRIMARY KEY, "名" int, "姓" int); CREATE TABLE "Line, Items" (line_id int PRIMARY KEY);
              INSERT INTO t VALUES (1, 2, 3); INSERT INTO "Line, Items" VALUES (1), (2)''')
    secrets = it.file.with_suffix(".properties")
    secrets.write_text(f"url={it.url}\n")
    it.url = f"${{file:{secrets}:url}}"
    it.copy("t")
    it.must_both_equal('id, "名", "姓"')

    plan = it.create(it.source_request("LINE, ITEMS") | {"url": None})
    must("s3;cr" not in str([plan, it.node.request("GET", "/connectors?expand=info")]), "a provider's value is shown")
    it.create(it.sink_request("Line, Items", "items"))
    it.must_equal("line_id", '"Line, Items"', "items")
    it.must_have_no_gap()


CASES = [truncate_precedes_later_changes, owned_tables_follow_types_and_keys, owned_tables_drop_only_the_columns_of_their_source,
         the_guides_sink_follows_a_text_key_and_names_the_remedy_for_another,
         declared_columns_keep_exact_values_and_bytewise_keys, a_sink_writes_and_drops_only_its_own_table, an_added_table_gets_its_rows]
