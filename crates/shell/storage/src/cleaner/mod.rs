//! Background compaction (`LogCleaner`): repeatedly selects the dirtiest log and compacts it in
//! chunks on its directory's I/O threads.
//!
//! ```text
//! choose.rs    selects the next log and its cleanable range
//! work.rs      one compaction from its beginning to its checkpoint
//! erasures.rs  removes the records of erased keys, also where compaction is disabled
//! ```
//!
//! The configuration is read for each selection, so every `log.cleaner.` setting may change at any
//! time. A compaction holds no lock between chunks, and aborts if its partition is closed, deleted,
//! truncated or reconfigured. Those operations wait for the current chunk
//! ([`Partition::reshaping`]), so the compaction changes nothing after their response is sent.
//!
//! [`Partition::reshaping`]: crate::partition::Partition::reshaping
//!
//! After each round, retention by time, size and log start offset is applied to the compacted logs.
//!
//! A log whose contents cannot be compacted is marked uncleanable until a restart or its repair,
//! and the reason is logged once. Other logs are unaffected.

mod choose;
pub(crate) mod erasures;
mod work;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use headwater_base::TopicIdPartition;
use headwater_runtime::sync::Notify;

use crate::throttle::Throttle;
use crate::{Storage, housekeeping};

/// The log cleaner's metrics, named after Kafka's gauges.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct CleanerGauges {
    /// The highest dirty ratio of any log, in percent.
    pub max_dirty_percent: u32,
    /// When the cleaner last searched for a log to compact, in wall-clock milliseconds; 0 for
    /// never.
    pub last_run_ms: i64,
    /// Offset map utilization of the last compaction, in percent.
    pub max_buffer_utilization_percent: u32,
    /// Share of the bytes that the last compaction wrote again, in percent.
    pub cleaner_recopy_percent: u32,
    /// How long the last compaction took, in seconds.
    pub max_clean_time_secs: u64,
    /// How far compaction is overdue relative to `max.compaction.lag.ms`, in seconds.
    pub max_compaction_delay_secs: u64,
}

#[derive(Default)]
struct State {
    gauges: CleanerGauges,
    in_progress: BTreeSet<TopicIdPartition>,
    /// Partitions that pause after a compaction without progress. An erasure may run on them.
    backing_off: BTreeSet<TopicIdPartition>,
    /// The uncleanable partitions, with the path of their log directory.
    uncleanable: BTreeMap<TopicIdPartition, String>,
    /// Partitions that the log cleaner skips until their damaged segments are repaired.
    awaiting_repair: BTreeSet<TopicIdPartition>,
}

impl State {
    fn is_at(&self, partition: TopicIdPartition) -> bool {
        self.in_progress.contains(&partition) || self.backing_off.contains(&partition)
    }
}

/// The state and the I/O throttle that the log cleaner's compactions share.
#[derive(Default)]
pub struct Cleaner {
    state: Mutex<State>,
    throttle: Throttle,
    /// Notified when a compaction ends.
    ended: Notify,
}

impl Cleaner {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The current values of the cleaner's metrics.
    #[must_use]
    pub fn gauges(&self) -> CleanerGauges {
        self.state().gauges
    }

    /// Whether a partition is being compacted, or is losing erased records.
    #[must_use]
    pub fn is_at(&self, partition: TopicIdPartition) -> bool {
        self.state().is_at(partition)
    }

    /// The uncleanable partitions, with the path of their log directory.
    #[must_use]
    pub fn uncleanable(&self) -> BTreeMap<TopicIdPartition, String> {
        self.state().uncleanable.clone()
    }
}

/// Applies retention to compacted logs, so that expired segments are not compacted repeatedly until
/// the next regular retention check.
async fn retain(storage: &Arc<Storage>) {
    for directory in storage.data.all() {
        let placed = choose::candidates(storage).into_iter();
        let here =
            placed.filter(|(_, its)| Arc::ptr_eq(its, directory)).map(|(partition, _)| partition);
        housekeeping::retain(storage, directory, here.collect()).await;
    }
}

/// The log cleaner's main loop: selects and compacts logs until the node stops.
pub(crate) async fn run(storage: Arc<Storage>) {
    let runtime = storage.runtime.clone();
    let hash_key = [runtime.random_u64(), runtime.random_u64()];

    loop {
        let config = storage.config().cleaner();
        let busy = {
            let state = storage.cleaner.state();
            state.in_progress.len() + state.backing_off.len()
        };
        let chosen = if busy < config.threads { choose::next(&storage).await } else { None };
        let backoff = runtime.sleep(Duration::from_millis(config.backoff_ms.max(1)));

        match chosen {
            Some(chosen) => {
                let storage = Arc::clone(&storage);
                let id = chosen.partition.id;
                // An erasure may have begun during the selection.
                if !storage.cleaner.state().in_progress.insert(id) {
                    continue;
                }
                runtime.spawn_detached("compact a log", async move {
                    let again = work::compact(&storage, chosen, hash_key).await;
                    if !again {
                        storage.cleaner.state().backing_off.insert(id);
                    }
                    storage.cleaner.state().in_progress.remove(&id);

                    if !again {
                        // Back off after a compaction that failed or made no progress, because an
                        // immediate retry would end the same way.
                        storage
                            .runtime
                            .sleep(Duration::from_millis(config.backoff_ms.max(1)))
                            .await;
                        storage.cleaner.state().backing_off.remove(&id);
                    }
                    storage.cleaner.ended.notify_one();
                });
            }
            None => {
                retain(&storage).await;
                headwater_runtime::sync::select2(backoff, storage.cleaner.ended.notified()).await;
            }
        }
    }
}
