//! The share partition, which tracks the records of one topic partition that are available,
//! acquired or finished for a share group.
//!
//! ```text
//! log → Scheduled → Available → Acquired → Storing → Finished
//!                      ↑  ↑        │ │        │ ↑
//!                      │  └─expiry─┘ └────────│─DeadLetterDue
//!                      └───── BackingOff ←────┘ release
//! ```
//!
//! Record acquisitions are not persisted. After a leader change, offsets without persisted state
//! are therefore available again, and delivery counts may decrease. Record keys and delivery times
//! are not persisted either: the new leader reads them from the log.

mod acknowledge;
mod acquire;
mod config;
mod log;
mod ranges;
mod store;

use headwater_base::Offset;

pub use self::acknowledge::{AcknowledgeType, Acknowledgement, validate_acknowledgements};
pub use self::acquire::{AcquireMode, AcquireRequest};
pub use self::config::{Backoff, MAX_UNFINISHED_RECORDS, PartitionConfig};
pub use self::log::{
    DELIVER_AT_HEADER, FetchPosition, LogBatch, RecordInfo, key_hash, parse_deliver_at,
};
use self::ranges::{Outcome, Phase, Ranges, Span};
pub use self::store::{AckTicket, Action, DeadLetter, DeadLetterCause};
use self::store::{Outbox, Transition};
use crate::stored::{MergedBatches, StateBatch, delivery_state};

/// While a record waits for its delivery time, the wall clock is checked at least this often: it
/// may be set forward.
const WALL_CLOCK_CHECK_MS: i64 = 1_000;

/// The clock readings for one operation on a share partition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Now {
    /// The monotonic time, for acquisition locks and back-off.
    pub monotonic_ms: i64,
    /// The wall-clock time, for scheduled deliveries.
    pub wall_ms: i64,
}

/// The metrics of a share partition. The last three fields are counters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PartitionStats {
    pub start_offset: Offset,
    /// The first offset that has not been read from the log.
    pub end_offset: Offset,
    /// The number of records that are acquired, or whose acknowledgement is being stored.
    pub locked_records: i64,
    /// The number of records read from the log that are waiting for a consumer, for a redelivery
    /// back-off or scheduled delivery time, or for an earlier record with the same key to finish.
    pub waiting_records: i64,
    pub dead_letters_due: i64,
    /// The number of accepted or archived records above the start offset.
    pub finished_records: i64,
    /// Whether the share partition is at its limit of unfinished records. It then reads no new
    /// records until one is finished.
    pub window_full: bool,
    /// Records whose locks expired.
    pub expired_locks: u64,
    /// Unfinished records that retention or compaction removed.
    pub removed_records: u64,
    pub dead_letters_written: u64,
}

/// The redelivery back-offs still running in a share partition, as exported by
/// [`SharePartition::backoffs`]. They exist only in memory, not in the share state topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Backoffs(Vec<(Span, i64)>);

/// The record delivery state of one share group for one topic partition, within one leader epoch.
/// After every change the caller must perform all work returned by [`Self::next_action`], and check
/// [`Self::next_deadline_ms`] and [`Self::fetch_position`].
#[derive(Debug)]
pub struct SharePartition {
    config: PartitionConfig,
    ranges: Ranges,
    /// The offset below which the share partition has read the records' keys and scheduled delivery
    /// times. Used only if the group's configuration needs them.
    inspected_end: i64,
    outbox: Outbox,
    expired_locks: u64,
    removed_records: u64,
}

