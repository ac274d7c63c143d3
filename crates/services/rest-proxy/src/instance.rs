//! One consumer instance: which records its client has received, its membership in the group, and
//! its credentials.

mod auto_commit;
mod eviction;
mod pace;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use headwater_client::config::RenewableToken;
use headwater_client::consumer::{ConsumerEvent, LogPosition, Offsets};
use headwater_client::shared::{ConsumerRecord, ConsumerRecords, SharedAdmin, SharedConsumer};
use headwater_client::{ErrorCode, TopicPartition};
use headwater_host::{Abandoned, AclOperation, Caller};
use tokio::sync::oneshot;
use tokio::time::Instant;

pub(crate) use self::auto_commit::AutoCommit;
pub(crate) use self::pace::Pace;
use crate::added_partitions::AddedPartitions;
use crate::error::{ErrorKind, Result};
use crate::format::Format;
use crate::warnings::Warnings;

/// How long a request for records waits for the first assignment, in addition to its timeout.
const JOIN_TIMEOUT: Duration = Duration::from_secs(15);
/// How long the next request waits for a connection to write the previous response. After that,
/// the response's records are returned again.
const RECEIPT_TIMEOUT: Duration = Duration::from_secs(2);
/// How long an instance waits for the partitions of a subscription, or for the committed offsets of
/// those that it gives up.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Clone)]
pub(crate) enum Subscription {
    None,
    Topics(Vec<String>),
    Pattern(String),
    /// The REST client has assigned partitions manually instead of subscribing.
    Manual,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Membership {
    /// The instance is a member of its group, or has no subscription.
    Settled,
    /// The instance has subscribed, and waits for its first assignment.
    Joining,
    /// The instance has left its group while it was idle. A poll or a commit joins again.
    Left,
}

/// By partition, the offset of the first record that the client has not received.
type Undelivered = BTreeMap<TopicPartition, i64>;

/// A response that was built, but may not reach a connection.
struct Delivery {
    receipt: oneshot::Receiver<()>,
    /// The polled records that are not in the response.
    rest: Undelivered,
}

/// The group of an instance whose consumer does not commit by itself, and starts at the end of a
/// partition without a committed offset. Until its first commit, only the instance knows where the
/// group is.
pub(crate) struct GroupAtLatest {
    pub name: String,
    pub warnings: Arc<Warnings>,
}

pub(crate) struct Instance {
    pub consumer: SharedConsumer,
    pub format: Format,
    pub default_timeout: Duration,
    /// Set with `auto.offset.reset=latest`.
    pub added_partitions: Option<AddedPartitions>,
    /// Set unless the instance or the server names `enable.auto.commit`.
    pub auto_commit: Option<AutoCommit>,
    /// Set if a response may have the records of several polls.
    pub pace: Option<Pace>,
    /// The consumer's token, if the instance was created with one.
    token: Option<RenewableToken>,
    /// Whether the current request has replaced `token`.
    is_renewed: bool,
    /// The user's groups in all tokens so far; `None` if they have differed.
    user_groups: Option<Vec<String>>,
    group_at_latest: Option<GroupAtLatest>,
    /// The positions before the consumer lost its partitions, as when its token expires.
    lost_positions: Offsets,
    /// The positions at which the instance left its group while it was idle, until the next poll.
    evicted_at: Option<Offsets>,
    /// By partition, the offset of the first record that was polled since its assignment.
    first_polled: BTreeMap<TopicPartition, i64>,
    subscription: Subscription,
    membership: Membership,
    undelivered: Undelivered,
    delivery: Option<Delivery>,
    /// By partition, the furthest position in the log that the consumer has read. It supplies the
    /// topic id and leader epoch for offsets that the client names.
    furthest: BTreeMap<TopicPartition, LogPosition>,
    last_used: Instant,
    /// The longest time between two requests so far.
    longest_pause: Duration,
}

impl Instance {
    pub(crate) fn new(
        consumer: SharedConsumer,
        caller: &Caller,
        token: Option<RenewableToken>,
        group_at_latest: Option<GroupAtLatest>,
        format: Format,
        default_timeout: Duration,
    ) -> Instance {
        Instance {
            consumer,
            format,
            default_timeout,
            added_partitions: None,
            auto_commit: None,
            pace: None,
            token,
            is_renewed: false,
            user_groups: Some(caller.groups().to_vec()),
            group_at_latest,
            lost_positions: Offsets::new(),
            evicted_at: None,
            first_polled: BTreeMap::new(),
            subscription: Subscription::None,
            membership: Membership::Settled,
            undelivered: Undelivered::new(),
            delivery: None,
            furthest: BTreeMap::new(),
            last_used: Instant::now(),
            longest_pause: Duration::ZERO,
        }
    }

