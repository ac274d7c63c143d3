//! The Debezium-compatible settings, change events and source offsets of the MongoDB source
//! connector.

mod definition;
mod events;
mod fields;

use std::collections::BTreeMap;

use headwater_change_events::definitions::EventsConfig;
use headwater_change_events::{CommonSettings, Filter, Patterns};
use headwater_connect_data::{ConfigProblem, Named, Properties};
use headwater_connector_api::{Context, Problem};
use mongodb::bson::{Document, Timestamp, doc};
use mongodb::options::Credential;

use super::gaps::COLLECTION_OPERATIONS;
use super::stream::{Scope, Split, StreamSpec};
use super::{SnapshotMode, Source, post_images};
use crate::connection::{Deployment, Namespace, invalid};
use crate::extended_json::{parse_document, parse_documents};
pub use definition::SourceConfig;
use definition::{CaptureScope, MatchMode, Oversize, PipelineOrder, UpdateSource};
use events::Events;
use events::OVERSIZED;
use fields::FieldRules;

const CONNECTION_STRING: &str = "mongodb.connection.string";

const HOSTS: &str = "mongodb.hosts";

/// Which documents are captured.
struct Selection {
    databases: Filter,
    collections: Filter,
    snapshot_filters: BTreeMap<String, Document>,
    fields: FieldRules,
}

/// Whether the event of an update has its document, and not only the changed fields.
pub fn writes_whole_documents(properties: &Properties) -> bool {
    let config = SourceConfig::declaration().parse(properties);
    config.is_ok_and(|config| config.capture_mode.has_after())
}

pub fn supports_exactly_once(properties: &Properties) -> bool {
    !SourceConfig::declaration()
        .parse(properties)
        .is_ok_and(|config| config.snapshot_mode == SnapshotMode::Always)
}

/// Derives the connection string setting from the obsolete `mongodb.hosts`, whose value looks like
/// `rs0/a:27017,b:27017`.
pub fn implied_settings(properties: &Properties) -> Properties {
    let Some(hosts) = properties.get(HOSTS).filter(|hosts| !hosts.trim().is_empty()) else {
        return Properties::new();
    };
    let entries = Vec::from_iter(
        hosts.split(',').map(|entry| entry.trim().split_once('/').unwrap_or(("", entry.trim()))),
    );
    let addresses = Vec::from_iter(entries.iter().map(|(_, address)| *address)).join(",");
    let uri = match entries[0].0 {
        "" => format!("mongodb://{addresses}"),
        replica_set => format!("mongodb://{addresses}/?replicaSet={replica_set}"),
    };
    [(CONNECTION_STRING.to_owned(), uri)].into()
}

pub(super) fn parse(properties: &Properties, context: &Context) -> Result<Source, Problem> {
    let config = &SourceConfig::declaration().parse(properties)?;
    let settings = common(config);
    let selection = Selection {
        databases: name_filter(config, &config.included_databases, &config.excluded_databases)?,
        collections: name_filter(
            config,
            &config.included_collections,
            &config.excluded_collections,
        )?,
        snapshot_filters: snapshot_filters(config)?,
        fields: FieldRules::parse(config)?,
    };
    let start_time = u64::try_from(config.start_time).ok();
    Ok(Source {
        deployment: deployment(config, context)?,
        stream: stream(config, &settings)?,
        snapshot_mode: config.snapshot_mode,
        start_time: start_time
            .map(|time| Timestamp { time: (time >> 32) as u32, increment: time as u32 }),
        heartbeat_interval: Some(config.heartbeat_interval).filter(|interval| !interval.is_zero()),
        format: Box::new(Events::new(config, settings, selection, context)),
    })
}

