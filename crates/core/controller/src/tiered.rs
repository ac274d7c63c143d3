//! Protects `__remote_log_metadata`, without which the remote segments of tiered topics cannot be
//! found. Kafka treats it as an ordinary topic.

use std::collections::BTreeMap;

use headwater_base::ErrorCode;
use headwater_base::config::remote::{self, METADATA_TOPIC};
use headwater_metadata::{ConfigResource, Image, ResourceType};

use crate::error::{ApiError, invalid_config};

type Configs = BTreeMap<String, String>;

/// The names of the topics with `remote.storage.enable=true`.
pub(crate) fn topics(image: &Image) -> impl Iterator<Item = &str> {
    let tiered = image.configs.iter().filter(|(resource, configs)| {
        resource.kind == ResourceType::TOPIC && remote::is_tiered(configs)
    });
    tiered.map(|(resource, _)| &*resource.name)
}

/// Checks that a topic, or some of its records, may be deleted.
///
/// # Errors
/// `INVALID_TOPIC_EXCEPTION` for the metadata topic while a tiered topic exists.
pub fn check_deletion(image: &Image, topic: &str) -> Result<(), ApiError> {
    if topic == METADATA_TOPIC && topics(image).next().is_some() {
        let message = "Cannot delete __remote_log_metadata while a topic has \
                       remote.storage.enable=true: it lists the remote segments.";
        return Err(ApiError::new(ErrorCode::InvalidTopicException, message));
    }
    Ok(())
}

pub(crate) fn check_new_partitions(topic: &str) -> Result<(), ApiError> {
    if topic == METADATA_TOPIC {
        let message = "Cannot add partitions to __remote_log_metadata: its partition count \
                       determines where each remote segment is listed.";
        return Err(ApiError::new(ErrorCode::InvalidTopicException, message));
    }
    Ok(())
}

/// Validates a new topic's configuration overrides against the tiered storage rules. This also
/// prevents auto-creation of `__remote_log_metadata`.
pub(crate) fn check_creation(topic: &str, configs: &Configs) -> Result<(), ApiError> {
    if topic == METADATA_TOPIC && (!configs.contains_key("retention.ms") || may_compact(configs)) {
        return Err(invalid_config(
            "Brokers create __remote_log_metadata when they need it. To create it manually, set \
             retention.ms=-1 and cleanup.policy=delete.",
        ));
    }
    Ok(remote::check_topic_change(topic, &Configs::new(), configs)?)
}

/// Validates a change to an existing topic's configuration against the tiered storage rules.
/// `__remote_log_metadata` may not be compacted or have its retention shortened even while no topic
/// is tiered, because that would affect topics tiered later.
pub(crate) fn check_change(
    image: &Image,
    topic: &ConfigResource,
    after: &Configs,
) -> Result<(), ApiError> {
    let empty = Configs::new();
    let before: &Configs = image.configs.of(topic).map_or(&empty, |configs| configs);
    if *topic.name == *METADATA_TOPIC && retains_less(before, after) {
        return Err(invalid_config(
            "Cannot compact __remote_log_metadata or shorten its retention: the remote segments \
             that it lists would be lost.",
        ));
    }
    Ok(remote::check_topic_change(&topic.name, before, after)?)
}

/// Whether a topic is or could become compacted. Without a topic-level `cleanup.policy`, a change
/// of the brokers' default can enable compaction.
fn may_compact(configs: &Configs) -> bool {
    configs.get("cleanup.policy").is_none_or(|policy| policy.contains("compact"))
}

fn retains_less(before: &Configs, after: &Configs) -> bool {
    let is_shortened = |name: &str| {
        // A negative limit means unlimited.
        let limit = |configs: &Configs| {
            configs.get(name).map(|it| {
                it.trim().parse::<i64>().map_or(0, |it| u64::try_from(it).unwrap_or(u64::MAX))
            })
        };
        match (limit(before), limit(after)) {
            (old, Some(new)) => new < old.unwrap_or(u64::MAX),
            (old, None) => old.is_some(),
        }
    };
    let is_policy_changed = before.get("cleanup.policy") != after.get("cleanup.policy");
    is_shortened("retention.ms")
        || is_shortened("retention.bytes")
        || is_policy_changed && may_compact(after)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retention_can_only_grow() {
        let configs = |text: &str| -> Configs {
            text.split_once('=')
                .map(|(name, value)| (name.to_owned(), value.to_owned()))
                .into_iter()
                .collect()
        };
        for (before, after, is_less) in [
            ("retention.ms=-1", "retention.ms=5", true),
            ("retention.ms=-1", "", true),
            ("retention.ms=5", "retention.ms=4", true),
            ("retention.ms=5", "retention.ms=5", false),
            ("retention.ms=5", "retention.ms=-1", false),
            ("", "retention.bytes=5", true),
            ("", "retention.bytes=-1", false),
            ("cleanup.policy=delete", "cleanup.policy=delete,compact", true),
            ("cleanup.policy=delete", "", true),
            ("", "min.insync.replicas=2", false),
        ] {
            assert_eq!(
                retains_less(&configs(before), &configs(after)),
                is_less,
                "{before} to {after}"
            );
        }
    }
}
