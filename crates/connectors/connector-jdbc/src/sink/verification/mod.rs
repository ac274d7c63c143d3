//! Normalizes Kafka records and target table rows to the same representation, so that the worker
//! can compare them for verification.
//!
//! Only the database knows how it stores a value and compares keys. Kafka records are therefore
//! written to a temporary table with the target table's column types (`staging`), and read back in
//! the same way as the target's rows. `table` has what the records say about each table.

mod pruner;
mod staging;
mod table;

use std::collections::HashMap;
use std::sync::Arc;

use headwater_connect_data::{ConnectError, ErrorKind, Properties, Result, Value};
use headwater_connector_api::tables::{Coverage, Effect, SinkTables, TableRow, unavailable_value};
use headwater_connector_api::{Context, SinkRecord, async_trait};
use headwater_database::{Cell, Connection, TableName};
use tokio::sync::mpsc::Sender;

use super::event::{Event, SOURCE_FIELD, table_name};
use super::mapping::{Change, Layout, Operation};
use super::owned::Conformer;
use super::settings::{Flavor, KeyMode, Settings};
use super::tombstones::Tombstones;
pub(super) use pruner::TablePruner;
use staging::{Staged, Staging};
use table::{Unstorable, VerifiedTable, key_text};

const BATCH_BYTES: usize = 256 << 10;

/// The value of each column of a record that the table's column types reject or change. Stored values
/// are text, so none is equal to it.
const REJECTED: Value = Value::Boolean(false);

pub(super) struct Targets {
    settings: Settings,
    conformer: Option<Conformer>,
    connection: Connection,
    tables: HashMap<TableName, VerifiedTable>,
    tombstones: Tombstones,
    staging: Staging,
    has_adopted_keys: bool,
}

/// What a record does to its table.
enum Conversion {
    Row(Change, Unstorable),
    Other(Effect),
}

#[async_trait]
impl SinkTables for Targets {
    async fn effects(&mut self, records: &[SinkRecord]) -> Result<Vec<Effect>> {
        let (conformed, invalid) =
            self.conformer.as_mut().map(|it| it.conform_all(records)).unzip();
        let records = conformed.as_deref().unwrap_or(records);

        let mut conversions = Vec::with_capacity(records.len());
        for index in 0..records.len() {
            if invalid.as_ref().is_some_and(|invalid| invalid.contains_key(&index)) {
                conversions.push(Conversion::Other(Effect::Invalid));
                continue;
            }
            conversions.push(match self.convert(index, records).await {
                Err(error) if error.kind() == ErrorKind::Data => Conversion::Other(Effect::Invalid),
                other => other?,
            });
        }

        let mut groups: Vec<Vec<&Change>> = Vec::new();
        for conversion in &conversions {
            let Conversion::Row(change, _) = conversion else { continue };
            match groups.iter_mut().find(|group| group[0].layout == change.layout) {
                Some(group) => group.push(change),
                None => groups.push(vec![change]),
            }
        }

        let mut staged = HashMap::new();
        for group in groups {
            staged.extend(self.stage(&group).await?);
        }

        let effect = |conversion| match conversion {
            Conversion::Other(effect) => effect,
            Conversion::Row(change, unstorable) => match staged.remove(&change.index) {
                Some(row) => self.effect(&change, row, unstorable),
                None => Effect::Invalid,
            },
        };
        Ok(conversions.into_iter().map(effect).collect())
    }

    async fn scan(&mut self, sender: Sender<Vec<TableRow>>) -> Result<()> {
        let dialect = self.connection.dialect();
        for (name, table) in &self.tables {
            let columns = table.columns();
            if columns.is_empty() {
                continue;
            }

            let quoted = Vec::from_iter(columns.iter().map(|name| dialect.quote(name)));
            let sql = format!("SELECT {} FROM {}", quoted.join(", "), dialect.quote_table(name));
            let mut cursor = self.connection.cursor(&sql).await?;
            loop {
                let mut rows = Vec::new();
                let mut bytes = 0;
                while bytes < BATCH_BYTES
                    && let Some(row) = cursor.next().await?
                {
                    bytes += row.iter().map(Cell::size).sum::<usize>();
                    rows.push(table.stored_row(&columns, row));
                }

                if sender.send(rows).await.is_err() {
                    return Ok(());
                }
                if bytes < BATCH_BYTES {
                    break;
                }
            }
        }

        Ok(())
    }

    fn adopt_newest_keys(&mut self) -> bool {
        // Only once, because records that alternate between two keys would never end it.
        let mut has_changed = false;
        if !std::mem::replace(&mut self.has_adopted_keys, true) {
            self.tables.values_mut().for_each(|table| has_changed |= table.adopt_newest_key());
        }
        has_changed
    }

