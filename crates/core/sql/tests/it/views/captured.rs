//! Compares views with PostgreSQL for the column types that only a source's table has.

use headwater_sql::{Capture, Change, Collection, Command, PostgresType};

use super::oracle::{Oracle, sorted};
use super::view::{View, record, select, world};
use crate::scripts::Session;
use crate::world::World;

const TYPES: [(&str, PostgresType); 9] = [
    ("R", PostgresType::Real),
    ("I", PostgresType::Interval),
    ("J", PostgresType::Jsonb),
    ("C", PostgresType::Char),
    ("X", PostgresType::Citext),
    ("E", PostgresType::Enum),
    ("U", PostgresType::Uuid),
    ("A", PostgresType::Opaque),
    ("Z", PostgresType::TimestampTz),
];

pub const ROWS: [&str; 3] = [
    r#"{"id":0,"r":9.800000190734863,"i":"P0Y0M0DT9H0M0S","j":{"a":1},"c":"ab  ","x":"Ann","e":"low"}"#,
    r#"{"id":1,"r":0.15000000596046448,"i":"P0Y0M0DT10H0M0.5S","c":"    ","x":"bob","e":"high"}"#,
    r#"{"id":2,"z":"2024-01-01T00:00:00Z","u":"a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11","a":"10.0.0.1"}"#,
];

const QUERIES: [&str; 13] = [
    "SELECT u::text FROM t WHERE u = 'A0EEBC999C0B4EF8BB6D6BB9BD380A11' AND a = '10.0.0.1'",
    "SELECT r, i, j, c, r * r AS square, r::numeric AS exact FROM t GROUP BY id",
    "SELECT max(i), sum(i), min(c), string_agg(c, ',' ORDER BY id) FROM t WHERE i > '1 hour'",
    "SELECT jsonb_build_object('j', j, 'e', e), (z AT TIME ZONE 'Asia/Tokyo')::text FROM t",
    "SELECT c = 'ab' AS equal, c LIKE '%b' AS alike, c = ANY ('{ab}') AS listed, length(c) FROM t",
    "SELECT x = 'ANN'::citext AS equal, x = 'ANN'::text AS exact, x LIKE 'B%' AS alike, lower(x) FROM t",
    "SELECT e::text AS label, count(*) FROM t WHERE e IN ('low'::level, 'high') GROUP BY e ORDER BY 1",
    "SELECT a.id, coalesce(b.e, 'low') || '!' AS label FROM t a LEFT JOIN t b ON a.e = b.e",
    "SELECT jsonb_object_agg(e, r) FROM t WHERE e <> 'low' OR e = ANY ('{low}')",
    "SELECT lower(y), count(*), count(DISTINCT y) AS once FROM t, unnest(ARRAY[x, 'ANN']) y GROUP BY y",
    "SELECT y::text, count(*) OVER (PARTITION BY y) FROM t, unnest(ARRAY[x, 'ANN']) y",
    "SELECT count(*) FROM (SELECT i + '15 hours' FROM t UNION SELECT '1 day') x",
    "SELECT a = '10.0.0.1/32' AS host, a <> '10.0.0.1/24' AS net, a IN ('::1', '10.0.0.1/32') AS listed, \
     r IN (9.8, 0.15) AS found FROM t",
];

pub fn with_captured_table() -> World {
    with_types(&TYPES)
}

fn with_types(types: &[(&str, PostgresType)]) -> World {
    let declared = "t (id INT PRIMARY KEY, r DOUBLE, i TEXT, j TEXT, c TEXT, x TEXT, e TEXT, u TEXT, a TEXT, \
                    z TIMESTAMP)";
    let mut world = world([declared], 1);
    let postgres_types = types.iter().map(|&(name, ty)| (name.to_owned(), ty)).collect();
    let capture = Some(Capture {
        source: "SHOP".to_owned(),
        declared_offset: 0,
        postgres_types,
        rules: Default::default(),
    });
    let table = Collection { capture, ..world.catalog.collection("T").expect("the table").clone() };

    let change = Change::Create { source: table.into(), query: None, replace: true };
    world.catalog.apply(&Command::from(change)).expect("the columns are the same");
    world
}

#[test]
fn columns_have_the_types_of_their_database() {
    let mut world = with_captured_table();
    let mut oracle = Oracle::default();
    oracle.execute("CREATE EXTENSION IF NOT EXISTS citext");
    oracle.execute("CREATE TYPE pg_temp.level AS ENUM ('low', 'high')");
    oracle.create_table(
        "t (id INT PRIMARY KEY, r REAL, i INTERVAL, j JSONB, c CHAR(4), x CITEXT, e level, \
         u UUID, a INET, z TIMESTAMPTZ)",
    );
    for (id, row) in ROWS.into_iter().enumerate() {
        oracle.insert("t", row);
        world.produce("t", record(id, Some(row))).unwrap();
    }

    for (query, number) in QUERIES.into_iter().zip(1..) {
        let mut view = View::create(&world, query).expect(query);
        ROWS.into_iter().enumerate().for_each(|(id, row)| view.send("t", id, Some(row)));
        let (rows, _) = view.read();
        oracle.expect(&format!("query {number}"), query, &["true".into()], &view.columns, &rows);

        let selected = select(&world, &format!("({query})"), usize::MAX).expect(query);
        let [selected, rows] =
            [selected, rows].map(|it| sorted(it.iter().map(String::as_str), &view.columns));
        assert_eq!(selected, rows, "{query}");
    }
    oracle.check("captured.digests");
}

