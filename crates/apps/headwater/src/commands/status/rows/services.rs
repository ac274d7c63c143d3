//! The `services` section of `headwater status`: the child process that hosts the node's services,
//! and the reports of the cluster's services.

use headwater_health::words::things;
use headwater_platform::sql::FreshnessState;
use headwater_platform::{Report, SubjectKind};

use super::{Row, line};
use crate::commands::status::health::{Health, Severity};
use crate::commands::status::json::{Object, null, object, value};
use crate::commands::status::paint::Paint;

/// The `services` section of the status output. Its data comes from the node's run file and the
/// services' reports, not from metrics.
pub const ROW: Row = Row { read: |_, _| {}, lines, fields, findings };

#[derive(Debug)]
pub struct Services {
    pub url: String,
    /// The id of the services' process; `None` while it is starting or restarting.
    pub pid: Option<u32>,
}

fn lines(health: &Health, paint: Paint) -> Vec<String> {
    let text = health.services.iter().map(|Services { url, pid }| match pid {
        Some(pid) => format!("{url}   process {pid}"),
        None => format!("{url}   restarting"),
    });
    let text = text.chain(summary(&health.platform.report));
    let text = text.chain(outdated_views(&health.platform.report));
    text.enumerate()
        .map(|(index, text)| line(paint, if index == 0 { "services" } else { "" }, &text))
        .collect()
}

/// A line with the numbers of service instances, connectors and queries; `None` if there is no
/// connector or query.
fn summary(report: &Report) -> Option<String> {
    report.jobs().next()?;
    let instances = report.services.iter().map(|service| service.instances.len()).max()?;
    let connectors = things(report.count_jobs(SubjectKind::Connector) as u64, "connector");
    let queries = report.count_jobs(SubjectKind::Query);
    let noun = if queries == 1 { "query" } else { "queries" };
    Some(format!("{}   {connectors}   {queries} {noun}", things(instances as u64, "instance")))
}

/// A line for each materialized view that is not current.
fn outdated_views(report: &Report) -> impl Iterator<Item = String> {
    report.jobs().filter_map(|job| {
        let freshness = job.freshness.as_ref().filter(|it| it.state != FreshnessState::Current)?;
        Some(format!("view {} is {freshness}", job.subject.name))
    })
}

fn findings(health: &Health) -> Vec<(Severity, String)> {
    let failure = if health.requires_services { Severity::Problem } else { Severity::Warning };
    let problems = health.platform.report.problems().into_iter().map(|problem| {
        let is_critical = problem.severity == headwater_platform::Severity::Critical;
        (
            if is_critical { failure } else { Severity::Warning },
            format!("{}. {}", problem.title, problem.detail),
        )
    });
    problems.chain(health.platform.unknown.iter().map(|text| (failure, text.clone()))).collect()
}

fn fields(health: &Health, out: &mut Object) {
    let fields =
        |services: &Services| object([("url", value(&services.url)), ("pid", value(services.pid))]);
    out.insert("services", health.services.as_ref().map_or_else(null, fields));
    out.insert("platform", value(&health.platform.report.services));
}
