//! The worker as a service in front of a broker, with connectors that can be made to fail.

#![allow(clippy::unwrap_used)]

mod connectors;
mod errors;
mod lifecycle;
mod recovery;
mod safety;
mod sinks;
mod support;
mod workers;
