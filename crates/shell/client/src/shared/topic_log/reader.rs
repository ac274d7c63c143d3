//! The part of a `TopicLog` that runs on the client thread: one task consumes the topic, and API
//! calls wait for its positions.
//!
//! Calls wait for the consumer's *position*, never for a record: the offsets before the end may be
//! transaction markers, aborted records, or gaps that compaction has left.

use std::cell::{OnceCell, RefCell};
use std::collections::BTreeMap;
use std::ops::Deref;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use std::time::Duration;

use headwater_base::{TopicPartition, Uuid};
use headwater_macros::boxed;
use headwater_runtime::sync::{Notify, select2};
use headwater_runtime::{Runtime, Tick};

use super::super::ConsumerRecord;
use super::topic::{TopicInfo, TopicSpec};
use crate::admin::{Admin, IsolationLevel, OffsetSpec, partition};
use crate::config::ClientConfig;
use crate::consumer::{Consumer, ConsumerConfig};
use crate::error::{Error, ErrorKind, Result};
use crate::net::cluster::Topics;
use crate::producer::{Producer, ProducerConfig, Record, RecordMetadata};

/// How often a missing topic is looked up, and how often a failed read is repeated.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// The default fetch wait of a topic with one partition, where a new record always ends the fetch.
/// With more partitions, one that moves to a broker would wait for the fetch in flight there.
const SINGLE_PARTITION_FETCH_WAIT: Duration = Duration::from_secs(3);

/// The next offset to read, by partition.
type Positions = BTreeMap<TopicPartition, i64>;
type Apply = Box<dyn FnMut(ConsumerRecord) + Send>;

/// The configurations of the admin client, consumer and producer that access the log's topic.
pub(super) struct Clients {
    pub(super) admin: ClientConfig,
    pub(super) consumer: ConsumerConfig,
    pub(super) producer: ProducerConfig,
    /// Whether the application has set `fetch.max.wait.ms`.
    pub(super) has_own_fetch_wait: bool,
}

/// The reader of a topic log. Dropping the reader stops the topic log.
pub(super) struct Reader(Rc<Log>);

pub(super) struct Log {
    spec: TopicSpec,
    /// An admin client with its own connections, because a request on the consumer's would wait for
    /// the pending fetch.
    admin: Admin,
    consumer: Consumer,
    has_own_fetch_wait: bool,
    producer_config: ProducerConfig,
    /// The producer, created by the first write.
    producer: OnceCell<Producer>,
    progress: RefCell<Progress>,
    /// Notified when the reader's `progress` changes.
    changed: Notify,
    stopped: Notify,
}

#[derive(Default)]
struct Progress {
    /// The topic that is read, once it is found and verified.
    topic: Option<TopicInfo>,
    /// For each partition, the offset before which all records have been passed to the
    /// application's callback.
    applied: Positions,
    /// The number of failed reads of the topic. `last_error` has the latest error.
    failures: u64,
    last_error: Option<Error>,
    /// The error that has permanently stopped the reading of the topic, if any.
    fatal: Option<Error>,
}

impl Reader {
    pub(super) fn start(
        runtime: &Runtime,
        spec: TopicSpec,
        clients: Clients,
        apply: Apply,
    ) -> Reader {
        let log = Rc::new(Log {
            spec,
            admin: Admin::new(runtime, clients.admin),
            consumer: Consumer::new(runtime, clients.consumer),
            has_own_fetch_wait: clients.has_own_fetch_wait,
            producer_config: clients.producer,
            producer: OnceCell::new(),
            progress: RefCell::default(),
            changed: Notify::new(),
            stopped: Notify::new(),
        });
        let follower = Rc::clone(&log);
        runtime.spawn_detached("topic-log", async move {
            select2(follower.stopped.notified(), follower.follow(apply)).await;
            follower.admin.close();
            // Closing the consumer cannot fail, because it has no group and so no offsets to
            // commit.
            let _ = follower.consumer.end().await;
            if let Some(producer) = follower.producer.get() {
                producer.close().await;
            }
        });
        Reader(log)
    }
}

impl Deref for Reader {
    type Target = Log;

    fn deref(&self) -> &Log {
        &self.0
    }
}

impl Drop for Reader {
    fn drop(&mut self) {
        self.close();
    }
}

/// The implementation of the `TopicLog` methods, which runs on the client thread.
impl Log {
    pub(super) async fn read_to_end(&self) -> Result<()> {
        let deadline = self.deadline();
        let Some(topic) = self.confirm_topic(deadline).await? else { return Ok(()) };

        let latest =
            self.partitions(topic).into_iter().map(|key| (key, OffsetSpec::Latest)).collect();
        // Read up to the high watermark. The last stable offset could exclude a transaction whose
        // commit was already acknowledged, because its markers are written after the
        // acknowledgement.
        let ends = self
            .admin
            .cluster
            .list_offsets(latest, IsolationLevel::ReadUncommitted, deadline)
            .await;
        let ends =
            ends.into_iter().map(|(key, end)| Ok((key, end?.offset))).collect::<Result<_>>()?;
        self.read_up_to(&ends).await
    }

