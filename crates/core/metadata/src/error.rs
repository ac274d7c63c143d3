//! Why a record cannot be replayed.

use headwater_base::{NodeId, Uuid};

/// A record that contradicts the image or is unknown to this version. Replay must stop: the log is
/// corrupt, or was written by a newer version.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReplayError {
    /// `metadata.version` was set to a level whose records this release cannot read.
    #[error("metadata.version {0} is not one that can be read here")]
    MetadataVersion(i16),
    /// A record names a topic id that does not exist.
    #[error("{record}: no topic has the id {topic_id}")]
    NoSuchTopic {
        /// The type name of the metadata record that refers to the unknown topic id.
        record: &'static str,
        /// The unknown topic id.
        topic_id: Uuid,
    },
    /// A record names a topic by a name that does not exist.
    #[error("ClearElrRecord: no topic has the name `{0}`")]
    NoSuchTopicName(String),
    /// A `TopicRecord` creates a topic whose name or id is already in use.
    #[error("TopicRecord: the name `{name}` or the id {topic_id} is taken")]
    DuplicateTopic {
        /// The topic name.
        name: String,
        /// The topic id in the record.
        topic_id: Uuid,
    },
    /// A record changes a partition that does not exist.
    #[error("PartitionChangeRecord: topic {topic_id} has no partition {partition}")]
    NoSuchPartition {
        /// The topic's id.
        topic_id: Uuid,
        /// The partition index.
        partition: i32,
    },
    /// A partition's metadata does not list exactly one log directory for each replica.
    #[error("partition {partition} of topic {topic_id} has not one directory for each replica")]
    Directories {
        /// The topic's id.
        topic_id: Uuid,
        /// The partition index.
        partition: i32,
    },
    /// A field has an invalid value.
    #[error("{record}: {value} is no value of {field}")]
    Field {
        /// Type of the record.
        record: &'static str,
        /// The name of the metadata record field that has an invalid value.
        field: &'static str,
        /// The field's invalid value.
        value: i64,
    },
    /// A record changes a broker that is not registered.
    #[error("{record}: broker {broker} is not registered")]
    NoSuchBroker {
        /// Type of the record.
        record: &'static str,
        /// The id of the broker that the metadata record names but that is not registered.
        broker: NodeId,
    },
    /// A record names another broker epoch than the registered one.
    #[error("{record}: broker {broker} is registered with epoch {registered}, not {epoch}")]
    BrokerEpoch {
        /// The type of the metadata record that could not be replayed.
        record: &'static str,
        /// The broker id.
        broker: NodeId,
        /// The registered broker epoch.
        registered: i64,
        /// The broker epoch in the record.
        epoch: i64,
    },
    /// An access control entry is removed that does not exist.
    #[error("RemoveAccessControlEntryRecord: there is no entry {0}")]
    NoSuchAcl(Uuid),
    /// A metadata transaction record in a place where it is not allowed.
    #[error("{record}: {why}")]
    Transaction {
        /// The type name of the misplaced metadata transaction record.
        record: &'static str,
        /// The reason why the transaction record is not allowed.
        why: &'static str,
    },
}
