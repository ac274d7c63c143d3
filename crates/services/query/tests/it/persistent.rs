//! Tests of persistent queries and the SQL catalog, with one server and with two.

use headwater_client::Record;
use headwater_serdes::block_on;

use crate::support::{
    ORDERS, Server, admin, broker, eventually, options, order, produce, recent_ms, topics,
};

const SALES: &str =
    "CREATE TABLE sales AS SELECT item, SUM(count) AS total FROM orders GROUP BY item;";
const TEA: &str = "SELECT total FROM sales WHERE item = 'tea';";

fn lookups(server: &Server, route: &str) -> u64 {
    server.metric(&format!("headwater_sql_key_lookups_total{{route=\"{route}\"}}"))
}

#[test]
fn a_query_can_start_at_its_statement_survives_restarts_and_leaves_nothing_when_dropped() {
    let broker = broker().start().unwrap();
    let server = Server::open(&options(&broker));
    server.client().run(&format!(
        "SET 'auto.offset.reset' = 'latest'; SET 'ksql.errors.policy' = 'skip';
         {ORDERS} INSERT INTO orders VALUES ('tea', 1000); {SALES} INSERT INTO orders VALUES \
         ('tea', 1);"
    ));
    produce(&broker, [Record::new("orders", "{broken").with_key("tea"), order("tea", 2)]);
    eventually(|| server.client().rows(TEA), "[3]");
    eventually(|| topics(&broker).contains(&"default_ksql_processing_log".to_owned()), true);
    let log = "SELECT logger FROM default_ksql_processing_log LIMIT 1;";
    eventually(
        || server.client().post("/query-stream", log).text().contains("processing.CTAS_SALES_"),
        true,
    );
    drop(server);

    produce(&broker, [order("tea", 4)]);
    let server = Server::open(&options(&broker));
    // The restarted server must resume the query without having received a SQL request.
    eventually(
        || server.client().send("GET", "/metrics", String::new()).text().contains("SALES"),
        true,
    );
    let client = server.client();
    eventually(|| client.rows(TEA), "[7]");
    let lag = || client.run("SHOW QUERIES;")[0]["queries"][0]["lag"].clone();
    eventually(lag, 0);

    client.run("PAUSE ALL;");
    eventually(|| client.send("GET", "/metrics", String::new()).text().contains("SALES"), false);
    produce(&broker, [order("tea", 8)]);
    assert_eq!((client.rows(TEA).as_str(), lag()), ("[7]", 1.into()));
    client.run("RESUME ALL;");
    eventually(|| client.rows(TEA), "[15]");

    client.refused("DROP STREAM orders;", 40001, "SALES");
    client.run("DROP TABLE sales DELETE TOPIC;");
    eventually(
        || topics(&broker),
        ["_headwater-sql-default_-catalog", "default_ksql_processing_log", "orders"],
    );
    let groups = block_on(admin(&broker).list_groups()).unwrap();
    assert_eq!(Vec::from_iter(groups.iter().map(|it| &it.id)), ["_headwater-sql-default_-servers"]);
}

#[test]
fn two_servers_share_the_catalog_and_the_keys_and_one_takes_over() {
    let broker = broker().start().unwrap();
    let options =
        options(&broker).set("headwater.sql.streams.processing.guarantee", "exactly_once_v2");
    let (first, second) = (Server::open(&options), Server::open(&options));
    let statuses = std::thread::scope(|scope| {
        let threads = [&first, &second].map(|server| {
            scope.spawn(move || {
                (0..5)
                    .map(|it| {
                        server.client().post("/ksql", &format!("CREATE TYPE t{it} AS INT;")).status
                    })
                    .collect::<Vec<_>>()
            })
        });
        threads.map(|thread| thread.join().unwrap())
    });
    assert!(
        statuses[0].iter().zip(&statuses[1]).all(|(a, b)| a + b == 200 + 400),
        "one of each pair succeeds: {statuses:?}"
    );

    first.client().run(ORDERS);
    second.client().run(SALES);
    let items = ["a", "b", "c", "d", "e", "f", "g", "h"];
    produce(&broker, items.map(|item| order(item, 1)));
    let all = format!("SELECT total FROM sales WHERE item IN ('{}');", items.join("', '"));
    eventually(
        || {
            let before = (
                lookups(&first, "local"),
                lookups(&first, "forwarded"),
                lookups(&first, "scanned"),
            );
            let rows = first.client().rows(&all);
            let is_routed =
                lookups(&first, "forwarded") > before.1 && lookups(&first, "scanned") == before.2;
            (rows, lookups(&first, "local") > before.0, is_routed)
        },
        (["[1]"; 8].join(" "), true, true),
    );
    assert_eq!(
        first.client().rows("SELECT SUM(total) FROM sales;"),
        "[8]",
        "a scan reads the stores of both"
    );
    drop(second);
    produce(&broker, items.map(|item| order(item, 1)));
    eventually(|| first.client().rows(&all), ["[2]"; 8].join(" "));
}

#[test]
fn a_replaced_windowed_avro_query_keeps_its_state() {
    let broker = broker().start().unwrap();
    let server = Server::open(&options(&broker));
    let client = server.client();
    let minutes = |filter: &str| {
        format!(
            "CREATE OR REPLACE TABLE minutes WITH (format='AVRO') AS SELECT item, COUNT(*) AS n FROM orders
             WINDOW TUMBLING (SIZE 1 MINUTE) WHERE {filter} GROUP BY item;"
        )
    };

    client.run(&format!("{ORDERS} {}", minutes("count > 0")));
    let first = recent_ms();
    let second = first + 60_000;
    produce(&broker, [first, first + 1, second].map(|at| order("tea", 1).with_timestamp(at)));
    eventually(
        || client.rows("SELECT WINDOWSTART, n FROM minutes WHERE item = 'tea';"),
        format!("[{first},2] [{second},1]"),
    );

    client.run(&minutes("count > -5"));
    eventually(
        || {
            produce(&broker, [order("tea", -1).with_timestamp(second)]);
            client.rows(&format!(
                "SELECT n > 1 FROM minutes WHERE item = 'tea' AND WINDOWSTART = {second};"
            )) == "[true]"
        },
        true,
    );
    assert_eq!(
        client.rows(&format!("SELECT n FROM minutes WHERE WINDOWSTART = {first};")),
        "[2]",
        "the state was kept"
    );

    client.run(
        "ASSERT SCHEMA SUBJECT 'MINUTES-value'; DROP TABLE minutes DELETE TOPIC; ASSERT NOT EXISTS \
         SCHEMA SUBJECT 'MINUTES-value';",
    );
}
