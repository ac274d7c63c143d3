//! Uploads and deletes remote segments on a partition's leader. Every replica also verifies that
//! the uploaded segments exist in its configured object store.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::{LeaderEpoch, Offset, Uuid};
use headwater_log::{ExportedSegment, SegmentIndexes};
use headwater_records::crc32c;
use headwater_storage::partition::LogView;
use headwater_tier::layout::ObjectKind;
use headwater_tier::policy::{self, Cleanup};
use headwater_tier::{RemoteSegment, SegmentState, records};

use super::{Schedule, abandoned_before_ms};
use crate::context::Context;
use crate::error::RemoteError;
use crate::replica::{Activity, Replica, Tiers};
use crate::segments::{self, Upload};

/// The maximum number of remote segments deleted between two uploads. Otherwise a large deletion
/// could delay uploads until the local disk is full.
const DELETIONS_PER_ROUND: usize = 16;
/// After a failed segment upload, the upload task pauses for this multiple of the time that it took
/// to read the segment.
const COOLDOWN_FACTOR: u32 = 10;

/// A failed upload of a segment to remote storage. Retries reuse its segment id, so that a remote
/// storage outage adds no metadata records.
struct UnfinishedCopy {
    segment: RemoteSegment,
    /// The [generation](LogView::generation) of the log that the segment was read from.
    generation: u64,
    /// The checksums of the segment's indexes in the failed upload. A retry must upload identical
    /// bytes, because a delayed write from the failed attempt may overwrite its objects.
    index_checksums: [u32; 5],
    /// The objects are verified and are not written again, because COPY_SEGMENT_FINISHED may
    /// already be committed.
    is_verified: bool,
}

fn index_checksums(source: &ExportedSegment) -> [u32; 5] {
    let SegmentIndexes { offsets, times, producer_snapshot, leader_epochs, transactions } =
        &source.indexes;
    [offsets, times, producer_snapshot, leader_epochs, transactions].map(|index| crc32c(index))
}

struct Transfers<'a> {
    context: &'a Context,
    replica: &'a Replica,
    unfinished: Option<UnfinishedCopy>,
    /// The additional pause after a failed copy, which limits the disk reads of its retries.
    cooldown: Duration,
    /// The leader epoch and wall-clock time at which this replica saw that tiering was disabled.
    /// Segments uploaded after that are not deleted, because tiering may have been enabled again
    /// under a new leader.
    disabled_since: Option<(LeaderEpoch, i64)>,
}

pub(super) async fn run(context: Arc<Context>, replica: Arc<Replica>) {
    let mut transfers = Transfers {
        context: &context,
        replica: &replica,
        unfinished: None,
        cooldown: Duration::ZERO,
        disabled_since: None,
    };
    let mut schedule = Schedule::new(&context);
    loop {
        // Box the large future that uploads and deletes segments, so that an idle replica's task
        // uses little memory.
        let [deleted, copied] = Box::pin(transfers.round()).await;
        let (mut has_failed, mut has_progressed) = (false, false);
        for (activity, outcome) in [(Activity::Delete, deleted), (Activity::Copy, copied)] {
            has_progressed |= matches!(outcome, Ok(true));
            has_failed |= outcome.is_err();
            replica.report(&context, activity, outcome.err().map(Arc::new));
        }
        if !transfers.cooldown.is_zero() {
            context.runtime.sleep(std::mem::take(&mut transfers.cooldown)).await;
        }
        if !has_progressed {
            schedule.pause(has_failed, &replica.transfer_due).await;
        }
    }
}

