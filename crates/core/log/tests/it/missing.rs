//! Tests of logs whose segment and index files do not match the log's manifest.

use std::ops::Range;

use headwater_base::{LeaderEpoch, Offset};
use headwater_log::names::MANIFEST;
use headwater_log::{
    Append, AppendContext, AppendError, Disk, Log, LogConfig, LogError, MemDisk, OpenContext,
    OpenMode, Origin, ReadError, ReadMode, Repaired, SyncKind,
};
use headwater_records::batches;

use crate::support::*;

fn config() -> LogConfig {
    LogConfig { has_manifest: true, ..small() }
}

/// Builds a log with several segments and leader epochs, in which two producers' transactions
/// overlap so that one is open at every offset.
fn filled(disk: &MemDisk) -> Log {
    let mut log = create(disk, config());
    append(&mut log, records(2).of(1, 0, 0).transactional());
    for round in 1..30 {
        let client = AppendContext::client(LeaderEpoch(round / 4), NOW);
        let (starts, ends) = if round % 2 == 0 { (1, 2) } else { (2, 1) };
        let timestamp = NOW + i64::from(round % 4) * 10;
        let batch = records(2).of(starts, 0, round / 2 * 2).at(timestamp).transactional();
        log.append_as_leader(&mut batch.bytes(), &client).unwrap();
        let coordinator =
            AppendContext { origin: Origin::Coordinator, transaction_version: 0, ..client };
        log.append_as_leader(&mut marker(ends, 0, round % 3 != 0, 0), &coordinator).unwrap();
    }
    sync(&mut log, disk, SyncKind::Data);
    assert!(log.segment_count() > 3);
    log
}

/// Fills a log and stops it, cleanly or by a crash. Returns a copy of its disk, the original log to
/// use as a healthy replica, and the context for opening the copy.
fn stopped(is_clean: bool) -> (MemDisk, Log, OpenContext) {
    let disk = MemDisk::new();
    let mut log = filled(&disk);
    if is_clean {
        log.close().unwrap();
    }
    let crashed = OpenContext { gapless: true, ..OpenContext::unclean(Offset(0), true, NOW) };
    (disk.fork(), log, if is_clean { OpenContext::clean(NOW) } else { crashed })
}

fn offsets_of(log: &Log, index: usize) -> Range<Offset> {
    let bounds: Vec<Offset> = log.segment_bases().chain([log.log_end_offset()]).collect();
    bounds[index]..bounds[index + 1]
}

/// Deletes a segment's file, or truncates it to `keep` bytes.
fn lose(disk: &MemDisk, base: Offset, keep: Option<u64>) {
    let path = format!("{DIR}/{:020}.log", base.0);
    match keep {
        Some(bytes) => {
            let file = disk.open(&path, OpenMode::Existing).unwrap();
            file.truncate(bytes).and_then(|()| file.sync_data()).unwrap();
        }
        None => disk.remove_file(&path).and_then(|()| disk.sync_dir(DIR)).unwrap(),
    }
}

fn repair(log: &mut Log, leader: &Log) -> Result<(), LogError> {
    while let Some(damage) = log.damage().first() {
        let from = damage.offsets.start;
        let slice = leader.read(from, 600, true, leader.log_end_offset()).unwrap().unwrap();
        let mut fetched = vec![0; slice.len as usize];
        slice.file.read_at(&mut fetched, slice.position).unwrap();
        let repaired = log.plan_repair(from).unwrap().run(&fetched, &mut |change| change(log))?;
        assert!(!matches!(repaired, Repaired::Not(_)), "{repaired:?}");
    }
    Ok(())
}

#[track_caller]
fn assert_same(log: &Log, healthy: &Log) {
    let end = healthy.log_end_offset();
    assert!(read_all(log) == read_all(healthy));
    assert_eq!(log.epochs(), healthy.epochs());
    assert_eq!(log.last_stable_offset(end), healthy.last_stable_offset(end));
    let aborted = |log: &Log| log.aborted_transactions(Offset(0), end).unwrap();
    assert_eq!(aborted(log), aborted(healthy));
}

