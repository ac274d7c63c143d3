//! The manifest of a remote segment. The segment that it describes can be written and read again,
//! and the stored ranges of two adjacent parts of the segment leave no gap.
//!
//! An input is a manifest and its uncompressed chunk sizes, which replace the word `SIZES`.

use data_encoding::BASE64;
use headwater_log::SegmentIndexes;
use headwater_records::{Codec, Compression};
use headwater_tier::layout::{Manifest, described_segment, encode_objects};
use serde_json::{Value, json};

use super::{Target, join_input, split_input};
use crate::fixtures;

pub const TARGET: Target =
    Target { name: "tiered-manifest", seeds, check, max_heap_bytes: 32 << 20, is_text: true };

fn seeds() -> Vec<Vec<u8>> {
    let plain: String = fixtures::texts("crates/core/tier/testdata", ".rsm-manifest").collect();
    let mut compressed: Value = serde_json::from_str(&plain).expect("the fixture is JSON");
    compressed["compression"] = true.into();
    compressed["chunkIndex"] = json!({
        "type": "variable",
        "originalChunkSize": 10,
        "originalFileSize": 25,
        "transformedChunks": "SIZES",
    });

    // Three chunks: a base size of 9, two deltas of one byte, and a last size of 5.
    let sizes = [0, 0, 0, 3, 0, 0, 0, 9, 1, 0, 2, 0, 0, 0, 5];
    vec![plain.into(), join_input(&compressed.to_string(), &sizes)]
}

fn check(input: &[u8]) {
    let Some((text, sizes)) = split_input(input) else { return };
    let text =
        text.replacen("SIZES", &BASE64.encode(&Compression::of(Codec::Zstd).compress(sizes)), 1);
    let Some(segment) = described_segment(text.as_bytes()) else { return };
    let manifest = Manifest::parse(text.as_bytes()).expect("it describes a segment");

    let stored = |range| manifest.stored_range(range).expect("the range is in the segment");
    let middle = segment.bytes / 2;
    let (first, second) = (stored(0..middle), stored(middle..segment.bytes));
    assert_eq!(first.start..second.end, stored(0..segment.bytes));
    assert!(second.start <= first.end, "{first:?} and {second:?}");
    assert!(manifest.stored_range(0..segment.bytes + 1).is_err());

    let transactions = vec![0; usize::from(segment.has_aborts)];
    let objects = encode_objects(&segment, &SegmentIndexes { transactions, ..Default::default() });
    assert_eq!(described_segment(&objects.manifest), Some(segment));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_manifest_that_has_an_epoch_twice_describes_no_segment() {
        let mut manifest: Value = serde_json::from_slice(&seeds()[0]).expect("the fixture is JSON");
        for (second, is_valid) in [("10", true), ("09", false)] {
            let epochs = json!({"9": 7, second: 200});
            manifest["remoteLogSegmentMetadata"]["segmentLeaderEpochs"] = epochs;
            assert_eq!(described_segment(manifest.to_string().as_bytes()).is_some(), is_valid);
        }
    }
}
