//! The node's effective configuration: its file, overlaid with the dynamic settings in the metadata
//! log.
//!
//! Code that uses a dynamic setting must call [`LiveConfig::current`] on each use, or watch
//! [`LiveConfig::subscribe`]. Only metadata updates change the configuration
//! ([`StorageFollower`](crate::storage_follower)), and this node applies a change before responding
//! to the request that made it.

mod groups;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use arc_swap::ArcSwap;
use headwater_base::NodeId;
use headwater_base::config::Value;
use headwater_base::config::node::{self, NodeConfig};
use headwater_metadata::{Changes, ConfigResource, Configs, Image};
use headwater_runtime::sync::watch;

pub use groups::GroupSettings;

pub struct LiveConfig {
    file: NodeConfig,
    current: Arc<ArcSwap<NodeConfig>>,
    groups: ArcSwap<GroupSettings>,
    changed: watch::Sender<Arc<NodeConfig>>,
}

impl LiveConfig {
    /// Creates the configuration from the file alone, before the dynamic settings are loaded from
    /// the metadata.
    #[must_use]
    pub fn new(file: NodeConfig) -> Arc<Self> {
        let current = Arc::new(file.clone());
        let (changed, _) = watch::channel(Arc::clone(&current));
        let groups = ArcSwap::from_pointee(GroupSettings::of(&file));
        Arc::new(Self { file, current: Arc::new(ArcSwap::new(current)), groups, changed })
    }

    /// The static configuration, without dynamic settings.
    #[must_use]
    pub fn file(&self) -> &NodeConfig {
        &self.file
    }

    /// The effective configuration. Lock-free.
    #[must_use]
    pub fn current(&self) -> Arc<NodeConfig> {
        self.current.load_full()
    }

    /// A live handle to the effective configuration, for code that does not depend on the metadata.
    #[must_use]
    pub fn shared(&self) -> Arc<ArcSwap<NodeConfig>> {
        Arc::clone(&self.current)
    }

    /// The effective group settings. Lock-free and already parsed.
    #[must_use]
    pub fn groups(&self) -> Arc<GroupSettings> {
        self.groups.load_full()
    }

    /// Subscribes to configuration changes; rapid changes may be coalesced. The current value
    /// counts as seen, so subscribe first and then read [`LiveConfig::current`].
    #[must_use]
    pub fn subscribe(&self) -> watch::Receiver<Arc<NodeConfig>> {
        self.changed.subscribe()
    }

    /// Applies metadata changes: per-broker settings override cluster-wide ones, which override the
    /// file. Returns whether the effective configuration changed.
    pub(crate) fn follow(&self, node: NodeId, image: &Image, changes: &Changes) -> bool {
        let all = ConfigResource::cluster();
        let own = ConfigResource::broker(node);
        if !changes.configs.contains(&all) && !changes.configs.contains(&own) {
            return false;
        }

        let empty = Configs::new();
        let of = |resource| image.configs.of(resource).map_or(&empty, |configs| configs);
        let next = self.file.with_dynamic(of(&all), of(&own));
        for ignored in next.ignored_settings() {
            tracing::warn!(
                key = ignored.name,
                why = %ignored.error,
                suspends_deletion_by = ignored.suspends,
                "ignoring invalid dynamic configuration"
            );
        }
        if next == *self.current() {
            return false;
        }

        for row in node::definitions() {
            let before = self.current().value(row.name);
            let after = next.value(row.name);
            if before != after {
                let shown = |value: Value| {
                    if row.is_sensitive() { "(hidden)".to_owned() } else { value.to_string() }
                };
                tracing::info!(
                    key = row.name,
                    before = shown(before),
                    after = shown(after),
                    "configuration changed"
                );
            }
        }

        self.groups.store(Arc::new(GroupSettings::of(&next)));
        let next = Arc::new(next);
        self.current.store(Arc::clone(&next));
        self.changed.send(next);
        true
    }
}
