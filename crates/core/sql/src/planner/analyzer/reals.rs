//! Computes with REAL values as PostgreSQL does. A query of streams has them as doubles, whose
//! [`Meaning`] says that they have only single precision.

use super::Analyzer;
use crate::dialect::Dialect;
use crate::expr::meaning::Meaning;
use crate::expr::postgres::{Function, REAL};
use crate::expr::standard::call;
use crate::expr::{Expr, Op};
use crate::plan::{Pipeline, Step};
use crate::planner::lineage::Lineage;
use crate::planner::{Planner, Select};
use crate::types::Type;

/// Casts a value, or the elements of an array, to each of `types` in turn.
fn through(value: Expr, types: &[Type]) -> Expr {
    types.iter().fold(value, |value, ty| {
        let ty = if value.ty.is_nested() { Type::array(ty.clone()) } else { ty.clone() };
        call(Function::Cast, ty, vec![value])
    })
}

/// Rounds a number or a text to single precision.
pub(super) fn as_real(value: Expr) -> Expr {
    through(value, &[REAL, Type::Double])
}

/// A REAL with its own type, from which a cast takes only the digits that it has: 0.1 instead of
/// 0.10000000149011612.
pub(super) fn with_own_type(real: Expr) -> Expr {
    through(real, &[REAL])
}

impl Analyzer<'_> {
    pub(super) fn is_real(&self, expr: &Expr) -> bool {
        expr.ty == Type::Double && self.standard_meaning(expr) == Some(Meaning::Real)
    }

    /// Rounds what PostgreSQL has with single precision: the result of an operation of only REAL
    /// values, a REAL operand, and the constants of a list with which one is compared.
    pub(super) fn follow_reals(&self, mut expr: Expr) -> Expr {
        use Function::{Add, Divide, In, Multiply, Subtract};

        let reals = Vec::from_iter(expr.args.iter().map(|arg| self.is_real(arg)));
        if !reals.contains(&true) || self.standard_meaning(&expr) == Some(Meaning::Real) {
            return expr;
        }

        let is_constant = |item: &Expr| item.columns().is_empty();
        let is_real_list = expr.op == Op::Postgres(In)
            && reals[0]
            && expr.args[1..].iter().filter(|item| is_constant(item)).count() > 1;
        for (arg, is_real) in expr.args.iter_mut().zip(&reals) {
            // The topic of a view has the double of a REAL's text.
            if *is_real || is_real_list && is_constant(arg) {
                *arg = as_real(arg.clone());
            }
        }

        let computes = matches!(expr.op, Op::Postgres(Add | Subtract | Multiply | Divide))
            || expr.is_call_of(&["SUM"]);
        if computes && !reals.contains(&false) { as_real(expr) } else { expr }
    }
}

impl Planner<'_> {
    /// Gives the REAL values among the first `width` columns of a result the double of their text,
    /// as a view does.
    pub(in crate::planner) fn print_reals(
        &self,
        pipeline: &mut Pipeline,
        subqueries: &[Option<Vec<Select>>],
        width: usize,
    ) {
        let is_double = |result: &Expr| *result.ty.item_or_self() == Type::Double;
        let has_double = matches!(
            pipeline.steps.last(), Some(Step::Project(results)) if results.iter().any(is_double)
        );
        if !has_double || self.dialect() != Dialect::Postgres {
            return;
        }

        let meanings = Lineage::new(self).of_pipeline(pipeline, subqueries);
        let Some(Step::Project(results)) = pipeline.steps.last_mut() else { return };
        for (index, result) in results.iter_mut().enumerate().take(width) {
            if meanings.get(&index) == Some(&Meaning::Real) {
                *result = through(result.clone(), &[REAL, Type::String, Type::Double]);
            }
        }
    }
}
