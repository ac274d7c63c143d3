//! Resolves the names of an expression and checks its types.

mod calls;
mod coerce;
mod instants;
mod reals;
mod shared;
mod texts;

use std::sync::Arc;

use super::Planner;
use super::view::to_decimal;
use crate::ast::{self, Arithmetic, Comparison, ExprKind, Literal};
use crate::dialect::Dialect;
use crate::error::{Error, Result, suggestion};
use crate::expr::meaning::{self, Meaning};
use crate::expr::postgres::{Function, REAL, TIMESTAMPTZ, constant_text};
use crate::expr::scope::{ROWTIME, Scope, WINDOWEND, WINDOWSTART};
use crate::expr::{Expr, Op, differences, standard};
use crate::host::Host;
use crate::limits::MAX_OPERATORS;
use crate::types::{Field, Type};
use crate::{cast, temporal};
use coerce::{unify, with_microseconds};

pub(crate) use coerce::assign;
pub(super) use shared::ksqldb_function;

pub(crate) struct Analyzer<'a> {
    pub scope: &'a Scope,
    pub host: &'a Arc<dyn Host>,
    /// It knows the time zone, which is UTC without one.
    pub planner: Option<&'a Planner<'a>>,
    dialect: Dialect,
    /// Whether SUM returns a wider type with ksqlDB's dialect too, in which it otherwise returns the
    /// type of its argument.
    pub widens_sums: bool,
    /// Whether the expression is an operand of EXTRACT or is compared with an INTERVAL. Only there
    /// does a difference of timestamps not show that it is a number.
    is_interval_operand: bool,
    /// The SELECT aliases, which resolve names in HAVING and ORDER BY that are not source columns.
    pub aliases: Vec<(String, Expr)>,
    /// The number of expression nodes copied so far by expanding column aliases.
    copied_nodes: usize,
    /// The parameters of the enclosing lambdas.
    variables: Vec<(String, Type)>,
}

