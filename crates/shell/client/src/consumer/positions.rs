//! Resolves fetch positions: committed offsets, offset resets, and validation after a leader
//! change.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use headwater_base::{ErrorCode, TopicPartition};
use headwater_protocol::messages::offset_for_leader_epoch_request::{
    OffsetForLeaderEpochRequest, OffsetForLeaderPartition, OffsetForLeaderTopic,
};

use super::Core;
use super::config::ResetPolicy;
use super::state::{Continuity, DeferredWork, Position};
use crate::admin::group_offsets::OffsetFetchIdentity;
use crate::admin::{Each, OffsetSpec};
use crate::error::{Error, ErrorKind, Result, check};
use crate::net::routing::Target;
use crate::net::spread::by_topic;
use crate::position::LogPosition;

/// Partitions with the value of their seek counter at the start of an offset lookup, so that a
/// later seek invalidates the result.
type Versioned = BTreeMap<TopicPartition, u64>;

/// Makes one attempt to initialize, reset or validate the fetch positions that need it. Returns
/// whether any did.
pub(super) async fn resolve(core: &Rc<Core>) -> bool {
    let mut committed = Versioned::new();
    let mut resets = Vec::new();
    let mut checks = Vec::new();

    {
        let state = core.state.borrow();
        for (key, it) in state.partitions.active() {
            if it.failed
                || it.continuity != Continuity::Intact
                || core.cluster.now() < it.rest_until
            {
                continue;
            }
            match (it.position, it.reset) {
                (_, Some(spec)) => resets.push((key.clone(), it.version, spec)),
                (None, None) if it.hold == DeferredWork::Everything => {}
                (None, None) => {
                    committed.insert(key.clone(), it.version);
                }
                (Some(position), None) => {
                    let epoch = core.cluster.known_leader_epoch(key);
                    if position.epoch >= 0 && epoch > it.checked_epoch.max(position.epoch) {
                        checks.push((key.clone(), it.version, position, epoch));
                    }
                }
            }
        }
    }

    let any = !(committed.is_empty() && resets.is_empty() && checks.is_empty());
    if !committed.is_empty() {
        initialize_positions(core, committed).await;
    }
    if !resets.is_empty() {
        reset(core, resets).await;
    }
    if !checks.is_empty() {
        validate(core, checks).await;
    }

    core.check_suspects().await || any
}

/// Initializes positions from the committed offsets, or else from `auto.offset.reset`.
async fn initialize_positions(core: &Rc<Core>, mut keys: Versioned) {
    let mut found: BTreeMap<TopicPartition, LogPosition> = BTreeMap::new();
    if core.config.group.is_some() {
        let partitions: Vec<TopicPartition> = keys.keys().cloned().collect();
        match core.committed(&partitions).await {
            Ok(answers) => {
                for (key, answer) in answers {
                    match answer {
                        Ok(Some(it)) => {
                            found.insert(key, LogPosition::from(&it));
                        }
                        Ok(None) => {}
                        // A failed lookup does not mean that no offset is committed. Retry instead
                        // of applying the reset policy.
                        Err(error) => {
                            keys.remove(&key);
                            core.back_off(&key);
                            core.state.borrow_mut().tell(error);
                        }
                    }
                }
            }
            // Back off without reporting retriable or membership errors; a fenced member also gets
            // the error in its heartbeat response.
            Err(error)
                if error.retriable()
                    || (core.is_modern()
                        && (error.is(ErrorCode::StaleMemberEpoch)
                            || error.is(ErrorCode::UnknownMemberId))) =>
            {
                keys.keys().for_each(|key| core.back_off(key));
                return;
            }
            Err(error) => {
                core.state.borrow_mut().tell(error);
                keys.keys().for_each(|key| core.back_off(key));
                return;
            }
        }
    }

    for (key, version) in keys {
        let position = found.get(&key).copied();
        let mut state = core.state.borrow_mut();
        let reports = state.reports_discontinuities;
        let Some(it) = state.partitions.get_mut(&key).filter(|it| it.version == version) else {
            continue;
        };
        if it.position.is_some() {
            continue;
        }

        it.position =
            position.map(|found| Position { offset: found.offset, epoch: found.leader_epoch });
        if let Some(position) = position.filter(|_| reports) {
            it.topic_id = position.topic_id;
        }
        if position.is_none() {
            drop(state);
            apply_policy(core, &key, None);
        }
    }
}

