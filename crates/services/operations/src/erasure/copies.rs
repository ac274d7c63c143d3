//! Names the copies of a key's records that an erasure does not reach.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use headwater_client::Admin;
use headwater_platform::Job;

use super::{MAX_CONCURRENT_REQUESTS, Plan};
use crate::error::Result;
use crate::groups;

const GROUPS_TIMEOUT: Duration = Duration::from_secs(4);

/// A cluster has no record of these, because they read it as any consumer does.
const BACKUPS: &str = "Backups keep the records. After their next run, a restore leaves them out.";
const MIRRORS: &str = "Mirrors in other clusters, unless they have the same setting and copy the \
                       erasure's mark, as an exact mirror does.";

impl Plan {
    /// One line for each kind of copy. `jobs` are the cluster's connectors and queries, and
    /// `has_all_jobs` says whether all services have reported theirs.
    pub async fn unreached(&self, admin: &Admin, jobs: &[Job], has_all_jobs: bool) -> Vec<String> {
        let mut lines = vec![BACKUPS.to_owned(), MIRRORS.to_owned()];
        lines.extend(readers_of(&self.topic, jobs));
        if !has_all_jobs {
            lines.push(
                "The output of connectors and queries that read the topic. Their list is incomplete, \
                 because the services have not reported them all."
                    .to_owned(),
            );
        }

        let groups = admin.runtime().timeout(GROUPS_TIMEOUT, self.groups(admin)).await;
        lines.push(match groups {
            Ok(Ok(groups)) if groups.is_empty() => "What consumers have read.".to_owned(),
            Ok(Ok(groups)) => {
                format!("What consumers have read, such as these groups: {}.", groups.join(", "))
            }
            _ => "What consumers have read. Their groups could not be listed.".to_owned(),
        });
        lines
    }

    /// The groups with an offset in the topic, among those that the user may describe.
    async fn groups(&self, admin: &Admin) -> Result<Vec<String>> {
        let readers = stream::iter(groups::list(admin).await?.into_keys()).map(async |group| {
            let offsets = group.offsets(admin, &BTreeMap::new()).await?;
            Result::Ok(offsets.keys().any(|it| it.topic == self.topic).then_some(group.id))
        });
        let readers: Vec<_> = readers.buffered(MAX_CONCURRENT_REQUESTS).try_collect().await?;
        Ok(readers.into_iter().flatten().collect())
    }
}

/// A line for each job that reads the topic or a topic that is derived from it.
fn readers_of(topic: &str, jobs: &[Job]) -> Vec<String> {
    let (mut topics, mut left) = (BTreeSet::from([topic]), Vec::from_iter(jobs));
    let mut lines = Vec::new();
    while let Some(at) =
        left.iter().position(|job| job.inputs.iter().any(|it| topics.contains(&**it)))
    {
        let job = left.remove(at);
        let outputs = job.outputs.iter().chain(&job.dead_letter_topic).map(String::as_str);
        let outputs = Vec::from_iter(outputs);
        lines.push(match &outputs[..] {
            [] => format!("What the {} has stored.", job.subject),
            _ => format!("What the {} has stored, such as {}.", job.subject, outputs.join(", ")),
        });
        topics.extend(outputs);
    }
    lines
}

#[cfg(test)]
mod tests {
    use headwater_platform::{JobState, SubjectKind};

    use super::*;

    fn job(kind: SubjectKind, name: &str, input: &str, outputs: &[&str]) -> Job {
        Job {
            subject: kind.named(name),
            state: JobState::Running,
            inputs: [input.to_owned()].into(),
            outputs: outputs.iter().map(|it| (*it).to_owned()).collect(),
            dead_letter_topic: None,
            group: None,
            freshness: None,
            retained_bytes: None,
        }
    }

    #[test]
    fn jobs_are_followed_through_derived_topics_and_around_a_cycle() {
        let jobs = [
            job(SubjectKind::Connector, "lake", "totals", &[]),
            job(SubjectKind::Query, "OTHER", "orders", &["late"]),
            job(SubjectKind::Query, "TOTALS", "accounts", &["accounts", "totals"]),
        ];
        assert_eq!(
            readers_of("accounts", &jobs),
            [
                "What the query TOTALS has stored, such as accounts, totals.",
                "What the connector lake has stored."
            ]
        );
    }
}
