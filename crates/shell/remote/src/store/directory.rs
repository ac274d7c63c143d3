//! An object store in a directory, such as a network file system that all brokers mount.
//!
//! An object is written to a temporary file with a random name, synced and renamed. The root
//! directory is never created here: if it is missing, its file system is probably not mounted, and
//! every request fails.

use std::fmt;
use std::io::{self, ErrorKind};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use headwater_runtime::{DirEntry, Disk, DiskFile, IoPool, OpenMode, Runtime};

use super::{MAX_WHOLE_BYTES, ObjectStore, StoreError, StoreFuture};

const THREADS: usize = 4;
/// The queue capacity of the directory store's I/O thread pool. It bounds the memory that abandoned
/// writes hold while the file system hangs.
const QUEUE: usize = 4;
/// How often creating an object's file is attempted. Retries are needed because a concurrent
/// deletion can remove the new, still empty parent directory.
const CREATE_ATTEMPTS: usize = 8;
const TEMPORARY_SUFFIX: &str = ".part";
/// The longest file name of common file systems, in bytes.
const MAX_NAME_BYTES: usize = 255;
/// The place at which a longer directory name is split in two. It follows the longest topic name,
/// so that listing by a topic's name still works.
const FOLD_AT: usize = 250;
/// The end of the first part of a split name. No topic name has a `+`.
const FOLD: &str = "+/";

/// Stores each object as the file `ROOT/PREFIXKEY`, like the `FileSystemStorage` of Aiven's plugin.
pub struct DirectoryStore {
    runtime: Runtime,
    threads: IoPool,
    root: PathBuf,
    prefix: String,
}

impl fmt::Debug for DirectoryStore {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}/{}", self.root.display(), self.prefix)
    }
}

/// A blocking operation on the file that stores an object. It receives the disk and the file's
/// path.
type Operation<T> = Box<dyn FnOnce(&dyn Disk, &str) -> io::Result<T> + Send>;

impl DirectoryStore {
    /// Creates the store without accessing the directory.
    ///
    /// # Errors
    /// Its threads cannot be started.
    pub fn new(runtime: &Runtime, root: &Path, prefix: &str) -> io::Result<Self> {
        let threads = runtime.io_pool("remote-dir", THREADS, QUEUE)?;
        Ok(Self {
            runtime: runtime.clone(),
            threads,
            root: root.to_owned(),
            prefix: prefix.to_owned(),
        })
    }

    fn run<T: Send + 'static>(&self, key: &str, operation: Operation<T>) -> StoreFuture<T> {
        let runtime = self.runtime.clone();
        let threads = self.threads.clone();
        let root = self.root.clone();
        let path = format!("{}{}", self.prefix, fold(key));
        let work = move || {
            if path.starts_with('/') || path.split('/').any(|name| name == "..") {
                return Err(StoreError::OutsideDirectory { path });
            }
            let result = operation(&*runtime.disk(&root).map_err(StoreError::Io)?, &path);
            // Check that the store's root directory still exists, so that its loss is not reported
            // as a missing object.
            runtime.disk(&root).map_err(StoreError::Io)?;
            result.map_err(|error| match error.kind() {
                ErrorKind::NotFound => StoreError::NotFound,
                _ => StoreError::Io(error),
            })
        };
        Box::pin(async move { threads.run(work).await })
    }

    fn new_upload_id(&self) -> String {
        let mut id = [0; 8];
        self.runtime.random_bytes(&mut id);
        format!("{:016x}", u64::from_be_bytes(id))
    }
}

impl ObjectStore for DirectoryStore {
    fn put(&self, key: &str, bytes: Vec<u8>) -> StoreFuture<()> {
        let upload = self.new_upload_id();
        let put = move |disk: &dyn Disk, path: &str| {
            let temporary = temporary_path(path, &upload);
            let written = append(&*create(disk, &temporary)?, &bytes);
            written
                .and_then(|()| publish(disk, &temporary, path))
                .inspect_err(|_| drop(remove(disk, &temporary)))
        };
        self.run(key, Box::new(put))
    }

    fn start_upload(&self, key: &str) -> StoreFuture<String> {
        let upload = self.new_upload_id();
        self.run(
            key,
            Box::new(move |disk, path| {
                create(disk, &temporary_path(path, &upload)).map(|_| upload)
            }),
        )
    }

    /// Appends one part of a multipart upload to the upload's temporary file. Returns the part's
    /// size as its tag (the equivalent of an S3 ETag).
    fn put_part(&self, key: &str, upload: &str, _: usize, bytes: Vec<u8>) -> StoreFuture<String> {
        let put = move |disk: &dyn Disk, path: &str| {
            append(&*disk.open(path, OpenMode::Existing)?, &bytes).map(|()| bytes.len().to_string())
        };
        self.run(&temporary_path(key, upload), Box::new(put))
    }

    fn complete_upload(&self, key: &str, upload: &str, tags: Vec<String>) -> StoreFuture<()> {
        let upload = upload.to_owned();
        let expected: Option<u64> = tags.iter().map(|tag| tag.parse::<u64>().ok()).sum();
        let complete = move |disk: &dyn Disk, path: &str| {
            let temporary = temporary_path(path, &upload);
            if Some(disk.open(&temporary, OpenMode::Existing)?.len()?) != expected {
                return Err(io::Error::other(
                    "the size of the upload differs from that of its parts",
                ));
            }
            publish(disk, &temporary, path)
        };
        self.run(key, Box::new(complete))
    }

