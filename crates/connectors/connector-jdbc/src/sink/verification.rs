//! Normalizes Kafka records and target table rows to the same representation, so that the worker
//! can compare them for verification.
//!
//! Only the database knows how it stores a value and compares keys. Kafka records are therefore
//! written to a temporary table with the target table's column types, and read back in the same way
//! as the target's rows.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use headwater_change_events::values::to_hex;
use headwater_connect_data::{ConnectError, ErrorKind, Properties, Result, Value};
use headwater_connector_api::tables::{Effect, SinkTables, TableRow};
use headwater_connector_api::{Context, SinkRecord, async_trait};
use headwater_database::{self as database, Cell, Connection, Row, Table, TableName};
use tokio::sync::mpsc::Sender;

use super::catalog::Definition;
use super::event::{Event, table_name};
use super::mapping::{Change, Layout, Mapping, Operation, fields};
use super::settings::{Flavor, KeyMode, Settings};
use super::statement;
use super::writer::statement_rows;

/// The name prefix of the temporary staging tables, and the name of their column that holds a
/// record's index.
const STAGING: &str = "headwater_verification";
const MAX_STAGING_TABLES: usize = 64;
const MAX_MAPPINGS: usize = 16;
const BATCH_BYTES: usize = 256 << 10;

struct Target {
    table: Table,
    definition: Definition,
    mappings: Vec<Mapping>,
    /// The names of the table's key columns, taken from the first Kafka record that maps to the
    /// table.
    key: Vec<String>,
    /// The non-key columns that occur in any record of the table.
    columns: BTreeSet<String>,
}

pub(super) struct Targets {
    settings: Settings,
    connection: Connection,
    context: Context,
    targets: HashMap<TableName, Target>,
    /// The target table and columns for which each temporary staging table was created.
    staged: Vec<Arc<Layout>>,
}

#[async_trait]
impl SinkTables for Targets {
    async fn effects(&mut self, records: &[SinkRecord]) -> Result<Vec<Effect>> {
        let mut effects = vec![Effect::Invalid; records.len()];
        let mut groups: Vec<Vec<Change>> = Vec::new();
        for (index, record) in records.iter().enumerate() {
            match self.change(index, record).await {
                Ok(None) => effects[index] = Effect::None,
                Ok(Some(change)) if change.operation == Operation::Truncate => {
                    effects[index] = Effect::Truncate(change.layout.table.to_string().into())
                }
                Ok(Some(mut change)) => {
                    change.cells.push(Cell::Integer(index as i64));
                    match groups.iter_mut().find(|group| {
                        group[0].layout == change.layout && group[0].operation == change.operation
                    }) {
                        Some(group) => group.push(change),
                        None => groups.push(vec![change]),
                    }
                }
                Err(error) if error.kind() == ErrorKind::Data => {}
                Err(error) => return Err(error),
            }
        }

        for group in groups {
            let effect = if group[0].operation == Operation::Delete {
                Effect::Delete
            } else {
                Effect::Write
            };
            let staging = self.staging_table(&group[0].layout).await?;
            self.insert(&staging, &Vec::from_iter(&group)).await?;
            for (index, row) in self.read_back(&staging, &group[0].layout).await? {
                effects[index] = effect(row);
            }
        }

        Ok(effects)
    }

