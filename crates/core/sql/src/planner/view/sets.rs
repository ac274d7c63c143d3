//! Binds what combines several sets of rows: UNION, INTERSECT, EXCEPT, VALUES and grouping sets.

use super::binder::{Binder, Bound, Context};
use super::calls::function;
use super::operators::operator;
use super::overloads::overload;
use super::relation::{Aggregate, ColumnId, ColumnSet, Relation};
use super::scope::ColumnName;
use super::types::{self, bigint, boolean, integer, null};
use crate::ast::view::{self as ast, Query, SetOperator};
use crate::error::{Condition, Error, Result};
use crate::expr::postgres::Function;
use crate::expr::{Expr, Op};
use crate::limits::MAX_VALUES_COLUMNS;
use crate::plan::view::{AggregateCall, AggregateFunction};
use crate::types::Type;

/// A relation, with the names and the expressions of a query's columns.
pub(super) type NamedRows = (Relation, Vec<ColumnName>, Vec<Expr>);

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
            return Err(Error::new("The combined queries need the same number of columns.")
                .with_cause(Condition::ColumnCount));
        }
        left.apply_correlation();
        right.apply_correlation();

        for (own, other) in left.names.iter_mut().zip(&right.names) {
            own.declared.take_if(|it| other.declared.as_ref() != Some(it));
        }

        let mut ids = Vec::new();
        for ((a, b), name) in left.exprs.iter_mut().zip(&mut right.exprs).zip(&left.names) {
            let ty = types::common_type(&[a.clone(), b.clone()])?;
            (*a, *b) = (types::cast(a.clone(), &ty)?, types::cast(b.clone(), &ty)?);
            let id = self.new_column(&name.text, &ty);
            self.inherit_opaque_type(id, &[a.clone(), b.clone()]);
            ids.push(id);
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
            // An aggregation without keys would have a row even if both sides are empty.
            let keys = if exprs.is_empty() { vec![boolean(true)] } else { exprs.clone() };
            let keys = self.keys(keys, &rows);
            rows = self.grouped(rows, keys, calls);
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
        let series = overload(Function::GenerateSeries, vec![bigint(1), count])?;
        Ok(Relation::Unnest(Box::new(rows), self.element_column("COPY", &series), series))
    }

    /// Binds VALUES as an array of structs, for each row of `input`.
    pub fn values(
        &mut self,
        rows: &[Vec<ast::Expr>],
        input: Relation,
        cx: &Context<'_>,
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
            let column = rows.iter().map(|row| self.row_expr(&row[index], cx, "VALUES"));
            let column = types::unify(column.collect::<Result<_>>()?)?;
            bound.iter_mut().zip(column).for_each(|(row, value)| row.push(value));
        }

        let array = types::array(bound.into_iter().map(types::structure).collect());
        let id = self.element_column("VALUES", &array);
        let names = (1..=width).map(|number| ColumnName::new(&format!("COLUMN{number}"))).collect();
        Ok((Relation::Unnest(Box::new(input), id, array), names, types::fields(&self.column(id))))
    }

    /// Repeats each row for each grouping set, with that set's number and with NULL for the keys
    /// that it lacks, and groups the copies. `left_out` has those keys.
    pub fn grouping_sets(
        &mut self,
        Aggregate { input, mut keys, mut calls }: Aggregate,
        left_out: &[ColumnSet],
        groupings: &[(ColumnId, Vec<Expr>)],
    ) -> Result<Relation> {
        let key_ids: ColumnSet = keys.iter().map(|(id, _)| *id).collect();
        let numbers = |test: &dyn Fn(&ColumnSet) -> bool| {
            let sets = left_out.iter().zip(0..).filter(|(absent, _)| test(absent));
            let numbers = sets.map(|(_, number)| integer(number)).collect();
            Expr::new(Op::Array, Type::array(Type::Integer), numbers)
        };

        let all = numbers(&|_| true);
        let set_id = self.element_column("GROUPING SET", &all);
        let set = self.column(set_id);
        let lacks = |id| operator("IN ARRAY", vec![set.clone(), numbers(&|it| it.contains(&id))]);
        for (id, key) in &mut keys {
            *key = types::case(vec![lacks(*id)?, null(&key.ty), key.clone()]);
        }
        let mut rows = Relation::Unnest(Box::new(input), set_id, all);

        // A set without keys has a group even without rows. Every function ignores a row of NULLs.
        if left_out.contains(&key_ids) {
            let (mut ids, mut values, mut nulls) =
                (vec![set_id], vec![set.clone()], vec![set.clone()]);
            let args = calls.iter_mut().flat_map(|call| &mut call.args);
            for value in keys.iter_mut().map(|(_, key)| key).chain(args) {
                let id = self.new_column(&value.to_string(), &value.ty);
                ids.push(id);
                nulls.push(null(&value.ty));
                values.push(std::mem::replace(value, self.column(id)));
            }

            self.count_relations(1)?;
            let totals = numbers(&|absent| *absent == key_ids);
            let totals = Relation::Unnest(Box::new(Relation::unit()), set_id, totals);
            rows = Relation::Union(Box::new([(rows, values), (totals, nulls)]), ids);
        }

        let mut added = Vec::new();
        for (id, args) in groupings {
            let mut bits = integer(0);
            for arg in args {
                let key = arg.as_column().filter(|id| key_ids.contains(id));
                let key =
                    key.ok_or_else(|| Error::new("GROUPING takes only expressions of GROUP BY."))?;
                let bit = types::cast(lacks(key)?, &Type::Integer)?;
                bits = operator("+", vec![operator("*", vec![bits, integer(2)])?, bit])?;
            }
            added.push((*id, self.counted(bits)?));
        }

        keys.push((set_id, set));
        Ok(Relation::Extend(Box::new(self.grouped(rows, keys, calls)), added))
    }
}
