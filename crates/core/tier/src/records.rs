//! The records of `__remote_log_metadata`.

use headwater_base::{LeaderEpoch, NodeId, Offset, PartitionIndex, TopicIdPartition, Uuid};
use headwater_log::checkpoint::EpochEntry;
use headwater_protocol::storage::RemoteLogRecord;
use headwater_protocol::storage::{
    remote_log_segment_metadata_record as added,
    remote_log_segment_metadata_update_record as updated,
    remote_partition_delete_metadata_record as deleted,
};
use headwater_records::partitioner::murmur2;

use crate::segment::{RemoteSegment, SegmentState};

/// Returns the partition of the remote log metadata topic that holds the metadata of a tiered
/// partition (`RemoteLogMetadataTopicPartitioner`).
#[must_use]
pub fn metadata_partition(partition: TopicIdPartition, count: usize) -> PartitionIndex {
    let long_hash = |bits: u64| (bits ^ (bits >> 32)) as i32;
    let id = partition.topic_id.0;
    let fields = [long_hash(id as u64), long_hash((id >> 64) as u64), partition.partition.0];
    let hash =
        fields.into_iter().fold(1_i32, |hash, field| hash.wrapping_mul(31).wrapping_add(field));
    PartitionIndex(((murmur2(&hash.to_be_bytes()) & i32::MAX) as usize % count.max(1)) as i32)
}

/// Builds the value of the metadata record that marks the start of a segment's copy to remote
/// storage.
#[must_use]
pub fn copy_started(segment: &RemoteSegment) -> Vec<u8> {
    let TopicIdPartition { topic_id: id, partition: PartitionIndex(partition) } = segment.partition;
    let epoch = |it: &EpochEntry| added::SegmentLeaderEpochEntry {
        leader_epoch: it.epoch.0,
        offset: it.start_offset.0,
    };
    encode(added::RemoteLogSegmentMetadataRecord {
        remote_log_segment_id: added::RemoteLogSegmentIdEntry {
            topic_id_partition: added::TopicIdPartitionEntry {
                name: segment.topic.clone(),
                id,
                partition,
            },
            id: segment.id,
        },
        start_offset: segment.offsets.start.0,
        end_offset: segment.offsets.end.0 - 1,
        broker_id: segment.broker.0,
        max_timestamp_ms: segment.max_timestamp,
        event_timestamp_ms: segment.started_ms,
        segment_leader_epochs: segment.epochs.iter().map(epoch).collect(),
        segment_size_in_bytes: segment.bytes as i32,
        custom_metadata: None,
        remote_log_segment_state: SegmentState::CopyStarted as i8,
        txn_index_empty: !segment.has_aborts,
    })
}

/// Encodes the `RemoteLogSegmentMetadataUpdateRecord` that moves a remote segment to `state`.
#[must_use]
pub fn state_changed(
    segment: &RemoteSegment,
    state: SegmentState,
    broker: NodeId,
    now_ms: i64,
) -> Vec<u8> {
    let TopicIdPartition { topic_id: id, partition: PartitionIndex(partition) } = segment.partition;
    encode(updated::RemoteLogSegmentMetadataUpdateRecord {
        remote_log_segment_id: updated::RemoteLogSegmentIdEntry {
            topic_id_partition: updated::TopicIdPartitionEntry {
                name: segment.topic.clone(),
                id,
                partition,
            },
            id: segment.id,
        },
        broker_id: broker.0,
        event_timestamp_ms: now_ms,
        custom_metadata: None,
        remote_log_segment_state: state as i8,
    })
}

/// The record value that marks a partition as deleted with its topic (DELETE_PARTITION_MARKED).
#[must_use]
pub fn partition_deleted(
    topic: &str,
    partition: TopicIdPartition,
    broker: NodeId,
    now_ms: i64,
) -> Vec<u8> {
    let TopicIdPartition { topic_id: id, partition: PartitionIndex(partition) } = partition;
    encode(deleted::RemotePartitionDeleteMetadataRecord {
        topic_id_partition: deleted::TopicIdPartitionEntry {
            name: topic.to_owned(),
            id,
            partition,
        },
        broker_id: broker.0,
        event_timestamp_ms: now_ms,
        remote_partition_delete_state: 0,
    })
}

fn encode(record: impl Into<RemoteLogRecord>) -> Vec<u8> {
    record.into().to_value().expect("the highest version has all fields, and a topic name is short")
}

pub(crate) enum Event {
    CopyStarted(RemoteSegment),
    StateChanged(Uuid, SegmentState),
    PartitionDeleted,
}

/// Decodes a record value; `None` if it is invalid.
pub(crate) fn decode(value: &[u8]) -> Option<(TopicIdPartition, Event)> {
    let id = |topic_id, index| TopicIdPartition { topic_id, partition: PartitionIndex(index) };
    match RemoteLogRecord::decode_value(value).ok()? {
        RemoteLogRecord::RemoteLogSegmentMetadataRecord(record) => {
            decode_segment(record).map(|segment| (segment.partition, Event::CopyStarted(segment)))
        }
        RemoteLogRecord::RemoteLogSegmentMetadataUpdateRecord(record) => {
            let state = SegmentState::from_code(record.remote_log_segment_state)?;
            let updated::RemoteLogSegmentIdEntry { topic_id_partition: topic, id: segment } =
                record.remote_log_segment_id;
            Some((id(topic.id, topic.partition), Event::StateChanged(segment, state)))
        }
        RemoteLogRecord::RemotePartitionDeleteMetadataRecord(record) => Some((
            id(record.topic_id_partition.id, record.topic_id_partition.partition),
            Event::PartitionDeleted,
        )),
        RemoteLogRecord::RemoteLogSegmentMetadataSnapshotRecord(_) => None,
    }
}

fn decode_segment(record: added::RemoteLogSegmentMetadataRecord) -> Option<RemoteSegment> {
    let added::RemoteLogSegmentIdEntry { topic_id_partition: topic, id } =
        record.remote_log_segment_id;

    // Reject an invalid topic name: it becomes part of object keys and file paths, so it must not
    // contain a path separator.
    let is_valid =
        topic.name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
            && (0..=record.end_offset).contains(&record.start_offset)
            && record.end_offset < i64::MAX - i64::from(u32::MAX);

    let epoch = |it: &added::SegmentLeaderEpochEntry| EpochEntry {
        epoch: LeaderEpoch(it.leader_epoch),
        start_offset: Offset(it.offset),
    };
    let bytes = u64::try_from(record.segment_size_in_bytes).ok()?;

    is_valid.then(|| RemoteSegment {
        id,
        partition: TopicIdPartition {
            topic_id: topic.id,
            partition: PartitionIndex(topic.partition),
        },
        topic: topic.name,
        offsets: Offset(record.start_offset)..Offset(record.end_offset + 1),
        bytes,
        max_timestamp: record.max_timestamp_ms,
        epochs: record.segment_leader_epochs.iter().map(epoch).collect(),
        has_aborts: !record.txn_index_empty,
        broker: NodeId(record.broker_id),
        started_ms: record.event_timestamp_ms,
    })
}
