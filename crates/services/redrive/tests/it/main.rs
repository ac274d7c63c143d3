//! Tests of resending dead-letter records, against an in-process broker.
//! `conformance/scenarios/errors` also tests killing the command, and dead letters written by other
//! programs.
#![allow(clippy::unwrap_used)]

use std::num::NonZeroU32;
use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use headwater_client::admin::{IsolationLevel, NewTopic};
use headwater_client::config::properties;
use headwater_client::shared::{BaseConfig, ConsumerRecord, SharedAdmin};
use headwater_client::{ErrorKind, PartitionIndex, Record, TopicPartition};
use headwater_redrive::{
    Edit, Filter, LEDGER_TOPIC, Options, Report, SkipReason, execute, preview,
};
use headwater_test_broker::TestBroker;

/// A broker with the topics `t` (two partitions) and `dlt`.
struct Cluster {
    clients: BaseConfig,
    admin: SharedAdmin,
    _broker: TestBroker,
}

fn partition(topic: &str, index: i32) -> TopicPartition {
    TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) }
}

impl Cluster {
    fn new() -> Cluster {
        let builder = TestBroker::builder().set("transaction.state.log.num.partitions", "1");
        let broker = builder.topic("t", 2).topic("dlt", 1).start().unwrap();
        let clients = BaseConfig::from_properties(&properties([(
            "bootstrap.servers",
            broker.bootstrap_servers(),
        )]))
        .unwrap();
        Cluster { admin: clients.admin().build().unwrap(), clients, _broker: broker }
    }

    async fn create(&self, name: &str, settings: &[(&str, &str)]) {
        let configs = settings
            .iter()
            .map(|(name, value)| ((*name).to_owned(), Some((*value).to_owned())))
            .collect();
        self.admin
            .create_topic(NewTopic { configs, partitions: Some(1), ..NewTopic::new(name) })
            .await
            .unwrap();
    }

    async fn produce(&self, records: impl IntoIterator<Item = Record>) {
        let producer = self.clients.producer().build().unwrap();
        for record in records {
            drop(producer.enqueue(record).await.unwrap());
        }
        producer.close().await.unwrap();
    }

    /// All committed records of a partition.
    async fn read(&self, topic: &str, index: i32) -> Vec<ConsumerRecord> {
        self.produce([Record::new(topic, "end").with_key("end").with_partition(index)]).await;
        let end = self.admin.list_offsets(vec![(
            partition(topic, index),
            headwater_client::admin::OffsetSpec::Latest,
        )]);
        let last = end.await.unwrap().remove(0).1.unwrap().offset - 1;
        let mut consumer =
            self.clients.consumer().isolation(IsolationLevel::ReadCommitted).build().unwrap();
        consumer.assign(vec![partition(topic, index)]).await.unwrap();
        consumer.seek_to_beginning(&[]).await.unwrap();
        let mut records: Vec<ConsumerRecord> = Vec::new();
        while records.last().is_none_or(|it| it.offset < last) {
            records.push(
                tokio::time::timeout(Duration::from_secs(120), consumer.next())
                    .await
                    .unwrap()
                    .unwrap(),
            );
        }
        records.retain(|it| it.text() != "end");
        records
    }

    async fn values(&self, topic: &str, index: i32) -> Vec<String> {
        self.read(topic, index).await.iter().map(|it| it.text().into()).collect()
    }

    async fn preview(&self, options: &Options) -> Report {
        preview(&self.clients, "dlt", options, |_| ControlFlow::Continue(())).await.unwrap()
    }

    async fn execute(&self, options: &Options) -> Report {
        execute(&self.clients, "dlt", options, |_| ControlFlow::Continue(())).await.unwrap()
    }
}

/// Builds a dead-letter record with Kafka Connect's error headers, for a record that failed in
/// partition 1 of `source`.
fn letter(source: &str, value: impl Into<Vec<u8>>, cause: &str) -> Record {
    (Record::new("dlt", value).with_header("own", "kept"))
        .with_header("__connect.errors.topic", source)
        .with_header("__connect.errors.partition", "1")
        .with_header("__connect.errors.exception.class.name", cause)
}

/// Builds a share group dead letter without key or value, whose headers refer to `offset` in
/// partition 0 of topic `t`.
fn reference(offset: i64) -> Record {
    (Record { topic: "dlt".to_owned(), ..Record::default() })
        .with_header("__dlq.errors.topic", "t")
        .with_header("__dlq.errors.partition", "0")
        .with_header("__dlq.errors.offset", offset.to_string())
}

