//! Keeps the key index of each replica near the end of its log, and maintains its files.
//!
//! The upkeep runs in short steps on the directory's background threads, so that it takes turns
//! with their other work. It uses paths only under [`Partition::reshaping`], and writes without any
//! lock.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use headwater_log::keys::{KeyError, Merge, Run, is_run_name};
use headwater_log::{Disk, LogError};
use headwater_records::Scratch;
use headwater_runtime::sync::lock;

use crate::partition::Partition;

/// The upkeep runs whenever the log has grown by this many bytes.
const GROWTH_BYTES: u64 = 256 << 10;
/// How many entries a step merges: 8 MiB.
const MERGE_ENTRIES: usize = 1 << 18;

/// What one step of the upkeep leaves for the next.
#[derive(Default)]
struct Upkeep {
    /// The generation of the index that the merges belong to.
    generation: u64,
    /// The unfinished merges. Each has later runs than the one before, and is finished first, so
    /// that small runs do not pile up during a long merge.
    merges: Vec<Merge>,
    /// Whether the index is flushed as soon as it is at the log's end.
    is_flush_forced: bool,
}

impl Partition {
    /// Starts the upkeep of the key index if the log has grown enough by `bytes`. The search for
    /// erasures starts it a moment later in any case.
    pub(in crate::partition) fn note_key_growth(self: &Arc<Self>, bytes: u64) {
        if bytes == 0 || !self.has_key_versions() {
            return;
        }
        self.directory().keys_changed.notify_one();
        let appended = &self.keys.appended_bytes;
        if appended.fetch_add(bytes, Ordering::Relaxed) + bytes >= GROWTH_BYTES {
            appended.store(0, Ordering::Relaxed);
            self.start_key_upkeep();
        }
    }

    /// Brings the files of the key index up to date in the background, or deletes them if the topic
    /// no longer has key versions.
    pub fn flush_key_index(self: &Arc<Self>) {
        self.keys.is_flush_forced.store(true, Ordering::Relaxed);
        self.start_key_upkeep();
    }

    /// Closes the files of a key index that is not in use, and has nothing else in memory.
    pub(in crate::partition) fn close_idle_key_index(&self) {
        if let Ok(mut slot) = self.keys.slot.try_lock()
            && !self.keys.is_upkeep_running.load(Ordering::Acquire)
            && slot.index.as_ref().is_some_and(|index| index.is_flushed())
        {
            slot.discard();
        }
    }

    /// Brings the key index to the end of the log in the background.
    pub(crate) fn start_key_upkeep(self: &Arc<Self>) {
        if !self.keys.is_upkeep_running.swap(true, Ordering::AcqRel) {
            Arc::clone(self).submit_upkeep(Upkeep::default());
        }
    }

    fn submit_upkeep(self: Arc<Self>, mut upkeep: Upkeep) {
        self.directory().background.submit_now(Box::new(move || {
            let directory = self.directory();
            let has_more = match self.upkeep_step(&mut upkeep) {
                Ok(has_more) => has_more,
                Err(KeyError::Log(error)) => {
                    // The files of a directory that the partition has left may be gone.
                    if Arc::ptr_eq(&directory, &self.directory()) {
                        directory.checkpoint_failed(&error, "a flush of a key index");
                    }
                    false
                }
                Err(error) => {
                    self.index_failed(&mut lock(&self.keys.slot), &error);
                    true
                }
            };
            if has_more {
                return self.submit_upkeep(upkeep);
            }

            self.keys.is_upkeep_running.store(false, Ordering::SeqCst);
            if self.keys.is_flush_forced.load(Ordering::SeqCst) {
                self.start_key_upkeep();
            }
        }));
    }

