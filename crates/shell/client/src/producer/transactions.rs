//! Transactions: atomic writes of records to several partitions, together with a group's offsets.
//!
//! A [`Transaction`] borrows its producer, so only one is open at a time. It is aborted if it is
//! dropped, if a record cannot be written, or if it exceeds `transaction.timeout.ms`. In the last
//! two cases `commit` returns the reason.
//!
//! ```no_run
//! # use headwater_client::{Record, Result, producer::TransactionalProducer};
//! # async fn f(mut producer: TransactionalProducer) -> Result<()> {
//! let transaction = producer.begin().await?;
//! transaction.enqueue(Record::new("accounts", "ann -5")).await?;
//! transaction.enqueue(Record::new("accounts", "bob +5")).await?;
//! transaction.commit().await
//! # }
//! ```

use headwater_macros::boxed;
use headwater_protocol::messages::add_offsets_to_txn_request::AddOffsetsToTxnRequest;
use headwater_protocol::messages::add_offsets_to_txn_response::AddOffsetsToTxnResponse;
use headwater_protocol::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequest, TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use headwater_runtime::Runtime;

use super::transaction_protocol::TransactionProtocol;
use super::transaction_state::{TransactionState, abortable};
use super::{
    Delivery, Producer, ProducerConfig, ProducerCounters, Record, RecordMetadata, RecordRef,
};
use crate::admin::{CommittedOffset, TopicMetadata};
use crate::config::{Properties, Settings};
use crate::consumer::{GroupMetadata, Offsets};
use crate::error::{Error, ErrorKind, Result, check};
use crate::net::routing::Target;
use crate::net::spread::by_topic;

/// A producer with a `transactional.id`. A newer producer with the same id fences it.
pub struct TransactionalProducer {
    producer: Producer,
}

impl TransactionalProducer {
    /// Creates a producer from Kafka properties, including `transactional.id` and
    /// `transaction.timeout.ms`. Waits until it is initialized, which aborts any open transaction
    /// of a previous producer with this id.
    ///
    /// # Errors
    /// [`ErrorKind::Config`], or the error of InitProducerId.
    pub async fn from_properties(runtime: &Runtime, properties: &Properties) -> Result<Self> {
        Self::from_settings(runtime, Settings::new(properties.clone())).await
    }

    pub(crate) async fn from_settings(runtime: &Runtime, mut rest: Settings) -> Result<Self> {
        let id = rest.take("transactional.id").filter(|id| !id.is_empty()).ok_or_else(|| {
            Error::new(ErrorKind::Config, "A transactional producer needs a transactional.id.")
        })?;
        let timeout = rest.take("transaction.timeout.ms").unwrap_or_else(|| "60000".to_owned());
        let timeout_ms = timeout.trim().parse().map_err(|_| {
            let why = "Not a number of type INT";
            Error::new(
                ErrorKind::Config,
                format!("Invalid value {timeout} for configuration transaction.timeout.ms: {why}"),
            )
        })?;
        let (config, warnings) = ProducerConfig::read(&rest, false)?;
        if !config.limits.idempotent {
            let message = "Cannot set a transactional.id without also enabling idempotence.";
            return Err(Error::new(ErrorKind::Config, message));
        }
        for warning in warnings {
            tracing::warn!("{warning}");
        }
        let producer =
            Producer::build(runtime, config, Some(TransactionState::new(id, timeout_ms)));
        producer.core.initialize(None).await?;
        Ok(Self { producer })
    }

    /// Begins a transaction. If the previous one was dropped, first waits for its abort to
    /// complete.
    ///
    /// # Errors
    /// A fenced producer ([`Error::is_fenced`]) is no longer usable. After other errors the call
    /// may be retried.
    pub async fn begin(&mut self) -> Result<Transaction<'_>> {
        self.producer.core.prepare().await?;
        Ok(Transaction { producer: &mut self.producer, is_over: false })
    }

    /// The producer's counters. They include the records of aborted transactions.
    #[must_use]
    pub fn counters(&self) -> ProducerCounters {
        self.producer.counters()
    }

    /// Closes the connections.
    pub async fn close(self) {
        self.producer.close().await;
    }
}

