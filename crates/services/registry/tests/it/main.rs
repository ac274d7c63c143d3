//! The registry over HTTP, in front of a real node.

#![allow(clippy::unwrap_used)]

mod instances;
mod recordings;
mod security;
mod support;
