//! The controller and the broker of this node register with the active controller (KIP-919,
//! KIP-631).

use std::sync::Arc;
use std::time::Duration;

use headwater_audit::{Category, Event, Outcome};
use headwater_base::config::node::NodeConfig;
use headwater_base::error_code::ErrorCode;
use headwater_base::{TopicIdPartition, Uuid};
use headwater_controller::features;
use headwater_metadata::{BrokerRegistration, Image, directory};
use headwater_protocol::messages::broker_registration_request::{
    BrokerRegistrationRequest, Feature, Listener,
};
use headwater_protocol::messages::controller_registration_request as controller;
use headwater_runtime::sync::{Either, select2};
use headwater_runtime::{Runtime, TaskHandle, Tick};
use headwater_storage::data::DirectoryAssignment;

use super::listeners::actual_port;
use crate::broker::Broker;
use crate::controller_calls::assign_replicas_to_dirs::assign_replicas_to_dirs;
use crate::controller_calls::heartbeat::heartbeat;
use crate::node::{Bound, NodeError};
use crate::quorum::{RunningQuorum, SubmitError};
use crate::silent_brokers;

/// Pause before the controller is asked again.
const ASK_AGAIN: Duration = Duration::from_millis(50);
/// The retry delay after a temporary rejection, such as while the previous process's session is
/// still active.
const REGISTER_AGAIN: Duration = Duration::from_millis(500);
/// The maximum number of lost replicas reported in one request. The controller writes a record for
/// each.
const LOST_PER_REQUEST: usize = 2_000;
/// How long a single node waits for its own metadata to show it as unfenced.
const IMAGE_WAIT: Duration = Duration::from_secs(10);
/// How long a failed registration waits for the end of a quorum task that may have caused it.
const QUORUM_END_WAIT: Duration = Duration::from_secs(1);

/// Waits until the node has the cluster's metadata. A broker-only node must find a controller
/// within `initial.broker.registration.timeout.ms`, as in Kafka; catching up then has no time
/// limit. A controller waits indefinitely, because the others may need its vote.
pub(super) async fn catch_up(
    runtime: &Runtime,
    config: &NodeConfig,
    quorum: &mut RunningQuorum,
) -> Result<(), NodeError> {
    let patience = Duration::from_millis(config.initial_broker_registration_timeout_ms());
    if let Some(controller) = quorum.handle.controller().filter(|_| !config.roles.controller)
        && runtime.timeout(patience, controller.found()).await.is_err()
    {
        return Err(NodeError::NoController(patience));
    }
    quorum.activated().await.map_err(NodeError::Quorum)
}

/// Replaces the error of a registration by that of the quorum task, if the task has failed. Its
/// pending requests only learn that the controller is not active.
pub(super) async fn or_quorum_failure<T>(
    registered: Result<T, NodeError>,
    runtime: &Runtime,
    quorum: &mut RunningQuorum,
) -> Result<T, NodeError> {
    if registered.is_err()
        && let Ok(Ok(Err(cause))) = runtime.timeout(QUORUM_END_WAIT, &mut quorum.task).await
    {
        return Err(NodeError::Quorum(cause));
    }
    registered
}

/// Registers the broker with the controller and waits until it is unfenced, after which it leads
/// its partitions in new leader epochs. Returns the task that keeps the broker registered.
pub(super) async fn register_broker(
    broker: &Arc<Broker>,
    config: &NodeConfig,
    bound: &[Bound],
) -> Result<TaskHandle<()>, NodeError> {
    let patience = Duration::from_millis(config.initial_broker_registration_timeout_ms());
    let deadline = broker.runtime.now() + patience;
    let random = Uuid::from_random(broker.runtime.random_u64(), broker.runtime.random_u64());
    let evidence = broker.storage.prepare_registration(&broker.image(), random).await;

    // A broker that was registered before, and left no clean shutdown file, lost its audit queue.
    if let Some(audit) = &broker.audit
        && broker.data.previous_broker_epoch().is_none()
        && broker.image().cluster.broker(broker.node_id).is_some()
    {
        let event = Event::new(Category::Change, Outcome::Unknown, "UncleanShutdown");
        audit.record(event.detail("the last events of this node's previous run may be missing"));
    }

    // Retries use the same request: the controller may have applied one whose response was lost.
    let request =
        request(broker, config, bound, evidence.incarnation, evidence.previous_broker_epoch);
    loop {
        broker.storage.registered(register(broker, &request, deadline).await?);
        let joining = async {
            report_lost(broker, &evidence.lost, deadline).await?;
            broker.storage.rollbacks_reported().await;
            unfence(broker).await
        };
        match select2(joining, replaced(broker, |_| true)).await {
            Either::First(outcome) => break outcome?,
            Either::Second(()) => {}
        }
    }
    broker.storage.losses_reported();
    Ok(broker
        .runtime
        .spawn_local("registration", keep_registered(Arc::clone(broker), request, patience)))
}

