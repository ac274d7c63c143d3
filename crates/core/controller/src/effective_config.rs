//! The effective configuration of a topic, resolved from all sources
//! (`org.apache.kafka.metadata.KafkaConfigSchema`).

use std::collections::BTreeMap;

use headwater_base::config::{Definition, Fallback, Scope, Value, node, topic};
use headwater_metadata::ConfigResource;

use crate::state::Controller;

/// The source of a setting's value, with its wire code (`DescribeConfigsResponse.ConfigSource`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i8)]
pub enum ConfigSource {
    /// The value is set on the topic.
    Topic = 1,
    /// The value is set dynamically on the broker.
    DynamicBroker = 2,
    /// The value is set dynamically for all brokers.
    DynamicDefaultBroker = 3,
    /// The value is set in the broker's properties file.
    StaticBroker = 4,
    /// The value is Kafka's default.
    Default = 5,
}

/// Converts the value of a node setting to the unit of the corresponding topic setting.
fn scaled(text: &str, factor: i64) -> String {
    match text.trim().parse::<i64>() {
        Ok(number) if factor != 1 => number.saturating_mul(factor).to_string(),
        _ => text.to_owned(),
    }
}

impl Controller {
    /// The value and source of a topic setting.
    pub(crate) fn topic_config(
        &self,
        row: &Definition,
        overrides: &BTreeMap<String, String>,
    ) -> (Option<String>, ConfigSource) {
        if let Some(value) = overrides.get(row.name) {
            return (Some(value.clone()), ConfigSource::Topic);
        }

        let own = ConfigResource::broker(self.config.node_id);
        let all = ConfigResource::cluster();
        let dynamic =
            [(own, ConfigSource::DynamicBroker), (all, ConfigSource::DynamicDefaultBroker)];
        for (resource, source) in dynamic {
            for synonym in topic::synonyms(row.name) {
                if let Some(value) = self.dynamic_text(&resource, synonym.name) {
                    return (Some(scaled(value, synonym.factor)), source);
                }
            }
        }

        for synonym in topic::synonyms(row.name) {
            if let Some(value) = self.config.static_config.get(synonym.name) {
                return (Some(scaled(value, synonym.factor)), ConfigSource::StaticBroker);
            }
        }

        let default = match row.default {
            Fallback::Required | Fallback::Null => None,
            Fallback::Text(text) => Some(text.to_owned()),
        };
        (default, ConfigSource::Default)
    }

    /// Whether a topic allows leaders that are not in sync (`unclean.leader.election.enable`).
    pub(crate) fn unclean_election_enabled(&self, topic: &str) -> bool {
        let value = self.topic_value(topic, "unclean.leader.election.enable");
        value.is_some_and(|value| value.trim().eq_ignore_ascii_case("true"))
    }

    /// The effective value of a setting of an existing topic.
    pub(crate) fn topic_value(&self, topic: &str, key: &str) -> Option<String> {
        let empty = BTreeMap::new();
        let overrides = self.state.image.configs.of(&ConfigResource::topic(topic));
        self.topic_config(topic::definition(key)?, overrides.map_or(&empty, |overrides| overrides))
            .0
    }

    /// Checks everything that is set on a topic.
    ///
    /// # Errors
    /// The first rule that the configuration violates.
    pub(crate) fn validate_topic_configs(
        &self,
        configs: &BTreeMap<String, String>,
    ) -> Result<(), topic::TopicConfigError> {
        let overrides =
            configs.iter().map(|(key, value)| (key.clone(), Some(value.clone()))).collect();
        topic::validate_all(&overrides, &|key| self.effective_node_value(key))
    }

    /// The effective value of a setting on the controller's node: dynamic, static or the default.
    pub(crate) fn effective_node_value(&self, key: &str) -> Value {
        let configs = &self.state.image.configs;
        let dynamic = [ConfigResource::broker(self.config.node_id), ConfigResource::cluster()];
        let mut set = dynamic.iter().filter_map(|resource| configs.value(resource, key));
        let can_change =
            |row: &&Definition| matches!(row.scope, Scope::ClusterWide | Scope::PerBroker);
        let row = node::definition(key).filter(can_change);
        let parsed = set.find_map(|text| row?.parse(text).ok());
        parsed.unwrap_or_else(|| self.config.node_value(key))
    }

    /// A stored broker setting, unless its value is invalid. Brokers ignore such a value too.
    pub(crate) fn dynamic_text(&self, resource: &ConfigResource, key: &str) -> Option<&str> {
        let text = self.state.image.configs.value(resource, key)?;
        node::definition(key)?.parse(text).is_ok().then_some(text)
    }

    pub(crate) fn cluster_number(&self, key: &str, fallback: i64) -> i64 {
        let dynamic = self.dynamic_text(&ConfigResource::cluster(), key);
        self.config.number_or(key, dynamic, fallback)
    }

    /// `num.partitions`. A dynamic cluster default, which `headwater start` sets, overrides the
    /// configuration file.
    pub(crate) fn default_num_partitions(&self) -> i32 {
        i32::try_from(self.cluster_number("num.partitions", 1)).unwrap_or(1)
    }
}
