//! The complete metadata image.

use headwater_base::{LeaderEpoch, Offset};

use crate::acls::AclsImage;
use crate::changes::Changes;
use crate::cluster::ClusterImage;
use crate::configs::ConfigsImage;
use crate::error::ReplayError;
use crate::features::FeaturesImage;
use crate::quotas::QuotasImage;
use crate::records::{MetadataRecord, ProducerIdsRecord};
use crate::scram::ScramImage;
use crate::tokens::TokensImage;
use crate::topics::TopicsImage;

/// The log position that an image reflects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Provenance {
    /// The last offset whose record the image holds; −1 for the empty image.
    pub offset: Offset,
    /// The leader epoch of the image's last batch; −1 for the empty image.
    pub epoch: LeaderEpoch,
    /// The append time of the image's last batch, in milliseconds since 1970; −1 for the empty
    /// image.
    pub last_timestamp_ms: i64,
}

impl Default for Provenance {
    fn default() -> Self {
        Self { offset: Offset::NONE, epoch: LeaderEpoch::NONE, last_timestamp_ms: -1 }
    }
}

/// The cluster metadata as of [`Provenance::offset`]. Cloning is cheap.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Image {
    /// The log position that the image reflects.
    pub provenance: Provenance,
    /// Finalized feature levels.
    pub features: FeaturesImage,
    /// Brokers and controllers.
    pub cluster: ClusterImage,
    /// Topics and partitions.
    pub topics: TopicsImage,
    /// Dynamic configuration.
    pub configs: ConfigsImage,
    /// Client quotas.
    pub quotas: QuotasImage,
    /// The first producer id that has not been allocated to a broker; `None` before the first
    /// producer id block is allocated.
    pub next_producer_id: Option<i64>,
    /// Access control entries.
    pub acls: AclsImage,
    /// SCRAM credentials.
    pub scram: ScramImage,
    /// Delegation tokens.
    pub tokens: TokensImage,
}

impl Image {
    /// Whether two images are equal apart from their provenance.
    #[must_use]
    pub fn same_content(&self, other: &Image) -> bool {
        let other = Image { provenance: self.provenance, ..other.clone() };
        *self == other
    }

    /// Whether the image contains no metadata.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.same_content(&Image::default())
    }

    /// Applies one metadata record to the image. The caller, which knows the record's offset, must
    /// update `provenance`.
    ///
    /// # Errors
    /// If the record contradicts the image or is a transaction marker. The image is then unchanged.
    pub fn replay(
        &mut self,
        record: &MetadataRecord,
        changes: &mut Changes,
    ) -> Result<(), ReplayError> {
        use MetadataRecord as R;

        match record {
            R::RegisterBroker(r) => self.cluster.register(r, changes),
            R::UnregisterBroker(r) => self.cluster.unregister(r, changes)?,
            R::BrokerRegistrationChange(r) => self.cluster.change_registration(r, changes)?,
            R::FenceBroker(r) => self.cluster.fence(r, changes)?,
            R::UnfenceBroker(r) => self.cluster.unfence(r, changes)?,
            R::UnregisterController(r) => self.cluster.unregister_controller(r, changes),
            R::RegisterController(r) => self.cluster.register_controller(r, changes),
            R::Topic(r) => self.topics.create(r, changes)?,
            R::Partition(r) => self.topics.set_partition(r, changes)?,
            R::PartitionChange(r) => self.topics.change_partition(r, changes)?,
            R::ClearElr(r) => self.topics.clear_elr(r, changes)?,
            R::RemoveTopic(r) => {
                let topic = self.topics.remove(r, changes)?;
                self.configs.topic_removed(&topic.name, changes);
            }
            R::Config(r) => self.configs.set(r, changes),
            R::FeatureLevel(r) => self.features.set(r, changes)?,
            R::ClientQuota(r) => self.quotas.set(r, changes),
            R::ProducerIds(r) => {
                self.next_producer_id = Some(r.next_producer_id);
                changes.producer_ids = true;
            }
            R::AccessControlEntry(r) => self.acls.add(r, changes),
            R::RemoveAccessControlEntry(r) => self.acls.remove(r, changes)?,
            R::UserScramCredential(r) => self.scram.set(r, changes)?,
            R::RemoveUserScramCredential(r) => self.scram.remove(r, changes)?,
            R::DelegationToken(r) => self.tokens.set(r, changes),
            R::RemoveDelegationToken(r) => self.tokens.remove(r, changes),
            // Ignore NoOp records, which idle controllers write, and ZkMigrationState records,
            // which remain from a ZooKeeper migration.
            R::NoOp(_) | R::ZkMigrationState(_) => {}
            R::BeginTransaction(_) => return Err(transaction("BeginTransactionRecord")),
            R::EndTransaction(_) => return Err(transaction("EndTransactionRecord")),
            R::AbortTransaction(_) => return Err(transaction("AbortTransactionRecord")),
        }

        Ok(())
    }

    /// Converts the image to the records of a metadata snapshot; replaying them into an empty image
    /// reproduces this one. The `metadata.version` record comes first, because readers need it for
    /// the others.
    #[must_use]
    pub fn records(&self) -> Vec<MetadataRecord> {
        let mut out = Vec::new();
        self.features.records(&mut out);
        self.cluster.records(&mut out);
        self.topics.records(&mut out);
        self.configs.records(&mut out);
        self.quotas.records(&mut out);
        if let Some(next_producer_id) = self.next_producer_id {
            out.push(
                ProducerIdsRecord { broker_id: -1, broker_epoch: -1, next_producer_id }.into(),
            );
        }
        self.acls.records(&mut out);
        self.scram.records(&mut out);
        self.tokens.records(&mut out);
        out
    }

    /// The differences between `base` and this image.
    #[must_use]
    pub fn changes_since(&self, base: &Image) -> Changes {
        let mut changes = Changes {
            features: self.features != base.features,
            producer_ids: self.next_producer_id != base.next_producer_id,
            ..Changes::default()
        };
        self.cluster.compare(&base.cluster, &mut changes);
        self.topics.compare(&base.topics, &mut changes);
        self.configs.compare(&base.configs, &mut changes);
        self.quotas.compare(&base.quotas, &mut changes);
        self.acls.compare(&base.acls, &mut changes);
        self.scram.compare(&base.scram, &mut changes);
        self.tokens.compare(&base.tokens, &mut changes);
        changes
    }
}

fn transaction(record: &'static str) -> ReplayError {
    ReplayError::Transaction { record, why: "an image knows no transactions" }
}
