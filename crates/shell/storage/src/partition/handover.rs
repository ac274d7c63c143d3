//! Decides when a replica asks the controller to remove it from the ISR. If it is the leader, that
//! transfers leadership to another in-sync replica.
//!
//! | impairment | leader | follower |
//! |---|---|---|
//! | the disk is full | leaves | leaves, and rejoins by fetching when there is space |
//! | the log is damaged | leaves, and rejoins as a follower (`rejoin.rs`) | stays, and repairs the range |
//! | the object store is unusable | leaves if a follower can use it, and rejoins as a follower | stays |
//!
//! A follower with a damaged log keeps fetching the first offset of each damaged range. If all
//! in-sync followers fetch the ranges that the leader also lacks, the leader knows that
//! transferring leadership cannot repair them.

use headwater_base::backoff::Backoff;
use headwater_base::error_code::ErrorCode;
use headwater_base::{LeaderEpoch, NodeId, Offset};

use super::{Partition, Role, State};

/// How many times a replica with a damaged log may give up leadership without a backoff, until it
/// is repaired. More than one is allowed because the next leader may be damaged too, while a later
/// one has a complete log.
const HANDOVERS_WITHOUT_BACKOFF: u32 = 2;
/// The initial backoff between a damaged leader's attempts to give up leadership, after
/// `HANDOVERS_WITHOUT_BACKOFF` attempts. It doubles each time, because the log may be impossible to
/// repair.
const FIRST_BACKOFF_MS: u64 = 60_000;
const MAX_BACKOFF_MS: u64 = 64 * FIRST_BACKOFF_MS;
/// The minimum time that a new leader with a damaged log keeps leadership before handing it over.
/// The previous leader may need that time to repair its own damaged range from the new leader.
pub(super) const MIN_TENURE_MS: u64 = 3_000;
/// How long the leader takes a follower's failed fetch as evidence that the follower lacks that
/// offset. A follower that still lacks it retries within this time.
const FAILED_FETCH_EXPIRY_MS: u64 = 12_000;
/// A leader remembers for a limited time that a follower's fetch of a damaged offset failed. This
/// much is added to that time for each damaged range, because with more ranges the follower retries
/// each one less often.
const EXPIRY_PER_RANGE_MS: u64 = 200;

/// Why a replica should leave the ISR.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Impairment {
    /// The replica cannot append because its disk is full.
    DiskFull,
    /// The replica is the leader, and its log has damaged records that it cannot serve.
    Damaged,
    /// The replica is the leader, and cannot read its remote records although a follower can.
    StoreUnreadable,
}

/// The result of a request to leave the ISR.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum HandoverOutcome {
    /// The request to leave the ISR succeeded: this replica is no longer a member.
    Accepted,
    /// The controller cannot remove a replica from the ISR at the replica's own request, because it
    /// runs Apache Kafka or an earlier Headwater release.
    Unsupported,
    /// The request to leave the ISR must be retried: the partition's state changed meanwhile, or
    /// the controller did not respond.
    Retry,
}

/// A follower's fetch that failed because its offset is the start of a damaged range in the
/// leader's log.
struct FailedFetch {
    follower: NodeId,
    offset: Offset,
    expires_ms: u64,
}

#[derive(Default)]
pub(super) struct Handover {
    /// For each follower and damaged offset range, the latest fetch that this replica could not
    /// serve since it became the leader.
    failed_fetches: Vec<FailedFetch>,
    /// The number of leadership handovers after which the new leader did not repair this replica's
    /// damaged log.
    failed_repairs: u32,
    /// The leader epoch in which this replica is giving up leadership, if any.
    draining: Option<LeaderEpoch>,
    /// The replica gave up leadership because its log is damaged, and has not yet tried to repair
    /// it.
    awaits_repair: bool,
    /// Whether the replica has already given up leadership because of log damage since its last
    /// complete repair. This prevents repeated handovers.
    has_handed_over: bool,
    /// How often this replica's leadership handover has backed off since its log was last repaired.
    /// Determines the next exponential back-off.
    attempts: u32,
    /// The largest number of other replicas in the ISR since this replica first gave up leadership
    /// because of log damage.
    most_peers: Option<usize>,
    /// The monotonic time before which a leader with a damaged log does not try again to give up
    /// leadership.
    not_before_ms: u64,
    /// The monotonic time before which no request to leave the ISR is sent, because the controller
    /// did not support the last one.
    unsupported_until_ms: u64,
}

