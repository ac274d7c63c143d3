//! File I/O on the real file system. Reads and writes are positional, without seeks, and every
//! error names the operation and the path.

use crate::error::context;
use crate::os::{self, FileRef, Length};
use crate::types::DiskSpace;
use headwater_disk::{DirEntry, Disk, DiskFile, OpenMode, Space};
use rustix::io::Errno;
use std::any::Any;
use std::fs::{File, OpenOptions};
use std::io::{self, IoSlice};
use std::os::fd::{AsFd, AsRawFd, BorrowedFd};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use tokio::sync::Notify;

/// A directory of the real file system as a [`Disk`].
#[derive(Debug)]
pub struct RealDisk {
    root: PathBuf,
    /// Set once the file system has refused `sendfile`.
    refuses_sendfile: Arc<AtomicBool>,
}

/// An open real file.
#[derive(Debug)]
pub struct RealFile {
    file: File,
    path: PathBuf,
    /// Whether the file system has refused `sendfile`; shared by all files of the disk.
    refuses_sendfile: Arc<AtomicBool>,
    /// Reads bypass the page cache.
    uncached: bool,
}

/// The process-wide number of files that are open through [`RealDisk`].
static OPEN_FILES: AtomicU64 = AtomicU64::new(0);

/// The maximum number of open files: three quarters of the process limit. The rest is reserved for
/// sockets and directories, so that connections and syncs do not run out of descriptors. Zero until
/// first use.
static MOST_FILES: AtomicU64 = AtomicU64::new(0);

/// The number of open files, and their limit.
pub(crate) fn open_files() -> (u64, u64) {
    let mut most = MOST_FILES.load(Ordering::Relaxed);
    if most == 0 {
        let limit = rustix::process::getrlimit(rustix::process::Resource::Nofile).current;
        most = limit.unwrap_or(u64::MAX) / 4 * 3;
        MOST_FILES.store(most, Ordering::Relaxed);
    }
    (OPEN_FILES.load(Ordering::Relaxed), most)
}

/// Notified when the open files exceed half of their limit.
static CROWDED: Notify = Notify::const_new();

/// Completes once the open files exceed half of their limit.
pub(crate) async fn files_crowded() {
    loop {
        let mut told = pin!(CROWDED.notified());
        // Register for the notification before checking the open file count, so that one sent in
        // between is not missed.
        told.as_mut().enable();
        let (open, most) = open_files();
        if open > most / 2 {
            return;
        }
        told.await;
    }
}

impl Drop for RealFile {
    fn drop(&mut self) {
        OPEN_FILES.fetch_sub(1, Ordering::Relaxed);
    }
}

impl RealDisk {
    /// The disk rooted at the existing directory `root`.
    ///
    /// # Errors
    /// `NotFound`, `NotADirectory`, or another OS error.
    pub fn open(root: &Path) -> io::Result<RealDisk> {
        let meta = std::fs::metadata(root)
            .map_err(|error| context("open directory", root.display(), error))?;
        if !meta.is_dir() {
            return Err(context(
                "open directory",
                root.display(),
                io::Error::from(io::ErrorKind::NotADirectory),
            ));
        }
        Ok(RealDisk { root: root.to_owned(), refuses_sendfile: Arc::default() })
    }

    fn path(&self, relative: &str) -> PathBuf {
        if relative.is_empty() { self.root.clone() } else { self.root.join(relative) }
    }

    fn open_file(&self, path: &str, mode: OpenMode) -> io::Result<RealFile> {
        let path = self.path(path);
        let (open, most) = open_files();
        if open >= most {
            return Err(context(
                "open",
                path.display(),
                io::Error::from_raw_os_error(libc::EMFILE),
            ));
        }

        let mut options = OpenOptions::new();
        options.read(true).write(true);
        match mode {
            OpenMode::Existing => {}
            OpenMode::Create => {
                options.create(true);
            }
            OpenMode::CreateNew => {
                options.create_new(true);
            }
        }
        let file = options.open(&path).map_err(|error| context("open", path.display(), error))?;

        if OPEN_FILES.fetch_add(1, Ordering::Relaxed) == most / 2 {
            CROWDED.notify_waiters();
        }
        Ok(RealFile {
            file,
            path,
            refuses_sendfile: Arc::clone(&self.refuses_sendfile),
            uncached: false,
        })
    }
}

