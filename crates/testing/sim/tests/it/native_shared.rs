//! Tests the native client's batch APIs, borrowed records, metrics counters, serialization formats
//! and offset resets against a simulated node.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use headwater_client::admin::{NewTopic, OffsetReset, OffsetSpec};
use headwater_client::consumer::ResetPolicy;
use headwater_client::producer::{Header, RecordRef};
use headwater_client::shared::{BaseConfig, Codec, SharedAdmin, SharedConsumer};
use headwater_client::typed::format::Text;
use headwater_client::typed::{
    AsyncDeserializer, AsyncSerializer, AsyncTopic, Field, FormatError, Headers, Immediate,
    ReadError, TypedRecord, Unfit,
};
use headwater_client::{Error, ErrorCode, ErrorKind, PartitionIndex, Record, TopicPartition};
use headwater_runtime::sync::yield_now;

use crate::native_support::{ClientFixture, play};

const WAIT: Duration = Duration::from_secs(30);

fn first() -> TopicPartition {
    TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(0) }
}

fn may_move<T: Send>(value: T) -> T {
    value
}

/// Creates the topic `t` and produces `count` records with the timestamps 0, 10, 20 and so on.
async fn fill(base: &BaseConfig, count: i64) {
    let configs = vec![("retention.ms".to_owned(), Some("-1".to_owned()))];
    base.admin()
        .build()
        .unwrap()
        .create_topic(NewTopic { configs, ..NewTopic::new("t") })
        .await
        .unwrap();
    let producer = base.producer().build().unwrap();
    for number in 0..count {
        producer
            .send(Record::new("t", number.to_string()).with_timestamp(number * 10))
            .await
            .unwrap();
    }
}

async fn member(base: &BaseConfig) -> SharedConsumer {
    let mut consumer = base.consumer().group("g").start_at(ResetPolicy::Earliest).build().unwrap();
    consumer.subscribe(["t"]).await.unwrap();
    consumer
}

#[test]
fn a_borrowed_record_arrives_in_a_batch_with_its_producer_and_codec() {
    play(
        1,
        &[("log.message.timestamp.type", "LogAppendTime")],
        async |ClientFixture { base, .. }| {
            let producer = base.producer().compression(Codec::Lz4).build().unwrap();
            let headers =
                [Header { key: b"null", value: None }, Header { key: b"empty", value: Some(b"") }];
            let record =
                RecordRef { key: Some(b"k"), headers: &headers, ..RecordRef::new("t", &[7; 500]) };
            may_move(producer.enqueue_ref(record)).await.unwrap().await.unwrap();
            let mut transactional = base.producer().build_transactional("id").await.unwrap();
            let transaction = transactional.begin().await.unwrap();
            drop(transaction.enqueue_ref(RecordRef { value: None, ..record }).await.unwrap());
            transaction.commit().await.unwrap();

            let mut consumer = member(&base).await;
            let batch = may_move(may_move(consumer.poll_batch(WAIT)).await.unwrap());
            let [plain, tombstone] = batch.records().collect::<Vec<_>>()[..] else {
                panic!("{batch:?}")
            };
            assert_eq!(
                (plain.key(), plain.value(), tombstone.value()),
                (record.key, record.value, None)
            );
            assert!(plain.headers().eq(headers.map(|header| (header.key, header.value))));
            let info = plain.batch_info();
            let other = tombstone.batch_info();
            assert_eq!(
                (info.codec, info.is_transactional, info.base_sequence),
                (Codec::Lz4, false, 0)
            );
            assert_eq!(
                (other.codec, other.is_transactional, other.base_offset),
                (Codec::None, true, 1)
            );
            assert!(
                info.producer_id >= 0
                    && info.producer_id != other.producer_id
                    && info.size_bytes < 500
            );

            consumer.seek(&first(), 0).await.unwrap();
            assert!(consumer.next().await.unwrap().log_append_time);
            let rest = consumer.poll_batch(WAIT).await.unwrap();
            assert!(
                rest.records().map(|record| record.offset()).eq([1]),
                "the rest of the same poll"
            );
        },
    );
}

#[test]
fn a_consumer_reports_what_the_program_has_taken() {
    play(2, &[], async |ClientFixture { base, .. }| {
        fill(&base, 10).await;
        let mut consumer = member(&base).await;
        for _ in 0..3 {
            consumer.next().await.unwrap();
        }
        assert_eq!(consumer.lag(&first()).await, Ok(Some(7)));
        let counters = consumer.counters().await.unwrap();
        assert_eq!((counters.records, counters.rebalances, counters.max_lag), (10, 1, Some(0)));
        assert!(counters.fetches > 0 && counters.fetched_bytes > 600, "{counters:?}");
        assert_eq!(consumer.partitions_for("t").await.unwrap().partitions.len(), 1);
        let found =
            consumer.list_offsets(vec![(first(), OffsetSpec::Timestamp(41))]).await.unwrap();
        assert_eq!(found[0].1.as_ref().unwrap().offset, 5);
        assert_eq!(
            consumer.run(async |consumer| consumer.positions()[&first()].offset).await,
            Ok(3)
        );

        assert_eq!(consumer.next().await.unwrap().offset, 3);
        consumer.unsubscribe().await.unwrap();
        assert_eq!(consumer.assignment().await, Ok(Vec::new()));
        let (_, committed) = consumer.committed(&[first()]).await.unwrap().remove(0);
        assert_eq!(committed.unwrap().unwrap().offset, 4);
    });
}

