//! Compares copies with the log from which they are built.

#![allow(clippy::unwrap_used)]

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use headwater_table_copy::{
    Changes, Error, Index, Limits, RowChange, Snapshot, Space, TableCopy, Unreadable,
};
use headwater_testkit::{Random, TempDir, seeds};

const LIMITS: Limits =
    Limits { max_disk_bytes: u64::MAX, reserve_bytes: Some(0), max_memory_bytes: 64 << 20 };
const HOUR_MS: i64 = 3_600_000;

type Rows = BTreeMap<Vec<u8>, Vec<u8>>;
/// The offset, the key and the value of a record.
type Record = (i64, Vec<u8>, Option<Vec<u8>>);

fn open(directory: &Path, space: &Arc<Space>) -> TableCopy {
    TableCopy::open(directory, space, ("table", 0), (0, 0)).unwrap()
}

fn changes(records: &[Record]) -> Changes {
    let mut changes = Changes::default();
    records.iter().for_each(|(offset, key, value)| changes.push(*offset, key, value.as_deref()));
    changes
}

fn record(offset: i64, key: &str, value: &str) -> Record {
    (offset, key.into(), (!value.is_empty()).then(|| value.into()))
}

fn rows_at(log: &[Record], end: i64) -> Rows {
    let latest = log.iter().filter(|it| it.0 < end).map(|(_, key, value)| (key, value));
    let latest = BTreeMap::from_iter(latest).into_iter();
    latest.filter_map(|(key, value)| Some((key.clone(), value.clone()?))).collect()
}

fn scanned(snapshot: &Snapshot) -> Vec<Vec<u8>> {
    let (mut scan, mut records) = (snapshot.scan().unwrap(), Vec::new());
    while let Some(batch) = scan.next_batch().unwrap() {
        let all = Vec::from_iter(batch.segments.iter().map(|segment| segment.records().unwrap()));
        for (segment, rows) in batch.rows {
            records.extend(rows.map(|row| all[segment].get(row).to_vec()));
        }
    }
    records
}

fn run_files(directory: &Path) -> Vec<PathBuf> {
    let paths = std::fs::read_dir(directory).unwrap().map(|it| it.unwrap().path());
    paths.filter(|path| path.extension().is_some_and(|it| it == "run")).collect()
}

fn assert_has(snapshot: &Snapshot, rows: &Rows, random: &mut Random, seed: u64) {
    assert!(scanned(snapshot).iter().eq(rows.values()), "seed {seed}");
    for key in (0..10).map(|_| random.below(300).to_string().into_bytes()) {
        assert_eq!(snapshot.get(&key).unwrap().as_ref(), rows.get(&key), "seed {seed}");
    }

    let index = Index { id: 1, key: Arc::new(|record| Ok(vec![record[0]])) };
    let (from, is_reversed) = (random.below(8) as u8, random.one_in(2));
    let mut expected = Vec::from_iter(rows.values().filter(|it| (from..from + 3).contains(&it[0])));
    expected.sort_by_key(|record| record[0]);
    if is_reversed {
        expected.reverse();
    }
    let mut range = snapshot.index_range(&index, (&[from], &[from + 3]), is_reversed).unwrap();
    let found = std::iter::from_fn(|| range.next_row().unwrap()).map(|row| row.record);
    assert!(found.eq(expected.into_iter().cloned()), "seed {seed}");
}

/// Checks the changes since an earlier state, unless that has expired.
fn assert_differs(snapshot: &Snapshot, end: i64, log: &[Record], start: i64, seed: u64) {
    let earlier = if start == 0 { Some(snapshot.empty()) } else { snapshot.earlier(start) };
    let Some(earlier) = earlier else { return };
    let [old, new] = [start, end].map(|at| rows_at(log, at));
    let change = |key| RowChange { old: old.get(key).cloned(), new: new.get(key).cloned() };
    let keys = BTreeSet::from_iter(old.keys().chain(new.keys()));

    let mut diff = snapshot.diff_from(&earlier).unwrap();
    let found = std::iter::from_fn(|| diff.next_change().unwrap());
    assert!(found.eq(keys.into_iter().map(change).filter(|it| it.old != it.new)), "seed {seed}");
}

