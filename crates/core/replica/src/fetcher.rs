//! Tracks the partitions that are fetched from one leader, and handles its responses
//! (`AbstractFetcherThread`).
//!
//! | response | action |
//! | records | append them |
//! | a diverging epoch | truncate the local log |
//! | OFFSET_OUT_OF_RANGE | reset the fetch position from the leader's log start and end offsets |
//! | FENCED_LEADER_EPOCH | the local metadata is stale: stop fetching the partition until its leader epoch changes |
//! | any other error | back off, briefly at first: a new leader may learn of its epoch a moment after its followers |
//!
//! A round costs only the partitions that are *due*: those whose position the driver must read
//! again. A partition stays due until the driver declares it [idle](Fetcher::set_idle).

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::backoff::Backoff;
use headwater_base::{ErrorCode, LeaderEpoch, TopicIdPartition};

use crate::{FetchSession, LogEnd, Position, SessionRequest};

/// The initial fetch backoff, used after a partition's first error in a leader epoch. The backoff
/// doubles up to `replica.fetch.backoff.ms`.
const FIRST_PAUSE_MS: u64 = 10;

/// A follower's action for one partition of a Fetch response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Append the fetched records.
    Append,
    /// Truncate the log where it diverges from the leader's: see
    /// [`truncation_offset`](crate::truncation_offset).
    Truncate(LogEnd),
    /// Request the leader's log start and end offsets: see [`reset`](crate::reset).
    FindOffsets,
    /// Do nothing: the partition is backing off or has failed.
    Rest,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Fetching,
    /// The partition is not fetched before this time, in milliseconds.
    Paused(u64),
    /// The partition is not fetched until the metadata has another leader epoch.
    Failed,
}

/// The state of fetching from one leader. At most one request is in flight.
#[derive(Clone, Debug, Default)]
pub struct Fetcher {
    followed: BTreeMap<TopicIdPartition, (LeaderEpoch, State)>,
    /// The partitions that are fetching and not idle.
    due: BTreeSet<TopicIdPartition>,
    /// The paused partitions, by the end of their pause.
    pauses: BTreeSet<(u64, TopicIdPartition)>,
    /// The number of errors that the leader returned for each partition in the current epoch.
    errors: BTreeMap<TopicIdPartition, u32>,
    /// Whether the next Fetch must return without waiting for records, because the previous request
    /// was abandoned.
    is_hurried: bool,
    session: FetchSession,
    /// `replica.fetch.backoff.ms`.
    backoff_ms: u64,
}

impl Fetcher {
    /// Creates a fetcher without partitions.
    #[must_use]
    pub fn new(backoff_ms: u64) -> Self {
        Self { backoff_ms, ..Self::default() }
    }

    /// Sets the partitions to fetch and their leader epochs. A paused or failed partition resumes
    /// if its epoch has changed, and none stays idle.
    pub fn assign(&mut self, partitions: &BTreeMap<TopicIdPartition, LeaderEpoch>) {
        let before = std::mem::take(&mut self.followed);
        self.errors.retain(|id, _| before.get(id).map(|(epoch, _)| epoch) == partitions.get(id));
        self.due.clear();
        self.pauses.clear();
        before.keys().for_each(|id| self.session.want(*id, None));

        for (id, epoch) in partitions {
            let state = match before.get(id) {
                Some((known, state)) if known == epoch => *state,
                _ => State::Fetching,
            };
            self.followed.insert(*id, (*epoch, state));
            self.set_state(id, state);
        }
    }

    /// Resumes the partitions whose back-off has expired.
    pub fn end_pauses(&mut self, now_ms: u64) {
        while let Some(&(until_ms, id)) = self.pauses.first()
            && until_ms <= now_ms
        {
            self.set_state(&id, State::Fetching);
        }
    }

    /// Returns `max_wait_ms` for the next Fetch. It is capped so that the fetch returns when the
    /// first partition's back-off ends, and is 0 if the previous long poll was cancelled.
    #[must_use]
    pub fn max_wait_ms(&self, configured_ms: i32, now_ms: u64) -> i32 {
        let until_ms = if self.is_hurried { Some(now_ms) } else { self.pause_ends_ms() };
        let left_ms =
            until_ms.and_then(|until_ms| i32::try_from(until_ms.saturating_sub(now_ms)).ok());
        left_ms.map_or(configured_ms, |left_ms| left_ms.min(configured_ms))
    }

    /// Abandons the in-flight long-polling Fetch. The next Fetch does not wait for records and is
    /// never abandoned, so the follower still makes progress.
    pub fn given_up(&mut self) {
        self.session.unanswered();
        self.is_hurried = true;
    }

