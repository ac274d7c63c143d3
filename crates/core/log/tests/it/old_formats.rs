//! Segments of message formats 0 and 1, which Apache Kafka wrote
//! (`conformance/oracles/records/OldFormats.java`).

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use headwater_base::{LeaderEpoch, Offset};
use headwater_log::compact::{Compaction, CompactionLimits, Step};
use headwater_log::{
    Append, AppendContext, AppendError, Disk, Log, LogConfig, MemDisk, OpenContext, OpenMode,
    SyncKind,
};
use headwater_records::{BatchError, Scratch, batches};

use crate::support::*;

const FIRST: &str = "t-0/00000000000000000000.log";
/// The end offset of each fixture file.
const END: Offset = Offset(60);

fn fixture(name: &str) -> Vec<u8> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../types/records/testdata");
    std::fs::read(folder.join(name)).unwrap()
}

fn config() -> LogConfig {
    LogConfig { index_interval_bytes: 200, ..LogConfig::default() }
}

/// Creates an in-memory disk with a one-segment log in the legacy message format `magic`. Also
/// returns the segment's bytes.
fn disk(magic: i8) -> (MemDisk, Vec<u8>) {
    let disk = MemDisk::new();
    let segment = fixture(&format!("format-{magic}.log"));
    disk.create_dir(DIR).unwrap();
    disk.open(FIRST, OpenMode::CreateNew).unwrap().write_at(&segment, 0).unwrap();
    (disk, segment)
}

/// Formats the offset, timestamp, key and value of each record as a line, in the format of the
/// expected-output file that Apache Kafka generated.
fn lines(log: &Log) -> Vec<String> {
    let text = |bytes: Option<&[u8]>| {
        bytes.map_or("null".into(), |it| format!("\"{}\"", String::from_utf8_lossy(it)))
    };
    let all = read_all(log);
    let mut lines = Vec::new();
    let mut space = Vec::new();
    for batch in batches(&all) {
        for record in batch.unwrap().records(&mut Scratch::new(), &mut space, 1 << 20).unwrap() {
            let record = record.unwrap();
            lines.push(format!(
                "{} {} {} {}",
                record.offset,
                record.timestamp,
                text(record.key),
                text(record.value)
            ));
        }
    }
    lines
}

fn expected(magic: i8) -> Vec<String> {
    String::from_utf8(fixture(&format!("format-{magic}.txt")))
        .unwrap()
        .lines()
        .map(str::to_owned)
        .collect()
}

#[test]
fn legacy_segments_are_opened_read_unchanged_and_appended_to() {
    for magic in [0, 1] {
        for context in [
            OpenContext::clean(NOW),
            OpenContext::unclean(Offset(0), false, NOW),
            OpenContext::unclean(Offset(0), true, NOW),
        ] {
            let (disk, segment) = disk(magic);
            let (mut log, report) = open(&disk, config(), context);
            assert!(report.truncations.is_empty() && report.set_aside.is_empty(), "{report:?}");
            assert_eq!((log.log_end_offset(), read_all(&log)), (END, segment.clone()));
            assert_eq!(lines(&log), expected(magic));
            let place = append(&mut log, records(2));
            assert_eq!(place.base_offset, END);
            sync(&mut log, &disk, SyncKind::Checkpoint);
            let recovery_point = log.recovery_point();
            drop(log);
            let (log, report) =
                open(&disk, config(), OpenContext::unclean(recovery_point, true, NOW));
            assert!(report.is_quiet(), "{report:?}");
            assert_eq!(read_all(&log)[..segment.len()], segment);
            assert_eq!(log.log_end_offset(), END + 2);
        }
    }
}

#[test]
fn each_offset_and_timestamp_is_found() {
    for magic in [0, 1] {
        let (disk, _) = disk(magic);
        let (log, _) = open(&disk, config(), OpenContext::clean(NOW));
        let rows: Vec<(i64, i64)> = expected(magic)
            .iter()
            .map(|line| {
                line.split(' ').take(2).map(|word| word.parse().unwrap()).collect::<Vec<i64>>()
            })
            .map(|pair| (pair[0], pair[1]))
            .collect();

        for from in 0..END.0 {
            let slice = log.read(Offset(from), 1, true, END).unwrap().unwrap();
            let mut bytes = vec![0; slice.len as usize];
            slice.file.read_at(&mut bytes, slice.position).unwrap();
            let batch = batches(&bytes).next().unwrap().unwrap();

            let first = rows.iter().find(|(offset, _)| *offset >= from).unwrap().0;
            let mut space = Vec::new();
            let mut found = batch.records(&mut Scratch::new(), &mut space, 1 << 20).unwrap();
            assert!(
                found.any(|record| record.unwrap().offset.0 == first),
                "format {magic}, offset {from}"
            );
        }

        let search = log.plan_time_search();
        let newest = rows.iter().map(|(_, at)| *at).max().unwrap();
        for (_, at) in &rows {
            for wanted in [at - 1, *at, at + 1] {
                let first = rows
                    .iter()
                    .find(|(_, at)| *at >= wanted && wanted >= 0)
                    .map(|(offset, _)| *offset);
                let found = search
                    .offset_for_timestamp(wanted.max(0))
                    .unwrap()
                    .map(|(found, _)| found.offset.0);
                assert_eq!(found, first, "format {magic}, time {wanted}");
            }
        }

        let max = search.max_timestamp().unwrap().map(|(found, _)| found.timestamp);
        assert_eq!(max, (magic == 1).then_some(newest));
    }
}

