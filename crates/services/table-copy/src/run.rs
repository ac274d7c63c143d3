//! An immutable list of versions, sorted by their keys and then from the newest to the oldest.
//!
//! A block has a page of keys and a page of records, so that a reader of columns needs no records.
//! An item of the first is a key and 8 bytes: twice the offset, plus 1 for a deletion. The run ends
//! with a directory, whose item for a block has its two spans, the number of the versions before it
//! (8 bytes), its newest offset (8), and its first key. That offset is the highest possible one if
//! the block has a deletion, or a version of the same key as the one before it.

use std::cmp::Reverse;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::{Buf as _, BufMut as _, Bytes};
use serde::{Deserialize, Serialize};

use crate::page::{Page, PageBuilder};
use crate::space::{DataFile, Home, Span, checksum};
use crate::{Error, Result};

/// A lookup reads one block.
const BLOCK_BYTES: usize = 16 << 10;
/// Blocks are written to a file once they have this size together.
const WRITE_BYTES: usize = 256 << 10;
/// The blocks that begin within this many bytes are a segment. A scan of columns reads one chunk for
/// each segment and column.
const SEGMENT_BYTES: u64 = 2 << 20;
const SPAN_BYTES: usize = 16;
/// The size of a directory's item before its key.
const HEADER_BYTES: usize = 2 * SPAN_BYTES + 16;

/// A version of a row, without its record.
#[derive(Clone, Copy)]
pub(crate) struct Entry<'a> {
    pub key: &'a [u8],
    pub offset: i64,
    pub is_deletion: bool,
}

impl<'a> Entry<'a> {
    #[inline]
    pub fn decode(item: &'a [u8]) -> Entry<'a> {
        let (key, tag) = item.split_last_chunk().expect("an entry has an offset");
        let tag = i64::from_le_bytes(*tag);
        Entry { key, offset: tag >> 1, is_deletion: tag & 1 == 1 }
    }

    #[inline]
    pub fn order(self) -> (&'a [u8], Reverse<i64>) {
        (self.key, Reverse(self.offset))
    }
}

fn read_span(mut bytes: &[u8]) -> Span {
    Span { position: bytes.get_u64(), length: bytes.get_u32(), checksum: bytes.get_u32() }
}

/// What the manifest has of a run.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Summary {
    directory: Span,
    pub versions: u64,
    /// The offset after that of the newest version.
    pub end: i64,
}

enum Storage {
    Memory(Bytes),
    File(DataFile),
}

pub(crate) struct Run {
    storage: Storage,
    directory: Page,
    pub summary: Summary,
    pub home: Arc<Home>,
}

impl Run {
    /// Opens a run, and verifies all its pages, since none of them was synced.
    pub fn open(home: &Arc<Home>, name: &str, summary: Summary) -> Result<Run> {
        let file = DataFile::open(home, name)?;
        let directory = Page::new(file.read(summary.directory)?);

        let storage = Storage::File(file);
        let run = Run { storage, directory, summary, home: Arc::clone(home) };
        for block in 0..run.block_count() {
            run.keys(block)?;
            run.records(block)?;
        }
        Ok(run)
    }

    pub fn file(&self) -> Option<&DataFile> {
        if let Storage::File(file) = &self.storage { Some(file) } else { None }
    }

    pub fn byte_size(&self) -> u64 {
        self.summary.directory.position + u64::from(self.summary.directory.length)
    }

    pub fn block_count(&self) -> usize {
        self.directory.count()
    }

    /// The number of blocks whose first key is below `key`.
    pub fn blocks_before(&self, key: &[u8]) -> usize {
        self.directory.partition_point(|item| &item[HEADER_BYTES..] < key)
    }

    pub fn versions_before(&self, block: usize) -> u64 {
        (&self.directory.get(block)[2 * SPAN_BYTES..]).get_u64()
    }

    pub fn first_key(&self, block: usize) -> &[u8] {
        &self.directory.get(block)[HEADER_BYTES..]
    }

