//! The handler for the console's overview page: the cluster's problems with their causes, and its
//! key statistics.

use std::collections::BTreeMap;
use std::time::Duration;

use axum::Json;
use axum::extract::Query;
use headwater_base::config::remote::METADATA_TOPIC;
use headwater_base::{AclOperation, Resource};
use headwater_client::Admin;
use headwater_client::admin::{TransactionFilter, TransactionState};
use headwater_client::messages::list_groups_response::ListedGroup;
use headwater_health::words::{listed, things};
use headwater_health::{Directory, LeaderlessCause, Severity, TierReport};
use headwater_host::platform::{self, Report, SubjectKind};

use super::brokers::Snapshot;
use super::{groups, transactions};
use crate::api::*;
use crate::clock::now_ms;
use crate::console::Call;
use crate::error::Result;
use crate::history::Scope;
use crate::kafka::{TopicMetadata, is_internal, name_of};
use crate::lag;

const TOP: usize = 5;
const MAX_PROBLEMS: usize = 50;
/// The age at which the console reports an open transaction, because it has blocked its partitions'
/// `read_committed` consumers for that long.
const LONG_TRANSACTION_MS: i64 = 300_000;
/// Leaves the other parts of the overview time within the limit of an HTTP request.
const REPORT_TIMEOUT: Duration = Duration::from_secs(15);
const DAY_MS: i64 = 86_400_000;
/// The minimum length of metric history, in milliseconds, that is needed to forecast disk usage.
const MIN_GROWTH_MS: i64 = 3_600_000;
const CLUSTER: (Scope, &str) = (Scope::Cluster, "");

fn problem(severity: Health, title: String, cause: impl AsRef<str>, link: Link) -> Problem {
    let mut characters = cause.as_ref().chars();
    let cause = characters
        .next()
        .into_iter()
        .flat_map(char::to_uppercase)
        .chain(characters)
        .chain(['.'])
        .collect();
    Problem { severity, title, cause, link, record: None }
}

fn reported_problems(report: &Report) -> impl Iterator<Item = Problem> {
    let reported = report.problems().into_iter().map(|problem| {
        let name = problem.subject.name.clone();
        Problem {
            severity: match problem.severity {
                platform::Severity::Warning => Health::Warning,
                platform::Severity::Critical => Health::Critical,
            },
            title: problem.title.clone(),
            cause: problem.detail.clone(),
            link: match problem.subject.kind {
                SubjectKind::Service => Link::Pipeline,
                SubjectKind::Connector => Link::Connector { name },
                SubjectKind::Query => Link::Query { name },
                SubjectKind::Group => Link::Group { id: name },
                SubjectKind::Topic => Link::DeadLetters { name },
            },
            record: problem.record.clone(),
        }
    });

    let unknown = report.services.iter().filter_map(|service| {
        let title = format!("The report of service {} is incomplete", service.name);
        Some(problem(
            Health::Warning,
            title,
            service.error.as_ref()?.trim_end_matches('.'),
            Link::Pipeline,
        ))
    });

    reported.chain(unknown)
}

