//! One of `log.dirs`: its disk, its I/O threads, its committer, and whether it is online.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU32, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use headwater_base::{TopicPartition, Uuid};
use headwater_log::LogError;
use headwater_log::disk::{Disk, Space};
use headwater_runtime::metrics::Counter;
use headwater_runtime::sync::{Notify, watch};
use headwater_runtime::{IoPool, Runtime};

use crate::boot;
use crate::checkpoints::Checkpoints;
use crate::committer::Committer;
use crate::room::DiskReserve;
use headwater_runtime::LineLimit;

/// The number of microseconds by which an append may exceed the time expected for its size. After a
/// slower append, later appends run on the log directory's I/O threads, so that other connections
/// on the same core do not wait for the disk.
pub const SLOW_APPEND_MICROS: u32 = 1_000;
/// The expected throughput of a log append on a busy machine, in bytes per microsecond.
const BYTES_A_MICRO: u64 = 250;

/// The I/O and background thread pools of one log directory.
pub struct Threads {
    /// The threads for short jobs that requests wait for; see [`LogDirectory::io`].
    pub io: IoPool,
    /// The threads for background work; see [`LogDirectory::background`].
    pub background: IoPool,
}

/// Scrub, damage and repair counters of a log directory, since the node started.
#[derive(Default)]
pub struct IntegrityCounters {
    /// Bytes that the scrub has verified.
    pub scrubbed_bytes: Counter,
    /// The number of completed background checksum scans (scrubs) of the log directory.
    pub scrub_passes: Counter,
    /// Segments that the scrub could not read.
    pub scrub_errors: Counter,
    /// Damaged ranges that were found.
    pub damaged_ranges: Counter,
    /// Damaged ranges that were repaired.
    pub repairs: Counter,
    /// Truncations below a follower's high watermark.
    pub committed_truncations: Counter,
    /// Times that a follower of a compacted topic may have missed tombstones.
    pub late_replicas: Counter,
}

/// A log directory in service.
pub struct LogDirectory {
    /// The directory's configured path.
    pub path: String,
    /// The log directory's id, from `directory.id` in its `meta.properties`.
    pub id: Uuid,
    /// Access to the directory's files.
    pub disk: Arc<dyn Disk>,
    /// Threads for short jobs that requests wait for: syncs and slow appends.
    pub io: IoPool,
    /// Threads for long jobs: opening and deleting many logs, checkpoints, compaction, moves,
    /// reports.
    pub background: IoPool,
    /// Syncs the appends of this directory's partitions to disk.
    pub committer: Arc<Committer>,
    /// The directory's checkpoint files.
    pub checkpoints: Checkpoints,
    /// Data integrity metrics.
    pub counters: IntegrityCounters,
    /// The bytes that leaders and followers have appended or tried to append. The remote log
    /// metadata does not count, so that uploads do not make a broker look busy.
    pub appended_bytes: Counter,
    /// The bytes that the leaders of tiered partitions have appended.
    pub tiered_bytes: Counter,
    /// Notified when the disk fills up or damage is found. Supports a single waiter.
    pub impaired: Notify,
    /// Notified when a log with key versions may have a new mark of an erasure. Supports a single
    /// waiter.
    pub(crate) keys_changed: Notify,
    replicas: AtomicUsize,
    unrecovered: Mutex<BTreeSet<TopicPartition>>,
    pub(crate) room: DiskReserve,
    /// Signals that the directory's disk has become full.
    filled: watch::Sender<()>,
    /// Rate limit for log messages about rejected requests.
    refusals: LineLimit,
    failure: OnceLock<String>,
    failed: Notify,
    append_micros: AtomicU32,
}

