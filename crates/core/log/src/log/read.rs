//! The read path, which resolves an offset to a region of a segment file.

use std::sync::Arc;

use headwater_base::Offset;
use headwater_records::BatchView;

use super::Log;
use crate::disk::{DiskFile, ReadMode};
use crate::epochs::LeaderEpochs;
use crate::error::{LogError, ReadError};
use crate::producer::AbortedTransaction;
use crate::segment::integrity::{Integrity, Verification};
use crate::segment::verify::Bounds;
use crate::segment::{Located, Segment};

/// A region of a segment's file that holds whole batches.
#[derive(Clone)]
pub struct LogSlice {
    /// The segment's `.log` file.
    pub file: Arc<dyn DiskFile>,
    /// The byte position of the first batch.
    pub position: u64,
    /// The region's length in bytes.
    pub len: u64,
    /// Base offset of the first batch; may be below the requested offset.
    pub base_offset: Offset,
    /// Base offset of the segment that contains the slice.
    pub segment_base_offset: Offset,
    /// An offset that is larger than those of all records in the slice: where a search for aborted
    /// transactions ends.
    pub end_offset_bound: Offset,
}

/// The batches that a log read found, and how much more data is available.
#[derive(Clone, Default)]
pub struct Found {
    /// The batches that fit the size limit; `None` if the first one does not.
    pub slice: Option<LogSlice>,
    /// Bytes from the first batch to the read's upper bound or the end of the segment, ignoring the
    /// size limit.
    pub available: u64,
    /// Whether a later segment has more data below the upper bound. A read never spans segments, so
    /// waiting for new records would not make it larger.
    pub goes_on: bool,
}

/// A planned read, which can be resolved to a file region without the log's lock.
#[derive(Clone)]
pub struct ReadPlan {
    segments: Arc<Vec<Arc<Segment>>>,
    first: usize,
    from: Offset,
    upper: Offset,
    log_end_offset: Offset,
    /// Bytes of the active segment that belong to the log.
    active_size: u64,
    epochs: LeaderEpochs,
    verification: Verification,
    skips_missing: bool,
}

impl Log {
    /// Plans a read from `from` up to `upper` (the high watermark or last stable offset). `None` if
    /// that range is empty.
    ///
    /// # Errors
    /// `OffsetOutOfRange` outside of the local start and end offset.
    pub fn plan_read(&self, from: Offset, upper: Offset) -> Result<Option<ReadPlan>, ReadError> {
        if from < self.local_start_offset() || from > self.log_end_offset {
            return Err(ReadError::OffsetOutOfRange {
                requested: from,
                log_start_offset: self.local_start_offset(),
                log_end_offset: self.log_end_offset,
            });
        }
        let upper = upper.min(self.log_end_offset);
        let Some(active) = self.active() else { return Ok(None) };
        if from >= upper {
            return Ok(None);
        }
        Ok(Some(ReadPlan {
            segments: self.segments.clone(),
            first: self.segment_for(from),
            from,
            upper,
            log_end_offset: self.log_end_offset,
            active_size: active.size()?,
            epochs: self.epochs.clone(),
            verification: Verification::None,
            skips_missing: false,
        }))
    }

    /// Reads up to `max_bytes` of whole batches below `upper`, starting with the one that contains
    /// `from`. With `min_one`, the first batch is returned even if it is larger. `None` if there is
    /// no batch to return.
    ///
    /// # Errors
    /// See [`ReadError`].
    pub fn read(
        &self,
        from: Offset,
        max_bytes: u64,
        min_one: bool,
        upper: Offset,
    ) -> Result<Option<LogSlice>, ReadError> {
        match self.plan_read(from, upper)? {
            Some(plan) => Ok(plan.resolve(max_bytes, min_one, ReadMode::MayWait)?.slice),
            None => Ok(None),
        }
    }

