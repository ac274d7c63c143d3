//! Tests persistent queries with timestamps that are far from the clock, and with idle partitions.

use headwater_serdes::block_on;
use serde_json::json;

use crate::support::*;

const STREAM: &str = "CREATE STREAM s (k STRING KEY, g INT, t BIGINT) WITH (kafka_topic='s', \
                      value_format='JSON', timestamp='t');";
const MINUTE: i64 = 60_000;

#[test]
fn a_record_ahead_of_the_clock_makes_no_others_late() {
    let it = Fixture::with_settings(
        &[("s", 2)],
        &[("headwater.sql.streams.watermark.idle.timeout.ms", "100"), SKIP],
    );
    let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_millis() as i64;
    let event = |t: i64| {
        headwater_client::Record::new("s", json!({"g": 1, "t": t}).to_string()).with_key("a")
    };

    // One query is repartitioned, and the other is not. Their stores keep no closed windows.
    it.run(&format!("SET 'ksql.source.partitioner' = 'murmur2'; {STREAM}
         CREATE TABLE by_g AS SELECT g, COUNT(*) n FROM s WINDOW TUMBLING (SIZE 1 MINUTE, RETENTION 21 MINUTES, GRACE PERIOD 20 MINUTES) GROUP BY g;
         CREATE TABLE by_k AS SELECT k, COUNT(*) n FROM s WINDOW TUMBLING (SIZE 1 MINUTE, RETENTION 21 MINUTES, GRACE PERIOD 20 MINUTES) GROUP BY k;"));
    it.produce([event(now + 50 * MINUTE)]);

    for count in 1..=4 {
        for table in ["by_g", "by_k"] {
            it.await_rows(&format!("SELECT SUM(n) FROM {table};"), &format!("[{count}]"));
        }
        // A restart keeps the capped time.
        if count == 2 {
            it.pause();
            it.run("RESUME ALL;");
        }
        it.produce([event(now)]);
    }

    // The clock still closes windows.
    it.produce([event(now - 30 * MINUTE)]);
    eventually(|| it.query("BY_K")["skippedRecords"].clone(), 1);
}

#[test]
fn a_backfill_keeps_its_changelog_and_warns_of_expired_results() {
    let it = Fixture::start(&[("s", 1)]);
    it.produce([record("s", 0, json!({"g": 1, "t": recent_ms() - 60 * 24 * 60 * MINUTE}))]);
    it.run(&format!(
        "{STREAM} CREATE STREAM copy WITH (retention_ms=604800000) AS SELECT * FROM s;
         CREATE STREAM kept AS SELECT * FROM s;
         CREATE TABLE t AS SELECT g, COUNT(*) n FROM s WINDOW TUMBLING (SIZE 1 MINUTE) GROUP BY g;"
    ));
    it.await_warning("older than the retention of the topic COPY");
    it.await_rows("SELECT g FROM kept;", "[1]");
    assert!(!it.warnings().contains("KEPT"));

    it.await_rows("SELECT n FROM t;", "[1]");
    let changelog = topics(&it.broker).into_iter().find(|it| it.ends_with("-changelog")).unwrap();
    let configs = block_on(admin(&it.broker).topic_config(&changelog)).unwrap();
    let retention = configs.iter().find(|it| it.name == "retention.ms").unwrap();
    assert_eq!(retention.value.as_deref(), Some("-1"));
}

#[test]
fn an_idle_partition_is_named_and_can_follow_the_others() {
    let it = Fixture::with_settings(
        &[("s", 2)],
        &[("headwater.sql.streams.watermark.idle.timeout.ms", "100")],
    );
    let start = recent_ms();
    let event = |partition, minute: i64| {
        let is_there = |key: &&str| !headwater_streams::is_misplaced(key.as_bytes(), partition, 2);
        let key = ["a", "b", "c", "d", "e"].into_iter().find(is_there).unwrap();
        record("s", partition.into(), json!({"t": start + minute * MINUTE})).with_key(key)
    };
    it.produce([event(0, 0), event(0, 1), event(1, 0), event(1, 5)]);

    let query = "CREATE OR REPLACE TABLE t AS SELECT k, COUNT(*) n FROM s WINDOW TUMBLING (SIZE 1 \
                 MINUTE, GRACE PERIOD 0 SECONDS) GROUP BY k EMIT FINAL;";
    it.run(&format!("SET 'ksql.source.partitioner' = 'murmur2'; {STREAM} {query}"));
    it.await_warning("The last windows of the partition s-0 wait");
    it.await_rows("SELECT SUM(n) FROM t;", "[2]");

    it.run(&format!("SET 'watermark.idle.enable' = 'true'; {query}"));
    it.await_rows("SELECT SUM(n), COUNT(ROWOFFSET) FROM t;", "[3,3]");
    assert_eq!(it.warnings(), "[]");
}

#[test]
fn a_window_that_waits_for_the_clock_names_the_setting_that_closes_it() {
    let it = Fixture::start(&[("s", 1)]);
    let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_millis() as i64;
    let event = |minutes: i64| record("s", 0, json!({"t": now + minutes * MINUTE})).with_key("a");
    it.produce([event(20), event(30)]);

    let query = "CREATE OR REPLACE TABLE t AS SELECT k, COUNT(*) n FROM s WINDOW TUMBLING (SIZE 1 \
                 MINUTE, GRACE PERIOD 0 SECONDS) GROUP BY k EMIT FINAL;";
    it.run(&format!("{STREAM} {query}"));
    it.await_warning("watermark.max.ahead.ms");
    let select = || it.server.client().post("/sql/query", "SELECT * FROM t;").text();
    eventually(|| select().contains("watermark.max.ahead.ms"), true);

    it.pause();
    it.run(&format!("SET 'watermark.max.ahead.ms' = '3600000'; {query} RESUME ALL;"));
    it.produce([event(30)]);
    it.await_rows("SELECT n FROM t;", "[1]");
    assert_eq!(it.warnings(), "[]");
}
