//! Compares the order of collated texts and of enums with PostgreSQL's.

use headwater_sql::{
    Capture, Change, Collation, Collection, ColumnOrder, Command, DatabaseRules, PostgresType,
};

use super::indexes::{compare, create_index};
use super::oracle::{Oracle, sorted};
use super::view::{View, record, select, world};
use crate::world::World;

const LABELS: [&str; 3] = ["low", "mid, or so", "high"];
const NAMES: [&str; 9] = ["alice", "Bob", "Émile", "Zoe", "bob", "Åke", "a b", "ab", "ALICE"];

/// `s` is English, `v` Swedish, `c` an English CHAR(6), `x` without regard to case, and `e` an enum.
const QUERIES: [&str; 22] = [
    "SELECT s FROM t ORDER BY s LIMIT 4",
    "SELECT v FROM t ORDER BY v DESC LIMIT 2",
    r#"SELECT s FROM t ORDER BY s COLLATE "C" LIMIT 4"#,
    r#"SELECT min(s) AS s, max(v) AS v, max(c) AS c, max(s COLLATE "sv-x-icu") AS swedish, max(upper(s)) AS big FROM t"#,
    "SELECT id, s < 'M' AS early, v BETWEEN 'Z' AND 'Ö' AS late, c >= 'bob' AS padded, (s, id) > ('bob', 1) AS later FROM t",
    "SELECT id, greatest(s, 'b') AS most, least(c, 'Bob') AS least FROM t",
    "SELECT string_agg(s, ',' ORDER BY s DESC) AS listed, array_agg(DISTINCT v) AS once FROM t",
    "SELECT mode() WITHIN GROUP (ORDER BY s) AS usual, percentile_disc(0.5) WITHIN GROUP (ORDER BY v) AS middle FROM t",
    "SELECT s, rank() OVER (ORDER BY s) AS place, min(s) OVER (PARTITION BY e) AS first FROM t",
    "SELECT DISTINCT ON (e) e::text, s FROM t ORDER BY e, s",
    "SELECT id FROM t WHERE s > ALL (SELECT s FROM t WHERE id < 3)",
    "SELECT ARRAY(SELECT name FROM (SELECT s || '!' AS name FROM t UNION SELECT 'Zed') u ORDER BY name) AS names FROM t WHERE id = 0",
    "SELECT id FROM t WHERE e > 'low' AND e <= 'mid, or so'",
    "SELECT min(e)::text AS least, max(e)::text AS most, string_agg(e::text, '/' ORDER BY e DESC) AS listed FROM t",
    "SELECT id, greatest(e, 'mid, or so')::text AS raised FROM t ORDER BY e DESC, id LIMIT 4",
    "SELECT id FROM t ORDER BY e FETCH FIRST 1 ROW WITH TIES",
    "SELECT id, x = 'BOB' AS equal, x IN ('zoe', 'Alice') AS listed, x >= 'BOB' AS later FROM t",
    "SELECT a.id, b.id AS other FROM t a JOIN t b ON a.x = b.x",
    "SELECT lower(x) AS name, count(*), (SELECT count(DISTINCT x) FROM t) AS total FROM t GROUP BY x",
    "SELECT id, rank() OVER (ORDER BY x) AS place, count(*) OVER (PARTITION BY x) AS equals FROM t",
    "SELECT id, (SELECT count(*) FROM t b WHERE b.x = a.x) AS equals FROM t a",
    r#"SELECT lower(s COLLATE "C") AS plain, s COLLATE "C" ILIKE 'É%' AS same, s COLLATE "C" ILIKE 'é%' AS other, s ILIKE 'é%' AS any, upper(s COLLATE "tr-x-icu") AS dotted, lower(s COLLATE "tr-x-icu") AS dotless, upper(s || 'ß') AS longer FROM t"#,
];

fn collation(locale: &str, is_deterministic: bool, is_default: bool) -> Collation {
    Collation { locale: locale.to_owned(), is_deterministic, is_default }
}

