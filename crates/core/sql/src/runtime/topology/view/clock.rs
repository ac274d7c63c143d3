//! Changes the rows of a view as time passes (decision 159).
//!
//! The store has the rows in the order of the readings at which they change. A tick computes the
//! new reading, and sweeps the keys between that and the earlier one, in steps of a bounded size.
//!
//! **Invariant.** The next operator has each stored row with its column for the reading that
//! [`Progress::reading_for`] gives. A retraction uses the same reading, and never the machine's clock.

use std::sync::Arc;

use headwater_topology::{Clock, Error, Processor, Record, Schedule, millis};

use super::changes::{Changes, Context, Outcome, Output};
use super::crossing::{ClockColumn, usable};
use super::multiset::{self, Scan, Store, last_key, sorted_key};
use crate::host::Host;
use crate::plan::clock::Crossing;
use crate::runtime::relational::sort_key;
use crate::sortable::digest;
use crate::value::{Row, Value};
use crate::warning::WarningCode;

// The first byte of a store key.
const TIME: u8 = 0;
const PROGRESS: u8 = 1;
const ROWS: u8 = 2;

const TICK_MS: u64 = 500;
/// A step of a sweep ends after this many rows, or once their changes have this size.
const STEP_ROWS: usize = 512;
const STEP_BYTES: usize = 4 << 20;
/// The servers' clocks may differ by this much without a warning.
const MAX_SKEW_MS: i64 = 60_000;

const AHEAD_WARNING: &str = "The view's clock is ahead of this server's, and waits because it never \
    goes back. If it was set wrongly, run CREATE OR REPLACE MATERIALIZED VIEW with the same query.";

#[derive(Clone, Default)]
struct Progress {
    reading: Value,
    /// During a sweep, the earlier reading and the first store key that still has it.
    unswept: Option<(Value, Vec<u8>)>,
}

impl Progress {
    fn decode(stored: &[Value]) -> Outcome<Progress> {
        let (reading, unswept) = match stored {
            [reading] => (reading, None),
            [reading, earlier, Value::Bytes(key)] => {
                (reading, Some((earlier.clone(), key.to_vec())))
            }
            _ => return Err(Error::Format("A view's clock is in an unknown format.".to_owned())),
        };
        Ok(Progress { reading: reading.clone(), unswept })
    }

    fn encode(&self) -> Row {
        let unswept = self.unswept.iter();
        let unswept =
            unswept.flat_map(|(earlier, key)| [earlier.clone(), Value::Bytes(key[..].into())]);
        [self.reading.clone()].into_iter().chain(unswept).collect()
    }

    fn reading_for(&self, prefix: &[u8], row: &[Value]) -> &Value {
        match &self.unswept {
            Some((earlier, next_key)) if [prefix, &digest(row)].concat() >= *next_key => earlier,
            _ => &self.reading,
        }
    }
}

/// The first and last keys of the ranges whose rows can differ between two readings, in order.
fn crossed_ranges(crossing: &Crossing, readings: [&Value; 2]) -> Vec<[Vec<u8>; 2]> {
    let all = || vec![[vec![ROWS], vec![ROWS + 1]]];
    let [Some(a), Some(b)] = readings.map(usable) else { return all() };

    let mut prefixes = [a, b].map(|it| sort_key(&[ROWS], std::slice::from_ref(it), &[]));
    prefixes.sort();
    match crossing {
        Crossing::Exceeds(_) => vec![prefixes],
        Crossing::Reaches(_) | Crossing::Near(_) => vec![prefixes.map(|it| last_key(&it))],
        Crossing::Equals(_) => prefixes.map(|it| [it.clone(), last_key(&it)]).into(),
        Crossing::Everywhere => all(),
    }
}

#[derive(Clone)]
pub(super) struct ClockedRows {
    column: Arc<ClockColumn>,
    store: Store,
    /// The store that has the time. All operators of a view with one task share it.
    clock: Store,
    host: Arc<dyn Host>,
    max_row_bytes: usize,
    time_ms: i64,
    progress: Progress,
    /// Whether the stores have the time and the progress. A tick that changes no row writes neither.
    is_saved: bool,
    next_step: Option<Schedule>,
}

impl ClockedRows {
    pub fn new(
        column: ClockColumn,
        [store, clock]: [Store; 2],
        host: &Arc<dyn Host>,
        max_row_bytes: usize,
    ) -> Self {
        ClockedRows {
            column: Arc::new(column),
            store,
            clock,
            host: host.clone(),
            max_row_bytes,
            time_ms: 0,
            progress: Progress::default(),
            is_saved: false,
            next_step: None,
        }
    }

    fn save(&mut self, cx: &mut Context<'_, '_>) -> Outcome {
        if !std::mem::replace(&mut self.is_saved, true) {
            self.clock.put(cx, &vec![TIME], vec![self.time_ms.into()])?;
            self.store.put(cx, &vec![PROGRESS], self.progress.encode())?;
        }
        Ok(())
    }