impl SharePartition {
    /// Starts from the stored state. The caller has resolved a stored start offset of −1 by
    /// `share.auto.offset.reset`.
    #[must_use]
    pub fn load(
        now: Now,
        config: PartitionConfig,
        start_offset: Offset,
        batches: &[StateBatch],
    ) -> Self {
        let mut partition = Self {
            config,
            ranges: Ranges::new(start_offset.0),
            inspected_end: start_offset.0,
            outbox: Outbox::default(),
            expired_locks: 0,
            removed_records: 0,
        };

        let mut stored = MergedBatches::of(batches.iter().copied());
        stored.remove_below(start_offset);

        for batch in stored.batches() {
            let span = batch.first_offset.0..batch.last_offset.0 + 1;
            let delivery_count = batch.delivery_count.max(0);
            let phase = match batch.delivery_state {
                delivery_state::ACKNOWLEDGED | delivery_state::ARCHIVED => Phase::Finished,
                delivery_state::ARCHIVING => {
                    partition.outbox.submit(Transition {
                        dead_letters: vec![span.clone()],
                        ..Transition::default()
                    });
                    Phase::DeadLetterDue(if delivery_count >= config.delivery_count_limit {
                        DeadLetterCause::DeliveryLimit
                    } else {
                        DeadLetterCause::Rejected
                    })
                }
                // Restart the redelivery back-off after loading, because the release time is not
                // stored. The record may be redelivered late, but never early.
                _ => released_phase(&config, now, delivery_count),
            };

            partition.ranges.push(span.start, Phase::Available, 0);
            partition.ranges.push(span.end, phase, delivery_count);
        }

        partition
    }

    /// Exports the running redelivery back-offs, so that the next [`Self::load`] on this broker
    /// need not restart them. `None` if back-off is disabled or no unfinished record has been
    /// delivered.
    #[must_use]
    pub fn backoffs(&self) -> Option<Backoffs> {
        let mut ranges = self.ranges.overlapping(self.ranges.start()..self.ranges.end());
        let has_failed_record =
            ranges.any(|(_, it)| it.delivery_count > 0 && it.phase != Phase::Finished);
        (self.config.backoff.is_some() && has_failed_record)
            .then(|| Backoffs(self.running_backoffs()))
    }

    /// Restores saved redelivery back-offs in place of those that [`Self::load`] restarted. The
    /// share state must not have been written elsewhere since they were saved.
    pub fn resume_backoffs(&mut self, Backoffs(running): Backoffs) {
        for (span, _) in self.running_backoffs() {
            self.ranges.set_phase(span, &Phase::Available);
        }
        for (span, until_ms) in running {
            self.ranges.update(span, |_, range| {
                if range.phase == Phase::Available {
                    range.phase = Phase::BackingOff { until_ms };
                }
            });
        }
    }

    fn running_backoffs(&self) -> Vec<(Span, i64)> {
        let running = self
            .ranges
            .by_deadline()
            .filter(|(.., it)| matches!(it.phase, Phase::BackingOff { .. }));
        running.map(|(until_ms, span, _)| (span, until_ms)).collect()
    }

    /// Applies the share group's current settings. Acquisition locks and back-offs that have
    /// already started keep their deadlines.
    pub fn configure(&mut self, config: PartitionConfig) {
        let before = std::mem::replace(&mut self.config, config);
        if (before.order_by_key, before.deliver_at) == (config.order_by_key, config.deliver_at) {
            return;
        }
        self.inspected_end = self.ranges.start();
        self.ranges.update(self.ranges.start()..self.ranges.end(), |_, range| {
            range.key_hash = None;
            if matches!(range.phase, Phase::Scheduled { .. }) {
                range.phase = Phase::Available;
            }
        });
    }

    /// Persists the share partition's start offset even if no consumer has acknowledged a record
    /// yet. Otherwise the next leader would apply the `latest` offset reset again.
    pub fn store_start_offset(&mut self) {
        self.outbox.submit(Transition::default());
    }

    /// Advances the start offset to the log start offset, because retention also deletes
    /// unacknowledged records. Later acknowledgements below it succeed.
    pub fn advance_log_start(&mut self, log_start_offset: Offset) {
        if log_start_offset.0 > self.ranges.start() {
            let unread = (log_start_offset.0 - self.ranges.end()).max(0);
            let unfinished = self.ranges.unfinished() + unread;
            self.ranges.remove_below(log_start_offset.0);
            self.removed_records += (unfinished - self.ranges.unfinished()).unsigned_abs();
            self.store_start_offset();
        }
    }

