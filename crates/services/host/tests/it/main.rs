//! Integration tests of the service host, with HTTP requests over sockets and a real broker.
#![allow(clippy::unwrap_used)]

mod limits;
mod routing;
mod security;
mod support;
mod tasks;
