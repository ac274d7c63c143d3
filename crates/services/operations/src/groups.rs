//! The offsets of consumer, streams and share groups.

use std::collections::BTreeMap;

use headwater_client::admin::CommittedOffset;
use headwater_client::{Admin, ErrorCode, TopicPartition};

use crate::error::{Error, Result};

/// The consumer group in which a restore commits offsets, to record which partitions it is writing
/// to.
pub(crate) const MARKER_GROUP: &str = "headwater-restore";

pub(crate) type GroupOffsets = BTreeMap<TopicPartition, CommittedOffset>;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Group {
    pub id: String,
    pub is_share: bool,
}

/// The groups, and whether each has members.
pub(crate) async fn list(admin: &Admin) -> Result<BTreeMap<Group, bool>> {
    let listed =
        admin.list_groups(&[], &[]).await?.into_iter().filter(|it| it.group_id != MARKER_GROUP);
    let groups = listed.map(|it| {
        // Treat a group without a state as empty, because brokers before Kafka 2.6 report none.
        let has_members = !["Empty", "Dead", ""].contains(&it.group_state.as_str());
        (
            Group { is_share: it.group_type.eq_ignore_ascii_case("share"), id: it.group_id },
            has_members,
        )
    });
    Ok(groups.collect())
}

impl Group {
    /// Fetches the group's committed offsets, excluding those in open transactions, or a share
    /// group's start offsets. A share partition without lag is advanced to its entry in
    /// `earlier_ends`, the log end offsets read before this call.
    pub(crate) async fn offsets(
        &self,
        admin: &Admin,
        earlier_ends: &BTreeMap<TopicPartition, i64>,
    ) -> Result<GroupOffsets> {
        let mut offsets = GroupOffsets::new();
        if self.is_share {
            for (partition, listed) in admin.list_share_group_offsets(&self.id, None).await? {
                let Some(listed) = listed? else { continue };
                // Use the end offset for a share group without lag, because its reported start
                // offset can precede the most recently acknowledged records.
                let finished = earlier_ends.get(&partition).filter(|_| listed.lag == Some(0));
                offsets.insert(
                    partition,
                    finished
                        .map_or(listed.start_offset, |end| listed.start_offset.max(*end))
                        .into(),
                );
            }
        } else {
            for (partition, listed) in admin.list_group_offsets(&self.id, None, false).await? {
                offsets.extend(listed?.map(|it| (partition, it)));
            }
        }
        Ok(offsets)
    }

    pub(crate) async fn set_offsets(&self, admin: &Admin, offsets: GroupOffsets) -> Result<()> {
        let id = &self.id;
        let outcomes = if self.is_share {
            admin
                .alter_share_group_offsets(
                    id,
                    offsets.into_iter().map(|(name, it)| (name, it.offset)).collect(),
                )
                .await
        } else {
            admin.alter_group_offsets(id, offsets.into_iter().collect()).await
        };
        match outcomes.and_then(|each| each.into_iter().try_for_each(|(_, outcome)| outcome)) {
            Err(error)
                if error.is(ErrorCode::UnknownMemberId) || error.is(ErrorCode::NonEmptyGroup) =>
            {
                Err(Error::Refused(format!(
                    "The group {id} has members, so its offsets cannot be set. Stop them, and \
                     repeat this command."
                )))
            }
            outcome => Ok(outcome?),
        }
    }
}
