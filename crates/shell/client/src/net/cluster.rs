//! The connection pool and cluster metadata that every client uses.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::config::host_port::HostPort;
use headwater_base::{ErrorCode, Uuid};
use headwater_macros::boxed;
use headwater_protocol::ApiKey;
use headwater_protocol::messages::describe_cluster_request::DescribeClusterRequest;
use headwater_protocol::messages::describe_cluster_response::{
    DescribeClusterBroker, DescribeClusterResponse,
};
use headwater_protocol::messages::metadata_request::{MetadataRequest, MetadataRequestTopic};
use headwater_protocol::messages::metadata_response::{MetadataResponse, MetadataResponseBroker};
use headwater_runtime::{Runtime, Tick};

use super::shared_roster::SharedRoster;
use crate::config::{ClientConfig, RecoveryStrategy};
use crate::error::{Error, ErrorKind, ErrorReason, Result, check, check_with};
use crate::machine::connection::MAX_IN_FLIGHT;
use crate::machine::metadata::Metadata;
use headwater_link::{Destination, Encryption, Link, LinkConfig, Security, Traffic, Versions};
use headwater_tls::Connector;

/// Identifies a connection in the pool. It is the broker id for an ordinary connection,
/// `-1 - index` for a bootstrap server, and `i32::MAX - id` for a broker in its role as
/// coordinator.
pub(crate) type NodeKey = i32;

/// Returns the connection pool key for a broker in its role as coordinator, so that coordinator
/// requests get a separate connection.
fn as_coordinator(node: i32) -> NodeKey {
    i32::MAX - node
}

/// The first Metadata version that looks up topics by id.
const BY_ID: i16 = 12;

/// The capacity of the coordinator cache.
const MAX_COORDINATORS: usize = 10_000;

/// The topics of a Metadata request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Topics {
    All,
    None,
    Named(Vec<String>),
    /// The topics with these ids (KIP-516).
    Ids(Vec<Uuid>),
}

pub(crate) struct Inner {
    pub(crate) runtime: Runtime,
    pub(crate) config: Rc<ClientConfig>,
    pub(crate) metadata: RefCell<Metadata>,
    /// The settings for new connections.
    pub(super) links: Rc<LinkConfig>,
    pub(super) destinations: RefCell<BTreeMap<NodeKey, Destination>>,
    /// What all clients of the process know about the brokers.
    pub(super) roster: Arc<SharedRoster>,
    /// The connections on which other brokers are asked about a silent one.
    pub(super) witnesses: RefCell<Vec<(HostPort, Link)>>,
    /// Whether the client uses the brokers of the roster even if none has left the cluster.
    pub(crate) adopts_any_brokers: Cell<bool>,
    /// When a response last listed the brokers.
    pub(super) brokers_listed_at: Cell<Option<Tick>>,
    pub(crate) coordinators: RefCell<BTreeMap<(i8, String), i32>>,
    /// The counters that the connections add to.
    traffic: Cell<Option<&'static Arc<Traffic>>>,
    closed: Cell<bool>,
    /// The time since which the client has been requesting metadata without success.
    asking_since: Cell<Option<Tick>>,
    /// The last broker given to [`Cluster::suspect`].
    pub(super) suspected: Cell<Option<NodeKey>>,
    /// Whether coordinators get dedicated connections.
    own_coordinator: Cell<bool>,
    /// The ApiVersions response with the highest finalized features epoch.
    pub(super) features: RefCell<Option<Rc<Versions>>>,
}

/// A handle to the connection pool, which clones share. It is bound to the core on which it was
/// created.
#[derive(Clone)]
pub(crate) struct Cluster {
    pub(crate) inner: Rc<Inner>,
}

fn link_config(runtime: &Runtime, config: &ClientConfig) -> LinkConfig {
    let security = &config.bootstrap.security;
    let encryption = security
        .encryption
        .as_ref()
        .map(|terms| Rc::new(Connector::new(runtime, terms)) as Rc<dyn Encryption>);
    LinkConfig {
        client_id: config.client_id.clone(),
        asks_versions: true,
        max_in_flight: MAX_IN_FLIGHT,
        request_timeout_ms: config.request_timeout_ms,
        setup_timeout: config.setup_timeout,
        max_idle_ms: config.max_idle_ms,
        max_response_bytes: config.max_response_bytes,
        security: Security { encryption, login: security.login.clone() },
    }
}

