//! The function reference: the definitions of the built-in functions, and a way to run their
//! examples.

use std::sync::Arc;

use crate::aggregation::Aggregation;
pub use crate::builtins::{Aggregator, Binder, Body, Bound, Call, Function, all, families, find};
use crate::dialect::Dialect;
use crate::error::Result;
use crate::expr::eval::Program;
use crate::expr::scope::{Entry, Origin, Scope};
use crate::expr::standard::as_result;
use crate::expr::{Expr, Op};
use crate::host::Host;
use crate::parser::parse_expression;
use crate::plan::Aggregate;
use crate::planner::analyzer::Analyzer;
pub use crate::reference::{Kind, Reference, ksqldb_reference, postgres_reference};
use crate::types::Type;
pub use crate::value::Outcome;
use crate::value::Value;

/// The names under which the plans of materialized views call functions and operators.
pub fn of_views() -> impl Iterator<Item = &'static str> {
    crate::expr::postgres::Function::all().map(|function| function.name())
}

/// The aggregate functions of materialized views.
pub fn aggregates_of_views() -> impl Iterator<Item = &'static str> {
    crate::expr::postgres::AGGREGATES.iter().copied()
}

/// Evaluates the example in a SQL function's documentation, and returns the result as text. The
/// rows of a table function are shown as an array.
pub fn run_example(function: &Function, host: &Arc<dyn Host>) -> Result<String> {
    let x = Entry {
        source: String::new(),
        name: "X".to_owned(),
        origin: Origin::Value,
        expr: Expr::column(0, "X", Type::Integer),
    };
    let scope = Scope { entries: vec![x], ..Scope::default() };
    let mut analyzer = Analyzer::new(&scope, Dialect::Postgres, host);
    let example = analyzer.expr(&parse_expression(function.example.0)?)?;

    let ty = if matches!(function.body, Body::Table(_)) {
        Type::array(example.ty.clone())
    } else {
        example.ty.clone()
    };
    let value = if matches!(function.body, Body::Aggregate(_)) {
        let is_aggregate = |it: &Expr| matches!(&it.op, Op::Call(name) if find(name).is_some_and(|it| matches!(it.body, Body::Aggregate(_))));
        let call = example.find(&is_aggregate).expect("the example calls the function").clone();
        let aggregate = Aggregate {
            keys: Vec::new(),
            calls: vec![call],
            window: None,
            emit_final: false,
            of_table: false,
            has_standard_values: true,
        };
        let aggregation = Aggregation::in_memory(&aggregate, host)?;
        let mut states = aggregation.initial();
        for (x, sequence) in [Some(3), Some(1), Some(3), None].into_iter().zip(0..) {
            aggregation.add(&mut states, &[x.into()], sequence)?;
        }
        let result = as_result(Expr::column(0, "", ty.clone()));
        Program::new(&result, host)?.try_eval(&aggregation.row(&[], None, &states))?
    } else {
        Program::new(&as_result(example), host)?.try_eval(&[Value::Null])?
    };

    Ok(value.display(&ty).to_string())
}
