//! Collects a digest of each table row and Kafka record, and compares each key's row with the row
//! obtained by replaying its records.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;
use std::{io, mem};

use headwater_connect_data::{ConnectError, Result, Value};
use headwater_connector_api::tables::{Effect, TableRow};
use headwater_host::platform::verification::{Counts, Difference, Kind, Report};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use super::sorter::Runs;

/// The maximum size of the in-memory buffer of the external sort. A full buffer is sorted and
/// written to disk as one run.
const RUN_BYTES: usize = 8 << 20;
/// The maximum number of differing keys that are kept for a repair.
const MAX_KEYS: usize = 100_000;
const MAX_KEY_BYTES: usize = 8 << 20;
const MAX_LISTED: usize = 1000;
const MAX_LISTED_PER_DESTINATION: u64 = 100;
const MAX_LISTED_KEY_CHARS: usize = 500;
const NULL: u64 = 0;

/// A set of row keys under verification, each with the name of the topic or table that it is
/// written to.
pub(super) type Keys = HashSet<(Arc<str>, String)>;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Destination {
    Topic,
    Table,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct RecordPosition {
    pub partition: usize,
    pub offset: i64,
    pub timestamp_ms: i64,
    pub is_recent: bool,
}

impl RecordPosition {
    fn is_before(self, other: Self) -> bool {
        if self.partition == other.partition {
            self.offset < other.offset
        } else {
            self.timestamp_ms < other.timestamp_ms
        }
    }
}

/// The digests of a table row or a topic record. Destination and column names are indexes into
/// [`Comparison::names`].
#[derive(PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Entry {
    destination: usize,
    key: String,
    /// The record's position in its topic; `None` for a table row.
    position: Option<RecordPosition>,
    /// Column names with digests of their values; `None` for a delete.
    columns: Option<Vec<(usize, u64)>>,
}

/// The comparison state of one key: its row in the database table, and the row obtained by
/// replaying its change records from Kafka.
#[derive(Default)]
struct KeyState {
    row: Option<Vec<(usize, u64)>>,
    replayed: Option<BTreeMap<usize, u64>>,
    partition: Option<usize>,
    is_recent: bool,
    ambiguity: Option<Omission>,
}

/// Why a key, or one of its columns, is skipped when a connector's topics are compared with its
/// database.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Omission {
    Recent,
    SeveralRows,
    SeveralPartitions,
    Column(usize),
}

impl KeyState {
    fn add(&mut self, position: Option<RecordPosition>, columns: Option<Vec<(usize, u64)>>) {
        let Some(position) = position else {
            if mem::replace(&mut self.row, columns).is_some() {
                self.ambiguity = Some(Omission::SeveralRows);
            }
            return;
        };
        if *self.partition.get_or_insert(position.partition) != position.partition {
            self.ambiguity = Some(Omission::SeveralPartitions);
        }
        self.is_recent |= position.is_recent;
        match columns {
            Some(columns) => self.replayed.get_or_insert_default().extend(columns),
            None => self.replayed = None,
        }
    }
}

#[derive(Default)]
pub(super) struct Comparison {
    names: Vec<Arc<str>>,
    indexes: HashMap<Arc<str>, usize>,
    entries: Vec<Entry>,
    entry_bytes: usize,
    runs: Runs,
    /// The last truncate event of each destination.
    truncations: HashMap<usize, RecordPosition>,
    invalid_records: u64,
}

impl Comparison {
    pub(super) async fn add_row(&mut self, row: TableRow) -> Result<()> {
        self.add(row, None, true).await
    }

    pub(super) async fn add_record(
        &mut self,
        effect: Effect,
        position: RecordPosition,
    ) -> Result<()> {
        match effect {
            Effect::None => {}
            Effect::Invalid => self.invalid_records += 1,
            Effect::Write(row) => self.add(row, Some(position), true).await?,
            Effect::Delete(row) => self.add(row, Some(position), false).await?,
            Effect::Truncate(name) if position.is_recent => return Err(truncated(&name)),
            Effect::Truncate(name) => {
                let destination = self.index(&name);
                if self.truncations.get(&destination).is_none_or(|last| last.is_before(position)) {
                    self.truncations.insert(destination, position);
                }
            }
        }
        Ok(())
    }

