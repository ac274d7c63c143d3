//! The metadata log: a [`Log`] adapted for Raft, with its snapshots.

use std::sync::Arc;

use headwater_base::{LeaderEpoch, Offset, Uuid};
use headwater_log::{
    AppendContext, AppendError, Log, LogConfig, LogError, LogSlice, OpenContext, Origin, ReadError,
    Removal, SyncKind, SyncPlan,
};
use headwater_raft::snapshot::retention::SnapshotInfo;
use headwater_raft::{LogEnd, LogFailure, METADATA_DIR, RaftLog, SnapshotId};
use headwater_records::{BatchError, BatchView, batches};
use headwater_runtime::Disk;

use super::error::{InvalidRecord, QuorumError};

/// How much is read at once when the log is loaded, in bytes; a larger batch is read whole.
const READ_BYTES: u64 = 4 << 20;
/// After this many failed follower appends in a row, the log is stalled. With the default retry
/// back-off they take about a second.
const STALLED_AFTER_FAILURES: u32 = 25;

/// The log of the partition `__cluster_metadata-0`, with its snapshots.
pub(super) struct MetadataLog {
    log: Log,
    /// The usable snapshots from the log's start on, ascending.
    snapshots: Vec<SnapshotInfo>,
    /// The number of failed follower appends since the log last grew.
    failed_appends: u32,
}

impl RaftLog for MetadataLog {
    fn start_offset(&self) -> Offset {
        self.log.log_start_offset()
    }

    fn end(&self) -> LogEnd {
        let of_snapshot = self.snapshots.last().map(|latest| latest.id.epoch);
        let epoch = self.log.latest_epoch().max(of_snapshot).unwrap_or(LeaderEpoch(0));
        LogEnd { offset: self.log.log_end_offset(), epoch }
    }

    fn end_of_epoch(&self, epoch: LeaderEpoch) -> Option<LogEnd> {
        self.log.end_offset_for_epoch(epoch).map(|(epoch, offset)| LogEnd { offset, epoch })
    }

    fn snapshots(&self) -> &[SnapshotInfo] {
        &self.snapshots
    }

    fn append_as_leader(
        &mut self,
        mut batch: Vec<u8>,
        leader_epoch: LeaderEpoch,
        now_ms: i64,
    ) -> Result<(), LogFailure> {
        let context = AppendContext {
            leader_epoch,
            origin: Origin::Replication,
            transaction_version: -1,
            now_ms,
        };
        self.log.append_as_leader(&mut batch, &context).map_err(|error| failure(&error))?;
        self.failed_appends = 0;
        Ok(())
    }

    fn append_as_follower(&mut self, batch: &[u8], now_ms: i64) -> Result<(), LogFailure> {
        let appended = self.log.append_as_follower(batch, now_ms);
        self.failed_appends =
            if appended.is_ok() { 0 } else { self.failed_appends.saturating_add(1) };
        appended.map(drop).map_err(|error| failure(&error))
    }

    fn truncate_to(&mut self, offset: Offset, now_ms: i64) -> Result<(), LogFailure> {
        tracing::info!(
            %offset, "metadata log truncated: it diverged from the leader's log"
        );
        self.log
            .truncate_to(offset, now_ms)
            .map_err(|error| LogFailure { why: error.to_string(), is_passing: false })
    }
}

fn failure(error: &AppendError) -> LogFailure {
    let is_passing = !matches!(error, AppendError::Log(failure) if !failure.is_passing());
    LogFailure { why: error.to_string(), is_passing }
}

impl MetadataLog {
    /// Opens the log and verifies every batch, because it has no recovery checkpoint. A torn tail
    /// is truncated.
    pub(super) fn open(
        disk: Arc<dyn Disk>,
        config: LogConfig,
        power_lost: bool,
        now_ms: i64,
    ) -> Result<Self, QuorumError> {
        let context = OpenContext {
            topic_id: Some(Uuid::METADATA_TOPIC),
            // Reject offset gaps: the metadata log is never compacted, and replaying across a gap
            // would produce wrong metadata.
            gapless: true,
            ..OpenContext::unclean(Offset::ZERO, power_lost, now_ms)
        };
        let (log, report) = Log::open(disk, METADATA_DIR, config, &context)?;
        for line in report.lines() {
            tracing::warn!(partition = METADATA_DIR, what = %line, "log recovered");
        }
        Ok(Self { log, snapshots: Vec::new(), failed_appends: 0 })
    }

    /// Whether appending the leader's records keeps failing, as on a disk without any free space.
    pub(super) fn is_stalled(&self) -> bool {
        self.failed_appends >= STALLED_AFTER_FAILURES
    }

    /// Registers a snapshot on disk that is newer than all others.
    pub(super) fn add_snapshot(&mut self, info: SnapshotInfo) {
        self.snapshots.push(info);
    }

