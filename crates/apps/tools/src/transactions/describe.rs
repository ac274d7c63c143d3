//! The `list`, `describe` and `describe-producers` subcommands of `kafka-transactions`.

use headwater_client::admin::{TransactionDescription, TransactionFilter, TransactionListing};
use headwater_client::messages::describe_producers_response::ProducerState;

use super::rows::{Column, show};
use super::{Tool, failed, producers_call};
use crate::console::{Console, Stop};
use crate::java::{hash_order, partition_hash};
use crate::json::Json;

const LISTED: [Column; 4] = [
    ("TransactionalId", "transactionalId"),
    ("Coordinator", "coordinatorId"),
    ("ProducerId", "producerId"),
    ("TransactionState", "state"),
];

const DESCRIBED: [Column; 9] = [
    ("CoordinatorId", "coordinatorId"),
    ("TransactionalId", "transactionalId"),
    ("ProducerId", "producerId"),
    ("ProducerEpoch", "producerEpoch"),
    ("TransactionState", "state"),
    ("TransactionTimeoutMs", "timeoutMs"),
    ("CurrentTransactionStartTimeMs", "startTimeMs"),
    ("TransactionDurationMs", "durationMs"),
    ("TopicPartitions", "partitions"),
];

const PRODUCERS: [Column; 6] = [
    ("ProducerId", "producerId"),
    ("ProducerEpoch", "producerEpoch"),
    ("LatestCoordinatorEpoch", "coordinatorEpoch"),
    ("LastSequence", "lastSequence"),
    ("LastTimestamp", "lastTimestamp"),
    ("CurrentTransactionStartOffset", "transactionStartOffset"),
];

fn number(number: impl Into<i64>) -> Json {
    Json::integer(number.into())
}

impl Tool<'_> {
    pub(super) async fn list(&self, console: &mut Console) -> Result<(), Stop> {
        let filter = TransactionFilter {
            longer_than_ms: self.values.long("duration_filter"),
            transactional_id_pattern: self.values.text("transactional_id_pattern"),
            ..TransactionFilter::default()
        };
        let listed = self.admin.list_transactions(&filter).await;
        let listed = listed.map_err(|error| {
            failed(console, "Failed to list transactions", "listTransactions(api=METADATA)", &error)
        })?;
        let row = |it: TransactionListing| {
            vec![
                Json::String(it.transactional_id),
                number(it.coordinator_id),
                number(it.producer_id),
                Json::text(it.state.name()),
            ]
        };
        show(self.format, &LISTED, &listed.into_iter().map(row).collect::<Vec<_>>(), console);
        Ok(())
    }

    pub(super) async fn describe(&self, console: &mut Console) -> Result<(), Stop> {
        let id = self.values.text("transactional_id").unwrap_or_default();
        let described = self.admin.describe_transactions(std::slice::from_ref(&id)).await;
        for (_, described) in described {
            let described = described.map_err(|error| {
                let what =
                    format!("Failed to describe transaction state of transactional-id `{id}`");
                failed(console, &what, "describeTransactions(api=FIND_COORDINATOR)", &error)
            })?;
            show(self.format, &DESCRIBED, &[self.described(&id, described)], console);
        }
        Ok(())
    }

    fn described(&self, id: &str, it: TransactionDescription) -> Vec<Json> {
        let now_ms = self.runtime.wall_clock_ms();
        let partitions = hash_order(it.partitions, partition_hash);
        vec![
            number(it.coordinator_id),
            Json::text(id),
            number(it.producer_id),
            number(it.producer_epoch),
            Json::text(it.state.name()),
            number(it.timeout_ms),
            it.start_time_ms.map_or(Json::Null, number),
            it.start_time_ms.map_or(Json::Null, |start_ms| number(now_ms - start_ms)),
            Json::Array(
                partitions.iter().map(|partition| Json::text(partition.to_string())).collect(),
            ),
        ]
    }

    pub(super) async fn describe_producers(&self, console: &mut Console) -> Result<(), Stop> {
        let partition = [self.partition()];
        let broker = self.values.integer("broker_id");
        let asked = broker.map_or("leader".to_owned(), |id| format!("broker {id}"));
        let found = self.producers(broker, &partition).await;
        for (partition, producers) in found {
            let producers = producers.map_err(|error| {
                let what =
                    format!("Failed to describe producers for partition {partition} on {asked}");
                failed(console, &what, producers_call(broker), &error)
            })?;
            show(
                self.format,
                &PRODUCERS,
                &producers.iter().map(producer).collect::<Vec<_>>(),
                console,
            );
        }
        Ok(())
    }
}

fn producer(it: &ProducerState) -> Vec<Json> {
    let start = Some(it.current_txn_start_offset).filter(|offset| *offset >= 0);
    vec![
        number(it.producer_id),
        number(it.producer_epoch),
        number(it.coordinator_epoch.max(-1)),
        number(it.last_sequence),
        number(it.last_timestamp),
        start.map_or(Json::Null, number),
    ]
}
