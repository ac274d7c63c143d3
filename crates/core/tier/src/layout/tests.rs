use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use headwater_base::Offset;
use headwater_log::SegmentIndexes;
use headwater_records::{Codec, Compression};
use headwater_testkit::{Random, seeds};
use serde_json::{Value, json};

use super::*;

/// A remote segment's manifest, as Aiven's tiered storage plugin serializes it.
const MANIFEST: &str = include_str!("../../testdata/plugin.rsm-manifest").trim_ascii_end();

/// Compresses a test segment in zstd chunks, and returns its remote storage manifest and log
/// object.
fn compressed(segment: &[u8], chunk_bytes: usize, width: usize) -> (Vec<u8>, Vec<u8>) {
    let zstd = Compression::of(Codec::Zstd);
    let frames: Vec<_> = segment.chunks(chunk_bytes).map(|chunk| zstd.compress(chunk)).collect();
    let (last, others) = frames.split_last().unwrap();
    let number = |number: usize| (number as u32).to_be_bytes();
    let mut sizes = number(frames.len()).to_vec();
    if let Some(base) = others.iter().map(Vec::len).min() {
        sizes.extend(number(base).into_iter().chain([width as u8]));
        sizes.extend(
            others.iter().flat_map(|frame| number(frame.len() - base).into_iter().skip(4 - width)),
        );
    }
    sizes.extend(number(last.len()));
    let mut manifest: Value = serde_json::from_str(MANIFEST).unwrap();
    manifest["compression"] = true.into();
    manifest["chunkIndex"] = json!({
        "type": "variable",
        "originalChunkSize": chunk_bytes,
        "originalFileSize": segment.len(),
        "transformedChunks": STANDARD.encode(zstd.compress(&sizes)),
    });
    (manifest.to_string().into_bytes(), frames.concat())
}

fn read(manifest: &[u8], object: &[u8], start: usize, end: usize) -> Result<Vec<u8>, LayoutError> {
    let manifest = Manifest::parse(manifest)?;
    let range = start as u64..end as u64;
    let stored = manifest.stored_range(range.clone())?;
    manifest.decode_range(
        range,
        object.get(stored.start as usize..stored.end as usize).unwrap_or_default().to_vec(),
    )
}

#[test]
fn keys_and_manifests_have_the_plugins_format() {
    let segment = described_segment(MANIFEST.as_bytes()).unwrap();
    assert_eq!((&segment.offsets, segment.has_aborts), (&(Offset(7)..Offset(1001)), false));
    assert_eq!(
        object_key(&segment, ObjectKind::Manifest),
        "orders-lZ6vvmajTWKDBUTV6SQAtQ/42/00000000000000000007-adh9f8BMS4anaUnD8KWfWg.rsm-manifest"
    );
    let indexes =
        Manifest::parse(MANIFEST.as_bytes()).unwrap().decode_indexes(&segment, b"tppe").unwrap();
    assert_eq!(indexes.producer_snapshot, b"pp");
    assert_eq!(String::from_utf8(encode_objects(&segment, &indexes).manifest).unwrap(), MANIFEST);

    let indexes = SegmentIndexes { transactions: b"aborts".to_vec(), ..indexes };
    let objects = encode_objects(&segment, &indexes);
    let manifest = Manifest::parse(&objects.manifest).unwrap();
    assert_eq!(manifest.decode_indexes(&segment, &objects.indexes), Ok(indexes));
    assert_eq!(manifest.decode_indexes(&segment, b"tppe"), Err(LayoutError::Size));
    assert!(described_segment(&objects.manifest).unwrap().has_aborts);
}

#[test]
fn unsupported_and_inconsistent_manifests_are_refused() {
    for (old, new, error) in [
        ("false", r#"false,"encryption":{"aad":"CgsMDQ=="}"#, LayoutError::Encrypted),
        (r#""1""#, r#""2""#, LayoutError::Field("version")),
        ("transaction", "transactiom", LayoutError::Field("transaction")),
        (r#""size":2"#, r#""size":3"#, LayoutError::Field("position")),
        ("8388608", "2147483648", LayoutError::Field("originalFileSize")),
    ] {
        assert_eq!(Manifest::parse(MANIFEST.replace(old, new).as_bytes()).unwrap_err(), error);
    }
}

#[test]
fn any_range_is_decoded_and_damage_causes_no_panic() {
    for seed in seeds(200) {
        let mut random = Random::new(seed);
        let segment: Vec<_> = (0..=random.below(400)).map(|_| random.below(3) as u8).collect();
        let (manifest, object) = compressed(&segment, 20 + random.below(150), 1 + random.below(4));
        assert_eq!(
            read(&manifest, &object, 0, segment.len()).as_ref(),
            Ok(&segment),
            "seed {seed}"
        );
        assert_eq!(
            read(&manifest, &object, 0, segment.len() + 1),
            Err(LayoutError::OutOfRange),
            "seed {seed}"
        );
        for _ in 0..10 {
            let end = random.below(segment.len() + 1);
            let start = random.below(end + 1);
            let mut objects = [manifest.clone(), object.clone()];
            let expected = Ok(segment[start..end].to_vec());
            assert_eq!(read(&manifest, &object, start, end), expected, "seed {seed}");
            assert_eq!(read(MANIFEST.as_bytes(), &segment, start, end), expected, "seed {seed}");

            let damaged = &mut objects[random.below(2)];
            let at = random.below(damaged.len());
            damaged[at] ^= 1 << random.below(8);
            if let Ok(bytes) = read(&objects[0], &objects[1], start, end) {
                assert_eq!(bytes.len(), end - start, "seed {seed}");
            }
        }
    }
}
