//! Creates a source's topics by its `topic.creation.*` settings, before their first records.

use std::collections::HashSet;

use headwater_client::ErrorCode;
use headwater_client::admin::NewTopic;
use headwater_client::shared::SharedAdmin;
use headwater_connect_data::{Properties, Result, java};

use crate::clients::{connect_error, ensure_topic};
use crate::config::ConnectorConfig;
use crate::config::common::TopicGroup;
use crate::worker::Worker;

pub(super) struct TopicCreation {
    /// The client that creates topics; `None` leaves topic creation to the brokers.
    admin: Option<SharedAdmin>,
    groups: Vec<TopicGroup>,
    existing: HashSet<String>,
}

impl TopicCreation {
    pub(super) fn new(worker: &Worker, connector: &ConnectorConfig) -> Result<Self> {
        let is_enabled = worker.config.settings.boolean("topic.creation.enable")
            && !connector.source.topic_groups.is_empty();
        let admin = is_enabled.then(|| worker.connector_admin(connector)).transpose()?;
        Ok(Self { admin, groups: connector.source.topic_groups.clone(), existing: HashSet::new() })
    }

    pub(super) fn is_due(&self, topic: &str) -> bool {
        self.admin.is_some() && !self.existing.contains(topic)
    }

    /// The topic as the connector's settings describe it.
    pub(super) fn describe(&self, topic: &str) -> NewTopic {
        match self.groups.split_last().filter(|_| self.admin.is_some()) {
            Some((default, groups)) => new_topic(groups, default, topic),
            None => NewTopic::new(topic),
        }
    }

    /// The value of a setting with which the task creates this topic.
    pub(super) fn setting(&self, topic: &str, name: &str) -> Option<String> {
        self.describe(topic).configs.into_iter().find(|(key, _)| key == name)?.1
    }

    pub(super) async fn create(&mut self, topic: &str) -> Result<()> {
        if let Some(admin) = &self.admin {
            ensure_topic(admin, self.describe(topic)).await?;
            self.existing.insert(topic.to_owned());
        }
        Ok(())
    }
}

/// All settings that a new topic would get; `None` if it exists. They are empty if `admin` may not
/// describe them.
pub(super) async fn planned_settings(
    admin: &SharedAdmin,
    topic: NewTopic,
) -> Result<Option<Properties>> {
    let validation = admin.run(async move |admin| admin.create_topics(vec![topic], true).await);
    let settings = match validation.await.flatten().map_err(connect_error)?.pop() {
        Some((_, Err(error))) if error.is(ErrorCode::TopicAlreadyExists) => return Ok(None),
        Some((_, outcome)) => outcome.map_err(connect_error)?.configs.unwrap_or_default(),
        None => Vec::new(),
    };
    Ok(Some(settings.into_iter().filter_map(|it| Some((it.name, it.value?))).collect()))
}

/// Builds a new topic's settings from the first matching topic creation group. Only the partition
/// count and replication factor are inherited from the default group.
fn new_topic(groups: &[TopicGroup], default: &TopicGroup, topic: &str) -> NewTopic {
    let matches = |patterns: &[String]| {
        patterns
            .iter()
            .any(|it| java::full_match_regex(it).is_ok_and(|regex| regex.is_match(topic)))
    };
    let group =
        groups.iter().find(|it| matches(&it.include) && !matches(&it.exclude)).unwrap_or(default);
    NewTopic {
        partitions: group.partitions.or(default.partitions),
        replication_factor: group.replication_factor.or(default.replication_factor),
        configs: group
            .topic_settings
            .clone()
            .into_iter()
            .map(|(key, value)| (key, Some(value)))
            .collect(),
        ..NewTopic::new(topic)
    }
}

#[cfg(test)]
mod tests {
    use headwater_client::config::properties;

    use super::*;
    use crate::config::common::SourceConfig;

    #[test]
    fn a_group_inherits_the_counts_but_not_the_topic_settings_of_the_default_group() {
        let given = properties([
            ("topic.creation.groups", "keyed"),
            ("topic.creation.default.partitions", "2"),
            ("topic.creation.default.replication.factor", "-1"),
            ("topic.creation.default.retention.ms", "5"),
            ("topic.creation.keyed.include", "a.*"),
            ("topic.creation.keyed.exclude", "ab"),
            ("topic.creation.keyed.partitions", " 7 "),
            ("topic.creation.keyed.cleanup.policy", "compact"),
        ]);
        let config = SourceConfig::declaration(&given).parse(&given).expect("valid settings");
        let (default, groups) = config.topic_groups.split_last().expect("a default group");
        for (name, partitions, setting) in
            [("aa", 7, "cleanup.policy"), ("ab", 2, "retention.ms"), ("b", 2, "retention.ms")]
        {
            let topic = new_topic(groups, default, name);
            assert_eq!(
                (topic.partitions, topic.replication_factor),
                (Some(partitions), Some(-1)),
                "{name}"
            );
            assert_eq!(
                Vec::from_iter(topic.configs.iter().map(|it| it.0.as_str())),
                [setting],
                "{name}"
            );
        }
    }
}
