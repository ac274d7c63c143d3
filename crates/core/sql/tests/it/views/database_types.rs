//! Tests the captured columns whose texts do not compare as PostgreSQL's TEXT does.

use headwater_sql::{
    Capture, Change, Collation, Collection, ColumnOrder, Command, DatabaseRules, PostgresType,
};

use super::oracle::{Oracle, sorted};
use super::view::{View, record, select, world};
use crate::upgrade::assert_written_as_stored;
use crate::world::World;

const TABLE: &str = "t (id INT PRIMARY KEY, ip TEXT, net TEXT, span TEXT, store TEXT, x TEXT, \
                     c TEXT, s TEXT, tags ARRAY<TEXT>, ips ARRAY<TEXT>, names ARRAY<TEXT>, \
                     codes ARRAY<TEXT>)";

/// The HSTORE of each row is JSON in the topic, and PostgreSQL gets it separately.
const ROWS: [&str; 3] = [
    r#"{"id":0,"ip":"10.0.0.1","net":"10.0.0.1/32","x":"Ann","s":"Bob","tags":["high","low"],"ips":["10.0.0.1","::a"],"names":["Ann","BOB"],"codes":["a  ","bc "]}"#,
    r#"{"id":1,"ip":"10.0.0.0/8","net":"10.0.0.0/8","x":"bob","s":"bob ","tags":["mid"],"ips":["10.0.0.0/8"],"names":["ann","Bob"],"codes":["a  "]}"#,
    r#"{"id":2,"ip":"::1","net":"::2/128","span":"[1,6)","s":"Émile","tags":[]}"#,
];
const STORE: &str = r#""store":"{\"a\":\"1\",\"b\":null}","id""#;

const QUERIES: [&str; 21] = [
    "SELECT id, ip::text AS host, net::text AS network, concat(ip) AS printed, ip = net AS same FROM t",
    "SELECT a.id, b.id AS other FROM t a JOIN t b ON a.ip = b.net",
    "SELECT coalesce(ip, NULL::inet)::text AS host FROM t WHERE ip <> '10.0.0.1/32'",
    "SELECT min(tag)::text AS least, string_agg(tag::text, ',' ORDER BY tag DESC) AS listed FROM t, unnest(tags) tag",
    "SELECT id, tags[1] > 'low' AS urgent, 'low' = ANY (tags) AS has, tags @> '{mid}' AS contains, \
     tags = '{}' AS empty, array_position(tags, 'low') AS place, array_to_string(tags, '/') AS path FROM t",
    "SELECT id, coalesce(tags, '{}'::pg_temp.level[])::text[] AS labels FROM t",
    "SELECT id, store OPERATOR(public.->) 'a'::text AS a, store -> 'b' AS b, store ? 'b' AS has FROM t",
    "SELECT id, x OPERATOR(public.=) 'ANN'::public.citext AS equal, x OPERATOR(public.~~) 'B%'::public.citext AS alike FROM t",
    "SELECT id, '10.0.0.1/32' = ANY (ips) AS has, net = ANY (ips) AS own, ips @> '{0::A/128}' AS contains, \
     array_position(ips, '::0a') AS place, cardinality(array_remove(ips, '::A')) AS rest FROM t",
    "SELECT id, rank() OVER (ORDER BY tags) AS by_label, \
     rank() OVER (ORDER BY ARRAY[x::text COLLATE \"en-US-x-icu\", 'a'] DESC) AS by_text, \
     ARRAY[s COLLATE \"en-US-x-icu\"] < ARRAY['f'] AS early FROM t",
    "SELECT public.uuid_generate_v5(public.uuid_ns_dns(), s) AS a, uuid_generate_v3(uuid_ns_url(), s) AS b, \
     uuid_generate_v5(uuid_ns_oid(), x::text) AS c, uuid_generate_v5(uuid_ns_x500(), '') AS d FROM t",
    "SELECT id, host(net::inet), ip <<= net AS within, masklen(ips[1]), rank() OVER (ORDER BY net) FROM t",
    "SELECT id, span = '[1,5]' AS same, span @> id AS has, upper(span), span && '[5,9]' AS meets FROM t",
    "SELECT id, 'ann' = ANY (names) AS has, x = ANY (names) AS own, s = ANY (names) AS exact, names @> '{BOB}' AS contains, \
     names && ARRAY[x] AS meets, names = '{ann,bob}' AS same, array_position(names, 'bob') AS place, x = ANY ('{BOB}') AS listed FROM t",
    "SELECT id, 'a' = ANY (codes) AS has, codes @> '{bc}' AS contains, codes = '{a,\"bc  \"}' AS same, codes[1] = 'a' AS first, \
     array_position(codes, 'bc') AS place, array_to_string(codes, '/') AS path, length(codes[1]), to_jsonb(codes) AS list FROM t",
    "SELECT lower(name), count(*) FROM t, unnest(names) name GROUP BY name",
    "SELECT count(*), count(DISTINCT names) AS lists FROM t GROUP BY names",
    "SELECT code || '.' AS code, count(*) FROM t, unnest(codes) code WHERE code < 'b' GROUP BY code",
    "SELECT name::text, rank() OVER (ORDER BY name), name < 'B' AS early, left(name, 2) || name AS twice FROM t, unnest(names) name",
    "SELECT string_agg(name, ',' ORDER BY name DESC, id), array_agg(id ORDER BY name, id DESC) FROM t, unnest(names) name",
    r#"SELECT coalesce((tags[1])::pg_temp.level, NULL::level)::"text" AS label, x = 'ANN'::"public"."citext" AS same FROM t"#,
];

