//! Finding damage in a partition's log: after a failed read, by the scrub, and when a follower
//! makes no progress.
//!
//! Batches known to be damaged are never served. A leader with a damaged log gives up leadership
//! (`handover.rs`), and a follower fetches the damaged range again (`refetch.rs`).

use std::io::ErrorKind;

use headwater_base::{NodeId, Offset};
use headwater_log::{AsideKind, Damage, Inspection, LogError, SetAside, Verification};

use super::{Partition, State};

/// While a reader waits for a log integrity check, the partition's state is rechecked each time
/// this many bytes have been verified.
const STEP_BYTES: u64 = 16 << 20;

/// The state of an integrity check (scrub) that reads one closed segment to find corruption.
pub struct SegmentScrub {
    inspection: Inspection,
    /// The partition's truncation count when this segment scrub was planned. If the count has
    /// changed since, the scrub's result is outdated.
    truncations: u64,
    /// Whether this is a background scrub. False for the inspection after a failed operation, whose
    /// caller may hold locks.
    is_background: bool,
}

impl SegmentScrub {
    /// The end offset (exclusive) of the inspected segment.
    #[must_use]
    pub fn end_offset(&self) -> Offset {
        self.inspection.end_offset()
    }
}

/// Tracks followers that fetch the same offset repeatedly although the leader has more records. The
/// protocol has no other way for a follower to report that it cannot append the fetched batches.
#[derive(Default)]
pub(super) struct Stalls(Vec<(NodeId, Offset, u32)>);

impl Stalls {
    pub(super) fn fetched(&mut self, node: NodeId, offset: Offset, log_end_offset: Offset) {
        let known = self
            .0
            .iter()
            .position(|(follower, ..)| *follower == node)
            .map(|at| self.0.swap_remove(at));
        if offset < log_end_offset {
            let repeats = known
                .filter(|(_, last, _)| *last == offset)
                .map_or(0, |(.., repeats)| repeats.saturating_add(1));
            self.0.push((node, offset, repeats));
        }
    }

    /// Chooses how thoroughly to verify the batches read at offset `from`. When a follower first
    /// repeats a fetch at that offset, it may have received corrupt data, so they are verified
    /// fully even if they were written recently.
    pub(super) fn verification(&self, from: Offset) -> Verification {
        let is_suspect = self.0.iter().any(|(_, offset, repeats)| *offset == from && *repeats == 1);
        if is_suspect { Verification::Full } else { Verification::ByAge }
    }
}

pub(super) fn is_not_found(error: &LogError) -> bool {
    matches!(error, LogError::Io { source, .. } if source.kind() == ErrorKind::NotFound)
}

impl Partition {
    /// The known damage that makes records unreadable.
    #[must_use]
    pub fn damage(&self) -> Vec<Damage> {
        self.state().log.damage()
    }

    /// Lists the files that preserve committed records which this replica truncated from its log.
    /// An operator acknowledges the data loss by removing these files.
    #[must_use]
    pub fn truncated_committed(&self) -> Vec<SetAside> {
        let mut files = self.state().log.set_aside().to_vec();
        let disk = &self.directory().disk;
        files.retain(|aside| {
            aside.kind == AsideKind::Committed && disk.exists(&aside.file).unwrap_or(true)
        });
        files
    }

    /// Whether the log has segments other than the active one, which the background scrub can
    /// verify.
    #[must_use]
    pub fn has_closed_segments(&self) -> bool {
        self.state().log.segment_count() > 1
    }

    /// Plans the scrub of the first closed segment that ends after `from`.
    ///
    /// # Errors
    /// I/O errors.
    pub fn plan_scrub(&self, from: Offset) -> Result<Option<SegmentScrub>, LogError> {
        let state = self.state();
        if state.check_open(self).is_err() {
            return Ok(None);
        }
        Ok(state.log.plan_scrub(from)?.map(|inspection| SegmentScrub {
            inspection,
            truncations: state.truncations,
            is_background: true,
        }))
    }