    fn abort_uploads(&self, key: &str) -> StoreFuture<()> {
        let abort = |disk: &dyn Disk, path: &str| {
            let start = format!("{path}.");
            for DirEntry { name, .. } in entries(disk, parent(path))? {
                if name.starts_with(&start) && name.ends_with(TEMPORARY_SUFFIX) {
                    remove(disk, &name)?;
                }
            }
            Ok(())
        };
        self.run(key, Box::new(abort))
    }

    fn get(&self, key: &str, range: Option<Range<u64>>) -> StoreFuture<Vec<u8>> {
        let get = move |disk: &dyn Disk, path: &str| {
            let file = disk.open(path, OpenMode::Existing)?;
            let len = file.len()?;
            let range = range
                .or((len <= MAX_WHOLE_BYTES).then_some(0..len))
                .ok_or(ErrorKind::FileTooLarge)?;
            let mut bytes = vec![0; range.end.min(len).saturating_sub(range.start) as usize];
            let read = file.read_at(&mut bytes, range.start)?;
            bytes.truncate(read);
            Ok(bytes)
        };
        self.run(key, Box::new(get))
    }

    fn delete(&self, key: &str) -> StoreFuture<()> {
        self.run(key, Box::new(remove))
    }

    fn list(&self, prefix: &str) -> StoreFuture<Vec<(String, u64)>> {
        let key_start = self.prefix.len();
        let list = move |disk: &dyn Disk, prefix: &str| {
            let mut pending = entries(disk, parent(prefix))?;
            let mut objects = Vec::new();
            while let Some(DirEntry { name, is_dir }) = pending.pop() {
                if !name.starts_with(prefix)
                    || name.ends_with(TEMPORARY_SUFFIX)
                    || name == "lost+found"
                {
                    continue;
                }
                if is_dir {
                    pending.extend(entries(disk, &name)?);
                } else if let Some(file) = if_found(disk.open(&name, OpenMode::Existing))? {
                    objects.push((name[key_start..].replacen(FOLD, "", 1), file.len()?));
                }
            }
            objects.reverse();
            Ok(objects)
        };
        self.run(prefix, Box::new(list))
    }
}

/// The path of a key. A topic's name and id may together be too long for one directory.
fn fold(key: &str) -> String {
    let is_too_long = key.find('/').is_some_and(|length| length > MAX_NAME_BYTES);
    match key.split_at_checked(FOLD_AT).filter(|_| is_too_long) {
        Some((first, rest)) => format!("{first}{FOLD}{rest}"),
        None => key.to_owned(),
    }
}

fn temporary_path(path: &str, upload: &str) -> String {
    format!("{path}.{upload}{TEMPORARY_SUFFIX}")
}

/// The directories between the root and a file, outermost first.
fn directories(path: &str) -> impl DoubleEndedIterator<Item = &str> {
    path.match_indices('/').map(|(slash, _)| &path[..slash])
}

fn parent(path: &str) -> &str {
    directories(path).next_back().unwrap_or_default()
}

fn if_found<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}

/// The entries of a directory, named by their paths; none if it does not exist.
fn entries(disk: &dyn Disk, directory: &str) -> io::Result<Vec<DirEntry>> {
    let mut entries = if_found(disk.list(directory))?.unwrap_or_default();
    if !directory.is_empty() {
        entries.iter_mut().for_each(|entry| entry.name = format!("{directory}/{}", entry.name));
    }
    Ok(entries)
}

/// Creates a file and its directories.
fn create(disk: &dyn Disk, path: &str) -> io::Result<Arc<dyn DiskFile>> {
    for _ in 1..CREATE_ATTEMPTS {
        if let Some(file) = if_found(disk.open(path, OpenMode::CreateNew))? {
            return Ok(file);
        }
        for directory in directories(path) {
            if let Err(error) = disk.create_dir(directory)
                && !matches!(error.kind(), ErrorKind::AlreadyExists | ErrorKind::NotFound)
            {
                return Err(error);
            }
        }
    }
    disk.open(path, OpenMode::CreateNew)
}

/// Appends one part of an upload to the file and syncs it. A single sync of the whole segment at
/// the end could exceed the store request timeout.
fn append(file: &dyn DiskFile, bytes: &[u8]) -> io::Result<()> {
    file.write_at(bytes, file.len()?)?;
    file.sync_data()
}

fn publish(disk: &dyn Disk, temporary: &str, path: &str) -> io::Result<()> {
    disk.rename(temporary, path)?;
    // Sync every ancestor directory of the object, because another broker may have created them
    // without syncing them yet.
    directories(path).rev().chain([""]).try_for_each(|directory| disk.sync_dir(directory))
}

/// Durably removes a file if it exists, and the directories that become empty.
fn remove(disk: &dyn Disk, path: &str) -> io::Result<()> {
    if_found(disk.remove_file(path))?;
    for directory in directories(path).rev() {
        if if_found(disk.remove_dir(directory)).is_err()
            && if_found(disk.sync_dir(directory))?.is_some()
        {
            return Ok(());
        }
    }
    disk.sync_dir("")
}
