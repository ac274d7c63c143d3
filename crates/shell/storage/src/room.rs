//! The disk reserve: free space in a log directory's file system that records may not use.
//!
//! When a disk fills up, record appends are rejected first. The reserve leaves space for the
//! metadata log, indexes, checkpoints, deletions and the remote log metadata, so that data can be
//! deleted or moved to remote storage, after which appends resume automatically. Querying the free space takes about a microsecond, and is
//! done only once for many appends while plenty is left.
//!
//! After a batch is rejected for lack of space, the log directory counts as full until it has room
//! for that batch plus a margin. Its replicas stay out of their ISRs meanwhile; without the margin
//! they would rejoin and leave with every batch.

use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering};

use headwater_log::disk::{Disk, OpenMode, Space};

/// The default amount of free disk space that records may not use. It is capped at the file
/// system's size divided by [`RESERVED_SHARE`].
pub const RESERVE_BYTES: u64 = 64 << 20;
/// The divisor of the file system's size that caps the default disk reserve; see [`RESERVE_BYTES`].
pub const RESERVED_SHARE: u64 = 20;
/// Maximum number of bytes that are appended between two free space checks.
const LOOK_BYTES: u64 = 16 << 20;
/// Free disk space is checked again after at most 1/`LOOK_SHARE` of it has been appended, because
/// other log directories and programs may use it too.
const LOOK_SHARE: u64 = 8;
/// The extra free space required before a disk stops counting as full, capped at the file system's
/// size divided by [`MARGIN_SHARE`].
const MARGIN_BYTES: u64 = 64 << 20;
const MARGIN_SHARE: u64 = 50;
/// A file that is allocated and removed to test for space: quotas and a lack of inodes do not show
/// in the free bytes.
const PROBE_FILE: &str = ".headwater_space";
const MIN_PROBE_BYTES: u64 = 64 << 10;

pub struct DiskReserve {
    reserve: Option<u64>,
    /// Bytes that may be appended before the next free space check.
    left: AtomicI64,
    /// Whether the last batch was rejected for lack of disk space.
    full: AtomicBool,
    /// The largest batch that was refused since the directory last had space; 0 if none was.
    refused_bytes: AtomicU64,
    /// Whether an append that may use the reserve has failed for lack of space.
    is_used_up: AtomicBool,
}

impl DiskReserve {
    /// Creates the tracker that keeps `reserve` bytes of disk space free. With `None`, the amount
    /// depends on the file system's size.
    #[must_use]
    pub fn new(reserve: Option<u64>) -> Self {
        Self {
            reserve,
            left: AtomicI64::new(0),
            full: AtomicBool::new(false),
            refused_bytes: AtomicU64::new(0),
            is_used_up: AtomicBool::new(false),
        }
    }

    /// Accounts for an append of `bytes`. Returns false if free disk space would fall below the
    /// reserve.
    pub fn take(&self, bytes: u64, disk: &dyn Disk, path: &str) -> bool {
        let wanted = i64::try_from(bytes).unwrap_or(i64::MAX);
        if self.left.fetch_sub(wanted, Ordering::Relaxed) >= wanted {
            return true;
        }
        // If the free space is unknown, allow the append: the write itself fails if the disk is
        // full.
        let Ok(Some(space)) = disk.space() else {
            self.left.store(LOOK_BYTES as i64, Ordering::Relaxed);
            return true;
        };
        let spare = space.free.saturating_sub(self.reserve(space));
        let has_room = bytes <= spare;
        let next = if has_room { LOOK_BYTES.min((spare - bytes) / LOOK_SHARE) } else { 0 };
        self.left.store(next as i64, Ordering::Relaxed);
        self.tell(has_room, space, path);
        has_room
    }

    /// Records that a batch was rejected for lack of disk space. Returns true if the directory did
    /// not already count as full.
    pub fn refused(&self, bytes: u64) -> bool {
        self.refused_bytes.fetch_max(bytes.max(1), Ordering::Relaxed) == 0
    }

