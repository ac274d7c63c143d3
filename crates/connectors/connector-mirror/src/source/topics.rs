//! Finds the topics to mirror, and creates them and their new partitions in the target.

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::admin::{NewTopic, OffsetSpec};
use headwater_client::shared::SharedAdmin;
use headwater_client::{Error, ErrorCode, TopicPartition, Uuid};
use headwater_connector_api::{ConnectError, Result};
use tracing::info;

use super::topic_settings::{self, SettingRules};
use crate::cluster::Cluster;
use crate::flow::{Extent, Flow};
use crate::formats::partition;
use crate::settings::SourceConfig;

/// An admin client for each cluster.
pub(crate) struct Admins {
    pub source: SharedAdmin,
    pub target: SharedAdmin,
}

impl Admins {
    pub(crate) fn new(flow: &Flow) -> Result<Self> {
        Ok(Self { source: flow.admin(Cluster::Source)?, target: flow.admin(Cluster::Target)? })
    }

    pub(crate) fn of(&self, cluster: Cluster) -> (Cluster, &SharedAdmin) {
        (cluster, if cluster == Cluster::Source { &self.source } else { &self.target })
    }

    pub(crate) async fn refuse_same_cluster(&self) -> Result<()> {
        let source =
            self.source.describe_cluster().await.map_err(|error| Cluster::Source.error(error))?;
        let target =
            self.target.describe_cluster().await.map_err(|error| Cluster::Target.error(error))?;
        // Compare broker addresses too, because distinct clusters formatted from the same example
        // configuration have the same cluster id.
        let shares_broker = source
            .brokers
            .iter()
            .any(|a| target.brokers.iter().any(|b| (&a.host, a.port) == (&b.host, b.port)));
        if source.id == target.id && shares_broker {
            return Err(ConnectError::fatal(
                "The source and the target are the same cluster, so each topic would be copied \
                 into itself without end.",
            ));
        }
        Ok(())
    }
}

pub(crate) struct Topic {
    pub name: String,
    pub id: Uuid,
    pub partition_count: i32,
    pub replication_factor: usize,
}

impl Topic {
    pub(crate) fn partitions(&self) -> impl Iterator<Item = TopicPartition> {
        (0..self.partition_count).map(|index| partition(&self.name, index))
    }
}

/// Lists the source's topics that are mirrored, keyed by name.
pub(crate) async fn mirrored(flow: &Flow, admins: &Admins) -> Result<BTreeMap<String, Topic>> {
    flow.find_service_topics(&admins.source).await?;
    list(flow, admins.of(Cluster::Source), |name| flow.mirrors(name)).await
}

/// Lists a cluster's topics that pass the filter `accepts`, keyed by name.
pub(crate) async fn list(
    flow: &Flow,
    (cluster, admin): (Cluster, &SharedAdmin),
    accepts: impl Fn(&str) -> bool,
) -> Result<BTreeMap<String, Topic>> {
    let listed = admin.list_topics().await.map_err(|error| cluster.error(error))?;
    let names =
        Vec::from_iter(listed.into_iter().map(|topic| topic.name).filter(|name| accepts(name)));
    let mut topics = BTreeMap::new();
    if names.is_empty() {
        return Ok(topics);
    }

    let described = admin.run(async move |admin| admin.describe_topics(&names).await).await;
    for (name, outcome) in described.flatten().map_err(|error| cluster.error(error))? {
        if let Some(it) =
            flow.tolerate(cluster, &format!("Cannot describe topic {name}"), outcome)?
        {
            topics.insert(
                name,
                Topic {
                    name: it.name,
                    id: it.id,
                    partition_count: it.partitions.len() as i32,
                    replication_factor: it
                        .partitions
                        .iter()
                        .map(|it| it.replicas.len())
                        .min()
                        .unwrap_or(0),
                },
            );
        }
    }

    Ok(topics)
}

/// Lists the target cluster's topics that mirror these source topics, keyed by target topic name.
pub(crate) async fn list_copies(
    flow: &Flow,
    admins: &Admins,
    topics: impl IntoIterator<Item = &String>,
) -> Result<BTreeMap<String, Topic>> {
    let remotes = BTreeSet::from_iter(topics.into_iter().map(|name| flow.naming.remote(name)));
    list(flow, admins.of(Cluster::Target), |name| remotes.contains(name)).await
}

