//! The state shared by a node's controller and broker (`kafka.server.SharedServer`). It exists from
//! startup, before the metadata quorum has a leader.
//!
//! This shared state is all that a controller listener needs: the metadata quorum, but no
//! partitions, groups or sessions, which belong to the [`Broker`](crate::broker::Broker).

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use arc_swap::ArcSwap;
use headwater_base::NodeId;
use headwater_base::config::node::NodeConfig;
use headwater_metadata::{Image, MetadataVersion};
use headwater_protocol::ApiKey;
use headwater_runtime::Runtime;
use headwater_runtime::sync::MemoryPool;

use crate::audit::AuditLog;
use crate::authorizer::Authorizer;
use crate::client_metrics::ClientMetrics;
use crate::client_quotas::ClientQuotas;
use crate::faults::Faults;
use crate::live_config::LiveConfig;
use crate::loggers::Loggers;
use crate::logins::Logins;
use crate::metrics::Metrics;
use crate::quorum::QuorumHandle;
use crate::request::{BrokerConnections, HeartbeatAges};
use crate::tls::links::Links;

/// The limits and switches that request handlers enforce.
#[derive(Debug)]
pub struct Limits {
    /// `socket.request.max.bytes`: the longest frame.
    pub request_max_bytes: i32,
    /// `queued.max.request.bytes`: the memory limit for requests that are too large for the
    /// per-core read buffer.
    pub request_memory_bytes: u64,
    /// `fetch.max.bytes`: the size limit of a Fetch response.
    pub fetch_max_bytes: u64,
    /// `max.incremental.fetch.session.cache.slots`.
    pub fetch_sessions: usize,
    /// `auto.create.topics.enable`.
    pub auto_create_topics: bool,
    /// `connections.max.idle.ms`; zero or less is never.
    pub idle_ms: i64,
    /// The per-address connection limits from `max.connections.per.ip.overrides`, with host names
    /// resolved. They can change while the node runs.
    pub max_connections_overrides: ArcSwap<BTreeMap<IpAddr, usize>>,
    /// `headwater.faults`: the fault injection rules.
    pub faults: Arc<Faults>,
}

impl Limits {
    /// Returns the connection limit for an IP address: its override if it has one, otherwise
    /// `max.connections.per.ip`.
    #[must_use]
    pub fn connections_from(&self, address: IpAddr, config: &NodeConfig) -> usize {
        let limit = self.max_connections_overrides.load().get(&address.to_canonical()).copied();
        limit.unwrap_or(config.network.max_connections_per_ip)
    }
}

/// The request memory limit divided by this number is reserved for fetches and inter-node requests,
/// so that they continue when produce requests exhaust the main pool.
const RESERVED_SHARE: u64 = 8;

/// How a node authenticates to other nodes, and how it authenticates its clients.
pub(crate) struct NodeSecurity {
    pub(crate) links: Links,
    pub(crate) logins: Logins,
}

pub struct SharedServer {
    /// The runtime backend.
    pub runtime: Runtime,
    pub node_id: NodeId,
    /// The id of the cluster that this node belongs to (`cluster.id`).
    pub cluster_id: String,
    /// The effective configuration.
    pub config: Arc<LiveConfig>,
    /// The log levels.
    pub loggers: Loggers,
    pub limits: Limits,
    pub client_quotas: Arc<ClientQuotas>,
    /// The metrics that clients push, if the node collects them.
    pub(crate) client_metrics: Option<ClientMetrics>,
    pub authorizer: Authorizer,
    pub(crate) audit: Option<Arc<AuditLog>>,
    /// Access to the metadata and the controller.
    pub quorum: QuorumHandle,
    /// The security settings for connections to other nodes.
    pub links: Links,
    /// Which brokers are connected to the controller of this node.
    pub broker_connections: BrokerConnections,
    pub(crate) heartbeat_ages: HeartbeatAges,
    pub metrics: Metrics,
    /// The secret from which fake SCRAM credentials for unknown users are derived.
    pub decoy_key: [u8; 16],
    /// The validators for tokens and Kerberos tickets.
    pub(crate) logins: Logins,
    takes_operations: AtomicBool,
    memory: MemoryPool,
    memory_reserved: MemoryPool,
}

impl SharedServer {
    /// Creates the state that a node's broker and controller roles share. The metadata quorum must
    /// already be started.
    #[must_use]
    pub(crate) fn new(
        runtime: Runtime,
        config: Arc<LiveConfig>,
        limits: Limits,
        cluster_id: String,
        quorum: QuorumHandle,
        client_quotas: Arc<ClientQuotas>,
        NodeSecurity { links, logins }: NodeSecurity,
    ) -> Arc<Self> {
        let names = config.file().listeners.bound.iter().map(|listener| listener.name.as_str());
        let mut decoy_key = [0; 16];
        runtime.random_bytes(&mut decoy_key);
        let audit = AuditLog::new(&runtime, config.file());
        let authorizer = Authorizer::of_node(config.file(), audit.clone(), &runtime, &quorum);
        let started = (runtime.now(), runtime.wall_clock_ms());

        Arc::new(Self {
            metrics: Metrics::new(runtime.cores(), names, started),
            runtime,
            node_id: config.file().node_id,
            client_metrics: ClientMetrics::new(config.file()),
            logins,
            cluster_id,
            config,
            loggers: Loggers::default(),
            client_quotas,
            authorizer,
            audit,
            quorum,
            links,
            broker_connections: BrokerConnections::default(),
            heartbeat_ages: HeartbeatAges::default(),
            decoy_key,
            takes_operations: AtomicBool::new(false),
            memory: MemoryPool::new(limits.request_memory_bytes),
            memory_reserved: MemoryPool::new(limits.request_memory_bytes / RESERVED_SHARE),
            limits,
        })
    }

    /// The metadata as of now.
    #[must_use]
    pub fn image(&self) -> Arc<Image> {
        self.quorum.image()
    }

    /// Whether the finalized `metadata.version` supports cordoned log directories (KIP-1066).
    #[must_use]
    pub fn knows_cordons(&self) -> bool {
        self.image()
            .features
            .metadata_version()
            .is_some_and(MetadataVersion::has_cordoned_directories)
    }

    /// Whether clients may change the metadata. Startup reconciles the partition directories with
    /// the metadata, and until that is done no topic may be created or deleted.
    #[must_use]
    pub fn takes_operations(&self) -> bool {
        self.takes_operations.load(Ordering::Acquire)
    }

    /// Starts accepting requests that change the metadata. Called once this node's local partitions
    /// match the metadata.
    pub fn take_operations(&self) {
        self.takes_operations.store(true, Ordering::Release);
    }

    /// The memory pool that a request with this API key is charged to.
    #[must_use]
    pub fn memory_for(&self, key: Option<ApiKey>) -> &MemoryPool {
        // Charge only Produce requests, which carry bulk data, to the main pool; all others use the
        // reserved pool.
        if key == Some(ApiKey::Produce) { &self.memory } else { &self.memory_reserved }
    }

    /// The total and the free bytes of both request memory pools.
    #[must_use]
    pub fn memory_left(&self) -> (u64, u64) {
        let pools = [&self.memory, &self.memory_reserved];
        (
            pools.iter().map(|pool| pool.capacity()).sum(),
            pools.iter().map(|pool| pool.available()).sum(),
        )
    }
}
