//! The local copies of tables and views on this server, and the cuts of their sources. The tasks
//! that keep them current are in `copies/`.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicI64};
use std::sync::{Arc, Mutex};

use headwater_host::{CancellationToken, Settings};
use headwater_sql::{Collection, CopiedIndexKeys};
use headwater_table_copy::{Index, Limits, Space, Timeline, Version};
use tokio::sync::{Notify, OnceCell};
use tokio::time::Instant;

use crate::mutex::lock;

pub(crate) struct Copies {
    pub limits: Limits,
    pub space: Arc<Space>,
    /// The directory of this server's copies, and the file whose lock keeps other servers out.
    pub directory: OnceCell<(PathBuf, File)>,
    /// By the name of each one's directory.
    pub tables: Mutex<BTreeMap<String, Arc<LocalCopy>>>,
    /// By the source's token.
    pub sources: Mutex<BTreeMap<String, Arc<SourceCuts>>>,
    /// The origin of the times in timelines.
    began: Instant,
}

impl Copies {
    pub(super) fn new(settings: &Settings) -> Copies {
        let limits = Limits {
            max_disk_bytes: settings.size("query.copies.max.bytes") as u64,
            reserve_bytes: settings.value("query.disk.reserve.bytes").to_string().parse().ok(),
            max_memory_bytes: 64 << 20,
        };
        Copies {
            limits,
            space: Space::new(limits),
            directory: OnceCell::new(),
            tables: Mutex::default(),
            sources: Mutex::default(),
            began: Instant::now(),
        }
    }

    pub(crate) fn are_enabled(&self) -> bool {
        self.limits.max_disk_bytes > 0
    }

    /// About the number of rows in the copy of a topic, if that has been built.
    pub(crate) fn row_count(&self, topic: &str) -> Option<u64> {
        let tables = lock(&self.tables);
        tables.values().filter(|copy| copy.table.topic == topic).find_map(|copy| {
            let Status::Ready { versions, .. } = &*lock(&copy.status) else { return None };
            Some(versions.iter().map(Version::version_count).sum())
        })
    }

    pub(crate) fn now_ms(&self) -> i64 {
        self.began.elapsed().as_millis() as i64
    }
}

/// What the readers and the copies of one source share.
#[derive(Default)]
pub(crate) struct SourceCuts {
    /// Empty for a relation without cuts, which has a copy only for its subscribers.
    pub token: String,
    pub cut_topic: String,
    /// `None` until the cut topics have been found.
    pub timeline: Mutex<Option<Timeline>>,
    /// Wakes the readers after a change of the timeline or of a copy.
    pub changed: Notify,
    pub protection: Mutex<Protection>,
}

/// The topics of a source and its views whose compaction this server has delayed for transactions.
#[derive(Default)]
pub(crate) struct Protection {
    /// The version of the catalog whose topics have all been tried.
    pub sequence: Option<u64>,
    /// By topic, its last stable offset after that.
    pub first_offsets: BTreeMap<String, i64>,
}

pub(crate) struct LocalCopy {
    /// The definition with which the copy began. Later ones have the same keys.
    pub table: Collection,
    pub cuts: Arc<SourceCuts>,
    pub status: Mutex<Status>,
    pub began: Instant,
    pub read_at: Mutex<Instant>,
    /// When it last got records, or else began.
    pub advanced_at: Mutex<Instant>,
    /// The position of the source's cut after which a reader has waited in vain for the next one.
    pub stalled_at: AtomicI64,
    /// Whether it keeps the states at which subscriptions can resume.
    pub is_subscribed: AtomicBool,
    /// By the id of each index in the catalog.
    pub indexes: Mutex<BTreeMap<u64, (Arc<CopiedIndexKeys>, Index)>>,
    /// Ends and deletes the copy.
    pub evict: CancellationToken,
}

#[derive(Clone)]
pub(crate) enum Status {
    /// The copy has yet to reach the end that its topic had.
    Building,
    Ready {
        topic_id: [u8; 16],
        /// One for each partition. A relation with cuts has only one.
        versions: Arc<[Version]>,
    },
    /// The topic has several partitions, and a cut lacks them or a key may be in more than one.
    Partitioned,
    Failed(String),
}
