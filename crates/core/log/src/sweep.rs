//! Cleans up the files that interrupted operations left in a partition directory (the first passes
//! of `LogLoader`).
//!
//! | name ends in             | meaning                                    | action                                        |
//! | `.deleted`               | was being removed                          | removed; not those of KRaft's snapshots       |
//! | `.cleaned`               | compaction had not finished it             | removed                                       |
//! | `.swap`                  | compaction had finished, and was replacing | replaces the segments that it was made from   |
//! | `.tmp`                   | was being written                          | removed                                       |
//! | an index without a log   | its segment was being removed              | removed                                       |
//!
//! The `.swap` files are verified before anything is deleted. If one is corrupt, the old segments
//! may be the only valid copy, so no file is changed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_base::Offset;

use crate::disk::Disk;
use crate::error::LogError;
use crate::names::{
    COMPACTED, ERASED, EXPIRED, FileKind, LEADER_EPOCH_CHECKPOINT, MANIFEST, PARTITION_METADATA,
    Stage, parse_file_name,
};
use crate::segment::scan::BatchScan;

/// The contents of the partition directory after the cleanup.
pub(crate) struct DirectoryContents {
    /// Base offsets of the segments, in ascending order.
    pub(crate) bases: Vec<Offset>,
    names: BTreeSet<String>,
}

impl DirectoryContents {
    pub(crate) fn has(&self, name: &str) -> bool {
        self.names.contains(name)
    }

    /// The names of all files in the partition directory.
    pub(crate) fn names(&self) -> impl Iterator<Item = &String> {
        self.names.iter()
    }

    /// Whether any producer state snapshot exists.
    pub(crate) fn has_snapshots(&self) -> bool {
        self.names.iter().any(|name| name.ends_with(FileKind::Snapshot.suffix()))
    }
}

/// Cleans up a partition directory, and appends a description of each action to `log`.
pub(crate) fn sweep(
    disk: &dyn Disk,
    dir: &str,
    log: &mut Vec<String>,
) -> Result<DirectoryContents, LogError> {
    let entries = disk.list(dir).map_err(LogError::io(dir))?;
    let mut folder = PartitionDirectory {
        disk,
        dir,
        names: entries
            .into_iter()
            .filter(|entry| !entry.is_dir && entry.name != MANIFEST)
            .map(|entry| entry.name)
            .collect(),
        log,
    };
    let first_cleaned = folder.first_cleaned();
    let swaps = folder.check_swaps(first_cleaned)?;
    folder.remove_unfinished(first_cleaned)?;
    folder.finish_swaps(&swaps)?;
    folder.remove_orphans()?;
    let bases: BTreeSet<Offset> = folder.of(Stage::Final, FileKind::Log).into_keys().collect();
    Ok(DirectoryContents { bases: bases.into_iter().collect(), names: folder.names })
}

struct PartitionDirectory<'a> {
    disk: &'a dyn Disk,
    dir: &'a str,
    names: BTreeSet<String>,
    log: &'a mut Vec<String>,
}

