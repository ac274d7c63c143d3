//! Tests that all ways of querying a table return the same rows, including after the query that
//! writes the table is replaced.

use headwater_client::Record;
use headwater_serdes::block_on;
use serde_json::json;

use crate::support::*;

const TABLE: &str =
    "CREATE TABLE a (k STRING PRIMARY KEY, v INT) WITH (kafka_topic='a', value_format='JSON');";

#[test]
fn a_recreated_table_does_not_have_the_rows_of_the_dropped_one() {
    let it = Fixture::start(&[("a", 1)]);
    it.produce(["real", "test"].map(|key| record("a", 0, json!({"v": 1})).with_key(key)));
    it.run(&format!("{TABLE} CREATE TABLE t AS SELECT * FROM a;"));
    it.await_rows("SELECT COUNT(*) FROM t;", "[2]");
    // Also wait until the rows are visible in the table's topic, which a query with ROWOFFSET
    // reads. The state store can have the rows before the topic has their commit marker.
    it.await_rows("SELECT COUNT(ROWOFFSET) FROM t;", "[2]");
    let created = it.run("DROP TABLE t; CREATE TABLE t AS SELECT * FROM a WHERE k <> 'test';");
    it.await_rows("SELECT k FROM t;", r#"["real"]"#);
    assert!(created[1]["warnings"].to_string().contains("already has records"), "{created}");
    it.pause();
    it.await_rows("SELECT k FROM t;", r#"["real"]"#);
}

#[test]
fn an_insert_into_the_table_of_a_query_gets_a_warning_in_the_shell() {
    let it = Fixture::start(&[("a", 1)]);
    it.run(&format!("{TABLE} CREATE TABLE t AS SELECT * FROM a;"));
    let inserted = it.server.client().post("/sql/script", "INSERT INTO t VALUES ('x', 1);").text();
    assert!(inserted.contains("only to the topic T"), "{inserted}");
}

#[test]
fn an_insert_of_several_rows_keeps_their_order_and_writes_none_if_one_is_invalid() {
    let it = Fixture::start(&[("a", 3)]);
    it.run(&format!("{TABLE} INSERT INTO a VALUES ('x', 1), ('y', 2), ('x', 1 + 2);"));

    for invalid in ["(NULL, 5)", "('w', 'five')", "('w')"] {
        let statement = format!("INSERT INTO a VALUES ('z', 4), {invalid};");
        let refused = it.server.client().post("/sql/script", &statement).text();
        assert!(refused.contains("error"), "{refused}");
    }
    assert_eq!(it.rows("SELECT k, v FROM a;"), r#"["x",3] ["y",2]"#);
}

#[test]
fn a_replacement_keeps_the_properties_and_deletes_rows_that_no_longer_match() {
    let it = Fixture::start(&[("a", 1)]);
    it.run(&format!(
        "{TABLE} CREATE TABLE plain AS SELECT * FROM a; INSERT INTO a VALUES ('x', 10);
         SET 'processing.guarantee' = 'at_least_once'; CREATE TABLE f AS SELECT * FROM a;
         CREATE TABLE topic_of_f (k STRING PRIMARY KEY, v INT) WITH (kafka_topic='F', value_format='JSON');"
    ));
    it.await_rows("SELECT v FROM topic_of_f;", "[10]");
    it.pause();
    let replaced = it.run(
        "ALTER TABLE a ADD COLUMN w INT; CREATE OR REPLACE TABLE f AS SELECT k, v FROM a WHERE v > 10;
         INSERT INTO a (k, v) VALUES ('x', 9); RESUME ALL;",
    );
    assert!(replaced[1]["warnings"].to_string().contains("keeps the rows of the old query"));
    it.await_rows("SELECT v FROM topic_of_f;", "");
    assert_eq!(
        ["PLAIN", "F"].map(|sink| it.query(sink)["guarantee"].clone()),
        ["exactly_once_v2", "at_least_once"]
    );
}

#[test]
fn a_table_above_the_memory_limit_is_counted_filtered_and_sampled() {
    let it = Fixture::with_settings(&[("a", 2)], &[("headwater.sql.query.max.bytes", "200000")]);
    it.produce(
        (0..4_000)
            .map(|n| record("a", n % 2, json!({"v": n})).with_key(format!("{:04}", n % 3_000))),
    );
    it.run(TABLE);
    assert_eq!(it.rows("SELECT COUNT(*), MIN(v) FROM a;"), "[3000,1000]");
    assert_eq!(it.rows("SELECT k FROM a WHERE v IN (5, 2999);"), r#"["2999"]"#);
    assert_eq!(it.rows("SELECT * FROM a LIMIT 1;"), r#"["0000",3000]"#);
    assert_eq!(it.rows("SELECT * FROM a;").split(' ').count(), 3_000);
}

#[test]
fn a_table_above_the_spill_limit_is_refused() {
    let limits = [
        ("headwater.sql.query.max.bytes", "20000"),
        ("headwater.sql.query.max.spill.bytes", "1000"),
    ];
    let it = Fixture::with_settings(&[("a", 1)], &limits);
    it.produce((0..500).map(|n| record("a", 0, json!({"v": n})).with_key(n.to_string())));
    it.run(TABLE);
    let response = it.rows("SELECT COUNT(*) FROM a;");
    assert!(response.contains("query.max.spill.bytes"), "{response}");
}

#[test]
fn a_scan_has_the_windows_that_an_existing_topic_keeps_and_warns_if_its_retention_grows() {
    const DAY_MS: i64 = 86_400_000;
    let it = Fixture::start(&[("s", 1), ("T", 1)]);
    let keep_days = |topic, days: i64| {
        block_on(
            admin(&it.broker)
                .set_topic_config(topic, &[("retention.ms", Some(&(days * DAY_MS).to_string()))]),
        )
        .unwrap()
    };

    keep_days("s", 60);
    keep_days("T", 60);
    it.produce([30, 0].map(|days| Record {
        timestamp: Some(recent_ms() - days * DAY_MS),
        ..record("s", 0, json!({"v": days})).with_key("a")
    }));

    it.run(
        "SET 'ksql.source.partitioner' = 'murmur2';
         CREATE STREAM s (k STRING KEY, v INT) WITH (kafka_topic='s', value_format='JSON');
         CREATE TABLE t AS SELECT k, MAX(v) v FROM s WINDOW TUMBLING (SIZE 1 HOUR) GROUP BY k;",
    );
    it.await_rows("SELECT v FROM t;", "[30] [0]");

    let warns = || {
        it.server
            .client()
            .post("/query-stream", "SELECT v FROM t;")
            .text()
            .contains("keeps windows longer")
    };
    assert!(!warns());
    keep_days("T", 90);
    eventually(warns, true);
}

#[test]
fn an_outer_join_without_grace_is_refused_wherever_it_is() {
    let it = Fixture::start(&[("a", 1), ("s", 1), ("t", 1), ("u", 1)]);
    it.run(TABLE);
    for name in ["s", "t", "u"] {
        it.run(&format!(
            "CREATE STREAM {name} (k STRING KEY, v INT) WITH (kafka_topic='{name}', \
             value_format='JSON');"
        ));
    }

    let stream = "JOIN t WITHIN 10 SECONDS GRACE PERIOD 1 MINUTE ON s.k = t.k";
    let table = "JOIN a ON s.k = a.k";
    let eager = "LEFT JOIN u WITHIN 10 SECONDS ON s.k = u.k";
    for joins in [format!("LEFT {stream} {eager}"), format!("{eager} LEFT {stream}")] {
        let create = format!("CREATE STREAM w AS SELECT * FROM s {joins};");
        it.server.client().refused(&create, 40001, "GRACE PERIOD");
    }
    let created = it.run(&format!("CREATE STREAM x AS SELECT * FROM s LEFT {stream} {table};"));
    assert!(!created[0]["warnings"].to_string().contains("delays each record"), "{created}");
}