    /// Whether a block has only the newest version of each of its keys, none of which is a deletion
    /// or from `end` on.
    pub fn has_only_rows(&self, block: usize, end: i64) -> bool {
        (&self.directory.get(block)[2 * SPAN_BYTES + 8..]).get_i64() < end
    }

    pub fn segment_count(&self) -> usize {
        (self.byte_size() / SEGMENT_BYTES) as usize + 1
    }

    pub fn segment_of(&self, block: usize) -> usize {
        (read_span(self.directory.get(block)).position / SEGMENT_BYTES) as usize
    }

    pub fn blocks_of(&self, segment: usize) -> Range<usize> {
        let first = |segment: usize| {
            let start = segment as u64 * SEGMENT_BYTES;
            self.directory.partition_point(|item| read_span(item).position < start)
        };
        first(segment)..first(segment + 1)
    }

    pub fn keys(&self, block: usize) -> Result<Page> {
        self.page(self.directory.get(block))
    }

    pub fn records(&self, block: usize) -> Result<Page> {
        self.page(&self.directory.get(block)[SPAN_BYTES..])
    }

    fn page(&self, span: &[u8]) -> Result<Page> {
        let span @ Span { position, length, .. } = read_span(span);
        Ok(Page::new(match &self.storage {
            Storage::Memory(bytes) => bytes.slice(position as usize..).slice(..length as usize),
            Storage::File(file) => file.read(span)?,
        }))
    }
}

impl Drop for Run {
    fn drop(&mut self) {
        if let Storage::Memory(_) = self.storage {
            self.home.space.memory_bytes.fetch_sub(self.byte_size(), Ordering::Relaxed);
        }
    }
}

pub(crate) struct RunWriter {
    home: Arc<Home>,
    file: Option<DataFile>,
    /// The bytes that are not in the file, and so all of them if there is none.
    memory: Vec<u8>,
    directory: PageBuilder,
    /// Of the block that is being written, what its item in the directory will have.
    first_key: Vec<u8>,
    versions_before: u64,
    newest_offset: i64,
    /// The last key of the block before.
    previous_key: Option<Vec<u8>>,
    keys: PageBuilder,
    records: PageBuilder,
    versions: u64,
    end: i64,
}

impl RunWriter {
    pub fn new(home: &Arc<Home>, file: Option<DataFile>) -> RunWriter {
        let (memory, first_key, versions, end) = Default::default();
        let [directory, keys, records] = Default::default();
        RunWriter {
            home: Arc::clone(home),
            file,
            memory,
            directory,
            first_key,
            versions_before: 0,
            newest_offset: 0,
            previous_key: None,
            keys,
            records,
            versions,
            end,
        }
    }

    /// Avoids that a run in memory is moved while it grows to about this size.
    pub fn reserve(&mut self, bytes: usize) {
        self.memory.reserve(if self.file.is_some() { 0 } else { bytes });
    }

    pub fn last_key(&self) -> Option<&[u8]> {
        self.keys.last().map(|last| Entry::decode(last).key).or(self.previous_key.as_deref())
    }

    /// Adds a version, which must not sort before the last one.
    pub fn push(&mut self, entry: Entry<'_>, record: &[u8]) -> Result<()> {
        if self.keys.is_empty() {
            entry.key.clone_into(&mut self.first_key);
            (self.versions_before, self.newest_offset) = (self.versions, entry.offset);
        }
        let is_older = self.last_key() == Some(entry.key);
        let offset = if is_older || entry.is_deletion { i64::MAX } else { entry.offset };
        self.newest_offset = self.newest_offset.max(offset);

        let tag = entry.offset << 1 | i64::from(entry.is_deletion);
        self.keys.push(&[entry.key, &tag.to_le_bytes()]);
        self.records.push(&[record]);
        self.versions += 1;
        self.end = self.end.max(entry.offset + 1);

        let is_full = self.keys.byte_size() + self.records.byte_size() >= BLOCK_BYTES;
        if is_full { self.end_block() } else { Ok(()) }
    }

