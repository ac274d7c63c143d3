//! Compares each SELECT with other shapes of it, which the other planner takes. Parentheses need the
//! grammar of views, and a lambda needs that of streams.

use headwater_testkit::Random;

use crate::scripts::Session;

const DECLARATIONS: &str = "\
CREATE STREAM s (i INT, n BIGINT, f DOUBLE, d DECIMAL(10, 2), t STRING, b BOOLEAN, at TIMESTAMP, \
  ms TIMESTAMP, day DATE, clock TIME, a ARRAY<INT>, r STRUCT<x INT, seen TIMESTAMP>, `low` INT) \
  WITH (kafka_topic='s', value_format='JSON', partitions=1);
CREATE STREAM k (v INT, id INT KEY) WITH (kafka_topic='k', format='JSON', partitions=1);
CREATE TABLE u (w INT, id INT PRIMARY KEY) WITH (kafka_topic='u', format='JSON', partitions=1);
CREATE TABLE w AS SELECT id, COUNT(*) AS c FROM k WINDOW TUMBLING (SIZE 1 DAY) GROUP BY id;
CREATE MATERIALIZED VIEW reals AS SELECT i, f::real AS x FROM s;";

const RECORDS: &str = r#"send s - {"i":1,"n":5,"f":2.5,"d":19.99,"t":"Ab_c","b":true,"at":"2026-01-01T10:00:00.123456Z","ms":1500,"day":"2026-01-03","clock":"10:00:00.5","a":[1,2],"r":{"x":1,"seen":"2026-01-01T10:00:00.000001Z"},"low":4}
send s - {"i":3,"n":-7,"f":0.1,"d":0.5,"t":"z","b":false,"at":"2026-01-01T10:00:00.123999Z","ms":0,"day":"2026-01-01","clock":"11:00:00","a":[3],"r":{"x":2}}
send s - {}
send k 1 {"v":2}
send u 1 {"w":3}
send raw - {"i":1,"at":"2026-01-01T10:00:00Z"}
send raw - {"i":2,"at":"2026-01-01T12:00:00+00:00"}"#;

/// A condition that is true, and that only the grammar of streams has.
const LAMBDA: &str = "TRANSFORM(ARRAY[1], x => x)[1] = 1";

/// Select lists that both planners compute.
#[rustfmt::skip]
const SHARED: &[&str] = &[
    "i", "s.i", "`low`", "i AS \"total\"", "i AS \"Total\"", "+i", "-d", "1.50", "1E3", "'x'", "r->x", "a[1]", "ARRAY[d, 1]",
    "NULLIF(d, 0)", "NULLIF(i, n)", "NULLIF(i, 1.5)", "CASE WHEN b THEN 1 ELSE i END", "CASE WHEN b THEN d END",
    "i::numeric", "'1.5'::numeric", "d::decimal(12, 3)", "(i + 1)::smallint", "(i + 1)::bigint", "(d + 1)::varchar",
    "f::real", "f::real * 3", "f::real * f::real", "f::real::text", "f::real::numeric(20, 12)", "f::real::double precision",
    "f::real = 0.1", "f::real IN (0.1, 0.2)", "COALESCE(f::real, 0)", "'x' || f::real", "ms", "ms::time", "clock", "day",
    "DATE '2026-01-01'", "TIME '10:00:00'", "day = '2026-01-03 10:00:00'", "day + 1", "day - day", "ms + INTERVAL '1' DAY",
    "at::date", "DATE_TRUNC('hour', at)", "EXTRACT(YEAR FROM day)", "EXTRACT(EPOCH FROM ms)", "DATE_PART('year', ms)",
    "UNIX_TIMESTAMP(at)", "FORMAT_TIMESTAMP(at, 'ss.SSS')", "FROM_UNIXTIME(n)", "MASK(t)", "UCASE(t)", "TRIM(t)", "t || i",
    "ROWTIME < '2024'", "CAST(ms AS STRING)", "CAST(n + 1 AS DOUBLE)", "CAST(NULL AS DOUBLE)", "'1'::DOUBLE",
    "t ILIKE 'a%'", "t COLLATE \"C\"", "ROWOFFSET", "ROWTIME::text", "ROW_NUMBER() OVER (ORDER BY i)",
    "COUNT(*), COUNT(DISTINCT i)", "SUM(i), SUM(n), SUM(d), SUM(f::real)", "AVG(i), AVG(d), MIN(d), MAX(d + 1)",
    "STDDEV(i), STDDEV_POP(d), VARIANCE(n), VAR_SAMP(d), VAR_POP(i), VAR_POP(n::float), STDDEV_POP(n::float)",
    "SUM(d) FILTER (WHERE b)", "ROUND(AVG(d), 2)", "MAX(f::real)", "LATEST_BY_OFFSET(d), EARLIEST_BY_OFFSET(t)",
    "LATEST_BY_OFFSET(i, false)", "at", "r->seen", "CAST(at AS STRING)", "COUNT(DISTINCT at)", "LATEST_BY_OFFSET(at)",
    "MASK(t), at > '2026-01-01 10:00:00.123'", "TIMESTAMP '2026-01-01 00:00:00.000001'", "MIN(at), MAX(at::time)",
    "at IN ('2026-01-01 10:00:00.123999', '2026-01-01')", "at + INTERVAL '1' MONTH", "EXTRACT(SECOND FROM at)",
    "EXTRACT(EPOCH FROM at - ms), EXTRACT(SECOND FROM ms - at), EXTRACT(HOUR FROM at - ms)", "at::text::timestamp",
    "DATE_PART('epoch', at - r->seen)", "at::timestamptz::text", "DATE_TRUNC('milliseconds', at)",
    "FORMAT_TIMESTAMP(at, 'ss.SSSSSS')", "PARSE_TIMESTAMP('2026-01-01 10:00:00.000007', 'yyyy-MM-dd HH:mm:ss.SSSSSS')",
];

