//! Makes the batches that are pipelined behind a refused batch fail with a retriable error too.
//!
//! A partition can refuse one batch of an idempotent producer and be available for the next:
//!
//! - If the log does not know the producer, it would accept any sequence number (KAFKA-15591).
//!   librdkafka then reports the refused batch as delivered. Requiring sequence 0 instead would
//!   stop the producers that outlive their state or their topic.
//! - Otherwise the next batch is out of order. librdkafka then bumps its epoch and renumbers the
//!   unacknowledged batches of all partitions, so those that were appended are stored twice.
//!
//! Only a batch that continues the previous one on its connection is affected. A retry does not,
//! so a producer that has dropped a batch gets the log's own answer at its second attempt.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::{Arc, Mutex};

use headwater_base::{ErrorCode, ProducerEpoch, ProducerId};
use headwater_protocol::view::{PartitionProduceView, TopicProduceView};
use headwater_records::header::{BatchHeader, increment_sequence};
use headwater_runtime::sync::lock;

/// The most pairs of a producer and a partition that a connection remembers.
const MAX_REMEMBERED: usize = 16_384;

/// A producer and a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    producer: ProducerId,
    epoch: ProducerEpoch,
    /// A hash of the topic's name or id, which saves an allocation for each batch.
    topic: u64,
    partition: i32,
}

/// An idempotent batch that has no answer yet.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ReceivedBatch {
    key: Key,
    first_sequence: i32,
    next_sequence: i32,
    /// Whether the batch continues one that has no answer yet, or got a retriable error.
    pub(crate) is_pipelined: bool,
}

#[derive(Debug, Default)]
struct Pipeline {
    /// The sequence number that follows the last received batch.
    next_sequence: Option<i32>,
    /// The last retriable error of a run of refused batches, and the sequence number after the run.
    refusal: Option<(ErrorCode, i32)>,
}

/// The idempotent batches of one connection that have no answer yet or will be sent again.
#[derive(Clone, Debug, Default)]
pub struct PipelinedBatches(Arc<Mutex<BTreeMap<Key, Pipeline>>>);

impl PipelinedBatches {
    /// Notes a batch of the request in `body`. Returns `None` unless it is idempotent.
    pub(crate) fn receive(
        &self,
        body: &[u8],
        topic: &TopicProduceView,
        partition: &PartitionProduceView,
    ) -> Option<ReceivedBatch> {
        let batch = body.get(partition.records.clone()?)?;
        let header = BatchHeader::parse(batch).ok().filter(BatchHeader::has_producer_id)?;
        let key = Key {
            producer: header.producer_id,
            epoch: header.producer_epoch,
            topic: BuildHasherDefault::<DefaultHasher>::new()
                .hash_one((&topic.name, topic.topic_id)),
            partition: partition.index,
        };
        let first_sequence = header.base_sequence;
        let next_sequence = increment_sequence(header.last_sequence(), 1);

        let mut pipelines = lock(&self.0);
        if pipelines.len() == MAX_REMEMBERED && !pipelines.contains_key(&key) {
            pipelines.pop_first();
        }
        let expected = pipelines.entry(key).or_default().next_sequence.replace(next_sequence);

        let is_pipelined = expected == Some(first_sequence);
        Some(ReceivedBatch { key, first_sequence, next_sequence, is_pipelined })
    }

    /// Notes a batch's result, and returns the code to send for it. Errors must be noted in the
    /// order of the requests.
    pub(crate) fn answer(&self, batch: ReceivedBatch, mut code: ErrorCode) -> ErrorCode {
        let mut pipelines = lock(&self.0);
        let Some(pipeline) = pipelines.get_mut(&batch.key) else { return code };

        // The producer still has to resend an earlier batch, whichever error this one has.
        let is_behind = |&(_, sequence): &(ErrorCode, i32)| sequence == batch.first_sequence;
        let earlier = pipeline.refusal.take().filter(is_behind).map(|(code, _)| code);
        let earlier = earlier.filter(|_| code.is_error());
        if code == ErrorCode::OutOfOrderSequenceNumber {
            code = earlier.unwrap_or(code);
        }

        // Only Java's producer resends a corrupt batch.
        let is_resent = code.is_retriable() && code != ErrorCode::CorruptMessage;
        if let Some(retriable) = is_resent.then_some(code).or(earlier) {
            pipeline.refusal = Some((retriable, batch.next_sequence));
        } else if pipeline.next_sequence == Some(batch.next_sequence) {
            pipelines.remove(&batch.key);
        }
        code
    }
}
