//! Runs one compaction of a log, and checkpoints the resulting cleaner offset.

use std::sync::Arc;

use headwater_log::LogError;
use headwater_log::compact::{BYTES_PER_ENTRY, Compaction, CompactionLimits, Outcome, Step};

use super::choose::SelectedLog;
use crate::log_directory::LogDirectory;
use crate::partition::Partition;
use crate::{Storage, housekeeping};

/// Approximate number of bytes read and written before a compaction yields its I/O thread.
const PIECE_BYTES: u64 = 1 << 20;
/// Minimum size of a read.
const MIN_IO_BYTES: usize = 4 << 10;

/// The state of a running compaction, passed from one I/O job to the next.
struct CompactionJob {
    compaction: Compaction,
    /// The files of the segments that this compaction has replaced, which are still to be scheduled
    /// for deletion.
    old: Vec<String>,
}

/// Compacts a log. Returns false if it failed or made no progress, and should not be retried
/// immediately.
pub(super) async fn compact(
    storage: &Arc<Storage>,
    chosen: SelectedLog,
    hash_key: [u64; 2],
) -> bool {
    let began = storage.runtime.now();
    let partition = Arc::clone(&chosen.partition);
    let directory = Arc::clone(&chosen.directory);
    match run_compaction(storage, &chosen, hash_key).await {
        Ok(outcome) => {
            let seconds = storage.runtime.now().since(began).as_secs();
            say(storage, &chosen, &outcome, seconds);
            // Allow another compaction immediately only if the first dirty offset advanced. It
            // never does if the offset map cannot hold a single key.
            outcome.first_dirty > chosen.range.first_dirty
        }
        Err(error) => {
            let storage = Arc::clone(storage);
            let threads = directory.background.clone();
            threads.run(move || failed(&storage, &directory, &partition, &error)).await;
            false
        }
    }
}

pub(super) async fn run_compaction(
    storage: &Arc<Storage>,
    chosen: &SelectedLog,
    hash_key: [u64; 2],
) -> Result<Outcome, LogError> {
    let SelectedLog { partition, directory, range, terms, now_ms, erasure } = chosen;
    let range = *range;
    let terms = *terms;
    let now_ms = *now_ms;

    let config = storage.config().cleaner();
    let share = |bytes: u64| bytes / config.threads.max(1) as u64;
    let slots = share(config.dedupe_buffer_size).min(i32::MAX as u64) as usize / BYTES_PER_ENTRY;
    let io_bytes =
        usize::try_from(share(config.io_buffer_size) / 2).unwrap_or(usize::MAX).max(MIN_IO_BYTES);
    let limits = CompactionLimits { slots, load_factor: config.load_factor, io_bytes, hash_key };

    let log = Arc::clone(partition);
    let on_disk = Arc::clone(directory);
    let storage_of_job = Arc::clone(storage);
    let mut under = directory
        .background
        .run(move || {
            // Checkpoint the recovery point first if it is too low. Startup recovery uses the
            // checkpointed value, so compaction may replace only segments below it.
            if on_disk.checkpoints.recovery_point(&log.name) < range.first_uncleanable {
                housekeeping::checkpoint(&storage_of_job, &on_disk);
            }
            log.compaction(range, &terms, limits, now_ms)
                .map(|compaction| CompactionJob { compaction, old: Vec::new() })
        })
        .await?;
    if let Some(erasure) = erasure {
        under.compaction.erase(erasure.clone());
    }

    loop {
        let rate = || storage.config().cleaner().io_max_bytes_per_second;
        // Use smaller chunks at low rates, so that the limit also holds over short intervals.
        let piece = (rate() / 10.0).clamp(1.0, PIECE_BYTES as f64) as u64;

        let log = Arc::clone(partition);
        let on_disk = Arc::clone(directory);
        let moving = storage.moves.of(partition).is_some();
        let is_erasure = erasure.is_some();
        let (came_back, step) = directory
            .background
            .run(move || {
                // An erasure must not wait for more free space than its whole log takes.
                let size = is_erasure.then(|| log.size_bytes().ok()).flatten();
                let step = if moving || !is_in_directory(&log, &on_disk) {
                    Err(LogError::Replaced(log.name.to_string()))
                } else if on_disk.take_spare_room(piece.min(size.unwrap_or(piece))) {
                    log.compact(&mut under.compaction, &terms, piece, &mut under.old)
                } else {
                    Err(no_room(&log))
                };
                if step.is_err() {
                    log.give_up(&mut under.compaction);
                }
                (under, step)
            })
            .await;

        under = came_back;
        remove_later(storage, chosen, std::mem::take(&mut under.old));

        match step? {
            Step::Moved(bytes) => {
                storage
                    .cleaner
                    .throttle
                    .moved(&storage.runtime, bytes, || Some(rate()), || false)
                    .await;
            }
            Step::Over(outcome) if erasure.is_some() => return Ok(outcome),
            Step::Over(outcome) => {
                let log = Arc::clone(partition);
                let on_disk = Arc::clone(directory);
                let write = move || {
                    // The offset must not be stored for a log that has replaced the compacted one.
                    let _reshaping = log.reshaping();
                    log.check_terms(&terms)?;
                    let offset = Some(outcome.first_dirty);
                    on_disk.checkpoints.write_cleaner_offset(&*on_disk.disk, &*log, offset)
                };
                directory.background.run(write).await?;
                return Ok(outcome);
            }
            Step::Ready(_) => unreachable!("the partition has seen to it"),
        }
    }
}

