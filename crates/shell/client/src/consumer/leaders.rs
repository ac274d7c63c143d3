//! Moves a consumer away from a deposed leader, before it reads up to an end offset.

use headwater_macros::boxed;
use headwater_protocol::messages::metadata_response::MetadataResponse;

use super::Consumer;
use crate::admin::Admin;
use crate::error::Result;
use crate::net::cluster::Topics;

impl Consumer {
    /// Looks up the leaders of `topics` at two brokers, for `admin` and for this consumer. Call it
    /// before [`Admin::list_offsets`] if the consumer must read every acknowledged record: a leader
    /// that is cut off from its cluster has old end offsets, and returns them without an error.
    ///
    /// # Errors
    /// No broker returns metadata.
    #[boxed]
    pub async fn confirm_leaders(&self, admin: &Admin, topics: Vec<String>) -> Result<()> {
        let cluster = &admin.cluster;
        let deadline = cluster.after_ms(cluster.config().api_timeout_ms);
        let topics = Topics::Named(topics);

        // The first response names the brokers, which may have changed since the last one.
        let refresh = async || cluster.refresh(&topics, false, deadline).await;
        cluster.attempts("metadata", deadline, refresh).await?;
        self.learn_leaders(&cluster.confirm_leaders(&topics, deadline).await);
        Ok(())
    }

    /// Takes newer leaders from responses that another client has received. A leader that is cut
    /// off from its cluster returns empty fetches, so the consumer would not look for another.
    pub(crate) fn learn_leaders(&self, responses: &[MetadataResponse]) {
        let cluster = &self.core.cluster;
        for response in responses {
            cluster.inner.metadata.borrow_mut().apply(response, false, cluster.now().as_millis());
            self.core.wake.notify_one();
        }
    }
}
