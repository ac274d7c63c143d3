//! Closing a log and its files.

use headwater_base::Offset;

use super::Log;
use crate::error::LogError;
use crate::segment::sync::SyncKind;

impl Log {
    /// Releases the file handles and caches of all segments. The log stays usable and reopens files
    /// on demand.
    ///
    /// # Errors
    /// I/O errors from flushing index entries. All handles are still closed, and the entries stay
    /// buffered.
    pub fn close_idle(&self) -> Result<(), LogError> {
        let open = self.segments.iter().filter(|segment| segment.is_open());
        open.map(|segment| segment.close()).fold(Ok(()), Result::and)
    }

    /// Whether the file that an append writes to is open. If not, the next append opens it, or
    /// creates its segment's files, which takes many times as long as the write.
    pub fn is_at_hand(&self) -> bool {
        self.active().is_some_and(|active| active.is_at_hand())
    }

    /// Flushes and syncs everything. The next startup skips recovery if the caller then checkpoints
    /// [`Log::recovery_point`] and writes the clean shutdown marker. The log stays usable.
    ///
    /// # Errors
    /// I/O errors. The caller must then not write the clean shutdown marker.
    pub fn close(&mut self) -> Result<(), LogError> {
        self.check_poison()?;
        if self.folder_is_missing {
            // There is nothing to flush: the partition directory could not be created for lack of
            // space, so the log is empty.
            return Ok(());
        }

        self.write_topic_id()?;
        if self.active().is_none() && self.log_end_offset > Offset::ZERO {
            // If the log has no segment, create an empty one, because only its file name preserves
            // the log end offset across a restart.
            self.roll(self.active_since_ms)?;
        }
        let Some(active) = self.active().cloned() else {
            // A log without segments needs no sync when it closes, because any file lost in a power
            // failure is recreated.
            return Ok(());
        };

        let dirty = self.is_dirty(SyncKind::Checkpoint) || self.producers.needs_snapshot();
        if dirty || self.unsettled {
            let changed = active.seal()?;
            self.write_snapshot()?;
            let mut plan = self.dirty(SyncKind::Checkpoint)?;
            if changed || self.length_is_new {
                plan.add_segment(&active);
            }
            plan.run(self.disk.as_ref()).map_err(LogError::io(&self.dir))?;
            self.mark_durable(&plan);
            (self.unsettled, self.length_is_new) = (false, false);
        } else if let Some(listing) = self.listing() {
            // Update the segment manifest, because a read may have rebuilt a transaction index.
            listing.store()?;
        }

        self.close_idle()
    }
}
