//! Starts the metrics endpoint first, so that a slow startup can be distinguished from a hung one.

use std::net::SocketAddr;
use std::sync::Arc;

use headwater_base::config::host_port::HostPort;
use headwater_base::config::node::{METRICS_LISTENER, NodeConfig};
use headwater_runtime::{ListenOptions, Listener, Runtime, TaskHandle};

use super::NodeError;
use crate::metrics_endpoint::Endpoint;
use crate::tls;

/// The listen backlog of the metrics endpoint: the maximum number of connections waiting to be
/// accepted.
const BACKLOG: u32 = 64;

/// The metrics endpoint and its task, if enabled.
pub(super) struct MetricsServer {
    /// The metrics endpoint's shared state, which is updated when the node enters another lifecycle
    /// phase.
    pub(super) endpoint: Arc<Endpoint>,
    /// The address on which the metrics endpoint listens, if it is enabled.
    pub(super) address: Option<SocketAddr>,
    task: Option<TaskHandle<()>>,
}

impl Drop for MetricsServer {
    fn drop(&mut self) {
        if let Some(task) = &self.task {
            task.abort();
        }
    }
}

/// Starts the metrics endpoint, and fails if an explicitly configured address is unavailable. If
/// the default port is in use, any free port is chosen instead, so that a second node on the same
/// host can still start.
pub(super) async fn serve(
    runtime: &Runtime,
    config: &NodeConfig,
) -> Result<MetricsServer, NodeError> {
    const KEY: &str = "headwater.metrics.listener";
    let tls = tls::of_listener(runtime, config, METRICS_LISTENER)?;
    let endpoint = Endpoint::new(config.metrics_token(), tls);
    let Some(wanted) = &config.metrics_listener else {
        return Ok(MetricsServer { endpoint, address: None, task: None });
    };
    let listener = match listen(runtime, wanted).await {
        Err(_) if !config.is_set(KEY) => {
            listen(runtime, &HostPort { port: 0, ..wanted.clone() }).await
        }
        found => found,
    };
    let listener = match listener {
        Ok(listener) => listener,
        Err(error) if !config.is_set(KEY) => {
            tracing::warn!(address = %wanted, %error, "cannot start the metrics endpoint");
            return Ok(MetricsServer { endpoint, address: None, task: None });
        }
        Err(error) => return Err(NodeError::Listen(format!("{KEY}={wanted}"), error)),
    };
    let address = listener.local_addr();
    let task = runtime
        .spawn_local("metrics endpoint", Arc::clone(&endpoint).serve(runtime.clone(), listener));
    Ok(MetricsServer { endpoint, address: Some(address), task: Some(task) })
}

async fn listen(runtime: &Runtime, wanted: &HostPort) -> std::io::Result<Listener> {
    let host = if wanted.host.is_empty() { "0.0.0.0" } else { &wanted.host };
    let addresses = runtime.resolve(host, wanted.port).await?;
    let address = addresses.first().copied().ok_or(std::io::ErrorKind::NotFound)?;
    runtime.listen(address, ListenOptions { backlog: BACKLOG, ..ListenOptions::default() }).await
}
