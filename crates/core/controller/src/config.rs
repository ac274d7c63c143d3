//! The static configuration of the controller's node.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_base::config::{Definition, Value, node};
use headwater_base::{NodeId, config};
use headwater_quota::Windows;

/// The entry in `headwater.not.enforced` that disables client quotas. The quotas stay stored, but
/// no client is throttled.
pub const CLIENT_QUOTAS: &str = "client.quotas";

/// Settings of the node that runs the controller.
#[derive(Clone, Debug)]
pub struct ControllerConfig {
    /// `node.id`.
    pub node_id: NodeId,
    /// Id of the cluster.
    pub cluster_id: String,
    /// Whether this process is also a broker. If so, no other process can have its node id, so that
    /// broker's registration need not wait for the previous incarnation's session to expire.
    pub is_broker: bool,
    /// The settings in the node's configuration file.
    pub static_config: BTreeMap<String, String>,
    /// The finalized level of `kraft.version`.
    pub kraft_version: i16,
    /// Whether this node stores partitions on a case-insensitive file system. If so, topic names
    /// that differ only in case are not allowed.
    pub ignores_case: bool,
}

impl ControllerConfig {
    /// The value of a node setting: from the configuration file, or the default.
    #[must_use]
    pub fn node_value(&self, key: &str) -> Value {
        let Some(row) = node::definition(key) else { return Value::Null };
        match self.static_config.get(key) {
            // Parsing cannot fail here, because the configuration file was validated when the node
            // started.
            Some(text) => row.parse(text).unwrap_or(Value::Null),
            None => row.default_value(),
        }
    }

    pub(crate) fn number(&self, key: &str, fallback: i64) -> i64 {
        match self.node_value(key) {
            Value::Integer(number) => number,
            _ => fallback,
        }
    }

    /// How long a broker may go without a heartbeat before it is fenced
    /// (`broker.session.timeout.ms`).
    #[must_use]
    pub fn session_timeout_ms(&self) -> i64 {
        self.number("broker.session.timeout.ms", 9_000)
    }

    /// `leader.imbalance.check.interval.seconds` in milliseconds; `None` without
    /// `auto.leader.rebalance.enable`.
    #[must_use]
    pub fn balance_interval_ms(&self) -> Option<i64> {
        let is_enabled = self.node_value("auto.leader.rebalance.enable") != Value::Boolean(false);
        is_enabled.then(|| {
            self.number("leader.imbalance.check.interval.seconds", 300).saturating_mul(1_000)
        })
    }

    /// The interval between periodic elections for leaderless partitions
    /// (`unclean.leader.election.interval.ms`).
    #[must_use]
    pub fn unclean_election_interval_ms(&self) -> i64 {
        self.number("unclean.leader.election.interval.ms", 300_000)
    }

    /// The number and length of the controller mutation quota's windows
    /// (`controller.quota.window.num`, `controller.quota.window.size.seconds`).
    #[must_use]
    pub(crate) fn mutation_windows(&self) -> Windows {
        let number = |key, fallback: u32| {
            u32::try_from(self.number(key, fallback.into())).unwrap_or(fallback)
        };
        let seconds = number("controller.quota.window.size.seconds", 1);
        let count = number("controller.quota.window.num", 11);
        Windows { count, length: Duration::from_secs(seconds.into()) }
    }

    /// Whether quotas are in force: not with `headwater.not.enforced=client.quotas`.
    pub(crate) fn enforces_quotas(&self) -> bool {
        let Value::List(waived) = self.node_value("headwater.not.enforced") else { return true };
        !waived.iter().any(|name| name == CLIENT_QUOTAS)
    }

    /// Whether topics may be deleted (`delete.topic.enable`).
    #[must_use]
    pub fn delete_topic_enable(&self) -> bool {
        self.node_value("delete.topic.enable") != Value::Boolean(false)
    }

    /// A numeric setting: the `dynamic` value if it is valid, else the value in the node's
    /// configuration file.
    pub(crate) fn number_or(&self, key: &str, dynamic: Option<&str>, fallback: i64) -> i64 {
        let parse = |row: &Definition| match dynamic.map(|text| row.parse(text)) {
            Some(Ok(config::Value::Integer(number))) => Some(number),
            _ => None,
        };
        node::definition(key).and_then(parse).unwrap_or_else(|| self.number(key, fallback))
    }
}
