//! The inputs of the Raft state machine, such as requests and clock readings, and its outputs: the
//! I/O that its caller must perform.

use std::sync::Arc;

use headwater_base::Offset;
use headwater_base::config::host_port::HostPort;
use headwater_protocol::messages::fetch_response::FetchResponse;
use headwater_protocol::messages::fetch_snapshot_response::FetchSnapshotResponse;

use crate::election_state::ElectionState;
use crate::messages::{Request, Response};
use crate::snapshot::{SnapshotHeader, SnapshotId};

/// The clock readings and the random number for one step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Now {
    /// The clock for timeouts.
    pub monotonic_ms: i64,
    /// Unix time. Used in records and reports, never for decisions.
    pub wall_ms: i64,
    /// A random number, supplied by the caller, from which Raft election timeouts are derived.
    pub random: u64,
}

/// The id that the Raft state machine's caller assigns to an incoming request, to match it with its
/// response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket(pub u64);

/// The id that the Raft state machine gives an outgoing request, to match it with its response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RequestId(pub(super) u64);

/// Why a request has no response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoResponse {
    /// No new connection to the peer could be made, so its process has probably exited.
    Refused,
    /// The request timed out, or the connection failed.
    Lost,
}

/// An input to the Raft machine.
#[derive(Clone, Debug, PartialEq)]
pub enum Event {
    /// The Raft state machine's next timer has expired.
    Time,
    /// A Raft request has arrived from another node. The state machine emits exactly one response
    /// for it, now or later, matched by `ticket`.
    Request {
        /// An id for this incoming request, which the Raft state machine returns with the response.
        ticket: Ticket,
        /// The listener that received the request. The response gives the leader's endpoint on it.
        listener: Arc<str>,
        request: Request,
    },
    /// The response to an outgoing Raft request ([`Action::Send`]), or the reason why none arrived.
    Response {
        /// The id that the `Send` action gave the outgoing request.
        id: RequestId,
        /// The response, or the reason why there is none.
        response: Result<Response, NoResponse>,
    },
    /// The election state is now durable in `quorum-state`, as [`Action::PersistElectionState`]
    /// requested.
    ElectionStatePersisted,
    /// Tells the Raft state machine that the log sync that it requested with [`Action::Sync`] has
    /// completed.
    Synced,
    /// The last chunk of a snapshot is stored, and the log is empty and starts at the snapshot's
    /// end offset.
    SnapshotInstalled(SnapshotHeader),
    /// The node is going to stop: see [`Raft::is_stopped`](super::Raft::is_stopped).
    Shutdown,
}

/// An I/O operation that the Raft state machine asks its caller to perform, such as syncing the log
/// or sending a message. The caller must execute them in order.
#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    /// The caller must durably write this state to the `quorum-state` file and report
    /// [`Event::ElectionStatePersisted`] before it does anything else.
    PersistElectionState(ElectionState),
    /// Flush the log up to its current end, and report [`Event::Synced`]. Other events continue
    /// meanwhile.
    Sync,
    /// Send a Raft request to a controller, without queueing it after other requests, and report
    /// one [`Event::Response`] within the request timeout.
    Send {
        /// Identifies the request in the matching [`Event::Response`].
        id: RequestId,
        /// The address of the controller to send the Raft request to.
        to: HostPort,
        request: Request,
    },
    /// Tells the caller of the Raft state machine to send `response` to the pending request that
    /// `ticket` identifies.
    Answer {
        /// Identifies the pending Raft request to which the response must be sent.
        ticket: Ticket,
        response: Response,
    },
    /// Respond to a Fetch with at least one batch of the current log.
    AnswerWithRecords {
        /// Identifies the incoming Raft request that this response belongs to.
        ticket: Ticket,
        /// The Fetch response to send, to which the records have not been added yet.
        response: FetchResponse,
        /// The first offset to read.
        from: Offset,
        /// The size limit for the records.
        max_bytes: u64,
    },
    /// Respond to a FetchSnapshot with a chunk of a snapshot.
    AnswerWithSnapshot {
        /// Identifies the incoming Raft request that this response belongs to.
        ticket: Ticket,
        /// The FetchSnapshot response, still without the snapshot bytes.
        response: FetchSnapshotResponse,
        /// The snapshot to read.
        id: SnapshotId,
        /// The byte range in the snapshot file.
        bytes: std::ops::Range<u64>,
    },
    /// Write a chunk of a snapshot. After the last one, durably replace the log with the snapshot,
    /// and report [`Event::SnapshotInstalled`] before any other event.
    StoreSnapshot {
        id: SnapshotId,
        /// The byte position in the snapshot file at which to write; 0 starts the file over.
        position: u64,
        bytes: Vec<u8>,
        /// Whether this chunk completes the file.
        is_last: bool,
    },
    /// Log this warning for the operator. The Raft state machine retries the failed operation
    /// itself.
    Warn(String),
    /// Reports a fatal error, after which the caller must pass no more events to the Raft state
    /// machine.
    Fail(String),
}
