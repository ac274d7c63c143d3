//! Tests where the warnings about distorted results are shown, and schema resolution with a real
//! registry.

use headwater_client::admin::{NewTopic, TopicOrigins};
use headwater_client::{PartitionIndex, Record, TopicPartition};
use headwater_serdes::block_on;
use headwater_streams_formats::without_topic_ids;
use serde_json::json;

use crate::support::*;

#[test]
fn an_overflow_in_a_persistent_query_is_counted_and_shown() {
    let it = Fixture::with_settings(&[("s", 1)], &[KSQLDB, SKIP]);
    it.produce([1, i32::MAX, i32::MAX].map(|n| record("s", 0, json!({"n": n}))));
    it.run(
        "CREATE STREAM s (n INT) WITH (kafka_topic='s', value_format='JSON');
         CREATE STREAM o AS SELECT n + 1 AS n FROM s;",
    );
    it.await_rows("SELECT COUNT(*) FROM o;", "[3]");

    for statement in ["SHOW QUERIES;", "EXPLAIN CSAS_O_0;"] {
        let warnings = it.run(statement)[0]["warnings"].to_string();
        assert!(warnings.contains("CSAS_O_0: An integer overflows in (N + 1)"), "{warnings}");
        assert!(warnings.contains("Occurrences: 2."), "{warnings}");
    }
    let selected = it.server.client().post("/sql/query", "SELECT * FROM o;").text();
    assert!(selected.contains("A query that writes O has warnings"), "{selected}");
    it.await_rows(
        "SELECT message->recordProcessingError->errorMessage LIKE '%overflows%Occurrences: 1.' \
         FROM KSQL_PROCESSING_LOG;",
        "[true]",
    );
}

#[test]
fn damage_is_a_problem_until_it_is_acknowledged_and_again_when_it_recurs() {
    let it = Fixture::with_settings(&[("s", 1)], &[KSQLDB]);
    let overflow = || [record("s", 0, json!({"n": i32::MAX}))];
    it.produce(overflow());
    it.run(
        "SET 'ksql.errors.policy' = 'skip';
         CREATE STREAM s (n INT) WITH (kafka_topic='s', value_format='JSON');
         CREATE STREAM o AS SELECT n + 1 AS n FROM s;
         CREATE STREAM advised AS SELECT n / 0 AS n FROM s;",
    );
    it.await_rows("SELECT COUNT(*) FROM o;", "[1]");
    it.await_warning("integer-overflow");
    it.await_warning("expression-failed");
    eventually(|| it.problems(), "query-inexact O");

    it.run("ACKNOWLEDGE csas_o_0;");
    eventually(|| it.problems(), "");

    let Fixture { server, broker } = it;
    drop(server);
    let it = Fixture { server: Server::open(&options(&broker)), broker };
    it.await_warning("Z. Acknowledged.");
    assert_eq!(it.problems(), "");

    it.produce(overflow());
    it.await_problem("query-inexact", "O");
}

#[test]
fn warnings_and_the_skipped_count_outlast_a_restart_with_restored_offsets() {
    let it = Fixture::with_settings(&[("s", 1)], &[KSQLDB]);
    it.produce([Record::new("s", "{"), record("s", 0, json!({"n": i32::MAX}))]);
    let create = "SET 'ksql.errors.policy' = 'skip';
                  CREATE STREAM o AS SELECT n + 1 AS n FROM s WHERE NOT (m > 2);";
    it.run("CREATE STREAM s (n INT, m INT) WITH (kafka_topic='s', value_format='JSON');");
    it.run(create);
    it.await_rows("SELECT COUNT(*) FROM o;", "[1]");

    // A restore or a mirror changes the offsets in this way.
    let group = it.query("O")["consumerGroupId"].as_str().unwrap().to_owned();
    it.stop("PAUSE CSAS_O_0;", "CSAS_O_0");
    let admin = admin(&it.broker);
    let mut offsets = block_on(admin.last_committed_offsets(&group)).unwrap();
    offsets[0].1.metadata = without_topic_ids(&offsets[0].1.metadata).unwrap();
    eventually(|| block_on(admin.alter_group_offsets(&group, offsets.clone())).is_ok(), true);

    // Another server has nothing in memory, and its commits keep the warnings.
    let Fixture { server, broker } = it;
    drop(server);
    let options = options(&broker).set("headwater.sql.streams.auto.offset.reset", "earliest");
    let it = Fixture { server: Server::open(&options), broker };
    it.run("RESUME ALL;");
    it.produce([record("s", 0, json!({"n": 1, "m": 1}))]);
    eventually(|| block_on(admin.last_committed_offsets(&group)).unwrap()[0].1.offset, 3);

    it.await_warning("CSAS_O_0: An integer overflows in (N + 1)");
    it.await_warning("DECIMAL. Last occurrence: 2");
    it.await_warning("CSAS_O_0: For a NULL,");
    assert_eq!(it.query("O")["skippedRecords"], 1);

    let selected = it.server.client().post("/sql/query", "SELECT * FROM o;").text();
    assert!(selected.contains("A query that writes O has warnings"), "{selected}");

    it.run(&format!("DROP STREAM o DELETE TOPIC; SET 'auto.offset.reset' = 'latest'; {create}"));
    assert_eq!(it.warnings(), "[]");
}

