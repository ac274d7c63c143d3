//! The collected state of a node, and the problems found in it.

pub use headwater_health::Severity;
use headwater_health::unknown::Unknown;
use headwater_health::{Directory, Samples};

use super::metrics::Metrics;
use super::rows::ROWS;
use super::rows::cluster::Cluster;
use super::rows::connections::Connections;
use super::rows::groups::Groups;
use super::rows::integrity::Integrity;
use super::rows::latency::Latency;
use super::rows::leaderless::Leaderless;
use super::rows::nodes::Nodes;
use super::rows::process::Process;
use super::rows::quorum::Quorum;
use super::rows::services::Services;
use super::rows::tiers::Tiers;
use super::rows::traffic::Traffic;
use super::rows::transactions::Transactions;
use crate::failure::Failure;
use crate::remote::platform::Platform;

/// All data that `status` shows. Values that the source does not provide are `None` or empty.
#[derive(Debug, Default)]
pub struct Health {
    pub node_id: Option<String>,
    pub version: Option<String>,
    pub cluster_id: String,
    pub roles: String,
    /// The node's listeners; known only if the current OS user runs the node.
    pub listeners: Vec<String>,
    /// An advertised address, if no broker can be reached at its own.
    pub unreachable_address: Option<String>,
    pub uptime_s: Option<f64>,
    pub quorum: Option<Quorum>,
    pub cluster: Cluster,
    pub nodes: Nodes,
    pub leaderless: Leaderless,
    pub groups: Option<Groups>,
    pub transactions: Option<Transactions>,
    pub traffic: Option<Traffic>,
    /// The name of each measured operation, with its latency.
    pub latencies: Vec<(String, Latency)>,
    pub directories: Vec<Directory>,
    pub integrity: Integrity,
    pub tiers: Option<Tiers>,
    pub connections: Connections,
    pub process: Option<Process>,
    pub services: Option<Services>,
    pub platform: Platform,
    /// Whether failures of the services affect the exit code.
    pub requires_services: bool,
    pub findings: Vec<(Severity, String)>,
    pub unknown: Vec<Unknown>,
}

impl Health {
    /// Whether no problem was found and all nodes respond, in which case `headwater status` exits
    /// with code 0.
    pub fn is_healthy(&self) -> bool {
        !self.has_problem() && self.silent_nodes().is_empty()
    }

    pub fn has_problem(&self) -> bool {
        self.findings.iter().any(|(severity, _)| *severity == Severity::Problem)
    }

    pub fn silent_nodes(&self) -> &[i32] {
        let silent = self
            .unknown
            .iter()
            .find_map(|it| if let Unknown::SilentNodes(ids) = it { Some(ids) } else { None });
        silent.map_or(&[], Vec::as_slice)
    }

    /// Builds the state from two scrapes of the metrics, `seconds` apart.
    pub fn of_metrics(first: &Samples, second: &Samples, seconds: f64) -> Self {
        let info = |label: &str| second.label("headwater_info", label).map(str::to_owned);
        let mut health = Self {
            node_id: info("node_id"),
            version: info("version"),
            cluster_id: info("cluster_id").unwrap_or_default(),
            roles: info("roles").unwrap_or_default(),
            uptime_s: second.plain("headwater_uptime_seconds"),
            ..Self::default()
        };
        let metrics = Metrics { first, second, seconds: seconds.max(0.001) };
        ROWS.iter().for_each(|row| (row.read)(&mut health, &metrics));
        health
    }

    /// Collects the problems and warnings from every section of the `status` output.
    pub fn judge(&mut self) {
        for row in ROWS {
            let found = (row.findings)(self);
            self.findings.extend(found);
        }
    }

    /// Merges `other`, the node's health as read through the Kafka protocol, into the health read
    /// from its metrics endpoint.
    pub fn compare(&mut self, other: Result<Health, Failure>, bootstrap: &str) {
        match other {
            Ok(other) if other.cluster_id != self.cluster_id => {
                let why = format!("{bootstrap} belongs to another cluster: {}", other.cluster_id);
                self.problem(why);
            }
            Ok(other) => {
                if other.nodes.view.members.len() > 1 {
                    // Prefer the cluster-wide counts from the Kafka protocol: the metrics count
                    // only this node's partitions, and count brokers only on a controller.
                    self.cluster = Cluster {
                        offline_replicas: self.cluster.offline_replicas,
                        ..other.cluster
                    };
                    self.quorum = other.quorum.or(self.quorum.take());
                }
                (self.nodes, self.leaderless) = (other.nodes, other.leaderless);
                self.unknown = other.unknown;
                self.unreachable_address = other.unreachable_address;
                self.tiers = other.tiers.or(self.tiers.take());
                self.integrity.of_cluster = other.integrity.of_cluster;
            }
            Err(failure) => self.problem(format!("clients are not served: {failure}")),
        }
    }

    pub fn problem(&mut self, what: String) {
        self.findings.push((Severity::Problem, what));
    }
}
