//! Connection counts and limits (`kafka.network.ConnectionQuotas`, KIP-402, KIP-612).
//!
//! | limit | what happens to a connection over the limit |
//! |---|---|
//! | `max.connections`, also per listener | it is accepted and waits, and the listener accepts no others meanwhile |
//! | `max.connection.creation.rate`, also per listener | likewise, until the rate is within the limit, at most a second at a time |
//! | `max.connections.per.ip` and its overrides | it is closed |
//! | the quota `connection_creation_rate` of its address | it is not read until the rate is within the quota, and then closed |
//!
//! If there are several listeners, the inter-broker listener is exempt from the node-wide limits.
//! Its connections are always admitted; if that exceeds the limit, the longest-idle connection of
//! another listener is closed. Limits are read on each use, so a change applies to the next
//! connection.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use headwater_base::config::node::NodeConfig;
use headwater_quota::{Rate, Windows};
use headwater_runtime::Tick;
use headwater_runtime::sync::Notify;

use crate::machine::refused_peers::RefusedPeers;
use crate::shared_server::SharedServer;
use headwater_runtime::LineLimit;

/// How often a blocked listener checks whether the limits have changed.
const LOOK_EVERY: Duration = Duration::from_millis(500);

/// The shared state through which another task can close a connection.
#[derive(Debug)]
pub struct OpenConnection {
    /// The time of the last read or write, in milliseconds of the runtime's clock.
    pub active: Arc<AtomicU64>,
    closing: Notify,
}

impl OpenConnection {
    /// Resolves when the connection must close to make room for an inter-broker connection.
    pub async fn displaced(&self) {
        self.closing.notified().await;
    }
}

#[derive(Debug, Default)]
struct Counts {
    per_address: BTreeMap<IpAddr, usize>,
    per_listener: BTreeMap<Arc<str>, usize>,
    /// The connections that may be closed to make room when `max.connections` is exceeded, in
    /// arrival order: those of all listeners except the inter-broker listener.
    displaceable: BTreeMap<u64, Arc<OpenConnection>>,
    next: u64,
    rate: Rate,
    listener_rates: BTreeMap<Arc<str>, Rate>,
    /// The connection rates of addresses that have a quota.
    address_rates: BTreeMap<IpAddr, Rate>,
    /// The number of throttled connections that are waiting to be closed.
    held: usize,
}

/// The number of tracked client IP addresses at which idle ones start to be evicted.
const SWEEP_FROM: usize = 10_000;
/// The most throttled connections that are held open at once; further ones are closed immediately.
const MAX_HELD: usize = 1_000;

/// The rejection of a new connection.
#[derive(Debug)]
pub struct NotAdmitted {
    /// Why the connection was rejected, as text for the broker's log.
    pub why: String,
    /// How long to hold the connection before closing it, so that the peer does not reconnect
    /// immediately.
    pub held: Option<(Duration, HeldConnection)>,
}

/// Counts a throttled connection toward [`MAX_HELD`] until dropped.
#[derive(Debug)]
pub struct HeldConnection(Arc<ConnectionQuotas>);

impl Drop for HeldConnection {
    fn drop(&mut self) {
        self.0.counts().held -= 1;
    }
}

#[derive(Debug)]
pub struct ConnectionQuotas {
    total: AtomicUsize,
    counts: Mutex<Counts>,
    left: Notify,
    /// Limits the log lines about rejected or delayed peers.
    lines: LineLimit,
    /// A separate rate limit for the first rejection logged for each address, so that one address
    /// that is rejected for many reasons cannot hide the others.
    first_lines: LineLimit,
    refused: Mutex<RefusedPeers>,
}

impl ConnectionQuotas {
    #[must_use]
    pub fn new() -> Arc<Self> {
        Arc::new(Self {
            total: AtomicUsize::new(0),
            counts: Mutex::default(),
            left: Notify::new(),
            lines: LineLimit::new(),
            first_lines: LineLimit::new(),
            refused: Mutex::default(),
        })
    }

    /// How many connections there are.
    #[must_use]
    pub fn total(&self) -> usize {
        self.total.load(Ordering::Relaxed)
    }

