//! Evaluates the aggregate functions of one query. A group's state is stored as a SQL row with one
//! column per function.

mod direct;
mod doubles;
mod statistic;

use std::convert::Infallible;
use std::sync::Arc;

use headwater_topology::{Cause, Window};

use crate::ast::{Comparison, Literal};
use crate::builtins::aggregate::{
    keeping_all_values, with_positions, without_limit, without_rounding,
};
use crate::builtins::{self, Aggregator, Body, Call};
use crate::error::{Error, Result, ValueError};
use crate::expr::eval::{self, Program, eval_all};
use crate::expr::{Expr, Op};
use crate::format::internal::max_size;
use crate::host::Host;
use crate::plan::{Aggregate, Step};
use crate::types::Type;
use crate::value::{Row, Value, row_bytes};
use crate::warning::WarningCode;
use direct::DirectUpdate;

/// The largest input row, in bytes, for which the size check of the aggregate state is skipped.
/// A limited number of such rows cannot make the state too large for a record.
const MAX_UNMEASURED_ROW_BYTES: usize = 256;
/// A state without a limit on its values is measured whenever it has gained this many.
const MAX_UNMEASURED_VALUES: usize = 64;

pub(crate) struct Aggregation {
    calls: Vec<Compiled>,
    max_state_bytes: usize,
    keeps_all_values: bool,
    /// The positions of the floating-point functions that must not overflow.
    checked_doubles: Vec<usize>,
    empty_results: Option<EmptyResults>,
}

/// Counts the rows that can leave a SUM or AVG without a value. A continuous query then has 0, as
/// in ksqlDB, where standard SQL has NULL.
struct EmptyResults {
    /// The position of each such function, with its initial state and its warning.
    calls: Vec<(usize, Value, String)>,
    of_table: bool,
    host: Arc<dyn Host>,
}

fn function_name(call: &Expr) -> &str {
    let function = if let Op::Call(name) = &call.op { builtins::find(name) } else { None };
    function.map_or("", |function| function.name)
}

impl EmptyResults {
    fn new(aggregate: &Aggregate, compiled: &[Compiled], host: &Arc<dyn Host>) -> EmptyResults {
        let calls = (aggregate.calls.iter().enumerate())
            .filter(|(_, call)| matches!(function_name(call), "SUM" | "AVG"))
            .map(|(index, call)| {
                let warning = format!(
                    "{call} is 0 for a group that has only NULLs, as in ksqlDB. For standard SQL's \
                     NULL, write CASE WHEN COUNT({}) > 0 THEN {call} END.",
                    call.args[0]
                );
                (index, compiled[index].aggregator.initial(), warning)
            });
        EmptyResults { calls: calls.collect(), of_table: aggregate.of_table, host: host.clone() }
    }

    /// Checks the arguments that the function at `index` is about to add to `state`.
    fn check(&self, index: usize, state: &Value, args: &[Value]) {
        if args.first().is_some_and(Value::is_null)
            && let Some((_, initial, warning)) = self.calls.iter().find(|it| it.0 == index)
            // The other values of a table's group can be retracted later.
            && (self.of_table || state == initial)
        {
            self.host.count_warning(WarningCode::NonstandardResult, warning);
        }
    }
}

/// Whether the steps after an aggregation give the same result for a SUM or AVG of no values,
/// whether that is 0 or NULL. `index` is the position of the call.
fn is_guarded(
    aggregate: &Aggregate,
    index: usize,
    later_steps: &[Step],
    host: &Arc<dyn Host>,
) -> bool {
    let is_count =
        |it: &Expr| function_name(it) == "COUNT" && it.args == aggregate.calls[index].args;
    let count = aggregate.calls.iter().position(is_count).map(|it| aggregate.keys.len() + it);
    let without_values = |condition: &Expr| {
        let zero = |part: &Expr| {
            (part.as_column()? == count?).then(|| Expr::literal(Literal::BigInt(0), Type::BigInt))
        };
        let Ok(condition) = condition.rewrite(&mut |part| Ok::<_, Infallible>(zero(part)));
        holds(&condition, host)
    };
    let is_exposed = |expr: &Expr| exposes(expr, aggregate.keys.len() + index, &without_values);

    for step in later_steps {
        match step {
            Step::Filter(having) if without_values(having) == Some(false) => return true,
            Step::Filter(having) if !is_exposed(having) => {}
            Step::Project(columns) => return !columns.iter().any(is_exposed),
            _ => break,
        }
    }
    false
}

