//! Spills a table's rows to a temporary file as sorted runs, and merges the runs when reading them
//! back.
//!
//! Each sorted run in the spill file is a sequence of blocks: an eight-byte length followed by
//! complete versions. The merge keeps one block per run in memory.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::collections::binary_heap::PeekMut;
use std::ops::Range;

use super::Memory;
use super::version::Version;
use crate::error::{Error, Result};
use crate::host::{Host, SpillFile};

const MAX_BLOCK_BYTES: usize = 64 << 10;
/// The number of sorted runs that must be mergeable within the query's memory limit. It determines
/// the block size of the spill file.
const MIN_RUNS: usize = 1_024;

struct SortedRun {
    /// The byte range of this sorted run in the spill file that has not been read yet.
    remaining: Range<u64>,
    block: Vec<u8>,
    /// The position of the run's first version in `block`.
    position: usize,
}

impl SortedRun {
    /// The run's first version, unless it has ended.
    #[inline(always)]
    fn first(&mut self, file: &mut dyn SpillFile) -> Result<Option<Version<'_>>> {
        if self.position == self.block.len() {
            if self.remaining.is_empty() {
                return Ok(None);
            }
            self.read_block(file)?;
        }
        Ok(Some(Version::first_of(&self.block[self.position..])))
    }

    fn read_block(&mut self, file: &mut dyn SpillFile) -> Result<()> {
        let mut length = [0; 8];
        file.read_at(self.remaining.start, &mut length).map_err(failed)?;
        let start = self.remaining.start + length.len() as u64;

        self.block.resize(u64::from_be_bytes(length) as usize, 0);
        file.read_at(start, &mut self.block).map_err(failed)?;
        self.remaining.start = start + self.block.len() as u64;
        self.position = 0;
        Ok(())
    }
}

pub(super) struct Spill {
    file: Box<dyn SpillFile>,
    length: u64,
    runs: Vec<SortedRun>,
    /// The merge heap: the next key of each sorted run in the spill file, with the run's index. For
    /// equal keys, the newest run comes first.
    heads: BinaryHeap<(Reverse<Vec<u8>>, usize)>,
    /// The key that the merge returned last. Earlier runs can still have it.
    last_key: Vec<u8>,
    memory: Memory,
    /// The memory reserved for merging, in bytes: enough for the largest block of each sorted run.
    reserved_bytes: usize,
}

fn failed(cause: std::io::Error) -> Error {
    headwater_columns::Error::Spill(cause).into()
}

impl Spill {
    pub fn new(host: &dyn Host, memory: Memory) -> Result<Spill> {
        let file = host.spill_file().map_err(failed)?;
        Ok(Spill {
            file,
            length: 0,
            runs: Vec::new(),
            heads: BinaryHeap::new(),
            last_key: Vec::new(),
            memory,
            reserved_bytes: 0,
        })
    }

    /// Writes rows to the spill file as a sorted run. They supersede rows with the same keys in
    /// earlier runs.
    pub fn write_run<'a>(
        &mut self,
        mut rows: impl ExactSizeIterator<Item = Version<'a>>,
    ) -> Result<()> {
        let block_bytes = MAX_BLOCK_BYTES.min(self.memory.max / MIN_RUNS);
        let start = self.length;
        let mut largest = 0;
        let mut block = Vec::new();
        while let Some(version) = rows.next() {
            block.extend_from_slice(version.0);
            if block.len() >= block_bytes || rows.len() == 0 {
                for bytes in [&(block.len() as u64).to_be_bytes()[..], &block] {
                    self.file.append(bytes).map_err(failed)?;
                    self.length += bytes.len() as u64;
                }
                largest = largest.max(block.len());
                block.clear();
            }
        }
        self.reserved_bytes += largest;
        self.memory.add(largest)?;

        let block = Vec::with_capacity(largest);
        let mut run = SortedRun { remaining: start..self.length, block, position: 0 };
        if let Some(first) = run.first(&mut *self.file)? {
            self.heads.push((Reverse(first.key().to_vec()), self.runs.len()));
            self.runs.push(run);
        }
        Ok(())
    }

    /// Visits the latest version of the next key. Returns false if no key is left.
    pub fn pop_first(&mut self, mut visit: impl FnMut(Version<'_>) -> Result<()>) -> Result<bool> {
        while let Some(mut head) = self.heads.peek_mut() {
            let (Reverse(key), index) = &mut *head;
            let run = &mut self.runs[*index];
            let version = Version::first_of(&run.block[run.position..]);
            let is_latest = *key != self.last_key;
            if is_latest {
                visit(version)?;
                std::mem::swap(key, &mut self.last_key);
            }

            run.position += version.0.len();
            match run.first(&mut *self.file)? {
                Some(next) => {
                    key.clear();
                    key.extend_from_slice(next.key());
                }
                None => _ = PeekMut::pop(head),
            }
            if is_latest {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

impl Drop for Spill {
    fn drop(&mut self) {
        self.memory.release(self.reserved_bytes);
    }
}
