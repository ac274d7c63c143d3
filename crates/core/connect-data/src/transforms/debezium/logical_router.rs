//! `ByLogicalTableRouter` and `ToLogicalTopicRouter`: send the events of several tables, such as
//! shards, to one topic.

use std::collections::btree_map::{BTreeMap, Entry};
use std::mem;
use std::sync::Arc;

use super::{Adjustment, envelope};
use crate::java::Replacement;
use crate::transforms::Configurable;
use crate::transforms::fields::{require_struct, struct_like};
use crate::{
    ConfigDef, Field, Named, Properties, Record, Result, Schema, SchemaCache, Struct, Transform,
    Validator, Value, settings,
};

const PURPOSE: &str = "Updating schema";
/// The maximum number of cached topic routes. The cache is cleared when it is full.
const MAX_ROUTES: usize = 4096;

pub(in crate::transforms) type ByLogicalTableRouter = LogicalRouter<true>;
pub(in crate::transforms) type ToLogicalTopicRouter = LogicalRouter<false>;

/// Implements `ByLogicalTableRouter` and `ToLogicalTopicRouter`, which differ only in the default
/// name of the key's new field.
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
    /// The value that is added to each record's key to identify the topic that it was rerouted
    /// from.
    identifier: Value,
    keys: SchemaCache<Schema>,
    envelopes: SchemaCache<Schema>,
}

settings! {
    struct LogicalRouterConfig(by_table: bool) {
        /// A regular expression that selects the topics to reroute. It must match the whole topic
        /// name.
        topic_regex: Named<String> = string("topic.regex").required().validator(Validator::BacktrackingRegex);
        /// The new topic name, in which $1 is the first capture group of topic.regex.
        topic_replacement: Named<Option<String>> = string("topic.replacement").required();
        /// Whether the key gets a field that names the original topic.
        has_key_field: bool = boolean("key.enforce.uniqueness").default(true);
        /// The name of the key field that identifies the original topic. The field is added if
        /// key.enforce.uniqueness is true.
        key_field: Arc<str> = string("key.field.name")
            .default(
                if by_table { "__dbz__physicalTableIdentifier" } else { "__dbz__sourceIdentifier" }
            )
            .low();
        /// A regular expression that is matched against the original topic name to compute the
        /// value of the field that is added to the record key.
        key_regex: Named<String> = string("key.field.regex").low().validator(Validator::BacktrackingRegex);
        /// The value of the added key field if the original topic name matches key.field.regex.
        key_replacement: Named<Option<String>> = string("key.field.replacement").low();
        /// How schema names are made valid for Avro.
        names: Adjustment = string("schema.name.adjustment.mode").default("none").low();
        .ignore(&["logical.*.cache.size"]);
    }
}

impl<const BY_TABLE: bool> Configurable for LogicalRouter<BY_TABLE> {
    fn config_def() -> ConfigDef {
        LogicalRouterConfig::declaration(BY_TABLE).config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let config = LogicalRouterConfig::declaration(BY_TABLE).parse(properties)?;
        let replacement = |regex: &Named<String>, text: &Named<Option<String>>| {
            Replacement::new(regex, text.required_by(&regex.name)?)
        };
        let key_field = Field { name: config.key_field, schema: Schema::string() };
        Ok(Self {
            topics: replacement(&config.topic_regex, &config.topic_replacement)?,
            key_field: config.has_key_field.then_some(key_field),
            identifiers: (!config.key_regex.is_empty())
                .then(|| replacement(&config.key_regex, &config.key_replacement))
                .transpose()?,
            names: config.names,
            routes: BTreeMap::new(),
        })
    }
}

impl<const BY_TABLE: bool> Transform for LogicalRouter<BY_TABLE> {
    fn apply(&mut self, mut record: Record) -> Result<Option<Record>> {
        if self.routes.len() >= MAX_ROUTES {
            self.routes.clear();
        }

        let route = match self.routes.entry(record.topic.clone()) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                let topic = &record.topic;
                let identifier = self
                    .identifiers
                    .as_ref()
                    .map_or(Ok(None), |identifiers| identifiers.apply(topic))?;
                entry.insert(self.topics.apply(topic)?.filter(|name| !name.is_empty()).map(
                    |name| Route {
                        topic: name.into(),
                        identifier: identifier.as_deref().unwrap_or(topic).into(),
                        keys: SchemaCache::default(),
                        envelopes: SchemaCache::default(),
                    },
                ))
            }
        };

        let Some(Route { topic, identifier, keys, envelopes }) = route else {
            return Ok(Some(record));
        };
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
                    field.schema = renamed(&field.schema, "Value")
                        .fields(field.schema.fields().iter().cloned())
                        .build();
                }
                field
            });
            let schema = envelopes.get_or_try_insert(event.schema(), || {
                renamed(event.schema(), "Envelope").fields(fields).try_build()
            })?;

            let values =
                event.into_values().into_iter().zip(schema.fields()).map(|(value, field)| {
                    match value {
                        Value::Struct(row) if is_row(field) && row.has_fields_of(&field.schema) => {
                            Struct::from_values(field.schema.clone(), row.into_values()).into()
                        }
                        other => other,
                    }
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
