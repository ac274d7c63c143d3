//! Maps the fields of a record to the columns of a table.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_change_events::list;
use headwater_connect_data::{
    ConnectError, ErrorKind, Record, Result, Schema, SchemaType, Struct, Value,
};
use headwater_connector_api::{Context, Partition, SinkRecord};
use headwater_database::{Cell, Column, ColumnType, Dialect, Table, TableName};

use super::catalog::{ColumnDefinition, Definition, Triggers};
use super::coercion::{is_coerced, is_coerced_text, is_uuid_text};
use super::event::is_change_event;
use super::settings::{InsertMode, KeyMode, Settings};
use super::types::{LogicalType, sql_type};
use super::values::{Encoder, Refusal};
use super::widening::{Capacity, Misfit};

const KAFKA_COLUMNS: [&str; 3] = ["__connect_topic", "__connect_partition", "__connect_offset"];

/// The part of a record that supplies a column's value.
#[derive(Clone, Copy)]
enum Origin {
    Topic,
    Partition,
    Offset,
    Key,
    KeyField(usize),
    RowField(usize),
}

/// A record field that needs a column in the target table.
pub(super) struct Field {
    pub name: String,
    pub schema: Schema,
    pub is_key: bool,
    origin: Origin,
}

/// The record's fields that map to table columns, primary key fields first. `row` is `None` for a
/// delete.
pub(super) fn fields(
    record: &Record,
    row: Option<&Struct>,
    settings: &Settings,
) -> Result<Vec<Field>> {
    let mut fields = key_fields(record, row, settings)?;
    let key_count = fields.len();

    for (index, field) in row.iter().flat_map(|row| row.schema().fields()).enumerate() {
        let name = settings.identifier(&field.name);
        if settings.includes(&record.topic, &field.name)
            && !fields[..key_count].iter().any(|key| key.name == name)
        {
            fields.push(Field {
                name,
                schema: field.schema.clone(),
                is_key: false,
                origin: Origin::RowField(index),
            });
        }
    }

    if fields.is_empty() {
        return Err(ConnectError::data("The record has no field to write."));
    }

    for (index, field) in fields.iter().enumerate() {
        settings
            .dialect()
            .check_identifier(&field.name)
            .map_err(|error| ConnectError::from_source(ErrorKind::Data, error))?;
        if fields[..index]
            .iter()
            .any(|other| settings.dialect().is_same_column(&other.name, &field.name))
        {
            return Err(ConnectError::data(format!(
                "Two fields of the record have the column name {:?}.",
                field.name
            )));
        }
    }

    Ok(fields)
}

fn key_fields(record: &Record, row: Option<&Struct>, settings: &Settings) -> Result<Vec<Field>> {
    let key = |name: &str, schema: Schema, origin| Field {
        name: settings.identifier(name),
        schema,
        is_key: true,
        origin,
    };
    let names = &settings.key_fields;
    let key_mode = settings.flavor.key_mode();
    let setting = settings.flavor.key_fields();

    let of_struct = |value: &Struct, origin: fn(usize) -> Origin| {
        let schema = value.schema();
        let field = |index: usize| {
            key(&schema.fields()[index].name, schema.fields()[index].schema.clone(), origin(index))
        };
        if names.is_empty() && !schema.fields().is_empty() {
            return Ok((0..schema.fields().len()).map(field).collect());
        }

        let named: Option<Vec<Field>> =
            names.iter().map(|name| schema.field_index(name).map(field)).collect();
        let missing = || {
            ConnectError::data(format!(
                "The record lacks a field of {setting}={}.",
                names.join(",")
            ))
        };
        named.filter(|fields| !fields.is_empty()).ok_or_else(missing)
    };

    match (settings.key_mode, &record.key.value, &record.key.schema, row) {
        (KeyMode::Kafka, ..) => {
            let parts = [
                (SchemaType::String, Origin::Topic),
                (SchemaType::Int32, Origin::Partition),
                (SchemaType::Int64, Origin::Offset),
            ];
            let name = |index: usize| names.get(index).map_or(KAFKA_COLUMNS[index], String::as_str);
            Ok(parts
                .into_iter()
                .enumerate()
                .map(|(index, (kind, origin))| key(name(index), Schema::required(kind), origin))
                .collect())
        }
        (KeyMode::RecordKey, Value::Struct(value), ..) => of_struct(value, Origin::KeyField),
        (KeyMode::RecordKey, Value::Null, ..) | (KeyMode::RecordKey, _, None, _) => {
            Err(ConnectError::data(format!(
                "With {key_mode}=record_key, a record needs a key with a schema."
            )))
        }
        (KeyMode::RecordKey, _, Some(schema), _) => match &names[..] {
            [name] => Ok(vec![key(name, schema.clone(), Origin::Key)]),
            _ => Err(ConnectError::data(format!(
                "The key is not a struct, so {setting} must name one column for it."
            ))),
        },
        (KeyMode::RecordValue, _, _, Some(row)) => of_struct(row, Origin::RowField),
        (KeyMode::None | KeyMode::RecordValue, ..) => Ok(Vec::new()),
    }
}

