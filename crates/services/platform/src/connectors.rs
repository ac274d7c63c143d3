//! Converts connector statuses to the jobs and problems of a platform report, for both native and
//! Java Connect workers.

use std::collections::BTreeSet;

use crate::connect::{
    ConnectorStatus, ExpandedConnector, OUTPUT_TOPICS, RunState, RunStatus, SKIPPED_FILES,
    SKIPPED_RECORDS, SKIPPED_ROWS,
};
use crate::{Job, JobState, Owned, Problem, ProblemKind, ServiceReport, SubjectKind};

/// The kinds of the gaps in a source's topic in which another tool has deleted or written records.
const DAMAGE_GAPS: [&str; 2] = ["rows-deleted", "foreign-records"];

impl ServiceReport {
    /// Adds a connector to the platform report: its state, input and output topics, consumer group
    /// and problems. `topics` are the topics that its tasks have used.
    pub fn add_connector(&mut self, connector: &ExpandedConnector, mut topics: BTreeSet<String>) {
        let Some(status) = &connector.status else { return };
        let setting = |name: &str| {
            let value = connector.info.as_ref()?.config.get(name)?.as_deref()?.trim();
            (!value.is_empty() && !value.contains("${")).then_some(value)
        };

        let mut job = Job {
            subject: SubjectKind::Connector.named(&status.name),
            state: job_state(status),
            inputs: BTreeSet::new(),
            outputs: BTreeSet::new(),
            dead_letter_topic: None,
            group: None,
            freshness: None,
            retained_bytes: status.retained_bytes(),
        };

        if status.kind == "sink" {
            // Prefer the sink's configured `topics` to its active topics, which include those of
            // earlier configurations.
            let listed = setting("topics")
                .map(|list| list.split(',').map(|it| it.trim().to_owned()).collect());
            job.inputs = listed.unwrap_or(topics);
            job.dead_letter_topic = setting("errors.deadletterqueue.topic.name").map(str::to_owned);
            let group = setting("consumer.override.group.id")
                .map_or_else(|| format!("connect-{}", status.name), str::to_owned);
            self.groups.push(Owned::exact(&group, &job.subject));
            job.group = Some(group);
        } else {
            if topics.is_empty() {
                topics.extend(setting("topic").or(setting("kafka.topic")).map(str::to_owned));
            }
            topics.extend(
                setting(OUTPUT_TOPICS).into_iter().flat_map(|it| it.split(',')).map(str::to_owned),
            );
            job.outputs = topics;
        }

        // Do not report skipped records as a connector problem if they go to a dead-letter topic
        // with context headers. They are reported for that topic instead, until they are redriven.
        let has_headers = setting("errors.deadletterqueue.context.headers.enable")
            .is_some_and(|it| it.eq_ignore_ascii_case("true"));
        let skipped = skipped_input(&job, status).or_else(|| {
            skipped_records(&job, status)
                .filter(|_| job.dead_letter_topic.is_none() || !has_headers)
        });
        self.problems.extend(interruption(&job, status).into_iter().chain(skipped));
        self.problems.extend(open_gaps(&job, status));
        self.jobs.push(job);
    }
}

fn outage(status: &ConnectorStatus) -> Option<&str> {
    let mut running = status.runs().filter(|run| run.state == RunState::Running);
    running.find_map(|run| run.details.retrying.as_deref())
}

fn job_state(status: &ConnectorStatus) -> JobState {
    match status.connector.state {
        _ if status.first_in(RunState::Failed).is_some() => JobState::Failed,
        RunState::Paused => JobState::Paused,
        RunState::Stopped => JobState::Stopped,
        _ if outage(status).is_some() => JobState::Retrying,
        _ if status.runs().all(|run| run.state == RunState::Running) => JobState::Running,
        _ => JobState::Starting,
    }
}

fn interruption(job: &Job, status: &ConnectorStatus) -> Option<Problem> {
    let problem =
        |kind, predicate, detail: &str| Problem::new(kind, &job.subject, predicate, detail);
    match job.state {
        JobState::Failed => {
            let run = status.first_in(RunState::Failed)?;
            let causes = Vec::from_iter(run.causes()).join(" ");
            Some(
                problem(ProblemKind::ConnectorFailed, "has failed", &causes)
                    .at(run.details.failed_record.clone()),
            )
        }
        JobState::Retrying => {
            Some(problem(ProblemKind::ConnectorRetrying, "is retrying", outage(status)?))
        }
        JobState::Starting => {
            // Report an unassigned task only if it has run on a worker before; otherwise it is just
            // new. One that reports progress is starting on its worker.
            let former_worker = |run: &RunStatus| {
                let is_waiting =
                    run.state == RunState::Unassigned && run.details.progress.is_none();
                run.worker_id.clone().filter(|id| is_waiting && !id.is_empty())
            };
            let detail = format!("It last ran on {}.", status.runs().find_map(former_worker)?);
            Some(problem(ProblemKind::ConnectorUnassigned, "is waiting for a worker", &detail))
        }
        _ => None,
    }
}

fn open_gaps(job: &Job, status: &ConnectorStatus) -> Option<Problem> {
    let predicate = match status.gaps.len() {
        0 => return None,
        1 => "has a gap in its data".to_owned(),
        count => format!("has {count} gaps in its data"),
    };
    let causes = Vec::from_iter(status.gaps.iter().map(|gap| gap.cause.as_str())).join(" ");
    let is_damage = status.gaps.iter().all(|gap| DAMAGE_GAPS.contains(&gap.kind.as_str()));
    if is_damage {
        let detail = format!("{causes} Run: headwater connectors repair {}", status.name);
        return Some(Problem::new(ProblemKind::TopicDamaged, &job.subject, &predicate, &detail));
    }
    Some(Problem::new(ProblemKind::ConnectorGap, &job.subject, &predicate, &causes))
}

fn total(status: &ConnectorStatus, gauge: &str) -> u64 {
    let counts = status.runs().filter_map(|run| run.details.gauges.get(gauge));
    counts.map(|count| count.unsigned_abs()).fold(0, u64::saturating_add)
}

/// What a source could not read. No dead-letter topic has it.
fn skipped_input(job: &Job, status: &ConnectorStatus) -> Option<Problem> {
    let counted = |gauge, noun| match total(status, gauge) {
        0 => None,
        1 => Some(format!("1 {noun}")),
        count => Some(format!("{count} {noun}s")),
    };
    let unread = [counted(SKIPPED_FILES, "file"), counted(SKIPPED_ROWS, "row")];
    unread.iter().any(Option::is_some).then(|| {
        let counts = unread.into_iter().chain([counted(SKIPPED_RECORDS, "record")]).flatten();
        let predicate = format!("has skipped {}", Vec::from_iter(counts).join(" and "));
        let detail = "It has errors.tolerance=all. The warnings in its status have the causes.";
        Problem::new(ProblemKind::ConnectorSkipsRecords, &job.subject, &predicate, detail)
    })
}

fn skipped_records(job: &Job, status: &ConnectorStatus) -> Option<Problem> {
    let count = total(status, SKIPPED_RECORDS);
    (count > 0).then(|| {
        let detail = match &job.dead_letter_topic {
            Some(topic) => &format!("They are in the topic {topic}."),
            None => "It has errors.tolerance=all and no dead-letter topic.",
        };
        Problem::of_skipped_records(ProblemKind::ConnectorSkipsRecords, &job.subject, count, detail)
            .at(status.runs().find_map(|run| run.details.skipped_record.clone()))
    })
}
