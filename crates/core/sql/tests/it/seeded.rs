//! Tests with generated and extreme SQL statements. Each must either be planned and run or be
//! rejected, without a panic.

use headwater_sql::limits::{
    MAX_EXPRESSION_DEPTH, MAX_NESTING, MAX_OPERATORS, MAX_STATEMENT_BYTES, MAX_TYPE_DEPTH,
};
use headwater_sql::{KEYWORDS, functions, parse, split};
use headwater_testkit::{Random, seeds};

use crate::scripts::Session;

const SETUP: &str = "
    CREATE STREAM s (k STRING KEY, i INT, b BIGINT, d DOUBLE, m DECIMAL(6, 2), t STRING, o BOOLEAN, y BYTES, ts TIMESTAMP, a ARRAY<INT>,
        p MAP<STRING, INT>, r STRUCT<f INT, g STRING>) WITH (KAFKA_TOPIC='s', VALUE_FORMAT='JSON', PARTITIONS=2);
    CREATE TABLE u (id STRING PRIMARY KEY, n INT) WITH (KAFKA_TOPIC='u', VALUE_FORMAT='JSON', PARTITIONS=2);";

const RECORDS: &str = r#"send u x {"n":1}
send s x {"i":1,"b":2,"d":0.5,"m":12.34,"t":"añb","o":true,"y":"AAE=","ts":5,"a":[1,null],"p":{"x":1},"r":{"f":1,"g":"x"}} @5
send s y {"i":-2147483648,"b":9223372036854775807,"d":-1e308,"m":-9999.99,"t":"","o":false,"y":"","ts":-9223372036854775808,"a":[],"p":{}} @1
send s x {} @9
send s x -"#;

fn session() -> Session {
    let mut session = Session::new();
    assert_eq!([session.run(SETUP), session.run(RECORDS)].concat(), [""; 0]);
    session
}

fn expression(random: &mut Random, depth: usize) -> String {
    #[rustfmt::skip]
    const LEAVES: &[&str] = &[
        "k", "i", "b", "d", "m", "t", "o", "y", "ts", "a", "p", "r", "r->f", "ROWTIME", "NULL", "0", "-1", "3", "1.50", "2E0", "'x'", "''",
        "'2024-01-31'", "TRUE", "i", "t", "t", "2",
    ];
    #[rustfmt::skip]
    const FORMS: &[&str] = &[
        "(# + #)", "(# * #)", "(# / #)", "(# % #)", "- #", "(# < #)", "(# = #)", "(# AND #)", "(NOT #)", "(# IS NULL)", "(# IN (#, #))",
        "(# BETWEEN # AND #)", "(# LIKE #)", "a[#]", "p[#]", "ARRAY[#, #]", "MAP(t := #)", "STRUCT(f := #)", "CAST(# AS STRING)",
        "CAST(# AS DECIMAL(4, 1))", "CAST(# AS INT)", "CAST(# AS DATE)", "CASE WHEN o THEN # ELSE # END", "TRANSFORM(a, x => #)",
        "REDUCE(a, #, (z, x) => z)", "FILTER(p, (x, z) => # IS NULL)",
    ];

    if depth == 0 || random.one_in(3) {
        return (*random.pick(LEAVES)).to_owned();
    }

    let form = if random.one_in(2) {
        (*random.pick(FORMS)).to_owned()
    } else {
        let function =
            functions::all().nth(random.below(functions::all().count())).expect("a function");
        let parameters =
            random.pick(function.signatures).split(") ").next().expect("a list").split(", ");
        let argument = |parameter: &str| match parameter.rsplit(' ').next().expect("a type") {
            "(" => "",
            "UNIT" => "DAYS",
            _ if random.one_in(4) => "#",
            ty => [
                ("STRING", "t"),
                ("INT", "i"),
                ("BIGINT", "b"),
                ("DOUBLE", "d"),
                ("DECIMAL", "m"),
                ("BYTES", "y"),
                ("TIMESTAMP", "ts"),
                ("ARRAY", "a"),
            ]
            .iter()
            .find(|(name, _)| ty.starts_with(name))
            .map_or("#", |(_, column)| column),
        };
        format!("{}({})", function.name, parameters.map(argument).collect::<Vec<_>>().join(", "))
    };

    form.chars()
        .map(|it| if it == '#' { expression(random, depth - 1) } else { it.to_string() })
        .collect()
}