impl LogDirectory {
    /// Creates an online directory. Appends leave `reserve` bytes of its file system free; `None`
    /// selects a default based on its size.
    #[must_use]
    pub fn new(
        runtime: &Runtime,
        path: String,
        id: Uuid,
        disk: Arc<dyn Disk>,
        threads: Threads,
        reserve: Option<u64>,
    ) -> Arc<Self> {
        let Threads { io, background } = threads;
        let committer = Committer::new(runtime.clone(), io.clone());
        let append_micros = AtomicU32::new(0);

        Arc::new(Self {
            path,
            id,
            disk,
            io,
            background,
            committer,
            checkpoints: Checkpoints::default(),
            counters: IntegrityCounters::default(),
            appended_bytes: Counter::default(),
            tiered_bytes: Counter::default(),
            impaired: Notify::new(),
            keys_changed: Notify::new(),
            replicas: AtomicUsize::new(0),
            filled: watch::channel(()).0,
            unrecovered: Mutex::default(),
            room: DiskReserve::new(reserve),
            refusals: LineLimit::new(),
            failure: OnceLock::new(),
            failed: Notify::new(),
            append_micros,
        })
    }

    /// Number of replicas in this directory, including future replicas.
    #[must_use]
    pub fn replicas(&self) -> usize {
        self.replicas.load(Ordering::Relaxed)
    }

    /// Increments the replica count.
    pub fn replica_came(&self) {
        self.replicas.fetch_add(1, Ordering::Relaxed);
    }

    /// Decrements the number of replicas that this log directory hosts.
    pub fn replica_went(&self) {
        self.replicas.fetch_sub(1, Ordering::Relaxed);
    }

    fn unrecovered(&self) -> MutexGuard<'_, BTreeSet<TopicPartition>> {
        self.unrecovered.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records whether a log in this directory could be opened. If not, it is unrecovered, and no
    /// marker may be written that declares all logs of the directory consistent.
    pub fn note_opening(&self, name: &TopicPartition, opened: bool) {
        let mut unrecovered = self.unrecovered();
        if opened {
            unrecovered.remove(name);
        } else {
            unrecovered.insert(name.clone());
        }
    }

    /// Whether this directory is online and has a log of the partition that could not be opened.
    pub(crate) fn has_unopened(&self, name: &TopicPartition) -> bool {
        let has_failed = self.unrecovered().contains(name);
        has_failed
            && self.failure().is_none()
            && self.disk.exists(&name.to_string()).unwrap_or(true)
    }

    /// How many logs here could not be opened.
    #[must_use]
    pub fn unopened(&self) -> usize {
        self.unrecovered().len()
    }

    /// Rate-limits log messages about rejected requests. Returns `None` if this message must be
    /// suppressed, otherwise the number of messages suppressed since the last one.
    #[must_use]
    pub fn admit_line(&self) -> Option<u64> {
        self.refusals.admit(self.committer.now())
    }

    /// Why the directory is offline, if it is.
    #[must_use]
    pub fn failure(&self) -> Option<&str> {
        self.failure.get().map(String::as_str)
    }

    /// Takes the log directory offline until the node restarts and reloads it, because the page
    /// cache cannot be trusted to match the disk after a failed sync.
    pub fn fail(&self, why: &str) {
        if self.failure.set(why.to_owned()).is_ok() {
            // Delete the stored boot ID and the incarnation marker file, so that the next start
            // treats unsynced data as possibly lost. After a disk failure that can happen even
            // without a reboot.
            boot::forget(&*self.disk);
            crate::incarnation_mark::discard(&*self.disk);
            tracing::error!(dir = %self.path, %why, "log directory goes offline");
            self.failed.notify_one();
        }
    }

    /// Handles an error of a maintenance task. A transient one, such as a full disk, is only
    /// logged; any other takes the directory offline.
    pub fn checkpoint_failed(&self, error: &LogError, what: &str) {
        if self.failure().is_none() && error.is_passing() {
            tracing::warn!(
                dir = %self.path,
                %error,
                "not enough free space for {what}; retrying later"
            );
        } else {
            self.fail(&format!("{what} failed: {error}"));
        }
    }

