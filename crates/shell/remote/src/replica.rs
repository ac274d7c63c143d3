//! The tiered storage state of one local replica: its remote log, its copy lag, and the operations
//! that currently fail.

use std::ops::Range;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use headwater_base::Offset;
use headwater_log::Uncopied;
use headwater_runtime::Tick;
use headwater_runtime::sync::{Notify, lock};
use headwater_storage::partition::{LogView, ParkedFetch, Partition};
use headwater_tier::{PartitionSegments, RemoteLog, corrected_epochs, earlier_epochs};

use crate::context::Context;
use crate::error::RemoteError;

/// How long the remote log metadata topic may be unavailable before a problem is reported. Shorter
/// outages are normal during startup and failover.
const METADATA_GRACE: Duration = Duration::from_secs(15);

/// The tiered storage operations whose failures are tracked separately: retention, copying,
/// deletion, reads, and the check of the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Activity {
    /// The tiered storage activity of reading the remote log metadata topic and applying the
    /// retention limits.
    Retention,
    Copy,
    Delete,
    Read,
    /// Checking that the store responds, that it is the cluster's, and that this node owns it.
    StoreCheck,
}

/// The state of a replica's remote log, as of its last retention check.
#[derive(Clone, Debug, Default)]
pub struct ReplicaStatus {
    /// The first offset that has not been copied; `None` until the metadata topic has been read.
    pub tiered_end: Option<Offset>,
    /// The size of the log's records in remote storage.
    pub remote_bytes: u64,
    pub remote_segments: u64,
    /// The local log data that has not been copied to remote storage yet.
    pub uncopied: Uncopied,
    /// The tiered storage operations, such as copying or deleting, whose last attempt failed for
    /// this replica, each with its error.
    pub problems: Vec<(Activity, Arc<RemoteError>)>,
}

/// A point-in-time view of a replica's local log and of its segments in remote storage.
pub(crate) struct Tiers {
    pub(crate) local: LogView,
    pub(crate) remote: Arc<RemoteLog>,
    pub(crate) segments: Arc<PartitionSegments>,
    /// The first local offset that is not in remote storage.
    pub(crate) tiered_end: Offset,
}

/// The delayed Fetch requests to wake when tiered storage makes progress. The references are weak,
/// so a completed fetch is not kept alive.
#[derive(Default)]
pub(crate) struct Waiters(Vec<Weak<ParkedFetch>>);

impl Waiters {
    pub(crate) fn add(&mut self, fetch: Option<&Arc<ParkedFetch>>) {
        if let Some(fetch) = fetch.map(Arc::downgrade) {
            self.0.retain(|known| known.strong_count() > 0 && !known.ptr_eq(&fetch));
            self.0.push(fetch);
        }
    }

    pub(crate) fn wake(&mut self) {
        self.0
            .drain(..)
            .filter_map(|fetch| fetch.upgrade())
            .for_each(|fetch| fetch.progress.notify_one());
    }
}

#[derive(Default)]
struct State {
    /// The replica's view of its remote segments, with the local log's [truncation
    /// counter](LogView::generation) at the time that the view was built.
    remote: Option<(u64, Arc<RemoteLog>)>,
    /// The local start offset that the last retention check allowed, with the log's truncation
    /// counter.
    expired_to: Option<(u64, Offset)>,
    waiters: Waiters,
    status: ReplicaStatus,
    /// Since when each [`Activity`] has been failing.
    failing_since: [Option<Tick>; 5],
    /// The offset at which a read from remote storage last failed. The failure is reported until
    /// that offset is read successfully or deleted.
    unreadable: Option<Offset>,
}

pub(crate) struct Replica {
    pub(crate) partition: Arc<Partition>,
    /// Notified to start the next retention check early.
    pub(crate) retention_due: Notify,
    /// Starts the next round of copies and deletions early.
    pub(crate) transfer_due: Notify,
    state: Mutex<State>,
}

impl Replica {
    pub(crate) fn new(partition: Arc<Partition>) -> Self {
        Self {
            partition,
            retention_due: Notify::new(),
            transfer_due: Notify::new(),
            state: Mutex::default(),
        }
    }

