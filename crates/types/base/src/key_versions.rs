//! What brokers and clients agree on for topics with `headwater.key.versions=true`, in which each
//! record of a key has the next version.
//!
//! A read by key is a Fetch request for one partition, whose fields have other meanings:
//!
//! | message | field | meaning |
//! |---|---|---|
//! | request | `isolation_level` | [`READ_ISOLATION`] |
//! | request | `rack_id` | the key, from [`encode_key`] |
//! | request | `log_start_offset`, `fetch_offset` | the [`KeyStart`] |
//! | response | `last_stable_offset` | the key's version |
//! | response | `high_watermark` | the offset at which the next response starts; −1 in the last |

/// The name of the topic setting, and of the feature with which a node registers its support.
pub const SETTING: &str = "headwater.key.versions";

/// The settings that the controller sets to −1 for such a topic.
pub const RETENTION_SETTINGS: [&str; 2] = ["retention.ms", "retention.bytes"];

/// The record header with the version, as decimal text.
pub const HEADER: &str = "headwater-version";

/// A special `acks` value of Produce: like `all`, but a topic without key versions, which would
/// ignore the header, responds with INVALID_REQUIRED_ACKS. So does Apache Kafka.
pub const CONDITIONAL_ACKS: i16 = -101;

/// The special `isolation_level` that makes a Fetch request a read by key. Apache Kafka responds
/// with UNKNOWN_SERVER_ERROR, and a topic without key versions with INVALID_REQUEST.
pub const READ_ISOLATION: i8 = 100;

/// The longest key that a read can name, because a protocol string has at most 32,767 bytes.
pub const MAX_READ_KEY_BYTES: usize = i16::MAX as usize / 2;

/// Why a partition refuses appends and reads by key with POLICY_VIOLATION.
pub const MISPLACED_KEYS: &str = "The partition has earlier records whose keys belong into other \
    partitions, so their versions are unknown there. Set headwater.key.versions=false, or copy the \
    records into a new topic with the partitioner of Kafka's Java client.";

const CURRENT_VERSION: &str = "The key's current version is ";

/// Whether a topic with this value of [`SETTING`] has key versions.
#[must_use]
pub fn is_enabled(value: Option<&str>) -> bool {
    // Java's `trim`, with which settings are parsed, also removes control characters.
    value.is_some_and(|it| it.trim_matches(|c| c <= ' ').eq_ignore_ascii_case("true"))
}

/// The version in a value of [`HEADER`]; `None` unless it is a number from 1 to 2⁶³ − 1.
#[must_use]
pub fn parse_version(value: &[u8]) -> Option<u64> {
    let digits =
        str::from_utf8(value).ok().filter(|it| it.bytes().all(|it| it.is_ascii_digit()))?;
    digits.parse::<i64>().ok().filter(|version| *version > 0).map(i64::cast_unsigned)
}

/// The sentence with which the message of a version conflict begins.
#[must_use]
pub fn conflict_sentence(current_version: u64) -> String {
    format!("{CURRENT_VERSION}{current_version}.")
}

/// The key's version if an error message is that of a version conflict.
#[must_use]
pub fn version_in_conflict(message: &str) -> Option<u64> {
    message.split_once(CURRENT_VERSION)?.1.split_once('.')?.0.parse().ok()
}

/// Where a read by key begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyStart {
    /// At the key's last record.
    Last,
    /// After the key's last record with a lower version than this.
    Version(u64),
    /// At this offset, to continue a read.
    Offset(i64),
}

impl KeyStart {
    /// The request's `log_start_offset` and `fetch_offset`.
    #[must_use]
    pub fn to_fields(self) -> (i64, i64) {
        match self {
            Self::Last => (-1, -1),
            Self::Version(version) => (i64::try_from(version).unwrap_or(i64::MAX), -1),
            Self::Offset(offset) => (-1, offset),
        }
    }

    /// The inverse of [`KeyStart::to_fields`].
    #[must_use]
    pub fn from_fields(log_start_offset: i64, fetch_offset: i64) -> Self {
        match u64::try_from(log_start_offset) {
            _ if fetch_offset >= 0 => Self::Offset(fetch_offset),
            Ok(version) => Self::Version(version),
            Err(_) => Self::Last,
        }
    }
}

/// A key in hexadecimal digits.
#[must_use]
pub fn encode_key(key: &[u8]) -> String {
    let digits = key.iter().flat_map(|byte| [byte >> 4, byte & 15]);
    digits.filter_map(|digit| char::from_digit(digit.into(), 16)).collect()
}

/// The inverse of [`encode_key`].
#[must_use]
pub fn decode_key(text: &str) -> Option<Vec<u8>> {
    let digit = |byte: u8| char::from(byte).to_digit(16);
    let (pairs, rest) = text.as_bytes().as_chunks::<2>();
    let bytes = pairs.iter().map(|&[high, low]| Some((digit(high)? * 16 + digit(low)?) as u8));
    bytes.collect::<Option<_>>().filter(|_| rest.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_version_is_a_positive_decimal_number() {
        assert_eq!(parse_version(b"1"), Some(1));
        assert_eq!(parse_version(b"9223372036854775807"), Some(i64::MAX as u64));
        for text in ["", "0", "-1", "+1", " 1", "1.0", "x", "9223372036854775808"] {
            assert_eq!(parse_version(text.as_bytes()), None, "{text:?}");
        }
    }

    #[test]
    fn what_is_encoded_is_decoded() {
        for start in [KeyStart::Last, KeyStart::Version(0), KeyStart::Offset(0)] {
            let (log_start_offset, fetch_offset) = start.to_fields();
            assert_eq!(KeyStart::from_fields(log_start_offset, fetch_offset), start);
        }
        for key in [&b""[..], b"ada", &[0, 15, 16, 255]] {
            assert_eq!(decode_key(&encode_key(key)).as_deref(), Some(key));
        }
        assert_eq!(["a", "zz", "é"].map(decode_key), [None, None, None]);

        assert_eq!(version_in_conflict(&format!("{} More.", conflict_sentence(7))), Some(7));
        assert_eq!(version_in_conflict("The record is invalid."), None);
    }
}