#[test]
fn a_deleted_or_truncated_segment_is_damage_until_it_is_repaired() {
    for (is_clean, index) in [(true, 0), (true, 1), (false, 0), (false, 1), (false, 2)] {
        for keep in [None, Some(0), Some(700)] {
            let (disk, healthy, context) = stopped(is_clean);
            let offsets = offsets_of(&healthy, index);
            lose(&disk, offsets.start, keep);
            open(&disk, config(), context).0.close().unwrap();
            let (mut log, _) = open(&disk, config(), OpenContext::clean(NOW));
            assert_eq!(
                (log.log_start_offset(), log.log_end_offset()),
                (Offset(0), healthy.log_end_offset())
            );
            let missing = log.damage()[0].offsets.clone();
            assert_eq!(
                (missing.start > offsets.start, missing.end),
                (keep == Some(700), offsets.end)
            );
            let read = log.read(missing.start, 100, true, log.log_end_offset());
            assert!(matches!(read, Err(ReadError::Log(LogError::Damaged(_)))));

            repair(&mut log, &healthy).unwrap();
            assert_same(&log, &healthy);
            log.close().unwrap();
            assert_same(&open(&disk, config(), OpenContext::clean(NOW)).0, &healthy);
        }
    }
}

#[test]
fn an_unlisted_segment_that_is_lost_after_a_crash_is_damage() {
    for (is_checkpointed, power_lost) in [(true, true), (true, false), (false, false)] {
        let (disk, healthy, crashed) = stopped(is_checkpointed);
        let recovery_point = healthy.recovery_point();
        let unclean = OpenContext::unclean(recovery_point, power_lost, NOW);
        let context =
            OpenContext { gapless: crashed.gapless, is_start_exact: is_checkpointed, ..unclean };
        disk.remove_file(&format!("{DIR}/{MANIFEST}")).unwrap();
        assert_eq!(open(&disk.fork(), config(), context).0.damage(), []);

        let offsets = offsets_of(&healthy, 1);
        lose(&disk, offsets.start, None);
        let of_kafka = open(&disk.fork(), config(), unclean).0;
        assert!(of_kafka.damage().is_empty() && of_kafka.awaits_manifest());

        let (mut log, _) = open(&disk, config(), context);
        assert_eq!(log.damage()[0].offsets, offsets);
        repair(&mut log, &healthy).unwrap();
        assert_same(&log, &healthy);
    }
}

#[test]
fn a_segment_that_is_lost_before_the_manifest_lists_it_is_damage() {
    let original = MemDisk::new();
    let mut healthy = filled(&original);
    (0..4).for_each(|_| {
        let context = AppendContext::client(LeaderEpoch(9), NOW);
        healthy.append_as_leader(&mut records(1).long(900).bytes(), &context).unwrap();
    });

    let disk = original.fork();
    let offsets = offsets_of(&healthy, healthy.segment_count() - 2);
    lose(&disk, offsets.start, None);
    let killed = OpenContext { gapless: true, ..OpenContext::unclean(Offset(0), false, NOW) };
    assert_eq!(open(&disk, config(), killed).0.damage()[0].offsets, offsets);
}

#[test]
fn a_repair_continues_after_every_crash_point() {
    let (original, healthy, context) = stopped(false);
    lose(&original, offsets_of(&healthy, 1).start, None);
    for point in 0.. {
        let disk = original.fork();
        let (mut log, _) = open(&disk, config(), context);
        sync(&mut log, &disk, SyncKind::Checkpoint);
        let context = OpenContext { recovery_point: log.recovery_point(), ..context };
        disk.fail_after_changes(point);
        let is_done = repair(&mut log, &healthy).is_ok();
        disk.power_loss(point);
        let (mut log, _) = open(&disk, config(), context);
        repair(&mut log, &healthy).unwrap();
        assert_same(&log, &healthy);
        if is_done {
            return;
        }
    }
}

#[test]
fn an_interrupted_deletion_or_truncation_is_no_damage() {
    for point in 0.. {
        let disk = MemDisk::new();
        let mut log = filled(&disk);
        let end = offsets_of(&log, 2).start + 3;
        let delayed = log.dirty(SyncKind::Checkpoint).unwrap();
        let removal = log.delete_segments(1, NOW).unwrap();
        disk.fail_after_changes(point);
        let is_done = removal.run(&disk).is_ok()
            && log.truncate_to(end, NOW).is_ok()
            && delayed.run(&disk).is_ok();
        disk.power_loss(point);
        let (log, report) = open(&disk, config(), OpenContext::unclean(Offset(0), true, NOW));
        assert!(log.damage().is_empty() && !report.lost_active_segment, "point {point}");
        if is_done {
            return;
        }
    }
}

