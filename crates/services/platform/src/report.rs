//! The response to `GET /platform`, in which each service of one process reports its instances,
//! problems, topics, groups and jobs.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::sql::Freshness;
use crate::{Problem, Subject, SubjectKind};

/// The response to `GET /platform`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Report {
    /// The advertised `HOST:PORT` of the process that responded.
    pub instance: String,
    pub services: Vec<ServiceReport>,
    /// The caller lacks DESCRIBE on the cluster, so connectors and other users' objects are left
    /// out.
    pub is_partial: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ServiceReport {
    pub name: String,
    /// `HOST:PORT` of this instance, and of the others that share its work.
    pub instances: BTreeSet<String>,
    /// Why the service's state is unknown or incomplete.
    pub error: Option<String>,
    pub problems: Vec<Problem>,
    pub topics: Vec<Owned>,
    pub groups: Vec<Owned>,
    pub jobs: Vec<Job>,
    pub dead_letters: Vec<DeadLetterTopic>,
}

impl ServiceReport {
    /// If collecting this report failed, fills in its missing entries from the `previous` report,
    /// so that the failure does not clear any alert. The list of service instances is not carried
    /// over, because it is used to decide whether a node can be stopped safely.
    pub fn complete_from(&mut self, previous: Self) {
        if self.error.is_some() {
            self.add_missing_from(previous);
        }
    }

    fn add_missing_from(&mut self, other: Self) {
        add_missing(&mut self.problems, other.problems, |it| (it.kind, it.subject.clone()));
        add_missing(&mut self.topics, other.topics, |it| it.name.clone());
        add_missing(&mut self.groups, other.groups, |it| it.name.clone());
        add_missing(&mut self.jobs, other.jobs, |it| it.subject.clone());
        add_missing(&mut self.dead_letters, other.dead_letters, |it| it.topic.clone());
    }
}

/// An internal topic or consumer group that a service uses, with its owner. It may not have been
/// created yet.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Owned {
    pub name: String,
    /// Whether `name` is a prefix, so that the owner applies to every name that starts with it. If
    /// several entries match, the longest is used.
    pub is_prefix: bool,
    pub owner: Subject,
}

impl Owned {
    pub fn exact(name: &str, owner: &Subject) -> Self {
        Self { name: name.to_owned(), is_prefix: false, owner: owner.clone() }
    }

    pub fn prefix(name: &str, owner: &Subject) -> Self {
        Self { is_prefix: true, ..Self::exact(name, owner) }
    }

    fn matches(&self, name: &str) -> bool {
        name == self.name || self.is_prefix && name.starts_with(&self.name)
    }
}

/// A connector or a persistent query.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Job {
    pub subject: Subject,
    pub state: JobState,
    /// The topics that the connector or query reads.
    pub inputs: BTreeSet<String>,
    /// The topics to which the job (a connector or a SQL query) writes.
    pub outputs: BTreeSet<String>,
    pub dead_letter_topic: Option<String>,
    /// The consumer group that stores the job's committed offsets.
    pub group: Option<String>,
    /// Set for the query of a materialized view.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub freshness: Option<Freshness>,
    /// The log that a source connector's database keeps for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retained_bytes: Option<i64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum JobState {
    Running,
    Starting,
    Paused,
    Stopped,
    Retrying,
    Failed,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct DeadLetterTopic {
    pub topic: String,
    /// The number of dead letters that have not been redriven (resent); null if they have not been
    /// counted.
    pub waiting: Option<u64>,
    /// Whether counting the dead letters timed out, so that the reported count is only a lower
    /// bound.
    pub is_lower_bound: bool,
    /// The timestamp of the newest pending record in the dead-letter topic.
    pub newest_ms: Option<i64>,
    /// The source topics of the dead letters that have not been resent yet.
    pub sources: BTreeSet<String>,
    /// The connectors, queries and share groups that are configured to write it.
    pub writers: Vec<Subject>,
}

impl Report {
    /// Returns the problems of all services, the most urgent first.
    pub fn problems(&self) -> Vec<&Problem> {
        let mut problems: Vec<_> =
            self.services.iter().flat_map(|service| &service.problems).collect();
        problems.sort_by_key(|problem| (problem.kind, &problem.subject));
        problems
    }

    pub fn jobs(&self) -> impl Iterator<Item = &Job> {
        self.services.iter().flat_map(|service| &service.jobs)
    }

    pub fn count_jobs(&self, kind: SubjectKind) -> usize {
        self.jobs().filter(|job| job.subject.kind == kind).count()
    }

    pub fn topic_owner(&self, topic: &str) -> Option<&Subject> {
        find_owner(self.services.iter().flat_map(|service| &service.topics), topic)
    }

    pub fn group_owner(&self, group: &str) -> Option<&Subject> {
        find_owner(self.services.iter().flat_map(|service| &service.groups), group)
    }

    /// Returns the names of the services that run only on `instance`.
    pub fn only_at(&self, instance: &str) -> Vec<&str> {
        let services =
            self.services.iter().filter(|service| service.instances.iter().eq([instance]));
        services.map(|service| service.name.as_str()).collect()
    }

    /// Merges in the report from another services process of the same cluster, without duplicating
    /// entries that both reports contain.
    pub fn merge(&mut self, other: Report) {
        self.is_partial |= other.is_partial;
        for mut service in other.services {
            let Some(known) = self.services.iter_mut().find(|known| known.name == service.name)
            else {
                self.services.push(service);
                continue;
            };
            known.instances.append(&mut service.instances);
            known.error = known.error.take().or(service.error.take());
            known.add_missing_from(service);
        }
    }
}

fn find_owner<'a>(owned: impl Iterator<Item = &'a Owned>, name: &str) -> Option<&'a Subject> {
    owned.filter(|it| it.matches(name)).max_by_key(|it| it.name.len()).map(|it| &it.owner)
}

fn add_missing<T, K: Ord>(items: &mut Vec<T>, others: Vec<T>, key: impl Fn(&T) -> K) {
    let known: BTreeSet<K> = items.iter().map(&key).collect();
    items.extend(others.into_iter().filter(|item| !known.contains(&key(item))));
}