impl PartitionDirectory<'_> {
    fn path(&self, name: &str) -> String {
        format!("{}/{name}", self.dir)
    }

    fn of(&self, stage: Stage, kind: FileKind) -> BTreeMap<Offset, String> {
        let wanted = |name: &String| match parse_file_name(name) {
            Some((offset, found_kind, found)) if found_kind == kind && found == stage => {
                Some((offset, name.clone()))
            }
            _ => None,
        };
        self.names.iter().filter_map(wanted).collect()
    }

    fn remove(&mut self, name: &str) -> Result<(), LogError> {
        let path = self.path(name);
        self.disk.remove_file(&path).map_err(LogError::io(&path))?;
        self.names.remove(name);
        self.log.push(format!("removed {path}"));
        Ok(())
    }

    fn remove_all(&mut self, which: impl Fn(&str) -> bool) -> Result<(), LogError> {
        let names: Vec<String> = self.names.iter().filter(|name| which(name)).cloned().collect();
        names.iter().try_for_each(|name| self.remove(name))
    }

    /// The lowest base offset of a `.cleaned` file. Any `.swap` file from that offset on belongs to
    /// an unfinished operation.
    fn first_cleaned(&self) -> Option<Offset> {
        let parsed = self.names.iter().filter_map(|name| parse_file_name(name));
        parsed.filter(|(_, _, stage)| *stage == Stage::Cleaned).map(|(offset, ..)| offset).min()
    }

    /// Verifies the complete `.swap` files, and returns the base offset and end offset of each.
    fn check_swaps(
        &self,
        first_cleaned: Option<Offset>,
    ) -> Result<BTreeMap<Offset, Offset>, LogError> {
        let finished = |base: &Offset| first_cleaned.is_none_or(|first| *base < first);
        let swaps =
            self.of(Stage::Swap, FileKind::Log).into_iter().filter(|(base, _)| finished(base));
        swaps.map(|(base, name)| Ok((base, self.next_offset(base, &name)?))).collect()
    }

    fn remove_unfinished(&mut self, first_cleaned: Option<Offset>) -> Result<(), LogError> {
        let stage = |name: &str| parse_file_name(name).map(|(offset, _, stage)| (offset, stage));
        self.remove_all(|name| match stage(name) {
            Some((_, Stage::Cleaned | Stage::Deleted)) => true,
            Some((offset, Stage::Swap)) => first_cleaned.is_some_and(|first| offset >= first),
            Some((_, Stage::Final)) => false,
            None => {
                let temporary = name.strip_suffix(".tmp");
                temporary.is_some_and(|name| {
                    [
                        LEADER_EPOCH_CHECKPOINT,
                        PARTITION_METADATA,
                        COMPACTED,
                        EXPIRED,
                        ERASED,
                        MANIFEST,
                    ]
                    .contains(&name)
                        || matches!(parse_file_name(name), Some((_, FileKind::Log, Stage::Final)))
                })
            }
        })
    }

    fn finish_swaps(&mut self, swaps: &BTreeMap<Offset, Offset>) -> Result<(), LogError> {
        let Some(first) = swaps.keys().next().copied() else {
            // Only finish the renames: any remaining `.swap` files are indexes whose `.log` already
            // has its final name.
            return self.rename_swaps();
        };
        // The previous process may have been killed before it synced the `.swap` names. Without
        // this sync, a power loss could undo those renames but keep the deletion of the old
        // segments.
        self.disk.sync_dir(self.dir).map_err(LogError::io(self.dir))?;
        let end = swaps.values().copied().fold(first, Offset::max);
        self.remove_all(|name| match parse_file_name(name) {
            Some((offset, FileKind::Snapshot, Stage::Final)) => offset > first && offset < end,
            Some((offset, _, Stage::Final)) => offset >= first && offset < end,
            _ => false,
        })?;
        // Sync the deletions before renaming the `.swap` files, so that a power loss cannot restore
        // an old segment next to its replacement.
        self.disk.sync_dir(self.dir).map_err(LogError::io(self.dir))?;
        self.rename_swaps()
    }

    fn rename_swaps(&mut self) -> Result<(), LogError> {
        let swaps: Vec<String> =
            self.names.iter().filter(|name| name.ends_with(".swap")).cloned().collect();
        let mut renamed = false;
        for name in swaps {
            let Some(kept) =
                name.strip_suffix(".swap").filter(|_| parse_file_name(&name).is_some())
            else {
                continue;
            };
            let (from, to) = (self.path(&name), self.path(kept));
            self.disk.rename(&from, &to).map_err(LogError::io(&from))?;
            self.log.push(format!("renamed {from} to {to}"));
            self.names.remove(&name);
            self.names.insert(kept.to_owned());
            renamed = true;
        }
        if renamed {
            self.disk.sync_dir(self.dir).map_err(LogError::io(self.dir))?;
        }
        Ok(())
    }

    /// The offset after the last batch of a file that compaction has written and synced as a whole.
    fn next_offset(&self, base: Offset, name: &str) -> Result<Offset, LogError> {
        let path = self.path(name);
        let failed = || LogError::io(&path);
        let file = self.disk.open(&path, crate::disk::OpenMode::Existing).map_err(failed())?;
        let end = file.len().map_err(failed())?;
        let mut scan = BatchScan::new(Arc::clone(&file), 0, end, base);
        while let Some(found) = scan.next().map_err(failed())? {
            found.map_err(|broken| LogError::Corrupt {
                file: path.clone(),
                position: scan.position(),
                offset: scan.expected(),
                expected: "a batch".to_owned(),
                found: broken.to_string(),
            })?;
        }
        Ok(scan.expected())
    }

    fn remove_orphans(&mut self) -> Result<(), LogError> {
        let logs = self.of(Stage::Final, FileKind::Log);
        self.remove_all(|name| match parse_file_name(name) {
            Some((_, FileKind::Log | FileKind::Snapshot, _)) | None => false,
            Some((offset, _, stage)) => stage == Stage::Final && !logs.contains_key(&offset),
        })
    }
}