#[test]
fn retention_works_on_a_full_disk() {
    let disk = MemDisk::new();
    let mut log = filled(&disk);
    log.close().unwrap();
    disk.set_capacity(disk.used());
    log.delete_segments(2, NOW).unwrap().run(&disk).unwrap();
    assert_eq!(open(&disk.fork(), config(), OpenContext::clean(NOW)).0.damage(), []);
    disk.set_capacity(u64::MAX);
    sync(&mut log, &disk, SyncKind::Data);
    assert!(files(&disk).contains(&MANIFEST.to_owned()));
}

#[test]
fn retention_deletes_an_incomplete_segment_only_with_a_later_one() {
    let (disk, _, context) = stopped(true);
    lose(&disk, Offset(0), None);
    let (log, _) = open(
        &disk,
        LogConfig { retention_ms: 1_000, retention_bytes: 1 << 20, ..config() },
        context,
    );
    let deletable =
        |now_ms| log.deletable_segments(log.log_end_offset(), now_ms).unwrap().map(|it| it.0);
    assert_eq!(deletable(NOW), None);
    assert_eq!(deletable(NOW + 2_000), Some(log.segment_count()));
}

#[test]
fn a_changed_transaction_index_is_rebuilt() {
    let (original, healthy, clean) = stopped(true);
    let crashed = OpenContext::unclean(healthy.recovery_point(), false, NOW);
    for name in files(&original).iter().filter(|name| name.ends_with(".txnindex")) {
        let path = format!("{DIR}/{name}");
        for position in 0..original.open(&path, OpenMode::Existing).unwrap().len().unwrap() {
            let disk = original.fork();
            if position % 34 == 0 {
                disk.open(&path, OpenMode::Existing).unwrap().truncate(position).unwrap();
            } else {
                flip(&disk, &path, position);
            }
            assert_same(&open(&disk.fork(), config(), crashed).0, &healthy);
            assert_same(&open(&disk.fork(), config(), clean).0, &healthy);
            if position > 0 {
                // Repeat without the segment manifest, as after an upgrade from a release that did
                // not write one.
                disk.remove_file(&format!("{DIR}/{MANIFEST}")).unwrap();
                assert_same(&open(&disk, config(), clean).0, &healthy);
            }
        }
    }
}

/// Reads the log as a `read_committed` consumer of an unreplicated partition would. Returns the
/// base offsets of the data batches that it receives, and its final position.
fn read_committed(log: &Log) -> (Vec<Offset>, Offset) {
    let mut delivered = Vec::new();
    let mut position = Offset(0);
    while let Some(plan) =
        log.plan_read(position, log.last_stable_offset(log.log_end_offset())).unwrap()
    {
        let slice =
            plan.skipping_missing(true).resolve(1, true, ReadMode::MayWait).unwrap().slice.unwrap();
        let mut bytes = vec![0; slice.len as usize];
        slice.file.read_at(&mut bytes, slice.position).unwrap();
        let header = *batches(&bytes).next().unwrap().unwrap().header();
        position = header.next_offset();
        let aborted = log.aborted_transactions(header.base_offset, position).unwrap();
        if !header.is_control()
            && header.record_count > 0
            && aborted.iter().all(|it| it.producer_id != header.producer_id)
        {
            delivered.push(header.base_offset);
        }
    }
    (delivered, position)
}

#[test]
fn the_only_replica_serves_the_rest_and_a_lost_marker_is_no_commit() {
    for (is_clean, keep) in
        [true, false].into_iter().flat_map(|it| (0..1_200).step_by(100).map(move |keep| (it, keep)))
    {
        let (disk, healthy, context) = stopped(is_clean);
        let (committed, _) = read_committed(&healthy);
        let offsets = offsets_of(&healthy, 1);
        lose(&disk, offsets.start, Some(keep));
        let (mut log, _) = open(&disk, config(), context);
        log.accept_losses(NOW).unwrap();
        let (delivered, _) = read_committed(&log);
        assert!(delivered.iter().all(|offset| committed.contains(offset)), "{is_clean} {keep}");
        assert!(committed.iter().filter(|it| **it >= offsets.end).all(|it| delivered.contains(it)));

        // Simulate an operator who acknowledges the data loss by deleting the segment manifest.
        log.close().unwrap();
        disk.remove_file(&format!("{DIR}/{MANIFEST}")).unwrap();
        let (log, _) = open(&disk, config(), OpenContext::unclean(Offset(0), false, NOW));
        assert_eq!((log.damage(), read_committed(&log).0), (Vec::new(), delivered));
    }
}

