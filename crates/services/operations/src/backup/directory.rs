//! Reads and writes the files in a backup directory, including its manifest, progress file and lock
//! file.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::fs::{self, DirBuilder, File, Permissions};
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};
use std::thread::{self, JoinHandle};
use std::vec;

use headwater_client::Uuid;
use headwater_records::crc32c;
use ring::digest::{Context, SHA256};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::manifest::{FORMAT, Manifest, RecordFile, Topic};
use crate::error::{Error, Result};

const MANIFEST: &str = "manifest.json";
const PROGRESS: &str = "progress.json";
/// The directory of the files with the state of each run.
const RUNS: &str = "runs";
/// The lock file, which also identifies a backup directory before the first manifest exists.
const LOCK: &str = "backup.lock";
/// The permissions of a backup directory. Only its owner may read it, because Kafka's ACLs do not
/// protect the records in it.
const PRIVATE: u32 = 0o700;
const SYNCS_AT_ONCE: usize = 8;
/// A file is verified and read in blocks of this size.
pub(super) const BLOCK_BYTES: usize = 256 * 1024;

#[derive(Serialize, Deserialize)]
struct Envelope {
    format: u32,
    /// The SHA-256 of the JSON text in `backup`.
    sha256: String,
    backup: Box<RawValue>,
}

pub(super) struct BackupDirectory {
    root: PathBuf,
    /// The directory lock, held while a backup is written.
    _lock: Option<File>,
    /// The pending file syncs, which must succeed before a manifest references those files.
    syncs: RefCell<VecDeque<JoinHandle<Result<()>>>>,
}

impl BackupDirectory {
    pub(super) fn for_reading(root: &Path) -> Self {
        Self { root: root.to_owned(), _lock: None, syncs: RefCell::default() }
    }

    /// Creates the directory if necessary, and locks it.
    pub(super) fn for_writing(root: &Path) -> Result<Self> {
        create_directories(root)?;
        let lock_path = root.join(LOCK);
        let shown = root.display();
        let is_empty = fs::read_dir(root).map_err(Error::of_file(root))?.next().is_none();
        if !is_empty && !lock_path.exists() && !root.join(MANIFEST).exists() {
            return Err(Error::Refused(format!(
                "{shown} has other files. A backup needs a directory of its own."
            )));
        }
        fs::set_permissions(root, Permissions::from_mode(PRIVATE)).map_err(Error::of_file(root))?;
        let lock = File::create(&lock_path).map_err(Error::of_file(&lock_path))?;
        match lock.try_lock() {
            Ok(()) => Ok(Self { _lock: Some(lock), ..Self::for_reading(root) }),
            Err(fs::TryLockError::WouldBlock) => {
                Err(Error::Refused(format!("Another backup is writing to {shown}.")))
            }
            Err(fs::TryLockError::Error(error)) => Err(Error::File(lock_path, error)),
        }
    }

    /// Reads the manifest of the last complete backup. Fails if the directory has no complete
    /// backup.
    pub(super) fn manifest(&self) -> Result<Manifest> {
        self.committed()?.ok_or_else(|| {
            let why = if self.root.join(LOCK).exists() {
                "its first run has not ended"
            } else {
                "it has no manifest.json"
            };
            Error::Refused(format!("{} holds no complete backup: {why}.", self.root.display()))
        })
    }

    /// The manifest of the last complete backup, if there is one.
    pub(super) fn committed(&self) -> Result<Option<Manifest>> {
        self.read(MANIFEST)
    }

    /// The manifest from which the next backup run continues.
    pub(super) fn latest(&self) -> Result<Option<Manifest>> {
        self.read(PROGRESS)?.map_or_else(|| self.read(MANIFEST), |progress| Ok(Some(progress)))
    }

    /// Syncs a complete file and its directory on another thread, so that copying continues
    /// meanwhile.
    pub(super) fn start_sync(&self, path: PathBuf, file: File) -> Result<()> {
        self.wait_for_syncs(SYNCS_AT_ONCE - 1)?;
        let sync = thread::Builder::new().spawn(move || {
            file.sync_all().map_err(Error::of_file(&path))?;
            path.parent().map_or(Ok(()), sync_directory)
        });
        self.syncs.borrow_mut().push_back(sync.map_err(Error::of_file(&self.root))?);
        Ok(())
    }

