//! The lifecycle of a node: startup, the running node, and shutdown.
//!
//! ```text
//! start: directories → listeners bound → the controller's listeners accept
//!   → quorum (loads the metadata, leads or catches up with the leader) → replicas follow
//!   → broker registered and unfenced (new leader epochs) → partitions settled → the broker's listeners accept
//! stop: followers catch up → no more connections → controlled shutdown → logs closed, checkpoints → quorum closed → marked clean
//! ```

mod background;
mod error;
mod metrics;
mod overrides;
mod recovery;
mod start;
mod stop;
#[cfg(test)]
mod tests;

use std::net::SocketAddr;
use std::sync::Arc;

use arc_swap::ArcSwap;
use headwater_runtime::TaskHandle;
use headwater_runtime::sync::{Either, select2};
use headwater_storage::data::DataDirectories;

use crate::api::Scope;
use crate::broker::Broker;
use crate::connection::quotas::ConnectionQuotas;
use crate::quorum::RunningQuorum;
use crate::tls::Tls;

pub use error::{CertificateError, NodeError};
pub use recovery::{FormerVoter, RecoveryError, RecoveryPlan, StoppedNode};
pub use start::controller_port::FILE as CONTROLLER_PORT_FILE;
pub use start::{StartOptions, start, start_with};

/// A listener that is bound.
#[derive(Clone, Debug)]
pub struct Bound {
    pub name: Arc<str>,
    /// Whether it is a broker listener or a controller listener.
    pub scope: Scope,
    /// The bound address; never port 0.
    pub address: SocketAddr,
    /// The TLS configuration, if any; replaced when certificates are renewed.
    pub(crate) tls: Option<Arc<ArcSwap<Tls>>>,
}

/// A running node.
pub struct Node {
    broker: Arc<Broker>,
    data: Arc<DataDirectories>,
    quorum: RunningQuorum,
    bound: Vec<Bound>,
    tasks: Vec<TaskHandle<()>>,
    /// The accept tasks of the controller listeners. They stop last, because the other voters need
    /// this node until it has handed over the quorum leadership.
    controller_acceptors: Vec<TaskHandle<()>>,
    quotas: Arc<ConnectionQuotas>,
    metrics: metrics::MetricsServer,
}

impl Node {
    /// The listeners, in the order of the configuration.
    #[must_use]
    pub fn bound(&self) -> &[Bound] {
        &self.bound
    }

    /// The address of the metrics endpoint, if enabled.
    #[must_use]
    pub fn metrics_address(&self) -> Option<SocketAddr> {
        self.metrics.address
    }

    /// Whether metrics are served by HTTPS.
    #[must_use]
    pub fn encrypts_metrics(&self) -> bool {
        self.metrics.endpoint.tls.is_some()
    }

    /// `cluster.id`.
    #[must_use]
    pub fn cluster_id(&self) -> &str {
        &self.broker.cluster_id
    }

    /// The state shared by all request handlers.
    #[must_use]
    pub fn broker(&self) -> &Arc<Broker> {
        &self.broker
    }

    /// The number of open connections on all of the node's listeners.
    #[must_use]
    pub fn connections(&self) -> usize {
        self.quotas.total()
    }

    /// Resolves with the reason for a fatal failure: of the metadata log, or of all log
    /// directories.
    pub async fn failed(&mut self) -> String {
        let offline = background::directories_failed(&self.data);
        match select2(&mut self.quorum.task, offline).await {
            Either::First(Ok(Err(error))) => error.to_string(),
            Either::First(_) => "the metadata quorum ended".to_owned(),
            Either::Second(why) => why,
        }
    }
}
