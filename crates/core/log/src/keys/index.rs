//! The index of one partition: its runs, and in memory what the log has after them.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_base::{LeaderEpoch, Offset, ProducerId, planted};
use headwater_key_marks::{KeptVersion, KeyHash, Mark};
use headwater_records::{BatchView, Record, Scratch, batches};

use super::run::{Coverage, Run, RunWriter, bytes_for, is_run_name};
use super::{
    ERASED_BIT, ERASURE_MARKS, Entry, KeyError, LogMark, MISPLACED, Placement, RECORDS_LIMIT,
    VERSION_MARKS, aborted_of, is_list, kept_of, version_of,
};
use crate::compact::Erased;
use crate::disk::Disk;
use crate::log::marker_of;
use crate::{Log, LogError};

/// A flush is due at this many entries in memory, which take about a megabyte.
const FLUSH_ENTRIES: usize = 16_384;
/// A flush is due when a restart would read this many bytes of the log again.
const FLUSH_BYTES: u64 = 4 << 20;
/// The number of entries in memory at which the index is full.
const MAX_RECENT: usize = 32 * FLUSH_ENTRIES;

/// The records of a transaction without a marker.
pub(super) struct OpenTransaction {
    first_offset: Offset,
    pub(super) versions: BTreeMap<(KeyHash, Offset), u64>,
}

/// Finds the committed records of a key.
pub struct KeyIndex {
    pub(super) placement: Placement,
    /// Consecutive runs from offset 0 on.
    pub(super) runs: Vec<Arc<Run>>,
    /// The version and the offset of the decision, for each record that no run has.
    pub(super) recent: BTreeMap<(KeyHash, Offset), (u64, Offset)>,
    pub(super) open: BTreeMap<ProducerId, OpenTransaction>,
    /// The marker's and the first offset of each transaction that has ended after the last run.
    ended: Vec<(Offset, Offset)>,
    end: LogMark,
    /// The bytes of the log that were added since the last flush.
    unflushed_bytes: u64,
    /// The offset of the last record whose key belongs into another partition.
    last_misplaced: Offset,
    /// The offset of the last mark of an erasure.
    last_erasure: Offset,
    /// Whether any mark keeps the versions of keys.
    pub(super) has_version_marks: bool,
    /// The index may lack entries for records below this offset.
    thinned_to: Offset,
}

/// The entries that are about to become a run.
pub struct Flush {
    coverage: Coverage,
    entries: Vec<Entry>,
}

impl Flush {
    /// The size of the run's file.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        bytes_for(self.entries.len() as u64)
    }

    /// Creates the run's file in `dir`. The returned function writes it, and uses no path.
    ///
    /// # Errors
    /// I/O errors.
    pub fn create(
        self,
        disk: &dyn Disk,
        dir: &str,
    ) -> Result<impl FnOnce() -> Result<Run, LogError> + use<>, LogError> {
        let mut writer = RunWriter::create(disk, dir, self.coverage)?;
        Ok(move || {
            self.entries.into_iter().try_for_each(|entry| writer.push(entry))?;
            writer.finish()
        })
    }
}

/// The range of all of a key's records in a map.
pub(super) fn all_of(key: KeyHash) -> std::ops::RangeInclusive<(KeyHash, Offset)> {
    (key, Offset::ZERO)..=(key, Offset(i64::MAX))
}

fn erasure_entries(erased: KeyHash, offset: Offset) -> [Entry; 2] {
    [0, 1].map(|half| Entry { key: ERASURE_MARKS[half], offset, version: erased.0[half] })
}

/// Passes the entries of a record to `add`.
fn for_each_entry(record: &Record<'_>, placement: Placement, mut add: impl FnMut(Entry)) {
    let (offset, version) = (record.offset, version_of(record));
    match (Mark::of(record), record.key) {
        (Some(Mark::Erasure(key)), _) => {
            add(Entry { key, offset, version: version | ERASED_BIT });
            erasure_entries(key, offset).into_iter().for_each(add);
        }
        (Some(Mark::Versions(versions)), _) => {
            add(Entry { key: VERSION_MARKS, offset, version: 0 });
            for KeptVersion { key, version, is_erased } in versions {
                let version = if is_erased { version | ERASED_BIT } else { version };
                add(Entry { key: kept_of(key), offset, version });
            }
        }
        (None, Some(key)) if placement.other_partition(key).is_some() => {
            add(Entry { key: MISPLACED, offset, version });
        }
        (None, Some(key)) => add(Entry { key: KeyHash::of(key), offset, version }),
        (None, None) => {}
    }
}