    pub(super) async fn create_topic(&self) -> Result<()> {
        if self.refresh_topic(false, self.deadline()).await?.is_none() {
            self.spec.create(&self.admin).await?;
            self.refresh_topic(true, self.deadline()).await?;
        }
        Ok(())
    }

    #[boxed]
    pub(super) async fn write(&self, records: Vec<Record>) -> Result<Vec<RecordMetadata>> {
        // Ensure that the topic exists before every write. Otherwise the producer would auto-create
        // a deleted topic without compaction.
        self.create_topic().await?;
        let producer = self
            .producer
            .get_or_init(|| Producer::new(self.runtime(), self.producer_config.clone()));
        let is_batch = records.len() > 1;
        let partial = |error: Error| if is_batch { error.with_written(true) } else { error };
        let mut deliveries = Vec::new();
        for record in records {
            deliveries.push(producer.enqueue(record).await.map_err(partial)?);
        }
        let mut written = Vec::new();
        for delivery in deliveries {
            written.push(delivery.await.map_err(partial)?);
        }
        self.read_back(&written).await.map(|()| written)
    }

    /// Waits until the records in `written` have been read back from the topic and passed to the
    /// reader's callback.
    #[boxed]
    pub(super) async fn read_back(&self, written: &[RecordMetadata]) -> Result<()> {
        // A retried batch that the broker deduplicated may have no offset in the response. Read to
        // the log end in that case.
        let outcome = if written.iter().any(|record| record.offset < 0) {
            self.read_to_end().await
        } else {
            // Wait for the last written record of each partition. Offsets ascend, so collecting
            // them into a map keeps the highest.
            let end = |record: &RecordMetadata| {
                (partition(&record.topic, record.partition), record.offset + 1)
            };
            self.read_up_to(&written.iter().map(end).collect()).await
        };
        outcome.map_err(|error| error.with_written(true))
    }

    pub(super) fn admin(&self) -> &Admin {
        &self.admin
    }

    pub(super) fn close(&self) {
        self.stop(Error::closed());
    }

    async fn read_up_to(&self, ends: &Positions) -> Result<()> {
        let (deadline, earlier_failures) = (self.deadline(), self.progress.borrow().failures);
        loop {
            let changed = self.changed.notified();
            {
                self.check_running()?;
                let progress = self.progress.borrow();
                let position = |key| progress.applied.get(key).copied().unwrap_or(0);
                let Some((key, end)) = ends.iter().find(|(key, end)| position(key) < **end) else {
                    return Ok(());
                };

                let cause =
                    progress.last_error.as_ref().filter(|_| progress.failures > earlier_failures);
                if let Some(error) = cause.filter(|error| !error.retriable()) {
                    return Err(error.clone());
                }

                if self.runtime().now() >= deadline {
                    let ms = self.admin.cluster.config().api_timeout_ms;
                    let reached = position(key);
                    let error = Error::timeout(format!(
                        "Timeout of {ms}ms expired at offset {reached} of {key}, before offset \
                         {end} was reached."
                    ));
                    return Err(cause.into_iter().fold(error, Error::caused_by));
                }
            }

            // Ignore a timeout here; the next iteration checks the deadline and returns the error.
            let _ = self.runtime().timeout_at(deadline, changed).await;
        }
    }
}

/// Methods that look up the log's topic, and verify its id, partition count and cleanup policy.
impl Log {
    /// Looks the topic up, verifies it when it is new, and assigns its partitions to the consumer.
    async fn refresh_topic(&self, must_exist: bool, deadline: Tick) -> Result<Option<TopicInfo>> {
        self.check_running()?;
        let is_known = self.progress.borrow().topic.is_some();
        let Some(found) = self.spec.find(&self.admin, must_exist || is_known, deadline).await?
        else {
            return Ok(None);
        };
        self.check_topic_id(found.id)?;
        self.spec.verify_partitions(found)?;
        if !is_known {
            self.spec.verify_cleanup_policy(&self.admin, deadline).await?;
        }
        let mut progress = self.progress.borrow_mut();
        if progress.topic.is_none_or(|known| known.partitions < found.partitions) {
            progress.topic = Some(found);
            let waits_long = found.partitions == 1 && !self.has_own_fetch_wait;
            self.consumer.set_idle_fetch_wait(waits_long.then_some(SINGLE_PARTITION_FETCH_WAIT));
            self.consumer.assign(self.partitions(found));
            self.changed.notify_waiters();
        }
        Ok(progress.topic)
    }

