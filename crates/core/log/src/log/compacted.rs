//! Log support for compaction: segment access, segment replacement, and the files that record how
//! far the log is compacted and how far its tombstones have expired.
//!
//! The compacted offset is stored so that recovery does not mistake compaction gaps for lost
//! writes. If compaction has since been disabled, recovery after a power loss truncates at any
//! offset gap between segments above the recovery point. Only segments below the recovery point are
//! compacted, but the recovery point's checkpoint can be lost.

use std::sync::Arc;

use headwater_base::Offset;

use super::Log;
use crate::disk::{Disk, read_whole, replace_whole};
use crate::error::LogError;
use crate::names::{COMPACTED, EXPIRED};
use crate::segment::Segment;

/// Maximum size of a file that holds one offset.
const MAX_NOTE: u64 = 1024;

/// Atomically and durably writes the file that stores the offset up to which the log has been
/// compacted.
pub(crate) fn note_compacted(disk: &dyn Disk, dir: &str, offset: Offset) -> Result<(), LogError> {
    write_offset(disk, dir, COMPACTED, offset)
}

/// Atomically and durably stores the value of [`Log::expired_to`].
pub(crate) fn note_expired(disk: &dyn Disk, dir: &str, offset: Offset) -> Result<(), LogError> {
    write_offset(disk, dir, EXPIRED, offset)
}

fn write_offset(disk: &dyn Disk, dir: &str, name: &str, offset: Offset) -> Result<(), LogError> {
    let path = format!("{dir}/{name}");
    replace_whole(disk, &path, format!("{offset}\n").as_bytes()).map_err(LogError::io(&path))
}

impl Log {
    /// The segments, oldest first; the last one is active.
    pub(crate) fn segments(&self) -> &[Arc<Segment>] {
        &self.segments
    }

    pub(crate) fn shared_segments(&self) -> Arc<Vec<Arc<Segment>>> {
        self.segments.clone()
    }

    pub(crate) fn shared_disk(&self) -> Arc<dyn Disk> {
        self.disk.clone()
    }

    /// The offset below which compaction may have left gaps. All data below it was durable.
    #[must_use]
    pub fn compacted_to(&self) -> Offset {
        self.compacted_to
    }

    /// Records that this log is a copy of one that was compacted up to `offset`
    /// ([`Log::compacted_to`]). The value is capped at the durable offset, because recovery assumes
    /// that the compacted range is durable.
    ///
    /// # Errors
    /// I/O errors.
    pub fn copied_from_compacted(&mut self, offset: Offset) -> Result<(), LogError> {
        let offset = offset.min(self.durable_offset());
        if offset > self.compacted_to {
            note_compacted(self.disk.as_ref(), &self.dir, offset)?;
            self.compacted_to = offset;
        }
        Ok(())
    }

    /// Sets the in-memory offset up to which the log is compacted. Call it after that offset has
    /// been written to disk.
    pub(crate) fn set_compacted_to(&mut self, offset: Offset) {
        self.compacted_to = offset;
    }

    /// The offset after the last tombstone or transaction marker that is known to have expired in
    /// this log, or in one that it was copied from. Apache Kafka removes tombstones without
    /// advancing it, and a log without the file `headwater-expired` may have lost some. A
    /// truncation does not lower it.
    #[must_use]
    pub fn expired_to(&self) -> Offset {
        self.expired_to
    }

    /// Records that this log has batches of one whose [`Log::expired_to`] is `offset`.
    ///
    /// # Errors
    /// I/O errors.
    pub fn copied_from_expired(&mut self, offset: Offset) -> Result<(), LogError> {
        if offset > self.expired_to {
            note_expired(self.disk.as_ref(), &self.dir, offset)?;
            self.expired_to = offset;
        }
        Ok(())
    }

    /// Sets [`Log::expired_to`] in memory, after it has been written to disk.
    pub(crate) fn set_expired_to(&mut self, offset: Offset) {
        self.expired_to = offset;
    }

    pub(super) fn load_compacted(&mut self) -> Result<(), LogError> {
        self.compacted_to = self.read_offset(COMPACTED)?;
        self.expired_to = self.read_offset(EXPIRED)?;
        Ok(())
    }

    /// A missing or malformed file means offset 0.
    fn read_offset(&self, name: &str) -> Result<Offset, LogError> {
        let path = self.path(name);
        let bytes = read_whole(self.disk.as_ref(), &path, MAX_NOTE);
        let text = match bytes {
            Err(error) if error.kind() == std::io::ErrorKind::InvalidData => None,
            Err(error) => return Err(LogError::io(&path)(error)),
            Ok(bytes) => bytes.and_then(|bytes| String::from_utf8(bytes).ok()),
        };
        let offset = text.and_then(|text| text.trim().parse().ok());
        Ok(Offset(offset.unwrap_or(0)))
    }

    /// After the log is truncated to `end`, lowers the stored offset up to which it has been
    /// compacted, because the records appended from `end` on will be uncompacted.
    pub(super) fn forget_compacted(&mut self, end: Offset) -> Result<(), LogError> {
        if self.compacted_to > end {
            note_compacted(self.disk.as_ref(), &self.dir, end)?;
            self.compacted_to = end;
        }
        Ok(())
    }

    /// Whether a segment replacement is in progress. No segment can be removed until it ends.
    #[must_use]
    pub fn is_claimed(&self) -> bool {
        self.claimed
    }

    /// Fails while compaction is replacing segments, because truncation must wait until the
    /// replacement is complete.
    pub(super) fn check_claim(&self) -> Result<(), LogError> {
        if self.claimed { Err(LogError::Replaced(self.dir.to_string())) } else { Ok(()) }
    }

    pub(crate) fn set_claimed(&mut self, claimed: bool) {
        self.claimed = claimed;
    }

    /// Replaces the adjacent segments `old` with `new`, which must be fully synced.
    pub(crate) fn replace_segments(&mut self, old: &[Arc<Segment>], new: &Arc<Segment>) {
        let at = self.segment_for(old[0].base());
        let segments = Arc::make_mut(&mut self.segments);
        segments.splice(at..at + old.len(), [new.clone()]);
        self.sync.replaced(old);
        self.sync.names_changed();
    }
}
