//! Decides which partitions each broker's next fetch includes.
//!
//! A round visits only the [active](super::assignment) partitions. An idle one keeps its entry in
//! its broker's fetch session, so it is in every fetch from that broker. All become active when the
//! metadata changes, because that decides where and whether a partition is fetched.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::TopicPartition;
use headwater_runtime::Tick;

use super::assignment::{Assignment, Place};
use super::state::{Assigned, State};
use crate::machine::metadata::{Metadata, Topic};
use crate::machine::session::{FetchSession, Key, Wanted};

/// The fetches from one broker. At most one is in flight.
#[derive(Default)]
pub(super) struct BrokerFetches {
    pub(super) session: FetchSession,
    /// The fetch offset and seek version of each partition in the session, for processing a response.
    pub(super) requested: BTreeMap<TopicPartition, (i64, u64)>,
    pub(super) is_in_flight: bool,
}

/// The result of a round.
#[derive(Default)]
pub(super) struct Round {
    /// The brokers whose session is ready for a fetch, which now counts as in flight.
    pub(super) due: Vec<i32>,
    /// The topics in which a partition has no known leader.
    pub(super) leaderless: BTreeSet<String>,
    /// Whether a partition can become ready without a response or a poll, as when its backoff ends.
    pub(super) needs_timer: bool,
}

#[derive(Default)]
pub(super) struct Schedule {
    pub(super) brokers: BTreeMap<i32, BrokerFetches>,
    /// The revisions that the last round has seen.
    metadata_revision: u64,
    assignment_revision: u64,
    /// When the first idle partition returns from its preferred read replica to its leader.
    first_return: Option<Tick>,
}

/// Where a partition is fetched.
struct Route<'a> {
    node: i32,
    topic: &'a Topic,
    leader_epoch: i32,
}

impl Route<'_> {
    fn of<'a>(it: &Assigned, metadata: &'a Metadata, now: Tick) -> Option<Route<'a>> {
        let topic = metadata.topic(&it.topic)?;
        let found = topic.partition(it.partition)?;
        let is_known = |node: &i32| metadata.broker(*node).is_some();
        let leader = found.leader.filter(is_known)?;

        let preferred = it.preferred.filter(|(node, until)| now < *until && is_known(node));
        let node = preferred.map_or(leader, |(node, _)| node);
        Some(Route { node, topic, leader_epoch: found.leader_epoch })
    }

    fn wanted(&self, offset: i64) -> Wanted {
        Wanted { topic_id: self.topic.id, offset, leader_epoch: self.leader_epoch }
    }
}

fn session_key(key: &TopicPartition) -> Key {
    (key.topic.clone(), key.partition.0)
}

impl BrokerFetches {
    fn remove(&mut self, key: &TopicPartition) {
        if self.requested.remove(key).is_some() {
            self.session.want(session_key(key), None);
        }
    }
}

