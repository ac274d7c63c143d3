//! The leader's view of the other replicas, based on their fetches (`LeaderState.ReplicaState`).

use std::collections::BTreeMap;

use headwater_base::{Offset, Uuid};

use super::{Now, Raft};
use crate::log::RaftLog;
use crate::voters::{ReplicaKey, VoterNode, VoterSet};

/// The time without a fetch after which the leader stops tracking an observer
/// (`OBSERVER_SESSION_TIMEOUT_MS`).
const SESSION_MS: i64 = 300_000;
/// The maximum number of tracked observers; more than any cluster has brokers.
const MOST_OBSERVERS: usize = 10_000;

/// The replication progress of a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplicaState {
    pub key: ReplicaKey,
    /// The replica's log end offset; −1 if unknown.
    pub log_end_offset: Offset,
    /// The wall-clock time of the last fetch; −1 for never.
    pub last_fetch_ms: i64,
    /// The wall-clock time at which the replica was last caught up; −1 for never.
    pub last_caught_up_ms: i64,
    /// The leader's log end offset at the last fetch.
    leader_end: Offset,
    /// The monotonic time of the replica's last request.
    pub(super) heard_at_ms: i64,
}

/// The replication progress of all replicas.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Replication {
    /// The voters, sorted by id.
    pub voters: Vec<ReplicaState>,
    /// The observers that have fetched recently.
    pub observers: Vec<ReplicaState>,
}

impl ReplicaState {
    fn unknown(key: ReplicaKey) -> Self {
        let none = Offset::NONE;
        Self {
            key,
            log_end_offset: none,
            last_fetch_ms: -1,
            last_caught_up_ms: -1,
            leader_end: none,
            heard_at_ms: 0,
        }
    }

    /// Records a fetch at `offset` while the leader's log ends at `leader_end`.
    pub(super) fn fetched(&mut self, offset: Offset, leader_end: Offset, wall_ms: i64) {
        if offset >= leader_end {
            self.last_caught_up_ms = self.last_caught_up_ms.max(wall_ms);
        } else if self.leader_end > Offset::ZERO && offset >= self.leader_end {
            self.last_caught_up_ms = self.last_caught_up_ms.max(self.last_fetch_ms);
        }
        self.leader_end = leader_end;
        self.log_end_offset = offset;
        self.last_fetch_ms = self.last_fetch_ms.max(wall_ms);
    }
}

#[derive(Debug, Default)]
pub(super) struct Replicas(BTreeMap<ReplicaKey, ReplicaState>);

impl Replicas {
    /// The state of the replica that matches `key`.
    pub(super) fn of(&self, key: ReplicaKey) -> Option<&ReplicaState> {
        let of_node = ReplicaKey::new(key.node_id, Uuid::ZERO)
            ..=ReplicaKey::new(key.node_id, Uuid(u128::MAX));
        self.0.range(of_node).map(|(_, state)| state).find(|state| key.names(state.key))
    }

    /// Records that a replica is alive, and returns its state. `None` if it has no node id, or if
    /// the observer limit is reached.
    pub(super) fn heard(
        &mut self,
        key: ReplicaKey,
        voters: &VoterSet,
        now_ms: i64,
    ) -> Option<&mut ReplicaState> {
        if !self.0.contains_key(&key) {
            let votes = voters.contains(key);
            // Before tracking a new replica, drop expired observers and any entry for the same
            // voter with another directory id. A static voter matches every directory id, so it
            // would otherwise be counted twice.
            self.0.retain(|known, state| match voters.contains(*known) {
                true => !votes || known.node_id != key.node_id,
                false => now_ms - state.heard_at_ms < SESSION_MS,
            });
            if key.node_id.0 < 0 || (!votes && self.0.len() >= MOST_OBSERVERS) {
                return None;
            }
        }
        let state = self.0.entry(key).or_insert(ReplicaState::unknown(key));
        state.heard_at_ms = now_ms;
        Some(state)
    }
}

impl<L: RaftLog> Raft<L> {
    /// The replication progress of all replicas; `None` unless this node is the leader.
    #[must_use]
    pub fn replication(&self, now: Now) -> Option<Replication> {
        let replicas = &self.leader()?.replicas;
        let end = self.log.end().offset;
        let mut own = ReplicaState::unknown(self.config.local.key);
        own.fetched(end, end, now.wall_ms);
        let of_voter = |&VoterNode { key, .. }: &VoterNode| {
            let known = if key.names(own.key) { Some(&own) } else { replicas.of(key) };
            known.map_or(ReplicaState::unknown(key), |state| ReplicaState { key, ..*state })
        };
        let lately =
            replicas.0.values().filter(|state| now.monotonic_ms - state.heard_at_ms < SESSION_MS);
        let observers = lately.chain([&own]).filter(|state| !self.voters().contains(state.key));
        Some(Replication {
            voters: self.voters().iter().map(of_voter).collect(),
            observers: observers.copied().collect(),
        })
    }
}

#[cfg(test)]
mod tests {
    use headwater_base::NodeId;

    use super::*;

    const KEY: ReplicaKey = ReplicaKey::new(NodeId(7), Uuid(1));

    #[test]
    fn reaching_the_previous_leader_end_counts_as_caught_up_at_the_previous_fetch() {
        let mut state = ReplicaState::unknown(KEY);
        let mut fetched = |offset, leader_end, now_ms| {
            state.fetched(Offset(offset), Offset(leader_end), now_ms);
            state.last_caught_up_ms
        };
        assert_eq!(fetched(0, 10, 1_000), -1);
        assert_eq!(fetched(10, 12, 2_000), 1_000, "as of the fetch before");
        assert_eq!(fetched(11, 13, 3_000), 1_000, "it has not even what there was then");
        assert_eq!(fetched(13, 13, 4_000), 4_000);
    }

    #[test]
    fn a_silent_observer_is_forgotten() {
        let mut replicas = Replicas::default();
        let voters = VoterSet::default();
        replicas.heard(KEY, &voters, 0);
        replicas.heard(ReplicaKey::new(NodeId(8), Uuid(2)), &voters, SESSION_MS - 1);
        assert!(replicas.of(KEY).is_some());
        replicas.heard(ReplicaKey::new(NodeId(9), Uuid(3)), &voters, SESSION_MS);
        assert!(replicas.of(KEY).is_none());
    }
}
