//! Tests that a server without settings leaves nothing out of a result unless it is asked to.

use headwater_client::{PartitionIndex, Record, TopicPartition};
use headwater_serdes::block_on;
use serde_json::json;

use crate::support::*;

const STREAM: &str =
    "CREATE STREAM s (shop STRING, n INT) WITH (kafka_topic='s', value_format='JSON');";

fn without_settings() -> Fixture {
    let broker = broker().topic("s", 1).topic("dead", 1).start().unwrap();
    let it = Fixture { server: Server::open(&options(&broker)), broker };
    it.run(STREAM);
    it
}

fn sale(n: serde_json::Value) -> Record {
    record("s", 0, json!({"shop": "a", "n": n}))
}

/// The first statement in the error of the query that writes `sink`.
fn remedy(it: &Fixture, sink: &str) -> String {
    let errors = it.query(sink)["queryErrors"].to_string();
    let statement = &errors[errors.find("ALTER QUERY").expect(&errors)..];
    statement.split_inclusive(';').next().unwrap().to_owned()
}

#[test]
fn an_unreadable_record_stops_a_query_until_one_statement_lets_it_continue_with_its_state() {
    let it = without_settings();
    let written = recent_ms();
    it.produce([sale(json!(100))]);
    it.run("CREATE TABLE t AS SELECT shop, SUM(n) total FROM s GROUP BY shop;");
    it.await_rows("SELECT total FROM t;", "[100]");

    it.produce([sale(json!("n/a")).with_timestamp(written), sale(json!(50))]);
    it.await_error("T", "offset 1 of s-0");
    let expiry = jiff::Timestamp::from_millisecond(written + 7 * 86_400_000).unwrap();
    it.await_error("T", &format!("records in s begin to expire at {expiry:.0}."));
    it.await_problem("query-failed", "T");
    for select in ["SELECT total FROM t;", "SELECT total FROM t WHERE shop = 'a';"] {
        it.server.client().refused(select, 40001, "has stopped. The record at offset 1 of s-0");
    }

    let response = |sql| it.server.client().post("/sql/script", sql).text();
    let so_far = response("SET 'ksql.errors.policy' = 'skip'; SELECT total FROM t;");
    assert!(so_far.contains("100") && so_far.contains("may be out of date"), "{so_far}");
    let failed = response("SELECT SUM(n) FROM s;");
    assert!(failed.contains("offset 1 of s-0") && !failed.contains("[150]"), "{failed}");
    let skipped = response("SET 'ksql.errors.policy' = 'skip'; SELECT SUM(n) FROM s;");
    assert!(skipped.contains("150"), "{skipped}");

    it.run(&remedy(&it, "T"));
    it.await_rows("SELECT total FROM t;", "[150]");
    it.await_problem("query-skips-records", "T");

    // What was skipped under another policy is damage until it is acknowledged.
    it.run("ALTER QUERY ctas_t_0 SET 'ksql.errors.policy' = 'default';");
    it.await_warning("records-skipped");
    eventually(|| it.problems(), "query-inexact T");
    it.run("ACKNOWLEDGE ctas_t_0;");
    eventually(|| it.problems(), "");
}

#[test]
fn a_failed_expression_stops_a_query_or_becomes_a_dead_letter() {
    let it = without_settings();
    it.produce([2, 0, 4].map(|n| sale(json!(n))));
    it.run(
        "CREATE STREAM o AS SELECT 8 / n AS q FROM s;
         CREATE TABLE t AS SELECT shop, COUNT(*) c, SUM(8 / n) total FROM s GROUP BY shop;
         CREATE STREAM dead (n INT) WITH (kafka_topic='dead', value_format='JSON');",
    );

    let alter =
        |id, topic| format!("ALTER QUERY {id} SET 'ksql.errors.dead.letter.topic' = '{topic}';");
    for (sink, id) in [("O", "CSAS_O_0"), ("T", "CTAS_T_1")] {
        it.await_error(sink, "offset 1 of s-0");
        it.server.client().refused(&format!("SELECT * FROM {sink};"), 40001, "is incomplete");
        assert!(!it.warnings().contains("its value is NULL"));
        it.server.client().refused(&alter(id, "s"), 40001, "cannot be a source");
        it.run(&alter(id, "dead"));
    }
    it.await_rows("SELECT q FROM o;", "[4] [2]");
    it.await_rows("SELECT c, total FROM t;", "[2,6]");
    it.await_rows("SELECT n FROM dead;", "[0] [0]");
}

