//! Tests the retention of the topics that persistent queries create.

use headwater_serdes::block_on;
use serde_json::json;

use crate::support::*;

const DAY_MS: i64 = 86_400_000;

fn retention_days(it: &Fixture, topic: &str) -> i64 {
    let settings = block_on(admin(&it.broker).topic_config(topic)).unwrap();
    let value = settings.into_iter().find(|it| it.name == "retention.ms").unwrap().value.unwrap();
    value.parse::<i64>().unwrap().div_euclid(DAY_MS)
}

#[test]
fn a_new_topic_keeps_results_as_long_as_the_streams_keep_records() {
    let broker = broker().set("log.retention.ms", &(10 * DAY_MS).to_string()).start().unwrap();
    let options = options(&broker).set("headwater.sql.streams.auto.offset.reset", "earliest");
    let it = Fixture { server: Server::open(&options), broker };
    for (name, ms) in [("month", 30 * DAY_MS), ("brief", 8 * DAY_MS), ("endless", -1)] {
        it.run(&format!(
            "CREATE STREAM {name}_in (k STRING KEY, v INT)
               WITH (kafka_topic='{name}', value_format='JSON', partitions=1, retention_ms={ms});"
        ));
    }
    it.run(
        "CREATE TABLE t (k STRING PRIMARY KEY, w INT)
           WITH (kafka_topic='t', value_format='JSON', partitions=1);",
    );
    let old = record("month", 0, json!({"v": 1})).with_key("a");
    it.produce([old.with_timestamp(recent_ms() - 20 * DAY_MS)]);

    let counts = "AS SELECT k, COUNT(*) AS n FROM month_in WINDOW TUMBLING";
    for (kind, name, rest, days) in [
        ("STREAM", "COPY", "AS SELECT * FROM month_in", 30),
        ("STREAM", "CHAINED", "AS SELECT * FROM copy", 30),
        ("STREAM", "NEVER_SHORTER", "AS SELECT * FROM brief_in", 10),
        ("STREAM", "FOREVER", "AS SELECT * FROM endless_in", -1),
        ("STREAM", "LOOKED_UP", "AS SELECT * FROM month_in s JOIN t ON s.k = t.k", 30),
        (
            "STREAM",
            "PAIRED",
            "AS SELECT * FROM brief_in a JOIN month_in b WITHIN 1 HOUR ON a.k = b.k",
            30,
        ),
        ("STREAM", "DATED", "WITH (timestamp='t') AS SELECT k, v::bigint t FROM brief_in", -1),
        ("STREAM", "NAMED", "WITH (retention_ms=172800000) AS SELECT * FROM brief_in", 2),
        ("TABLE", "HOURLY", &*format!("{counts} (SIZE 1 HOUR) GROUP BY k"), 30),
        ("TABLE", "BOUNDED", &*format!("{counts} (SIZE 1 HOUR, RETENTION 25 DAYS) GROUP BY k"), 25),
    ] {
        it.run(&format!("CREATE {kind} {name} {rest};"));
        eventually(|| retention_days(&it, name), days);
    }

    it.await_rows("SELECT v FROM chained;", "[1]");
    it.await_rows("SELECT n FROM hourly;", "[1]");

    // The record's time is in 1970, and a later one would expire its window in the query's state.
    it.run(
        "CREATE STREAM timed (k STRING KEY, t BIGINT)
           WITH (kafka_topic='timed', value_format='JSON', partitions=1, timestamp='t');
         CREATE TABLE daily AS SELECT k, COUNT(*) AS n FROM timed WINDOW TUMBLING (SIZE 1 DAY) GROUP BY k;",
    );
    it.produce([1, recent_ms()].map(|t| record("timed", 0, json!({"t": t})).with_key("a")));
    eventually(|| retention_days(&it, "DAILY"), -1);
    it.await_rows("SELECT n FROM daily;", "[1] [1]");

    let warnings = it.warnings();
    assert!(!warnings.contains("older than the retention"), "{warnings}");
}
