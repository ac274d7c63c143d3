//! The first records of a new active controller
//! (`org.apache.kafka.controller.ActivationRecordsGenerator`,
//! `org.apache.kafka.metadata.bootstrap.BootstrapMetadata`).
//!
//! | log | open transaction | records |
//! |---|---|---|
//! | empty | no | begin, bootstrap, end |
//! | empty | yes | abort, begin, bootstrap, end |
//! | not empty | no | none |
//! | not empty | yes | abort |

use std::collections::BTreeMap;

use headwater_base::{Offset, planted};
use headwater_metadata::{ConfigResource, MetadataVersion};
use headwater_protocol::metadata::MetadataRecord;
use headwater_protocol::metadata::abort_transaction_record::AbortTransactionRecord;
use headwater_protocol::metadata::begin_transaction_record::BeginTransactionRecord;
use headwater_protocol::metadata::config_record::ConfigRecord;
use headwater_protocol::metadata::end_transaction_record::EndTransactionRecord;
use headwater_protocol::metadata::feature_level_record::FeatureLevelRecord;

use crate::decision::Decision;
use crate::state::{Controller, State};

/// The initial records of a cluster, which `storage format` writes to `bootstrap.checkpoint`.
#[derive(Clone, Debug, PartialEq)]
pub struct Bootstrap {
    pub(crate) records: Vec<MetadataRecord>,
}

impl Bootstrap {
    /// Builds the bootstrap records: the feature levels above 0, with `metadata.version` first, and
    /// the cluster-wide configuration. `kraft.version` is omitted, because it is in the control
    /// records of the log's first snapshot.
    #[must_use]
    pub fn new(
        metadata_version: MetadataVersion,
        features: &BTreeMap<String, i16>,
        cluster_configs: &BTreeMap<String, String>,
    ) -> Self {
        let feature = |(name, feature_level): (&str, i16)| -> MetadataRecord {
            FeatureLevelRecord { name: name.to_owned(), feature_level }.into()
        };
        let others =
            features.iter().map(|(name, level)| (name.as_str(), *level)).filter(|(name, level)| {
                *level > 0
                    && *name != MetadataVersion::FEATURE
                    && *name != crate::features::KRAFT_VERSION
            });
        let first = std::iter::once((MetadataVersion::FEATURE, metadata_version.0));
        let mut records: Vec<MetadataRecord> = first.chain(others).map(feature).collect();
        records.extend(cluster_configs.iter().map(|(name, value)| {
            let cluster = ConfigResource::cluster();
            MetadataRecord::from(ConfigRecord {
                resource_type: cluster.kind.0,
                resource_name: cluster.name.to_string(),
                name: name.clone(),
                value: Some(value.clone()),
            })
        }));
        Self { records }
    }

    /// Wraps the records of a `bootstrap.checkpoint`. Returns `None` if they set no
    /// `metadata.version`.
    #[must_use]
    pub fn from_records(records: Vec<MetadataRecord>) -> Option<Self> {
        let bootstrap = Self { records };
        bootstrap.metadata_version().map(|_| bootstrap)
    }

    #[must_use]
    pub fn records(&self) -> &[MetadataRecord] {
        &self.records
    }

    /// The `metadata.version` in the bootstrap records. If several records set it, the last one
    /// applies.
    #[must_use]
    pub fn metadata_version(&self) -> Option<MetadataVersion> {
        let level = |record: &MetadataRecord| match record {
            MetadataRecord::FeatureLevel(r) if r.name == MetadataVersion::FEATURE => {
                MetadataVersion::from_level(r.feature_level)
            }
            _ => None,
        };
        self.records.iter().rev().find_map(level)
    }
}

impl Default for Bootstrap {
    /// Finalizes the newest `metadata.version` and no other feature.
    fn default() -> Self {
        Self::new(MetadataVersion::DEFAULT, &BTreeMap::new(), &BTreeMap::new())
    }
}

fn begin() -> MetadataRecord {
    BeginTransactionRecord { name: Some("Bootstrap records".to_owned()) }.into()
}

fn abort() -> MetadataRecord {
    AbortTransactionRecord { reason: Some("Controller failover".to_owned()) }.into()
}

/// The operation that runs when this controller becomes active. Holds the bootstrap records to
/// write at the cluster's first start.
#[derive(Clone, Debug)]
pub struct Activate(pub Bootstrap);

impl Controller {
    /// The offset at which the open metadata transaction began, and the state before it.
    fn open_transaction(&self) -> Option<(Offset, &State)> {
        planted!(self.planted, MetadataTransactionLeftOpen, return None);
        self.before_transaction.as_ref().map(|(offset, state)| (*offset, &**state))
    }

    /// Generates the metadata records that a controller writes when it becomes active, and a log
    /// message that describes them.
    pub(crate) fn activate(&self, bootstrap: &Bootstrap) -> Decision<String> {
        let open = self.open_transaction();
        // If a metadata transaction is open, use the `metadata.version` from before it, because
        // activation aborts that transaction.
        let version = match &open {
            Some((_, before)) => before.image.features.metadata_version(),
            None => self.state.image.features.metadata_version(),
        };

        let aborted = open
            .map(|(offset, _)| format!("aborting the transaction that began at offset {offset}; "));
        let aborted_text = aborted.as_deref().unwrap_or_default();
        let mut records: Vec<MetadataRecord> = aborted.iter().map(|_| abort()).collect();

        if let Some(version) = version {
            let text = format!("activating: {aborted_text}metadata.version is {version}");
            return Decision::atomic(records, text);
        }

        let version = bootstrap.metadata_version().unwrap_or(MetadataVersion::DEFAULT);
        let count = bootstrap.records().len();
        let text = format!(
            "activating: {aborted_text}the metadata log is empty, {count} bootstrap records at \
             metadata.version {version}"
        );
        if !version.has_transactions() {
            records.extend_from_slice(bootstrap.records());
            return Decision::atomic(records, text);
        }

        records.push(begin());
        records.extend_from_slice(bootstrap.records());
        records.extend(self.min_isr_at_bootstrap(bootstrap.records()));
        records.push(EndTransactionRecord {}.into());
        Decision::records(records, text)
    }
}
