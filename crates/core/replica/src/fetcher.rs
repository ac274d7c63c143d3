//! Which partitions are fetched from one leader, and what follows from its answers (`AbstractFetcherThread`).
//!
//! | answer | next |
//! |---|---|
//! | records | they go into the log |
//! | the logs part before the end of ours | ours is truncated |
//! | OFFSET_OUT_OF_RANGE | the leader's offsets say where ours goes on |
//! | FENCED_LEADER_EPOCH | the metadata here are old: it rests until they name another epoch |
//! | any other error | a pause, short at first: a new leader may learn of its epoch a moment after its followers |

use std::collections::BTreeMap;

use headwater_base::{ErrorCode, LeaderEpoch, TopicIdPartition};

use crate::{Ask, FetchSession, LogEnd, Position};

/// The pause after the first error of a partition in an epoch. It doubles up to `replica.fetch.backoff.ms`.
const FIRST_PAUSE_MS: u64 = 10;

/// What a partition is to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Append what came.
    Append,
    /// Cut the log where it parts from the leader's: see [`truncation_offset`](crate::truncation_offset).
    Truncate(LogEnd),
    /// Ask the leader where its log begins and ends: see [`reset`](crate::reset).
    FindOffsets,
    /// Nothing.
    Rest,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Fetching,
    /// Not before this moment.
    Paused(u64),
    /// Until the metadata name another epoch.
    Failed,
}

/// It has one request under way at a time.
#[derive(Clone, Debug, Default)]
pub struct Fetcher {
    followed: BTreeMap<TopicIdPartition, (LeaderEpoch, State)>,
    /// The last pause of partitions that the leader has refused in their epoch.
    pauses_ms: BTreeMap<TopicIdPartition, u64>,
    /// The last request was given up.
    is_hurried: bool,
    session: FetchSession,
    /// `replica.fetch.backoff.ms`.
    backoff_ms: u64,
}

impl Fetcher {
    /// Nothing to fetch yet.
    #[must_use]
    pub fn new(backoff_ms: u64) -> Self {
        Self { backoff_ms, ..Self::default() }
    }

    /// What the metadata say: these partitions, each in the epoch of its leader. One that rests begins again in a new epoch.
    pub fn assign(&mut self, partitions: &BTreeMap<TopicIdPartition, LeaderEpoch>) {
        let before = std::mem::take(&mut self.followed);
        self.pauses_ms.retain(|id, _| before.get(id).map(|(epoch, _)| epoch) == partitions.get(id));
        let state = |id, epoch| match before.get(id) {
            Some((known, state)) if *known == epoch => *state,
            _ => State::Fetching,
        };
        self.followed = partitions.iter().map(|(id, epoch)| (*id, (*epoch, state(id, *epoch)))).collect();
    }

    /// Forgets the pauses that are over.
    pub fn end_pauses(&mut self, now_ms: u64) {
        for (_, state) in self.followed.values_mut() {
            if matches!(*state, State::Paused(until_ms) if until_ms <= now_ms) {
                *state = State::Fetching;
            }
        }
    }

    /// How long the next request may wait for records: not beyond the end of a pause, and not at all after one that was given up.
    #[must_use]
    pub fn max_wait_ms(&self, configured_ms: i32, now_ms: u64) -> i32 {
        let until_ms = if self.is_hurried { Some(now_ms) } else { self.pause_ends_ms() };
        let left_ms = until_ms.and_then(|until_ms| i32::try_from(until_ms.saturating_sub(now_ms)).ok());
        left_ms.map_or(configured_ms, |left_ms| left_ms.min(configured_ms))
    }

    /// Nobody waits for the answer any more. Only a request that may wait for records is given up, so every second one is answered.
    pub fn given_up(&mut self) {
        self.session.unanswered();
        self.is_hurried = true;
    }

    /// Partitions that do not rest.
    pub fn ready(&self, now_ms: u64) -> impl Iterator<Item = (TopicIdPartition, LeaderEpoch)> + '_ {
        let is_ready = move |state: &State| match state {
            State::Fetching => true,
            State::Paused(until_ms) => *until_ms <= now_ms,
            State::Failed => false,
        };
        self.followed
            .iter()
            .filter(move |(_, (_, state))| is_ready(state))
            .map(|(id, (epoch, _))| (*id, *epoch))
    }

    /// When the next pause ends.
    #[must_use]
    pub fn pause_ends_ms(&self) -> Option<u64> {
        let pauses = self.followed.values().filter_map(|(_, state)| match state {
            State::Paused(until_ms) => Some(*until_ms),
            State::Fetching | State::Failed => None,
        });
        pauses.min()
    }

    /// The next request, for partitions that are [`ready`](Self::ready); none if there is nothing to ask for or to forget.
    pub fn ask(&mut self, positions: BTreeMap<TopicIdPartition, Position>) -> Option<Ask> {
        if positions.is_empty() && !self.session.is_open() {
            return None;
        }
        let is_idle = positions.is_empty();
        let ask = self.session.ask(positions);
        (!is_idle || !ask.forgotten.is_empty()).then_some(ask)
    }

    /// The head of the answer; false if there is nothing more to it. Then everything pauses.
    pub fn answered(&mut self, error: ErrorCode, session_id: i32, now_ms: u64) -> bool {
        self.is_hurried = false;
        let means_something = self.session.answered(error, session_id);
        // A session that the leader has forgotten is begun anew at once.
        if !means_something && error != ErrorCode::FetchSessionIdNotFound {
            self.pause_all(now_ms);
        }
        means_something
    }

    /// The leader was not reached.
    pub fn unanswered(&mut self, now_ms: u64) {
        self.session.unanswered();
        self.pause_all(now_ms);
    }

    /// What a partition does with the leader's answer about it.
    pub fn step(
        &mut self,
        id: &TopicIdPartition,
        error: ErrorCode,
        diverging: Option<LogEnd>,
        now_ms: u64,
    ) -> Step {
        match (error, diverging) {
            (ErrorCode::None, None) => Step::Append,
            (ErrorCode::None, Some(diverging)) => Step::Truncate(diverging),
            (ErrorCode::OffsetOutOfRange, _) => Step::FindOffsets,
            (ErrorCode::FencedLeaderEpoch, _) => {
                self.fail(id);
                Step::Rest
            }
            _ => {
                let pause_ms =
                    self.pauses_ms.get(id).map_or(FIRST_PAUSE_MS, |last| last * 2).min(self.backoff_ms);
                self.pauses_ms.insert(*id, pause_ms);
                self.pause_until(id, now_ms + pause_ms);
                Step::Rest
            }
        }
    }

    /// Asks for a partition again after `replica.fetch.backoff.ms`.
    pub fn pause(&mut self, id: &TopicIdPartition, now_ms: u64) {
        self.pause_until(id, now_ms + self.backoff_ms);
    }

    fn pause_until(&mut self, id: &TopicIdPartition, until_ms: u64) {
        if let Some((_, state @ (State::Fetching | State::Paused(_)))) = self.followed.get_mut(id) {
            *state = State::Paused(until_ms);
        }
    }

    /// Asks for a partition no more in this epoch.
    pub fn fail(&mut self, id: &TopicIdPartition) {
        if let Some((_, state)) = self.followed.get_mut(id) {
            *state = State::Failed;
        }
    }

    fn pause_all(&mut self, now_ms: u64) {
        let until_ms = now_ms + self.backoff_ms;
        for (_, state) in self.followed.values_mut().filter(|(_, state)| *state != State::Failed) {
            *state = State::Paused(until_ms);
        }
    }
}
