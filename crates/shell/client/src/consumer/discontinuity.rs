//! Reports recreated topics, truncated logs and deleted records to the application instead of
//! applying `auto.offset.reset`. `position.rs` detects these cases.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::{ErrorCode, TopicPartition, Uuid};
use headwater_macros::boxed;

use super::state::{Assigned, Continuity, Position};
use super::{Consumer, Core};
use crate::admin::{
    Admin, CommittedOffset, ConfigResource, Each, IsolationLevel, OffsetSpec, ResourceType,
    TopicOrigins,
};
use crate::error::{Error, ErrorKind, Result};
use crate::net::cluster::Topics;
use crate::position::{Discontinuity, LogBounds, LogPosition, PositionCheck, is_other_topic};

/// The text before the topic id that this client stores in a committed offset's metadata.
const TOPIC_ID_PREFIX: &str = "headwater.topic.id=";

/// Stores the topic id in the committed offset's metadata. Commits identify topics by name, so
/// without the id a late commit would apply to a recreated topic.
impl From<LogPosition> for CommittedOffset {
    fn from(LogPosition { topic_id, offset, leader_epoch }: LogPosition) -> CommittedOffset {
        let metadata =
            if topic_id.is_zero() { String::new() } else { format!("{TOPIC_ID_PREFIX}{topic_id}") };
        CommittedOffset { offset, leader_epoch, metadata }
    }
}

/// Converts a committed offset to a log position. The topic id is zero (unknown) unless the
/// offset's metadata contains it in this client's format.
impl From<&CommittedOffset> for LogPosition {
    fn from(committed: &CommittedOffset) -> LogPosition {
        let topic_id =
            committed.metadata.strip_prefix(TOPIC_ID_PREFIX).and_then(|id| id.parse().ok());
        LogPosition {
            topic_id: topic_id.unwrap_or(Uuid::ZERO),
            offset: committed.offset,
            leader_epoch: committed.leader_epoch,
        }
    }
}

impl Consumer {
    /// From now on, an invalid position fails every poll with an [`Error::discontinuity`], until
    /// the program calls [`Consumer::resume_after`], seeks to a valid position or gives up the
    /// partition. No record after the discontinuity is returned before that. `auto.offset.reset`
    /// then applies only to partitions without a committed offset. A consumer that was not given
    /// `auto.offset.reset` does this from its start.
    ///
    /// The offsets from [`Consumer::positions`], and their commits, then include the topic id,
    /// which [`LogPosition::from`] extracts. [`Consumer::seek`] keeps a partition's topic id.
    pub fn report_discontinuities(&self) {
        let mut state = self.core.state.borrow_mut();
        state.reports_discontinuities = true;
        state.partitions.activate_all();
    }

    /// How often this consumer has kept a partition's offset although its topic was recreated,
    /// which can skip records of the new topic. Each time is also logged as a warning. It happens
    /// only with `auto.offset.reset` and without [`Consumer::report_discontinuities`].
    #[must_use]
    pub fn passed_recreations(&self) -> u64 {
        self.core.state.borrow().passed_recreations
    }

    /// Resumes a partition whose position became invalid by seeking to
    /// [`Discontinuity::resume_at`]. Does nothing if there was another seek or the partition was
    /// revoked since the discontinuity was reported.
    pub fn resume_after(&self, discontinuity: &Discontinuity) {
        if let Some(it) = self.core.state.borrow_mut().partitions.get_mut(&discontinuity.partition)
            && it.discontinuity() == Some(discontinuity)
        {
            it.seek_to_position(discontinuity.resume_at);
            self.core.wake.notify_one();
        }
    }

    /// Moves a partition to where `auto.offset.reset` points. With `none`, the next poll fails.
    pub fn reset_position(&self, partition: &TopicPartition) {
        super::positions::apply_policy(&self.core, partition, None);
        self.core.wake.notify_one();
    }

    /// As [`Consumer::seek`], for a position that the program has stored. Its leader epoch is
    /// checked before the first fetch, and after [`Consumer::report_discontinuities`] also its
    /// topic id.
    ///
    /// # Errors
    /// As [`Consumer::seek`].
    pub fn seek_to_position(
        &self,
        partition: &TopicPartition,
        position: LogPosition,
    ) -> Result<()> {
        self.seek(partition, position.offset)?;
        self.change(std::slice::from_ref(partition), |it| it.seek_to_position(position))
    }

