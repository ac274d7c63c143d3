//! Keeps a producer's second batch from overtaking its first in a new partition (KAFKA-15591).
//!
//! A broker refuses batches until it leads the new partition. A log accepts any sequence from a
//! producer that it does not know, so a pipelined second batch could be appended, and the first
//! never. Refusing every sequence but 0 in an empty log would instead stop the producers that
//! outlive the deletion and re-creation of their topic. So a connection remembers the first batches
//! that it has refused, and only their successors wait.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use headwater_base::{ProducerEpoch, ProducerId, Uuid};
use headwater_protocol::view::TopicProduceView;
use headwater_records::BatchHeader;
use headwater_runtime::sync::lock;

/// The most refused batches that a connection remembers.
const MAX_REMEMBERED: usize = 4096;
/// No topic has a longer name.
const MAX_NAME_BYTES: usize = 249;

/// A producer, and a partition as its request names it.
type Key = (ProducerId, ProducerEpoch, String, Uuid, i32);

/// The batches with sequence 0 that were refused on one connection and have not come again.
#[derive(Clone, Debug, Default)]
pub struct RefusedFirstBatches(Arc<Mutex<BTreeSet<Key>>>);

impl RefusedFirstBatches {
    /// Notes that a batch was refused because this broker does not lead its partition.
    pub fn note_refusal(&self, topic: &TopicProduceView, partition: i32, batch: &[u8]) {
        if let Some((key, 0)) = identify(topic, partition, batch) {
            let mut refused = lock(&self.0);
            if refused.len() == MAX_REMEMBERED {
                refused.pop_first();
            }
            refused.insert(key);
        }
    }

    /// Whether appending a batch would leave no place for its producer's refused first batch.
    pub fn is_overtaken_by(
        &self,
        topic: &TopicProduceView,
        partition: i32,
        batch: &[u8],
        is_log_empty: impl FnOnce() -> bool,
    ) -> bool {
        let mut refused = lock(&self.0);
        if refused.is_empty() {
            return false;
        }
        let Some((key, sequence)) = identify(topic, partition, batch) else { return false };

        // If the log has records, another leader may have appended the first batch.
        let overtakes = sequence != 0 && refused.contains(&key) && is_log_empty();
        if !overtakes {
            refused.remove(&key);
        }
        overtakes
    }
}

/// The key and the first sequence number of an idempotent batch.
fn identify(topic: &TopicProduceView, partition: i32, batch: &[u8]) -> Option<(Key, i32)> {
    let header = BatchHeader::parse(batch).ok()?;
    (header.has_producer_id() && topic.name.len() <= MAX_NAME_BYTES).then(|| {
        let name = topic.name.clone();
        let key = (header.producer_id, header.producer_epoch, name, topic.topic_id, partition);
        (key, header.base_sequence)
    })
}