    /// Whether the log continues from a snapshot's end offset. False if the log has lost its tail,
    /// or if the node stopped between fetching the snapshot and discarding the old log.
    pub(super) fn continues(&self, id: SnapshotId) -> bool {
        let holds = |end: LogEnd| end.epoch == id.epoch && end.offset >= id.end_offset;
        self.start_offset() == id.end_offset || self.end_of_epoch(id.epoch).is_some_and(holds)
    }

    pub(super) fn size_bytes(&self) -> Result<u64, LogError> {
        self.log.size_bytes()
    }

    /// The fsync operations needed to make all current records of the metadata log durable.
    pub(super) fn sync_plan(&mut self) -> Result<SyncPlan, LogError> {
        self.log.dirty(SyncKind::Data)
    }

    /// Marks the records covered by a completed fsync as durable.
    pub(super) fn mark_durable(&mut self, plan: &SyncPlan) {
        self.log.mark_durable(plan);
        self.log.on_high_watermark(self.log.durable_offset());
    }

    /// The file range from the batch that contains `from` up to `until`: at most `max_bytes`, but
    /// at least one batch.
    pub(super) fn slice(
        &self,
        from: Offset,
        max_bytes: u64,
        until: Offset,
    ) -> Result<Option<LogSlice>, QuorumError> {
        self.log.read(from, max_bytes, true, until).map_err(unreadable)
    }

    /// Calls `visit` with every batch from the one that holds `from` on to the last that ends
    /// before `until`, in order.
    pub(super) fn for_each_batch(
        &self,
        from: Offset,
        until: Offset,
        mut visit: impl FnMut(&BatchView<'_>) -> Result<(), QuorumError>,
    ) -> Result<(), QuorumError> {
        let end = until.min(self.log.log_end_offset());
        let mut next = from.max(self.log.log_start_offset());

        while let Some(slice) = self.slice(next, READ_BYTES, end)? {
            let bytes = read(&slice)?;
            let before = next;
            for batch in batches(&bytes) {
                let batch = match batch {
                    Ok(batch) => batch,
                    // Stop at a batch that this read cut off; the next read begins with that batch.
                    Err(BatchError::Truncated { .. }) => break,
                    Err(error) => {
                        return Err(QuorumError::Record { offset: next, cause: error.into() });
                    }
                };

                batch
                    .verify_crc()
                    .map_err(|error| QuorumError::Record { offset: next, cause: error.into() })?;
                next = batch.next_offset();
                // Visit any batch that extends past `from`, even if it begins earlier, as the first
                // batch after a snapshot may.
                if next > from {
                    visit(&batch)?;
                }
            }

            if next == before {
                return Err(QuorumError::Record { offset: next, cause: InvalidRecord::Truncated });
            }
        }

        Ok(())
    }

    /// Empties the log and restarts it at a snapshot's end offset. Returns the other snapshots, for
    /// removal.
    pub(super) fn restart_at(
        &mut self,
        snapshot: SnapshotInfo,
        now_ms: i64,
    ) -> Result<Vec<SnapshotId>, LogError> {
        self.log.truncate_fully_and_start_at(snapshot.id.end_offset, now_ms)?;
        self.failed_appends = 0;
        let before = std::mem::replace(&mut self.snapshots, vec![snapshot]);
        Ok(before.iter().map(|info| info.id).filter(|id| *id != snapshot.id).collect())
    }

    /// Advances the log start to `offset`, and returns the obsolete segments and snapshots, for
    /// removal.
    pub(super) fn advance_start(
        &mut self,
        offset: Offset,
        now_ms: i64,
    ) -> Result<(Removal, Vec<SnapshotId>), LogError> {
        self.log.increase_log_start_offset(offset)?;
        let bases: Vec<Offset> = self.log.segment_bases().collect();
        // Count the segments entirely below the new log start offset. Each ends at the next one's
        // base offset; the active segment is kept.
        let count = bases.iter().skip(1).take_while(|next| **next <= offset).count();
        let outdated = self
            .snapshots
            .extract_if(.., |info| info.id.end_offset < offset)
            .map(|info| info.id)
            .collect();
        Ok((self.log.delete_segments(count, now_ms)?, outdated))
    }

    /// Closes the metadata log for a clean shutdown, making its records, indexes and checkpoints
    /// durable.
    pub(super) fn close(&mut self) -> Result<(), LogError> {
        self.log.close()
    }
}

/// Reads a file range of the metadata log into memory.
pub(super) fn read(slice: &LogSlice) -> Result<Vec<u8>, QuorumError> {
    let mut bytes = vec![0; slice.len as usize];
    let read = slice.file.read_at(&mut bytes, slice.position);
    bytes.truncate(read.map_err(QuorumError::io("reading the metadata log"))?);
    Ok(bytes)
}

fn unreadable(error: ReadError) -> QuorumError {
    match error {
        ReadError::Log(error) => QuorumError::Log(error),
        error => QuorumError::Storage(error.to_string()),
    }
}
