//! Offset commits.

use std::collections::BTreeMap;
use std::rc::Rc;

use headwater_base::{ErrorCode, TopicPartition};
use headwater_macros::boxed;
use headwater_protocol::ApiKey;
use headwater_protocol::messages::offset_commit_request::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use headwater_runtime::Tick;

use super::group::{Member, Offsets};
use super::{Consumer, Core};
use crate::admin::{CommittedOffset, Each};
use crate::error::{Error, ErrorReason, Result, check};
use crate::net::routing::Target;
use crate::net::spread::by_topic;

/// The highest OffsetCommit version that uses topic names.
const COMMIT_BY_NAME: i16 = 9;
/// The `CommitFailedException` messages for a lost membership: detected locally, or reported by the
/// coordinator.
const NO_MEMBER: &str = "Offset commit cannot be completed since the consumer is not part of an \
                         active group for auto partition assignment; it is likely that the \
                         consumer was kicked out of the group.";
const REBALANCED: &str = "Commit cannot be completed since the group has already rebalanced and \
    assigned the partitions to another member. This means that the time between subsequent calls \
    to poll() was longer than the configured max.poll.interval.ms, which typically implies that \
    the poll loop is spending too much time message processing. You can address this either by \
    increasing max.poll.interval.ms or by reducing the maximum size of batches returned in poll() \
    with max.poll.records.";

impl Consumer {
    /// The group's committed offsets of partitions; `None` where there is none.
    ///
    /// # Errors
    /// `group.id` is not set, or the request to the coordinator fails.
    #[boxed]
    pub async fn committed(
        &self,
        partitions: &[TopicPartition],
    ) -> Result<Each<TopicPartition, Option<CommittedOffset>>> {
        self.core.committed(partitions).await
    }

    /// Commits the positions of all assigned partitions, which marks all polled records as
    /// processed.
    ///
    /// # Errors
    /// `group.id` is not set, the coordinator rejects the commit, or the consumer is no longer a
    /// member, so that its partitions may have been reassigned (`CommitFailedException`;
    /// UNKNOWN_MEMBER_ID or ILLEGAL_GENERATION).
    #[boxed]
    pub async fn commit(&self) -> Result<()> {
        let positions = self.core.positions();
        self.commit_offsets(positions).await
    }

    /// Commits these offsets, each the next one to read.
    ///
    /// ```no_run
    /// # use headwater_client::{ConsumedRecord, Consumer, Result};
    /// # async fn f(consumer: &Consumer, record: ConsumedRecord<'_>) -> Result<()> {
    /// consumer.commit_offsets([(record.place(), (record.offset() + 1).into())].into()).await
    /// # }
    /// ```
    ///
    /// # Errors
    /// As [`Consumer::commit`].
    #[boxed]
    pub async fn commit_offsets(
        &self,
        offsets: BTreeMap<TopicPartition, CommittedOffset>,
    ) -> Result<()> {
        self.core.commit(offsets, self.core.is_subscribed(), Tick::NEVER).await
    }
}

/// A consumer's identity in its group.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct GroupMetadata {
    /// `group.id`.
    pub group: String,
    /// Generation, or the member's epoch in the consumer protocol; −1 without a membership.
    pub generation: i32,
    /// The member's id.
    pub member_id: String,
    /// `group.instance.id`.
    pub instance_id: Option<String>,
}

impl GroupMetadata {
    /// Creates the group metadata for a group member that is not a [`Consumer`], such as a member
    /// of a streams group.
    #[must_use]
    pub fn new(group: &str, member_id: &str, generation: i32) -> GroupMetadata {
        GroupMetadata {
            group: group.to_owned(),
            generation,
            member_id: member_id.to_owned(),
            instance_id: None,
        }
    }
}