#[test]
fn generated_queries_run_or_are_refused() {
    let mut session = session();
    let mut accepted = 0;
    let seeds = seeds(800);
    for seed in seeds.clone() {
        let random = &mut Random::new(seed);
        let (first, second) = (expression(random, 3), expression(random, 1));
        let text = match random.below(6) {
            0 => format!(
                "SELECT k, COUNT({first}), MAX({second}) FROM s WINDOW SESSION (1 SECOND) GROUP BY \
                 k EMIT CHANGES;"
            ),
            1 => format!(
                "SELECT {first} FROM s LEFT JOIN u ON k = id WHERE {second} IS NOT NULL EMIT \
                 CHANGES;"
            ),
            2 => format!("SELECT {first}, COUNT(*) FROM s GROUP BY 1 ORDER BY 1;"),
            _ => format!("SELECT {first} FROM s;"),
        };
        let lines = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| session.run(&text)));
        let lines = lines.unwrap_or_else(|_| panic!("seed {seed}: {text}"));
        accepted += usize::from(!lines[0].starts_with("error"));
        session.run("close");
    }
    assert!(4 * accepted > seeds.count(), "only {accepted} were valid");
}

#[test]
fn damaged_statements_are_planned_or_refused_at_a_place_in_them() {
    const SYMBOLS: &[&str] = &[
        "(", ")", ",", "'", "`", "[", "]", "<", ">", "->", "=>", ":=", "*", ".", "-", "1", "1e",
        "é", "/*", "\n", "${", "\0",
    ];

    let scripts = [
        include_str!("../../testdata/statements.txt"),
        include_str!("../../testdata/joins.txt"),
        include_str!("../../testdata/errors.txt"),
    ];
    let lines = scripts.iter().flat_map(|script| script.lines()).filter(|line| line.ends_with(';'));
    let (corpus, session): (Vec<&str>, _) = (lines.chain(split(SETUP)).collect(), session());

    for seed in seeds(2_000) {
        let random = &mut Random::new(seed);
        let mut words: Vec<&str> = random.pick(&corpus).split_inclusive([' ', '(', ',']).collect();
        for _ in 0..=random.below(3) {
            let (at, other) = (random.below(words.len()), random.below(words.len()));
            match random.below(4) {
                0 => words[at] = "",
                1 => words.swap(at, other),
                2 => words.insert(at, *random.pick(SYMBOLS)),
                _ => drop(words.splice(at..at, [*random.pick(KEYWORDS), " "])),
            }
        }

        let text = words.concat();
        let planned =
            std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| session.world.plan(&text)));
        if let Err(error) = planned.unwrap_or_else(|_| panic!("seed {seed}: {text}")) {
            assert!(
                error.position.is_none() || error.excerpt(&text).is_some() || text.ends_with('\n'),
                "seed {seed}: {error} in {text}"
            );
        }
    }
}

fn nested(open: &str, inner: &str, close: &str, levels: usize) -> String {
    format!("{}{inner}{}", open.repeat(levels), close.repeat(levels))
}

