//! A replica's requests to the object store, in rounds. Every replica checks the store and deletes
//! its copied local segments. The leader also uploads and deletes remote segments.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::{LeaderEpoch, Offset};
use headwater_runtime::Tick;
use headwater_storage::partition::LogView;
use headwater_tier::RemoteSegment;
use headwater_tier::layout::ObjectKind;
use headwater_tier::policy::{self, Cleanup};

use super::copy::{Copier, Reason};
use super::local_retention::LocalRetention;
use super::{Schedule, abandoned_before_ms, remote_end};
use crate::context::Context;
use crate::error::RemoteError;
use crate::replica::{Activity, Replica, Tiers};
use crate::segments;

/// The maximum number of remote segments deleted between two uploads. Otherwise a large deletion
/// could delay uploads until the local disk is full.
const DELETIONS_PER_ROUND: usize = 16;
/// The number of task intervals between two probes of a replica's latest remote-only segment.
const PROBE_INTERVALS: u32 = 120;

struct Transfers<'a> {
    context: &'a Context,
    replica: &'a Replica,
    copier: Copier<'a>,
    local_retention: LocalRetention<'a>,
    /// The end of the copied records in the last round.
    tiered_end: Offset,
    /// When [`Transfers::probe_latest_segment`] last had a response from the store.
    probed: Option<Tick>,
    /// Since when this leader has had too few in-sync replicas.
    under_min_isr_since: Option<Tick>,
    /// The leader epoch and wall-clock time at which this replica saw that tiering was disabled.
    /// Segments uploaded after that are not deleted, because tiering may have been enabled again
    /// under a new leader.
    disabled_since: Option<(LeaderEpoch, i64)>,
}

pub(super) async fn run(context: Arc<Context>, replica: Arc<Replica>) {
    let mut transfers = Transfers {
        context: &context,
        replica: &replica,
        copier: Copier::new(&context, &replica),
        local_retention: LocalRetention::new(&context, &replica),
        tiered_end: Offset::ZERO,
        probed: None,
        under_min_isr_since: None,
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

        let cooldown =
            transfers.copier.take_cooldown() + transfers.local_retention.copier.take_cooldown();
        if !cooldown.is_zero() {
            context.runtime.sleep(cooldown).await;
        }
        if !has_progressed {
            schedule.pause(has_failed, &replica.transfer_due).await;
        }
    }
}

