//! Keeps a connection's appends to a partition in request order, even while some wait for schema
//! validation or a transaction coordinator.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use headwater_base::TopicIdPartition;
use headwater_runtime::sync::{lock, oneshot};

/// A connection's waiting appends, by partition. Each is notified when the previous one completes.
#[derive(Clone, Debug, Default)]
pub struct OrderedAppends(Arc<Mutex<BTreeMap<TopicIdPartition, oneshot::Receiver<()>>>>);

impl OrderedAppends {
    /// Queues an append. Returns the previous append's completion signal, if any, and the sender
    /// that releases the next one.
    pub(crate) fn enqueue(
        &self,
        partition: TopicIdPartition,
    ) -> (Option<oneshot::Receiver<()>>, oneshot::Sender<()>) {
        let mut waiting = lock(&self.0);
        let before = waiting.remove(&partition);
        // Remove completed appends only when the map's size is a power of two; doing so every time
        // would be quadratic in a request's partitions.
        if before.is_none() && waiting.len().is_power_of_two() {
            waiting.retain(|_, made| made.try_recv().is_none());
        }
        let (made, next) = oneshot::channel();
        waiting.insert(partition, next);
        (before, made)
    }

    /// Whether an earlier append to this partition is still pending.
    pub(crate) fn is_waiting(&self, partition: &TopicIdPartition) -> bool {
        lock(&self.0).get_mut(partition).is_some_and(|made| made.try_recv().is_none())
    }
}
