//! GRANT SELECT opens the rows of one relation, and neither its topic nor a later relation.

use headwater_client::admin::{
    AccessControlEntry, AclBinding, AclBindingFilter, AclPermissionType, AclResourceType,
    PatternType, ResourcePattern,
};
use headwater_client::{Admin, Error};
use headwater_host::{AclOperation, Options};
use serde_json::json;

use crate::security::start_secured_broker;
use crate::support::{Fixture, ORDERS, Server, eventually};

const STAFF: &str = "CREATE TABLE staff (id INT PRIMARY KEY, pay STRING) WITH \
                     (kafka_topic='staff', value_format='AVRO', partitions=1);";

/// Adds an ACL of `bob` on the topics with a prefix.
pub fn add_acl(options: &Options, permission_type: AclPermissionType, prefix: &str) {
    let acl = AclBinding {
        pattern: ResourcePattern {
            resource_type: AclResourceType::Topic,
            name: prefix.to_owned(),
            pattern_type: PatternType::Prefixed,
        },
        entry: AccessControlEntry {
            principal: "User:bob".to_owned(),
            host: "*".to_owned(),
            operation: AclOperation::Read,
            permission_type,
        },
    };
    headwater_client::run(async |runtime| {
        Admin::from_properties(&runtime, &options.client)?.create_acls(vec![acl]).await?;
        Ok::<_, Error>(())
    })
    .unwrap();
}

/// The literal ACLs, without the random end of their resources.
fn literal_acls(options: &Options) -> String {
    let filter = AclBindingFilter {
        resource_type: AclResourceType::Topic,
        name: None,
        pattern_type: PatternType::Literal,
        principal: None,
        host: None,
        operation: AclOperation::Any,
        permission_type: AclPermissionType::Any,
    };
    let acls = headwater_client::run(async |runtime| {
        Admin::from_properties(&runtime, &options.client)?.describe_acls(&filter).await
    });
    let mut texts = Vec::from_iter(acls.unwrap().iter().map(|acl| {
        format!("{} {}", acl.pattern.name.rsplit_once(':').unwrap().0, acl.entry.principal)
    }));
    texts.sort();
    texts.join(", ")
}

#[test]
fn a_grant_opens_the_current_rows_and_later_changes_but_not_the_topic() {
    let (_broker, options) = start_secured_broker();
    let server = Server::open(&options);
    let [admin, ann, bob] = ["admin", "ann", "bob"].map(|name| server.user(name));
    admin.run(&format!(
        "{STAFF} {ORDERS} INSERT INTO staff VALUES (1, 'secret'); INSERT INTO staff VALUES (1, '10');
         CREATE STREAM history (pay STRING) WITH (kafka_topic='staff', value_format='AVRO');"
    ));
    bob.refused("SELECT * FROM staff;", 40300, "on topic staff");
    bob.refused("GRANT SELECT ON staff TO bob;", 40300, "ALTER on the cluster");

    admin.run("GRANT SELECT ON staff TO Bob;");
    assert_eq!(literal_acls(&options), "sql:STAFF User:bob");
    assert_eq!(bob.rows("SELECT id, CAST(pay AS INT) FROM staff;"), "[1,10]");
    for bound in ["ROWOFFSET < 1", "ROWOFFSET = 0", "pay = 'secret'"] {
        assert_eq!(bob.rows(&format!("SELECT pay FROM staff WHERE {bound};")), "", "{bound}");
    }
    assert_eq!(bob.run("SHOW TABLES;")[0]["tables"][0]["name"], "STAFF");
    bob.run("DESCRIBE staff; EXPLAIN SELECT * FROM staff;");
    bob.refused("CREATE VIEW invoices AS SELECT 1 AS id;", 40300, "on topic INVOICES");
    bob.refused("CREATE SCHEMA mine;", 40300, "on topic MINE.");

    ann.refused("SELECT * FROM staff;", 40300, "on topic staff");
    for statement in [
        "PRINT staff FROM BEGINNING;",
        "SELECT * FROM history;",
        "SELECT * FROM staff s JOIN history h ON s.pay = h.pay;",
        "INSERT INTO staff VALUES (2, '1');",
        "CREATE TABLE orders_copy WITH (kafka_topic='orders_copy') AS SELECT * FROM staff;",
    ] {
        bob.refused(statement, 40300, "not authorized");
    }
    let join = "SELECT s.pay FROM orders o JOIN staff s ON o.count = s.id EMIT CHANGES;";
    let replay = json!({"sql": join, "properties": {"auto.offset.reset": "earliest"}});
    let text = bob.send("POST", "/sql/query-stream", replay.to_string()).text();
    assert!(text.contains("READ on topic staff"), "{text}");

    // The cast would fail for the earlier row, and quote it.
    let mut push =
        bob.post("/sql/query-stream", "SELECT id, CAST(pay AS INT) FROM staff EMIT CHANGES;");
    assert_eq!(push.line().and_then(|_header| push.line()).unwrap(), "[1,10]");
    admin.run("INSERT INTO staff VALUES (2, '20');");
    assert_eq!(push.line().unwrap(), "[2,20]");

    admin.run("REVOKE SELECT ON staff FROM bob;");
    bob.refused("SELECT * FROM staff;", 40300, "on topic staff");
    assert!(push.text().contains("not authorized"));
    assert_eq!(literal_acls(&options), "");
}

