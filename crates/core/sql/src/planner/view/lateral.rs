//! Binds the items of FROM that can use the columns of those before them: LATERAL and functions.

use super::binder::{Binder, Bound, Context, Prerequisites, join_subqueries};
use super::calls::{json_key, padded};
use super::from::aliased;
use super::operators::operator;
use super::overloads::{no_overload, overload};
use super::relation::{INNER, Relation, position_of};
use super::scope::{ColumnName, Entry, Scope};
use super::subquery::single_row_join;
use super::types::{self, typed};
use crate::ast::view::{
    self as ast, Alias, Body, CastTarget, ExprKind, FromItem, Query, TableFunction,
};
use crate::ast::{JoinKind, Literal};
use crate::error::{Error, Result};
use crate::expr::Expr;
use crate::expr::postgres::{Function, JSONB};
use crate::types::Type;

pub(super) fn is_lateral(item: &FromItem) -> bool {
    fn has_column(expr: &ast::Expr) -> bool {
        matches!(expr.kind, ExprKind::Column { .. }) || expr.args.iter().any(has_column)
    }

    match item {
        FromItem::Function(function) => has_column(&function.call),
        _ => matches!(item, FromItem::Lateral(..)),
    }
}

/// Whether an item is lateral, or begins with such an item and has only inner and left joins
/// with ON.
pub(super) fn begins_lateral(item: &FromItem) -> bool {
    match item {
        FromItem::Join {
            sides,
            kind: JoinKind::Inner | JoinKind::Left,
            using: Some(using),
            ..
        } => using.is_empty() && begins_lateral(&sides[0]),
        _ => is_lateral(item),
    }
}

/// Whether an item is or contains one that may use the items before it.
pub(super) fn may_be_lateral(item: &FromItem) -> bool {
    match item {
        FromItem::Join { sides, .. } => sides.iter().any(may_be_lateral),
        _ => matches!(item, FromItem::Lateral(..) | FromItem::Function(_)),
    }
}

/// A column of JSONB_TO_RECORD. A member that is null or missing gives NULL.
fn record_field(object: &Expr, name: &str, ty: &CastTarget) -> Result<Expr> {
    let operands = vec![object.clone(), json_key(name)];
    let text = operator("->>", operands.clone())?;
    if *ty != CastTarget::Type(JSONB) {
        return types::explicit_cast(text, ty);
    }
    Ok(types::case(vec![types::is_null(text), types::null(&JSONB), operator("->", operands)?]))
}

