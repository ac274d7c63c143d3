//! Tests of log reads: returned file ranges, size limits, timestamp lookups and aborted
//! transactions.

use headwater_base::{LeaderEpoch, Offset};
use headwater_log::names::{FileKind, file_name};
use headwater_log::{Disk, Log, LogConfig, LogError, MemDisk, OpenContext, ReadError, ReadMode};
use headwater_records::batches;

use crate::support::*;

fn filled(count: usize) -> (MemDisk, Log) {
    let disk = MemDisk::new();
    let mut log = create(&disk, small());
    for index in 0..count {
        append(&mut log, records(2).at(1000 + 10 * index as i64));
    }
    (disk, log)
}

#[test]
fn every_offset_is_found_with_and_without_handles_and_after_a_restart() {
    let (disk, mut log) = filled(60);
    for round in 0..3 {
        for offset in 0..120 {
            let slice = log.read(Offset(offset), 1, true, Offset(120)).unwrap().unwrap();
            assert_eq!(slice.base_offset.0, offset / 2 * 2);
            let mut bytes = vec![0; slice.len as usize];
            slice.file.read_at(&mut bytes, slice.position).unwrap();
            let found: Vec<i64> =
                batches(&bytes).map(|batch| batch.unwrap().base_offset.0).collect();
            assert_eq!(found, [offset / 2 * 2], "one batch, and whole");
        }
        if round == 0 {
            log.close_idle().unwrap();
        } else {
            log.close().unwrap();
            log = open(&disk, small(), OpenContext::clean(NOW)).0;
        }
    }
}

#[test]
fn limits_by_bytes_and_upper_offset() {
    let (_disk, log) = filled(60);
    let size = records(2).bytes().len() as u64;
    let read =
        |from, max, min_one, upper| log.read(Offset(from), max, min_one, Offset(upper)).unwrap();
    for upper in 1..=8 {
        let slice = read(0, 10_000, true, upper);
        let whole = upper as u64 / 2;
        assert_eq!(
            slice.map_or(0, |slice| slice.len),
            whole * size,
            "batches that end before {upper}"
        );
    }
    assert!(read(0, size - 1, false, 120).is_none(), "not even the first batch fits");
    assert_eq!(read(0, size, false, 120).unwrap().len, size);
    assert!(read(120, 10, true, 120).is_none());
    let first = read(0, u64::MAX, true, 120).unwrap();
    assert!(first.len <= 1500 && first.end_offset_bound.0 < 120, "one segment");
    for offset in [-1, 121] {
        let error = log.read(Offset(offset), 10, true, Offset(120)).map(|_| ()).unwrap_err();
        assert!(matches!(error, ReadError::OffsetOutOfRange { .. }));
    }
}

#[test]
fn a_read_ends_at_a_batch_boundary_for_any_limit() {
    // Use a large index interval, so that most read size limits fall between two index entries.
    let interval = 900;
    let config = LogConfig {
        segment_bytes: 1 << 20,
        index_interval_bytes: interval,
        ..LogConfig::default()
    };
    let mut log = create(&MemDisk::new(), config);
    let mut ends = vec![0];
    for index in 0..100 {
        let spec = records(1).long(20 + index * 7 % 150);
        ends.push(ends[index] + spec.bytes().len() as u64);
        append(&mut log, spec);
    }
    for first in [0, 1, 17, 50, 90] {
        for max in (0..4000).step_by(13) {
            let slice = log.read(Offset(first as i64), max, false, Offset(100)).unwrap();
            let end = ends[first] + slice.map_or(0, |slice| slice.len);
            let fits = *ends.iter().rfind(|end| **end <= ends[first] + max).unwrap();
            assert!(ends.contains(&end) && end <= fits, "{max} bytes from {first} end at {end}");
            assert!(
                fits - end <= u64::from(interval) + 250,
                "{max} bytes from {first}: {end} instead of {fits}"
            );
            assert_eq!(end > ends[first], fits > ends[first], "what fits is given");
        }
    }
}

#[test]
fn a_read_reports_the_bytes_available_beyond_its_limit() {
    let (_disk, log) = filled(60);
    let size = records(2).bytes().len() as u64;
    let found = |from, max, upper| {
        let plan = log.plan_read(Offset(from), Offset(upper)).unwrap().unwrap();
        let found = plan.resolve(max, false, ReadMode::MayWait).unwrap();
        (found.slice.map_or(0, |slice| slice.len), found.available, found.goes_on)
    };
    assert_eq!(found(2, 1, 10), (0, 4 * size, false), "nothing fits, four batches are there");
    assert_eq!(found(2, 2 * size + 1, 10), (2 * size, 4 * size, false));
    let second = log.segment_bases().nth(1).unwrap().0;
    let rest = |from: i64| (second - from) as u64 / 2 * size;
    assert_eq!(
        found(4, u64::MAX, second),
        (rest(4), rest(4), false),
        "the bound is where the next segment begins"
    );
    assert_eq!(found(4, 1, second + 2), (0, rest(4), true));
    assert_eq!(found(4, u64::MAX, 120), (rest(4), rest(4), true));
}

