//! Tests log recovery from an incomplete last write (a torn tail), and from corruption in the
//! middle of a log.

use std::sync::Arc;

use headwater_base::Offset;
use headwater_log::disk::{Fault, FaultKind};
use headwater_log::{Disk, Log, LogConfig, LogError, MemDisk, OpenContext, OpenMode, SyncKind};

use crate::support::*;

const FIRST: &str = "t-0/00000000000000000000.log";

fn ten(disk: &MemDisk) -> (Log, u64) {
    let mut log = create(disk, LogConfig::default());
    for _ in 0..10 {
        append(&mut log, records(2).long(300));
    }
    (log, records(2).long(300).bytes().len() as u64)
}

#[test]
fn d1_a_torn_tail_is_truncated_and_reported() {
    let disk = MemDisk::new();
    let (_, size) = ten(&disk);
    for cut in [1, 11, 12, 20, 60, 61, 62, size - 1] {
        let copy = disk.fork();
        copy.open(FIRST, OpenMode::Existing).unwrap().truncate(9 * size + cut).unwrap();
        let (log, report) =
            open(&copy, LogConfig::default(), OpenContext::unclean(Offset(0), false, NOW));
        assert_eq!(contents(&log).len(), 9, "{cut}");
        let told = &report.truncations[0];
        assert_eq!((told.position, told.bytes, told.end_offset), (9 * size, cut, Offset(18)));
        assert!(report.lines()[0].contains("truncated"), "{report:?}");
        assert_eq!(copy.open(FIRST, OpenMode::Existing).unwrap().len().unwrap(), 9 * size);
    }
}

#[test]
fn d1_a_flip_in_the_last_batch_is_a_torn_tail() {
    let disk = MemDisk::new();
    let (_, size) = ten(&disk);
    flip(&disk, FIRST, 9 * size + 100);
    let (log, report) =
        open(&disk, LogConfig::default(), OpenContext::unclean(Offset(0), false, NOW));
    assert_eq!((contents(&log).len(), report.truncations.len()), (9, 1));
}

#[test]
fn d9_a_flip_in_the_middle_is_not_truncated() {
    for count in [1, 2] {
        let disk = MemDisk::new();
        let mut log = create(&disk, LogConfig::default());
        for _ in 0..10 {
            append(&mut log, records(count).long(300));
        }
        let size = records(count).long(300).bytes().len() as u64;
        for at in [0, 5, 8, 9, 10, 11, 16, 17, 30, 60, 61, 200, size - 1] {
            for power_lost in [false, true] {
                let copy = disk.fork();
                flip(&copy, FIRST, 4 * size + at);
                let context = OpenContext::unclean(Offset(0), power_lost, NOW);
                match Log::open(Arc::new(copy.clone()), DIR, LogConfig::default(), &context) {
                    Err(LogError::Corrupt { file, position, offset, .. }) => {
                        let expected = (FIRST, 4 * size, Offset(4 * count as i64));
                        assert_eq!((file.as_str(), position, offset), expected, "{at}");
                    }
                    Err(error) => panic!("{at}: {error}"),
                    Ok((_, report)) => panic!("{at}: {report:?}"),
                }
                let len = copy.open(FIRST, OpenMode::Existing).unwrap().len().unwrap();
                assert_eq!(len, 10 * size, "untouched");
            }
        }
    }
}

#[test]
fn d9_an_offset_that_overlaps_the_next_segment_is_damage() {
    let disk = MemDisk::new();
    let mut log = create(&disk, small());
    while log.segment_count() < 2 {
        append(&mut log, records(2));
    }
    let end = disk.open(FIRST, OpenMode::Existing).unwrap().len().unwrap();
    let last = end - records(2).bytes().len() as u64;
    flip(&disk, FIRST, last + 6);
    let context = OpenContext::unclean(Offset(0), false, NOW);
    let error = Log::open(Arc::new(disk.clone()), DIR, small(), &context).map(|_| ()).unwrap_err();
    assert!(matches!(error, LogError::Corrupt { position, .. } if position == last), "{error}");
}

#[test]
fn d9_damage_before_a_later_segment_is_not_truncated() {
    let disk = MemDisk::new();
    let mut log = create(&disk, small());
    for _ in 0..30 {
        append(&mut log, records(2));
    }
    let size = disk.open(FIRST, OpenMode::Existing).unwrap().len().unwrap();
    flip(&disk, FIRST, size - 1);
    let context = OpenContext::unclean(Offset(0), false, NOW);
    let error = Log::open(Arc::new(disk.clone()), DIR, small(), &context).map(|_| ()).unwrap_err();
    assert!(error.to_string().contains("a later segment"), "{error}");
}

