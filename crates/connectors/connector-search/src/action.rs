//! Converts a sink record to an action for the search server's bulk API.

use std::sync::Arc;

use headwater_connect_data::json::{Members, write_string};
use headwater_connect_data::{ConnectError, Record, Result, Value};
use headwater_connector_api::{Choice, Partition, SinkRecord};

use crate::config::{IdSource, OnNull};
use crate::document::{self, write_document};
use crate::indexes::Epoch;
use crate::markers::{has_marker, without_markers};
use crate::settings::{DataStream, Settings, is_index_name};

/// The maximum size of a document id. A longer one makes the server reject the whole bulk request.
const MAX_ID_BYTES: usize = 512;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Operation {
    Index,
    /// The bulk action `create`, which is used for data streams.
    Create,
    Update,
    Delete,
}

/// The index or data stream of a topic's records.
#[derive(Clone)]
pub(crate) struct Target {
    pub index: Arc<str>,
    pub epoch: Epoch,
}

/// For a document version derived from a Kafka offset: the epoch that forms the version's high
/// bits, and the partition that the offset belongs to.
pub(crate) struct Version {
    pub epoch: Epoch,
    pub partition: Partition,
}

pub(crate) struct Action {
    /// The index of the originating record among those passed to the sink's `put` call.
    pub record: usize,
    pub operation: Operation,
    pub index: Arc<str>,
    pub id: Option<String>,
    pub version: Option<Version>,
    /// Whether the document stands for a row, and the record lacks an unchanged value of that row.
    pub has_marker: bool,
    /// This action's lines in the bulk request body: the action line and the document line.
    pub lines: Vec<u8>,
}

/// Returns the name of the search index for a topic. Fails unless it is a single valid index name,
/// because transforms can set a record's topic to any text.
pub(crate) fn index_name(settings: &Settings, topic: &str) -> Result<String> {
    let name = match &settings.data_stream {
        Some(stream) => stream.name.replace("${topic}", topic),
        None => settings
            .index_names
            .get(topic)
            .map_or(topic.trim_start_matches(['-', '_', '+']), String::as_str)
            .to_owned(),
    };
    let name = name.to_lowercase();
    if !is_index_name(&name) {
        return Err(ConnectError::data(format!(
            "The topic {topic:?} is not a valid name for an index"
        )));
    }
    Ok(name)
}

/// Whether each record's Kafka offset is used as its document's version number for this topic.
pub(crate) fn is_versioned_by_offset(settings: &Settings, topic: &str) -> bool {
    is_versioned(settings, topic) && settings.version_header.is_none()
}

fn is_versioned(settings: &Settings, topic: &str) -> bool {
    settings.id_source(topic) == IdSource::Key
        && !settings.is_upsert
        && settings.data_stream.is_none()
}

/// Whether a record is a tombstone that the sink skips: null values are ignored, or they mean
/// deletion but the key identifies no document.
pub(crate) fn is_skipped(settings: &Settings, record: &Record) -> bool {
    record.is_tombstone()
        && (settings.on_null == OnNull::Ignore
            || settings.on_null == OnNull::Delete && !names_document(settings, record))
}

fn names_document(settings: &Settings, record: &Record) -> bool {
    settings.id_source(&record.topic) == IdSource::Key && !record.key.value.is_null()
}

/// The choice for a tombstone that would be skipped by default, although it could delete a document.
pub(crate) fn tombstone_choice(settings: &Settings, record: &Record) -> Option<Choice> {
    let is_needed = !settings.has_chosen_on_null
        && is_skipped(settings, record)
        && names_document(settings, record)
        && settings.data_stream.is_none();

    is_needed.then_some(Choice {
        cause: "is a tombstone",
        setting: "behavior.on.null.values",
        values: &[("delete", "delete its document"), ("ignore", "keep deleted documents")],
    })
}

