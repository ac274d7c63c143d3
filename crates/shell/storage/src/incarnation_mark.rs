//! The incarnation mark: a file which states that a broker process has acknowledged only records
//! that are on disk.
//!
//! A broker that sends its previous epoch at registration asserts that it has all its records, and
//! stays eligible for leadership (KIP-966). Apache Kafka can assert that only after a clean
//! shutdown. If acknowledgements wait for fsync (disk mode), it also holds after a kill or a power
//! loss. A marker file in each log directory, with the process's incarnation id, records this.
//!
//! The incarnation marker file is written once all records acknowledged without fsync (memory mode)
//! are synced. It is durably removed before any partition enters memory mode, and when a directory
//! fails. A file left by an earlier process is harmless, because the controller's registration has
//! a different incarnation id.

use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use headwater_base::Uuid;
use headwater_log::LogError;
use headwater_log::disk::{Disk, read_whole, replace_whole};
use headwater_runtime::sync::{Notify, lock};

use crate::Storage;

const FILE: &str = ".headwater_incarnation";
/// The maximum size of the file that stores the broker's incarnation id and previous broker epoch;
/// a longer file is invalid.
const MAX_BYTES: u64 = 256;
/// The retry delay after the incarnation mark file could not be written, for example on a full
/// disk.
const WRITE_AGAIN: Duration = Duration::from_secs(5);

/// The contents of the incarnation mark file: the incarnation id and previous broker epoch with
/// which a broker process registers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct IncarnationMark {
    /// The incarnation id with which the process registers.
    pub incarnation: Uuid,
    /// The previous broker epoch that the process reports at registration. It stays valid if the
    /// process exits before registering.
    pub previous_epoch: i64,
}

impl IncarnationMark {
    /// Reads a log directory's incarnation mark file; `None` if it is missing or unreadable.
    pub(crate) fn read(disk: &dyn Disk) -> Option<Self> {
        let text = String::from_utf8(read_whole(disk, FILE, MAX_BYTES).ok()??).ok()?;
        let (incarnation, rest) =
            text.strip_prefix("version=0\nincarnation.id=")?.split_once('\n')?;
        let previous_epoch = rest.strip_prefix("previous.broker.epoch=")?.strip_suffix('\n')?;
        Some(Self {
            incarnation: incarnation.parse().ok()?,
            previous_epoch: previous_epoch.parse().ok()?,
        })
    }

    fn write(self, disk: &dyn Disk) -> Result<(), LogError> {
        let Self { incarnation, previous_epoch } = self;
        let text = format!(
            "version=0\nincarnation.id={incarnation}\nprevious.broker.epoch={previous_epoch}\n"
        );
        replace_whole(disk, FILE, text.as_bytes())
            .map_err(|source| LogError::Io { path: FILE.to_owned(), source })
    }

    /// Whether this mark shows that its log directory has all records that the broker acknowledged
    /// while registered with the given incarnation id and broker epoch.
    pub(crate) fn covers(self, incarnation: Uuid, epoch: i64) -> bool {
        self.incarnation == incarnation || self.previous_epoch == epoch
    }
}

/// Removes the file that records the broker's incarnation from a failed log directory, if the disk
/// still allows that.
pub(crate) fn discard(disk: &dyn Disk) {
    let _ = disk.remove_file(FILE);
}

