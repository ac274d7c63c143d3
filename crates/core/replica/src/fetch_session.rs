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
    /// The fetch positions of the last request, which the leader has cached for this session.
    known: BTreeMap<TopicIdPartition, Position>,
    /// The positions that were set since; `None` for a partition that is no longer wanted.
    updates: BTreeMap<TopicIdPartition, Option<Position>>,
}

impl FetchSession {
    /// Sets a partition's position for the next requests, or omits it from them.
    pub fn want(&mut self, id: TopicIdPartition, position: Option<Position>) {
        self.updates.insert(id, position);
    }

    /// Builds the next Fetch request's changes to the fetch session, so that the session contains
    /// exactly the wanted partitions. Only a new session costs more than the updates.
    pub fn ask(&mut self) -> SessionRequest {
        let mut ask =
            SessionRequest { session_id: self.id, session_epoch: self.epoch, ..Default::default() };
        for (id, position) in std::mem::take(&mut self.updates) {
            match position {
                Some(position) if self.known.insert(id, position) != Some(position) => {
                    ask.changed.insert(id, position);
                }
                None if self.known.remove(&id).is_some() => ask.forgotten.push(id),
                Some(_) | None => {}
            }
        }

        if !self.is_open() {
            (ask.changed, ask.forgotten) = (self.known.clone(), Vec::new());
        }
        ask
    }

    /// The partitions that the last request fetches, whether or not it lists them.
    #[must_use]
    pub fn positions(&self) -> &BTreeMap<TopicIdPartition, Position> {
        &self.known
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