    /// Whether the disk is considered full: a batch was rejected for lack of space, and
    /// [`DiskReserve::recover`] has not succeeded since.
    pub fn is_full(&self) -> bool {
        self.refused_bytes.load(Ordering::Relaxed) > 0
    }

    /// Records that even an append that may use the reserve has failed for lack of space.
    pub fn used_up(&self) {
        self.is_used_up.store(true, Ordering::Relaxed);
    }

    /// Whether [`DiskReserve::used_up`] was called, and no space has been freed since.
    pub fn is_used_up(&self) -> bool {
        self.is_full() && self.is_used_up.load(Ordering::Relaxed)
    }

    /// Whether the disk's free space, not counting the reserved space, is below the threshold at
    /// which a full disk accepts writes again.
    pub fn is_low(&self, disk: &dyn Disk) -> bool {
        !self.has_margin_after(0, disk)
    }

    /// Whether the disk would not be [low](Self::is_low) after a write of `bytes`.
    pub fn has_margin_after(&self, bytes: u64, disk: &dyn Disk) -> bool {
        self.space_for_records(disk)
            .is_none_or(|space| space.free >= bytes + MARGIN_BYTES.min(space.total / MARGIN_SHARE))
    }

    /// The disk's size and its free space without the reserve, if the disk reports them.
    pub fn space_for_records(&self, disk: &dyn Disk) -> Option<Space> {
        let space = disk.space().ok()??;
        Some(Space { free: space.free.saturating_sub(self.reserve(space)), ..space })
    }

    /// Stops treating the disk as full if it has space again.
    pub fn recover(&self, disk: &dyn Disk, path: &str) {
        if self.is_used_up() && can_allocate(MIN_PROBE_BYTES, disk) {
            self.is_used_up.store(false, Ordering::Relaxed);
        }

        let refused = self.refused_bytes.load(Ordering::Relaxed);
        if !self.has_margin_after(refused, disk) {
            return;
        }
        if can_allocate(refused.max(MIN_PROBE_BYTES), disk) {
            self.refused_bytes.store(0, Ordering::Relaxed);
            if self.full.swap(false, Ordering::Relaxed) {
                tracing::warn!(dir = %path, "free space is back: records are accepted again");
            }
        }
    }

    fn reserve(&self, space: Space) -> u64 {
        self.reserve.unwrap_or_else(|| RESERVE_BYTES.min(space.total / RESERVED_SHARE))
    }

    /// Logs once when the disk becomes full, and once when it has space again.
    fn tell(&self, has_room: bool, space: Space, path: &str) {
        let Space { free, .. } = space;
        let reserve = self.reserve(space);
        match (self.full.swap(!has_room, Ordering::Relaxed), has_room) {
            (false, false) => {
                tracing::error!(
                    dir = %path,
                    free,
                    reserve,
                    "disk full: records are refused until there is free space"
                );
            }
            (true, true) => {
                tracing::warn!(
                    dir = %path, free, reserve, "free space is back: records are accepted again"
                )
            }
            _ => {}
        }
    }
}

