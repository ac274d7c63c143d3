//! Verification of stored batches, including the header fields that the CRC does not cover.
//!
//! | field | checked against |
//! |---|---|
//! | base offset | the end of the previous batch, the start of the next one, and the end of the segment |
//! | length | the CRC, and the header that must follow |
//! | leader epoch | the leader epoch cache |
//! | magic | the known formats, and the CRC of the format that it names |
//!
//! Offset gaps between batches are valid, because compaction leaves them. A corrupt base offset
//! that still falls within such a gap cannot be detected.

use std::io;
use std::sync::Arc;

use headwater_base::{LeaderEpoch, Offset};
use headwater_records::{BatchHeader, BatchView};

use super::scan::{HeaderScan, Located};
use super::torn::next_valid;
use crate::damage::Damage;
use crate::disk::DiskFile;
use crate::epochs::LeaderEpochs;

/// The size above which a batch is read only if a valid header follows it, because a corrupt length
/// field can span most of the segment.
const LARGE_BATCH_BYTES: usize = 4 << 20;

/// A segment's size, end offset and leader epochs, which the log knows without reading it.
#[derive(Clone)]
pub(crate) struct Bounds {
    /// The segment's size in bytes.
    pub(crate) size: u64,
    /// Base offset of the next segment, or the log end offset.
    pub(crate) end_offset: Offset,
    pub(crate) epochs: LeaderEpochs,
}

/// A batch that failed verification.
pub(crate) struct Fault {
    pub(crate) position: u64,
    /// The offset at which the damage begins: the offset after the last valid batch.
    pub(crate) offset: Offset,
    pub(crate) cause: String,
    /// The file position from which to search for the next valid batch after this corruption.
    resume_from: u64,
}

/// Walks batches and verifies each. It skips known damage.
pub(crate) struct Verifier {
    scan: HeaderScan,
    bounds: Bounds,
    known: Vec<Damage>,
    expected: Offset,
    /// Whether the previous batch is unknown or its leader epoch differed from the leader epoch
    /// cache. If so, a mismatch in the current batch is not reported.
    after_other_epoch: bool,
}

impl Verifier {
    /// Creates a batch verifier. `scan` must start at a batch and cover the rest of the segment,
    /// whose base offset is `base`.
    pub(crate) fn new(
        scan: HeaderScan,
        base: Offset,
        bounds: Bounds,
        known: Vec<Damage>,
    ) -> Verifier {
        let after_other_epoch = scan.position() > 0;
        Verifier { scan: scan.skipping(&known), bounds, known, expected: base, after_other_epoch }
    }

    /// Where the next batch starts.
    pub(crate) fn position(&self) -> u64 {
        self.scan.position()
    }

    /// Verifies the next batch, including its CRC if `with_crc` is set. Returns `None` at the end
    /// of the segment.
    pub(crate) fn next(&mut self, with_crc: bool) -> io::Result<Option<Result<Located, Fault>>> {
        for damage in &self.known {
            if damage.bytes.start == self.scan.position() {
                self.scan.seek(damage.bytes.end);
                self.expected = damage.offsets.end;
            }
        }
        let position = self.scan.position();
        let offset = self.expected;
        let (cause, resume_from) = match self.scan.next()? {
            None => return Ok(None),
            Some(Err(broken)) => (broken.to_string(), position + 1),
            Some(Ok(batch)) => match self.find_fault(&batch, with_crc)? {
                Some(fault) => fault,
                None => {
                    self.expected = batch.header.next_offset();
                    return Ok(Some(Ok(batch)));
                }
            },
        };
        Ok(Some(Err(Fault { position, offset, cause, resume_from })))
    }

    /// The bytes of the batch that [`Verifier::next`] returned last.
    pub(crate) fn batch(&mut self, batch: &Located) -> io::Result<&[u8]> {
        self.scan.batch(batch)
    }