/// The error for a compaction that would use the disk reserve, which is kept for operations that
/// free space.
fn no_room(partition: &Partition) -> LogError {
    let source = std::io::Error::new(
        std::io::ErrorKind::StorageFull,
        "what is left of the disk is a reserve",
    );
    LogError::Io { path: partition.name.to_string(), source }
}

/// Deletes the files of replaced segments after `file.delete.delay.ms`, which lets readers finish.
fn remove_later(storage: &Storage, chosen: &SelectedLog, paths: Vec<String>) {
    if paths.is_empty() {
        return;
    }
    let runtime = storage.runtime.clone();
    let directory = Arc::clone(&chosen.directory);
    let delay = chosen.partition.delete_delay();
    storage.runtime.spawn_detached("delete replaced segments", async move {
        directory.delay_deletion(&runtime, delay).await;
        let disk = Arc::clone(&directory.disk);
        // Ignore errors: any remaining file is removed with its partition directory or at the next
        // startup.
        let remove = move || paths.iter().for_each(|path| drop(disk.remove_file(path)));
        directory.background.run(remove).await;
    });
}

/// Whether the partition is still in the log directory where its compaction started.
fn is_in_directory(partition: &Partition, directory: &LogDirectory) -> bool {
    std::ptr::eq(&*partition.directory(), directory)
}

/// Handles a failed compaction. Runs on an I/O thread.
pub(super) fn failed(
    storage: &Storage,
    directory: &LogDirectory,
    partition: &Partition,
    error: &LogError,
) {
    if partition.standing().is_none() || directory.failure().is_some() {
        // Ignore the compaction error: it is expected if the partition was deleted or is offline,
        // or the node is shutting down.
        return;
    }

    match error {
        // Treat the error as a cancellation and not a disk failure, because a move between log
        // directories can remove files during compaction.
        _ if storage.moves.of(partition).is_some() || !is_in_directory(partition, directory) => {
            tracing::info!(
                partition = %partition.name, "compaction cancelled: the log was moved meanwhile"
            );
        }
        LogError::Replaced(_) => {
            tracing::info!(
                partition = %partition.name,
                "compaction cancelled: the log or its configuration changed meanwhile"
            );
        }
        LogError::Io { .. } => {
            directory.checkpoint_failed(error, &format!("compaction of {}", partition.name));
        }
        LogError::Poisoned(_) => {
            directory.fail(&format!("compaction of {} failed: {error}", partition.name))
        }
        LogError::Corrupt { .. } | LogError::Damaged(_) | LogError::InconsistentTopicId { .. } => {
            tracing::warn!(
                partition = %partition.name, dir = %directory.path, %error,
                "Unexpected error when cleaning log. Marking its partition as uncleanable"
            );
            let is_damaged = partition.locate_damage(error) && !partition.damage().is_empty();

            let mut state = storage.cleaner.state();
            state.uncleanable.insert(partition.id, directory.path.clone());
            if is_damaged {
                state.awaiting_repair.insert(partition.id);
            }
        }
    }
}

fn say(storage: &Storage, chosen: &SelectedLog, outcome: &Outcome, seconds: u64) {
    let done = &outcome.statistics;
    let percent = |part: u64, whole: u64| (100 * part / whole.max(1)) as u32;
    {
        let gauges = &mut storage.cleaner.state().gauges;
        gauges.max_buffer_utilization_percent = (100.0 * done.map_utilization) as u32;
        gauges.cleaner_recopy_percent = percent(done.bytes_written, done.bytes_read);
        gauges.max_clean_time_secs = seconds;
    }
    tracing::info!(
        partition = %chosen.partition.name,
        dirty_section = %format_args!("[{}, {}]", chosen.range.first_dirty, outcome.first_dirty),
        start_bytes = done.bytes_read,
        start_records = done.records_read,
        end_bytes = done.bytes_written,
        end_records = done.records_retained,
        keys = done.map_entries,
        seconds,
        "Log cleaner cleaned log"
    );
    if done.records_invalid > 0 {
        tracing::warn!(
            partition = %chosen.partition.name,
            "Found {} invalid messages during compaction.", done.records_invalid
        );
    }
}
