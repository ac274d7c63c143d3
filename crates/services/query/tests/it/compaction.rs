//! Tests scans of a table whose topic is compacted while the query runs.

use std::sync::mpsc::{self, TryRecvError};

use headwater_client::Record;
use headwater_client::shared::SharedProducer;
use headwater_serdes::block_on;
use serde_json::json;

use crate::support::*;

const KEYS: i64 = 120;
const TOTALS: &str = "SELECT CAST(COUNT(*) AS STRING) AS text FROM t";

fn row(key: i64) -> Record {
    Record::new("t", json!({"v": key}).to_string()).with_key(format!("k{key}"))
}

/// The table `t` has [`KEYS`] rows, and the stream `s` 3,000.
fn start() -> Fixture {
    let broker = broker().set("log.cleaner.backoff.ms", "50").topic("t", 1).topic("s", 1);
    let broker = broker.start().unwrap();
    let it = Fixture { server: Server::open(&options(&broker)), broker };
    let settings = [
        ("cleanup.policy", Some("compact")),
        ("segment.ms", Some("100")),
        ("min.cleanable.dirty.ratio", Some("0")),
    ];
    block_on(admin(&it.broker).set_topic_config("t", &settings)).unwrap();

    it.produce((0..KEYS).map(row).chain((0..3_000).map(|_| Record::new("s", "{}"))));
    it.run(
        "CREATE TABLE t (k STRING PRIMARY KEY, v INT) WITH (kafka_topic='t', value_format='JSON');
         CREATE STREAM s (v INT) WITH (kafka_topic='s', value_format='JSON');",
    );
    it
}

/// Replaces the first 30 rows, and waits until compaction has removed their first records.
fn compact(it: &Fixture) {
    let is_compacted = || {
        it.produce((0..30).map(row));
        let first = it.server.client().post("/query", "PRINT t FROM BEGINNING LIMIT 1;").text();
        first.contains("key: k30,")
    };
    eventually(is_compacted, true);
}

/// The last line of the result of `before`, 60 MB of other rows, and [`TOTALS`]. The query waits
/// for its client within the other rows, while the topic is compacted.
fn last_line(it: &Fixture, before: &str) -> String {
    let wide = format!("SELECT '{}' AS text FROM s", "x".repeat(20_000));
    let query = format!("{before} {wide} UNION ALL {TOTALS};");
    let mut reply = it.server.client().post("/query-stream", &query);
    while !reply.line().unwrap().starts_with(r#"["xxx"#) {}

    compact(it);
    std::iter::from_fn(|| reply.line()).last().unwrap()
}

#[test]
fn a_scan_has_the_rows_that_are_replaced_and_compacted_before_it_reads_them() {
    assert_eq!(last_line(&start(), ""), format!(r#"["{KEYS}"]"#));
}

#[test]
fn a_second_scan_of_a_table_fails_if_it_cannot_have_the_rows_of_the_first() {
    let last = last_line(&start(), &format!("{TOTALS} UNION ALL"));
    assert!(last.contains("was compacted between two reads"), "{last}");
}

#[test]
fn scans_end_and_agree_while_transactions_keep_changing_the_table() {
    let it = Fixture::start(&[("t", 2)]);
    it.run(
        "CREATE TABLE t (k STRING PRIMARY KEY, v INT) WITH (kafka_topic='t', value_format='JSON');",
    );
    let builder = SharedProducer::builder(it.broker.bootstrap_servers());
    let mut producer = block_on(builder.build_transactional("writer")).unwrap();

    let (is_reading, until_done) = mpsc::channel::<()>();
    let writer = std::thread::spawn(move || {
        for key in (0..).take_while(|_| until_done.try_recv() == Err(TryRecvError::Empty)) {
            let transaction = block_on(producer.begin()).unwrap();
            block_on(transaction.send(row(key))).unwrap();
            block_on(transaction.commit()).unwrap();
        }
    });

    let query = "SELECT COUNT(*) - (SELECT COUNT(v) FROM t), COUNT(*) > 20 FROM t;";
    let is_large = || {
        let rows = it.rows(query);
        assert!(rows.starts_with("[0,"), "{rows}");
        rows == "[0,true]"
    };
    for _ in 0..5 {
        eventually(is_large, true);
    }
    drop(is_reading);
    writer.join().unwrap();
}
