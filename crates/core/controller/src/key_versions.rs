//! The rules of the topic setting `headwater.key.versions`, which Kafka does not have.
//!
//! A key's version is in its last record, in the partition that its hash selects. So the controller
//! refuses what would move that record or the key, and nodes that would not check versions.
//! Tools that manage topics remove the settings that they do not know, so versions stay enabled
//! until a request sets the value `false`.

use std::collections::BTreeMap;

use headwater_base::ErrorCode;
use headwater_base::config::remote;
use headwater_base::key_versions::{RETENTION_SETTINGS, SETTING, is_enabled};
use headwater_metadata::{ConfigResource, Image, ResourceType};

use crate::error::{ApiError, invalid_config};
use crate::state::Controller;
use crate::topic_name;

type Configs = BTreeMap<String, String>;

fn has_versions(configs: &Configs) -> bool {
    is_enabled(configs.get(SETTING).map(String::as_str))
}

/// The settings that a topic with these overrides gets in addition. Brokers ignore the default
/// retention of such a topic anyway. The overrides show that to tools, and keep the records if
/// versions are disabled or an earlier release opens the log.
pub(crate) fn implied_settings(configs: &Configs) -> Vec<(String, String)> {
    let missing = |name: &&str| has_versions(configs) && !configs.contains_key(*name);
    let unlimited = |name: &str| (name.to_owned(), "-1".to_owned());
    RETENTION_SETTINGS.into_iter().filter(missing).map(unlimited).collect()
}

/// The overrides that result if AlterConfigs replaces `current` with `requested`.
pub(crate) fn replacement(current: Option<&Configs>, requested: &Configs) -> Configs {
    let mut configs = requested.clone();
    if let Some(value) = current.filter(|it| has_versions(it)).and_then(|it| it.get(SETTING)) {
        configs.entry(SETTING.to_owned()).or_insert_with(|| value.clone());
    }
    configs.extend(implied_settings(&configs));
    configs
}

/// Checks that a request may remove a setting that has the given value.
pub(crate) fn check_removal(key: &str, value: Option<&str>) -> Result<(), ApiError> {
    if key == SETTING && is_enabled(value) {
        return Err(invalid_config(format!(
            "{SETTING} cannot be removed while it is true. To stop checking versions, set it to \
             false."
        )));
    }
    Ok(())
}

pub(crate) fn check_new_partitions(image: &Image, topic: &str) -> Result<(), ApiError> {
    if is_enabled(image.configs.value(&ConfigResource::topic(topic), SETTING)) {
        let message = format!(
            "Cannot add partitions to {topic}, which has {SETTING}=true: its keys would move to \
             partitions that do not know their versions."
        );
        return Err(ApiError::new(ErrorCode::InvalidPartitions, message));
    }
    Ok(())
}

/// Checks that a broker which does not check versions may register.
pub(crate) fn check_unsupporting_broker(image: &Image) -> Result<(), ApiError> {
    let mut configs = image.configs.iter();
    match configs.find(|(it, configs)| it.kind == ResourceType::TOPIC && has_versions(configs)) {
        None => Ok(()),
        Some((topic, _)) => Err(ApiError::new(
            ErrorCode::InvalidRegistration,
            format!(
                "The broker does not support {SETTING}, which the topic {} has. Upgrade the \
                 broker, or set it to false on every topic.",
                topic.name
            ),
        )),
    }
}

impl Controller {
    /// Checks the overrides that a topic has after its creation or a change.
    pub(crate) fn check_key_versions(&self, topic: &str, after: &Configs) -> Result<(), ApiError> {
        if !has_versions(after) {
            return Ok(());
        }
        let refuse = |why: &str| Err(invalid_config(format!("{SETTING}=true {why}")));

        if topic_name::is_internal(topic) || remote::is_system_topic(topic) {
            return refuse("is not possible for an internal topic.");
        }
        if remote::is_tiered(after) {
            return refuse(
                "cannot be combined with remote.storage.enable=true, because reads by key and \
                 erasure need each replica's local log.",
            );
        }

        let before = self.state.image.configs.value(&ConfigResource::topic(topic), SETTING);
        match self.node_without_key_versions().filter(|_| !is_enabled(before)) {
            Some(node) => refuse(&format!(
                "needs the support of every node, and node {node} lacks it. Upgrade that node, or \
                 unregister it if it is gone."
            )),
            None => Ok(()),
        }
    }

    fn node_without_key_versions(&self) -> Option<i32> {
        let cluster = &self.state.image.cluster;
        let brokers = cluster.brokers().map(|it| (it.id, &it.features));
        let others = self.voters.iter().filter(|id| **id != self.config.node_id);
        let voters =
            others.filter_map(|id| cluster.controller(*id)).map(|it| (it.id, &it.features));
        brokers.chain(voters).find(|(_, it)| !it.contains_key(SETTING)).map(|(id, _)| id.0)
    }
}
