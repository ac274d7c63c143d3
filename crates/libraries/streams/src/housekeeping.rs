//! Periodic work of an instance. Each function runs until it fails or is dropped.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_client::{Admin, TopicPartition};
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

/// Deletes the records of repartition topics that are before the committed offsets, and the
/// changelog records whose windows have expired.
pub(crate) async fn purge_internal_topics(instance: &Instance) -> Result<()> {
    let admin = instance.shared_admin("purge")?;
    let mut looked_up = BTreeMap::new();
    loop {
        instance.runtime.sleep(instance.config.purge_interval.max(MIN_INTERVAL)).await;
        find_expired_changelog_records(instance, &admin, &mut looked_up).await;

        let offsets = lock(&instance.purgeable).clone();
        for (partition, outcome) in
            admin.delete_records(offsets.clone().into_iter().collect()).await
        {
            if let Err(error) = &outcome {
                tracing::warn!(%partition, %error, "cannot purge an internal topic");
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

/// Marks the changelog records as purgeable that precede the first one that a store still needs.
/// `looked_up` has the timestamps for which that was already done.
async fn find_expired_changelog_records(
    instance: &Instance,
    admin: &Admin,
    looked_up: &mut BTreeMap<TopicPartition, i64>,
) {
    let mut times = std::mem::take(&mut *lock(&instance.changelogs_needed_from));
    times.retain(|partition, time| looked_up.get(partition) != Some(time));
    if times.is_empty() {
        return;
    }

    let requested = times.iter().map(|(it, time)| (it.clone(), OffsetSpec::Timestamp(*time)));
    for (partition, listed) in
        admin.list_offsets(requested.collect(), IsolationLevel::ReadCommitted).await
    {
        match listed {
            Ok(listed) if listed.offset >= 0 => {
                looked_up.insert(partition.clone(), times[&partition]);
                lock(&instance.purgeable).insert(partition, listed.offset);
            }
            Ok(_) => {}
            Err(error) => tracing::warn!(%partition, %error, "cannot find expired records"),
        }
    }
}

/// Deletes the stores of tasks that have been assigned elsewhere for `state.cleanup.delay.ms`, and
/// flushes a memtable that fills slowly.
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
        instance.state.flush_old_memtable(runtime.now().as_millis())?;
    }
}
