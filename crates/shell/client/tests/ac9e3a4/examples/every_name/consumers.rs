//! Consumers: by hand, in a group, as a stream.

use std::fmt::Debug;
use std::time::Duration;

use futures_core::Stream;
use headwater_client::admin::{CommittedOffset, Each, ListedOffset, OffsetSpec, TopicListing};
use headwater_client::config::properties;
use headwater_client::consumer::{self, ConsumerConfig, Offsets, RebalanceListener};
use headwater_client::machine::metadata::Topic;
use headwater_client::{
    Batch, ConsumedRecord, Consumer, OwnedRecord, PartitionIndex, RecordStream, Result, Runtime,
    SharedRecord, TopicPartition,
};

/// Hears everything.
struct Listens;

impl RebalanceListener for Listens {
    fn assigned(&mut self, partitions: &[TopicPartition]) {
        assert!(partitions.iter().all(|it| it.topic == "every-name"));
    }

    fn revoked(&mut self, partitions: &[TopicPartition]) -> Offsets {
        partitions.iter().map(|it| (it.clone(), CommittedOffset::from(1))).collect()
    }

    fn lost(&mut self, _: &[TopicPartition]) {}
}

/// Hears nothing.
struct Silent;

impl RebalanceListener for Silent {}

pub async fn read(runtime: &Runtime, bootstrap: &str) -> Result<()> {
    has! {
        Batch: Debug, Default;
        ConsumedRecord<'static>: Clone, Copy, Debug;
        OwnedRecord: Clone, Debug, Default, Eq, Send, Sync;
        SharedRecord: Clone, Debug;
        RecordStream<Consumer>: Debug, Stream<Item = Result<SharedRecord>>, Unpin;
        RecordStream<&'static Consumer>: Debug, Stream<Item = Result<SharedRecord>>, Unpin;
    }
    are! { fn(&Runtime, ConsumerConfig) -> Consumer = Consumer::new; }
    let given = properties([
        ("bootstrap.servers", bootstrap),
        ("group.id", "every-name"),
        ("auto.offset.reset", "earliest"),
        ("default.api.timeout.ms", "5000"),
    ]);
    let consumer = Consumer::from_properties(runtime, &given)?;
    by_hand(&consumer).await?;
    in_a_group(&consumer).await?;
    let mut stream: RecordStream<Consumer> = Consumer::into_stream(consumer);
    stream.consumer().assign(vec![at(0)]);
    stream.consumer().seek(&at(0), 0)?;
    let record: Option<Result<SharedRecord>> = RecordStream::next(&mut stream).await;
    shared(&record.expect("more")?);
    let consumer: Consumer = RecordStream::into_consumer(stream);
    Consumer::close(consumer).await
}

fn at(index: i32) -> TopicPartition {
    TopicPartition { topic: "every-name".to_owned(), partition: PartitionIndex(index) }
}

async fn by_hand(consumer: &Consumer) -> Result<()> {
    are! {
        fn(&Consumer, Vec<TopicPartition>) = Consumer::assign;
        fn(&Consumer) -> Vec<TopicPartition> = Consumer::assignment, Consumer::paused;
        fn(&Consumer, &TopicPartition, i64) -> Result<()> = Consumer::seek;
        fn(&Consumer, &[TopicPartition]) -> Result<()> = Consumer::seek_to_beginning, Consumer::seek_to_end,
            Consumer::pause, Consumer::resume;
        fn(&Consumer, &TopicPartition) -> Option<i64> = Consumer::lag;
        fn(&Consumer) -> Option<(i32, String)> = Consumer::membership;
    }
    let topic: Topic = Consumer::partitions_for(consumer, "every-name").await?;
    assert!(topic.partition(0).is_some());
    for TopicListing { name, id: _, internal: _ } in Consumer::list_topics(consumer).await? {
        assert!(!name.is_empty());
    }
    let ends: Each<TopicPartition, ListedOffset> =
        Consumer::list_offsets(consumer, vec![(at(0), OffsetSpec::Latest)]).await;
    assert!(ends.into_iter().all(|(_, end)| end.is_ok_and(|end| end.offset > 0)));
    consumer.assign(vec![at(0)]);
    consumer.seek(&at(0), 0)?;
    let position: i64 = Consumer::position(consumer, &at(0)).await?;
    let batch: Batch = Consumer::poll(consumer, Duration::from_secs(5)).await?;
    assert!(position == 0 && Batch::len(&batch) > 0 && !Batch::is_empty(&batch));
    Batch::records(&batch).for_each(|record| borrowed(&record));
    Consumer::commit(consumer).await?;
    let offsets: Offsets = [(at(0), 1.into())].into();
    Consumer::commit_offsets(consumer, offsets).await?;
    let committed: Each<TopicPartition, Option<CommittedOffset>> =
        Consumer::committed(consumer, &[at(0)]).await?;
    assert_eq!(committed, [(at(0), Ok(Some(1.into())))]);
    Ok(())
}

