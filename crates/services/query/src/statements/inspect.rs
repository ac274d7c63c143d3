//! Executes SHOW, DESCRIBE and EXPLAIN. Their results omit streams, tables and queries that use a
//! topic which the caller is not authorized to describe.

use std::collections::BTreeSet;
use std::time::Duration;

use headwater_host::AclOperation;
use headwater_host::platform::sql::OutdatedQuery;
use headwater_sql::ast::{Listing, Name};
use headwater_sql::{
    Collection, CollectionKind, Consistency, KEYWORDS, NewTopic, Outdated, PROCESSING_LOG,
    PersistentQuery, Planned, Type, processing_log_collection, suggestion,
};

use super::names::visible_statement;
use super::{Session, functions, indexes, unknown};
use crate::api::{Names, QueryState, RunningQuery, SourceNames};
use crate::catalog::State;
use crate::failure::{Failure, Result};
use crate::health::listings;
use crate::ksql::description::{
    CustomType, FieldInfo, QueryDescription, QueryError, QueryStatus, QuerySummary,
    SourceDescription, SourceSummary,
};
use crate::ksql::entity::{Entity, Property, TopicSummary, Variable, Warning};
use crate::persistent::offsets::{committed, left_out};
use crate::properties::Properties;
use crate::server::Call;
use crate::{persistent, properties};

/// The total time that a listing of queries waits for the offsets from which their lag is computed.
const LAG_TIMEOUT: Duration = Duration::from_secs(5);
/// The same for the offsets that have the count of unmatched records.
const OFFSETS_TIMEOUT: Duration = Duration::from_secs(2);

fn kind_name(kind: CollectionKind) -> &'static str {
    if kind == CollectionKind::Table { "TABLE" } else { "STREAM" }
}

fn topics_of(query: &PersistentQuery) -> Vec<&str> {
    query
        .plan
        .sources()
        .into_iter()
        .chain(&query.plan.sink)
        .map(|source| source.topic.as_str())
        .collect()
}

/// Lists the streams or tables that the caller may see. The built-in processing log stream
/// comes last, unless a declared stream or table has the same name.
async fn visible_sources(
    call: &Call,
    state: &State,
    kind: CollectionKind,
    visible: &BTreeSet<String>,
) -> Result<Vec<Collection>> {
    let granted = call.granted_relations(state).await?;
    let is_declared = state.catalog.collection(PROCESSING_LOG).is_some();
    let log = (!is_declared).then(|| processing_log_collection(&call.server.processing_log.topic));
    let sources = state.catalog.collections().chain(&log);
    let is_visible = |it: &&Collection| visible.contains(&it.topic) || granted.contains(&it.name);
    Ok(sources.filter(|source| source.kind == kind).filter(is_visible).cloned().collect())
}

fn visible_queries<'a>(state: &'a State, visible: &BTreeSet<String>) -> Vec<&'a PersistentQuery> {
    state
        .catalog
        .queries()
        .filter(|query| topics_of(query).iter().all(|topic| visible.contains(*topic)))
        .collect()
}

fn describe_running_query(call: &Call, state: &State, query: &PersistentQuery) -> RunningQuery {
    RunningQuery {
        id: query.id.clone(),
        statement: query.statement.clone(),
        state: listings::query_state(&call.server, state, query),
        error: None,
        created_by: state
            .origins
            .get(&query.id)
            .map(|origin| origin.user.clone())
            .unwrap_or_default(),
        group: call.server.name(&state.application(&query.id)),
        view: (query.plan.sink.as_ref())
            .filter(|_| query.keeps_view())
            .map(|view| spelled(&view.name, false)),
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
        freshness: None,
        outdated: None,
    }
}

async fn with_lag(
    call: &Call,
    state: &State,
    queries: &[&PersistentQuery],
) -> Result<Vec<RunningQuery>> {
    let mut freshness = listings::freshness(call, state, queries).await;
    let deadline = tokio::time::Instant::now() + LAG_TIMEOUT;
    let mut all = Vec::new();
    for query in queries {
        let progress = tokio::time::timeout_at(
            deadline,
            persistent::offsets::progress(&call.server, &state.application(&query.id), query),
        )
        .await;
        let (lag, skipped_records) =
            progress.ok().and_then(Result::ok).map(|it| (it.lag, it.skipped_records)).unzip();
        all.push(RunningQuery {
            lag,
            skipped_records,
            error: listings::query_error(call, state, query).await,
            freshness: freshness.remove(&query.id),
            ..describe_running_query(call, state, query)
        });
    }
    Ok(all)
}

