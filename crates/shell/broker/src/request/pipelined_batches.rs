//! Notes the order of a connection's idempotent batches, for [`headwater_log::producer::gaps`].
//!
//! kafkajs and sarama are not asked to repeat a gap. They have one request in flight for each
//! broker, and a retry can reorder or fail their records (decision 122).

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::{Arc, Mutex};

use headwater_base::{LeaderEpoch, ProducerEpoch};
use headwater_log::producer::gaps::ConnectionSequences;
use headwater_protocol::view::{PartitionProduceView, TopicProduceView};
use headwater_records::BatchHeader;
use headwater_runtime::sync::lock;
use headwater_storage::partition::Arrival;

use super::{ClientLibrary, Library};

/// The Produce version of kafkajs, and the leader epoch in its batches.
const KAFKAJS: (i16, LeaderEpoch) = (7, LeaderEpoch(0));

#[derive(Clone, Debug, Default)]
pub struct PipelinedBatches(Arc<Mutex<ConnectionSequences>>);

/// A batch of a client that is expected to wait for its response before it sends the next.
pub(crate) struct SoleBatch {
    pair: u64,
    epoch: ProducerEpoch,
    sequence: i32,
}

impl PipelinedBatches {
    /// Notes a batch of the request in `body`. Call it before anything can refuse the batch.
    pub(crate) fn receive(
        &self,
        library: &ClientLibrary,
        version: i16,
        body: &[u8],
        topic: &TopicProduceView,
        partition: &PartitionProduceView,
    ) -> (Arrival, Option<SoleBatch>) {
        let batch = partition.records.clone().and_then(|range| body.get(range));
        let header = batch.and_then(|bytes| BatchHeader::parse(bytes).ok());
        let Some(header) = header.filter(BatchHeader::has_producer_id) else {
            return (Arrival::First, None);
        };

        let pair = (header.producer_id.0, &topic.name, topic.topic_id, partition.index);
        let pair = BuildHasherDefault::<DefaultHasher>::new().hash_one(pair);
        if lock(&self.0).receive(pair, &header) {
            return (Arrival::Pipelined, None);
        }

        let waits_for_responses = match library.get() {
            Some(library) => library == Library::Sarama,
            None => (version, header.leader_epoch) == KAFKAJS,
        };
        if !waits_for_responses {
            return (Arrival::First, None);
        }

        let sole = SoleBatch { pair, epoch: header.producer_epoch, sequence: header.base_sequence };
        (Arrival::Alone, Some(sole))
    }

    /// Notes a batch's success, so that the next one does not count as pipelined.
    pub(crate) fn acknowledge(&self, batch: &SoleBatch) {
        lock(&self.0).acknowledge(batch.pair, batch.epoch, batch.sequence);
    }
}
