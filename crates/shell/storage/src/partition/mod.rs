//! A local replica of a partition: its log, role, high watermark and waiters.
//!
//! A partition does not depend on requests or sockets. Producers and consumers call
//! [`Partition::append`] (`append.rs`) and [`Partition::read`] (`read.rs`), the committer calls
//! [`Partition::sync`] (`sync.rs`), and metadata changes call [`Partition::follow_registration`]
//! (`role.rs`). Its only signal to upper layers is that it has changed: it wakes waiters
//! (`waiters.rs`), and reports to the fetch sessions that skip it while it is idle (`watches.rs`).
//!
//! One briefly held lock protects all mutable state. If the log directory is slow, appends are
//! queued, and an I/O thread runs them in arrival order (`queue.rs`).
//!
//! The high watermark is the log's durable offset in disk mode, and its end offset in memory mode.
//! In a replicated partition it never exceeds the offset that the leader has committed.

mod append;
mod compaction;
mod copied_offsets;
mod counts;
mod follow_error;
mod follower;
mod handover;
mod integrity;
mod journal;
mod keys;
mod leader;
mod lifecycle;
mod loss;
mod moving;
mod queue;
mod read;
mod rebuild;
mod refetch;
mod rejoin;
mod remote_end;
mod retention;
mod role;
mod salvage;
pub mod sample;
mod sequence_gaps;
mod settings;
mod space;
mod sync;
pub mod table;
mod tiered;
mod tombstones;
mod transactions;
mod waiters;
mod watches;

use std::sync::atomic::{AtomicI32, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};

use arc_swap::ArcSwap;
use headwater_base::{LeaderEpoch, Offset, TopicIdPartition, TopicPartition, planted};
use headwater_log::Log;
use headwater_log::producer::gaps::SequenceGaps;
use headwater_replica::CatchUp;
use headwater_runtime::sync::{Notify, lock};

use crate::committer::{SyncLock, SyncState};
use crate::log_directory::LogDirectory;

pub use crate::checkpoints::Stopped;
pub use append::{Acks, AppendResult, Appended, PendingAppend, ProduceOptions, Refused};
pub use copied_offsets::CopiedOffsets;
pub use counts::{Counts, PartitionStats};
pub use follow_error::{Corruption, FollowError, Unavailable};
pub use follower::{FollowerPosition, Following, LeaderOffsets};
pub use handover::{HandoverOutcome, Impairment};
pub use integrity::SegmentScrub;
pub use keys::{KeyRead, KeyReadRequest};
pub use leader::EligibleBrokers;
pub use moving::{Copied, Swapped};
pub use queue::DeferredAppends;
pub use read::{FetchBound, NotCached, Offsets, PartitionRead, ReadRequest, TimestampMatch};
pub use refetch::{Purpose, Refetch};
pub use retention::Retired;
pub use role::Role;
pub use sequence_gaps::Arrival;
pub use settings::{CompactionSettings, PartitionSettings};
pub use tiered::{LogView, RollIntervals};
pub use transactions::{TransactionalBatch, Verification};
pub use waiters::{Committed, ParkedFetch, Waiter, Wakes};
pub use watches::{IdleFetch, Watch, WatchLink, Watcher};

use handover::Handover;
use integrity::Stalls;
use leader::LeaderState;
use queue::AppendQueue;
use rebuild::Rebuilds;
use refetch::Reconciliation;
use rejoin::Rejoin;
use transactions::Verifications;
use waiters::Waiters;
use watches::{StateGuard, Watches};