fn common(config: &SourceConfig) -> CommonSettings {
    CommonSettings {
        prefix: config.prefix.0.clone(),
        snapshot_tables: config.snapshot_collections.clone(),
        skipped_operations: config.skipped_operations.clone(),
        events: EventsConfig {
            has_tombstones: config.has_tombstones,
            schema_names: config.schema_names,
            has_context_headers: config.has_context_headers,
            topic_delimiter: config.topic_delimiter.clone(),
            heartbeat_prefix: config.heartbeat_prefix.clone(),
            heartbeat_topic: config.heartbeat_topic.clone(),
            ..EventsConfig::default()
        },
        ..CommonSettings::default()
    }
}

/// Builds the connection settings. Options in the connection string take precedence.
fn deployment(config: &SourceConfig, context: &Context) -> Result<Deployment, Problem> {
    let uses_tls = config.uses_tls.is_set.then_some(*config.uses_tls);
    let mut deployment = Deployment::parse(&config.uri, &config.stores, uses_tls, context)?;
    let uri = &mut deployment.uri;
    if let Some(user) = &config.user {
        let credential = uri.credential.get_or_insert_with(Credential::default);
        if credential.username.is_none() {
            credential.username = Some(user.to_owned());
            credential.password =
                config.password.is_set.then(|| config.password.expose_verbatim().to_owned());
            credential.source.get_or_insert_with(|| config.user_database.clone());
        }
    }

    uri.connect_timeout.get_or_insert(config.connect_timeout);
    uri.server_selection_timeout.get_or_insert(config.selection_timeout);
    Ok(deployment)
}

/// The regular expressions of an include or exclude list.
fn expressions(config: &SourceConfig, list: &str) -> Vec<String> {
    let items: Vec<String> = match config.match_mode {
        MatchMode::Literal => list.split(',').map(|name| regex::escape(name.trim())).collect(),
        MatchMode::Regex => list
            .replace("\\,", "\0")
            .split(',')
            .map(|item| item.trim().replace('\0', ","))
            .collect(),
    };
    items.into_iter().filter(|item| !item.is_empty()).collect()
}

fn name_filter(
    config: &SourceConfig,
    include: &Named<String>,
    exclude: &Named<String>,
) -> Result<Filter, ConfigProblem> {
    let patterns = |list: &Named<String>| {
        Patterns::new(expressions(config, list)).map_err(|reason| list.invalid(reason))
    };
    let filter = Filter { include: patterns(include)?, exclude: patterns(exclude)? };
    if config.match_mode == MatchMode::Regex
        && !filter.include.is_empty()
        && !filter.exclude.is_empty()
    {
        return Err(exclude.invalid(format_args!("It cannot be combined with {}", include.name)));
    }
    Ok(filter)
}

fn snapshot_filters(config: &SourceConfig) -> Result<BTreeMap<String, Document>, Problem> {
    let filter = |collection: &String| {
        let name = format!("{}.{collection}", config.filtered_collections.name);
        Ok((
            collection.to_owned(),
            parse_document(config.snapshot_filters.get(collection).map_or("", |text| text.trim()))
                .map_err(|reason| invalid(&name, reason))?,
        ))
    };
    config.filtered_collections.iter().map(filter).collect()
}

fn stream(config: &SourceConfig, settings: &CommonSettings) -> Result<StreamSpec, Problem> {
    let mut options = Document::new();
    if config.capture_mode.has_after() {
        let mode = match config.update_source {
            Some(UpdateSource::Lookup) => "updateLookup",
            Some(UpdateSource::PostImage) => "whenAvailable",
            None => post_images::default_mode(&config.pipeline),
        };
        options.insert("fullDocument", mode);
    }
    if config.capture_mode.has_before() {
        options.insert("fullDocumentBeforeChange", "whenAvailable");
    }
    let mut stages =
        parse_documents(&config.pipeline).map_err(|reason| config.pipeline.invalid(reason))?;
    match config.pipeline_order {
        PipelineOrder::InternalFirst => stages.insert(0, match_stage(config, settings)),
        PipelineOrder::UserFirst => stages.push(match_stage(config, settings)),
        PipelineOrder::UserOnly => {}
    }
    let split = match config.oversize {
        Some(Oversize::Split) => Split::Always,
        Some(Oversize::Fail) => Split::Never,
        Some(Oversize::Skip) => {
            stages.insert(0, size_stage(config)?);
            Split::Never
        }
        None => Split::IfSupported,
    };
    Ok(StreamSpec { scope: scope(config)?, options, stages, collation: None, split })
}

