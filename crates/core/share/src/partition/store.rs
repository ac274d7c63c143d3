//! Persists a share partition's delivery state changes. Dead-letter records are produced first, and
//! the new state is then written to the share coordinator.
//!
//! One state write is in flight at a time, and all changes that arrive meanwhile share the next
//! one. So writes cannot overtake each other, the stored count of finished records is exact, and
//! many consumers cost few records in `__share_group_state`.

use std::collections::VecDeque;
use std::mem::take;

use headwater_base::{ErrorCode, Offset};

use super::ranges::{Outcome, Phase, Span};
use super::{Now, PartitionConfig, SharePartition, released_phase};
use crate::stored::{MergedBatches, StateBatch, StateWrite, delivery_state};

/// The delay before a failed write that no request waits for is repeated.
const RETRY_DELAY_MS: i64 = 1_000;

/// Identifies a share acknowledgement whose response must wait until the share state has been
/// written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AckTicket(u64);

/// An I/O operation that a share partition asks the broker to perform: write share state, produce
/// dead letters, or send a response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Send WriteShareGroupState, then call [`SharePartition::write_completed`].
    WriteState(StateWrite),
    /// Produce a dead letter for each offset with `acks=all`, then call
    /// [`SharePartition::dead_letters_completed`].
    WriteDeadLetters(Vec<DeadLetter>),
    /// Send this result to the request that waits for its acknowledgements to complete.
    Respond(AckTicket, Result<(), ErrorCode>),
}

/// Records that go to the dead-letter topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DeadLetter {
    pub first_offset: Offset,
    pub last_offset: Offset,
    pub delivery_count: i16,
    pub cause: DeadLetterCause,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeadLetterCause {
    Rejected,
    DeliveryLimit,
}

impl DeadLetterCause {
    /// The value of the header `__dlq.errors.message` (KIP-1191).
    #[must_use]
    pub fn message(self) -> &'static str {
        match self {
            Self::Rejected => "Offset rejected by client.",
            Self::DeliveryLimit => "Offset delivery count exceeded the threshold.",
        }
    }
}

/// Changes to the delivery state of records that are persisted in one share state write. Retention
/// may delete those records at any time meanwhile.
#[derive(Debug, Default)]
pub(super) struct Transition {
    pub ticket: Option<AckTicket>,
    /// The offset ranges whose new state is being written to the share coordinator
    /// ([`Phase::Storing`]).
    pub stored: Vec<Span>,
    /// The offset ranges whose records must still be written to the dead-letter topic
    /// ([`Phase::DeadLetterDue`]).
    pub dead_letters: Vec<Span>,
}

/// The record state changes that wait for a dead-letter write or for a share state write.
#[derive(Debug, Default)]
struct Queue {
    waiting: Vec<Transition>,
    in_flight: Option<Vec<Transition>>,
    /// The time at which a failed write is retried.
    retry_at_ms: Option<i64>,
}

#[derive(Debug, Default)]
pub(super) struct Outbox {
    dead_letters: Queue,
    state: Queue,
    /// Delivery state changes that already apply in memory and are persisted by the next share
    /// state write.
    noted: MergedBatches,
    noted_in_flight: MergedBatches,
    responses: VecDeque<Action>,
    next_ticket: u64,
    dead_letters_written: u64,
    /// Whether the last write of dead letters has failed.
    has_failed_dead_letters: bool,
}

impl Outbox {
    /// Queues a share partition's record state changes to be persisted. If writes to the
    /// dead-letter topic are failing, the changes that need no dead letter are queued separately,
    /// so that they and the client's response are not delayed.
    pub(super) fn submit(&mut self, mut transition: Transition) {
        if transition.dead_letters.is_empty() {
            return self.submit_state(transition);
        }
        if self.dead_letters.retry_at_ms.is_some()
            && (transition.ticket.is_some() || !transition.stored.is_empty())
        {
            let ticket = transition.ticket.take();
            let stored = take(&mut transition.stored);
            self.submit_state(Transition { ticket, stored, dead_letters: Vec::new() });
        }
        self.dead_letters.waiting.push(transition);
    }

    fn submit_state(&mut self, transition: Transition) {
        if transition.ticket.is_some() {
            self.state.retry_at_ms = None;
        }
        if transition.ticket.is_some()
            || !transition.stored.is_empty()
            || self.state.waiting.is_empty()
        {
            self.state.waiting.push(transition);
        }
    }

