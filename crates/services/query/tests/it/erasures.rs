//! What SQL shows and keeps of a key after its erasure.

use std::path::Path;

use headwater_client::admin::NewTopic;
use headwater_client::messages::delete_records_request::{
    DeleteRecordsPartition, DeleteRecordsRequest, DeleteRecordsTopic,
};
use headwater_client::{Admin, Record, Target};
use headwater_key_marks::KeyHash;
use headwater_key_marks::requests::{ERASE_OFFSET, Erase};
use headwater_serdes::block_on;
use headwater_test_broker::TestBroker;
use headwater_topic_profile::Partitioner;
use serde_json::json;

use crate::bank::Bank;
use crate::subscribe_events::{Events, post};
use crate::support::{Fixture, TIMEOUT, admin, eventually};

const SETTING: &str = "headwater.key.versions";

fn erase(broker: &TestBroker, (topic, partition_count): (&str, i32), key: &str) {
    let partition_index = Partitioner::Murmur2.partition(key.as_bytes(), partition_count);
    let partitions = vec![DeleteRecordsPartition { partition_index, offset: ERASE_OFFSET }];
    let parameters = Erase { key: KeyHash::of(key.as_bytes()), expected_version: None }.text();
    let topics = vec![
        DeleteRecordsTopic { name: topic.to_owned(), partitions },
        DeleteRecordsTopic { name: parameters, partitions: Vec::new() },
    ];
    let request = DeleteRecordsRequest { topics, timeout_ms: 30_000 };

    // The leader may lack the setting, its index, or the marker of the last transaction.
    let attempt = || {
        let (leader, request) =
            (Target::Leader(topic.to_owned(), partition_index), request.clone());
        let call = async move |admin: &Admin| admin.call_once(&leader, &request, TIMEOUT).await;
        block_on(admin(broker).run(call)).unwrap().unwrap().topics[0].partitions[0].error_code
    };
    eventually(attempt, 0);
}

fn start_with_people() -> Fixture {
    let it = Fixture::start(&[]);
    let configs = [(SETTING, "true"), ("cleanup.policy", "compact")];
    let configs = configs.map(|(name, value)| (name.to_owned(), Some(value.to_owned()))).into();
    let topic = NewTopic { partitions: Some(3), configs, ..NewTopic::new("people") };
    block_on(admin(&it.broker).create_topic(topic)).unwrap();

    it.produce([person("ada", "Oslo"), person("bob", "Rome"), person("eve", "Bern")]);
    it.run(
        "CREATE SOURCE TABLE people (name STRING PRIMARY KEY, city STRING) WITH \
         (kafka_topic='people', value_format='JSON');",
    );
    it
}

fn person(name: &str, city: &str) -> Record {
    Record::new("people", json!({"city": city}).to_string()).with_key(name)
}

#[test]
fn a_lookup_in_a_source_table_has_no_erased_row() {
    let it = start_with_people();
    let lookup = "SELECT city FROM people WHERE name IN ('ada', 'bob') ORDER BY city;";
    let from_store = || it.server.metric(r#"headwater_sql_key_lookups_total{route="local"}"#);
    eventually(|| it.rows(lookup) == r#"["Oslo"] ["Rome"]"# && from_store() > 0, true);
    it.await_rows(lookup, r#"["Oslo"] ["Rome"]"#);

    erase(&it.broker, ("people", 3), "ada");
    assert_eq!(it.rows(lookup), r#"["Rome"]"#);
    assert_eq!(it.rows("SELECT count(*) FROM people;"), "[2]");

    it.produce([person("ada", "Lima").with_header("headwater-version", "3")]);
    it.await_rows(lookup, r#"["Lima"] ["Rome"]"#);
}

#[test]
fn a_subscriber_sees_an_erasure_as_a_deletion() {
    let it = start_with_people();
    let subscribe = || {
        let sql = "SUBSCRIBE (SELECT city FROM people WHERE city <> 'Bern')";
        Events::of(post(&it.server.client(), "", &json!({"sql": sql})))
    };

    // The copy passes a mark that is older than itself. Marks have keys that no partitioner placed.
    erase(&it.broker, ("people", 3), "bob");
    let mut events = subscribe();
    assert_eq!(events.next(), "snapshot {removed:[],added:[{city:Oslo}]}");
    erase(&it.broker, ("people", 3), "ada");
    assert_eq!(events.next(), "changes {removed:[{city:Oslo}],added:[]}");
    assert_eq!(subscribe().next(), "snapshot {removed:[],added:[]}");
}

fn has_text(path: &Path, text: &str) -> bool {
    let mut entries = std::fs::read_dir(path).into_iter().flatten().flatten();
    entries.any(|entry| has_text(&entry.path(), text))
        || std::fs::read(path).is_ok_and(|bytes| String::from_utf8_lossy(&bytes).contains(text))
}

#[test]
fn the_copy_of_a_sources_table_loses_an_erased_row_without_a_further_cut() {
    let bank = Bank::start();
    block_on(admin(&bank.broker).set_topic_config("savings", &[(SETTING, Some("true"))])).unwrap();
    let port = bank.serve(&[("headwater.sql.query.state.wait.ms", "90000")]);
    let (connection, mut writer) = (port.connect(), bank.writer());
    writer.commit([("savings", 1, Some(10)), ("savings", 2, Some(987_654_321))]);
    writer.commit([("savings", 3, Some(30)), ("checking", 1, Some(1))]);

    let both = "SELECT (SELECT sum(balance) FROM savings) + (SELECT sum(balance) FROM checking)";
    assert_eq!(connection.rows(both), "987654362");
    assert!(has_text(&bank.directory, "987654321"));

    erase(&bank.broker, ("savings", 1), r#"{"ID":2}"#);
    eventually(|| connection.rows(both), "41".to_owned());
    assert!(!has_text(&bank.directory, "987654321"));
}

#[test]
fn a_query_does_not_pass_on_the_versions_of_its_input() {
    let it = Fixture::start(&[]);
    for name in ["people", "moves"] {
        let configs = [(SETTING.to_owned(), Some("true".to_owned()))].into();
        let topic = NewTopic { partitions: Some(1), configs, ..NewTopic::new(name) };
        block_on(admin(&it.broker).create_topic(topic)).unwrap();
        it.run(&format!(
            "CREATE STREAM {name} (name STRING KEY, city STRING) WITH (kafka_topic='{name}', \
             value_format='JSON');"
        ));
    }

    it.run("INSERT INTO moves SELECT * FROM people WHERE city = 'Lima';");
    it.produce([person("ada", "Oslo"), person("ada", "Lima")]);
    it.await_rows("SELECT name, city FROM moves;", r#"["ada","Lima"]"#);
}