    fn wait_for_syncs(&self, remaining: usize) -> Result<()> {
        let mut syncs = self.syncs.borrow_mut();
        let count = syncs.len().saturating_sub(remaining);
        syncs.drain(..count).try_for_each(|sync| sync.join().expect("a sync does not panic"))
    }

    pub(super) fn save_progress(&self, manifest: &Manifest) -> Result<()> {
        self.wait_for_syncs(0)?;
        let backup =
            serde_json::value::to_raw_value(manifest).expect("a manifest has only strings as keys");
        let envelope = Envelope { format: FORMAT, sha256: hex(hash_of(backup.get())), backup };
        let text = serde_json::to_vec(&envelope).expect("it is JSON already");
        self.rename(&self.write_temporary(&text)?, PROGRESS)
    }

    fn write_temporary(&self, bytes: &[u8]) -> Result<PathBuf> {
        let path = self.root.join("progress.tmp");
        let mut file = File::create(&path).map_err(Error::of_file(&path))?;
        file.write_all(bytes).and_then(|()| file.sync_all()).map_err(Error::of_file(&path))?;
        Ok(path)
    }

    /// Stores a part of a run's state unless an earlier run has, and returns its SHA-256.
    pub(super) fn write_state(&self, state: &impl Serialize) -> Result<String> {
        let text = serde_json::to_vec(state).expect("a run's state has only strings as keys");
        let sha256 = hex(hash_of(&text));
        let path = self.state_path(&sha256)?;

        if !fs::read(&path).is_ok_and(|stored| stored == text) {
            let runs = self.root.join(RUNS);
            create_directories(&runs)?;
            fs::rename(self.write_temporary(&text)?, &path).map_err(Error::of_file(&path))?;
            sync_directory(&runs)?;
        }
        Ok(sha256)
    }

    pub(super) fn read_state<T: DeserializeOwned>(&self, sha256: &str) -> Result<T> {
        let path = self.state_path(sha256)?;
        let text = fs::read(&path).map_err(Error::of_file(&path))?;
        if hex(hash_of(&text)) != sha256 {
            return Err(damaged(&path, "its checksum is wrong"));
        }
        serde_json::from_slice(&text).map_err(|error| damaged(&path, error))
    }

    /// Whether a file of a run's state exists. It counts as present if that cannot be checked.
    pub(super) fn has_state(&self, sha256: &str) -> bool {
        self.state_path(sha256).is_ok_and(|path| path.try_exists().unwrap_or(true))
    }

    /// The checksum must be hexadecimal, so that a manifest cannot refer to a path outside the
    /// backup.
    fn state_path(&self, sha256: &str) -> Result<PathBuf> {
        if !sha256.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            return Err(damaged(&self.root.join(MANIFEST), "a checksum is invalid"));
        }
        Ok(self.root.join(RUNS).join(format!("{sha256}.json")))
    }

    /// Saves the manifest and publishes it as the latest complete backup.
    pub(super) fn commit(&self, manifest: &Manifest) -> Result<()> {
        self.save_progress(manifest)?;
        self.rename(&self.root.join(PROGRESS), MANIFEST)
    }

    fn rename(&self, from: &Path, name: &str) -> Result<()> {
        fs::rename(from, self.root.join(name)).map_err(Error::of_file(from))?;
        sync_directory(&self.root)
    }

    fn read(&self, name: &str) -> Result<Option<Manifest>> {
        let path = self.root.join(name);
        let text = match fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            read => read.map_err(Error::of_file(&path))?,
        };
        let envelope: Envelope =
            serde_json::from_slice(&text).map_err(|error| damaged(&path, error))?;
        if !(1..=FORMAT).contains(&envelope.format) {
            let path = path.display();
            let format = envelope.format;
            return Err(Error::Refused(format!(
                "{path} has backup format {format}; this release reads formats 1 to {FORMAT}."
            )));
        }
        if hex(hash_of(envelope.backup.get())) != envelope.sha256 {
            return Err(damaged(&path, "its checksum is wrong"));
        }
        let mut manifest: Manifest =
            serde_json::from_str(envelope.backup.get()).map_err(|error| damaged(&path, error))?;
        if !manifest.has_numbers_in_range() {
            return Err(damaged(&path, "an offset or a size is out of range"));
        }
        if envelope.format == 1 {
            manifest.upgrade();
        }
        Ok(Some(manifest))
    }

    /// Lists the backup's record files for `topics`. Maps each file's path to its partition
    /// directory and its manifest entry.
    pub(super) fn files<'a>(
        &self,
        topics: &'a [Topic],
    ) -> Result<BTreeMap<PathBuf, (PathBuf, &'a RecordFile)>> {
        let mut files = BTreeMap::new();
        for topic in topics {
            for (index, stored) in topic.partitions.iter().enumerate() {
                let partition = self.of_partition(&topic.id, index)?;
                files.extend(
                    stored
                        .all_files()
                        .map(|file| (file_path(&partition, file), (partition.clone(), file))),
                );
            }
        }
        Ok(files)
    }

    /// Returns the directory of a partition's backup files. The topic id must parse as a UUID, so
    /// that a manifest cannot refer to a path outside the backup.
    pub(super) fn of_partition(&self, topic_id: &str, index: usize) -> Result<PathBuf> {
        let id: Uuid = topic_id
            .parse()
            .map_err(|_| damaged(&self.root.join(MANIFEST), "a topic id is invalid"))?;
        Ok(self.root.join("topics").join(id.to_string()).join(index.to_string()))
    }
}

