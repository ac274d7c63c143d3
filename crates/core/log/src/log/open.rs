//! Opening a log: cleans up interrupted operations, runs recovery, and loads leader epochs and
//! producer state.

use std::sync::Arc;

use headwater_base::{Offset, Uuid};
use headwater_records::BatchHeader;

use super::Log;
use super::epoch_recovery::EpochRecovery;
use super::sync::SyncState;
use crate::aside::{self, AsideKind, SetAside};
use crate::checkpoint::{format_partition_metadata, parse_epochs, parse_partition_metadata};
use crate::config::LogConfig;
use crate::disk::{Disk, OpenMode, read_whole};
use crate::epochs::LeaderEpochs;
use crate::error::LogError;
use crate::manifest::Manifest;
use crate::names::{LEADER_EPOCH_CHECKPOINT, PARTITION_METADATA};
use crate::producer::ProducerState;
use crate::segment::recover::{RecoveryParams, Truncation};
use crate::sweep::{DirectoryContents, sweep};

/// Maximum size of a text file in a partition directory.
const MAX_TEXT: u64 = 64 << 20;

/// The inputs for opening a log that are not stored in its partition directory.
#[derive(Clone, Copy, Debug)]
pub struct OpenContext {
    /// The topic's id, if metadata are known.
    pub topic_id: Option<Uuid>,
    /// Whether the last process that used the log directory shut down cleanly.
    pub clean_shutdown: bool,
    /// Whether unsynced writes may be missing: the machine has rebooted, or may have.
    pub power_lost: bool,
    /// Whether the segments after the recovery point are known to be contiguous, because Apache
    /// Kafka has not compacted them. If so, a gap between segments after a power loss marks the
    /// start of unsynced data, and the log is truncated there. Otherwise the gap is attributed to
    /// compaction, and nothing is dropped.
    pub gapless: bool,
    /// The recovery point from `recovery-point-offset-checkpoint`; 0 if it has no entry.
    pub recovery_point: Offset,
    /// The log start offset from `log-start-offset-checkpoint`; 0 if it has no entry.
    pub log_start_offset: Offset,
    /// Whether no segment at or after `log_start_offset` was deleted on purpose. If that is not
    /// known, the log starts at its first segment, as in Apache Kafka.
    pub is_start_exact: bool,
    /// Whether tiering may have been disabled since the log was last open.
    pub was_tiered: bool,
    /// Whether the topic is compacted, so that another broker may have left gaps between segments.
    pub is_compacted: bool,
    /// Wall clock in milliseconds.
    pub now_ms: i64,
}

impl OpenContext {
    /// The inputs for opening a log after a clean shutdown, without checkpoint entries.
    #[must_use]
    pub fn clean(now_ms: i64) -> OpenContext {
        OpenContext {
            topic_id: None,
            clean_shutdown: true,
            power_lost: false,
            gapless: false,
            recovery_point: Offset::ZERO,
            log_start_offset: Offset::ZERO,
            is_start_exact: false,
            was_tiered: false,
            is_compacted: false,
            now_ms,
        }
    }

    /// The inputs for opening a log after an unclean shutdown.
    #[must_use]
    pub fn unclean(recovery_point: Offset, power_lost: bool, now_ms: i64) -> OpenContext {
        OpenContext {
            clean_shutdown: false,
            power_lost,
            recovery_point,
            ..OpenContext::clean(now_ms)
        }
    }
}

/// The problems found and the repairs made while opening a log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RecoveryReport {
    /// Bytes of batches that were read and verified.
    pub scanned_bytes: u64,
    /// The truncations that recovery made.
    pub truncations: Vec<Truncation>,
    /// Base offsets of the segments that were dropped because earlier data was missing.
    pub dropped_segments: Vec<Offset>,
    /// Files that preserve the data removed by this recovery and earlier ones.
    pub set_aside: Vec<SetAside>,
    /// The files that were rebuilt while the log was opened.
    pub rebuilt: Vec<String>,
    /// Files that were removed or renamed because an operation had been interrupted.
    pub swept: Vec<String>,
    /// The recovery point, if the log ends below it, which means that durable records were lost.
    pub missing_before: Option<Offset>,
    /// The file of the last segment was missing.
    pub lost_active_segment: bool,
    /// Whether the manifest, the file that lists the log's segments, was damaged, so that recovery
    /// could not check the segments against it.
    pub lost_manifest: bool,
}

