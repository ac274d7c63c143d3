//! Tests of the local segments of a log that uses tiered storage.

use headwater_base::config::remote::Limits;
use headwater_base::{LeaderEpoch, Offset, ProducerId};
use headwater_log::checkpoint::EpochEntry;
use headwater_log::names::LEADER_EPOCH_CHECKPOINT;
use headwater_log::producer::snapshot;
use headwater_log::{
    AppendContext, Disk, Log, LogConfig, MemDisk, OpenContext, ReadError, SyncKind,
};
use headwater_records::crc32c;

use crate::support::*;

const END: Offset = Offset(40);

fn retaining(ms: i64, bytes: i64) -> LogConfig {
    LogConfig { has_manifest: true, local_retention: Some(Limits { ms, bytes }), ..small() }
}

fn config() -> LogConfig {
    retaining(-1, -1)
}

/// Four synced segments of equal size, with ten offsets each. The leader epoch changes every six
/// offsets. A record's sequence is its offset, and its timestamp is `NOW` plus its offset.
fn synced(disk: &MemDisk, kind: SyncKind) -> Log {
    let mut log = create(disk, config());
    for offset in (0..40_i32).step_by(2) {
        if offset > 0 && offset % 10 == 0 {
            log.roll(NOW).unwrap();
        }
        let batch = records(2).of(1, 0, offset).at(NOW + i64::from(offset));
        log.append_as_leader(
            &mut batch.bytes(),
            &AppendContext::client(LeaderEpoch(offset / 6), NOW),
        )
        .unwrap();
    }
    sync(&mut log, disk, kind);
    log
}

fn filled(disk: &MemDisk) -> Log {
    synced(disk, SyncKind::Checkpoint)
}

/// Creates a tiered test log whose offsets below 20 are only in remote storage.
fn with_remote_prefix(disk: &MemDisk) -> Log {
    let mut log = filled(disk);
    log.delete_copied_segments(Offset(29), NOW).unwrap().run(disk).unwrap();
    log
}

fn bounds(log: &Log) -> [i64; 3] {
    [log.log_start_offset().0, log.local_start_offset().0, log.log_end_offset().0]
}

/// Checks that the leader epochs and the producer state cover the whole log, and that every local
/// offset is readable.
#[track_caller]
fn assert_complete(log: &Log, case: &str) {
    let [start, local_start, end] = bounds(log);
    assert_eq!(start, 0, "{case}");
    let next_sequence = log.producers().get(ProducerId(1)).map_or(0, |it| it.last_sequence() + 1);
    assert_eq!(i64::from(next_sequence), end, "{case}");
    for offset in 0..end {
        assert_eq!(
            log.epochs().epoch_for_offset(Offset(offset)),
            Some(LeaderEpoch(offset as i32 / 6)),
            "{case}"
        );
    }
    for offset in (local_start..end).step_by(2) {
        let slice = log.read(Offset(offset), 1, true, Offset(end)).unwrap().unwrap();
        assert_eq!(slice.base_offset, Offset(offset), "{case}");
    }
}

#[test]
fn an_export_can_begin_inside_a_segment() {
    let log = filled(&MemDisk::new());
    let exported = log.sealed().export(Offset(13), END).unwrap().unwrap();
    assert_eq!((exported.offsets, exported.max_timestamp), (Offset(12)..Offset(20), NOW + 19));
    let size = records(2).bytes().len();
    assert_eq!(
        exported.checksums,
        [(4 * size as u64, crc32c(&read_all(&log)[6 * size..10 * size]))]
    );
    assert_eq!(exported.epochs, log.epochs().entries()[2..4]);
    let indexes = exported.indexes;
    assert_eq!(indexes.leader_epochs, b"0\n4\n0 0\n1 6\n2 12\n3 18\n");
    assert_eq!(Vec::from_iter(indexes.positions(Offset(12))), [(Offset(17), 2 * size as u64)]);
    assert_eq!(indexes.timestamps(Offset(12)).last(), Some((Offset(19), NOW + 19)));
    assert_eq!(snapshot::decode(&indexes.producer_snapshot).unwrap()[0].1.last_sequence(), 19);
}

#[test]
fn active_unstable_and_damaged_segments_are_not_exported() {
    let disk = MemDisk::new();
    let log = filled(&disk);
    assert!(log.sealed().export(Offset(30), END).unwrap().is_none());
    assert!(log.sealed().export(Offset(10), Offset(19)).unwrap().is_none());
    flip(&disk, &format!("{DIR}/{:020}.log", 10), 200);
    assert!(log.sealed().export(Offset(10), END).is_err());
}

