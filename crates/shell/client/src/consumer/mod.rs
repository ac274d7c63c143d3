//! The consumer.
//!
//! [`Consumer::poll`] returns a [`Batch`] of records that borrow from the fetch responses. A
//! background task prefetches. Dropping a poll loses nothing, because positions advance only when
//! records are returned. With a `group.id`, consumption starts at the committed offsets, and
//! positions are committed manually or periodically. Partitions are assigned manually, or by the
//! group (`group.protocol`) after a subscription.

mod assignment;
mod by_partition;
mod commit;
mod config;
mod counters;
mod discontinuity;
mod events;
mod fetch;
mod group;
mod handout;
mod leaders;
mod positions;
mod records;
mod schedule;
mod state;
mod stream;
mod subscribe;
mod tombstones;

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use headwater_base::{ErrorCode, TopicPartition, Uuid};
use headwater_macros::boxed;
use headwater_records::Scratch;
use headwater_runtime::sync::{Notify, yield_now};
use headwater_runtime::{Runtime, Tick};

pub use crate::machine::record_index::{RecordView, RecordViews};
#[doc(inline)]
pub use crate::machine::{assignor::Assignor, decode::BatchInfo};
pub use crate::position::{Discontinuity, DiscontinuityKind, LogPosition, PositionCheck};
pub use by_partition::PartitionBatch;
pub use commit::GroupMetadata;
pub use config::{ConsumerConfig, GroupProtocol, ResetPolicy};
pub use counters::ConsumerCounters;
pub use events::ConsumerEvent;
pub use group::{Offsets, RebalanceListener};
pub use records::{Batch, ConsumedRecord, OwnedRecord};
pub use stream::{RecordStream, SharedRecord};
#[doc(hidden)]
pub use tombstones::{Origin, TombstoneWatch};

use crate::admin::{Each, ListedOffset, OffsetSpec, TopicListing};
use crate::config::Properties;
use crate::error::{Error, ErrorKind, Result, check};
use crate::machine::metadata::Topic;
use crate::net::cluster::{Cluster, Topics};
use group::{Group, Membership};
use state::{DeferredWork, Position, State};

/// The time limit for closing a consumer, the same as Java's
/// `ConsumerUtils.DEFAULT_CLOSE_TIMEOUT_MS`.
const CLOSE_MS: u64 = 30_000;

struct Core {
    cluster: Cluster,
    config: ConsumerConfig,
    state: RefCell<State>,
    membership: RefCell<Membership>,
    /// The consumer's group membership state; `None` if it has no group.
    member: Option<Group>,
    scratch: RefCell<Scratch>,
    /// Wakes the fetch task.
    wake: Notify,
    /// Wakes waiting polls.
    arrived: Notify,
    closing: Cell<bool>,
    /// An override of `fetch.max.wait.ms` for an idle consumer; see
    /// [`Consumer::set_idle_fetch_wait`].
    idle_fetch_wait: Cell<Option<Duration>>,
    /// Whether the consumer has returned records to the application since it last yielded to its
    /// background tasks.
    gave: Cell<bool>,
    next_commit: Cell<Tick>,
    /// The number of `poll` calls that are currently waiting.
    polls: Cell<u32>,
    /// The number of commits started.
    commits: Cell<u64>,
    counters: RefCell<ConsumerCounters>,
}

/// A consumer, bound to the core on which it was created.
pub struct Consumer {
    core: Rc<Core>,
}

impl Drop for Consumer {
    fn drop(&mut self) {
        self.leave_soon();
        self.core.close();
    }
}

impl Consumer {
    /// A consumer with this configuration; connections are made when they are needed.
    #[must_use]
    pub fn new(runtime: &Runtime, config: ConsumerConfig) -> Consumer {
        let core = Rc::new(Core {
            cluster: Cluster::new(runtime, config.client.clone())
                .counted_in(&crate::traffic::CONSUMERS)
                .with_own_coordinator(),
            state: RefCell::new(State {
                reports_discontinuities: config.reports_discontinuities,
                ..State::default()
            }),
            membership: RefCell::default(),
            member: Group::new(runtime, &config),
            polls: Cell::new(0),
            scratch: RefCell::default(),
            wake: Notify::new(),
            arrived: Notify::new(),
            closing: Cell::new(false),
            idle_fetch_wait: Cell::new(None),
            gave: Cell::new(false),
            commits: Cell::new(0),
            counters: RefCell::default(),
            next_commit: Cell::new(
                runtime.now() + Duration::from_millis(config.auto_commit_ms.unwrap_or_default()),
            ),
            config,
        });
        runtime.spawn_detached("consumer-fetcher", fetch::run(core.clone()));
        Consumer { core }
    }