#[test]
fn a_grant_ends_with_its_relation_and_yields_to_a_deny() {
    let (_broker, options) = start_secured_broker();
    let server = Server::open(&options);
    let [admin, ann, bob] = ["admin", "ann", "bob"].map(|name| server.user(name));
    let view = |name: &str| format!("MATERIALIZED VIEW {name} AS SELECT id, pay FROM staff;");
    admin.run(&format!("{STAFF} INSERT INTO staff VALUES (1, '10'); CREATE {}", view("hr.pay")));

    // A prefix that matches the resources of grants is no grant.
    add_acl(&options, AclPermissionType::Allow, "sql");
    admin
        .run("GRANT USAGE ON SCHEMA hr TO PUBLIC; GRANT SELECT ON ALL TABLES IN SCHEMA hr TO ann;");
    assert_eq!(ann.rows("SELECT pay, current_user FROM hr.pay;"), r#"["10","ann"]"#);
    ann.refused("SELECT * FROM staff;", 40300, "on topic staff");
    bob.refused("SELECT * FROM hr.pay;", 40300, "on topic HR.PAY");

    admin.run(&format!("CREATE OR REPLACE {} CREATE {}", view("hr.pay"), view("hr.pay_later")));
    ann.run("REFRESH MATERIALIZED VIEW hr.pay;");
    ann.refused("SELECT * FROM hr.pay_later;", 40300, "on topic HR.PAY_LATER");

    admin.run(&format!("DROP MATERIALIZED VIEW hr.pay DELETE TOPIC; CREATE {}", view("hr.pay")));
    ann.refused("SELECT * FROM hr.pay;", 40300, "on topic HR.PAY");
    eventually(|| literal_acls(&options), "");

    admin.run("GRANT SELECT ON TABLE hr.pay, staff TO PUBLIC;");
    assert_eq!(bob.rows("SELECT id FROM hr.pay;"), "[1]");
    add_acl(&options, AclPermissionType::Deny, "HR.");
    eventually(
        || bob.post("/sql/query-stream", "SELECT id FROM hr.pay;").status.to_string(),
        "403",
    );
    assert_eq!(ann.rows("SELECT id FROM hr.pay;"), "[1]");
}

#[test]
fn a_statement_says_what_it_has_not_changed() {
    let (_broker, options) = start_secured_broker();
    let server = Server::open(&options);
    let [admin, ann] = ["admin", "ann"].map(|name| server.user(name));
    admin.run(ORDERS);
    ann.run("CREATE STREAM own (id INT) WITH (kafka_topic='ANN_X', format='JSON', partitions=1);");

    let granted = admin.run("GRANT SELECT ON ALL TABLES IN SCHEMA public TO bob, GROUP \"Sales\";");
    assert!(granted[0]["warnings"].to_string().contains("OWN is left out"), "{granted}");
    assert_eq!(literal_acls(&options), "sql:ORDERS Group:Sales, sql:ORDERS User:bob");

    let revoked = admin.run("REVOKE ALL ON orders FROM bob CASCADE;");
    assert!(revoked[0]["warnings"].to_string().contains("User:bob can still read ORDERS"));

    for (statement, reason) in [
        ("GRANT INSERT ON orders TO bob;", "only privilege"),
        ("GRANT ALL ON orders TO bob;", "only privilege"),
        ("GRANT SELECT (item) ON orders TO bob;", "whole relation"),
        ("GRANT SELECT ON orders TO bob WITH GRANT OPTION;", "ALTER on the cluster"),
        ("GRANT SELECT ON orders, missing TO ann;", "no stream or table MISSING"),
        ("GRANT SELECT ON ALL TABLES IN SCHEMA topics TO bob;", "rights on topics"),
        ("REVOKE USAGE ON SCHEMA public FROM bob;", "Revoke SELECT"),
        ("CREATE MATERIALIZED VIEW v AS SELECT current_user FROM orders;", "same for all users"),
    ] {
        admin.refused(statement, 40001, reason);
    }
    assert_eq!(literal_acls(&options), "sql:ORDERS Group:Sales");

    let open = Fixture::start(&[]);
    open.run(ORDERS);
    open.server.client().refused(
        "GRANT SELECT ON orders TO bob;",
        40001,
        "needs a server with users",
    );
}

#[test]
fn a_grant_on_a_plain_view_opens_only_its_rows_and_columns() {
    let (_broker, options) = start_secured_broker();
    let server = Server::open(&options);
    let [admin, bob] = ["admin", "bob"].map(|name| server.user(name));
    admin.run(&format!(
        "{STAFF} INSERT INTO staff VALUES (1, 'secret'); INSERT INTO staff VALUES (2, '20');
         INSERT INTO staff VALUES (3, '30');
         CREATE VIEW hidden AS SELECT * FROM staff;
         CREATE VIEW open AS SELECT s.id, pay FROM hidden s JOIN (VALUES (2), (3)) v (id) USING (id)
           ORDER BY 1 DESC;
         CREATE VIEW ids AS SELECT id FROM staff;
         CREATE FUNCTION top_pay() RETURNS TEXT LANGUAGE sql RETURN (SELECT max(pay) FROM staff);
         GRANT SELECT ON open, ids TO bob;"
    ));

    assert_eq!(bob.rows("SELECT id FROM open LIMIT 1;"), "[3]");
    assert_eq!(bob.rows("SELECT count(*) FROM ids JOIN open USING (id);"), "[2]");
    assert_eq!(bob.rows("SELECT id FROM ids WHERE id = 1;"), "[1]");
    // The cast would fail for the hidden row, and quote it.
    assert_eq!(bob.rows("SELECT id FROM open WHERE pay::int = 20;"), "[2]");
    assert_eq!(bob.run("SHOW VIEWS;")[0]["plainViews"], json!(["IDS", "OPEN"]));
    bob.run("EXPLAIN SELECT * FROM open;");
    for statement in [
        "SELECT * FROM staff;",
        "SELECT * FROM hidden;",
        "SELECT * FROM open, hidden;",
        "SELECT (SELECT max(pay) FROM staff) FROM open;",
        "SELECT top_pay() FROM open;",
        "CREATE MATERIALIZED VIEW copy AS SELECT * FROM open;",
    ] {
        bob.refused(statement, 40300, "on topic staff");
    }

    admin.run("ALTER VIEW ids RENAME TO numbers; REVOKE SELECT ON open FROM bob;");
    assert_eq!(bob.rows("SELECT count(*) FROM numbers;"), "[3]");
    bob.refused("SELECT * FROM open;", 40300, "on topic staff");
    admin.run("DROP VIEW numbers; CREATE VIEW numbers AS SELECT id FROM staff;");
    bob.refused("SELECT * FROM numbers;", 40300, "on topic staff");
    eventually(|| literal_acls(&options), "");
}