impl<'a> Analyzer<'a> {
    pub fn new(scope: &'a Scope, dialect: Dialect, host: &'a Arc<dyn Host>) -> Analyzer<'a> {
        Analyzer {
            scope,
            host,
            planner: None,
            dialect,
            widens_sums: false,
            is_interval_operand: false,
            aliases: Vec::new(),
            copied_nodes: 0,
            variables: Vec::new(),
        }
    }

    pub fn expr(&mut self, expr: &ast::Expr) -> Result<Expr> {
        self.operand(expr).map(|typed| with_microseconds(typed, self.dialect))
    }

    fn operand(&mut self, expr: &ast::Expr) -> Result<Expr> {
        let typed = match &expr.kind {
            ExprKind::Column { source, name } => {
                let column = self.column(source.as_deref(), name);
                return column.map_err(|error| error.or_at(expr.position));
            }
            ExprKind::Call(name) if name == ast::COLLATE => self
                .all(&expr.args)
                .and_then(|mut args| texts::collated(args.remove(0), args.remove(0))),
            ExprKind::Call(name) if name == "MOD" && expr.args.len() == 2 => {
                self.operator(&ExprKind::Arithmetic(Arithmetic::Remainder), &expr.args)
            }
            ExprKind::Call(name) if name == "EXTRACT" || name == "DATE_PART" => {
                self.with_differences(|it| it.call(name, &expr.args))
            }
            ExprKind::Call(name) => self.call(name, &expr.args),
            ExprKind::Arithmetic(operator)
                if let Some((time, interval)) = interval_operands(*operator, &expr.args) =>
            {
                self.add_interval(time, interval)
            }
            kind @ (ExprKind::Compare(_) | ExprKind::Between)
                if expr.args.iter().any(|arg| matches!(arg.kind, ExprKind::Interval { .. })) =>
            {
                let args = self.with_differences(|it| it.with_intervals(&expr.args));
                args.and_then(|args| self.apply(kind, args))
            }
            ExprKind::Cast(ty) => {
                self.operand(&expr.args[0]).and_then(|value| self.cast(value, ty))
            }
            // PostgreSQL has no literal of a double.
            ExprKind::Literal(Literal::Double(number)) if self.dialect == Dialect::Postgres => {
                literal(&Literal::Decimal(number.to_string()))
            }
            kind => self.operator(kind, &expr.args),
        };
        let followed = typed.and_then(|it| self.follow_collation(self.unify_instants(it)?));
        followed.map(|it| self.follow_reals(it)).map_err(|error| error.or_at(expr.position))
    }

    fn with_differences<T>(&mut self, analyze: impl FnOnce(&mut Self) -> T) -> T {
        let outer = std::mem::replace(&mut self.is_interval_operand, true);
        let analyzed = analyze(self);
        self.is_interval_operand = outer;
        analyzed
    }

    /// Adds months, days and milliseconds. A day has 24 hours, except in the zone of an instant.
    fn add_interval(&mut self, time: &ast::Expr, [months, days, ms]: [i64; 3]) -> Result<Expr> {
        let number = |count: i64| ast::Expr {
            kind: ExprKind::Literal(Literal::BigInt(count)),
            args: Vec::new(),
            position: time.position,
        };
        let mut sum = self.call("ADD_INTERVAL", &[time.clone(), number(months), number(ms)])?;
        if (months, days) == (0, 0) || !self.is_instant(&sum) {
            return Ok(sum);
        }

        let micros = ms.saturating_sub(days.saturating_mul(temporal::DAY_MS)).saturating_mul(1_000);
        self.add_to_instant(sum.args.remove(0), [months, days, micros])
    }

    fn operator(&mut self, kind: &ExprKind, operands: &[ast::Expr]) -> Result<Expr> {
        let args = self.all(operands)?;
        self.apply(kind, args)
    }

    fn apply(&self, kind: &ExprKind, mut args: Vec<Expr>) -> Result<Expr> {
        let is_standard = self.dialect == Dialect::Postgres;
        if is_standard && matches!(kind, ExprKind::Compare(_) | ExprKind::Between) {
            convert_texts_beside_date(&mut args);
            convert_record_time_beside_microseconds(&mut args);
        }
        let mut typed = match self.scope.has_inferred_columns {
            true => inferred_operator(kind, args)?,
            false => operator(kind, args)?,
        };

        if !is_standard {
            return Ok(typed);
        } else if typed.is_call_of(&[differences::DIFFERENCE]) && !self.is_interval_operand {
            let [end, start] = [&typed.args[0], &typed.args[1]];
            return Err(standard::only_in_views(format!(
                "Two timestamps differ by an INTERVAL, which only a view and a SELECT with \
                 PostgreSQL's clauses have. Write EXTRACT(EPOCH FROM {end} - {start}) for the \
                 seconds, or TIMESTAMP_DIFFERENCE({end}, {start}) for the milliseconds."
            )));
        }

        if typed.is_call_of(&[differences::DIFFERENCE]) {
            typed.ty = differences::EXACT_DIFFERENCE;
        }
        standard::operator(typed)
    }

    fn cast(&self, value: Expr, to: &Type) -> Result<Expr> {
        /// The type of `CAST(x AS NUMERIC)` with ksqlDB's dialect, as in BigQuery.
        const NUMERIC: Type = Type::Decimal { precision: 38, scale: 9 };

        let (is_any_numeric, is_standard) =
            (*to == Type::ANY_NUMERIC, self.dialect == Dialect::Postgres);
        let to = match *to {
            _ if is_any_numeric => &NUMERIC,
            REAL if is_standard => return self.cast(value, &Type::Double).map(reals::as_real),
            REAL => &Type::Double,
            Type::SMALLINT if is_standard => {
                let number = self.cast(value, &Type::Integer)?;
                return Ok(standard::call(Function::AsSmallint, Type::Integer, vec![number]));
            }
            Type::SMALLINT => &Type::Integer,
            _ => to,
        };
        match (self.dialect, &value.ty, to) {
            (_, _, Type::String | Type::Decimal { .. }) if self.is_real(&value) => {
                let real = reals::with_own_type(value);
                match is_any_numeric {
                    true => to_decimal(real),
                    false => Ok(standard::call(Function::Cast, to.clone(), vec![real])),
                }
            }
            (Dialect::Postgres, from, &TIMESTAMPTZ)
                if cast::is_castable(from, &Type::Timestamp) =>
            {
                self.instant(value)
            }
            (_, from, &TIMESTAMPTZ) => {
                Err(Error::new(format!("{from} cannot be cast to TIMESTAMPTZ in this dialect.")))
            }
            (_, _, Type::String) if self.is_instant(&value) => self.text_of_instant(value),
            _ if to.is_temporal() && self.is_instant(&value) => {
                Ok(self.local_time(value)?.cast(to))
            }
            (Dialect::Postgres, Type::Boolean, Type::Integer)
            | (Dialect::Postgres, Type::Integer, Type::Boolean) => standard::cast(value, to),
            (_, from, _) if !cast::is_castable(from, to) => {
                Err(Error::new(format!("{from} cannot be cast to {to}.")))
            }
            (Dialect::Postgres, ..) if is_any_numeric => to_decimal(value),
            (Dialect::Postgres, ..) => standard::cast(value, to),
            (Dialect::Ksqldb, ..) => Ok(Expr::new(Op::Cast, to.clone(), vec![value])),
        }
    }

    fn all(&mut self, exprs: &[ast::Expr]) -> Result<Vec<Expr>> {
        let mut typed = Vec::with_capacity(exprs.len());
        for expr in exprs {
            typed.push(self.operand(expr)?);
        }
        Ok(typed)
    }

    fn is_difference(&self, expr: &Expr) -> bool {
        meaning::of(expr, &self.scope.meanings) == Some(Meaning::Difference)
    }

    /// The meaning of a time or a text, which ksqlDB's dialect ignores.
    fn standard_meaning(&self, expr: &Expr) -> Option<Meaning> {
        meaning::of(expr, &self.scope.meanings).filter(|_| self.dialect == Dialect::Postgres)
    }

    /// Analyzes the operands of a comparison between a difference of timestamps and INTERVALs.
    fn with_intervals(&mut self, operands: &[ast::Expr]) -> Result<Vec<Expr>> {
        let mut typed = Vec::new();
        for operand in operands {
            typed.push(match operand.kind {
                ExprKind::Interval { months, milliseconds, .. } => {
                    differences::interval(months, milliseconds)?
                }
                _ => Some(self.operand(operand)?).filter(|it| self.is_difference(it)).ok_or_else(
                    || Error::new("An INTERVAL compares only with a difference of timestamps."),
                )?,
            });
        }
        Ok(typed)
    }

    /// Analyzes the condition of a WHERE, HAVING or ON clause, and checks that its type is BOOLEAN.
    pub fn condition(&mut self, expr: &ast::Expr, clause: &str) -> Result<Expr> {
        boolean(self.expr(expr)?, clause).map_err(|error| error.or_at(expr.position))
    }

    fn column(&mut self, source: Option<&str>, name: &str) -> Result<Expr> {
        match self.variables.iter().rposition(|(variable, _)| source.is_none() && variable == name)
        {
            Some(index) => {
                Ok(Expr::new(Op::Variable(index), self.variables[index].1.clone(), Vec::new()))
            }
            None if source.is_none()
                && !self.scope.has_name(name)
                && let Some((_, expr)) = self.aliases.iter().find(|it| it.0 == name) =>
            {
                self.copied_nodes += expr.node_count();
                if self.copied_nodes > MAX_OPERATORS {
                    return Err(Error::new(format!(
                        "The aliases expand to more than {MAX_OPERATORS} operators."
                    )));
                }
                Ok(expr.clone())
            }
            None => match (self.scope.resolve(source, name), source, name) {
                (Err(_), None, "CURRENT_TIMESTAMP") if !self.scope.has_name(name) => {
                    self.call("NOW", &[])
                }
                (Err(_), None, "CURRENT_DATE") if !self.scope.has_name(name) => {
                    let now = self.call("NOW", &[])?;
                    let now = if self.is_instant(&now) { self.local_time(now)? } else { now };
                    Ok(now.cast(&Type::Date))
                }
                (found, ..) => Ok(found?.expr.clone()),
            },
        }
    }
}