/// Re-registers this running broker if its registration is replaced by one that lists any of its
/// log directories. This process holds the directory locks, so the other process must have exited.
/// The next heartbeat unfences the broker.
async fn keep_registered(
    broker: Arc<Broker>,
    mut request: BrokerRegistrationRequest,
    patience: Duration,
) {
    let is_own = |directory: &Uuid| broker.data.all().any(|own| own.id == *directory);
    loop {
        replaced(&broker, |other| other.directories.iter().any(is_own)).await;
        request.log_dirs = online_directories(&broker);
        match register(&broker, &request, broker.runtime.now() + patience).await {
            Ok(epoch) => broker.storage.registered(epoch),
            Err(error) => {
                tracing::error!(%error, "cannot re-register the broker");
                broker.runtime.sleep(REGISTER_AGAIN).await;
            }
        }
    }
}

/// Waits until the metadata has a newer registration of this broker for which `matches` is true.
/// This can happen if a delayed registration from the previous process reaches the controller last;
/// all requests would then get STALE_BROKER_EPOCH.
async fn replaced(broker: &Broker, matches: impl Fn(&BrokerRegistration) -> bool) {
    let id = broker.node_id;
    let epoch = broker.broker_epoch();
    let mut images = broker.quorum.images();
    let is_replaced = |image: &Arc<Image>| {
        image.cluster.broker(id).is_some_and(|it| it.epoch > epoch && matches(it))
    };
    if images.wait_for(is_replaced).await.is_err() {
        std::future::pending::<()>().await;
    }
    tracing::warn!(
        epoch,
        "another incarnation has replaced the broker's registration; registering again"
    );
}

fn online_directories(broker: &Broker) -> Vec<Uuid> {
    let online = broker.data.all().filter(|directory| directory.failure().is_none());
    let mut ids: Vec<Uuid> = online.map(|directory| directory.id).collect();
    ids.sort_unstable();
    ids
}

/// Sends the registration until the controller accepts it, and returns the broker epoch.
async fn register(
    broker: &Broker,
    request: &BrokerRegistrationRequest,
    deadline: Tick,
) -> Result<i64, NodeError> {
    let is_remote = !broker.quorum.is_only_voter();
    loop {
        let outcome = broker.quorum.ask(request.clone()).await;
        let refusal = match outcome {
            Ok(answer) if answer.error_code == 0 => return Ok(answer.broker_epoch),
            Ok(answer) => {
                let code = ErrorCode::from_code(answer.error_code);
                let why = format!("{}: {}", code.name(), code.message());
                // Retry a duplicate registration until this broker's previous session expires.
                // Retry other rejections only if the controller is on another node: an operator may
                // fix the cause there, and Kafka's brokers retry too.
                (is_remote || code == ErrorCode::DuplicateBrokerRegistration, why)
            }
            Err(error) => (is_remote || matches!(error, SubmitError::TimedOut), error.to_string()),
        };
        match refusal {
            (true, why) if broker.runtime.now() < deadline => {
                tracing::info!(why, "the broker is not registered yet; retrying");
                broker.runtime.sleep(REGISTER_AGAIN).await;
            }
            (_, why) => return Err(NodeError::Registration(why)),
        }
    }
}

/// Reports the replicas that have lost records. This must precede unfencing, or the broker could be
/// elected their leader.
async fn report_lost(
    broker: &Broker,
    lost: &[TopicIdPartition],
    deadline: Tick,
) -> Result<(), NodeError> {
    for partitions in lost.chunks(LOST_PER_REQUEST) {
        let placed: Vec<DirectoryAssignment> = partitions
            .iter()
            .map(|partition| DirectoryAssignment {
                partition: *partition,
                directory: directory::LOST,
            })
            .collect();
        while let Err(why) = assign_replicas_to_dirs(broker, &placed).await {
            if broker.runtime.now() >= deadline {
                return Err(NodeError::Registration(format!("cannot report lost replicas: {why}")));
            }
            tracing::info!(
                why = why.to_string(),
                "cannot report lost replicas to the controller; retrying"
            );
            broker.runtime.sleep(REGISTER_AGAIN).await;
        }
    }
    Ok(())
}

