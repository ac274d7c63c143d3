//! Passes batches through the operators that keep no rows.
//!
//! The work on one batch is a stack of tasks. It can stop after any of them, and continue on another
//! thread, so a join or a function that multiplies its input never fills the memory. An error is a
//! task too, after those of the rows before it, so that one beyond a LIMIT is never reached.

use std::collections::VecDeque;
use std::sync::Arc;

use headwater_columns::{BATCH_ROWS, Batch, Builder, KeyFilter, Probe};

use super::groups::Combiner;
use super::join::RightSide;
use crate::datums;
use crate::error::{Error, Result, ValueError};
use crate::expr::eval::Program;
use crate::runtime::Interrupter;

/// What a thread that has decoded some records may compute of them before their turn has come.
const MAX_AHEAD_BYTES: usize = 8 << 20;
const MAX_AHEAD_STEPS: usize = 512;

#[derive(Clone)]
pub(in crate::runtime::history) enum Stage {
    Filter(Arc<Program>),
    Project(Arc<[Program]>),
    Unnest,
    /// Keeps the rows whose values in these columns the filter may have.
    Keys(Arc<(KeyFilter, Vec<usize>)>),
    Probe(Arc<RightSide>),
}

#[derive(Clone, Copy)]
pub(in crate::runtime::history) enum Sink {
    Output,
    /// An operator, and which of its inputs the rows are.
    Node(usize, usize),
}

pub(in crate::runtime::history) struct Pipeline {
    pub stages: Vec<Stage>,
    pub sink: Sink,
    pub combiner: Option<Arc<Combiner>>,
    /// The most that the sink gets at a time, unless it is one row.
    pub batch_bytes: usize,
    pub interrupter: Interrupter,
    /// The topic, if the rows are the records of a stream.
    pub stream: Option<String>,
}

pub(in crate::runtime::history) struct Rows {
    pub batch: Batch,
    /// For the records of a stream, their partitions and offsets.
    pub origins: Option<Batch>,
    /// Whether a [`Combiner`] has made them.
    pub is_combined: bool,
}

impl From<Batch> for Rows {
    fn from(batch: Batch) -> Rows {
        Rows { batch, origins: None, is_combined: false }
    }
}

impl Rows {
    /// A batch whose rows come from those at `sources`.
    fn derived(&self, batch: Batch, sources: &[u32]) -> Rows {
        Rows { origins: self.origins.as_ref().map(|it| it.take(sources)), ..batch.into() }
    }

    fn take(&self, rows: &[u32]) -> Rows {
        self.derived(self.batch.take(rows), rows)
    }

    fn slice(&self, rows: std::ops::Range<usize>) -> Rows {
        let origins = self.origins.as_ref().map(|it| it.slice(rows.clone()));
        Rows { origins, ..self.batch.slice(rows).into() }
    }
}

pub(in crate::runtime::history) fn failure(program: &Program, error: ValueError) -> Error {
    Error::new(format!("{} failed: {error}", program.text())).with_cause(error)
}

/// Adds the place of a stream's record to the error of a value that was computed from it.
pub(in crate::runtime::history) fn located(
    mut error: Error,
    topic: &str,
    (partition, offset): (i64, i64),
) -> Error {
    if error.cause.as_ref().is_some_and(|it| it.is::<ValueError>()) {
        error.message = format!("At offset {offset} of {topic}-{partition}, {}", error.message);
    }
    error
}

/// The number is that of the next stage.
enum Task {
    Pass(usize, Rows),
    Probe(usize, Rows, Probe),
    Fail(Error),
}

pub(in crate::runtime::history) struct Work {
    pipeline: Arc<Pipeline>,
    /// The last one is next.
    tasks: Vec<Task>,
    results: VecDeque<Rows>,
    result_bytes: usize,
}

/// Computes the first results of some work, before its turn has come.
pub(in crate::runtime::history) fn work_ahead(all: &mut [Work]) {
    let (mut steps, mut earlier_bytes) = (0..MAX_AHEAD_STEPS, 0);
    for work in all {
        while matches!(work.tasks.last(), Some(Task::Pass(..) | Task::Probe(..))) {
            if steps.next().is_none() || earlier_bytes + work.result_bytes > MAX_AHEAD_BYTES {
                return;
            }
            if let Err(error) = work.step() {
                work.tasks.push(Task::Fail(error));
            }
        }
        earlier_bytes += work.result_bytes;
    }
}

impl Work {
    pub fn new(pipeline: Arc<Pipeline>, rows: Rows) -> Work {
        let tasks = vec![Task::Pass(0, rows)];
        Work { pipeline, tasks, results: VecDeque::new(), result_bytes: 0 }
    }

    pub fn sink(&self) -> Sink {
        self.pipeline.sink
    }

    /// The size of the results, once all have been computed.
    pub fn computed_bytes(&self) -> Option<usize> {
        self.tasks.is_empty().then_some(self.result_bytes)
    }

    pub fn is_finished(&self) -> bool {
        self.tasks.is_empty() && self.results.is_empty()
    }

    /// The next rows for the sink, unless those take more than one step.
    pub fn next(&mut self) -> Result<Option<Rows>> {
        if self.results.is_empty() {
            self.step()?;
        }
        Ok(self.results.pop_front())
    }

    pub fn put_back(&mut self, rows: Rows) {
        self.results.push_front(rows);
    }

