//! Accepts connections and runs each on its assigned core.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use arc_swap::ArcSwap;
use headwater_runtime::sync::{Either3, select3};
use headwater_runtime::{Incoming, Listener, Runtime};

use super::core_balancer::CoreBalancer;
use super::quotas::{Admission, ConnectionQuotas, NotAdmitted};
use super::{Connection, ConnectionHandoff, Ended, Peer};
use crate::api::Server;
use crate::shared_server::SharedServer;
use crate::tls::Tls;

/// The back-off after a failed accept, for example when the process is out of file descriptors.
const ACCEPT_REST: Duration = Duration::from_millis(100);

/// Accepts connections on a listener until the task is dropped.
pub(crate) async fn accept(
    server: Server,
    listener: Listener,
    name: Arc<str>,
    tls: Option<Arc<ArcSwap<Tls>>>,
    quotas: Arc<ConnectionQuotas>,
    balancer: Arc<CoreBalancer>,
) {
    let shared = Arc::clone(server.shared());
    loop {
        match listener.accept().await {
            Ok(incoming) => {
                // As in Kafka, a connection over the limit is not rejected: it waits, and so do all
                // later ones.
                quotas.wait_for_slot(&shared, &name).await;

                if let Some((incoming, admission)) = admit(&shared, incoming, &name, &quotas) {
                    let address = incoming.peer_addr();
                    let listener = Arc::clone(&name);
                    let peer = Peer::accepted(
                        address,
                        listener,
                        server.scope(),
                        shared.authorizer.clone(),
                    );
                    peer.last_heard.set(shared.runtime.wall_clock_ms());

                    let slot = balancer.first(shared.runtime.now());
                    let handoff = ConnectionHandoff::accepted(incoming, peer, slot);
                    let tls = tls.as_ref().map(|tls| tls.load_full());
                    serve(&server, ConnectionHandoff { tls, ..handoff }, admission);
                }
            }
            Err(error) => {
                tracing::warn!(listener = %name, %error, "cannot accept a connection");
                shared.runtime.sleep(ACCEPT_REST).await;
            }
        }
    }
}

fn admit(
    shared: &SharedServer,
    incoming: Incoming,
    name: &Arc<str>,
    quotas: &Arc<ConnectionQuotas>,
) -> Option<(Incoming, Admission)> {
    let address = incoming.peer_addr();
    let metrics = &shared.metrics.listeners[shared.metrics.listener(name)];
    match quotas.admit(shared, name, address.ip()) {
        Ok(admission) => {
            metrics.accepted.add_shared(1);
            Some((incoming, admission))
        }
        Err(NotAdmitted { why, held }) => {
            metrics.refused.add_shared(1);
            quotas.refused(shared.runtime.now(), address, name, &why);
            if let Some((time, held)) = held {
                let runtime = shared.runtime.clone();
                shared.runtime.spawn_detached("held connection", async move {
                    runtime.sleep(time).await;
                    drop((incoming, held));
                });
            }
            None
        }
    }
}

/// Serves a connection until it closes, across migrations between cores.
fn serve(server: &Server, handoff: ConnectionHandoff, admission: Admission) {
    let server = server.clone();
    let runtime = server.shared().runtime.clone();
    runtime.spawn_on(handoff.slot.core(), "connection", move |runtime| async move {
        let peer = handoff.peer.address;
        let metrics = &server.shared().metrics;
        let metrics = &metrics.listeners[metrics.listener(&handoff.peer.listener)];
        let ended = match serve_here(&runtime, &server, handoff, &admission).await {
            Ok(next) => {
                metrics.moved.add_shared(1);
                return serve(&server, next, admission);
            }
            Err(ended) => ended,
        };
        metrics.closed.add_shared(1);
        metrics.broken.add_shared(u64::from(matches!(ended, Ended::Refused(_))));
        match ended {
            Ended::Refused(why) => admission.refused(runtime.now(), peer, &why),
            other => tracing::debug!(%peer, ended = ?other, "connection closed"),
        }
    });
}

/// Serves a connection on this core. If it migrates, returns its state for the next core.
async fn serve_here(
    runtime: &Runtime,
    server: &Server,
    handoff: ConnectionHandoff,
    admission: &Admission,
) -> Result<ConnectionHandoff, Ended> {
    let counted = &admission.connection;
    let active = Arc::clone(&counted.active);
    let mut connection = Connection::new(server.clone(), active, handoff).map_err(Ended::Socket)?;
    let idle = idle(runtime, server.shared().limits.idle_ms, &counted.active);
    let ended = match select3(connection.run(), idle, counted.displaced()).await {
        Either3::First(Ended::Moving) => return connection.hand_off().map_err(Ended::Socket),
        Either3::First(ended) => ended,
        Either3::Second(()) => Ended::Idle,
        Either3::Third(()) => Ended::Displaced,
    };
    connection.end();
    Err(ended)
}

/// Resolves when the connection has been idle for `idle_ms`.
async fn idle(runtime: &Runtime, idle_ms: i64, active: &AtomicU64) {
    let Some(idle_ms) = u64::try_from(idle_ms).ok().filter(|ms| *ms > 0) else {
        return std::future::pending().await;
    };
    loop {
        let quiet = runtime.now().as_millis().saturating_sub(active.load(Ordering::Relaxed));
        if quiet >= idle_ms {
            return;
        }
        runtime.sleep(Duration::from_millis(idle_ms - quiet)).await;
    }
}