    /// The partitions whose position must be [set](Self::set_position) before the next request.
    pub fn due(&self) -> impl Iterator<Item = (TopicIdPartition, LeaderEpoch)> + '_ {
        self.due.iter().map(|id| (*id, self.followed[id].0))
    }

    /// Sets the position of a due partition; `None` if it cannot be fetched now.
    pub fn set_position(&mut self, id: TopicIdPartition, position: Option<Position>) {
        debug_assert!(self.due.contains(&id), "a paused or failed partition has no position");
        self.session.want(id, position);
    }

    /// Keeps a partition at its position until it is [made due](Self::set_due) again.
    pub fn set_idle(&mut self, id: &TopicIdPartition) {
        self.due.remove(id);
    }

    /// Ends a partition's idleness, because its position may have changed.
    pub fn set_due(&mut self, id: &TopicIdPartition) {
        if self.followed.get(id).is_some_and(|(_, state)| *state == State::Fetching) {
            self.due.insert(*id);
        }
    }

    /// Whether the last request fetches every partition, and all are idle.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        self.due.is_empty() && self.positions().len() == self.followed.len()
    }

    /// The partitions that the last request fetches, whether or not it lists them.
    #[must_use]
    pub fn positions(&self) -> &BTreeMap<TopicIdPartition, Position> {
        self.session.positions()
    }

    /// The time at which the earliest partition back-off ends.
    #[must_use]
    pub fn pause_ends_ms(&self) -> Option<u64> {
        self.pauses.first().map(|(until_ms, _)| *until_ms)
    }

    /// Builds the next request; `None` if there is nothing to fetch or remove from the session.
    pub fn ask(&mut self) -> Option<SessionRequest> {
        let ask = self.session.ask();
        (!self.positions().is_empty() || !ask.forgotten.is_empty()).then_some(ask)
    }

    /// Handles a response's top-level error and session ID. On an error, returns false and backs
    /// off all partitions.
    pub fn answered(&mut self, error: ErrorCode, session_id: i32, now_ms: u64) -> bool {
        self.is_hurried = false;
        let means_something = self.session.answered(error, session_id);
        // If the leader has evicted the session, start a new one without a back-off.
        if !means_something && error != ErrorCode::FetchSessionIdNotFound {
            self.pause_all(now_ms);
        }
        means_something
    }

    /// Handles a request without a response: resets the session and backs off all partitions.
    pub fn unanswered(&mut self, now_ms: u64) {
        self.session.unanswered();
        self.pause_all(now_ms);
    }

    /// Decides how the follower handles one partition of a Fetch response: append, truncate, look
    /// up the leader's offsets, or suspend fetching.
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
                let errors = self.errors.entry(*id).or_default();
                *errors = errors.saturating_add(1);
                let pause_ms =
                    Backoff::new(FIRST_PAUSE_MS, self.backoff_ms).without_jitter(*errors);
                self.pause_until(id, now_ms + pause_ms);
                Step::Rest
            }
        }
    }

    /// Pauses fetching a partition for `replica.fetch.backoff.ms`.
    pub fn pause(&mut self, id: &TopicIdPartition, now_ms: u64) {
        self.pause_until(id, now_ms + self.backoff_ms);
    }

    fn pause_until(&mut self, id: &TopicIdPartition, until_ms: u64) {
        if self.followed.get(id).is_some_and(|(_, state)| *state != State::Failed) {
            self.set_state(id, State::Paused(until_ms));
        }
    }

    /// Stops fetching a partition for the rest of this leader epoch.
    pub fn fail(&mut self, id: &TopicIdPartition) {
        self.set_state(id, State::Failed);
    }

    fn pause_all(&mut self, now_ms: u64) {
        let ids: Vec<TopicIdPartition> = self.followed.keys().copied().collect();
        ids.iter().for_each(|id| self.pause(id, now_ms));
    }

    /// Changes a partition's state, and keeps `due`, `pauses` and the session consistent with it.
    fn set_state(&mut self, id: &TopicIdPartition, next: State) {
        let Some((_, state)) = self.followed.get_mut(id) else { return };
        if let State::Paused(until_ms) = std::mem::replace(state, next) {
            self.pauses.remove(&(until_ms, *id));
        }

        if next == State::Fetching {
            self.due.insert(*id);
            return;
        }

        self.due.remove(id);
        self.session.want(*id, None);
        if let State::Paused(until_ms) = next {
            self.pauses.insert((until_ms, *id));
        }
    }
}
