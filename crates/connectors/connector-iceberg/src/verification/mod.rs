//! Gives the worker the rows that a sink's records should have produced, and those of its tables.
//!
//! An appended row is identified by its record columns. Rows whose records have expired are not
//! compared.

mod cross_check;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use headwater_connect_data::{ConnectError, ErrorKind, Record, Result, Value};
use headwater_connector_api::tables::{Coverage, Effect, SinkTables, TableRow, unavailable_value};
use headwater_connector_api::{SinkRecord, async_trait};
use headwater_iceberg::change::Change;
use headwater_iceberg::datum::Datum;
use headwater_iceberg::schema::Type;
use tokio::sync::mpsc::Sender;

use crate::catalog::Catalog;
use crate::records::{Mapper, Operation, RECORD_COLUMNS, Route, UNAVAILABLE, route};
use crate::settings;
use crate::table::{Deletes, LiveRows, Table};
use cross_check::CrossCheck;

/// The most fields without a column that a verification names for one table.
const MAX_OMISSIONS: usize = 100;

/// The catalogs of this process's verifications. A verification runs beside its connector's task.
static RUNNING: Mutex<Vec<Weak<Catalog>>> = Mutex::new(Vec::new());

fn running() -> MutexGuard<'static, Vec<Weak<Catalog>>> {
    let mut running = RUNNING.lock().unwrap_or_else(PoisonError::into_inner);
    running.retain(|catalog| catalog.strong_count() > 0);
    running
}

/// A verification waits for the sink's offsets, so the task then ignores its commit interval.
pub(crate) fn is_being_verified(connector: &str) -> bool {
    running().iter().filter_map(Weak::upgrade).any(|it| it.context.connector_name() == connector)
}

pub(crate) struct Tables {
    catalog: Arc<Catalog>,
    targets: BTreeMap<String, Target>,
}

struct Target {
    table: Table,
    name: Arc<str>,
    column_names: Vec<Arc<str>>,
    mapper: Mapper,
    cross_check: CrossCheck,
    /// The columns by which rows are compared, and those of the newest record's key.
    key: Vec<usize>,
    newest_key: Vec<usize>,
    /// For appended rows, the first offset that each topic and partition still has.
    first_offsets: HashMap<(Arc<str>, i64), i64>,
    /// A sentence for each field or column that cannot be compared.
    omissions: BTreeSet<String>,
    /// Whether the first row was JSON without a schema for a plain connector. An empty array or
    /// object of such a record has added no column, so it is compared as equal to NULL.
    is_inferred: Option<bool>,
}

impl Tables {
    pub(crate) fn new(catalog: Arc<Catalog>) -> Result<Self> {
        let config = &catalog.settings.config;
        if !config.upserts && !config.has_record_columns {
            return Err(needs_record_columns());
        }

        running().push(Arc::downgrade(&catalog));
        Ok(Self { catalog, targets: BTreeMap::new() })
    }

    async fn effect(&mut self, record: &SinkRecord) -> Result<Effect> {
        let settings = &self.catalog.settings;
        let name = match route(settings, &record.record)? {
            Route::Named(name) => name,
            route => {
                let mut tables = settings
                    .tables
                    .iter()
                    .zip(&settings.routes)
                    .filter(|(_, it)| route.selects(it.as_ref()));
                match (tables.next(), tables.next()) {
                    (None, _) => return Ok(Effect::None),
                    (Some((name, _)), None) => name.clone(),
                    _ => {
                        return Err(ConnectError::config(
                            "A sink that writes one record to several tables cannot be verified.",
                        ));
                    }
                }
            }
        };

        if !self.targets.contains_key(&name) {
            settings.check_name(&name).map_err(|problem| ConnectError::data(problem.message))?;
            let Some(table) = Table::load(&self.catalog, &name).await? else {
                return Ok(if record.record.is_tombstone() {
                    Effect::None
                } else {
                    Effect::Invalid
                });
            };
            self.targets.insert(name.clone(), Target::new(table)?);
        }
        self.targets.get_mut(&name).expect("it was just inserted").effect(record)
    }
}

fn needs_record_columns() -> ConnectError {
    ConnectError::config(format!(
        "Appended rows can be verified only if they have the columns of {}.",
        settings::RECORD_COLUMNS
    ))
}