#[test]
fn a_view_that_stops_at_a_fraction_before_its_first_result_cannot_be_read() {
    let it = without_settings();
    it.produce([json!(1), json!(2.0), json!(1.9)].map(sale));
    it.run("CREATE MATERIALIZED VIEW v AS SELECT SUM(n) FROM s;");
    it.await_error("V", "offset 2 of s-0");
    it.server.client().refused("SELECT * FROM v;", 40001, "A number loses its fraction");
}

#[test]
fn a_null_group_is_kept_where_the_key_can_hold_it() {
    let it = without_settings();
    it.produce([sale(json!(1)), record("s", 0, json!({"n": 1})), record("s", 0, json!({"n": 1}))]);
    it.run(
        "CREATE TABLE kept WITH (key_format='JSON') AS SELECT shop, n, COUNT(*) c FROM s GROUP BY shop, n;
         CREATE TABLE stopped AS SELECT shop, COUNT(*) c FROM s GROUP BY shop;",
    );

    // An offset is read from the topic, and the other rows from the query's state.
    for condition in ["TRUE", "ROWOFFSET >= 0"] {
        let select = format!("SELECT shop, c FROM kept WHERE {condition} ORDER BY c;");
        it.await_rows(&select, r#"["a",1] [null,2]"#);
    }
    it.await_error("STOPPED", "offset 1 of s-0 cannot be used: Its GROUP BY key is NULL");
}

#[test]
fn a_stream_that_may_have_the_earlier_results_needs_a_named_start() {
    let it = without_settings();
    let (create, insert) =
        ("CREATE STREAM o AS SELECT n FROM s;", "INSERT INTO o SELECT n FROM s;");
    it.produce([sale(json!(1))]);
    it.run(create);
    it.await_rows("SELECT n FROM o;", "[1]");

    let client = it.server.client();
    client.refused(insert, 40001, "SET 'auto.offset.reset' = 'earliest';");
    it.run("DROP STREAM o;");
    client.refused(create, 40001, "SET 'auto.offset.reset' = 'earliest';");

    it.run(&format!("SET 'auto.offset.reset' = 'latest'; {create} {insert}"));
    it.produce([sale(json!(2))]);
    it.await_rows("SELECT n FROM o;", "[1] [2] [2]");
}

#[test]
fn results_that_wait_need_a_grace_period_and_a_later_record_stops_a_query() {
    let it = without_settings();
    it.run(
        "CREATE STREAM paid (shop STRING, m INT) WITH (kafka_topic='dead', value_format='JSON');",
    );
    let count = "CREATE TABLE t AS SELECT shop, COUNT(*) c FROM s WINDOW TUMBLING (SIZE 1 HOUR) GROUP BY shop";
    for statement in [
        &format!("{count} EMIT FINAL;"),
        "CREATE STREAM o AS SELECT s.shop, m FROM s LEFT JOIN paid WITHIN 1 HOUR ON s.shop = paid.shop;",
    ] {
        it.server.client().refused(statement, 40001, "GRACE PERIOD");
    }
    assert!(!topics(&it.broker).contains(&"T".to_owned()));

    let hours_ago = |hours: i64| sale(json!(1)).with_timestamp(recent_ms() - hours * 3_600_000);
    it.produce([hours_ago(0), hours_ago(24)]);
    it.run(&format!("{count};"));
    it.await_rows("SELECT SUM(c) FROM t;", "[2]");

    it.produce([record("s", 0, json!({"shop": "late"}))
        .with_key("k")
        .with_timestamp(recent_ms() - 26 * 3_600_000)]);
    it.await_error("T", "offset 2 of s-0");
    it.await_error("T", "after the grace period of 86400000 ms");
    it.await_error("T", "with a longer GRACE PERIOD");

    // The record is in the repartition topic already, without its bytes.
    it.run(
        "ALTER QUERY ctas_t_0 SET 'ksql.errors.dead.letter.topic' = 'dead';
         CREATE STREAM letters (k STRING KEY, shop STRING) WITH (kafka_topic='dead', value_format='JSON');",
    );
    it.await_rows("SELECT k, shop FROM letters;", r#"["k","late"]"#);
}

#[test]
fn a_push_query_ends_with_the_error_of_its_view() {
    let it = without_settings();
    it.produce([sale(json!(2))]);
    it.run("CREATE MATERIALIZED VIEW v AS SELECT 8 / SUM(n) AS q FROM s;");
    it.await_rows("SELECT q FROM v;", "[4]");

    let push = "SELECT q FROM v EMIT CHANGES;";
    let mut reply = it.server.client().post("/query-stream", push);
    let mut next_with = |part| std::iter::from_fn(|| reply.line()).find(|line| line.contains(part));
    next_with("[4]").expect("the first row");

    it.produce([sale(json!(-2))]);
    next_with("The view V cannot compute").expect("the error");
    let refusal = it.server.client().post("/query-stream", push).text();
    assert!(refusal.contains("The view V cannot compute"), "{refusal}");

    it.produce([sale(json!(4))]);
    let select = || it.server.client().post("/query-stream", "SELECT q FROM v;").text();
    eventually(|| select().contains("[2]"), true);
    it.produce([sale(json!("n/a"))]);
    it.await_error("V", "offset 3 of s-0");
    it.server.client().refused(push, 40001, "offset 3 of s-0");
}

#[test]
fn a_select_waits_for_the_backlog_of_new_queries() {
    let it = without_settings();
    it.produce([1, 2, 3].map(|n| sale(json!(n))));
    let script = "CREATE STREAM c AS SELECT * FROM s;
         CREATE TABLE t AS SELECT shop, SUM(n) * 1111 AS total FROM c GROUP BY shop;
         SELECT total FROM t;";
    let reply = it.server.client().post("/sql/script", script).text();
    assert!(reply.contains("6666"), "{reply}");
}

#[test]
fn the_result_of_a_stopped_query_cannot_be_read_after_a_restart() {
    let it = without_settings();
    it.produce([sale(json!(0)), sale(json!(1))]);
    it.run("CREATE STREAM o AS SELECT 8 / n AS q FROM s;");
    it.await_error("O", "offset 0 of s-0");

    let Fixture { server, broker } = it;
    drop(server);
    let server = Server::open(&options(&broker));
    let reply = server.client().post("/sql/script", "SELECT * FROM o;").text();
    assert!(reply.contains("O is incomplete"), "{reply}");

    // The query that continues is not read before it has passed that record either.
    let altered = "ALTER QUERY csas_o_0 SET 'ksql.errors.dead.letter.topic' = 'dead';";
    server.client().run(altered);
    let mut reply = String::new();
    let is_refused = || {
        reply = server.client().post("/sql/script", "SELECT q * 1111 FROM o;").text();
        reply.contains("has stopped")
    };
    eventually(is_refused, false);
    assert!(reply.contains("8888"), "{reply}");
}

#[test]
fn a_stopped_query_that_does_not_reach_its_record_after_a_restart_cannot_be_read_either() {
    let it = without_settings();
    it.run("CREATE STREAM o AS SELECT 8 / n AS q FROM s;");
    it.produce([1, 0, 2].map(|n| sale(json!(n))));
    it.await_error("O", "begin to expire");

    // Without its offsets the next instance cannot start, which is as slow as a query can be.
    let group = it.query("O")["consumerGroupId"].as_str().unwrap().to_owned();
    let Fixture { server, broker } = it;
    drop(server);
    eventually(|| block_on(admin(&broker).delete_group(&group)).is_ok(), true);
    let server = Server::open(&options(&broker).set("headwater.sql.query.build.wait.ms", "300"));
    for _ in 0..2 {
        server.client().refused("SELECT * FROM o;", 40001, "has not passed that place");
    }

    let start = (TopicPartition { topic: "s".to_owned(), partition: PartitionIndex(0) }, 1.into());
    block_on(admin(&broker).alter_group_offsets(&group, vec![start])).unwrap();
    let it = Fixture { server, broker };
    it.run("ALTER QUERY csas_o_0 SET 'ksql.errors.dead.letter.topic' = 'dead';");
    let select = || it.server.client().post("/query-stream", "SELECT q FROM o;").text();
    eventually(|| select().ends_with("[4]"), true);
}

#[test]
fn a_response_has_each_name_once() {
    let it = without_settings();
    for select in [
        "SELECT SUM(n), SUM(-n), 1 AS sum_1 FROM s;",
        "(SELECT SUM(n), SUM(-n), 1 AS sum_1 FROM s);",
    ] {
        let reply = it.server.client().post("/query-stream", select).text();
        assert!(reply.contains(r#"["SUM","SUM_2","SUM_1"]"#), "{reply}");
    }
}