impl Cluster {
    pub(crate) fn new(runtime: &Runtime, config: ClientConfig) -> Cluster {
        let inner = Inner {
            runtime: runtime.clone(),
            links: Rc::new(link_config(runtime, &config)),
            roster: SharedRoster::of(runtime, &config),
            witnesses: RefCell::default(),
            adopts_any_brokers: Cell::new(false),
            brokers_listed_at: Cell::new(None),
            config: Rc::new(config),
            metadata: RefCell::default(),
            destinations: RefCell::default(),
            coordinators: RefCell::default(),
            traffic: Cell::new(None),
            closed: Cell::new(false),
            asking_since: Cell::new(None),
            suspected: Cell::new(None),
            own_coordinator: Cell::new(false),
            features: RefCell::default(),
        };
        Cluster { inner: Rc::new(inner) }
    }

    /// Enables dedicated coordinator connections, for consumers. A broker responds to a
    /// connection's requests in order, so a long-polling fetch would delay commits and heartbeats.
    pub(crate) fn with_own_coordinator(self) -> Cluster {
        self.inner.own_coordinator.set(true);
        self
    }

    pub(crate) fn counted_in(self, traffic: &'static Arc<Traffic>) -> Cluster {
        self.inner.traffic.set(Some(traffic));
        self
    }

    pub(crate) fn runtime(&self) -> &Runtime {
        &self.inner.runtime
    }

    pub(crate) fn config(&self) -> &ClientConfig {
        &self.inner.config
    }

    pub(crate) fn now(&self) -> Tick {
        self.inner.runtime.now()
    }

    pub(crate) fn after_ms(&self, ms: u64) -> Tick {
        self.now() + Duration::from_millis(ms)
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.inner.closed.get()
    }

    /// Closes all connections as soon as nothing waits on them; no new ones are made.
    pub(crate) fn close(&self) {
        self.inner.closed.set(true);
        self.inner.destinations.borrow_mut().clear();
        self.inner.witnesses.borrow_mut().clear();
    }

    /// The id of the known broker that a connection key stands for.
    pub(super) fn broker_of(&self, node: NodeKey) -> Option<i32> {
        if node < 0 {
            return None;
        }

        // Try the connection key as a broker id, then as a coordinator key (`i32::MAX` minus the
        // id). Broker ids are never high enough for the two to collide.
        let metadata = self.inner.metadata.borrow();
        [node, as_coordinator(node)].into_iter().find(|id| metadata.broker(*id).is_some())
    }

    pub(super) fn address_of(&self, node: NodeKey) -> Option<HostPort> {
        if node < 0 {
            return self.config().bootstrap.get((-1 - node) as usize).cloned();
        }
        let metadata = self.inner.metadata.borrow();
        let broker = metadata.broker(self.broker_of(node)?)?;
        Some(HostPort { host: broker.host.clone(), port: broker.port })
    }

    /// An open connection to a coordinator.
    pub(crate) async fn coordinator_connection(&self, node: i32, deadline: Tick) -> Result<Link> {
        let own = self.inner.own_coordinator.get();
        self.connection(if own { as_coordinator(node) } else { node }, deadline).await
    }

    /// Returns a connection to the node, which may still be connecting. During the reconnect
    /// back-off, the inner `Err` gives the time at which it ends.
    pub(super) fn link(&self, node: NodeKey) -> Result<std::result::Result<Link, Tick>> {
        if self.is_closed() {
            return Err(Error::closed());
        }
        let address = self.address_of(node).ok_or_else(|| {
            Error::new(ErrorKind::Disconnected, format!("the address of node {node} is not known"))
        })?;
        if let Some(broker) = self.broker_of(node)
            && self.is_absent(&address)
        {
            self.forget_broker(broker);
            let message = format!("broker {broker} at {address} has left the cluster");
            return Err(Error::new(ErrorKind::Disconnected, message));
        }

        let mut destinations = self.inner.destinations.borrow_mut();
        let destination =
            destinations.entry(node).or_insert_with(|| Destination::new(address.clone()));
        if *destination.address() != address {
            *destination = Destination::new(address);
        }

        let link = destination.link(
            &self.inner.runtime,
            &self.inner.links,
            self.config().reconnect_backoff,
        );
        if let Ok(link) = &link {
            self.observe(link, node, destination.address());
            if let Some(traffic) = self.inner.traffic.get() {
                link.count_in(traffic);
            }
        }
        Ok(link)
    }