impl Target {
    fn new(table: Table) -> Result<Self> {
        let fields = &table.metadata().schema().fields;
        let position = |(name, _): &(&str, Type)| fields.iter().position(|it| it.name == *name);
        let key: Option<Vec<_>> = match table.catalog.settings.config.upserts {
            true => Some(Vec::new()),
            false => RECORD_COLUMNS[..3].iter().map(position).collect(),
        };

        let key = key.ok_or_else(needs_record_columns)?;
        Ok(Self {
            name: table.name.as_str().into(),
            column_names: fields.iter().map(|field| field.name.as_str().into()).collect(),
            mapper: Mapper::of_table(&table.catalog, &table.name, table.metadata())?,
            cross_check: CrossCheck::new(&table.catalog.settings, fields),
            newest_key: key.clone(),
            key,
            first_offsets: HashMap::new(),
            omissions: BTreeSet::new(),
            is_inferred: None,
            table,
        })
    }

    fn effect(&mut self, record: &SinkRecord) -> Result<Effect> {
        self.mapper.new_shape(&record.record, self.table.metadata().schema())?;
        // The sink has emptied the table since, and the source writes each row under its new key.
        if self.mapper.has_former_key(&record.record, self.table.metadata().schema()) {
            return Ok(Effect::None);
        }

        let operation = self.mapper.read(record, self.table.metadata().schema())?;
        let config = &self.table.catalog.settings.config;
        if config.evolves != Some(false) && self.omissions.len() < MAX_OMISSIONS {
            self.omissions.extend(self.mapper.omitted.iter().map(|field| {
                format!("{} lacks the field {field:.100}, or a part of it.", self.name)
            }));
        }

        if !config.upserts {
            let partition = (Arc::clone(&record.partition.topic), record.partition.index.into());
            self.first_offsets.entry(partition).or_insert(record.offset);
        } else if matches!(operation, Operation::Write(..) | Operation::Delete(_)) {
            self.newest_key.clone_from(&self.mapper.key);
            if self.key.is_empty() {
                self.key.clone_from(&self.mapper.key);
            }
        }

        Ok(match operation {
            Operation::None => Effect::None,
            Operation::Truncate => Effect::Truncate(Arc::clone(&self.name)),
            Operation::Write(row, unchanged) => {
                let is_plain = self.table.catalog.settings.declared.is_none();
                self.is_inferred
                    .get_or_insert(is_plain && record.record.value.value.as_struct().is_none());
                Effect::Write(self.expected_row(&record.record, &row, &unchanged))
            }
            Operation::Delete(row) if self.key == self.mapper.key => {
                Effect::Delete(self.table_row(&row, &[]))
            }
            // The delete has a former key, which does not say which row it means.
            Operation::Delete(_) => Effect::Invalid,
        })
    }

    /// The row that a record should have left. A column that cannot have the record's value gets a
    /// text, which differs from every stored value.
    fn expected_row(&self, record: &Record, row: &[Datum], unchanged: &[usize]) -> TableRow {
        let mut expected = self.table_row(row, unchanged);
        let schema = self.table.metadata().schema();
        for (at, value) in self.mapper.retyped_columns(record, schema) {
            if !value.is_null() {
                expected.columns[at].1 = "a value of another type".into();
            }
        }

        let found = self.cross_check.contradicted_columns(record, (&schema.fields, row));
        for at in found.into_iter().filter(|at| !unchanged.contains(at)) {
            expected.columns[at].1 = "a value that the sink does not store".into();
        }
        expected
    }

    /// Notes the columns in which a row has the marker of an unavailable value. The record that has
    /// the real value may be compacted away, so that no difference would show it.
    fn note_markers(&mut self, row: &[Datum]) {
        for (datum, column) in row.iter().zip(&self.column_names) {
            if matches!(datum, Datum::Text(text) if **text == *UNAVAILABLE) {
                let table = &self.name;
                self.omissions.insert(format!("A row of {table} has {UNAVAILABLE} in {column}."));
            }
        }
    }

    fn table_row(&self, row: &[Datum], unchanged: &[usize]) -> TableRow {
        let fields = &self.table.metadata().schema().fields;
        let key = self.key.iter().map(|at| {
            format!(
                "{}:{}",
                serde_json::Value::from(&*fields[*at].name),
                show(&row[*at], &fields[*at].ty)
            )
        });

        let value = |(index, datum): (usize, &Datum)| match datum {
            _ if unchanged.contains(&index) => unavailable_value(),
            Datum::Nested(_) if self.is_inferred == Some(true) => identity(&without_empty(datum)),
            datum => identity(datum),
        };
        TableRow {
            table: Arc::clone(&self.name),
            key: format!("{{{}}}", Vec::from_iter(key).join(",")),
            columns: self
                .column_names
                .iter()
                .cloned()
                .zip(row.iter().enumerate().map(value))
                .collect(),
        }
    }

