//! Prepares closed segments for their upload to tiered storage.
//!
//! Replicas roll segments at different offsets, so an upload may begin inside a local segment. The
//! uploaded indexes are therefore built from the verified batches, which also keeps a damaged index
//! file out of remote storage.

use std::io;
use std::ops::Range;

use headwater_base::Offset;
use headwater_records::{batches, crc32c};

use super::{Log, LogSlice};
use crate::checkpoint::{EpochEntry, format_epochs};
use crate::disk::ReadMode;
use crate::error::{LogError, ReadError};
use crate::index::exported::{IndexBuilder, SegmentIndexes};
use crate::index::transaction;
use crate::segment::integrity::Verification;

/// The size of the ranges in which batches are read and checksummed.
const STEP_BYTES: u64 = 4 << 20;
/// The upper limit on `index.interval.bytes` for a remote segment's index. Downloads start and end
/// at index entries, so a sparser index would force larger downloads.
const MAX_INDEX_INTERVAL_BYTES: u32 = 64 << 10;

/// The local segments with records that are not in remote storage.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Uncopied {
    /// The number of closed local segments that have not been fully copied to remote storage.
    pub segments: u64,
    /// The total size in bytes of the closed segments that have records not yet copied to remote
    /// storage.
    pub bytes: u64,
    /// The end offset of the oldest segment that is not yet fully in remote storage, if that
    /// segment is closed.
    pub first_end_offset: Option<Offset>,
    /// The age of the oldest closed segment that has records not yet in remote storage; 0 if there
    /// is none.
    pub first_age_ms: i64,
    /// The total size of the segments that follow the oldest one not yet copied to remote storage,
    /// including the active segment.
    pub later_bytes: u64,
    /// The size of the segments of which no record has been copied, including the active segment.
    pub local_only_bytes: u64,
}

/// A closed segment prepared for upload to remote storage: its verified batches, from the first one
/// to upload to the segment's end, and their indexes.
pub struct ExportedSegment {
    /// The offsets that the batches cover.
    pub offsets: Range<Offset>,
    /// The byte range of the segment file that is uploaded to remote storage.
    pub slice: LogSlice,
    /// The length and CRC-32C of each consecutive chunk of the bytes to upload, used to verify the
    /// uploaded copy.
    pub checksums: Vec<(u64, u32)>,
    /// The largest record timestamp, or the file's modification time if there is none.
    pub max_timestamp: i64,
    /// The leader epoch entries that cover the batches to be uploaded to remote storage.
    pub epochs: Vec<EpochEntry>,
    /// The segment's indexes, producer snapshot and leader epoch checkpoint, which are uploaded to
    /// remote storage together with its record batches.
    pub indexes: SegmentIndexes,
}

impl Log {
    /// Summarizes the local segments that are not in remote storage yet: those with records at or
    /// after `tiered_end`.
    ///
    /// # Errors
    /// I/O errors.
    pub fn uncopied(&self, tiered_end: Offset, now_ms: i64) -> Result<Uncopied, LogError> {
        let Some((first, later)) = self.segments[self.segment_for(tiered_end)..].split_first()
        else {
            return Ok(Uncopied::default());
        };
        let later_bytes = later.iter().map(|segment| segment.size()).sum::<Result<u64, _>>()?;
        let first_bytes = first.size()?;
        Ok(Uncopied {
            segments: later.len() as u64,
            bytes: first_bytes + later_bytes - later.last().unwrap_or(first).size()?,
            first_end_offset: later.first().map(|next| next.base()),
            first_age_ms: if later.is_empty() { 0 } else { first.local_age_ms(now_ms)? },
            later_bytes,
            local_only_bytes: later_bytes
                + if first.base() >= tiered_end { first_bytes } else { 0 },
        })
    }

    /// Exports the batches from the one with offset `from` to the end of their segment; `None`
    /// unless that segment ends at or below `upper`. This reads the whole segment, so call it on a
    /// [sealed view](Log::sealed).
    ///
    /// # Errors
    /// I/O errors and damage.
    pub fn export(&self, from: Offset, upper: Offset) -> Result<Option<ExportedSegment>, LogError> {
        self.export_below(from..self.log_end_offset, upper)
    }

