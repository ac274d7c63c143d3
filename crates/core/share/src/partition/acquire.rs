//! Share fetches: tracking new offsets of the log, and acquiring records for a member.

use std::sync::Arc;

use headwater_base::Offset;
use headwater_protocol::messages::share_fetch_response::AcquiredRecords;

use super::ranges::{Lock, Phase, Span};
use super::{FetchPosition, LogBatch, MAX_UNFINISHED_RECORDS, Now, RecordInfo, SharePartition};
use crate::stored::delivery_state;

/// The client's `share.acquire.mode`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum AcquireMode {
    /// `max_records` is rounded up to the end of a record batch.
    #[default]
    BatchOptimized,
    /// A fetch never acquires more than `max_records` records, even if that splits a record batch.
    RecordLimit,
}

impl AcquireMode {
    /// Parses the request field `ShareAcquireMode`.
    #[must_use]
    pub fn from_id(id: i8) -> Option<Self> {
        match id {
            0 => Some(Self::BatchOptimized),
            1 => Some(Self::RecordLimit),
            _ => None,
        }
    }
}

/// The parameters of a ShareFetch request for one partition.
#[derive(Clone, Debug)]
pub struct AcquireRequest {
    pub member: Arc<str>,
    pub mode: AcquireMode,
    pub max_records: i32,
    /// The preferred number of offsets in each of the `AcquiredRecords`.
    pub batch_size: i32,
}

/// The records that one fetch acquires from one in-flight batch.
struct Selection {
    /// The offset ranges to acquire, each with the number of times that its records were delivered
    /// before.
    spans: Vec<(Span, i16)>,
    /// Whether the selected records have high delivery counts, and so are delivered without other
    /// records.
    throttled: bool,
}

impl SharePartition {
    /// The offset from which a share fetch should read the log; `None` if no record could be
    /// acquired, for example because the record lock limit is reached.
    #[must_use]
    pub fn fetch_position(&self) -> Option<FetchPosition> {
        if self.free_locks() <= 0 {
            return None;
        }
        let inspect_from = self.inspect_from();
        let unread = inspect_from.unwrap_or(self.ranges.end());
        let deliverable = self.ranges.first_deliverable().filter(|offset| *offset < unread);
        let offset = deliverable
            .or((unread < self.ranges.end() || self.window_space() > 0).then_some(unread))?;
        Some(FetchPosition { offset: Offset(offset), inspect_from: inspect_from.map(Offset) })
    }

    /// Acquires records for a member from `batches`, the consecutive batches read at
    /// `fetch_offset`. The iterator is consumed only as far as needed. The share partition may have
    /// changed since [`Self::fetch_position`] returned that offset.
    ///
    /// The acquired ranges are in ascending order and may have gaps. If there are none and the
    /// fetch position has advanced, the broker reads the log again.
    pub fn acquire(
        &mut self,
        now: Now,
        request: &AcquireRequest,
        fetch_offset: Offset,
        batches: impl IntoIterator<Item = LogBatch>,
    ) -> Vec<AcquiredRecords> {
        self.expire(now);
        let max_records = i64::from(request.max_records).min(self.free_locks());
        if max_records <= 0 || fetch_offset.0 > self.inspect_from().unwrap_or(self.ranges.end()) {
            return Vec::new();
        }

        let first_new = self.ranges.end();
        let mut read_end = fetch_offset.0;
        let mut deliverable = 0;
        let mut batch_bounds = Vec::new();

        for batch in batches {
            let span = read_end.max(batch.base_offset.0)..batch.last_offset.0 + 1;
            if span.is_empty() {
                continue;
            }
            self.skip_absent(Offset(read_end), Offset(span.start));
            read_end = self.read_batch(now, span.clone(), &batch).max(span.start);
            batch_bounds.push(span.start);
            deliverable += self
                .ranges
                .deliverable(span.start..read_end)
                .map(|(it, _)| length(&it))
                .sum::<i64>();
            if deliverable >= max_records || read_end < span.end {
                break;
            }
        }

        self.form_in_flight_batches(request, first_new, &batch_bounds);
        self.lock(now, request, fetch_offset.0..read_end, max_records)
    }

