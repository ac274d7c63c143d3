//! An in-memory lookup table of the rows on the right side of a join.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::ast::{JoinKind, Within};
use crate::error::Result;
use crate::expr::eval::{Program, eval_all_or_fail};
use crate::host::Host;
use crate::plan::{Join, JoinMethod};
use crate::value::{Row, Value, row_bytes};

pub(super) struct Lookup {
    kind: JoinKind,
    left_keys: Vec<Program>,
    right_keys: Vec<Program>,
    condition: Option<Program>,
    within: Option<Within>,
    left_width: usize,
    /// The number of columns of a joined row.
    width: usize,
    /// The right side's rows, each with its timestamp and whether it has matched a left row.
    rows: Vec<(Row, i64, bool)>,
    /// Maps each join key to the timestamps and positions of its rows. Keys that contain NULL are
    /// omitted, because they never match.
    index: BTreeMap<Row, BTreeSet<(i64, usize)>>,
}

impl Lookup {
    pub fn new(join: &Join, host: &Arc<dyn Host>) -> Result<Lookup> {
        let JoinMethod::InMemory { within, condition } = &join.method else {
            unreachable!("the plan of a history query")
        };
        Ok(Lookup {
            kind: join.kind,
            left_keys: Program::all(&join.left_keys, host)?,
            right_keys: Program::all(&join.right_keys, host)?,
            condition: condition
                .as_ref()
                .map(|condition| Program::new(condition, host))
                .transpose()?,
            within: *within,
            left_width: join.left_width,
            width: join.left_width + join.right.used.len() + 1,
            rows: Vec::new(),
            index: BTreeMap::new(),
        })
    }

    /// Adds a row of the join's right side, and returns the memory that it uses, in bytes.
    pub fn insert(&mut self, row: Row, timestamp: i64) -> Result<usize> {
        const NODE_BYTES: usize = 200;
        let key = eval_all_or_fail(&self.right_keys, &row)?;
        let mut bytes = row_bytes(&row);
        if !key.iter().any(Value::is_null) {
            let positions = self.index.entry(key).or_insert_with_key(|key| {
                bytes += NODE_BYTES + row_bytes(key);
                BTreeSet::new()
            });
            positions.insert((timestamp, self.rows.len()));
        }
        self.rows.push((row, timestamp, false));
        Ok(bytes)
    }

    /// Joins a left row with its matching right rows. A joined row gets the later of the two
    /// timestamps in a windowed join, and otherwise the left timestamp.
    pub fn join(
        &mut self,
        left: &[Value],
        timestamp: i64,
        mut emit: impl FnMut(Row, i64) -> Result<()>,
    ) -> Result<()> {
        let (first, last) = self.within.map_or((i64::MIN, i64::MAX), |within| {
            (timestamp.saturating_sub(within.before_ms), timestamp.saturating_add(within.after_ms))
        });

        let candidates = self.index.get(&eval_all_or_fail(&self.left_keys, left)?);
        let mut has_partner = false;
        for (_, position) in
            candidates.into_iter().flat_map(|rows| rows.range((first, 0)..=(last, usize::MAX)))
        {
            let (right, right_timestamp, is_matched) = &mut self.rows[*position];
            let joined = [left, right, &[Value::Null]].concat();
            if self.condition.as_ref().map_or(Ok(true), |it| it.is_true_or_fail(&joined))? {
                (has_partner, *is_matched) = (true, true);
                emit(
                    joined,
                    if self.within.is_some() { timestamp.max(*right_timestamp) } else { timestamp },
                )?;
            }
        }

        if !has_partner && matches!(self.kind, JoinKind::Left | JoinKind::Full) {
            let mut alone = left.to_vec();
            alone.resize(self.width, Value::Null);
            emit(alone, timestamp)?;
        }
        Ok(())
    }

    /// The right rows that a RIGHT or FULL join emits without a partner.
    pub fn unmatched(&self) -> impl Iterator<Item = (Row, i64)> {
        let is_kept = matches!(self.kind, JoinKind::Right | JoinKind::Full);
        let left = vec![Value::Null; self.left_width];
        let rows = self.rows.iter().filter(move |(_, _, is_matched)| is_kept && !is_matched);
        rows.map(move |(right, timestamp, _)| {
            ([&left[..], right, &[Value::Null]].concat(), *timestamp)
        })
    }
}
