//! The iteration order of `java.util.HashMap`, which determines the output order of some tools.

use headwater_base::TopicPartition;
pub use headwater_java::{hash_order, hash_order_sized, long_hash, string_hash};

/// Computes the same hash of a partition as Java's `TopicPartition.hashCode`.
pub fn partition_hash(partition: &TopicPartition) -> i32 {
    (31 + partition.partition.0).wrapping_mul(31).wrapping_add(string_hash(&partition.topic))
}
