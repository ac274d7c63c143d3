//! Integration tests that run a Connect worker against a broker, with test connectors into which
//! failures can be injected.

#![allow(clippy::unwrap_used)]

mod choices;
mod connectors;
mod errors;
mod gaps;
mod lifecycle;
mod recovery;
mod releases;
mod safety;
mod sinks;
mod sources;
mod substitutions;
mod support;
mod workers;
