//! Plans a history query with PostgreSQL's rules. It has the operators of a view, and runs them once.

use std::convert::Infallible;

use super::binder::{Binder, Bound};
use super::interval_style::use_iso_style;
use super::output::stored_columns;
use super::scope::ColumnName;
use super::selection::{FirstRows, Selection};
use super::types::{call, typed};
use crate::ast::view::Query;
use crate::collection::Collection;
use crate::dialect::Dialect;
use crate::error::Result;
use crate::expr::postgres::Function;
use crate::expr::postgres::interval::ISO_INTERVALS;
use crate::expr::{Expr, Op};
use crate::plan::view::{Operator, View};
use crate::plan::{Pipeline, Step};
use crate::planner::{Bounds, Input, Planner, Select};
use crate::types::{Field, Type};

/// A condition in the form from which [`Bounds`] are derived. Only the tests of integers and texts
/// remain, because times have another unit there.
fn for_bounds(condition: &Expr) -> Expr {
    let is_plain = |arg: &Expr| matches!(arg.ty, Type::Integer | Type::BigInt | Type::String);
    let Ok(converted) = condition.rewrite(&mut |part| {
        let Op::Postgres(_) = part.op else { return Ok::<_, Infallible>(None) };
        let is_kept = part.as_test().is_none() || part.args.iter().all(is_plain);
        Ok(Some(if is_kept { part.clone() } else { Expr::column(usize::MAX, "", Type::Boolean) }))
    });
    converted
}

fn returned((expr, column): (Expr, &Field)) -> Expr {
    let is_converted = matches!(column.ty, Type::Decimal { .. })
        || matches!(column.ty.item_or_self(), Type::Date | Type::Timestamp);
    if is_converted { call(Function::AsResult, column.ty.clone(), vec![expr]) } else { expr }
}

impl Planner<'_> {
    pub(in crate::planner) fn postgres_select(&self, query: &Query) -> Result<Select> {
        // The output stage sorts and limits, so that the query can end early. It knows no ties.
        let unlimited = Query { limit: None, offset: 0, ..query.clone() };
        let (bound, query) = if query.has_ties { (query, &unlimited) } else { (&unlimited, query) };
        let mut binder = Binder::new(self, Some(self.host.now_ms()));
        binder.time_zone = self.session_zone()?;
        let Bound { mut relation, names, exprs, order, .. } = binder.statement(bound)?;
        let declared_types = names.iter().map(|name| name.declared.clone()).collect();
        let (names, spellings) = ColumnName::unzip(names);
        // The rows arrive in the order of FROM, so only the query's own order needs a sort.
        let (sort_keys, order): (Vec<_>, Vec<_>) =
            order.into_iter().take(query.order_by.len()).unzip();

        let exprs = Vec::from_iter(exprs.into_iter().map(typed));
        let column_types = exprs.iter().map(|expr| expr.ty.clone()).collect();
        let (columns, exprs) = stored_columns(&names, exprs)?;
        let mut exprs =
            Vec::from_iter(exprs.into_iter().zip(&columns).map(returned).chain(sort_keys));
        binder.apply_time_zone(&mut relation, &mut exprs)?;
        if self.properties.contains_key(ISO_INTERVALS) {
            use_iso_style(&mut relation, &mut exprs);
        }
        relation.optimize_joins(&binder.row_counts());
        binder.defer_failures(&mut relation, &mut exprs);
        let ordered_enums = std::mem::take(&mut binder.orders.ordered_enums);
        let ordered_texts = std::mem::take(&mut binder.orders.ordered_texts);
        let uses = std::mem::take(&mut binder.uses);
        let has_planning_time = binder.has_read_clock;
        let (pipelines, operators) = binder.lower(&relation, exprs)?;
        let input_count = pipelines.len();

        let mut pipelines = pipelines.into_iter();
        let (source, used) = pipelines.next().map_or_else(
            || (Collection::undeclared("VALUES", "", Vec::new()), Vec::new()),
            |first| (first.source, first.used),
        );
        let view = View {
            other_inputs: pipelines.collect(),
            operators,
            column_types,
            ordered_enums,
            ordered_texts,
            uses_collations: true,
            ..View::default()
        };

        let mut select = Select {
            columns,
            key_columns: Vec::new(),
            is_push: false,
            is_table: false,
            limit: query.limit,
            cache_bytes: 0,
            inputs: Vec::new(),
            pipeline: Pipeline { source, used, steps: vec![Step::View(Box::new(view))] },
            order,
            distinct: false,
            offset: query.offset,
            subqueries: Vec::new(),
            is_provisional: false,
            key_parts: Vec::new(),
            lacks_key: false,
            is_windowed: false,
            has_planning_time,
            spellings,
            declared_types,
            uses,
            dialect: Dialect::Postgres,
        };
        select.inputs = self.bounded_inputs(&select, input_count);
        Ok(select)
    }

    /// The first `count` inputs of a plan, with the keys or the index ranges that its conditions select.
    pub(super) fn bounded_inputs(&self, select: &Select, count: usize) -> Vec<Input> {
        let view = select.pipeline.view().expect("the plan has the operators of a view");
        let first_rows = select.limit.map(|limit| {
            let keys = (select.columns.len()..).map(|index| Expr::column(index, "", Type::Null));
            let order = keys.zip(select.order.iter().copied()).collect();
            FirstRows { count: limit.saturating_add(select.offset), order }
        });

        let inputs = select.pipeline.all().take(count).enumerate();
        inputs.map(|it| self.bounded_input(it, &view.operators, first_rows.as_ref())).collect()
    }

    /// All uses of an input read the same records, so only one that is used once has bounds.
    fn bounded_input(
        &self,
        (index, pipeline @ Pipeline { source, used, .. }): (usize, &Pipeline),
        operators: &[Operator],
        first_rows: Option<&FirstRows>,
    ) -> Input {
        let reads = (0..operators.len()).filter(|it| operators[*it] == Operator::Read(index));
        let only_read = if let [read] = Vec::from_iter(reads)[..] { Some(read) } else { None };
        let filter = only_read.and_then(|read| Operator::filter_of(operators, read));

        // Apart from the keys, only conditions on columns such as ROWTIME give bounds.
        let on_positions = filter.filter(|_| used[source.columns.len()..].contains(&true));
        let bounds = Bounds {
            keys: filter.and_then(|condition| self.matching_keys(source, condition)),
            ..Bounds::new(source, 0, on_positions.map(for_bounds).as_ref(), self.host)
        };
        let mut input = self.input(source, used, bounds);
        if let Some(read) = only_read
            && input.bounds.keys.is_none()
            && !input.reads_positions
            && self.catalog.indexes_of(&source.name).next().is_some()
        {
            input.index = self.index_scan(pipeline, &Selection::of(operators, read, first_rows));
        }
        input
    }
}
