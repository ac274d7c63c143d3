//! The configuration of the Raft machine.

use headwater_base::PlantedBug;
use headwater_base::config::host_port::HostPort;

use crate::voters::VoterNode;

/// The node's identity and quorum settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Config {
    /// The local replica's node id and directory id, its controller endpoints, and the
    /// `kraft.version` levels that it supports.
    pub local: VoterNode,
    /// Whether `process.roles` includes `controller`. Only then can the node vote.
    pub is_controller: bool,
    /// `cluster.id`.
    pub cluster_id: String,
    /// The listener by which controllers are reached: the first of `controller.listener.names`.
    pub listener: String,
    /// `controller.quorum.bootstrap.servers`: addresses for leader discovery, in addition to the
    /// voters.
    pub bootstrap_servers: Vec<HostPort>,
    /// `controller.quorum.auto.join.enable`.
    pub auto_join: bool,
    /// `controller.quorum.fetch.max.bytes`. The first batch is returned even if it is larger.
    pub fetch_max_bytes: i32,
    /// `controller.quorum.fetch.snapshot.max.bytes`.
    pub fetch_snapshot_max_bytes: i32,
    pub timeouts: Timeouts,
    /// A deliberate bug for the simulation to detect.
    pub planted: PlantedBug,
}

/// The `controller.quorum.*` timeouts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timeouts {
    /// The time without a response from the leader after which a voter requests pre-votes.
    pub fetch_ms: i64,
    /// The election timeout, which is randomized to between one and two times this value.
    pub election_ms: i64,
    /// The longest pause between two elections.
    pub election_backoff_max_ms: i64,
    /// The request timeout.
    pub request_ms: i64,
    /// Pause before a request is repeated.
    pub retry_backoff_ms: i64,
}

impl Config {
    /// The Raft configuration of a controller, with Kafka's defaults.
    #[must_use]
    pub fn new(local: VoterNode, cluster_id: String) -> Self {
        Self {
            listener: local.endpoints.first().map(|first| first.name.clone()).unwrap_or_default(),
            local,
            is_controller: true,
            cluster_id,
            bootstrap_servers: Vec::new(),
            auto_join: false,
            fetch_max_bytes: 1 << 20,
            fetch_snapshot_max_bytes: 1 << 20,
            timeouts: Timeouts {
                fetch_ms: 2_000,
                election_ms: 1_000,
                election_backoff_max_ms: 1_000,
                request_ms: 2_000,
                retry_backoff_ms: 20,
            },
            planted: PlantedBug::Nothing,
        }
    }
}

impl Timeouts {
    /// The time without fetches from a majority after which a leader resigns
    /// (`LeaderState.CHECK_QUORUM_TIMEOUT_FACTOR`).
    pub(super) fn check_quorum_ms(self) -> i64 {
        self.fetch_ms + self.fetch_ms / 2
    }
}
