//! Tests of appends: the files written, segment rolling, and the rollback of failed writes.

use headwater_base::{LeaderEpoch, Offset};
use headwater_log::disk::{Fault, FaultKind};
use headwater_log::{Disk, LogConfig, MemDisk, OpenContext, OpenMode, Origin, SyncKind};

use crate::support::*;

#[test]
fn an_empty_log_is_a_directory_and_an_append_is_one_write() {
    let disk = MemDisk::new();
    let mut log = create(&disk, LogConfig::default());
    assert!(files(&disk).is_empty());
    append(&mut log, records(1));
    assert_eq!(files(&disk), ["00000000000000000000.log", "partition.metadata"]);
    let before = disk.stats();
    for _ in 0..100 {
        append(&mut log, records(1));
    }
    let after = disk.stats();
    assert_eq!(after.writes - before.writes, 100);
    assert_eq!(
        (after.reads - before.reads, after.opens - before.opens, after.file_syncs),
        (0, 0, 0)
    );
}

#[test]
fn rolls_by_size_time_and_index() {
    let disk = MemDisk::new();
    let mut log = create(&disk, LogConfig { segment_bytes: 1000, ..LogConfig::default() });
    for _ in 0..9 {
        append(&mut log, records(3));
    }
    let size = records(3).bytes().len();
    let per_segment = 1000 / size;
    assert_eq!(log.segment_count(), 9usize.div_ceil(per_segment));

    let disk = MemDisk::new();
    let mut log = create(&disk, LogConfig { segment_ms: 100, ..LogConfig::default() });
    for timestamp in [1000, 1100, 1101, 1150, 1202] {
        append(&mut log, records(1).at(timestamp));
    }
    let bases: Vec<i64> = log.segment_bases().map(|base| base.0).collect();
    assert_eq!(bases, [0, 2, 4]);

    let disk = MemDisk::new();
    let config =
        LogConfig { segment_index_bytes: 24, index_interval_bytes: 1, ..LogConfig::default() };
    let mut log = create(&disk, config);
    for _ in 0..10 {
        append(&mut log, records(1).at(-1));
    }
    let bases: Vec<i64> = log.segment_bases().map(|base| base.0).collect();
    assert_eq!(bases, [0, 4, 8]);
    log.roll(NOW).unwrap();
    log.roll(NOW).unwrap();
    assert_eq!(log.segment_count(), 4, "an empty segment is not rolled");
}

#[test]
fn a_batch_larger_than_a_segment_is_refused() {
    let disk = MemDisk::new();
    let mut log = create(&disk, LogConfig { segment_bytes: 200, ..LogConfig::default() });
    assert!(try_append(&mut log, records(1).long(300).bytes(), Origin::Client).is_err());
    assert_eq!(log.log_end_offset(), Offset(0));
}

#[test]
fn d5_a_failed_write_changes_nothing() {
    for error in [std::io::ErrorKind::Other, std::io::ErrorKind::StorageFull] {
        let disk = MemDisk::new();
        let mut log = create(&disk, small());
        append(&mut log, records(2).of(1, 0, 0));
        let before = contents(&log);
        for attempt in 0..2 {
            let path = ".log".to_owned();
            disk.inject(Fault { kind: FaultKind::Write, path, after: 0, times: 1, error });
            let refused = try_append(&mut log, records(2).of(1, 0, 2).bytes(), Origin::Client);
            assert!(refused.is_err(), "{attempt}");
            assert_eq!(contents(&log), before);
            assert_eq!(log.log_end_offset(), Offset(2));
        }
        disk.heal();
        let place = append(&mut log, records(2).of(1, 0, 2));
        assert_eq!(place.base_offset, Offset(2));
        disk.process_crash();
        let (log, report) = open(&disk, small(), OpenContext::unclean(Offset(0), false, NOW));
        assert!(report.is_quiet(), "{report:?}");
        assert_eq!(contents(&log), [(0, 2), (2, 2)]);
    }
}

#[test]
fn d5_a_failed_rollback_rejects_further_appends() {
    let disk = MemDisk::new();
    let mut log = create(&disk, small());
    append(&mut log, records(2));
    for kind in [FaultKind::Write, FaultKind::Change] {
        let path = ".log".to_owned();
        disk.inject(Fault { kind, path, after: 0, times: 1, error: std::io::ErrorKind::Other });
    }
    assert!(try_append(&mut log, records(1).bytes(), Origin::Client).is_err());
    disk.heal();
    assert!(try_append(&mut log, records(1).bytes(), Origin::Client).is_err(), "poisoned");
    assert_eq!(contents(&log), [(0, 2)], "reads go on");
}

