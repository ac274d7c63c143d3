//! Binds expressions: it resolves their names, and collects what must be computed before them.

use super::binder::{Binder, Context, Prerequisites};
use super::chars::convert_char_beside_text;
use super::operators::operator;
use super::reals::real_array;
use super::relation::position_of;
use super::types::{self, case, cast, unsupported};
use super::{calls, clock, collate, generic};
use crate::ast::Direction;
use crate::ast::view::{self as ast, CastTarget, ExprKind, QUANTIFIED, Qualifier, SortKey};
use crate::error::{Error, Result};
use crate::expr::postgres::{
    ENUM, Function, JSONB, LOCAL_TIMESTAMP, OPAQUE, TIMESTAMPTZ, is_timestamp,
};
use crate::expr::{Expr, Op};
use crate::format::find_field;
use crate::identifier::folded_name;
use crate::planner::analyzer::{compare_as_times, compare_with_record_time, ksqldb_function};
use crate::types::Type;
use crate::value::Value;

/// The operators that compare their first operand with each of the others.
const COMPARISONS: [&str; 10] =
    ["=", "<>", "<", "<=", ">", ">=", "IS DISTINCT FROM", "BETWEEN", "IN", "= ANY"];

/// The functions that turn a whole row into an object. Each also has JSONB in its name.
const TAKE_ROWS: [&str; 6] = [
    "ROW_TO_JSON",
    "TO_JSON",
    "JSON_AGG",
    "JSON_OBJECT_AGG",
    "JSON_BUILD_ARRAY",
    "JSON_BUILD_OBJECT",
];

/// The conditions that all hold if `condition` does. One that is in each branch of an OR is among
/// them, because it may be the equality that a join needs.
pub(super) fn implied_conditions(condition: &Expr) -> Vec<Expr> {
    let mut conditions = Vec::new();
    for conjunct in condition.conjuncts() {
        if let (Op::Or, [first, others @ ..]) = (&conjunct.op, &conjunct.args[..]) {
            let is_shared = |it: &&Expr| others.iter().all(|other| other.conjuncts().contains(it));
            conditions.extend(first.conjuncts().into_iter().filter(is_shared).cloned());
        }
        conditions.push(match (&conjunct.op, &conjunct.args[..]) {
            (Op::Not, [test])
                if let Some([a, b]) = types::args_of(Function::IsDistinctFrom, test) =>
            {
                types::null_safe_equality(a.clone(), b.clone())
            }
            _ => conjunct.clone(),
        });
    }
    conditions
}

/// The argument of a function that takes a relation's whole row; `None` if `arg` is no such row.
fn whole_row(function: &str, arg: &ast::Expr, cx: &Context<'_>) -> Result<Option<Expr>> {
    let alias = match &arg.kind {
        ExprKind::WholeRow(alias) => alias,
        ExprKind::Column { relation: None, name, spelling } if !cx.has_column((name, spelling)) => {
            &Qualifier::new(spelling)
        }
        _ => return Ok(None),
    };
    let Ok((scope, alias)) = cx.relation(alias) else { return Ok(None) };
    let Some(row) = scope.whole_rows.iter().find(|row| row.relation == *alias) else {
        return Ok(None);
    };

    match function {
        "COUNT" => Ok(Some(row.is_present.clone())),
        _ if TAKE_ROWS.contains(&function.replace("JSONB", "JSON").as_str()) => {
            let members = scope
                .visible(Some(alias))
                .into_iter()
                .filter(|entry| !entry.is_hidden)
                .flat_map(|entry| [types::text(&entry.name.spelling), entry.expr.clone()]);
            let object = calls::function("JSONB_BUILD_OBJECT", members.collect())?;
            Ok(Some(case(vec![row.is_present.clone(), object])))
        }
        _ => Ok(None),
    }
}

/// Refuses a column with TIME or TIMESTAMP values in a map, or in the elements of an array's elements,
/// because inputs have those in milliseconds.
fn checked_column(column: &Expr) -> Result<Expr> {
    let is_time = |ty: &Type| matches!(ty, Type::Time | Type::Timestamp);
    let is_collection = matches!(column.ty, Type::Array(_) | Type::Map(..));
    if is_collection && !is_time(column.ty.item_or_self()) && column.ty.contains(&is_time) {
        return Err(unsupported(format_args!("the type {} of {column}", column.ty)));
    }
    Ok(column.clone())
}

