//! Coordinator operations, their decisions, and the delivery of responses to pending requests.

use std::any::Any;
use std::fmt;
use std::marker::PhantomData;

use headwater_base::error_code::ErrorCode;
use headwater_base::{ProducerEpoch, ProducerId};

use crate::context::Context;
use crate::machine::Machine;

/// A decoded and authorized request to a coordinator.
pub trait Operation<M: Machine>: Send + 'static {
    /// The type of the response that the coordinator returns for this operation.
    type Answer: Send + 'static;

    /// The only key (a group id or transactional id) that the operation reads and writes. The
    /// response waits until the records for this key are committed. With `None` the operation may
    /// access any key, and the response waits for all records.
    fn key(&self) -> Option<&str>;

    /// Handles the request. The returned [`Decision`] either contains the response, or stores the
    /// ticket (the request's handle) so that a later operation can respond.
    fn decide(
        self,
        machine: &M,
        context: &Context<'_, M::Config>,
        ticket: Ticket<Self::Answer>,
    ) -> Decision<M>;
}

/// A handle to a pending request whose response has type `A`.
pub struct Ticket<A> {
    number: u64,
    answer: PhantomData<fn(A)>,
}

impl<A: Send + 'static> Ticket<A> {
    /// Creates a handle for a pending request. The caller must use each number only once.
    #[must_use]
    pub fn new(number: u64) -> Self {
        Self { number, answer: PhantomData }
    }

    /// Pairs a response with the number of the pending request that it completes.
    #[must_use]
    pub fn reply(self, answer: A) -> Reply {
        Reply { ticket: self.number, answer: Box::new(answer) }
    }
}

impl<A> Clone for Ticket<A> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<A> Copy for Ticket<A> {}

impl<A> PartialEq for Ticket<A> {
    fn eq(&self, other: &Self) -> bool {
        self.number == other.number
    }
}

impl<A> fmt::Debug for Ticket<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Ticket({})", self.number)
    }
}

/// A response, and the number that identifies its pending request.
#[derive(Debug)]
pub struct Reply {
    /// The number of the [`Ticket`] that identifies the pending request.
    pub ticket: u64,
    answer: Box<dyn Any + Send>,
}

impl Reply {
    /// Extracts the response. Panics unless `A` is the response type of the operation that this
    /// reply is for.
    #[must_use]
    pub fn into_answer<A: 'static>(self) -> A {
        *self.answer.downcast().expect("a ticket is answered in its own type alone")
    }
}

/// The producer whose transaction a write belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TransactionalWrite {
    pub producer_id: ProducerId,
    pub producer_epoch: ProducerEpoch,
}

/// The outcome of an operation: records, responses, in-memory changes, events and effects.
pub struct Decision<M: Machine> {
    /// The records to append. They form one atomic batch, except that the first `independent`
    /// records may be split across batches.
    pub records: Vec<M::Record>,
    /// The number of leading records that need not be written atomically with the rest, such as
    /// offset tombstones. A batch may end after any of them, so `max.message.bytes` does not limit
    /// their number.
    pub independent: usize,
    /// The transaction that the records belong to, if any.
    pub transaction: Option<TransactionalWrite>,
    /// Responses to send once the records are committed. They may also complete other pending
    /// requests.
    pub replies: Vec<Reply>,
    /// Changes to in-memory state, to apply with [`Machine::apply_soft`] after the records.
    pub soft: Vec<M::Soft>,
    /// Events for logging and metrics.
    pub events: Vec<M::Event>,
    /// External work to start once the records are committed.
    pub effects: Vec<M::Effect>,
}

impl<M: Machine> Default for Decision<M> {
    fn default() -> Self {
        Self {
            records: Vec::new(),
            independent: 0,
            transaction: None,
            replies: Vec::new(),
            soft: Vec::new(),
            events: Vec::new(),
            effects: Vec::new(),
        }
    }
}

impl<M: Machine> Decision<M> {
    /// An outcome that sends a response and writes no records.
    #[must_use]
    pub fn answer<A: Send + 'static>(ticket: Ticket<A>, answer: A) -> Self {
        Self { replies: vec![ticket.reply(answer)], ..Self::default() }
    }
}

/// Maps an append error to the error code of the response (`CoordinatorOperationExceptionHelper`).
#[must_use]
pub fn append_error(error: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::UnknownTopicOrPartition
        | ErrorCode::NotEnoughReplicas
        | ErrorCode::NotEnoughReplicasAfterAppend
        | ErrorCode::RequestTimedOut => ErrorCode::CoordinatorNotAvailable,
        ErrorCode::NotLeaderOrFollower | ErrorCode::KafkaStorageError => ErrorCode::NotCoordinator,
        ErrorCode::MessageTooLarge
        | ErrorCode::RecordListTooLarge
        | ErrorCode::InvalidFetchSize => ErrorCode::UnknownServerError,
        other => other,
    }
}
