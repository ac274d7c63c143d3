//! Tests the states of a view, the wait of a SELECT for a new view, and REFRESH. No assertion after
//! a wait is retried.

use std::io::Read as _;
use std::net::TcpListener;
use std::time::Duration;

use headwater_client::Record;
use serde_json::{Value, json};

use crate::support::{Fixture, Server, broker, eventually, options, produce, while_producing};

const SALES: &str =
    "CREATE STREAM sales (shop INT, amount INT) WITH (kafka_topic='sales', value_format='JSON');";
/// Its window is computed some time after the offsets of its input are committed.
const RANKS: &str =
    "CREATE MATERIALIZED VIEW ranks AS SELECT shop, total, RANK() OVER (ORDER BY total, shop)
    FROM (SELECT shop, SUM(amount) AS total FROM sales GROUP BY shop) t;";
const SUMS: &str = "CREATE MATERIALIZED VIEW sums AS SELECT COUNT(*), SUM(total)::int AS total, MAX(rank) FROM ranks;";

fn sale(shop: i64, amount: i64) -> Record {
    Record::new("sales", json!({"shop": shop, "amount": amount}).to_string())
        .with_key(shop.to_string())
}

fn warnings_of(fixture: &Fixture, query: &str) -> Value {
    let header = fixture.server.client().post("/query-stream", query).line().unwrap();
    serde_json::from_str::<Value>(&header).unwrap()["warnings"].clone()
}

fn freshness(fixture: &Fixture, view: &str) -> Value {
    let shown = fixture.run("SHOW VIEWS;");
    let mut views = shown[0]["tables"].as_array().unwrap().iter();
    views.find(|it| it["name"] == view).unwrap()["freshness"].clone()
}

