//! Binds aggregate functions. Most are expressions over the few that the operators compute: AVG
//! divides a SUM by a COUNT, and JSONB_AGG converts an ARRAY_AGG.

use super::binder::{Binder, Context, Prerequisites, SubqueryJoin};
use super::calls::{json_member, to_jsonb};
use super::chars;
use super::operators::operator;
use super::overloads::no_overload;
use super::relation::{BoundCall, ColumnId, Relation, columns_of};
use super::scope::Entry;
use super::types::{self, boolean, call, case, cast, numeric, typed, unsupported};
use crate::ast::view as ast;
use crate::ast::{Direction, Literal};
use crate::error::{Condition, Error, Result};
use crate::expr::postgres::{
    CHAR, CITEXT, Function, INTERVAL, JSONB, QUOTIENT_PLACES, REAL, is_number,
};
use crate::expr::{Expr, Op, joined};
use crate::plan::view::{AggregateCall, AggregateFunction};
use crate::sortable::ASCENDING;
use crate::types::{Field, Type};

const GROUP_CONCAT_WARNING: &str = "PostgreSQL has no GROUP_CONCAT, so it is computed as \
    STRING_AGG(text, ', '). If your database defines it otherwise, write STRING_AGG.";

/// Gives the lists of one aggregation the same order where their ORDER BY leaves it open, that of
/// all their arguments. The elements of parallel lists belong together, as in PostgreSQL, and here
/// their order must not depend on arrival.
pub(super) fn share_order(
    binder: &mut Binder<'_>,
    calls: &mut [BoundCall],
    cx: &Context<'_>,
) -> Result<()> {
    let lists = calls.iter_mut().filter_map(|it| Some((list_order(&mut it.call)?, &mut it.args)));
    let lists = Vec::from_iter(lists);
    // A single list with its own ORDER BY has no other to agree with.
    if matches!(&lists[..], [(order, _)] if !order.is_empty() && cx.scope.order.is_empty()) {
        return Ok(());
    }

    let all_args = lists.iter().flat_map(|(_, args)| &args[..2]);
    let values =
        all_args.map(|arg| types::args_of(Function::ToJsonb, arg).map_or(arg, |args| &args[0]));
    let keys = Vec::from_iter(values.filter(|it| !it.columns().is_empty()).cloned());
    for (order, args) in lists {
        let is_sorted = !order.is_empty();
        for key in &keys {
            if !args[2..].contains(key) {
                order.push(ASCENDING);
                args.push(binder.counted(if is_sorted {
                    tie_breaker(key)
                } else {
                    key.clone()
                })?);
            }
        }
    }
    Ok(())
}

/// Orders ties by a value. Text becomes a digest, because a sort key has a lower size limit.
pub(super) fn tie_breaker(value: &Expr) -> Expr {
    match value.ty {
        Type::String | CITEXT | JSONB => call(Function::Md5, Type::String, vec![value.clone()]),
        _ => value.clone(),
    }
}

/// The sort directions of a call that lists every row.
pub(super) fn list_order(call: &mut AggregateCall) -> Option<&mut Vec<Direction>> {
    match &mut call.function {
        AggregateFunction::StringAgg(order) | AggregateFunction::ArrayAgg(order) => {
            (!call.is_distinct).then_some(order)
        }
        _ => None,
    }
}

/// Whether the result of an aggregate function depends on the order of its rows.
fn depends_on_order(name: &str) -> bool {
    name.ends_with("_AGG") || name == "GROUP_CONCAT"
}

