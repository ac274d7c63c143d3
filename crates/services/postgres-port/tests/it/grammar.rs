//! The syntax that queries of the catalogs have beyond that of views, and the choice between them.

use headwater_postgres_port::{Command, Format, Query, state, write_row};
use headwater_sql::{Catalog, postgres};

use super::results;

/// The names of the columns, and then each row.
pub(super) fn answer(text: &str) -> String {
    let answers = results(text).unwrap_or_else(|error| panic!("{text}: {error}"));
    let [(columns, rows)] = &answers[..] else { panic!("{text} is no query of the catalogs") };
    let mut lines = vec![Vec::from_iter(columns.iter().map(|it| it.name.clone())).join(",")];
    for row in rows {
        let cells = row.iter().zip(columns).map(|(value, column)| {
            let mut cell = Vec::new();
            let (value, column) = (std::slice::from_ref(value), std::slice::from_ref(column));
            write_row(value, column, &[Format::Text], "UTC", &mut cell).expect("it has a text");
            String::from_utf8(cell.split_off(4)).expect("it is UTF-8")
        });
        lines.push(Vec::from_iter(cells).join(","));
    }
    lines.join(" | ")
}

#[test]
fn queries_of_the_catalogs_have_postgresqls_results() {
    #[rustfmt::skip]
    const CASES: &[(&str, &str)] = &[
        (r#"SELECT user, 1 AS Low, 2 AS "UP", 3 "Mixed", 4 AS a$b, 5 AS Ä"#, "user,low,UP,Mixed,a$b,Ä | ann,1,2,3,4,5"),
        (r#"SELECT "ID", id, user FROM (VALUES (1, 2)) t("ID", id)"#, "ID,id,user | 1,2,ann"),
        (r"SELECT E'a\'\\'::name /* /* */ */, $x$'$x$::name", r"name,name | a'\,'"),
        ("SELECT 'orders'::pg_catalog.regclass, 23::regtype, '{1}'::oid[], 'r'::\"char\"", "regclass,regtype,oid,char | orders,integer,{1},r"),
        ("SELECT CAST(current_schema AS character varying), shop.pg_catalog.current_database()", "current_schema,current_database | public,shop"),
        ("SELECT (information_schema._pg_expandarray(ARRAY[7, 8])).n, user", "n,user | 1,ann | 2,ann"),
        ("SELECT *, user FROM pg_catalog.unnest(ARRAY['a']) WITH ORDINALITY", "unnest,ordinality,user | a,1,ann"),
        ("WITH RECURSIVE r(n) AS (SELECT 1::oid UNION ALL SELECT n + 1 FROM r WHERE n < 5) SELECT n FROM r OFFSET 1 LIMIT 1 + 1", "n | 2 | 3"),
        ("(SELECT n::oid FROM generate_series(1, 3) n ORDER BY 1 DESC) FETCH FIRST ROW ONLY", "n | 3"),
        ("WITH pg_am AS (SELECT nspname FROM ONLY pg_namespace) SELECT * FROM pg_am WHERE nspname LIKE 'pub%' LIMIT NULL", "nspname | public"),
        ("SELECT user NOT LIKE ANY (ARRAY['a%', 'b%']) a, user !~ ALL (ARRAY['^a', '^b']) b, 1 < ALL (SELECT 2) c, 1 NOT IN (SELECT NULL::int) d", "a,b,c,d | t,f,t,"),
        ("SELECT user OPERATOR(pg_catalog.~) '^a' COLLATE pg_catalog.default a, NULL IS NOT TRUE b, -length(user) c, 5 >> 1 & 3 d", "a,b,c,d | t,t,-3,2"),
        ("SELECT n, b.m, user FROM (VALUES (1), (2)) a(n) LEFT JOIN (VALUES (1, 5)) b(n, m) USING (n) ORDER BY 1", "n,m,user | 1,5,ann | 2,,ann"),
        ("SELECT count(*), count(m.oid) FROM pg_database d LEFT JOIN (pg_namespace m JOIN pg_database e ON false) ON true", "count,count | 1,0"),
        ("SELECT row_number() OVER (ORDER BY 1), CASE 1 WHEN 2 THEN 'a' END, trim(trailing 'n' from user)", "row_number,case,rtrim | 1,,a"),
        ("SELECT FROM pg_database", " | "),
    ];
    for (text, expected) in CASES {
        assert_eq!(answer(text), *expected, "{text}");
    }

    let long_list = format!("SELECT user IN ({}'ann') a", "'x'::name, ".repeat(5_000));
    assert_eq!(answer(&long_list), "a | t");
}

#[test]
fn what_only_other_queries_can_have_is_refused() {
    for clauses in [
        "1.5 FROM pg_am",
        "oid FROM pg_am GROUP BY ROLLUP (oid)",
        "oid FROM pg_am INTERSECT SELECT 1",
        "oid FROM pg_am ORDER BY 1 FETCH FIRST 1 ROW WITH TIES",
        "oid FROM pg_am GROUP BY ROLLUP (oid)",
        "1 FROM pg_am a RIGHT JOIN pg_am b ON true",
        "1 FROM pg_am a NATURAL JOIN pg_am b",
        "count(*) OVER () FROM pg_am",
        "row_number() OVER (ROWS 1 PRECEDING) FROM pg_am",
        "amname COLLATE \"de_DE\" FROM pg_am",
        "amname::varchar(1) FROM pg_am",
        "substring(amname FROM '2') FROM pg_am",
        "public.lower(amname) FROM pg_am",
        "1 FROM pg_am, orders",
    ] {
        let error = results(&format!("SELECT {clauses}")).expect_err(clauses);
        assert_eq!(error.state, state::FEATURE_NOT_SUPPORTED, "{clauses}: {error}");
    }
}

#[test]
fn other_queries_are_for_the_engine_which_refuses_what_only_the_catalogs_have() {
    for (text, refusal) in [
        ("SELECT name, user, version() FROM orders", None),
        ("SELECT name::numeric(5, 2) FROM orders", None),
        ("SELECT 'north'::region AS name", None),
        ("WITH pg_class AS (SELECT 1) SELECT * FROM pg_class", None),
        ("SELECT id::regclass FROM orders", Some("a cast to regclass")),
        ("WITH RECURSIVE r AS (SELECT name FROM orders) SELECT * FROM r", Some("WITH RECURSIVE")),
    ] {
        let (command, _) = Command::parse(text).unwrap();
        assert!(matches!(command, Command::Query(Query::User(_))), "{text}");
        let error = postgres::parse(text, &Catalog::default(), &[]).err();
        let expected =
            refusal.map(|it| format!("Headwater's PostgreSQL dialect does not support {it}."));
        assert_eq!(error.map(|it| it.message), expected, "{text}");
    }
}
