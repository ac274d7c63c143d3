//! Applies a Produce response to a batch and to the later batches of its partition.

use headwater_base::ErrorCode;
use headwater_records::header::increment_sequence;
use headwater_records::{BatchBuilder, BatchOptions, BatchView, Header, Scratch};

use super::{Batch, Content, ProducerMachine, Queue};
use crate::error::Error;

/// The outcome of one attempt to send a batch.
#[derive(Clone, Debug)]
pub enum Outcome {
    /// The batch was written. The offset is −1 if unknown; the time is −1 if the topic uses
    /// `CreateTime`.
    Written {
        /// Offset of the first record.
        base_offset: i64,
        /// The broker's log append time, in milliseconds.
        log_append_time: i64,
    },
    /// The broker rejected the batch.
    Refused {
        /// The broker's error.
        error: Error,
        /// The index and error message of each invalid record.
        records: Vec<(i32, Option<String>)>,
    },
    /// No response arrived.
    Lost(Error),
}

/// The final result for the records of a batch.
#[derive(Clone, Debug)]
pub enum Verdict {
    /// The records were written. The fields are as in [`Outcome::Written`].
    Written {
        /// Offset of the first record.
        base_offset: i64,
        /// The broker's log append time, in milliseconds.
        log_append_time: i64,
    },
    /// The records were not written, or the outcome is unknown.
    Failed {
        /// The cause of the failure.
        error: Error,
        /// The index and error message of each invalid record.
        records: Vec<(i32, Option<String>)>,
    },
}

/// A producer batch whose delivery has succeeded or finally failed, with the result to report for
/// its records.
#[derive(Debug)]
pub struct Settled<T> {
    /// The batch's topic.
    pub topic: String,
    /// The batch's partition.
    pub partition: i32,
    /// The caller's state for each record, in record order.
    pub tickets: Vec<T>,
    /// The delivery result of the batch, which applies to all of its records.
    pub verdict: Verdict,
}

impl<T> Settled<T> {
    pub(super) fn failed(topic: &str, partition: i32, tickets: Vec<T>, error: Error) -> Settled<T> {
        let verdict = Verdict::Failed { error, records: Vec::new() };
        Settled { topic: topic.to_owned(), partition, tickets, verdict }
    }
}

/// The action for a batch whose send attempt failed.
enum Decision {
    Again,
    /// Retry with a bumped producer epoch, or with a new producer id.
    AgainInNewEpoch {
        new_id: bool,
    },
    Split,
    Done,
    Fail,
}

impl Decision {
    /// Turns a retry in a new producer epoch into a failure, because a transactional producer
    /// cannot bump its own epoch.
    fn in_this_epoch(self) -> Decision {
        if let Decision::AgainInNewEpoch { .. } = self { Decision::Fail } else { self }
    }
}

/// The maximum decompressed size of a batch that is split.
const MAX_SPLIT: usize = 1 << 30;

impl<T> ProducerMachine<T> {
    /// Handles the outcome of sending a batch; `retry_at_ms` is the earliest time of a retry. An
    /// outcome for a completed batch is ignored.
    pub fn answered(
        &mut self,
        (topic, partition): (&str, i32),
        id: u64,
        outcome: Outcome,
        retry_at_ms: u64,
    ) -> Option<Settled<T>> {
        let retries = self.limits.retries;
        let identity = self.identity;
        let transactional = self.transactional;
        let queue = self.queue(topic, partition)?;
        let at = queue.in_flight.iter().position(|batch| batch.id == id)?;
        let mut batch = queue.in_flight.remove(at);

        let (decision, error, records) = match outcome {
            Outcome::Written { base_offset, log_append_time } => {
                queue.acknowledge(&batch);
                self.incomplete -= 1;
                let verdict = Verdict::Written { base_offset, log_append_time };
                return Some(Settled {
                    topic: topic.to_owned(),
                    partition,
                    tickets: batch.tickets,
                    verdict,
                });
            }
            Outcome::Lost(error) => {
                batch.may_be_written = true;
                let again = error.retriable() && batch.attempts <= retries;
                (if again { Decision::Again } else { Decision::Fail }, error, Vec::new())
            }
            Outcome::Refused { error, records } => {
                (queue.decide_after_error(&batch, &error, retries), error, records)
            }
        };

        let decision = if transactional { decision.in_this_epoch() } else { decision };
        batch.retry_at_ms = retry_at_ms;
        if error.is(ErrorCode::OutOfOrderSequenceNumber) {
            // OUT_OF_ORDER_SEQUENCE_NUMBER proves that no earlier attempt wrote this batch, because
            // the broker would recognize a duplicate of the producer's last five batches.
            batch.may_be_written = false;
        }
        batch.may_be_written |= error.may_have_been_written();
        batch.last_error = Some(error.clone());

        match decision {
            Decision::Again => queue.put_back(batch),
            Decision::AgainInNewEpoch { new_id } => {
                // Bump the producer epoch only for the first batch that is rejected in that epoch,
                // not again for each batch that was in flight with it.
                let first = !queue.restart && queue.identity == identity;
                queue.restart = true;
                queue.put_back(batch);
                if first && new_id {
                    self.identity = None;
                } else if first {
                    self.bump();
                }
            }
            Decision::Split => {
                queue.gap |= batch.stamp.is_some();
                self.ratios.remove(topic);
                self.split(topic, partition, batch);
            }
            Decision::Done => {
                queue.acknowledge(&batch);
                self.incomplete -= 1;
                let verdict = Verdict::Written { base_offset: -1, log_append_time: -1 };
                return Some(Settled {
                    topic: topic.to_owned(),
                    partition,
                    tickets: batch.tickets,
                    verdict,
                });
            }
            Decision::Fail => {
                queue.unresolved |= batch.stamp.is_some() && batch.may_be_written;
                queue.gap |= batch.stamp.is_some() && !batch.may_be_written;
                self.incomplete -= 1;
                let error = error.with_written(batch.may_be_written);
                let verdict = Verdict::Failed { error, records };
                return Some(Settled {
                    topic: topic.to_owned(),
                    partition,
                    tickets: batch.tickets,
                    verdict,
                });
            }
        }

        None
    }

