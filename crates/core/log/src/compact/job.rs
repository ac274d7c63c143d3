//! Compaction as a state machine. Each step reads one chunk, writes the retained records and
//! returns the byte count, so the caller can pause, throttle or abort between steps.
//!
//! | phase  | work of one step                                           | next    |
//! | keys   | reads a chunk of the dirty range into the offset map       | groups  |
//! | groups | takes the next segment group, creates its `.cleaned` files | copy    |
//! | copy   | reads a chunk of the group, writes the retained records    | seal    |
//! | seal   | completes and syncs the files, returns a [`Replacement`]   | groups  |
//! | over   | returns the offset up to which the log is compacted        |         |

use std::collections::VecDeque;
use std::io;
use std::sync::Arc;

use headwater_base::Offset;
use headwater_records::batches;

use super::filter::{Rules, Workspace};
use super::groups::group;
use super::keys::{KeyPass, Walk, control_kind};
use super::offset_map::OffsetMap;
use super::swap::Replacement;
use super::transactions::CleanedTransactions;
use super::{Cleanable, Erasure, LastRecords, LogView};
use crate::disk::Disk;
use crate::epochs::LeaderEpochs;
use crate::error::LogError;
use crate::log::Log;
use crate::names::{FileKind, Stage};
use crate::segment::{Preallocation, Segment};

/// Output is synced after this many bytes, so that no step blocks for long, nor a thread that waits
/// for the step.
const SYNC_BYTES: u64 = 16 << 20;

/// Resource limits of a compaction.
#[derive(Clone, Copy, Debug)]
pub struct CompactionLimits {
    /// Maximum number of slots in the offset map, each of [`super::BYTES_PER_ENTRY`] bytes.
    pub slots: usize,
    /// Fraction of used slots at which the offset map is full. Capped at 15/16.
    pub load_factor: f64,
    /// Bytes read per step, and the size of the write buffer.
    pub io_bytes: usize,
    /// The per-process secret for hashing record keys; see `hash.rs`.
    pub hash_key: [u64; 2],
}

/// Progress counters of a compaction.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Statistics {
    /// Bytes read to build the offset map.
    pub map_bytes_read: u64,
    /// Number of keys in the offset map.
    pub map_entries: u64,
    /// Fraction of the offset map's slots in use, 0 to 1.
    pub map_utilization: f64,
    /// Bytes read in the copy phase.
    pub bytes_read: u64,
    /// Bytes written to the compacted segments.
    pub bytes_written: u64,
    /// Records read in the copy phase.
    pub records_read: u64,
    /// Records that compaction retained.
    pub records_retained: u64,
    /// Records without key that were dropped.
    pub records_invalid: u64,
}

/// The result of a finished compaction.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Outcome {
    /// The start offset of the next compaction, to be stored in `cleaner-offset-checkpoint`.
    pub first_dirty: Offset,
    /// The byte and record counts of the finished compaction.
    pub statistics: Statistics,
}

/// The result of one compaction step.
pub enum Step {
    /// The step read and wrote this many bytes, and more work remains.
    Moved(u64),
    /// The cleaned files are complete and synced. The caller must swap them in
    /// ([`Replacement::run`]) before the next step.
    Ready(Replacement),
    /// The compaction has finished.
    Over(Outcome),
}

/// The state of copying a segment group into one cleaned segment.
struct Copying {
    group: Vec<Arc<Segment>>,
    at: usize,
    walk: Option<Walk>,
    target: Arc<Segment>,
    producers: LastRecords,
    out: Vec<u8>,
    unsynced: u64,
    /// The offset after the last batch that has lost an expired tombstone or marker.
    expired_to: Offset,
    has_removed: bool,
}

enum Phase {
    Keys(Box<KeyPass>),
    /// An erasure has yet to choose its segments.
    Select,
    Groups,
    Copy(Box<Copying>),
    Over,
}

