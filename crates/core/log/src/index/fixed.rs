//! An index file of fixed-size entries in ascending order. The newest entries may be buffered in
//! memory.
//!
//! The index keeps in memory only its unwritten entries, every [`BLOCK`]th entry, and the most
//! recently read block. A lookup therefore costs at most one disk read, and a gigabyte of log needs
//! a few KiB of memory.

use std::io;
use std::sync::Arc;

use crate::disk::{Disk, DiskFile, OpenMode, ReadMode};

/// An entry of an index.
pub(crate) trait Entry: Copy {
    /// Size of an entry on disk, in bytes.
    const SIZE: usize;
    /// Whether the entry is all zeros, as in the index files that Kafka preallocates for active
    /// segments.
    fn is_blank(&self) -> bool;
    fn decode(bytes: &[u8]) -> Self;
    fn encode(&self, out: &mut Vec<u8>);
}

/// Number of entries that are buffered before a write.
const TAIL_LIMIT: usize = 128;
/// Number of entries per read.
const BLOCK: u32 = 512;

pub(crate) struct IndexFile<E> {
    disk: Arc<dyn Disk>,
    path: Box<str>,
    file: Option<Arc<dyn DiskFile>>,
    /// Number of valid entries in the file.
    stored: u32,
    /// The first entry of each block of the file.
    samples: Vec<E>,
    /// A read cache: the number and the entries of the most recently read index block.
    block: Option<(u32, Vec<E>)>,
    /// Entries that are not in the file yet.
    tail: Vec<E>,
    last: Option<E>,
    /// Whether the file has to be created, or truncated to `stored` entries.
    stale: bool,
}

impl<E: Entry> IndexFile<E> {
    /// An index that has no file yet, or whose file is to be written anew.
    pub(crate) fn empty(disk: Arc<dyn Disk>, path: String) -> Self {
        IndexFile {
            disk,
            path: path.into(),
            file: None,
            stored: 0,
            samples: Vec::new(),
            block: None,
            tail: Vec::new(),
            last: None,
            stale: true,
        }
    }

    /// Opens the file of an index. `None` when there is none, or it is not a whole number of
    /// entries.
    pub(crate) fn load(
        disk: Arc<dyn Disk>,
        path: String,
        mode: ReadMode,
    ) -> io::Result<Option<Self>> {
        let file = match disk.open(&path, OpenMode::Existing) {
            Ok(file) => file,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(error),
        };
        let len = file.len()?;
        let count = len / E::SIZE as u64;
        if len % E::SIZE as u64 != 0 || count > u64::from(u32::MAX) {
            return Ok(None);
        }
        let mut index = IndexFile::empty(disk, path);
        index.file = Some(file);
        index.stored = count as u32;
        index.stale = false;
        index.trim_blank(mode)?;
        index.last = index.last_stored(mode)?;
        for block in 0..index.stored.div_ceil(BLOCK) {
            let first = index.read_entries(block * BLOCK, 1, mode)?[0];
            index.samples.push(first);
        }
        Ok(Some(index))
    }

    fn last_stored(&mut self, mode: ReadMode) -> io::Result<Option<E>> {
        match self.stored.checked_sub(1) {
            Some(slot) => Ok(Some(self.read_entries(slot, 1, mode)?[0])),
            None => Ok(None),
        }
    }

    /// Reduces the index's entry count to exclude the unused, zero-filled entries at the end of a
    /// preallocated file.
    fn trim_blank(&mut self, mode: ReadMode) -> io::Result<()> {
        if !self.last_stored(mode)?.is_some_and(|last| last.is_blank()) {
            return Ok(());
        }
        let mut low = 0;
        let mut high = self.stored - 1;
        while low < high {
            let middle = low + (high - low) / 2;
            if self.read_entries(middle, 1, mode)?[0].is_blank() {
                high = middle
            } else {
                low = middle + 1
            }
        }
        self.stored = low;
        self.stale = true;
        Ok(())
    }

    pub(crate) fn len(&self) -> u32 {
        self.stored + self.tail.len() as u32
    }

    pub(crate) fn last(&self) -> Option<E> {
        self.last
    }

    fn open(&mut self) -> io::Result<&Arc<dyn DiskFile>> {
        if self.file.is_none() {
            self.file = Some(self.disk.open(&self.path, OpenMode::Create)?);
        }
        Ok(self.file.as_ref().expect("just opened"))
    }

    /// Returns the index file for syncing, and creates it if needed.
    pub(crate) fn file(&mut self) -> io::Result<Arc<dyn DiskFile>> {
        self.open().cloned()
    }

    fn read_entries(&mut self, slot: u32, count: u32, mode: ReadMode) -> io::Result<Vec<E>> {
        let mut bytes = vec![0; count as usize * E::SIZE];
        // Ignore a short read: if another program deleted or truncated the index file, the missing
        // entries stay zeroed, and the segment rebuilds the index.
        mode.read_at(&**self.open()?, &mut bytes, u64::from(slot) * E::SIZE as u64)?;
        Ok(bytes.chunks_exact(E::SIZE).map(E::decode).collect())
    }