    /// The aborted transactions with records between `from` and `upper`, by first offset, for a
    /// `read_committed` Fetch response.
    ///
    /// # Errors
    /// I/O errors.
    pub fn aborted_transactions(
        &self,
        from: Offset,
        upper: Offset,
    ) -> Result<Vec<AbortedTransaction>, LogError> {
        let mut found = Vec::new();
        let segments = self.segments.clone();
        let first = if segments.is_empty() { 0 } else { self.segment_for(from) };
        for (index, segment) in segments.iter().enumerate().skip(first) {
            let complete =
                match segment.collect_aborted(from, upper, &mut found, ReadMode::MayWait)? {
                    Some(complete) => complete,
                    None => {
                        self.rebuild_aborted(index)?;
                        segment
                            .collect_aborted(from, upper, &mut found, ReadMode::MayWait)?
                            .unwrap_or(false)
                    }
                };
            if complete {
                break;
            }
        }
        found.sort_by_key(|entry| (entry.first_offset, entry.last_offset));
        Ok(found)
    }

    /// A read-only view of the log without its active segment. It lets
    /// [`Log::aborted_transactions`] read whole segments to rebuild their indexes without blocking
    /// the live log.
    #[must_use]
    pub fn sealed(&self) -> Log {
        let mut sealed =
            Log::empty(self.disk.clone(), &self.dir, self.config.clone(), self.last_write_ms);
        let mut segments = Vec::clone(&self.segments);
        sealed.log_end_offset = segments.pop().map_or(self.log_end_offset, |active| active.base());
        sealed.log_start_offset = self.log_start_offset.min(sealed.log_end_offset);
        sealed.segments = Arc::new(segments);
        sealed.epochs = self.epochs.clone();
        sealed.poison("these are only the sealed segments of a log");
        sealed
    }
}

impl ReadPlan {
    /// Makes the read verify the batches before it returns them.
    #[must_use]
    pub fn verifying(self, verification: Verification) -> ReadPlan {
        ReadPlan { verification, ..self }
    }

    /// Sets whether the read skips missing batches instead of failing.
    #[must_use]
    pub fn skipping_missing(self, skips_missing: bool) -> ReadPlan {
        ReadPlan { skips_missing, ..self }
    }

    /// Fails if one of these aborted transactions ends in a segment with missing batches, because
    /// it may appear aborted only through the loss of its commit marker.
    ///
    /// # Errors
    /// [`LogError::Damaged`], unless the read skips missing batches.
    pub fn check_markers(&self, aborted: &[AbortedTransaction]) -> Result<(), LogError> {
        for marker in aborted.iter().map(|entry| entry.last_offset).filter(|_| !self.skips_missing)
        {
            let index =
                self.segments.partition_point(|segment| segment.base() <= marker).saturating_sub(1);
            if let Some(damage) = self.segments[index].damage().pop()
                && damage.is_missing()
            {
                return Err(LogError::Damaged(Box::new(damage)));
            }
        }
        Ok(())
    }

    /// Bytes of one segment that belong to the log.
    fn size_of(&self, index: usize) -> Result<u64, LogError> {
        let size = self.segments[index].size()?;
        Ok(if index + 1 == self.segments.len() { size.min(self.active_size) } else { size })
    }

    /// Returns the aborted transactions that overlap a log slice read with this read plan; see
    /// [`Log::aborted_transactions`]. Returns `None` if a transaction index must be rebuilt first,
    /// which requires access to the log itself.
    ///
    /// # Errors
    /// As [`ReadPlan::resolve`].
    pub fn aborted_transactions(
        &self,
        slice: &LogSlice,
        mode: ReadMode,
    ) -> Result<Option<Vec<AbortedTransaction>>, LogError> {
        let mut found = Vec::new();
        let first =
            self.segments.partition_point(|segment| segment.base() < slice.segment_base_offset);
        for segment in &self.segments[first..] {
            match segment.collect_aborted(
                slice.base_offset,
                slice.end_offset_bound,
                &mut found,
                mode,
            )? {
                Some(true) => break,
                Some(false) => {}
                None => return Ok(None),
            }
        }
        found.sort_by_key(|entry| (entry.first_offset, entry.last_offset));
        Ok(Some(found))
    }

    /// Whether the slice's segment has been replaced. If so, the log may no longer list all aborted
    /// transactions of the slice.
    #[must_use]
    pub fn is_outdated(&self, slice: &LogSlice) -> bool {
        let at = self
            .segments
            .binary_search_by_key(&slice.segment_base_offset, |segment| segment.base());
        at.is_ok_and(|at| self.segments[at].is_retired())
    }

