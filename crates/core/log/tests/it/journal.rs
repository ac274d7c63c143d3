//! The journal: what it takes, what a replay restores, and what counts as a loss.

use std::sync::Arc;

use headwater_base::Offset;
use headwater_log::disk::{Fault, FaultKind, read_whole, replace_whole};
use headwater_log::journal::{self, FILE, Journal, JournalLimits, JournalLoss, Replayed, replay};
use headwater_log::{Disk, Log, LogConfig, MemDisk, OpenContext, SyncKind};

use crate::support::{DIR, NOW, Rng, append, create, open, read_all, records, sync, try_append};

const SEGMENT: &str = "t-0/00000000000000000000.log";
const META: &[u8] = b"#\n#\ncluster.id=c\nnode.id=1\nother=kept\nversion=1\n";
const LIMITS: JournalLimits = JournalLimits { bytes: 8192, logs: 1 };
const HEADER_BYTES: usize = 4096;

fn read(disk: &MemDisk, path: &str) -> Vec<u8> {
    read_whole(disk, path, u64::MAX).unwrap().unwrap()
}

/// A formatted disk, and a log with one synced record.
fn prepare() -> (MemDisk, Log) {
    let disk = MemDisk::new();
    replace_whole(&disk, "meta.properties", META).unwrap();
    let mut log = create(&disk, LogConfig::default());
    append(&mut log, records(1));
    assert!(log.small_append().is_none(), "the segment's name is not durable");
    sync(&mut log, &disk, SyncKind::Data);
    (disk, log)
}

/// Appends a record and commits it through the journal.
fn write(log: &mut Log, journal: &mut Journal) -> Option<()> {
    try_append(log, records(1).long(300).bytes(), headwater_log::Origin::Client).ok()?;
    let (append, plan) = log.small_append()?;
    (journal.add(&append) && journal.commit().is_ok()).then(|| log.mark_durable(&plan))
}

fn sync_segment(journal: &mut Journal) -> Option<()> {
    journal.unsynced_segment(DIR)?.sync_data().ok().map(|()| journal.mark_synced(DIR))
}

fn with_entries(count: u64) -> (MemDisk, Log, Journal) {
    let (disk, mut log) = prepare();
    let mut journal = Journal::create(Arc::new(disk.clone()), LIMITS, 7).unwrap();
    (0..count).for_each(|_| write(&mut log, &mut journal).unwrap());
    (disk, log, journal)
}

fn recover(disk: &MemDisk) -> Log {
    let replayed = replay(disk).unwrap();
    assert!(replayed.loss.is_none() && replayed.mismatched.is_empty(), "{replayed:?}");
    assert!(!disk.exists(FILE).unwrap() && read(disk, "meta.properties") == META);
    open(disk, LogConfig::default(), OpenContext::unclean(Offset::ZERO, true, NOW)).0
}

#[test]
fn d16_durable_records_survive_every_crash_point_of_a_journal_and_its_replay() {
    let lifetime = |disk: &MemDisk, log: &mut Log| {
        let mut journal = Journal::create(Arc::new(disk.clone()), LIMITS, 7).ok()?;
        for step in 0..6 {
            write(log, &mut journal)?;
            if step == 1 {
                sync_segment(&mut journal)?;
                journal.release(DIR).ok()?;
            } else if step == 3 {
                sync_segment(&mut journal)?;
                assert!(journal.reset(8).ok()?);
            }
        }
        journal.close().and_then(|()| journal::remove(disk)).ok()
    };

    for seed in headwater_testkit::seeds(24) {
        for point in 0.. {
            let (disk, mut log) = prepare();
            disk.fail_after_changes(point);
            let is_complete = lifetime(&disk, &mut log).is_some();
            disk.power_loss(seed * 1000 + point);

            disk.fail_after_changes(seed % 14);
            let _ = replay(&disk);
            disk.power_loss(seed);

            // A broker that knows no journal opens the directory only if it needs none.
            if read(&disk, "meta.properties") == META {
                let _ = disk.remove_file(FILE);
            }
            let end = recover(&disk).log_end_offset();
            assert!(end >= log.durable_offset(), "seed {seed}, point {point}");
            if is_complete {
                break;
            }
        }
    }
}

#[test]
fn d16_other_brokers_are_kept_out_exactly_while_the_journal_is_needed() {
    const WITH_ID: &[u8] = b"#\n#\ncluster.id=c\ndirectory.id=kSpmkMJRTTyXWJm8PyPCrQ\nversion=1\n";
    const METADATA_LOG: &str = "__cluster_metadata-0";

    for (has_metadata_log, seed) in [false, true].into_iter().cycle().zip(0..16) {
        let stops_kafka = |disk: &MemDisk| match has_metadata_log {
            true => disk.list(METADATA_LOG).unwrap().iter().any(|it| it.name.ends_with(".cleaned")),
            false => disk.exists(METADATA_LOG).unwrap(),
        };

        for point in 0.. {
            let disk = MemDisk::new();
            if has_metadata_log {
                disk.create_dir(METADATA_LOG).unwrap();
            }
            replace_whole(&disk, "meta.properties", WITH_ID).unwrap();

            disk.fail_after_changes(point);
            let is_complete = Journal::create(Arc::new(disk.clone()), LIMITS, 7)
                .inspect(|_| assert!(read(&disk, "meta.properties").ends_with(b"version=01\n")))
                .and_then(|journal| journal.close().and_then(|()| journal::remove(&disk)))
                .is_ok();
            disk.power_loss(seed * 1000 + point);

            let needs_journal = read(&disk, "meta.properties") != WITH_ID;
            assert!(stops_kafka(&disk) || !needs_journal, "seed {seed}, point {point}");
            assert!(!(is_complete && stops_kafka(&disk)), "seed {seed}");

            assert_eq!(replay(&disk).unwrap(), Replayed::default());
            assert!(!stops_kafka(&disk) && read(&disk, "meta.properties") == WITH_ID);
            if is_complete {
                break;
            }
        }
    }
}