/// Applies `auto.offset.reset` to a partition whose position is missing or out of range.
pub(super) fn apply_policy(core: &Core, key: &TopicPartition, position: Option<i64>) {
    let spec = match core.config.reset {
        ResetPolicy::Earliest => Some(OffsetSpec::Earliest),
        ResetPolicy::Latest => Some(OffsetSpec::Latest),
        ResetPolicy::ByDuration(ms) => {
            let ago = i64::try_from(ms).unwrap_or(i64::MAX);
            let then = core.cluster.runtime().wall_clock_ms().saturating_sub(ago);
            Some(OffsetSpec::Timestamp(then.max(0)))
        }
        ResetPolicy::None => None,
    };

    let mut state = core.state.borrow_mut();
    let reports = state.reports_discontinuities;
    let Some(it) = state.partitions.get_mut(key) else { return };
    match spec {
        _ if reports && position.is_some() => it.suspect(),
        Some(spec) => {
            if let Some(position) = position {
                tracing::warn!(
                    partition = %key,
                    position,
                    to = ?spec,
                    "the fetch position is out of range; resetting the offset"
                );
            }
            it.seek(it.position, Some(spec));
        }
        None => {
            it.failed = true;
            let message = match position {
                Some(offset) => format!(
                    "Fetch position {offset} is out of range for partition {key} and no reset \
                     policy is configured"
                ),
                None => format!("Undefined offset with no reset policy for partitions: [{key}]"),
            };
            state.tell(Error::new(ErrorKind::NoOffset, message));
        }
    }
}

/// Looks up the target offsets of pending resets.
async fn reset(core: &Rc<Core>, resets: Vec<(TopicPartition, u64, OffsetSpec)>) {
    let deadline = core.cluster.after_ms(core.config.client.request_timeout_ms);
    let questions = resets.iter().map(|(key, _, spec)| (key.clone(), *spec)).collect();
    let answers = core.cluster.list_offsets(questions, core.config.isolation, deadline).await;
    let mut answers: BTreeMap<TopicPartition, _> = answers.into_iter().collect();

    for (key, version, spec) in resets {
        let answer = answers.remove(&key);
        let mut state = core.state.borrow_mut();
        let Some(it) = state.partitions.get_mut(&key).filter(|it| it.version == version) else {
            continue;
        };

        match answer {
            Some(Ok(found)) if found.offset >= 0 => {
                it.seek(Some(Position { offset: found.offset, epoch: found.leader_epoch }), None);
                if matches!(spec, OffsetSpec::Latest) {
                    it.high_watermark = Some(found.offset);
                }
            }
            // All records are older than the timestamp, so reset to the log end.
            Some(Ok(_)) => it.reset = Some(OffsetSpec::Latest),
            Some(Err(error)) if !error.retriable() => {
                it.failed = true;
                state.tell(error);
            }
            _ => {
                drop(state);
                core.back_off(&key);
            }
        }
    }
}

/// Validates positions with new leaders. A position after the end offset of its epoch means that
/// the log was truncated (KIP-320).
async fn validate(core: &Rc<Core>, checks: Vec<(TopicPartition, u64, Position, i32)>) {
    let questions = checks
        .iter()
        .map(|(key, _, position, epoch)| (key.clone(), (position.epoch, *epoch)))
        .collect();
    let mut answers = core.epoch_end_offsets(questions).await;
    let reports = core.state.borrow().reports_discontinuities;

    for (key, version, position, epoch) in checks {
        let answer = answers.remove(&key);
        let mut state = core.state.borrow_mut();
        let Some(it) = state.partitions.get_mut(&key).filter(|it| it.version == version) else {
            continue;
        };
        if it.position != Some(position) {
            continue;
        }

        it.checked_epoch = epoch;
        match answer {
            Some(Ok((_, end))) if reports && end < position.offset => it.suspect(),
            Some(Ok((end_epoch, end))) if end >= 0 && end < position.offset => {
                tracing::warn!(
                    partition = %key,
                    end_offset = %end,
                    position = %position.offset,
                    "the log was truncated before the position"
                );
                if core.config.reset == ResetPolicy::None {
                    it.failed = true;
                    let message = format!(
                        "Detected log truncation with diverging offset {end} for partition {key}"
                    );
                    state.tell(Error::new(ErrorKind::NoOffset, message));
                } else {
                    it.seek(Some(Position { offset: end, epoch: end_epoch }), None);
                    it.checked_epoch = epoch;
                }
            }
            Some(Ok((_, end))) if end < 0 => {
                drop(state);
                apply_policy(core, &key, Some(position.offset));
            }
            // The position is valid, but discard records buffered from an earlier leader, because
            // they may have been truncated.
            Some(Ok(_)) if it.fetch_epoch < epoch => it.drop_fetched(),
            Some(Ok(_)) => {}
            // Skip validation if the broker lacks OffsetForLeaderEpoch. Retriable errors are
            // retried.
            Some(Err(error)) if !error.retriable() => {}
            _ => {
                it.checked_epoch = -1;
                drop(state);
                core.back_off(&key);
            }
        }
    }
}