#[test]
fn a_history_query_warns_of_a_cast_that_does_not_round() {
    let it = Fixture::with_settings(&[], &[KSQLDB]);
    for (number, warns) in [("2.5", true), ("2.4", false), ("2.7E0", true), ("TRUNC(2.5)", false)] {
        let response =
            it.server.client().post("/sql/query", &format!("SELECT CAST({number} AS INT);"));
        assert_eq!(response.text().contains("PostgreSQL would round"), warns, "{number}");
    }
}

#[test]
fn a_default_comes_from_the_versions_in_the_registry() {
    let it = Fixture::start(&[("s", 1)]);
    let register = |fields: serde_json::Value| {
        let schema = json!({"type": "record", "name": "Order", "fields": fields}).to_string();
        let body = json!({"schema": schema}).to_string();
        let reply = it.server.client().send("POST", "/registry/subjects/s-value/versions", body);
        reply.json()["id"].as_u64().expect("an id") as u8
    };
    let amount = json!({"name": "amount", "type": "int"});
    let first = register(json!([amount]));
    let second = register(json!([amount, {"name": "qty", "type": "int", "default": 1}]));

    // An amount of 10, and then 3 times 10.
    let values = [vec![0, 0, 0, 0, first, 20], vec![0, 0, 0, 0, second, 20, 6]];
    it.produce(values.map(|value| Record::new("s", value)));
    it.run(
        "CREATE STREAM s (amount INT, qty INT, note STRING) WITH (kafka_topic='s', value_format='AVRO');
         CREATE STREAM o AS SELECT amount * qty AS total FROM s;",
    );
    it.await_rows("SELECT total FROM o;", "[10] [30]");
    assert_eq!(it.rows("SELECT SUM(amount * qty) FROM s;"), "[40]");

    let missing = it.server.client().post("/sql/query", "SELECT note FROM s;").text();
    assert!(missing.contains("no field for the column NOTE, which is NULL. Occurrences: 1."));
}

#[test]
fn a_used_column_that_the_latest_schema_has_lost_is_a_lasting_problem() {
    let it = Fixture::start(&[("s", 1)]);
    let register = |fields: serde_json::Value| {
        let schema = json!({"type": "record", "name": "Order", "fields": fields}).to_string();
        let body = json!({"schema": schema}).to_string();
        let reply = it.server.client().send("POST", "/registry/subjects/s-value/versions", body);
        assert!(reply.json()["id"].is_u64());
    };
    let field = |name| json!({"name": name, "type": "int", "default": 0});

    register(json!([field("cents"), field("qty"), field("unused")]));
    it.run(
        "CREATE STREAM s (cents INT, qty INT, unused INT, planned INT)
           WITH (kafka_topic='s', value_format='AVRO');
         CREATE STREAM o AS SELECT cents, qty, planned FROM s;",
    );
    register(json!([field("amount"), {"name": "quantity", "type": "int", "aliases": ["qty"]}]));

    // No record is read, as after a restart.
    it.await_problem("query-inexact", "O");
    it.await_warning("s-value lacks the column CENTS");
    let warnings = it.warnings();
    assert_eq!(warnings.matches("lacks the column").count(), 1, "{warnings}");
}