fn scope(config: &SourceConfig) -> Result<Scope, Problem> {
    let target = config.target.as_deref();
    let scope = match config.scope {
        CaptureScope::Database => target.map(|database| Scope::Database(database.to_owned())),
        CaptureScope::Collection => target.and_then(Namespace::parse).map(Scope::Collection),
        CaptureScope::Deployment => Some(Scope::Deployment),
    };
    scope.ok_or_else(|| {
        invalid(&config.target.name, "capture.scope needs a DATABASE or a DATABASE.COLLECTION here")
    })
}

/// The `$match` stage, with which the server drops uncaptured events before it looks up their
/// documents.
fn match_stage(config: &SourceConfig, settings: &CommonSettings) -> Document {
    let kinds = [("insert", 'c'), ("update", 'u'), ("replace", 'u'), ("delete", 'd')];
    let operations: Vec<&str> =
        kinds.iter().filter(|(_, code)| !settings.skips(*code)).map(|(name, _)| *name).collect();
    let mut conditions = vec![doc! { "operationType": { "$in": operations } }];
    for (include, exclude, parts) in [
        (&config.included_databases, &config.excluded_databases, &["$ns.db"][..]),
        (&config.included_collections, &config.excluded_collections, &["$ns.db", ".", "$ns.coll"]),
    ] {
        for (list, is_kept) in [(include, true), (exclude, false)] {
            let expressions = expressions(config, list);
            if !expressions.is_empty() {
                let regex = format!("^(?:{})$", expressions.join("|"));
                let matches = doc! {
                    "$regexMatch": { "input": { "$concat": parts }, "regex": regex, "options": "i" }
                };
                conditions.push(doc! { "$expr": { "$eq": [matches, is_kept] } });
            }
        }
    }

    // The task filters the events of whole collections, because a rename has two names.
    let of_collections = doc! { "operationType": { "$in": COLLECTION_OPERATIONS.to_vec() } };
    doc! { "$match": { "$or": [{ "$and": conditions }, of_collections] } }
}

/// The stage that removes the documents from an event that is too large, and marks it.
fn size_stage(config: &SourceConfig) -> Result<Document, Problem> {
    let limit = *config.max_document_bytes;
    if limit == 0 {
        return Err(invalid(
            &config.max_document_bytes.name,
            "cursor.oversize.handling.mode=skip needs a size in bytes",
        ));
    }
    let fits = |field: &str| doc! { "$lte": [{ "$bsonSize": field }, limit] };
    let is_small = doc! { "$and": [fits("$fullDocument"), fits("$fullDocumentBeforeChange")] };
    let marked = doc! {
        "_id": "$_id",
        "operationType": "$operationType",
        "ns": "$ns",
        "documentKey": "$documentKey",
        "clusterTime": "$clusterTime",
        OVERSIZED: true,
    };
    Ok(doc! { "$replaceRoot": { "newRoot": { "$cond": [is_small, "$$ROOT", marked] } } })
}

#[cfg(test)]
mod tests {
    use headwater_connector_api::FileAccess;

    use super::*;

    #[test]
    fn the_obsolete_hosts_become_a_connection_string() {
        for (hosts, expected) in
            [("rs0/a:1, rs0/b:2", "mongodb://a:1,b:2/?replicaSet=rs0"), ("a", "mongodb://a")]
        {
            let mut properties = Properties::from([
                (HOSTS.into(), hosts.into()),
                ("topic.prefix".into(), "p".into()),
            ]);
            properties.extend(implied_settings(&properties));
            assert_eq!(properties[CONNECTION_STRING], expected);
            assert_eq!(
                parse(&properties, &Context::new("test", 0, FileAccess::Unrestricted)).err(),
                None
            );
        }
    }
}
