//! `ExtractNewRecordState`: replaces a change event by the row that it describes.

use std::sync::Arc;

use super::envelope;
use crate::loss::{Loss, UnwrappedDelete};
use crate::transforms::Configurable;
use crate::transforms::fields::{Defaults, Projection, require_struct, struct_like, unknown_field};
use crate::{
    ConfigDef, ConnectError, Field, Header, Named, Properties, Record, Result, Schema,
    SchemaAndValue, SchemaCache, SchemaType, Struct, Transform, Value, choices, settings,
};

const PURPOSE: &str = "source field insertion";
const MODE: &str = "delete.tombstone.handling.mode";

pub(in crate::transforms) struct ExtractNewRecordState {
    deletes: Deletes,
    keeps_tombstones: bool,
    /// Whether `drop.tombstones` and `delete.handling.mode` decide how deletes are handled.
    uses_legacy_settings: bool,
    route_by_field: Option<String>,
    added_fields: Vec<Reference>,
    added_headers: Vec<Reference>,
    dropped_fields: Option<DroppedFields>,
    defaults: Defaults,
    /// The output schemas and field positions, keyed by the envelope's schema.
    plans: SchemaCache<Plan>,
}

/// The output for a Debezium delete event.
#[derive(Clone, Copy, PartialEq)]
enum Deletes {
    Drop,
    /// A delete event becomes a record with a null value that keeps the row's schema.
    Null,
    Tombstone,
    /// A delete event becomes a record with the row's last values and a `__deleted` field.
    Rewrite,
}

/// Selects a field of the change event's envelope, or of its nested `source` or `transaction`
/// struct, and gives its name in the output record.
struct Reference {
    parent: Option<String>,
    field: String,
    name: Arc<str>,
}

/// The output schemas for one envelope schema, and the positions of the values to add as fields and
/// headers.
struct Plan {
    before: Schema,
    after: Schema,
    fields: Vec<LocatedField>,
    headers: Vec<LocatedField>,
}

struct LocatedField {
    parent: Option<usize>,
    index: usize,
    target: Field,
}

struct DroppedFields {
    header: String,
    from_key: bool,
    only_optional: bool,
}

choices! {
    enum DeleteMode {
        Drop = "drop",
        Tombstone = "tombstone",
        Rewrite = "rewrite",
        RewriteWithTombstone = "rewrite-with-tombstone",
        DeleteToTombstone = "delete-to-tombstone",
    }
}

choices! {
    enum OldDeleteMode {
        Drop = "drop",
        Rewrite = "rewrite",
        None = "none",
    }
}

settings! {
    struct ExtractNewRecordStateConfig {
        /// How delete events and tombstones are handled.
        mode: Named<DeleteMode> = string(MODE).default("tombstone");
        /// The column whose value is the new topic.
        route_by_field: Option<String> = string("route.by.field").default("").low();
        /// The change event metadata to add to the record value as fields, such as
        /// op,source.lsn,table:origin. A name after a colon renames the field.
        added_fields: Vec<String> = list("add.fields").default("").low();
        /// The prefix for the names of the fields that add.fields adds.
        field_prefix: String = string("add.fields.prefix").default("__").low();
        /// Metadata to add as headers.
        added_headers: Vec<String> = list("add.headers").default("").low();
        /// The name prefix for the headers that add.headers adds.
        header_prefix: String = string("add.headers.prefix").default("__").low();
        /// The name of a record header that lists the fields to remove from that record.
        drop_header: Option<String> = string("drop.fields.header.name").low();
        /// Whether the fields that are dropped from the record's value are also dropped from its
        /// key.
        drops_from_key: bool = boolean("drop.fields.from.key").default(false).low();
        /// Whether the transform may drop only optional fields, which keeps the schema compatible.
        drops_only_optional: bool = boolean("drop.fields.keep.schema.compatible").default(true).low();
        defaults: Defaults = Defaults::setting();
        /// Whether tombstones are dropped. This legacy setting from Debezium versions before 3.2
        /// applies only if delete.tombstone.handling.mode is not set.
        drops_tombstones: Option<bool> = boolean("drop.tombstones").low();
        /// How delete events are handled. This legacy setting from Debezium before 3.2 applies only
        /// if delete.tombstone.handling.mode is not set.
        old_mode: Option<OldDeleteMode> = string("delete.handling.mode").low();
    }
}

