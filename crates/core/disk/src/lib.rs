//! The file system interface for logs: a small synchronous view of one directory tree. [`MemDisk`]
//! is an in-memory implementation that simulates power loss and I/O errors, for tests and the
//! simulated runtime backend.
//!
//! Paths are relative to the implementation's root (one of `log.dirs`), with `/` as the separator;
//! `""` is the root itself. An implementation behaves exactly like a POSIX file system: a write is
//! visible immediately through every handle, but survives a power loss only after `sync_data`
//! (contents and length) and `sync_dir` of the parent directory (entries: create, rename, remove).
//!
//! This crate does not depend on logs, the operating system or threads.

mod mem;
mod mem_file;
mod mem_node;

use std::any::Any;
use std::io::{self, IoSlice};
use std::sync::Arc;

pub use mem::{DiskStats, Fault, FaultKind, MemDisk};

/// Whether [`Disk::open`] requires or creates the file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OpenMode {
    /// The file must exist (`NotFound` otherwise).
    Existing,
    /// The file is created empty when it does not exist.
    Create,
    /// The file must not exist (`AlreadyExists` otherwise).
    CreateNew,
}

/// A directory entry.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DirEntry {
    /// The last part of the path.
    pub name: String,
    /// True for a directory, false for a file.
    pub is_dir: bool,
}

/// How large a file system is, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Space {
    /// The total capacity of the file system.
    pub total: u64,
    /// Space available to this process.
    pub free: u64,
}

/// A directory tree that holds logs.
pub trait Disk: Send + Sync {
    /// Opens a file for reading and writing.
    fn open(&self, path: &str, mode: OpenMode) -> io::Result<Arc<dyn DiskFile>>;
    /// Opens an existing file for [`DiskFile::read_at`] calls that bypass the page cache: they
    /// return what the device holds and evict nothing.
    fn open_uncached(&self, path: &str) -> io::Result<Arc<dyn DiskFile>> {
        self.open(path, OpenMode::Existing)
    }
    /// The entries of a directory, sorted by name.
    fn list(&self, dir: &str) -> io::Result<Vec<DirEntry>>;
    /// Whether a file or directory of that name exists.
    fn exists(&self, path: &str) -> io::Result<bool>;
    /// Creates a directory. Its parent must exist, and the directory itself must not.
    fn create_dir(&self, path: &str) -> io::Result<()>;
    /// Renames a file or directory inside one parent directory, atomically replacing a file of the
    /// new name.
    fn rename(&self, from: &str, to: &str) -> io::Result<()>;
    /// Removes a file; open handles keep working, as in POSIX.
    fn remove_file(&self, path: &str) -> io::Result<()>;
    /// Removes an empty directory.
    fn remove_dir(&self, path: &str) -> io::Result<()>;
    /// Makes the entries of a directory durable.
    fn sync_dir(&self, dir: &str) -> io::Result<()>;
    /// Whether `path` still refers to this open file. False if another program has removed, renamed
    /// or replaced the file or a parent directory. True if the implementation cannot check.
    fn leads_to(&self, path: &str, file: &dyn DiskFile) -> io::Result<bool> {
        let _ = (path, file);
        Ok(true)
    }
    /// Total and free space of the file system; `None` if the implementation does not track it.
    fn space(&self) -> io::Result<Option<Space>> {
        Ok(None)
    }
    /// Called when a thread cannot take a lock that is held during disk calls; `again` is true on a
    /// retry. Returns false if the caller should block on the lock as usual. A simulated disk runs
    /// one thread at a time, so it instead lets another thread run and returns true, and the caller
    /// tries the lock again.
    fn give_way(&self, again: bool) -> bool {
        let _ = again;
        false
    }
}