/// A replica of a partition on this node.
pub struct Partition {
    /// The topic name and partition index.
    pub name: TopicPartition,
    /// The topic ID and partition index.
    pub id: TopicIdPartition,
    /// The partition's log directory, which changes when the partition is moved.
    directory: ArcSwap<LogDirectory>,
    /// A lock-free copy of the leader epoch for [`Partition::leader_epoch`]. Appends and reads
    /// check the partition's leader or follower state instead.
    leader_epoch: AtomicI32,
    settings: ArcSwap<PartitionSettings>,
    queue: Mutex<AppendQueue>,
    state: Mutex<State>,
    keys: keys::Keys,
    shared_counts: counts::SharedCounts,
    /// Notified when an append needs a producer's earlier batches from remote storage to detect a
    /// duplicate. [`Partition::next_batch_search`] waits for it.
    batch_search_due: Notify,
    /// Serializes syncs, because of two concurrent syncs of a file, the second would miss the first
    /// one's failure. Also held while the directory is renamed, because a sync writes files by
    /// path.
    syncing: Mutex<SyncLock>,
    /// Held while segments are removed or replaced: by retention, each compaction chunk, and the
    /// end of a move. Acquired before all other locks.
    reshaping: Mutex<()>,
    /// A lock that is held while a follower truncates its log. The log is moved out of the
    /// partition's state for that time, so this lock keeps the replica from becoming leader until
    /// the log is back.
    truncating: Mutex<()>,
}

struct State {
    log: Log,
    /// Incremented before and after each truncation, so it is odd during one.
    truncations: u64,
    /// The lowest offset to which the log was truncated since it was last copied for a move between
    /// log directories. The future replica must be truncated to match.
    truncated_to: Option<Offset>,
    /// All local records below this offset are also in remote storage; `None` until the remote log
    /// metadata has been read.
    tiered_end: Option<Offset>,
    /// The monotonic time since which the repair of a tiered log has made no progress.
    unrepaired_since_ms: Option<u64>,
    /// Whether the partition serves nothing until its log was compared with its remote log; see
    /// `remote_end.rs`.
    awaits_remote_log: bool,
    high_watermark: Offset,
    /// The leader's offsets, while this replica is a follower.
    leader: Option<LeaderOffsets>,
    /// The state of the followers, if this replica is the leader and has any.
    leading: Option<LeaderState>,
    role: Role,
    /// The node is about to stop.
    is_stopping: bool,
    sync: SyncState,
    /// The append time of the oldest unsynced record, in wall-clock milliseconds.
    unflushed_since_ms: Option<i64>,
    /// Whether the metadata lists this replica in the ISR or as an eligible leader replica.
    is_electable: bool,
    /// Whether the metadata lists a replica that is not in the ISR.
    is_under_replicated: bool,
    /// From this offset on, the log's expired offset covers every tombstone that the log lacks.
    /// Earlier records may have been compacted without a record of what expired, as Apache Kafka
    /// does it.
    expiry_known_from: Offset,
    /// Set if this follower has copied its log from the start since the broker started.
    catch_up: Option<CatchUp>,
    rebuilds: Rebuilds,
    kept_versions: keys::KeptVersions,
    waiters: Waiters,
    watches: Watches,
    /// Transactions that may begin in this partition once the coordinator has verified them.
    verifications: Verifications,
    sequence_gaps: SequenceGaps,
    reconciliation: Reconciliation,
    handover: Handover,
    rejoin: Rejoin,
    stalls: Stalls,
    counts: Counts,
}

impl Partition {
    /// Creates a partition from an open log; the metadata assigns its role later. Records from a
    /// killed process may be only in the page cache, so this starts a sync, after which they become
    /// visible.
    #[must_use]
    pub fn new(
        name: TopicPartition,
        id: TopicIdPartition,
        directory: Arc<LogDirectory>,
        log: Log,
        settings: PartitionSettings,
    ) -> Arc<Self> {
        Self::with_committed(name, id, directory, log, settings, None)
    }