    /// Creates a consumer like [`Consumer::new`], from Kafka properties. Configuration warnings are
    /// logged.
    ///
    /// # Errors
    /// [`ErrorKind::Config`] with Apache Kafka's message.
    pub fn from_properties(runtime: &Runtime, properties: &Properties) -> Result<Consumer> {
        let (config, warnings) = ConsumerConfig::from_properties(properties)?;
        for warning in warnings {
            tracing::warn!("{warning}");
        }
        Ok(Consumer::new(runtime, config))
    }

    // ---- assignment and positions ----

    /// Replaces the assignment and ends any group membership. Partitions that stay assigned keep
    /// their positions.
    pub fn assign(&self, partitions: Vec<TopicPartition>) {
        self.leave_soon();
        self.core.state.borrow_mut().partitions.replace(partitions);
        self.core.wake.notify_one();
    }

    /// The assigned partitions.
    #[must_use]
    pub fn assignment(&self) -> Vec<TopicPartition> {
        self.core.state.borrow().partitions.keys().cloned().collect()
    }

    /// Sets the next offset to read from a partition.
    ///
    /// # Errors
    /// [`ErrorKind::IllegalState`] for a partition that is not assigned, [`ErrorKind::Config`] for
    /// a negative offset.
    pub fn seek(&self, partition: &TopicPartition, offset: i64) -> Result<()> {
        if offset < 0 {
            return Err(Error::new(ErrorKind::Config, "seek offset must not be a negative number"));
        }
        self.change(std::slice::from_ref(partition), |it| {
            it.seek(Some(Position { offset, epoch: -1 }), None);
        })
    }

    /// Seeks to the log start offset. An empty slice selects all assigned partitions.
    ///
    /// # Errors
    /// As [`Consumer::seek`].
    pub fn seek_to_beginning(&self, partitions: &[TopicPartition]) -> Result<()> {
        self.change(partitions, |it| it.seek(None, Some(OffsetSpec::Earliest)))
    }

    /// Seeks to the offset after the last record. An empty slice selects all assigned partitions.
    ///
    /// # Errors
    /// As [`Consumer::seek`].
    pub fn seek_to_end(&self, partitions: &[TopicPartition]) -> Result<()> {
        self.change(partitions, |it| it.seek(None, Some(OffsetSpec::Latest)))
    }

    /// Polls return no records of these partitions until they are resumed. **An empty slice pauses
    /// all assigned partitions**; in Java it pauses none.
    ///
    /// # Errors
    /// As [`Consumer::seek`].
    pub fn pause(&self, partitions: &[TopicPartition]) -> Result<()> {
        self.change(partitions, |it| it.paused = true)
    }

    /// Ends a pause. **An empty slice resumes all assigned partitions**; in Java it resumes none.
    ///
    /// # Errors
    /// As [`Consumer::seek`].
    pub fn resume(&self, partitions: &[TopicPartition]) -> Result<()> {
        self.change(partitions, |it| it.paused = false)
    }

    /// The partitions that are paused.
    #[must_use]
    pub fn paused(&self) -> Vec<TopicPartition> {
        let state = self.core.state.borrow();
        state.partitions.iter().filter(|(_, it)| it.paused).map(|(key, _)| key.clone()).collect()
    }

    fn change(
        &self,
        partitions: &[TopicPartition],
        change: impl Fn(&mut state::Assigned),
    ) -> Result<()> {
        let mut state = self.core.state.borrow_mut();
        if let Some(unknown) = partitions.iter().find(|key| !state.partitions.contains_key(key)) {
            let message = format!("No current assignment for partition {unknown}");
            return Err(Error::new(ErrorKind::IllegalState, message));
        }

        if partitions.is_empty() {
            state.partitions.values_mut().for_each(&change);
        }
        for key in partitions {
            change(state.partitions.get_mut(key).expect("each partition is assigned"));
        }
        drop(state);
        self.core.wake.notify_one();
        Ok(())
    }

    // ---- reading ----

    /// Returns up to `max.poll.records` records, or an empty batch after `timeout`. Cancel-safe.
    /// A poll also ends once it has decompressed `fetch.max.bytes`, or 8 MiB if that is more.
    ///
    /// # Errors
    /// A partition has no start offset, a batch is corrupt, or authorization fails. The other
    /// partitions continue with the next poll.
    pub async fn poll(&self, timeout: Duration) -> Result<Batch> {
        self.poll_until(self.core.cluster.now() + timeout, || false).await
    }

