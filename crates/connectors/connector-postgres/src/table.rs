//! A table's key and value schemas, and the conversion of its rows.

use std::sync::Arc;

use headwater_change_events::changed_values::ChangedValues;
use headwater_change_events::fingerprints::representation;
use headwater_change_events::identities;
use headwater_change_events::{
    ColumnDescription, ColumnRules, KeyedRow, Mapper, column_names, envelope_schema,
};
use headwater_connect_data::{
    ConnectError, Result, Schema, SchemaAndValue, SchemaBuilder, Struct, Value,
};
use headwater_connector_api::Context;

use crate::catalog::{ColumnDefinition, TableDefinition, TableId};
use crate::listed_columns;
use crate::origins::{holds_whole_rows, warn_of_relatives};
use crate::settings::Settings;
use crate::source::SOURCE;
use crate::types::{Kind, Loss, Modes, PgType, default_value, length_and_scale};
use crate::wire::{Cell, identifier, literal};

/// Some of a row's values, as pairs of column index and text; `None` is NULL.
pub type ColumnValues = Vec<(usize, Option<String>)>;

/// A captured table with its Connect schemas. It is built once per table definition, because
/// converters cache by schema identity.
pub struct Table {
    pub id: TableId,
    pub topic: Arc<str>,
    /// The table's columns. A row has one cell for each.
    pub columns: Vec<ColumnDefinition>,
    /// The columns that identify a row in the database, which need not be those of the record's
    /// key.
    pub unique_columns: Vec<usize>,
    pub envelope: Schema,
    /// What follows FROM in a query of the table's rows. Those of a table that inherits from it are
    /// left out, because their changes arrive under that table's name.
    pub rows_sql: String,
    /// A condition that such a query needs unless it holds a lock on the table. If the table has an
    /// [identity](identities), the condition is false once another table has its name.
    pub identity_sql: String,
    key: Option<Projection>,
    value: Projection,
    /// The columns of the key and the value that have values which events would change.
    lossy: Vec<LossyColumn>,
    /// The nullable columns of the key, unless the user has chosen it.
    nullable_key: Vec<usize>,
    /// A generated column of the events that the stream lacks, so that no row has an event.
    unstreamed: Option<String>,
    changed: ChangedValues,
    /// Whether the table belongs to a source of SQL, whose user cannot change a setting.
    is_owned: bool,
}

struct LossyColumn {
    index: usize,
    loss: Loss,
    is_accepted: bool,
}

/// The columns that form a record's key or value struct.
struct Projection {
    schema: Schema,
    fields: Vec<Field>,
}

struct Field {
    column: usize,
    kind: Kind,
    mapper: Option<Mapper>,
    /// The value emitted for SQL NULL: null, or for a required field the column's default or its
    /// type's zero value.
    absent: Value,
    placeholder: Option<Value>,
}

/// Whether a row read from PostgreSQL has all of its table's columns or only those that the
/// connector needs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Columns {
    All,
    /// Rows have only the columns that change events need, because the database user may lack the
    /// privilege to select excluded columns.
    Needed,
}

/// Fails if another table has had this name when it got its grants. Returns [`Table::identity_sql`].
fn require_identity(id: &TableId, settings: &Settings, context: &Context) -> Result<String> {
    match settings.common.identity(id) {
        None => Ok("true".to_owned()),
        Some(oid) if oid == id.oid.to_string() => {
            Ok(format!("{}::regclass::oid = {oid}", literal(&id.quoted())))
        }
        Some(_) => Err(identities::replaced(id, context)),
    }
}