    /// Compares the collected table rows and topic records, completes the verification report, and
    /// returns the first keys that differ.
    pub(super) async fn finish(
        mut self,
        destination: Destination,
        report: &watch::Sender<Report>,
    ) -> Result<Keys> {
        report.send_modify(|report| report.step = "comparing".to_owned());
        let report = report.clone();
        on_disk(move || {
            self.runs.add(self.entries)?;

            let mut tally = ComparisonResults { names: self.names, ..ComparisonResults::default() };
            let mut entries =
                self.runs.merge::<Entry>()?.take_while(|_| !report.is_closed()).peekable();
            let mut state = KeyState::default();

            while let Some(entry) = entries.next().transpose()? {
                let truncation = entry.position.zip(self.truncations.get(&entry.destination));
                if !truncation.is_some_and(|(position, truncation)| {
                    !position.is_recent && position.is_before(*truncation)
                }) {
                    state.add(entry.position, entry.columns);
                }
                if !matches!(
                    entries.peek(),
                    Some(Ok(next)) if next.destination == entry.destination && next.key == entry.key
                ) {
                    tally.add(entry.destination, entry.key, &mem::take(&mut state), destination);
                }
            }

            report.send_modify(|report| tally.publish(report, self.invalid_records));
            Ok(tally.keys)
        })
        .await
    }

    async fn add(
        &mut self,
        row: TableRow,
        position: Option<RecordPosition>,
        exists: bool,
    ) -> Result<()> {
        let columns: Vec<_> =
            row.columns.iter().map(|(name, value)| (self.index(name), digest(value))).collect();
        self.entry_bytes += size_of::<Entry>() + row.key.capacity() + size_of_val(&columns[..]);
        let destination = self.index(&row.table);
        self.entries.push(Entry {
            destination,
            key: row.key,
            position,
            columns: exists.then_some(columns),
        });
        if self.entry_bytes >= RUN_BYTES {
            self.entry_bytes = 0;
            let entries = mem::take(&mut self.entries);
            let mut runs = mem::take(&mut self.runs);
            self.runs = on_disk(move || runs.add(entries).map(|()| runs)).await?;
        }
        Ok(())
    }

    fn index(&mut self, name: &Arc<str>) -> usize {
        *self.indexes.entry(Arc::clone(name)).or_insert_with(|| {
            self.names.push(Arc::clone(name));
            self.names.len() - 1
        })
    }
}

#[derive(Default)]
struct ComparisonResults {
    names: Vec<Arc<str>>,
    counts: BTreeMap<usize, Counts>,
    omissions: BTreeMap<(usize, Omission), u64>,
    listed: Vec<Difference>,
    keys: Keys,
    key_bytes: usize,
}

impl ComparisonResults {
    fn add(&mut self, name: usize, key: String, state: &KeyState, destination: Destination) {
        let counts = self.counts.entry(name).or_default();
        let mut omit = |omission| *self.omissions.entry((name, omission)).or_default() += 1;
        let mut columns = Vec::new();

        let kind = match (&state.row, &state.replayed, destination) {
            (None, None, _) => None,
            (Some(_), None, Destination::Topic) | (None, Some(_), Destination::Table) => {
                Some(Kind::Missing)
            }
            (Some(_), None, Destination::Table) | (None, Some(_), Destination::Topic) => {
                Some(Kind::Extra)
            }
            (Some(row), Some(replayed), _) => {
                for (column, digest) in row {
                    match replayed.get(column) {
                        Some(other) if other != digest => {
                            columns.push(self.names[*column].to_string())
                        }
                        None if *digest != NULL => omit(Omission::Column(*column)),
                        _ => {}
                    }
                }
                (!columns.is_empty()).then_some(Kind::Different)
            }
        };

        if let Some(omission) =
            state.ambiguity.or((state.is_recent && kind.is_some()).then_some(Omission::Recent))
        {
            counts.not_compared += 1;
            return omit(omission);
        }

        match kind {
            None => counts.equal += u64::from(state.row.is_some()),
            Some(Kind::Missing) => counts.missing += 1,
            Some(Kind::Extra) => counts.extra += 1,
            Some(Kind::Different) => counts.different += 1,
        }

        let Some(kind) = kind else { return };
        let name = &self.names[name];
        if self.listed.len() < MAX_LISTED
            && counts.missing + counts.extra + counts.different <= MAX_LISTED_PER_DESTINATION
        {
            let key = key.chars().take(MAX_LISTED_KEY_CHARS).collect();
            self.listed.push(Difference { destination: name.to_string(), kind, key, columns });
        }
        if self.keys.len() < MAX_KEYS && self.key_bytes < MAX_KEY_BYTES {
            self.key_bytes += key.len();
            self.keys.insert((Arc::clone(name), key));
        }
    }