pub struct Compaction {
    disk: Arc<dyn Disk>,
    dir: Arc<str>,
    segments: Arc<Vec<Arc<Segment>>>,
    epochs: LeaderEpochs,
    segment_bytes: u32,
    segment_index_bytes: u32,
    index_interval_bytes: u32,
    delete_retention_ms: i64,
    keeps_tombstones_from: Offset,
    keeps_accepted_losses: bool,
    erasure: Option<Erasure>,
    /// Whether retention goes by the age of segments.
    has_time_limit: bool,
    range: Cleanable,
    limits: CompactionLimits,
    now_ms: i64,
    map: OffsetMap,
    workspace: Workspace,
    groups: VecDeque<Vec<Arc<Segment>>>,
    transactions: CleanedTransactions,
    statistics: Statistics,
    /// Base offset of the incomplete `.cleaned` files, if any.
    unfinished: Option<Offset>,
    phase: Phase,
}

impl Compaction {
    /// Prepares the compaction of `range` in `log`. All steps use `now_ms` as the current time.
    ///
    /// # Errors
    /// I/O errors.
    pub fn new(
        log: &Log,
        range: Cleanable,
        limits: CompactionLimits,
        now_ms: i64,
    ) -> Result<Compaction, LogError> {
        let segments = log.shared_segments();
        let keys = Box::new(KeyPass::new(&segments, &range, log.epochs(), log)?);
        let expected = (range.first_uncleanable - range.first_dirty).max(0);
        let expected = usize::try_from(expected).unwrap_or(usize::MAX);
        let config = log.config();

        Ok(Compaction {
            disk: log.shared_disk(),
            dir: log.dir_name().into(),
            segments,
            epochs: log.epochs().clone(),
            segment_bytes: config.segment_bytes,
            segment_index_bytes: config.segment_index_bytes,
            index_interval_bytes: config.index_interval_bytes,
            delete_retention_ms: config.delete_retention_ms,
            keeps_tombstones_from: Offset(i64::MAX),
            keeps_accepted_losses: false,
            erasure: None,
            has_time_limit: config.retention_ms >= 0,
            range,
            limits,
            now_ms,
            map: OffsetMap::new(limits.hash_key, limits.slots, limits.load_factor, expected),
            workspace: Workspace::default(),
            groups: VecDeque::new(),
            transactions: CleanedTransactions::default(),
            statistics: Statistics::default(),
            unfinished: None,
            phase: Phase::Keys(keys),
        })
    }

    /// Retains the tombstones and transaction markers from `offset` on, even if they have expired.
    pub fn keep_tombstones_from(&mut self, offset: Offset) {
        self.keeps_tombstones_from = self.keeps_tombstones_from.min(offset);
    }

    /// Retains the empty batches of [accepted losses](crate::is_accepted_loss).
    pub fn keep_accepted_losses(&mut self) {
        self.keeps_accepted_losses = true;
    }

    /// Removes only erased records, from the closed segments below the range's end. The outcome's
    /// first dirty offset then has no meaning.
    pub fn erase(&mut self, erasure: Erasure) {
        (self.erasure, self.phase) = (Some(erasure), Phase::Select);
    }

    /// The byte and record counts of the compaction so far.
    #[must_use]
    pub fn statistics(&self) -> Statistics {
        self.statistics
    }

    /// Runs the next step. After an error the caller must [abandon](Compaction::abandon) the
    /// compaction.
    ///
    /// # Errors
    /// I/O errors; [`LogError::Corrupt`] for unreadable batches; [`LogError::Replaced`] if segments
    /// were removed meanwhile, for example by retention, in which case a new compaction may be
    /// started.
    pub fn step(&mut self, view: &dyn LogView) -> Result<Step, LogError> {
        match std::mem::replace(&mut self.phase, Phase::Over) {
            Phase::Keys(pass) => self.read_keys(pass),
            Phase::Select => self.select(),
            Phase::Groups => self.next_group(view),
            Phase::Copy(copying) => self.copy(copying, view),
            Phase::Over => Ok(Step::Over(self.outcome())),
        }
    }

    fn outcome(&self) -> Outcome {
        let first_dirty = (self.map.latest_offset() + 1).max(self.range.first_dirty);
        Outcome { first_dirty, statistics: self.statistics }
    }

