//! The journal of a log directory: a write-ahead log that makes small appends to many logs durable
//! with one sync. It has copies of segment bytes, and is read only at startup ([`replay`]).
//!
//! Invariants
//! - An entry starts at its log's durable offset, so everything before it is durable.
//! - Entries are released only after their segment is synced.
//! - The caller [releases](Journal::release) a log before it changes the log's segments other than
//!   by appending. The file has a fixed size, and always has room for every release.
//! - After a failed write or sync, the journal writes nothing more.
//! - While the journal can have entries, other brokers refuse the directory (`guard.rs`).

mod format;
mod guard;
mod replay;

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use headwater_records::batches;

use crate::dir::{remove_durably, requires_journal};
use crate::disk::{Disk, DiskFile, OpenMode};
use crate::error::LogError;
use crate::segment::Segment;
use crate::segment::sync::into_permanent;
use format::{BLOCK_OVERHEAD, HEADER_BYTES};

pub use format::{JournalLoss, Tail, parse};
pub use replay::{Replayed, replay};

/// The journal's name in its log directory.
pub const FILE: &str = ".headwater_journal";
/// Lists [`Replayed::mismatched`], one name on each line, until their loss has been reported.
const MISMATCHED_FILE: &str = ".headwater_journal.mismatched";
/// A log with more unsynced bytes syncs its own file, so that they are written only once.
pub const MAX_APPEND_BYTES: u64 = 16 << 10;

/// A log's unsynced batches; see [`crate::Log::small_append`].
pub struct SmallAppend {
    pub(crate) folder: Arc<str>,
    pub(crate) segment: Arc<Segment>,
    pub(crate) position: u32,
    pub(crate) len: usize,
}

impl SmallAppend {
    /// Reads the batches back. `None` after any problem, which the log's own sync then reports.
    fn read(&self) -> Option<(Tail, Arc<dyn DiskFile>)> {
        let file = self.segment.batches_file().ok()?;
        self.segment.check_name(&*file).ok()?;

        let mut bytes = vec![0; self.len];
        let read = file.read_at(&mut bytes, self.position.into()).ok()?;
        let is_valid = read == self.len
            && batches(&bytes).all(|batch| batch.is_ok_and(|it| it.verify_crc().is_ok()));

        let base_offset = self.segment.base();
        is_valid.then_some((Tail { base_offset, position: self.position, batches: bytes }, file))
    }
}

/// The bounds of a journal.
#[derive(Clone, Copy, Debug)]
pub struct JournalLimits {
    /// The size of the file.
    pub bytes: usize,
    /// The number of logs that may have entries, each of which keeps a file open.
    pub logs: usize,
}

pub struct Journal {
    disk: Arc<dyn Disk>,
    file: Arc<dyn DiskFile>,
    limits: JournalLimits,
    salt: u64,
    /// The position of the next block.
    end: usize,
    /// The file has only zeros from this position on.
    zeros_from: usize,
    /// The entries of the next block.
    entries: Vec<u8>,
    /// The logs that have entries, with their segment's file until it is synced. The file stays
    /// open, because closing it could lose a writeback error.
    logs: BTreeMap<Arc<str>, Option<Arc<dyn DiskFile>>>,
    /// The space that the releases of `logs` need.
    reserved_bytes: usize,
    is_full: bool,
    /// Whether the next reset erases the old blocks even if the journal is full.
    is_erasure_due: bool,
    has_failed: bool,
}

impl Journal {
    /// Creates an empty journal, in place of one that was replayed. `salt` must be random.
    ///
    /// # Errors
    /// I/O errors.
    pub fn create(
        disk: Arc<dyn Disk>,
        limits: JournalLimits,
        salt: u64,
    ) -> Result<Journal, LogError> {
        remove(&*disk)?;

        // Blocks then overwrite written space, so their syncs change no file system metadata.
        let file = disk.open(FILE, OpenMode::CreateNew).map_err(LogError::io(FILE))?;
        let written = erase(&file, limits.bytes)
            .and_then(|()| write_header(&*file, salt, limits.bytes))
            .and_then(|()| disk.sync_dir(""));
        if let Err(source) = written {
            // Give the space back. If this fails too, the next start removes the file.
            let _ = disk.remove_file(FILE);
            return Err(LogError::io(FILE)(source));
        }
        guard::set(&*disk)?;

        Ok(Journal {
            disk,
            file,
            limits,
            salt,
            end: HEADER_BYTES,
            zeros_from: HEADER_BYTES,
            entries: Vec::new(),
            logs: BTreeMap::new(),
            reserved_bytes: 0,
            is_full: false,
            is_erasure_due: false,
            has_failed: false,
        })
    }