impl Consumer {
    /// The group metadata that a transaction needs to commit this consumer's offsets.
    ///
    /// # Errors
    /// `group.id` is not set, or the consumer is subscribed but not currently a member.
    pub fn group_metadata(&self) -> Result<GroupMetadata> {
        let group = self.core.group()?.to_owned();
        let identity = self.core.identity();
        if self.core.is_subscribed() && identity.is_none() {
            return Err(Error::api(ErrorCode::UnknownMemberId, Some(NO_MEMBER.to_owned())));
        }
        let (generation, member_id, instance_id) = identity.unwrap_or_else(non_member_identity);
        Ok(GroupMetadata { group, generation, member_id, instance_id })
    }
}

impl Core {
    /// Starts an auto-commit of the current positions in the background, if one is due.
    pub(super) fn commit_when_due(self: &Rc<Self>) {
        let Some(interval) = self.config.auto_commit_ms else { return };
        if self.cluster.now() < self.next_commit.get() {
            return;
        }
        self.next_commit.set(self.cluster.after_ms(interval));
        let core = self.clone();
        let positions = self.positions();
        let by_member = self.is_subscribed();
        core.commits.set(core.commits.get() + 1);
        let number = core.commits.get();
        self.cluster.runtime().spawn_detached("consumer-commit", async move {
            if let Err(error) =
                core.send_commit(positions, by_member, Tick::NEVER, Some(number)).await
            {
                tracing::warn!(%error, "cannot commit offsets");
            }
        });
    }

    /// The time at which a waiting poll must auto-commit. With an interval of 0, each poll commits
    /// once.
    pub(super) fn commit_due(&self) -> Tick {
        match self.config.auto_commit_ms {
            Some(1..) => self.next_commit.get(),
            _ => Tick::NEVER,
        }
    }

    /// The positions of the assigned partitions, as offsets to commit.
    pub(super) fn positions(&self) -> Offsets {
        let state = self.state.borrow();
        state
            .partitions
            .iter()
            .filter_map(|(key, it)| Some((key.clone(), it.log_position()?.into())))
            .collect()
    }

    /// Revokes a subscription's partitions and makes the final commit, on close or unsubscribe.
    pub(super) async fn commit_at_the_end(&self, deadline: Tick) -> Result<()> {
        let subscribed = self.is_subscribed();
        let offsets = match self.config.auto_commit_ms {
            _ if subscribed => self.revoke_all(),
            Some(_) => self.positions(),
            None => return Ok(()),
        };
        self.commit(offsets, subscribed, deadline).await
    }

    /// Whether the consumer has subscribed, so that its group assigns its partitions rather than
    /// the application.
    pub(super) fn is_subscribed(&self) -> bool {
        self.membership.borrow().subscription.is_some()
    }

    /// Commits offsets, retrying until `deadline` but for at most `default.api.timeout.ms`. If
    /// `by_member` is set, the commit is never sent without the member's identity, even if the
    /// consumer leaves the group meanwhile.
    #[boxed]
    pub(super) async fn commit(
        &self,
        offsets: Offsets,
        by_member: bool,
        deadline: Tick,
    ) -> Result<()> {
        self.commits.set(self.commits.get() + 1);
        self.send_commit(offsets, by_member, deadline, None).await
    }