    fn counts(&self) -> MutexGuard<'_, Counts> {
        self.counts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits until a listener may admit another connection, and counts it toward the creation
    /// rates.
    pub async fn wait_for_slot(&self, server: &SharedServer, listener: &Arc<str>) {
        let runtime = &server.runtime;
        let begun = runtime.now();
        let config = server.config.current();
        let windows = server.client_quotas.windows();
        let until = begun + self.counts().throttle(&config, windows, listener, begun.as_millis());

        let mut told = false;
        loop {
            let left = self.left.notified();
            let now = runtime.now();
            let has_slot = self.has_slot(&server.config.current(), listener);
            if now >= until && has_slot {
                return;
            }

            if !std::mem::replace(&mut told, true) {
                let why = if has_slot { "max.connection.creation.rate" } else { "max.connections" };
                if let Some(unlogged) = self.lines.admit(now) {
                    tracing::warn!(
                        listener = &**listener,
                        limit = why,
                        unlogged,
                        "new connections wait"
                    );
                }
            }

            let wait = if now < until { until.since(now).min(LOOK_EVERY) } else { LOOK_EVERY };
            // Check the connection limits again when a connection closes or the wait times out.
            let _ = runtime.timeout(wait, left).await;
        }
    }

    fn has_slot(&self, config: &NodeConfig, listener: &Arc<str>) -> bool {
        let of_listener = self.counts().per_listener.get(listener).copied().unwrap_or(0);
        let most = config.listener_limits(listener).max_connections;
        of_listener < most
            && (is_protected(config, listener) || self.total() < config.network.max_connections)
    }

    /// Admits a connection, unless its address is over a limit.
    pub fn admit(
        self: &Arc<Self>,
        server: &SharedServer,
        listener: &Arc<str>,
        address: IpAddr,
    ) -> Result<Admission, NotAdmitted> {
        let config = server.config.current();
        if let Some(limit) = server.client_quotas.connection_rate(address) {
            self.check_rate(server, listener, address, limit)?;
        }

        let protected = is_protected(&config, listener);
        let active = Arc::new(AtomicU64::new(server.runtime.now().as_millis()));
        let connection = Arc::new(OpenConnection { active, closing: Notify::new() });

        let mut counts = self.counts();
        let most = server.limits.connections_from(address, &config);
        let of_address = counts.per_address.entry(address).or_default();
        if *of_address >= most {
            let why = format!("max.connections.per.ip ({most}) is reached");
            return Err(NotAdmitted { why, held: None });
        }

        *of_address += 1;
        *counts.per_listener.entry(Arc::clone(listener)).or_default() += 1;
        let total = self.total.fetch_add(1, Ordering::Relaxed) + 1;
        counts.next += 1;
        let number = counts.next;

        if protected {
            if total > config.network.max_connections {
                counts.make_room();
            }
        } else {
            counts.displaceable.insert(number, Arc::clone(&connection));
        }
        drop(counts);

        let listener = Arc::clone(listener);
        Ok(Admission { quotas: Arc::clone(self), connection, number, listener, address })
    }

    /// Checks a new connection against the connection rate quota of its IP address. A rejected
    /// connection counts toward neither that rate nor the listener's.
    fn check_rate(
        self: &Arc<Self>,
        server: &SharedServer,
        listener: &Arc<str>,
        address: IpAddr,
        limit: f64,
    ) -> Result<(), NotAdmitted> {
        let windows = server.client_quotas.windows();
        let now_ms = server.runtime.now().as_millis();
        let mut counts = self.counts();
        if counts.address_rates.len() >= SWEEP_FROM {
            counts.address_rates.retain(|_, rate| !rate.is_idle(windows, now_ms));
        }
        let rate = counts.address_rates.entry(address.to_canonical()).or_default();
        let Err(wait) = rate.take(windows, 1.0, limit, now_ms) else { return Ok(()) };
        counts.take_back(&server.config.current(), windows, listener, now_ms);
        let has_room = counts.held < MAX_HELD;
        counts.held += usize::from(has_room);
        drop(counts);
        let held = has_room.then(|| (wait.min(windows.length), HeldConnection(Arc::clone(self))));
        Err(NotAdmitted {
            why: format!("the quota connection_creation_rate ({limit}) is reached"),
            held,
        })
    }

