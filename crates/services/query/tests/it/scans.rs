//! Tests the order in which SQL queries read a topic's records, and how they report records that
//! are deleted before they are read.

use headwater_client::admin::NewTopic;
use headwater_client::shared::SharedProducer;
use headwater_client::{PartitionIndex, Record, TopicPartition};
use headwater_serdes::block_on;
use serde_json::json;

use crate::support::*;

#[test]
fn records_that_several_threads_decode_keep_the_order_of_their_timestamps() {
    const COUNT: i64 = 9_000;
    let it = Fixture::start(&[("s", 3)]);
    let start = recent_ms();
    it.produce(
        (0..COUNT).map(|n| Record {
            timestamp: Some(start + n),
            ..record("s", n / 7 % 3, json!({"v": n}))
        }),
    );
    // Add 40 columns, so that the decoded rows are large and each chunk of records must be decoded
    // in several steps.
    let columns: String = (0..40).map(|n| format!(", c{n} INT")).collect();
    it.run(&format!(
        "CREATE STREAM s (v INT{columns}) WITH (kafka_topic='s', value_format='JSON');"
    ));
    let expected: Vec<_> = (0..COUNT).filter(|n| n % 10 > 0).map(|n| format!("[{n}]")).collect();
    let query =
        format!("SELECT COALESCE(v{}) FROM s WHERE v % 10 > 0;", columns.replace(" INT", ""));
    assert!(it.rows(&query) == expected.join(" "));
}