impl Schedule {
    /// Updates the sessions from the active partitions, and starts the fetches that are due.
    pub(super) fn run_round(&mut self, state: &mut State, metadata: &Metadata, now: Tick) -> Round {
        self.activate_outdated(&mut state.partitions, metadata, now);

        let mut round = Round::default();
        let mut ready: BTreeMap<i32, Vec<(Place, Wanted)>> = BTreeMap::new();
        let mut supplied = BTreeSet::new();
        for place in state.partitions.active_places() {
            let (key, it) = state.partitions.at(place);
            let is_in_flight = it.fetched_from.is_some_and(|node| self.brokers[&node].is_in_flight);
            if is_in_flight && !it.is_supplied() {
                continue;
            }

            let is_served = it.fetch_offset(now).is_some() || it.is_supplied();
            let route = Route::of(it, metadata, now).filter(|_| is_served);
            if is_served && route.is_none() {
                round.leaderless.insert(key.topic.clone());
            }

            let mut node = None;
            match route {
                Some(route) if it.is_supplied() => _ = supplied.insert(route.node),
                Some(route) => {
                    let checks_id = state.reports_discontinuities;
                    if (!checks_id || it.accept_topic_id(route.topic.id))
                        && let Some(offset) = it.fetch_offset_in_epoch(route.leader_epoch, now)
                    {
                        let passes = !checks_id && it.passes_recreation(route.topic.id, offset);
                        state.passed_recreations += u64::from(passes);
                        ready.entry(route.node).or_default().push((place, route.wanted(offset)));
                        node = Some(route.node);
                    }
                }
                None => {}
            }

            // A partition with a full buffer waits for a poll, which wakes the fetch task.
            round.needs_timer |= node.is_none() && !it.is_supplied();
            if !is_in_flight {
                it.fetched_from = None;
                let others = self.brokers.iter_mut().filter(|(other, _)| Some(**other) != node);
                others.for_each(|(_, fetches)| fetches.remove(key));
            }
        }

        // Do not fetch from a broker while one of its partitions has a full buffer. A fetch that
        // omits that partition could long-poll on an idle partition, and the full buffer would run
        // empty long before the response arrives.
        let nodes = BTreeSet::from_iter(self.brokers.keys().chain(ready.keys()).copied());
        for node in nodes.difference(&supplied) {
            if self.start(*node, ready.remove(node).unwrap_or_default(), &mut state.partitions, now)
            {
                round.due.push(*node);
            }
        }
        round
    }

    /// Activates all partitions if the entries of the idle ones may no longer be right.
    fn activate_outdated(&mut self, partitions: &mut Assignment, metadata: &Metadata, now: Tick) {
        if self.metadata_revision != metadata.revision()
            || self.first_return.is_some_and(|first| first <= now)
        {
            (self.metadata_revision, self.first_return) = (metadata.revision(), None);
            partitions.activate_all();
        }

        if self.assignment_revision != partitions.revision() {
            self.assignment_revision = partitions.revision();
            for fetches in self.brokers.values_mut() {
                let revoked = fetches.requested.keys().filter(|key| !partitions.contains_key(key));
                Vec::from_iter(revoked.cloned()).iter().for_each(|key| fetches.remove(key));
            }
        }
    }

    /// Enters the ready partitions into a broker's session, unless a fetch is in flight. Returns
    /// whether a fetch must be sent.
    fn start(
        &mut self,
        node: i32,
        ready: Vec<(Place, Wanted)>,
        partitions: &mut Assignment,
        now: Tick,
    ) -> bool {
        let fetches = self.brokers.entry(node).or_default();
        if fetches.is_in_flight {
            return false;
        }

        for (place, wanted) in ready {
            let (key, it) = partitions.at(place);
            (it.fetched_from, it.fetch_epoch) = (Some(node), wanted.leader_epoch);
            fetches.requested.insert(key.clone(), (wanted.offset, it.version));
            fetches.session.want(session_key(key), Some(wanted));

            if it.fetched.is_empty() {
                let returns = it.preferred.map(|(_, until)| until).filter(|until| now < *until);
                self.first_return = self.first_return.into_iter().chain(returns).min();
                partitions.set_idle(place);
            }
        }

        fetches.is_in_flight = !fetches.requested.is_empty();
        fetches.is_in_flight
    }

    /// Compares the entry of each idle partition with the one that a visit would find. The
    /// simulation calls this after each round.
    pub(super) fn assert_idle_entries(&self, state: &State, metadata: &Metadata, now: Tick) {
        for (key, it) in state.partitions.idle() {
            let route = Route::of(it, metadata, now).expect("an idle partition has a leader");
            let expected = it.fetch_offset(now).map(|offset| (route.node, route.wanted(offset)));

            let entries = self.brokers.iter().filter_map(|(node, fetches)| {
                Some((*node, fetches.session.wanted(&session_key(key))?))
            });
            assert_eq!(Vec::from_iter(entries), [expected.expect("it can be fetched")], "{key}");
        }
    }
}
