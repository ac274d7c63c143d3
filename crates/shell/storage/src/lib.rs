//! Partition storage: opens, appends to, reads and maintains the partition logs in a node's log
//! directories.
//!
//! ```text
//! append    partition: check the batch (no lock) → sequence, offsets, one write (lock) → committer syncs → high watermark
//! read      partition: plan (lock) → look into indexes and headers (no lock) → a range of a file
//! metadata  replicas: logs are opened, led, reconfigured and deleted
//! periodic  housekeeping: checkpoints, retention; cleaner: compaction, erasures; scrub: damage; moves: from one directory to another
//! ```
//!
//! Invariants
//! - In disk mode, only durable records are committed or visible to consumers.
//! - A sync that failed is never repeated: the directory goes offline.
//! - A partition's offsets are checkpointed before anything relies on them, and removed before its
//!   name can be reused.
//! - This crate does not call the layers above it, except to wake waiters when a partition makes
//!   progress.
//!
//! This crate does not handle requests, connections, the controller or groups. It uses the
//! `runtime` crate for the operating system and the executor, and the `log` crate for file formats.

mod boot;
pub mod buffer_file;
pub mod checkpoints;
pub mod cleaner;
pub mod committer;
pub mod data;
mod exact_starts;
mod folders;
pub mod housekeeping;
mod incarnation_mark;
mod journal;
pub mod log_directory;
pub mod machine;
pub mod moves;
mod own_logs;
pub mod partition;
pub mod replicas;
mod request_error;
mod room;
mod run;
mod scrub;
mod stop;
pub mod store_claim;
pub mod strays;
pub mod throttle;

use std::sync::atomic::{AtomicI64, Ordering};
use std::sync::{Arc, Mutex};

use arc_swap::ArcSwap;
use headwater_base::config::node::NodeConfig;
use headwater_runtime::sync::Notify;
use headwater_runtime::{Runtime, TaskHandle};

use cleaner::Cleaner;
use data::DataDirectories;
use incarnation_mark::IncarnationMarks;
use moves::Moves;
use partition::table::PartitionTable;
use replicas::Losses;
pub use request_error::RequestError;
pub use stop::StoppedLogs;

/// A node's log directories and partitions, and the state of their background tasks.
pub struct Storage {
    /// The runtime backend.
    pub runtime: Runtime,
    /// The node's current configuration.
    config: Arc<ArcSwap<NodeConfig>>,
    /// The log directories.
    pub data: Arc<DataDirectories>,
    /// The partitions of this node.
    pub partitions: Arc<PartitionTable>,
    /// The running moves between log directories.
    pub moves: Moves,
    /// The log cleaner's state.
    pub cleaner: Cleaner,
    broker_epoch: AtomicI64,
    marks: IncarnationMarks,
    losses: Mutex<Losses>,
    /// Notified when logs were opened.
    replicas_opened: Notify,
}

impl Storage {
    /// Creates the storage with no partitions open. Later updates of the shared `config` apply to
    /// it too.
    #[must_use]
    pub fn new(
        runtime: Runtime,
        config: Arc<ArcSwap<NodeConfig>>,
        data: Arc<DataDirectories>,
    ) -> Arc<Self> {
        let moves_at_once = config.load().replica_alter_log_dirs_threads();
        Arc::new(Self {
            runtime,
            config,
            data,
            partitions: Arc::default(),
            moves: Moves::new(moves_at_once),
            cleaner: Cleaner::default(),
            broker_epoch: AtomicI64::new(-1),
            marks: IncarnationMarks::default(),
            losses: Mutex::default(),
            replicas_opened: Notify::new(),
        })
    }

    /// Starts the background tasks, which run for the node's lifetime: housekeeping, scrub and
    /// compaction.
    #[must_use]
    pub fn spawn_tasks(self: &Arc<Self>, config: &NodeConfig) -> Vec<TaskHandle<()>> {
        let mut tasks = housekeeping::spawn(self, config);
        tasks.push(
            self.runtime
                .spawn_local("incarnation marks", incarnation_mark::maintain(Arc::clone(self))),
        );
        for directory in self.data.all() {
            tasks.push(
                self.runtime
                    .spawn_local("scrub", scrub::run(Arc::clone(self), Arc::clone(directory))),
            );
        }
        for directory in self.data.all().filter(|it| it.committer.journal.is_enabled()) {
            let maintain = journal::maintain(Arc::clone(self), Arc::clone(directory));
            tasks.push(self.runtime.spawn_local("journal", maintain));
        }
        for directory in self.data.all() {
            let erase = cleaner::erasures::run(Arc::clone(self), Arc::clone(directory));
            tasks.push(self.runtime.spawn_local("erasures", erase));
        }
        if config.cleaner().enable {
            tasks.push(self.runtime.spawn_local("compaction", cleaner::run(Arc::clone(self))));
        }
        tasks
    }

    /// The epoch of this process's registration as a broker; −1 before there is one.
    #[must_use]
    pub fn broker_epoch(&self) -> i64 {
        self.broker_epoch.load(Ordering::Acquire)
    }

    /// Sets the broker epoch after registration. Must be called before the broker is unfenced.
    pub fn registered(&self, broker_epoch: i64) {
        self.broker_epoch.store(broker_epoch, Ordering::Release);
    }

    /// The node's current configuration.
    #[must_use]
    pub fn config(&self) -> Arc<NodeConfig> {
        self.config.load_full()
    }
}
