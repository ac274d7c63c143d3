//! SHOW and DESCRIBE for sources and sinks.

use axum::http::{Method, StatusCode};
use futures_util::future::join_all;
use headwater_host::AclOperation;
use headwater_host::platform::connect::{ConnectorStatus, Listing, PARTIAL_TRANSACTION, RunState};
use headwater_host::platform::provisioning::OWNER_CLUSTER;
use headwater_sql::ast::{ConnectorKind, Name};
use headwater_sql::{ConnectorPhase, SourceOrSink};

use super::connect::missing_connector;
use super::{adoption_advice, find};
use crate::catalog::State;
use crate::catalog::owners::connectors;
use crate::failure::Result;
use crate::ksql::entity::{Entity, ManagedStatus, ManagedTable};
use crate::mutex::lock;
use crate::persistent::freshness::readers::upstream_problem;
use crate::statements::Execution;
use crate::statements::connectors::{parse, request};
use crate::topics::damage;

fn state_name(managed: &SourceOrSink, status: Option<&ConnectorStatus>) -> &'static str {
    let is_in = |state| status.is_some_and(|it| it.first_in(state).is_some());
    match status {
        _ if managed.phase != ConnectorPhase::Ready => "INCOMPLETE",
        None => "MISSING",
        _ if is_in(RunState::Failed) => "FAILED",
        _ if is_in(RunState::Paused) => "PAUSED",
        _ if is_in(RunState::Stopped) => "STOPPED",
        Some(it) if it.runs().any(|run| run.details.retrying.is_some()) => "RETRYING",
        Some(it) if it.tasks.iter().any(|task| task.state == RunState::Running) => "RUNNING",
        Some(_) => "STARTING",
    }
}

fn status(
    state: &State,
    managed: &SourceOrSink,
    listing: &Listing,
    cluster_id: &str,
) -> ManagedStatus {
    let connector = listing.get(&managed.connector_name());
    let status = connector.and_then(|it| it.status.as_ref());
    let runs = || status.into_iter().flat_map(ConnectorStatus::runs);

    let missing = || status.is_none().then(|| missing_connector(managed));
    let mut problems = Vec::from_iter(managed.unfinished_statement().or_else(missing));
    let is_copy = managed.cluster_id != cluster_id;
    problems.extend(is_copy.then(|| adoption_advice(managed)));
    for run in runs() {
        problems.extend(run.causes().map(str::to_owned));
        // Connect warns of a copy too, but cannot name the statement.
        let warnings = run.details.warnings.iter();
        let warnings = warnings.filter(|it| !is_copy || !it.contains(OWNER_CLUSTER));
        problems.extend(run.details.retrying.iter().chain(warnings).cloned());
    }
    if runs().any(|run| run.details.gauges.contains_key(PARTIAL_TRANSACTION)) {
        problems.push(
            "The sink has had to commit before it had caught up, so its table can have part of a \
             transaction until it has."
                .to_owned(),
        );
    }
    problems.dedup();

    // A task's warnings repeat the causes of its gaps.
    let gaps = status.map(|it| it.gaps.clone()).unwrap_or_default();
    problems.retain(|problem| gaps.iter().all(|gap| !problem.starts_with(&gap.cause)));

    let tables = managed.tables.iter().zip(state.catalog.tables_of(managed));
    let tables = tables.map(|(mapping, table)| ManagedTable {
        name: table.name.clone(),
        database_table: mapping.qualified_table(),
        topic: table.topic.clone(),
        columns: mapping.columns.clone(),
    });
    ManagedStatus {
        name: managed.name.clone(),
        connector: managed.connector_name(),
        database: managed.database.clone(),
        tables: tables.collect(),
        state: state_name(managed, status),
        snapshot: runs().find_map(|run| run.details.progress.clone()),
        delay_ms: runs().filter_map(|run| run.details.gauges.get("lag_ms").copied()).max(),
        retained_bytes: status.and_then(ConnectorStatus::retained_bytes),
        lag: connector.and_then(|it| it.lag.flatten()),
        gaps,
        problems,
        created_by: state.owners.connectors.get(&managed.name).map(|it| it.user.clone()),
    }
}

impl Execution<'_> {
    async fn statuses(&self, state: &State, all: &[&SourceOrSink]) -> Result<Vec<ManagedStatus>> {
        if all.is_empty() {
            return Ok(Vec::new());
        }

        let path = "/connectors?expand=status&expand=lag";
        let listing = parse(&request(self.call, Method::GET, path, None).await?)?;
        let cluster_id = self.cluster_id().await?;

        let server = &self.call.server;
        let pause_errors = lock(&server.sink_pause_errors).clone();
        let of_owners = connectors::problems(&server.context, state, &pause_errors).await?;

        let mut statuses = Vec::new();
        for &managed in all {
            let mut status = status(state, managed, &listing, &cluster_id);
            let own = of_owners.iter().filter(|(other, _)| other.name == managed.name);
            status.problems.extend(own.map(|(_, problem)| problem.detail.clone()));

            let tables = state.catalog.tables_of(managed);
            let checks = Vec::from_iter(tables.iter().map(|it| damage::recent(server, state, it)));
            status.problems.extend(join_all(checks).await.into_iter().flatten());
            if let (ConnectorKind::Sink, [input]) = (managed.kind, &tables[..]) {
                status.problems.extend(upstream_problem(self.call, state, input).await);
            }
            statuses.push(status);
        }
        Ok(statuses)
    }

    pub(in crate::statements) async fn list_managed(
        &self,
        state: &State,
        kind: ConnectorKind,
    ) -> Result<Entity> {
        let visible = self.call.visible_topics(state).await?;
        let mut all = Vec::from_iter(state.catalog.connectors().filter(|it| it.kind == kind));
        all.retain(|it| state.catalog.tables_of(it).iter().all(|it| visible.contains(&it.topic)));

        let statuses = self.statuses(state, &all).await?;
        Ok(match kind {
            ConnectorKind::Source => Entity::Sources { sources: statuses },
            ConnectorKind::Sink => Entity::Sinks { sinks: statuses },
        })
    }

    pub(in crate::statements) async fn describe_managed(
        &self,
        state: &State,
        kind: ConnectorKind,
        name: &Name,
    ) -> Result<Entity> {
        let managed = find(state, kind, name)?;
        for table in state.catalog.tables_of(managed) {
            self.call.require(AclOperation::Describe, &table.topic).await?;
        }

        let status = self.statuses(state, &[managed]).await?.remove(0);
        let settings = match self.connector(managed).settings().await {
            // Settings need more rights than statuses.
            Err(failure) if failure.status() == StatusCode::FORBIDDEN => None,
            settings => Some(settings?),
        };
        Ok(Entity::ManagedDescription { status: Box::new(status), settings })
    }
}
