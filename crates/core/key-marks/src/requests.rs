//! The requests of an erasure, which are special forms of Kafka's. Each has two topics: the real one
//! with the key's partition, and one without partitions whose name has the parameters. They need
//! DELETE on the topic, and never have the key itself.
//!
//! | request | parameters | response |
//! |---|---|---|
//! | DeleteRecords with [`ERASE_OFFSET`] | [`Erase`] | `low_watermark` is the offset of the committed mark |
//! | DescribeLogDirs | [`Question`] | one result, whose `log_dir` is an [`Answer`] |
//!
//! | error | meaning |
//! |---|---|
//! | [`NO_VERSIONS`] | The topic has no key versions. |
//! | [`PROTECTED`] | It is protected against deletion. |
//! | [`COPY`] | It is a copy that a mirror or a restore is writing. |
//! | [`MISPLACED`] | The partition has keys of other partitions. |
//! | [`NO_RECORDS`] | The key has never had a record. |
//! | [`CHANGED`] | The key has another version than the expected one, or is in an open transaction. |

use headwater_base::{ErrorCode, Offset};

use crate::KeyHash;

/// The offset in DeleteRecords that erases a key. Other brokers reject it as out of range.
pub const ERASE_OFFSET: i64 = -100;
/// The number of a key's records at which the leader stops counting.
pub const MAX_COUNTED: u64 = 100_000;

pub const NO_VERSIONS: ErrorCode = ErrorCode::InvalidRequest;
pub const PROTECTED: ErrorCode = ErrorCode::TopicDeletionDisabled;
pub const COPY: ErrorCode = ErrorCode::InvalidTopicException;
pub const MISPLACED: ErrorCode = ErrorCode::PolicyViolation;
pub const NO_RECORDS: ErrorCode = ErrorCode::ResourceNotFound;
pub const CHANGED: ErrorCode = ErrorCode::InvalidRecord;

/// No topic's name has a colon.
const PREFIX: &str = "headwater:erasure:";

fn fields(text: &str) -> Option<Vec<&str>> {
    Some(text.strip_prefix(PREFIX)?.splitn(8, ':').collect())
}

/// The key to erase.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Erase {
    pub key: KeyHash,
    /// The version that the key must have; `None` for any.
    pub expected_version: Option<u64>,
}

impl Erase {
    #[must_use]
    pub fn text(self) -> String {
        let version = self.expected_version.map_or("any".to_owned(), |it| it.to_string());
        format!("{PREFIX}erase:{}:{version}", self.key)
    }

    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let ["erase", key, version] = fields(text)?[..] else { return None };
        let expected_version = match version {
            "any" => None,
            _ => Some(version.parse().ok().filter(|it| *it < i64::MAX as u64)?),
        };
        Some(Self { key: KeyHash::parse(key)?, expected_version })
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Question {
    /// Asks the leader what an erasure of this key would do. It fails as the erasure would.
    Key(KeyHash),
    /// Asks any replica how far it has carried out the erasures in its log.
    Progress,
}

impl Question {
    #[must_use]
    pub fn text(self) -> String {
        match self {
            Self::Key(key) => format!("{PREFIX}key:{key}"),
            Self::Progress => format!("{PREFIX}progress"),
        }
    }

    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        match fields(text)?[..] {
            ["key", key] => KeyHash::parse(key).map(Self::Key),
            ["progress"] => Some(Self::Progress),
            _ => None,
        }
    }
}

/// What a partition has of a key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct KeyStatus {
    pub version: u64,
    /// The records that an erasure would remove, including aborted ones, up to [`MAX_COUNTED`].
    pub records: u64,
    /// The offset of the mark, if the key is erased and has no later record.
    pub erased_at: Option<Offset>,
    /// Whether the key has had a record. Files and backups can still have a deleted one.
    pub is_known: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    Key(KeyStatus),
    /// The replica's files have nothing that a mark below this offset has erased.
    Progress(Offset),
}

impl Answer {
    #[must_use]
    pub fn text(self) -> String {
        match self {
            Self::Key(KeyStatus { version, records, erased_at, is_known }) => {
                let erased_at = erased_at.unwrap_or(Offset::NONE);
                format!("{PREFIX}key:{version}:{records}:{erased_at}:{is_known}")
            }
            Self::Progress(offset) => format!("{PREFIX}progress:{offset}"),
        }
    }

    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        Some(match fields(text)?[..] {
            ["key", version, records, erased_at, is_known] => Self::Key(KeyStatus {
                version: version.parse().ok()?,
                records: records.parse().ok()?,
                erased_at: Some(Offset(erased_at.parse().ok()?)).filter(|it| it.0 >= 0),
                is_known: is_known.parse().ok()?,
            }),
            ["progress", offset] => Self::Progress(Offset(offset.parse().ok()?)),
            _ => return None,
        })
    }
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    #[test]
    fn what_is_encoded_is_decoded_and_a_part_of_it_is_not_mistaken() {
        for seed in seeds(200) {
            let mut random = Random::new(seed);
            let key = KeyHash::of(&seed.to_be_bytes());
            let number = (i64::MAX as u64 - 1) >> random.below(64);
            let offset = Offset(number.cast_signed());

            let erase = Erase { key, expected_version: random.one_in(2).then_some(number) };
            assert_eq!(Erase::parse(&erase.text()), Some(erase), "seed {seed}");
            assert_eq!(Question::parse(&erase.text()), None, "seed {seed}");

            for question in [Question::Key(key), Question::Progress] {
                let text = question.text();
                assert_eq!(Question::parse(&text), Some(question), "seed {seed}");
                assert_eq!(Question::parse(&text[..random.below(text.len())]), None, "seed {seed}");
            }

            let (erased_at, is_known) = (random.one_in(2).then_some(offset), random.one_in(2));
            let status = KeyStatus { version: number, records: number / 2, erased_at, is_known };
            for answer in [Answer::Key(status), Answer::Progress(offset)] {
                assert_eq!(Answer::parse(&answer.text()), Some(answer), "seed {seed}");
            }
        }
        assert_eq!(Answer::parse("/var/lib/kafka"), None);
    }
}