    /// Adds batches to the next [`Journal::commit`]. If it returns false, the log must sync its own
    /// file.
    #[must_use]
    pub fn add(&mut self, append: &SmallAppend) -> bool {
        let folder = &append.folder;
        let is_new = !self.logs.contains_key(folder);
        if (is_new && self.logs.len() >= self.limits.logs) || append.len > self.limits.bytes / 8 {
            return false;
        }
        let Some((tail, file)) = append.read() else { return false };

        let before = self.entries.len();
        format::put_entry(&mut self.entries, folder, Some(&tail));
        let reserved_bytes =
            self.reserved_bytes + if is_new { format::release_block_bytes(folder) } else { 0 };
        if self.end + BLOCK_OVERHEAD + self.entries.len() + reserved_bytes > self.limits.bytes {
            self.entries.truncate(before);
            self.is_full = true;
            return false;
        }

        self.reserved_bytes = reserved_bytes;
        self.logs.insert(Arc::clone(folder), Some(file));
        self.assert_room_for_releases();
        true
    }

    /// Makes the added batches durable, with one write and one sync.
    ///
    /// # Errors
    /// I/O errors, which are never transient.
    pub fn commit(&mut self) -> Result<(), LogError> {
        if self.entries.is_empty() {
            return Ok(());
        }

        let position = self.end;
        let block = format::block(self.salt, position, &self.entries);
        self.entries.clear();
        self.end += block.len();
        self.zeros_from = self.zeros_from.max(self.end);
        assert!(self.has_failed || self.end <= self.limits.bytes, "the journal never grows");

        self.change(|Journal { disk, file, .. }| {
            file.write_at(&block, position as u64)?;
            file.sync_data()?;
            if disk.leads_to(FILE, &**file)? {
                return Ok(());
            }
            Err(io::Error::other("the file was removed, renamed or replaced by another program"))
        })
    }

    /// Whether batches were refused for lack of room since the last [`Journal::reset`].
    #[must_use]
    pub fn is_full(&self) -> bool {
        self.is_full
    }

    /// Whether the file has no blocks, not even released ones.
    #[must_use]
    pub fn is_erased(&self) -> bool {
        self.zeros_from == HEADER_BYTES
    }

    /// Makes the next [`Journal::reset`] erase the file's blocks, if it has any.
    pub fn demand_erasure(&mut self) {
        self.is_erasure_due = !self.is_erased();
    }

    /// Whether the file may still have bytes from before [`Journal::demand_erasure`].
    #[must_use]
    pub fn is_erasure_due(&self) -> bool {
        self.is_erasure_due
    }

    /// The file that must be synced before a log's entries are released.
    #[must_use]
    pub fn unsynced_segment(&self, folder: &str) -> Option<Arc<dyn DiskFile>> {
        self.logs.get(folder)?.clone()
    }

    /// Records that [`Journal::unsynced_segment`] was synced after the log's last entry was added.
    pub fn mark_synced(&mut self, folder: &str) {
        if let Some(file) = self.logs.get_mut(folder) {
            *file = None;
        }
    }

    /// Durably excludes a log's entries from replay. Its segment must have been synced.
    ///
    /// # Errors
    /// I/O errors, which are never transient.
    pub fn release(&mut self, folder: &str) -> Result<(), LogError> {
        let Some(unsynced) = self.logs.get(folder) else { return Ok(()) };
        assert!(unsynced.is_none(), "a segment is synced before its entries are released");

        format::put_entry(&mut self.entries, folder, None);
        self.commit()?;
        self.logs.remove(folder);
        self.reserved_bytes -= format::release_block_bytes(folder);
        self.assert_room_for_releases();
        Ok(())
    }

