//! Applies records to streams groups. After compaction a group's records can come in any order.

use std::sync::Arc;

use super::target;
use crate::record::streams::StreamsRecord;
use crate::state::streams::group::{GroupMetadata, StreamsGroup};
use crate::state::streams::member::{Assignment, LEAVE_EPOCH};
use crate::state::streams::topology::Topology;
use crate::state::{Group, Shard};

/// The assignment epoch of a group that is being deleted.
const NO_EPOCH: i32 = -1;

impl Shard {
    pub(crate) fn apply_to_streams_group(&mut self, id: &str, record: &StreamsRecord) {
        if !matches!(self.groups.get(id), Some(Group::Streams(_))) {
            if is_tombstone(record) {
                return;
            }
            // Create the streams group, replacing any group of another type. Such a group can only
            // hold offsets, because earlier tombstones deleted any other.
            let id: Arc<str> = Arc::from(id);
            self.groups.insert(Arc::clone(&id), Group::Streams(Arc::new(StreamsGroup::new(id))));
        }
        if *record == StreamsRecord::Metadata(None) {
            self.forget(id);
        } else if let Some(Group::Streams(group)) = self.groups.get_mut(id) {
            Arc::make_mut(group).apply(record);
        }
    }
}

fn is_tombstone(record: &StreamsRecord) -> bool {
    use StreamsRecord::{Current, Member, Metadata, Target, TargetMetadata, Topology};
    matches!(
        record,
        Metadata(None)
            | Topology(None)
            | TargetMetadata(None)
            | Member(_, None)
            | Target(_, None)
            | Current(_, None)
    )
}

impl StreamsGroup {
    pub(super) fn apply(&mut self, record: &StreamsRecord) {
        match record {
            StreamsRecord::Metadata(value) => {
                self.metadata = value.as_ref().map_or(self.metadata, GroupMetadata::from_record);
            }
            StreamsRecord::Topology(value) => {
                self.topology = value.as_ref().map(|value| Arc::new(Topology::from_record(value)));
            }
            StreamsRecord::Member(id, Some(value)) => {
                self.update_member(id, |it| it.metadata = value.clone())
            }
            StreamsRecord::Member(id, None) => drop(self.remove_member(id)),
            StreamsRecord::TargetMetadata(value) => {
                (self.assignment_epoch, self.assignment_timestamp_ms) = value
                    .as_ref()
                    .map_or((NO_EPOCH, 0), |it| (it.assignment_epoch, it.assignment_timestamp));
            }
            StreamsRecord::Target(id, Some(value)) => {
                self.targets.insert(Arc::from(id.as_str()), Arc::new(target::from_record(value)));
            }
            StreamsRecord::Target(id, None) => drop(self.targets.remove(id.as_str())),
            StreamsRecord::Current(id, Some(value)) => {
                self.update_member(id, |member| member.assignment = Assignment::from_record(value));
            }
            StreamsRecord::Current(id, None) => {
                if self.members.contains_key(id.as_str()) {
                    self.update_member(id, |member| {
                        member.assignment = Assignment::empty(LEAVE_EPOCH)
                    });
                }
            }
        }
    }
}