/// Select lists that need the planner of views, each with a part of the other one's refusal.
const OF_VIEWS: &[(&str, &str)] = &[
    ("ms - day", "differ by an INTERVAL"),
    ("COALESCE(d, 0)::text", "no fixed scale"),
    ("GENERATE_SERIES(1, 2)", "EXPLODE(GENERATE_SERIES"),
];

fn session() -> Session {
    let mut session = Session::new();
    session.run(DECLARATIONS);
    session.run(RECORDS);
    session.run("strict");
    session
}

/// The names and types of the columns, and the sorted rows. An error has only its message.
fn result(session: &mut Session, select: &str) -> Result<Vec<String>, String> {
    let mut lines = session.run(select);
    if let Some(error) = lines.iter().find(|line| line.starts_with("error: ")) {
        return Err(error.clone());
    }
    // Which of two equal values MAX returns depends on their order.
    lines.iter_mut().filter(|line| *line == "-0.0").for_each(|line| *line = "0.0".to_owned());
    lines[1..].sort();
    Ok(lines)
}

/// The shapes of a SELECT that have the same result in SQL. Only the planner of streams takes the last.
fn shapes(select: &str) -> [String; 4] {
    [
        format!("({select})"),
        format!("SELECT * FROM ({select}) AS x"),
        format!("WITH x AS ({select}) (SELECT * FROM x)"),
        format!("SELECT * FROM ({select}) AS x WHERE {LAMBDA}"),
    ]
}

/// Describes each shape that has another result than `select`. An error is the same as any other.
fn differences(session: &mut Session, select: &str, shapes: &[String]) -> Vec<String> {
    let own = result(session, select);
    let differing = shapes.iter().filter_map(|shape| {
        let other = result(session, shape);
        let differs = own.as_ref().ok() != other.as_ref().ok();
        differs.then(|| format!("{select}\n  {own:?}\n{shape}\n  {other:?}"))
    });
    differing.take(1).collect()
}