fn node_problems(snapshot: &Snapshot) -> Vec<Problem> {
    let view = &snapshot.view;
    let mut problems = Vec::new();
    if snapshot.quorum.as_ref().is_err_and(|error| error.kind == ErrorKind::Unavailable) {
        let cause = "most voters of the quorum are down or cannot reach each other; no leader can \
                     be elected and no topic created";
        problems.push(problem(
            Health::Critical,
            "There is no active controller".to_owned(),
            cause,
            Link::Brokers,
        ));
    }

    for id in view.those(|member| !member.is_up) {
        let member = &view.members[&id];
        let (role, cause) = match member.broker {
            None if member.is_voter => ("Controller", "it does not fetch from the quorum's leader"),
            None => ("Broker", "it has replicas and is not registered"),
            Some(_) => (
                "Broker",
                "the controller has fenced it: it was stopped, or its heartbeats do not arrive",
            ),
        };
        problems.push(problem(
            Health::Critical,
            format!("{role} {id} is down"),
            cause,
            Link::Broker { id },
        ));
    }

    for (id, directories) in &snapshot.directories {
        let link = || Link::Broker { id: *id };
        if directories.as_ref().is_err_and(|error| error.kind == ErrorKind::Unavailable) {
            problems.push(problem(
                Health::Critical,
                format!("Broker {id} does not respond"),
                "it has stopped or cannot be reached, although no controller has fenced it",
                link(),
            ));
        }
        for (severity, cause) in
            directories.iter().flatten().filter_map(|it| Directory::from(it).finding(false))
        {
            problems.push(match severity {
                Severity::Problem => problem(
                    Health::Critical,
                    format!("Broker {id} cannot use a log directory"),
                    cause,
                    link(),
                ),
                Severity::Warning => problem(
                    Health::Warning,
                    format!("Broker {id} is low on disk space"),
                    cause,
                    link(),
                ),
            });
        }
    }

    let mut lagging = BTreeMap::<Vec<i32>, u64>::new();
    for it in view.partitions.iter().filter(|it| it.leader >= 0 && it.isr.len() < it.replicas.len())
    {
        let mut missing: Vec<_> =
            it.replicas.iter().copied().filter(|id| !it.isr.contains(id)).collect();
        missing.sort_unstable();
        *lagging.entry(missing).or_default() += 1;
    }

    for (missing, count) in lagging {
        let why = if missing.iter().any(|id| view.is_up(*id)) {
            "have not caught up with their leaders"
        } else {
            "are down"
        };
        let cause = format!("the replicas on broker {} {why}", listed(&missing, "and"));
        problems.push(problem(
            Health::Warning,
            format!("{} under-replicated", things(count, "partition")),
            cause,
            Link::Brokers,
        ));
    }

    problems
}

/// Reports leaderless partitions by cause. It describes their topics, because Metadata responses
/// lack the eligible leader replicas that determine the cause.
async fn leaderless_problems(call: &Call, snapshot: &Snapshot) -> Result<Vec<Problem>> {
    let mut topics: Vec<_> = snapshot
        .view
        .partitions
        .iter()
        .filter(|it| it.leader < 0)
        .map(|it| it.name.topic.clone())
        .collect();
    topics.dedup();
    if topics.is_empty() {
        return Ok(Vec::new());
    }

    let mut by_cause = BTreeMap::<_, Vec<_>>::new();
    for (topic, described) in
        call.kafka.run(async move |admin: &Admin| admin.describe_topics(&topics).await).await?
    {
        for it in described.iter().flat_map(|it| &it.partitions).filter(|it| it.leader.is_none()) {
            by_cause
                .entry(LeaderlessCause::of(it, &snapshot.view))
                .or_default()
                .push(topic.clone());
        }
    }

    let problems = by_cause.into_iter().map(|((cause, brokers), topics)| {
        let link = if topics.first() == topics.last() {
            Link::Topic { name: topics[0].clone() }
        } else {
            Link::Brokers
        };
        let title = format!("{} without a leader", things(topics.len() as u64, "partition"));
        problem(Health::Critical, title, cause.explanation(&brokers).join(" "), link)
    });
    Ok(problems.collect())
}

async fn tier_problems(call: &Call, snapshot: &Snapshot) -> Vec<Problem> {
    let brokers: Vec<i32> =
        snapshot.directories.iter().filter(|(_, it)| it.is_ok()).map(|(id, _)| *id).collect();
    let report =
        call.kafka.run(async move |admin: &Admin| TierReport::of(admin, &brokers).await).await;
    let unknown = |cause: &str| {
        problem(
            Health::Warning,
            "The state of tiered storage is unknown".to_owned(),
            cause,
            Link::Brokers,
        )
    };
    let report = match report {
        Ok(report) => report,
        Err(error) => return vec![unknown(error.message.trim_end_matches('.'))],
    };
    let failures = report.problems.iter().map(|it| {
        problem(
            Health::Critical,
            "Tiered storage is failing".to_owned(),
            it.summary(),
            Link::Brokers,
        )
    });
    failures.chain(report.unknown().map(|it| unknown(&it.to_string()))).collect()
}

