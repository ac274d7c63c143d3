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
        self.learn_leaders(&admin.cluster.look_up_leaders(&Topics::Named(topics)).await?);
        Ok(())
    }

    /// Takes newer leaders from responses that another client has received. A leader that is cut
    /// off from its cluster returns empty fetches, so the consumer would not look for another.
    pub(crate) fn learn_leaders(&self, responses: &[MetadataResponse]) {
        if !responses.is_empty() {
            self.core.cluster.apply_metadata(responses);
            self.core.wake.notify_one();
        }
    }
}