impl Table {
    pub fn new(
        definition: TableDefinition,
        which: Columns,
        settings: &Settings,
        context: &Context,
    ) -> Result<Self> {
        let identity_sql = require_identity(&definition.id, settings, context)?;
        warn_of_relatives(&definition, settings, context);
        let TableDefinition { id, mut columns, key, relatives, unstreamed, is_partitioned, .. } =
            definition;
        let names: Vec<_> = columns.iter().map(|column| column.name.as_str()).collect();
        let rules = ColumnRules::new(&settings.common, &id, &relatives.origins, &names);
        let is_included = |column: &ColumnDefinition| {
            rules.includes(&column.name)
                && (relatives.origins.is_empty() || !holds_whole_rows(&id, &column.name))
                && !listed_columns::is_gone(&id, column, settings)
        };

        let custom_key = settings.common.custom_key(&id, &names);
        let has_own_key = custom_key.is_none();
        let record_key = custom_key.unwrap_or_else(|| key.clone());
        if has_own_key {
            rules.require_visible_key(record_key.iter().map(String::as_str))?;
        }

        // The definition of a dropped table has no columns.
        if settings.common.is_owned && !columns.is_empty() {
            let included = columns.iter().filter(|column| is_included(column));
            let included = Vec::from_iter(included.map(|column| column.name.as_str()));
            settings.common.require_capturable(&id, &included, &record_key, context)?;

            let written =
                columns.iter().filter(|it| is_included(it) || record_key.contains(&it.name));
            listed_columns::require_same_columns(&id, &Vec::from_iter(written), settings, context)?;
        }

        if which == Columns::Needed {
            columns.retain(|column| {
                is_included(column)
                    || key.contains(&column.name)
                    || record_key.contains(&column.name)
            });
        }

        let indexes = |names: &[String]| -> Vec<usize> {
            names
                .iter()
                .filter_map(|name| columns.iter().position(|column| column.name == *name))
                .collect()
        };

        let topic = settings.topic(&id);
        let builder = Builder {
            id: &id,
            topic: &topic,
            columns: &columns,
            key: &record_key,
            rules: &rules,
            settings,
            context,
        };
        let included: Vec<_> =
            (0..columns.len()).filter(|index| is_included(&columns[*index])).collect();
        let key_fields = builder.project(&indexes(&record_key), false)?;
        let value = builder.project(&included, true)?;
        let written = (0..columns.len())
            .filter(|index| included.contains(index) || record_key.contains(&columns[*index].name));

        Ok(Self {
            envelope: envelope_schema(builder.schema_name("Envelope"), &value.schema, &SOURCE),
            nullable_key: Vec::from_iter(
                indexes(&key).into_iter().filter(|it| has_own_key && !columns[*it].is_required),
            ),
            unstreamed: unstreamed.into_iter().find(|name| rules.includes(name)),
            rows_sql: format!("{}{}", if is_partitioned { "" } else { "ONLY " }, id.quoted()),
            identity_sql,
            lossy: written.filter_map(|index| builder.lossy(index)).collect(),
            changed: ChangedValues::new(
                &id,
                !key_fields.fields.is_empty(),
                &settings.config.placeholder,
                &settings.common,
                context,
            ),
            key: Some(key_fields).filter(|key| !key.fields.is_empty()),
            value,
            unique_columns: indexes(&key),
            is_owned: settings.common.is_owned,
            topic: topic.into(),
            columns,
            id,
        })
    }

    pub fn column(&self, name: &str) -> Option<usize> {
        self.columns.iter().position(|column| column.name == name)
    }

    /// The quoted column names for a SELECT list or a row constructor.
    pub fn quoted_columns(&self, indexes: impl IntoIterator<Item = usize>) -> String {
        indexes
            .into_iter()
            .map(|index| identifier(&self.columns[index].name))
            .collect::<Vec<_>>()
            .join(", ")
    }

    /// How events represent a column's values; `None` if they leave it out.
    pub fn representation(&self, column: usize) -> Option<String> {
        [&self.value].into_iter().chain(&self.key).find_map(|Projection { schema, fields }| {
            let place = fields.iter().position(|field| field.column == column)?;
            Some(representation(&schema.fields()[place].schema))
        })
    }

    /// Whether a column's field of the record's value is optional and declares a default.
    pub fn has_optional_default(&self, column: usize) -> bool {
        let mut fields = self.value.fields.iter().zip(self.value.schema.fields());
        fields.any(|(field, declared)| {
            field.column == column
                && declared.schema.is_optional()
                && declared.schema.default_value().is_some()
        })
    }

    pub fn key_schema(&self) -> Option<&Schema> {
        self.key.as_ref().map(|key| &key.schema)
    }

    pub fn key_columns(&self) -> impl Iterator<Item = usize> {
        self.key.iter().flat_map(|key| &key.fields).map(|field| field.column)
    }

