//! Counts the verdicts of a comparison for its report, and keeps the differing keys for a repair.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

use headwater_host::platform::verification::{Counts, Difference, Kind, Report};
use headwater_table_repair::{KeyState, Mismatch, Omission, Verdict, Writer};

/// The maximum number of differing keys that are kept for a repair.
const MAX_KEYS: usize = 100_000;
const MAX_KEY_BYTES: usize = 8 << 20;
const MAX_LISTED: usize = 1000;
const MAX_LISTED_PER_DESTINATION: u64 = 100;
const MAX_LISTED_KEY_CHARS: usize = 500;

/// A row's key, with the name of the topic or table that it is written to.
pub(super) type Key = (Arc<str>, String);

/// What a repair needs to know of a differing key.
pub(super) struct Finding {
    /// Whether the key has records in several partitions.
    pub is_moved: bool,
    /// The digest of the serialized key of its newest record.
    pub key_digest: Option<u64>,
    pub writers: Vec<Writer>,
}

#[derive(Default)]
pub(super) struct Findings {
    /// The first keys that differ.
    pub keys: HashMap<Key, Finding>,
    /// The writers that have written the key of a row that a table has.
    pub writers_of_rows: HashSet<Writer>,
    /// For each destination, the number of keys that are omitted as [`Omission::FormerKey`].
    pub former_keys: HashMap<Arc<str>, u64>,
}

#[derive(Default)]
pub(super) struct Results {
    names: Vec<Arc<str>>,
    counts: BTreeMap<usize, Counts>,
    omissions: BTreeMap<(usize, Omission), u64>,
    listed: Vec<Difference>,
    findings: Findings,
    key_bytes: usize,
}

impl Results {
    /// `names` has the names of the destinations and columns, by their indexes.
    pub(super) fn new(names: Vec<Arc<str>>) -> Self {
        Self { names, ..Self::default() }
    }

    pub(super) fn add(&mut self, name: usize, key: String, state: KeyState, verdict: Verdict) {
        if state.row.is_some() {
            self.findings.writers_of_rows.extend(&state.writers);
        }

        let counts = self.counts.entry(name).or_default();
        let (mismatch, columns) = match verdict {
            Verdict::Equal => return counts.equal += u64::from(state.row.is_some()),
            Verdict::Omitted(omission) => return self.omit(name, omission),
            Verdict::Differs(mismatch, columns) => (mismatch, columns),
        };
        let (kind, count) = match mismatch {
            Mismatch::Missing => (Kind::Missing, &mut counts.missing),
            Mismatch::Extra => (Kind::Extra, &mut counts.extra),
            Mismatch::Different => (Kind::Different, &mut counts.different),
        };
        *count += 1;

        let name = &self.names[name];
        if self.listed.len() < MAX_LISTED
            && counts.missing + counts.extra + counts.different <= MAX_LISTED_PER_DESTINATION
        {
            self.listed.push(Difference {
                destination: name.to_string(),
                kind,
                key: key.chars().take(MAX_LISTED_KEY_CHARS).collect(),
                columns: columns.iter().map(|column| self.names[*column].to_string()).collect(),
            });
        }

        if self.findings.keys.len() < MAX_KEYS && self.key_bytes < MAX_KEY_BYTES {
            self.key_bytes += key.len();
            let finding = Finding {
                is_moved: state.histories.len() > 1,
                key_digest: state.histories.last().map(|history| history.last.key_digest),
                writers: state.writers,
            };
            self.findings.keys.insert((Arc::clone(name), key), finding);
        }
    }

    pub(super) fn omit(&mut self, name: usize, omission: Omission) {
        let counts = self.counts.entry(name).or_default();
        counts.not_compared += 1;
        counts.changing += u64::from(omission == Omission::Recent);
        *self.omissions.entry((name, omission)).or_default() += 1;
        if omission == Omission::FormerKey {
            *self.findings.former_keys.entry(Arc::clone(&self.names[name])).or_default() += 1;
        }
    }

    pub(super) fn publish(self, report: &mut Report) -> Findings {
        report.destinations.extend(
            self.counts.iter().map(|(name, counts)| (self.names[*name].to_string(), *counts)),
        );
        report.differences = self.listed;

        for ((name, omission), count) in &self.omissions {
            let what = match omission {
                Omission::Recent => "keys with a change in transit",
                Omission::SeveralRows => "keys that several rows share",
                Omission::SeveralPartitions => {
                    "keys with simultaneous records in several partitions"
                }
                Omission::FormerKey => "keys whose records lack the columns of the present key",
                Omission::Column(column) => &format!(
                    "rows whose records have no value for {}, which a repair of the source \
                     connector writes",
                    self.names[*column]
                ),
            };
            let note = format!("Not compared in {}: {what} ({count}).", self.names[*name]);
            match omission {
                Omission::Recent => report.note(note),
                _ => report.omit(note),
            }
        }
        self.findings
    }
}
