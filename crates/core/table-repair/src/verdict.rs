//! Replays the records of one key, and decides whether the result equals the key's row.

use std::collections::BTreeMap;

use crate::record::{Columns, NULL, RecordPosition, Spooled, UNAVAILABLE, Writer};

/// What it means for a row that none of its records has a column.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Absence {
    /// The row's value is NULL, as after adding a column without a default.
    Null,
    /// The records do not say what the row's value is.
    Unknown,
    /// The source no longer has the column, so its value does not matter.
    Dropped,
}

/// The copy that is verified: a source's topic, or a sink's table.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Destination {
    Topic,
    Table,
}

/// The result of a key's records in one partition.
#[derive(Clone, Default)]
pub struct History {
    pub last: RecordPosition,
    /// The row after the last record; `None` if that is a delete.
    pub row: Option<BTreeMap<usize, u64>>,
    has_delete: bool,
    /// The timestamp of the last record that [supersedes](RecordPosition::supersedes).
    superseding_ms: Option<i64>,
}

impl History {
    fn apply(&mut self, columns: Option<impl IntoIterator<Item = (usize, u64)>>) {
        let Some(columns) = columns else {
            self.row = None;
            self.has_delete = true;
            return;
        };

        let row = self.row.get_or_insert_default();
        for (column, digest) in columns {
            if digest != UNAVAILABLE || !row.contains_key(&column) {
                row.insert(column, digest);
            }
        }
    }
}

/// Why a key is not compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Omission {
    Recent,
    SeveralRows,
    SeveralPartitions,
    FormerKey,
    Column(usize),
}

/// How the destination differs in a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mismatch {
    Missing,
    Extra,
    Different,
}

#[derive(Debug, PartialEq, Eq)]
pub enum Verdict {
    Equal,
    /// The key differs. If it has a row on both sides, it does so in these columns.
    Differs(Mismatch, Vec<usize>),
    Omitted(Omission),
}

/// A key's row in the database table, and its records in Kafka.
#[derive(Default)]
pub struct KeyState {
    pub row: Option<Columns>,
    /// The row's event, if the repair of a gap has kept it.
    pub spooled: Option<Spooled>,
    has_several_rows: bool,
    /// Whether a record [adds](RecordPosition::adds_row) a row that the topic already had, or
    /// subtracts another row than the topic had.
    pub is_miscounted: bool,
    /// Whether a record subtracts a row although its partition has none.
    pub subtracts_absent_row: bool,
    pub histories: Vec<History>,
    /// The records with [key bytes](RecordPosition::key_bytes) and a row that compaction keeps.
    pub retained: Vec<RecordPosition>,
    /// The writers of the records.
    pub writers: Vec<Writer>,
    /// The time up to which the sinks have passed the records from before keys moved.
    pub passed_ms: Option<i64>,
    pub is_recent: bool,
    /// The columns for which each recent record has only the marker of an unchanged value.
    unchanged_columns: Option<Vec<usize>>,
}

impl KeyState {
    /// Adds the table's row, which has no position, or the next record. The records of one partition
    /// must be added together and in order.
    pub fn add(&mut self, position: Option<RecordPosition>, columns: Option<Columns>) {
        let Some(position) = position else {
            self.has_several_rows |= self.row.is_some();
            self.row = columns;
            return;
        };

        if position.is_recent {
            self.is_recent = true;
            let markers = columns.iter().flatten().filter(|(_, digest)| *digest == UNAVAILABLE);
            let mut markers = Vec::from_iter(markers.map(|(column, _)| *column));
            if let Some(earlier) = &self.unchanged_columns {
                markers.retain(|column| earlier.contains(column));
            }
            self.unchanged_columns = Some(markers);
        }
        if columns.is_some() && !self.writers.contains(&position.writer) {
            self.writers.push(position.writer);
        }

        if position.key_bytes.is_some() {
            self.retained.retain(|it| {
                (it.partition, it.key_digest) != (position.partition, position.key_digest)
            });
            self.retained.extend(columns.is_some().then_some(position));
        }

        if self.histories.last().is_none_or(|it| it.last.partition != position.partition) {
            self.histories.push(History::default());
        }
        let history = self.histories.last_mut().expect("the partition has a history");
        if history.row.is_some() {
            self.is_miscounted |=
                position.adds_row || position.images.contradicts(history.last.images);
        } else {
            self.subtracts_absent_row |= position.images.before.is_some();
        }

        history.last = position;
        history.apply(columns);
        if position.supersedes {
            history.superseding_ms = Some(position.timestamp_ms);
        }
    }

