//! The metrics that clients push to this broker (KIP-714). The rules are in `headwater-telemetry`.

use std::sync::{Arc, Mutex, MutexGuard};

use headwater_base::config::node::{ClientMetricsConfig, NodeConfig};
use headwater_metadata::{Configs, Image, ResourceType};
use headwater_runtime::sync::lock;
use headwater_telemetry::{Assignment, Client, Registry, Subscription};

pub(crate) struct ClientMetrics {
    pub(crate) config: ClientMetricsConfig,
    subscriptions: Mutex<Subscriptions>,
    registry: Mutex<Registry>,
}

/// The parsed subscriptions, and the named settings that they were parsed from.
#[derive(Default)]
struct Subscriptions {
    settings: Vec<(Arc<str>, Arc<Configs>)>,
    parsed: Vec<Subscription>,
}

impl ClientMetrics {
    /// Returns `None` unless `headwater.client.metrics.enable` is set.
    pub(crate) fn new(node: &NodeConfig) -> Option<Self> {
        let config = node.client_metrics()?;
        let registry = Mutex::new(Registry::new(config.max_series));
        Some(Self { config, subscriptions: Mutex::default(), registry })
    }

    pub(crate) fn registry(&self) -> MutexGuard<'_, Registry> {
        lock(&self.registry)
    }

    /// What the subscriptions in `image` ask of a client.
    pub(crate) fn assignment(&self, image: &Image, client: &Client<'_>) -> Assignment {
        let resources = image.configs.of_type(ResourceType::CLIENT_METRICS);
        let settings: Vec<_> =
            resources.map(|(it, configs)| (Arc::clone(&it.name), Arc::clone(configs))).collect();

        let mut subscriptions = lock(&self.subscriptions);
        if subscriptions.settings != settings {
            let parsed =
                settings.iter().filter_map(|(name, configs)| parse(name, configs)).collect();
            *subscriptions = Subscriptions { settings, parsed };
        }
        Assignment::of(client, &subscriptions.parsed)
    }
}

fn parse(subscription: &str, configs: &Configs) -> Option<Subscription> {
    Subscription::parse(configs)
        .inspect_err(|error| {
            tracing::warn!(subscription, %error, "a client metrics subscription is ignored");
        })
        .ok()
}
