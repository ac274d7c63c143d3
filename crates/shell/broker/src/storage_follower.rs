//! Applies metadata changes to the node's dynamic configuration and its local replicas.

use std::sync::Arc;

use headwater_base::NodeId;
use headwater_metadata::{LeaderRecoveryState, Loaded};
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
            log_unclean_elections(self.config.file().node_id, loaded);
        })
    }
}

/// Logs each partition whose leader this node has become by an unclean election.
fn log_unclean_elections(node: NodeId, Loaded { base, image, changes }: &Loaded) {
    for led in changes.local(node, base, image).leaders {
        let Some(topic) = image.topics.by_id(led.topic_id) else { continue };
        let Some(state) = topic.partition(led.index) else { continue };
        let before = base.topics.partition(led.topic_id, led.index);

        if state.leader_recovery_state == LeaderRecoveryState::Recovering
            && before.is_none_or(|before| before.leader_epoch != state.leader_epoch)
        {
            tracing::warn!(
                partition = %format_args!("{}-{}", topic.name, led.index),
                leader_epoch = state.leader_epoch.0,
                "this broker leads after an unclean election; acknowledged records may be lost"
            );
        }
    }
}
