//! The service in front of a broker in this process.

#![allow(clippy::unwrap_used)]

mod assumptions;
mod backlog;
mod connectors;
mod persistent;
mod rest;
mod scans;
mod security;
mod sharing;
mod support;
mod tables;
mod transient;
mod unusable;
