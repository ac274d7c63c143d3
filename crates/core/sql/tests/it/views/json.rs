//! Compares the order of JSONB, its changes and its paths with PostgreSQL's, for many documents.

use serde_json::json;

use super::oracle::{FAILED, Oracle};
use super::view::{View, select, world};
use crate::world::World;

const TABLE: &str = "t (id INT, s VARCHAR)";
const DOCUMENTS: &str = r#"null
true
false
0
-2.50
10
9.0
""
"a"
"B"
"1e2"
[]
[null]
[1]
[[]]
[2, "a", true]
[1, 2.0, -3.5]
[[1, 2], [3], {"a": 4}]
{}
{"a": 1}
{"b": 0}
{"aa": 1, "b": 2}
{"a": null, "b": [1]}
{"a": "abc", "b": "7.50"}
{"a": [1, 5, {"b": 6}], "b": {"a": {"b": [7]}}}
{"a": [{"b": 1}, {"b": "x"}, {"c": 2}], "b": 3}"#;

/// Expressions of the document `j`.
const EXPRESSIONS: &str = r#"j < '1' AND j >= '"a"'
j BETWEEN '[]' AND '[1]'
jsonb_set(j, '{a}', '[0]')
jsonb_set(j, '{c}', '0', false)
jsonb_set(j, '{a,2,b}', 'null')
jsonb_set(j, '{a,-9}', '0')
jsonb_set(j, '{1}', '0')
jsonb_set(j, '{-1}', '0', false)
jsonb_set(j, '{b,a,new}', '"x"')
jsonb_set(j, '{x,y}', '0')
jsonb_set(j, '{}', '0')
jsonb_set(j, ARRAY['a', NULL], '0')
jsonb_insert(j, '{0}', '9')
jsonb_insert(j, '{a,-1}', '9', true)
jsonb_insert(j, '{a,7}', '9')
jsonb_insert(j, '{b}', '9')
j #- '{a,0}'
j #- '{-1}'
j #- '{b}'
j - 0
j - -2
j - ARRAY['a', NULL, 'aa']
j['a']
j['a'][2]['b']
j[-1]
j @? '$.a ? (@ > 1)'
j @? 'strict $.a[0]'::jsonpath
j @@ '$.a == 1'
j @@ '$.a'
jsonb_path_exists(j, 'strict $.*')
jsonb_path_exists(j, '$[*].abs()')
jsonb_path_match(j, '$.b > $least', '{"least": 2}')
jsonb_path_match(j, '$[0]')
jsonb_path_query_first(j, '$.a[*]')
jsonb_path_query_first(j, '$ ? (@ starts with $p)', '{"p": "a"}')
to_jsonb(ARRAY(SELECT jsonb_path_query(j, '$.b.a.b[0]')))"#;

/// Each is tried in both modes, and also silently.
const PATHS: &str = r#"$
$.a
$."a".b
$.*
$[*]
$[*][*]
$[0]
$[last]
$[0 to 1, last - 1]
$[1.9]
$[2 to 1]
$.a[$.b - 1]
$.**
$.**{1}
$.**{2 to last}
$.**{last}
$.**.b
$.a[*].b
$.type()
$.a.size()
$[*].abs()
$[*].floor()
$[*].ceiling()
$.b.double()
$.double()
-$[*]
$ + 1.10
$ * 2.0 - 1
1 / $
$ % 3
($.a + $.b).type()
$ ? (@ > 1)
$[*] ? (@ != null)
$[*] ? (@ == null || @ == true)
$ ? (@.a == 1 && @.b == 2)
$ ? (!(@.a < 2))
$ ? ((@.a > 0) is unknown)
$.a ? (exists(@.b))
$.a ? (@.b >= 1).b
$.a ? (@ like_regex "^A.c" flag "i")
$.** ? (@ starts with "a")
$.** ? (@ < "a")
$[*] > 1
$.a[*] == $.b[*]
exists($.a[1]) || $.b == 0"#;

#[test]
fn changes_paths_and_comparisons_of_jsonb_equal_postgresqls() {
    let world = world([TABLE], 1);
    let rows = DOCUMENTS.lines().enumerate();
    let rows = Vec::from_iter(rows.map(|(id, s)| json!({"id": id, "s": s}).to_string()));
    let mut oracle = Oracle::default();
    oracle.create_table(TABLE);
    rows.iter().for_each(|row| oracle.insert("t", row));

    let mut expressions = Vec::from_iter(EXPRESSIONS.lines().map(|it| (it, it.to_owned())));
    for (path, mode) in PATHS.lines().flat_map(|path| [(path, "lax"), (path, "strict")]) {
        for silent in [false, true] {
            let call = format!("jsonb_path_query_array(j, '{mode} {path}', '{{}}', {silent})");
            expressions.push((path, call));
        }
    }
    for other in DOCUMENTS.lines() {
        expressions.push(("the order", format!("ARRAY[j < '{other}', j <= '{other}']::text[]")));
    }

    let conditions = Vec::from_iter((0..rows.len()).map(|id| format!("id={id}")));
    for (group, expression) in expressions {
        let query = format!(
            "SELECT id, ({expression})::text AS result FROM (SELECT id, s::jsonb AS j FROM t) d"
        );
        let mut view = View::create(&world, &query).expect(&query);
        rows.iter().for_each(|row| view.send("t", 0, Some(row)));

        let (mut found, _) = view.read();
        found.resize(rows.len(), FAILED.to_owned());
        oracle.expect(group, &query, &conditions, &view.columns, &found);
    }
    oracle.check("json.digests");
}

#[test]
fn a_path_that_is_invalid_or_too_costly_is_refused() {
    let costly = format!("${}{}", ".** ? (exists($".repeat(12), ".x))".repeat(12));
    for (path, reason) in [
        ("$.", "ends too early"),
        ("@.a", "syntax error"),
        ("$[last] + last", "syntax error"),
        ("$ ? (@.a)", "ends too early"),
        ("$.a == 1 == 2", "syntax error"),
        ("$.keyvalue()", "method 'keyvalue'"),
        (r#"$ like_regex "a" flag "x""#, "flags 'x'"),
        ("$missing", "lacks $missing"),
        (&"(".repeat(10_000), "64 parts"),
        (&costly, "at most 2000000 items"),
    ] {
        let query = format!("(SELECT jsonb_path_query_array('[[1, 2], [3, 4]]', '{path}'))");
        let error = select(&World::new(), &query, usize::MAX).expect_err(path);
        assert!(error.message.contains(reason), "{path:.40}: {error}");
    }
}
