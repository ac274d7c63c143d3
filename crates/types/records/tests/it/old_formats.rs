//! Tests of message formats 0 and 1, on segments written by Apache Kafka's own code
//! (`conformance/oracles/records/OldFormats.java`).

use std::path::Path;

use headwater_records::legacy::checksums;
use headwater_records::{BatchError, BatchView, Codec, Scratch, batches};

const LIMIT: usize = 1 << 20;

pub fn file(name: &str) -> Vec<u8> {
    std::fs::read(Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata").join(name)).unwrap()
}

fn show(batch: &BatchView<'_>, lines: &mut Vec<String>) {
    let text = |bytes: Option<&[u8]>| {
        bytes.map_or("null".to_owned(), |bytes| format!("\"{}\"", String::from_utf8_lossy(bytes)))
    };
    let mut space = Vec::new();
    for record in batch.records(&mut Scratch::new(), &mut space, LIMIT).unwrap() {
        let record = record.unwrap();
        assert_eq!((record.sequence, record.headers().count()), (-1, 0));
        let (key, value) = (text(record.key), text(record.value));
        lines.push(format!("{} {} {key} {value}", record.offset, record.timestamp));
    }
}

#[test]
fn their_records_are_those_that_the_reference_reads() {
    for magic in 0..2 {
        let segment = file(&format!("format-{magic}.log"));
        let expected = String::from_utf8(file(&format!("format-{magic}.txt"))).unwrap();

        let (mut found, mut renewed, mut codecs) = (Vec::new(), Vec::new(), Vec::new());
        let mut end = 0;
        for batch in batches(&segment) {
            let batch = batch.unwrap();
            batch.verify_crc().unwrap();
            assert_eq!(
                (batch.magic, batch.has_producer_id(), batch.is_transactional()),
                (magic, false, false)
            );
            assert!(batch.base_offset.0 >= end, "the last offset stands for the first");
            end = batch.next_offset().0;
            codecs.extend(batch.codec());

            let before = found.len();
            show(&batch, &mut found);
            let sums = checksums(&batch, &mut Scratch::new(), LIMIT).unwrap();
            assert_eq!(sums.len(), found.len() - before);
            assert!(sums.iter().all(|(_, valid)| *valid));

            let current = batch.to_current_format(&mut Scratch::new(), LIMIT).unwrap();
            let current = BatchView::parse(&current).unwrap();
            current.verify_crc().unwrap();
            assert_eq!(
                (current.magic, current.next_offset(), current.codec()),
                (2, batch.next_offset(), batch.codec())
            );
            assert_eq!(current.max_timestamp, batch.max_timestamp);
            show(&current, &mut renewed);
        }

        assert_eq!(found, expected.lines().collect::<Vec<_>>());
        assert_eq!(renewed, found);
        assert!(Codec::ALL[..4].iter().all(|codec| codecs.contains(codec)), "{codecs:?}");
    }
}

#[test]
fn damage_is_an_error_and_never_a_panic() {
    for magic in 0..2 {
        let segment = file(&format!("format-{magic}.log"));
        for batch in batches(&segment).step_by(2) {
            let whole = batch.unwrap().bytes();
            for at in (0..whole.len()).step_by(3) {
                let mut flipped = whole.to_vec();
                flipped[at] ^= 0x41;
                let Ok(batch) = BatchView::parse(&flipped) else { continue };

                let mut space = Vec::new();
                let records = batch.records(&mut Scratch::new(), &mut space, LIMIT);
                let _ = records.map(|records| records.filter(Result::is_err).count());
                let _ = batch.to_current_format(&mut Scratch::new(), LIMIT);
                let _ = checksums(&batch, &mut Scratch::new(), LIMIT);
                assert!(BatchView::parse(&whole[..at]).is_err());
            }
        }

        // Corrupt each byte that the checksum protects, which is everything after the 12 bytes of
        // offset and length.
        let first = batches(&segment).next().unwrap().unwrap().bytes();
        for at in 12..first.len() {
            let mut flipped = first.to_vec();
            flipped[at] ^= 1;
            let valid = BatchView::parse(&flipped).and_then(|batch| batch.verify_crc());
            assert!(
                matches!(
                    valid,
                    Err(BatchError::Crc { .. }
                        | BatchError::UnsupportedMagic(_)
                        | BatchError::Truncated { .. }
                        | BatchError::Length(_))
                ),
                "{at}"
            );
        }
    }
}
