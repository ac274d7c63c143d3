//! What `DESCRIBE FUNCTION` and the manual say about the functions of both dialects.

pub(crate) mod names;

use crate::builtins::{self, Body};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Scalar,
    Aggregate,
    Window,
    /// A function that returns rows.
    Table,
}

/// The documentation of one function.
#[derive(Clone, Debug)]
pub struct Reference {
    /// The function's name in upper case, and then its synonyms.
    pub names: Vec<&'static str>,
    /// The title of the function's family.
    pub family: &'static str,
    pub kind: Kind,
    /// The overloads, such as `(text STRING, start INT) STRING`.
    pub signatures: Vec<&'static str>,
    pub description: &'static str,
    /// An expression and its result.
    pub example: (&'static str, &'static str),
}

impl Reference {
    /// The name or synonym that equals `name` in any case.
    pub fn spelling(&self, name: &str) -> Option<&'static str> {
        self.names.iter().copied().find(|own| own.eq_ignore_ascii_case(name))
    }
}

/// The overloads of the functions that have other ones than with ksqlDB's dialect, whose own are in
/// the table of the built-in functions. A test compares each with the analyzer.
#[rustfmt::skip]
const STANDARD_SIGNATURES: &[(&[&str], &[&str])] = &[
    (&["AVG", "STDDEV_POP", "STDDEV_SAMP", "STDDEV_SAMPLE", "VAR_POP", "VAR_SAMP"],
        &["(x INT) DECIMAL", "(x BIGINT) DECIMAL", "(x DECIMAL) DECIMAL", "(x DOUBLE) DOUBLE"]),
    (&["CEIL", "FLOOR", "SIGN", "EXP", "LN", "SQRT"], &["(x DOUBLE) DOUBLE", "(x DECIMAL) DECIMAL"]),
    (&["DATE_PART"], &["(field STRING, timestamp TIMESTAMP) DOUBLE"]),
    (&["LOG"], &["(x DOUBLE) DOUBLE", "(x DECIMAL) DECIMAL", "(base DOUBLE, x DOUBLE) DOUBLE", "(base DECIMAL, x DECIMAL) DECIMAL"]),
    (&["POWER"], &["(base DOUBLE, exponent DOUBLE) DOUBLE", "(base DECIMAL, exponent DECIMAL) DECIMAL"]),
    (&["REGEXP_REPLACE"], &["(text STRING, pattern STRING, replacement STRING) STRING",
        "(text STRING, pattern STRING, replacement STRING, flags STRING) STRING"]),
    (&["ROUND", "TRUNC"], &["(x DOUBLE) DOUBLE", "(x DECIMAL) DECIMAL", "(x DOUBLE, places INT) DOUBLE", "(x DECIMAL, places INT) DECIMAL"]),
    (&["SUM"], &["(x INT) BIGINT", "(x BIGINT) DECIMAL", "(x DECIMAL) DECIMAL", "(x DOUBLE) DOUBLE"]),
];

fn signatures(function: &builtins::Function) -> &'static [&'static str] {
    let own = STANDARD_SIGNATURES.iter().find(|(names, _)| names.contains(&function.name));
    own.map_or(function.signatures, |(_, signatures)| signatures)
}

/// The functions with ksqlDB's names, by family, as they are without a named dialect.
pub fn ksqldb_reference() -> Vec<Reference> {
    let functions =
        builtins::families().flat_map(|(family, rows)| rows.iter().map(move |row| (family, row)));
    Vec::from_iter(functions.map(|(family, function)| Reference {
        names: vec![function.name],
        family,
        kind: match function.body {
            Body::Aggregate(_) => Kind::Aggregate,
            Body::Table(_) => Kind::Table,
            _ => Kind::Scalar,
        },
        signatures: signatures(function).to_vec(),
        description: function.description,
        example: function.example,
    }))
}

/// The functions with PostgreSQL's rules, by family. The planner translates many of them into others,
/// so the table of their implementations does not have the names that a user writes.
pub fn postgres_reference() -> Vec<Reference> {
    let families = include_str!("postgres.txt").split("\n== ").skip(1);
    families.flat_map(read_family).collect()
}

fn read_family(text: &'static str) -> Vec<Reference> {
    let mut lines = text.lines().filter(|line| !line.is_empty());
    let title = lines.next().and_then(|title| title.split_once(": "));
    let (family, kind) = match title.expect("a title has a kind") {
        (family, "scalar") => (family, Kind::Scalar),
        (family, "aggregate") => (family, Kind::Aggregate),
        (family, "window") => (family, Kind::Window),
        (family, "table") => (family, Kind::Table),
        (_, kind) => unreachable!("{kind} is no kind of function"),
    };

    let read_function = |lines: &[&'static str]| {
        let &[names, signatures, description, example] = lines else {
            unreachable!("a function has four lines")
        };
        Reference {
            names: names.split(' ').collect(),
            family,
            kind,
            signatures: signatures.split("; ").collect(),
            description,
            example: example.rsplit_once(" => ").expect("an example has a result"),
        }
    };
    Vec::from_iter(lines).chunks(4).map(read_function).collect()
}
