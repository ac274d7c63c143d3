//! Looks up, creates and verifies the topic of a `TopicLog` (Kafka's `TopicAdmin`).

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::{ErrorCode, Uuid};
use headwater_runtime::Tick;

use crate::admin::{Admin, ConfigResource, NewTopic, ResourceType, only};
use crate::error::{Error, ErrorKind, Result, check};
use crate::net::cluster::Topics;

pub(super) const CLEANUP_POLICY: &str = "cleanup.policy";
/// The default replication factor of a new topic, capped at the number of brokers.
const DEFAULT_REPLICAS: usize = 3;

/// The name, partition count, replication factor and settings of a topic log's backing topic.
#[derive(Clone, Debug)]
pub(super) struct TopicSpec {
    pub(super) name: String,
    /// The partition count; `None` requires exactly one partition.
    pub(super) partitions: Option<i32>,
    pub(super) replication_factor: Option<i16>,
    pub(super) configs: BTreeMap<String, String>,
}

/// The topic's id and partition count, from the metadata.
#[derive(Clone, Copy, Debug)]
pub(super) struct TopicInfo {
    pub(super) id: Uuid,
    pub(super) partitions: i32,
}

impl TopicSpec {
    /// Fetches the topic's id and partition count. With `must_exist`, UNKNOWN_TOPIC_OR_PARTITION is
    /// treated as stale broker metadata, and the request is retried.
    pub(super) async fn find(
        &self,
        admin: &Admin,
        must_exist: bool,
        deadline: Tick,
    ) -> Result<Option<TopicInfo>> {
        let topics = Topics::Named(vec![self.name.clone()]);
        let attempt = async || {
            let response = admin.cluster.refresh(&topics, false, deadline).await?;
            let topic = response.topics.first();
            let topic = topic
                .ok_or_else(|| Error::new(ErrorKind::Protocol, "the metadata lacks the topic"))?;
            match check(topic.error_code) {
                Ok(()) => Ok(Some(TopicInfo {
                    id: topic.topic_id,
                    partitions: topic.partitions.len() as i32,
                })),
                Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) && !must_exist => {
                    Ok(None)
                }
                Err(error) => {
                    Err(Error::new(error.kind(), format!("topic {}: {error}", self.name)))
                }
            }
        };
        admin.cluster.attempts("metadata", deadline, attempt).await
    }

    /// Creates the topic, and also succeeds if another client created it first.
    pub(super) async fn create(&self, admin: &Admin) -> Result<()> {
        let brokers = admin.count_brokers_for_replicas().await?;
        let topic = NewTopic {
            partitions: Some(self.partitions.unwrap_or(1)),
            replication_factor: self
                .replication_factor
                .or(Some(brokers.clamp(1, DEFAULT_REPLICAS) as i16)),
            configs: self
                .configs
                .iter()
                .map(|(key, value)| (key.clone(), Some(value.clone())))
                .collect(),
            ..NewTopic::new(&self.name)
        };
        match only(admin.create_topics(vec![topic], false).await?) {
            Err(error) if !error.is(ErrorCode::TopicAlreadyExists) => Err(error),
            _ => Ok(()),
        }
    }

    pub(super) fn verify_partitions(&self, found: TopicInfo) -> Result<()> {
        if self.partitions.is_some() || found.partitions == 1 {
            return Ok(());
        }
        let message = format!(
            "topic {} has {} partitions, but must have exactly one so that its records have one \
             order",
            self.name, found.partitions
        );
        Err(Error::new(ErrorKind::Config, message))
    }

    /// Fails if the topic's `cleanup.policy` differs from the required one, so that retention does
    /// not delete the stored entries. If the client is not authorized to read the topic's settings,
    /// it only logs a warning, as Kafka Connect does.
    pub(super) async fn verify_cleanup_policy(&self, admin: &Admin, deadline: Tick) -> Result<()> {
        let resource = ConfigResource::new(ResourceType::Topic, &self.name);
        let wanted = vec![(resource, Some(vec![CLEANUP_POLICY.to_owned()]))];
        let attempt = async || only(admin.describe_configs(wanted.clone(), false, false).await);
        let entries = match admin.cluster.attempts("describeConfigs", deadline, attempt).await {
            Err(error) if error.is(ErrorCode::TopicAuthorizationFailed) => {
                tracing::warn!(
                    topic = %self.name, %error, "cannot verify the topic's cleanup.policy"
                );
                return Ok(());
            }
            outcome => outcome?,
        };
        let actual = entries
            .into_iter()
            .find(|entry| entry.name == CLEANUP_POLICY)
            .and_then(|entry| entry.value);
        let actual = actual.unwrap_or_default();
        let required = &self.configs[CLEANUP_POLICY];
        if policies(&actual) == policies(required) {
            return Ok(());
        }
        let message = format!(
            "topic {} has {CLEANUP_POLICY}={actual}, but must have {CLEANUP_POLICY}={required} so \
             that no state is lost",
            self.name
        );
        Err(Error::new(ErrorKind::Config, message))
    }
}

fn policies(list: &str) -> BTreeSet<&str> {
    list.split(',').map(str::trim).collect()
}
