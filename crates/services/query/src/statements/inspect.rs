//! SHOW, DESCRIBE and EXPLAIN. They leave out what uses a topic that the caller may not describe.

use std::collections::BTreeSet;
use std::time::Duration;

use headwater_host::AclOperation;
use headwater_sql::ast::{Listing, Name};
use headwater_sql::functions::{self, Body, Function};
use headwater_sql::{
    Column, ColumnRole, Field, KEYWORDS, PROCESSING_LOG, PersistentQuery, Planned, Source, SourceKind, Type,
    processing_log_source, suggestion,
};
use serde_json::{Map, Value, json};

use super::Session;
use super::names::visible_statement;
use crate::api::{Names, RunningQuery, SourceNames};
use crate::catalog::State;
use crate::failure::{Failure, Result};
use crate::server::Call;
use crate::{persistent, properties};

/// A listing does not wait longer for the offsets of all its queries.
const LAG_TIMEOUT: Duration = Duration::from_secs(5);

fn schema(ty: &Type) -> Value {
    let mut info = json!({"type": ty.base_name(), "fields": null, "memberSchema": null});
    match ty {
        Type::Array(member) | Type::Map(_, member) => info["memberSchema"] = schema(member),
        Type::Struct(fields) => info["fields"] = fields.iter().map(field).collect(),
        Type::Decimal { precision, scale } => {
            info["parameters"] = json!({"precision": precision, "scale": scale})
        }
        _ => {}
    }
    info
}

/// `typeText` is an addition to ksqlDB's fields, as are `lag`, `skippedRecords`, `guarantee` and `createdBy` below.
fn field(field: &Field) -> Value {
    json!({"name": field.name, "schema": schema(&field.ty), "typeText": field.ty.to_string()})
}

fn column(column: &Column) -> Value {
    let mut info = field(&Field::new(&column.name, column.ty.clone()));
    match &column.role {
        ColumnRole::Value => {}
        ColumnRole::Key => info["type"] = "KEY".into(),
        ColumnRole::Headers => info["type"] = "HEADER".into(),
        ColumnRole::Header(key) => (info["type"], info["headerKey"]) = ("HEADER".into(), key.as_str().into()),
    }
    info
}

fn kind_name(kind: SourceKind) -> &'static str {
    if kind == SourceKind::Table { "TABLE" } else { "STREAM" }
}

fn topics_of(query: &PersistentQuery) -> Vec<&str> {
    query.plan.sources().into_iter().chain(&query.plan.sink).map(|source| source.topic.as_str()).collect()
}

/// The declared streams or tables, and then the processing log unless a declared source has its name.
fn visible_sources(call: &Call, state: &State, kind: SourceKind, visible: &BTreeSet<String>) -> Vec<Source> {
    let is_declared = state.catalog.source(PROCESSING_LOG).is_some();
    let log = (!is_declared).then(|| processing_log_source(&call.server.processing_log.topic));
    let sources = state.catalog.sources().chain(&log);
    sources.filter(|source| source.kind == kind && visible.contains(&source.topic)).cloned().collect()
}

fn visible_queries<'a>(state: &'a State, visible: &BTreeSet<String>) -> Vec<&'a PersistentQuery> {
    state
        .catalog
        .queries()
        .filter(|query| topics_of(query).iter().all(|topic| visible.contains(*topic)))
        .collect()
}

fn running(call: &Call, state: &State, query: &PersistentQuery) -> RunningQuery {
    let application = state.application(&query.id);
    let error = call
        .server
        .persistent
        .get(&application)
        .and_then(|instance| instance.error)
        .filter(|_| !query.paused);
    RunningQuery {
        id: query.id.clone(),
        statement: query.statement.clone(),
        state: if query.paused { "PAUSED" } else { error.as_ref().map_or("RUNNING", |_| "ERROR") },
        error,
        created_by: state.origins.get(&query.id).map(|origin| origin.user.clone()).unwrap_or_default(),
        group: call.server.name(&application),
        source_topics: query
            .plan
            .sources()
            .iter()
            .map(|it| it.topic.clone())
            .collect::<BTreeSet<_>>()
            .into_iter()
            .collect(),
        sink_topic: query.plan.sink.as_ref().map(|sink| sink.topic.clone()),
        lag: None,
        skipped_records: None,
        guarantee: persistent::guarantee(&call.server, query),
    }
}