    /// Prepares the instance for a request that has authenticated with `token`, or without one.
    pub(crate) async fn begin_request(
        &mut self,
        caller: &Caller,
        token: Option<&str>,
    ) -> Result<()> {
        self.longest_pause = self.longest_pause.max(self.idle_time());
        self.last_used = Instant::now();

        let renewal = self.token.as_ref().zip(token);
        self.is_renewed = renewal.is_some();
        if let Some((current, newest)) = renewal {
            current.replace(newest)?;
        }
        self.user_groups.take_if(|groups| groups != caller.groups());

        self.rewind().await
    }

    /// Requires READ on the topics if the user's groups have changed. The consumer's connections
    /// keep the rights of an earlier token until they authenticate again.
    pub(crate) async fn require_read(&mut self, caller: &Caller, topics: Vec<&str>) -> Result<()> {
        if self.user_groups.is_some() {
            return Ok(());
        }

        let topics = Vec::from_iter(BTreeSet::from_iter(topics));
        let allowed = caller.may_on_topics(AclOperation::Read, &topics).await;
        let allowed = allowed.map_err(|error| ErrorKind::Retriable.with(error))?;
        match topics.iter().zip(allowed).find(|(_, is_allowed)| !is_allowed) {
            Some((topic, _)) => Err(ErrorKind::Authorization
                .with(format!("Not authorized to access topics: [{topic}]"))),
            None => Ok(()),
        }
    }

    pub(crate) fn idle_time(&self) -> Duration {
        self.last_used.elapsed()
    }

    pub(crate) fn subscription(&self) -> &Subscription {
        &self.subscription
    }

    /// Subscribes to topics or a pattern, or ends the subscription and the assignment.
    pub(crate) async fn subscribe(&mut self, subscription: Subscription) -> Result<()> {
        let was_member = self.is_subscribed() && self.membership != Membership::Left;
        match &subscription {
            Subscription::Topics(topics) => self.consumer.subscribe(topics.clone()).await?,
            Subscription::Pattern(pattern) => self.consumer.subscribe_pattern(pattern).await?,
            Subscription::None | Subscription::Manual => {
                self.subscription = subscription;
                self.membership = Membership::Settled;
                self.evicted_at = None;
                self.lost_positions.clear();
                self.added_partitions.as_mut().map(std::mem::take);
                return Ok(self.consumer.unsubscribe().await?);
            }
        }

        self.subscription = subscription;
        if !was_member {
            self.membership = Membership::Joining;
        }
        Ok(())
    }

    /// Notes which partitions of a new subscription exist. A subscription needs no broker, so a
    /// failure is only a warning.
    pub(crate) async fn count_partitions(&mut self, admin: &SharedAdmin) {
        let Some(added) = &mut self.added_partitions else { return };
        let topics = match &self.subscription {
            Subscription::Topics(topics) => Some(&topics[..]),
            _ => None,
        };

        let counted = tokio::time::timeout(LOOKUP_TIMEOUT, added.count(admin, topics)).await;
        if !matches!(counted, Ok(Ok(()))) {
            tracing::warn!(
                "cannot count the partitions of a subscription; auto.offset.reset=latest can skip \
                 the first records of a partition that is added later"
            );
        }
    }

