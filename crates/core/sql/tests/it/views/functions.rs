//! Tests the reference of the functions with PostgreSQL's rules against the planner.

use std::collections::BTreeMap;

use headwater_sql::functions::{self, Kind, Reference, postgres_reference};
use serde_json::value::RawValue;

use super::view::select;
use crate::functions::check_page;
use crate::world::World;

const INTRODUCTION: &str = "\
# Signatures of the functions of views

These functions have PostgreSQL's rules. They exist in
[materialized views](../../process/materialized-views.md), and in the
[SELECTs that have those rules](queries.md#history-queries). To find one by its purpose, see
[the examples](view-functions.md). Other queries have
[ksqlDB's functions](functions.md). `DESCRIBE FUNCTION name;` shows both. This page
is generated, and a test runs every example: `UPDATE=1 cargo test -p headwater-sql functions`.

- Unless its description says otherwise, a scalar function returns NULL if an argument is NULL, and
  an aggregate function ignores NULL.
- If a function fails for a row, a view
  [reports that row](../../process/materialized-views.md#errors-and-limits), and a SELECT fails.
- `T` is a type that the function's operation suits, `NUMBER` any type of number, and `...` any
  number of arguments. A `TIMESTAMP` can also be a TIMESTAMPTZ or a DATE, an `INET` a CIDR, and a
  `RANGE` is any built-in range type.
- In the examples of aggregate and window functions, `x` is 1, 3, 3 and NULL in turn. Semicolons
  separate the rows of a result.
";

/// The values of an expression's rows. Texts have no quotes.
fn evaluate(function: &Reference, expression: &str) -> Result<String, String> {
    let from = match function.kind {
        Kind::Aggregate | Kind::Window if !expression.starts_with("(SELECT") => {
            "FROM (VALUES (1), (3), (3), (NULL)) t (x)"
        }
        _ => "",
    };
    let query = format!("(SELECT {expression} AS result {from})");
    let rows = select(&World::new(), &query, usize::MAX).map_err(|error| error.message)?;

    let value = |row: &String| {
        let row: BTreeMap<&str, &RawValue> = serde_json::from_str(row).expect("an object");
        let json = row["RESULT"].get();
        serde_json::from_str(json).unwrap_or_else(|_| json.to_owned())
    };
    Ok(Vec::from_iter(rows.iter().map(value)).join("; "))
}

#[test]
fn every_example_has_its_result_under_every_name() {
    let mut wrong = Vec::new();
    for function in &postgres_reference() {
        let (expression, expected) = function.example;
        let call = format!("{}(", function.names[0]);
        assert!(expression.contains(&call), "{expression}");

        for name in &function.names {
            let expression = expression.replace(&call, &format!("{name}("));
            let result = evaluate(function, &expression);
            if result.as_deref() != Ok(expected) {
                wrong.push(format!("{expression}: {result:?}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// An argument for a parameter, by its name if it must be a constant, and else by its type.
fn argument(name: &str, ty: &str) -> Option<&'static str> {
    Some(match (name, ty.trim_end_matches('.')) {
        ("field", _) => "EPOCH",
        ("setting", _) => "'TimeZone'",
        ("unit", _) => "'hour'",
        ("zone", _) => "'Asia/Tokyo'",
        ("format", _) => "'YYYY-MM-DD'",
        ("digits", _) => "'999'",
        ("template", _) => "'%s'",
        ("flags", _) => "'i'",
        ("encoding", _) => "'hex'",
        (_, "BYTEA") => "NULL::bytea",
        ("bounds", _) => "'[]'",
        ("fraction", _) => "0.5",
        (_, "INT" | "T" | "NUMBER") => "1",
        (_, "BIGINT") => "1::bigint",
        (_, "NUMERIC") => "1.5",
        (_, "DOUBLE") => "1::float8",
        (_, "BOOLEAN") => "true",
        (_, "TEXT") => "'a'::text",
        (_, "JSONPATH") => "'$'",
        (_, "TEXT[]") => "'{a}'",
        (_, "T[]") => "ARRAY[1]",
        (_, "UUID") => "UUID_NS_URL()",
        (_, "INET") => "'::1'::inet",
        (_, "CIDR") => "'::1'::cidr",
        (_, "RANGE") => "INT4RANGE(1, 2)",
        (_, "JSONB") => "'[]'::jsonb",
        (_, "DATE") => "DATE '2024-01-31'",
        (_, "TIME") => "TIME '10:30'",
        (_, "TIMESTAMP") => "TIMESTAMP '2024-01-31'",
        (_, "TIMESTAMPTZ") => "TIMESTAMPTZ '2024-01-31'",
        (_, "INTERVAL") => "INTERVAL '1 hour'",
        _ => return None,
    })
}

#[test]
fn every_signature_is_accepted() {
    let mut refused = Vec::new();
    for function in &postgres_reference() {
        let name = function.names[0];
        let clause = match function.kind {
            Kind::Window => "OVER (ORDER BY x)",
            _ if function.example.0.contains("WITHIN GROUP") => "WITHIN GROUP (ORDER BY x)",
            _ => "",
        };

        // Rows and grouping sets need a query around them, which their examples have.
        let is_simple = !function.example.0.starts_with("(SELECT");
        for signature in function.signatures.iter().filter(|_| is_simple) {
            let (parameters, _) = signature[1..].split_once(") ").expect("a result");
            let parameters = parameters.replace(',', " ,");
            let mut words = parameters.split(' ').peekable();
            let mut arguments = Vec::new();
            while let Some(word) = words.next() {
                let value = words.peek().and_then(|ty| argument(word, ty));
                words.next_if(|ty| value.is_some() && *ty != "FROM");
                arguments.push(value.unwrap_or(word));
            }

            let call = format!("{name}({}) {clause}", arguments.join(" "));
            let planned = World::new().plan(&format!("(SELECT {call} FROM (VALUES (1)) t (x))"));
            refused.extend(planned.err().map(|error| format!("{call}: {}", error.message)));
        }
    }
    assert!(refused.is_empty(), "{}", refused.join("\n"));
}

#[test]
fn every_function_of_a_plan_that_a_user_can_call_is_documented() {
    // Operators have symbols or spaces in their names, except for these.
    const OPERATORS: [&str; 5] = ["IN", "CAST", "LIKE", "OVERLAPS", "STATISTIC"];
    let is_word = |name: &&str| name.chars().all(|it| it.is_ascii_alphanumeric() || it == '_');

    for name in functions::of_views().chain(functions::aggregates_of_views()).filter(is_word) {
        let entries = postgres_reference().into_iter().filter(|it| it.spelling(name).is_some());
        assert_eq!(entries.count(), usize::from(!OPERATORS.contains(&name)), "{name}");
    }
}

#[test]
fn the_reference_is_generated_from_the_table() {
    check_page(
        "../../../docs/reference/sql/view-signatures.md",
        INTRODUCTION,
        &postgres_reference(),
    );
}
