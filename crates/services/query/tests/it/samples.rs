//! Tests that statements sample a topic again only when it has changed. Each sample or search opens a
//! consumer, and so asks for the topic's first and last offsets.

use headwater_client::Record;
use headwater_client::admin::NewTopic;
use headwater_serdes::block_on;
use headwater_test_broker::TestBroker;
use headwater_testkit::TempDir;
use headwater_topic_profile::Partitioner::{self, Crc32, Murmur2};
use serde_json::json;

use crate::postgres::{connect, open};
use crate::support::*;

const COUNTED: &str = "ListOffsets:100%:1ms";

/// The result of `work`, and the ListOffsets requests during it.
fn counted<T>(broker: &TestBroker, work: impl FnOnce() -> T) -> (T, u64) {
    let count = || broker.injected_faults().values().sum::<u64>();
    let (before, result) = (count(), work());
    (result, count() - before)
}

fn placed(key: &str, partitioner: Partitioner) -> Record {
    record("t", partitioner.partition(key.as_bytes(), 6).into(), json!({"n": 0})).with_key(key)
}

#[test]
fn inserts_keep_their_sample_until_another_producer_writes() {
    let broker = broker().topic("single", 1).fault(COUNTED).start().unwrap();
    let it = Fixture { server: Server::open(&options(&broker)), broker };
    it.run(
        "CREATE TABLE t (id STRING PRIMARY KEY, n INT) WITH (kafka_topic='t', value_format='JSON', partitions=6);
         CREATE TABLE single (id STRING PRIMARY KEY, n INT) WITH (kafka_topic='single', value_format='JSON');
         CREATE STREAM records (id STRING KEY, n INT) WITH (kafka_topic='t', value_format='JSON');",
    );
    let insert = |table: &str, key: &str| format!("INSERT INTO {table} VALUES ('{key}', 1);");
    let partition_of = |key: &str| {
        it.rows(&format!("SELECT DISTINCT ROWPARTITION FROM records WHERE id = '{key}';"))
    };
    let expected = |key: &str, it: Partitioner| format!("[{}]", it.partition(key.as_bytes(), 6));

    // The sample of the empty topic must not outlast the records of librdkafka.
    it.run(&insert("t", "first"));
    it.produce((0..2_000).map(|n| placed(&format!("old-{n}"), Crc32)));
    let script = |table| String::from_iter((0..40).map(|n| insert(table, &format!("old-{n}"))));
    let (_, without_samples) = counted(&it.broker, || it.run(&script("single")));
    let (_, requests) = counted(&it.broker, || it.run(&script("t")));
    // Each statement asks for the end offsets, and all of them share a sample and a few searches.
    assert!((40..70).contains(&(requests - without_samples)), "{requests}, {without_samples}");
    for key in ["old-1", "old-2", "old-39"] {
        assert_eq!(partition_of(key), expected(key, Crc32), "{key}");
    }

    // The search continues, and finds a key that is too old for the sample.
    it.produce([placed("ann", Murmur2)]);
    it.produce((0..2_000).map(|n| placed(&format!("new-{n}"), Crc32)));
    it.run(&[insert("t", "ann"), insert("t", "old-700")].concat());
    assert_ne!(expected("ann", Murmur2), expected("ann", Crc32));
    assert_eq!(partition_of("ann"), expected("ann", Murmur2));
    assert_eq!(partition_of("old-700"), expected("old-700", Crc32));
}

#[test]
fn the_catalogs_sample_only_the_topics_that_have_changed() {
    let names = Vec::from_iter((0..20).map(|n| format!("t{n:02}")));
    let builder = names.iter().fold(broker(), |it, name| it.topic(name, 2));
    let (broker, directory) = (builder.fault(COUNTED).start().unwrap(), TempDir::new("sql"));
    let (_host, address) = open(&broker, &directory);
    produce(&broker, names.iter().map(|name| record(name, 0, json!({name: 1}))));

    let runtime = tokio::runtime::Runtime::new().unwrap();
    let client = runtime.block_on(connect(address));
    let columns = || {
        let query = "SELECT column_name::text FROM information_schema.columns \
                     WHERE table_schema = 'topics' AND column_name NOT LIKE 'row%' ORDER BY 1";
        let rows = runtime.block_on(client.query(query, &[])).unwrap();
        Vec::from_iter(rows.iter().map(|row| row.get::<_, String>(0)))
    };

    let (first, first_requests) = counted(&broker, columns);
    let (second, requests) = counted(&broker, columns);
    assert_eq!((&first, &second), (&names, &names));
    assert!(first_requests >= 40 && requests < 10, "{first_requests}, {requests}");

    // The second topic is created again, and gets the same end offsets.
    produce(&broker, [record("t00", 1, json!({"added": 1}))]);
    block_on(admin(&broker).delete_topic("t01")).unwrap();
    let created = NewTopic { partitions: Some(2), ..NewTopic::new("t01") };
    block_on(admin(&broker).create_topic(created)).unwrap();
    produce(&broker, [record("t01", 0, json!({"again": 1}))]);
    let (third, requests) = counted(&broker, columns);
    assert_eq!(third[..4], ["added", "again", "t00", "t02"]);
    assert!(requests < 20, "{requests}");
}