fn row(id: usize) -> String {
    ROWS[id].replacen(r#""id""#, STORE, 1)
}

/// The column `s` has this collation of MySQL, unless the name is empty.
fn with_collation(mysql_name: &str) -> World {
    let mut world = world([TABLE], 1);
    let mut rules = DatabaseRules::default();
    let mut postgres_types = std::collections::BTreeMap::from([
        ("X".to_owned(), PostgresType::Citext),
        ("C".to_owned(), PostgresType::Char),
    ]);

    for (column, name) in
        [("IP", "INET"), ("NET", "CIDR"), ("SPAN", "INT4RANGE"), ("STORE", "HSTORE")]
    {
        postgres_types.insert(column.to_owned(), PostgresType::Opaque);
        rules.column_orders.insert(column.to_owned(), ColumnOrder::Opaque(name.to_owned()));
    }
    for (column, name) in [("IPS", "INET"), ("NAMES", "CITEXT"), ("CODES", "BPCHAR")] {
        rules.column_orders.insert(column.to_owned(), ColumnOrder::Opaque(name.to_owned()));
    }
    let labels = ["low", "mid", "high"].map(str::to_owned).into();
    rules.column_orders.insert("TAGS".to_owned(), ColumnOrder::Labels(labels));
    if !mysql_name.is_empty() {
        let locale = format!("mysql:{mysql_name}");
        let collation = Collation { locale, is_deterministic: false, is_default: false };
        rules.column_orders.insert("S".to_owned(), ColumnOrder::Collation(collation));
    }

    let capture = Capture { source: "SHOP".to_owned(), declared_offset: 0, postgres_types, rules };
    let table = world.catalog.collection("T").expect("the table").clone();
    let source = Collection { capture: Some(capture), ..table }.into();
    let change = Change::Create { source, query: None, replace: true };
    world.catalog.apply(&Command::from(change)).expect("the columns are the same");

    (0..ROWS.len()).for_each(|id| world.produce("t", record(id, Some(&row(id)))).expect("a row"));
    world
}

/// The view of a query, and its rows. A SELECT must have the same ones.
fn run(world: &World, query: &str) -> (View, Vec<String>) {
    let mut view = View::create(world, query).unwrap_or_else(|error| panic!("{query}: {error}"));
    (0..ROWS.len()).for_each(|id| view.send("t", id, Some(&row(id))));
    let (rows, _) = view.read();

    let selected = select(world, &format!("({query})"), usize::MAX).expect(query);
    let normalized = |rows: &[String]| sorted(rows.iter().map(String::as_str), &view.columns);
    assert_eq!(normalized(&selected), normalized(&rows), "{query}");
    (view, rows)
}

fn take_warnings(world: &World) -> String {
    std::mem::take(&mut *world.registry.notices.lock().expect("not poisoned")).concat()
}

#[test]
fn addresses_arrays_of_enums_and_operators_of_extensions_equal_postgresql() {
    let world = with_collation("");
    let mut oracle = Oracle::default();
    oracle.execute("CREATE EXTENSION IF NOT EXISTS citext; CREATE EXTENSION IF NOT EXISTS hstore");
    oracle.execute(r#"CREATE EXTENSION IF NOT EXISTS "uuid-ossp""#);
    oracle.execute("CREATE TYPE pg_temp.level AS ENUM ('low', 'mid', 'high')");
    oracle.create_table(
        "t (id INT PRIMARY KEY, ip INET, net CIDR, span INT4RANGE, store HSTORE, x CITEXT, s TEXT, \
         tags level[], ips INET[], names CITEXT[], codes CHAR(3)[])",
    );
    ROWS.iter().for_each(|row| oracle.insert("t", row));
    oracle.execute("UPDATE t SET store = 'a=>1, b=>NULL'");

    for (query, number) in QUERIES.into_iter().zip(1..) {
        let (view, rows) = run(&world, query);
        oracle.expect(&format!("query {number}"), query, &["true".into()], &view.columns, &rows);
    }
    oracle.check("database-types.digests");
    assert_eq!(take_warnings(&world), "");
}

#[test]
fn what_may_differ_from_postgresql_is_refused_or_warns() {
    let world = with_collation("");
    for (query, reason) in [
        ("SELECT id FROM t WHERE span > '[1,2)'", "knows the order"),
        ("SELECT id FROM t ORDER BY store LIMIT 1", "the order of the HSTORE"),
        ("SELECT id OPERATOR(public.+) 1 FROM t", "another schema's operator"),
        ("SELECT max(names[1]) FROM t", "the order of the CITEXT"),
        ("SELECT replace(names[1], 'a', 'b') FROM t", "REPLACE for (CITEXT"),
        ("SELECT array_remove(codes, 'a') FROM t", "ARRAY_REMOVE"),
        ("SELECT current_setting('app.tenant') FROM t", "the setting"),
    ] {
        let error = View::create(&world, query).err().expect(query);
        assert!(error.message.contains(reason), "{query}: {error}");
    }

    for (query, warning) in [
        ("SELECT id FROM t WHERE store = 'a=>1'", "compared by their text"),
        ("SELECT store::text FROM t", "is JSON"),
        ("SELECT nullif(c, s) FROM t", "for a VARCHAR"),
        ("SELECT id FROM t WHERE c = s", "for a VARCHAR"),
        ("SELECT id FROM t WHERE c IN (SELECT s FROM t)", "for a VARCHAR"),
    ] {
        View::create(&world, query).expect(query);
        assert!(take_warnings(&world).contains(warning), "{query}");
    }

    for query in [
        "SELECT id FROM t WHERE c = s::text OR c = s::varchar OR c = 'a'",
        "SELECT names, cardinality(codes) FROM t WHERE names[1]::citext = 'a'",
        "SELECT id FROM t WHERE lower(names[1]) = 'a' OR codes[1]::bpchar = 'a'",
    ] {
        View::create(&world, query).expect(query);
        assert_eq!(take_warnings(&world), "", "{query}");
    }
}

#[test]
fn the_replacement_of_a_view_with_plain_elements_gives_them_their_types() {
    let query =
        "SELECT tags, ips, names, codes, names[1] AS name, 'ann' = ANY (names) AS has FROM t";
    let plain = View::create(&world([TABLE], 1), query).unwrap().json;
    let mut world = with_collation("");
    let mut command: serde_json::Value = serde_json::from_str(&plain).unwrap();
    command["change"]["Create"]["query"]["plan"]["pipeline_v2"]["source"] =
        serde_json::to_value(world.catalog.collection("T")).unwrap();
    world.apply(&command.to_string()).unwrap();
    world.topics.entry("V".to_owned()).or_default();

    let statement = format!("CREATE OR REPLACE MATERIALIZED VIEW v AS {query}");
    let [old, new] = [View::load(&world, plain), View::of_statement(&world, &statement).unwrap()]
        .map(|mut view| {
            view.send("t", 0, Some(&row(0)));
            view.read().0.concat()
        });
    assert!(old.ends_with(r#""HAS":false}"#), "{old}");
    assert_eq!(new, old.replace("false", "true"));
    assert_eq!(take_warnings(&world), "");
}

#[test]
fn texts_of_mysql_compare_by_their_collation() {
    let summary = "SELECT count(DISTINCT s) AS names, count(*) FILTER (WHERE s = 'EMILE') AS found, \
                   max(s) AS last FROM t WHERE s ILIKE '%e' OR s < 'C'";
    for (collation, expected) in [
        ("utf8mb4_0900_ai_ci", r#"{"NAMES":3,"FOUND":1,"LAST":"Émile"}"#),
        ("utf8mb4_general_ci", r#"{"NAMES":2,"FOUND":1,"LAST":"Émile"}"#),
        ("utf8mb4_bin", r#"{"NAMES":2,"FOUND":0,"LAST":"Émile"}"#),
    ] {
        let world = with_collation(collation);
        assert_eq!(run(&world, summary).1, [expected], "{collation}");
        assert_eq!(take_warnings(&world), "");
    }

    let groups = "SELECT s, count(*) AS n FROM t WHERE id < 2 GROUP BY s";
    let (view, rows) = run(&with_collation("utf8mb4_general_ci"), groups);
    assert_eq!(rows, [r#"{"S":"Bob","N":2}"#]);
    assert!(view.json.contains(r#""unique_key":[0]"#));
}

#[test]
fn what_cannot_follow_a_collation_of_mysql_is_refused_and_the_remedy_compares_bytes() {
    // `Bob` and `bob ` are equal under the collation. Each `§` gets the remedy.
    let world = with_collation("utf8mb4_general_ci");
    for (query, expected) in [
        ("SELECT string_agg(DISTINCT s§, ',') AS n FROM t", r#""Bob,bob ,Émile""#),
        ("SELECT array_agg(DISTINCT s§) AS n FROM t", r#"["Bob","bob ","Émile"]"#),
        ("SELECT mode() WITHIN GROUP (ORDER BY s§ DESC) AS n FROM t WHERE id < 2", r#""bob ""#),
        ("SELECT count(*) AS n FROM t WHERE ARRAY[s§] = ARRAY['Bob']", "1"),
        ("SELECT count(*) AS n FROM t a JOIN t b ON a.s§ IS NOT DISTINCT FROM b.s§", "3"),
        (
            "SELECT count(*) AS n FROM t a JOIN (SELECT s COLLATE \"en-x-icu\" AS s FROM t) b ON a.s§ = b.s",
            "3",
        ),
        (
            "SELECT (SELECT count(*) FROM t b WHERE b.names[1]::text§ = a.s§) AS n FROM t a WHERE id = 0",
            "0",
        ),
        (
            "SELECT (SELECT count(*) FROM t b WHERE b.s§ < a.s) AS n FROM (SELECT s§ AS s FROM t WHERE id = 1) a",
            "1",
        ),
    ] {
        let refused = query.replace('§', "");
        let error = View::create(&world, &refused).err().expect(&refused);
        assert!(error.message.contains(r#"COLLATE "C""#), "{refused}: {error}");
        assert!(select(&world, &format!("({refused})"), usize::MAX).is_err(), "{refused}");

        let rows = run(&world, &query.replace('§', r#" COLLATE "C""#)).1;
        assert_eq!(rows, [format!(r#"{{"N":{expected}}}"#)], "{query}");
    }

    // The collation of a side without groups does not matter for a key that is no text.
    let query = "SELECT g.n FROM t JOIN (SELECT id + 3 AS k, count(*) AS n FROM t GROUP BY 1) g ON \
                 g.k = length(s) WHERE id = 0";
    assert_eq!(run(&world, query).1, [r#"{"N":1}"#]);
    assert_eq!(take_warnings(&world), "");
}

#[test]
fn like_follows_a_collation_of_mysql_and_other_searches_are_refused() {
    // The texts are `Bob`, `bob ` and `Émile`. MariaDB 10.11 gives these counts.
    let patterns = ["b%", "BOB", "bob_", "e_ILÉ", "%o%", r"b\%"];
    for (collation, counts) in [
        ("utf8mb4_general_ci", [2, 1, 1, 1, 2, 0]),
        ("latin1_swedish_ci", [2, 1, 1, 1, 2, 0]),
        ("utf8mb4_uca1400_ai_ci", [2, 1, 1, 1, 2, 0]),
        ("utf8mb4_uca1400_as_cs", [1, 0, 1, 0, 2, 0]),
        ("utf8mb4_bin", [1, 0, 1, 0, 2, 0]),
    ] {
        let world = with_collation(collation);
        let count =
            |pattern| run(&world, &format!("SELECT id FROM t WHERE s LIKE '{pattern}'")).1.len();
        assert_eq!(patterns.map(count), counts, "{collation}");
        assert_eq!(take_warnings(&world), "");
    }

    for (collation, test) in [
        ("utf8mb4_0900_ai_ci", "strpos(s§, 'b') = 1"),
        ("utf8mb4_0900_ai_ci", "s§ ~ '^b'"),
        ("utf8mb4_tr_0900_ai_ci", "s§ LIKE 'b%'"),
    ] {
        let (world, query) = (with_collation(collation), format!("SELECT id FROM t WHERE {test}"));
        let error = View::create(&world, &query.replace('§', "")).err().expect(test);
        assert!(error.message.contains(r#"COLLATE "C""#), "{test}: {error}");
        assert_eq!(run(&world, &query.replace('§', r#" COLLATE "C""#)).1.len(), 1, "{test}");
    }
}

#[test]
fn an_unknown_collation_of_mysql_needs_collate() {
    let world = with_collation("utf8mb4_tr_0900_ai_ci");
    let refusal = View::create(&world, "SELECT id FROM t WHERE s = 'bob'").err().unwrap();
    assert!(refusal.message.contains(r#"add COLLATE "C""#), "{refusal}");
    assert!(run(&world, r#"SELECT id FROM t WHERE s COLLATE "C" = 'bob'"#).1.is_empty());
}

#[test]
fn stored_orders_of_columns_are_read_and_written() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/testdata/views/stored-orders.jsonl");
    let stored = std::fs::read_to_string(path).expect("the fixture");
    stored.lines().for_each(assert_written_as_stored);

    let mut view = View::load(&world([], 1), stored.lines().last().expect("a view").to_owned());
    view.send("t", 1, Some(r#"{"c":"::1","s":"ann","v":"Åke"}"#));
    view.send("t", 2, Some(r#"{"c":"::1","s":"ANN ","v":"Zoe"}"#));
    assert_eq!(view.read().0, [r#"{"C":"::1","HOST":"::1/128","NAMES":1,"LAST":"Åke"}"#]);
}

#[test]
fn the_setting_of_the_time_zone_is_that_of_the_view() {
    let statement = "CREATE MATERIALIZED VIEW v WITH (time_zone='Asia/Tokyo') AS SELECT \
                     (to_timestamp(id) AT TIME ZONE (SELECT current_setting('TIMEZONE')))::text AS at FROM t";
    let mut view = View::of_statement(&with_collation(""), statement).unwrap();
    view.send("t", 0, Some(ROWS[0]));
    assert_eq!(view.read().0, [r#"{"AT":"1970-01-01 09:00:00"}"#]);
}

#[test]
fn a_view_without_an_input_has_its_rows_once_and_ignores_its_topic() {
    let query = "SELECT n, name FROM (VALUES (1, 'low'), (2, 'high')) levels (n, name)";
    let mut view = View::create(&world([], 1), query).unwrap();
    let rows = view.read().0;
    let mut expected = rows.clone();
    expected.sort();
    assert_eq!(expected, [r#"{"N":1,"NAME":"low"}"#, r#"{"N":2,"NAME":"high"}"#]);

    view.driver.restart().expect("the changelogs are valid");
    assert_eq!(view.read(), (rows, 0));
}

#[test]
fn a_stored_view_without_an_input_has_its_rows() {
    let command = include_str!("../../../testdata/views/stored-constant-command.json");

    let mut rows = View::load(&world([], 1), command.trim_end().to_owned()).read().0;
    rows.sort();
    assert_eq!(rows, [r#"{"N":1,"NAME":"low"}"#, r#"{"N":2,"NAME":"high"}"#]);
}

#[test]
fn a_join_of_many_tables_runs() {
    const TABLES: usize = 60;
    let tables = Vec::from_iter((0..TABLES).map(|n| format!("t{n} (a{n} INT, b{n} INT)")));
    let mut world = world(tables.iter().map(String::as_str), 1);
    for (n, value) in (0..TABLES).flat_map(|n| (0..3).map(move |value| (n, value))) {
        let row = format!(r#"{{"a{n}":{value},"b{n}":{}}}"#, (value + 1) % 3);
        world.produce(&format!("t{n}"), record(0, Some(&row))).unwrap();
    }

    // Neighbours in FROM have no condition in common.
    let from = Vec::from_iter((0..TABLES).map(|n| format!("t{}", n * 7 % TABLES))).join(", ");
    let chain = Vec::from_iter((1..TABLES).map(|n| format!("b{} = a{n}", n - 1))).join(" AND ");
    let query = format!("(SELECT a59 FROM {from} WHERE {chain} AND a0 = 0)");
    assert_eq!(select(&world, &query, usize::MAX).unwrap(), [r#"{"A59":2}"#]);
}
