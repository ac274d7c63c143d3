//! `headwater doctor`: advice for a Headwater or Apache Kafka cluster.

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::time::Duration;

use futures_util::future::join;
use headwater_client::config::ClientConfig;
use headwater_client::{Admin, Runtime};
use headwater_health::words::things;
use headwater_operations::Observer as _;
use headwater_operations::doctor::{self, Examination, Facts, Finding};
use headwater_platform::sql::OutdatedQuery;
use headwater_platform::{Job, JobState, Problem, ProblemKind, Severity, SubjectKind};
use headwater_runtime::sync::{Either, select2};

use super::groups;
use crate::failure::Failure;
use crate::remote::platform::{self, ServicesOption};
use crate::remote::servers::{ServerOption, ask};
use crate::remote::watch::Watch;
use crate::terminal::{OutputFormat, Reporter};

/// Longer than a console waits for its own services and then for those of other processes.
const REPORT_TIMEOUT: Duration = Duration::from_secs(15);

const DEFAULT_INTERVAL_S: u32 = 15;

/// The shortest interval in which a consumer is expected to commit. The default of
/// `auto.commit.interval.ms` is half of it.
const MIN_COMMIT_INTERVAL_S: u32 = 10;

/// The log that a database may retain for a running connector without a finding, and for another.
const RETAINED_WHILE_RUNNING: i64 = 1 << 30;
const RETAINED_WHILE_HALTED: i64 = 64 << 20;

/// Arguments of `doctor`.
#[derive(Debug, clap::Args)]
pub struct DoctorArguments {
    #[command(flatten)]
    pub server: ServerOption,
    #[command(flatten)]
    pub urls: ServicesOption,
    /// Check only the Kafka cluster, without the problems that the services report, such as failed
    /// connectors and dead letters.
    #[arg(long)]
    pub skip_services: bool,
    /// How long to watch the traffic. Below 10, growing lag is not checked; at 0, batch sizes are
    /// not either. Default: 15, or 0 while a node is down.
    #[arg(long, value_name = "SECONDS")]
    pub interval_s: Option<u32>,
    /// Exit with 1 also if all findings are advisory.
    #[arg(long)]
    pub strict: bool,
    /// The output format.
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    pub format: OutputFormat,
}

struct Observed {
    facts: Facts,
    /// The groups that had no commits when the watching began, with their lag.
    uncommitted: BTreeMap<String, i64>,
    is_outage: bool,
}

async fn observe(
    admin: &Admin,
    runtime: &Runtime,
    arguments: &DoctorArguments,
    servers: &str,
    reporter: &mut Reporter,
) -> Result<Observed, Failure> {
    let clock = || runtime.wall_clock_ms();
    let examination = Examination::begin(admin, clock).await?;

    // During an outage the answer is urgent, and the traffic is not the usual one.
    let is_outage = examination.lacks_a_node();
    let interval_s = arguments.interval_s.unwrap_or(if is_outage { 0 } else { DEFAULT_INTERVAL_S });
    let mut uncommitted = BTreeMap::new();
    if interval_s >= MIN_COMMIT_INTERVAL_S {
        uncommitted = groups::without_commits(admin).await;
    }

    for second in 0..interval_s {
        reporter.progress("seconds", second.into(), interval_s.into());
        runtime.sleep(Duration::from_secs(1)).await;
    }
    let facts = examination.finish(admin, Some(servers), clock).await?;
    Ok(Observed { facts, uncommitted, is_outage })
}

async fn until_a_broker_is_lost(admin: &Admin, runtime: &Runtime) {
    let mut most = 0;
    loop {
        // A broker that is cut off from the others still lists them all.
        if admin.confirm_brokers().await.is_ok()
            && let Ok(cluster) = admin.describe_cluster(false).await
        {
            if cluster.brokers.len() < most {
                return;
            }
            most = cluster.brokers.len();
        }
        runtime.sleep(Duration::from_secs(1)).await;
    }
}

