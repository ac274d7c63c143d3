//! Copies one local segment to remote storage, and records that in the metadata topic.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::{Offset, Uuid};
use headwater_log::ExportedSegment;
use headwater_runtime::Tick;
use headwater_storage::partition::LogView;
use headwater_tier::pacing::Backlog;
use headwater_tier::{RemoteSegment, SegmentState, records};

use crate::context::Context;
use crate::error::RemoteError;
use crate::replica::{Replica, Tiers};
use crate::segments::{self, Upload};

/// After a failed segment upload, the upload task pauses for this multiple of the time that it took
/// to read the segment.
const COOLDOWN_FACTOR: u32 = 10;

/// Why a segment is copied.
#[derive(Clone, Copy)]
pub(super) enum Reason<'a> {
    /// The leader has closed it, and its transactions have ended. The partition has this many bytes
    /// of closed segments to copy.
    Due { backlog_bytes: u64 },
    /// A disk is full, so the leader copies all of its committed records.
    NeedsSpace,
    /// This remote segment is damaged. Any replica may replace it.
    Replaces(&'a RemoteSegment),
}

impl Reason<'_> {
    fn backlog(self) -> Backlog {
        match self {
            Self::Due { backlog_bytes } => Backlog { bytes: backlog_bytes, urgent_copies: 0 },
            Self::NeedsSpace | Self::Replaces(_) => Backlog { bytes: 0, urgent_copies: 1 },
        }
    }
}

/// A failed upload of a segment to remote storage. Retries reuse its segment id, so that a remote
/// storage outage adds no metadata records.
struct UnfinishedCopy {
    segment: RemoteSegment,
    /// The [generation](LogView::generation) of the log that the segment was read from.
    generation: u64,
    /// The objects are verified and are not written again, because COPY_SEGMENT_FINISHED may
    /// already be committed.
    is_verified: bool,
}

pub(super) struct Copier<'a> {
    context: &'a Context,
    replica: &'a Replica,
    unfinished: Option<UnfinishedCopy>,
    /// The additional pause after a failed copy, which limits the disk reads of its retries.
    cooldown: Duration,
    /// The segments that were uploaded and read back within the last task interval, oldest first.
    recent: VecDeque<(Uuid, Tick)>,
}

impl<'a> Copier<'a> {
    pub(super) fn new(context: &'a Context, replica: &'a Replica) -> Self {
        Self {
            context,
            replica,
            unfinished: None,
            cooldown: Duration::ZERO,
            recent: VecDeque::new(),
        }
    }

    pub(super) fn take_cooldown(&mut self) -> Duration {
        std::mem::take(&mut self.cooldown)
    }

    pub(super) fn forget_unfinished(&mut self) {
        self.unfinished = None;
    }

    /// Whether this copier has uploaded `segment` and read it back within the last task interval.
    pub(super) fn has_just_copied(&self, segment: &RemoteSegment) -> bool {
        self.recent.iter().any(|(id, copied)| *id == segment.id && self.is_recent(*copied))
    }

    fn is_recent(&self, time: Tick) -> bool {
        self.context.runtime.now().since(time) < self.context.values().task_interval
    }

    pub(super) fn may_copy(&self) -> bool {
        let settings = self.replica.partition.settings().topic.tier;
        settings.is_enabled && !settings.is_copy_disabled
    }

