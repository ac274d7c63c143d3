//! Binds the expressions of a view: it resolves their names, and collects their aggregate
//! functions.

use super::binder::{Binder, Context, Numbering, Prerequisites};
use super::calls::{self, no_overload};
use super::relation::BoundCall;
use super::types::{self, case, cast, numeric, typed, unsupported};
use crate::ast::Direction;
use crate::ast::view::{self as ast, ExprKind, SortKey};
use crate::error::{Error, Result};
use crate::expr::{Expr, Op, joined};
use crate::format::find_field;
use crate::plan::view::{AggregateCall, AggregateFunction};
use crate::sortable::ASCENDING;
use crate::types::Type;

/// The conditions that all hold if `condition` does. One that is in each branch of an OR is among
/// them, because it may be the equality that a join needs.
pub(super) fn implied_conditions(condition: &Expr) -> Vec<Expr> {
    let mut conditions = Vec::new();
    for conjunct in condition.conjuncts() {
        if let (Op::Or, [first, others @ ..]) = (&conjunct.op, &conjunct.args[..]) {
            let is_shared = |it: &&Expr| others.iter().all(|other| other.conjuncts().contains(it));
            conditions.extend(first.conjuncts().into_iter().filter(is_shared).cloned());
        }
        conditions.push(conjunct.clone());
    }
    conditions
}

fn resolve(cx: &Context<'_>, relation: Option<&str>, name: &str) -> Result<Expr> {
    for level in std::iter::successors(Some(cx), |level| level.outer) {
        if let Some(entry) = level.scope.find(relation, name)? {
            return Ok(entry.expr.clone());
        }
    }
    Err(cx.scope.unknown(relation, name))
}

fn field(value: Expr, name: &str) -> Result<Expr> {
    if let Type::Struct(fields) = &value.ty
        && let Some(index) = find_field(fields, name, 0)
    {
        return Ok(Expr::new(Op::Field(index), fields[index].ty.clone(), vec![value]));
    }
    Err(Error::new(format!("{} has no field {name}.", value.ty)))
}

