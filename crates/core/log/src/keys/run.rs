//! A run: an immutable file with the sorted entries that were decided in a range of offsets.
//!
//! The file is a static B-tree of blocks, followed by a footer. The leaves come first. Each further
//! level has the first entry of each block of the level below, up to a single root. Only a level's
//! last block can be partly filled, so the number of entries determines every position.
//!
//! | part | contents, big-endian |
//! |---|---|
//! | block | up to 127 entries, zeros, CRC-32C |
//! | entry | key hash (16 bytes), offset (8), version (8) |
//! | footer | format, entries, first offset, end offset, its epoch, replay offset, partition count, thinned offset (8 each), CRC-32C |

use std::sync::Arc;

use headwater_base::{LeaderEpoch, Offset};
use headwater_key_marks::KeyHash;
use headwater_records::crc32c;

use super::{Entry, KeyError, LogMark};
use crate::disk::{Disk, DiskFile, OpenMode};
use crate::error::LogError;

/// The name has no dot, because Kafka parses digits before a dot as a segment's base offset.
const PREFIX: &str = "headwater-keys-";
/// A run of another format is ignored, and so derived again.
const FORMAT: i64 = 2;

const CRC_BYTES: usize = 4;
const ENTRY_BYTES: usize = 32;
const BLOCK_BYTES: usize = 4096;
const BLOCK_ENTRIES: usize = (BLOCK_BYTES - CRC_BYTES) / ENTRY_BYTES;
const FOOTER_FIELDS: usize = 8;
const FOOTER_BYTES: usize = 8 * FOOTER_FIELDS + CRC_BYTES;
const WRITE_BYTES: usize = 64 * BLOCK_BYTES;
/// The most entries of a run that stay in memory. A search then reads one block of a run with up to
/// 260,000 entries, and two with up to 33 million.
const RESIDENT_ENTRIES: u64 = 2_048;

/// Whether a file in a partition directory belongs to the key index.
#[must_use]
pub fn is_run_name(name: &str) -> bool {
    name.starts_with(PREFIX)
}

/// The part of a log from which a run was derived.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Coverage {
    pub(super) from: Offset,
    pub(super) to: LogMark,
    /// The offset from which the log has all records that were undecided at `to`.
    pub(super) replay_from: Offset,
    pub(super) partition_count: i32,
    /// See [`super::KeyIndex::thinned_to`].
    pub(super) thinned_to: Offset,
}

impl Coverage {
    pub(super) fn file_name(&self) -> String {
        format!("{PREFIX}{:020}-{:020}", self.from.0, self.to.offset.0)
    }
}

/// An open run.
pub struct Run {
    file: Arc<dyn DiskFile>,
    pub(super) coverage: Coverage,
    pub(super) entries: u64,
    /// The number of entries in each level, from the leaves to the root.
    levels: Vec<u64>,
    /// The entries of the [`resident_level`], at which a search begins.
    resident: Vec<Entry>,
}

fn blocks_for(entries: u64) -> u64 {
    entries.div_ceil(BLOCK_ENTRIES as u64)
}

fn levels_for(entries: u64) -> Vec<u64> {
    let above = |below: &u64| Some(blocks_for(*below)).filter(|blocks| *blocks > 1);
    std::iter::successors(Some(entries), above).collect()
}

/// The lowest level above the leaves that is small enough for memory; `None` for a single leaf.
fn resident_level(levels: &[u64]) -> Option<usize> {
    (1..levels.len()).find(|level| levels[*level] <= RESIDENT_ENTRIES)
}

/// The approximate size of a run's file.
pub(super) fn bytes_for(entries: u64) -> u64 {
    levels_for(entries).into_iter().map(blocks_for).sum::<u64>() * BLOCK_BYTES as u64
}

/// Appends the checksum of the bytes from `start` on.
fn seal(bytes: &mut Vec<u8>, start: usize) {
    bytes.extend(crc32c(&bytes[start..]).to_be_bytes());
}

/// The 64-bit words of a sealed part; `None` if its checksum is wrong.
fn unseal(bytes: &[u8]) -> Option<&[[u8; 8]]> {
    let (body, crc) = bytes.split_last_chunk::<CRC_BYTES>()?;
    (crc32c(body).to_be_bytes() == *crc).then_some(body.as_chunks().0)
}