#[test]
fn every_kept_state_equals_the_log_through_merges_and_restarts() {
    for seed in seeds(3) {
        let (mut random, directory) = (Random::new(seed), TempDir::new("copy"));
        let space = Space::new(LIMITS);
        let (mut copy, mut log) = (open(&directory, &space), Vec::<Record>::new());
        let (mut keep_from, mut merge, mut held) = (0, None, Vec::new());

        for round in 0..60 {
            for _ in 0..random.below(60) {
                let value = vec![random.below(10) as u8; 1 + random.below(6_000)];
                let key = random.below(300).to_string().into_bytes();
                log.push((log.len() as i64, key, (!random.one_in(5)).then_some(value)));
            }
            let end = log.len() as i64;
            copy.append(changes(&log[copy.position() as usize..]), end, end).unwrap();

            let at = random.below(log.len() + 1) as i64;
            for at in [at, keep_from, end] {
                match copy.version().at(at, |_| false) {
                    Ok(snapshot) => {
                        assert_has(&snapshot, &rows_at(&log, at), &mut random, seed);
                        for start in [0, at / 2, keep_from, (at - 1).max(0)] {
                            assert_differs(&snapshot, at, &log, start, seed);
                        }
                    }
                    Err(why) => assert!(why == Unreadable::Expired && at < keep_from, "{seed}"),
                }
            }

            match random.below(12) {
                0..3 => copy.flush().unwrap(),
                3..5 => keep_from = keep_from.max(at),
                5 => held.push((copy.version().at(end, |_| false).unwrap(), end)),
                6 => (merge, copy) = (None, open(&directory, &space)),
                _ => match merge.take() {
                    Some(merged) => copy.complete(merged, 0).unwrap(),
                    None => merge = copy.next_merge(round * 80_000).map(|it| it.run().unwrap()),
                },
            }
            copy.keep_from(keep_from);
        }

        for (snapshot, end) in held {
            assert_has(&snapshot, &rows_at(&log, end), &mut random, seed);
        }
        drop((copy, merge));
        assert_eq!(space.disk_bytes(), 0);
    }
}

#[test]
fn a_small_change_of_a_large_copy_is_found_by_lookups() {
    let directory = TempDir::new("copy");
    let mut copy = open(&directory, &Space::new(LIMITS));
    let mut log = Vec::from_iter((0..5_000).map(|it| record(it, &it.to_string(), "old")));
    copy.append(changes(&log), 5_000, 5_000).unwrap();
    copy.flush().unwrap();

    let later = [("7", "a"), ("8", ""), ("7", "b"), ("new", "c"), ("new", ""), ("9", "d")];
    log.extend(later.iter().zip(5_000..).map(|((key, value), at)| record(at, key, value)));
    copy.append(changes(&log[5_000..]), 5_006, 5_009).unwrap();
    assert_eq!(copy.version().stable_position(), 5_000);
    for (start, end) in [(5_000, 5_006), (5_000, 5_004), (5_001, 5_005)] {
        assert_differs(&copy.version().at(end, |_| false).unwrap(), end, &log, start, 0);
    }
}

#[test]
fn a_state_is_refused_if_compaction_may_have_removed_one_of_its_rows() {
    let directory = TempDir::new("copy");
    let mut copy = open(&directory, &Space::new(LIMITS));
    let at = |copy: &TableCopy, end, markers: &[i64]| {
        copy.version().at(end, |it| markers.contains(&it)).map(|it| scanned(&it).concat())
    };

    // The offset 1 is missing, and the records up to 5 were stable then.
    copy.append(changes(&[record(0, "a", "1"), record(2, "b", "2")]), 3, 6).unwrap();
    assert_eq!(at(&copy, 1, &[]), Ok(b"1".into()));
    assert_eq!(at(&copy, 3, &[]), Err(Unreadable::NotYet));
    assert_eq!(at(&copy, 3, &[1]), Ok(b"12".into()));

    copy.append(changes(&[record(4, "c", "3")]), 6, 6).unwrap();
    assert_eq!(at(&copy, 3, &[]), Err(Unreadable::Expired));
    assert_eq!(at(&copy, 5, &[]), Ok(b"123".into()));

    // Neither a gap that follows no record nor a longer one is a marker.
    copy.append(changes(&[record(7, "a", "4"), record(8, "b", "5")]), 9, 9).unwrap();
    copy.append(changes(&[record(11, "a", "6"), record(12, "b", "")]), 13, 13).unwrap();
    assert_eq!(at(&copy, 5, &[]), Ok(b"123".into()));
    assert_eq!(at(&copy, 8, &[6]), Err(Unreadable::Expired));
    assert_eq!(at(&copy, 12, &[9]), Err(Unreadable::Expired));
    assert_eq!(at(&copy, 13, &[]), Ok(b"63".into()));
    assert_eq!(at(&copy, 14, &[]), Err(Unreadable::NotYet));
}

