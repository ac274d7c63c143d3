//! Debezium's settings, events and offsets.

mod definition;
mod events;
mod fields;

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_change_events::{CommonSettings, Filter, Patterns, filter};
use headwater_connect_data::{Config, Properties};
use headwater_connector_api::{Context, Problem};
use mongodb::bson::{Document, Timestamp, doc};
use mongodb::options::{Credential, Tls, TlsOptions};

use super::stream::{Scope, Split, StreamSpec};
use super::{SnapshotMode, Source};
use crate::connection::{Deployment, Namespace, invalid, parse_config};
use crate::extended_json::{parse_document, parse_documents};
pub use definition::definition;
use events::Events;
use fields::FieldRules;

const CONNECTION_STRING: &str = "mongodb.connection.string";

/// Which documents are captured.
struct Selection {
    databases: Filter,
    collections: Filter,
    snapshot_filters: BTreeMap<String, Document>,
    fields: FieldRules,
}

pub fn supports_exactly_once(properties: &Properties) -> bool {
    properties.get("snapshot.mode").is_none_or(|mode| !mode.trim().eq_ignore_ascii_case("always"))
}

pub(super) fn parse(properties: &Properties, context: &Context) -> Result<Source, Problem> {
    let settings = CommonSettings::new(parse_config(&definition(), properties)?)?;
    let config = &settings.config;
    let selection = Selection {
        databases: name_filter(config, "database")?,
        collections: name_filter(config, "collection")?,
        snapshot_filters: snapshot_filters(config)?,
        fields: FieldRules::parse(config)?,
    };
    let start_time = u64::try_from(config.long("capture.start.op.time")).ok();
    Ok(Source {
        deployment: deployment(config, context)?,
        stream: stream(&settings)?,
        snapshot_mode: match config.string("snapshot.mode") {
            "initial" => SnapshotMode::Initial,
            "initial_only" => SnapshotMode::InitialOnly,
            "always" => SnapshotMode::Always,
            "when_needed" => SnapshotMode::WhenNeeded,
            _ => SnapshotMode::NoData,
        },
        start_time: start_time.map(|time| Timestamp { time: (time >> 32) as u32, increment: time as u32 }),
        heartbeat_interval: Some(settings.duration("heartbeat.interval.ms"))
            .filter(|it| *it > Duration::ZERO),
        format: Box::new(Events::new(settings, selection, context)),
    })
}

/// What the connection string sets has priority.
fn deployment(config: &Config, context: &Context) -> Result<Deployment, Problem> {
    let mut deployment = Deployment::parse(config, CONNECTION_STRING, context)?;
    let uri = &mut deployment.uri;
    if let Some(user) = config.optional_string("mongodb.user") {
        let credential = uri.credential.get_or_insert_with(Credential::default);
        if credential.username.is_none() {
            credential.username = Some(user.to_owned());
            credential.password = config.originals().get("mongodb.password").cloned();
            credential.source.get_or_insert_with(|| config.string("mongodb.authsource").to_owned());
        }
    }
    if config.boolean("mongodb.ssl.enabled") {
        uri.tls.get_or_insert_with(|| Tls::Enabled(TlsOptions::default()));
    }
    let millis = |name| Duration::from_millis(config.long(name).unsigned_abs());
    uri.connect_timeout.get_or_insert(millis("mongodb.connect.timeout.ms"));
    uri.server_selection_timeout.get_or_insert(millis("mongodb.server.selection.timeout.ms"));
    Ok(deployment)
}

fn is_literal(config: &Config) -> bool {
    config.string("filters.match.mode") == "literal"
}

/// The regular expressions of an include or exclude list.
fn expressions(config: &Config, name: &str) -> Vec<String> {
    if is_literal(config) {
        return config.list(name).into_iter().map(regex::escape).collect();
    }
    let list = config.string(name).replace("\\,", "\0");
    list.split(',').map(|item| item.trim().replace('\0', ",")).filter(|item| !item.is_empty()).collect()
}

