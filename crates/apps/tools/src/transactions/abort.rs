//! The `abort` and `forceTerminateTransaction` subcommands of `kafka-transactions`.

use headwater_client::TopicPartition;
use headwater_client::admin::AbortTransaction;

use super::{Tool, failed, refused};
use crate::console::{Console, Stop};

const NOT_IDENTIFIED: &str = "The transaction to abort must be identified either with \
    --start-offset (for brokers on 3.0 or above) or with --producer-id, --producer-epoch, and \
    --coordinator-epoch (for older brokers)";

impl Tool<'_> {
    pub(super) async fn abort(&self, console: &mut Console) -> Result<(), Stop> {
        let partition = self.partition();
        let transaction = match (self.values.long("start_offset"), self.values.long("producer_id"))
        {
            (Some(offset), _) => self.begun_at(partition, offset, console).await?,
            (None, Some(producer_id)) => self.spelled_out(partition, producer_id, console)?,
            (None, None) => return Err(refused(console, NOT_IDENTIFIED)),
        };
        self.admin.abort_transaction(&transaction).await.map_err(|error| {
            failed(
                console,
                &format!("Failed to abort transaction {transaction}"),
                "abortTransaction(api=METADATA)",
                &error,
            )
        })
    }

    fn spelled_out(
        &self,
        partition: TopicPartition,
        producer_id: i64,
        console: &mut Console,
    ) -> Result<AbortTransaction, Stop> {
        let missing = |console: &mut Console, name| {
            refused(console, &format!("Missing required argument --{name}"))
        };
        let Some(producer_epoch) = self.values.short("producer_epoch") else {
            return Err(missing(console, "producer-epoch"));
        };
        let Some(coordinator_epoch) = self.values.integer("coordinator_epoch") else {
            return Err(missing(console, "coordinator-epoch"));
        };
        // Raise the coordinator epoch to at least 0: a producer that hangs in its first transaction
        // has −1, which is not a real epoch.
        let coordinator_epoch = coordinator_epoch.max(0);
        Ok(AbortTransaction { partition, producer_id, producer_epoch, coordinator_epoch })
    }

    /// Uses DescribeProducers to find the partition's open transaction that began at `offset`.
    async fn begun_at(
        &self,
        partition: TopicPartition,
        offset: i64,
        console: &mut Console,
    ) -> Result<AbortTransaction, Stop> {
        let found = self.admin.describe_producers(std::slice::from_ref(&partition)).await;
        let mut producers = Vec::new();
        for (partition, found) in found {
            producers = found.map_err(|error| {
                let what = format!("Failed to validate producer state for partition {partition}");
                failed(console, &what, "describeProducers(api=METADATA)", &error)
            })?;
        }
        // A start offset of −1 means no open transaction.
        let begun =
            producers.iter().find(|it| offset >= 0 && it.current_txn_start_offset == offset);
        let Some(producer) = begun else {
            let message = format!(
                "Could not find any open transactions starting at offset {offset} on partition \
                 {partition}"
            );
            return Err(refused(console, &message));
        };
        Ok(AbortTransaction::of(partition, producer))
    }

    pub(super) async fn force_terminate(&self, console: &mut Console) -> Result<(), Stop> {
        let id = self.values.text("transactionalId").unwrap_or_default();
        for (id, fenced) in self.admin.fence_producers(&[id]).await {
            fenced.map_err(|error| {
                let what = format!("Failed to force terminate transactionalId `{id}`");
                failed(console, &what, "fenceProducer(api=FIND_COORDINATOR)", &error)
            })?;
        }
        Ok(())
    }
}
