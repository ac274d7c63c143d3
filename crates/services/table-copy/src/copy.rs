//! The writer of a copy.

use std::fs;
use std::io::ErrorKind;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use crate::Result;
use crate::cursor::Cursors;
use crate::derived::Part;
use crate::gaps::Progress;
use crate::manifest::{self, FORMAT, Manifest};
use crate::run::{Changes, Run, RunWriter};
use crate::snapshot::Version;
use crate::space::{DataFile, Home, Space};

/// The size of one copy's runs in memory at which they are written to disk.
const MAX_MEMORY_BYTES: u64 = 8 << 20;
/// During a build, this many runs of one size become one.
const BUILD_FAN_IN: u64 = 12;
/// How often all runs are merged, which removes replaced and deleted rows from the disk.
const PURGE_INTERVAL_MS: i64 = 3_600_000;

pub struct TableCopy {
    home: Arc<Home>,
    on_disk: Vec<Arc<Part>>,
    in_memory: Vec<Arc<Part>>,
    progress: Progress,
    /// The state at the last flush.
    manifest: Manifest,
    /// The end of the earliest state that readers may ask for.
    keep_from: i64,
    /// Whether the only run on disk is known to have no version that a merge would remove.
    is_purged: bool,
    /// Whether the copy has no readers yet, and so needs few merges.
    is_building: bool,
    /// During a build, the last run on disk. It grows while the keys arrive in their order, and has
    /// the records up to this progress.
    growing: Option<(RunWriter, Progress)>,
}

/// The first of some runs from which on they should become one. A run is merged once the later
/// ones have three times its size, and the oldest once they have its size, which bounds the share
/// of replaced versions. A build waits for more runs.
fn first_to_merge(parts: &[Arc<Part>], is_building: bool) -> Option<usize> {
    let mut later: u64 = parts.iter().map(|part| part.run.byte_size()).sum();
    parts.iter().enumerate().position(|(index, part)| {
        let factor = if index == 0 { 1 } else { 3 };
        let has_many = !is_building || (parts.len() - index) as u64 >= BUILD_FAN_IN;
        later -= part.run.byte_size();
        has_many
            && later >= part.run.byte_size() * if is_building { BUILD_FAN_IN / 2 } else { factor }
    })
}

impl TableCopy {
    /// Opens the copy in `directory` if it is intact, has this `identity`, and was current at
    /// `min_current_ms` or later. Otherwise it begins empty at the offset `start`.
    pub fn open(
        directory: &Path,
        space: &Arc<Space>,
        (identity, start): (&str, i64),
        (min_current_ms, now_ms): (i64, i64),
    ) -> Result<TableCopy> {
        let new_home = || {
            let (is_damaged, is_closed) = Default::default();
            let (directory, space) = (directory.into(), Arc::clone(space));
            Arc::new(Home { directory, space, is_damaged, is_closed })
        };

        let stored = Manifest::read(directory)
            .filter(|it| it.identity == identity && it.current_at_ms >= min_current_ms);
        let opened = stored.and_then(|manifest| {
            let home = new_home();
            let runs = manifest.runs.iter().map(|(name, it)| Run::open(&home, name, *it));
            let parts = runs.map(|run| run.map(Part::new)).collect::<Result<_>>().ok()?;
            Some((home, manifest, parts))
        });
        let (home, manifest, on_disk) = opened.unwrap_or_else(|| {
            let manifest = Manifest {
                format: FORMAT,
                identity: identity.to_owned(),
                runs: Vec::new(),
                progress: Progress::starting_at(start),
                current_at_ms: now_ms,
                purged_at_ms: now_ms,
            };
            (new_home(), manifest, Vec::new())
        });

        fs::DirBuilder::new().recursive(true).mode(0o700).create(directory)?;
        manifest.write(directory)?;
        for file in fs::read_dir(directory)? {
            let name = file?.file_name();
            if name != manifest::NAME && manifest.runs.iter().all(|(run, _)| name != **run) {
                fs::remove_file(directory.join(name))?;
            }
        }

        let (progress, in_memory) = (manifest.progress.clone(), Vec::new());
        let (keep_from, is_purged, is_building, growing) = Default::default();
        Ok(TableCopy {
            home,
            on_disk,
            in_memory,
            progress,
            manifest,
            keep_from,
            is_purged,
            is_building,
            growing,
        })
    }

    /// Makes appends cheaper. No version may be taken before [`TableCopy::end_build`].
    pub fn begin_build(&mut self) {
        self.is_building = true;
    }

    pub fn end_build(&mut self) -> Result<()> {
        self.flush()?;
        self.is_building = false;
        Ok(())
    }

