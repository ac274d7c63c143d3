//! The sink of a whole source: its statement, its members, and what the catalog refuses.

use headwater_sql::ast::{ManageAction, Statement};
use headwater_sql::{Catalog, Change, ConnectorPhase, SourceOrSink, parse};

use crate::names::capture;
use crate::upgrade::assert_written_as_stored;
use crate::world::World;

/// The commands that create a group and one member, and drop them.
fn stored() -> [&'static str; 4] {
    let lines = Vec::from_iter(include_str!("../../testdata/stored-sink-group.jsonl").lines());
    lines.try_into().expect("four commands")
}

fn with_group(tables: &str) -> World {
    let mut world = World::new();
    capture(&mut world, "shop", tables);
    world.apply(stored()[0]).expect("a group");
    world
}

fn awaited(catalog: &Catalog) -> Vec<String> {
    let members = catalog.awaited_members(catalog.sink_group("LAKE").expect("a group"));
    members.iter().map(|(name, table)| format!("{name} {}", table.qualified_table())).collect()
}

#[test]
fn a_table_can_have_the_name_source() {
    let action = |text: &str| match parse(text, &Catalog::default()) {
        Ok(Statement::Manage(manage)) => manage.action,
        other => panic!("{text}: {other:?}"),
    };

    let ManageAction::CreateSink { table, keeps_history: true, .. } =
        action("CREATE SINK s FROM source INTO 'iceberg:lake' WITH HISTORY")
    else {
        panic!("it is the history of one table")
    };
    assert_eq!(table.table, "source_history");

    let ManageAction::CreateSinkGroup { source, tables, schema, keeps_history: false, .. } =
        action("CREATE SINK s FROM SOURCE source EXCEPT (a.b) INTO 'iceberg:lake' SCHEMA Raw")
    else {
        panic!("it is the sink of a source")
    };
    assert_eq!((&*source.text, schema.as_deref()), ("SOURCE", Some("raw")));
    assert!(tables.excludes("a", "b") && !tables.excludes("c", "b"));
}

#[test]
fn each_table_gets_a_member_and_a_destination_of_its_own() {
    let world = with_group(r#"orders, secrets, billing.orders AS invoices, "a-b", a_b"#);
    assert_eq!(
        awaited(&world.catalog),
        [
            "LAKE_ORDERS shop_history.orders",
            "LAKE_INVOICES shop_history_billing.orders",
            "LAKE_A_B shop_history.a-b",
            "LAKE_A_B_2 shop_history.a_b",
        ]
    );
}

#[test]
fn a_dropped_member_does_not_return() {
    let mut world = with_group("orders, items");
    let [_, create, drop_member, drop_group] = stored();
    stored().into_iter().for_each(assert_written_as_stored);

    world.apply(create).expect("a member");
    let second = create.replace("LAKE_ORDERS", "TWIN").replace("0e10", "ffff");
    assert!(world.apply(&second).is_err() && world.apply(drop_group).is_err());

    world.apply(drop_member).expect("it is dropped");
    assert_eq!(awaited(&world.catalog), ["LAKE_ITEMS shop_history.items"]);
    assert!(world.apply(create).is_err());

    // A group without members still needs its source.
    let source = world.catalog.connector("SHOP").expect("a source").clone();
    let dropping = SourceOrSink { phase: ConnectorPhase::Dropping, ..source };
    let dropping = Change::PutConnector(dropping.into(), Vec::new()).into();
    let refusal = world.catalog.apply(&dropping).expect_err("it is used");
    assert_eq!(refusal.message, "The source SHOP is used by LAKE. Run DROP SINK LAKE first.");
    world.apply(drop_group).expect("it is dropped");
    world.catalog.apply(&dropping).expect("it is no longer used");
}
