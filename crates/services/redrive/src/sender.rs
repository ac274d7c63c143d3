//! Sends redriven records in transactions that also mark their dead letters as redriven in the
//! ledger topic.

use std::num::NonZeroU32;
use std::time::{Duration, Instant};

use headwater_client::shared::{BaseConfig, ClientThread, Codec, SharedTransactionalProducer};
use headwater_client::{Error, ErrorCode, ErrorKind, Record, Result, Uuid};
use headwater_macros::boxed;

use crate::about;
use crate::ledger::Ledger;
use crate::report::{Report, SkipReason};
use crate::sources::size;

const MAX_TRANSACTION_RECORDS: usize = 2_000;
const MAX_TRANSACTION_BYTES: usize = 4 << 20;
/// A rate-limited redrive sizes its transactions so that it commits about this many per second.
const TRANSACTIONS_PER_SECOND: usize = 5;
/// The redrive's transaction timeout. If a redrive is killed, its open transaction blocks
/// `read_committed` consumers of the target topics for this long, or until the next redrive starts.
const TRANSACTION_TIMEOUT: Duration = Duration::from_secs(30);
/// The producer's request size limit, raised from the default of 1 MiB so that the topic's
/// `max.message.bytes` is the effective limit.
const MAX_REQUEST_BYTES: usize = 32 << 20;
/// A redrive stops after this many rejected records in a row, because isolating each one takes
/// aborted transactions.
const MAX_CONSECUTIVE_REJECTIONS: u32 = 50;

/// A record to redrive, with the partition and offset of the dead letter that it came from.
type Outgoing = ((i32, i64), Record);

pub(crate) struct Sender {
    producer: SharedTransactionalProducer,
    rate: Option<NonZeroU32>,
    /// The earliest time at which the redrive rate limit allows the next transaction to start.
    not_before: Instant,
    pending: Vec<Outgoing>,
    pending_bytes: usize,
    consecutive_rejections: u32,
}

/// Whether a produce error is caused by the record itself, such as its size or timestamp, so that
/// other records can still be sent.
fn is_rejection(error: &Error) -> bool {
    use ErrorCode::{InvalidRecord, InvalidTimestamp, MessageTooLarge, RecordListTooLarge};
    error.kind() == ErrorKind::RecordTooLarge
        || matches!(
            error.code(),
            Some(MessageTooLarge | RecordListTooLarge | InvalidRecord | InvalidTimestamp)
        )
}

/// Maps all errors that indicate fencing by a newer redrive to one error. A producer that is fenced
/// during a transaction may see only INVALID_TXN_STATE.
fn explain(what: &str, error: Error) -> Error {
    let is_fence = |error: &Error| error.is_fenced() || error.is(ErrorCode::InvalidTxnState);
    let cause = std::error::Error::source(&error).and_then(|cause| cause.downcast_ref::<Error>());
    if is_fence(&error) || cause.is_some_and(is_fence) {
        let message = "Another redrive of this topic has started, or a transaction has timed out. \
                       No letter is sent twice.";
        return Error::api(ErrorCode::ProducerFenced, Some(message.to_owned()));
    }
    about(what)(error)
}

fn not_sent(error: Error) -> Error {
    explain("Cannot send the records", error)
}

impl Sender {
    /// Creates the transactional producer for redriving a dead-letter topic. This fences any
    /// previous redrive of that topic, and waits until its last transaction is committed or
    /// aborted.
    pub async fn new(
        clients: &BaseConfig,
        topic_id: Uuid,
        rate: Option<NonZeroU32>,
    ) -> Result<Self> {
        let id = format!("headwater-redrive-{topic_id}");
        let builder = (clients.producer().compression(Codec::Lz4).batch_bytes(128 << 10))
            .set("acks", "all")
            .set("max.request.size", MAX_REQUEST_BYTES)
            .set("transaction.timeout.ms", TRANSACTION_TIMEOUT.as_millis());
        let producer = builder
            .build_transactional(&id)
            .await
            .map_err(|error| explain(&format!("Transactional id {id}"), error))?;
        Ok(Self {
            producer,
            rate,
            not_before: Instant::now(),
            pending: Vec::new(),
            pending_bytes: 0,
            consecutive_rejections: 0,
        })
    }

    pub fn push(&mut self, letter: (i32, i64), record: Record) {
        self.pending_bytes += size(&record.key, &record.value, &record.headers);
        self.pending.push((letter, record));
    }

