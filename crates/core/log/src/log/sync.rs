//! Tracks which parts of a log are durable, and plans syncs.
//!
//! The log itself never waits for a sync. It returns a plan that lists the files to sync; the
//! caller runs the plan and reports its completion.
//!
//! - [`SyncKind::Data`] makes appended records durable: it syncs the `.log` files, and the
//!   directory if a file is new.
//! - [`SyncKind::Checkpoint`] also syncs indexes, producer snapshots and leader epochs, which
//!   startup trusts without checking. Only this kind advances the recovery point.

use std::io;
use std::sync::Arc;

use headwater_base::{Offset, planted};

use super::Log;
use crate::checkpoint::format_epochs;
use crate::disk::{Disk, OpenMode, ReadMode, replace_whole};
use crate::error::{LogError, lacks_descriptor};
use crate::journal::{MAX_APPEND_BYTES, SmallAppend};
use crate::manifest::Listing;
use crate::names::{FileKind, LEADER_EPOCH_CHECKPOINT, PARTITION_METADATA, file_name};
use crate::segment::sync::{SyncKind, into_permanent};
use crate::segment::{LEAST_HEADROOM, Segment};

/// The segments, files and directories that one sync must make durable, collected so that the I/O
/// can run without the log's lock.
pub struct SyncPlan {
    kind: SyncKind,
    segments: Vec<Arc<Segment>>,
    /// Paths of other files to sync. A file that no longer exists is skipped.
    files: Vec<String>,
    replace: Vec<(String, Vec<u8>)>,
    dirs: Vec<String>,
    /// The update of the segment manifest. It is written last, after the segments that it lists and
    /// their directory entries are durable.
    listing: Option<Listing>,
    end_offset: Offset,
    bytes: u64,
    /// The log's counters of directory changes, epoch changes, truncations and sealed segments when
    /// the sync was planned.
    names: u64,
    epochs: u64,
    truncations: u64,
    seals: u64,
}

impl SyncPlan {
    /// Whether this is a data sync or a checkpoint.
    #[must_use]
    pub fn kind(&self) -> SyncKind {
        self.kind
    }

    /// All records below this offset are durable once the plan has run.
    #[must_use]
    pub fn end_offset(&self) -> Offset {
        self.end_offset
    }

    /// The bytes appended to the log since the previous sync was planned; 0 for a checkpoint sync.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Adds a segment's files to those that will be synced, unless they are already included.
    pub(super) fn add_segment(&mut self, segment: &Arc<Segment>) {
        if !self.segments.iter().any(|known| Arc::ptr_eq(known, segment)) {
            self.segments.push(segment.clone());
        }
    }

    /// Whether this pending log sync has no files or directories to write or fsync.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.segments.is_empty()
            && self.files.is_empty()
            && self.dirs.is_empty()
            && self.replace.is_empty()
    }

    /// Runs the syncs sequentially, with few files open at a time.
    ///
    /// # Errors
    /// The first I/O error; no part of the plan then counts as durable. Retry only if the error is
    /// [transient](LogError::is_passing), which a failed sync never is.
    pub fn run(&self, disk: &dyn Disk) -> io::Result<()> {
        self.segments.iter().try_for_each(|segment| segment.sync(self.kind))?;
        for path in &self.files {
            match disk.open(path, OpenMode::Existing) {
                Ok(file) => file.sync_data().map_err(into_permanent)?,
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Err(error) => return Err(error),
            }
        }
        for (path, bytes) in &self.replace {
            replace_whole(disk, path, bytes)?;
        }
        // Treat directory sync errors as permanent, except for running out of file descriptors:
        // that error comes from opening the directory, so it is safe to retry.
        let failed = |error| if lacks_descriptor(&error) { error } else { into_permanent(error) };
        self.dirs.iter().try_for_each(|dir| disk.sync_dir(dir).map_err(failed))?;
        self.listing.as_ref().map_or(Ok(()), Listing::store).map_err(LogError::into_io)
    }
}

