//! Builds the joins of a continuous query.

use std::sync::Arc;

use headwater_topology::graph::{self, Flow, Joiner};
use headwater_topology::{Materialized, Within};

use super::null_groups::NullGroups;
use super::{Builder, Rows, duration, with_formats};
use crate::ast::{self, JoinKind};
use crate::error::{Error, Result};
use crate::plan::{Join, JoinMethod, Step, former_open_ms};
use crate::runtime::source::split_key;
use crate::value::{Row, Value};

impl Builder {
    /// Whether a joined table must keep its earlier rows.
    pub(super) fn keeps_history(&self, join: &Join) -> bool {
        join.method == JoinMethod::StreamTable
            && self.delays_records
            && self.plan.format.expects_delays()
    }

    /// Builds the two input streams of a join. If the join's result depends on arrival order,
    /// repartitioned inputs are put back into timestamp order.
    fn join_inputs(&mut self, left: &Rows, join: &Join) -> Result<[Flow; 2]> {
        let is_lookup = join.method == JoinMethod::StreamTable;
        // In a stream-table join, defer the table's steps from the one that writes its store until
        // after both inputs are ordered by timestamp.
        let steps = &join.right.steps;
        let deferred = steps.iter().position(|step| is_lookup && *step == Step::ToTable);
        let (before, after) = steps.split_at(deferred.unwrap_or(steps.len()));
        let right = self.first_steps(&join.right, before)?;
        if left.is_table {
            return Ok([left.flow.clone(), right.flow]);
        }
        let mut flows = [&right, left].map(|side| self.storable(&side.flow, side.is_windowed));
        if is_lookup || join.emits_unmatched_at_once() {
            let store = Materialized::new(format!("align-{}", self.names));
            flows = if self.plan.format.restores_order() && self.graph.is_buffered(&flows[1]) {
                self.graph.always_align(flows.each_ref(), is_lookup, store)
            } else {
                self.graph.align(flows.each_ref(), is_lookup, store)
            };
        }
        let [flow, left] = flows;
        let right = Rows { flow, ..right };
        Ok([left, after.iter().try_fold(right, |rows, step| self.step(rows, step, &[]))?.flow])
    }

    pub(super) fn join(&mut self, left: &Rows, join: &Join) -> Result<Rows> {
        let is_windowed = left.is_windowed;

        // A cache would hide some of the table's rows from its history.
        let tuning = self.tuning;
        self.tuning.keeps_versions |= self.keeps_history(join);
        let [left, right] = self.join_inputs(left, join)?;
        self.tuning = tuning;

        let name = self.name("join");
        let widths = [join.left_width, join.right.width()];
        let is_swapped = join.kind == JoinKind::Right;
        let options = self.options(&name);

        let joiner: Joiner = Arc::new(move |key, first, second| {
            let mut joined = Row::with_capacity(widths[0] + widths[1] + 1);
            for (side, width) in
                if is_swapped { [second, first] } else { [first, second] }.iter().zip(widths)
            {
                match side {
                    Some(row) => joined.extend_from_slice(row.get::<Row>()),
                    None => joined.resize(joined.len() + width, Value::Null),
                }
            }
            joined.push(split_key(key, is_windowed).0.first().cloned().unwrap_or_default());
            Some(graph::Value::new(joined))
        });

        let sides = if is_swapped { [&right, &left] } else { [&left, &right] };
        let kind = match join.kind {
            JoinKind::Inner => graph::JoinKind::Inner,
            JoinKind::Left | JoinKind::Right => graph::JoinKind::Left,
            JoinKind::Full => graph::JoinKind::Outer,
        };
        let table = match join.method {
            JoinMethod::Streams(window @ ast::Within { before_ms, after_ms, grace_ms }) => {
                let [before, after] =
                    if is_swapped { [after_ms, before_ms] } else { [before_ms, after_ms] }
                        .map(duration);
                let within =
                    Within::new(before, after).grace(duration(window.grace_or_default_ms()));
                let original = duration(former_open_ms(before_ms + after_ms));
                let (within, options) = match grace_ms {
                    None => (within.eager(), options.original_retention(original)),
                    Some(_) => (within, options),
                };
                self.delays_records |= join.delays_records() && self.local.is_none();
                return Ok(Rows::stream(
                    self.graph.join_streams(sides, options, kind, within, joiner),
                    is_windowed,
                ));
            }
            JoinMethod::StreamTable => {
                return Ok(Rows::stream(self.lookup(sides, join, &name, joiner), is_windowed));
            }
            JoinMethod::Tables => self.graph.join_tables(sides, kind, joiner),
            JoinMethod::ForeignKey => {
                let key_of = self.key_of_table_row(&left, &join.left_keys, NullGroups::Refused)?;
                let select = Arc::new(move |_: &graph::Value, row: &graph::Value| key_of(row));
                self.graph.join_on_foreign_key(sides, options.clone(), kind, select, joiner)
            }
            JoinMethod::InMemory { .. } => {
                return Err(Error::new("The plan of a history query has no topology."));
            }
        };

        let table = with_formats(table, None);
        self.graph.materialize(&table, options);
        Ok(Rows::table(table, is_windowed, name))
    }
}
