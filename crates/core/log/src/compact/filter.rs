//! Decides which records of a batch compaction retains (`Cleaner.cleanInto`,
//! `MemoryRecords.filterTo`).
//!
//! | batch                                             | if no record remains  |
//! | holds the last record of a producer               | kept, empty           |
//! | the last one of the cleanable range               | kept, empty           |
//! | an accepted loss, while a replica is out of sync  | kept, empty           |
//! | all others                                        | dropped               |
//!
//! Records of aborted transactions are dropped. Other records are retained if they are the latest
//! for their key or are beyond the offset map's range. A tombstone, or the marker of a transaction
//! with no remaining records, gets a delete horizon when first seen. The horizon is written into
//! its batch, and only a compaction at or after that time drops it (KIP-534). An unlimited
//! `delete.retention.ms` neither sets nor applies horizons, so that it can be lowered again. The
//! [marks of keys](Mark) are always retained.

use headwater_base::Offset;
use headwater_key_marks::Mark;
use headwater_records::{
    BatchBuilder, BatchOptions, BatchView, Header, Record, RecordsError, Scratch, empty_batch,
};

use super::LastRecords;
use super::offset_map::OffsetMap;
use crate::damage::is_accepted_loss;

/// Maximum uncompressed size of one batch's records, in bytes.
pub(super) const RECORDS_LIMIT: usize = 256 << 20;

/// The filter parameters of one compaction round.
pub(super) struct Rules<'a> {
    pub(super) map: &'a OffsetMap,
    pub(super) now_ms: i64,
    pub(super) delete_retention_ms: i64,
    /// Tombstones and markers from this offset on are retained after their delete horizon too.
    pub(super) keeps_tombstones_from: Offset,
    pub(super) keeps_accepted_losses: bool,
    /// The exclusive end of the cleanable range.
    pub(super) first_uncleanable: Offset,
    pub(super) producers: &'a LastRecords,
}

/// Buffers that are reused for each batch.
#[derive(Default)]
pub(super) struct Workspace {
    pub(super) scratch: Scratch,
    pub(super) space: Vec<u8>,
}

/// Record counts of a batch before and after filtering.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Counts {
    pub(super) read: u64,
    pub(super) retained: u64,
    /// Records without key, which a compacted topic cannot keep.
    pub(super) invalid: u64,
    /// Tombstones and markers that were dropped because of their delete horizon.
    pub(super) expired: u64,
}

/// Whether the batch must be retained to preserve its producer's state.
pub(super) fn is_last_of_producer(producers: &LastRecords, batch: &BatchView<'_>) -> bool {
    let last = producers.get(&batch.producer_id).filter(|_| batch.has_producer_id());
    last.is_some_and(|last| match last.last_data_offset {
        Some(offset) => batch.last_offset() == offset,
        None => batch.is_control() && batch.producer_epoch == last.epoch,
    })
}

/// The records of a batch, whose offsets must increase and be the batch's.
pub(super) fn checked_records<'a>(
    batch: &BatchView<'a>,
    scratch: &mut Scratch,
    space: &'a mut Vec<u8>,
) -> Result<Vec<Record<'a>>, RecordsError> {
    let mut before = -1;
    let check = |(record, index): (Result<Record<'a>, RecordsError>, i32)| {
        let record = record?;
        let delta = record.offset - batch.base_offset;
        if delta <= std::mem::replace(&mut before, delta) || delta > batch.last_offset_delta.into()
        {
            return Err(RecordsError::Malformed {
                index,
                what: "an offset that is not the batch's",
            });
        }
        Ok(record)
    };
    batch.records(scratch, space, RECORDS_LIMIT)?.zip(0..).map(check).collect()
}

/// Builds a batch again with some of its records. It keeps its range of offsets, unless it has none.
pub(super) fn with_records(
    batch: &BatchView<'_>,
    options: BatchOptions,
    records: &[Record<'_>],
) -> Vec<u8> {
    let mut builder = BatchBuilder::new(options);
    let mut headers: Vec<Header<'_>> = Vec::new();
    for record in records {
        headers.clear();
        headers.extend(record.headers());
        let delta = (record.offset - batch.base_offset) as i32;
        builder.append_at(delta, record.timestamp, record.key, record.value, &headers);
    }
    builder.end_at(batch.last_offset_delta);
    builder.build()
}

impl Rules<'_> {
    fn expires_tombstones(&self) -> bool {
        self.delete_retention_ms < i64::MAX
    }

    /// Whether the batch's tombstones or its marker may be dropped.
    fn is_expired(&self, batch: &BatchView<'_>) -> bool {
        batch.delete_horizon_ms().is_some_and(|horizon_ms| horizon_ms <= self.now_ms)
            && batch.last_offset() < self.keeps_tombstones_from
            && self.expires_tombstones()
    }

    fn keeps(&self, batch: &BatchView<'_>, record: &Record<'_>, counts: &mut Counts) -> bool {
        if batch.is_control()
            || record.offset > self.map.latest_offset()
            || Mark::of(record).is_some()
        {
            return true;
        }
        let Some(key) = record.key else {
            counts.invalid += 1;
            return false;
        };
        let is_last = self.map.get(key).is_none_or(|last| record.offset >= last);
        let expires = is_last && record.value.is_none() && self.is_expired(batch);
        counts.expired += u64::from(expires);
        is_last && !expires
    }

    /// Appends the retained part of the batch to `out`. `decided` means that the batch belongs to
    /// an aborted transaction, or is the marker of a transaction with no remaining records.
    pub(super) fn filter(
        &self,
        batch: &BatchView<'_>,
        decided: bool,
        workspace: &mut Workspace,
        out: &mut Vec<u8>,
    ) -> Result<Counts, RecordsError> {
        let discard = if batch.is_control() { decided && self.is_expired(batch) } else { decided };
        let keep_empty = is_last_of_producer(self.producers, batch)
            || batch.next_offset() == self.first_uncleanable
            || (self.keeps_accepted_losses && is_accepted_loss(batch.header()));

        let mut counts = Counts::default();
        if discard {
            counts.expired = u64::from(batch.is_control());
            if keep_empty {
                counts.read = batch.record_count.max(0) as u64;
                out.extend(empty_batch(batch.header()));
            }
            return Ok(counts);
        }

        let Workspace { scratch, space } = workspace;
        let mut records = checked_records(batch, scratch, space)?;
        counts.read = records.len() as u64;
        records.retain(|record| self.keeps(batch, record, &mut counts));
        counts.retained = records.len() as u64;
        if counts.retained == 0 {
            if keep_empty {
                out.extend(empty_batch(batch.header()));
            }
            return Ok(counts);
        }

        let marks = records.iter().any(|it| it.value.is_none()) || (batch.is_control() && decided);
        let mut options = BatchOptions::of(batch.header());
        if marks && self.expires_tombstones() && options.delete_horizon_ms.is_none() {
            options.delete_horizon_ms = Some(self.now_ms.saturating_add(self.delete_retention_ms));
        } else if counts.retained == counts.read {
            out.extend_from_slice(batch.bytes());
            return Ok(counts);
        }

        out.extend(with_records(batch, options, &records));
        Ok(counts)
    }
}