/// The value of a condition, if that does not depend on the row.
fn holds(condition: &Expr, host: &Arc<dyn Host>) -> Option<bool> {
    let value = |expr: &Expr| eval::constant(expr, host)?.as_bool();
    let is_false = condition.conjuncts().into_iter().any(|it| value(it) == Some(false));
    if is_false { Some(false) } else { value(condition) }
}

/// Whether `expr` uses the column `sum` of a group without values, other than in `COALESCE(sum, 0)`.
/// `without_values` evaluates a condition for such a group.
fn exposes(expr: &Expr, sum: usize, without_values: &dyn Fn(&Expr) -> Option<bool>) -> bool {
    let is_zero = |mut expr: &Expr| {
        while expr.op == Op::Cast {
            expr = &expr.args[0];
        }
        matches!(&expr.op, Op::Literal(it) if it.text().parse() == Ok(0.0))
    };

    match (&expr.op, &expr.args[..]) {
        (Op::Column(index, _), _) => *index == sum,
        (&Op::Case { has_operand }, args) => {
            let (tested, branches) = args.split_at(1 + usize::from(has_operand));
            let equality =
                Expr::new(Op::Compare(Comparison::Equal), Type::Boolean, tested.to_vec());
            let reached = match without_values(if has_operand { &equality } else { &tested[0] }) {
                Some(true) => &branches[..1],
                Some(false) => &branches[1..],
                None => args,
            };
            reached.iter().any(|arg| exposes(arg, sum, without_values))
        }
        (_, [first, default])
            if expr.is_call_of(&["COALESCE", "IFNULL"])
                && first.as_column().is_some()
                && is_zero(default) =>
        {
            false
        }
        (_, args) => args.iter().any(|arg| exposes(arg, sum, without_values)),
    }
}

/// Why a row was not aggregated.
pub(crate) struct AggregationError {
    pub cause: Cause,
    pub reason: String,
}

impl From<AggregationError> for Error {
    fn from(refused: AggregationError) -> Error {
        let cause = match refused.cause {
            Cause::Overflow => ValueError::out_of_range(&refused.reason),
            _ => ValueError::limit(&refused.reason),
        };
        cause.into()
    }
}

struct Compiled {
    aggregator: Box<dyn Aggregator>,
    direct_update: Option<DirectUpdate>,
    args: Vec<Program>,
    text: String,
    /// Whether the aggregate can overflow, which only a sum of integers or decimals can.
    can_overflow: bool,
}

impl Compiled {
    fn new(
        call: &Expr,
        host: &Arc<dyn Host>,
        in_memory: bool,
        keeps_all_values: bool,
    ) -> Result<Compiled> {
        let function = if let Op::Call(name) = &call.op { builtins::find(name) } else { None };
        let aggregator = match function.map(|function| (function.name, function.body)) {
            Some((name, _)) if in_memory && let Some(aggregator) = without_limit(name) => {
                aggregator
            }
            Some((name, _)) if keeps_all_values && let Some(all) = keeping_all_values(name) => all,
            Some((name, _)) if let Some(exact) = statistic::of_decimals(name, &call.ty) => exact,
            Some((_, Body::Aggregate(prepare))) => {
                let types: Vec<_> = call.args.iter().map(|arg| arg.ty.clone()).collect();
                let constants: Vec<_> =
                    call.args.iter().map(|arg| eval::constant(arg, host)).collect();
                prepare(&Call { types: &types, constants: &constants, result: &call.ty, host })?
            }
            _ => return Err(Error::new(format!("{call} is not an aggregate function."))),
        };
        if !in_memory && !aggregator.is_bounded() {
            return Err(Error::new(format!(
                "{call} keeps all values, so only a history query can have it."
            )));
        }
        let can_overflow = function.is_some_and(|it| ["SUM", "SUM_LIST"].contains(&it.name))
            && call.ty != Type::Double;
        Ok(Compiled {
            aggregator,
            direct_update: DirectUpdate::of(function_name(call), &call.args),
            can_overflow,
            args: Program::all(&call.args, host)?,
            text: call.to_string(),
        })
    }

    /// Adds a row by the fast path, and returns whether that was possible.
    #[inline(always)]
    fn add_directly(&self, state: &mut Value, row: &[Value]) -> bool {
        let Some(update) = self.direct_update else { return false };
        update.apply(state, row).is_some()
    }

    fn overflow(&self, failure: ValueError) -> AggregationError {
        AggregationError { cause: Cause::Overflow, reason: format!("{} {failure}", self.text) }
    }

    fn subtract(&self, state: &mut Value, row: &[Value]) -> Result<(), AggregationError> {
        self.with_args(row, |args| self.aggregator.subtract(state, args))
            .map_err(|it| self.overflow(it))
    }

