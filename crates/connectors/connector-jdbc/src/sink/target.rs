//! What a task knows of one target table: its definition, and how records map to it.

use std::collections::BTreeSet;

use headwater_connect_data::{Record, Result, SchemaType, Struct, Value};
use headwater_connector_api::{Context, Partition, SinkRecord};
use headwater_database::{Connection, TableName};
use tracing::info;

use super::catalog::{Definition, cascade_warning};
use super::event::is_change_event;
use super::gaps::{dropped_table, outdated_default, partial_key};
use super::mapping::{Field, Mapping, fields};
use super::restructuring::{Shape, Step};
use super::settings::{InsertMode, KeyMode, Settings};
use super::tables::Tables;

/// The maximum number of record schemas whose field-to-column mappings are cached for one
/// topic-table pair.
const MAX_SCHEMAS: usize = 16;

pub(super) struct Target {
    pub table: TableName,
    definition: Definition,
    /// The sequence number of the record batch during which the table's definition was last read
    /// from the database.
    pub batch: u64,
    /// The mappings from record fields to columns, newest first.
    mappings: Vec<Mapping>,
    additions: Vec<Addition>,
    /// The key fields that a record has had with another type than plain text.
    pub typed_key_fields: BTreeSet<String>,
    /// Whether the database has refused to turn a key column into text.
    pub has_fixed_key: bool,
    /// Whether the topic is known to have one partition, so that its schemas arrive in order.
    pub is_ordered: bool,
    /// The columns of the latest row, if the sink owns the table.
    row_columns: Vec<String>,
}

/// A column that the task has added, with the record whose default the existing rows got.
struct Addition {
    column: String,
    default: Option<Value>,
    partition: Partition,
    timestamp_ms: Option<i64>,
}

impl Addition {
    /// Whether a record that may be older declares another default. Partitions are read in any
    /// order, and only the column's first default is the value of the rows before it.
    fn is_contradicted(&self, source: &SinkRecord, fields: &[Field]) -> bool {
        let differs = |field: &Field| {
            field.name == self.column && field.schema.default_value() != self.default.as_ref()
        };
        source.partition != self.partition
            && source.record.timestamp_ms <= self.timestamp_ms
            && fields.iter().any(differs)
    }
}

impl Target {
    pub(super) async fn open(
        table: TableName,
        batch: u64,
        connection: &mut Connection,
        settings: &Settings,
        context: &Context,
    ) -> Result<Self> {
        let definition = Definition::read(connection, &table).await?;
        if settings.deletes
            && let Some(warning) = cascade_warning(connection, &table).await?
        {
            context.warn(warning);
        }
        Ok(Self {
            table,
            definition,
            batch,
            mappings: Vec::new(),
            additions: Vec::new(),
            typed_key_fields: BTreeSet::new(),
            has_fixed_key: false,
            is_ordered: false,
            row_columns: Vec::new(),
        })
    }

    /// Reads the definition again, and reports a gap at `source` if the table is gone.
    pub(super) async fn begin_batch(
        &mut self,
        source: &SinkRecord,
        connection: &mut Connection,
        settings: &Settings,
        context: &Context,
    ) -> Result<()> {
        let existed = self.exists();
        self.refresh(connection, settings).await?;
        if existed && !self.exists() {
            context.report_gap(dropped_table(source, &self.table));
        }
        Ok(())
    }

    /// Whether the table existed when its definition was last read.
    pub(super) fn exists(&self) -> bool {
        !self.definition.columns.is_empty()
    }

    /// The cached mapping for the schemas of a record.
    pub(super) fn mapping(
        &self,
        record: &Record,
        row: Option<&Struct>,
        settings: &Settings,
    ) -> Option<&Mapping> {
        self.mappings.iter().find(|it| it.fits(record, row, settings))
    }

