//! The setting definitions: one file per area, one row per setting.
//!
//! Names, types, defaults, validators and scopes are those of Apache Kafka 4.4.0; a test compares
//! each with Kafka's (`xtask`, module `config`). The descriptions are our own.

mod cleaner;
mod client_metrics;
mod group;
mod group_resource;
mod identity;
mod log;
mod metrics;
mod network;
mod ours;
mod quota;
mod remote;
mod replication;
mod sasl;
mod share;
mod tls;
mod topic;
mod topics;
mod transaction;

use super::definition::Definition;

/// The definitions of all node settings, in one table for each area.
const NODE: &[&[Definition]] = &[
    identity::ROWS,
    network::ROWS,
    log::ROWS,
    cleaner::ROWS,
    topics::ROWS,
    replication::ROWS,
    group::ROWS,
    share::ROWS,
    transaction::ROWS,
    remote::ROWS,
    quota::ROWS,
    sasl::ROWS,
    tls::ROWS,
    metrics::ROWS,
    ours::NODE,
];

/// The definitions of all topic settings: Kafka's and Headwater's own.
const TOPIC: &[&[Definition]] = &[topic::ROWS, ours::TOPIC];

/// All node settings.
pub(super) fn node() -> impl Iterator<Item = &'static Definition> {
    NODE.iter().copied().flatten()
}

/// All topic settings.
pub(super) fn topic() -> impl Iterator<Item = &'static Definition> {
    TOPIC.iter().copied().flatten()
}

/// All per-group settings.
pub(super) fn group() -> impl Iterator<Item = &'static Definition> {
    group_resource::ROWS.iter()
}

/// All client metrics settings.
pub(super) fn client_metrics() -> impl Iterator<Item = &'static Definition> {
    client_metrics::ROWS.iter()
}