impl KeyIndex {
    /// An index that has read nothing of its log.
    #[must_use]
    pub fn new(placement: Placement) -> Self {
        Self {
            placement,
            runs: Vec::new(),
            recent: BTreeMap::new(),
            open: BTreeMap::new(),
            ended: Vec::new(),
            end: LogMark { offset: Offset::ZERO, epoch: LeaderEpoch::NONE },
            unflushed_bytes: 0,
            last_misplaced: Offset::NONE,
            last_erasure: Offset::NONE,
            has_version_marks: false,
            thinned_to: Offset::ZERO,
        }
    }

    /// Opens the runs in `dir` that match the log, whose marks `mark_at` returns up to its end.
    ///
    /// # Errors
    /// I/O errors, and damage of a run.
    pub fn open(
        disk: &dyn Disk,
        dir: &str,
        placement: Placement,
        mark_at: &dyn Fn(Offset) -> Option<LogMark>,
    ) -> Result<Self, KeyError> {
        let mut found = Vec::new();
        let files = disk.list(dir).map_err(LogError::io(dir))?;
        for file in files.iter().filter(|file| is_run_name(&file.name)) {
            found.extend(Run::open(disk, &format!("{dir}/{}", file.name))?);
        }
        // A crash can leave a merged run beside its inputs.
        found.sort_by_key(|run| (run.coverage.from, std::cmp::Reverse(run.coverage.to.offset)));

        let mut index = Self::new(placement);
        for run in found {
            let Coverage { from, to, replay_from, partition_count, thinned_to } = run.coverage;
            if from == index.flushed_to()
                && partition_count == placement.count
                && mark_at(to.offset).is_some_and(|present| to.agrees_with(present))
                && let Some(end) = mark_at(replay_from)
            {
                index.runs.push(Arc::new(run));
                (index.end, index.thinned_to) = (end, index.thinned_to.max(thinned_to));
            }
        }
        index.last_misplaced = index.last(MISPLACED, &|_| true)?.offset;
        index.last_erasure = index.last(ERASURE_MARKS[0], &|_| true)?.offset;
        index.has_version_marks = index.last(VERSION_MARKS, &|_| true)?.offset >= Offset::ZERO;
        Ok(index)
    }

    /// The offset from which the index has yet to read its log.
    #[must_use]
    pub fn end_offset(&self) -> Offset {
        self.end.offset
    }

    /// The offset of the last mark of an erasure; −1 if there is none.
    #[must_use]
    pub fn last_erasure(&self) -> Offset {
        self.last_erasure
    }

    /// The offset below which the log's files may have records that the index does not list,
    /// because they were deleted or compacted on this or another replica.
    #[must_use]
    pub fn thinned_to(&self) -> Offset {
        self.thinned_to
    }

    fn flushed_to(&self) -> Offset {
        self.runs.last().map_or(Offset::ZERO, |run| run.coverage.to.offset)
    }

    /// The runs, oldest first.
    #[must_use]
    pub fn runs(&self) -> &[Arc<Run>] {
        &self.runs
    }

    /// Whether `log` still has the records from which the index was derived, at this placement.
    #[must_use]
    pub fn matches(&self, log: &Log, placement: Placement) -> bool {
        planted!(
            log.config().planted,
            KeyVersionsOutliveTruncation,
            return self.end.offset <= log.log_end_offset()
        );
        self.placement == placement
            && self.end.holds(log)
            && self.runs.last().is_none_or(|run| run.coverage.to.holds(log))
    }

    /// Whether the index must be flushed before it reads more.
    #[must_use]
    pub fn is_full(&self) -> bool {
        self.recent.len() >= MAX_RECENT
    }

    /// Whether the files have all that the index knows.
    #[must_use]
    pub fn is_flushed(&self) -> bool {
        self.end.offset == self.flushed_to()
    }

    /// Whether the log has a record, from `log_start` on, whose key belongs into another partition.
    #[must_use]
    pub fn has_misplaced_keys(&self, log_start: Offset) -> bool {
        self.last_misplaced >= log_start
    }

    /// Continues at the log's start, if the index has not read beyond it.
    pub fn skip_deleted(&mut self, log: &Log) {
        let start = log.log_start_offset();
        if self.end.offset > start || self.end.offset == start && self.open.is_empty() {
            return;
        }

        // The first segment can still have records that one of the skipped marks has erased.
        let last = start + -1;
        for entry in erasure_entries(Erased::ALL_KEYS, last) {
            self.commit(entry, last);
        }
        self.open.clear();
        (self.end, self.thinned_to) = (LogMark::at(log, start), self.thinned_to.max(start));
    }

