//! Tests that a query keeps reporting an input that has lost records.

use headwater_client::admin::CommittedOffset;
use headwater_serdes::block_on;
use serde_json::json;

use crate::support::*;

const COUNT: &str = "CREATE TABLE o AS SELECT k, COUNT(*) n FROM s GROUP BY k;";

#[test]
fn a_truncated_input_is_reported_until_the_query_is_created_again() {
    let it = Fixture::start(&[("s", 1)]);
    let produce = |count| it.produce((0..count).map(|_| record("s", 0, json!({})).with_key("a")));
    produce(3);
    it.run("CREATE STREAM s (k STRING KEY, v INT) WITH (kafka_topic='s', value_format='JSON');");
    it.run(COUNT);
    it.await_rows("SELECT n FROM o;", "[3]");
    assert_eq!(it.warnings(), "[]");

    // These are the offsets of a query that has read two more records than the log now has.
    let group = it.query("O")["consumerGroupId"].as_str().unwrap().to_owned();
    it.pause();
    let admin = admin(&it.broker);
    let (partition, committed) = block_on(admin.last_committed_offsets(&group)).unwrap().remove(0);
    assert_eq!((committed.offset, committed.leader_epoch), (3, 0));
    let beyond = vec![(partition, CommittedOffset { offset: 5, ..committed })];
    eventually(|| block_on(admin.alter_group_offsets(&group, beyond.clone())).is_ok(), true);

    it.run("RESUME ALL;");
    it.await_warning("CTAS_O_0: The log of s was truncated");

    // Another server has nothing in memory, and its commits keep the note.
    let Fixture { server, broker } = it;
    drop(server);
    let options = options(&broker).set("headwater.sql.streams.auto.offset.reset", "earliest");
    let it = Fixture { server: Server::open(&options), broker };
    it.produce([record("s", 0, json!({})).with_key("b")]);
    eventually(|| block_on(admin.last_committed_offsets(&group)).unwrap()[0].1.offset, 4);
    it.await_warning("DROP them with DELETE TOPIC");
    it.await_problem("query-inexact", "O");

    it.run(&format!("DROP TABLE o DELETE TOPIC; {COUNT}"));
    it.await_rows("SELECT n FROM o WHERE k = 'a';", "[3]");
    assert_eq!(it.warnings(), "[]");
}