/// If the operator adds or subtracts an INTERVAL: the other operand, and the signed months, days and
/// milliseconds, which include those of the days.
fn interval_operands(operator: Arithmetic, args: &[ast::Expr]) -> Option<(&ast::Expr, [i64; 3])> {
    let signed = |arg: &ast::Expr, sign: i64| match arg.kind {
        ExprKind::Interval { months, days, milliseconds } => {
            Some([months, days, milliseconds].map(|count| count.saturating_mul(sign)))
        }
        _ => None,
    };
    let with = |time: usize, sign| Some((&args[time], signed(&args[1 - time], sign)?));
    match operator {
        Arithmetic::Add => with(0, 1).or_else(|| with(1, 1)),
        Arithmetic::Subtract => with(0, -1),
        _ => None,
    }
}

/// As in PostgreSQL, a constant text that is compared with a date is a date.
fn convert_texts_beside_date(operands: &mut [Expr]) {
    if operands.iter().all(|it| matches!(it.ty, Type::Date | Type::String))
        && operands.iter().any(|it| it.ty == Type::Date)
    {
        let has_time = |it: &&mut Expr| is_written_time(it);
        operands.iter_mut().filter(has_time).for_each(|it| *it = it.clone().cast(&Type::Date));
    }
}

fn is_written_time(expr: &Expr) -> bool {
    matches!(
        &expr.op,
        Op::Literal(Literal::String(text)) if temporal::parse_date_with_time(text).is_some()
    )
}

