//! The sockets, tasks and timers that drive the state machines.

pub(crate) mod call;
pub(crate) mod cluster;
mod features;
pub(crate) mod group;
mod leaders;
pub(crate) mod routing;
pub(crate) mod spread;
pub(crate) mod together;
