//! Tests that SQL queries give the same results for a backlog of old records as for records that
//! arrive live.

use serde_json::json;

use crate::support::*;

const VIEWS: &str = "CREATE STREAM s (page STRING, t BIGINT) WITH (kafka_topic='s', \
                     value_format='JSON', timestamp='t');";
const FIRST_WINDOW: &str = "SELECT page, COUNT(*) FROM s WINDOW TUMBLING (SIZE 1 MINUTE, GRACE \
    PERIOD 0 SECONDS) GROUP BY page EMIT FINAL LIMIT 1;";
const MINUTE: i64 = 60_000;

#[test]
fn only_a_record_that_is_late_in_its_source_partition_is_dropped() {
    let it = Fixture::skipping(&[("s", 3)]);
    let start = recent_ms() - 600 * MINUTE;
    let view = |partition, n: i64| {
        record("s", partition, json!({"page": format!("p{}", n % 5), "t": start + n * MINUTE}))
    };
    it.produce((0..300).map(|n| view(n % 3, n)).chain([view(1, 0)]));
    it.run(&format!(
        "{VIEWS} CREATE TABLE t AS SELECT page, COUNT(*) n FROM s WINDOW TUMBLING (SIZE 1 MINUTE, \
         GRACE PERIOD 1 MINUTE) GROUP BY page;"
    ));
    it.await_rows("SELECT SUM(n) FROM t;", "[300]");
    eventually(|| it.query("T")["skippedRecords"].clone(), 1);
    it.await_rows(
        "SELECT COUNT(*) > 0 FROM KSQL_PROCESSING_LOG WHERE \
         message->recordProcessingError->errorMessage LIKE '%offset 100 of s-1%';",
        "[true]",
    );

    it.pause();
    it.produce((300..600).map(|n| view(n % 3, n)));
    it.run("RESUME ALL;");
    it.await_rows("SELECT SUM(n) FROM t;", "[600]");
    assert_eq!(it.query("T")["skippedRecords"], 1);
    it.await_rows("SELECT COUNT(*) FROM t WHERE page = 'p1';", "[120]");
    it.await_rows("SELECT COUNT(*) FROM t WHERE page LIKE 'p1';", "[120]");
}

#[test]
fn closed_windows_are_emitted_without_another_record_although_a_partition_is_empty() {
    let it = Fixture::start(&[("s", 3), ("keyed", 1)]);
    let start = recent_ms();
    it.produce(
        (0..30)
            .map(|n| record("s", n % 2, json!({"page": format!("p{n}"), "t": start + n * MINUTE}))),
    );
    it.produce(
        (0..30).map(|n| {
            record("keyed", 0, json!({})).with_key("p").with_timestamp(start + n * MINUTE)
        }),
    );
    it.run(&format!(
        "{VIEWS} CREATE STREAM keyed (page STRING KEY, v INT) WITH (kafka_topic='keyed', \
         value_format='JSON');"
    ));
    for source in ["keyed", "s"] {
        it.run(&format!(
            "CREATE TABLE of_{source} AS SELECT page, COUNT(*) n FROM {source} WINDOW TUMBLING \
             (SIZE 1 MINUTE, GRACE PERIOD 0 SECONDS) GROUP BY page EMIT FINAL;"
        ));
        it.await_rows(&format!("SELECT SUM(n) FROM of_{source};"), "[29]");
    }
}

#[test]
fn a_stream_joins_the_row_that_the_table_had_at_its_time() {
    let it = Fixture::start(&[("orders", 3), ("prices", 3)]);
    let start = recent_ms();
    for n in 0..20 {
        let price = headwater_client::Record::new("prices", json!({"price": n}).to_string())
            .with_key("tea");
        let order = record("orders", n % 3, json!({"item": "tea", "n": n}));
        it.produce([price, order].map(|record| record.with_timestamp(start + n)));
    }
    let join = "FROM orders o JOIN prices p ON o.item = p.item";
    it.run(&format!(
        "CREATE STREAM orders (item STRING, n INT) WITH (kafka_topic='orders', value_format='JSON');
         CREATE TABLE prices (item STRING PRIMARY KEY, price INT) WITH (kafka_topic='prices', value_format='JSON');
         SET 'ksql.source.table.backfill' = 'false';
         CREATE STREAM j AS SELECT o.item, n, price {join};"
    ));
    let push = format!("SELECT price {join} EMIT CHANGES LIMIT 3;");
    let client = it.server.client();
    client.refused(&push, 40001, "SET 'ksql.source.table.backfill' = 'true';");
    for (backfills, prices) in [("false", "[0] [1] [2]"), ("true", "[19] [19] [19]")] {
        let body = json!({"sql": push, "properties": {"ksql.source.table.backfill": backfills}});
        let text = client.send("POST", "/query-stream", body.to_string()).text();
        assert_eq!(Vec::from_iter(text.lines().skip(1)).join(" "), prices);
    }
    it.await_rows("SELECT COUNT(*) FROM j WHERE n = price;", "[20]");
}

