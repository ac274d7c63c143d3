//! In-memory GROUP BY. NULL keys form their own group. An aggregation without keys has exactly one
//! group, even if there are no input rows.

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use hashbrown::HashTable;
use headwater_topology::Window;
use rustc_hash::FxHasher;

use crate::aggregation::Aggregation;
use crate::ast::WindowShape;
use crate::error::Result;
use crate::expr::eval::{Program, check_all, fallible};
use crate::host::Host;
use crate::plan::Aggregate;
use crate::value::{Row, Value, row_bytes};

/// A key's aggregate states in each of its windows, ordered by window start. Without a WINDOW
/// clause there is one entry.
type Windows = Vec<(Window, Row)>;

pub(super) struct Groups {
    keys: Vec<Program>,
    aggregation: Aggregation,
    /// The arguments of the aggregates that can fail.
    computed_arguments: Vec<Program>,
    shape: Option<WindowShape>,
    groups: HashTable<(Row, Windows)>,
    hash_seed: usize,
    /// A reusable buffer for the current row's GROUP BY key. The key is cloned only when it starts
    /// a new group.
    key: Row,
    sequence: i64,
    pub bytes: usize,
}

const NO_WINDOW: Window = Window { start: 0, end: 0 };

#[inline(always)]
fn hash(seed: usize, key: &[Value]) -> u64 {
    let mut hasher = FxHasher::with_seed(seed);
    Value::hash_slice(key, &mut hasher);
    hasher.finish()
}

impl Groups {
    pub fn new(aggregate: &Aggregate, host: &Arc<dyn Host>) -> Result<Groups> {
        let keys = Program::all(&aggregate.keys, host)?;
        let aggregation = Aggregation::in_memory(aggregate, host)?;
        let shape = aggregate.window.map(|window| window.shape);
        let hash_seed = host.random() as usize;
        let mut groups = HashTable::new();
        if keys.is_empty() && shape.is_none() {
            let only = (Row::new(), vec![(NO_WINDOW, aggregation.initial())]);
            groups.insert_unique(hash(hash_seed, &[]), only, |(key, _)| hash(hash_seed, key));
        }
        Ok(Groups {
            keys,
            aggregation,
            computed_arguments: fallible(aggregate.computed_arguments(), host)?,
            shape,
            groups,
            hash_seed,
            key: Row::new(),
            sequence: 0,
            bytes: 0,
        })
    }

    /// Adds a row to its group, and returns the additional memory used, in bytes.
    pub fn add(&mut self, row: &[Value], timestamp: i64) -> Result<usize> {
        let key = if let [only] = &self.keys[..]
            && let Some(value) = only.column(row)
        {
            std::slice::from_ref(value)
        } else {
            self.key.clear();
            for key in &self.keys {
                self.key.push(key.eval_or_fail(row)?);
            }
            &self.key[..]
        };
        check_all(&self.computed_arguments, row)?;

        self.sequence += 1;
        let aggregation = &self.aggregation;
        let sequence = self.sequence;
        let seed = self.hash_seed;
        let key_hash = hash(seed, key);

        // Most rows belong to a known group that has no windows.
        if self.shape.is_none()
            && let Some((_, windows)) = self.groups.find_mut(key_hash, |(known, _)| known == key)
        {
            let grown = aggregation.add(&mut windows[0].1, row, sequence)?;
            self.bytes += grown;
            return Ok(grown);
        }

        let mut grown = 0;
        let entry =
            self.groups.entry(key_hash, |(known, _)| known == key, |(known, _)| hash(seed, known));
        let new_group = || {
            grown += size_of::<(Row, Windows)>() + row_bytes(key);
            (key.to_vec(), Vec::with_capacity(1))
        };
        let (_, windows) = entry.or_insert_with(new_group).into_mut();

        let mut add = |windows: &mut Windows, window: Window| -> Result<()> {
            let index = windows
                .binary_search_by_key(&window.start, |(known, _)| known.start)
                .unwrap_or_else(|index| {
                    windows.insert(index, (window, aggregation.initial()));
                    grown += row_bytes(&windows[index].1);
                    index
                });
            grown += aggregation.add(&mut windows[index].1, row, sequence)?;
            Ok(())
        };
        let mut add_fixed = |windows: &mut Windows, size_ms: i64, advance_ms: i64| {
            let first =
                timestamp.saturating_sub(size_ms - advance_ms).max(0) / advance_ms * advance_ms;
            let mut starts = (first..=timestamp).step_by(advance_ms as usize);
            starts.try_for_each(|start| {
                add(windows, Window { start, end: start.saturating_add(size_ms) })
            })
        };

        match self.shape {
            Some(WindowShape::Tumbling { size_ms }) => add_fixed(windows, size_ms, size_ms),
            Some(WindowShape::Hopping { size_ms, advance_ms }) => {
                add_fixed(windows, size_ms, advance_ms)
            }
            Some(WindowShape::Session { gap_ms }) => {
                let session = extend_session(windows, timestamp, gap_ms, aggregation)?;
                add(windows, session)
            }
            None => add(windows, NO_WINDOW),
        }?;
        self.bytes += grown;
        Ok(grown)
    }

    /// Ends the aggregation and returns its result rows, sorted by group key and then by window.
    pub fn finish(&mut self) -> impl Iterator<Item = Row> {
        let aggregation = &self.aggregation;
        let has_windows = self.shape.is_some();
        let mut groups: Vec<_> = std::mem::take(&mut self.groups).into_iter().collect();
        groups.sort_unstable_by(|a, b| a.0.cmp(&b.0));
        groups.into_iter().flat_map(move |(key, windows)| {
            windows.into_iter().map(move |(window, states)| {
                aggregation.row(&key, has_windows.then_some(window), &states)
            })
        })
    }
}

/// Merges the session windows, at most two, that are within the inactivity gap of `time`. Returns
/// the session that contains `time`.
fn extend_session(
    sessions: &mut Windows,
    time: i64,
    gap_ms: i64,
    aggregation: &Aggregation,
) -> Result<Window> {
    let index = sessions.partition_point(|(session, _)| session.end.saturating_add(gap_ms) < time);
    let is_near = |sessions: &Windows, index: usize| {
        sessions.get(index).is_some_and(|(it, _)| it.start.saturating_sub(gap_ms) <= time)
    };
    if !is_near(sessions, index) {
        return Ok(Window { start: time, end: time });
    }
    if is_near(sessions, index + 1) {
        let (later, states) = sessions.remove(index + 1);
        sessions[index].0.end = later.end;
        aggregation.merge(&mut sessions[index].1, &states)?;
    }
    let session = &mut sessions[index].0;
    *session = Window { start: session.start.min(time), end: session.end.max(time) };
    Ok(*session)
}
