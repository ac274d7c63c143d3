//! Selects the oldest segments for deletion by retention (`UnifiedLog.deleteOldSegments`).

use headwater_base::Offset;

use super::Log;
use crate::error::LogError;

/// The retention rule that makes segments deletable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    /// All records of the segments are older than `retention.ms`.
    Time,
    /// Size-based retention: the log still has at least `retention.bytes` after these segments are
    /// deleted.
    Size,
    /// The segments are entirely below the log start offset.
    Start,
}

impl Reason {
    /// The reasons for deleting segments, in the order in which retention checks them: log start
    /// offset, size, time. Each check sees only the segments that the earlier ones kept.
    pub const ALL: [Reason; 3] = [Reason::Start, Reason::Size, Reason::Time];
}

/// A segment that retention may delete.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DeletableSegment {
    /// The segment's base offset.
    pub base_offset: Offset,
    /// The size of the segment's batches.
    pub bytes: u64,
    /// The segment's largest record timestamp, or else its modification time, in milliseconds.
    /// Determines its age.
    pub largest_timestamp: i64,
}

impl Log {
    /// The largest number of oldest segments that any retention rule can delete now, and that rule.
    ///
    /// # Errors
    /// I/O errors.
    pub fn deletable_segments(
        &self,
        high_watermark: Offset,
        now_ms: i64,
    ) -> Result<Option<(usize, Reason)>, LogError> {
        let mut most: Option<(usize, Reason)> = None;
        for reason in Reason::ALL {
            let count = self.breached(reason, high_watermark, now_ms)?.len();
            if count > most.map_or(0, |(most, _)| most) {
                most = Some((count, reason));
            }
        }
        Ok(most)
    }

    /// The oldest segments that one retention rule can delete now. They must end at or below
    /// `high_watermark`, so that the log start offset never exceeds it. The time and size rules
    /// include the active segment, unless it is empty.
    ///
    /// # Errors
    /// I/O errors.
    pub fn breached(
        &self,
        reason: Reason,
        high_watermark: Offset,
        now_ms: i64,
    ) -> Result<Vec<DeletableSegment>, LogError> {
        let off = match reason {
            Reason::Time => self.config.retention_ms < 0,
            Reason::Size => self.config.retention_bytes < 0,
            Reason::Start => {
                self.log_start_offset
                    <= self.segments.first().map_or(Offset(i64::MAX), |it| it.base())
            }
        };

        let mut deletable = Vec::new();
        // Delete nothing if this limit is off, or if older records are in remote storage: the
        // leader must expire those first.
        if off || self.has_remote_prefix() {
            return Ok(deletable);
        }

        let mut over = match reason {
            Reason::Size => self.size_bytes()?.saturating_sub(self.config.retention_bytes as u64),
            _ => 0,
        };
        for (index, segment) in self.segments.iter().enumerate() {
            let next = self.segments.get(index + 1).map(|next| next.base());
            let bytes = segment.size()?;
            if next.unwrap_or(self.log_end_offset) > high_watermark
                || (next.is_none() && bytes == 0)
            {
                break;
            }

            let largest_timestamp = segment.largest_timestamp()?;
            let goes = match reason {
                Reason::Time if bytes == 0 && segment.missing().is_some() => true,
                // A segment that compaction emptied is aged by its modification time. If that is
                // unknown, it is deletable.
                Reason::Time => largest_timestamp.map_or(bytes == 0, |largest| {
                    now_ms.saturating_sub(largest) > self.config.retention_ms
                }),
                Reason::Size => bytes <= over,
                Reason::Start => next.is_some_and(|next| next <= self.log_start_offset),
            };
            if !goes {
                break;
            }

            over = over.saturating_sub(bytes);
            let largest_timestamp = largest_timestamp.unwrap_or(-1);
            deletable.push(DeletableSegment {
                base_offset: segment.base(),
                bytes,
                largest_timestamp,
            });
        }

        // If a segment has lost batches, delete it only together with a later complete segment,
        // because the age and size of those batches are unknown.
        if reason != Reason::Start {
            let last_complete =
                self.segments[..deletable.len()].iter().rposition(|it| it.missing().is_none());
            deletable.truncate(last_complete.map_or(0, |index| index + 1));
        }
        Ok(deletable)
    }
}
