//! Which states of a table the records that were read can give.
//!
//! An offset without a record may be a version that compaction has removed in favour of a later
//! one. That one was stable when the gap was fetched. So the states between the gap and the last
//! record that was stable then may lack the version, and all later ones are exact. If compaction is
//! known not to have reached some record, only the states before that record are in doubt.

use std::cmp::Ordering;
use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use crate::run::Changes;

/// Older gaps count as if they spoiled all earlier states too.
const MAX_GAPS: usize = 256;

#[derive(Clone, Copy, Serialize, Deserialize)]
struct Gap {
    start: i64,
    /// Whether it is one offset after a record, as a transaction marker is.
    may_be_marker: bool,
    /// The last stable offset at the time of the fetch. Once that has been read, the end of the
    /// last record before it.
    end: i64,
}

/// How far a topic has been read.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Progress {
    /// The next offset to read.
    pub position: i64,
    /// The last position that was the last stable offset, and so between two transactions.
    pub stable_position: i64,
    /// The offset after the last record.
    records_end: i64,
    /// The end of the earliest state whose versions have been kept.
    pub kept_from: i64,
    gaps: VecDeque<Gap>,
}

impl Progress {
    pub fn starting_at(offset: i64) -> Progress {
        Progress {
            position: offset,
            stable_position: offset,
            records_end: -1,
            ..Progress::default()
        }
    }

    /// Notes the records of a fetch that has ended at `position`.
    pub fn advance(&mut self, changes: &Changes, position: i64, stable_end: i64) {
        let before = self.position;
        for &offset in &changes.offsets {
            match changes.uncompacted_from.map(|first| offset.cmp(&first)) {
                None | Some(Ordering::Less) => self.pass(offset, stable_end),
                Some(Ordering::Equal) => {
                    self.gaps.iter_mut().for_each(|gap| gap.end = gap.end.min(self.records_end));
                }
                Some(Ordering::Greater) => {}
            }
            (self.position, self.records_end) = (offset + 1, offset + 1);
        }
        self.pass(position, stable_end);
        if position >= stable_end {
            self.stable_position = position;
        }

        for gap in self.gaps.iter_mut().filter(|gap| gap.end > before && gap.end <= position) {
            gap.end = gap.end.min(self.records_end);
        }
        self.gaps.retain(|gap| gap.end > gap.start);
    }

    fn pass(&mut self, offset: i64, stable_end: i64) {
        let start = self.position;
        if offset <= start {
            return;
        }

        let may_be_marker = start == self.records_end && offset == start + 1;
        self.gaps.push_back(Gap { start, may_be_marker, end: stable_end.max(offset) });
        self.position = offset;

        if self.gaps.len() > MAX_GAPS
            && let Some(oldest) = self.gaps.pop_front()
        {
            let end = oldest.end.max(self.gaps[0].end);
            self.gaps[0] = Gap { start: oldest.start, may_be_marker: false, end };
        }
    }

    /// The latest end of the gaps that may spoil the state at `end`.
    pub fn spoiled_until(&self, end: i64, is_marker: impl Fn(i64) -> bool) -> Option<i64> {
        let around = self.gaps.iter().filter(|gap| gap.start < end && end < gap.end);
        around.filter(|gap| !(gap.may_be_marker && is_marker(gap.start))).map(|gap| gap.end).max()
    }
}