#[test]
fn reading_at_the_end_looks_nothing_up() {
    let (disk, log) = filled(60);
    let before = disk.stats();
    log.read(Offset(118), 1000, true, Offset(120)).unwrap().unwrap();
    log.read(Offset(116), 1000, true, Offset(118)).unwrap().unwrap();
    assert_eq!(disk.stats(), before);
}

#[test]
fn a_plan_outlives_the_lock() {
    let (_disk, mut log) = filled(20);
    let plan = log.plan_read(Offset(30), Offset(40)).unwrap().unwrap();
    for _ in 0..50 {
        append(&mut log, records(2));
    }
    let slice = plan.resolve(10_000, true, ReadMode::MayWait).unwrap().slice.unwrap();
    assert_eq!(slice.base_offset, Offset(30));
    assert_eq!(slice.len, 5 * records(2).bytes().len() as u64, "what came later is not read");
}

#[test]
fn a_plan_knows_that_its_segment_was_cut_off() {
    let (_disk, mut log) = filled(60);
    let last = log.segment_bases().last().unwrap();
    let plan = log.plan_read(last, Offset(120)).unwrap().unwrap();
    log.truncate_to(Offset(last.0 - 1), NOW).unwrap();
    while log.log_end_offset() < Offset(120) {
        append(&mut log, records(1));
    }
    let read = plan.resolve(10_000, true, ReadMode::MayWait).map(|found| found.available);
    assert!(
        matches!(read, Err(LogError::Replaced(_))),
        "{read:?}: the file of that name is another one"
    );
}

#[test]
fn offsets_by_timestamp() {
    let disk = MemDisk::new();
    let mut log = create(&disk, small());

    // Append batches of two records, one millisecond apart. The batch at index 10 has an
    // out-of-order timestamp, older than all others.
    let times: Vec<i64> =
        (0..60).map(|index| if index == 10 { 500 } else { 1000 + 10 * index }).collect();
    for at in &times {
        append(&mut log, records(2).at(*at));
    }

    let all: Vec<(i64, i64)> = (0..)
        .zip(&times)
        .flat_map(|(index, at)| [(*at, 2 * index), (at + 1, 2 * index + 1)])
        .collect();
    let expected = |wanted: i64| all.iter().find(|(at, _)| *at >= wanted).copied();

    for _ in 0..2 {
        for wanted in (490..1700).step_by(3) {
            let found = log.plan_time_search().offset_for_timestamp(wanted).unwrap();
            let found = found.map(|(found, epoch)| {
                assert_eq!(epoch, LeaderEpoch(0));
                (found.timestamp, found.offset.0)
            });
            assert_eq!(found, expected(wanted), "{wanted}");
        }
        let max = log.plan_time_search().max_timestamp().unwrap().unwrap().0;
        assert_eq!((max.timestamp, max.offset.0), (1591, 119));

        log.close().unwrap();
        log = open(&disk, small(), OpenContext::clean(NOW)).0;
    }

    log.increase_log_start_offset(Offset(31)).unwrap();
    assert_eq!(
        log.plan_time_search().offset_for_timestamp(0).unwrap().unwrap().0.offset,
        Offset(31)
    );
    assert!(create(&MemDisk::new(), small()).plan_time_search().max_timestamp().unwrap().is_none());
}

#[test]
fn aborted_transactions_come_in_offset_order() {
    let disk = MemDisk::new();
    let mut log = create(&disk, LogConfig { segment_bytes: 500, ..small() });
    for round in 0..10 {
        for id in [1, 2] {
            append(&mut log, records(1).of(id, 0, round).transactional());
        }
        append(&mut log, records(2));
        // End the transactions out of order: the one that began later ends first.
        append_marker(&mut log, 2, 0, false);
        append_marker(&mut log, 1, 0, round % 2 == 0);
    }

    let end = log.log_end_offset();
    let all = log.aborted_transactions(Offset(0), end).unwrap();
    assert_eq!(all.len(), 15);
    assert!(all.windows(2).all(|pair| pair[0].first_offset < pair[1].first_offset));

    let some = log.aborted_transactions(Offset(6), Offset(9)).unwrap();
    let firsts: Vec<i64> = some.iter().map(|entry| entry.first_offset.0).collect();
    assert_eq!(firsts, [6, 7]);

    for from in 0..end.0 {
        let plan = log.plan_read(Offset(from), end).unwrap().unwrap();
        let slice = plan.resolve(300, true, ReadMode::MayWait).unwrap().slice.unwrap();
        let of_slice = log.aborted_transactions(slice.base_offset, slice.end_offset_bound).unwrap();
        assert_eq!(
            plan.aborted_transactions(&slice, ReadMode::MayWait).unwrap(),
            Some(of_slice),
            "without the log, from {from}"
        );
    }

    log.close().unwrap();
    let (log, _) = open(&disk, small(), OpenContext::clean(NOW));
    assert_eq!(log.aborted_transactions(Offset(0), end).unwrap(), all);
}