    /// Returns the consumer's position in an assigned partition, once known. The position includes
    /// the topic id after [`Consumer::report_discontinuities`] was called and the first fetch has
    /// completed.
    #[must_use]
    pub fn log_position(&self, partition: &TopicPartition) -> Option<LogPosition> {
        self.core.state.borrow().partitions.get(partition)?.log_position()
    }

    /// Asks each partition's leader whether the given consumer position is still valid in its log,
    /// without consuming records. The partitions need not be assigned.
    #[boxed]
    pub async fn check_positions(
        &self,
        positions: Vec<(TopicPartition, LogPosition)>,
    ) -> Each<TopicPartition, PositionCheck> {
        self.core.check_positions(positions).await
    }

    /// Seeks back to a record that was polled but not processed. The position keeps its leader
    /// epoch, so that log truncation is still detected.
    pub(crate) fn rewind(&self, partition: &TopicPartition, offset: i64) {
        if let Some(it) = self.core.state.borrow_mut().partitions.get_mut(partition) {
            let epoch = it.position.map_or(-1, |position| position.epoch);
            it.seek(Some(Position { offset, epoch }), None);
            self.core.wake.notify_one();
        }
    }
}

impl Assigned {
    pub(super) fn log_position(&self) -> Option<LogPosition> {
        let Position { offset, epoch } = self.position.filter(|_| self.reset.is_none())?;
        Some(LogPosition { topic_id: self.topic_id, offset, leader_epoch: epoch })
    }

    fn seek_to_position(&mut self, position: LogPosition) {
        self.seek(Some(Position { offset: position.offset, epoch: position.leader_epoch }), None);
        self.topic_id = position.topic_id;
    }

    /// Compares the position's topic id with the metadata before a fetch. Returns whether the fetch
    /// may be sent.
    pub(super) fn accept_topic_id(&mut self, current: Uuid) -> bool {
        if is_other_topic(self.topic_id, current) {
            self.continuity = Continuity::Suspect;
            return false;
        }
        if self.topic_id.is_zero() {
            self.topic_id = current;
        }
        true
    }

    /// Notes the topic id of a fetch at `offset`. Returns true, and warns, if that offset comes
    /// from an earlier topic with the same name.
    pub(super) fn passes_recreation(&mut self, current: Uuid, offset: i64) -> bool {
        let earlier = std::mem::replace(&mut self.fetched_topic_id, current);
        let is_recreated = offset > 0 && is_other_topic(earlier, current);
        if is_recreated {
            tracing::warn!(
                topic = %self.topic,
                partition = self.partition,
                offset,
                "the topic was recreated and the consumer keeps its offset, which can skip \
                 records; call report_discontinuities to prevent that"
            );
        }
        is_recreated
    }
}

impl Core {
    /// Checks the positions that may no longer match the leader's log. Returns whether there were
    /// any.
    pub(super) async fn check_suspects(&self) -> bool {
        let mut versions = Vec::new();
        let mut positions = Vec::new();
        for (key, it) in self.state.borrow().partitions.active() {
            // Check a position only once the partition's buffer is empty, so that records fetched
            // from a deleted topic are returned first.
            if it.continuity == Continuity::Suspect
                && it.fetched.is_empty()
                && self.cluster.now() >= it.rest_until
                && let Some(position) = it.log_position()
            {
                versions.push(it.version);
                positions.push((key.clone(), position));
            }
        }

        if positions.is_empty() {
            return false;
        }

        for ((key, result), version) in
            self.check_positions(positions).await.into_iter().zip(versions)
        {
            self.back_off(&key);
            let state = &mut *self.state.borrow_mut();
            let Some(it) = state.partitions.get_mut(&key).filter(|it| it.version == version) else {
                continue;
            };
            match result {
                Ok(PositionCheck::Valid(position))
                    if is_other_topic(it.topic_id, position.topic_id) =>
                {
                    it.seek_to_position(position);
                }
                Ok(PositionCheck::Valid(position)) => {
                    it.topic_id = position.topic_id;
                    it.continuity = Continuity::Intact;
                }
                Ok(PositionCheck::Invalid(discontinuity)) => {
                    it.continuity = Continuity::Broken(Box::new(discontinuity));
                    state.may_have_discontinuity = true;
                }
                Err(error) if error.retriable() => {}
                Err(error) => state.tell(error),
            }
        }

        true
    }

