//! The lowest and highest timestamp in each block of a segment's offsets.
//!
//! A batch's header has no lowest timestamp, so a block's records are read when a search first
//! reaches it. The result stays in memory until the segment changes otherwise than by an append.
//! Appends and files know nothing of it.

use std::collections::BTreeMap;
use std::ops::{ControlFlow, Range, RangeInclusive};
use std::sync::{Arc, Mutex};

use headwater_base::Offset;
use headwater_records::{BatchView, Scratch};

use super::Segment;
use super::scan::{HeaderScan, check_offsets};
use super::timestamps::RECORDS_LIMIT;
use crate::damage::is_accepted_loss;
use crate::disk::ReadMode;
use crate::error::LogError;
use crate::lock::lock;
use crate::names::FileKind;

/// A segment has a block for about this many bytes, up to about `MAX_BLOCKS`.
const BLOCK_BYTES: u64 = 64 << 10;
const MAX_BLOCKS: u64 = 256;
const READ_BYTES: usize = 32 << 10;

/// How many bytes of records a search reads before it ends with a block that it has not examined.
const SEARCH_BYTES: u64 = 64 << 20;
/// How many it reads after its first match, because the reader may need only a few records.
const LOOK_AHEAD_BYTES: u64 = 4 << 20;
/// What a segment, the lookup of a block and a known block count against those limits.
const SEGMENT_COST: u64 = 4 << 10;
const LOOKUP_COST: u64 = 4 << 10;
const BLOCK_COST: u64 = 64;
/// A smaller gap between two matches costs a reader less than another search and fetch.
const MIN_GAP_BYTES: u64 = 1 << 20;

#[derive(Clone, Copy)]
struct Bounds {
    lowest: i64,
    highest: i64,
}

impl Bounds {
    const EMPTY: Bounds = Bounds { lowest: i64::MAX, highest: i64::MIN };
    /// For batches that cannot be read. A reader must reach them, to report that.
    const UNKNOWN: Bounds = Bounds { lowest: i64::MIN, highest: i64::MAX };

    fn with(self, other: Bounds) -> Bounds {
        Bounds { lowest: self.lowest.min(other.lowest), highest: self.highest.max(other.highest) }
    }
}

#[derive(Clone, Copy)]
struct Block {
    /// Those of all batches that have one of the block's offsets.
    bounds: Bounds,
    /// The segment's size, if its batches end within the block, so that an append outdates this.
    open_at: Option<u64>,
}

pub(super) struct TimeBounds {
    /// The number of offsets in a block.
    width: i64,
    blocks: Mutex<BTreeMap<i64, Block>>,
}

/// The state of a search for the next offsets that can have a record of a time range.
pub(crate) struct RangeSearch {
    times: RangeInclusive<i64>,
    is_backward: bool,
    pub(crate) found: Option<Range<Offset>>,
    /// The estimated size of the records that have been passed since the last match.
    gap_bytes: u64,
    bytes_left: u64,
}

impl RangeSearch {
    pub(crate) fn new(times: RangeInclusive<i64>, is_backward: bool) -> Self {
        Self { times, is_backward, found: None, gap_bytes: 0, bytes_left: SEARCH_BYTES }
    }

    /// The indexes in the direction of the search.
    pub(crate) fn order(&self, indexes: Range<i64>) -> impl Iterator<Item = i64> + use<> {
        let (is_backward, sum) = (self.is_backward, indexes.start + indexes.end - 1);
        indexes.map(move |index| if is_backward { sum - index } else { index })
    }

    /// Adds the next offsets, which can have a record of the time range.
    pub(crate) fn include(&mut self, offsets: Range<Offset>) {
        if offsets.is_empty() {
            return;
        }

        let found = self.found.get_or_insert(offsets.clone());
        *found = found.start.min(offsets.start)..found.end.max(offsets.end);
        self.gap_bytes = 0;
        self.bytes_left = self.bytes_left.min(LOOK_AHEAD_BYTES);
    }

    fn pass(&mut self, bytes: u64) -> ControlFlow<()> {
        self.gap_bytes += bytes;
        match self.found {
            Some(_) if self.gap_bytes >= MIN_GAP_BYTES => ControlFlow::Break(()),
            _ => ControlFlow::Continue(()),
        }
    }

    fn spend(&mut self, bytes: u64) {
        self.bytes_left = self.bytes_left.saturating_sub(bytes);
    }

    /// Ends the search before `next` if it has read enough.
    fn check_limit(&mut self, next: &Range<Offset>) -> ControlFlow<()> {
        if self.bytes_left > 0 {
            return ControlFlow::Continue(());
        }
        self.found.get_or_insert(next.clone());
        ControlFlow::Break(())
    }
}

/// Reads the timestamps of one segment's batches.
#[derive(Default)]
struct BatchReader {
    /// By position, the batches that belong to several blocks.
    shared: BTreeMap<u64, Bounds>,
    scratch: Scratch,
    space: Vec<u8>,
}

