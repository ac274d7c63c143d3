//! Runs generated materialized views in the simulation, while days pass.
//!
//! The queries and the changes are those that `core/sql` compares with PostgreSQL, with every
//! relational operator and every scalar type. A view starts on compacted tables. Later its stream
//! expires, its changelogs are compacted, a table is sent again as by a snapshot, and its node is
//! killed and loses its state. At rest, its topic and its store must equal a history query over all
//! records that were ever sent.

#[expect(dead_code, reason = "only the tests of the SQL crate have an oracle for the clock")]
#[path = "../../../../core/sql/tests/it/views/generator.rs"]
pub mod generator;

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_client::Record;
use headwater_sql::{Next, Planned, Row, Run, Value};
use headwater_streams::topology::{InputRecord, RawRecord};
use headwater_testkit::{Random, seeds};

use crate::case::{Case, Partitioner, Query, Shape, Topic};
use crate::cluster::Cluster;
use crate::planning::{PlanFormat, Planning};

pub const TABLES: &str = include_str!("../../../../core/sql/testdata/views/tables.sql");
const STREAM: usize = 3;
const VIEW: &str = "R4";

const POLL_INTERVAL: Duration = Duration::from_millis(400);
const MAX_POLLS: usize = 100;

/// A case with the four inputs and one view, and the view's query.
fn case(seed: u64, random: &mut Random) -> (Case, String) {
    let partitions = *random.pick(&[1, 1, 2]);
    let topic = |index| Topic {
        is_table: index != STREAM,
        key_format: "JSON",
        value_format: "JSON",
        partitioner: Partitioner::OtherHash,
    };
    let view = Query {
        shape: Shape::View,
        cache_bytes: *random.pick(&[0, 2_000, 1 << 20]),
        commit_interval_ms: *random.pick(&[30, 100]),
        threads: 1 + random.below(partitions),
        ..Query::default()
    };

    let (mut statements, mut names) = (Vec::new(), Vec::new());
    for (index, line) in TABLES.lines().filter(|line| !line.starts_with("--")).enumerate() {
        let (name, columns) = line.split_once(' ').unwrap();
        let kind = if index == STREAM { "STREAM" } else { "TABLE" };
        let with = format!("KAFKA_TOPIC='R{index}', PARTITIONS={partitions}, FORMAT='JSON'");
        statements.push(format!("CREATE {kind} R{index} {columns} WITH ({with})"));
        names.push(format!("{name} AS (SELECT * FROM R{index})"));
    }

    // With several partitions, each operator costs a topic and a commit.
    let depth = usize::from(partitions == 1 || random.one_in(4));
    let query = format!("WITH {} ({})", names.join(", "), generator::query(random, depth));
    let format = random.pick(&["JSON", "AVRO"]);
    statements
        .push(format!("CREATE MATERIALIZED VIEW {VIEW} WITH (VALUE_FORMAT='{format}') AS {query}"));

    let case = Case {
        seed,
        partitions: partitions as i32,
        topics: (0..=STREAM).map(topic).collect(),
        queries: vec![view],
        statements,
        cleans_logs: true,
        ..Case::default()
    };
    (case, query)
}

/// The sorted rows of a history query.
pub fn select(
    planning: &Planning,
    case: &Case,
    query: &str,
    records_of: impl Fn(&str) -> Vec<RawRecord>,
) -> Vec<Row> {
    let Ok(Planned::Select(select)) = planning.plan(case, usize::MAX, query, &BTreeMap::new())
    else {
        panic!("{query} is refused")
    };

    let mut run = Run::new(&select, &planning.as_host(), usize::MAX).unwrap();
    while let next = run.advance().unwrap()
        && next != Next::End
    {
        let Next::Read(input) = next else { continue };
        for RawRecord { key, value, .. } in records_of(&select.inputs[input].source.topic) {
            let record = InputRecord {
                key: key.as_deref(),
                value: value.as_deref(),
                ..InputRecord::default()
            };
            run.feed(input, 0, record).unwrap();
        }
    }

    let mut rows = Vec::from_iter(run.take_rows().into_iter().map(|row| row.values));
    // A timestamp with microseconds is returned as text, which has no order with the others.
    for value in rows.iter_mut().flatten() {
        if let Value::Timestamp(ms) = *value {
            *value = ms.to_string().into();
        }
    }
    rows.sort();
    rows
}

struct Trial<'a> {
    case: &'a Case,
    planning: &'a Planning,
    query: String,
    cluster: Cluster,
    random: Random,
    /// All records of each topic that the view reads.
    sent: BTreeMap<String, Vec<RawRecord>>,
}

