//! What the names of topics tell.

use std::collections::BTreeMap;

/// Topics that the platform itself writes (`org.apache.kafka.common.internals.Topic`).
const INTERNAL: [&str; 3] = ["__consumer_offsets", "__transaction_state", "__share_group_state"];

/// The error message for a topic that a request names more than once.
pub const DUPLICATE_NAME: &str = "Duplicate topic name.";

/// How often a request has each name or id.
pub fn occurrences<T: Ord>(values: impl Iterator<Item = T>) -> BTreeMap<T, usize> {
    let mut counts = BTreeMap::new();
    values.for_each(|value| *counts.entry(value).or_default() += 1);
    counts
}

/// True for a topic that clients read but do not write.
#[must_use]
pub fn is_internal(topic: &str) -> bool {
    INTERNAL.contains(&topic)
}