    fn with_args<T>(&self, row: &[Value], work: impl FnOnce(&[Value]) -> T) -> T {
        match &self.args[..] {
            [] => work(&[]),
            [only] => match only.column(row) {
                Some(value) => work(std::slice::from_ref(value)),
                None => work(&[only.eval(row)]),
            },
            all => work(&eval_all(all, row)),
        }
    }
}

impl Aggregate {
    fn checked_doubles(&self) -> Vec<usize> {
        let is_checked = |call: &Expr| {
            self.has_standard_values && without_rounding(function_name(call), &call.ty).is_some()
        };
        (0..self.calls.len()).filter(|index| is_checked(&self.calls[*index])).collect()
    }

    /// Whether it subtracts the old rows of a table from floating-point sums.
    pub(crate) fn subtracts_doubles(&self) -> bool {
        // The sum that AVG keeps of integers is exact up to 2^53.
        let is_inexact = |call: &Expr| {
            without_rounding(function_name(call), &call.ty).is_some()
                && (function_name(call) != "AVG" || call.args[0].ty == Type::Double)
        };
        self.of_table && self.calls.iter().any(is_inexact)
    }
}

/// The number of values in an aggregate's state.
fn length(state: &Value) -> usize {
    state.as_map().map_or(0, |entries| entries.len()) + state.as_slice().map_or(0, <[Value]>::len)
}

impl Aggregation {
    /// Compiles an aggregation whose state stays in memory, and so need not fit into a changelog
    /// record.
    pub fn in_memory(aggregate: &Aggregate, host: &Arc<dyn Host>) -> Result<Aggregation> {
        let calls = aggregate.calls.iter().map(|call| Compiled::new(call, host, true, true));
        let calls = calls.collect::<Result<_>>()?;
        Ok(Aggregation {
            calls,
            max_state_bytes: usize::MAX,
            keeps_all_values: true,
            checked_doubles: aggregate.checked_doubles(),
            empty_results: None,
        })
    }

    pub fn continuous(
        aggregate: &Aggregate,
        host: &Arc<dyn Host>,
        max_state_bytes: usize,
    ) -> Result<Aggregation> {
        let keeps_all_values = aggregate.has_standard_values;
        let calls =
            aggregate.calls.iter().map(|call| Compiled::new(call, host, false, keeps_all_values));
        let calls: Vec<_> = calls.collect::<Result<_>>()?;
        let empty_results =
            (!aggregate.has_standard_values).then(|| EmptyResults::new(aggregate, &calls, host));
        let checked_doubles = aggregate.checked_doubles();
        Ok(Aggregation { calls, max_state_bytes, keeps_all_values, checked_doubles, empty_results })
    }

    /// Turns off the warning for each SUM and AVG whose 0 the `later_steps` do not let through.
    pub fn trust_guarded_sums(&mut self, aggregate: &Aggregate, later_steps: &[Step]) {
        if let Some(EmptyResults { calls, host, .. }) = &mut self.empty_results {
            calls.retain(|(index, ..)| !is_guarded(aggregate, *index, later_steps, host));
        }
    }

    /// Makes the floating-point functions keep exact sums, from which a row can be subtracted
    /// without a rounding error. Their states then have another layout.
    pub fn keep_exact_sums(&mut self, aggregate: &Aggregate) {
        for (compiled, call) in self.calls.iter_mut().zip(&aggregate.calls) {
            if let Some(exact) = without_rounding(function_name(call), &call.ty) {
                compiled.aggregator = exact;
            }
        }
    }

    /// Makes COLLECT_LIST and COLLECT_SET order their values by the positions that
    /// [`Aggregation::add_at`] gets. Their states then have another layout.
    pub fn keep_positions_in_lists(&mut self, aggregate: &Aggregate, host: &Arc<dyn Host>) {
        for (compiled, call) in self.calls.iter_mut().zip(&aggregate.calls) {
            if let Some(ordered) = with_positions(function_name(call), self.keeps_all_values, host)
            {
                compiled.aggregator = ordered;
            }
        }
    }

    fn check_empty_result(&self, index: usize, state: &Value, args: &[Value]) {
        if let Some(empty_results) = &self.empty_results {
            empty_results.check(index, state, args);
        }
    }

    /// The index of the first aggregate function that cannot subtract an old value, and so cannot
    /// be used on a table.
    pub fn first_irreversible(&self) -> Option<usize> {
        self.calls.iter().position(|call| !call.aggregator.can_subtract())
    }