/// An open transaction. It borrows its producer, and is aborted if it is dropped without a commit.
#[must_use = "a transaction that is dropped is aborted"]
pub struct Transaction<'p> {
    producer: &'p mut Producer,
    is_over: bool,
}

impl Transaction<'_> {
    /// Sends a record in the transaction and waits for its acknowledgement, like
    /// [`Producer::send`]. The record is visible to `read_committed` consumers after the commit.
    ///
    /// # Errors
    /// As [`Producer::send`]. The transaction can then only be aborted.
    pub async fn send(&self, record: Record) -> Result<RecordMetadata> {
        self.enqueue(record).await?.await
    }

    /// Appends a record to a batch of the transaction, like [`Producer::enqueue`]. The [`Delivery`]
    /// may be dropped: `commit` waits for all records.
    ///
    /// # Errors
    /// As [`Producer::enqueue`], or the error of an earlier record.
    pub async fn enqueue(&self, record: Record) -> Result<Delivery> {
        self.place(self.producer.enqueue(record)).await
    }

    /// Appends a record with borrowed bytes to a batch of the transaction; see
    /// [`Transaction::enqueue`].
    ///
    /// # Errors
    /// As [`Transaction::enqueue`].
    pub async fn enqueue_ref(&self, record: RecordRef<'_>) -> Result<Delivery> {
        self.place(self.producer.enqueue_ref(record)).await
    }

    /// Enqueues several records for one partition in the transaction, with a single delivery
    /// result; see [`Producer::enqueue_all`].
    ///
    /// # Errors
    /// As [`Producer::enqueue_all`], or the error of an earlier record.
    pub async fn enqueue_all(&self, records: &[RecordRef<'_>]) -> Result<Delivery> {
        self.place(self.producer.enqueue_all(records)).await
    }

    /// Sends the enqueued records without lingering and waits until they are complete, like
    /// [`Producer::flush`]. If one has failed, [`Transaction::commit`] returns the error.
    pub async fn flush(&self) {
        self.producer.flush().await;
    }

    /// Returns the partitions of a topic; see [`Producer::partitions_for`].
    ///
    /// # Errors
    /// As [`Producer::partitions_for`].
    pub async fn partitions_for(&self, topic: &str) -> Result<TopicMetadata> {
        self.producer.partitions_for(topic).await
    }

    /// Enqueues a record with borrowed bytes in the transaction; see [`Transaction::send_with`].
    ///
    /// # Errors
    /// As [`Transaction::enqueue`]; the callback is then not called.
    pub async fn send_ref_with(
        &self,
        record: RecordRef<'_>,
        callback: impl FnOnce(Result<RecordMetadata>) + 'static,
    ) -> Result<()> {
        self.place(self.producer.send_ref_with(record, callback)).await
    }

    /// Enqueues a record in the transaction and passes its result to a callback; see
    /// [`Producer::send_with`].
    ///
    /// # Errors
    /// As [`Transaction::enqueue`]; the callback is then not called.
    pub async fn send_with(
        &self,
        record: Record,
        callback: impl FnOnce(Result<RecordMetadata>) + 'static,
    ) -> Result<()> {
        self.place(self.producer.send_with(record, callback)).await
    }

    /// Runs an enqueue operation, and fails the transaction if the record is rejected before it
    /// reaches a batch. A commit would otherwise silently omit the record.
    async fn place<T>(&self, placing: impl Future<Output = Result<T>>) -> Result<T> {
        let state = self.producer.core.transaction()?;
        state.check()?;
        placing.await.inspect_err(|error| state.fail(error))
    }

    /// Commits offsets of a consumer's group with the transaction, each the next one to read. The
    /// consumer has to have `enable.auto.commit=false`.
    ///
    /// ```no_run
    /// # use headwater_client::{Consumer, Result, producer::Transaction};
    /// # async fn f(consumer: &Consumer, transaction: &Transaction<'_>) -> Result<()> {
    /// transaction.send_offsets(&consumer.group_metadata()?, consumer.positions()).await
    /// # }
    /// ```
    ///
    /// # Errors
    /// The consumer is no longer a group member, or the coordinator rejects the offsets. The
    /// transaction can then only be aborted.
    pub async fn send_offsets(&self, group: &GroupMetadata, offsets: Offsets) -> Result<()> {
        let state = self.producer.core.transaction()?;
        state.check()?;
        if offsets.is_empty() {
            return Ok(());
        }
        let outcome =
            self.try_send_offsets(group, offsets).await.map_err(|error| state.refused(error));
        if let Err(error) = &outcome {
            state.fail(error);
        }
        outcome
    }

    #[boxed]
    async fn try_send_offsets(&self, group: &GroupMetadata, offsets: Offsets) -> Result<()> {
        let core = &self.producer.core;
        let state = core.transaction()?;
        let deadline = core.cluster.after_ms(core.config.max_block_ms);
        let identity = state.identity();

        state.has_begun.set(true);
        if state.protocol() == TransactionProtocol::First {
            let request = AddOffsetsToTxnRequest {
                transactional_id: state.id.clone(),
                producer_id: identity.id,
                producer_epoch: identity.epoch,
                group_id: group.group.clone(),
            };
            let target = Target::Transaction(state.id.clone());
            let verdict = |answer: &AddOffsetsToTxnResponse| check(answer.error_code);
            core.ask_coordinator(&target, &request, 0..=i16::MAX, deadline, verdict).await?;
        }

        let partition =
            |(partition_index, it): (i32, CommittedOffset)| TxnOffsetCommitRequestPartition {
                partition_index,
                committed_offset: it.offset,
                committed_leader_epoch: it.leader_epoch,
                committed_metadata: Some(it.metadata),
            };
        let topic = |(name, partitions): (String, Vec<(i32, CommittedOffset)>)| {
            TxnOffsetCommitRequestTopic {
                name,
                partitions: partitions.into_iter().map(partition).collect(),
                ..TxnOffsetCommitRequestTopic::default()
            }
        };
        let request = TxnOffsetCommitRequest {
            transactional_id: state.id.clone(),
            group_id: group.group.clone(),
            producer_id: identity.id,
            producer_epoch: identity.epoch,
            generation_id_or_member_epoch: group.generation,
            member_id: group.member_id.clone(),
            group_instance_id: group.instance_id.clone(),
            topics: by_topic(offsets.into_iter().collect()).into_iter().map(topic).collect(),
        };

        let target = Target::Group(group.group.clone());
        core.ask_coordinator(
            &target,
            &request,
            state.protocol().commit_offsets(),
            deadline,
            |answer| {
                let mut partitions = answer.topics.iter().flat_map(|topic| &topic.partitions);
                partitions.try_for_each(|it| check(it.error_code))
            },
        )
        .await
        .map(drop)
    }

    /// Waits until all records are written, then commits the transaction.
    ///
    /// # Errors
    /// A record or the commit failed, and the transaction is aborted. The exception is an error
    /// with [`Error::may_have_been_written`]: a response was lost, and the transaction may have
    /// been committed.
    pub async fn commit(mut self) -> Result<()> {
        self.producer.flush().await;
        let core = self.producer.core.clone();
        if let Err(error) = core.transaction()?.check() {
            self.abort().await?;
            return Err(abortable(error));
        }
        self.is_over = true;
        core.commit_transaction().await
    }

    /// Aborts the transaction.
    ///
    /// # Errors
    /// The request to the coordinator fails. The transaction is then aborted after
    /// `transaction.timeout.ms`, or when the next one begins.
    pub async fn abort(mut self) -> Result<()> {
        self.is_over = true;
        self.producer.core.clone().abort_transaction().await
    }
}

impl Drop for Transaction<'_> {
    fn drop(&mut self) {
        if self.is_over {
            return;
        }
        // Clone the producer handle, to keep its connections open until the background abort has
        // finished.
        let producer = self.producer.clone();
        let Ok(state) = producer.core.transaction() else { return };
        state.is_ending.set(true);
        let runtime = producer.core.cluster.runtime().clone();
        runtime.spawn_detached("producer-abort", async move {
            if let Err(error) = producer.core.abort_transaction().await {
                tracing::warn!(
                    %error, "cannot abort a transaction; the coordinator aborts it on timeout"
                );
            }
            if let Ok(state) = producer.core.transaction() {
                state.is_ending.set(false);
                state.changed.notify_waiters();
            }
        });
    }
}
