//! Partition support for compaction. The partition's lock is held only briefly; files are read and
//! renamed without it.

use headwater_base::Offset;
use headwater_log::compact::{
    Cleanable, Compaction, CompactionLimits, LastRecords, LogView, Replacement, Step,
};
use headwater_log::{AbortedTransaction, LogError, SyncKind};

use super::{CompactionSettings, Partition, State};

impl State {
    /// A damaged log is not compacted, because the damaged range would become indistinguishable
    /// from a normal compaction gap.
    pub(super) fn is_compactable(&self, partition: &Partition) -> bool {
        self.check_open(partition).is_ok()
            && self.log.damage().is_empty()
            && !self.log.has_missing_batches()
    }
}

impl Partition {
    /// `min.cleanable.dirty.ratio`, or `None` if the topic is not compacted.
    #[must_use]
    pub fn min_cleanable_ratio(&self) -> Option<f64> {
        let settings = self.settings.load();
        settings.topic.cleanup_compact.then_some(settings.topic.min_cleanable_dirty_ratio)
    }

    /// The current compaction settings.
    #[must_use]
    pub fn compaction_settings(&self) -> CompactionSettings {
        let mut settings = self.settings.load().compaction_settings();
        settings.rebuilds = self.state().rebuilds.completed;
        settings
    }

    /// Aborts a compaction if the partition is closed, its compaction settings have changed, or
    /// damage was found.
    pub(crate) fn check_terms(&self, terms: &CompactionSettings) -> Result<(), LogError> {
        let is_open = self.state().check_open(self).is_ok();
        if is_open && self.damage().is_empty() && self.compaction_settings() == *terms {
            Ok(())
        } else {
            Err(LogError::Replaced(self.name.to_string()))
        }
    }

    /// Whether `cleanup.policy` includes `delete`.
    #[must_use]
    pub fn is_deleted_from(&self) -> bool {
        self.settings.load().topic.cleanup_delete
    }

    /// Rolls the active segment of a log that has `max.compaction.lag.ms`, if no append has done so
    /// in time.
    fn roll_if_overdue(&self, now_ms: i64) -> Result<(), LogError> {
        if self.settings.load().topic.max_compaction_lag_ms == i64::MAX {
            return Ok(());
        }

        let _reshaping = self.reshaping();
        let mut state = self.state();
        if state.is_compactable(self) { state.log.roll_if_overdue(now_ms) } else { Ok(()) }
    }

    /// The current cleanable range, if any, after closing an overdue active segment. Runs on an I/O
    /// thread.
    ///
    /// # Errors
    /// I/O errors.
    pub fn cleanable(
        &self,
        checkpoint: Option<Offset>,
        now_ms: i64,
    ) -> Result<Option<Cleanable>, LogError> {
        self.roll_if_overdue(now_ms)?;

        let extent = {
            let state = self.state();
            if !state.is_compactable(self) {
                return Ok(None);
            }
            state.log.extent(state.high_watermark)
        };

        let found = match extent.cleanable(checkpoint, now_ms) {
            // Skip the log, because retention has deleted a segment concurrently. The cleaner's
            // next round tries again.
            Err(LogError::Replaced(_)) => Ok(None),
            found => found,
        };

        let state = self.state();
        if !state.log.is_dirty(SyncKind::Checkpoint) {
            // If the log is idle, close the files that the search for a cleanable range has opened.
            state.log.close_idle()?;
        }
        found
    }

    /// Begins a compaction. Runs on an I/O thread.
    ///
    /// # Errors
    /// I/O errors; [`LogError::Replaced`] if the partition is offline or was reconfigured.
    pub fn compaction(
        &self,
        range: Cleanable,
        terms: &CompactionSettings,
        limits: CompactionLimits,
        now_ms: i64,
    ) -> Result<Compaction, LogError> {
        let _reshaping = self.reshaping();
        self.check_terms(terms)?;

        let state = self.state();
        let mut compaction = Compaction::new(&state.log, range, limits, now_ms)?;
        if !state.is_only_replica() {
            // A replicated tombstone can expire before this log has dropped its key's values. A
            // follower that starts during this compaction could still fetch those.
            compaction.keep_tombstones_from(range.first_dirty);
        }
        if let Some(leading) = &state.leading
            && let Some(offset) = leading.tombstones_needed_from(self.now_ms().cast_signed())
        {
            compaction.keep_tombstones_from(offset);
        }
        if state.is_under_replicated {
            // They tell a replica that rebuilds its log to set its copy of the records aside.
            compaction.keep_accepted_losses();
        }
        Ok(compaction)
    }

