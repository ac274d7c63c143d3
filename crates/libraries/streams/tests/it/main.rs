//! Integration tests that run stream processing applications against an in-process broker and
//! against a simulated cluster.

#![allow(clippy::unwrap_used)]

mod dependencies;
mod failures;
mod processing;
mod queries;
mod registry;
mod restart;
mod simulation;
mod support;
mod windows;
