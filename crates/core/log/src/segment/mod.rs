//! One segment: a `.log` file and its indexes.
//!
//! A segment is shared between the log, which appends to the newest one, and readers, which may
//! look up batches without the log's lock. Files are opened at first use and closed by
//! [`Segment::close`].

mod ahead;
mod append;
pub(crate) mod expected;
pub(crate) mod integrity;
mod lookup;
mod rebuild;
pub(crate) mod recover;
mod replace;
pub(crate) mod scan;
mod single;
pub(crate) mod sync;
pub(crate) mod time_bounds;
mod timestamps;
mod torn;
pub(crate) mod verify;

use std::collections::VecDeque;
use std::io;
use std::sync::atomic::{AtomicU8, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};

use headwater_base::Offset;

use crate::damage::Damage;
use crate::disk::{Disk, DiskFile, OpenMode};
use crate::error::LogError;
use crate::index::IndexFile;
use crate::index::offset::OffsetEntry;
use crate::index::time::TimeEntry;
use crate::names::{FileKind, Stage, file_name, stage_suffix};
use crate::producer::AbortedTransaction;

pub(crate) use ahead::{LEAST_HEADROOM, Preallocation};
pub(crate) use scan::Located;

/// A record's timestamp and offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimestampOffset {
    /// The timestamp in milliseconds.
    pub timestamp: i64,
    /// The offset of the record that has the accompanying timestamp.
    pub offset: Offset,
}

/// The number of batch positions that a segment caches in each of two places: at its end, so that
/// tail reads need no search, and at the most recent lookup.
const RECENT_BATCHES: usize = 32;

pub(crate) struct Segment {
    disk: Arc<dyn Disk>,
    dir: Arc<str>,
    base: Offset,
    index_interval_bytes: u32,
    /// The [`Stage`], which determines the suffix of the file names; see `replace.rs`.
    stage: AtomicU8,
    state: Mutex<State>,
}

#[derive(Default)]
pub(crate) struct State {
    log: Option<Arc<dyn DiskFile>>,
    /// Size of the valid batches; a preallocated file may be longer. `None` until the file's length
    /// has been read.
    size: Option<u64>,
    /// Bytes that the file is known to have.
    allocated: u64,
    /// The byte position up to which disk blocks are reserved for the segment file. It is less than
    /// `allocated` if no blocks are reserved past the end of the file.
    reserved: u64,
    /// Whether preallocating the segment file, by writing zeros or reserving blocks, has failed. It
    /// is then not attempted again.
    no_headroom: bool,
    offsets: Option<IndexFile<OffsetEntry>>,
    times: Option<IndexFile<TimeEntry>>,
    /// The segment's aborted transactions; `None` until its transaction index has been read.
    aborted: Option<Vec<AbortedTransaction>>,
    /// Number of aborted transactions that have been written to the index file.
    aborted_stored: usize,
    /// Largest timestamp so far and the last offset of its batch, once known.
    max_timestamp: Option<TimestampOffset>,
    /// Bytes since the last entry of the offset index.
    unindexed_bytes: u64,
    /// The largest timestamp of the first batch, once known.
    first_timestamp: Option<i64>,
    /// What searches have found out about the records' timestamps.
    time_bounds: Option<Arc<time_bounds::TimeBounds>>,
    recent: VecDeque<Located>,
    /// The locations of the consecutive batches found by the last lookup, cached because a reader
    /// usually fetches those batches next.
    seen: Vec<Located>,
    /// This segment's entry in the log's manifest file, against which its index files are checked
    /// when they are read.
    expected: expected::Expected,
    /// Ranges that failed verification, in file order.
    damage: Vec<Damage>,
    /// Whether the segment's index files must be rebuilt, because they do not reflect the currently
    /// known damaged ranges.
    indexes_outdated: bool,
    /// Whether this process created the segment, and so has already checked the CRC of every batch
    /// in it.
    is_own: bool,
    /// The file position of the first byte appended since the segment's file was opened; `None`
    /// once the segment is closed.
    fresh_from: Option<u64>,
    /// The segment was removed or replaced. Its file names may be reused, so it must not open them
    /// again.
    retired: bool,
}

impl Segment {
    pub(crate) fn new(
        disk: Arc<dyn Disk>,
        dir: Arc<str>,
        base: Offset,
        index_interval_bytes: u32,
    ) -> Segment {
        let stage = AtomicU8::new(Stage::Final as u8);
        Segment { disk, dir, base, index_interval_bytes, stage, state: Mutex::default() }
    }

