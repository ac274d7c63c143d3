//! Creates a source's topics by its `topic.creation.*` settings, before their first records.

use std::collections::HashSet;

use headwater_client::admin::NewTopic;
use headwater_client::shared::SharedAdmin;
use headwater_connect_data::{Config, Properties, Result, java};

use crate::clients::ensure_topic;
use crate::config::ConnectorConfig;
use crate::worker::Worker;

pub(super) struct TopicCreation {
    /// The client that creates topics; `None` leaves topic creation to the brokers.
    admin: Option<SharedAdmin>,
    common: Config,
    existing: HashSet<String>,
}

impl TopicCreation {
    pub(super) fn new(worker: &Worker, connector: &ConnectorConfig) -> Result<Self> {
        let is_enabled = worker.config.settings.boolean("topic.creation.enable")
            && connector.common.external("topic.creation.default.partitions").is_some();
        let admin = is_enabled.then(|| worker.connector_admin(connector)).transpose()?;
        Ok(Self { admin, common: connector.common.clone(), existing: HashSet::new() })
    }

    pub(super) fn is_due(&self, topic: &str) -> bool {
        self.admin.is_some() && !self.existing.contains(topic)
    }

    pub(super) async fn create(&mut self, topic: &str) -> Result<()> {
        if let Some(admin) = &self.admin {
            ensure_topic(admin, new_topic(&self.common, topic)).await?;
            self.existing.insert(topic.to_owned());
        }
        Ok(())
    }
}

/// The first group that matches decides. It inherits only the numbers of partitions and replicas from the default group.
fn new_topic(common: &Config, topic: &str) -> NewTopic {
    let matches = |group: &str, list: &str| {
        let patterns = common.list(&format!("topic.creation.{group}.{list}"));
        patterns
            .into_iter()
            .any(|pattern| java::full_match_regex(pattern).is_ok_and(|regex| regex.is_match(topic)))
    };
    let mut groups = common.list("topic.creation.groups").into_iter().filter(|group| !group.is_empty());
    let group =
        groups.find(|group| matches(group, "include") && !matches(group, "exclude")).unwrap_or("default");
    let mut settings: Properties = common.with_prefix(&format!("topic.creation.{group}."));
    let mut take = |name: &str| {
        settings
            .remove(name)
            .unwrap_or_else(|| common.string(&format!("topic.creation.default.{name}")).to_owned())
    };
    let [partitions, replicas, ..] =
        ["partitions", "replication.factor", "include", "exclude"].map(&mut take);
    NewTopic {
        partitions: partitions.trim().parse().ok(),
        replication_factor: replicas.trim().parse().ok(),
        configs: settings.into_iter().map(|(key, value)| (key, Some(value))).collect(),
        ..NewTopic::new(topic)
    }
}