impl Binder<'_> {
    /// Binds an aggregate function without OVER.
    pub fn grouped_aggregate(
        &mut self,
        call: &ast::AggregateCall,
        args: &[ast::Expr],
        cx: &Context<'_>,
        needs: &mut Prerequisites,
    ) -> Result<Expr> {
        if call.name.ends_with("_BY_OFFSET") {
            self.require_arrival_order(&call.name, cx)?;
        }
        let mut inner = Prerequisites::default();
        let result = self.aggregate(call, args, cx, &mut inner, &mut needs.aggregates)?;
        needs.aggregated_subqueries.extend(inner.only_subqueries("An aggregate function")?);
        Ok(result)
    }

    /// Binds an aggregate function as an expression over `calls`. `needs` gets what its arguments need.
    pub fn aggregate(
        &mut self,
        call: &ast::AggregateCall,
        args: &[ast::Expr],
        cx: &Context<'_>,
        needs: &mut Prerequisites,
        calls: &mut Vec<BoundCall>,
    ) -> Result<Expr> {
        let name =
            if call.is_distinct && call.name == "COUNT" { "COUNT DISTINCT" } else { &call.name };
        let args: Vec<Expr> =
            self.arguments(name, args, cx, needs)?.into_iter().map(typed).collect();
        let mut order = self.sort_keys(&call.order_by, cx, needs)?;
        let filter = call.filter.as_ref().map(|it| self.expr(it, cx, needs)).transpose()?;
        let filter = filter.map(types::condition).transpose()?;

        // In PostgreSQL, such a call aggregates the rows of the enclosing query.
        let mut used = columns_of(args.iter().chain(&filter).chain(order.iter().map(|it| &it.0)));
        used.extend(needs.subqueries.iter().flat_map(SubqueryJoin::outer_columns));
        if !used.is_disjoint(&cx.outer_columns()) && used.is_disjoint(&cx.scope.columns()) {
            return Err(unsupported("an aggregate function of only an enclosing query's columns"));
        }

        let is_distinct = call.is_distinct;
        if is_distinct && order.iter().any(|(key, _)| !args.contains(key)) {
            return Err(Error::new("With DISTINCT, a function can sort only by its arguments."));
        }
        if order.is_empty() && !is_distinct && depends_on_order(&call.name) {
            order.clone_from(&cx.scope.order);
        }
        order.iter().try_for_each(|(key, _)| types::sort_key(key.clone()).map(drop))?;

        let required_keys = order.len();
        if is_distinct {
            let sorted = args.iter().filter(|arg| !arg.columns().is_empty());
            order.extend(sorted.map(|arg| (arg.clone(), ASCENDING)));
        }
        Translation { binder: self, calls, is_distinct, filter, order, required_keys }
            .function(&call.name, &args)
    }

    /// Only the rows of one stream arrive in an order, and only in a history query. A view is a set
    /// of rows, whose result must not depend on their arrival.
    fn require_arrival_order(&self, function: &str, cx: &Context<'_>) -> Result<()> {
        let offset =
            cx.scope.require(None, ("ROWOFFSET", "rowoffset")).ok().filter(|it| it.is_hidden);
        let is_only_relation =
            |it: &Entry| cx.scope.entries.iter().all(|other| other.relation == it.relation);
        if offset.is_some_and(is_only_relation) && cx.scope.dependencies.is_empty() {
            return Ok(());
        }

        let direction = if function == "LATEST_BY_OFFSET" { " DESC" } else { "" };
        let (rows, otherwise) = match self.is_history() {
            true => ("The rows of a table, a join or a subquery", String::new()),
            false => (
                "The rows of a view",
                format!(
                    " For a stream, use {function} in a CREATE TABLE … AS SELECT, and read that."
                ),
            ),
        };
        Err(Error::new(format!(
            "{rows} have no order for {function}. Sort them by a column of your own: \
             (ARRAY_AGG(x ORDER BY created_at{direction}) FILTER (WHERE x IS NOT NULL))[1].{otherwise}"
        ))
        .with_cause(Condition::Unsupported))
    }

    /// Groups rows by PostgreSQL's equality. Of a key's equal values, a group shows the least.
    pub fn grouped(
        &mut self,
        rows: Relation,
        mut keys: Vec<(ColumnId, Expr)>,
        mut calls: Vec<BoundCall>,
    ) -> Relation {
        for (id, value) in &mut keys {
            let key = types::group_key(value.clone());
            if key != *value {
                let function = AggregateFunction::Min;
                let call = AggregateCall { function, is_distinct: false, ty: value.ty.clone() };
                calls.push(BoundCall { id: *id, call, args: vec![value.clone()] });
                (*id, *value) = (self.new_column(&key.to_string(), &key.ty), key);
            }
        }
        rows.aggregate(keys, calls)
    }

    /// The column for the result of an aggregate function, which is added to `calls` if it is new.
    pub fn aggregate_column(
        &mut self,
        call: AggregateCall,
        args: Vec<Expr>,
        calls: &mut Vec<BoundCall>,
    ) -> Expr {
        if let Some(known) = calls.iter().find(|it| it.call == call && it.args == args) {
            return self.column(known.id);
        }

        let id = self.new_column(&format!("{call}({})", joined(&args, ", ")), &call.ty);
        self.inherit_opaque_type(id, &args[..args.len().min(2)]);
        calls.push(BoundCall { id, call, args });
        self.column(id)
    }
}