impl Run {
    /// Opens a run; `None` if the file is gone, incomplete, damaged or of another format.
    pub(super) fn open(disk: &dyn Disk, path: &str) -> Result<Option<Run>, LogError> {
        let file = match disk.open(path, OpenMode::Existing) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(None),
            opened => opened.map_err(LogError::io(path))?,
        };
        let length = file.len().map_err(LogError::io(path))?;
        let Some(position) = length.checked_sub(FOOTER_BYTES as u64) else { return Ok(None) };
        let mut footer = [0; FOOTER_BYTES];
        file.read_at(&mut footer, position).map_err(LogError::io(path))?;

        let words = unseal(&footer).and_then(|it| <[_; FOOTER_FIELDS]>::try_from(it).ok());
        let Some([FORMAT, entries, from, to, epoch, replay_from, partition_count, thinned_to]) =
            words.map(|words| words.map(i64::from_be_bytes))
        else {
            return Ok(None);
        };
        let coverage = Coverage {
            from: Offset(from),
            to: LogMark { offset: Offset(to), epoch: LeaderEpoch(epoch as i32) },
            replay_from: Offset(replay_from),
            partition_count: partition_count as i32,
            thinned_to: Offset(thinned_to),
        };
        let entries = entries.cast_unsigned();
        let is_whole = entries <= length && bytes_for(entries) == position;
        if !(is_whole && from < to && path.ends_with(&coverage.file_name())) {
            return Ok(None);
        }

        let run =
            Run { file, coverage, entries, levels: levels_for(entries), resident: Vec::new() };
        let Some(level) = resident_level(&run.levels) else { return Ok(Some(run)) };
        let blocks = (0..blocks_for(run.levels[level])).map(|number| run.block(level, number).ok());
        let blocks: Option<Vec<_>> = blocks.collect();
        Ok(blocks.map(|blocks| Run { resident: blocks.concat(), ..run }))
    }

    /// The name of the run's file in the partition directory.
    #[must_use]
    pub fn file_name(&self) -> String {
        self.coverage.file_name()
    }

    pub(super) fn leaf_count(&self) -> u64 {
        blocks_for(self.entries)
    }

    /// Reads the block with this number in a level.
    pub(super) fn block(&self, level: usize, number: u64) -> Result<Vec<Entry>, KeyError> {
        let before: u64 = self.levels[..level].iter().copied().map(blocks_for).sum();
        let mut bytes = [0; BLOCK_BYTES];
        let read = self.file.read_at(&mut bytes, (before + number) * BLOCK_BYTES as u64);
        let words = read.ok().filter(|count| *count == BLOCK_BYTES).and_then(|_| unseal(&bytes));
        let words = words.ok_or_else(|| KeyError::Damaged(self.file_name()))?;

        let count = self.levels[level] - number * BLOCK_ENTRIES as u64;
        let entries = words.as_chunks::<4>().0.iter().take(count as usize).map(|words| {
            let [high, low, offset, version] = words.map(u64::from_be_bytes);
            Entry { key: KeyHash([high, low]), offset: Offset(offset.cast_signed()), version }
        });
        Ok(entries.collect())
    }

    /// The number and the entries of the last leaf that begins before the key's `offset`, or else
    /// of the first leaf. The run must have entries.
    fn leaf_before(&self, key: KeyHash, offset: Offset) -> Result<(u64, Vec<Entry>), KeyError> {
        let child = |firsts: &[Entry]| {
            firsts.partition_point(|it| (it.key, it.offset) < (key, offset)).saturating_sub(1)
                as u64
        };
        let mut number = 0;
        if let Some(top) = resident_level(&self.levels) {
            number = child(&self.resident);
            for level in (1..top).rev() {
                number = number * BLOCK_ENTRIES as u64 + child(&self.block(level, number)?);
            }
        }
        Ok((number, self.block(0, number)?))
    }

    /// The key's last entry that is `wanted`.
    pub(super) fn last(
        &self,
        key: KeyHash,
        wanted: &dyn Fn(&Entry) -> bool,
    ) -> Result<Option<Entry>, KeyError> {
        if self.entries == 0 {
            return Ok(None);
        }
        let (mut number, mut leaf) = self.leaf_before(key, Offset(i64::MAX))?;
        loop {
            let found = leaf.iter().rfind(|it| it.key == key && wanted(it));
            if found.is_some() || number == 0 || leaf[0].key != key {
                return Ok(found.copied());
            }
            number -= 1;
            leaf = self.block(0, number)?;
        }
    }

    /// The key's first `limit` entries at or after `from`.
    pub(super) fn entries(
        &self,
        key: KeyHash,
        from: Offset,
        limit: usize,
    ) -> Result<Vec<Entry>, KeyError> {
        let mut found = Vec::new();
        if self.entries == 0 || from >= self.coverage.to.offset {
            return Ok(found);
        }
        let (mut number, mut leaf) = self.leaf_before(key, from)?;
        loop {
            let wanted = leaf.iter().filter(|it| it.key == key && it.offset >= from);
            found.extend(wanted.take(limit - found.len()));
            number += 1;
            let is_past = leaf.last().is_some_and(|last| last.key > key);
            if is_past || found.len() == limit || number == self.leaf_count() {
                return Ok(found);
            }
            leaf = self.block(0, number)?;
        }
    }
}

