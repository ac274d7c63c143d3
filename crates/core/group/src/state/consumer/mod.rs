//! The state of a consumer group. [`crate::consumer`] handles its requests.

pub(crate) mod assignment;
pub(crate) mod group;
pub(crate) mod member;
pub(crate) mod subscriptions;