fn remove(disk: &dyn Disk) -> io::Result<()> {
    match disk.remove_file(FILE) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        outcome => outcome.and_then(|()| disk.sync_dir("")),
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Files {
    #[default]
    NotWritten,
    /// The file that records this process's incarnation id may have been written to only some log
    /// directories.
    PartlyWritten,
    Written,
}

/// The files that record this process's incarnation id in the log directories.
#[derive(Default)]
pub(crate) struct IncarnationMarks {
    content: OnceLock<IncarnationMark>,
    /// Incremented whenever the node enters or leaves memory mode, so it is odd while any partition
    /// acknowledges records without fsync.
    mode_changes: AtomicU64,
    /// The state of the files that record this process's incarnation id. Only background threads
    /// take the lock, while they change the files.
    files: Mutex<Files>,
    left_memory_mode: Notify,
}

impl IncarnationMarks {
    /// Whether any partition acknowledges records before they are synced to disk (memory mode).
    pub(crate) fn in_memory_mode(&self) -> bool {
        self.mode_changes.load(Ordering::Acquire) % 2 == 1
    }

    /// Records that no partition acknowledges unsynced records (memory mode) any more.
    pub(crate) fn leave_memory_mode(&self) {
        self.mode_changes.fetch_add(1, Ordering::AcqRel);
        self.left_memory_mode.notify_one();
    }
}

impl Storage {
    /// Sets the contents of the marker files that record this broker incarnation. If the previous
    /// incarnation left all acknowledged records on disk, and no partition now acknowledges writes
    /// before syncing them, the files are written immediately. A crash during registration then
    /// does not make the broker ineligible for leadership. Otherwise [`maintain`] writes them
    /// later.
    pub(crate) async fn begin_incarnation(self: &Arc<Self>, mark: IncarnationMark) {
        self.marks.content.get_or_init(|| mark);
        if mark.previous_epoch >= 0 && !self.marks.in_memory_mode() {
            self.write_marks(self.marks.mode_changes.load(Ordering::Acquire)).await;
        }
    }

    /// Prepares for acknowledging writes from memory, by removing the files that record the
    /// broker's incarnation. No partition may acknowledge from memory before this returns.
    pub(crate) async fn enter_memory_mode(self: &Arc<Self>) {
        if self.marks.in_memory_mode() {
            return;
        }
        self.marks.mode_changes.fetch_add(1, Ordering::AcqRel);
        let storage = Arc::clone(self);
        let remove_all = move || {
            let mut files = lock(&storage.marks.files);
            if std::mem::take(&mut *files) == Files::NotWritten {
                return;
            }
            for directory in storage.data.all().filter(|directory| directory.failure().is_none()) {
                if let Err(error) = remove(&*directory.disk) {
                    directory.fail(&format!("{FILE} could not be removed: {error}"));
                }
            }
        };
        self.data.any().background.run(remove_all).await;
    }

    /// Writes the broker's incarnation to a file in each online log directory, unless the node has
    /// switched to or from in-memory acknowledgements since `mode_changes` was read. Returns false
    /// if the write must be retried.
    async fn write_marks(self: &Arc<Self>, mode_changes: u64) -> bool {
        let storage = Arc::clone(self);
        let write_all = move || {
            let (marks, mut files) = (&storage.marks, lock(&storage.marks.files));
            let Some(mark) = marks.content.get() else { return true };
            if *files == Files::Written
                || marks.mode_changes.load(Ordering::Acquire) != mode_changes
            {
                return true;
            }
            *files = Files::Written;
            for directory in storage.data.all().filter(|directory| directory.failure().is_none()) {
                if let Err(error) = mark.write(&*directory.disk) {
                    *files = Files::PartlyWritten;
                    directory.checkpoint_failed(&error, "a checkpoint of the broker's incarnation");
                }
                if directory.failure().is_some() {
                    discard(&*directory.disk);
                }
            }
            *files == Files::Written
        };
        self.data.any().background.run(write_all).await
    }

    /// Waits until all records that the logs have now are on disk.
    async fn sync_all(&self) {
        let ends: Vec<_> =
            self.partitions.all().into_iter().map(|it| (it.extent().1, it)).collect();
        loop {
            let syncs: Vec<_> =
                ends.iter().filter_map(|(end, it)| it.wait_for_sync(*end)).collect();
            if syncs.is_empty() {
                return;
            }
            for sync in syncs {
                // Ignore the result: a leader or follower transition also ends the wait, and the
                // next iteration checks again for unsynced records.
                let _ = sync.await;
            }
        }
    }
}

/// Syncs all logs, then records this process's incarnation id in the log directories. It does so
/// after startup, and whenever the last partition stops acknowledging writes before they are synced
/// (memory mode).
pub(crate) async fn maintain(storage: Arc<Storage>) {
    loop {
        let mode_changes = storage.marks.mode_changes.load(Ordering::Acquire);
        if !storage.marks.in_memory_mode() {
            storage.sync_all().await;
            if !storage.write_marks(mode_changes).await {
                storage.runtime.sleep(WRITE_AGAIN).await;
                continue;
            }
        }
        storage.marks.left_memory_mode.notified().await;
    }
}

#[cfg(test)]
mod tests {
    use headwater_log::MemDisk;

    use super::*;

    /// The contents of the file that stores a broker's incarnation id and previous broker epoch, in
    /// its first released format.
    const VERSION_0: &str =
        "version=0\nincarnation.id=AAAAAAAAAAAAAAAAAAAABw\nprevious.broker.epoch=12\n";
    const MARK: IncarnationMark = IncarnationMark { incarnation: Uuid(7), previous_epoch: 12 };

    #[test]
    fn the_format_is_stable_and_a_truncated_file_is_no_mark() {
        let disk = MemDisk::new();
        assert_eq!(IncarnationMark::read(&disk), None);
        MARK.write(&disk).expect("written");
        disk.power_loss(1);
        assert_eq!(
            read_whole(&disk, FILE, MAX_BYTES).expect("read").as_deref(),
            Some(VERSION_0.as_bytes())
        );
        assert_eq!(IncarnationMark::read(&disk), Some(MARK));
        for length in 0..VERSION_0.len() {
            replace_whole(&disk, FILE, &VERSION_0.as_bytes()[..length]).expect("written");
            assert_eq!(IncarnationMark::read(&disk), None, "{length} bytes");
        }
    }

    #[test]
    fn a_mark_covers_its_own_registration_and_the_one_before() {
        let covers = |incarnation, epoch| MARK.covers(Uuid(incarnation), epoch);
        assert!(covers(7, 20));
        assert!(covers(6, 12), "the process ended before it registered");
        assert!(!covers(8, 30), "another process has run since");
    }
}
