//! Tests which relation or topic a name means, and how the columns of a result are spelled.

use std::collections::BTreeMap;

use headwater_sql::ast::{ConnectorKind, GrantTarget, ManageAction, Statement, TableMapping};
use headwater_sql::{
    Capture, CapturedColumn, Change, ConnectorPhase, Namespace, Planned, Planner, SEARCH_PATH,
    SearchPath, SourceOrSink, Type, parse, postgres,
};
use headwater_topology::RawRecord;

use crate::views::view::select;
use crate::world::World;

fn planner(world: &World) -> Planner<'_> {
    let World { catalog, host, properties, .. } = world;
    Planner { catalog, topics: world, host, properties }
}

fn add_topic(world: &mut World, topic: &str) {
    let value = Some(br#"{"n":1}"#.to_vec());
    world
        .produce(topic, RawRecord { key: None, value, timestamp: 0, headers: Vec::new() })
        .expect("it is valid");
}

/// Adds a source whose tables have the columns `id`, `"isBanned"` and `"URL"`.
pub fn capture(world: &mut World, source: &str, tables: &str) -> Vec<String> {
    let text = format!("CREATE SOURCE {source} FROM 'postgresql://db/d' FOR TABLES ({tables})");
    let Ok(Statement::Manage(manage)) = parse(&text, &world.catalog) else { panic!("{text}") };
    let ManageAction::CreateSource { mut tables, .. } = manage.action else { panic!("{text}") };

    let columns = ["id", "isBanned", "URL"].map(|name| CapturedColumn {
        name: name.to_owned(),
        field: name.to_owned(),
        ty: Type::Integer,
        postgres_type: None,
        order: None,
        collation_name: None,
        declaration: Default::default(),
        is_key: name == "id",
    });
    let mut declared = Vec::new();
    for TableMapping { schema, table, sql_name, .. } in &mut tables {
        let topic = format!("{source}.{}.{table}", schema.get_or_insert("public".to_owned()));
        add_topic(world, &topic);
        let capture = Capture {
            source: manage.name.text.clone(),
            declared_offset: 0,
            postgres_types: BTreeMap::new(),
            rules: Default::default(),
        };
        declared.push(
            planner(world)
                .captured_table(sql_name, &topic, &columns, capture)
                .expect("it is valid"),
        );
    }

    let keys = tables.iter().map(|table| table.sql_name.clone()).collect();
    let connector = SourceOrSink {
        name: manage.name.text,
        kind: ConnectorKind::Source,
        phase: ConnectorPhase::Ready,
        token: source.to_owned(),
        cluster_id: String::new(),
        database: String::new(),
        tables,
        writes_cuts: false,
        all_tables: None,
        group: None,
        keeps_history: false,
    };
    let command = headwater_sql::Command::from(Change::PutConnector(connector.into(), declared));
    world.apply(&serde_json::to_string(&command).expect("it is valid")).expect("it is valid");
    keys
}

fn shop() -> World {
    let mut world = World::new();
    capture(&mut world, "shop", r#"orders, eu.orders, sales."Invoices", "User""#);
    world
}

/// The topic that a name reads, which both grammars must agree on, or else the refusal.
fn topic_of(world: &World, name: &str) -> String {
    let read = |text: String| match world.plan(&text) {
        Ok(Planned::Select(select)) => select.inputs[0].source.topic.clone(),
        Ok(_) => panic!("{text} is a SELECT"),
        Err(error) => error.message,
    };
    let topic = read(format!("(SELECT * FROM {name})"));
    assert_eq!(read(format!("SELECT * FROM {name} EMIT CHANGES")), topic, "{name}");
    topic
}

fn is_unknown(world: &World, name: &str) -> bool {
    topic_of(world, name).starts_with("There is no stream, table")
}

#[test]
fn a_captured_table_has_the_schema_and_the_identifier_of_its_database() {
    let world = shop();
    for (name, topic) in [
        ("orders", "shop.public.orders"),
        ("public.orders", "shop.public.orders"),
        ("shop.public.orders", "shop.public.orders"),
        (r#""shop"."public"."orders""#, "shop.public.orders"),
        ("`shop.public.orders`", "shop.public.orders"),
        ("eu.orders", "shop.eu.orders"),
        ("`EU.ORDERS`", "shop.eu.orders"),
        (r#"sales."Invoices""#, "shop.sales.Invoices"),
        (r#""orders""#, "shop.public.orders"),
        ("`ORDERS`", "shop.public.orders"),
        ("invoices", "shop.sales.Invoices"),
        (r#"public."User""#, "shop.public.User"),
    ] {
        assert_eq!(topic_of(&world, name), topic, "{name}");
        let Ok(Planned::Select(select)) = world.plan(&format!("SELECT * FROM {name}")) else {
            panic!("{name}")
        };
        assert!(select.inputs[0].source.capture.is_some(), "{name} is read as a topic");
    }
    for name in ["us.orders", "public.invoices", "eu_orders", r#""Orders""#, "other.public.orders"]
    {
        assert!(is_unknown(&world, name), "{name}");
    }
    for name in [r#""ORDERS""#, r#"public."ORDERS""#, r#""Invoices""#, r#""USER""#] {
        assert!(is_unknown(&world, name), "{name}");
    }
}

#[test]
fn a_short_key_does_not_take_the_place_of_a_dropped_view() {
    let mut world = shop();
    run(&mut world, "CREATE VIEW invoices AS SELECT id FROM orders; DROP VIEW invoices");
    assert!(is_unknown(&world, "invoices"));
    assert_eq!(topic_of(&world, "`INVOICES`"), "shop.sales.Invoices");
}

#[test]
fn a_change_reaches_only_the_relation_with_exactly_its_name() {
    let mut world = shop();
    for name in [r#""Order Totals""#, r#""DAILY""#, "weekly", r#""Totals""#, r#"staging."Totals""#]
    {
        run(&mut world, &format!("CREATE MATERIALIZED VIEW {name} AS SELECT id FROM orders"));
    }
    for name in ["order_totals", "daily", r#""WEEKLY""#, "public.daily", r#""totals""#] {
        for verb in ["DROP TABLE", "DROP VIEW", "DROP MATERIALIZED VIEW"] {
            assert!(world.execute(&format!("{verb} {name}")).is_err(), "{verb} {name}");
        }
        assert!(world.execute(&format!("ALTER TABLE {name} RENAME TO gone")).is_err(), "{name}");
    }
    for name in ["invoices", "order_totals", "public.user"] {
        let Ok(Statement::Grant(grant)) =
            parse(&format!("GRANT SELECT ON {name} TO eve"), &world.catalog)
        else {
            panic!("{name}")
        };
        let GrantTarget::Relations(keys) = grant.target else { panic!("{name}") };
        assert!(!world.catalog.has_relation(&keys[0].text), "{name}");
    }

    world.properties.insert(SEARCH_PATH.to_owned(), "staging".to_owned());
    run(&mut world, r#"DROP TABLE "Totals"; DROP TABLE IF EXISTS "Totals""#);
    assert_eq!(topic_of(&world, r#"public."Totals""#), "Totals");
    assert!(!world.catalog.has_relation("STAGING.Totals"));
}

#[test]
fn an_exact_name_in_any_scope_wins_over_one_in_another_case() {
    let world = World::new();
    for (text, expected) in [
        (r#"SELECT (SELECT id FROM (SELECT 2 AS "Id") i) FROM (SELECT 1 AS id) o"#, 1),
        (r#"SELECT (SELECT "Id" FROM (SELECT 2 AS id) i) FROM (SELECT 1 AS "Id") o"#, 1),
        (r#"SELECT (SELECT "ID" FROM (SELECT 2 AS id) i) FROM (SELECT 1 AS "ID") o"#, 1),
        (r#"SELECT (SELECT a.n FROM (SELECT 2 AS n) "A") FROM (SELECT 1 AS n) a"#, 1),
        (r#"SELECT a.n - "A".n FROM (SELECT 1 AS n) a, (SELECT 2 AS n) "A""#, -1),
        (r#"SELECT a - "A" FROM (SELECT 1 AS a, 2 AS "A") t"#, -1),
        (r#"WITH t AS (SELECT 1 AS n), "T" AS (SELECT 2 AS n) SELECT n FROM t"#, 1),
        (r#"SELECT -id AS "ID" FROM (VALUES (1), (2)) t (id) ORDER BY id LIMIT 1"#, -1),
        (r#"SELECT "Id" % 1 AS id FROM (VALUES (1), (2)) t ("Id") GROUP BY id"#, 0),
        (r#"SELECT isbanned FROM (SELECT 1 AS "isBanned") t"#, 1),
        ("SELECT count(DISTINCT j) FROM (VALUES ('[1]'::jsonb), ('[1.0]')) t (j)", 1),
        ("SELECT count(*) FROM (VALUES ('[1]'::jsonb), ('[1.0]')) t (j) GROUP BY j", 2),
    ] {
        let named = format!("SELECT n FROM ({text}) q (n)");
        assert_eq!(
            select(&world, &named, 1 << 20).expect(text),
            [format!(r#"{{"N":{expected}}}"#)]
        );
    }

    let natural = r#"SELECT * FROM (SELECT 1 AS id) a NATURAL JOIN (SELECT 2 AS "Id") b"#;
    assert!(select(&world, natural, 1 << 20).unwrap_err().message.contains("spell the column"));
}

#[test]
fn two_tables_with_one_identifier_are_told_apart_by_their_schemas() {
    let mut world = shop();
    let join = "FROM public.orders JOIN eu.orders ON public.orders.id = eu.orders.id";
    run(&mut world, &format!("CREATE MATERIALIZED VIEW v AS SELECT eu.orders.* {join}"));
    for (text, reason) in [
        (format!("SELECT orders.id {join}"), "ORDERS is ambiguous"),
        ("SELECT eu.orders.id FROM public.orders".to_owned(), "no relation EU.ORDERS"),
        ("SELECT 1 FROM orders CROSS JOIN public.orders".to_owned(), "ORDERS twice"),
        ("SELECT 1 FROM orders CROSS JOIN eu.orders orders".to_owned(), "ORDERS twice"),
    ] {
        let message = refusal(&mut world, &text);
        assert!(message.contains(reason), "{text}: {message}");
    }
}

#[test]
fn a_table_gets_a_key_with_its_schema_only_if_its_name_is_contested() {
    let mut world = World::new();
    let keys = capture(&mut world, "one", "a.t, b.t, c.u, u, c.v, c.w AS x");
    assert_eq!(keys, ["A.T", "B.T", "C.U", "U", "V", "X"]);
    assert_eq!(capture(&mut world, "two", "d.v, c.w, u AS u2"), ["D.V", "W", "U2"]);

    assert!(is_unknown(&world, "t"));
    assert_eq!(topic_of(&world, "c.w"), "two.c.w");
    assert_eq!(topic_of(&world, "public.x"), "one.c.w");
    assert_eq!(topic_of(&world, "two.public.u"), "two.public.u");
}

#[test]
fn drop_tables_takes_the_name_that_a_connector_knows() {
    let text = r#"ALTER SOURCE shop DROP TABLES (eu.orders, "User", "public.Line Items")"#;
    let Ok(Statement::Manage(manage)) = parse(text, &shop().catalog) else { panic!("{text}") };
    let ManageAction::DropTables { tables, .. } = manage.action else { panic!("{text}") };
    let names = Vec::from_iter(tables.into_iter().map(|name| name.text));
    assert_eq!(names, ["EU.ORDERS", "USER", "public.Line Items"]);
}

#[test]
fn a_database_is_accepted_unless_the_name_may_be_that_of_another_topic() {
    let mut world = shop();
    add_topic(&mut world, "other.public.orders");
    world.execute("CREATE MATERIALIZED VIEW app.public.v AS SELECT id FROM app.eu.orders").unwrap();
    assert_eq!(topic_of(&world, "other.public.orders"), "other.public.orders");
    assert_eq!(topic_of(&world, "shop.public.v"), "V");

    let namespace = Namespace { database: Some("app"), ..(&world.catalog).into() };
    let select = postgres::parse("SELECT * FROM app.eu.orders", namespace, &[]).unwrap();
    assert_eq!(select.relations()[0].text, "EU.ORDERS");
}

#[test]
fn a_topic_that_sql_has_written_is_never_inferred() {
    let mut world = shop();
    world.execute("CREATE MATERIALIZED VIEW t2 AS SELECT id FROM orders").unwrap();
    add_topic(&mut world, "T2");
    add_topic(&mut world, "orders");
    add_topic(&mut world, "clicks");

    assert_eq!(topic_of(&world, "orders"), "shop.public.orders");
    assert_eq!(topic_of(&world, "topics.orders"), "orders");
    assert_eq!(topic_of(&world, "clicks"), "clicks");
    assert!(topic_of(&world, "topics.t2").contains("Read T2 instead"));
    assert!(topic_of(&world, r#"topics."shop.public.orders""#).contains("Read ORDERS instead"));

    world.execute("DROP MATERIALIZED VIEW t2").unwrap();
    world.catalog.apply(&Change::DropConnector("SHOP".to_owned()).into()).unwrap();
    for name in ["t2", "public.t2", "topics.t2", "shop.public.orders"] {
        assert!(topic_of(&world, name).contains("one that was dropped"), "{name}");
    }
}

#[test]
fn the_search_path_decides_what_a_name_without_a_schema_means() {
    let mut world = shop();
    let use_path = |world: &mut World, path: &str| {
        world.properties.insert(SEARCH_PATH.to_owned(), path.to_owned());
    };
    world.execute("CREATE MATERIALIZED VIEW totals AS SELECT id FROM orders").unwrap();

    use_path(&mut world, "dev, eu");
    world.execute("DROP MATERIALIZED VIEW IF EXISTS totals").unwrap();
    world.execute("CREATE OR REPLACE MATERIALIZED VIEW totals AS SELECT id FROM orders").unwrap();
    assert_eq!(topic_of(&world, "totals"), "DEV.TOTALS");
    assert_eq!(topic_of(&world, "public.totals"), "TOTALS");
    assert!(is_unknown(&world, r#""User""#));

    use_path(&mut world, r#""$user", public, dev"#);
    assert_eq!(topic_of(&world, "totals"), "TOTALS");
    assert_eq!(SearchPath::of(&world.properties).schemas(), ["public", "dev"]);

    // The stored statement keeps the path of its session.
    let view = world.catalog.collection("DEV.TOTALS").unwrap();
    let stored = Statement::Create(world.catalog.stored_statement(view).unwrap());
    assert_eq!(stored.relations()[0].text, "EU.ORDERS");
}

/// Each statement succeeds exactly if it would in PostgreSQL, and leaves the same names.
#[test]
fn a_sequence_of_creations_and_drops_affects_only_the_named_views() {
    let names = ["public", "a", "a_b", r#""A""#]
        .map(|schema| ["b_c", "c", "a_c", r#""Cc""#, "cc"].map(|name| format!("{schema}.{name}")));
    let names = names.as_flattened();
    let (mut world, mut existing) = (shop(), BTreeMap::new());

    let mut random = 1_u64;
    for step in 0..150 {
        random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        let name = &names[(random >> 33) as usize % names.len()];
        if random >> 63 == 0 {
            let topic = format!("topic{step}");
            let outcome = world.execute(&format!(
                "CREATE MATERIALIZED VIEW {name} WITH (kafka_topic='{topic}') AS SELECT id FROM orders"
            ));
            assert_eq!(outcome.is_ok(), !existing.contains_key(name), "CREATE {name}");
            existing.entry(name).or_insert(topic);
        } else {
            let outcome = world.execute(&format!("DROP MATERIALIZED VIEW {name}"));
            assert_eq!(outcome.is_ok(), existing.remove(name).is_some(), "DROP {name}");
        }

        for name in names {
            let found = Some(topic_of(&world, name)).filter(|it| it.starts_with("topic"));
            assert_eq!(found.as_ref(), existing.get(name), "{name} after step {step}");
        }
    }
}

#[test]
fn an_index_is_in_the_schema_of_its_view() {
    let mut world = shop();
    for view in ["v", "dev.v"] {
        world
            .execute(&format!("CREATE MATERIALIZED VIEW {view} AS SELECT id FROM orders"))
            .unwrap();
        let index = world.plan_index(&format!("CREATE INDEX i ON {view} (id)"));
        world.catalog.create_index(index).unwrap();
    }

    let view_of = |name: &str| match parse(&format!("DROP INDEX {name}"), &world.catalog) {
        Ok(Statement::DropIndex { name, .. }) => {
            world.catalog.index(&name.text).map(|it| &*it.view)
        }
        other => panic!("{other:?}"),
    };
    let views = ["i", "public.i", "dev.i", "staging.i"].map(view_of);
    assert_eq!(views, [Some("V"), Some("V"), Some("DEV.V"), None]);
}

/// Release 0.5.0 has stored `sales.staff` as STAFF, and then `hr.staff` as HR_STAFF.
#[test]
fn a_view_of_an_earlier_release_has_its_schema_and_keeps_its_key() {
    let mut world = shop();
    for (name, key) in [("sales.staff", "STAFF"), ("hr.staff", "HR_STAFF")] {
        let text = format!("CREATE MATERIALIZED VIEW {name} AS SELECT id FROM orders");
        let Ok(Planned::Command(prepared)) = world.plan(&text) else { panic!("{text}") };
        let stored = serde_json::to_string(&prepared.command).unwrap();
        world.apply(&stored.replace(&name.to_uppercase(), key)).unwrap();
    }

    let topics = ["staff", "sales.staff", "hr.staff", "hr_staff"].map(|it| topic_of(&world, it));
    assert_eq!(topics, ["STAFF", "STAFF", "HR_STAFF", "HR_STAFF"]);
    for name in ["public.staff", "staff"] {
        assert!(world.execute(&format!("DROP MATERIALIZED VIEW {name}")).is_err(), "{name}");
    }
    world.execute("DROP MATERIALIZED VIEW sales.staff").unwrap();
}

fn run(world: &mut World, script: &str) {
    for text in headwater_sql::split(script) {
        world.execute(text).map(drop).expect(text);
    }
}

fn refusal(world: &mut World, text: &str) -> String {
    world.execute(text).map(drop).expect_err(text).message
}

#[test]
fn a_plain_view_keeps_its_inputs_under_every_search_path_and_after_renaming() {
    let mut world = shop();
    world.properties.insert(SEARCH_PATH.to_owned(), "eu".to_owned());
    run(&mut world, "CREATE VIEW public.v (n) AS SELECT orders.id FROM orders");
    world.properties.clear();
    run(
        &mut world,
        "CREATE MATERIALIZED VIEW m AS SELECT 'ü' AS ü,\n v.n FROM v;
         CREATE VIEW top AS SELECT m.n FROM public.m JOIN v x USING (n);
         ALTER VIEW v RENAME TO \"Select\"; ALTER TABLE m SET SCHEMA dev;
         CREATE VIEW v AS SELECT id AS n FROM orders",
    );

    let topics = |world: &World, name: &str| match world.plan(&format!("SELECT n FROM {name}")) {
        Ok(Planned::Select(it)) => {
            Vec::from_iter(it.inputs.iter().map(|it| it.source.topic.clone()))
        }
        other => panic!("{name}: {other:?}"),
    };
    assert_eq!(topics(&world, "v"), ["shop.public.orders"]);
    assert_eq!(topics(&world, "top"), ["M", "shop.eu.orders"]);
    assert!(world.plan("SELECT * FROM m").is_err() && world.plan("SELECT * FROM M").is_err());

    let catalog = &world.catalog;
    assert_eq!(
        catalog.statement_of(catalog.collection("M").unwrap()).trim_end_matches(';'),
        "CREATE MATERIALIZED VIEW dev.m AS SELECT 'ü' AS ü,\n v.n FROM public.\"Select\" AS v"
    );
    assert_eq!(catalog.named_inputs("TOP"), ["M", "V"]);

    // The old name is free for every kind of relation.
    run(
        &mut world,
        "CREATE STREAM m (n INT) WITH (KAFKA_TOPIC = 's', PARTITIONS = 1, FORMAT = 'JSON')",
    );
    assert_eq!([topic_of(&world, "m"), topic_of(&world, "dev.m")], ["s", "M"]);
}

#[test]
fn what_would_break_or_outdate_a_reader_of_a_view_is_refused() {
    let mut world = shop();
    run(
        &mut world,
        "CREATE MATERIALIZED VIEW m AS SELECT id, 1 AS n FROM orders;
         CREATE VIEW v AS SELECT id, n FROM m; CREATE VIEW w AS SELECT id FROM v;
         CREATE MATERIALIZED VIEW copy AS SELECT id FROM w",
    );
    for (text, reason) in [
        ("DROP MATERIALIZED VIEW m", "is used by the view V"),
        ("DROP VIEW w", "is used by the view COPY"),
        ("DROP MATERIALIZED VIEW v", "not a materialized view"),
        ("CREATE VIEW m AS SELECT 1", "exists already"),
        ("CREATE OR REPLACE VIEW m AS SELECT 1", "exists already"),
        ("CREATE MATERIALIZED VIEW v AS SELECT id FROM orders", "exists already"),
        ("CREATE VIEW x AS SELECT 1 AS a, 2 AS a", " a"),
        ("CREATE VIEW x AS SELECT * FROM x", "There is no"),
        ("CREATE OR REPLACE VIEW v AS SELECT id, 1 AS n FROM w", "its own rows"),
        ("CREATE OR REPLACE VIEW v AS SELECT id, n, 2 AS o FROM m", "COPY is computed from"),
        ("CREATE OR REPLACE MATERIALIZED VIEW m AS SELECT id FROM orders", "V would fail"),
        ("ALTER VIEW v RENAME TO orders", "exists already"),
        ("ALTER TABLE orders RENAME TO sales", "Only views"),
        ("ALTER VIEW v SET SCHEMA topics", "reserved"),
        ("SELECT * FROM v EMIT CHANGES", "stores no rows"),
        ("COMMENT ON COLUMN v.missing IS 'x'", "no column missing"),
        ("SELECT (SELECT max(n) FROM w) FROM orders", "N"),
    ] {
        let message = refusal(&mut world, text);
        assert!(message.contains(reason), "{text}: {message}");
    }

    run(&mut world, "DROP VIEW copy; CREATE OR REPLACE VIEW v AS SELECT id, 2 AS n FROM eu.orders");
    assert!(
        refusal(&mut world, "CREATE OR REPLACE VIEW v AS SELECT id FROM m").contains("column n")
    );
    run(&mut world, "DROP MATERIALIZED VIEW m");
    assert!(world.catalog.apply(&Change::DropConnector("SHOP".to_owned()).into()).is_err());
}

#[test]
fn a_chain_of_plain_views_ends_at_a_limit_and_not_in_a_stack_overflow() {
    let mut world = shop();
    run(&mut world, "CREATE VIEW v0 AS SELECT id FROM orders");
    let create = |it: usize| format!("CREATE VIEW v{} AS SELECT id FROM v{it}", it + 1);
    let depth = (0..100).find(|it| world.execute(&create(*it)).is_err()).unwrap();
    assert!(depth >= 20, "{depth}");
    assert!(refusal(&mut world, &create(depth)).contains("more than"));
}

#[test]
fn columns_have_their_databases_spelling_for_postgresql_and_upper_case_in_records() {
    let mut world = shop();
    world.execute(r#"CREATE MATERIALIZED VIEW v AS SELECT *, 1 AS "N" FROM "User""#).unwrap();
    let view = world.catalog.collection("V").unwrap();
    let stored = Vec::from_iter(view.columns.iter().map(|column| column.name.as_str()));
    assert_eq!(stored, ["ROWID", "ID", "ISBANNED", "URL", "N"]);

    for (text, expected) in [
        (r#"SELECT * FROM "User""#, "id isBanned URL"),
        (r#"SELECT public."User".* FROM public."User""#, "id isBanned URL"),
        ("SELECT * FROM (SELECT * FROM v UNION SELECT * FROM v) s", "id isBanned URL N"),
        (r#"SELECT * FROM v JOIN "User" USING ("URL", "isBanned", id)"#, "URL isBanned id N"),
        (r#"SELECT "URL"::text, "URL" AS url, id AS "ID", 1 AS Größe FROM v"#, "URL url ID größe"),
        (r#"SELECT * FROM v AS w ("A", b)"#, "A b URL N"),
        (r#"WITH s AS (SELECT 1 AS "A", 2 AS b) SELECT *, "A" FROM s"#, "A b A"),
    ] {
        let statement = postgres::parse(text, &world.catalog, &[]).unwrap();
        let Ok(Planned::Select(select)) = planner(&world).plan(&statement, text) else {
            panic!("{text}")
        };
        let described = planner(&world).describe(&statement).unwrap().columns;
        for columns in [select.postgres_columns(), described] {
            let names = Vec::from_iter(columns.into_iter().map(|column| column.name));
            assert_eq!(names.join(" "), expected, "{text}");
        }
    }
}

#[test]
fn spellings_and_owned_topics_are_read_as_stored() {
    let mut catalog = headwater_sql::Catalog::default();
    for line in include_str!("../../testdata/stored-names.jsonl").lines().skip(2) {
        catalog.apply(&serde_json::from_str(line).expect(line)).expect(line);
    }

    let spellings = &catalog.collection("ORDERS").unwrap().spellings;
    assert_eq!(["NOTE", "ID"].map(|column| spellings.of(column)), ["Note", "id"]);
    assert_eq!(["TOTALS", "ORDERS"].map(|key| catalog.owned_topic(key)), [Some("TOTALS"), None]);
}
