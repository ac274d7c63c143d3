//! Infers the partitioner and the key format of a topic from a sample of its keys. Kafka stores
//! neither, and its clients have different defaults.
//!
//! **Invariant.** Where the sample leaves doubt, and no search has found a key, the key gets the
//! partition that Kafka's Java producer would choose.
//!
//! **Out of scope:** reading the records, which `headwater-topic-profile` does.

mod format;
mod locations;
mod partitioner;
mod placement;
mod sample;

pub use format::{KeyFormat, encodes_integer, integer_key};
pub use locations::KeyLocations;
pub use partitioner::Partitioner;
pub use placement::{Doubt, Placement};
pub use sample::KeySample;