    pub(crate) async fn assign(&mut self, partitions: Vec<TopicPartition>) -> Result<()> {
        if self.is_subscribed() {
            return Err(ErrorKind::IllegalState
                .with("Delete the subscription before assigning partitions."));
        }
        self.consumer.assign(partitions).await?;
        self.subscription = Subscription::Manual;
        Ok(())
    }

    fn is_subscribed(&self) -> bool {
        matches!(self.subscription, Subscription::Topics(_) | Subscription::Pattern(_))
    }

    /// Whether the client may have crashed. A client that has paused for long before is only slow;
    /// otherwise slow clients would remove each other from the group before each commit.
    pub(crate) fn seems_abandoned(&self, timeout: Duration) -> bool {
        self.is_subscribed()
            && self.membership != Membership::Left
            && self.idle_time() >= timeout.max(2 * self.longest_pause)
    }

    /// Whether a broker has refused the instance's password. Unlike a token, no request replaces it.
    pub(crate) async fn has_outdated_password(&mut self) -> bool {
        self.token.is_none()
            && matches!(
                self.consumer.run(async |consumer| consumer.has_authentication_error()).await,
                Ok(true)
            )
    }

    /// Warns if the next owner of one of these partitions will skip to its end.
    async fn warn_of_lost_positions(&mut self, partitions: Vec<TopicPartition>) {
        let Some(group) = self.group_at_latest.as_ref().filter(|_| !partitions.is_empty()) else {
            return;
        };

        let lookup = tokio::time::timeout(LOOKUP_TIMEOUT, self.consumer.committed(&partitions));
        if let Ok(Ok(offsets)) = lookup.await
            && offsets.iter().any(|(_, committed)| matches!(committed, Ok(None)))
        {
            group.warnings.of_lost_position(&group.name);
        }
    }

    /// By partition, the offset after the records that the client has received.
    pub(crate) async fn delivered_offsets(&self) -> Result<Offsets> {
        match &self.evicted_at {
            Some(positions) => Ok(positions.clone()),
            None => Ok(self.consumer.positions().await?),
        }
    }

    pub(crate) async fn commit(&mut self, offsets: Offsets) -> Result<()> {
        match self.evicted_at {
            Some(_) => self.commit_late(offsets).await,
            None => Ok(self.consumer.commit_offsets(offsets).await?),
        }
    }

    /// Polls the consumer. The records are returned again unless [`Instance::deliver`] follows. A
    /// fast client gets several polls, until they have about `max_bytes`.
    pub(crate) async fn poll(
        &mut self,
        timeout: Duration,
        max_bytes: usize,
        abandoned: &Abandoned,
    ) -> Result<Vec<ConsumerRecord>> {
        let allowance = self.pace.as_mut().map(|it| it.allowance(max_bytes)).unwrap_or_default();
        self.commit_previous_response().await;
        self.evicted_at = None;
        if self.membership == Membership::Left {
            self.subscribe(self.subscription.clone()).await?;
        }

        let polled = self.next_records(timeout, allowance, abandoned).await;
        self.commit_processed().await;
        self.last_used = Instant::now();
        let records = polled?;
        if !records.is_empty() {
            self.note_positions().await?;
        }
        Ok(records)
    }

