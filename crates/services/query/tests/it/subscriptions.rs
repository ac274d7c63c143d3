//! Tests push queries of tables and views, with which a client keeps a copy of the rows.

use headwater_client::{Record, admin::NewTopic};
use headwater_serdes::block_on;
use serde_json::{Value, json};

use crate::support::*;

const V1_JSON: &str = "application/vnd.ksql.v1+json";
const TOMBSTONES: &str = "ksql.query.push.tombstones";
const TABLE: &str =
    "CREATE TABLE t (id STRING PRIMARY KEY, v INT) WITH (kafka_topic='t', value_format='JSON');";

fn row(id: &str, v: i64) -> Record {
    Record::new("t", json!({"v": v}).to_string()).with_key(id)
}

fn deletion(id: &str) -> Record {
    Record { value: None, ..row(id, 0) }
}

/// A server with default settings. The table `t` and its view `copy` have the rows a=2 and c=4,
/// after an update and a deletion.
fn accounts() -> Fixture {
    let broker = broker().topic("t", 1).start().unwrap();
    let it = Fixture { server: Server::open(&options(&broker)), broker };
    it.produce([row("a", 1), row("b", 3)]);
    it.run(&format!(
        "{TABLE} CREATE MATERIALIZED VIEW copy AS SELECT id, v FROM t;
         REFRESH MATERIALIZED VIEW copy;"
    ));

    it.produce([row("a", 2), deletion("b"), row("c", 4)]);
    it.await_rows("SELECT SUM(v), COUNT(ROWOFFSET) FROM copy;", "[6,2]");
    it
}

/// Starts a push query, and reads its header.
fn subscribe<'a>(client: &Client<'a>, path: &str, select: &str, properties: Value) -> Reply<'a> {
    let request = json!({"sql": format!("{select} EMIT CHANGES;"), "properties": properties});
    let mut reply = client.send("POST", path, request.to_string());
    // Empty lines keep the response alive while the query starts.
    let header = std::iter::from_fn(|| reply.line()).find(|line| !line.is_empty()).unwrap();
    assert!(header.contains("queryId") || header.contains("header"), "{header}");
    reply
}

