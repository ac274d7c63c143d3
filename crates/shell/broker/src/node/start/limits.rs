//! The limits of requests and connections, from the configuration.

use std::sync::Arc;

use arc_swap::ArcSwap;
use headwater_base::config::node::NodeConfig;
use headwater_runtime::Runtime;

use crate::faults::{BadRule, Faults};
use crate::node::{NodeError, overrides};
use crate::shared_server::Limits;

pub(super) async fn limits(runtime: &Runtime, config: &NodeConfig) -> Result<Limits, NodeError> {
    let network = &config.network;
    let max_connections_overrides = overrides::resolve(runtime, config).await?;
    Ok(Limits {
        request_max_bytes: i32::try_from(network.socket_request_max_bytes).unwrap_or(i32::MAX),
        request_memory_bytes: network.queued_max_request_bytes as u64,
        fetch_max_bytes: network.fetch_max_bytes as u64,
        fetch_sessions: network.max_incremental_fetch_session_cache_slots,
        auto_create_topics: config.auto_create_topics_enable(),
        idle_ms: network
            .connections_max_idle_ms
            .map_or(-1, |ms| i64::try_from(ms).unwrap_or(i64::MAX)),
        faults: faults(config).map_err(NodeError::Faults)?,
        max_connections_overrides: ArcSwap::from_pointee(max_connections_overrides),
    })
}

fn faults(config: &NodeConfig) -> Result<Arc<Faults>, BadRule> {
    let rules = config.faults();
    if !rules.is_empty() {
        tracing::warn!(
            faults = rules.join(","),
            "fault injection is enabled on this node, for testing clients"
        );
    }
    Faults::parse(rules.iter().map(String::as_str)).map(Arc::new)
}