    /// Reads the topics' `headwater.copy.origin`. Without DESCRIBE_CONFIGS, an exact copy cannot be
    /// distinguished from a recreated topic.
    async fn origins(&self, topics: BTreeSet<&str>) -> BTreeMap<String, Result<TopicOrigins>> {
        let request = |topic| {
            (
                ConfigResource::new(ResourceType::Topic, topic),
                Some(vec![TopicOrigins::SETTING.to_owned()]),
            )
        };
        let admin = Admin { cluster: self.cluster.clone() };
        let described =
            admin.describe_configs(topics.into_iter().map(request).collect(), false, false).await;
        let origins = described.into_iter().map(|(topic, entries)| match entries {
            Err(error) if error.retriable() => (topic.name, Err(error)),
            entries => {
                let entry =
                    entries.into_iter().flatten().find(|it| it.name == TopicOrigins::SETTING);
                (
                    topic.name,
                    Ok(TopicOrigins::parse(&entry.and_then(|it| it.value).unwrap_or_default())),
                )
            }
        });
        origins.collect()
    }

    /// Compares positions with their partitions' logs. The results are in the order of `positions`.
    async fn check_positions(
        &self,
        positions: Vec<(TopicPartition, LogPosition)>,
    ) -> Each<TopicPartition, PositionCheck> {
        let cluster = &self.cluster;
        let deadline = cluster.after_ms(self.config.client.request_timeout_ms);
        // Refresh the topic metadata first, because the cache may be older than the positions being
        // checked.
        let topics: BTreeSet<String> = positions.iter().map(|(key, _)| key.topic.clone()).collect();
        let topics = Topics::Named(topics.into_iter().collect());
        let refresh = async || cluster.refresh(&topics, false, deadline).await;
        let response = match cluster.attempts("checkPositions", deadline, refresh).await {
            Ok(response) => response,
            Err(error) => {
                return positions.into_iter().map(|(key, _)| (key, Err(error.clone()))).collect();
            }
        };
        // A deposed leader's log ends before later positions, which would look like a truncation.
        cluster.confirm_leaders(&topics, self.fetch_wait(), deadline).await;

        let mut topic_ids = BTreeMap::new();
        let mut epochs = Vec::new();
        let mut replaced = BTreeSet::new();
        for (key, position) in &positions {
            if let Some(topic) = cluster.inner.metadata.borrow().topic(&key.topic)
                && let Some(partition) = topic.partition(key.partition.0)
            {
                topic_ids.insert(key, topic.id);
                if is_other_topic(position.topic_id, topic.id) {
                    replaced.insert(key.topic.as_str());
                } else if (0..partition.leader_epoch).contains(&position.leader_epoch) {
                    // Send −1 as the current leader epoch, so that a retry after a leader election
                    // is not fenced.
                    epochs.push((key.clone(), (position.leader_epoch, -1)));
                }
            }
        }

        let list = async |spec| {
            let wanted = topic_ids.keys().map(|key| ((*key).clone(), spec)).collect();
            BTreeMap::from_iter(
                cluster.list_offsets(wanted, IsolationLevel::ReadUncommitted, deadline).await,
            )
        };
        let starts = list(OffsetSpec::Earliest).await;
        let ends = list(OffsetSpec::Latest).await;
        let epoch_ends = self.epoch_end_offsets(epochs).await;
        let origins = self.origins(replaced).await;

        let check = |key: &TopicPartition, position: LogPosition| {
            let (Some(&topic_id), Some(start), Some(end)) =
                (topic_ids.get(key), starts.get(key), ends.get(key))
            else {
                let topic =
                    response.topics.iter().find(|topic| topic.name.as_ref() == Some(&key.topic));
                topic.map_or(Ok(()), |topic| crate::error::check(topic.error_code))?;
                return Err(Error::api(ErrorCode::UnknownTopicOrPartition, None));
            };
            let epoch_end = match epoch_ends.get(key).cloned().transpose() {
                Err(error) if error.kind() == ErrorKind::UnsupportedVersion => None,
                result => result?,
            };
            let start_offset = start.clone()?.offset;
            let end_offset = end.clone()?.offset;

            let origins =
                origins.get(&key.topic).filter(|_| is_other_topic(position.topic_id, topic_id));
            let origins = origins.map(|it| it.as_ref().map_err(Error::clone)).transpose()?;
            let origin_end =
                origins.and_then(|it| it.end_offset(position.topic_id, key.partition.0));
            Ok(LogBounds { topic_id, start_offset, end_offset, epoch_end, origin_end }
                .check(key, position))
        };

        positions.iter().map(|(key, position)| (key.clone(), check(key, *position))).collect()
    }
}
