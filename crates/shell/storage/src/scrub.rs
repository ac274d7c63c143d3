//! The background scrub: verifies the closed segments of a log directory, so that damage is found
//! while a healthy replica exists.
//!
//! The scrub bypasses the page cache, and reads at `headwater.log.scrub.bytes.per.second`. Progress
//! is not stored, so each pass starts at a random partition: a node that restarts often still
//! covers all of them.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::Offset;
use headwater_log::LogError;

use crate::Storage;
use crate::housekeeping::partitions_in;
use crate::log_directory::LogDirectory;
use crate::partition::Partition;
use crate::throttle::Throttle;

/// Bytes that one job of a background thread verifies.
const STEP_BYTES: u64 = 1 << 20;
/// The minimum number of bytes that each scrubbed segment counts against the scrub's rate limit.
/// This bounds the number of files opened per second.
const MIN_SEGMENT_BYTES: u64 = 64 << 10;
/// Maximum interval between two checks of the scrub settings.
const SETTINGS_INTERVAL: Duration = Duration::from_secs(30);

struct Scrubber {
    storage: Arc<Storage>,
    directory: Arc<LogDirectory>,
    throttle: Throttle,
}

/// Scrubs one directory for as long as the node runs.
pub(crate) async fn run(storage: Arc<Storage>, directory: Arc<LogDirectory>) {
    let runtime = storage.runtime.clone();
    runtime.sleep(Duration::from_millis(storage.config().log_initial_task_delay_ms())).await;
    let scrubber = Scrubber { storage, directory, throttle: Throttle::default() };
    loop {
        let started = runtime.now();
        if scrubber.rate().is_none() {
            runtime.sleep(SETTINGS_INTERVAL).await;
            continue;
        }
        scrubber.pass().await;
        loop {
            let interval = Duration::from_millis(scrubber.storage.config().log_scrub_interval_ms());
            let left = interval.saturating_sub(runtime.now().since(started));
            runtime.sleep(left.clamp(Duration::from_millis(1), SETTINGS_INTERVAL)).await;
            if left <= SETTINGS_INTERVAL {
                break;
            }
        }
    }
}

impl Scrubber {
    /// The scrub rate in bytes per second; `None` while the scrub is off or the directory is
    /// offline.
    fn rate(&self) -> Option<f64> {
        let rate = self.storage.config().log_scrub_bytes_per_second();
        rate.filter(|_| self.directory.failure().is_none()).map(|rate| rate as f64)
    }

    async fn pass(&self) {
        let mut partitions = partitions_in(&self.storage, &self.directory);
        partitions.retain(|partition| partition.has_closed_segments());
        if partitions.len() > 1 {
            let first = self.storage.runtime.random_u64() % partitions.len() as u64;
            partitions.rotate_left(first as usize);
        }
        // Hold weak references: a scrub pass may take days, and a deleted partition must release
        // its files.
        let partitions: Vec<_> =
            partitions.into_iter().map(|partition| Arc::downgrade(&partition)).collect();
        for partition in partitions.into_iter().filter_map(|partition| partition.upgrade()) {
            let (mut from, end) = partition.extent();
            while from < end {
                if self.rate().is_none() {
                    return;
                }
                let Some(next) = self.segment(&partition, from).await else { break };
                from = next;
            }
        }
        self.directory.counters.scrub_passes.add_shared(1);
    }

    /// Verifies the checksums of the closed segment at offset `from`, and returns its end offset;
    /// `None` if there is no such segment.
    async fn segment(&self, partition: &Arc<Partition>, from: Offset) -> Option<Offset> {
        let shared = Arc::clone(partition);
        let threads = &self.directory.background;
        let planned = threads.run(move || shared.plan_scrub(from)).await;
        let mut scrub = planned.inspect_err(|error| self.failed(partition, error)).ok()??;
        let end_offset = scrub.end_offset();
        let mut bytes = MIN_SEGMENT_BYTES;
        while bytes > 0 && self.rate().is_some() {
            self.throttle.moved(&self.storage.runtime, bytes, || self.rate(), || false).await;
            let shared = Arc::clone(partition);
            let stepped = scrub;
            let step = move || {
                let mut scrub = stepped;
                (shared.scrub(&mut scrub, STEP_BYTES), scrub)
            };
            let (verified, returned) = threads.run(step).await;
            (bytes, scrub) = (
                verified.inspect_err(|error| self.failed(partition, error)).unwrap_or(0),
                returned,
            );
            self.directory.counters.scrubbed_bytes.add_shared(bytes);
        }
        Some(end_offset)
    }

    /// Counts and logs a read error. The directory stays online, because no client needs these
    /// bytes yet.
    fn failed(&self, partition: &Partition, error: &LogError) {
        if Arc::ptr_eq(&partition.directory(), &self.directory) {
            self.directory.counters.scrub_errors.add_shared(1);
            tracing::error!(
                partition = %partition.name,
                dir = %self.directory.path,
                %error,
                "the scrub cannot read a segment"
            );
        }
    }
}