    pub fn initial(&self) -> Row {
        self.calls.iter().map(|call| call.aggregator.initial()).collect()
    }

    /// Adds a row to the states of all aggregate functions, or to none on an error. Returns their
    /// approximate memory growth in bytes.
    #[inline]
    pub fn add(
        &self,
        states: &mut [Value],
        row: &[Value],
        sequence: i64,
    ) -> Result<usize, AggregationError> {
        self.add_at(states, row, sequence, None)
    }

    /// Like [`Aggregation::add`], with the position of the row's source record if rows do not arrive
    /// in that order.
    pub fn add_at(
        &self,
        states: &mut [Value],
        row: &[Value],
        sequence: i64,
        position: Option<&Value>,
    ) -> Result<usize, AggregationError> {
        for &index in &self.checked_doubles {
            self.calls[index].check_range(&states[index], row)?;
        }
        let is_measured = self.max_state_bytes < usize::MAX && self.may_outgrow(states, row);
        let before = is_measured.then(|| states.to_vec());
        self.add_to_sums(states, row, sequence)?;

        let mut grown = 0;
        for (index, call) in self.calls.iter().enumerate() {
            let state = &mut states[index];
            if call.can_overflow || call.add_directly(state, row) {
                continue;
            }
            call.with_args(row, |args| {
                self.check_empty_result(index, state, args);
                let before = length(state);
                match position {
                    Some(position) => call.aggregator.add_at(state, args, sequence, position),
                    None => call.aggregator.add(state, args, sequence),
                }
                .map_err(|it| call.overflow(it))?;
                if length(state) > before {
                    grown += row_bytes(args);
                }
                Ok(())
            })?;
        }

        if let Some(before) = before
            && max_size(states) > self.max_state_bytes
        {
            states.clone_from_slice(&before);
            let reason = format!(
                "The aggregates of its group would have more than {} bytes. Use smaller groups or \
                 windows, a materialized view, or APPROX_COUNT_DISTINCT.",
                self.max_state_bytes
            );
            return Err(AggregationError { cause: Cause::Unwritable, reason });
        }
        Ok(grown)
    }

    /// Whether the size of the states must be checked after this row. A refused row leaves their
    /// lengths as they are, so the next one is checked too.
    fn may_outgrow(&self, states: &[Value], row: &[Value]) -> bool {
        // A list with positions grows by two.
        let is_due =
            |state: &Value| length(state) % MAX_UNMEASURED_VALUES >= MAX_UNMEASURED_VALUES - 2;
        max_size(row) > MAX_UNMEASURED_ROW_BYTES
            || self.keeps_all_values && states.iter().any(is_due)
    }

    /// Adds a row to the aggregates that can overflow, such as sums. They are updated first
    /// because, unlike other aggregates, they can be rolled back if one overflows.
    fn add_to_sums(
        &self,
        states: &mut [Value],
        row: &[Value],
        sequence: i64,
    ) -> Result<(), AggregationError> {
        let sums = || self.calls.iter().enumerate().filter(|(_, call)| call.can_overflow);
        for (index, call) in self.calls.iter().enumerate() {
            if !call.can_overflow || call.add_directly(&mut states[index], row) {
                continue;
            }
            let added = call.with_args(row, |args| {
                self.check_empty_result(index, &states[index], args);
                call.aggregator.add(&mut states[index], args, sequence)
            });
            if let Err(failure) = added {
                sums()
                    .take_while(|(earlier, _)| *earlier < index)
                    .try_for_each(|(earlier, call)| call.subtract(&mut states[earlier], row))?;
                return Err(call.overflow(failure));
            }
        }
        Ok(())
    }

    pub fn subtract(&self, states: &mut [Value], row: &[Value]) -> Result<(), AggregationError> {
        self.calls.iter().zip(states).try_for_each(|(call, state)| call.subtract(state, row))
    }

    pub fn merge(&self, states: &mut [Value], later: &[Value]) -> Result<(), AggregationError> {
        let mut all = self.calls.iter().zip(states).zip(later);
        all.try_for_each(|((call, state), other)| {
            call.aggregator.merge(state, other).map_err(|it| call.overflow(it))
        })
    }

    /// Builds a result row from the group keys, the aggregate results and the window bounds.
    pub fn row(&self, key: &[Value], window: Option<Window>, states: &[Value]) -> Row {
        let results =
            self.calls.iter().zip(states).map(|(call, state)| call.aggregator.result(state));
        let bounds =
            [window.map(|window| window.start).into(), window.map(|window| window.end).into()];
        key.iter().cloned().chain(results).chain(bounds).collect()
    }
}
