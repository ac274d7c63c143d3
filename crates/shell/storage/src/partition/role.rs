//! Tracks whether this node's replica of a partition is the leader, a follower or offline, and
//! applies changes of that role.
//!
//! | Role | Entered | Appends and reads of clients |
//! | --- | --- | --- |
//! | `Leader` | the registration names this node as the leader, in a new epoch | served |
//! | `Follower` | it names another node, or none; also before the first registration | NOT_LEADER_OR_FOLLOWER, except for consumers that fetch from the closest replica |
//! | `Offline` | permanently, when the topic is deleted, the replica is reassigned, the directory fails, or the node stops | the error code for that cause |
//!
//! Role changes and appends take the same partition lock, so no append from an old leader epoch can
//! be written after that epoch has ended.

use std::sync::atomic::Ordering;

use headwater_base::error_code::ErrorCode;
use headwater_base::{LeaderEpoch, NodeId, Offset, planted};
use headwater_log::producer::gaps::SequenceGaps;
use headwater_metadata::Partition as Registration;
use headwater_runtime::sync::lock;

use super::{LeaderOffsets, Partition, State, Wakes};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// This replica is the leader, and serves client appends and reads.
    Leader {
        /// The leader epoch.
        epoch: LeaderEpoch,
        /// The log end offset at which the epoch began.
        epoch_start: Offset,
    },
    /// Another node leads, or none does.
    Follower {
        /// The leader epoch.
        epoch: LeaderEpoch,
        /// The leader, or [`NodeId::NONE`].
        leader: NodeId,
    },
    /// The partition serves no requests.
    Offline {
        /// The error that clients receive.
        why: ErrorCode,
    },
}

impl Role {
    /// The role before the first metadata update.
    pub(super) const UNREGISTERED: Role =
        Role::Follower { epoch: LeaderEpoch::NONE, leader: NodeId::NONE };
}

impl Partition {
    /// The replica's current role: leader, follower or offline.
    #[must_use]
    pub fn role(&self) -> Role {
        self.state().role
    }

    /// Makes the local replica on `node` a leader or a follower, according to the partition's
    /// metadata. A new leader epoch is recorded at the log end offset even before it has records,
    /// because consumers request the end offset of the previous epoch.
    pub fn follow_registration(&self, node: NodeId, registration: &Registration) -> Wakes {
        let epoch = registration.leader_epoch;
        let leads = registration.leader == node;
        let settings = self.settings.load();
        let now_ms = self.directory().committer.now().as_millis() as i64;

        // When becoming leader, wait for any running truncation, because a leader needs the log
        // immediately. A follower need not wait.
        let _whole = leads.then(|| lock(&self.truncating));
        let mut state = self.state();
        self.leader_epoch
            .store(if leads { epoch.0 } else { LeaderEpoch::NONE.0 }, Ordering::Release);
        state.handover.isr_changed(registration.isr.iter().filter(|id| **id != node).count());
        let min_isr = usize::try_from(settings.topic.min_insync_replicas).unwrap_or(1);
        state.rejoin.registered(node, registration, min_isr, now_ms.cast_unsigned());
        state.is_electable = registration.isr.contains(&node)
            || registration.eligible_leader_replicas.contains(&node);
        state.is_under_replicated = registration.isr.len() < registration.replicas.len();

        match state.role {
            // This node stays leader in the same epoch: apply the new replicas and ISR, and
            // recompute the high watermark.
            Role::Leader { epoch: known, .. } if leads && known == epoch => {
                state.lead_replicas(node, registration, &settings, now_ms);
                let held = self.held_end(&state);
                state.advance_to(held)
            }
            Role::Offline { .. } => Wakes::default(),
            _ if leads => {
                state.log.drop_stale_prefix();
                state.log.assign_epoch(epoch);
                let is_damaged = !state.log.damage().is_empty();
                state.handover.elected(self.now_ms(), is_damaged, registration.isr.len());
                planted!(
                    settings.planted,
                    ElectionCommitsAll,
                    state.high_watermark = state.log.log_end_offset()
                );

                let latest = state.log.epochs().latest();
                let epoch_start = latest.map_or(Offset::ZERO, |latest| latest.start_offset);
                (state.leader, state.leading) = (None, None);
                state.lead_replicas(node, registration, &settings, now_ms);

                // Requests that wait for a commit keep waiting when this replica becomes the
                // leader, because their records are still in the log.
                let _ = state.assume(Role::Leader { epoch, epoch_start });
                let held = self.held_end(&state);
                state.advance_to(held)
            }
            _ => {
                let known = state.leader.unwrap_or(LeaderOffsets {
                    high_watermark: state.high_watermark,
                    log_start_offset: state.log.log_start_offset(),
                    expired_to: None,
                });
                let is_alone = registration.replicas.iter().all(|replica| *replica == node);
                (state.leader, state.leading) = ((!is_alone).then_some(known), None);
                state.awaits_remote_log &= !registration.has_leader();

                planted!(
                    settings.planted,
                    DeposedAcknowledges,
                    state.waiters.advanced(Offset(i64::MAX)).wake()
                );
                let role = Role::Follower { epoch, leader: registration.leader };
                if state.role != role {
                    state.rejoin.progressed(now_ms.cast_unsigned());
                    state.reconciliation.leader_changed();
                }
                state.assume(role)
            }
        }
    }

