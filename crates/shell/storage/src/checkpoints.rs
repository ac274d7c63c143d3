//! The checkpoint files of a log directory, kept consistent with its partitions.
//!
//! An entry must not outlive its partition, or a new topic of the same name would get a log start
//! offset above its own records. A partition's entries are therefore removed before its name can be
//! reused ([`Checkpoints::forget`]), and closed partitions are never checkpointed. An entry must
//! not be removed early either, or deleted records would reappear. So no other operation removes
//! entries: a caller's list may lack new partitions and those that a failure has closed. One lock
//! is held for each whole write.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};

use headwater_base::{Offset, TopicPartition};
use headwater_log::LogError;
use headwater_log::checkpoint::OffsetsByPartition;
use headwater_log::dir::Checkpoint;
use headwater_log::disk::Disk;
use headwater_runtime::sync::lock;

use crate::exact_starts;
use crate::run::Run;

/// A log's offsets for the checkpoint files, at a clean shutdown or a periodic checkpoint.
#[derive(Clone, Copy, Debug)]
pub struct Stopped {
    /// All data below this offset is durable.
    pub recovery_point: Offset,
    /// First offset that was not deleted.
    pub log_start_offset: Offset,
    /// All records below this offset were committed.
    pub high_watermark: Offset,
}

/// A log whose offsets are written to the checkpoint files.
pub trait CheckpointedLog: Send + Sync {
    /// The log's topic and partition.
    fn name(&self) -> &TopicPartition;
    /// The log's current offsets; `None` if the partition is offline.
    fn standing(&self) -> Option<Stopped>;
    /// Whether this log is still in the log directory that `checkpoints` belongs to. If the log has
    /// moved since the caller listed it, a checkpoint entry in the old directory would never be
    /// removed.
    fn is_in(&self, checkpoints: &Checkpoints) -> bool;
}

/// The current contents of the checkpoint files.
#[derive(Debug, Default)]
struct Written {
    recovery_points: OffsetsByPartition,
    log_starts: OffsetsByPartition,
    high_watermarks: OffsetsByPartition,
    /// The offsets at which compaction resumes.
    cleaner_offsets: OffsetsByPartition,
}

#[derive(Default)]
pub struct Checkpoints {
    written: Mutex<Written>,
    /// Partitions whose log start offset is waiting to be checkpointed.
    moved: Mutex<Vec<Arc<dyn CheckpointedLog>>>,
}