#[test]
fn after_a_reverted_migration_the_newest_record_decides_which_columns_are_lost() {
    let it = Fixture::start(&[("s", 2)]);
    let register = |fields: &[&str]| {
        let fields = fields.iter().map(|name| json!({"name": name, "type": "int", "default": 0}));
        let schema = json!({"type": "record", "name": "Order", "fields": Vec::from_iter(fields)});
        let body = json!({"schema": schema.to_string()}).to_string();
        let reply = it.server.client().send("POST", "/registry/subjects/s-value/versions", body);
        reply.json()["id"].as_u64().expect("an id") as u8
    };
    let first = register(&["cents"]);
    let second = register(&["cents", "fee"]);
    register(&["amount", "fee"]);

    // The older record ends its partition, whereas many tombstones follow the newer one.
    it.produce([Record::new("s", vec![0, 0, 0, 0, second, 2, 14]).with_partition(0)]);
    it.produce([Record::new("s", vec![0, 0, 0, 0, first, 4]).with_partition(1)]);
    let tombstone = Record { value: None, ..Record::new("s", "").with_key("gone") };
    it.produce(vec![tombstone.with_partition(1); 300]);
    it.run(
        "CREATE STREAM s (cents INT, fee INT) WITH (kafka_topic='s', value_format='AVRO');
         CREATE STREAM o AS SELECT cents, fee FROM s WHERE cents > 0;",
    );
    it.await_rows("SELECT cents, fee FROM o;", "[1,7] [2,0]");

    it.await_warning("s-value lacks the column FEE");
    assert!(!it.warnings().contains("CENTS"));
    let report = it.server.client().send("GET", "/platform", String::new()).text();
    assert!(report.contains("\"O\"") && !report.contains("query-inexact"), "{report}");
}

#[test]
fn a_failed_cast_in_a_persistent_query_is_counted() {
    let it = Fixture::skipping(&[("s", 1)]);
    it.produce(["1", "one", "two"].map(|n| record("s", 0, json!({"n": n}))));
    it.run(
        "CREATE STREAM s (n STRING) WITH (kafka_topic='s', value_format='JSON');
         CREATE STREAM o AS SELECT CAST(n AS INT) AS n FROM s;",
    );
    it.await_warning("CSAS_O_0: An expression has failed");
    it.await_warning("has the reasons. Occurrences: 2.");
}

#[test]
fn a_recreated_source_is_a_lasting_problem() {
    let it = Fixture::start(&[("t", 1)]);
    it.produce([record("t", 0, json!({"n": 1})).with_key("a")]);
    it.run(
        "CREATE TABLE t (k STRING PRIMARY KEY, n INT) WITH (kafka_topic='t', value_format='JSON');
         CREATE TABLE o AS SELECT * FROM t;",
    );
    it.await_rows("SELECT n FROM o;", "[1]");
    assert_eq!(it.warnings(), "[]");

    it.stop("PAUSE CTAS_O_0;", "CTAS_O_0");
    let admin = admin(&it.broker);
    block_on(admin.delete_topic("t")).unwrap();
    block_on(admin.create_topic(NewTopic { partitions: Some(1), ..NewTopic::new("t") })).unwrap();
    it.run("RESUME ALL;");

    it.await_warning("CTAS_O_0: The topic t was deleted and created again");
    it.await_problem("query-inexact", "O");
}

