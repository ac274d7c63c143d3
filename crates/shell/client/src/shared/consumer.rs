//! A consumer for tasks on any thread and executor.

use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures_core::Stream;
use headwater_base::TopicPartition;
use headwater_macros::boxed;

use super::records::{ConsumerRecord, ConsumerRecords};
use super::remote::Remote;
use super::settings::{Options, common_settings, warn};
use super::unread::Unread;
use crate::admin::{CommittedOffset, Each, IsolationLevel, ListedOffset, OffsetSpec};
use crate::consumer::{
    Batch, Consumer, ConsumerConfig, ConsumerCounters, ConsumerEvent, GroupMetadata, GroupProtocol,
    Offsets, RebalanceListener, ResetPolicy,
};
use crate::error::Result;
use crate::machine::metadata::Topic;

/// The timeout of each internal poll while waiting for the next record.
const POLL: Duration = Duration::from_secs(1);

/// Settings of a [`SharedConsumer`]. Unset ones have Kafka's defaults.
#[derive(Clone, Debug)]
#[must_use = "`build` makes the consumer"]
pub struct ConsumerBuilder {
    pub(super) options: Options,
}

common_settings!(ConsumerBuilder);

impl ConsumerBuilder {
    /// The consumer group, for partition assignment and committed offsets (`group.id`).
    pub fn group(self, id: &str) -> ConsumerBuilder {
        self.set("group.id", id)
    }

    /// A static member id, with which the consumer gets the same partitions after a restart
    /// (`group.instance.id`).
    pub fn instance_id(self, id: &str) -> ConsumerBuilder {
        self.set("group.instance.id", id)
    }

    /// The rebalance protocol (`group.protocol`).
    pub fn group_protocol(self, protocol: GroupProtocol) -> ConsumerBuilder {
        let name = match protocol {
            GroupProtocol::Classic => "classic",
            GroupProtocol::Consumer => "consumer",
        };
        self.set("group.protocol", name)
    }

    /// Sets `auto.offset.reset`, which applies without a committed offset and to an invalid
    /// position. By default a consumer begins at the earliest record, and
    /// [reports an invalid position](crate::Consumer::report_discontinuities).
    pub fn start_at(self, policy: ResetPolicy) -> ConsumerBuilder {
        match policy {
            ResetPolicy::Earliest => self.set("auto.offset.reset", "earliest"),
            ResetPolicy::Latest => self.set("auto.offset.reset", "latest"),
            ResetPolicy::ByDuration(ms) => {
                let seconds = ms / 1_000;
                let rest = ms % 1_000;
                self.set("auto.offset.reset", format!("by_duration:PT{seconds}.{rest:03}S"))
            }
            ResetPolicy::None => self.set("auto.offset.reset", "none"),
        }
    }

    /// Disables auto-commit (`enable.auto.commit=false`). The application must commit with
    /// [`SharedConsumer::commit`] or [`SharedConsumer::commit_record`].
    pub fn commit_by_hand(self) -> ConsumerBuilder {
        self.set("enable.auto.commit", false)
    }

    /// Whether records of transactions that are not committed are read (`isolation.level`).
    pub fn isolation(self, level: IsolationLevel) -> ConsumerBuilder {
        let name = match level {
            IsolationLevel::ReadUncommitted => "read_uncommitted",
            IsolationLevel::ReadCommitted => "read_committed",
        };
        self.set("isolation.level", name)
    }

    /// The maximum number of records that one poll returns (`max.poll.records`).
    pub fn max_poll_records(self, records: usize) -> ConsumerBuilder {
        self.set("max.poll.records", records)
    }

    /// How long the program may work between two polls before its partitions go to others
    /// (`max.poll.interval.ms`).
    pub fn max_poll_interval(self, interval: Duration) -> ConsumerBuilder {
        self.set("max.poll.interval.ms", interval.as_millis())
    }

    /// The configuration for a [`Consumer`] on the caller's own runtime.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Config`] for an invalid setting.
    pub fn config(&self) -> Result<ConsumerConfig> {
        let (config, warnings) = ConsumerConfig::read(&self.options.settings)?;
        warn(warnings);
        Ok(config)
    }