/// The clauses of one call, which apply to each aggregate that it is computed from.
struct Translation<'a, 'b> {
    binder: &'a mut Binder<'b>,
    calls: &'a mut Vec<BoundCall>,
    is_distinct: bool,
    filter: Option<Expr>,
    order: Vec<(Expr, Direction)>,
    /// How many keys of `order` the query has asked for. DISTINCT adds the others.
    required_keys: usize,
}

impl Translation<'_, '_> {
    fn column(&mut self, function: AggregateFunction, ty: Type, args: &[Expr]) -> Result<Expr> {
        // Every aggregate function ignores a row whose first argument is NULL.
        let mut args = args.to_vec();
        if let Some(filter) = &self.filter {
            for arg in &mut args {
                *arg = self.binder.counted(case(vec![filter.clone(), arg.clone()]))?;
            }
        }

        let call = AggregateCall { function, is_distinct: self.is_distinct, ty };
        let sorts = call.needs_only_first() || call.reads_all_members();
        let column = self.binder.aggregate_column(call, args, self.calls);

        let sorted = column.as_column().filter(|_| sorts);
        let keys = [self.required_keys, self.order.len()];
        self.binder.orders.sorted_arguments.extend(sorted.map(|id| (id, keys)));
        Ok(column)
    }

    fn function(&mut self, name: &str, args: &[Expr]) -> Result<Expr> {
        let args = &types::mysql_enums_as_text(args.to_vec())[..];
        let types: Vec<Type> = args.iter().map(|arg| arg.ty.clone()).collect();
        let has_extremes =
            |ty: &Type| !ty.is_nested() && ![Type::Boolean, Type::Bytes, JSONB].contains(ty);
        let has_sum = |ty: &Type| is_number(ty) || *ty == INTERVAL && !self.is_distinct;
        let is_variance = name.starts_with("STDDEV") || name.starts_with("VAR");
        let is_by_offset = name.ends_with("_BY_OFFSET") && self.order.is_empty();
        let is_covariance = ["CORR", "COVAR_", "REGR_"].iter().any(|it| name.starts_with(it));

        match (name, &types[..]) {
            ("COUNT", [_]) => self.column(
                AggregateFunction::Count,
                Type::BigInt,
                &[types::group_key(args[0].clone())],
            ),
            (_, [CITEXT | INTERVAL, ..]) if self.is_distinct && depends_on_order(name) => Err(
                unsupported(format_args!("{name} with DISTINCT for {}; append ::text", types[0])),
            ),
            ("SUM", [Type::Integer]) => cast(self.sum(args)?, &Type::BigInt),
            ("SUM", [REAL]) => cast(self.sum(args)?, &REAL),
            ("SUM", [ty]) if has_sum(ty) => self.sum(args),
            ("AVG", [ty]) if has_sum(ty) => {
                operator("/", vec![self.sum(args)?, self.function("COUNT", args)?])
            }
            ("MIN", [ty]) if has_extremes(ty) => self.extreme(AggregateFunction::Min, &args[0]),
            ("MAX", [ty]) if has_extremes(ty) => self.extreme(AggregateFunction::Max, &args[0]),
            ("BOOL_AND" | "EVERY", [Type::Boolean]) => {
                self.column(AggregateFunction::Min, Type::Boolean, args)
            }
            ("BOOL_OR", [Type::Boolean]) => {
                self.column(AggregateFunction::Max, Type::Boolean, args)
            }
            ("STRING_AGG", [Type::String | CHAR, Type::String]) => {
                let args = [chars::without_padding(args[0].clone()), args[1].clone()];
                self.sorted(AggregateFunction::StringAgg, Type::String, &args)
            }
            ("STRING_AGG", [CITEXT, Type::String]) => {
                // PostgreSQL takes a sort key that equals the argument for its cast to text.
                let text = cast(args[0].clone(), &Type::String)?;
                for (key, _) in self.order.iter_mut().filter(|(key, _)| *key == args[0]) {
                    key.clone_from(&text);
                }
                self.function(name, &[text, args[1].clone()])
            }
            ("GROUP_CONCAT", [Type::String | CHAR]) => {
                self.binder.planner.host.warn(GROUP_CONCAT_WARNING.to_owned());
                self.function("STRING_AGG", &[args[0].clone(), types::text(", ")])
            }
            ("ARRAY_AGG", [ty]) if !ty.is_nested() => self.array(args[0].clone()),
            ("ARRAY_AGG", [Type::Struct(_)]) if !self.is_distinct => self.array(args[0].clone()),
            ("JSON_AGG" | "JSONB_AGG", [_]) => to_jsonb(self.array(to_jsonb(args[0].clone())?)?),
            ("JSON_OBJECT_AGG" | "JSONB_OBJECT_AGG", [_, _]) => {
                Ok(call(Function::JsonbOfPairs, JSONB, vec![self.array(json_member(args)?)?]))
            }
            ("MODE", []) | ("PERCENTILE_CONT" | "PERCENTILE_DISC", [_]) => {
                self.ordered_set(name, args.first())
            }
            (_, [_]) if is_by_offset => self.by_offset(name, &args[0], true),
            (_, [_, _]) if is_by_offset && let Op::Literal(Literal::Boolean(flag)) = args[1].op => {
                self.by_offset(name, &args[0], flag)
            }
            (_, [ty]) if is_variance && is_number(ty) => self.statistic(name, args.to_vec()),
            (_, [y, x]) if is_covariance && is_number(y) && is_number(x) => {
                let args = args.iter().map(|arg| cast(arg.clone(), &Type::Double));
                self.statistic(name, args.collect::<Result<_>>()?)
            }
            _ => Err(no_overload(name, args)),
        }
    }

