//! Selects the batches that are ready to send.

use std::rc::Rc;

use headwater_base::{ProducerEpoch, ProducerId};
use headwater_records::header::increment_sequence;
use headwater_records::{Codec, patch};

use super::{BatchSequence, Content, Identity, Limits, ProducerMachine, Queue, Ratio};

/// A partition with a batch that is ready to send.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ready {
    /// The topic of the ready batch.
    pub topic: String,
    /// The partition of the ready batch.
    pub partition: i32,
}

/// An encoded record batch that is ready for a Produce request, with its partition and the id under
/// which its outcome is reported.
#[derive(Clone, Debug)]
pub struct Sent {
    /// The batch's topic.
    pub topic: String,
    /// The batch's partition.
    pub partition: i32,
    /// The id with which the batch's outcome is reported.
    pub id: u64,
    /// The encoded batch.
    pub bytes: Rc<Vec<u8>>,
}

/// The time, flush state, producer identity and limits that decide whether a partition's next batch
/// is ready to send.
#[derive(Clone, Copy)]
struct ReadinessInputs {
    now_ms: u64,
    flush_before: u64,
    /// Whether a send is blocked on `buffer.memory`. If so, batches are ready without waiting for
    /// `linger.ms`.
    hurry: bool,
    identity: Option<Identity>,
    limits: Limits,
}

impl<T> Queue<T> {
    /// Whether a batch is ready to send. Call [`Queue::settle_numbers`] first.
    fn is_ready(&self, moment: &ReadinessInputs) -> bool {
        let limit =
            if moment.limits.idempotent { moment.limits.max_in_flight.min(5) } else { usize::MAX };
        let unknown = moment.limits.idempotent && !self.known;
        // Send nothing else while a retry is in flight: a broker deduplicates only the last five
        // batches, so five newer ones must not overtake it.
        let again = self.in_flight.iter().any(|batch| batch.attempts > 1);
        let alone = unknown || again || moment.limits.max_in_flight == 1;
        if self.in_flight.len() >= limit || (alone && !self.in_flight.is_empty()) {
            return false;
        }
        let Some(first) = self.waiting.get(self.first()) else {
            return self.open.as_ref().is_some_and(|open| {
                let lingered =
                    moment.now_ms >= open.created_ms.saturating_add(moment.limits.linger_ms);
                (lingered || moment.hurry || open.id < moment.flush_before)
                    && self.may_number(moment)
            });
        };
        let again = first.attempts > 0;
        first.retry_at_ms <= moment.now_ms
            && (!again || self.in_flight.is_empty())
            && (first.stamp.is_some() || self.may_number(moment))
    }

    /// Returns the index of the first queued batch that the broker may already have written under
    /// its current sequence number. After a sequence gap, it is retried before any batch gets a new
    /// sequence number, because a broker accepts any first sequence number from an unknown
    /// producer.
    fn probe(&self) -> Option<usize> {
        self.waiting.iter().position(|batch| batch.stamp.is_some() && batch.may_be_written)
    }

    /// The queue index of the next batch to send.
    pub(super) fn first(&self) -> usize {
        if self.gap { self.probe().unwrap_or(0) } else { 0 }
    }

    /// Whether a batch may be assigned a sequence number.
    fn may_number(&self, moment: &ReadinessInputs) -> bool {
        if !moment.limits.idempotent {
            return true;
        }
        let settled = !self.gap && !self.unresolved && !self.restart;
        settled && moment.identity.is_some() && self.identity == moment.identity
    }

    /// Resolves a partition's sequence numbers after a failed batch, once no batch is in flight.
    /// Returns whether the producer epoch must be bumped.
    fn settle_numbers(&mut self, identity: Option<Identity>) -> bool {
        if !self.in_flight.is_empty() {
            return false;
        }
        let numbered = self.waiting.iter().any(|batch| batch.stamp.is_some());
        if self.unresolved && !self.restart && !numbered {
            self.unresolved = false;
            // A batch's outcome is unknown. If the later batches were acknowledged, it must have
            // been written. Otherwise restart the sequence numbers in a new producer epoch.
            self.restart = self.acked_next != self.next_sequence;
            return self.restart;
        }
        if self.restart || (!numbered && self.identity != identity) {
            if self.restart && self.identity == identity {
                return false;
            }
            self.identity = identity;
            (self.next_sequence, self.acked_next) = (0, 0);
            self.known = false;
            (self.restart, self.gap, self.unresolved) = (false, false, false);
            self.waiting.iter_mut().for_each(|batch| batch.stamp = None);
        } else if self.gap && !self.unresolved && self.probe().is_none() {
            self.gap = false;
            self.next_sequence = self.acked_next;
            self.waiting.iter_mut().for_each(|batch| batch.stamp = None);
        }
        false
    }

