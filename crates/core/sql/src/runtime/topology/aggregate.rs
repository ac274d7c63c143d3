//! Builds the aggregation of a continuous query.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_topology::graph::{
    self, Accumulator, AnyFormat, Flow, Formats, Refusal, SourcePosition, WindowedKeys, Windowing,
};
use headwater_topology::{Materialized, SessionWindows, TimeWindows};

use super::null_groups::{self, NullGroups};
use super::{Builder, Rows, TableStep, duration, row, with_formats};
use crate::aggregation::{Aggregation, AggregationError};
use crate::ast::{Window, WindowShape};
use crate::error::Result;
use crate::expr::Expr;
use crate::expr::eval::Program;
use crate::format::internal::Internal;
use crate::plan::{Aggregate, Step, former_open_ms, grace_ms, retention_ms};
use crate::runtime::counts::UNGROUPED;
use crate::runtime::source::split_key;
use crate::value::{Row, Value};

/// Adds a row to the aggregate states or subtracts it, given the row and its offset.
type Change = fn(&Aggregation, &mut Row, &Row, i64) -> Result<(), AggregationError>;

fn accumulator(aggregation: &Arc<Aggregation>, change: Change) -> Accumulator {
    let aggregation = aggregation.clone();
    Arc::new(move |record, row, mut aggregate| {
        if let Some((states, row)) = aggregate.as_mut().zip(row)
            && let Err(AggregationError { cause, reason }) =
                change(&aggregation, states.get_mut(), row.get(), record.offset())
        {
            return Some(graph::Value::new(Refusal { aggregate, cause, reason }));
        }
        aggregate
    })
}

/// A row that ends with the last of `columns`, and is NULL in the others.
fn only(columns: &BTreeSet<usize>, row: &[Value]) -> Row {
    let mut narrowed = vec![Value::Null; columns.last().map_or(0, |last| last + 1)];
    columns.iter().for_each(|column| narrowed[*column] = row[*column].clone());
    narrowed
}

impl Builder {
    pub(super) fn aggregate(
        &mut self,
        rows: &Rows,
        aggregate: &Aggregate,
        later_steps: &[Step],
    ) -> Result<Rows> {
        // Reserve a sixteenth of the record size limit for the key and the field names.
        let max_state_bytes = self.limits.sink_bytes.min(self.limits.internal_bytes) / 16 * 15;
        let mut aggregation = Aggregation::continuous(aggregate, &self.host, max_state_bytes)?;
        aggregation.trust_guarded_sums(aggregate, later_steps);
        if aggregate.of_table && (self.plan.format.keeps_exact_sums() || self.local.is_some()) {
            aggregation.keep_exact_sums(aggregate);
        }
        // Waiting for delayed records would hold back all others, so lists keep positions instead.
        let lists_by_position = !aggregate.of_table
            && aggregate.lists_by_arrival()
            && self.delays_records
            && self.plan.format.expects_delays();
        if lists_by_position {
            aggregation.keep_positions_in_lists(aggregate, &self.host);
        }
        let aggregation = Arc::new(aggregation);
        let name = self.name("aggregate");

        let mut add = accumulator(&aggregation, |it, states, row, offset| {
            it.add(states, row, offset).map(drop)
        });
        let initial = aggregation.initial();
        let format = Some(AnyFormat::new(Internal));
        let mut store = self.options(&name);
        let init = Arc::new(move || Some(graph::Value::new(initial.clone())));

        let flow = if aggregate.of_table {
            self.guard_table(&rows.flow, aggregate.computed_arguments())?;
            let regrouped = self.regroup(rows, &aggregate.keys, Some(&aggregate.calls), &name)?;
            let regrouped = self.track_extremes(regrouped, aggregate, &name);
            let subtract = accumulator(&aggregation, |aggregation, states, row, _| {
                aggregation.subtract(states, row)
            });
            self.graph.aggregate_table(&regrouped, store, format, init, [add, subtract])
        } else {
            let mut input = self.grouped_stream(rows, aggregate)?;
            if (aggregate.selects_by_position() || lists_by_position)
                && self.plan.format.stores_positions()
                && (self.delays_records || !self.graph.is_in_source_order(&input))
            {
                input = self.append_positions(&input);
                add = accumulator(&aggregation, |it, states, row, offset| {
                    it.add_at(states, row, offset, row.last()).map(drop)
                });
            }

            let mut windows = None;
            if let Some(window) = &aggregate.window {
                store = self.with_retention(store, window, aggregate.emit_final);
                let windowing = windowing(window, aggregate.emit_final, &aggregation);
                windows = Some((windowing, WindowedKeys::of::<Row>()));
            }

            let inputs = vec![(input, add)];
            let emit_on_close = aggregate.emit_final;
            self.graph.aggregate(graph::Aggregation {
                inputs,
                init,
                format,
                store,
                windows,
                emit_on_close,
            })
        };

        let mut table = Rows::table(flow, aggregate.window.is_some(), name);
        table.store.take_if(|_| aggregate.emit_final);
        Ok(self.table_step(table, TableStep::Results(aggregation)))
    }

