//! The task that reads new records of the schemas topic into the broker's schema validator. It runs
//! once a second, and also on demand when validating a batch needs the latest schemas.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use headwater_base::{Offset, PartitionIndex, TopicIdPartition, Uuid};
use headwater_records::{BatchError, Scratch, batches};
use headwater_runtime::sync::mpsc;
use headwater_runtime::{TaskHandle, exempt};

use crate::broker::Broker;
use crate::inter_broker::{InterBrokerSender, InternalConsumer, Leader};
use crate::schema_validation::{CatchUp, CatchUpError, Installed, ReadError, RecordValidator};

/// How often the schemas topic is polled, which bounds how long a deleted schema is still accepted.
const REFRESH_INTERVAL: Duration = Duration::from_secs(1);
/// The most that a compressed batch of the schemas topic may expand to.
const MAX_BATCH_BYTES: usize = 64 << 20;

struct Follower {
    broker: Arc<Broker>,
    installed: Arc<Installed>,
    /// The topic id of the schemas topic that the validator has read, to detect its recreation.
    topic_id: Option<Uuid>,
    next_offset: Offset,
}

/// Installs the broker's schema validator, and spawns the task that reads the schemas topic. The
/// task is idle until the first batch needs validation.
pub(crate) fn spawn(broker: &Arc<Broker>, validator: Arc<dyn RecordValidator>) -> TaskHandle<()> {
    let (installed, requests) = broker.schema_validation.install(validator);
    broker.runtime.spawn_local("schemas follower", run(Arc::clone(broker), installed, requests))
}

async fn run(
    broker: Arc<Broker>,
    installed: Arc<Installed>,
    mut requests: mpsc::Receiver<CatchUp>,
) {
    let mut replies = Vec::from_iter(requests.recv().await);
    let runtime = broker.runtime.clone();
    let sender = InterBrokerSender::new(
        runtime.clone(),
        broker.config.file(),
        broker.links.brokers.clone(),
        "schema-validation",
    );
    let mut follower = Follower { broker, installed, topic_id: None, next_offset: Offset(0) };
    let mut last_outcome = Ok(());

    loop {
        replies.extend(std::iter::from_fn(|| requests.try_recv().ok()));
        let outcome = follower.catch_up(&sender).await;
        let topic = follower.installed.validator.schemas_topic();
        let outcome = outcome.map_err(|cause| CatchUpError { topic: topic.to_owned(), cause });

        match &outcome {
            Ok(()) => follower.installed.is_loaded.store(true, Ordering::Release),
            Err(cause) if last_outcome.is_ok() => {
                tracing::warn!(
                    cause = cause.to_string(),
                    "schema validation cannot read new schemas"
                )
            }
            Err(_) => {}
        }

        for reply in replies.drain(..) {
            // Ignore a failure to send the result: the producer's connection may have closed.
            let _ = reply.send(outcome.clone());
        }
        last_outcome = outcome;

        replies.extend(runtime.timeout(REFRESH_INTERVAL, requests.recv()).await.ok().flatten());
    }
}

impl Follower {
    async fn catch_up(&mut self, sender: &InterBrokerSender) -> Result<(), ReadError> {
        let installed = Arc::clone(&self.installed);
        let name = installed.validator.schemas_topic();
        let threads = installed.threads(&self.broker.runtime)?;
        let image = self.broker.image();
        let Some(topic_id) = image.topics.id_of(name) else { return self.start_over(None).await };
        let id = TopicIdPartition { topic_id, partition: PartitionIndex(0) };
        let leader = Leader::find(&image, self.broker.config.file(), &self.broker.partitions, id)
            .map_err(ReadError::Fetch)?;
        let source = InternalConsumer { sender, leader, topic: name, id };
        let mut unread = source.offsets_from(self.next_offset).await.map_err(ReadError::Fetch)?;
        // Start over if the topic was created again, or an unclean election has truncated it.
        if self.topic_id != Some(topic_id) || unread.end < self.next_offset {
            self.start_over(Some(topic_id)).await?;
            unread = source.offsets_from(self.next_offset).await.map_err(ReadError::Fetch)?;
        }
        self.next_offset = unread.start;
        while self.next_offset < unread.end {
            let from = self.next_offset;
            let validator = Arc::clone(&installed.validator);
            let bytes = source.read(from).await.map_err(ReadError::Fetch)?;
            self.next_offset = threads.run(move || apply(&*validator, from, &bytes)).await?;
        }
        Ok(())
    }

    async fn start_over(&mut self, topic_id: Option<Uuid>) -> Result<(), ReadError> {
        if self.topic_id.is_some() {
            self.installed.is_loaded.store(false, Ordering::Release);
            let validator = Arc::clone(&self.installed.validator);
            self.installed.threads(&self.broker.runtime)?.run(move || validator.reset()).await;
        }
        (self.topic_id, self.next_offset) = (topic_id, Offset(0));
        Ok(())
    }
}

/// Passes the schemas topic records at or after `from` to the schema validator. Returns the next
/// offset to read, which is above `from`.
fn apply(validator: &dyn RecordValidator, from: Offset, bytes: &[u8]) -> Result<Offset, ReadError> {
    let mut scratch = Scratch::new();
    let mut space = Vec::new();
    let mut next = from;
    let damaged = |cause| ReadError::Corrupt { from, cause };

    for batch in batches(bytes) {
        let batch = match batch {
            Ok(batch) => batch,
            Err(BatchError::Truncated { .. }) => break,
            Err(error) => return Err(damaged(error.into())),
        };
        batch.verify_crc().map_err(|error| damaged(error.into()))?;

        if !batch.is_control() {
            for record in batch
                .records(&mut scratch, &mut space, MAX_BATCH_BYTES)
                .map_err(|error| damaged(error.into()))?
            {
                let record = record.map_err(|error| damaged(error.into()))?;
                if record.offset >= from && exempt(|| validator.apply(&record)).is_err() {
                    tracing::error!(
                        offset = %record.offset,
                        "schema validation skips a record of the schemas topic"
                    );
                }
            }
        }
        next = next.max(batch.last_offset() + 1);
    }

    if next > from { Ok(next) } else { Err(ReadError::NoRecords(from)) }
}
