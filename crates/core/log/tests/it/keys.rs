//! Compares the key index with a scan of its log.

use std::collections::BTreeMap;

use headwater_base::key_versions::{HEADER, KeyStart};
use headwater_base::{LeaderEpoch, Offset, ProducerEpoch, ProducerId};
use headwater_key_marks::{KeptVersion, KeyHash, Mark};
use headwater_log::keys::{KeyError, KeyIndex, LogMark, Merge, Placement, Visible};
use headwater_log::{AppendContext, Disk, Log, LogConfig, MemDisk, OpenMode, Origin};
use headwater_records::{BatchBuilder, BatchOptions, Header, Scratch};
use headwater_testkit::{Random, seeds};

use crate::support::{DIR, NOW, create, marker};

const ALONE: Placement = Placement { partition: 0, count: 1 };
const ALL: Visible = Visible { log_start: Offset::ZERO, compacted_to: Offset::ZERO };

/// What one batch of the log means.
enum Written {
    /// Keys with versions, and the producer of their transaction.
    Records(Option<i64>, Vec<(String, u64)>),
    Marker(i64, bool),
}

struct Bench {
    disk: MemDisk,
    log: Log,
    epoch: i32,
    index: KeyIndex,
    written: BTreeMap<i64, Written>,
}

impl Bench {
    fn new() -> Self {
        let disk = MemDisk::new();
        let log = create(&disk, LogConfig::default());
        Self { disk, log, epoch: 0, index: KeyIndex::new(ALONE), written: BTreeMap::new() }
    }

    fn write(&mut self, written: Written) {
        let mut bytes = match &written {
            Written::Marker(producer, commits) => marker(*producer, 0, *commits, 0),
            Written::Records(producer, records) => {
                let mut builder = BatchBuilder::new(BatchOptions {
                    producer_id: ProducerId(producer.unwrap_or(-1)),
                    producer_epoch: ProducerEpoch(producer.map_or(-1, |_| 0)),
                    transactional: producer.is_some(),
                    ..BatchOptions::default()
                });
                for (key, version) in records {
                    let text = version.to_string();
                    let header = Header { key: HEADER.as_bytes(), value: Some(text.as_bytes()) };
                    builder.append(NOW, Some(key.as_bytes()), None, &[header]);
                }
                builder.build()
            }
        };
        let client = AppendContext::client(LeaderEpoch(self.epoch), NOW);
        let context = AppendContext { origin: Origin::Coordinator, ..client };
        let place = self.log.append_as_leader(&mut bytes, &context).unwrap().place();
        self.written.insert(place.base_offset.0, written);
    }

    fn open(&self, placement: Placement) -> Result<KeyIndex, KeyError> {
        let end = self.log.log_end_offset();
        let mark_at = |offset| (offset <= end).then(|| LogMark::at(&self.log, offset));
        KeyIndex::open(&self.disk, DIR, placement, &mark_at)
    }

    fn catch_up(&mut self) {
        if !self.index.matches(&self.log, ALONE) {
            self.index = self.open(ALONE).unwrap();
        }
        let end = self.log.log_end_offset();
        if let Some(slice) = self.log.read(self.index.end_offset(), 1 << 30, true, end).unwrap() {
            let mut bytes = vec![0; slice.len as usize];
            slice.file.read_at(&mut bytes, slice.position).unwrap();
            self.index.add(&bytes, LogMark::at(&self.log, end), &mut Scratch::new()).unwrap();
        }
    }

    /// Leaves all earlier files in place, as a crash can.
    fn flush(&mut self, high_watermark: Offset, compacted_to: Offset) {
        self.catch_up();
        if let Some(flush) = self.index.plan_flush(&self.log, high_watermark, true) {
            self.index.install(flush.create(&self.disk, DIR).unwrap()().unwrap());
        }
        if let Some((runs, _)) = Merge::choose(self.index.runs(), |_| false) {
            let mut merge =
                Merge::start(&self.disk, DIR, runs, Visible { compacted_to, ..ALL }).unwrap();
            while !merge.step(1_000).unwrap() {}
            self.index.install(merge.finish().unwrap());
        }
    }

