//! The index of one partition: its runs, and in memory what the log has after them.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_base::key_versions::KeyStart;
use headwater_base::{LeaderEpoch, Offset, ProducerId, planted};
use headwater_records::{BatchView, Scratch, batches};

use super::run::{Coverage, Run, RunWriter, bytes_for, is_run_name};
use super::{Entry, KeyError, KeyHash, LogMark, Placement, RECORDS_LIMIT, version_of};
use crate::disk::Disk;
use crate::log::marker_of;
use crate::{Log, LogError};

/// A flush is due at this many entries in memory, which take about a megabyte.
const FLUSH_ENTRIES: usize = 16_384;
/// A flush is due when a restart would read this many bytes of the log again.
const FLUSH_BYTES: u64 = 4 << 20;
/// The number of entries in memory at which the index is full.
const MAX_RECENT: usize = 32 * FLUSH_ENTRIES;

/// A key's last record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeyVersion {
    /// The record's version; 0 if it has none.
    pub version: u64,
    /// The record's offset.
    pub offset: Offset,
    /// The offset of the record, or of its commit marker. Until the high watermark has passed it, a
    /// failover can undo the version.
    pub decided_at: Offset,
}

impl KeyVersion {
    /// The version of a key without records.
    pub const NONE: Self = Self { version: 0, offset: Offset::NONE, decided_at: Offset::NONE };
}

/// The offsets below which a log no longer has all records that its index lists.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Visible {
    /// The log start offset.
    pub log_start: Offset,
    /// Compaction has left only each key's last record below this offset.
    pub compacted_to: Offset,
}

/// The records of a transaction without a marker.
pub(super) struct OpenTransaction {
    first_offset: Offset,
    pub(super) versions: BTreeMap<(KeyHash, Offset), u64>,
}

