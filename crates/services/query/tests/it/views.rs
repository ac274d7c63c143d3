//! Tests materialized views in a running server.

use headwater_client::shared::SharedProducer;
use headwater_client::{PartitionIndex, Record, TopicPartition};
use headwater_serdes::block_on;
use serde_json::json;

use crate::support::{Fixture, Server, admin, broker, eventually, options, topics};

/// A server whose settings would make another query skip old records, and repeat some.
fn shop(partitions: [i32; 2]) -> Fixture {
    let broker = broker().start().unwrap();
    let options =
        options(&broker).set("headwater.sql.streams.processing.guarantee", "at_least_once");
    let fixture = Fixture { server: Server::open(&options), broker };

    let [customers, orders] = partitions.map(|it| format!("value_format='JSON', partitions={it}"));
    fixture.run(&format!(
        "CREATE TABLE customers (id STRING PRIMARY KEY, name STRING) WITH (kafka_topic='c', \
         {customers});
         CREATE STREAM orders (customer STRING, total INT) WITH (kafka_topic='o', {orders});"
    ));
    fixture
}

fn customer(id: &str, name: Option<&str>) -> Record {
    Record::new("c", json!({"name": name}).to_string()).with_key(id)
}

fn order(customer: &str, total: i32) -> Record {
    Record::new("o", json!({"customer": customer, "total": total}).to_string())
}

