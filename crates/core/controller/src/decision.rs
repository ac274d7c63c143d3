//! The inputs and the outcome of a controller operation.

use headwater_base::Offset;
use headwater_protocol::metadata::MetadataRecord;

use crate::sessions::Soft;

/// The most records that one user's request may lead to
/// (`QuorumController.MAX_RECORDS_PER_USER_OP`).
pub(crate) const MAX_RECORDS_PER_USER_OP: usize = 10_000;

/// The time, log offset and random numbers that the controller needs to process an operation,
/// supplied by the caller.
#[derive(Clone, Copy, Debug)]
pub struct Context {
    /// Monotonic time in milliseconds.
    pub now_ms: i64,
    /// The offset that the first record of the decision will get.
    pub next_offset: Offset,
    /// The random seed for this controller operation, newly generated for each one.
    pub random: [u64; 2],
}

/// The outcome of an operation: records to append, and a result.
#[derive(Clone, Debug, PartialEq)]
pub struct Decision<A> {
    /// The records that the controller must append to the metadata log.
    pub records: Vec<MetadataRecord>,
    /// Whether the records must be one batch. Otherwise any prefix of them is a valid state.
    pub atomic: bool,
    /// The result to return once the records are committed.
    pub answer: A,
    /// Changes to unreplicated state, to apply with [`crate::Controller::apply_soft`] after the
    /// records.
    pub soft: Vec<Soft>,
    /// If set, the quorum must upgrade `kraft.version` to this level before the operation's
    /// metadata records are appended.
    pub kraft_version: Option<i16>,
}

impl<A> Decision<A> {
    /// Creates the outcome of a controller operation that only returns a response, without
    /// appending metadata records or changing any state.
    pub(crate) fn answer(answer: A) -> Self {
        Self { records: Vec::new(), atomic: false, answer, soft: Vec::new(), kraft_version: None }
    }

    /// Creates a non-atomic decision. Any prefix of `records` must leave the metadata in a valid
    /// state.
    pub(crate) fn records(records: Vec<MetadataRecord>, answer: A) -> Self {
        Self { records, atomic: false, answer, soft: Vec::new(), kraft_version: None }
    }

    /// Creates a decision whose metadata records are appended atomically.
    pub(crate) fn atomic(records: Vec<MetadataRecord>, answer: A) -> Self {
        Self { records, atomic: true, answer, soft: Vec::new(), kraft_version: None }
    }

    /// Converts the result and keeps the rest of the decision.
    pub fn map<B>(self, wrap: impl FnOnce(A) -> B) -> Decision<B> {
        Decision {
            records: self.records,
            atomic: self.atomic,
            answer: wrap(self.answer),
            soft: self.soft,
            kraft_version: self.kraft_version,
        }
    }
}
