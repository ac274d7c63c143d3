//! Tests of corruption in closed segments: verified reads must never return or skip corrupt data,
//! an inspection must find its extent, and a repair must remove it.

use std::ops::Range;

use headwater_base::{LeaderEpoch, Offset};
use headwater_log::disk::read_whole;
use headwater_log::{
    Damage, Disk, Log, LogConfig, LogError, MemDisk, OpenContext, OpenMode, ReadMode, RepairError,
    Repaired, SyncKind, Verification,
};
use headwater_records::{HEADER_SIZE, batches, patch};

use crate::support::*;

const FIRST_SEGMENT: &str = "t-0/00000000000000000000.log";

/// Builds a batch of three records at offset `base`, with its leader epoch set as in a leader's
/// log.
fn batch(base: i64, value_len: usize) -> Vec<u8> {
    let mut bytes = records(3).at(NOW + base).long(value_len).bytes();
    patch::set_base_offset(&mut bytes, Offset(base));
    patch::set_leader_epoch(&mut bytes, LeaderEpoch(if base < 12 { 4 } else { 5 }));
    bytes
}

/// Creates a test log, appends the batches in `all`, and syncs its records and indexes.
fn log_of(disk: &MemDisk, config: LogConfig, all: &[Vec<u8>]) -> Log {
    let mut log = create(disk, config);
    for bytes in all {
        log.append_as_follower(bytes, NOW).unwrap();
    }
    sync(&mut log, disk, SyncKind::Checkpoint);
    log
}

/// The default data of the scrub tests: 24 batches, of which 10 fit in a segment.
fn default_batches() -> Vec<Vec<u8>> {
    (0..24).map(|index| batch(index * 3, 20)).collect()
}

/// Reads from the log the way a partition does: if the read finds new corruption, inspects the
/// segment and retries once.
fn fetch(log: &mut Log, from: i64, max_bytes: u64, mode: ReadMode) -> Result<Vec<u8>, Damage> {
    for _ in 0..2 {
        let plan = log.plan_read(Offset(from), log.log_end_offset()).unwrap().unwrap();
        match plan.verifying(Verification::ByAge).resolve(max_bytes, true, mode) {
            Ok(found) => {
                let slice = found.slice.expect("a batch or an error");
                let mut bytes = vec![0; slice.len as usize];
                slice.file.read_at(&mut bytes, slice.position).unwrap();
                return Ok(bytes);
            }
            Err(LogError::Damaged(damage)) => return Err(*damage),
            Err(LogError::Corrupt { file, .. }) => {
                let mut inspection = log.plan_inspection(&file).unwrap().unwrap();
                while inspection.step(300).unwrap() > 0 {}
                log.record_damage(&mut inspection);
            }
            Err(error) => panic!("{error}"),
        }
    }
    panic!("the inspection did not find what the read from {from} found");
}

/// Reads the log like a consumer that seeks past damage. Returns the batches read and the offset
/// ranges skipped.
fn consume(log: &mut Log, max_bytes: u64, mode: ReadMode) -> (Vec<Vec<u8>>, Vec<Range<i64>>) {
    let mut served = Vec::new();
    let mut passed = Vec::new();
    let mut from = 0;
    while from < log.log_end_offset().0 {
        match fetch(log, from, max_bytes, mode) {
            Ok(bytes) => {
                for batch in batches(&bytes).map(Result::unwrap) {
                    served.push(batch.bytes().to_vec());
                    from = batch.next_offset().0;
                }
            }
            Err(damage) => {
                passed.push(damage.offsets.start.0..damage.offsets.end.0);
                from = damage.offsets.end.0;
            }
        }
    }
    (served, passed)
}

fn scrub(log: &mut Log) -> Vec<(i64, i64)> {
    let mut from = Offset::ZERO;
    while let Some(mut inspection) = log.plan_scrub(from).unwrap() {
        while inspection.step(300).unwrap() > 0 {}
        log.record_damage(&mut inspection);
        from = inspection.end_offset();
    }
    log.damage().iter().map(|damage| (damage.offsets.start.0, damage.offsets.end.0)).collect()
}