    /// Returns the index entries in block `number` of the file, reading the block unless it is the
    /// cached one.
    fn block(&mut self, number: u32, mode: ReadMode) -> io::Result<&[E]> {
        if self.block.as_ref().is_none_or(|(known, _)| *known != number) {
            let start = number * BLOCK;
            let entries = self.read_entries(start, BLOCK.min(self.stored - start), mode)?;
            self.block = Some((number, entries));
        }
        Ok(self.block.as_ref().map_or(&[], |(_, entries)| entries))
    }

    /// Reads the index entry with this number.
    pub(crate) fn read(&mut self, slot: u32, mode: ReadMode) -> io::Result<E> {
        match slot.checked_sub(self.stored) {
            Some(slot) => Ok(self.tail[slot as usize]),
            None => Ok(self.block(slot / BLOCK, mode)?[(slot % BLOCK) as usize]),
        }
    }

    /// The number of leading index entries that satisfy the predicate `before`, which must hold
    /// only for a prefix of the index.
    pub(crate) fn partition_point(
        &mut self,
        mode: ReadMode,
        before: impl Fn(&E) -> bool,
    ) -> io::Result<u32> {
        if self.tail.first().is_some_and(&before) {
            return Ok(self.stored + self.tail.partition_point(&before) as u32);
        }
        let Some(number) = (self.samples.partition_point(&before) as u32).checked_sub(1) else {
            return Ok(0);
        };
        Ok(number * BLOCK + self.block(number, mode)?.partition_point(&before) as u32)
    }

    /// Checks the order of the index file's entries: `follows(previous, entry)` must be true for
    /// each. `start` serves as the predecessor of the first.
    pub(crate) fn is_sorted(
        &mut self,
        mode: ReadMode,
        start: E,
        follows: impl Fn(&E, &E) -> bool,
    ) -> io::Result<bool> {
        let mut before = start;
        for number in 0..self.stored.div_ceil(BLOCK) {
            for entry in self.block(number, mode)? {
                if !follows(&before, entry) {
                    return Ok(false);
                }
                before = *entry;
            }
        }
        Ok(true)
    }

    /// Appends an entry to the write buffer.
    pub(crate) fn push(&mut self, entry: E) {
        self.tail.push(entry);
        self.last = Some(entry);
    }

    /// Whether the write buffer is full.
    pub(crate) fn wants_flush(&self) -> bool {
        self.tail.len() >= TAIL_LIMIT
    }

    /// Whether the index file differs from the index in memory.
    pub(crate) fn wants_write(&self) -> bool {
        self.stale || !self.tail.is_empty()
    }

    /// Writes the buffered entries, and truncates the file after them.
    pub(crate) fn flush(&mut self) -> io::Result<()> {
        if !self.wants_write() {
            return Ok(());
        }
        let position = u64::from(self.stored) * E::SIZE as u64;
        let mut bytes = Vec::with_capacity(self.tail.len() * E::SIZE);
        for entry in &self.tail {
            entry.encode(&mut bytes);
        }
        let file = self.open()?.clone();
        let end = position + bytes.len() as u64;
        if !bytes.is_empty() {
            file.write_at(&bytes, position)?;
        }
        if self.stale && file.len()? > end {
            file.truncate(end)?;
        }
        for entry in self.tail.drain(..) {
            if self.stored.is_multiple_of(BLOCK) {
                self.samples.push(entry);
            }
            self.stored += 1;
        }
        self.block = None;
        self.stale = false;
        Ok(())
    }

    /// Keeps the first `count` entries. The next flush truncates the file.
    pub(crate) fn truncate(&mut self, count: u32) -> io::Result<()> {
        if count >= self.len() {
            return Ok(());
        }
        if count >= self.stored {
            self.tail.truncate((count - self.stored) as usize);
        } else {
            self.tail.clear();
            self.stored = count;
            self.samples.truncate(count.div_ceil(BLOCK) as usize);
            self.block = None;
            self.stale = true;
        }
        self.last = match count.checked_sub(1) {
            Some(slot) => Some(self.read(slot, ReadMode::MayWait)?),
            None => None,
        };
        Ok(())
    }

    /// Flushes the buffered entries and closes the file. If the flush fails, the file is still
    /// closed and the entries stay buffered.
    pub(crate) fn finish(&mut self) -> io::Result<()> {
        let flushed = self.flush();
        self.close();
        flushed
    }

    pub(crate) fn is_open(&self) -> bool {
        self.file.is_some()
    }

    /// Closes the file and drops the cached block.
    pub(crate) fn close(&mut self) {
        self.file = None;
        self.block = None;
        self.tail.shrink_to_fit();
    }
}