impl Checkpoints {
    fn written(&self) -> MutexGuard<'_, Written> {
        lock(&self.written)
    }

    /// Sets the checkpoint contents that were read when the directory was opened.
    pub fn found(
        &self,
        recovery_points: &OffsetsByPartition,
        log_starts: &OffsetsByPartition,
        high_watermarks: &OffsetsByPartition,
        cleaner_offsets: OffsetsByPartition,
    ) {
        let mut written = self.written();
        written.cleaner_offsets = cleaner_offsets;
        written.recovery_points.clone_from(recovery_points);
        written.log_starts.clone_from(log_starts);
        written.high_watermarks.clone_from(high_watermarks);
    }

    /// Checkpoints the current offsets of these partitions.
    ///
    /// # Errors
    /// I/O errors.
    pub fn write<L: CheckpointedLog>(
        &self,
        disk: &dyn Disk,
        partitions: &[Arc<L>],
    ) -> Result<(), LogError> {
        let mut written = self.written();
        let here = partitions.iter().filter(|it| it.is_in(self));
        let standing = here.filter_map(|it| Some((it.name().clone(), it.standing()?)));
        let says_something = |(name, stood): &(TopicPartition, Stopped)| {
            let at_zero = stood.recovery_point.0 == 0 && stood.log_start_offset.0 == 0;
            !at_zero
                || written.recovery_points.contains_key(name)
                || written.log_starts.contains_key(name)
        };
        let logs = standing.filter(says_something).collect();
        written.update(disk, &logs)
    }

    /// Checkpoints the high watermarks of these partitions.
    ///
    /// # Errors
    /// I/O errors.
    pub fn write_high_watermarks<L: CheckpointedLog>(
        &self,
        disk: &dyn Disk,
        partitions: &[Arc<L>],
    ) -> Result<(), LogError> {
        let mut written = self.written();
        let mut wanted = written.high_watermarks.clone();
        let here = partitions.iter().filter(|it| it.is_in(self));
        wanted
            .extend(here.filter_map(|it| Some((it.name().clone(), it.standing()?.high_watermark))));
        put(Checkpoint::HighWatermark, disk, &mut written.high_watermarks, wanted)
    }

    /// Adds new partitions to the high watermark checkpoint, once their directories are durable.
    /// Startup can then distinguish a lost directory from one that was never created.
    ///
    /// # Errors
    /// I/O errors.
    pub fn list<L: CheckpointedLog>(
        &self,
        disk: &dyn Disk,
        partitions: &[Arc<L>],
    ) -> Result<(), LogError> {
        let mut written = self.written();
        let unlisted = partitions
            .iter()
            .filter(|it| it.is_in(self) && !written.high_watermarks.contains_key(it.name()));
        // Skip partitions whose directory does not exist, which can happen on a full disk.
        let has_folder = |it: &&Arc<L>| {
            it.standing().is_some() && disk.exists(&it.name().to_string()).unwrap_or(false)
        };
        let mut wanted: OffsetsByPartition =
            unlisted.filter(has_folder).map(|it| (it.name().clone(), Offset::ZERO)).collect();
        if wanted.is_empty() && written.has_list(disk) {
            return Ok(());
        }
        disk.sync_dir("").map_err(|source| LogError::Io { path: String::new(), source })?;
        wanted.extend(written.high_watermarks.clone());
        Checkpoint::HighWatermark.write(disk, &wanted)?;
        written.high_watermarks = wanted;
        Ok(())
    }

    /// Whether the checkpoints prove that a partition never had a directory here: the high
    /// watermark checkpoint exists (see [`Self::list`]), and no checkpoint file has the partition.
    #[must_use]
    pub fn rules_out(&self, disk: &dyn Disk, partition: &TopicPartition) -> bool {
        let mut written = self.written();
        written.has_list(disk)
            && written.files().iter().all(|(_, offsets)| !offsets.contains_key(partition))
    }

    /// Checkpoints the final offsets of these closed logs.
    ///
    /// # Errors
    /// I/O errors.
    pub fn write_stopped(
        &self,
        disk: &dyn Disk,
        logs: &BTreeMap<TopicPartition, Stopped>,
    ) -> Result<(), LogError> {
        self.written().update(disk, logs)
    }

    /// Checkpoints the log start offsets of these partitions, so that they survive a kill.
    /// Concurrent callers share one write.
    ///
    /// # Errors
    /// I/O errors.
    pub fn write_starts<L: CheckpointedLog + 'static>(
        &self,
        disk: &dyn Disk,
        partitions: impl IntoIterator<Item = Arc<L>>,
    ) -> Result<(), LogError> {
        let moved = || lock(&self.moved);
        moved().extend(partitions.into_iter().map(|log| log as Arc<dyn CheckpointedLog>));
        let mut written = self.written();
        let waiting = std::mem::take(&mut *moved());
        let mut log_starts = written.log_starts.clone();
        for partition in waiting.iter().filter(|it| it.is_in(self)) {
            if let Some(stood) = partition.standing() {
                log_starts.insert(partition.name().clone(), stood.log_start_offset);
            }
        }
        let result = put(Checkpoint::LogStartOffset, disk, &mut written.log_starts, log_starts);
        if result.is_err() {
            // The checkpoint write failed. Requeue its partitions, so that callers waiting for the
            // lock do not assume it succeeded.
            moved().extend(waiting);
        }
        result
    }

    /// Checkpoints the log start offsets of all `partitions` of the directory, and marks that
    /// checkpoint as [exact](crate::exact_starts) for the broker's start `run`.
    pub(crate) fn write_exact_starts<L: CheckpointedLog>(
        &self,
        disk: &dyn Disk,
        partitions: &[Arc<L>],
        run: Run,
    ) -> Result<(), LogError> {
        let mut written = self.written();
        let here = partitions.iter().filter(|it| it.is_in(self));
        let starts =
            here.filter_map(|it| Some((it.name().clone(), it.standing()?.log_start_offset)));
        let mut wanted = written.log_starts.clone();
        wanted.extend(starts.filter(|(_, start)| *start > Offset::ZERO));
        put(Checkpoint::LogStartOffset, disk, &mut written.log_starts, wanted)?;
        exact_starts::mark(disk, run)
    }

    /// A partition's checkpointed recovery point, which a startup after a kill would use.
    #[must_use]
    pub fn recovery_point(&self, partition: &TopicPartition) -> Offset {
        self.written().recovery_points.get(partition).copied().unwrap_or(Offset::ZERO)
    }

    /// The offset at which a partition's compaction resumes, if it was ever compacted.
    #[must_use]
    pub fn cleaner_offset(&self, partition: &TopicPartition) -> Option<Offset> {
        self.written().cleaner_offsets.get(partition).copied()
    }

    /// Checkpoints a partition's first dirty offset, or removes the entry for `None`. Writes no
    /// offset for an offline partition.
    ///
    /// # Errors
    /// I/O errors.
    pub fn write_cleaner_offset(
        &self,
        disk: &dyn Disk,
        partition: &dyn CheckpointedLog,
        offset: Option<Offset>,
    ) -> Result<(), LogError> {
        let mut written = self.written();
        if offset.is_some() && partition.standing().is_none() {
            return Ok(());
        }
        let mut wanted = written.cleaner_offsets.clone();
        match offset {
            Some(offset) => wanted.insert(partition.name().clone(), offset),
            None => wanted.remove(partition.name()),
        };
        put(Checkpoint::CleanerOffset, disk, &mut written.cleaner_offsets, wanted)
    }

    /// Checkpoints the log start offset of a future replica that is about to become the partition's
    /// log in this directory.
    ///
    /// # Errors
    /// I/O errors.
    pub fn put_start(
        &self,
        disk: &dyn Disk,
        name: &TopicPartition,
        start: Offset,
    ) -> Result<(), LogError> {
        let mut written = self.written();
        let mut log_starts = written.log_starts.clone();
        if start > Offset::ZERO {
            log_starts.insert(name.clone(), start);
        }
        put(Checkpoint::LogStartOffset, disk, &mut written.log_starts, log_starts)
    }

    /// Removes the checkpoint entries of permanently closed partitions.
    ///
    /// # Errors
    /// I/O errors.
    pub fn forget(&self, disk: &dyn Disk, gone: &BTreeSet<TopicPartition>) -> Result<(), LogError> {
        let is_known = self
            .written()
            .files()
            .iter()
            .any(|(_, offsets)| gone.iter().any(|it| offsets.contains_key(it)));
        if is_known { self.keep(disk, |name| !gone.contains(name)) } else { Ok(()) }
    }

    /// Removes the checkpoint entries of unknown partitions. Such entries can remain if the broker
    /// is killed while it deletes a partition.
    ///
    /// # Errors
    /// I/O errors.
    pub fn forget_others(
        &self,
        disk: &dyn Disk,
        known: impl Fn(&TopicPartition) -> bool,
    ) -> Result<(), LogError> {
        self.keep(disk, known)
    }

    fn keep(
        &self,
        disk: &dyn Disk,
        which: impl Fn(&TopicPartition) -> bool,
    ) -> Result<(), LogError> {
        let mut written = self.written();
        for (file, offsets) in written.files() {
            if offsets.keys().all(&which) {
                continue;
            }
            let mut left = offsets.clone();
            left.retain(|name, _| which(name));
            put(file, disk, offsets, left)?;
        }
        Ok(())
    }
}

