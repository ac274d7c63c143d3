//! Console routes that list transactions, and the active producers of a topic's partitions.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::Path;
use headwater_base::AclOperation;
use headwater_client::Admin;
use headwater_client::admin::{TransactionFilter, TransactionState};

use crate::api::*;
use crate::console::Call;
use crate::error::Result;
use crate::kafka::partition;

const MAX_TRANSACTIONS: usize = 1_000;

/// Lists and describes the transactions that match `filter`. Open transactions are sorted first,
/// starting with the oldest.
pub(super) async fn describe(call: &Call, filter: TransactionFilter) -> Result<Vec<Transaction>> {
    let work = async move |admin: &Admin| {
        let mut listed = admin.list_transactions(&filter).await?;
        listed.sort_by_key(|it| it.state != TransactionState::Ongoing);
        let ids: Vec<_> =
            listed.into_iter().take(MAX_TRANSACTIONS).map(|it| it.transactional_id).collect();
        Ok(admin.describe_transactions(&ids).await)
    };

    // Skip transactional ids that cannot be described, because one can expire between
    // ListTransactions and DescribeTransactions.
    let described =
        call.kafka.run(work).await?.into_iter().filter_map(|(id, it)| Some((id, it.ok()?)));

    let transactions = described.map(|(transactional_id, it)| {
        use TransactionState::{Ongoing, PrepareAbort, PrepareCommit};
        let partitions = it
            .partitions
            .into_iter()
            .map(|it| TransactionPartition { topic: it.topic, partition: it.partition.0 });
        Transaction {
            transactional_id,
            state: it.state.name().to_owned(),
            producer_id: Int64(it.producer_id),
            producer_epoch: it.producer_epoch.into(),
            coordinator: it.coordinator_id,
            timeout_ms: it.timeout_ms.into(),
            started: it
                .start_time_ms
                .filter(|_| matches!(it.state, Ongoing | PrepareCommit | PrepareAbort)),
            partitions: partitions.collect(),
        }
    });

    let mut transactions: Vec<_> = transactions.collect();
    transactions
        .sort_by_cached_key(|it| (it.started.unwrap_or(i64::MAX), it.transactional_id.clone()));
    Ok(transactions)
}

pub(super) async fn list(call: Call) -> Result<Json<Vec<Transaction>>> {
    describe(&call, TransactionFilter::default()).await.map(Json)
}

pub(super) async fn producers(call: Call, Path(name): Path<String>) -> Result<Json<Vec<Producer>>> {
    let topic = call.kafka.topic(&name).await?;
    call.kafka.require(&topic, AclOperation::Read)?;

    let led: Vec<_> = topic
        .partitions
        .iter()
        .filter(|it| it.leader_id >= 0)
        .map(|it| partition(&name, it.partition_index))
        .collect();
    let mut described =
        call.kafka.run(async move |admin: &Admin| Ok(admin.describe_producers(&led).await)).await?;
    described.sort_by_key(|(key, _)| key.partition);

    let mut producers = BTreeMap::new();
    for (key, states) in described {
        for state in states? {
            let producer = producers.entry(state.producer_id).or_insert_with(|| Producer {
                producer_id: Int64(state.producer_id),
                epoch: 0,
                transactional_id: None,
                last_write: 0,
                partitions: Vec::new(),
                open_transactions: Vec::new(),
            });
            (producer.epoch, producer.last_write) = (
                producer.epoch.max(state.producer_epoch),
                producer.last_write.max(state.last_timestamp),
            );
            producer.partitions.push(key.partition.0);
            let open = OpenTransaction {
                partition: key.partition.0,
                start_offset: Int64(state.current_txn_start_offset),
            };
            producer.open_transactions.extend((open.start_offset.0 >= 0).then_some(open));
        }
    }

    if !producers.is_empty() {
        let filter = TransactionFilter {
            producer_ids: producers.keys().copied().collect(),
            ..TransactionFilter::default()
        };
        for listed in call
            .kafka
            .run(async move |admin: &Admin| admin.list_transactions(&filter).await)
            .await
            .unwrap_or_default()
        {
            producers
                .entry(listed.producer_id)
                .and_modify(|it| it.transactional_id = Some(listed.transactional_id));
        }
    }

    let mut producers: Vec<_> = producers.into_values().collect();
    producers.sort_by_key(|it| std::cmp::Reverse(it.last_write));
    Ok(Json(producers))
}
