//! The SQL service's part of `/platform`, which `status`, `doctor`, the metrics and the console print.

use std::sync::Arc;

use headwater_client::ErrorCode;
use headwater_host::platform::{
    self, Job, JobState, Owned, Problem, ProblemKind, ServiceReport, SubjectKind,
};
use headwater_sql::{PersistentQuery, dead_letter_topic};

use super::Health;
use super::audience::Audience;
use super::finding::{Code, Evidence, Finding, Subject};
use super::scope::{Depth, Scope, distinct};
use crate::failure::Result;
use crate::server::{Server, address};

const SERVICE: &str = "sql";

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

    let health = Health::check(server, None, Scope::of_all(&state), Depth::REPORT).await;
    report.problems.extend(problems(&health.findings));
    for query in state.catalog.queries() {
        add_job(server, &health, query, report);
    }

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

    // The host completes an incomplete report from the previous one, so that no alert is cleared.
    match health.findings.into_iter().find(|finding| finding.code == Code::CheckFailed) {
        Some(Finding { evidence: Evidence::Unknown(unknown), .. }) => Err(unknown.into()),
        _ => Ok(()),
    }
}

/// The name under which a persistent query is reported: that of the stream or table that it
/// creates. An INSERT INTO query uses its query id, because several can write to one stream, and
/// so does the next query of a view.
fn query_subject(query: &PersistentQuery) -> platform::Subject {
    let defines_sink = query.replacement.is_none()
        && ["CSAS_", "CTAS_", "CMV_"].iter().any(|it| query.id.starts_with(it));
    SubjectKind::Query.named(
        query.plan.sink.as_ref().filter(|_| defines_sink).map_or(&query.id, |sink| &sink.name),
    )
}

fn add_job(
    server: &Server,
    health: &Health<'_>,
    query: &PersistentQuery,
    report: &mut ServiceReport,
) {
    let subject = query_subject(query);
    let group = server.name(&health.scope.state.application(&query.id));
    report.topics.push(Owned::prefix(&format!("{group}-"), &subject));
    report.groups.push(Owned::exact(&group, &subject));

    report.jobs.push(Job {
        subject,
        state: health.facts.queries[&query.id].state(query),
        inputs: query.plan.sources().iter().map(|source| source.topic.clone()).collect(),
        outputs: query.plan.sink.iter().map(|sink| sink.topic.clone()).collect(),
        dead_letter_topic: dead_letter_topic(&query.properties).map(str::to_owned),
        group: Some(group),
        freshness: health.freshness(&query.id, &Audience::default()),
        retained_bytes: None,
    });
}

/// One problem for each subject and kind, which is that of the most severe finding. It also has the
/// details of the other findings with that code.
pub(super) fn problems(findings: &[Finding<'_>]) -> Vec<Problem> {
    let alarms = findings.iter().filter_map(|finding| Some((finding.kind?, finding)));
    let alarms = distinct(alarms, |(kind, finding)| (kind, finding.subject.name()));

    let problem = |(kind, first): (ProblemKind, &Finding<'_>)| {
        let alike =
            findings.iter().filter(|it| it.code == first.code && it.subject.is(first.subject));
        let details = Vec::from_iter(alike.map(|finding| match kind {
            // The error of a source is in Connect's own problem, for those who may read it.
            ProblemKind::SourceStopped => finding.remedy.clone(),
            _ => Audience::default().details(finding),
        }));
        problem(kind, first, &distinct(details.iter().map(String::as_str), |it| it).join(" "))
    };
    alarms.into_iter().map(problem).collect()
}

fn problem(kind: ProblemKind, finding: &Finding<'_>, detail: &str) -> Problem {
    let predicate = finding.code.predicate();
    match (finding.subject, &finding.evidence) {
        (Subject::Connector(connector), _) => {
            let subject = SubjectKind::Connector.named(&connector.connector_name());
            Problem::new(kind, &subject, predicate, detail)
                .named(&finding.subject.name(), predicate)
        }
        (Subject::Query(query), Evidence::Skipped(skipped)) => {
            Problem::of_skipped_records(kind, &query_subject(query), skipped.count, detail)
                .at(skipped.last_record.clone())
        }
        (Subject::Query(query), Evidence::Error(_, record)) => {
            Problem::new(kind, &query_subject(query), predicate, detail).at(record.clone())
        }
        (Subject::Query(query), _) => Problem::new(kind, &query_subject(query), predicate, detail),
    }
}