pub(crate) async fn running_queries(call: &Call) -> Result<Vec<RunningQuery>> {
    let state = call.state().await?;
    let queries = visible_queries(&state, &call.visible_topics(&state).await?);
    let mut all = with_lag(call, &state, &queries).await?;

    // A server with ksqlDB's dialect would give a new query the same values.
    let dialect = properties::dialect(call.server.context.settings(), &Properties::new());
    for (running, query) in all.iter_mut().zip(queries) {
        let is_chosen = dialect == Some(query.plan.dialect()) && !query.plan.is_view();
        let outdated = state.catalog.outdated(query).filter(|_| !is_chosen);
        running.outdated =
            outdated.map(|Outdated { rules, replacement }| OutdatedQuery { rules, replacement });
    }
    Ok(all)
}

/// The warnings about the persistent query with this id, or about all that the caller may see.
pub(super) async fn query_warnings(
    call: &Call,
    state: &State,
    id: Option<&str>,
) -> Result<Vec<Warning>> {
    let mut queries = visible_queries(state, &call.visible_topics(state).await?);
    queries.retain(|query| id.is_none_or(|id| query.id.eq_ignore_ascii_case(id)));
    Ok(listings::query_warnings(call, state, &queries).await)
}

fn query_summary(query: &PersistentQuery, running: &RunningQuery) -> QuerySummary {
    QuerySummary {
        id: query.id.clone(),
        query_string: query.statement.clone(),
        query_type: "PERSISTENT",
        state: running.state,
        status_count: [(running.state, 1)].into(),
        sinks: query.plan.sink.iter().map(|sink| sink.name.clone()).collect(),
        sink_kafka_topics: running.sink_topic.as_slice().to_vec(),
        skipped_records: running.skipped_records,
        lag: Some(running.lag),
        created_by: Some(running.created_by.clone()),
        freshness: running.freshness.clone(),
    }
}

/// `new_topic` is the topic that the query's statement would create.
fn plan_description(
    state: &State,
    query: &PersistentQuery,
    new_topic: Option<&NewTopic>,
) -> QueryDescription {
    let sink = query.plan.sink.as_ref();
    let mut execution_plan = format!("Dialect: {}\n{}", query.plan.dialect().name(), query.plan);
    if query.plan.is_view() {
        let consistency = state.catalog.consistency(&query.plan);
        let stored = sink.and_then(|view| query.topics.get(&view.topic));
        let is_partitioned = stored.is_some_and(|topic| topic.end_offsets.len() > 1)
            || new_topic.is_some_and(|topic| topic.partitions > 1);
        let exception = match consistency {
            Consistency::WholeTransactions { .. } if is_partitioned => {
                ", but eventual for a sink, because the view's topic has several partitions"
            }
            _ => "",
        };
        execution_plan = format!("{}\n{consistency}{exception}\n", execution_plan.trim_end());
    }

    QueryDescription {
        id: query.id.clone(),
        statement_text: query.statement.clone(),
        query_type: "PERSISTENT",
        execution_plan,
        window_type: Some(sink.and_then(|it| it.window.as_ref()).map(|it| it.name())),
        fields: sink.iter().flat_map(|it| &it.columns).map(FieldInfo::from).collect(),
        sources: query.plan.sources().iter().map(|it| it.name.clone()).collect(),
        sinks: sink.iter().map(|it| it.name.clone()).collect(),
        overridden_properties: query.properties.clone(),
        ..QueryDescription::default()
    }
}

fn query_description(
    call: &Call,
    state: &State,
    query: &PersistentQuery,
    running: &RunningQuery,
) -> QueryDescription {
    let timestamp = jiff::Timestamp::now().as_millisecond();
    let error = |error_message| QueryError { kind: "UNKNOWN", timestamp, error_message };
    let address = call.server.context.advertised_address().to_string();
    QueryDescription {
        query_errors: running.error.iter().cloned().map(error).collect(),
        ksql_host_query_status: [(address, running.state)].into(),
        status: Some(QueryStatus {
            state: running.state,
            consumer_group_id: running.group.clone(),
            unmatched_records: None,
            skipped_records: running.skipped_records,
            guarantee: running.guarantee,
            lag: running.lag,
            freshness: running.freshness.clone(),
            created_by: running.created_by.clone(),
            owner_groups_confirmed_ms: state
                .owners
                .of_query(&query.id, &running.created_by)
                .and_then(|owner| owner.groups_issued_ms),
        }),
        ..plan_description(state, query, None)
    }
}