#[test]
fn d4_after_a_failed_sync_nothing_more_becomes_durable() {
    let disk = MemDisk::new();
    disk.sync_dir("").unwrap();
    let mut log = create(&disk, small());
    append(&mut log, records(2));
    let error = std::io::ErrorKind::Other;
    disk.inject(Fault {
        kind: FaultKind::Sync,
        path: ".log".to_owned(),
        after: 0,
        times: 1,
        error,
    });
    let plan = log.dirty(SyncKind::Data).unwrap();
    let failure = plan.run(&disk).unwrap_err();
    assert_eq!(log.durable_offset(), Offset(0));
    log.poison(&failure.to_string());
    assert!(try_append(&mut log, records(1).bytes(), Origin::Client).is_err());
    assert!(log.close().is_err(), "so no clean shutdown is marked");
    assert_eq!(contents(&log), [(0, 2)]);
}

/// A sync must fail if another program has removed or renamed the segment file, because an unlinked
/// file's data is lost when the process exits, even if it was synced.
#[test]
fn a_sync_fails_if_another_program_removed_the_file() {
    let whole = "t-0/00000000000000000000.log";
    let taken: [&dyn Fn(&MemDisk); 4] = [
        &|disk| disk.remove_file(whole).unwrap(),
        &|disk| disk.rename(whole, "t-0/elsewhere").unwrap(),
        &|disk| disk.rename("t-0", "elsewhere").unwrap(),
        &|disk| {
            disk.rename(whole, "t-0/before").unwrap();
            disk.open(whole, headwater_log::OpenMode::CreateNew).unwrap();
        },
    ];
    for (case, take) in taken.iter().enumerate() {
        for kind in [SyncKind::Data, SyncKind::Checkpoint] {
            let disk = MemDisk::new();
            let mut log = create(&disk, small());
            append(&mut log, records(2));
            sync(&mut log, &disk, SyncKind::Checkpoint);
            append(&mut log, records(1));
            take(&disk);
            let synced = log.dirty(kind).map_err(|error| error.to_string());
            let synced = synced.and_then(|plan| plan.run(&disk).map_err(|error| error.to_string()));
            let error = synced.unwrap_err();
            assert!(error.starts_with("t-0/0000000000000000000"), "{case}, {kind:?}: {error}");
        }
    }
}

#[test]
fn a_sync_tolerates_files_that_the_log_itself_removed() {
    let disk = MemDisk::new();
    let mut log = create(&disk, small());
    for _ in 0..100 {
        append(&mut log, records(2));
    }
    sync(&mut log, &disk, SyncKind::Data);
    for kind in [SyncKind::Data, SyncKind::Checkpoint] {
        append(&mut log, records(1));
        let plan = log.dirty(kind).unwrap();
        let removal = log.delete_segments(2, NOW).unwrap();
        assert_eq!(removal.segments, 2);
        removal.run(&disk).unwrap();
        plan.run(&disk).unwrap();
    }
}

#[test]
fn d6_a_full_disk_recovers_by_itself() {
    let disk = MemDisk::new();
    let mut log = create(&disk, small());
    append(&mut log, records(2));
    disk.set_capacity(disk.used() + 50);
    let refused = try_append(&mut log, records(1).bytes(), Origin::Client).unwrap_err();
    assert!(matches!(refused, headwater_log::AppendError::Log(error) if error.is_no_space()));
    disk.set_capacity(u64::MAX);
    assert_eq!(append(&mut log, records(1)).base_offset, Offset(2));
}

#[test]
fn a_roll_that_fails_half_way_leaves_the_log_as_it_was() {
    for (after, kind) in
        (0..8).flat_map(|after| [(after, FaultKind::Change), (after, FaultKind::Write)])
    {
        let disk = MemDisk::new();
        let mut log = create(&disk, LogConfig { segment_bytes: 200, ..small() });
        append(&mut log, records(3).of(1, 0, 0));
        let error = std::io::ErrorKind::StorageFull;
        disk.inject(Fault { kind, path: String::new(), after, times: 1, error });
        let first = try_append(&mut log, records(3).of(1, 0, 3).bytes(), Origin::Client);
        disk.heal();
        if first.is_err() {
            assert_eq!(contents(&log), [(0, 3)]);
            append(&mut log, records(3).of(1, 0, 3));
        }
        assert_eq!(contents(&log), [(0, 3), (3, 3)]);
        log.close().unwrap();
        let (log, report) = open(&disk, small(), OpenContext::clean(NOW));
        assert!(report.is_quiet(), "{after}: {report:?}");
        assert_eq!((log.segment_count(), contents(&log).len()), (2, 2));
    }
}