impl RecoveryReport {
    /// Whether nothing was lost, truncated or rebuilt.
    #[must_use]
    pub fn is_quiet(&self) -> bool {
        self.truncations.is_empty()
            && self.dropped_segments.is_empty()
            && self.rebuilt.is_empty()
            && self.missing_before.is_none()
    }

    /// One message for each finding that an operator should see.
    #[must_use]
    pub fn lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for truncation in &self.truncations {
            let more = match truncation {
                Truncation { beyond_hole: true, .. } => ", and valid batches after a hole",
                Truncation { no_room: true, .. } => ", and no room to keep them",
                _ => "",
            };
            lines.push(format!(
                "{}: truncated {} bytes at byte {} ({}){more}; the log continues at offset {}",
                truncation.file,
                truncation.bytes,
                truncation.position,
                truncation.found,
                truncation.end_offset
            ));
        }

        for base in &self.dropped_segments {
            lines.push(format!(
                "dropped the segment at offset {base}: what comes before it is missing"
            ));
        }

        for SetAside { file, offset, bytes, kind, .. } in &self.set_aside {
            let cause = match kind {
                AsideKind::Uncommitted => "a recovery",
                AsideKind::Committed => "a truncation below the high watermark",
            };
            lines.push(format!(
                "{file}: keeps {bytes} bytes from offset {offset} on that {cause} took out of the \
                 log, for seven days"
            ));
        }

        for file in &self.rebuilt {
            lines.push(format!("{file}: built again from the batches"));
        }
        if self.lost_manifest {
            lines.push(
                "the segment manifest was damaged: missing segments cannot be detected at this \
                 start"
                    .to_owned(),
            );
        }
        if let Some(recovery_point) = self.missing_before {
            lines.push(format!(
                "the log ends before its recovery point {recovery_point}: records are missing"
            ));
        }

        lines
    }
}

impl Log {
    /// Creates the directory of a new, empty log; on a full disk this is deferred to the first
    /// append. Writes no file and syncs nothing: the first [`super::SyncPlan`] covers the
    /// directory, unless the caller syncs the log directory for many new logs at once and calls
    /// [`Log::folder_is_durable`].
    ///
    /// # Errors
    /// I/O errors; `AlreadyExists` if the directory exists.
    pub fn create(
        disk: Arc<dyn Disk>,
        dir_name: &str,
        config: LogConfig,
        topic_id: Option<Uuid>,
        now_ms: i64,
    ) -> Result<Log, LogError> {
        let mut log = Log::empty(disk, dir_name, config, now_ms);
        log.topic_id = topic_id;
        log.folder_is_missing = true;
        match log.create_folder() {
            // Ignore a transient failure to create the directory: the first append retries, so a
            // partition created on a full disk works once space is freed.
            Err(error) if error.is_passing() => Ok(log),
            outcome => outcome.map(|()| log),
        }
    }

    /// Creates the log's partition directory if it does not exist yet.
    pub(super) fn create_folder(&mut self) -> Result<(), LogError> {
        if self.folder_is_missing {
            self.disk.create_dir(&self.dir).map_err(LogError::io(&self.dir))?;
            self.folder_is_missing = false;
            self.sync.folder_is_new();
        }
        Ok(())
    }

    pub(super) fn empty(
        disk: Arc<dyn Disk>,
        dir_name: &str,
        config: LogConfig,
        now_ms: i64,
    ) -> Log {
        let dir: Arc<str> = dir_name.into();
        Log {
            manifest: Arc::new(Manifest::new(disk.clone(), dir.clone(), config.has_manifest)),
            disk,
            dir,
            config,
            topic_id: None,
            topic_id_written: false,
            segments: Arc::default(),
            log_start_offset: Offset::ZERO,
            log_end_offset: Offset::ZERO,
            keeps_prefix: false,
            active_since_ms: now_ms,
            last_write_ms: now_ms,
            epochs: LeaderEpochs::default(),
            epochs_wait: false,
            producers: ProducerState::default(),
            sync: SyncState::default(),
            unsettled: true,
            length_is_new: false,
            claimed: false,
            compacted_to: Offset::ZERO,
            expired_to: Offset::ZERO,
            folder_is_missing: false,
            set_aside: Vec::new(),
            may_be_damaged: false,
            unreplayed: None,
            batch_searches: Vec::new(),
            skips_missing: false,
            poisoned: None,
        }
    }