#[test]
fn the_only_replica_does_not_reuse_lost_offsets() {
    let (disk, healthy, context) = stopped(true);
    let offsets = offsets_of(&healthy, healthy.segment_count() - 1);
    lose(&disk, offsets.start, None);
    let (log, report) = open(&disk, config(), context);
    assert!(report.lost_active_segment);
    let mut log = log.skip_lost_end(offsets.end, NOW).unwrap();
    assert_eq!(log.damage()[0].offsets, offsets);
    log.accept_losses(NOW).unwrap();
    assert_eq!((read_committed(&log).1, log.log_end_offset()), (offsets.end + 1, offsets.end + 1));
}

/// Flips bits in the first segment, and lets the log find them.
fn corrupt(disk: &MemDisk, log: &mut Log, positions: &[u64]) {
    let path = format!("{DIR}/{:020}.log", 0);
    positions.iter().for_each(|position| flip(disk, &path, *position));
    let mut inspection = log.plan_inspection(&path).unwrap().unwrap();
    inspection.step(u64::MAX).unwrap();
    log.record_damage(&mut inspection);
}

fn accept_loss(log: &mut Log, end: Offset) {
    let repair = log.plan_repair(end + -1).unwrap();
    let batches = log.batches_for_loss(repair.damage(), end).unwrap().unwrap();
    let repaired = repair.run(&batches, &mut |change| change(log)).unwrap();
    assert!(!matches!(repaired, Repaired::Not(_)), "{repaired:?}");
}

#[test]
fn an_accepted_loss_reaches_the_followers_and_commits_no_aborted_transaction() {
    for (is_clean, index) in [(true, 0), (true, 1), (false, 1)] {
        for keep in (0..1_200).step_by(100) {
            let (disk, healthy, context) = stopped(is_clean);
            let (committed, end) = read_committed(&healthy);
            let offsets = offsets_of(&healthy, index);
            lose(&disk, offsets.start, Some(keep));
            let (mut follower, _) = open(&disk.fork(), config(), context);
            let (mut leader, _) = open(&disk, config(), context);
            accept_loss(&mut leader, offsets.end);
            repair(&mut follower, &leader).unwrap();
            assert_same(&follower, &leader);

            let (delivered, position) = read_committed(&leader);
            assert_eq!(position, end);
            assert!(delivered.iter().all(|offset| committed.contains(offset)), "{is_clean} {keep}");
            assert!(
                committed.iter().filter(|it| **it >= offsets.end).all(|it| delivered.contains(it))
            );
            assert!(leader.plan_time_search().offset_for_timestamp(0).unwrap().is_some());

            // Replicate the log to a new replica, which must derive its transaction indexes from
            // the batches alone.
            let mut added = create(&MemDisk::new(), config());
            for batch in batches(&read_all(&leader)) {
                added.append_as_follower(batch.unwrap().bytes(), NOW).unwrap();
            }
            assert_eq!(added.epochs(), leader.epochs());
            assert_eq!(read_committed(&added), (delivered.clone(), end));
            disk.power_loss(keep);
            let (reopened, _) = open(&disk, config(), OpenContext::unclean(Offset(0), true, NOW));
            assert_eq!((reopened.damage(), read_committed(&reopened).0), (Vec::new(), delivered));
        }
    }
}

/// Builds a four-segment log in which idempotent producer 1 has a batch in each of the first three
/// segments, and producer 2 has its only batch in the third.
fn with_idempotent_producers(disk: &MemDisk) -> Log {
    let mut log = create(disk, config());
    for sequence in 0..3 {
        append(&mut log, records(1).of(1, 0, sequence).long(900));
    }
    append(&mut log, records(1).of(2, 0, 0));
    append(&mut log, records(1).of(3, 0, 0).long(900));
    assert_eq!(log.segment_count(), 4);
    log.close().unwrap();
    log
}