    /// Reads the batch that has `offset` into `buffer`, and verifies it. This is quicker than
    /// [`ReadPlan::resolve`], but returns `None` for whatever is unusual, such as a gap or damage.
    #[must_use]
    pub fn read_single<'b>(
        &self,
        offset: Offset,
        buffer: &'b mut Vec<u8>,
    ) -> Option<BatchView<'b>> {
        let index = self.segments.partition_point(|it| it.base() <= offset).checked_sub(1)?;
        let batch = self.segments[index].read_single(offset, self.size_of(index).ok()?, buffer)?;
        (self.from <= offset && batch.last_offset() < self.upper).then_some(batch)
    }

    /// Resolves the read to a file region; see [`Log::read`].
    ///
    /// # Errors
    /// I/O errors; [`LogError::Damaged`] for known damage and [`LogError::Corrupt`] for new damage;
    /// a cache miss ([`LogError::is_not_cached`]) in [`ReadMode::CachedOnly`];
    /// [`LogError::Replaced`] if the log has changed and the read must be planned again.
    pub fn resolve(
        &self,
        max_bytes: u64,
        min_one: bool,
        mode: ReadMode,
    ) -> Result<Found, LogError> {
        for index in self.first..self.segments.len() {
            let segment = &self.segments[index];
            let size = self.size_of(index)?;
            let Integrity { damage, fresh_from } = segment.integrity(self.from);
            let damage = damage.filter(|damage| !(self.skips_missing && damage.is_missing()));
            let next_base =
                self.segments.get(index + 1).map_or(self.log_end_offset, |next| next.base());

            let verify = |first_offset: Offset, start: u64, end: u64| {
                let is_fresh = fresh_from.is_some_and(|fresh_from| start >= fresh_from);
                match self.verification {
                    Verification::None => Ok(()),
                    Verification::ByAge if is_fresh => Ok(()),
                    verification => {
                        let bounds =
                            Bounds { size, end_offset: next_base, epochs: self.epochs.clone() };
                        segment.verify(
                            self.from..first_offset,
                            start..end,
                            bounds,
                            (verification, mode),
                        )
                    }
                }
            };

            let readable = damage.as_ref().map_or(size, |damage| damage.bytes.start.min(size));
            let Some(first) =
                segment.locate(self.from, size, mode)?.filter(|it| it.position < readable)
            else {
                // No batch was found, so verify the segment's tail: a corrupt batch offset must not
                // be mistaken for a compaction gap.
                verify(next_base, readable, readable)?;
                match damage {
                    Some(damage) => return Err(LogError::Damaged(Box::new(damage))),
                    None => continue,
                }
            };

            if first.header.last_offset() >= self.upper {
                verify(first.header.base_offset, first.position, first.position)?;
                break;
            }

            let first_excluded =
                if self.upper < next_base { segment.locate(self.upper, size, mode)? } else { None };
            let limit = first_excluded
                .map_or(size, |first_excluded| first_excluded.position)
                .clamp(first.position, readable);
            let goes_on = self.upper > damage.map_or(next_base, |damage| damage.offsets.start);
            let found = Found { slice: None, available: limit - first.position, goes_on };
            let Some(end) = end(segment, &first, limit, max_bytes, min_one, mode)? else {
                return Ok(found);
            };

            verify(first.header.base_offset, first.position, end)?;
            let bound = if end == size { None } else { segment.offset_after(end, mode)? };
            let slice = LogSlice {
                file: segment.file()?,
                position: first.position,
                len: end - first.position,
                base_offset: first.header.base_offset,
                segment_base_offset: segment.base(),
                end_offset_bound: bound.map_or(next_base, |offset| offset.min(next_base)),
            };
            return Ok(Found { slice: Some(slice), ..found });
        }

        Ok(Found::default())
    }
}

/// Returns the file position after the last whole batch that fits into `max_bytes`. If the first
/// batch does not fit, returns its end if `min_one` is set, and otherwise `None`. Partial batches
/// are excluded, because a client would mistake one for an oversized record, and it would use
/// response space that other partitions need.
fn end(
    segment: &Segment,
    first: &Located,
    limit: u64,
    max_bytes: u64,
    min_one: bool,
    mode: ReadMode,
) -> Result<Option<u64>, LogError> {
    let end = first.position.saturating_add(max_bytes);
    Ok(match () {
        () if end >= limit => Some(limit),
        () if end >= first.end() => Some(segment.aligned_end(first.end(), end, mode)?),
        () => min_one.then(|| first.end()),
    })
}