pub(super) fn file_path(partition: &Path, file: &RecordFile) -> PathBuf {
    partition.join(match file.generation {
        0 => format!("{:020}.log", file.first_offset),
        generation => format!("{:020}.{generation}.log", file.first_offset),
    })
}

pub(super) fn check_length(partition: &Path, file: &RecordFile) -> Result<()> {
    let path = file_path(partition, file);
    let length = fs::metadata(&path).map_err(Error::of_file(&path))?.len();
    if length != file.bytes {
        return Err(damaged(&path, format!("it has {length} bytes instead of {}", file.bytes)));
    }
    Ok(())
}

/// Reads a backup file block by block, and returns only bytes that match the manifest's checksum.
pub(super) struct CheckedFile {
    pub path: PathBuf,
    file: File,
    /// The CRC-32C that each remaining block had when the file's SHA-256 was verified. It takes far
    /// less CPU time than a second SHA-256.
    crcs: vec::IntoIter<u32>,
}

impl CheckedFile {
    /// Verifies the whole file first, unless [`check_file`] has done so.
    pub(super) fn open(partition: &Path, file: &RecordFile) -> Result<Self> {
        let crcs = match file.verified_crcs.get() {
            Some(crcs) => check_length(partition, file).map(|()| crcs.clone())?,
            None => verified_crcs(partition, file)?,
        };
        let path = file_path(partition, file);
        let file = File::open(&path).map_err(Error::of_file(&path))?;
        Ok(Self { path, file, crcs: crcs.into_iter() })
    }

    /// Appends the next block to `bytes`. Returns false at the end of the file.
    pub(super) fn read_block(&mut self, bytes: &mut Vec<u8>) -> Result<bool> {
        let Some(crc) = self.crcs.next() else { return Ok(false) };

        let start = bytes.len();
        read_block(&self.file, bytes).map_err(Error::of_file(&self.path))?;
        if crc32c(&bytes[start..]) != crc {
            return Err(damaged(&self.path, "its checksum is wrong"));
        }
        Ok(true)
    }
}

/// Verifies a backup file's SHA-256, and remembers that for [`CheckedFile`].
pub(super) fn check_file(partition: &Path, file: &RecordFile) -> Result<()> {
    let crcs = verified_crcs(partition, file)?;
    file.verified_crcs.get_or_init(|| crcs);
    Ok(())
}

/// Verifies a backup file's length and SHA-256, and returns the CRC of each block.
fn verified_crcs(partition: &Path, file: &RecordFile) -> Result<Vec<u32>> {
    check_length(partition, file)?;
    let path = file_path(partition, file);
    let reader = File::open(&path).map_err(Error::of_file(&path))?;

    let mut block = Vec::new();
    let mut hash = Context::new(&SHA256);
    let mut crcs = Vec::new();
    while read_block(&reader, &mut block).map_err(Error::of_file(&path))? > 0 {
        hash.update(block.as_slice());
        crcs.push(crc32c(&block));
        block.clear();
    }
    if hex(hash) == file.sha256 { Ok(crcs) } else { Err(damaged(&path, "its checksum is wrong")) }
}

fn read_block(file: &File, bytes: &mut Vec<u8>) -> io::Result<usize> {
    bytes.reserve(BLOCK_BYTES);
    file.take(BLOCK_BYTES as u64).read_to_end(bytes)
}

