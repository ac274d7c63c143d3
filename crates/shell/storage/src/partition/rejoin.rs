//! When a damaged preferred replica stays out of the ISR although it has caught up.
//!
//! Every controller's preferred election chooses only an ISR member. So while the replica stays out, the leadership can reach a complete
//! replica and remain there until the repair ends. The replica keeps replicating, and rejoins as soon as the ISR needs it.

use headwater_base::{NodeId, Offset};
use headwater_metadata::Partition as Registration;
use headwater_replica::deferring_isr;

use super::handover::MIN_TENURE_MS;
use super::{Partition, State};

/// How long the replica stays out after an election or a partial repair. A damaged leader hands over within that time.
const PROGRESS_TIMEOUT_MS: u64 = 2 * MIN_TENURE_MS;
/// How long the ISR may be too small. Another damaged replica that has handed over rejoins within that time.
const SMALL_ISR_TIMEOUT_MS: u64 = 1_500;

/// The conditions for staying out of the ISR. Times are monotonic.
#[derive(Default)]
pub(super) struct Rejoin {
    is_preferred_outside_isr: bool,
    progress_deadline_ms: u64,
    /// From this time on, the ISR needs the replica.
    needed_from_ms: u64,
}

impl Rejoin {
    /// Applies the partition's metadata. The ISR needs `node` if it has fewer than `min_isr` other members, or only one.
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

    /// Records an election or a partial repair.
    pub(super) fn progressed(&mut self, now_ms: u64) {
        self.progress_deadline_ms = now_ms + PROGRESS_TIMEOUT_MS;
    }
}

impl Partition {
    /// The log start offset for a follower's fetch, which also tells the leader whether to add the replica to the ISR.
    pub(super) fn reported_log_start(&self, state: &State) -> Offset {
        let (rejoin, start) = (&state.rejoin, state.log.log_start_offset());
        let stays_out = rejoin.is_preferred_outside_isr
            && self.now_ms() < rejoin.progress_deadline_ms.min(rejoin.needed_from_ms)
            && !state.log.damage().is_empty();
        if stays_out { deferring_isr(start) } else { start }
    }
}
