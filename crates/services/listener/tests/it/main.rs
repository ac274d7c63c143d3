//! Listeners against a broker in this process.
#![allow(clippy::unwrap_used)]

#[rustfmt::skip]
mod api_ec0ba18;
mod failures;
mod guarantees;
mod support;
