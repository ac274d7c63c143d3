//! Tests how SQL queries handle records that are unreadable, late or too large, or that overflow a
//! sum.

use headwater_client::Record;
use serde_json::json;

use crate::support::*;

const STREAM: &str = "CREATE STREAM s (k STRING, v STRING, t BIGINT) WITH (kafka_topic='s', \
                      value_format='JSON', timestamp='t');";

fn row(k: &str, v: &str, t: i64) -> Record {
    record("s", 0, json!({"k": k, "v": v, "t": t}))
}

#[test]
fn records_that_the_broker_would_refuse_are_skipped_and_counted() {
    let it = Fixture::skipping(&[("s", 1)]);
    let now = recent_ms();
    it.produce([row("a", "", now * 1000), row(&"k".repeat(70_000), "", now)]);
    it.produce([
        row("a", &"x".repeat(600_000), now),
        row("a", &"y".repeat(600_000), now),
        row("a", "z", now),
    ]);
    it.run(&format!(
        "{STREAM} CREATE STREAM o AS SELECT v, UCASE(v) FROM s;
         CREATE TABLE lists AS SELECT k, COUNT(*) n, COLLECT_LIST(v) vs FROM s GROUP BY k;
         CREATE TABLE counts AS SELECT k, APPROX_COUNT_DISTINCT(v) n FROM s GROUP BY k;"
    ));
    it.await_rows("SELECT v FROM o;", r#"[""] ["z"]"#);
    it.await_rows("SELECT n, ARRAY_LENGTH(vs) FROM lists;", "[2,2]");
    it.await_rows("SELECT n FROM counts;", "[3]");
    eventually(
        || ["O", "LISTS", "COUNTS"].map(|sink| it.query(sink)["skippedRecords"].clone()),
        [3, 3, 2],
    );
}

#[test]
fn null_keys_are_counted_if_they_are_skipped() {
    let it = Fixture::start(&[("s", 1)]);
    it.produce([row("a", "", 0), record("s", 0, json!({"t": 0})).with_key("x")]);
    it.run(&format!(
        "SET 'ksql.errors.policy' = 'skip'; {STREAM}
         CREATE TABLE t (id STRING PRIMARY KEY, k STRING) WITH (kafka_topic='s', value_format='JSON');
         CREATE TABLE of_stream AS SELECT k, COUNT(*) FROM s GROUP BY k;
         CREATE TABLE copy AS SELECT * FROM t;
         CREATE TABLE of_table AS SELECT k, COUNT(*) FROM t GROUP BY k;"
    ));
    eventually(
        || ["OF_STREAM", "COPY", "OF_TABLE"].map(|sink| it.query(sink)["skippedRecords"].clone()),
        [1, 1, 2],
    );
}

#[test]
fn an_overflow_fails_until_the_query_is_told_to_skip() {
    let it = Fixture::with_settings(&[("s", 1)], &[KSQLDB]);
    it.produce([60, 60, 1].map(|p| record("s", 0, json!({"k": 1, "p": p, "big": i64::MAX}))));
    let sum = "CREATE OR REPLACE TABLE t AS SELECT k, COUNT(*) n, SUM(p) total FROM s GROUP BY k;";
    it.run(&format!(
        "CREATE STREAM s (k INT, p DECIMAL(4, 2), big BIGINT) WITH (kafka_topic='s', \
         value_format='JSON'); {sum}"
    ));
    it.await_error("T", "offset 1 of s-0");
    // The failed query's lag must include the unprocessed records in its repartition topic.
    eventually(|| it.query("T")["lag"].as_i64().is_some_and(|lag| lag > 0), true);
    assert!(it.rows("SELECT SUM(big) FROM s;").contains("overflows"));
    assert!(it.rows("SELECT k, SUM(p) FROM s GROUP BY k EMIT CHANGES;").contains("overflows"));
    it.run(&format!("SET 'ksql.errors.policy' = 'skip'; {sum}"));
    it.await_rows("SELECT n, total FROM t;", "[2,61.00]");
}

#[test]
fn a_dead_letter_is_the_source_record_also_after_a_repartition() {
    let it = Fixture::start(&[("s", 1), ("dead", 1)]);
    let now = recent_ms();
    it.produce([
        row("a", "first", now),
        Record::new("s", r#"{"v": "bad", "t": []}"#),
        row("a", "late", now - 60_000),
    ]);
    it.run(&format!(
        "{STREAM} SET 'ksql.errors.dead.letter.topic' = 'dead';
         CREATE TABLE t AS SELECT k, COUNT(*) n FROM s WINDOW TUMBLING (SIZE 1 SECOND, GRACE PERIOD 1 SECOND) GROUP BY k;
         CREATE STREAM dead (v STRING, o BYTES HEADER('__streams.errors.offset')) WITH (kafka_topic='dead', value_format='JSON');"
    ));
    it.await_rows("SELECT v, FROM_BYTES(o, 'utf8') FROM dead;", r#"["bad","1"] ["late","2"]"#);
}

#[test]
fn a_history_query_widens_its_inferred_types() {
    let it = Fixture::start(&[("x", 1)]);
    it.produce(
        (0..120).map(|n| record("x", 0, json!({"a": 1.5, "b": n, "old": 1, "id": u64::MAX - n}))),
    );
    it.produce((0..300).map(|_| record("x", 0, json!({"a": 1, "b": null, "id": 1}))));
    for (selected, expected) in [
        ("COUNT(*)", "[420]"),
        ("SUM(a)", "[480.0]"),
        ("MAX(b)", "[119]"),
        ("SUM(old)", "[120]"),
        ("COUNT(DISTINCT id)", "[121]"),
    ] {
        assert_eq!(it.rows(&format!("SELECT {selected} FROM x;")), expected);
    }
    assert!(
        it.server
            .client()
            .post("/query-stream", "SELECT * FROM x;")
            .line()
            .unwrap()
            .contains("OLD")
    );
    assert_eq!(it.server.metric("headwater_sql_processing_errors_total"), 0);
}

#[test]
fn a_history_query_reports_skipped_records_and_nonstandard_nulls() {
    let it = Fixture::with_settings(&[("x", 1)], &[KSQLDB, SKIP]);
    it.produce([json!({"a": 1}), json!({"a": null})].map(|value| record("x", 0, value)));
    let response = |path, query| it.server.client().post(path, query).text();
    assert!(response("/query", "SELECT a FROM x WHERE a NOT IN (1);").contains("standard SQL"));
    assert!(!response("/query", "SELECT a FROM x WHERE a <> 1;").contains("standard SQL"));
    it.produce([Record::new("x", "{broken")]);
    for path in ["/query", "/query-stream", "/sql/script"] {
        assert!(response(path, "SELECT COUNT(*) FROM x;").contains("offset 2 of x-0"), "{path}");
    }
}

#[test]
fn a_history_query_warns_if_an_integer_overflows() {
    let it = Fixture::with_settings(&[("x", 1)], &[KSQLDB, SKIP]);
    it.produce([record("x", 0, json!({"price": 2_000_000, "count": 3_000}))]);
    it.run("CREATE STREAM s (price INT, count INT) WITH (kafka_topic='x', value_format='JSON');");
    for (query, overflows) in [
        ("SELECT SUM(price * count) FROM s;", true),
        ("SELECT price FROM s WHERE ROWTIME > UNIX_TIMESTAMP() - 30 * 24 * 60 * 60 * 1000;", true),
        ("SELECT price FROM s WHERE price * count > 2000000000;", true),
        ("SELECT CAST(3000000000 AS INT);", true),
        ("SELECT SUM(CAST(price AS BIGINT) * count), CAST(2147483647.9 AS INT) FROM s;", false),
    ] {
        let response = it.server.client().post("/query", query).text();
        assert_eq!(response.contains("An integer overflows"), overflows, "{query}: {response}");
    }
}

#[test]
fn in_ksqldbs_dialect_a_row_of_an_outer_join_counts_as_skipped_only_while_it_has_no_group() {
    let it = Fixture::start(&[("p", 1), ("o", 1)]);
    it.produce(["a", "b"].map(|key| record("p", 0, json!({"o": "x"})).with_key(key)));
    it.run(
        "CREATE TABLE p (id STRING PRIMARY KEY, o STRING) WITH (kafka_topic='p', value_format='JSON');
         CREATE TABLE o (k STRING PRIMARY KEY, c INT) WITH (kafka_topic='o', value_format='JSON');
         SET 'ksql.dialect' = 'ksqldb';
         CREATE TABLE direct AS SELECT c, COUNT(*) n FROM p LEFT JOIN o ON p.o = o.k GROUP BY c HAVING COUNT(*) > 0;
         CREATE TABLE j AS SELECT id, c FROM p LEFT JOIN o ON p.o = o.k;
         CREATE TABLE chained AS SELECT c, COUNT(*) n FROM j GROUP BY c HAVING COUNT(*) > 0;",
    );
    let skipped = || ["DIRECT", "CHAINED"].map(|sink| it.query(sink)["skippedRecords"].clone());
    eventually(skipped, [2, 2]);
    it.await_warning("key is NULL, now 2.");
    it.await_problem("query-skips-records", "DIRECT");

    it.pause();
    it.run("RESUME ALL; INSERT INTO o VALUES ('x', 7);");
    it.await_rows("SELECT c, n FROM direct;", "[7,2]");
    eventually(skipped, [0, 0]);
    eventually(|| it.warnings() + &it.problems(), "[]");
}
