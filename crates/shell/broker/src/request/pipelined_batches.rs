//! Notes the order of a connection's idempotent batches, for [`headwater_log::producer::gaps`].

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::{Arc, Mutex};

use headwater_log::producer::gaps::ConnectionSequences;
use headwater_protocol::view::{PartitionProduceView, TopicProduceView};
use headwater_records::BatchHeader;
use headwater_runtime::sync::lock;

#[derive(Clone, Debug, Default)]
pub struct PipelinedBatches(Arc<Mutex<ConnectionSequences>>);

impl PipelinedBatches {
    /// Notes a batch of the request in `body`, and returns whether it follows a lower one of its
    /// producer. Call it before anything can refuse the batch.
    pub(crate) fn receive(
        &self,
        body: &[u8],
        topic: &TopicProduceView,
        partition: &PartitionProduceView,
    ) -> bool {
        let batch = partition.records.clone().and_then(|range| body.get(range));
        let header = batch.and_then(|bytes| BatchHeader::parse(bytes).ok());
        let Some(header) = header.filter(BatchHeader::has_producer_id) else { return false };

        let pair = (header.producer_id.0, &topic.name, topic.topic_id, partition.index);
        let pair = BuildHasherDefault::<DefaultHasher>::new().hash_one(pair);
        lock(&self.0).receive(pair, &header)
    }
}
