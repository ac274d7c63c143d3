//! Moving partitions between the node's log directories (KIP-113, `ReplicaAlterLogDirsThread`).
//!
//! ```text
//! copying    batches are copied to a `…-future` directory in the target log directory, while clients read and write
//! assigned   the controller knows the new directory (AssignReplicasToDirs)
//! exchanged  appends are paused, the rest is copied and synced, the future directory gets the partition's name
//! ```
//!
//! If the process is killed during a replica move, there are two cases. If the old and the future
//! directory remain, copying resumes at the next startup. If two directories have the partition's
//! name, the one assigned by the controller is used. Records that exist only in the copy are
//! truncated by leader epoch. After a power loss, copying starts over.

mod copy;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use headwater_base::error_code::ErrorCode;
use headwater_base::{Offset, TopicIdPartition, TopicPartition, Uuid};
use headwater_log::checkpoint::parse_partition_metadata;
use headwater_log::disk::read_whole;
use headwater_log::{Log, LogError, OpenContext, dir, names};
use headwater_metadata::directory::is_reserved;
use headwater_runtime::sync::{Notify, Permits, lock, oneshot};
use headwater_runtime::{IoPool, Runtime};

use crate::data::DirectoryAssignment;
use crate::folders;
use crate::log_directory::LogDirectory;
use crate::partition::{Partition, Swapped};
use crate::throttle::Throttle;
use crate::{RequestError, Storage};

/// How often a move between log directories checks whether pending appends or syncs have finished.
const REST: Duration = Duration::from_millis(1);
/// How many times a log directory move checks whether the partition has become idle, before it
/// postpones the switch to the future replica.
const REST_LOOKS: usize = 5_000;
/// Delay before a failed switch to the future replica is retried.
const RETRY: Duration = Duration::from_secs(1);
/// The maximum size of a `partition.metadata` file, in bytes.
const MAX_TEXT: u64 = 1024;
/// The text that error messages use for the creation of a future replica's directory.
const CREATING: &str = "creating the directory of a future replica";

/// A node's replica moves between log directories.
pub struct Moves {
    running: Mutex<BTreeMap<TopicIdPartition, Arc<Move>>>,
    /// Limits concurrent moves to the configured number, by default the number of log directories.
    turns: Permits,
    /// Serializes the requests that start or cancel moves, so that the last one wins.
    altering: Permits,
    /// Limits the combined rate of all moves to `replica.alter.log.dirs.io.max.bytes.per.second`.
    throttle: Throttle,
    /// Directory assignments that have not been sent to the controller yet.
    assignments: Mutex<Vec<Assignment>>,
    assigning: Notify,
}

/// The target directory of a move, which the controller must confirm before the partition switches
/// to it.
pub struct Assignment {
    /// The partition and its target log directory.
    pub placed: DirectoryAssignment,
    done: oneshot::Sender<Result<(), RequestError>>,
}

impl Assignment {
    /// Delivers the controller's response to a log directory assignment. An error cancels the
    /// replica's move to that directory.
    pub fn answer(self, outcome: Result<(), RequestError>) {
        // Ignore a failed send, which only means that the replica's move to the log directory was
        // cancelled meanwhile.
        let _ = self.done.send(outcome);
    }
}

/// A running move of a partition to another log directory.
pub struct Move {
    /// The partition that is being moved.
    pub partition: Arc<Partition>,
    /// The target log directory.
    pub target: Arc<LogDirectory>,
    folder: String,
    /// The future replica's log; `None` once the move has ended.
    log: Mutex<Option<Log>>,
    over: AtomicBool,
    runtime: Runtime,
}

/// Why a replica's move between log directories did not complete.
enum Failure {
    /// The move was cancelled, or the node is shutting down.
    Over,
    /// The move must be cancelled. This does not take the target directory offline.
    Aborted(AbortCause),
    /// The future replica cannot be written.
    Target(LogError),
}

/// Why a move cannot continue.
#[derive(Debug, thiserror::Error)]
enum AbortCause {
    #[error(transparent)]
    Read(LogError),
    #[error("the partition is offline")]
    PartitionOffline,
    #[error("{reason}")]
    TargetOffline { reason: String },
    #[error("the controller rejected the assignment: {0}")]
    Assignment(RequestError),
}