    /// The value is in a struct where NULL counts, because an aggregate ignores NULL.
    fn by_offset(&mut self, name: &str, value: &Expr, ignores_nulls: bool) -> Result<Expr> {
        use AggregateFunction::{Earliest, Latest};

        let function = if name == "LATEST_BY_OFFSET" { Latest } else { Earliest };
        let entry =
            if ignores_nulls { value.clone() } else { types::structure(vec![value.clone()]) };
        let found = self.column(function, entry.ty.clone(), &[entry])?;
        Ok(if ignores_nulls { found } else { types::fields(&found).remove(0) })
    }

    fn extreme(&mut self, function: AggregateFunction, value: &Expr) -> Result<Expr> {
        let value = self.binder.cidr_as_inet(types::ordered(value.clone())?)?;
        self.column(function, value.ty.clone(), &[value])
    }

    fn sum(&mut self, args: &[Expr]) -> Result<Expr> {
        match &args[0].ty {
            &INTERVAL => {
                let sums = (1..=3).map(|index| {
                    let part = call(
                        Function::IntervalPart,
                        Type::BigInt,
                        vec![args[0].clone(), types::integer(index)],
                    );
                    cast(self.sum(&[part])?, &Type::BigInt)
                });
                Ok(call(Function::IntervalOfParts, INTERVAL, sums.collect::<Result<_>>()?))
            }
            Type::Double | &REAL => self.column(AggregateFunction::DoubleSum, Type::Double, args),
            ty => self.column(
                AggregateFunction::Sum,
                types::exact_result(types::scale(ty), args),
                args,
            ),
        }
    }

