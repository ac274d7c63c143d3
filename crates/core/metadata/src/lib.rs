//! The metadata image: the state built from the records of `__cluster_metadata`.
//!
//! [`Image`] is immutable to its readers and cheap to clone (persistent maps). A [`Delta`] starts
//! from an image, replays records and yields the next image together with its [`Changes`], for
//! components that maintain derived state (partitions, metrics, caches). A snapshot is loaded as a
//! delta too: [`Delta::for_snapshot`] starts empty and finds the changes by comparison. [`Loader`]
//! builds deltas from the log and handles metadata transactions. Controllers and brokers use the
//! same replay.
//!
//! Invariants: `replay(records(image)) == image`; replaying a log in any grouping into deltas gives
//! the same image; an unknown record, or one that contradicts the image, is an error and never
//! skipped.
//!
//! Out of scope: generating records (the controller), storing them (raft, log), and interpreting
//! settings or ACLs (`headwater-security`). Delegation tokens, SCRAM credentials and quotas are
//! kept as written, so that nothing from another node's log is lost.

pub mod acls;
pub mod changes;
pub mod cluster;
pub mod configs;
pub mod delta;
pub mod directory;
pub mod error;
pub mod features;
pub mod image;
pub mod loader;
pub mod partition;
pub mod quotas;
mod records;
pub mod scram;
pub mod tokens;
pub mod topics;
pub mod version;

pub use changes::{Changes, LocalChanges, LocalPartition};
pub use cluster::{
    BrokerRegistration, ClusterImage, ControllerRegistration, Endpoint, VersionRange,
};
pub use configs::{ConfigResource, Configs, ConfigsImage, ResourceType};
pub use delta::Delta;
pub use error::ReplayError;
pub use features::FeaturesImage;
pub use image::{Image, Provenance};
pub use loader::{Loaded, Loader};
pub use partition::{LeaderRecoveryState, Partition};
pub use topics::{TopicImage, TopicsImage};
pub use version::MetadataVersion;