impl Binder<'_> {
    pub fn expr(
        &mut self,
        expr: &ast::Expr,
        cx: &Context<'_>,
        needs: &mut Prerequisites,
    ) -> Result<Expr> {
        let bound = self.nested(|binder| binder.expr_by_kind(expr, cx, needs));
        bound.and_then(|it| self.counted(it)).map_err(|error| error.or_at(expr.position))
    }

    /// Binds an expression of a clause that can only compute with the columns of one row.
    pub fn row_expr(&mut self, expr: &ast::Expr, cx: &Context<'_>, clause: &str) -> Result<Expr> {
        let mut needs = Prerequisites::default();
        let bound = self.expr(expr, &Context { rows: None, ..*cx }, &mut needs)?;
        needs.only_subqueries(clause).map(|_| bound).map_err(|error| error.or_at(expr.position))
    }

    fn exprs(
        &mut self,
        exprs: &[ast::Expr],
        cx: &Context<'_>,
        needs: &mut Prerequisites,
    ) -> Result<Vec<Expr>> {
        let mut bound = Vec::new();
        for expr in exprs {
            bound.push(self.expr(expr, cx, needs)?);
        }
        Ok(bound)
    }

    fn sort_keys(
        &mut self,
        keys: &[SortKey],
        cx: &Context<'_>,
        needs: &mut Prerequisites,
    ) -> Result<Vec<(Expr, Direction)>> {
        keys.iter().map(|(key, direction)| Ok((self.expr(key, cx, needs)?, *direction))).collect()
    }

    fn expr_by_kind(
        &mut self,
        expr: &ast::Expr,
        cx: &Context<'_>,
        needs: &mut Prerequisites,
    ) -> Result<Expr> {
        if let ExprKind::Aggregate(call) = &expr.kind {
            return self.aggregate(call, &expr.args, cx, needs);
        } else if let Some(bound) = self.interval_arithmetic(expr, cx, needs)? {
            return Ok(bound);
        }

        let mut args = self.exprs(&expr.args, cx, needs)?;
        match &expr.kind {
            ExprKind::Literal(literal) => types::constant(literal),
            ExprKind::Interval(_) => {
                Err(unsupported("an INTERVAL that is not added or subtracted"))
            }
            ExprKind::Column { relation, name } => resolve(cx, relation.as_deref(), name),
            ExprKind::Field(name) => field(args.remove(0), name),
            ExprKind::Operator(name) => calls::operator(name, args),
            ExprKind::Call(name) => calls::function(name, args),
            ExprKind::Cast(target, _) => types::explicit_cast(args.remove(0), target),
            ExprKind::Case { has_operand } => self.case(args, *has_operand),
            ExprKind::Subquery(kind, query) => self.subquery(*kind, query, args.pop(), cx, needs),
            ExprKind::RowNumber(order) => {
                let order = self.sort_keys(order, cx, needs)?;
                let id = self.new_column("ROW_NUMBER()", &Type::BigInt);
                match needs.numbering.replace(Numbering { id, partition: args, order }) {
                    Some(_) => Err(unsupported("two ROW_NUMBER in one SELECT")),
                    None => Ok(self.column(id)),
                }
            }
            ExprKind::Aggregate(_) => unreachable!("it was bound before its arguments"),
        }
    }

    /// Binds the expressions in which an interval is only an intermediate value.
    fn interval_arithmetic(
        &mut self,
        expr: &ast::Expr,
        cx: &Context<'_>,
        needs: &mut Prerequisites,
    ) -> Result<Option<Expr>> {
        let [first, second] = &expr.args[..] else { return Ok(None) };
        let is_interval = |it: &ast::Expr| matches!(it.kind, ExprKind::Interval(_));
        let (time, interval, sign) = match (&expr.kind, &first.kind, &second.kind) {
            (ExprKind::Operator("+"), _, ExprKind::Interval(text)) => (first, text, 1),
            (ExprKind::Operator("-"), _, ExprKind::Interval(text)) => (first, text, -1),
            (ExprKind::Operator("+"), ExprKind::Interval(text), _) => (second, text, 1),
            (ExprKind::Call(name), ExprKind::Literal(field), ExprKind::Operator("-"))
                if name == "EXTRACT"
                    && field.text().eq_ignore_ascii_case("epoch")
                    && second.args.get(1).is_some_and(|it| !is_interval(it)) =>
            {
                let times = self.exprs(&second.args, cx, needs)?;
                return calls::epoch_of_difference(&types::constant(field)?, times).map(Some);
            }
            _ => return Ok(None),
        };
        calls::add_interval(self.expr(time, cx, needs)?, interval, sign).map(Some)
    }

    fn case(&mut self, mut args: Vec<Expr>, has_operand: bool) -> Result<Expr> {
        let operand = has_operand.then(|| args.remove(0));
        let results: Vec<Expr> = args.chunks(2).filter_map(|it| it.last().cloned()).collect();

        let mut branches = Vec::new();
        for (branch, result) in args.chunks(2).zip(types::unify(results)?) {
            match (branch, &operand) {
                ([value, _], Some(operand)) => {
                    let operand = self.counted(operand.clone())?;
                    branches.push(calls::operator("=", vec![operand, value.clone()])?);
                }
                ([condition, _], None) => branches.push(types::condition(condition.clone())?),
                _ => {}
            }
            branches.push(result);
        }
        Ok(case(branches))
    }

    fn aggregate(
        &mut self,
        call: &ast::AggregateCall,
        args: &[ast::Expr],
        cx: &Context<'_>,
        needs: &mut Prerequisites,
    ) -> Result<Expr> {
        let mut inner = Prerequisites::default();
        let mut args: Vec<Expr> =
            self.exprs(args, cx, &mut inner)?.into_iter().map(typed).collect();
        let mut order = self.sort_keys(&call.order_by, cx, &mut inner)?;
        let filter = call.filter.as_ref().map(|it| self.expr(it, cx, &mut inner)).transpose()?;
        needs.aggregated_subqueries.extend(inner.only_subqueries("An aggregate function")?);

        if call.is_distinct {
            if order.iter().any(|(key, _)| !args.contains(key)) {
                return Err(Error::new(
                    "With DISTINCT, a function can sort only by its arguments.",
                ));
            }
            order.extend(args.iter().map(|arg| (arg.clone(), ASCENDING)));
        }
        let (function, ty) = resolve_aggregate(&call.name, &mut args, order)?;

        // Every aggregate function ignores a row whose first argument is NULL.
        if let Some(filter) = filter.map(types::condition).transpose()? {
            for arg in &mut args {
                *arg = self.counted(case(vec![filter.clone(), arg.clone()]))?;
            }
        }

        let mut column = |function, ty| {
            let call = AggregateCall { function, is_distinct: call.is_distinct, ty };
            self.aggregate_column(call, args.clone(), &mut needs.aggregates)
        };
        let result = column(function, ty);
        match call.name.as_str() {
            "AVG" => {
                calls::operator("/", vec![result, column(AggregateFunction::Count, Type::BigInt)])
            }
            "SUM" if args[0].ty == Type::Integer => cast(result, &Type::BigInt),
            _ => Ok(result),
        }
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
        calls.push(BoundCall { id, call, args });
        self.column(id)
    }
}

/// The function that computes an aggregate, and its type. It appends the sort keys to `args` if the
/// function needs them.
fn resolve_aggregate(
    name: &str,
    args: &mut Vec<Expr>,
    order: Vec<(Expr, Direction)>,
) -> Result<(AggregateFunction, Type)> {
    let types: Vec<Type> = args.iter().map(|arg| arg.ty.clone()).collect();
    let is_ordered = |ty: &Type| ty.is_numeric() || ty.is_temporal() || *ty == Type::String;

    Ok(match (name, &types[..]) {
        ("COUNT", [_]) => (AggregateFunction::Count, Type::BigInt),
        ("SUM" | "AVG", [Type::Double]) => (AggregateFunction::Sum, Type::Double),
        ("SUM" | "AVG", [ty]) if ty.is_numeric() => {
            (AggregateFunction::Sum, numeric(types::scale(ty)))
        }
        ("MIN", [ty]) if is_ordered(ty) => (AggregateFunction::Min, ty.clone()),
        ("MAX", [ty]) if is_ordered(ty) => (AggregateFunction::Max, ty.clone()),
        ("BOOL_AND" | "EVERY", [Type::Boolean]) => (AggregateFunction::Min, Type::Boolean),
        ("BOOL_OR", [Type::Boolean]) => (AggregateFunction::Max, Type::Boolean),
        ("STRING_AGG", _) if order.is_empty() => {
            return Err(Error::new(
                "The rows of a view have no order, so write STRING_AGG(text, ',' ORDER BY …).",
            ));
        }
        ("STRING_AGG", [Type::String, Type::String]) => {
            let (keys, directions): (Vec<_>, Vec<_>) = order.into_iter().unzip();
            args.extend(keys);
            (AggregateFunction::StringAgg(directions), Type::String)
        }
        _ => return Err(no_overload(name, args)),
    })
}