#[test]
fn followers_take_offsets_and_epochs_as_they_come() {
    let (disk, other) = (MemDisk::new(), MemDisk::new());
    let mut leader = create(&disk, small());
    for _ in 0..30 {
        append(&mut leader, records(2));
    }
    let bytes = read_all(&leader);
    let mut follower = create(&other, LogConfig { segment_bytes: 1 << 20, ..small() });
    follower.append_as_follower(&bytes, NOW).unwrap();
    assert_eq!(read_all(&follower), bytes);
    assert_eq!(follower.latest_epoch(), Some(LeaderEpoch(0)));
    assert!(follower.append_as_follower(&bytes, NOW).is_err(), "offsets that are there");
}

#[test]
fn truncation_and_epochs() {
    let disk = MemDisk::new();
    let mut log = create(&disk, small());
    for epoch in 0..5 {
        log.assign_epoch(LeaderEpoch(epoch));
        for _ in 0..10 {
            let mut bytes = records(2).bytes();
            let context = headwater_log::AppendContext::client(LeaderEpoch(epoch), NOW);
            log.append_as_leader(&mut bytes, &context).unwrap();
        }
    }
    assert_eq!(log.end_offset_for_epoch(LeaderEpoch(2)), Some((LeaderEpoch(2), Offset(60))));
    sync(&mut log, &disk, SyncKind::Checkpoint);
    assert_eq!(log.recovery_point(), Offset(100));
    log.truncate_to(Offset(55), NOW).unwrap();
    assert_eq!(log.log_end_offset(), Offset(54), "a batch that holds the offset goes");
    assert_eq!((log.recovery_point(), log.durable_offset()), (Offset(54), Offset(54)));
    assert_eq!(log.latest_epoch(), Some(LeaderEpoch(2)));
    disk.power_loss(3);
    let (log, _) = open(&disk, small(), OpenContext::unclean(Offset(54), true, NOW));
    assert_eq!(contents(&log).len(), 27);
    assert_eq!(log.end_offset_for_epoch(LeaderEpoch(1)), Some((LeaderEpoch(1), Offset(40))));
}

#[test]
fn a_truncation_that_cuts_nothing_forgets_an_epoch_without_records() {
    let mut log = create(&MemDisk::new(), small());
    log.assign_epoch(LeaderEpoch(0));
    append(&mut log, records(2));
    log.assign_epoch(LeaderEpoch(1));
    log.truncate_to(Offset(2), NOW).unwrap();
    assert_eq!((log.log_end_offset(), log.latest_epoch()), (Offset(2), Some(LeaderEpoch(0))));
}

#[test]
fn an_epoch_without_records_is_known_and_costs_no_write() {
    let zero = LeaderEpoch(0);
    let one = LeaderEpoch(1);
    let two = LeaderEpoch(2);

    let disk = MemDisk::new();
    let mut log = create(&disk, small());
    log.assign_epoch(zero);
    append(&mut log, records(2));
    log.close().unwrap();

    log.assign_epoch(one);
    assert_eq!(log.end_offset_for_epoch(zero), Some((zero, Offset(2))));
    assert_eq!(log.end_offset_for_epoch(one), Some((one, Offset(2))));
    assert!(!log.is_dirty(SyncKind::Checkpoint), "ten thousand logs may begin an epoch at once");
    log.close().unwrap();

    let (mut log, _) = open(&disk, small(), OpenContext::clean(NOW));
    log.assign_epoch(two);
    assert_eq!(
        log.end_offset_for_epoch(one),
        Some((zero, Offset(2))),
        "it had no records, and ended where it began"
    );
    assert!(!log.is_dirty(SyncKind::Checkpoint));

    let context = headwater_log::AppendContext::client(two, NOW);
    log.append_as_leader(&mut records(2).bytes(), &context).unwrap();
    sync(&mut log, &disk, SyncKind::Checkpoint);

    disk.power_loss(1);
    let (log, _) = open(&disk, small(), OpenContext::unclean(Offset(4), true, NOW));
    assert_eq!(log.end_offset_for_epoch(zero), Some((zero, Offset(2))));
    assert_eq!(log.end_offset_for_epoch(two), Some((two, Offset(4))));
}

