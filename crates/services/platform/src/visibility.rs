//! Filters the services' reports by the caller's permissions. Reports are collected with the
//! services' own principal, so they are reduced to what the caller could learn through other
//! requests. The errors of a connector or query, and a connector's warnings, can quote a record, so
//! they need READ.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::{Job, Problem, ProblemKind, Report, Severity, Subject, SubjectKind};

const NEEDS_CLUSTER: &str = "The details need DESCRIBE on the cluster.";
/// The text that replaces an error for a caller who may not read the records that it can quote.
pub const NEEDS_READ: &str = "The error can quote records, so it needs READ on their topics.";
const WARNING_NEEDS_READ: &str = "The warning can quote records, so it needs READ on their topics.";

/// A caller's permissions on the cluster, and on the topics and groups of a report.
#[derive(Debug, Default)]
pub struct Visibility {
    /// Whether the caller has DESCRIBE on the cluster, which reveals connector statuses and the
    /// names of all topics, groups and queries.
    pub cluster: bool,
    /// The topics of [`Report::named_topics`] that the caller may describe.
    pub topics: BTreeSet<String>,
    pub groups: BTreeSet<String>,
    /// The topics among `topics` that the caller may read.
    pub readable: BTreeSet<String>,
    /// Whether the caller has ALTER on the cluster, and so can make a connector read any topic.
    pub manages_connectors: bool,
}

impl Visibility {
    /// Whether the caller may read the records that the error of a connector or query can quote.
    /// `record_topic` is the topic of the record that caused it, if known.
    fn may_read_error(&self, jobs: &[Job], subject: &Subject, record_topic: Option<&str>) -> bool {
        if subject.kind == SubjectKind::Connector && self.manages_connectors {
            return true;
        }

        // A source connector has no input topics. Its errors quote what it would have written.
        let jobs = jobs.iter().filter(|job| job.subject == *subject);
        let topics =
            jobs.flat_map(|job| if job.inputs.is_empty() { &job.outputs } else { &job.inputs });
        let mut topics = topics.map(String::as_str).chain(record_topic).peekable();
        topics.peek().is_some() && topics.all(|topic| self.readable.contains(topic))
    }

    /// Replaces the errors and warnings that the caller may not read in a response of Kafka
    /// Connect. `body` has the gaps or the status of `connector`, or the status of one of its tasks.
    /// Without a name, it is a listing of connectors.
    pub fn restrict_statuses(&self, report: &Report, connector: Option<&str>, body: &mut Value) {
        let jobs = Vec::from_iter(report.jobs().cloned());
        for (name, run) in runs_with_errors(connector, body) {
            let subject = SubjectKind::Connector.named(name);
            let topics = ["failed_record", "skipped_record"].map(|it| run[it]["topic"].as_str());
            let may_read = |topic| self.may_read_error(&jobs, &subject, topic);
            if may_read(topics[0]) && may_read(topics[1].or(topics[0])) {
                continue;
            }

            if let Some(Value::Array(warnings)) = run.get_mut("warnings") {
                warnings.fill(WARNING_NEEDS_READ.into());
            }
            for field in ERROR_FIELDS {
                if run[field].is_string() {
                    run[field] = NEEDS_READ.into();
                }
            }
        }
    }
}

/// The fields that hold an error, in a gap or in the status of a connector or task.
const ERROR_FIELDS: [&str; 3] = ["trace", "retrying", "repair_error"];

/// Whether [`Visibility::restrict_statuses`] could change `body`.
pub fn has_connector_errors(connector: Option<&str>, body: &mut Value) -> bool {
    !runs_with_errors(connector, body).is_empty()
}

/// The statuses and gaps that have an error or a warning, each with its connector's name. They stay
/// JSON, because a Java worker's response can have fields and states that are unknown here.
fn runs_with_errors<'a>(
    connector: Option<&'a str>,
    body: &'a mut Value,
) -> Vec<(&'a str, &'a mut Value)> {
    let mut pending = match connector {
        Some(name) => vec![(name, body)],
        None => {
            let listing = body.as_object_mut().into_iter().flatten();
            listing.filter_map(|(name, it)| Some((name.as_str(), it.get_mut("status")?))).collect()
        }
    };

    let mut runs = Vec::new();
    while let Some((name, value)) = pending.pop() {
        if value["warnings"].is_array() || ERROR_FIELDS.iter().any(|it| value[it].is_string()) {
            runs.push((name, value));
            continue;
        }
        match value {
            Value::Object(fields) => pending.extend(fields.values_mut().map(|it| (name, it))),
            Value::Array(tasks) => pending.extend(tasks.iter_mut().map(|it| (name, it))),
            _ => {}
        }
    }
    runs
}

