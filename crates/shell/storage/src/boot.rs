//! Detects whether the machine has rebooted since a log directory was last used.
//!
//! After a kill, all writes are still in the page cache; after a power loss, any part of the
//! unsynced data may be missing. Recovery must know which happened: invalid data in the middle of a
//! log is corruption after a kill, but may be an unsynced write after a power loss. A process
//! therefore stores the boot ID in the directory once its logs are recovered. The file needs no
//! sync, because only a power loss can lose it.

use std::io;

use headwater_log::disk::{Disk, OpenMode, read_whole};

/// The file that stores the boot ID.
const FILE: &str = ".headwater_boot";
/// The read limit for the boot ID file; a longer file is invalid.
const MAX_BYTES: u64 = 1024;

/// The result of comparing the stored boot ID with the current one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BootStatus {
    /// The machine has not rebooted since the log directory was last used, so all earlier writes
    /// are in the page cache or on disk.
    Running,
    /// The machine has rebooted, so all data that is visible now is on disk.
    Rebooted,
    /// It is unknown whether the machine has rebooted, because the stored or current boot ID is
    /// missing, as after a failed sync and a restart. Readable data may then exist only in the page
    /// cache, marked clean.
    Unknown,
}

/// Compares the stored boot ID with `current`, and deletes it if it differs. If this startup is
/// interrupted before all logs are recovered, the next one must not assume a mere process crash.
pub fn since(disk: &dyn Disk, current: Option<&str>) -> BootStatus {
    let noted = read_whole(disk, FILE, MAX_BYTES).ok().flatten();
    if noted.is_some() && noted.as_deref() == current.map(str::as_bytes) {
        return BootStatus::Running;
    }
    forget(disk);
    if noted.is_some() && current.is_some() { BootStatus::Rebooted } else { BootStatus::Unknown }
}

/// Stores the boot ID. Call it once all logs in the directory are recovered.
pub fn note(disk: &dyn Disk, current: Option<&str>) {
    let Some(current) = current else { return };
    if since(disk, Some(current)) != BootStatus::Running
        && let Ok(file) = disk.open(FILE, OpenMode::CreateNew)
        && file.write_at(current.as_bytes(), 0).is_err()
    {
        forget(disk);
    }
}

/// Deletes the stored boot ID, so that the next startup trusts no unsynced data.
pub fn forget(disk: &dyn Disk) {
    // Ignore a failure to delete the boot ID file: on a disk that fails this way, the log directory
    // cannot be reopened anyway.
    let _ = disk.remove_file(FILE);
}

/// The suffix that a file or directory has temporarily while it is renamed and renamed back to
/// rewrite its directory entry.
const RENEWED: &str = ".renewed";

/// Rewrites and syncs the directory entries of all partition directories and their files.
///
/// Each directory entry is renamed and renamed back, which forces it to be written. After a failed
/// directory sync, the kernel may treat unwritten entries as clean, so another sync would succeed
/// without writing them (as with file pages, which recovery rewrites). A crash between the renames
/// leaves a `.renewed` suffix and no boot ID, so the next startup repeats this and restores the
/// name.
///
/// # Errors
/// I/O errors.
pub fn renew_names(disk: &dyn Disk) -> io::Result<()> {
    for folder in renew(disk, "", true)? {
        renew(disk, &folder, false)?;
        disk.sync_dir(&folder)?;
    }
    disk.sync_dir("")
}

/// Rewrites the directory entries of all subdirectories (if `folders`) or all files in `folder`, by
/// renaming each to a temporary name and back. Returns their paths.
fn renew(disk: &dyn Disk, folder: &str, folders: bool) -> io::Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in disk.list(folder)?.into_iter().filter(|entry| entry.is_dir == folders) {
        let path = if folder.is_empty() { entry.name } else { format!("{folder}/{}", entry.name) };
        match path.strip_suffix(RENEWED) {
            Some(name) => {
                disk.rename(&path, name)?;
                if !folders && disk.exists(&path)? {
                    // Remove the temporary name. The rename left it in place because both names
                    // refer to the same file.
                    disk.remove_file(&path)?;
                }
                names.push(name.to_owned());
            }
            None => {
                let between = format!("{path}{RENEWED}");
                disk.rename(&path, &between)?;
                disk.rename(&between, &path)?;
                names.push(path);
            }
        }
    }
    Ok(names)
}

#[cfg(test)]
mod tests {
    use super::*;
    use headwater_base::Offset;
    use headwater_log::disk::{Fault, FaultKind};
    use headwater_log::{AppendContext, Log, LogConfig, MemDisk, OpenContext, SyncKind};
    use headwater_records::{BatchBuilder, BatchOptions};
    use std::sync::Arc;

    const DIR: &str = "t-0";

    fn append_and_sync(log: &mut Log, disk: &MemDisk) -> io::Result<()> {
        let mut builder = BatchBuilder::new(BatchOptions::default());
        builder.append(1, None, Some(b"value"), &[]);
        let context = AppendContext::client(headwater_base::LeaderEpoch(0), 1);
        log.append_as_leader(&mut builder.build(), &context).expect("append");
        let plan = log.dirty(SyncKind::Data).expect("plan");
        plan.run(disk)?;
        log.mark_durable(&plan);
        Ok(())
    }

