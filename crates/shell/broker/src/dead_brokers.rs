//! Lets the controller detect a dead broker process long before the broker's session expires.
//!
//! The operating system closes a killed process's connections and refuses new ones. So the active
//! controller immediately fences a broker that has no connection to it and whose listener refuses
//! one. Silence proves nothing: power loss, frozen processes and network partitions are left to
//! `silent_brokers.rs` and `broker.session.timeout.ms`.
//!
//! Fencing a live broker by mistake loses no records, but moves leaders. Two rules keep that rare.
//! A refused connection counts only at an address where this node has reached the same broker
//! process before; standby controllers test that in advance. It also counts only once per process:
//! if heartbeats resume, only the session timeout applies.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use headwater_controller::FenceDeadBroker;
use headwater_link::Backoff;
use headwater_metadata::BrokerRegistration;
use headwater_runtime::sync::{Either3, select3};
use headwater_runtime::{Runtime, TaskHandle};

use crate::request::Incarnation;
use crate::shared_server::SharedServer;

/// How long a connection may take to be accepted or refused.
const CONNECT_MOST: Duration = Duration::from_secs(1);
/// The initial and maximum back-off between attempts to connect to a broker for the first time.
/// Retries are needed because an Apache Kafka broker starts listening only after it is unfenced.
const REACH_AGAIN_MS: (u64, u64) = (100, 300_000);
/// The initial and maximum back-off for probing a disconnected broker. An exiting process may close
/// its listener last.
const PROBE_AGAIN_MS: (u64, u64) = (10, 500);

/// The task that watches one broker process; aborted on drop.
struct WatchTask(TaskHandle<()>);

impl Drop for WatchTask {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// Monitors the other nodes' brokers to detect when their processes die. Runs until the future is
/// dropped.
pub(crate) async fn run(server: Arc<SharedServer>) {
    let mut images = server.quorum.images();
    let mut watched: BTreeMap<Incarnation, WatchTask> = BTreeMap::new();
    loop {
        let cluster = images.get_and_update().cluster.clone();
        watched.retain(|(id, epoch), _| {
            cluster.broker(*id).is_some_and(|broker| broker.epoch == *epoch)
        });
        for broker in
            cluster.brokers().filter(|broker| !broker.fenced && broker.id != server.node_id)
        {
            watched.entry((broker.id, broker.epoch)).or_insert_with(|| {
                WatchTask(server.runtime.spawn_local(
                    "broker's process",
                    watch(Arc::clone(&server), Arc::clone(broker)),
                ))
            });
        }
        if images.changed().await.is_err() {
            return;
        }
    }
}

/// Watches one broker process and fences it when it has exited.
async fn watch(server: Arc<SharedServer>, registration: Arc<BrokerRegistration>) {
    let (broker, epoch) = (registration.id, registration.epoch);
    let (runtime, connections) = (&server.runtime, &server.broker_connections);
    let address =
        repeat(runtime, REACH_AGAIN_MS, async || reach(&server, &registration).await).await;

    let mut statuses = server.quorum.statuses();
    while statuses.wait_for(|status| status.is_active).await.is_ok() {
        connections.until((broker, epoch), false).await;
        let refused = repeat(runtime, PROBE_AGAIN_MS, async || {
            let is_suspect = server.image().cluster.broker(broker).is_some_and(|it| !it.fenced);
            (is_suspect && connect(runtime, address).await == Err(ErrorKind::ConnectionRefused))
                .then_some(())
        });
        let resigned = statuses.wait_for(|status| !status.is_active);
        match select3(resigned, connections.until((broker, epoch), true), refused).await {
            // Stop watching when the quorum task has ended: its last status remains active, so the
            // loop would spin.
            Either3::First(Err(_)) => return,
            Either3::First(Ok(_)) | Either3::Second(()) => continue,
            Either3::Third(()) => {}
        }

        match server.quorum.submit(FenceDeadBroker { broker, epoch }).await {
            Ok(true) => {
                return tracing::info!(
                    %broker, epoch, %address, "fenced a broker that refuses connections"
                );
            }
            Ok(false) => return,
            // Fencing failed, so back off. The next active controller, possibly this one, probes
            // the broker again.
            Err(_) => runtime.sleep(Duration::from_millis(PROBE_AGAIN_MS.1)).await,
        }
    }
}

/// An address at which a broker accepts connections from this node, preferably the inter-broker
/// listener.
async fn reach(server: &SharedServer, broker: &BrokerRegistration) -> Option<SocketAddr> {
    let mut listeners: Vec<_> = broker.listeners.iter().collect();
    listeners.sort_by_key(|(name, _)| **name != server.config.file().listeners.inter_broker);
    for (_, endpoint) in listeners {
        for address in
            server.runtime.resolve(&endpoint.host, endpoint.port).await.unwrap_or_default()
        {
            if connect(&server.runtime, address).await.is_ok() {
                return Some(address);
            }
        }
    }
    None
}

/// Opens a connection and closes it without sending anything.
async fn connect(runtime: &Runtime, address: SocketAddr) -> Result<(), ErrorKind> {
    let outcome = runtime.timeout(CONNECT_MOST, runtime.connect(address)).await;
    outcome.map_err(|_| ErrorKind::TimedOut)?.map(drop).map_err(|error| error.kind())
}

/// Retries with exponential back-off until `attempt` returns a value.
async fn repeat<T>(
    runtime: &Runtime,
    (first_ms, most_ms): (u64, u64),
    attempt: impl AsyncFn() -> Option<T>,
) -> T {
    let mut failures = 0u32;
    loop {
        if let Some(found) = attempt().await {
            return found;
        }
        failures = failures.saturating_add(1);
        let pause_ms = Backoff::new(first_ms, most_ms).after(failures, runtime.random_u64());
        runtime.sleep(Duration::from_millis(pause_ms)).await;
    }
}
