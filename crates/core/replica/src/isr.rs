//! Changes of the in-sync replicas, which the controller decides (KIP-497, AlterPartition).
//!
//! | Response | Effect on the proposal |
//! | success, in this leader epoch and with no older partition epoch | is committed |
//! | success, in another epoch | waits for the metadata |
//! | OPERATION_NOT_ATTEMPTED, INELIGIBLE_REPLICA | is discarded, because it was never applied |
//! | UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, FENCED_LEADER_EPOCH, INVALID_UPDATE_VERSION, INVALID_REQUEST, NEW_LEADER_ELECTED | waits for the metadata |
//! | any other error, or no response | is sent again |
//!
//! The leader forgets the progress of a replica that leaves the ISR or is refused, so only a later
//! fetch can bring it back.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::{ErrorCode, LeaderEpoch, NodeId, Offset, planted};

use crate::leader::Follower;
use crate::{Leader, Registration};

/// Encodes a follower's log start offset as a value below −1, or decodes such a value. A follower
/// sends it in Fetch requests to ask not to be added to the ISR yet. A leader that lacks this
/// Headwater extension adds the follower anyway, and DeleteRecords then waits until the follower
/// sends a real offset.
#[must_use]
pub fn deferring_isr(log_start_offset: Offset) -> Offset {
    Offset((-2_i64).saturating_sub(log_start_offset.0))
}

/// An ISR change to send to the controller in AlterPartition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proposal {
    /// Identifies this proposed ISR change, so that AlterPartition responses to older proposals are
    /// ignored.
    pub number: u64,
    /// The new ISR, with each member's broker epoch, or −1 if that is unknown.
    pub isr: BTreeMap<NodeId, i64>,
    /// The partition epoch on which the proposal is based.
    pub partition_epoch: i32,
}

/// The controller's AlterPartition response for one partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AlterPartitionResult {
    /// Success, with the partition's new state.
    Done {
        /// The current leader epoch.
        leader_epoch: LeaderEpoch,
        /// The new partition epoch.
        partition_epoch: i32,
        /// The committed ISR.
        isr: BTreeSet<NodeId>,
    },
    /// The AlterPartition request failed with this error code, from the controller or from the
    /// connection to it.
    Refused(ErrorCode),
}

/// The leader's next action after an AlterPartition response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The leader needs to do nothing more about the ISR change that it sent in AlterPartition.
    Settled,
    /// Wait for a metadata update with the partition's state.
    AwaitMetadata,
    /// Send the same ISR proposal again.
    Retry,
}

/// An ISR proposal whose outcome is not known.
#[derive(Clone, Debug)]
pub(crate) struct Pending {
    number: u64,
    /// The replica that joins the ISR; `None` for an ISR shrink.
    joining: Option<NodeId>,
}

impl Leader {
    /// Whether a replica is in the maximal ISR: the committed ISR plus a pending addition.
    pub(crate) fn is_maybe_in_sync(&self, node: NodeId) -> bool {
        planted!(self.planted, JoiningNotCounted, return self.registration.isr.contains(&node));
        let joining = self.pending.as_ref().and_then(|pending| pending.joining);
        self.registration.isr.contains(&node) || joining == Some(node)
    }

    /// The partition's registration with the maximal ISR, which includes a pending addition.
    #[must_use]
    pub fn maximal_registration(&self) -> Registration {
        let replicas = self.registration.replicas.iter().copied();
        let isr = replicas.filter(|node| self.is_maybe_in_sync(*node)).collect();
        Registration { isr, ..self.registration.clone() }
    }

    /// Whether the controller has yet to answer an ISR change.
    #[must_use]
    pub fn has_pending_change(&self) -> bool {
        self.pending.is_some()
    }

    /// Whether a replica may join the ISR: its broker is neither fenced nor shutting down, and it
    /// fetches with the registered broker epoch.
    pub(crate) fn is_eligible(&self, node: NodeId, brokers: &BTreeMap<NodeId, i64>) -> bool {
        let epoch = self.followers.get(&node).map(|follower| follower.broker_epoch);
        brokers.get(&node).is_some_and(|known| epoch == Some(*known) || epoch == Some(-1))
    }

    /// The next ISR change, if one is due: adds a replica that has reached the high watermark and
    /// the start of this epoch, or removes those that have not caught up for
    /// `replica.lag.time.max.ms`. `None` while another change is pending.
    pub fn propose(&mut self, brokers: &BTreeMap<NodeId, i64>, now_ms: i64) -> Option<Proposal> {
        planted!(self.planted, TwoProposals, return self.next_change(brokers, now_ms));
        if self.pending.is_some() {
            return None;
        }
        self.next_change(brokers, now_ms)
    }

