//! Applications against a broker in this process, and against a simulated cluster.

#![allow(clippy::unwrap_used)]

#[rustfmt::skip]
mod api_ec0ba18;
mod dependencies;
mod failures;
mod processing;
mod queries;
mod registry;
mod restart;
mod simulation;
mod support;