    /// Creates an empty segment and its `.log` file. Compaction creates its output with
    /// [`Stage::Cleaned`].
    pub(crate) fn create(
        disk: Arc<dyn Disk>,
        dir: Arc<str>,
        base: Offset,
        index_interval_bytes: u32,
        stage: Stage,
    ) -> Result<Segment, LogError> {
        let segment = Segment::new(disk, dir, base, index_interval_bytes);
        segment.stage.store(stage as u8, Ordering::Release);

        {
            let mut state = segment.lock();
            let path = segment.path(FileKind::Log);
            let file = segment.disk.open(&path, OpenMode::Create).map_err(LogError::io(&path))?;
            if !file.is_empty().map_err(LogError::io(&path))? {
                // Truncate the existing file: its contents are left over from a failed attempt or a
                // power loss, and nothing refers to them.
                file.truncate(0).map_err(LogError::io(&path))?;
            }

            state.log = Some(file);
            state.size = Some(0);
            state.is_own = true;
            state.offsets =
                Some(IndexFile::empty(segment.disk.clone(), segment.path(FileKind::Index)));
            state.times =
                Some(IndexFile::empty(segment.disk.clone(), segment.path(FileKind::TimeIndex)));
            state.aborted = Some(Vec::new());
            state.max_timestamp = Some(TimestampOffset { timestamp: -1, offset: base });
        }

        Ok(segment)
    }

    pub(crate) fn base(&self) -> Offset {
        self.base
    }

    /// The path of one of the segment's files.
    pub(crate) fn path(&self, kind: FileKind) -> String {
        format!("{}/{}{}", self.dir, file_name(self.base, kind), stage_suffix(self.stage()))
    }

    fn stage(&self) -> Stage {
        let number = self.stage.load(Ordering::Acquire);
        Stage::ALL.into_iter().find(|stage| *stage as u8 == number).expect("only stages are stored")
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        crate::lock::lock(&self.state, self.disk.as_ref())
    }

    fn failed(&self, kind: FileKind) -> impl FnOnce(io::Error) -> LogError + '_ {
        move |source| LogError::Io { path: self.path(kind), source }
    }

    fn relative(&self, offset: Offset) -> u32 {
        (offset - self.base).clamp(0, i64::from(u32::MAX)) as u32
    }

    /// The open `.log` file.
    pub(crate) fn file(&self) -> Result<Arc<dyn DiskFile>, LogError> {
        self.log_file(&mut self.lock())
    }

    fn log_file(&self, state: &mut State) -> Result<Arc<dyn DiskFile>, LogError> {
        if let Some(file) = &state.log {
            return Ok(file.clone());
        }
        self.check_retired(state)?;
        let file = self.disk.open(&self.path(FileKind::Log), OpenMode::Existing);
        let file = file.map_err(self.failed(FileKind::Log))?;
        state.log = Some(file.clone());
        Ok(file)
    }

    /// Size of the valid batches. Does not leave the file open if it was closed.
    pub(crate) fn size(&self) -> Result<u64, LogError> {
        let mut state = self.lock();
        let was_open = state.log.is_some();
        let size = self.valid_size(&mut state);
        if !was_open {
            state.log = None;
        }
        size
    }

    fn valid_size(&self, state: &mut State) -> Result<u64, LogError> {
        if let Some(size) = state.size {
            return Ok(size);
        }
        let size = self.log_file(state)?.len().map_err(self.failed(FileKind::Log))?;
        state.size = Some(size);
        state.allocated = size;
        Ok(size)
    }

    /// Closes the files and drops the read caches. Buffered index entries are flushed, or stay in
    /// memory if that fails. The flush opens at most one file, after closing another, so this works
    /// even when the process has run out of descriptors.
    pub(crate) fn close(&self) -> Result<(), LogError> {
        let mut state = self.lock();
        state.release_reserved();
        state.log = None;
        state.fresh_from = None;
        state.recent = VecDeque::new();
        state.seen = Vec::new();
        let times = state.times.as_mut().map_or(Ok(()), IndexFile::finish);
        let offsets = state.offsets.as_mut().map_or(Ok(()), IndexFile::finish);
        self.flush_aborted(&mut state)?;
        if state.aborted.as_ref().is_some_and(|aborted| !aborted.is_empty()) {
            state.update_checksum();
            state.aborted = None;
        }
        times.map_err(self.failed(FileKind::TimeIndex))?;
        offsets.map_err(self.failed(FileKind::Index))
    }

    /// Runs `work`, then closes the segment unless it was already open: the number of segments may
    /// exceed the open file limit.
    pub(crate) fn with_temporary_handles<T>(
        &self,
        work: impl FnOnce() -> Result<T, LogError>,
    ) -> Result<T, LogError> {
        let was_open = self.is_open();
        let done = work()?;
        if !was_open {
            self.close()?;
        }
        Ok(done)
    }

    /// Whether the segment's `.log` file is open.
    pub(crate) fn is_at_hand(&self) -> bool {
        self.lock().log.is_some()
    }

    /// Whether any of the segment's files is open.
    pub(crate) fn is_open(&self) -> bool {
        let state = self.lock();
        state.log.is_some()
            || state.offsets.as_ref().is_some_and(IndexFile::is_open)
            || state.times.as_ref().is_some_and(IndexFile::is_open)
    }
}