    /// Builds the consumer, which connects on first use.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Config`] with Apache Kafka's message; [`crate::ErrorKind::IllegalState`]
    /// if no thread can be started.
    pub fn build(self) -> Result<SharedConsumer> {
        let config = self.config()?;
        let thread = self.options.thread_or_common()?;
        let consumer = Remote::start(&thread, move |runtime| Consumer::new(runtime, config))?;
        Ok(SharedConsumer { consumer, unread: Arc::default() })
    }
}

/// A consumer on a [`ClientThread`](super::ClientThread), for a task on any thread and executor.
///
/// Records count as processed when the program asks for the next ones: automatic commits happen
/// then. A consumer that is dropped leaves its group; [`SharedConsumer::close`] commits before.
pub struct SharedConsumer {
    pub(super) consumer: Remote<Consumer>,
    unread: Arc<Unread>,
}

impl fmt::Debug for SharedConsumer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SharedConsumer")
    }
}

impl SharedConsumer {
    /// A builder for a consumer with these bootstrap servers (comma-separated `host:port`).
    pub fn builder(bootstrap_servers: &str) -> ConsumerBuilder {
        ConsumerBuilder { options: Options::new(bootstrap_servers) }
    }

    /// Reads these topics together with the other members of the group.
    ///
    /// # Errors
    /// [`crate::ErrorKind::IllegalState`] without a group, [`crate::ErrorKind::Config`] for an
    /// empty name.
    pub async fn subscribe<S: AsRef<str>>(
        &mut self,
        topics: impl IntoIterator<Item = S>,
    ) -> Result<()> {
        let topics: Vec<String> =
            topics.into_iter().map(|topic| topic.as_ref().to_owned()).collect();
        self.with("subscribe", async move |consumer| consumer.subscribe(&topics)).await
    }

    /// Subscribes like [`SharedConsumer::subscribe`] to all topics whose whole names match a
    /// regular expression, including those created later.
    ///
    /// # Errors
    /// As [`SharedConsumer::subscribe`], and [`crate::ErrorKind::Config`] for an invalid
    /// expression.
    #[boxed(Send)]
    pub async fn subscribe_pattern(&mut self, pattern: &str) -> Result<()> {
        let pattern = pattern.to_owned();
        self.with("subscribe", async move |consumer| consumer.subscribe_pattern(&pattern)).await
    }

    /// Sets the rebalance listener, which runs on the client's thread. Partitions are revoked only
    /// while the program waits for records, so it has processed the earlier ones by then.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Closed`] when the client's thread has ended.
    pub async fn set_listener(
        &mut self,
        listener: impl RebalanceListener + Send + 'static,
    ) -> Result<()> {
        self.consumer
            .ask("set_listener", async move |consumer| consumer.set_listener(listener))
            .await
    }

    /// Assigns exactly these partitions manually, without group membership.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Closed`] when the client's thread has ended.
    #[boxed(Send)]
    pub async fn assign(&mut self, partitions: Vec<TopicPartition>) -> Result<()> {
        let unread = Arc::clone(&self.unread);
        self.with("assign", async move |consumer| {
            unread.discard_event();
            consumer.assign(partitions);
            Ok(())
        })
        .await
    }

    /// The currently assigned partitions.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Closed`] when the client's thread has ended.
    #[boxed(Send)]
    pub async fn assignment(&self) -> Result<Vec<TopicPartition>> {
        self.consumer.ask("assignment", async move |consumer| consumer.assignment()).await
    }

    /// Waits up to `timeout` for records; the result is empty after a timeout. Dropping the future
    /// loses nothing.
    ///
    /// # Errors
    /// As [`Consumer::poll`]. The consumer remains usable.
    pub async fn poll(&mut self, timeout: Duration) -> Result<ConsumerRecords> {
        self.poll_batch(timeout).await.map(ConsumerRecords::copy_of)
    }

    /// As [`SharedConsumer::poll`], without copying the records: they borrow from the fetch
    /// responses that the batch keeps.
    ///
    /// # Errors
    /// As [`SharedConsumer::poll`].
    pub async fn poll_batch(&mut self, timeout: Duration) -> Result<Batch> {
        self.fetch(timeout, false).await?;
        self.unread.take_event().map(ConsumerEvent::into_records)
    }