async fn queries(call: &Call, state: &State, extended: bool) -> Result<Entity> {
    let queries = visible_queries(state, &call.visible_topics(state).await?);
    let running = with_lag(call, state, &queries).await?;
    if extended {
        let descriptions: Vec<_> = queries
            .iter()
            .zip(&running)
            .map(|(query, it)| query_description(call, state, query, it))
            .collect();
        return Ok(Entity::QueryDescriptions { query_descriptions: descriptions });
    }
    let mut all: Vec<_> = queries
        .iter()
        .zip(&running)
        .map(|(query, running)| query_summary(query, running))
        .collect();
    for (id, query) in call.server.transient.visible(call).await? {
        all.push(QuerySummary {
            id,
            query_string: query.statement,
            query_type: if query.is_push { "PUSH" } else { "PULL" },
            state: QueryState::Running,
            status_count: [(QueryState::Running, 1)].into(),
            skipped_records: Some(query.skipped_records.load(std::sync::atomic::Ordering::Relaxed)),
            ..QuerySummary::default()
        });
    }
    Ok(Entity::Queries { queries: all })
}

/// Lists topics with each partition's replica count. Names that start with an underscore are
/// included only with `all`.
async fn topics(call: &Call, all: bool) -> Result<Vec<(String, Vec<usize>)>> {
    let admin = call.caller.clients().admin()?;
    let described = admin.run(async move |admin| {
        let names = admin.list_topics(all).await?.into_iter().map(|topic| topic.name);
        let names: Vec<_> = names.filter(|name| all || !name.starts_with('_')).collect();
        if names.is_empty() { Ok(Vec::new()) } else { admin.describe_topics(&names).await }
    });
    let described = described.await??.into_iter().filter_map(|(_, topic)| topic.ok());
    let mut topics: Vec<_> = described
        .map(|it| (it.name, it.partitions.iter().map(|it| it.replicas.len()).collect()))
        .collect();
    topics.sort();
    Ok(topics)
}

async fn sources(call: &Call, state: &State, kind: CollectionKind) -> Result<Vec<SourceSummary>> {
    let visible = call.visible_topics(state).await?;
    let summary = |it: Collection| SourceSummary {
        kind: kind_name(kind),
        shown_name: Some(state.catalog.shown_name(&it.name)).filter(|name| *name != it.name),
        name: it.name,
        topic: it.topic,
        key_format: it.key_format.format.name(),
        value_format: it.value_format.format.name(),
        is_windowed: it.window.is_some(),
        freshness: None,
    };
    Ok(visible_sources(call, state, kind, &visible).await?.into_iter().map(summary).collect())
}

async fn views(call: &Call, state: &State) -> Result<Vec<SourceSummary>> {
    let mut views = sources(call, state, CollectionKind::Table).await?;
    views.retain(|table| state.catalog.collection(&table.name).is_some_and(|it| it.is_view));

    let query_of = |view: &SourceSummary| state.catalog.keeper(&view.name);
    let queries = Vec::from_iter(views.iter().filter_map(query_of));
    let mut freshness = listings::freshness(call, state, &queries).await;
    for view in &mut views {
        view.freshness = query_of(view).and_then(|query| freshness.remove(&query.id));
    }
    Ok(views)
}

async fn plain_views(call: &Call, state: &State) -> Result<Vec<String>> {
    let granted = call.granted_relations(state).await?;
    let mut keys = call.visible_relations(state, &granted).await?;
    keys.retain(|key| state.catalog.plain_view(key).is_some());
    Ok(keys.into_iter().map(|key| state.catalog.shown_name(key)).collect())
}