impl Action {
    /// Converts a sink record to a bulk API action. An error means that the record is invalid.
    pub(crate) fn new(
        settings: &Settings,
        target: &Target,
        position: usize,
        source: &SinkRecord,
    ) -> Result<Self> {
        let record = &source.record;
        let (operation, name) = match settings {
            _ if record.is_tombstone() => (Operation::Delete, "delete"),
            Settings { data_stream: Some(_), .. } => (Operation::Create, "create"),
            Settings { is_upsert: true, .. } => (Operation::Update, "update"),
            _ => (Operation::Index, "index"),
        };
        let id = id(settings, source)?;

        let mut lines = format!("{{\"{name}\":{{\"_index\":").into_bytes();
        write_string(&mut lines, &target.index);
        if let Some(id) = &id {
            lines.extend_from_slice(b",\"_id\":");
            write_string(&mut lines, id);
        }
        if is_versioned(settings, &record.topic) {
            let version = match &settings.version_header {
                Some(header) => header_version(record, header)?,
                None => target.epoch.version(source.offset),
            };
            lines.extend_from_slice(
                format!(",\"version_type\":\"external\",\"version\":{version}").as_bytes(),
            );
        }
        lines.extend_from_slice(b"}}\n");

        let has_marker = operation != Operation::Create
            && settings.id_source(&record.topic) == IdSource::Key
            && has_marker(record, &settings.unavailable);
        if operation != Operation::Delete {
            write_source(&mut lines, settings, record, has_marker)?;
            lines.push(b'\n');
        }

        let version = is_versioned_by_offset(settings, &record.topic)
            .then(|| Version { epoch: target.epoch, partition: source.partition.clone() });
        Ok(Self {
            record: position,
            version,
            has_marker,
            operation,
            index: Arc::clone(&target.index),
            id,
            lines,
        })
    }
}

fn id(settings: &Settings, source: &SinkRecord) -> Result<Option<String>> {
    let SinkRecord { record, partition, offset } = source;
    let id = match (settings.id_source(&record.topic), &record.key.value) {
        (IdSource::Server, _) => return Ok(None),
        // Build the document id from the original topic name, before transforms, so that ids stay
        // unique if several topics are routed to one index.
        (IdSource::Position, _) => format!("{}+{}+{offset}", partition.topic, partition.index),
        (IdSource::Key, key) if key.as_str().is_some() || key.as_i64().is_some() => key.to_string(),
        (IdSource::Key, key) => {
            return Err(ConnectError::data(format!(
                "The key ({}) cannot be a document's id. Set key.ignore=true, or extract a string \
                 or integer with ExtractField$Key",
                key.type_name()
            )));
        }
    };
    if id.is_empty() || id.len() > MAX_ID_BYTES {
        return Err(ConnectError::data(format!(
            "A document's id has 1 to {MAX_ID_BYTES} bytes, not {}",
            id.len()
        )));
    }
    Ok(Some(id))
}

fn header_version(record: &Record, header: &str) -> Result<i64> {
    let version = record
        .header(header)
        .and_then(|it| it.value.as_i64().or_else(|| it.value.as_str()?.parse().ok()));
    let invalid = || {
        ConnectError::data(format!(
            "The header {header} is missing or is not a non-negative integer"
        ))
    };
    version.filter(|version| *version >= 0).ok_or_else(invalid)
}

fn write_source(
    out: &mut Vec<u8>,
    settings: &Settings,
    record: &Record,
    has_marker: bool,
) -> Result<()> {
    if settings.is_upsert {
        out.extend_from_slice(b"{\"doc_as_upsert\":true,\"doc\":");
    }

    let value = &record.value.value;
    let partial =
        (has_marker && settings.is_upsert).then(|| without_markers(value, &settings.unavailable));
    let start = out.len();
    write_document(out, partial.as_ref().unwrap_or(value), settings.compacts_maps)?;
    if let Some(stream) = &settings.data_stream {
        let document = out.split_off(start);
        write_with_timestamp(out, &String::from_utf8_lossy(&document), stream, record)?;
    }
    if settings.is_upsert {
        out.push(b'}');
    }
    Ok(())
}

/// Writes a document with the `@timestamp` that a data stream requires: a configured field, or else
/// the document's own `@timestamp`, or else the record's timestamp.
fn write_with_timestamp(
    out: &mut Vec<u8>,
    document: &str,
    stream: &DataStream,
    record: &Record,
) -> Result<()> {
    let members = Members::parse(document)?.expect("a document is an object");
    let mut fields = stream.timestamp_fields.iter().map(String::as_str).chain(["@timestamp"]);
    let timestamp = fields.find_map(|name| members.get(name).filter(|json| *json != "null"));
    out.extend_from_slice(b"{\"@timestamp\":");
    match timestamp {
        Some(json) => out.extend_from_slice(json.as_bytes()),
        None => document::write(out, &Value::from(record.timestamp_ms), true)?,
    }
    for (name, json) in members.iter().filter(|(name, _)| *name != "@timestamp") {
        out.push(b',');
        write_string(out, name);
        out.push(b':');
        out.extend_from_slice(json.as_bytes());
    }
    out.push(b'}');
    Ok(())
}