    /// Opens the log in a directory.
    ///
    /// # Errors
    /// [`LogError::Corrupt`] if durable records are damaged; [`LogError::InconsistentTopicId`]; I/O
    /// errors.
    pub fn open(
        disk: Arc<dyn Disk>,
        dir_name: &str,
        config: LogConfig,
        context: &OpenContext,
    ) -> Result<(Log, RecoveryReport), LogError> {
        let mut report = RecoveryReport::default();
        let swept = sweep(disk.as_ref(), dir_name, &mut report.swept)?;
        let mut log = Log::empty(disk, dir_name, config, context.now_ms);
        log.load_topic_id(&swept, context.topic_id)?;
        log.set_aside = aside::find(log.disk.as_ref(), &log.dir, swept.names(), context.now_ms)?;

        log.load_compacted()?;
        let inventory = log.load_segments(&swept.bases, context, &mut report)?;
        log.adopt_start(context);

        let trusted = log.load_epochs(&swept, context, &mut report)?;
        log.find_end(context, trusted, inventory.synced_to(), &mut report)?;
        log.apply_inventory(&inventory, context)?;

        if log.topic_id_written {
            // Schedule a sync of `partition.metadata` if needed: it may be unsynced if the previous
            // process was killed, or closed the log while it was empty.
            log.sync.topic_id_found(!log.segments.is_empty());
        }
        if log.epochs.entries().is_empty() {
            // Do not report the leader epoch checkpoint as rebuilt if there are no epochs, which is
            // normal for an empty log written by Apache Kafka.
            report.rebuilt.retain(|file| !file.ends_with(LEADER_EPOCH_CHECKPOINT));
        }

        log.restart_if_below_log_start(context, &mut report)?;
        if log.epochs.truncate_from_start(log.log_start_offset) {
            log.sync.epochs_changed();
        }
        // Drop trailing leader epochs that have no records, as in every idle log written by Apache
        // Kafka. The checkpoint file is updated at the next append. This comes second so that an
        // emptied log keeps no epoch: the file may predate the epochs of its deleted records, and
        // an epoch that is too low makes a follower truncate committed offsets.
        log.epochs_wait = log.epochs.truncate_from_end(log.log_end_offset);
        if log.segments.is_empty() && swept.has_snapshots() {
            // Delete the producer snapshots of a log without segments, because they describe
            // records that were lost in a power failure.
            log.remove_snapshots(|_| true)?;
        }

        log.open_producers(context, &mut report)?;
        log.replay_changed_segments(&inventory)?;
        log.note_unreplayed()?;

        log.unsettled = !context.clean_shutdown;
        log.length_is_new = log.unsettled && context.power_lost;
        log.close_idle()?;

        report.set_aside.clone_from(&log.set_aside);
        Ok((log, report))
    }

    /// Records that the partition directory is durable, because the log directory was synced after
    /// [`Log::create`].
    pub fn folder_is_durable(&mut self) {
        self.sync.folder_is_durable();
    }

    fn load_topic_id(
        &mut self,
        swept: &DirectoryContents,
        expected: Option<Uuid>,
    ) -> Result<(), LogError> {
        self.topic_id = expected;
        if !swept.has(PARTITION_METADATA) {
            return Ok(());
        }
        let path = self.path(PARTITION_METADATA);
        let bytes = read_whole(self.disk.as_ref(), &path, MAX_TEXT).map_err(LogError::io(&path))?;
        // Ignore a missing or torn `partition.metadata`; it is rewritten before the next append.
        let Some(found) = bytes.and_then(|bytes| parse_partition_metadata(&bytes)) else {
            return Ok(());
        };
        match expected {
            Some(expected) if expected != found => {
                Err(LogError::InconsistentTopicId { folder: self.dir.to_string(), expected, found })
            }
            _ => {
                self.topic_id = Some(found);
                self.topic_id_written = true;
                Ok(())
            }
        }
    }