    /// Archives the offsets from `from` up to `end`, whose batches compaction has removed.
    /// Otherwise the start offset could never advance past them.
    pub fn skip_absent(&mut self, from: Offset, end: Offset) {
        if from >= end || from.0 > self.inspect_from().unwrap_or(self.ranges.end()) {
            return;
        }
        // Count a missing offset as a removed record only if it is known to have held one. An
        // offset in a gap between the stored state ranges may never have held a record.
        let known = self.ranges.overlapping(from.0..end.0).filter(|(span, range)| {
            is_waiting(&range.phase)
                && (range.delivery_count > 0 || span.start < self.inspected_end)
        });
        self.removed_records += known.map(|(span, _)| length(&span).unsigned_abs()).sum::<u64>();
        self.archive_undelivered(from.0..end.0);
        self.mark_inspected(end.0);
    }

    /// Whether an unfinished record can wait for long, and so must not block later ones. A dead
    /// letter waits for as long as its topic is unavailable.
    #[must_use]
    pub fn records_can_wait(&self) -> bool {
        self.outbox.records_can_wait(&self.config)
    }

    /// How many more offsets the share partition may read from the log before it reaches its limit
    /// of in-flight records.
    pub(super) fn window_space(&self) -> i64 {
        if self.records_can_wait() {
            i64::from(self.config.max_unfinished_records.min(MAX_UNFINISHED_RECORDS))
                - self.ranges.unfinished()
        } else {
            i64::from(self.config.max_record_locks) - (self.ranges.end() - self.ranges.start())
        }
    }

    fn free_locks(&self) -> i64 {
        if self.records_can_wait() {
            i64::from(self.config.max_record_locks) - self.ranges.counts().locked
        } else {
            i64::MAX
        }
    }

    /// Returns the offset from which record keys and scheduled delivery times must still be read
    /// from the log, skipping acknowledged and archived records. `None` if the share group uses
    /// neither key ordering nor scheduled delivery.
    fn inspect_from(&self) -> Option<i64> {
        self.config.inspects_records().then(|| {
            let mut rest = self.ranges.overlapping(self.inspected_end..self.ranges.end());
            rest.find(|(_, range)| range.phase != Phase::Finished)
                .map_or(self.ranges.end(), |(span, _)| span.start)
        })
    }

    fn mark_inspected(&mut self, end: i64) {
        if self.config.inspects_records() {
            self.inspected_end = self.inspected_end.max(end);
        }
    }

    /// Starts tracking the offsets `span` of a record batch, and returns the offset up to which
    /// they may be acquired.
    fn read_batch(&mut self, now: Now, span: Span, batch: &LogBatch) -> i64 {
        // As in Kafka, round the in-flight limit up to the end of the record batch. The limit on
        // unfinished records is enforced exactly, because it bounds the stored state.
        let end = match self.window_space() {
            ..=0 => span.end.min(self.ranges.end()),
            space if self.records_can_wait() && !batch.aborted => {
                span.end.min(self.ranges.end() + space)
            }
            _ => span.end,
        };
        if batch.aborted {
            self.archive_undelivered(span.start..end);
            self.mark_inspected(end);
            return end;
        }
        match (self.inspect_from().filter(|from| *from < end), &batch.records) {
            (None, _) => self.ranges.push(end, Phase::Available, 0),
            (Some(from), Some(records)) => {
                self.ranges.push(end, Phase::Available, 0);
                self.inspect(now, from.max(span.start)..end, records);
            }
            // Stop acquiring here: record keys or delivery times are needed but were not read,
            // because the group's configuration changed after the log read.
            (Some(from), None) => return from,
        }
        end
    }

    /// Records the key hash and scheduled delivery time of each record in the offset range `span`,
    /// and archives the offsets in it that have no record.
    fn inspect(&mut self, now: Now, span: Span, records: &[RecordInfo]) {
        let config = self.config;
        let mut next_offset = span.start;
        for record in records.iter().filter(|record| span.contains(&record.offset.0)) {
            let offset = record.offset.0;
            if offset < next_offset {
                continue;
            }
            self.archive_undelivered(next_offset..offset);
            next_offset = offset + 1;
            let key_hash = record.key_hash.filter(|_| config.order_by_key);
            let wall_ms =
                record.deliver_at_ms.filter(|wall_ms| config.deliver_at && *wall_ms > now.wall_ms);
            if key_hash.is_some() || wall_ms.is_some() {
                self.ranges.update(offset..offset + 1, |_, range| {
                    range.key_hash = key_hash;
                    if let Some(wall_ms) = wall_ms.filter(|_| range.phase == Phase::Available) {
                        range.phase = Phase::Scheduled { wall_ms };
                    }
                });
            }
        }
        self.archive_undelivered(next_offset..span.end);
        self.mark_inspected(span.end);
    }