    /// Compacts about `bytes` more of the log, and swaps in a compacted segment once it is
    /// complete. Adds the replaced segments' renamed files to `old` for delayed deletion. The
    /// partition directory cannot be renamed meanwhile, because files are written by path, and a
    /// recreated topic could reuse that path.
    ///
    /// # Errors
    /// As [`Compaction::step`], [`Replacement::run`] and [`Partition::compaction`].
    pub fn compact(
        &self,
        compaction: &mut Compaction,
        terms: &CompactionSettings,
        bytes: u64,
        old: &mut Vec<String>,
    ) -> Result<Step, LogError> {
        let _reshaping = self.reshaping();
        self.check_terms(terms)?;
        let mut moved = 0;
        loop {
            match compaction.step(self)? {
                Step::Moved(more) => moved += more,
                Step::Ready(replacement) => {
                    old.extend(self.replace(&replacement)?);
                    return Ok(Step::Moved(moved));
                }
                over @ Step::Over(_) => return Ok(over),
            }
            if moved >= bytes {
                return Ok(Step::Moved(moved));
            }
        }
    }

    /// Aborts a compaction. In a closed partition, its files are deleted with the directory or at
    /// the next startup.
    pub fn give_up(&self, compaction: &mut Compaction) {
        let _reshaping = self.reshaping();
        if self.state().check_open(self).is_ok() {
            compaction.abandon();
        }
    }

    fn replace(&self, replacement: &Replacement) -> Result<Vec<String>, LogError> {
        if self.state().check_open(self).is_err() {
            return Err(LogError::Replaced(self.name.to_string()));
        }
        replacement.run(&mut |change| change(&mut self.state().log))
    }
}

impl LogView for Partition {
    fn last_records(&self) -> LastRecords {
        self.state().log.last_records()
    }

    fn aborted_transactions(
        &self,
        from: Offset,
        upper: Offset,
    ) -> Result<Vec<AbortedTransaction>, LogError> {
        self.state().log.aborted_transactions(from, upper)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use headwater_base::error_code::ErrorCode;
    use headwater_base::{LeaderEpoch, PartitionIndex, TopicIdPartition, TopicPartition, Uuid};
    use headwater_log::{AppendContext, Log};
    use headwater_records::{BatchBuilder, BatchOptions};
    use headwater_runtime::sim::Sim;

    use super::super::sample::{directory, settings};
    use super::*;
    use crate::log_directory::LogDirectory;

    const COMPACTED: [(&str, &str); 2] =
        [("cleanup.policy", "compact"), ("internal.segment.bytes", "400")];
    const LIMITS: CompactionLimits =
        CompactionLimits { slots: 1_000, load_factor: 0.9, io_bytes: 100, hash_key: [3, 4] };

    /// Builds a synced log of many small segments whose records all have the same key, and an
    /// unfinished compaction that has replaced some of the segments.
    fn half_compacted(
        sim: &Sim,
    ) -> (Arc<LogDirectory>, Arc<Partition>, CompactionSettings, Compaction) {
        let node = sim.add_node("node", 1);
        let runtime = sim.start(node, |_| async {});
        let directory = directory(&runtime, "d");

        let settings = settings(&COMPACTED);
        let mut log =
            Log::create(Arc::clone(&directory.disk), "t-0", settings.log_config(), None, 1)
                .expect("a log");
        for _ in 0..100 {
            let mut builder = BatchBuilder::new(BatchOptions::default());
            builder.append(1, Some(b"key"), Some(b"value"), &[]);
            log.append_as_leader(&mut builder.build(), &AppendContext::client(LeaderEpoch(0), 1))
                .expect("appended");
        }

        let plan = log.dirty(SyncKind::Checkpoint).expect("a plan");
        plan.run(&*directory.disk).expect("synced");
        log.mark_durable(&plan);

        let name = TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(0) };
        let id = TopicIdPartition { topic_id: Uuid(1), partition: PartitionIndex(0) };
        let partition = Partition::new(name, id, Arc::clone(&directory), log, settings);

        let terms = partition.compaction_settings();
        let range = partition.cleanable(None, 1).expect("a look").expect("segments");
        let mut compaction = partition.compaction(range, &terms, LIMITS, 1).expect("begun");
        let mut old = Vec::new();
        while old.is_empty() {
            let step = partition.compact(&mut compaction, &terms, 1, &mut old).expect("a piece");
            assert!(matches!(step, Step::Moved(_)));
        }

        // Run two more compaction steps, so that the test's compaction is partway through the next
        // segment.
        for _ in 0..2 {
            partition.compact(&mut compaction, &terms, 1, &mut old).expect("a piece");
        }
        (directory, partition, terms, compaction)
    }

