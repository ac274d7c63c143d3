//! A table's key and value schemas, and the conversion of its rows.

use std::sync::Arc;

use headwater_change_events::changed_values::ChangedValues;
use headwater_change_events::fingerprints::{key_fingerprint, representation};
use headwater_change_events::{
    Change, ColumnDescription, ColumnRules, KeyedRow, Mapper, UnavailableValue, column_names,
    envelope_schema,
};
use headwater_connect_data::{
    Record, Result, Schema, SchemaAndValue, SchemaBuilder, Struct, Value,
};
use headwater_connector_api::Context;
use headwater_connector_api::gaps::{Gap, GapSubject, kinds};
use headwater_connector_api::tables::UNREPRESENTABLE_VALUES;

use crate::events::{Events, Source};
use crate::identity;
use crate::listed_columns;
use crate::schema::{Column, Definition, TableId};
use crate::session::Session;
use crate::shadow;
use crate::types::{Cell, Kind, Loss};

/// A captured table with its Connect schemas. It is built once per table definition, because
/// converters cache by schema identity.
pub struct Table {
    pub id: TableId,
    pub topic: Arc<str>,
    /// The table's definition. A row has one cell for each column in it.
    pub definition: Arc<Definition>,
    pub envelope: Schema,
    key: Option<Projection>,
    value: Projection,
    /// The columns of the key that the value lacks.
    only_in_key: Vec<usize>,
    /// The included columns for whose types events have no field, unless a setting accepts that.
    unknown: Vec<usize>,
    /// Selects the key columns of the table's own definition, ignoring any `message.key.columns`
    /// override.
    identity: Projection,
    /// The nullable columns of the key, unless the user has chosen it.
    nullable_key: Vec<usize>,
    changed: ChangedValues,
    /// The losses that a setting accepts.
    accepted: Vec<Loss>,
    /// Whether a setting excludes or masks one of the table's columns.
    hides_columns: bool,
    context: Context,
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
    /// The value that change events carry when the column is NULL or a MySQL zero date: null,
    /// except that a required column gets its default or, for dates, the epoch.
    absent: Value,
}

impl Table {
    pub fn new(id: TableId, definition: Arc<Definition>, session: &Session) -> Result<Self> {
        let Session { settings, context, .. } = session;
        let common = &settings.common;

        let names: Vec<_> = definition.columns.iter().map(|column| column.name.as_str()).collect();
        let custom_key = common.custom_key(&id, &names);
        let has_own_key = custom_key.is_none();
        let key = custom_key.unwrap_or_else(|| definition.key.clone());
        let key: Vec<_> = key.iter().filter_map(|name| definition.position(name)).collect();
        let rules = ColumnRules::new(common, &id, &shadow::originals(&id), &names);
        let mut included = Vec::from_iter((0..names.len()).filter(|it| rules.includes(names[*it])));
        if common.restricts_columns() && shadow::has_shortened_name(&id) {
            included.retain(|index| key.contains(index));
            session.context.warn(format!(
                "Events of {id} have only its key. It appears to be a shadow table, and its name \
                 does not show whose masks and column lists apply."
            ));
        }

        // The event of a TRUNCATE can have a definition without columns.
        if common.is_owned && !names.is_empty() {
            let columns = Vec::from_iter(included.iter().map(|index| names[*index]));
            let key = Vec::from_iter(key.iter().map(|index| names[*index].to_owned()));
            common.require_capturable(&id, &columns, &key, &session.context)?;
            identity::require_same(&id, &definition, session)?;
            listed_columns::require_confirmed(&id, &definition, session)?;
        }

        if has_own_key {
            rules.require_visible_key(key.iter().map(|index| names[*index]))?;
        }
        let hides_columns = names.iter().any(|name| rules.hides(name) || !rules.includes(name));
        if hides_columns && session.settings.config.includes_queries {
            session.context.warn(format!(
                "Events of {id} have no source.query, because a statement can contain the values \
                 of its excluded or masked columns."
            ));
        }

        let topic = common.topic(&[&common.prefix, &id.database, &id.name]);
        let builder = Builder {
            id: &id,
            topic: &topic,
            columns: &definition.columns,
            key: &key,
            rules: &rules,
            session,
        };
        let is_unknown = |index: &usize| {
            !common.accepts_failures()
                && Kind::of(&definition.columns[*index], &settings.modes).is_none()
        };
        let unknown = included.iter().chain(&key).copied().filter(is_unknown).collect();
        let only_in_key = key.iter().copied().filter(|it| !included.contains(it)).collect();
        let (key, value) = (builder.project(&key, false)?, builder.project(&included, true)?);
        let identity: Vec<_> =
            definition.key.iter().filter_map(|name| definition.position(name)).collect();

        Ok(Self {
            identity: builder.project(&identity, false)?,
            envelope: envelope_schema(
                builder.schema_name("Envelope"),
                &value.schema,
                &session.events.source_schema,
            ),
            changed: ChangedValues::new(
                &id,
                !key.fields.is_empty(),
                &UnavailableValue::default(),
                common,
                context,
            ),
            nullable_key: Vec::from_iter(
                identity
                    .into_iter()
                    .filter(|index| has_own_key && !definition.columns[*index].is_required),
            ),
            accepted: settings.accepted_losses(),
            key: Some(key).filter(|key| !key.fields.is_empty()),
            value,
            only_in_key,
            unknown,
            hides_columns,
            context: session.context.clone(),
            topic: topic.into(),
            definition,
            id,
        })
    }

