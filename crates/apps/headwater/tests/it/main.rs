//! End-to-end tests, which start the binary as a process, connect to it over sockets, and kill it.
//!
//! A test name prefix such as `p1_`, `r6_` or `d15_` identifies the documented failure case whose
//! expected result the test checks.
#![allow(clippy::unwrap_used, clippy::expect_used)]

mod address_families;
mod administration;
mod apply;
mod cleaner;
mod cli;
mod client;
mod cluster;
mod configuration;
mod controller_port;
mod copies;
mod cordons;
mod costs;
#[cfg(feature = "services")]
mod default_protection;
#[cfg(feature = "services")]
mod demo;
mod differential;
mod everyday;
mod explanations;
#[cfg(feature = "services")]
mod exports;
mod faults;
mod faults_on_demand;
mod fetches;
mod groups;
mod hostile_frames;
mod identities;
mod ignored_settings;
mod limits;
mod living;
mod log_directories;
mod log_lines;
mod lost_records;
mod membership;
mod metadata;
mod metrics;
mod node;
mod operations;
mod panics;
mod pipelining;
#[cfg(feature = "services")]
mod platform;
mod propagation;
mod queues;
mod quotas;
mod rebuilds;
mod recover;
mod refused_batches;
mod released;
#[cfg(feature = "services")]
mod released_exports;
#[cfg(feature = "services")]
mod released_input;
#[cfg(feature = "services")]
mod released_joins;
#[cfg(feature = "services")]
mod released_pipeline;
#[cfg(feature = "services")]
mod released_platform;
#[cfg(feature = "services")]
mod released_reports;
#[cfg(feature = "iceberg")]
mod released_shop;
#[cfg(feature = "services")]
mod released_views;
mod restarts;
mod retention;
mod saved_files;
mod scripts;
mod secured;
#[cfg(all(feature = "services", debug_assertions))]
mod services;
mod short_commands;
mod status;
mod storage;
mod tiered_command;
mod tiered_start;
mod transactions;
mod typed_tools;
mod unknown_state;
