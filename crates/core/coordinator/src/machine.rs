//! The interface of a coordinator's state machine, which is rebuilt by replaying one partition of
//! the coordinator's internal topic.

use headwater_base::{Offset, ProducerId};
use headwater_protocol::{EncodeError, FrameError};

use crate::context::{ChangedTopics, Context};
use crate::decision::Decision;

/// A coordinator's state for one partition of its internal topic. It begins empty and is loaded by
/// [`Machine::apply`].
pub trait Machine: Default + Send + 'static {
    /// The coordinator's configuration.
    type Config;
    /// A record of the internal topic.
    type Record: Send + 'static;
    /// A change to state that is not stored in the log.
    type Soft;
    /// An event for logging and metrics.
    type Event;
    /// A side effect that the broker performs for the coordinator, such as writing transaction
    /// markers. It starts only after the operation's records are committed.
    type Effect;

    /// Encodes a record's key and value. The value of a tombstone is `None`.
    ///
    /// # Errors
    /// When a string is longer than the format can carry.
    fn encode(record: &Self::Record) -> Result<(Vec<u8>, Option<Vec<u8>>), EncodeError>;

    /// Decodes a record. Returns `None` for record types that this coordinator does not handle;
    /// those stay in the log.
    ///
    /// # Errors
    /// If the record is malformed.
    fn decode(key: &[u8], value: Option<&[u8]>) -> Result<Option<Self::Record>, FrameError>;

    /// Applies a log record to the coordinator's state. If the record is part of an open
    /// transaction, `transaction` is that transaction's producer id.
    fn apply(&mut self, offset: Offset, transaction: Option<ProducerId>, record: &Self::Record);

    /// Whether the record changes no state, so that no other operation has to wait for its commit.
    fn is_no_op(_record: &Self::Record) -> bool {
        false
    }

    /// Applies the end of a producer's transaction.
    fn apply_transaction_end(&mut self, _producer: ProducerId, _committed: bool) {}

    /// Applies a state change that is kept only in memory. It is called after the log records of
    /// the same operation have been applied.
    fn apply_soft(&mut self, soft: Self::Soft);

    /// Called after the log is loaded, when this node becomes the coordinator. Sets the deadlines
    /// of work in progress.
    fn loaded(&mut self, _context: &Context<'_, Self::Config>) {}

    /// Called when a cluster metadata update has changed topics.
    fn topics_changed(&mut self, _context: &Context<'_, Self::Config>, _changed: &ChangedTopics) {}

    /// When [`Machine::expire`] is due, in monotonic milliseconds.
    fn next_deadline_ms(&self) -> Option<i64> {
        None
    }

    /// Handles the earliest expired timer. Timers are handled one at a time, so that a failed write
    /// for one does not block the others.
    fn expire(&self, _context: &Context<'_, Self::Config>) -> Decision<Self> {
        Decision::default()
    }

    /// Reschedules the earliest timer after the records for its expiry could not be written.
    fn postpone(&mut self, _until_ms: i64) {}
}