fn name_filter(config: &Config, subject: &str) -> Result<Filter, Problem> {
    if !is_literal(config) {
        return filter(config, subject);
    }
    let patterns = |list| {
        let name = format!("{subject}.{list}.list");
        Patterns::new(expressions(config, &name)).map_err(|reason| invalid(&name, reason))
    };
    Ok(Filter { include: patterns("include")?, exclude: patterns("exclude")? })
}

fn snapshot_filters(config: &Config) -> Result<BTreeMap<String, Document>, Problem> {
    const NAME: &str = "snapshot.collection.filter.overrides";
    let filter = |collection: &str| {
        let name = format!("{NAME}.{collection}");
        Ok((
            collection.to_owned(),
            parse_document(config.string(&name)).map_err(|reason| invalid(&name, reason))?,
        ))
    };
    config.list(NAME).into_iter().map(filter).collect()
}

fn stream(settings: &CommonSettings) -> Result<StreamSpec, Problem> {
    let config = &settings.config;
    let (mode, mut options) = (config.string("capture.mode"), Document::new());
    if mode.contains("update_full") {
        let is_lookup = config.string("capture.mode.full.update.type") == "lookup";
        options.insert("fullDocument", if is_lookup { "updateLookup" } else { "whenAvailable" });
    }
    if mode.ends_with("pre_image") {
        options.insert("fullDocumentBeforeChange", "whenAvailable");
    }
    let mut stages = parse_documents(config.string("cursor.pipeline"))
        .map_err(|reason| invalid("cursor.pipeline", reason))?;
    match config.string("cursor.pipeline.order") {
        "internal_first" => stages.insert(0, match_stage(settings)),
        "user_first" => stages.push(match_stage(settings)),
        _ => {}
    }
    let split = match config.string("cursor.oversize.handling.mode") {
        "split" => Split::Always,
        "fail" => Split::Never,
        "skip" => {
            stages.insert(0, size_stage(config)?);
            Split::Never
        }
        _ => Split::IfSupported,
    };
    Ok(StreamSpec { scope: scope(config)?, options, stages, collation: None, split })
}

fn scope(config: &Config) -> Result<Scope, Problem> {
    let target = config.optional_string("capture.target");
    let scope = match config.string("capture.scope") {
        "database" => target.map(|database| Scope::Database(database.to_owned())),
        "collection" => target.and_then(Namespace::parse).map(Scope::Collection),
        _ => Some(Scope::Deployment),
    };
    scope.ok_or_else(|| {
        invalid("capture.target", "capture.scope needs a DATABASE or a DATABASE.COLLECTION here")
    })
}

/// The server drops what is not captured, before it looks documents up.
fn match_stage(settings: &CommonSettings) -> Document {
    let kinds = [("insert", 'c'), ("update", 'u'), ("replace", 'u'), ("delete", 'd')];
    let operations: Vec<&str> =
        kinds.iter().filter(|(_, code)| !settings.skips(*code)).map(|(name, _)| *name).collect();
    let mut conditions = vec![doc! { "operationType": { "$in": operations } }];
    for (subject, parts) in [("database", &["$ns.db"][..]), ("collection", &["$ns.db", ".", "$ns.coll"])] {
        for (list, is_kept) in [("include", true), ("exclude", false)] {
            let expressions = expressions(&settings.config, &format!("{subject}.{list}.list"));
            if !expressions.is_empty() {
                let regex = format!("^(?:{})$", expressions.join("|"));
                let matches =
                    doc! { "$regexMatch": { "input": { "$concat": parts }, "regex": regex, "options": "i" } };
                conditions.push(doc! { "$expr": { "$eq": [matches, is_kept] } });
            }
        }
    }
    doc! { "$match": { "$and": conditions } }
}

fn size_stage(config: &Config) -> Result<Document, Problem> {
    const NAME: &str = "cursor.oversize.skip.threshold";
    let limit = config.int(NAME);
    if limit == 0 {
        return Err(invalid(NAME, "cursor.oversize.handling.mode=skip needs a size in bytes"));
    }
    let fits = |field: &str| doc! { "$lte": [{ "$bsonSize": field }, limit] };
    Ok(doc! { "$match": { "$expr": { "$and": [fits("$fullDocument"), fits("$fullDocumentBeforeChange")] } } })
}
