//! What the writers have seen of each key, and the invariants of that.
//!
//! Every write names or gets a version, so the versions are the only possible order of a key's
//! writes. Its history is then linearizable if these hold:
//!
//! | invariant | |
//! |---|---|
//! | `key_version_has_one_event` | all acknowledgements, reads and the log agree on the event of a version |
//! | `key_versions_are_consecutive` | the log and each read have a key's versions in order, with gaps only from compaction, retention or an erasure |
//! | `key_command_is_whole` | the log has all events of an acknowledged command, none of a refused one, and no part of any |
//! | `key_version_is_committed` | a version that a read or a conflict has shown is not lost |
//! | `key_read_is_fresh` | a read has every version that was acknowledged before it began |
//! | `key_erasure_hides` | a read has no event that was erased before it began, and the log has none before a mark |
//! | `key_erasure_removes` | in the end, no file of a replica and no journal has the bytes of an erased event |

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::key_versions::parse_version;

use crate::invariants::Violation;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Event {
    pub key: String,
    pub version: u64,
    /// Identifies the event among all; `None` for the mark of an erasure.
    pub value: Option<u64>,
}

/// What a value's number is between, so that a search of the files can find it.
const VALUE_AFFIXES: [&str; 2] = ["event-", ";"];

/// The values of the events whose bytes are in a file.
pub(crate) fn values_in(file: &[u8]) -> Vec<u64> {
    let [prefix, suffix] = VALUE_AFFIXES;
    let number = |text: &str| text.split_once(suffix)?.0.parse().ok();
    String::from_utf8_lossy(file).split(prefix).skip(1).filter_map(number).collect()
}

impl Event {
    pub(super) fn parse(key: &[u8], version: Option<&[u8]>, value: Option<&[u8]>) -> Self {
        let version = version.and_then(parse_version).unwrap_or(0);
        let value = value.map(|bytes| values_in(bytes).pop().unwrap_or(u64::MAX));
        Self { key: String::from_utf8_lossy(key).into_owned(), version, value }
    }

    pub(super) fn text(&self) -> String {
        let [prefix, suffix] = VALUE_AFFIXES;
        format!("{prefix}{}{suffix}", self.value.expect("a writer's event has a value"))
    }

    fn is_erasure(&self) -> bool {
        self.value.is_none()
    }
}

/// What else than an erasure removes records from the topic.
#[derive(Clone, Copy)]
pub(super) struct Removals {
    pub is_compacted: bool,
    /// Retention or DeleteRecords, which can remove even a key's last record.
    pub is_deleted_from: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    Written,
    /// The events become visible with their transaction's markers, after the acknowledgement.
    Committed,
    Refused,
    Unknown,
}

#[derive(Debug)]
pub(super) struct Read {
    pub key: String,
    pub from_version: u64,
    /// The key's highest acknowledged version when the read began.
    pub acknowledged: u64,
    /// The key's highest version whose erasure was acknowledged when the read began.
    pub erased: u64,
    pub version: u64,
    pub events: Vec<Event>,
}

#[derive(Default)]
pub(super) struct KeyHistories {
    pub commands: Vec<(Vec<Event>, Outcome)>,
    pub reads: Vec<Read>,
    /// The keys and current versions that refusals have named.
    pub conflicts: Vec<(String, u64)>,
    /// The highest version of each key whose erasure was acknowledged.
    pub erased: BTreeMap<String, u64>,
    /// The committed events in the log, once the final reader has finished.
    pub stored: Option<Vec<Event>>,
}

/// Whether versions increase, by one unless the topic has gaps or the earlier ones are erased.
fn are_consecutive(events: &[&Event], has_gaps: bool) -> bool {
    events.is_sorted_by(|a, b| {
        a.version + 1 == b.version || (has_gaps || b.is_erasure()) && a.version < b.version
    })
}

impl Read {
    fn is_complete(&self, Removals { is_compacted, is_deleted_from }: Removals) -> bool {
        let first = self.from_version.max(1);
        let (Some(oldest), Some(newest)) = (self.events.first(), self.events.last()) else {
            return self.version < first || is_deleted_from;
        };
        let may_begin_later = is_compacted || is_deleted_from || oldest.is_erasure();
        newest.version == self.version
            && (oldest.version == first || may_begin_later && oldest.version > first)
            && are_consecutive(&Vec::from_iter(&self.events), is_compacted)
    }
}

impl KeyHistories {
    fn events(&self, outcomes: &[Outcome]) -> impl Iterator<Item = &Event> {
        self.commands.iter().filter(|(_, it)| outcomes.contains(it)).flat_map(|(events, _)| events)
    }

    pub(super) fn acknowledged(&self) -> u64 {
        self.events(&[Outcome::Written, Outcome::Committed]).count() as u64
    }