#[test]
fn a_uuid_has_the_spellings_of_postgresql() {
    let mut world = with_captured_table();
    world.produce("t", record(2, Some(ROWS[2]))).unwrap();
    for (text, is_valid) in [
        ("{a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11}", true),
        ("a0ee-bc99-9c0b-4ef8-bb6d-6bb9-bd38-0a11", true),
        ("{A0EEBC99-9c0b4ef8-bb6d6bb9-bd380a11}", true),
        ("{a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", false),
        ("a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11-", false),
        ("a0-eebc999c0b4ef8bb6d6bb9bd380a11", false),
    ] {
        let rows = select(&world, &format!("(SELECT id FROM t WHERE u = '{text}')"), usize::MAX);
        assert_eq!(rows.ok().map(|it| it.len()), is_valid.then_some(1), "{text}");
    }
}

#[test]
fn every_date_compares_with_a_timestamp() {
    let mut world = world(["t (id INT PRIMARY KEY, d DATE)"], 1);
    // As a source writes `-infinity`, 44 BC, 2024-02-29, a day after the year 9999, and `infinity`.
    let days = [-2_147_472_691, -735_160, 19_782, 3_000_000, 2_146_033_979];
    for (id, day) in days.into_iter().enumerate() {
        world.produce("t", record(id, Some(&format!(r#"{{"d":{day}}}"#)))).unwrap();
    }

    for (condition, count) in [
        ("d = TIMESTAMP '2024-02-29'", 1),
        ("d < TIMESTAMP '2024-02-29 01:00'", 3),
        ("d > TIMESTAMPTZ '2024-02-29'", 2),
        ("d = TIMESTAMP 'infinity'", 1),
        ("CASE WHEN id = 0 THEN d::timestamp AT TIME ZONE 'Asia/Tokyo' = '-infinity' END", 1),
    ] {
        let query = format!("(SELECT id FROM t WHERE {condition})");
        assert_eq!(select(&world, &query, usize::MAX).expect(&query).len(), count, "{query}");
    }
}

#[test]
fn the_removal_of_a_former_key_deletes_no_row_of_a_push_query() {
    let mut session = Session::new();
    session.world = with_captured_table();
    session.run("SELECT id FROM t EMIT CHANGES;");
    assert_eq!(session.run("send t 1 {}"), ["push: 1"]);
    assert_eq!(session.run("send t 1 - #__headwater.repair.former.key=-"), [""; 0]);
    assert_eq!(session.run("send t 1 -"), ["push: 1 (tombstone)"]);
}

#[test]
fn an_unknown_order_is_refused_where_it_affects_the_rows() {
    let world = with_captured_table();
    for query in [
        "SELECT id FROM t WHERE e > 'low'",
        "SELECT id FROM t WHERE a > '9.0.0.1'",
        "SELECT max(e) FROM t",
        "SELECT greatest(e, 'low') FROM t",
        "SELECT id FROM t ORDER BY e LIMIT 1",
        "SELECT DISTINCT ON (c) id FROM t ORDER BY c, e",
        "SELECT rank() OVER (ORDER BY e) FROM t",
        "SELECT array_agg(id ORDER BY e) FROM t",
    ] {
        let error = View::create(&world, query).err().expect(query);
        assert!(error.message.contains("knows the order"), "{error}");
    }

    View::create(&world, "SELECT DISTINCT ON (e) e, ARRAY[e] FROM t ORDER BY e, id").unwrap();
}

#[test]
fn an_enum_of_mysql_is_text_except_as_a_sort_key() {
    let stored = serde_json::from_str(r#""MysqlEnum""#).unwrap();
    let worlds = [with_types(&[("E", stored)]), with_types(&[])];

    for query in [
        "SELECT upper(e), e || e AS twice, coalesce(e, x) FROM t WHERE e > 'i' OR e LIKE 'h%'",
        "SELECT min(e), count(DISTINCT e), string_agg(DISTINCT e, ',') FROM t WHERE e IN ('low', 'high')",
        "SELECT e, count(*), length(e), CASE e WHEN 'low' THEN x ELSE e END AS c FROM t GROUP BY e, x",
        "SELECT e FROM t WHERE e IN (SELECT e FROM t) UNION SELECT x FROM t",
        "SELECT e, a.id FROM t a JOIN t b USING (e) ORDER BY e::text LIMIT 1",
    ] {
        let [of_enum, of_text] = worlds.each_ref().map(|world| {
            let mut view = View::create(world, query).expect(query);
            ROWS.into_iter().enumerate().for_each(|(id, row)| view.send("t", id, Some(row)));
            let (rows, _) = view.read();
            sorted(rows.iter().map(String::as_str), &view.columns)
        });
        assert!(!of_text.is_empty(), "{query}");
        assert_eq!(of_enum, of_text, "{query}");
    }

    for query in [
        "SELECT id FROM (SELECT * FROM t) s ORDER BY e LIMIT 1",
        "SELECT rank() OVER (ORDER BY e) FROM t",
        "SELECT string_agg(e, ',' ORDER BY e) FROM t",
    ] {
        let error = View::create(&worlds[0], query).err().expect(query);
        assert!(error.message.contains("knows the order"), "{error}");
    }
}

#[test]
fn a_replaced_view_keeps_the_types_that_other_views_read() {
    let mut world = with_captured_table();
    world.execute("CREATE MATERIALIZED VIEW v AS SELECT r FROM t").unwrap();
    world.execute("CREATE MATERIALIZED VIEW w AS SELECT r FROM v").unwrap();

    let replace = |column| {
        world.plan(&format!("CREATE OR REPLACE MATERIALIZED VIEW v AS SELECT {column} AS r FROM t"))
    };
    assert!(replace("-r").is_ok());
    assert!(replace("r / 3").is_err_and(|error| error.message.contains("W reads the column R")));
}
