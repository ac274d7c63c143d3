//! The state of a classic group. [`crate::classic`] handles its requests.

pub(crate) mod embedded;
pub(crate) mod group;
pub(crate) mod member;