    pub(super) fn submit_with_ticket(&mut self, transition: Transition) -> AckTicket {
        let ticket = AckTicket(self.next_ticket);
        self.next_ticket += 1;
        self.submit(Transition { ticket: Some(ticket), ..transition });
        ticket
    }

    /// Adds a delivery state change to the next share state write.
    pub(super) fn note(&mut self, span: Span, delivery_state: i8, delivery_count: i16) {
        self.noted.merge(state_batch(span, delivery_state, delivery_count));
        self.submit_state(Transition::default());
    }

    pub(super) fn note_finished(
        &mut self,
        config: &PartitionConfig,
        span: Span,
        state: i8,
        delivery_count: i16,
    ) {
        self.noted.merge(self.finished_batch(config, span, state, delivery_count));
        self.submit_state(Transition::default());
    }

    /// See [`SharePartition::records_can_wait`].
    pub(super) fn records_can_wait(&self, config: &PartitionConfig) -> bool {
        config.records_can_wait() || self.has_failed_dead_letters
    }

    /// Builds the state batch that persists a range of acknowledged or archived records. If records
    /// can wait, an unlimited number of finished ones can be above the start offset. They are then
    /// all stored as archived with the same delivery count, so that the share coordinator merges
    /// them and the stored state grows only with unfinished records.
    fn finished_batch(
        &self,
        config: &PartitionConfig,
        span: Span,
        state: i8,
        delivery_count: i16,
    ) -> StateBatch {
        if self.records_can_wait(config) {
            state_batch(span, delivery_state::ARCHIVED, i16::MAX)
        } else {
            state_batch(span, state, delivery_count)
        }
    }

    pub(super) fn next_retry_ms(&self) -> Option<i64> {
        self.dead_letters.retry_at_ms.into_iter().chain(self.state.retry_at_ms).min()
    }

    pub(super) fn expire(&mut self, now: Now) {
        for queue in [&mut self.dead_letters, &mut self.state] {
            queue.retry_at_ms.take_if(|at_ms| *at_ms <= now.monotonic_ms);
        }
    }

    pub(super) fn dead_letters_written(&self) -> u64 {
        self.dead_letters_written
    }
}

impl Queue {
    fn is_ready(&self) -> bool {
        !self.waiting.is_empty() && self.in_flight.is_none() && self.retry_at_ms.is_none()
    }
}

impl SharePartition {
    /// The next write or response for the broker to perform, if any.
    pub fn next_action(&mut self) -> Option<Action> {
        self.outbox
            .responses
            .pop_front()
            .or_else(|| self.start_dead_letters())
            .or_else(|| self.start_write())
    }

    fn start_dead_letters(&mut self) -> Option<Action> {
        if !self.outbox.dead_letters.is_ready() {
            return None;
        }
        let transitions = take(&mut self.outbox.dead_letters.waiting);
        let spans = transitions.iter().flat_map(|transition| &transition.dead_letters);
        let mut letters: Vec<_> = spans
            .flat_map(|span| self.ranges.overlapping(span.clone()))
            .filter_map(|(span, range)| match range.phase {
                Phase::DeadLetterDue(cause) => Some(DeadLetter {
                    first_offset: Offset(span.start),
                    last_offset: Offset(span.end - 1),
                    delivery_count: range.delivery_count,
                    cause,
                }),
                _ => None,
            })
            .collect();
        if letters.is_empty() || !self.config.dead_letters {
            self.archive_dead_letters(transitions);
            return None;
        }
        letters.sort_by_key(|letter| letter.first_offset);
        self.outbox.dead_letters.in_flight = Some(transitions);
        Some(Action::WriteDeadLetters(letters))
    }

