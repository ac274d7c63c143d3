//! Applies metadata changes to the node's dynamic configuration and its local replicas.

use std::sync::Arc;

use headwater_metadata::Loaded;
use headwater_runtime::LocalBoxFuture;
use headwater_storage::Storage;
use headwater_storage::replicas::Replicas;

use crate::live_config::LiveConfig;
use crate::quorum::Subscriber;

pub struct StorageFollower {
    config: Arc<LiveConfig>,
    replicas: Replicas,
}

impl StorageFollower {
    #[must_use]
    pub fn new(config: Arc<LiveConfig>, storage: Arc<Storage>) -> Self {
        Self { config, replicas: Replicas::new(storage) }
    }
}

impl Subscriber for StorageFollower {
    fn publish<'a>(&'a mut self, loaded: &'a Loaded) -> LocalBoxFuture<'a, ()> {
        Box::pin(async move {
            // Apply the configuration first, so that new logs and topic settings use it.
            let configured =
                self.config.follow(self.config.file().node_id, &loaded.image, &loaded.changes);
            self.replicas.changed(loaded, configured).await;
        })
    }
}
