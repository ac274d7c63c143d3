//! Binds what combines several sets of rows: UNION, INTERSECT, EXCEPT, VALUES and grouping sets.

use super::binder::{Binder, Bound, Context};
use super::calls::function;
use super::operators::operator;
use super::overloads::overload;
use super::relation::{Aggregate, ColumnId, ColumnSet, Relation};
use super::scope::Scope;
use super::types::{self, bigint, boolean, null, unsupported};
use crate::ast::view::{self as ast, Query, SetOperator};
use crate::error::{Error, Result};
use crate::expr::Expr;
use crate::limits::MAX_VALUES_COLUMNS;
use crate::plan::view::{AggregateCall, AggregateFunction};
use crate::types::Type;

/// A relation, with the names and the expressions of a query's columns.
pub(super) type NamedRows = (Relation, Vec<String>, Vec<Expr>);

impl Binder<'_> {
    pub fn set_operation(
        &mut self,
        kind: SetOperator,
        [left, right]: &[Query; 2],
        is_all: bool,
        outer: Option<&Context<'_>>,
    ) -> Result<NamedRows> {
        let branches = [self.query(left, outer)?, self.query(right, outer)?];
        self.combine(kind, branches, is_all)
    }

    fn combine(
        &mut self,
        kind: SetOperator,
        [mut left, mut right]: [Bound; 2],
        is_all: bool,
    ) -> Result<NamedRows> {
        if left.exprs.len() != right.exprs.len() {
            return Err(Error::new("The combined queries need the same number of columns."));
        } else if !left.correlation.is_empty() || !right.correlation.is_empty() {
            return Err(unsupported("UNION, INTERSECT or EXCEPT in a correlated subquery"));
        }

        let mut ids = Vec::new();
        for ((a, b), name) in left.exprs.iter_mut().zip(&mut right.exprs).zip(&left.names) {
            let ty = types::common_type(&[a.clone(), b.clone()])?;
            (*a, *b) = (types::cast(a.clone(), &ty)?, types::cast(b.clone(), &ty)?);
            ids.push(self.new_column(name, &ty));
        }
        let exprs: Vec<Expr> = ids.iter().map(|id| self.column(*id)).collect();

        // Two more columns count a row's copies on each side. A UNION does not use them.
        left.exprs.extend([boolean(true), null(&Type::Boolean)]);
        right.exprs.extend([null(&Type::Boolean), boolean(true)]);
        let mut calls = Vec::new();
        let counts = ["LEFT", "RIGHT"].map(|side| {
            let id = self.new_column(side, &Type::Boolean);
            ids.push(id);
            let count = AggregateCall {
                function: AggregateFunction::Count,
                is_distinct: false,
                ty: Type::BigInt,
            };
            self.aggregate_column(count, vec![self.column(id)], &mut calls)
        });

        let mut rows = Relation::Union(
            Box::new([(left.relation, left.exprs), (right.relation, right.exprs)]),
            ids,
        );
        if kind != SetOperator::Union || !is_all {
            rows = rows.aggregate(self.keys(exprs.clone()), calls);
        }

        let common = function("LEAST", counts.to_vec())?;
        match (kind, is_all) {
            (SetOperator::Union, _) => {}
            (SetOperator::Intersect, false) => rows.filter(operator(">", vec![common, bigint(0)])?),
            (SetOperator::Except, false) => {
                rows.filter(types::equality(counts[1].clone(), bigint(0)))
            }
            (SetOperator::Intersect, true) => rows = self.repeated(rows, common)?,
            (SetOperator::Except, true) => {
                rows = self.repeated(rows, operator("-", counts.into())?)?
            }
        }
        Ok((rows, left.names, exprs))
    }

    fn repeated(&mut self, rows: Relation, count: Expr) -> Result<Relation> {
        let series = overload("GENERATE_SERIES", vec![bigint(1), count])?;
        Ok(Relation::Unnest(Box::new(rows), self.element_column("COPY", &series), series))
    }

    /// Binds VALUES as an array of structs, for each row of `input`.
    pub fn values(
        &mut self,
        rows: &[Vec<ast::Expr>],
        input: Relation,
        scope: &Scope,
    ) -> Result<NamedRows> {
        let width = rows[0].len();
        if width > MAX_VALUES_COLUMNS || rows.iter().any(|row| row.len() != width) {
            return Err(Error::new(format!(
                "The rows of VALUES need one length, of at most {MAX_VALUES_COLUMNS}."
            )));
        }
        self.count_relations(1)?;

        let mut bound = vec![Vec::new(); rows.len()];
        for index in 0..width {
            let column = rows
                .iter()
                .map(|row| self.row_expr(&row[index], &Context::new(scope, None), "VALUES"));
            let column = types::unify(column.collect::<Result<_>>()?)?;
            bound.iter_mut().zip(column).for_each(|(row, value)| row.push(value));
        }

        let array = types::array(bound.into_iter().map(types::structure).collect());
        let id = self.element_column("VALUES", &array);
        let names = (1..=width).map(|number| format!("COLUMN{number}")).collect();
        Ok((Relation::Unnest(Box::new(input), id, array), names, types::fields(&self.column(id))))
    }

    /// Unites one aggregation for each grouping set. `left_out` has the keys that each set lacks.
    pub fn grouping_sets(
        &mut self,
        all: &Aggregate,
        left_out: &[ColumnSet],
        groupings: &[(ColumnId, Vec<Expr>)],
    ) -> Result<Relation> {
        let misuse = || Error::new("GROUPING takes only expressions of GROUP BY.");
        let key_ids: ColumnSet = all.keys.iter().map(|(id, _)| *id).collect();
        let mut united = None;
        for absent in left_out {
            let keys = all.keys.iter().filter(|(id, _)| !absent.contains(id)).cloned().collect();
            let mut added =
                Vec::from_iter(absent.iter().map(|id| (*id, null(&self.columns[*id].ty))));
            for (id, args) in groupings {
                let bits = args.iter().try_fold(0, |bits, arg| {
                    let key = arg.as_column().filter(|id| key_ids.contains(id))?;
                    Some(2 * bits + i32::from(absent.contains(&key)))
                });
                added.push((*id, types::integer(bits.ok_or_else(misuse)?)));
            }

            self.count_relations(all.input.read_count())?;
            let rows = Relation::Extend(
                Box::new(all.input.clone().aggregate(keys, all.calls.clone())),
                added,
            );
            united = Some(match united {
                None => rows,
                Some(earlier) => {
                    let ids = rows.columns();
                    let branches = [earlier, rows].map(|branch| (branch, self.references(&ids)));
                    Relation::Union(Box::new(branches), ids.into_iter().collect())
                }
            });
        }
        united.ok_or_else(misuse)
    }
}