impl Disk for RealDisk {
    fn open(&self, path: &str, mode: OpenMode) -> io::Result<Arc<dyn DiskFile>> {
        Ok(Arc::new(self.open_file(path, mode)?))
    }

    fn open_uncached(&self, path: &str) -> io::Result<Arc<dyn DiskFile>> {
        let mut file = self.open_file(path, OpenMode::Existing)?;
        file.uncached = true;
        Ok(Arc::new(file))
    }

    fn list(&self, dir: &str) -> io::Result<Vec<DirEntry>> {
        let path = self.path(dir);
        let read = || {
            let mut entries = Vec::new();
            for entry in std::fs::read_dir(&path)? {
                let entry = entry?;
                let name = entry.file_name().to_string_lossy().into_owned();
                // Follow symbolic links, as Java does. A dangling link counts as a file.
                let is_dir = match entry.file_type()? {
                    kind if kind.is_symlink() => entry.path().is_dir(),
                    kind => kind.is_dir(),
                };
                entries.push(DirEntry { name, is_dir });
            }
            entries.sort();
            Ok(entries)
        };
        read().map_err(|error: io::Error| context("list", path.display(), error))
    }

    fn exists(&self, path: &str) -> io::Result<bool> {
        let path = self.path(path);
        path.try_exists().map_err(|error| context("look up", path.display(), error))
    }

    fn create_dir(&self, path: &str) -> io::Result<()> {
        let path = self.path(path);
        std::fs::create_dir(&path)
            .map_err(|error| context("create directory", path.display(), error))
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        let (from, to) = (self.path(from), self.path(to));
        std::fs::rename(&from, &to).map_err(|error| {
            context("rename", format_args!("{} to {}", from.display(), to.display()), error)
        })
    }

    fn remove_file(&self, path: &str) -> io::Result<()> {
        let path = self.path(path);
        std::fs::remove_file(&path).map_err(|error| context("remove", path.display(), error))
    }

    fn remove_dir(&self, path: &str) -> io::Result<()> {
        let path = self.path(path);
        std::fs::remove_dir(&path)
            .map_err(|error| context("remove directory", path.display(), error))
    }

    fn sync_dir(&self, dir: &str) -> io::Result<()> {
        sync_folder(&self.path(dir))
    }

    fn leads_to(&self, path: &str, file: &dyn DiskFile) -> io::Result<bool> {
        let Some(file) = file.as_any().downcast_ref::<RealFile>() else { return Ok(true) };
        let path = self.path(path);
        let failed = |error: Errno| context("look up", path.display(), io::Error::from(error));
        let held = rustix::fs::fstat(&file.file).map_err(failed)?;
        match rustix::fs::stat(&path) {
            Ok(found) => Ok((found.st_dev, found.st_ino) == (held.st_dev, held.st_ino)),
            Err(Errno::NOENT | Errno::NOTDIR) => Ok(false),
            Err(error) => Err(failed(error)),
        }
    }

    fn space(&self) -> io::Result<Option<Space>> {
        let found = rustix::fs::statvfs(&self.root)
            .map_err(|error| context("look for room in", self.root.display(), error))?;
        let bytes = |blocks: u64| blocks.saturating_mul(found.f_frsize);
        Ok(Some(Space { total: bytes(found.f_blocks), free: bytes(found.f_bavail) }))
    }
}

fn sync_folder(path: &Path) -> io::Result<()> {
    File::open(path)
        .and_then(|folder| os::native::sync(&folder, File::sync_all))
        .map_err(|error| context("sync directory", path.display(), error))
}

