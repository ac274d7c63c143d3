//! Turns a compaction into an erasure, which rewrites only the segments that may have erased
//! records, and removes nothing else.
//!
//! | batch                                 | if no record remains                         |
//! | holds the last record of a producer   | kept, empty                                  |
//! | the first one of a leader epoch       | kept, empty, so that followers see the epoch |
//! | all others                            | dropped                                      |

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use headwater_base::{Offset, planted};
use headwater_records::{BatchView, RecordsError, Scratch, empty_batch};

use super::filter::{Counts, is_last_of_producer};
use super::groups::group;
use super::{Erased, LastRecords};
use crate::epochs::LeaderEpochs;
use crate::error::LogError;
use crate::log::Log;
use crate::segment::Segment;

/// An erasure closes the active segment early. So that such segments do not pile up, it merges
/// those that it rewrites with their neighbours, up to this size.
const MERGED_BYTES: u64 = 16 << 20;

/// The work of one erasure.
#[derive(Clone, Debug)]
pub struct Erasure {
    /// The records to remove.
    pub erased: Arc<Erased>,
    /// An offset in each segment that is known to have some of them.
    pub known: BTreeSet<Offset>,
    /// The segments that begin below this offset may have some as well.
    pub searched_to: Offset,
}

impl Erasure {
    fn affects(&self, base: Offset, end: Offset) -> bool {
        base < self.searched_to.min(self.erased.last_offset() + 1)
            || self.known.range(base..end).next().is_some()
    }

    /// Rolls the active segment if it may have erased records. Returns the offset after the last
    /// segment that may.
    ///
    /// # Errors
    /// I/O errors.
    pub fn close_segments(&self, log: &mut Log, now_ms: i64) -> Result<Offset, LogError> {
        let log_end = log.log_end_offset();
        let ends = log.segment_bases().skip(1).chain([log_end]);
        let ranges = log.segment_bases().zip(ends);
        let end = ranges.filter(|(base, end)| self.affects(*base, *end)).last().map(|it| it.1);
        if end == Some(log_end) {
            planted!(
                log.config().planted,
                ErasureSkipsActiveSegment,
                return Ok(log.segment_bases().last().unwrap_or(Offset::ZERO))
            );
            log.roll(now_ms)?;
        }
        Ok(end.unwrap_or(Offset::ZERO))
    }

    /// The groups to rewrite among closed `segments`, the last of which ends at `end`. None is merged
    /// beyond `segment_bytes`.
    pub(super) fn groups(
        &self,
        segments: &[Arc<Segment>],
        (segment_bytes, index_bytes): (u64, u64),
        end: Offset,
    ) -> Result<VecDeque<Vec<Arc<Segment>>>, LogError> {
        let groups = group(segments, segment_bytes.min(MERGED_BYTES), index_bytes, end)?;
        let ends = Vec::from_iter(groups.iter().skip(1).map(|it| it[0].base()).chain([end]));
        let affected =
            groups.into_iter().zip(ends).filter(|(it, end)| self.affects(it[0].base(), *end));
        Ok(affected.map(|(group, _)| group).collect())
    }

    /// Appends what remains of the batch to `out`.
    pub(super) fn filter(
        &self,
        batch: &BatchView<'_>,
        (producers, epochs): (&LastRecords, &LeaderEpochs),
        scratch: &mut Scratch,
        out: &mut Vec<u8>,
    ) -> Result<Counts, RecordsError> {
        let read = batch.record_count.max(0) as u64;
        let Some(stripped) = self.erased.strip(batch, scratch)? else {
            out.extend_from_slice(batch.bytes());
            return Ok(Counts { read, retained: read, ..Counts::default() });
        };

        let retained = BatchView::parse(&stripped).map_or(0, |it| it.record_count as u64);
        let begins_epoch =
            epochs.epoch_for_offset(batch.base_offset + -1) != Some(batch.leader_epoch);
        if retained == 0 && (begins_epoch || is_last_of_producer(producers, batch)) {
            out.extend(empty_batch(batch.header()));
        }
        out.extend(stripped);
        Ok(Counts { read, retained, ..Counts::default() })
    }
}
