//! Mirror checkpoints: the source partition state that the copied log does not contain. They are
//! stored in the target cluster, as a consumer group's offset metadata.

use headwater_client::admin::CommittedOffset;
use headwater_client::{Admin, TopicPartition};
use serde::{Deserialize, Serialize};

use super::Mirror;
use crate::error::Result;
use crate::exact::PartitionLog;

pub(super) const CHECKPOINT_GROUP: &str = "headwater-mirror";
const PARTITIONS_PER_REQUEST: usize = 1_000;

/// A mirrored partition's source leader epoch, and the time at which it was last caught up. This
/// checkpoint is stored before the first batch of each leader epoch is copied, so that the epoch of
/// the last mirrored record is known after a crash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Checkpoint {
    /// The source partition's leader epoch for offsets from `epoch_start` on; -1 if unknown.
    pub epoch: i32,
    epoch_start: i64,
    previous_epoch: i32,
    /// The last time at which the mirrored partition was empty or had all committed records of its
    /// source.
    pub caught_up_ms: i64,
    /// Whether the mirror partition may differ from the source partition, so that their records
    /// must be compared at switch-over.
    pub needs_verification: bool,
}

impl Checkpoint {
    /// Loads the mirror checkpoint of a target partition whose log end offset is `end_offset`. Also
    /// returns the end offset at which it was stored.
    pub(super) async fn load(copy: PartitionLog<'_>, end_offset: i64) -> Result<(Self, i64)> {
        let new = Self {
            epoch: -1,
            epoch_start: end_offset,
            previous_epoch: -1,
            caught_up_ms: copy.runtime.wall_clock_ms(),
            needs_verification: end_offset > 0,
        };
        if end_offset == 0 {
            return Ok((new, end_offset));
        }
        let mut listed = copy
            .admin
            .list_group_offsets(CHECKPOINT_GROUP, Some(std::slice::from_ref(copy.name)), false)
            .await?;
        let committed = listed.pop().map(|(_, committed)| committed).transpose()?.flatten();
        let stored = committed
            .and_then(|it| Some((serde_json::from_str::<Self>(&it.metadata).ok()?, it.offset)));
        Ok(match stored {
            Some((stored, offset)) if end_offset > stored.epoch_start => (stored, offset),
            Some((stored, offset)) if end_offset == stored.epoch_start => {
                (Self { epoch: stored.previous_epoch, ..stored }, offset)
            }
            _ => (new, end_offset),
        })
    }

    /// The updated checkpoint for appending a batch of leader epoch `epoch` to the mirror partition
    /// at `end_offset`.
    pub(super) fn in_epoch(self, epoch: i32, end_offset: i64) -> Self {
        if epoch == self.epoch {
            self
        } else {
            Self { epoch, epoch_start: end_offset, previous_epoch: self.epoch, ..self }
        }
    }

    pub(super) fn at(&self, end_offset: i64) -> CommittedOffset {
        CommittedOffset {
            metadata: serde_json::to_string(self).expect("it has only numbers"),
            ..end_offset.into()
        }
    }
}

pub(super) async fn store(
    target: &Admin,
    checkpoints: &[(TopicPartition, CommittedOffset)],
) -> Result<()> {
    for checkpoints in checkpoints.chunks(PARTITIONS_PER_REQUEST) {
        let outcomes = target.alter_group_offsets(CHECKPOINT_GROUP, checkpoints.to_vec()).await?;
        outcomes.into_iter().try_for_each(|(_, outcome)| outcome)?;
    }
    Ok(())
}

impl Mirror<'_> {
    /// Commits each mirrored partition's checkpoint, with its latest timestamp, to the checkpoint
    /// group in the target cluster. This also keeps that group's offsets from expiring.
    pub(super) async fn store_checkpoints(&self) -> Result<()> {
        let copying =
            self.partitions.iter().filter(|(name, _)| self.topics[&name.topic].is_copying());
        let checkpoints =
            copying.filter_map(|(name, it)| Some((name.clone(), it.checkpoint?.at(it.copy.end))));
        store(&self.clusters.target, &Vec::from_iter(checkpoints)).await
    }

    /// Deletes this mirror's checkpoints. Their consumer group is deleted only if no other mirror
    /// has checkpoints in it.
    pub(super) async fn delete_checkpoints(&self) -> Result<()> {
        let target = &self.clusters.target;
        let stored = target
            .list_group_offsets(CHECKPOINT_GROUP, None, false)
            .await?
            .into_iter()
            .map(|(name, _)| name);
        let (own, others): (Vec<_>, Vec<_>) =
            stored.partition(|name| self.partitions.contains_key(name));
        if own.is_empty() {
            Ok(())
        } else if others.is_empty() {
            Ok(target
                .delete_groups(&[CHECKPOINT_GROUP.to_owned()])
                .await
                .into_iter()
                .try_for_each(|(_, it)| it)?)
        } else {
            Ok(target
                .delete_group_offsets(CHECKPOINT_GROUP, &own)
                .await?
                .into_iter()
                .try_for_each(|(_, it)| it)?)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stored_form_does_not_change() {
        let stored = r#"{"epoch":4,"epoch_start":70,"previous_epoch":2,"caught_up_ms":1000,"needs_verification":true}"#;
        let checkpoint = Checkpoint {
            epoch: 4,
            epoch_start: 70,
            previous_epoch: 2,
            caught_up_ms: 1_000,
            needs_verification: true,
        };
        assert_eq!(serde_json::from_str::<Checkpoint>(stored).ok(), Some(checkpoint));
        assert_eq!(checkpoint.at(90).metadata, stored);
    }
}