    /// As [`Consumer::poll`], but lends the records to `visit`, with their topic and partition, and
    /// returns their number. This costs less for each record if the caller copies them anyway.
    ///
    /// # Errors
    /// As [`Consumer::poll`]. A poll that fails has not called `visit`.
    ///
    /// # Panics
    /// If `visit` calls this consumer.
    pub async fn poll_in_place(
        &self,
        timeout: Duration,
        mut visit: impl FnMut(&str, i32, RecordViews<'_>),
    ) -> Result<usize> {
        let count = Cell::new(0);
        let lend = |core: &Core| {
            count.set(core.lend(&mut visit)?);
            Ok(Batch::default())
        };

        self.wait(self.core.cluster.now() + timeout, false, lend, || count.get() > 0).await?;
        Ok(count.get())
    }

    /// As [`Consumer::poll`], but it also returns without records once `is_done` holds. Positions
    /// move without records too: over transaction markers, aborted records and empty batches.
    pub(crate) async fn poll_until(
        &self,
        deadline: Tick,
        is_done: impl Fn() -> bool,
    ) -> Result<Batch> {
        Ok(self.wait(deadline, false, Core::collect, is_done).await?.into_records())
    }

    /// Waits for the next poll result; all of the consumer's poll methods use this loop. With
    /// `reports_events`, it also returns at each step of a rebalance.
    async fn wait(
        &self,
        deadline: Tick,
        reports_events: bool,
        mut collect: impl FnMut(&Core) -> Result<Batch>,
        is_done: impl Fn() -> bool,
    ) -> Result<ConsumerEvent> {
        let _polling = Polling::begin(&self.core);
        if self.core.gave.take() {
            // Yield, so that the next fetch can start even if the caller's poll loop never has to
            // wait.
            yield_now().await;
        }

        loop {
            let arrived = self.core.arrived.notified();
            if self.core.closing.get() {
                return Err(Error::closed());
            }

            self.core.commit_when_due();
            if let Some(event) = self.core.run_rebalance_steps(reports_events) {
                return Ok(event);
            }
            let batch = collect(&self.core)?;
            if !batch.is_empty() || is_done() {
                return Ok(ConsumerEvent::Records(batch));
            }

            let until = deadline.min(self.core.commit_due());
            let arrived = self.core.cluster.runtime().timeout_at(until, arrived).await;
            if arrived.is_err() && self.core.cluster.now() >= deadline {
                return collect(&self.core).map(ConsumerEvent::Records);
            }
        }
    }

    /// The id under which a topic is fetched; zero if it is not known.
    pub(crate) fn topic_id(&self, topic: &str) -> Uuid {
        self.core.cluster.inner.metadata.borrow().topic(topic).map_or(Uuid::ZERO, |topic| topic.id)
    }

    /// Fetches again from the partitions that an error has stopped.
    pub(crate) fn retry_failed_partitions(&self) {
        self.core.state.borrow_mut().partitions.values_mut().for_each(|it| it.failed = false);
        self.core.wake.notify_one();
    }

    /// The offset of the next record that a poll will return. Waits until it is known.
    ///
    /// # Errors
    /// When the partition is not assigned, or the offset is not found in `default.api.timeout.ms`.
    #[boxed]
    pub async fn position(&self, partition: &TopicPartition) -> Result<i64> {
        let deadline = self.core.cluster.after_ms(self.core.config.client.api_timeout_ms);

        loop {
            let arrived = self.core.arrived.notified();
            {
                let mut state = self.core.state.borrow_mut();
                let unassigned = || {
                    Error::new(
                        ErrorKind::IllegalState,
                        "You can only check the position for partitions assigned to this consumer.",
                    )
                };
                let it = state.partitions.get_mut(partition).ok_or_else(unassigned)?;

                if it.hold == DeferredWork::Everything {
                    it.hold = DeferredWork::Fetches;
                    self.core.wake.notify_one();
                }
                if let (Some(position), None) = (it.position, it.reset) {
                    return Ok(position.offset);
                }
                if it.failed
                    && let Some(error) = state.errors.pop_front()
                {
                    return Err(error);
                }
            }

            self.core.cluster.runtime().timeout_at(deadline, arrived).await.map_err(|_| {
                let ms = self.core.config.client.api_timeout_ms;
                Error::timeout(format!(
                    "Timeout of {ms}ms expired before the position for partition {partition} could \
                     be determined"
                ))
            })?;
        }
    }

    /// The positions of all assigned partitions, as [`Consumer::commit`] would commit them.
    #[must_use]
    pub fn positions(&self) -> Offsets {
        self.core.positions()
    }

    /// The distance from the position to the end offset for this isolation level; `None` until both
    /// are known.
    #[must_use]
    pub fn lag(&self, partition: &TopicPartition) -> Option<i64> {
        let state = self.core.state.borrow();
        let it = state.partitions.get(partition)?;
        let end = match self.core.config.isolation {
            crate::admin::IsolationLevel::ReadUncommitted => it.high_watermark,
            crate::admin::IsolationLevel::ReadCommitted => it.last_stable_offset,
        };
        Some((end? - it.position?.offset).max(0))
    }

    /// Looks up the offset that matches each partition's `OffsetSpec`, such as a timestamp, with a
    /// ListOffsets request.
    #[boxed]
    pub async fn list_offsets(
        &self,
        questions: Vec<(TopicPartition, OffsetSpec)>,
    ) -> Each<TopicPartition, ListedOffset> {
        let deadline = self.core.cluster.after_ms(self.core.config.client.api_timeout_ms);
        self.core.cluster.list_offsets(questions, self.core.config.isolation, deadline).await
    }

    /// The partitions of a topic.
    ///
    /// # Errors
    /// The topic is unknown, or no broker responds in time.
    #[boxed]
    pub async fn partitions_for(&self, topic: &str) -> Result<Topic> {
        let deadline = self.core.cluster.after_ms(self.core.config.client.api_timeout_ms);
        let topics = Topics::Named(vec![topic.to_owned()]);
        self.core
            .cluster
            .attempts("partitionsFor", deadline, async || {
                let create = self.core.config.create_topics;
                let response = self.core.cluster.refresh(&topics, create, deadline).await?;
                response.topics.iter().try_for_each(|it| check(it.error_code))?;
                let metadata = self.core.cluster.inner.metadata.borrow();
                let unknown = || Error::api(ErrorCode::UnknownTopicOrPartition, None);
                metadata.topic(topic).cloned().ok_or_else(unknown)
            })
            .await
    }

    /// All topics.
    ///
    /// # Errors
    /// No broker responds in time.
    #[boxed]
    pub async fn list_topics(&self) -> Result<Vec<TopicListing>> {
        let deadline = self.core.cluster.after_ms(self.core.config.client.api_timeout_ms);
        let response = self
            .core
            .cluster
            .attempts("listTopics", deadline, async || {
                self.core.cluster.refresh(&Topics::All, false, deadline).await
            })
            .await?;
        let listing =
            |topic: headwater_protocol::messages::metadata_response::MetadataResponseTopic| {
                Some(TopicListing {
                    name: topic.name?,
                    id: topic.topic_id,
                    internal: topic.is_internal,
                })
            };
        Ok(response.topics.into_iter().filter_map(listing).collect())
    }

    /// Commits the positions if auto-commit is enabled, leaves the group and closes the
    /// connections. Takes at most 30 seconds.
    ///
    /// # Errors
    /// The commit fails. The consumer is closed regardless.
    pub async fn close(self) -> Result<()> {
        self.end().await
    }

    /// Commits, leaves the group and closes the connections like [`Consumer::close`], but through a
    /// shared reference.
    #[boxed]
    pub(crate) async fn end(&self) -> Result<()> {
        let outcome = self.end_reading(self.core.cluster.after_ms(CLOSE_MS)).await;
        self.core.close();
        outcome
    }
}

/// The guard of a waiting poll. While one exists, `max.poll.interval.ms` cannot expire.
struct Polling<'a>(&'a Core);

impl<'a> Polling<'a> {
    fn begin(core: &'a Core) -> Polling<'a> {
        core.polls.set(core.polls.get() + 1);
        Polling(core)
    }
}

impl Drop for Polling<'_> {
    fn drop(&mut self) {
        self.0.polls.set(self.0.polls.get() - 1);
        self.0.touch();
    }
}

impl Core {
    /// How long a broker may hold a fetch that finds no records.
    fn fetch_wait(&self) -> Duration {
        let configured = Duration::from_millis(self.config.fetch_max_wait_ms.unsigned_abs().into());
        self.idle_fetch_wait.get().unwrap_or(configured)
    }

    /// Signals the background tasks to stop.
    fn close(&self) {
        self.closing.set(true);
        self.wake.notify_one();
        if let Some(group) = &self.member {
            group.wake();
        }
    }

    fn group(&self) -> Result<&str> {
        self.config.group.as_deref().ok_or_else(|| {
            let message = "To use the group management or offset commit APIs, you must provide a \
                           valid group.id in the consumer configuration.";
            Error::new(ErrorKind::IllegalState, message)
        })
    }
}
