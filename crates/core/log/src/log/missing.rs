//! Handles segment files that differ from the manifest, the log's stored list of its segments.
//!
//! A deleted file is created again, empty, and a file of another size is truncated after its last
//! valid batch. The offsets up to the next segment are then [missing](crate::Damage::is_missing),
//! and a repair appends their batches. At every step the directory has only valid segments, so
//! Apache Kafka can open it.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use headwater_base::Offset;
use headwater_records::batches;

use super::Log;
use super::open::{OpenContext, RecoveryReport};
use super::prefix::base_for_missing;
use crate::checkpoint::format_epochs;
use crate::disk::{OpenMode, replace_whole};
use crate::error::LogError;
use crate::manifest::{Entries, Listing, Manifest};
use crate::names::{FileKind, LEADER_EPOCH_CHECKPOINT, file_name};
use crate::producer::ProducerState;
use crate::segment::Segment;
use crate::segment::expected::{Entry, Size};

/// The result of comparing a partition directory with its segment manifest: the listed segments,
/// and the closed ones that differ from their entries.
pub(super) struct Inventory {
    listed: Entries,
    /// The closed segments that differ from the manifest, by base offset, with the offset after
    /// their last valid batch.
    changed: BTreeMap<Offset, Offset>,
}

impl Inventory {
    /// The base offset of the last segment in the manifest. All earlier segments were synced.
    pub(super) fn synced_to(&self) -> Offset {
        self.listed.keys().next_back().copied().unwrap_or_default()
    }
}

impl Log {
    /// Whether a segment lacks batches, even if they are below the log start offset.
    #[must_use]
    pub fn has_missing_batches(&self) -> bool {
        self.may_be_damaged && self.segments.iter().any(|segment| segment.missing().is_some())
    }

    /// Whether the log has closed segments but no manifest yet, as after Apache Kafka.
    #[must_use]
    pub fn awaits_manifest(&self) -> bool {
        self.segments.len() > 1 && self.manifest.is_outdated() && self.manifest.is_empty()
    }

    pub(crate) fn manifest(&self) -> Arc<Manifest> {
        Arc::clone(&self.manifest)
    }

    /// The list of segments to store in the log's manifest; `None` while compaction is replacing
    /// segments.
    pub(super) fn listing(&self) -> Option<Listing> {
        self.manifest.listing(self.shared_segments()).filter(|_| !self.claimed)
    }

    /// Loads the segments that were `found` in the directory, and those that the manifest lists.
    pub(super) fn load_segments(
        &mut self,
        found: &[Offset],
        context: &OpenContext,
        report: &mut RecoveryReport,
    ) -> Result<Inventory, LogError> {
        let listed = self.manifest.load()?;
        report.lost_manifest = listed.is_none();
        let mut listed = listed.unwrap_or_default();
        let gaps = self.find_unlisted_gaps(found, &listed, context);
        if !gaps.is_empty() {
            listed.extend(gaps.into_iter().map(|base| (base, Entry::new(Size::Incomplete))));
            self.manifest.update(|entries| entries.clone_from(&listed))?;
        }
        let mut inventory = Inventory { listed, changed: BTreeMap::new() };

        let bases: BTreeSet<Offset> =
            found.iter().chain(inventory.listed.keys()).copied().collect();
        for base in &bases {
            let segment = self.new_segment(*base);
            let is_deleted = found.binary_search(base).is_err();
            let is_last = bases.last() == Some(base);
            let has_changed = match inventory.listed.get(base).map(|entry| entry.size) {
                _ if is_deleted => true,
                Some(Size::Closed(bytes)) => segment.size()? != bytes,
                Some(Size::Incomplete) => true,
                Some(Size::Active) => false,
                // In a tiered log, recheck a segment that an interrupted deletion removed from the
                // manifest but left on disk, so that its offsets stay readable.
                None => {
                    self.is_tiered()
                        && inventory.listed.keys().next().is_some_and(|first| base < first)
                }
            };

            // Report no loss for a segment that the manifest lists as empty, which compaction can
            // produce.
            let was_empty =
                inventory.listed.get(base).is_some_and(|entry| entry.size == Size::Closed(0));
            if is_deleted && was_empty && !is_last && self.last_segment_reaches(*base) {
                // The manifest is another replica's. An empty file would hide the later records.
                self.manifest.segments_changed();
                continue;
            }

            if is_deleted {
                self.create_empty_file(&segment)?;
            }

            if is_last {
                report.lost_active_segment = is_deleted;
            } else if has_changed && !was_empty {
                let (end, aside) = segment.keep_valid_prefix(context.now_ms)?;
                self.set_aside.extend(aside);
                inventory.changed.insert(*base, end);
            }

            Arc::make_mut(&mut self.segments).push(Arc::new(segment));
        }

        if bases.len() > inventory.listed.len().max(1) || !inventory.changed.is_empty() {
            self.manifest.segments_changed();
        }
        Ok(inventory)
    }

    fn last_segment_reaches(&self, offset: Offset) -> bool {
        self.segments.last().is_some_and(|it| it.next_offset().is_ok_and(|end| end > offset))
    }