    /// A step counts as deferred work, so a commit at a cut waits for the end of the sweep.
    fn schedule_step(&mut self, cx: &mut Context<'_, '_>) {
        self.next_step.get_or_insert_with(|| cx.schedule(millis(1), Clock::WallClock));
    }

    /// Takes one step towards the reading for the present time.
    fn advance(&mut self, cx: &mut Context<'_, '_>) -> Outcome {
        let reading = self.column.reading_at(self.time_ms);
        let is_continued = self.progress.unswept.is_some();
        if !is_continued && reading == self.progress.reading {
            return Ok(());
        } else if !is_continued {
            let earlier = std::mem::replace(&mut self.progress.reading, reading.clone());
            self.progress.unswept = Some((earlier, Vec::new()));
        }

        self.is_saved = false;
        if self.sweep(cx)? > 0 {
            self.save(cx)?;
            if !is_continued {
                cx.request_commit();
            }
        }
        if self.progress.unswept.is_some() || self.progress.reading != reading {
            self.schedule_step(cx);
        }
        Ok(())
    }

    /// Changes the next rows of the sweep, and returns how many it has visited.
    fn sweep(&mut self, cx: &mut Context<'_, '_>) -> Outcome<usize> {
        let (earlier, next_key) = self.progress.unswept.take().expect("a sweep has begun");
        let readings = [&earlier, &self.progress.reading];

        let (mut out, mut visited, mut rest) = (Output::new(self.max_row_bytes), 0, None);
        'ranges: for [from, to] in crossed_ranges(&self.column.crossing, readings) {
            let mut scan = Scan::between(self.store, from.max(next_key.clone()), to);
            while let Some(bucket) = scan.next(cx)? {
                if visited >= STEP_ROWS || out.total_bytes >= STEP_BYTES {
                    rest = Some(bucket.key);
                    break 'ranges;
                }

                for member in bucket.members {
                    let dependence = self.column.dependence(&member.row);
                    let [old, new] =
                        readings.map(|it| self.column.extended(&member.row, &dependence, it));
                    if old != new {
                        out.add(cx, Ok(old), -member.count)?;
                        out.add(cx, Ok(new), member.count)?;
                    }
                    visited += 1;
                }
            }
        }

        self.progress.unswept = rest.map(|key| (earlier, key));
        out.flush(cx).map(|()| visited)
    }
}

impl Processor<Vec<u8>, Changes> for ClockedRows {
    type Key = Vec<u8>;
    type Value = Changes;

    fn init(&mut self, cx: &mut Context<'_, '_>) -> Outcome {
        let stored_ms = self.clock.get(cx, &vec![TIME])?.and_then(|row| row.first()?.as_i64());
        self.time_ms = stored_ms.unwrap_or(0).max(cx.now_ms());
        self.progress = match self.store.get(cx, &vec![PROGRESS])? {
            Some(stored) => Progress::decode(&stored)?,
            None => Progress { reading: self.column.reading_at(self.time_ms), unswept: None },
        };

        // The ticks of a task's operators are due together, so they all have the same time.
        cx.schedule_maintenance(millis(TICK_MS));
        self.schedule_step(cx);
        Ok(())
    }

    fn process(&mut self, cx: &mut Context<'_, '_>, record: Record<Vec<u8>, Changes>) -> Outcome {
        let Changes { rows, failures } = record.value.unwrap_or_default();
        Changes { failures, ..Changes::default() }.forward(cx, Vec::new())?;
        self.save(cx)?;

        let mut out = Output::new(self.max_row_bytes);
        for (row, count) in rows {
            let dependence = self.column.dependence(&row);
            let key = dependence.key().map(std::slice::from_ref);
            let reading = match key.map(|key| sorted_key(&[ROWS], key, &[])) {
                None => &self.progress.reading,
                Some(Ok(prefix)) => {
                    multiset::add(cx, self.store, &prefix, &row, count)?;
                    self.progress.reading_for(&prefix, &row)
                }
                Some(Err(failure)) => {
                    out.add(cx, Err(failure), count)?;
                    continue;
                }
            };
            out.add(cx, Ok(self.column.extended(&row, &dependence, reading)), count)?;
        }
        out.flush(cx)
    }

    fn punctuate(&mut self, cx: &mut Context<'_, '_>, schedule: Schedule) -> Outcome {
        if self.next_step.take_if(|step| *step == schedule).is_some() {
            cx.cancel(schedule);
            return self.advance(cx);
        }

        if self.time_ms - cx.now_ms() > MAX_SKEW_MS {
            self.host.note_warning(WarningCode::TimingDependent, AHEAD_WARNING);
        }
        self.time_ms = self.time_ms.max(cx.now_ms());
        self.advance(cx)
    }
}
