//! Deletes the local segments that local retention has expired, each right after its copy was
//! verified. A copy that is missing or damaged is replaced by a new upload first.
//!
//! The replaced segment stays listed until its offsets expire. A repair therefore deletes nothing,
//! and two replicas that repair the same segment only add a duplicate.

use std::sync::Arc;

use headwater_base::{Offset, Uuid};
use headwater_runtime::Tick;
use headwater_storage::housekeeping::remove_later;
use headwater_tier::{RemoteSegment, SegmentState};

use super::abandoned_before_ms;
use super::copy::{Copier, Reason};
use crate::context::Context;
use crate::error::RemoteError;
use crate::replica::{Replica, Tiers};
use crate::verify::{Depth, verify_copy};

/// The number of task intervals for which a follower leaves a repair to the leader.
const FOLLOWER_WAIT_INTERVALS: u32 = 2;

pub(super) struct LocalRetention<'a> {
    context: &'a Context,
    replica: &'a Replica,
    /// Uploads the replacements. It is separate, so that they do not discard the state of a failed
    /// regular copy.
    pub(super) copier: Copier<'a>,
    /// The remote segment that blocks local retention, and since when.
    damaged: Option<(Uuid, Tick)>,
}

impl<'a> LocalRetention<'a> {
    pub(super) fn new(context: &'a Context, replica: &'a Replica) -> Self {
        Self { context, replica, copier: Copier::new(context, replica), damaged: None }
    }

    pub(super) fn has_found_damage(&self) -> bool {
        self.damaged.is_some()
    }

    /// Deletes the expired local segments, and returns whether it has uploaded a replacement.
    /// `uploads` makes the replica's regular copies.
    pub(super) async fn apply(
        &mut self,
        tiers: &Tiers,
        uploads: &Copier<'_>,
    ) -> Result<bool, RemoteError> {
        let (context, partition) = (self.context, &self.replica.partition);
        let expired = self.replica.expired(tiers);
        for span in tiers.remote.spans_from(expired.start) {
            let offsets = span.offsets.start.max(expired.start)..span.offsets.end.min(expired.end);
            if offsets.is_empty() || !partition.settings().topic.tier.is_enabled {
                break;
            }

            // One download of all batches is enough, because the replicas expire a segment at about
            // the same time.
            let segment = &span.segment;
            let is_fresh = uploads.has_just_copied(segment) || self.copier.has_just_copied(segment);
            let depth =
                if partition.leads() && !is_fresh { Depth::AllBatches } else { Depth::LastBatch };
            match verify_copy(context, partition, segment, offsets.clone(), depth).await {
                Err(damage) if damage.is_damage() => {
                    return self.replace(tiers, segment, offsets.start, damage).await;
                }
                verified => verified?,
            }
            self.delete_below(tiers, offsets.end).await?;
        }

        self.damaged = None;
        Ok(false)
    }

    async fn delete_below(&self, tiers: &Tiers, offset: Offset) -> Result<(), RemoteError> {
        let (partition, local) = (Arc::clone(&self.replica.partition), tiers.local.clone());
        let (threads, now_ms) =
            (partition.directory().background.clone(), self.context.runtime.wall_clock_ms());
        let delete = move || partition.delete_copied(&local, offset, now_ms);
        if let Some(retired) = threads.run(delete).await? {
            remove_later(&self.context.runtime, retired);
        }
        Ok(())
    }

    /// Uploads the local records from offset `from` on in place of the `damaged` segment. Returns
    /// `damage` as the error if that must wait.
    async fn replace(
        &mut self,
        tiers: &Tiers,
        damaged: &RemoteSegment,
        from: Offset,
        damage: RemoteError,
    ) -> Result<bool, RemoteError> {
        let context = self.context;
        let known = self.damaged.filter(|(id, _)| *id == damaged.id);
        let (_, since) = *self.damaged.insert(known.unwrap_or((damaged.id, context.runtime.now())));

        // A store that loses each new object at once gets one upload in an interval.
        if !self.copier.may_copy()
            || self.copier.has_just_copied(damaged)
            || (!self.replica.partition.leads() && self.leaves_to_others(tiers, from, since))
        {
            return Err(damage);
        }
        context.ownership.check_shared(context, &tiers.segments, damaged.broker).await?;
        if !self.copier.copy(tiers, from, Reason::Replaces(damaged)).await? {
            return Err(damage);
        }

        tracing::warn!(
            partition = %self.replica.partition.name,
            offset = %from,
            %damage,
            "replaced a lost or damaged remote segment with the local records"
        );
        Ok(true)
    }

    /// Whether a follower that has known `since` then that `offset` lacks a copy should wait for
    /// another replica's upload.
    fn leaves_to_others(&self, tiers: &Tiers, offset: Offset, since: Tick) -> bool {
        let context = self.context;
        let wait = context.values().task_interval.saturating_mul(FOLLOWER_WAIT_INTERVALS);
        let (node, abandoned_ms) = (context.storage.config().node_id, abandoned_before_ms(context));
        context.runtime.now().since(since) < wait
            || tiers.segments.iter().any(|(segment, state)| {
                *state == SegmentState::CopyStarted
                    && segment.broker != node
                    && segment.offsets.contains(&offset)
                    && segment.started_ms >= abandoned_ms
            })
    }
}