pub(super) async fn show(
    call: &Call,
    state: &State,
    session: &Session,
    what: Listing,
    extended: bool,
) -> Result<Entity> {
    Ok(match what {
        Listing::Streams if extended => {
            describe_all(call, state, CollectionKind::Stream, true).await?
        }
        Listing::Tables if extended => {
            describe_all(call, state, CollectionKind::Table, true).await?
        }
        Listing::Streams => {
            Entity::Streams { streams: sources(call, state, CollectionKind::Stream).await? }
        }
        Listing::Tables => {
            Entity::Tables { tables: sources(call, state, CollectionKind::Table).await? }
        }
        Listing::Views | Listing::MaterializedViews => Entity::Views {
            tables: views(call, state).await?,
            plain_views: match what {
                Listing::Views => plain_views(call, state).await?,
                _ => Vec::new(),
            },
        },
        Listing::Indexes => Box::pin(indexes::list(call, state)).await?,
        Listing::Topics | Listing::AllTopics => {
            let topics = topics(call, what == Listing::AllTopics).await?.into_iter();
            Entity::KafkaTopics {
                topics: topics
                    .map(|(name, replica_info)| TopicSummary { name, replica_info })
                    .collect(),
            }
        }
        Listing::Queries => queries(call, state, extended).await?,
        Listing::Properties => {
            let property = |(name, value)| Property {
                name,
                value,
                scope: "KSQL",
                level: "QUERY",
                editable: true,
            };
            let all = properties::all(call.server.context.settings(), &session.properties);
            Entity::Properties {
                properties: all.map(property).collect(),
                overwritten_properties: session.properties.keys().cloned().collect(),
                default_properties: [],
            }
        }
        Listing::Functions => {
            Entity::FunctionNames { functions: functions::summaries(&state.catalog) }
        }
        Listing::Types => {
            let described = |ty: &Type| CustomType { schema: ty.into(), type_text: ty.to_string() };
            Entity::TypeList {
                types: state
                    .catalog
                    .types()
                    .map(|(name, ty)| (name.to_owned(), described(ty)))
                    .collect(),
            }
        }
        Listing::Variables => {
            let variables = session.variables.clone().into_iter();
            Entity::Variables {
                variables: variables.map(|(name, value)| Variable { name, value }).collect(),
            }
        }
        Listing::Connectors
        | Listing::SourceConnectors
        | Listing::SinkConnectors
        | Listing::Managed(_)
        | Listing::ConnectorPlugins => {
            unreachable!("`run` sends these to Kafka Connect")
        }
    })
}

async fn source_description(
    call: &Call,
    state: &State,
    source: &Collection,
    visible: &BTreeSet<String>,
    extended: bool,
) -> Result<SourceDescription> {
    let statement = visible_statement(call, state, source).await?.to_owned();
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
    let summaries = |of: Vec<&PersistentQuery>| -> Vec<QuerySummary> {
        of.into_iter()
            .filter(|it| queries.contains(it))
            .map(|it| query_summary(it, &describe_running_query(call, state, it)))
            .collect()
    };

    Ok(SourceDescription {
        kind: kind_name(source.kind),
        name: source.name.clone(),
        topic: source.topic.clone(),
        statement,
        extended,
        fields: source.columns.iter().map(FieldInfo::from).collect(),
        window_type: source.window.as_ref().map(|it| it.name()),
        key_format: source.key_format.format.name(),
        value_format: source.value_format.format.name(),
        timestamp: source.timestamp.as_ref().map(|it| it.column.clone()).unwrap_or_default(),
        read_queries: summaries(state.catalog.readers(&source.name).collect()),
        write_queries: summaries(state.catalog.writers(&source.name).collect()),
        indexes: state.catalog.indexes_of(&source.name).map(Into::into).collect(),
        partitions: described.len(),
        replication: described.first().map_or(0, |first| first.replicas.len()),
        ..SourceDescription::default()
    })
}

pub(super) async fn describe(
    call: &Call,
    state: &State,
    name: &Name,
    extended: bool,
) -> Result<Entity> {
    let visible = call.visible_topics(state).await?;
    let log = (name.text == PROCESSING_LOG)
        .then(|| processing_log_collection(&call.server.processing_log.topic));
    let Some(source) = state.catalog.collection(&name.text).or(log.as_ref()) else {
        let known = state
            .catalog
            .collections()
            .filter(|source| visible.contains(&source.topic))
            .map(|source| source.name.as_str());
        let hint = Some(suggestion(&name.text, known)).filter(|hint| !hint.is_empty());
        let hint = hint.unwrap_or_else(|| {
            " For the columns of a topic, use EXPLAIN SELECT * FROM topic.".to_owned()
        });
        return Err(unknown(name, format!("There is no stream or table {}.{hint}", name.text)));
    };
    call.require_visible(state, source).await?;
    Ok(Entity::SourceDescription {
        source_description: Box::new(
            source_description(call, state, source, &visible, extended).await?,
        ),
    })
}