#[test]
fn d9_a_sector_that_a_power_loss_left_out_is_a_torn_tail() {
    let disk = MemDisk::new();
    let (_, size) = ten(&disk);
    let zeros = disk.open(FIRST, OpenMode::Existing).unwrap();
    let start = (4 * size).next_multiple_of(512);
    zeros.write_at(&[0; 512], start).unwrap();
    let copy = disk.fork();
    let (log, report) =
        open(&copy, LogConfig::default(), OpenContext::unclean(Offset(0), true, NOW));
    let whole = (start / size) as usize;
    assert_eq!(contents(&log).len(), whole);
    assert!(report.truncations[0].beyond_hole);
    let context = OpenContext::unclean(Offset(0), false, NOW);
    assert!(
        Log::open(Arc::new(disk.clone()), DIR, LogConfig::default(), &context).is_err(),
        "a process that dies leaves no hole"
    );
}

/// A log with a first batch whose size depends on `shift`, followed by three batches with `value`.
/// Also returns their positions.
fn at_alignment(shift: usize, value: &[u8]) -> (MemDisk, Vec<u64>) {
    let disk = MemDisk::new();
    let mut log = create(&disk, LogConfig::default());
    append(&mut log, records(3).long(200 + shift));
    let mut begins = vec![log.size_bytes().unwrap()];
    for _ in 0..3 {
        let mut builder =
            headwater_records::BatchBuilder::new(headwater_records::BatchOptions::default());
        builder.append(NOW, Some(b"key"), Some(value), &[]);
        try_append(&mut log, builder.build(), headwater_log::Origin::Client).unwrap();
        begins.push(log.size_bytes().unwrap());
    }
    (disk, begins)
}

#[test]
fn d9_a_flipped_bit_is_no_hole_at_any_alignment_whatever_the_values_hold() {
    let mut mixed = vec![0; 1500];
    mixed[..200].fill(7);
    for shift in 0..512 {
        for value in [&[0; 30][..], &[9; 30], &mixed] {
            let (disk, begins) = at_alignment(shift, value);
            let size = begins[1] - begins[0];
            // Flip a bit in the offset, length, checksum, timestamp, value and last byte.
            for at in [7, 11, 18, 34, 75, size - 1] {
                let copy = disk.fork();
                flip(&copy, FIRST, begins[0] + at);
                let context = OpenContext::unclean(Offset(0), true, NOW);
                let opened = Log::open(Arc::new(copy), DIR, LogConfig::default(), &context);
                let error = opened.map(|(_, report)| report.truncations).unwrap_err();
                assert!(
                    matches!(error, LogError::Corrupt { .. }),
                    "shift {shift}, byte {at}: {error}"
                );
            }
        }
    }
}

#[test]
fn d9_a_lost_last_sector_with_a_single_set_bit_is_a_hole() {
    let batch_of = |value_len| {
        let mut batch = headwater_records::BatchBuilder::new(Default::default());
        batch.append(NOW, None, Some(&vec![1; value_len]), &[]);
        batch.build()
    };
    // Size the batch so that only two bytes are in the second disk sector: the value's last byte
    // and the record's header count.
    let batch = (400..512).map(batch_of).find(|batch| batch.len() == 514).unwrap();
    let disk = MemDisk::new();
    let mut log = create(&disk, LogConfig::default());
    try_append(&mut log, batch, headwater_log::Origin::Client).unwrap();
    log.roll(NOW).unwrap();
    append(&mut log, records(1));
    disk.open(FIRST, OpenMode::Existing).unwrap().write_at(&[0; 2], 512).unwrap();
    let (log, report) =
        open(&disk, LogConfig::default(), OpenContext::unclean(Offset(0), true, NOW));
    assert_eq!((log.log_end_offset(), report.truncations.len()), (Offset(0), 1));
}