/// Writes a run from entries in ascending order.
pub(super) struct RunWriter {
    file: Arc<dyn DiskFile>,
    pub(super) coverage: Coverage,
    entries: u64,
    /// The bytes that are in the file.
    written: u64,
    buffer: Vec<u8>,
    /// The entries of the unfinished block.
    block: Vec<Entry>,
    /// The first entries of the current level's blocks.
    firsts: Vec<Entry>,
}

impl RunWriter {
    /// Creates the run's file in `dir`, in place of any file with its name.
    pub(super) fn create(disk: &dyn Disk, dir: &str, coverage: Coverage) -> Result<Self, LogError> {
        let path = format!("{dir}/{}", coverage.file_name());
        if disk.exists(&path).map_err(LogError::io(&path))? {
            disk.remove_file(&path).map_err(LogError::io(&path))?;
        }
        let file = disk.open(&path, OpenMode::CreateNew).map_err(LogError::io(&path))?;
        let (buffer, block, firsts) = Default::default();
        Ok(Self { file, coverage, entries: 0, written: 0, buffer, block, firsts })
    }

    pub(super) fn push(&mut self, entry: Entry) -> Result<(), LogError> {
        self.entries += 1;
        self.push_to_level(entry)
    }

    fn push_to_level(&mut self, entry: Entry) -> Result<(), LogError> {
        self.block.push(entry);
        if self.block.len() == BLOCK_ENTRIES {
            self.end_block();
        }
        if self.buffer.len() >= WRITE_BYTES { self.write() } else { Ok(()) }
    }

    fn end_block(&mut self) {
        let Some(first) = self.block.first() else { return };
        self.firsts.push(*first);
        let start = self.buffer.len();
        for Entry { key: KeyHash([high, low]), offset, version } in self.block.drain(..) {
            for word in [high, low, offset.0.cast_unsigned(), version] {
                self.buffer.extend_from_slice(&word.to_be_bytes());
            }
        }
        self.buffer.resize(start + BLOCK_BYTES - CRC_BYTES, 0);
        seal(&mut self.buffer, start);
    }

    fn failed(&self, source: std::io::Error) -> LogError {
        LogError::Io { path: self.coverage.file_name(), source }
    }

    fn write(&mut self) -> Result<(), LogError> {
        self.file.write_at(&self.buffer, self.written).map_err(|it| self.failed(it))?;
        self.written += self.buffer.len() as u64;
        self.buffer.clear();
        Ok(())
    }

    /// Makes what has been pushed so far durable, apart from an unfinished block.
    pub(super) fn sync(&mut self) -> Result<(), LogError> {
        self.write()?;
        self.file.sync_data().map_err(|it| self.failed(it))
    }

    /// Completes the file durably.
    pub(super) fn finish(mut self) -> Result<Run, LogError> {
        self.end_block();
        let mut resident = Vec::new();
        while self.firsts.len() > 1 {
            if resident.is_empty() && self.firsts.len() as u64 <= RESIDENT_ENTRIES {
                resident.clone_from(&self.firsts);
            }
            for first in std::mem::take(&mut self.firsts) {
                self.push_to_level(first)?;
            }
            self.end_block();
        }
        // The footer must not outlive a power loss without the blocks.
        self.sync()?;

        let Coverage { from, to, replay_from, partition_count, thinned_to } = self.coverage;
        let fields: [i64; FOOTER_FIELDS] = [
            FORMAT,
            self.entries.cast_signed(),
            from.0,
            to.offset.0,
            to.epoch.0.into(),
            replay_from.0,
            partition_count.into(),
            thinned_to.0,
        ];
        self.buffer.extend(fields.into_iter().flat_map(i64::to_be_bytes));
        seal(&mut self.buffer, 0);
        self.sync()?;

        let Self { file, coverage, entries, .. } = self;
        Ok(Run { file, coverage, entries, levels: levels_for(entries), resident })
    }
}