pub(super) async fn describe_all(
    call: &Call,
    state: &State,
    kind: CollectionKind,
    extended: bool,
) -> Result<Entity> {
    let visible = call.visible_topics(state).await?;
    let mut descriptions = Vec::new();
    for source in visible_sources(call, state, kind, &visible).await? {
        descriptions.push(source_description(call, state, &source, &visible, extended).await?);
    }
    Ok(Entity::SourceDescriptions { source_descriptions: descriptions })
}

pub(super) async fn visible_query<'a>(
    call: &Call,
    state: &'a State,
    id: &str,
) -> Result<&'a PersistentQuery> {
    let queries = visible_queries(state, &call.visible_topics(state).await?);
    let absent = || {
        Failure::statement(format!("There is no persistent query {id}. SHOW QUERIES lists them."))
    };
    queries.into_iter().find(|query| query.id.eq_ignore_ascii_case(id)).ok_or_else(absent)
}

pub(super) async fn explain_query(call: &Call, state: &State, id: &str) -> Result<Entity> {
    let query = visible_query(call, state, id).await?;
    let running = with_lag(call, state, &[query]).await?;
    let mut description = query_description(call, state, query, &running[0]);

    let application = state.application(&query.id);
    let offsets = tokio::time::timeout(OFFSETS_TIMEOUT, committed(&call.server, &application));
    if let (Some(status), Ok(Ok(offsets))) = (&mut description.status, offsets.await) {
        status.unmatched_records = Some(left_out(&offsets).unmatched_records).filter(|it| *it > 0);
    }
    Ok(Entity::QueryDescription { query_description: Box::new(description) })
}

pub(super) async fn explain(
    call: &Call,
    state: &State,
    planned: Planned,
    text: &str,
) -> Result<Entity> {
    let (description, topics) = match &planned {
        Planned::Select(select) => {
            let description = QueryDescription {
                statement_text: text.to_owned(),
                query_type: if select.is_push { "PUSH" } else { "PULL" },
                execution_plan: format!("Dialect: {}\n{select}", select.dialect().name()),
                fields: select.columns.iter().map(FieldInfo::from).collect(),
                sources: select.inputs.iter().map(|it| it.source.name.clone()).collect(),
                ..QueryDescription::default()
            };
            call.require_inputs(AclOperation::Describe, state, select).await?;
            (description, Vec::new())
        }
        Planned::Command(prepared) if let Some(query) = prepared.command.query() => {
            (plan_description(state, query, prepared.create_topic.as_ref()), topics_of(query))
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
    Ok(Entity::QueryDescription { query_description: Box::new(description) })
}

/// Formats a name for use in SQL, adding backticks if needed. Unquoted names are converted to upper
/// case, except topic names.
pub(super) fn spelled(name: &str, is_topic: bool) -> String {
    let is_letter =
        |it: char| it == '_' || it.is_ascii_uppercase() || is_topic && it.is_ascii_lowercase();
    let is_plain =
        name.starts_with(is_letter) && name.chars().all(|it| is_letter(it) || it.is_ascii_digit());
    if is_plain { name.to_owned() } else { format!("`{}`", name.replace('`', "``")) }
}

pub(crate) async fn names(call: &Call) -> Result<Names> {
    let state = call.state().await?;
    let visible = call.visible_topics(&state).await?;
    let topics = call.caller.clients().admin()?.list_topics().await?;

    let source = |it: &Collection| SourceNames {
        name: spelled(&it.name, false),
        columns: it.columns.iter().map(|it| spelled(&it.name, false)).collect(),
        types: it.columns.iter().map(|it| it.ty.to_string()).collect(),
        kind: if it.is_view { "VIEW" } else { kind_name(it.kind) }.to_owned(),
    };
    Ok(Names {
        sources: state
            .catalog
            .collections()
            .filter(|source| visible.contains(&source.topic))
            .map(source)
            .collect(),
        topics: topics
            .iter()
            .filter(|topic| !topic.name.starts_with('_'))
            .map(|topic| spelled(&topic.name, true))
            .collect(),
        queries: visible_queries(&state, &visible)
            .iter()
            .map(|query| spelled(&query.id, false))
            .collect(),
        functions: functions::summaries(&state.catalog).into_iter().map(|it| it.name).collect(),
        keywords: KEYWORDS.iter().chain(&["SUBSCRIBE"]).map(|word| (*word).to_owned()).collect(),
    })
}
