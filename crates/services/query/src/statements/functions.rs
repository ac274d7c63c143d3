//! SHOW FUNCTIONS and DESCRIBE FUNCTION.

use headwater_host::AclOperation;
use headwater_sql::ast::Name;
use headwater_sql::functions::{Kind, Reference, ksqldb_reference, postgres_reference};
use headwater_sql::{Catalog, Dialect, SqlFunction, suggestion};

use super::unknown;
use crate::catalog::State;
use crate::failure::Result;
use crate::ksql::entity::{Argument, Entity, FunctionDescription, FunctionSummary, Overload};
use crate::server::Call;

/// ksqlDB's API has no type for window functions.
fn function_type(function: &Reference) -> &'static str {
    match function.kind {
        Kind::Aggregate | Kind::Window => "AGGREGATE",
        Kind::Table => "TABLE",
        Kind::Scalar => "SCALAR",
    }
}

/// Each name once: those of ksqlDB's dialect, the others of PostgreSQL's, and then the users' own.
pub(super) fn summaries(catalog: &Catalog) -> Vec<FunctionSummary> {
    let mut all: Vec<FunctionSummary> = Vec::new();
    let mut add = |name: &str, kind, category, dialect: Dialect| match all
        .iter_mut()
        .find(|known| known.name == name)
    {
        Some(known) => known.dialects.push(dialect.name()),
        None => all.push(FunctionSummary {
            name: name.to_owned(),
            kind,
            category,
            dialects: vec![dialect.name()],
        }),
    };

    let references =
        [(Dialect::Ksqldb, ksqldb_reference()), (Dialect::Postgres, postgres_reference())];
    for (dialect, functions) in references {
        for function in functions {
            for name in &function.names {
                add(name, function_type(&function), function.family, dialect);
            }
        }
    }
    catalog.functions().for_each(|it| add(&it.name, "SCALAR", "User-defined", Dialect::Postgres));
    all
}

/// The function of CREATE FUNCTION that DESCRIBE FUNCTION shows. It does not hide one of ksqlDB's,
/// which the statements of that dialect still call.
pub(super) fn own<'a>(catalog: &'a Catalog, name: &str) -> Option<&'a SqlFunction> {
    let is_of_ksqldb = || ksqldb_reference().iter().any(|it| it.spelling(name).is_some());
    catalog.function(name).filter(|_| !is_of_ksqldb())
}

/// Describes a function of CREATE FUNCTION by its statement, if the caller may describe what it reads.
pub(super) async fn describe_own(
    call: &Call,
    state: &State,
    function: &SqlFunction,
) -> Result<Entity> {
    for input in function.inputs.iter().filter_map(|name| state.catalog.collection(name)) {
        call.require(AclOperation::Describe, &input.topic).await?;
    }

    Ok(Entity::DescribeFunction(FunctionDescription {
        name: function.name.clone(),
        kind: "SCALAR",
        author: "",
        version: "",
        path: "catalog",
        description: function.statement.clone(),
        functions: Vec::new(),
    }))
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
        description += "\nIt is a function of PostgreSQL, as in a materialized view.";
    } else if let Some((_, other)) = postgres {
        let signatures = other.signatures.iter().map(|it| format!("\n{spelling}{it}"));
        let signatures = String::from_iter(signatures);
        description += &format!("\n\nIn a materialized view:{signatures}\n{}", with_example(other));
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
        name: spelling.to_owned(),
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
    fn a_function_of_a_user_does_not_hide_one_of_ksqldb() {
        let mut catalog = Catalog::default();
        for name in ["MASK", "GROSS"] {
            let function = SqlFunction {
                name: name.to_owned(),
                schema: None,
                statement: format!("CREATE FUNCTION {name}() RETURNS int RETURN 1"),
                inputs: Default::default(),
                calls: Default::default(),
                has_subquery: false,
            };
            catalog.apply(&headwater_sql::Change::PutFunction(function).into()).unwrap();
        }

        assert!(own(&catalog, "MASK").is_none() && own(&catalog, "GROSS").is_some());
    }

    #[test]
    fn the_functions_of_both_dialects_are_described() {
        let json_agg = described("json_agg").expect("a synonym");
        assert_eq!((&*json_agg.name, json_agg.kind), ("JSON_AGG", "AGGREGATE"));
        assert_eq!(json_agg.functions[0].description, "JSON_AGG(value T) JSONB");

        let log = described("LOG").expect("a function").description;
        let (streams, views) = log.split_once("In a materialized view").expect("two parts");
        assert!(streams.contains("LOG(100) is 2") && views.contains("LOG(1000) is 3"), "{log}");

        assert!(described("DATE_BINS").is_none());

        let all = summaries(&Catalog::default());
        let dialects =
            |name: &str| all.iter().find(|it| it.name == name).map(|it| it.dialects.join(" "));
        let expected = ["ksqlDB PostgreSQL", "PostgreSQL", "ksqlDB"].map(|it| Some(it.to_owned()));
        assert_eq!(["LOG", "DATE_BIN", "LATEST_BY_OFFSET"].map(dialects), expected);
    }
}