    /// Repartitions the changes of a table by `keys`. With `readers`, a row keeps only their columns.
    pub(super) fn regroup(
        &mut self,
        rows: &Rows,
        keys: &[Expr],
        readers: Option<&[Expr]>,
        name: &str,
    ) -> Result<graph::Regrouped> {
        let nulls = self.null_groups;
        let key_of = self.key_of_table_row(&rows.flow, keys, nulls)?;

        // The key function also runs for the old row of an update, and cannot report a record. So
        // a branch of its own counts the rows that belong to no group.
        let programs = Program::all(keys, &self.host)?;
        let has_no_group = move |row: &[Value]| nulls.key(&programs, row).is_none();
        if self.plan.counts_ungrouped_rows {
            let counter = format!("{UNGROUPED}{name}");
            self.graph.count_rows(&rows.flow, counter, move |row| has_no_group(row.get::<Row>()));
        } else {
            let updates = self.updates(rows);
            self.graph.transform(&updates, false, move |record, out| match row(&record) {
                Some(row) if has_no_group(row) => null_groups::refuse(&record, out),
                _ => Ok(()),
            });
        }

        let used = readers.map(|exprs| BTreeSet::from_iter(exprs.iter().flat_map(Expr::columns)));
        let select = Arc::new(move |_: &graph::Value, row: &graph::Value| {
            let narrowed =
                used.as_ref().map(|used| graph::Value::new(only(used, row.get::<Row>())));
            Some((key_of(row)?, narrowed.unwrap_or_else(|| row.clone())))
        });
        let format = AnyFormat::new(Internal);
        if !self.plan.format.restores_order() {
            return Ok(self.graph.regroup(&rows.flow, name, format.clone(), Some(format), select));
        }

        // The result may later be joined with a stream, which needs its versions.
        let formats = Formats { key: format.clone(), value: format };
        let changes = self.graph.regroup_with_times(&rows.flow, name, formats, select);
        let store = Materialized::new(format!("{name}-order"));
        Ok(self.graph.restore_order_of_changes(&changes, self.tuning.keeps_versions, store))
    }

    /// The records of a stream that belong to a group, in source order if the results need that.
    fn grouped_stream(&mut self, rows: &Rows, aggregate: &Aggregate) -> Result<Flow> {
        let input = self.guard_stream(&rows.flow, aggregate.computed_arguments())?;
        let input = self.storable(&input, false);
        let (nulls, width) = (self.null_groups, aggregate.keys.len());
        let input = self.graph.transform(&input, false, move |mut record, out| {
            // Only in a push query do all records without a key meet in one task.
            if nulls == NullGroups::Kept && record.key.is_none() {
                record.key = Some(graph::Value::new(vec![Value::Null; width]));
            }
            match record.value {
                None => Ok(()),
                Some(_) if nulls.allows(split_key(record.key.as_ref(), false).0) => {
                    out.emit(record)
                }
                Some(_) => null_groups::refuse(&record, out),
            }
        });

        // The format of the source's key may have no NULL.
        let key_format = (nulls == NullGroups::Kept).then(|| AnyFormat::new(Internal));
        let input = with_formats(input, key_format);

        // A table without windows may later be joined with a stream, which needs its versions.
        Ok(if aggregate.lists_by_arrival() || aggregate.window.is_none() {
            self.restore_order(&input, aggregate.lists_by_arrival() || self.tuning.keeps_versions)
        } else {
            input
        })
    }

    /// Appends the position of its source record to each row.
    fn append_positions(&mut self, input: &Flow) -> Flow {
        self.graph.transform(input, false, |mut record, out| {
            let SourcePosition { time, partition, offset, .. } = out.source_position(&record);
            if let Some(row) = &mut record.value {
                let position = Value::structure([time.into(), partition.into(), offset.into()]);
                row.get_mut::<Row>().push(position);
            }
            out.emit(record)
        })
    }

    fn with_retention(
        &self,
        store: Materialized,
        window: &Window,
        emit_final: bool,
    ) -> Materialized {
        let serves_queries =
            self.plan.format.stores_all_rows() && self.local.is_none() && !emit_final;
        let default_ms =
            serves_queries.then(|| self.plan.retention_ms.unwrap_or(retention_ms(window)));
        let kept_ms = window.retention_ms.or(default_ms).unwrap_or(0);
        let open_ms = window.shape.length_ms() + grace_ms(window, emit_final);
        let store = store.retention(duration(kept_ms.max(open_ms)));

        if window.grace_ms.is_some() || emit_final {
            return store;
        }
        store.original_retention(duration(kept_ms.max(former_open_ms(window.shape.length_ms()))))
    }
}

fn windowing(window: &Window, emit_final: bool, aggregation: &Arc<Aggregation>) -> Windowing {
    let length = duration(window.shape.length_ms());
    let grace = duration(grace_ms(window, emit_final));
    match window.shape {
        WindowShape::Tumbling { .. } => {
            Windowing::Fixed(TimeWindows::tumbling(length).grace(grace).into())
        }
        WindowShape::Hopping { advance_ms, .. } => {
            Windowing::Fixed(TimeWindows::hopping(length, duration(advance_ms)).grace(grace).into())
        }
        WindowShape::Session { .. } => {
            let merge = accumulator(aggregation, |aggregation, states, later, _| {
                aggregation.merge(states, later)
            });
            Windowing::Sessions(SessionWindows::with_gap(length).grace(grace), merge)
        }
    }
}