#[test]
fn d9_a_lost_sector_is_a_hole_at_any_alignment() {
    for shift in 0..512 {
        let (disk, begins) = at_alignment(shift, &[9; 700]);
        let whole = contents(&open(&disk.fork(), LogConfig::default(), OpenContext::clean(NOW)).0);
        for sector in begins[0] / 512..begins[3] / 512 {
            let copy = disk.fork();
            // Zero the sector only from the first unsynced batch on, because data that was synced
            // earlier survives a power loss.
            let start = (sector * 512).max(begins[0]);
            let zeros = vec![0; (sector * 512 + 512 - start) as usize];
            copy.open(FIRST, OpenMode::Existing).unwrap().write_at(&zeros, start).unwrap();
            let context = OpenContext::unclean(Offset(0), true, NOW);
            let (log, report) = open(&copy, LogConfig::default(), context);
            let left = contents(&log);
            assert_eq!(left, whole[..left.len()], "shift {shift}, sector {sector}: {report:?}");
            assert_eq!(
                left.len() < whole.len(),
                !report.truncations.is_empty(),
                "shift {shift}, sector {sector}"
            );
            // Recovery must truncate the log unless fewer than eight bytes were zeroed: the first
            // seven bytes of a base offset may already be zero.
            assert!(left.len() < whole.len() || zeros.len() < 8, "shift {shift}, sector {sector}");
        }
    }
}

#[test]
fn gaps_that_compaction_left_before_the_recovery_point_lose_nothing() {
    let disk = MemDisk::new();
    let size = records(2).bytes().len() as u64;
    let mut log = create(&disk, LogConfig { segment_bytes: 10 * size as u32, ..small() });
    for _ in 0..30 {
        append(&mut log, records(2));
    }
    sync(&mut log, &disk, SyncKind::Checkpoint);
    let bases: Vec<Offset> = log.segment_bases().collect();
    assert!(bases.len() >= 3);
    drop(log);
    // Create an offset gap by truncating the last two batches of the first segment.
    let first = disk.open(FIRST, OpenMode::Existing).unwrap();
    first.truncate(first.len().unwrap() - 2 * size).unwrap();
    first.sync_data().unwrap();
    disk.remove_file(&FIRST.replace(".log", ".index")).unwrap();
    // Test only recovery points after the missing batches: recovery would treat a gap above the
    // point as a lost unsynced write.
    for recovery_point in bases[1..].iter().copied().chain([Offset(60)]) {
        let context =
            OpenContext { gapless: true, ..OpenContext::unclean(recovery_point, true, NOW) };
        let (log, report) = open(&disk.fork(), small(), context);
        assert!(
            report.truncations.is_empty() && report.dropped_segments.is_empty(),
            "{recovery_point}: {report:?}"
        );
        assert_eq!(contents(&log).len(), 28, "{recovery_point}");
    }
}

#[test]
fn recovery_scans_only_after_the_recovery_point() {
    let disk = MemDisk::new();
    let mut log = create(&disk, LogConfig { index_interval_bytes: 1000, ..LogConfig::default() });
    for _ in 0..100 {
        append(&mut log, records(2).long(300));
    }
    sync(&mut log, &disk, SyncKind::Checkpoint);
    for _ in 0..5 {
        append(&mut log, records(2).long(300));
    }
    let size = records(2).long(300).bytes().len() as u64;
    flip(&disk, FIRST, 3 * size + 100);
    let config = LogConfig { index_interval_bytes: 1000, ..LogConfig::default() };
    let (log, report) = open(&disk, config, OpenContext::unclean(log.recovery_point(), false, NOW));
    assert!(report.is_quiet(), "{report:?}");
    assert!(report.scanned_bytes < 10 * size, "{} bytes", report.scanned_bytes);
    assert_eq!(log.log_end_offset(), Offset(210));
}

#[test]
fn a_log_end_below_the_recovery_point_is_reported() {
    let disk = MemDisk::new();
    let (mut log, size) = ten(&disk);
    sync(&mut log, &disk, SyncKind::Checkpoint);
    disk.open(FIRST, OpenMode::Existing).unwrap().truncate(6 * size).unwrap();
    let (_, report) =
        open(&disk, LogConfig::default(), OpenContext::unclean(log.recovery_point(), false, NOW));
    assert_eq!(report.missing_before, Some(Offset(20)));
}

#[test]
fn a_directory_with_another_topic_id_is_rejected() {
    let disk = MemDisk::new();
    ten(&disk);
    let context = OpenContext {
        topic_id: Some(headwater_base::Uuid(78)),
        ..OpenContext::unclean(Offset(0), false, NOW)
    };
    let error =
        Log::open(Arc::new(disk), DIR, LogConfig::default(), &context).map(|_| ()).unwrap_err();
    assert!(matches!(error, LogError::InconsistentTopicId { .. }));
}

