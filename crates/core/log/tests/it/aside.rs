//! Tests that data which recovery removes from a log is saved in separate files, reported, and
//! deleted after a week.

use std::io::ErrorKind;

use headwater_base::Offset;
use headwater_log::aside::KEPT_MS;
use headwater_log::disk::{Fault, FaultKind, read_whole};
use headwater_log::{
    Disk, Log, LogConfig, LogError, MemDisk, OpenContext, OpenMode, SetAside, SyncKind,
};
use headwater_records::{BatchBuilder, BatchOptions};

use crate::support::*;

const FIRST: &str = "t-0/00000000000000000000.log";

fn whole(disk: &MemDisk, path: &str) -> Vec<u8> {
    read_whole(disk, path, 1 << 20).unwrap().unwrap_or_else(|| panic!("{path} is missing"))
}

fn truncate_end(disk: &MemDisk, path: &str, bytes: u64) {
    let file = disk.open(path, OpenMode::Existing).unwrap();
    file.truncate(file.len().unwrap() - bytes).unwrap();
}

fn filled(disk: &MemDisk, config: LogConfig, batches: usize) -> Log {
    let mut log = create(disk, config);
    for _ in 0..batches {
        append(&mut log, records(2));
    }
    log
}

/// A log of several segments of which the first lacks its last batch.
fn with_gap(disk: &MemDisk) -> Vec<(i64, i32)> {
    let log = filled(disk, small(), 40);
    assert!(log.segment_count() > 2);
    let second = log.segment_bases().nth(1).unwrap();
    let mut left = contents(&log);
    left.retain(|(base, _)| *base != second.0 - 2);
    truncate_end(disk, FIRST, records(2).bytes().len() as u64);
    left
}

#[test]
fn gaps_between_segments_are_attributed_to_compaction_at_any_recovery_point() {
    for clean_shutdown in [true, false] {
        for power_lost in [false, true] {
            let disk = MemDisk::new();
            let left = with_gap(&disk);
            let context =
                OpenContext { clean_shutdown, ..OpenContext::unclean(Offset(0), power_lost, NOW) };
            let (log, report) = open(&disk, small(), context);
            assert!(
                report.truncations.is_empty() && report.dropped_segments.is_empty(),
                "{report:?}"
            );
            assert_eq!((contents(&log), report.set_aside), (left, Vec::new()));
        }
    }
}

#[test]
fn a_follower_of_a_compacted_log_leaves_no_gap_between_segments() {
    let disk = MemDisk::new();
    let mut log = create(&disk, small());
    for base_offset in (0..40).map(|number| Offset(number * 10)) {
        let mut builder =
            BatchBuilder::new(BatchOptions { base_offset, ..BatchOptions::default() });
        builder.append(NOW, Some(b"key"), Some(&[7; 200]), &[]);
        log.append_as_follower(&builder.build(), NOW).unwrap();
    }
    assert!(log.segment_bases().count() > 2);
    sync(&mut log, &disk, SyncKind::Data);
    disk.power_loss(1);
    let context = OpenContext { gapless: true, ..OpenContext::unclean(Offset(0), true, NOW) };
    assert_eq!(open(&disk, small(), context).0.log_end_offset(), Offset(391));
}

#[test]
fn a_gap_in_an_uncompacted_log_is_a_loss_and_later_segments_are_set_aside() {
    let disk = MemDisk::new();
    let left = with_gap(&disk);
    let before: Vec<(String, Vec<u8>)> = files(&disk)
        .into_iter()
        .filter(|name| name.ends_with(".log"))
        .map(|name| (name.clone(), whole(&disk, &format!("{DIR}/{name}"))))
        .collect();
    let context = OpenContext { gapless: true, ..OpenContext::unclean(Offset(0), true, NOW) };
    let (log, report) = open(&disk, small(), context);
    let end = log.log_end_offset();
    assert_eq!(contents(&log), left[..end.0 as usize / 2]);
    assert_eq!(report.dropped_segments.len(), before.len() - 1);
    assert_eq!(report.set_aside.len(), before.len() - 1);
    for (name, bytes) in &before[1..] {
        let offset = Offset(name[..20].parse().unwrap());
        let kept = report.set_aside.iter().find(|kept| kept.offset == offset).unwrap();
        assert_eq!((kept.bytes, &whole(&disk, &kept.file)), (bytes.len() as u64, bytes));
        assert!(
            report.lines().iter().any(|line| line.starts_with(&kept.file)),
            "{:?}",
            report.lines()
        );
    }
}

