//! The SQL service's part of `/platform`: its persistent queries.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use headwater_client::ErrorCode;
use headwater_host::platform::{
    Job, JobState, Owned, Problem, ProblemKind, ServiceReport, Subject, SubjectKind,
};
use headwater_sql::{Collection, PersistentQuery};
use tokio::time::Instant;

use crate::api::Freshness;
use crate::catalog::State;
use crate::catalog::owners::{connectors, rights};
use crate::diagnostics::unusable::dead_letter_topic;
use crate::failure::Result;
use crate::mutex::lock;
use crate::persistent::offsets::{committed, left_out, progress};
use crate::persistent::{freshness, waits, warnings};
use crate::server::{Server, address};
use crate::topics::damage;

const SERVICE: &str = "sql";
/// How long a report waits for the Schema Registry, for all queries together.
const REGISTRY_WAIT: Duration = Duration::from_secs(1);
/// How long a step of a statement about a source or sink can take.
const STATEMENT_TIME: Duration = Duration::from_secs(60);

pub(crate) async fn collect(server: Arc<Server>) -> ServiceReport {
    let owner = SubjectKind::Service.named(SERVICE);
    let prefix = Owned::prefix(&server.name(""), &owner);
    let mut report = ServiceReport {
        topics: vec![prefix.clone(), Owned::exact(&server.processing_log.topic, &owner)],
        groups: vec![prefix],
        ..ServiceReport::default()
    };
    report.error = add_queries(&server, &mut report).await.err().map(|failure| failure.message);
    report
}

async fn add_queries(server: &Arc<Server>, report: &mut ServiceReport) -> Result<()> {
    let admin = server.context.clients().admin()?;
    if !server.catalog.initialized() {
        match admin.describe_topic(&server.name("catalog")).await {
            Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => return Ok(()),
            outcome => drop(outcome?),
        }
    }

    let state = server.denials.apply(server.catalog().await?.current());
    if let Some(reason) = &state.blocked {
        report.problems.push(Problem::of_service(SERVICE, "cannot apply its catalog", reason));
    }

    report.problems.extend(unfinished_statements(&state));

    let queries: Vec<_> =
        state.catalog.queries().map(|query| (state.application(&query.id), query)).collect();

    // The report is filtered by each job's subject, so a cause names no other query or source.
    let all = Vec::from_iter(state.catalog.queries());
    let mut freshness = freshness::of_views(server, &state, &all, None, &BTreeSet::new()).await;
    for (application, query) in &queries {
        add_query(server, application, query, freshness.remove(&query.id), report);
    }

    let deadline = Instant::now() + REGISTRY_WAIT;
    for (application, query) in &queries {
        report.problems.extend(skipped_records(server, &state, application, query).await?);
        report.problems.extend(result_problems(server, &state, query, deadline).await?);
    }
    report.problems.extend(rights::problems(&server.context, &state, subject).await?);
    report.problems.extend(damaged_topics(server, &state).await?);

    let pause_errors = lock(&server.sink_pause_errors).clone();
    let of_owners = connectors::problems(&server.context, &state, &pause_errors).await?;
    report.problems.extend(of_owners.into_iter().map(|(_, problem)| problem));

    // Discover the SQL servers from the group of one running query, because every server is a
    // member of it.
    let groups = Vec::from_iter(
        report
            .jobs
            .iter()
            .find(|job| job.state == JobState::Running)
            .and_then(|job| job.group.clone()),
    );
    for (_, group) in
        admin.run(async move |admin| admin.describe_streams_groups(&groups).await).await?
    {
        let endpoints =
            group.into_iter().flat_map(|it| it.members).filter_map(|it| it.user_endpoint);
        report.instances.extend(endpoints.map(|it| address(&it.host, it.port)));
    }
    Ok(())
}

/// Reports the views and sources whose topics another tool has changed.
async fn damaged_topics(server: &Arc<Server>, state: &State) -> Result<Vec<Problem>> {
    let tables = Vec::from_iter(state.catalog.collections());
    let checks = Vec::from_iter(tables.iter().map(|table| damage_of(server, state, table)));

    let mut problems = Vec::new();
    for (table, found) in tables.iter().zip(join_all(checks).await) {
        let Some(detail) = found? else { continue };
        let subject = match state.catalog.capturer(&table.name) {
            Some(source) => SubjectKind::Connector.named(&source.connector_name()),
            None => SubjectKind::Query.named(&table.name),
        };
        let predicate = "has a damaged topic";
        problems.push(Problem::new(ProblemKind::TopicDamaged, &subject, predicate, &detail));
    }
    Ok(problems)
}

async fn damage_of(
    server: &Arc<Server>,
    state: &State,
    table: &Collection,
) -> Result<Option<String>> {
    Ok(match damage::find(server, state, table).await? {
        None => super::foreign_records::find(server, state, table).await,
        found => found,
    })
}

