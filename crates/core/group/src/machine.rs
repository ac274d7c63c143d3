//! Implements the `Machine` trait for the group coordinator's state, so that the coordinator
//! runtime can encode, decode and apply its `__consumer_offsets` records.

use std::sync::Arc;

use headwater_base::{Offset, ProducerId};
use headwater_coordinator::{ChangedTopics, Machine};
use headwater_protocol::{EncodeError, FrameError};

use crate::config::GroupConfig;
use crate::consumer::{MemberState, RegexJob};
use crate::decision::{Context, Decision, Soft};
use crate::event::Event;
use crate::record::GroupRecord;
use crate::state::{Group, Shard};
use crate::timers::{Deadline, TimerKey};

impl Machine for Shard {
    type Config = GroupConfig;
    type Record = GroupRecord;
    type Soft = Soft;
    type Event = Event;
    type Effect = RegexJob;

    fn encode(record: &GroupRecord) -> Result<(Vec<u8>, Option<Vec<u8>>), EncodeError> {
        record.encode()
    }

    fn decode(key: &[u8], value: Option<&[u8]>) -> Result<Option<GroupRecord>, FrameError> {
        GroupRecord::decode(key, value)
    }

    fn is_no_op(record: &GroupRecord) -> bool {
        record.is_no_op()
    }

    fn apply(&mut self, offset: Offset, transaction: Option<ProducerId>, record: &GroupRecord) {
        self.apply_record(offset, transaction.map(|producer| producer.0), record);
    }

    fn apply_transaction_end(&mut self, producer: ProducerId, committed: bool) {
        self.offsets.end_transaction(producer.0, committed);
    }

    fn apply_soft(&mut self, soft: Soft) {
        match soft {
            Soft::Group(mut group) => {
                // Carry over `stored`, the group's copy of its latest log record: only applying a
                // record may change it, not an in-memory update.
                let stored = self.classic(&group.id).and_then(|known| known.stored.clone());
                Arc::make_mut(&mut group).stored = stored;
                self.groups.insert(Arc::clone(&group.id), Group::Classic(group));
            }
            Soft::Streams(group, change) => self.apply_streams_soft(group, change),
            Soft::Timer(key, deadline) => self.timers.set(key, deadline),
            Soft::MetadataRefresh(group, refresh) => drop(self.refreshes.insert(group, refresh)),
            Soft::Resolving(group, Some(until_ms)) => drop(self.resolving.insert(group, until_ms)),
            Soft::Resolving(group, None) => drop(self.resolving.remove(&group)),
        }
    }

    /// Starts the members' session timers after the coordinator has loaded its partition (Kafka's
    /// `onLoaded`).
    fn loaded(&mut self, context: &Context<'_>) {
        let timers = &mut self.timers;
        let mut begin = |key: TimerKey, after_ms: i32| {
            let deadline = Deadline::after(context.now_ms, i64::from(after_ms));
            timers.set(key, Some(Deadline { since_load: true, ..deadline }));
        };

        for group in self.groups.values() {
            match group {
                Group::Share(group) => {
                    for id in group.members.keys() {
                        let key = TimerKey::Member(Arc::clone(&group.id), Arc::clone(id));
                        begin(
                            key,
                            context.config.share_session_timeout_ms(context.image, &group.id),
                        );
                    }
                }
                Group::Classic(group) => {
                    for (id, member) in &group.members {
                        let key = TimerKey::Member(Arc::clone(&group.id), Arc::clone(id));
                        begin(key, member.session_timeout_ms);
                    }
                }
                Group::Streams(group) => {
                    let settings = context.config.streams.of_group(context.image, &group.id);
                    for (id, member) in &group.members {
                        begin(
                            TimerKey::Member(Arc::clone(&group.id), Arc::clone(id)),
                            settings.session_timeout_ms,
                        );
                        if let Some(timeout_ms) = member.revocation_timeout_ms() {
                            begin(
                                TimerKey::Rebalance(Arc::clone(&group.id), Arc::clone(id)),
                                timeout_ms,
                            );
                        }
                    }
                }
                Group::Consumer(group) => {
                    for (id, member) in &group.members {
                        let key = TimerKey::Member(Arc::clone(&group.id), Arc::clone(id));
                        begin(key, context.config.session_timeout_ms(context.image, &group.id));
                        if member.state == MemberState::UnrevokedPartitions {
                            let key = TimerKey::Rebalance(Arc::clone(&group.id), Arc::clone(id));
                            begin(key, member.rebalance_timeout_ms);
                        }
                    }
                }
            }
        }

        self.new_topics_version = context.image.provenance.offset.0;

        // Clean up offsets of deleted topics immediately, because the node may have crashed after a
        // topic was deleted but before its offsets were.
        timers.set(TimerKey::DeletedTopics, Some(Deadline::after(context.now_ms, 0)));
        let interval_ms = context.config.offsets_retention_check_interval_ms;
        timers.set(TimerKey::ExpiredOffsets, Some(Deadline::after(context.now_ms, interval_ms)));
    }

    /// Makes groups that subscribe to these topics refresh their metadata at the next heartbeat
    /// (`onMetadataUpdate`).
    fn topics_changed(&mut self, context: &Context<'_>, changed: &ChangedTopics) {
        if changed.created {
            self.new_topics_version = context.image.provenance.offset.0;
        }
        if changed.deleted {
            self.timers.set(TimerKey::DeletedTopics, Some(Deadline::after(context.now_ms, 0)));
        }
        self.streams_topics_changed(changed);
        let groups = &self.groups;
        self.refreshes.retain(|id, _| match groups.get(id) {
            Some(Group::Consumer(group)) => {
                !changed.names.iter().any(|name| group.is_subscribed_to(name))
            }
            _ => true,
        });
    }

    fn next_deadline_ms(&self) -> Option<i64> {
        self.timers.first().map(|(deadline, _)| *deadline)
    }

    fn expire(&self, context: &Context<'_>) -> Decision {
        self.expire_first(context)
    }

    fn postpone(&mut self, until_ms: i64) {
        self.timers.postpone_first(until_ms);
    }
}
