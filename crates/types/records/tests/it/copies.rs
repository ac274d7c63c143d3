//! Tests of building record batches that are exact copies of existing ones, and of the broker's
//! validation of such batches.

use headwater_base::{ErrorCode, Offset, PartitionIndex, TopicPartition};
use headwater_records::copy::{CopyBuffer, MAX_APPEND_OFFSETS};
use headwater_records::validate::validate_copied;
use headwater_records::{
    BatchBuilder, BatchOptions, Codec, Compression, Rules, Scratch, TimestampType, batches, patch,
};

use crate::random::Random;

/// Validates copied batches under topic settings that would reject or rewrite any normally produced
/// batch, to show that those settings do not apply to copies.
fn validate(bytes: &mut [u8]) -> Result<(), ErrorCode> {
    let rules = Rules {
        topic_partition: &TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(0) },
        produce_version: 13,
        max_message_bytes: 0,
        max_decompressed_bytes: 0,
        compacted: true,
        timestamp_type: TimestampType::LogAppendTime,
        timestamp_before_max_ms: 0,
        timestamp_after_max_ms: 0,
        compression: Some(Compression::of(Codec::Gzip)),
        now_ms: crate::cases::NOW,
    };
    validate_copied(bytes, &rules, &mut Scratch::new()).map_err(|refusal| refusal.error)
}

/// Each record's offset, with its codec, timestamp type, timestamp, key and value as text.
fn records(bytes: &[u8]) -> Vec<(i64, String)> {
    let mut found = Vec::new();
    for batch in batches(bytes).map(Result::unwrap) {
        for it in batch
            .records(&mut Scratch::new(), &mut Vec::new(), 1 << 20)
            .unwrap()
            .map(Result::unwrap)
        {
            found.push((
                it.offset.0,
                format!(
                    "{:?}",
                    (batch.codec(), batch.timestamp_type(), it.timestamp, it.key, it.value)
                ),
            ));
        }
    }
    found
}

/// Copies a random range of a log, and compares the copy with it.
fn check_copy(log: &[u8], random: &mut Random) {
    let mut expected = records(log);
    let mut bounds = [0; 2]
        .map(|_| expected[random.below(expected.len() as u64) as usize].0 + random.below(2) as i64);
    bounds.sort_unstable();
    let [start, end] = bounds;
    expected.retain(|(offset, _)| (start..end).contains(offset));
    let mut buffer = CopyBuffer::starting_at(start);
    batches(log).for_each(|batch| buffer.push(&batch.unwrap(), end).unwrap());
    buffer.skip_to(end);
    let mut next = start;
    let mut copied = Vec::new();
    for mut chunk in buffer.take() {
        assert!(chunk.offsets.start == next && chunk.offsets.end - next <= MAX_APPEND_OFFSETS);
        assert_eq!(validate(&mut chunk.bytes), Ok(()));
        for batch in batches(&chunk.bytes).map(Result::unwrap) {
            assert_eq!(batch.base_offset.0, next);
            assert_eq!(batch.delete_horizon_ms(), None);
            next = batch.next_offset().0;
        }
        copied.extend(records(&chunk.bytes));
    }
    assert_eq!((next, copied), (end, expected));
}

#[test]
fn a_copy_of_any_range_has_its_records_and_no_gap() {
    for seed in 0..100 {
        let mut random = Random::new(seed);
        let mut log = Vec::new();
        let mut next = 0;

        for _ in 0..8 {
            let widest_gap = if random.one_in(8) { 1 << 33 } else { 3 };
            next += random.below(widest_gap) as i64;
            let mut batch = BatchBuilder::new(BatchOptions {
                base_offset: Offset(next),
                producer_id: 7.into(),
                transactional: random.one_in(2),
                compression: Compression::of(Codec::ALL[random.below(5) as usize]),
                log_append_time: random.one_in(4).then_some(99),
                delete_horizon_ms: random.one_in(4).then_some(500),
                ..BatchOptions::default()
            });

            let mut delta = -1;
            for _ in 0..=random.below(4) {
                delta += 1 + i32::from(random.one_in(4));
                batch.append_at(
                    delta,
                    random.below(1 << 50) as i64,
                    None,
                    random.field().as_deref(),
                    &[],
                );
            }
            next += i64::from(delta) + 1;
            log.extend(batch.build());
        }

        check_copy(&log, &mut random);
    }
}

#[test]
fn formats_0_and_1_are_converted() {
    for seed in 0..20 {
        check_copy(
            &crate::old_formats::file(&format!("format-{}.log", seed % 2)),
            &mut Random::new(seed),
        );
    }
}

#[test]
fn malformed_copied_batches_are_refused() {
    let mut builder = BatchBuilder::new(BatchOptions::default());
    builder.append_at(1, 5, None, None, &[]);
    builder.append_at(4, 5, None, None, &[]);
    let good = builder.build();
    assert_eq!(validate(&mut good.clone()), Ok(()));

    let changes = [
        ("negative base offset", 0, 0x80),
        ("huge base offset", 0, 0x7f),
        ("transactional", 22, 0x10),
        ("control", 22, 0x20),
        ("last offset before a record", 26, 3),
        ("producer id", 43, 0),
        ("too few records", 60, 3),
        ("too many records", 60, 0),
        ("repeated offset", 64, 8),
    ];
    for (name, position, value) in changes {
        let mut bad = good.clone();
        bad[position] = value;
        patch::set_crc(&mut bad);
        assert_eq!(
            validate(&mut [good.clone(), bad].concat()),
            Err(ErrorCode::InvalidRecord),
            "{name}"
        );
    }

    for position in 17..good.len() {
        let mut bad = good.clone();
        assert_eq!(validate(&mut bad[..position]), Err(ErrorCode::CorruptMessage));
        bad[position] ^= 1;
        assert_eq!(validate(&mut bad), Err(ErrorCode::CorruptMessage));
    }
}
