//! Runs the shared connector test suite and configuration checks on the mirror connectors.
//! `conformance/services/connectors` tests them in a worker.

use std::ops::Range;
use std::time::{Duration, Instant};

use headwater_client::config::properties;
use headwater_client::shared::SharedProducer;
use headwater_connect_data::{Record, Value};
use headwater_connector_api::suite::{SourceFixture, check_source};
use headwater_connector_api::{
    Connector as _, Context, FileAccess, Properties, SourceConnector as _, SourceOffsets,
    SourceTask,
};
use headwater_test_broker::TestBroker;

use crate::MirrorSource;

fn settings(servers: &str) -> Properties {
    properties([
        ("source.cluster.alias", "a"),
        ("source.cluster.bootstrap.servers", servers),
        ("target.cluster.bootstrap.servers", servers),
        ("source.consumer.fetch.max.wait.ms", "20"),
        ("topics", "items"),
    ])
}

struct Items(TestBroker);

impl SourceFixture for Items {
    fn properties(&self) -> Properties {
        settings(self.0.bootstrap_servers())
    }

    async fn append(&mut self, ids: Range<u64>) {
        let producer =
            SharedProducer::builder(self.0.bootstrap_servers()).build().expect("a producer");
        for id in ids {
            drop(
                producer
                    .enqueue(headwater_client::Record::new("items", id.to_be_bytes()))
                    .await
                    .expect("room"),
            );
        }
        producer.close().await.expect("acknowledgements");
    }

    fn id_of(&self, record: &Record) -> Option<u64> {
        assert_eq!(&*record.topic, "a.items");
        let Value::Bytes(bytes) = &record.value.value else { return None };
        Some(u64::from_be_bytes(bytes[..].try_into().ok()?))
    }
}

#[tokio::test]
async fn the_source_passes_the_suite() {
    check_source(
        &MirrorSource,
        &mut Items(TestBroker::builder().topic("items", 1).start().expect("a broker")),
    )
    .await;
}

#[test]
fn client_settings_cannot_name_files_outside_the_allowed_directory() {
    let context = Context::new("c", 0, FileAccess::within("/headwater-mirror-allowed"));
    let outside = "/headwater-mirror-outside".to_owned();
    assert_eq!(MirrorSource.validate(&settings("a:1"), &context), []);
    for (name, value, expected) in [
        ("source.cluster.ssl.truststore.location", outside.clone(), "is not allowed"),
        ("target.admin.ssl.keystore.location", outside.clone(), "is not allowed"),
        ("consumer.sasl.oauthbearer.assertion.file", outside.clone(), "is not allowed"),
        (
            "source.cluster.sasl.oauthbearer.token.endpoint.url",
            format!("FILE://{outside}"),
            "is not allowed",
        ),
        ("source.cluster.config.providers", "file".to_owned(), "is not supported"),
        ("topic.filter.class", "com.example.Filter".to_owned(), "is not supported"),
    ] {
        let mut given = settings("a:1");
        given.insert(name.to_owned(), value);
        let problems = MirrorSource.validate(&given, &context);
        assert!(problems.iter().any(|it| it.message.contains(expected)), "{name}: {problems:?}");
    }
}

async fn start(broker: &TestBroker, offsets: &SourceOffsets) -> (Box<dyn SourceTask>, Context) {
    let context = Context::new("c", 0, FileAccess::Unrestricted);
    let mut given = settings(broker.bootstrap_servers());
    given.insert("source.consumer.max.poll.records".to_owned(), "1".to_owned());
    given.extend(MirrorSource.task_configs(&given, 1, &context).await.expect("tasks").remove(0));
    (MirrorSource.start(&given, offsets, context.clone()).await.expect("a task"), context)
}

/// Appends equal records, which also have the same timestamp.
async fn produce(broker: &TestBroker, topic: &str, count: usize) {
    let producer = SharedProducer::builder(broker.bootstrap_servers()).build().expect("a producer");
    for _ in 0..count {
        let record = headwater_client::Record::new(topic, "same");
        let record = headwater_client::Record { timestamp: Some(4_000), ..record };
        producer.send(record).await.expect("an acknowledgement");
    }
}

async fn copy(task: &mut dyn SourceTask, count: usize) -> SourceOffsets {
    let deadline = Instant::now() + Duration::from_secs(60);
    let mut offsets = SourceOffsets::new();
    let mut copied = 0;
    while copied < count {
        assert!(Instant::now() < deadline, "only {copied} records");
        let batch = task.poll().await.expect("a poll");
        copied += batch.records.len();
        offsets.merge(batch.offsets);
    }
    offsets
}