#[test]
fn damage_in_legacy_segments_is_distinguished_from_a_torn_tail() {
    for magic in [0, 1] {
        let (disk, segment) = disk(magic);
        let context = OpenContext::unclean(Offset(0), false, NOW);
        let ends: Vec<usize> = batches(&segment)
            .scan(0, |end, batch| {
                *end += batch.unwrap().bytes().len();
                Some(*end)
            })
            .collect();
        let last = ends[ends.len() - 2];
        let torn = disk.fork();
        torn.open(FIRST, OpenMode::Existing).unwrap().truncate(segment.len() as u64 - 1).unwrap();
        let (log, report) = open(&torn, config(), context);
        assert_eq!(
            (read_all(&log).len(), report.truncations.len(), report.set_aside.len()),
            (last, 1, 1)
        );
        flip(&disk, FIRST, ends[ends.len() - 3] as u64 + 20);
        assert!(
            Log::open(Arc::new(disk), DIR, config(), &context).is_err(),
            "a valid batch follows"
        );
    }
}

#[test]
fn followers_copy_legacy_batches_unchanged_and_leaders_reject_them() {
    for magic in [0, 1] {
        let segment = fixture(&format!("format-{magic}.log"));
        let disk = MemDisk::new();
        let mut log = create(&disk, LogConfig { segment_bytes: 700, ..config() });
        for batch in batches(&segment) {
            log.append_as_follower(batch.unwrap().bytes(), NOW).unwrap();
        }
        assert!(log.segment_count() > 2);
        assert_eq!((read_all(&log), log.log_end_offset()), (segment.clone(), END));
        for from in 0..END.0 {
            assert!(
                log.read(Offset(from), 1, true, END).unwrap().unwrap().base_offset.0 >= from,
                "{from}"
            );
        }
        let context = AppendContext::client(LeaderEpoch(0), NOW);
        let refused: Result<Append, AppendError> =
            log.append_as_leader(&mut segment.clone(), &context);
        assert!(matches!(
            refused,
            Err(AppendError::Malformed(BatchError::UnsupportedMagic(found))) if found == magic
        ));
    }
}

#[test]
fn compaction_keeps_the_last_record_of_each_key_in_the_current_format() {
    for magic in [0, 1] {
        let (disk, _) = disk(magic);
        let (mut log, _) = open(&disk, config(), OpenContext::clean(NOW));
        log.roll(NOW).unwrap();
        append(&mut log, records(1));
        sync(&mut log, &disk, SyncKind::Checkpoint);

        let mut last: BTreeMap<String, String> = BTreeMap::new();
        for line in expected(magic) {
            let key = line.split(' ').nth(2).unwrap().to_owned();
            last.insert(key, line);
        }
        last.remove("null");
        let mut wanted: Vec<String> = last.into_values().collect();
        wanted.sort_by_key(|line| line.split(' ').next().unwrap().parse::<i64>().unwrap());

        let range = log.extent(log.log_end_offset()).cleanable(None, NOW).unwrap().unwrap();
        let limits =
            CompactionLimits { slots: 1000, load_factor: 0.9, io_bytes: 500, hash_key: [1, 2] };
        let mut compaction = Compaction::new(&log, range, limits, NOW).unwrap();
        loop {
            match compaction.step(&log).unwrap() {
                Step::Moved(_) => {}
                Step::Ready(replacement) => {
                    replacement.run(&mut |change| change(&mut log)).unwrap();
                }
                Step::Over(_) => break,
            }
        }

        let found = lines(&log);
        assert_eq!(found[..found.len() - 1], wanted);
        assert!(batches(&read_all(&log)).all(|batch| batch.unwrap().magic == 2));
    }
}
