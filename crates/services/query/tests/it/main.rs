//! Integration tests of the SQL service against an in-process broker.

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
mod warnings;