impl Transfers<'_> {
    /// Applies local retention. If this replica leads, also deletes some remote segments and uploads
    /// one local segment. Returns one result for the deletion and one for the copies, each true if
    /// there was work to do.
    async fn round(&mut self) -> [Result<bool, RemoteError>; 2] {
        let (context, replica) = (self.context, self.replica);
        let max_age = if replica.partition.leads() || self.local_retention.has_found_damage() {
            Duration::ZERO
        } else {
            context.values().task_interval
        };
        let tiers = match replica.refresh(context, max_age).await {
            Ok(tiers) => tiers,
            Err(error) => return [Ok(false), Err(error)],
        };
        if std::mem::replace(&mut self.tiered_end, tiers.tiered_end) != tiers.tiered_end {
            replica.retention_due.notify_one();
        }

        if replica.partition.awaits_remote_log() {
            return [Ok(false), remote_end::adopt(context, replica, &tiers).await.map(|()| false)];
        }

        let checked = self.check_store(&tiers).await;
        if checked.is_ok() {
            self.probe_latest_segment(&tiers).await;
        }

        let retained = self.local_retention.apply(&tiers, &self.copier).await;
        let retained = retained.and_then(|has_copied| checked.map(|()| has_copied));
        if tiers.local.leader_epoch.is_none() {
            self.copier.forget_unfinished();
            self.under_min_isr_since = None;
            return [Ok(false), retained];
        }

        let deleted = self.delete(&tiers).await;
        let copied = self.copy(&tiers).await;
        [deleted, if matches!(copied, Ok(false)) { retained } else { copied }]
    }

    /// Checks that this broker can read the store, and that it is the one with the partition's
    /// latest segment, so that a wrong location is reported before a consumer needs the store.
    /// Fails if no segment can be copied for that reason.
    async fn check_store(&self, tiers: &Tiers) -> Result<(), RemoteError> {
        let (context, replica) = (self.context, self.replica);
        if !replica.partition.settings().topic.tier.is_enabled {
            return Ok(());
        }

        let checked = async {
            let standing = context.ownership.check(context, context.values().task_interval).await?;
            if let Some(latest) = tiers.remote.spans_from(Offset::ZERO).last() {
                let broker = latest.segment.broker;
                context.ownership.check_shared(context, &tiers.segments, broker).await?;
            }
            Ok(standing)
        };
        match checked.await.map_err(Arc::new) {
            Ok(standing) => {
                let problem = standing.require_owner().err().map(Arc::new);
                replica.report(context, Activity::StoreCheck, problem);
                Ok(())
            }
            Err(error) => {
                replica.report(context, Activity::StoreCheck, Some(Arc::clone(&error)));
                Err(RemoteError::Shared(error))
            }
        }
    }

    /// Reports an unreadable offset if the store lacks the latest segment that is not on this disk.
    /// A store that was emptied, or restored from an old copy, may still have its markers.
    async fn probe_latest_segment(&mut self, tiers: &Tiers) {
        let (context, now) = (self.context, self.context.runtime.now());
        let period = context.values().task_interval.saturating_mul(PROBE_INTERVALS);
        if self.probed.is_some_and(|probed| now.since(probed) < period) {
            return;
        }

        let offset = tiers.local.local_start + -1;
        let span = tiers.remote.span_at(offset).filter(|_| offset >= tiers.local.offsets.start);
        if let Some(span) = span.filter(|_| self.replica.partition.settings().topic.tier.is_enabled)
        {
            let _permit = context.confirmations.acquire(1).await;
            match segments::get(context, &span.segment, ObjectKind::Manifest, None).await {
                Ok(_) => {}
                Err(error) if error.is_damage() => {
                    self.replica.report_read(context, Some((offset, Arc::new(error))));
                }
                // The check of the store reports an outage.
                Err(_) => return,
            }
        }
        self.probed = Some(now);
    }

    fn still_leads(&self, local: &LogView) -> bool {
        local.leader_epoch == Some(self.replica.partition.leader_epoch())
    }

    async fn delete(&mut self, tiers: &Tiers) -> Result<bool, RemoteError> {
        let needed_from = || {
            let settings = self.replica.partition.settings().topic.tier;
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

    /// Whether this leader's disk is full, or its followers' disks may be: they have left the ISR
    /// for a whole interval. They can return only after their segments were copied, and no
    /// transaction can end until then.
    fn needs_space(&mut self, local: &LogView) -> bool {
        let now = self.context.runtime.now();
        let since = self.under_min_isr_since.unwrap_or(now);
        self.under_min_isr_since = local.is_under_min_isr.then_some(since);
        local.is_disk_full
            || (local.is_under_min_isr && now.since(since) >= self.context.values().task_interval)
    }

    /// Uploads the next local segment if that is due, and returns whether it did.
    async fn copy(&mut self, tiers: &Tiers) -> Result<bool, RemoteError> {
        let needs_space = self.needs_space(&tiers.local);
        if !self.copier.may_copy() || !self.still_leads(&tiers.local) {
            return Ok(false);
        }

        let partition = Arc::clone(&self.replica.partition);
        let (local, tiered_end) = (tiers.local.clone(), tiers.tiered_end);
        let lacks_restart_point = policy::lacks_restart_point(
            &tiers.segments,
            local.offsets.start..local.local_start,
            local.offsets.end,
            local.epochs.entries(),
        );
        let (threads, now_ms) =
            (partition.directory().background.clone(), self.context.runtime.wall_clock_ms());
        let decide = move || -> Result<Option<(Offset, u64)>, RemoteError> {
            let uncopied = partition.uncopied(tiered_end, now_ms)?;
            if lacks_restart_point && uncopied.segments == 0 {
                partition.roll_for_copy(&local, now_ms)?;
                return Ok(Some((local.local_start, uncopied.bytes)));
            }

            let is_urgent = needs_space && tiered_end < local.high_watermark;
            // This happens only once, because the high watermark stays while the ISR is too small.
            if is_urgent && local.is_under_min_isr && uncopied.segments == 0 {
                partition.roll_for_copy(&local, now_ms)?;
            }
            let lag = partition.settings().topic.tier.copy_lag;
            let is_due = lacks_restart_point
                || is_urgent
                || policy::is_copy_due(&uncopied, local.last_stable, lag);
            Ok(is_due.then_some((tiered_end, uncopied.bytes)))
        };

        let Some((from, backlog_bytes)) = threads.run(decide).await? else { return Ok(false) };
        let reason = if needs_space { Reason::NeedsSpace } else { Reason::Due { backlog_bytes } };
        self.copier.copy(tiers, from, reason).await
    }
}