/// Makes the operands of a comparison sort by time, if all are texts and one is a constant with a
/// date and a time. Inferred columns have their times as texts, in any spelling.
pub(super) fn compare_as_times(operands: &mut [Expr]) {
    if operands.iter().any(is_written_time) && operands.iter().all(|it| it.ty == Type::String) {
        for text in operands {
            let name = "NORMALIZE_TIMESTAMP".to_owned();
            *text = Expr::new(Op::Call(name), Type::String, vec![text.clone()]);
        }
    }
}

/// Type-checks an operator like [`operator`], with two extra rules for columns whose types were
/// inferred. A struct field name may be spelled as it is in the records. A string that is compared
/// with a date-time literal is compared as a time.
fn inferred_operator(kind: &ExprKind, mut args: Vec<Expr>) -> Result<Expr> {
    match kind {
        ExprKind::Field(name) => {
            return field(args[0].clone(), name)
                .or_else(|error| field(args.remove(0), &name.to_uppercase()).map_err(|_| error));
        }
        ExprKind::Compare(_) | ExprKind::Between | ExprKind::In => compare_as_times(&mut args),
        _ => {}
    }
    operator(kind, args)
}

fn operator(kind: &ExprKind, mut args: Vec<Expr>) -> Result<Expr> {
    let predicate = |op, args| Ok(Expr::new(op, Type::Boolean, args));
    let booleans = |args: Vec<Expr>, name| {
        args.into_iter().map(|arg| boolean(arg, name)).collect::<Result<Vec<_>, _>>()
    };

    match kind {
        ExprKind::Literal(value) => literal(value),
        ExprKind::Field(name) => field(args.remove(0), name),
        ExprKind::Subscript => subscript(args),
        ExprKind::Negate if args[0].ty.is_numeric() => {
            Ok(Expr::new(Op::Negate, args[0].ty.clone(), args))
        }
        ExprKind::Negate => {
            Err(Error::new(format!("{} is {} and cannot be negated.", args[0], args[0].ty)))
        }
        ExprKind::Arithmetic(operator) => arithmetic(*operator, args),
        ExprKind::Compare(operator) => {
            let is_ordered = !matches!(
                operator,
                Comparison::Equal | Comparison::NotEqual | Comparison::Distinct
            );
            if *operator != Comparison::Distinct && args.iter().any(|arg| arg.ty == Type::Null) {
                return Err(Error::new(
                    "A comparison with NULL is never true. Use IS NULL or IS NOT NULL.",
                ));
            }
            predicate(Op::Compare(*operator), comparable(args, is_ordered)?)
        }
        ExprKind::Between => predicate(Op::Between, comparable(args, true)?),
        ExprKind::Not => predicate(Op::Not, booleans(args, "NOT")?),
        ExprKind::And => predicate(Op::And, booleans(args, "AND")?),
        ExprKind::Or => predicate(Op::Or, booleans(args, "OR")?),
        ExprKind::IsNull => predicate(Op::IsNull, args),
        ExprKind::In => predicate(Op::In, unify(args)?.0),
        ExprKind::Like { escape } => {
            match args.iter().find(|arg| !matches!(arg.ty, Type::String | Type::Null)) {
                Some(arg) => Err(Error::new(format!(
                    "LIKE needs strings, but {arg} is {}. Use CAST(… AS STRING).",
                    arg.ty
                ))),
                None => predicate(Op::Like { escape: *escape }, args),
            }
        }
        ExprKind::Case { has_operand } => case(*has_operand, args),
        ExprKind::Array | ExprKind::Map | ExprKind::Struct(_) => {
            constructor(kind, args).and_then(|expr| expr.ty.check_size().map(|()| expr))
        }
        ExprKind::RowNumber { partition_count, order } => {
            let op = Op::RowNumber { partition_count: *partition_count, order: order.clone() };
            match args[*partition_count..].iter().find(|key| key.ty.is_nested()) {
                Some(key) => Err(Error::new(format!("Values of {} have no order.", key.ty))),
                None => Ok(Expr::new(op, Type::BigInt, args)),
            }
        }
        ExprKind::Interval { .. } => Err(Error::new(
            "An INTERVAL can only be added to a date or timestamp, or subtracted from one.",
        )),
        ExprKind::Lambda(_) | ExprKind::Column { .. } | ExprKind::Call(_) | ExprKind::Cast(_) => {
            Err(Error::new("Only FILTER, TRANSFORM and REDUCE take a lambda."))
        }
    }
}

