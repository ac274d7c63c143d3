//! Finds the types of a SELECT's columns and parameters without planning how it runs.

use std::collections::BTreeMap;

use super::binder::{Binder, Bound};
use super::output::stored_columns;
use super::relation::Relation;
use super::scope::ColumnName;
use super::types::typed;
use crate::ast::{Literal, Statement};
use crate::declaration::DeclaredType;
use crate::error::{Error, Result};
use crate::expr::{Expr, Op};
use crate::planner::Planner;
use crate::types::{Field, Type};

/// The types of a SELECT that has not run.
#[derive(Debug)]
pub struct Description {
    /// They have PostgreSQL's spelling.
    pub columns: Vec<Field>,
    /// For each of them, the type that its database declares.
    pub declared_types: Vec<Option<DeclaredType>>,
    /// By position from 0, the type to which the query converts each NULL parameter without a type.
    pub parameters: BTreeMap<usize, Type>,
}

fn collect(expr: &Expr, types: &mut BTreeMap<usize, Type>) {
    if let (Op::Literal(Literal::Null), [position]) = (&expr.op, &expr.args[..])
        && let Op::Literal(Literal::Integer(index)) = position.op
        && expr.ty != Type::Null
    {
        types.entry(index as usize).or_insert_with(|| expr.ty.clone());
    }
    expr.args.iter().for_each(|arg| collect(arg, types));
}

fn collect_in_relation(relation: &Relation, types: &mut BTreeMap<usize, Type>) {
    relation.inputs().into_iter().for_each(|input| collect_in_relation(input, types));
    relation.exprs().into_iter().for_each(|(_, expr)| collect(expr, types));
}

impl Planner<'_> {
    /// Describes a SELECT of [`crate::postgres::parse`].
    pub fn describe(&self, statement: &Statement) -> Result<Description> {
        let Statement::PostgresSelect(select) = statement else {
            return Err(Error::new("Only a SELECT with PostgreSQL's rules has a description."));
        };
        let mut binder = Binder::new(self, Some(self.host.now_ms()));
        let Bound { relation, names, exprs, order, .. } = binder.statement(&select.query)?;

        let counts = select.count_parameters.iter();
        let mut parameters = BTreeMap::from_iter(counts.map(|index| (*index, Type::BigInt)));
        collect_in_relation(&relation, &mut parameters);
        for expr in exprs.iter().chain(order.iter().map(|(key, _)| key)) {
            collect(expr, &mut parameters);
        }

        let exprs = Vec::from_iter(exprs.into_iter().map(typed));
        let declared_types = names.iter().map(|name| name.declared.clone()).collect();
        let (names, spellings) = ColumnName::unzip(names);
        let columns =
            spellings.iter().zip(&exprs).map(|(name, it)| Field::new(name, it.ty.clone()));
        let columns = columns.collect();
        stored_columns(&names, exprs).map(|_| Description { columns, declared_types, parameters })
    }
}