    /// Whether `partition.metadata` still has to be written. Creating a log skips it, because
    /// thousands may be created at once. The first append or checkpoint writes it, since Apache
    /// Kafka treats a directory without it as stray.
    #[must_use]
    pub fn lacks_topic_id(&self) -> bool {
        self.topic_id.is_some() && !self.topic_id_written && !self.folder_is_missing
    }

    /// Writes `partition.metadata` before the first record, so that records on disk always have a
    /// topic ID.
    pub(super) fn write_topic_id(&mut self) -> Result<(), LogError> {
        let Some(topic_id) = self.topic_id.filter(|_| !self.topic_id_written) else {
            return Ok(());
        };
        let path = self.path(PARTITION_METADATA);
        let temporary = format!("{path}.tmp");
        let file =
            self.disk.open(&temporary, OpenMode::Create).map_err(LogError::io(&temporary))?;
        let written =
            file.truncate(0).and_then(|()| file.write_at(&format_partition_metadata(topic_id), 0));
        written.map_err(LogError::io(&temporary))?;
        self.disk.rename(&temporary, &path).map_err(LogError::io(&path))?;
        self.topic_id_written = true;
        self.sync.topic_id_written();
        Ok(())
    }

    /// Loads `leader-epoch-checkpoint`. Returns false if the leader epochs must instead be rebuilt
    /// by scanning all batches.
    fn load_epochs(
        &mut self,
        swept: &DirectoryContents,
        context: &OpenContext,
        report: &mut RecoveryReport,
    ) -> Result<bool, LogError> {
        let path = self.path(LEADER_EPOCH_CHECKPOINT);
        let bytes = if swept.has(LEADER_EPOCH_CHECKPOINT) {
            read_whole(self.disk.as_ref(), &path, MAX_TEXT).map_err(LogError::io(&path))?
        } else {
            None
        };

        let entries = bytes.and_then(|bytes| parse_epochs(&bytes).ok());
        if let Some(epochs) = entries.and_then(LeaderEpochs::from_entries) {
            // Do not trust an empty leader epoch checkpoint in a log with segments, because it
            // results from an incomplete write.
            let empty = epochs.entries().is_empty() && !self.segments.is_empty();
            self.epochs = epochs;
            if !empty {
                return Ok(true);
            }
        }

        // No separate scan for leader epochs is needed if recovery starts at the first batch,
        // because recovery then collects them all.
        let first = self.segments.first().map(|first| first.base());
        let walked =
            !context.clean_shutdown && first.is_some_and(|first| context.recovery_point <= first);
        if first.is_none() || walked {
            return Ok(true);
        }

        report.rebuilt.push(path);
        Ok(false)
    }

    /// Finds the log end offset: from the last batches after a clean shutdown, otherwise by
    /// recovery.
    fn find_end(
        &mut self,
        context: &OpenContext,
        epochs_trusted: bool,
        synced_to: Offset,
        report: &mut RecoveryReport,
    ) -> Result<(), LogError> {
        let recovery_point = context.recovery_point;
        let Some(active) = self.active().cloned() else {
            self.log_end_offset = self.log_start_offset;
            self.sync = SyncState::starting_at(self.log_end_offset);
            // Include the parent directory in the next sync: this log was never synced, so its
            // partition directory may not be durable either.
            self.sync.folder_may_be_new();
            return Ok(());
        };

        if context.clean_shutdown {
            self.log_end_offset = active.next_offset()?;
            if !epochs_trusted {
                self.collect_epochs(self.segments.len())?;
            }
            self.sync = SyncState::starting_at(self.log_end_offset);
            if !epochs_trusted {
                self.sync.epochs_changed();
            }
        } else {
            let mut first = self.segment_for(recovery_point);
            if first > 0 && self.segments[first].base() == recovery_point {
                // Also recover the previous segment: its records are durable, but the file changes
                // made when it was rolled may not be.
                first -= 1;
            }

            if epochs_trusted {
                // Drop leader epoch entries after the recovery point: the file dates from the last
                // checkpoint, and their records may have been truncated since. Keep the epochs of
                // remote records, which were stored before their local segments were deleted.
                let remote_end =
                    if self.has_remote_prefix() { self.local_start_offset() } else { Offset::ZERO };
                self.epochs
                    .truncate_from_end(recovery_point.max(self.compacted_to).max(remote_end));
            } else {
                self.collect_epochs(first)?;
            }

            let walk_from = if epochs_trusted { recovery_point } else { Offset::ZERO };
            self.sync = SyncState::starting_at(recovery_point);
            self.recover(first, walk_from, synced_to, context, report)?;
            self.sync.truncated(self.log_end_offset);

            let covered = active.base() < recovery_point && self.log_end_offset <= recovery_point;
            if !covered || !report.is_quiet() {
                // Include directory entries and leader epochs in the next sync, because changes
                // after the recovery point may never have been synced.
                self.sync.folder_may_be_new();
                self.sync.names_changed();
                self.sync.epochs_changed();
            }
        }

        if recovery_point > self.log_end_offset.max(self.log_start_offset) {
            report.missing_before = Some(recovery_point);
        }
        Ok(())
    }