#[test]
fn missing_transaction_indexes_are_rebuilt_from_a_read_only_view() {
    let disk = MemDisk::new();
    let mut log = create(&disk, LogConfig { segment_bytes: 500, ..small() });
    for round in 0..10 {
        append(&mut log, records(1).of(1, 0, round).transactional());
        append_marker(&mut log, 1, 0, false);
    }
    let end = log.log_end_offset();
    let all = log.aborted_transactions(Offset(0), end).unwrap();
    log.close().unwrap();

    let bases: Vec<Offset> = log.segment_bases().collect();
    let (active, others) = bases.split_last().unwrap();
    assert!(others.len() > 2);
    for base in others {
        disk.remove_file(&format!("{DIR}/{}", file_name(*base, FileKind::TransactionIndex)))
            .unwrap();
    }

    let (mut log, _) = open(&disk, small(), OpenContext::clean(NOW));
    let plan = log.plan_read(Offset(0), end).unwrap().unwrap();
    let slice = plan.resolve(1, true, ReadMode::MayWait).unwrap().slice.unwrap();
    assert_eq!(plan.aborted_transactions(&slice, ReadMode::MayWait).unwrap(), None);

    let sealed = log.sealed();
    append(&mut log, records(1).of(1, 0, 10).transactional());
    append_marker(&mut log, 1, 0, false);
    let found = sealed.aborted_transactions(Offset(0), end).unwrap();
    assert_eq!(found, all[..found.len()]);
    assert!(all[found.len()..].iter().all(|entry| entry.last_offset >= *active));

    let first: Vec<_> =
        all.iter().filter(|entry| entry.first_offset < slice.end_offset_bound).copied().collect();
    assert_eq!(plan.aborted_transactions(&slice, ReadMode::MayWait).unwrap(), Some(first));
    assert_eq!(
        log.aborted_transactions(Offset(0), log.log_end_offset()).unwrap().len(),
        all.len() + 1
    );
}

/// A follower that appends many batches at once must not write too high a last stable offset to its
/// transaction index. Readers would then stop searching for aborted transactions too early.
#[test]
fn a_follower_that_copies_all_at_once_knows_each_aborted_transaction() {
    let mut leader = create(&MemDisk::new(), LogConfig::default());
    for (producer, sequence) in [(1, 0), (1, 1), (2, 0)] {
        append(&mut leader, records(1).of(producer, 0, sequence).transactional());
        append_marker(&mut leader, producer, 0, false);
    }
    let mut follower = create(&MemDisk::new(), LogConfig::default());
    follower.append_as_follower(&read_all(&leader), NOW).unwrap();
    for upper in (1..=6).map(Offset) {
        let aborted =
            |log: &headwater_log::Log| log.aborted_transactions(Offset(0), upper).unwrap();
        assert_eq!(aborted(&follower), aborted(&leader), "below {upper}");
    }
}

/// The base offset of the batch that a single read finds for each offset.
fn read_singly(log: &Log) -> Vec<Option<i64>> {
    let (end, mut buffer) = (log.log_end_offset(), Vec::new());
    let plan = log.plan_read(Offset(0), end).unwrap().unwrap();
    let read = |offset| plan.read_single(Offset(offset), &mut buffer).map(|it| it.base_offset.0);
    (0..=end.0).map(read).collect()
}

#[test]
fn a_single_read_finds_small_and_large_batches() {
    let (disk, mut log) = filled(60);
    let expected = Vec::from_iter((0..=120).map(|it| (it < 120).then_some(it / 2 * 2)));
    assert_eq!(read_singly(&log), expected);
    log.close().unwrap();
    assert_eq!(read_singly(&open(&disk, small(), OpenContext::clean(NOW)).0), expected);

    // Only the segment's first batch has no index entry.
    let mut log = create(&MemDisk::new(), LogConfig::default());
    for _ in 0..60 {
        append(&mut log, Spec { value_len: 5_000, ..records(2) });
    }
    assert_eq!(read_singly(&log)[2..], expected[2..]);
}

#[test]
fn a_single_read_returns_no_batch_whose_offset_or_records_are_damaged() {
    let size = records(2).bytes().len() as u64;
    let path = format!("{DIR}/{}", file_name(Offset(0), FileKind::Log));
    // The last byte of the base offset, and one of a value.
    for (batch, byte, bit) in (0..6).flat_map(|it| [(it, 7, 0), (it, 7, 1), (it, size - 5, 4)]) {
        let (disk, log) = filled(60);
        flip_bit(&disk, &path, batch * size + byte, bit);
        let found = read_singly(&log);
        assert_eq!(found[2 * batch as usize..][..2], [None, None], "batch {batch}, byte {byte}");
        assert!((0..).zip(found).all(|(offset, it)| it.is_none_or(|base| base == offset / 2 * 2)));
    }
}