    fn coverage(&self) -> Coverage {
        let mut coverage = Coverage::default();
        self.tables.values().for_each(|table| table.describe(&mut coverage));
        coverage
    }
}

impl Targets {
    pub(super) async fn open(
        flavor: Flavor,
        properties: &Properties,
        context: &Context,
    ) -> Result<Self> {
        let mut settings = Settings::parse(flavor, properties, context)
            .map_err(|problem| ConnectError::config(problem.message))?;
        if settings.key_mode == KeyMode::None {
            return Err(ConnectError::config(format!(
                "With {}=none, rows have no key to compare them by.",
                flavor.key_mode()
            )));
        }

        // A removed row that the user has not chosen to keep is a difference.
        settings.deletes = !settings.keeps_deleted_rows;
        settings.truncates = !settings.keeps_truncated_rows;

        let mut connection = Connection::open(&settings.database).await?;
        Ok(Self {
            conformer: Conformer::open(&settings, &mut connection).await?,
            connection,
            settings,
            tables: HashMap::new(),
            tombstones: Tombstones::default(),
            staging: Staging::default(),
            has_adopted_keys: false,
        })
    }

    /// Converts a record to a row change as the sink task does, but runs no DDL.
    async fn convert(&mut self, index: usize, records: &[SinkRecord]) -> Result<Conversion> {
        let Self { settings, connection, tables, tombstones, .. } = self;
        let source = &records[index];
        let record = &source.record;
        let event = match Event::of(record)? {
            Some(Event::Delete) if tombstones.is_repetition(source) || !settings.deletes => None,
            Some(Event::Truncate) if !settings.truncates => None,
            event => event,
        };
        let Some(event) = event else { return Ok(Conversion::Other(Effect::None)) };

        let name =
            match record.value.value.is_null() && settings.table_format.contains(SOURCE_FIELD) {
                true => tombstones.table(record, records, connection, settings).await?,
                false => Some(table_name(record, settings)?),
            };
        let Some(name) = name else { return Ok(Conversion::Other(Effect::Invalid)) };
        if matches!(event, Event::Truncate) {
            return Ok(Conversion::Other(Effect::Truncate(name.to_string().into())));
        }

        if !tables.contains_key(&name) {
            match (VerifiedTable::open(connection, &name).await?, event) {
                (Some(table), _) => tables.insert(name.clone(), table),
                (None, Event::Delete) => return Ok(Conversion::Other(Effect::None)),
                (None, _) => {
                    return Err(ConnectError::fatal(format!("The table {name} does not exist.")));
                }
            };
        }

        let table = tables.get_mut(&name).expect("it was just added");
        if !table.has_mapping(record, event.row(), settings) {
            tombstones.learn(record, &name);
        }
        let (change, unstorable) = table.change(index, source, event.row(), settings)?;
        Ok(Conversion::Row(change, unstorable))
    }

    /// Passes changes with one layout through the database, and returns them by their indexes. Of a
    /// change that the column types reject, it returns only the key.
    async fn stage(&mut self, changes: &[&Change]) -> Result<HashMap<usize, Staged>> {
        let Self { settings, connection, tables, staging, .. } = self;
        let layout = &changes[0].layout;
        let key = tables[&layout.table].key();
        let mut staged = staging.pass(connection, settings, layout, changes, key).await?;

        let rejected = changes.iter().filter(|change| !staged.contains_key(&change.index));
        let rejected: Vec<&Change> = rejected.copied().collect();
        if !rejected.is_empty() {
            let columns = layout.columns[..layout.key_count].to_vec();
            let keys = Arc::new(Layout::new(layout.table.clone(), columns, layout.key_count));
            staged.extend(staging.pass(connection, settings, &keys, &rejected, key).await?);
        }
        Ok(staged)
    }

    fn effect(&mut self, change: &Change, staged: Staged, unstorable: Unstorable) -> Effect {
        let Unstorable { unavailable, changed } = unstorable;
        let layout = &change.layout;
        let table = self.tables.get_mut(&layout.table).expect("the table has converted the change");
        let rejected = &layout.columns[staged.cells.len()..];

        let mut row = table.staged_row(change, staged, self.settings.deletes);
        for (name, value) in &mut row.columns {
            if changed.iter().any(|it| **it == **name) {
                *value = REJECTED;
            }
        }

        // A key that the table changes can become that of another row, so the record keeps its own.
        let key_columns = &layout.columns[..layout.key_count];
        if key_columns.iter().any(|name| changed.contains(name)) {
            row.key = key_text(key_columns, change.key().to_vec());
        }

        row.columns.extend(rejected.iter().map(|name| (name.as_str().into(), REJECTED)));
        row.columns.extend(unavailable.into_iter().map(|name| (name, unavailable_value())));
        if change.operation == Operation::Delete { Effect::Delete(row) } else { Effect::Write(row) }
    }
}
