//! Tests the conversion of stored commands, and the state and cautions of each plan format.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use headwater_sql::{Command, Planned, Severity, WriteLimits, functions};
use serde_json::{Value, json};

use crate::world::{Topic, World};

/// Checks that a command is written with format 4 or its own, and with the members that it has.
pub fn assert_written_as_stored(line: &str) {
    // This member only chose the number of a command's format.
    let stored = line.replace(r#""has_time_arrays":true,"#, "");
    let stored: Value = serde_json::from_str(&stored).expect(line);

    let command: Command = serde_json::from_str(line).expect(line);
    let written = serde_json::to_value(command).expect("a command is JSON");
    let version = stored["version"].as_u64().max(Some(4));
    assert_eq!(written, json!({ "version": version, "change": stored["change"] }));
}

/// The commands of all files `stored-*` in `testdata`.
fn stored_commands() -> Vec<String> {
    let testdata = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata");
    let files = [testdata.join("views"), testdata].map(|it| fs::read_dir(it).expect("a directory"));

    let mut commands = Vec::new();
    for file in files.into_iter().flatten().map(|file| file.expect("an entry")) {
        if file.file_name().to_string_lossy().starts_with("stored-") {
            let text = fs::read_to_string(file.path()).expect("a text");
            let lines = text.lines().map(|line| line.trim_start_matches("apply "));
            commands.extend(lines.filter(|it| it.starts_with(r#"{"version":"#)).map(str::to_owned));
        }
    }
    commands
}

/// Checks that `written` has all of `stored`, and collects the members that it has beyond that.
fn collect_additions(stored: &Value, written: &Value, additions: &mut BTreeSet<String>) {
    match (stored, written) {
        (Value::Object(stored), Value::Object(written)) => {
            for (name, value) in stored {
                collect_additions(value, written.get(name).expect(name), additions);
            }
            let added = written.iter().filter(|(name, _)| !stored.contains_key(*name));
            additions.extend(added.map(|(name, value)| format!("{name}: {value}")));
        }
        (Value::Array(stored), Value::Array(written)) if stored.len() == written.len() => {
            stored.iter().zip(written).for_each(|(a, b)| collect_additions(a, b, additions));
        }
        _ => assert_eq!(stored, written),
    }
}

/// A server that knows only format 4 reads what this build writes, if this build keeps the stored
/// names and adds only the members that format 4 requires.
#[test]
fn every_stored_command_keeps_its_members_and_gets_only_those_of_format_4() {
    let (mut versions, mut additions) = (BTreeSet::new(), BTreeSet::new());
    for line in stored_commands().iter().filter(|line| !line.starts_with(r#"{"version":999"#)) {
        let renamed = line.replace(r#""pipeline":"#, r#""pipeline_v2":"#);
        let renamed = renamed.replace(r#""has_time_arrays":true,"#, "");
        let stored: Value = serde_json::from_str(&renamed).expect(line);
        versions.extend(stored["version"].as_u64());
        let version = stored["version"].as_u64().max(Some(4));

        let command: Command = serde_json::from_str(line).expect(line);
        let written = serde_json::to_value(&command).expect("a command is JSON");
        assert_eq!(written["version"].as_u64(), version);
        collect_additions(&stored["change"], &written["change"], &mut additions);
        assert_eq!(serde_json::from_value::<Command>(written).expect(line), command);
    }

    assert_eq!(Vec::from_iter(versions), [1, 2, 3, 4, 5]);
    assert_eq!(
        Vec::from_iter(additions),
        [
            "column_types: []",
            "exactly_once: false",
            concat!(
                r#"options: {"has_replaced_filter":false,"partitions":null,"retention_ms":null,"#,
                r#""unhashed_topics":[],"watermarks":false}"#
            ),
            "topics: {}",
        ]
    );
}

#[test]
fn the_functions_of_views_are_read_and_written_by_their_names_of_format_4() {
    let listed = include_str!("../../testdata/views/stored-functions.txt").lines().skip(1);
    let of_format_5 = include_str!("../../testdata/views/stored-functions-5.txt").lines().skip(1);
    let all = BTreeSet::from_iter(listed.clone().chain(of_format_5));
    assert_eq!(BTreeSet::from_iter(functions::of_views()), all);

    let line = include_str!("../../testdata/views/stored-clock-command.json");
    assert!(line.contains("CLOCK VALUE"));
    listed.for_each(|name| assert_written_as_stored(&line.replace("CLOCK VALUE", name)));
}

#[test]
fn a_replaced_query_is_written_with_the_plan_format_that_it_was_stored_with() {
    for (script, watermarks, source_order) in [
        (include_str!("../../testdata/stored-plans-1.txt"), false, Value::Null),
        (include_str!("../../testdata/stored-plans-2.txt"), true, Value::Null),
        (include_str!("../../testdata/stored-plans-3.txt"), true, json!(true)),
    ] {
        let mut world = World::new();
        for line in script.lines().filter_map(|line| line.strip_prefix("apply ")).take(3) {
            world.apply(line).expect(line);
        }
        for collection in world.catalog.collections() {
            let topic = Topic { partitions: 1, records: Vec::new() };
            world.topics.insert(collection.topic.clone(), topic);
        }

        let old = world.catalog.materializer("TOTALS").expect("a query");
        let statement = old.statement.replacen("CREATE", "CREATE OR REPLACE", 1);
        let Planned::Command(prepared) = world.plan(&statement).expect(&statement) else {
            panic!("CREATE is a command")
        };
        let written = serde_json::to_value(&prepared.command).expect("a command is JSON");
        let plan = &written["change"]["Create"]["query"]["plan"];

        assert_eq!(written["version"], 4);
        assert!(plan["pipeline_v2"].is_object(), "{plan}");
        assert_eq!(plan["options"]["watermarks"], watermarks);
        assert_eq!(plan["options"]["source_order"], source_order);

        let read: Command = serde_json::from_value(written).expect("a stored command");
        assert_eq!(read.query().expect("a query").plan.format(), old.plan.format());
    }
}

#[test]
fn a_later_format_is_refused_by_its_number_whatever_its_change_is() {
    let error = serde_json::from_str::<Command>(r#"{"version":6,"change":{"Rename":[]}}"#);
    let message = error.expect_err("an unknown format").to_string();
    assert_eq!(message, "The command has version 6; this release knows 5. Upgrade it.");
}

#[test]
fn a_malformed_command_is_refused_and_not_completed() {
    let line = include_str!("../../testdata/views/stored-clock-command.json");
    for malformed in [
        line.replace(r#""options":"#, r#""other":"#),
        line.replace(r#""CLOCK VALUE""#, r#""CLOCK VALUES""#),
        r#"{"version":1,"change":{"Insert":7}}"#.to_owned(),
        r#"{"version":1,"change":{"Insert":{"plan":{"pipeline":[]}}}}"#.to_owned(),
    ] {
        assert!(serde_json::from_str::<Command>(&malformed).is_err(), "{malformed}");
    }
}

/// Creates a query in plan format 2 or 3. Returns the names of its stores, and its cautions.
fn create(select: &str, format: u32) -> (Vec<String>, String) {
    // Plan format 2 trusts the partitioning of a table that is not joined.
    let mut world = World::new();
    world.properties.insert("ksql.source.partitioner".to_owned(), "murmur2".to_owned());
    for statement in [
        "CREATE STREAM s (k INT KEY, g INT, t BIGINT) WITH (kafka_topic='s', \
         value_format='JSON', partitions=2, timestamp='t');",
        "CREATE TABLE a (k INT PRIMARY KEY, g INT) WITH (kafka_topic='a', value_format='JSON', \
         partitions=2);",
        "CREATE TABLE b (k INT PRIMARY KEY, g INT) WITH (kafka_topic='b', format='AVRO', \
         partitions=2);",
        "CREATE STREAM f AS SELECT * FROM s;",
    ] {
        world.execute(statement).expect(statement);
    }

    let Ok(Planned::Command(prepared)) = world.plan(&format!("CREATE TABLE x AS {select};")) else {
        panic!("{select} is refused")
    };
    let mut stored = serde_json::to_value(&prepared.command).expect("a command is JSON");
    if format == 2 {
        let options = stored["change"]["Create"]["query"]["plan"]["options"].as_object_mut();
        let is_new = |name: &str| ["source_order", "followed_topics"].contains(&name);
        options.expect("a plan has options").retain(|name, _| !is_new(name));
    }

    let command: Command = serde_json::from_value(stored).expect("a stored command");
    let catalog = &mut world.catalog;
    catalog.apply(&command).expect("a valid command");
    let query = catalog.materializer("X").expect("just created");
    let built = query.plan.build("app", &world.host, WriteLimits::NONE).expect("a valid plan");
    let stores = built.topology.stores().iter().map(|store| store.name.clone());
    let cautions = catalog.cautions(query);
    assert!(cautions.iter().all(|it| it.code.severity() == Severity::Advice), "{cautions:?}");
    (stores.collect(), cautions.into_iter().map(|it| it.message).collect())
}

#[test]
fn a_plan_of_format_2_keeps_its_stores_and_names_its_faults() {
    let window = "WINDOW TUMBLING (SIZE 1 MINUTE) GROUP BY k";
    let kept = "WINDOW TUMBLING (SIZE 1 MINUTE, RETENTION 36500 DAYS) GROUP BY k";
    for (select, stores, added, fault) in [
        ("SELECT k, COUNT(*) FROM s GROUP BY k", "aggregate-1", "", ""),
        ("SELECT g, LATEST_BY_OFFSET(t) FROM s GROUP BY g", "aggregate-2", "order-2", "LATEST_BY"),
        ("SELECT g, COLLECT_LIST(t) FROM s GROUP BY g", "aggregate-2", "order-2", "collected"),
        ("SELECT * FROM a", "table-1", "", "has a row twice"),
        ("SELECT * FROM b", "table-2", "order-1 deletions-1 positions-1", ""),
        (
            "SELECT a.k, b.g FROM a JOIN b ON a.k = b.k",
            "table-1 table-3 join-4",
            "order-0 order-2 deletions-2 positions-2",
            "deleted rows",
        ),
        (
            "SELECT g, COUNT(*) FROM b GROUP BY g",
            "table-2 aggregate-3",
            "order-1 deletions-1 aggregate-3-order",
            "",
        ),
        (&format!("SELECT k, COUNT(*) FROM s {window}"), "aggregate-1", "", "its changelog"),
        (&format!("SELECT k, COUNT(*) FROM s {kept}"), "aggregate-1", "", ""),
        (&format!("SELECT k, COUNT(*) FROM f {window}"), "aggregate-1", "", "does not follow"),
    ] {
        let (old_stores, old_cautions) = create(select, 2);
        assert_eq!(old_stores.join(" "), stores, "{select}");
        assert_eq!(old_cautions.is_empty(), fault.is_empty(), "{select}: {old_cautions}");
        assert!(old_cautions.contains(fault), "{select}: {old_cautions}");

        let (mut new_stores, new_cautions) = create(select, 3);
        new_stores.retain(|name| !old_stores.contains(name));
        assert_eq!((new_stores.join(" ").as_str(), new_cautions.as_str()), (added, ""), "{select}");
    }
}

#[test]
fn only_a_plan_of_format_3_keeps_the_history_of_a_table_for_delayed_records() {
    let select = "SELECT s.k, COUNT(*) FROM s LEFT JOIN f WITHIN 1 SECOND GRACE PERIOD 1 SECOND ON \
                  s.k = f.k JOIN a ON s.k = a.k GROUP BY s.k";
    for (format, has_history) in [(2, false), (3, true)] {
        let (stores, cautions) = create(select, format);
        assert_eq!(stores.iter().any(|name| name == "join-3-history"), has_history, "{stores:?}");
        assert_eq!(cautions.contains("delays each record"), !has_history, "{cautions}");
    }
}

#[test]
fn a_plan_of_format_2_that_filters_a_table_by_the_clock_names_that_fault() {
    for (bound, format, warns) in
        [("UNIX_TIMESTAMP()", 2, true), ("UNIX_TIMESTAMP()", 3, false), ("5", 2, false)]
    {
        let (_, cautions) = create(&format!("SELECT * FROM b WHERE g < {bound}"), format);
        assert_eq!(cautions.contains("reads the clock"), warns, "{cautions}");
    }
}

/// The commands create a source, a view and a sink, replace the view, add a table and drop the sink.
#[test]
fn the_stored_commands_of_a_pipeline_are_applied() {
    let mut world = World::new();
    let catalog = &mut world.catalog;
    for line in include_str!("../../testdata/views/stored-pipeline.jsonl").lines() {
        catalog.apply(&serde_json::from_str(line).expect(line)).expect(line);
    }

    let source = catalog.capturer("ITEMS").expect("the table was added");
    assert_eq!(Vec::from_iter(catalog.connectors()), [source]);
    assert_eq!((source.tables.len(), source.unfinished_statement()), (3, None));

    let query = catalog.materializer("REVENUE").expect("the view was replaced");
    assert!(catalog.collection("REVENUE").is_some_and(|view| view.column("ID").is_some()));
    assert_eq!(query.id, "CMV_REVENUE_2");

    for line in include_str!("../../testdata/views/stored-table-removal.jsonl").lines() {
        assert!(catalog.collection("ITEMS").is_some());
        catalog.apply(&serde_json::from_str(line).expect(line)).expect(line);
    }
    assert!(catalog.collection("ITEMS").is_none() && catalog.capturer("ORDERS").is_some());
}

#[test]
fn the_stored_sink_of_a_stream_into_iceberg_is_applied() {
    let mut catalog = headwater_sql::Catalog::default();
    for line in include_str!("../../testdata/views/stored-iceberg-sink.jsonl").lines() {
        catalog.apply(&serde_json::from_str(line).expect(line)).expect(line);
    }

    let [sink] = catalog.sinks_of("ORDERS")[..] else { panic!("the stream has one sink") };
    assert_eq!((&*sink.database, sink.unfinished_statement()), ("iceberg:lake", None));
}

#[test]
fn a_stored_column_list_is_read_and_written() {
    let line = include_str!("../../testdata/views/stored-column-list.jsonl").trim_end();
    let command: Command = serde_json::from_str(line).expect(line);
    let mut catalog = headwater_sql::Catalog::default();
    catalog.apply(&command).expect(line);

    let tables = &catalog.connector("CRM").expect("a source").tables;
    assert!(tables[0].columns == ["id", "Name"] && tables[1].columns.is_empty());
    assert_written_as_stored(line);
}

#[test]
fn a_stored_dropped_sink_is_known_only_in_its_cluster() {
    let mut catalog = headwater_sql::Catalog::default();
    for line in include_str!("../../testdata/views/stored-pipeline.jsonl").lines() {
        catalog.apply(&serde_json::from_str(line).expect(line)).expect(line);
    }

    let tokens = |table, cluster| {
        Vec::from_iter(catalog.dropped_sinks(table, cluster).iter().map(|it| it.token.as_str()))
    };
    assert_eq!(tokens("revenue", "GtZsGhOsQI2lmY4Rzu-WBQ"), ["ae8c945286f3e139"]);
    assert!(tokens("revenue", "another").is_empty());
    assert!(tokens("orders", "GtZsGhOsQI2lmY4Rzu-WBQ").is_empty());
}

#[test]
fn the_stored_views_of_a_source_get_whole_transactions_with_its_cuts() {
    let mut world = World::new();
    let apply = |world: &mut World, line: &str| {
        world.catalog.apply(&serde_json::from_str(line).expect(line)).expect(line);
    };
    let consistency = |world: &World, view: &str| {
        let query = world.catalog.materializer(view).expect(view);
        world.catalog.consistency(&query.plan).to_string()
    };

    let stored = include_str!("../../testdata/views/stored-pipeline.jsonl");
    stored.lines().take(3).for_each(|line| apply(&mut world, line));
    assert!(consistency(&world, "REVENUE").starts_with("Consistency: eventual, because an input"));

    apply(&mut world, include_str!("../../testdata/views/stored-cuts.jsonl"));
    assert_eq!(
        consistency(&world, "REVENUE"),
        "Consistency: whole transactions of the source SHOP"
    );

    // The second source has the tables CLIENTS and SALES.
    let renamed =
        [("SHOP", "MALL"), ("shop", "mall"), ("CUSTOMERS", "CLIENTS"), ("ORDERS", "SALES")];
    for line in stored.lines().take(2) {
        apply(
            &mut world,
            &renamed.iter().fold(line.to_owned(), |it, (old, new)| it.replace(old, new)),
        );
    }
    for topic in ["REVENUE", "shop.public.orders", "mall.public.orders"] {
        world.topics.insert(topic.to_owned(), Topic { partitions: 1, records: Vec::new() });
    }
    for (name, partitions) in [("plain", 1), ("wide", 2)] {
        let with = format!("kafka_topic='{name}', value_format='JSON', partitions={partitions}");
        world.execute(&format!("CREATE STREAM {name} (id INT) WITH ({with});")).expect(name);
    }

    for (view, query, expected) in [
        ("V1", "SELECT total FROM revenue UNION SELECT total FROM orders", "whole transactions of"),
        ("V2", "SELECT total FROM v1 UNION SELECT total FROM sales", "several sources"),
        ("V3", "SELECT * FROM v2", "several sources"),
        ("V4", "SELECT total FROM v1 UNION SELECT id FROM plain", "an input does not have"),
        ("V5", "SELECT id FROM wide", "each partition of the view at a commit of its own"),
        ("V6", "VALUES (1), (2)", "independent of all data"),
        ("V7", "SELECT column1 AS n FROM v6", "independent of all data"),
        ("V8", "SELECT total FROM orders JOIN v7 ON id = n", "whole transactions of"),
        ("V9", "SELECT id FROM plain JOIN v7 ON id = n", "an input does not have"),
    ] {
        world.execute(&format!("CREATE MATERIALIZED VIEW {view} AS {query};")).expect(query);
        assert!(consistency(&world, view).contains(expected), "{query}");
    }
}

#[test]
fn the_reader_of_a_view_keeps_whole_transactions_during_its_replacement() {
    let mut world = World::new();
    let mut reader = None;
    for line in include_str!("../../testdata/views/stored-pipeline.jsonl").lines() {
        for line in [line, include_str!("../../testdata/views/stored-cuts.jsonl")] {
            world.catalog.apply(&serde_json::from_str(line).expect(line)).expect(line);
        }

        if reader.is_none() && world.catalog.collection("REVENUE").is_some() {
            world.topics.insert("REVENUE".to_owned(), Topic { partitions: 1, records: Vec::new() });
            reader = world.plan("CREATE MATERIALIZED VIEW v AS SELECT name FROM revenue;").ok();
        }
        if let Some(Planned::Command(prepared)) = &reader {
            let plan = &prepared.command.query().expect("a view has a query").plan;
            let consistency = world.catalog.consistency(plan).to_string();
            assert!(consistency.contains("whole transactions of"), "{consistency} after {line}");
        }
    }
    assert!(reader.is_some());
}

#[test]
fn the_declarations_of_a_captured_table_are_read_as_stored_and_make_no_other_table() {
    let stored = include_str!("../../testdata/declarations-5.json").trim_end();
    let rules: headwater_sql::DatabaseRules = serde_json::from_str(stored).expect("valid");
    assert_eq!(serde_json::to_string(&rules).expect("JSON"), stored);

    // 0.5.0 writes its plans without them.
    assert_eq!((rules.declarations.0.len(), &rules), (4, &Default::default()));
}