    /// The end of the records that this replica counts as stored for acks=all: the synced offset if
    /// acknowledgements require a sync, otherwise the log end offset.
    fn held_end(&self, state: &State) -> Offset {
        if self.settings.load().acks_on_disk() {
            state.log.durable_offset()
        } else {
            state.log.log_end_offset()
        }
    }

    /// Takes the partition offline. Current waiters and later requests fail with `why`.
    pub fn close(&self, why: ErrorCode) -> Wakes {
        self.state().assume(Role::Offline { why })
    }
}

impl State {
    /// Sets the replica's role to leader, follower or offline. This is the only place where
    /// leadership begins or ends. Returns the waiting requests that fail because of the change.
    fn assume(&mut self, role: Role) -> Wakes {
        if self.role != role {
            self.rebuilds.cancel();
        }
        // A producer's lower batches can go to another leader in between.
        self.sequence_gaps = SequenceGaps::default();

        if !self.is_offline() {
            self.role = role;
        }
        match self.role {
            // If the replica is still the leader, requests keep waiting for their records to be
            // committed, because those are still in the log.
            Role::Leader { .. } => Wakes::default(),
            Role::Follower { .. } => self.waiters.failed(ErrorCode::NotLeaderOrFollower),
            Role::Offline { why } => self.waiters.failed(why),
        }
    }

    pub(super) fn is_offline(&self) -> bool {
        matches!(self.role, Role::Offline { .. })
    }

    /// Fails if the partition or its log directory is offline.
    pub(super) fn check_open(&self, partition: &Partition) -> Result<(), ErrorCode> {
        match self.role {
            Role::Offline { why } => Err(why),
            _ if partition.directory().failure().is_some() => Err(ErrorCode::KafkaStorageError),
            _ => Ok(()),
        }
    }

    /// Returns the leader epoch and its start offset, or fails if this replica is not an online
    /// leader.
    pub(super) fn check_leads(
        &self,
        partition: &Partition,
    ) -> Result<(LeaderEpoch, Offset), ErrorCode> {
        self.check_open(partition)?;
        match self.role {
            Role::Leader { epoch, epoch_start } if !self.awaits_remote_log => {
                Ok((epoch, epoch_start))
            }
            _ => Err(ErrorCode::NotLeaderOrFollower),
        }
    }

    /// Checks leadership and the client's current leader epoch (KIP-320): FENCED_LEADER_EPOCH for
    /// an older one, UNKNOWN_LEADER_EPOCH for a newer one.
    pub(super) fn check_epoch(
        &self,
        partition: &Partition,
        client: LeaderEpoch,
    ) -> Result<Offset, ErrorCode> {
        let (ours, epoch_start) = self.check_leads(partition)?;
        agree(ours, client)?;
        Ok(epoch_start)
    }

    /// Checks the role and the leader epoch for a consumer that may also fetch from a follower.
    pub(super) fn check_reads(
        &self,
        partition: &Partition,
        client: LeaderEpoch,
    ) -> Result<(), ErrorCode> {
        match self.role {
            Role::Follower { epoch, .. }
                if epoch != LeaderEpoch::NONE && !self.is_being_truncated() =>
            {
                self.check_open(partition)?;
                agree(epoch, client)
            }
            _ => self.check_epoch(partition, client).map(drop),
        }
    }
}

fn agree(ours: LeaderEpoch, client: LeaderEpoch) -> Result<(), ErrorCode> {
    match client {
        LeaderEpoch::NONE => Ok(()),
        epoch if epoch < ours => Err(ErrorCode::FencedLeaderEpoch),
        epoch if epoch > ours => Err(ErrorCode::UnknownLeaderEpoch),
        _ => Ok(()),
    }
}
