//! The metadata of a Streams application's committed offsets.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

const STREAMS_VERSION: u8 = 2;
const EXTENSION_VERSION: u8 = 1;

/// Strips the topic ids that Headwater's Streams library appends to a committed offset's metadata,
/// leaving the standard Kafka Streams part: a version, a time and a list of named numbers. Returns
/// `None` if nothing was appended.
#[must_use]
pub fn without_topic_ids(metadata: &str) -> Option<String> {
    let bytes = STANDARD.decode(metadata).ok()?;
    let (count, mut rest) =
        bytes.strip_prefix(&[STREAMS_VERSION])?.get(size_of::<i64>()..)?.split_first_chunk()?;
    for _ in 0..u32::from_be_bytes(*count) {
        let (length, entry) = rest.split_first_chunk()?;
        rest = entry.get(u32::from_be_bytes(*length) as usize..)?.get(size_of::<i64>()..)?;
    }
    rest.starts_with(&[EXTENSION_VERSION])
        .then(|| STANDARD.encode(&bytes[..bytes.len() - rest.len()]))
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    #[test]
    fn only_the_extension_of_streams_metadata_is_removed() {
        for seed in seeds(50) {
            let mut random = Random::new(seed);
            let count = random.below(4) as u32;
            let mut bytes = [&[STREAMS_VERSION][..], &[1; 8], &count.to_be_bytes()].concat();
            for _ in 0..count {
                let length = random.below(20) as u32;
                bytes.extend(length.to_be_bytes());
                bytes.extend(vec![1; length as usize + 8]);
            }
            for end in 0..=bytes.len() {
                assert_eq!(without_topic_ids(&STANDARD.encode(&bytes[..end])), None, "seed {seed}");
            }
            let extended = STANDARD.encode([&bytes[..], &[EXTENSION_VERSION; 29]].concat());
            assert_eq!(without_topic_ids(&extended), Some(STANDARD.encode(bytes)), "seed {seed}");
        }
    }
}