async fn transaction_problems(call: &Call) -> Vec<Problem> {
    let filter = TransactionFilter {
        states: vec![TransactionState::Ongoing],
        longer_than_ms: Some(LONG_TRANSACTION_MS),
        ..Default::default()
    };
    let open = transactions::describe(call, filter).await.unwrap_or_default();

    let problems = open.into_iter().map(|it| {
        let minutes = (now_ms() - it.started.unwrap_or(0)) / 60_000;
        let title =
            format!("A transaction of {} has been open for {minutes} min", it.transactional_id);
        let cause = format!(
            "consumers of committed records wait for it in {}",
            things(it.partitions.len() as u64, "partition")
        );
        problem(Health::Warning, title, cause, Link::Transactions)
    });
    problems.collect()
}

/// What the overview and the sidebar are made of. Only the snapshot is required, because the other
/// parts fail during the very outage that the snapshot explains.
struct Survey {
    snapshot: Snapshot,
    /// `None` if not all brokers have listed theirs.
    groups: Option<Vec<ListedGroup>>,
    report: Report,
    problems: Vec<Problem>,
}

impl Survey {
    async fn take(call: &Call, with_sizes: bool) -> Result<Self> {
        let late = |_| Err(ApiError::new(ErrorKind::Unavailable, "They did not respond in time."));
        let (snapshot, groups, report) = tokio::join!(
            Snapshot::take(call, with_sizes),
            lag::list(&call.kafka),
            tokio::time::timeout(REPORT_TIMEOUT, call.report())
        );
        let (snapshot, report) = (snapshot?, report.unwrap_or_else(late));

        let mut problems = leaderless_problems(call, &snapshot).await?;
        problems.extend(node_problems(&snapshot));
        if snapshot.view.partitions.iter().any(|it| it.name.topic == METADATA_TOPIC) {
            problems.extend(tier_problems(call, &snapshot).await);
        }
        problems.extend(report.iter().flat_map(reported_problems));
        if !snapshot.has_silent_brokers() {
            problems.extend(transaction_problems(call).await);
        }

        for (what, error, link) in [
            ("groups", groups.as_ref().err(), Link::Brokers),
            ("services", report.as_ref().err(), Link::Pipeline),
        ] {
            problems.extend(error.map(|error| {
                let title = format!("The state of the {what} is unknown");
                problem(Health::Warning, title, error.message.trim_end_matches('.'), link)
            }));
        }

        problems.sort_by_key(|problem| std::cmp::Reverse(problem.severity));
        problems.truncate(MAX_PROBLEMS);
        Ok(Self { snapshot, groups: groups.ok(), report: report.unwrap_or_default(), problems })
    }
}

fn health(problems: &[Problem]) -> Health {
    problems.first().map_or(Health::Healthy, |worst| worst.severity)
}

fn user_topics<'a>(snapshot: &'a Snapshot, report: &Report) -> Vec<&'a TopicMetadata> {
    snapshot
        .metadata
        .topics
        .iter()
        .filter(|it| !is_internal(it) && report.topic_owner(name_of(it)).is_none())
        .collect()
}

pub(super) async fn platform(call: Call) -> Result<Json<Report>> {
    call.report().await.map(Json)
}

pub(super) async fn rates(call: Call) -> Result<Json<Rates>> {
    let (metadata, groups) = tokio::try_join!(call.kafka.metadata(None), lag::list(&call.kafka))?;
    let history = &call.console.history;
    let sample = history.groups();
    Ok(Json(Rates {
        topics: metadata
            .topics
            .iter()
            .map(name_of)
            .filter_map(|name| Some((name.to_owned(), history.rate(name)?)))
            .collect(),
        groups: groups
            .into_iter()
            .filter_map(|it| sample.rates.get(&it.group_id).map(|rate| (it.group_id, *rate)))
            .collect(),
    }))
}