impl Configurable for ExtractNewRecordState {
    fn config_def() -> ConfigDef {
        ExtractNewRecordStateConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let config = ExtractNewRecordStateConfig::declaration().parse(properties)?;
        let is_old =
            !config.mode.is_set && (config.drops_tombstones.is_some() || config.old_mode.is_some());
        let mode = match config.old_mode {
            _ if !is_old => *config.mode,
            Some(OldDeleteMode::None) => DeleteMode::Tombstone,
            Some(OldDeleteMode::Rewrite) => DeleteMode::Rewrite,
            Some(OldDeleteMode::Drop) | None => DeleteMode::Drop,
        };

        let deletes = match mode {
            DeleteMode::Drop => Deletes::Drop,
            DeleteMode::Tombstone => Deletes::Null,
            DeleteMode::Rewrite | DeleteMode::RewriteWithTombstone => Deletes::Rewrite,
            DeleteMode::DeleteToTombstone => Deletes::Tombstone,
        };
        let keeps_tombstones = mode == DeleteMode::RewriteWithTombstone
            || (is_old && config.drops_tombstones == Some(false));

        let references = |prefix: &str, list: &[String]| {
            list.iter().map(|text| Reference::parse(prefix, text)).collect::<Result<Vec<_>>>()
        };
        Ok(Self {
            deletes,
            keeps_tombstones,
            uses_legacy_settings: is_old,
            route_by_field: config.route_by_field,
            added_fields: references(&config.field_prefix, &config.added_fields)?,
            added_headers: references(&config.header_prefix, &config.added_headers)?,
            dropped_fields: config.drop_header.map(|header| DroppedFields {
                header,
                from_key: config.drops_from_key,
                only_optional: config.drops_only_optional,
            }),
            defaults: config.defaults,
            plans: SchemaCache::default(),
        })
    }
}

impl Reference {
    /// Parses a field reference: `field`, `parent.field`, or either with `:name`.
    fn parse(prefix: &str, text: &str) -> Result<Self> {
        let (path, name) =
            text.split_once(':').map_or((text, None), |(path, name)| (path, Some(name)));
        if path.is_empty() || name.is_some_and(|name| name.contains(':')) {
            return Err(ConnectError::config(format!("Unexpected field name: {text}")));
        }
        let (parent, field) = match path.split_once('.') {
            Some((parent, field)) => (Some(parent), field),
            None if ["op", "ts_ms", "ts_us", "ts_ns"].contains(&path) => (None, path),
            None if ["id", "total_order", "data_collection_order"].contains(&path) => {
                (Some("transaction"), path)
            }
            None => (Some("source"), path),
        };
        let name =
            format!("{prefix}{}", name.map_or_else(|| path.replace('.', "_"), str::to_owned))
                .into();
        Ok(Self { parent: parent.map(str::to_owned), field: field.to_owned(), name })
    }

    /// Finds the referenced field in the schema of a Debezium envelope: first in its parent struct,
    /// and otherwise at the top level.
    fn locate(&self, envelope: &Schema) -> Option<LocatedField> {
        let parent = self.parent.as_ref().and_then(|parent| envelope.field_index(parent));
        let parent =
            parent.filter(|parent| envelope.fields()[*parent].schema.field(&self.field).is_some());
        let owner = parent.map_or(envelope, |parent| &envelope.fields()[parent].schema);
        let index = owner.field_index(&self.field)?;
        let schema =
            owner.fields()[index].schema.to_builder().optional().default_value(Value::Null).build();
        Some(LocatedField { parent, index, target: Field { name: self.name.clone(), schema } })
    }
}

impl LocatedField {
    fn value(&self, envelope: &Struct) -> Value {
        let owner =
            self.parent.map_or(Some(envelope), |parent| envelope.values()[parent].as_struct());
        owner.and_then(|owner| owner.values().get(self.index)).cloned().into()
    }
}

impl Plan {
    fn new(
        envelope: &Schema,
        rewrites: bool,
        fields: &[Reference],
        headers: &[Reference],
    ) -> Result<Self> {
        let locate = |references: &[Reference]| {
            references.iter().filter_map(|reference| reference.locate(envelope)).collect::<Vec<_>>()
        };
        let (fields, headers) = (locate(fields), locate(headers));
        let deleted = rewrites.then(|| Field {
            name: "__deleted".into(),
            schema: Schema::optional(SchemaType::String),
        });
        let extend = |name: &str| {
            let row = &envelope.field(name).ok_or_else(|| unknown_field(name))?.schema;
            let all = row
                .fields()
                .iter()
                .chain(&deleted)
                .chain(fields.iter().map(|located| &located.target));
            struct_like(row).fields(all.cloned()).try_build()
        };
        Ok(Self { before: extend("before")?, after: extend("after")?, fields, headers })
    }
}

