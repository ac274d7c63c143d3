//! Infers the partitioner and the key format of a topic from a sample of its keys. Kafka stores
//! neither, and its clients have different defaults.
//!
//! **Invariant.** Where the sample leaves doubt, a key gets the partition that Kafka's Java
//! producer would choose.
//!
//! **Out of scope:** reading the sample, which `headwater-topic-profile` does.

mod format;
mod partitioner;
mod sample;

pub use format::{KeyFormat, encodes_integer, integer_key};
pub use partitioner::Partitioner;
pub use sample::KeySample;
