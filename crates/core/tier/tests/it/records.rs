//! The records of the metadata topic. Expected values are from `RemoteLogMetadataSerde` and
//! `RemoteLogMetadataTopicPartitioner` of Apache Kafka 4.4.0.

use headwater_base::{NodeId, Offset, PartitionIndex, TopicIdPartition};
use headwater_testkit::{Random, seeds};
use headwater_tier::records::{copy_started, metadata_partition, partition_deleted, state_changed};
use headwater_tier::{Catalog, RemoteLog, RemoteSegment, SegmentState, earlier_epochs};

use crate::support::*;

const STARTED: &str = "0100000274f123456789abcdef8edcba987654321100000007000000000000000000000000000000000900\
    000000000000000a00000000000000130000000100000000000007d000000000000001f4\
    0300000002000000000000000a0000000004000000000000000f0000000064000001000101";
const FINISHED: &str = "0101000274f123456789abcdef8edcba987654321100000007000000000000000000000000000000000900\
    000000020000000000000258000100";
const DELETED: &str =
    "0102000274f123456789abcdef8edcba987654321100000007000000000300000000000002bc0000";

fn bytes(hex: &str) -> Vec<u8> {
    (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap()).collect()
}

fn sample() -> RemoteSegment {
    segment(9, 10..20, &[(2, 10), (4, 15)])
}

#[test]
fn the_partitioner_is_kafkas() {
    let of = |index| {
        metadata_partition(TopicIdPartition { partition: PartitionIndex(index), ..PARTITION }, 50).0
    };
    assert_eq!([0, 1, 2, 7, 1000].map(of), [48, 12, 1, 27, 27]);
}

#[test]
fn records_are_written_and_read_as_in_kafka() {
    assert_eq!(copy_started(&sample()), bytes(STARTED));
    assert_eq!(
        state_changed(&sample(), SegmentState::CopyFinished, NodeId(2), 600),
        bytes(FINISHED)
    );
    assert_eq!(partition_deleted("t", PARTITION, NodeId(3), 700), bytes(DELETED));
    let mut catalog = Catalog::default();
    for record in [STARTED, FINISHED, DELETED] {
        catalog.apply(&bytes(record));
    }
    let partition = catalog.partition(PARTITION);
    assert_eq!(**partition.finished().next().unwrap(), sample());
    assert!(partition.is_deleted);
}

#[test]
fn invalid_records_are_counted_and_skipped() {
    let mut invalid = vec![
        copy_started(&RemoteSegment { topic: "../t".to_owned(), ..sample() }),
        copy_started(&RemoteSegment { offsets: offsets(-1..20), ..sample() }),
        copy_started(&RemoteSegment { offsets: Offset(10)..Offset(10), ..sample() }),
        copy_started(&RemoteSegment { offsets: offsets(10..i64::MAX), ..sample() }),
        copy_started(&RemoteSegment { bytes: u32::MAX.into(), ..sample() }),
    ];
    let valid = bytes(STARTED);
    invalid.extend((0..valid.len()).map(|length| valid[..length].to_vec()));
    let mut catalog = Catalog::default();
    for record in &invalid {
        catalog.apply(record);
    }
    assert_eq!((catalog.invalid_records, catalog.partitions().count()), (invalid.len() as u64, 0));
}

#[test]
fn a_mutated_record_never_serves_offsets_outside_its_segment_or_the_log() {
    let valid = bytes(STARTED);
    let log = offsets(0..30);
    let known = epochs(&[(2, 5), (4, 15)]);
    for seed in seeds(2000) {
        let mut random = Random::new(seed);
        let mut record = valid.clone();
        let mut catalog = Catalog::default();
        for _ in 0..=random.below(3) {
            record[random.below(valid.len())] = *random.pick(&[0, 1, 12, 0x7f, 0x80, 0xff]);
        }
        catalog.apply(&record);
        advance(&mut catalog, &sample(), SegmentState::CopyFinished);
        let segments = catalog.partition(PARTITION);
        for span in RemoteLog::new(&segments, &log, &known).spans_from(Offset(0)) {
            let whole = &span.segment.offsets;
            assert!(
                whole.start <= span.offsets.start && span.offsets.end <= whole.end.min(log.end),
                "seed {seed}"
            );
            assert!(span.bytes() <= span.segment.bytes, "seed {seed}");
        }
        assert!(
            earlier_epochs(&segments, &log, &[]).iter().all(|it| log.contains(&it.start_offset)),
            "seed {seed}"
        );
    }
}
