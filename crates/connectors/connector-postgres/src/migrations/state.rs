//! What the connector remembers of a table's definition, and what a difference between two such
//! states means for the rows that were already sent. This module does no I/O.
//!
//! A column is identified by its `attnum`, which a rename keeps and PostgreSQL never reuses.

use std::collections::{BTreeMap, BTreeSet};

use headwater_change_events::gaps::ColumnChange;
use serde::{Deserialize, Serialize};

use crate::catalog::TableId;
use crate::wire::Lsn;

/// The number of transactions by which DDL can follow a change that is still to be streamed. The
/// limit keeps a transaction id from before a wraparound from looking recent.
const MAX_BACKLOG_TRANSACTIONS: u32 = 1 << 26;

/// A table's definition at the last check that found it changed. It is stored as JSON.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct TableState {
    pub schema: String,
    pub name: String,
    pub oid: u32,
    /// The fingerprint of the key's schema.
    pub key: String,
    pub columns: Vec<ColumnState>,
    /// The highest `attnum`, including those of dropped columns.
    pub last_number: usize,
    /// The names that earlier records have for columns that are gone.
    pub former_names: BTreeSet<String>,
    /// The `relfilenode` of the table, or of each of its leaf partitions, by OID.
    pub files: BTreeMap<u32, u32>,
    /// The end of the WAL at the table's first check.
    pub since: u64,
    /// The oldest transaction that was running at the check, with its epoch.
    pub horizon: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ColumnState {
    pub number: usize,
    pub name: String,
    pub type_oid: u32,
    /// How events represent the column's values; `None` if they leave it out.
    pub representation: Option<String>,
    /// The labels of the column's enum type, by OID.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<u32, String>,
    /// The transaction that last changed the column's row in `pg_attribute`.
    pub xmin: u32,
    /// Whether rows that are older than the column read as its first default (`atthasmissing`).
    pub has_missing_value: bool,
    pub is_generated: bool,
    /// Whether the column's field is optional and declares a default.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_optional_default: bool,
    /// The end of the WAL at the first check that found the column with this name.
    pub since: u64,
}

/// The columns with which the stream has delivered rows of a table.
pub struct StreamedColumns {
    pub id: TableId,
    /// The OID of each column's type, by the column's name.
    pub types: BTreeMap<String, u32>,
    /// The fingerprint of the key's schema.
    pub key: String,
    /// The end of the last commit before the rows, and their own transaction.
    pub after: u64,
    pub xid: u32,
}

/// A partition whose rows the stream has delivered as those of its `root`, from `lsn` on.
pub struct StreamedPartition {
    pub root: u32,
    pub oid: u32,
    pub lsn: Lsn,
}

impl TableState {
    pub fn id(&self) -> TableId {
        TableId {
            schema: self.schema.as_str().into(),
            name: self.name.as_str().into(),
            oid: self.oid,
        }
    }

    pub fn column(&self, number: usize) -> Option<&ColumnState> {
        self.columns.iter().find(|column| column.number == number)
    }

    fn captured(&self) -> impl Iterator<Item = &ColumnState> {
        self.columns.iter().filter(|column| column.representation.is_some())
    }

    /// Takes over the history of the same table's previous state.
    pub fn continue_from(&mut self, old: &Self) {
        self.since = old.since;
        for column in &mut self.columns {
            let is_same = |it: &&ColumnState| {
                it.name == column.name
                    && it.representation.is_some() == column.representation.is_some()
            };
            column.since =
                old.column(column.number).filter(is_same).map_or(column.since, |it| it.since);
        }

        let names = old.captured().map(|column| &column.name).chain(&old.former_names);
        let is_gone = |name: &&String| self.captured().all(|column| column.name != **name);
        self.former_names = names.filter(is_gone).cloned().collect();
    }

    /// The OIDs of the table or its partitions that have a new file since `old`.
    pub fn new_files(&self, old: &Self) -> Vec<u32> {
        let is_new = |(oid, file): &(&u32, &u32)| old.files.get(oid).is_some_and(|it| it != *file);
        self.files.iter().filter(is_new).map(|(oid, _)| *oid).collect()
    }

