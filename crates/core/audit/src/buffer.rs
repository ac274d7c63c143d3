//! Buffers audit events until they are written. Repeated events, and events that exceed the rate or
//! queue limits, are only counted. Each principal has its own rate limit and can fill only half of
//! the free queue, so its events cannot displace those of others.

use std::collections::{BTreeMap, VecDeque};

use crate::{Category, Event, Outcome, PARTITIONS};

/// The period during which repeats of an audit event are only counted. The count is written to the
/// audit log when the period ends.
const REPEAT_WINDOW_MS: u64 = 60_000;
/// The minimum interval between reports that audit events were dropped.
const OMISSION_INTERVAL_MS: u64 = 1_000;
/// The burst capacity of the audit event rate limiter, expressed as this many milliseconds' worth
/// of events.
const BURST_MS: u64 = 100_000;
/// For each audit topic partition, the maximum number of queued events, and of distinct events
/// whose repetitions are being counted.
const MAX_QUEUED: usize = 10_000;
const MAX_REPEATING: usize = 1_000;
/// For each partition, the most principals that have limits of their own. Further ones share the
/// limits of events without a principal.
const MAX_PRINCIPALS: usize = 10_000;
/// The maximum events per batch, so that a batch stays below 1 MiB even if JSON escapes every
/// character.
const MAX_BATCH: usize = 40;
/// The rate limiter tokens that one audit event consumes. A limit of N events per second refills N
/// tokens per millisecond.
const COST: u64 = 1_000;

/// The numbers of omitted and queued audit events, for metrics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Totals {
    /// The number of audit events omitted since startup because they exceeded a limit.
    pub omitted: u64,
    /// The number of audit events that are waiting to be written.
    pub queued: usize,
}

/// Queues audit events until they are written. Times named `now_ms` are monotonic.
#[derive(Debug)]
pub struct Buffer {
    events_per_second: u64,
    partitions: [Partition; PARTITIONS],
}

#[derive(Debug, Default)]
struct Partition {
    /// The events, each with its key in `usage`.
    queue: VecDeque<(String, Event)>,
    /// How often each audit event has been repeated. Events that differ only in their timestamp
    /// count as the same.
    repeating: BTreeMap<Event, Repetitions>,
    /// The principals that have recently used a part of their limits.
    usage: BTreeMap<String, Usage>,
    next_omission_ms: u64,
    omitted: u64,
}

/// What one principal has used of a partition's limits.
#[derive(Debug, Default)]
struct Usage {
    /// How much of the burst capacity was used at the time `charged_ms`. Each event adds to it, and
    /// it decreases over time.
    debt: u64,
    charged_ms: u64,
    queued: usize,
    /// The pending event that reports that other events were dropped.
    omission: Option<Event>,
}

#[derive(Debug)]
struct Repetitions {
    end_ms: u64,
    count: u64,
    last_time: i64,
}

impl Buffer {
    #[must_use]
    pub fn new(events_per_second: u64) -> Self {
        Self { events_per_second, partitions: Default::default() }
    }

    pub fn push(&mut self, now_ms: u64, mut event: Event) {
        event.truncate();
        // Never merge repeated administrative changes (audit partition 0) into a count, because
        // their order matters.
        let key = (event.partition() != 0).then(|| Event { time: 0, ..event.clone() });
        let partition = &mut self.partitions[event.partition()];
        if let Some(repetitions) = key.as_ref().and_then(|key| partition.repeating.get_mut(key)) {
            repetitions.count += 1;
            repetitions.last_time = event.time;
            return;
        }

        let principal = partition.usage_key(&event);
        if !partition.has_room_for(&principal)
            || !partition.usage_of(&principal).charge(now_ms, self.events_per_second)
        {
            return partition.omit(principal, event);
        }

        if let Some(key) = key.filter(|_| partition.repeating.len() < MAX_REPEATING) {
            partition.repeating.insert(
                key,
                Repetitions { end_ms: now_ms + REPEAT_WINDOW_MS, count: 0, last_time: 0 },
            );
        }
        partition.enqueue(principal, event);
    }

    /// Queues the summary events that are due at `now_ms`, which report how many audit events were
    /// repeated or omitted. At shutdown, pass `u64::MAX` to queue all of them.
    pub fn advance(&mut self, now_ms: u64) {
        self.partitions
            .iter_mut()
            .for_each(|partition| partition.advance(now_ms, self.events_per_second));
    }

    /// The next events of a partition. They stay in the buffer until they are
    /// [acknowledged](Self::acknowledge).
    #[must_use]
    pub fn batch(&self, partition: usize) -> Vec<Event> {
        self.partitions[partition]
            .queue
            .iter()
            .take(MAX_BATCH)
            .map(|(_, event)| event.clone())
            .collect()
    }

