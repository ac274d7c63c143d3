//! What a consumer knows of its partitions.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use headwater_base::{TopicPartition, Uuid};
use headwater_runtime::Tick;

use crate::admin::OffsetSpec;
use crate::error::Error;
use crate::machine::decode::BatchReader;
use crate::position::Discontinuity;

/// What a fetch brought for one partition.
pub(super) type Fetched = BatchReader<Arc<Vec<u8>>>;

/// How much is fetched ahead: answers of one partition that wait to be polled.
pub(super) const AHEAD: usize = 2;

/// Where a partition's reader is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Position {
    /// The next offset.
    pub(super) offset: i64,
    /// Epoch of the record before it, −1 when it is not known.
    pub(super) epoch: i32,
}

/// What waits for the next poll, after the program was told of a new partition by an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Hold {
    Nothing,
    /// The program has asked for the position.
    Fetches,
    /// Also the lookup of the position, which fails without a committed offset or a reset policy.
    Everything,
}

/// Whether a position is valid. It is always `Intact` unless the consumer reports discontinuities.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Continuity {
    Intact,
    /// Nothing is fetched until the position has been compared with the leader's log.
    Suspect,
    /// Polls fail until the program seeks.
    Broken(Box<Discontinuity>),
}

/// One assigned partition.
#[derive(Debug)]
pub(super) struct Assigned {
    pub(super) topic: Arc<str>,
    pub(super) partition: i32,
    /// `None` until it is known.
    pub(super) position: Option<Position>,
    /// The topic that the position belongs to; zero if it is unknown.
    pub(super) topic_id: Uuid,
    pub(super) continuity: Continuity,
    /// The leader epoch of the last fetch request.
    pub(super) fetch_epoch: i32,
    /// Asked for by a seek to an end, or because the position was not there any more.
    pub(super) reset: Option<OffsetSpec>,
    pub(super) paused: bool,
    pub(super) hold: Hold,
    pub(super) fetched: VecDeque<Fetched>,
    /// A request for it is under way.
    pub(super) in_flight: bool,
    /// Changes with each seek: answers to what was asked before are of no use.
    pub(super) version: u64,
    pub(super) high_watermark: Option<i64>,
    pub(super) last_stable_offset: Option<i64>,
    /// The epoch of the leader at which the position was last found to be right.
    pub(super) checked_epoch: i32,
    /// A replica to read from, and until when (KIP-392).
    pub(super) preferred: Option<(i32, Tick)>,
    /// Nothing is asked for it before this moment.
    pub(super) rest_until: Tick,
    /// What poll still has to tell about it; nothing is fetched meanwhile.
    pub(super) failed: bool,
}

impl Assigned {
    pub(super) fn new(key: &TopicPartition) -> Assigned {
        Assigned {
            topic: Arc::from(key.topic.as_str()),
            partition: key.partition.0,
            position: None,
            topic_id: Uuid::ZERO,
            continuity: Continuity::Intact,
            fetch_epoch: -1,
            reset: None,
            paused: false,
            hold: Hold::Nothing,
            fetched: VecDeque::new(),
            in_flight: false,
            version: 0,
            high_watermark: None,
            last_stable_offset: None,
            checked_epoch: -1,
            preferred: None,
            rest_until: Tick::default(),
            failed: false,
        }
    }

    /// Reading goes on elsewhere.
    pub(super) fn seek(&mut self, position: Option<Position>, reset: Option<OffsetSpec>) {
        self.position = position;
        self.reset = reset;
        if reset.is_some() {
            self.topic_id = Uuid::ZERO;
        }
        self.continuity = Continuity::Intact;
        self.fetched.clear();
        self.in_flight = false;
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

    /// Stops fetching until the position has been checked.
    pub(super) fn suspect(&mut self) {
        self.drop_fetched();
        self.continuity = Continuity::Suspect;
    }

    /// Whether what was fetched may be handed out.
    pub(super) fn is_readable(&self) -> bool {
        !self.paused && self.reset.is_none()
    }

    /// Whether as much is there to be handed out as is fetched ahead.
    pub(super) fn is_supplied(&self) -> bool {
        self.is_readable() && self.fetched.len() >= AHEAD
    }

    /// Discards buffered records and the response in flight. The next fetch starts at the position.
    pub(super) fn drop_fetched(&mut self) {
        self.fetched.clear();
        self.version += 1;
        self.in_flight = false;
    }

    /// The offset to fetch next, if something is to be fetched.
    pub(super) fn fetch_offset(&self, now: Tick) -> Option<i64> {
        let position = self.position.filter(|_| self.continuity == Continuity::Intact)?;
        let idle = !self.paused && !self.in_flight && !self.failed && self.reset.is_none();
        if !idle || self.hold != Hold::Nothing || self.fetched.len() >= AHEAD || now < self.rest_until {
            return None;
        }
        Some(self.fetched.back().map_or(position.offset, Fetched::end))
    }

    /// As [`Assigned::fetch_offset`], but `None` until the position has been validated with the leader of this epoch.
    pub(super) fn fetch_offset_in_epoch(&mut self, leader_epoch: i32, now: Tick) -> Option<i64> {
        // Only the position is validated. The new leader may not have the buffered records after it.
        if leader_epoch > self.fetch_epoch && !self.fetched.is_empty() {
            self.drop_fetched();
        }
        let epoch = self.position?.epoch;
        self.fetch_offset(now).filter(|_| epoch < 0 || leader_epoch <= self.checked_epoch.max(epoch))
    }
}

/// All of a consumer.
#[derive(Default)]
pub(super) struct State {
    pub(super) partitions: BTreeMap<TopicPartition, Assigned>,
    /// What poll tells next.
    pub(super) errors: VecDeque<Error>,
    /// The partition with which the next poll begins.
    pub(super) turn: usize,
    pub(super) next_version: u64,
    /// Whether the program reads each partition at its own pace.
    pub(super) is_polled_by_partition: bool,
    pub(super) reports_discontinuities: bool,
    /// While this is false, polls do not search the partitions for a discontinuity.
    pub(super) may_have_discontinuity: bool,
}

/// How many errors are kept for poll.
const MAX_ERRORS: usize = 100;

impl State {
    /// The error of the next poll. A discontinuity is returned until the program has handled it.
    pub(super) fn next_error(&mut self) -> Option<Error> {
        if self.may_have_discontinuity {
            if let Some(discontinuity) = self.partitions.values().find_map(Assigned::discontinuity) {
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

    /// Reads these partitions and no others; what stays keeps its position.
    pub(super) fn assign(&mut self, keys: Vec<TopicPartition>) {
        let mut old = std::mem::take(&mut self.partitions);
        for key in keys {
            let assigned = old.remove(&key).unwrap_or_else(|| {
                self.next_version += 1 << 32;
                Assigned { version: self.next_version, ..Assigned::new(&key) }
            });
            self.partitions.insert(key, Assigned { hold: Hold::Nothing, ..assigned });
        }
    }
}
