//! The start of a node, one file per phase.

mod accept;
pub(super) mod controller_port;
mod directories;
mod limits;
mod listeners;
mod partitions;
pub(super) mod quorum;
mod registration;

use std::sync::Arc;

use headwater_base::config::node::{METRICS_LISTENER, NodeConfig};
use headwater_remote::{ObjectStore, RemoteLogManager};
use headwater_runtime::{Runtime, TaskHandle};
use headwater_storage::{Storage, housekeeping};

use super::{Bound, Node, NodeError, background, metrics};
use crate::api::{Scope, Server};
use crate::broker::Broker;
use crate::client_quotas::{ClientQuotas, QuotaFollower};
use crate::coordinator::{GroupCoordinators, ShareCoordinators, TransactionCoordinators};
use crate::dead_brokers;
use crate::live_config::LiveConfig;
use crate::logins::Logins;
use crate::metrics_endpoint::{Endpoint, NodePhase, Observed};
use crate::quorum::Subscriber;
use crate::remote_metadata::RemoteMetadataTopic;
use crate::schema_validation::RecordValidator;
use crate::schemas_follower;
use crate::shared_server::{NodeSecurity, SharedServer};
use crate::silent_brokers;
use crate::storage_follower::StorageFollower;
use crate::tls::links::Links;
use crate::tls::renewal::{self, ListenerCertificates};
use accept::{Acceptors, Tasks};

/// Threads that bring cold ranges of logs into the page cache.
const COLD_READ_THREADS: usize = 4;
/// The maximum number of queued reads of uncached log ranges.
const COLD_READ_QUEUE: usize = 4_096;

/// Options that the embedding program sets, in addition to the node's configuration.
#[derive(Clone, Debug, Default)]
pub struct StartOptions {
    /// A broker's listener on `127.0.0.1` also binds `::1`, so that `localhost` works whichever of
    /// the two a client picks.
    pub ipv6_loopback: bool,
    /// Validates the records of topics with `headwater.schema.validation`.
    pub record_validator: Option<Arc<dyn RecordValidator>>,
    /// The store of tiered storage, which a broker with `remote.log.storage.system.enable` needs.
    pub object_store: Option<Arc<dyn ObjectStore>>,
}

/// Starts a node on formatted directories and returns once it serves. Must be called on the control
/// core.
///
/// # Errors
/// See [`NodeError`].
pub async fn start(runtime: &Runtime, config: NodeConfig) -> Result<Node, NodeError> {
    start_with(runtime, config, StartOptions::default()).await
}

/// Starts a node like [`start`], with options from the embedding program.
///
/// # Errors
/// See [`NodeError`].
pub async fn start_with(
    runtime: &Runtime,
    config: NodeConfig,
    options: StartOptions,
) -> Result<Node, NodeError> {
    let logins = Logins::new(runtime, &config)?;
    let metrics = metrics::serve(runtime, &config).await?;
    let data = Arc::new(directories::open(runtime, &config).await?);
    let listeners = listeners::bind(runtime, &config, &data, &options).await?;
    let bound: Vec<Bound> = listeners.iter().map(|(bound, _)| bound.clone()).collect();

    let live = LiveConfig::new(config.clone());
    let storage = Storage::new(runtime.clone(), live.shared(), Arc::clone(&data));
    let groups =
        GroupCoordinators::new(runtime.clone(), Arc::clone(&live), Arc::clone(&storage.partitions));
    let links = Links::new(runtime, &config.links)?;
    let table = Arc::clone(&storage.partitions);
    let transactions = TransactionCoordinators::new(
        runtime.clone(),
        Arc::clone(&live),
        table,
        Arc::clone(&groups),
        &links,
    );
    let shares =
        ShareCoordinators::new(runtime.clone(), Arc::clone(&live), Arc::clone(&storage.partitions));

    let limits = limits::limits(runtime, &config).await?;
    let client_quotas = ClientQuotas::new(runtime, &config);
    let subscribers: Vec<Box<dyn Subscriber>> = vec![
        Box::new(StorageFollower::new(Arc::clone(&live), Arc::clone(&storage))),
        Box::new(Arc::clone(&groups)),
        Box::new(Arc::clone(&transactions)),
        Box::new(Arc::clone(&shares)),
        Box::new(QuotaFollower(Arc::clone(&client_quotas))),
    ];

    let mut quorum = quorum::start(runtime, &config, &data, &bound, subscribers, &links);
    let cluster_id = data.cluster_id.clone();
    let handle = quorum.handle.clone();
    let security = NodeSecurity { links, logins };
    let shared = SharedServer::new(
        runtime.clone(),
        live,
        limits,
        cluster_id,
        handle,
        client_quotas,
        security,
    );

    // Controller listeners accept before there is a leader, because the election needs them.
    let acceptors = Acceptors::new(runtime);
    let (of_controller, of_broker): (Vec<_>, Vec<_>) =
        listeners.into_iter().partition(|(bound, _)| bound.scope == Scope::Controller);
    let mut tasks = Tasks(shared.logins.start(runtime, &config, &shared.quorum).await?);
    tasks.0.extend(follow_revocations(&shared, &config));

    // Start certificate renewal before connecting to the quorum, because an expired certificate may
    // prevent that connection.
    tasks.0.extend(renew_certificates(&shared, &bound, &metrics.endpoint));
    let mut of_controller =
        Tasks(acceptors.accept(&Server::Controller(Arc::clone(&shared)), of_controller));
    if config.roles.controller {
        tasks.0.extend(detect_failed_brokers(&shared));
    }

    registration::catch_up(runtime, &config, &mut quorum).await?;
    data.begin()?;

    let cold_reads =
        runtime.io_pool("cold-read", COLD_READ_THREADS, COLD_READ_QUEUE).map_err(no_threads)?;
    let remote = remote_log_manager(&shared, &storage, options.object_store)
        .map_err(|source| NodeError::Io("tiered storage".to_owned(), source))?;
    let broker =
        Broker::new(shared, Arc::clone(&storage), groups, transactions, shares, cold_reads, remote);
    broker.give_producer_ids_to_transactions();

    if config.roles.controller {
        let registered = registration::register_controller(&broker, &config, &bound).await;
        registration::or_quorum_failure(registered, runtime, &mut quorum).await?;
    }
    // Register as a broker and prepare partitions only with the broker role. A controller-only node
    // has no partitions, and must not touch directories left by a former broker role.
    if config.roles.broker {
        let registered = registration::register_broker(&broker, &config, &bound).await;
        tasks.0.push(registration::or_quorum_failure(registered, runtime, &mut quorum).await?);
        tasks.0.extend(housekeeping::spawn_lazy_syncs(&storage));
        partitions::settle(&broker).await;
    }

    broker.take_operations();
    tasks.0.extend(
        options.record_validator.map(|validator| schemas_follower::spawn(&broker, validator)),
    );
    tasks.0.extend(background::spawn(&broker, &config));
    tasks.0.extend(acceptors.accept(&Server::Broker(Arc::clone(&broker)), of_broker));

    let observed = Observed::new(Arc::clone(&broker), Arc::clone(&data));
    metrics.endpoint.enter(NodePhase::Serving(observed));

    let tasks = std::mem::take(&mut tasks.0);
    let quotas = acceptors.quotas;
    let controller_acceptors = std::mem::take(&mut of_controller.0);
    Ok(Node { broker, data, quorum, bound, tasks, controller_acceptors, quotas, metrics })
}