    pub fn is_full(&self) -> bool {
        let by_rate =
            self.rate.map_or(usize::MAX, |rate| rate.get() as usize / TRANSACTIONS_PER_SECOND);
        self.pending.len() >= by_rate.clamp(1, MAX_TRANSACTION_RECORDS)
            || self.pending_bytes >= MAX_TRANSACTION_BYTES
    }

    /// Produces the pending records in order, in transactions. If a record is rejected, aborts the
    /// transaction and retries each half separately, until that record is isolated and can be
    /// skipped.
    #[boxed(Send)]
    pub async fn flush(&mut self, ledger: &mut Ledger, report: &mut Report) -> Result<()> {
        let pending = std::mem::take(&mut self.pending);
        self.pending_bytes = 0;
        let mut parts = Vec::from_iter((!pending.is_empty()).then_some(&pending[..]));

        while let Some(part) = parts.pop() {
            self.limit_rate(part.len()).await?;
            match (self.send_in_transaction(part, ledger).await.map_err(not_sent)?, part) {
                (None, _) => {
                    (report.sent, self.consecutive_rejections) =
                        (report.sent + part.len() as u64, 0)
                }
                (Some(error), [(letter, record)]) => {
                    let message = format!("The topic {} rejects the record: {error}", record.topic);
                    report.count_skipped(*letter, SkipReason::Rejected, &message);
                    self.consecutive_rejections += 1;
                    if self.consecutive_rejections == MAX_CONSECUTIVE_REJECTIONS {
                        let message = format!(
                            "{MAX_CONSECUTIVE_REJECTIONS} records in a row were rejected. {message}"
                        );
                        return Err(Error::new(error.kind(), message));
                    }
                }
                (Some(_), _) => {
                    let (first, second) = part.split_at(part.len() / 2);
                    parts.extend([second, first]);
                }
            }
        }

        Ok(())
    }

    /// Sleeps as long as the redrive rate limit requires. It runs between transactions, so that
    /// `read_committed` consumers are not held up.
    async fn limit_rate(&mut self, records: usize) -> Result<()> {
        let Some(rate) = self.rate else { return Ok(()) };
        let wait = self.not_before.saturating_duration_since(Instant::now());
        self.not_before = Instant::now() + wait + Duration::from_secs(records as u64) / rate.get();
        ClientThread::common()?.run(move |runtime| async move { runtime.sleep(wait).await }).await
    }

    /// Resends dead letters and records them as resent in the ledger topic, in one transaction. If
    /// a rejected record aborts the transaction, returns that record's error.
    async fn send_in_transaction(
        &mut self,
        records: &[Outgoing],
        ledger: &mut Ledger,
    ) -> Result<Option<Error>> {
        let transaction = self.producer.begin().await?;
        let mut deliveries = Vec::with_capacity(records.len());
        for (_, record) in records {
            deliveries.push(transaction.enqueue(record.clone()).await?);
        }

        let mut failure: Option<Error> = None;
        for delivery in deliveries {
            // Prefer a record rejection over other errors: one failed record also fails later ones,
            // even in other partitions.
            if let Err(error) = delivery.await
                && !failure.as_ref().is_some_and(is_rejection)
            {
                failure = if is_rejection(&error) { Some(error) } else { failure.or(Some(error)) };
            }
        }
        if let Some(error) = failure {
            transaction.abort().await?;
            return if is_rejection(&error) { Ok(Some(error)) } else { Err(error) };
        }

        // Write the ledger last, because an open transaction in the ledger topic delays the start
        // of every other redrive.
        let update = ledger.update(records.iter().map(|(letter, _)| *letter));
        for record in ledger.records(&update) {
            drop(transaction.enqueue(record).await?);
        }

        transaction.commit().await?;
        ledger.apply(update);
        Ok(None)
    }

    /// Produces `tombstones` in one transaction to the topic that tracks which dead letters were
    /// resent.
    #[boxed(Send)]
    pub async fn delete(&mut self, tombstones: Vec<Record>) -> Result<()> {
        if tombstones.is_empty() {
            return Ok(());
        }
        let transaction = self.producer.begin().await.map_err(not_sent)?;
        for tombstone in tombstones {
            drop(transaction.enqueue(tombstone).await?);
        }
        transaction.commit().await.map_err(not_sent)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_transaction_that_the_coordinator_has_aborted_counts_as_a_fence() {
        for code in
            [ErrorCode::ProducerFenced, ErrorCode::InvalidProducerEpoch, ErrorCode::InvalidTxnState]
        {
            assert!(not_sent(Error::api(code, None)).is_fenced(), "{code:?}");
        }
        assert!(!not_sent(Error::api(ErrorCode::TopicAuthorizationFailed, None)).is_fenced());
    }
}