/// The target table and columns of a generated SQL statement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Layout {
    pub table: TableName,
    /// The column names, with the primary key's first.
    pub columns: Vec<String>,
    pub key_count: usize,
    /// The number of leading key columns that the database generates. They identify the row, but
    /// cannot be inserted.
    pub generated_count: usize,
    /// The number of trailing columns that can be inserted but not updated.
    pub insert_only_count: usize,
    pub triggers: Triggers,
    /// Whether to UPDATE each row, and INSERT it if it is missing, instead of using a native
    /// upsert. A native upsert fails even for an existing row if a NOT NULL column is omitted, and
    /// in MySQL it overwrites any other row that matches in a unique index.
    pub avoids_upsert: bool,
    /// Whether columns are left out because the record has only markers for their values.
    pub is_partial: bool,
    /// Whether the key of these change events has other columns than the table's primary key.
    pub has_other_key: bool,
    /// A bit for each key column whose collation can take two keys of the source for one. The
    /// statements fail rather than overwrite the row of such another key.
    pub guarded_keys: u64,
}

impl Layout {
    /// The items of the [guarded](Self::guarded_keys) columns among those of the `key`.
    pub(super) fn guarded<'a, T>(&self, key: &'a [T]) -> impl Iterator<Item = &'a T> {
        key.iter()
            .zip(0..u64::BITS)
            .filter(|(_, bit)| self.guarded_keys >> bit & 1 == 1)
            .map(|(it, _)| it)
    }

    pub(super) fn new(table: TableName, columns: Vec<String>, key_count: usize) -> Self {
        Self {
            table,
            columns,
            key_count,
            generated_count: 0,
            insert_only_count: 0,
            triggers: Triggers::None,
            avoids_upsert: false,
            is_partial: false,
            has_other_key: false,
            guarded_keys: 0,
        }
    }

    /// The per-column items of the columns that an INSERT sets.
    pub(super) fn inserted<'a, T>(&self, items: &'a [T]) -> &'a [T] {
        &items[self.generated_count..]
    }

    /// Splits per-column items into those of the key columns and those of the columns that an
    /// UPDATE sets.
    pub(super) fn key_and_updated<'a, T>(&self, items: &'a [T]) -> (&'a [T], &'a [T]) {
        items[..items.len() - self.insert_only_count].split_at(self.key_count)
    }

    /// Whether an upsert can conflict only on the key columns. That requires a unique index on
    /// exactly those columns, and no other unique index on a column that the sink writes or on an
    /// expression (an empty column name).
    fn conflicts_only_by_key(&self, unique_indexes: &[Vec<String>]) -> bool {
        let key = &self.columns[..self.key_count];
        let is_key = |index: &Vec<String>| {
            index.len() == key.len() && index.iter().all(|column| key.contains(column))
        };
        let is_written = |column: &String| column.is_empty() || self.columns.contains(column);
        unique_indexes.iter().any(is_key)
            && unique_indexes.iter().all(|index| is_key(index) || !index.iter().any(is_written))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Operation {
    Write,
    Delete,
    Truncate,
}

/// A sink record mapped to a table row change: the operation and the column values to write.
#[derive(Clone, Debug)]
pub(super) struct Change {
    /// The record's index in the batch that was passed to the sink's `put`.
    pub index: usize,
    /// The partition and offset from which the record was consumed.
    pub partition: Partition,
    pub offset: i64,
    pub operation: Operation,
    pub layout: Arc<Layout>,
    /// The value of each column to write.
    pub cells: Vec<Cell>,
    /// The columns of an owned table that get NULL because they cannot store their values.
    pub nulled: Vec<(String, Refusal)>,
    /// Whether the change's key is the table's primary key in canonical form. Two changes with this
    /// flag and different keys always affect different rows.
    pub has_exact_key: bool,
    /// Whether the record [is a change event](is_change_event).
    pub is_change_event: bool,
}

impl Change {
    pub(super) fn truncate(index: usize, source: &SinkRecord, table: TableName) -> Self {
        let layout = Arc::new(Layout::new(table, Vec::new(), 0));
        Self {
            index,
            partition: source.partition.clone(),
            offset: source.offset,
            operation: Operation::Truncate,
            layout,
            cells: Vec::new(),
            nulled: Vec::new(),
            has_exact_key: false,
            is_change_event: true,
        }
    }

    pub(super) fn key(&self) -> &[Cell] {
        &self.cells[..self.layout.key_count]
    }
}

/// Maps one record field to the table column that stores it.
struct Binding {
    field: Field,
    meaning: LogicalType,
    column: Column,
    definition: ColumnDefinition,
}

impl Binding {
    /// Whether this is a key column whose collation takes different keys of the source for one. A
    /// MySQL source usually has the same collation as its copy.
    fn merges_keys(&self, record: &Record) -> bool {
        let connector = record.value.value.get("source").and_then(|it| it.get("connector"));
        self.field.is_key
            && self.meaning == LogicalType::Plain
            && self.definition.merges_texts
            && connector.and_then(Value::as_str) == Some("postgresql")
    }

    fn capacity(&self, dialect: Dialect) -> Capacity<'_> {
        Capacity {
            dialect,
            column_type: self.column.column_type,
            type_name: &self.definition.type_name,
            fraction_digits: self.definition.fraction_digits,
            element_type: self.definition.element_type,
        }
    }

    fn is_insert_only(&self) -> bool {
        self.definition.is_insert_only && !self.field.is_key
    }

    /// Whether this key value is in canonical form, so that two different such values always
    /// identify different rows. See [`Change::has_exact_key`].
    fn is_exact(&self, cell: &Cell) -> bool {
        match (cell, self.column.column_type) {
            (Cell::Integer(_), ColumnType::Integer(_)) => true,
            (Cell::Text(text), _) if self.definition.type_name == "uuid" => {
                text.split('-').map(str::len).eq([8, 4, 4, 4, 12])
                    && !text.contains(char::is_uppercase)
            }
            (Cell::Text(text), ColumnType::Text) => {
                self.definition.compares_bytes && !text.ends_with(' ')
            }
            _ => false,
        }
    }
}