impl Trial<'_> {
    fn send(&mut self, topic: &str, key: Vec<u8>, value: Option<Vec<u8>>) {
        let Some(sent) = self.sent.get_mut(topic) else { return };
        let partition = Some(i32::from(key[0]) % self.case.partitions);
        let key = Some(key);
        sent.push(RawRecord {
            key: key.clone(),
            value: value.clone(),
            timestamp: 0,
            headers: Vec::new(),
        });
        self.cluster.send(Record { key, value, partition, ..Record::new(topic, "") });
    }

    /// Changes the inputs before `end`, and lets some time pass.
    fn change(&mut self, end: usize) {
        for _ in 0..20 {
            let (input, id, row) = generator::change(&mut self.random);
            if let Some(index) = generator::INPUTS[..end].iter().position(|it| *it == input) {
                self.send(&format!("R{index}"), id.to_string().into(), row.map(Into::into));
            }
        }
        self.cluster.sim.run_for(Duration::from_millis(*self.random.pick(&[20, 60, 150, 400])));
    }

    fn snapshot(&mut self) {
        let topic = format!("R{}", self.random.below(STREAM));
        let records = self.sent.get(&topic).cloned().unwrap_or_default();
        let last: BTreeMap<_, _> =
            records.into_iter().map(|it| (it.key.unwrap(), it.value)).collect();
        for (key, value) in last.into_iter().filter(|(_, value)| value.is_some()) {
            self.send(&topic, key, value);
        }
    }

    /// Waits until the view has no lag, and its topic and its store have the right rows.
    fn await_result(&self) {
        let expected =
            select(self.planning, self.case, &self.query, |topic| self.sent[topic].clone());
        let rows = |records: Vec<RawRecord>| {
            select(self.planning, self.case, &format!("SELECT * FROM {VIEW}"), |_| records.clone())
        };

        let mut found = None;
        for _ in 0..MAX_POLLS {
            self.cluster.sim.run_for(POLL_INTERVAL);
            assert_eq!(self.cluster.failure(), None, "seed {}", self.case.seed);
            let Some(offsets) = self.cluster.offsets_without_lag() else { continue };
            if !self.cluster.serves_store(0) {
                continue;
            }

            let both =
                found.insert([self.cluster.pull(0).unwrap(), self.cluster.read(VIEW)].map(rows));
            if both.iter().all(|rows| *rows == expected)
                && self.cluster.offsets_without_lag() == Some(offsets)
            {
                return;
            }
        }
        panic!(
            "seed {}: the store and the topic have {found:?}, not {expected:?}\n{}",
            self.case.seed, self.case
        );
    }

    fn run(&mut self) {
        // The second round closes the segments of the first, whose tombstones then expire.
        for _ in 0..2 {
            self.change(STREAM);
            self.cluster.skip_days(2);
        }
        self.cluster.start_query(0);
        self.change(STREAM + 1);
        self.await_result();

        self.cluster.skip_days(2);
        self.snapshot();
        for _ in 0..2 {
            self.change(STREAM + 1);
        }
        if self.random.one_in(4) {
            self.cluster.stop_query(0)
        } else {
            self.cluster.kill_query(0)
        }
        if self.random.one_in(2) {
            self.cluster.lose_state(0);
        }

        self.change(STREAM + 1);
        self.cluster.start_query(0);
        self.await_result();
        assert_eq!(
            self.planning.host.complaints.lock().unwrap().first(),
            None,
            "seed {}",
            self.case.seed
        );
    }
}

fn with_trial(seed: u64, test: impl FnOnce(&mut Trial<'_>)) {
    let mut random = Random::new(seed);
    let (case, query, planning) = loop {
        let (case, query) = case(seed, &mut random);
        match Planning::of(&case, PlanFormat::Current) {
            Err(error) if generator::is_too_large(&error) => {}
            planning => break (case, query.clone(), planning.expect(&query)),
        }
    };
    let inputs = planning.query(STREAM + 1).plan.sources();
    let sent = inputs.iter().map(|it| (it.topic.clone(), Vec::new())).collect();

    let cluster = Cluster::start(&case, &planning);
    test(&mut Trial { case: &case, planning: &planning, query, cluster, random, sent });
}

#[test]
fn generated_views_equal_their_history_queries() {
    seeds(4).for_each(|seed| with_trial(seed, |trial| trial.run()));
}

#[test]
fn compaction_and_retention_remove_records_of_the_inputs() {
    with_trial(0, |trial| {
        trial.sent = (0..=STREAM).map(|index| (format!("R{index}"), Vec::new())).collect();
        trial.run();

        for (topic, sent) in &trial.sent {
            assert!(trial.cluster.read(topic).len() < sent.len(), "{topic}");
        }
    });
}
