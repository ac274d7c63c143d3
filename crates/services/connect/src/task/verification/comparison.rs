//! Collects a digest of each table row and Kafka record, and brings those of each key together.

use std::collections::HashMap;
use std::sync::Arc;
use std::{io, mem};

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::tables::{Absence, Effect, TableRow};
use headwater_host::platform::verification::Report;
use headwater_table_repair::{
    Columns, Destination, KeyState, Omission, RecordPosition, Spooled, Verdict,
};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use super::digest::digest;
use super::results::{Findings, Results};
use super::sorter::{Sorter, on_disk};

/// The digests of a table row or a topic record. Destination and column names are indexes into
/// [`Comparison::names`].
#[derive(PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Entry {
    destination: usize,
    key: String,
    /// The record's position in its topic; `None` for a table row.
    position: Option<RecordPosition>,
    /// `None` for a delete.
    columns: Option<Columns>,
    /// For a record with a former key, the present key of its row.
    successor: Option<String>,
    /// See [`KeyState::spooled`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    spooled: Option<Spooled>,
}

/// Sees the verdict of each key. It runs on a thread that may block.
pub(super) trait KeyVisitor: Send + 'static {
    fn visit(
        &mut self,
        destination: &str,
        key: &str,
        state: &KeyState,
        verdict: &Verdict,
    ) -> io::Result<()>;
}

impl KeyVisitor for () {
    fn visit(&mut self, _: &str, _: &str, _: &KeyState, _: &Verdict) -> io::Result<()> {
        Ok(())
    }
}

#[derive(Default)]
struct Entries(Sorter<Entry>);

impl Entries {
    /// Adds an entry, and returns whether the buffer is full.
    fn push(&mut self, entry: Entry) -> bool {
        let columns = entry.columns.as_deref().map_or(0, size_of_val);
        let keys = entry.key.capacity() + entry.successor.as_ref().map_or(0, String::capacity);
        self.0.push(entry, keys + columns)
    }

    /// Calls `visit` with the last entry and the state of each key. Records that a truncate event
    /// has removed are left out.
    fn for_each_key(
        self,
        truncations: &HashMap<usize, RecordPosition>,
        report: &watch::Sender<Report>,
        mut visit: impl FnMut(Entry, KeyState) -> io::Result<()>,
    ) -> io::Result<()> {
        let mut entries = self.0.sorted()?.take_while(|_| !report.is_closed()).peekable();
        let mut state = KeyState::default();

        while let Some(mut entry) = entries.next().transpose()? {
            let truncation = entry.position.zip(truncations.get(&entry.destination));
            if !truncation
                .is_some_and(|(it, truncation)| !it.is_recent && it.is_before(*truncation))
            {
                state.add(entry.position, entry.columns.take());
                state.spooled = state.spooled.or(entry.spooled);
            }

            let is_same =
                |next: &Entry| next.destination == entry.destination && next.key == entry.key;
            if !entries.peek().is_some_and(|next| next.as_ref().is_ok_and(is_same)) {
                visit(entry, mem::take(&mut state))?;
            }
        }
        Ok(())
    }
}

#[derive(Default)]
pub(super) struct Comparison {
    names: Vec<Arc<str>>,
    indexes: HashMap<Arc<str>, usize>,
    entries: Entries,
    /// The records from before their table's key got other columns.
    former_entries: Entries,
    /// The last truncate event of each destination.
    truncations: HashMap<usize, RecordPosition>,
    /// By destination and column, where it is not [`Absence::Null`].
    absences: HashMap<(usize, usize), Absence>,
    invalid_records: u64,
    /// See [`KeyState::passed_ms`].
    passed_ms: Option<i64>,
}

impl Comparison {
    /// A comparison with topics whose moved keys were repaired up to this time.
    pub(super) fn after_repaired_moves(passed_ms: Option<i64>) -> Self {
        Self { passed_ms, ..Self::default() }
    }

    pub(super) async fn add_row(&mut self, row: TableRow) -> Result<()> {
        self.add_spooled_row(row, None).await
    }

