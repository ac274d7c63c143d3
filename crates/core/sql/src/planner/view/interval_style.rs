//! Makes the texts that a SELECT computes from intervals follow the session's `IntervalStyle`.

use super::relation::Relation;
use super::types::call;
use crate::expr::postgres::{Function, INTERVAL};
use crate::expr::{Expr, Op};
use crate::types::Type;

fn restyle(expr: &mut Expr) {
    expr.args.iter_mut().for_each(restyle);
    let writes_text = expr.op == Op::Postgres(Function::ToJsonb)
        || expr.op == Op::Postgres(Function::Cast) && *expr.ty.item_or_self() == Type::String;

    for interval in
        expr.args.iter_mut().filter(|it| writes_text && *it.ty.item_or_self() == INTERVAL)
    {
        let ty = if interval.ty == INTERVAL { Type::String } else { Type::array(Type::String) };
        *interval = call(Function::IsoInterval, ty, vec![interval.clone()]);
    }
}

pub(super) fn use_iso_style(relation: &mut Relation, exprs: &mut [Expr]) {
    exprs.iter_mut().chain(relation.exprs_mut()).for_each(restyle);
    relation.inputs_mut().into_iter().for_each(|input| use_iso_style(input, &mut []));
}
