//! Tests that what other tools do to a view's topic is reported, until the view is replaced.

use headwater_client::admin::NewTopic;
use headwater_client::{PartitionIndex, Record, TopicPartition};
use headwater_serdes::block_on;
use serde_json::json;

use crate::support::*;

const VIEW: &str = "CREATE OR REPLACE MATERIALIZED VIEW v AS SELECT k, n FROM t;";
/// Selecting by the offset reads the topic instead of the view's state.
const ROWS_IN_TOPIC: &str = "SELECT SUM(n) FROM v WHERE ROWOFFSET >= 0;";

fn fixture() -> Fixture {
    let it = Fixture::start(&[("t", 1)]);
    let row = |key, n: i32| Record::new("t", json!({"n": n}).to_string()).with_key(key);
    it.produce([row("a", 1), row("b", 2)]);

    it.run(&format!(
        "CREATE TABLE t (k STRING PRIMARY KEY, n INT) WITH (kafka_topic='t', value_format='JSON');
         {VIEW} REFRESH MATERIALIZED VIEW v;"
    ));
    it
}

fn set_policy(it: &Fixture, policy: &str) {
    block_on(admin(&it.broker).set_topic_config("V", &[("cleanup.policy", Some(policy))])).unwrap();
}

/// The responses of SHOW VIEWS and of a SELECT, and the platform's report.
fn reports(it: &Fixture) -> [String; 3] {
    let client = it.server.client();
    [
        it.run("SHOW VIEWS;").to_string(),
        client.post("/sql/query", "SELECT * FROM v;").text(),
        client.send("GET", "/platform", String::new()).text(),
    ]
}

#[track_caller]
fn assert_reported_until_replaced(it: &Fixture, damage: &str) {
    let is_reported = |text: &String| text.contains(damage) && text.contains("CREATE OR REPLACE");
    eventually(|| reports(it).iter().all(is_reported), true);
    it.await_problem("topic-damaged", "V");

    it.run(VIEW);
    eventually(|| reports(it).iter().any(|text| text.contains("The topic V of")), false);
    it.await_rows(ROWS_IN_TOPIC, "[3]");
}

#[test]
fn another_policy_and_deleted_records_are_reported() {
    let it = fixture();
    assert!(reports(&it).iter().all(|text| !text.contains("The topic V of")));

    set_policy(&it, "delete");
    assert_reported_until_replaced(&it, "has cleanup.policy=delete");

    set_policy(&it, "compact,delete");
    let all = vec![(TopicPartition { topic: "V".to_owned(), partition: PartitionIndex(0) }, -1)];
    let delete = || {
        let all = all.clone();
        let outcomes =
            block_on(admin(&it.broker).run(async |admin| admin.delete_records(all).await));
        outcomes.unwrap()[0].1.is_ok()
    };
    eventually(delete, true);
    set_policy(&it, "compact");
    assert_reported_until_replaced(&it, "has lost records");
}

#[test]
fn a_deleted_or_recreated_topic_is_reported() {
    let it = fixture();
    let admin = admin(&it.broker);

    block_on(admin.delete_topic("V")).unwrap();
    assert_reported_until_replaced(&it, "was deleted");

    block_on(admin.delete_topic("V")).unwrap();
    // The view's producer may be faster.
    _ = block_on(admin.create_topic(NewTopic::new("V")));
    assert_reported_until_replaced(&it, "was deleted and created again");
}
