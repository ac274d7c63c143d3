//! A topology of joins with its input and timing, and how to generate and shrink one.

use headwater_testkit::Random;
use headwater_topology::graph::JoinKind;

/// The number of keys. Few keys and values make rows collide and return to earlier values.
pub const KEYS: i64 = 3;

/// A key from this one on belongs to a record that only closes the windows of its partition.
pub const CLOSING_KEY: i64 = 600;

/// A stream or table of numbers. A `usize` is the index of an earlier operator.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Operator {
    Table,
    Stream,
    Filter(usize),
    Map(usize),
    Repartition(usize),
    /// Sums a stream by its key.
    Sum(usize),
    /// Sums a table by a key that is taken from its values.
    Regroup(usize),
    /// Holds back the update of one key of a table.
    Suppress(usize),
    Join(JoinKind, usize, usize),
    ForeignKeyJoin(JoinKind, usize, usize),
    WindowJoin(JoinKind, usize, usize, Bounds),
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Bounds {
    pub before: i64,
    pub after: i64,
    pub grace: i64,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Storage {
    Computed,
    Cached,
    Uncached,
}

/// An event of a run. A `usize` chooses among the candidates, modulo their number.
#[derive(Clone, Copy, Debug)]
pub enum Step {
    /// Processes an input record: its source operator, key, value and timestamp.
    Write(usize, i64, Option<i64>, i64),
    /// Processes the oldest record that one task has written to one internal partition.
    Deliver(usize),
    Commit(usize),
    /// Commits a task, and restores its stores from their changelogs.
    Restart(usize),
    /// Commits and delivers until nothing is left to do.
    Settle,
}

#[derive(Clone, Debug)]
pub struct Case {
    pub operators: Vec<(Operator, Storage)>,
    pub partitions: usize,
    pub cache_bytes: usize,
    pub steps: Vec<Step>,
}

pub fn keep(key: i64, value: i64) -> bool {
    key >= CLOSING_KEY || value % 3 != 2
}

pub fn map(value: i64) -> i64 {
    value / 2 + 1
}

pub fn foreign_key(value: i64) -> Option<i64> {
    Some(value % (KEYS + 1)).filter(|key| *key < KEYS)
}

pub fn combine(left: Option<i64>, right: Option<i64>) -> i64 {
    (left.map_or(0, |left| left + 1) * 101 + right.map_or(0, |right| right + 1)) % 100_003
}

const KINDS: [JoinKind; 3] = [JoinKind::Inner, JoinKind::Left, JoinKind::Outer];
const STORES: [Storage; 3] = [Storage::Cached, Storage::Cached, Storage::Uncached];
const MAX_STEPS: usize = 60;

impl Case {
    pub fn generate(seed: u64) -> Case {
        let random = &mut Random::new(seed);
        let disorder = random.below(8);
        let operators = if random.one_in(4) { streams(random, disorder) } else { tables(random) };
        let sources: Vec<_> = (0..operators.len())
            .filter(|index| matches!(operators[*index].0, Operator::Table | Operator::Stream))
            .collect();

        // Some cases start just before the end of a window store's first segment.
        let mut now = *random.pick(&[10, 59_990]);
        let keys = 1 + random.below(KEYS as usize);
        let choices = *random.pick(&[12, 20, 40]);
        let mut steps = Vec::new();
        for _ in 0..random.below(MAX_STEPS) {
            steps.push(match random.below(choices) {
                0 => Step::Settle,
                1 => Step::Restart(random.below(60)),
                2..5 => Step::Commit(random.below(60)),
                choice if choice % 3 == 0 => Step::Deliver(random.below(60)),
                _ => {
                    now += random.below(3) as i64;
                    let time = now - random.below(disorder + 1) as i64;
                    let value = (!random.one_in(3)).then(|| random.below(8) as i64);
                    Step::Write(*random.pick(&sources), random.below(keys) as i64, value, time)
                }
            });
        }

        // The small cache holds about three entries, so evictions flush one store at a time.
        let cache_bytes = *random.pick(&[0, 800, 1 << 20, 1 << 20]);
        Case { operators, partitions: 1 + random.below(3), cache_bytes, steps }
    }

    /// Removes whatever the failure does not need.
    pub fn shrink(mut self, fails: impl Fn(&Case) -> bool) -> Case {
        while let Some(smaller) = self.smaller().into_iter().find(&fails) {
            self = smaller;
        }
        self
    }

    fn smaller(&self) -> Vec<Case> {
        let mut cases: Vec<_> =
            (0..self.operators.len()).filter_map(|index| self.without_operator(index)).collect();
        cases.extend((self.partitions > 1).then(|| Case { partitions: 1, ..self.clone() }));
        cases.extend((self.cache_bytes > 0).then(|| Case { cache_bytes: 0, ..self.clone() }));
        for size in [8, 1] {
            for start in (0..self.steps.len()).step_by(size).rev() {
                let mut case = self.clone();
                case.steps.drain(start..self.steps.len().min(start + size));
                cases.push(case);
            }
        }
        cases
    }

    /// Returns `None` if the operator is still in use, or is the only one.
    fn without_operator(&self, removed: usize) -> Option<Case> {
        use Operator::*;

        let mut case = self.clone();
        case.operators.remove(removed);
        case.steps.retain(|step| !matches!(step, Step::Write(source, ..) if *source == removed));

        let inputs = case.operators.iter_mut().flat_map(|(operator, _)| match operator {
            Table | Stream => vec![],
            Filter(a) | Map(a) | Repartition(a) | Sum(a) | Regroup(a) | Suppress(a) => vec![a],
            Join(_, a, b) | ForeignKeyJoin(_, a, b) | WindowJoin(_, a, b, _) => vec![a, b],
        });
        let sources = case.steps.iter_mut().filter_map(|step| match step {
            Step::Write(source, ..) => Some(source),
            _ => None,
        });
        for index in inputs.chain(sources) {
            if *index == removed {
                return None;
            }
            *index -= usize::from(*index > removed);
        }
        (!case.operators.is_empty()).then_some(case)
    }
}

fn tables(random: &mut Random) -> Vec<(Operator, Storage)> {
    let mut operators = Vec::new();
    let mut usable = Vec::new();
    for _ in 0..=random.below(3) {
        let mut source = Operator::Table;
        if random.one_in(5) {
            source = Operator::Sum(operators.len());
            operators.push((Operator::Stream, Storage::Computed));
        }
        usable.push(operators.len());
        operators.push((source, *random.pick(&STORES)));
    }

    for _ in 0..=random.below(7) {
        let mut inputs = [*random.pick(&usable), *random.pick(&usable)];
        if random.one_in(2) {
            inputs[random.below(2)] = usable[usable.len() - 1];
        }
        let [a, b] = inputs;
        let stored = *random.pick(&STORES);
        let any = *random.pick(&[stored, Storage::Computed]);
        let next = match random.below(14) {
            0 | 1 => (Operator::Filter(a), any),
            2 => (Operator::Map(a), any),
            3 | 4 => (Operator::Regroup(a), stored),
            5 => (Operator::Suppress(a), Storage::Computed),
            6..11 => (Operator::Join(*random.pick(&KINDS), a, b), any),
            _ => (Operator::ForeignKeyJoin(*random.pick(&KINDS[..2]), a, b), any),
        };
        if !matches!(next, (Operator::ForeignKeyJoin(..), Storage::Computed)) {
            usable.push(operators.len());
        }
        operators.push(next);
    }
    operators
}

/// Generates joins of streams, whose grace periods are just long enough for no record to be late.
fn streams(random: &mut Random, disorder: usize) -> Vec<(Operator, Storage)> {
    let mut operators = vec![(Operator::Stream, Storage::Computed); 2];
    let mut usable = vec![0, 1];
    let mut grace = disorder as i64;
    let mut joins = 1 + random.below(2);

    while joins > 0 {
        let [a, b] = [*random.pick(&usable), *random.pick(&usable)];
        let operator = match random.below(8) {
            0 => Operator::Filter(a),
            1 => Operator::Map(a),
            2 => {
                grace += 2 * MAX_STEPS as i64;
                Operator::Repartition(a)
            }
            _ => {
                joins -= 1;
                let [before, after] = [random.below(4) as i64, random.below(4) as i64];
                Operator::WindowJoin(*random.pick(&KINDS), a, b, Bounds { before, after, grace })
            }
        };
        // An unmatched record is emitted after its window, so it can be late for another join.
        if !matches!(operator, Operator::WindowJoin(JoinKind::Left | JoinKind::Outer, ..)) {
            usable.push(operators.len());
        }
        operators.push((operator, Storage::Computed));
    }
    operators
}
