//! Keeps a rebuild from destroying the only copy of records that the leader has lost.

use std::ops::Range;
use std::sync::Arc;

use headwater_base::{LeaderEpoch, Offset};
use headwater_log::{Log, LogError, is_accepted_loss};
use headwater_records::BatchHeader;

use super::{Corruption, FollowError, Partition};

impl Partition {
    /// Continues a rebuild with the old log's records, because its fetch at `from` has met offsets
    /// that are `damaged` on every in-sync replica. Runs on an I/O thread.
    ///
    /// # Errors
    /// See [`FollowError`].
    pub fn salvage(
        self: &Arc<Self>,
        epoch: LeaderEpoch,
        from: Offset,
        damaged: Range<Offset>,
        now_ms: i64,
    ) -> Result<(), FollowError> {
        let unsalvageable = || FollowError::Corrupt(Corruption::Unsalvageable(damaged.clone()));
        let read = {
            let _reshaping = self.reshaping();
            let state = self.state();
            state.check_follows(self, epoch)?;

            let (start, end) = (state.log.log_start_offset(), state.log.log_end_offset());
            if damaged.start < from.max(start) || damaged.end > end {
                return Err(unsalvageable());
            }

            let planned = state.log.plan_salvage(damaged.clone());
            drop(state);
            planned.and_then(|salvage| salvage.read())
        };

        let (batches, next) = match read {
            Ok(Some(salvaged)) => salvaged,
            Ok(None) | Err(LogError::Damaged(_)) => return Err(unsalvageable()),
            Err(LogError::Replaced(_)) => return Err(FollowError::Outdated),
            Err(error) => return Err(self.disk_failed("a rebuild", error)),
        };
        self.append_salvaged(epoch, from..next, &batches, now_ms)?;

        if !batches.is_empty() {
            tracing::warn!(partition = %self.name, start = %damaged.start, end = %next,
                "the rebuild keeps this replica's records where the leader's are damaged; they may \
                 include deleted keys whose tombstones have expired");
        }
        Ok(())
    }

    /// Whether the log ends inside a range whose loss the leader has accepted. The batch that was
    /// `fetched` for that range cannot be appended, so only a rebuild passes it.
    pub(super) fn ends_in_accepted_loss(&self, from: Offset, fetched: &[u8]) -> bool {
        BatchHeader::parse(fetched).is_ok_and(|it| it.base_offset < from && is_accepted_loss(&it))
            && self.extent().0 < from
            && !self.settings.load().topic.tier.is_enabled
    }

    /// Sets aside the records of the `old` log whose loss the leader has accepted.
    pub(super) fn set_aside_lost(
        &self,
        old: &Log,
        new: &Log,
        lost: &[Range<Offset>],
        now_ms: i64,
    ) -> Result<(), LogError> {
        for offsets in lost {
            if !old.set_aside_into(new, offsets.clone(), now_ms)?.is_empty() {
                self.directory().counters.committed_truncations.add_shared(1);
                tracing::error!(partition = %self.name, start = %offsets.start, end = %offsets.end,
                    "truncated committed records because their loss was accepted without this \
                     replica; they are set aside for seven days");
            }
        }
        Ok(())
    }
}