fn row(id: usize) -> String {
    let (name, label) = (NAMES[id], LABELS[id % LABELS.len()]);
    format!(r#"{{"id":{id},"s":"{name}","v":"{name}","c":"{name:6}","x":"{name}","e":"{label}"}}"#)
}

fn declare(world: &mut World, rules: DatabaseRules) {
    let types = [("C", PostgresType::Char), ("E", PostgresType::Enum)];
    let postgres_types = types.map(|(name, ty)| (name.to_owned(), ty)).into();
    let capture = Capture { source: "SHOP".to_owned(), declared_offset: 0, postgres_types, rules };
    let table = world.catalog.collection("T").expect("the table").clone();

    let source = Collection { capture: Some(capture), ..table }.into();
    let change = Change::Create { source, query: None, replace: true };
    world.catalog.apply(&Command::from(change)).expect("the columns are the same");
}

fn rules(default_locale: &str) -> DatabaseRules {
    let default = collation(default_locale, true, true);
    let mut rules = DatabaseRules::new(Some("Europe/Berlin".to_owned()), Some(default));
    rules.column_orders.extend([
        ("V".to_owned(), ColumnOrder::Collation(collation("sv", true, false))),
        ("X".to_owned(), ColumnOrder::Collation(collation("und-u-ks-level2", false, false))),
        ("E".to_owned(), ColumnOrder::Labels(LABELS.map(str::to_owned).into())),
    ]);
    rules
}

fn with_rules(rules: DatabaseRules) -> World {
    let mut world = world(["t (id INT PRIMARY KEY, s TEXT, v TEXT, c TEXT, x TEXT, e TEXT)"], 1);
    declare(&mut world, rules);
    world
}

fn filled(mut world: World) -> World {
    (0..NAMES.len())
        .for_each(|id| world.produce("t", record(id, Some(&row(id)))).expect("a valid row"));
    world
}

fn first_names(world: &World, query: &str) -> String {
    select(world, query, usize::MAX)
        .expect(query)
        .concat()
        .replace(r#"{"S":""#, "")
        .replace("\"}", " ")
}

#[test]
fn texts_and_enums_sort_as_in_postgresql() {
    let world = filled(with_rules(rules("en-US")));
    let mut oracle = Oracle::default();
    oracle.execute("CREATE TYPE pg_temp.level AS ENUM ('low', 'mid, or so', 'high')");
    oracle.execute(
        "CREATE COLLATION pg_temp.any_case (provider = icu, locale = 'und-u-ks-level2', \
         deterministic = false)",
    );
    oracle.create_table(
        r#"t (id INT PRIMARY KEY, s TEXT COLLATE "en-US-x-icu", v TEXT COLLATE "sv-x-icu",
           c CHAR(6) COLLATE "en-US-x-icu", x TEXT COLLATE pg_temp.any_case, e level)"#,
    );
    (0..NAMES.len()).for_each(|id| oracle.insert("t", &row(id)));

    for (query, number) in QUERIES.into_iter().zip(1..) {
        let mut view = View::create(&world, query).unwrap_or_else(|it| panic!("{query}: {it}"));
        view.send("t", 0, Some(r#"{"id":0,"s":"zzz","v":"a","c":"zzz","x":"zzz","e":"high"}"#));
        (0..NAMES.len()).rev().for_each(|id| view.send("t", id, Some(&row(id))));
        let (rows, _) = view.read();
        oracle.expect(&format!("query {number}"), query, &["true".into()], &view.columns, &rows);

        let selected = select(&world, &format!("({query})"), usize::MAX).expect(query);
        let [selected, rows] =
            [selected, rows].map(|it| sorted(it.iter().map(String::as_str), &view.columns));
        assert_eq!(selected, rows, "{query}");
    }
    oracle.check("collations.digests");
    assert_eq!(*world.registry.notices.lock().unwrap(), [""; 0]);
}

#[test]
fn a_constant_that_is_no_label_is_refused_until_a_record_has_it() {
    let world = filled(with_rules(rules("en-US")));
    let queries = |condition: &str| {
        let query = format!("SELECT id FROM t WHERE {condition}");
        [
            format!("({query})"),
            format!("{query} EMIT CHANGES"),
            format!("CREATE MATERIALIZED VIEW v AS {query}"),
            query,
        ]
    };
    let unknown =
        ["e = 'top'", "'top' <> e", "e NOT IN ('low', 'top')", "e IS DISTINCT FROM 'top'"];

    let of_views = ["e < 'top'", "e = ANY ('{low,top}')", "coalesce(e, 'top') = 'low'"];
    let of_views = of_views.map(|condition| queries(condition)[0].clone());
    for query in unknown.into_iter().flat_map(queries).chain(of_views) {
        let refusal = world.plan(&query).expect_err(&query).message;
        assert!(refusal.contains("'top' is not a label"), "{query}: {refusal}");
    }
    for query in ["e = 'mid, or so'", "e::text = 'top'", "s = 'top'"].into_iter().flat_map(queries)
    {
        world.plan(&query).expect(&query);
    }
    let listed = "(SELECT id FROM t WHERE e = ANY ('{high}') AND id < 3)";
    assert_eq!(select(&world, listed, usize::MAX).unwrap(), [r#"{"ID":2}"#]);

    let schema = r#"{"type":"record","name":"R","fields":[{"name":"e","type":{"type":"string",
        "connect.name":"io.debezium.data.Enum","connect.parameters":{"allowed":"low,top,high"}}}]}"#;
    let schema = headwater_schema::Schema::parse(headwater_schema::SchemaType::Avro, schema, &[]);
    world.registry.add("t-value", None, &schema.unwrap()).unwrap();
    for query in unknown.into_iter().flat_map(queries) {
        world.plan(&query).expect(&query);
    }
}

/// The views' planner is compared with the databases, and parentheses select it.
#[test]
fn the_queries_of_streams_have_the_same_order_or_are_refused() {
    let mut rules = rules("en-US");
    for loose in ["und-u-ks-level2", "mysql:utf8mb4_general_ci"] {
        let order = ColumnOrder::Collation(collation(loose, false, false));
        rules.column_orders.insert("X".to_owned(), order);
        let world = filled(with_rules(rules.clone()));
        // Only the planner of streams has UNIX_DATE.
        let input = "(SELECT * FROM t WHERE UNIX_DATE() >= 0) t";

        let like = loose.contains(':').then_some("SELECT id FROM t WHERE x LIKE 'a%' ORDER BY 1");
        for query in like.into_iter().chain([
            "SELECT DISTINCT s FROM t ORDER BY s",
            r#"SELECT v FROM t ORDER BY v DESC, s COLLATE "C""#,
            "SELECT min(s) a, max(v) b, max(upper(s)) c, count(DISTINCT x) d FROM t",
            "SELECT s < 'M' a, v BETWEEN 'Z' AND 'Ö' b, greatest(s, 'b') c FROM t ORDER BY id",
            r#"SELECT x = 'BOB' a, x IN ('zoe') b, x COLLATE "C" = 'bob' c FROM t ORDER BY id"#,
            "SELECT string_agg(s, ',' ORDER BY v DESC) a FROM t",
            "SELECT id, row_number() OVER (ORDER BY s) n FROM t ORDER BY id",
        ]) {
            let [found, expected] =
                [query.replace("FROM t", &format!("FROM {input}")), format!("({query})")]
                    .map(|query| select(&world, &query, usize::MAX).expect(&query));
            assert_eq!(found, expected, "{query}");
        }

        let mut world = world;
        let stream = "CREATE STREAM u (k TEXT) WITH (kafka_topic='u', format='JSON', partitions=1)";
        world.execute(stream).unwrap();
        for query in [
            "SELECT x@, count(*) FROM t GROUP BY x@",
            "SELECT id FROM t WHERE e@ > 'low'",
            "SELECT id FROM t WHERE c@ = 'Bob'",
            "SELECT id FROM t WHERE strpos(x@, 'o') > 0",
            "SELECT id, topk(s@, 2) FROM u JOIN t ON length(k) = id GROUP BY id",
            "SELECT id FROM u JOIN (SELECT id, x FROM t) t ON k = x@",
        ] {
            let plan = |collate| world.plan(&(query.replace('@', collate) + " EMIT CHANGES"));
            assert!(plan("").unwrap_err().message.contains(r#"COLLATE "C""#), "{query}");
            let remedied = plan(r#" COLLATE "C""#).err().map(|error| error.message);
            assert!(remedied.as_ref().is_none_or(|it| it.contains("PRIMARY KEY")), "{remedied:?}");
        }
    }
}

#[test]
fn the_readers_of_a_view_and_its_constants_have_the_order_of_the_database() {
    let mut world = with_rules(rules("en-US"));
    world.execute("CREATE MATERIALIZED VIEW w AS SELECT id, s, v, e FROM t").unwrap();
    let index = world.plan_index("CREATE INDEX ON w (s)");
    world.catalog.create_index(index).unwrap();
    let world = filled(world);

    assert_eq!(first_names(&world, "SELECT s FROM w ORDER BY s LIMIT 3"), "a b ab Åke ");
    assert_eq!(first_names(&world, "SELECT s FROM w ORDER BY v DESC LIMIT 2"), "Åke Zoe ");
    assert_eq!(first_names(&world, "SELECT s FROM w ORDER BY e DESC, id LIMIT 1"), "Émile ");
    assert_eq!(first_names(&world, "SELECT least('a', 'B') AS s FROM w LIMIT 1"), "a ");

    // The index has the order of the collation, so it serves no range of bytes.
    let uses_index = |clause: &str| {
        let planned = world.plan(&format!("SELECT s FROM w {clause}")).unwrap();
        matches!(planned, headwater_sql::Planned::Select(it) if it.inputs[0].index.is_some())
    };
    assert!(uses_index("WHERE s = 'Bob'") && !uses_index(r#"WHERE s COLLATE "C" > 'M'"#));
    assert!(uses_index("WHERE s > 'M'") && uses_index("ORDER BY s LIMIT 2"));
}

#[test]
fn a_stored_view_keeps_the_order_of_bytes_until_it_is_replaced() {
    let least = |mut view: View| {
        (0..NAMES.len()).for_each(|id| view.send("t", id, Some(&row(id))));
        view.read().0.concat()
    };

    let statement = "MATERIALIZED VIEW v AS SELECT min(s) AS s FROM t";
    let mut world = with_rules(DatabaseRules::default());
    let json = View::of_statement(&world, &format!("CREATE {statement}")).unwrap().json;
    let stored = json.replace(r#","uses_collations":true"#, "");
    world.apply(&stored).unwrap();
    world.topics.entry("V".to_owned()).or_default();
    declare(&mut world, rules("en-US"));

    let next = View::of_statement(&world, &format!("CREATE OR REPLACE {statement}")).unwrap();
    assert_eq!(least(View::load(&world, stored)), r#"{"S":"ALICE"}"#);
    assert_eq!(least(next), r#"{"S":"a b"}"#);
}

#[test]
fn a_stored_view_whose_like_ignores_the_collation_of_mysql_is_outdated() {
    let mut of_mysql = DatabaseRules::default();
    let order = ColumnOrder::Collation(collation("mysql:utf8mb4_general_ci", false, false));
    of_mysql.column_orders.insert("S".to_owned(), order);

    for (condition, is_outdated) in
        [("s LIKE 'a%'", true), ("s LIKE '1%'", false), ("v LIKE 'a%'", false)]
    {
        // Without the rules, the plan is that of format 4.
        let mut world = with_rules(DatabaseRules::default());
        let json =
            View::create(&world, &format!("SELECT id FROM t WHERE {condition}")).unwrap().json;
        world.apply(&json.replace(r#","has_large_rows":true"#, "")).unwrap();
        declare(&mut world, of_mysql.clone());
        world.topics.entry("V".to_owned()).or_default();

        let outdated =
            |world: &World| world.catalog.outdated(world.catalog.materializer("V").unwrap());
        assert_eq!(outdated(&world).is_some(), is_outdated, "{condition}");
        if let Some(found) = outdated(&world) {
            world.execute(&found.replacement).unwrap();
            world.catalog.complete_replacements().unwrap();
            assert_eq!(outdated(&world), None);
        }
    }
}

#[test]
fn a_stored_reader_without_collations_allows_its_input_another_unique_key() {
    let mut world = with_rules(DatabaseRules::default());
    world.execute("CREATE MATERIALIZED VIEW w AS SELECT id, s FROM t").unwrap();
    let json = View::create(&world, "SELECT s FROM w").unwrap().json;
    world.apply(&json.replace(r#","uses_collations":true"#, "")).unwrap();
    world.topics.entry("V".to_owned()).or_default();

    world.plan("CREATE OR REPLACE MATERIALIZED VIEW w AS SELECT id / 2 AS id, s FROM t").unwrap();
}

#[test]
fn other_sort_keys_and_a_new_label_stop_a_view() {
    let world = with_rules(rules("en-US"));
    let json = View::create(&world, "SELECT min(s) FROM t").unwrap().json;
    let with_other_keys = json.replace(r#"{"String":"en-US"}"#, r#"{"String":"sv-SE"}"#);
    let command: Command = serde_json::from_str(&with_other_keys).unwrap();
    let built =
        command.query().unwrap().plan.build("app", &world.host, headwater_sql::WriteLimits::NONE);
    assert!(built.is_err_and(|error| error.message.contains("other sort keys")));

    for (query, stops) in
        [("SELECT max(e) FROM t", true), ("SELECT e FROM t WHERE e <> 'low'", false)]
    {
        let mut view = View::create(&world, query).unwrap();
        let sent = view.driver.send_raw("t", record(1, Some(&row(0).replace("low", "urgent"))));
        let outcome = format!("{sent:?} {:?}", view.driver.take_unusable());
        assert_eq!(outcome.contains("new label"), stops, "{outcome}");
    }
}

#[test]
fn what_cannot_have_the_result_of_the_database_is_refused() {
    let world = with_rules(rules("English_United States.1252"));
    for (query, reason) in [
        ("SELECT id FROM t WHERE x LIKE 'a%'", "nondeterministic"),
        ("SELECT string_agg(DISTINCT x, ',') FROM t", "nondeterministic"),
        ("SELECT id FROM t WHERE x = v", "nondeterministic"),
        ("SELECT (SELECT count(*) FROM t b WHERE b.s = a.x) FROM t a", "different collations"),
        ("SELECT min(v || x) FROM t", "several collations"),
        ("SELECT min(s) FROM t", "the collation English_United States.1252"),
        (r#"SELECT id FROM t WHERE s COLLATE "C" < ANY (SELECT v FROM t)"#, "several collations"),
        ("SELECT min(s COLLATE ci) FROM t", "the collation \"CI\""),
    ] {
        let error = View::create(&world, query).err().expect(query);
        assert!(error.message.contains(reason), "{query}: {error}");
    }

    let notices = |statement: &str| {
        world.plan(&format!("CREATE MATERIALIZED VIEW v {statement}")).expect(statement);
        std::mem::take(&mut *world.registry.notices.lock().unwrap()).concat()
    };
    assert_eq!(notices("AS SELECT s FROM t WHERE to_timestamp(id) > now()"), "");
}

#[test]
fn an_index_has_the_order_and_the_equality_of_its_collation() {
    let mut world = with_rules(rules("en-US"));
    world.execute("CREATE MATERIALIZED VIEW w AS SELECT * FROM t").unwrap();
    let mut world = filled(world);
    for column in ["s", "v DESC", "c", "x", "e"] {
        create_index(&mut world, &format!("CREATE INDEX ON w ({column})")).unwrap();
    }

    // `compare` checks the rows against a scan, and counts them and the records that were read.
    for (clauses, counts) in [
        ("s = 'bob'", (1, 1)),
        ("s IN ('Zoe', 'alice') OR s IS NULL", (2, 2)),
        ("s > 'b' AND s < 'F'", (3, 3)),
        ("v > 'Zoe'", (1, 1)),
        ("true ORDER BY s LIMIT 1", (1, 2)),
        ("c = 'bob '", (1, 1)),
        ("c >= 'Émile'", (2, 2)),
        ("x = 'BOB'", (2, 2)),
        (r#"x COLLATE "C" = 'Bob'"#, (1, 2)),
        ("x > 'BOB'", (2, 2)),
        ("e = 'low'", (3, 3)),
    ] {
        let query = format!("SELECT * FROM w WHERE {clauses}");
        assert_eq!(compare(&world, &query), Some(counts), "{query}");
    }
    assert_eq!(compare(&world, r#"SELECT * FROM w WHERE s COLLATE "C" > 'b'"#), None);
}

#[test]
fn a_text_key_is_not_taken_for_the_label_of_an_enum() {
    let mut world = world(["t (id TEXT PRIMARY KEY, e TEXT)"], 1);
    declare(&mut world, rules("en-US"));
    world.produce("t", record(r#""one""#, Some(r#"{"e":"low"}"#))).unwrap();

    let rows = select(&world, "(SELECT id FROM t ORDER BY e)", usize::MAX).unwrap();
    assert_eq!(rows, [r#"{"ID":"one"}"#]);
}
