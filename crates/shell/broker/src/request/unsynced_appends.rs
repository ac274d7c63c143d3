//! The partitions to which a connection has written without waiting for the disk.
//!
//! The high watermark follows the disk (decision 2), so the connection's next read waits for those
//! syncs. In Kafka it would see the records at once.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use headwater_runtime::sync::{lock, oneshot};
use headwater_storage::partition::{AppendResult, Partition};

/// How long a read may wait for the sync that makes records readable, even a Fetch whose
/// `max_wait_ms` is 0.
pub const SYNC_WAIT: Duration = Duration::from_secs(1);

#[derive(Clone, Debug, Default)]
pub struct UnsyncedAppends(Arc<Mutex<Unsynced>>);

#[derive(Debug, Default)]
struct Unsynced {
    /// The key is the partition's address, which no other one gets while the reference exists.
    partitions: BTreeMap<usize, Weak<Partition>>,
    /// The appends with `acks=0` that are not in the log yet. No response waits for them.
    queued: Vec<oneshot::Receiver<AppendResult>>,
}

impl UnsyncedAppends {
    pub(crate) fn note(&self, partition: &Arc<Partition>) {
        let partitions = &mut lock(&self.0).partitions;
        let key = Arc::as_ptr(partition).addr();
        if partitions.contains_key(&key) {
            return;
        }

        // A producer's connection never reads, and can outlive many topics.
        if partitions.len().is_power_of_two() {
            partitions.retain(|_, it| it.strong_count() > 0);
        }
        partitions.insert(key, Arc::downgrade(partition));
    }

    pub(crate) fn note_queued(&self, append: oneshot::Receiver<AppendResult>) {
        let queued = &mut lock(&self.0).queued;
        if queued.len() == queued.capacity() {
            queued.retain_mut(|it| it.try_recv().is_none());
            queued.reserve(queued.len());
        }
        queued.push(append);
    }

    pub(crate) fn is_empty(&self) -> bool {
        lock(&self.0).partitions.is_empty()
    }

    /// Waits until their records are readable. As in Kafka, it does not wait for followers.
    pub(crate) async fn sync(&self) {
        let Unsynced { partitions, queued } = std::mem::take(&mut *lock(&self.0));
        for append in queued {
            let _ = append.await;
        }

        let alone = partitions.values().filter_map(Weak::upgrade).filter(|it| it.is_alone());
        for ticket in Vec::from_iter(alone.filter_map(|it| it.wait_for_end())) {
            // If the partition has closed, the read reports that.
            let _ = ticket.await;
        }
    }
}