#[test]
fn an_epoch_that_a_file_of_the_reference_has_without_records_is_forgotten() {
    let disk = MemDisk::new();
    let mut log = create(&disk, small());
    append(&mut log, records(2));
    log.close().unwrap();
    let epochs = disk.open("t-0/leader-epoch-checkpoint", OpenMode::Existing).unwrap();
    epochs.write_at(b"0\n2\n0 0\n1 2\n", 0).unwrap();
    let (mut log, _) = open(&disk, small(), OpenContext::clean(NOW));
    assert!(!log.is_dirty(SyncKind::Checkpoint), "each of its logs has such a file");
    append(&mut log, records(2));
    log.close().unwrap();
    let (log, _) = open(&disk, small(), OpenContext::clean(NOW));
    assert_eq!(
        log.epoch_for_offset(Offset(3)),
        Some(LeaderEpoch(0)),
        "the epoch of the record, not of the old file"
    );
}

#[test]
fn retention_by_time_size_and_start() {
    let disk = MemDisk::new();
    let mut log = create(&disk, LogConfig { segment_bytes: 300, ..small() });
    for index in 0..10 {
        append(&mut log, records(2).at(1000 * index));
    }
    let segments = log.segment_count();
    assert!(segments >= 5);

    let all = log.log_end_offset();
    let with = |log: &mut headwater_log::Log, retention_ms, retention_bytes| {
        log.set_config(LogConfig { retention_ms, retention_bytes, ..log.config().clone() });
        log.deletable_segments(all, 10_000).unwrap()
    };
    assert_eq!(with(&mut log, -1, -1), None);
    assert_eq!(with(&mut log, 0, -1).unwrap().0, segments, "the active one too");
    assert!(with(&mut log, 5_000, -1).unwrap().0 < segments);

    let size = log.size_bytes().unwrap() as i64;
    assert_eq!(with(&mut log, -1, size), None);
    let (count, _) = with(&mut log, -1, size / 2).unwrap();
    assert_eq!(log.delete_segments(count, NOW).unwrap().segments, 0, "nothing is durable");

    sync(&mut log, &disk, SyncKind::Data);
    let removal = log.delete_segments(count, NOW).unwrap();
    assert_eq!(removal.segments, count);
    removal.rename(&disk).unwrap();
    assert!(log.size_bytes().unwrap() as i64 >= size / 2);
    assert!(files(&disk).iter().any(|name| name.ends_with(".deleted")));

    removal.remove(&disk).unwrap();
    assert!(!files(&disk).iter().any(|name| name.ends_with(".deleted")));

    log.increase_log_start_offset(all).unwrap();
    let (count, reason) = with(&mut log, -1, -1).unwrap();
    assert_eq!((count, reason), (log.segment_count() - 1, headwater_log::Reason::Start));

    log.close().unwrap();
    drop(log);
    let context = OpenContext { log_start_offset: all, ..OpenContext::clean(NOW) };
    let (mut log, _) = open(&disk, small(), context);
    assert_eq!((log.log_start_offset(), log.log_end_offset()), (all, all));
    assert_eq!(append(&mut log, records(1)).base_offset, all);
}

#[test]
fn preallocated_space_stays_after_a_kill_and_d12_trailing_zeros_are_not_batches() {
    let config = LogConfig { preallocate_bytes: 4096, ..small() };
    let disk = MemDisk::new();
    let mut log = create(&disk, config.clone());
    append(&mut log, records(2));
    let file =
        disk.open("t-0/00000000000000000000.log", headwater_log::OpenMode::Existing).unwrap();
    assert_eq!(file.len().unwrap(), 4096);
    disk.process_crash();
    let (mut log, report) =
        open(&disk, config.clone(), OpenContext::unclean(Offset(0), false, NOW));
    assert!(report.is_quiet(), "{report:?}");
    assert_eq!((contents(&log), lengths(&disk, &log).0), (vec![(0, 2)], 4096));
    for _ in 0..20 {
        append(&mut log, records(2));
    }
    log.close().unwrap();
    let (log, report) = open(&disk, config, OpenContext::clean(NOW));
    assert!(report.is_quiet(), "{report:?}");
    assert_eq!(contents(&log).len(), 21);
}

fn synced(disk: &MemDisk, log: &mut headwater_log::Log) {
    let plan = log.dirty(headwater_log::SyncKind::Data).unwrap();
    plan.run(disk).unwrap();
    log.mark_durable(&plan);
}

