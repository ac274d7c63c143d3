//! The broker's own stepping machines: values in, values out; no clock, no task, no lock.

pub mod core_balancing;
pub mod fetch_session;
pub mod refusals;
pub mod refused_peers;