pub(super) async fn cluster(call: Call) -> Result<Json<Cluster>> {
    use AclOperation::{Alter, AlterConfigs, Create, Describe, DescribeConfigs};
    use headwater_client::messages::describe_cluster_request::DescribeClusterRequest;

    let Survey { snapshot, groups, report, problems } = Survey::take(&call, false).await?;

    let request = DescribeClusterRequest {
        include_cluster_authorized_operations: true,
        ..Default::default()
    };
    let described = call
        .kafka
        .run(async move |admin: &Admin| admin.call(&headwater_client::Target::Any, &request).await)
        .await?;

    let view = &snapshot.view;
    let wanted = [Create, Describe, Alter, DescribeConfigs, AlterConfigs];
    let addresses: Vec<_> =
        view.members.values().filter_map(|it| Some(it.broker.as_ref()?.to_string())).collect();
    Ok(Json(Cluster {
        id: view.cluster_id.clone(),
        name: call.console.context.settings().text("cluster.name").unwrap_or_default().to_owned(),
        bootstrap_servers: addresses.join(","),
        health: health(&problems),
        topics: user_topics(&snapshot, &report).len(),
        groups: groups
            .map(|all| all.iter().filter(|it| report.group_owner(&it.group_id).is_none()).count()),
        brokers: addresses.len(),
        has_registry: call.console.registries.exists(),
        has_metrics: !call.console.metrics.nodes(&view.cluster_id).await.is_empty(),
        denied: call.kafka.denied(
            described.cluster_authorized_operations,
            &wanted,
            Resource::Cluster,
        ),
    }))
}

pub(super) async fn overview(call: Call) -> Result<Json<Overview>> {
    let Survey { snapshot, groups, report, problems } = Survey::take(&call, true).await?;
    let groups = match groups {
        Some(listed) => {
            Some(groups::summaries(&call, lag::describe(&call.kafka, listed).await).await?)
        }
        None => None,
    };

    let history = &call.console.history;
    let topics = user_topics(&snapshot, &report);
    let mut rates: Vec<_> = topics
        .iter()
        .filter_map(|topic| Some((name_of(topic), history.rate(name_of(topic))?)))
        .collect();
    rates.sort_by(|a, b| b.1.total_cmp(&a.1));
    let busiest = rates.iter().take(TOP).filter(|it| it.1 > 0.0).map(|(name, rate)| BusyTopic {
        name: (*name).to_owned(),
        rate: *rate,
        sparkline: history.sparkline((Scope::Topic, name), "records_in"),
    });

    let directories: Vec<_> =
        snapshot.directories.values().flatten().flatten().map(Directory::from).collect();
    let free =
        || directories.iter().filter(|it| it.total_bytes > 0).map(|it| it.available_bytes as i64);
    let disk_bytes = directories.iter().map(|it| it.log_bytes as i64).reduce(|a, b| a + b);
    let disk_bytes = disk_bytes.filter(|_| !snapshot.has_silent_brokers());

    // Show cluster-wide metrics only if the caller is authorized to describe the log directories.
    let nodes = call.console.metrics.nodes(&snapshot.view.cluster_id).await;
    let nodes: Option<Vec<_>> = snapshot
        .view
        .brokers()
        .iter()
        .map(|id| nodes.get(id).filter(|_| disk_bytes.is_some()))
        .collect();
    let traffic =
        |index: usize| nodes.as_ref()?.iter().map(|it| it.rates.map(|rates| rates[index])).sum();
    let growth = growth_per_day(&history.chart(
        CLUSTER,
        &["disk_bytes"],
        &HistoryQuery { range_ms: Some(DAY_MS) },
    ));

    Ok(Json(Overview {
        health: health(&problems),
        problems,
        brokers: snapshot.view.brokers().len(),
        topics: topics.len(),
        partitions: topics.iter().map(|topic| topic.partitions.len()).sum(),
        records_in: rates.iter().map(|it| it.1).reduce(|a, b| a + b),
        bytes_in: traffic(0),
        bytes_out: traffic(1),
        produce_p99_ms: nodes.iter().flatten().filter_map(|it| it.produce_ms[1]).reduce(f64::max),
        disk_bytes,
        disk_free_bytes: free().min(),
        // Estimate the days until the first log directory is full, assuming that all log
        // directories grow at the same rate.
        disk_days_left: free()
            .min()
            .zip(growth)
            .map(|(least, growth)| least as f64 * directories.len() as f64 / growth),
        busiest_topics: busiest.collect(),
        groups_behind: groups.map(|all| {
            let summaries = all.into_iter().map(|it| it.summary);
            summaries.filter(|it| it.lag > Some(0) || it.is_unavailable()).take(TOP).collect()
        }),
    }))
}