    /// Handles the result of a write to the dead-letter topic ([`Action::WriteDeadLetters`]). On
    /// success the records are archived. On failure they are neither available nor archived while
    /// the write is retried; their acknowledgements succeed meanwhile, but a new leader would
    /// deliver them again.
    pub fn dead_letters_completed(&mut self, now: Now, written: bool) {
        let mut transitions =
            self.outbox.dead_letters.in_flight.take().expect("dead letters are in flight");
        self.outbox.has_failed_dead_letters = !written;
        if written {
            let due = self.ranges.counts().dead_letters_due;
            self.archive_dead_letters(transitions);
            self.outbox.dead_letters_written +=
                (due - self.ranges.counts().dead_letters_due).unsigned_abs();
        } else {
            self.outbox.dead_letters.retry_at_ms = Some(now.monotonic_ms + RETRY_DELAY_MS);
            transitions.append(&mut self.outbox.dead_letters.waiting);
            transitions.into_iter().for_each(|transition| self.outbox.submit(transition));
        }
    }

    fn archive_dead_letters(&mut self, transitions: Vec<Transition>) {
        for mut transition in transitions {
            for span in take(&mut transition.dead_letters) {
                self.ranges.set_phase(
                    span.clone(),
                    &Phase::Storing { outcome: Outcome::Archived, lock: None },
                );
                transition.stored.push(span);
            }
            self.outbox.submit(transition);
        }
    }

    fn start_write(&mut self) -> Option<Action> {
        if !self.outbox.state.is_ready() {
            return None;
        }

        let transitions = take(&mut self.outbox.state.waiting);
        let mut noted = take(&mut self.outbox.noted);
        let start_offset = Offset(self.ranges.start());
        noted.remove_below(start_offset);

        let mut batches = noted.clone();
        let mut finished = self.ranges.counts().finished;
        let spans = transitions.iter().flat_map(|transition| &transition.stored);
        for (span, range) in spans.flat_map(|span| self.ranges.overlapping(span.clone())) {
            let Phase::Storing { outcome, .. } = range.phase else {
                unreachable!("only its write changes it")
            };
            let state = match outcome {
                Outcome::Released => {
                    batches.merge(state_batch(
                        span,
                        delivery_state::AVAILABLE,
                        range.delivery_count,
                    ));
                    continue;
                }
                Outcome::Accepted => delivery_state::ACKNOWLEDGED,
                Outcome::Archived => delivery_state::ARCHIVED,
            };
            finished += span.end - span.start;
            batches.merge(self.outbox.finished_batch(
                &self.config,
                span,
                state,
                range.delivery_count,
            ));
        }

        self.outbox.state.in_flight = Some(transitions);
        self.outbox.noted_in_flight = noted;

        let delivery_complete_count = i32::try_from(finished).unwrap_or(i32::MAX);
        Some(Action::WriteState(StateWrite {
            start_offset,
            delivery_complete_count,
            batches: batches.batches().collect(),
        }))
    }

    /// Handles the result of [`Action::WriteState`]. On failure, the affected acknowledgements get
    /// the error unchanged and their records return to the acquired state until their locks expire;
    /// the other state changes are written again.
    pub fn write_completed(&mut self, now: Now, result: Result<(), ErrorCode>) {
        let transitions = self.outbox.state.in_flight.take().expect("a write is in flight");
        let noted = take(&mut self.outbox.noted_in_flight);
        let config = &self.config;

        let mut repeated = Transition::default();
        for transition in transitions {
            for span in transition.stored {
                self.ranges.update(span, |span, range| match (&range.phase, result) {
                    (Phase::Storing { outcome: Outcome::Released, .. }, Ok(())) => {
                        range.phase = released_phase(config, now, range.delivery_count);
                    }
                    (_, Ok(())) => range.phase = Phase::Finished,
                    (Phase::Storing { lock: Some(lock), .. }, Err(_)) => {
                        range.phase = Phase::Acquired(lock.clone())
                    }
                    (_, Err(_)) => repeated.stored.push(span),
                });
            }
            self.outbox
                .responses
                .extend(transition.ticket.map(|ticket| Action::Respond(ticket, result)));
        }

        if result.is_err() {
            noted.batches().for_each(|batch| self.outbox.noted.merge(batch));
            if self.outbox.state.waiting.iter().all(|transition| transition.ticket.is_none()) {
                self.outbox.state.retry_at_ms = Some(now.monotonic_ms + RETRY_DELAY_MS);
            }
            self.outbox.submit(repeated);
        }
    }
}

fn state_batch(span: Span, delivery_state: i8, delivery_count: i16) -> StateBatch {
    StateBatch {
        first_offset: Offset(span.start),
        last_offset: Offset(span.end - 1),
        delivery_state,
        delivery_count,
    }
}