/// Recovers a log whose last batch is partially written. Returns the log, the file in which
/// recovery saved the truncated data, and the bytes of the partial batch.
fn torn(disk: &MemDisk) -> (Log, SetAside, Vec<u8>) {
    drop(filled(disk, LogConfig::default(), 5));
    disk.sync_dir("").unwrap();
    truncate_end(disk, FIRST, 7);
    let size = records(2).bytes().len();
    let tail = whole(disk, FIRST)[4 * size..].to_vec();
    // Add unused preallocated space after the torn batch.
    let file = disk.open(FIRST, OpenMode::Existing).unwrap();
    file.truncate(file.len().unwrap() + 5000).unwrap();
    let (log, report) =
        open(disk, LogConfig::default(), OpenContext::unclean(Offset(0), true, NOW));
    let [kept] = &report.set_aside[..] else { panic!("{report:?}") };
    (log, kept.clone(), tail)
}

#[test]
fn a_torn_tail_is_set_aside_without_trailing_zeros() {
    let disk = MemDisk::new();
    let (log, kept, tail) = torn(&disk);
    assert_eq!((log.log_end_offset(), kept.offset), (Offset(8), Offset(8)));
    assert_eq!(whole(&disk, &kept.file), tail);
    // Check that both the truncation and the file that preserves the truncated bytes survive a
    // power loss.
    drop(log);
    for seed in 0..20 {
        let dark = disk.fork();
        dark.power_loss(seed);
        assert_eq!(whole(&dark, &kept.file), tail, "{seed}");
    }
}

#[test]
fn set_aside_files_are_reported_at_each_startup_and_deleted_after_a_week() {
    let disk = MemDisk::new();
    let (mut log, kept, _) = torn(&disk);
    log.close().unwrap();
    drop(log);
    let at = |now_ms| open(&disk.fork(), LogConfig::default(), OpenContext::clean(now_ms));
    let (mut log, report) = at(NOW + KEPT_MS - 1);
    assert_eq!(report.set_aside, std::slice::from_ref(&kept));
    assert_eq!((report.is_quiet(), report.lines().len()), (true, 1));
    // A set-aside file also expires without a restart: the broker's retention check finds it once
    // it is a week old.
    assert_eq!(log.take_old_set_aside(NOW + KEPT_MS - 1), []);
    assert_eq!(log.take_old_set_aside(NOW + KEPT_MS), std::slice::from_ref(&kept));
    let (_, report) = open(&disk, LogConfig::default(), OpenContext::clean(NOW + KEPT_MS));
    assert!(report.lines().is_empty(), "{report:?}");
    assert!(!disk.exists(&kept.file).unwrap());
}

#[test]
fn a_full_disk_does_not_keep_a_log_with_a_torn_write_from_opening() {
    let disk = MemDisk::new();
    drop(filled(&disk, LogConfig::default(), 5));
    truncate_end(&disk, FIRST, 7);
    let full = Fault {
        kind: FaultKind::Write,
        path: "aside".to_owned(),
        after: 0,
        times: 1,
        error: ErrorKind::StorageFull,
    };
    disk.inject(full);
    let (log, report) =
        open(&disk, LogConfig::default(), OpenContext::unclean(Offset(0), false, NOW));
    assert_eq!((log.log_end_offset(), report.set_aside.len()), (Offset(8), 0));
    assert!(report.lines()[0].contains("no room to keep them"), "{:?}", report.lines());
    assert!(!files(&disk).iter().any(|name| name.contains("aside")), "{:?}", files(&disk));
}

#[test]
fn a_corrupt_swap_file_does_not_delete_its_source_segments() {
    let disk = MemDisk::new();
    let log = filled(&disk, small(), 40);
    let second = log.segment_bases().nth(1).unwrap();
    drop(log);
    // Simulate a kill while the first two segments are being replaced: the first is already renamed
    // to `.deleted`.
    let swap = format!("{FIRST}.swap");
    let copy = disk.open(&swap, OpenMode::CreateNew).unwrap();
    let old = format!("{DIR}/{:020}.log", second.0);
    copy.write_at(&[whole(&disk, FIRST), whole(&disk, &old)].concat(), 0).unwrap();
    disk.rename(FIRST, &format!("{FIRST}.deleted")).unwrap();
    let context = OpenContext::unclean(Offset(0), false, NOW);
    let expected = contents(&open(&disk.fork(), small(), context).0);
    assert_eq!(expected.len(), 40);
    flip(&disk, &swap, 300);
    let before = files(&disk);
    let error = Log::open(std::sync::Arc::new(disk.clone()), DIR, small(), &context)
        .map(|_| ())
        .unwrap_err();
    assert!(matches!(error, LogError::Corrupt { .. }), "{error}");
    assert_eq!(files(&disk), before);
}