    /// Returns the indexes of the value columns that PostgreSQL omitted from this row as unchanged
    /// TOAST values. Each comes with whether its type can hold the unavailable-value marker.
    pub fn unchanged_columns(&self, row: &[Cell<'_>]) -> impl Iterator<Item = (usize, bool)> {
        let fields = self.value.fields.iter().filter(|field| row[field.column] == Cell::Unchanged);
        fields.map(|field| (field.column, field.placeholder.is_some()))
    }

    /// Like [`Self::convert`], but returns `None` for a row that stops only this table.
    pub fn convert_or_skip(&self, row: &[Cell<'_>]) -> Result<Option<KeyedRow>> {
        self.changed.or_skip(self.convert(row))
    }

    /// A row's key and value. The key is null for a table without one. Fails if an event would
    /// change one of the row's values, unless a setting accepts that.
    pub fn convert(&self, row: &[Cell<'_>]) -> Result<KeyedRow> {
        if let Some(name) = &self.unstreamed {
            return Err(self.changed.refuse(name, Loss::Unstreamed.description()));
        }

        for LossyColumn { index, loss, is_accepted } in &self.lossy {
            if row[*index].text().is_some_and(|text| loss.affects(text)) {
                let name = &self.columns[*index].name;
                if !is_accepted {
                    return Err(self.changed.refuse(name, loss.description()));
                }
                self.changed.accept(name, loss.description());
            }
        }

        for index in self.nullable_key.iter().filter(|index| row[**index] == Cell::Null) {
            self.changed.null_in_key(&self.columns[*index].name)?;
        }

        let (key, value) = self.keyed_row(row)?;
        let values = value.as_struct().map_or(&[][..], Struct::values);
        for (field, value) in self.value.fields.iter().zip(values) {
            if row[field.column] != Cell::Unchanged {
                self.changed.check_marker(&self.columns[field.column].name, value)?;
            }
        }
        Ok((key, value))
    }

    /// The key and the value of a row in which each column has this cell.
    pub fn uniform_row(&self, cell: Cell<'_>) -> Result<KeyedRow> {
        self.keyed_row(&vec![cell; self.columns.len()])
    }

    /// Reports a change that is skipped because its former row lacks a column of the record's key.
    pub fn skip_change_without_key(&self) -> Result<()> {
        let reason = ConnectError::data(format!(
            "The key of {} is not part of its replica identity, so a delete would have a wrong \
             key. Set REPLICA IDENTITY FULL.",
            self.id
        ));
        self.changed.or_skip::<()>(Err(reason)).map(drop)
    }

    fn keyed_row(&self, row: &[Cell<'_>]) -> Result<KeyedRow> {
        let key = self
            .key
            .as_ref()
            .map_or(Ok(SchemaAndValue::NULL), |key| self.project(key, row).map(Into::into))?;
        Ok((key, self.project(&self.value, row)?.into()))
    }

    fn project(&self, projection: &Projection, row: &[Cell<'_>]) -> Result<Struct> {
        let mut values = Vec::with_capacity(projection.fields.len());
        for (field, declared) in projection.fields.iter().zip(projection.schema.fields()) {
            let value = match (row[field.column], &field.placeholder) {
                (Cell::Unchanged, Some(placeholder)) => {
                    // Do not truncate or hash the placeholder for an unchanged TOAST value, because
                    // consumers must recognize it.
                    values.push(placeholder.clone());
                    continue;
                }
                (Cell::Null | Cell::Unchanged, _) => field.absent.clone(),
                (Cell::Text(text), _) => match field.kind.parse(text, &declared.schema) {
                    Some(value) => value,
                    None => self.unrepresentable(&self.columns[field.column])?,
                },
            };
            values.push(match &field.mapper {
                Some(mapper) => mapper.apply(value),
                None => value,
            });
        }
        Ok(Struct::from_values(projection.schema.clone(), values))
    }

    #[cold]
    fn unrepresentable(&self, column: &ColumnDefinition) -> Result<Value> {
        let advice = match (column.pg_type.name.as_str(), column.pg_type.array_delimiter) {
            ("numeric", Some(_)) => " Arrays must have one dimension, and no NaN or infinity.",
            (_, Some(_)) => " Arrays must have one dimension, and those of an enum no NULL.",
            ("numeric", _) if self.is_owned => " A NUMERIC field cannot hold NaN or infinity.",
            ("numeric", _) => " NaN and infinity need decimal.handling.mode=string or double.",
            ("timestamp", _) if !self.is_owned => " Choose a coarser time.precision.mode.",
            _ => "",
        };
        self.changed.unrepresentable(&column.name, advice)
    }
}

struct Builder<'a> {
    id: &'a TableId,
    topic: &'a str,
    columns: &'a [ColumnDefinition],
    key: &'a [String],
    rules: &'a ColumnRules<'a>,
    settings: &'a Settings,
    context: &'a Context,
}

impl Builder<'_> {
    fn schema_name(&self, suffix: &str) -> String {
        self.settings.common.events.schema_names.schema_name(&format!("{}.{suffix}", self.topic))
    }

    fn project(&self, indexes: &[usize], is_value: bool) -> Result<Projection> {
        let name = self.schema_name(if is_value { "Value" } else { "Key" });
        let mut structure = SchemaBuilder::structure().name(name).optional_if(is_value);
        let mut fields = Vec::new();
        for &index in indexes {
            let column = &self.columns[index];
            match Kind::of(&column.pg_type, &self.settings.modes) {
                Some(kind) => {
                    let (schema, field) = self.field(index, kind, is_value)?;
                    structure = structure
                        .field(self.settings.common.field_name(self.id, &column.name), schema);
                    fields.push(field);
                }
                None if self.settings.omits_unknown() => self.context.warn(format!(
                    "The column {}.{} is left out, because its type {} has no Connect schema.",
                    self.id, column.name, column.pg_type.declared_name
                )),
                None => {}
            }
        }

        let mut schema = structure.try_build().map_err(|error| error.context(self.id))?;
        if self.settings.common.is_owned {
            schema = column_names::with_repeated_records(schema);
        }
        Ok(Projection { schema, fields })
    }

    fn lossy(&self, index: usize) -> Option<LossyColumn> {
        let (pg_type, modes) = (&self.columns[index].pg_type, &self.settings.modes);
        let loss = match Kind::of(pg_type, modes) {
            Some(kind) => Loss::possible(&kind, pg_type)?,
            None if self.settings.omits_unknown() => return None,
            None if Kind::of(pg_type, &Modes { includes_unknown: true, ..*modes }).is_some() => {
                Loss::UnknownType
            }
            None => Loss::UnsupportedArray,
        };
        Some(LossyColumn { index, loss, is_accepted: self.settings.accepts(loss) })
    }

    fn field(&self, index: usize, kind: Kind, is_value: bool) -> Result<(Schema, Field)> {
        let mut column = self.columns[index].clone();
        column.comment = column.comment.filter(|_| self.settings.common.events.has_comments);
        if self.settings.common.events.has_optional_values && !self.key.contains(&column.name) {
            column.is_required = false;
        }

        // SQL compares a source's column by the base type of its domain, such as char(n) or citext.
        let PgType { declared_name, name, array_delimiter, .. } = &mut column.pg_type;
        let is_owned = self.settings.common.is_owned;
        if is_owned && array_delimiter.is_none() && !name.is_empty() {
            declared_name.clone_from(name);
        }

        let (length, scale) = length_and_scale(&column.pg_type);
        let description = ColumnDescription {
            name: &column.name,
            type_name: column.type_name(),
            length: Some(length),
            scale: Some(scale),
            comment: column.comment.as_deref(),
        };
        let mapper = self.rules.mapper(&description).filter(|_| is_value);

        let mut schema = mapper
            .iter()
            .fold(kind.schema(), |schema, mapper| mapper.annotate(schema, &description));
        if !column.is_required {
            schema = schema.optional();
        }
        // A view stops at the first record with another collation than it has been planned for.
        if let Some(collation) = column.collation.as_ref().filter(|_| is_owned && is_value) {
            schema = schema.parameter("headwater.column.collation", collation);
        }
        if let Some(comment) = &column.comment {
            schema = schema.doc(comment);
        }
        let default =
            column.default.as_ref().and_then(|text| default_value(text, &column.pg_type, &kind));
        let default = default.filter(|_| !self.settings.common.events.omits_defaults);
        let schema = schema.default_value(default.clone()).build();

        let (name, is_in_key) =
            (format!("{}.{}", self.id, column.name), self.key.contains(&column.name));
        let mapper = mapper.map_or(Ok(None), |it| it.for_schema(&schema, &name, is_in_key))?;

        let absent = if column.is_required {
            default.unwrap_or_else(|| kind.zero(&schema))
        } else {
            Value::Null
        };
        let placeholder = match &mapper {
            Some(Mapper::Mask(mask)) => Some(mask.clone()),
            _ => kind.placeholder(&self.settings.config.placeholder),
        };
        Ok((schema, Field { column: index, kind, mapper, absent, placeholder }))
    }
}