    /// Deletes the copy in `directory`. Its readers keep their snapshots.
    pub fn delete(directory: &Path) -> Result<()> {
        match fs::remove_dir_all(directory) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(error.into()),
            _ => Ok(()),
        }
    }

    pub fn version(&self) -> Version {
        assert!(!self.is_building, "a build has no versions");
        let parts = self.on_disk.iter().chain(&self.in_memory).cloned().collect();
        Version { parts, progress: Arc::new(self.progress.clone()), home: Arc::clone(&self.home) }
    }

    /// Passes the key and the record of each row of the latest state to `visit`.
    pub fn for_each_row(&mut self, mut visit: impl FnMut(&[u8], &[u8])) -> Result<()> {
        self.end_growing_run()?;
        let runs = self.on_disk.iter().chain(&self.in_memory).map(|part| &part.run);
        let (mut versions, mut last_key) = (Cursors::seek(runs, &[], false)?, None::<Vec<u8>>);
        while let Some(cursor) = versions.current() {
            let (entry, record) = cursor.with_record()?;
            if !entry.is_deletion && last_key.as_deref() != Some(entry.key) {
                visit(entry.key, record);
            }
            entry.key.clone_into(last_key.get_or_insert_default());
            versions.step()?;
        }
        Ok(())
    }

    /// The next offset to read.
    pub fn position(&self) -> i64 {
        self.progress.position
    }

    /// Whether a reader or a merge has failed to read a file.
    pub fn is_damaged(&self) -> bool {
        self.home.is_damaged.load(Ordering::Relaxed)
    }

    pub fn current_at_ms(&self) -> i64 {
        self.manifest.current_at_ms
    }

    /// Notes that the copy has all records that the topic had at this time.
    pub fn note_current(&mut self, now_ms: i64) {
        self.manifest.current_at_ms = now_ms;
    }

    /// Allows merges to remove the versions that only states before this offset have.
    pub fn keep_from(&mut self, end: i64) {
        self.keep_from = end;
    }

    pub fn retain_indexes(&self, is_wanted: impl Fn(u64) -> bool) {
        self.on_disk.iter().chain(&self.in_memory).for_each(|it| it.retain_indexes(&is_wanted));
    }

    /// Adds the records of a fetch that has ended at `position`, and has reported `stable_end` as
    /// the last stable offset.
    pub fn append(&mut self, changes: Changes, position: i64, stable_end: i64) -> Result<()> {
        self.progress.advance(&changes, position, stable_end);
        if changes.is_empty() {
            return Ok(());
        }
        self.in_memory.push(Part::new(changes.into_run(RunWriter::new(&self.home, None))?));

        let Space { limits, memory_bytes, .. } = &*self.home.space;
        let own: u64 = self.in_memory.iter().map(|part| part.run.byte_size()).sum();
        let is_short = memory_bytes.load(Ordering::Relaxed) > limits.max_memory_bytes;
        // A copy with little in memory would only write many small files.
        if own >= MAX_MEMORY_BYTES || is_short && own >= limits.max_memory_bytes / 256 {
            return if self.is_building { self.grow_run() } else { self.flush() };
        }

        if let Some(first) = first_to_merge(&self.in_memory, self.is_building) {
            self.merge_memory(first)?;
        }
        Ok(())
    }

    /// Makes one run of those in memory from `first` on.
    fn merge_memory(&mut self, first: usize) -> Result<()> {
        let is_oldest = first == 0 && self.on_disk.is_empty() && self.growing.is_none();
        let merged = self.merge_of(&self.in_memory[first..], is_oldest).write(None)?;

        self.in_memory.truncate(first);
        self.in_memory.push(merged.part);
        self.progress.kept_from = self.progress.kept_from.max(merged.kept_from);
        Ok(())
    }

    /// Moves the runs in memory to the end of the growing run, or to a new one.
    fn grow_run(&mut self) -> Result<()> {
        let runs = self.in_memory.iter().filter(|part| part.run.block_count() > 0);
        let first_key = runs.map(|part| part.run.first_key(0)).min();
        if self.growing.as_ref().is_some_and(|(writer, _)| writer.last_key() >= first_key) {
            self.end_growing_run()?;
        }

        let is_oldest = self.on_disk.is_empty();
        let mut writer = match self.growing.take() {
            Some((writer, _)) => writer,
            None => RunWriter::new(&self.home, Some(DataFile::create(&self.home)?)),
        };
        let (kept_from, _) = self.merge_of(&self.in_memory, is_oldest).write_to(&mut writer)?;

        self.in_memory.clear();
        self.progress.kept_from = self.progress.kept_from.max(kept_from);
        self.growing = Some((writer, self.progress.clone()));
        Ok(())
    }

    fn end_growing_run(&mut self) -> Result<()> {
        let Some((writer, progress)) = self.growing.take() else { return Ok(()) };
        self.on_disk.push(Part::new(writer.finish()?));
        (self.manifest.progress, self.is_purged) = (progress, false);
        if self.is_building { self.write_manifest() } else { Ok(()) }
    }

    /// Writes the runs in memory to disk, so that the copy continues from here after a restart.
    pub fn flush(&mut self) -> Result<()> {
        if !self.in_memory.is_empty() {
            let replaced = self.in_memory.clone();
            self.grow_run()?;
            self.end_growing_run()?;
            self.on_disk.last().expect("a run has been added").build_indexes_of(&replaced)?;
        }
        self.end_growing_run()?;
        self.manifest.progress = self.progress.clone();
        self.write_manifest()
    }

    fn write_manifest(&mut self) -> Result<()> {
        let listed = |part: &Arc<Part>| {
            (part.run.file().expect("the run is on disk").name.clone(), part.run.summary)
        };
        self.manifest.runs = self.on_disk.iter().map(listed).collect();
        self.manifest.progress.kept_from = self.progress.kept_from;
        Ok(self.manifest.write(&self.home.directory)?)
    }

    fn merge_of(&self, parts: &[Arc<Part>], is_oldest: bool) -> Merge {
        let (parts, home) = (parts.to_vec(), Arc::clone(&self.home));
        Merge { parts, home, is_oldest, keep_from: self.keep_from }
    }

    /// The merge of runs on disk that is due. It can run on another thread while changes are
    /// appended, and must be passed to [`TableCopy::complete`] before the next one begins.
    pub fn next_merge(&self, now_ms: i64) -> Option<Merge> {
        let is_purge_due = now_ms - self.manifest.purged_at_ms >= PURGE_INTERVAL_MS;
        let purge = (is_purge_due && !self.is_purged && !self.on_disk.is_empty()).then_some(0);
        let first = purge.or_else(|| first_to_merge(&self.on_disk, self.is_building))?;
        Some(self.merge_of(&self.on_disk[first..], first == 0))
    }

    pub fn complete(&mut self, merged: Merged, now_ms: i64) -> Result<()> {
        let first = self.on_disk.iter().position(|part| Arc::ptr_eq(part, &merged.replaced[0]));
        let first = first.expect("only one merge runs at a time");
        self.on_disk.splice(first..first + merged.replaced.len(), [merged.part]);

        self.progress.kept_from = self.progress.kept_from.max(merged.kept_from);
        if first == 0 {
            self.manifest.purged_at_ms = now_ms;
            self.is_purged = self.on_disk.len() == 1 && !merged.has_old_versions;
        }
        self.write_manifest()?;
        merged.replaced.iter().filter_map(|part| part.run.file()).try_for_each(DataFile::unlink)
    }
}

