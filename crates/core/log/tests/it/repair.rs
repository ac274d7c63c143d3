//! Tests that indexes and other files derived from the record batches are rebuilt if they are
//! missing or corrupt (failure case D11).

use headwater_base::Offset;
use headwater_log::disk::{Fault, FaultKind};
use headwater_log::{
    Disk, Log, LogConfig, LogError, MemDisk, OpenContext, OpenMode, ReadError, SyncKind,
};

use crate::support::*;

/// A log with several segments, producers, epochs and aborted transactions.
fn populated_log(disk: &MemDisk) -> Log {
    let mut log = create(disk, small());
    for round in 0..30 {
        log.assign_epoch(headwater_base::LeaderEpoch(round / 10));
        let append = |log: &mut Log, spec: Spec| {
            let epoch = headwater_base::LeaderEpoch(round / 10);
            let context = headwater_log::AppendContext::client(epoch, NOW);
            log.append_as_leader(&mut spec.bytes(), &context).unwrap();
        };
        append(
            &mut log,
            records(2).of(1, 0, 2 * round).at(1000 + i64::from(round)).transactional(),
        );
        append(&mut log, records(2).at(2000 + i64::from(round)));
        append(&mut log, records(1).of(2, 0, round).at(3000 + i64::from(round)));
        let context = headwater_log::AppendContext {
            leader_epoch: headwater_base::LeaderEpoch(round / 10),
            origin: headwater_log::Origin::Coordinator,
            transaction_version: 0,
            now_ms: NOW,
        };
        log.append_as_leader(&mut marker(1, 0, round % 3 != 0, 0), &context).unwrap();
    }
    log
}

/// Formats the log's records, leader epochs, producer state, aborted transactions and timestamp
/// lookups as text, so that tests can compare two logs.
fn lookup_results(log: &Log) -> String {
    let end = log.log_end_offset();
    let mut text = format!("{:?}\n{:?}\n", contents(log), log.epochs());
    for (id, entry) in log.producers().iter() {
        // Leave the producer's last batch timestamp out of the comparison, because a producer
        // snapshot stores the last transaction marker's timestamp instead.
        let last = entry.last_batch().map(|batch| (batch.first_offset(), batch.last_offset));
        text += &format!(
            "{id} {} {} {} {last:?}\n",
            entry.epoch,
            entry.last_sequence(),
            entry.last_timestamp
        );
    }
    text += &format!("{:?}\n", log.aborted_transactions(Offset(0), end).unwrap());
    text += &format!("{:?}\n", log.aborted_transactions(Offset(40), Offset(60)).unwrap());
    for at in (0..4000).step_by(50) {
        text += &format!("{:?}\n", log.plan_time_search().offset_for_timestamp(at).unwrap());
    }
    text + &format!(
        "{:?} {:?}",
        log.plan_time_search().max_timestamp().unwrap(),
        log.last_stable_offset(end)
    )
}

type Damage = fn(&MemDisk, &str);

const DAMAGES: [(&str, Damage); 7] = [
    ("missing", |disk, path| disk.remove_file(path).unwrap()),
    ("empty", |disk, path| disk.open(path, OpenMode::Existing).unwrap().truncate(0).unwrap()),
    ("short", |disk, path| {
        let file = disk.open(path, OpenMode::Existing).unwrap();
        let len = file.len().unwrap();
        file.truncate(len / 2).unwrap();
    }),
    ("zeros", |disk, path| {
        let file = disk.open(path, OpenMode::Existing).unwrap();
        let len = file.len().unwrap() as usize;
        file.write_at(&vec![0; len], 0).unwrap();
    }),
    ("ones", |disk, path| {
        let file = disk.open(path, OpenMode::Existing).unwrap();
        let len = file.len().unwrap() as usize;
        file.write_at(&vec![0xff; len], 0).unwrap();
    }),
    ("garbage", |disk, path| {
        let file = disk.open(path, OpenMode::Existing).unwrap();
        let mut rng = Rng(path.len() as u64);
        let bytes: Vec<u8> = (0..file.len().unwrap() + 5).map(|_| rng.below(256) as u8).collect();
        file.write_at(&bytes, 0).unwrap();
    }),
    ("preallocated", |disk, path| {
        let file = disk.open(path, OpenMode::Existing).unwrap();
        let len = file.len().unwrap();
        file.truncate(len + 34 * 24 * 12).unwrap();
    }),
];