impl RealFile {
    pub(crate) fn file_ref(&self) -> FileRef<'_> {
        FileRef { file: &self.file, path: &self.path }
    }

    fn failed(&self, operation: &'static str) -> impl FnOnce(io::Error) -> io::Error + '_ {
        self.file_ref().failed(operation)
    }

    pub(crate) fn descriptor(&self) -> BorrowedFd<'_> {
        self.file.as_fd()
    }

    /// Whether `sendfile` is still assumed to work for this file.
    pub(super) fn may_send(&self) -> bool {
        !self.refuses_sendfile.load(Ordering::Relaxed)
    }

    /// Disables `sendfile` for all files of the disk.
    pub(super) fn cannot_send(&self) {
        self.refuses_sendfile.store(true, Ordering::Relaxed);
    }

    /// The file's path at the time when it was opened.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Evicts the file's clean pages from the page cache, for tests and benchmarks of cold reads.
    /// Returns false if they remain, as on an in-memory file system.
    pub fn drop_from_cache(&self) -> bool {
        os::native::evict(self.descriptor()) && !os::calls().is_cached(self.file_ref(), 0, 1)
    }

    fn write_all_vectored(&self, parts: &[IoSlice<'_>], mut position: u64) -> io::Result<()> {
        let mut parts: Vec<IoSlice<'_>> =
            parts.iter().filter(|part| !part.is_empty()).copied().collect();
        let mut rest = parts.as_mut_slice();
        while !rest.is_empty() {
            let batch = &rest[..rest.len().min(1024)];
            match rustix::io::pwritev(&self.file, batch, position) {
                Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
                Ok(count) => {
                    position += count as u64;
                    IoSlice::advance_slices(&mut rest, count);
                }
                Err(Errno::INTR) => {}
                Err(error) => return Err(error.into()),
            }
        }
        Ok(())
    }

    /// Preallocates disk space for the first `len` bytes of the file. Returns false if the file
    /// system does not support preallocation.
    fn take_blocks(&self, len: u64, length: Length) -> io::Result<bool> {
        if len == 0 {
            return Ok(true);
        }
        loop {
            match os::calls().reserve_blocks(self.descriptor(), len, length) {
                Ok(()) => return Ok(true),
                Err(Errno::INTR) => {}
                Err(Errno::OPNOTSUPP | Errno::NOSYS) => return Ok(false),
                Err(error) => return Err(error.into()),
            }
        }
    }

    fn take_blocks_and_length(&self, len: u64) -> io::Result<()> {
        // If the file system cannot reserve blocks, still set the length.
        if !self.take_blocks(len, Length::Extend)? && self.file.metadata()?.len() < len {
            self.file.set_len(len)?;
        }
        Ok(())
    }
}

impl DiskFile for RealFile {
    fn len(&self) -> io::Result<u64> {
        self.file_ref().len()
    }

    fn read_at(&self, buf: &mut [u8], position: u64) -> io::Result<usize> {
        if self.uncached {
            return os::native::read_uncached(self.file_ref(), buf, position);
        }
        self.file_ref().read_blocking(buf, position)
    }

    fn read_cached_at(&self, buf: &mut [u8], position: u64) -> io::Result<Option<usize>> {
        os::calls().read_nowait(self.file_ref(), buf, position)
    }

    fn write_at(&self, data: &[u8], position: u64) -> io::Result<()> {
        self.file.write_all_at(data, position).map_err(self.failed("write"))
    }