/// Runs a script, which may wait for longer than a request to `/ksql`, and returns its rows.
fn script(server: &Server, statements: &str) -> String {
    let response = server.client().post("/sql/script", statements).text();
    assert!(response.ends_with(r#"{"done":true}"#) && !response.contains("SHOW"), "{response}");
    Vec::from_iter(response.lines().filter(|line| line.starts_with('['))).join(" ")
}

#[test]
fn a_select_waits_for_a_chain_of_new_views_and_refresh_for_later_records() {
    for partitions in [1, 3] {
        let fixture = Fixture::start(&[("sales", partitions)]);
        let other = Server::open(&options(&fixture.broker));
        fixture.produce((0..500).map(|shop| sale(shop, 2)));

        let created =
            script(&fixture.server, &format!("{SALES} {RANKS} {SUMS} SELECT * FROM sums;"));
        assert_eq!(created, "[500,1000,500]");

        for (round, server) in (1..=4).zip([&fixture.server, &other].into_iter().cycle()) {
            fixture.produce([sale(1_000 + round, 1)]);
            let rows = script(
                server,
                "REFRESH MATERIALIZED VIEW sums; SELECT * FROM sums;
                 SELECT total FROM sums WHERE ROWOFFSET >= 0;",
            );
            let (count, total) = (500 + round, 1_000 + round);
            assert_eq!(rows, format!("[{count},{total},{count}] [{total}]"));
        }
        let current = json!({"state": "CURRENT", "cause": null, "age_ms": 0});
        eventually(|| freshness(&fixture, "SUMS"), current);
    }
}

#[test]
fn the_waits_end_without_any_input_and_under_constant_load() {
    let fixture = Fixture::start(&[("sales", 2)]);
    let server = &fixture.server;
    assert_eq!(
        script(server, &format!("{SALES} {RANKS} {SUMS} SELECT * FROM sums;")),
        "[0,null,null]"
    );

    while_producing(
        &fixture.broker,
        |number| sale(number % 10, 1),
        || {
            for shop in 100..103 {
                fixture.produce([sale(shop, 7)]);
                let statements = format!(
                    "REFRESH MATERIALIZED VIEW CONCURRENTLY ranks; SELECT total FROM ranks WHERE shop = {shop};"
                );
                assert_eq!(script(server, &statements), "[7]");
            }
        },
    );
}

#[test]
fn a_stop_upstream_is_reported_everywhere() {
    let fixture = Fixture::start(&[("sales", 1)]);
    script(&fixture.server, &format!("{SALES} {RANKS} {SUMS} SELECT * FROM sums;"));
    assert_eq!(warnings_of(&fixture, "SELECT * FROM sums;"), Value::Null);

    let id = fixture.query("RANKS")["id"].as_str().unwrap().to_owned();
    fixture.run(&format!("PAUSE {id};"));
    let cause = format!("The query {id} is paused.");
    let stopped = json!({"state": "STOPPED", "cause": cause});
    assert_eq!(freshness(&fixture, "SUMS"), stopped);
    assert_eq!(freshness(&fixture, "RANKS")["cause"], "Its query is paused.");
    assert_eq!(fixture.query("SUMS")["freshness"], stopped);
    assert_eq!(
        warnings_of(&fixture, "SELECT * FROM sums;"),
        json!([format!("The rows of SUMS may be out of date. {cause} See SHOW QUERIES.")])
    );
    assert_eq!(
        warnings_of(&fixture, "SELECT * FROM ranks;"),
        json!(["The rows of RANKS may be out of date. Its query is paused. See SHOW QUERIES."])
    );

    let client = fixture.server.client();
    client.refused("REFRESH MATERIALIZED VIEW sums;", 40001, &cause);
    client.refused("REFRESH MATERIALIZED VIEW sales;", 40001, "no materialized view SALES");
    let get = |path| client.send("GET", path, String::new()).text();
    assert!(get("/sql/queries").contains(&cause));
    assert!(get("/platform").contains("An upstream query is paused."));

    fixture.produce([sale(1, 5)]);
    let resumed = "RESUME ALL; REFRESH MATERIALIZED VIEW sums; SELECT * FROM sums;";
    assert_eq!(script(&fixture.server, resumed), "[1,5,1]");

    fixture.produce([Record::new("sales", "no JSON")]);
    client.refused("REFRESH MATERIALIZED VIEW sums;", 40001, &format!("{id} has failed."));
    assert!(warnings_of(&fixture, "SELECT * FROM sums;").to_string().contains("has failed"));
}

#[test]
fn a_select_fails_if_it_gives_up_and_a_built_view_stays_built() {
    // The group's first assignment is delayed, so the view cannot begin.
    let delay = "group.streams.initial.rebalance.delay.ms";
    let broker = crate::support::broker().set(delay, "40000").topic("sales", 1).start().unwrap();
    let impatient = options(&broker).set("headwater.sql.query.build.wait.ms", "50");
    let fixture = Fixture { server: Server::open(&impatient), broker };
    fixture.run(&format!("{SALES} {RANKS}"));

    let client = fixture.server.client();
    client.refused("SELECT * FROM ranks;", 40001, "RANKS is still being built");
    client.refused("SELECT * FROM ranks EMIT CHANGES;", 40001, "RANKS is still being built");
    fixture.produce([sale(1, 5)]);
    fixture.run("CREATE STREAM copy AS SELECT * FROM sales;");
    client.refused("SELECT * FROM copy;", 40001, "COPY is still being built");
    let asked = "SET 'ksql.errors.policy' = 'skip'; SELECT * FROM ranks;";
    let so_far = client.post("/sql/script", asked).text();
    assert!(so_far.contains("its rows may be incomplete"), "{so_far}");
    assert_eq!(freshness(&fixture, "RANKS")["state"], "BUILDING");
    drop(fixture);

    let fixture = Fixture::start(&[("sales", 1)]);
    script(&fixture.server, &format!("{SALES} {RANKS} SELECT * FROM ranks;"));
    fixture.pause();
    let Fixture { server, broker } = fixture;
    drop(server);

    let fixture = Fixture { server: Server::open(&options(&broker)), broker };
    assert!(!warnings_of(&fixture, "SELECT * FROM ranks;").to_string().contains("being built"));
}

#[test]
fn a_view_that_has_not_committed_its_input_is_behind() {
    let settings = [("headwater.sql.streams.commit.interval.ms", "40000")];
    let fixture = Fixture::with_settings(&[("sales", 1)], &settings);
    script(&fixture.server, &format!("{SALES} {RANKS} SELECT * FROM ranks;"));

    fixture.produce([sale(1, 5)]);
    let behind = json!({"state": "BEHIND", "cause": "Its query has a backlog."});
    eventually(|| freshness(&fixture, "RANKS"), behind);
}

#[test]
fn a_connect_that_hangs_delays_only_the_first_select() {
    // The listener accepts no connection until the test does, and never responds.
    let connect = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", connect.local_addr().unwrap());
    let topics = [("shop.public.customers", 1), ("_headwater-sql-default_-catalog", 1)];
    let broker = topics.iter().fold(broker(), |it, (name, count)| it.topic(name, *count));
    let broker = broker.set("log.cleanup.policy", "compact").start().unwrap();

    let commands = include_str!("../../testdata/catalog-builds.jsonl").lines().take(2);
    let commands = commands.map(|line| line.replace(r#""beginsBuilds":true,"#, ""));
    produce(&broker, commands.map(|line| Record::new(topics[1].0, line).with_key("command")));
    let server = Server::open(&options(&broker).set("headwater.sql.connect.url", &url));

    // Returns whether the SELECT has ended before its own request to Connect.
    connect.set_nonblocking(true).unwrap();
    let select = || {
        let response = server.client().post("/query-stream", "SELECT * FROM customers;").text();
        assert!(response.contains("Connect does not respond"), "{response}");

        std::iter::from_fn(|| connect.accept().ok()).any(|(mut request, _)| {
            request.set_read_timeout(Some(Duration::from_millis(300))).unwrap();
            request.read_to_end(&mut Vec::new()).is_err()
        })
    };
    select();
    headwater_testkit::wait_until("a SELECT does not wait for Connect", select);
}

#[test]
fn a_backfill_waits_for_the_build_of_its_table() {
    let delay = "group.streams.initial.rebalance.delay.ms";
    let broker = broker().set(delay, "2000").topic("sales", 1).start().unwrap();
    let fixture = Fixture { server: Server::open(&options(&broker)), broker };
    fixture.produce([sale(1, 5), sale(1, 7)]);

    let statements = format!(
        "{SALES} {RANKS} CREATE TABLE shops AS SELECT shop, COUNT(*) AS n FROM ranks GROUP BY shop;
         SET 'ksql.source.table.backfill' = 'true';
         CREATE STREAM j AS SELECT s.shop, n FROM sales s LEFT JOIN shops t ON s.shop = t.shop;"
    );
    script(&fixture.server, &statements);
    assert_ne!(freshness(&fixture, "RANKS")["state"], "BUILDING");
}