/// Returns the file length of the log's only segment, and the total size of the batches in it.
fn lengths(disk: &MemDisk, log: &headwater_log::Log) -> (u64, u64) {
    let file =
        disk.open("t-0/00000000000000000000.log", headwater_log::OpenMode::Existing).unwrap();
    (file.len().unwrap(), log.size_bytes().unwrap())
}

#[test]
fn small_syncs_are_followed_by_zeros_that_a_stop_cuts_off() {
    let config = LogConfig { headroom_bytes: 1 << 20, ..LogConfig::default() };
    let disk = MemDisk::new();
    let mut log = create(&disk, config.clone());
    append(&mut log, records(2));
    let (len, size) = lengths(&disk, &log);
    assert_eq!(len, size, "nothing is known of its syncs yet");
    synced(&disk, &mut log);
    append(&mut log, records(2));
    let (len, size) = lengths(&disk, &log);
    assert!(len >= size + (32 << 10) && len % 4096 == 0, "{len} bytes");
    synced(&disk, &mut log);
    append(&mut log, records(2));
    assert_eq!(lengths(&disk, &log).0, len, "there is room");

    disk.power_loss(7);
    let (mut log, report) = open(&disk, config.clone(), OpenContext::unclean(Offset(0), true, NOW));
    assert!(report.is_quiet(), "{report:?}");
    assert!(contents(&log).len() >= 2, "what was synced is there: {:?}", contents(&log));
    let kept = contents(&log).len();
    append(&mut log, records(1));
    log.close().unwrap();
    let (log, report) = open(&disk, config, OpenContext::clean(NOW));
    assert!(report.is_quiet(), "{report:?}");
    assert_eq!(contents(&log).len(), kept + 1);
    let (len, size) = lengths(&disk, &log);
    assert_eq!(len, size);
}

#[test]
fn the_topic_id_is_synced_with_the_first_records() {
    for seed in 0..20 {
        let disk = MemDisk::new();
        let id = Some(headwater_base::Uuid(7));
        let mut log = headwater_log::Log::create(
            std::sync::Arc::new(disk.clone()),
            "t-0",
            LogConfig::default(),
            id,
            NOW,
        )
        .unwrap();
        append(&mut log, records(2));
        synced(&disk, &mut log);
        disk.power_loss(seed);
        let (log, _) =
            open(&disk, LogConfig::default(), OpenContext::unclean(Offset(0), true, NOW));
        assert_eq!(log.topic_id(), id, "seed {seed}");
    }
}

#[test]
fn the_topic_id_is_synced_even_after_a_restart_before_the_first_sync() {
    for (seed, is_killed) in (0..20).flat_map(|seed| [(seed, false), (seed, true)]) {
        let disk = MemDisk::new();
        let mut log = create(&disk, LogConfig::default());
        let id = log.topic_id();
        let context = if is_killed {
            append(&mut log, records(1));
            OpenContext::unclean(Offset(0), false, NOW)
        } else {
            log.close().unwrap();
            OpenContext::clean(NOW)
        };
        drop(log);
        let (mut log, _) = open(&disk, LogConfig::default(), context);
        append(&mut log, records(2));
        synced(&disk, &mut log);
        disk.power_loss(seed);
        let (log, _) =
            open(&disk, LogConfig::default(), OpenContext::unclean(Offset(0), true, NOW));
        assert_eq!(log.topic_id(), id, "seed {seed}, killed: {is_killed}");
    }
}

#[test]
fn a_large_log_writes_zeros_in_proportion_to_its_syncs() {
    for (record_bytes, expected_kib) in [(100, 32..64), (1_000, 256..300), (10_000, 1_024..1_029)] {
        let config = LogConfig { headroom_bytes: 1 << 20, ..LogConfig::default() };
        let disk = MemDisk::new();
        let mut log = create(&disk, config);
        append(&mut log, records(1).long(record_bytes));
        synced(&disk, &mut log);

        // The second of these appends finds a log that is large enough for any extension.
        for _ in 0..2 {
            append(&mut log, records(1).long(1 << 20));
        }
        let (len, size) = lengths(&disk, &log);
        assert!(expected_kib.contains(&((len - size) >> 10)), "{} zeros", len - size);
    }
}

