//! Integration tests of the rules and formats of tiered storage.
#![allow(clippy::unwrap_used)]

mod catalog;
mod pacing;
mod policy;
mod records;
mod remote_log;
mod support;
mod windows;