impl Move {
    fn log(&self) -> MutexGuard<'_, Option<Log>> {
        lock(&self.log)
    }

    /// The future replica's log end offset and size.
    #[must_use]
    pub fn standing(&self) -> Option<(Offset, u64)> {
        let log = self.log();
        let log = log.as_ref()?;
        Some((log.log_end_offset(), log.size_bytes().unwrap_or(0)))
    }

    fn is_over(&self) -> bool {
        self.over.load(Ordering::Acquire)
    }
}

impl Moves {
    /// Creates an empty set of moves, of which `at_once` may copy concurrently.
    #[must_use]
    pub fn new(at_once: usize) -> Self {
        Self {
            running: Mutex::default(),
            turns: Permits::new(at_once.max(1) as u64),
            altering: Permits::new(1),
            throttle: Throttle::default(),
            assignments: Mutex::default(),
            assigning: Notify::new(),
        }
    }

    /// Waits for and returns the new log directory assignments of moving replicas, which the
    /// controller must confirm. Supports a single waiter.
    pub async fn assignments(&self) -> Vec<Assignment> {
        loop {
            let asked = std::mem::take(&mut *lock(&self.assignments));
            if !asked.is_empty() {
                return asked;
            }
            self.assigning.notified().await;
        }
    }

    async fn assign(&self, placed: DirectoryAssignment) -> Result<(), Failure> {
        let (done, outcome) = oneshot::channel();
        lock(&self.assignments).push(Assignment { placed, done });
        self.assigning.notify_one();
        match outcome.await {
            Ok(answer) => answer.map_err(|why| Failure::Aborted(AbortCause::Assignment(why))),
            // The controller's response does not arrive during shutdown, so stop the move; it
            // resumes at the next startup.
            Err(_) => Err(Failure::Over),
        }
    }

    fn running(&self) -> MutexGuard<'_, BTreeMap<TopicIdPartition, Arc<Move>>> {
        lock(&self.running)
    }

    /// The partition's running move between log directories, if any.
    #[must_use]
    pub fn of(&self, partition: &Partition) -> Option<Arc<Move>> {
        self.running().get(&partition.id).cloned()
    }

    /// All running moves between log directories.
    #[must_use]
    pub fn all(&self) -> Vec<Arc<Move>> {
        self.running().values().cloned().collect()
    }

    /// Stops a replica move between log directories, and unregisters it unless a newer move of the
    /// partition has replaced it. Returns true if it was unregistered; the caller must then clean
    /// up.
    fn take(&self, moving: &Arc<Move>) -> bool {
        let mut running = self.running();
        let same =
            running.get(&moving.partition.id).is_some_and(|known| Arc::ptr_eq(known, moving));
        if same {
            running.remove(&moving.partition.id);
        }
        moving.over.store(true, Ordering::Release);
        same
    }
}

/// Starts moving a partition to `target`, or cancels its move if it is already there. Returns once
/// the move has started. Completes even if the caller is dropped, because the next startup would
/// resume a half-started move from its directory.
///
/// # Errors
/// KAFKA_STORAGE_ERROR, INVALID_TOPIC_EXCEPTION for a name that is too long.
pub async fn alter(
    storage: &Arc<Storage>,
    partition: &Arc<Partition>,
    target: &Arc<LogDirectory>,
) -> Result<(), ErrorCode> {
    let runtime = &storage.runtime;
    let storage = Arc::clone(storage);
    let partition = Arc::clone(partition);
    let target = Arc::clone(target);
    let (done, outcome) = oneshot::channel();
    runtime.clone().spawn_on(runtime.control_core(), "request to move", move |_| async move {
        let turn = storage.moves.altering.acquire(1).await;
        let altered = alter_now(&storage, &partition, &target).await;
        drop(turn);
        // Ignore a send error: the caller may have stopped waiting for the result.
        let _ = done.send(altered);
    });
    outcome.await.unwrap_or(Err(ErrorCode::KafkaStorageError))
}

