//! The basic shared types: ids, offsets, epochs, error codes and configuration definitions.
//!
//! Everything here is a plain value without behaviour that depends on time, files or threads. Every
//! other crate may use it; it depends only on `headwater-java`.
//!
//! Identifiers follow Kafka's terms. A bound named `last_…` is inclusive; `end_…` and `next_…` are
//! exclusive.

// Require documentation on all public items, because this crate is part of the public API.
#![warn(missing_docs)]

pub mod acl;
pub mod backoff;
pub mod config;
pub mod error_code;
pub mod extensions;
pub mod ids;
pub mod key_versions;
pub mod planted;
pub mod properties;
pub mod uuid;

pub use acl::{AclOperation, Principal, Resource};
pub use error_code::ErrorCode;
pub use ids::{
    LeaderEpoch, NodeId, Offset, PartitionIndex, ProducerEpoch, ProducerId, TopicIdPartition,
    TopicPartition,
};
pub use planted::PlantedBug;
pub use uuid::Uuid;

/// The name of the topic which the metadata quorum owns.
pub const METADATA_TOPIC: &str = "__cluster_metadata";
