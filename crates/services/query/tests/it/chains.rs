//! Tests persistent queries that read the results of other queries, and what they say about them.

use headwater_client::Record;
use serde_json::json;

use crate::support::*;

const STREAM: &str =
    "CREATE STREAM s (k STRING KEY, v INT) WITH (kafka_topic='s', value_format='JSON');";

#[test]
fn a_join_waits_for_a_paused_writer_and_says_so_but_not_for_a_terminated_one() {
    let it = Fixture::start(&[("s", 2), ("orders", 2)]);
    let created = it.run(&format!(
        "{STREAM} CREATE STREAM orders (k STRING, n INT) WITH (kafka_topic='orders', value_format='JSON');
         CREATE TABLE p AS SELECT k, LATEST_BY_OFFSET(v) v FROM s GROUP BY k;
         CREATE STREAM j AS SELECT p.k AS k, n, v FROM orders o JOIN p ON o.k = p.k;"
    ));
    assert_eq!(created[3]["warnings"], json!([]));

    // Each order follows a new price of the same item, which is in alternating partitions.
    let start = recent_ms();
    let price = |n: i64| record("s", n % 2, json!({"v": n})).with_key("tea");
    let order = |n: i64| record("orders", 0, json!({"k": "tea", "n": n}));
    let at = |record: Record, ms: i64| record.with_timestamp(start + ms);
    it.stop("PAUSE CTAS_P_0;", "CTAS_P_0");
    it.produce((0..20).map(|n| at(price(n), 2 * n)));
    it.produce((0..20).map(|n| at(order(n), 2 * n + 1)));
    it.await_warning("CSAS_J_1: The query waits for CTAS_P_0, which is paused.");
    eventually(|| it.query("J")["lag"].clone(), 0);
    it.await_problem("query-waiting", "J");

    it.run("RESUME ALL;");
    it.await_rows("SELECT COUNT(*), SUM(ABS(n - v)) FROM j;", "[20,0]");
    assert_eq!(it.warnings(), "[]");

    it.stop("PAUSE CTAS_P_0;", "CTAS_P_0");
    it.produce([at(price(20), 40), at(order(20), 41)]);
    it.run("TERMINATE CTAS_P_0;");
    it.await_rows("SELECT v FROM j WHERE n = 20;", "[19]");
}

#[test]
fn queries_in_a_cycle_do_not_wait_for_each_other() {
    let it = Fixture::start(&[("s", 1), ("t", 1)]);
    it.produce([record("t", 0, json!({"step": 1})).with_key("a").with_timestamp(recent_ms())]);
    it.run(&format!(
        "{STREAM} CREATE TABLE t (k STRING PRIMARY KEY, step INT) WITH (kafka_topic='t', value_format='JSON');
         CREATE STREAM next AS SELECT s.k AS k, v + step AS v FROM s JOIN t ON s.k = t.k;
         INSERT INTO s SELECT n.k AS k, v FROM next n JOIN t ON n.k = t.k WHERE v < 3;
         INSERT INTO s VALUES ('a', 0);"
    ));
    it.await_rows("SELECT v FROM next;", "[1] [2] [3]");
    assert_eq!(it.warnings(), "[]");
}

#[test]
fn a_chain_is_exactly_once_by_default_and_warns_of_a_link_that_is_not() {
    let it = Fixture::start(&[("s", 1)]);
    it.run(&format!(
        "{STREAM} CREATE STREAM f AS SELECT * FROM s WHERE v > 0;
         SET 'processing.guarantee' = 'at_least_once'; CREATE STREAM g AS SELECT * FROM s;"
    ));
    assert_eq!(it.query("F")["guarantee"], "exactly_once_v2");

    for (source, warns) in [("f", false), ("g", true)] {
        let created = it.run(&format!(
            "CREATE TABLE of_{source} AS SELECT k, COUNT(*) FROM {source} GROUP BY k;"
        ));
        assert_eq!(
            created[0]["warnings"].to_string().contains("at least once"),
            warns,
            "{created}"
        );
    }
}

#[test]
fn a_query_that_cannot_follow_a_writer_says_so() {
    let it = Fixture::start(&[("s", 1), ("more", 1)]);
    let count = |name: &str| {
        format!(
            "CREATE TABLE of_{name} AS SELECT k, COUNT(*) FROM {name} WINDOW TUMBLING (SIZE 1 \
             MINUTE) GROUP BY k;"
        )
    };
    it.run(&format!(
        "{STREAM} {}
         CREATE STREAM more (k STRING KEY, v INT, t BIGINT, u BIGINT)
           WITH (kafka_topic='more', value_format='JSON', timestamp='t');
         CREATE STREAM same WITH (timestamp='t') AS SELECT * FROM more;
         CREATE STREAM other WITH (timestamp='u') AS SELECT * FROM more;",
        count("s")
    ));

    let inserted = it.run("INSERT INTO s SELECT k, v FROM more;");
    assert!(inserted[0]["warnings"].to_string().contains("An older query reads S"), "{inserted}");
    it.await_warning(
        "CTAS_OF_S_0: The query does not follow the progress of the query that writes S",
    );

    assert_eq!(it.problems(), "", "a caution raises no alarm");
    assert_eq!(it.run(&count("same"))[0]["warnings"], json!([]));
    assert!(it.run(&count("other"))[0]["warnings"].to_string().contains("another TIMESTAMP"));
}
