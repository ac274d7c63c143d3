//! The state of a share group. [`crate::share`] handles its requests.

pub(crate) mod group;
pub(crate) mod topics;