pub fn run(arguments: &DoctorArguments) -> Result<ExitCode, Failure> {
    let mut reporter = Reporter::new(arguments.format);
    let (mut service_groups, mut outage_report) = (Vec::new(), None);
    let (facts, uncommitted, servers, sources) = ask(&arguments.server, async |runtime, given| {
        let sources = arguments
            .urls
            .of_servers(&given["bootstrap.servers"], arguments.server.command_config.as_deref());
        let admin = Admin::from_properties(&runtime, &given)?;

        // A slow report that is requested now can finish while the traffic is watched.
        let first_report = async {
            if arguments.skip_services { None } else { Some(sources.read(platform::TIMEOUT).await) }
        };
        let gather = async {
            let servers = &given["bootstrap.servers"];
            loop {
                let observe = observe(&admin, &runtime, arguments, servers, &mut reporter);
                // What was learnt before is outdated, and a request to that broker may never end.
                if let Either::First(observed) =
                    select2(observe, until_a_broker_is_lost(&admin, &runtime)).await
                {
                    return observed;
                }
            }
        };
        let watch = Watch::of_cluster(&runtime, &given)?;
        let (observed, first_report) = join(watch.run(gather), first_report).await;
        let Observed { mut facts, mut uncommitted, is_outage } = observed?;
        // A second request would only wait for the lost node again.
        outage_report = first_report.filter(|_| is_outage);

        if !uncommitted.is_empty() {
            let later = groups::without_commits(&admin).await;
            uncommitted.retain(|group, _| later.contains_key(group));
        }
        if !arguments.skip_services && !is_outage {
            service_groups = list_service_groups(&admin).await;
        }
        super::acls::warn_of_unmatched(&super::acls::list(&admin, None).await.unwrap_or_default());
        admin.close();

        facts.add_certificates(&ClientConfig::from_properties(&given)?.0)?;
        Ok((facts, uncommitted, given["bootstrap.servers"].clone(), sources))
    })?;

    let mut findings = doctor::examine(&facts);
    findings.extend(uncommitted.iter().map(|(group, lag)| no_commits(group, *lag, &servers)));
    for skipped in facts.skipped_checks() {
        eprintln!("warning: {skipped}");
    }

    if !arguments.skip_services {
        let mut platform = outage_report
            .unwrap_or_else(|| headwater_serdes::block_on(sources.read(REPORT_TIMEOUT)));
        let sources = sources.that_answered(&platform);
        findings.extend(
            headwater_serdes::block_on(sources.of_earlier_release(&mut platform)).changes(),
        );
        findings.splice(..0, platform.failures.iter().map(|(url, cause)| no_report(url, cause)));

        let (critical, warnings): (Vec<_>, Vec<_>) = platform
            .report
            .problems()
            .into_iter()
            .partition(|it| it.severity == Severity::Critical);
        findings.splice(..0, critical.into_iter().map(|problem| finding_of(problem, &servers)));
        findings.extend(warnings.into_iter().map(|problem| finding_of(problem, &servers)));
        findings.extend(platform.report.jobs().filter_map(|job| retained_log(job, &servers)));
        if platform.report.jobs().any(|job| job.subject.kind == SubjectKind::Query) {
            let outdated = headwater_serdes::block_on(sources.outdated_queries());
            findings.extend(outdated.into_iter().flatten().map(outdated_query));
        }
        platform.unknown.iter().for_each(|cause| eprintln!("warning: {cause}"));

        // An incomplete report has its own warning, and may lack the groups of its services.
        let unchecked = service_groups.iter().find(|it| platform.report.group_owner(it).is_none());
        if let Some(group) = unchecked.filter(|_| platform.unknown.is_empty()) {
            eprintln!(
                "warning: the connectors or queries of group {} are not checked; name their \
                 services or the console with --services-url",
                group.escape_debug()
            );
        }
    }

    print_findings(&findings, &mut reporter, arguments.format);

    if arguments.strict && !findings.is_empty() || !findings.iter().all(Finding::is_advisory) {
        return Ok(ExitCode::FAILURE);
    }
    if !findings.is_empty() {
        eprintln!("All findings are advisory, so the exit code is 0. --strict makes it 1.");
    }
    Ok(ExitCode::SUCCESS)
}

fn print_findings(findings: &[Finding], reporter: &mut Reporter, format: OutputFormat) {
    for finding in findings {
        reporter.say(&format!("{}\n  {}\n  {}", finding.title, finding.evidence, finding.advice));
        if let Some(command) = &finding.command {
            reporter.say(&format!("    {command}"));
        }
        reporter.say("");
    }
    reporter.say(&if findings.is_empty() {
        "No findings.".to_owned()
    } else {
        format!("{}.", things(findings.len() as u64, "finding"))
    });
    if format == OutputFormat::Json {
        reporter.json(&serde_json::json!({ "findings": findings }));
    }
}

/// The active groups of Headwater's Connect workers and SQL servers.
async fn list_service_groups(admin: &Admin) -> Vec<String> {
    let groups = admin.list_groups(&[], &[]).await.unwrap_or_default();
    let of_services = groups.into_iter().filter(|it| it.group_state != "Empty").filter(|group| {
        group.protocol_type == "headwater-connect" || group.group_id.starts_with("_headwater-sql-")
    });
    of_services.map(|group| group.group_id).collect()
}

fn no_commits(group: &str, max_lag: i64, servers: &str) -> Finding {
    Finding {
        check: "group-without-commits",
        title: format!("Group {} has members, but has committed no offset", group.escape_debug()),
        evidence: format!("Its lag may be up to {}.", things(max_lag.unsigned_abs(), "record")),
        advice: "Unless it has just started or stores its offsets elsewhere, check whether its \
                 consumers hang. This shows its partitions:"
            .to_owned(),
        command: Some(format!(
            "headwater groups describe {} --server {}",
            doctor::word(group),
            doctor::word(servers)
        )),
    }
}

