//! The broker's own pure state machines, without clocks, tasks or locks.

pub mod core_balancing;
pub mod refusals;
pub mod refused_peers;
