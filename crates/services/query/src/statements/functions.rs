//! SHOW FUNCTIONS and DESCRIBE FUNCTION.

use headwater_sql::ast::Name;
use headwater_sql::functions::{self, Body, Function};
use headwater_sql::suggestion;

use super::unknown;
use crate::failure::Result;
use crate::ksql::entity::{Argument, Entity, FunctionDescription, FunctionSummary, Overload};

fn function_type(function: &Function) -> &'static str {
    match function.body {
        Body::Aggregate(_) => "AGGREGATE",
        Body::Table(_) => "TABLE",
        _ => "SCALAR",
    }
}

pub(super) fn list() -> Entity {
    let all = functions::families().flat_map(|(category, rows)| {
        rows.iter().map(move |it| FunctionSummary {
            name: it.name,
            kind: function_type(it),
            category,
        })
    });
    Entity::FunctionNames { functions: all.collect() }
}

pub(super) fn describe(name: &Name) -> Result<Entity> {
    let hint = || suggestion(&name.text, functions::all().map(|function| function.name));
    let function = functions::find(&name.text)
        .ok_or_else(|| unknown(name, format!("There is no function {}.{}", name.text, hint())))?;

    let overload = |signature: &&'static str| {
        let (parameters, result) =
            signature.trim_start_matches('(').rsplit_once(") ").unwrap_or_default();
        let mut depth = 0;
        let is_separator = |letter: char| {
            depth += i32::from(letter == '<') - i32::from(letter == '>');
            letter == ',' && depth == 0
        };
        let argument = |(name, ty): (_, &'static str)| Argument {
            name,
            kind: ty.trim_end_matches('.'),
            description: "",
            is_variadic: ty.ends_with("..."),
        };

        let arguments: Vec<_> = parameters
            .split(is_separator)
            .filter_map(|it| it.trim().split_once(' '))
            .map(argument)
            .collect();
        Overload {
            arguments,
            return_type: result,
            description: format!("{}{signature}", function.name),
        }
    };

    let (expression, result) = function.example;
    Ok(Entity::DescribeFunction(FunctionDescription {
        name: function.name,
        kind: function_type(function),
        author: "Headwater",
        version: "",
        path: "internal",
        description: format!("{}\nExample: {expression} is {result}", function.description),
        functions: function.signatures.iter().map(overload).collect(),
    }))
}
