//! Selects the retry or dead-letter topic for a failed record, and builds its headers. Both follow
//! Spring Kafka: `@RetryableTopic` if there are retry topics, otherwise
//! `DeadLetterPublishingRecoverer`.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_client::Record;
use headwater_client::shared::ConsumerRecord;

use crate::{Backoff, Failure};

const ATTEMPTS: &str = "retry_topic-attempts";
const ORIGINAL_TIMESTAMP: &str = "retry_topic-original-timestamp";
const DUE_TIMESTAMP: &str = "retry_topic-backoff-timestamp";
/// The name of the header that holds the original consumer group. It keeps its `kafka_dlt-` prefix
/// in retry topics too, unlike the other headers.
const GROUP: &str = "kafka_dlt-original-consumer-group";
/// The maximum size of each error text in the headers of a retry or dead-letter record. Longer text
/// is truncated, so that it cannot make the record too large.
const MAX_ERROR_BYTES: usize = 2_048;
/// Upper bounds on the encoding overhead of a single-record batch and of each record header, used
/// to estimate a record's size.
const BATCH_OVERHEAD_BYTES: usize = 128;
const HEADER_OVERHEAD_BYTES: usize = 10;

/// One stage of the retry chain, with its own consumer: either the source topics, or their retry
/// topics for one delay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Hop {
    /// The suffix appended to the source topic names and to the group id.
    pub suffix: String,
    pub delay: Duration,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Destination {
    pub partitions: i32,
    /// The record size limit: the lower of the topic's and the producer's.
    pub max_record_bytes: usize,
}

#[derive(Debug)]
pub(crate) struct Routes {
    pub hops: Vec<Hop>,
    pub dead_letter_suffix: String,
    /// The retry and dead-letter topics.
    pub destinations: BTreeMap<String, Destination>,
    group: String,
    retries: u32,
}

impl Routes {
    pub fn new(group: &str, retry_topics: Backoff, dead_letter_suffix: &str) -> Routes {
        let mut delays: Vec<Duration> = Vec::new();
        // Collect the distinct retry delays: each gets one retry topic, which all retries with that
        // delay share.
        while let Some(delay) =
            retry_topics.delay(delays.len() as u32).filter(|it| delays.last() != Some(it))
        {
            delays.push(delay);
        }
        let suffix = |delay: &Duration| match delays.len() {
            1 => "-retry".to_owned(),
            _ => format!("-retry-{}", delay.as_millis()),
        };
        let source = Hop { suffix: String::new(), delay: Duration::ZERO };
        let retries = delays.iter().map(|delay| Hop { suffix: suffix(delay), delay: *delay });
        Routes {
            hops: [source].into_iter().chain(retries).collect(),
            dead_letter_suffix: dead_letter_suffix.to_owned(),
            destinations: BTreeMap::new(),
            group: group.to_owned(),
            retries: retry_topics.retries(),
        }
    }

    /// How long a record read from retry stage `hop` must still wait before it is retried. The
    /// result is capped at that stage's delay, in case the due-time header is wrong.
    pub fn remaining_delay(&self, hop: usize, record: &ConsumerRecord, now_ms: i64) -> Duration {
        let due_ms = record.header(DUE_TIMESTAMP).and_then(read_big_integer).unwrap_or(0);
        Duration::from_millis(due_ms.saturating_sub(now_ms).max(0).unsigned_abs())
            .min(self.hops[hop].delay)
    }

    /// Builds the copy of a failed record for the next retry topic or the dead-letter topic. `hop`
    /// is the position in the chain of retry topics at which it failed.
    ///
    /// A record that was compressed in its source topic can be too large for the retry or
    /// dead-letter topic, which would stop the listener after every restart. It is therefore
    /// dead-lettered without its key, value and own headers; `headwater redrive` reads them from
    /// the source topic.
    pub fn forward(
        &self,
        hop: usize,
        record: &ConsumerRecord,
        failure: &Failure,
        now_ms: i64,
    ) -> Record {
        let is_retried = !failure.is_permanent && attempts(record) <= self.retries;
        let copy = self.copy(hop, record, failure, is_retried, now_ms);
        if self
            .destinations
            .get(&copy.topic)
            .is_none_or(|it| encoded_size(&copy) <= it.max_record_bytes)
        {
            return copy;
        }
        let mut reference = record.clone();
        (reference.key, reference.value) = (None, None);
        reference.headers.retain(|(name, _)| name.starts_with("kafka_original-") || name == GROUP);
        self.copy(hop, &reference, failure, false, now_ms)
    }