impl BatchReader {
    /// The bounds of a batch's records, and their decompressed size.
    fn read(&mut self, bytes: &[u8]) -> Option<(Bounds, usize)> {
        let batch = BatchView::parse(bytes).ok().filter(|it| !is_accepted_loss(it))?;
        batch.verify_crc().ok()?;

        let (mut bounds, mut size) = (Bounds::EMPTY, 0);
        if !batch.is_control() {
            for record in batch.records(&mut self.scratch, &mut self.space, RECORDS_LIMIT).ok()? {
                let record = record.ok()?;
                bounds =
                    bounds.with(Bounds { lowest: record.timestamp, highest: record.timestamp });
                size += [record.key, record.value]
                    .into_iter()
                    .flatten()
                    .map(<[u8]>::len)
                    .sum::<usize>();
            }
        }
        Some((bounds, size))
    }
}

impl Segment {
    /// Continues a search with `offsets`, which are within this segment. `end` is where it ends.
    pub(crate) fn search_times(
        &self,
        search: &mut RangeSearch,
        offsets: Range<Offset>,
        end: Offset,
    ) -> Result<ControlFlow<()>, LogError> {
        search.spend(SEGMENT_COST);
        if !self.damage().is_empty() {
            search.include(offsets);
            return Ok(ControlFlow::Continue(()));
        }

        let span = (end - self.base).unsigned_abs();
        let (known, size) = self.time_bounds(span)?;
        let bytes_of = |offsets: &Range<Offset>| {
            size.saturating_mul((offsets.end - offsets.start).unsigned_abs()) / span
        };

        let (first, last) = (*search.times.start(), *search.times.end());
        if search.bytes_left > 0 && self.max_timestamp()?.timestamp < first {
            return Ok(search.pass(bytes_of(&offsets)));
        }

        let mut reader = BatchReader::default();
        let index_of = |offset: Offset| (offset - self.base) / known.width;
        for index in search.order(index_of(offsets.start)..index_of(offsets.end + -1) + 1) {
            let whole = self.base + index * known.width..self.base + (index + 1) * known.width;
            let part = whole.start.max(offsets.start)..whole.end.min(offsets.end);
            if search.check_limit(&part).is_break() {
                return Ok(ControlFlow::Break(()));
            }

            search.spend(BLOCK_COST);
            let stored = lock(&known.blocks, self.disk.as_ref()).get(&index).copied();
            let block = match stored.filter(|it| it.open_at.is_none_or(|at| at == size)) {
                Some(block) => block,
                None => {
                    let block = self.read_block(whole, size, &mut reader, search)?;
                    lock(&known.blocks, self.disk.as_ref()).insert(index, block);
                    block
                }
            };

            if block.bounds.lowest.max(first) <= block.bounds.highest.min(last) {
                search.include(part);
            } else if search.pass(bytes_of(&part)).is_break() {
                return Ok(ControlFlow::Break(()));
            }
        }
        Ok(ControlFlow::Continue(()))
    }

    /// The known blocks and the segment's size. `span` is the number of its offsets.
    fn time_bounds(&self, span: u64) -> Result<(Arc<TimeBounds>, u64), LogError> {
        let mut state = self.lock();
        let size = self.valid_size(&mut state)?;
        let width = span.div_ceil((size / BLOCK_BYTES).clamp(1, MAX_BLOCKS)).cast_signed();

        // The blocks of a growing segment are replaced by wider ones.
        state.time_bounds.take_if(|known| known.width < width / 2);
        let new = || Arc::new(TimeBounds { width, blocks: Mutex::default() });
        Ok((Arc::clone(state.time_bounds.get_or_insert_with(new)), size))
    }

    fn read_block(
        &self,
        offsets: Range<Offset>,
        size: u64,
        reader: &mut BatchReader,
        search: &mut RangeSearch,
    ) -> Result<Block, LogError> {
        search.spend(LOOKUP_COST);
        let first = self.locate(offsets.start, size, ReadMode::MayWait)?;
        let position = first.map_or(size, |it| it.position);
        let mut scan = HeaderScan::new(self.file()?, position, size, READ_BYTES);

        let (mut bounds, mut expected) = (Bounds::EMPTY, self.base);
        while let Some(next) = scan.next().map_err(self.failed(FileKind::Log))? {
            // No CRC covers a base offset, so the header after the block is checked too.
            let Some(batch) = next.ok().filter(|it| check_offsets(&it.header, expected).is_ok())
            else {
                return Ok(Block { bounds: Bounds::UNKNOWN, open_at: None });
            };
            if expected >= offsets.end {
                break;
            }
            expected = batch.header.next_offset();

            if let Some(known) = reader.shared.get(&batch.position) {
                bounds = bounds.with(*known);
                continue;
            }
            let bytes = scan.batch(&batch).map_err(self.failed(FileKind::Log))?;
            let (own, decompressed) = reader.read(bytes).unwrap_or((Bounds::UNKNOWN, 0));
            search.spend(decompressed.max(bytes.len()) as u64);
            bounds = bounds.with(own);
            if batch.header.base_offset < offsets.start || expected > offsets.end {
                reader.shared.insert(batch.position, own);
            }
        }
        Ok(Block { bounds, open_at: (expected < offsets.end).then_some(size) })
    }
}