#[test]
fn views_read_from_the_beginning_and_follow_changes() {
    for partitions in [[1, 1], [2, 3]] {
        let fixture = shop(partitions);
        fixture.produce([
            customer("1", Some("Ann")),
            customer("2", None),
            order("1", 5),
            order("1", 5),
        ]);
        let created = fixture.run(
            "CREATE MATERIALIZED VIEW revenue AS SELECT name, SUM(total) AS total
               FROM customers c LEFT JOIN orders o ON o.customer = c.id GROUP BY name;
             CREATE MATERIALIZED VIEW large AS SELECT COUNT(*) FROM revenue WHERE total > 10;",
        );
        assert_eq!([&created[0]["warnings"], &created[1]["warnings"]], [&json!([]); 2]);
        assert!(fixture.query("REVENUE").to_string().contains("exactly_once_v2"));
        fixture.await_rows("SELECT * FROM revenue ORDER BY name;", r#"["Ann",10] [null,null]"#);
        fixture.await_rows("SELECT * FROM large;", "[0]");

        fixture.pause();
        fixture.produce([customer("2", Some("Ann")), order("2", 1)]);
        fixture.run("RESUME ALL;");
        fixture.await_rows("SELECT * FROM revenue;", r#"["Ann",11]"#);
        fixture.await_rows("SELECT * FROM large;", "[1]");

        assert_eq!(fixture.warnings(), "[]");
        assert_eq!(fixture.run("SHOW VIEWS;")[0]["tables"].as_array().unwrap().len(), 2);
    }
}

#[test]
fn a_row_that_cannot_be_computed_is_reported_until_it_changes() {
    let fixture = shop([1, 1]);
    fixture.run("CREATE MATERIALIZED VIEW v AS SELECT SUM(name::int) FROM customers;");
    // Selecting an offset reads the topic, so this row was committed without any input.
    fixture.await_rows("SELECT sum, ROWOFFSET >= 0 FROM v;", "[null,true]");

    fixture.produce([customer("1", Some("4")), customer("2", Some("secret"))]);
    fixture.await_warning("cannot compute, now 1. One fails at CAST(CUSTOMERS.NAME AS INTEGER).");
    fixture.await_problem("query-inexact", "V");
    assert!(!fixture.warnings().contains("secret"));
    let log =
        || fixture.server.client().post("/query", "SELECT * FROM KSQL_PROCESSING_LOG;").text();
    eventually(|| log().contains("secret"), true);

    // The view and those that read it fail with the row's error, and its topic has no partial sum.
    fixture.run("CREATE MATERIALIZED VIEW w AS SELECT sum + 1 AS next FROM v;");
    let client = fixture.server.client();
    for statement in ["SELECT * FROM v;", "SELECT * FROM w;", "REFRESH MATERIALIZED VIEW v;"] {
        client.refused(statement, 40001, "V cannot compute CAST(CUSTOMERS.NAME AS INTEGER): ");
        client.refused(statement, 40001, "secret");
    }
    let states = || fixture.run("SHOW VIEWS;").to_string().matches("CURRENT").count();
    assert_eq!(states(), 0);

    fixture.produce([customer("1", Some("5")), customer("3", Some("secret"))]);
    fixture.await_warning("cannot compute, now 2.");
    fixture.run("CREATE STREAM changes (sum BIGINT) WITH (kafka_topic='V', value_format='JSON');");
    assert_eq!(fixture.rows("SELECT COUNT(*) FROM changes WHERE sum = 5;"), "[0]");

    fixture.produce([customer("1", Some("4")), customer("3", None)]);
    fixture.produce([customer("2", Some("3"))]);
    eventually(|| client.post("/query-stream", "SELECT * FROM w;").text().contains("[8]"), true);
    assert_eq!(fixture.rows("SELECT * FROM v;"), "[7]");
    eventually(states, 2);
    eventually(|| fixture.warnings(), "[]");

    fixture.produce([Record::new("c", "no JSON").with_key("1")]);
    fixture.await_error("V", "cannot be read");
}

#[test]
fn no_partition_of_a_view_publishes_while_a_row_fails() {
    let fixture = shop([4, 4]);
    let all = |name: &'static str| (1..=20).map(move |id| customer(&id.to_string(), Some(name)));
    fixture.produce(all("1"));
    fixture.run(
        "CREATE MATERIALIZED VIEW v AS
             SELECT right(id::text, 1) AS digit, SUM(name::int) AS n FROM customers GROUP BY 1;
         CREATE STREAM changes (n BIGINT) WITH (kafka_topic='V', value_format='JSON');",
    );
    fixture.await_rows("SELECT SUM(n) FROM v;", "[20]");
    let published = || fixture.rows("SELECT COUNT(*), MAX(n) FROM changes;");
    let before = published();

    // The warning waits until the view has read all its input.
    fixture.produce([customer("1", Some("x"))]);
    fixture.await_warning("cannot compute, now 1.");
    fixture.produce(all("5").skip(2).chain([customer("2", Some("x"))]));
    fixture.await_warning("cannot compute, now 2.");
    assert_eq!(published(), before);

    fixture.produce(all("5").take(2));
    let total = || fixture.server.client().post("/query-stream", "SELECT SUM(n) FROM v;").text();
    eventually(|| total().contains("[100]"), true);
    assert_eq!(fixture.rows("SELECT COUNT(*) FROM changes WHERE n > 2 AND n < 10;"), "[0]");
}

#[test]
fn a_view_needs_whole_inputs_and_an_empty_compacted_topic() {
    let fixture = shop([1, 1]);
    let create =
        |with: &str| format!("CREATE MATERIALIZED VIEW v {with} AS SELECT total FROM orders;");
    let refused =
        |with: &str, part: &str| fixture.server.client().refused(&create(with), 40001, part);

    fixture.run(
        "CREATE STREAM s (n INT) WITH (kafka_topic='s', value_format='JSON', partitions=1);
         DROP STREAM s;",
    );
    fixture.run(&create("WITH (KAFKA_TOPIC = 's')"));
    let is_compacted = || {
        let settings = block_on(admin(&fixture.broker).topic_config("s")).unwrap();
        settings
            .iter()
            .any(|it| it.name == "cleanup.policy" && it.value.as_deref() == Some("compact"))
    };
    eventually(is_compacted, true);
    fixture.run("DROP MATERIALIZED VIEW v;");

    fixture.produce([order("1", 1), order("1", 2), order("1", 2)]);
    let first = vec![(TopicPartition { topic: "o".to_owned(), partition: PartitionIndex(0) }, 1)];
    block_on(admin(&fixture.broker).run(async move |admin| admin.delete_records(first).await))
        .unwrap();
    refused("", "The topic o has lost its first records");

    let accepting = "WITH (ALLOW_INCOMPLETE_INPUT = TRUE)";
    fixture.run(&create(accepting));
    fixture.await_rows("SELECT total FROM v WHERE ROWOFFSET >= 0;", "[2] [2]");
    fixture.run("DROP MATERIALIZED VIEW v;");
    fixture.produce([Record::new("foreign", "{}".to_owned())]);
    let with = "WITH (ALLOW_INCOMPLETE_INPUT = TRUE, KAFKA_TOPIC = 'foreign')";
    refused(with, "The topic foreign already has records");
}

#[test]
fn a_select_of_views_or_with_a_subquery_has_the_rules_of_postgresql() {
    let fixture = shop([1, 2]);
    fixture.produce([
        customer("1", Some("2024-01-31 10:00:00.000001")),
        order("1", 5),
        order("2", 2),
    ]);
    fixture.run("CREATE MATERIALIZED VIEW v AS SELECT id, name::timestamp AS at FROM customers;");

    fixture.await_rows(
        "SELECT at, at - '2024-01-30', ROUND(-2.5) FROM v WHERE at < NOW();",
        r#"["2024-01-31T10:00:00.000001","1 day 10:00:00.000001",-3]"#,
    );
    for input in ["orders", "o"] {
        let query = format!("SELECT total FROM {input} WHERE customer NOT IN (SELECT id FROM v);");
        fixture.await_rows(&query, "[2]");
    }
}

/// A query's record cache has 10 MB, its uncommitted writes 8 MiB, and a memtable 10 MiB. So these
/// rows are joined from the disk.
#[test]
fn a_view_joins_more_state_than_its_caches_hold() {
    let fixture = shop([1, 1]);
    fixture.run(
        "CREATE MATERIALIZED VIEW v AS SELECT COUNT(*), SUM(OCTET_LENGTH(o.text || c.name))
         FROM (SELECT customer, REPEAT(MD5(total::text), 8000) AS text FROM orders) o
         LEFT JOIN customers c ON c.id = o.customer;",
    );
    for end in [40, 80, 120, 160] {
        fixture.produce((end - 40..end).map(|total| order("1", total)));
        fixture.await_rows("SELECT * FROM v;", &format!("[{end},null]"));
    }

    fixture.produce([customer("1", Some("x"))]);
    fixture.await_rows("SELECT * FROM v;", "[160,40960160]");
}

#[test]
fn deeply_nested_coalesce_and_nullif_are_computed() {
    let fixture = Fixture::start(&[("numbers", 1)]);
    fixture.produce(["null", "3", "40"].map(|n| Record::new("numbers", format!("{{\"n\":{n}}}"))));

    // Each level turns one number into the next.
    let level = |inner, at| format!("coalesce(nullif({inner}, {at}), {})", at + 1);
    let nested = (0..14).fold("n".to_owned(), level);
    fixture.run(&format!(
        "CREATE STREAM numbers (n BIGINT) WITH (kafka_topic='numbers', value_format='JSON');
         CREATE MATERIALIZED VIEW total AS SELECT sum({nested}) AS n FROM numbers;"
    ));
    fixture.await_rows("SELECT n::int FROM total;", "[68]");
}

#[test]
fn bytes_have_a_length() {
    let fixture = Fixture::start(&[("files", 1)]);
    fixture.produce([Record::new("files", r#"{"body":"AMOp"}"#)]);
    fixture.run(
        "CREATE STREAM files (body BYTES) WITH (kafka_topic='files', value_format='JSON');
         CREATE MATERIALIZED VIEW sizes AS
           SELECT length(body) AS a, octet_length(body) AS b, length('é') AS c FROM files;",
    );
    fixture.await_rows("SELECT a, b, c FROM sizes;", "[3,3,1]");
}

#[test]
fn a_row_of_many_megabytes_passes_a_view_and_its_replacement() {
    let broker = broker().set("message.max.bytes", "33554432").start().unwrap();
    let fixture = Fixture { server: Server::open(&options(&broker)), broker };
    fixture.run(
        "CREATE TABLE customers (id STRING PRIMARY KEY, name STRING)
           WITH (kafka_topic='c', value_format='JSON', partitions=2);
         CREATE MATERIALIZED VIEW v AS SELECT id, name FROM customers;
         CREATE MATERIALIZED VIEW longest AS SELECT max(length(name)) FROM v;",
    );

    let producer = SharedProducer::builder(fixture.broker.bootstrap_servers());
    let producer = producer.set("max.request.size", 32 << 20).build().unwrap();
    for bytes in [9_000_000, 9_000_001] {
        block_on(producer.send(customer("1", Some(&"x".repeat(bytes))))).unwrap();
    }
    fixture.await_rows("SELECT * FROM longest;", "[9000001]");

    replace(&fixture, "SELECT id, name || '!' AS name FROM customers");
    fixture.await_rows("SELECT * FROM longest;", "[9000002]");
    fixture.produce([customer("1", Some("Ann"))]);
    fixture.await_rows("SELECT * FROM longest;", "[4]");
}

/// Replaces the view V, and waits until the switch has deleted its staging topic.
fn replace(fixture: &Fixture, query: &str) {
    fixture.run(&format!("CREATE OR REPLACE MATERIALIZED VIEW v AS {query};"));
    eventually(|| topics(&fixture.broker).iter().any(|it| it.ends_with("-staging")), false);
}

#[test]
fn the_readers_of_a_replaced_view_end_with_exactly_its_new_rows() {
    let fixture = shop([1, 2]);
    fixture.produce([order("a", 5), order("a", 5), order("b", 1), order("c", 7)]);
    replace(&fixture, "SELECT customer, SUM(total) AS total FROM orders GROUP BY 1");
    fixture.run("CREATE MATERIALIZED VIEW sums AS SELECT COUNT(*), SUM(total) FROM v;");
    fixture.await_rows("SELECT * FROM sums;", "[3,18]");

    replace(&fixture, "SELECT total::bigint, -total AS debt FROM orders WHERE total > 1");
    fixture.produce([order("d", 100)]);
    fixture.await_rows("SELECT * FROM sums;", "[4,117]");
    fixture.await_rows("SELECT debt FROM v ORDER BY debt;", "[-100] [-7] [-5] [-5]");

    fixture.run("CREATE MATERIALIZED VIEW debts AS SELECT COUNT(*), SUM(debt) FROM v;");
    fixture.await_rows("SELECT * FROM debts;", "[4,-117]");
    eventually(|| fixture.warnings(), "[]");
}

#[test]
fn a_replacement_that_would_damage_a_reader_or_fails_leaves_the_view_unchanged() {
    let fixture = shop([1, 1]);
    fixture.produce([order("a", 5), Record::new("c", "no JSON").with_key("1")]);
    replace(&fixture, "SELECT customer, MAX(total) AS total FROM orders GROUP BY 1");
    fixture.run("CREATE MATERIALIZED VIEW w AS SELECT * FROM v;");

    let client = fixture.server.client();
    let statement = |rest: &str| format!("CREATE OR REPLACE MATERIALIZED VIEW {rest};");
    for (rest, reason) in [
        ("v AS SELECT DISTINCT customer FROM orders", "W reads the column TOTAL"),
        ("v AS SELECT customer, total FROM orders", "W relies on one row of V"),
        ("v AS SELECT customer AS total FROM orders", "TOTAL from INTEGER to STRING"),
        ("v WITH (KAFKA_TOPIC = 'x') AS SELECT * FROM orders", "cannot change the topic"),
        ("v AS SELECT * FROM v", "would read its own rows"),
        ("v AS SELECT * FROM w", "would read its own rows"),
        ("customers AS SELECT * FROM orders", "not a materialized view"),
    ] {
        client.refused(&statement(rest), 40001, reason);
    }

    let failing = statement("v AS SELECT id AS customer, LENGTH(name) AS total FROM customers");
    let response = client.post("/sql/script", &failing).text();
    assert!(response.contains("The view is unchanged"), "{response}");

    fixture.produce([order("a", 6)]);
    fixture.await_rows("SELECT * FROM w;", r#"["a",6]"#);
}

#[test]
fn the_refusal_of_an_undeclared_topic_has_a_declaration_that_works() {
    let fixture = Fixture::start(&[("shop.json", 1), ("text", 1), ("empty", 1)]);
    fixture.produce([
        Record::new("shop.json", r#"{"order": 1, "a b": {"c": [1.5]}}"#).with_key("k"),
        Record::new("text", "plain"),
    ]);
    fixture.run(
        "CREATE STREAM avro (k INT KEY, n INT) WITH (kafka_topic='avro', format='AVRO', partitions=1);
         INSERT INTO avro VALUES (1, 2); DROP STREAM avro;",
    );

    for (topic, stream) in [("shop.json", "shop_json"), ("text", "text"), ("avro", "avro")] {
        let create = format!("CREATE MATERIALIZED VIEW v_{stream} AS SELECT * FROM {topic};");
        let expected = fixture.rows(&format!("SELECT * FROM {topic};"));
        let refusal = fixture.server.client().post("/ksql", &create).json();
        let mut lines = refusal["message"].as_str().unwrap().lines();
        let declaration = lines.find(|line| line.starts_with("CREATE STREAM"));

        fixture.run(declaration.unwrap_or_else(|| panic!("{refusal}")));
        fixture.run(&create);
        assert_eq!(fixture.rows(&format!("SELECT * FROM v_{stream};")), expected);
    }

    let create = "CREATE MATERIALIZED VIEW v AS SELECT * FROM empty;";
    fixture.server.client().refused(create, 40001, "CREATE a STREAM or a TABLE for it first");
}
