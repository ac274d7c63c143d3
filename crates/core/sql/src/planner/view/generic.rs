//! Reuses the plan of a SELECT with other values of its parameters.
//!
//! A parameter becomes a constant, and the planner reads some constants: it takes a decimal's scale
//! from its digits, for example. So the binder marks a constant only where its value has no effect on
//! the plan, and a generic plan replaces only those. All other parameters must keep their values.

use std::collections::BTreeSet;
use std::mem::discriminant;

use super::types::{args_of, constant_text, integer, is_infinity};
use crate::ast::view::{self as ast, CastTarget, ExprKind, Parameter};
use crate::ast::{Literal, Statement};
use crate::expr::postgres::cast::convert;
use crate::expr::postgres::{Function, UUID, is_timestamp};
use crate::expr::{Expr, Op};
use crate::plan::Step;
use crate::plan::view::Operator;
use crate::planner::{Planner, Select};
use crate::types::Type;
use crate::value::Row;

/// The operators that compare their first operand with each of the others.
const COMPARISONS: [&str; 10] =
    ["=", "<>", "<", "<=", ">", ">=", "BETWEEN", "IN", "= ANY", "IN ARRAY"];

/// Limits on a plan that is kept. Planning is a small part of the time of a larger query.
const MAX_INPUTS: usize = 8;
const MAX_EXPRESSION_NODES: usize = 1_000;
const MAX_PARAMETER_BYTES: usize = 4 << 10;

/// Whether a comparison in this type is planned in one way for all constants.
fn is_plain(ty: &Type) -> bool {
    match ty {
        Type::Boolean | Type::Integer | Type::BigInt | Type::String | Type::Date => true,
        Type::Array(item) => is_plain(item),
        _ => *ty == UUID || is_timestamp(ty),
    }
}

/// The position of the parameter that an operand is, apart from casts to plain types.
fn written_parameter(operand: &ast::Expr) -> Option<usize> {
    match &operand.kind {
        ExprKind::Cast(CastTarget::Type(ty), _) if is_plain(ty) => {
            written_parameter(&operand.args[0])
        }
        _ => operand.parameter,
    }
}

/// Marks the parameters that `written` compares with its first operand. `args` are its bound
/// operands. As with a NULL parameter, the mark is an argument of the constant.
pub(super) fn mark_parameters(written: &ast::Expr, args: &mut [Expr]) {
    let is_comparison = matches!(written.kind, ExprKind::Operator(it) if COMPARISONS.contains(&it));
    if !is_comparison || !args.iter().all(|arg| is_plain(&arg.ty) && !is_infinity(arg)) {
        return;
    }

    for (operand, mut bound) in written.args.iter().zip(args).skip(1) {
        let Some(index) = written_parameter(operand) else { continue };
        while args_of(Function::Cast, bound).is_some() {
            bound = &mut bound.args[0];
        }
        if matches!(bound.op, Op::Literal(Literal::String(_) | Literal::Integer(_))) {
            bound.args = vec![integer(index as i32)];
        }
    }
}

/// The position of the parameter, if `expr` is a constant of [`mark_parameters`].
fn mark(expr: &Expr) -> Option<usize> {
    match (&expr.op, &expr.args[..]) {
        (Op::Literal(Literal::Null), _) => None,
        (Op::Literal(_), [Expr { op: Op::Literal(Literal::Integer(index)), .. }]) => {
            Some(*index as usize)
        }
        _ => None,
    }
}

/// Adds the marks in `expr` to `marks`, and returns its number of nodes.
fn collect_marks(expr: &Expr, marks: &mut BTreeSet<usize>) -> usize {
    marks.extend(mark(expr));
    1 + expr.args.iter().map(|arg| collect_marks(arg, marks)).sum::<usize>()
}

/// Gives the marked constants the values of their parameters. Returns `None` if one is NULL,
/// infinite or invalid, so that the planner handles it.
fn substitute(expr: &mut Expr, parameters: &[Parameter]) -> Option<()> {
    if let (Some(index), Op::Literal(old)) = (mark(expr), &expr.op) {
        let new = parameters[index].literal()?;
        let is_same_kind = discriminant(&new) == discriminant(old);
        expr.op = Op::Literal(new);
        return (is_same_kind && !is_infinity(expr)).then_some(());
    }

    expr.args.iter_mut().try_for_each(|arg| substitute(arg, parameters))?;
    match args_of(Function::Cast, expr).and_then(|args| constant_text(&args[0])) {
        Some(text) => convert(&text.into(), &Type::String, &expr.ty).ok().map(drop),
        None => Some(()),
    }
}

