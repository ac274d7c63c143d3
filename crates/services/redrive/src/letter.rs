//! Parses the headers of a dead letter, in the formats of Spring Kafka, Connect, Streams and share
//! groups.

use headwater_base::config::dead_letters::is_default_topic;
use headwater_client::Uuid;
use headwater_client::shared::ConsumerRecord;
use headwater_client::typed::Headers;

use crate::report::shortened;

/// The header that counts a record's redrives, as decimal text. If the record fails again, every
/// dead-letter format except that of share groups preserves the header.
const REDRIVE_COUNT: &str = "headwater-redrive-count";
/// The header of a redriven record that identifies its dead letter, as `TOPIC/PARTITION/OFFSET`.
const REDRIVE_FROM: &str = "headwater-redrive-from";
/// The prefix of the headers that Spring Kafka adds at each retry topic. Removing them resets a
/// redriven record's attempts.
const RETRY_PREFIX: &str = "retry_topic-";
const MAX_TOPIC_NAME_BYTES: usize = 249;
/// How far a producer's clock may be ahead of the broker's.
const CLOCK_SKEW_MS: i64 = 60_000;
/// Generic error types, which the Rust listener reports for any error that has only a message. For
/// these, the message identifies the cause.
const UNSPECIFIC_TYPES: [&str; 2] = ["headwater_listener::failure::Failure", "panic"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Writer {
    Spring,
    Connect,
    Streams,
    ShareGroup,
}

#[derive(Debug)]
struct Dialect {
    writer: Writer,
    /// The name prefix of the dead-letter headers that hold the original `topic`, `partition` and
    /// `offset`.
    origin: &'static str,
    /// The names of the dead-letter headers that hold the error's type, the most specific first.
    causes: &'static [&'static str],
    messages: &'static [&'static str],
    /// The name prefixes of all headers that this framework adds to a dead letter.
    added: &'static [&'static str],
}

const DIALECTS: &[Dialect] = &[
    // The headers that Spring Kafka's `DeadLetterPublishingRecoverer` writes.
    Dialect {
        writer: Writer::Spring,
        origin: "kafka_dlt-original-",
        causes: &[
            "kafka_dlt-exception-cause-fqcn",
            "kafka_dlt-exception-fqcn",
            "kafka_dlt-key-exception-fqcn",
        ],
        messages: &["kafka_dlt-exception-message", "kafka_dlt-key-exception-message"],
        added: &["kafka_dlt-", "kafka_deliveryAttempt", "springDeserializerException"],
    },
    // The headers that Spring Kafka's `@RetryableTopic` writes.
    Dialect {
        writer: Writer::Spring,
        origin: "kafka_original-",
        causes: &["kafka_exception-cause-fqcn", "kafka_exception-fqcn", "kafka_key-exception-fqcn"],
        messages: &["kafka_exception-message", "kafka_key-exception-message"],
        added: &[
            "kafka_original-",
            "kafka_exception-",
            "kafka_key-exception-",
            "kafka_dlt-original-consumer-group",
            "kafka_deliveryAttempt",
            "springDeserializerException",
            RETRY_PREFIX,
        ],
    },
    Dialect {
        writer: Writer::Connect,
        origin: "__connect.errors.",
        causes: &["__connect.errors.exception.class.name", "__connect.errors.stage"],
        messages: &["__connect.errors.exception.message"],
        added: &["__connect.errors."],
    },
    Dialect {
        writer: Writer::Streams,
        origin: "__streams.errors.",
        causes: &["__streams.errors.exception"],
        messages: &["__streams.errors.message"],
        added: &["__streams.errors."],
    },
    Dialect {
        writer: Writer::ShareGroup,
        origin: "__dlq.errors.",
        causes: &["__dlq.errors.message"],
        messages: &[],
        added: &["__dlq.errors."],
    },
];

