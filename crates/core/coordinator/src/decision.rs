//! Operations, what they decide, and how a request that waits gets its answer.

use std::any::Any;
use std::fmt;
use std::marker::PhantomData;

use headwater_base::error_code::ErrorCode;
use headwater_base::{ProducerEpoch, ProducerId};

use crate::context::Context;
use crate::machine::Machine;

/// What a coordinator can be asked, decoded and authorized.
pub trait Operation<M: Machine>: Send + 'static {
    /// What its request is answered with.
    type Answer: Send + 'static;

    /// The key (a group, a transactional id) that the operation reads and writes alone. Its answer waits for the commit of
    /// records about this key. `None` if it may be about any: then it waits for all.
    fn key(&self) -> Option<&str>;

    /// Decides. The ticket is answered by this decision, or kept in the state and answered by a later one.
    fn decide(
        self,
        machine: &M,
        context: &Context<'_, M::Config>,
        ticket: Ticket<Self::Answer>,
    ) -> Decision<M>;
}

/// Stands for a request that waits for an answer of type `A`.
pub struct Ticket<A> {
    number: u64,
    answer: PhantomData<fn(A)>,
}

impl<A: Send + 'static> Ticket<A> {
    /// The ticket of this number. The driver gives each number once.
    #[must_use]
    pub fn new(number: u64) -> Self {
        Self { number, answer: PhantomData }
    }

    /// The answer to this request.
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

/// An answer, and the number of its ticket.
#[derive(Debug)]
pub struct Reply {
    /// The ticket's number.
    pub ticket: u64,
    answer: Box<dyn Any + Send>,
}

impl Reply {
    /// The answer. `A` is that of the operation that was given this ticket.
    #[must_use]
    pub fn into_answer<A: 'static>(self) -> A {
        *self.answer.downcast().expect("a ticket is answered in its own type alone")
    }
}

/// Whose transaction records are part of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TransactionalWrite {
    /// The producer.
    pub producer_id: ProducerId,
    /// Its epoch.
    pub producer_epoch: ProducerEpoch,
}

/// What was decided.
pub struct Decision<M: Machine> {
    /// Records to append: as one batch, except for the `independent` ones.
    pub records: Vec<M::Record>,
    /// How many of the first records are valid without the ones after them, as tombstones of offsets are. The driver may end a batch
    /// after any of these, so that their number is not limited by `max.message.bytes`.
    pub independent: usize,
    /// The transaction that the records are part of, if they are.
    pub transaction: Option<TransactionalWrite>,
    /// Answers, once all is committed. They may be for other requests than the one that was decided on.
    pub replies: Vec<Reply>,
    /// What to apply with [`Machine::apply_soft`] after the records.
    pub soft: Vec<M::Soft>,
    /// What happened.
    pub events: Vec<M::Event>,
    /// What to start, once all is committed.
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
    /// An answer alone.
    #[must_use]
    pub fn answer<A: Send + 'static>(ticket: Ticket<A>, answer: A) -> Self {
        Self { replies: vec![ticket.reply(answer)], ..Self::default() }
    }
}

/// What a request is answered with when its records could not be appended (`CoordinatorOperationExceptionHelper`).
#[must_use]
pub fn append_error(error: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::UnknownTopicOrPartition
        | ErrorCode::NotEnoughReplicas
        | ErrorCode::NotEnoughReplicasAfterAppend
        | ErrorCode::RequestTimedOut => ErrorCode::CoordinatorNotAvailable,
        ErrorCode::NotLeaderOrFollower | ErrorCode::KafkaStorageError => ErrorCode::NotCoordinator,
        ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge | ErrorCode::InvalidFetchSize => {
            ErrorCode::UnknownServerError
        }
        other => other,
    }
}
