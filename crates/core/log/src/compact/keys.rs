//! The first compaction pass: builds the offset map from the keys of the dirty range
//! (`Cleaner.buildOffsetMap`).

use std::ops::Range;
use std::sync::Arc;

use headwater_base::Offset;
use headwater_records::control::ControlType;
use headwater_records::{BatchView, RecordsError, Scratch};

use super::filter::{RECORDS_LIMIT, Workspace};
use super::offset_map::OffsetMap;
use super::transactions::CleanedTransactions;
use super::{Cleanable, LogView};
use crate::disk::ReadMode;
use crate::epochs::LeaderEpochs;
use crate::error::LogError;
use crate::segment::Segment;
use crate::segment::scan::HeaderScan;
use crate::segment::verify::{Bounds, Verifier};

/// The control type of a control batch's first record. The outer `None` means that the batch is
/// empty.
#[allow(clippy::option_option)]
pub(super) fn control_kind(
    batch: &BatchView<'_>,
    workspace: &mut Workspace,
) -> Result<Option<Option<ControlType>>, RecordsError> {
    let Workspace { scratch, space } = workspace;
    let Some(record) = batch.records(scratch, space, RECORDS_LIMIT)?.next() else {
        return Ok(None);
    };
    Ok(Some(record?.key.and_then(ControlType::from_key)))
}

/// A resumable scan over the batches of one segment.
pub(super) struct Walk {
    pub(super) segment: Arc<Segment>,
    /// Verifies each batch, so that compaction neither treats a corrupt offset as the latest for
    /// its key nor hides the corruption among new offset gaps.
    verifier: Verifier,
}

impl Walk {
    /// Starts a scan of the batches in `offsets`, a range that ends at the next segment's base
    /// offset.
    pub(super) fn new(
        segment: &Arc<Segment>,
        offsets: Range<Offset>,
        epochs: &LeaderEpochs,
        chunk: usize,
    ) -> Result<Walk, LogError> {
        let from = offsets.start;
        let size = segment.size()?;
        let start = match from <= segment.base() {
            true => 0,
            false => segment
                .locate(from, size, ReadMode::MayWait)?
                .map_or(size, |located| located.position),
        };
        let scan = HeaderScan::new(segment.batches_file()?, start, size, chunk);
        let bounds = Bounds { size, end_offset: offsets.end, epochs: epochs.clone() };
        Ok(Walk {
            segment: segment.clone(),
            verifier: Verifier::new(scan, segment.base(), bounds, Vec::new()),
        })
    }