impl Core {
    /// Delays the next request for a partition by `retry.backoff.ms`.
    pub(super) fn back_off(&self, key: &TopicPartition) {
        let wait = self.config.client.retry_backoff.after(1, self.cluster.runtime().random_u64());
        let until = self.cluster.after_ms(wait);
        if let Some(it) = self.state.borrow_mut().partitions.get_mut(key) {
            it.rest_until = until;
        }
    }

    /// Sends OffsetForLeaderEpoch requests. For each partition, `epochs` holds the leader epoch to
    /// look up and the current leader epoch. Each result is a leader epoch and its end offset.
    pub(super) async fn epoch_end_offsets(
        &self,
        epochs: Vec<(TopicPartition, (i32, i32))>,
    ) -> BTreeMap<TopicPartition, Result<(i32, i64)>> {
        let deadline = self.cluster.after_ms(self.config.client.request_timeout_ms);
        let ends = self
            .cluster
            .spread("offsetForLeaderEpoch", epochs, deadline, async |link, batch| {
                // After a further election, every retry with the given epoch would be fenced.
                let renew = |(key, (epoch, current)): (TopicPartition, (i32, i32))| {
                    let known =
                        if current < 0 { -1 } else { self.cluster.known_leader_epoch(&key) };
                    (key, (epoch, current.max(known)))
                };
                let batch = batch.into_iter().map(renew).collect();

                let partition = |(partition, (leader_epoch, current)): (i32, (i32, i32))| {
                    OffsetForLeaderPartition {
                        partition,
                        current_leader_epoch: current,
                        leader_epoch,
                    }
                };
                let topic = |(topic, partitions): (String, Vec<_>)| OffsetForLeaderTopic {
                    topic,
                    partitions: partitions.into_iter().map(partition).collect(),
                };
                let topics = by_topic(batch).into_iter().map(topic).collect();
                let request = OffsetForLeaderEpochRequest { replica_id: -1, topics };
                let response = self.cluster.ask(link, &request, deadline).await?;

                let mut ends = Vec::new();
                for topic in response.topics {
                    for it in topic.partitions {
                        let key = crate::admin::partition(&topic.topic, it.partition);
                        ends.push((
                            key,
                            check(it.error_code).map(|()| (it.leader_epoch, it.end_offset)),
                        ));
                    }
                }
                Ok(ends)
            })
            .await;

        ends.into_iter().collect()
    }

    /// Fetches the group's committed offsets for these partitions.
    pub(super) async fn committed(
        &self,
        partitions: &[TopicPartition],
    ) -> Result<Each<TopicPartition, Option<crate::admin::CommittedOffset>>> {
        let group = self.group()?;
        let deadline = self.cluster.after_ms(self.config.client.api_timeout_ms);
        let target = Target::Group(group.to_owned());

        self.cluster
            .attempts("committed", deadline, async || {
                let link = self.cluster.route(&target, deadline).await?;
                let asker = self.asker();
                let answer = self
                    .cluster
                    .fetch_offsets(&link, group, Some(partitions), true, &asker, deadline)
                    .await;
                let answer = answer.and_then(|answers| {
                    let unstable = |error: &Error| error.is(ErrorCode::UnstableOffsetCommit);
                    let waits = answers
                        .iter()
                        .filter_map(|(_, it)| it.as_ref().err())
                        .find(|it| unstable(it));
                    waits.map_or(Ok(()), |error| Err(error.clone())).map(|()| answers)
                });

                if answer.as_ref().is_err_and(|error| {
                    error.retriable() && error.code() != Some(ErrorCode::UnstableOffsetCommit)
                }) {
                    self.cluster.lost(&target);
                }
                match answer {
                    // Make STALE_MEMBER_EPOCH retriable, because the next heartbeat returns the new
                    // member epoch.
                    Err(error)
                        if error.is(ErrorCode::StaleMemberEpoch) && self.identity().is_some() =>
                    {
                        Err(Error::timeout(error.message()))
                    }
                    answer => answer,
                }
            })
            .await
    }

    /// The identity for OffsetFetch. Only KIP-848 members send their id and epoch.
    fn asker(&self) -> OffsetFetchIdentity {
        match self.identity().filter(|_| self.is_modern()) {
            Some((member_epoch, member_id, _)) => {
                OffsetFetchIdentity { member_id: Some(member_id), member_epoch }
            }
            None => OffsetFetchIdentity::default(),
        }
    }
}

/// The delay after a failed fetch, and between metadata refreshes.
pub(super) const PAUSE: Duration = Duration::from_millis(50);