fn field(value: Expr, name: &str) -> Result<Expr> {
    if let Type::Struct(fields) = &value.ty
        && let Some(index) = find_field(fields, name, 0)
    {
        return checked_column(&Expr::new(Op::Field(index), fields[index].ty.clone(), vec![value]));
    }
    if matches!(value.ty, Type::String | JSONB) {
        return Err(Error::new(format!("To take a JSON key from a column, write -> ({name}).")));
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
        let bound = self.expr(expr, &Context { allows_subqueries: false, ..*cx }, &mut needs)?;
        needs.only_subqueries(clause).map(|_| bound).map_err(|error| error.or_at(expr.position))
    }

    pub fn exprs(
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

    pub fn arguments(
        &mut self,
        function: &str,
        args: &[ast::Expr],
        cx: &Context<'_>,
        needs: &mut Prerequisites,
    ) -> Result<Vec<Expr>> {
        let bind = |arg| match whole_row(function, arg, cx)? {
            Some(row) => self.counted(row),
            None => self.expr(arg, cx, needs),
        };
        args.iter().map(bind).collect()
    }

    pub fn sort_keys(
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
        match &expr.kind {
            ExprKind::Aggregate(call) => self.grouped_aggregate(call, &expr.args, cx, needs),
            ExprKind::Window(window) => self.window_function(&expr.args[0], window, cx, needs),
            ExprKind::Subquery(kind, query) => {
                let value = self.exprs(&expr.args, cx, needs)?.pop();
                self.subquery(*kind, query, value, cx, needs)
            }
            ExprKind::Call(name) => {
                let mut args = self.arguments(name, &expr.args, cx, needs)?;
                if name == "NULLIF" {
                    convert_char_beside_text(&expr.args, &mut args)?;
                }
                self.naming_types(args, |binder, args| binder.call(name, args, needs))
            }
            ExprKind::UserCall { name, .. } => {
                let args = self.exprs(&expr.args, cx, needs)?;
                self.user_call(name, args, cx, needs)
            }
            kind => {
                let mut args = self.exprs(&expr.args, cx, needs)?;
                generic::mark_parameters(expr, &mut args);
                if matches!(kind, ExprKind::Operator(name) if COMPARISONS.contains(name)) {
                    convert_char_beside_text(&expr.args, &mut args)?;
                    self.convert_times(&mut args);
                }
                self.naming_types(args, |binder, args| binder.operation(kind, args, cx))
            }
        }
    }

    /// In a history query, a comparison takes texts for times where the planner of streams does.
    fn convert_times(&self, operands: &mut [Expr]) {
        if self.is_history()
            && !compare_with_record_time(operands)
            && self.inputs.iter().any(|it| it.source.has_inferred_columns())
        {
            compare_as_times(operands);
        }
    }

    /// Resolves an operation, whose refusal then names the types of its opaque operands.
    fn naming_types(
        &mut self,
        args: Vec<Expr>,
        resolve: impl FnOnce(&mut Self, Vec<Expr>) -> Result<Expr>,
    ) -> Result<Expr> {
        let opaque = Vec::from_iter(args.iter().filter(|arg| arg.ty == OPAQUE).cloned());
        resolve(self, args).map_err(|error| self.name_opaque_types(error, &opaque))
    }

    fn operation(
        &mut self,
        kind: &ExprKind,
        mut args: Vec<Expr>,
        cx: &Context<'_>,
    ) -> Result<Expr> {
        match kind {
            ExprKind::Literal(literal) => types::constant(literal),
            ExprKind::NullParameter(index) => Ok(types::null_parameter(*index)),
            ExprKind::Row => Ok(types::structure(args)),
            ExprKind::Column { relation, name, spelling } => {
                checked_column(&cx.column(relation.as_deref(), (name, spelling))?.expr)
            }
            ExprKind::Field(name) => field(args.remove(0), name),
            ExprKind::Collate(name) => collate::collated(args.remove(0), name),
            ExprKind::Operator("IN" | "= ANY") if args[0].op == Op::Struct => self.any("=", args),
            ExprKind::Operator(name) if QUANTIFIED.contains(name) && args.len() > 2 => {
                self.any(name, real_array(args)?)
            }
            ExprKind::Operator(name) => self.typed_operator(name, args),
            ExprKind::WholeRow(alias) => {
                Err(cx.relation(alias)?.0.unknown(None, &folded_name(&alias.name)))
            }
            ExprKind::Cast(CastTarget::Custom(_), _)
                if self.columns.iter().any(|it| it.ty == ENUM) =>
            {
                cast(args.remove(0), &ENUM)
            }
            ExprKind::Cast(CastTarget::Custom(name), _)
                if let Some(label) = self.known_label(&args[0], name) =>
            {
                Ok(label)
            }
            // PostgreSQL 9 has written CURRENT_DATE as `('now'::text)::date`.
            ExprKind::Cast(CastTarget::Type(ty), _)
                if (ty.is_temporal() || is_timestamp(ty))
                    && !types::is_untyped(&args[0])
                    && types::constant_text(&args[0]) == Some("now") =>
            {
                self.clock(ty)
            }
            // A history query takes a declared timestamp for one without a time zone.
            ExprKind::Cast(CastTarget::Type(Type::String), _)
                if self.is_history() && args[0].ty == Type::Timestamp =>
            {
                cast(cast(args.remove(0), &LOCAL_TIMESTAMP)?, &Type::String)
            }
            ExprKind::Cast(CastTarget::Type(ty), _) if args[0].op == Op::Struct => {
                calls::cast_row(args.remove(0), ty)
            }
            ExprKind::Cast(target @ (CastTarget::Named(..) | CastTarget::Array(_)), _) => {
                self.cast_to_enum(args.remove(0), target)
            }
            ExprKind::Cast(target, _) => types::explicit_cast(args.remove(0), target),
            ExprKind::Case { has_operand } => self.case(args, *has_operand),
            _ => unreachable!("the other kinds bind their own arguments"),
        }
    }

    /// Whether an operator holds between the first argument and any other.
    fn any(&mut self, name: &str, mut args: Vec<Expr>) -> Result<Expr> {
        let others = args.split_off(1).into_iter();
        let tests = others.map(|other| {
            let test = self.typed_operator(name, vec![args[0].clone(), other])?;
            self.counted(test)
        });
        operator("OR", tests.collect::<Result<_>>()?)
    }

    fn call(&mut self, name: &str, args: Vec<Expr>, needs: &mut Prerequisites) -> Result<Expr> {
        if let Some(array) = calls::returned_rows(name, &args)? {
            return self.returned_row(name, array, needs);
        }

        match (name, &args[..]) {
            ("CURRENT_DATE", []) => self.clock(&Type::Date),
            ("LOCALTIME", []) => self.clock(&Type::Time),
            ("LOCALTIMESTAMP", []) => self.clock(&LOCAL_TIMESTAMP),
            (
                "NOW"
                | "CURRENT_TIMESTAMP"
                | "STATEMENT_TIMESTAMP"
                | "TRANSACTION_TIMESTAMP"
                | "CLOCK_TIMESTAMP",
                [],
            ) => self.clock(&TIMESTAMPTZ),
            ("CURRENT_SETTING", [setting] | [setting, _]) => self.setting(setting),
            ("AGE", [time]) => calls::function(name, vec![self.clock(&Type::Date)?, time.clone()]),
            ("GROUPING", _) if (1..i32::BITS as usize).contains(&args.len()) => {
                let id = self.new_column(name, &Type::Integer);
                needs.groupings.push((id, args));
                Ok(self.column(id))
            }
            _ if let Some(call) = self.opaque_function(name, &args)? => Ok(call),
            _ if self.is_history()
                && let Some(call) = ksqldb_function(name, &args, self.planner.host)? =>
            {
                Ok(call)
            }
            _ => calls::function(name, args),
        }
    }

    /// The value of a function that returns the elements of `array` as rows. Several such functions
    /// advance together, and those that end early give NULL.
    fn returned_row(&mut self, name: &str, array: Expr, needs: &mut Prerequisites) -> Result<Expr> {
        let Some((id, unnested)) = &mut needs.unnested else {
            let id = self.element_column(name, &array);
            needs.unnested = Some((id, array));
            return Ok(self.column(id));
        };

        let first =
            types::args_of(Function::PaddedArray, unnested).map_or(&*unnested, |args| &args[0]);
        if *first == array {
            return Ok(self.column(*id));
        } else if array.columns().iter().any(|used| [*id, position_of(*id)].contains(used)) {
            return Err(unsupported("a function that returns rows inside another one"));
        }

        let known = needs.further_arrays.iter().find(|it| it.1 == array).map(|it| it.0);
        let column = known.unwrap_or_else(|| self.column_for(&array));
        needs.further_arrays.extend(known.is_none().then_some((column, array)));

        let array = self.column(column);
        *unnested = self.counted(calls::padded(unnested, &array)?)?;
        operator("[]", vec![array, self.column(position_of(*id))])
    }

    /// The time zone is the only setting that a view has.
    fn setting(&mut self, name: &Expr) -> Result<Expr> {
        if !types::constant_text(name).is_some_and(|name| name.eq_ignore_ascii_case("TimeZone")) {
            return Err(unsupported(format_args!("the setting {name}")));
        }

        self.reads_time_zone = true;
        let zone = types::text(self.time_zone.as_deref().unwrap_or("UTC"));
        types::explicit_cast(zone, &CastTarget::Type(Type::String))
    }

    fn clock(&mut self, ty: &Type) -> Result<Expr> {
        let Some(now_ms) = self.now_ms else { return cast(clock::now(), ty) };
        self.has_read_clock = true;

        let now = format!("{}Z", Value::Timestamp(now_ms).display(&Type::Timestamp));
        cast(cast(types::text(&now), &TIMESTAMPTZ)?, ty)
    }

    fn case(&mut self, mut args: Vec<Expr>, has_operand: bool) -> Result<Expr> {
        let operand = has_operand.then(|| args.remove(0));
        let mut results: Vec<Expr> = args.chunks(2).filter_map(|it| it.last().cloned()).collect();

        // Where the first of two types wins, PostgreSQL begins with that of ELSE.
        results.rotate_right(args.len() % 2);
        let mut results = types::unify(results)?;
        results.rotate_left(args.len() % 2);

        let mut branches = Vec::new();
        for (branch, result) in args.chunks(2).zip(results) {
            match (branch, &operand) {
                ([value, _], Some(operand)) => {
                    let operand = self.counted(operand.clone())?;
                    branches.push(operator("=", vec![operand, value.clone()])?);
                }
                ([condition, _], None) => branches.push(types::condition(condition.clone())?),
                _ => {}
            }
            branches.push(result);
        }
        Ok(case(branches))
    }
}