    /// The steps that an owned table needs for a record with new schemas. Another table gets an empty
    /// list if the record has another key, which may stop the task.
    pub(super) async fn steps_before(
        &self,
        record: &Record,
        row: Option<&Struct>,
        tables: &mut Tables,
        connection: &mut Connection,
        settings: &Settings,
    ) -> Result<Option<Vec<Step>>> {
        if !is_change_event(record) || settings.key_mode != KeyMode::RecordKey {
            return Ok(None);
        }

        let fields = fields(record, row, settings)?;
        if let Some(owned) = &settings.owned {
            let columns = fields.iter().map(|it| (it.name.as_str(), &it.schema, it.is_key));
            let shape = Shape::new(columns.collect(), owned.follows_migrations, connection).await?;
            let mut steps = shape.steps_from(connection, &self.table).await?;
            if row.is_some() && self.is_ordered {
                steps.extend(shape.drops_from(connection, &self.table, &self.row_columns).await?);
            }

            // The tombstones of a TRUNCATE can have any earlier key, whose columns the table still has.
            let is_due = |step: &Step| row.is_some() || matches!(step, Step::AddColumn { .. });
            return Ok(Some(steps).filter(|steps| steps.iter().any(is_due)));
        }

        let Some(table) = tables.find(connection, &self.table, settings).await? else {
            return Ok(None);
        };
        let mut key = fields.iter().filter(|field| field.is_key);
        let is_primary = |it: &Field| {
            table.column(&it.name).is_some_and(|it| table.primary_key.contains(&it.name))
        };
        let has_key = key.clone().count() == table.primary_key.len() && key.all(is_primary);
        Ok((!has_key).then(Vec::new))
    }

    /// Makes the mapping for the schemas of a record, after creating the table or adding columns.
    pub(super) async fn map(
        &mut self,
        source: &SinkRecord,
        row: Option<&Struct>,
        tables: &mut Tables,
        connection: &mut Connection,
        settings: &Settings,
        context: &Context,
    ) -> Result<()> {
        let record = &source.record;
        let fields = fields(record, row, settings)?;
        for addition in self.additions.iter().filter(|it| it.is_contradicted(source, &fields)) {
            context.report_gap(outdated_default(source, &self.table, &addition.column));
        }
        if merges_keys(record, &fields, settings) {
            context.report_gap(partial_key(&self.table, settings.flavor.key_fields()));
        }

        let is_typed = |it: &&Field| {
            it.is_key
                && (it.schema.schema_type() != SchemaType::String || it.schema.name().is_some())
        };
        self.typed_key_fields.extend(fields.iter().filter(is_typed).map(|it| it.name.clone()));

        if let Some(table) = tables.find(connection, &self.table, settings).await?
            && settings.adds_columns
        {
            let added = fields.iter().filter(|it| !it.is_key && table.column(&it.name).is_none());
            self.additions.extend(added.map(|field| Addition {
                column: field.name.clone(),
                default: field.schema.default_value().cloned(),
                partition: source.partition.clone(),
                timestamp_ms: record.timestamp_ms,
            }));
        }

        let table = tables.provide(connection, &self.table, &fields, settings).await?;
        if table.columns.iter().any(|column| !self.definition.columns.contains_key(&column.name)) {
            self.refresh(connection, settings).await?;
        }

        if settings.owned.is_some() && row.is_some() {
            // A reverted migration brings an earlier schema back, which needs its steps again.
            self.mappings.retain(Mapping::is_for_deletes);
            self.row_columns = fields.iter().map(|it| it.name.clone()).collect();
        }

        let mapping = Mapping::new(record, row, fields, &table, &self.definition, settings)?;
        mapping.warn(record, context);
        self.mappings.truncate(MAX_SCHEMAS - 1);
        self.mappings.insert(0, mapping);
        Ok(())
    }

    /// The mapping that [`Self::map`] has just made.
    pub(super) fn newest_mapping(&self) -> &Mapping {
        &self.mappings[0]
    }

    /// Rereads the table definition. If it has changed, reconnects, because prepared statements
    /// keep their old parameter types.
    pub(super) async fn refresh(
        &mut self,
        connection: &mut Connection,
        settings: &Settings,
    ) -> Result<()> {
        let definition = Definition::read(connection, &self.table).await?;
        if definition != self.definition && self.exists() {
            info!(table = %self.table, "the target table's definition has changed");
            self.mappings.clear();
            *connection = Connection::open(&settings.database).await?;
        }
        self.definition = definition;
        Ok(())
    }
}

/// Whether records with different keys can write the same row. An insert would fail instead.
fn merges_keys(record: &Record, fields: &[Field], settings: &Settings) -> bool {
    let key_columns = fields.iter().filter(|field| field.is_key).count();
    settings.key_mode == KeyMode::RecordKey
        && settings.insert_mode != InsertMode::Insert
        && record.key.value.as_struct().is_some_and(|key| key.schema().fields().len() > key_columns)
}