    fn copy(
        &self,
        hop: usize,
        record: &ConsumerRecord,
        failure: &Failure,
        is_retried: bool,
        now_ms: i64,
    ) -> Record {
        let attempts = attempts(record);
        let suffix = &self.hops[hop].suffix;
        let next = is_retried.then(|| &self.hops[(hop + 1).min(self.hops.len() - 1)]);
        let source = record.topic.strip_suffix(suffix.as_str()).unwrap_or(&record.topic);
        let topic =
            format!("{source}{}", next.map_or(&self.dead_letter_suffix, |next| &next.suffix));
        let has_retry_topics = self.hops.len() > 1;
        let prefix = if has_retry_topics { "kafka_" } else { "kafka_dlt-" };

        let mut headers = record.headers.clone();
        for (name, text) in error_headers(failure) {
            let name = format!("{prefix}{name}");
            headers.retain(|(existing, _)| *existing != name);
            headers.push((name, Some(text.into_bytes())));
        }
        for (name, value) in origin_headers(prefix, record, format!("{}{suffix}", self.group)) {
            // If the record has come through a retry topic, keep its existing origin headers, which
            // name the topic where it first failed.
            if !has_retry_topics || record.header(&name).is_none() {
                headers.push((name, Some(value)));
            }
        }
        if has_retry_topics {
            let first_ms = record
                .header(ORIGINAL_TIMESTAMP)
                .map_or_else(|| big_integer(record.timestamp), Vec::from);
            let due_ms =
                now_ms.saturating_add(next.map_or(0, |next| next.delay.as_millis() as i64));
            let attempts = attempts.saturating_add(1).to_be_bytes().to_vec();
            let counters = [
                (ORIGINAL_TIMESTAMP, first_ms),
                (ATTEMPTS, attempts),
                (DUE_TIMESTAMP, big_integer(due_ms)),
            ];
            headers.extend(counters.map(|(name, value)| (name.to_owned(), Some(value))));
        }
        let has_partition =
            self.destinations.get(&topic).is_some_and(|it| record.partition < it.partitions);
        let key = record.key.clone();
        let value = record.value.clone();
        Record {
            topic,
            partition: has_partition.then_some(record.partition),
            key,
            value,
            headers,
            timestamp: None,
        }
    }
}

fn encoded_size(record: &Record) -> usize {
    let len = |bytes: &Option<Vec<u8>>| bytes.as_ref().map_or(0, Vec::len);
    let headers =
        record.headers.iter().map(|(name, value)| HEADER_OVERHEAD_BYTES + name.len() + len(value));
    BATCH_OVERHEAD_BYTES + len(&record.key) + len(&record.value) + headers.sum::<usize>()
}

/// Reads a record's delivery attempt number from its retry header; 1 if there is none. Also accepts
/// the one-byte form that old versions of Spring Kafka write.
pub(crate) fn attempts(record: &ConsumerRecord) -> u32 {
    let count = match record.header(ATTEMPTS) {
        Some(&[count]) => i32::from(count),
        Some(&[a, b, c, d]) => i32::from_be_bytes([a, b, c, d]),
        _ => 1,
    };
    count.max(1).unsigned_abs()
}

