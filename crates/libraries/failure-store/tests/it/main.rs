//! Tests of the durable producer against an in-process broker. Process kills of the example
//! producer and the broker are tested in `conformance/scenarios/errors`.
#![allow(clippy::unwrap_used)]

use std::path::PathBuf;
use std::time::Duration;

use headwater_client::admin::NewTopic;
use headwater_client::shared::{ConsumerRecord, SharedAdmin, SharedConsumer};
use headwater_client::{PartitionIndex, Record, TopicPartition};
use headwater_failure_store::{Builder, DurableProducer, Error, Outcome};
use headwater_test_broker::TestBroker;
use headwater_testkit::TempDir;

const PATIENCE: Duration = Duration::from_secs(120);
const SHORT: Duration = Duration::from_millis(50);

/// The test fixture: a broker with the topic `t` and topic auto-creation disabled, and a temporary
/// directory for the failure store.
struct World {
    broker: TestBroker,
    directory: TempDir,
}

impl World {
    fn new(name: &str) -> World {
        let directory = TempDir::new(name);
        let broker = TestBroker::builder().topic("t", 1).set("auto.create.topics.enable", "false");
        World { broker: broker.start().unwrap(), directory }
    }

    fn path(&self) -> PathBuf {
        self.directory.join("store.db")
    }

    fn producer(&self, send_timeout: Duration) -> Builder {
        DurableProducer::builder(self.broker.bootstrap_servers(), self.path())
            .send_timeout(send_timeout)
    }

    async fn create(&self, topic: &str, cleanup_policy: &str) {
        let admin = SharedAdmin::builder(self.broker.bootstrap_servers()).build().unwrap();
        let configs = vec![("cleanup.policy".to_owned(), Some(cleanup_policy.to_owned()))];
        admin.create_topic(NewTopic { configs, ..NewTopic::new(topic) }).await.unwrap();
    }

    async fn read(&self, topic: &str, count: usize) -> Vec<ConsumerRecord> {
        let mut consumer =
            SharedConsumer::builder(self.broker.bootstrap_servers()).build().unwrap();
        consumer
            .assign(vec![TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(0) }])
            .await
            .unwrap();
        consumer.seek_to_beginning(&[]).await.unwrap();
        let mut records = Vec::new();
        while records.len() < count {
            records.push(tokio::time::timeout(PATIENCE, consumer.next()).await.unwrap().unwrap());
        }
        records
    }

    async fn values(&self, topic: &str, count: usize) -> Vec<String> {
        self.read(topic, count).await.iter().map(|it| it.text().into()).collect()
    }
}

async fn flush(producer: &DurableProducer) {
    tokio::time::timeout(PATIENCE, producer.flush()).await.unwrap().unwrap();
}

#[tokio::test]
async fn stored_records_survive_a_restart_stay_in_order_and_delay_no_other_topic() {
    let world = World::new("order");
    let first = world.producer(SHORT).open().await.unwrap();
    for number in 0..20 {
        assert_eq!(first.send(Record::new("later", number.to_string())).await, Ok(Outcome::Stored));
    }
    assert!(first.status().last_error.unwrap().to_string().contains("later"));
    first.close().await;

    let second = world.producer(PATIENCE).open().await.unwrap();
    assert_eq!(second.status().waiting_records, 20);
    assert!(matches!(second.send(Record::new("t", "other")).await, Ok(Outcome::Sent(_))));
    world.create("later", "delete").await;
    for number in 20..40 {
        second.send(Record::new("later", number.to_string())).await.unwrap();
    }
    flush(&second).await;
    assert!(matches!(second.send(Record::new("later", "40")).await, Ok(Outcome::Sent(_))));
    assert_eq!(
        world.values("later", 41).await,
        (0..41).map(|it| it.to_string()).collect::<Vec<_>>()
    );
    assert_eq!((second.status().bytes, second.status().last_error), (0, None));
}

#[tokio::test]
async fn a_full_store_returns_the_record_and_has_room_again_after_sending() {
    let world = World::new("full");
    let producer = world.producer(SHORT).max_bytes(3_500).open().await.unwrap();
    let record = |topic| Record::new(topic, vec![b'x'; 1_000]).with_timestamp(1);
    let send = || producer.send(record("later"));
    let outcomes = <[_; 4]>::from(tokio::join!(send(), send(), send(), send()));
    let [refused] = &outcomes.into_iter().filter_map(Result::err).collect::<Vec<_>>()[..] else {
        panic!("not one was refused")
    };
    assert_eq!(
        (&*refused.record, &refused.error),
        (&record("later"), &Error::Full { max_bytes: 3_500 })
    );

    world.create("later", "delete").await;
    flush(&producer).await;
    assert_eq!(producer.send(record("never")).await, Ok(Outcome::Stored));
}

