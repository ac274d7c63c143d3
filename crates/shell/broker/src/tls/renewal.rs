//! Reloads TLS certificates while the node runs, when their files or a listener's configuration
//! change.
//!
//! New certificates apply to new connections. Unusable ones are logged, and the previous ones stay.
//! An inter-node listener is renewed together with this node's client settings for it, and only if
//! that does not isolate the node ([`peers`]).

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use headwater_base::config::node::{NodeConfig, NodeLink};
use headwater_runtime::Runtime;
use headwater_runtime::sync::select2;

use super::error::{Incompatible, RenewalError, TlsError, UpdateError};
use super::expiry::ExpiryWarnings;
use super::links::{LinkSecurity, Links};
use super::peers::{self, PeerTls};
use super::{Tls, files, of_listener};
use crate::live_config::LiveConfig;

/// The interval at which the TLS key store and trust store files are checked for changes.
pub(crate) const LOOK_EVERY: Duration = Duration::from_secs(10);

/// The TLS configuration of each listener, by name.
pub(crate) type ListenerCertificates = Vec<(Arc<str>, Arc<ArcSwap<Tls>>)>;

/// The active TLS configuration for one listener name: this node's listener, and its connections to
/// that listener on other nodes.
#[derive(Default)]
struct ActiveTls {
    listener: Option<Arc<ArcSwap<Tls>>>,
    link: Option<LinkSecurity>,
}

/// The settings for outgoing connections to other nodes on the listener `name`; `None` if nodes do
/// not connect to each other on it.
fn link_to<'a>(config: &'a NodeConfig, name: &str) -> Option<&'a NodeLink> {
    if config.listeners.controller_names.first().is_some_and(|first| first == name) {
        Some(&config.links.controllers)
    } else {
        (config.listeners.inter_broker == name).then_some(&config.links.brokers)
    }
}

/// Reloads the node's TLS configuration when its settings, key stores or trust stores change.
/// `has_peers` returns whether the cluster has other nodes.
pub(crate) async fn follow(
    runtime: Runtime,
    live: Arc<LiveConfig>,
    listeners: ListenerCertificates,
    links: Links,
    has_peers: impl Fn() -> bool,
) {
    let mut all: BTreeMap<String, ActiveTls> = BTreeMap::new();
    for (name, tls) in listeners {
        all.entry(name.to_string()).or_default().listener = Some(tls);
    }
    let names = &live.file().listeners;
    all.entry(names.inter_broker.clone()).or_default().link = Some(links.brokers);
    if let Some(name) = names.controller_names.first() {
        all.entry(name.clone()).or_default().link = Some(links.controllers);
    }

    let mut changes = live.subscribe();
    // Remember each rejection, so that it is logged once.
    let mut refused = BTreeMap::new();
    let mut warnings = ExpiryWarnings::default();

    loop {
        let config = live.current();
        for (connections, in_force) in &all {
            match in_force.renew(&runtime, &config, connections, has_peers()) {
                Ok(is_new) => {
                    if is_new {
                        tracing::info!(connections, "certificates renewed");
                    }
                    refused.remove(connections);
                }
                Err(error) => {
                    let why = error.to_string();
                    if refused.get(connections) != Some(&why) {
                        tracing::warn!(
                            %why, "new certificates cannot be used; keeping the previous ones"
                        );
                        refused.insert(connections.clone(), why);
                    }
                }
            }

            let of_listener =
                in_force.listener.as_ref().and_then(|tls| tls.load().validity.clone());
            let validity = of_listener
                .or_else(|| in_force.link.as_ref()?.terms()?.identity?.first_to_expire());
            if let Some(warning) =
                validity.and_then(|it| warnings.due(connections, &it, runtime.wall_clock_ms()))
            {
                tracing::warn!(listener = connections, "{warning}");
            }
        }

        select2(changes.changed(), runtime.sleep(LOOK_EVERY)).await;
    }
}

impl ActiveTls {
    /// Loads the key stores and trust stores that `config` specifies for a listener name.
    fn load(runtime: &Runtime, config: &NodeConfig, name: &str) -> Result<Self, TlsError> {
        Ok(Self {
            listener: of_listener(runtime, config, name)?
                .map(|tls| Arc::new(ArcSwap::from_pointee(tls))),
            link: link_to(config, name)
                .map(|wanted| LinkSecurity::new(runtime, wanted))
                .transpose()?,
        })
    }

    /// Checks that the reloaded TLS configuration `next` may replace the active one, including for
    /// connections to other nodes.
    fn check_next(
        &self,
        runtime: &Runtime,
        next: &Self,
        has_peers: bool,
    ) -> Result<(), Incompatible> {
        let (Some(before), Some(after)) = (&self.listener, &next.listener) else { return Ok(()) };
        let before = before.load_full();
        let after = after.load_full();
        before.check_next(&after)?;
        let terms = |of: &Self| of.link.as_ref()?.terms().filter(|_| has_peers);
        let (Some(link), Some(next_link)) = (terms(self), terms(next)) else { return Ok(()) };
        peers::check(
            runtime,
            &PeerTls { listener: &before, link },
            &PeerTls { listener: &after, link: next_link },
        )
    }

    /// Reloads changed certificates. Returns whether any were replaced.
    fn renew(
        &self,
        runtime: &Runtime,
        config: &NodeConfig,
        name: &str,
        has_peers: bool,
    ) -> Result<bool, RenewalError> {
        let listener = self.listener.as_ref().zip(config.encryption(name));
        let link = self.link.as_ref().zip(link_to(config, name));
        let is_outdated = listener
            .is_some_and(|(tls, wanted)| !tls.load().is_made_of(wanted, files(runtime, wanted)))
            || link.is_some_and(|(link, wanted)| link.is_outdated(runtime, wanted));
        if !is_outdated {
            return Ok(false);
        }
        let next = Self::load(runtime, config, name)?;
        self.check_next(runtime, &next, has_peers)
            .map_err(|cause| RenewalError::Incompatible { listener: name.to_owned(), cause })?;
        if let (Some(current), Some(next)) = (&self.listener, &next.listener) {
            current.store(next.load_full());
        }
        if let (Some(current), Some(next)) = (&self.link, &next.link) {
            current.replace(next);
        }
        Ok(true)
    }
}

/// Checks that the certificates of `next` can replace those of `current`.
///
/// # Errors
/// If the new stores are unusable or incompatible.
pub(crate) fn check(
    runtime: &Runtime,
    current: &NodeConfig,
    next: &NodeConfig,
) -> Result<(), UpdateError> {
    for listener in &next.listeners.bound {
        let name = &listener.name;
        let link = |config| link_to(config, name).map(|link| &link.encryption);
        if current.encryption(name) == next.encryption(name) && link(current) == link(next) {
            continue;
        }
        let next = ActiveTls::load(runtime, next, name).map_err(UpdateError::Load)?;
        // Skip the compatibility check against the current certificates if their files can no
        // longer be loaded.
        if let Ok(current) = ActiveTls::load(runtime, current, name) {
            current.check_next(runtime, &next, true).map_err(UpdateError::Incompatible)?;
        }
    }
    Ok(())
}