impl DroppedFields {
    /// The names that a record's header lists.
    fn names<'a>(&self, headers: &'a [Header]) -> &'a [Value] {
        match headers.iter().find(|it| *it.key == self.header).map(|it| &it.value.value) {
            Some(Value::Array(names)) => names,
            _ => &[],
        }
    }

    fn is_dropped(&self, names: &[Value], schema: &Schema, name: &str) -> bool {
        names.iter().any(|listed| listed.as_str() == Some(name))
            && schema
                .field(name)
                .is_some_and(|field| !self.only_optional || field.schema.is_optional())
    }

    fn apply(&self, record: &mut Record, defaults: Defaults) -> Result<()> {
        let names = self.names(&record.headers);
        for data in [Some(&mut record.value), self.from_key.then_some(&mut record.key)]
            .into_iter()
            .flatten()
        {
            let Some(schema) = data.value.as_struct().map(|value| value.schema().clone()) else {
                continue;
            };

            let is_dropped = |name: &str| self.is_dropped(names, &schema, name);
            if schema.fields().iter().any(|field| is_dropped(&field.name)) {
                let projection =
                    Projection::new(&schema, |name| (!is_dropped(name)).then(|| name.clone()))?;
                *data = projection
                    .apply(require_struct(std::mem::take(&mut data.value), PURPOSE)?, defaults)
                    .into();
            }
        }

        Ok(())
    }
}

fn routed_topic(row: &Struct, field: &str) -> Result<Option<Arc<str>>> {
    match row.get(field).ok_or_else(|| unknown_field(field))? {
        Value::Null => Ok(None),
        Value::String(topic) => Ok(Some(topic.clone()).filter(|topic| !topic.trim().is_empty())),
        _ => Err(ConnectError::data(format!("Field '{field}' is not of type STRING"))),
    }
}

impl Transform for ExtractNewRecordState {
    fn report_losses(&self, record: &Record, losses: &mut Vec<Loss>) {
        losses.extend(envelope(record).and_then(|_| Loss::of_truncate(record)));
    }

    fn unwrapped_delete(&self) -> Option<UnwrappedDelete> {
        Some(match self.deletes {
            Deletes::Drop => UnwrappedDelete::Dropped,
            Deletes::Null | Deletes::Tombstone => UnwrappedDelete::NullValue,
            Deletes::Rewrite => UnwrappedDelete::MarkedRow,
        })
    }

    fn config_warning(&self) -> Option<String> {
        let removes_all_deletes = self.deletes == Deletes::Drop && !self.keeps_tombstones;
        (self.uses_legacy_settings && removes_all_deletes).then(|| {
            format!(
                "These values of drop.tombstones and delete.handling.mode remove all deletes, as \
                 before Debezium 3.2. Set {MODE}=tombstone to keep deletes, or {MODE}=drop to \
                 remove them without this warning."
            )
        })
    }

    fn apply(&mut self, mut record: Record) -> Result<Option<Record>> {
        if record.is_tombstone() {
            let operations = self.added_headers.iter().filter(|reference| reference.field == "op");
            record.headers.extend(
                operations.map(|reference| {
                    Header::new(reference.name.clone(), SchemaAndValue::string("d"))
                }),
            );
            return Ok(self.keeps_tombstones.then_some(record));
        }

        if envelope(&record).is_none() {
            return Ok(Some(record));
        }

        let mut event = require_struct(std::mem::take(&mut record.value.value), PURPOSE)?;
        let schema = event.schema().clone();
        let rewrites = self.deletes == Deletes::Rewrite;
        let plan = self.plans.get_or_try_insert(&schema, || {
            Plan::new(&schema, rewrites, &self.added_fields, &self.added_headers)
        })?;

        record.headers.extend(plan.headers.iter().map(|located| {
            Header::new(
                located.target.name.clone(),
                SchemaAndValue::new(located.target.schema.clone(), located.value(&event)),
            )
        }));
        let added: Vec<Value> = plan.fields.iter().map(|located| located.value(&event)).collect();

        let is_delete = event.get("after").is_none_or(Value::is_null);
        let index = schema
            .field_index(if is_delete { "before" } else { "after" })
            .expect("the plan has found both");
        // Drop an event without a row, such as a truncate event, which has neither `before` nor
        // `after`.
        let row = match std::mem::take(&mut event.values_mut()[index]) {
            Value::Null => return Ok(None),
            Value::Struct(row) if row.has_fields_of(&schema.fields()[index].schema) => row,
            other => return Err(other.mismatch(&schema.fields()[index].schema)),
        };

        if let Some(field) = &self.route_by_field {
            record.topic = routed_topic(&row, field)?.unwrap_or(record.topic);
        }

        record.value = match self.deletes {
            Deletes::Drop if is_delete => return Ok(None),
            Deletes::Tombstone if is_delete => SchemaAndValue::NULL,
            Deletes::Null if is_delete => SchemaAndValue {
                schema: schema.field("after").map(|after| after.schema.clone()),
                value: Value::Null,
            },
            _ => {
                let defaults = if rewrites { self.defaults } else { Defaults::Never };
                let mut values = defaults.values(row);
                values.extend(
                    rewrites.then(|| Value::from(if is_delete { "true" } else { "false" })),
                );
                values.extend(added);
                Struct::from_values(
                    (if is_delete { &plan.before } else { &plan.after }).clone(),
                    values,
                )
                .into()
            }
        };

        self.dropped_fields
            .iter()
            .try_for_each(|dropped| dropped.apply(&mut record, self.defaults))?;
        Ok(Some(record))
    }
}
