//! The settings, records and offsets of MongoDB's own source connector.

mod avro;
mod definition;
mod inference;
mod output;
mod records;
mod topics;

use std::time::Duration;

use headwater_connect_data::{Config, Properties};
use headwater_connector_api::{Context, Problem};
use mongodb::bson::{Bson, Document, Timestamp};

use super::stream::{Scope, Split, StreamSpec};
use super::{SnapshotMode, Source};
use crate::connection::{Deployment, Namespace, URI, invalid, parse_config};
use crate::extended_json::{self, parse_date, parse_document, parse_documents};
pub use definition::definition;
use records::Records;

const FULL_DOCUMENT_ONLY: &str = "publish.full.document.only";

/// The name of a setting of `startup.mode=copy_existing`, or its deprecated name if only that is set.
fn copy_setting(config: &Config, suffix: &str) -> String {
    let name = format!("startup.mode.copy.existing.{suffix}");
    if config.is_set(&name) { name } else { format!("copy.existing.{suffix}") }
}

fn pipeline(config: &Config, name: &str) -> Result<Vec<Document>, Problem> {
    parse_documents(config.string(name)).map_err(|reason| invalid(name, reason))
}

/// Other stages can change the order or the `_id` of the documents.
fn only_filters(stages: &[Document]) -> bool {
    stages.iter().all(|stage| stage.contains_key("$match"))
}

pub fn supports_exactly_once(properties: &Properties) -> bool {
    let stages = |config: Config| pipeline(&config, &copy_setting(&config, "pipeline"));
    parse_config(&definition(), properties).and_then(stages).is_ok_and(|stages| only_filters(&stages))
}

pub(super) fn parse(properties: &Properties, context: &Context) -> Result<Source, Problem> {
    let config = parse_config(&definition(), properties)?;
    let mode = config.string("startup.mode");
    let copies = mode == "copy_existing" || (mode.is_empty() && config.boolean("copy.existing"));
    let heartbeat_ms = config.long("heartbeat.interval.ms").unsigned_abs();
    Ok(Source {
        deployment: Deployment::parse(&config, URI, context)?,
        stream: stream(&config)?,
        snapshot_mode: if copies { SnapshotMode::Initial } else { SnapshotMode::NoData },
        start_time: start_time(&config)?.filter(|_| mode == "timestamp"),
        heartbeat_interval: (heartbeat_ms > 0).then(|| Duration::from_millis(heartbeat_ms)),
        format: Box::new(Records::new(&config, context)?),
    })
}

fn stream(config: &Config) -> Result<StreamSpec, Problem> {
    let scope = match (config.optional_string("database"), config.optional_string("collection")) {
        (None, None) => Scope::Deployment,
        (None, Some(_)) => return Err(invalid("database", "It is required if collection is set")),
        (Some(database), None) => Scope::Database(database.to_owned()),
        (Some(database), Some(collection)) => Scope::Collection(Namespace::new(database, collection)),
    };
    let mut options = Document::new();
    let full_document = match config.string("change.stream.full.document") {
        // With any other value, an update without its document would silently give no record.
        mode if mode != "required" && config.boolean(FULL_DOCUMENT_ONLY) => "updateLookup",
        mode => mode,
    };
    let before = config.string("change.stream.full.document.before.change");
    for (name, mode) in [("fullDocument", full_document), ("fullDocumentBeforeChange", before)] {
        if !["", "default"].contains(&mode) {
            options.insert(name, mode);
        }
    }
    if config.boolean("change.stream.show.expanded.events") {
        options.insert("showExpandedEvents", true);
    }
    let collation = config.optional_string("collation").map(parse_document).transpose();
    let collation = collation.map_err(|reason| invalid("collation", reason))?;
    Ok(StreamSpec {
        scope,
        options,
        stages: pipeline(config, "pipeline")?,
        collation,
        split: Split::IfSupported,
    })
}

fn start_time(config: &Config) -> Result<Option<Timestamp>, Problem> {
    const NAME: &str = "startup.mode.timestamp.start.at.operation.time";
    let Some(text) = config.optional_string(NAME) else { return Ok(None) };
    if let Ok(Bson::Timestamp(time)) = extended_json::parse(text) {
        return Ok(Some(time));
    }
    let seconds =
        text.parse().ok().or_else(|| u32::try_from(parse_date(text)?.timestamp_millis() / 1000).ok());
    let time = seconds
        .ok_or_else(|| invalid(NAME, "Expected seconds since 1970, an ISO 8601 time or a $timestamp"))?;
    Ok(Some(Timestamp { time, increment: 0 }))
}
