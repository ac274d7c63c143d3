//! Removes the records of erased keys from the files of one log directory. Each replica does so by
//! itself, once it has the committed mark.
//!
//! | step | |
//! |---|---|
//! | plan | The key index names the segments. The active one is closed if it is among them. |
//! | rewrite | They are replaced as in a compaction, which never runs on the log at the same time. |
//! | journal | The directory's journal is emptied and overwritten. |
//! | finish | Set-aside files lose the keys, replaced files are deleted, and the progress is stored. |
//!
//! After a failure or a crash, all steps are repeated. The marks of one round share a rewrite.

use std::sync::Arc;
use std::time::Duration;

use headwater_log::LogError;
use headwater_log::compact::Cleanable;

use super::choose::SelectedLog;
use super::work;
use crate::housekeeping::partitions_in;
use crate::log_directory::LogDirectory;
use crate::partition::Partition;
use crate::{Storage, journal};

/// The pause before each round, in which marks accumulate.
const ROUND_PAUSE: Duration = Duration::from_millis(500);
/// The pause after a failure, which would probably repeat a rewrite for nothing.
const FAILURE_PAUSE: Duration = Duration::from_secs(10);
/// How often, and at which interval, a round checks whether a closed segment is committed.
const COMMIT_CHECKS: u32 = 100;
const COMMIT_INTERVAL: Duration = Duration::from_millis(20);

/// Runs until the node stops. It is idle while no log with key versions changes.
pub(crate) async fn run(storage: Arc<Storage>, directory: Arc<LogDirectory>) {
    while directory.failure().is_none() {
        directory.keys_changed.notified().await;
        storage.runtime.sleep(ROUND_PAUSE).await;

        let mut has_failed = false;
        for partition in partitions_in(&storage, &directory) {
            if !partition.may_have_erasures() {
                continue;
            }
            // Only the next round shows that nothing is left.
            directory.keys_changed.notify_one();

            // The copy that a move is making would keep the records.
            let id = partition.id;
            if storage.moves.of(&partition).is_some()
                || !storage.cleaner.state().in_progress.insert(id)
            {
                continue;
            }
            let outcome = erase(&storage, &directory, &partition).await;
            storage.cleaner.state().in_progress.remove(&id);

            if let Err(error) = outcome {
                has_failed |= !matches!(error, LogError::Replaced(_));
                let (storage, shared) = (Arc::clone(&storage), Arc::clone(&directory));
                let report = move || work::failed(&storage, &shared, &partition, &error);
                directory.background.run(report).await;
            }
        }
        if has_failed {
            storage.runtime.sleep(FAILURE_PAUSE).await;
        }
    }
}

async fn erase(
    storage: &Arc<Storage>,
    directory: &Arc<LogDirectory>,
    partition: &Arc<Partition>,
) -> Result<(), LogError> {
    let (runtime, log) = (&storage.runtime, Arc::clone(partition));
    let (now_ms, terms) = (runtime.wall_clock_ms(), partition.compaction_settings());
    let Some(plan) = directory.background.run(move || log.plan_erasure(now_ms)).await? else {
        return Ok(());
    };

    // An ordinary truncation must not reach a segment that is being rewritten.
    let is_committed = || partition.standing().is_some_and(|it| it.high_watermark >= plan.end);
    for _ in (0..COMMIT_CHECKS).take_while(|_| !is_committed()) {
        runtime.sleep(COMMIT_INTERVAL).await;
    }
    if !is_committed() {
        return Ok(());
    }

    let range = Cleanable {
        first_dirty: plan.end,
        first_uncleanable: plan.end,
        reset: None,
        clean_bytes: 0,
        cleanable_bytes: 0,
        overdue_ms: 0,
    };
    let chosen = SelectedLog {
        partition: Arc::clone(partition),
        directory: Arc::clone(directory),
        range,
        terms,
        now_ms,
        erasure: Some(plan.erasure.clone()),
    };
    let done = work::run_compaction(storage, &chosen, [0; 2]).await?.statistics;
    if !journal::erase(runtime, directory).await {
        return Ok(());
    }

    let (log, marks) = (Arc::clone(partition), plan.erasure.erased.marks().len());
    directory.background.run(move || log.finish_erasure(&plan, &terms)).await?;
    let records = done.records_read - done.records_retained;
    if records > 0 {
        tracing::info!(
            partition = %partition.name, marks, records, bytes_read = done.bytes_read,
            "removed the records of erased keys"
        );
    }
    Ok(())
}