    /// Like [`Log::export`], but ends at the last batch boundary at or below `upper` if the
    /// segment ends later.
    ///
    /// # Errors
    /// I/O errors and damage.
    pub fn export_part(
        &self,
        from: Offset,
        upper: Offset,
    ) -> Result<Option<ExportedSegment>, LogError> {
        // A high watermark can be inside a batch, and a copy must not claim offsets that it lacks.
        let upper = self.batch_at(upper)?.map_or(upper, |batch| batch.base_offset);
        if upper <= from {
            return Ok(None);
        }
        self.export_below(from..upper.min(self.log_end_offset), upper)
    }

    fn export_below(
        &self,
        offsets: Range<Offset>,
        upper: Offset,
    ) -> Result<Option<ExportedSegment>, LogError> {
        let from = offsets.start;
        let Some(slice) = self.slice_of(offsets.clone(), u64::MAX, Verification::None)? else {
            return Ok(None);
        };

        let index = self.segment_for(slice.segment_base_offset);
        let segment = &self.segments[index];
        let end =
            self.segments.get(index + 1).map_or(offsets.end, |next| next.base().min(offsets.end));
        if let Some(damage) = segment.integrity(from).damage {
            return Err(LogError::Damaged(Box::new(damage)));
        }
        if end > upper {
            return Ok(None);
        }

        let start = from.min(slice.base_offset);
        let mut builder = IndexBuilder::new(
            start,
            self.config.index_interval_bytes.min(MAX_INDEX_INTERVAL_BYTES),
        );
        let checksums = self.verify_batches(from..offsets.end, &slice, &mut builder)?;
        let (mut indexes, max_timestamp) = builder.finish();

        let aborted = segment.aborted()?.map_or_else(|| self.rebuild_aborted(index), Ok)?;
        for entry in aborted.iter().filter(|entry| (start..end).contains(&entry.last_offset)) {
            transaction::encode(entry, &mut indexes.transactions);
        }
        indexes.producer_snapshot = self.load_producers(end, i64::MIN)?.snapshot();

        let mut epochs = self.epochs.clone();
        epochs.truncate_from_end(end);
        indexes.leader_epochs = format_epochs(epochs.entries());
        epochs.truncate_from_start(start);

        let max_timestamp = if max_timestamp < 0 {
            segment.largest_timestamp()?.unwrap_or(-1)
        } else {
            max_timestamp
        };
        let epochs = epochs.entries().to_vec();
        Ok(Some(ExportedSegment {
            offsets: start..end,
            slice,
            checksums,
            max_timestamp,
            epochs,
            indexes,
        }))
    }

    fn slice_of(
        &self,
        offsets: Range<Offset>,
        max_bytes: u64,
        verification: Verification,
    ) -> Result<Option<LogSlice>, LogError> {
        match self.plan_read(offsets.start, offsets.end) {
            Ok(Some(plan)) => {
                Ok(plan.verifying(verification).resolve(max_bytes, true, ReadMode::MayWait)?.slice)
            }
            Ok(None) | Err(ReadError::OffsetOutOfRange { .. }) => Ok(None),
            Err(ReadError::Log(error)) => Err(error),
        }
    }

    /// Reads the log slice `whole` in chunks, verifying and indexing its batches. Returns the
    /// length and CRC-32C of each chunk.
    fn verify_batches(
        &self,
        mut offsets: Range<Offset>,
        whole: &LogSlice,
        builder: &mut IndexBuilder,
    ) -> Result<Vec<(u64, u32)>, LogError> {
        let changed = || LogError::Replaced(self.dir.to_string());
        let mut checksums = Vec::new();
        let mut bytes = Vec::new();
        let mut position = whole.position;

        while position < whole.position + whole.len {
            let step = self.slice_of(offsets.clone(), STEP_BYTES, Verification::Full)?;
            let step = step.filter(|it| it.position == position).ok_or_else(changed)?;

            bytes.resize(step.len as usize, 0);
            if whole.file.read_at(&mut bytes, position).map_err(LogError::io(&self.dir))?
                < bytes.len()
            {
                return Err(LogError::io(&self.dir)(io::ErrorKind::UnexpectedEof.into()));
            }

            for batch in batches(&bytes) {
                // Verify each batch's CRC again in this buffer, because the buffer's checksum is
                // used to verify the uploaded object.
                let batch = batch.ok().filter(|it| it.verify_crc().is_ok()).ok_or_else(changed)?;
                builder.add(batch.header());
                offsets.start = batch.header().next_offset();
            }

            checksums.push((step.len, crc32c(&bytes)));
            position += step.len;
        }

        Ok(checksums)
    }
}
