//! Applies metadata records, which is the only way to change the controller's replicated state.

use headwater_base::{NodeId, Offset, PartitionIndex};
use headwater_metadata::{Changes, ReplayError};
use headwater_protocol::metadata::MetadataRecord;

use crate::state::{Controller, State};

/// A record that cannot be applied. The controller must stop: it would decide from a wrong state.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ApplyError {
    /// The record contradicts the metadata image.
    #[error(transparent)]
    Replay(ReplayError),
    /// A metadata transaction began while another was open, or was ended or aborted when none was
    /// open.
    #[error("{0} is out of order")]
    Transaction(&'static str),
}

impl Controller {
    /// Applies one record of the log at its offset.
    ///
    /// A metadata record that sets an unsupported feature level is still applied, because a later
    /// record may lower the level. After loading a log, the caller checks
    /// [`crate::features::unsupported`].
    ///
    /// # Errors
    /// If the record contradicts the state. The state is then unchanged, and no further record may
    /// be applied.
    pub fn apply(&mut self, offset: Offset, record: &MetadataRecord) -> Result<(), ApplyError> {
        match record {
            MetadataRecord::BeginTransaction(_) => {
                if self.before_transaction.is_some() {
                    return Err(ApplyError::Transaction("BeginTransactionRecord"));
                }
                self.before_transaction = Some((offset, Box::new(self.state.clone())));
            }
            MetadataRecord::EndTransaction(_) => {
                self.before_transaction
                    .take()
                    .ok_or(ApplyError::Transaction("EndTransactionRecord"))?;
            }
            MetadataRecord::AbortTransaction(_) => {
                let (_, state) = self
                    .before_transaction
                    .take()
                    .ok_or(ApplyError::Transaction("AbortTransactionRecord"))?;
                self.state = *state;
            }
            record => self.state.apply(offset, record).map_err(ApplyError::Replay)?,
        }
        if let MetadataRecord::RegisterBroker(registration) = record {
            // A newly registered broker is not known to be alive until it sends a heartbeat.
            self.sessions.registered(NodeId(registration.broker_id));
        }
        self.state.image.provenance.offset = offset;
        Ok(())
    }
}

impl State {
    fn apply(&mut self, offset: Offset, record: &MetadataRecord) -> Result<(), ReplayError> {
        let mut changes = Changes::default();
        match record {
            MetadataRecord::Partition(r) => {
                self.with_partition(
                    r.topic_id,
                    PartitionIndex(r.partition_id),
                    record,
                    &mut changes,
                )?;
            }
            MetadataRecord::PartitionChange(r) => {
                self.with_partition(
                    r.topic_id,
                    PartitionIndex(r.partition_id),
                    record,
                    &mut changes,
                )?;
            }
            _ => self.image.replay(record, &mut changes)?,
        }

        match record {
            MetadataRecord::RegisterBroker(r) => {
                self.registered_at.insert(NodeId(r.broker_id), offset);
            }
            MetadataRecord::UnregisterBroker(r) => {
                self.registered_at.remove(&NodeId(r.broker_id));
            }
            MetadataRecord::ClearElr(_) => {
                let kept = self
                    .eligible
                    .iter()
                    .filter(|(_, topic, _)| !changes.partitions.contains_key(topic));
                self.eligible = kept.copied().collect();
            }
            MetadataRecord::Topic(_) => {
                for name in changes.created_topics.values() {
                    self.topic_named(name);
                }
            }
            MetadataRecord::RemoveTopic(_) => {
                for topic in changes.deleted_topics.values() {
                    self.topic_unnamed(&topic.name);
                    for (index, partition) in topic.partitions() {
                        self.index(topic.id, index, Some(partition), None);
                    }
                }
            }
            _ => {}
        }

        Ok(())
    }

    fn with_partition(
        &mut self,
        topic: headwater_base::Uuid,
        index: PartitionIndex,
        record: &MetadataRecord,
        changes: &mut Changes,
    ) -> Result<(), ReplayError> {
        let before = self.image.topics.partition(topic, index).cloned();
        self.image.replay(record, changes)?;
        let after = self.image.topics.partition(topic, index).cloned();
        self.index(topic, index, before.as_deref(), after.as_deref());
        Ok(())
    }
}
