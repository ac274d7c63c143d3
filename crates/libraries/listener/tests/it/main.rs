//! Listeners against a broker in this process.
#![allow(clippy::unwrap_used)]

mod failures;
mod guarantees;
mod support;