    fn read_keys(&mut self, mut pass: Box<KeyPass>) -> Result<Step, LogError> {
        if let Some(bytes) = pass.step(&mut self.map, &mut self.workspace, self.limits.io_bytes)? {
            self.statistics.map_bytes_read += bytes;
            self.phase = Phase::Keys(pass);
            return Ok(Step::Moved(bytes));
        }
        self.statistics.map_entries = self.map.len() as u64;
        self.statistics.map_utilization = self.map.len() as f64 / self.limits.slots.max(1) as f64;
        let end = self.outcome().first_dirty;
        let upper = self.segments.partition_point(|segment| segment.base() < end);
        let bytes = u64::from(self.segment_bytes);
        let index_bytes = u64::from(self.segment_index_bytes);
        self.groups =
            group(&self.segments[..upper], bytes, index_bytes, self.range.first_uncleanable)?;
        self.phase = Phase::Groups;
        Ok(Step::Moved(0))
    }

    fn select(&mut self) -> Result<Step, LogError> {
        let erasure = self.erasure.as_ref().expect("only an erasure selects its segments");
        let end = self.range.first_uncleanable;
        let closed = self.segments.iter().skip(1).take_while(|next| next.base() <= end).count();
        // A merge would make old records stay as long as the new ones.
        let bytes = if self.has_time_limit { 0 } else { u64::from(self.segment_bytes) };
        let limits = (bytes, u64::from(self.segment_index_bytes));
        self.groups = erasure.groups(&self.segments[..closed], limits, end)?;
        self.phase = Phase::Groups;
        Ok(Step::Moved(0))
    }

    fn next_group(&mut self, view: &dyn LogView) -> Result<Step, LogError> {
        let Some(group) = self.groups.pop_front() else { return Ok(Step::Over(self.outcome())) };
        let base = group[0].base();
        self.remove_cleaned(base)?;
        self.unfinished = Some(base);
        let disk = self.disk.clone();
        let dir = self.dir.clone();
        let target = Segment::create(disk, dir, base, self.index_interval_bytes, Stage::Cleaned)?;
        let producers = view.last_records();
        let target = Arc::new(target);
        let copying = Copying {
            group,
            at: 0,
            walk: None,
            target,
            producers,
            out: Vec::new(),
            unsynced: 0,
            expired_to: Offset::ZERO,
            has_removed: false,
        };
        self.phase = Phase::Copy(Box::new(copying));
        Ok(Step::Moved(0))
    }

    fn copy(&mut self, mut copying: Box<Copying>, view: &dyn LogView) -> Result<Step, LogError> {
        let Some(segment) = copying.group.get(copying.at) else { return self.seal(*copying) };

        let mut stay_aborted = Vec::new();
        let mut walk = match copying.walk.take() {
            Some(walk) => walk,
            None => {
                let upper = match copying.group.get(copying.at + 1) {
                    Some(next) => next.base(),
                    None => segment.next_offset()?,
                };
                let mut aborted = view.aborted_transactions(segment.base(), upper)?;
                if self.erasure.is_some() {
                    // The transactions may have records in segments that are not rewritten.
                    aborted.retain(|it| it.last_offset < upper);
                    aborted.sort_by_key(|it| it.last_offset);
                    stay_aborted = aborted;
                } else {
                    self.transactions.add(aborted);
                }
                self.walk(segment)?
            }
        };

        let rules = Rules {
            map: &self.map,
            now_ms: self.now_ms,
            delete_retention_ms: self.delete_retention_ms,
            keeps_tombstones_from: self.keeps_tombstones_from,
            keeps_accepted_losses: self.keeps_accepted_losses,
            first_uncleanable: self.range.first_uncleanable,
            producers: &copying.producers,
        };
        let transactions = &mut self.transactions;
        let workspace = &mut self.workspace;
        let statistics = &mut self.statistics;
        let out = &mut copying.out;
        let expired_to = &mut copying.expired_to;
        let has_removed = &mut copying.has_removed;
        let (erasure, epochs) = (&self.erasure, &self.epochs);

        let read = walk.advance(self.limits.io_bytes as u64, &mut |batch| {
            let counts = if let Some(erasure) = erasure {
                erasure.filter(batch, (rules.producers, epochs), &mut workspace.scratch, out)?
            } else if batch.is_control() {
                let kind = control_kind(batch, workspace)?;
                let (decided, aborted) = transactions.on_control(batch.header(), kind);
                stay_aborted.extend(aborted);
                rules.filter(batch, decided, workspace, out)?
            } else {
                rules.filter(batch, transactions.on_data(batch.header()), workspace, out)?
            };
            *has_removed |= counts.retained < counts.read;
            statistics.records_read += counts.read;
            statistics.records_retained += counts.retained;
            statistics.records_invalid += counts.invalid;
            if counts.expired > 0 {
                *expired_to = batch.next_offset();
            }
            Ok(true)
        })?;

        if !stay_aborted.is_empty() && !copying.target.add_aborted(&stay_aborted)? {
            let path = copying.target.path(FileKind::TransactionIndex);
            return Err(LogError::io(&path)(io::Error::new(
                io::ErrorKind::InvalidData,
                "it was modified meanwhile",
            )));
        }

        self.statistics.bytes_read += read.unwrap_or(0);
        match read {
            Some(_) => copying.walk = Some(walk),
            None => copying.at += 1,
        }

        let last = copying.at == copying.group.len();
        let mut written = 0;
        if copying.out.len() >= self.limits.io_bytes || last {
            written = copying.out.len() as u64;
            self.write(&mut copying)?;
        }

        self.phase = Phase::Copy(copying);
        Ok(Step::Moved(read.unwrap_or(0) + written))
    }

