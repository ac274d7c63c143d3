//! The sink's per-topic settings, and the conversion of records to MongoDB writes according to
//! them.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_change_events::UnavailableValue;
use headwater_connect_data::{ConfigProblem, ConnectError, ErrorTolerance, Properties, Result};
use headwater_connector_api::{Context, Problem, SinkRecord};
use mongodb::bson::{Bson, DateTime, Document, doc};

use super::cdc::Handler;
use super::definition::{
    DeleteModel, Mapper, MongoTolerance, NameFields, OVERRIDE, SinkConfig, WriteModel,
};
use super::documents::{Documents, Part, lookup};
use super::ids::IdStrategy;
use super::processors::Processor;
use super::write::Write;
use crate::connection::{Deployment, Namespace, invalid};

const DEFAULT_BATCH_SIZE: usize = 2000;

pub struct Settings {
    pub deployment: Deployment,
    /// Whether the sink task skips bad records itself, because reporting them to the worker would
    /// fail the task.
    pub skips_bad_records: bool,
    /// The settings for topics without per-topic overrides; `None` if a database is configured only
    /// in those overrides.
    default: Option<TopicSettings>,
    overridden: BTreeMap<String, TopicSettings>,
}

impl Settings {
    pub fn parse(properties: &Properties, context: &Context) -> Result<Self, Problem> {
        let declaration = SinkConfig::declaration();
        let definition = SinkConfig::declaration().config_def();
        let config = declaration.parse(properties)?;

        let mut by_topic: BTreeMap<String, Properties> = BTreeMap::new();
        for (name, value) in config.overrides.clone() {
            // An override is named `TOPIC.SETTING`. Both parts can contain dots, so try each dot as
            // the separator.
            let mut splits = name.match_indices('.').map(|(at, _)| (&name[..at], &name[at + 1..]));
            let split = splits.find(|(_, setting)| definition.setting(setting).is_some());
            let Some((topic, setting)) = split.filter(|(_, setting)| {
                !setting.starts_with("connection.") && !setting.contains("errors.")
            }) else {
                return Err(invalid(
                    &format!("{OVERRIDE}{name}"),
                    "It does not end with a setting that a topic can override",
                ));
            };

            by_topic
                .entry(topic.to_owned())
                .or_insert_with(|| properties.clone())
                .insert(setting.to_owned(), value);
        }

        let topics = &config.topics;
        let has_default =
            topics.is_empty() || topics.iter().any(|topic| !by_topic.contains_key(topic));
        let parse = |(topic, properties)| {
            Ok((topic, TopicSettings::parse(&declaration.parse(&properties)?)?))
        };

        Ok(Self {
            deployment: config.connection.deployment(context)?,
            skips_bad_records: skips_bad_records(&config)?,
            default: (has_default || config.database.is_set)
                .then(|| TopicSettings::parse(&config))
                .transpose()?,
            overridden: by_topic.into_iter().map(parse).collect::<Result<_, Problem>>()?,
        })
    }

    pub fn of_topic(&self, topic: &str) -> Result<&TopicSettings> {
        let settings = self.overridden.get(topic).or(self.default.as_ref());
        settings.ok_or_else(|| {
            ConnectError::config(format!("No database is set for the topic {topic}."))
        })
    }
}

fn skips_bad_records(config: &SinkConfig) -> Result<bool, ConfigProblem> {
    match (*config.mongo_tolerance, config.tolerance) {
        (None, _)
        | (Some(MongoTolerance::None), ErrorTolerance::None)
        | (Some(MongoTolerance::Data), ErrorTolerance::All) => Ok(false),
        // The task may skip bad records itself only if there is no dead-letter topic, because only
        // the worker can write to one.
        (Some(MongoTolerance::Data), ErrorTolerance::None)
            if config.dead_letter_topic.is_none() =>
        {
            Ok(true)
        }
        _ => Err(config
            .mongo_tolerance
            .invalid("Set errors.tolerance to match. An outage is never tolerated")),
    }
}

/// The kind of MongoDB write for each record, as selected by `writemodel.strategy`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Action {
    Insert,
    Replace,
    Update { has_timestamps: bool },
    Delete,
    DeleteByRecordKey,
}

/// A database's or collection's name: fixed, or from a field of the record.
struct Name {
    fixed: Option<String>,
    field: Option<(Part, String)>,
    is_field_required: bool,
}

