//! Searches for the offsets of a time range, with timestamps in any order.

use std::ops::{Range, RangeInclusive};

use headwater_base::Offset;
use headwater_log::{Log, LogConfig, MemDisk, OpenContext, Origin};
use headwater_records::{BatchBuilder, BatchOptions};
use headwater_testkit::{Random, seeds};

use crate::support::{DIR, NOW, create, flip, open, try_append};

fn config(segment_bytes: u32) -> LogConfig {
    LogConfig { segment_bytes, ..LogConfig::default() }
}

/// Appends one batch, whose records have about 10 KB each.
fn append_times(log: &mut Log, times: &[i64]) {
    let mut builder = BatchBuilder::new(BatchOptions::default());
    for timestamp in times {
        builder.append(*timestamp, None, Some(&[7; 10_000]), &[]);
    }
    try_append(log, builder.build(), Origin::Client).unwrap();
}

/// A log in which each record's timestamp is its offset.
fn ordered(disk: &MemDisk, records: i64) -> Log {
    let mut log = create(disk, config(2 << 20));
    (0..records / 2).for_each(|pair| append_times(&mut log, &[2 * pair, 2 * pair + 1]));
    log
}

/// The ranges that a reader of the whole log gets, in its order.
fn ranges(log: &Log, times: RangeInclusive<i64>, is_backward: bool) -> Vec<Range<i64>> {
    let (search, mut found) = (log.plan_time_search(), Vec::new());
    let mut rest = Offset(0)..log.log_end_offset();
    while let Some(next) = search.next_in_times(&times, rest.clone(), is_backward).unwrap() {
        assert!(rest.start <= next.start && next.start < next.end && next.end <= rest.end);
        rest = if is_backward { rest.start..next.start } else { next.end..rest.end };
        found.push(next.start.0..next.end.0);
    }
    found
}

fn count(ranges: &[Range<i64>]) -> i64 {
    ranges.iter().map(|it| it.end - it.start).sum()
}

#[test]
fn no_record_of_the_range_is_skipped() {
    let (mut skipped, mut matched) = (0, 0);
    for seed in seeds(8) {
        let (mut random, disk) = (Random::new(seed), MemDisk::new());
        let config = || config(if seed % 2 == 0 { 300_000 } else { 4 << 20 });
        let mut log = create(&disk, config());
        let mut times = Vec::<i64>::new();

        for _ in 0..120 {
            let count = if random.one_in(10) { 25 } else { 1 + random.below(3) };
            let end = times.len();
            let time = |offset| if random.one_in(20) { random.below(600) } else { offset } as i64;
            times.extend((end..end + count).map(time));
            append_times(&mut log, &times[end..]);

            if random.one_in(15) {
                log.truncate_to(Offset((end - random.below(end.min(9) + 1)) as i64), NOW).unwrap();
                times.truncate(log.log_end_offset().0 as usize);
            }
            if random.one_in(60) {
                log.close().unwrap();
                log = open(&disk, config(), OpenContext::clean(NOW)).0;
            }

            let first = *random.pick(&[times.as_slice(), &[0]].concat());
            let wanted = first..=first + random.below(8) as i64;
            let found = ranges(&log, wanted.clone(), random.one_in(2));
            for (offset, _) in (0..).zip(&times).filter(|(_, time)| wanted.contains(time)) {
                assert!(found.iter().any(|it| it.contains(&offset)), "seed {seed}: {offset}");
                matched += 1;
            }
            skipped += times.len() as i64 - self::count(&found);
        }
    }
    assert!(matched > 0 && skipped > matched, "{matched} {skipped}");
}

#[test]
fn only_the_blocks_of_the_range_and_of_a_late_record_are_named() {
    let disk = MemDisk::new();
    let mut log = ordered(&disk, 1_000);
    append_times(&mut log, &[1_000, 105, 1_002]);

    for is_backward in [false, true] {
        let mut found = ranges(&log, 100..=109, is_backward);
        found.sort_by_key(|it| it.start);
        let [range, late] = &found[..] else { panic!("{found:?}") };
        assert!(range.start <= 100 && range.end >= 110 && late.contains(&1_001), "{found:?}");
        assert!(count(&found) <= 40, "{found:?}");
    }
}

#[test]
fn a_block_is_read_once_and_an_older_segment_never() {
    let disk = MemDisk::new();
    let log = ordered(&disk, 1_000);
    let bytes_read = |times| {
        let before = disk.stats().bytes_read;
        ranges(&log, times, false);
        disk.stats().bytes_read - before
    };

    assert!(bytes_read(990..=995) < 4 << 20);
    assert!(bytes_read(0..=5) > 7 << 20);
    assert_eq!(bytes_read(300..=400), 0);
}

#[test]
fn a_search_reads_a_limited_amount_and_the_next_one_continues() {
    let disk = MemDisk::new();
    let log = ordered(&disk, 8_000);
    let search = |is_backward| {
        let all = Offset(0)..Offset(8_000);
        log.plan_time_search().next_in_times(&(0..=5), all, is_backward).unwrap().unwrap()
    };

    let before = disk.stats().bytes_read;
    assert!(search(false).end < Offset(20));
    assert!(disk.stats().bytes_read - before < 6 << 20);

    assert!(search(true).start > Offset(1_000));
    assert!(search(true).end < Offset(20));
}

#[test]
fn a_damaged_batch_is_left_to_the_reader() {
    // The second record's value, and the base offset of the first batch.
    for position in [15_000, 6] {
        let disk = MemDisk::new();
        let mut log = create(&disk, config(2 << 20));
        (0..50).for_each(|_| append_times(&mut log, &[50, 51]));
        flip(&disk, &format!("{DIR}/{:020}.log", 0), position);

        let found = log.plan_time_search().next_in_times(&(1..=2), Offset(0)..Offset(100), false);
        assert!(found.is_err() || found.unwrap().is_some_and(|it| it.start == Offset(0)));
    }
}