    /// Stores the boot ID, which means that recovery from any power loss is complete. Skipped while
    /// a log could not be opened, because its next recovery must still assume a power loss.
    pub fn note_boot(&self, current: Option<&str>) {
        if self.failure().is_none() && self.unopened() == 0 {
            boot::note(&*self.disk, current);
        }
        if self.failure().is_some() {
            // A failed log directory must not keep its boot ID file. Delete it here too, because a
            // concurrent `fail` call may have tried to delete it just before it was written.
            boot::forget(&*self.disk);
        }
    }

    /// Completes when the directory goes offline. Supports a single waiter.
    pub async fn failed(&self) {
        while self.failure().is_none() {
            self.failed.notified().await;
        }
    }

    /// Claims disk space for `bytes` of records. Returns false if free space would fall below the
    /// log directory's reserved minimum.
    #[must_use]
    pub fn take_room(&self, bytes: u64) -> bool {
        let has_room = self.room.take(bytes, &*self.disk, &self.path);
        if !has_room {
            self.out_of_space(bytes);
        }
        has_room
    }

    /// Claims disk space for background work. A failure does not mark the directory full, because
    /// records may still fit.
    #[must_use]
    pub fn take_spare_room(&self, bytes: u64) -> bool {
        self.room.take(bytes, &*self.disk, &self.path)
    }

    /// Whether background work can write `bytes` and still leave space for new records.
    pub(crate) fn has_spare_room(&self, bytes: u64) -> bool {
        self.room.has_margin_after(bytes, &*self.disk)
    }

    /// The disk's size and the free space that records may use; `None` if the directory is offline
    /// or its disk does not report them.
    #[must_use]
    pub fn space_for_records(&self) -> Option<Space> {
        if self.failure().is_some() {
            return None;
        }
        self.room.space_for_records(&*self.disk)
    }

    /// Records that a batch of `bytes` was rejected for lack of disk space.
    pub fn out_of_space(&self, bytes: u64) {
        if self.room.refused(bytes) {
            self.filled.send(());
            self.impaired.notify_one();
        }
    }

    /// Whether a batch was rejected for lack of disk space, and not enough space has been freed
    /// since.
    #[must_use]
    pub fn is_full(&self) -> bool {
        self.room.is_full()
    }

    /// Whether even the reserve of a full directory is used up.
    #[must_use]
    pub fn is_used_up(&self) -> bool {
        self.room.is_used_up()
    }

    /// Completes when the directory is full.
    pub async fn filled(&self) {
        // The wait cannot fail, because `self` owns the channel's sender.
        let _ = self.filled.subscribe().wait_for(|()| self.is_full()).await;
    }

    /// Clears the directory's disk-full state if there is free space again. Runs on an I/O thread.
    pub fn check_space(&self) {
        if self.failure().is_none() {
            self.room.recover(&*self.disk, &self.path);
        }
    }

    /// Waits before deleted files are removed (`file.delete.delay.ms`), but not while their space
    /// is needed. A reader that has such a file open can still read it.
    pub async fn delay_deletion(self: &Arc<Self>, runtime: &Runtime, delay: Duration) {
        let shared = Arc::clone(self);
        if !self.background.run(move || shared.room.is_low(&*shared.disk)).await {
            let _ = runtime.timeout(delay, self.filled()).await;
        }
    }

    /// Records the latency of an append of `bytes`. The estimate is the recent maximum, which
    /// decays by an eighth with each append.
    pub fn append_took(&self, took: Duration, bytes: usize) {
        let waited = (took.as_micros() as u64).saturating_sub(bytes as u64 / BYTES_A_MICRO);
        let before = self.append_micros.load(Ordering::Relaxed);
        let micros = u32::try_from(waited).unwrap_or(u32::MAX).max(before - before / 8);
        self.append_micros.store(micros, Ordering::Relaxed);
    }

    /// Whether recent appends were so slow that new ones should run on an I/O thread instead of the
    /// connection's thread.
    #[must_use]
    pub fn is_slow(&self) -> bool {
        self.append_micros.load(Ordering::Relaxed) > SLOW_APPEND_MICROS
    }
}