    fn step(&mut self) -> Result<()> {
        self.pipeline.interrupter.check()?;
        match self.tasks.pop() {
            None => {}
            Some(Task::Fail(error)) => return Err(error),
            Some(Task::Probe(stage, rows, probe)) => self.probe(stage, rows, probe),
            Some(Task::Pass(_, rows)) if rows.batch.len == 0 => {}
            Some(Task::Pass(stage, rows)) if rows.batch.len > BATCH_ROWS => {
                self.split(stage, &rows, rows.batch.len.div_ceil(2 * BATCH_ROWS) * BATCH_ROWS);
            }
            Some(Task::Pass(stage, rows)) => self.pass(stage, rows)?,
        }
        Ok(())
    }

    fn split(&mut self, stage: usize, rows: &Rows, at: usize) {
        self.postpone(stage, rows, at, None);
        self.tasks.push(Task::Pass(stage, rows.slice(0..at)));
    }

    /// Leaves the rows from `start` on for later, or the error of the first of them.
    fn postpone(&mut self, stage: usize, rows: &Rows, start: usize, error: Option<Error>) {
        let task = match (error, &self.pipeline.stream, &rows.origins) {
            (Some(error), Some(topic), Some(origins)) => {
                let origin = datums::row(origins, start);
                let [partition, offset] = [0, 1].map(|at| origin[at].as_i64().unwrap_or(0));
                Task::Fail(located(error, topic, (partition, offset)))
            }
            (Some(error), ..) => Task::Fail(error),
            (None, ..) if start == rows.batch.len => return,
            (None, ..) => Task::Pass(stage, rows.slice(start..rows.batch.len)),
        };
        self.tasks.push(task);
    }

    fn pass(&mut self, stage: usize, rows: Rows) -> Result<()> {
        let pipeline = Arc::clone(&self.pipeline);
        let passed = match pipeline.stages.get(stage) {
            None => return self.finish(stage, rows),
            Some(Stage::Filter(condition)) => {
                let (accepted, failed) = condition.filter_batch(&rows.batch);
                if let Some((row, error)) = failed {
                    self.postpone(stage, &rows, row, Some(failure(condition, error)));
                }
                rows.take(&accepted)
            }
            Some(Stage::Project(programs)) => self.project(stage, programs, &rows),
            Some(Stage::Unnest) => self.unnest(stage, &rows),
            Some(Stage::Keys(keys)) => {
                match keys.0.possible_rows(&rows.batch.project(keys.1.iter().copied())) {
                    Some(possible) => rows.take(&possible),
                    None => rows,
                }
            }
            Some(Stage::Probe(right)) => {
                let (left, probe) = right.begin(rows.batch);
                self.tasks.push(Task::Probe(stage, Rows { batch: left, ..rows }, probe));
                return Ok(());
            }
        };
        self.tasks.push(Task::Pass(stage + 1, passed));
        Ok(())
    }

    fn project(&mut self, stage: usize, programs: &[Program], rows: &Rows) -> Rows {
        let (mut columns, mut error) = (Vec::with_capacity(programs.len()), None);
        let mut shortened = None;
        for program in programs {
            let input: &Rows = shortened.as_ref().unwrap_or(rows);
            let (values, failed) = program.eval_batch(&input.batch);
            if values.len() < input.batch.len {
                error = failed.map(|it| failure(program, it));
                shortened = Some(rows.slice(0..values.len()));
            }
            columns.push(values);
        }

        let Rows { batch: Batch { len, .. }, origins, .. } = shortened.as_ref().unwrap_or(rows);
        if shortened.is_some() {
            columns.iter_mut().for_each(|column| *column = column.slice(0..*len));
            self.postpone(stage, rows, *len, error);
        }
        Rows { origins: origins.clone(), ..Batch { columns, len: *len }.into() }
    }

    fn unnest(&mut self, stage: usize, rows: &Rows) -> Rows {
        let (arrays, others) = rows.batch.clone().split(1);
        let (mut elements, mut sources, mut end) = (Builder::default(), Vec::new(), 0);
        let max_bytes = self.pipeline.batch_bytes;
        while end < arrays.len && sources.len() < BATCH_ROWS && elements.byte_size() <= max_bytes {
            let array = datums::value(arrays.columns[0].get(end));
            for element in array.as_slice().unwrap_or_default() {
                datums::push(&mut elements, element);
                sources.push(end as u32);
            }
            end += 1;
        }

        self.postpone(stage, rows, end, None);
        let elements = Batch { columns: vec![elements.finish()], len: sources.len() };
        rows.derived(elements.beside(others.take(&sources)), &sources)
    }

    fn probe(&mut self, stage: usize, rows: Rows, probe: Probe) {
        let Stage::Probe(right) = &self.pipeline.stages[stage] else {
            unreachable!("a probe belongs to its stage")
        };
        let joined = right.next(&rows.batch, probe, &self.pipeline.interrupter);
        let passed = rows.derived(joined.batch, &joined.sources);

        match (joined.failure, joined.rest) {
            (Some((row, error)), _) => self.postpone(stage, &rows, row, Some(error)),
            (None, Some(probe)) => self.tasks.push(Task::Probe(stage, rows, probe)),
            (None, None) => {}
        }
        self.tasks.push(Task::Pass(stage + 1, passed));
    }

    fn finish(&mut self, stage: usize, rows: Rows) -> Result<()> {
        let bytes = rows.batch.byte_size();
        if rows.batch.len > 1 && bytes > self.pipeline.batch_bytes {
            self.split(stage, &rows, rows.batch.len / 2);
            return Ok(());
        }

        let combiner = self.pipeline.combiner.as_ref();
        let result = match combiner.map(|it| it.combine(&rows.batch)).transpose()?.flatten() {
            Some(groups) => Rows { is_combined: true, ..groups.into() },
            None => rows,
        };
        self.result_bytes += if result.is_combined { result.batch.byte_size() } else { bytes };
        self.results.push_back(result);
        Ok(())
    }
}
