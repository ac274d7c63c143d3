//! The follower's side of a fetch session (KIP-227): a request lists a partition again only if its
//! fetch position has changed.
//!
//! | response | next request |
//! | has a session ID | incremental, with the next session epoch |
//! | no session ID: the leader's session cache is full | full |
//! | FETCH_SESSION_ID_NOT_FOUND | full, for a new session |
//! | any other error, or no response | full, for a new session, and closes the old one |

use std::collections::BTreeMap;

use headwater_base::{ErrorCode, LeaderEpoch, Offset, TopicIdPartition};

/// A follower's fetch position in one partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Position {
    /// The current leader epoch known to the follower.
    pub leader_epoch: LeaderEpoch,
    /// The fetch offset, which is the follower's log end offset.
    pub offset: Offset,
    /// The epoch of the last fetched batch, or [`LeaderEpoch::NONE`]. The leader uses it to detect
    /// divergence.
    pub last_epoch: LeaderEpoch,
    /// The follower's log start offset.
    pub log_start_offset: Offset,
}

/// The session fields and partitions of one Fetch request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SessionRequest {
    /// The fetch session's ID; 0 if there is none.
    pub session_id: i32,
    /// The fetch session's epoch; 0 starts a new session.
    pub session_epoch: i32,
    /// Partitions that are new in the session, or whose fetch position has changed.
    pub changed: BTreeMap<TopicIdPartition, Position>,
    /// Partitions that leave the session.
    pub forgotten: Vec<TopicIdPartition>,
}

#[derive(Clone, Debug, Default)]
pub struct FetchSession {
    id: i32,
    epoch: i32,
    /// The fetch positions that the leader has cached for this session.
    known: BTreeMap<TopicIdPartition, Position>,
}

impl FetchSession {
    /// Builds the next Fetch request's changes to the fetch session, so that the session contains
    /// exactly the partitions in `wanted`.
    pub fn ask(&mut self, wanted: BTreeMap<TopicIdPartition, Position>) -> SessionRequest {
        let is_new = self.epoch == 0;
        let known = if is_new { BTreeMap::new() } else { std::mem::take(&mut self.known) };
        let changed = wanted.iter().filter(|(id, position)| known.get(id) != Some(position));
        let changed = changed.map(|(id, position)| (*id, *position)).collect();
        let forgotten = known.into_keys().filter(|id| !wanted.contains_key(id)).collect();
        self.known = wanted;
        SessionRequest { session_id: self.id, session_epoch: self.epoch, changed, forgotten }
    }

    /// Whether a fetch session is established on the leader.
    #[must_use]
    pub fn is_open(&self) -> bool {
        self.epoch != 0
    }

    /// Handles a response's top-level error and session ID. Returns whether its partition data is
    /// valid.
    pub fn answered(&mut self, error: ErrorCode, session_id: i32) -> bool {
        match error {
            ErrorCode::None if session_id == 0 => (self.id, self.epoch) = (0, 0),
            ErrorCode::None => {
                self.id = session_id;
                // Wrap to 1, because epoch 0 would start a new session.
                self.epoch = self.epoch.checked_add(1).unwrap_or(1);
            }
            ErrorCode::FetchSessionIdNotFound => (self.id, self.epoch) = (0, 0),
            _ => self.unanswered(),
        }
        error == ErrorCode::None
    }

    /// Resets the session after a request without a response, because the leader's session state is
    /// unknown.
    pub fn unanswered(&mut self) {
        self.epoch = 0;
    }
}