/// Sends heartbeats until the broker is unfenced and its own metadata shows that. A local
/// controller unfences it on the first heartbeat; a remote one waits until the broker has replayed
/// its registration.
async fn unfence(broker: &Broker) -> Result<(), NodeError> {
    let is_remote = !broker.quorum.is_only_voter();
    let id = broker.node_id;
    let epoch = broker.broker_epoch();

    let mut images = broker.quorum.images();
    let registered =
        images.wait_for(|image| image.cluster.broker(id).is_some_and(|it| it.epoch == epoch));
    // Wait briefly for the registration to appear in the local metadata. A timeout is harmless:
    // each heartbeat reports the latest metadata offset.
    let _ = broker.runtime.timeout(ASK_AGAIN, registered).await;

    loop {
        match heartbeat(broker, false).await {
            Ok(answer) if !answer.is_fenced => {}
            Ok(_) if !is_remote => {
                return Err(NodeError::Registration("it stays fenced".to_owned()));
            }
            Err(why) if !is_remote => return Err(NodeError::Registration(why.to_string())),
            // Retry the heartbeat after a pause, because the active controller may have changed.
            _ => {
                broker.runtime.sleep(ASK_AGAIN).await;
                continue;
            }
        }

        let unfenced =
            images.wait_for(|image| image.cluster.broker(id).is_some_and(|it| !it.fenced));
        // Wait only briefly for the metadata to show this broker as unfenced, then send another
        // heartbeat: fetching the metadata from a remote controller may take longer than the
        // session timeout.
        match broker.runtime.timeout(if is_remote { ASK_AGAIN } else { IMAGE_WAIT }, unfenced).await
        {
            Ok(Ok(_)) => return Ok(()),
            _ if !is_remote => return Ok(()),
            Ok(Err(_)) => {
                return Err(NodeError::Registration(
                    "the metadata do not show that it may serve".to_owned(),
                ));
            }
            Err(_) => {}
        }
    }
}

/// Registers the controller of this process (KIP-919): where it listens, and which feature levels
/// it supports.
pub(super) async fn register_controller(
    broker: &Arc<Broker>,
    config: &NodeConfig,
    bound: &[Bound],
) -> Result<(), NodeError> {
    let runtime = &broker.runtime;
    let listeners =
        config.listeners.advertised_controller.iter().map(|listener| controller::Listener {
            name: listener.name.clone(),
            host: host(runtime, &listener.address.host),
            port: actual_port(bound, &listener.name, listener.address.port),
            security_protocol: listener.protocol.id(),
        });
    let features = features::registered().map(|(name, range)| controller::Feature {
        name: name.to_owned(),
        min_supported_version: range.min,
        max_supported_version: range.max,
    });

    let request = controller::ControllerRegistrationRequest {
        controller_id: broker.node_id.0,
        incarnation_id: Uuid::from_random(runtime.random_u64(), runtime.random_u64()),
        zk_migration_ready: false,
        listeners: listeners.collect(),
        features: features.collect(),
    };

    let answer = loop {
        match broker.quorum.ask(request.clone()).await {
            Err(SubmitError::TimedOut) => {}
            // If the active controller's disk is full, retry instead of failing the startup: this
            // voter may be needed to elect another controller.
            Ok(answer)
                if answer.error_code == ErrorCode::KafkaStorageError.code()
                    && !broker.quorum.is_only_voter() =>
            {
                tracing::info!(
                    "the active controller cannot store this controller's registration; retrying"
                );
                runtime.sleep(REGISTER_AGAIN).await;
            }
            outcome => break outcome,
        }
    };
    let answer = answer.map_err(|error| NodeError::Registration(error.to_string()))?;

    match ErrorCode::from_code(answer.error_code) {
        ErrorCode::None => Ok(()),
        code => {
            Err(NodeError::Registration(format!("controller: {}: {}", code.name(), code.message())))
        }
    }
}

/// The host to register: the configured one, or the machine's host name if that is empty.
fn host(runtime: &Runtime, configured: &str) -> String {
    if configured.is_empty() { runtime.host_name() } else { configured.to_owned() }
}

fn request(
    broker: &Broker,
    config: &NodeConfig,
    bound: &[Bound],
    incarnation_id: Uuid,
    previous_broker_epoch: i64,
) -> BrokerRegistrationRequest {
    let runtime = &broker.runtime;
    let listeners = config.listeners.advertised.iter().map(|listener| Listener {
        name: listener.name.clone(),
        host: host(runtime, &listener.address.host),
        port: actual_port(bound, &listener.name, listener.address.port),
        security_protocol: listener.protocol.id(),
    });
    let features = features::registered().map(|(name, range)| Feature {
        name: name.to_owned(),
        min_supported_version: range.min,
        max_supported_version: range.max,
    });

    BrokerRegistrationRequest {
        broker_id: broker.node_id.0,
        cluster_id: broker.cluster_id.clone(),
        incarnation_id,
        listeners: listeners.collect(),
        features: features.chain(silent_brokers::feature(config)).collect(),
        rack: config.rack.clone(),
        is_migrating_zk_broker: false,
        log_dirs: online_directories(broker),
        previous_broker_epoch,
    }
}