#[tokio::test]
async fn a_rejected_record_is_kept_and_blocks_no_other() {
    let world = World::new("rejected");
    let producer = world.producer(SHORT).open().await.unwrap();
    let keyed = |value: &[u8]| Record::new("table", value).with_key("k");
    let large = keyed(&[0; 2 << 20]);
    assert!(matches!(producer.send(large.clone()).await.unwrap_err().error, Error::Client(_)));
    // Include a record without a key, which makes the compacted topic reject its whole batch.
    for record in
        [keyed(b"a"), keyed(b"b"), Record::new("table", "no key"), keyed(b"c"), large, keyed(b"d")]
    {
        assert_eq!(producer.send(record).await, Ok(Outcome::Stored));
    }
    world.create("table", "compact").await;
    flush(&producer).await;
    assert_eq!(world.values("table", 4).await, ["a", "b", "c", "d"]);

    let rejected = producer.rejected().await.unwrap();
    assert_eq!((rejected.len(), rejected[0].record.value.as_deref()), (2, Some(&b"no key"[..])));
    assert!(rejected[1].reason.contains("max.request.size"), "{}", rejected[1].reason);
    for record in rejected.iter().chain(&rejected) {
        producer.discard(record).await.unwrap();
    }
    assert_eq!((producer.status().rejected_records, producer.status().bytes), (0, 0));
}

#[tokio::test]
async fn a_record_for_a_missing_partition_is_rejected_and_blocks_no_other() {
    let world = World::new("partition");
    let producer = world.producer(SHORT).open().await.unwrap();
    for (value, partition) in [("x", 7), ("a", 0), ("y", -1), ("b", 0)] {
        assert_eq!(
            producer.send(Record::new("later", value).with_partition(partition)).await,
            Ok(Outcome::Stored)
        );
    }
    world.create("later", "delete").await;
    flush(&producer).await;
    assert_eq!(world.values("later", 2).await, ["a", "b"]);
    let rejected = producer.rejected().await.unwrap();
    assert_eq!(Vec::from_iter(rejected.iter().map(|it| it.record.partition)), [Some(7), Some(-1)]);
    assert!(rejected[0].reason.starts_with("Partition 7 of topic later"), "{}", rejected[0].reason);
}

#[tokio::test]
async fn a_file_of_version_1_is_sent_whole() {
    let world = World::new("fixture");
    rusqlite::Connection::open(world.path())
        .unwrap()
        .execute_batch(include_str!("../../testdata/store-1.sql"))
        .unwrap();
    let producer = world.producer(PATIENCE).open().await.unwrap();
    flush(&producer).await;
    let [first, second] = &world.read("t", 2).await[..] else { unreachable!() };
    assert_eq!(
        (first.key.as_deref(), &*first.text(), first.timestamp),
        (Some(&b"k"[..]), "first", 1_000)
    );
    assert_eq!(first.headers, [("h".to_owned(), Some(b"1".to_vec())), ("h".to_owned(), None)]);
    assert_eq!((second.key.as_deref(), &second.value), (Some(&[][..]), &None));
    assert_eq!(producer.rejected().await.unwrap()[0].reason, "too large");
}

#[tokio::test]
async fn a_file_that_is_in_use_or_of_another_program_is_refused() {
    let world = World::new("refused");
    let refusal = async || world.producer(SHORT).open().await.err().unwrap().to_string();
    let producer = world.producer(SHORT).open().await.unwrap();
    assert!(refusal().await.ends_with("store.db: the file is in use by another producer"));
    producer.close().await;
    assert_eq!(producer.send(Record::new("t", "late")).await.unwrap_err().error, Error::Closed);

    let change =
        |sql| rusqlite::Connection::open(world.path()).unwrap().execute_batch(sql).unwrap();
    change("PRAGMA user_version = 2");
    assert!(refusal().await.ends_with("unknown version 2"));
    change("PRAGMA user_version = 0; PRAGMA application_id = 0");
    assert!(refusal().await.ends_with("the database of another program"));
    std::fs::write(world.path(), "some text that is not a database").unwrap();
    assert!(refusal().await.ends_with("not a database"));
}
