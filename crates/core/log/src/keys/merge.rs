//! Merges consecutive runs into one, in steps, so that a lookup reads few files.

use std::sync::Arc;

use super::run::{Coverage, Run, RunWriter, bytes_for};
use super::{ERASURE_MARKS, Entry, KeyError, Visible};
use crate::disk::Disk;
use crate::error::LogError;

/// A run is merged with the later ones unless it has more than this many times their entries. The
/// number of runs is then logarithmic.
const GROWTH: u64 = 2;

/// The unread part of a run.
struct Input {
    run: Arc<Run>,
    next_leaf: u64,
    leaf: std::vec::IntoIter<Entry>,
}

impl Input {
    fn peek(&mut self) -> Result<Option<Entry>, KeyError> {
        if self.leaf.as_slice().is_empty() && self.next_leaf < self.run.leaf_count() {
            self.leaf = self.run.block(0, self.next_leaf)?.into_iter();
            self.next_leaf += 1;
        }
        Ok(self.leaf.as_slice().first().copied())
    }
}

/// A merge in progress. It needs no lock, because runs do not change.
pub struct Merge {
    inputs: Vec<Input>,
    writer: RunWriter,
    /// Determines the entries whose records the log no longer has.
    visible: Visible,
    /// The entry that was read last. The next one decides whether it is kept.
    held: Option<Entry>,
}

impl Merge {
    /// The newest of these consecutive runs that should become one, with its size in bytes. They
    /// include each run whose file `is_lost`, so that it is written again.
    pub fn choose(runs: &[Arc<Run>], is_lost: impl Fn(&Run) -> bool) -> Option<(&[Arc<Run>], u64)> {
        let first_lost = runs.iter().position(|run| is_lost(run));
        let mut first = first_lost.or(runs.len().checked_sub(1))?;
        let mut entries: u64 = runs[first..].iter().map(|run| run.entries).sum();
        while first > 0 && runs[first - 1].entries <= GROWTH * entries {
            first -= 1;
            entries += runs[first].entries;
        }
        let chosen = &runs[first..];
        (first_lost.is_some() || chosen.len() > 1).then(|| (chosen, bytes_for(entries)))
    }

    /// Creates the file in `dir` for a merge of what [`Merge::choose`] has returned.
    ///
    /// # Errors
    /// I/O errors.
    pub fn start(
        disk: &dyn Disk,
        dir: &str,
        runs: &[Arc<Run>],
        visible: Visible,
    ) -> Result<Self, LogError> {
        let thinned_to = visible.log_start.max(visible.compacted_to);
        let thinned_to = runs.iter().fold(thinned_to, |to, run| to.max(run.coverage.thinned_to));
        let coverage =
            Coverage { from: runs[0].coverage.from, thinned_to, ..runs[runs.len() - 1].coverage };
        let input =
            |run: &Arc<Run>| Input { run: Arc::clone(run), next_leaf: 0, leaf: Default::default() };
        let writer = RunWriter::create(disk, dir, coverage)?;
        Ok(Self { inputs: runs.iter().map(input).collect(), writer, visible, held: None })
    }

    /// The name of the file that is being written.
    #[must_use]
    pub fn file_name(&self) -> String {
        self.writer.coverage.file_name()
    }

    /// Whether `run` comes after all runs of this merge.
    #[must_use]
    pub fn precedes(&self, run: &Run) -> bool {
        self.writer.coverage.to.offset <= run.coverage.from
    }

    /// Merges up to `entries` entries, and returns whether none are left.
    ///
    /// # Errors
    /// I/O errors, and damage of a run.
    pub fn step(&mut self, entries: usize) -> Result<bool, KeyError> {
        for _ in 0..entries {
            let next = self.next()?;
            if let Some(held) = std::mem::replace(&mut self.held, next)
                && self.keeps(held, next)
            {
                self.writer.push(held)?;
            }
            if next.is_none() {
                return Ok(true);
            }
        }
        // One sync of a large file would delay the syncs that producers wait for.
        self.writer.sync()?;
        Ok(false)
    }

    /// A replica needs the marks of erasures until it has carried them out, even deleted ones.
    fn keeps(&self, entry: Entry, next: Option<Entry>) -> bool {
        let Visible { log_start, compacted_to } = self.visible;
        // Compaction retains marks, so only a higher version of the same kind replaces one.
        let is_compacted = next.is_some_and(|it| {
            (it.key, it.is_erasure()) == (entry.key, entry.is_erasure())
                && it.version >= entry.version
                && it.offset < compacted_to
        });
        ERASURE_MARKS.contains(&entry.key) || entry.offset >= log_start && !is_compacted
    }

    fn next(&mut self) -> Result<Option<Entry>, KeyError> {
        let mut least: Option<(Entry, &mut Input)> = None;
        for input in &mut self.inputs {
            if let Some(entry) = input.peek()?
                && least.as_ref().is_none_or(|(other, _)| entry < *other)
            {
                least = Some((entry, input));
            }
        }
        Ok(least.and_then(|(_, input)| input.leaf.next()))
    }

    /// Completes the file, after [`Merge::step`] has returned true.
    ///
    /// # Errors
    /// I/O errors.
    pub fn finish(self) -> Result<Run, LogError> {
        self.writer.finish()
    }
}