/// Whether the record now at a dead letter's source offset is the one that failed. After a restore,
/// a truncation or a topic's recreation, that offset can hold a different record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Identity {
    Same,
    Other,
    /// The record at the dead letter's source offset may not be the one that failed. The string
    /// gives the reason.
    Doubtful(&'static str),
    /// The record at the source offset may be the one that failed, but the dead letter has nothing
    /// except the offset to confirm that.
    Unverified,
}

/// A dead-letter record with the failure details parsed from its headers. A field is `None` or
/// empty if its header is missing or malformed.
#[derive(Debug)]
pub(crate) struct Letter<'a> {
    pub record: &'a ConsumerRecord,
    dialect: Option<&'static Dialect>,
    /// The topic from which the failed record was consumed, according to the dead letter's headers.
    pub topic: Option<&'a str>,
    pub partition: Option<i32>,
    pub offset: Option<i64>,
    /// The cause by which dead letters are grouped: usually the type of the error.
    pub cause: String,
    pub message: String,
}

impl Dialect {
    fn header<'a>(&self, record: &'a ConsumerRecord, suffix: &str) -> Option<&'a [u8]> {
        let found =
            record.headers.iter().rfind(|(name, _)| name.strip_prefix(self.origin) == Some(suffix));
        found?.1.as_deref()
    }

    fn number(&self, record: &ConsumerRecord, suffix: &str) -> Option<i64> {
        let bytes = self.header(record, suffix)?;
        let number = match (self.writer, bytes) {
            (Writer::Spring, &[a, b, c, d]) => i32::from_be_bytes([a, b, c, d]).into(),
            (Writer::Spring, _) => i64::from_be_bytes(bytes.try_into().ok()?),
            _ => str::from_utf8(bytes).ok()?.parse().ok()?,
        };
        (number >= 0).then_some(number)
    }
}

fn is_topic_name(name: &str) -> bool {
    (1..=MAX_TOPIC_NAME_BYTES).contains(&name.len())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
}

/// Reads the original topic from a dead letter's headers; `None` if it has no such header. Schema
/// ids in the dead letter belong to that topic's registry context.
pub fn source_topic<'a>(
    headers: impl Iterator<Item = (&'a [u8], Option<&'a [u8]>)>,
) -> Option<&'a str> {
    let names_topic = |name: &[u8]| {
        name.strip_suffix(b"topic")
            .is_some_and(|origin| DIALECTS.iter().any(|it| it.origin.as_bytes() == origin))
    };
    str::from_utf8(headers.filter(|(name, _)| names_topic(name)).last()?.1?)
        .ok()
        .filter(|name| is_topic_name(name))
}

impl<'a> Letter<'a> {
    /// Parses a dead letter's headers. If the record has failed in several systems, the last
    /// system's headers are used.
    pub fn parse(record: &'a ConsumerRecord) -> Self {
        let dialect = record.headers.iter().rev().find_map(|(name, _)| {
            DIALECTS.iter().find(|dialect| name.strip_prefix(dialect.origin) == Some("topic"))
        });

        let text = |names: &[&str]| {
            String::from_utf8_lossy(
                names.iter().find_map(|name| record.header(name)).unwrap_or_default(),
            )
        };
        let (cause, message) =
            dialect.map(|it| (text(it.causes), text(it.messages))).unwrap_or_default();

        // Strip the listener method's signature, which Spring Kafka puts before the error message.
        let message = message
            .split_once("; ")
            .filter(|(first, _)| first.starts_with("Listener "))
            .map_or(&*message, |it| it.1);
        let constant_part =
            message.split(|c: char| c.is_ascii_digit() || ":\"'\n".contains(c)).next();
        let summary = constant_part
            .map(str::trim)
            .filter(|it| !it.is_empty() && UNSPECIFIC_TYPES.contains(&&*cause));

        Letter {
            record,
            dialect,
            topic: dialect
                .and_then(|it| str::from_utf8(it.header(record, "topic")?).ok())
                .filter(|it| is_topic_name(it)),
            partition: dialect.and_then(|it| it.number(record, "partition")?.try_into().ok()),
            offset: dialect.and_then(|it| it.number(record, "offset")),
            cause: shortened(summary.unwrap_or(&cause)),
            message: message.to_owned(),
        }
    }