fn error_headers(failure: &Failure) -> [(&'static str, String); 4] {
    let cut = |mut text: String| {
        text.truncate(text.floor_char_boundary(MAX_ERROR_BYTES));
        text
    };
    [
        ("exception-fqcn", failure.kind.to_owned()),
        ("exception-cause-fqcn", failure.kind.to_owned()),
        ("exception-message", cut(failure.to_string())),
        ("exception-stacktrace", cut(format!("{failure:?}"))),
    ]
}

fn origin_headers(prefix: &str, record: &ConsumerRecord, group: String) -> [(String, Vec<u8>); 6] {
    let timestamp_type = if record.log_append_time { "LogAppendTime" } else { "CreateTime" };
    [
        (format!("{prefix}original-topic"), record.topic.as_bytes().to_vec()),
        (format!("{prefix}original-partition"), record.partition.to_be_bytes().to_vec()),
        (format!("{prefix}original-offset"), record.offset.to_be_bytes().to_vec()),
        (format!("{prefix}original-timestamp"), record.timestamp.to_be_bytes().to_vec()),
        (format!("{prefix}original-timestamp-type"), timestamp_type.into()),
        (GROUP.to_owned(), group.into_bytes()),
    ]
}

/// Java's `BigInteger.toByteArray`: two's complement in as few bytes as possible.
fn big_integer(value: i64) -> Vec<u8> {
    let sign_bits = if value < 0 { value.leading_ones() } else { value.leading_zeros() };
    value.to_be_bytes()[(sign_bits as usize - 1) / 8..].to_vec()
}

fn read_big_integer(bytes: &[u8]) -> Option<i64> {
    let (first, rest) = bytes.split_first().filter(|_| bytes.len() <= 8)?;
    Some(
        rest.iter()
            .fold(i64::from(first.cast_signed()), |value, byte| value << 8 | i64::from(*byte)),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    /// The retry and dead-letter topics that a record passes through if it always fails.
    fn path(retry_topics: Backoff) -> Vec<String> {
        let routes = Routes::new("g", retry_topics, "-dlt");
        let mut record = ConsumerRecord::default();
        let mut path = Vec::new();
        record.topic = "t".into();
        while let Some(hop) =
            routes.hops.iter().position(|hop| *record.topic == format!("t{}", hop.suffix))
        {
            let next = routes.forward(hop, &record, &Failure::new("no"), 0);
            (record.topic, record.headers) = (next.topic.as_str().into(), next.headers);
            path.push(next.topic);
        }
        path
    }

    #[test]
    fn topics_are_named_as_by_spring_kafka() {
        let doubling = Backoff::exponential(2 * SECOND, 2.0, 4);
        assert_eq!(
            path(doubling),
            ["t-retry-2000", "t-retry-4000", "t-retry-8000", "t-retry-16000", "t-dlt"]
        );
        assert_eq!(
            path(doubling.max_delay(5 * SECOND)),
            ["t-retry-2000", "t-retry-4000", "t-retry-5000", "t-retry-5000", "t-dlt"]
        );
        assert_eq!(path(Backoff::fixed(SECOND, 2)), ["t-retry", "t-retry", "t-dlt"]);
        assert_eq!(path(Backoff::NONE), ["t-dlt"]);
    }

    #[test]
    fn timestamps_are_javas_big_integers() {
        let cases: [(i64, &[u8]); 6] = [
            (0, &[0]),
            (-1, &[255]),
            (127, &[127]),
            (128, &[0, 128]),
            (-129, &[255, 127]),
            (1 << 40, &[1, 0, 0, 0, 0, 0]),
        ];
        for (value, bytes) in cases {
            assert_eq!((&*big_integer(value), read_big_integer(bytes)), (bytes, Some(value)));
        }
        assert_eq!((read_big_integer(&[]), read_big_integer(&[1; 9])), (None, None));
    }

    #[test]
    fn a_due_time_far_in_the_future_waits_only_for_the_topics_delay() {
        let routes = Routes::new("g", Backoff::fixed(SECOND, 1), "-dlt");
        let mut record = ConsumerRecord::default();
        for (due_ms, wait_ms) in [(i64::MAX, 1_000), (5_300, 300), (i64::MIN, 0)] {
            record.headers = vec![(DUE_TIMESTAMP.to_owned(), Some(big_integer(due_ms)))];
            assert_eq!(routes.remaining_delay(1, &record, 5_000), Duration::from_millis(wait_ms));
        }
    }
}