    pub(super) async fn add_spooled_row(
        &mut self,
        row: TableRow,
        spooled: Option<Spooled>,
    ) -> Result<()> {
        let entry = Entry { spooled, ..self.entry(row, None, true) };
        push(&mut self.entries, entry).await
    }

    pub(super) async fn add_record(
        &mut self,
        effect: Effect,
        position: RecordPosition,
    ) -> Result<()> {
        match self.apply(effect, position)? {
            Some(entry) => push(&mut self.entries, entry).await,
            None => Ok(()),
        }
    }

    /// Adds a record whose key has other columns than the table's present key. `successor` is the
    /// present key of the row that it writes.
    pub(super) async fn add_former_record(
        &mut self,
        effect: Effect,
        position: RecordPosition,
        successor: Option<String>,
    ) -> Result<()> {
        match self.apply(effect, position)? {
            Some(entry) => push(&mut self.former_entries, Entry { successor, ..entry }).await,
            None => Ok(()),
        }
    }

    pub(super) fn set_absence(&mut self, table: &Arc<str>, column: &Arc<str>, absence: Absence) {
        let place = (self.index(table), self.index(column));
        self.absences.insert(place, absence);
    }

    /// Compares the collected table rows and topic records, and completes the verification report.
    pub(super) async fn finish(
        self,
        destination: Destination,
        report: &watch::Sender<Report>,
    ) -> Result<Findings> {
        Ok(self.finish_with(destination, report, ()).await?.0)
    }

    pub(super) async fn finish_with<V: KeyVisitor>(
        self,
        destination: Destination,
        report: &watch::Sender<Report>,
        mut visitor: V,
    ) -> Result<(Findings, V)> {
        report.send_modify(|report| report.step = "comparing".to_owned());
        let report = report.clone();
        let Self { names, mut entries, former_entries, truncations, absences, .. } = self;
        let (invalid_records, passed_ms) = (self.invalid_records, self.passed_ms);

        on_disk(move || {
            let mut results = Results::new(names.clone());

            // A row that its former key still has counts as a record of its present key.
            former_entries.for_each_key(&truncations, &report, |last, mut state| {
                state.histories.sort_by_key(|history| history.last.timestamp_ms);
                let newest = state.histories.pop().and_then(|it| Some((it.last, it.row?)));
                match (newest, last.successor) {
                    (None, _) => {}
                    (Some(_), None) => results.omit(last.destination, Omission::FormerKey),
                    (Some((position, row)), Some(key)) => {
                        let (position, columns) = (Some(position), Some(Vec::from_iter(row)));
                        if entries.push(Entry { key, position, columns, successor: None, ..last }) {
                            entries.0.spill()?;
                        }
                    }
                }
                Ok(())
            })?;

            entries.for_each_key(&truncations, &report, |last, mut state| {
                state.passed_ms = passed_ms;
                let absence = |column| absences.get(&(last.destination, column)).copied();
                let verdict = state.verdict(destination, |it| absence(it).unwrap_or(Absence::Null));
                visitor.visit(&names[last.destination], &last.key, &state, &verdict)?;
                results.add(last.destination, last.key, state, verdict);
                Ok(())
            })?;

            let mut findings = Findings::default();
            report.send_modify(|report| {
                if invalid_records > 0 {
                    report.omit(format!(
                        "Records that were skipped because they have no key or cannot be \
                         converted: {invalid_records}."
                    ));
                }
                findings = results.publish(report);
            });
            Ok((findings, visitor))
        })
        .await
    }

    /// Returns the entry of a write or a delete, and notes any other effect.
    fn apply(&mut self, effect: Effect, position: RecordPosition) -> Result<Option<Entry>> {
        match effect {
            Effect::None => {}
            Effect::Invalid => self.invalid_records += 1,
            Effect::Write(row) => return Ok(Some(self.entry(row, Some(position), true))),
            Effect::Delete(row) => return Ok(Some(self.entry(row, Some(position), false))),
            Effect::Truncate(name) if position.is_recent => return Err(truncated(&name)),
            Effect::Truncate(name) => {
                let destination = self.index(&name);
                if self.truncations.get(&destination).is_none_or(|last| last.is_before(position)) {
                    self.truncations.insert(destination, position);
                }
            }
        }
        Ok(None)
    }