fn reasons(report: &Report) -> Vec<(SkipReason, u64)> {
    report.skipped.iter().map(|it| (it.reason, it.letters)).collect()
}

#[tokio::test]
async fn a_second_run_sends_only_what_the_filters_of_the_first_left_out() {
    let cluster = Cluster::new();
    let cause = |number| if number % 2 == 0 { "Timeout" } else { "Invalid" };
    let letters = (0..6).map(|n| {
        letter("t", format!(r#"{{"n":{n}}}"#), cause(n))
            .with_key(n.to_string())
            .with_timestamp(now_ms() - 1_000 * (6 - n))
    });
    cluster.produce(letters).await;

    let all = cluster.preview(&Options::default()).await;
    let rows: Vec<_> =
        all.causes.iter().map(|it| (&*it.cause, it.source.as_deref(), it.letters)).collect();
    assert_eq!(rows, [("Invalid", Some("t"), 3), ("Timeout", Some("t"), 3)]);
    assert_eq!((all.selected, all.sent, all.targets[0].is_compacted), (6, 0, Some(false)));
    assert!(
        cluster.admin.describe_topic(LEDGER_TOPIC).await.is_err(),
        "a preview has created a topic"
    );
    let newest_ms = all.causes[0].newest_ms;
    for (options, selected) in [
        (Options { since_ms: Some(newest_ms), ..Options::default() }, 1),
        (Options { until_ms: Some(newest_ms), ..Options::default() }, 5),
        (Options { source: Some("other".into()), ..Options::default() }, 0),
        (Options { filters: vec![Filter::Key("4".into())], ..Options::default() }, 1),
        (Options { max_letters: Some(2), ..Options::default() }, 2),
    ] {
        assert_eq!(cluster.preview(&options).await.selected, selected);
    }

    let filters = vec![Filter::parse("value.n > 0").unwrap()];
    let first = cluster
        .execute(&Options { cause: Some("timeout".into()), filters, ..Options::default() })
        .await;
    assert_eq!((first.sent, first.filtered_out), (2, 4));
    cluster.produce([letter("t", "after the preview", "Timeout")]).await;
    let second = cluster
        .execute(&Options { end_offsets: Some(all.end_offsets), ..Options::default() })
        .await;
    assert_eq!((second.sent, second.already_sent), (4, 2));
    assert_eq!(cluster.preview(&Options::default()).await.selected, 1);

    let records = cluster.read("t", 1).await;
    assert_eq!(
        records.iter().flat_map(|it| it.key.clone().unwrap()).collect::<Vec<u8>>(),
        b"240135"
    );
    let headers: Vec<String> = records[0]
        .headers
        .iter()
        .map(|(name, value)| format!("{name}={}", String::from_utf8_lossy(value.as_ref().unwrap())))
        .collect();
    assert_eq!(
        headers,
        ["own=kept", "headwater-redrive-count=1", "headwater-redrive-from=dlt/0/2"]
    );
}

fn now_ms() -> i64 {
    std::time::UNIX_EPOCH.elapsed().unwrap().as_millis() as i64
}

#[tokio::test]
async fn a_new_topic_with_the_same_name_has_an_empty_ledger() {
    let cluster = Cluster::new();
    cluster.produce([letter("t", "old", "E")]).await;
    cluster.execute(&Options::default()).await;
    cluster.admin.delete_topic("dlt").await.unwrap();
    cluster.create("dlt", &[]).await;
    cluster.produce([letter("t", "new", "E")]).await;
    cluster.execute(&Options::default()).await;
    assert_eq!(cluster.values("t", 1).await, ["old", "new"]);
}

#[tokio::test]
async fn a_letter_without_a_copy_is_read_from_its_source_and_does_not_loop() {
    let cluster = Cluster::new();
    let original = |value| Record::new("t", value).with_partition(0).with_header("own", "kept");
    cluster.produce(["gone", "a", "b"].map(original)).await;
    cluster
        .admin
        .run(async |admin| admin.delete_records(vec![(partition("t", 0), 1)]).await)
        .await
        .unwrap();
    cluster.produce([2, 0, 1, 99].map(reference)).await;
    let report = cluster.execute(&Options::default()).await;
    assert_eq!((report.sent, reasons(&report)), (2, vec![(SkipReason::RecordGone, 2)]));
    let records = cluster.read("t", 0).await;
    assert_eq!(records.iter().map(|it| it.text()).collect::<String>(), "abba");
    assert_eq!(records[3].header("own"), Some(&b"kept"[..]));

    // Dead-letter a redriven record again. It must be skipped as a repeated failure, even though a
    // share group's dead letter lacks the redrive count header.
    cluster.produce([Record { value: Some(b"a".into()), ..reference(records[3].offset) }]).await;
    let again = cluster.execute(&Options::default()).await;
    assert_eq!((again.sent, reasons(&again)[0]), (0, (SkipReason::FailedAgain, 1)));
    assert_eq!(
        cluster.execute(&Options { earlier_redrives: 1, ..Options::default() }).await.sent,
        1
    );
    assert_eq!(cluster.read("t", 0).await[4].header("headwater-redrive-count"), Some(&b"2"[..]));
}

#[tokio::test]
async fn a_listeners_letter_without_a_copy_is_of_the_record_with_its_timestamp() {
    let cluster = Cluster::new();
    let timestamp = now_ms();
    cluster.produce([Record::new("t", "large").with_partition(0).with_timestamp(timestamp)]).await;
    let letter = |timestamp: i64| {
        (Record { topic: "dlt".to_owned(), ..Record::default() })
            .with_header("kafka_dlt-original-topic", "t")
            .with_header("kafka_dlt-original-partition", 0_i32.to_be_bytes())
            .with_header("kafka_dlt-original-offset", 0_i64.to_be_bytes())
            .with_header("kafka_dlt-original-timestamp", timestamp.to_be_bytes())
    };
    cluster.produce([timestamp - 1, timestamp].map(letter)).await;
    assert_eq!(reasons(&cluster.execute(&Options::default()).await), [(SkipReason::RecordGone, 1)]);
    assert_eq!(cluster.values("t", 0).await, ["large", "large"]);
}

#[tokio::test]
async fn the_ledger_forgets_only_letters_that_retention_has_deleted() {
    let cluster = Cluster::new();
    cluster.produce((0..4_100).map(|_| Record::new("dlt", ""))).await;
    let options = Options { to: Some("t".into()), ..Options::default() };
    assert_eq!(cluster.execute(&options).await.sent, 4_100);
    let delete = vec![(partition("dlt", 0), 4_097)];
    cluster.admin.run(async |admin| admin.delete_records(delete).await).await.unwrap();
    let second = cluster.execute(&options).await;
    assert_eq!((second.sent, second.already_sent), (0, 3));
    let mut entries = cluster.read(LEDGER_TOPIC, 0).await;
    entries.retain(|entry| entry.value.is_none());
    assert!(
        matches!(&entries[..], [tombstone] if tombstone.key.as_ref().unwrap().ends_with(b"/0/0"))
    );
}

#[tokio::test]
async fn letters_that_cannot_be_sent_are_reported_and_block_no_other() {
    let cluster = Cluster::new();
    cluster.create("small", &[("max.message.bytes", "1000")]).await;
    cluster.create("table", &[("cleanup.policy", "compact")]).await;
    let mut random = headwater_testkit::Random::new(1);
    let large: Vec<u8> = (0..2_000).map(|_| random.next_u64() as u8).collect();
    let refused = ["__consumer_offsets", "_schemas", "dlt", "absent", "table"]
        .map(|source| letter(source, "no", "E"));
    cluster.produce(refused.into_iter().chain([Record::new("dlt", "bare")])).await;
    cluster
        .produce([
            letter("small", "a", "E"),
            letter("small", large, "E"),
            letter("small", "b", "E"),
        ])
        .await;

    let report = cluster.execute(&Options::default()).await;
    use SkipReason::{NoKey, NoSource, ProtectedTopic, Rejected, UnknownTopic};
    assert_eq!(
        reasons(&report),
        [(NoSource, 1), (UnknownTopic, 1), (ProtectedTopic, 3), (NoKey, 1), (Rejected, 1)]
    );
    assert_eq!(cluster.values("small", 0).await, ["a", "b"]);
    assert!(cluster.admin.describe_topic("absent").await.is_err());

    for to in [LEDGER_TOPIC, "dlt", "absent"] {
        let options = Options { to: Some(to.into()), ..Options::default() };
        let error = execute(&cluster.clients, "dlt", &options, |_| ControlFlow::Continue(()))
            .await
            .unwrap_err();
        assert!(error.kind() == ErrorKind::Config && error.message().contains(to), "{error}");
    }
    assert_eq!(
        cluster.execute(&Options { to: Some("t".into()), ..Options::default() }).await.sent,
        1
    );
    let elsewhere = Options { to: Some("t".into()), ignores_source: true, ..Options::default() };
    assert_eq!(cluster.execute(&elsewhere).await.sent, 6);
}

#[tokio::test]
async fn edits_apply_on_the_way_and_a_record_that_they_do_not_fit_is_skipped() {
    let cluster = Cluster::new();
    let timestamp = now_ms() - 60_000;
    cluster
        .produce(
            [r#"{"count":x,"b":1}"#, "plain"]
                .map(|it| letter("t", it, "E").with_timestamp(timestamp)),
        )
        .await;
    let edits = [
        Edit::replace(":x", ":0"),
        Edit::set("value.count=5"),
        Edit::unset("value.b"),
        Edit::set("headers.own=new"),
    ];
    let options = Options {
        edits: edits.map(Result::unwrap).into(),
        keeps_timestamps: true,
        ..Options::default()
    };
    let report = cluster.execute(&options).await;
    assert_eq!(reasons(&report), [(SkipReason::CannotEdit, 1)]);
    assert_eq!(report.edit_example.unwrap().after, r#"{"count":5}"#);
    let [record] = &cluster.read("t", 1).await[..] else { panic!("not one record") };
    assert_eq!(
        (&*record.text(), record.header("own"), record.timestamp),
        (r#"{"count":5}"#, Some(&b"new"[..]), timestamp)
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_second_run_fences_the_first_and_continues_it() {
    const COUNT: usize = 600;
    let cluster = Cluster::new();
    cluster.produce((0..COUNT).map(|number| letter("t", number.to_string(), "E"))).await;
    let (clients, (progress, mut sent)) = (cluster.clients.clone(), tokio::sync::watch::channel(0));
    let started = Instant::now();
    let first = tokio::spawn(async move {
        let options = Options { rate: NonZeroU32::new(5), ..Options::default() };
        let on_progress = |it: headwater_redrive::Progress| {
            progress.send_replace(it.sent);
            ControlFlow::Continue(())
        };
        execute(&clients, "dlt", &options, on_progress).await
    });
    sent.wait_for(|sent| *sent >= 3).await.unwrap();
    assert!(started.elapsed() >= Duration::from_millis(400), "the rate is not limited");

    let second = cluster.execute(&Options::default()).await;
    let error = first.await.unwrap().unwrap_err();
    assert!(error.is_fenced(), "{error:#}");
    assert_eq!(second.already_sent + second.sent, COUNT as u64);
    assert_eq!(
        cluster.values("t", 1).await,
        (0..COUNT).map(|it| it.to_string()).collect::<Vec<_>>()
    );
}

#[tokio::test]
async fn after_a_restore_no_other_record_is_sent_and_none_twice() {
    let cluster = Cluster::new();
    let job = |name| Record::new("t", name).with_partition(0).with_timestamp(now_ms() + 300_000);
    cluster.produce(["done", "failed", "also done"].map(job)).await;
    let id = cluster.admin.describe_topic("t").await.unwrap().id.to_string();
    let letters = [
        reference(1).with_header("__dlq.errors.topic.id", id),
        Record { value: Some(b"copy".into()), ..reference(50) },
    ];
    let letters = letters.map(|letter| letter.with_timestamp(now_ms()));
    cluster.produce(letters.clone()).await;
    let before = cluster.execute(&Options::default()).await;
    assert_eq!((before.sent, before.unverified, before.without_headers), (2, 0, 1));

    // Simulate a restore from backup, which gives topics new ids and renumbers the remaining
    // records from 0.
    for topic in ["t", "dlt"] {
        cluster.admin.delete_topic(topic).await.unwrap();
        cluster.create(topic, &[]).await;
    }
    cluster.produce(["failed", "also done"].map(job).into_iter().chain(letters)).await;
    let after = cluster.execute(&Options::default()).await;
    assert_eq!(reasons(&after), [(SkipReason::Unidentified, 1), (SkipReason::MaybeSent, 1)]);
    let again = Options { allows_duplicates: true, ..Options::default() };
    cluster.execute(&again).await;
    assert_eq!(cluster.values("t", 0).await, ["failed", "also done", "copy"]);
    assert_eq!(cluster.preview(&Options { trusts_offsets: true, ..again }).await.unverified, 1);
}