    /// Returns whether more is to be done.
    fn upkeep_step(self: &Arc<Self>, upkeep: &mut Upkeep) -> Result<bool, KeyError> {
        upkeep.is_flush_forced |= self.keys.is_flush_forced.swap(false, Ordering::SeqCst);
        if !self.has_key_versions() {
            lock(&self.keys.slot).discard();
            self.keys.forget_marks();
            self.in_directory(|disk, dir| {
                self.repeat_erasures()?;
                remove_runs_except(disk, dir, &BTreeSet::new())
            })?;
            return Ok(false);
        }

        let (stepped, is_forced, flush) = {
            let slot = &mut *lock(&self.keys.slot);
            let stepped = self.index_step(slot, i64::MAX, &mut Scratch::new());
            if stepped != Ok(false) {
                // After an error the index is discarded, and derived again at its next use.
                let _ = self.note_marks(slot);
            }
            if std::mem::replace(&mut upkeep.generation, slot.generation) != slot.generation {
                upkeep.merges.clear();
            }
            let Some(index) = &slot.index else { return Ok(stepped.is_ok()) };

            let state = self.state();
            let is_valid =
                state.check_indexable(self).is_ok() && index.matches(&state.log, self.placement());
            if !is_valid {
                return Ok(stepped.is_ok());
            }
            let is_near_end = index.end_offset() >= state.high_watermark;
            let is_forced = is_near_end && std::mem::take(&mut upkeep.is_flush_forced);
            (stepped, is_forced, index.plan_flush(&state.log, state.high_watermark, is_forced))
        };

        let flush = flush.filter(|flush| self.directory().has_spare_room(flush.bytes()));
        let mut has_changed = false;
        if let Some(flush) = flush
            && let Some(write) = self.in_directory(|disk, dir| flush.create(disk, dir))?
        {
            self.install_run(upkeep, write()?);
            has_changed = true;
        }

        if let Some(merge) = upkeep.merges.last_mut()
            && merge.step(MERGE_ENTRIES)?
            && let Some(merge) = upkeep.merges.pop()
        {
            self.install_run(upkeep, merge.finish()?);
            has_changed = true;
        }
        if has_changed || is_forced {
            self.arrange_runs(upkeep, has_changed)?;
        }
        Ok(stepped == Ok(false) || has_changed || !upkeep.merges.is_empty())
    }

    fn install_run(&self, upkeep: &Upkeep, run: Run) {
        let slot = &mut *lock(&self.keys.slot);
        if let Some(index) = slot.index.as_mut().filter(|_| slot.generation == upkeep.generation) {
            index.install(run);
        }
    }

    /// Deletes the files that the index does not need, and starts a merge if one is due. That also
    /// writes the runs again that were left behind by a move to another directory.
    fn arrange_runs(&self, upkeep: &mut Upkeep, has_new_file: bool) -> Result<(), LogError> {
        let runs = {
            let slot = lock(&self.keys.slot);
            let index = slot.index.as_ref().filter(|_| slot.generation == upkeep.generation);
            let Some(index) = index else { return Ok(()) };
            index.runs().to_vec()
        };
        let merged = upkeep.merges.iter().map(Merge::file_name);
        let needed = runs.iter().map(|run| run.file_name()).chain(merged).collect();
        let busy = runs.partition_point(|run| upkeep.merges.iter().any(|it| !it.precedes(run)));

        let visible = self.visible();
        let started = self.in_directory(|disk, dir| {
            if has_new_file {
                // A merged run must be durable before its inputs are deleted.
                disk.sync_dir(dir).map_err(failed_in(dir))?;
            }
            let present = remove_runs_except(disk, dir, &needed)?;
            Merge::choose(&runs[busy..], |run| !present.contains(&run.file_name()))
                .filter(|(_, bytes)| self.directory().has_spare_room(*bytes))
                .map(|(inputs, _)| Merge::start(disk, dir, inputs, visible))
                .transpose()
        })?;
        upkeep.merges.extend(started.flatten());
        Ok(())
    }

    /// Runs `work` while the partition's directory keeps its name; `None` if it is closed.
    pub(super) fn in_directory<T>(
        &self,
        work: impl FnOnce(&dyn Disk, &str) -> Result<T, LogError>,
    ) -> Result<Option<T>, LogError> {
        let _reshaping = self.reshaping();
        let dir = {
            let state = self.state();
            state.check_open(self).is_ok().then(|| state.log.dir_name().to_owned())
        };
        let disk = &*self.directory().disk;
        match dir {
            Some(dir) if disk.exists(&dir).map_err(failed_in(&dir))? => work(disk, &dir).map(Some),
            _ => Ok(None),
        }
    }
}

pub(super) fn failed_in(dir: &str) -> impl FnOnce(std::io::Error) -> LogError {
    move |source| LogError::Io { path: dir.to_owned(), source }
}

/// Deletes the other files of the key index in `dir`, and returns the `needed` ones that exist.
fn remove_runs_except(
    disk: &dyn Disk,
    dir: &str,
    needed: &BTreeSet<String>,
) -> Result<BTreeSet<String>, LogError> {
    let names = disk.list(dir).map_err(failed_in(dir))?.into_iter().map(|file| file.name);
    let (present, others): (BTreeSet<_>, BTreeSet<_>) =
        names.filter(|name| is_run_name(name)).partition(|name| needed.contains(name));
    for name in others {
        match disk.remove_file(&format!("{dir}/{name}")) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
            removed => removed.map_err(failed_in(dir))?,
        }
    }
    Ok(present)
}