    /// The offset and version of each committed record of a key.
    fn scan(&self, key: &str) -> Vec<(Offset, u64)> {
        let mut open: BTreeMap<i64, Vec<_>> = BTreeMap::new();
        let mut committed = Vec::new();
        for (base, written) in &self.written {
            match written {
                Written::Records(producer, records) => {
                    let own = (*base..).zip(records).filter(|(_, (it, _))| it == key);
                    let into = producer.map_or(&mut committed, |it| open.entry(it).or_default());
                    into.extend(own.map(|(offset, (_, version))| (Offset(offset), *version)));
                }
                Written::Marker(producer, commits) => {
                    committed
                        .extend(open.remove(producer).filter(|_| *commits).unwrap_or_default());
                }
            }
        }
        committed.sort_unstable();
        committed
    }

    fn offsets(&self, key: &str, start: KeyStart, limit: usize) -> Vec<Offset> {
        self.index.offsets(KeyHash::of(key.as_bytes()), start, ALL, limit).unwrap()
    }

    #[track_caller]
    fn compare(&mut self, key: &str, from_version: u64, from_offset: i64, seed: u64) {
        self.catch_up();
        let scanned = self.scan(key);
        let offsets = |records: &[(Offset, u64)]| Vec::from_iter(records.iter().map(|it| it.0));

        let last = self.index.version(KeyHash::of(key.as_bytes()), Offset::ZERO).unwrap();
        let expected = scanned.last().copied().unwrap_or((Offset::NONE, 0));
        assert_eq!((last.offset, last.version), expected, "seed {seed}");
        let tail = &scanned[scanned.len().saturating_sub(1)..];
        assert_eq!(self.offsets(key, KeyStart::Last, 9), offsets(tail), "seed {seed}");

        let first = scanned.iter().rposition(|it| it.1 < from_version).map_or(0, |it| it + 1);
        let found = self.offsets(key, KeyStart::Version(from_version), usize::MAX);
        assert_eq!(found, offsets(&scanned[first..]), "seed {seed}");

        let page = scanned.iter().map(|it| it.0).filter(|it| it.0 >= from_offset).take(200);
        let found = self.offsets(key, KeyStart::Offset(from_offset), 200);
        assert_eq!(found, Vec::from_iter(page), "seed {seed}");
    }
}

#[test]
fn the_index_agrees_with_a_scan_through_transactions_truncations_and_restarts() {
    for seed in seeds(40) {
        let (mut random, mut bench) = (Random::new(seed), Bench::new());
        for _ in 0..150 {
            let end = bench.log.log_end_offset().0;
            let recent = Offset(end - random.below(end.min(30) as usize + 1) as i64);
            match random.below(12) {
                0 | 1 => bench.flush(recent, Offset::ZERO),
                2 => bench.index = bench.open(ALONE).unwrap(),
                3 | 4 => bench.write(Written::Marker(random.below(3) as i64, !random.one_in(3))),
                // Even the records below a run's end can be lost, in an unclean election.
                5 if random.one_in(3) => {
                    bench.log.truncate_to(recent, NOW).unwrap();
                    bench.written.split_off(&bench.log.log_end_offset().0);
                    bench.epoch += 1;
                }
                _ => {
                    let producer = random.one_in(2).then(|| random.below(3) as i64);
                    let count = 1 + random.below(8);
                    let record = |_| (format!("k{}", random.below(6)), random.below(9) as u64);
                    bench.write(Written::Records(producer, (0..count).map(record).collect()));
                }
            }
            // The log often grows past a truncation before the index looks again.
            if random.one_in(4) {
                let key = format!("k{}", random.below(7));
                bench.compare(&key, random.below(4) as u64, recent.0, seed);
            }
        }
    }
}

/// A log with 30,000 records, of which every tenth has the key `hot`, in few runs.
fn large() -> Bench {
    let mut bench = Bench::new();
    for batch in 0..30 {
        let record = |number: u64| match number % 10 {
            0 => ("hot".to_owned(), number / 10 + 1),
            _ => (format!("k{number}"), 1),
        };
        bench.write(Written::Records(None, (batch * 1_000..).take(1_000).map(record).collect()));
        bench.flush(bench.log.log_end_offset(), Offset::ZERO);
    }
    bench
}