fn repair(log: &mut Log, from: i64, fetched: &[Vec<u8>]) -> Repaired {
    let repair = log.plan_repair(Offset(from)).unwrap();
    repair.run(&fetched.concat(), &mut |change| change(log)).unwrap()
}

fn overwrite(disk: &MemDisk, bytes: Range<usize>) {
    let file = disk.open(FIRST_SEGMENT, OpenMode::Existing).unwrap();
    file.write_at(&vec![7; bytes.len()], bytes.start as u64).unwrap();
    file.sync_data().unwrap();
}

/// Flips each header bit and some record bits, in a segment's first batch, an epoch's first batch,
/// and a segment's last batch.
fn for_each_flip(check: impl Fn(&MemDisk, &mut Log, usize, &str)) {
    let all = default_batches();
    let clean = MemDisk::new();
    log_of(&clean, small(), &all).close().unwrap();
    let size = all[0].len();
    for index in [0, 4, 9] {
        for bit in (0..HEADER_SIZE * 8).chain((HEADER_SIZE * 8..size * 8).step_by(97)) {
            let disk = clean.fork();
            disk.flip_bit(FIRST_SEGMENT, (index * size * 8 + bit) as u64).unwrap();
            let (mut log, _) = open(&disk, small(), OpenContext::clean(NOW));
            check(&disk, &mut log, index, &format!("batch {index}, bit {bit}"));
        }
    }
}

#[test]
fn d10_a_flipped_bit_costs_its_batch_and_no_reader_gets_a_wrong_offset() {
    let all = default_batches();
    for_each_flip(|disk, log, index, case| {
        let mut others = all.clone();
        let base = index as i64 * 3;
        others.remove(index);
        let expected = (others, Vec::from([Range { start: base, end: base + 3 }]));
        assert_eq!(consume(log, 1 << 20, ReadMode::MayWait), expected, "{case}");
        let (mut log, _) = open(disk, small(), OpenContext::clean(NOW));
        assert!(fetch(&mut log, base + 1, 1, ReadMode::CachedOnly).is_err(), "{case}");
        assert_eq!(consume(&mut log, 1, ReadMode::CachedOnly), expected, "{case}");
    });
}

#[test]
fn d7_the_scrub_finds_a_flipped_bit_and_a_repair_restores_the_file() {
    let all = default_batches();
    for_each_flip(|disk, log, index, case| {
        let base = index as i64 * 3;
        assert_eq!(scrub(log), [(base, base + 3)], "{case}");
        assert_eq!(repair(log, base, &all[index..]), Repaired::Completely, "{case}");
        assert_eq!(
            read_whole(disk, FIRST_SEGMENT, u64::MAX).unwrap().unwrap(),
            all[..10].concat(),
            "{case}"
        );
        assert_eq!(
            (scrub(log), consume(log, 500, ReadMode::MayWait).0),
            (Vec::new(), all.clone()),
            "{case}"
        );
    });
}

#[test]
fn a_large_cached_range_has_its_headers_verified() {
    let all: Vec<_> =
        (0..30).map(|index| batch(index * 3, if index % 3 == 0 { 20 } else { 3_000 })).collect();
    let config = LogConfig { segment_bytes: 150_000, ..LogConfig::default() };
    // Corrupt the batch header's base offset, length, leader epoch and magic byte in turn.
    for byte in [7, 11, 15, 16] {
        let disk = MemDisk::new();
        let mut log = log_of(&disk, config.clone(), &all);
        disk.flip_bit(FIRST_SEGMENT, (all[..7].concat().len() as u64 + byte) * 8 + 1).unwrap();
        let (served, passed) = consume(&mut log, 1 << 20, ReadMode::CachedOnly);
        assert_eq!((served.len(), passed.len(), passed[0].clone()), (29, 1, 21..24), "byte {byte}");
    }
}

