//! The sink's settings for each topic, and the writes that they make of a record.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_connect_data::{Config, ConnectError, Properties, Result};
use headwater_connector_api::{Context, Problem, SinkRecord};
use mongodb::bson::{Bson, DateTime, Document, doc};

use super::cdc::Handler;
use super::definition::{OVERRIDE, class, definition};
use super::documents::{Documents, Part, lookup};
use super::ids::IdStrategy;
use super::processors::Processor;
use super::write::Write;
use crate::connection::{Deployment, Namespace, URI, invalid, parse_config};

const DEFAULT_BATCH_SIZE: usize = 2000;

pub struct Settings {
    pub deployment: Deployment,
    /// None if only the overrides name a database.
    default: Option<TopicSettings>,
    overridden: BTreeMap<String, TopicSettings>,
}

impl Settings {
    pub fn parse(properties: &Properties, context: &Context) -> Result<Self, Problem> {
        let definition = definition();
        let config = parse_config(&definition, properties)?;
        let is_tolerant =
            |name| config.optional_string(name).is_some_and(|it| !it.eq_ignore_ascii_case("none"));
        if config.is_set("mongo.errors.tolerance")
            && is_tolerant("mongo.errors.tolerance") != is_tolerant("errors.tolerance")
        {
            return Err(invalid(
                "mongo.errors.tolerance",
                "Set errors.tolerance to match. An outage is never tolerated",
            ));
        }
        let mut by_topic: BTreeMap<String, Properties> = BTreeMap::new();
        for (name, value) in config.with_prefix(OVERRIDE) {
            // Topics and settings both contain dots.
            let mut splits = name.match_indices('.').map(|(at, _)| (&name[..at], &name[at + 1..]));
            let split = splits.find(|(_, setting)| definition.setting(setting).is_some());
            let Some((topic, setting)) =
                split.filter(|(_, setting)| *setting != URI && !setting.contains("errors."))
            else {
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
        let topics = config.list("topics");
        let has_default = topics.is_empty() || topics.iter().any(|topic| !by_topic.contains_key(*topic));
        let parse = |(topic, properties)| {
            Ok((topic, TopicSettings::parse(&parse_config(&definition, &properties)?)?))
        };
        Ok(Self {
            deployment: Deployment::parse(&config, URI, context)?,
            default: (has_default || config.is_set("database"))
                .then(|| TopicSettings::parse(&config))
                .transpose()?,
            overridden: by_topic.into_iter().map(parse).collect::<Result<_, Problem>>()?,
        })
    }

    pub fn of_topic(&self, topic: &str) -> Result<&TopicSettings> {
        let settings = self.overridden.get(topic).or(self.default.as_ref());
        settings.ok_or_else(|| ConnectError::config(format!("No database is set for the topic {topic}.")))
    }
}

/// `writemodel.strategy`.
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
    fn parse(config: &Config, kind: &str) -> Result<Self, Problem> {
        let setting = |part: Part| format!("namespace.mapper.{}.{kind}.field", part.name());
        let [key, value] = [Part::Key, Part::Value]
            .map(|part| Some((part, config.optional_string(&setting(part))?.to_owned())));
        if key.is_some() && value.is_some() {
            return Err(invalid(
                &setting(Part::Key),
                format_args!("It cannot be combined with {}", setting(Part::Value)),
            ));
        }
        Ok(Self {
            fixed: config.optional_string(kind).map(str::to_owned),
            field: key.or(value).filter(|_| class(config, "namespace.mapper") == "FieldPathNamespaceMapper"),
            is_field_required: config.boolean("namespace.mapper.error.if.invalid"),
        })
    }

    fn of(&self, documents: &mut Documents, topic: &str) -> Result<String> {
        if let Some((part, path)) = &self.field {
            match documents.get(*part)?.and_then(|document| lookup(document, path)?.as_str()) {
                Some(name) if !name.is_empty() && !name.contains('\0') => return Ok(name.to_owned()),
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
    processors: Vec<Processor>,
    ids: IdStrategy,
    action: Action,
    /// Whether the fields of the `_id` find the document, which then gets an `_id` from the server.
    has_business_key: bool,
    /// Some if a tombstone deletes, with whether it does so by a business key.
    tombstones: Option<bool>,
    /// The options of `create` for a time series.
    pub time_series: Option<Document>,
    pub batch_size: usize,
    /// After how many commands to wait, and how long.
    pub rate_limit: Option<(u64, Duration)>,
}

impl TopicSettings {
    fn parse(config: &Config) -> Result<Self, Problem> {
        if config.string("database").is_empty() {
            return Err(Problem::error(
                "database",
                "Missing required configuration \"database\" which has no default value.",
            ));
        }
        let (ids, time_series) = (IdStrategy::parse(config)?, time_series(config));
        let deletes_by_business_key = class(config, "delete.writemodel.strategy").contains("BusinessKey");
        let tombstones = config.boolean("delete.on.null.values").then_some(deletes_by_business_key);
        if tombstones.is_some() && !ids.uses_key() {
            return Err(invalid(
                "delete.on.null.values",
                "It needs a document.id.strategy that uses the record's key",
            ));
        }
        let strategy = class(config, "writemodel.strategy");
        let count = |name| config.long(name).unsigned_abs();
        Ok(Self {
            database: Name::parse(config, "database")?,
            collection: Name::parse(config, "collection")?,
            handler: Handler::parse(config.string("change.data.capture.handler")),
            processors: Processor::parse_chain(config, &ids)?,
            ids,
            action: match strategy {
                "DefaultWriteModelStrategy" if time_series.is_some() => Action::Insert,
                "InsertOneDefaultStrategy" => Action::Insert,
                "DeleteOneDefaultStrategy" => Action::DeleteByRecordKey,
                "DeleteOneBusinessKeyStrategy" => Action::Delete,
                _ if strategy.starts_with("Update") => {
                    Action::Update { has_timestamps: strategy.contains("Timestamp") }
                }
                _ => Action::Replace,
            },
            has_business_key: strategy.contains("BusinessKey"),
            tombstones,
            time_series,
            batch_size: Some(count("max.batch.size") as usize)
                .filter(|size| *size > 0)
                .unwrap_or(DEFAULT_BATCH_SIZE),
            rate_limit: Some((
                count("rate.limiting.every.n"),
                Duration::from_millis(count("rate.limiting.timeout")),
            ))
            .filter(|(commands, _)| *commands > 0),
        })
    }

    /// Any error is the record's fault.
    pub fn writes(&self, record: &SinkRecord) -> Result<(Namespace, Vec<Write>)> {
        let (mut documents, topic) = (Documents::of(&record.record)?, &record.record.topic);
        let namespace = Namespace::new(
            self.database.of(&mut documents, topic)?,
            self.collection.of(&mut documents, topic)?,
        );
        if let Some(handler) = self.handler {
            return Ok((namespace, handler.writes(documents)?));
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
        match self.action {
            Action::Insert => Write::insert(&value),
            Action::Replace => Write::replace(key(&mut value)?, value),
            Action::Delete => Write::delete(key(&mut value)?),
            Action::DeleteByRecordKey => {
                let key = documents.required(Part::Key)?.clone();
                Write::delete(if key.contains_key("_id") {
                    key
                } else {
                    doc! { "_id": key }
                })
            }
            Action::Update { has_timestamps: false } => {
                Write::update(key(&mut value)?, doc! { "$set": value }, true)
            }
            Action::Update { has_timestamps: true } => {
                let (key, now) = (key(&mut value)?, DateTime::now());
                value.insert("_modifiedTS", now);
                Write::update(key, doc! { "$set": value, "$setOnInsert": { "_insertedTS": now } }, true)
            }
        }
    }

    /// The fields that find the document with this `_id`.
    fn key(&self, id: Bson, is_business_key: bool) -> Result<Document> {
        match id {
            id if !is_business_key => Ok(doc! { "_id": id }),
            Bson::Document(fields) if matches!(self.ids, IdStrategy::Partial(..)) => Ok(flatten(fields)),
            Bson::Document(fields) => Ok(fields),
            _ => Err(ConnectError::data(
                "The _id is not a document with the business key. If values have an _id, set document.id.strategy.overwrite.existing.",
            )),
        }
    }
}

/// Nested fields become paths, so that the target's other fields below them do not matter.
fn flatten(fields: Document) -> Document {
    let mut flat = Document::new();
    for (name, value) in fields {
        match value {
            Bson::Document(inner) => {
                flat.extend(flatten(inner).into_iter().map(|(path, value)| (format!("{name}.{path}"), value)))
            }
            value => drop(flat.insert(name, value)),
        }
    }
    flat
}

fn time_series(config: &Config) -> Option<Document> {
    let mut series = doc! { "timeField": config.optional_string("timeseries.timefield")? };
    for (option, name) in [("metaField", "timeseries.metafield"), ("granularity", "timeseries.granularity")] {
        series.extend(config.optional_string(name).map(|value| (option.to_owned(), value.into())));
    }
    let mut options = doc! { "timeseries": series };
    let seconds = config.long("timeseries.expire.after.seconds");
    options.extend((seconds > 0).then(|| ("expireAfterSeconds".to_owned(), seconds.into())));
    Some(options)
}
