//! Lets an incremental fetch skip the idle partitions of its session, so that it costs only what
//! has changed. A partition that changes while the fetch waits is added to it.

use std::sync::Arc;

use headwater_base::Offset;
use headwater_base::error_code::ErrorCode;
use headwater_storage::partition::{IdleFetch, ParkedFetch, PartitionRead, WatchLink};

use super::read::progress;
use super::{Fetch, check_read};
use crate::api::Request;
use crate::fetch_session::{Context, IdlePartition, PartitionRequest, Refreshed, Rights};

/// What the client's rights depend on. An idle partition was authorized with equal values, and is
/// authorized again when they differ.
pub(super) fn rights(request: &Request<'_>) -> Option<Rights> {
    let peer = request.peer;
    if peer.allows_everything() {
        return None;
    }

    let image = request.broker.image();
    Some(Rights {
        principal: peer.principal.clone(),
        groups: peer.authorizer.groups().clone(),
        host: Arc::clone(&peer.host),
        acls: image.acls.clone(),
        configs: image.configs.clone(),
    })
}

impl Fetch {
    pub(super) fn is_incremental(&self) -> bool {
        matches!(self.context, Context::Incremental { .. })
    }

    /// Whether a read has found so little that its partition is worth a watch. The partition
    /// decides under its lock whether it is idle.
    pub(super) fn may_be_idle(&self, read: &PartitionRead) -> bool {
        // The preferred read replica follows the followers' progress, which no watch reports.
        let may_redirect = self
            .nearby
            .as_ref()
            .is_some_and(|nearby| !nearby.is_empty() && !nearby.contains(&self.broker.node_id));
        read.error == ErrorCode::None && read.available == 0 && !read.unsynced && !may_redirect
    }

    /// Gives a partition the watch with which the session has made it idle.
    pub(super) fn watch(
        &self,
        wanted: &PartitionRequest,
        read: &PartitionRead,
        link: Arc<WatchLink>,
    ) {
        let partition = read.of.as_ref().expect("a read without an error has its partition");
        partition.watch(link, &self.idle_fetch(wanted, read.high_watermark, read.log_start_offset));
    }

    /// Adds the idle partitions that have changed to this fetch. The next change wakes `park`.
    /// Returns false if the fetch will hear of no more changes, and must not wait.
    pub(super) fn add_changed_partitions(&mut self, park: Option<&Arc<ParkedFetch>>) -> bool {
        if !self.is_incremental() {
            return true;
        }

        let refreshed = self.broker.fetch_sessions().refresh(self.context, self.wanted.len(), park);
        match refreshed {
            Refreshed::Superseded => return false,
            Refreshed::Active(wanted) => self.wanted = wanted,
            Refreshed::Unchanged => {}
        }
        self.assert_skips_nothing(None);
        true
    }

    /// In the simulation, checks that a full scan would find nothing in the partitions that this
    /// fetch skips. With the `request`, it also authorizes them.
    pub(super) fn assert_skips_nothing(&self, request: Option<&Request<'_>>) {
        if !self.broker.runtime.is_simulated() {
            return;
        }

        let skipped = self.broker.fetch_sessions().idle_partitions(self.context);
        for IdlePartition { wanted, high_watermark, log_start_offset, watch } in skipped {
            let fetch = self.idle_fetch(&wanted, Offset(high_watermark), Offset(log_start_offset));
            let allowed = match request {
                Some(request) => check_read(request, self.replica.is_some(), &wanted.key),
                None => Ok(()),
            };

            match allowed.and_then(|()| self.partition(&wanted)) {
                Ok(partition) if partition.is_idle_for(&fetch) => {}
                // An I/O thread has changed the partition during this check.
                Ok(_) if !watch.is_silent() => {}
                // The partitions of a failed directory are closed a moment later, and report that.
                // So do those of a deleted topic, which the metadata forgets first.
                Err(ErrorCode::KafkaStorageError | ErrorCode::UnknownTopicId) => {}
                found => panic!(
                    "a fetch skips {:?}, but a full scan finds news: {:?}, {fetch:?}",
                    wanted.key,
                    found.map(|partition| partition.extent())
                ),
            }
        }
    }

    fn idle_fetch(
        &self,
        wanted: &PartitionRequest,
        high_watermark: Offset,
        log_start_offset: Offset,
    ) -> IdleFetch {
        IdleFetch {
            request: self.request(wanted, self.max_bytes, true),
            high_watermark,
            log_start_offset,
            follower: self.replica.map(|(node, epoch)| (node, progress(wanted, epoch))),
        }
    }
}
