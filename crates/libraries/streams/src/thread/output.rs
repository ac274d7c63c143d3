//! Produces the output records of a stream thread's tasks, and commits them together with the
//! tasks' input offsets.

use std::collections::{BTreeMap, VecDeque};
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use headwater_client::consumer::{GroupMetadata, Offsets};
use headwater_client::producer::{Header, RecordRef, Transaction, TransactionalProducer};
use headwater_client::{Admin, Delivery, Producer, RecordMetadata};
use headwater_records::partitioner::partition_for_key;
use headwater_topology::{OutputRecord, Partitioning};

use crate::config::with_client_id;
use crate::error::{Error, Result};
use crate::instance::Instance;

/// The producer of one stream thread.
pub(super) enum ThreadProducer {
    AtLeastOnce(Producer),
    ExactlyOnce(TransactionalProducer),
}

impl ThreadProducer {
    /// Creates a stream thread's producer. With exactly-once processing, this also completes or
    /// aborts any transaction that the thread's previous producer left open.
    pub(super) async fn connect(
        instance: &Arc<Instance>,
        index: usize,
        timeout: Duration,
    ) -> Result<ThreadProducer> {
        let clients = &instance.config.clients;
        let number = index + 1;
        let mut overrides = with_client_id(
            &clients.producer,
            instance.client_id(&format!("StreamThread-{number}-producer")),
        );

        if !instance.config.exactly_once {
            let producer = clients.base.local_producer(&instance.runtime, &overrides)?;
            let instance = Arc::clone(instance);
            producer.send_only_while(move || {
                let has_lease =
                    instance.threads[index].member().has_lease(instance.runtime.now().as_millis());
                if !has_lease {
                    tracing::warn!(
                        thread = number,
                        "no recent heartbeat has succeeded; discarding unsent records"
                    );
                }
                has_lease
            });
            return Ok(ThreadProducer::AtLeastOnce(producer));
        }

        let application = instance.topology.application_id();
        let id = super::fencing::transactional_id(application, instance.state.process_id, number);
        overrides.insert("transactional.id".to_owned(), id);
        overrides.insert("transaction.timeout.ms".to_owned(), timeout.as_millis().to_string());
        let producer = clients.base.local_transactional_producer(&instance.runtime, &overrides);
        let producer = producer.await.map_err(|error| {
            Error::from(error).context(
                "cannot start transactions, which only processing.guarantee=at_least_once does \
                 not need",
            )
        })?;
        Ok(ThreadProducer::ExactlyOnce(producer))
    }

    pub(super) async fn begin(&mut self, turn: u32) -> Result<Output<'_>> {
        let sender = match self {
            ThreadProducer::AtLeastOnce(producer) => Sender::AtLeastOnce(producer),
            ThreadProducer::ExactlyOnce(producer) => Sender::ExactlyOnce(producer.begin().await?),
        };
        Ok(Output { sender, partition_counts: BTreeMap::new(), turn })
    }
}

enum Sender<'p> {
    AtLeastOnce(&'p Producer),
    ExactlyOnce(Transaction<'p>),
}

/// The output of a thread between two commits.
pub(super) struct Output<'p> {
    sender: Sender<'p>,
    partition_counts: BTreeMap<String, i32>,
    /// A counter that selects the partition for records without a key. It changes with each call of
    /// `send`.
    turn: u32,
}

/// The output records for one topic, grouped by partition during one call of [`Output::send`].
struct TopicRecords<'a> {
    first: &'a OutputRecord<'a>,
    partition_count: i32,
    partitions: BTreeMap<i32, Vec<RecordRef<'a>>>,
}

fn is_same_topic(a: &OutputRecord<'_>, b: &OutputRecord<'_>) -> bool {
    a.topic_id == b.topic_id && (a.topic_id.is_some() || a.topic == b.topic)
}

