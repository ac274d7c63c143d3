//! Log operations that only followers use.

use headwater_base::{LeaderEpoch, Offset};
use headwater_log::aside::KEPT_MS;
use headwater_log::disk::read_whole;
use headwater_log::{AppendError, AsideKind, Log, MemDisk, OpenContext, Origin, SyncKind};
use headwater_records::{batches, patch};

use crate::support::*;

#[test]
fn a_batch_that_is_larger_than_a_segment_gets_its_own() {
    let disk = MemDisk::new();
    let mut log = create(&disk, small());
    for (offset, value_len) in [(0, 2_000), (1, 20), (2, 2_000), (3, 20)] {
        let mut bytes = records(1).long(value_len).bytes();
        patch::set_base_offset(&mut bytes, Offset(offset));
        log.append_as_follower(&bytes, NOW).unwrap();
    }
    assert_eq!(log.segment_bases().map(|base| base.0).collect::<Vec<_>>(), [0, 1, 2, 3]);
    assert_eq!(contents(&log).len(), 4);
    let produced = try_append(&mut log, records(1).long(2_000).bytes(), Origin::Client);
    assert!(matches!(produced, Err(AppendError::TooLarge { .. })));
}

/// Creates a synced test log of three segments, each with ten batches of three records.
fn filled(disk: &MemDisk) -> Log {
    let mut log = create(disk, small());
    for _ in 0..30 {
        append(&mut log, records(3));
    }
    sync(&mut log, disk, SyncKind::Checkpoint);
    log
}

/// Collects the valid batches from the log and from the files that preserve data removed from it,
/// in offset order and without duplicates.
fn everywhere(disk: &MemDisk, log: &Log) -> Vec<u8> {
    let aside = log
        .set_aside()
        .iter()
        .map(|aside| read_whole(disk, &aside.file, u64::MAX).unwrap().unwrap());
    let files: Vec<Vec<u8>> = aside.chain([read_all(log)]).collect();
    let all = files.iter().flat_map(|file| batches(file).map_while(Result::ok));
    let mut all: Vec<&[u8]> =
        all.filter(|batch| batch.verify_crc().is_ok()).map(|batch| batch.bytes()).collect();
    all.sort_unstable();
    all.dedup();
    all.concat()
}

#[test]
fn d16_committed_records_survive_a_truncation_and_a_crash_at_any_step_of_it() {
    for offset in [0, 7, 30, 88] {
        for changes in 0.. {
            let disk = MemDisk::new();
            let mut log = filled(&disk);
            let before = read_all(&log);
            disk.fail_after_changes(changes);
            let is_done =
                log.truncate_and_set_aside(Offset(offset), AsideKind::Committed, NOW).is_ok();
            disk.power_loss(changes);
            let (mut log, _) = open(&disk, small(), OpenContext::unclean(Offset(90), true, NOW));
            assert!(everywhere(&disk, &log) == before, "to {offset}, after {changes} changes");
            if is_done {
                assert_eq!(log.log_end_offset().0, offset / 3 * 3);
                assert!(log.set_aside().iter().all(|aside| aside.kind == AsideKind::Committed));
                assert!(log.take_old_set_aside(NOW + KEPT_MS - 1).is_empty());
                assert_eq!(log.take_old_set_aside(NOW + KEPT_MS).len() as i64, 3 - offset / 30);
                break;
            }
        }
    }
}

#[test]
fn without_disk_space_for_the_copy_nothing_is_truncated() {
    let disk = MemDisk::new();
    let mut log = filled(&disk);
    disk.set_capacity(disk.used());
    assert!(
        log.truncate_and_set_aside(Offset(7), AsideKind::Committed, NOW).unwrap_err().is_no_space()
    );
    assert_eq!(contents(&log).len(), 30);
    disk.set_capacity(u64::MAX);
    log.truncate_and_set_aside(Offset(7), AsideKind::Committed, NOW).unwrap();
    assert_eq!(contents(&log).len(), 2);
}

fn replicate(log: &mut Log, epoch: i32, count: i64) {
    for _ in 0..count {
        let mut bytes = records(1).bytes();
        patch::set_base_offset(&mut bytes, log.log_end_offset());
        patch::set_leader_epoch(&mut bytes, LeaderEpoch(epoch));
        log.append_as_follower(&bytes, NOW).unwrap();
    }
}

/// Recovery must not restore a truncated leader epoch from a stale `leader-epoch-checkpoint`. The
/// file can be stale after a crash, because syncing records does not rewrite it.
#[test]
fn an_epoch_that_was_truncated_does_not_return_after_a_crash() {
    for refetched_epoch in [1, 2] {
        let disk = MemDisk::new();
        let mut log = create(&disk, small());
        replicate(&mut log, 1, 4);
        replicate(&mut log, 3, 2);
        sync(&mut log, &disk, SyncKind::Checkpoint);
        log.truncate_to(Offset(3), NOW).unwrap();
        replicate(&mut log, refetched_epoch, 5);
        sync(&mut log, &disk, SyncKind::Data);
        disk.power_loss(1);
        let (opened, _) =
            open(&disk, small(), OpenContext::unclean(log.recovery_point(), true, NOW));
        assert_eq!((opened.log_end_offset(), opened.epochs()), (Offset(8), log.epochs()));
    }
}

/// Recovery cannot rebuild an epoch whose records were deleted before a checkpoint. If the log then
/// reported the epoch before it, a follower would truncate the offsets of those records.
#[test]
fn deleted_records_do_not_get_an_older_epoch_after_a_crash() {
    for later_records in [0, 2] {
        let disk = MemDisk::new();
        let mut log = create(&disk, small());
        replicate(&mut log, 5, 4);
        sync(&mut log, &disk, SyncKind::Checkpoint);

        replicate(&mut log, 8, 3);
        sync(&mut log, &disk, SyncKind::Data);
        log.delete_segments(1, NOW).unwrap().run(&disk).unwrap();
        replicate(&mut log, 9, later_records);
        sync(&mut log, &disk, SyncKind::Data);

        disk.power_loss(1);
        let (mut opened, _) = open(&disk, small(), OpenContext::unclean(Offset(4), true, NOW));
        assert_eq!(opened.log_start_offset(), Offset(7));
        assert_eq!(opened.latest_epoch(), (later_records > 0).then_some(LeaderEpoch(9)));

        opened.assign_epoch(LeaderEpoch(10));
        assert_eq!(opened.end_offset_for_epoch(LeaderEpoch(8)), Some((LeaderEpoch(8), Offset(7))));
    }
}