    /// Whether the conversion of a row needs this column.
    pub fn uses(&self, column: usize) -> bool {
        let mut fields = self.key.iter().chain([&self.value]).flat_map(|it| &it.fields);
        fields.any(|field| field.column == column) || self.unknown.contains(&column)
    }

    /// How events represent a column's values; `None` if they leave it out.
    pub fn representation(&self, column: usize) -> Option<String> {
        [&self.value].into_iter().chain(&self.key).find_map(|Projection { schema, fields }| {
            let place = fields.iter().position(|field| field.column == column)?;
            Some(representation(&schema.fields()[place].schema))
        })
    }

    pub fn key_fingerprint(&self) -> String {
        key_fingerprint(self.key.as_ref().map(|key| &key.schema))
    }

    /// A text that identifies a row. It is the same whether the row comes from a query or from the
    /// binlog.
    pub fn identity(&self, row: &[Cell<'_>]) -> Result<String> {
        Ok(format!("{:?}", self.project(&self.identity, row)?.values()))
    }

    /// Like [`Self::convert`], but returns `None` for a row that stops only this table.
    pub fn convert_or_skip(&self, row: &[Cell<'_>]) -> Result<Option<KeyedRow>> {
        self.changed.or_skip(self.convert(row))
    }

    /// Fails if an event would change one of the row's values, unless a setting accepts that.
    pub fn convert(&self, row: &[Cell<'_>]) -> Result<KeyedRow> {
        if let Some(index) = self.unknown.iter().find(|index| row[**index] != Cell::Null) {
            let name = &self.definition.columns[*index].name;
            return Err(self.changed.refuse(name, Loss::UnknownType.description()));
        }

        let is_only_in_key = |field: &&Field| self.only_in_key.contains(&field.column);
        let key_fields = self.key.iter().flat_map(|key| &key.fields).filter(is_only_in_key);
        for field in self.value.fields.iter().chain(key_fields) {
            if let Some(loss) = field.kind.loss(&row[field.column]) {
                self.handle_loss(field, loss)?;
            }
        }

        for index in self.nullable_key.iter().filter(|index| row[**index] == Cell::Null) {
            self.changed.null_in_key(&self.definition.columns[*index].name)?;
        }

        let (key, value) = self.keyed_row(row)?;
        let values = value.as_struct().map_or(&[][..], Struct::values);
        for (field, value) in self.value.fields.iter().zip(values) {
            self.changed.check_marker(&self.definition.columns[field.column].name, value)?;
        }
        Ok((key, value))
    }

    /// The key and the value of a row that has only NULL.
    pub fn null_row(&self) -> Result<KeyedRow> {
        self.keyed_row(&vec![Cell::Null; self.definition.columns.len()])
    }

    fn keyed_row(&self, row: &[Cell<'_>]) -> Result<KeyedRow> {
        let key = self
            .key
            .as_ref()
            .map_or(Ok(SchemaAndValue::NULL), |key| self.project(key, row).map(Into::into))?;
        Ok((key, self.project(&self.value, row)?.into()))
    }

    /// The gap has no position, so an operator who accepts the replacement acknowledges it once.
    #[cold]
    fn report_zero_date(&self, field: &Field) {
        self.context.add_to_gauge("zero_dates", 1);
        // A verification reads this gauge, and then does not claim to have compared everything.
        self.context.add_to_gauge(UNREPRESENTABLE_VALUES, 1);

        let column = format!("{}.{}", self.id, self.definition.columns[field.column].name);
        let replacement = if field.absent.is_null() { "null" } else { "its default or 1970-01-01" };
        let cause = format!(
            "The column {column} has dates with a zero month or day, for which events have \
             {replacement}. The gauge zero_dates counts them."
        );
        let gap = Gap::new(GapSubject::Resource(column), kinds::ZERO_DATES, cause);
        self.context.report_gap(gap.with_remedy(Loss::ZeroDate.description().remedy));
    }

    #[cold]
    fn handle_loss(&self, field: &Field, loss: Loss) -> Result<()> {
        let name = &self.definition.columns[field.column].name;
        match loss {
            _ if !self.accepted.contains(&loss) => {
                return Err(self.changed.refuse(name, loss.description()));
            }
            Loss::ZeroDate => self.report_zero_date(field),
            _ => self.changed.accept(name, loss.description()),
        }
        Ok(())
    }

    /// The replacement of a value that has no Connect value, if a setting allows one.
    #[cold]
    fn handle_failure(&self, field: &Field, cell: &Cell<'_>) -> Result<Value> {
        if let Some(text) = field.kind.replaced_text(cell) {
            return self.handle_loss(field, Loss::InvalidText).map(|()| text);
        }

        let advice = match field.kind {
            Kind::Time(_) | Kind::DateTime { .. } => {
                " Use time.precision.mode=adaptive_time_microseconds."
            }
            Kind::Text(_) => " Its character set is not supported. Convert the column to utf8mb4.",
            _ => "",
        };
        self.changed.unrepresentable(&self.definition.columns[field.column].name, advice)
    }

    fn project(&self, projection: &Projection, row: &[Cell<'_>]) -> Result<Struct> {
        let mut values = Vec::with_capacity(projection.fields.len());
        for (field, declared) in projection.fields.iter().zip(projection.schema.fields()) {
            let value = match field.kind.value(&row[field.column], &declared.schema) {
                Some(Value::Null) => field.absent.clone(),
                Some(value) => value,
                None => self.handle_failure(field, &row[field.column])?,
            };
            values.push(match &field.mapper {
                Some(mapper) => mapper.apply(value),
                None => value,
            });
        }
        Ok(Struct::from_values(projection.schema.clone(), values))
    }

    /// Appends the change event for a row change to `records`. A delete event is followed by a
    /// tombstone, if tombstones are enabled.
    pub fn push_event(
        &self,
        events: &Events,
        change: Change,
        source: &Source,
        transaction: Value,
        records: &mut Vec<Record>,
    ) {
        let operation = change.operation;
        let without_query = (self.hides_columns && !source.query.is_null())
            .then(|| Source { query: Value::Null, ..source.clone() });
        let source = without_query.as_ref().unwrap_or(source);
        let source = events.source(source, &self.id.database, self.id.name.clone().into());
        let record =
            events.envelopes.change(&self.topic, &self.envelope, change, source, transaction);
        events.envelopes.push(record, operation, records);
    }
}

struct Builder<'a> {
    id: &'a TableId,
    topic: &'a str,
    columns: &'a [Column],
    key: &'a [usize],
    rules: &'a ColumnRules<'a>,
    session: &'a Session,
}

impl Builder<'_> {
    fn schema_name(&self, suffix: &str) -> String {
        self.session
            .settings
            .common
            .events
            .schema_names
            .schema_name(&format!("{}.{suffix}", self.topic))
    }

    fn project(&self, indexes: &[usize], is_value: bool) -> Result<Projection> {
        let (Session { settings, context, .. }, id) = (self.session, self.id);
        let name = self.schema_name(if is_value { "Value" } else { "Key" });
        let mut structure = SchemaBuilder::structure().name(name).optional_if(is_value);
        let mut fields = Vec::new();
        for &index in indexes {
            let column @ Column { name, type_name, .. } = &self.columns[index];
            let Some(kind) = Kind::of(column, &settings.modes) else {
                if settings.common.accepts_failures() {
                    context.warn(format!(
                        "The column {id}.{name} is left out, because its type {type_name} has no \
                         Connect schema."
                    ));
                }
                continue;
            };
            let (schema, field) = self.field(index, kind, is_value)?;
            structure = structure.field(settings.common.field_name(id, name), schema);
            fields.push(field);
        }

        let mut schema = structure.try_build().map_err(|error| error.context(id))?;
        if settings.common.is_owned {
            schema = column_names::with_repeated_records(schema);
        }
        Ok(Projection { schema, fields })
    }

    fn field(&self, index: usize, kind: Kind, is_value: bool) -> Result<(Schema, Field)> {
        let column = &self.columns[index];
        let common = &self.session.settings.common;
        let comment = column.comment.as_deref().filter(|_| common.events.has_comments);
        let Column { name, type_name, length, scale, .. } = column;
        let description =
            ColumnDescription { name, type_name, length: *length, scale: *scale, comment };
        let mapper = self.rules.mapper(&description).filter(|_| is_value);

        let schema = mapper
            .iter()
            .fold(kind.schema(), |schema, mapper| mapper.annotate(schema, &description));

        // A view stops at the first record with another collation than it has been planned for.
        let collation = column.collation_name().filter(|_| common.is_owned && is_value);
        let schema = collation.into_iter().fold(schema, |schema, name| {
            let name = self.session.server.resolved_collation(name);
            schema.parameter("headwater.column.collation", format!("mysql:{name}"))
        });

        let is_relaxed =
            is_value && common.events.has_optional_values && !self.key.contains(&index);
        let is_required = column.is_required && !is_relaxed;
        let schema = if is_required { schema } else { schema.optional() };
        let schema = comment.into_iter().fold(schema, SchemaBuilder::doc).build();
        let default =
            column.default.as_ref().and_then(|literal| kind.default_value(literal, &schema));

        let (name, is_in_key) = (format!("{}.{name}", self.id), self.key.contains(&index));
        let mapper = mapper.map_or(Ok(None), |it| it.for_schema(&schema, &name, is_in_key))?;

        let absent = default.clone().or_else(|| kind.epoch(&schema)).filter(|_| is_required).into();
        let default = default.filter(|_| !common.events.omits_defaults);
        let schema = schema.to_builder().default_value(default).build();
        Ok((schema, Field { column: index, kind, mapper, absent }))
    }
}