impl Written {
    /// Whether the file of high watermarks exists and can be read.
    fn has_list(&self, disk: &dyn Disk) -> bool {
        let file = Checkpoint::HighWatermark;
        !self.high_watermarks.is_empty()
            || (disk.exists(file.file_name()).unwrap_or(false)
                && matches!(file.read(disk), Ok((_, None))))
    }

    fn files(&mut self) -> [(Checkpoint, &mut OffsetsByPartition); 4] {
        let Written { recovery_points, log_starts, high_watermarks, cleaner_offsets } = self;
        [
            (Checkpoint::RecoveryPoint, recovery_points),
            (Checkpoint::LogStartOffset, log_starts),
            (Checkpoint::HighWatermark, high_watermarks),
            (Checkpoint::CleanerOffset, cleaner_offsets),
        ]
    }

    fn update(
        &mut self,
        disk: &dyn Disk,
        logs: &BTreeMap<TopicPartition, Stopped>,
    ) -> Result<(), LogError> {
        let with = |written: &OffsetsByPartition, offset: fn(&Stopped) -> Offset| {
            let mut wanted = written.clone();
            wanted.extend(logs.iter().map(|(name, stood)| (name.clone(), offset(stood))));
            wanted
        };
        let recovery_points = with(&self.recovery_points, |stood| stood.recovery_point);
        let log_starts = with(&self.log_starts, |stood| stood.log_start_offset);
        let high_watermarks = with(&self.high_watermarks, |stood| stood.high_watermark);
        put(Checkpoint::RecoveryPoint, disk, &mut self.recovery_points, recovery_points)?;
        put(Checkpoint::LogStartOffset, disk, &mut self.log_starts, log_starts)?;
        put(Checkpoint::HighWatermark, disk, &mut self.high_watermarks, high_watermarks)
    }
}

