//! The offsets before the first segment of a log that is not tiered.
//!
//! Each replica of a tiered log deletes its own local segments, so their first segments differ.
//! When tiering is disabled, only the leader moves its log start offset to its first segment. A
//! follower keeps its *stale prefix* until it has adopted the leader's log start offset, and
//! repairs the part of the prefix that the leader has on disk.

use headwater_base::Offset;

use super::{Log, OpenContext};
use crate::error::LogError;

/// How far a segment for missing batches begins before the log start offset. DeleteRecords can
/// leave that offset inside a batch, which the segment must be able to hold.
const BATCH_MARGIN: i64 = 1 << 20;

/// The base offset of a segment that replaces the batches from the log start offset `start` on.
pub(super) fn base_for_missing(start: Offset) -> Offset {
    (start + -BATCH_MARGIN).max(Offset::ZERO)
}

impl Log {
    /// Sets the log start offset of a log whose segments were just loaded.
    pub(super) fn adopt_start(&mut self, context: &OpenContext) {
        let first = self.segment_bases().next().unwrap_or_default();
        self.log_start_offset = context.log_start_offset;
        if self.is_tiered() || first <= context.log_start_offset {
            return;
        }
        if context.was_tiered || context.is_start_exact {
            self.keeps_prefix = true;
        } else {
            self.log_start_offset = first;
        }
    }

    /// Whether tiering is disabled, and the log still starts before its first segment.
    #[must_use]
    pub fn has_stale_prefix(&self) -> bool {
        self.keeps_prefix && self.has_remote_prefix()
    }

    /// Moves the log start offset past a stale prefix. Only a leader may do so.
    pub fn drop_stale_prefix(&mut self) {
        if self.has_stale_prefix() {
            self.set_log_start_offset(self.local_start_offset());
        }
    }

    /// Turns a stale prefix into a missing range, which a [repair](super::Repair) can fill.
    ///
    /// # Errors
    /// I/O errors.
    pub fn mark_stale_prefix_missing(&mut self) -> Result<(), LogError> {
        if !self.has_stale_prefix() {
            return Ok(());
        }
        self.insert_missing(0, base_for_missing(self.log_start_offset)..self.local_start_offset())
    }
}