#[test]
fn a_copy_begins_again_if_it_is_damaged_outdated_or_of_another_table() {
    let (directory, space) = (TempDir::new("copy"), Space::new(LIMITS));
    let stored = || {
        TableCopy::delete(&directory).unwrap();
        let mut copy = open(&directory, &space);
        copy.append(changes(&[record(0, "a", "1")]), 1, 1).unwrap();
        copy.note_current(100);
        copy.flush().unwrap();
        copy
    };
    let reopened = |identity, min_current_ms| {
        let copy = TableCopy::open(&directory, &space, (identity, 0), (min_current_ms, 200));
        (copy.unwrap().position(), run_files(&directory).len())
    };

    for (identity, min_current_ms, kept) in [("table", 100, 1), ("other", 0, 0), ("table", 101, 0)]
    {
        drop(stored());
        assert_eq!(reopened(identity, min_current_ms), (kept, kept as usize));
    }

    for (is_run, position) in (0..60).flat_map(|it| [(true, it), (false, it * 3)]) {
        drop(stored());
        let path =
            if is_run { run_files(&directory).remove(0) } else { directory.join("manifest") };
        let mut bytes = std::fs::read(&path).unwrap();
        bytes[position] ^= 1;
        std::fs::write(path, bytes).unwrap();
        assert_eq!(reopened("table", 0), (0, 0), "{is_run} {position}");
    }

    let copy = stored();
    std::fs::write(&run_files(&directory)[0], [0; 100]).unwrap();
    let found = copy.version().at(1, |_| false).unwrap().get(b"a");
    assert!(matches!(found, Err(Error::Damaged)) && copy.is_damaged());
}

#[test]
fn a_deleted_row_leaves_the_disk_with_the_next_purge() {
    let (directory, space) = (TempDir::new("copy"), Space::new(LIMITS));
    let mut copy = open(&directory, &space);
    let large = "x".repeat(1_000);
    copy.append(changes(&[record(0, "a", "secret"), record(1, "b", &large)]), 2, 2).unwrap();
    copy.flush().unwrap();
    copy.append(changes(&[record(2, "a", "")]), 3, 3).unwrap();
    copy.flush().unwrap();
    copy.keep_from(3);
    let has_secret = || {
        let mut files = run_files(&directory).into_iter().map(|it| std::fs::read(it).unwrap());
        files.any(|bytes| bytes.windows(6).any(|it| it == b"secret"))
    };

    assert!(has_secret() && copy.next_merge(HOUR_MS - 1).is_none());
    copy.complete(copy.next_merge(HOUR_MS).unwrap().run().unwrap(), HOUR_MS).unwrap();
    assert!(!has_secret() && copy.next_merge(9 * HOUR_MS).is_none());
}

#[test]
fn a_copy_stays_within_the_limits_of_memory_and_disk() {
    let append = |limits| {
        let (directory, space) = (TempDir::new("copy"), Space::new(limits));
        let records = [record(0, "a", &"x".repeat(5_000))];
        open(&directory, &space).append(changes(&records), 1, 1)?;
        Ok(run_files(&directory).len())
    };
    let short = Limits { max_memory_bytes: 4_000, ..LIMITS };

    assert!(matches!(append(LIMITS), Ok(0)));
    assert!(matches!(append(short), Ok(1)));
    assert!(matches!(append(Limits { max_disk_bytes: 4_000, ..short }), Err(Error::OverLimit(_))));
    let reserve_bytes = Some(u64::MAX);
    assert!(matches!(append(Limits { reserve_bytes, ..short }), Err(Error::DiskFull(_))));
}

#[test]
fn a_large_index_is_sorted_in_parts_and_a_segment_keeps_its_columns() {
    let directory = TempDir::new("copy");
    let mut copy = open(&directory, &Space::new(LIMITS));
    let log = Vec::from_iter((0..40).map(|it| (it, vec![it as u8], Some(vec![99 - it as u8]))));
    copy.append(changes(&log), 40, 40).unwrap();
    copy.flush().unwrap();
    let snapshot = copy.version().at(40, |_| false).unwrap();

    let index = Index { id: 1, key: Arc::new(|record| Ok(vec![record[0]; 500_000])) };
    let mut range = snapshot.index_range(&index, (&[0], &[255]), false).unwrap();
    assert!(std::iter::from_fn(|| range.next_row().unwrap()).map(|it| it.record[0]).eq(60..100));

    let segment = || snapshot.scan().unwrap().next_batch().unwrap().unwrap().segments.remove(0);
    segment().keep_column((7, 0), b"chunk");
    assert_eq!(segment().column((7, 0)).unwrap().unwrap(), &b"chunk"[..]);
    assert_eq!(segment().column((7, 1)).unwrap(), None);
}

