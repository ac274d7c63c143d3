//! Builds the records, timer changes and events of one operation on a streams group.

use std::sync::Arc;

use crate::config::streams::GroupSettings;
use crate::decision::{Context, Decision, Soft};
use crate::event::{Event, EventKind, GroupEvent};
use crate::record::GroupRecord;
use crate::record::streams::StreamsRecord;
use crate::state::Shard;
use crate::state::streams::group::{GroupMetadata, StreamsGroup};
use crate::state::streams::soft::{SoftChange, SoftState};
use crate::timers::{Deadline, TimerKey};

/// An operation in progress on a streams group. `group` and `soft` (in-memory state) stay as they
/// were before the operation; its changes are collected in `decision`.
pub(super) struct Update<'a> {
    pub(super) context: &'a Context<'a>,
    pub(super) shard: &'a Shard,
    pub(super) group: &'a StreamsGroup,
    pub(super) soft: Option<&'a SoftState>,
    pub(super) settings: GroupSettings,
    /// The group's metadata after this operation.
    pub(super) metadata: GroupMetadata,
    pub(super) decision: Decision,
}

impl<'a> Update<'a> {
    pub(super) fn new(context: &'a Context<'a>, shard: &'a Shard, group: &'a StreamsGroup) -> Self {
        Self {
            context,
            shard,
            group,
            soft: shard.streams.get(&group.id),
            settings: context.config.streams.of_group(context.image, &group.id),
            metadata: group.metadata,
            decision: Decision::default(),
        }
    }

    pub(super) fn write(&mut self, record: StreamsRecord) {
        self.decision.records.push(GroupRecord::Streams(self.group.id.to_string(), record));
    }

    pub(super) fn change(&mut self, change: SoftChange) {
        self.decision.soft.push(Soft::Streams(Arc::clone(&self.group.id), change));
    }

    pub(super) fn event(&mut self, kind: EventKind, reason: impl Into<String>) {
        self.decision.events.push(Event::Group(GroupEvent::new(
            kind,
            &self.group.id,
            self.metadata.epoch,
            reason,
        )));
    }

    /// Schedules a streams group timer to fire after `after_ms`, or cancels the timer if `after_ms`
    /// is `None`.
    pub(super) fn timer(&mut self, key: TimerKey, after_ms: Option<i32>) {
        let deadline =
            after_ms.map(|after_ms| Deadline::after(self.context.now_ms, i64::from(after_ms)));
        self.decision.soft.push(Soft::Timer(key, deadline));
    }

    /// Writes `metadata` as the group's metadata record, with the group epoch incremented.
    pub(super) fn bump_epoch(&mut self, metadata: GroupMetadata, kind: EventKind, reason: String) {
        self.metadata = GroupMetadata { epoch: self.group.epoch() + 1, ..metadata };
        self.write(StreamsRecord::Metadata(Some(self.metadata.to_record())));
        self.event(kind, reason);
    }
}