    fn writer(&self) -> Option<Writer> {
        self.dialect.map(|dialect| dialect.writer)
    }

    /// Whether the dead letter has the key and value of the record that failed.
    pub fn has_copy(&self) -> bool {
        self.dialect.is_none() || self.record.key.is_some() || self.record.value.is_some()
    }

    /// Whether the original record must be read from its source topic: the dead letter has no copy
    /// of it, or was written by a share group and so lacks the record's headers.
    pub fn needs_source(&self) -> bool {
        let lacks_headers =
            self.writer() == Some(Writer::ShareGroup) && !is_default_topic(&self.record.topic);
        !self.has_copy() || lacks_headers
    }

    /// The id of the failed record's source topic. Only dead letters from share groups carry it.
    pub fn topic_id(&self) -> Option<Uuid> {
        str::from_utf8(self.dialect?.header(self.record, "topic.id")?).ok()?.parse().ok()
    }

    /// Checks whether `source`, the record now at the dead letter's original offset in topic
    /// `topic_id`, is still the record that failed.
    pub fn identify(&self, source: &ConsumerRecord, topic_id: Uuid) -> Identity {
        let same_if = |holds| if holds { Identity::Same } else { Identity::Other };
        let has_same_content =
            (&source.key, &source.value) == (&self.record.key, &self.record.value);
        let Some(dialect) = self.dialect.filter(|_| !self.has_copy()) else {
            return same_if(has_same_content);
        };

        match (dialect.writer, dialect.header(self.record, "topic.id")) {
            (Writer::Spring, _) => self
                .original_timestamp()
                .map_or(Identity::Unverified, |it| same_if(it == source.timestamp)),
            // Accept the record at the source offset as the one that failed if its content or its
            // timestamp matches. Connect and Streams dead letters keep the original timestamp.
            (Writer::Connect | Writer::Streams, _)
                if has_same_content || source.timestamp == self.record.timestamp =>
            {
                Identity::Same
            }
            (Writer::Connect | Writer::Streams, _) => {
                Identity::Doubtful("the record at its offset has another timestamp")
            }
            (Writer::ShareGroup, Some(id)) if id != topic_id.to_string().as_bytes() => {
                Identity::Doubtful("the source topic was restored or recreated")
            }
            // If the record now at the source offset has a later leader epoch than the one recorded
            // in the dead letter, it is a different record that reused the offset.
            (Writer::ShareGroup, Some(_)) => same_if(
                dialect
                    .number(self.record, "leader.epoch")
                    .is_none_or(|epoch| i64::from(source.leader_epoch) <= epoch),
            ),
            (Writer::ShareGroup, None)
                if source.timestamp > self.record.timestamp.saturating_add(CLOCK_SKEW_MS) =>
            {
                Identity::Doubtful("the record at its offset is newer than the letter")
            }
            (Writer::ShareGroup, None) => Identity::Unverified,
        }
    }

    fn original_timestamp(&self) -> Option<i64> {
        self.dialect?.number(self.record, "timestamp")
    }

    /// Reconstructs the original record from the dead-letter record, as far as possible.
    pub fn copy(&self) -> ConsumerRecord {
        let mut copy = self.record.clone();
        copy.timestamp = self.original_timestamp().unwrap_or(copy.timestamp);
        let added = self.dialect.map_or(&[][..], |dialect| dialect.added);
        // Remove only the last occurrence of each dead-letter header. Earlier ones are from a
        // previous failure, and were part of the original record.
        let mut removed = std::collections::BTreeSet::new();
        copy.headers.reverse();
        copy.headers.retain(|(name, _)| {
            let is_added = added.iter().any(|prefix| name.starts_with(prefix));
            !(is_added && (name.starts_with(RETRY_PREFIX) || removed.insert(name.clone())))
        });
        copy.headers.reverse();
        copy
    }