    fn is_compared(&self, row: &[Datum]) -> bool {
        if self.table.catalog.settings.config.upserts {
            return true;
        }
        match [0, 1, 2].map(|index| &row[self.key[index]]) {
            [Datum::Text(topic), Datum::Integer(partition), Datum::Integer(offset)] => self
                .first_offsets
                .get(&(Arc::clone(topic), *partition))
                .is_some_and(|first| offset >= first),
            _ => false,
        }
    }

    async fn scan(&mut self, sender: &Sender<Vec<TableRow>>) -> Result<()> {
        let changed = || {
            ConnectError::retriable(format!(
                "The columns of {} have changed. Try again.",
                self.name
            ))
        };
        let latest = Table::load(&self.table.catalog, &self.name).await?;
        let table = latest
            .filter(|it| it.metadata().schema() == self.table.metadata().schema())
            .ok_or_else(changed)?;

        let fields = &table.metadata().schema().fields;
        for manifest in table.manifests().await?.iter() {
            let files =
                if manifest.has_deletes { continue } else { table.live_files(manifest).await? };
            let deletes = Deletes::of(&table, &Change::default(), &files).await?;
            for live in &files {
                let [_, deleted] = deletes.positions(&table, &live.file).await?;
                let mut rows = LiveRows::open(&table, &live.file, fields, deleted).await?;
                while let Some(batch) = rows.next().await? {
                    if table.catalog.settings.config.upserts {
                        batch.iter().for_each(|row| self.note_markers(row));
                    }
                    let compared = batch.iter().filter(|row| self.is_compared(row));
                    let batch = compared.map(|row| self.table_row(row, &[])).collect();
                    if sender.send(batch).await.is_err() {
                        return Ok(());
                    }
                }
            }
        }
        Ok(())
    }
}

fn identity(datum: &Datum) -> Value {
    let mut bytes = Vec::new();
    datum.write_identity(&mut bytes);
    if datum.is_null() { Value::Null } else { Value::Bytes(bytes) }
}

/// The value with NULL in place of each part that has nothing but nulls.
fn without_empty(datum: &Datum) -> Datum {
    let Datum::Nested(parts) = datum else { return datum.clone() };
    let parts: Box<[Datum]> = parts.iter().map(without_empty).collect();
    if parts.iter().all(Datum::is_null) { Datum::Null } else { Datum::Nested(parts) }
}

/// A key's value as JSON. Different values give different texts.
fn show(value: &Datum, ty: &Type) -> serde_json::Value {
    match (value, ty) {
        (Datum::Null, _) => serde_json::Value::Null,
        (Datum::Boolean(flag), _) => (*flag).into(),
        (Datum::Integer(number), _) => (*number).into(),
        (Datum::Real(number), _) => number.to_string().into(),
        (Datum::Decimal(bytes), _) => {
            let scale = if let Type::Decimal { scale, .. } = ty { *scale as i32 } else { 0 };
            headwater_connect_data::decimal_from_bytes(bytes, scale).to_plain_string().into()
        }
        (Datum::Text(text), _) => (**text).into(),
        (Datum::Bytes(bytes), _) => {
            String::from_iter(bytes.iter().map(|it| format!("{it:02x}"))).into()
        }
        (Datum::Nested(items), _) => items
            .iter()
            .zip(ty.children().iter().cycle())
            .map(|(item, field)| show(item, &field.ty))
            .collect(),
    }
}

#[async_trait]
impl SinkTables for Tables {
    async fn effects(&mut self, records: &[SinkRecord]) -> Result<Vec<Effect>> {
        let mut effects = Vec::with_capacity(records.len());
        for record in records {
            effects.push(match self.effect(record).await {
                Err(error) if error.kind() == ErrorKind::Data => Effect::Invalid,
                effect => effect?,
            });
        }
        Ok(effects)
    }

    async fn scan(&mut self, rows: Sender<Vec<TableRow>>) -> Result<()> {
        for target in self.targets.values_mut() {
            target.scan(&rows).await?;
        }
        Ok(())
    }

    fn coverage(&self) -> Coverage {
        let mut coverage = Coverage::default();
        coverage.omissions.extend(self.targets.values().flat_map(|it| &it.omissions).cloned());
        coverage
    }

    fn adopt_newest_keys(&mut self) -> bool {
        let changed = self.targets.values_mut().filter(|target| target.key != target.newest_key);
        changed.map(|target| target.key.clone_from(&target.newest_key)).count() > 0
    }
}