    fn publish(&mut self, report: &mut Report, invalid_records: u64) {
        report.destinations.extend(
            self.counts.iter().map(|(name, counts)| (self.names[*name].to_string(), *counts)),
        );
        report.differences = mem::take(&mut self.listed);
        if invalid_records > 0 {
            report.note(format!(
                "Records that were skipped because they have no key or cannot be converted: \
                 {invalid_records}."
            ));
        }
        for ((name, omission), count) in &self.omissions {
            let what = match omission {
                Omission::Recent => "keys with a change in transit",
                Omission::SeveralRows => "keys that several rows share",
                Omission::SeveralPartitions => "keys with records in several partitions",
                Omission::Column(column) => {
                    &format!("values of {} that no record has", self.names[*column])
                }
            };
            report.note(format!("Not compared in {}: {what} ({count}).", self.names[*name]));
        }
    }
}

pub(super) fn truncated(name: &str) -> ConnectError {
    ConnectError::retriable(format!("{name} was truncated during the verification. Try again."))
}

async fn on_disk<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> Result<T> {
    let outcome = tokio::task::spawn_blocking(work).await.unwrap_or_else(|error| Err(error.into()));
    outcome.map_err(|error| {
        ConnectError::fatal(format!(
            "Cannot sort in {} (see TMPDIR): {error}",
            std::env::temp_dir().display()
        ))
        .with_source(error)
    })
}

/// Hashes a value, independently of the width of a number, the scale of a decimal, and the order of
/// a map.
fn digest(value: &Value) -> u64 {
    let mut hasher = DefaultHasher::new();
    match value {
        Value::Null => return NULL,
        Value::String(text) => text.hash(&mut hasher),
        Value::Bytes(bytes) => bytes.hash(&mut hasher),
        Value::Boolean(flag) => flag.hash(&mut hasher),
        Value::Float32(number) => f64::from(*number).to_bits().hash(&mut hasher),
        Value::Float64(number) => number.to_bits().hash(&mut hasher),
        Value::Decimal(number) => number.normalized().into_bigint_and_exponent().hash(&mut hasher),
        Value::Array(items) => items.iter().for_each(|item| hasher.write_u64(digest(item))),
        Value::Struct(fields) => {
            fields.values().iter().for_each(|item| hasher.write_u64(digest(item)))
        }
        Value::Map(entries) => {
            BTreeMap::from_iter(entries.iter().map(|(key, value)| (digest(key), digest(value))))
                .hash(&mut hasher)
        }
        other => other.as_i64().or(other.epoch_ms()).hash(&mut hasher),
    }
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(key: &str, value: Option<i32>) -> TableRow {
        TableRow {
            table: "t".into(),
            key: key.to_owned(),
            columns: Vec::from_iter(value.map(|value| ("c".into(), value.into()))),
        }
    }

    #[tokio::test]
    async fn each_key_is_compared_with_the_result_of_its_records() -> Result<()> {
        let mut comparison = Comparison::default();
        for key in
            ["equal", "omitted", "missing", "different", "recent", "shared", "shared", "moved"]
        {
            comparison.add_row(row(key, Some(1))).await?;
        }

        let write = |key, value| Effect::Write(row(key, Some(value)));
        let effects = [
            write("truncated", 1),
            Effect::Truncate("t".into()),
            write("equal", 2),
            write("equal", 1),
            write("omitted", 2),
            Effect::Write(row("omitted", None)),
            write("missing", 1),
            Effect::Delete(row("missing", None)),
            write("different", 2),
            write("extra", 1),
            write("moved", 1),
        ];

        let first = RecordPosition { partition: 0, offset: 0, timestamp_ms: 0, is_recent: false };
        for (offset, effect) in (0..).zip(effects) {
            comparison.add_record(effect, RecordPosition { offset, ..first }).await?;
        }
        comparison
            .add_record(write("recent", 2), RecordPosition { offset: 99, is_recent: true, ..first })
            .await?;
        comparison.add_record(write("moved", 2), RecordPosition { partition: 1, ..first }).await?;

        let (sender, report) = watch::channel(Report::default());
        assert_eq!(comparison.finish(Destination::Topic, &sender).await?.len(), 4);

        let report = report.borrow();
        assert_eq!(
            report.destinations["t"],
            Counts { equal: 1, missing: 1, extra: 1, different: 2, not_compared: 3, repaired: 0 }
        );
        assert_eq!(
            Vec::from_iter(report.differences.iter().map(|it| (&*it.key, it.kind))),
            [
                ("different", Kind::Different),
                ("extra", Kind::Extra),
                ("missing", Kind::Missing),
                ("omitted", Kind::Different)
            ]
        );
        Ok(())
    }
}
