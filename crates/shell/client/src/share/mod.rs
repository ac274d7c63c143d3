//! A consumer of a share group (KIP-932): a topic as a queue, with any number of consumers for each
//! partition.
//!
//! The broker locks each record for one consumer, which accepts, releases or rejects it. A record
//! whose lock expires is delivered again. Where to start, the isolation level, the lock duration
//! and the delivery limit are settings of the group, not of the consumer.
//!
//! ```no_run
//! use std::time::Duration;
//! use headwater_client::{Error, Runtime, config::properties, share::ShareConsumer};
//!
//! async fn work(runtime: Runtime) -> Result<(), Error> {
//!     let settings = properties([("bootstrap.servers", "localhost:9092"), ("group.id", "workers")]);
//!     let consumer = ShareConsumer::from_properties(&runtime, &settings)?;
//!     consumer.subscribe(["jobs"])?;
//!     loop {
//!         for job in consumer.poll(Duration::from_secs(1)).await? {
//!             match job.value() {
//!                 Some(_) => job.accept(),
//!                 None => job.reject(),
//!             }
//!         }
//!     }
//! }
//!
//! headwater_client::run(work)?;
//! # Ok::<(), Error>(())
//! ```
//!
//! Fetches start only while a poll waits, since a record that is fetched ahead would be locked and
//! idle. [`SharedShareConsumer`](crate::shared::SharedShareConsumer) is the handle for tasks that
//! move between threads.

mod config;
mod decoding;
mod membership;
mod records;
mod requests;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use headwater_base::{ErrorCode, TopicPartition, Uuid};
use headwater_macros::boxed;
use headwater_runtime::sync::{Notify, select2};
use headwater_runtime::{Runtime, Tick};

pub use self::config::{AcknowledgementMode, AcquireMode, ShareConsumerConfig};
use self::decoding::Undecoded;
use self::records::{Acquired, Slot};
pub use self::records::{ShareRecord, ShareRecords, ShareRecordsIter};
use self::requests::{Node, Receiver};
use crate::config::Properties;
use crate::error::{Error, ErrorKind, Result};
use crate::machine::share::{Acknowledgements, Run, ShareMember, kind};
use crate::net::cluster::Cluster;

/// How often a waiting poll checks whether a broker's retry back-off has ended.
const POLL_TICK: Duration = Duration::from_millis(100);

/// A member of a share group. It belongs to the core on which it was made. If it is dropped, it
/// closes in the background.
pub struct ShareConsumer {
    core: Rc<Core>,
}

struct Core {
    cluster: Cluster,
    config: ShareConsumerConfig,
    member_id: String,
    member: RefCell<ShareMember>,
    state: RefCell<State>,
    last_poll: Cell<Tick>,
    /// Notified when a broker response, a new assignment or an error arrives.
    changed: Notify,
    /// Wakes the membership task.
    wake_membership: Notify,
}

#[derive(Default)]
struct State {
    nodes: BTreeMap<i32, Node>,
    /// Acquired records that wait behind those of the next poll: at most one response per broker.
    undecoded: VecDeque<Undecoded>,
    /// The records of the next poll.
    decoded: Option<Arc<Acquired>>,
    /// The records of the last poll.
    current: Option<Arc<Acquired>>,
    /// The error that the next poll returns.
    error: Option<Error>,
    is_refreshing: bool,
    is_closing: bool,
    is_closed: bool,
}

impl ShareConsumer {
    /// A consumer with this configuration. It connects when it subscribes.
    #[must_use]
    pub fn new(runtime: &Runtime, config: ShareConsumerConfig) -> Self {
        let member_id = Uuid::from_random(runtime.random_u64(), runtime.random_u64()).to_string();
        let core = Rc::new(Core {
            cluster: Cluster::new(runtime, config.client.clone())
                .counted_in(&crate::traffic::CONSUMERS)
                .with_own_coordinator(),
            member: RefCell::new(ShareMember::new(
                config.group.clone(),
                member_id.clone(),
                config.rack.clone(),
            )),
            config,
            member_id,
            state: RefCell::default(),
            last_poll: Cell::new(runtime.now()),
            changed: Notify::new(),
            wake_membership: Notify::new(),
        });
        runtime.spawn_detached("share-membership", membership::run(Rc::clone(&core)));
        Self { core }
    }

    /// Creates a share consumer like [`ShareConsumer::new`], from Kafka properties. Configuration
    /// warnings are logged.
    ///
    /// # Errors
    /// As [`ShareConsumerConfig::from_properties`].
    pub fn from_properties(runtime: &Runtime, properties: &Properties) -> Result<Self> {
        let (config, warnings) = ShareConsumerConfig::from_properties(properties)?;
        for warning in warnings {
            tracing::warn!("{warning}");
        }
        Ok(Self::new(runtime, config))
    }

