//! A target table during a verification: its key, and the columns that its records have had.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use headwater_change_events::values::to_hex;
use headwater_connect_data::{ConnectError, Record, Result, Struct, Value};
use headwater_connector_api::SinkRecord;
use headwater_connector_api::tables::{Absence, Coverage, TableRow};
use headwater_database::{Cell, Connection, Row, Table, TableName};

use super::staging::Staged;
use crate::sink::catalog::Definition;
use crate::sink::mapping::{Change, Mapping, Operation, fields};
use crate::sink::settings::Settings;

const MAX_MAPPINGS: usize = 16;
/// The most rows that are no longer in the table and whose former keys are remembered.
const MAX_FORMER_KEYS: usize = 200_000;

/// The columns that the records of one schema have.
#[derive(PartialEq)]
struct Shape {
    key: Vec<String>,
    /// The key's columns and then the others.
    columns: Vec<String>,
    /// The columns whose fields are required or have a default, so that a row cannot be assumed to
    /// have NULL in them.
    filled: Vec<String>,
    /// The fields for which the table has no column.
    unstored: Vec<String>,
    is_delete: bool,
}

/// The columns of a change that do not get the source's values.
pub(super) struct Unstorable {
    /// The record has only markers for these columns.
    pub unavailable: Vec<Arc<str>>,
    /// These columns round or coerce their values.
    pub changed: Vec<String>,
}

pub(super) struct VerifiedTable {
    name: Arc<str>,
    table: Table,
    definition: Definition,
    /// Each mapping with the index of its shape, newest first.
    mappings: Vec<(Mapping, usize)>,
    /// Each shape with the timestamp and offset of its newest record. The records from both sides
    /// of a migration can have the same timestamp.
    shapes: Vec<(Shape, (Option<i64>, i64))>,
    /// The columns by which rows are compared.
    key: Vec<String>,
    /// The present key for each former key whose row is not in the table.
    successors: HashMap<String, String>,
}

impl VerifiedTable {
    /// `None` if the table does not exist.
    pub(super) async fn open(
        connection: &mut Connection,
        name: &TableName,
    ) -> Result<Option<Self>> {
        let Some(table) = connection.table(name).await? else { return Ok(None) };
        Ok(Some(Self {
            name: name.to_string().into(),
            table,
            definition: Definition::read(connection, name).await?,
            mappings: Vec::new(),
            shapes: Vec::new(),
            key: Vec::new(),
            successors: HashMap::new(),
        }))
    }

    pub(super) fn key(&self) -> &[String] {
        &self.key
    }

    /// The key's columns, and then every other column that a record has had.
    pub(super) fn columns(&self) -> Vec<Arc<str>> {
        let mut columns: Vec<Arc<str>> = Vec::new();
        for name in self.key.iter().chain(self.shapes.iter().flat_map(|(it, _)| &it.columns)) {
            if !columns.iter().any(|known| **known == **name) {
                columns.push(name.as_str().into());
            }
        }
        columns
    }

    pub(super) fn has_mapping(
        &self,
        record: &Record,
        row: Option<&Struct>,
        settings: &Settings,
    ) -> bool {
        self.mappings.iter().any(|(mapping, _)| mapping.fits(record, row, settings))
    }

    /// Converts a record. A field whose column has been dropped is left out.
    pub(super) fn change(
        &mut self,
        index: usize,
        source: &SinkRecord,
        row: Option<&Struct>,
        settings: &Settings,
    ) -> Result<(Change, Unstorable)> {
        let record = &source.record;
        let known = self.mappings.iter().position(|(it, _)| it.fits(record, row, settings));
        if known.is_none() {
            self.add_mapping(record, row, settings)?;
        }

        let (mapping, shape) = &self.mappings[known.unwrap_or(0)];
        let (shape, latest) = &mut self.shapes[*shape];
        *latest = (record.timestamp_ms, source.offset).max(*latest);

        let change = mapping.change(index, source, row, settings)?;
        let mut unavailable = Vec::new();
        if change.layout.is_partial {
            let omitted = shape.columns.iter().filter(|it| !change.layout.columns.contains(it));
            unavailable.extend(omitted.map(|name| Arc::from(name.as_str())));
        }
        let mut changed = mapping.rounded_columns(&change, settings.dialect());
        let coerced = mapping.coerced_columns(&change, settings.dialect());
        changed.extend(coerced.into_iter().map(|(column, _)| column));
        Ok((change, Unstorable { unavailable, changed }))
    }

