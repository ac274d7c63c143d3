//! Compares and sorts the texts of a database by their collation, with the keys that views use, and
//! refuses what cannot follow it.

use super::Analyzer;
use crate::ast::{Comparison, Literal};
use crate::collation::Collation;
use crate::dialect::Dialect;
use crate::error::{Condition, Error, Result};
use crate::expr::meaning::{self, Meaning};
use crate::expr::postgres::Function;
use crate::expr::standard::call;
use crate::expr::{Expr, Op};
use crate::planner::view::{collation_key, follow_search, is_search};
use crate::types::Type;

/// The functions that look for equal texts or parts of texts, by their bytes.
#[rustfmt::skip]
pub(super) const EQUATING: &[&str] = &[
    "APPROX_COUNT_DISTINCT", "ARRAY_CONTAINS", "ARRAY_DISTINCT", "ARRAY_EXCEPT", "ARRAY_INTERSECT",
    "ARRAY_REMOVE", "ARRAY_UNION", "COLLECT_SET", "FIELD", "HISTOGRAM", "NULLIF", "REGEXP_EXTRACT",
    "REGEXP_EXTRACT_ALL", "STARTS_WITH",
];
/// The functions that order the texts of their first argument by their bytes.
pub(super) const ORDERING: &[&str] =
    &["ARRAY_MAX", "ARRAY_MIN", "ARRAY_SORT", "PERCENTILE_DISC", "TOPK", "TOPKDISTINCT"];

/// `what` would compare the bytes of texts that have `property`.
fn refusal(what: impl std::fmt::Display, property: &str) -> Error {
    Error::new(format!(
        "In a query of streams, {what} cannot follow {property}. To compare the bytes, add COLLATE \
         \"C\" to the text, or else use a materialized view."
    ))
    .with_cause(Condition::Unsupported)
}

fn of_collation(collation: &Collation) -> String {
    format!("the collation {}", collation.mysql_name().unwrap_or(&collation.locale))
}

fn without_collate(mut value: Expr) -> Expr {
    if value.op == Op::Postgres(Function::Collated) { value.args.swap_remove(0) } else { value }
}

/// `value COLLATE name`.
pub(super) fn collated(value: Expr, name: Expr) -> Result<Expr> {
    let Op::Literal(Literal::String(written)) = &name.op else { unreachable!("it is a name") };
    if Collation::named(written).is_none() {
        return Err(Error::new(format!(
            "There is no collation \"{written}\". Name a predefined one, such as \"C\"."
        )));
    } else if *value.ty.item_or_self() != Type::String {
        return Err(Error::new(format!("COLLATE needs a text, but {value} is {}.", value.ty)));
    }
    Ok(call(Function::Collated, value.ty.clone(), vec![value, name]))
}