#[test]
fn a_scan_of_several_segments_passes_whole_blocks_and_stops_at_each_change() {
    let (directory, mut random) = (TempDir::new("copy"), Random::new(1));
    let mut copy = open(&directory, &Space::new(LIMITS));
    let row = |offset: i64, key: usize| {
        (offset, format!("{key:05}").into_bytes(), Some(format!("{offset:1000}").into_bytes()))
    };
    let mut log = Vec::from_iter((0..5_000).map(|key| row(key as i64, key)));
    copy.append(changes(&log), 5_000, 5_000).unwrap();
    copy.flush().unwrap();

    let mut scan = copy.version().at(5_000, |_| false).unwrap().scan().unwrap();
    let batches = std::iter::from_fn(|| scan.next_batch().unwrap());
    assert_eq!(Vec::from_iter(batches.map(|batch| batch.rows.len())), [1, 1, 1]);

    for offset in 5_000..5_200 {
        let (offset, key, value) = row(offset, random.below(5_100));
        log.push((offset, key, value.filter(|_| !random.one_in(4))));
    }
    copy.append(changes(&log[5_000..]), 5_200, 5_200).unwrap();
    for end in [2_500, 5_100, 5_200] {
        let snapshot = copy.version().at(end, |_| false).unwrap();
        assert!(scanned(&snapshot).iter().eq(rows_at(&log, end).values()), "at {end}");
    }
}

#[test]
fn a_scan_finds_the_older_version_with_which_a_block_begins() {
    // Each record fills a block.
    let log = ["a", "b", "c", "d", "e", "f", "c"].into_iter().zip(0..);
    let log = Vec::from_iter(log.map(|(key, at)| record(at, key, &at.to_string().repeat(40_000))));
    let directory = TempDir::new("copy");
    let mut copy = open(&directory, &Space::new(LIMITS));
    copy.append(changes(&log), 7, 7).unwrap();

    for end in [6, 7] {
        let snapshot = copy.version().at(end, |_| false).unwrap();
        assert!(scanned(&snapshot).iter().eq(rows_at(&log, end).values()), "{end}");
    }
}

#[test]
fn a_gap_spoils_no_state_after_the_records_that_compaction_can_have_reached() {
    let directory = TempDir::new("copy");
    let mut copy = open(&directory, &Space::new(LIMITS));
    let log = [(0, "a", "1"), (3, "b", "2"), (5, "c", "3"), (7, "a", "4"), (9, "b", "5")];
    let mut changes = changes(&log.map(|(offset, key, value)| record(offset, key, value)));
    changes.note_uncompacted(7);
    copy.append(changes, 11, 11).unwrap();

    let at = |end| copy.version().at(end, |_| false).map(|it| scanned(&it).concat());
    assert_eq!(at(4), Err(Unreadable::Expired));
    assert_eq!([6, 8, 10].map(at), [b"123", b"423", b"453"].map(|it| Ok(it.into())));
}

#[test]
fn a_build_appends_sorted_keys_to_one_run_and_continues_after_a_restart() {
    // Each append then goes to the disk.
    let space = Space::new(Limits { max_memory_bytes: 0, ..LIMITS });
    for (seed, is_sorted) in seeds(2).flat_map(|seed| [(seed, true), (seed, false)]) {
        let (directory, mut random) = (TempDir::new("copy"), Random::new(seed));
        let log = Vec::from_iter((0..3_000).map(|offset| {
            let key = if is_sorted { offset as usize } else { random.below(900) };
            let value = if random.one_in(9) { String::new() } else { format!("{offset:200}") };
            record(offset, &format!("{key:04}"), &value)
        }));

        let build = |end: usize| {
            let mut copy = open(&directory, &space);
            copy.begin_build();
            copy.keep_from(2_000);
            for records in log[copy.position() as usize..end].chunks(100) {
                copy.append(changes(records), records[99].0 + 1, 3_000).unwrap();
                if let Some(merge) = copy.next_merge(0) {
                    copy.complete(merge.run().unwrap(), 0).unwrap();
                }
            }
            copy
        };
        assert_eq!(build(1_500).position(), 1_500);
        assert_eq!(open(&directory, &space).position(), if is_sorted { 0 } else { 1_400 });
        let mut copy = build(3_000);
        copy.end_build().unwrap();

        assert!(run_files(&directory).len() <= if is_sorted { 1 } else { 20 });
        for end in [2_000, 2_950, 3_000] {
            let snapshot = copy.version().at(end, |_| false).unwrap();
            assert!(scanned(&snapshot).iter().eq(rows_at(&log, end).values()), "seed {seed}");
        }
    }
}