impl Drop for TableCopy {
    fn drop(&mut self) {
        self.home.is_closed.store(true, Ordering::Relaxed);
    }
}

/// Consecutive runs that become one.
pub struct Merge {
    parts: Vec<Arc<Part>>,
    home: Arc<Home>,
    /// Whether no earlier run exists, which could have a row that a deletion hides.
    is_oldest: bool,
    keep_from: i64,
}

pub struct Merged {
    part: Arc<Part>,
    replaced: Vec<Arc<Part>>,
    kept_from: i64,
    has_old_versions: bool,
}

impl Merge {
    pub fn run(self) -> Result<Merged> {
        let file = DataFile::create(&self.home)?;
        self.write(Some(file))
    }

    /// Returns the end of the earliest state that remains whole, and whether old versions remain.
    fn write_to(&self, writer: &mut RunWriter) -> Result<(i64, bool)> {
        let mut versions = Cursors::seek(self.parts.iter().map(|part| &part.run), &[], false)?;
        let (mut kept_from, mut has_old_versions) = (0, false);
        // The key and the offset of the previous version, which is newer if it has the same key.
        let (mut last_key, mut last_offset) = (Vec::new(), None);

        while let Some(cursor) = versions.current() {
            let (entry, record) = cursor.with_record()?;
            let replaced_at = last_offset.filter(|_| last_key == entry.key);
            match replaced_at {
                Some(offset) if offset < self.keep_from => kept_from = kept_from.max(offset + 1),
                _ if entry.is_deletion && self.is_oldest && entry.offset < self.keep_from => {}
                _ => {
                    has_old_versions |= replaced_at.is_some() || entry.is_deletion;
                    writer.push(entry, record)?;
                }
            }

            entry.key.clone_into(&mut last_key);
            last_offset = Some(entry.offset);
            versions.step()?;
        }
        Ok((kept_from, has_old_versions))
    }

    fn write(self, file: Option<DataFile>) -> Result<Merged> {
        let is_on_disk = file.is_some();
        let mut writer = RunWriter::new(&self.home, file);
        writer.reserve(self.parts.iter().map(|part| part.run.byte_size() as usize).sum());
        let (kept_from, has_old_versions) = self.write_to(&mut writer)?;

        let part = Part::new(writer.finish()?);
        if is_on_disk {
            part.build_indexes_of(&self.parts)?;
        }
        Ok(Merged { part, replaced: self.parts, kept_from, has_old_versions })
    }
}
