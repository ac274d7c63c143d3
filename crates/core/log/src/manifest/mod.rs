//! The manifest: a file that lists the segments that a log must have.
//!
//! A segment is listed after it is durable, and removed from the list, durably, before retention,
//! compaction or truncation changes its file. After any crash the manifest therefore lists only
//! files that exist, and a difference is damage (`log/missing.rs`).
//!
//! The manifest is written without holding the log's lock. A version number prevents an outdated
//! segment list ([`Listing`]) from overwriting a newer one.

mod format;

use std::io;
use std::ops::RangeBounds;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use headwater_base::Offset;

use crate::disk::{Disk, OpenMode, read_whole};
use crate::error::{LogError, lacks_descriptor};
use crate::lock::lock;
use crate::names::MANIFEST;
use crate::segment::Segment;
use crate::segment::expected::{Entry, Size};
use crate::segment::sync::into_permanent;

pub(crate) use format::Entries;

/// Maximum size of a manifest, enough for a million segments.
const MAX_BYTES: u64 = 64 << 20;

pub(crate) struct Manifest {
    disk: Arc<dyn Disk>,
    dir: Arc<str>,
    is_enabled: bool,
    /// Incremented whenever the log's segments change. The manifest file is out of date while this
    /// differs from `listed_version`.
    version: AtomicU64,
    /// The version of the segment list that was last written to the manifest.
    listed_version: AtomicU64,
    /// The contents of the manifest file. Locked while the file is written.
    stored: Mutex<Stored>,
}

#[derive(Default)]
struct Stored {
    entries: Entries,
    /// The version of the stored segment list. Delayed writes of earlier versions are ignored.
    version: u64,
}

/// A snapshot of a log's segment list, to be written to the manifest file once those segments are
/// durable.
pub(crate) struct Listing {
    manifest: Arc<Manifest>,
    segments: Arc<Vec<Arc<Segment>>>,
    version: u64,
}

impl Manifest {
    pub(crate) fn new(disk: Arc<dyn Disk>, dir: Arc<str>, is_enabled: bool) -> Manifest {
        Manifest {
            disk,
            dir,
            is_enabled,
            version: AtomicU64::new(0),
            listed_version: AtomicU64::new(0),
            stored: Mutex::default(),
        }
    }

    pub(crate) fn path(&self) -> String {
        format!("{}/{MANIFEST}", self.dir)
    }

    /// Reads the manifest. A missing file lists no segments. A damaged file is deleted, and the
    /// result is `None`.
    pub(crate) fn load(&self) -> Result<Option<Entries>, LogError> {
        let path = self.path();
        let entries = match read_whole(self.disk.as_ref(), &path, MAX_BYTES) {
            Ok(None) => return Ok(Some(Entries::new())),
            Ok(Some(bytes)) => format::decode(&bytes),
            Err(error) if error.kind() == io::ErrorKind::InvalidData => None,
            Err(source) => return Err(LogError::Io { path, source }),
        };
        let mut stored = lock(&self.stored, self.disk.as_ref());
        match entries {
            Some(entries) if self.is_enabled => stored.entries = entries,
            Some(_) => self.store(&mut stored, Entries::new())?,
            None => return self.store(&mut stored, Entries::new()).map(|()| None),
        }
        Ok(Some(stored.entries.clone()))
    }

    /// Makes the next sync update the manifest.
    pub(crate) fn segments_changed(&self) {
        self.version.fetch_add(1, Ordering::AcqRel);
    }

    pub(crate) fn is_empty(&self) -> bool {
        lock(&self.stored, self.disk.as_ref()).entries.is_empty()
    }

    pub(crate) fn is_outdated(&self) -> bool {
        self.is_enabled
            && self.version.load(Ordering::Acquire) != self.listed_version.load(Ordering::Acquire)
    }

    pub(crate) fn listing(self: &Arc<Self>, segments: Arc<Vec<Arc<Segment>>>) -> Option<Listing> {
        let version = self.version.load(Ordering::Acquire);
        self.is_enabled.then(|| Listing { manifest: Arc::clone(self), segments, version })
    }