    /// Sets the redrive headers of an outgoing record: the redrive count (`earlier` + 1), and this
    /// dead letter's topic, partition and offset.
    pub fn mark(&self, headers: &mut Headers, earlier: u32) {
        let ConsumerRecord { topic, partition, offset, .. } = self.record;
        headers.retain(|(name, _)| name != REDRIVE_COUNT && name != REDRIVE_FROM);
        let marks = [
            (REDRIVE_COUNT, earlier.saturating_add(1).to_string()),
            (REDRIVE_FROM, format!("{topic}/{partition}/{offset}")),
        ];
        headers.extend(marks.map(|(name, value)| (name.to_owned(), Some(value.into_bytes()))));
    }
}

/// Reads from a record's header how many times it was redriven (resent from a dead-letter topic). A
/// missing header counts as 0, and an invalid one as 1.
pub(crate) fn redrive_count(record: &ConsumerRecord) -> u32 {
    let parse = |bytes| str::from_utf8(bytes).ok()?.parse().ok();
    record.header(REDRIVE_COUNT).map_or(0, |bytes| parse(bytes).unwrap_or(1))
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    fn record(headers: &[(&str, &[u8])]) -> ConsumerRecord {
        let mut record = ConsumerRecord::default();
        record.value = Some(b"v".to_vec());
        record.headers = headers
            .iter()
            .map(|(name, value)| ((*name).to_owned(), Some(value.to_vec())))
            .collect();
        record
    }

    /// Parses a dead letter with these headers, and formats its source position, error cause, error
    /// message and the header names that a redrive keeps.
    fn read(headers: &[(&str, &[u8])]) -> String {
        let record = record(headers);
        let letter = Letter::parse(&record);
        let names: Vec<String> = letter.copy().headers.into_iter().map(|(name, _)| name).collect();
        let Letter { topic, partition, offset, cause, message, .. } = letter;
        format!(
            "{} {partition:?} {offset:?} {cause}|{message}|{}",
            topic.unwrap_or("-"),
            names.join(" ")
        )
    }

    #[test]
    fn every_dialect_is_read_and_its_headers_are_removed() {
        let partition = &3_i32.to_be_bytes()[..];
        let offset = &7_i64.to_be_bytes()[..];
        let spring: &[(&str, &[u8])] = &[
            ("own", b""),
            ("kafka_dlt-exception-fqcn", b"ListenerExecutionFailedException"),
            ("kafka_dlt-exception-cause-fqcn", b"java.io.IOException"),
            (
                "kafka_dlt-exception-message",
                b"Listener method 'void f()' threw exception; no disk; no luck",
            ),
            ("kafka_dlt-original-topic", b"t"),
            ("kafka_dlt-original-partition", partition),
            ("kafka_dlt-original-offset", offset),
        ];
        assert_eq!(read(spring), "t Some(3) Some(7) java.io.IOException|no disk; no luck|own");

        let retried: &[(&str, &[u8])] = &[
            ("kafka_original-topic", b"t"),
            ("kafka_original-partition", partition),
            ("kafka_dlt-original-consumer-group", b"g"),
            ("retry_topic-attempts", &[2]),
            ("kafka_exception-fqcn", b"headwater_listener::failure::Failure"),
            ("kafka_exception-message", b"unknown customer 17"),
            ("retry_topic-attempts", &[3]),
        ];
        assert_eq!(read(retried), "t Some(3) None unknown customer|unknown customer 17|");

        let connect: &[(&str, &[u8])] = &[
            ("__connect.errors.topic", b"c"),
            ("__connect.errors.partition", b"1"),
            ("__connect.errors.offset", b"1234"),
            ("__connect.errors.exception.class.name", b"DataException"),
            ("__connect.errors.exception.message", b"not JSON"),
        ];
        assert_eq!(read(connect), "c Some(1) Some(1234) DataException|not JSON|");

        let streams: &[(&str, &[u8])] = &[
            ("__streams.errors.exception", b"E"),
            ("__streams.errors.message", b"m"),
            ("__streams.errors.topic", b"no topic"),
            ("__streams.errors.partition", b"-1"),
        ];
        assert_eq!(read(streams), "- None None E|m|");

        let share: &[(&str, &[u8])] = &[
            ("__dlq.errors.topic", b"s"),
            ("__dlq.errors.offset", b"0"),
            ("__dlq.errors.message", b"Rejected."),
        ];
        assert_eq!(read(share), "s None Some(0) Rejected.||");

        assert_eq!(read(&[("own", b"")]), "- None None ||own");
    }

    #[test]
    fn a_letter_of_a_letter_returns_to_the_first_dead_letter_topic_with_its_headers() {
        let first: (&str, &[u8]) = ("kafka_dlt-original-topic", b"t");
        for second in ["kafka_dlt-original-topic", "__connect.errors.topic"] {
            assert_eq!(
                read(&[first, (second, b"t-dlt")]),
                "t-dlt None None ||kafka_dlt-original-topic"
            );
        }
    }

    #[test]
    fn a_record_of_a_new_topic_with_the_same_name_is_not_taken_for_the_one_that_failed() {
        let mut letter = record(&[("__dlq.errors.topic", b"s")]);
        let mut source = record(&[]);
        let identify = |letter: &ConsumerRecord, source: &ConsumerRecord| {
            Letter::parse(letter).identify(source, Uuid::ZERO)
        };
        assert_eq!(identify(&letter, &source), Identity::Same);
        source.value = Some(b"other".to_vec());
        assert_eq!(identify(&letter, &source), Identity::Other);
        letter.value = None;
        assert_eq!(identify(&letter, &source), Identity::Unverified);
        source.timestamp = CLOCK_SKEW_MS + 1;
        assert!(matches!(identify(&letter, &source), Identity::Doubtful(_)));

        let id = Uuid::ZERO.to_string();
        letter.headers.extend(
            record(&[
                ("__dlq.errors.topic.id", id.as_bytes()),
                ("__dlq.errors.leader.epoch", b"3"),
            ])
            .headers,
        );
        source.leader_epoch = 3;
        assert_eq!(identify(&letter, &source), Identity::Same);
        source.leader_epoch = 4;
        assert_eq!(identify(&letter, &source), Identity::Other);
    }

    #[test]
    fn garbled_headers_give_no_invalid_origin_and_the_count_always_grows() {
        for seed in seeds(500) {
            let mut random = Random::new(seed);
            let mut record = record(&[]);
            for _ in 0..random.below(12) {
                let dialect = random.pick(DIALECTS);
                let name = match random.below(3) {
                    0 => (*random
                        .pick(&[dialect.causes, dialect.messages, &[REDRIVE_COUNT]].concat()))
                    .to_owned(),
                    _ => format!(
                        "{}{}",
                        dialect.origin,
                        random.pick(&["topic", "partition", "offset", "timestamp"])
                    ),
                };
                let value =
                    (0..random.below(10)).map(|_| *random.pick(b"\x00\xff\xc3-19a ;:")).collect();
                record.headers.push((name, (!random.one_in(8)).then_some(value)));
            }

            let letter = Letter::parse(&record);
            assert!(letter.topic.is_none_or(is_topic_name), "seed {seed}");
            assert!(
                letter.partition.unwrap_or(0) >= 0 && letter.offset.unwrap_or(0) >= 0,
                "seed {seed}"
            );

            let mut copy = letter.copy();
            let earlier = redrive_count(&copy);
            letter.mark(&mut copy.headers, earlier);
            assert_eq!(redrive_count(&copy), earlier + 1, "seed {seed}");
        }
    }
}