/// Resends a batch. Returns its original offset, or `None` if the log cannot decide because of
/// damage.
#[track_caller]
fn resend(log: &mut Log, producer: i64, sequence: i32) -> Option<i64> {
    match try_append(log, records(1).of(producer, 0, sequence).bytes(), Origin::Client) {
        Ok(Append::Duplicate(original)) => Some(original.base_offset.0),
        Err(AppendError::Log(LogError::Damaged(_))) => None,
        outcome => panic!("{outcome:?}"),
    }
}

#[test]
fn a_resent_batch_of_a_missing_range_is_not_out_of_order() {
    let original = MemDisk::new();
    let healthy = with_idempotent_producers(&original);
    let disk = original.fork();
    lose(&disk, Offset(1), None);
    let (mut log, _) = open(&disk, config(), OpenContext::clean(NOW));
    assert_eq!([0, 1, 2].map(|sequence| resend(&mut log, 1, sequence)), [Some(0), None, Some(2)]);
    append(&mut log, records(1).of(4, 0, 0));
    repair(&mut log, &healthy).unwrap();
    assert_eq!(resend(&mut log, 1, 1), Some(1));
}

#[test]
fn producer_state_that_was_rebuilt_without_a_range_appends_no_duplicate() {
    let original = MemDisk::new();
    let healthy = with_idempotent_producers(&original);
    let disk = original.fork();
    lose(&disk, Offset(2), None);
    open(&disk, config(), OpenContext::unclean(Offset(0), true, NOW)).0.close().unwrap();
    let (mut log, _) = open(&disk, config(), OpenContext::clean(NOW));
    assert_eq!([resend(&mut log, 1, 2), resend(&mut log, 2, 0)], [None, None]);
    append(&mut log, records(1).of(3, 0, 1));
    repair(&mut log, &healthy).unwrap();
    assert_eq!([resend(&mut log, 1, 2), resend(&mut log, 2, 0)], [Some(2), Some(3)]);
    append(&mut log, records(1).of(4, 0, 0));
}

#[test]
fn a_truncation_forgets_no_producer_of_a_corrupt_batch() {
    let filled = |disk: &MemDisk| {
        let mut log = create(disk, config());
        (1..=3).for_each(|producer| _ = append(&mut log, records(1).of(producer, 0, 0)));
        log
    };
    let disk = MemDisk::new();
    let mut log = filled(&disk);
    corrupt(&disk, &mut log, &[65]);
    log.truncate_to(Offset(2), NOW).unwrap();
    assert_eq!(resend(&mut log, 1, 0), None);
    repair(&mut log, &filled(&MemDisk::new())).unwrap();
    assert_eq!(resend(&mut log, 1, 0), Some(0));
}

#[test]
fn a_resent_batch_is_not_out_of_order_if_the_original_has_a_corrupt_header() {
    // Corrupt the batch header's length, producer id and base sequence in turn.
    for position in [9, 50, 56] {
        let disk = MemDisk::new();
        with_idempotent_producers(&disk);
        flip(&disk, &format!("{DIR}/{:020}.log", 1), position);
        let (mut log, _) = open(&disk, config(), OpenContext::clean(NOW));
        let outcome = try_append(&mut log, records(1).of(1, 0, 1).bytes(), Origin::Client);
        assert!(matches!(outcome, Err(AppendError::Log(LogError::Corrupt { .. }))), "{outcome:?}");
    }
}

#[test]
fn a_resent_batch_is_a_duplicate_or_is_refused_whichever_bit_of_a_header_is_flipped() {
    let original = MemDisk::new();
    let mut log = create(&original, config());
    append(&mut log, records(1).of(1, 0, 0));
    let resent = log.size_bytes().unwrap();
    (1..=2).for_each(|sequence| _ = append(&mut log, records(1).of(1, 0, sequence)));
    log.close().unwrap();

    let path = format!("{DIR}/{:020}.log", 0);
    for (byte, bit) in (0..61).flat_map(|byte| (0..8).map(move |bit| (byte, bit))) {
        let disk = original.fork();
        let (mut log, _) = open(&disk, config(), OpenContext::clean(NOW));
        log.size_bytes().unwrap();
        flip_bit(&disk, &path, resent + byte, bit);

        match try_append(&mut log, records(1).of(1, 0, 1).bytes(), Origin::Client) {
            Ok(Append::Duplicate(place)) => {
                assert_eq!(place.base_offset, Offset(1), "{byte}.{bit}")
            }
            Err(AppendError::Log(LogError::Corrupt { .. } | LogError::Damaged(_))) => {}
            outcome => panic!("bit {bit} of byte {byte}: {outcome:?}"),
        }
    }
}