    /// Rebuilds the replica's view of its remote log from the local log and the remote segment
    /// metadata, which may be up to `max_age` old, and publishes the view to readers.
    pub(crate) async fn refresh(
        &self,
        context: &Context,
        max_age: Duration,
    ) -> Result<Tiers, RemoteError> {
        let segments = context.metadata.segments(self.partition.id, max_age).await?;
        let mut local = self.view()?;
        let mut earlier = earlier_epochs(&segments, &local.offsets, local.epochs.entries());
        if earlier.is_empty() {
            earlier = corrected_epochs(&segments, local.offsets.start, local.epochs.entries());
        }
        if !earlier.is_empty() {
            self.partition.restore_remote_epochs(&local, &earlier);
            local = self.view()?;
        }
        let remote = Arc::new(RemoteLog::new(&segments, &local.offsets, local.epochs.entries()));
        let tiered_end = remote.covered_end(local.local_start);
        let mut state = lock(&self.state);
        state.status.tiered_end = Some(tiered_end);
        state.status.remote_bytes = remote.bytes_from(Offset::ZERO);
        state.status.remote_segments = remote.spans_from(Offset::ZERO).len() as u64;
        state.remote = Some((local.generation, Arc::clone(&remote)));
        state.waiters.wake();
        Ok(Tiers { local, remote, segments, tiered_end })
    }

    /// Records the local start offset that local retention allows for the log `local`, if it is
    /// above the current one.
    pub(crate) fn set_expired_to(&self, local: &LogView, offset: Option<Offset>) {
        lock(&self.state).expired_to = offset.map(|offset| (local.generation, offset));
        if offset.is_some() {
            self.transfer_due.notify_one();
        }
    }

    /// The local offsets that local retention has expired, and for which a copy is listed.
    pub(crate) fn expired(&self, tiers: &Tiers) -> Range<Offset> {
        let Tiers { local, tiered_end, .. } = tiers;
        let planned = lock(&self.state).expired_to.filter(|(known, _)| *known == local.generation);
        local.local_start..planned.map_or(local.local_start, |(_, end)| end.min(*tiered_end))
    }

    pub(crate) fn view(&self) -> Result<LogView, RemoteError> {
        self.partition.view().ok_or(RemoteError::Outdated)
    }

    /// Returns the partition's remote segments, if they were computed for the current generation of
    /// the `local` log. Otherwise requests a refresh, which wakes the delayed fetch `park`.
    pub(crate) fn remote_log(
        &self,
        local: &LogView,
        park: Option<&Arc<ParkedFetch>>,
    ) -> Option<Arc<RemoteLog>> {
        let mut state = lock(&self.state);
        let remote = state.remote.clone().filter(|(generation, _)| *generation == local.generation);
        if remote.is_none() {
            state.waiters.add(park);
            self.retention_due.notify_one();
        }
        remote.map(|(_, remote)| remote)
    }

    pub(crate) fn status(&self) -> ReplicaStatus {
        lock(&self.state).status.clone()
    }

    pub(crate) fn set_uncopied(&self, uncopied: Uncopied) {
        lock(&self.state).status.uncopied = uncopied;
    }

    /// Records whether a tiered storage `activity` of this replica succeeded, for
    /// [`Replica::status`], and logs a failure.
    pub(crate) fn report(
        &self,
        context: &Context,
        activity: Activity,
        error: Option<Arc<RemoteError>>,
    ) {
        let (mut state, now) = (lock(&self.state), context.runtime.now());
        state.status.problems.retain(|(known, _)| *known != activity);
        let since = &mut state.failing_since[activity as usize];
        let Some(error) = error.filter(|error| !matches!(**error, RemoteError::Outdated)) else {
            *since = None;
            return;
        };
        if now.since(*since.get_or_insert(now)) < METADATA_GRACE && error.is_of_metadata() {
            return;
        }
        if let Some(unlogged) = context.warnings.admit(now) {
            tracing::warn!(
                partition = %self.partition.name,
                ?activity,
                %error,
                unlogged,
                "tiered storage failed; retrying"
            );
        }
        state.status.problems.push((activity, error));
    }

    pub(crate) fn unreadable(&self) -> Option<Offset> {
        lock(&self.state).unreadable
    }

    /// Stores the offset and error of a failed remote read in the replica's status. Passing `None`
    /// clears them.
    pub(crate) fn report_read(
        &self,
        context: &Context,
        failure: Option<(Offset, Arc<RemoteError>)>,
    ) {
        let (offset, error) = failure.unzip();
        lock(&self.state).unreadable = offset;
        self.report(context, Activity::Read, error);
    }
}
