//! Helpers for topic names in requests.

use std::collections::BTreeMap;

pub use headwater_controller::topic_name::is_internal;

/// Whether the metadata marks a topic as internal, so that listings and subscriptions by pattern
/// leave it out. Unlike the coordinators' topics, the audit topic accepts records from clients: the
/// services write to it.
pub fn is_listed_as_internal(name: &str) -> bool {
    is_internal(name) || name == headwater_audit::TOPIC
}

/// The error message for a topic that a request names more than once.
pub const DUPLICATE_NAME: &str = "Duplicate topic name.";

/// How often a request has each name or id.
pub fn occurrences<T: Ord>(values: impl Iterator<Item = T>) -> BTreeMap<T, usize> {
    let mut counts = BTreeMap::new();
    values.for_each(|value| *counts.entry(value).or_default() += 1);
    counts
}
