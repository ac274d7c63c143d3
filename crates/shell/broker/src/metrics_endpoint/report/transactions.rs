//! Metrics for open transactions, and for the partitions whose `read_committed` consumers they
//! block.

use std::collections::BTreeMap;

use headwater_base::{ProducerId, TopicPartition};
use headwater_runtime::sync::yield_now;
use headwater_transaction::ListTransactions;

use super::text::{Kind, Text};
use super::topics::TopicSnapshots;
use crate::broker::Broker;

/// The number of partitions inspected before yielding to other tasks.
const LOOK_AT_ONCE: usize = 512;
/// The age of an open transaction from which its partition is reported as blocking `read_committed`
/// consumers. Shorter waits are normal.
const HELD_BACK_MS: i64 = 10_000;
/// The maximum number of partitions reported as blocked by an open transaction, longest wait first.
const MAX_HELD_BACK: usize = 20;
/// The grace period after the maximum transaction timeout before a transaction counts as late
/// (`LATE_TRANSACTION_BUFFER_MS`).
const LATE_AFTER_MS: i64 = 5 * 60_000;

/// The oldest transaction of a partition.
struct OldestTransaction {
    partition: TopicPartition,
    producer_id: ProducerId,
    /// The transactional id; empty if no coordinator on this broker knows the producer.
    transactional_id: String,
    age_ms: i64,
}

/// A summary of the open transactions.
pub(super) struct Open {
    transactions: usize,
    late_partitions: usize,
    held_back: Vec<OldestTransaction>,
}

/// Scans all partitions for open transactions, and gets their details from the coordinators.
pub(super) async fn look(broker: &Broker, seen: &TopicSnapshots) -> Open {
    let now_ms = broker.runtime.wall_clock_ms();
    let mut transactions = 0;
    let mut oldest = Vec::new();
    let partitions = seen.topics.iter().flat_map(|topic| &topic.partitions);
    for (number, (partition, _)) in partitions.enumerate() {
        if number % LOOK_AT_ONCE == LOOK_AT_ONCE - 1 {
            yield_now().await;
        }

        let found = partition.with_producers(|producers| {
            let mut open = producers.open_transactions();
            let count = open.len();
            let first =
                open.next().and_then(|(_, id)| Some((id, producers.get(id)?.last_timestamp)));
            (count, first)
        });
        // Skip an offline partition; other metrics report it.
        let Ok((count, first)) = found else { continue };

        transactions += count;
        oldest.extend(first.map(|(producer_id, last_ms)| OldestTransaction {
            partition: partition.name.clone(),
            producer_id,
            transactional_id: String::new(),
            age_ms: now_ms.saturating_sub(last_ms),
        }));
    }

    let longest_ms = i64::from(broker.config.current().transactions().max_timeout_ms);
    let late_partitions = oldest.iter().filter(|it| it.age_ms > longest_ms + LATE_AFTER_MS).count();

    name(broker, &mut oldest, now_ms).await;
    oldest.retain(|it| it.age_ms >= HELD_BACK_MS);
    oldest.sort_by_key(|it| std::cmp::Reverse(it.age_ms));
    oldest.truncate(MAX_HELD_BACK);

    Open { transactions, late_partitions, held_back: oldest }
}

/// Fills in the transactional id and age of each open transaction by querying this node's
/// transaction coordinators. Entries for transactions that another node coordinates are left
/// unchanged.
async fn name(broker: &Broker, open: &mut [OldestTransaction], now_ms: i64) {
    if open.is_empty() {
        return;
    }
    let question = ListTransactions {
        producer_ids: open.iter().map(|it| it.producer_id).collect(),
        duration_ms: -1,
        ..ListTransactions::default()
    };
    let Ok(listed) = broker.transactions.ask_all(&question).await else { return };
    let listed = listed.into_iter().flatten();
    let known: BTreeMap<_, _> = listed.map(|it| (it.producer_id, (it.id, it.start_ms))).collect();
    for it in open {
        if let Some((id, start_ms)) = known.get(&it.producer_id) {
            it.transactional_id.clone_from(id);
            it.age_ms = now_ms.saturating_sub(*start_ms);
        }
    }
}

/// Writes the transaction metrics.
pub(super) fn write(text: &mut Text, open: &Open) {
    text.single(
        "headwater_open_transactions",
        Kind::Gauge,
        "Transactions that are open in partitions of this node, counted in each partition.",
        open.transactions,
    );
    text.single(
        "kafka_server_replicamanager_partitionswithlatetransactionscount",
        Kind::Gauge,
        "Partitions with a transaction that is older than the maximum timeout.",
        open.late_partitions,
    );
    let name = "headwater_partition_held_back_seconds";
    text.family(name, Kind::Gauge, "How long readers of committed records wait for a transaction.");
    for it in &open.held_back {
        let partition = it.partition.partition.0.to_string();
        let producer = it.producer_id.0.to_string();
        let labels = [
            ("topic", &*it.partition.topic),
            ("partition", &partition),
            ("producer_id", &producer),
            ("transactional_id", &it.transactional_id),
        ];
        text.sample(name, &labels, it.age_ms as f64 / 1e3);
    }
}
