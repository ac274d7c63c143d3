//! The host as a service's users meet it: over sockets, in front of a real broker.
#![allow(clippy::unwrap_used)]

mod limits;
mod routing;
mod security;
mod support;
mod tasks;