/// The plan of a prepared SELECT. It is valid only for the catalog with which it was made.
#[derive(Debug)]
pub struct GenericPlan {
    /// The plan without its inputs, whose bounds depend on the parameters.
    select: Select,
    input_count: usize,
    parameters: Vec<Parameter>,
    /// The positions of the parameters that can have other values.
    variable: BTreeSet<usize>,
}

/// The condition of a SELECT of one row, with the values of its parameters.
pub struct LookupCondition(pub(crate) Expr);

impl GenericPlan {
    fn accepts(&self, parameters: &[Parameter]) -> bool {
        let fits = |(index, (new, old)): (usize, (&Parameter, &Parameter))| {
            new == old || new.ty == old.ty && self.variable.contains(&index)
        };
        parameters.len() == self.parameters.len()
            && parameters.iter().zip(&self.parameters).enumerate().all(fits)
    }
}

impl Planner<'_> {
    /// Keeps the plan of a statement of [`crate::postgres::parse`], unless it depends on more than the
    /// catalog and the parameters, or is large.
    pub fn generalize(
        &self,
        statement: &Statement,
        parameters: &[Parameter],
        select: &Select,
    ) -> Option<GenericPlan> {
        let Statement::PostgresSelect(definition) = statement else { return None };
        let is_declared = |name: &str| self.catalog.collection(name).is_some();
        let texts = parameters.iter().filter_map(|parameter| parameter.text.as_ref());
        if select.has_planning_time
            || select.inputs.len() > MAX_INPUTS
            || !select
                .inputs
                .iter()
                .all(|it| is_declared(&it.source.name) && !it.source.is_inferred())
            || size_of_val(parameters) + texts.map(String::len).sum::<usize>() > MAX_PARAMETER_BYTES
        {
            return None;
        }

        // A computed column is named after its expression, so the value of a parameter there shows.
        let (mut variable, mut fixed, mut nodes) = (BTreeSet::new(), BTreeSet::new(), 0);
        for operator in &select.pipeline.view()?.operators {
            let (exprs, marks) = match operator {
                Operator::Filter(_, condition) => (std::slice::from_ref(condition), &mut variable),
                Operator::Join(_, join) => (join.condition.as_slice(), &mut variable),
                Operator::Project(_, columns) => (&columns[..], &mut fixed),
                // A condition on ROW_NUMBER becomes the limit of one of these.
                Operator::Top(..) | Operator::Window(..) => return None,
                _ => continue,
            };
            nodes += exprs.iter().map(|expr| collect_marks(expr, marks)).sum::<usize>();
        }

        // The planner may have read a parameter in another place of the statement.
        let uses = definition.value_parameters.iter().chain(&definition.count_parameters);
        let is_used_once = |index: &usize| uses.clone().filter(|it| *it == index).count() == 1;
        variable.retain(|index| is_used_once(index) && !fixed.contains(index));

        (nodes <= MAX_EXPRESSION_NODES).then(|| GenericPlan {
            select: Select { inputs: Vec::new(), ..select.clone() },
            input_count: select.inputs.len(),
            parameters: parameters.to_vec(),
            variable,
        })
    }

    /// The plan that the statement of `plan` has with these parameters; `None` if it must be planned
    /// again.
    pub fn specialize(&self, plan: &GenericPlan, parameters: &[Parameter]) -> Option<Select> {
        if !plan.accepts(parameters) {
            return None;
        }

        let mut select = plan.select.clone();
        let [Step::View(view)] = &mut select.pipeline.steps[..] else {
            unreachable!("a generic plan has the operators of a view")
        };
        for operator in &mut view.operators {
            let condition = match operator {
                Operator::Filter(_, condition) => Some(condition),
                Operator::Join(_, join) => join.condition.as_mut(),
                _ => None,
            };
            condition.map_or(Some(()), |condition| substitute(condition, parameters))?;
        }

        select.inputs = self.bounded_inputs(&select, plan.input_count);
        Some(select)
    }

    /// The key and the condition with these parameters, if `plan` only computes columns of the one row
    /// that has this key.
    pub fn lookup(
        &self,
        plan: &GenericPlan,
        parameters: &[Parameter],
    ) -> Option<(Row, LookupCondition)> {
        let Select { pipeline, limit, offset, .. } = &plan.select;
        let [Operator::Read(0), Operator::Filter(_, condition), rest @ ..] =
            &pipeline.view()?.operators[..]
        else {
            return None;
        };
        if !rest.iter().all(|operator| matches!(operator, Operator::Project(..)))
            || *limit == Some(0)
            || *offset > 0
            || !plan.accepts(parameters)
        {
            return None;
        }

        let mut condition = condition.clone();
        substitute(&mut condition, parameters)?;
        let [key]: [Row; 1] = self.matching_keys(&pipeline.source, &condition)?.try_into().ok()?;
        Some((key, LookupCondition(condition)))
    }
}
