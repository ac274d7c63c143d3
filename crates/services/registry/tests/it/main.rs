//! Integration tests of the schema registry's REST API against a real broker.

#![allow(clippy::unwrap_used)]

mod instances;
mod recordings;
mod security;
mod support;