    /// Releases all entries, or returns false if a segment is unsynced. The old blocks are erased,
    /// unless the journal was full, so that new ones will soon overwrite them.
    ///
    /// # Errors
    /// I/O errors, which are never transient.
    pub fn reset(&mut self, salt: u64) -> Result<bool, LogError> {
        if self.logs.values().any(Option::is_some) {
            return Ok(false);
        }

        assert!(self.entries.is_empty(), "added batches are committed before a reset");
        debug_assert_eq!(
            self.reserved_bytes,
            self.logs.keys().map(|folder| format::release_block_bytes(folder)).sum::<usize>(),
            "each log with entries has reserved its release"
        );

        self.change(|it| write_header(&*it.file, salt, it.limits.bytes))?;
        self.logs.clear();
        (self.salt, self.end, self.reserved_bytes) = (salt, HEADER_BYTES, 0);

        if !std::mem::take(&mut self.is_full) || self.is_erasure_due {
            self.change(|it| erase(&it.file, it.zeros_from).and_then(|()| it.file.sync_data()))?;
            (self.zeros_from, self.is_erasure_due) = (HEADER_BYTES, false);
        }
        Ok(true)
    }

    /// Syncs the remaining segments and empties the file, so that it can be [removed](remove).
    ///
    /// # Errors
    /// I/O errors, which are never transient.
    pub fn close(mut self) -> Result<(), LogError> {
        self.change(|it| {
            it.logs.values().flatten().try_for_each(|segment| segment.sync_data())?;
            shrink(&*it.file)
        })
    }

    fn assert_room_for_releases(&self) {
        let needed = self.end + self.reserved_bytes;
        assert!(self.has_failed || needed <= self.limits.bytes, "every release has room");
    }

    fn change(&mut self, work: impl FnOnce(&Journal) -> io::Result<()>) -> Result<(), LogError> {
        if self.has_failed {
            return Err(LogError::Poisoned(format!("{FILE} could not be written")));
        }
        let outcome = work(self);
        self.has_failed = outcome.is_err();
        outcome.map_err(into_permanent).map_err(LogError::io(FILE))
    }
}

/// Removes a journal that is empty, or whose loss has been reported. Other brokers can then open
/// the log directory.
///
/// # Errors
/// I/O errors.
pub fn remove(disk: &dyn Disk) -> Result<(), LogError> {
    let has_file = disk.exists(FILE).map_err(LogError::io(FILE))?;
    if !has_file && !requires_journal(disk)? && !guard::is_in_metadata_log(disk) {
        return Ok(());
    }

    if disk.exists(MISMATCHED_FILE).map_err(LogError::io(MISMATCHED_FILE))? {
        remove_durably(disk, MISMATCHED_FILE)?;
    }

    guard::clear(disk)?;
    remove_durably(disk, FILE)
}

fn write_header(file: &dyn DiskFile, salt: u64, file_bytes: usize) -> io::Result<()> {
    file.write_at(&format::header(salt, file_bytes), 0)?;
    file.sync_data().map_err(into_permanent)
}

/// Durably releases all entries and frees their space. It works on a full disk.
fn shrink(file: &dyn DiskFile) -> io::Result<()> {
    write_header(file, 0, HEADER_BYTES)?;
    file.truncate(HEADER_BYTES as u64)
}

/// Writes zeros from the end of the header to `end`, a page at a time. A larger write would create
/// large folios in the page cache, and the sync of each small block could then write a whole one.
fn erase(file: &Arc<dyn DiskFile>, end: usize) -> io::Result<()> {
    const PAGE: [u8; 4 << 10] = [0; 4 << 10];
    (HEADER_BYTES..end)
        .step_by(PAGE.len())
        .try_for_each(|at| file.write_at(&PAGE[..PAGE.len().min(end - at)], at as u64))
}
