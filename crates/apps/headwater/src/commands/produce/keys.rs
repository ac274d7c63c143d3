//! The encodings of a key that is given as text, and the names of partitioners.

use headwater_topic_profile::Partitioner;

use crate::failure::Failure;

pub const PARTITIONERS: &str = "murmur2 for Java, crc32 for librdkafka, or fnv1a for Sarama";

pub fn parse_partitioner(name: &str) -> Result<Partitioner, &'static str> {
    Partitioner::ALL.into_iter().find(|it| it.name().eq_ignore_ascii_case(name)).ok_or(PARTITIONERS)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum KeyEncoding {
    #[value(alias = "string")]
    Text,
    /// As Kafka's IntegerSerializer writes a number.
    #[value(alias = "int")]
    Int32,
    /// As Kafka's LongSerializer writes a number.
    #[value(alias = "long")]
    Int64,
    /// Two hexadecimal digits for each byte.
    Hex,
}

impl KeyEncoding {
    pub fn encode(self, key: &[u8]) -> Result<Vec<u8>, Failure> {
        let text = String::from_utf8_lossy(key.trim_ascii());
        let (bytes, expected) = match self {
            Self::Text => return Ok(key.to_vec()),
            Self::Int32 => {
                (text.parse().ok().map(|it: i32| it.to_be_bytes().into()), "a 32-bit integer")
            }
            Self::Int64 => {
                (text.parse().ok().map(|it: i64| it.to_be_bytes().into()), "a 64-bit integer")
            }
            Self::Hex => (from_hex(&text), "pairs of hexadecimal digits"),
        };
        bytes.ok_or_else(|| Failure(format!("the key `{text:.60}` is not {expected}")))
    }
}

fn from_hex(text: &str) -> Option<Vec<u8>> {
    let digits = text.strip_prefix("0x").unwrap_or(text);
    data_encoding::HEXLOWER_PERMISSIVE.decode(digits.as_bytes()).ok()
}