/// Makes the next sync of a `.log` file fail, so that its pending writes never reach the disk.
fn fail_a_sync(disk: &MemDisk) {
    let kind = FaultKind::Sync;
    let error = std::io::ErrorKind::Other;
    disk.inject(Fault { kind, path: ".log".to_owned(), after: 0, times: 1, error });
}

/// Tests that a rolled segment's preallocated space is truncated again after a failed sync. The
/// first truncation may exist only in memory, and no later recovery checks the segment again.
#[test]
fn d4_a_length_that_a_failed_sync_left_in_memory_is_set_again() {
    let disk = MemDisk::new();
    let mut log = create(&disk, LogConfig { preallocate_bytes: 100_000, ..LogConfig::default() });
    append(&mut log, records(2));
    sync(&mut log, &disk, SyncKind::Checkpoint);
    let recovery_point = log.recovery_point();
    log.roll(NOW).unwrap();
    fail_a_sync(&disk);
    assert!(log.dirty(SyncKind::Data).unwrap().run(&disk).is_err());
    drop(log);
    disk.process_crash();
    let unclean = |recovery_point| OpenContext::unclean(recovery_point, true, NOW);
    let (mut log, _) = open(&disk, LogConfig::default(), unclean(recovery_point));
    append(&mut log, records(2));
    sync(&mut log, &disk, SyncKind::Checkpoint);
    let size = log.size_bytes().unwrap();
    for seed in 0..10 {
        let dark = disk.fork();
        dark.power_loss(seed);
        let (log, _) = open(&dark, LogConfig::default(), unclean(Offset(4)));
        assert_eq!(log.size_bytes().unwrap(), size, "{seed}");
    }
}

/// If the sync of one shutdown fails, the next clean shutdown must make the segment's truncated
/// length durable, even with no append in between.
#[test]
fn d4_a_length_that_a_failed_stop_left_in_memory_is_synced_by_the_next() {
    let disk = MemDisk::new();
    // Index every batch, so that the shutdown has no index entry left to write.
    let indexed = LogConfig { index_interval_bytes: 0, ..LogConfig::default() };
    let mut log = create(&disk, LogConfig { preallocate_bytes: 100_000, ..indexed.clone() });
    append(&mut log, records(2));
    append(&mut log, records(2).at(NOW + 1));
    sync(&mut log, &disk, SyncKind::Checkpoint);
    let recovery_point = log.recovery_point();
    fail_a_sync(&disk);
    log.close().unwrap_err();
    drop(log);
    disk.process_crash();
    let context = OpenContext::unclean(recovery_point, true, NOW);
    let (mut log, _) = open(&disk, indexed.clone(), context);
    log.close().unwrap();
    let size = log.size_bytes().unwrap();
    for seed in 0..10 {
        let dark = disk.fork();
        dark.power_loss(seed);
        let (log, _) = open(&dark, indexed.clone(), OpenContext::clean(NOW));
        assert_eq!(log.size_bytes().unwrap(), size, "{seed}");
    }
}

/// Recovery must rewrite a transaction index entry whose sync failed. If the entry were lost,
/// `read_committed` consumers would receive aborted records.
#[test]
fn d4_an_aborted_transaction_that_a_failed_sync_left_in_memory_is_written_again() {
    let disk = MemDisk::new();
    let mut log = create(&disk, LogConfig::default());
    append(&mut log, records(1));
    sync(&mut log, &disk, SyncKind::Checkpoint);
    append(&mut log, records(2).of(7, 0, 0).transactional());
    append_marker(&mut log, 7, 0, false);
    let kind = FaultKind::Sync;
    let error = std::io::ErrorKind::Other;
    disk.inject(Fault { kind, path: ".txnindex".to_owned(), after: 0, times: 1, error });
    assert!(log.dirty(SyncKind::Checkpoint).unwrap().run(&disk).is_err());
    drop(log);
    disk.process_crash();
    let unclean = |recovery_point| OpenContext::unclean(recovery_point, true, NOW);
    let (mut log, _) = open(&disk, LogConfig::default(), unclean(Offset(1)));
    let aborted = log.aborted_transactions(Offset(0), Offset(4)).unwrap();
    assert_eq!(aborted.len(), 1);
    sync(&mut log, &disk, SyncKind::Checkpoint);
    for seed in 0..10 {
        let dark = disk.fork();
        dark.power_loss(seed);
        let (log, _) = open(&dark, LogConfig::default(), unclean(Offset(4)));
        assert_eq!(log.aborted_transactions(Offset(0), Offset(4)).unwrap(), aborted, "{seed}");
    }
}

