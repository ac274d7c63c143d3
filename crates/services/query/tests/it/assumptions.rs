//! Tests SQL queries with keys from a non-default partitioner, added partitions, recreated topics
//! and lost offsets.

use headwater_client::Record;
use headwater_client::admin::NewTopic;
use headwater_serdes::block_on;
use serde_json::json;

use crate::support::*;

const STREAM: &str =
    "CREATE STREAM s (k STRING KEY, v INT) WITH (kafka_topic='s', value_format='JSON');";
const COUNT: &str = "CREATE TABLE t AS SELECT k, COUNT(*) n FROM s GROUP BY k;";

fn ones(count: usize) -> impl Iterator<Item = Record> {
    (0..count).map(|_| Record::new("s", r#"{"v": 1}"#).with_key("a"))
}

#[test]
fn keys_of_another_partitioner_are_found_and_joined() {
    let it = Fixture::start(&[("u", 3), ("c", 3)]);
    let join =
        |name| format!("CREATE STREAM {name} AS SELECT uid, v FROM c JOIN u ON c.uid = u.id;");
    it.run(
        "CREATE SOURCE TABLE u (id STRING PRIMARY KEY, v INT) WITH (kafka_topic='u', value_format='JSON');
         CREATE STREAM c (uid STRING) WITH (kafka_topic='c', value_format='JSON');",
    );
    it.run(&join("early"));
    it.produce((0..30).map(|n| record("u", n % 3, json!({"v": n})).with_key(format!("k{n}"))));
    it.produce((0..30).map(|n| record("c", n % 2, json!({"uid": format!("k{n}")}))));
    it.run(&join("later"));
    it.await_rows("SELECT COUNT(*) FROM early;", "[30]");
    it.await_rows("SELECT COUNT(*) FROM later;", "[30]");
    let keys: Vec<_> = (0..30).map(|n| format!("'k{n}'")).collect();
    let scanned = || it.server.metric("headwater_sql_key_lookups_total{route=\"scanned\"}");
    eventually(
        || {
            let before = scanned();
            (
                it.rows(&format!("SELECT COUNT(*) FROM u WHERE id IN ({});", keys.join(", "))),
                scanned() - before,
            )
        },
        ("[30]".to_owned(), 0),
    );
}

#[test]
fn a_change_of_the_partitioner_stops_a_query_that_relies_on_it() {
    let it = Fixture::start(&[("s", 2)]);
    it.produce(ones(1));
    it.produce((0..50).map(|n| Record::new("s", "{}").with_key(format!("k{n}"))));
    it.run(&format!("{STREAM} {COUNT}"));
    it.produce((0..2).map(|partition| record("s", partition, json!({})).with_key("a")));
    it.await_error("T", "murmur2");
    it.run(&format!("DROP TABLE t; {COUNT}"));
    it.await_rows("SELECT n FROM t WHERE k = 'a';", "[3]");
}

#[test]
fn a_table_that_is_not_joined_takes_the_keys_of_a_later_partitioner() {
    let it = Fixture::start(&[("u", 2)]);
    let row = |n: i32| Record::new("u", r#"{"v": 1}"#).with_key(format!("k{n}"));
    it.produce((0..40).map(|n| row(n).with_timestamp(recent_ms())));
    it.run(
        "CREATE TABLE u (k STRING PRIMARY KEY, v INT) WITH (kafka_topic='u', value_format='JSON');
         CREATE TABLE kept AS SELECT * FROM u WHERE v > 0;
         CREATE TABLE t AS SELECT v, COUNT(*) n FROM u GROUP BY v HAVING COUNT(*) > 0;",
    );

    it.produce((30..60).map(|n| row(n).with_partition(n % 2)));
    it.await_rows("SELECT COUNT(*) FROM kept;", "[60]");
    it.await_rows("SELECT n FROM t;", "[60]");
    assert_eq!(it.warnings() + &it.problems(), "[]");
}

#[test]
fn a_table_whose_topic_has_grown_has_each_key_once() {
    let it = Fixture::start(&[("u", 2)]);
    let start = recent_ms();
    let rows = |v: i64| {
        let row = Record::new("u", json!({"v": v}).to_string()).with_timestamp(start + v);
        (0..40).map(move |n| row.clone().with_key(format!("k{n}")))
    };
    it.produce(rows(1));
    block_on(admin(&it.broker).create_partitions("u", 4)).unwrap();
    it.produce(rows(2).zip(0..).map(|(row, n)| Record { partition: Some(n % 4), ..row }));

    it.run(
        "CREATE TABLE u (k STRING PRIMARY KEY, v INT) WITH (kafka_topic='u', value_format='JSON');
         CREATE TABLE t AS SELECT v, COUNT(*) n FROM u GROUP BY v HAVING COUNT(*) > 0;",
    );
    it.await_rows("SELECT v, n FROM t;", "[2,40]");
}

#[test]
fn a_view_whose_table_gets_more_partitions_is_repaired_as_its_error_says() {
    const VIEW: &str = "MATERIALIZED VIEW total AS SELECT sum(v) AS n FROM u;";
    let it = Fixture::start(&[("u", 1)]);
    let row = |partition, v: i64| {
        record("u", partition, json!({"v": v})).with_key("a").with_timestamp(recent_ms() + v)
    };
    it.produce([row(0, 1)]);
    it.run(&format!(
        "CREATE TABLE u (k STRING PRIMARY KEY, v INT) WITH (kafka_topic='u', value_format='JSON');
         CREATE {VIEW}"
    ));
    it.await_rows("SELECT n FROM total;", "[1]");

    block_on(admin(&it.broker).create_partitions("u", 2)).unwrap();
    it.produce([row(1, 2)]);
    it.await_error("TOTAL", "run CREATE OR REPLACE MATERIALIZED VIEW");
    it.run(&format!("CREATE OR REPLACE {VIEW}"));
    it.await_rows("SELECT n FROM total;", "[2]");
}

#[test]
fn added_partitions_are_read() {
    let it = Fixture::start(&[("s", 2)]);
    it.run(&format!("{STREAM} CREATE TABLE t AS SELECT v, COUNT(*) n FROM s GROUP BY v;"));
    let mut push =
        it.server.client().post("/query-stream", "SELECT v FROM s EMIT CHANGES LIMIT 5;");
    push.line();
    it.produce(ones(1));
    it.await_rows("SELECT n FROM t;", "[1]");
    block_on(admin(&it.broker).create_partitions("s", 4)).unwrap();
    it.produce((0..4).map(|partition| record("s", partition, json!({"v": 1}))));
    it.await_rows("SELECT n FROM t;", "[5]");
    assert_eq!(push.text().lines().count(), 5);
}

#[test]
fn a_recreated_source_is_read_from_its_beginning() {
    let it = Fixture::start(&[("s", 1)]);
    it.run(&format!("{STREAM} {COUNT} CREATE STREAM o AS SELECT * FROM s;"));
    let admin = admin(&it.broker);
    for (count, total) in [(10, "[10]"), (15, "[25]")] {
        it.produce(ones(count));
        it.await_rows("SELECT COUNT(*) FROM o;", total);
        it.await_rows("SELECT n FROM t;", total);
        block_on(admin.delete_topic("s")).unwrap();
        block_on(admin.create_topic(NewTopic { partitions: Some(1), ..NewTopic::new("s") }))
            .unwrap();
    }
}

#[test]
fn a_start_without_the_offsets_of_a_recreated_source_is_reported() {
    let it = Fixture::start(&[("s", 1)]);
    it.run(&format!("{STREAM} {COUNT}"));
    it.produce(ones(10));
    it.await_rows("SELECT n FROM t;", "[10]");
    it.pause();
    let admin = admin(&it.broker);
    let group = it.query("T")["consumerGroupId"].clone();
    eventually(|| block_on(admin.delete_group(group.as_str().unwrap())).is_ok(), true);
    block_on(admin.delete_topic("s")).unwrap();
    block_on(admin.create_topic(NewTopic { partitions: Some(1), ..NewTopic::new("s") })).unwrap();
    it.produce(ones(5));
    it.run("RESUME ALL;");
    it.await_rows("SELECT n FROM t;", "[15]");
    it.await_rows(
        "SELECT COUNT(*) > 0 FROM KSQL_PROCESSING_LOG WHERE \
         message->recordProcessingError->errorMessage LIKE '%reads s from the beginning%';",
        "[true]",
    );
}

#[test]
fn a_deleted_changelog_is_an_error() {
    let it = Fixture::start(&[("s", 1)]);
    it.run(&format!("{STREAM} {COUNT}"));
    it.produce(ones(10));
    it.await_rows("SELECT n FROM t;", "[10]");
    it.pause();
    let changelog =
        topics(&it.broker).into_iter().find(|name| name.ends_with("-changelog")).unwrap();
    block_on(admin(&it.broker).delete_topic(&changelog)).unwrap();
    it.run("RESUME ALL;");
    it.await_error("T", "-changelog was deleted");
}

#[test]
fn lost_offsets_are_an_error() {
    let it = Fixture::start(&[("s", 1)]);
    it.run(&format!("{STREAM} {COUNT} CREATE STREAM o AS SELECT * FROM s;"));
    it.produce(ones(10));
    it.await_rows("SELECT n FROM t;", "[10]");
    it.pause();
    for sink in ["T", "O"] {
        let group = it.query(sink)["consumerGroupId"].clone();
        eventually(
            || block_on(admin(&it.broker).delete_group(group.as_str().unwrap())).is_ok(),
            true,
        );
    }
    it.run("RESUME ALL;");
    it.await_error("T", "no committed offset");
    it.await_error("O", "no committed offset");
    assert_eq!(it.rows("SELECT n FROM t;"), "[10]");
    let warning = "The rows of T may be out of date. Its query has failed.";
    for query in ["SELECT n FROM t;", "SELECT n FROM t WHERE k = 'a';"] {
        eventually(|| it.server.client().post("/query", query).text().contains(warning), true);
    }
}

#[test]
fn a_join_finds_the_json_keys_of_a_connector() {
    const IDS: i32 = 60;
    let it = Fixture::start(&[("plain", 3), ("wrapped", 3), ("o", 3)]);
    let start = recent_ms();
    it.produce((0..IDS).flat_map(|id| {
        let key = json!({"id": id});
        let row = |topic| Record::new(topic, json!({"n": id}).to_string()).with_timestamp(start);
        [
            row("plain").with_key(key.to_string()),
            row("wrapped").with_key(json!({"schema": null, "payload": key}).to_string()),
            row("o").with_timestamp(start + 1),
        ]
    }));

    it.run(
        "CREATE TABLE p (k STRUCT<id INT> PRIMARY KEY, n INT) WITH (kafka_topic='plain', format='JSON');
         CREATE TABLE w (k STRUCT<id INT> PRIMARY KEY, n INT) WITH (kafka_topic='wrapped', format='JSON');
         CREATE STREAM o (n INT) WITH (kafka_topic='o', value_format='JSON');
         CREATE STREAM looked_up WITH (key_format='JSON')
           AS SELECT p.k, p.n AS n FROM o JOIN p ON STRUCT(id := o.n) = p.k;
         CREATE TABLE joined AS SELECT p.k, w.n AS n FROM p JOIN w ON p.k = w.k;
         CREATE TABLE copied AS SELECT * FROM p;",
    );
    it.await_rows("SELECT COUNT(*) FROM looked_up;", &format!("[{IDS}]"));
    it.await_rows("SELECT COUNT(*) FROM joined;", &format!("[{IDS}]"));
    for id in 0..10 {
        let query = format!("SELECT n FROM copied WHERE k = STRUCT(id := {id});");
        it.await_rows(&query, &format!("[{id}]"));
    }
}

#[test]
fn json_keys_of_another_form_are_repartitioned_or_stop_the_query() {
    let it = Fixture::start(&[("u", 3), ("c", 3), ("own", 3)]);
    let rows = |topic: &'static str, field: &'static str| {
        let row = move |n| Record::new(topic, r#"{"v":1}"#).with_key(json!({field: n}).to_string());
        (0..30).map(row)
    };
    let table = |name| {
        format!(
            "CREATE TABLE {name} (k STRUCT<id INT> PRIMARY KEY, v INT) WITH \
             (kafka_topic='{name}', format='JSON');"
        )
    };

    // No sample shows the connector's form, and the setting does not rule it out.
    it.run(&format!(
        "{} CREATE STREAM c (uid STRUCT<id INT>) WITH (kafka_topic='c', value_format='JSON');
         SET 'ksql.source.partitioner' = 'murmur2';
         CREATE STREAM j WITH (key_format='JSON') AS SELECT uid, v FROM c JOIN u ON c.uid = u.k;",
        table("u")
    ));
    it.produce(rows("u", "id"));
    it.produce((0..30).map(|n| record("c", n % 3, json!({"uid": {"id": n}}))));
    it.await_rows("SELECT COUNT(*) FROM j;", "[30]");

    // The sample has only the query's own form.
    it.produce(rows("own", "ID"));
    it.run(&table("own"));
    it.run("SET 'ksql.source.partitioner' = 'murmur2'; CREATE TABLE t AS SELECT * FROM own;");
    it.await_rows("SELECT COUNT(*) FROM t;", "[30]");
    it.produce(rows("own", "id"));
    it.await_error("T", "serialized in another form");
}

#[test]
fn a_json_key_with_escapes_is_counted_although_the_sample_had_none() {
    let it = Fixture::start(&[("s", 4)]);
    let records = |name: &'static str| {
        (0..30).map(move |n| Record::new("s", r#"{"v":1}"#).with_key(format!(r#""{name}{n}""#)))
    };
    it.produce(records("Ann"));
    it.run(&format!(
        "SET 'auto.offset.reset' = 'earliest';
         CREATE STREAM s (k STRING KEY, v INT) WITH (kafka_topic='s', format='JSON'); {COUNT}"
    ));

    // Python's `json.dumps` writes the first form, and a query the second.
    it.produce(records(r"Zo\u00eb").chain(records("Zoë")));
    it.await_rows("SELECT COUNT(*), SUM(n) FROM t;", "[60,90]");
    for n in 0..10 {
        it.await_rows(&format!("SELECT n FROM t WHERE k = 'Zoë{n}';"), "[2]");
    }
}