#[test]
fn one_key_of_a_topic_with_key_versions_is_read_without_the_others() {
    let it = Fixture::start(&[("plain", 3)]);
    let configs = vec![("headwater.key.versions".to_owned(), Some("true".to_owned()))];
    let topic = NewTopic { partitions: Some(3), configs, ..NewTopic::new("events") };
    block_on(admin(&it.broker).create_topic(topic)).unwrap();

    for topic in ["plain", "events"] {
        let events = [("ada", r#"{"v":1}"#), ("bob", r#"{"v":2}"#), ("ada", r#"{"v":3}"#)];
        it.produce(events.map(|(key, value)| Record::new(topic, value).with_key(key)));
        it.run(&format!(
            "CREATE STREAM {topic} (k VARCHAR KEY, v INT) WITH (kafka_topic='{topic}', \
             value_format='JSON');"
        ));
        let rows = |condition| it.rows(&format!("SELECT v FROM {topic} WHERE {condition};"));
        assert_eq!(rows("k = 'ada'"), "[1] [3]");
        assert_eq!(rows("k = 'ada' AND v > 1"), "[3]");
        assert_eq!(rows("k = 'eve'"), "");
        assert_eq!(rows("(k = 'ada' OR k = 'bob') AND v < 3").len(), "[1] [2]".len());
    }

    // A scan would fail at this record.
    it.produce([Record::new("events", "no JSON").with_key("bob")]);
    assert_eq!(it.rows("SELECT v FROM events WHERE k = 'ada';"), "[1] [3]");
}

#[test]
fn the_marks_of_erased_keys_are_no_rows_and_stop_no_query() {
    let it = Fixture::start(&[("t", 1)]);
    let row = |id: i32| Record::new("t", format!(r#"{{"v":{id}}}"#)).with_key(id.to_be_bytes());
    let hash = "8839251e19f21bbf80715c9aa867f310";
    let mark =
        || Record { value: None, ..Record::new("t", "") }.with_header("headwater-erased", hash);
    it.produce([row(1), mark(), mark().with_key(format!("headwater-erased:{hash}")), row(2)]);

    it.run(
        "CREATE TABLE t (id INT PRIMARY KEY, v INT) WITH (kafka_topic='t', value_format='JSON'); \
         CREATE STREAM s (id INT KEY, v INT) WITH (kafka_topic='t', value_format='JSON'); \
         CREATE TABLE copied AS SELECT * FROM t; \
         CREATE MATERIALIZED VIEW total AS SELECT SUM(v) AS v FROM t;",
    );
    for relation in ["t", "s", "copied"] {
        it.await_rows(&format!("SELECT v FROM {relation} ORDER BY v;"), "[1] [2]");
    }
    it.await_rows("SELECT v FROM total;", "[3]");
}

#[test]
fn a_row_has_no_values_of_earlier_records() {
    let it = Fixture::skipping(&[("s", 1)]);
    // Test records, in order: accepted, filtered out, without a timestamp, invalid after its first
    // fields, and null.
    let earlier = [
        r#"{"t":1,"a":1}"#,
        r#"{"t":1,"a":2,"b":0}"#,
        r#"{"a":3}"#,
        r#"{"t":1,"a":4,"b":[]}"#,
        "null",
    ];
    it.produce(
        earlier
            .into_iter()
            .flat_map(|value| [value, r#"{"t":2}"#])
            .map(|value| Record::new("s", value)),
    );
    it.run(
        "CREATE STREAM s (t BIGINT, a INT, b INT) WITH (kafka_topic='s', value_format='JSON', \
         timestamp='t');",
    );
    assert_eq!(
        it.rows("SELECT a, ROWOFFSET FROM s WHERE b IS NULL;"),
        "[1,0] [null,1] [null,3] [null,5] [null,7] [null,9]"
    );
}

#[test]
fn an_unreadable_record_after_the_limit_has_no_effect() {
    let it = Fixture::start(&[("orders", 4)]);
    it.produce([order("a", 1), Record::new("orders", "not JSON").with_key("a")]);
    it.run(ORDERS);
    assert_eq!(it.rows("SELECT count FROM orders LIMIT 1;"), "[1]");
    assert!(it.rows("SELECT count FROM orders;").contains("not JSON"));
}

#[test]
fn print_and_push_queries_report_deleted_records() {
    let it = Fixture::skipping(&[("s", 1)]);
    it.run("CREATE STREAM s (v INT) WITH (kafka_topic='s', value_format='JSON');");
    let client = it.server.client();
    let print = client.post("/query", "PRINT 's' LIMIT 1;");
    let strict =
        json!({"ksql": "PRINT 's' LIMIT 1;", "streamsProperties": {"ksql.errors.policy": "fail"}});
    let strict = client.send("POST", "/query", strict.to_string());
    let _push = client.post("/query-stream", "SELECT v FROM s EMIT CHANGES;");
    // Produce in an open transaction, so that the record can be deleted before the queries are able
    // to read it.
    let mut producer =
        block_on(SharedProducer::builder(it.broker.bootstrap_servers()).build_transactional("t"))
            .unwrap();
    let transaction = block_on(producer.begin()).unwrap();
    block_on(transaction.send(record("s", 0, json!({"v": 1})))).unwrap();
    let before = vec![(TopicPartition { topic: "s".to_owned(), partition: PartitionIndex(0) }, 1)];
    block_on(admin(&it.broker).run(async move |admin| admin.delete_records(before).await))
        .unwrap()
        .remove(0)
        .1
        .unwrap();
    block_on(transaction.commit()).unwrap();
    it.produce([record("s", 0, json!({"v": 2}))]);

    let [print, strict] = [print.text(), strict.text()];
    assert!(
        print.starts_with("Warning: ") && print.contains("deleted") && print.contains(r#"{"v":2}"#),
        "{print}"
    );
    assert!(strict.contains("deleted") && !strict.contains(r#"{"v":2}"#), "{strict}");
    eventually(|| it.run("SHOW QUERIES;")[0]["queries"][0]["skippedRecords"].clone(), json!(1));
}

#[test]
fn the_processing_log_is_listed_as_a_stream() {
    let it = Fixture::start(&[("orders", 4)]);
    assert_eq!(it.run("SHOW STREAMS;")[0]["streams"][0]["name"], "KSQL_PROCESSING_LOG");
    assert_eq!(
        it.run("DESCRIBE STREAMS;")[0]["sourceDescriptions"][0]["name"],
        "KSQL_PROCESSING_LOG"
    );
    assert_eq!(it.run("SHOW TABLES;")[0]["tables"], json!([]));
}

#[test]
fn only_a_declared_processing_log_can_be_dropped() {
    let it = Fixture::start(&[("orders", 4)]);
    let message = "is a built-in stream and cannot be dropped";
    it.server.client().refused("DROP STREAM KSQL_PROCESSING_LOG;", 40001, message);
    assert!(it.run("DROP STREAM IF EXISTS KSQL_PROCESSING_LOG;").to_string().contains(message));

    it.run("CREATE STREAM KSQL_PROCESSING_LOG (n INT) WITH (KAFKA_TOPIC='orders', FORMAT='JSON');");
    assert!(it.run("DROP STREAM KSQL_PROCESSING_LOG;").to_string().contains("Dropped"));
}

#[test]
fn a_persistent_query_reads_the_processing_log() {
    let it = Fixture::skipping(&[("orders", 4)]);
    assert_eq!(
        it.run("DESCRIBE KSQL_PROCESSING_LOG;")[0]["sourceDescription"]["topic"],
        "default_ksql_processing_log"
    );
    it.run(&format!(
        "{ORDERS} CREATE STREAM errors AS SELECT message->deserializationError->topic FROM \
         KSQL_PROCESSING_LOG;"
    ));
    it.produce([Record::new("orders", "not JSON")]);
    it.rows("SELECT * FROM orders;");
    it.await_rows("SELECT * FROM errors;", r#"["orders"]"#);
    assert_eq!(it.query("ERRORS")["sources"], json!(["KSQL_PROCESSING_LOG"]));
}

#[test]
fn queries_downstream_of_the_processing_log_do_not_write_to_it() {
    let it = Fixture::skipping(&[("orders", 4), ("levels", 1)]);
    it.run(&format!(
        "{ORDERS} CREATE STREAM levels (level STRING) WITH (kafka_topic='levels', value_format='JSON');
         CREATE STREAM numbers AS SELECT CAST(level AS INT) n FROM levels;
         INSERT INTO levels SELECT level FROM KSQL_PROCESSING_LOG;"
    ));
    it.produce([Record::new("orders", "not JSON")]);
    it.rows("SELECT * FROM orders;");
    it.await_rows("SELECT COUNT(*) > 0 FROM numbers;", "[true]");
    it.rows("SELECT CAST(level AS INT) FROM KSQL_PROCESSING_LOG EMIT CHANGES LIMIT 1;");
    // Log one more error as a sentinel. The processing log is ordered, so any entry for the failed
    // CAST would precede it.
    it.rows("SELECT * FROM orders;");
    it.await_rows("SELECT message->type FROM KSQL_PROCESSING_LOG;", "[0] [0]");
}
