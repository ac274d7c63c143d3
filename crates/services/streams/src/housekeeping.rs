//! Periodic work of an instance. Each function runs until it fails or is dropped.

use std::time::Duration;

use headwater_runtime::sync::lock;

use crate::error::Result;
use crate::instance::{Instance, Status};
use crate::lookup;

const PARTITION_COUNT_INTERVAL: Duration = Duration::from_secs(60);
/// The minimum interval between runs of the purge and cleanup tasks, even if a shorter one is
/// configured.
const MIN_INTERVAL: Duration = Duration::from_millis(100);
const MAX_CLEANUP_INTERVAL: Duration = Duration::from_secs(10);

/// Keeps the partition counts of the input topics current. Queries need them to find a key's
/// partition.
pub(crate) async fn count_partitions(instance: &Instance) -> Result<()> {
    let admin = instance.shared_admin("metadata")?;
    let runtime = &instance.runtime;
    let inputs: Vec<String> =
        instance.topology.subtopologies().iter().flat_map(|it| it.inputs.clone()).collect();
    loop {
        let describe = async || lookup::topics(&admin, inputs.clone()).await;
        let topics = lookup::retry(runtime, "describe the input topics", describe).await?;
        *lock(&instance.partition_counts) =
            topics.into_iter().map(|(name, it)| (name, it.partitions)).collect();
        runtime.sleep(PARTITION_COUNT_INTERVAL).await;
    }
}

/// Deletes the records of repartition topics that are before the committed offsets.
pub(crate) async fn purge_repartition_topics(instance: &Instance) -> Result<()> {
    let admin = instance.shared_admin("purge")?;
    loop {
        instance.runtime.sleep(instance.config.purge_interval.max(MIN_INTERVAL)).await;
        let offsets = lock(&instance.purgeable).clone();
        for (partition, outcome) in
            admin.delete_records(offsets.clone().into_iter().collect()).await
        {
            if let Err(error) = &outcome {
                tracing::warn!(%partition, %error, "cannot purge a repartition topic");
            }
            let mut purgeable = lock(&instance.purgeable);
            if !outcome.is_err_and(|error| error.retriable())
                && purgeable.get(&partition) == offsets.get(&partition)
            {
                purgeable.remove(&partition);
            }
        }
    }
}

/// Deletes the stores of tasks that have been assigned elsewhere for `state.cleanup.delay.ms`.
pub(crate) async fn clean_up_state(instance: &Instance) -> Result<()> {
    let runtime = &instance.runtime;
    let delay_ms = instance.config.cleanup_delay_ms;
    let interval = Duration::from_millis(delay_ms / 2).clamp(MIN_INTERVAL, MAX_CLEANUP_INTERVAL);
    loop {
        runtime.sleep(interval).await;
        // Clean up only while running: during an outage or a rebalance, every store looks unused.
        if instance.status.get() == Status::Running {
            instance.state.remove_unused(runtime.now().as_millis(), delay_ms)?;
        }
        while instance.state.collect_garbage()? {
            tokio::task::yield_now().await;
        }
    }
}
