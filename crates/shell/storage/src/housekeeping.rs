//! Periodic log maintenance: lazy syncs, checkpoints, retention, closing idle files, and producer
//! expiration.
//!
//! Log maintenance runs on the log directories' background threads, and holds a partition's lock
//! only briefly.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::config::node::NodeConfig;
use headwater_runtime::{LineLimit, Runtime, TaskHandle};

use crate::log_directory::LogDirectory;
use crate::partition::{Partition, Retired};
use crate::{Storage, own_logs};

/// The pause between rounds of closing open log files. Active logs reopen their files, so closing
/// them more often would waste time.
const FILES_REST: Duration = Duration::from_millis(100);
/// The minimum interval between adding new partitions to the high watermark checkpoint, because
/// each round rewrites the whole file.
const LIST_REST: Duration = Duration::from_millis(100);
/// How often a log directory whose disk is full is checked for free space.
const SPACE_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// How long one partition may take in a round of retention to keep the versions of its keys.
const KEEP_VERSIONS_TIMEOUT: Duration = Duration::from_secs(300);
/// An open file limit below this causes a warning at startup.
const FEW_FILES: u64 = 10_000;

/// Starts the timer tasks that run deferred fsyncs in each log directory. They start before the
/// other background tasks, because broker startup itself waits for such syncs.
#[must_use]
pub fn spawn_lazy_syncs(storage: &Storage) -> Vec<TaskHandle<()>> {
    let runtime = &storage.runtime;
    let committers = storage.data.all().map(|directory| Arc::clone(&directory.committer));
    committers
        .map(|committer| {
            runtime.spawn_local("lazy syncs", committer.run_lazy_timer(runtime.clone()))
        })
        .collect()
}

/// Starts the maintenance tasks other than lazy syncs; see [`Storage::spawn_tasks`].
pub(crate) fn spawn(storage: &Arc<Storage>, config: &NodeConfig) -> Vec<TaskHandle<()>> {
    let runtime = &storage.runtime;
    let mut tasks = Vec::new();
    let interval = Duration::from_millis(config.log_flush_offset_checkpoint_interval_ms().max(1));
    let checkpoints = checkpoints(Arc::clone(storage), interval);
    tasks.push(runtime.spawn_local("checkpoints", checkpoints));

    let interval = Duration::from_millis(config.log_flush_scheduler_interval_ms());
    tasks.push(runtime.spawn_local("flush old records", flush_old(Arc::clone(storage), interval)));
    tasks.push(runtime.spawn_local("list partitions", list_partitions(Arc::clone(storage))));
    tasks.push(runtime.spawn_local("close files", close_files(Arc::clone(storage))));

    let interval =
        Duration::from_millis(config.log_flush_start_offset_checkpoint_interval_ms().max(1));
    let starts = start_checkpoints(Arc::clone(storage), interval);
    tasks.push(runtime.spawn_local("checkpoints of log starts", starts));

    let delay = Duration::from_millis(config.log_initial_task_delay_ms());
    let interval = Duration::from_millis(config.log_retention_check_interval_ms());
    let retention = retention(Arc::clone(storage), delay, interval);
    tasks.push(runtime.spawn_local("retention", retention));
    let keep = keep_key_versions(Arc::clone(storage), delay, interval);
    tasks.push(runtime.spawn_local("keep key versions", keep));

    let interval = Duration::from_millis(config.producer_id_expiration_check_interval_ms().max(1));
    tasks.push(
        runtime.spawn_local("expire producers", expire_producers(Arc::clone(storage), interval)),
    );

    for directory in storage.data.all() {
        tasks.push(
            runtime.spawn_local(
                "watch free space",
                watch_space(runtime.clone(), Arc::clone(directory)),
            ),
        );
    }
    tasks
}

/// Periodically checks whether a full log directory has free space again. Appends cannot be relied
/// on to detect that, because the directory's replicas may have left their ISRs.
async fn watch_space(runtime: Runtime, directory: Arc<LogDirectory>) {
    loop {
        directory.filled().await;
        runtime.sleep(SPACE_CHECK_INTERVAL).await;
        let shared = Arc::clone(&directory);
        directory.background.run(move || shared.check_space()).await;
    }
}

/// Periodically expires idle producers.
async fn expire_producers(storage: Arc<Storage>, interval: Duration) {
    loop {
        storage.runtime.sleep(interval).await;
        let now_ms = storage.runtime.wall_clock_ms();
        for partition in storage.partitions.all() {
            partition.expire_producers(now_ms);
        }
    }
}

/// Periodically syncs all logs and writes their recovery points. Recovered directories are
/// checkpointed immediately, so that a node in a crash loop does not scan the same records at every
/// startup.
async fn checkpoints(storage: Arc<Storage>, interval: Duration) {
    let of = async |directory: &Arc<LogDirectory>| {
        let storage = Arc::clone(&storage);
        let shared = Arc::clone(directory);
        directory.background.run(move || checkpoint(&storage, &shared)).await;
    };
    let online = |directory: &&Arc<LogDirectory>| directory.failure().is_none();
    for directory in storage.data.all().filter(online) {
        let (storage, shared) = (Arc::clone(&storage), Arc::clone(directory));
        directory.background.run(move || checkpoint_exact_starts(&storage, &shared)).await;
    }
    for directory in storage.data.recovered().filter(online) {
        of(directory).await;
    }
    loop {
        storage.runtime.sleep(interval).await;
        for directory in storage.data.all().filter(online) {
            of(directory).await;
        }
    }
}