/// Starts the task that ends the connections of deleted credentials, if a listener has logins.
fn follow_revocations(server: &SharedServer, config: &NodeConfig) -> Option<TaskHandle<()>> {
    config.listeners.bound.iter().any(|listener| listener.protocol.has_logins()).then(|| {
        let revocations = server.logins.revocations.clone();
        let task = revocations.follow(server.quorum.clone(), Arc::clone(&server.config));
        server.runtime.spawn_local("revoked credentials", task)
    })
}

/// Starts a controller's tasks that fence brokers before their sessions expire.
fn detect_failed_brokers(server: &Arc<SharedServer>) -> [TaskHandle<()>; 2] {
    [
        server.runtime.spawn_local("dead brokers", dead_brokers::run(Arc::clone(server))),
        server.runtime.spawn_local("silent brokers", silent_brokers::run(Arc::clone(server))),
    ]
}

fn remote_log_manager(
    server: &Arc<SharedServer>,
    storage: &Arc<Storage>,
    store: Option<Arc<dyn ObjectStore>>,
) -> std::io::Result<Option<Arc<RemoteLogManager>>> {
    let config = server.config.file();
    if !config.roles.broker || !config.remote_log().is_enabled {
        return Ok(None);
    }
    let topic = Box::new(RemoteMetadataTopic::new(server, &storage.partitions));
    let store =
        store.ok_or_else(|| std::io::Error::other("this program supplies no object store"))?;
    RemoteLogManager::new(Arc::clone(storage), store, topic).map(Some)
}

fn no_threads(source: std::io::Error) -> NodeError {
    NodeError::Io("threads for cold reads".to_owned(), source)
}

/// Starts the certificate renewal task, if TLS is used anywhere.
fn renew_certificates(
    server: &SharedServer,
    bound: &[Bound],
    metrics: &Endpoint,
) -> Option<TaskHandle<()>> {
    let of_listeners = bound.iter().filter_map(|it| Some((Arc::clone(&it.name), it.tls.clone()?)));
    let of_metrics = metrics.tls.clone().map(|it| (METRICS_LISTENER.into(), it));
    let shown: ListenerCertificates = of_listeners.chain(of_metrics).collect();
    (!shown.is_empty() || server.links.are_encrypted()).then(|| {
        let runtime = &server.runtime;
        let live = Arc::clone(&server.config);
        let links = server.links.clone();
        let quorum = server.quorum.clone();
        let node_id = server.node_id;
        let has_peers = move || {
            let image = quorum.image();
            image.cluster.brokers().any(|it| it.id != node_id)
                || image.cluster.controllers().any(|it| it.id != node_id)
        };
        runtime.spawn_local(
            "certificates",
            renewal::follow(runtime.clone(), live, shown, links, has_peers),
        )
    })
}