impl Output<'_> {
    async fn partition_count(&mut self, topic: &str) -> Result<i32> {
        if let Some(count) = self.partition_counts.get(topic) {
            return Ok(*count);
        }
        let metadata = match &self.sender {
            Sender::AtLeastOnce(producer) => producer.partitions_for(topic).await?,
            Sender::ExactlyOnce(transaction) => transaction.partitions_for(topic).await?,
        };
        let count = i32::try_from(metadata.partitions.len()).unwrap_or(i32::MAX).max(1);
        self.partition_counts.insert(topic.to_owned(), count);
        Ok(count)
    }

    /// Passes output records to the producer, in one call per partition. Waits while the producer's
    /// buffer is full, which applies back-pressure to processing.
    pub(super) async fn send(
        &mut self,
        records: &[OutputRecord<'_>],
        deliveries: &mut Deliveries,
    ) -> Result<()> {
        self.turn = self.turn.wrapping_add(1);

        let headers = records.iter().flat_map(|record| record.headers);
        let headers: Vec<Header<'_>> = headers
            .map(|(name, value)| Header { key: name.as_bytes(), value: value.as_deref() })
            .collect();

        let mut topics = Vec::<TopicRecords<'_>>::new();
        let mut later_headers = &headers[..];
        for record in records {
            let index = topics
                .iter()
                .position(|topic| is_same_topic(topic.first, record))
                .unwrap_or(topics.len());
            if index == topics.len() {
                let partition_count = self.partition_count(record.topic).await?;
                topics.push(TopicRecords {
                    first: record,
                    partition_count,
                    partitions: BTreeMap::new(),
                });
            }

            let topic = &mut topics[index];
            let modulo =
                |number: u32| (number % topic.partition_count.unsigned_abs()).cast_signed();
            let partition = match record.partitioning {
                Partitioning::Fixed(partition) => partition,
                Partitioning::Hash(key) => partition_for_key(key, topic.partition_count),
                Partitioning::Modulo(number) => modulo(number),
                Partitioning::Any => modulo(self.turn),
            };

            let headers;
            (headers, later_headers) = later_headers.split_at(record.headers.len());
            topic.partitions.entry(partition).or_default().push(RecordRef {
                topic: record.topic,
                partition: Some(partition),
                key: record.key,
                value: record.value,
                headers,
                timestamp: Some(record.timestamp).filter(|timestamp| *timestamp >= 0),
            });
        }

        for topic in &topics {
            for records in topic.partitions.values() {
                let delivery = match &self.sender {
                    Sender::AtLeastOnce(producer) => producer.enqueue_all(records).await,
                    Sender::ExactlyOnce(transaction) => transaction.enqueue_all(records).await,
                };
                let failed = |error| {
                    Error::from(error)
                        .context(format_args!("cannot write to {}", topic.first.topic))
                };
                deliveries.pending.push_back((delivery.map_err(failed)?, topic.first.changelog_of));
            }
        }

        Ok(())
    }

    /// Waits until all records of a transaction are acknowledged.
    pub(super) async fn flush_transaction(&self) {
        if let Sender::ExactlyOnce(transaction) = &self.sender {
            transaction.flush().await;
        }
    }

    /// Adds a record without a key to partition 0 of a topic. The commit fails if it is not
    /// delivered.
    pub(super) async fn send_value(&self, topic: &str, value: &[u8]) -> Result<()> {
        let Sender::ExactlyOnce(transaction) = &self.sender else {
            unreachable!("an application that writes cuts runs exactly once")
        };
        let record =
            RecordRef { topic, partition: Some(0), value: Some(value), ..RecordRef::default() };
        drop(transaction.enqueue_ref(record).await?);
        Ok(())
    }

    /// With at-least-once processing, flushes the producer and waits for the acknowledgements,
    /// which the caller must check before the commit. Does nothing in a transaction.
    pub(super) async fn flush(&self) {
        if let Sender::AtLeastOnce(producer) = &self.sender {
            producer.flush().await;
        }
    }

    pub(super) async fn commit(
        self,
        admin: &Admin,
        member: &GroupMetadata,
        offsets: Offsets,
    ) -> Result<()> {
        match self.sender {
            Sender::AtLeastOnce(_) if offsets.is_empty() => Ok(()),
            Sender::AtLeastOnce(_) => {
                let GroupMetadata { group, member_id, generation, .. } = member;
                let offsets = offsets.into_iter().collect();
                let results =
                    admin.commit_member_offsets(group, member_id, *generation, offsets).await?;
                results.into_iter().try_for_each(|(_, result)| Ok(result?))
            }
            Sender::ExactlyOnce(transaction) => {
                // Send the records together with the offsets. They then take one Produce request for
                // each broker, and the coordinator can add all partitions with one sync.
                let ((), sent) =
                    tokio::join!(transaction.flush(), transaction.send_offsets(member, offsets));

                // Call `commit` even if `send_offsets` fails: the transaction has then failed, and
                // `commit` aborts it.
                let committed = transaction.commit().await;
                Ok(sent.and(committed)?)
            }
        }
    }

    pub(super) async fn abort(self) {
        if let Sender::ExactlyOnce(transaction) = self.sender
            && let Err(error) = transaction.abort().await
        {
            tracing::debug!(%error, "cannot abort the transaction");
        }
    }
}

/// The writes of one task that have not been acknowledged, each with the index of the store whose
/// changelog it goes to.
#[derive(Default)]
pub(super) struct Deliveries {
    pending: VecDeque<(Delivery, Option<usize>)>,
}

impl Deliveries {
    /// If the oldest pending producer send has completed, removes it and returns its result. Never
    /// waits.
    pub(super) fn pop_completed(
        &mut self,
    ) -> Option<(headwater_client::Result<RecordMetadata>, Option<usize>)> {
        let (delivery, _) = self.pending.front_mut()?;
        let Poll::Ready(outcome) = Pin::new(delivery).poll(&mut Context::from_waker(Waker::noop()))
        else {
            return None;
        };
        self.pending.pop_front().map(|(_, store)| (outcome, store))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.pending.is_empty()
    }
}
