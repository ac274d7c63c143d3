//! Tests offset and timestamp lookups in a tiered segment that is read in byte ranges (windows).

use std::sync::Arc;

use headwater_base::{LeaderEpoch, Offset, ProducerEpoch, ProducerId};
use headwater_log::{AppendContext, Log, LogConfig, MemDisk, Origin, SegmentIndexes};
use headwater_records::control::TransactionMarker;
use headwater_records::{BatchBuilder, BatchOptions};
use headwater_testkit::{Random, seeds};
use headwater_tier::RemoteSegment;
use headwater_tier::window::{Corruption, Window, WindowIndex};

use crate::support::*;

const WINDOW_BYTES: u64 = 300;

struct Upload {
    segment: RemoteSegment,
    indexes: SegmentIndexes,
    bytes: Vec<u8>,
}

fn new_log() -> Log {
    let config = LogConfig { index_interval_bytes: 100, ..LogConfig::default() };
    Log::create(Arc::new(MemDisk::new()), "t-0", config, None, 0).unwrap()
}

fn append(log: &mut Log, options: BatchOptions, timestamps: &[i64]) {
    let mut builder = BatchBuilder::new(options);
    for timestamp in timestamps {
        builder.append(*timestamp, None, Some(b"value".as_slice()), &[]);
    }
    log.append_as_leader(&mut builder.build(), &AppendContext::client(LeaderEpoch(0), 0)).unwrap();
}

impl Upload {
    fn of(mut log: Log) -> Self {
        log.roll(0).unwrap();
        let exported = log.sealed().export(Offset(0), log.log_end_offset()).unwrap().unwrap();
        let mut bytes = vec![0; exported.slice.len as usize];
        exported.slice.file.read_at(&mut bytes, 0).unwrap();
        let segment = RemoteSegment {
            bytes: exported.slice.len,
            max_timestamp: exported.max_timestamp,
            ..segment(1, 0..exported.offsets.end.0, &[(0, 0)])
        };
        Self { segment, indexes: exported.indexes, bytes }
    }

    /// A segment with batches of three records, and the timestamp of each offset. The timestamps
    /// are out of order.
    fn random(seed: u64) -> (Self, Vec<i64>) {
        let mut random = Random::new(seed);
        let mut log = new_log();
        let timestamps: Vec<i64> = (1..=60).map(|at| at + random.below(30) as i64).collect();
        for batch in timestamps.chunks(3) {
            append(&mut log, BatchOptions::default(), batch);
        }
        (Self::of(log), timestamps)
    }

    fn index(&self) -> WindowIndex {
        WindowIndex::new(&self.segment, &self.indexes, WINDOW_BYTES).unwrap()
    }

    fn windows(&self, index: &WindowIndex) -> Result<Vec<Window>, Corruption> {
        let download = |window| {
            let range = index.range(window);
            index.verify(window, self.bytes[range.start as usize..range.end as usize].to_vec())
        };
        (0..index.window_count()).map(download).collect()
    }
}

fn assert_offsets_are_found(index: &WindowIndex, windows: &[Window], seed: u64) {
    for offset in 0..60 {
        let mut candidates = windows[index.window_for(Offset(offset))..].iter().take(2);
        let found = candidates.find_map(|window| window.select(offsets(offset..60), 0, true));
        let base = offset - offset % 3;
        assert_eq!(found.map(|it| it.offsets), Some(offsets(base..base + 3)), "seed {seed}");
    }
}

#[test]
fn every_offset_and_timestamp_is_found() {
    for seed in seeds(20) {
        let (upload, timestamps) = Upload::random(seed);
        let index = upload.index();
        let windows = upload.windows(&index).unwrap();
        assert!(windows.len() > 3 && index.window_for_timestamp(100) == windows.len() - 1);
        assert_offsets_are_found(&index, &windows, seed);
        for timestamp in 0..100 {
            let mut candidates = windows[index.window_for_timestamp(timestamp)..].iter();
            let found =
                candidates.find_map(|it| it.find_timestamp(timestamp, &offsets(4..60)).unwrap());
            let expected = (4..60_i64).find(|at| timestamps[*at as usize] >= timestamp);
            assert_eq!(
                found.map(|(it, _)| it.offset.0),
                expected,
                "seed {seed}, timestamp {timestamp}"
            );
        }
    }
}

