//! Collects the services' reports on demand.
//!
//! Concurrent requests share one collection for each service. A slow collection continues in the
//! background while requests get the previous report, so a service that hangs delays neither the
//! other reports nor a scrape.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use headwater_base::AclOperation;
use headwater_platform::{Problem, ProblemKind, Report, ServiceReport, SubjectKind, Visibility};
use headwater_runtime::metrics::text::{Kind, Text};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::{Instant, timeout, timeout_at};

use crate::caller::Caller;
use crate::clients::Clients;
use crate::error::HttpError;

/// How long requests wait for a service's report, measured from when its collection started.
const MAX_WAIT: Duration = Duration::from_secs(3);
const COLLECTION_TIMEOUT: Duration = Duration::from_secs(30);
/// A service's status report is cached for this multiple of the time it took to collect, up to
/// `MAX_REUSE`.
const REUSE_FACTOR: u32 = 5;
const MAX_REUSE: Duration = Duration::from_secs(10);
/// A service report that is older than this is marked as unknown.
const MAX_AGE: Duration = Duration::from_secs(120);

/// Collects a service's report. Returns `None` after the service has stopped.
type Collect = Box<dyn Fn() -> Option<Pin<Box<dyn Future<Output = ServiceReport> + Send>>> + Send>;
/// A service's most recent report, with the time at which its collection finished.
type Latest = Option<(Instant, ServiceReport)>;

struct Reporter {
    name: &'static str,
    collect: Collect,
    /// When the current or last collection of this service's status report started.
    started: Instant,
    task: Option<JoinHandle<()>>,
    latest: watch::Sender<Latest>,
}

impl Reporter {
    fn refresh(&mut self) {
        let is_running = self.task.as_ref().is_some_and(|task| !task.is_finished());
        let is_fresh = self.latest.borrow().as_ref().is_some_and(|(ended, _)| {
            ended.elapsed() < (ended.duration_since(self.started) * REUSE_FACTOR).min(MAX_REUSE)
        });
        if is_running || is_fresh {
            return;
        }
        let Some(collection) = (self.collect)() else { return };
        let latest = self.latest.clone();
        self.started = Instant::now();
        self.task = Some(tokio::spawn(async move {
            let mut report = timeout(COLLECTION_TIMEOUT, collection)
                .await
                .unwrap_or_else(|_| overdue(ServiceReport::default()));
            let previous = latest.borrow().clone();
            if let Some((_, previous)) = previous {
                report.complete_from(previous);
            }
            latest.send_replace(Some((Instant::now(), report)));
        }));
    }
}

fn overdue(last: ServiceReport) -> ServiceReport {
    ServiceReport {
        error: Some("The service did not report its state in time.".to_owned()),
        ..last
    }
}

#[derive(Default)]
pub(crate) struct Reporters(Mutex<Vec<Reporter>>);

impl Reporters {
    pub(crate) fn add(&self, name: &'static str, collect: Collect) {
        let reporter = Reporter {
            name,
            collect,
            started: Instant::now(),
            task: None,
            latest: watch::Sender::new(None),
        };
        self.0.lock().unwrap_or_else(PoisonError::into_inner).push(reporter);
    }

    pub(crate) async fn collect(&self, except: Option<&str>) -> Vec<ServiceReport> {
        let mut pending = Vec::new();
        for reporter in self.0.lock().unwrap_or_else(PoisonError::into_inner).iter_mut() {
            if except != Some(reporter.name) {
                reporter.refresh();
                pending.push((reporter.name, reporter.started, reporter.latest.subscribe()));
            }
        }
        let mut reports = Vec::new();
        for (name, started, mut latest) in pending {
            let has_ended =
                |latest: &Latest| latest.as_ref().is_some_and(|(ended, _)| *ended >= started);
            let _ =
                timeout_at(started + MAX_WAIT, async { latest.wait_for(has_ended).await.is_ok() })
                    .await;
            let report = match latest.borrow().clone() {
                Some((ended, report)) if ended.elapsed() < MAX_AGE => report,
                last => overdue(last.map(|(_, report)| report).unwrap_or_default()),
            };
            reports.push(ServiceReport { name: name.to_owned(), ..report });
        }
        reports
    }
}

/// Builds a service's report from its failed background tasks, which are named `SERVICE/TASK`.
pub(crate) fn of_host(name: &str, instance: &str, failed_tasks: &[String]) -> ServiceReport {
    let failed = failed_tasks.iter().filter_map(|task| task.strip_prefix(name)?.strip_prefix('/'));
    let problem = |task| {
        Problem::of_service(
            name,
            "has failed",
            &format!("Its task {task} on {instance} has stopped."),
        )
    };
    ServiceReport {
        name: name.to_owned(),
        instances: [instance.to_owned()].into(),
        problems: failed.map(problem).collect(),
        ..ServiceReport::default()
    }
}

pub(crate) async fn restrict(
    mut report: Report,
    caller: &Caller,
    own: &Clients,
) -> Result<Report, HttpError> {
    if !caller.is_authenticated() {
        return Ok(report);
    }
    let mut visibility = visibility(&report, caller, own).await?;
    if report.problems().iter().any(|problem| problem.subject.kind == SubjectKind::Group) {
        let groups = caller
            .clients()
            .admin()?
            .run(async |admin| admin.list_groups(&[], &[]).await)
            .await??;
        visibility.groups = groups.into_iter().map(|group| group.group_id).collect();
    }
    report.restrict(&visibility);
    Ok(report)
}

/// The caller's permissions on the cluster and on the topics of a report. `own` are the service's
/// clients.
pub(crate) async fn visibility(
    report: &Report,
    caller: &Caller,
    own: &Clients,
) -> Result<Visibility, HttpError> {
    let topics = Vec::from_iter(report.named_topics());
    let on_cluster = caller.operations_on_cluster().await?;

    let operations = caller.operations_from_listing(&topics, on_cluster, own).await?;
    let allowed = |operation| {
        let topics = topics.iter().zip(&operations).filter(|(_, it)| it.include(operation));
        topics.map(|(topic, _)| (*topic).to_owned()).collect()
    };
    Ok(Visibility {
        cluster: on_cluster.include(AclOperation::Describe),
        manages_connectors: on_cluster.include(AclOperation::Alter),
        topics: allowed(AclOperation::Describe),
        readable: allowed(AclOperation::Read),
        ..Visibility::default()
    })
}

/// Writes the number of reported problems of each kind as a metric. With `names_subjects`, the
/// counts are split by the affected resource, in the `subject` label. Every kind always has a
/// sample with an empty `subject`.
pub(crate) fn write_metrics(report: &Report, names_subjects: bool, text: &mut Text) {
    const PROBLEMS: &str = "headwater_services_problems";
    const UNKNOWN: &str = "headwater_services_state_unknown";
    let mut counts = BTreeMap::from(ProblemKind::ALL.map(|kind| ((kind, String::new()), 0_u64)));
    for problem in report.problems() {
        let subject = if names_subjects { problem.subject.to_string() } else { String::new() };
        *counts.entry((problem.kind, subject)).or_default() += 1;
    }
    text.family(PROBLEMS, Kind::Gauge, "The problems that the services report, as in /platform.");
    for ((kind, subject), count) in counts {
        text.sample(
            PROBLEMS,
            &[("kind", kind.name()), ("severity", kind.severity().name()), ("subject", &subject)],
            count,
        );
    }
    text.family(UNKNOWN, Kind::Gauge, "1 for a service whose report is missing or incomplete.");
    for service in &report.services {
        text.sample(UNKNOWN, &[("service", &service.name)], service.error.is_some());
    }
}
