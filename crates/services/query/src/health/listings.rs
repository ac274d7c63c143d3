//! What SHOW, DESCRIBE and EXPLAIN print about health, and what ACKNOWLEDGE accepts.

use std::collections::BTreeMap;

use headwater_host::platform::JobState;
use headwater_host::platform::connect::ConnectorStatus;
use headwater_sql::ast::ConnectorKind;
use headwater_sql::{PersistentQuery, SourceOrSink, WarningCode};

use super::audience::{Audience, disclose};
use super::facts::{Connect, Unknown};
use super::finding::{Code, Evidence, Finding, Severity, Subject};
use super::scope::{Depth, Scope, distinct};
use super::{Health, collect, readers, rules};
use crate::api::{Freshness, QueryState};
use crate::catalog::State;
use crate::diagnostics::warnings::QueryWarning;
use crate::failure::Result;
use crate::ksql::entity::{ManagedStatus, ManagedTable, Warning, WarningSubject};
use crate::server::{Call, Server};

async fn check<'a>(call: &Call, scope: Scope<'a>, depth: Depth) -> (Health<'a>, Audience) {
    let health = Health::check(&call.server, call.authorization.as_ref(), scope, depth).await;
    let audience = Audience::of(call, &health).await;
    (health, audience)
}

/// The state of a query on this server.
pub(crate) fn query_state(server: &Server, state: &State, query: &PersistentQuery) -> QueryState {
    match collect::of_instance(server, state, query).state(query) {
        JobState::Paused if !state.is_switching(query) => QueryState::Paused,
        JobState::Failed => QueryState::Error,
        _ => QueryState::Running,
    }
}

/// Why a query has failed on this server, or which DENY pauses it.
pub(crate) async fn query_error(
    call: &Call,
    state: &State,
    query: &PersistentQuery,
) -> Option<String> {
    match collect::of_instance(&call.server, state, query).error.filter(|_| !query.paused) {
        Some(error) => Some(disclose(call, query, error).await),
        None => state.denied.get(&query.id).cloned(),
    }
}

/// The freshness of the views that these queries maintain, by query id.
pub(crate) async fn freshness(
    call: &Call,
    state: &State,
    queries: &[&PersistentQuery],
) -> BTreeMap<String, Freshness> {
    let (health, audience) = check(call, Scope::of_views(state, queries), Depth::VIEWS).await;
    let of_query =
        |it: &&PersistentQuery| Some((it.id.clone(), health.freshness(&it.id, &audience)?));
    queries.iter().filter_map(of_query).collect()
}

pub(crate) async fn query_warnings(
    call: &Call,
    state: &State,
    queries: &[&PersistentQuery],
) -> Vec<Warning> {
    let (health, audience) = check(call, Scope::of_queries(state, queries), Depth::WARNINGS).await;

    let mut warnings = Vec::new();
    for query in queries {
        for finding in health.findings.iter().filter(|it| it.subject.is(Subject::Query(query))) {
            let details = audience.details(finding);
            let warning = match &finding.evidence {
                Evidence::Warning(warning) => warning.clone(),
                Evidence::Awaited(..) => WarningCode::WriterStopped.with(details).into(),
                Evidence::Unknown(Unknown::Failed(_)) => WarningCode::CheckFailed
                    .with(format!("A check has failed, so warnings can be missing: {details}"))
                    .into(),
                _ => continue,
            };
            warnings.push(Warning {
                message: format!("{}: {warning}", query.id),
                about: Some(WarningSubject {
                    query_id: query.id.clone(),
                    code: warning.code,
                    severity: warning.code.severity(),
                    acknowledged: warning.is_acknowledged,
                }),
            });
        }
    }

    let is_late = |it: &Finding| matches!(it.evidence, Evidence::Unknown(Unknown::TimedOut));
    if health.findings.iter().any(is_late) {
        let message = "A check has timed out, so warnings can be missing or outdated.";
        warnings.push(message.to_owned().into());
    }
    warnings
}

/// The damage of a query that is not acknowledged. It fails if the brokers cannot be asked.
pub(crate) async fn open_damage(
    call: &Call,
    state: &State,
    query: &PersistentQuery,
) -> Result<Vec<QueryWarning>> {
    let (health, _) = check(call, Scope::of_queries(state, &[query]), Depth::ACKNOWLEDGEMENT).await;
    let damage = health.findings.into_iter().filter_map(|it| match (it.code, it.evidence) {
        (Code::Damage, Evidence::Warning(warning)) => Some(Ok(warning)),
        (_, Evidence::Unknown(unknown)) => Some(Err(unknown.into())),
        _ => None,
    });
    damage.collect()
}

/// The statuses of sources or sinks. It fails unless Connect gives them to the caller.
pub(crate) async fn connectors(
    call: &Call,
    state: &State,
    all: &[&SourceOrSink],
) -> Result<Vec<ManagedStatus>> {
    let (health, audience) = check(call, Scope::of_connectors(state, all), Depth::CONNECTORS).await;
    let Some(connect) = health.facts.connect.clone().transpose()? else { return Ok(Vec::new()) };
    Ok(all.iter().map(|connector| status(&health, &audience, &connect, connector)).collect())
}

fn status(
    health: &Health<'_>,
    audience: &Audience,
    connect: &Connect,
    connector: &SourceOrSink,
) -> ManagedStatus {
    let (state, status) = (health.scope.state, connect.status(connector));
    let runs = || status.into_iter().flat_map(ConnectorStatus::runs);
    let collections = state.catalog.tables_of(connector);

    // Snapshots and gaps have fields of their own.
    let own = Vec::from_iter(health.findings.iter().filter(|it| {
        it.subject.is(Subject::Connector(connector))
            && ![Code::Snapshot, Code::OpenGap, Code::RepairingGap].contains(&it.code)
    }));
    let mut problems = Vec::from_iter(own.iter().map(|it| match it.code {
        Code::TaskWarning | Code::TopicDamaged => audience.details(it),
        _ => format!("{} {}", audience.summary(it, None), audience.details(it)),
    }));

    // A sink passes on what its input lacks, unless that is only being built.
    let input = health.scope.targets.iter().find(|target| {
        connector.kind == ConnectorKind::Sink
            && collections.iter().any(|it| it.name == target.collection.name)
    });
    if let Some(input) = input {
        let delays = health.delays(input).filter(|it| it.severity != Severity::Building);
        problems.extend(readers::warnings(delays, input, audience));
    }

    let tables = connector.tables.iter().zip(collections).map(|(mapping, table)| ManagedTable {
        name: table.name.clone(),
        database_table: mapping.qualified_table(),
        topic: table.topic.clone(),
        columns: mapping.columns.clone(),
    });
    ManagedStatus {
        name: connector.name.clone(),
        connector: connector.connector_name(),
        database: connector.database.clone(),
        tables: tables.collect(),
        state: rules::connector_state(connector, status),
        snapshot: runs().find_map(|run| run.details.progress.clone()),
        delay_ms: status.and_then(ConnectorStatus::lag_ms),
        retained_bytes: status.and_then(ConnectorStatus::retained_bytes),
        lag: connect.listing.get(&connector.connector_name()).and_then(|it| it.lag.flatten()),
        gaps: status.map(|it| it.gaps.clone()).unwrap_or_default(),
        problems: distinct(&problems, |text| text).into_iter().cloned().collect(),
        codes: own.iter().map(|it| it.code.name()).collect(),
        created_by: state.owners.connectors.get(&connector.name).map(|it| it.user.clone()),
    }
}