    /// The base offsets of the segments that are incomplete, although the manifest cannot show it.
    fn find_unlisted_gaps(
        &self,
        found: &[Offset],
        listed: &Entries,
        context: &OpenContext,
    ) -> Vec<Offset> {
        let mut gaps = Vec::new();
        if !self.config.has_manifest {
            return gaps;
        }

        // A run with exact starts has listed all segments below the recovery point.
        let lacks_manifest = context.is_start_exact && listed.is_empty();
        let had_manifest = context.clean_shutdown && found.len() > 1;
        let may_have_prefix = self.is_tiered() || (context.was_tiered && !had_manifest);
        let start = context.log_start_offset;
        if lacks_manifest
            && !may_have_prefix
            && found.first().is_some_and(|first| start < context.recovery_point.min(*first))
        {
            gaps.push(base_for_missing(start));
        }
        if context.is_compacted {
            return gaps;
        }

        let last_listed = listed.keys().next_back();
        for (base, next) in found.iter().zip(found.iter().skip(1)) {
            let must_adjoin = if context.clean_shutdown || *next <= context.recovery_point {
                lacks_manifest
            } else {
                // After a power loss, a gap here is an unsynced write, which recovery handles.
                context.gapless && !context.power_lost && Some(base) >= last_listed
            };

            // Other damage is found when the segment is read.
            if must_adjoin
                && *next > self.compacted_to.max(start)
                && self.new_segment(*base).next_offset().is_ok_and(|end| end < *next)
            {
                gaps.push(*base);
            }
        }
        gaps
    }

    fn new_segment(&self, base: Offset) -> Segment {
        Segment::new(self.disk.clone(), self.dir.clone(), base, self.config.index_interval_bytes)
    }

    /// Splits a range of missing offsets that contains `offset` into two segments there.
    ///
    /// # Errors
    /// I/O errors.
    pub fn split_missing(&mut self, offset: Offset) -> Result<(), LogError> {
        let index = self.segment_for(offset);
        let missing = self.segments.get(index).and_then(|segment| segment.missing());
        let is_inside = |range: &Range<Offset>| {
            range.start.max(self.log_start_offset) < offset && offset < range.end
        };
        let Some(missing) = missing.filter(is_inside) else { return Ok(()) };

        self.insert_missing(index + 1, offset..missing.end)?;
        self.segments[index].set_missing(missing.start..offset)
    }

    /// Splits a range of missing offsets after the `fetched` batches, if its segment has reached
    /// `max_bytes` or half of its possible offsets. The range may stand for many lost segments.
    ///
    /// # Errors
    /// I/O errors.
    pub fn split_for_repair(&mut self, fetched: &[u8], max_bytes: u64) -> Result<(), LogError> {
        let valid = batches(fetched).map_while(|it| it.ok().filter(|it| it.verify_crc().is_ok()));
        let Some(end) = valid.last().map(|batch| batch.next_offset()) else { return Ok(()) };
        let Some(segment) = self.segments.get(self.segment_for(end)) else { return Ok(()) };
        if segment.size()? >= max_bytes || end - segment.base() > i64::from(i32::MAX / 2) {
            self.split_missing(end)?;
        }
        Ok(())
    }

    /// Durably adds a segment at position `index`, all of whose `offsets` are missing.
    pub(super) fn insert_missing(
        &mut self,
        index: usize,
        offsets: Range<Offset>,
    ) -> Result<(), LogError> {
        self.check_poison()?;
        let segment = self.new_segment(offsets.start);
        self.manifest
            .update(|entries| entries.extend([(offsets.start, Entry::new(Size::Incomplete))]))?;
        self.create_empty_file(&segment)?;

        segment.set_missing(offsets)?;
        Arc::make_mut(&mut self.segments).insert(index, Arc::new(segment));
        self.may_be_damaged = true;
        Ok(())
    }

    pub(super) fn create_empty_file(&self, segment: &Segment) -> Result<(), LogError> {
        let path = segment.path(FileKind::Log);
        self.disk.open(&path, OpenMode::Create).map_err(LogError::io(&path))?;
        self.disk.sync_dir(&self.dir).map_err(LogError::io(&self.dir))
    }

    /// Applies the result of comparing the log's files with its manifest: tells each segment which
    /// of its offsets are missing, and the values against which to check its indexes. Must run
    /// after log recovery, which resets that state.
    pub(super) fn apply_inventory(
        &mut self,
        inventory: &Inventory,
        context: &OpenContext,
    ) -> Result<(), LogError> {
        if !self.config.has_manifest {
            return Ok(());
        }
        let recovered_from = (!context.clean_shutdown).then_some(context.recovery_point);
        for (index, segment) in self.segments.iter().enumerate() {
            let valid_end = inventory.changed.get(&segment.base());
            let entry = inventory.listed.get(&segment.base()).filter(|_| valid_end.is_none());
            segment.expect(entry.unwrap_or(&Entry::new(Size::Active)), recovered_from);
            if let Some((end, next)) = valid_end.zip(self.segments.get(index + 1)) {
                segment.set_missing(*end..next.base())?;
                self.may_be_damaged = true;
            }
        }
        Ok(())
    }