#[test]
fn gaps_and_an_outdated_epoch_cache_are_no_damage() {
    let all: Vec<_> = (0..24).map(|index| batch(index * 7 + 2, 20)).collect();
    let disk = MemDisk::new();
    log_of(&disk, small(), &all).close().unwrap();
    headwater_log::disk::replace_whole(&disk, "t-0/leader-epoch-checkpoint", b"0\n2\n4 0\n6 20\n")
        .unwrap();
    let (mut log, _) = open(&disk, small(), OpenContext::clean(NOW));
    assert_eq!(
        (scrub(&mut log), consume(&mut log, 1, ReadMode::MayWait)),
        (Vec::new(), (all, Vec::new()))
    );
}

#[test]
fn d12_a_range_of_several_batches_is_repaired_in_parts() {
    let all = default_batches();
    let disk = MemDisk::new();
    let mut log = log_of(&disk, small(), &all);
    let size = all[0].len();
    overwrite(&disk, 2 * size + 5..5 * size + 20);
    overwrite(&disk, 8 * size + 70..8 * size + 80);
    assert_eq!(scrub(&mut log), [(6, 18), (24, 27)]);
    let mut bad = all[2].clone();
    bad[80] ^= 1;
    assert!(matches!(repair(&mut log, 6, &[bad]), Repaired::Not(RepairError::Batch(_))));
    assert_eq!(repair(&mut log, 6, &[]), Repaired::Not(RepairError::NoBatch));
    assert_eq!(repair(&mut log, 6, &all[2..4]), Repaired::Partly);
    assert_eq!(consume(&mut log, 500, ReadMode::MayWait).1, [12..18, 24..27]);
    assert_eq!(repair(&mut log, 12, &all[4..]), Repaired::Completely);
    assert_eq!(repair(&mut log, 24, &all[8..9]), Repaired::Completely);
    disk.power_loss(1);
    assert_eq!(read_whole(&disk, FIRST_SEGMENT, u64::MAX).unwrap().unwrap(), all[..10].concat());
}

/// The repair fetches batches of a different size, because the other replica has compacted its log
/// more or less than this replica.
#[test]
fn batches_of_another_size_replace_the_segment_whenever_the_node_crashes() {
    let all = default_batches();
    let size = all[0].len();

    for parts in [vec![vec![all[4].clone()]], vec![vec![batch(6, 200)], vec![all[3].clone()]]] {
        let mut expected = all.clone();
        expected.splice(2..4, parts.concat().into_iter().filter(|batch| *batch != all[4]));
        for changes in 0.. {
            let disk = MemDisk::new();
            let mut log = log_of(&disk, small(), &all);
            overwrite(&disk, 2 * size + 5..3 * size + 20);
            overwrite(&disk, 8 * size + 70..8 * size + 80);
            assert_eq!(scrub(&mut log), [(6, 12), (24, 27)]);

            disk.fail_after_changes(changes);
            let is_done = parts.iter().all(|part| {
                let repair = log.plan_repair(log.damage()[0].offsets.start).unwrap();
                repair.run(&part.concat(), &mut |change| change(&mut log)).is_ok()
            });
            if is_done {
                disk.heal();
                assert_eq!(repair(&mut log, 24, &all[8..]), Repaired::Completely);
                assert_eq!(consume(&mut log, 500, ReadMode::MayWait), (expected, Vec::new()));
                break;
            }

            disk.power_loss(changes);
            let (mut log, _) = open(&disk, small(), OpenContext::unclean(Offset(72), true, NOW));
            let (served, _) = consume(&mut log, 500, ReadMode::MayWait);
            assert!(served.iter().all(|batch| expected.contains(batch)), "after {changes} changes");
            assert!(served.len() >= all.len() - 3, "after {changes} changes");
            assert!(!files(&disk).iter().any(|name| name.ends_with(".tmp")));
        }
    }
}

#[test]
fn a_truncation_does_not_leave_damage_at_the_end() {
    for (offset, end) in [(7, 6), (9, 6), (12, 12)] {
        let all = default_batches();
        let disk = MemDisk::new();
        let mut log = log_of(&disk, small(), &all);
        flip(&disk, FIRST_SEGMENT, 2 * all[0].len() as u64 + 100);
        scrub(&mut log);
        log.truncate_to(Offset(offset), NOW).unwrap();
        assert_eq!(
            (log.log_end_offset().0, log.damage().len()),
            (end, usize::from(end > 6)),
            "{offset}"
        );
    }
}
