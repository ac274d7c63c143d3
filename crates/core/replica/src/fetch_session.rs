//! A follower's half of a fetch session (KIP-227): a partition is named again only when what is asked of it has changed.
//!
//! | answer | next request |
//! |---|---|
//! | a session | only what changes, in the next epoch of the session |
//! | no session: the leader has no room for one | everything again |
//! | FETCH_SESSION_ID_NOT_FOUND | everything, for a new session |
//! | any other error, or none | the same, and the old session ends |

use std::collections::BTreeMap;

use headwater_base::{ErrorCode, LeaderEpoch, Offset, TopicIdPartition};

/// From where on a follower fetches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Position {
    /// The epoch in which it follows.
    pub leader_epoch: LeaderEpoch,
    /// The end of its log.
    pub offset: Offset,
    /// Epoch of what lies before it, or [`LeaderEpoch::NONE`]: the leader says where the logs part.
    pub last_epoch: LeaderEpoch,
    /// Where its log begins.
    pub log_start_offset: Offset,
}

/// What one fetch asks for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ask {
    /// 0 where there is no session.
    pub session_id: i32,
    /// 0 begins a new session.
    pub session_epoch: i32,
    /// Partitions that are new in the session, or asked for from elsewhere.
    pub changed: BTreeMap<TopicIdPartition, Position>,
    /// Partitions that leave the session.
    pub forgotten: Vec<TopicIdPartition>,
}

#[derive(Clone, Debug, Default)]
pub struct FetchSession {
    id: i32,
    epoch: i32,
    /// What the leader knows in this session.
    known: BTreeMap<TopicIdPartition, Position>,
}

impl FetchSession {
    /// The next request: it asks for `wanted`, and for nothing else.
    pub fn ask(&mut self, wanted: BTreeMap<TopicIdPartition, Position>) -> Ask {
        let is_new = self.epoch == 0;
        let known = if is_new { BTreeMap::new() } else { std::mem::take(&mut self.known) };
        let changed = wanted.iter().filter(|(id, position)| known.get(id) != Some(position));
        let changed = changed.map(|(id, position)| (*id, *position)).collect();
        let forgotten = known.into_keys().filter(|id| !wanted.contains_key(id)).collect();
        self.known = wanted;
        Ask { session_id: self.id, session_epoch: self.epoch, changed, forgotten }
    }

    /// Whether the leader has a session that it answers about.
    #[must_use]
    pub fn is_open(&self) -> bool {
        self.epoch != 0
    }

    /// Takes note of the answer's head; true if the rest of it means something.
    pub fn answered(&mut self, error: ErrorCode, session_id: i32) -> bool {
        match error {
            ErrorCode::None if session_id == 0 => (self.id, self.epoch) = (0, 0),
            ErrorCode::None => {
                self.id = session_id;
                // Epoch 0 would begin a new one.
                self.epoch = self.epoch.checked_add(1).unwrap_or(1);
            }
            ErrorCode::FetchSessionIdNotFound => (self.id, self.epoch) = (0, 0),
            _ => self.unanswered(),
        }
        error == ErrorCode::None
    }

    /// There was no answer, and nobody knows what the leader has heard.
    pub fn unanswered(&mut self) {
        self.epoch = 0;
    }
}
