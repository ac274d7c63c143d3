//! Selects the next log to compact (`LogCleanerManager.grabFilthiestCompactedLog`): the one with
//! the highest dirty ratio, among those that are dirty enough or exceed `max.compaction.lag.ms`.

use std::sync::Arc;

use headwater_log::compact::{Cleanable, Erasure, Reset};

use crate::Storage;
use crate::log_directory::LogDirectory;
use crate::partition::{CompactionSettings, Partition};

/// The log and range that were selected for compaction.
pub(super) struct SelectedLog {
    pub(super) partition: Arc<Partition>,
    pub(super) directory: Arc<LogDirectory>,
    pub(super) range: Cleanable,
    /// The compaction settings at the time when the range was computed.
    pub(super) terms: CompactionSettings,
    /// The timestamp that the whole compaction uses as the current time, in milliseconds.
    pub(super) now_ms: i64,
    /// Set if only erased records are to be removed.
    pub(super) erasure: Option<Erasure>,
}

/// Selects the next log to compact, if any is due.
pub(super) async fn next(storage: &Arc<Storage>) -> Option<SelectedLog> {
    let now_ms = storage.runtime.wall_clock_ms();
    let mut candidates = candidates(storage);
    let mut best = None::<SelectedLog>;
    let mut most_dirty = 0.0;
    let mut longest_ms = 0;

    while let Some((_, directory)) = candidates.first() {
        let directory = Arc::clone(directory);
        let here: Vec<Arc<Partition>> = candidates
            .extract_if(.., |(_, its)| Arc::ptr_eq(its, &directory))
            .map(|(partition, _)| partition)
            .collect();
        let on_disk = Arc::clone(&directory);
        let storage_of_job = Arc::clone(storage);
        let ranges = directory
            .background
            .run(move || find_cleanable_ranges(&storage_of_job, &on_disk, here, now_ms))
            .await;

        for (partition, range, terms) in ranges {
            most_dirty = range.dirty_ratio().max(most_dirty);
            longest_ms = range.overdue_ms.max(longest_ms);
            let due = partition.min_cleanable_ratio().is_some_and(|ratio| range.is_due(ratio));
            let dirtier =
                best.as_ref().is_none_or(|best| range.dirty_ratio() > best.range.dirty_ratio());
            if due && dirtier {
                best = Some(SelectedLog {
                    partition,
                    directory: Arc::clone(&directory),
                    range,
                    terms,
                    now_ms,
                    erasure: None,
                });
            }
        }
    }

    let mut state = storage.cleaner.state();
    state.gauges.last_run_ms = now_ms;
    state.gauges.max_dirty_percent = (100.0 * most_dirty) as u32;
    state.gauges.max_compaction_delay_secs = u64::try_from(longest_ms / 1_000).unwrap_or(0);
    best
}

/// The compacted partitions that are not being cleaned or moved and are not uncleanable, with their
/// log directories.
pub(super) fn candidates(storage: &Storage) -> Vec<(Arc<Partition>, Arc<LogDirectory>)> {
    let mut partitions = storage.partitions.all();
    partitions.retain(|partition| partition.min_cleanable_ratio().is_some());
    let mut state = storage.cleaner.state();
    // Drop the uncleanable marks of partitions that no longer exist.
    let known = |id| storage.partitions.all().iter().any(|partition| partition.id == id);
    state.uncleanable.retain(|id, _| known(*id));
    state.awaiting_repair.retain(|id| known(*id));
    for partition in &partitions {
        if state.awaiting_repair.contains(&partition.id) && partition.damage().is_empty() {
            state.awaiting_repair.remove(&partition.id);
            state.uncleanable.remove(&partition.id);
        }
    }
    partitions.retain(|partition| {
        let aside = state.is_at(partition.id) || state.uncleanable.contains_key(&partition.id);
        // Skip logs that are being moved: a copy made during compaction could get an old value but
        // not its tombstone.
        !aside && storage.moves.of(partition).is_none()
    });
    let placed = partitions.into_iter().map(|partition| {
        let directory = partition.directory();
        (partition, directory)
    });
    placed.filter(|(_, directory)| directory.failure().is_none()).collect()
}

/// Computes the cleanable ranges of these logs. Runs on an I/O thread.
fn find_cleanable_ranges(
    storage: &Storage,
    directory: &Arc<LogDirectory>,
    partitions: Vec<Arc<Partition>>,
    now_ms: i64,
) -> Vec<(Arc<Partition>, Cleanable, CompactionSettings)> {
    let mut found = Vec::new();
    for partition in partitions {
        let terms = partition.compaction_settings();
        let checkpoint = directory.checkpoints.cleaner_offset(&partition.name);
        match partition.cleanable(checkpoint, now_ms) {
            Ok(Some(range)) if range.total_bytes() > 0 => {
                if let Some(why) = range.reset {
                    reset_checkpoint(directory, &partition, &range, why);
                }
                found.push((partition, range, terms));
            }
            Ok(_) => {}
            Err(error) => super::work::failed(storage, directory, &partition, &error),
        }
    }
    found
}

/// Resets an out-of-range cleaner checkpoint to the start of the next compaction.
fn reset_checkpoint(
    directory: &LogDirectory,
    partition: &Partition,
    range: &Cleanable,
    why: Reset,
) {
    let name = &partition.name;
    let start = range.first_dirty;
    match why {
        Reset::BeforeStart if partition.is_deleted_from() => {}
        Reset::BeforeStart => tracing::warn!(
            partition = %name,
            "Resetting first dirty offset to log start offset {start} since the checkpointed \
             offset is invalid."
        ),
        Reset::BehindEnd => tracing::warn!(
            partition = %name,
            "The last checkpoint dirty offset is larger than the log end offset. Resetting to the \
             log start offset {start}."
        ),
    }
    if let Err(error) =
        directory.checkpoints.write_cleaner_offset(&*directory.disk, partition, Some(start))
    {
        directory.checkpoint_failed(&error, "the cleaner's checkpoint");
    }
}
