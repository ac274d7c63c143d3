"""The cases for MySQL and MariaDB."""
from harness.results import must
from provisioner import Provisioner

CASCADE = "ALTER TABLE t ADD CONSTRAINT up FOREIGN KEY (parent) REFERENCES parents (id) ON DELETE CASCADE"


def a_cascade_is_logged_or_else_refused_or_a_gap(it: Provisioner) -> None:
    it.sql("""CREATE TABLE parents (id int PRIMARY KEY); CREATE TABLE t (id int PRIMARY KEY, parent int); CREATE TABLE keyless (n int UNIQUE);
              INSERT INTO parents VALUES (1), (2); INSERT INTO t VALUES (1, 1), (2, 2)""")
    it.create(it.source_request("t"))
    it.refusal(it.source_request("keyless", "missing"), "no primary key", "There is no table")
    # A sink in the same database would give the user more than SELECT.
    it.create(it.in_sqlite(it.sink_request("t", "copy")))
    it.must_become(lambda: it.sqlite("SELECT id FROM copy"), [["1"], ["2"]])

    it.sql(f"{CASCADE}; DELETE FROM parents WHERE id = 1")
    if it.sql("SHOW VARIABLES LIKE 'innodb_native_foreign_keys'"):
        it.create(it.source_request("t"))
        it.must_become(lambda: it.sqlite("SELECT id FROM copy"), [["2"]])
    else:
        it.refusal(it.source_request("t"), "foreign key up cascades")
        it.must_show(it.name, "The source then reads the table again")


def values_arrive_unchanged(it: Provisioner) -> None:
    it.sql("""CREATE TABLE t (id varchar(700) COLLATE utf8mb4_bin PRIMARY KEY, a bigint unsigned DEFAULT 3, b decimal(30, 4), c datetime(6), d timestamp(6) NULL,
                              e date, f time(6), g json, h blob, i boolean, j enum('x', 'y'), k double, l year)""")
    it.copy("t")
    it.sql("""INSERT INTO t VALUES (repeat('k', 700), 18446744073709551615, 12345678901234567890.1234, '2024-02-29 13:00:00.123456', '2001-01-01 00:00:00.000001',
                  '0050-01-01', '-100:00:00.000001', '[1]', 'abc', true, 'y', 1e300, 2024); INSERT INTO t (id, a) VALUES ('k', NULL), ('K', 1)""")
    it.must_equal("*")
    must(f"ALTER TABLE `{it.name}`" not in it.node.said(), "the sink has altered its new table")


def a_logged_statement_that_only_reads_the_table_is_no_gap(it: Provisioner) -> None:
    it.sql("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1); CREATE SCHEMA percona; CREATE TABLE percona.checksums (n int PRIMARY KEY)")
    it.copy("t")
    it.must_equal("id")

    it.sql(f"""SET binlog_format = STATEMENT; REPLACE INTO percona.checksums SELECT count(*) FROM {it.name}.t; UPDATE percona.checksums SET n = 2;
               SET binlog_format = ROW; INSERT INTO t VALUES (2)""")
    it.must_equal("id")
    must(not it.node.request("GET", f"/connectors/{it.name}/gaps")["gaps"], "a checksum is a gap")

    it.sql("SET binlog_format = STATEMENT; INSERT INTO t VALUES (3)")
    it.must_equal("id")


CASES = [a_cascade_is_logged_or_else_refused_or_a_gap, values_arrive_unchanged, a_logged_statement_that_only_reads_the_table_is_no_gap]