impl Transfers<'_> {
    /// If this replica leads, deletes some remote segments and uploads one local segment. Returns
    /// one result for the deletion and one for the upload, each true if there was work to do.
    async fn round(&mut self) -> [Result<bool, RemoteError>; 2] {
        let max_age = if self.replica.partition.leads() {
            Duration::ZERO
        } else {
            self.context.values().task_interval
        };
        let tiers = match self.replica.refresh(self.context, max_age).await {
            Ok(tiers) => tiers,
            Err(error) => return [Ok(false), Err(error)],
        };
        let confirmed = self.confirm(&tiers).await;
        if tiers.local.leader_epoch.is_none() {
            self.unfinished = None;
            return [Ok(false), confirmed.map(|()| false)];
        }
        let deleted = self.delete(&tiers).await;
        let copied = self.copy(&tiers).await;
        [deleted, if matches!(copied, Ok(false)) { confirmed.map(|()| false) } else { copied }]
    }

    /// Confirms that this broker can read the remote copies of its local segments, by downloading
    /// their manifests. Otherwise a broker with a wrong remote storage location, or with a
    /// directory that is not shared, would delete local records that it cannot read afterwards.
    async fn confirm(&self, tiers: &Tiers) -> Result<(), RemoteError> {
        let is_enabled = self.replica.partition.settings().tier.is_enabled;
        for span in tiers
            .remote
            .spans_from(tiers.confirmed_end)
            .iter()
            .take_while(|it| is_enabled && it.offsets.end <= tiers.tiered_end)
        {
            let _permit = self.context.confirmations.acquire(1).await;
            segments::get(self.context, &span.segment, ObjectKind::Manifest, None).await?;
            self.replica.confirm(span.offsets.end);
        }
        self.context.check_store().await
    }

    fn still_leads(&self, local: &LogView) -> bool {
        local.leader_epoch == Some(self.replica.partition.leader_epoch())
    }

    async fn delete(&mut self, tiers: &Tiers) -> Result<bool, RemoteError> {
        let needed_from = || {
            let settings = self.replica.partition.settings().tier;
            if !settings.is_enabled && settings.deletes_on_disable {
                Offset(i64::MAX)
            } else {
                tiers.local.offsets.start
            }
        };
        let cleanup = Cleanup {
            log: &tiers.remote,
            needed_from: needed_from(),
            leader_epoch: tiers.local.leader_epoch.ok_or(RemoteError::Outdated)?,
            abandoned_before_ms: abandoned_before_ms(self.context),
        };

        let since = self.disabled_since.filter(|(epoch, _)| *epoch == cleanup.leader_epoch);
        self.disabled_since = (cleanup.needed_from > tiers.local.offsets.start)
            .then(|| since.unwrap_or((cleanup.leader_epoch, self.context.runtime.wall_clock_ms())));
        let is_known = |it: &RemoteSegment| {
            it.offsets.end <= tiers.local.offsets.start
                || self.disabled_since.is_none_or(|(_, ms)| it.started_ms <= ms)
        };

        let mut has_deleted = false;
        let mut refusal = None;
        for (segment, state) in tiers
            .segments
            .iter()
            .filter(|(it, state)| cleanup.deletes(it, *state) && is_known(it))
            .take(DELETIONS_PER_ROUND)
        {
            let _permit = self.context.transfers.acquire(1).await;
            if !self.still_leads(&tiers.local) || needed_from() != cleanup.needed_from {
                return Err(RemoteError::Outdated);
            }

            match segments::delete(self.context, segment, *state).await {
                Ok(()) => has_deleted = true,
                Err(error) if error.may_concern_one_object() => refusal = refusal.or(Some(error)),
                Err(error) => return Err(error),
            }
        }

        refusal.filter(|_| !has_deleted).map_or(Ok(has_deleted), Err)
    }

    fn may_copy(&self, local: &LogView) -> bool {
        let settings = self.replica.partition.settings().tier;
        settings.is_enabled && !settings.is_copy_disabled && self.still_leads(local)
    }

    /// Returns the offset at which the next segment upload to remote storage starts; `None` if no
    /// upload is due.
    async fn next_copy(&self, tiers: &Tiers) -> Result<Option<Offset>, RemoteError> {
        let partition = Arc::clone(&self.replica.partition);
        let local = tiers.local.clone();
        let tiered_end = tiers.tiered_end;
        let remote_only = local.offsets.start..local.local_start;
        let is_urgent = policy::lacks_restart_point(
            &tiers.segments,
            remote_only,
            local.offsets.end,
            local.epochs.entries(),
        );
        let (threads, now_ms) =
            (partition.directory().background.clone(), self.context.runtime.wall_clock_ms());
        let decide = move || {
            let uncopied = partition.uncopied(tiered_end, now_ms)?;
            if is_urgent && uncopied.segments == 0 {
                partition.roll_for_copy(&local, now_ms)?;
                return Ok(Some(local.local_start));
            }
            let is_due = is_urgent
                || policy::is_copy_due(
                    &uncopied,
                    local.last_stable,
                    partition.settings().tier.copy_lag,
                );
            Ok(is_due.then_some(tiered_end))
        };
        threads.run(decide).await
    }

    async fn copy(&mut self, tiers: &Tiers) -> Result<bool, RemoteError> {
        let context = self.context;
        if !self.may_copy(&tiers.local) {
            return Ok(false);
        }
        let Some(from) = self.next_copy(tiers).await? else { return Ok(false) };

        let _permit = context.transfers.acquire(1).await;
        if let Some(failed) = self.unfinished.as_ref().filter(|it| !it.is_verified) {
            // Abort the failed multipart upload first, so that the segment is not read from disk
            // again if the store is still down.
            segments::abort_upload(context, &failed.segment).await.inspect_err(|_| {
                context.counters.copy_requests.add_shared(1);
                context.counters.copy_errors.add_shared(1);
            })?;
        }

        let partition = Arc::clone(&self.replica.partition);
        let local = tiers.local.clone();
        let started = context.runtime.now();
        let Some(source) = context.copy_threads.run(move || partition.export(&local, from)).await?
        else {
            return Ok(false);
        };
        let export_time = context.runtime.now().since(started);
        if source.epochs.is_empty() {
            return Err(RemoteError::NoLeaderEpoch(from));
        }

        let retried = self.unfinished.take().filter(|it| {
            (it.generation, &it.segment.offsets, it.segment.bytes)
                == (tiers.local.generation, &source.offsets, source.slice.len)
                && (it.is_verified || it.index_checksums == index_checksums(&source))
                && tiers.segments.state_of(it.segment.id) == Some(SegmentState::CopyStarted)
        });
        let is_retry = retried.is_some();
        let mut copy = retried.unwrap_or_else(|| self.new_copy(&source, &tiers.local));

        context.counters.copy_requests.add_shared(1);
        if let Err(error) = self.attempt(&mut copy, &source, &tiers.local, is_retry).await {
            context
                .counters
                .copy_errors
                .add_shared(u64::from(!matches!(error, RemoteError::Outdated)));
            self.unfinished = Some(copy);
            self.cooldown =
                export_time.min(context.values().task_interval).saturating_mul(COOLDOWN_FACTOR);
            return Err(error);
        }

        tracing::info!(partition = %self.replica.partition.name, start_offset = %source.offsets.start, end_offset = %source.offsets.end,
            bytes = source.slice.len, segment = %copy.segment.id, "copied a segment to remote storage");
        Ok(true)
    }

    fn new_copy(&self, source: &ExportedSegment, local: &LogView) -> UnfinishedCopy {
        let runtime = &self.context.runtime;
        let partition = &self.replica.partition;
        let segment = RemoteSegment {
            id: Uuid::from_random(runtime.random_u64(), runtime.random_u64()),
            topic: partition.name.topic.clone(),
            partition: partition.id,
            offsets: source.offsets.clone(),
            bytes: source.slice.len,
            max_timestamp: source.max_timestamp,
            epochs: source.epochs.clone(),
            has_aborts: !source.indexes.transactions.is_empty(),
            broker: self.context.storage.config().node_id,
            started_ms: runtime.wall_clock_ms(),
        };
        UnfinishedCopy {
            segment,
            generation: local.generation,
            index_checksums: index_checksums(source),
            is_verified: false,
        }
    }

    async fn attempt(
        &self,
        copy: &mut UnfinishedCopy,
        source: &ExportedSegment,
        local: &LogView,
        is_retry: bool,
    ) -> Result<(), RemoteError> {
        let context = self.context;
        let segment = &copy.segment;
        if !self.may_copy(local) {
            return Err(RemoteError::Outdated);
        }
        if !is_retry {
            context.metadata.append(segment.partition, &records::copy_started(segment)).await?;
        }
        if !copy.is_verified {
            Upload { context, segment, source, is_wanted: &|| self.may_copy(local) }.run().await?;
            context.counters.copy_bytes.add_shared(segment.bytes);
            copy.is_verified = true;
        }
        segments::commit_state(context, segment, SegmentState::CopyFinished).await
    }
}