/// An open file. All methods take positions, so one handle may serve many threads.
pub trait DiskFile: Send + Sync {
    /// The file's length in bytes.
    fn len(&self) -> io::Result<u64>;
    /// Whether the file has no bytes.
    fn is_empty(&self) -> io::Result<bool> {
        Ok(self.len()? == 0)
    }
    /// Fills `buf` starting at `position`. A short read happens only at the end of the file.
    fn read_at(&self, buf: &mut [u8], position: u64) -> io::Result<usize>;
    /// Reads like [`DiskFile::read_at`], but without blocking on disk I/O. Returns `None` if the
    /// range is not entirely in the page cache.
    fn read_cached_at(&self, buf: &mut [u8], position: u64) -> io::Result<Option<usize>> {
        self.read_at(buf, position).map(Some)
    }
    /// Writes all of `data` at `position`, or fails; after a failure any prefix may have been
    /// written.
    fn write_at(&self, data: &[u8], position: u64) -> io::Result<()>;
    /// Writes all parts one after another at `position`, or fails like [`DiskFile::write_at`].
    fn write_vectored_at(&self, parts: &[IoSlice<'_>], position: u64) -> io::Result<()>;
    /// Truncates the file to `len` bytes, or extends it with zeros.
    fn truncate(&self, len: u64) -> io::Result<()>;
    /// Makes contents and length durable. After a failure the caller must treat the file's unsynced
    /// bytes as lost.
    fn sync_data(&self) -> io::Result<()>;
    /// Reserves space up to `len` bytes and extends the file to it with zeros, so that later writes
    /// below `len` change no length. Never shrinks.
    fn allocate(&self, len: u64) -> io::Result<()>;
    /// Reserves space up to `len` bytes without changing the file's length. [`DiskFile::truncate`]
    /// releases the space past the end. Does nothing if the file system cannot reserve space.
    fn reserve(&self, len: u64) -> io::Result<()>;
    /// The modification time in milliseconds since 1970; `None` if the implementation does not
    /// track it.
    fn modified_ms(&self) -> io::Result<Option<i64>> {
        Ok(None)
    }
    /// Sets the modification time. A later write may change it.
    fn set_modified_ms(&self, modified_ms: i64) -> io::Result<()> {
        let _ = modified_ms;
        Ok(())
    }
    /// Allows a downcast to the concrete file type, for `sendfile`.
    fn as_any(&self) -> &dyn Any;
    /// The contents of a file that is an immutable buffer, which can be sent without a copy.
    fn as_bytes(&self) -> Option<&[u8]> {
        None
    }
}

/// Whether a read may block on disk I/O.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadMode {
    /// The read may block on disk I/O.
    MayWait,
    /// Reads only from the page cache. A cache miss fails with `WouldBlock`, and the caller retries
    /// on a thread that may block.
    CachedOnly,
}

impl ReadMode {
    /// Reads from `file` at `position`. Depending on this mode, the read may block on the disk or
    /// uses only the page cache.
    ///
    /// # Errors
    /// I/O errors, and `WouldBlock` on a cache miss in [`ReadMode::CachedOnly`].
    pub fn read_at(self, file: &dyn DiskFile, buf: &mut [u8], position: u64) -> io::Result<usize> {
        match self {
            ReadMode::MayWait => file.read_at(buf, position),
            ReadMode::CachedOnly => {
                file.read_cached_at(buf, position)?.ok_or_else(|| io::ErrorKind::WouldBlock.into())
            }
        }
    }
}

/// Reads a whole file of at most `limit` bytes; `None` if the file does not exist.
///
/// # Errors
/// `InvalidData` if the file is longer than `limit`, and I/O errors.
pub fn read_whole(disk: &dyn Disk, path: &str, limit: u64) -> io::Result<Option<Vec<u8>>> {
    read_whole_in(disk, path, limit, ReadMode::MayWait)
}

/// Reads a whole file like [`read_whole`]. The [`ReadMode`] determines whether the read may block
/// on disk I/O.
///
/// # Errors
/// As [`read_whole`] and [`ReadMode::read_at`].
pub fn read_whole_in(
    disk: &dyn Disk,
    path: &str,
    limit: u64,
    mode: ReadMode,
) -> io::Result<Option<Vec<u8>>> {
    let file = match disk.open(path, OpenMode::Existing) {
        Ok(file) => file,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(error),
    };
    let len = file.len()?;
    if len > limit {
        return Err(io::Error::new(
            io::ErrorKind::InvalidData,
            format!("{path}: {len} bytes, at most {limit} expected"),
        ));
    }
    let mut bytes = vec![0; len as usize];
    let read = mode.read_at(&*file, &mut bytes, 0)?;
    bytes.truncate(read);
    Ok(Some(bytes))
}

/// Replaces a file's contents atomically and durably: a temporary file (`<path>.tmp`) is written
/// and synced, renamed over `path`, and the directory is synced.
///
/// # Errors
/// I/O errors. The old contents remain unless the final directory sync failed.
pub fn replace_whole(disk: &dyn Disk, path: &str, bytes: &[u8]) -> io::Result<()> {
    let temporary = format!("{path}.tmp");
    let file = disk.open(&temporary, OpenMode::Create)?;
    file.truncate(0)?;
    file.write_at(bytes, 0)?;
    file.sync_data()?;
    disk.rename(&temporary, path)?;
    disk.sync_dir(parent(path))
}

/// The parent directory of a path.
pub fn parent(path: &str) -> &str {
    path.rfind('/').map_or("", |slash| &path[..slash])
}
