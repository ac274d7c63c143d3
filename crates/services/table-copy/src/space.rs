//! The memory and the disk space of all copies of a server.

use std::fs::File;
use std::hash::{BuildHasher as _, RandomState};
use std::os::unix::fs::{FileExt as _, OpenOptionsExt as _};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use bytes::Bytes;
use crc_fast::CrcAlgorithm;
use serde::{Deserialize, Serialize};

use crate::{Error, Result};

const DEFAULT_RESERVE_BYTES: u64 = 1 << 30;
/// A file asks for the free space once for this many bytes.
const CHECK_BYTES: u64 = 1 << 20;

#[derive(Clone, Copy)]
pub struct Limits {
    pub max_disk_bytes: u64,
    /// The space that stays free; by default 1 GiB, or a tenth of a small file system.
    pub reserve_bytes: Option<u64>,
    /// The size of all runs in memory at which copies write theirs to disk.
    pub max_memory_bytes: u64,
}

impl Limits {
    /// Fails if writing `bytes` to `file` would use the reserve of its file system.
    pub fn require_free(&self, file: &File, bytes: u64) -> Result<()> {
        let found = rustix::fs::fstatvfs(file).map_err(std::io::Error::from)?;
        let [total, free] = [found.f_blocks, found.f_bavail].map(|it| it * found.f_frsize);
        let reserve = self.reserve_bytes.unwrap_or(DEFAULT_RESERVE_BYTES.min(total / 10));
        if free < reserve.saturating_add(bytes) { Err(Error::DiskFull(reserve)) } else { Ok(()) }
    }
}

pub struct Space {
    pub(crate) limits: Limits,
    disk_bytes: AtomicU64,
    pub(crate) memory_bytes: AtomicU64,
}

impl Space {
    pub fn new(limits: Limits) -> Arc<Space> {
        Arc::new(Space { limits, disk_bytes: 0.into(), memory_bytes: 0.into() })
    }

    /// The size of all open files, including replaced ones that a reader still has.
    pub fn disk_bytes(&self) -> u64 {
        self.disk_bytes.load(Ordering::Relaxed)
    }

    fn take(&self, bytes: u64) -> Result<()> {
        let max = self.limits.max_disk_bytes;
        let grown = |used: u64| used.checked_add(bytes).filter(|it| *it <= max);
        let taken = self.disk_bytes.fetch_update(Ordering::Relaxed, Ordering::Relaxed, grown);
        taken.map(drop).map_err(|_| Error::OverLimit(max))
    }
}

/// The directory of one copy, and what its readers tell its writer.
pub(crate) struct Home {
    pub directory: Box<Path>,
    pub space: Arc<Space>,
    pub is_damaged: AtomicBool,
    /// Ends the merges of a copy that has been dropped.
    pub is_closed: AtomicBool,
}

/// The place and the checksum of some bytes.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Span {
    pub position: u64,
    pub length: u32,
    pub checksum: u32,
}

pub(crate) fn checksum(bytes: &[u8]) -> u32 {
    crc_fast::checksum(CrcAlgorithm::Crc32Iscsi, bytes) as u32
}

/// A file that only grows, and counts against the limit until it is closed.
pub(crate) struct DataFile {
    pub name: String,
    file: File,
    length: AtomicU64,
    home: Arc<Home>,
}

impl DataFile {
    pub fn create(home: &Arc<Home>) -> Result<DataFile> {
        let name = format!("{:016x}.run", RandomState::new().hash_one(()));
        let mut options = File::options();
        options.read(true).write(true).create_new(true).mode(0o600);

        let file = options.open(home.directory.join(&name))?;
        Ok(DataFile { name, file, length: 0.into(), home: Arc::clone(home) })
    }

    /// Creates a file without a name, whose space is freed even if the process is killed.
    pub fn temporary(home: &Arc<Home>) -> Result<DataFile> {
        let file = DataFile::create(home)?;
        file.unlink().map(|()| file)
    }

    pub fn open(home: &Arc<Home>, name: &str) -> Result<DataFile> {
        let file = File::open(home.directory.join(name))?;
        let length = file.metadata()?.len();
        home.space.take(length)?;
        Ok(DataFile { name: name.to_owned(), file, length: length.into(), home: Arc::clone(home) })
    }

    pub fn unlink(&self) -> Result<()> {
        Ok(std::fs::remove_file(self.home.directory.join(&self.name))?)
    }

    pub fn length(&self) -> u64 {
        self.length.load(Ordering::Relaxed)
    }

    pub fn append(&self, bytes: &[u8]) -> Result<Span> {
        let length = u32::try_from(bytes.len()).expect("a page is far smaller than 4 GiB");
        Ok(Span { position: self.write(bytes)?, length, checksum: checksum(bytes) })
    }

    /// Appends bytes, and returns their position.
    pub fn write(&self, bytes: &[u8]) -> Result<u64> {
        let added = bytes.len() as u64;
        self.home.space.take(added)?;

        let position = self.length.fetch_add(added, Ordering::Relaxed);
        if position == 0 || position / CHECK_BYTES != (position + added) / CHECK_BYTES {
            self.home.space.limits.require_free(&self.file, added + CHECK_BYTES)?;
        }
        self.file.write_all_at(bytes, position)?;
        Ok(position)
    }

    pub fn read(&self, span: Span) -> Result<Bytes> {
        let mut bytes = vec![0; span.length as usize];
        let outcome = match self.file.read_exact_at(&mut bytes, span.position) {
            Ok(()) if checksum(&bytes) == span.checksum => return Ok(bytes.into()),
            Ok(()) => Error::Damaged,
            Err(error) => error.into(),
        };
        self.home.is_damaged.store(true, Ordering::Relaxed);
        Err(outcome)
    }
}

impl Drop for DataFile {
    fn drop(&mut self) {
        self.home.space.disk_bytes.fetch_sub(self.length(), Ordering::Relaxed);
    }
}
