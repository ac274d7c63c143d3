//! Validation of dynamic configuration (`kafka.server.ControllerConfigurationValidator`).
//!
//! As in Kafka, broker settings are validated by the broker that forwards the request. The
//! controller validates the values of the other resource types only.

use std::collections::BTreeMap;

use headwater_base::config::client_metrics::{self, Refusal};
use headwater_base::config::group;
use headwater_base::{ErrorCode, NodeId};
use headwater_metadata::{ConfigResource, ResourceType};

use crate::error::{ApiError, invalid_config};
use crate::state::Controller;
use crate::{tiered, topic_name};

/// The longest value, in characters.
const MAX_VALUE_LENGTH: usize = i16::MAX as usize;

const DEAD_LETTER_TOPIC: &str = "errors.deadletterqueue.topic.name";
/// The entry of a group's configuration that names the client who has configured its dead letters.
/// It is not a setting: clients can neither describe nor change it.
pub const DEAD_LETTER_OWNER: &str = "headwater.share.dead.letter.owner";

impl Controller {
    /// Validates a resource's configuration after a change. `all` is the complete resulting
    /// configuration, and `set` has the newly set values.
    pub(crate) fn check_resource<'a>(
        &self,
        resource: &ConfigResource,
        all: &BTreeMap<String, String>,
        set: impl IntoIterator<Item = &'a String>,
    ) -> Result<(), ApiError> {
        check_value_lengths(set)?;

        match resource.kind {
            ResourceType::TOPIC => {
                if resource.name.is_empty() {
                    let message = "Default topic resources are not allowed.";
                    return Err(ApiError::new(ErrorCode::InvalidRequest, message));
                }
                topic_name::validate(&resource.name)?;
                self.validate_topic_configs(all)?;

                if self.state.image.topics.id_of(&resource.name).is_none() {
                    let message = format!("The topic '{}' does not exist.", resource.name);
                    return Err(ApiError::new(ErrorCode::UnknownTopicOrPartition, message));
                }
                self.check_key_versions(&resource.name, all)?;
                tiered::check_change(&self.state.image, resource, all)
            }
            ResourceType::BROKER => self.check_broker_name(&resource.name),
            ResourceType::CLIENT_METRICS => client_metrics::validate_all(&resource.name, all)
                .map_err(|refusal| match refusal {
                    Refusal::Request(message) => ApiError::new(ErrorCode::InvalidRequest, message),
                    Refusal::Config(message) => invalid_config(message),
                }),
            ResourceType::GROUP => {
                if resource.name.is_empty() {
                    let message = "Default group resources are not allowed.";
                    return Err(ApiError::new(ErrorCode::InvalidRequest, message));
                }

                let mut settings = all.clone();
                settings.remove(DEAD_LETTER_OWNER);
                group::validate_all(&settings, &|key| self.effective_node_value(key))?;
                all.get(DEAD_LETTER_TOPIC)
                    .map_or(Ok(()), |topic| self.check_dead_letter_topic(resource, topic))
            }
            ResourceType(other) => {
                let message = format!("Unknown resource type {other}");
                Err(ApiError::new(ErrorCode::InvalidRequest, message))
            }
        }
    }

    /// Rejects a group's dead-letter topic if it lacks `errors.deadletterqueue.group.enable=true`,
    /// because the group would stall. A topic that does not exist yet is allowed, and so is the
    /// group's current one.
    fn check_dead_letter_topic(&self, group: &ConfigResource, name: &str) -> Result<(), ApiError> {
        const ENABLE: &str = "errors.deadletterqueue.group.enable";
        let image = &self.state.image;
        let topic = ConfigResource { kind: ResourceType::TOPIC, name: name.trim().into() };
        let is_enabled = image
            .configs
            .value(&topic, ENABLE)
            .is_some_and(|it| it.trim().eq_ignore_ascii_case("true"));
        let is_unchanged = image
            .configs
            .value(group, DEAD_LETTER_TOPIC)
            .is_some_and(|it| it.trim() == name.trim());
        if is_enabled || is_unchanged || image.topics.id_of(&topic.name).is_none() {
            return Ok(());
        }
        Err(invalid_config(format!(
            "The topic {name} does not accept dead letters. Set {ENABLE}=true on it first."
        )))
    }

    /// Validates a topic configuration change: the lengths of the newly `set` values, and then
    /// `all` of the resulting configuration.
    pub(crate) fn check_altered_topic(
        &self,
        all: &BTreeMap<String, String>,
        set: &BTreeMap<String, String>,
    ) -> Result<(), ApiError> {
        check_value_lengths(set.values())?;
        Ok(self.validate_topic_configs(all)?)
    }

    fn check_broker_name(&self, name: &str) -> Result<(), ApiError> {
        if name.is_empty() {
            return Ok(());
        }
        let invalid = |message| ApiError::new(ErrorCode::InvalidRequest, message);
        let id: i32 = name
            .parse()
            .map_err(|_| invalid("Unable to parse broker name as a base 10 number."))?;
        if id < 0 {
            return Err(invalid("Invalid negative broker ID."));
        }
        let node = NodeId(id);
        let cluster = &self.state.image.cluster;
        if node == self.config.node_id
            || cluster.broker(node).is_some()
            || cluster.controller(node).is_some()
        {
            return Ok(());
        }
        let message = format!("No node with id {id} found.");
        Err(ApiError::new(ErrorCode::BrokerIdNotRegistered, message))
    }
}

fn check_value_lengths<'a>(set: impl IntoIterator<Item = &'a String>) -> Result<(), ApiError> {
    if set.into_iter().any(|value| value.encode_utf16().count() > MAX_VALUE_LENGTH) {
        let message = "The configuration value cannot be added because it exceeds the maximum \
                       value size of 32767 bytes.";
        return Err(invalid_config(message));
    }
    Ok(())
}