impl Name {
    fn parse(
        config: &SinkConfig,
        fixed: Option<&String>,
        fields: &NameFields,
    ) -> Result<Self, ConfigProblem> {
        let field = match (&*fields.key, &*fields.value) {
            (Some(_), Some(_)) => {
                return Err(fields
                    .key
                    .invalid(format_args!("It cannot be combined with {}", fields.value.name)));
            }
            (Some(path), None) => Some((Part::Key, path.clone())),
            (None, path) => path.clone().map(|path| (Part::Value, path)),
        };
        Ok(Self {
            fixed: fixed.cloned(),
            field: field.filter(|_| config.mapper == Mapper::FieldPath),
            is_field_required: config.requires_name_fields,
        })
    }

    fn is_in_value(&self) -> bool {
        matches!(self.field, Some((Part::Value, _)))
    }

    fn of(&self, documents: &mut Documents, topic: &str) -> Result<String> {
        if let Some((part, path)) = &self.field {
            match documents.get(*part)?.and_then(|document| lookup(document, path)?.as_str()) {
                Some(name) if !name.is_empty() && !name.contains('\0') => {
                    return Ok(name.to_owned());
                }
                None if !self.is_field_required => {}
                _ => {
                    return Err(ConnectError::data(format!(
                        "The {} has no valid name in the field {path}.",
                        part.name()
                    )));
                }
            }
        }
        Ok(self.fixed.as_deref().unwrap_or(topic).to_owned())
    }
}

pub struct TopicSettings {
    database: Name,
    collection: Name,
    handler: Option<Handler>,
    unavailable: UnavailableValue,
    processors: Vec<Processor>,
    ids: IdStrategy,
    action: Action,
    /// Whether writes match documents by the fields inside `_id` (the business key). The server
    /// then generates the stored `_id`.
    has_business_key: bool,
    /// How a tombstone deletes a document: `Some(true)` by business key, `Some(false)` by `_id`.
    /// `None` if tombstones do not delete.
    tombstones: Option<bool>,
    /// The options for MongoDB's `create` command, if the target is a time series collection.
    pub time_series: Option<Document>,
    pub batch_size: usize,
    /// The write rate limit: the number of commands between pauses, and the length of each pause.
    pub rate_limit: Option<(u64, Duration)>,
}

impl TopicSettings {
    fn parse(config: &SinkConfig) -> Result<Self, Problem> {
        if config.database.is_none() {
            return Err(Problem::error(
                "database",
                "Missing required configuration \"database\" which has no default value.",
            ));
        }

        let ids = IdStrategy::parse(config)?;
        let time_series = time_series(config);
        if *config.deletes && !ids.uses_key() {
            return Err(config
                .deletes
                .invalid("It needs a document.id.strategy that uses the record's key")
                .into());
        }

        let (action, has_business_key) = match config.write_model {
            WriteModel::Default if time_series.is_some() => (Action::Insert, false),
            WriteModel::Insert => (Action::Insert, false),
            WriteModel::Default | WriteModel::Replace => (Action::Replace, false),
            WriteModel::ReplaceByBusinessKey => (Action::Replace, true),
            WriteModel::Update => (Action::Update { has_timestamps: false }, false),
            WriteModel::UpdateWithTimestamps => (Action::Update { has_timestamps: true }, false),
            WriteModel::UpdateByBusinessKey => (Action::Update { has_timestamps: true }, true),
            WriteModel::Delete => (Action::DeleteByRecordKey, false),
            WriteModel::DeleteByBusinessKey => (Action::Delete, true),
        };

        Ok(Self {
            database: Name::parse(config, config.database.as_ref(), &config.database_fields)?,
            collection: Name::parse(config, config.collection.as_ref(), &config.collection_fields)?,
            handler: Handler::of(config.handler),
            unavailable: UnavailableValue::parse(&config.marker).ok_or_else(|| {
                config.marker.invalid("Pairs of hexadecimal digits must follow hex:")
            })?,
            processors: Processor::parse_chain(config, &ids)?,
            ids,
            action,
            has_business_key,
            tombstones: config.deletes.then_some(config.delete_model == DeleteModel::BusinessKey),
            time_series,
            batch_size: if config.batch_size == 0 { DEFAULT_BATCH_SIZE } else { config.batch_size },
            rate_limit: (config.commands_between_pauses > 0)
                .then_some((config.commands_between_pauses, config.pause)),
        })
    }

    /// Whether a record's key says which document it replaces.
    pub fn identifies_by_key(&self) -> bool {
        self.handler.is_some() || self.ids.uses_key()
    }