    /// Archives offsets that have no record to deliver. This does not wait for the share state
    /// write, because a new leader would archive the same offsets.
    fn archive_undelivered(&mut self, span: Span) {
        if span.is_empty() {
            return;
        }
        self.ranges.push(span.end, Phase::Available, 0);
        let config = &self.config;
        let outbox = &mut self.outbox;
        self.ranges.update(span, |span, range| {
            if is_waiting(&range.phase) {
                range.phase = Phase::Finished;
                outbox.note_finished(config, span, delivery_state::ARCHIVED, range.delivery_count);
            }
        });
    }

    /// Groups the offsets from `first_new` on into in-flight batches of about `batch_size`, which
    /// end where record batches end.
    fn form_in_flight_batches(
        &mut self,
        request: &AcquireRequest,
        first_new: i64,
        batch_bounds: &[i64],
    ) {
        let size = match request.mode {
            AcquireMode::BatchOptimized => i64::from(request.batch_size).max(1),
            AcquireMode::RecordLimit => i64::MAX,
        };
        let mut first = first_new.max(self.ranges.start());
        let end = self.ranges.end();
        for &bound in batch_bounds.iter().filter(|bound| **bound < end).chain([&end]) {
            if bound - first >= size || bound == end {
                self.ranges.form_in_flight_batch(first..bound);
                first = bound;
            }
        }
    }

    fn lock(
        &mut self,
        now: Now,
        request: &AcquireRequest,
        mut span: Span,
        max_records: i64,
    ) -> Vec<AcquiredRecords> {
        let deadline_ms = now.monotonic_ms.saturating_add(self.config.lock_duration_ms);
        let phase = Phase::Acquired(Lock { member: Arc::clone(&request.member), deadline_ms });

        let mut acquired = Vec::<AcquiredRecords>::new();
        let mut count = 0;
        while count < max_records {
            let Some(batch) = self
                .ranges
                .deliverable(span.clone())
                .next()
                .map(|(_, it)| it.in_flight_batch.clone())
            else {
                break;
            };
            let limit = if request.mode == AcquireMode::RecordLimit {
                max_records - count
            } else {
                i64::MAX
            };
            let selection = self.select(&batch, span.start..span.end.min(batch.end), limit);
            if selection.throttled && count > 0 {
                break;
            }

            let first_entry = acquired.len();
            for (offsets, delivery_count) in selection.spans {
                let delivery_count = delivery_count.saturating_add(1);
                count += length(&offsets);
                match acquired[first_entry..].last_mut() {
                    Some(last)
                        if last.last_offset + 1 == offsets.start
                            && last.delivery_count == delivery_count =>
                    {
                        last.last_offset = offsets.end - 1;
                    }
                    _ => acquired.push(AcquiredRecords {
                        first_offset: offsets.start,
                        last_offset: offsets.end - 1,
                        delivery_count,
                    }),
                }
                self.ranges.update(offsets, |_, range| {
                    range.phase = phase.clone();
                    range.delivery_count = delivery_count;
                });
            }

            if selection.throttled {
                break;
            }
            span.start = batch.end;
        }

        acquired
    }

    /// Selects up to `limit` deliverable offsets in `span`, a part of `batch`. At high delivery
    /// counts the selection is limited to half of the batch, then a quarter, and to a single record
    /// for the last delivery attempt.
    fn select(&self, batch: &Span, span: Span, mut limit: i64) -> Selection {
        let throttled_from = self.config.throttled_delivery_count();
        let throttled = self
            .ranges
            .deliverable(span.clone())
            .any(|(_, it)| it.delivery_count >= throttled_from);
        let mut spans = Vec::new();
        let mut count = 0;
        let mut halved = false;
        for (offsets, range) in self.ranges.deliverable(span) {
            let deliveries = range.delivery_count;
            if self.config.delivery_count_limit > 2
                && deliveries >= self.config.delivery_count_limit - 1
            {
                limit = limit.min(1);
            } else if deliveries >= throttled_from && !std::mem::replace(&mut halved, true) {
                limit =
                    limit.min((length(batch) >> (deliveries - throttled_from + 1).min(62)).max(1));
            }
            let taken = length(&offsets).min(limit - count);
            if taken <= 0 {
                break;
            }
            spans.push((offsets.start..offsets.start + taken, deliveries));
            count += taken;
        }
        Selection { spans, throttled }
    }
}

fn is_waiting(phase: &Phase) -> bool {
    matches!(phase, Phase::Available | Phase::BackingOff { .. } | Phase::Scheduled { .. })
}

fn length(span: &Span) -> i64 {
    span.end - span.start
}