    async fn next_records(
        &mut self,
        timeout: Duration,
        mut allowance: pace::Allowance,
        Abandoned(abandoned): &Abandoned,
    ) -> Result<Vec<ConsumerRecord>> {
        // The poll that reports lost partitions has already dropped their positions.
        let mut positions =
            if self.is_renewed { self.consumer.positions().await? } else { Offsets::new() };

        let is_joining = self.membership == Membership::Joining;
        let mut deadline = Instant::now() + if is_joining { JOIN_TIMEOUT } else { timeout };
        let mut denial = None;
        let mut records = Vec::new();
        loop {
            if let Some(added) = &mut self.added_partitions {
                added.seek(&mut self.consumer).await?;
            }

            let remaining = deadline.saturating_duration_since(Instant::now());
            let poll = abandoned.run_until_cancelled(self.consumer.poll_event(remaining));
            let Some(event) = poll.await else {
                return match denial {
                    Some(denial) => self.report(denial).await,
                    None => Ok(records),
                };
            };

            // Any other event finds the consumer as if nothing had been polled for this response. A
            // discontinuity is found again, once the records before it have been delivered.
            if !records.is_empty() && !matches!(event, Ok(ConsumerEvent::Records(_))) {
                (records, allowance) = Default::default();
                self.rewind().await?;
                deadline = Instant::now() + timeout;
                if event.as_ref().is_err_and(|error| error.discontinuity().is_some()) {
                    continue;
                }
            }

            match event {
                Ok(ConsumerEvent::Records(batch)) => {
                    let polled = Vec::from_iter(ConsumerRecords::from(batch));
                    for (partition, offset) in first_offsets(&polled) {
                        self.first_polled.entry(partition.clone()).or_insert(offset);
                        self.undelivered.entry(partition).or_insert(offset);
                    }
                    let polls_again = allowance.has_room_after(&polled);
                    records.extend(polled);

                    if let Some(denial) = denial {
                        return self.report(denial).await;
                    }
                    self.membership = Membership::Settled;
                    if !polls_again {
                        return Ok(records);
                    }
                    deadline = Instant::now();
                }
                Ok(ConsumerEvent::Assigned(partitions)) => {
                    self.commit_after_eviction().await;
                    self.accept_assignment(partitions).await?;
                    if self.membership == Membership::Joining {
                        self.membership = Membership::Settled;
                        deadline = Instant::now() + timeout;
                    }
                }
                Ok(ConsumerEvent::Lost(_)) => self.lost_positions.append(&mut positions),
                Ok(ConsumerEvent::Revoking(partitions)) => {
                    self.commit_processed().await;
                    self.warn_of_lost_positions(partitions).await;
                }
                // A broker has refused an earlier token. That stops a group member until it
                // subscribes again.
                Err(error) if self.is_renewed && error.is(ErrorCode::SaslAuthenticationFailed) => {
                    if self.is_subscribed() {
                        self.subscribe(self.subscription.clone()).await?;
                    }
                }
                // The consumer queues a denial for each retry. Take them all, or requests would
                // keep failing long after the ACLs have been corrected.
                Err(error) if is_denial(&error) => {
                    (denial, deadline) = (Some(error), Instant::now())
                }
                Err(error) => return self.report(error).await,
            }
        }
    }

    async fn accept_assignment(&mut self, partitions: Vec<TopicPartition>) -> Result<()> {
        let unread = partitions.iter().filter(|it| !self.lost_positions.contains_key(it));
        for partition in unread.clone() {
            self.first_polled.remove(partition);
        }
        if let Some(added) = &mut self.added_partitions {
            added.note_assigned(unread);
        }

        self.restore_positions(partitions).await
    }

    /// Continues where the instance was before it lost these partitions, unless another member has
    /// got further. The loss prevented a commit, so `auto.offset.reset` could skip records.
    async fn restore_positions(&mut self, mut partitions: Vec<TopicPartition>) -> Result<()> {
        partitions.retain(|partition| self.lost_positions.contains_key(partition));
        if !partitions.is_empty() {
            for (partition, committed) in self.consumer.committed(&partitions).await? {
                let position = LogPosition::from(&self.lost_positions[&partition]);
                if committed?.is_none_or(|committed| committed.offset <= position.offset) {
                    self.consumer.seek_to_position(&partition, position).await?;
                }
            }
        }
        self.lost_positions.clear();
        Ok(())
    }