const KINDS: [&str; 5] =
    [".index", ".timeindex", ".txnindex", ".snapshot", "leader-epoch-checkpoint"];

fn contexts(recovery_point: Offset) -> [(&'static str, OpenContext); 3] {
    [
        ("clean", OpenContext::clean(NOW)),
        ("from the start", OpenContext::unclean(Offset(0), false, NOW)),
        ("from the recovery point", OpenContext::unclean(recovery_point, true, NOW)),
    ]
}

#[test]
fn d11_missing_and_garbage_files_are_built_again() {
    let disk = MemDisk::new();
    let mut log = populated_log(&disk);
    let expected = lookup_results(&log);
    log.close().unwrap();
    let recovery_point = log.recovery_point();
    assert_eq!(recovery_point, log.log_end_offset());
    assert!(log.segment_count() > 4);

    for kind in KINDS {
        let victims: Vec<String> =
            files(&disk).into_iter().filter(|name| name.ends_with(kind)).collect();
        assert!(!victims.is_empty(), "{kind}");
        for (what, damage) in DAMAGES {
            for (how, context) in contexts(recovery_point) {
                // Test a shortened index only with a full recovery scan: if it lost whole entries
                // at its end, it still looks valid.
                let shorter = match kind {
                    ".txnindex" => matches!(what, "empty" | "short"),
                    ".timeindex" => what == "short",
                    _ => false,
                };
                if shorter && how != "from the start" {
                    continue;
                }

                let copy = disk.fork();
                victims.iter().for_each(|name| damage(&copy, &format!("{DIR}/{name}")));
                let (log, _) = open(&copy, small(), context);
                assert_eq!(lookup_results(&log), expected, "{kind} {what}, {how}");
            }
        }
    }
}

/// A non-blocking lookup may fail with a cache miss at any point, and is then retried.
#[test]
fn a_failed_lookup_leaves_no_partial_index() {
    let disk = MemDisk::new();
    // Use large segments, so that scanning one takes several reads. Opening the log reads only the
    // last segment.
    let config =
        LogConfig { index_interval_bytes: 100, segment_bytes: 1_500_000, ..LogConfig::default() };
    let mut log = create(&disk, config.clone());
    for index in 0..60 {
        append(&mut log, records(2).long(20_000).at(1_000 + index));
    }
    let expected = lookup_results(&log);
    let end = log.log_end_offset();
    log.close().unwrap();

    let mut failed = 0;
    for (without_index, after) in
        [false, true].into_iter().flat_map(|it| (0..12).map(move |after| (it, after)))
    {
        let copy = disk.fork();
        if without_index {
            copy.remove_file("t-0/00000000000000000000.index").unwrap();
        }
        let (log, _) = open(&copy, config.clone(), OpenContext::clean(NOW));

        let error = std::io::ErrorKind::WouldBlock;
        copy.inject(Fault {
            kind: FaultKind::Read,
            path: "t-0".to_owned(),
            after,
            times: 1,
            error,
        });
        match log.read(Offset(60), 1, true, end) {
            Ok(found) => assert!(found.is_some()),
            Err(ReadError::Log(error @ LogError::Io { .. })) => {
                assert!(error.is_not_cached());
                failed += 1;
            }
            Err(error) => panic!("{error}"),
        }

        copy.heal();
        assert_eq!(
            lookup_results(&log),
            expected,
            "without an index: {without_index}, after {after} reads"
        );
    }

    assert!(failed > 5, "{failed}");
}

#[test]
fn d11_one_flipped_bit_in_an_index_changes_no_result() {
    let disk = MemDisk::new();
    let mut log = populated_log(&disk);
    let expected = lookup_results(&log);
    log.close().unwrap();
    let mut rng = Rng(1);
    for kind in [".index", ".timeindex"] {
        let victims: Vec<String> =
            files(&disk).into_iter().filter(|name| name.ends_with(kind)).collect();
        for name in victims {
            let path = format!("{DIR}/{name}");
            let len = disk.open(&path, OpenMode::Existing).unwrap().len().unwrap();
            for _ in 0..20 {
                let copy = disk.fork();
                flip(&copy, &path, rng.below(len));
                let (log, _) = open(&copy, small(), OpenContext::clean(NOW));
                assert_eq!(lookup_results(&log), expected, "{name}");
            }
        }
    }
}

/// Checks a read from each offset of the first segment, without the positions that an earlier read
/// has cached.
fn assert_reads_whole_batches(log: &Log, case: &str) {
    for from in (0..log.segment_bases().nth(1).unwrap().0).map(Offset) {
        log.close_idle().unwrap();
        let slice = log.read(from, 500, true, log.log_end_offset()).unwrap().unwrap();
        assert!(slice.base_offset <= from, "{case}: offset {from} is skipped");
        let mut bytes = vec![0; slice.len as usize];
        slice.file.read_at(&mut bytes, slice.position).unwrap();
        for batch in headwater_records::batches(&bytes) {
            assert!(
                batch.is_ok_and(|it| it.last_offset() < slice.end_offset_bound),
                "{case}: from {from}"
            );
        }
    }
}

#[test]
fn d11_an_index_that_changes_after_it_was_loaded_hides_no_batch() {
    let disk = MemDisk::new();
    populated_log(&disk).close().unwrap();
    let path = format!("{DIR}/00000000000000000000.index");
    let check = |case: &str, change: &dyn Fn(&MemDisk)| {
        let copy = disk.fork();
        let (log, _) = open(&copy, small(), OpenContext::clean(NOW));
        assert_reads_whole_batches(&log, "intact");
        log.close_idle().unwrap();
        change(&copy);
        assert_reads_whole_batches(&log, case);
    };
    for bit in 0..8 * disk.open(&path, OpenMode::Existing).unwrap().len().unwrap() {
        check(&format!("bit {bit}"), &|copy| copy.flip_bit(&path, bit).unwrap());
    }
    for (name, damage) in DAMAGES {
        check(name, &|copy| damage(copy, &path));
    }
}

#[test]
fn d11_all_files_except_the_segments_can_be_rebuilt() {
    let disk = MemDisk::new();
    let mut log = populated_log(&disk);
    let expected = lookup_results(&log);
    log.close().unwrap();
    for name in files(&disk).iter().filter(|name| !name.ends_with(".log")) {
        disk.remove_file(&format!("{DIR}/{name}")).unwrap();
    }
    for (how, context) in contexts(log.recovery_point()) {
        let (log, _) = open(&disk.fork(), small(), context);
        assert_eq!(lookup_results(&log), expected, "{how}");
    }
}

#[test]
fn leftovers_of_interrupted_operations_are_swept() {
    let disk = MemDisk::new();
    let mut log = populated_log(&disk);
    let expected = lookup_results(&log);
    log.close().unwrap();
    let bases: Vec<i64> = log.segment_bases().map(|base| base.0).collect();

    let touch =
        |name: &str| disk.open(&format!("{DIR}/{name}"), OpenMode::Create).map(|_| ()).unwrap();
    touch("00000000000000000500.index");
    touch("00000000000000000007.log.deleted");
    touch("00000000000000000007.timeindex.cleaned");
    touch("leader-epoch-checkpoint.tmp");
    touch("00000000000000000000-0000000000.checkpoint.deleted");

    // Simulate a finished compaction by merging the second and third segments into one file.
    let read = |base: i64| {
        let path = format!("{DIR}/{base:020}.log");
        headwater_log::disk::read_whole(&disk, &path, 1 << 20).unwrap().unwrap()
    };
    let both = [read(bases[1]), read(bases[2])].concat();
    let swap = format!("{DIR}/{:020}.log.swap", bases[1]);

    // Remove the leftover `.cleaned` file. Otherwise recovery would treat the compaction as
    // unfinished and discard the `.swap` segment.
    disk.remove_file(&format!("{DIR}/00000000000000000007.timeindex.cleaned")).unwrap();
    disk.open(&swap, OpenMode::Create).unwrap().write_at(&both, 0).unwrap();

    let (log, report) = open(&disk, small(), OpenContext::clean(NOW));
    assert_eq!(lookup_results(&log), expected);
    assert_eq!(log.segment_count(), bases.len() - 1);
    assert!(report.swept.len() >= 4, "{report:?}");

    let odd = |name: &&String| {
        name.contains(".swap") || name.ends_with(".deleted") || name.ends_with(".tmp")
    };
    let left: Vec<String> = files(&disk).iter().filter(odd).cloned().collect();
    assert_eq!(left, ["00000000000000000000-0000000000.checkpoint.deleted"], "the quorum's own");
}

#[test]
fn no_batches_are_scanned_after_a_clean_shutdown() {
    let disk = MemDisk::new();
    let mut log = create(&disk, LogConfig::default());
    for _ in 0..2000 {
        append(&mut log, records(2).long(300));
    }
    sync(&mut log, &disk, SyncKind::Data);
    log.close().unwrap();
    let size = log.size_bytes().unwrap();
    let before = disk.stats();
    let (_, report) = open(&disk, LogConfig::default(), OpenContext::clean(NOW));
    let after = disk.stats();
    assert!(report.is_quiet());
    assert!(
        after.bytes_read - before.bytes_read < size / 50,
        "{}",
        after.bytes_read - before.bytes_read
    );
    assert_eq!(after.changes, before.changes, "and nothing is written");
}

/// A zeroed time index looks like unused preallocated space, but a non-empty offset index shows
/// that it had entries.
#[test]
fn d11_a_zeroed_time_index_is_rebuilt() {
    let disk = MemDisk::new();
    let config = LogConfig { index_interval_bytes: 100, ..LogConfig::default() };
    let mut log = create(&disk, config.clone());
    for index in 0..20 {
        append(&mut log, records(2).long(200).at(1_000 - index));
    }
    sync(&mut log, &disk, SyncKind::Checkpoint);
    let recovery_point = log.recovery_point();
    let end = log.log_end_offset();
    drop(log);
    let file = disk.open("t-0/00000000000000000000.timeindex", OpenMode::Existing).unwrap();
    assert!(!file.is_empty().unwrap());
    file.write_at(&vec![0; file.len().unwrap() as usize], 0).unwrap();
    let (log, _) = open(&disk, config, OpenContext::unclean(recovery_point, true, NOW));
    assert_eq!(log.log_end_offset(), end);
    let found =
        log.plan_time_search().offset_for_timestamp(1_000).unwrap().map(|(found, _)| found.offset);
    assert_eq!(found, Some(Offset(0)));
}

/// An empty log, such as one that was moved after all its records were deleted, must not reuse
/// offsets, even without a checkpoint.
#[test]
fn d11_an_empty_log_keeps_its_end_offset() {
    let disk = MemDisk::new();
    let mut log = create(&disk, small());
    append(&mut log, records(3));
    log.truncate_fully_and_start_at(Offset(100), NOW).unwrap();
    log.close().unwrap();
    drop(log);
    for context in [OpenContext::clean(NOW), OpenContext::unclean(Offset(0), true, NOW)] {
        let (log, _) = open(&disk, small(), context);
        assert_eq!((log.log_start_offset(), log.log_end_offset()), (Offset(100), Offset(100)));
    }
}
