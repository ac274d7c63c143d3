//! Runs the background tasks of each tiered replica. The `retention` task never waits for the
//! object store, so it keeps running during an object store outage.

mod copy;
mod local_retention;
mod remote_end;
mod retention;
mod sweeper;
mod transfer;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::sync::{Arc, Mutex};
use std::task::Poll;
use std::time::Duration;

use headwater_base::backoff::Delays;
use headwater_base::{LeaderEpoch, TopicIdPartition};
use headwater_metadata::Image;
use headwater_runtime::TaskHandle;
use headwater_runtime::sync::{Notify, lock, select2, watch};
use headwater_storage::partition::PartitionSettings;

use crate::context::Context;
use crate::read::Reader;
use crate::replica::Replica;
use sweeper::Sweeper;

/// The delay after a first failure. It doubles up to `remote.log.manager.task.interval.ms`.
const FIRST_RETRY: Duration = Duration::from_millis(200);
/// The minimum time between two scans of the broker's partitions.
const SCAN_PAUSE: Duration = Duration::from_millis(100);
/// The time between two runs of the tasks of a replica whose disk is full.
const FULL_DISK_PAUSE: Duration = Duration::from_secs(1);
/// The number of remote log manager task intervals after which an unfinished segment upload is
/// considered abandoned.
const ABANDONED_AFTER_INTERVALS: u32 = 20;

/// A replica's tasks, which are aborted on drop.
struct Running {
    replica: Arc<Replica>,
    /// The leader epoch and the settings at the last scan. A change wakes the tasks.
    seen: (LeaderEpoch, Arc<PartitionSettings>),
    tasks: [TaskHandle<()>; 3],
}

impl Drop for Running {
    fn drop(&mut self) {
        self.tasks.iter().for_each(TaskHandle::abort);
    }
}

type Replicas = Mutex<BTreeMap<TopicIdPartition, Arc<Replica>>>;

pub(crate) async fn run(
    context: &Arc<Context>,
    reader: &Arc<Reader>,
    replicas: &Replicas,
    mut images: watch::Receiver<Arc<Image>>,
) {
    let sweeper = Sweeper {
        context,
        images: images.clone(),
        removed: RefCell::default(),
        removal: Notify::new(),
    };
    let follow = async {
        let mut running = Vec::new();
        loop {
            images.get_and_update();
            stop_removed(context, replicas, &mut running, &sweeper);
            start_added(context, reader, replicas, &mut running);
            reader.release_idle();
            context.runtime.sleep(SCAN_PAUSE).await;
            if let Ok(Err(_)) =
                context.runtime.timeout(context.values().task_interval, images.changed()).await
            {
                return;
            }
        }
    };
    let tasks = select2(follow, hurry_full_disks(context, replicas));
    select2(reader.run(), select2(tasks, sweeper.run())).await;
}

/// Wakes the tasks of the replicas whose disk is full, so that they do not wait for their interval.
async fn hurry_full_disks(context: &Context, replicas: &Replicas) {
    loop {
        let mut filled: Vec<_> =
            context.storage.data.all().map(|directory| Box::pin(directory.filled())).collect();
        poll_fn(|task| {
            let is_full = filled.iter_mut().any(|it| it.as_mut().poll(task).is_ready());
            if is_full { Poll::Ready(()) } else { Poll::Pending }
        })
        .await;

        for replica in lock(replicas).values().filter(|it| it.partition.directory().is_full()) {
            replica.retention_due.notify_one();
            replica.transfer_due.notify_one();
        }
        context.runtime.sleep(FULL_DISK_PAUSE).await;
    }
}

/// Stops the tasks of replicas that have left the broker, and wakes those whose role or settings
/// have changed.
fn stop_removed(
    context: &Context,
    replicas: &Replicas,
    running: &mut Vec<Running>,
    sweeper: &Sweeper<'_>,
) {
    running.retain_mut(|Running { replica, seen, .. }| {
        let partition = &replica.partition;
        let topic = context.storage.partitions.topic_by_id(partition.id.topic_id);
        if !topic.is_some_and(|it| {
            it.partition(partition.id.partition.0).is_ok_and(|it| Arc::ptr_eq(it, partition))
        }) {
            lock(replicas).remove(&partition.id);
            sweeper.note_removal(partition);
            return false;
        }
        let current = (partition.leader_epoch(), partition.settings());
        if current.0 != seen.0 || !Arc::ptr_eq(&current.1, &seen.1) {
            *seen = current;
            replica.retention_due.notify_one();
            replica.transfer_due.notify_one();
        }
        true
    });
}

fn start_added(
    context: &Arc<Context>,
    reader: &Arc<Reader>,
    replicas: &Replicas,
    running: &mut Vec<Running>,
) {
    for partition in context.storage.partitions.all() {
        let seen = (partition.leader_epoch(), partition.settings());
        if !(seen.1.topic.tier.is_enabled || seen.1.topic.tier.deletes_on_disable)
            || lock(replicas).contains_key(&partition.id)
        {
            continue;
        }

        let replica = Arc::new(Replica::new(partition));
        lock(replicas).insert(replica.partition.id, Arc::clone(&replica));

        let retention =
            retention::run(Arc::clone(context), Arc::clone(reader), Arc::clone(&replica));
        let transfer = transfer::run(Arc::clone(context), Arc::clone(&replica));
        let runtime = &context.runtime;
        let tasks = [
            runtime.spawn_local("remote retention", retention),
            runtime.spawn_local("remote transfers", transfer),
            runtime.spawn_local(
                "remote duplicates",
                Arc::clone(reader).search_duplicates(Arc::clone(&replica)),
            ),
        ];
        running.push(Running { replica, seen, tasks });
    }
}

/// Determines how long a periodic tiered storage task waits between runs, including the backoff
/// after failures.
struct Schedule<'a> {
    context: &'a Context,
    retries: Delays,
}

impl<'a> Schedule<'a> {
    fn new(context: &'a Context) -> Self {
        let retries = Delays::new(FIRST_RETRY, context.values().task_interval.max(FIRST_RETRY));
        Self { context, retries: retries.with_jitter(context.runtime.random_u64()) }
    }

    /// Waits for the task interval, for the retry delay after a failure, or until `due` is
    /// notified.
    async fn pause(&mut self, has_failed: bool, due: &Notify) {
        let runtime = &self.context.runtime;
        let pause = if has_failed {
            runtime.sleep(FIRST_RETRY).await;
            self.retries.next_delay().saturating_sub(FIRST_RETRY)
        } else {
            self.retries.reset();
            self.context.values().task_interval
        };
        select2(due.notified(), runtime.sleep(pause)).await;
    }
}

/// Returns a wall-clock cutoff: a segment upload that started before it and is still unfinished is
/// considered abandoned.
fn abandoned_before_ms(context: &Context) -> i64 {
    let age = context.values().task_interval.saturating_mul(ABANDONED_AFTER_INTERVALS);
    context
        .runtime
        .wall_clock_ms()
        .saturating_sub(i64::try_from(age.as_millis()).unwrap_or(i64::MAX))
}
