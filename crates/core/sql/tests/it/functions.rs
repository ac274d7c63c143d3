//! Tests of the built-in functions: their examples, their edge cases, and the generated function
//! reference.

use std::sync::Arc;

use headwater_sql::functions::Reference;
use headwater_sql::{Dialect, ErrorKind, Host, ValueError, ValueErrorKind, evaluate, functions};

use crate::world::Registry;

fn host() -> Arc<dyn Host> {
    Arc::new(Registry::default())
}

#[test]
fn every_example_has_its_result() {
    let wrong: Vec<_> = functions::all()
        .map(|function| {
            (function.name, function.example, functions::run_example(function, &host()))
        })
        .filter(|(name, (expression, expected), result)| {
            !expression.contains(name) || result.as_deref().ok() != Some(*expected)
        })
        .collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

/// Expressions and their values with ksqlDB's dialect. `error` means that the statement is rejected, or that a
/// failure goes to the processing log.
const EDGE_CASES: &[(&str, &str)] = &[
    ("ROUND(2.5E0)", "3"),
    ("ROUND(-2.5E0)", "-2"),
    ("ROUND(1.005E0, 2)", "1.01"),
    ("ROUND(1250.00, -2)", "1300.00"),
    ("ROUND(1.5, -2147483647)", "0.0"),
    ("GEO_DISTANCE(91, 0, 0, 0)", "error"),
    ("SUBSTRING('hello', 0, 2)", "he"),
    ("SUBSTRING('hello', 9)", ""),
    ("SUBSTRING('a😀b', 2, 2147483647)", "😀b"),
    ("INSTR('aaaa', 'aa', 2, 2)", "3"),
    ("INSTR(CAST(NULL AS STRING), 'a')", "0"),
    ("LPAD('abc', 2, 'x')", "ab"),
    ("RPAD('abc', 5, '')", "null"),
    ("LPAD('a', 2147483647, 'x')", "error"),
    ("CHR('\\ud83d\\ude00')", "😀"),
    ("CONCAT_WS(NULL, 'a', 'b')", "null"),
    ("SPLIT('', '')", "[]"),
    ("MASK('a', 'xx', 'x', 'x', 'x')", "error"),
    ("REGEXP_EXTRACT('\\Q(\\E\\p{Alpha}\\<', 'a(b<')", "(b<"),
    ("REGEXP_EXTRACT('\\d', '٣')", "null"),
    ("REGEXP_EXTRACT('a(?=b)', 'ab')", "a"),
    ("REGEXP_EXTRACT('a++a', 'aaa')", "null"),
    ("REGEXP_EXTRACT('a?+a', 'a')", "null"),
    ("REGEXP_EXTRACT('\\d++', LPAD('12', 20000, 'x'))", "12"),
    ("REGEXP_EXTRACT('a(?=b', 'ab')", "error"),
    ("REGEXP_EXTRACT('(\\w)\\1', 'ééabb')", "bb"),
    ("REGEXP_EXTRACT_ALL('(?<=\\$)\\d+', '$1 2 $30')", "[1, 30]"),
    ("REGEXP_REPLACE('1234567', '(?<n>\\d)(?=(\\d{3})+$)', '${n},')", "1,234,567"),
    ("REGEXP_SPLIT_TO_ARRAY('OneTwo', '(?=\\p{Lu})')", "[One, Two]"),
    ("REGEXP_SPLIT_TO_ARRAY('ab', '(?!x)')", "[a, b]"),
    ("REGEXP_EXTRACT('a(?=b)', LPAD('ab', 16384, 'x'))", "a"),
    ("REGEXP_EXTRACT('a(?=b)', LPAD('ab', 16385, 'x'))", "error"),
    ("REGEXP_EXTRACT('^(a|aa)+\\1$', LPAD('b', 10, 'a'))", "null"),
    ("REGEXP_EXTRACT('^(a|aa)+\\1$', LPAD('b', 60, 'a'))", "error"),
    ("REGEXP_REPLACE('ab', '(a)', '$10')", "a0b"),
    ("REGEXP_SPLIT_TO_ARRAY('abc', '')", "[a, b, c]"),
    ("TO_BYTES('abc', 'hex')", "error"),
    ("UUID()", "ffffffff-ffff-4fff-bfff-ffffffffffff"),
    ("GENERATE_SERIES(1, 2147483647)", "error"),
    ("GENERATE_SERIES(1, 5, -1)", "error"),
    ("SLICE(ARRAY[1, 2], 1, 3)", "null"),
    ("ARRAY_CONTAINS(CAST(NULL AS ARRAY<INT>), 1)", "false"),
    (
        "EXTRACTJSONFIELD('{\"a b\": { \"c\": \"x \\\" y\" }}', '$[\"a b\"]')",
        "{\"c\":\"x \\\" y\"}",
    ),
    ("EXTRACTJSONFIELD('{', '$.a')", "error"),
    ("JSON_CONCAT('[1]', '{\"a\": 2}', '3')", "[1,{\"a\":2},3]"),
    ("TO_JSON_STRING(FROM_DAYS(0))", "\"1970-01-01\""),
    ("URL_EXTRACT_HOST('not a url')", "error"),
    ("URL_EXTRACT_PORT('http://example.com/a:1')", "null"),
    ("URL_ENCODE_PARAM('a b+é~*-_.%')", "a+b%2B%C3%A9%7E*-_.%25"),
    ("UNIX_DATE()", "1"),
    ("FORMAT_TIMESTAMP(FROM_UNIXTIME(0), 'HH', 'Mars/Olympus')", "error"),
    ("FORMAT_TIMESTAMP(FROM_UNIXTIME(9223372036854775807), 'HH')", "error"),
    ("STRINGTOTIMESTAMP('1970-01-01 01', 'yyyy-MM-dd HH', 'GMT+1')", "0"),
];

#[test]
fn edge_cases_have_their_results() {
    let text = |expression| {
        evaluate(expression, Dialect::Ksqldb, &host())
            .map(|(value, ty)| value.display(&ty).to_string())
    };
    let results =
        EDGE_CASES.iter().map(|(expression, expected)| (expression, expected, text(expression)));
    let wrong: Vec<_> = results
        .filter(|(_, expected, result)| result.as_deref().unwrap_or("error") != **expected)
        .collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn each_signature_of_plain_types_has_the_result_type_of_its_call() {
    let mut world = crate::world::World::new();
    let stream = "CREATE STREAM o (`INT` INT, `BIGINT` BIGINT, `DECIMAL` DECIMAL(9, 2), `DOUBLE` \
                  DOUBLE, `STRING` STRING) WITH (kafka_topic='o', format='JSON', partitions=1)";
    world.execute(stream).unwrap();

    let (mut checked, mut wrong) = (0, Vec::new());
    for Reference { names, signatures, .. } in functions::ksqldb_reference() {
        for signature in signatures {
            let (parameters, result) = signature[1..].rsplit_once(") ").unwrap();
            let types = parameters.split(", ").filter_map(|it| Some(it.split_once(' ')?.1));
            let args = Vec::from_iter(types.map(|ty| format!("`{ty}`"))).join(", ");

            // Other types have no column, and some arguments must be constants.
            let planned = world.plan(&format!("SELECT {}({args}) FROM o EMIT CHANGES", names[0]));
            if let Ok(headwater_sql::Planned::Select(select)) = planned {
                checked += 1;
                let found = select.columns[0].ty.to_string();
                if !found.starts_with(result.split('<').next().unwrap()) {
                    wrong.push(format!("{}{signature}: {found}", names[0]));
                }
            }
        }
    }
    assert!(checked > 120 && wrong.is_empty(), "{checked} {wrong:#?}");
}

const INTRODUCTION: &str = "\
# SQL functions

The functions of [SQL](../../process/sql.md). `DESCRIBE FUNCTION name;` shows the same. This page is generated from the functions' definitions, and a
test runs every example: `UPDATE=1 cargo test -p headwater-sql functions`.
The results and their types are PostgreSQL's, unless a session asks for
[ksqlDB's](dialects.md). Materialized views and the SELECTs that read them have [PostgreSQL's functions](view-signatures.md).

- Unless its description says otherwise, a scalar function returns NULL if an argument is NULL.
- If a function fails for a record, [so does its query](server.md#records-that-cannot-be-used).
- Numbers widen to a parameter's type, in the order INT, BIGINT, DECIMAL, DOUBLE. `T`, `K` and `V` are any type, and `...` is any number
  of arguments.
- In the examples of aggregate functions, `x` is 3, 1, 3 and NULL in turn.
";

#[test]
fn the_reference_is_generated_from_the_rows() {
    let path = "../../../docs/reference/sql/functions.md";
    check_page(path, INTRODUCTION, &functions::ksqldb_reference());
}

/// Compares a page of the manual with the functions, or with `UPDATE=1` writes it. The path is
/// relative to the crate.
pub fn check_page(path: &str, introduction: &str, functions: &[Reference]) {
    let mut page = introduction.to_owned();
    for family in functions.chunk_by(|a, b| a.family == b.family) {
        let title = family[0].family;
        page += &format!("\n## {title}\n\n| Function | Result | Example |\n| --- | --- | --- |\n");
        for function in family {
            let (name, synonyms) = function.names.split_first().expect("a name");
            let signatures = function.signatures.iter().map(|it| format!("`{name}{it}`"));
            let synonyms = synonyms.iter().map(|it| format!("also `{it}`"));
            let (expression, result) = function.example;
            let cells = [
                Vec::from_iter(signatures.chain(synonyms)).join("<br>"),
                function.description.to_owned(),
                format!("`{expression}` is `{result}`"),
            ];
            page += &format!("| {} |\n", cells.map(|cell| cell.replace('|', "\\|")).join(" | "));
        }
    }
    let path = &format!("{}/{path}", env!("CARGO_MANIFEST_DIR"));
    if std::env::var_os("UPDATE").is_some() {
        std::fs::write(path, &page).expect("a writable page");
    }
    assert!(
        std::fs::read_to_string(path).is_ok_and(|stored| stored == page),
        "{path} is stale: run this test with UPDATE=1"
    );
}

#[test]
fn a_statement_error_keeps_the_value_error_that_caused_it() {
    for (expression, kind) in [
        ("1 / 0", ValueErrorKind::DivisionByZero),
        ("REGEXP_EXTRACT('(', 'a')", ValueErrorKind::Argument),
        ("PARSE_TIME('x', 'HH')", ValueErrorKind::Mismatch),
    ] {
        let error =
            evaluate(expression, Dialect::Ksqldb, &host()).expect_err("an invalid expression");
        assert_eq!(error.kind, ErrorKind::Statement);
        let cause = error.cause.expect("a cause");
        assert_eq!(cause.downcast_ref().map(ValueError::kind), Some(kind), "{expression}");
    }
}

#[test]
fn each_value_that_a_full_collection_leaves_out_is_counted() {
    let mut session = crate::scripts::Session::new();
    session.run("set ksql.dialect ksqldb");
    session.run(
        "CREATE STREAM s (k STRING KEY, v STRING) WITH (KAFKA_TOPIC='s', FORMAT='KAFKA', PARTITIONS=1);
         SELECT ARRAY_LENGTH(COLLECT_LIST(v)), ARRAY_LENGTH(COLLECT_SET(v)), HISTOGRAM(v)['0'] FROM s
         GROUP BY k HAVING COUNT(*) = 1003 EMIT CHANGES;",
    );
    let sends: Vec<_> = (0..1_002).chain([0]).map(|value| format!("send s k {value}")).collect();
    assert_eq!(session.run(&sends.join("\n")), ["push: 1000 | 1000 | 2"]);

    let warnings = session.take_warnings();
    let counts = warnings.iter().filter_map(|it| Some(it.split_once(" leaves out")?.0));
    assert_eq!(Vec::from_iter(counts), ["3 × COLLECT_LIST", "2 × COLLECT_SET", "2 × HISTOGRAM"]);
}