#[test]
fn a_partly_copied_segment_is_uncopied_but_not_local_only() {
    let log = filled(&MemDisk::new());
    let size = log.size_bytes().unwrap() / 4;
    let uncopied = |tiered_end| {
        let it = log.uncopied(Offset(tiered_end), NOW + 100).unwrap();
        (it.segments, it.bytes, it.local_only_bytes, it.first_end_offset, it.first_age_ms)
    };
    assert_eq!(uncopied(10), (2, 2 * size, 3 * size, Some(Offset(20)), 81));
    assert_eq!(uncopied(14), (2, 2 * size, 2 * size, Some(Offset(20)), 81));
    assert_eq!(uncopied(30), (0, 0, size, None, 0));
}

#[test]
fn local_retention_expires_only_copied_segments() {
    let mut log = filled(&MemDisk::new());
    let half = log.size_bytes().unwrap() as i64 / 2;
    for (ms, bytes, tiered_end, start) in [
        (-1, -1, 30, 0),
        (0, 0, 19, 10),
        (0, 0, 40, 30),
        (81, -1, 30, 10),
        (80, -1, 30, 20),
        (-1, half + 1, 30, 10),
        (-1, half, 30, 20),
    ] {
        log.set_config(retaining(ms, bytes));
        assert_eq!(
            log.retained_from(Offset(tiered_end), NOW + 100).unwrap(),
            Offset(start),
            "{ms} ms, {bytes} bytes"
        );
    }
}

#[test]
fn an_idle_log_rolls_once_when_local_retention_has_passed_and_it_was_open_long_enough() {
    let mut log = filled(&MemDisk::new());
    log.set_config(retaining(61, -1));
    let is_expired =
        |log: &Log, elapsed_ms| log.is_active_segment_expired(NOW + elapsed_ms).unwrap();
    assert_eq!([100, 101].map(|elapsed_ms| is_expired(&log, elapsed_ms)), [false, true]);
    for (elapsed_ms, segments) in [(499, 4), (500, 5), (9000, 5)] {
        log.roll_if_open_for(500, NOW + elapsed_ms).unwrap();
        assert_eq!(log.segment_count(), segments);
    }
    assert!(!is_expired(&log, 9000));
}

#[test]
fn an_urgent_export_ends_inside_a_segment() {
    let log = filled(&MemDisk::new());
    let exported = log.sealed().export_part(Offset(10), Offset(16)).unwrap().unwrap();
    assert_eq!(exported.offsets, Offset(10)..Offset(16));
    assert_eq!(exported.slice.len, 3 * records(2).bytes().len() as u64);
    let producers = snapshot::decode(&exported.indexes.producer_snapshot).unwrap();
    assert_eq!(producers[0].1.last_sequence(), 15);
}

#[test]
fn a_stale_prefix_is_repaired_in_segments_of_limited_size() {
    let disk = MemDisk::new();
    let mut log = with_remote_prefix(&disk);
    let plain = LogConfig { local_retention: None, ..config() };
    log.set_config(plain.clone());
    // The log start offset is inside the first batch.
    log.increase_log_start_offset(Offset(1)).unwrap();
    log.mark_stale_prefix_missing().unwrap();

    let all = read_all(&filled(&MemDisk::new()));
    let size = records(2).bytes().len();
    for (index, fetched) in all[..10 * size].chunks(2 * size).enumerate() {
        log.split_for_repair(fetched, 2 * size as u64).unwrap();
        let repair = log.plan_repair(Offset((4 * index as i64).max(1))).unwrap();
        repair.run(fetched, &mut |change| change(&mut log)).unwrap();
    }
    log.close().unwrap();

    let (log, _) = open(&disk, plain, OpenContext::clean(NOW));
    assert_eq!(Vec::from_iter(log.segment_bases().map(|it| it.0)), [0, 8, 16, 20, 30]);
    assert_eq!((log.damage(), read_all(&log)), (Vec::new(), all));
}

#[test]
fn local_deletion_waits_for_a_checkpoint() {
    let mut log = synced(&MemDisk::new(), SyncKind::Data);
    assert_eq!(log.delete_copied_segments(END, NOW).unwrap().segments, 0);
}

#[test]
fn the_remote_prefix_stays_in_the_log_until_a_leader_drops_it() {
    let disk = MemDisk::new();
    with_remote_prefix(&disk).close().unwrap();
    let expiring = LogConfig { retention_bytes: 0, ..config() };
    let (mut log, _) = open(&disk, expiring.clone(), OpenContext::clean(NOW));
    assert_eq!(bounds(&log), [0, 20, 40]);
    assert_complete(&log, "reopened");
    assert!(matches!(log.read(Offset(19), 1, true, END), Err(ReadError::OffsetOutOfRange { .. })));
    assert_eq!(log.deletable_segments(END, NOW).unwrap(), None);
    log.set_config(LogConfig { local_retention: None, ..expiring });
    assert_eq!((bounds(&log), log.has_stale_prefix()), ([0, 20, 40], true));
    log.drop_stale_prefix();
    assert_eq!(bounds(&log), [20, 20, 40]);
    assert!(log.deletable_segments(END, NOW).unwrap().is_some());
}