async fn with_lag(call: &Call, state: &State, queries: &[&PersistentQuery]) -> Vec<RunningQuery> {
    let (deadline, mut all) = (tokio::time::Instant::now() + LAG_TIMEOUT, Vec::new());
    for query in queries {
        let progress = tokio::time::timeout_at(
            deadline,
            persistent::offsets::progress(&call.server, &state.application(&query.id), query),
        )
        .await;
        let (lag, skipped_records) =
            progress.ok().and_then(Result::ok).map(|it| (it.lag, it.skipped_records)).unzip();
        all.push(RunningQuery { lag, skipped_records, ..running(call, state, query) });
    }
    all
}

pub(crate) async fn running_queries(call: &Call) -> Result<Vec<RunningQuery>> {
    let state = call.state().await?;
    let queries = visible_queries(&state, &call.visible_topics(&state).await?);
    Ok(with_lag(call, &state, &queries).await)
}

fn query_summary(query: &PersistentQuery, running: &RunningQuery) -> Value {
    let sinks: Vec<_> = query.plan.sink.iter().map(|sink| &sink.name).collect();
    json!({
        "id": query.id, "queryString": query.statement, "queryType": "PERSISTENT", "state": running.state,
        "statusCount": {running.state: 1}, "sinks": sinks, "sinkKafkaTopics": running.sink_topic.as_slice(),
        "lag": running.lag, "createdBy": running.created_by,
        "skippedRecords": running.skipped_records,
    })
}

fn plan_description(query: &PersistentQuery) -> Value {
    let (sources, sink) = (query.plan.sources(), query.plan.sink.as_ref());
    json!({
        "id": query.id, "statementText": query.statement, "queryType": "PERSISTENT", "executionPlan": query.plan.to_string(),
        "windowType": sink.and_then(|it| it.window.as_ref()).map(|it| it.name()),
        "fields": sink.iter().flat_map(|it| &it.columns).map(column).collect::<Vec<_>>(),
        "sources": sources.iter().map(|it| &it.name).collect::<Vec<_>>(), "sinks": sink.map(|it| &it.name).as_slice(),
        "overriddenProperties": query.properties, "topology": "", "ksqlHostQueryStatus": {}, "queryErrors": [], "tasksMetadata": [],
    })
}

fn query_description(call: &Call, query: &PersistentQuery, running: &RunningQuery) -> Value {
    let mut description = plan_description(query);
    let error = |message| json!({"timestamp": jiff::Timestamp::now().as_millisecond(), "errorMessage": message, "type": "UNKNOWN"});
    description["queryErrors"] = running.error.iter().map(error).collect();
    description["ksqlHostQueryStatus"] =
        json!({call.server.context.advertised_address().to_string(): running.state});
    description["state"] = running.state.into();
    description["consumerGroupId"] = running.group.as_str().into();
    description["skippedRecords"] = running.skipped_records.into();
    description["guarantee"] = running.guarantee.into();
    description["lag"] = running.lag.into();
    description["createdBy"] = running.created_by.as_str().into();
    description
}

async fn queries(call: &Call, state: &State, extended: bool) -> Result<Value> {
    let queries = visible_queries(state, &call.visible_topics(state).await?);
    let running = with_lag(call, state, &queries).await;
    if extended {
        let descriptions: Vec<_> =
            queries.iter().zip(&running).map(|(query, it)| query_description(call, query, it)).collect();
        return Ok(json!({"@type": "query_descriptions", "queryDescriptions": descriptions}));
    }
    let mut all: Vec<_> =
        queries.iter().zip(&running).map(|(query, running)| query_summary(query, running)).collect();
    for (id, query) in call.server.transient.visible(call).await? {
        all.push(json!({
            "id": id, "queryString": query.statement, "queryType": if query.is_push { "PUSH" } else { "PULL" }, "state": "RUNNING",
            "statusCount": {"RUNNING": 1}, "sinks": [], "sinkKafkaTopics": [],
            "skippedRecords": query.skipped_records.load(std::sync::atomic::Ordering::Relaxed),
        }));
    }
    Ok(json!({"@type": "queries", "queries": all}))
}

