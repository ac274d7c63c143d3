//! The state of a consumer's assigned partitions.

use std::collections::VecDeque;
use std::sync::Arc;

use headwater_base::{TopicPartition, Uuid};
use headwater_runtime::Tick;

use super::assignment::{Assignment, Place};
use crate::admin::OffsetSpec;
use crate::error::Error;
use crate::machine::decode::BatchReader;
use crate::position::Discontinuity;

/// The maximum number of prefetched responses that the consumer buffers per partition.
pub(super) const AHEAD: usize = 2;

/// The consumer's position in a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Position {
    /// The next offset to read.
    pub(super) offset: i64,
    /// The leader epoch of the preceding record; −1 if unknown.
    pub(super) epoch: i32,
}

/// What the consumer postpones until the next poll after reporting a newly assigned partition to
/// the application: fetching, and possibly the lookup of its position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DeferredWork {
    Nothing,
    /// Only fetching is deferred. The partition's position is still looked up, because the
    /// application has requested it.
    Fetches,
    /// Defers the partition's position lookup as well as its fetches, because the lookup fails
    /// without a committed offset or a reset policy.
    Everything,
}

/// Whether the consumer's position still matches the partition's log, which may have been truncated
/// or recreated. Always `Intact` unless the application asked for such discontinuities to be
/// reported.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Continuity {
    Intact,
    /// The position may be invalid. Nothing is fetched until it has been compared with the leader's
    /// log.
    Suspect,
    /// The position is invalid, and polls fail until the application seeks.
    Broken(Box<Discontinuity>),
}

/// One assigned partition.
#[derive(Debug)]
pub(super) struct Assigned {
    pub(super) topic: Arc<str>,
    pub(super) partition: i32,
    /// The consumer's position in the partition; `None` until it is known.
    pub(super) position: Option<Position>,
    /// The id of the topic that the fetch position refers to; zero if unknown.
    pub(super) topic_id: Uuid,
    /// The topic id of the last fetch since the last seek, if discontinuities are not reported.
    pub(super) fetched_topic_id: Uuid,
    pub(super) continuity: Continuity,
    /// The leader epoch of the last fetch request.
    pub(super) fetch_epoch: i32,
    /// A pending offset reset, after a seek to the beginning or end, or an out-of-range position.
    pub(super) reset: Option<OffsetSpec>,
    pub(super) paused: bool,
    pub(super) hold: DeferredWork,
    pub(super) fetched: VecDeque<BatchReader>,
    /// The broker whose fetches include the partition. While one of them is in flight, the partition
    /// is not requested again.
    pub(super) fetched_from: Option<i32>,
    /// Incremented by each seek, so that responses to earlier requests are discarded.
    pub(super) version: u64,
    pub(super) high_watermark: Option<i64>,
    pub(super) last_stable_offset: Option<i64>,
    /// The leader epoch in which the position was last validated.
    pub(super) checked_epoch: i32,
    /// The preferred read replica and its expiry time (KIP-392).
    pub(super) preferred: Option<(i32, Tick)>,
    /// The end of the partition's retry backoff.
    pub(super) rest_until: Tick,
    /// Whether an error for poll has stopped the partition. Nothing is fetched while this is set.
    pub(super) failed: bool,
}

impl Assigned {
    pub(super) fn new(key: &TopicPartition) -> Assigned {
        Assigned {
            topic: Arc::from(key.topic.as_str()),
            partition: key.partition.0,
            position: None,
            topic_id: Uuid::ZERO,
            fetched_topic_id: Uuid::ZERO,
            continuity: Continuity::Intact,
            fetch_epoch: -1,
            reset: None,
            paused: false,
            hold: DeferredWork::Nothing,
            fetched: VecDeque::new(),
            fetched_from: None,
            version: 0,
            high_watermark: None,
            last_stable_offset: None,
            checked_epoch: -1,
            preferred: None,
            rest_until: Tick::default(),
            failed: false,
        }
    }