fn can_allocate(bytes: u64, disk: &dyn Disk) -> bool {
    let probed = disk.open(PROBE_FILE, OpenMode::Create).and_then(|file| file.allocate(bytes));
    // Ignore a failure to delete the probe file; the next free space test reuses it.
    let _ = disk.remove_file(PROBE_FILE);
    probed.is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use headwater_log::MemDisk;
    use headwater_log::disk::{DirEntry, DiskFile, OpenMode};
    use std::io;
    use std::sync::Arc;
    use std::sync::atomic::AtomicU64;

    /// A disk whose reported free space the test controls.
    struct Sized(MemDisk, AtomicU64, AtomicU64);

    impl Disk for Sized {
        fn open(&self, path: &str, mode: OpenMode) -> io::Result<Arc<dyn DiskFile>> {
            self.0.open(path, mode)
        }
        fn list(&self, dir: &str) -> io::Result<Vec<DirEntry>> {
            self.0.list(dir)
        }
        fn exists(&self, path: &str) -> io::Result<bool> {
            self.0.exists(path)
        }
        fn create_dir(&self, path: &str) -> io::Result<()> {
            self.0.create_dir(path)
        }
        fn rename(&self, from: &str, to: &str) -> io::Result<()> {
            self.0.rename(from, to)
        }
        fn remove_file(&self, path: &str) -> io::Result<()> {
            self.0.remove_file(path)
        }
        fn remove_dir(&self, path: &str) -> io::Result<()> {
            self.0.remove_dir(path)
        }
        fn sync_dir(&self, dir: &str) -> io::Result<()> {
            self.0.sync_dir(dir)
        }
        fn space(&self) -> io::Result<Option<Space>> {
            self.2.fetch_add(1, Ordering::Relaxed);
            Ok(Some(Space { total: 1000 << 20, free: self.1.load(Ordering::Relaxed) }))
        }
    }

    #[test]
    fn d6_appends_never_use_the_reserve_and_resume_when_space_is_freed() {
        let disk = Sized(MemDisk::new(), AtomicU64::new(200 << 20), AtomicU64::new(0));
        let room = DiskReserve::new(None);
        let mut taken = 0;
        while room.take(10_000, &disk, "d") {
            disk.1.fetch_sub(10_000, Ordering::Relaxed);
            taken += 1;
        }
        let reserve = (1000 << 20) / 20;
        let free = disk.1.load(Ordering::Relaxed);
        assert!((reserve..reserve + 10_000).contains(&free), "{free}");
        assert!(disk.2.load(Ordering::Relaxed) < taken / 50, "it is not asked for each append");
        assert!(!room.take(10_000, &disk, "d"));
        disk.1.fetch_add(20_000, Ordering::Relaxed);
        assert!(room.take(10_000, &disk, "d"), "it recovers by itself");
    }

    #[test]
    fn a_full_directory_recovers_only_with_a_margin() {
        let reserve = (1000 << 20) / 20;
        let margin = (1000 << 20) / 50;
        let disk = Sized(MemDisk::new(), AtomicU64::new(reserve), AtomicU64::new(0));
        let room = DiskReserve::new(None);
        assert!(room.refused(10_000) && !room.refused(100));
        for (free, is_full) in
            [(reserve + 10_000, true), (reserve + margin, true), (reserve + margin + 10_000, false)]
        {
            disk.1.store(free, Ordering::Relaxed);
            room.recover(&disk, "d");
            assert_eq!(room.is_full(), is_full, "{free}");
        }
        assert!(disk.list("").expect("listed").is_empty(), "the probe is removed");
    }

    #[test]
    fn free_bytes_that_cannot_be_allocated_do_not_count() {
        let disk = Sized(MemDisk::new(), AtomicU64::new(900 << 20), AtomicU64::new(0));
        disk.0.set_capacity(1_000);
        let room = DiskReserve::new(None);
        room.refused(100);
        room.recover(&disk, "d");
        assert!(room.is_full());
    }

    #[test]
    fn a_reserve_that_was_used_up_is_usable_again_before_the_disk_recovers() {
        let disk = Sized(MemDisk::new(), AtomicU64::new(1 << 20), AtomicU64::new(0));
        let room = DiskReserve::new(None);
        room.used_up();
        room.refused(100);
        for (capacity, is_used_up) in [(1_000, true), (1 << 20, false)] {
            disk.0.set_capacity(capacity);
            room.recover(&disk, "d");
            assert_eq!((room.is_used_up(), room.is_full()), (is_used_up, true));
        }
    }

    #[test]
    fn a_configured_reserve_holds() {
        let disk = Sized(MemDisk::new(), AtomicU64::new(10), AtomicU64::new(0));
        assert!(DiskReserve::new(Some(0)).take(10, &disk, "d"));
        assert!(!DiskReserve::new(Some(1)).take(10, &disk, "d"));
        assert!(
            DiskReserve::new(None).take(10, &MemDisk::new(), "d"),
            "a disk that does not say has room"
        );
    }
}
