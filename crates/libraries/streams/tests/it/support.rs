//! Helpers for the streams tests: a test broker with a state directory, and functions to produce,
//! consume and wait for results.

use std::time::{Duration, Instant};

use headwater_client::admin::IsolationLevel;
use headwater_client::consumer::ResetPolicy;
use headwater_client::shared::{SharedAdmin, SharedConsumer, SharedProducer};
use headwater_client::{ErrorCode, OwnedRecord, PartitionIndex, Record, TopicPartition};
use headwater_streams::Application;
use headwater_streams::prelude::*;
use headwater_test_broker::{Builder as BrokerBuilder, TestBroker};
use headwater_testkit::TempDir;

const TIME_LIMIT: Duration = Duration::from_secs(120);

/// Broker settings for these tests: streams groups assign tasks without delay, and retention is off
/// so that records with 1970 timestamps are kept.
const BROKER_SETTINGS: &[(&str, &str)] = &[
    ("log.retention.ms", "-1"),
    ("group.streams.initial.rebalance.delay.ms", "0"),
    ("group.streams.assignment.interval.ms", "0"),
    ("group.streams.min.heartbeat.interval.ms", "200"),
    ("group.streams.heartbeat.interval.ms", "200"),
];

pub struct Cluster {
    pub broker: TestBroker,
    pub state_dir: TempDir,
}

pub fn partition(topic: &str, index: i32) -> TopicPartition {
    TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) }
}

pub fn text_topic(name: &str) -> Topic<String, String> {
    Topic::new(name, Text, Text)
}

/// Counts the words of `lines` in the store `words`, and writes the counts to `counts`.
pub fn word_count() -> Topology {
    let app = Builder::new("app");
    app.stream(&text_topic("lines"))
        .flat_map_values(|line| line.split_whitespace().map(str::to_owned).collect::<Vec<_>>())
        .group_by("by-word", Text, |_, word| word.clone())
        .count("words")
        .to(&Topic::new("counts", Text, Number));
    app.build().unwrap()
}

/// Waits until `actual` returns `expected`.
pub async fn eventually<T: PartialEq + std::fmt::Debug>(
    expected: T,
    mut actual: impl AsyncFnMut() -> T,
) {
    let began = Instant::now();
    loop {
        let actual = actual().await;
        if actual == expected || began.elapsed() > TIME_LIMIT {
            return assert_eq!(actual, expected);
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

pub async fn within_limit<T>(future: impl Future<Output = T>) -> T {
    tokio::time::timeout(TIME_LIMIT, future).await.expect("the time limit")
}

pub fn text(bytes: &Option<Vec<u8>>) -> String {
    String::from_utf8_lossy(bytes.as_deref().unwrap()).into_owned()
}

impl Cluster {
    pub fn start(topics: &[(&str, i32)]) -> Cluster {
        Cluster::with_settings(topics, &[])
    }

    pub fn with_settings(topics: &[(&str, i32)], settings: &[(&str, &str)]) -> Cluster {
        Cluster::build(TestBroker::builder(), topics, settings)
    }

    pub fn with_fault(topics: &[(&str, i32)], rule: &str) -> Cluster {
        Cluster::build(TestBroker::builder().fault(rule), topics, &[])
    }

    fn build(builder: BrokerBuilder, topics: &[(&str, i32)], settings: &[(&str, &str)]) -> Cluster {
        let builder = topics.iter().fold(builder, |it, (name, count)| it.topic(name, *count));
        let builder = BROKER_SETTINGS
            .iter()
            .chain(settings)
            .fold(builder, |it, (key, value)| it.set(key, value));
        Cluster { broker: builder.start().unwrap(), state_dir: TempDir::new("streams") }
    }

    pub fn application(&self, topology: Topology) -> Application {
        let application = topology.connect(self.broker.bootstrap_servers());
        application.state_dir(&self.state_dir).commit_interval(Duration::from_millis(50))
    }

    pub fn admin(&self) -> SharedAdmin {
        SharedAdmin::builder(self.broker.bootstrap_servers()).build().unwrap()
    }

    pub async fn write(&self, records: impl IntoIterator<Item = Record>) {
        let producer = SharedProducer::builder(self.broker.bootstrap_servers()).build().unwrap();
        let mut deliveries = Vec::new();
        for record in records {
            deliveries.push(producer.enqueue(record).await.unwrap());
        }
        for delivery in deliveries {
            delivery.await.unwrap();
        }
    }

    pub async fn write_lines(&self, lines: &[&str]) {
        self.write(lines.iter().map(|line| Record::new("lines", *line).with_key(*line))).await;
    }

    /// Consumes a topic from the beginning with `read_committed` until at least `count` records
    /// have arrived, and returns them.
    pub async fn read(&self, topic: &str, count: usize) -> Vec<OwnedRecord> {
        let builder = SharedConsumer::builder(self.broker.bootstrap_servers());
        let mut consumer = builder
            .start_at(ResetPolicy::Earliest)
            .isolation(IsolationLevel::ReadCommitted)
            .build()
            .unwrap();
        let partitions = consumer.partitions_for(topic).await.unwrap().partitions.len() as i32;
        consumer
            .assign((0..partitions).map(|index| partition(topic, index)).collect())
            .await
            .unwrap();
        let mut records = Vec::new();
        let began = Instant::now();
        while records.len() < count {
            assert!(
                began.elapsed() < TIME_LIMIT,
                "{topic} has only {} of {count} records",
                records.len()
            );
            let batch = consumer.poll_batch(Duration::from_millis(100)).await.unwrap();
            records.extend(batch.records().map(|record| record.to_owned()));
        }
        records
    }

    /// The sum of the group's committed offsets in a topic.
    pub async fn committed(&self, topic: &str) -> i64 {
        let admin = self.admin();
        let began = Instant::now();
        let offsets = loop {
            match admin.list_group_offsets("app").await {
                Err(error)
                    if error.is(ErrorCode::UnstableOffsetCommit)
                        && began.elapsed() < TIME_LIMIT =>
                {
                    tokio::time::sleep(Duration::from_millis(10)).await;
                }
                offsets => break offsets.unwrap(),
            }
        };
        offsets
            .iter()
            .filter(|(partition, _)| partition.topic == topic)
            .map(|(_, it)| it.offset)
            .sum()
    }
}

pub async fn count_of(running: &Running, word: &str) -> Option<i64> {
    running.table::<String, i64>("words").unwrap().get(word).await.unwrap()
}
