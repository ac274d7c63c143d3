//! Produces the records that the listener's handlers emit, and commits the offsets of the input
//! records that caused them.

use std::collections::BTreeMap;

use headwater_client::consumer::Offsets;
use headwater_client::shared::{SharedConsumer, SharedProducer, SharedTransactionalProducer};
use headwater_client::{Error, ErrorCode, Result, TopicPartition};

use crate::partition::Partition;

pub(crate) type Partitions = BTreeMap<TopicPartition, Partition>;

pub(crate) enum Committer {
    Plain(SharedProducer),
    Transactional(SharedTransactionalProducer),
}

/// Whether an offset commit failed because of a rebalance. Afterwards either the next commit
/// succeeds, or the consumer loses its partitions.
fn is_rebalancing(error: &Error) -> bool {
    use ErrorCode::{
        FencedMemberEpoch, IllegalGeneration, RebalanceInProgress, StaleMemberEpoch,
        UnknownMemberId,
    };
    matches!(
        error.code(),
        Some(
            RebalanceInProgress
                | IllegalGeneration
                | UnknownMemberId
                | StaleMemberEpoch
                | FencedMemberEpoch
        )
    )
}

/// The offsets to commit: those returned by `offset_of` that are past their partition's last
/// committed offset.
pub(crate) fn advanced(partitions: &Partitions, offset_of: impl Fn(&Partition) -> i64) -> Offsets {
    partitions
        .iter()
        .filter_map(|(name, partition)| {
            let offset = offset_of(partition);
            (offset > partition.committed).then(|| (name.clone(), partition.to_commit(offset)))
        })
        .collect()
}

/// Commits offsets outside a transaction. Returns false if that has to be tried again later.
pub(crate) async fn commit_offsets(
    consumer: &SharedConsumer,
    partitions: &mut Partitions,
    offsets: Offsets,
) -> Result<bool> {
    if offsets.is_empty() {
        return Ok(true);
    }
    match consumer.commit_offsets(offsets.clone()).await {
        Ok(()) => {
            note_committed(partitions, &offsets);
            Ok(true)
        }
        Err(error) if is_rebalancing(&error) || error.retriable() => {
            tracing::info!(%error, "offsets were not committed");
            Ok(false)
        }
        Err(error) => Err(error),
    }
}

fn note_committed(partitions: &mut Partitions, offsets: &Offsets) {
    for (name, partition) in partitions {
        partition.committed = offsets.get(name).map_or(partition.committed, |it| it.offset);
    }
}

impl Committer {
    /// Commits, for each partition, the offset before which all records are finished.
    pub async fn commit(
        &mut self,
        consumer: &SharedConsumer,
        partitions: &mut Partitions,
    ) -> Result<()> {
        // Read the offsets to commit before taking the handlers' output records, so that all output
        // for the records below those offsets is included.
        let offsets = advanced(partitions, Partition::finished_to);
        match self {
            Committer::Plain(producer) => {
                produce(producer, partitions).await?;
                commit_offsets(consumer, partitions, offsets).await.map(drop)
            }
            Committer::Transactional(_) if offsets.is_empty() => Ok(()),
            Committer::Transactional(producer) => {
                commit_in_transaction(producer, consumer, partitions, offsets).await
            }
        }
    }

    pub async fn close(self) -> Result<()> {
        match self {
            Committer::Plain(producer) => producer.close().await?,
            Committer::Transactional(producer) => producer.close().await,
        }
        Ok(())
    }
}

async fn produce(producer: &SharedProducer, partitions: &Partitions) -> Result<()> {
    let mut deliveries = Vec::new();
    for partition in partitions.values() {
        let output = std::mem::take(&mut *partition.shared.output());
        for (_, record) in output {
            deliveries.push(producer.enqueue(record).await?);
        }
    }
    for delivery in deliveries {
        delivery.await?;
    }
    Ok(())
}

/// Produces the handlers' output and commits `offsets` in one transaction. Output of later records
/// is kept for a later transaction, because a crash would reprocess them.
async fn commit_in_transaction(
    producer: &mut SharedTransactionalProducer,
    consumer: &SharedConsumer,
    partitions: &mut Partitions,
    offsets: Offsets,
) -> Result<()> {
    let committing = || offsets.iter().map(|(name, end)| (&partitions[name].shared, end.offset));

    let transaction = producer.begin().await?;
    for (shared, end) in committing() {
        let output: Vec<_> = shared
            .output()
            .iter()
            .filter(|(cause, _)| *cause < end)
            .map(|(_, it)| it.clone())
            .collect();
        for record in output {
            // Do not await each record's delivery, because the transaction commit waits for all of
            // them.
            drop(transaction.enqueue(record).await?);
        }
    }

    match transaction.send_offsets(&consumer.group_metadata().await?, offsets.clone()).await {
        Ok(()) => transaction.commit().await?,
        Err(error) if is_rebalancing(&error) => return transaction.abort().await,
        Err(error) => return Err(error),
    }

    committing().for_each(|(shared, end)| shared.output().retain(|(cause, _)| *cause >= end));
    note_committed(partitions, &offsets);
    Ok(())
}
