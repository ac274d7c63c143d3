//! The inputs (events) and outputs (actions) of the Raft machine.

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
    /// Randomizes election timeouts.
    pub random: u64,
}

/// The id that the Raft state machine's caller assigns to an incoming request, to match it with its response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket(pub u64);

/// The machine's id for an outgoing request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RequestId(pub(super) u64);

/// Why a request has no response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoResponse {
    /// No new connection could be made: the process is probably gone.
    Refused,
    /// The request timed out, or the connection failed.
    Lost,
}

/// An input to the Raft machine.
#[derive(Clone, Debug, PartialEq)]
pub enum Event {
    /// The Raft state machine's next timer has expired.
    Time,
    /// A request from another node. Exactly one action with this ticket follows, now or later.
    Request {
        /// Identifies the request in the action that responds to it.
        ticket: Ticket,
        /// The listener that received the request. The response gives the leader's endpoint on it.
        listener: Arc<str>,
        request: Request,
    },
    /// The outcome of an [`Action::Send`].
    Response {
        /// The id that the `Send` action gave the outgoing request.
        id: RequestId,
        /// The response, or the reason why there is none.
        response: Result<Response, NoResponse>,
    },
    /// An [`Action::PersistElectionState`] is done.
    ElectionStatePersisted,
    /// An [`Action::Sync`] is done.
    Synced,
    /// The last chunk of a snapshot is stored, and the log is empty and starts at the snapshot's end offset.
    SnapshotInstalled(SnapshotHeader),
    /// The node is going to stop: see [`Raft::is_stopped`](super::Raft::is_stopped).
    Shutdown,
}

/// Work for the driver, which must execute actions in order.
#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    /// Replace `quorum-state` durably and report [`Event::ElectionStatePersisted`], before anything else.
    PersistElectionState(ElectionState),
    /// Flush the log up to its current end, and report [`Event::Synced`]. Other events continue meanwhile.
    Sync,
    /// Send a request, and report one [`Event::Response`] within the request timeout. It must not wait for another request.
    Send {
        /// Identifies the request in the matching [`Event::Response`].
        id: RequestId,
        /// The address of a controller.
        to: HostPort,
        request: Request,
    },
    /// Send a response.
    Answer {
        /// The request to respond to.
        ticket: Ticket,
        response: Response,
    },
    /// Respond to a Fetch with at least one batch of the current log.
    AnswerWithRecords {
        /// The request to respond to.
        ticket: Ticket,
        /// The response without its records.
        response: FetchResponse,
        /// The first offset to read.
        from: Offset,
        /// The size limit for the records.
        max_bytes: u64,
    },
    /// Respond to a FetchSnapshot with a chunk of a snapshot.
    AnswerWithSnapshot {
        /// The request to respond to.
        ticket: Ticket,
        /// The FetchSnapshot response, still without the snapshot bytes.
        response: FetchSnapshotResponse,
        /// The snapshot to read.
        id: SnapshotId,
        /// The byte range in the snapshot file.
        bytes: std::ops::Range<u64>,
    },
    /// Write a chunk of a snapshot. After the last one, durably replace the log with the snapshot, and report
    /// [`Event::SnapshotInstalled`] before any other event.
    StoreSnapshot {
        id: SnapshotId,
        /// The position in the file; 0 restarts the file.
        position: u64,
        bytes: Vec<u8>,
        /// Whether this chunk completes the file.
        is_last: bool,
    },
    /// Log a warning for the operator. The machine retries.
    Warn(String),
    /// A fatal error. The machine must not be stepped again.
    Fail(String),
}