    fn write_vectored_at(&self, parts: &[IoSlice<'_>], position: u64) -> io::Result<()> {
        self.write_all_vectored(parts, position).map_err(self.failed("write"))
    }

    fn truncate(&self, len: u64) -> io::Result<()> {
        self.file.set_len(len).map_err(self.failed("truncate"))
    }

    fn sync_data(&self) -> io::Result<()> {
        // Never retry a failed sync: the kernel marks the pages as clean, so a retry would falsely
        // succeed.
        os::native::sync(&self.file, File::sync_data).map_err(self.failed("sync"))
    }

    fn allocate(&self, len: u64) -> io::Result<()> {
        self.take_blocks_and_length(len).map_err(self.failed("allocate"))
    }

    fn reserve(&self, len: u64) -> io::Result<()> {
        self.take_blocks(len, Length::Keep).map(drop).map_err(self.failed("reserve"))
    }

    fn modified_ms(&self) -> io::Result<Option<i64>> {
        let modified = self
            .file
            .metadata()
            .and_then(|meta| meta.modified())
            .map_err(self.failed("look up"))?;
        let since = modified.duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
        Ok(i64::try_from(since.as_millis()).ok())
    }

    fn set_modified_ms(&self, modified_ms: i64) -> io::Result<()> {
        let since = std::time::Duration::from_millis(u64::try_from(modified_ms).unwrap_or(0));
        let modified = std::time::UNIX_EPOCH + since;
        self.file.set_modified(modified).map_err(self.failed("set the time of"))
    }

    fn as_any(&self) -> &dyn Any {
        self
    }
}

/// The total and usable space of the file system that holds a directory.
pub(crate) fn space(root: &Path) -> io::Result<DiskSpace> {
    let found = rustix::fs::statvfs(root)
        .map_err(|error| context("ask for the space of", root.display(), io::Error::from(error)))?;
    let bytes = |blocks: u64| blocks.saturating_mul(found.f_frsize);
    Ok(DiskSpace { total: bytes(found.f_blocks), usable: bytes(found.f_bavail) })
}

/// Creates a directory and its missing parents, and makes the new entries durable.
pub(crate) fn create_root(root: &Path) -> io::Result<()> {
    let mut created = Vec::new();
    let mut path = root;
    while !path.exists() {
        created.push(path);
        match path.parent() {
            Some(parent) if !parent.as_os_str().is_empty() => path = parent,
            _ => break,
        }
    }
    std::fs::create_dir_all(root)
        .map_err(|error| context("create directory", root.display(), error))?;
    for path in created {
        match path.parent() {
            Some(parent) if !parent.as_os_str().is_empty() => sync_folder(parent)?,
            _ => sync_folder(Path::new("."))?,
        }
    }
    Ok(())
}

/// Locks `root/.lock` with an open file description lock. It excludes Apache Kafka, which uses a
/// per-process record lock, and also a second attempt by this process, whose failure does not
/// release the first lock.
pub(crate) fn lock_dir(root: &Path) -> io::Result<File> {
    let path = root.join(".lock");
    let lock = || {
        let file =
            OpenOptions::new().read(true).write(true).create(true).truncate(false).open(&path)?;
        lock_whole_file(&file)?;
        Ok(file)
    };
    lock().map_err(|error: io::Error| context("lock", path.display(), error))
}

#[allow(unsafe_code)]
fn lock_whole_file(file: &File) -> io::Result<()> {
    // SAFETY: `flock` has only integer fields, so all zeros is a valid value. The zeros select the
    // whole file, and leave the process id unset as `F_OFD_SETLK` requires.
    let mut lock: libc::flock = unsafe { std::mem::zeroed() };
    lock.l_type = libc::F_WRLCK as libc::c_short;
    lock.l_whence = libc::SEEK_SET as libc::c_short;
    // SAFETY: the descriptor is open because `file` is borrowed, and `lock` lives through the call.
    if unsafe { libc::fcntl(file.as_raw_fd(), libc::F_OFD_SETLK, &raw const lock) } == 0 {
        return Ok(());
    }
    let error = io::Error::last_os_error();
    Err(match error.raw_os_error() {
        Some(libc::EAGAIN | libc::EACCES) => {
            io::Error::new(io::ErrorKind::ResourceBusy, "another process holds it")
        }
        _ => error,
    })
}

/// Reads a whole file, for configuration that is loaded before a runtime exists. Otherwise use
/// [`Runtime::read_file`](crate::Runtime::read_file).
///
/// # Errors
/// Any OS error, and `FileTooLarge` beyond `max_bytes`.
pub fn read_file(path: &Path, max_bytes: u64) -> io::Result<Vec<u8>> {
    use std::io::Read as _;
    let mut bytes = Vec::new();
    std::fs::File::open(path)?.take(max_bytes + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > max_bytes { Err(io::ErrorKind::FileTooLarge.into()) } else { Ok(bytes) }
}
