//! Schedules and writes snapshots, and deletes the data that they replace (`SnapshotGenerator`,
//! `KafkaMetadataLog.maybeClean`).

use std::sync::Arc;
use std::time::Duration;

use headwater_base::Offset;
use headwater_metadata::Image;
use headwater_raft::snapshot::retention::{Limits, SnapshotInfo, new_log_start};
use headwater_raft::{Membership, Raft, RaftLog, SnapshotId};
use headwater_runtime::sync::oneshot;
use headwater_runtime::{Runtime, Tick};
use headwater_storage::log_directory::LogDirectory;

use super::config::QuorumConfig;
use super::error::QuorumError;
use super::metadata_log::MetadataLog;
use super::replica::received;
use super::storage;

type Written = Result<SnapshotInfo, QuorumError>;

/// Tracks the progress toward the next snapshot.
pub(super) struct Snapshots {
    bytes_limit: u64,
    interval: Duration,
    retention: Limits,
    bytes_since: u64,
    last_at: Tick,
    /// The latest image at a batch boundary and outside a metadata transaction.
    image: Image,
    writing: Option<oneshot::Receiver<Written>>,
    written: Option<Written>,
}

impl Snapshots {
    pub(super) fn new(config: &QuorumConfig, now: Tick) -> Self {
        Self {
            bytes_limit: config.snapshot_bytes,
            interval: config.snapshot_interval,
            retention: config.retention,
            bytes_since: 0,
            last_at: now,
            image: Image::default(),
            writing: None,
            written: None,
        }
    }

    /// Records newly committed bytes and, if given, a newer image to snapshot.
    pub(super) fn progressed(&mut self, bytes: u64, image: Option<Image>) {
        self.bytes_since += bytes;
        if let Some(image) = image {
            self.image = image;
        }
    }

    /// When the next time-based snapshot is due.
    pub(super) fn deadline(&self, log: &MetadataLog) -> Tick {
        let by_time = self.writing.is_none() && !self.interval.is_zero() && self.has_news(log);
        if by_time { self.last_at + self.interval } else { Tick::NEVER }
    }

    /// Waits for the snapshot that is being written.
    pub(super) async fn written(&mut self) {
        let written = received(&mut self.writing).await;
        self.writing = None;
        self.written = Some(written);
    }

    /// Waits for the snapshot that is being written, if there is one.
    pub(super) async fn finish(&mut self, log: &mut MetadataLog) {
        if self.writing.is_some() {
            self.written().await;
        }
        self.take_written(log);
    }

    fn id(&self) -> SnapshotId {
        let provenance = self.image.provenance;
        SnapshotId { end_offset: provenance.offset + 1, epoch: provenance.epoch }
    }

    /// Whether the metadata image includes records that are newer than the latest snapshot.
    fn has_news(&self, log: &MetadataLog) -> bool {
        let latest = log.snapshots().last().map_or(Offset::ZERO, |info| info.id.end_offset);
        self.bytes_since > 0 && self.id().end_offset > latest
    }

    fn is_due(&self, log: &MetadataLog, now: Tick) -> bool {
        let by_bytes = self.bytes_since >= self.bytes_limit;
        self.writing.is_none() && self.has_news(log) && (by_bytes || self.deadline(log) <= now)
    }

    /// Registers a completed snapshot with the log. Returns true if there was one.
    fn take_written(&mut self, log: &mut MetadataLog) -> bool {
        match self.written.take() {
            Some(Ok(info)) => {
                tracing::info!(
                    snapshot = %info.id, bytes = info.size_bytes, "metadata snapshot written"
                );
                log.add_snapshot(info);
                return true;
            }
            Some(Err(error)) => {
                tracing::error!(%error, "metadata snapshot failed; the log is kept")
            }
            None => {}
        }
        false
    }

    /// Registers a completed snapshot and starts the next one if it is due.
    pub(super) async fn maintain(
        &mut self,
        runtime: &Runtime,
        directory: &LogDirectory,
        raft: &mut Raft<MetadataLog>,
    ) {
        if self.take_written(raft.log_mut()) {
            self.clean(runtime, directory, raft.log_mut()).await;
        }
        if self.is_due(raft.log(), runtime.now()) {
            self.write(runtime, directory, raft.membership_at(self.id().end_offset).clone()).await;
        }
    }

    async fn write(&mut self, runtime: &Runtime, directory: &LogDirectory, quorum: Membership) {
        let id = self.id();
        let image = self.image.clone();
        let disk = Arc::clone(&directory.disk);
        let now_ms = runtime.wall_clock_ms();
        let (sender, receiver) = oneshot::channel();
        self.bytes_since = 0;
        self.last_at = runtime.now();
        self.writing = Some(receiver);
        let write = move || {
            // Ignore a failure to send the snapshot result: the quorum driver may have ended.
            let _ = sender.send(storage::write_snapshot(&*disk, id, &image, &quorum, now_ms));
        };
        directory.background.submit(Box::new(write)).await;
    }

    /// Applies metadata retention: advances the log start offset to a snapshot and deletes the
    /// older snapshots.
    async fn clean(&mut self, runtime: &Runtime, directory: &LogDirectory, log: &mut MetadataLog) {
        match self.remove_old(runtime.wall_clock_ms(), directory, log).await {
            Ok(None) => {}
            Ok(Some(start)) => tracing::info!(log_start = %start, "metadata log cleaned"),
            Err(error) => {
                tracing::error!(
                    %error, "cannot delete old segments and snapshots of the metadata log"
                )
            }
        }
    }

    async fn remove_old(
        &mut self,
        now_ms: i64,
        directory: &LogDirectory,
        log: &mut MetadataLog,
    ) -> Result<Option<Offset>, QuorumError> {
        let start = new_log_start(
            log.snapshots(),
            log.start_offset(),
            log.size_bytes()?,
            now_ms,
            self.retention,
        );
        let Some(start) = start else { return Ok(None) };
        let (segments, ids) = log.advance_start(start, now_ms)?;
        let disk = Arc::clone(&directory.disk);
        let removal = move || {
            segments
                .run(&*disk)
                .map_err(QuorumError::io("removing segments of the metadata log"))?;
            storage::remove_snapshots(&*disk, &ids)
        };
        directory.io.run(removal).await?;
        Ok(Some(start))
    }
}