fn literal(literal: &Literal) -> Result<Expr> {
    let ty = match literal {
        Literal::Null => Type::Null,
        Literal::Boolean(_) => Type::Boolean,
        Literal::Integer(_) => Type::Integer,
        Literal::BigInt(_) => Type::BigInt,
        Literal::Double(_) => Type::Double,
        Literal::Decimal(digits) => cast::decimal_type(
            &cast::parse_decimal(digits)
                .ok_or_else(|| Error::new(format!("{digits} is not a number.")))?,
        ),
        Literal::String(_) => Type::String,
    };
    Ok(Expr::literal(literal.clone(), ty))
}

fn boolean(expr: Expr, user: &str) -> Result<Expr> {
    match expr.ty {
        Type::Boolean | Type::Null => Ok(expr.cast(&Type::Boolean)),
        _ => Err(Error::new(format!("{user} needs a condition, but {expr} is {}.", expr.ty))),
    }
}

pub(crate) fn field(value: Expr, name: &str) -> Result<Expr> {
    let Type::Struct(fields) = &value.ty else {
        let hint = if matches!(value.ty, Type::Map(..)) { " Use ['key'] for a map." } else { "" };
        return Err(Error::new(format!("-> needs a struct, but {value} is {}.{hint}", value.ty)));
    };
    let Some(index) = fields.iter().position(|field| field.name == name) else {
        let hint = suggestion(name, fields.iter().map(|field| field.name.as_str()));
        return Err(Error::new(format!("{value} has no field {name}.{hint}")));
    };
    Ok(Expr::new(Op::Field(index), fields[index].ty.clone(), vec![value]))
}

fn subscript(mut args: Vec<Expr>) -> Result<Expr> {
    let (index, collection) = (args.remove(1), args.remove(0));
    let (index_type, ty) = match &collection.ty {
        Type::Array(item) => (Type::BigInt, (**item).clone()),
        Type::Map(key, value) => ((**key).clone(), (**value).clone()),
        other => {
            return Err(Error::new(format!(
                "[…] needs an array or a map, but {collection} is {other}."
            )));
        }
    };
    if index.ty.common(&index_type).as_ref() != Some(&index_type) {
        return Err(Error::new(format!(
            "The index of {collection} must be {index_type}, but {index} is {}.",
            index.ty
        )));
    }
    Ok(Expr::new(Op::Subscript, ty, vec![collection, index.cast(&index_type)]))
}

