//! What the writers have seen of each key, and the invariants of that.
//!
//! Every write names or gets a version, so the versions are the only possible order of a key's
//! writes. Its history is then linearizable if these hold:
//!
//! | invariant | |
//! |---|---|
//! | `key_version_has_one_event` | all acknowledgements, reads and the log agree on the event of a version |
//! | `key_versions_are_consecutive` | the log and each read have a key's versions in order, and without a gap unless compacted |
//! | `key_command_is_whole` | the log has all events of an acknowledged command, none of a refused one, and no part of any |
//! | `key_version_is_committed` | a version that a read or a conflict has shown is not lost |
//! | `key_read_is_fresh` | a read has every version that was acknowledged before it began |

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::key_versions::parse_version;

use crate::invariants::Violation;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Event {
    pub key: String,
    pub version: u64,
    /// Identifies the event among all.
    pub value: u64,
}

impl Event {
    pub(super) fn parse(key: Option<&[u8]>, version: Option<&[u8]>, value: Option<&[u8]>) -> Self {
        let text =
            |bytes: Option<&[u8]>| String::from_utf8_lossy(bytes.unwrap_or_default()).into_owned();
        let version = version.and_then(parse_version).unwrap_or(0);
        Self { key: text(key), version, value: text(value).parse().unwrap_or(u64::MAX) }
    }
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
    pub version: u64,
    pub events: Vec<Event>,
}

#[derive(Default)]
pub(super) struct KeyHistories {
    pub commands: Vec<(Vec<Event>, Outcome)>,
    pub reads: Vec<Read>,
    /// The keys and current versions that refusals have named.
    pub conflicts: Vec<(String, u64)>,
    /// The committed events in the log, once the final reader has finished.
    pub stored: Option<Vec<Event>>,
}

/// Whether versions increase, by one unless compaction may have left gaps.
fn are_consecutive(versions: &[u64], is_compacted: bool) -> bool {
    versions.is_sorted_by(|a, b| a + 1 == *b || is_compacted && a < b)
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

    pub(super) fn check(&self, is_compacted: bool, has_deposed_leaders: bool) -> Vec<Violation> {
        let mut found = Vec::new();
        let mut require = |invariant, holds: bool, what: &dyn std::fmt::Debug| {
            if !holds && found.iter().all(|it: &Violation| it.invariant != invariant) {
                found.push(Violation { invariant, what: format!("{what:?}") });
            }
        };

        let seen = self.reads.iter().flat_map(|it| &it.events).chain(self.stored.iter().flatten());
        let written =
            self.events(&[Outcome::Written, Outcome::Committed]).filter(|it| it.version > 0);
        let (mut values, mut versions) = (BTreeMap::new(), BTreeMap::new());
        for event in seen.chain(written) {
            let first = *values.entry((&event.key, event.version)).or_insert(event);
            require("key_version_has_one_event", first == event, &(first, event));
            let first = *versions.entry(event.value).or_insert(event);
            require("key_version_has_one_event", first == event, &(first, event));
        }
        for event in self.events(&[Outcome::Refused]) {
            require("key_command_is_whole", !versions.contains_key(&event.value), event);
        }

        for read in &self.reads {
            let versions = Vec::from_iter(read.events.iter().map(|it| it.version));
            let first = read.from_version.max(1);
            let is_complete = match (versions.first(), versions.last()) {
                (Some(oldest), Some(newest)) => {
                    *newest == read.version && (*oldest == first || is_compacted && *oldest > first)
                }
                _ => read.version < first,
            };
            let holds = is_complete && are_consecutive(&versions, is_compacted);
            require("key_versions_are_consecutive", holds, read);
            require(
                "key_read_is_fresh",
                has_deposed_leaders || read.version >= read.acknowledged,
                read,
            );
        }

        let Some(stored) = &self.stored else { return found };
        let mut by_key: BTreeMap<&str, Vec<u64>> = BTreeMap::new();
        for event in stored {
            by_key.entry(&event.key).or_insert_with(|| vec![0]).push(event.version);
        }
        for (key, versions) in &by_key {
            require(
                "key_versions_are_consecutive",
                are_consecutive(versions, is_compacted),
                &(key, versions),
            );
        }

        // The final reader has appended to each key, so every earlier version is below the last.
        let last = |key: &str| by_key.get(key).and_then(|it| it.last()).copied().unwrap_or(0);
        let reads = self.reads.iter().map(|it| (&it.key, it.version));
        for (key, version) in reads.chain(self.conflicts.iter().map(|(key, it)| (key, *it))) {
            require("key_version_is_committed", version <= last(key), &(key, version));
        }

        let stored = BTreeSet::from_iter(stored.iter().map(|it| it.value));
        for (events, outcome) in self.commands.iter().filter(|_| !is_compacted) {
            let count = events.iter().filter(|it| stored.contains(&it.value)).count();
            let may_lack = matches!(outcome, Outcome::Refused | Outcome::Unknown);
            let holds = count == events.len() || count == 0 && may_lack;
            require("key_command_is_whole", holds, &(events, outcome));
        }
        found
    }
}