async fn alter_now(
    storage: &Arc<Storage>,
    partition: &Arc<Partition>,
    target: &Arc<LogDirectory>,
) -> Result<(), ErrorCode> {
    if let Some(moving) = storage.moves.of(partition) {
        if Arc::ptr_eq(&moving.target, target) {
            return Ok(());
        }
        tracing::info!(partition = %partition.name, to = %moving.target.path, "Stopped moving");
        cancel(storage, moving).await;
    }

    if Arc::ptr_eq(&partition.directory(), target) {
        return Ok(());
    }
    if storage.data.all().any(|directory| directory.failure().is_some()) {
        return Err(ErrorCode::KafkaStorageError);
    }

    let Some(folder) =
        names::future_folder_name(&partition.name, folders::unique(&storage.runtime))
    else {
        return Err(ErrorCode::InvalidTopicException);
    };

    let disk = Arc::clone(&target.disk);
    let name = folder.clone();
    let of_job = Arc::clone(partition);
    let now_ms = storage.runtime.wall_clock_ms();
    let create =
        move || Log::create(disk, &name, of_job.log_config(), Some(of_job.id.topic_id), now_ms);
    match target.background.run(create).await {
        Ok(log) => {
            tracing::info!(partition = %partition.name, from = %partition.directory().path, to = %target.path,
                "Created log for future replica, moving");
            begin(storage, Arc::clone(partition), Arc::clone(target), folder, log);
            Ok(())
        }
        Err(error) => {
            target.checkpoint_failed(&error, CREATING);
            Err(ErrorCode::KafkaStorageError)
        }
    }
}

fn begin(
    storage: &Arc<Storage>,
    partition: Arc<Partition>,
    target: Arc<LogDirectory>,
    folder: String,
    log: Log,
) {
    let id = partition.id;
    target.replica_came();
    let log = Mutex::new(Some(log));
    let (over, runtime) = (AtomicBool::new(false), storage.runtime.clone());
    let moving = Arc::new(Move { partition, target, folder, log, over, runtime: runtime.clone() });
    let before = storage.moves.running().insert(id, Arc::clone(&moving));
    let of_task = Arc::clone(storage);
    runtime.spawn_on(runtime.control_core(), "move", move |_| async move {
        if let Some(before) = before {
            // Two requests to move this partition raced: cancel the earlier move.
            before.over.store(true, Ordering::Release);
            discard(&of_task, &before).await;
        }
        run(of_task, moving).await;
    });
}

/// Resumes the moves that a shutdown or kill interrupted. After a power loss they start over,
/// because any part of a copy may be missing, and such gaps cannot be distinguished from compaction
/// gaps.
///
/// Must finish before the boot ID is stored. Otherwise the next startup would not detect the power
/// loss, and would trust a future replica that may be incomplete.
pub fn resume(storage: &Arc<Storage>) {
    for (directory, folder, name, power_lost) in storage.data.take_futures() {
        let topic_id = topic_of(&directory, &folder);
        let wanted = storage.partitions.partition(&name).filter(|partition| {
            !Arc::ptr_eq(&partition.directory(), &directory)
                && storage.moves.of(partition).is_none()
                && topic_id.is_none_or(|topic_id| topic_id == partition.id.topic_id)
        });
        let Some(partition) = wanted else {
            tracing::info!(
                dir = %directory.path, %folder, "deleting the directory of a finished move"
            );
            remove_copy(storage, &directory, &folder, &name);
            continue;
        };
        let copy = if power_lost { None } else { reopen(storage, &directory, &folder, &partition) };
        if let Some(log) = copy {
            tracing::info!(partition = %name, to = %directory.path, copied_to = %log.log_end_offset(),
                "Resumed moving");
            begin(storage, partition, directory, folder, log);
        } else if remove_copy(storage, &directory, &folder, &name) {
            begin_anew(storage, partition, directory);
        }
    }
}

/// Reads the topic ID from a future replica's `partition.metadata`; `None` for a future replica
/// that has no records yet.
fn topic_of(directory: &LogDirectory, folder: &str) -> Option<Uuid> {
    let path = format!("{folder}/{}", names::PARTITION_METADATA);
    parse_partition_metadata(&read_whole(&*directory.disk, &path, MAX_TEXT).ok()??)
}

/// Opens the future replica that a previous process left, when the machine has not rebooted.
fn reopen(
    storage: &Storage,
    directory: &LogDirectory,
    folder: &str,
    partition: &Partition,
) -> Option<Log> {
    let context = OpenContext {
        topic_id: Some(partition.id.topic_id),
        ..OpenContext::unclean(Offset::ZERO, false, storage.runtime.wall_clock_ms())
    };
    match Log::open(Arc::clone(&directory.disk), folder, partition.log_config(), &context) {
        Ok((log, _)) => Some(log),
        Err(error) => {
            tracing::warn!(
                dir = %directory.path,
                %folder,
                %error,
                "deleting the unusable copy of an interrupted move"
            );
            None
        }
    }
}