    /// The error that closed the last connection to a node, until there is a new one.
    pub(super) fn last_error(&self, node: NodeKey) -> Option<Error> {
        let destinations = self.inner.destinations.borrow();
        destinations.get(&node).and_then(Destination::last_error).cloned().map(Error::from)
    }

    /// An open connection to the node.
    #[boxed]
    pub(crate) async fn connection(&self, node: NodeKey, deadline: Tick) -> Result<Link> {
        loop {
            match self.link(node)? {
                Ok(link) => {
                    let ready = self.runtime().timeout_at(deadline, link.ready()).await;
                    self.record_features(&ready.map_err(|_| no_node(None))??);
                    return Ok(link);
                }
                Err(rest_until) => {
                    if rest_until >= deadline {
                        return Err(no_node(self.last_error(node).as_ref()));
                    }
                    self.runtime().sleep_until(rest_until).await;
                }
            }
        }
    }

    // ---- metadata ----

    /// Requests metadata and updates the cache. Falls back to the bootstrap servers after
    /// REBOOTSTRAP_REQUIRED, or when all known brokers fail for longer than
    /// `metadata.recovery.rebootstrap.trigger.ms` (KIP-1102).
    #[boxed]
    pub(crate) async fn refresh(
        &self,
        topics: &Topics,
        create: bool,
        deadline: Tick,
    ) -> Result<MetadataResponse> {
        let since = self.inner.asking_since.get().unwrap_or_else(|| self.now());
        self.inner.asking_since.set(Some(since));
        let outcome = self.refresh_once(topics, create, deadline).await;
        let Err(error) = &outcome else {
            self.inner.asking_since.set(None);
            return outcome;
        };
        let waited_ms = self.now().since(since).as_millis() as u64;
        if error.is(ErrorCode::RebootstrapRequired)
            || waited_ms > self.config().reconnect_backoff.patience_ms()
        {
            self.rebootstrap();
        }
        // Report REBOOTSTRAP_REQUIRED as a disconnection, so that callers retry the request.
        match error.is(ErrorCode::RebootstrapRequired) {
            true => Err(Error::new(ErrorKind::Disconnected, error.message())),
            false => outcome,
        }
    }

    /// Discards the known brokers and connections, if `metadata.recovery.strategy` allows it.
    /// Requests in flight still complete.
    fn rebootstrap(&self) {
        if self.config().recovery != RecoveryStrategy::Rebootstrap {
            return;
        }
        tracing::info!("rebootstrapping from the bootstrap servers");
        self.inner.asking_since.set(None);
        self.inner.metadata.borrow_mut().forget_brokers();
        self.inner.destinations.borrow_mut().clear();
        self.inner.coordinators.borrow_mut().clear();
    }

    async fn refresh_once(
        &self,
        topics: &Topics,
        create: bool,
        deadline: Tick,
    ) -> Result<MetadataResponse> {
        if self.config().controllers {
            return self.refresh_controllers(&self.any(deadline).await?, deadline).await;
        }

        let all = *topics == Topics::All;
        let ask = async |link: &Link| self.metadata_at(link, topics, create, deadline).await;
        let response = match all {
            // A response with all topics can be slow because it is large, so ask only one broker.
            true => ask(&self.any(deadline).await?).await?,
            false => self.look_up(deadline, ask).await?,
        };
        self.inner.metadata.borrow_mut().apply(&response, all, self.now().as_millis());
        Ok(response)
    }

    /// Requests metadata from one broker. Updates the process's roster, but not the cache.
    #[boxed]
    pub(super) async fn metadata_at(
        &self,
        link: &Link,
        topics: &Topics,
        create: bool,
        deadline: Tick,
    ) -> Result<MetadataResponse> {
        let response = self.request_metadata(link, topics, create, deadline).await?;
        self.inner.roster.lock().apply(&response);
        self.inner.brokers_listed_at.set(Some(self.now()));
        Ok(response)
    }

