//! The state of a partition leader, and its updates from appends, fetches and metadata.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::{LeaderEpoch, NodeId, Offset, PlantedBug, planted};

use crate::isr::{Pending, deferring_isr};
use crate::tombstones::NeededTombstones;

/// The last caught-up time of a replica that has never caught up. Subtracting it from a time does
/// not overflow.
const NEVER_MS: i64 = i64::MIN / 2;

/// A partition's state in the cluster metadata.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Registration {
    /// The partition's leader epoch.
    pub leader_epoch: LeaderEpoch,
    /// The partition epoch, which increases with each change of the registration.
    pub partition_epoch: i32,
    /// All replicas.
    pub replicas: BTreeSet<NodeId>,
    /// The in-sync replicas.
    pub isr: BTreeSet<NodeId>,
}

/// The follower state that a Fetch request reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    /// The follower's broker epoch; −1 if the request has none.
    pub broker_epoch: i64,
    /// The follower's log start offset. A follower that does not want to join the ISR yet sends it
    /// encoded as a value below −1; see [`deferring_isr`].
    pub log_start_offset: Offset,
    /// The fetch offset. The follower has all records below it.
    pub end_offset: Offset,
}

/// The leader's view of a follower.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Follower {
    /// The follower's log end offset; `None` until its first fetch in this epoch, and again after
    /// it leaves the ISR.
    pub end_offset: Option<Offset>,
    /// The follower's log start offset, valid once it has fetched.
    pub log_start_offset: Offset,
    /// The follower's last fetch asked not to be added to the ISR.
    pub defers_isr: bool,
    /// The broker epoch in the follower's last fetch; −1 if it had none.
    pub broker_epoch: i64,
    /// The last time at which the follower was caught up with the leader's log end.
    pub caught_up_ms: i64,
    /// `None` if the follower was in sync at each of its fetches in this epoch.
    pub needed_tombstones: Option<NeededTombstones>,
    /// The time of the last fetch, and the leader's log end offset at that time.
    last_fetch: (i64, Offset),
}

impl Follower {
    /// Whether the follower is at the leader's log end, or was caught up within `max_lag_ms`.
    pub(crate) fn is_caught_up(&self, leader_end: Offset, now_ms: i64, max_lag_ms: i64) -> bool {
        self.end_offset == Some(leader_end) || now_ms - self.caught_up_ms <= max_lag_ms
    }
}

/// The replica counts of a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplicaCounts {
    /// Number of assigned replicas.
    pub replicas: usize,
    /// Size of the ISR.
    pub in_sync: usize,
    /// `min.insync.replicas`, capped at the number of replicas.
    pub needed: usize,
}

/// The replication state of a partition leader, for one leader epoch.
#[derive(Clone, Debug)]
pub struct Leader {
    pub(crate) local: NodeId,
    pub(crate) registration: Registration,
    /// The start offset of the leader epoch.
    pub(crate) epoch_start: Offset,
    pub(crate) followers: BTreeMap<NodeId, Follower>,
    pub(crate) pending: Option<Pending>,
    pub(crate) next_proposal: u64,
    /// The leader's log end offset.
    pub(crate) end_offset: Offset,
    /// The leader's own offset in the high watermark calculation. If acknowledgements wait for the
    /// disk, this is its synced offset rather than its log end offset.
    pub(crate) held: Offset,
    pub(crate) high_watermark: Offset,
    /// How long a follower may lag before it is removed from the ISR (`replica.lag.time.max.ms`).
    pub(crate) max_lag_ms: i64,
    /// `min.insync.replicas`.
    pub(crate) min_insync: usize,
    pub(crate) planted: PlantedBug,
}

impl Leader {
    /// Starts a leader epoch at the log end offset, with the high watermark that the replica knew
    /// as a follower. ISR members have `max_lag_ms` from now to fetch.
    #[must_use]
    pub fn new(
        local: NodeId,
        registration: Registration,
        epoch_start: Offset,
        high_watermark: Offset,
        now_ms: i64,
    ) -> Self {
        let mut leader = Self {
            local,
            registration,
            epoch_start,
            followers: BTreeMap::new(),
            pending: None,
            next_proposal: 0,
            end_offset: epoch_start,
            held: high_watermark,
            high_watermark,
            max_lag_ms: 30_000,
            min_insync: 1,
            planted: PlantedBug::Nothing,
        };
        leader.follow_replicas(now_ms);
        leader
    }

    /// Sets `replica.lag.time.max.ms` and `min.insync.replicas`.
    pub fn configure(&mut self, max_lag_ms: i64, min_insync: usize) {
        (self.max_lag_ms, self.min_insync) = (max_lag_ms, min_insync);
    }

    /// Enables a deliberate bug that the simulation must detect.
    pub fn plant(&mut self, bug: PlantedBug) {
        self.planted = bug;
    }

    /// Updates the leader's log end offset. The high watermark may advance up to `held`: the synced
    /// offset, or the appended offset if acknowledgements do not wait for the disk.
    pub fn appended(&mut self, end_offset: Offset, held: Offset) {
        assert!(held <= end_offset, "held beyond the log's end");
        (self.end_offset, self.held) = (self.end_offset.max(end_offset), self.held.max(held));
    }

