//! The configuration of the task that runs this node's Raft replica and controller.

use std::time::Duration;

use headwater_controller::missing::Waivers;
use headwater_controller::{Bootstrap, ControllerConfig};
use headwater_log::LogConfig;
use headwater_raft::snapshot::retention::Limits;
use headwater_raft::{Config, MAX_BATCH_BYTES, VoterNode, VoterSet};

use crate::tls::links::LinkSecurity;

/// Settings of the metadata quorum on this node. The defaults of the numbers are Kafka's.
#[derive(Clone, Debug)]
pub struct QuorumConfig {
    /// The settings of the Raft state machine.
    pub raft: Config,
    /// The security settings for connections to controllers.
    pub link: LinkSecurity,
    /// `controller.quorum.voters`; empty when the voters are in the log (kraft.version 1).
    pub static_voters: VoterSet,
    /// The controller's settings.
    pub controller: ControllerConfig,
    /// The initial metadata of a new cluster if the directory has no `bootstrap.checkpoint`.
    pub default_bootstrap: Bootstrap,
    /// The features that may be lowered to 0 if this version does not implement their level.
    pub waivers: Waivers,
    /// Whether the ACLs of the metadata are in force.
    pub has_authorizer: bool,
    /// Whether unsynced writes may be missing, because the host has rebooted or might have. If
    /// false, damage in the middle of the log is never treated as a torn tail.
    pub power_lost: bool,
    /// The maximum size of a metadata log segment (`metadata.log.segment.bytes`).
    pub segment_bytes: u32,
    /// The age at which a metadata log segment is rolled (`metadata.log.segment.ms`).
    pub segment_ms: i64,
    /// The metadata log bytes after which a new snapshot is written
    /// (`metadata.log.max.record.bytes.between.snapshots`).
    pub snapshot_bytes: u64,
    /// `metadata.log.max.snapshot.interval.ms`; zero means that time alone makes no snapshot.
    pub snapshot_interval: Duration,
    /// The retention limits of the metadata log (`metadata.max.retention.bytes` and
    /// `metadata.max.retention.ms`).
    pub retention: Limits,
}

impl QuorumConfig {
    /// Kafka's defaults for a node.
    #[must_use]
    pub fn new(local: VoterNode, controller: ControllerConfig) -> Self {
        const DAY_MS: i64 = 24 * 60 * 60 * 1000;
        Self {
            raft: Config::new(local, controller.cluster_id.clone()),
            link: LinkSecurity::default(),
            static_voters: VoterSet::default(),
            controller,
            default_bootstrap: Bootstrap::default(),
            waivers: Waivers::default(),
            has_authorizer: false,
            power_lost: true,
            segment_bytes: 1 << 30,
            segment_ms: 7 * DAY_MS,
            snapshot_bytes: 20 << 20,
            snapshot_interval: Duration::from_secs(60 * 60),
            retention: Limits { max_bytes: 100 << 20, max_ms: 7 * DAY_MS },
        }
    }

    pub(super) fn log(&self) -> LogConfig {
        LogConfig {
            // Raise the segment size if necessary, so that the largest batch fits into one segment.
            segment_bytes: self.segment_bytes.max(MAX_BATCH_BYTES as u32),
            segment_ms: self.segment_ms,
            retention_ms: -1,
            retention_bytes: -1,
            ..LogConfig::default()
        }
    }
}