/// How records of one key schema and one row schema are written to one table.
pub(super) struct Mapping {
    key_schema: Option<Schema>,
    row_schema: Option<Schema>,
    columns: Vec<Binding>,
    uses_primary_key: bool,
    /// The NOT NULL columns that schema evolution may relax, because the records lack their fields
    /// or declare them optional.
    relaxable: Vec<String>,
    /// Whether schema evolution may widen columns. Only a change event shows that the source's
    /// column is wider: the table's owner may want the values of other records rounded.
    may_widen: bool,
    layout: Arc<Layout>,
}

impl Mapping {
    /// Maps record fields to columns. The table must have a column for each field.
    pub(super) fn new(
        record: &Record,
        row: Option<&Struct>,
        fields: Vec<Field>,
        table: &Table,
        definition: &Definition,
        settings: &Settings,
    ) -> Result<Self> {
        let mut columns: Vec<Binding> = Vec::new();
        for field in fields {
            let column =
                table.column(&field.name).expect("missing columns were added or refused").clone();
            if columns.iter().any(|other| other.column.name == column.name) {
                return Err(ConnectError::data(format!(
                    "Two fields of the record match the column {:?}.",
                    column.name
                )));
            }

            if field.is_key || !column.is_generated {
                let meaning = LogicalType::of(&field.schema);
                let definition = definition.columns.get(&column.name).cloned().unwrap_or_default();
                columns.push(Binding { field, meaning, column, definition });
            }
        }

        if row.is_some() && columns.iter().all(|it| it.column.is_generated) {
            return Err(ConnectError::data("The record has only fields for generated columns."));
        }

        columns.sort_by_key(|it| (!it.column.is_generated, it.is_insert_only()));
        let names = columns.iter().map(|it| it.column.name.clone()).collect();
        let mut layout = Layout::new(
            table.name.clone(),
            names,
            columns.iter().filter(|it| it.field.is_key).count(),
        );
        layout.generated_count = columns.iter().filter(|it| it.column.is_generated).count();
        layout.insert_only_count = columns.iter().filter(|it| it.is_insert_only()).count();
        layout.triggers = definition.triggers;
        layout.avoids_upsert = settings.dialect() == Dialect::MySql
            && !layout.conflicts_only_by_key(&definition.unique_indexes);

        let key = &layout.columns[..layout.key_count];
        let uses_primary_key = key.len() == table.primary_key.len()
            && key.iter().all(|name| table.primary_key.contains(name));
        layout.has_other_key = !uses_primary_key && !key.is_empty() && is_change_event(record);

        if !settings.accepts_changed_values && settings.owned.is_none() {
            let merging = columns.iter().zip(0..u64::BITS).filter(|(it, _)| it.merges_keys(record));
            layout.guarded_keys = merging.map(|(_, bit)| 1 << bit).sum();
        }

        Ok(Self {
            key_schema: key_schema(record, settings).cloned(),
            row_schema: row.map(Struct::schema).cloned(),
            relaxable: match row.is_some() && settings.adds_columns {
                true => relaxable_columns(record, &columns, &layout, table, definition, settings),
                false => Vec::new(),
            },
            may_widen: settings.adds_columns && is_change_event(record),
            columns,
            uses_primary_key,
            layout: Arc::new(layout),
        })
    }

