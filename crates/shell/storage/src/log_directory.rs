//! One of `log.dirs`: its disk, its I/O threads, its committer, and whether it is online.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU32, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use headwater_base::{TopicPartition, Uuid};
use headwater_log::LogError;
use headwater_log::disk::Disk;
use headwater_runtime::metrics::Counter;
use headwater_runtime::sync::{Notify, watch};
use headwater_runtime::{IoPool, Runtime};

use crate::boot;
use crate::checkpoints::Checkpoints;
use crate::committer::Committer;
use crate::room::DiskReserve;
use headwater_runtime::LineLimit;

/// Appends that took longer than this, and than their bytes explain, go through the directory's I/O threads, so that
/// connections of the same core do not wait for the disk.
pub const SLOW_APPEND_MICROS: u32 = 1_000;
/// What an append copies in a microsecond on a machine that has much else to do.
const BYTES_A_MICRO: u64 = 250;

/// The threads of a directory.
pub struct Threads {
    /// See [`LogDirectory::io`].
    pub io: IoPool,
    /// See [`LogDirectory::background`].
    pub background: IoPool,
}

/// What has happened to the logs of a directory since the node started.
#[derive(Default)]
pub struct IntegrityCounters {
    /// Bytes that the scrub has verified.
    pub scrubbed_bytes: Counter,
    /// Complete passes of the scrub.
    pub scrub_passes: Counter,
    /// Segments that the scrub could not read.
    pub scrub_errors: Counter,
    /// Damaged ranges that were found.
    pub damaged_ranges: Counter,
    /// Damaged ranges that were repaired.
    pub repairs: Counter,
    /// Truncations below a follower's high watermark.
    pub committed_truncations: Counter,
}

/// A log directory in service.
pub struct LogDirectory {
    /// Its path as configured.
    pub path: String,
    /// `directory.id` of its `meta.properties`.
    pub id: Uuid,
    /// The files.
    pub disk: Arc<dyn Disk>,
    /// Threads for what somebody waits for: syncs, slow appends. Nothing that takes long.
    pub io: IoPool,
    /// Threads for what may take long: opening and deleting many logs, checkpoints, compaction, moves, reports.
    pub background: IoPool,
    /// Makes its partitions' appends durable.
    pub committer: Arc<Committer>,
    /// The files that say where its partitions stand.
    pub checkpoints: Checkpoints,
    /// For the metrics.
    pub counters: IntegrityCounters,
    /// Notified when the disk fills up or damage is found. For one waiter.
    pub impaired: Notify,
    replicas: AtomicUsize,
    unrecovered: Mutex<BTreeSet<TopicPartition>>,
    room: DiskReserve,
    /// Signals that `room` has become full.
    filled: watch::Sender<()>,
    /// Lines about requests that its partitions refuse.
    refusals: LineLimit,
    failure: OnceLock<String>,
    failed: Notify,
    append_micros: AtomicU32,
}

impl LogDirectory {
    /// A directory that is online. Records leave `reserve` bytes of its file system free; `None` takes what suits it.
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
            impaired: Notify::new(),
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

    /// How many partitions lie here or are on their way here.
    #[must_use]
    pub fn replicas(&self) -> usize {
        self.replicas.load(Ordering::Relaxed)
    }

    /// One more.
    pub fn replica_came(&self) {
        self.replicas.fetch_add(1, Ordering::Relaxed);
    }

    /// One less.
    pub fn replica_went(&self) {
        self.replicas.fetch_sub(1, Ordering::Relaxed);
    }

    fn unrecovered(&self) -> MutexGuard<'_, BTreeSet<TopicPartition>> {
        self.unrecovered.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Takes note of whether a log that lies here could be opened. One that could not is as its last process left it, so
    /// nothing may be written down that says of all logs here that they are in order.
    pub fn note_opening(&self, name: &TopicPartition, opened: bool) {
        let mut unrecovered = self.unrecovered();
        if opened {
            unrecovered.remove(name);
        } else {
            unrecovered.insert(name.clone());
        }
    }

    /// How many logs here could not be opened.
    #[must_use]
    pub fn unopened(&self) -> usize {
        self.unrecovered().len()
    }

    /// Whether a line about a refused request may be logged now, and how many were not since the last one.
    #[must_use]
    pub fn admit_line(&self) -> Option<u64> {
        self.refusals.admit(self.committer.now())
    }

