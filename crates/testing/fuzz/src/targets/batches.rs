//! Record batches of all three formats. Consumers can read whatever a broker accepts, and neither
//! recompression nor conversion to format 2 changes a record.
//!
//! An input is a byte of flags, a byte for the topic's `compression.type`, and a batch.

use headwater_base::{LeaderEpoch, Offset, PartitionIndex, TopicPartition};
use headwater_records::validate::validate_copied;
use headwater_records::{
    BatchView, Codec, Compression, HEADER_SIZE, LOG_OVERHEAD, Record, RecordsError, Rules, Scratch,
    TimestampType, batches, check_fetched, patch, validate_in_place,
};

use super::Target;
use crate::fixtures;

pub const TARGET: Target =
    Target { name: "batches", seeds, check, max_heap_bytes: 32 << 20, is_text: false };

const MAX_DECOMPRESSED_BYTES: usize = 1 << 20;

/// The flag to correct the batch's length and checksum.
const REPAIR: u8 = 1;
/// The flag to compress the records after their mutation, with the codec that the header names.
const COMPRESS: u8 = 2;
const COMPACTED: u8 = 4;
const LOG_APPEND_TIME: u8 = 8;

fn seeds() -> Vec<Vec<u8>> {
    let directories = ["crates/types/records/testdata", "crates/apps/headwater/tests/released"];
    let mut seeds = Vec::new();
    for log in directories.iter().flat_map(|directory| fixtures::files(directory, ".log")) {
        for batch in batches(&log).flatten() {
            let converted = batch.to_current_format(&mut Scratch::new(), MAX_DECOMPRESSED_BYTES);
            let mut produced = converted.expect("the fixture is valid");
            patch::set_base_offset(&mut produced, Offset::ZERO);
            seeds.extend([batch.bytes(), &produced].map(|it| [&[REPAIR, u8::MAX], it].concat()));
        }
    }
    seeds
}

fn check(input: &[u8]) {
    let [flags, codec, bytes @ ..] = input else { return };
    let mut bytes = bytes.to_vec();
    if flags & REPAIR != 0 {
        repair(&mut bytes, flags & COMPRESS != 0);
    }

    let rules = Rules {
        topic_partition: &TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(0) },
        produce_version: 12,
        max_message_bytes: 1 << 20,
        max_decompressed_bytes: MAX_DECOMPRESSED_BYTES,
        compacted: flags & COMPACTED != 0,
        timestamp_type: match flags & LOG_APPEND_TIME {
            0 => TimestampType::CreateTime,
            _ => TimestampType::LogAppendTime,
        },
        timestamp_before_max_ms: i64::MAX,
        timestamp_after_max_ms: 3_600_000,
        compression: Codec::ALL.get(usize::from(*codec)).copied().map(Compression::of),
        now_ms: 2_000_000_000_000,
    };
    let scratch = &mut Scratch::new();

    check_produce(&bytes, &rules, scratch);
    for batch in batches(&bytes).flatten().filter(|batch| batch.magic < 2) {
        if let Ok(converted) = batch.to_current_format(scratch, MAX_DECOMPRESSED_BYTES) {
            let converted = BatchView::parse(&converted).expect("a converted batch is valid");
            assert_same_records(&batch, &converted, scratch);
        }
    }

    let _ = check_fetched(&bytes, Offset::ZERO, LeaderEpoch(i32::MAX));
    let _ = validate_copied(&mut bytes, &rules, scratch);
}

fn repair(bytes: &mut Vec<u8>, compresses: bool) {
    set_length(bytes);
    let Some(batch) = BatchView::parse(bytes).ok().filter(|batch| batch.magic == 2) else { return };

    if let Some(codec) = batch.codec().filter(|_| compresses) {
        let records = bytes.split_off(HEADER_SIZE);
        bytes.extend(Compression::of(codec).compress(&records));
        set_length(bytes);
    }
    patch::set_crc(bytes);
}

fn set_length(batch: &mut [u8]) {
    if let Some((prefix, rest)) = batch.split_at_mut_checked(LOG_OVERHEAD) {
        prefix[size_of::<Offset>()..].copy_from_slice(&(rest.len() as u32).to_be_bytes());
    }
}

fn check_produce(sent: &[u8], rules: &Rules<'_>, scratch: &mut Scratch) {
    let mut request = sent.to_vec();
    let Ok(validated) = validate_in_place(&mut request, rules, scratch) else {
        assert_eq!(request, sent, "a refused batch was changed");
        return;
    };

    let stored = validated.view(&request);
    stored.verify_crc().expect("a stored batch has the right checksum");
    assert_same_records(&BatchView::parse(sent).expect("it was accepted"), &stored, scratch);

    let mut space = Vec::new();
    let records = read(&stored, scratch, &mut space).expect("a stored batch is readable");
    let deltas = records.iter().map(|record| record.offset.0.wrapping_sub(stored.base_offset.0));
    assert!(deltas.eq(0..=i64::from(stored.last_offset_delta)), "the offsets are not consecutive");
    assert!(!rules.compacted || records.iter().all(|record| record.key.is_some()));
}

fn read<'a>(
    batch: &BatchView<'a>,
    scratch: &mut Scratch,
    space: &'a mut Vec<u8>,
) -> Result<Vec<Record<'a>>, RecordsError> {
    batch.records(scratch, space, MAX_DECOMPRESSED_BYTES)?.collect()
}

#[track_caller]
fn assert_same_records(old: &BatchView<'_>, new: &BatchView<'_>, scratch: &mut Scratch) {
    let (mut old_space, mut new_space) = (Vec::new(), Vec::new());
    let old = read(old, scratch, &mut old_space).expect("the original is readable");
    let new = read(new, scratch, &mut new_space).expect("the result is readable");

    assert_eq!(old.len(), new.len());
    for (old, new) in old.iter().zip(&new) {
        assert_eq!((old.offset, old.key, old.value), (new.offset, new.key, new.value));
        assert!(old.headers().eq(new.headers()));
    }
}