    /// Warns of key columns whose collation takes different keys of the source for one, if that is
    /// accepted.
    pub(super) fn warn(&self, record: &Record, context: &Context) {
        let merging = self.columns.iter().filter(|it| it.merges_keys(record));
        let names = merging.map(|it| format!("{}.{}", self.layout.table, it.column.name));
        let names = Vec::from_iter(names);
        if !names.is_empty() && self.layout.guarded_keys == 0 {
            context.warn(format!(
                "Rows overwrite each other if their keys differ only in case, accents or trailing \
                 spaces, unless these columns get the collation utf8mb4_0900_bin or \
                 utf8mb4_nopad_bin: {}.",
                list(&names)
            ));
        }
    }

    /// The columns whose NOT NULL constraints schema evolution must remove before `change` can be
    /// written.
    pub(super) fn columns_to_relax(&self, change: &Change) -> Vec<String> {
        let needs_null =
            |name: &&String| match change.layout.columns.iter().position(|it| it == *name) {
                Some(index) => change.cells[index] == Cell::Null,
                None => !self.layout.columns.contains(name),
            };
        self.relaxable.iter().filter(needs_null).cloned().collect()
    }

    /// The columns that `change` writes, with their values.
    fn written<'a>(&'a self, change: &'a Change) -> impl Iterator<Item = (&'a Binding, &'a Cell)> {
        let layout = &change.layout;
        let is_written =
            |it: &&Binding| !layout.is_partial || layout.columns.contains(&it.column.name);
        self.columns.iter().filter(is_written).zip(&change.cells)
    }

    /// The columns that cannot hold their values of `change`.
    fn misfits<'a>(
        &'a self,
        change: &'a Change,
        dialect: Dialect,
    ) -> impl Iterator<Item = (&'a Binding, Misfit)> {
        let cells = self.written(change);
        cells.filter_map(move |(it, cell)| Some((it, it.capacity(dialect).misfit(cell)?)))
    }

    /// The key column of integers or UUIDs that schema evolution must turn into text for this record.
    ///
    /// A user may have chosen that type for a text key. So a field that is not among `typed_fields`,
    /// which have had another type than text, counts only if its value would stop the task.
    pub(super) fn key_needing_text(
        &self,
        record: &Record,
        typed_fields: &BTreeSet<String>,
        is_tolerant: bool,
        dialect: Dialect,
    ) -> Option<&str> {
        let key = record.key.value.as_struct().filter(|_| self.may_widen)?;
        let columns = &self.columns[..self.layout.key_count];
        let needs_text = |it: &&Binding| {
            let Origin::KeyField(index) = it.field.origin else { return false };
            let Value::String(text) = &key.values()[index] else { return false };
            let (is_refused, is_changed) = match it.column.column_type {
                column @ ColumnType::Integer(_) => {
                    // SQLite refuses text only as a row id.
                    let is_strict = dialect != Dialect::Sqlite
                        || columns.len() == 1 && it.definition.declared_type() == "INTEGER";
                    let is_number = text.trim().parse().is_ok_and(f64::is_finite);
                    let misfit = it.capacity(dialect).misfit(&Cell::from(&**text));
                    (
                        is_strict && !is_number || misfit == Some(Misfit::Rejected),
                        misfit.is_some() || is_coerced_text(text, column, dialect),
                    )
                }
                _ => (it.definition.type_name == "uuid" && !is_uuid_text(text), false),
            };

            is_refused && !is_tolerant
                || (is_refused || is_changed) && typed_fields.contains(&it.field.name)
        };
        columns.iter().find(needs_text).map(|it| it.column.name.as_str())
    }

    /// The columns that schema evolution must widen before `change` is written, with their types.
    pub(super) fn columns_to_widen(
        &self,
        change: &Change,
        dialect: Dialect,
    ) -> Vec<(String, String)> {
        if !self.may_widen {
            return Vec::new();
        }

        let widen = |(it, _): (&Binding, Misfit)| {
            Some((it.column.name.clone(), it.capacity(dialect).wider_type(&it.field.schema)?))
        };
        self.misfits(change, dialect).filter_map(widen).collect()
    }

    /// The columns in which the database stores another value than `change` has.
    pub(super) fn rounded_columns(&self, change: &Change, dialect: Dialect) -> Vec<String> {
        let rounded = self.misfits(change, dialect).filter(|(_, it)| *it == Misfit::Rounded);
        rounded.map(|(it, _)| it.column.name.clone()).collect()
    }

    /// The columns that store a value of a change event as another kind of value, each with the
    /// type that its field needs. The table's owner may want that for other records.
    pub(super) fn coerced_columns(
        &self,
        change: &Change,
        dialect: Dialect,
    ) -> Vec<(String, String)> {
        let is_changed = |(it, cell): &(&Binding, &Cell)| {
            change.is_change_event
                && is_coerced(cell, (&it.field.schema, it.meaning), it.column.column_type, dialect)
        };
        let with_type = |(Binding { field, column, .. }, _): (&Binding, &Cell)| {
            (column.name.clone(), sql_type(&field.schema, field.is_key, dialect))
        };
        self.written(change).filter(is_changed).map(with_type).collect()
    }

    /// Whether [`Self::change`] writes a field's default in place of a null of `row`.
    pub(super) fn replaces_null(&self, row: &Struct, settings: &Settings) -> bool {
        let is_replaced = |Binding { field, .. }: &Binding| {
            settings.defaults.replacement(&field.schema).is_some()
                && matches!(field.origin, Origin::RowField(at) if row.values()[at].is_null())
        };
        self.columns.iter().any(is_replaced)
    }

    pub(super) fn layout(&self) -> &Layout {
        &self.layout
    }

    pub(super) fn fits(&self, record: &Record, row: Option<&Struct>, settings: &Settings) -> bool {
        self.row_schema.as_ref() == row.map(Struct::schema)
            && self.key_schema.as_ref() == key_schema(record, settings)
    }

    pub(super) fn is_for_deletes(&self) -> bool {
        self.row_schema.is_none()
    }

    /// Converts a sink record to a table row change. The record must [fit](Self::fits) this
    /// mapping.
    pub(super) fn change(
        &self,
        index: usize,
        source: &SinkRecord,
        row: Option<&Struct>,
        settings: &Settings,
    ) -> Result<Change> {
        let mut cells = Vec::with_capacity(self.columns.len());
        let mut omitted = Vec::new();
        let mut nulled = Vec::new();

        for Binding { field, meaning, column, definition } in &self.columns {
            let encoder = Encoder {
                dialect: settings.dialect(),
                time_zone: &settings.time_zone,
                type_name: &definition.type_name,
            };
            let coordinate;
            let value = match (field.origin, &source.record.key.value, row) {
                (Origin::RowField(at), _, Some(row))
                | (Origin::KeyField(at), Value::Struct(row), _) => &row.values()[at],
                (Origin::Key, key, _) => key,
                (origin, ..) => {
                    coordinate = kafka_coordinate(origin, source);
                    &coordinate
                }
            };
            let defaults =
                if field.is_key { settings.defaults.or_always() } else { settings.defaults };
            let value = defaults.resolve(value, &field.schema);

            let refused = |why: &str| {
                ConnectError::data(format!(
                    "Cannot write the column {:?} of {}: {why}.",
                    column.name, self.layout.table
                ))
            };
            if field.is_key && value.is_null() {
                return Err(refused("a primary key cannot be null"));
            }
            if !field.is_key
                && self.layout.key_count > 0
                && !definition.is_insert_only
                && settings.unavailable_value.matches(value)
            {
                omitted.push(column);
                continue;
            }

            let cell = encoder.cell(value, &field.schema, *meaning, column.column_type);
            if settings.owned.is_none() || field.is_key {
                cells.push(cell.map_err(refused)?);
                continue;
            }

            // The user of a sink of SQL cannot skip a record, but can accept NULL in its place.
            let cell = cell.and_then(|it| encoder.check_range(it, *meaning, column.column_type));
            cells.push(cell.unwrap_or_else(|reason| {
                nulled.push((column.name.clone(), reason));
                Cell::Null
            }));
        }

        let operation = if row.is_some() { Operation::Write } else { Operation::Delete };
        let mut key = self.columns.iter().zip(&cells).take(self.layout.key_count);
        let has_exact_key =
            self.uses_primary_key && key.all(|(binding, cell)| binding.is_exact(cell));
        Ok(Change {
            index,
            partition: source.partition.clone(),
            offset: source.offset,
            operation,
            layout: self.layout_without(&omitted),
            cells,
            nulled,
            has_exact_key,
            is_change_event: is_change_event(&source.record),
        })
    }

    fn layout_without(&self, omitted: &[&Column]) -> Arc<Layout> {
        if omitted.is_empty() {
            return Arc::clone(&self.layout);
        }
        let kept = self
            .layout
            .columns
            .iter()
            .filter(|name| !omitted.iter().any(|column| column.name == **name));
        Arc::new(Layout {
            table: self.layout.table.clone(),
            columns: kept.cloned().collect(),
            avoids_upsert: self.layout.avoids_upsert
                || omitted.iter().any(|column| !column.is_nullable),
            is_partial: true,
            ..*self.layout
        })
    }
}