fn arithmetic(operator: Arithmetic, args: Vec<Expr>) -> Result<Expr> {
    if let Some(temporal) = differences::arithmetic(operator, &args[0], &args[1]) {
        return Ok(temporal);
    }

    let left = &args[0].ty;
    let right = &args[1].ty;
    let common = left
        .common(right)
        .filter(|ty| ty.is_numeric() || *ty == Type::String && operator == Arithmetic::Add);
    let Some(common) = common else {
        let shown = Expr::new(Op::Arithmetic(operator), Type::Null, args.clone());
        return Err(Error::new(format!(
            "{shown} cannot be computed from {left} and {right}. Use CAST."
        )));
    };
    let (Type::Decimal { .. }, Some((p1, s1)), Some((p2, s2))) =
        (&common, left.digits(), right.digits())
    else {
        let args = args.into_iter().map(|arg| arg.cast(&common)).collect();
        return Ok(Expr::new(Op::Arithmetic(operator), common, args));
    };
    let (whole, scale) = match operator {
        Arithmetic::Add | Arithmetic::Subtract => ((p1 - s1).max(p2 - s2) + 1, s1.max(s2)),
        Arithmetic::Multiply => (p1 - s1 + p2 - s2 + 1, s1 + s2),
        Arithmetic::Divide => (p1 - s1 + s2, (s1 + p2 + 1).max(6)),
        Arithmetic::Remainder => ((p1 - s1).min(p2 - s2), s1.max(s2)),
    };
    let types = [Type::decimal(p1, s1), Type::decimal(p2, s2)];
    let args = args.into_iter().zip(&types).map(|(arg, ty)| arg.cast(ty)).collect();
    Ok(Expr::new(Op::Arithmetic(operator), Type::decimal(whole + scale, scale), args))
}

fn is_record_time(expr: &Expr) -> bool {
    match &expr.op {
        Op::Column(_, name) if expr.ty == Type::BigInt => {
            [ROWTIME, WINDOWSTART, WINDOWEND].contains(&name.rsplit('.').next().unwrap_or(name))
        }
        _ => false,
    }
}

/// Makes a record's time a timestamp, if it is compared with one that milliseconds may not hold.
fn convert_record_time_beside_microseconds(operands: &mut [Expr]) {
    let is_fine = |it: &Expr| constant_text(it).is_some_and(|it| temporal::micros_of_text(it) > 0);
    let may_be_fine = |it: &Expr| match it.ty {
        Type::Timestamp => !it.columns().is_empty() || it.find(&is_fine).is_some(),
        _ => is_fine(it),
    };
    if operands.iter().any(is_record_time) && operands.iter().any(may_be_fine) {
        for ms in operands.iter_mut().filter(|it| matches!(it.ty, Type::Integer | Type::BigInt)) {
            *ms = calls::as_timestamp(ms.clone().cast(&Type::BigInt));
        }
    }
}

/// Whether ROWTIME, WINDOWSTART or WINDOWEND is among the operands of a comparison. If so, each
/// constant that is the text of a time becomes its milliseconds.
pub(super) fn compare_with_record_time(operands: &mut [Expr]) -> bool {
    let has_time = operands.iter().any(is_record_time);
    for operand in operands.iter_mut().filter(|_| has_time) {
        if let Op::Literal(Literal::String(text)) = &operand.op
            && let Some(ms) = temporal::parse_timestamp(text)
        {
            *operand = Expr::literal(Literal::BigInt(ms), Type::BigInt);
        }
    }
    has_time
}

