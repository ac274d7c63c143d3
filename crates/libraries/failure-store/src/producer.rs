//! The durable producer and its settings. It decides whether each record is sent to Kafka or
//! written to the local failure store.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use headwater_client::shared::{Acks, ProducerBuilder, SharedProducer};
use headwater_client::{Record, RecordMetadata};

use crate::backlog::{Backlog, Status};
use crate::resend::is_rejection;
use crate::store::{RejectedRecord, Store};
use crate::{Error, SendError};

const DEFAULT_MAX_BYTES: u64 = 1 << 30;
const DEFAULT_SEND_TIMEOUT: Duration = Duration::from_secs(5);
/// The minimum send timeout, which leaves room for the default `linger.ms`.
const MIN_SEND_TIMEOUT: Duration = Duration::from_millis(20);

/// The settings of a [`DurableProducer`].
#[derive(Clone, Debug)]
#[must_use = "`open` makes the producer"]
pub struct Builder {
    producer: ProducerBuilder,
    path: PathBuf,
    max_bytes: u64,
    send_timeout: Duration,
}

impl Builder {
    /// Sets a Kafka producer setting, such as `security.protocol`. `acks` is always `all`, and the
    /// timeouts are derived from [`Builder::send_timeout`].
    pub fn set(self, name: &str, value: impl std::fmt::Display) -> Self {
        Self { producer: self.producer.set(name, value), ..self }
    }

    /// The limit for the size of the stored records; 1 GiB by default. The file is somewhat larger,
    /// and reuses its space.
    pub fn max_bytes(self, max_bytes: u64) -> Self {
        Self { max_bytes, ..self }
    }

    /// How long a send waits for the topic's metadata, and then for the acknowledgement, before it
    /// stores the record; 5 s by default.
    pub fn send_timeout(self, timeout: Duration) -> Self {
        Self { send_timeout: timeout.max(MIN_SEND_TIMEOUT), ..self }
    }

    /// Opens or creates the failure store file, and starts resending its records. Succeeds even if
    /// no broker is reachable.
    ///
    /// # Errors
    /// An invalid setting, or a file that is unreadable, not a failure store, or in use.
    pub async fn open(self) -> Result<DurableProducer, Error> {
        let Self { producer, path, max_bytes, send_timeout } = self;
        let common = producer
            .acks(Acks::All)
            .set("enable.idempotence", true)
            .set("max.block.ms", send_timeout.as_millis());
        let direct = common
            .clone()
            .delivery_timeout(send_timeout)
            .request_timeout(send_timeout / 2)
            .build()?;
        let open = move || {
            let opened = Store::open(&path).and_then(|store| Ok((store.totals()?, store)));
            opened.map_err(|error| match error {
                Error::Store(message) => Error::Store(format!("{}: {message}", path.display())),
                other => other,
            })
        };
        let (totals, store) =
            tokio::task::spawn_blocking(open).await.unwrap_or(Err(Error::Closed))?;
        let backlog =
            Backlog::start(store, totals, max_bytes, common.set("delivery.timeout.ms", i32::MAX));
        Ok(DurableProducer(Arc::new(Inner { direct, backlog })))
    }
}

/// Whether an accepted record was sent to Kafka or stored locally.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The record was written to its topic.
    Sent(RecordMetadata),
    /// The record is in the failure store, from which it is sent later.
    Stored,
}

/// A producer with a failure store, for tasks on tokio. Clones share the store. Dropping the last
/// one stops the sending.
#[derive(Clone)]
pub struct DurableProducer(Arc<Inner>);

struct Inner {
    direct: SharedProducer,
    backlog: Arc<Backlog>,
}

impl Drop for Inner {
    fn drop(&mut self) {
        self.backlog.begin_closing();
    }
}

impl DurableProducer {
    /// Returns a builder for a producer that keeps the records that it cannot send in the file at
    /// `path`. Only one producer at a time can use that file.
    pub fn builder(bootstrap_servers: &str, path: impl Into<PathBuf>) -> Builder {
        Builder {
            producer: SharedProducer::builder(bootstrap_servers),
            path: path.into(),
            max_bytes: DEFAULT_MAX_BYTES,
            send_timeout: DEFAULT_SEND_TIMEOUT,
        }
    }

    /// Sends a record to Kafka. If that fails, or if earlier records for its topic are still in the
    /// local failure store, stores it there for a later retry. A record without a timestamp gets
    /// the current time. Concurrent calls share batches and disk syncs, and their order is
    /// undefined.
    ///
    /// # Errors
    /// The store is full or cannot be written, or the cluster rejects this record. The error
    /// returns the record.
    pub async fn send(&self, mut record: Record) -> Result<Outcome, SendError> {
        let Inner { direct, backlog } = &*self.0;
        if backlog.is_closed() {
            return Err(SendError { record: Box::new(record), error: Error::Closed });
        }
        record.timestamp =
            record.timestamp.or_else(|| Some(UNIX_EPOCH.elapsed().ok()?.as_millis() as i64));
        if !backlog.has_waiting(&record.topic) {
            match direct.send(record.clone()).await {
                Ok(written) => return Ok(Outcome::Sent(written)),
                Err(error) if is_rejection(&error, true) => {
                    return Err(SendError { record: Box::new(record), error: error.into() });
                }
                Err(error) => {
                    tracing::warn!(
                        topic = record.topic, %error, "cannot send a record; storing it"
                    );
                    backlog.note_error(error.into());
                }
            }
        }
        backlog.insert(record).await.map(|()| Outcome::Stored)
    }

    /// The current status of the local store of unsent and rejected records.
    #[must_use]
    pub fn status(&self) -> Status {
        self.0.backlog.status()
    }

    /// Waits until every stored record is sent or rejected, however long that takes.
    ///
    /// # Errors
    /// The producer was closed before.
    pub async fn flush(&self) -> Result<(), Error> {
        if self.0.backlog.emptied().await { Ok(()) } else { Err(Error::Closed) }
    }

    /// The oldest stored records that the cluster has rejected: at most 500, or about 1 MiB.
    ///
    /// # Errors
    /// The file cannot be read.
    pub async fn rejected(&self) -> Result<Vec<RejectedRecord>, Error> {
        self.0.backlog.rejected().await
    }

    /// Deletes a rejected record from the store.
    ///
    /// # Errors
    /// The file cannot be written.
    pub async fn discard(&self, rejected: &RejectedRecord) -> Result<(), Error> {
        self.0.backlog.discard(rejected).await
    }

    /// Stops sending and unlocks the file, for all clones. Stored records stay for the next start.
    pub async fn close(&self) {
        // Ignore a close error, which means that a clone has already closed the producer.
        let _ = self.0.direct.close().await;
        self.0.backlog.close().await;
    }
}
