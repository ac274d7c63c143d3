//! Integration tests of the SQL service against an in-process broker.

#![allow(clippy::unwrap_used)]

mod assumptions;
mod backlog;
mod bank;
mod chains;
mod compaction;
mod connectors;
mod copies;
mod damaged_topics;
mod erasures;
mod event_time;
mod freshness;
mod grants;
mod indexes;
mod lost_input;
mod migrations;
mod one_state;
mod persistent;
mod policies;
mod postgres;
mod registry;
mod replacements;
mod rest;
mod retention;
mod samples;
mod scans;
mod security;
mod sharing;
mod snapshots;
mod subscribe;
mod subscribe_events;
mod subscribe_partitions;
mod subscribe_tokens;
mod subscriptions;
mod support;
mod table_topics;
mod tables;
mod transient;
mod unusable;
mod upgrades;
mod views;
mod warnings;