/// Lists topics with each partition's replica count. Names that start with an underscore are included only with `all`.
async fn topics(call: &Call, all: bool) -> Result<Vec<(String, Vec<usize>)>> {
    let admin = call.caller.clients().admin()?;
    let described = admin.run(async move |admin| {
        let names = admin.list_topics(all).await?.into_iter().map(|topic| topic.name);
        let names: Vec<_> = names.filter(|name| all || !name.starts_with('_')).collect();
        if names.is_empty() { Ok(Vec::new()) } else { admin.describe_topics(&names).await }
    });
    let described = described.await??.into_iter().filter_map(|(_, topic)| topic.ok());
    let mut topics: Vec<_> =
        described.map(|it| (it.name, it.partitions.iter().map(|it| it.replicas.len()).collect())).collect();
    topics.sort();
    Ok(topics)
}

fn function_type(function: &Function) -> &'static str {
    match function.body {
        Body::Aggregate(_) => "AGGREGATE",
        Body::Table(_) => "TABLE",
        _ => "SCALAR",
    }
}

pub(super) async fn show(
    call: &Call,
    state: &State,
    session: &Session,
    what: Listing,
    extended: bool,
) -> Result<Value> {
    Ok(match what {
        Listing::Streams | Listing::Tables => {
            let (kind, name) = if what == Listing::Tables {
                (SourceKind::Table, "tables")
            } else {
                (SourceKind::Stream, "streams")
            };
            if extended {
                return describe_all(call, state, kind, true).await;
            }
            let visible = call.visible_topics(state).await?;
            let sources = visible_sources(call, state, kind, &visible);
            let info = |it: &Source| {
                json!({"type": kind_name(kind), "name": it.name, "topic": it.topic, "keyFormat": it.key_format.format.name(),
                    "valueFormat": it.value_format.format.name(), "isWindowed": it.window.is_some()})
            };
            json!({"@type": name, name: sources.iter().map(info).collect::<Vec<_>>()})
        }
        Listing::Topics | Listing::AllTopics => {
            let topics = topics(call, what == Listing::AllTopics).await?.into_iter();
            let topics: Vec<_> =
                topics.map(|(name, replicas)| json!({"name": name, "replicaInfo": replicas})).collect();
            json!({"@type": "kafka_topics", "topics": topics})
        }
        Listing::Queries => queries(call, state, extended).await?,
        Listing::Properties => {
            let property = |(name, value)| json!({"name": name, "scope": "KSQL", "value": value, "editable": true, "level": "QUERY"});
            let all: Vec<_> =
                properties::all(call.server.context.settings(), &session.properties).map(property).collect();
            let overwritten: Vec<_> = session.properties.keys().collect();
            json!({"@type": "properties", "properties": all, "overwrittenProperties": overwritten, "defaultProperties": []})
        }
        Listing::Functions => function_names(),
        Listing::Types => {
            let described = |ty: &Type| {
                let mut info = schema(ty);
                info["typeText"] = ty.to_string().into();
                info
            };
            let types: Map<_, _> =
                state.catalog.types().map(|(name, ty)| (name.to_owned(), described(ty))).collect();
            json!({"@type": "type_list", "types": types})
        }
        Listing::Variables => {
            let all: Vec<_> =
                session.variables.iter().map(|(name, value)| json!({"name": name, "value": value})).collect();
            json!({"@type": "variables", "variables": all})
        }
        Listing::Connectors
        | Listing::SourceConnectors
        | Listing::SinkConnectors
        | Listing::ConnectorPlugins => {
            unreachable!("`run` sends these to Kafka Connect")
        }
    })
}

fn function_names() -> Value {
    let all = functions::families().flat_map(|(family, rows)| rows.iter().map(move |row| (family, row)));
    let all: Vec<_> = all
        .map(|(family, it)| json!({"name": it.name, "type": function_type(it), "category": family}))
        .collect();
    json!({"@type": "function_names", "functions": all})
}