/// Reports the sources and sinks whose last statement was interrupted.
fn unfinished_statements(state: &State) -> impl Iterator<Item = Problem> {
    state.catalog.connectors().filter_map(|managed| {
        let changed_at = state.connector_changes.get(&managed.name)?;
        let remedy =
            managed.unfinished_statement().filter(|_| changed_at.elapsed() > STATEMENT_TIME)?;
        let subject = SubjectKind::Connector.named(&managed.connector_name());
        Some(Problem::new(ProblemKind::ConnectorFailed, &subject, "is incomplete", &remedy))
    })
}

/// The name under which a persistent query is reported: that of the stream or table that it
/// creates. An INSERT INTO query uses its query id, because several can write to one stream, and
/// so does the next query of a view.
fn subject(query: &PersistentQuery) -> Subject {
    let defines_sink = query.replacement.is_none()
        && ["CSAS_", "CTAS_", "CMV_"].iter().any(|it| query.id.starts_with(it));
    SubjectKind::Query.named(
        query.plan.sink.as_ref().filter(|_| defines_sink).map_or(&query.id, |sink| &sink.name),
    )
}

fn add_query(
    server: &Server,
    application: &str,
    query: &PersistentQuery,
    freshness: Option<Freshness>,
    report: &mut ServiceReport,
) {
    let subject = subject(query);
    let instance = server.persistent.get(application).unwrap_or_default();
    let state = match server.query_error(application, &query.id) {
        _ if query.paused => JobState::Paused,
        Some(error) => {
            let problem = Problem::new(ProblemKind::QueryFailed, &subject, "has failed", &error);
            report.problems.push(problem.at(instance.bad_records.failed));
            JobState::Failed
        }
        None if instance.running.is_some() => JobState::Running,
        None => JobState::Starting,
    };

    let group = server.name(application);
    report.topics.push(Owned::prefix(&format!("{group}-"), &subject));
    report.groups.push(Owned::exact(&group, &subject));
    report.jobs.push(Job {
        subject,
        state,
        inputs: query.plan.sources().iter().map(|source| source.topic.clone()).collect(),
        outputs: query.plan.sink.iter().map(|sink| sink.topic.clone()).collect(),
        dead_letter_topic: dead_letter_topic(&query.properties).map(str::to_owned),
        group: Some(group),
        freshness,
        retained_bytes: None,
    });
}

/// Reports a query that waits for a stopped one, and one whose results are damaged. The report is
/// filtered by each problem's subject, so no other query is named.
async fn result_problems(
    server: &Arc<Server>,
    state: &State,
    query: &PersistentQuery,
    deadline: Instant,
) -> Result<Vec<Problem>> {
    let problem =
        |kind, predicate, detail: &str| Problem::new(kind, &subject(query), predicate, detail);
    let mut problems = Vec::new();

    if let Some(wait) = waits::of_stopped_writers(server, state, query, &[]).first() {
        problems.push(problem(ProblemKind::QueryWaiting, "waits for another query", &wait.message));
    }

    let damage = warnings::open_damage(server, state, query, deadline).await?;
    if !damage.is_empty() {
        let detail = Vec::from_iter(damage.into_iter().map(|it| it.message)).join(" ");
        problems.push(problem(ProblemKind::QueryInexact, "may have wrong results", &detail));
    }
    Ok(problems)
}

/// Reports the rows of an outer join that have no group. While the query or a writer of its sources
/// has a lag, their partners may be on the way.
async fn ungrouped_rows(
    server: &Server,
    state: &State,
    query: &PersistentQuery,
) -> Result<Option<Problem>> {
    let sources = query.plan.sources();
    let writers =
        Vec::from_iter(sources.iter().flat_map(|it| state.catalog.topic_writers(&it.topic)));
    for writer in writers {
        if progress(server, &state.application(&writer.id), writer).await?.lag > 0 {
            return Ok(None);
        }
    }

    let own = progress(server, &state.application(&query.id), query).await?;
    let count = if own.lag == 0 { own.ungrouped_rows } else { 0 };
    Ok(warnings::of_ungrouped_rows(count).map(|it| {
        Problem::of_skipped_records(
            ProblemKind::QuerySkipsRecords,
            &subject(query),
            count,
            &it.message,
        )
    }))
}

/// Reports a query that has recently skipped records. The reasons can quote record data, so they
/// appear only in the processing log, which has its own ACLs.
async fn skipped_records(
    server: &Server,
    state: &State,
    application: &str,
    query: &PersistentQuery,
) -> Result<Option<Problem>> {
    let offsets = committed(server, application).await?;
    let count = headwater_streams::unusable_records(offsets.values());
    let has_skipped = server.persistent.observe_skipped(application, count);
    if !has_skipped && left_out(&offsets).ungrouped_rows > 0 {
        return ungrouped_rows(server, state, query).await;
    }

    Ok(has_skipped.then(|| {
        let detail = format!("The topic {} has the reasons.", server.processing_log.topic);
        Problem::of_skipped_records(ProblemKind::QuerySkipsRecords, &subject(query), count, &detail)
            .at(server
                .persistent
                .get(application)
                .and_then(|instance| instance.bad_records.skipped))
    }))
}
