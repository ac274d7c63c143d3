//! Preserves the records of a log that is being [replaced](Log::replace_with) with a copy of the
//! leader's, where the leader has lost them.
//!
//! | the leader's range is | this log's records are |
//! |---|---|
//! | damaged | salvaged: they go into the new log, and the leader later repairs its range from it |
//! | an accepted loss | set aside |

use std::ops::Range;

use headwater_base::{Offset, ProducerId};
use headwater_records::copy::write_without_producer;
use headwater_records::{BatchView, batches};

use super::{Log, LogSlice, ReadPlan};
use crate::aside::{AsideKind, SetAside, keep_bytes};
use crate::disk::ReadMode;
use crate::error::{LogError, ReadError};
use crate::producer::AbortedTransaction;
use crate::segment::integrity::Verification;

/// The most bytes that are read at once, unless a batch is larger.
const CHUNK_BYTES: u64 = 8 << 20;

/// A planned read of batches for the log that will replace theirs. It runs without the log.
pub struct Salvage {
    dir: String,
    offsets: Range<Offset>,
    plan: Option<ReadPlan>,
    aborted: Vec<AbortedTransaction>,
    /// The first offset and the producer of each transaction whose outcome the log lacks.
    open: Vec<(Offset, ProducerId)>,
}

impl Salvage {
    /// Returns the first batches of the range, and the offset at which to continue. Returns `None`
    /// if it is unknown whether one of them is committed.
    ///
    /// The leader may have removed the markers of these batches. So aborted batches are omitted,
    /// and committed ones lose their producer, after which they need no marker.
    ///
    /// # Errors
    /// I/O errors, and damage in the range.
    pub fn read(&self) -> Result<Option<(Vec<u8>, Offset)>, LogError> {
        let Some(chunk) = Chunk::read(self.plan.as_ref(), &self.dir)? else {
            return Ok(Some((Vec::new(), self.offsets.end)));
        };

        self.plan.iter().try_for_each(|plan| plan.check_markers(&self.aborted))?;

        let mut salvaged = Vec::with_capacity(chunk.bytes.len());
        for batch in chunk.batches().filter(|batch| !self.is_aborted(batch)) {
            if batch.is_control() || !batch.is_transactional() {
                salvaged.extend_from_slice(batch.bytes());
            } else if self.is_open(&batch) {
                return Ok(None);
            } else {
                write_without_producer(&batch, &(0..i64::MAX), &mut salvaged)
                    .expect("a whole batch of format 2 is not decoded");
            }
        }
        Ok(Some((salvaged, chunk.end)))
    }

    fn is_aborted(&self, batch: &BatchView<'_>) -> bool {
        // The range excludes the marker, which the new log's earlier batches may need.
        self.aborted.iter().any(|it| {
            it.producer_id == batch.producer_id
                && (it.first_offset..it.last_offset).contains(&batch.base_offset)
        })
    }

    fn is_open(&self, batch: &BatchView<'_>) -> bool {
        self.open.iter().any(|(first, id)| *id == batch.producer_id && *first <= batch.base_offset)
    }
}

/// Whole, verified batches of one segment.
struct Chunk {
    slice: LogSlice,
    bytes: Vec<u8>,
    /// The offset after the last batch.
    end: Offset,
}

impl Chunk {
    /// Returns `None` if the planned range has no batch.
    fn read(plan: Option<&ReadPlan>, dir: &str) -> Result<Option<Self>, LogError> {
        let Some(plan) = plan else { return Ok(None) };
        let found = plan.resolve(CHUNK_BYTES, true, ReadMode::MayWait)?;
        let Some(mut slice) = found.slice else { return Ok(None) };

        let mut bytes = vec![0; slice.len as usize];
        slice.file.read_at(&mut bytes, slice.position).map_err(LogError::io(dir))?;

        let whole = || batches(&bytes).map_while(Result::ok);
        let last = whole().last().ok_or_else(|| LogError::Replaced(dir.to_owned()))?;
        let end = last.next_offset();
        slice.len = whole().map(|batch| batch.bytes().len() as u64).sum();
        Ok(Some(Self { slice, bytes, end }))
    }

    fn batches(&self) -> impl Iterator<Item = BatchView<'_>> {
        batches(&self.bytes).map_while(Result::ok)
    }
}

impl Log {
    /// Plans to read `offsets`, which must be in the log. No segment may be replaced until the read
    /// has ended.
    ///
    /// # Errors
    /// I/O errors.
    pub fn plan_salvage(&self, offsets: Range<Offset>) -> Result<Salvage, LogError> {
        Ok(Salvage {
            dir: self.dir.to_string(),
            plan: self.plan_verified(&offsets)?,
            aborted: self.aborted_transactions(offsets.start, offsets.end)?,
            open: self.producers.open_transactions().collect(),
            offsets,
        })
    }

    /// Copies this log's readable records in `offsets` to set-aside files in the directory of `new`.
    ///
    /// # Errors
    /// I/O errors, and damage that was not yet known.
    pub fn set_aside_into(
        &self,
        new: &Log,
        mut offsets: Range<Offset>,
        now_ms: i64,
    ) -> Result<Vec<SetAside>, LogError> {
        let mut files = Vec::new();
        loop {
            let chunk = match Chunk::read(self.plan_verified(&offsets)?.as_ref(), &self.dir) {
                Ok(Some(chunk)) => chunk,
                Ok(None) => return Ok(files),
                Err(LogError::Damaged(damage)) if damage.offsets.end > offsets.start => {
                    offsets.start = damage.offsets.end;
                    continue;
                }
                Err(error) => return Err(error),
            };
            offsets.start = chunk.end;

            if chunk.batches().any(|batch| batch.record_count > 0 && !batch.is_control()) {
                let LogSlice { file, position, len, base_offset, .. } = chunk.slice;
                let label = (AsideKind::Committed, base_offset, now_ms);
                let region = position..position + len;
                files.extend(keep_bytes(&*new.disk, &new.dir, &file, region, label)?);
            }
        }
    }

    fn plan_verified(&self, offsets: &Range<Offset>) -> Result<Option<ReadPlan>, LogError> {
        match self.plan_read(offsets.start.max(self.local_start_offset()), offsets.end) {
            Ok(plan) => Ok(plan.map(|plan| plan.verifying(Verification::Full))),
            Err(ReadError::OffsetOutOfRange { .. }) => Ok(None),
            Err(ReadError::Log(error)) => Err(error),
        }
    }
}
