//! Applies metadata changes to this node's replicas.
//!
//! ```text
//! remove.rs     topics that were deleted, and replicas that were reassigned
//! open.rs       logs of replicas that are new here
//! lost.rs       which replicas have lost records since the previous process
//! rollback.rs   which log directories were restored from an old copy
//! roles.rs      leader and follower roles
//! configure.rs  settings
//! ```
//!
//! A replica that was never written to is an empty directory. A removed replica's directory is
//! renamed immediately, and deleted after `file.delete.delay.ms`.

mod configure;
mod lost;
mod open;
mod remove;
mod roles;
mod rollback;

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_base::{NodeId, Uuid};
use headwater_metadata::{Loaded, LocalChanges, directory};

use crate::Storage;
pub use lost::LogEvidence;
pub(crate) use lost::Losses;

pub struct Replicas {
    storage: Arc<Storage>,
    /// Whether the last applied metadata image contained this process's broker registration.
    was_registered: bool,
}

impl Replicas {
    /// Creates the replica manager, before the node's metadata is loaded.
    #[must_use]
    pub fn new(storage: Arc<Storage>) -> Self {
        Self { storage, was_registered: false }
    }

    /// Applies a metadata change. `configured` means that the node's own configuration, from which
    /// topics inherit, has changed too.
    pub async fn changed(&mut self, loaded: &Loaded, configured: bool) {
        let Loaded { base, image, changes } = loaded;
        self.storage.detect_rollbacks(image);
        let local = changes.local(self.node_id(), base, image);
        self.remove(image, &local.removed).await;

        let LocalChanges { removed, leaders, followers, .. } = &local;
        let touched =
            removed.iter().chain(leaders).chain(followers).map(|changed| changed.topic_id);
        let mut touched: BTreeSet<Uuid> = touched.collect();

        let is_registered = self.is_registered(image);
        if !std::mem::replace(&mut self.was_registered, is_registered) && is_registered {
            // Retry the logs that could not be opened: once the broker is registered, a damaged log
            // may be replaced.
            let (topics, _) = self.storage.partitions.topics();
            touched
                .extend(topics.iter().filter(|topic| topic.unopened() > 0).map(|topic| topic.id));

            // Also reprocess topics whose local replica is assigned to `LOST`: the previous process
            // may have exited after reporting the loss, but before reporting the replica's new
            // directory.
            let has_lost_replica = |id: &Uuid| {
                let mut partitions =
                    image.topics.by_id(*id).into_iter().flat_map(|topic| topic.partitions());
                partitions
                    .any(|(_, state)| state.directory(self.node_id()) == Some(directory::LOST))
            };
            touched.extend(topics.iter().map(|topic| topic.id).filter(has_lost_replica));
        }

        if self.enables_key_versions(image, changes) {
            // A broker that has lagged must not lead for a moment without checking versions.
            self.configure_topics(image, changes, false).await;
        }

        let opened = self.open_new(image, &touched).await;
        for topic in touched {
            if let Some(topic) = image.topics.by_id(topic) {
                self.follow(topic, &opened, is_registered);
            }
        }
        opened.values().for_each(|partition| partition.report_damage(&partition.damage()));
        if !opened.is_empty() {
            self.storage.replicas_opened.notify_one();
        }

        self.configure_topics(image, changes, configured).await;

        let Storage { marks, partitions, .. } = &*self.storage;
        let may_have_left = configured || !changes.configs.is_empty() || !removed.is_empty();
        if marks.in_memory_mode()
            && may_have_left
            && partitions.all().iter().all(|it| it.settings().acks_on_disk())
        {
            marks.leave_memory_mode();
        }
    }

    fn node_id(&self) -> NodeId {
        self.storage.config().node_id
    }
}