    /// Fails the sync of a partition directory or its parent, kills and restarts the process, and
    /// acknowledges a record. Returns the number of `seeds` for which a power loss then loses that
    /// record.
    fn count_seeds_with_loss(failing: &str, renews: bool, seeds: std::ops::Range<u64>) -> usize {
        let lost = |seed: &u64| {
            let disk = MemDisk::new();
            let shared: Arc<dyn Disk> = Arc::new(disk.clone());
            let mut log =
                Log::create(Arc::clone(&shared), DIR, LogConfig::default(), None, 1).expect("log");

            let sync = |path: &str| Fault {
                kind: FaultKind::Sync,
                path: path.to_owned(),
                after: 0,
                times: 1,
                error: io::ErrorKind::Other,
            };
            // Fail only the sync of the directory under test. The log syncs its files, then the
            // partition directory, then the parent directory.
            let after = u64::from(failing.is_empty()) + 1;
            disk.inject(Fault { after, ..sync("") });
            append_and_sync(&mut log, &disk).expect_err("the fault hits");

            drop(log);
            forget(&disk);
            disk.process_crash();
            assert_eq!(since(&disk, Some("a")), BootStatus::Unknown);

            if renews {
                renew_names(&disk).expect("renewed");
            }
            let context = OpenContext::unclean(Offset::ZERO, true, 1);
            let (mut log, _) =
                Log::open(shared, DIR, LogConfig::default(), &context).expect("open");
            append_and_sync(&mut log, &disk).expect("the disk is well again");

            disk.power_loss(*seed);
            let again: Arc<dyn Disk> = Arc::new(disk.clone());
            Log::open(again, DIR, LogConfig::default(), &context)
                .map_or(true, |(log, _)| log.log_end_offset() != Offset(2))
        };

        seeds.filter(lost).count()
    }

    #[test]
    fn d4_names_that_a_failed_sync_left_in_memory_are_written_again() {
        for failing in [DIR, ""] {
            assert_eq!(count_seeds_with_loss(failing, true, 0..50), 0, "{failing:?}");
            assert!(
                count_seeds_with_loss(failing, false, 0..50) > 0,
                "without the renewal the same test finds losses"
            );
        }
    }

    #[test]
    fn d16_rewriting_directory_entries_recovers_from_every_crash_point() {
        let prepared = || {
            let disk = MemDisk::new();
            for folder in ["t-0", "u-1"] {
                disk.create_dir(folder).expect("folder");
                for name in ["a.log", "a.index"] {
                    let file =
                        disk.open(&format!("{folder}/{name}"), OpenMode::CreateNew).expect("file");
                    file.write_at(name.as_bytes(), 0).expect("write");
                    file.sync_data().expect("sync");
                }
                disk.sync_dir(folder).expect("sync");
            }
            disk.sync_dir("").expect("sync");
            disk
        };

        for point in 0.. {
            let mut whole = false;
            for seed in 0..8 {
                let disk = prepared();
                disk.fail_after_changes(point);
                whole = renew_names(&disk).is_ok();
                if seed == 0 {
                    disk.process_crash()
                } else {
                    disk.power_loss(seed)
                }

                renew_names(&disk).expect("the second time");
                for folder in ["t-0", "u-1"] {
                    let names: Vec<String> =
                        disk.list(folder).expect("list").into_iter().map(|it| it.name).collect();
                    assert_eq!(names, ["a.index", "a.log"], "point {point}, seed {seed}");
                    let bytes = read_whole(&disk, &format!("{folder}/a.log"), 100).expect("read");
                    assert_eq!(bytes.as_deref(), Some(&b"a.log"[..]));
                }
                assert_eq!(disk.list("").expect("list").len(), 2, "point {point}, seed {seed}");
            }

            if whole {
                return;
            }
        }
    }

    #[test]
    fn the_stored_boot_id_detects_a_reboot() {
        let disk = MemDisk::new();
        assert_eq!(since(&disk, Some("a")), BootStatus::Unknown, "no note yet");
        assert_eq!(since(&disk, Some("a")), BootStatus::Unknown, "the first start was cut short");
        note(&disk, Some("a"));
        note(&disk, Some("a"));
        assert_eq!(since(&disk, Some("a")), BootStatus::Running);
        assert_eq!(since(&disk, Some("b")), BootStatus::Rebooted);
        assert_eq!(since(&disk, Some("b")), BootStatus::Unknown, "nor does the old note stay");
        note(&disk, Some("b"));
        assert_eq!(since(&disk, Some("b")), BootStatus::Running);
        assert_eq!(since(&disk, None), BootStatus::Unknown, "the system does not say");
        note(&disk, None);
        assert_eq!(since(&disk, Some("b")), BootStatus::Unknown);
        note(&disk, Some("b"));
        forget(&disk);
        assert_eq!(since(&disk, Some("b")), BootStatus::Unknown);
    }
}