    /// The end offset that a replica needs to join the ISR.
    pub(crate) fn join_offset(&self) -> Offset {
        planted!(self.planted, JoinsBeforeEpochStart, return self.high_watermark);
        planted!(self.planted, JoinsBelowWatermark, return self.epoch_start);
        self.high_watermark.max(self.epoch_start)
    }

    /// Whether a member of the ISR has not caught up for `replica.lag.time.max.ms`.
    fn lags(&self, node: NodeId, now_ms: i64) -> bool {
        planted!(self.planted, LaggardsStay, return false);
        let follower = self.followers.get(&node);
        node != self.local
            && follower.is_none_or(|it| !it.is_caught_up(self.end_offset, now_ms, self.max_lag_ms))
    }

    fn next_change(&mut self, brokers: &BTreeMap<NodeId, i64>, now_ms: i64) -> Option<Proposal> {
        let needed = self.join_offset();
        let joins = |(node, follower): (&NodeId, &Follower)| {
            let has_all = follower.end_offset.is_some_and(|end| end >= needed);
            (has_all
                && !follower.defers_isr
                && !self.registration.isr.contains(node)
                && self.is_eligible(*node, brokers))
            .then_some(*node)
        };
        let joining = self.followers.iter().find_map(joins);

        let mut isr = self.registration.isr.clone();
        match joining {
            Some(node) => {
                debug_assert!(
                    self.registration.replicas.contains(&node),
                    "only a replica joins the ISR"
                );
                isr.insert(node);
            }
            None => isr.retain(|node| !self.lags(*node, now_ms)),
        }
        if isr == self.registration.isr {
            return None;
        }

        debug_assert_eq!(
            isr.contains(&self.local),
            self.registration.isr.contains(&self.local),
            "a leader does not add or remove itself"
        );
        planted!(
            self.planted,
            ShrinksAlone,
            self.registration.isr.retain(|node| isr.contains(node))
        );

        let number = self.next_proposal;
        self.next_proposal += 1;
        self.pending = Some(Pending { number, joining });

        let epoch = |node: &NodeId| match self.followers.get(node) {
            Some(follower) if follower.end_offset.is_some() => follower.broker_epoch,
            _ => brokers.get(node).copied().unwrap_or(-1),
        };
        let isr = isr.iter().map(|node| (*node, epoch(node))).collect();
        Some(Proposal { number, isr, partition_epoch: self.registration.partition_epoch })
    }

    /// Handles the controller's AlterPartition response to the proposed ISR change `number`. The
    /// module documentation lists the outcomes.
    pub fn answered(&mut self, number: u64, answer: AlterPartitionResult) -> Verdict {
        if self.pending.as_ref().is_none_or(|pending| pending.number != number) {
            return Verdict::Settled;
        }

        let verdict = match answer {
            AlterPartitionResult::Done { leader_epoch, partition_epoch, isr } => {
                let known = &self.registration;
                if leader_epoch != known.leader_epoch || partition_epoch < known.partition_epoch {
                    return Verdict::AwaitMetadata;
                }
                self.set_registration(Registration { partition_epoch, isr, ..known.clone() });
                self.pending = None;
                Verdict::Settled
            }
            // Discard the pending ISR change. Only OPERATION_NOT_ATTEMPTED and INELIGIBLE_REPLICA
            // guarantee that no controller has applied it or ever will.
            AlterPartitionResult::Refused(
                ErrorCode::OperationNotAttempted | ErrorCode::IneligibleReplica,
            ) => {
                if let Some(refused) = self.pending.take().and_then(|pending| pending.joining) {
                    self.forget_progress(refused);
                }
                Verdict::Settled
            }
            AlterPartitionResult::Refused(
                ErrorCode::UnknownTopicOrPartition
                | ErrorCode::UnknownTopicId
                | ErrorCode::FencedLeaderEpoch
                | ErrorCode::InvalidUpdateVersion
                | ErrorCode::InvalidRequest
                | ErrorCode::NewLeaderElected,
            ) => Verdict::AwaitMetadata,
            AlterPartitionResult::Refused(_) => Verdict::Retry,
        };

        planted!(self.planted, UnansweredForgotten, verdict == Verdict::Retry, self.pending = None);
        planted!(
            self.planted,
            OutdatedForgotten,
            verdict == Verdict::AwaitMetadata,
            self.pending = None
        );

        verdict
    }
}
