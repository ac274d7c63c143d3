//! The settings, records and offsets of MongoDB's own source connector.

mod avro;
mod definition;
mod inference;
mod output;
mod records;
mod topics;

use headwater_connect_data::{ConfigProblem, Named, Properties};
use headwater_connector_api::{Context, Problem};
use mongodb::bson::{Bson, Document, Timestamp};

use super::stream::{Scope, Split, StreamSpec};
use super::{SnapshotMode, Source, post_images};
use crate::connection::Namespace;
use crate::extended_json::{self, parse_date, parse_document, parse_documents};
pub use definition::SourceConfig;
use definition::{FullDocument, PreImage, StartupMode};
use records::Records;

fn copy_stages(config: &SourceConfig) -> Result<Vec<Document>, ConfigProblem> {
    pipeline(config.copy_pipeline.or_alias(&config.former_copy_pipeline))
}

fn pipeline(setting: &Named<String>) -> Result<Vec<Document>, ConfigProblem> {
    parse_documents(setting).map_err(|reason| setting.invalid(reason))
}

/// Whether the pipeline has only `$match` stages. Other stages can change the order or the `_id` of
/// the documents.
fn only_filters(stages: &[Document]) -> bool {
    stages.iter().all(|stage| stage.contains_key("$match"))
}

pub fn supports_exactly_once(properties: &Properties) -> bool {
    SourceConfig::declaration()
        .parse(properties)
        .and_then(|config| copy_stages(&config))
        .is_ok_and(|stages| only_filters(&stages))
}

pub(super) fn parse(properties: &Properties, context: &Context) -> Result<Source, Problem> {
    let config = SourceConfig::declaration().parse(properties)?;
    let mode = config.startup_mode;
    let copies = mode == StartupMode::CopyExisting
        || (mode == StartupMode::Unset && config.former_copy_existing);
    Ok(Source {
        deployment: config.connection.deployment(context)?,
        stream: stream(&config)?,
        snapshot_mode: if copies { SnapshotMode::Initial } else { SnapshotMode::NoData },
        start_time: start_time(&config)?.filter(|_| mode == StartupMode::Timestamp),
        heartbeat_interval: Some(config.heartbeat_interval).filter(|interval| !interval.is_zero()),
        format: Box::new(Records::new(&config, context)?),
    })
}

fn stream(config: &SourceConfig) -> Result<StreamSpec, Problem> {
    let scope = match (&*config.database, &config.collection) {
        (None, None) => Scope::Deployment,
        (None, Some(_)) => {
            return Err(config.database.invalid("It is required if collection is set").into());
        }
        (Some(database), None) => Scope::Database(database.to_owned()),
        (Some(database), Some(collection)) => {
            Scope::Collection(Namespace::new(database, collection))
        }
    };

    let mut options = Document::new();
    let full_document = match config.full_document {
        FullDocument::Default | FullDocument::WhenAvailable if config.has_only_documents => {
            Some(post_images::default_mode(&config.pipeline).to_owned())
        }
        FullDocument::Default => None,
        mode => Some(mode.to_string()),
    };
    options.extend(full_document.map(|mode| ("fullDocument".to_owned(), mode.into())));
    if config.pre_image != PreImage::Default {
        options.insert("fullDocumentBeforeChange", config.pre_image.to_string());
    }
    if config.has_expanded_events {
        options.insert("showExpandedEvents", true);
    }

    let collation = config.collation.as_deref().map(parse_document).transpose();
    let collation = collation.map_err(|reason| config.collation.invalid(reason))?;

    Ok(StreamSpec {
        scope,
        options,
        stages: pipeline(&config.pipeline)?,
        collation,
        split: Split::IfSupported,
    })
}

fn start_time(config: &SourceConfig) -> Result<Option<Timestamp>, Problem> {
    let Some(text) = &*config.start_time else { return Ok(None) };
    if let Ok(Bson::Timestamp(time)) = extended_json::parse(text) {
        return Ok(Some(time));
    }
    let seconds = text
        .parse()
        .ok()
        .or_else(|| u32::try_from(parse_date(text)?.timestamp_millis() / 1000).ok());
    let time = seconds.ok_or_else(|| {
        config.start_time.invalid("Expected seconds since 1970, an ISO 8601 time or a $timestamp")
    })?;
    Ok(Some(Timestamp { time, increment: 0 }))
}
