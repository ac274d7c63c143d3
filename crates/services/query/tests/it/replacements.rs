//! Tests that CREATE OR REPLACE MATERIALIZED VIEW never publishes an earlier state.

use headwater_client::Record;
use serde_json::{Value, json};

use crate::support::{Fixture, eventually};

fn click(number: i64) -> Record {
    Record::new("clicks", json!({"user": format!("user-{number}")}).to_string())
}

fn counted_clicks(partitions: i32, records: i64) -> Fixture {
    let fixture = Fixture::start(&[("clicks", partitions)]);
    fixture.produce((0..records).map(click));
    fixture.run(
        "CREATE STREAM clicks (\"USER\" STRING) WITH (kafka_topic='clicks', value_format='JSON');
         CREATE MATERIALIZED VIEW total AS SELECT count(*) AS n FROM clicks;",
    );
    fixture.await_rows("SELECT n FROM total;", &format!("[{records}]"));
    fixture
}

fn freshness(fixture: &Fixture) -> Value {
    let views = fixture.run("SHOW VIEWS;");
    let mut views = views[0]["tables"].as_array().unwrap().iter();
    views.find(|view| view["name"] == "TOTAL").unwrap()["freshness"].clone()
}

fn has_one_running_query(fixture: &Fixture) -> bool {
    let queries = fixture.run("SHOW QUERIES;");
    let queries = queries[0]["queries"].as_array().unwrap().iter();
    let own = Vec::from_iter(queries.filter(|query| query["sinks"][0] == "TOTAL"));
    own.len() == 1 && own[0]["state"] == "RUNNING"
}

#[test]
fn a_count_never_falls_while_a_slower_query_replaces_its_view() {
    for partitions in [1, 2] {
        let fixture = counted_clicks(partitions, 300);

        let slow = "CREATE OR REPLACE MATERIALIZED VIEW total AS
            SELECT count(*) AS n, max(md5(repeat(\"USER\", 2000))) AS digest FROM clicks;";
        std::thread::scope(|scope| {
            let replacement = scope.spawn(|| fixture.run(slow));
            let mut written = 300;
            while !replacement.is_finished() || !has_one_running_query(&fixture) {
                // The input ends, so that the new query catches up on any machine.
                let more = if written < 1_500 { 50 } else { 0 };
                fixture.produce((written..written + more).map(click));
                written += more;

                let refresh = "REFRESH MATERIALIZED VIEW total;";
                let response = fixture.server.client().post("/sql/script", refresh).text();
                assert!(response.contains("Refreshed"), "{response}");
                assert_eq!(fixture.rows("SELECT n FROM total;"), format!("[{written}]"));
            }
        });

        fixture.run(
            "CREATE STREAM history (n BIGINT) WITH (kafka_topic='TOTAL', value_format='JSON');",
        );
        let history = fixture.rows("SELECT n FROM history WHERE n IS NOT NULL ORDER BY ROWOFFSET;");
        let counts = history.split(' ').map(|row| serde_json::from_str::<[i64; 1]>(row).unwrap());
        assert!(counts.is_sorted(), "{history}");
    }
}

#[test]
fn the_earlier_query_continues_while_the_next_one_cannot_reach_it() {
    let fixture = counted_clicks(1, 3);
    fixture.run("CREATE MATERIALIZED VIEW users AS SELECT \"USER\" FROM clicks;");
    fixture.await_rows("SELECT count(*) FROM users;", "[3]");
    let upstream = fixture.query("USERS")["id"].as_str().unwrap().to_owned();
    fixture.stop(&format!("PAUSE {upstream};"), &upstream);
    fixture.produce([click(3)]);
    fixture.await_rows("SELECT n FROM total;", "[4]");

    std::thread::scope(|scope| {
        let next = "CREATE OR REPLACE MATERIALIZED VIEW total AS
            SELECT count(*) AS n, min(\"USER\") AS first FROM users;";
        scope.spawn(|| fixture.run(next));

        let cause = "Its query continues until the query that replaces it has caught up.";
        let state_and_cause = || {
            let freshness = freshness(&fixture);
            json!([freshness["state"], freshness["cause"]])
        };
        eventually(state_and_cause, json!(["CURRENT", cause]));
        fixture.produce([click(4)]);
        fixture.await_rows("SELECT n FROM total;", "[5]");
        fixture.run(&format!("RESUME {upstream};"));
    });

    eventually(|| has_one_running_query(&fixture), true);
    assert_eq!(fixture.rows("SELECT * FROM total;"), r#"[5,"user-0"]"#);
}

#[test]
fn a_query_with_a_row_that_it_cannot_compute_takes_over_only_when_that_changes() {
    let fixture = counted_clicks(1, 3);

    std::thread::scope(|scope| {
        let next = "CREATE OR REPLACE MATERIALIZED VIEW total AS
            SELECT count(*) AS n, 6 / (count(*) / 5) AS share FROM clicks;";
        scope.spawn(|| fixture.run(next));

        let queries = || fixture.run("SHOW QUERIES EXTENDED;").to_string();
        eventually(|| queries().contains("when they change, and TERMINATE"), true);
        fixture.produce([click(3)]);
        fixture.await_rows("SELECT * FROM total;", "[4]");
        fixture.produce([click(4)]);
    });

    eventually(|| has_one_running_query(&fixture), true);
    fixture.await_rows("SELECT * FROM total;", "[5,6]");
}
