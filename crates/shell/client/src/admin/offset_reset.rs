//! The rules of `kafka-consumer-groups --reset-offsets`.

use std::collections::BTreeMap;

use headwater_base::{ErrorCode, TopicPartition};
use headwater_macros::boxed;

use super::{Admin, CommittedOffset, IsolationLevel, OffsetSpec, only};
use crate::error::{Error, ErrorKind, Result};

type Offsets = BTreeMap<TopicPartition, i64>;

/// Where a reset moves a group. An offset before the log's start or after its end becomes that
/// start or end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum OffsetReset {
    /// Resets to the log start offset.
    Earliest,
    /// Resets to the log end offset.
    Latest,
    /// Resets to the given offset.
    Offset(i64),
    /// Shifts the committed offset by this amount, which may be negative.
    ShiftBy(i64),
    /// Resets to the first record at or after this time, in milliseconds since 1970, or to the log
    /// end if there is none.
    Timestamp(i64),
    /// Keeps the committed offset, or resets to the log end if there is none.
    Current,
}

/// The offsets that a reset commits.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct OffsetResetPlan {
    /// The new offset of each partition.
    pub offsets: BTreeMap<TopicPartition, i64>,
    /// The partitions that are reset to their log end because they have no record at or after the
    /// timestamp.
    pub without_record: Vec<TopicPartition>,
}

impl Admin {
    /// Computes a reset without committing it.
    ///
    /// # Errors
    /// [`ErrorKind::NoOffset`] for a shift without a committed offset, or the error of an offset
    /// lookup.
    #[boxed]
    pub async fn plan_offset_reset(
        &self,
        group: &str,
        partitions: &[TopicPartition],
        reset: OffsetReset,
    ) -> Result<OffsetResetPlan> {
        let mut without_record = Vec::new();
        let offsets = match reset {
            OffsetReset::Earliest => self.log_offsets(partitions, OffsetSpec::Earliest).await?,
            OffsetReset::Latest => self.log_offsets(partitions, OffsetSpec::Latest).await?,
            OffsetReset::Offset(offset) => {
                self.clamp_offsets(partitions.iter().map(|key| (key.clone(), offset)).collect())
                    .await?
            }
            OffsetReset::ShiftBy(distance) => {
                let current = self.committed_offsets(group).await?;
                self.clamp_offsets(shifted(partitions, &current, distance)?).await?
            }
            OffsetReset::Timestamp(time_ms) => {
                let mut offsets =
                    self.log_offsets(partitions, OffsetSpec::Timestamp(time_ms)).await?;
                without_record.extend(
                    offsets.iter().filter(|(_, offset)| **offset == -1).map(|(key, _)| key.clone()),
                );
                offsets.extend(self.log_offsets(&without_record, OffsetSpec::Latest).await?);
                offsets
            }
            OffsetReset::Current => {
                let current = self.committed_offsets(group).await?;
                let (known, unknown): (Vec<_>, Vec<_>) =
                    partitions.iter().cloned().partition(|key| current.contains_key(key));
                let mut offsets = self.log_offsets(&unknown, OffsetSpec::Latest).await?;
                offsets.extend(known.iter().map(|key| (key.clone(), current[key])));
                offsets
            }
        };

        Ok(OffsetResetPlan { offsets, without_record })
    }

    /// Computes a reset and commits it. The group must have no members; it need not exist.
    ///
    /// # Errors
    /// NON_EMPTY_GROUP, those of [`Admin::plan_offset_reset`], and the first commit that is
    /// refused.
    #[boxed]
    pub async fn reset_group_offsets(
        &self,
        group: &str,
        partitions: &[TopicPartition],
        reset: OffsetReset,
    ) -> Result<OffsetResetPlan> {
        let groups = [group.to_owned()];
        let active_state = match only(self.describe_consumer_groups(&groups).await) {
            Ok(description) => (!description.is_inactive()).then(|| description.state().to_owned()),
            Err(error) if error.is(ErrorCode::GroupIdNotFound) => {
                // No consumer group has this id, so check for an active streams group. Ignore a
                // failed lookup, because the coordinator rejects the offset commit anyway if the
                // group has members.
                let streams = only(self.describe_streams_groups(&groups).await).ok();
                streams.filter(|group| !group.members.is_empty()).map(|group| group.group_state)
            }
            Err(error) => return Err(error),
        };

        if let Some(state) = active_state {
            let message = format!(
                "Assignments can only be reset if the group '{group}' is inactive, but the current \
                 state is {state}."
            );
            return Err(Error::api(ErrorCode::NonEmptyGroup, Some(message)));
        }

        let plan = self.plan_offset_reset(group, partitions, reset).await?;
        let commits =
            plan.offsets.iter().map(|(key, offset)| (key.clone(), CommittedOffset::from(*offset)));
        let results = self.alter_group_offsets(group, commits.collect()).await?;
        results.into_iter().try_for_each(|(_, result)| result).map(|()| plan)
    }

    /// Moves each offset that is outside of its log to the log's start or end.
    ///
    /// # Errors
    /// An offset lookup fails.
    #[boxed]
    pub async fn clamp_offsets(
        &self,
        mut offsets: BTreeMap<TopicPartition, i64>,
    ) -> Result<BTreeMap<TopicPartition, i64>> {
        let partitions: Vec<TopicPartition> = offsets.keys().cloned().collect();
        let starts = self.log_offsets(&partitions, OffsetSpec::Earliest).await?;
        let ends = self.log_offsets(&partitions, OffsetSpec::Latest).await?;
        for (key, offset) in &mut offsets {
            *offset = (*offset).max(starts[key]).min(ends[key]);
        }
        Ok(offsets)
    }

    /// Looks up offsets. The result has an entry for every partition.
    async fn log_offsets(
        &self,
        partitions: &[TopicPartition],
        spec: OffsetSpec,
    ) -> Result<Offsets> {
        let wanted = partitions.iter().map(|key| (key.clone(), spec)).collect();
        let found = self.list_offsets(wanted, IsolationLevel::ReadUncommitted).await;
        found.into_iter().map(|(key, listed)| Ok((key, listed?.offset))).collect()
    }

    async fn committed_offsets(&self, group: &str) -> Result<Offsets> {
        let mut offsets = Offsets::new();
        for (key, committed) in self.list_group_offsets(group, None, false).await? {
            offsets.extend(committed?.map(|committed| (key, committed.offset)));
        }
        Ok(offsets)
    }
}

fn shifted(partitions: &[TopicPartition], current: &Offsets, distance: i64) -> Result<Offsets> {
    let shift = |key: &TopicPartition| {
        let message = || {
            format!(
                "Cannot shift offset for partition {key} since there is no current committed offset"
            )
        };
        let offset = current.get(key).ok_or_else(|| Error::new(ErrorKind::NoOffset, message()))?;
        // The addition wraps on overflow, as in Kafka's tool.
        Ok((key.clone(), offset.wrapping_add(distance)))
    };
    partitions.iter().map(shift).collect()
}