    /// Passes whole batches to `see` until about `bytes` are read, `see` returns false, or the
    /// segment ends. Returns the number of bytes read, or `None` when the scan is finished.
    pub(super) fn advance(
        &mut self,
        bytes: u64,
        see: &mut dyn FnMut(&BatchView<'_>) -> Result<bool, RecordsError>,
    ) -> Result<Option<u64>, LogError> {
        let from = self.verifier.position();
        loop {
            let before = self.verifier.position();
            let damaged = |offset: Offset, found: String| {
                self.segment.damaged(before, offset, "a batch that can be read", found)
            };
            let next =
                self.verifier.next(true).map_err(|source| self.segment.read_failed(source))?;
            let located = match next {
                None => return Ok((before > from).then_some(before - from)),
                Some(found) => found.map_err(|fault| damaged(fault.offset, fault.cause))?,
            };

            let base = located.header.base_offset;
            let bytes_of =
                self.verifier.batch(&located).map_err(|source| self.segment.read_failed(source))?;
            let batch =
                BatchView::parse(bytes_of).map_err(|error| damaged(base, error.to_string()))?;
            let renewed =
                convert_legacy_batch(&batch).map_err(|error| damaged(base, error.to_string()))?;
            let batch =
                renewed.as_deref().map_or(Ok(batch), BatchView::parse).expect("was just built");

            let wanted = see(&batch).map_err(|error| damaged(base, error.to_string()))?;
            let read = self.verifier.position() - from;
            if !wanted || read >= bytes {
                return Ok(Some(read));
            }
        }
    }
}

/// Converts a batch in a legacy message format to v2, as Apache Kafka does during compaction. Its
/// tombstones get a normal delete horizon; Kafka uses the age of the segment file instead, and may
/// drop them immediately.
pub(super) fn convert_legacy_batch(batch: &BatchView<'_>) -> Result<Option<Vec<u8>>, RecordsError> {
    let is_old = batch.magic != 2;
    is_old.then(|| batch.to_current_format(&mut Scratch::new(), RECORDS_LIMIT)).transpose()
}

/// The progress of the pass that builds the offset map.
pub(super) struct KeyPass {
    /// The dirty segments, each with the offset at which the next one begins.
    segments: Vec<(Arc<Segment>, Offset)>,
    at: usize,
    walk: Option<Walk>,
    epochs: LeaderEpochs,
    transactions: CleanedTransactions,
    first_dirty: Offset,
    full: bool,
}

impl KeyPass {
    pub(super) fn new(
        segments: &[Arc<Segment>],
        range: &Cleanable,
        epochs: &LeaderEpochs,
        view: &dyn LogView,
    ) -> Result<KeyPass, LogError> {
        let (start, end) = (range.first_dirty, range.first_uncleanable);
        let first = segments.partition_point(|segment| segment.base() <= start).saturating_sub(1);
        let last = segments.partition_point(|segment| segment.base() < end).max(first);
        let next_base =
            |index: usize| if index + 1 < last { segments[index + 1].base() } else { end };
        let dirty =
            (first..last).map(|index| (segments[index].clone(), next_base(index))).collect();
        let mut transactions = CleanedTransactions::default();
        transactions.add(view.aborted_transactions(start, end)?);
        Ok(KeyPass {
            segments: dirty,
            at: 0,
            walk: None,
            epochs: epochs.clone(),
            transactions,
            first_dirty: start,
            full: false,
        })
    }

    /// Reads one chunk into the offset map. Returns `None` when the pass has finished.
    pub(super) fn step(
        &mut self,
        map: &mut OffsetMap,
        workspace: &mut Workspace,
        chunk: usize,
    ) -> Result<Option<u64>, LogError> {
        if self.full {
            return Ok(None);
        }

        let Some((segment, next_base)) = self.segments.get(self.at) else { return Ok(None) };
        let mut walk = match self.walk.take() {
            Some(walk) => walk,
            None => Walk::new(segment, self.first_dirty..*next_base, &self.epochs, chunk)?,
        };

        let transactions = &mut self.transactions;
        let first_dirty = self.first_dirty;
        let mut full = false;
        let read = walk.advance(chunk as u64, &mut |batch| {
            full = !add_keys_to_map(batch, first_dirty, transactions, map, workspace)?;
            Ok(!full)
        })?;
        self.full = full;

        match read {
            Some(bytes) => {
                self.walk = Some(walk);
                Ok(Some(bytes))
            }
            None => {
                // Advance the offset map to just before the next segment's base offset, because a
                // segment can end with an offset gap.
                map.set_latest_offset(*next_base + -1);
                self.at += 1;
                Ok(Some(0))
            }
        }
    }
}

/// Adds a batch's keys to the offset map. Returns false if the map filled up first.
fn add_keys_to_map(
    batch: &BatchView<'_>,
    first_dirty: Offset,
    transactions: &mut CleanedTransactions,
    map: &mut OffsetMap,
    workspace: &mut Workspace,
) -> Result<bool, RecordsError> {
    if batch.is_control() {
        let kind = control_kind(batch, workspace)?;
        transactions.on_control(batch.header(), kind);
    } else if !transactions.on_data(batch.header()) {
        let Workspace { scratch, space } = workspace;
        for record in batch.records(scratch, space, RECORDS_LIMIT)? {
            let record = record?;
            let Some(key) = record.key.filter(|_| record.offset >= first_dirty) else { continue };
            if !map.put(key, record.offset) {
                return Ok(false);
            }
        }
    }
    if batch.last_offset() >= first_dirty {
        map.set_latest_offset(batch.last_offset());
    }
    Ok(true)
}