    /// Replaces the subscription. Without topics the consumer leaves its group.
    ///
    /// # Errors
    /// [`ErrorKind::Config`] for an empty name, [`ErrorKind::Closed`].
    pub fn subscribe<S: AsRef<str>>(&self, topics: impl IntoIterator<Item = S>) -> Result<()> {
        self.core.check_open()?;
        let topics: BTreeSet<String> =
            topics.into_iter().map(|topic| topic.as_ref().to_owned()).collect();
        if topics.iter().any(|topic| topic.trim().is_empty()) {
            let message = "Topic collection to subscribe to cannot contain null or empty topic";
            return Err(Error::new(ErrorKind::Config, message));
        }
        self.core.member.borrow_mut().subscribe(topics);
        self.core.note_poll();
        self.core.wake_membership.notify_one();
        self.core.refresh_metadata();
        Ok(())
    }

    /// The partitions that this consumer fetches from. Other members may have them too.
    #[must_use]
    pub fn assignment(&self) -> Vec<TopicPartition> {
        let (member, metadata) =
            (self.core.member.borrow(), self.core.cluster.inner.metadata.borrow());
        let named = member.assignment().iter().filter_map(|it| {
            Some(TopicPartition {
                topic: metadata.topic_by_id(it.topic_id)?.name.clone(),
                partition: it.partition,
            })
        });
        named.collect()
    }

    /// Sends the acknowledgements for the previous poll's records, and waits up to `timeout` for
    /// new records. To wait for the acknowledgement results, use [`ShareConsumer::commit`].
    /// Dropping the future loses nothing.
    ///
    /// # Errors
    /// [`ErrorKind::IllegalState`] without a subscription, or in explicit mode if a record of the
    /// last poll is not acknowledged; [`ErrorKind::UnsupportedVersion`] if the cluster has share
    /// groups disabled; a broker's error that a retry does not fix.
    pub async fn poll(&self, timeout: Duration) -> Result<ShareRecords> {
        self.poll_unreceived(timeout).await.map(ShareRecords::received)
    }

    /// Polls, but returns the same records again until they are marked as received, because a
    /// caller on another thread may drop its future before it gets them.
    pub(crate) async fn poll_unreceived(&self, timeout: Duration) -> Result<ShareRecords> {
        let core = &self.core;
        let deadline = core.cluster.now() + timeout;
        loop {
            let changed = core.changed.notified();
            if let Some(acquired) = core.next_records()? {
                return Ok(ShareRecords { acquired });
            }
            let now = core.cluster.now();
            if now >= deadline {
                return Ok(ShareRecords::default());
            }
            select2(changed, core.cluster.runtime().sleep_until(deadline.min(now + POLL_TICK)))
                .await;
        }
    }

    /// Sends the acknowledgements of the last poll, and waits until the broker has stored them. In
    /// implicit mode it accepts the records that have none.
    ///
    /// # Errors
    /// The first failure among the last poll's records, such as INVALID_RECORD_STATE for an expired
    /// lock. [`ShareRecord::acknowledgement_result`] has the result of each.
    #[boxed]
    pub async fn commit(&self) -> Result<()> {
        self.core.check_open()?;
        self.core.queue_acknowledgements(
            self.core.config.acknowledgement == AcknowledgementMode::Implicit,
        );
        self.core.flush().await;
        self.core.first_failure()
    }

    /// Renews the acquisition locks of the last poll's unacknowledged records. Call it periodically
    /// if processing takes longer than [`ShareRecords::lock_duration`]. It also sends the
    /// acknowledgements made so far.
    ///
    /// # Errors
    /// INVALID_RECORD_STATE if a lock has expired or the group forbids renewal; UNSUPPORTED_VERSION
    /// before Kafka 4.2.
    #[boxed]
    pub async fn renew(&self) -> Result<()> {
        self.core.check_open()?;
        self.core.queue_acknowledgements(false);
        let failure = Rc::new(Cell::new(ErrorCode::None));
        let renew = |slot: &Slot| slot.is_unmarked().then_some(kind::RENEW);
        self.core.queue(renew, |_, _| Receiver::Renewal(Rc::clone(&failure)));
        self.core.flush().await;
        crate::error::check(failure.get().code())
    }

    /// Sends the acknowledgements made so far, releases all other records, and leaves the group. It
    /// accepts nothing implicitly: call [`ShareConsumer::commit`] first.
    ///
    /// # Errors
    /// As [`ShareConsumer::commit`]. The consumer is closed in any case.
    #[boxed]
    pub async fn close(&self) -> Result<()> {
        self.core.start_closing();
        self.core.wait_until(|state| state.is_closed).await;
        self.core.first_failure()
    }
}

