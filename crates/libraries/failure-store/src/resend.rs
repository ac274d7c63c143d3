//! Resends one topic's locally stored records in order. Each topic has its own task and producer,
//! so a missing or unauthorized topic does not delay the others.
//!
//! The resending producer is idempotent and has no delivery timeout, which preserves order: a
//! record cannot expire while a later one is written.

use std::sync::Arc;
use std::time::Duration;

use headwater_client::shared::SharedProducer;
use headwater_client::{ErrorCode, ErrorKind};

use crate::Error;
use crate::backlog::Backlog;
use crate::store::{MAX_READ_RECORDS, Stored};

const RETRY_BACKOFF: Duration = Duration::from_secs(1);
/// How long a closing producer waits for acknowledgements. Records without one are sent again after
/// the next start.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);

/// Whether the record itself caused the error, so that a retry cannot succeed. A broker returns
/// some error codes for the whole batch of a bad record, so those count only if the record was sent
/// alone (`is_alone`).
pub(crate) fn is_rejection(error: &headwater_client::Error, is_alone: bool) -> bool {
    match error.code() {
        Some(ErrorCode::MessageTooLarge | ErrorCode::InvalidTopicException) => true,
        Some(
            ErrorCode::InvalidRecord | ErrorCode::InvalidTimestamp | ErrorCode::RecordListTooLarge,
        ) => is_alone,
        _ => error.kind() == ErrorKind::RecordTooLarge || error.is_missing_partition(),
    }
}

struct Resender {
    backlog: Arc<Backlog>,
    topic: String,
    /// The number of stored records to resend one at a time after a failure, before batching
    /// resumes.
    singles: usize,
}

/// Resends a topic's records from the failure store, retrying after errors. Returns when none are
/// left or when the producer closes.
pub(crate) async fn run(backlog: Arc<Backlog>, topic: String) {
    let mut resender = Resender { backlog, topic, singles: 0 };
    while let Err(error) = resender.send_all().await {
        tracing::warn!(topic = resender.topic, %error, "cannot send stored records; retrying");
        resender.backlog.note_error(error);
        if tokio::time::timeout(RETRY_BACKOFF, resender.backlog.closed()).await.is_ok() {
            return;
        }
    }
}

impl Resender {
    /// Sends the topic's stored records with a new producer, because some errors, such as a failed
    /// authentication, are permanent for the old one.
    async fn send_all(&mut self) -> Result<(), Error> {
        let producer = self.backlog.producers.clone().build()?;

        // Send the first record alone. Until the new producer has the topic's metadata, every
        // record would wait for its own timeout.
        self.singles = self.singles.max(1);

        while !self.backlog.is_closed() {
            let records = self
                .backlog
                .waiting(&self.topic, if self.singles > 0 { 1 } else { MAX_READ_RECORDS })
                .await?;
            let count = records.len();
            let mut outcomes = Vec::new();
            tokio::select! {
                sent = send(&producer, &records, &mut outcomes) => sent?,
                () = async {
                    self.backlog.closed().await; tokio::time::sleep(CLOSE_TIMEOUT).await
                } => {}
            }

            // Remove records from the resend queue only up to the first retriable failure. All
            // later ones are sent again, even if they succeeded, so that their last copies in the
            // topic are in order.
            let mut settled = Vec::new();
            let mut failure = None;
            for (stored, outcome) in records.into_iter().zip(outcomes) {
                match outcome {
                    Ok(()) => settled.push((stored, None)),
                    Err(error) if is_rejection(&error, count == 1) => {
                        tracing::error!(
                            topic = self.topic,
                            %error,
                            "a stored record was rejected; it stays in the store"
                        );
                        settled.push((stored, Some(error.to_string())));
                    }
                    Err(error) => {
                        failure = Some(error);
                        break;
                    }
                }
            }

            self.singles = match &failure {
                Some(error) if is_rejection(error, true) => count - settled.len(),
                _ => self.singles.saturating_sub(settled.len()),
            };
            if !self.backlog.settle(&self.topic, settled).await? {
                tracing::info!(topic = self.topic, "all stored records were sent");
                break;
            }
            failure.map_or(Ok(()), Err)?;
        }
        Ok(())
    }
}

/// Produces stored records, and appends each one's result to `outcomes` as soon as it is known.
async fn send(
    producer: &SharedProducer,
    records: &[Stored],
    outcomes: &mut Vec<headwater_client::Result<()>>,
) -> headwater_client::Result<()> {
    let mut deliveries = Vec::with_capacity(records.len());
    for stored in records {
        deliveries.push(producer.enqueue(stored.record.clone()).await?);
    }
    for delivery in deliveries {
        outcomes.push(delivery.await.map(drop));
    }
    Ok(())
}
