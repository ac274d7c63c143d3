//! What goes into the machine, and what comes out.

use std::sync::Arc;

use headwater_base::Offset;
use headwater_base::config::host_port::HostPort;
use headwater_protocol::messages::fetch_response::FetchResponse;
use headwater_protocol::messages::fetch_snapshot_response::FetchSnapshotResponse;

use crate::election_state::ElectionState;
use crate::messages::{Request, Response};
use crate::snapshot::{SnapshotHeader, SnapshotId};

/// The moment of a step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Now {
    /// What timeouts are measured by.
    pub monotonic_ms: i64,
    /// Since 1970. It goes into records and reports, and decides nothing.
    pub wall_ms: i64,
    /// Keeps voters from standing for election all at once.
    pub random: u64,
}

/// The driver's number for a request that came in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket(pub u64);

/// The machine's number for a request that goes out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RequestId(pub(super) u64);

/// Why a request has no response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoResponse {
    /// No new connection could be made: the process is probably gone.
    Refused,
    /// The time is up, or the connection failed.
    Lost,
}

/// What happened outside.
#[derive(Clone, Debug, PartialEq)]
pub enum Event {
    /// The machine's deadline has come.
    Time,
    /// Another node asks. One action with this ticket follows, now or later.
    Request {
        /// Names it in that action.
        ticket: Ticket,
        /// The listener that it came through: the response says where the leader is on that one.
        listener: Arc<str>,
        /// What is asked.
        request: Request,
    },
    /// The outcome of an [`Action::Send`].
    Response {
        /// Of which.
        id: RequestId,
        /// What came of it.
        response: Result<Response, NoResponse>,
    },
    /// An [`Action::PersistElectionState`] is done.
    ElectionStatePersisted,
    /// An [`Action::Sync`] is done.
    Synced,
    /// The last piece of a snapshot is stored, and the log begins and ends at its end.
    SnapshotInstalled(SnapshotHeader),
    /// The node is going to stop: see [`Raft::is_stopped`](super::Raft::is_stopped).
    Shutdown,
}

/// What is to be done, in this order.
#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    /// Replace `quorum-state` durably and report [`Event::ElectionStatePersisted`], before anything else.
    PersistElectionState(ElectionState),
    /// Bring the log to disk as it is now, and report [`Event::Synced`]. Everything else goes on meanwhile.
    Sync,
    /// Send a request, and report one [`Event::Response`] within the timeout for requests. It must not wait behind another one.
    Send {
        /// Names it in that event.
        id: RequestId,
        /// A controller's listener.
        to: HostPort,
        /// What to ask.
        request: Request,
    },
    /// Answer a request.
    Answer {
        /// Which.
        ticket: Ticket,
        /// With what.
        response: Response,
    },
    /// Answer a Fetch with batches of the log as it is now: one at least.
    AnswerWithRecords {
        /// Which.
        ticket: Ticket,
        /// All but the records.
        response: FetchResponse,
        /// Where they begin.
        from: Offset,
        /// How many of them.
        max_bytes: u64,
    },
    /// Answer a FetchSnapshot with a piece of a snapshot.
    AnswerWithSnapshot {
        /// Which.
        ticket: Ticket,
        /// All but the bytes.
        response: FetchSnapshotResponse,
        /// Of which snapshot.
        id: SnapshotId,
        /// Where in its file.
        bytes: std::ops::Range<u64>,
    },
    /// Write a piece of a snapshot. After the last one let it take the log's place durably, and report
    /// [`Event::SnapshotInstalled`] before anything else.
    StoreSnapshot {
        /// Which.
        id: SnapshotId,
        /// Where in the file; 0 begins it anew.
        position: u64,
        /// The piece.
        bytes: Vec<u8>,
        /// Whether the file is whole then.
        is_last: bool,
    },
    /// Something is wrong that an operator should know of. The machine tries again.
    Warn(String),
    /// This replica cannot go on. The machine must not be stepped again.
    Fail(String),
}