/// Syncs all files of the logs in a directory, and checkpoints their recovery points.
pub(crate) fn checkpoint(storage: &Storage, directory: &Arc<LogDirectory>) {
    // Store the machine's boot ID in the log directory. This is safe now that startup has recovered
    // from any power loss.
    directory.note_boot(storage.runtime.boot_id().as_deref());
    let partitions = partitions_in(storage, directory);
    for partition in &partitions {
        if let Err(error) = partition.checkpoint() {
            directory.checkpoint_failed(&error, "a checkpoint");
            return;
        }
        if partition.has_key_versions() {
            partition.flush_key_index();
        }
    }
    let written = directory.checkpoints.write(&*directory.disk, &partitions).and_then(|()| {
        // Write the marker file which records that all data after the recovery points is
        // Headwater's, not Apache Kafka's. Skip it if a log failed to open, because that log has no
        // up-to-date recovery point.
        if directory.unopened() == 0 { own_logs::mark(&*directory.disk) } else { Ok(()) }
    });
    if let Err(error) = written {
        return directory.checkpoint_failed(&error, "a checkpoint");
    }
    checkpoint_exact_starts(storage, directory);
}

/// Marks the directory's log start offsets as exact, unless a log could not be opened.
fn checkpoint_exact_starts(storage: &Storage, directory: &Arc<LogDirectory>) {
    if directory.unopened() > 0 {
        return;
    }
    let partitions = partitions_in(storage, directory);
    // With the mark, a gap in a log without a manifest counts as a loss. Another broker may have
    // left such a gap by compaction.
    if partitions.iter().any(|partition| partition.awaits_manifest()) {
        return;
    }

    let written =
        directory.checkpoints.write_exact_starts(&*directory.disk, &partitions, storage.run());
    if let Err(error) = written {
        directory.checkpoint_failed(&error, "a checkpoint of the log starts");
    }
}

/// Periodically checkpoints the log start offsets
/// (`log.flush.start.offset.checkpoint.interval.ms`).
async fn start_checkpoints(storage: Arc<Storage>, interval: Duration) {
    loop {
        storage.runtime.sleep(interval).await;
        for directory in storage.data.all().filter(|directory| directory.failure().is_none()) {
            let storage = Arc::clone(&storage);
            let shared = Arc::clone(directory);
            let write = move || {
                let moved = partitions_in(&storage, &shared).into_iter();
                let moved = moved
                    .filter(|it| it.standing().is_some_and(|stood| stood.log_start_offset.0 > 0));
                if let Err(error) = shared.checkpoints.write_starts(&*shared.disk, moved) {
                    shared.checkpoint_failed(&error, "a checkpoint of the log starts");
                }
            };
            directory.background.run(write).await;
        }
    }
}

/// Periodically checkpoints the high watermarks (`replica.high.watermark.checkpoint.interval.ms`).
/// A leader that starts without its followers serves records up to that offset. A single-node
/// cluster does not need this.
pub async fn checkpoint_high_watermarks(storage: Arc<Storage>) {
    let interval = Duration::from_millis(
        storage.config().replica_high_watermark_checkpoint_interval_ms().max(1),
    );
    loop {
        storage.runtime.sleep(interval).await;
        for directory in storage.data.all().filter(|directory| directory.failure().is_none()) {
            let storage = Arc::clone(&storage);
            let shared = Arc::clone(directory);
            let write = move || {
                if let Err(error) = shared
                    .checkpoints
                    .write_high_watermarks(&*shared.disk, &partitions_in(&storage, &shared))
                {
                    shared.checkpoint_failed(&error, "a checkpoint of the high watermarks");
                }
            };
            directory.background.run(write).await;
        }
    }
}

/// Adds partitions to the high watermark checkpoint as soon as they are created.
async fn list_partitions(storage: Arc<Storage>) {
    loop {
        for directory in storage.data.all().filter(|directory| directory.failure().is_none()) {
            let storage = Arc::clone(&storage);
            let shared = Arc::clone(directory);
            let write = move || {
                if let Err(error) =
                    shared.checkpoints.list(&*shared.disk, &partitions_in(&storage, &shared))
                {
                    shared.checkpoint_failed(&error, "a checkpoint of new partitions");
                }
            };
            directory.background.run(write).await;
        }
        storage.runtime.sleep(LIST_REST).await;
        storage.replicas_opened.notified().await;
    }
}

/// Periodically syncs records that have been unsynced for `flush.ms`
/// (`log.flush.scheduler.interval.ms`).
async fn flush_old(storage: Arc<Storage>, interval: Duration) {
    loop {
        storage.runtime.sleep(interval).await;
        let now_ms = storage.runtime.wall_clock_ms();
        storage.partitions.all().iter().for_each(|partition| partition.flush_if_old(now_ms));
    }
}

