//! What part this node has in a partition.
//!
//! | Role | Entered | Appends and reads of clients |
//! | --- | --- | --- |
//! | `Leader` | the registration names this node as the leader, in a new epoch | served |
//! | `Follower` | it names another node, or none; before the first registration too | NOT_LEADER_OR_FOLLOWER, but for consumers that read from the closest replica |
//! | `Offline` | the topic was deleted, the replica taken away, the directory failed, or the node stops; for good | the reason |
//!
//! The role lies under the partition's lock, so an append of an older epoch never lands behind the end of that epoch.

use std::sync::atomic::Ordering;

use headwater_base::error_code::ErrorCode;
use headwater_base::{LeaderEpoch, NodeId, Offset, PlantedBug};
use headwater_metadata::Partition as Registration;
use headwater_runtime::sync::lock;

use super::{LeaderOffsets, Partition, State, Wakes};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// Clients append and read here.
    Leader {
        /// In which epoch.
        epoch: LeaderEpoch,
        /// Where it begins: the log's end of then.
        epoch_start: Offset,
    },
    /// Another node leads, or none does.
    Follower {
        /// In which epoch.
        epoch: LeaderEpoch,
        /// Who leads, or [`NodeId::NONE`].
        leader: NodeId,
    },
    /// The log serves nobody.
    Offline {
        /// What clients are told.
        why: ErrorCode,
    },
}

impl Role {
    /// Before the metadata has said anything.
    pub(super) const UNREGISTERED: Role = Role::Follower { epoch: LeaderEpoch::NONE, leader: NodeId::NONE };
}

impl Partition {
    /// The role at this moment.
    #[must_use]
    pub fn role(&self) -> Role {
        self.state().role
    }

    /// Takes the role that the metadata gives `node`, which is this one. A leader in a new epoch begins at the log's end, also
    /// as long as the epoch has no records: consumers ask where the one before it ended.
    pub fn follow_registration(&self, node: NodeId, registration: &Registration) -> Wakes {
        let epoch = registration.leader_epoch;
        let leads = registration.leader == node;
        let (settings, now_ms) = (self.settings.load(), self.directory().committer.now().as_millis() as i64);
        // Only who is to lead needs the log at once.
        let _whole = leads.then(|| lock(&self.cutting));
        let mut state = self.state();
        self.leader_epoch.store(if leads { epoch.0 } else { LeaderEpoch::NONE.0 }, Ordering::Release);
        match state.role {
            // The partition has changed, and its leadership has not.
            Role::Leader { epoch: known, .. } if leads && known == epoch => {
                state.lead_replicas(node, registration, &settings, now_ms);
                let held = self.held_end(&state);
                state.advance_to(held)
            }
            Role::Offline { .. } => Wakes::default(),
            _ if leads => {
                state.log.assign_epoch(epoch);
                state.handover.elected(self.now_ms());
                if settings.planted == PlantedBug::ElectionCommitsAll {
                    state.high_watermark = state.log.log_end_offset();
                }
                let latest = state.log.epochs().latest();
                let epoch_start = latest.map_or(Offset::ZERO, |latest| latest.start_offset);
                (state.leader, state.leading) = (None, None);
                state.lead_replicas(node, registration, &settings, now_ms);
                // Who waits for a commit waits on: the records are there.
                let _ = state.assume(Role::Leader { epoch, epoch_start });
                let held = self.held_end(&state);
                state.advance_to(held)
            }
            _ => {
                let known = state.leader.unwrap_or(LeaderOffsets {
                    high_watermark: state.high_watermark,
                    log_start_offset: state.log.log_start_offset(),
                });
                let is_alone = registration.replicas.iter().all(|replica| *replica == node);
                (state.leader, state.leading) = ((!is_alone).then_some(known), None);
                if settings.planted == PlantedBug::DeposedAcknowledges {
                    state.waiters.advanced(Offset(i64::MAX)).wake();
                }
                state.assume(Role::Follower { epoch, leader: registration.leader })
            }
        }
    }

    /// Up to where the log is held as acks=all promises.
    fn held_end(&self, state: &State) -> Offset {
        if self.settings.load().acks_on_disk() {
            state.log.durable_offset()
        } else {
            state.log.log_end_offset()
        }
    }

    /// Serves nobody from now on: those who wait, and those who come, are told `why`.
    pub fn close(&self, why: ErrorCode) -> Wakes {
        self.state().assume(Role::Offline { why })
    }
}

impl State {
    /// Changes the role; the only place where leading begins or ends. Gives those who waited for what the old role promised.
    fn assume(&mut self, role: Role) -> Wakes {
        if !self.is_offline() {
            self.role = role;
        }
        match self.role {
            // Who waits for a commit waits on: the records are there.
            Role::Leader { .. } => Wakes::default(),
            Role::Follower { .. } => self.waiters.failed(ErrorCode::NotLeaderOrFollower),
            Role::Offline { why } => self.waiters.failed(why),
        }
    }

    pub(super) fn is_offline(&self) -> bool {
        matches!(self.role, Role::Offline { .. })
    }

    /// Why the log cannot be used, if it cannot. A directory that went offline serves nobody from that moment on.
    pub(super) fn check_open(&self, partition: &Partition) -> Result<(), ErrorCode> {
        match self.role {
            Role::Offline { why } => Err(why),
            _ if partition.directory().failure().is_some() => Err(ErrorCode::KafkaStorageError),
            _ => Ok(()),
        }
    }

    /// The epoch in which clients are served, and where it began.
    pub(super) fn check_leads(&self, partition: &Partition) -> Result<(LeaderEpoch, Offset), ErrorCode> {
        self.check_open(partition)?;
        match self.role {
            Role::Leader { epoch, epoch_start } => Ok((epoch, epoch_start)),
            _ => Err(ErrorCode::NotLeaderOrFollower),
        }
    }

    /// The same for a client that says in which epoch it believes (KIP-320): FENCED_LEADER_EPOCH for an older one,
    /// UNKNOWN_LEADER_EPOCH for a newer one.
    pub(super) fn check_epoch(
        &self,
        partition: &Partition,
        client: LeaderEpoch,
    ) -> Result<Offset, ErrorCode> {
        let (ours, epoch_start) = self.check_leads(partition)?;
        agree(ours, client)?;
        Ok(epoch_start)
    }

    /// The same for a consumer that may read from a follower too.
    pub(super) fn check_reads(&self, partition: &Partition, client: LeaderEpoch) -> Result<(), ErrorCode> {
        match self.role {
            Role::Follower { epoch, .. } if epoch != LeaderEpoch::NONE && !self.is_being_cut() => {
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
