//! Finds the current partition leaders although one broker may have stale metadata.
//!
//! A broker that is cut off from its cluster keeps naming itself as a leader, and returns old end
//! offsets without an error. The metadata cache keeps the highest leader epoch, so the answers of
//! any two brokers correct it.

use std::cell::RefCell;
use std::time::Duration;

use headwater_base::TopicPartition;
use headwater_macros::boxed;
use headwater_protocol::messages::metadata_response::MetadataResponse;
use headwater_runtime::Tick;
use headwater_runtime::sync::{Notify, select2};

use super::cluster::{Cluster, NodeKey, Topics};
use super::together::together;

/// The number of brokers whose metadata is compared. One more is asked, because one may be down.
const ANSWERS: usize = 2;
/// How long to wait for those answers. A cluster may have only one broker that responds.
const WAIT: Duration = Duration::from_secs(1);

impl Cluster {
    /// Updates the cached leaders of `topics` from two of the known brokers, if two respond.
    /// Returns their responses.
    #[boxed]
    pub(crate) async fn confirm_leaders(
        &self,
        topics: &Topics,
        deadline: Tick,
    ) -> Vec<MetadataResponse> {
        let mut brokers: Vec<NodeKey> = self.candidates();
        brokers.retain(|node| *node >= 0);
        brokers.truncate(ANSWERS + 1);
        if brokers.len() < ANSWERS {
            return Vec::new();
        }

        let answers = RefCell::new(Vec::new());
        let enough = Notify::new();
        let asked = together(brokers.into_iter().map(async |node| {
            // Skip a broker during its reconnect back-off.
            let Ok(Ok(link)) = self.link(node) else { return };
            let answer = self.refresh_at(&link, topics, false, deadline).await;
            answers.borrow_mut().extend(answer);
            if answers.borrow().len() == ANSWERS {
                enough.notify_one();
            }
        }));

        // Ignore a timeout: the cache then has the newest leaders that this client can learn of.
        let _ = self.runtime().timeout(WAIT, select2(asked, enough.notified())).await;
        answers.take()
    }

    /// The partition's leader epoch in the metadata cache; −1 if it is unknown.
    pub(crate) fn known_leader_epoch(&self, key: &TopicPartition) -> i32 {
        let metadata = self.inner.metadata.borrow();
        let partition = metadata.topic(&key.topic).and_then(|it| it.partition(key.partition.0));
        partition.map_or(-1, |it| it.leader_epoch)
    }
}