/// Renames a future replica's directory and schedules its deletion. On failure, returns false and
/// prevents the log directory from being marked as clean.
fn remove_copy(
    storage: &Storage,
    directory: &Arc<LogDirectory>,
    folder: &str,
    name: &TopicPartition,
) -> bool {
    let renamed = names::delete_folder_name(name, folders::unique(&storage.runtime));
    let gone = dir::mark_deleted(&*directory.disk, folder, &renamed);
    match &gone {
        Ok(()) => folders::remove_later(&storage.runtime, directory, vec![renamed], Duration::ZERO),
        Err(error) => {
            directory.note_opening(name, false);
            directory.checkpoint_failed(error, "removing the directory of a future replica");
        }
    }
    gone.is_ok()
}

fn begin_anew(storage: &Arc<Storage>, partition: Arc<Partition>, target: Arc<LogDirectory>) {
    let Some(folder) =
        names::future_folder_name(&partition.name, folders::unique(&storage.runtime))
    else {
        return;
    };
    let disk = Arc::clone(&target.disk);
    let topic_id = Some(partition.id.topic_id);
    let now_ms = storage.runtime.wall_clock_ms();
    match Log::create(disk, &folder, partition.log_config(), topic_id, now_ms) {
        Ok(log) => {
            tracing::info!(
                partition = %partition.name, to = %target.path, "restarting an interrupted move"
            );
            begin(storage, partition, target, folder, log);
        }
        Err(error) => target.checkpoint_failed(&error, CREATING),
    }
}

/// Cancels a move and deletes its future replica.
pub async fn cancel(storage: &Arc<Storage>, moving: Arc<Move>) {
    if storage.moves.take(&moving) {
        discard(storage, &moving).await;
    }
}

/// Closes all future replicas for a clean shutdown. The moves resume at the next startup.
pub fn stop(moves: &Moves) {
    for moving in moves.all() {
        moving.over.store(true, Ordering::Release);
        if let Some(mut log) = moving.log().take()
            && let Err(error) = log.close()
        {
            let name = &moving.partition.name;
            moving.target.fail(&format!("the copy of {name} could not be closed: {error}"));
        }
    }
}

async fn discard(storage: &Storage, moving: &Arc<Move>) {
    let of_job = Arc::clone(moving);
    let disk = Arc::clone(&moving.target.disk);
    let folder = moving.folder.clone();
    let renamed =
        names::delete_folder_name(&moving.partition.name, folders::unique(&storage.runtime));
    let remove = move || {
        // Close the future replica's log. Taking its lock waits for any running copy step.
        drop(of_job.log().take());
        if !disk.exists(&folder).unwrap_or(false) {
            return Ok(());
        }
        dir::mark_deleted(&*disk, &folder, &renamed)
            .and_then(|()| dir::remove_folder(&*disk, &renamed))
    };
    if let Err(error) = moving.target.background.run(remove).await {
        moving.target.checkpoint_failed(&error, "removing the directory of a future replica");
    }
    // Decrement the target log directory's replica count, unless the partition has already moved
    // there.
    if !Arc::ptr_eq(&moving.partition.directory(), &moving.target) {
        moving.target.replica_went();
    }
}

async fn run(storage: Arc<Storage>, moving: Arc<Move>) {
    let turn = storage.moves.turns.acquire(1).await;
    let outcome = drive(&storage, &moving).await;
    drop(turn);
    let name = &moving.partition.name;
    match outcome {
        Ok(()) => {
            tracing::info!(partition = %name, dir = %moving.target.path, "Successfully replaced \
                current replica with future replica");
            storage.moves.take(&moving);
            return;
        }
        Err(Failure::Over) => {}
        Err(Failure::Aborted(why)) => {
            tracing::warn!(
                partition = %name,
                to = %moving.target.path,
                %why,
                "moving the log to another directory was cancelled"
            );
            cancel(&storage, Arc::clone(&moving)).await;
        }
        Err(Failure::Target(error)) => {
            moving.target.checkpoint_failed(&error, "moving a partition");
            cancel(&storage, Arc::clone(&moving)).await;
        }
    }
    restore_assignment(&storage, &moving.partition).await;
}