#[test]
fn large_syncs_write_nothing_twice() {
    let config = LogConfig { headroom_bytes: 1 << 20, ..LogConfig::default() };
    let disk = MemDisk::new();
    let mut log = create(&disk, config);
    let mut writes_zeros = |bytes| {
        append(&mut log, records(2).long(bytes));
        let (len, size) = lengths(&disk, &log);
        synced(&disk, &mut log);
        len > size
    };
    assert!(!(0..3).any(|_| writes_zeros(60_000)), "syncs of 120 KB are large");
    for bytes in [100_000, 100_000, 100, 100_000, 100_000] {
        assert!(!writes_zeros(bytes), "one small sync among them changes nothing");
    }
    assert!((0..5).any(|_| writes_zeros(100)), "several do");
}

#[test]
fn an_append_succeeds_without_space_to_write_zeros_ahead() {
    let config = LogConfig { headroom_bytes: 1 << 20, ..LogConfig::default() };
    let disk = MemDisk::new();
    let mut log = create(&disk, config);
    append(&mut log, records(2));
    synced(&disk, &mut log);
    disk.set_capacity(disk.used() + 2_000);
    append(&mut log, records(2));
    append(&mut log, records(2));
    let (len, size) = lengths(&disk, &log);
    assert_eq!(len, size);
    assert_eq!(contents(&log).len(), 3);
}

/// The disk space preallocated beyond the end of the log's only segment file, in bytes.
fn reserved(disk: &MemDisk, log: &headwater_log::Log) -> u64 {
    let lengths: u64 =
        disk.list("t-0").unwrap().iter().map(|entry| file_len(disk, &entry.name)).sum();
    assert_eq!(lengths_of_log(disk), log.size_bytes().unwrap(), "the length tells nothing of it");
    disk.used() - lengths
}

fn file_len(disk: &MemDisk, name: &str) -> u64 {
    disk.open(&format!("t-0/{name}"), headwater_log::OpenMode::Existing).unwrap().len().unwrap()
}

fn lengths_of_log(disk: &MemDisk) -> u64 {
    file_len(disk, "00000000000000000000.log")
}

#[test]
fn a_fast_growing_log_reserves_blocks_until_it_is_idle() {
    let config = LogConfig { reserve_bytes: 8 << 20, ..LogConfig::default() };
    let disk = MemDisk::new();
    let mut log = create(&disk, config.clone());
    append(&mut log, records(2).long(500_000));
    assert_eq!(reserved(&disk, &log), 0, "it is short");
    for _ in 0..4 {
        append(&mut log, records(2).long(500_000));
    }
    let size = log.size_bytes().unwrap();
    let ahead = reserved(&disk, &log);
    assert!(ahead > 0 && ahead <= size / 2, "{ahead} bytes behind {size}");
    synced(&disk, &mut log);
    log.close_idle().unwrap();
    assert_eq!(reserved(&disk, &log), 0, "it rests");

    append(&mut log, records(2).long(500_000));
    assert!(reserved(&disk, &log) > 0, "it has gone on");
    synced(&disk, &mut log);
    disk.power_loss(1);
    let (mut log, report) = open(&disk, config, OpenContext::unclean(Offset(0), true, NOW));
    assert!(report.is_quiet(), "{report:?}");
    assert_eq!(reserved(&disk, &log), 0, "the preallocated space would be untracked");
    append(&mut log, records(2).long(500_000));
    assert!(reserved(&disk, &log) > 0);
    log.close().unwrap();
    assert_eq!(reserved(&disk, &log), 0, "it is closed");
    assert_eq!(contents(&log).len(), 7);
}

#[test]
fn an_append_succeeds_without_space_to_reserve_blocks() {
    let config = LogConfig { reserve_bytes: 8 << 20, ..LogConfig::default() };
    let disk = MemDisk::new();
    let mut log = create(&disk, config);
    for _ in 0..2 {
        append(&mut log, records(2).long(500_000));
    }
    disk.set_capacity(disk.used() + 1_100_000);
    append(&mut log, records(2).long(500_000));
    assert_eq!(reserved(&disk, &log), 0);
    assert_eq!(contents(&log).len(), 3);
}

#[test]
fn idle_logs_hold_no_handles_and_stay_usable() {
    let disk = MemDisk::new();
    let mut log = create(&disk, small());
    for index in 0..40 {
        append(&mut log, records(2));
        if index % 7 == 0 {
            log.close_idle().unwrap();
        }
    }
    log.close_idle().unwrap();
    assert_eq!(contents(&log).len(), 40);
    log.close().unwrap();
    assert_eq!(log.recovery_point(), log.log_end_offset());
}
