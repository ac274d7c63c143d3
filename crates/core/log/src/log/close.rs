//! Putting a log away.

use headwater_base::Offset;

use super::Log;
use super::sync::SyncKind;
use crate::error::LogError;

impl Log {
    /// Gives back the file handles and caches of all segments. The log goes on; files are opened again at their use.
    ///
    /// # Errors
    /// The disk's, of index entries that could not be written first. All handles are given back then too, and the
    /// entries wait in memory.
    pub fn close_idle(&self) -> Result<(), LogError> {
        let open = self.segments.iter().filter(|segment| segment.is_open());
        open.map(|segment| segment.close()).fold(Ok(()), Result::and)
    }

    /// Whether the file that an append writes to is open. If not, the next append opens it, or creates its segment's files,
    /// which takes many times as long as the write.
    pub fn is_at_hand(&self) -> bool {
        self.active().is_some_and(|active| active.is_at_hand())
    }

    /// Writes and syncs everything, so that the next start need not look at the batches if the clean shutdown is marked
    /// afterwards, with [`Log::recovery_point`] in its checkpoint. The log may go on.
    ///
    /// # Errors
    /// The disk's; then no clean shutdown may be marked.
    pub fn close(&mut self) -> Result<(), LogError> {
        self.check_poison()?;
        if self.folder_is_missing {
            // There never was room for it, and nothing was ever put into it.
            return Ok(());
        }
        self.write_topic_id()?;
        if self.active().is_none() && self.log_end_offset > Offset::ZERO {
            // Its name alone says where the log goes on.
            self.roll(self.active_since_ms)?;
        }
        let Some(active) = self.active().cloned() else {
            // Of a log without records nothing is worth a sync: what is lost of it is written again.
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
            // A read may have rebuilt a transaction index.
            listing.store()?;
        }
        self.close_idle()
    }
}