    /// The changes since `old` after which an existing row may read differently. `has_new_rows`
    /// says that a new file has none of the old rows, as after a rewrite by ALTER TABLE.
    pub fn changes_since(&self, old: &Self, has_new_rows: bool) -> Vec<ColumnChange> {
        // Any rewrite, also that of VACUUM FULL, moves a missing value into the rows.
        let has_new_file = !self.new_files(old).is_empty();
        let was_name = |name: &String| {
            old.former_names.contains(name) || old.captured().any(|column| column.name == *name)
        };

        let change = |column: &ColumnState| {
            let name = column.name.clone();
            let Some(before) = old.captured().find(|it| it.number == column.number) else {
                let is_filled = column.number <= old.last_number
                    || column.has_missing_value
                    || column.is_generated
                    || has_new_file;
                return match is_filled {
                    true => Some(ColumnChange::Filled(name)),
                    false => was_name(&name).then_some(ColumnChange::Reused(name)),
                };
            };

            let is_relabeled =
                before.labels.iter().any(|(oid, label)| column.labels.get(oid) != Some(label));
            if before.name != name {
                Some(ColumnChange::Renamed { old: before.name.clone(), new: name })
            } else if before.representation != column.representation
                || (before.xmin != column.xmin && has_new_rows)
            {
                // The catalog does not keep the USING expression, so even a wider type counts.
                Some(ColumnChange::Converted(name))
            } else {
                is_relabeled.then_some(ColumnChange::Relabeled(name))
            }
        };
        self.captured().filter_map(change).collect()
    }

    /// The columns that have a default since `old`, and that earlier records lack. A consumer reads
    /// those records with the default, which is wrong for each row that has NULL.
    pub fn newly_defaulted(&self, old: &Self) -> Vec<&str> {
        let is_new = |column: &&ColumnState| {
            old.column(column.number)
                .is_none_or(|it| !it.has_optional_default && it.since > old.since)
        };
        let defaulted = self.captured().filter(|column| column.has_optional_default);
        defaulted.filter(is_new).map(|column| column.name.as_str()).collect()
    }

    /// The generated columns that snapshots have, and these rows lack.
    pub fn unstreamed(&self, rows: &StreamedColumns) -> Vec<String> {
        // Rows from before a column was added lack it too, whether or not the stream has it later.
        let existed = |it: &&ColumnState| rows.xid.wrapping_sub(it.xmin) < 1 << 31;
        let generated = self.captured().filter(|it| it.is_generated).filter(existed);
        generated.map(|it| it.name.clone()).filter(|name| !rows.types.contains_key(name)).collect()
    }

    /// The changes that no check has seen, because they were undone between two checks, or were
    /// made before the table's first one. Only the streamed rows show them.
    pub fn changes_around(&self, rows: &StreamedColumns) -> Vec<ColumnChange> {
        let was_rewritten = self.files.iter().any(|(oid, file)| oid != file);
        let has_dropped_columns = self.columns.len() < self.last_number;
        let has_unknown_column =
            rows.types.keys().any(|name| self.columns.iter().all(|column| column.name != *name));

        let is_redefined = |column: &&ColumnState| match rows.types.get(&column.name) {
            None if rows.after >= column.since => true,
            _ if rows.after >= self.since || column.since > self.since => false,
            None => {
                column.has_missing_value
                    || column.has_optional_default
                    || was_rewritten
                    || has_unknown_column
            }
            Some(type_oid) => {
                let is_altered_later =
                    column.xmin.wrapping_sub(rows.xid) < MAX_BACKLOG_TRANSACTIONS;
                *type_oid != column.type_oid
                    || (is_altered_later && (was_rewritten || has_dropped_columns))
            }
        };

        // The stream may leave out generated columns.
        let redefined = self.captured().filter(|column| !column.is_generated).filter(is_redefined);
        redefined.map(|column| ColumnChange::Redefined(column.name.clone())).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stored_format_is_read_and_written() {
        let stored = include_str!("../../testdata/stored-table.json").trim_end();
        let state: TableState = serde_json::from_str(stored).expect("a stored state");
        assert_eq!(state.columns[1].labels, BTreeMap::from([(16_390, "new".to_owned())]));
        assert_eq!(serde_json::to_string(&state).expect("JSON"), stored);
    }
}
