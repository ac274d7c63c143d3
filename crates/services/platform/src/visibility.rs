//! Filters the services' reports by the caller's permissions. Reports are collected with the
//! services' own principal, so they are reduced to what the caller could learn through other
//! requests.

use std::collections::BTreeSet;

use crate::{Job, Problem, Report, Severity, Subject, SubjectKind};

const NEEDS_CLUSTER: &str = "The details need DESCRIBE on the cluster.";

/// The resources on which a caller has DESCRIBE permission: the cluster, topics and groups.
#[derive(Debug, Default)]
pub struct Visibility {
    /// Whether the caller has DESCRIBE on the cluster, which reveals connector statuses and the
    /// names of all topics, groups and queries.
    pub cluster: bool,
    /// The topics of [`Report::named_topics`] that the caller may describe.
    pub topics: BTreeSet<String>,
    pub groups: BTreeSet<String>,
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