    fn bases(partition: &Partition) -> Vec<Offset> {
        partition.state().log.segment_bases().collect()
    }

    fn files(directory: &LogDirectory) -> Vec<String> {
        directory.disk.list("t-0").expect("listed").into_iter().map(|entry| entry.name).collect()
    }

    #[test]
    fn a_compaction_is_aborted_when_its_settings_change() {
        let ending: [&[(&str, &str)]; 4] = [
            &[("cleanup.policy", "delete")],
            &[("min.compaction.lag.ms", "5000")],
            &[("delete.retention.ms", "5000")],
            &[("internal.segment.bytes", "500")],
        ];

        for changed in ending {
            let sim = Sim::new(1);
            let (directory, partition, terms, mut compaction) = half_compacted(&sim);

            assert!(
                partition.configure(settings(&[&COMPACTED[..], changed].concat())),
                "{changed:?}"
            );
            let before = bases(&partition);
            for _ in 0..50 {
                let step = partition.compact(&mut compaction, &terms, 1 << 20, &mut Vec::new());
                assert!(matches!(step, Err(LogError::Replaced(_))), "{changed:?}");
            }
            assert_eq!(bases(&partition), before, "{changed:?}");

            partition.give_up(&mut compaction);
            assert!(
                !files(&directory).iter().any(
                    |name| name.ends_with(".cleaned") && name != headwater_log::names::MANIFEST
                ),
                "{changed:?}"
            );
        }

        let sim = Sim::new(1);
        let (_, partition, terms, mut compaction) = half_compacted(&sim);
        let before = partition.size_bytes().expect("a size");
        let others = [("cleanup.policy", "compact,delete"), ("retention.ms", "77"), COMPACTED[1]];
        assert!(!partition.configure(settings(&others)));
        while !matches!(
            partition.compact(&mut compaction, &terms, 1 << 20, &mut Vec::new()),
            Ok(Step::Over(_))
        ) {}
        assert!(partition.size_bytes().expect("a size") < before, "it was not over");
    }

    /// Compaction must not touch files after its partition is closed, because a new topic may have
    /// reused the directory name.
    #[test]
    fn a_compaction_touches_nothing_of_a_partition_that_is_closed() {
        let sim = Sim::new(1);
        let (directory, partition, terms, mut compaction) = half_compacted(&sim);
        let _ = partition.close(ErrorCode::UnknownTopicOrPartition);
        directory.disk.rename("t-0", "t-0.gone-delete").expect("renamed");
        directory.disk.create_dir("t-0").expect("a new topic of the name");
        let cleaned = "t-0/00000000000000000000.log.cleaned";
        directory
            .disk
            .open(cleaned, headwater_log::OpenMode::CreateNew)
            .expect("its own compaction");
        let step = partition.compact(&mut compaction, &terms, 1 << 20, &mut Vec::new());
        assert!(matches!(step, Err(LogError::Replaced(_))));
        partition.give_up(&mut compaction);
        assert_eq!(files(&directory), ["00000000000000000000.log.cleaned"]);
    }
}
