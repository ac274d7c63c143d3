//! Integration tests that run stream processing applications against an in-process broker and
//! against a simulated cluster.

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
mod windows;