#[test]
fn an_aborted_transaction_leaves_the_index_with_its_marker() {
    let disk = MemDisk::new();
    let mut log = create(&disk, config());
    append(&mut log, records(1).of(1, 0, 0).transactional());
    let marker_position = log.size_bytes().unwrap();
    append_marker(&mut log, 1, 0, false);
    append(&mut log, records(1).long(900));
    append(&mut log, records(1).long(900));
    sync(&mut log, &disk, SyncKind::Checkpoint);
    corrupt(&disk, &mut log, &[65, marker_position + 65]);
    while let Some(damage) = log.damage().first() {
        accept_loss(&mut log, damage.offsets.end);
    }
    assert_eq!(log.aborted_transactions(Offset(0), Offset(4)).unwrap(), []);
}

#[test]
fn a_lost_end_of_unknown_length_has_room_for_all_abort_markers() {
    let mut log = create(&MemDisk::new(), config());
    (1..=2)
        .for_each(|producer| _ = append(&mut log, records(1).of(producer, 0, 0).transactional()));
    let mut log = log.skip_lost_end(Offset(2), NOW).unwrap();
    log.accept_losses(NOW).unwrap();
    assert_eq!(log.damage()[0].offsets, Offset(4)..Offset(5));
    let aborted = log.aborted_transactions(Offset(0), Offset(5)).unwrap();
    assert_eq!(Vec::from_iter(aborted.iter().map(|it| it.last_offset.0)), [2, 3]);
}

#[test]
fn a_transaction_is_not_aborted_while_another_replica_may_have_its_marker() {
    let (disk, healthy, context) = stopped(true);
    let offsets = offsets_of(&healthy, 1);
    lose(&disk, offsets.start, None);
    let (log, _) = open(&disk, config(), context);
    assert_eq!(log.batches_for_loss(&log.damage()[0], offsets.start + 4).unwrap(), None);
}

#[test]
fn an_accepted_loss_keeps_the_sequences_of_idle_producers() {
    for order in [[1, 2], [2, 1]] {
        let disk = MemDisk::new();
        let mut log = create(&disk, config());
        (1..=2).for_each(|producer| _ = append(&mut log, records(1).of(producer, 0, 0).long(300)));
        // Each lost segment has the last batch of a producer, and the start of a transaction.
        for producer in 1..=2 {
            append(&mut log, records(1).of(producer, 0, 1).long(900));
            append(&mut log, records(1).of(producer + 2, 0, 0).transactional());
        }
        append(&mut log, records(1).long(900));
        assert_eq!(Vec::from_iter(log.segment_bases()), [0, 2, 4, 6].map(Offset));
        log.close().unwrap();
        let lost = order.map(|index| offsets_of(&log, index));
        lost.iter().for_each(|offsets| lose(&disk, offsets.start, None));
        let (mut log, _) = open(&disk, config(), OpenContext::clean(NOW));
        lost.iter().for_each(|offsets| accept_loss(&mut log, offsets.end));

        let crashed = disk.fork();
        crashed.power_loss(0);
        let (recovered, _) =
            open(&crashed, config(), OpenContext::unclean(log.recovery_point(), true, NOW));
        for mut log in [log, recovered] {
            assert_eq!(log.last_stable_offset(Offset(7)), Offset(7));
            (1..=2).for_each(|producer| _ = append(&mut log, records(1).of(producer, 0, 2)));
        }
    }
}

#[test]
fn a_file_that_is_deleted_under_an_open_log_is_missing_as_after_a_restart() {
    let (disk, healthy, context) = stopped(true);
    let (mut log, _) = open(&disk, config(), context);
    let base = offsets_of(&healthy, 1).start;
    let scrub = log.plan_scrub(base).unwrap().unwrap();
    lose(&disk, base, None);
    let (mut restarted, _) = open(&disk.fork(), config(), context);
    assert_eq!(log.recreate_file(&scrub).unwrap(), restarted.damage());
    log.accept_losses(NOW).unwrap();
    restarted.accept_losses(NOW).unwrap();
    assert_eq!(
        (log.damage(), read_committed(&log)),
        (restarted.damage(), read_committed(&restarted))
    );
}
