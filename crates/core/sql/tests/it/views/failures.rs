//! A row fails a SELECT only if it passes the conditions and the joins.

use super::view::{record, select, world};
use crate::world::World;

/// The item 3 has no quantity, and the text of the item 4 is no number. No pick refers to them.
fn shop() -> World {
    let tables = [
        "items (id INT PRIMARY KEY, shelf INT, price INT, quantity INT, kind STRING, text STRING)",
        "picks (id INT PRIMARY KEY, item INT, shelf INT)",
    ];
    let mut world = world(tables, 1);
    for (table, id, row) in [
        ("items", 1, r#"{"shelf":1,"price":6,"quantity":2,"kind":"number","text":"7"}"#),
        ("items", 2, r#"{"shelf":1,"price":4,"quantity":4,"kind":"number","text":"1"}"#),
        ("items", 3, r#"{"shelf":2,"price":5,"quantity":0,"kind":"number","text":"2"}"#),
        ("items", 4, r#"{"shelf":2,"price":5,"quantity":5,"text":"x"}"#),
        ("picks", 1, r#"{"item":1,"shelf":1}"#),
        ("picks", 2, r#"{"item":9,"shelf":9}"#),
    ] {
        world.produce(table, record(id, Some(row))).expect(table);
    }
    world
}

const UNITS: &str = "(SELECT id, quantity + 0 AS q, price / quantity AS unit FROM items) u";
const SHELVES: &str = "(SELECT shelf, sum(price / quantity) AS s FROM items GROUP BY shelf) g";

/// Each has the values of its only column, and fails if `?` lets the item 3 or 4 through.
#[rustfmt::skip]
const QUERIES: [(&str, &str, &str, &str); 13] = [
    ("id FROM items WHERE price / quantity > 2 AND quantity <> ?", "1", "0", "1"),
    ("id FROM items WHERE ? AND text::int > 5", "1", "kind = 'number'", "true"),
    ("unit FROM UNITS WHERE q <> ?", "1 1 3", "0", "1"),
    ("CASE WHEN q <> ? THEN unit END FROM UNITS", "1 1 3 null", "0", "1"),
    ("unit FROM UNITS JOIN picks p ON u.id = p.item + ?", "3", "0", "2"),
    ("coalesce(unit, 0) FROM picks p LEFT JOIN UNITS ON u.id = p.item + ?", "0 3", "0", "2"),
    ("i.id FROM items i JOIN picks p ON i.id = item + ? WHERE price / quantity > 2", "1", "0", "2"),
    ("i.id FROM picks LEFT JOIN items i ON i.id = item + ? AND text::int > 5", "1 null", "0", "3"),
    ("id FROM picks p WHERE NOT EXISTS \
      (SELECT FROM items i WHERE i.id = p.item + ? AND price / quantity > 2)", "2", "0", "2"),
    ("(SELECT sum(price / quantity) FROM items i WHERE i.shelf = p.shelf + ?) FROM picks p",
     "4 null", "0", "1"),
    ("(SELECT count(*) FROM items i WHERE i.shelf = p.shelf + ? AND text::int > 5) FROM picks p",
     "0 1", "0", "1"),
    ("id FROM picks WHERE shelf + ? IN (SELECT shelf FROM items WHERE price / quantity > 2 \
      GROUP BY shelf HAVING count(*) = 1 AND min(id) = 1)", "1", "0", "1"),
    ("s FROM SHELVES WHERE shelf = ?", "4", "1", "2"),
];

#[test]
fn only_a_row_that_the_result_needs_fails_a_select() {
    let mut world = shop();
    for counts in [[0, 0], [900_000, 20_000], [20_000, 900_000]] {
        world.row_counts = ["items", "picks"].map(str::to_owned).into_iter().zip(counts).collect();
        for (query, expected, harmless, failing) in QUERIES {
            let query = query.replace("UNITS", UNITS).replace("SHELVES", SHELVES);
            let run = |it| select(&world, &format!("(SELECT {})", query.replace('?', it)), 1 << 30);

            let rows = run(harmless).expect(&query);
            let values = rows.iter().filter_map(|row| row.rsplit(':').next()?.strip_suffix('}'));
            let mut values = Vec::from_iter(values);
            values.sort_unstable();
            assert_eq!(values.join(" "), expected, "{query}");

            let message = run(failing).expect_err(&query).message;
            assert!(message.ends_with("Division by zero.") || message.contains("'x'"), "{message}");
        }
    }
}
