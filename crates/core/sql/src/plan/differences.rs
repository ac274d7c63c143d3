//! Finds the expressions of a plan with ksqlDB's dialect that have other results in PostgreSQL's.
//! `docs/reference/sql/dialects.md` has the table of differences.

use std::collections::BTreeSet;

use super::{Pipeline, Plan, Step};
use crate::ast::{Arithmetic, Literal};
use crate::dialect::Dialect;
use crate::expr::postgres::session_zone;
use crate::expr::{Expr, Op};
use crate::types::Type;

fn is_integer(ty: &Type) -> bool {
    matches!(ty, Type::Integer | Type::BigInt)
}

/// How the result of an expression's own operator can differ for ordinary data. `is_condition` says
/// whether NULL has the same effect there as false.
fn difference(expr: &Expr, is_condition: bool) -> Option<&'static str> {
    let has_backslash = |pattern: &Expr| match &pattern.op {
        Op::Literal(Literal::String(text)) => text.contains('\\'),
        _ => true,
    };
    let is_positive = |number: &Expr| {
        let literal = if number.op == Op::Cast { &number.args[0] } else { number };
        matches!(literal.op, Op::Literal(Literal::Integer(1..)))
    };
    // The column of an aggregate is named after its call.
    let is_whole_here = |part: &Expr| {
        part.is_call_of(&["ROUND", "TRUNC", "CEIL", "FLOOR", "SIGN", "DATE_PART"])
            || part.ty == Type::BigInt
                && matches!(&part.op, Op::Column(_, name) if name.starts_with("SUM("))
    };

    Some(match (&expr.op, &expr.args[..]) {
        (Op::Compare(_) | Op::In | Op::Between, _) if !is_condition => {
            "a comparison with NULL is false"
        }
        (Op::Arithmetic(Arithmetic::Divide), _)
            if is_integer(&expr.ty) && expr.find(&is_whole_here).is_some() =>
        {
            "the division of a sum, a rounded number or a part of a date drops the fraction"
        }
        (Op::Cast, [from]) => match (&from.ty, &expr.ty) {
            (Type::String, Type::Boolean) => "a CAST to BOOLEAN takes '1' for false",
            (Type::Double | Type::Decimal { .. }, Type::Integer | Type::BigInt) => {
                "a CAST to an integer drops the fraction"
            }
            (Type::Double | Type::Time | Type::Timestamp, Type::String) => {
                "a CAST to STRING has Java's format"
            }
            _ => return None,
        },
        (Op::Like { escape: None }, [_, pattern]) if has_backslash(pattern) => {
            "LIKE has no default escape character"
        }
        (Op::Subscript, [Expr { ty: Type::Array(_), .. }, index]) if !is_positive(index) => {
            "a negative position counts from the end of an array"
        }
        (Op::Call(name), args) => match (name.as_str(), args) {
            ("ROUND", [number, ..]) if !is_integer(&number.ty) => "ROUND takes a half upwards",
            ("LOG", [_]) => "LOG is the natural logarithm",
            ("SUBSTRING", [_, start, ..]) if !is_positive(start) => {
                "SUBSTRING counts a negative start from the end"
            }
            ("REGEXP_REPLACE", _) => "REGEXP_REPLACE replaces every match",
            ("CONCAT", [_, _]) => "|| ignores NULL",
            ("STDDEV_SAMP", _) => "STDDEV_SAMP is the variance",
            // A query warns by itself when a SUM or an AVG meets a group of only NULLs.
            ("STDDEV_SAMPLE", _) => "the deviation of fewer than two values is 0",
            ("COUNT_DISTINCT", _) => "COUNT_DISTINCT estimates above 1,000",
            ("COLLECT_LIST" | "COLLECT_SET" | "HISTOGRAM", _) => "a collection keeps 1,000 values",
            _ => return None,
        },
        _ => return None,
    })
}

fn collect(expr: &Expr, is_condition: bool, found: &mut BTreeSet<&'static str>) {
    found.extend(difference(expr, is_condition));
    for (index, arg) in expr.args.iter().enumerate() {
        let is_condition = match expr.op {
            Op::And | Op::Or => is_condition,
            Op::Case { has_operand: false } => index % 2 == 0 && index + 1 < expr.args.len(),
            _ => false,
        };
        collect(arg, is_condition, found);
    }
}

impl Step {
    pub(super) fn condition(&self) -> Option<&Expr> {
        match self {
            Step::Filter(condition) | Step::ToFilteredTable(condition) => Some(condition),
            _ => None,
        }
    }

    /// The expressions that are no conditions.
    pub(super) fn values(&self) -> Vec<&Expr> {
        match self {
            Step::Explode(all) | Step::Project(all) | Step::PartitionBy { keys: all, .. } => {
                all.iter().collect()
            }
            Step::Aggregate(aggregate) => aggregate.keys.iter().chain(&aggregate.calls).collect(),
            Step::Join(join) => {
                join.left_keys.iter().chain(&join.right_keys).chain(join.condition()).collect()
            }
            _ => Vec::new(),
        }
    }
}

impl Pipeline {
    /// The expressions of its steps, and of those of its joined inputs.
    pub fn exprs(&self) -> Vec<&Expr> {
        let steps = self.all().flat_map(|it| &it.steps);
        steps.flat_map(|step| step.values().into_iter().chain(step.condition())).collect()
    }

    /// The zone in which the steps compute dates, if they depend on one. A view records its own.
    pub fn time_zone(&self) -> Option<&str> {
        self.exprs().into_iter().find_map(session_zone::used_by)
    }
}

impl Plan {
    /// The rules of ksqlDB's dialect by which the results can differ from those of a new query.
    pub(crate) fn differences(&self) -> BTreeSet<&'static str> {
        let mut found = BTreeSet::new();
        if self.dialect() == Dialect::Postgres {
            return found;
        }

        for step in self.pipeline.all().flat_map(|it| &it.steps) {
            step.condition().iter().for_each(|it| collect(it, true, &mut found));
            step.values().iter().for_each(|it| collect(it, false, &mut found));
        }
        let is_last = |step: &&Step| matches!(step, Step::Aggregate(_) | Step::Filter(_));
        if let Some(Step::Aggregate(aggregate)) = self.pipeline.steps.iter().rfind(is_last)
            && aggregate.of_table
        {
            found.insert("a group that loses its last row stays");
        }
        found
    }
}
