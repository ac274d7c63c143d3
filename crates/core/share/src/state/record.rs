//! Records of `__share_group_state`: `ShareSnapshot` and `ShareUpdate`.

use headwater_base::{LeaderEpoch, Offset, PartitionIndex};
use headwater_protocol::share::share_snapshot_key::ShareSnapshotKey;
use headwater_protocol::share::share_snapshot_value::ShareSnapshotValue;
use headwater_protocol::share::share_update_key::ShareUpdateKey;
use headwater_protocol::share::share_update_value::ShareUpdateValue;
use headwater_protocol::share::{RecordKey, RecordValue};
use headwater_protocol::{EncodeError, FrameError};

use crate::key::SharePartitionKey;
use crate::stored::{MergedBatches, StateBatch, StateWrite};

/// A change to the stored state of one share partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StateRecord {
    pub(super) key: SharePartitionKey,
    pub(super) change: Change,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Change {
    Snapshot(Snapshot),
    Update(Update),
    Tombstone,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Snapshot {
    pub snapshot_epoch: i32,
    pub state_epoch: i32,
    pub leader_epoch: LeaderEpoch,
    pub start_offset: Offset,
    pub delivery_complete_count: i32,
    pub create_ms: i64,
    /// The snapshot's write time. It differs from `create_ms` if the snapshot was rewritten because
    /// it was old.
    pub write_ms: i64,
    pub batches: MergedBatches,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Update {
    pub snapshot_epoch: i32,
    pub leader_epoch: LeaderEpoch,
    pub write: StateWrite,
}

impl Snapshot {
    pub(super) fn apply(&mut self, Update { leader_epoch, write, .. }: &Update) {
        if write.start_offset != Offset::NONE {
            self.start_offset = write.start_offset;
        }
        if *leader_epoch != LeaderEpoch::NONE {
            self.leader_epoch = *leader_epoch;
        }
        self.delivery_complete_count = write.delivery_complete_count;
        write.batches.iter().for_each(|batch| self.batches.merge(*batch));
        self.batches.remove_below(self.start_offset);
    }
}

impl StateRecord {
    pub(super) fn encode(&self) -> Result<(Vec<u8>, Option<Vec<u8>>), EncodeError> {
        let group_id = self.key.group.to_string();
        let topic_id = self.key.topic_id;
        let partition = self.key.partition.0;
        let key: RecordKey = match self.change {
            Change::Update(_) => ShareUpdateKey { group_id, topic_id, partition }.into(),
            Change::Snapshot(_) | Change::Tombstone => {
                ShareSnapshotKey { group_id, topic_id, partition }.into()
            }
        };

        let value = match &self.change {
            Change::Snapshot(snapshot) => Some(RecordValue::from(ShareSnapshotValue {
                snapshot_epoch: snapshot.snapshot_epoch,
                state_epoch: snapshot.state_epoch,
                leader_epoch: snapshot.leader_epoch.0,
                start_offset: snapshot.start_offset.0,
                delivery_complete_count: snapshot.delivery_complete_count,
                create_timestamp: snapshot.create_ms,
                write_timestamp: snapshot.write_ms,
                state_batches: snapshot.batches.batches().map(|batch| (&batch).into()).collect(),
            })),
            Change::Update(update) => Some(RecordValue::from(ShareUpdateValue {
                snapshot_epoch: update.snapshot_epoch,
                leader_epoch: update.leader_epoch.0,
                start_offset: update.write.start_offset.0,
                delivery_complete_count: update.write.delivery_complete_count,
                state_batches: update.write.batches.iter().map(Into::into).collect(),
            })),
            Change::Tombstone => None,
        };

        Ok((key.encode()?, value.map(|value| value.encode(0)).transpose()?))
    }

    /// Reads a record. Unknown kinds are skipped: an abandoned upgrade may have left them.
    pub(super) fn decode(key: &[u8], value: Option<&[u8]>) -> Result<Option<Self>, FrameError> {
        let key = match RecordKey::decode(key) {
            Ok(key) => key,
            Err(FrameError::UnknownKey(_)) => return Ok(None),
            Err(error) => return Err(error),
        };

        let change = match value.map(|bytes| RecordValue::decode(key.key(), bytes)).transpose()? {
            Some(RecordValue::ShareSnapshot(value)) => Change::Snapshot(Snapshot {
                snapshot_epoch: value.snapshot_epoch,
                state_epoch: value.state_epoch,
                leader_epoch: LeaderEpoch(value.leader_epoch),
                start_offset: Offset(value.start_offset),
                delivery_complete_count: value.delivery_complete_count,
                create_ms: value.create_timestamp,
                write_ms: value.write_timestamp,
                batches: MergedBatches::of(value.state_batches.iter().map(StateBatch::from)),
            }),
            Some(RecordValue::ShareUpdate(value)) => Change::Update(Update {
                snapshot_epoch: value.snapshot_epoch,
                leader_epoch: LeaderEpoch(value.leader_epoch),
                write: StateWrite {
                    start_offset: Offset(value.start_offset),
                    delivery_complete_count: value.delivery_complete_count,
                    batches: value.state_batches.iter().map(StateBatch::from).collect(),
                },
            }),
            None if matches!(key, RecordKey::ShareUpdate(_)) => return Ok(None),
            None => Change::Tombstone,
        };

        let (RecordKey::ShareSnapshot(ShareSnapshotKey { group_id, topic_id, partition })
        | RecordKey::ShareUpdate(ShareUpdateKey { group_id, topic_id, partition })) = key;
        let key = SharePartitionKey {
            group: group_id.into(),
            topic_id,
            partition: PartitionIndex(partition),
        };
        Ok(Some(Self { key, change }))
    }
}
