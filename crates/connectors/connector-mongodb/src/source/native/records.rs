//! The records and offsets of MongoDB's own source connector.

use std::sync::Arc;

use headwater_connect_data::java::search_regex;
use headwater_connect_data::{
    ConnectError, ErrorTolerance, Record, Result, Schema, SchemaAndValue, SchemaType, Value,
};
use headwater_connector_api::{Context, Fields, Problem};
use mongodb::bson::{Document, RawBsonRef, RawDocument, RawDocumentBuf, cstr, doc};
use regex::Regex;

use super::definition::FullDocument;
use super::output::Output;
use super::topics::Topics;
use super::{SourceConfig, copy_stages, only_filters, pipeline};
use crate::connection::{Namespace, invalid_bson};
use crate::extended_json::{Mode, Style, parse_document};
use crate::source::position::{Position, Resume, SnapshotPosition, invalid_offset};
use crate::source::stream::SPLIT_STAGE;
use crate::source::{Format, gaps, post_images};

/// The JSON style of Java's `toJson()`, used for resume tokens and dead letters.
const PLAIN: Style = Style::spaced(Mode::Relaxed);

/// The content of a record's value: the change event or only its document.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Content {
    Event,
    Document,
    DocumentOrTombstone,
    /// The user has not said what a delete becomes.
    DocumentUntilDelete,
}

/// The handling of a document that does not fit its schema.
enum Tolerance {
    None,
    Skip,
    DeadLetter(Arc<str>),
}

pub struct Records {
    partition_name: String,
    topics: Topics,
    /// Caches the previous change event's namespace (its `ns` document) together with the topic
    /// that it maps to.
    last_topic: Option<(RawDocumentBuf, Arc<str>)>,
    heartbeat_topic: Arc<str>,
    key: Output,
    value: Output,
    content: Content,
    looks_up_documents: bool,
    uses_document_key: bool,
    copied_namespaces: Regex,
    copy_stages: Vec<Document>,
    event_stages: Vec<Document>,
    tolerance: Tolerance,
    context: Context,
}

impl Records {
    pub fn new(config: &SourceConfig, context: &Context) -> Result<Self, Problem> {
        let is_tolerant = config.mongo_tolerance.unwrap_or(config.tolerance) == ErrorTolerance::All;
        let namespaces = config.copied_namespaces.or_alias(&config.former_copied_namespaces);

        Ok(Self {
            partition_name: config.partition_name.clone().unwrap_or_else(|| partition_name(config)),
            topics: Topics::parse(config)?,
            last_topic: None,
            heartbeat_topic: config.heartbeat_topic.clone(),
            key: Output::for_keys(config)?,
            value: Output::for_values(config)?,
            content: match config.has_only_documents {
                false => Content::Event,
                true if !config.has_tombstones.is_set => Content::DocumentUntilDelete,
                true if *config.has_tombstones => Content::DocumentOrTombstone,
                true => Content::Document,
            },
            looks_up_documents: config.full_document == FullDocument::Lookup,
            uses_document_key: config.uses_document_key,
            copied_namespaces: search_regex(namespaces)
                .map_err(|error| namespaces.invalid(error))?,
            copy_stages: copy_stages(config)?,
            event_stages: pipeline(&config.pipeline)?,
            tolerance: match config
                .mongo_dead_letter_topic
                .as_ref()
                .or(config.dead_letter_topic.as_ref())
            {
                _ if !is_tolerant => Tolerance::None,
                Some(topic) => Tolerance::DeadLetter(topic.clone()),
                None => Tolerance::Skip,
            },
            context: context.clone(),
        })
    }

    /// The topic of a change event; `None` for an event without a namespace, such as `invalidate`.
    fn topic(&mut self, event: &RawDocument) -> Option<Arc<str>> {
        let names = event.get_document("ns").ok()?;
        if self.last_topic.as_ref().is_none_or(|(last, _)| last.as_bytes() != names.as_bytes()) {
            let topic = self
                .topics
                .topic(names.get_str("db").ok()?, names.get_str("coll").unwrap_or_default());
            self.last_topic = Some((names.to_owned(), topic.into()));
        }
        self.last_topic.as_ref().map(|(_, topic)| topic.clone())
    }

    fn record(
        &mut self,
        topic: &Arc<str>,
        event: &RawDocument,
        key: &RawDocument,
        value: Option<&RawDocument>,
    ) -> Result<Option<Record>> {
        let converted = self.key.convert(key).and_then(|key| {
            Ok((key, value.map_or(Ok(SchemaAndValue::NULL), |value| self.value.convert(value))?))
        });
        let error = match converted {
            Ok((key, value)) => return Ok(Some(Record::new(topic.clone(), key, value))),
            Err(error) => error,
        };
        match &self.tolerance {
            Tolerance::None => {
                Err(error
                    .context(format_args!("A document for the topic {topic} cannot be converted")))
            }
            Tolerance::Skip => {
                self.context.warn(format!("A document for the topic {topic} was skipped: {error}"));
                self.context
                    .report_gap(gaps::skipped_document(event, "it does not fit the schema"));
                Ok(None)
            }
            Tolerance::DeadLetter(dead_letters) => {
                let value = value.map_or(Ok("{}".to_owned()), |value| PLAIN.document(value))?;
                let [key, value] = [PLAIN.document(key)?, value].map(SchemaAndValue::string);
                Ok(Some(Record::new(dead_letters.clone(), key, value)))
            }
        }
    }
}