    /// Releases all records acquired by a member whose share session has closed. They become
    /// available immediately, without a redelivery back-off.
    pub fn release_member(&mut self, member: &str) {
        let held = self.ranges.by_deadline().filter_map(|(_, span, range)| {
            matches!(&range.phase, Phase::Acquired(lock) if *lock.member == *member).then_some(span)
        });
        for span in held.collect::<Vec<_>>() {
            self.unlock(span);
        }
    }

    /// When [`Self::expire`] is due, in monotonic milliseconds.
    #[must_use]
    pub fn next_deadline_ms(&self, now: Now) -> Option<i64> {
        let deadline = self.ranges.by_deadline().next().map(|(at_ms, ..)| at_ms);
        let scheduled = self.ranges.first_scheduled().map(|(wall_ms, _)| {
            now.monotonic_ms + wall_ms.saturating_sub(now.wall_ms).clamp(0, WALL_CLOCK_CHECK_MS)
        });
        [deadline, scheduled, self.outbox.next_retry_ms()].into_iter().flatten().min()
    }

    /// Expires the acquisition locks that have timed out, makes records available whose delivery
    /// delay is over, and retries failed writes.
    pub fn expire(&mut self, now: Now) {
        loop {
            let first =
                self.ranges.by_deadline().next().filter(|(at_ms, ..)| *at_ms <= now.monotonic_ms);
            let Some((_, span, range)) = first else { break };
            if matches!(range.phase, Phase::Acquired(_)) {
                self.expired_locks += (span.end - span.start).unsigned_abs();
                self.unlock(span);
            } else {
                self.ranges.set_phase(span, &Phase::Available);
            }
        }
        while let Some((_, span)) =
            self.ranges.first_scheduled().filter(|(wall_ms, _)| *wall_ms <= now.wall_ms)
        {
            self.ranges.set_phase(span, &Phase::Available);
        }
        self.outbox.expire(now);
    }

    /// Releases an acquisition lock without an acknowledgement. A record below the delivery count
    /// limit becomes available without waiting for the share state write.
    fn unlock(&mut self, span: Span) {
        let config = &self.config;
        let outbox = &mut self.outbox;
        let mut transition = Transition::default();
        self.ranges.update(span, |span, range| {
            if range.delivery_count < config.delivery_count_limit {
                range.phase = Phase::Available;
                outbox.note(span, delivery_state::AVAILABLE, range.delivery_count);
            } else if config.dead_letters {
                range.phase = Phase::DeadLetterDue(DeadLetterCause::DeliveryLimit);
                transition.dead_letters.push(span);
            } else {
                range.phase = Phase::Storing { outcome: Outcome::Archived, lock: None };
                transition.stored.push(span);
            }
        });
        outbox.submit(transition);
    }

    #[must_use]
    pub fn stats(&self) -> PartitionStats {
        let counts = self.ranges.counts();
        PartitionStats {
            start_offset: Offset(self.ranges.start()),
            end_offset: Offset(self.ranges.end()),
            locked_records: counts.locked,
            waiting_records: self.ranges.unfinished() - counts.locked - counts.dead_letters_due,
            dead_letters_due: counts.dead_letters_due,
            finished_records: counts.finished,
            window_full: self.window_space() <= 0,
            expired_locks: self.expired_locks,
            removed_records: self.removed_records,
            dead_letters_written: self.outbox.dead_letters_written(),
        }
    }
}

/// Returns the state that a released record enters once the release is persisted: waiting for its
/// redelivery back-off if one applies, otherwise available.
fn released_phase(config: &PartitionConfig, now: Now, delivery_count: i16) -> Phase {
    match config.backoff.filter(|_| delivery_count > 0) {
        Some(backoff) => Phase::BackingOff {
            until_ms: now.monotonic_ms.saturating_add(backoff.delay_ms(delivery_count)),
        },
        None => Phase::Available,
    }
}