    /// Adds the next whole batches of the log, which end at `end`.
    ///
    /// # Errors
    /// A batch is unreadable. The index must then be discarded.
    pub fn add(
        &mut self,
        bytes: &[u8],
        end: LogMark,
        scratch: &mut Scratch,
    ) -> Result<(), KeyError> {
        for batch in batches(bytes).map_while(Result::ok) {
            if !batch.is_control() {
                self.add_records(&batch, scratch)?;
            } else if let Some(marker) = marker_of(&batch) {
                self.end_transaction(batch.producer_id, marker.commit, batch.base_offset);
            }
        }
        self.unflushed_bytes += bytes.len() as u64;
        self.end = end;
        Ok(())
    }

    fn end_transaction(&mut self, producer: ProducerId, commits: bool, marker: Offset) {
        let Some(transaction) = self.open.remove(&producer) else { return };
        self.ended.push((marker, transaction.first_offset));
        for ((key, offset), version) in transaction.versions {
            if commits {
                self.commit(Entry { key, offset, version }, marker);
            } else if !is_list(key) {
                self.commit(Entry { key: aborted_of(key), offset, version: 0 }, marker);
            }
        }
    }

    fn add_records(
        &mut self,
        batch: &BatchView<'_>,
        scratch: &mut Scratch,
    ) -> Result<(), KeyError> {
        let unreadable = |error| KeyError::Records(batch.base_offset, error);
        let (mut space, placement) = (Vec::new(), self.placement);
        for record in batch.records(scratch, &mut space, RECORDS_LIMIT).map_err(unreadable)? {
            for_each_entry(&record.map_err(unreadable)?, placement, |entry| {
                let Entry { key, offset, version } = entry;
                if !batch.is_transactional() {
                    return self.commit(entry, offset);
                }
                let begun = || OpenTransaction { first_offset: offset, versions: BTreeMap::new() };
                let transaction = self.open.entry(batch.producer_id).or_insert_with(begun);
                transaction.versions.insert((key, offset), version);
            });
        }
        Ok(())
    }

    fn commit(&mut self, Entry { key, offset, version }: Entry, decided_at: Offset) {
        // After a restart the log is read from its oldest open transaction on, which can be inside
        // a run.
        if decided_at < self.flushed_to() {
            return;
        }
        match key {
            MISPLACED => self.last_misplaced = self.last_misplaced.max(offset),
            VERSION_MARKS => self.has_version_marks = true,
            _ if key == ERASURE_MARKS[0] => self.last_erasure = self.last_erasure.max(offset),
            _ => {}
        }
        self.recent.insert((key, offset), (version, decided_at));
    }

    /// Ends the transactions that `log` has aborted because their markers were lost. The index must
    /// be at the log's end.
    pub fn abort_lost_transactions(&mut self, log: &Log) {
        if !log.skips_missing() {
            return;
        }
        let is_open = |id| log.producers().open_transactions().any(|(_, it)| it == id);
        for id in Vec::from_iter(self.open.keys().copied().filter(|id| !is_open(*id))) {
            self.end_transaction(id, false, self.end.offset + -1);
        }
    }

    /// The committed entries that should become a run: any if `is_forced`, else only many.
    #[must_use]
    pub fn plan_flush(&self, log: &Log, high_watermark: Offset, is_forced: bool) -> Option<Flush> {
        let (from, to) = (self.flushed_to(), self.end.offset.min(high_watermark));
        let is_due = self.recent.len() >= FLUSH_ENTRIES || self.unflushed_bytes >= FLUSH_BYTES;
        if to <= from || !(is_due || is_forced) {
            return None;
        }

        // A marker beyond the run can be truncated, and then its transaction is open again.
        let ended = self.ended.iter().filter(|(marker, _)| *marker >= to).map(|(_, first)| *first);
        let open = self.open.values().map(|it| it.first_offset);
        let replay_from = open.chain(ended).fold(to, Offset::min);

        let decided = self.recent.iter().filter(|(_, (_, decided_at))| *decided_at < to);
        let entries =
            decided.map(|(&(key, offset), &(version, _))| Entry { key, offset, version }).collect();
        let (to, partition_count) = (LogMark::at(log, to), self.placement.count);
        let coverage =
            Coverage { from, to, replay_from, partition_count, thinned_to: self.thinned_to };
        Some(Flush { coverage, entries })
    }

    /// Adds the result of a flush or a merge of this index, in place of its inputs.
    pub fn install(&mut self, run: Run) {
        let (from, to) = (run.coverage.from, run.coverage.to.offset);
        if from == self.flushed_to() {
            self.recent.retain(|_, (_, decided_at)| *decided_at >= to);
            self.ended.retain(|(marker, _)| *marker >= to);
            self.unflushed_bytes = 0;
        }
        self.thinned_to = self.thinned_to.max(run.coverage.thinned_to);
        let start = self.runs.partition_point(|it| it.coverage.from < from);
        let end = self.runs.partition_point(|it| it.coverage.from < to);
        self.runs.splice(start..end, [Arc::new(run)]);
    }
}