    /// As [`Consumer::next_event`]: waits for records or for a step of a rebalance, which continues
    /// only with the next call.
    ///
    /// # Errors
    /// As [`SharedConsumer::poll`].
    pub async fn next_event(&mut self) -> Result<ConsumerEvent> {
        loop {
            match self.poll_event(POLL).await? {
                ConsumerEvent::Records(batch) if batch.is_empty() => {}
                event => return Ok(event),
            }
        }
    }

    /// Waits for records or a rebalance event like [`SharedConsumer::next_event`], but returns an
    /// empty batch after `timeout`.
    ///
    /// # Errors
    /// As [`SharedConsumer::poll`].
    pub async fn poll_event(&mut self, timeout: Duration) -> Result<ConsumerEvent> {
        self.fetch(timeout, true).await?;
        self.unread.take_event()
    }

    /// Waits for the next record. Dropping the future loses nothing.
    ///
    /// # Errors
    /// As [`SharedConsumer::poll`].
    pub async fn next(&mut self) -> Result<ConsumerRecord> {
        loop {
            if let Some(record) = self.unread.take_record()? {
                return Ok(ConsumerRecord::copy_of(&record));
            }
            self.fetch(POLL, false).await?;
        }
    }

    /// The records as a stream that has no end.
    #[must_use]
    pub fn stream(&mut self) -> ConsumerStream<'_> {
        ConsumerStream { consumer: self, fetching: None }
    }

    /// Polls on the client's thread. The result is buffered until the program takes it.
    fn fetch(
        &self,
        timeout: Duration,
        reports_events: bool,
    ) -> impl Future<Output = Result<()>> + Send + use<> {
        let unread = Arc::clone(&self.unread);
        let poll = self.unread.permit().map(|permit| {
            self.consumer.ask("poll", async move |consumer| {
                if unread.is_valid(permit) {
                    unread.put(match reports_events {
                        true => consumer.poll_event(timeout).await,
                        false => consumer.poll(timeout).await.map(ConsumerEvent::Records),
                    });
                }
            })
        });
        async move {
            match poll {
                Some(poll) => poll.await,
                None => Ok(()),
            }
        }
    }

    /// Commits the offsets of all records that the program has received, which marks them as
    /// processed.
    ///
    /// # Errors
    /// As [`Consumer::commit`].
    #[boxed(Send)]
    pub async fn commit(&self) -> Result<()> {
        let unread = Arc::clone(&self.unread);
        let commit = async move |consumer: Rc<Consumer>| {
            let mut positions = consumer.positions();
            unread.hold_back(&mut positions);
            consumer.commit_offsets(positions).await
        };
        self.consumer.ask("commit", commit).await?
    }

    /// For each partition, the offset after the records that the program has received, for
    /// [`super::SharedTransaction::send_offsets`].
    ///
    /// # Errors
    /// [`crate::ErrorKind::Closed`] when the client's thread has ended.
    #[boxed(Send)]
    pub async fn positions(&self) -> Result<Offsets> {
        let unread = Arc::clone(&self.unread);
        let positions = async move |consumer: Rc<Consumer>| {
            let mut positions = consumer.positions();
            unread.hold_back(&mut positions);
            positions
        };
        self.consumer.ask("positions", positions).await
    }

    /// The consumer's group metadata, for [`super::SharedTransaction::send_offsets`].
    ///
    /// # Errors
    /// As [`Consumer::group_metadata`].
    #[boxed(Send)]
    pub async fn group_metadata(&self) -> Result<GroupMetadata> {
        self.consumer.ask("group_metadata", async move |consumer| consumer.group_metadata()).await?
    }

    /// Commits this record and all before it in its partition.
    ///
    /// # Errors
    /// As [`Consumer::commit`].
    pub async fn commit_record(&self, record: &ConsumerRecord) -> Result<()> {
        let next = CommittedOffset {
            offset: record.offset + 1,
            leader_epoch: record.leader_epoch,
            metadata: String::new(),
        };
        self.commit_offsets([(record.topic_partition(), next)].into()).await
    }

    /// Commits these offsets, each the next one to read.
    ///
    /// # Errors
    /// As [`Consumer::commit`].
    #[boxed(Send)]
    pub async fn commit_offsets(&self, offsets: Offsets) -> Result<()> {
        let commit = async move |consumer: Rc<Consumer>| consumer.commit_offsets(offsets).await;
        self.consumer.ask("commit", commit).await?
    }

    /// The offset of the next record that the program gets.
    ///
    /// # Errors
    /// As [`Consumer::position`].
    #[boxed(Send)]
    pub async fn position(&self, partition: &TopicPartition) -> Result<i64> {
        let unread = Arc::clone(&self.unread);
        let partition = partition.clone();
        let position = async move |consumer: Rc<Consumer>| {
            let polled = consumer.position(&partition).await?;
            let mut positions = Offsets::from([(partition.clone(), polled.into())]);
            unread.hold_back(&mut positions);
            Ok(positions[&partition].offset)
        };
        self.consumer.ask("position", position).await?
    }

    /// Sets the next offset to read from a partition.
    ///
    /// # Errors
    /// As [`Consumer::seek`].
    #[boxed(Send)]
    pub async fn seek(&mut self, partition: &TopicPartition, offset: i64) -> Result<()> {
        let partition = partition.clone();
        self.with("seek", async move |consumer| consumer.seek(&partition, offset)).await
    }

    /// Seeks to the log start offset. An empty slice selects all assigned partitions.
    ///
    /// # Errors
    /// As [`Consumer::seek`].
    #[boxed(Send)]
    pub async fn seek_to_beginning(&mut self, partitions: &[TopicPartition]) -> Result<()> {
        let partitions = partitions.to_vec();
        self.with("seek", async move |consumer| consumer.seek_to_beginning(&partitions)).await
    }

    /// Seeks to the offset after the last record. An empty slice selects all assigned partitions.
    ///
    /// # Errors
    /// As [`Consumer::seek`].
    #[boxed(Send)]
    pub async fn seek_to_end(&mut self, partitions: &[TopicPartition]) -> Result<()> {
        let partitions = partitions.to_vec();
        self.with("seek", async move |consumer| consumer.seek_to_end(&partitions)).await
    }

    /// Polls return no records of these partitions until they are resumed. **An empty slice pauses
    /// all assigned partitions**; in Java it pauses none.
    ///
    /// # Errors
    /// As [`Consumer::seek`].
    #[boxed(Send)]
    pub async fn pause(&mut self, partitions: &[TopicPartition]) -> Result<()> {
        let partitions = partitions.to_vec();
        self.with("pause", async move |consumer| consumer.pause(&partitions)).await
    }

    /// Ends a pause. **An empty slice resumes all assigned partitions**; in Java it resumes none.
    ///
    /// # Errors
    /// As [`Consumer::seek`].
    #[boxed(Send)]
    pub async fn resume(&mut self, partitions: &[TopicPartition]) -> Result<()> {
        let partitions = partitions.to_vec();
        self.with("resume", async move |consumer| consumer.resume(&partitions)).await
    }

    /// The group's committed offsets of partitions; `None` where there is none.
    ///
    /// # Errors
    /// As [`Consumer::committed`].
    #[boxed(Send)]
    pub async fn committed(
        &self,
        partitions: &[TopicPartition],
    ) -> Result<Each<TopicPartition, Option<CommittedOffset>>> {
        let partitions = partitions.to_vec();
        self.consumer
            .ask("committed", async move |consumer| consumer.committed(&partitions).await)
            .await?
    }

    /// Returns a partition's lag: its end offset for the consumer's isolation level, minus the
    /// offset of the application's next record. `None` until both are known.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Closed`] when the client's thread has ended.
    #[boxed(Send)]
    pub async fn lag(&self, partition: &TopicPartition) -> Result<Option<i64>> {
        let unread = Arc::clone(&self.unread);
        let partition = partition.clone();
        let lag = async move |consumer: Rc<Consumer>| {
            let mut positions = consumer.positions();
            let polled = positions.get(&partition)?.offset;
            unread.hold_back(&mut positions);
            Some(consumer.lag(&partition)? + polled - positions[&partition].offset)
        };
        self.consumer.ask("lag", lag).await
    }

    /// Offsets of partitions, with the consumer's isolation level: the first, the last, or by time.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Closed`] when the client's thread has ended; each partition has its own
    /// result.
    #[boxed(Send)]
    pub async fn list_offsets(
        &self,
        wanted: Vec<(TopicPartition, OffsetSpec)>,
    ) -> Result<Each<TopicPartition, ListedOffset>> {
        self.consumer
            .ask("list_offsets", async move |consumer| consumer.list_offsets(wanted).await)
            .await
    }

    /// The partitions of a topic.
    ///
    /// # Errors
    /// As [`Consumer::partitions_for`].
    #[boxed(Send)]
    pub async fn partitions_for(&self, topic: &str) -> Result<Topic> {
        let topic = topic.to_owned();
        self.consumer
            .ask("partitions_for", async move |consumer| consumer.partitions_for(&topic).await)
            .await?
    }

    /// The consumer's counters. They include records that the client's thread has polled and the
    /// program has not taken yet.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Closed`] when the client's thread has ended.
    #[boxed(Send)]
    pub async fn counters(&self) -> Result<ConsumerCounters> {
        self.consumer.ask("counters", async move |consumer| consumer.counters()).await
    }

    /// Runs code with the underlying [`Consumer`] on the client's thread, for operations that have
    /// no method here. The consumer's positions reflect only the records that the application has
    /// received; records that were buffered but not yet received are fetched again.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Closed`] when the client's thread has ended.
    pub async fn run<T: Send + 'static>(
        &mut self,
        work: impl AsyncFnOnce(&Consumer) -> T + Send + 'static,
    ) -> Result<T> {
        self.with("run", async move |consumer| Ok(work(&consumer).await)).await
    }

    /// Commits the received records if auto-commit is enabled, and leaves the group.
    ///
    /// # Errors
    /// As [`Consumer::unsubscribe`].
    #[boxed(Send)]
    pub async fn unsubscribe(&mut self) -> Result<()> {
        let unread = Arc::clone(&self.unread);
        self.with("unsubscribe", async move |consumer| {
            unread.discard_event();
            consumer.unsubscribe().await
        })
        .await
    }

    /// Commits the received records if auto-commit is enabled, leaves the group and closes the
    /// connections. Takes at most 30 seconds.
    ///
    /// # Errors
    /// The commit fails. The consumer is closed regardless.
    #[boxed(Send)]
    pub async fn close(mut self) -> Result<()> {
        self.with("close", async move |consumer| consumer.end().await).await
    }

    /// Runs an operation that changes the assignment or positions. It first rewinds to the records
    /// that the program has not taken, so they are fetched again if their partitions stay assigned.
    pub(super) async fn with<T: Send + 'static>(
        &mut self,
        operation: &'static str,
        change: impl AsyncFnOnce(Rc<Consumer>) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        let unread = Arc::clone(&self.unread);
        let change = async move |consumer: Rc<Consumer>| {
            for (partition, offset) in unread.give_back() {
                consumer.rewind(&partition, offset);
            }
            change(consumer).await
        };
        self.consumer.ask(operation, change).await?
    }
}

/// An endless stream of a consumer's records; see [`SharedConsumer::stream`].
pub struct ConsumerStream<'a> {
    consumer: &'a mut SharedConsumer,
    fetching: Option<Pin<Box<dyn Future<Output = Result<()>> + Send>>>,
}

impl fmt::Debug for ConsumerStream<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ConsumerStream")
    }
}

impl Stream for ConsumerStream<'_> {
    type Item = Result<ConsumerRecord>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        loop {
            if let Some(fetching) = &mut self.fetching {
                let fetched = ready!(fetching.as_mut().poll(context));
                self.fetching = None;
                if let Err(error) = fetched {
                    return Poll::Ready(Some(Err(error)));
                }
            }
            match self.consumer.unread.take_record().transpose() {
                Some(next) => {
                    return Poll::Ready(Some(next.map(|record| ConsumerRecord::copy_of(&record))));
                }
                None => self.fetching = Some(Box::pin(self.consumer.fetch(POLL, false))),
            }
        }
    }
}