    /// Splits a batch that is too large for the broker in two.
    fn split(&mut self, topic: &str, partition: i32, batch: Batch<T>) {
        let compression = self.limits.compression;
        let transactional = self.transactional;
        let Content::Sealed(bytes) = &batch.content else { return };

        let mut scratch = Scratch::new();
        let mut space = Vec::new();
        let view = BatchView::parse(bytes).expect("the bytes of a batch that was built here");
        let records = view.records(&mut scratch, &mut space, MAX_SPLIT).expect("compressed here");

        let builder = || {
            BatchBuilder::new(BatchOptions {
                compression,
                transactional,
                ..BatchOptions::default()
            })
        };
        let mut halves = [builder(), builder()];
        let half = batch.count / 2;
        for (index, record) in records.enumerate() {
            let record = record.expect("written here");
            let headers: Vec<Header<'_>> = record.headers().collect();
            let into = usize::from(index as i32 >= half);
            halves[into].append(record.timestamp, record.key, record.value, &headers);
        }

        let mut tickets = batch.tickets;
        let second_tickets = tickets.split_off(half as usize);
        let [first, second] = halves;
        let made = |id: u64, builder: BatchBuilder, tickets: Vec<T>| Batch {
            id,
            count: builder.record_count(),
            content: Content::Open(Box::new(builder)),
            created_ms: batch.created_ms,
            attempts: 0,
            retry_at_ms: 0,
            stamp: None,
            may_be_written: false,
            last_error: None,
            tickets,
        };
        let halves = [
            made(batch.id, first, tickets),
            made(batch.id + u64::from(half.unsigned_abs()), second, second_tickets),
        ];

        self.incomplete += 1;
        if let Some(queue) = self.queue(topic, partition) {
            // Enqueue both halves of the split batch at the original batch's position.
            halves.into_iter().for_each(|half| queue.put_back(half));
        }
    }
}

impl<T> Queue<T> {
    fn acknowledge(&mut self, batch: &Batch<T>) {
        if let Some(stamp) = batch.stamp
            && self.identity == Some(stamp.identity)
        {
            self.known = true;
            let next = increment_sequence(stamp.sequence, batch.count);
            // Only move the acknowledged sequence number forward, allowing for wraparound, because
            // an older batch can be acknowledged after a newer one.
            if next.wrapping_sub(self.acked_next) & i32::MAX < 1 << 30 {
                self.acked_next = next;
            }
        }
    }

    fn decide_after_error(&self, batch: &Batch<T>, error: &Error, retries: u32) -> Decision {
        let may_again = batch.attempts <= retries;
        match (error.code(), batch.stamp) {
            (Some(ErrorCode::MessageTooLarge), _) if batch.count > 1 => Decision::Split,
            // Treat DUPLICATE_SEQUENCE_NUMBER as success, because an earlier attempt has written
            // the batch.
            (Some(ErrorCode::DuplicateSequenceNumber), Some(_)) => Decision::Done,
            (Some(ErrorCode::OutOfOrderSequenceNumber), Some(stamp)) if may_again => {
                let own = self.identity == Some(stamp.identity);
                // On OUT_OF_ORDER_SEQUENCE_NUMBER, retry if an earlier batch is not written yet.
                // Otherwise bump the producer epoch: the broker has lost batches, or a batch with
                // an unknown outcome was never written.
                if !self.unresolved
                    && (self.gap || self.restart || !own || stamp.sequence != self.acked_next)
                {
                    Decision::Again
                } else {
                    Decision::AgainInNewEpoch { new_id: false }
                }
            }
            (Some(ErrorCode::UnknownProducerId), Some(_)) if may_again => {
                Decision::AgainInNewEpoch { new_id: false }
            }
            (Some(ErrorCode::InvalidProducerEpoch), Some(_)) if may_again => {
                Decision::AgainInNewEpoch { new_id: true }
            }
            _ if error.retriable() && may_again => Decision::Again,
            _ => Decision::Fail,
        }
    }
}