    /// Returns a batch's defect, if any, and the first position at which a valid batch may follow.
    fn find_fault(&mut self, batch: &Located, with_crc: bool) -> io::Result<Option<(String, u64)>> {
        let header = &batch.header;
        if (with_crc || header.magic != 2)
            && let Some(cause) = self.crc_fault(batch)?
        {
            // Skip the whole corrupt batch if the next batch's base offset confirms its length,
            // because record data may contain bytes that look like batches.
            let following = self.scan.peek()?.map(|next| next.header.base_offset);
            let following =
                following.or((batch.end() == self.bounds.size).then_some(self.bounds.end_offset));
            let length_holds = following == Some(header.next_offset());
            return Ok(Some((cause, if length_holds { batch.end() } else { batch.position + 1 })));
        }

        let base = header.base_offset;
        let expected = self.expected;
        let end = self.bounds.end_offset;
        if base < expected
            || base >= end
            || header.last_offset_delta < 0
            || header.next_offset() > end
        {
            return Ok(Some((
                format!("base offset {base} is outside {expected}..{end}"),
                batch.end(),
            )));
        }

        if base > expected
            && let Some(next) = self.scan.peek()?
            && next.header.base_offset < header.next_offset()
        {
            // Two batches overlap, so this base offset is too high or the next is too low. Treat
            // both batches as damaged, unless this one would exactly fill the offset gap before the
            // next; then only this one is damaged.
            let fits =
                expected + i64::from(header.last_offset_delta) + 1 == next.header.base_offset;
            let cause = format!(
                "base offset {base} overlaps the next batch at {}",
                next.header.base_offset
            );
            return Ok(Some((cause, if fits { batch.end() } else { next.end() })));
        }

        Ok(self.epoch_fault(header)?.map(|cause| (cause, batch.end())))
    }

    fn crc_fault(&mut self, batch: &Located) -> io::Result<Option<String>> {
        let size = batch.header.size();
        if size > LARGE_BATCH_BYTES && self.scan.is_broken_ahead()? {
            return Ok(Some(format!("no batch follows a length of {size} bytes")));
        }
        let verified =
            BatchView::parse(self.scan.batch(batch)?).and_then(|batch| batch.verify_crc());
        Ok(verified.err().map(|error| error.to_string()))
    }

    /// Reports a batch whose leader epoch differs from the leader epoch cache. The cache has no
    /// checksum, so the batch is trusted if an adjacent batch also disagrees with the cache.
    fn epoch_fault(&mut self, header: &BatchHeader) -> io::Result<Option<String>> {
        let cached = self.other_epoch(header);
        let after_other_epoch = std::mem::replace(&mut self.after_other_epoch, cached.is_some());
        let Some(cached) = cached.filter(|_| !after_other_epoch) else { return Ok(None) };
        if self.scan.peek()?.is_some_and(|next| self.other_epoch(&next.header).is_some()) {
            return Ok(None);
        }
        Ok(Some(format!("leader epoch {} instead of {cached}", header.leader_epoch)))
    }

    /// If a batch's leader epoch disagrees with the leader epoch cache, returns the cached epoch.
    fn other_epoch(&self, header: &BatchHeader) -> Option<LeaderEpoch> {
        let cached = self.bounds.epochs.epoch_for_offset(header.base_offset)?;
        (header.leader_epoch != LeaderEpoch::NONE && header.leader_epoch != cached)
            .then_some(cached)
    }

    /// Continues at the next valid batch, and returns the damaged range before it.
    pub(crate) fn skip(
        &mut self,
        fault: Fault,
        file: &Arc<dyn DiskFile>,
        path: String,
    ) -> io::Result<Damage> {
        let Bounds { size, end_offset, .. } = self.bounds;
        let mut from = fault.resume_from;
        let mut resume = (size, end_offset);
        while let Some(position) = next_valid(file, from, size, fault.offset)? {
            self.scan.seek(position);
            if let Some(Ok(Located { header, .. })) = self.scan.next()?
                && header.next_offset() <= end_offset
                && !self.scan.is_broken_ahead()?
                && self
                    .scan
                    .peek()?
                    .is_none_or(|next| next.header.base_offset >= header.next_offset())
            {
                resume = (position, header.base_offset);
                break;
            }
            from = position + 1;
        }

        self.scan.seek(resume.0);
        (self.expected, self.after_other_epoch) = (resume.1, false);

        let bytes = fault.position..resume.0;
        let offsets = fault.offset..resume.1;
        Ok(Damage { file: path, bytes, offsets, cause: fault.cause })
    }
}
