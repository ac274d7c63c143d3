//! Downloads a snapshot in chunks when the replica's log end offset is below the leader's log start
//! offset (KIP-630).

use headwater_base::{ErrorCode, METADATA_TOPIC};
use headwater_protocol::Records;
use headwater_protocol::messages::fetch_snapshot_request::{
    self as request, FetchSnapshotRequest, PartitionSnapshot, TopicSnapshot,
};
use headwater_protocol::messages::fetch_snapshot_response::FetchSnapshotResponse;

use super::fetcher::{FetchFailure, check_error};
use super::roles::told;
use super::{Action, NEVER, Raft};
use crate::log::RaftLog;
use crate::snapshot::{SnapshotHeader, SnapshotId};

/// A snapshot download in progress. A role change cancels it, because another leader's file for the
/// same id has different bytes.
#[derive(Clone, Copy, Debug)]
pub(super) struct Download {
    id: SnapshotId,
    position: u64,
}

impl<L: RaftLog> Raft<L> {
    pub(super) fn download(&mut self, id: SnapshotId) -> Result<(), FetchFailure> {
        if id.end_offset < self.high_watermark {
            return Err(FetchFailure::Fatal(format!(
                "the quorum's leader offers snapshot {id}, and more is committed than it holds"
            )));
        }
        self.fetcher.download = Some(Download { id, position: 0 });
        Ok(())
    }

    pub(super) fn snapshot_request(
        &self,
        Download { id, position }: Download,
    ) -> FetchSnapshotRequest {
        let partition = PartitionSnapshot {
            partition: 0,
            current_leader_epoch: self.election.epoch.0,
            snapshot_id: request::SnapshotId { end_offset: id.end_offset.0, epoch: id.epoch.0 },
            position: position.cast_signed(),
            replica_directory_id: self.config.local.key.directory_id,
        };
        FetchSnapshotRequest {
            cluster_id: Some(self.config.cluster_id.clone()),
            replica_id: self.local_id().0,
            max_bytes: self.config.fetch_snapshot_max_bytes,
            topics: vec![TopicSnapshot {
                name: METADATA_TOPIC.to_owned(),
                partitions: vec![partition],
            }],
        }
    }

    pub(super) fn on_snapshot_chunk(
        &mut self,
        mut response: FetchSnapshotResponse,
    ) -> Result<(), FetchFailure> {
        check_error(response.error_code)?;

        let misfit = || FetchFailure::Retriable("a piece of a snapshot does not fit".to_owned());
        let piece = response
            .topics
            .pop()
            .and_then(|mut topic| topic.partitions.pop())
            .ok_or_else(misfit)?;
        let error = ErrorCode::from_code(piece.error_code);
        let is_gone = matches!(error, ErrorCode::SnapshotNotFound | ErrorCode::PositionOutOfRange);
        self.check_fetched_from(
            &told!(response, piece.current_leader),
            if is_gone { 0 } else { piece.error_code },
        )?;

        // Abandon the download if the leader has deleted the snapshot; the next Fetch response
        // names its newer one.
        let Some(Download { id, position }) = self.fetcher.download.take().filter(|_| !is_gone)
        else {
            return Ok(());
        };

        let Records::Bytes(bytes) = piece.unaligned_records else { return Err(misfit()) };
        let end = position + bytes.len() as u64;
        let size = u64::try_from(piece.size).unwrap_or(0);
        let place = (piece.snapshot_id.end_offset, piece.snapshot_id.epoch, piece.position);
        if place != (id.end_offset.0, id.epoch.0, position.cast_signed())
            || bytes.is_empty()
            || end > size
        {
            return Err(misfit());
        }

        let is_last = end == size;
        if is_last {
            self.fetcher.pause_until(NEVER);
        } else {
            self.fetcher.download = Some(Download { id, position: end });
        }
        self.actions.push_back(Action::StoreSnapshot { id, position, bytes, is_last });
        Ok(())
    }

    pub(super) fn on_snapshot_installed(&mut self, header: SnapshotHeader) {
        let end = self.log.end().offset;
        if let Err(error) = self.history.restart_at(end, header) {
            self.actions.push_back(Action::Fail(format!("the leader's snapshot: {error}")));
        }
        (self.high_watermark, self.durable_end_offset) = (end, end);
        self.timeout_at_ms = self.now.monotonic_ms + self.config.timeouts.fetch_ms;
        self.fetcher.pause_until(self.now.monotonic_ms);
    }
}