    /// Creates a partition that has replicas on other nodes. Only records below `high_watermark`
    /// are known to be committed; later ones may be truncated.
    #[must_use]
    pub fn replicated(
        name: TopicPartition,
        id: TopicIdPartition,
        directory: Arc<LogDirectory>,
        mut log: Log,
        settings: PartitionSettings,
        high_watermark: Offset,
    ) -> Arc<Self> {
        planted!(
            settings.planted,
            TruncatesToWatermark,
            log.truncate_to(high_watermark, 0).expect("it is planted on disks without faults")
        );
        planted!(settings.planted, RestartCommitsAll, {
            let log_end_offset = log.log_end_offset();
            return Self::with_committed(name, id, directory, log, settings, Some(log_end_offset));
        });
        Self::with_committed(name, id, directory, log, settings, Some(high_watermark))
    }

    fn with_committed(
        name: TopicPartition,
        id: TopicIdPartition,
        directory: Arc<LogDirectory>,
        log: Log,
        settings: PartitionSettings,
        committed: Option<Offset>,
    ) -> Arc<Self> {
        let start = log.log_start_offset();
        let durable = log.durable_offset();
        let high_watermark = committed
            .map_or(durable, |committed| committed.min(durable).max(log.local_start_offset()));
        let leader = committed.map(|high_watermark| LeaderOffsets {
            high_watermark,
            log_start_offset: start,
            expired_to: None,
        });

        let state = State {
            expiry_known_from: log.log_end_offset(),
            log,
            truncations: 0,
            truncated_to: None,
            tiered_end: None,
            unrepaired_since_ms: None,
            awaits_remote_log: false,
            high_watermark,
            leader,
            leading: None,
            role: Role::UNREGISTERED,
            is_stopping: false,
            sync: SyncState::Clean,
            unflushed_since_ms: None,
            is_electable: false,
            is_under_replicated: false,
            catch_up: None,
            rebuilds: Rebuilds::default(),
            kept_versions: keys::KeptVersions::default(),
            waiters: Waiters::default(),
            watches: Watches::default(),
            verifications: Verifications::default(),
            sequence_gaps: SequenceGaps::default(),
            reconciliation: Reconciliation::default(),
            handover: Handover::default(),
            rejoin: Rejoin::default(),
            stalls: Stalls::default(),
            counts: Counts::default(),
        };
        let partition = Arc::new(Self {
            name,
            id,
            directory: ArcSwap::new(directory),
            leader_epoch: AtomicI32::new(LeaderEpoch::NONE.0),
            settings: ArcSwap::from_pointee(settings),
            queue: Mutex::default(),
            state: Mutex::new(state),
            keys: keys::Keys::default(),
            shared_counts: counts::SharedCounts::default(),
            batch_search_due: Notify::new(),
            syncing: Mutex::default(),
            reshaping: Mutex::default(),
            truncating: Mutex::default(),
        });

        partition.sync_what_was_found();
        partition
    }

    /// The partition's log directory.
    #[must_use]
    pub fn directory(&self) -> Arc<LogDirectory> {
        self.directory.load_full()
    }

    /// The epoch in which the metadata lets this node lead the partition, or [`LeaderEpoch::NONE`].
    /// Takes no lock.
    #[must_use]
    pub fn leader_epoch(&self) -> LeaderEpoch {
        LeaderEpoch(self.leader_epoch.load(Ordering::Acquire))
    }

    /// Whether this node leads the partition.
    #[must_use]
    pub fn leads(&self) -> bool {
        self.leader_epoch() != LeaderEpoch::NONE
    }

    /// Blocks other threads from removing or replacing segments, or renaming the directory. May
    /// wait for a few file renames, or for about a megabyte of compaction.
    pub fn reshaping(&self) -> MutexGuard<'_, ()> {
        lock(&self.reshaping)
    }

    /// Monotonic time in milliseconds.
    fn now_ms(&self) -> u64 {
        self.directory.load().committer.now().as_millis()
    }

    /// Locks the partition's state. Any panic stops the process, so lock poisoning can be ignored.
    fn state(&self) -> StateGuard<'_> {
        StateGuard::lock(self)
    }
}