#[test]
fn a_tree_of_several_levels_finds_each_key_without_the_log() {
    let mut bench = large();
    bench.index = bench.open(ALONE).unwrap();
    assert_eq!(bench.index.end_offset(), Offset(30_000));
    assert!(bench.index.runs().len() <= 4, "{} runs", bench.index.runs().len());

    for number in (1..30_000).step_by(70) {
        assert_eq!(bench.offsets(&format!("k{number}"), KeyStart::Last, 9), [Offset(number)]);
    }
    for (version, offset) in [(0, 0), (1, 1_270), (1_500, 15_001), (3_000, 29_990), (3_001, 30_000)]
    {
        bench.compare("hot", version, offset, 0);
    }
    bench.compare("absent", 0, 0, 0);

    let other_count = bench.open(Placement { partition: 0, count: 2 }).unwrap();
    assert_eq!(other_count.end_offset(), Offset::ZERO);
}

#[test]
fn a_search_descends_from_the_level_that_is_in_memory() {
    let mut bench = Bench::new();
    for batch in 0..270 {
        let records = (batch * 1_000..).take(1_000).map(|number| (format!("k{number}"), 1));
        bench.write(Written::Records(None, records.collect()));
    }
    bench.flush(Offset(270_000), Offset::ZERO);

    for _ in ["as written", "as opened"] {
        for number in (0..270_000).step_by(191) {
            assert_eq!(bench.offsets(&format!("k{number}"), KeyStart::Last, 9), [Offset(number)]);
        }
        bench.index = bench.open(ALONE).unwrap();
    }
}

#[test]
fn a_merge_drops_what_compaction_has_removed() {
    let mut bench = large();
    let compacted_to = Offset(29_975);
    let left = [29_970, 29_980, 29_990].map(Offset);
    let visible = Visible { compacted_to, ..ALL };
    assert_eq!(
        bench.index.offsets(KeyHash::of(b"hot"), KeyStart::Version(0), visible, 9).unwrap(),
        left
    );

    let (runs, _) = Merge::choose(bench.index.runs(), |_| true).unwrap();
    let mut merge = Merge::start(&bench.disk, DIR, runs, visible).unwrap();
    assert!(merge.step(usize::MAX).unwrap());
    bench.index.install(merge.finish().unwrap());
    assert_eq!(bench.offsets("hot", KeyStart::Version(0), 9), left);
    assert_eq!(bench.offsets("k1", KeyStart::Version(0), 9), [Offset(1)]);

    // An erasure must search the segments whose records the index may have dropped.
    assert_eq!(bench.open(ALONE).unwrap().thinned_to(), compacted_to);
}

#[test]
fn a_merge_keeps_the_marks_that_compaction_retains() {
    let (mut bench, key) = (Bench::new(), KeyHash::of(b"ada"));
    let kept = |version, is_erased| KeptVersion { key, version, is_erased };
    for version in [kept(4, false), kept(3, true), kept(0, false)] {
        let mut bytes = Mark::Versions(vec![version]).batch(None, true, NOW);
        let context = AppendContext::client(LeaderEpoch(0), NOW);
        bench.log.append_as_leader(&mut bytes, &context).unwrap();
        bench.flush(bench.log.log_end_offset(), Offset(3));
    }

    let held = [0, 1].map(|offset| bench.index.versions_held_at(key, Offset(offset)).unwrap());
    assert_eq!((held[0][0], held[1][0]), (kept(4, false), kept(3, true)));
    assert_eq!(bench.index.runs().len(), 1);
}

#[test]
fn damage_is_reported_and_an_incomplete_run_is_ignored() {
    let mut bench = Bench::new();
    bench.write(Written::Records(None, vec![("ada".to_owned(), 1)]));
    bench.flush(Offset(1), Offset::ZERO);
    let path = format!("{DIR}/{}", bench.index.runs()[0].file_name());
    let file = bench.disk.open(&path, OpenMode::Existing).unwrap();

    file.write_at(&[9], 31).unwrap();
    assert!(matches!(
        bench.index.version(KeyHash::of(b"ada"), Offset::ZERO),
        Err(KeyError::Damaged(_))
    ));

    file.truncate(file.len().unwrap() - 1).unwrap();
    assert_eq!(bench.open(ALONE).unwrap().end_offset(), Offset::ZERO);
}