    /// As [`Log::refresh_topic`], but does not rely on one broker, which may be cut off from its
    /// cluster, for the topic's leaders or for its absence.
    async fn confirm_topic(&self, deadline: Tick) -> Result<Option<TopicInfo>> {
        let found = self.refresh_topic(false, deadline).await?;

        let topics = Topics::Named(vec![self.spec.name.clone()]);
        let responses = self.admin.cluster.confirm_leaders(&topics, Duration::ZERO, deadline).await;
        self.consumer.learn_leaders(&responses);

        if found.is_none() && responses.iter().any(|it| !it.topics.is_empty()) {
            return self.refresh_topic(false, deadline).await;
        }
        Ok(found)
    }

    fn check_topic_id(&self, id: Uuid) -> Result<()> {
        let known = self.progress.borrow().topic.map_or(id, |known| known.id);
        // Detect a recreated topic only if both topic ids are known; old brokers report none.
        if known != id && !known.is_zero() && !id.is_zero() {
            let message = format!("topic {} was deleted and created again", self.spec.name);
            self.stop(Error::new(ErrorKind::IllegalState, message));
        }
        self.check_running()
    }

    fn partitions(&self, topic: TopicInfo) -> Vec<TopicPartition> {
        (0..topic.partitions).map(|index| partition(&self.spec.name, index)).collect()
    }
}

/// The background task that continuously consumes the topic and passes each record to the
/// application's callback.
impl Log {
    async fn follow(&self, mut apply: Apply) {
        self.wait_for_topic().await;
        let max_age_ms = self.admin.cluster.config().metadata_max_age_ms;
        let max_age = Duration::from_millis(max_age_ms).max(RETRY_INTERVAL);
        let mut next_refresh = self.runtime().now() + max_age;
        while self.check_running().is_ok() {
            let mut outcome = self.apply_next(next_refresh, &mut apply).await;
            if outcome.is_ok() && self.runtime().now() >= next_refresh {
                // Refresh the topic's metadata periodically, to start reading any added partitions.
                outcome = self.refresh_topic(true, self.deadline()).await.map(drop);
                next_refresh = self.runtime().now() + max_age;
            }
            if let Err(error) = outcome {
                self.report(error);
                self.runtime().sleep(RETRY_INTERVAL).await;
                self.consumer.retry_failed_partitions();
            }
        }
    }

    /// Waits until the topic is found, by an API call or by this task's own lookup.
    async fn wait_for_topic(&self) {
        let found_by_call = async {
            while self.progress.borrow().topic.is_none() {
                self.changed.notified().await;
            }
        };
        let look_up = async {
            loop {
                self.runtime().sleep(RETRY_INTERVAL).await;
                if let Err(error) = self.refresh_topic(false, self.deadline()).await {
                    self.report(error);
                }
            }
        };
        select2(found_by_call, look_up).await;
    }

    /// Waits for a consumer position to advance, applies the records before that position, and
    /// publishes the progress.
    async fn apply_next(&self, deadline: Tick, apply: &mut Apply) -> Result<()> {
        let positions =
            || self.consumer.positions().into_iter().map(|(key, next)| (key, next.offset));
        let has_moved = || {
            positions().any(|(key, next)| self.progress.borrow().applied.get(&key) != Some(&next))
        };
        let batch = self.consumer.poll_until(deadline, has_moved).await?;
        self.check_topic_id(self.consumer.topic_id(&self.spec.name))?;
        if catch_unwind(AssertUnwindSafe(|| ConsumerRecord::copy_all(batch).for_each(apply)))
            .is_err()
        {
            let message = format!("the callback of the log in topic {} panicked", self.spec.name);
            self.stop(Error::new(ErrorKind::IllegalState, message));
            return Ok(());
        }
        self.progress.borrow_mut().applied.extend(positions());
        self.changed.notify_waiters();
        Ok(())
    }

    fn report(&self, error: Error) {
        let mut progress = self.progress.borrow_mut();
        if progress.last_error.as_ref() != Some(&error) {
            tracing::warn!(
                topic = %self.spec.name, error = format!("{error:#}"), "cannot read the log"
            );
        }
        progress.failures += 1;
        progress.last_error = Some(error);
        self.changed.notify_waiters();
    }

    fn stop(&self, reason: Error) {
        self.progress.borrow_mut().fatal.get_or_insert(reason);
        self.stopped.notify_one();
        self.changed.notify_waiters();
    }

    fn check_running(&self) -> Result<()> {
        self.progress.borrow().fatal.clone().map_or(Ok(()), Err)
    }

    fn runtime(&self) -> &Runtime {
        self.admin.cluster.runtime()
    }

    fn deadline(&self) -> Tick {
        self.admin.cluster.after_ms(self.admin.cluster.config().api_timeout_ms)
    }
}
