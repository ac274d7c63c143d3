//! Tests the indexes of views on running servers.

use std::collections::BTreeSet;

use headwater_client::Record;
use headwater_testkit::{Random, seeds, wait_until};
use serde_json::{Value, json};

use crate::support::{Fixture, Server, eventually, options, while_producing};

const PARTITIONS: u64 = 3;
const ROWS: i64 = 600;

fn item(id: i64, value: Value) -> Record {
    Record::new("items", value.to_string()).with_key(id.to_string())
}

fn numbered(id: i64, price: i64) -> Record {
    item(id, json!({"shelf": id % 100, "price": price, "name": format!("n{id}")}))
}

/// The view `v`, in which each row's price is its id.
fn store() -> Fixture {
    let fixture = Fixture::start(&[("items", PARTITIONS as i32)]);
    fixture.produce((0..ROWS).map(|id| numbered(id, id)));
    fixture.run(
        "CREATE TABLE items (id STRING PRIMARY KEY, shelf INT, price BIGINT, name STRING)
           WITH (kafka_topic='items', value_format='JSON');
         CREATE MATERIALIZED VIEW v AS SELECT * FROM items;",
    );
    script(&fixture.server, "REFRESH MATERIALIZED VIEW v;", "Refreshed");
    fixture
}

/// Runs statements that may wait for longer than a request to `/ksql`.
#[track_caller]
fn script(server: &Server, statements: &str, expected: &str) {
    let response = server.client().post("/sql/script", statements).text();
    assert!(response.contains(expected), "{response}");
}

/// The rows of a query, and how many rows it has read through an index and by a scan.
fn counted(server: &Server, query: &str) -> (String, [u64; 2]) {
    let counts = || {
        ["index", "scan"].map(|access| {
            server.metric(&format!("headwater_sql_state_rows_read_total{{access=\"{access}\"}}"))
        })
    };
    let (before, rows, after) = (counts(), server.client().rows(query), counts());
    (rows, [after[0] - before[0], after[1] - before[1]])
}

/// Waits until a query reads `count` rows, all through an index. Its rows must be right meanwhile.
#[track_caller]
fn await_indexed(server: &Server, query: &str, expected: &str, count: u64) {
    let read = || {
        let (rows, counts) = counted(server, query);
        assert_eq!(rows, expected, "{query} has read {counts:?} rows");
        format!("{counts:?}")
    };
    eventually(read, format!("[{count}, 0]").as_str());
}

fn access(server: &Server, query: &str) -> String {
    let explained = server.client().run(&format!("EXPLAIN {query}"));
    let plan = explained[0]["queryDescription"]["executionPlan"].as_str().unwrap();
    plan.trim_end().rsplit_once(": ").unwrap().1.to_owned()
}

/// Starts another server, and waits until it has a part of the state of `v`.
fn second_server(fixture: &Fixture) -> Server {
    let other = Server::open(&options(&fixture.broker));
    let keys = Vec::from_iter((0..30).map(|id| format!("'{id}'"))).join(", ");
    wait_until("the second server has a partition", || {
        // A lookup asks all partitions, so this one is forwarded once one of them has moved.
        fixture.rows(&format!("SELECT id FROM v WHERE id IN ({keys});"));
        other.client().run("SHOW VIEWS;");
        fixture.server.metric("headwater_sql_key_lookups_total{route=\"forwarded\"}") > 0
    });
    other
}

const SHELF: &str = "SELECT count(*), min(price) FROM v WHERE shelf = 7;";
const DEAREST: &str = "SELECT price FROM v ORDER BY price DESC LIMIT 2;";