impl Binder<'_> {
    /// Joins `left` with an item that uses its columns, and adds the item's names to `scope`.
    pub fn lateral(
        &mut self,
        left: Relation,
        scope: &mut Scope,
        item: &FromItem,
        (kind, on): (JoinKind, Option<&ast::Expr>),
        outer: Option<&Context<'_>>,
    ) -> Result<Relation> {
        if matches!(kind, JoinKind::Right | JoinKind::Full) {
            return Err(Error::new("LATERAL needs an inner or a LEFT JOIN."));
        }

        let on = on.filter(|on| on.kind != ExprKind::Literal(Literal::Boolean(true)));
        let cx = Context::new(scope, outer);
        let (joined, names) = match item {
            FromItem::Function(function)
                if kind == JoinKind::Inner || on.is_none() && !function.has_ordinality =>
            {
                self.function(left, function, kind, &cx)?
            }
            FromItem::Function(function) => {
                let (right, names) =
                    self.function(Relation::unit(), function, JoinKind::Inner, &cx)?;
                scope.append(names)?;
                let cx = Context::new(scope, outer);
                return self.join_on([left, right], kind, Vec::new(), on, &cx);
            }
            FromItem::Lateral(query, alias)
                if let Query {
                    body: Body::Values(rows), limit: None, offset: 0, order_by, ..
                } = &**query
                    && order_by.is_empty()
                    && (kind == JoinKind::Inner || on.is_none()) =>
            {
                let rows = self.values(rows, left, &cx)?;
                scope.order.extend(self.element_order(&rows.0));
                self.named_rows(rows, alias)?
            }
            FromItem::Lateral(query, alias) => {
                return self.lateral_query(left, scope, (query, alias), (kind, on), outer);
            }
            _ => unreachable!("no other item is lateral"),
        };

        scope.append(names)?;
        let on = on.map(|on| self.row_expr(on, &Context::new(scope, outer), "ON")).transpose()?;
        Ok(joined.filtered(on.map(types::condition).transpose()?))
    }

    fn lateral_query(
        &mut self,
        left: Relation,
        scope: &mut Scope,
        (query, alias): (&Query, &Alias),
        (kind, on): (JoinKind, Option<&ast::Expr>),
        outer: Option<&Context<'_>>,
    ) -> Result<Relation> {
        let mut bound = self.query(query, Some(&Context::new(scope, outer)))?;
        if on.is_some() && bound.lacks_empty_group {
            bound.apply_correlation();
        }

        let has_one_row = bound.has_one_row();
        let Bound { relation, names, exprs, order, correlation, .. } = bound;
        scope.order.extend(order);

        let joined = match (on, kind) {
            (None, _) if has_one_row => {
                join_subqueries(left, vec![single_row_join(relation, correlation)])
            }
            (None, JoinKind::Inner) => Relation::join([left, relation], INNER, correlation, None),
            _ => {
                let (right, names) = self.named_rows((relation, names, exprs), alias)?;
                scope.append(names)?;
                let cx = Context::new(scope, outer);
                return self.join_on([left, right], kind, correlation, on, &cx);
            }
        };

        let (joined, names) = self.named_rows((joined, names, exprs), alias)?;
        scope.append(names).map(|()| joined)
    }

    /// The array of a function's rows. Only UNNEST can have several, one for each argument.
    fn arrays_of_function(
        &mut self,
        call: &ast::Expr,
        cx: &Context<'_>,
        needs: &mut Prerequisites,
    ) -> Result<Vec<Expr>> {
        if call.args.len() > 1 && matches!(&call.kind, ExprKind::Call(name) if name == "UNNEST") {
            let arrays = self.exprs(&call.args, cx, needs)?;
            let are_arrays = arrays.iter().all(|array| matches!(array.ty, Type::Array(_)));
            return if are_arrays { Ok(arrays) } else { Err(no_overload("UNNEST", &arrays)) };
        }

        if let (ExprKind::Call(name), [json]) = (&call.kind, &call.args[..])
            && let Some(record) = name.strip_prefix("JSON_TO_").or(name.strip_prefix("JSONB_TO_"))
            && ["RECORD", "RECORDSET"].contains(&record)
        {
            let json = types::cast(self.expr(json, cx, needs)?, &JSONB)?;
            let is_set = record == "RECORDSET";
            return Ok(vec![if is_set {
                overload(Function::JsonbElements, vec![json])?
            } else {
                types::array(vec![json])
            }]);
        }

        let value = typed(self.expr(call, cx, needs)?);
        let rows = needs.unnested.take_if(|it| Some(it.0) == value.as_column());
        Ok(vec![rows.map_or_else(|| types::array(vec![value]), |it| it.1)])
    }

    // Its variables must not be in the frame of `lateral`, which nested subqueries repeat.
    #[inline(never)]
    fn function(
        &mut self,
        left: Relation,
        TableFunction { call, has_ordinality, alias, column_types }: &TableFunction,
        kind: JoinKind,
        cx: &Context<'_>,
    ) -> Result<(Relation, Scope)> {
        let mut needs = Prerequisites::default();
        let mut others = self.arrays_of_function(call, cx, &mut needs)?;
        let left = join_subqueries(left, needs.only_subqueries("A function in FROM")?);

        // As columns, the further arrays are computed once, and not for each element.
        let first = others.remove(0);
        let left = self.compute(left, &mut others);
        let mut array = others.iter().try_fold(first, |array, other| padded(&array, other))?;

        let id = self.element_column(&alias.name, &array);
        let element = self.column(id);
        if kind == JoinKind::Left {
            let length = overload(Function::Cardinality, vec![array.clone()])?;
            let is_filled = operator(">", vec![length, types::integer(0)])?;
            let padding = types::array(vec![types::null(&element.ty)]);
            array = types::case(vec![is_filled, array, padding]);
        }

        let mut exprs = vec![element];
        for other in others {
            exprs.push(operator("[]", vec![other, self.column(position_of(id))])?);
        }
        let mut names = match &call.kind {
            _ if !column_types.is_empty() => {
                let columns = alias.columns.iter().zip(column_types);
                let fields = columns.map(|(name, ty)| record_field(&exprs[0], &name.text, ty));
                exprs = fields.collect::<Result<_>>()?;
                vec![""; exprs.len()]
            }
            _ if exprs.len() > 1 => vec!["UNNEST"; exprs.len()],
            ExprKind::Call(name) if name.contains("_EACH") => {
                exprs = types::fields(&exprs[0]);
                vec!["KEY", "VALUE"]
            }
            ExprKind::Call(name) if name.contains("_ARRAY_ELEMENTS") => vec!["VALUE"],
            _ => vec![alias.name.as_str()],
        };
        if *has_ordinality {
            names.push("ORDINALITY");
            exprs.push(self.column(position_of(id)));
        }

        let rows = Relation::Unnest(Box::new(left), id, array);
        let order = self.element_order(&rows);
        let rows = self.compute(rows, &mut exprs);
        let own =
            ColumnName { spelling: alias.qualifier.name.clone(), ..ColumnName::new(&alias.name) };
        let spelled = |text| if text == own.text { own.clone() } else { ColumnName::new(text) };
        let mut scope = aliased(alias, names.into_iter().map(spelled).collect(), exprs)?;

        // The alias stands for the only column, also where that has a name of its own.
        if let [only] = &scope.entries[..]
            && only.name.text != own.text
            && !cx.has_column((&own.text, &own.spelling))
        {
            scope.entries.push(Entry { name: own, is_hidden: true, ..only.clone() });
        }
        Ok((rows, Scope { order, ..scope }))
    }
}
