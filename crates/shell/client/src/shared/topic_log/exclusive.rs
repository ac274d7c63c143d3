//! Lets one writer at a time append to a single-partition topic, by fencing earlier writers without
//! using transactions.
//!
//! The transaction coordinator is used only as a counter: it gives each new writer the same
//! producer id with a higher epoch. The partition refuses every batch of an epoch below the highest
//! that it has seen.

use std::rc::Rc;

use headwater_base::{ErrorCode, ProducerEpoch, ProducerId};
use headwater_macros::boxed;
use headwater_protocol::messages::produce_request::{
    PartitionProduceData, ProduceRequest, TopicProduceData,
};
use headwater_protocol::{ApiKey, Records};
use headwater_records::{BatchBuilder, BatchOptions, Header};

use super::reader::Reader;
use super::{LogEntry, TopicLog};
use crate::admin::Admin;
use crate::error::{Error, ErrorKind, Result};
use crate::net::routing::Target;
use crate::producer::RecordMetadata;

/// The range of Produce versions that identify topics by name instead of by topic id.
const PRODUCE_VERSIONS: (i16, i16) = (3, 12);

/// Writes to partition 0 of a [`TopicLog`] until the next exclusive writer with the same
/// `transactional.id` fences it.
///
/// Unlike [`super::TopicLogWriter`] it leaves no transaction markers and no aborted records. Use it
/// for a topic that other programs read with `isolation.level=read_uncommitted`.
///
/// Fencing works only while the brokers remember the transactional id and the producer id: for
/// `transactional.id.expiration.ms` after the writer was created, and `producer.id.expiration.ms`
/// after its last write. Replace a long-lived writer well before then.
#[derive(Debug)]
pub struct ExclusiveWriter {
    log: TopicLog,
    producer: (ProducerId, ProducerEpoch),
    /// The producer sequence number for the next write; `None` after a write that failed or was
    /// cancelled.
    next_sequence: Option<i32>,
}

impl TopicLog {
    /// Creates an exclusive writer and fences the previous one by writing `first`, which should be
    /// a no-op entry. The log is read up to that entry, so the application's state is then current,
    /// and no earlier writer with this transactional id can change it. Creates the topic if it does
    /// not exist.
    ///
    /// # Errors
    /// As [`ExclusiveWriter::write_all`]; a missing WRITE permission on the transactional id.
    #[boxed(Send)]
    pub async fn exclusive_writer(
        &self,
        transactional_id: &str,
        first: LogEntry,
    ) -> Result<ExclusiveWriter> {
        self.create_topic().await?;
        let ids = [transactional_id.to_owned()];
        let fence = async move |reader: Rc<Reader>| {
            reader.admin().fence_producers(&ids).await.into_iter().next()
        };
        let producer = self.reader.ask("fence", fence).await?.expect("one result for one id").1?;
        let producer = (ProducerId(producer.producer_id), ProducerEpoch(producer.producer_epoch));
        let mut writer = ExclusiveWriter { log: self.clone(), producer, next_sequence: Some(0) };
        writer.write_all([first]).await.map(|_| writer)
    }
}

impl ExclusiveWriter {
    /// Appends the entries atomically as one batch, and waits until they have been read back and
    /// passed to the log's callback. Returns the offset of the first entry.
    ///
    /// # Errors
    /// [`Error::is_fenced`] when a newer writer exists. After any error, or if the future is
    /// dropped, this writer refuses further writes: make a new one, which also settles whether the
    /// entries are in the log.
    pub async fn write_all(&mut self, entries: impl IntoIterator<Item = LogEntry>) -> Result<i64> {
        let entries: Vec<LogEntry> = entries.into_iter().collect();
        let count = i32::try_from(entries.len()).ok().filter(|count| *count > 0);
        let count = count.ok_or_else(|| {
            Error::new(ErrorKind::IllegalState, "a batch needs at least one entry")
        })?;
        let failed = || {
            Error::new(ErrorKind::IllegalState, "an earlier write of this exclusive writer failed")
        };
        let base_sequence = self.next_sequence.take().ok_or_else(failed)?;
        let (producer_id, producer_epoch) = self.producer;
        let options =
            BatchOptions { producer_id, producer_epoch, base_sequence, ..BatchOptions::default() };
        let topic = self.log.topic.to_string();
        let write = async move |reader: Rc<Reader>| {
            let timestamp = reader.admin().cluster.runtime().wall_clock_ms();
            let base_offset =
                produce(reader.admin(), &topic, batch(options, timestamp, &entries)).await?;
            let offset = if base_offset < 0 { -1 } else { base_offset + i64::from(count) - 1 };
            reader
                .read_back(&[RecordMetadata { topic, partition: 0, offset, timestamp }])
                .await
                .map(|()| base_offset)
        };
        let base_offset = self.log.reader.ask("write", write).await??;
        // Sequence numbers wrap from `i32::MAX` to 0.
        self.next_sequence = Some(base_sequence.wrapping_add(count) & i32::MAX);
        Ok(base_offset)
    }
}

fn batch(options: BatchOptions, timestamp: i64, entries: &[LogEntry]) -> Vec<u8> {
    let mut builder = BatchBuilder::new(options);
    for entry in entries {
        let headers = entry
            .headers
            .iter()
            .map(|(key, value)| Header { key: key.as_bytes(), value: value.as_deref() });
        builder.append(
            timestamp,
            Some(&entry.key),
            entry.value.as_deref(),
            &headers.collect::<Vec<_>>(),
        );
    }
    builder.build()
}

/// Sends a batch until it is acknowledged. The leader recognizes a repetition by its sequence
/// number.
#[boxed]
async fn produce(admin: &Admin, topic: &str, batch: Vec<u8>) -> Result<i64> {
    let cluster = &admin.cluster;
    let leader = Target::Leader(topic.to_owned(), 0);
    let partition_data = vec![PartitionProduceData { index: 0, records: Records::Bytes(batch) }];
    let request = ProduceRequest {
        transactional_id: None,
        acks: -1,
        timeout_ms: i32::try_from(cluster.config().request_timeout_ms).unwrap_or(i32::MAX),
        topic_data: vec![TopicProduceData {
            name: topic.to_owned(),
            partition_data,
            ..TopicProduceData::default()
        }],
    };

    let deadline = cluster.after_ms(cluster.config().api_timeout_ms);
    let send = async || {
        let link = cluster.route(&leader, deadline).await?;
        let version =
            link.ready().await?.pick(ApiKey::Produce, PRODUCE_VERSIONS.0, PRODUCE_VERSIONS.1)?;
        let response = cluster.exchange(&link, version, &request, deadline).await?;
        let partition =
            response.responses.into_iter().flat_map(|topic| topic.partition_responses).next();
        let partition = partition.ok_or_else(|| {
            Error::new(ErrorKind::Disconnected, "the response does not name the partition")
        })?;
        match ErrorCode::from_code(partition.error_code) {
            ErrorCode::None => Ok(partition.base_offset),
            code => Err(Error::api(code, partition.error_message)),
        }
    };

    let mut may_be_written = false;
    let attempt = async || {
        let outcome = send().await;
        if outcome.as_ref().is_err_and(Error::retriable) {
            may_be_written = true;
            cluster.lost(&leader);
        }
        outcome
    };
    cluster
        .attempts("produce", deadline, attempt)
        .await
        .map_err(|error| error.with_written(may_be_written))
}