    /// Removes the oldest `count` audit events from a partition's queue, after they have been
    /// written.
    pub fn acknowledge(&mut self, partition: usize, count: usize) {
        let Partition { queue, usage, .. } = &mut self.partitions[partition];
        for (principal, _) in queue.drain(..count) {
            usage.get_mut(&principal).expect("it stays while it has queued events").queued -= 1;
        }
    }

    /// Whether the buffer has no pending audit events, so that there is nothing to write until the
    /// next [`Self::push`].
    #[must_use]
    pub fn is_idle(&self) -> bool {
        self.partitions.iter().all(|it| {
            it.queue.is_empty()
                && it.repeating.is_empty()
                && it.usage.values().all(|usage| usage.omission.is_none())
        })
    }

    #[must_use]
    pub fn totals(&self) -> Totals {
        Totals {
            omitted: self.partitions.iter().map(|it| it.omitted).sum(),
            queued: self.partitions.iter().map(|it| it.queue.len()).sum(),
        }
    }

    /// Removes and returns all buffered audit events. Used at shutdown for the events that could
    /// not be written.
    pub fn drain(&mut self) -> Vec<Event> {
        self.advance(u64::MAX);
        let mut events = Vec::new();
        for partition in &mut self.partitions {
            events.extend(partition.queue.drain(..).map(|(_, event)| event));
            events.extend(
                std::mem::take(&mut partition.usage).into_values().flat_map(|it| it.omission),
            );
        }
        events
    }
}

impl Usage {
    fn debt_at(&self, now_ms: u64, rate: u64) -> u64 {
        self.debt.saturating_sub(now_ms.saturating_sub(self.charged_ms).saturating_mul(rate))
    }

    fn charge(&mut self, now_ms: u64, rate: u64) -> bool {
        self.debt = self.debt_at(now_ms, rate);
        self.charged_ms = self.charged_ms.max(now_ms);
        let is_allowed = self.debt + COST <= rate.saturating_mul(BURST_MS);
        if is_allowed {
            self.debt += COST;
        }
        is_allowed
    }
}

impl Partition {
    fn usage_key(&self, event: &Event) -> String {
        let has_own =
            self.usage.len() < MAX_PRINCIPALS || self.usage.contains_key(&event.principal);
        if has_own { event.principal.clone() } else { String::new() }
    }

    fn usage_of(&mut self, principal: &str) -> &mut Usage {
        self.usage.entry(principal.to_owned()).or_default()
    }

    /// Whether the principal has fewer queued events than there are free places.
    fn has_room_for(&self, principal: &str) -> bool {
        self.usage.get(principal).map_or(0, |usage| usage.queued) + self.queue.len() < MAX_QUEUED
    }

    fn enqueue(&mut self, principal: String, event: Event) {
        self.usage_of(&principal).queued += 1;
        self.queue.push_back((principal, event));
    }

    fn omit(&mut self, principal: String, event: Event) {
        self.omitted += event.count;
        let (category, what) = match event.partition() {
            0 => (Category::Change, "changes"),
            1 => (Category::Denial, "denials and refused changes"),
            2 => (Category::Authentication, "authentications and reads of passwords"),
            _ => (Category::Authentication, "failed authentications"),
        };
        let Event { time, source, instance, count, .. } = event;
        let report = self.usage_of(&principal).omission.get_or_insert_with(|| Event {
            source,
            instance,
            count: 0,
            ..Event::new(category, Outcome::Omitted, "Omit")
                .principal(principal)
                .detail(format!("{what} above the rate or queue limit"))
        });
        report.time = time;
        report.count += count;
    }

    fn advance(&mut self, now_ms: u64, rate: u64) {
        let mut due = Vec::new();
        self.repeating.retain(|event, &mut Repetitions { end_ms, count, last_time }| {
            if end_ms <= now_ms && count > 0 {
                due.push(Event { time: last_time, count, ..event.clone() });
            }
            end_ms > now_ms
        });
        for event in due {
            let principal = self.usage_key(&event);
            if self.has_room_for(&principal) {
                self.enqueue(principal, event)
            } else {
                self.omit(principal, event)
            }
        }

        if now_ms >= self.next_omission_ms {
            self.report_omissions(now_ms);
        }
        self.usage.retain(|_, usage| {
            usage.queued > 0 || usage.omission.is_some() || usage.debt_at(now_ms, rate) > 0
        });
    }

