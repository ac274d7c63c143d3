//! Tests tables whose topics do not have their whole history, because of retention, compaction or
//! a snapshot.

use headwater_client::{PartitionIndex, Record, TopicPartition};
use headwater_serdes::block_on;
use serde_json::json;

use crate::support::*;

const TABLE: &str =
    "CREATE TABLE t (k STRING PRIMARY KEY, v INT) WITH (kafka_topic='t', value_format='JSON');";
const COPY: &str = "CREATE TABLE o AS SELECT * FROM t;";

fn row(key: &str, v: i64) -> Record {
    Record::new("t", json!({"v": v}).to_string()).with_key(key)
}

fn policy(it: &Fixture, topic: &str) -> String {
    let settings = block_on(admin(&it.broker).topic_config(topic)).unwrap();
    settings.into_iter().find(|it| it.name == "cleanup.policy").unwrap().value.unwrap()
}

#[test]
fn an_existing_topic_is_compacted_only_if_it_is_unused_and_the_statement_asks() {
    let it = Fixture::start(&[("t", 1), ("UNASKED", 1), ("ASKED", 1), ("USED", 1), ("MEANT", 1)]);
    it.produce([Record::new("USED", "{}").with_key("a")]);
    assert!(it.run(TABLE).to_string().contains("config t cleanup.policy=compact"));

    for (name, with, expected, warns) in [
        ("UNASKED", "", "delete", true),
        ("ASKED", "WITH (cleanup_policy='compact')", "compact", false),
        ("USED", "WITH (cleanup_policy='compact')", "delete", true),
        ("MEANT", "WITH (cleanup_policy='delete')", "delete", false),
    ] {
        let created = it.run(&format!("CREATE TABLE {name} {with} AS SELECT * FROM t;"));
        eventually(|| policy(&it, name), expected);
        for shown in [created.to_string(), it.warnings()] {
            assert_eq!(shown.contains(&format!("unchanged rows of {name} ")), warns, "{shown}");
        }
    }
    it.await_warning("The topic USED already has records");
    assert_eq!(it.problems(), "");

    block_on(admin(&it.broker).set_topic_config("ASKED", &[("cleanup.policy", Some("delete"))]))
        .unwrap();
    it.await_warning("unchanged rows of ASKED");
}

#[test]
fn a_table_whose_topic_has_lost_records_damages_only_a_later_query() {
    let it = Fixture::start(&[("t", 1)]);
    it.produce([row("a", 1), row("b", 2)]);
    it.run(&format!("{TABLE} CREATE TABLE early AS SELECT * FROM t;"));
    it.await_rows("SELECT SUM(v) FROM early;", "[3]");

    let first = vec![(TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(0) }, 1)];
    block_on(admin(&it.broker).run(async move |admin| admin.delete_records(first).await)).unwrap();
    let selected = it.server.client().post("/sql/query", "SELECT * FROM t;").text();
    for response in [selected, it.run(COPY).to_string()] {
        assert!(response.contains("t has lost its first records"), "{response}");
    }
    eventually(|| it.problems(), "query-inexact O");

    let meant = it.run(
        "CREATE TABLE expiring (k STRING PRIMARY KEY, v INT)
           WITH (kafka_topic='t', value_format='JSON', cleanup_policy='delete');
         CREATE TABLE meant AS SELECT * FROM expiring;",
    );
    assert_eq!(meant[1]["warnings"], json!([]));

    it.run("ACKNOWLEDGE CTAS_O_1;");
    eventually(|| it.problems(), "");
}

#[test]
fn a_tombstone_that_expires_during_a_pause_is_reported() {
    let broker = broker().set("log.cleaner.backoff.ms", "50").topic("t", 1).start().unwrap();
    let it = Fixture { server: Server::open(&options(&broker)), broker };
    let settings = [
        ("cleanup.policy", Some("compact")),
        ("delete.retention.ms", Some("1")),
        ("segment.ms", Some("1")),
        ("min.cleanable.dirty.ratio", Some("0")),
    ];
    block_on(admin(&it.broker).set_topic_config("t", &settings)).unwrap();
    it.produce([row("a", 1)]);
    it.run(&format!("{TABLE} {COPY}"));
    it.await_rows("SELECT SUM(v) FROM o;", "[1]");

    // A pause alone loses nothing, however long it is.
    it.pause();
    it.produce([row("b", 2)]);
    it.run("RESUME ALL;");
    it.await_rows("SELECT SUM(v) FROM o;", "[3]");
    assert_eq!(it.warnings(), "[]");

    it.pause();
    it.produce([Record { value: None, ..row("a", 0) }]);
    let is_expired = || {
        it.produce([row("c", 4)]);
        let first = it.server.client().post("/query", "PRINT t FROM BEGINNING LIMIT 2;").text();
        first.contains("key: c")
    };
    eventually(is_expired, true);

    it.run("RESUME ALL;");
    it.await_warning("tombstones-expired");
    it.await_problem("query-inexact", "O");
}

#[test]
fn a_stream_that_is_older_than_its_table_needs_a_choice_of_rows() {
    let it = Fixture::start(&[("s", 2), ("t", 2)]);
    let start = recent_ms();
    let event = |key: &str| Record::new("s", json!({"k": key}).to_string());
    it.produce(["a", "b", "unknown"].map(|key| event(key).with_timestamp(start)));

    // The later row of `b` is in the first partition.
    let rows = [("b", 2, 1), ("a", 10, 0), ("b", 20, 0)];
    it.produce(rows.map(|(key, v, at)| row(key, v).with_partition(at).with_timestamp(start + v)));

    let select = "SELECT t.k, v FROM s JOIN t ON s.k = t.k;";
    it.run(&format!(
        "{TABLE} CREATE STREAM s (k STRING) WITH (kafka_topic='s', value_format='JSON');"
    ));
    let create = format!("CREATE STREAM missed AS {select}");
    it.server.client().refused(&create, 40001, "SET 'ksql.source.table.backfill' = 'true';");
    it.run(&format!(
        "SET 'ksql.source.table.backfill' = 'false'; {create}
         SET 'ksql.source.table.backfill' = 'true'; CREATE STREAM filled AS {select}"
    ));
    it.await_rows("SELECT v FROM filled ORDER BY v;", "[10] [20]");
    it.await_warning("CSAS_MISSED_0: A record has found no row of T");
    for (id, count) in [("CSAS_MISSED_0", 3), ("CSAS_FILLED_1", 1)] {
        let explain = format!("EXPLAIN {id};");
        eventually(|| it.run(&explain)[0]["queryDescription"]["unmatchedRecords"].clone(), count);
    }

    // After the query's creation, each record gets the row of its time again.
    it.pause();
    let later = std::time::UNIX_EPOCH.elapsed().unwrap().as_millis() as i64 + 1;
    let records = [event("a"), row("a", 30), event("a")].into_iter().zip(later..);
    it.produce(records.map(|(record, time)| record.with_timestamp(time)));
    it.run("RESUME ALL;");
    it.await_rows("SELECT v FROM filled ORDER BY v;", "[10] [10] [20] [30]");
    assert!(!it.warnings().contains("FILLED"));
}
