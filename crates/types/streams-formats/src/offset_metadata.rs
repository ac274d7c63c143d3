//! The metadata of a Streams application's committed offsets.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

const STREAMS_VERSION: u8 = 2;
const EXTENSION_VERSION: u8 = 1;
/// Replaces the hash of the cluster id, which is never negative.
const NO_CLUSTER: [u8; 4] = (-1_i32).to_be_bytes();
const NO_TOPIC_ID: [u8; 16] = [0; 16];

/// Strips the topic ids that Headwater's Streams library appends to a committed offset's metadata,
/// leaving the standard Kafka Streams part: a version, a time and a list of named numbers. A count of
/// unusable records stays too. Returns `None` if nothing was appended.
#[must_use]
pub fn without_topic_ids(metadata: &str) -> Option<String> {
    let bytes = STANDARD.decode(metadata).ok()?;
    let (count, mut rest) =
        bytes.strip_prefix(&[STREAMS_VERSION])?.get(size_of::<i64>()..)?.split_first_chunk()?;
    for _ in 0..u32::from_be_bytes(*count) {
        let (length, entry) = rest.split_first_chunk()?;
        rest = entry.get(u32::from_be_bytes(*length) as usize..)?.get(size_of::<i64>()..)?;
    }

    let extension = rest.strip_prefix(&[EXTENSION_VERSION])?;
    let unusable_records = extension.get(NO_CLUSTER.len() + NO_TOPIC_ID.len()..);
    let unusable_records = unusable_records.and_then(<[u8]>::first_chunk::<8>);

    let mut portable = bytes[..bytes.len() - rest.len()].to_vec();
    if let Some(count) = unusable_records.filter(|count| **count != [0; 8]) {
        portable.extend([&[EXTENSION_VERSION][..], &NO_CLUSTER, &NO_TOPIC_ID, count].concat());
    }
    Some(STANDARD.encode(portable))
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    #[test]
    fn only_the_ids_in_streams_metadata_are_removed() {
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

            let with =
                |extension: &[&[u8]]| STANDARD.encode([bytes.clone(), extension.concat()].concat());
            let stripped = |count: &[u8]| without_topic_ids(&with(&[&[1; 21], count, &[2; 20]]));
            let only_count = with(&[&[1], &[0xff; 4], &[0; 16], &[3; 8]]);
            assert_eq!(stripped(&[0; 8]), Some(with(&[])), "seed {seed}");
            assert_eq!(stripped(&[3; 8]), Some(only_count), "seed {seed}");
        }
    }
}