#[test]
fn a_selection_has_whole_batches_within_its_limits() {
    let (upload, _) = Upload::random(0);
    let windows = upload.windows(&upload.index()).unwrap();
    let batch_bytes = upload.segment.bytes / 20;
    let select =
        |end, max_bytes| windows[0].select(offsets(1..end), max_bytes, false).map(|it| it.offsets);
    assert_eq!(select(60, batch_bytes - 1), None);
    assert_eq!(select(60, 2 * batch_bytes), Some(offsets(0..6)));
    assert_eq!(select(5, u64::MAX), Some(offsets(0..3)));
}

#[test]
fn a_damaged_base_offset_length_or_record_is_detected() {
    let (mut upload, _) = Upload::random(0);
    let index = upload.index();
    for batch in (0..upload.bytes.len()).step_by(upload.bytes.len() / 20) {
        for at in [0, 6, 11, 70] {
            upload.bytes[batch + at] ^= 1;
            assert!(upload.windows(&index).is_err(), "byte {at} of the batch at {batch}");
            upload.bytes[batch + at] ^= 1;
        }
    }
}

#[test]
fn a_mutated_index_is_rejected_or_still_finds_every_offset() {
    let (upload, _) = Upload::random(0);
    for seed in seeds(500) {
        let mut random = Random::new(seed);
        let mut indexes = upload.indexes.clone();
        let file = match random.below(5) {
            0 => &mut indexes.times,
            1 => &mut indexes.producer_snapshot,
            2 => &mut indexes.transactions,
            _ => &mut indexes.offsets,
        };
        if file.is_empty() || random.one_in(4) {
            let length = 17 * random.below(9);
            file.resize_with(length, || *random.pick(&[0, 0, 0, 1, 0x7f, 0xff]));
        } else {
            let at = random.below(file.len());
            file[at] ^= 1_u8 << random.below(8);
        }
        if let Ok(index) = WindowIndex::new(&upload.segment, &indexes, WINDOW_BYTES)
            && let Ok(windows) = upload.windows(&index)
        {
            assert_offsets_are_found(&index, &windows, seed);
        }
    }
}

#[test]
fn aborted_and_open_transactions_come_from_the_indexes() {
    let mut log = new_log();
    for id in 0..3 {
        let options = BatchOptions {
            producer_id: ProducerId(id),
            producer_epoch: ProducerEpoch(0),
            base_sequence: 0,
            transactional: true,
            ..BatchOptions::default()
        };
        append(&mut log, options, &[1]);
    }

    // The markers are at offsets 3 and 4, and the transaction at offset 2 stays open.
    for id in [1, 0] {
        let abort = TransactionMarker { commit: false, coordinator_epoch: 0 };
        let mut batch =
            abort.batch(Offset(0), LeaderEpoch(-1), (ProducerId(id), ProducerEpoch(0)), 1);
        let context = AppendContext {
            origin: Origin::Coordinator,
            transaction_version: 0,
            ..AppendContext::client(LeaderEpoch(0), 0)
        };
        log.append_as_leader(&mut batch, &context).unwrap();
    }

    let index = Upload::of(log).index();
    assert_eq!(index.decided_end, Offset(2));

    let aborted = |markers, upper| -> Vec<i64> {
        let mut found = Vec::new();
        index.collect_aborted(offsets(markers), Offset(upper), &mut found);
        found.iter().map(|it| it.first_offset.0).collect()
    };
    assert_eq!(aborted(0..5, 5), [1, 0]);
    assert_eq!(aborted(0..5, 1), [0]);
    assert_eq!(aborted(4..5, 5), [0]);
    assert_eq!(aborted(0..4, 5), [1]);
}