    fn recover(
        &mut self,
        first: usize,
        recovery_point: Offset,
        synced_to: Offset,
        context: &OpenContext,
        report: &mut RecoveryReport,
    ) -> Result<(), LogError> {
        let segments = self.segments.clone();
        let mut epochs = EpochRecovery::new(std::mem::take(&mut self.epochs));

        for (index, segment) in segments.iter().enumerate().skip(first) {
            let next_base = segments.get(index + 1).map(|next| next.base());
            let task = RecoveryParams {
                recovery_point,
                synced_to: synced_to.max(self.compacted_to),
                power_lost: context.power_lost,
                gapless: context.gapless,
                next_base,
                now_ms: context.now_ms,
            };
            let found = segment.recover(&task, &mut |header| {
                epochs.add_batch(header.leader_epoch, header.base_offset)
            })?;

            report.scanned_bytes += found.scanned;
            self.log_end_offset = found.end_offset;
            if found.rebuilt && recovery_point > segment.base() {
                report.rebuilt.push(segment.path(crate::names::FileKind::Index));
            }
            report.truncations.extend(found.truncation);
            self.set_aside.extend(found.set_aside);

            if next_base.is_some() && found.gap {
                for late in segments[index + 1..].iter().rev() {
                    report.dropped_segments.push(late.base());
                    self.set_segment_aside(late, AsideKind::Uncommitted, context.now_ms)?;
                }
                Arc::make_mut(&mut self.segments).truncate(index + 1);
                break;
            }

            if next_base.is_some() {
                segment.seal()?;
                self.sync.sealed(segment.clone());
                // Close each recovered segment, because the number of segments may exceed the open
                // file limit.
                segment.close()?;
            }
        }

        self.epochs = epochs.finish();
        Ok(())
    }

    /// If the log start offset is above the log end offset, empties the log and restarts it at the
    /// log start offset.
    fn restart_if_below_log_start(
        &mut self,
        context: &OpenContext,
        report: &mut RecoveryReport,
    ) -> Result<(), LogError> {
        if self.log_end_offset >= self.log_start_offset {
            return Ok(());
        }
        let start = self.log_start_offset;
        for segment in self.segments.iter() {
            report.dropped_segments.push(segment.base());
        }
        self.truncate_fully_and_start_at(start, context.now_ms)
    }

    /// Collects the epochs of the first `count` segments from their batches.
    fn collect_epochs(&mut self, count: usize) -> Result<(), LogError> {
        let mut epochs = EpochRecovery::new(LeaderEpochs::default());
        for segment in &self.segments[..count] {
            let mut see =
                |header: &BatchHeader, _: &mut dyn FnMut() -> Result<Vec<u8>, LogError>| {
                    epochs.add_batch(header.leader_epoch, header.base_offset);
                    Ok(())
                };
            segment.with_temporary_handles(|| segment.walk(Offset::ZERO, &mut see))?;
        }
        self.epochs = epochs.finish();
        Ok(())
    }
}
