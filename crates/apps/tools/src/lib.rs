//! Reimplements Kafka's command-line tools with the same names, options and exit codes, and
//! byte-identical standard output.
//!
//! - One file or directory per tool, one row per tool in [`TOOLS`], from which dispatch, links,
//!   help and tests derive.
//! - `jopt` and `argparse` are the two option libraries of Kafka's tools; `java` reproduces Java
//!   behaviour that the tools expose.
//! - A tool's standard output, exit code and first line of standard error match Kafka's. Kafka's
//!   stack traces and log lines are omitted.
//! - Intended differences are listed with their reasons in
//!   `conformance/oracles/command-line/differences.txt`.
//!
//! The crate does not depend on the broker: tools reach a cluster through `headwater-client`, so
//! they also work with Apache Kafka.

mod acls;
mod api_versions;
pub mod argparse;
mod clients;
pub mod cluster;
mod cluster_tool;
pub mod command_line;
mod concurrent;
mod configs;
mod connection_log;
pub mod console;
mod console_consumer;
mod console_producer;
mod consumer_groups;
mod consumer_perf;
pub mod conversion;
mod delegation_tokens;
mod delete_records;
pub mod diagnosis;
mod dump_log;
mod e2e_latency;
pub mod feature_levels;
mod features;
pub mod files;
mod filter;
pub mod format;
mod get_offsets;
mod groups;
mod install;
pub mod jaas_file;
pub mod java;
pub mod jopt;
pub mod json;
mod json_file;
mod leader_election;
mod listing;
mod log_dirs;
mod metadata_quorum;
mod output;
mod producer_perf;
pub mod progress;
mod reassign;
pub mod records;
pub mod releases;
mod share_groups;
mod share_perf;
mod streams_groups;
mod streams_reset;
pub mod table;
mod throttle;
mod tools;
mod topics;
mod transactions;
mod verifiable_consumer;
mod verifiable_producer;

pub use console_consumer::main_with as console_consumer_with;
pub use console_producer::main_with as console_producer_with;
pub use install::install;
pub use tools::{TOOLS, Tool, find};
