//! Verification of a whole segment, for the scrub and after a read has failed. It finds the exact
//! extent of any damage.

use std::sync::Arc;

use headwater_base::Offset;

use super::Log;
use crate::damage::Damage;
use crate::disk::{Disk, DiskFile};
use crate::error::LogError;
use crate::names::FileKind;
use crate::segment::Segment;
use crate::segment::scan::HeaderScan;
use crate::segment::verify::{Bounds, Verifier};

/// The number of bytes per read while a segment is verified.
const CHUNK_BYTES: usize = 1 << 20;

/// The verification of one segment. It runs in steps, without the log's lock.
pub struct Inspection {
    segment: Arc<Segment>,
    bounds: Bounds,
    /// The disk on which to open the segment, if the verification bypasses the page cache.
    uncached: Option<Arc<dyn Disk>>,
    /// The segment file and its verifier, opened by the first step.
    reader: Option<(Arc<dyn DiskFile>, Verifier)>,
    found: Vec<Damage>,
}

impl Inspection {
    /// The offset after the segment.
    #[must_use]
    pub fn end_offset(&self) -> Offset {
        self.bounds.end_offset
    }

    /// Verifies about the next `max_bytes` bytes of the segment. Returns the number of bytes
    /// verified, which is 0 at the end of the segment.
    ///
    /// # Errors
    /// I/O errors, or [`LogError::Replaced`] if the segment has left the log.
    pub fn step(&mut self, max_bytes: u64) -> Result<u64, LogError> {
        let stepped = self.verify(max_bytes);
        if self.segment.is_retired() {
            return Err(LogError::Replaced(self.segment.path(FileKind::Log)));
        }
        stepped
    }

    /// Marks the segment's indexes to be rebuilt at their next use.
    pub fn distrust_indexes(&self) {
        self.segment.distrust_indexes();
    }

    fn verify(&mut self, max_bytes: u64) -> Result<u64, LogError> {
        let path = self.segment.path(FileKind::Log);
        if self.reader.is_none() {
            let file = match &self.uncached {
                Some(disk) => disk.open_uncached(&path).map_err(LogError::io(&path))?,
                None => self.segment.file()?,
            };
            let scan = HeaderScan::new(file.clone(), 0, self.bounds.size, CHUNK_BYTES);
            let base = self.segment.base();
            let known = self.segment.damage();
            self.reader = Some((file, Verifier::new(scan, base, self.bounds.clone(), known)));
        }
        let (file, verifier) = self.reader.as_mut().expect("opened above");
        let start = verifier.position();
        while verifier.position() - start < max_bytes {
            match verifier.next(true).map_err(LogError::io(&path))? {
                None => break,
                Some(Ok(_)) => {}
                Some(Err(fault)) => {
                    self.found.push(
                        verifier.skip(fault, file, path.clone()).map_err(LogError::io(&path))?,
                    );
                }
            }
        }
        Ok(verifier.position() - start)
    }
}

impl Log {
    /// Prepares the background verification (scrub) of the first closed segment that ends after
    /// `from`. Its reads bypass the page cache.
    ///
    /// # Errors
    /// I/O errors.
    pub fn plan_scrub(&self, from: Offset) -> Result<Option<Inspection>, LogError> {
        let index = self.segment_for(from.max(self.log_start_offset));
        if index + 1 >= self.segments.len() {
            return Ok(None);
        }
        self.inspection(index, Some(self.disk.clone())).map(Some)
    }

    /// Prepares a full verification of the segment named in a [`LogError::Corrupt`]; `None` if that
    /// segment is no longer in the log.
    ///
    /// # Errors
    /// I/O errors.
    pub fn plan_inspection(&self, file: &str) -> Result<Option<Inspection>, LogError> {
        let index = self.segments.iter().position(|segment| segment.path(FileKind::Log) == file);
        index.map(|index| self.inspection(index, None)).transpose()
    }

    fn inspection(
        &self,
        index: usize,
        uncached: Option<Arc<dyn Disk>>,
    ) -> Result<Inspection, LogError> {
        let segment = self.segments[index].clone();
        let end_offset =
            self.segments.get(index + 1).map_or(self.log_end_offset, |next| next.base());
        let bounds = Bounds { size: segment.size()?, end_offset, epochs: self.epochs.clone() };
        Ok(Inspection { segment, bounds, uncached, reader: None, found: Vec::new() })
    }

    /// Recreates a segment's `.log` file as an empty file, after verification found that another
    /// program deleted it. This ends the segment's verification. Returns the ranges of batches that
    /// are now missing. The caller must prevent concurrent retention, compaction, truncation and
    /// syncs.
    ///
    /// # Errors
    /// I/O errors, or [`LogError::Replaced`] if the segment has left the log.
    pub fn recreate_file(&mut self, inspection: &Inspection) -> Result<Vec<Damage>, LogError> {
        let segment = &inspection.segment;
        let mut closed = self.segments.iter().take(self.segments.len().saturating_sub(1));
        let Some(index) = closed.position(|known| Arc::ptr_eq(known, segment)) else {
            return Err(LogError::Replaced(segment.path(FileKind::Log)));
        };
        self.create_empty_file(segment)?;
        segment.close()?;
        // Report no damage if the missing segment was empty, as it can be after compaction: no
        // record was lost with it.
        if inspection.bounds.size == 0 {
            return Ok(Vec::new());
        }
        segment.replace_tail(0, &[])?;
        segment.set_damage(Vec::new());
        segment.set_missing(segment.base()..self.segments[index + 1].base())?;
        (self.may_be_damaged, self.skips_missing) = (true, false);
        self.manifest.segments_changed();
        self.rebuild_aborted(index)?;
        Ok(segment.damage())
    }

    /// Records the damage that an inspection has found so far, and returns the new ranges. The log
    /// must not have been truncated since the inspection was planned.
    pub fn record_damage(&mut self, inspection: &mut Inspection) -> Vec<Damage> {
        let mut found = std::mem::take(&mut inspection.found);
        let segment = &inspection.segment;
        let is_in_log =
            !found.is_empty() && self.segments.iter().any(|known| Arc::ptr_eq(known, segment));
        found.retain(|damage| is_in_log && segment.add_damage(damage.clone()));
        self.may_be_damaged |= !found.is_empty();
        found
    }

    /// The known damage that makes records unreadable, in offset order.
    #[must_use]
    pub fn damage(&self) -> Vec<Damage> {
        if !self.may_be_damaged {
            return Vec::new();
        }
        let has_records =
            |damage: &Damage| damage.offsets.end > damage.offsets.start.max(self.log_start_offset);
        self.segments.iter().flat_map(|segment| segment.damage()).filter(has_records).collect()
    }
}