    /// Sends a Metadata request.
    pub(super) async fn request_metadata(
        &self,
        link: &Link,
        topics: &Topics,
        create: bool,
        deadline: Tick,
    ) -> Result<MetadataResponse> {
        let versions = link.ready().await?;
        let named =
            |name: &String| MetadataRequestTopic { name: Some(name.clone()), ..Default::default() };
        let lowest = match topics {
            Topics::Ids(_) => BY_ID,
            _ if create => 0,
            _ => 4,
        };
        let identified = |id: &Uuid| MetadataRequestTopic { topic_id: *id, name: None };
        let version = versions.pick(ApiKey::Metadata, lowest, i16::MAX)?;
        let request = MetadataRequest {
            topics: match topics {
                // Request all topics with a null list, or with an empty list in Metadata version 0.
                Topics::All => (version > 0).then_some(()).map_or(Some(Vec::new()), |()| None),
                Topics::None => Some(Vec::new()),
                Topics::Named(names) => Some(names.iter().map(named).collect()),
                Topics::Ids(ids) => Some(ids.iter().map(identified).collect()),
            },
            allow_auto_topic_creation: create || version < 4,
            ..MetadataRequest::default()
        };

        let response = self.exchange(link, version, &request, deadline).await?;
        check(response.error_code)?;
        Ok(response)
    }

    /// Records that the metadata of all tracked topics was refreshed.
    pub(crate) fn renewed(&self) {
        self.inner.metadata.borrow_mut().renewed(self.now().as_millis());
    }

    /// Sends DescribeCluster for the endpoint type that the client connects to: brokers or
    /// controllers.
    pub(crate) async fn describe(
        &self,
        link: &Link,
        request: DescribeClusterRequest,
        deadline: Tick,
    ) -> Result<DescribeClusterResponse> {
        const BROKERS: i8 = 1;
        const CONTROLLERS: i8 = 2;
        let controllers = self.config().controllers;
        if !controllers {
            // Reject a node that does not support the Metadata API, because it is not a broker. The
            // Java client detects this by sending a Metadata request first.
            link.ready().await?.pick(ApiKey::Metadata, 0, i16::MAX)?;
        }
        let lowest = if request.include_fenced_brokers { 2 } else { i16::from(controllers) };
        let version = link.ready().await?.pick(ApiKey::DescribeCluster, lowest, i16::MAX)?;
        let endpoint_type = if controllers { CONTROLLERS } else { BROKERS };
        let request = DescribeClusterRequest { endpoint_type, ..request };
        let response = self.exchange(link, version, &request, deadline).await?;
        check_with(response.error_code, response.error_message.as_deref()).map(|()| response)
    }

    /// Refreshes the cached cluster metadata from a controller. Controllers do not support Metadata
    /// requests, so the response is built from DescribeCluster.
    async fn refresh_controllers(&self, link: &Link, deadline: Tick) -> Result<MetadataResponse> {
        let found = self.describe(link, DescribeClusterRequest::default(), deadline).await?;
        let node = |it: DescribeClusterBroker| MetadataResponseBroker {
            node_id: it.broker_id,
            host: it.host,
            port: it.port,
            rack: it.rack,
        };
        let response = MetadataResponse {
            brokers: found.brokers.into_iter().map(node).collect(),
            cluster_id: Some(found.cluster_id),
            controller_id: found.controller_id,
            ..MetadataResponse::default()
        };
        self.inner.metadata.borrow_mut().apply(&response, false, self.now().as_millis());
        Ok(response)
    }

    pub(crate) fn remember_coordinator(&self, kind: i8, key: &str, node: i32) {
        let mut coordinators = self.inner.coordinators.borrow_mut();
        if coordinators.len() >= MAX_COORDINATORS {
            coordinators.clear();
        }
        coordinators.insert((kind, key.to_owned()), node);
    }

    pub(crate) fn forget_coordinator(&self, kind: i8, key: &str) {
        let forgotten = self.inner.coordinators.borrow_mut().remove(&(kind, key.to_owned()));
        if let Some(node) = forgotten {
            self.suspect(node);
        }
    }
}

/// The timeout error when no node is available, with the last failure as its cause.
pub(super) fn no_node(last: Option<&Error>) -> Error {
    let error =
        Error::timeout("Timed out waiting for a node assignment.").with_reason(ErrorReason::NoNode);
    match last {
        Some(last) => error.caused_by(last),
        None => error,
    }
}