    /// The key's last record, unless that is a delete. Call it after [`Self::verdict`].
    #[must_use]
    pub fn last_with_row(&self) -> Option<RecordPosition> {
        self.histories.last().filter(|history| history.row.is_some()).map(|history| history.last)
    }

    /// Whether the recent records leave a value in place that is not the row's. Call it after
    /// [`Self::verdict`].
    #[must_use]
    pub fn keeps_stale_value(&self) -> bool {
        let replayed = self.histories.last().and_then(|history| history.row.as_ref());
        let Some((replayed, unchanged)) = replayed.zip(self.unchanged_columns.as_ref()) else {
            return false;
        };
        self.row.iter().flatten().any(|(column, digest)| {
            *digest != UNAVAILABLE
                && unchanged.contains(column)
                && replayed.get(column) != Some(digest)
        })
    }

    /// `absence` says what it means that no record has a value for a column.
    pub fn verdict(
        &mut self,
        destination: Destination,
        absence: impl Fn(usize) -> Absence,
    ) -> Verdict {
        if self.has_several_rows {
            return Verdict::Omitted(Omission::SeveralRows);
        }

        self.histories.sort_by_key(|history| history.last.timestamp_ms);
        let compare =
            |history: &History| compare(self.row.as_ref(), history, destination, &absence);
        let verdict = match (&self.histories[..], destination) {
            ([], _) => compare(&History::default()),
            ([only], _) => compare(only),
            ([.., second, newest], Destination::Topic)
                if newest.superseding_ms.max(self.passed_ms) >= Some(second.last.timestamp_ms) =>
            {
                compare(newest)
            }
            // A consumer reads partitions in any order, so any of them can have the last word.
            (all, Destination::Topic) => {
                let mut verdicts = all.iter().rev().map(compare);
                verdicts.find(|verdict| *verdict != Verdict::Equal).unwrap_or(Verdict::Equal)
            }
            (all @ [.., second, newest], Destination::Table) => match compare(&combined(all)) {
                Verdict::Differs(..) if second.last.timestamp_ms == newest.last.timestamp_ms => {
                    Verdict::Omitted(Omission::SeveralPartitions)
                }
                verdict => verdict,
            },
        };

        match verdict {
            Verdict::Equal => Verdict::Equal,
            _ if self.is_recent => Verdict::Omitted(Omission::Recent),
            verdict => verdict,
        }
    }
}

/// The result of applying the partitions one after another.
fn combined(histories: &[History]) -> History {
    let mut combined = History::default();
    for history in histories {
        if history.has_delete {
            combined.row = None;
        }
        combined.apply(history.row.clone());
    }
    combined
}

fn compare(
    row: Option<&Columns>,
    history: &History,
    destination: Destination,
    absence: impl Fn(usize) -> Absence,
) -> Verdict {
    let (row, replayed) = match (row, &history.row, destination) {
        (Some(row), Some(replayed), _) => (row, replayed),
        (None, None, _) => return Verdict::Equal,
        (Some(_), None, Destination::Topic) | (None, Some(_), Destination::Table) => {
            return Verdict::Differs(Mismatch::Missing, Vec::new());
        }
        (Some(_), None, Destination::Table) | (None, Some(_), Destination::Topic) => {
            return Verdict::Differs(Mismatch::Extra, Vec::new());
        }
    };

    let mut differing = Vec::new();
    let mut lacking = Vec::new();
    // In a table's row, only a masked value is unavailable.
    for &(column, digest) in row.iter().filter(|(_, digest)| *digest != UNAVAILABLE) {
        match (replayed.get(&column), absence(column)) {
            (Some(&UNAVAILABLE), _) => lacking.push(column),
            (Some(other), _) => differing.extend((*other != digest).then_some(column)),
            (None, Absence::Dropped) => {}
            (None, Absence::Null) if digest == NULL => {}
            (None, _) => lacking.push(column),
        }
    }

    // A topic should have every value of its table. A sink's table is not wrong for having a value
    // that its topic lacks, but nothing confirms it.
    if destination == Destination::Topic {
        differing.append(&mut lacking);
    }
    match (differing.is_empty(), lacking.first()) {
        (false, _) => Verdict::Differs(Mismatch::Different, differing),
        (true, Some(column)) => Verdict::Omitted(Omission::Column(*column)),
        (true, None) => Verdict::Equal,
    }
}

#[cfg(test)]
mod tests {
    use super::Destination::{Table, Topic};
    use super::*;

    const OLD: u64 = 8;
    const NEW: u64 = 9;

