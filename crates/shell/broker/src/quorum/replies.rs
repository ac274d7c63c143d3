//! Sends the Raft state machine's responses to other nodes. An I/O thread reads their records and
//! snapshots, because those may not be in the page cache and the quorum's task must not block.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::io;
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;

use headwater_base::{ErrorCode, LeaderEpoch};
use headwater_log::LogSlice;
use headwater_protocol::Records;
use headwater_protocol::messages::fetch_response::FetchResponse;
use headwater_protocol::messages::fetch_snapshot_response::FetchSnapshotResponse;
use headwater_raft::messages::Response;
use headwater_raft::{SnapshotId, Ticket};
use headwater_runtime::Runtime;
use headwater_runtime::sync::oneshot;
use headwater_storage::log_directory::LogDirectory;

use super::error::QuorumError;
use super::{metadata_log, storage};

/// The reply channels of pending Raft requests. A response is discarded if its requester has gone.
pub(super) struct Replies {
    runtime: Runtime,
    directory: Arc<LogDirectory>,
    waiting: BTreeMap<Ticket, oneshot::Sender<Response>>,
    next_ticket: u64,
    epoch: Rc<Cell<LeaderEpoch>>,
}

impl Replies {
    pub(super) fn new(runtime: Runtime, directory: Arc<LogDirectory>) -> Self {
        Self { runtime, directory, waiting: BTreeMap::new(), next_ticket: 0, epoch: Rc::default() }
    }

    pub(super) fn expect(&mut self, reply: oneshot::Sender<Response>) -> Ticket {
        self.next_ticket += 1;
        self.waiting.insert(Ticket(self.next_ticket), reply);
        Ticket(self.next_ticket)
    }

    /// Updates the Raft epoch that the local replica is in.
    pub(super) fn enter(&self, epoch: LeaderEpoch) {
        self.epoch.set(epoch);
    }

    fn take(&mut self, ticket: Ticket) -> oneshot::Sender<Response> {
        self.waiting.remove(&ticket).expect("the machine answers each request once")
    }

    pub(super) fn answer(&mut self, ticket: Ticket, response: Response) {
        let _ = self.take(ticket).send(response);
    }

    pub(super) fn answer_with_records(
        &mut self,
        ticket: Ticket,
        mut response: FetchResponse,
        slice: Result<Option<LogSlice>, QuorumError>,
    ) {
        let reply = self.take(ticket);
        let directory = Arc::clone(&self.directory);
        let epoch = Rc::clone(&self.epoch);
        self.runtime.spawn_detached("metadata fetch", async move {
            let read =
                move || slice?.map_or_else(|| Ok(Vec::new()), |slice| metadata_log::read(&slice));
            let partition = &mut response.responses[0].partitions[0];
            match directory.io.run(read).await {
                // Discard the read if the leader epoch has changed: the log may have been
                // truncated, so the file range may hold different records.
                _ if epoch.get().0 != partition.current_leader.leader_epoch => {
                    partition.error_code = ErrorCode::NotLeaderOrFollower.code();
                }
                Ok(bytes) => partition.records = Records::Bytes(bytes),
                Err(error) => {
                    tracing::error!(%error, "cannot read the metadata log for another node");
                    partition.error_code = ErrorCode::UnknownServerError.code();
                }
            }
            let _ = reply.send(response.into());
        });
    }

    pub(super) fn answer_with_snapshot(
        &mut self,
        ticket: Ticket,
        mut response: FetchSnapshotResponse,
        id: SnapshotId,
        bytes: Range<u64>,
    ) {
        let reply = self.take(ticket);
        let directory = Arc::clone(&self.directory);

        self.runtime.spawn_detached("metadata snapshot", async move {
            let disk = Arc::clone(&directory.disk);
            let read = move || {
                storage::read_piece(&*disk, id, bytes.start, (bytes.end - bytes.start) as usize)
            };
            let partition = &mut response.topics[0].partitions[0];
            match directory.io.run(read).await {
                Ok(bytes) => partition.unaligned_records = Records::Bytes(bytes),
                Err(error) => {
                    if error.kind() != io::ErrorKind::NotFound {
                        tracing::error!(
                            snapshot = %id,
                            %error,
                            "cannot read a metadata snapshot for another node"
                        );
                    }
                    // Return SNAPSHOT_NOT_FOUND. If the snapshot was deleted, the next Fetch
                    // response names a newer one.
                    partition.error_code = ErrorCode::SnapshotNotFound.code();
                }
            }

            let _ = reply.send(response.into());
        });
    }
}