pub(crate) async fn extents(
    flow: &Flow,
    cluster: (Cluster, &SharedAdmin),
    topics: &BTreeMap<String, Topic>,
) -> Result<BTreeMap<TopicPartition, Extent>> {
    let partitions = Vec::from_iter(topics.values().flat_map(Topic::partitions));
    let starts = flow.list_offsets(cluster, partitions.clone(), OffsetSpec::Earliest).await?;
    let ends = flow.list_offsets(cluster, partitions, OffsetSpec::Latest).await?;
    let extent = |(partition, end): (TopicPartition, i64)| {
        let start = end.min(*starts.get(&partition)?);
        Some((partition, Extent { start, end }))
    };
    Ok(ends.into_iter().filter_map(extent).collect())
}

/// Creates missing topics and partitions in the target cluster. Returns the source topics that are
/// ready to be mirrored, and logs a warning for the others.
pub(super) async fn prepare_target(
    flow: &Flow,
    config: &SourceConfig,
    admins: &Admins,
) -> Result<Vec<Topic>> {
    let topics = mirrored(flow, admins).await?;
    let topics = BTreeMap::from_iter(
        topics.into_values().map(|topic| (flow.naming.remote(&topic.name), topic)),
    );
    let existing = list(flow, admins.of(Cluster::Target), |name| topics.contains_key(name)).await?;

    let missing = topics
        .iter()
        .filter(|(remote, _)| !existing.contains_key(*remote))
        .map(|(_, topic)| topic.name.clone());
    let settings =
        topic_settings::describe(flow, admins.of(Cluster::Source), missing.collect()).await?;
    let rules = SettingRules::new(flow, config);

    let mut prepared = Vec::new();
    for (remote, topic) in topics {
        let outcome = match (existing.get(&remote), settings.get(&topic.name)) {
            (Some(it), _) if it.partition_count >= topic.partition_count => Ok(()),
            (Some(_), _) => {
                let partitions = topic.partition_count;
                let added = admins.target.create_partitions(&remote, partitions).await;
                added.inspect(|()| {
                    info!(topic = remote, partitions, "added partitions in the target")
                })
            }
            (None, Some(settings)) => {
                let configs = rules.of_new_topic(settings);
                let new = NewTopic {
                    partitions: Some(topic.partition_count),
                    configs,
                    ..NewTopic::new(&remote)
                };
                create(flow, config, &admins.target, new).await
            }
            (None, None) => continue,
        };

        let what = format!("Topic {} is not mirrored", topic.name);
        prepared.extend(flow.tolerate(Cluster::Target, &what, outcome)?.map(|()| topic));
    }

    Ok(prepared)
}

/// Creates a target topic, omitting the settings that the target cluster rejects: other Kafka
/// versions and hosted services support different settings.
async fn create(
    flow: &Flow,
    config: &SourceConfig,
    admin: &SharedAdmin,
    mut topic: NewTopic,
) -> Result<(), Error> {
    topic.replication_factor = flow.replicas(&config.replicas, &topic.name, admin).await?;
    let mut outcome = admin.create_topic(topic.clone()).await;

    if outcome.as_ref().is_err_and(topic_settings::is_refusal) {
        for setting in std::mem::take(&mut topic.configs) {
            let mut attempt = topic.clone();
            attempt.configs.push(setting.clone());
            let validated = admin
                .run(async move |admin| admin.create_topics(vec![attempt], true).await)
                .await??;
            match validated.into_iter().find_map(|(_, outcome)| outcome.err()) {
                None => topic.configs.push(setting),
                Some(error) if topic_settings::is_refusal(&error) => {
                    topic_settings::warn_refused(flow, &setting.0, &error)
                }
                Some(error) => return Err(error),
            }
        }

        outcome = admin.create_topic(topic.clone()).await;
    }

    if outcome.is_ok() {
        info!(topic = topic.name, partitions = topic.partitions, "created a topic in the target");
    }
    outcome
        .or_else(|error| if error.is(ErrorCode::TopicAlreadyExists) { Ok(()) } else { Err(error) })
}