/// Tracks the unsynced changes of a log.
#[derive(Default)]
pub(super) struct SyncState {
    /// The offset below which all records are durable.
    durable: Offset,
    /// Everything below this offset is durable, including indexes.
    recovery_point: Offset,
    /// The number of changes to the partition directory's entries. `names_synced` counts those that
    /// have been synced.
    names: u64,
    names_synced: u64,
    epochs: u64,
    epochs_synced: u64,
    /// Whether the partition directory is new, so that its parent needs a sync too.
    folder_is_new: bool,
    /// The number of log truncations. It detects an fsync that was prepared before a truncation,
    /// which must not mark later appends as durable.
    truncations: u64,
    /// The offsets of the producer state snapshot of the last checkpoint, and of the snapshots
    /// written since.
    snapshots: Vec<Offset>,
    topic_id_is_new: bool,
    /// The rolled segments that still need a sync or a checkpoint. Rolling a segment may truncate
    /// preallocated space and write index entries, so it needs a sync even if all its records were
    /// durable.
    sealed: Vec<Sealed>,
    sealed_since_checkpoint: Vec<Sealed>,
    seals: u64,
    /// Bytes appended since the last data sync was planned, and the moving average of bytes per
    /// data sync.
    appended: u64,
    usual_step: Option<u64>,
}

/// A segment is pre-filled with zeros only if its log typically writes at most this many bytes per
/// sync. Up to this size, writing twice (zeros, then data) costs less than the file system journal
/// commit that extending the file would need.
const SMALL_STEP: u64 = 80 << 10;
/// The maximum bytes that one fsync contributes to the moving average of bytes per fsync, so that a
/// single large one has no lasting effect.
const LARGE_STEP: u64 = 8 * SMALL_STEP;
/// The number of syncs for which zeros are written at a time. The next sync has to write them all,
/// so more would raise the tail latency, and fewer would need more journal commits.
const SYNCS_PER_ZERO_FILL: u64 = 256;

/// A segment that is no longer active, with a sequence number that orders it among the log's
/// segment rolls.
type Sealed = (u64, Arc<Segment>);

impl SyncState {
    pub(super) fn starting_at(durable: Offset) -> SyncState {
        SyncState { durable, recovery_point: durable, ..SyncState::default() }
    }

    pub(super) fn appended(&mut self, bytes: u64) {
        self.appended += bytes;
    }

    /// How many zeros the log may write ahead of an append: none unless recent syncs wrote little
    /// data on average. One small sync among large ones must not enable them, because they would
    /// double the bytes written by the following large syncs.
    pub(super) fn zeros_ahead(&self) -> u64 {
        let small_step = self.usual_step.filter(|bytes| *bytes <= SMALL_STEP);
        small_step.map_or(0, |bytes| (bytes * SYNCS_PER_ZERO_FILL).max(LEAST_HEADROOM))
    }

    /// Returns the number of bytes appended to the log since the last call, and updates the moving
    /// average of that number.
    fn take_step(&mut self) -> u64 {
        let bytes = std::mem::take(&mut self.appended);
        let step = bytes.min(LARGE_STEP);
        self.usual_step = Some(self.usual_step.map_or(step, |usual| (3 * usual + step) / 4));
        bytes
    }

    pub(super) fn names_changed(&mut self) {
        self.names += 1;
    }

    pub(super) fn has_unsynced_names(&self) -> bool {
        self.names != self.names_synced
    }

    /// Records a sync of the partition directory, but not of its parent.
    pub(super) fn names_synced(&mut self) {
        if !self.folder_is_new {
            self.names_synced = self.names;
        }
    }

    pub(super) fn epochs_changed(&mut self) {
        self.epochs += 1;
    }

    pub(super) fn folder_is_new(&mut self) {
        self.folder_is_new = true;
        self.names += 1;
    }

    /// Notes that the partition directory may have just been created, so that the next directory
    /// sync also syncs its parent.
    pub(super) fn folder_may_be_new(&mut self) {
        self.folder_is_new = true;
    }

    pub(super) fn folder_is_durable(&mut self) {
        self.folder_is_new = false;
    }

    pub(super) fn topic_id_written(&mut self) {
        self.topic_id_is_new = true;
        self.names += 1;
    }

    /// Makes the next sync include `partition.metadata`, unless a checkpoint has synced it.
    pub(super) fn topic_id_found(&mut self, has_segments: bool) {
        self.topic_id_is_new = !has_segments || self.recovery_point == Offset::ZERO;
    }

    pub(super) fn snapshot_written(&mut self, offset: Offset) {
        self.snapshots.push(offset);
        self.names += 1;
    }

    pub(super) fn sealed(&mut self, segment: Arc<Segment>) {
        self.seals += 1;
        self.sealed.push((self.seals, segment.clone()));
        self.sealed_since_checkpoint.push((self.seals, segment));
    }