    fn sorted(
        &mut self,
        function: fn(Vec<Direction>) -> AggregateFunction,
        ty: Type,
        args: &[Expr],
    ) -> Result<Expr> {
        let (keys, directions): (Vec<_>, Vec<_>) = self.order.iter().cloned().unzip();
        self.column(function(directions), ty, &[args, &keys].concat())
    }

    fn array(&mut self, element: Expr) -> Result<Expr> {
        self.sorted(
            AggregateFunction::ArrayAgg,
            Type::array(element.ty.clone()),
            &[boolean(true), element],
        )
    }

    fn statistic(&mut self, name: &str, args: Vec<Expr>) -> Result<Expr> {
        let name = match name {
            "STDDEV" => "STDDEV_SAMP",
            "VARIANCE" => "VAR_SAMP",
            _ => name,
        };
        let ty = args[0]
            .ty
            .digits()
            .map_or(Type::Double, |(_, scale)| numeric(2 * scale + QUOTIENT_PLACES));

        let has_null = operator("OR", args.iter().cloned().map(types::is_null).collect())?;
        let numbers = case(vec![operator("NOT", vec![has_null])?, types::array(args)]);
        let sums = self.column(AggregateFunction::Moments, Type::Struct(Vec::new()), &[numbers])?;
        Ok(call(Function::Statistic, ty, vec![types::text(name), sums]))
    }

    /// A function with WITHIN GROUP.
    fn ordered_set(&mut self, name: &str, fraction: Option<&Expr>) -> Result<Expr> {
        let is_constant = fraction.is_none_or(|it| it.columns().is_empty());
        let ([(value, direction)], true) = (&self.order[..], is_constant) else {
            return Err(Error::new(format!("{name} needs a constant, and one value to sort by.")));
        };
        let (value, direction) = (typed(value.clone()), *direction);

        let Some(fraction) = fraction else {
            return self.column(AggregateFunction::Mode(direction), value.ty.clone(), &[value]);
        };
        let fraction = cast(fraction.clone(), &Type::Double)?;
        let ty = match &value.ty {
            ty if name == "PERCENTILE_DISC" => {
                return self.column(
                    AggregateFunction::PercentileDisc(direction),
                    ty.clone(),
                    &[value, fraction],
                );
            }
            ty if is_number(ty) => Type::Double,
            &INTERVAL => INTERVAL,
            _ => return Err(no_overload(name, &[value])),
        };

        let fields = [("LOW", &ty), ("HIGH", &ty), ("DISTANCE", &Type::Double)];
        let place = Type::Struct(fields.map(|(name, ty)| Field::new(name, ty.clone())).into());
        let place = self.column(
            AggregateFunction::PercentileCont(direction),
            place,
            &[cast(value, &ty)?, fraction],
        )?;
        let [low, high, distance] = types::fields(&place).try_into().expect("it has three fields");

        // HIGH is NULL if the place is exactly at LOW.
        let step = operator("*", vec![operator("-", vec![high, low.clone()])?, distance])?;
        types::coalesce(vec![operator("+", vec![low.clone(), step])?, low])
    }
}
