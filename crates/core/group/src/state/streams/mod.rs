//! The state of a streams group. [`crate::streams`] handles its requests.

pub(crate) mod group;
pub(crate) mod member;
pub(crate) mod soft;
pub(crate) mod task;
pub(crate) mod topology;

/// Kafka's name for both the group type and the protocol type.
pub(crate) const PROTOCOL: &str = "streams";