async fn source_description(
    call: &Call,
    state: &State,
    source: &Source,
    visible: &BTreeSet<String>,
    extended: bool,
) -> Result<Value> {
    let statement = visible_statement(call, state, source).await?;
    let described = match extended {
        true => call
            .caller
            .clients()
            .admin()?
            .describe_topic(&source.topic)
            .await
            .map(|it| it.partitions)
            .unwrap_or_default(),
        false => Vec::new(),
    };
    let queries = visible_queries(state, visible);
    let summaries = |of: Vec<&PersistentQuery>| -> Vec<Value> {
        of.into_iter()
            .filter(|it| queries.contains(it))
            .map(|it| query_summary(it, &running(call, state, it)))
            .collect()
    };
    Ok(json!({
        "name": source.name, "type": kind_name(source.kind), "topic": source.topic, "statement": statement, "extended": extended,
        "fields": source.columns.iter().map(column).collect::<Vec<_>>(), "windowType": source.window.as_ref().map(|it| it.name()),
        "keyFormat": source.key_format.format.name(), "valueFormat": source.value_format.format.name(),
        "timestamp": source.timestamp.as_ref().map_or("", |it| it.column.as_str()),
        "readQueries": summaries(state.catalog.readers(&source.name).collect()),
        "writeQueries": summaries(state.catalog.writers(&source.name).collect()),
        "partitions": described.len(), "replication": described.first().map_or(0, |first| first.replicas.len()),
        "statistics": "", "errorStats": "", "queryOffsetSummaries": [], "sourceConstraints": [], "clusterStatistics": [], "clusterErrorStats": [],
    }))
}

fn unknown(name: &Name, message: String) -> Failure {
    headwater_sql::Error { position: Some(name.position), ..headwater_sql::Error::new(message) }.into()
}

pub(super) async fn describe(call: &Call, state: &State, name: &Name, extended: bool) -> Result<Value> {
    let visible = call.visible_topics(state).await?;
    let log = (name.text == PROCESSING_LOG).then(|| processing_log_source(&call.server.processing_log.topic));
    let Some(source) = state.catalog.source(&name.text).or(log.as_ref()) else {
        let known = state
            .catalog
            .sources()
            .filter(|source| visible.contains(&source.topic))
            .map(|source| source.name.as_str());
        let hint = Some(suggestion(&name.text, known)).filter(|hint| !hint.is_empty());
        let hint = hint
            .unwrap_or_else(|| " For the columns of a topic, use EXPLAIN SELECT * FROM topic.".to_owned());
        return Err(unknown(name, format!("There is no stream or table {}.{hint}", name.text)));
    };
    call.require(AclOperation::Describe, &source.topic).await?;
    Ok(
        json!({"@type": "sourceDescription", "sourceDescription": source_description(call, state, source, &visible, extended).await?}),
    )
}

pub(super) async fn describe_all(
    call: &Call,
    state: &State,
    kind: SourceKind,
    extended: bool,
) -> Result<Value> {
    let (visible, mut descriptions) = (call.visible_topics(state).await?, Vec::new());
    for source in visible_sources(call, state, kind, &visible) {
        descriptions.push(source_description(call, state, &source, &visible, extended).await?);
    }
    Ok(json!({"@type": "source_descriptions", "sourceDescriptions": descriptions}))
}

pub(super) fn describe_function(name: &Name) -> Result<Value> {
    let hint = || suggestion(&name.text, functions::all().map(|function| function.name));
    let function = functions::find(&name.text)
        .ok_or_else(|| unknown(name, format!("There is no function {}.{}", name.text, hint())))?;
    let overload = |signature: &&str| {
        let (parameters, result) = signature.trim_start_matches('(').rsplit_once(") ").unwrap_or_default();
        let mut depth = 0;
        let is_separator = |letter: char| {
            depth += i32::from(letter == '<') - i32::from(letter == '>');
            letter == ',' && depth == 0
        };
        let argument = |(name, ty): (&str, &str)| json!({"name": name, "type": ty.trim_end_matches('.'), "description": "", "isVariadic": ty.ends_with("...")});
        let arguments: Vec<_> =
            parameters.split(is_separator).filter_map(|it| it.trim().split_once(' ')).map(argument).collect();
        json!({"arguments": arguments, "returnType": result, "description": format!("{}{signature}", function.name)})
    };
    let (expression, result) = function.example;
    Ok(json!({
        "@type": "describe_function", "name": function.name, "type": function_type(function), "author": "Headwater", "version": "", "path": "internal",
        "description": format!("{}\nExample: {expression} is {result}", function.description),
        "functions": function.signatures.iter().map(overload).collect::<Vec<_>>(),
    }))
}

