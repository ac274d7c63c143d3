//! Eligible leader replicas (KIP-966), and their constraints on `min.insync.replicas`
//! (`ConfigurationControlManager`).
//!
//! While an ISR is smaller than `min.insync.replicas`, the high watermark does not advance. A
//! replica that leaves it then keeps all committed records, and can lead when the ISR is empty
//! (`partition_change.rs`). That holds only if the controller and all brokers use the same value.
//! So it is set for the cluster, never for one broker, and changing it clears the ELR.

use headwater_base::{PartitionIndex, planted};
use headwater_metadata::{ConfigResource, ResourceType, TopicImage};
use headwater_protocol::metadata::MetadataRecord;
use headwater_protocol::metadata::clear_elr_record::ClearElrRecord;

use crate::error::{ApiError, invalid_config};
use crate::features::ELIGIBLE_LEADER_REPLICAS;
use crate::incremental_alter_configs::records;
use crate::state::Controller;

const MIN_ISR: &str = "min.insync.replicas";

impl Controller {
    pub(crate) fn has_eligible_leaders(&self) -> bool {
        self.state.image.features.level(ELIGIBLE_LEADER_REPLICAS) > 0
    }

    /// Returns a topic's `min.insync.replicas`, capped at the replication factor of its first
    /// partition.
    pub(crate) fn min_isr(&self, topic: &TopicImage) -> usize {
        let configured =
            self.topic_value(&topic.name, MIN_ISR).and_then(|text| text.trim().parse().ok());
        let factor = topic.partition(PartitionIndex(0)).map_or(1, |first| first.replicas.len());
        factor.min(configured.unwrap_or(1))
    }

    /// Rejects changes after which brokers could disagree on `min.insync.replicas`. `None` deletes
    /// a setting.
    pub(crate) fn check_min_isr<'a>(
        &self,
        resource: &ConfigResource,
        mut named: impl Iterator<Item = (&'a String, Option<&'a String>)>,
    ) -> Result<(), ApiError> {
        if resource.kind != ResourceType::BROKER || !self.has_eligible_leaders() {
            return Ok(());
        }
        match named.find(|(key, _)| *key == MIN_ISR) {
            Some(_) if !resource.name.is_empty() => Err(invalid_config(format!(
                "Broker-level {MIN_ISR} cannot be altered while ELR is enabled."
            ))),
            Some((_, None)) => Err(invalid_config(format!(
                "Cluster-level {MIN_ISR} cannot be removed while ELR is enabled."
            ))),
            _ => Ok(()),
        }
    }

    /// The `ClearElrRecord`s that must follow these configuration changes.
    pub(crate) fn eligibility_cleared(&self, changes: &[MetadataRecord]) -> Vec<MetadataRecord> {
        planted!(self.planted, EligibleUnderOtherMinimum, return Vec::new());
        if !self.has_eligible_leaders() {
            return Vec::new();
        }
        let clear = |record: &MetadataRecord| match record {
            // A cluster-wide change of `min.insync.replicas` has an empty resource name, which in a
            // `ClearElrRecord` means all topics.
            MetadataRecord::Config(config) if config.name == MIN_ISR => {
                Some(ClearElrRecord { topic_name: config.resource_name.clone() }.into())
            }
            _ => None,
        };
        changes.iter().filter_map(clear).collect()
    }

    /// Returns the metadata records needed before ELR is enabled: they set a cluster-wide
    /// `min.insync.replicas` if there is none, and remove its per-broker overrides.
    pub(crate) fn min_isr_unified(&self) -> Vec<MetadataRecord> {
        let configs = &self.state.image.configs;
        let mut unified = match configs.value(&ConfigResource::cluster(), MIN_ISR) {
            Some(_) => Vec::new(),
            None => self.min_isr_from_file(),
        };
        for (resource, keys) in configs.iter() {
            if resource.kind == ResourceType::BROKER
                && !resource.name.is_empty()
                && keys.contains_key(MIN_ISR)
            {
                unified.extend(records(resource, [(MIN_ISR.to_owned(), None)]));
            }
        }
        unified
    }

    /// Sets the cluster's `min.insync.replicas` if the bootstrap records enable ELR without setting
    /// it.
    pub(crate) fn min_isr_at_bootstrap(&self, bootstrap: &[MetadataRecord]) -> Vec<MetadataRecord> {
        let enables = |record: &MetadataRecord| {
            matches!(
                record,
                MetadataRecord::FeatureLevel(it) if it.name == ELIGIBLE_LEADER_REPLICAS && it.feature_level > 0
            )
        };
        let sets = |record: &MetadataRecord| {
            matches!(
                record, MetadataRecord::Config(it) if it.name == MIN_ISR
            )
        };
        let is_missing = bootstrap.iter().any(enables) && !bootstrap.iter().any(sets);
        if is_missing { self.min_isr_from_file() } else { Vec::new() }
    }

    fn min_isr_from_file(&self) -> Vec<MetadataRecord> {
        let value = self.config.number(MIN_ISR, 1).to_string();
        records(&ConfigResource::cluster(), [(MIN_ISR.to_owned(), Some(value))])
    }
}