#[test]
fn truncation_never_raises_the_log_start_offset() {
    for (offset, expected) in [(24, [0, 20, 24]), (20, [0, 20, 20]), (14, [0, 0, 0])] {
        let mut log = with_remote_prefix(&MemDisk::new());
        log.truncate_to(Offset(offset), NOW).unwrap();
        assert_eq!(bounds(&log), expected);
        assert_complete(&log, "truncated");
    }
}

/// Runs `operation` on a log that ends at `end`, with a power loss after each of its disk changes.
/// `check` gets the bounds of the recovered log, and whether the operation had finished.
fn at_each_crash_point(
    end: Offset,
    operation: impl Fn(&mut Log, &MemDisk) -> bool,
    check: impl Fn([i64; 3], bool) -> bool,
) {
    for changes in 0..200 {
        let mut is_finished = false;
        for seed in 0..6 {
            let disk = MemDisk::new();
            let mut log = filled(&disk);
            log.truncate_to(end, NOW).unwrap();
            sync(&mut log, &disk, SyncKind::Checkpoint);
            disk.fail_after_changes(changes);
            is_finished = operation(&mut log, &disk);
            drop(log);
            disk.power_loss(seed);
            let context = OpenContext { gapless: true, ..OpenContext::unclean(end, true, NOW) };
            let (log, _) = open(&disk, config(), context);
            let case = format!("{changes} changes, seed {seed}: {:?}", bounds(&log));
            assert!(check(bounds(&log), is_finished), "{case}");
            assert_complete(&log, &case);
        }
        if is_finished {
            assert!(changes > 3, "{changes} crash points");
            return;
        }
    }
    panic!("the operation never finishes");
}

#[test]
fn local_deletion_survives_a_power_loss_at_each_step() {
    at_each_crash_point(
        END,
        |log, disk| {
            log.delete_copied_segments(Offset(20), NOW).is_ok_and(|it| it.run(disk).is_ok())
        },
        |bounds, is_finished| {
            matches!((bounds, is_finished), ([0, 20, 40], _) | ([0, 0 | 10, 40], false))
        },
    );
}

#[test]
fn a_restart_after_the_remote_prefix_survives_a_power_loss_at_each_step() {
    let leader = with_remote_prefix(&MemDisk::new());
    at_each_crash_point(
        Offset(14),
        |log, _| log.restart_after(leader.remote_prefix().unwrap(), NOW).is_ok(),
        |bounds, is_finished| {
            matches!((bounds, is_finished), ([0, 20, 20], _) | ([0, 0, 0 | 10 | 14], false))
        },
    );
}

#[test]
fn the_epochs_of_remote_records_can_be_restored() {
    let disk = MemDisk::new();
    with_remote_prefix(&disk).close().unwrap();
    disk.remove_file(&format!("{DIR}/{LEADER_EPOCH_CHECKPOINT}")).unwrap();
    let (mut log, _) = open(&disk, config(), OpenContext::clean(NOW));
    assert_eq!(log.epochs().entries()[0].start_offset, Offset(20));
    let entry = |epoch: i32| EpochEntry {
        epoch: LeaderEpoch(epoch),
        start_offset: Offset(i64::from(epoch) * 6),
    };
    log.restore_remote_epochs(&[3, 2, 1, 0].map(entry));
    log.close().unwrap();
    assert_complete(&open(&disk, config(), OpenContext::clean(NOW)).0, "restored");
}

#[test]
fn a_missing_segment_is_damage_except_for_its_copied_offsets() {
    for (tiered_end, damaged_from) in [(20, Some(20)), (24, Some(24)), (30, None)] {
        let disk = MemDisk::new();
        with_remote_prefix(&disk).close().unwrap();
        disk.remove_file(&format!("{DIR}/{:020}.log", 20)).unwrap();
        let (mut log, _) = open(&disk, config(), OpenContext::clean(NOW));
        assert_eq!(bounds(&log), [0, 20, 40]);
        log.split_missing(Offset(tiered_end)).unwrap();
        let start = log.copied_damage_end(Offset(tiered_end)).unwrap_or_default();
        log.delete_copied_segments(start, NOW).unwrap().run(&disk).unwrap();
        log.close().unwrap();
        let (log, _) = open(&disk, config(), OpenContext::clean(NOW));
        assert_eq!(bounds(&log), [0, tiered_end, 40]);
        assert_eq!(
            log.damage().first().map(|it| it.offsets.clone()),
            damaged_from.map(|from| Offset(from)..Offset(30))
        );
    }
}

#[test]
fn a_partial_export_ends_at_a_batch_boundary() {
    let mut log = create(&MemDisk::new(), LogConfig::default());
    append(&mut log, records(3));
    append(&mut log, records(3));

    let end = |upper| log.export_part(Offset(0), Offset(upper)).unwrap().map(|it| it.offsets.end.0);
    assert_eq!([2, 3, 5, 6].map(end), [None, Some(3), Some(3), Some(6)]);
}