/// After a failed move, reports the partition's actual log directory to the controller, retrying
/// until that succeeds or another move starts. If the controller kept the target directory, it
/// would leave the replica as leader when the actual directory fails.
async fn restore_assignment(storage: &Storage, partition: &Arc<Partition>) {
    while storage.moves.of(partition).is_none() && !is_reserved(partition.directory().id) {
        match storage
            .moves
            .assign(DirectoryAssignment {
                partition: partition.id,
                directory: partition.directory().id,
            })
            .await
        {
            Ok(()) | Err(Failure::Over) => return,
            Err(_) => storage.runtime.sleep(RETRY).await,
        }
    }
}

async fn drive(storage: &Arc<Storage>, moving: &Arc<Move>) -> Result<(), Failure> {
    // Wait for any running compaction of the partition to abort. No new one starts during the move.
    while storage.cleaner.is_at(moving.partition.id) && !moving.is_over() {
        storage.runtime.sleep(REST).await;
    }

    in_background(moving, copy::align).await?;
    catch_up(storage, moving).await?;
    // Sync the copied data before appends are paused.
    in_background(moving, copy::settle).await?;

    let placed =
        DirectoryAssignment { partition: moving.partition.id, directory: moving.target.id };
    if !is_reserved(moving.target.id) {
        storage.moves.assign(placed).await?;
    }

    loop {
        catch_up(storage, moving).await?;
        in_background(moving, copy::settle).await?;
        match exchange(storage, moving).await? {
            Swapped::Done => return Ok(()),
            Swapped::Refused(why) => {
                if moving.is_over() {
                    return Err(Failure::Over);
                }
                tracing::info!(
                    partition = %moving.partition.name,
                    %why,
                    "cannot replace the current replica yet; retrying"
                );
                storage.runtime.sleep(RETRY).await;
            }
        }
    }
}

async fn in_background<T: Send + 'static>(
    moving: &Arc<Move>,
    step: fn(&Move) -> Result<T, Failure>,
) -> Result<T, Failure> {
    in_pool(moving, &moving.target.background, step).await
}

async fn in_pool<T: Send + 'static>(
    moving: &Arc<Move>,
    pool: &IoPool,
    step: fn(&Move) -> Result<T, Failure>,
) -> Result<T, Failure> {
    if moving.is_over() {
        return Err(Failure::Over);
    }
    if let Some(why) = moving.target.failure() {
        return Err(Failure::Aborted(AbortCause::TargetOffline { reason: why.to_owned() }));
    }
    let of_job = Arc::clone(moving);
    pool.run(move || step(&of_job)).await
}

/// Copies batches until the future replica has caught up.
async fn catch_up(storage: &Arc<Storage>, moving: &Arc<Move>) -> Result<(), Failure> {
    while let Some(bytes) = in_background(moving, copy::step).await? {
        let rate = || storage.config().alter_log_dirs_max_bytes_per_second();
        storage.moves.throttle.moved(&storage.runtime, bytes, rate, || moving.is_over()).await;
    }
    Ok(())
}

async fn exchange(storage: &Arc<Storage>, moving: &Arc<Move>) -> Result<Swapped, Failure> {
    let partition = &moving.partition;
    let mut looks = 0..REST_LOOKS;
    while !partition.pause_appends() {
        if looks.next().is_none() {
            return Ok(Swapped::Refused("appends do not come to rest"));
        }
        storage.runtime.sleep(REST).await;
    }

    while !partition.is_at_rest() {
        if looks.next().is_none() {
            partition.resume_appends(&storage.runtime);
            return Ok(Swapped::Refused("syncs do not come to rest"));
        }
        storage.runtime.sleep(REST).await;
    }

    let source = partition.directory();
    // Switch to the future replica on the I/O threads, not on the background threads that run long
    // jobs, because appends are paused until it completes.
    let swapped = in_pool(moving, &moving.target.io, copy::finish).await;
    if matches!(swapped, Ok(Swapped::Done)) {
        source.replica_went();
        let cleaned = source.checkpoints.cleaner_offset(&partition.name);
        let target = &moving.target;
        if let Some(cleaned) = cleaned
            && let Err(error) =
                target.checkpoints.write_cleaner_offset(&*target.disk, &**partition, Some(cleaned))
        {
            target.checkpoint_failed(&error, "the cleaner's checkpoint");
        }

        folders::delete(&storage.runtime, &source, &partition.name.to_string(), partition);
        let gone = std::collections::BTreeSet::from([partition.name.clone()]);
        if let Err(error) = source.checkpoints.forget(&*source.disk, &gone) {
            source.checkpoint_failed(&error, "forgetting a partition that was moved");
        }
    }

    partition.resume_appends(&storage.runtime);
    swapped
}