    /// Logs a rejected connection or, if logging is rate-limited, counts it for the next log line.
    pub fn refused(&self, now: Tick, peer: SocketAddr, listener: &str, why: &str) {
        let admit = |is_first| if is_first { &self.first_lines } else { &self.lines }.admit(now);
        let cause = format!("{listener} {why}");
        let mut refused = self.refused.lock().unwrap_or_else(PoisonError::into_inner);
        let line = refused.note(now.as_millis(), peer.ip(), &cause, admit);
        drop(refused);
        if let Some((count, unlogged)) = line {
            tracing::warn!(%peer, listener, why, count, unlogged, "connection refused");
        }
    }
}

/// Whether a listener is exempt from the node-wide limits.
fn is_protected(config: &NodeConfig, listener: &str) -> bool {
    let brokers =
        config.listeners.bound.iter().filter(|it| !config.listeners.is_controller(&it.name));
    config.listeners.is_controller(listener)
        || (config.listeners.inter_broker == *listener && brokers.count() > 1)
}

/// Whether a configured maximum is a real limit; `i32::MAX` means unlimited.
fn is_limit(most: usize) -> bool {
    most < i32::MAX as usize
}

/// Counts a connection and returns the delay that keeps the rate within `most` per second.
fn record(rate: &mut Rate, windows: Windows, most: usize, now_ms: u64) -> Duration {
    if !is_limit(most) {
        return Duration::ZERO;
    }
    rate.record(windows, 1.0, now_ms);
    rate.excess(windows, most as f64, now_ms).min(windows.length)
}

impl Counts {
    /// Counts a connection and returns the delay required by the node's and the listener's creation
    /// rates.
    fn throttle(
        &mut self,
        config: &NodeConfig,
        windows: Windows,
        listener: &Arc<str>,
        now_ms: u64,
    ) -> Duration {
        let mut wait = Duration::ZERO;
        if !is_protected(config, listener) {
            wait = record(
                &mut self.rate,
                windows,
                config.network.max_connection_creation_rate,
                now_ms,
            );
        }
        let most = config.listener_limits(listener).max_connection_creation_rate;
        let rate = self.listener_rates.entry(Arc::clone(listener)).or_default();
        wait.max(record(rate, windows, most, now_ms))
    }

    /// Subtracts a rejected connection from the broker-wide and per-listener connection creation
    /// rates.
    fn take_back(
        &mut self,
        config: &NodeConfig,
        windows: Windows,
        listener: &Arc<str>,
        now_ms: u64,
    ) {
        if !is_protected(config, listener) && is_limit(config.network.max_connection_creation_rate)
        {
            self.rate.record(windows, -1.0, now_ms);
        }
        let most = config.listener_limits(listener).max_connection_creation_rate;
        if let Some(rate) = self.listener_rates.get_mut(listener).filter(|_| is_limit(most)) {
            rate.record(windows, -1.0, now_ms);
        }
    }

    /// Closes the longest-idle connection.
    fn make_room(&mut self) {
        let quietest = self
            .displaceable
            .iter()
            .min_by_key(|(_, connection)| connection.active.load(Ordering::Relaxed));
        if let Some(number) = quietest.map(|(number, _)| *number)
            && let Some(connection) = self.displaceable.remove(&number)
        {
            connection.closing.notify_one();
        }
    }
}

/// Counts a connection toward the connection limits until dropped.
#[derive(Debug)]
pub struct Admission {
    quotas: Arc<ConnectionQuotas>,
    /// The connection's state that other tasks can access.
    pub connection: Arc<OpenConnection>,
    number: u64,
    listener: Arc<str>,
    address: IpAddr,
}

impl Admission {
    /// Logs that a connection was rejected for the reason `why` after it had passed the connection
    /// quotas.
    pub fn refused(&self, now: Tick, peer: SocketAddr, why: &str) {
        self.quotas.refused(now, peer, &self.listener, why);
    }
}

impl Drop for Admission {
    fn drop(&mut self) {
        let quotas = &self.quotas;
        {
            let mut counts = quotas.counts();
            counts.displaceable.remove(&self.number);
            if let Some(count) = counts.per_listener.get_mut(&self.listener) {
                *count -= 1;
            }
            if let Some(count) = counts.per_address.get_mut(&self.address) {
                *count -= 1;
                if *count == 0 {
                    counts.per_address.remove(&self.address);
                }
            }
        }
        quotas.total.fetch_sub(1, Ordering::Relaxed);
        quotas.left.notify_waiters();
    }
}
