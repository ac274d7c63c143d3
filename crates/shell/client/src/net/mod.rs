//! The sockets, tasks and timers that drive the state machines.

mod absence;
pub(crate) mod call;
pub(crate) mod cluster;
mod features;
pub(crate) mod group;
mod leaders;
mod lookup;
pub(crate) mod routing;
mod shared_roster;
pub(crate) mod spread;
pub(crate) mod together;
