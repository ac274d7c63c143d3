//! The consumer instances of this server.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Once, PoisonError};
use std::time::Duration;

use headwater_client::TopicPartition;
use headwater_client::consumer::{ConsumerEvent, LogPosition};
use headwater_client::shared::{ConsumerRecord, ConsumerRecords, SharedConsumer};
use headwater_host::Context;
use tokio::sync::{Mutex, OwnedMappedMutexGuard, OwnedMutexGuard};
use tokio::task::JoinSet;
use tokio::time::Instant;

use crate::error::{Error, ErrorKind, Result};
use crate::format::Format;

/// How long a request for records waits for the first assignment, in addition to its timeout.
const JOIN_TIMEOUT: Duration = Duration::from_secs(15);
const EXPIRY_INTERVAL: Duration = Duration::from_secs(1);

/// Identifies a consumer instance. It includes the principal, because the instance has its
/// creator's credentials and must be inaccessible to others.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct InstanceId {
    pub principal: String,
    pub group: String,
    pub name: String,
}

pub(crate) enum Subscription {
    None,
    Topics(Vec<String>),
    Pattern,
    /// The REST client has assigned partitions manually instead of subscribing.
    Manual,
}

pub(crate) struct Instance {
    pub consumer: SharedConsumer,
    pub format: Format,
    pub default_timeout: Duration,
    pub subscription: Subscription,
    /// True from a subscription until the group's first assignment.
    pub is_joining: bool,
    /// By partition, the offset of the first record that was polled but not yet returned in an HTTP
    /// response. It is stored in the consumer instance because a request can be cancelled.
    undelivered: BTreeMap<TopicPartition, i64>,
    last_used: Instant,
}

impl Instance {
    pub(crate) fn new(
        consumer: SharedConsumer,
        format: Format,
        default_timeout: Duration,
    ) -> Instance {
        Instance {
            consumer,
            format,
            default_timeout,
            subscription: Subscription::None,
            is_joining: false,
            undelivered: BTreeMap::new(),
            last_used: Instant::now(),
        }
    }

    /// Polls the consumer and marks the records as undelivered, so that they are returned again
    /// unless [`Instance::set_undelivered`] clears them. An HTTP response must not combine two
    /// polls, because the second may commit the records of the first.
    pub(crate) async fn poll(&mut self, timeout: Duration) -> Result<Vec<ConsumerRecord>> {
        let mut deadline = Instant::now() + if self.is_joining { JOIN_TIMEOUT } else { timeout };
        loop {
            match self.poll_event(deadline.saturating_duration_since(Instant::now())).await? {
                ConsumerEvent::Records(batch) => {
                    let records = Vec::from_iter(ConsumerRecords::from(batch));
                    self.set_undelivered(&records);
                    self.is_joining = false;
                    self.last_used = Instant::now();
                    return Ok(records);
                }
                ConsumerEvent::Assigned(_) if self.is_joining => {
                    self.is_joining = false;
                    deadline = Instant::now() + timeout;
                }
                _ => {}
            }
        }
    }

    /// Polls the consumer. If its position is no longer valid, for example after a log truncation,
    /// this request fails. The next request resumes without skipping any record that is still in
    /// the log.
    async fn poll_event(&mut self, timeout: Duration) -> Result<ConsumerEvent> {
        let event = self.consumer.poll_event(timeout).await;
        let Some(discontinuity) = event.as_ref().err().and_then(|error| error.discontinuity())
        else {
            return Ok(event?);
        };
        tracing::warn!(%discontinuity, "the position of a consumer instance is no longer valid");
        self.consumer.resume_after(discontinuity).await?;
        let offset = discontinuity.resume_at.offset;
        Err(ErrorKind::Discontinuity
            .with(format!("{discontinuity}. The next request continues at offset {offset}.")))
    }

    pub(crate) fn set_undelivered(&mut self, records: &[ConsumerRecord]) {
        self.undelivered.clear();
        for record in records {
            self.undelivered.entry(record.topic_partition()).or_insert(record.offset);
        }
    }

    async fn rewind(&mut self) -> Result<()> {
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

    async fn close(mut self) -> Result<()> {
        self.rewind().await?;
        Ok(self.consumer.close().await?)
    }
}

/// A shared consumer instance; `None` once it is closed.
type Slot = Arc<Mutex<Option<Instance>>>;
pub(crate) type LockedInstance = OwnedMappedMutexGuard<Option<Instance>, Instance>;

pub(crate) struct Instances {
    context: Context,
    slots: std::sync::Mutex<HashMap<InstanceId, Slot>>,
    expiry_task: Once,
}

fn not_found() -> Error {
    ErrorKind::InstanceNotFound.with("Consumer instance not found.")
}

impl Instances {
    pub(crate) fn new(context: Context) -> Instances {
        Instances { context, slots: std::sync::Mutex::default(), expiry_task: Once::new() }
    }

    fn slots(&self) -> std::sync::MutexGuard<'_, HashMap<InstanceId, Slot>> {
        self.slots.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn insert(self: &Arc<Self>, id: InstanceId, instance: Instance) -> Result<()> {
        self.expiry_task.call_once(|| Arc::clone(self).spawn_expiry());
        let mut slots = self.slots();
        if slots.contains_key(&id) {
            return Err(ErrorKind::InstanceExists
                .with(format!("Group {} already has an instance named {}.", id.group, id.name)));
        }
        let limit = self.context.settings().size("max.consumer.instances");
        if slots.len() >= limit {
            return Err(ErrorKind::TooManyInstances.with(format!(
                "This server has {limit} consumer instances \
                 (headwater.rest.max.consumer.instances)."
            )));
        }
        slots.insert(id, Arc::new(Mutex::new(Some(instance))));
        Ok(())
    }

    /// Locks a consumer instance, waiting for earlier requests, and rewinds it to the first records
    /// that no response has delivered.
    pub(crate) async fn lock(&self, id: &InstanceId) -> Result<LockedInstance> {
        let slot = self.slots().get(id).cloned().ok_or_else(not_found)?;
        let mut instance = OwnedMutexGuard::try_map(slot.lock_owned().await, Option::as_mut)
            .map_err(|_| not_found())?;
        instance.last_used = Instant::now();
        instance.rewind().await?;
        Ok(instance)
    }

    pub(crate) async fn close(&self, id: &InstanceId) -> Result<()> {
        let slot = self.slots().remove(id).ok_or_else(not_found)?;
        let instance = slot.lock().await.take().ok_or_else(not_found)?;
        instance.close().await
    }

    fn spawn_expiry(self: Arc<Self>) {
        let timeout = self.context.settings().millis("consumer.instance.timeout.ms");
        self.context.clone().spawn("expire-consumers", move |stop| async move {
            while stop.run_until_cancelled(tokio::time::sleep(EXPIRY_INTERVAL)).await.is_some() {
                self.close_idle(timeout).await;
            }
            self.close_idle(Duration::ZERO).await;
            Ok(())
        });
    }

    async fn close_idle(&self, timeout: Duration) {
        let mut closing = JoinSet::new();
        self.slots().retain(|id, slot| {
            let idle = slot
                .try_lock()
                .ok()
                .and_then(|mut slot| slot.take_if(|it| it.last_used.elapsed() >= timeout));
            let Some(instance) = idle else { return true };
            tracing::info!(
                group = id.group,
                instance = id.name,
                "closing an idle consumer instance"
            );
            closing.spawn(instance.close());
            false
        });
        for error in closing.join_all().await.into_iter().filter_map(Result::err) {
            tracing::warn!(
                error = error.message,
                "a consumer instance was closed without its last commit"
            );
        }
    }
}
