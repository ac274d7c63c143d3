//! Finds the topic settings that differ between mirrored topics and their source topics.

use std::collections::BTreeMap;

use headwater_client::messages::describe_configs_response::DescribeConfigsResourceResult as Entry;
use headwater_connector_api::{Properties, Result};

use super::{Outcome, context, fail_on_warning};
use crate::checkpoint;
use crate::cluster::Cluster;
use crate::flow::Flow;
use crate::source::topic_settings::{FROM_TOPIC, TOPICS_PER_REQUEST, describe};
use crate::source::topics::{self, Admins, Topic};

const MIN_ISR: &str = "min.insync.replicas";
/// Substrings that identify the topic settings on which applications depend. These matter for a
/// migration even if their values are broker defaults.
const SIGNIFICANT: [&str; 6] = [
    "retention.",
    "cleanup.policy",
    "compaction.lag",
    "compression.type",
    "max.message.bytes",
    "message.timestamp.",
];

/// A source topic's cleanup settings: whether it is compacted, and its retention time.
#[derive(Clone, Copy, Default)]
pub(super) struct Retention {
    pub is_compacted: bool,
    /// The retention time; `None` if records do not expire.
    pub time_ms: Option<i64>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Difference {
    name: String,
    source: String,
    /// The setting's value in the target cluster; `None` if that cluster does not have the setting.
    target: Option<String>,
}

#[derive(Default)]
pub(super) struct Comparison {
    /// The retention settings, by source topic.
    pub retention: BTreeMap<String, Retention>,
    /// Each difference in topic settings, with the target topics that have it.
    differences: BTreeMap<Difference, Vec<String>>,
}

impl Comparison {
    pub(super) async fn read(
        flow: &Flow,
        admins: &Admins,
        topics: &BTreeMap<String, Topic>,
    ) -> Result<Self> {
        let mut comparison = Self::default();
        for names in Vec::from_iter(topics.keys().cloned()).chunks(TOPICS_PER_REQUEST) {
            let remotes = names.iter().map(|name| flow.naming.remote(name)).collect();
            let targets = describe(flow, admins.of(Cluster::Target), remotes).await?;
            for (topic, source) in
                describe(flow, admins.of(Cluster::Source), names.to_vec()).await?
            {
                let remote = flow.naming.remote(&topic);
                for difference in
                    source.iter().filter_map(|entry| difference(entry, targets.get(&remote)?))
                {
                    comparison.differences.entry(difference).or_default().push(remote.clone());
                }
                comparison.retention.insert(topic, retention(&source));
            }
        }
        Ok(comparison)
    }

    pub(super) fn notes(&self) -> impl Iterator<Item = String> {
        self.differences.iter().map(|(Difference { name, source, target }, topics)| {
            let topics = topics.join(", ");
            match target {
                Some(target) => format!(
                    "{name} is {source} in the source and {target} in the target for {topics}. Use \
                     --apply-settings before producers switch."
                ),
                None => format!("The target does not support {name}={source} of {topics}."),
            }
        })
    }
}

fn retention(settings: &[Entry]) -> Retention {
    let value = |name| {
        settings
            .iter()
            .find(|it| it.name == name)
            .and_then(|it| it.value.as_deref())
            .unwrap_or_default()
    };
    let policy = value("cleanup.policy");
    Retention {
        is_compacted: policy.contains("compact"),
        time_ms: value("retention.ms")
            .parse()
            .ok()
            .filter(|ms| *ms >= 0 && policy.contains("delete")),
    }
}

fn difference(source: &Entry, target: &[Entry]) -> Option<Difference> {
    let name = &source.name;
    let value = source.value.as_ref().filter(|_| !name.ends_with(".throttled.replicas"))?;
    let current = target.iter().find(|it| it.name == *name).and_then(|it| it.value.as_ref());
    let is_significant = source.config_source == FROM_TOPIC
        || current.is_some_and(|current| {
            SIGNIFICANT.iter().any(|part| name.contains(part))
                || (name == MIN_ISR && value.parse::<i32>().ok() > current.parse().ok())
        });
    (is_significant && current != Some(value)).then(|| Difference {
        name: name.clone(),
        source: value.clone(),
        target: current.cloned(),
    })
}

/// Updates the mirrored topics' settings that differ from the source topics. `connector` is the
/// configuration of either the source or the checkpoint connector.
///
/// # Errors
/// A cluster cannot be read. A setting that the target refuses is a failure in the result.
pub async fn apply_settings(connector: &Properties) -> Result<Outcome> {
    let flow = checkpoint::flow(connector, &context())?;
    let admins = Admins::new(&flow)?;
    let topics = topics::mirrored(&flow, &admins).await?;
    let copies = topics::list_copies(&flow, &admins, topics.keys()).await?;

    let mut outcome = Outcome::for_topics(&flow, &topics, &copies);
    for (Difference { name, source, target }, remotes) in
        Comparison::read(&flow, &admins, &topics).await?.differences
    {
        for Topic { name: topic, replication_factor, .. } in
            remotes.iter().filter_map(|it| copies.get(it))
        {
            if target.is_none() {
                outcome.results.push(format!("{topic}: the target does not support {name}."));
            } else if name == MIN_ISR
                && source.parse().is_ok_and(|count: usize| count > *replication_factor)
            {
                outcome.failures.push(format!(
                    "{topic}: {name}={source} was not set, because the replication factor is \
                     {replication_factor}."
                ));
            } else if let Err(error) =
                admins.target.set_topic_config(topic, &[(&name, Some(&source))]).await
            {
                outcome.failures.push(format!("{topic}: {name}={source} was not set: {error}"));
            } else {
                outcome.results.push(format!("{topic}: set {name}={source}."));
            }
        }
    }

    fail_on_warning(&flow).map(|()| outcome)
}