#[test]
fn d11_a_marker_rebuilds_a_damaged_or_missing_transaction_index() {
    let path = "t-0/00000000000000000000.txnindex";
    let damaged =
        |disk: &MemDisk| disk.open(path, OpenMode::Existing).unwrap().write_at(&[0x5a; 34], 0);
    let missing = |disk: &MemDisk| disk.remove_file(path);
    for harm in [&damaged as &dyn Fn(&MemDisk) -> std::io::Result<()>, &missing] {
        let disk = MemDisk::new();
        let mut log = create(&disk, LogConfig::default());
        append(&mut log, records(2).of(7, 0, 0).transactional());
        append_marker(&mut log, 7, 0, false);
        log.close().unwrap();
        drop(log);
        harm(&disk).unwrap();
        let (mut log, _) = open(&disk, LogConfig::default(), OpenContext::clean(NOW));
        append(&mut log, records(2).of(7, 0, 2).transactional());
        append_marker(&mut log, 7, 0, false);
        let aborted = log.aborted_transactions(Offset(0), Offset(6)).unwrap();
        let markers: Vec<Offset> = aborted.iter().map(|aborted| aborted.last_offset).collect();
        assert_eq!(markers, [Offset(2), Offset(5)]);
        append(&mut log, records(1));
    }
}

/// A checkpoint, roll or clean shutdown must not write an empty transaction index unless the
/// segment is known to have no aborts.
#[test]
fn d11_a_missing_transaction_index_is_not_replaced_by_an_empty_one() {
    let path = "t-0/00000000000000000000.txnindex";
    let checkpoint = |log: &mut Log, disk: &MemDisk| sync(log, disk, SyncKind::Checkpoint);
    let roll = |log: &mut Log, _: &MemDisk| {
        assert_eq!(append(log, records(9).long(80)).base_offset, Offset(4))
    };
    let close = |log: &mut Log, _: &MemDisk| log.close().unwrap();
    for step in [&checkpoint as &dyn Fn(&mut Log, &MemDisk), &roll, &close] {
        let disk = MemDisk::new();
        let config = LogConfig { segment_bytes: 1_000, ..LogConfig::default() };
        let mut log = create(&disk, config.clone());
        append(&mut log, records(2).of(7, 0, 0).transactional());
        append_marker(&mut log, 7, 0, false);
        log.close().unwrap();
        drop(log);
        disk.remove_file(path).unwrap();
        let (mut log, _) = open(&disk, config, OpenContext::clean(NOW));
        append(&mut log, records(1));
        step(&mut log, &disk);
        assert_eq!(log.aborted_transactions(Offset(0), Offset(3)).unwrap().len(), 1);
    }
}

/// Recovery must rewrite batches that a failed sync left in the page cache, where they are readable
/// after a restart but not on disk.
#[test]
fn d4_what_a_failed_sync_left_in_the_page_cache_is_written_again() {
    let disk = MemDisk::new();
    let mut log = create(&disk, LogConfig::default());
    append(&mut log, records(2).long(300));
    sync(&mut log, &disk, SyncKind::Data);
    append(&mut log, records(2).long(300));

    let fault = Fault {
        kind: FaultKind::Sync,
        path: String::new(),
        after: 0,
        times: 1,
        error: std::io::ErrorKind::Other,
    };
    disk.inject(fault);
    assert!(log.dirty(SyncKind::Data).unwrap().run(&disk).is_err());

    drop(log);
    disk.process_crash();
    let (mut log, _) =
        open(&disk, LogConfig::default(), OpenContext::unclean(Offset(0), true, NOW));
    assert_eq!(log.log_end_offset(), Offset(4));
    sync(&mut log, &disk, SyncKind::Data);
    assert_eq!(log.durable_offset(), Offset(4));

    for seed in 0..10 {
        let dark = disk.fork();
        dark.power_loss(seed);
        let (log, _) =
            open(&dark, LogConfig::default(), OpenContext::unclean(Offset(0), true, NOW));
        assert_eq!(log.log_end_offset(), Offset(4), "{seed}");
    }
}