    pub(super) fn acknowledged_version(&self, key: &str) -> u64 {
        let own = self.events(&[Outcome::Written]).filter(|it| it.key == key);
        own.map(|it| it.version).max().unwrap_or(0)
    }

    /// The events that a read or the final reader has returned.
    fn seen(&self) -> impl Iterator<Item = &Event> {
        self.reads.iter().flat_map(|it| &it.events).chain(self.stored.iter().flatten())
    }

    /// The version of each key's last erasure that is known to be committed.
    fn last_erasures(&self) -> BTreeMap<&str, u64> {
        let acknowledged = self.erased.iter().map(|(key, version)| (key.as_str(), version + 1));
        let seen = self.seen().filter(|it| it.is_erasure()).map(|it| (it.key.as_str(), it.version));
        BTreeSet::from_iter(acknowledged.chain(seen)).into_iter().collect()
    }

    /// The values of the events that are known to be erased, whether or not they were committed.
    pub(super) fn erased_values(&self) -> BTreeSet<u64> {
        let erasures = self.last_erasures();
        let events = self.seen().chain(self.commands.iter().flat_map(|(events, _)| events));
        let is_erased = |it: &&Event| erasures.get(&*it.key).is_some_and(|last| it.version < *last);
        events.filter(|it| it.version > 0).filter(is_erased).filter_map(|it| it.value).collect()
    }

    pub(super) fn check(&self, removals: Removals, has_deposed_leaders: bool) -> Vec<Violation> {
        let mut found = Vec::new();
        let mut require = |invariant, holds: bool, what: &dyn std::fmt::Debug| {
            if !holds && found.iter().all(|it: &Violation| it.invariant != invariant) {
                found.push(Violation { invariant, what: format!("{what:?}") });
            }
        };

        let written =
            self.events(&[Outcome::Written, Outcome::Committed]).filter(|it| it.version > 0);
        let (mut values, mut versions) = (BTreeMap::new(), BTreeMap::new());
        for event in self.seen().chain(written) {
            let first = *values.entry((&event.key, event.version)).or_insert(event);
            require("key_version_has_one_event", first == event, &(first, event));
            let first = *versions.entry(event.value).or_insert(event);
            require(
                "key_version_has_one_event",
                first == event || event.is_erasure(),
                &(first, event),
            );
        }
        for event in self.events(&[Outcome::Refused]) {
            require("key_command_is_whole", !versions.contains_key(&event.value), event);
        }

        for read in &self.reads {
            require("key_versions_are_consecutive", read.is_complete(removals), read);
            let is_fresh = read.version >= read.acknowledged;
            require("key_read_is_fresh", is_fresh || has_deposed_leaders, read);
            let hides = read.events.iter().all(|it| it.version > read.erased || it.is_erasure());
            require("key_erasure_hides", hides || has_deposed_leaders, read);
        }

        let Some(stored) = &self.stored else { return found };
        let has_gaps = removals.is_compacted || removals.is_deleted_from;
        let (erased, erasures) = (self.erased_values(), self.last_erasures());
        let before_first = Event { key: String::new(), version: 0, value: Some(0) };
        let mut by_key: BTreeMap<&str, Vec<&Event>> = BTreeMap::new();
        for event in stored {
            by_key.entry(&event.key).or_insert_with(|| vec![&before_first]).push(event);
            require("key_erasure_hides", event.value.is_none_or(|it| !erased.contains(&it)), event);
        }
        for events in by_key.values() {
            require("key_versions_are_consecutive", are_consecutive(events, has_gaps), events);
        }

        // The final reader has appended to each key, so every earlier version is below the last.
        let last = |key: &str| by_key.get(key).and_then(|it| it.last()).map_or(0, |it| it.version);
        let reads = self.reads.iter().map(|it| (&it.key, it.version));
        for (key, version) in reads.chain(self.conflicts.iter().map(|(key, it)| (key, *it))) {
            require("key_version_is_committed", version <= last(key), &(key, version));
        }

        let stored = BTreeSet::from_iter(stored.iter().map(|it| it.value));
        for (events, outcome) in self.commands.iter().filter(|_| !has_gaps) {
            let is_unerased =
                |it: &&Event| erasures.get(&*it.key).is_none_or(|last| it.version >= *last);
            let events = Vec::from_iter(events.iter().filter(is_unerased));
            let count = events.iter().filter(|it| stored.contains(&it.value)).count();
            let may_lack = matches!(outcome, Outcome::Refused | Outcome::Unknown);
            let holds = count == events.len() || count == 0 && may_lack;
            require("key_command_is_whole", holds, &(events, outcome));
        }
        found
    }
}