impl Drop for ShareConsumer {
    fn drop(&mut self) {
        self.core.start_closing();
    }
}

impl Core {
    fn check_open(&self) -> Result<()> {
        if self.state.borrow().is_closing { Err(Error::closed()) } else { Ok(()) }
    }

    fn start_closing(&self) {
        self.queue_acknowledgements(false);
        self.state.borrow_mut().is_closing = true;
        self.wake_membership.notify_one();
    }

    fn note_poll(&self) {
        self.last_poll.set(self.cluster.now());
        if self.member.borrow_mut().set_stalled(false) {
            self.wake_membership.notify_one();
        }
    }

    /// Keeps an error for the next poll.
    fn report(&self, error: Error) {
        self.state.borrow_mut().error.get_or_insert(error);
        self.changed.notify_waiters();
    }

    /// Makes one non-blocking attempt of a poll: queues the acknowledgements for the previous
    /// records, and returns the next acquired records, if any.
    fn next_records(self: &Rc<Self>) -> Result<Option<Arc<Acquired>>> {
        self.check_open()?;
        self.note_poll();
        if self.member.borrow().topics().is_empty() {
            return Err(Error::new(
                ErrorKind::IllegalState,
                "Consumer is not subscribed to any topics.",
            ));
        }
        let current = self.state.borrow().current.clone();
        if let Some(current) = current {
            if !current.is_received.load(Ordering::Acquire) {
                return Ok(Some(current));
            }
            let is_implicit = self.config.acknowledgement == AcknowledgementMode::Implicit;
            if !is_implicit && current.slots.iter().any(Slot::is_unmarked) {
                let message = "All records must be acknowledged in explicit acknowledgement mode.";
                return Err(Error::new(ErrorKind::IllegalState, message));
            }
            self.queue_acknowledgements(is_implicit);
        }
        let mut state = self.state.borrow_mut();
        self.decode_next(&mut state);
        let error = state.error.take();
        state.current = if error.is_some() { None } else { state.decoded.take() };
        let current = state.current.clone();
        drop(state);
        self.send_requests(error.is_none() && current.is_none());
        error.map_or(Ok(current), Err)
    }

    fn queue_acknowledgements(&self, accept_unmarked: bool) {
        let receiver =
            |acquired: &Arc<Acquired>, indexes| Receiver::Records(Arc::clone(acquired), indexes);
        self.queue(|slot| slot.take_mark(accept_unmarked), receiver);
    }

    /// Queues acknowledgements for the records of the last poll. `kind_of` returns each record's
    /// acknowledge type, or `None` to skip it.
    fn queue(
        &self,
        kind_of: impl Fn(&Slot) -> Option<i8>,
        receiver: impl Fn(&Arc<Acquired>, Vec<usize>) -> Receiver,
    ) {
        let mut state = self.state.borrow_mut();
        let Some(acquired) =
            state.current.clone().filter(|it| it.is_received.load(Ordering::Acquire))
        else {
            return;
        };

        let session = &mut state.nodes.entry(acquired.node).or_default().session;
        for (partition, indexes) in &acquired.partitions {
            let marked = indexes.clone().filter_map(|index| {
                let offset = acquired.slots[index].record.offset();
                Some((
                    index,
                    Run { first: offset, last: offset, kind: kind_of(&acquired.slots[index])? },
                ))
            });
            let (indexes, runs): (Vec<_>, Vec<_>) = marked.unzip();
            if runs.is_empty() {
                continue;
            }

            let receiver = receiver(&acquired, indexes);
            if session.generation() == acquired.generation {
                session.acknowledge(Acknowledgements {
                    partition: *partition,
                    runs,
                    receiver: Some(receiver),
                });
            } else {
                receiver.complete(ErrorCode::ShareSessionNotFound);
            }
        }
    }

    /// Sends the queued acknowledgements and waits for the results. They are not retried, so
    /// `request.timeout.ms` bounds each request.
    async fn flush(self: &Rc<Self>) {
        self.send_requests(false);
        self.wait_until(|state| state.nodes.values().all(|node| !node.session.has_receivers()))
            .await;
    }

    async fn wait_until(&self, is_done: impl Fn(&State) -> bool) {
        loop {
            let changed = self.changed.notified();
            if is_done(&self.state.borrow()) {
                return;
            }
            changed.await;
        }
    }

    fn first_failure(&self) -> Result<()> {
        let state = self.state.borrow();
        let mut results =
            state.current.iter().flat_map(|it| &it.slots).filter_map(|slot| slot.result.get());
        results.try_for_each(|code| crate::error::check(code.code()))
    }
}
