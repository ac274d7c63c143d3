//! Builds the metadata quorum's settings from the node configuration.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::Uuid;
use headwater_base::config::node::NodeConfig;
use headwater_controller::ControllerConfig;
use headwater_controller::missing::Waivers;
use headwater_raft::snapshot::retention;
use headwater_raft::{Config, Endpoint, ReplicaKey, Timeouts, VoterNode, VoterSet};
use headwater_runtime::Runtime;
use headwater_storage::data::DataDirectories;

use super::listeners::actual_port;
use crate::node::Bound;
use crate::quorum::{QuorumConfig, RunningQuorum, Subscriber};
use crate::tls::links::Links;

/// Starts the quorum's task.
pub(super) fn start(
    runtime: &Runtime,
    config: &NodeConfig,
    data: &DataDirectories,
    bound: &[Bound],
    subscribers: Vec<Box<dyn Subscriber>>,
    links: &Links,
) -> RunningQuorum {
    let quorum = configuration(runtime, config, data, bound, links);
    crate::quorum::start(runtime, Arc::clone(&data.metadata), quorum, subscribers)
}

pub(in crate::node) fn configuration(
    runtime: &Runtime,
    config: &NodeConfig,
    data: &DataDirectories,
    bound: &[Bound],
    links: &Links,
) -> QuorumConfig {
    let quorum = self::config(config, data, bound);
    let raft = Config { planted: runtime.planted(), ..raft(config, quorum.raft) };
    QuorumConfig { raft, link: links.controllers.clone(), ..quorum }
}

fn config(config: &NodeConfig, data: &DataDirectories, bound: &[Bound]) -> QuorumConfig {
    let endpoints = config.listeners.advertised_controller.iter().map(|listener| Endpoint {
        name: listener.name.clone(),
        host: listener.address.host.clone(),
        port: actual_port(bound, &listener.name, listener.address.port),
    });
    let voter = |node_id, directory_id, endpoints| VoterNode {
        key: ReplicaKey::new(node_id, directory_id),
        endpoints,
        min_kraft_version: 0,
        max_kraft_version: 1,
    };
    let controller = ControllerConfig {
        node_id: config.node_id,
        cluster_id: data.cluster_id.clone(),
        is_broker: config.roles.broker,
        static_config: config.texts(),
        kraft_version: 0,
        ignores_case: config.roles.broker && data.ignores_case(),
    };

    let local = voter(config.node_id, data.metadata.id, endpoints.collect());
    let static_voters = config.quorum.voters.iter().map(|(id, address)| {
        let name = config.listeners.controller_names.first().cloned().unwrap_or_default();
        voter(
            *id,
            Uuid::ZERO,
            vec![Endpoint { name, host: address.host.clone(), port: address.port }],
        )
    });

    let log = &config.metadata_log;
    QuorumConfig {
        static_voters: VoterSet::new(static_voters),
        has_authorizer: config.authorizer.is_some(),
        waivers: Waivers { lower_features: config.lower_features() },
        power_lost: data.metadata_power_lost(),
        segment_bytes: u32::try_from(log.segment_bytes).unwrap_or(1 << 30),
        segment_ms: log.segment_ms,
        snapshot_bytes: u64::try_from(log.max_record_bytes_between_snapshots).unwrap_or(u64::MAX),
        snapshot_interval: Duration::from_millis(
            u64::try_from(log.max_snapshot_interval_ms).unwrap_or(0),
        ),
        retention: retention::Limits { max_bytes: log.retention_bytes, max_ms: log.retention_ms },
        ..QuorumConfig::new(local, controller)
    }
}

fn raft(config: &NodeConfig, defaults: Config) -> Config {
    let quorum = &config.quorum;
    Config {
        is_controller: config.roles.controller,
        listener: config.listeners.controller_names.first().cloned().unwrap_or_default(),
        bootstrap_servers: quorum.bootstrap_servers.clone(),
        auto_join: quorum.auto_join,
        fetch_max_bytes: quorum.fetch_max_bytes,
        fetch_snapshot_max_bytes: quorum.fetch_snapshot_max_bytes,
        timeouts: Timeouts {
            fetch_ms: quorum.fetch_timeout_ms.cast_signed(),
            election_ms: quorum.election_timeout_ms.cast_signed(),
            election_backoff_max_ms: quorum.election_backoff_max_ms.cast_signed(),
            request_ms: quorum.request_timeout_ms.cast_signed(),
            retry_backoff_ms: quorum.retry_backoff_ms.cast_signed(),
        },
        ..defaults
    }
}