/// Closes the files of idle logs to stay below half of the open file limit. This cannot wait for
/// the next checkpoint, because tens of thousands of logs may be written before then.
async fn close_files(storage: Arc<Storage>) {
    let (_, most) = storage.runtime.open_files();
    if most < FEW_FILES {
        tracing::warn!(
            most,
            "the open file limit is low (ulimit -n); with many partitions, reopening files \
             reduces performance"
        );
    }
    let lines = LineLimit::new();
    loop {
        storage.runtime.files_crowded().await;
        let (open, most) = storage.runtime.open_files();
        let of_job = Arc::clone(&storage);
        let rest = move || of_job.partitions.all().iter().for_each(|it| it.rest());
        storage.data.any().background.run(rest).await;
        let (left, _) = storage.runtime.open_files();
        if let Some(unlogged) = lines.admit(storage.runtime.now()) {
            tracing::info!(open, left, most, unlogged, "closed the files of idle logs");
        }
        // Sleep only if over half of the allowed files are still open: their logs are active, so
        // another pass would close none. Otherwise continue at once, because a client that reads
        // partitions one after another opens hundreds of files in 100 ms.
        if left > most / 2 {
            storage.runtime.sleep(FILES_REST).await;
        }
    }
}

/// Periodically applies retention to all logs (`log.retention.check.interval.ms`).
async fn retention(storage: Arc<Storage>, delay: Duration, interval: Duration) {
    storage.runtime.sleep(delay).await;
    loop {
        for directory in storage.data.all() {
            retain(&storage, directory, partitions_in(&storage, directory)).await;
        }
        storage.runtime.sleep(interval).await;
    }
}

/// Periodically applies retention to the logs with key versions that this node leads. Their keys'
/// versions must be written again first, which other logs must not wait for.
async fn keep_key_versions(storage: Arc<Storage>, delay: Duration, interval: Duration) {
    let runtime = &storage.runtime;
    runtime.sleep(delay).await;
    loop {
        let led = storage.partitions.all().into_iter();
        for partition in led.filter(|it| it.has_key_versions() && it.leads()) {
            let (log, now_ms) = (Arc::clone(&partition), runtime.wall_clock_ms());
            let directory = partition.directory();
            let Some(end) = directory.background.run(move || log.expired_end(now_ms)).await else {
                continue;
            };

            // After an error or the timeout, the next round continues.
            let deadline = runtime.now() + KEEP_VERSIONS_TIMEOUT;
            if let Err(code) = partition.keep_versions(runtime, end, deadline).await {
                tracing::info!(
                    partition = %partition.name, code = code.name(),
                    "retention waits until the versions of the expired keys are committed"
                );
            }
            retain(&storage, &partition.directory(), vec![partition]).await;
        }
        runtime.sleep(interval).await;
    }
}

/// Applies retention to these partitions, which must all be in `directory`.
pub(crate) async fn retain(
    storage: &Arc<Storage>,
    directory: &Arc<LogDirectory>,
    partitions: Vec<Arc<Partition>>,
) {
    if directory.failure().is_some() || partitions.is_empty() {
        return;
    }
    let (now_ms, shared) = (storage.runtime.wall_clock_ms(), Arc::clone(directory));
    let retire = move || {
        let mut all = Vec::new();
        for partition in partitions {
            match partition.retain(now_ms) {
                Ok(mut retired) => all.append(&mut retired),
                // If the error is log corruption, record the damaged range and continue; the next
                // retention check works around it.
                Err(error) if partition.locate_damage(&error) => {}
                Err(error) => {
                    shared.checkpoint_failed(&error, "deleting old segments");
                    break;
                }
            }
        }
        all
    };
    let retired = directory.background.run(retire).await;
    retired.into_iter().for_each(|retired| remove_later(&storage.runtime, retired));
}

/// Deletes the files of removed segments after `file.delete.delay.ms`, which lets readers finish.
pub fn remove_later(runtime: &Runtime, retired: Retired) {
    let Retired { directory, removal, delay } = retired;
    let clock = runtime.clone();
    runtime.spawn_detached("delete segments", async move {
        directory.delay_deletion(&clock, delay).await;
        let disk = Arc::clone(&directory.disk);
        let (segments, bytes) = (removal.segments, removal.bytes);
        match directory.background.run(move || removal.remove(&*disk)).await {
            Ok(()) => tracing::info!(
                dir = %directory.path, segments, bytes, "Deleted segment files"
            ),
            // Only log the failure, because the next startup deletes the remaining segment files.
            Err(error) => {
                tracing::warn!(
                    dir = %directory.path, %error, "cannot remove the files of old segments"
                )
            }
        }
    });
}

/// The partitions in a log directory.
#[must_use]
pub fn partitions_in(storage: &Storage, directory: &Arc<LogDirectory>) -> Vec<Arc<Partition>> {
    let mut partitions = storage.partitions.all();
    partitions.retain(|partition| Arc::ptr_eq(&partition.directory(), directory));
    partitions
}
