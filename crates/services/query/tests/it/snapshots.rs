//! Tests what a SELECT sees while the view that it reads keeps changing.

use std::collections::BTreeSet;

use headwater_client::Record;
use headwater_testkit::wait_until;
use serde_json::{Value, json};

use crate::support::{Fixture, Server, eventually, options, while_producing};

/// Each test runs until its readers have seen this many states of the view.
const STATES: usize = 8;

/// Runs `query` on each server until its last column has had [`STATES`] values there. The other
/// columns must always be `expected`.
fn assert_invariant(servers: [&Server; 2], query: &str, expected: Value) {
    for server in servers {
        let mut states = BTreeSet::new();
        for _ in 0..STATES {
            wait_until("the view changes", || {
                let mut row: Vec<Value> =
                    serde_json::from_str(&server.client().rows(query)).unwrap();
                let state = row.pop().unwrap().to_string();
                assert_eq!(Value::from(row), expected, "{query}");
                states.insert(state)
            });
        }
    }
}

/// Starts a second server. The views of these tests have one task, so one of the two servers reads
/// the other's state.
fn second_server(fixture: &Fixture) -> Server {
    let server = Server::open(&options(&fixture.broker));
    let response = server.client().post("/sql/script", "REFRESH MATERIALIZED VIEW v;").text();
    assert!(response.contains("Refreshed"), "{response}");
    server
}

#[test]
fn a_scan_of_many_pages_neither_repeats_nor_omits_rows() {
    const PEOPLE: i64 = 150;
    let person = |number: i64| {
        let value = json!({"name": format!("p{}", number % PEOPLE), "team": number});
        Record::new("staff", value.to_string()).with_key((number % PEOPLE).to_string())
    };

    // The view lacks its table's key, so an updated row moves to another page.
    let fixture = Fixture::start(&[("staff", 1)]);
    fixture.produce((0..PEOPLE).map(person));
    fixture.run(
        "CREATE TABLE staff (id STRING PRIMARY KEY, name STRING, team BIGINT)
           WITH (kafka_topic='staff', value_format='JSON');
         CREATE MATERIALIZED VIEW v AS SELECT name, team, REPEAT('x', 4000) AS note FROM staff;",
    );
    let other = second_server(&fixture);
    let servers = [&fixture.server, &other];

    while_producing(
        &fixture.broker,
        |number| person(PEOPLE + number),
        || {
            let counts = "SELECT COUNT(*), COUNT(DISTINCT name), MAX(team) FROM v;";
            assert_invariant(servers, counts, json!([PEOPLE, PEOPLE]));

            let twice = "SELECT MAX(team) - (SELECT MAX(team) FROM v), MAX(team) FROM v;";
            assert_invariant(servers, twice, json!([0]));
        },
    );

    for server in servers {
        eventually(|| server.metric("headwater_sql_snapshot_leases "), 0);
    }
}

#[test]
fn a_lookup_of_many_keys_reads_one_state() {
    const ACCOUNTS: i64 = 40;
    let transfer = |number: i64| {
        let value = json!({"payer": number % ACCOUNTS, "payee": (number * 7 + 1) % ACCOUNTS, "amount": number});
        Record::new("transfers", value.to_string())
    };

    let fixture = Fixture::start(&[("transfers", 1)]);
    fixture.produce((0..ACCOUNTS).map(transfer));
    fixture.run(
        "CREATE STREAM transfers (payer INT, payee INT, amount INT)
           WITH (kafka_topic='transfers', value_format='JSON');
         CREATE MATERIALIZED VIEW v AS SELECT account, SUM(amount) AS balance, COUNT(*) AS changes
           FROM (SELECT payer AS account, -amount AS amount FROM transfers
                 UNION ALL SELECT payee, amount FROM transfers) t GROUP BY account;",
    );
    let other = second_server(&fixture);
    let servers = [&fixture.server, &other];

    let keys = fixture.rows("SELECT ROWID FROM v;").replace(['[', ']'], "").replace('"', "'");
    let query = format!(
        "SELECT COUNT(*), SUM(balance)::int, SUM(changes) FROM v WHERE ROWID IN ({});",
        keys.replace(' ', ", ")
    );
    while_producing(&fixture.broker, transfer, || {
        assert_invariant(servers, &query, json!([ACCOUNTS, 0]));
    });

    for route in ["local", "forwarded"] {
        let series = format!("headwater_sql_key_lookups_total{{route=\"{route}\"}}");
        assert!(servers.iter().any(|server| server.metric(&series) > 0), "{route}");
    }
}
