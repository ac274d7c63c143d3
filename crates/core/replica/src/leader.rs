//! The state of a replica that leads, and what it hears.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::{LeaderEpoch, NodeId, Offset, PlantedBug};

use crate::isr::Pending;

/// When a replica last caught up that never did. Subtracting it from a time does not overflow.
const NEVER_MS: i64 = i64::MIN / 2;

/// What the metadata say of a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Registration {
    /// The epoch of its leader.
    pub leader_epoch: LeaderEpoch,
    /// Grows with each change of the registration.
    pub partition_epoch: i32,
    /// All replicas.
    pub replicas: BTreeSet<NodeId>,
    /// Those in sync.
    pub isr: BTreeSet<NodeId>,
}

/// What a follower's fetch tells of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    /// The epoch of its broker; −1 when it does not say.
    pub broker_epoch: i64,
    /// Where its log begins.
    pub log_start_offset: Offset,
    /// What it asks for: it holds everything before.
    pub end_offset: Offset,
}

/// What the leader knows of another replica.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Follower {
    /// Its end; `None` before its first fetch in this epoch, and again after it left the ISR.
    pub end_offset: Option<Offset>,
    /// Where its log begins, once it has fetched.
    pub log_start_offset: Offset,
    /// The epoch of its broker, as its fetch said; −1 when it does not say.
    pub broker_epoch: i64,
    /// When it had last all that the leader had.
    pub caught_up_ms: i64,
    /// When it fetched last, and where the leader's log ended then.
    last_fetch: (i64, Offset),
}

impl Follower {
    /// Whether it had the leader's end at most `max_lag_ms` ago.
    pub(crate) fn is_caught_up(&self, leader_end: Offset, now_ms: i64, max_lag_ms: i64) -> bool {
        self.end_offset == Some(leader_end) || now_ms - self.caught_up_ms <= max_lag_ms
    }
}

/// How well a partition is replicated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Strength {
    /// All replicas.
    pub replicas: usize,
    /// Those in sync.
    pub in_sync: usize,
    /// `min.insync.replicas`, or all where there are fewer.
    pub needed: usize,
}

/// Exists while this node leads in one epoch.
#[derive(Clone, Debug)]
pub struct Leader {
    pub(crate) local: NodeId,
    pub(crate) registration: Registration,
    /// Where the epoch begins in the log.
    pub(crate) epoch_start: Offset,
    pub(crate) followers: BTreeMap<NodeId, Follower>,
    pub(crate) pending: Option<Pending>,
    pub(crate) next_proposal: u64,
    /// The end of the own log.
    pub(crate) end_offset: Offset,
    /// How much of it counts as held by this replica.
    pub(crate) held: Offset,
    pub(crate) high_watermark: Offset,
    /// `replica.lag.time.max.ms`.
    pub(crate) max_lag_ms: i64,
    /// `min.insync.replicas`.
    pub(crate) min_insync: usize,
    pub(crate) planted: PlantedBug,
}

impl Leader {
    /// A replica that begins to lead with its log's end as the begin of the epoch, and with the high watermark that it knew as a
    /// follower. Members of the ISR have `max_lag_ms` from now on to be heard from.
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

    /// Takes over `replica.lag.time.max.ms` and `min.insync.replicas`.
    pub fn configure(&mut self, max_lag_ms: i64, min_insync: usize) {
        (self.max_lag_ms, self.min_insync) = (max_lag_ms, min_insync);
    }

    /// Breaks a rule, for a simulation that is to find that out.
    pub fn plant(&mut self, bug: PlantedBug) {
        self.planted = bug;
    }

    /// The own log ends at `end_offset`, and everything below `held` counts: what is on disk, or in memory where that is promised.
    pub fn appended(&mut self, end_offset: Offset, held: Offset) {
        assert!(held <= end_offset, "held beyond the log's end");
        (self.end_offset, self.held) = (self.end_offset.max(end_offset), self.held.max(held));
    }

    /// A follower has fetched. False for a node that has no replica, and for a late fetch of an earlier process of its broker, which may
    /// have held more.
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
            // It has what there was when it asked before.
            follower.caught_up_ms = follower.caught_up_ms.max(fetched_ms);
        }
        (follower.end_offset, follower.log_start_offset) = (Some(end_offset), log_start_offset);
        follower.last_fetch = (now_ms, self.end_offset);
        if self.planted == PlantedBug::JoinsWithoutBrokerEpoch {
            follower.broker_epoch = -1;
            return true;
        }
        follower.broker_epoch = broker_epoch;
        true
    }

    /// The metadata have changed within the same leader epoch. What they say overrides a proposal whose outcome is not known.
    pub fn registered(&mut self, registration: Registration, now_ms: i64) {
        assert_eq!(
            registration.leader_epoch, self.registration.leader_epoch,
            "another epoch is another leader"
        );
        if self.planted == PlantedBug::OlderRegistrationTaken {
            self.registration.partition_epoch = i32::MIN;
        }
        if registration.partition_epoch > self.registration.partition_epoch {
            self.set_registration(registration);
            self.pending = None;
            self.follow_replicas(now_ms);
        }
    }

    /// Takes over a state that the controller has confirmed.
    pub(crate) fn set_registration(&mut self, registration: Registration) {
        let removed: Vec<NodeId> = self.registration.isr.difference(&registration.isr).copied().collect();
        removed.into_iter().for_each(|node| self.forget_progress(node));
        self.registration = registration;
    }

    /// Until its next fetch, a replica neither joins the ISR nor holds the high watermark back: its log directory may have failed.
    pub(crate) fn forget_progress(&mut self, node: NodeId) {
        if self.planted == PlantedBug::RejoinsWithoutFetch {
            return;
        }
        if let Some(follower) = self.followers.get_mut(&node) {
            (follower.end_offset, follower.caught_up_ms) = (None, NEVER_MS);
        }
    }

    /// Whether a node beside this one has a replica.
    #[must_use]
    pub fn has_replica(&self, node: NodeId) -> bool {
        self.followers.contains_key(&node)
    }

    /// How many replicas there are, how many of them are in sync, and how many acks=all needs.
    #[must_use]
    pub fn strength(&self) -> Strength {
        let replicas = self.registration.replicas.len();
        Strength { replicas, in_sync: self.registration.isr.len(), needed: self.min_insync.min(replicas) }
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
            // Who is not in sync has to show that it is.
            let caught_up_ms = if in_sync { now_ms } else { NEVER_MS };
            followers.entry(*node).or_insert(Follower { caught_up_ms, ..Follower::default() });
        }
    }
}