    pub(super) fn truncated(&mut self, end_offset: Offset) {
        self.durable = self.durable.min(end_offset);
        self.recovery_point = self.recovery_point.min(end_offset);
        self.snapshots.retain(|offset| *offset <= end_offset);
        self.truncations += 1;
        self.sealed.retain(|(_, segment)| segment.base() < end_offset);
        self.sealed_since_checkpoint.retain(|(_, segment)| segment.base() < end_offset);
    }

    /// Drops the pending syncs of deleted segments, those with a base offset below `log_start`.
    pub(super) fn deleted(&mut self, log_start: Offset) {
        self.sealed.retain(|(_, segment)| segment.base() >= log_start);
        self.sealed_since_checkpoint.retain(|(_, segment)| segment.base() >= log_start);
    }

    /// Drops the pending syncs of segments that were removed, or replaced by durable ones.
    pub(super) fn replaced(&mut self, old: &[Arc<Segment>]) {
        let stays = |(_, segment): &Sealed| !old.iter().any(|gone| Arc::ptr_eq(gone, segment));
        self.sealed.retain(stays);
        self.sealed_since_checkpoint.retain(stays);
    }

    pub(super) fn start_moved(&mut self, log_start_offset: Offset) {
        self.durable = self.durable.max(log_start_offset);
        self.recovery_point = self.recovery_point.max(log_start_offset);
    }
}

/// Iterates over the segments that a sync covers: the earlier `sealed` segments, then `segments`,
/// without duplicates.
fn segments_to_sync<'a>(
    segments: &'a [Arc<Segment>],
    sealed: &'a [Sealed],
) -> impl Iterator<Item = &'a Arc<Segment>> {
    let first = segments.first().map_or(Offset(i64::MAX), |first| first.base());
    sealed
        .iter()
        .map(|(_, segment)| segment)
        .filter(move |segment| segment.base() < first)
        .chain(segments)
}

impl Log {
    /// Records before this offset survive a power loss.
    #[must_use]
    pub fn durable_offset(&self) -> Offset {
        self.sync.durable
    }

    /// The offset at which recovery starts, to be stored in `recovery-point-offset-checkpoint`.
    #[must_use]
    pub fn recovery_point(&self) -> Offset {
        self.sync.recovery_point
    }

    /// Whether a sync would have anything to do.
    #[must_use]
    pub fn is_dirty(&self, kind: SyncKind) -> bool {
        let sync = &self.sync;
        let data = sync.durable < self.log_end_offset
            || sync.names != sync.names_synced
            || !sync.sealed.is_empty();
        match kind {
            SyncKind::Data => data,
            SyncKind::Checkpoint => {
                data || sync.recovery_point < self.log_end_offset
                    || self.lacks_topic_id()
                    || self.manifest.is_outdated()
                    || sync.epochs != sync.epochs_synced
                    || !sync.sealed_since_checkpoint.is_empty()
            }
        }
    }

    /// Returns a plan of the log's files that need an fsync. For a checkpoint, it first writes a
    /// producer snapshot and the topic ID. A checkpoint syncs several files, so request one only
    /// after the log has grown substantially.
    ///
    /// # Errors
    /// I/O errors.
    pub fn dirty(&mut self, kind: SyncKind) -> Result<SyncPlan, LogError> {
        if kind == SyncKind::Checkpoint && self.sync.recovery_point < self.log_end_offset {
            self.write_snapshot()?;
        }
        if self.lacks_topic_id() && (kind == SyncKind::Checkpoint || !self.segments.is_empty()) {
            self.write_topic_id()?;
        }

        let bytes = if kind == SyncKind::Data { self.sync.take_step() } else { 0 };
        let sync = &self.sync;
        let mut plan = SyncPlan {
            kind,
            segments: Vec::new(),
            files: Vec::new(),
            replace: Vec::new(),
            dirs: Vec::new(),
            listing: if kind == SyncKind::Checkpoint || self.manifest.is_outdated() {
                self.listing()
            } else {
                None
            },
            end_offset: self.log_end_offset,
            bytes,
            names: sync.names,
            epochs: sync.epochs,
            truncations: sync.truncations,
            seals: sync.seals,
        };

        match kind {
            SyncKind::Data => {
                let covered = segments_to_sync(self.segments_from(sync.durable), &sync.sealed);
                plan.segments = covered.cloned().collect();
            }
            SyncKind::Checkpoint => self.add_checkpoint(&mut plan),
        }

        // Sync the topic ID with the first records: a replica needs it to detect that its topic was
        // recreated while it was offline.
        if sync.topic_id_is_new {
            plan.files.push(self.path(PARTITION_METADATA));
        }
        if sync.names != sync.names_synced {
            plan.dirs.push(self.dir.to_string());
            if sync.folder_is_new {
                plan.dirs.push(String::new());
            }
        }

        Ok(plan)
    }

