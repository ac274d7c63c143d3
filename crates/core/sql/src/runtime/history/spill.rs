//! Spills a table's rows to a temporary file as sorted runs, and merges the runs when reading them
//! back.
//!
//! Each sorted run in the spill file is a sequence of blocks: an eight-byte length followed by
//! complete entries. The merge keeps one block per run in memory.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};
use std::ops::Range;

use headwater_schema::binary::avro::{write_bytes, write_long};
use headwater_topology::Window;

use super::Memory;
use crate::error::{Error, Result};
use crate::format::internal::{Input, max_size, write_list};
use crate::host::{Host, SpillFile};
use crate::runtime::decoder::Key;
use crate::value::Value;

const MAX_BLOCK_BYTES: usize = 64 << 10;
/// The number of sorted runs that must be mergeable within the query's memory limit. It determines
/// the block size of the spill file.
const MIN_RUNS: usize = 1_024;

/// One version of a table row, or its deletion.
#[derive(Default)]
pub(super) struct Version {
    /// The row in the internal format; empty for a deletion.
    pub row: Box<[u8]>,
    pub timestamp: i64,
}

impl Version {
    pub fn new(row: &[Value], timestamp: i64) -> Version {
        let mut bytes = Vec::with_capacity(max_size(row) + 2);
        write_list(row, &mut bytes);
        Version { row: bytes.into(), timestamp }
    }

    pub fn is_deletion(&self) -> bool {
        self.row.is_empty()
    }
}

#[derive(Default)]
struct SortedRun {
    /// The byte range of this sorted run in the spill file that has not been read yet.
    remaining: Range<u64>,
    block: Vec<u8>,
    /// The position of the next entry in `block`.
    position: usize,
    /// The row version of this sorted run's next entry. The entry's key is in [`Spill::heads`].
    head: Version,
}

pub(super) struct Spill {
    file: Box<dyn SpillFile>,
    length: u64,
    runs: Vec<SortedRun>,
    /// The merge heap: the next key of each sorted run in the spill file, with the run's index. For
    /// equal keys, the newest run comes first.
    heads: BinaryHeap<(Reverse<Key>, usize)>,
    memory: Memory,
    /// The memory reserved for merging, in bytes: enough for the largest block of each sorted run.
    reserved_bytes: usize,
}

fn failed(cause: impl std::error::Error + Send + Sync + 'static) -> Error {
    Error::unavailable(format!(
        "A table does not fit into the query's memory, and its temporary file failed: {cause}"
    ))
    .with_cause(cause)
}

fn write_entry((columns, window): &Key, version: &Version, out: &mut Vec<u8>) {
    write_list(columns, out);
    write_long(out, window.is_some().into());
    if let Some(Window { start, end }) = *window {
        write_long(out, start);
        write_long(out, end);
    }
    write_bytes(out, &version.row);
    write_long(out, version.timestamp);
}

fn read_entry(input: &mut Input<'_>) -> Result<(Key, Version)> {
    let columns = input.list(0).map_err(failed)?;
    let mut long = || input.long().map_err(failed);
    let window = if long()? == 0 { None } else { Some(Window { start: long()?, end: long()? }) };
    let row = input.bytes().map_err(failed)?.into();
    Ok(((columns, window), Version { row, timestamp: input.long().map_err(failed)? }))
}

impl Spill {
    pub fn new(host: &dyn Host, memory: Memory) -> Result<Spill> {
        let file = host.spill_file().map_err(failed)?;
        Ok(Spill {
            file,
            length: 0,
            runs: Vec::new(),
            heads: BinaryHeap::new(),
            memory,
            reserved_bytes: 0,
        })
    }

    /// Writes rows to the spill file as a sorted run. They supersede rows with the same keys in
    /// earlier runs.
    pub fn write_run(&mut self, rows: BTreeMap<Key, Version>) -> Result<()> {
        let block_bytes = MAX_BLOCK_BYTES.min(self.memory.max / MIN_RUNS);
        let start = self.length;
        let mut largest = 0;
        let mut block = Vec::new();
        let mut rows = rows.into_iter();
        while let Some((key, version)) = rows.next() {
            write_entry(&key, &version, &mut block);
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
        self.runs.push(SortedRun {
            remaining: start..self.length,
            block: Vec::with_capacity(largest),
            ..SortedRun::default()
        });
        self.read_head(self.runs.len() - 1)
    }

    /// Reads the next entry, if any, of the sorted run `index` in the spill file.
    fn read_head(&mut self, index: usize) -> Result<()> {
        let run = &mut self.runs[index];
        if run.position == run.block.len() {
            if run.remaining.is_empty() {
                return Ok(());
            }
            let mut length = [0; 8];
            self.file.read_at(run.remaining.start, &mut length).map_err(failed)?;
            let start = run.remaining.start + length.len() as u64;
            run.block.resize(u64::from_be_bytes(length) as usize, 0);
            self.file.read_at(start, &mut run.block).map_err(failed)?;
            run.remaining.start = start + run.block.len() as u64;
            run.position = 0;
        }
        let mut input = Input(&run.block[run.position..]);
        let (key, version) = read_entry(&mut input)?;
        run.position = run.block.len() - input.0.len();
        run.head = version;
        self.heads.push((Reverse(key), index));
        Ok(())
    }

    /// Removes the smallest key from all sorted runs that were spilled to disk, and returns that
    /// key's latest row version.
    pub fn pop_first(&mut self) -> Result<Option<Version>> {
        let Some((key, latest)) = self.heads.pop() else { return Ok(None) };
        while self.heads.peek().is_some_and(|(next, _)| *next == key)
            && let Some((_, earlier)) = self.heads.pop()
        {
            self.read_head(earlier)?;
        }
        let version = std::mem::take(&mut self.runs[latest].head);
        self.read_head(latest).map(|()| Some(version))
    }
}

impl Drop for Spill {
    fn drop(&mut self) {
        self.memory.release(self.reserved_bytes);
    }
}