#[test]
fn the_shape_of_a_select_changes_no_name_type_or_value() {
    let mut session = session();
    let lists = SHARED.iter().map(|list| format!("SELECT {list} FROM s"));
    let others = [
        "SELECT * FROM k",
        "SELECT * FROM u WHERE id = 1",
        "SELECT * FROM w",
        "SELECT * FROM k JOIN u ON k.id = u.id",
        "SELECT u.*, k.id FROM k LEFT JOIN u ON k.id = u.id",
        "SELECT i FROM raw WHERE at > '2026-01-01 11:00:00'",
        "SELECT i FROM s UNION SELECT d FROM s",
        "SELECT x, x * 2, x + x, x = 0.1, x::text FROM reals",
        "SELECT i AS \"total\" FROM s ORDER BY \"total\" LIMIT 1",
    ];

    let mut wrong = Vec::new();
    for select in lists.chain(others.map(str::to_owned)) {
        wrong.extend(result(&mut session, &select).err());
        wrong.extend(differences(&mut session, &select, &shapes(&select)));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn what_only_the_planner_of_views_computes_is_refused_beside_a_lambda() {
    let mut session = session();
    let lists = OF_VIEWS.iter().map(|(list, reason)| (format!("SELECT {list} FROM s"), *reason));
    let using = ("SELECT * FROM k JOIN u USING (id)".to_owned(), "List the columns");

    for (select, reason) in lists.chain([using]) {
        let [shapes @ .., with_lambda] = shapes(&select);
        result(&mut session, &select).expect(&select);
        assert_eq!(differences(&mut session, &select, &shapes), [""; 0]);

        let refusal = result(&mut session, &with_lambda).expect_err(&with_lambda);
        assert!(refusal.contains(reason), "{with_lambda}: {refusal}");
    }

    let latest = result(&mut session, "SELECT LATEST_BY_OFFSET(at) FROM s").unwrap();
    assert_eq!(latest, ["LATEST_BY_OFFSET TIMESTAMP", r#""2026-01-01T10:00:00.123999""#]);
}

#[test]
fn a_time_keeps_its_microseconds_beside_a_lambda() {
    let mut session = session();
    for list in ["at", "r->seen, i", "DISTINCT at"] {
        let select = format!("SELECT {list} FROM s");
        assert_eq!(
            differences(&mut session, &select, &[format!("{select} WHERE {LAMBDA}")]),
            [""; 0]
        );
    }

    // The planner of views returns no struct with a time.
    let nested = result(&mut session, "SELECT r FROM s WHERE i = 1").unwrap();
    assert_eq!(nested[1], r#"{"X":1,"SEEN":"2026-01-01T10:00:00.000001"}"#);
    let last = format!("SELECT i FROM s WHERE {LAMBDA} ORDER BY at DESC NULLS LAST LIMIT 1");
    assert_eq!(result(&mut session, &last).unwrap()[1], "3");

    // The later time of each pair has fewer microseconds, or none.
    for later in ["10:00:01.000100", "10:00:01"] {
        let time = format!(
            "CASE WHEN i = 1 THEN TIMESTAMP '2026-01-01 {later}' \
             ELSE TIMESTAMP '2026-01-01 10:00:00.000900' END"
        );
        for sorted in [time.clone(), format!("STRUCT(a := {time})")] {
            let first =
                format!("SELECT i FROM s WHERE i > 0 AND {LAMBDA} ORDER BY {sorted} LIMIT 1");
            assert_eq!(result(&mut session, &first).unwrap()[1], "3", "{first}");
        }
    }
}

fn number(random: &mut Random, depth: u32) -> String {
    const LEAVES: [&str; 9] = ["i", "n", "f", "d", "r->x", "2", "0.25", "3000000000", "f::real"];
    #[rustfmt::skip]
    const FORMS: [&str; 17] = [
        "($ + $)", "($ - $)", "($ * $)", "($ / 3)", "(- $)", "ABS($)", "CEIL($)", "ROUND($)", "SIGN($)", "COALESCE($, $)",
        "GREATEST($, $)", "NULLIF($, $)", "CASE WHEN b THEN $ ELSE $ END", "CASE WHEN $ > $ THEN $ END", "($)::bigint",
        "($)::decimal(30, 3)", "($)::float",
    ];

    if depth == 0 || random.below(4) == 0 {
        return (*random.pick(&LEAVES)).to_owned();
    }
    let mut parts = random.pick(&FORMS).split('$');
    let first = parts.next().expect("a split has a part").to_owned();
    parts.fold(first, |text, part| text + &number(random, depth - 1) + part)
}

#[test]
fn generated_expressions_have_one_result_in_every_shape() {
    let (mut session, mut wrong) = (session(), Vec::new());
    for seed in headwater_testkit::seeds(150) {
        let random = &mut Random::new(seed);
        let function = random.pick(&["", "", "MAX", "SUM"]);
        let select = format!("SELECT {function}({}) FROM s", number(random, 3));
        wrong.extend(result(&mut session, &select).err().filter(|it| !it.contains("range")));
        wrong.extend(differences(&mut session, &select, &shapes(&select)));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_continuous_query_computes_as_a_select_does() {
    let lists = [
        "SUM(f::real) AS x, MAX(f::real * f::real) AS y, MAX((i + 1)::smallint) AS z",
        "VARIANCE(d) AS x, VAR_POP(i) AS y, STDDEV_POP(n) AS z, VAR_SAMP(n::float) AS v",
        "VAR_POP(n::float) AS x, STDDEV_POP(`low`) AS y, VAR_SAMP(`low`) AS z",
    ];
    for list in lists {
        let mut session = Session::new();
        session.run(DECLARATIONS);
        let created =
            session.run(&format!("CREATE TABLE t AS SELECT 1 AS one, {list} FROM s GROUP BY 1"));
        assert!(created[0].starts_with("Created query"), "{created:?}");
        session.run(RECORDS);

        let values = |lines: Vec<String>| {
            let cells = lines[1].split(" | ").map(|cell| cell.parse::<f64>().ok());
            Vec::from_iter(cells)
        };
        let stored = result(&mut session, "SELECT * FROM t").unwrap();
        let selected = result(&mut session, &format!("(SELECT 1, {list} FROM s)")).unwrap();
        assert_eq!(values(stored), values(selected), "{list}");
    }
}

#[test]
fn a_push_query_has_the_microseconds_of_a_select() {
    for query in [
        "SELECT at, r->seen::text, at > r->seen, EXTRACT(EPOCH FROM at - ms) / 2 > 0 FROM s",
        "SELECT i FROM s WHERE at > '2026-01-01 10:00:00.123456'",
        "SELECT i FROM s WHERE at = TIMESTAMP '2026-01-01 10:00:00.123456'",
        "SELECT i FROM s WHERE at::time BETWEEN '10:00:00.1235' AND '10:00:00.124'",
        "SELECT i FROM s WHERE at - TIMESTAMP '2026-01-01 10:00:00.1235' > INTERVAL '0' SECOND",
        "SELECT at, COUNT(*) FROM s WHERE i > 0 GROUP BY at",
    ] {
        let selected = result(&mut session(), &format!("({query})")).expect(query);
        let pushed = result(&mut session(), &format!("{query} EMIT CHANGES")).expect(query);
        assert!(selected.len() > 1, "{query}");
        let rows = Vec::from_iter(pushed.iter().filter_map(|line| line.strip_prefix("push: ")));
        assert_eq!(rows, selected[1..], "{query}");
    }
}

#[test]
fn the_remedies_of_the_refusals_work() {
    let mut session = session();
    let difference = |list| format!("CREATE STREAM e AS SELECT {list} FROM s");
    let push = |list| format!("SELECT {list} FROM s EMIT CHANGES");
    let latest = |list| format!("CREATE MATERIALIZED VIEW l AS SELECT {list} AS x FROM s");
    for (refused, remedy, accepted) in [
        (
            push("at AT TIME ZONE 'UTC'"),
            "CONVERT_TZ",
            push("CONVERT_TZ(at, 'UTC', 'Europe/Berlin')"),
        ),
        (
            push("d::decimal(1000, 30)::text"),
            "ROUND it",
            push("ROUND(d::decimal(1000, 30), 2)::text"),
        ),
        (
            difference("at - ms AS x"),
            "EXTRACT(EPOCH FROM AT - MS) for the seconds, or TIMESTAMP_DIFFERENCE(AT, MS)",
            difference("EXTRACT(EPOCH FROM at - ms) AS x, TIMESTAMP_DIFFERENCE(at, ms) AS y"),
        ),
        (
            latest("LATEST_BY_OFFSET(i)"),
            "(ARRAY_AGG(x ORDER BY created_at DESC) FILTER (WHERE x IS NOT NULL))[1]",
            latest("(ARRAY_AGG(i ORDER BY at DESC) FILTER (WHERE i IS NOT NULL))[1]"),
        ),
    ] {
        let refusal = session.world.plan(&refused).unwrap_err().message;
        assert!(refusal.contains(remedy), "{refusal}");
        session.world.plan(&accepted).expect(&accepted);
    }

    let ranked = "SELECT b, LATEST_BY_OFFSET(i), RANK() OVER (ORDER BY EARLIEST_BY_OFFSET(n)) \
                  FROM s WHERE b IS NOT NULL GROUP BY b";
    assert_eq!(result(&mut session, ranked).unwrap()[1..], ["false | 3 | 1", "true | 1 | 2"]);
}
