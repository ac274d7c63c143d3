use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_client::admin::{IsolationLevel, NewTopic};
use headwater_client::consumer::ResetPolicy;
use headwater_client::shared::{
    Codec, ConsumerRecord, SharedAdmin, SharedConsumer, SharedProducer,
};
use headwater_client::typed::Immediate;
use headwater_client::typed::format::Text;
use headwater_client::{ErrorCode, Record};
use headwater_listener::Listener;
use headwater_test_broker::TestBroker;

pub const TEXT: Immediate<Text> = Immediate(Text);
pub const HOUR: Duration = Duration::from_secs(3_600);
const PATIENCE: Duration = Duration::from_secs(120);

/// A broker with the topics `t` and `out`.
pub struct Cluster(TestBroker);

impl Cluster {
    pub fn new(partitions: i32) -> Cluster {
        Cluster(TestBroker::builder().topic("t", partitions).topic("out", 1).start().unwrap())
    }

    /// Deletes `t`, and creates it again with one partition.
    pub async fn recreate_topic(&self) {
        let admin = SharedAdmin::builder(self.0.bootstrap_servers()).build().unwrap();
        admin.delete_topic("t").await.unwrap();
        admin.create_topic(NewTopic::new("t")).await.unwrap();
    }

    pub async fn delete_records_before(&self, offset: i64) {
        let admin = SharedAdmin::builder(self.0.bootstrap_servers()).build().unwrap();
        let partition = headwater_client::TopicPartition {
            topic: "t".to_owned(),
            partition: headwater_client::PartitionIndex(0),
        };
        let deleted = admin.run(async move |it| it.delete_records(vec![(partition, offset)]).await);
        deleted.await.unwrap().remove(0).1.unwrap();
    }

    pub fn listener(&self) -> Listener {
        Listener::new(self.0.bootstrap_servers(), "g", ["t"])
            .set("heartbeat.interval.ms", 100)
            .set("allow.auto.create.topics", false)
    }

    pub async fn produce(&self, records: impl IntoIterator<Item = Record>) {
        let builder = SharedProducer::builder(self.0.bootstrap_servers()).compression(Codec::Lz4);
        let producer = builder.set("max.request.size", 8 << 20).build().unwrap();
        for record in records {
            drop(producer.enqueue(record).await.unwrap());
        }
        producer.close().await.unwrap();
    }

    /// Produces the values to the topic `t`, each with its first letter as the key.
    pub async fn produce_values(&self, values: &[&str]) {
        self.produce(values.iter().map(|value| Record::new("t", *value).with_key(&value[..1])))
            .await;
    }

    /// Writes a value to the topic `t` in a transaction of its own.
    pub async fn transact(&self, value: &str, commits: bool) {
        let builder = SharedProducer::builder(self.0.bootstrap_servers());
        let mut producer = builder.build_transactional("writer").await.unwrap();
        let transaction = producer.begin().await.unwrap();
        transaction.send(Record::new("t", value)).await.unwrap();
        if commits { transaction.commit().await } else { transaction.abort().await }.unwrap();
        producer.close().await;
    }

    /// The first `count` committed records of a topic.
    pub async fn read(&self, topic: &str, count: usize) -> Vec<ConsumerRecord> {
        let builder = SharedConsumer::builder(self.0.bootstrap_servers())
            .group(&format!("reader of {topic} {count}"));
        let builder = builder.start_at(ResetPolicy::Earliest).commit_by_hand();
        let mut consumer = builder.isolation(IsolationLevel::ReadCommitted).build().unwrap();
        consumer.subscribe([topic]).await.unwrap();
        let mut records = Vec::new();
        while records.len() < count {
            records.push(tokio::time::timeout(PATIENCE, consumer.next()).await.unwrap().unwrap());
        }
        consumer.close().await.unwrap();
        records
    }

    /// The sum of the group's committed offsets.
    pub async fn committed(&self) -> i64 {
        let admin = SharedAdmin::builder(self.0.bootstrap_servers()).build().unwrap();
        loop {
            match admin.list_group_offsets("g").await {
                // Retry while a transaction is still committing the group's offsets.
                Err(error) if error.is(ErrorCode::UnstableOffsetCommit) => {
                    tokio::time::sleep(Duration::from_millis(10)).await
                }
                offsets => {
                    return offsets.unwrap().iter().map(|(_, committed)| committed.offset).sum();
                }
            }
        }
    }
}

pub async fn until(mut holds: impl AsyncFnMut() -> bool) {
    let waiting = async {
        while !holds().await {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(PATIENCE, waiting).await.unwrap();
}

/// A shared list in which a test handler records its calls.
#[derive(Clone, Default)]
pub struct Calls(Arc<Mutex<Vec<String>>>);

impl Calls {
    pub fn push(&self, call: impl Into<String>) {
        self.0.lock().unwrap().push(call.into());
    }

    pub fn all(&self) -> Vec<String> {
        self.0.lock().unwrap().clone()
    }

    pub async fn wait_for(&self, count: usize) {
        until(async || self.0.lock().unwrap().len() >= count).await;
    }
}

pub fn text(record: &ConsumerRecord, header: &str) -> String {
    String::from_utf8(record.header(header).unwrap().to_vec()).unwrap()
}