impl Analyzer<'_> {
    fn meaning_of_texts(&self, operands: &[Expr]) -> Option<Meaning> {
        let is_standard = self.dialect == Dialect::Postgres;
        is_standard.then(|| meaning::of_texts(operands, &self.scope.meanings)).flatten()
    }

    /// The collation by which `what` must order texts, unless their bytes have that order.
    fn order(&self, texts: &[Expr], what: impl std::fmt::Display) -> Result<Option<Collation>> {
        match self.meaning_of_texts(texts) {
            Some(Meaning::Unordered(property) | Meaning::Incomparable(property)) => {
                Err(refusal(what, property))
            }
            meaning => {
                Ok(meaning.and_then(|it| it.collation().cloned()).filter(|it| !it.is_bytewise()))
            }
        }
    }

    /// The collation by which `what` must equate texts, unless only the same bytes are equal.
    fn equality(&self, texts: &[Expr], what: impl std::fmt::Display) -> Result<Option<Collation>> {
        match self.meaning_of_texts(texts) {
            Some(Meaning::Incomparable(property)) => Err(refusal(what, property)),
            meaning => {
                Ok(meaning.and_then(|it| it.collation().cloned()).filter(|it| !it.is_deterministic))
            }
        }
    }

    /// Refuses to take texts for different that are equal in their database.
    pub fn require_exact(&self, texts: &[Expr], what: impl std::fmt::Display) -> Result<()> {
        let collation = self.equality(texts, &what)?;
        collation.map_or(Ok(()), |it| Err(refusal(what, &of_collation(&it))))
    }

    /// A value whose bytes have the order of `value`.
    pub fn sort_key(&self, value: Expr) -> Result<Expr> {
        match self.order(std::slice::from_ref(&value), format_args!("the order of {value}"))? {
            Some(collation) => key(value, &collation, collation.is_deterministic),
            None if self.has_null_parts_last(&value) => {
                Ok(call(Function::ArrayKey, Type::Bytes, vec![value]))
            }
            None => Ok(value),
        }
    }

    /// PostgreSQL sorts a NULL in an array or a row after the other values.
    fn has_null_parts_last(&self, value: &Expr) -> bool {
        self.dialect == Dialect::Postgres && matches!(value.ty, Type::Array(_) | Type::Struct(_))
    }

    /// Makes the operator at the root of an expression follow the collation of its operands.
    pub(super) fn follow_collation(&self, mut expr: Expr) -> Result<Expr> {
        if self.meaning_of_texts(&expr.args).is_none()
            && !expr.args.iter().any(|arg| self.has_null_parts_last(arg))
        {
            return Ok(expr);
        }

        self.check_labels(&expr)?;
        let collation = match (expr.as_test(), &expr.op) {
            (
                Some(Op::Compare(Comparison::Equal | Comparison::NotEqual | Comparison::Distinct)),
                _,
            )
            | (Some(Op::In), _) => self.equality(&expr.args, &expr)?,
            (Some(Op::Compare(_) | Op::Between), _) => self.order(&expr.args, &expr)?,
            _ if expr.is_call_of(&["COUNT_DISTINCT"]) => self.equality(&expr.args, &expr)?,
            (_, &Op::RowNumber { partition_count, .. }) => {
                for partition in expr.args[..partition_count].chunks(1) {
                    self.require_exact(partition, "PARTITION BY")?;
                }
                return self.sorted_by(expr, partition_count..usize::MAX);
            }
            _ => return self.follow_in_call(expr),
        };

        let compared = std::mem::take(&mut expr.args).into_iter().map(without_collate);
        let compared = compared.map(|arg| match &collation {
            Some(collation) => key(arg, collation, collation.is_deterministic),
            None => Ok(arg),
        });
        Ok(Expr { args: compared.collect::<Result<_>>()?, ..expr })
    }

    /// Refuses the comparison of an enum's column with a constant that is none of its labels.
    fn check_labels(&self, expr: &Expr) -> Result<()> {
        let compared = match (expr.as_test(), &expr.op) {
            (Some(Op::Compare(_) | Op::In), _) => Vec::from_iter(&expr.args),
            (_, Op::Case { has_operand: true }) => {
                let tests = expr.args[1..].chunks_exact(2).map(|branch| &branch[0]);
                tests.chain(&expr.args[..1]).collect()
            }
            _ if expr.is_call_of(&["NULLIF"]) => Vec::from_iter(&expr.args),
            _ => return Ok(()),
        };
        let labels = compared.iter().find_map(|it| match self.standard_meaning(it)? {
            Meaning::Labels(labels) => Some(labels),
            _ => None,
        });

        let Some((planner, labels)) = self.planner.zip(labels) else { return Ok(()) };
        compared.into_iter().try_for_each(|operand| planner.check_labels(operand, &labels))
    }

    fn sorted_by(&self, mut expr: Expr, keys: std::ops::Range<usize>) -> Result<Expr> {
        for arg in expr.args.iter_mut().take(keys.end).skip(keys.start) {
            *arg = self.sort_key(arg.clone())?;
        }
        Ok(expr)
    }

    fn follow_in_call(&self, mut expr: Expr) -> Result<Expr> {
        let function = match expr.op {
            Op::Like { escape: Some('\\') } => Some(Function::Like),
            Op::Like { .. } | Op::Postgres(Function::Instr) => Some(Function::Strpos),
            Op::Postgres(function) => Some(function).filter(|it| is_search(*it)),
            _ => None,
        };

        if let Some(function) = function {
            if let Some(collation) = self.equality(&expr.args, &expr)? {
                follow_search(function, &mut expr, &collation)?;
            }
        } else if expr.is_call_of(&["MIN", "MAX", "GREATEST", "LEAST"]) {
            if let Some(collation) = self.order(&expr.args, &expr)? {
                let keys = expr.args.into_iter().map(|arg| key(arg, &collation, true));
                let extreme = Expr::new(expr.op, Type::Bytes, keys.collect::<Result<_>>()?);
                return Ok(call(Function::TextOfKey, expr.ty, vec![extreme]));
            }
        } else if expr.is_call_of(&["MAX_BY", "MIN_BY"]) {
            return self.sorted_by(expr, 1..2);
        } else if expr.is_call_of(&["STRING_AGG"]) {
            return self.sorted_by(expr, 2..3);
        } else if expr.is_call_of(ORDERING) {
            if let Some(collation) = self.order(&expr.args[..1], &expr)? {
                return Err(refusal(expr, &of_collation(&collation)));
            }
        } else if expr.is_call_of(EQUATING) {
            self.require_exact(&expr.args, &expr)?;
        } else if expr.op == (Op::Case { has_operand: true }) {
            self.require_exact(&expr.args[..1], "CASE with an operand")?;
        }
        Ok(expr)
    }
}

/// With `has_text`, the key ends with its text.
fn key(value: Expr, collation: &Collation, has_text: bool) -> Result<Expr> {
    match value.ty {
        Type::String => collation_key(value, collation, has_text),
        _ => Err(refusal(format_args!("comparing {value}"), &of_collation(collation))),
    }
}