    /// Copies the records from offset `from` to the end of their local segment. Returns false if
    /// they cannot be copied yet.
    pub(super) async fn copy(
        &mut self,
        tiers: &Tiers,
        from: Offset,
        reason: Reason<'_>,
    ) -> Result<bool, RemoteError> {
        let context = self.context;
        let _backlog = context.pacer.add_backlog(reason.backlog());
        let _permit = context.transfers.acquire(1).await;
        self.prepare_store().await.inspect_err(|_| {
            context.counters.copy_requests.add_shared(1);
            context.counters.copy_errors.add_shared(1);
        })?;

        let (partition, local) = (Arc::clone(&self.replica.partition), tiers.local.clone());
        let is_urgent = !matches!(reason, Reason::Due { .. });
        let started = context.runtime.now();
        let export = move || partition.export(&local, from, is_urgent);
        let Some(source) = context.copy_threads.run(export).await? else { return Ok(false) };
        let export_time = context.runtime.now().since(started);
        if source.epochs.is_empty() {
            return Err(RemoteError::NoLeaderEpoch(from));
        }

        // A retry must upload identical bytes, because a delayed write from the failed attempt may
        // overwrite its objects.
        let retried = self.unfinished.take().filter(|it| {
            (it.generation, &it.segment.offsets, it.segment.bytes)
                == (tiers.local.generation, &source.offsets, source.slice.len)
                && (it.is_verified || it.segment.matches_indexes(&source.indexes))
                && tiers.segments.state_of(it.segment.id) == Some(SegmentState::CopyStarted)
        });
        let is_retry = retried.is_some();
        let mut copy = retried.unwrap_or_else(|| self.new_copy(&source, &tiers.local, reason));

        context.counters.copy_requests.add_shared(1);
        if let Err(error) = self.attempt(&mut copy, &source, &tiers.local, reason, is_retry).await {
            let has_failed = !matches!(error, RemoteError::Outdated);
            context.counters.copy_errors.add_shared(u64::from(has_failed));
            self.unfinished = Some(copy);
            self.cooldown =
                export_time.min(context.values().task_interval).saturating_mul(COOLDOWN_FACTOR);
            return Err(error);
        }

        tracing::info!(
            partition = %self.replica.partition.name,
            start_offset = %source.offsets.start,
            end_offset = %source.offsets.end,
            bytes = source.slice.len,
            segment = %copy.segment.id,
            "copied a segment to remote storage"
        );
        Ok(true)
    }

    /// Checks the store and aborts a failed multipart upload. This comes first, so that no segment
    /// is read from disk while the store is down.
    async fn prepare_store(&self) -> Result<(), RemoteError> {
        self.context.ownership.check(self.context, Duration::ZERO).await?;
        match self.unfinished.as_ref().filter(|it| !it.is_verified) {
            Some(failed) => segments::abort_upload(self.context, &failed.segment).await,
            None => Ok(()),
        }
    }

    fn new_copy(
        &self,
        source: &ExportedSegment,
        local: &LogView,
        reason: Reason<'_>,
    ) -> UnfinishedCopy {
        let runtime = &self.context.runtime;
        let partition = &self.replica.partition;
        let random = Uuid::from_random(runtime.random_u64(), runtime.random_u64());
        // The latest upload serves an offset, even if the other broker's clock was ahead.
        let earliest_ms = match reason {
            Reason::Replaces(damaged) => damaged.started_ms.saturating_add(1),
            Reason::Due { .. } | Reason::NeedsSpace => i64::MIN,
        };

        let segment = RemoteSegment {
            id: RemoteSegment::id_for(random, &source.indexes),
            topic: partition.name.topic.clone(),
            partition: partition.id,
            offsets: source.offsets.clone(),
            bytes: source.slice.len,
            max_timestamp: source.max_timestamp,
            epochs: source.epochs.clone(),
            has_aborts: !source.indexes.transactions.is_empty(),
            broker: self.context.storage.config().node_id,
            started_ms: runtime.wall_clock_ms().max(earliest_ms),
        };
        UnfinishedCopy { segment, generation: local.generation, is_verified: false }
    }

    async fn attempt(
        &mut self,
        copy: &mut UnfinishedCopy,
        source: &ExportedSegment,
        local: &LogView,
        reason: Reason<'_>,
        is_retry: bool,
    ) -> Result<(), RemoteError> {
        let (context, segment) = (self.context, &copy.segment);
        let is_wanted = || {
            let leads = local.leader_epoch == Some(self.replica.partition.leader_epoch());
            self.may_copy() && (leads || matches!(reason, Reason::Replaces(_)))
        };
        if !is_wanted() {
            return Err(RemoteError::Outdated);
        }

        if !is_retry {
            context.metadata.append(segment.partition, &records::copy_started(segment)).await?;
        }
        if !copy.is_verified {
            Upload { context, segment, source, is_wanted: &is_wanted }.run().await?;
            context.counters.copy_bytes.add_shared(segment.bytes);
            copy.is_verified = true;

            while self.recent.front().is_some_and(|(_, copied)| !self.is_recent(*copied)) {
                self.recent.pop_front();
            }
            self.recent.push_back((segment.id, context.runtime.now()));
        }
        segments::commit_state(context, segment, SegmentState::CopyFinished).await
    }
}
