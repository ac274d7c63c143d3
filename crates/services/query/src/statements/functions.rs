//! SHOW FUNCTIONS and DESCRIBE FUNCTION.

use headwater_sql::ast::Name;
use headwater_sql::functions::{Kind, Reference, ksqldb_reference, postgres_reference};
use headwater_sql::suggestion;

use super::unknown;
use crate::failure::Result;
use crate::ksql::entity::{Argument, Entity, FunctionDescription, FunctionSummary, Overload};

/// ksqlDB's API has no type for window functions.
fn function_type(function: &Reference) -> &'static str {
    match function.kind {
        Kind::Aggregate | Kind::Window => "AGGREGATE",
        Kind::Table => "TABLE",
        Kind::Scalar => "SCALAR",
    }
}

pub(super) fn list() -> Entity {
    let all = ksqldb_reference().into_iter().map(|function| FunctionSummary {
        name: function.names[0],
        kind: function_type(&function),
        category: function.family,
    });
    Entity::FunctionNames { functions: all.collect() }
}

fn with_example(function: &Reference) -> String {
    let (expression, result) = function.example;
    format!("{}\nExample: {expression} is {result}", function.description)
}

/// Describes a function of either dialect. If both have the name, the overloads are ksqlDB's, and
/// the description ends with the other function.
pub(super) fn describe(name: &Name) -> Result<Entity> {
    let dialects = [ksqldb_reference(), postgres_reference()];
    let [ksqldb, postgres] = dialects.each_ref().map(|functions| {
        functions.iter().find_map(|function| Some((function.spelling(&name.text)?, function)))
    });
    let (spelling, function) = ksqldb.or(postgres).ok_or_else(|| {
        let known = dialects.iter().flatten().flat_map(|it| it.names.iter().copied());
        let hint = suggestion(&name.text, known);
        unknown(name, format!("There is no function {}.{hint}", name.text))
    })?;

    let mut description = with_example(function);
    if ksqldb.is_none() {
        description += "\nIt exists only with PostgreSQL's rules, as in a materialized view.";
    } else if let Some((_, other)) = postgres {
        let signatures = other.signatures.iter().map(|it| format!("\n{spelling}{it}"));
        let signatures = String::from_iter(signatures);
        description += &format!(
            "\n\nWith PostgreSQL's rules, as in a materialized view:{signatures}\n{}",
            with_example(other)
        );
    }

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
        Overload { arguments, return_type: result, description: format!("{spelling}{signature}") }
    };

    Ok(Entity::DescribeFunction(FunctionDescription {
        name: spelling,
        kind: function_type(function),
        author: "Headwater",
        version: "",
        path: "internal",
        description,
        functions: function.signatures.iter().map(overload).collect(),
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn described(text: &str) -> Option<FunctionDescription> {
        match describe(&Name { text: text.to_owned(), position: Default::default() }) {
            Ok(Entity::DescribeFunction(description)) => Some(description),
            _ => None,
        }
    }

    #[test]
    fn the_functions_of_both_dialects_are_described() {
        let json_agg = described("json_agg").expect("a synonym");
        assert_eq!((json_agg.name, json_agg.kind), ("JSON_AGG", "AGGREGATE"));
        assert_eq!(json_agg.functions[0].description, "JSON_AGG(value T) JSONB");

        let log = described("LOG").expect("a function").description;
        let (ksqldb, postgres) = log.split_once("PostgreSQL's rules").expect("two parts");
        assert!(ksqldb.contains("by default e") && postgres.contains("by default 10"), "{log}");

        assert!(described("DATE_BINS").is_none());
    }
}