    /// Recomputes the transaction state of segments that differ from the manifest. Such a segment
    /// may be complete, because a repair was interrupted just before finishing or an operator
    /// restored the file.
    pub(super) fn replay_changed_segments(
        &mut self,
        inventory: &Inventory,
    ) -> Result<(), LogError> {
        for index in 0..self.segments.len().saturating_sub(1) {
            if self.segments[index].missing().is_some() {
                self.rebuild_aborted(index)?;
            } else if inventory.changed.contains_key(&self.segments[index].base()) {
                self.replay_completed(index)?;
            }
        }
        Ok(())
    }

    /// After a closed segment's missing batches have been restored, recomputes the leader epochs,
    /// transaction indexes and producer state that were built without them. Usually the producer
    /// snapshot at the segment's end was written before the batches were lost, so no later segment
    /// has to be read.
    ///
    /// Producer snapshots at segment boundaries are corrected instead of deleted, because only they
    /// still have the sequence numbers of lost batches.
    pub(super) fn replay_completed(&mut self, index: usize) -> Result<(), LogError> {
        let segment = self.segments[index].clone();
        self.restore_epochs(&segment)?;

        let mut state =
            self.replay_segment(self.load_producers(segment.base(), i64::MIN)?, index)?;
        let stored = self.snapshot_at(state.map_end_offset())?;
        if stored.as_ref().is_some_and(|stored| stored.includes(&state, segment.base())) {
            return Ok(());
        }

        let bases: Vec<Offset> = self.segment_bases().collect();
        self.remove_snapshots(|offset| {
            offset > segment.base() && bases.binary_search(&offset).is_err()
        })?;
        self.disk.sync_dir(&self.dir).map_err(LogError::io(&self.dir))?;

        let first_snapshot = stored.map(|stored| {
            state.merge_sequences(&stored);
            state.clone()
        });
        for later in index + 1..bases.len() {
            // If this later segment also has missing batches, its replay resumes from a producer
            // snapshot that may not cover the repaired segment. So save the producer sequence
            // numbers now, and merge them back afterwards.
            let before = self.segments[later].missing().map(|_| state.clone());
            state = self.replay_segment(state, later)?;
            state.merge_sequences(&before.unwrap_or_default());
            if later + 1 < bases.len() {
                self.correct_snapshot(&mut state)?;
            }
        }

        // Replace the repaired segment's producer snapshot last. The segment is still marked
        // incomplete, so after a crash before this point the producer state is rebuilt again.
        if let Some(snapshot) = first_snapshot {
            self.replace_snapshot(&snapshot)?;
        }
        self.producers = state;
        self.note_unreplayed()
    }

    /// Updates the stored producer snapshot at the end offset of `state`. The snapshot's sequence
    /// numbers are first merged into `state`; the snapshot is then rewritten if it is missing or
    /// differs from `state`.
    fn correct_snapshot(&mut self, state: &mut ProducerState) -> Result<(), LogError> {
        let Some(stored) = self.snapshot_at(state.map_end_offset())? else {
            return self.write_snapshot_of(state);
        };
        state.merge_sequences(&stored);
        if state.snapshot() == stored.snapshot() { Ok(()) } else { self.replace_snapshot(state) }
    }

    fn replace_snapshot(&self, state: &ProducerState) -> Result<(), LogError> {
        let path = self.path(&file_name(state.map_end_offset(), FileKind::Snapshot));
        replace_whole(self.disk.as_ref(), &path, &state.snapshot()).map_err(LogError::io(&path))
    }

    /// Replays one segment onto `state`, the producer state at its base offset, and corrects the
    /// segment's transaction index.
    fn replay_segment(
        &self,
        state: ProducerState,
        index: usize,
    ) -> Result<ProducerState, LogError> {
        let segment = &self.segments[index];
        if let Some(corrupt) =
            segment.damage().into_iter().find(|it| !it.is_missing() && !it.offsets.is_empty())
        {
            return Err(LogError::Damaged(Box::new(corrupt)));
        }
        let end = self.segments.get(index + 1).map_or(self.log_end_offset, |next| next.base());
        let (state, aborted) = self.replay(state, end)?;
        if segment.aborted()?.as_ref() != Some(&aborted) {
            segment.set_aborted(aborted)?;
        }
        Ok(state)
    }

    fn restore_epochs(&mut self, segment: &Segment) -> Result<(), LogError> {
        let start = self.log_start_offset;
        segment.walk(start, &mut |header, _| {
            self.epochs.insert(header.leader_epoch, header.base_offset.max(start));
            Ok(())
        })?;
        // Write the leader epoch file now, not at the next checkpoint, because recovery trusts it
        // below the recovery point.
        let path = self.path(LEADER_EPOCH_CHECKPOINT);
        replace_whole(self.disk.as_ref(), &path, &format_epochs(self.epochs.entries()))
            .map_err(LogError::io(&path))
    }
}
