//! The registry over HTTP, in front of a real node.

mod instances;
mod recordings;
mod security;
mod support;