    fn add_mapping(
        &mut self,
        record: &Record,
        row: Option<&Struct>,
        settings: &Settings,
    ) -> Result<()> {
        let (stored, unstored): (Vec<_>, Vec<_>) = fields(record, row, settings)?
            .into_iter()
            .partition(|field| self.table.column(&field.name).is_some());
        if unstored.iter().any(|field| field.is_key) || !stored.iter().any(|field| field.is_key) {
            return Err(ConnectError::data("The table or the record lacks a column of the key."));
        }

        let filled = stored
            .iter()
            .filter(|field| !field.schema.is_optional() || field.schema.default_value().is_some())
            .filter_map(|field| Some(self.table.column(&field.name)?.name.clone()))
            .collect();
        let mapping = Mapping::new(record, row, stored, &self.table, &self.definition, settings)?;
        let layout = mapping.layout();
        let shape = Shape {
            key: layout.columns[..layout.key_count].to_vec(),
            columns: layout.columns.clone(),
            filled,
            unstored: unstored.into_iter().map(|field| field.name).collect(),
            is_delete: row.is_none(),
        };

        if self.key.is_empty() {
            self.key.clone_from(&shape.key);
        }
        let index =
            self.shapes.iter().position(|(known, _)| *known == shape).unwrap_or_else(|| {
                self.shapes.push((shape, (None, -1)));
                self.shapes.len() - 1
            });
        self.mappings.truncate(MAX_MAPPINGS - 1);
        self.mappings.insert(0, (mapping, index));
        Ok(())
    }

    /// Returns whether the newest record has another key than the one used so far.
    pub(super) fn adopt_newest_key(&mut self) -> bool {
        let newest = self.shapes.iter().max_by_key(|(_, latest)| *latest);
        let Some((shape, _)) = newest.filter(|(shape, _)| shape.key != self.key) else {
            return false;
        };
        self.key.clone_from(&shape.key);
        self.successors.clear();
        true
    }

    /// A row of the table, which has the [`Self::columns`].
    pub(super) fn stored_row(&self, columns: &[Arc<str>], mut cells: Row) -> TableRow {
        let values = cells.split_off(self.key.len());
        let names = columns[self.key.len()..].iter().cloned();
        TableRow {
            table: Arc::clone(&self.name),
            key: key_text(&self.key, cells),
            columns: names.zip(values.into_iter().map(|cell| Value::from(text(cell)))).collect(),
        }
    }

    /// The row that a change writes or deletes. `deletes` says whether the table is meant to follow
    /// deletes.
    pub(super) fn staged_row(
        &mut self,
        change: &Change,
        staged: Staged,
        deletes: bool,
    ) -> TableRow {
        let Staged { cells, stored_key } = staged;

        // Change capture deletes a key that gets another spelling. So two spellings that the table
        // takes for equal are two rows of the source.
        let layout = &change.layout;
        let is_exact =
            deletes && change.is_change_event && layout.columns[..layout.key_count] == self.key;
        let key = match stored_key.filter(|_| !is_exact) {
            Some(stored) => key_text(&self.key, stored),
            None => self.key_of_absent_row(change, &cells),
        };

        let columns = layout.columns.iter().zip(cells);
        let columns = columns.filter(|(name, _)| !self.key.contains(name));
        TableRow {
            table: Arc::clone(&self.name),
            key,
            columns: columns
                .map(|(name, cell)| (name.as_str().into(), text(cell).into()))
                .collect(),
        }
    }

    /// The key for a change whose row is not in the table. If the change has a former key, the
    /// present one comes from its values, and a later delete with the former key gets the same.
    fn key_of_absent_row(&mut self, change: &Change, cells: &[Cell]) -> String {
        let layout = &change.layout;
        let own_columns = &layout.columns[..layout.key_count];
        let own = key_text(own_columns, cells[..layout.key_count].to_vec());
        if own_columns == self.key {
            return own;
        }
        if let Some(successor) = self.successors.get(&own).cloned() {
            if change.operation == Operation::Delete {
                self.successors.remove(&own);
            }
            return successor;
        }

        let cell = |name| cells.get(layout.columns.iter().position(|it| it == name)?).cloned();
        match self.key.iter().map(cell).collect::<Option<Row>>() {
            Some(key) if self.successors.len() < MAX_FORMER_KEYS => {
                let successor = key_text(&self.key, key);
                self.successors.insert(own, successor.clone());
                successor
            }
            _ => own,
        }
    }

    pub(super) fn describe(&self, coverage: &mut Coverage) {
        let writes = || self.shapes.iter().filter(|(shape, _)| !shape.is_delete);
        let latest = writes().map(|(_, latest)| *latest).max();
        let newest = || writes().filter(|(_, it)| Some(*it) == latest).map(|(shape, _)| shape);

        let mut absences = BTreeMap::new();
        for (shape, _) in writes() {
            absences.extend(shape.filled.iter().map(|name| (name, Absence::Unknown)));
        }
        for name in writes().flat_map(|(shape, _)| &shape.columns) {
            if !newest().any(|shape| shape.columns.contains(name)) {
                absences.insert(name, Absence::Dropped);
            }
        }
        coverage.absences.extend(
            absences
                .into_iter()
                .map(|(it, absence)| (Arc::clone(&self.name), it.as_str().into(), absence)),
        );

        for field in newest().flat_map(|shape| &shape.unstored) {
            coverage.omissions.push(format!("{} has no column for the field {field}.", self.name));
        }
    }
}

pub(super) fn key_text(columns: &[String], cells: Row) -> String {
    let members = columns.iter().map(String::as_str).zip(cells.into_iter().map(text));
    members.collect::<serde_json::Value>().to_string()
}

fn text(cell: Cell) -> Option<String> {
    match cell {
        Cell::Bytes(bytes) => Some(to_hex(&bytes)),
        other => other.into_text(),
    }
}
