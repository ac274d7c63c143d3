//! Two owners of one sink commit to a table through kills, lost and late requests, lost responses,
//! recreated topics, and another program's compactions and expiries.
//!
//! The commit rules, the requests and the catalog's checks are the real ones. The files are a model,
//! in which a delete names a file and a position, and has no effect once that file is replaced.

use std::collections::{BTreeMap, BTreeSet};

use headwater_iceberg::commit::{Batch, Offsets, Verdict};
use headwater_iceberg::maintenance::{expired_snapshots, expiry_request};
use headwater_iceberg::metadata::{Metadata, Snapshot};
use headwater_iceberg::partition::Spec;
use headwater_iceberg::request::{Request, Requirement};
use headwater_iceberg::schema::Schema;
use headwater_testkit::{Random, seeds};

const SEEDS: u64 = 2000;
const STEPS: usize = 150;
const WRITER: &str = "sink";
const PARTITIONS: usize = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    /// A batch is committed again without a comparison of the offsets.
    BlindRetry,
    /// Positions are kept although the files have changed.
    StalePositions,
    /// A request does not assert the previous snapshot.
    NoAssertion,
}

/// A row's key, and the number of the record that has written it.
type Row = (usize, usize);

#[derive(Clone, Default)]
struct Files {
    data: BTreeMap<i64, Vec<Row>>,
    deletes: BTreeSet<(i64, usize)>,
}

impl Files {
    fn live(&self) -> impl Iterator<Item = ((i64, usize), Row)> {
        let rows = self
            .data
            .iter()
            .flat_map(|(file, rows)| rows.iter().enumerate().map(|(at, row)| ((*file, at), *row)));
        rows.filter(|(position, _)| !self.deletes.contains(position))
    }
}

struct Owner {
    batch: Batch,
    /// The table as it was last loaded.
    table: Metadata,
    positions: [usize; PARTITIONS],
    rows: BTreeMap<usize, usize>,
    deletes: Option<BTreeSet<(i64, usize)>>,
    /// A request that is built and not sent yet.
    request: Option<Request>,
}

struct World {
    random: Random,
    fault: Option<Fault>,
    upserts: bool,
    /// The partitions of each topic that has had the name. Its index is its id.
    topics: Vec<[Vec<Row>; PARTITIONS]>,
    group_offsets: [usize; PARTITIONS],
    table: Metadata,
    files: BTreeMap<i64, Files>,
    owners: [Option<Owner>; 2],
    /// The requests whose senders have given up on them.
    in_flight: Vec<Request>,
    counter: i64,
    verdicts: BTreeSet<String>,
}

impl World {
    fn new(seed: u64, fault: Option<Fault>) -> Self {
        Self {
            random: Random::new(seed),
            fault,
            upserts: seed.is_multiple_of(2),
            topics: vec![Default::default()],
            group_offsets: [0; PARTITIONS],
            table: Metadata::new(
                "uuid".into(),
                "file:///t".into(),
                Schema::default(),
                Spec::default(),
            ),
            files: BTreeMap::new(),
            owners: [None, None],
            in_flight: Vec::new(),
            counter: 0,
            verdicts: BTreeSet::new(),
        }
    }

    fn files_of(&self, table: &Metadata) -> Files {
        table.current_snapshot_id.map(|id| self.files[&id].clone()).unwrap_or_default()
    }

    fn snapshot(&mut self, base: &Metadata, mut files: Files, rows: Vec<Row>) -> Snapshot {
        self.counter += 1;
        files.data.insert(self.counter, rows);
        self.files.insert(self.counter, files);
        Snapshot {
            snapshot_id: self.counter,
            parent_snapshot_id: base.current_snapshot_id,
            sequence_number: base.last_sequence_number + 1,
            ..Snapshot::default()
        }
    }

    fn apply(&mut self, request: &Request) -> bool {
        let mut request = request.clone();
        if self.fault == Some(Fault::NoAssertion) {
            request.requirements.retain(|it| !matches!(it, Requirement::Reference { .. }));
            self.table.last_sequence_number = 0;
        }
        request.apply(&self.table, 0).map(|next| self.table = next).is_some()
    }

    fn produce(&mut self) {
        self.counter += 1;
        let key = if self.upserts { self.random.below(6) } else { self.counter as usize };
        self.topics.last_mut().expect("a topic")[key % PARTITIONS]
            .push((key, self.counter as usize));
    }

    fn start(&self) -> Owner {
        Owner {
            batch: Batch::begin(&self.table, WRITER).expect("no rollback"),
            table: self.table.clone(),
            positions: self.group_offsets,
            rows: BTreeMap::new(),
            deletes: None,
            request: None,
        }
    }

    fn consume(&self, owner: &mut Owner, partition: usize, count: usize) {
        let id = self.topics.len() - 1;
        let records =
            self.topics[id][partition].iter().enumerate().skip(owner.positions[partition]);
        for (offset, (key, number)) in records.take(count) {
            owner.positions[partition] = offset + 1;
            if offset as i64 >= owner.batch.to.next(&id.to_string(), "", partition as i32) {
                owner.rows.insert(*key, *number);
                owner.batch.to.set(&id.to_string(), partition as i32, offset as i64 + 1);
            }
        }
    }

    fn finish_batch(&mut self, owner: &mut Owner) {
        owner.batch.advance();
        (owner.rows, owner.deletes) = (BTreeMap::new(), None);
    }