#[test]
fn a_small_append_waits_for_the_large_one_or_the_roll_before_it() {
    let (disk, mut log, mut journal) = with_entries(1);
    append(&mut log, records(1).long(20_000));
    drop(log.dirty(SyncKind::Data));
    assert!(write(&mut log, &mut journal).is_none());
    sync(&mut log, &disk, SyncKind::Data);
    write(&mut log, &mut journal).unwrap();

    log.roll(NOW).unwrap();
    assert!(write(&mut log, &mut journal).is_none());
    sync(&mut log, &disk, SyncKind::Data);
    write(&mut log, &mut journal).unwrap();

    let written = read_all(&log);
    disk.forget_unsynced("t-0/00000000000000000005.log");
    disk.power_loss(1);
    assert_eq!(read_all(&recover(&disk)), written);
}

#[test]
fn a_full_journal_on_a_full_disk_can_release_a_log_for_its_truncation() {
    let (disk, mut log, mut journal) = with_entries(0);
    while write(&mut log, &mut journal).is_some() {}
    assert!(journal.is_full() && !journal.reset(8).unwrap());

    disk.set_capacity(disk.used());
    sync_segment(&mut journal).unwrap();
    journal.release(DIR).unwrap();
    assert_eq!(read(&disk, FILE).len(), LIMITS.bytes);

    log.truncate_to(Offset(2), NOW).unwrap();
    disk.power_loss(1);
    assert_eq!(recover(&disk).log_end_offset(), Offset(2));
}

#[test]
fn d4_a_failed_sync_is_not_repeated() {
    let (disk, mut log, mut journal) = with_entries(1);
    let error = std::io::ErrorKind::StorageFull;
    disk.inject(Fault { kind: FaultKind::Sync, path: FILE.to_owned(), after: 0, times: 1, error });
    assert!(write(&mut log, &mut journal).is_none());

    let syncs = disk.stats().file_syncs;
    assert!(write(&mut log, &mut journal).is_none());
    assert!(!journal.close().unwrap_err().is_passing());
    assert_eq!(disk.stats().file_syncs, syncs);
}

#[test]
fn nothing_is_committed_to_a_deleted_file() {
    for path in [FILE, SEGMENT] {
        let (disk, mut log, mut journal) = with_entries(1);
        disk.remove_file(path).unwrap();
        assert!(write(&mut log, &mut journal).is_none(), "{path}");
    }
}

#[test]
fn damage_before_the_last_block_is_a_loss_until_the_journal_is_removed() {
    let (disk, mut log, mut journal) = with_entries(3);
    let before = read(&disk, FILE);
    write(&mut log, &mut journal).unwrap();
    let whole = read(&disk, FILE);
    // The salt starts with seven zeros.
    let last_block = before.iter().zip(&whole).position(|(old, new)| old != new).unwrap() - 7;

    for seed in headwater_testkit::seeds(300) {
        let mut rng = Rng(seed);
        let disk = disk.fork();
        let block_bits = 8 * (last_block - HEADER_BYTES) as u64;
        match seed % 4 {
            0 => disk.flip_bit(FILE, rng.below(8 * 36)),
            1 => replace_whole(&disk, FILE, &whole[..rng.below(8192) as usize]),
            _ => disk.flip_bit(FILE, 8 * HEADER_BYTES as u64 + rng.below(block_bits)),
        }
        .unwrap();
        assert!(matches!(replay(&disk).unwrap().loss, Some(JournalLoss::Damaged(_))), "{seed}");

        disk.power_loss(seed);
        assert_eq!(replay(&disk).unwrap().loss, Some(JournalLoss::Missing));
        journal::remove(&disk).unwrap();
        assert_eq!(replay(&disk).unwrap(), Replayed::default());
    }
}

#[test]
fn a_replaced_segment_is_reported_and_not_overwritten() {
    for other in [vec![], vec![0xAB; 2000]] {
        let (disk, ..) = with_entries(2);
        replace_whole(&disk, SEGMENT, &other).unwrap();
        for seed in 0..3 {
            assert_eq!(replay(&disk).unwrap().mismatched, [DIR.to_owned()].into());
            assert!(read(&disk, SEGMENT) == other && read(&disk, "meta.properties") != META);
            disk.power_loss(seed);
        }
        assert_eq!(read(&disk, ".headwater_journal.mismatched"), b"t-0\n");

        Journal::create(Arc::new(disk.clone()), LIMITS, 8).unwrap();
        assert_eq!(replay(&disk).unwrap(), Replayed::default());
    }
}

/// The fixture has an append to `u-0` and its release, and two consecutive appends to `t-0`.
#[test]
fn format_1_is_replayed() {
    let disk = MemDisk::new();
    disk.create_dir(DIR).unwrap();
    for meta in ["version=01\n", "version=1-headwater-journal\n"] {
        replace_whole(&disk, "t-0/00000000000000000005.log", b"synced").unwrap();
        replace_whole(&disk, "meta.properties", meta.as_bytes()).unwrap();
        replace_whole(&disk, FILE, include_bytes!("journal-1.bin")).unwrap();

        assert_eq!(replay(&disk).unwrap(), Replayed { restored: 1, ..Replayed::default() });
        assert_eq!(read(&disk, "t-0/00000000000000000005.log"), b"synced first second");
    }
}
