//! `find-hanging`: transactions that are open in a partition, and that no coordinator will end.

use std::collections::BTreeMap;

use headwater_client::admin::TransactionFilter;
use headwater_client::messages::describe_producers_response::ProducerState;
use headwater_client::{ErrorCode, PartitionIndex, TopicPartition};

use super::rows::{Column, show};
use super::{Tool, failed, producers_call, refused};
use crate::console::{Console, Stop};
use crate::java::{hash_order, hash_order_sized, long_hash, partition_hash, string_hash};
use crate::json::Json;

/// The maximum number of topics or partitions per request.
const MAX_BATCH: usize = 500;
const MS_PER_MINUTE: i64 = 60_000;

const COLUMNS: [Column; 8] = [
    ("Topic", "topic"),
    ("Partition", "partition"),
    ("ProducerId", "producerId"),
    ("ProducerEpoch", "producerEpoch"),
    ("CoordinatorEpoch", "coordinatorEpoch"),
    ("StartOffset", "startOffset"),
    ("LastTimestamp", "lastTimestamp"),
    ("Duration(min)", "durationMinutes"),
];

/// A transaction that is open in a partition.
type Open = (TopicPartition, ProducerState);

impl Tool<'_> {
    pub(super) async fn find_hanging(&self, console: &mut Console) -> Result<(), Stop> {
        let topic = self.values.text("topic");
        let broker = self.values.integer("broker_id");
        if topic.is_none() && broker.is_none() {
            let message = "The `find-hanging` command requires either --topic or --broker-id to \
                           limit the scope of the search";
            return Err(refused(console, message));
        }
        if topic.is_none() && self.values.integer("partition").is_some() {
            return Err(refused(
                console,
                "The --partition argument requires --topic to be provided",
            ));
        }
        let partitions = self.partitions(topic, broker, console).await?;
        let open = self.find_old_open_transactions(&partitions, broker, console).await?;
        let hanging =
            if open.is_empty() { open } else { self.filter_hanging(open, console).await? };
        let now_ms = self.runtime.wall_clock_ms();
        let rows: Vec<_> = hanging.iter().map(|it| row(it, now_ms)).collect();
        show(self.format, &COLUMNS, &rows, console);
        Ok(())
    }

    /// Lists the partitions to search for hanging transactions.
    async fn partitions(
        &self,
        topic: Option<String>,
        broker: Option<i32>,
        console: &mut Console,
    ) -> Result<Vec<TopicPartition>, Stop> {
        let topics = match topic {
            Some(_) if self.values.integer("partition").is_some() => {
                return Ok(vec![self.partition()]);
            }
            Some(topic) => vec![topic],
            None => {
                let listed = self.admin.list_topics(true).await;
                let listed = listed.map_err(|error| {
                    failed(console, "Failed to list topics", "listTopics", &error)
                })?;
                hash_order(listed.into_iter().map(|it| it.name).collect(), |name| string_hash(name))
            }
        };

        let mut partitions = Vec::new();
        for batch in topics.chunks(MAX_BATCH) {
            let what = format!("Failed to describe {} topics", batch.len());
            let described = self.admin.describe_topics(batch).await;
            let described =
                described.map_err(|error| failed(console, &what, "listNodes", &error))?;

            for (topic, described) in
                hash_order_sized(described, batch.len(), |(topic, _)| string_hash(topic))
            {
                let described =
                    described.map_err(|error| failed(console, &what, "listNodes", &error))?;
                let has_replica = described
                    .partitions
                    .iter()
                    .filter(|it| broker.is_none_or(|broker| it.replicas.contains(&broker)));
                partitions.extend(has_replica.map(|it| TopicPartition {
                    topic: topic.clone(),
                    partition: PartitionIndex(it.index),
                }));
            }
        }

        Ok(partitions)
    }

    /// Finds the open transactions in `partitions` whose producer last wrote to the partition more
    /// than `--max-transaction-timeout` ago.
    async fn find_old_open_transactions(
        &self,
        partitions: &[TopicPartition],
        broker: Option<i32>,
        console: &mut Console,
    ) -> Result<Vec<Open>, Stop> {
        let longest = i64::from(self.values.integer("max_transaction_timeout").unwrap_or_default());

        let mut open = Vec::new();
        for batch in partitions.chunks(MAX_BATCH) {
            let found = self.producers(broker, batch).await;
            let now_ms = self.runtime.wall_clock_ms();

            for (partition, producers) in
                hash_order_sized(found, batch.len(), |(partition, _)| partition_hash(partition))
            {
                let producers = producers.map_err(|error| {
                    let asked =
                        broker.map_or("Optional.empty".to_owned(), |it| format!("Optional[{it}]"));
                    let count = batch.len();
                    let what = format!(
                        "Failed to describe producers for {count} partitions on broker {asked}"
                    );
                    failed(console, &what, producers_call(broker), &error)
                })?;

                let old = producers.into_iter().filter(|it| {
                    it.current_txn_start_offset >= 0
                        && now_ms - it.last_timestamp > longest * MS_PER_MINUTE
                });
                open.extend(old.map(|producer| (partition.clone(), producer)));
            }
        }

        Ok(open)
    }

    /// The open transactions that are unknown to the coordinators, or whose partition the
    /// coordinator does not list.
    async fn filter_hanging(
        &self,
        open: Vec<Open>,
        console: &mut Console,
    ) -> Result<Vec<Open>, Stop> {
        let mut by_producer: Vec<(i64, Vec<Open>)> = Vec::new();
        let mut places: BTreeMap<i64, usize> = BTreeMap::new();
        for it in open {
            let producer_id = it.1.producer_id;
            let place = *places.entry(producer_id).or_insert(by_producer.len());
            if place == by_producer.len() {
                by_producer.push((producer_id, Vec::new()));
            }
            by_producer[place].1.push(it);
        }

        let ids = self.transactional_ids(places.into_keys().collect(), console).await?;
        let mut asked: Vec<String> = ids.values().cloned().collect();
        asked.sort_unstable();
        asked.dedup();

        let mut expected: BTreeMap<String, Vec<TopicPartition>> = BTreeMap::new();
        for (id, described) in self.admin.describe_transactions(&asked).await {
            match described {
                Ok(described) => {
                    expected.insert(id, described.partitions);
                }
                Err(error) if error.is(ErrorCode::TransactionalIdNotFound) => {}
                Err(error) => {
                    let what = format!("Failed to describe {} transactions", ids.len());
                    return Err(failed(
                        console,
                        &what,
                        "describeTransactions(api=FIND_COORDINATOR)",
                        &error,
                    ));
                }
            }
        }

        // Reverse the producers to match the output order of Kafka's tool, whose `computeIfAbsent`
        // puts the newest entry first in a `HashMap` bucket.
        by_producer.reverse();
        let by_producer = hash_order(by_producer, |(id, _)| long_hash(*id));

        let hangs = |(partition, producer): &Open| {
            let expected = ids.get(&producer.producer_id).and_then(|id| expected.get(id));
            !expected.is_some_and(|partitions| partitions.contains(partition))
        };
        Ok(by_producer.into_iter().flat_map(|(_, open)| open).filter(hangs).collect())
    }

    /// The transactional ids of producers, as far as a coordinator knows them.
    async fn transactional_ids(
        &self,
        producer_ids: Vec<i64>,
        console: &mut Console,
    ) -> Result<BTreeMap<i64, String>, Stop> {
        let what = format!("Failed to list transactions for {} producers", producer_ids.len());
        let filter = TransactionFilter { producer_ids, ..TransactionFilter::default() };
        let listed = self.admin.list_transactions(&filter).await;
        let listed = listed
            .map_err(|error| failed(console, &what, "listTransactions(api=METADATA)", &error))?;
        Ok(listed.into_iter().map(|it| (it.producer_id, it.transactional_id)).collect())
    }
}

fn row((partition, producer): &Open, now_ms: i64) -> Vec<Json> {
    vec![
        Json::text(&partition.topic),
        Json::integer(i64::from(partition.partition.0)),
        Json::integer(producer.producer_id),
        Json::integer(i64::from(producer.producer_epoch)),
        Json::integer(i64::from(producer.coordinator_epoch.max(-1))),
        Json::integer(producer.current_txn_start_offset),
        Json::integer(producer.last_timestamp),
        Json::integer((now_ms - producer.last_timestamp) / MS_PER_MINUTE),
    ]
}