/// Finds the committed records of a key.
pub struct KeyIndex {
    pub(super) placement: Placement,
    /// Consecutive runs from offset 0 on.
    runs: Vec<Arc<Run>>,
    /// The version and the offset of the decision, for each record that no run has.
    recent: BTreeMap<(KeyHash, Offset), (u64, Offset)>,
    pub(super) open: BTreeMap<ProducerId, OpenTransaction>,
    /// The marker's and the first offset of each transaction that has ended after the last run.
    ended: Vec<(Offset, Offset)>,
    end: LogMark,
    /// The bytes of the log that were added since the last flush.
    unflushed_bytes: u64,
    /// The offset of the last record whose key belongs into another partition.
    last_misplaced: Offset,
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
            let Coverage { from, to, replay_from, partition_count } = run.coverage;
            if from == index.flushed_to()
                && partition_count == placement.count
                && mark_at(to.offset) == Some(to)
                && let Some(end) = mark_at(replay_from)
            {
                index.runs.push(Arc::new(run));
                index.end = end;
            }
        }
        index.last_misplaced = index.last(KeyHash::MISPLACED, &|_| true)?.offset;
        Ok(index)
    }

    /// The offset from which the index has yet to read its log.
    #[must_use]
    pub fn end_offset(&self) -> Offset {
        self.end.offset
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
            } else if let Some(marker) = marker_of(&batch)
                && let Some(transaction) = self.open.remove(&batch.producer_id)
            {
                self.ended.push((batch.base_offset, transaction.first_offset));
                let committed = transaction.versions.into_iter().filter(|_| marker.commit);
                for ((key, offset), version) in committed {
                    self.commit(Entry { key, offset, version }, batch.base_offset);
                }
            }
        }
        self.unflushed_bytes += bytes.len() as u64;
        self.end = end;
        Ok(())
    }

    fn add_records(
        &mut self,
        batch: &BatchView<'_>,
        scratch: &mut Scratch,
    ) -> Result<(), KeyError> {
        let unreadable = |error| KeyError::Records(batch.base_offset, error);
        let mut space = Vec::new();
        for record in batch.records(scratch, &mut space, RECORDS_LIMIT).map_err(unreadable)? {
            let record = record.map_err(unreadable)?;
            let key = match record.key {
                None => continue,
                Some(key) if self.placement.other_partition(key).is_some() => KeyHash::MISPLACED,
                Some(key) => KeyHash::of(key),
            };
            let (offset, version) = (record.offset, version_of(&record));
            if batch.is_transactional() {
                let begun = || OpenTransaction { first_offset: offset, versions: BTreeMap::new() };
                let transaction = self.open.entry(batch.producer_id).or_insert_with(begun);
                transaction.versions.insert((key, offset), version);
            } else {
                self.commit(Entry { key, offset, version }, offset);
            }
        }
        Ok(())
    }

    fn commit(&mut self, Entry { key, offset, version }: Entry, decided_at: Offset) {
        // After a restart the log is read from its oldest open transaction on, which can be inside
        // a run.
        if decided_at < self.flushed_to() {
            return;
        }
        if key == KeyHash::MISPLACED {
            self.last_misplaced = self.last_misplaced.max(offset);
        }
        self.recent.insert((key, offset), (version, decided_at));
    }

    /// Forgets the transactions that `log` has aborted because their markers were lost. The index
    /// must be at the log's end.
    pub fn abort_lost_transactions(&mut self, log: &Log) {
        if log.skips_missing() {
            self.open.retain(|id, _| log.producers().open_transactions().any(|(_, it)| it == *id));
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
        Some(Flush { coverage: Coverage { from, to, replay_from, partition_count }, entries })
    }

    /// Adds the result of a flush or a merge of this index, in place of its inputs.
    pub fn install(&mut self, run: Run) {
        let (from, to) = (run.coverage.from, run.coverage.to.offset);
        if from == self.flushed_to() {
            self.recent.retain(|_, (_, decided_at)| *decided_at >= to);
            self.ended.retain(|(marker, _)| *marker >= to);
            self.unflushed_bytes = 0;
        }
        let start = self.runs.partition_point(|it| it.coverage.from < from);
        let end = self.runs.partition_point(|it| it.coverage.from < to);
        self.runs.splice(start..end, [Arc::new(run)]);
    }

    /// The key's last committed record that is `wanted`.
    fn last(&self, key: KeyHash, wanted: &dyn Fn(&Entry) -> bool) -> Result<KeyVersion, KeyError> {
        let recent = self.recent.range(all_of(key)).rev();
        let mut last = recent
            .map(|(&(_, offset), &(version, decided_at))| KeyVersion {
                version,
                offset,
                decided_at,
            })
            .find(|&KeyVersion { version, offset, .. }| wanted(&Entry { key, offset, version }))
            .unwrap_or(KeyVersion::NONE);

        // Before versions were enabled, a transaction could commit after a later record of its key.
        // So an older run may have a higher offset.
        for run in self.runs.iter().rev() {
            if run.coverage.to.offset <= last.offset {
                break;
            }
            if let Some(Entry { offset, version, .. }) = run.last(key, wanted)?
                && offset > last.offset
            {
                last = KeyVersion { version, offset, decided_at: offset };
            }
        }
        Ok(last)
    }

    /// The key's last committed record from `log_start` on.
    ///
    /// # Errors
    /// I/O errors, and damage of a run.
    pub fn version(&self, key: &[u8], log_start: Offset) -> Result<KeyVersion, KeyError> {
        let last = self.last(KeyHash::of(key), &|_| true)?;
        Ok(if last.offset < log_start { KeyVersion::NONE } else { last })
    }

    /// The offsets of the key's first `limit` committed records from `start` on.
    ///
    /// # Errors
    /// I/O errors, and damage of a run.
    pub fn offsets(
        &self,
        key: &[u8],
        start: KeyStart,
        Visible { log_start, compacted_to }: Visible,
        limit: usize,
    ) -> Result<Vec<Offset>, KeyError> {
        let key = KeyHash::of(key);
        let from = match start {
            KeyStart::Offset(offset) => Offset(offset),
            KeyStart::Last => self.last(key, &|_| true)?.offset,
            KeyStart::Version(0) if compacted_to <= log_start => log_start,
            KeyStart::Version(version) => {
                let last =
                    self.last(key, &|it| it.version < version || it.offset < compacted_to)?;
                last.offset + i64::from(last.version < version)
            }
        };
        let from = from.max(log_start);

        let recent = self.recent.range((key, from)..=(key, Offset(i64::MAX)));
        let mut offsets: Vec<Offset> = recent.map(|((_, offset), _)| *offset).take(limit).collect();
        for run in &self.runs {
            offsets.extend(run.offsets(key, from, limit)?);
        }
        offsets.sort_unstable();
        offsets.truncate(limit);
        Ok(offsets)
    }
}