/// The daily growth of the chart's first series; `None` unless it has grown over a long enough
/// time.
fn growth_per_day(chart: &Chart) -> Option<f64> {
    let mut points = chart
        .times
        .iter()
        .zip(&chart.series.first()?.values)
        .filter_map(|(time, value)| Some((*time, (*value)?)));
    let first = points.next()?;
    let last = points.next_back()?;
    (last.0 - first.0 >= MIN_GROWTH_MS && last.1 > first.1)
        .then(|| (last.1 - first.1) * DAY_MS as f64 / (last.0 - first.0) as f64)
}

pub(super) async fn history(call: Call, Query(query): Query<HistoryQuery>) -> Result<Json<Chart>> {
    let allowed =
        call.caller.require(AclOperation::Describe, headwater_host::Resource::Cluster).await;
    allowed.map_err(|error| {
        call.kafka.explain(error.into(), AclOperation::Describe, Resource::Cluster)
    })?;
    let figures =
        ["records_in", "disk_bytes", "bytes_in", "bytes_out", "produce_p50_ms", "produce_p99_ms"];
    let cluster_id = call.kafka.metadata(Some(Vec::new())).await?.cluster_id.unwrap_or_default();
    let count =
        if call.console.metrics.nodes(&cluster_id).await.is_empty() { 2 } else { figures.len() };
    Ok(Json(call.console.history.chart(CLUSTER, &figures[..count], &query)))
}

#[cfg(test)]
mod tests {
    use headwater_health::View;

    use super::*;

    #[test]
    fn a_broker_that_is_down_is_the_cause_of_its_under_replicated_partitions() {
        let view = View::sample("vvV", &[&[1, 2, 3], &[3, 1], &[1, 2]]);
        let snapshot = Snapshot {
            metadata: Default::default(),
            view,
            quorum: Ok(Default::default()),
            directories: BTreeMap::new(),
        };
        let found: Vec<_> = node_problems(&snapshot)
            .into_iter()
            .map(|it| (it.severity, it.title, it.cause))
            .collect();
        assert_eq!(
            (found.len(), found[0].0, &*found[0].1),
            (2, Health::Critical, "Broker 3 is down")
        );
        assert_eq!(
            (&*found[1].1, &*found[1].2),
            ("2 partitions under-replicated", "The replicas on broker 3 are down.")
        );
    }

    #[test]
    fn growth_needs_an_hour_of_history() {
        let growth = |step_ms: i64, values: [Option<f64>; 3]| {
            let series = vec![Series { name: String::new(), values: values.into() }];
            growth_per_day(&Chart { times: vec![0, step_ms, 2 * step_ms], series })
        };
        assert_eq!(growth(MIN_GROWTH_MS, [None, Some(5.0), Some(7.0)]), Some(48.0));
        assert_eq!(growth(MIN_GROWTH_MS / 4, [Some(1.0), None, Some(7.0)]), None);
        assert_eq!(growth(MIN_GROWTH_MS, [Some(9.0), None, Some(7.0)]), None);
    }
}