    /// Converts a record to MongoDB writes. Any error means that the record is invalid.
    pub fn writes(&self, record: &SinkRecord) -> Result<(Namespace, Vec<Write>)> {
        let mut documents = Documents::of(&record.record, &self.unavailable)?;
        let topic = &record.record.topic;
        let namespace = Namespace::new(
            self.database.of(&mut documents, topic)?,
            self.collection.of(&mut documents, topic)?,
        );
        if let Some(handler) = self.handler {
            // A tombstone must not delete from the collection that is only the fallback of a mapper.
            let is_routed = self.database.is_in_value() || self.collection.is_in_value();
            let writes = match documents.value {
                None if !is_routed => Vec::from_iter(handler.delete(&mut documents)),
                _ => handler.writes(documents)?,
            };
            return Ok((namespace, writes));
        }
        for processor in &self.processors {
            processor.apply(&mut documents, record)?;
        }
        let write = match (documents.value.take(), self.tombstones) {
            (Some(value), _) => self.write_value(value, &mut documents)?,
            (None, Some(by_business_key)) => {
                Write::delete(self.key(self.ids.id(&mut documents, record)?, by_business_key)?)?
            }
            (None, None) => {
                return Err(ConnectError::data(
                    "The record is a tombstone, and delete.on.null.values is false.",
                ));
            }
        };
        Ok((namespace, vec![write]))
    }

    fn write_value(&self, mut value: Document, documents: &mut Documents) -> Result<Write> {
        let key = |value: &mut Document| {
            let id = value
                .remove("_id")
                .ok_or_else(|| ConnectError::data("The value has no _id after its processors."))?;
            self.key(id, self.has_business_key)
        };

        let kept = documents.unavailable_fields(&value);
        match self.action {
            Action::Insert => Write::insert(&value),
            Action::Replace => Write::replace_except(key(&mut value)?, value, kept),
            Action::Delete => Write::delete(key(&mut value)?),
            Action::DeleteByRecordKey => {
                let key = documents.required(Part::Key)?.clone();
                Write::delete(if key.contains_key("_id") {
                    key
                } else {
                    doc! { "_id": key }
                })
            }
            Action::Update { has_timestamps } => {
                let key = key(&mut value)?;
                let marked =
                    kept.iter().filter_map(|name| Some((name.clone(), value.remove(name)?)));
                let mut if_new = Document::from_iter(marked);
                if has_timestamps {
                    let now = DateTime::now();
                    value.insert("_modifiedTS", now);
                    if_new.insert("_insertedTS", now);
                }

                let mut operators = doc! { "$set": value };
                if !if_new.is_empty() {
                    operators.insert("$setOnInsert", if_new);
                }
                Ok(Write { is_partial: !kept.is_empty(), ..Write::update(key, operators, true)? })
            }
        }
    }

    /// Builds the query filter for a write: a match on `_id`, or on the fields inside `id` if that
    /// is a business key.
    fn key(&self, id: Bson, is_business_key: bool) -> Result<Document> {
        match id {
            id if !is_business_key => Ok(doc! { "_id": id }),
            Bson::Document(fields) if matches!(self.ids, IdStrategy::Partial(..)) => {
                Ok(flatten(fields))
            }
            Bson::Document(fields) => Ok(fields),
            _ => Err(ConnectError::data(
                "The _id is not a document with the business key. If values have an _id, set \
                 document.id.strategy.overwrite.existing.",
            )),
        }
    }
}

/// Flattens nested fields to dotted paths, so that other subfields of the stored document do not
/// matter.
fn flatten(fields: Document) -> Document {
    let mut flat = Document::new();
    for (name, value) in fields {
        match value {
            Bson::Document(inner) => flat.extend(
                flatten(inner).into_iter().map(|(path, value)| (format!("{name}.{path}"), value)),
            ),
            value => drop(flat.insert(name, value)),
        }
    }
    flat
}

fn time_series(config: &SinkConfig) -> Option<Document> {
    let mut series = doc! { "timeField": config.time_field.as_deref()? };
    for (option, value) in [("metaField", &config.meta_field), ("granularity", &config.granularity)]
    {
        series.extend(value.as_deref().map(|value| (option.to_owned(), value.into())));
    }
    let mut options = doc! { "timeseries": series };
    let seconds = config.expiry_s;
    options.extend((seconds > 0).then(|| ("expireAfterSeconds".to_owned(), seconds.into())));
    Some(options)
}
