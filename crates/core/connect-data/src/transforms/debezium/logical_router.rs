//! `ByLogicalTableRouter` and `ToLogicalTopicRouter`: send the events of several tables, such as shards, to one topic.

use std::collections::BTreeMap;
use std::mem;
use std::sync::Arc;

use super::{Adjustment, envelope};
use crate::java::Replacement;
use crate::transforms::Configurable;
use crate::transforms::fields::{require_struct, struct_like};
use crate::{
    Config, ConfigDef, ConnectError, Field, Record, Result, Schema, SchemaCache, Setting, Struct, Transform,
    Validator, Value,
};

const PURPOSE: &str = "Updating schema";
/// A full cache of routes is emptied.
const MAX_ROUTES: usize = 4096;

pub(in crate::transforms) type ByLogicalTableRouter = LogicalRouter<true>;
pub(in crate::transforms) type ToLogicalTopicRouter = LogicalRouter<false>;

/// Implements `ByLogicalTableRouter` and `ToLogicalTopicRouter`, which differ only in the default name of the key's new field.
pub(in crate::transforms) struct LogicalRouter<const BY_TABLE: bool> {
    topics: Replacement,
    key_field: Option<Field>,
    identifiers: Option<Replacement>,
    names: Adjustment,
    /// The route of each original topic; `None` if the topic does not match the regex.
    routes: BTreeMap<Arc<str>, Option<Route>>,
}

struct Route {
    topic: Arc<str>,
    /// The value of the key's new field.
    identifier: Value,
    keys: SchemaCache<Schema>,
    envelopes: SchemaCache<Schema>,
}

impl<const BY_TABLE: bool> Configurable for LogicalRouter<BY_TABLE> {
    fn config_def() -> ConfigDef {
        let regex = |name: &str| Setting::string(name).validator(Validator::Regex);
        let field = if BY_TABLE { "__dbz__physicalTableIdentifier" } else { "__dbz__sourceIdentifier" };
        ConfigDef::new()
            .define(regex("topic.regex").required().doc("A regular expression for the whole topic name."))
            .define(
                Setting::string("topic.replacement")
                    .required()
                    .doc("The new name, in which $1 is the first group."),
            )
            .define(
                Setting::boolean("key.enforce.uniqueness")
                    .default(true)
                    .doc("Whether the key gets a field that names the original topic."),
            )
            .define(Setting::string("key.field.name").default(field).low().doc("The name of that field."))
            .define(regex("key.field.regex").low().doc("A regular expression for the original topic."))
            .define(
                Setting::string("key.field.replacement")
                    .low()
                    .doc("The field's value if that expression matches."),
            )
            .define(
                Setting::string("schema.name.adjustment.mode")
                    .default("none")
                    .one_of(&["none", "avro", "avro_unicode"])
                    .low()
                    .doc("How schema names are made valid for Avro."),
            )
            .ignore(&["logical.*.cache.size"])
    }

    fn new(config: &Config) -> Result<Self> {
        let replacement = |prefix: &str| {
            let name = format!("{prefix}.replacement");
            let text = config
                .optional_string(&name)
                .ok_or_else(|| ConnectError::config(format!("{prefix}.regex needs {name}.")))?;
            Replacement::new(config.string(&format!("{prefix}.regex")), text).map_err(ConnectError::config)
        };
        let key_field = Field { name: config.string("key.field.name").into(), schema: Schema::string() };
        Ok(Self {
            topics: replacement("topic")?,
            key_field: config.boolean("key.enforce.uniqueness").then_some(key_field),
            identifiers: config
                .optional_string("key.field.regex")
                .map(|_| replacement("key.field"))
                .transpose()?,
            names: Adjustment::named(config.string("schema.name.adjustment.mode")),
            routes: BTreeMap::new(),
        })
    }
}

impl<const BY_TABLE: bool> Transform for LogicalRouter<BY_TABLE> {
    fn apply(&mut self, mut record: Record) -> Result<Option<Record>> {
        if self.routes.len() >= MAX_ROUTES {
            self.routes.clear();
        }
        let route = self.routes.entry(record.topic.clone()).or_insert_with_key(|topic| {
            let identifier = self.identifiers.as_ref().and_then(|identifiers| identifiers.apply(topic));
            Some(Route {
                topic: self.topics.apply(topic).filter(|name| !name.is_empty())?.into(),
                identifier: identifier.as_deref().unwrap_or(topic).into(),
                keys: SchemaCache::default(),
                envelopes: SchemaCache::default(),
            })
        });
        let Some(Route { topic, identifier, keys, envelopes }) = route else { return Ok(Some(record)) };
        let renamed = |schema: &Schema, suffix: &str| {
            struct_like(schema)
                .optional_if(schema.is_optional())
                .name(self.names.schema_name(&format!("{topic}.{suffix}")))
        };
        if !record.key.value.is_null() {
            let key = require_struct(mem::take(&mut record.key.value), PURPOSE)?;
            let fields = key.schema().fields().iter().chain(&self.key_field).cloned();
            let schema = keys.get_or_try_insert(key.schema(), || {
                renamed(key.schema(), "Key").fields(fields).try_build()
            })?;
            let mut values = key.into_values();
            values.extend(self.key_field.is_some().then(|| identifier.clone()));
            record.key = Struct::from_values(schema.clone(), values).into();
        }
        if envelope(&record).is_some() {
            let event = require_struct(mem::take(&mut record.value.value), PURPOSE)?;
            let fields = event.schema().fields().iter().cloned().map(|mut field| {
                if is_row(&field) {
                    field.schema =
                        renamed(&field.schema, "Value").fields(field.schema.fields().iter().cloned()).build();
                }
                field
            });
            let schema = envelopes.get_or_try_insert(event.schema(), || {
                renamed(event.schema(), "Envelope").fields(fields).try_build()
            })?;
            let values =
                event.into_values().into_iter().zip(schema.fields()).map(|(value, field)| match value {
                    Value::Struct(row) if is_row(field) && row.has_fields_of(&field.schema) => {
                        Struct::from_values(field.schema.clone(), row.into_values()).into()
                    }
                    other => other,
                });
            record.value = Struct::from_values(schema.clone(), values.collect()).into();
        }
        Ok(Some(Record { topic: topic.clone(), ..record }))
    }
}

/// Whether the field is a `before` or `after` struct. In MongoDB's events these fields are strings.
fn is_row(field: &Field) -> bool {
    matches!(&*field.name, "before" | "after") && !field.schema.fields().is_empty()
}