    /// Sends a commit with retries. A commit with a `number` is abandoned once a newer one starts,
    /// so that it cannot overwrite it.
    async fn send_commit(
        &self,
        offsets: Offsets,
        by_member: bool,
        deadline: Tick,
        number: Option<u64>,
    ) -> Result<()> {
        let group = self.group()?;
        if offsets.is_empty() {
            return Ok(());
        }

        let mut request = commit_request(group, offsets);
        let deadline = deadline.min(self.cluster.after_ms(self.config.client.api_timeout_ms));
        let target = Target::Group(group.to_owned());
        let mut sent = -1;

        self.cluster
            .attempts("commit", deadline, async || {
                let link = self.cluster.route(&target, deadline).await?;
                let version = link.ready().await?.pick(ApiKey::OffsetCommit, 2, COMMIT_BY_NAME)?;
                if number.is_some_and(|number| self.commits.get() != number) {
                    return Ok(());
                }

                // Read the member identity on each attempt, because the member epoch may have
                // changed.
                let identity = self.identity();
                if by_member && identity.is_none() {
                    return Err(Error::api(ErrorCode::UnknownMemberId, Some(NO_MEMBER.to_owned()))
                        .with_reason(ErrorReason::NotAMember));
                }
                let (epoch, member_id, instance_id) = identity.unwrap_or_else(non_member_identity);
                sent = epoch;
                request.generation_id_or_member_epoch = epoch;
                (request.member_id, request.group_instance_id) = (member_id, instance_id);

                let answer = self.cluster.exchange(&link, version, &request, deadline).await;
                let answer = answer.and_then(|response| {
                    let mut partitions = response.topics.iter().flat_map(|topic| &topic.partitions);
                    partitions.try_for_each(|it| check(it.error_code))
                });
                match answer {
                    Err(error) if error.retriable() => {
                        self.cluster.lost(&target);
                        Err(error)
                    }
                    // Make STALE_MEMBER_EPOCH retriable, because the next heartbeat returns the new
                    // member epoch.
                    Err(error)
                        if error.is(ErrorCode::StaleMemberEpoch) && self.may_repeat(&request) =>
                    {
                        Err(Error::timeout(error.message()))
                    }
                    answer => answer,
                }
            })
            .await
            .map_err(|error| self.note_refused_commit(error, sent))
    }

    /// Whether a commit with a stale epoch may be retried: the consumer is still a KIP-848 member.
    /// The Java client retries only commits before a revocation, and fails the application's
    /// commits.
    fn may_repeat(&self, request: &OffsetCommitRequest) -> bool {
        self.is_modern() && self.identity().is_some() && !request.member_id.is_empty()
    }

    /// Converts the error of a rejected commit. With the classic protocol, also updates the
    /// membership state.
    fn note_refused_commit(&self, error: Error, generation: i32) -> Error {
        if self.is_modern() {
            return match error.code() {
                Some(ErrorCode::StaleMemberEpoch) => {
                    let message =
                        format!("OffsetCommit failed with stale member epoch. {}", error.message());
                    Error::api(ErrorCode::StaleMemberEpoch, Some(message))
                }
                Some(ErrorCode::UnknownMemberId) => {
                    let message =
                        format!("OffsetCommit failed with unknown member ID. {}", error.message());
                    Error::api(ErrorCode::UnknownMemberId, Some(message))
                }
                _ => error,
            };
        }

        if let (Some(code), Some(group)) = (error.code(), &self.member) {
            if let Member::Classic(it) = &mut *group.borrow_mut() {
                it.commit_refused(generation, code);
            }
            group.wake();
        }

        match error.code() {
            Some(code @ (ErrorCode::UnknownMemberId | ErrorCode::IllegalGeneration))
                if error.reason() != Some(&ErrorReason::NotAMember) =>
            {
                Error::api(code, Some(REBALANCED.to_owned()))
            }
            _ => error,
        }
    }
}

/// The non-member identity, used to commit offsets of manually assigned partitions.
fn non_member_identity() -> (i32, String, Option<String>) {
    (-1, String::new(), None)
}

fn commit_request(group: &str, offsets: Offsets) -> OffsetCommitRequest {
    let partition = |(partition_index, it): (i32, CommittedOffset)| OffsetCommitRequestPartition {
        partition_index,
        committed_offset: it.offset,
        committed_leader_epoch: it.leader_epoch,
        committed_metadata: Some(it.metadata),
    };
    let topic =
        |(name, partitions): (String, Vec<(i32, CommittedOffset)>)| OffsetCommitRequestTopic {
            name,
            partitions: partitions.into_iter().map(partition).collect(),
            ..OffsetCommitRequestTopic::default()
        };
    OffsetCommitRequest {
        group_id: group.to_owned(),
        topics: by_topic(offsets.into_iter().collect()).into_iter().map(topic).collect(),
        ..OffsetCommitRequest::default()
    }
}
