//! The disk operations of a move. They run on the target directory's I/O threads.

use std::sync::Arc;

use headwater_base::Offset;
use headwater_log::{AppendError, Log, LogError, OpenContext, dir};
use headwater_replica::{LogEnd, truncation_offset};

use super::{AbortCause, Failure, Move};
use crate::partition::{Copied, Swapped};

/// Most bytes that are copied in one step.
const STEP_BYTES: u64 = 1 << 20;

/// Truncates the future replica of an interrupted move to match the source log, using the epoch of
/// its last batch.
pub(super) fn align(moving: &Move) -> Result<(), Failure> {
    with_log(moving, |log| {
        if log.log_end_offset() == Offset::ZERO {
            return Ok(());
        }
        let end =
            moving.partition.end_of_copied_epoch(log.latest_epoch()).min(log.log_end_offset());
        log.truncate_to(end, moving.runtime.wall_clock_ms())
    })
}

/// Copies the next batches to the future replica; `None` if there are none.
pub(super) fn step(moving: &Move) -> Result<Option<u64>, Failure> {
    let (from, last_epoch) =
        with_log(moving, |log| Ok((log.log_end_offset(), log.latest_epoch())))?;
    let copied = moving.partition.copy_from(from, last_epoch, STEP_BYTES);
    let copied = copied.map_err(|error| Failure::Aborted(AbortCause::Read(error)))?;
    if matches!(copied, Copied::Closed) {
        return Err(Failure::Aborted(AbortCause::PartitionOffline));
    }

    let now_ms = moving.runtime.wall_clock_ms();
    with_log(moving, |log| match copied {
        Copied::Nothing | Copied::Closed => Ok(None),
        Copied::BeginsAt(start) => log.truncate_fully_and_start_at(start, now_ms).map(|()| Some(0)),
        Copied::BeginsAfter(prefix) => {
            // Reload the settings, because tiering may have been enabled or disabled during the
            // move.
            log.set_config(moving.partition.log_config());
            if log.is_tiered() {
                log.restart_after(*prefix, now_ms).map(|()| Some(0))
            } else {
                Ok(Some(0))
            }
        }
        Copied::EndsAt(end) => log.truncate_to(end, now_ms).map(|()| Some(0)),
        Copied::PartsAt(common) => {
            let own = log
                .end_offset_for_epoch(common.epoch)
                .map(|(epoch, offset)| LogEnd { offset, epoch });
            log.truncate_to(truncation_offset(own, common), now_ms).map(|()| Some(0))
        }
        Copied::Batches(bytes) => match log.append_as_follower(&bytes, now_ms) {
            Ok(_) => Ok(Some(bytes.len() as u64)),
            Err(AppendError::Log(error)) => Err(error),
            Err(other) => Err(LogError::Io {
                path: moving.folder.clone(),
                source: std::io::Error::new(std::io::ErrorKind::InvalidData, other.to_string()),
            }),
        },
    })
}

/// Makes the future replica durable.
pub(super) fn settle(moving: &Move) -> Result<(), Failure> {
    with_log(moving, Log::close)
}

/// Copies the remaining batches and switches the partition to the future replica. Appends must be
/// paused.
pub(super) fn finish(moving: &Move) -> Result<Swapped, Failure> {
    let partition = &moving.partition;

    // Block retention, compaction and truncation of the source log during the switch to the future
    // replica.
    let _reshaping = partition.reshaping();
    while step(moving)?.is_some() {}
    let (start, _) = partition.extent();
    let compacted_to = partition.compacted_to();
    let expired_to = partition.stored_expired_to();

    // Hold the lock to the end, so that a concurrent cancellation cannot delete the directory that
    // is being renamed.
    let mut copy = moving.log();
    let settle = |log: &mut Log| {
        log.increase_log_start_offset(start)?;
        log.close()?;
        log.copied_from_expired(expired_to)?;
        // Copy the source log's compacted offset to the future replica. Otherwise recovery after a
        // power loss would treat compaction gaps as lost writes, and truncate at the first gap.
        log.copied_from_compacted(compacted_to)
    };
    settle(copy.as_mut().ok_or(Failure::Over)?).map_err(Failure::Target)?;

    let target = &moving.target;
    let name = partition.name.to_string();
    let mut renamed = false;
    let open = || {
        drop(copy.take());
        target.checkpoints.put_start(&*target.disk, &partition.name, start)?;
        dir::mark_deleted(&*target.disk, &moving.folder, &name)?;
        renamed = true;

        let topic_id = Some(partition.id.topic_id);
        let clean = OpenContext::clean(moving.runtime.wall_clock_ms());
        let context = OpenContext { topic_id, log_start_offset: start, ..clean };
        Log::open(Arc::clone(&target.disk), &name, partition.log_config(), &context)
            .map(|(log, _)| log)
    };

    let swapped = partition.exchange(target, open);
    if !matches!(swapped, Ok(Swapped::Done)) {
        *copy = undo_switch(moving, renamed);
    }
    swapped.map_err(Failure::Target)
}

/// Rolls back a failed attempt to replace the current log with the future replica: restores the
/// future replica's directory name and reopens it.
fn undo_switch(moving: &Move, renamed: bool) -> Option<Log> {
    let target = &moving.target;
    let name = &moving.partition.name;
    let forgotten =
        target.checkpoints.forget(&*target.disk, &std::collections::BTreeSet::from([name.clone()]));
    let back = if renamed {
        dir::mark_deleted(&*target.disk, &name.to_string(), &moving.folder)
    } else {
        Ok(())
    };
    if let Err(error) = forgotten.and(back) {
        target.fail(&format!("cannot take back the exchange of {name}: {error}"));
        return None;
    }
    let clean = OpenContext::clean(moving.runtime.wall_clock_ms());
    let context = OpenContext { topic_id: Some(moving.partition.id.topic_id), ..clean };
    match Log::open(
        Arc::clone(&target.disk),
        &moving.folder,
        moving.partition.log_config(),
        &context,
    ) {
        Ok((log, _)) => Some(log),
        Err(error) => {
            target.fail(&format!("cannot open the copy of {name} again: {error}"));
            None
        }
    }
}

fn with_log<T>(
    moving: &Move,
    work: impl FnOnce(&mut Log) -> Result<T, LogError>,
) -> Result<T, Failure> {
    let mut log = moving.log();
    // Stop if the move has ended meanwhile and closed the future replica's log.
    let log = log.as_mut().ok_or(Failure::Over)?;
    work(log).map_err(Failure::Target)
}