    async fn scan(&mut self, sender: Sender<Vec<TableRow>>) -> Result<()> {
        let dialect = self.connection.dialect();
        for Target { table, key, columns, .. } in self.targets.values() {
            if key.is_empty() {
                continue;
            }

            let layout = Layout::new(
                table.name.clone(),
                key.iter().chain(columns).cloned().collect(),
                key.len(),
            );
            let names: Vec<_> = layout.columns.iter().map(|name| dialect.quote(name)).collect();
            let sql =
                format!("SELECT {} FROM {}", names.join(", "), dialect.quote_table(&table.name));

            let mut cursor = self.connection.cursor(&sql).await?;
            let convert = row_converter(&layout);
            loop {
                let mut rows = Vec::new();
                let mut bytes = 0;
                while bytes < BATCH_BYTES
                    && let Some(row) = cursor.next().await?
                {
                    bytes += row.iter().map(Cell::size).sum::<usize>();
                    rows.push(convert(row));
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
}

impl Targets {
    pub(super) async fn open(
        flavor: Flavor,
        properties: &Properties,
        context: &Context,
    ) -> Result<Self> {
        let settings = Settings::parse(flavor, properties, context)
            .map_err(|problem| ConnectError::config(problem.message))?;
        if settings.key_mode == KeyMode::None {
            return Err(ConnectError::config(format!(
                "With {}=none, rows have no key to compare them by.",
                flavor.key_mode()
            )));
        }
        let connection = Connection::open(&settings.database).await?;
        Ok(Self {
            settings,
            connection,
            context: context.clone(),
            targets: HashMap::new(),
            staged: Vec::new(),
        })
    }

    /// Converts a record to a row change as the sink task does, but runs no DDL. A field whose
    /// column has been dropped is left out.
    async fn change(&mut self, index: usize, source: &SinkRecord) -> Result<Option<Change>> {
        let Self { settings, connection, context, targets, .. } = self;
        let record = &source.record;
        let Some(event) = Event::of(record)? else { return Ok(None) };
        let name = table_name(record, settings)?;
        if matches!(event, Event::Truncate) {
            return Ok(Some(Change::truncate(index, source, name)));
        }

        if !targets.contains_key(&name) {
            let table = connection
                .table(&name)
                .await?
                .ok_or_else(|| ConnectError::fatal(format!("The table {name} does not exist.")))?;
            let definition = Definition::read(connection, &name).await?;
            targets.insert(
                name.clone(),
                Target {
                    table,
                    definition,
                    mappings: Vec::new(),
                    key: Vec::new(),
                    columns: BTreeSet::new(),
                },
            );
        }

        let target = targets.get_mut(&name).expect("it was just added");
        let row = event.row();
        let known = target.mappings.iter().position(|mapping| mapping.fits(record, row, settings));
        if known.is_none() {
            let (present, absent): (Vec<_>, Vec<_>) = fields(record, row, settings)?
                .into_iter()
                .partition(|field| target.table.column(&field.name).is_some());
            if absent.iter().any(|field| field.is_key) {
                return Err(ConnectError::data("The table lacks a column of the key."));
            }
            for field in absent {
                context.warn(format!("{name} has no column for the field {}.", field.name));
            }

            target.mappings.truncate(MAX_MAPPINGS - 1);
            target.mappings.insert(
                0,
                Mapping::new(record, row, present, &target.table, &target.definition, settings)?,
            );
        }

        let change = target.mappings[known.unwrap_or(0)].change(index, source, row, settings)?;
        let (key, columns) = change.layout.columns.split_at(change.layout.key_count);

        if target.key.is_empty() {
            target.key = key.to_vec();
        }
        if key.is_empty() || key != target.key {
            return Err(ConnectError::data(
                "The record has other key columns than the first record of its table.",
            ));
        }
        if !columns.iter().all(|name| target.columns.contains(name)) {
            target.columns.extend(columns.iter().cloned());
        }

        Ok(Some(change))
    }

    /// Prepares an empty temporary table with the target table's columns and a last column for the
    /// record's index.
    async fn staging_table(&mut self, layout: &Arc<Layout>) -> Result<Layout> {
        let dialect = self.connection.dialect();
        let known = self.staged.iter().position(|staged| staged == layout);
        if known.is_none() && self.staged.len() == MAX_STAGING_TABLES {
            // Reconnect to drop all staging tables, which are temporary and end with their session.
            self.connection = Connection::open(&self.settings.database).await?;
            self.staged.clear();
        }

        let schema = dialect
            .choose([Some("pg_temp"), layout.table.schema.as_deref(), Some("temp")])
            .map(str::to_owned);
        let table =
            TableName { schema, name: format!("{STAGING}_{}", known.unwrap_or(self.staged.len())) };
        let name = dialect.quote_table(&table);

        let sql = if known.is_some() {
            format!("{} {name}", dialect.choose(["TRUNCATE", "DELETE FROM", "DELETE FROM"]))
        } else {
            self.staged.push(Arc::clone(layout));
            let columns =
                Vec::from_iter(layout.columns.iter().map(|name| dialect.quote(name))).join(", ");
            format!(
                "CREATE TEMPORARY TABLE {name} AS SELECT {columns}, 0 AS {STAGING} FROM {} LIMIT 0",
                dialect.quote_table(&layout.table)
            )
        };

        self.connection
            .run(&sql)
            .await
            .map_err(|error| error.context("A verification needs a temporary table"))?;

        Ok(Layout::new(table, [&layout.columns[..], &[STAGING.to_owned()]].concat(), 0))
    }

    /// Inserts the changes into a staging table, skipping the rows that the database rejects.
    async fn insert(&mut self, staging: &Layout, changes: &[&Change]) -> Result<()> {
        let mut pending = vec![changes];
        while let Some(part) = pending.pop() {
            let (rows, rest) = part.split_at(statement_rows(part));
            pending.extend(Some(rest).filter(|rest| !rest.is_empty()));
            let parameters: Vec<&Cell> = rows.iter().flat_map(|change| &change.cells).collect();
            let sql = statement::insert(staging, rows.len(), self.connection.dialect());
            match self.connection.execute(&sql, &parameters).await {
                Err(error) if error.kind() != database::ErrorKind::BadRow => {
                    return Err(error.into());
                }
                Err(_) if rows.len() > 1 => pending.extend(rows.chunks(rows.len() / 2)),
                _ => {}
            }
        }
        Ok(())
    }

    /// Reads the rows of the verification's staging table, each with the index of the record that
    /// it came from. If the target table has a matching row, its key values are used, because a
    /// collation can treat differently spelled keys as equal.
    async fn read_back(
        &mut self,
        staging: &Layout,
        layout: &Layout,
    ) -> Result<Vec<(usize, TableRow)>> {
        let dialect = self.connection.dialect();
        let key: Vec<_> =
            layout.columns[..layout.key_count].iter().map(|name| dialect.quote(name)).collect();
        let staged = staging.columns.iter().map(|name| format!("s.{}", dialect.quote(name)));
        let sql = format!(
            "SELECT {} FROM {} s LEFT JOIN {} t ON {}",
            Vec::from_iter(staged.chain(key.iter().map(|name| format!("t.{name}")))).join(", "),
            dialect.quote_table(&staging.table),
            dialect.quote_table(&layout.table),
            Vec::from_iter(key.iter().map(|name| format!("t.{name} = s.{name}"))).join(" AND "),
        );
        let convert = row_converter(layout);
        let mut rows = HashMap::new();
        let mut cursor = self.connection.cursor(&sql).await?;
        while let Some(mut row) = cursor.next().await? {
            let stored_key = row.split_off(staging.columns.len());
            if !stored_key.contains(&Cell::Null) {
                row.splice(..stored_key.len(), stored_key);
            }
            let index = row.pop().and_then(|index| usize::try_from(index.to_integer()?).ok());
            rows.extend(index.map(|index| (index, convert(row))));
        }
        Ok(rows.into_iter().collect())
    }
}

fn row_converter(layout: &Layout) -> impl Fn(Row) -> TableRow {
    let table: Arc<str> = layout.table.to_string().into();
    let names: Vec<Arc<str>> = layout.columns.iter().map(|name| name.as_str().into()).collect();
    let text = |cell: Cell| match cell {
        Cell::Bytes(bytes) => Some(to_hex(&bytes)),
        other => other.into_text(),
    };
    move |row| {
        let mut cells = names.iter().zip(row);
        let key: serde_json::Value = cells
            .by_ref()
            .take(layout.key_count)
            .map(|(name, cell)| (&**name, text(cell)))
            .collect();
        let columns =
            cells.map(|(name, cell)| (Arc::clone(name), Value::from(text(cell)))).collect();
        TableRow { table: Arc::clone(&table), key: key.to_string(), columns }
    }
}