    /// Returns the unsynced batches if they are few, and are all that a data sync would cover. Once
    /// a journal has committed them, the plan counts as run. Otherwise it can be dropped.
    pub fn small_append(&mut self) -> Option<(SmallAppend, SyncPlan)> {
        let sync = &self.sync;
        let segment = Arc::clone(self.active()?);
        let has_other_changes = sync.has_unsynced_names()
            || sync.topic_id_is_new
            || !sync.sealed.is_empty()
            || self.lacks_topic_id()
            || self.manifest.is_outdated();
        if has_other_changes
            || sync.appended > MAX_APPEND_BYTES
            || !(segment.base()..self.log_end_offset).contains(&sync.durable)
            || !self.is_writable()
            || (self.may_be_damaged && !segment.damage().is_empty())
        {
            return None;
        }

        let mut first = sync.durable;
        planted!(self.config.planted, JournalSkipsBatches, first = self.log_end_offset + -1);
        let position = segment.locate(first, u64::MAX, ReadMode::CachedOnly).ok()??.position;
        let len = segment.size().ok()? - position;
        if len > MAX_APPEND_BYTES {
            return None;
        }

        let folder = Arc::clone(&self.dir);
        let position = u32::try_from(position).ok()?;
        let append = SmallAppend { folder, segment, position, len: len as usize };
        Some((append, self.dirty(SyncKind::Data).ok()?))
    }

    /// The segments that hold offsets from `offset` to the end.
    fn segments_from(&self, offset: Offset) -> &[Arc<Segment>] {
        if offset >= self.log_end_offset { &[] } else { &self.segments[self.segment_for(offset)..] }
    }

    fn add_checkpoint(&self, plan: &mut SyncPlan) {
        let sync = &self.sync;
        let covered = segments_to_sync(
            self.segments_from(sync.recovery_point),
            &sync.sealed_since_checkpoint,
        );
        plan.segments = covered.cloned().collect();
        let snapshots = sync.snapshots.iter().map(|offset| file_name(*offset, FileKind::Snapshot));
        plan.files = snapshots.map(|name| self.path(&name)).collect();
        if sync.epochs != sync.epochs_synced {
            plan.replace
                .push((self.path(LEADER_EPOCH_CHECKPOINT), format_epochs(self.epochs.entries())));
        }
    }

    /// Records that the fsyncs in `plan` have completed. Unless the log was truncated meanwhile,
    /// this advances its durable offset and, for a checkpoint, its recovery point.
    pub fn mark_durable(&mut self, plan: &SyncPlan) {
        let sync = &mut self.sync;
        sync.names_synced = sync.names_synced.max(plan.names);
        if sync.names == sync.names_synced {
            (sync.folder_is_new, sync.topic_id_is_new) = (false, false);
        }
        if plan.truncations != sync.truncations {
            return;
        }
        sync.sealed.retain(|(seal, _)| *seal > plan.seals);
        if plan.kind == SyncKind::Checkpoint {
            sync.sealed_since_checkpoint.retain(|(seal, _)| *seal > plan.seals);
        }
        sync.durable = sync.durable.max(plan.end_offset);
        if plan.kind == SyncKind::Checkpoint {
            sync.recovery_point = sync.recovery_point.max(plan.end_offset);
            sync.epochs_synced = sync.epochs_synced.max(plan.epochs);
            if sync.names == plan.names {
                self.drop_old_snapshots();
            }
        }
    }

    /// Deletes the producer snapshots since the last checkpoint, except the newest and those at
    /// segment base offsets.
    fn drop_old_snapshots(&mut self) {
        let keep = self.sync.snapshots.pop();
        for offset in std::mem::replace(&mut self.sync.snapshots, keep.into_iter().collect()) {
            let of_segment =
                self.segments.binary_search_by_key(&offset, |segment| segment.base()).is_ok();
            if !of_segment {
                // Ignore a failure to delete the old producer snapshot; the next startup deletes
                // it.
                let _ = self.remove_if_there(&self.path(&file_name(offset, FileKind::Snapshot)));
            }
        }
    }
}