#[test]
fn a_restored_source_is_a_problem_only_for_a_query_that_the_backup_lacks() {
    let it = Fixture::start(&[("s", 1)]);
    let produce = |count| it.produce((0..count).map(|_| record("s", 0, json!({"n": 1}))));
    it.run(
        "CREATE STREAM s (n INT) WITH (kafka_topic='s', value_format='JSON');
         CREATE STREAM early AS SELECT * FROM s;",
    );
    produce(3);
    it.run("CREATE STREAM late AS SELECT * FROM s;");
    it.await_rows("SELECT COUNT(*) FROM early;", "[3]");
    for id in ["CSAS_EARLY_0", "CSAS_LATE_1"] {
        it.stop(&format!("PAUSE {id};"), id);
    }

    // These are the steps of a restore from a backup that was taken between the two statements.
    let admin = admin(&it.broker);
    let origins =
        TopicOrigins::default().of_copy(block_on(admin.describe_topic("s")).unwrap().id, &[3]);
    block_on(admin.delete_topic("s")).unwrap();
    block_on(admin.create_topic(NewTopic { partitions: Some(1), ..NewTopic::new("s") })).unwrap();
    produce(3);
    let origins = origins.to_string();
    block_on(admin.set_topic_config("s", &[(TopicOrigins::SETTING, Some(origins.as_str()))]))
        .unwrap();
    let group = it.query("EARLY")["consumerGroupId"].clone();
    let end = (TopicPartition { topic: "s".to_owned(), partition: PartitionIndex(0) }, 3.into());
    block_on(admin.alter_group_offsets(group.as_str().unwrap(), vec![end])).unwrap();

    it.run("RESUME ALL;");
    produce(1);
    it.await_rows("SELECT COUNT(*) FROM early;", "[4]");
    it.await_error("LATE", "has no committed offset for s-0");
    it.await_warning("CSAS_LATE_1: The topic s was restored from a backup");
    assert!(!it.warnings().contains("CSAS_EARLY_0: The topic"));
}

#[test]
fn a_persistent_query_warns_of_results_that_standard_sql_would_not_give() {
    let it = Fixture::with_settings(&[("t", 1)], &[KSQLDB]);
    it.produce([record("t", 0, json!({"g": 1})).with_key("a")]);
    it.run(
        "CREATE TABLE t (k STRING PRIMARY KEY, g INT, n INT) WITH (kafka_topic='t', value_format='JSON');
         CREATE TABLE o AS SELECT * FROM t WHERE NOT (n > 2);",
    );
    it.await_warning("CTAS_O_0: For a NULL,");

    for (name, having, warns) in [("kept", "", true), ("removed", "HAVING COUNT(*) > 0", false)] {
        let created =
            it.run(&format!("CREATE TABLE {name} AS SELECT g, MAX(n) FROM t GROUP BY g {having};"));
        assert_eq!(created.to_string().contains("loses its last row"), warns, "{created}");
    }

    it.await_warning("CTAS_KEPT_1: A group that loses its last row");
    it.run("CREATE OR REPLACE TABLE kept AS SELECT g, MAX(n) FROM t GROUP BY g HAVING MAX(n) > 0;");
    assert!(!it.warnings().contains("empty-groups"));
}

#[test]
fn only_the_dialect_decides_whether_a_divided_sum_keeps_its_fraction() {
    const MEAN: &str = "SELECT k, SUM(n) / COUNT(*) AS mean FROM s GROUP BY k";
    let it = Fixture::with_settings(&[("s", 1)], &[KSQLDB]);
    it.produce([2, 3].map(|n| record("s", 0, json!({"k": 1, "n": n}))));
    it.run(&format!(
        "CREATE STREAM s (k INT, n BIGINT) WITH (kafka_topic='s', value_format='JSON');
         CREATE TABLE older AS {MEAN};
         SET 'ksql.dialect' = 'auto'; CREATE TABLE newer AS {MEAN};"
    ));
    assert_eq!(it.rows(&format!("{MEAN};")), "[1,2]");

    assert!(
        !it.server.client().send("GET", "/sql/queries", String::new()).text().contains("outdated")
    );

    // The server's setting does not change the dialect of a replacement.
    it.run(&format!("CREATE OR REPLACE TABLE newer AS {MEAN} HAVING COUNT(*) > 1;"));
    it.await_rows("SELECT mean FROM older;", "[2]");
    it.await_rows("SELECT mean = 2.5 FROM newer;", "[true]");
    for (sink, dialect) in [("OLDER", "Dialect: ksqlDB"), ("NEWER", "Dialect: PostgreSQL")] {
        assert!(it.query(sink)["executionPlan"].to_string().contains(dialect), "{sink}");
    }

    // Without that setting, the first query is like one of an earlier release.
    let Fixture { server, broker } = it;
    drop(server);
    let server = Server::open(&options(&broker));
    let listed = server.client().send("GET", "/sql/queries", String::new()).json();
    let outdated =
        Vec::from_iter(listed.as_array().unwrap().iter().filter_map(|it| it.get("outdated")));
    let [only] = outdated[..] else { panic!("{listed}") };
    assert!(only["replacement"].as_str().unwrap().starts_with("DROP TABLE OLDER DELETE TOPIC;"));
}
