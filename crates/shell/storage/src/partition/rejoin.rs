//! Keeps a preferred replica with a damaged log out of the ISR during its repair, even though it
//! has caught up with the leader.
//!
//! Preferred leader election chooses only ISR members. Keeping the damaged replica out of the ISR
//! therefore lets an intact replica lead until the repair ends. The damaged replica keeps
//! replicating, and rejoins as soon as the ISR is too small without it.

use headwater_base::{NodeId, Offset};
use headwater_metadata::Partition as Registration;
use headwater_replica::deferring_isr;

use super::handover::MIN_TENURE_MS;
use super::{Partition, State};

/// How long a damaged preferred replica stays out of the ISR after a leader election or a partial
/// repair. That is long enough for a damaged leader to hand over its leadership.
const PROGRESS_TIMEOUT_MS: u64 = 2 * MIN_TENURE_MS;
/// How long the ISR may stay too small before a preferred replica with a damaged log stops
/// deferring its return to the ISR. The delay lets another damaged replica, which has just handed
/// over its leadership, rejoin first.
const SMALL_ISR_TIMEOUT_MS: u64 = 1_500;

/// The state that decides how long a damaged preferred replica stays out of the ISR although it has
/// caught up. Times are monotonic.
#[derive(Default)]
pub(super) struct Rejoin {
    is_preferred_outside_isr: bool,
    progress_deadline_ms: u64,
    /// The time at which the damaged replica stops deferring its return to the ISR, because the ISR
    /// is too small without it.
    needed_from_ms: u64,
}

impl Rejoin {
    /// Updates two conditions from new partition metadata: whether `node` is the preferred leader
    /// but outside the ISR, and whether the ISR is too small without `node`. Too small means fewer
    /// than `min_isr` other members, or fewer than two.
    pub(super) fn registered(
        &mut self,
        node: NodeId,
        registration: &Registration,
        min_isr: usize,
        now_ms: u64,
    ) {
        self.is_preferred_outside_isr =
            registration.replicas.first() == Some(&node) && !registration.isr.contains(&node);
        let peers = registration.isr.iter().filter(|id| **id != node).count();
        self.needed_from_ms = if peers >= min_isr.max(2) {
            u64::MAX
        } else {
            self.needed_from_ms.min(now_ms + SMALL_ISR_TIMEOUT_MS)
        };
    }

    /// Restarts the progress timeout of a damaged replica that is rejoining the ISR, after a leader
    /// election or a partial repair of its log.
    pub(super) fn progressed(&mut self, now_ms: u64) {
        self.progress_deadline_ms = now_ms + PROGRESS_TIMEOUT_MS;
    }
}

impl Partition {
    /// The log start offset that this follower sends in Fetch requests. A damaged preferred replica
    /// sends a special value that asks the leader not to add it to the ISR yet.
    pub(super) fn reported_log_start(&self, state: &State) -> Offset {
        let rejoin = &state.rejoin;
        let start = state.log.log_start_offset();
        let stays_out = rejoin.is_preferred_outside_isr
            && self.now_ms() < rejoin.progress_deadline_ms.min(rejoin.needed_from_ms)
            && !state.log.damage().is_empty();
        if stays_out { deferring_isr(start) } else { start }
    }
}
