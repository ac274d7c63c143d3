//! Integration tests of the console's HTTP API against an in-process broker.
#![allow(clippy::unwrap_used)]

mod administration;
mod dead_letters;
mod formats;
mod groups;
mod limits;
mod lossless;
mod platform;
mod records;
mod security;
mod support;