    /// Loads the table and builds a request. Returns false if the task must start again.
    fn prepare(&mut self, owner: &mut Owner) -> bool {
        owner.table = self.table.clone();
        let verdict = owner.batch.judge(&owner.table).expect("no rollback");
        self.verdicts.insert(format!("{verdict:?}"));
        match (verdict, self.fault) {
            (Verdict::Commit, _)
            | (Verdict::Committed | Verdict::Discard, Some(Fault::BlindRetry))
            | (Verdict::SearchAgain, Some(Fault::StalePositions)) => {}
            (Verdict::SearchAgain, _) => owner.deletes = None,
            (Verdict::Discard, _) => return false,
            (Verdict::Committed, _) => {
                self.finish_batch(owner);
                return true;
            }
        }

        let mut files = self.files_of(&owner.table);
        if self.upserts && owner.deletes.is_none() {
            let replaced = files.live().filter(|(_, (key, _))| owner.rows.contains_key(key));
            owner.deletes = Some(replaced.map(|(position, _)| position).collect());
            owner.batch.note_search(&owner.table);
        }
        files.deletes.extend(owner.deletes.iter().flatten());
        let snapshot = self.snapshot(&owner.table, files, owner.rows.clone().into_iter().collect());
        owner.request =
            Some(owner.batch.complete(Request::on(&owner.table), &owner.table, snapshot));
        true
    }

    /// One step of a task. Returns false if it has ended.
    fn step(&mut self, owner: &mut Owner, has_faults: bool) -> bool {
        let Some(request) = owner.request.take() else {
            // After a conflict or a timeout, the batch stays as it is.
            let is_retrying = owner.deletes.is_some();
            match self.random.below(3) {
                0 if !is_retrying => {
                    let (partition, count) =
                        (self.random.below(PARTITIONS), 1 + self.random.below(4));
                    self.consume(owner, partition, count);
                }
                _ if owner.batch.is_empty() => {
                    // The brokers refuse the offsets of a former owner only most of the time.
                    self.group_offsets = owner.positions;
                }
                _ => {
                    let continues = self.prepare(owner);
                    if owner.request.is_some() {
                        owner.deletes.get_or_insert_default();
                    }
                    return continues;
                }
            }
            return true;
        };

        match if has_faults { self.random.below(5) } else { 4 } {
            0 => self.in_flight.push(request),
            1 => drop(self.apply(&request)),
            _ if self.apply(&request) => self.finish_batch(owner),
            _ => {}
        }
        true
    }

    fn step_owner(&mut self, index: usize, has_faults: bool) {
        let mut owner = self.owners[index].take().unwrap_or_else(|| self.start());
        self.owners[index] = self.step(&mut owner, has_faults).then_some(owner);
    }

    fn compact(&mut self) {
        let base = self.table.clone();
        let rows = self.files_of(&base).live().map(|(_, row)| row).collect();
        let snapshot = self.snapshot(&base, Files::default(), rows);
        self.apply(&Request::on(&base).add_snapshot(&base, snapshot));
    }

    /// Runs one owner without faults until it has committed the whole topic.
    fn drain(&mut self) {
        self.owners = [None, None];
        let ends = self.topics.last().expect("a topic").each_ref().map(Vec::len);
        while self.owners[0].as_ref().is_none_or(|it| it.positions != ends || !it.batch.is_empty())
        {
            self.step_owner(0, false);
        }
    }

    /// Whether the table has exactly the records below its own offsets.
    fn is_exact(&self) -> bool {
        let Ok(offsets) = Offsets::of_table(&self.table, WRITER) else { return false };
        let mut expected = BTreeMap::new();
        for (id, topic) in self.topics.iter().enumerate() {
            for (partition, records) in topic.iter().enumerate() {
                expected.extend(
                    records[..offsets.next(&id.to_string(), "", partition as i32) as usize]
                        .iter()
                        .copied(),
                );
            }
        }

        let mut rows = Vec::from_iter(self.files_of(&self.table).live().map(|(_, row)| row));
        rows.sort_unstable();
        rows == Vec::from_iter(expected)
    }

    /// Returns false if a record was lost or repeated.
    fn run(&mut self) -> bool {
        for _ in 0..STEPS {
            match self.random.below(40) {
                0..8 => self.produce(),
                8 => self.owners[self.random.below(2)] = None,
                9 | 10 => self.compact(),
                11 => drop(self.apply(&expiry_request(
                    &self.table,
                    &expired_snapshots(&self.table, i64::MAX),
                ))),
                12 | 13 if !self.in_flight.is_empty() => {
                    let index = self.random.below(self.in_flight.len());
                    let request = self.in_flight.swap_remove(index);
                    self.apply(&request);
                }
                14 if self.random.one_in(4) => {
                    self.drain();
                    self.topics.push(Default::default());
                    (self.owners, self.group_offsets) = ([None, None], [0; PARTITIONS]);
                }
                number => self.step_owner(usize::from(number >= 30), true),
            }
            if !self.is_exact() {
                return false;
            }
        }

        self.drain();
        let records = self.topics.iter().flatten().flatten();
        let keys = BTreeMap::from_iter(records.copied());
        self.is_exact()
            && BTreeMap::from_iter(self.files_of(&self.table).live().map(|(_, row)| row)) == keys
    }
}

#[test]
fn no_record_is_lost_or_repeated() {
    let mut verdicts = BTreeSet::new();
    for seed in seeds(SEEDS) {
        let mut world = World::new(seed, None);
        assert!(world.run(), "seed {seed}");
        verdicts.append(&mut world.verdicts);
    }
    assert!(verdicts.len() == 4 || seeds(SEEDS).count() < 100, "only {verdicts:?} occurred");
}

#[test]
fn planted_faults_are_found() {
    for fault in [Fault::BlindRetry, Fault::StalePositions, Fault::NoAssertion] {
        assert!((0..SEEDS).any(|seed| !World::new(seed, Some(fault)).run()), "{fault:?}");
    }
}
