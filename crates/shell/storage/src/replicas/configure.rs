//! Applies topic configuration changes to partitions.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_base::config::remote::{METADATA_TOPIC, is_system_topic};
use headwater_base::{Offset, key_versions};
use headwater_metadata::{Changes, ConfigResource, Image, ResourceType};

use super::Replicas;
use crate::partition::{CopiedOffsets, PartitionSettings};

impl Replicas {
    /// Applies changed topic settings to this broker's replicas. If a change aborts a running
    /// compaction, waits until that has stopped.
    pub(super) async fn configure_topics(&self, image: &Image, changes: &Changes, all: bool) {
        let named = changes.configs.iter().filter(|resource| resource.kind == ResourceType::TOPIC);
        let mut names: BTreeSet<Arc<str>> =
            named.map(|resource| Arc::clone(&resource.name)).collect();
        if all {
            names.extend(image.topics.iter().map(|topic| Arc::clone(&topic.name)));
        }
        let mut reshaped = Vec::new();
        let mut switched = Vec::new();
        for name in names {
            let Some(topic) = self.storage.partitions.topic(&name) else { continue };
            let settings = self.settings(&name, image);
            let partitions = topic.partitions.iter().flatten();
            if !settings.acks_on_disk() && partitions.clone().next().is_some() {
                self.storage.enter_memory_mode().await;
            }
            let is_tiered = settings.topic.tier.is_enabled;
            switched.extend(
                partitions
                    .clone()
                    .filter(|it| it.settings().topic.tier.is_enabled != is_tiered)
                    .cloned(),
            );
            for partition in partitions {
                let had_versions = partition.has_key_versions();
                if partition.configure(settings.clone()) {
                    reshaped.push(Arc::clone(partition));
                }
                if had_versions != settings.topic.headwater_key_versions {
                    partition.flush_key_index();
                }
            }
        }
        if !reshaped.is_empty() {
            let wait = move || reshaped.iter().for_each(|partition| drop(partition.reshaping()));
            self.storage.data.any().background.run(wait).await;
        }

        // Disabling tiering moves log start offsets without deleting a file, and a tiered log reads
        // its start only from the checkpoint.
        for directory in self.storage.data.all().filter(|_| !switched.is_empty()) {
            let (shared, switched) = (Arc::clone(directory), switched.clone());
            let write = move || {
                let moved = switched.into_iter().filter(|it| it.extent().0 > Offset::ZERO);
                let here = moved.filter(|it| Arc::ptr_eq(&it.directory(), &shared));
                if let Err(error) = shared.checkpoints.write_starts(&*shared.disk, here) {
                    shared.checkpoint_failed(&error, "a checkpoint of the log starts");
                }
            };
            directory.background.run(write).await;
        }
    }

    /// Whether the changes enable key versions for a topic that has replicas here.
    pub(super) fn enables_key_versions(&self, image: &Image, changes: &Changes) -> bool {
        let topics = changes.configs.iter().filter(|it| it.kind == ResourceType::TOPIC);
        topics
            .filter(|it| key_versions::is_enabled(image.configs.value(it, key_versions::SETTING)))
            .filter_map(|it| self.storage.partitions.topic(&it.name))
            .any(|topic| topic.partitions.iter().flatten().any(|it| !it.has_key_versions()))
    }

    pub(super) fn settings(&self, topic: &str, image: &Image) -> PartitionSettings {
        let configs = image.configs.of(&ConfigResource::topic(topic));
        let mut overrides: BTreeMap<String, String> = configs
            .iter()
            .flat_map(|configs| configs.iter())
            .map(|(name, value)| (name.to_string(), value.to_string()))
            .collect();

        let node = self.storage.config();
        if topic == METADATA_TOPIC {
            // Sync remote log metadata before acknowledging it: local segments are deleted based on
            // it, so it must survive a power loss.
            overrides.insert("headwater.acks.all".to_owned(), "disk".to_owned());
            // Default `retention.bytes` to -1 for the remote log metadata topic. Apache Kafka
            // creates it without that setting, and the node's default must not delete its records.
            overrides.entry("retention.bytes".to_owned()).or_insert_with(|| "-1".to_owned());
        }
        if is_system_topic(topic) {
            // Ignore `remote.storage.enable` on internal topics, as Apache Kafka's brokers do even
            // though its controller accepts it.
            overrides.remove("remote.storage.enable");

            // An ignored setting does not suspend their compaction, because a coordinator needs only
            // the last record of each key.
            let lag = || node.value("log.cleaner.min.compaction.lag.ms").to_string();
            overrides.entry("min.compaction.lag.ms".to_owned()).or_insert_with(lag);
        }

        let is_disabled = overrides
            .get("remote.storage.enable")
            .is_some_and(|it| it.trim().eq_ignore_ascii_case("false"));
        if is_disabled && image.topics.by_name(METADATA_TOPIC).is_some() {
            // Force `remote.log.delete.on.disable=true`. It had to be set when tiering was
            // disabled, and the deletion of the remote segments must finish even if the setting was
            // removed afterwards.
            overrides.insert("remote.log.delete.on.disable".to_owned(), "true".to_owned());
        }

        // With key versions, the node's retention does not apply, but the topic's own does.
        let mut values = node.topic_values(&overrides);
        if values.headwater_key_versions {
            let own =
                |name| overrides.get(name).and_then(|it| it.trim().parse().ok()).unwrap_or(-1);
            [values.retention_ms, values.retention_bytes] =
                key_versions::RETENTION_SETTINGS.map(own);
        }

        PartitionSettings {
            topic: values,
            partition_count: image
                .topics
                .by_name(topic)
                .map_or(1, |it| it.partition_count().max(1) as i32),
            copied: CopiedOffsets::of(&overrides),
            producer_id_expiration_ms: node.producer_id_expiration_ms(),
            confirms_sequence_gaps: node.confirms_sequence_gaps(),
            replica_lag_time_max_ms: node.replica_lag_time_max_ms(),
            planted: self.storage.runtime.planted(),
        }
    }
}