    /// Removes the next batch from the partition's queue for sending, and marks it as in flight.
    fn send(&mut self, topic: &str, partition: i32, moment: &ReadinessInputs) -> Option<Sent> {
        let mut batch = self.waiting.remove(self.first()).or_else(|| self.open.take())?;
        batch.seal();
        let Content::Sealed(bytes) = &mut batch.content else { return None };
        if let (true, None, Some(identity)) = (moment.limits.idempotent, batch.stamp, self.identity)
        {
            let sequence = self.next_sequence;
            self.next_sequence = increment_sequence(sequence, batch.count);
            batch.stamp = Some(BatchSequence { identity, sequence });
            // Write the producer id, epoch and sequence number into the batch. `make_mut` copies it
            // if a connection still holds it with the previous sequence number.
            patch::set_producer(
                Rc::make_mut(bytes).as_mut_slice(),
                ProducerId(identity.id),
                ProducerEpoch(identity.epoch),
                sequence,
            );
        }
        let sent = Sent { topic: topic.to_owned(), partition, id: batch.id, bytes: bytes.clone() };
        batch.attempts = batch.attempts.saturating_add(1);
        self.in_flight.push(batch);
        Some(sent)
    }
}

impl<T> ProducerMachine<T> {
    fn moment(&self, now_ms: u64, hurry: bool) -> ReadinessInputs {
        ReadinessInputs {
            now_ms,
            flush_before: self.flush_before,
            hurry,
            identity: self.identity,
            limits: self.limits,
        }
    }

    /// The partitions with a batch that is ready at `now_ms`. `hurry` ignores `linger.ms`.
    pub fn ready(&mut self, now_ms: u64, hurry: bool) -> Vec<Ready> {
        let mut bumps = 0;
        if self.limits.idempotent {
            let identity = self.identity;
            for queue in self.topics.values_mut().flat_map(|partitions| partitions.values_mut()) {
                bumps += i32::from(queue.settle_numbers(identity));
            }
        }
        if bumps > 0 {
            self.bump();
            return self.ready(now_ms, hurry);
        }
        self.set_idle_aside();

        let moment = self.moment(now_ms, hurry);
        let mut ready = Vec::new();
        for (topic, partitions) in &self.topics {
            for (partition, queue) in partitions {
                if queue.is_ready(&moment) {
                    ready.push(Ready { topic: topic.clone(), partition: *partition });
                }
            }
        }
        if !ready.is_empty() {
            self.turn = self.turn.wrapping_add(1);
            let first = self.turn % ready.len();
            ready.rotate_left(first);
        }
        ready
    }

    /// Takes one batch per partition, as many as fit into one request. The partitions must have the
    /// same leader.
    pub fn drain(&mut self, now_ms: u64, hurry: bool, partitions: &[Ready]) -> Vec<Sent> {
        let moment = self.moment(now_ms, hurry);
        let mut sent = Vec::new();
        let mut bytes = 0;
        for it in partitions {
            let Some(queue) = self.queue(&it.topic, it.partition) else { continue };
            if !queue.is_ready(&moment) {
                continue;
            }
            let Some(next) = queue.waiting.get(queue.first()).or(queue.open.as_ref()) else {
                continue;
            };
            let before = next.size();
            let packed = matches!(next.content, Content::Sealed(_));
            if bytes > 0 && bytes + before > moment.limits.max_request_size {
                break;
            }
            let Some(it) = queue.send(&it.topic, it.partition, &moment) else { continue };
            bytes += it.bytes.len();
            if !packed && moment.limits.compression.codec != Codec::None {
                let ratio = self.ratios.entry(it.topic.clone()).or_insert(Ratio::NONE);
                ratio.learn(before, it.bytes.len());
            }
            sent.push(it);
        }
        sent
    }

    /// Bumps the producer epoch. If the epoch is exhausted, a new producer id is needed.
    pub(super) fn bump(&mut self) {
        if self.transactional {
            return;
        }
        self.identity = self.identity.and_then(|identity| {
            let epoch = identity.epoch.checked_add(1).filter(|epoch| *epoch < i16::MAX)?;
            Some(Identity { epoch, ..identity })
        });
    }
}