    /// Verifies about `max_bytes` more bytes of a segment, and returns the number verified: 0 if
    /// the segment is finished or no longer part of the log. Runs on an I/O thread.
    ///
    /// # Errors
    /// I/O errors.
    pub fn scrub(&self, scrub: &mut SegmentScrub, max_bytes: u64) -> Result<u64, LogError> {
        let stepped = scrub.inspection.step(max_bytes);
        if stepped.as_ref().is_err_and(is_not_found) && scrub.is_background {
            match self.recreate_file(scrub) {
                Ok(missing) => self.report_damage(&missing),
                Err(LogError::Replaced(_)) => {}
                Err(error) => return Err(error),
            }
            return Ok(0);
        }
        let found = {
            let mut state = self.state();
            let is_outdated = state.truncations != scrub.truncations
                || matches!(stepped, Err(LogError::Replaced(_)));
            if is_outdated || state.check_open(self).is_err() {
                return Ok(0);
            }
            state.log.record_damage(&mut scrub.inspection)
        };
        self.report_damage(&found);
        stepped
    }

    /// Checks whether another program has deleted the closed segment with offset `from`. If so,
    /// records its batches as missing, so that the failed read does not take the log directory
    /// offline.
    pub(super) fn find_deleted_file(&self, from: Offset) -> bool {
        let Ok(Some(mut scrub)) = self.plan_scrub(from) else { return false };
        self.scrub(&mut scrub, 1).is_ok()
            && self.damage().iter().any(|it| it.is_missing() && it.offsets.contains(&from))
    }

    fn recreate_file(&self, scrub: &SegmentScrub) -> Result<Vec<Damage>, LogError> {
        let (_reshaping, _syncing) = (self.reshaping(), self.syncing());
        let mut state = self.state();
        state.check_open(self).map_err(|_| LogError::Replaced(self.name.to_string()))?;
        state.log.recreate_file(&scrub.inspection)
    }

    /// Fails if batches before `offset` are missing and another replica may have them, because a
    /// timestamp lookup would overlook their records.
    pub(super) fn check_complete_before(&self, offset: Offset) -> Result<(), LogError> {
        let missing =
            self.damage().into_iter().find(|it| it.is_missing() && it.offsets.start < offset);
        missing
            .filter(|_| !self.is_alone())
            .map_or(Ok(()), |damage| Err(LogError::Damaged(Box::new(damage))))
    }

    /// Counts and logs new log damage, and starts the handover of leadership to another replica.
    pub(crate) fn report_damage(&self, found: &[Damage]) {
        let directory = self.directory();
        for damage in found.iter().filter(|damage| !damage.offsets.is_empty()) {
            directory.counters.damaged_ranges.add_shared(1);
            let consequence = if damage.is_missing() && self.is_alone() {
                "the partition has no other replica, so consumers skip the range"
            } else {
                "the range is not served until it is repaired from another replica"
            };
            tracing::error!(
                partition = %self.name,
                dir = %directory.path,
                %damage,
                "the log is damaged; {consequence}"
            );
            directory.impaired.notify_one();
        }
    }

    /// If `error` reports new damage, inspects that segment so that later reads work around the
    /// damage. Returns whether it did; then the failed operation can be tried again. It reads a
    /// whole segment, and takes the partition's lock.
    pub(crate) fn locate_damage(&self, error: &LogError) -> bool {
        let LogError::Corrupt { file, .. } = error else { return false };
        let planned = {
            let state = self.state();
            state.log.plan_inspection(file).map(|plan| {
                plan.map(|inspection| SegmentScrub {
                    inspection,
                    truncations: state.truncations,
                    is_background: false,
                })
            })
        };
        let Ok(Some(mut scrub)) = planned else { return false };
        loop {
            match self.scrub(&mut scrub, STEP_BYTES) {
                Ok(0) => break,
                Ok(_) => {}
                Err(_) => return false,
            }
        }
        // Stop trusting the segment's indexes: if its batches are valid, the read error came from
        // an index entry that does not point at a batch boundary.
        scrub.inspection.distrust_indexes();
        true
    }
}

impl State {
    /// Fails if this log has lost the batches just before `end`, unless it is the only replica. A
    /// follower's last leader epoch may have been lost with them. Reporting that as a divergence
    /// would make the follower truncate its own copy of those batches.
    pub(super) fn check_epochs_known(&self, end: Offset) -> Result<(), LogError> {
        let missing =
            self.log.damage().into_iter().find(|it| it.is_missing() && it.offsets.end == end);
        missing
            .filter(|_| !self.is_only_replica())
            .map_or(Ok(()), |damage| Err(LogError::Damaged(Box::new(damage))))
    }
}
