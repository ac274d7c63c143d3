//! Known damage of a segment, and the verification of a range before it is served.
//!
//! | range | verified |
//! |---|---|
//! | appended to the active segment since its file was opened | nothing: this is the hot path |
//! | large, in the page cache, and in a segment that this process wrote | headers |
//! | any other | headers and CRCs |
//!
//! Lookups and index rebuilds skip known damage, so the batches around it stay readable.

use std::ops::Range;

use headwater_base::Offset;

use super::scan::HeaderScan;
use super::verify::{Bounds, Verifier};
use super::{Segment, State};
use crate::damage::Damage;
use crate::disk::ReadMode;
use crate::error::LogError;
use crate::names::FileKind;

/// The largest byte range that is fully verified, including CRCs, even by a non-blocking read.
const SMALL_RANGE_BYTES: u64 = 64 << 10;
/// The batch size from which a header-only verification reads each header separately and skips the
/// record data.
const SPARSE_BATCH_BYTES: usize = 4 << 10;
const CHUNK_BYTES: u64 = 256 << 10;

/// How much of a range is verified before it is served.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verification {
    /// The log verifies nothing, because the reader verifies the batches.
    None,
    /// The log verifies batches on read according to their age: older ones more thoroughly, and
    /// recently appended ones not at all.
    ByAge,
    /// Verifies the header and CRC of every batch.
    Full,
}

/// A segment's known corruption and its recently appended byte range. A read uses them to decide
/// which batches it must verify.
pub(crate) struct Integrity {
    /// The first known damage that the read would reach.
    pub(crate) damage: Option<Damage>,
    /// The position of the first byte appended since the segment file was opened; see
    /// [`State::fresh_from`].
    pub(crate) fresh_from: Option<u64>,
}

impl Segment {
    /// Returns what a read from offset `from` must check against: the segment's next known damaged
    /// range, and where its recently appended data begins.
    pub(crate) fn integrity(&self, from: Offset) -> Integrity {
        let state = self.lock();
        let damage = state.damage.iter().find(|damage| damage.offsets.end > from).cloned();
        Integrity { damage, fresh_from: state.fresh_from }
    }

    /// The known damage, in file order.
    pub(crate) fn damage(&self) -> Vec<Damage> {
        self.lock().damage.clone()
    }

    /// Records a damaged range of the segment, merging it with known ranges that it overlaps.
    /// Returns false if the whole range was already known.
    pub(crate) fn add_damage(&self, mut new: Damage) -> bool {
        let mut state = self.lock();
        if let Some(missing) = state.damage.last().filter(|known| known.is_missing()) {
            new.offsets.end = new.offsets.end.min(missing.offsets.start);
        }
        let overlaps =
            |known: &Damage| known.bytes.start < new.bytes.end && new.bytes.start < known.bytes.end;
        let (merged, mut kept): (Vec<_>, Vec<_>) = state.damage.iter().cloned().partition(overlaps);
        for known in &merged {
            new.bytes = new.bytes.start.min(known.bytes.start)..new.bytes.end.max(known.bytes.end);
            new.offsets =
                new.offsets.start.min(known.offsets.start)..new.offsets.end.max(known.offsets.end);
        }
        if merged.iter().any(|known| known.bytes == new.bytes) {
            return false;
        }
        kept.push(new);
        kept.sort_by_key(|damage| damage.bytes.start);
        state.set_damage(kept);
        true
    }

    /// Replaces the known damage after a repair.
    pub(crate) fn set_damage(&self, damage: Vec<Damage>) {
        self.lock().set_damage(damage);
    }

    /// Marks the indexes to be rebuilt at their next use.
    pub(crate) fn distrust_indexes(&self) {
        self.lock().distrust_indexes();
    }

    /// Verifies the batches in the byte range `bytes`, which an offset lookup returned. `gap` is
    /// the range from the requested offset to the first offset found.
    ///
    /// Also verifies the batches that the offset lookup skipped and the header after the range,
    /// because corruption there can hide records or misplace the end of the range.
    pub(crate) fn verify(
        &self,
        gap: Range<Offset>,
        bytes: Range<u64>,
        bounds: Bounds,
        (verification, mode): (Verification, ReadMode),
    ) -> Result<(), LogError> {
        let (file, start, known, is_own) = {
            let mut state = self.lock();
            self.load_tail(&mut state, mode)?;
            let start = self
                .floor_entry(&mut state, gap.start + -1, mode)?
                .map_or(0, |entry| entry.position.into());
            (self.log_file(&mut state)?, start.min(bytes.start), state.damage.clone(), state.is_own)
        };

        let is_large = mode == ReadMode::CachedOnly && bytes.end - bytes.start > SMALL_RANGE_BYTES;
        if is_large && (!is_own || verification == Verification::Full) {
            return Err(LogError::not_cached(&self.path(FileKind::Log)));
        }

        let chunk = (bytes.end - start + SPARSE_BATCH_BYTES as u64).min(CHUNK_BYTES) as usize;
        let mut scan = HeaderScan::new(file, start, bounds.size, chunk).reading(mode);
        if is_large {
            scan = scan.sparse_from(SPARSE_BATCH_BYTES);
        }
        let mut verifier = Verifier::new(scan, self.base, bounds, known);

        while verifier.position() <= bytes.end {
            let position = verifier.position();
            // If the lookup found an offset gap, also check the CRCs of the preceding batches,
            // because a corrupt record count can cause such a gap.
            let with_crc = if position < bytes.start {
                !gap.is_empty()
            } else {
                !is_large && position < bytes.end
            };
            match verifier.next(with_crc).map_err(self.failed(FileKind::Log))? {
                None => break,
                Some(Ok(_)) => {}
                Some(Err(fault)) => {
                    return Err(self.damaged(
                        fault.position,
                        fault.offset,
                        "a valid batch",
                        fault.cause,
                    ));
                }
            }
        }

        Ok(())
    }
}

impl State {
    /// Replaces the segment's damaged ranges and marks its indexes for a rebuild, because they may
    /// refer to batches that are now skipped or lack repaired ones.
    fn set_damage(&mut self, damage: Vec<Damage>) {
        self.damage = damage;
        self.distrust_indexes();
    }

    pub(super) fn distrust_indexes(&mut self) {
        self.forget_indexes();
        self.indexes_outdated = true;
        self.time_bounds = None;
    }
}