/// The source partition's name: the connection string's scheme and sorted hosts, followed by the
/// watched database and collection.
fn partition_name(config: &SourceConfig) -> String {
    let (scheme, rest) = config.connection.uri.expose().split_once("://").unwrap_or_default();
    let authority = rest.split(['/', '?']).next().unwrap_or_default();
    let mut hosts: Vec<&str> =
        authority.rsplit('@').next().unwrap_or_default().split(',').collect();
    hosts.sort_unstable();
    let collection = config.collection.as_ref().map(|name| format!(".{name}")).unwrap_or_default();
    format!(
        "{scheme}://{}/{}{collection}",
        hosts.join(","),
        config.database.as_deref().unwrap_or_default()
    )
}

fn token_text(resume: &Resume) -> Option<String> {
    match resume {
        Resume::After(token) => PLAIN.document(token).ok(),
        Resume::At(_) => None,
    }
}

impl Format for Records {
    fn partition(&self) -> Fields {
        Fields::new().with("ns", self.partition_name.as_str())
    }

    fn position(&self, offset: &Fields) -> Result<Option<Position>> {
        let is_copying = offset.get("copy").is_some();
        let token = offset
            .text("_id")
            .and_then(|text| parse_document(text).ok())
            .filter(|it| it.contains_key("_data"));
        let token = match token {
            Some(token) => RawDocumentBuf::try_from(token).map_err(invalid_bson)?,
            // Ignore an offset that the Java connector stored while copying existing data, because
            // it has no resume token.
            None if is_copying => return Ok(None),
            None => return Err(invalid_offset("_id")),
        };
        let snapshot = is_copying.then(|| SnapshotPosition::from_offset(offset)).transpose()?;
        Ok(Some(Position { resume: Resume::After(token), snapshot }))
    }

    fn offset(&self, position: &Position) -> Option<Fields> {
        let offset = Fields::new().with("_id", token_text(&position.resume)?);
        Some(match &position.snapshot {
            Some(snapshot) => snapshot.add_to(offset.with("copy", "true")),
            None => offset,
        })
    }

    fn includes_database(&self, _: &str) -> bool {
        true
    }

    /// The aggregation stages for a collection's snapshot. They turn each document into an insert
    /// event, so that the `pipeline` setting applies to it too.
    fn snapshot_stages(&self, namespace: &Namespace) -> Option<Vec<Document>> {
        let event = doc! { "$replaceRoot": { "newRoot": {
            "_id": { "_id": "$_id", "copyingData": true },
            "operationType": "insert",
            "documentKey": { "_id": "$_id" },
            "fullDocument": "$$ROOT",
            "ns": { "$literal": { "db": &namespace.database, "coll": &namespace.collection } },
        } } };
        let of_events = self.event_stages.iter().filter(|stage| !stage.contains_key(SPLIT_STAGE));
        let stages = self.copy_stages.iter().chain([&event]).chain(of_events).cloned();
        self.copied_namespaces.is_match(&namespace.to_string()).then(|| stages.collect())
    }

    fn snapshot_id<'a>(&self, result: &'a RawDocument) -> Option<RawBsonRef<'a>> {
        result
            .get_document("_id")
            .ok()?
            .get("_id")
            .ok()?
            .filter(|_| only_filters(&self.copy_stages))
    }

    fn read(
        &mut self,
        _: &Namespace,
        result: &RawDocument,
        _: bool,
        out: &mut Vec<Record>,
    ) -> Result<()> {
        self.change(result, out)
    }

    fn change(&mut self, event: &RawDocument, out: &mut Vec<Record>) -> Result<()> {
        let Some(topic) = self.topic(event) else { return Ok(()) };
        // The topic may get the event itself, but no sink applies it to the documents.
        gaps::of_collections(event).into_iter().for_each(|(_, gap)| self.context.report_gap(gap));

        let is = |operation| event.get_str("operationType").is_ok_and(|it| it == operation);
        let value = match (self.content, event.get("fullDocument").map_err(invalid_bson)?) {
            (Content::Event, _) => Some(event),
            (_, Some(RawBsonRef::Document(document))) => Some(document),
            _ if is("update") && !self.looks_up_documents => {
                return Err(post_images::missing(format_args!("a document for the topic {topic}")));
            }
            (Content::DocumentOrTombstone, None) => None,
            (Content::DocumentUntilDelete, None) if is("delete") => {
                return Err(ConnectError::fatal(format!(
                    "A document of the topic {topic} was deleted. Set \
                     publish.full.document.only.tombstone.on.delete to true for a tombstone, or to \
                     false to leave the document in its copies."
                )));
            }
            _ => return Ok(()),
        };
        let token;
        let key = match event.get_document("documentKey") {
            _ if self.key.has_schema() => event,
            Ok(key) if self.uses_document_key => key,
            _ => {
                token = RawDocumentBuf::from_iter(
                    event.get("_id").map_err(invalid_bson)?.map(|id| (cstr!("_id"), id)),
                );
                &token
            }
        };
        out.extend(self.record(&topic, event, key, value)?);
        Ok(())
    }

    fn heartbeat(&self, position: &Position) -> Option<Record> {
        let value = SchemaAndValue::new(Schema::optional(SchemaType::Bytes), Value::Null);
        Some(Record::new(
            self.heartbeat_topic.clone(),
            SchemaAndValue::string(token_text(&position.resume)?),
            value,
        ))
    }
}