    /// Fails the request for a poll's error. If the position is no longer valid, for example after
    /// a log truncation, the next request resumes without skipping a record that is still in the
    /// log.
    async fn report<T>(&mut self, error: headwater_client::Error) -> Result<T> {
        if error.is(ErrorCode::SaslAuthenticationFailed) {
            return Err(ErrorKind::InstanceNotFound.with(
                "The consumer instance was closed, because the credentials with which it was \
                 created are no longer valid.",
            ));
        }
        let Some(discontinuity) = error.discontinuity() else {
            // An error such as a denied group stops a member until it subscribes again, so later
            // polls would succeed without records. Subscribing has no effect on a running member.
            if self.is_subscribed() {
                self.subscribe(self.subscription.clone()).await?;
            }
            return Err(error.into());
        };

        tracing::warn!(%discontinuity, "the position of a consumer instance is no longer valid");
        self.consumer.resume_after(discontinuity).await?;
        self.furthest.insert(discontinuity.partition.clone(), discontinuity.resume_at);
        let offset = discontinuity.resume_at.offset;
        Err(ErrorKind::Discontinuity
            .with(format!("{discontinuity}. The next request continues at offset {offset}.")))
    }

    async fn note_positions(&mut self) -> Result<()> {
        for (partition, position) in self.consumer.positions().await? {
            let position = LogPosition::from(&position);
            let furthest = self.furthest.entry(partition).or_insert(position);
            if position.topic_id != furthest.topic_id
                || (position.leader_epoch, position.offset)
                    > (furthest.leader_epoch, furthest.offset)
            {
                *furthest = position;
            }
        }
        Ok(())
    }

    /// Adds the log's identity to an offset that the client has named, so that a truncation or a
    /// recreated topic is detected when the position is used. The epoch of a later record serves as
    /// well as the offset's own, because a truncation before the offset removes that record too.
    pub(crate) fn position_at(
        &self,
        partition: &TopicPartition,
        offset: i64,
        leader_epoch: Option<i32>,
    ) -> LogPosition {
        let read = self.furthest.get(partition).filter(|furthest| offset <= furthest.offset);
        LogPosition {
            topic_id: read.map(|it| it.topic_id).unwrap_or_default(),
            offset,
            leader_epoch: leader_epoch.or(read.map(|it| it.leader_epoch)).unwrap_or(-1),
        }
    }

    /// Notes that the first `count` polled records are in the response with `receipt`.
    pub(crate) fn deliver(
        &mut self,
        receipt: oneshot::Receiver<()>,
        records: &[ConsumerRecord],
        count: usize,
    ) {
        if let Some(pace) = &mut self.pace {
            pace.note_response(count);
        }
        self.delivery = Some(Delivery { receipt, rest: first_offsets(&records[count..]) });
    }

    /// Seeks back to the first records that the client has not received.
    async fn rewind(&mut self) -> Result<()> {
        if let Some(Delivery { receipt, rest }) = self.delivery.take()
            && let Ok(Ok(())) = tokio::time::timeout(RECEIPT_TIMEOUT, receipt).await
        {
            self.undelivered = rest;
        }
        if self.undelivered.is_empty() {
            return Ok(());
        }

        let positions = self.consumer.positions().await?;
        for (partition, &offset) in &self.undelivered {
            let result = match positions.get(partition) {
                // Keep the leader epoch when seeking back, so that a later log truncation is still
                // detected.
                Some(current) => {
                    self.consumer
                        .seek_to_position(partition, LogPosition { offset, ..current.into() })
                        .await
                }
                None => self.consumer.seek(partition, offset).await,
            };
            match result {
                // Ignore a failed seek in a partition that is no longer assigned.
                Err(error) if error.kind() == headwater_client::ErrorKind::IllegalState => {}
                result => result?,
            }
        }
        self.undelivered.clear();
        Ok(())
    }

    pub(crate) async fn close(mut self) -> Result<()> {
        self.rewind().await?;
        self.warn_of_lost_positions(self.consumer.assignment().await?).await;
        Ok(self.consumer.close().await?)
    }
}

fn is_denial(error: &headwater_client::Error) -> bool {
    error.is(ErrorCode::TopicAuthorizationFailed) || error.is(ErrorCode::GroupAuthorizationFailed)
}

fn first_offsets(records: &[ConsumerRecord]) -> Undelivered {
    let mut offsets = Undelivered::new();
    for part in records.chunk_by(|a, b| a.partition == b.partition && a.topic == b.topic) {
        offsets.entry(part[0].topic_partition()).or_insert(part[0].offset);
    }
    offsets
}