    /// Queues the reports of dropped events. One that finds no room keeps counting.
    fn report_omissions(&mut self, now_ms: u64) {
        for (principal, usage) in &mut self.usage {
            if usage.queued + self.queue.len() < MAX_QUEUED
                && let Some(report) = usage.omission.take()
            {
                usage.queued += 1;
                self.queue.push_back((principal.clone(), report));
                self.next_omission_ms = now_ms.saturating_add(OMISSION_INTERVAL_MS);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn denial(topic: u64) -> Event {
        Event::new(Category::Denial, Outcome::Denied, "READ").resource(format!("TOPIC {topic}"))
    }

    fn change() -> Event {
        Event::new(Category::Change, Outcome::Success, "CreateTopics")
    }

    fn counts(events: &[Event]) -> Vec<u64> {
        events.iter().map(|event| event.count).collect()
    }

    #[test]
    fn repetitions_are_counted_except_for_changes() {
        let mut buffer = Buffer::new(1);
        for now_ms in 0..3 {
            buffer.push(now_ms, denial(0));
            buffer.push(now_ms, change());
        }
        buffer.advance(REPEAT_WINDOW_MS - 1);
        assert_eq!(counts(&buffer.batch(1)), [1]);
        buffer.advance(REPEAT_WINDOW_MS);
        assert_eq!(counts(&buffer.batch(1)), [1, 2]);
        assert_eq!(counts(&buffer.batch(0)), [1, 1, 1]);
    }

    #[test]
    fn denials_above_the_rate_are_counted_and_displace_no_change() {
        let mut buffer = Buffer::new(1);
        (0..150).for_each(|topic| buffer.push(0, denial(topic)));
        (150..160).for_each(|topic| buffer.push(2_000, denial(topic)));
        buffer.push(2_000, change());
        let events = buffer.drain();
        assert_eq!(events[0], change());
        assert_eq!(events.len(), 1 + 102 + 1);
        assert_eq!((events[103].outcome, events[103].count), (Outcome::Omitted, 58));
    }

    #[test]
    fn principals_that_exceed_the_rate_or_the_queue_displace_no_event_of_another() {
        for rate in [1, 1_000] {
            let mut buffer = Buffer::new(rate);
            for step in 0..30_000 {
                buffer.push(step, change().principal(format!("User:eve{}", step % 3)));
                if step % 1_000 == 0 {
                    buffer.push(step, change().principal("User:ann"));
                    buffer.advance(step);
                }
            }

            let (of_ann, others): (Vec<_>, Vec<_>) =
                buffer.drain().into_iter().partition(|event| event.principal == "User:ann");
            assert_eq!(of_ann, vec![change().principal("User:ann"); 30], "rate {rate}");
            assert_eq!(counts(&others).iter().sum::<u64>(), 30_000);
            assert!(others.iter().all(|event| event.principal.starts_with("User:eve")));
            assert!(buffer.totals().omitted > 20_000);
        }
    }

    #[test]
    fn the_limits_of_idle_principals_are_forgotten() {
        let mut buffer = Buffer::new(1);
        for user in 0..3 * MAX_PRINCIPALS {
            buffer.push(0, change().principal(format!("User:{user}")));
        }
        assert_eq!(buffer.partitions[0].usage.len(), MAX_PRINCIPALS + 1);

        let mut written = 0;
        while !buffer.is_idle() {
            let batch = buffer.batch(0);
            written += counts(&batch).iter().sum::<u64>();
            buffer.acknowledge(0, batch.len());
            buffer.advance(BURST_MS);
        }
        assert_eq!((written, buffer.partitions[0].usage.len()), (3 * MAX_PRINCIPALS as u64, 0));
    }

    #[test]
    fn with_a_slow_writer_memory_is_bounded_and_every_event_is_counted() {
        const EVENTS: u64 = 30_000;
        let mut buffer = Buffer::new(1_000);
        let mut written = Vec::new();
        for step in 0..EVENTS {
            buffer.push(step * 10, denial(step * step % 4_001));
            if step % 500 == 0 {
                buffer.advance(step * 10);
                let batch = buffer.batch(1);
                buffer.acknowledge(1, batch.len());
                written.extend(batch);
            }
            assert!(buffer.totals().queued <= MAX_QUEUED / 2);
        }
        written.extend(buffer.drain());
        assert!(buffer.is_idle() && buffer.totals().omitted > 0);
        assert_eq!(counts(&written).iter().sum::<u64>(), EVENTS);
    }

    #[test]
    fn the_largest_batch_fits_the_default_message_size() {
        let mut buffer = Buffer::new(1);
        let text = "\u{1}".repeat(5_000);
        let event = Event {
            action: text.clone(),
            ..change().principal(&text).resource(&text).detail(&text)
        };
        (0..100).for_each(|_| buffer.push(0, event.clone()));
        assert!(buffer.batch(0).iter().map(|it| it.to_json().len()).sum::<usize>() < 1_000_000);
    }
}