/// Finds the NOT NULL columns that the source has dropped or relaxed. Only a change event shows
/// that a column was relaxed: the optional field of another record may be one that the table's
/// owner wants to reject.
fn relaxable_columns(
    record: &Record,
    bindings: &[Binding],
    layout: &Layout,
    table: &Table,
    definition: &Definition,
    settings: &Settings,
) -> Vec<String> {
    // A trigger that runs before the row is written may supply the value.
    if definition.triggers == Triggers::Immediate && settings.dialect() == Dialect::Postgres {
        return Vec::new();
    }

    let is_mirrored = is_change_event(record);
    let inserts =
        settings.insert_mode != InsertMode::Update && (is_mirrored || !layout.avoids_upsert);
    let is_relaxable = |column: &&Column| {
        let has_default = definition.columns.get(&column.name).is_some_and(|it| it.has_default);
        match bindings.iter().find(|it| it.column.name == column.name) {
            Some(Binding { field, .. }) => {
                is_mirrored && !field.is_key && field.schema.is_optional()
            }
            None => inserts && !has_default && !column.is_generated,
        }
    };

    let required = table.columns.iter().filter(|column| !column.is_nullable);
    required
        .filter(|column| !table.primary_key.contains(&column.name))
        .filter(is_relaxable)
        .map(|column| column.name.clone())
        .collect()
}

fn key_schema<'a>(record: &'a Record, settings: &Settings) -> Option<&'a Schema> {
    let own = record.key.value.as_struct().map(Struct::schema);
    own.or(record.key.schema.as_ref()).filter(|_| settings.key_mode == KeyMode::RecordKey)
}

/// The record's topic, partition or offset, as `origin` selects. Null for other origins, such as a
/// field of a null key.
fn kafka_coordinate(origin: Origin, source: &SinkRecord) -> Value {
    match origin {
        Origin::Topic => Value::String(Arc::clone(&source.partition.topic)),
        Origin::Partition => source.partition.index.into(),
        Origin::Offset => source.offset.into(),
        Origin::Key | Origin::KeyField(_) | Origin::RowField(_) => Value::Null,
    }
}
