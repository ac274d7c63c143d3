//! Creates a log directory's journal, empties it when it is full or old, and removes it at a clean
//! shutdown. Without a journal, and while it is being emptied, each log syncs its own files.
//!
//! By default, only a new directory gets a journal, so that an upgraded or migrated node can go
//! back to its earlier broker even after a crash.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::config::node::{JournalConfig, JournalMode, NodeConfig};
use headwater_log::LogError;
use headwater_log::disk::{Disk, OpenMode};
use headwater_log::journal::{self, Journal, JournalLimits};
use headwater_runtime::Runtime;

use crate::Storage;
use crate::committer::JournalState;
use crate::housekeeping::partitions_in;
use crate::log_directory::LogDirectory;

/// The empty file that marks a directory as new, so that it may get a journal by default.
const ALLOWED_FILE: &str = ".headwater_journal.allowed";
/// The longest time between two resets of a journal. A shorter checkpoint interval applies too.
const MAX_AGE_MS: u64 = 30_000;
/// The delay before another attempt to reset a journal.
const RETRY_DELAY: Duration = Duration::from_millis(100);
/// The most logs with entries in a journal, and so the most syncs of a reset or a replay.
const MAX_LOGS: u64 = 4_096;
/// The journals keep at most the open file limit divided by this number of files open.
const OPEN_FILES_SHARE: u64 = 4;

/// Whether this process may create a journal in a log directory.
pub(crate) fn is_enabled(
    config: &NodeConfig,
    disk: &dyn Disk,
    is_new: bool,
) -> Result<bool, LogError> {
    match config.journal().mode {
        _ if !config.roles.broker => Ok(false),
        JournalMode::Never => Ok(false),
        JournalMode::OnDemand if !is_new => disk.exists(ALLOWED_FILE).map_err(failed),
        JournalMode::OnDemand | JournalMode::Always => Ok(true),
    }
}

/// Marks a directory as new. The sync that creates its first partition makes the mark durable.
pub(crate) fn allow(disk: &dyn Disk) -> Result<(), LogError> {
    match disk.open(ALLOWED_FILE, OpenMode::Create).map_err(failed) {
        // A full disk must not prevent the start.
        Err(error) if !error.is_passing() => Err(error),
        _ => Ok(()),
    }
}

fn failed(source: std::io::Error) -> LogError {
    LogError::Io { path: ALLOWED_FILE.to_owned(), source }
}

/// Maintains a directory's journal. The loss of an earlier journal must have been reported.
pub(crate) async fn maintain(storage: Arc<Storage>, directory: Arc<LogDirectory>) {
    let JournalConfig { mode, bytes } = storage.config().journal();
    if mode == JournalMode::OnDemand {
        directory.committer.journal.wanted.notified().await;
    }

    let runtime = &storage.runtime;
    let interval_ms = storage.config().log_flush_offset_checkpoint_interval_ms();
    let max_age = Duration::from_millis(interval_ms.clamp(1, MAX_AGE_MS));
    let files = runtime.open_files().1 / OPEN_FILES_SHARE / storage.data.all().count() as u64;
    let limits = JournalLimits { bytes, logs: files.min(MAX_LOGS) as usize };

    while directory.failure().is_none() {
        let (of_job, shared) = (Arc::clone(&storage), Arc::clone(&directory));
        let salt = runtime.random_u64();
        let renew = move || {
            create(&shared, mode, limits, salt)
                .and_then(|is_new| Ok(is_new || reset(&of_job, &shared, salt)?))
                .inspect_err(|error| shared.checkpoint_failed(error, "a write of the journal"))
        };

        match directory.background.run(renew).await {
            Ok(false) => runtime.sleep(RETRY_DELAY).await,
            _ => _ = runtime.timeout(max_age, directory.committer.journal.filled.notified()).await,
        }
    }
}

/// Returns false if the journal was created earlier, or if an optional one does not fit.
fn create(
    directory: &LogDirectory,
    mode: JournalMode,
    limits: JournalLimits,
    salt: u64,
) -> Result<bool, LogError> {
    let shared = &directory.committer.journal;
    let mut state = shared.state();
    if !matches!(*state, JournalState::NotCreated) || directory.failure().is_some() {
        return Ok(false);
    }
    if !directory.has_spare_room(limits.bytes as u64) {
        if mode == JournalMode::OnDemand {
            return Ok(false);
        }
        let source = std::io::ErrorKind::StorageFull.into();
        return Err(LogError::Io { path: journal::FILE.to_owned(), source });
    }

    *state = JournalState::Open(Journal::create(Arc::clone(&directory.disk), limits, salt)?);
    shared.set_accepting(true);
    tracing::info!(dir = %directory.path, "small appends now share the syncs of a journal");
    Ok(true)
}

/// Syncs the segments that have entries, and empties the journal. Returns false if a partition
/// with entries is not in the partition table, because it is just being added or removed.
fn reset(storage: &Storage, directory: &Arc<LogDirectory>, salt: u64) -> Result<bool, LogError> {
    let shared = &directory.committer.journal;
    if shared.with(|it| it.is_erased()).unwrap_or(true) {
        return Ok(true);
    }

    shared.with(|_| shared.set_accepting(false));
    partitions_in(storage, directory).iter().for_each(|it| it.sync_for_journal_reset());
    if directory.failure().is_some() {
        return Ok(false);
    }

    let is_reset = shared.with(|it| it.reset(salt)).unwrap_or(Ok(false))?;
    shared.set_accepting(is_reset);
    Ok(is_reset)
}

/// Empties the journal early, and waits until its file has none of its present bytes. Returns false
/// if the directory has failed.
pub(crate) async fn erase(runtime: &Runtime, directory: &Arc<LogDirectory>) -> bool {
    let mut is_demanded = false;
    while directory.failure().is_none() {
        let shared = Arc::clone(directory);
        let is_due = move || {
            shared.committer.journal.with(|journal| {
                if !is_demanded {
                    journal.demand_erasure();
                }
                journal.is_erasure_due()
            })
        };
        if directory.background.run(is_due).await != Some(true) {
            return true;
        }

        is_demanded = true;
        directory.committer.journal.filled.notify_one();
        runtime.sleep(RETRY_DELAY).await;
    }
    false
}

/// Removes the journal after the logs were closed, so that other brokers can open the directory.
pub(crate) fn close(directory: &LogDirectory) -> Result<(), LogError> {
    let mut state = directory.committer.journal.state();
    if let JournalState::Open(journal) = std::mem::replace(&mut *state, JournalState::Closed) {
        journal.close()?;
    }
    journal::remove(&*directory.disk)
}