#[test]
fn a_producer_counts_records_retries_and_failures() {
    play(
        3,
        &[("headwater.faults", "produce:2x:NOT_ENOUGH_REPLICAS"), ("message.max.bytes", "1000")],
        async |scene| {
            let producer = scene.base.producer().build().unwrap();
            producer.send(Record::new("t", "v")).await.unwrap();
            producer.send(Record::new("t", vec![0; 2_000])).await.unwrap_err();
            let counters = producer.counters().await.unwrap();
            assert_eq!(
                (counters.records, counters.failed_records, counters.batches, counters.retries),
                (1, 1, 4, 2)
            );
            assert!(counters.sent_bytes > 2_000 && counters.buffered_bytes == 0, "{counters:?}");
            scene.bench.server.kill();
            drop(producer.enqueue(Record::new("t", vec![0; 500])).await.unwrap());
            scene.runtime.sleep(Duration::from_secs(1)).await;
            assert!(producer.counters().await.unwrap().buffered_bytes >= 500);
        },
    );
}

/// A test serializer that simulates a schema lookup, which may fail, and writes the schema's number
/// into a record header.
struct Versioned<'a>(&'a AtomicBool);

impl Versioned<'_> {
    async fn look_up(&self) -> Result<Vec<u8>, Error> {
        yield_now().await;
        let is_up = self.0.load(Ordering::Relaxed);
        is_up.then(|| vec![1]).ok_or_else(|| Error::new(ErrorKind::Timeout, "the registry is down"))
    }
}

impl AsyncSerializer<u8> for Versioned<'_> {
    async fn encode(
        &self,
        field: Field<'_>,
        value: &u8,
        headers: &mut Headers,
    ) -> Result<Vec<u8>, FormatError> {
        headers.push((format!("{}-{:?}", field.topic, field.part), Some(self.look_up().await?)));
        Ok(vec![*value])
    }
}

impl AsyncDeserializer<u8> for Versioned<'_> {
    async fn decode(
        &self,
        _: Field<'_>,
        bytes: &[u8],
        headers: &Headers,
    ) -> Result<u8, FormatError> {
        let expected = ("t-Value".to_owned(), Some(self.look_up().await?));
        if headers.contains(&expected) {
            Ok(bytes[0])
        } else {
            Err(Unfit("no schema".to_owned()).into())
        }
    }
}

#[test]
fn an_async_format_distinguishes_an_outage_from_a_bad_record() {
    play(4, &[], async |ClientFixture { base, .. }| {
        let is_up = AtomicBool::new(true);
        let topic = AsyncTopic::new("t", Immediate(Text), Versioned(&is_up));
        let producer = base.producer().build().unwrap();
        producer.send(may_move(topic.record("ann", &7)).await.unwrap()).await.unwrap();
        producer.send(Record::new("t", "without the header")).await.unwrap();
        let batch = member(&base).await.poll_batch(WAIT).await.unwrap();
        let [good, bad] = batch.records().collect::<Vec<_>>()[..] else { panic!("{batch:?}") };

        is_up.store(false, Ordering::Relaxed);
        assert!(topic.record("ann", &7).await.unwrap_err().retriable());
        assert!(matches!(topic.read::<String, u8>(&good).await, Err(ReadError::Client(_))));
        is_up.store(true, Ordering::Relaxed);
        let read: TypedRecord<String, u8> = may_move(topic.read(&good)).await.unwrap();
        assert_eq!((read.key.as_deref(), read.value), (Some("ann"), Some(7)));
        let error = topic.read::<String, u8>(&bad).await.unwrap_err();
        assert_eq!(
            error.to_string(),
            "Error deserializing VALUE for partition t-0 at offset 1: no schema"
        );
    });
}

/// Resets the test group's offset, and returns the offset that is committed afterwards.
async fn reset(admin: &SharedAdmin, to: OffsetReset) -> Result<i64, Error> {
    admin.run(async move |admin| admin.reset_group_offsets("g", &[first()], to).await).await??;
    Ok(admin.list_group_offsets("g").await?[0].1.offset)
}

#[test]
fn an_offset_reset_stays_inside_the_log_and_refuses_an_active_group() {
    play(5, &[], async |ClientFixture { base, .. }| {
        fill(&base, 10).await;
        let admin = base.admin().build().unwrap();
        admin.run(async |admin| admin.delete_records(vec![(first(), 2)]).await).await.unwrap();
        assert_eq!(
            reset(&admin, OffsetReset::ShiftBy(1)).await.unwrap_err().kind(),
            ErrorKind::NoOffset
        );

        for (to, expected) in [
            (OffsetReset::Current, 10),
            (OffsetReset::ShiftBy(-3), 7),
            (OffsetReset::Current, 7),
            (OffsetReset::ShiftBy(-30), 2),
            (OffsetReset::Offset(99), 10),
            (OffsetReset::Timestamp(41), 5),
            (OffsetReset::Timestamp(1_000), 10),
            (OffsetReset::Latest, 10),
            (OffsetReset::Earliest, 2),
        ] {
            assert_eq!(reset(&admin, to).await, Ok(expected), "{to:?}");
        }

        let mut consumer = member(&base).await;
        assert_eq!(consumer.next().await.unwrap().offset, 2);
        assert_eq!(
            reset(&admin, OffsetReset::Latest).await.unwrap_err().code(),
            Some(ErrorCode::NonEmptyGroup)
        );
    });
}
