//! Kafka's ACLs decide what a caller reads, writes and starts.

use headwater_client::config::properties;
use headwater_client::messages::create_acls_request::{AclCreation, CreateAclsRequest};
use headwater_client::{Admin, Error, Target};
use headwater_host::AclOperation::{Create, Read, Write};
use headwater_host::Options;
use headwater_test_broker::TestBroker;
use serde_json::json;

use crate::support::{ORDERS, Server, broker, eventually, options};

const PLAIN: &str = r#"org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="admin""#;

/// Starts a broker with SASL and ACLs: `ann` and `bob` may read `orders`, and `ann` has further
/// permissions on topics that begin with `ANN`.
pub fn start_secured_broker() -> (TestBroker, Options) {
    start_secured_broker_with(&[])
}

/// The same with further settings of the broker.
pub fn start_secured_broker_with(settings: &[(&str, &str)]) -> (TestBroker, Options) {
    let users = format!(r#"{PLAIN} user_admin="admin" user_ann="ann" user_bob="bob";"#);
    let broker = broker()
        .set("listeners", "SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0")
        .set("listener.security.protocol.map", "SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT")
        .set("inter.broker.listener.name", "SASL_PLAINTEXT")
        .set("sasl.mechanism.inter.broker.protocol", "PLAIN")
        .set("sasl.enabled.mechanisms", "PLAIN")
        .set("listener.name.sasl_plaintext.plain.sasl.jaas.config", &users)
        .set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
        .set("super.users", "User:admin;User:ANONYMOUS");
    let broker = settings.iter().fold(broker, |it, (name, value)| it.set(name, value));
    let broker = broker.start().unwrap();

    let mut options = options(&broker).set("headwater.services.basic.mechanisms", "PLAIN");
    let jaas = format!("{PLAIN};");
    options.client.extend(properties([
        ("security.protocol", "SASL_PLAINTEXT"),
        ("sasl.mechanism", "PLAIN"),
        ("sasl.jaas.config", &jaas),
    ]));

    let rights = [
        ("ann", Read, "orders"),
        ("bob", Read, "orders"),
        ("ann", Create, "ANN"),
        ("ann", Write, "ANN"),
        ("ann", Read, "ANN_OWN"),
    ];
    let creations = rights.map(|(user, operation, prefix)| AclCreation {
        resource_type: 2,
        resource_name: prefix.to_owned(),
        resource_pattern_type: 4,
        principal: format!("User:{user}"),
        host: "*".to_owned(),
        operation: operation.code(),
        permission_type: 3,
    });
    headwater_client::run(async |runtime| {
        let admin = Admin::from_properties(&runtime, &options.client)?;
        admin
            .call(&Target::Any, &CreateAclsRequest { creations: creations.to_vec() })
            .await
            .map(drop)?;
        Ok::<_, Error>(())
    })
    .unwrap();

    (broker, options)
}

#[test]
fn a_statement_needs_its_users_rights_on_all_its_topics() {
    let (_broker, options) = start_secured_broker();
    let server = Server::open(&options);
    let [admin, ann, bob] = ["admin", "ann", "bob"].map(|name| server.user(name));
    assert_eq!(server.client().post("/ksql", "SHOW STREAMS;").status, 401);
    admin.run(&format!(
        "{ORDERS} CREATE STREAM salaries (sum INT) WITH (kafka_topic='salaries', \
         value_format='JSON', partitions=1);"
    ));

    // User ann can create persistent queries without ACLs on groups or internal topics, because the
    // queries access Kafka and the schema registry as the services' principal.
    let totals = |name: &str| {
        format!(
            "CREATE TABLE {name} WITH (value_format='AVRO') AS SELECT item, SUM(count) AS total \
             FROM orders GROUP BY item;"
        )
    };
    ann.run(&(totals("ann_own") + &totals("ann_other")));
    admin.run("INSERT INTO orders VALUES ('tea', 2);");
    eventually(|| ann.rows("SELECT total FROM ann_own WHERE item = 'tea';"), "[2]");
    assert_eq!(admin.run("SHOW QUERIES;")[0]["queries"][0]["createdBy"], "ann");
    assert_eq!(bob.rows("SELECT count FROM orders;"), "[2]");

    for (user, statement, missing) in [
        (&ann, "SELECT * FROM ann_other WHERE item = 'tea';", "READ on topic ANN_OTHER"),
        (&ann, "SELECT * FROM salaries EMIT CHANGES;", "on topic salaries"),
        (&ann, "SELECT sun FROM salaries;", "DESCRIBE on topic salaries"),
        (&ann, "INSERT INTO salaries VALUES ('text');", "DESCRIBE on topic salaries"),
        (&ann, "SELECT * FROM (SELECT sun FROM salaries);", "DESCRIBE on topic salaries"),
        (
            &ann,
            "SELECT total FROM ann_own UNION ALL SELECT total FROM ann_other;",
            "READ on topic ANN_OTHER",
        ),
        (
            &ann,
            "SET 'ksql.errors.dead.letter.topic' = 'salaries'; CREATE STREAM ann_d AS SELECT * \
             FROM orders;",
            "WRITE on topic salaries",
        ),
        (&ann, "REFRESH MATERIALIZED VIEW salaries;", "READ on topic salaries"),
        (&ann, "PRINT salaries;", "READ on topic salaries"),
        (&ann, "DESCRIBE salaries;", "DESCRIBE on topic salaries"),
        (&ann, "CREATE STREAM ann_copy AS SELECT * FROM salaries;", "on topic salaries"),
        (&ann, "INSERT INTO orders VALUES ('tea', 1);", "WRITE on topic orders"),
        (&ann, "DROP TABLE ann_own DELETE TOPIC;", "DELETE on topic ANN_OWN"),
        (&bob, "CREATE STREAM copy AS SELECT * FROM orders;", "on topic COPY"),
        (
            &bob,
            "ASSERT TOPIC salaries;",
            "User:bob is not authorized for DESCRIBE on topic salaries.",
        ),
        (&ann, "CREATE SOURCE ann FROM 'mysql://a@127.0.0.1/a' FOR TABLES (t);", "for ALTER on"),
        (&ann, "CREATE SINK ann FROM ann_own INTO 'sqlite:ann.db';", "for ALTER on"),
        (&ann, "DROP SOURCE shop;", "for ALTER on"),
        (&bob, "TERMINATE ALL;", "WRITE on topic ANN_"),
        (&bob, "PAUSE ALL;", "WRITE on topic ANN_"),
        (&bob, "DROP STREAM salaries;", "SALARIES belongs to User:admin"),
    ] {
        user.refused(statement, 40300, missing);
    }

    admin.run("CREATE STREAM raises AS SELECT sum FROM salaries;");
    bob.refused("DROP STREAM salaries;", 40300, "DESCRIBE on topic salaries");
    admin.refused("DROP STREAM salaries;", 40001, "is used by CSAS_RAISES");

    let lookup = json!({"table": "ANN_OTHER", "key": "dGVh", "from_ms": 0, "to_ms": 0}).to_string();
    assert_eq!(
        server
            .user("ann")
            .with("content-type", "application/json")
            .send("POST", "/ksql/store", lookup)
            .status,
        403
    );
    let listed = bob.run("SHOW STREAMS; SHOW TABLES; SHOW QUERIES;");
    assert_eq!(
        [("streams", 0), ("tables", 1), ("queries", 2)]
            .map(|(name, index)| listed[index][name].as_array().unwrap().len()),
        [1, 0, 0]
    );

    let mut pushed = ann.post("/query-stream", "SELECT * FROM orders EMIT CHANGES;");
    let close = pushed.line().unwrap();
    assert_eq!(
        [&bob, &admin].map(|user| user.send("POST", "/close-query", close.clone()).status),
        [400, 200]
    );
}

#[test]
fn only_a_user_who_may_run_a_query_acknowledges_its_damage() {
    let (_broker, options) = start_secured_broker();
    let server = Server::open(&options);
    let [admin, ann, bob] = ["admin", "ann", "bob"].map(|name| server.user(name));
    admin.run(&format!(
        "{ORDERS} CREATE STREAM ann_copy AS SELECT * FROM orders;
         CREATE STREAM other WITH (kafka_topic='orders-copy') AS SELECT * FROM orders;"
    ));

    ann.run("ACKNOWLEDGE CSAS_ANN_COPY_0;");
    bob.refused("ACKNOWLEDGE CSAS_ANN_COPY_0;", 40001, "There is no persistent query");
    bob.refused("ACKNOWLEDGE CSAS_OTHER_1;", 40300, "WRITE");

    admin.run(
        "CREATE SOURCE TABLE kept (item STRING PRIMARY KEY, n INT)
           WITH (kafka_topic='orders', value_format='JSON');",
    );
    bob.refused("ACKNOWLEDGE CST_KEPT_2;", 40300, "WRITE");
}

#[test]
fn an_index_has_the_rights_of_its_view() {
    let (_broker, options) = start_secured_broker();
    let server = Server::open(&options);
    let [admin, ann, bob] = ["admin", "ann", "bob"].map(|name| server.user(name));
    let view = |name: &str| format!("CREATE MATERIALIZED VIEW {name} AS SELECT * FROM orders;");
    admin.run(&format!("{ORDERS} {} CREATE INDEX of_admin ON ann_not (item);", view("ann_not")));
    ann.run(&format!("{} CREATE INDEX of_ann ON ann_own (item);", view("ann_own")));

    for (user, statement, reason) in [
        (&ann, "CREATE INDEX ON ann_not (count);", "belongs to User:admin"),
        (&ann, "DROP INDEX of_admin;", "belongs to User:admin"),
        (&bob, "CREATE INDEX ON ann_own (unknown);", "DESCRIBE on topic ANN_OWN"),
        (&bob, "DROP INDEX IF EXISTS of_ann;", "DESCRIBE on topic ANN_OWN"),
        (&bob, "SELECT * FROM ann_own WHERE item = 'tea';", "on topic ANN_OWN"),
    ] {
        user.refused(statement, 40300, reason);
    }
    let read_only = server.user("ann").with("x-headwater-read-only", "true");
    read_only.refused("DROP INDEX of_ann;", 40300, "read-only");

    // Only a reader of a view learns the state of its index.
    assert_eq!(bob.run("SHOW INDEXES;")[0]["indexes"], json!([]));
    let listed = &ann.run("SHOW INDEXES;")[0]["indexes"];
    assert_eq!([listed[0]["state"].is_null(), listed[1]["state"].is_null()], [true, false]);
    admin.run("DROP INDEX of_ann;");
}

#[test]
fn a_reader_learns_of_a_stop_upstream_but_not_its_name() {
    let (_broker, options) = start_secured_broker();
    let server = Server::open(&options);
    let [admin, ann] = ["admin", "ann"].map(|name| server.user(name));
    admin.run(&format!(
        "{ORDERS} CREATE MATERIALIZED VIEW hidden AS SELECT item, COUNT(*) AS n FROM orders GROUP BY item;
         CREATE MATERIALIZED VIEW ann_own AS SELECT COUNT(*) AS n FROM hidden;"
    ));
    let select = ("/sql/script", "SELECT * FROM ann_own;");
    let healthy = ann.post(select.0, select.1).text();
    assert!(healthy.contains("[0]") && !healthy.contains("SHOW"), "{healthy}");

    let id = admin.run("DESCRIBE hidden;")[0]["sourceDescription"]["writeQueries"][0]["id"].clone();
    let id = id.as_str().unwrap();
    admin.run(&format!("PAUSE {id};"));

    let refresh = ("/ksql", "REFRESH MATERIALIZED VIEW ann_own;");
    for (path, statement) in [select, refresh, ("/ksql", "SHOW VIEWS;")] {
        let said = ann.post(path, statement).text();
        assert!(
            said.contains("An upstream query is paused.") && !said.contains("HIDDEN"),
            "{said}"
        );

        let said = admin.post(path, statement).text();
        assert!(said.contains(&format!("The query {id} is paused.")), "{said}");
    }
}