#[tokio::test]
async fn only_a_first_start_warns_of_records_in_the_target() {
    let broker = TestBroker::builder().topic("items", 1).start().expect("a broker");
    let appended = |context: &Context| context.report().gauges.get("appended_partitions").copied();
    produce(&broker, "items", 1).await;
    assert_eq!(appended(&start(&broker, &SourceOffsets::new()).await.1), None);

    produce(&broker, "a.items", 1).await;
    let (mut task, context) = start(&broker, &SourceOffsets::new()).await;
    assert_eq!(appended(&context), Some(1));
    assert!(context.report().warnings.concat().contains("a.items already has records"));

    let offsets = copy(&mut *task, 1).await;
    assert_eq!(appended(&start(&broker, &offsets).await.1), None);
}

#[tokio::test]
async fn a_record_that_returns_after_each_copy_is_a_gap_unlike_a_backlog_of_equal_records() {
    let broker = TestBroker::builder().topic("items", 1).start().expect("a broker");
    produce(&broker, "items", 4).await;
    let (mut task, context) = start(&broker, &SourceOffsets::new()).await;
    for _ in 0..4 {
        copy(&mut *task, 1).await;
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    assert!(context.open_gaps().is_empty());

    // The test plays the opposite mirror.
    for _ in 0..3 {
        produce(&broker, "items", 1).await;
        copy(&mut *task, 1).await;
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    let kinds = Vec::from_iter(context.open_gaps().into_iter().map(|it| it.gap.kind));
    assert_eq!(kinds, ["mirror-loop"]);
    assert_eq!(context.report().gauges["looping_partitions"], 1);
}

/// The topics of the only task of a mirror with these settings beside the required ones.
async fn selected(broker: &TestBroker, more: &[(&str, &str)]) -> String {
    let mut given = settings(broker.bootstrap_servers());
    given.remove("topics");
    given.extend(more.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));

    let context = Context::new("c", 0, FileAccess::Unrestricted);
    let tasks = MirrorSource.task_configs(&given, 1, &context).await.expect("tasks");
    tasks[0][crate::settings::ASSIGNED_PARTITIONS].clone()
}

#[tokio::test]
async fn only_its_exact_name_selects_a_topic_of_the_services() {
    let topics = ["items", "_headwater-connect-configs", "old._headwater-connect-configs", "mine"];
    let builder = TestBroker::builder().set("headwater.acl.services.topics", "mine");
    let broker = topics.into_iter().fold(builder, |it, name| it.topic(name, 1)).start();
    let broker = broker.expect("a broker");

    assert_eq!(selected(&broker, &[]).await, "items-0");
    assert_eq!(selected(&broker, &[("topics", "_head.*, m.ne, items")]).await, "items-0");
    assert_eq!(
        selected(&broker, &[("topics", "_headwater-connect-configs, mine")]).await,
        "_headwater-connect-configs-0,mine-0"
    );
}

#[tokio::test]
async fn an_aborted_record_is_copied_only_on_request() {
    let builder = TestBroker::builder().topic("items", 1);
    let broker = builder.start().expect("a broker");
    let producer =
        SharedProducer::builder(broker.bootstrap_servers()).build_transactional("debits");
    let mut producer = producer.await.expect("a producer");
    let transaction = producer.begin().await.expect("a transaction");
    transaction.send(headwater_client::Record::new("items", "aborted")).await.expect("written");
    transaction.abort().await.expect("aborted");
    produce(&broker, "items", 1).await;

    for (level, expected) in [(None, "same"), (Some("read_uncommitted"), "aborted")] {
        let context = Context::new("c", 0, FileAccess::Unrestricted);
        let mut given = settings(broker.bootstrap_servers());
        given.extend(level.map(|it| ("consumer.isolation.level".to_owned(), it.to_owned())));
        assert_eq!(MirrorSource.supports_exactly_once(&given), level.is_none());

        given
            .extend(MirrorSource.task_configs(&given, 1, &context).await.expect("tasks").remove(0));
        let mut task =
            MirrorSource.start(&given, &SourceOffsets::new(), context).await.expect("a task");
        let first = loop {
            if let Some(first) = task.poll().await.expect("a poll").records.into_iter().next() {
                break first;
            }
        };
        assert!(matches!(&first.value.value, Value::Bytes(it) if it[..] == *expected.as_bytes()));
    }
}