#[test]
fn an_outer_join_of_streams_feeds_windows_after_a_second_repartition() {
    let it = Fixture::start(&[("a", 2), ("b", 2)]);
    let start = recent_ms() - 200 * MINUTE;
    let event = |topic, n: i64| {
        record(topic, n / 2 % 2, json!({"id": n})).with_timestamp(start + n * MINUTE)
    };
    it.produce((0..100).map(|n| event("a", n)).chain((0..60).map(|n| event("b", 2 * n))));
    it.run(
        "CREATE STREAM a (id INT) WITH (kafka_topic='a', value_format='JSON');
         CREATE STREAM b (id INT) WITH (kafka_topic='b', value_format='JSON');
         CREATE TABLE t AS SELECT a.id % 3 AS g, COUNT(*) n, COUNT(b.id) matched
           FROM a LEFT JOIN b WITHIN 1 SECOND GRACE PERIOD 1 SECOND ON a.id = b.id
           WINDOW TUMBLING (SIZE 1 MINUTE, GRACE PERIOD 1 MINUTE) GROUP BY a.id % 3;",
    );
    it.await_rows("SELECT SUM(n), SUM(matched) FROM t;", "[100,50]");
}

#[test]
fn a_push_query_coalesces_the_updates_of_a_backlog() {
    let it = Fixture::start(&[("s", 1)]);
    it.produce((0..31).map(|_| record("s", 0, json!({"k": 1}))));
    assert_eq!(it.rows("SELECT k, COUNT(*) FROM s GROUP BY k EMIT CHANGES LIMIT 1;"), "[1,31]");
    assert_eq!(it.rows("SELECT SUM(k) FROM s EMIT CHANGES LIMIT 1;"), "[31]");
}

#[test]
fn a_live_push_query_waits_for_a_partition_that_is_behind() {
    let it = Fixture::with_settings(
        &[("s", 2)],
        &[("headwater.sql.streams.watermark.idle.timeout.ms", "3600000")],
    );
    let start = recent_ms();
    it.run(VIEWS);
    let mut push = it.server.client().post("/query-stream", FIRST_WINDOW);
    push.line();
    for partition in 0..2 {
        it.produce(
            [0, 5].map(|n| record("s", partition, json!({"page": "a", "t": start + n * MINUTE}))),
        );
    }
    assert_eq!(push.text(), r#"["a",2]"#);
}

#[test]
fn a_live_push_query_continues_although_a_partition_is_empty() {
    let it = Fixture::start(&[("s", 2)]);
    let start = recent_ms();
    it.run(VIEWS);
    let mut push = it.server.client().post("/query-stream", FIRST_WINDOW);
    push.line();
    it.produce([0, 5].map(|n| record("s", 0, json!({"page": "a", "t": start + n * MINUTE}))));
    assert_eq!(push.text(), r#"["a",1]"#);
}

#[test]
fn a_delayed_record_does_not_reopen_a_closed_session() {
    let it = Fixture::start(&[("s", 1)]);
    let start = recent_ms();
    // Once stream time reaches minute 4, the session of `a` from minute 0 has closed. The delayed
    // record from minute 2 is still accepted, but must not reopen that session.
    let views = [("a", 0), ("b", 4), ("a", 2), ("b", 20)];
    it.produce(
        views.map(|(page, n)| record("s", 0, json!({"page": page, "t": start + n * MINUTE}))),
    );
    it.run(VIEWS);
    let query = "SELECT page, COUNT(*) n FROM s WINDOW SESSION (3 MINUTES, GRACE PERIOD 0 SECONDS) \
                 GROUP BY page";
    for emit in ["CHANGES", "FINAL"] {
        it.run(&format!("CREATE TABLE t_{emit} AS {query} EMIT {emit};"));
        it.await_rows(&format!("SELECT n FROM t_{emit} WHERE page = 'a';"), "[1] [1]");
    }
    assert_eq!(it.rows(&format!("{query} EMIT FINAL LIMIT 2;")), r#"["a",1] ["a",1]"#);
}