    /// Changes the manifest's entries durably.
    pub(crate) fn update(&self, change: impl FnOnce(&mut Entries)) -> Result<(), LogError> {
        if !self.is_enabled {
            return Ok(());
        }
        let mut stored = lock(&self.stored, self.disk.as_ref());
        stored.version = self.version.fetch_add(1, Ordering::AcqRel) + 1;
        let mut entries = stored.entries.clone();
        change(&mut entries);
        // Rewrite the manifest even if its entries are unchanged, because a killed process may not
        // have synced its rename of the file.
        if entries.is_empty() && stored.entries.is_empty() {
            Ok(())
        } else {
            self.store(&mut stored, entries)
        }
    }

    /// Removes the segments with these base offsets from the manifest. If the disk is too full to
    /// rewrite the manifest, deletes the manifest file, so that retention can still free space.
    pub(crate) fn remove(&self, bases: impl RangeBounds<Offset>) -> Result<(), LogError> {
        match self.update(|entries| entries.retain(|base, _| !bases.contains(base))) {
            Err(error) if error.is_no_space() => self.update(Entries::clear),
            outcome => outcome,
        }
    }

    /// Adds a closed, durable segment to the manifest. If the write fails from resource exhaustion,
    /// the next sync adds it.
    pub(crate) fn insert(&self, segment: &Segment) -> Result<(), LogError> {
        let entry = segment.manifest_entry(false);
        unless_temporary(
            entry
                .and_then(|entry| self.update(|entries| entries.extend([(segment.base(), entry)]))),
        )
    }

    fn store(&self, stored: &mut Stored, entries: Entries) -> Result<(), LogError> {
        let path = self.path();
        let replaced = if entries.is_empty() {
            self.disk.remove_file(&path).or_else(|error| match error.kind() {
                io::ErrorKind::NotFound => Ok(()),
                _ => Err(error),
            })
        } else {
            self.replace(&path, format::encode(&entries).as_bytes())
        };
        replaced.map_err(LogError::io(&path))?;
        stored.entries = entries;
        let failed = |error| if lacks_descriptor(&error) { error } else { into_permanent(error) };
        self.disk.sync_dir(&self.dir).map_err(failed).map_err(LogError::io(&self.dir))
    }

    /// Atomically replaces the manifest file. The caller syncs the directory separately, because a
    /// failed replacement may be retried but a failed directory sync must not.
    fn replace(&self, path: &str, bytes: &[u8]) -> io::Result<()> {
        let temporary = format!("{path}.tmp");
        let file = self.disk.open(&temporary, OpenMode::Create)?;
        file.truncate(0)?;
        file.write_at(bytes, 0)?;
        file.sync_data()?;
        self.disk.rename(&temporary, path)
    }
}

impl Listing {
    /// Writes the manifest if the segment list has changed. A failure due to resource exhaustion is
    /// ignored, and leaves the manifest outdated.
    pub(crate) fn store(&self) -> Result<(), LogError> {
        unless_temporary(self.try_store())
    }

    fn try_store(&self) -> Result<(), LogError> {
        let Listing { manifest, segments, version } = self;
        let mut entries = Entries::new();
        for (index, segment) in segments.iter().enumerate() {
            entries.insert(segment.base(), segment.manifest_entry(index + 1 == segments.len())?);
        }
        let mut stored = lock(&manifest.stored, manifest.disk.as_ref());
        if *version < stored.version {
            return Ok(());
        }
        stored.version = *version;
        // Do not create a segment manifest for a log with a single segment, as most small
        // partitions have. The log directory's checkpoint files are sufficient for such a log.
        let is_trivial =
            stored.entries.is_empty() && entries.values().all(|it| *it == Entry::new(Size::Active));
        if !is_trivial && entries != stored.entries {
            manifest.store(&mut stored, entries)?;
        }
        manifest.listed_version.store(*version, Ordering::Release);
        Ok(())
    }
}

fn unless_temporary(outcome: Result<(), LogError>) -> Result<(), LogError> {
    match outcome {
        Err(error) if error.is_passing() || matches!(error, LogError::Replaced(_)) => Ok(()),
        outcome => outcome,
    }
}