    fn walk(&self, segment: &Arc<Segment>) -> Result<Walk, LogError> {
        let mut bases = self.segments.iter().map(|known| known.base());
        let next_base =
            bases.find(|base| *base > segment.base()).expect("the active segment is not compacted");
        Walk::new(segment, Offset::ZERO..next_base, &self.epochs, self.limits.io_bytes)
    }

    fn write(&mut self, copying: &mut Copying) -> Result<(), LogError> {
        let Copying { target, out, unsynced, .. } = copying;
        if out.is_empty() {
            return Ok(());
        }

        let size = target.size()? + out.len() as u64;
        if size > i32::MAX as u64 {
            let found = format!("{size} bytes of what stays");
            return Err(target.damaged(
                size,
                target.base(),
                "a segment of at most 2³¹−1 bytes",
                found,
            ));
        }

        let headers = batches(out)
            .map(|batch| batch.map(|batch| *batch.header()))
            .collect::<Result<Vec<_>, _>>()
            .expect("just built, or copied from where they were read");
        target.append(out, &headers, Preallocation::NOTHING).map_err(|(error, _)| error)?;
        self.statistics.bytes_written += out.len() as u64;

        *unsynced += out.len() as u64;
        if *unsynced >= SYNC_BYTES {
            target.file()?.sync_data().map_err(LogError::io(&self.dir))?;
            *unsynced = 0;
        }

        out.clear();
        out.shrink_to(4 * self.limits.io_bytes);
        Ok(())
    }

    fn seal(&mut self, copying: Copying) -> Result<Step, LogError> {
        let Copying { group, target, expired_to, has_removed, .. } = copying;
        if self.erasure.is_some() && !has_removed {
            self.remove_cleaned(target.base())?;
            (self.unfinished, self.phase) = (None, Phase::Groups);
            return Ok(Step::Moved(0));
        }

        target.seal()?;
        if let Some(last) = group.last() {
            target.copy_modified_time(last)?;
        }
        for file in target.files()? {
            file.sync_data().map_err(LogError::io(&self.dir))?;
        }
        self.disk.sync_dir(&self.dir).map_err(LogError::io(&self.dir))?;
        self.unfinished = None;
        self.phase = Phase::Groups;

        let (disk, dir) = (self.disk.clone(), self.dir.clone());
        Ok(Step::Ready(Replacement::new(disk, dir, target, group, expired_to)))
    }

    /// Aborts the compaction and deletes its incomplete `.cleaned` files. The next startup deletes
    /// any that remain. Further steps do nothing.
    pub fn abandon(&mut self) {
        self.phase = Phase::Over;
        if let Some(base) = self.unfinished.take() {
            let _ = self.remove_cleaned(base);
        }
    }

    fn remove_cleaned(&self, base: Offset) -> Result<(), LogError> {
        super::swap::remove_stage(self.disk.as_ref(), &self.dir, base, Stage::Cleaned)
    }
}
