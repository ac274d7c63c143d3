//! Enforces the quotas of users, client ids and IP addresses on this node (`ClientQuotaManager`,
//! `ClientQuotaMetadataManager`).
//!
//! ```text
//! metadata ─follow→ quotas, a new generation ─look-up, once for each connection→ ClientLimits ─every request→ ClientMeter
//! ```
//!
//! A connection looks up its limits again when the generation, user or client id changes. If the
//! cluster has no quotas, a request costs one atomic load. `headwater_quota` has the rules.

mod addresses;
mod meter;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use arc_swap::ArcSwap;
use headwater_base::config::node::NodeConfig;
use headwater_controller::missing::CLIENT_QUOTAS;
use headwater_metadata::Loaded;
use headwater_metadata::quotas::QuotasImage;
use headwater_quota::{Limit, QuotaKind, Windows, limit};
use headwater_runtime::{LocalBoxFuture, Runtime, Tick};

use crate::quorum::Subscriber;
use addresses::AddressRates;
pub use meter::{ClientMeter, QuotaUsage};

/// The number of per-client quota usage trackers at which idle ones start to be removed.
const SWEEP_FROM: usize = 1_000;

/// Identifies a quota's usage meter by quota type, user and client id. Either the user or the
/// client id may be empty.
type MeterKey = (QuotaKind, String, String);

pub struct ClientQuotas {
    runtime: Runtime,
    windows: Windows,
    /// Whether client quotas are enforced; false with `headwater.not.enforced=client.quotas`.
    is_enforced: bool,
    /// The version of the quota configuration: zero while no client has a quota, and different
    /// after each change.
    generation: AtomicU64,
    changes: AtomicU64,
    quotas: ArcSwap<QuotasImage>,
    addresses: Arc<ArcSwap<AddressRates>>,
    meters: Mutex<BTreeMap<MeterKey, Arc<ClientMeter>>>,
}

/// The produce, fetch and request quotas of one client, each of which is optional.
#[derive(Debug, Default)]
pub struct ClientLimits {
    /// The `producer_byte_rate` quota.
    pub produce: Option<Arc<ClientMeter>>,
    /// The `consumer_byte_rate` quota.
    pub fetch: Option<Arc<ClientMeter>>,
    /// The `request_percentage` quota.
    pub request: Option<Arc<ClientMeter>>,
}

/// A connection's cache of its client's limits.
#[derive(Clone, Debug, Default)]
pub struct LimitsCache(RefCell<Option<CachedLimits>>);

#[derive(Clone, Debug)]
struct CachedLimits {
    generation: u64,
    user: String,
    client_id: String,
    limits: Arc<ClientLimits>,
}

impl ClientQuotas {
    /// Creates the quota manager, initially without quotas.
    #[must_use]
    pub fn new(runtime: &Runtime, config: &NodeConfig) -> Arc<Self> {
        let (count, seconds) = config.quota_windows();
        Arc::new(Self {
            runtime: runtime.clone(),
            windows: Windows { count, length: Duration::from_secs(seconds.into()) },
            is_enforced: !config.not_enforced().iter().any(|name| name == CLIENT_QUOTAS),
            generation: AtomicU64::new(0),
            changes: AtomicU64::new(0),
            quotas: ArcSwap::default(),
            addresses: Arc::default(),
            meters: Mutex::default(),
        })
    }

    /// The windows over which rates are measured.
    #[must_use]
    pub fn windows(&self) -> Windows {
        self.windows
    }

    /// The connection rate quota of an address, if any.
    #[must_use]
    pub fn connection_rate(&self, address: std::net::IpAddr) -> Option<f64> {
        self.addresses.load().of(address)
    }

    /// The limits of a client; `None` if no client of the cluster has a quota.
    pub fn of(
        &self,
        known: &LimitsCache,
        user: &str,
        client_id: Option<&str>,
    ) -> Option<Arc<ClientLimits>> {
        let generation = self.generation.load(Ordering::Relaxed);
        if generation == 0 {
            return None;
        }
        // Kafka treats a null client id as empty.
        let client_id = client_id.unwrap_or_default();
        let mut known = known.0.borrow_mut();
        if let Some(it) = &*known
            && (it.generation, &*it.user, &*it.client_id) == (generation, user, client_id)
        {
            return Some(Arc::clone(&it.limits));
        }
        let limits = Arc::new(self.look_up(user, client_id));
        let user = user.to_owned();
        let client_id = client_id.to_owned();
        *known = Some(CachedLimits { generation, user, client_id, limits: Arc::clone(&limits) });
        Some(limits)
    }

    fn look_up(&self, user: &str, client_id: &str) -> ClientLimits {
        let quotas = self.quotas.load();
        let of = |kind| Some(self.meter(kind, limit(&quotas, kind, user, client_id)?));
        ClientLimits {
            produce: of(QuotaKind::Produce),
            fetch: of(QuotaKind::Fetch),
            request: of(QuotaKind::Request),
        }
    }

    fn meters(&self) -> MutexGuard<'_, BTreeMap<MeterKey, Arc<ClientMeter>>> {
        self.meters.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Gets or creates the usage meter that is shared by all connections with the same client
    /// quota.
    fn meter(&self, kind: QuotaKind, limit: Limit) -> Arc<ClientMeter> {
        let mut meters = self.meters();
        let now = self.runtime.now();
        if meters.len() >= SWEEP_FROM {
            meters.retain(|_, meter| Arc::strong_count(meter) > 1 || !meter.is_idle(now));
        }
        let make = || Arc::new(ClientMeter::new(kind, self.windows));
        let meter = meters.entry((kind, limit.user, limit.client_id)).or_insert_with(make);
        meter.set_limit(limit.value);
        Arc::clone(meter)
    }

    /// The recent usage of each client, for metrics.
    #[must_use]
    pub fn measured(&self, now: Tick) -> Vec<(QuotaKind, String, String, QuotaUsage)> {
        let mut meters = self.meters();
        meters.retain(|_, meter| Arc::strong_count(meter) > 1 || !meter.is_idle(now));
        let each = meters.iter();
        each.map(|((kind, user, client), meter)| {
            (*kind, user.clone(), client.clone(), meter.measured(now))
        })
        .collect()
    }

    fn change(&self, quotas: &QuotasImage) {
        let entities = quotas.iter().count();
        if !self.is_enforced {
            if entities > 0 {
                tracing::warn!(entities, "client quotas are stored but not enforced");
            }
            return;
        }
        tracing::info!(entities, "client quotas changed");
        let has_clients = quotas.iter().any(|(entity, _)| !entity.contains_key("ip"));
        self.quotas.store(Arc::new(quotas.clone()));
        addresses::change(&self.runtime, &self.addresses, quotas);
        let change = self.changes.fetch_add(1, Ordering::Relaxed) + 1;
        let next = if has_clients { change } else { 0 };
        self.generation.store(next, Ordering::Release);
    }
}

/// A metadata subscriber that applies changes of client quotas.
pub struct QuotaFollower(pub Arc<ClientQuotas>);

impl Subscriber for QuotaFollower {
    fn publish<'a>(&'a mut self, loaded: &'a Loaded) -> LocalBoxFuture<'a, ()> {
        if !loaded.changes.quotas.is_empty() {
            self.0.change(&loaded.image.quotas);
        }
        Box::pin(std::future::ready(()))
    }
}