    /// The verdict for a row of one column, and records of a partition, a timestamp and a value.
    /// The record with the timestamp 99 is a repair.
    fn verdict(
        destination: Destination,
        row: Option<u64>,
        records: &[(usize, i64, Option<u64>)],
    ) -> Verdict {
        let mut state = KeyState::default();
        state.add(None, row.map(|digest| vec![(0, digest)]));
        for &(partition, timestamp_ms, value) in records {
            let supersedes = timestamp_ms == 99;
            let position =
                RecordPosition { partition, timestamp_ms, supersedes, ..RecordPosition::default() };
            state.add(Some(position), value.map(|digest| vec![(0, digest)]));
        }
        state.verdict(destination, |_| Absence::Null)
    }

    #[test]
    fn a_moved_key_is_equal_if_no_order_matters_or_a_repair_has_followed_the_sinks() {
        let different = || Verdict::Differs(Mismatch::Different, vec![0]);
        let extra = || Verdict::Differs(Mismatch::Extra, Vec::new());
        let moved = |last| [(0, 2, last), (1, 1, Some(OLD))];
        let repaired = |last| [(0, 99, last), (1, 1, Some(OLD))];

        assert_eq!(verdict(Topic, Some(OLD), &moved(Some(OLD))), Verdict::Equal);
        assert_eq!(verdict(Topic, Some(NEW), &moved(Some(NEW))), different());
        assert_eq!(verdict(Topic, None, &moved(None)), extra());
        assert_eq!(verdict(Topic, Some(NEW), &repaired(Some(NEW))), Verdict::Equal);
        assert_eq!(verdict(Topic, None, &repaired(None)), Verdict::Equal);
        let moved_again = [(0, 99, Some(OLD)), (1, 100, Some(NEW))];
        assert_eq!(verdict(Topic, Some(NEW), &moved_again), different());

        assert_eq!(verdict(Table, Some(NEW), &moved(Some(NEW))), Verdict::Equal);
        assert_eq!(verdict(Table, Some(OLD), &moved(Some(NEW))), different());
        assert_eq!(verdict(Table, Some(OLD), &moved(None)), extra());
    }

    #[test]
    fn a_change_after_the_repair_of_moved_keys_supersedes_the_records_from_before_the_move() {
        for (passed_ms, row, is_equal) in [(5, NEW, true), (5, OLD, false), (4, NEW, false)] {
            let mut state = KeyState { passed_ms: Some(passed_ms), ..KeyState::default() };
            state.add(None, Some(vec![(0, row)]));
            for (partition, timestamp_ms, digest) in [(0, 5, OLD), (1, 9, NEW)] {
                let position = RecordPosition { partition, timestamp_ms, ..Default::default() };
                state.add(Some(position), Some(vec![(0, digest)]));
            }

            let verdict = state.verdict(Topic, |_| Absence::Null);
            assert_eq!(verdict == Verdict::Equal, is_equal, "{passed_ms} {row}");
        }
    }

    #[test]
    fn a_recent_record_corrects_only_the_values_that_it_has() {
        for (digests, is_stale) in [
            ([OLD, UNAVAILABLE, UNAVAILABLE], true),
            ([NEW, UNAVAILABLE, UNAVAILABLE], false),
            ([OLD, OLD, UNAVAILABLE], false),
        ] {
            let mut state = KeyState::default();
            state.add(None, Some(vec![(0, NEW)]));
            for (offset, digest) in (0..).zip(digests) {
                let position =
                    RecordPosition { offset, is_recent: offset > 0, ..Default::default() };
                state.add(Some(position), Some(vec![(0, digest)]));
            }
            assert_eq!(state.keeps_stale_value(), is_stale, "{digests:?}");
        }
    }

    #[test]
    fn a_value_that_no_record_has_is_never_equal() {
        let markers = [(0, 1, Some(UNAVAILABLE))];
        let unconfirmed = || Verdict::Omitted(Omission::Column(0));
        assert_eq!(
            verdict(Topic, Some(NEW), &markers),
            Verdict::Differs(Mismatch::Different, vec![0])
        );
        assert_eq!(verdict(Table, Some(NULL), &markers), unconfirmed());
        assert_eq!(verdict(Topic, Some(NEW), &[(0, 1, Some(NEW)), markers[0]]), Verdict::Equal);

        for (digest, absence, expected) in [
            (NULL, Absence::Null, Verdict::Equal),
            (NEW, Absence::Null, unconfirmed()),
            (NULL, Absence::Unknown, unconfirmed()),
            (NEW, Absence::Dropped, Verdict::Equal),
        ] {
            let mut state = KeyState::default();
            state.add(None, Some(vec![(0, digest)]));
            state.add(Some(RecordPosition::default()), Some(Vec::new()));
            assert_eq!(state.verdict(Table, |_| absence), expected, "{absence:?}");
        }
    }
}