/// Writes a checkpoint file, unless its contents are unchanged.
fn put(
    file: Checkpoint,
    disk: &dyn Disk,
    written: &mut OffsetsByPartition,
    wanted: OffsetsByPartition,
) -> Result<(), LogError> {
    if *written != wanted {
        if let Err(error) = file.write(disk, &wanted) {
            // The caller may delete segments without their checkpoint.
            return exact_starts::unmark(disk).and(Err(error));
        }
        *written = wanted;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use headwater_base::PartitionIndex;
    use headwater_log::MemDisk;

    use super::*;

    #[test]
    fn the_log_starts_are_not_exact_after_a_checkpoint_that_had_no_space() {
        const NONE: &[Arc<crate::partition::Partition>] = &[];
        let (disk, checkpoints, run) = (MemDisk::new(), Checkpoints::default(), Run::default());
        checkpoints.write_exact_starts(&disk, NONE, run).expect("written");
        assert!(exact_starts::are_marked(&disk, run));

        disk.set_capacity(disk.used());
        let name = TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(0) };
        let error = checkpoints.put_start(&disk, &name, Offset(5)).expect_err("no space");
        disk.power_loss(1);
        assert!(error.is_no_space() && !exact_starts::are_marked(&disk, run));
    }

    #[test]
    fn a_checkpoint_entry_stays_until_it_is_explicitly_removed() {
        let disk = MemDisk::new();
        const NONE: &[Arc<crate::partition::Partition>] = &[];
        let name = |partition| TopicPartition {
            topic: "t".to_owned(),
            partition: PartitionIndex(partition),
        };
        let stood = |start| Stopped {
            recovery_point: Offset(9),
            log_start_offset: Offset(start),
            high_watermark: Offset(9),
        };
        let written = || Checkpoint::LogStartOffset.read(&disk).expect("a file").0;
        let checkpoints = Checkpoints::default();
        checkpoints.put_start(&disk, &name(0), Offset(5)).expect("written");
        // Partition 0's entry must survive a checkpoint that omits it, as when the caller listed
        // the partitions before it was moved into this log directory.
        checkpoints.write_stopped(&disk, &BTreeMap::from([(name(1), stood(2))])).expect("written");
        assert_eq!(written(), BTreeMap::from([(name(0), Offset(5)), (name(1), Offset(2))]));
        checkpoints.write_stopped(&disk, &BTreeMap::from([(name(0), stood(7))])).expect("written");
        // Existing entries must survive a checkpoint in which no partition reports offsets, as when
        // the log directory fails.
        checkpoints.write(&disk, NONE).expect("written");
        assert_eq!(written(), BTreeMap::from([(name(0), Offset(7)), (name(1), Offset(2))]));
        checkpoints.forget(&disk, &BTreeSet::from([name(0)])).expect("written");
        checkpoints.write(&disk, NONE).expect("written");
        assert_eq!(written(), BTreeMap::from([(name(1), Offset(2))]));
    }
}