fn outdated_query((id, OutdatedQuery { rules, replacement }): (String, OutdatedQuery)) -> Finding {
    Finding {
        check: "outdated-query",
        title: format!("Query {} computes other values than a new one would", id.escape_debug()),
        evidence: format!("It keeps the rules of an earlier release, under which {rules}."),
        advice: format!(
            "If its data can meet those rules, replace it. A rebuilt result covers only the records \
             that the topics still have. OR REPLACE cannot change a column's type; its error then \
             says how to rebuild. The statements are: {replacement}"
        ),
        command: None,
    }
}

/// A slot that does not advance retains every later change, so a smaller amount is reported then.
fn retained_log(job: &Job, servers: &str) -> Option<Finding> {
    let (limit, advice) = match job.state {
        JobState::Running => (
            RETAINED_WHILE_RUNNING,
            "A snapshot, a backlog or a long transaction in the database keeps it from being released.",
        ),
        _ => (
            RETAINED_WHILE_HALTED,
            "The connector is not reading, so the log grows until the database's disk is full. \
             Resume or restart it, or remove it together with its replication slot.",
        ),
    };
    let bytes = job.retained_bytes.filter(|bytes| *bytes >= limit)?;

    let name = &job.subject.name;
    Some(Finding {
        check: "retained-log",
        title: format!("Connector {} makes its database retain log", name.escape_debug()),
        evidence: format!("Its replication slot retains {} MiB.", bytes >> 20),
        advice: format!("{advice} This shows its state:"),
        command: Some(format!(
            "headwater connectors status {} --server {}",
            doctor::word(name),
            doctor::word(servers)
        )),
    })
}

fn no_report(url: &str, cause: &str) -> Finding {
    Finding {
        check: "no-services-report",
        title: format!("The services at {url} give no report"),
        evidence: format!("The state of their connectors and queries is unknown: {cause}"),
        advice: "Check that process and its log. --skip-services checks only the cluster."
            .to_owned(),
        command: None,
    }
}

fn finding_of(problem: &Problem, servers: &str) -> Finding {
    let advice = match problem.kind {
        ProblemKind::ServiceFailed | ProblemKind::Other => "Check the log of the services.",
        ProblemKind::ConnectorFailed => "Remove the cause, and restart the connector.",
        ProblemKind::QueryFailed => "Remove the cause, and RESUME the query.",
        ProblemKind::SourceStopped => "Until then, its tables and their views are out of date.",
        ProblemKind::ConnectorGap => {
            "Repair the data, or acknowledge the gap. The connector's status has the commands."
        }
        ProblemKind::ConnectorRetrying => {
            "Check the external system. The connector continues when it responds."
        }
        ProblemKind::ConnectorUnassigned => {
            "Start that worker, or wait for scheduled.rebalance.max.delay.ms."
        }
        ProblemKind::ConnectorSkipsRecords => {
            "Correct the records. A sink keeps them if errors.deadletterqueue.topic.name is set."
        }
        ProblemKind::QuerySkipsRecords => {
            "Correct the records, or the columns of the query's source."
        }
        ProblemKind::QueryInexact => "Apply the remedy that SHOW QUERIES gives, or ACKNOWLEDGE it.",
        ProblemKind::QueryWaiting => "RESUME or TERMINATE the query that SHOW QUERIES names.",
        ProblemKind::GroupStuck => "Check whether its consumers fail on the next record.",
        ProblemKind::GroupBehind => "Check its consumers, or add more of them.",
        ProblemKind::QueryDenied | ProblemKind::QueryOwnerRemoved => {
            "Decide whether the query should still run, and who owns it."
        }
        ProblemKind::ConnectorDenied | ProblemKind::ConnectorOwnerRemoved => {
            "Decide whether the connector should still run, and who owns it."
        }
        ProblemKind::TopicDamaged => "Repair the topic, and find the tool that has changed it.",
        ProblemKind::DeadLetters => "Remove the cause, and send the letters back.",
    };

    let name = doctor::word(&problem.subject.name);
    let command = match (&problem.record, problem.subject.kind) {
        (Some(at), _) => Some((
            "the record",
            format!(
                "consume {} --partition {} --offset {} -n 1",
                doctor::word(&at.topic),
                at.partition,
                doctor::word(&at.offset)
            ),
        )),
        (None, SubjectKind::Connector) => Some(("its tasks", format!("connectors status {name}"))),
        (None, SubjectKind::Group) => Some(("its partitions", format!("groups describe {name}"))),
        (None, SubjectKind::Topic) => Some(("their causes", format!("redrive {name}"))),
        (None, SubjectKind::Service | SubjectKind::Query) => None,
    };

    Finding {
        check: problem.kind.name(),
        title: problem.title.clone(),
        evidence: problem.detail.clone(),
        advice: command.as_ref().map_or_else(
            || advice.to_owned(),
            |(shown, _)| format!("{advice} This shows {shown}:"),
        ),
        command: command.map(|(_, arguments)| {
            format!("headwater {arguments} --server {}", doctor::word(servers))
        }),
    }
}
