//! Runs a prepared SELECT of one row by its key. Only its condition is compiled for each execution.
//!
//! It returns `None` instead of any error or warning, which the query then reports in the general way.

use std::sync::Arc;

use headwater_topology::{InputRecord, RawRecord};

use super::copied::{RowKeys, read_copied};
use super::probe::Probe;
use crate::expr::Expr;
use crate::expr::eval::Program;
use crate::host::Host;
use crate::plan::view::Operator;
use crate::planner::{LookupCondition, Select};
use crate::value::Row;

pub struct KeyLookup {
    rows: RowKeys,
    projections: Vec<Vec<Program>>,
    /// The number of result columns. The ORDER BY values follow them.
    width: usize,
    probe: Arc<Probe>,
}

/// The record that a key has.
pub enum FoundRecord {
    /// As [`write_copied`](super::write_copied) has written it.
    Copied(Vec<u8>),
    Stored(RawRecord),
}

impl KeyLookup {
    /// `select` must be a plan for which [`Planner::lookup`](crate::Planner::lookup) has a result.
    pub fn new(select: &Select, host: &Arc<dyn Host>) -> Option<KeyLookup> {
        let (view, probe) = (select.pipeline.view()?, Probe::new(host));
        let host = &probe.as_host();
        let projections = view.operators.get(2..)?.iter().map(|operator| match operator {
            Operator::Project(_, columns) => Program::all(columns, host).ok(),
            _ => None,
        });

        let projections = projections.collect::<Option<_>>()?;
        let rows = RowKeys::of(&view.checked_input(&select.pipeline), host).ok()?;
        Some(KeyLookup { rows, projections, width: select.columns.len(), probe })
    }

    /// The result, which has at most one row.
    pub fn run(&self, condition: &LookupCondition, found: Option<FoundRecord>) -> Option<Vec<Row>> {
        let row = match &found {
            Some(FoundRecord::Copied(bytes)) => Some(self.rows.row_of(&read_copied(bytes))?),
            Some(FoundRecord::Stored(RawRecord { key, value, timestamp, .. })) => {
                let (key, value, timestamp) = (key.as_deref(), value.as_deref(), *timestamp);
                let record = InputRecord { timestamp, key, value, ..InputRecord::default() };
                Some(self.rows.row_of(&record)?)
            }
            None => None,
        };
        self.compute(&condition.0, row).filter(|_| !self.probe.has_problem())
    }

    fn compute(&self, condition: &Expr, row: Option<Row>) -> Option<Vec<Row>> {
        let condition = Program::condition(condition, &self.probe.as_host()).ok()?;
        let Some(mut row) = row else { return Some(Vec::new()) };
        if condition.try_eval(&row).ok()?.as_bool() != Some(true) {
            return Some(Vec::new());
        }

        for columns in &self.projections {
            row = columns.iter().map(|it| it.try_eval(&row).ok()).collect::<Option<_>>()?;
        }
        row.truncate(self.width);
        Some(vec![row])
    }
}
