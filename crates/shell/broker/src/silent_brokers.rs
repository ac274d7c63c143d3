//! The active controller fences a broker that has sent no heartbeat for its
//! `headwater.failover.timeout.ms`.
//!
//! A broker requests this in its registration, and sends heartbeats often enough. Other brokers
//! keep their sessions. A short timeout is safe only if it measures the broker and not the
//! controller, so these do not count as silence:
//!
//! - the time for which the controller was not scheduled: silence is counted in checks, not read
//!   from a clock;
//! - the time for which a heartbeat waits for its response, for example for a sync of the metadata
//!   log;
//! - the time before a late broker responds to a probe: on a slow disk, it may take seconds to
//!   learn of a new controller;
//! - the time in which most brokers are silent: the controller's own network is then the likely
//!   cause.
//!
//! When a broker is fenced for missed heartbeats, unclean leader elections still wait for
//! `broker.session.timeout.ms`, as they do when its process exit is detected.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::config::host_port::HostPort;
use headwater_base::config::node::NodeConfig;
use headwater_controller::FenceDeadBroker;
use headwater_link::{Backoff, Link, LinkConfig};
use headwater_metadata::{BrokerRegistration, Image};
use headwater_protocol::messages::broker_registration_request::Feature;

use crate::shared_server::SharedServer;

/// The name of a pseudo-feature with which a broker announces its failover timeout when it
/// registers: the maximum level is the timeout in milliseconds. Any controller accepts and stores
/// an unknown feature whose range includes level 0.
const FEATURE: &str = "headwater.failover.timeout.ms";
const CHECK_INTERVAL: Duration = Duration::from_millis(125);
const HEARTBEATS_PER_TIMEOUT: u32 = 4;
const MAX_PROBE_RESPONSE_BYTES: usize = 64 << 10;

/// The feature entry that announces a broker's failover timeout in its registration.
pub(crate) fn feature(config: &NodeConfig) -> Option<Feature> {
    let timeout_ms = config.failover_timeout_ms()?;
    Some(Feature {
        name: FEATURE.to_owned(),
        min_supported_version: 0,
        max_supported_version: timeout_ms,
    })
}

/// Returns the maximum heartbeat interval, which is a fraction of the broker's failover timeout;
/// `None` if it has no such timeout. The failover timeout is the time after which an unresponsive
/// broker is fenced.
pub(crate) fn heartbeat_interval(config: &NodeConfig) -> Option<Duration> {
    config.failover_timeout_ms().map(|timeout_ms| milliseconds(timeout_ms) / HEARTBEATS_PER_TIMEOUT)
}

fn milliseconds(level: i16) -> Duration {
    Duration::from_millis(level.unsigned_abs().into())
}

/// Fences brokers that exceed their failover timeout, for as long as the node runs. Does nothing if
/// `broker.session.timeout.ms` is set explicitly.
pub(crate) async fn run(server: Arc<SharedServer>) {
    if server.config.file().is_set("broker.session.timeout.ms") {
        return;
    }

    let mut images = server.quorum.images();
    let mut statuses = server.quorum.statuses();
    let has_work = |image: &Arc<Image>| watched(&server, image).next().is_some();
    let mut former_leader = None;

    while images.wait_for(has_work).await.is_ok() {
        if let Some(leader) = statuses.get().leader_id.filter(|leader| *leader != server.node_id) {
            former_leader = Some(leader);
            if statuses.wait_for(|status| status.leader_id != Some(leader)).await.is_err() {
                return;
            }
            server.heartbeat_ages.reset();
            continue;
        }

        server.runtime.sleep(CHECK_INTERVAL).await;
        let image = server.image();
        if statuses.get().is_active {
            former_leader = None;
            check(&server, &image).await;
        } else if let Some((broker, timeout)) =
            watched(&server, &image).find(|(it, _)| Some(it.id) == former_leader)
        {
            // While a new quorum leader is being elected, which can take several rounds, count that
            // time toward the failover timeout of the broker on the former leader's node.
            advance(&server, broker, timeout);
        } else {
            server.heartbeat_ages.reset();
        }
    }
}

/// Adds one check interval to the time since the broker's last heartbeat, and returns the total.
/// Probes the broker each time another half of `timeout` has elapsed.
fn advance(server: &Arc<SharedServer>, broker: &BrokerRegistration, timeout: Duration) -> Duration {
    let silence = server.heartbeat_ages.advance(broker.id, CHECK_INTERVAL);
    let halves = |time: Duration| (2 * time.as_millis()).checked_div(timeout.as_millis());
    if halves(silence) > halves(silence.saturating_sub(CHECK_INTERVAL)) {
        server
            .runtime
            .spawn_detached("probe a broker", probe(Arc::clone(server), broker.clone(), timeout));
    }
    silence
}

/// Returns the unfenced brokers on other nodes that registered a failover timeout, each with that
/// timeout.
fn watched<'a>(
    server: &'a SharedServer,
    image: &'a Image,
) -> impl Iterator<Item = (&'a BrokerRegistration, Duration)> {
    let others =
        image.cluster.brokers().filter(|broker| !broker.fenced && broker.id != server.node_id);
    others.filter_map(|broker| Some((&**broker, milliseconds(broker.features.get(FEATURE)?.max))))
}

async fn check(server: &Arc<SharedServer>, image: &Image) {
    let mut late = 0;
    let mut expired = Vec::new();
    for (broker, timeout) in watched(server, image) {
        let silence = advance(server, broker, timeout);
        late += usize::from(silence > timeout / 2);
        if silence > timeout {
            expired.push(FenceDeadBroker { broker: broker.id, epoch: broker.epoch });
        }
    }
    if 2 * late > image.cluster.brokers().filter(|broker| !broker.fenced).count() {
        return server.heartbeat_ages.reset();
    }
    for fence in expired {
        if matches!(server.quorum.submit(fence).await, Ok(true)) {
            tracing::info!(
                broker = %fence.broker,
                epoch = fence.epoch,
                "fenced a broker whose failover timeout has expired"
            );
        }
    }
}

/// Sends ApiVersions to a broker's inter-broker listener. A response resets the broker's failover
/// timeout.
async fn probe(server: Arc<SharedServer>, broker: BrokerRegistration, timeout: Duration) {
    let Some(endpoint) = broker.listeners.get(&server.config.file().listeners.inter_broker) else {
        return;
    };
    let timeout_ms = timeout.as_millis() as u64;
    let config = Rc::new(LinkConfig {
        client_id: format!("{}-probe", server.node_id),
        asks_versions: true,
        max_in_flight: 1,
        request_timeout_ms: timeout_ms,
        setup_timeout: Backoff::new(timeout_ms, timeout_ms),
        max_idle_ms: None,
        max_response_bytes: MAX_PROBE_RESPONSE_BYTES,
        security: server.links.brokers.security(),
    });
    let link = Link::open_quietly(
        &server.runtime,
        &config,
        HostPort { host: endpoint.host.clone(), port: endpoint.port },
    );
    if matches!(server.runtime.timeout(timeout, link.ready()).await, Ok(Ok(_))) {
        drop(server.heartbeat_ages.heartbeat(broker.id));
    }
}
