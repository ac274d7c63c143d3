//! Tests of the console's sign-in, its enforcement of the signed-in user's permissions, and its
//! read-only mode.

use headwater_client::Record;
use headwater_client::config::properties;
use headwater_test_broker::TestBroker;
use headwater_testkit::wait_for;
use serde_json::{Value, json};

use crate::dead_letters::{letter, outcome};
use crate::support::World;

const PLAIN: &str = r#"org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="a""#;

/// Starts a broker with SASL, and services that authenticate as the super user `admin`.
fn secured() -> World {
    let broker = TestBroker::builder()
        .set("listeners", "SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0")
        .set("listener.security.protocol.map", "SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT")
        .set("inter.broker.listener.name", "SASL_PLAINTEXT")
        .set("sasl.mechanism.inter.broker.protocol", "PLAIN")
        .set("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512")
        .set(
            "listener.name.sasl_plaintext.plain.sasl.jaas.config",
            &format!(r#"{PLAIN} user_admin="a" user_eve="e";"#),
        )
        .set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
        .set("super.users", "User:admin;User:ANONYMOUS");
    World::with(broker, &[], |options| {
        let jaas = format!("{PLAIN};");
        options.client.extend(properties([
            ("security.protocol", "SASL_PLAINTEXT"),
            ("sasl.mechanism", "PLAIN"),
            ("sasl.jaas.config", &jaas),
        ]));
    })
}

fn sign_in(world: &mut World, user: &str, password: &str) {
    let reply = world.send("POST /session", json!({"user": user, "password": password}));
    assert_eq!(reply.ok()["user"], user);
    let (cookie, attributes) = reply.header("set-cookie").split_once(';').unwrap();
    assert!(attributes.contains("HttpOnly") && attributes.contains("SameSite=Strict"));
    world.headers = format!("Cookie: {cookie}\r\n");
}

fn acl(permission: &str, operation: &str, name: &str, pattern_type: &str) -> Value {
    json!({"principal": "User:eve", "host": "*", "permission": permission, "operation": operation,
        "resource_type": "TOPIC", "resource_name": name, "pattern_type": pattern_type})
}

#[test]
fn only_the_page_and_the_sign_in_need_no_authentication() {
    let mut world = secured();
    assert_eq!(world.raw("GET /topics", "", b"").status, 200);
    assert_eq!(
        (&world.get("/session").ok()["sign_in_required"], &world.get("/session").ok()["user"]),
        (&json!(true), &Value::Null)
    );

    for path in ["/topics", "/registry/subjects", "/saved", "/session/../topics"] {
        let refusal = world.get(path);
        refusal.error(401, "unauthenticated");
        assert!(
            !refusal.header("www-authenticate").contains("Basic"),
            "a browser would open its own dialog"
        );
    }
    world
        .send("POST /session", json!({"user": "eve", "password": "a"}))
        .error(401, "invalid user name or password");

    sign_in(&mut world, "admin", "a");
    world.get("/topics").ok();
    assert_eq!(
        world.raw("GET /registry/subjects", "", b"").status,
        401,
        "the cookie is the console's alone"
    );
    world
        .raw("POST /api/topics", "Origin: http://localhost:3000\r\n", br#"{"name":"t"}"#)
        .error(403, "origin");

    world.send("DELETE /session", Value::Null).ok();
    world.get("/topics").error(401, "unauthenticated");
}

#[test]
fn a_user_acts_with_their_own_rights() {
    let mut world = secured();
    sign_in(&mut world, "admin", "a");
    for name in ["orders", "orders-private", "secret"] {
        world.send("POST /topics", json!({"name": name})).ok();
        world.send("PUT /saved", json!({"name": "s", "topic": name, "query": ""})).ok();
        world.produce([Record::new(name, "a")]);
    }
    world.send("POST /registry/subjects/secret-value/versions", json!({"schema": "\"int\""})).ok();
    world.get("/schemas/1").ok();
    let acls = [
        acl("ALLOW", "READ", "orders", "PREFIXED"),
        acl("DENY", "READ", "orders-private", "LITERAL"),
    ];
    world.send("POST /access/acls", json!(acls)).ok();
    wait_for("the ACLs apply", || (world.get("/access").ok()["acls"] == json!(acls)).then_some(()));
    let may = |world: &World, user: &str, operation: &str, topic: &str| {
        let mut it = world.get(&format!(
            "/access/check?principal={user}&operation={operation}&resource_type=TOPIC&resource_name={topic}"
        )).ok();
        (it["verdict"] == "allowed", it["acl"].take(), it["caveat"].is_string())
    };
    assert!(matches!(
        may(&world, "eve", "DESCRIBE", "orders-private"), (true, acl, false) if acl == acls[0]
    ));
    assert!(
        matches!(may(&world, "eve", "READ", "orders-private"), (false, acl, _) if acl == acls[1])
    );
    assert!(matches!(may(&world, "eve", "WRITE", "orders"), (false, Value::Null, _)));
    assert!(may(&world, "admin", "WRITE", "orders").0, "the caller is a super user");
    assert!(
        may(&world, "ANONYMOUS", "WRITE", "orders").2,
        "another super user's denial has a caveat"
    );
    let admin = std::mem::take(&mut world.headers);

    sign_in(&mut world, "eve", "e");
    assert_eq!(world.get("/names").ok()["topics"], json!(["orders", "orders-private"]));
    assert_eq!(world.scan("orders", "").offsets(), [0]);
    assert_eq!(world.get("/saved").ok().as_array().unwrap().len(), 1);
    let topic = world.get("/topics/orders").ok();
    assert_eq!(
        (&topic["denied"][0]["operation"], &topic["stats"]["size_bytes"]),
        (&json!("WRITE"), &Value::Null)
    );
    assert_eq!(world.get("/overview").ok()["disk_bytes"], Value::Null);
    assert_eq!(world.get("/access").ok()["acls_error"]["missing_acl"]["resource_type"], "CLUSTER");
    let record = json!({"key": {"type": "null"}, "value": {"type": "null"}});
    let copy =
        json!({"source_topic": "orders-private", "records": [{"partition": 0, "offset": "0"}]});
    for (line, body, operation, name) in [
        ("GET /topics/orders-private/records", Value::Null, "READ", "orders-private"),
        ("GET /topics/orders-private/tail", Value::Null, "READ", "orders-private"),
        ("GET /topics/orders-private/records/0/0", Value::Null, "READ", "orders-private"),
        ("POST /topics/orders/copy", copy, "READ", "orders-private"),
        ("GET /topics/secret/history", Value::Null, "DESCRIBE", "secret"),
        ("GET /topics/secret/timeline", Value::Null, "DESCRIBE", "secret"),
        ("POST /topics/orders/records", record, "WRITE", "orders"),
        ("DELETE /topics/orders", Value::Null, "DELETE", "orders"),
        ("GET /group/history?id=g", Value::Null, "DESCRIBE", "g"),
        ("GET /history", Value::Null, "DESCRIBE", "kafka-cluster"),
        (
            "POST /access/acls",
            json!([acl("ALLOW", "ALL", "*", "LITERAL")]),
            "ALTER",
            "kafka-cluster",
        ),
    ] {
        let missing = world.send(line, body).error(403, "forbidden")["missing_acl"].take();
        assert_eq!(
            [&missing["principal"], &missing["operation"], &missing["resource_name"]],
            ["User:eve", operation, name],
            "{line}"
        );
    }
    assert!(
        matches!(world.get("/schemas/1").status, 403 | 404),
        "the schema that admin read is not shared"
    );
    assert_eq!(world.get("/registry/subjects").ok(), json!([]));

    world.headers = admin;
    let query: Vec<_> = acls[1]
        .as_object()
        .unwrap()
        .iter()
        .map(|(name, value)| format!("{name}={}", value.as_str().unwrap()))
        .collect();
    world.send(&format!("DELETE /access/acls?{}", query.join("&")), Value::Null).ok();
    wait_for("the denial is gone", || may(&world, "eve", "READ", "orders-private").0.then_some(()));
}

#[test]
fn a_new_password_ends_those_of_both_mechanisms() {
    let mut world = secured();
    sign_in(&mut world, "admin", "a");
    let status = |password: &str| {
        world.send("POST /session", json!({"user": "bob", "password": password})).status
    };
    let shows = |mechanisms: Value| {
        let listed = || world.get("/access").ok()["users"][0]["mechanisms"] == mechanisms;
        wait_for("the change is visible", || listed().then_some(()));
    };

    world.send("PUT /access/users", json!({"name": "bob", "password": "old"})).ok();
    shows(json!(["SCRAM-SHA-256", "SCRAM-SHA-512"]));
    assert_eq!(status("old"), 200);

    let new = json!({"name": "bob", "password": "new", "mechanism": "SCRAM-SHA-512"});
    world.send("PUT /access/users", new).ok();
    shows(json!(["SCRAM-SHA-512"]));
    assert_eq!((status("old"), status("new")), (401, 200));
}

#[test]
fn a_saved_search_is_changed_only_by_its_owner_or_an_administrator() {
    let mut world = secured();
    let search = |name: &str| json!({"name": name, "topic": "t", "query": "", "owner": "admin"});
    let delete = |world: &World, name: &str| {
        world.send(&format!("DELETE /saved?topic=t&name={name}"), Value::Null)
    };

    sign_in(&mut world, "admin", "a");
    world.send("POST /topics", json!({"name": "t"})).ok();
    world.send("POST /access/acls", json!([acl("ALLOW", "READ", "t", "LITERAL")])).ok();
    wait_for("the ACL applies", || world.get("/access").ok()["acls"].get(0).map(drop));
    world.send("PUT /saved", search("first")).ok();

    // A stored search may have no owner.
    let cluster = std::fs::read_dir(world.directory.join("headwater-state")).unwrap().next();
    let file = cluster.unwrap().unwrap().path().join("console/saved-searches.json");
    std::fs::write(file, include_str!("../../testdata/saved-searches-1.json")).unwrap();
    world.send("PUT /saved", search("admins")).ok();

    sign_in(&mut world, "eve", "e");
    for (name, owner) in [("admins", "belongs to admin"), ("Late", "belongs to all users")] {
        delete(&world, name).error(403, owner);
        world.send("PUT /saved", search(name)).error(403, owner);
    }
    for name in ["eves", "eves", "brief"] {
        world.send("PUT /saved", search(name)).ok();
    }
    delete(&world, "brief").ok();
    delete(&world, "brief").error(404, "no saved search");
    let listed = world.get("/saved").ok();
    let owners = listed.as_array().unwrap().iter().map(|it| it["owner"].as_str());
    assert_eq!(Vec::from_iter(owners), [None, Some("admin"), Some("eve")]);

    sign_in(&mut world, "admin", "a");
    delete(&world, "eves").ok();
    delete(&world, "Late").ok();
    assert_eq!(world.get("/saved").ok().as_array().unwrap().len(), 1);
}

#[test]
fn findings_are_about_what_the_user_may_read() {
    let mut world = secured();
    sign_in(&mut world, "admin", "a");
    for name in ["orders", "secret"] {
        world.send("POST /topics", json!({"name": name})).ok();
        world.produce([Record::new(name, vec![7; 600_000])]);
    }
    let titles = |world: &World| {
        let findings = world.get("/findings").json();
        let large = findings.as_array()?.iter().filter(|it| it["check"] == "oversized-records");
        Some(large.map(|it| it["title"].as_str().unwrap()[..6].to_owned()).collect::<Vec<_>>())
    };
    assert_eq!(titles(&world).unwrap(), ["orders", "secret"]);
    let admin = std::mem::take(&mut world.headers);
    sign_in(&mut world, "eve", "e");
    assert_eq!(
        world.get("/findings").error(403, "forbidden")["missing_acl"]["resource_type"],
        "CLUSTER"
    );

    let eve = std::mem::replace(&mut world.headers, admin);
    let mut cluster = acl("ALLOW", "DESCRIBE", "kafka-cluster", "LITERAL");
    cluster["resource_type"] = json!("CLUSTER");
    let acls = [
        acl("ALLOW", "READ", "orders", "LITERAL"),
        acl("ALLOW", "DESCRIBE", "secret", "LITERAL"),
        cluster,
    ];
    world.send("POST /access/acls", json!(acls)).ok();
    world.headers = eve;
    assert_eq!(wait_for("the ACLs apply", || titles(&world)), ["orders"]);
}

#[test]
fn a_redrive_has_the_rights_of_its_caller() {
    let mut world = secured();
    sign_in(&mut world, "admin", "a");
    for name in ["dlq", "orders", "secret", "hidden"] {
        world.send("POST /topics", json!({"name": name})).ok();
    }
    world.produce(["orders", "secret", "hidden"].map(|source| letter("dlq", source, "a")));
    let admin = world.headers.clone();
    let grant = |world: &mut World, acls: Value| {
        let caller = std::mem::replace(&mut world.headers, admin.clone());
        let count = |world: &World| world.get("/access").ok()["acls"].as_array().unwrap().len();
        let expected = count(world) + acls.as_array().unwrap().len();
        world.send("POST /access/acls", acls).ok();
        wait_for("the ACLs apply", || (count(world) == expected).then_some(()));
        world.headers = caller;
    };
    let allow = |operation, name| acl("ALLOW", operation, name, "LITERAL");
    grant(
        &mut world,
        json!([allow("READ", "dlq"), allow("WRITE", "orders"), allow("DESCRIBE", "secret")]),
    );

    sign_in(&mut world, "eve", "e");
    assert_eq!(
        world.send("POST /topics/secret/dead-letters", json!({})).error(403, "")["missing_acl"]["operation"],
        "READ"
    );
    for (route, resource) in
        [("dead-letters", "_headwater_redrives"), ("redrive", "headwater-redrive-")]
    {
        let error =
            outcome(&world, &format!("POST /topics/dlq/{route}"), json!({}))["error"].take();
        assert!(
            error["kind"] == "forbidden" && error["message"].as_str().unwrap().contains(resource),
            "{error}"
        );
    }

    let mut transactional_id = acl("ALLOW", "WRITE", "headwater-redrive-", "PREFIXED");
    transactional_id["resource_type"] = json!("TRANSACTIONAL_ID");
    let [read, write, create] =
        ["READ", "WRITE", "CREATE"].map(|operation| allow(operation, "_headwater_redrives"));
    grant(&mut world, json!([transactional_id, read, write, create]));
    let end = outcome(&world, "POST /topics/dlq/redrive", json!({}));
    let sent = &end["report"]["sent"];
    let skipped = &end["report"]["skipped"][0];
    assert_eq!(
        (sent, &skipped["reason"], &skipped["letters"]),
        (&json!(1), &json!("not_authorized"), &json!(2)),
        "{end}"
    );
}

/// The test takes the routes from the tables in the module docs of `src/api`, so it also covers
/// newly added routes.
#[test]
fn read_only_mode_refuses_every_change() {
    let world = World::new(TestBroker::builder().topic("t", 1), &[("read.only", "true")]);
    let mut changes = 0;
    for file in std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/src/api")).unwrap() {
        let text = std::fs::read_to_string(file.unwrap().path()).unwrap();
        for row in text.lines().filter_map(|line| line.strip_prefix("//! | `")) {
            let line =
                row.split('`').next().unwrap().replace("{topic}", "t").replace(['{', '}'], "");
            let is_read =
                line.starts_with("GET") || line.ends_with("/session") || row.contains(" nothing |");
            changes += usize::from(!is_read);
            if !line.ends_with("/tail") {
                assert_eq!(
                    world.send(&line, json!({})).json()["kind"] == "read_only",
                    !is_read,
                    "{line}"
                );
            }
        }
    }
    assert!(changes >= 19, "{changes}");
    let schema = json!({"schema": "\"int\""});
    world.send("POST /registry/subjects/s/versions", schema.clone()).error(403, "read_only");
    world.send("POST /registry/compatibility/subjects/s/versions", schema).ok();
    assert_eq!(world.get("/session").ok()["read_only"], true);
}