/// The next items of a response, in sorted order.
fn items(reply: &mut Reply<'_>, count: usize) -> String {
    // Empty lines keep the response alive, so the wait for one line never times out.
    let deadline = std::time::Instant::now() + TIMEOUT;
    let lines =
        std::iter::from_fn(|| reply.line().filter(|_| std::time::Instant::now() < deadline));
    let lines = lines.filter(|line| !line.is_empty() && !line.starts_with(r#"{"message""#));
    let mut items = Vec::from_iter(lines.take(count).map(|it| it.trim_end_matches(',').to_owned()));
    items.sort();
    items.join(" ")
}

#[test]
fn a_subscriber_gets_the_current_rows_and_then_each_deletion_with_its_row() {
    let it = accounts();
    let client = it.server.client();
    let earliest = json!({"auto.offset.reset": "earliest"});
    let cases = [
        ("SELECT id, v FROM t", json!({}), r#"["a",2] ["c",4]"#, r#"["a",null]"#),
        ("SELECT id, v FROM t", earliest, r#"["a",2] ["c",4]"#, r#"["a",null]"#),
        ("SELECT v FROM t", json!({}), "[2] [4]", "[2]"),
        ("SELECT id, v FROM copy", json!({}), r#"["a",2] ["c",4]"#, r#"["a",2]"#),
        ("SELECT id FROM copy WHERE v < 4", json!({}), r#"["a"]"#, r#"["a"]"#),
        ("SELECT id, v FROM copy", json!({"auto.offset.reset": "latest"}), "", r#"["a",2]"#),
        (
            "SELECT v, COUNT(*) FROM t GROUP BY v HAVING COUNT(*) > 0",
            json!({}),
            "[2,1] [4,1]",
            "[2,null]",
        ),
    ];

    let replies = cases.map(|(select, properties, rows, deleted)| {
        let mut reply = subscribe(&client, "/sql/script", select, properties);
        assert_eq!(items(&mut reply, rows.matches('[').count()), rows, "{select}");
        (reply, select, deleted)
    });
    it.produce([deletion("a")]);
    for (mut reply, select, deleted) in replies {
        assert_eq!(items(&mut reply, 1), format!(r#"{{"tombstone":{deleted}}}"#), "{select}");
    }
}

#[test]
fn a_subscriber_of_new_changes_gets_one_that_is_made_right_after_its_header() {
    let it = accounts();
    it.produce((0..12_000).map(|n| row(&n.to_string(), n)));
    it.run("REFRESH MATERIALIZED VIEW copy;");

    let latest = json!({"auto.offset.reset": "latest"});
    let mut reply = subscribe(&it.server.client(), "/sql/script", "SELECT id, v FROM copy", latest);
    it.produce([deletion("a")]);
    assert_eq!(items(&mut reply, 1), r#"{"tombstone":["a",2]}"#);
}

#[test]
fn a_deletion_is_marked_or_ends_the_response() {
    let it = accounts();
    let select = "SELECT id, v FROM copy WHERE id <> 'c'";
    let plain = it.server.client();
    let objects = it.server.client().with("accept", V1_JSON);
    let java =
        it.server.client().with("accept", V1_JSON).with("user-agent", "ksqlDB Java Client v7.9.0");

    let array = r#"["a",2]"#;
    let object = r#"{"row":{"columns":["a",2]}}"#;
    let marked = r#"{"row":{"columns":["a",2],"tombstone":true}}"#;
    let cases = [
        (&plain, "/query", None, object, Some(marked)),
        (&objects, "/query-stream", None, object, Some(marked)),
        (&plain, "/query-stream", None, array, None),
        (&plain, "/query-stream", Some("send"), array, Some(r#"{"tombstone":["a",2]}"#)),
        (&plain, "/query-stream", Some("skip"), array, Some(r#"["d",5]"#)),
        (&java, "/query-stream", None, object, None),
        (&java, "/query-stream", Some("send"), object, Some(marked)),
    ];
    let replies = cases.map(|(client, path, policy, first, next)| {
        let properties = policy.map_or(json!({}), |policy| json!({TOMBSTONES: policy}));
        let mut reply = subscribe(client, path, select, properties);
        assert_eq!(items(&mut reply, 1), first, "{path} {policy:?}");
        (reply, next)
    });

    it.produce([deletion("a")]);
    it.await_rows("SELECT COUNT(ROWOFFSET) FROM copy;", "[1]");
    it.produce([row("d", 5)]);
    for (mut reply, next) in replies {
        if let Some(next) = next {
            assert_eq!(items(&mut reply, 1), next);
            continue;
        }
        let rest = reply.text();
        assert!(rest.contains("error_code") && rest.contains(TOMBSTONES), "{rest}");
        assert_eq!(rest.lines().count(), 1, "{rest}");
    }

    let again = it.rows(&format!("{select} EMIT CHANGES LIMIT 1;"));
    assert_eq!(again, r#"["d",5]"#);
}

#[test]
fn only_a_result_without_its_key_must_fit_into_memory() {
    let it = Fixture::with_settings(&[("t", 2)], &[("headwater.sql.query.max.bytes", "200000")]);
    let id = |n: i64| format!("{n:04}");
    it.produce((0..9_000).map(|n| row(&id(n % 6_000), n)));
    it.produce((0..6_000).step_by(2).map(|n| deletion(&id(n))));
    it.run(TABLE);

    let pushed = it.rows("SELECT id, v FROM t EMIT CHANGES LIMIT 3000;");
    assert!(pushed == it.rows("SELECT id, v FROM t;"), "{pushed}");
    assert!(it.rows("SELECT v FROM t EMIT CHANGES;").contains("Select the key"));
}

#[test]
fn a_subscription_ends_if_its_topic_is_created_again() {
    let it = Fixture::start(&[("t", 1)]);
    it.run(TABLE);
    let mut reply = subscribe(&it.server.client(), "/query-stream", "SELECT * FROM t", json!({}));
    it.produce([row("a", 1)]);
    assert_eq!(items(&mut reply, 1), r#"["a",1]"#);

    block_on(admin(&it.broker).delete_topic("t")).unwrap();
    block_on(admin(&it.broker).create_topic(NewTopic::new("t"))).unwrap();
    it.produce([row("b", 2), row("c", 3)]);
    let next = items(&mut reply, 1);
    assert!(next.contains("error_code"), "{next}");
}
