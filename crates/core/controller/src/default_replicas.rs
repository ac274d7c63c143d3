//! The replication factor and `min.insync.replicas` of a new topic, if no setting names them.
//!
//! Kafka's defaults are 1 and 1, with which one lost disk loses acknowledged records. Here a topic
//! gets up to three replicas, and with three it needs two in sync. That minimum is stored as the
//! topic's own setting, so that existing topics do not change.

use std::collections::BTreeMap;

use headwater_base::config::topic;
use headwater_metadata::ConfigResource;

use crate::effective_config::ConfigSource;
use crate::placement::UsableBroker;
use crate::state::Controller;

const FACTOR: &str = "default.replication.factor";
const MIN_ISR: &str = "min.insync.replicas";
const REPLICAS: usize = 3;

impl Controller {
    /// `default.replication.factor`. A dynamic cluster default overrides the configuration file.
    pub(crate) fn default_replication_factor(&self) -> i16 {
        let factor = match self.derives_replication_factor() {
            true => self.lasting_brokers().count().clamp(1, REPLICAS) as i64,
            false => self.cluster_number(FACTOR, 1),
        };
        i16::try_from(factor).unwrap_or(1)
    }

    /// The brokers that can get the replicas of a topic with the default factor. One that is shutting
    /// down counts as fenced, as it will be in a moment, so that a restart costs no topic a replica.
    pub(crate) fn lasting_brokers(&self) -> impl Iterator<Item = UsableBroker> {
        let brokers = self.state.image.cluster.brokers();
        brokers.filter(|broker| broker.has_uncordoned_directory()).map(|broker| UsableBroker {
            id: broker.id,
            rack: broker.rack.clone(),
            fenced: broker.fenced || broker.in_controlled_shutdown,
        })
    }

    /// Whether no setting names the replication factor of a new topic.
    pub(crate) fn derives_replication_factor(&self) -> bool {
        !self.has_managed_defaults() && !self.config.static_config.contains_key(FACTOR)
    }

    /// Adds `min.insync.replicas=2` to the settings of a new topic that has enough replicas for it,
    /// unless a minimum was chosen.
    pub(crate) fn add_default_min_isr(
        &self,
        configs: &mut BTreeMap<String, String>,
        replicas: usize,
    ) {
        let row = topic::definition(MIN_ISR).expect("it is a topic setting");
        let is_unset = match self.topic_config(row, configs) {
            // A controller does not see the files of separate brokers, which may ask for more.
            (_, ConfigSource::Default) => self.config.is_broker,
            // Eligible leader replicas make the controller store the value from its file, or 1.
            (Some(value), ConfigSource::DynamicDefaultBroker) => {
                value == "1"
                    && self.has_eligible_leaders()
                    && !self.config.static_config.contains_key(MIN_ISR)
            }
            _ => false,
        };

        if is_unset && replicas >= REPLICAS && !self.has_managed_defaults() {
            configs.insert(MIN_ISR.to_owned(), "2".to_owned());
        }
    }

    /// Whether the cluster's metadata has replication factors, as after `headwater start`.
    /// `headwater cluster` then adjusts the defaults to the cluster's size.
    fn has_managed_defaults(&self) -> bool {
        [FACTOR, "offsets.topic.replication.factor"]
            .iter()
            .any(|key| self.dynamic_text(&ConfigResource::cluster(), key).is_some())
    }
}