pub(super) async fn explain_query(call: &Call, state: &State, id: &str) -> Result<Value> {
    let queries = visible_queries(state, &call.visible_topics(state).await?);
    let absent =
        || Failure::statement(format!("There is no persistent query {id}. SHOW QUERIES lists them."));
    let query = queries.into_iter().find(|query| query.id.eq_ignore_ascii_case(id)).ok_or_else(absent)?;
    let running = with_lag(call, state, &[query]).await;
    Ok(json!({"@type": "queryDescription", "queryDescription": query_description(call, query, &running[0])}))
}

pub(super) async fn explain(call: &Call, planned: Planned, text: &str) -> Result<Value> {
    let (description, topics) = match &planned {
        Planned::Select(select) => {
            let description = json!({
                "id": "", "statementText": text, "queryType": if select.is_push { "PUSH" } else { "PULL" }, "executionPlan": select.to_string(),
                "fields": select.columns.iter().map(field).collect::<Vec<_>>(), "sinks": [], "overriddenProperties": {}, "topology": "",
                "sources": select.inputs.iter().map(|it| &it.source.name).collect::<Vec<_>>(),
                "ksqlHostQueryStatus": {}, "queryErrors": [], "tasksMetadata": [],
            });
            (description, select.inputs.iter().map(|it| it.source.topic.as_str()).collect())
        }
        Planned::Command(prepared) if let Some(query) = prepared.command.query() => {
            (plan_description(query), topics_of(query))
        }
        _ => {
            return Err(Failure::statement(
                "EXPLAIN takes a statement that has a SELECT, or the id of a query.",
            ));
        }
    };
    for topic in topics {
        call.require(AclOperation::Describe, topic).await?;
    }
    Ok(json!({"@type": "queryDescription", "queryDescription": description}))
}

/// A name as a statement has to spell it. Names without quotes are taken in upper case, but those of topics as they are.
fn spelled(name: &str, is_topic: bool) -> String {
    let is_letter = |it: char| it == '_' || it.is_ascii_uppercase() || is_topic && it.is_ascii_lowercase();
    let is_plain = name.starts_with(is_letter) && name.chars().all(|it| is_letter(it) || it.is_ascii_digit());
    if is_plain { name.to_owned() } else { format!("`{}`", name.replace('`', "``")) }
}

pub(crate) async fn names(call: &Call) -> Result<Names> {
    let state = call.state().await?;
    let visible = call.visible_topics(&state).await?;
    let topics = call.caller.clients().admin()?.list_topics().await?;
    let source = |it: &Source| SourceNames {
        name: spelled(&it.name, false),
        columns: it.columns.iter().map(|it| spelled(&it.name, false)).collect(),
        types: it.columns.iter().map(|it| it.ty.to_string()).collect(),
        kind: kind_name(it.kind).to_owned(),
    };
    Ok(Names {
        sources: state
            .catalog
            .sources()
            .filter(|source| visible.contains(&source.topic))
            .map(source)
            .collect(),
        topics: topics
            .iter()
            .filter(|topic| !topic.name.starts_with('_'))
            .map(|topic| spelled(&topic.name, true))
            .collect(),
        queries: visible_queries(&state, &visible).iter().map(|query| spelled(&query.id, false)).collect(),
        functions: functions::all().map(|function| function.name.to_owned()).collect(),
        keywords: KEYWORDS.iter().map(|keyword| (*keyword).to_owned()).collect(),
    })
}