/// Converts the operands of a comparison to a common type. A string may be compared with a date or
/// time, and a string literal also with ROWTIME, WINDOWSTART or WINDOWEND.
fn comparable(mut args: Vec<Expr>, is_ordered: bool) -> Result<Vec<Expr>> {
    if compare_with_record_time(&mut args) {
        for arg in &mut args {
            if let Op::Literal(Literal::String(text)) = &arg.op {
                return Err(cast::invalid(text, &Type::Timestamp).into());
            } else if matches!(arg.ty, Type::Date | Type::Timestamp) {
                *arg = Expr::new(
                    Op::Call("UNIX_TIMESTAMP".to_owned()),
                    Type::BigInt,
                    vec![arg.clone().cast(&Type::Timestamp)],
                );
            }
        }
    }

    let may_have_time = |arg: &Expr| match &arg.op {
        Op::Literal(Literal::String(text)) => temporal::parse_date_with_time(text).is_some(),
        _ => arg.ty == Type::String,
    };
    let mut common = Type::Null;
    for arg in &args {
        common = match (&common, &arg.ty) {
            (Type::Date, Type::Timestamp) | (Type::Timestamp, Type::Date) => Type::Timestamp,
            // Compare a STRING with a DATE as timestamps if the string may have a time of day,
            // which a cast to DATE would drop.
            (Type::String, Type::Date) | (Type::Date, Type::String)
                if args.iter().any(may_have_time) =>
            {
                Type::Timestamp
            }
            (Type::String, time) | (time, Type::String) if time.is_temporal() => time.clone(),
            (known, ty) => known.common(ty).ok_or_else(|| {
                Error::new(format!(
                    "{} ({}) cannot be compared with {arg} ({ty}). Use CAST.",
                    args[0], args[0].ty
                ))
            })?,
        };
    }

    if is_ordered && common.is_nested() {
        return Err(Error::new(format!(
            "Values of {common} have no order. Only = and <> compare them."
        )));
    }
    for arg in &args {
        if let Op::Literal(Literal::String(text)) = &arg.op {
            cast::parse(text, &common)?;
        }
    }

    Ok(args.into_iter().map(|arg| arg.cast(&common)).collect())
}

fn case(has_operand: bool, mut args: Vec<Expr>) -> Result<Expr> {
    let otherwise = args.pop().expect("the parser adds an ELSE");
    let (mut tests, mut results): (Vec<Expr>, _) =
        (args.drain(..usize::from(has_operand)).collect(), Vec::new());
    for (index, arg) in args.into_iter().enumerate() {
        match index % 2 {
            0 if has_operand => tests.push(arg),
            0 => tests.push(boolean(arg, "WHEN")?),
            _ => results.push(arg),
        }
    }
    results.push(otherwise);

    let mut ty = Type::Null;
    for result in &results {
        let mismatch = || {
            Error::new(format!(
                "The results of CASE are {ty}, but {result} is {}. Use CAST.",
                result.ty
            ))
        };
        ty = ty.common(&result.ty).ok_or_else(mismatch)?;
    }
    if ty == Type::Null {
        return Err(Error::new(
            "All results of CASE are NULL, so it has no type. Use CAST(NULL AS type) for one.",
        ));
    }

    let mut tests = if has_operand { comparable(tests, false)? } else { tests }.into_iter();
    let mut args: Vec<Expr> = tests.by_ref().take(usize::from(has_operand)).collect();
    for result in results {
        args.extend(tests.next().into_iter().chain([result.cast(&ty)]));
    }
    Ok(Expr::new(Op::Case { has_operand }, ty, args))
}

fn constructor(kind: &ExprKind, args: Vec<Expr>) -> Result<Expr> {
    let typed = |exprs, what: &str| match unify(exprs)? {
        (_, Type::Null) => Err(Error::new(format!(
            "The type of {what} is unknown. Give one, or use CAST(NULL AS type)."
        ))),
        unified => Ok(unified),
    };

    match kind {
        ExprKind::Struct(names) => {
            if let Some((_, name)) =
                names.iter().enumerate().find(|(index, name)| names[..*index].contains(name))
            {
                return Err(Error::new(format!("The struct has two fields named {name}.")));
            }
            let fields = names
                .iter()
                .zip(&args)
                .map(|(name, arg)| Field::new(name, arg.ty.clone()))
                .collect();
            Ok(Expr::new(Op::Struct, Type::Struct(fields), args))
        }
        ExprKind::Map => {
            let (keys, key_type) =
                typed(args.iter().step_by(2).cloned().collect(), "the map's keys")?;
            let (values, value_type) =
                typed(args.into_iter().skip(1).step_by(2).collect(), "the map's values")?;
            let entries = keys.into_iter().zip(values).flat_map(|(key, value)| [key, value]);
            Ok(Expr::new(Op::Map, Type::map(key_type, value_type), entries.collect()))
        }
        _ => typed(args, "the array's elements")
            .map(|(items, ty)| Expr::new(Op::Array, Type::array(ty), items)),
    }
}