/// Creates a directory and its parents, durably.
pub(super) fn create_directories(path: &Path) -> Result<()> {
    let missing: Vec<_> =
        path.ancestors().take_while(|it| !it.as_os_str().is_empty() && !it.exists()).collect();
    DirBuilder::new().recursive(true).mode(PRIVATE).create(path).map_err(Error::of_file(path))?;
    missing.into_iter().try_for_each(|created| sync_directory(&created.join("..")))
}

fn sync_directory(path: &Path) -> Result<()> {
    File::open(path).and_then(|directory| directory.sync_all()).map_err(Error::of_file(path))
}

pub(super) fn damaged(path: &Path, why: impl std::fmt::Display) -> Error {
    Error::Refused(format!("{} is damaged: {why}.", path.display()))
}

pub(super) fn hash_of(bytes: impl AsRef<[u8]>) -> Context {
    let mut hash = Context::new(&SHA256);
    hash.update(bytes.as_ref());
    hash
}

pub(super) fn hex(hash: Context) -> String {
    data_encoding::HEXLOWER.encode(hash.finish().as_ref())
}

#[cfg(test)]
mod tests {
    use headwater_testkit::TempDir;

    use super::*;
    use crate::backup::manifest::Partition;

    fn read_checked(partition: &Path, file: &RecordFile) -> Result<Vec<u8>> {
        let mut file = CheckedFile::open(partition, file)?;
        let mut bytes = Vec::new();
        while file.read_block(&mut bytes)? {}
        Ok(bytes)
    }

    #[test]
    fn a_manifest_whose_numbers_would_overflow_is_refused() {
        let root = TempDir::new("backup-numbers");
        let directory = BackupDirectory::for_writing(&root).expect("the directory is writable");
        let with_file = |file| Partition { files: vec![file; 2], ..Partition::default() };

        for partition in [
            with_file(RecordFile { bytes: u64::MAX, ..RecordFile::default() }),
            with_file(RecordFile { records: u64::MAX, ..RecordFile::default() }),
            with_file(RecordFile { first_offset: i64::MAX, ..RecordFile::default() }),
            Partition { gaps: vec![(0, i64::MIN)], ..Partition::default() },
        ] {
            let topics = vec![Topic { partitions: vec![partition], ..Topic::default() }];
            directory.commit(&Manifest { topics, ..Manifest::default() }).expect("it is writable");
            let error = directory.manifest().expect_err("a number is out of range");
            assert!(error.to_string().ends_with("out of range."), "{error}");
        }
    }

    #[test]
    fn a_file_that_changes_after_its_verification_is_refused() {
        let partition = TempDir::new("backup-file");
        let bytes = vec![7_u8; 2 * BLOCK_BYTES + 1];
        let sha256 = hex(hash_of(&bytes));
        let file = RecordFile { bytes: bytes.len() as u64, sha256, ..RecordFile::default() };
        let path = file_path(&partition, &file);
        fs::write(&path, &bytes).expect("the directory is writable");
        check_file(&partition, &file).expect("the file is intact");
        assert_eq!(
            file.verified_crcs.get(),
            Some(&Vec::from_iter(bytes.chunks(BLOCK_BYTES).map(crc32c)))
        );
        assert!(read_checked(&partition, &file).is_ok_and(|read| read == bytes));

        for position in [0, BLOCK_BYTES, 2 * BLOCK_BYTES] {
            let mut changed = bytes.clone();
            changed[position] ^= 1;
            fs::write(&path, changed).expect("the directory is writable");
            assert!(read_checked(&partition, &file).is_err(), "byte {position}");

            let unverified = RecordFile { verified_crcs: Default::default(), ..file.clone() };
            assert!(check_file(&partition, &unverified).is_err(), "byte {position}");
            assert!(CheckedFile::open(&partition, &unverified).is_err(), "byte {position}");
        }

        fs::write(&path, &bytes).expect("the directory is writable");
        let mut open = CheckedFile::open(&partition, &file).expect("the file is intact");
        fs::write(&path, &bytes[..BLOCK_BYTES]).expect("the directory is writable");
        assert!(open.read_block(&mut Vec::new()).is_ok_and(|has_read| has_read));
        assert!(open.read_block(&mut Vec::new()).is_err(), "it was truncated while it was read");
    }
}