/// Also checks stack usage: a test thread has 2 MiB of stack, which is the crate's documented
/// maximum.
#[test]
fn statements_at_the_limits_run_and_those_above_are_refused() {
    let mut session = session();
    let shapes = [
        ("(", ")"),
        ("ABS(", ")"),
        ("CASE WHEN o THEN ", " END"),
        ("CAST(", " AS INT)"),
        ("a[", "]"),
        ("- ", ""),
    ];
    let mut expressions: Vec<_> = shapes
        .iter()
        .map(|(open, close)| {
            [MAX_NESTING, MAX_NESTING + 1, 3_000].map(|levels| nested(open, "i", close, levels))
        })
        .collect();
    expressions.push(
        [MAX_EXPRESSION_DEPTH, MAX_EXPRESSION_DEPTH + 1, MAX_OPERATORS - 1]
            .map(|count| nested("", "i", " + 1", count)),
    );
    expressions.push(
        [MAX_OPERATORS - 1, MAX_OPERATORS + 1, 40_000].map(|count| nested("", "o", " OR o", count)),
    );
    expressions.push(
        [MAX_NESTING / 2 - 1, MAX_NESTING + 1, 1_000]
            .map(|levels| nested("o IN ((", "o", "))", levels)),
    );
    for (index, [at_limit, above, far_above]) in expressions.iter().enumerate() {
        let created =
            session.run(&format!("CREATE STREAM c{index} AS SELECT k, {at_limit} AS v FROM s;"));
        assert!(created[0].starts_with("Created"), "{index}: {created:?}");
        for text in [above, far_above] {
            let refusal = session
                .world
                .plan(&format!("SELECT {text} FROM s"))
                .expect_err("above a limit")
                .message;
            assert!(
                refusal.contains("at most") || refusal.contains("subqueries"),
                "{index}: {refusal}"
            );
        }
    }
    assert_eq!(session.run(r#"send s x {"i":1,"o":true,"a":[1]}"#).len(), expressions.len());

    let with_type = |levels| {
        format!(
            "CREATE STREAM d (v {}) WITH (KAFKA_TOPIC='d', FORMAT='AVRO', PARTITIONS=1);",
            nested("STRUCT<f ", "INT", ">", levels)
        )
    };
    assert!(session.world.plan(&with_type(MAX_TYPE_DEPTH + 1)).is_err());
    assert_eq!(session.run(&with_type(MAX_TYPE_DEPTH)), [""; 0]);
    assert!(session.run("CREATE STREAM e AS SELECT * FROM d;")[0].starts_with("Created"));
    let too_long = format!("SELECT '{}' FROM s", "x".repeat(MAX_STATEMENT_BYTES));
    assert!(
        parse(&too_long, &session.world.catalog).expect_err("too long").message.contains("limit")
    );
}

#[test]
fn a_type_cannot_double_without_bound() {
    let mut session = Session::new();
    session.run("CREATE TYPE t0 AS INT;");
    let refused = (1..20).find(|n| {
        !session.run(&format!("CREATE TYPE t{n} AS STRUCT<a t{0}, b t{0}>;", n - 1)).is_empty()
    });
    assert_eq!(refused, Some(13));
}

/// A one-time query over stored records (a history query) must return the same rows as the final
/// state of the equivalent continuous query. They share the query plan, but implement grouping,
/// windows and joins separately.
#[test]
fn a_history_query_equals_the_final_state_of_the_continuous_one() {
    for seed in seeds(30) {
        let random = &mut Random::new(seed);
        let mut session = Session::new();
        session.run(SETUP);

        let window = [
            "",
            "WINDOW TUMBLING (SIZE 7 SECONDS)",
            "WINDOW HOPPING (SIZE 7 SECONDS, ADVANCE BY 3 SECONDS)",
            "WINDOW SESSION (3 SECONDS)",
        ];
        let join = ["JOIN u ON k = id", "LEFT JOIN u ON k = id"];
        let query = format!(
            "SELECT t, COUNT(*) c, SUM(b) total, MAX(n) top FROM s {} {} GROUP BY t",
            random.pick(&join),
            random.pick(&window)
        );
        session.run(&format!("CREATE TABLE result AS {query};"));

        session.run("send u k0 {\"n\":1}\nsend u k1 {\"n\":2}");
        for _ in 0..30 {
            let [key, group, number, time] = [3, 3, 100, 60].map(|end| random.below(end));
            session.run(&format!("send s k{key} {{\"t\":\"g{group}\",\"b\":{number}}} @{time}000"));
        }

        let bounds = if query.contains("WINDOW") { ", WINDOWSTART, WINDOWEND" } else { "" };
        let mut history =
            session.run(&format!("{};", query.replace(" FROM", &format!("{bounds} FROM"))));
        // A stored column has only the precision that its values need.
        history[0] = history[0].replace("DECIMAL(1000, 0)", "DECIMAL(38, 0)");
        assert_eq!(
            session.run(&format!("SELECT t, c, total, top{bounds} FROM result;")),
            history,
            "seed {seed}"
        );
        assert!(history.len() > 2, "seed {seed}: {history:?}");
    }
}