    fn end_block(&mut self) -> Result<()> {
        if self.file.is_some() && self.home.is_closed.load(Ordering::Relaxed) {
            return Err(Error::Closed);
        }

        self.previous_key = self.keys.last().map(|last| Entry::decode(last).key.to_vec());
        let mut header = Vec::with_capacity(HEADER_BYTES);
        for page in [&mut self.keys, &mut self.records] {
            let span = write_page(page, self.file.as_ref(), &mut self.memory);
            header.put_u64(span.position);
            header.put_u32(span.length);
            header.put_u32(span.checksum);
        }
        header.put_u64(self.versions_before);
        header.put_i64(self.newest_offset);
        self.directory.push(&[&header, &self.first_key]);
        if self.memory.len() >= WRITE_BYTES { self.flush() } else { Ok(()) }
    }

    fn flush(&mut self) -> Result<()> {
        if let Some(file) = &self.file {
            file.write(&self.memory)?;
            self.memory.clear();
        }
        Ok(())
    }

    pub fn finish(mut self) -> Result<Run> {
        if !self.keys.is_empty() {
            self.end_block()?;
        }
        let start = self.memory.len();
        let span = write_page(&mut self.directory, self.file.as_ref(), &mut self.memory);
        let directory = Page::new(Bytes::copy_from_slice(&self.memory[start..]));
        let summary = Summary { directory: span, versions: self.versions, end: self.end };
        self.flush()?;

        self.home.space.memory_bytes.fetch_add(self.memory.len() as u64, Ordering::Relaxed);
        let in_memory = || Storage::Memory(self.memory.into_boxed_slice().into());
        let storage = self.file.map_or_else(in_memory, Storage::File);
        Ok(Run { storage, directory, summary, home: self.home })
    }
}

/// Moves a page to the end of `memory`, which will follow the present bytes of `file`.
fn write_page(page: &mut PageBuilder, file: Option<&DataFile>, memory: &mut Vec<u8>) -> Span {
    let start = memory.len();
    page.move_to(memory);
    Span {
        position: file.map_or(0, DataFile::length) + start as u64,
        length: u32::try_from(memory.len() - start).expect("a page is far smaller than 4 GiB"),
        checksum: file.map_or(0, |_| checksum(&memory[start..])),
    }
}

/// Records of a topic, in the order of their offsets.
#[derive(Default)]
pub struct Changes {
    bytes: Vec<u8>,
    changes: Vec<Change>,
    pub(crate) offsets: Vec<i64>,
    pub(crate) uncompacted_from: Option<i64>,
}

struct Change {
    offset: i64,
    key: Range<usize>,
    record: Option<Range<usize>>,
}

impl Changes {
    /// Replaces the row of a key; `None` deletes it.
    pub fn push(&mut self, offset: i64, key: &[u8], record: Option<&[u8]>) {
        let mut store = |bytes: &[u8]| {
            self.bytes.extend_from_slice(bytes);
            self.bytes.len() - bytes.len()..self.bytes.len()
        };
        self.changes.push(Change { offset, key: store(key), record: record.map(store) });
        self.offsets.push(offset);
    }

    /// Notes a record that changes no row, so that its offset is not taken for a gap.
    pub fn skip(&mut self, offset: i64) {
        self.offsets.push(offset);
    }

    /// Notes that compaction has not reached the record at this offset, nor any later one.
    pub fn note_uncompacted(&mut self, offset: i64) {
        self.uncompacted_from.get_or_insert(offset);
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.changes.is_empty()
    }

    pub(crate) fn byte_size(&self) -> usize {
        self.bytes.len() + self.changes.len() * size_of::<Change>()
    }

    pub(crate) fn into_run(self, mut writer: RunWriter) -> Result<Run> {
        writer.reserve(self.byte_size());
        let Changes { bytes, mut changes, .. } = self;
        let entry = |it: &Change| Entry {
            key: &bytes[it.key.clone()],
            offset: it.offset,
            is_deletion: it.record.is_none(),
        };

        changes.sort_unstable_by(|a, b| entry(a).order().cmp(&entry(b).order()));
        for change in &changes {
            writer.push(entry(change), &bytes[change.record.clone().unwrap_or_default()])?;
        }
        writer.finish()
    }
}