impl Report {
    /// Returns the topics mentioned in the report. [`Report::restrict`] needs the caller's
    /// permissions on them to filter the report.
    pub fn named_topics(&self) -> BTreeSet<&str> {
        let of_jobs = self.jobs().flat_map(|job| job.inputs.iter().chain(&job.outputs));
        let of_records =
            self.problems().into_iter().filter_map(|it| Some(&it.record.as_ref()?.topic));
        let dead_letters = self.services.iter().flat_map(|service| &service.dead_letters);
        let of_letters = dead_letters.flat_map(|it| it.sources.iter().chain([&it.topic]));
        of_jobs.chain(of_records).chain(of_letters).map(String::as_str).collect()
    }

    pub fn restrict(&mut self, visible: &Visibility) {
        let has_visible_topics = |job: &&Job| {
            job.inputs.is_subset(&visible.topics) && job.outputs.is_subset(&visible.topics)
        };
        let jobs: BTreeSet<_> =
            self.jobs().filter(has_visible_topics).map(|job| job.subject.clone()).collect();

        let may_describe = |subject: &Subject| match subject.kind {
            SubjectKind::Service | SubjectKind::Connector => visible.cluster,
            SubjectKind::Query => jobs.contains(subject),
            SubjectKind::Group => visible.groups.contains(&subject.name),
            SubjectKind::Topic => visible.topics.contains(&subject.name),
        };
        let may_name = |subject: &Subject| visible.cluster || may_describe(subject);
        let may_see_detail = |problem: &Problem| {
            let is_record_visible =
                problem.record.as_ref().is_none_or(|it| visible.topics.contains(&it.topic));
            may_describe(&problem.subject) && (visible.cluster || is_record_visible)
        };

        self.is_partial = !visible.cluster;
        for service in &mut self.services {
            let hidden = service
                .problems
                .iter()
                .filter(|it| it.severity == Severity::Critical && !may_name(&it.subject));
            let hidden_kind = hidden.map(|problem| problem.kind).min();
            service.problems.retain(|problem| may_name(&problem.subject));
            for problem in service.problems.iter_mut().filter(|problem| !may_see_detail(problem)) {
                "The details need DESCRIBE on its topics.".clone_into(&mut problem.detail);
                problem.record = None;
            }

            for problem in service.problems.iter_mut().filter(|problem| may_see_detail(problem)) {
                let can_quote = matches!(
                    problem.kind,
                    ProblemKind::ConnectorFailed
                        | ProblemKind::ConnectorRetrying
                        | ProblemKind::QueryFailed
                );
                let topic = problem.record.as_ref().map(|record| record.topic.as_str());
                if can_quote && !visible.may_read_error(&service.jobs, &problem.subject, topic) {
                    NEEDS_READ.clone_into(&mut problem.detail);
                }
            }

            // If critical problems are hidden from the user, show only the kind of the most urgent
            // one. That reveals nothing new, because every user can read the problem counts per
            // kind in the metrics.
            let subject = SubjectKind::Service.named(&service.name);
            service.problems.extend(
                hidden_kind
                    .map(|kind| Problem::new(kind, &subject, "reports a failure", NEEDS_CLUSTER)),
            );

            service.jobs.retain(|job| may_name(&job.subject));
            for owned in [&mut service.topics, &mut service.groups] {
                owned.retain(|it| it.owner.kind == SubjectKind::Service || may_name(&it.owner));
            }
            service.dead_letters.retain(|it| visible.topics.contains(&it.topic));
            for letters in &mut service.dead_letters {
                letters.sources.retain(|topic| visible.topics.contains(topic));
                letters.writers.retain(may_name);
            }

            if !visible.cluster {
                service.instances.clear();
                service.error = service.error.is_some().then(|| NEEDS_CLUSTER.to_owned());
            }
        }
    }
}