    fn entry(&mut self, row: TableRow, position: Option<RecordPosition>, exists: bool) -> Entry {
        let columns = row.columns.iter().map(|(name, value)| (self.index(name), digest(value)));
        let columns = exists.then(|| columns.collect());
        let destination = self.index(&row.table);
        Entry { destination, key: row.key, position, columns, successor: None, spooled: None }
    }

    fn index(&mut self, name: &Arc<str>) -> usize {
        *self.indexes.entry(Arc::clone(name)).or_insert_with(|| {
            self.names.push(Arc::clone(name));
            self.names.len() - 1
        })
    }
}

async fn push(entries: &mut Entries, entry: Entry) -> Result<()> {
    if entries.push(entry) {
        let mut full = mem::take(entries);
        *entries = on_disk(move || full.0.spill().map(|()| full)).await?;
    }
    Ok(())
}

pub(super) fn truncated(name: &str) -> ConnectError {
    ConnectError::retriable(format!("{name} was truncated during the verification. Try again."))
}

#[cfg(test)]
mod tests {
    use headwater_host::platform::verification::{Counts, Kind};

    use super::*;

    fn row(key: &str, value: Option<i32>) -> TableRow {
        TableRow {
            table: "t".into(),
            key: key.to_owned(),
            columns: Vec::from_iter(value.map(|value| ("c".into(), value.into()))),
        }
    }

    fn write(key: &str, value: i32) -> Effect {
        Effect::Write(row(key, Some(value)))
    }

    #[tokio::test]
    async fn each_key_is_compared_with_the_result_of_its_records() -> Result<()> {
        let mut comparison = Comparison::default();
        for key in
            ["equal", "omitted", "missing", "different", "recent", "shared", "shared", "moved"]
        {
            comparison.add_row(row(key, Some(1))).await?;
        }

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

        let first = RecordPosition::default();
        for (offset, effect) in (0..).zip(effects) {
            comparison.add_record(effect, RecordPosition { offset, ..first }).await?;
        }
        comparison
            .add_record(write("recent", 2), RecordPosition { offset: 99, is_recent: true, ..first })
            .await?;
        comparison.add_record(write("moved", 2), RecordPosition { partition: 1, ..first }).await?;

        let (sender, report) = watch::channel(Report::default());
        assert_eq!(comparison.finish(Destination::Topic, &sender).await?.keys.len(), 5);

        let report = report.borrow();
        let counts = Counts { equal: 1, missing: 1, extra: 1, different: 3, ..Counts::default() };
        assert_eq!(report.destinations["t"], Counts { not_compared: 2, changing: 1, ..counts });
        assert_eq!(report.omissions, 1);
        assert_eq!(
            Vec::from_iter(report.differences.iter().map(|it| (&*it.key, it.kind))),
            [
                ("different", Kind::Different),
                ("extra", Kind::Extra),
                ("missing", Kind::Missing),
                ("moved", Kind::Different),
                ("omitted", Kind::Different)
            ]
        );
        Ok(())
    }

    #[tokio::test]
    async fn records_with_a_former_key_count_for_the_present_key_of_their_row() -> Result<()> {
        let mut comparison = Comparison::default();
        comparison.add_row(row("1b", Some(1))).await?;

        let at = |offset| RecordPosition { offset, ..RecordPosition::default() };
        let records = [
            (write("1", 2), Some("1a")),
            (write("1", 1), Some("1b")),
            (write("2", 1), Some("2a")),
            (Effect::Delete(row("2", None)), None),
            (write("3", 1), Some("3a")),
            (write("4", 1), None),
        ];
        for (offset, (effect, successor)) in (0..).zip(records) {
            comparison.add_former_record(effect, at(offset), successor.map(str::to_owned)).await?;
        }
        comparison.add_record(Effect::Delete(row("3a", None)), at(9)).await?;

        let (sender, report) = watch::channel(Report::default());
        comparison.finish(Destination::Topic, &sender).await?;
        let expected = Counts { equal: 1, not_compared: 1, ..Counts::default() };
        assert_eq!(report.borrow().destinations["t"], expected);
        Ok(())
    }
}