impl Handover {
    /// Whether the leader of `epoch` is giving up leadership. It then rejects acks=1 appends,
    /// because the next leader would not have the records.
    pub(super) fn is_draining(&self, epoch: LeaderEpoch) -> bool {
        self.draining == Some(epoch)
    }

    /// Starts the minimum period for which a newly elected leader keeps the leadership. A leader
    /// with a damaged log and another ISR member may instead hand over immediately. It may do so
    /// only once: if the leadership returns, the other replicas may be damaged too.
    pub(super) fn elected(&mut self, now_ms: u64, is_damaged: bool, isr_size: usize) {
        self.failed_fetches.clear();
        if !is_damaged || isr_size < 2 || self.has_handed_over {
            self.not_before_ms = self.not_before_ms.max(now_ms + MIN_TENURE_MS);
        }
    }

    /// Resets the leadership handover backoff if the ISR is larger than during the failed repair
    /// attempts, because the new replica may have an intact copy of the damaged range.
    pub(super) fn isr_changed(&mut self, peers: usize) {
        match self.most_peers {
            None if self.has_handed_over => self.most_peers = Some(peers),
            Some(most) if peers > most => {
                if self.attempts > 0 {
                    self.repaired(true);
                }
                self.failed_repairs = 0;
                self.most_peers = Some(peers);
            }
            _ => {}
        }
    }

    fn back_off(&mut self, now_ms: u64) {
        self.attempts = self.attempts.saturating_add(1);
        self.not_before_ms =
            now_ms + Backoff::new(FIRST_BACKOFF_MS, MAX_BACKOFF_MS).without_jitter(self.attempts);
    }

    /// Resets the leadership handover backoff after a log repair. Even a partial repair shows that
    /// another replica has a copy of the damaged range.
    pub(super) fn repaired(&mut self, is_complete: bool) {
        self.attempts = 0;
        self.failed_repairs = 0;
        self.not_before_ms = 0;
        self.has_handed_over &= !is_complete;
        self.most_peers = None;
    }
}

impl Partition {
    /// Returns the reason why this replica should leave the ISR or give up leadership, if any: a
    /// full disk or a damaged log.
    #[must_use]
    pub fn impairment(&self) -> Option<Impairment> {
        let state = self.state();
        state.check_open(self).ok()?;
        if self.is_out_of_space() {
            return Some(Impairment::DiskFull);
        }
        (!state.log.damage().is_empty()).then_some(Impairment::Damaged)
    }

    /// Starts leaving the ISR, unless a backoff applies. A leader rejects acks=1 appends from now
    /// on. Returns the log end offset, which the followers should reach before leadership moves.
    #[must_use]
    pub fn begin_handover(&self, impairment: Impairment) -> Option<Offset> {
        let (mut state, now_ms) = (self.state(), self.now_ms());
        let led = if let Role::Leader { epoch, .. } = state.role { Some(epoch) } else { None };
        let is_due = match impairment {
            Impairment::DiskFull | Impairment::StoreUnreadable => true,
            Impairment::Damaged => {
                now_ms >= state.handover.not_before_ms && state.may_have_repair_source(now_ms)
            }
        };
        (is_due && now_ms >= state.handover.unsupported_until_ms).then(|| {
            state.handover.draining = led;
            state.log.log_end_offset()
        })
    }

    /// Records the outcome of a handover that [`Partition::begin_handover`] started.
    pub fn end_handover(&self, impairment: Impairment, outcome: HandoverOutcome) {
        let (mut state, now_ms) = (self.state(), self.now_ms());
        let handover = &mut state.handover;
        if outcome != HandoverOutcome::Accepted {
            handover.draining = None;
        }
        if outcome == HandoverOutcome::Unsupported {
            handover.unsupported_until_ms = now_ms + FIRST_BACKOFF_MS;
        }
        match (impairment, outcome) {
            (Impairment::Damaged, HandoverOutcome::Accepted) => {
                handover.awaits_repair = true;
                handover.has_handed_over = true;
                handover.not_before_ms = now_ms + MIN_TENURE_MS;
            }
            (Impairment::Damaged, HandoverOutcome::Unsupported) => handover.back_off(now_ms),
            _ => {}
        }
    }