async fn in_a_group(consumer: &Consumer) -> Result<()> {
    Consumer::set_listener(consumer, Silent);
    Consumer::set_listener(consumer, Listens);
    Consumer::subscribe_matching(consumer, |name: &str| name == "every-name")?;
    Consumer::subscribe_pattern(consumer, "every-name")?;
    assert!(
        Consumer::subscribe_re2(consumer, "every-name").is_err(),
        "the classic protocol has none"
    );
    Consumer::subscribe(consumer, &["every-name".to_owned()])?;
    Consumer::subscribe(consumer, &["every-name"])?;
    let mut stream: RecordStream<&Consumer> = Consumer::stream(consumer);
    shared(&stream.next().await.expect("more")?);
    let same: &Consumer = RecordStream::consumer(&stream);
    assert!(same.membership().is_some());
    Consumer::unsubscribe(consumer).await
}

fn borrowed<'a>(record: &ConsumedRecord<'a>) {
    are! {
        fn(&ConsumedRecord<'a>) -> TopicPartition = ConsumedRecord::place;
        fn(&ConsumedRecord<'a>) -> i64 = ConsumedRecord::offset, ConsumedRecord::timestamp;
        fn(&ConsumedRecord<'a>) -> i32 = ConsumedRecord::leader_epoch;
        fn(&ConsumedRecord<'a>) -> bool = ConsumedRecord::is_log_append_time;
        fn(&ConsumedRecord<'a>) -> Option<&'a [u8]> = ConsumedRecord::key, ConsumedRecord::value;
        fn(&ConsumedRecord<'a>) -> OwnedRecord = ConsumedRecord::to_owned;
    }
    let headers: Vec<(&[u8], Option<&[u8]>)> = ConsumedRecord::headers(record).collect();
    assert_eq!((record.topic, record.partition), ("every-name", 0));
    let consumer::OwnedRecord {
        topic,
        partition,
        offset,
        leader_epoch: _,
        timestamp: _,
        log_append_time: _,
        key: _,
        value,
        headers: owned,
    } = record.to_owned();
    assert_eq!(
        (topic.as_str(), partition, offset, owned.len()),
        ("every-name", 0, record.offset(), headers.len())
    );
    assert_eq!(value.as_deref(), record.value());
}

fn shared(record: &SharedRecord) {
    are! {
        fn(&SharedRecord) -> &str = SharedRecord::topic;
        fn(&SharedRecord) -> i32 = SharedRecord::partition;
        fn(&SharedRecord) -> i64 = SharedRecord::offset;
        fn(&SharedRecord) -> Option<&[u8]> = SharedRecord::key, SharedRecord::value;
        fn(&SharedRecord) -> OwnedRecord = SharedRecord::to_owned;
    }
    let same: ConsumedRecord<'_> = SharedRecord::record(record);
    assert_eq!((record.offset(), record.topic()), (same.offset(), "every-name"));
}