    /// Records a follower's fetch. Returns false if the node has no replica, or if the fetch has an
    /// older broker epoch: such a delayed fetch may report records that the follower has since lost
    /// in a restart.
    pub fn fetched(&mut self, node: NodeId, progress: Progress, now_ms: i64) -> bool {
        let Progress { broker_epoch, log_start_offset, end_offset } = progress;
        let Some(follower) = self.followers.get_mut(&node) else { return false };
        if (0..follower.broker_epoch).contains(&broker_epoch) {
            return false;
        }
        let (fetched_ms, then) = follower.last_fetch;
        if end_offset >= self.end_offset {
            follower.caught_up_ms = follower.caught_up_ms.max(now_ms);
        } else if follower.end_offset.is_some() && end_offset >= then {
            // The follower has reached the offset at which the leader's log ended during its
            // previous fetch, so it counts as caught up at that time.
            follower.caught_up_ms = follower.caught_up_ms.max(fetched_ms);
        }
        follower.end_offset = Some(end_offset);
        follower.defers_isr = log_start_offset < Offset::NONE;
        follower.log_start_offset =
            if follower.defers_isr { deferring_isr(log_start_offset) } else { log_start_offset };
        follower.last_fetch = (now_ms, self.end_offset);
        planted!(self.planted, JoinsWithoutBrokerEpoch, {
            follower.broker_epoch = -1;
            return true;
        });
        follower.broker_epoch = broker_epoch;
        self.note_needed_tombstones(node, end_offset, now_ms);
        true
    }

    /// Whether another fetch with `progress` would only repeat that a member of the ISR is caught
    /// up. Such fetches need not be recorded one by one, if [`Self::was_caught_up`] gets the time of
    /// the last one as soon as this is no longer true or the log has grown.
    #[must_use]
    pub fn is_idle(&self, node: NodeId, progress: Progress) -> bool {
        let is_recorded = |follower: &Follower| {
            follower.end_offset == Some(progress.end_offset)
                && follower.log_start_offset == progress.log_start_offset
                && follower.broker_epoch == progress.broker_epoch
                && !follower.defers_isr
        };
        progress.end_offset >= self.end_offset
            && self.registration.isr.contains(&node)
            && self.followers.get(&node).is_some_and(is_recorded)
    }

    /// Records that a follower was still [idle](Self::is_idle) when it fetched at `at_ms`. It has no
    /// effect on a follower that has left the ISR since, which needs a new fetch to return.
    pub fn was_caught_up(&mut self, node: NodeId, at_ms: i64) {
        if let Some(follower) = self.followers.get_mut(&node)
            && follower.end_offset.is_some()
        {
            follower.caught_up_ms = follower.caught_up_ms.max(at_ms);
        }
    }

    /// Applies a metadata change within the same leader epoch. A newer partition epoch discards the
    /// pending ISR proposal.
    pub fn registered(&mut self, registration: Registration, now_ms: i64) {
        assert_eq!(
            registration.leader_epoch, self.registration.leader_epoch,
            "another epoch is another leader"
        );
        planted!(
            self.planted,
            OlderRegistrationTaken,
            self.registration.partition_epoch = i32::MIN
        );
        if registration.partition_epoch > self.registration.partition_epoch {
            self.set_registration(registration);
            self.pending = None;
            self.follow_replicas(now_ms);
        }
    }

    /// Applies a partition state that the controller has confirmed.
    pub(crate) fn set_registration(&mut self, registration: Registration) {
        debug_assert_eq!(
            registration.leader_epoch, self.registration.leader_epoch,
            "a leader has one epoch"
        );
        debug_assert!(
            registration.partition_epoch >= self.registration.partition_epoch,
            "the partition epoch never decreases"
        );
        let removed: Vec<NodeId> =
            self.registration.isr.difference(&registration.isr).copied().collect();
        removed.into_iter().for_each(|node| self.forget_progress(node));
        self.registration = registration;
    }

    /// Clears a follower's fetch progress, because its log directory may have failed. Until its
    /// next fetch, it neither joins the ISR nor holds back the high watermark.
    pub(crate) fn forget_progress(&mut self, node: NodeId) {
        planted!(self.planted, RejoinsWithoutFetch, return);
        if let Some(follower) = self.followers.get_mut(&node) {
            (follower.end_offset, follower.caught_up_ms) = (None, NEVER_MS);
        }
    }

    /// Whether `node` has a follower replica.
    #[must_use]
    pub fn has_replica(&self, node: NodeId) -> bool {
        self.followers.contains_key(&node)
    }

    /// How many replicas there are, how many of them are in sync, and how many acks=all needs.
    #[must_use]
    pub fn replica_counts(&self) -> ReplicaCounts {
        let replicas = self.registration.replicas.len();
        ReplicaCounts {
            replicas,
            in_sync: self.registration.isr.len(),
            needed: self.min_insync.min(replicas),
        }
    }

    /// The replicas in sync, as last confirmed.
    #[must_use]
    pub fn isr(&self) -> &BTreeSet<NodeId> {
        &self.registration.isr
    }

    fn follow_replicas(&mut self, now_ms: i64) {
        let Self { registration, followers, local, .. } = self;
        followers.retain(|node, _| registration.replicas.contains(node));
        for node in registration.replicas.iter().filter(|node| *node != local) {
            let in_sync = registration.isr.contains(node);
            // A replica outside the ISR does not count as caught up until a fetch shows it.
            let caught_up_ms = if in_sync { now_ms } else { NEVER_MS };
            followers.entry(*node).or_insert(Follower { caught_up_ms, ..Follower::default() });
        }
    }
}