    /// Counts an attempt to repair this damaged replica, once the leader has responded to its
    /// repair fetch with records or a read error. Only the first attempt after each leadership
    /// handover counts, and too many make the replica back off before its next handover. A handover
    /// alone does not count, because a preferred leader can be re-elected before it has had time to
    /// repair its log.
    pub fn count_repair_attempt(&self) {
        let (mut state, now_ms) = (self.state(), self.now_ms());
        if std::mem::take(&mut state.handover.awaits_repair) {
            state.handover.failed_repairs += 1;
            if state.handover.failed_repairs > HANDOVERS_WITHOUT_BACKOFF {
                state.handover.back_off(now_ms);
            }
        }
    }

    /// Records that this leader could not serve a follower's fetch at the damaged `offset`. The
    /// fetch shows that the follower has no intact copy of that offset either.
    pub fn note_failed_fetch(&self, follower: NodeId, offset: Offset) {
        let (mut state, now_ms) = (self.state(), self.now_ms());
        let offsets = state.repair_offsets();
        if offsets.contains(&offset) {
            let expires_ms =
                now_ms + FAILED_FETCH_EXPIRY_MS + EXPIRY_PER_RANGE_MS * offsets.len() as u64;
            let fetches = &mut state.handover.failed_fetches;
            fetches.retain(|it| {
                now_ms < it.expires_ms && (it.follower, it.offset) != (follower, offset)
            });
            fetches.push(FailedFetch { follower, offset, expires_ms });
        }
    }
}

impl State {
    /// Whether this replica is the leader and could repair its log from an in-sync follower: one
    /// that may have the first offset of a range that is damaged here.
    fn may_have_repair_source(&self, now_ms: u64) -> bool {
        let Some(leading) = &self.leading else { return false };
        let isr = leading.isr();
        self.repair_offsets().into_iter().any(|offset| {
            let fetches = self.handover.failed_fetches.iter();
            let lacking = fetches.filter(|it| {
                it.offset == offset && now_ms < it.expires_ms && isr.contains(&it.follower)
            });
            lacking.count() + 1 < isr.len()
        })
    }

    /// Returns the error code for a read of a damaged log range. It is the retriable
    /// KAFKA_STORAGE_ERROR if another replica may still serve the range or the range is about to be
    /// skipped, and otherwise CORRUPT_MESSAGE.
    pub(super) fn damage_error(&self, now_ms: u64) -> ErrorCode {
        let Role::Leader { epoch, .. } = self.role else { return ErrorCode::KafkaStorageError };
        let will_hand_over = self.handover.attempts == 0 && self.may_have_repair_source(now_ms);
        if self.handover.is_draining(epoch) || will_hand_over || self.must_skip_missing() {
            ErrorCode::KafkaStorageError
        } else {
            ErrorCode::CorruptMessage
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn delay_ms(mut handover: Handover, isr_size: usize) -> u64 {
        handover.elected(0, true, isr_size);
        handover.not_before_ms
    }

    #[test]
    fn the_backoff_doubles_from_one_minute_to_64() {
        let mut handover = Handover::default();
        for minutes in [1, 2, 4, 8, 16, 32, 64, 64] {
            handover.back_off(5);
            assert_eq!(handover.not_before_ms, 5 + minutes * 60_000);
        }
    }

    #[test]
    fn a_damaged_replica_keeps_the_leadership_only_if_another_may_need_its_records() {
        assert_eq!(delay_ms(Handover::default(), 2), 0);
        assert_eq!(delay_ms(Handover::default(), 1), MIN_TENURE_MS);
        for (is_complete, expected_ms) in [(false, MIN_TENURE_MS), (true, 0)] {
            let mut handover = Handover { has_handed_over: true, ..Handover::default() };
            handover.back_off(0);
            handover.repaired(is_complete);
            assert_eq!(delay_ms(handover, 3), expected_ms);
        }
    }
}
