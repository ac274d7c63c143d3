//! The partitions to which a connection has written without waiting for the disk.
//!
//! The high watermark follows the disk (decision 2), so the connection's next read waits for those
//! syncs. In Kafka it would see the records at once.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use headwater_runtime::sync::lock;
use headwater_storage::partition::Partition;

/// How long a read may wait for the sync that makes records readable, even a Fetch whose
/// `max_wait_ms` is 0.
pub const SYNC_WAIT: Duration = Duration::from_secs(1);

/// The key is the partition's address, which no other one gets while the reference exists.
#[derive(Clone, Debug, Default)]
pub struct UnsyncedAppends(Arc<Mutex<BTreeMap<usize, Weak<Partition>>>>);

impl UnsyncedAppends {
    pub(crate) fn note(&self, partition: &Arc<Partition>) {
        let (mut partitions, key) = (lock(&self.0), Arc::as_ptr(partition).addr());
        if partitions.contains_key(&key) {
            return;
        }

        // A producer's connection never reads, and can outlive many topics.
        if partitions.len().is_power_of_two() {
            partitions.retain(|_, it| it.strong_count() > 0);
        }
        partitions.insert(key, Arc::downgrade(partition));
    }

    pub(crate) fn is_empty(&self) -> bool {
        lock(&self.0).is_empty()
    }

    /// Waits until their records are readable. As in Kafka, it does not wait for followers.
    pub(crate) async fn sync(&self) {
        let partitions = std::mem::take(&mut *lock(&self.0));
        let alone = partitions.values().filter_map(Weak::upgrade).filter(|it| it.is_alone());
        for ticket in Vec::from_iter(alone.filter_map(|it| it.wait_for_end())) {
            // If the partition has closed, the read reports that.
            let _ = ticket.await;
        }
    }
}
