//! What a value of a stream's query means beyond its type.
//!
//! Those queries have ksqlDB's types, in which an interval is a number, all timestamps are alike,
//! and a text has no collation. The columns of a database and of a view have more, and the analyzer
//! needs that to compute their values as the database would.

use std::collections::BTreeMap;

use super::differences::DIFFERENCE;
use super::postgres::{Function, REAL, TIMESTAMPTZ, constant_text};
use super::{Expr, Op};
use crate::ast::Arithmetic;
use crate::collation::Collation;
use crate::types::Type;

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Meaning {
    /// The milliseconds between two timestamps.
    Difference,
    /// A double that has only single precision.
    Real,
    /// A TIMESTAMPTZ, whose date and time of day depend on a zone.
    Instant,
    /// A TIMESTAMP WITHOUT TIME ZONE. A declared TIMESTAMP is neither, and has the time of UTC.
    LocalTime,
    Text(Collation),
    /// A text with COLLATE.
    ExplicitText(Collation),
    /// A text that only a view can order, and what it is.
    Unordered(&'static str),
    /// A column of an enum with these labels. What is computed from it is only `Unordered`.
    Labels(Vec<String>),
    /// A text that only a view can compare at all, and what it is.
    Incomparable(&'static str),
}

/// The meanings of a row's columns, by position.
pub(crate) type Meanings = BTreeMap<usize, Meaning>;

impl Meaning {
    pub const ENUM: Meaning = Meaning::Unordered("the type of an enum");

    pub fn collation(&self) -> Option<&Collation> {
        match self {
            Meaning::Text(collation) | Meaning::ExplicitText(collation) => Some(collation),
            _ => None,
        }
    }

    /// Of two texts in one expression, the stronger one decides. Other meanings have no strength.
    fn strength(&self) -> Option<u8> {
        match self {
            Meaning::Text(collation) => Some(u8::from(!collation.is_default)),
            Meaning::Unordered(_) => Some(2),
            Meaning::Incomparable(_) => Some(3),
            Meaning::ExplicitText(_) => Some(4),
            _ => None,
        }
    }

    /// What a column keeps of its expression. COLLATE is explicit only within one expression.
    pub fn into_column(self) -> Meaning {
        if let Meaning::ExplicitText(collation) = self { Meaning::Text(collation) } else { self }
    }
}

/// The meaning that the texts among some operands have together.
pub(crate) fn of_texts(operands: &[Expr], columns: &Meanings) -> Option<Meaning> {
    let texts = operands.iter().filter_map(|it| of(it, columns));
    let texts = texts.map(|it| if let Meaning::Labels(_) = it { Meaning::ENUM } else { it });
    texts.filter(|it| it.strength().is_some()).reduce(|first, second| {
        match first.collation().zip(second.collation()) {
            _ if first.strength() < second.strength() => second,
            Some((a, b)) if first.strength() == second.strength() && !a.is_default => {
                if a.sorts_like(b) { first } else { Meaning::Incomparable("several collations") }
            }
            _ => first,
        }
    })
}

/// Whether an expression is the difference of two timestamps, or an aggregate or multiple of one.
fn is_difference(expr: &Expr, columns: &Meanings) -> bool {
    let is_difference = |arg: &Expr| is_difference(arg, columns);
    let is_days = |expr: &Expr| {
        matches!(expr.op, Op::Cast | Op::Postgres(Function::Cast)) && expr.ty == Type::Integer
    };
    expr.ty.is_numeric()
        && match &expr.op {
            Op::Column(index, _) => columns.get(index) == Some(&Meaning::Difference),
            Op::Call(name) if name == DIFFERENCE => true,
            Op::Call(name) if name == "MAX_BY" || name == "MIN_BY" => is_difference(&expr.args[0]),
            Op::Arithmetic(Arithmetic::Add | Arithmetic::Subtract)
            | Op::Postgres(Function::Add | Function::Subtract) => {
                expr.args.iter().all(is_difference)
            }
            _ => !is_days(expr) && expr.args.iter().any(is_difference),
        }
}

/// The functions whose result consists of their arguments' values.
#[rustfmt::skip]
const SELECTING: &[&str] = &[
    "COALESCE", "COLLECT_LIST", "COLLECT_SET", "EARLIEST_BY_OFFSET", "GREATEST", "IFNULL",
    "LATEST_BY_OFFSET", "LEAST", "MAX", "MAX_BY", "MIN", "MIN_BY", "NULLIF", "PERCENTILE_DISC",
    "TOPK", "TOPKDISTINCT",
];

/// Whether PostgreSQL has a REAL, or an array of them, for an expression with these operands.
fn is_real(expr: &Expr, operands: &[Expr], columns: &Meanings) -> bool {
    let is_double = |it: &Expr| *it.ty.item_or_self() == Type::Double;
    let is_converted = |it: &Expr| it.op == Op::Cast && !is_double(&it.args[0]);
    let selects = expr.is_call_of(SELECTING)
        || matches!(expr.op, Op::Case { .. } | Op::Array)
        || matches!(
            expr.op,
            Op::Postgres(Function::Abs | Function::ArrayElement | Function::UnaryMinus)
        );

    let mut doubles = operands.iter().filter(|it| is_double(it) && !is_converted(it)).peekable();
    is_double(expr)
        && match expr.op {
            Op::Postgres(Function::Cast) => operands[0].ty == REAL,
            _ => {
                selects
                    && doubles.peek().is_some()
                    && doubles.all(|it| of(it, columns) == Some(Meaning::Real))
            }
        }
}

fn has_timestamp(ty: &Type) -> bool {
    ty.contains(&|it| *it == Type::Timestamp)
}

fn of_timestamp(operands: &[Expr], columns: &Meanings) -> Option<Meaning> {
    let timestamps = operands.iter().filter(|it| has_timestamp(&it.ty));
    let mut meanings = Vec::from_iter(timestamps.map(|it| of(it, columns)));
    if meanings.contains(&Some(Meaning::Instant)) {
        return Some(Meaning::Instant);
    }
    meanings.dedup();
    if let [only] = &mut meanings[..] { only.take() } else { None }
}

pub(crate) fn of(expr: &Expr, columns: &Meanings) -> Option<Meaning> {
    let selects_by = expr.is_call_of(&["MAX_BY", "MIN_BY", "PERCENTILE_DISC", "STRING_AGG"]);
    let operands = if selects_by { &expr.args[..1] } else { &expr.args[..] };

    match (&expr.op, operands) {
        (Op::Column(index, _), _) => columns.get(index).cloned(),
        _ if is_real(expr, operands, columns) => Some(Meaning::Real),
        _ if expr.ty.is_numeric() => is_difference(expr, columns).then_some(Meaning::Difference),
        (Op::Postgres(Function::InMilliseconds), [time]) => {
            Some(if time.ty == TIMESTAMPTZ { Meaning::Instant } else { Meaning::LocalTime })
        }
        (
            Op::Cast | Op::Postgres(Function::CastOfParts),
            [Expr { ty: Type::Date | Type::String, .. }],
        ) if expr.ty == Type::Timestamp => Some(Meaning::LocalTime),
        _ if expr.is_call_of(&["NOW"]) => Some(Meaning::Instant),
        _ if expr.is_call_of(&["CONVERT_TZ"]) => None,
        _ if has_timestamp(&expr.ty) => of_timestamp(operands, columns),
        (Op::Postgres(Function::Collated), [_, name]) => {
            constant_text(name).and_then(Collation::named).map(Meaning::ExplicitText)
        }
        // A sort key keeps the meaning of its text.
        _ if expr.ty.contains(&|it| matches!(it, Type::String | Type::Bytes)) => {
            of_texts(operands, columns)
        }
        _ => None,
    }
}