#[test]
fn an_index_is_built_on_a_running_view_and_lasts_until_it_is_dropped() {
    let fixture = store();
    let server = &fixture.server;
    assert_eq!(counted(server, SHELF), ("[6,7]".into(), [0, ROWS as u64]));

    let both = "CREATE INDEX by_shelf ON v (shelf); CREATE INDEX ON v (price DESC);";
    script(server, both, r#"Created the index V_PRICE_IDX of V""#);
    assert_eq!(counted(server, SHELF), ("[6,7]".into(), [6, 0]));
    assert_eq!(counted(server, DEAREST), ("[599] [598]".into(), [2 * PARTITIONS, 0]));
    assert_eq!(access(server, SHELF), "1 range of the index BY_SHELF");

    let listed =
        json!({"name": "V_PRICE_IDX", "view": "V", "columns": ["PRICE DESC"], "state": "READY"});
    assert_eq!(fixture.run("SHOW INDEXES;")[0]["indexes"][1], listed);
    script(server, "DESCRIBE v;", "Index V_PRICE_IDX (PRICE DESC)");
    script(server, "CREATE INDEX IF NOT EXISTS by_shelf ON v (name);", "other columns");
    server.client().refused("CREATE INDEX by_shelf ON v (name);", 40001, "exists already");

    fixture.pause();
    assert_eq!((fixture.rows(SHELF), access(server, SHELF)), ("[6,7]".into(), "scan".into()));
    script(server, "CREATE INDEX ON v (name);", "Queries scan the view until");
    script(server, "SHOW INDEXES;", "UNAVAILABLE");
    fixture.run("RESUME ALL;");
    await_indexed(server, SHELF, "[6,7]", 6);
    await_indexed(server, "SELECT price FROM v WHERE name = 'n5';", "[5]", 1);

    // The columns move, and one gets a wider type.
    let replaced = "SELECT price + 1 AS price, name, shelf::bigint, id FROM items";
    script(server, &format!("CREATE OR REPLACE MATERIALIZED VIEW v AS {replaced};"), "Replaced");
    await_indexed(server, SHELF, "[6,8]", 6);

    fixture.run("DROP INDEX by_shelf; DROP INDEX IF EXISTS by_shelf;");
    assert_eq!(counted(server, SHELF), ("[6,8]".into(), [0, ROWS as u64]));
    server.client().refused("DROP INDEX by_shelf;", 40001, "There is no index BY_SHELF");

    fixture.run("DROP MATERIALIZED VIEW v;");
    assert_eq!(fixture.run("SHOW INDEXES;")[0]["indexes"], json!([]));
}

#[test]
fn any_server_reads_an_index_which_follows_its_partitions() {
    let fixture = store();
    fixture.run("CREATE INDEX ON v (shelf); CREATE INDEX ON v (price);");

    let other = second_server(&fixture);
    for server in [&fixture.server, &other] {
        await_indexed(server, SHELF, "[6,7]", 6);
        await_indexed(server, DEAREST, "[599] [598]", 2 * PARTITIONS);
    }

    let Fixture { server: first, broker } = fixture;
    drop(first);
    await_indexed(&other, SHELF, "[6,7]", 6);

    // A new server has no state, and only the catalog tells it of the indexes.
    drop(other);
    await_indexed(&Server::open(&options(&broker)), SHELF, "[6,7]", 6);
}

#[test]
fn an_index_has_each_row_once_while_it_is_built_and_the_view_changes() {
    let fixture = store();
    let other = second_server(&fixture);
    let servers = [&fixture.server, &other];

    // Each change moves a row to the other end of the index.
    let query = "SELECT count(*), count(DISTINCT id), max(price) FROM v WHERE price >= 0;";
    let change = |number: i64| numbered(number % ROWS, ROWS + number);
    while_producing(&fixture.broker, change, || {
        for server in servers {
            std::thread::scope(|scope| {
                let statements = "DROP INDEX IF EXISTS i; CREATE INDEX i ON v (price);";
                scope.spawn(|| script(&other, statements, "Created"));

                let mut indexed_states = BTreeSet::new();
                while indexed_states.len() < 5 {
                    wait_until("the index has another state", || {
                        let (row, counts) = counted(server, query);
                        assert!(row.starts_with(&format!("[{ROWS},{ROWS},")), "{row}");
                        counts == [ROWS as u64, 0] && indexed_states.insert(row)
                    });
                }
            });
        }
    });

    for server in servers {
        eventually(|| server.metric("headwater_sql_snapshot_leases "), 0);
    }
}

fn generated_query(random: &mut Random) -> String {
    let [a, b, c] = [(); 3].map(|()| random.below(12));
    let shelves = Vec::from_iter((0..100).map(|_| random.below(150).to_string())).join(", ");
    let conditions = [
        "true".to_owned(),
        format!("shelf = {a}"),
        format!("shelf IN ({shelves})"),
        "shelf IS NULL".to_owned(),
        format!("shelf IN ({a}, {b}) AND price > {c}"),
        format!("price BETWEEN {a} AND {}", b * 50),
        format!("name LIKE '%{a}'"),
    ];
    let orders = ["price", "price DESC", "shelf, price DESC", "shelf DESC, price"];
    let limit = random.pick(&["", "LIMIT 1", "LIMIT 7 OFFSET 3", "LIMIT 300"]);

    let (condition, order) = (random.pick(&conditions), random.pick(&orders));
    format!("SELECT * FROM v WHERE {condition} ORDER BY {order}, id {limit};")
}

#[test]
fn generated_queries_have_the_rows_of_a_view_without_indexes() {
    let fixture = store();
    fixture.run(
        "CREATE MATERIALIZED VIEW plain AS SELECT * FROM items;
         CREATE INDEX ON v (shelf, price DESC); CREATE INDEX ON v (price);",
    );
    let other = second_server(&fixture);
    await_indexed(&other, SHELF, "[6,7]", 6);

    for seed in seeds(3) {
        let mut random = Random::new(seed);
        let changes = (0..200).map(|_| {
            let [shelf, price] = [(); 2].map(|()| (!random.one_in(5)).then(|| random.below(12)));
            let record =
                item(random.below(ROWS as usize) as i64, json!({"shelf": shelf, "price": price}));
            Record { value: record.value.filter(|_| !random.one_in(6)), ..record }
        });
        fixture.produce(changes);
        for view in ["v", "plain"] {
            script(&other, &format!("REFRESH MATERIALIZED VIEW {view};"), "Refreshed");
        }

        let mut indexed = 0;
        for server in [&fixture.server, &other].repeat(10) {
            let query = generated_query(&mut random);
            let (rows, [through_index, _]) = counted(server, &query);
            assert_eq!(
                rows,
                fixture.rows(&query.replace(" v ", " plain ")),
                "seed {seed}: {query}"
            );
            indexed += through_index;
        }
        assert!(indexed > 0, "seed {seed}");
    }
}

#[test]
fn the_key_of_a_table_is_looked_up_in_its_state() {
    let fixture = store();
    fixture.run("CREATE TABLE shelves AS SELECT shelf, COUNT(*) AS n FROM items GROUP BY shelf;");
    fixture.await_rows("SELECT SUM(n) FROM shelves;", "[600]");

    // The parentheses select PostgreSQL's rules.
    let local = || fixture.server.metric("headwater_sql_key_lookups_total{route=\"local\"}");
    for (query, rows, keys) in [
        ("SELECT n FROM shelves WHERE shelf = 7;", "[6]", 1),
        ("SELECT n FROM shelves WHERE shelf IN (7, 8, 100);", "[6] [6]", 3),
        ("(SELECT n FROM shelves WHERE shelf IN (7, 8, 100));", "[6] [6]", 3),
        ("SELECT price FROM v WHERE id IN ('5', 'none');", "[5]", 2),
    ] {
        let before = local();
        assert_eq!(counted(&fixture.server, query), (rows.into(), [0, 0]), "{query}");
        assert_eq!(local() - before, keys, "{query}");
    }
}

#[test]
fn a_replaced_view_of_several_partitions_has_all_its_rows_at_once() {
    let fixture = store();
    for step in 1..=4 {
        let query = format!("SELECT id, price + {step} AS price FROM items");
        let statements = format!(
            "SET 'commit.interval.ms' = '20'; CREATE OR REPLACE MATERIALIZED VIEW v AS {query};"
        );
        script(&fixture.server, &statements, "Replaced");

        let rows = fixture.server.client().rows("SELECT count(*), min(price) FROM v;");
        assert_eq!(rows, format!("[{ROWS},{step}]"));
    }
}