    /// Sets a new position or a pending reset, and discards the buffered records.
    pub(super) fn seek(&mut self, position: Option<Position>, reset: Option<OffsetSpec>) {
        self.position = position;
        self.reset = reset;
        if reset.is_some() {
            self.topic_id = Uuid::ZERO;
        }
        self.fetched_topic_id = Uuid::ZERO;
        self.continuity = Continuity::Intact;
        self.fetched.clear();
        self.fetched_from = None;
        self.version += 1;
        self.checked_epoch = -1;
        self.failed = false;
        self.rest_until = Tick::default();
    }

    pub(super) fn discontinuity(&self) -> Option<&Discontinuity> {
        match &self.continuity {
            Continuity::Broken(discontinuity) => Some(discontinuity),
            _ => None,
        }
    }

    /// Discards the partition's fetched records, and stops fetching until the position has been
    /// checked against the leader's log.
    pub(super) fn suspect(&mut self) {
        self.drop_fetched();
        self.continuity = Continuity::Suspect;
    }

    /// Whether buffered records may be returned.
    pub(super) fn is_readable(&self) -> bool {
        !self.paused && self.reset.is_none()
    }

    /// Whether a poll can return records of the partition.
    pub(super) fn has_records(&self) -> bool {
        self.is_readable() && !self.fetched.is_empty()
    }

    /// Whether the partition is readable and its prefetch buffer is full.
    pub(super) fn is_supplied(&self) -> bool {
        self.is_readable() && self.fetched.len() >= AHEAD
    }

    /// Discards buffered records and the response in flight. The next fetch starts at the position.
    pub(super) fn drop_fetched(&mut self) {
        self.fetched.clear();
        self.version += 1;
        self.fetched_from = None;
    }

    /// The partition's next fetch offset; `None` if it must not be fetched now, for example while
    /// it is paused or backing off.
    pub(super) fn fetch_offset(&self, now: Tick) -> Option<i64> {
        let position = self.position.filter(|_| self.continuity == Continuity::Intact)?;
        let is_running = !self.paused && !self.failed && self.reset.is_none();
        if !is_running
            || self.hold != DeferredWork::Nothing
            || self.fetched.len() >= AHEAD
            || now < self.rest_until
        {
            return None;
        }
        Some(self.fetched.back().map_or(position.offset, BatchReader::end))
    }

    /// The next offset to fetch ([`Assigned::fetch_offset`]); `None` until the position has been
    /// validated with the leader of this epoch.
    pub(super) fn fetch_offset_in_epoch(&mut self, leader_epoch: i32, now: Tick) -> Option<i64> {
        // Discard the buffered records after a leader change: only the position gets validated, and
        // the new leader may lack the records after it.
        if leader_epoch > self.fetch_epoch && !self.fetched.is_empty() {
            self.drop_fetched();
        }
        let epoch = self.position?.epoch;
        self.fetch_offset(now)
            .filter(|_| epoch < 0 || leader_epoch <= self.checked_epoch.max(epoch))
    }
}

/// The consumer's assignment and pending errors.
#[derive(Default)]
pub(super) struct State {
    pub(super) partitions: Assignment,
    /// Errors for the next polls to return.
    pub(super) errors: VecDeque<Error>,
    /// Where the next poll begins to look for records, so that the partitions take turns.
    pub(super) turn: Place,
    /// Whether the application polls partitions individually, and so may consume them at different
    /// rates.
    pub(super) is_polled_by_partition: bool,
    pub(super) reports_discontinuities: bool,
    /// How often a partition has kept its offset in a recreated topic.
    pub(super) passed_recreations: u64,
    /// Whether any partition may have a log discontinuity. If false, polls skip the search for one.
    pub(super) may_have_discontinuity: bool,
}

/// The maximum number of errors that are queued for `poll` to return. Further errors are dropped.
const MAX_ERRORS: usize = 100;

impl State {
    /// The error that the next poll returns, if any. An invalid-position error (a discontinuity) is
    /// repeated until the application resolves it.
    pub(super) fn next_error(&mut self) -> Option<Error> {
        if self.may_have_discontinuity {
            if let Some(discontinuity) =
                self.partitions.active().find_map(|(_, it)| it.discontinuity())
            {
                return Some(discontinuity.clone().into());
            }
            self.may_have_discontinuity = false;
        }
        self.errors.pop_front()
    }

    pub(super) fn tell(&mut self, error: Error) {
        if self.errors.len() < MAX_ERRORS {
            self.errors.push_back(error);
        }
    }
}
