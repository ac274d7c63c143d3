//! The order of the joins of a SELECT, and the conditions that it derives from them.

use std::sync::atomic::Ordering;

use headwater_sql::Planned;

use super::view::{record, select, world};
use crate::world::World;

const TABLES: [&str; 3] = [
    "countries (id INT PRIMARY KEY, name STRING)",
    "customers (id INT PRIMARY KEY, country INT)",
    "orders (id INT PRIMARY KEY, customer INT)",
];

fn shop() -> World {
    let mut world = world(TABLES, 1);
    let mut add =
        |table, id: i32, row: String| world.produce(table, record(id, Some(&row))).expect(table);
    (0..2).for_each(|id| add("countries", id, format!(r#"{{"name":"country {id}"}}"#)));
    (0..10).for_each(|id| add("customers", id, format!(r#"{{"country":{}}}"#, id % 2)));
    (0..2_000).for_each(|id| add("orders", id, format!(r#"{{"customer":{}}}"#, id % 10)));
    world
}

#[test]
fn the_largest_table_is_not_kept_in_memory_wherever_it_is_written() {
    const MAX_BYTES: usize = 30_000;
    let query = "(SELECT name, count(*) AS n FROM countries JOIN customers c ON c.country = \
                 countries.id JOIN orders o ON o.customer = c.id GROUP BY name)";
    let mut world = shop();
    let rows = [0, 1].map(|id| format!(r#"{{"NAME":"country {id}","N":1000}}"#));
    let spill_files = |world: &World| {
        assert_eq!(select(world, query, MAX_BYTES).unwrap(), rows);
        world.registry.spill_files.swap(0, Ordering::Relaxed)
    };
    let as_written = spill_files(&world);

    let counts = [("countries", 2), ("customers", 10), ("orders", 20_000)];
    world.row_counts = counts.map(|(topic, count)| (topic.to_owned(), count)).into();
    assert_eq!(spill_files(&world), as_written - 1);
}

#[test]
fn a_constant_reaches_the_other_side_of_a_join_unless_that_is_preserved() {
    let world = shop();
    for (from, looks_up_customers, count) in [
        ("orders o JOIN customers c ON o.customer = c.id WHERE o.customer = 3", true, 200),
        (
            "orders o LEFT JOIN customers c ON o.customer = c.id WHERE o.customer IN (3, 4)",
            true,
            400,
        ),
        ("orders o RIGHT JOIN customers c ON o.customer = c.id AND o.customer = 3", false, 209),
        ("orders o JOIN customers c ON o.customer = c.id WHERE o.id = 3", false, 1),
        (
            "countries n LEFT JOIN orders o ON o.id = n.id AND o.customer = 1 \
             LEFT JOIN customers c ON c.id = o.customer",
            false,
            2,
        ),
    ] {
        let query = format!("(SELECT count(*) AS n FROM {from})");
        let Ok(Planned::Select(plan)) = world.plan(&query) else { panic!("{query}") };
        let customers = plan.inputs.iter().find(|input| input.source.name == "CUSTOMERS").unwrap();

        assert_eq!(customers.bounds.keys.is_some(), looks_up_customers, "{from}");
        assert_eq!(select(&world, &query, usize::MAX).unwrap(), [format!(r#"{{"N":{count}}}"#)]);
    }
}

#[test]
fn a_constant_reaches_the_rows_of_a_correlated_aggregate() {
    let query = "(SELECT (SELECT count(*) FROM orders o WHERE o.id = c.id) AS n FROM customers c \
                 WHERE c.id = 3)";
    let world = shop();
    let Ok(Planned::Select(plan)) = world.plan(query) else { panic!("{query}") };

    assert!(plan.inputs.iter().all(|input| input.bounds.keys.is_some()));
    assert_eq!(select(&world, query, usize::MAX).unwrap(), [r#"{"N":1}"#]);
}

#[test]
fn the_branches_of_an_or_filter_each_side_of_a_large_join() {
    let mut world = shop();
    let counts = [("customers", 10), ("orders", 20_000)];
    world.row_counts = counts.map(|(topic, count)| (topic.to_owned(), count)).into();

    for (condition, filter_count, count) in [
        ("c.country = 1 AND o.id < 10 OR c.id = 2 AND o.id > 1979", 2, 7),
        ("c.country = 1 AND o.id < 10 OR c.id = 2", 1, 205),
        ("o.id < 10 OR c.id = 2", 0, 209),
    ] {
        let query = format!(
            "(SELECT count(*) AS n FROM orders o JOIN customers c ON o.customer = c.id \
             WHERE {condition})"
        );
        let Ok(Planned::Select(plan)) = world.plan(&query) else { panic!("{query}") };
        assert_eq!(plan.to_string().matches("Filter").count(), filter_count, "{plan}");
        assert_eq!(select(&world, &query, usize::MAX).unwrap(), [format!(r#"{{"N":{count}}}"#)]);
    }
}

#[test]
fn a_selective_side_filters_the_rows_of_a_correlated_aggregate_of_its_size() {
    let mut world = shop();
    let counts = [("countries", 2), ("customers", 50_000), ("orders", 20_000)];
    world.row_counts = counts.map(|(topic, count)| (topic.to_owned(), count)).into();
    let query = "(SELECT sum((SELECT count(*) FROM orders o WHERE o.customer = c.id)) AS n \
                 FROM customers c WHERE country IN (SELECT id FROM countries WHERE name LIKE '%1'))";

    let Ok(Planned::Select(plan)) = world.plan(query) else { panic!("{query}") };
    assert!(format!("{plan:?}").contains("reads_left_first: true"), "{plan}");
    assert_eq!(select(&world, query, usize::MAX).unwrap(), [r#"{"N":1000}"#]);
}

#[test]
fn the_filters_of_a_key_of_two_columns_lose_no_partner() {
    let mut world = shop();
    let counts = [("customers", 10), ("orders", 20_000)];
    world.row_counts = counts.map(|(topic, count)| (topic.to_owned(), count)).into();
    let query = "(SELECT count(*) AS n FROM orders o JOIN customers c ON o.customer = c.id \
                 AND o.id % 4 = c.country WHERE o.id < 1000 AND c.id IN (1, 2, 5))";

    assert_eq!(select(&world, query, usize::MAX).unwrap(), [r#"{"N":150}"#]);
}