    /// Why the directory is offline, if it is.
    #[must_use]
    pub fn failure(&self) -> Option<&str> {
        self.failure.get().map(String::as_str)
    }

    /// Takes the directory offline for good: what an operating system says after a failed sync cannot be trusted,
    /// so only a restart, which reads everything again, brings it back.
    pub fn fail(&self, why: &str) {
        if self.failure.set(why.to_owned()).is_ok() {
            // What the system calls written may be lost after this, although it goes on running.
            boot::forget(&*self.disk);
            crate::incarnation_mark::discard(&*self.disk);
            tracing::error!(dir = %self.path, %why, "log directory goes offline");
            self.failed.notify_one();
        }
    }

    /// What follows when housekeeping failed. A full disk may have room again the next time; everything else says that
    /// the directory cannot be relied on.
    pub fn checkpoint_failed(&self, error: &LogError, what: &str) {
        if self.failure().is_none() && error.is_passing() {
            tracing::warn!(dir = %self.path, %error, "not enough free space for {what}; the next one will try again");
        } else {
            self.fail(&format!("{what} failed: {error}"));
        }
    }

    /// Takes note of the machine's boot id: what a power loss may have left half-done is put right. Not while there is a
    /// log that could not be opened: its next recovery has to know of the power loss.
    pub fn note_boot(&self, current: Option<&str>) {
        if self.failure().is_none() && self.unopened() == 0 {
            boot::note(&*self.disk, current);
        }
        if self.failure().is_some() {
            // It went offline meanwhile, and took away the note that was not yet there.
            boot::forget(&*self.disk);
        }
    }

    /// Ends when the directory goes offline. For one waiter.
    pub async fn failed(&self) {
        while self.failure().is_none() {
            self.failed.notified().await;
        }
    }

    /// Takes room for records of so many bytes; false if that would touch the reserve.
    #[must_use]
    pub fn take_room(&self, bytes: u64) -> bool {
        let has_room = self.room.take(bytes, &*self.disk, &self.path);
        if !has_room {
            self.out_of_space(bytes);
        }
        has_room
    }

    /// The same for work that can wait. A refusal does not make the directory count as full: records may still fit.
    #[must_use]
    pub fn take_spare_room(&self, bytes: u64) -> bool {
        self.room.take(bytes, &*self.disk, &self.path)
    }

    /// Notes that a batch of so many bytes found no space.
    pub fn out_of_space(&self, bytes: u64) {
        if self.room.refused(bytes) {
            self.filled.send(());
            self.impaired.notify_one();
        }
    }

    /// Whether a batch found no space, and the directory has not regained enough since.
    #[must_use]
    pub fn is_full(&self) -> bool {
        self.room.is_full()
    }

    /// Ends when the directory is full.
    pub async fn filled(&self) {
        // The sender lives as long as `self`.
        let _ = self.filled.subscribe().wait_for(|()| self.is_full()).await;
    }

    /// Ends the full state if there is space again. Runs on an I/O thread.
    pub fn check_space(&self) {
        if self.failure().is_none() {
            self.room.recover(&*self.disk, &self.path);
        }
    }

    /// Waits before deleted files are removed (`file.delete.delay.ms`), but not while their space is needed. A reader that has such a
    /// file open can still read it.
    pub async fn delay_deletion(self: &Arc<Self>, runtime: &Runtime, delay: Duration) {
        let shared = Arc::clone(self);
        if !self.background.run(move || shared.room.is_low(&*shared.disk)).await {
            let _ = runtime.timeout(delay, self.filled()).await;
        }
    }

    /// Remembers how long an append of so many bytes took: the worst of late counts, and fades by an eighth with each
    /// append.
    pub fn append_took(&self, took: Duration, bytes: usize) {
        let waited = (took.as_micros() as u64).saturating_sub(bytes as u64 / BYTES_A_MICRO);
        let before = self.append_micros.load(Ordering::Relaxed);
        let micros = u32::try_from(waited).unwrap_or(u32::MAX).max(before - before / 8);
        self.append_micros.store(micros, Ordering::Relaxed);
    }

    /// True while appends should not be made on a connection's thread.
    #[must_use]
    pub fn is_slow(&self) -> bool {
        self.append_micros.load(Ordering::Relaxed) > SLOW_APPEND_MICROS
    }
}
