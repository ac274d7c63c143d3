//! Tests the console's management of topics, settings, brokers, users, quotas and saved searches,
//! and its serving of the web page's files.

use std::io::Read as _;

use headwater_client::Record;
use headwater_test_broker::TestBroker;
use headwater_testkit::wait_for;
use serde_json::{Value, json};

use crate::support::World;

#[test]
fn a_topic_is_created_configured_grown_emptied_and_deleted() {
    let world = World::new(TestBroker::builder(), &[]);
    world.send("POST /topics", json!({"name": "t", "validate_only": true})).ok();
    world.get("/topics/t").error(404, "UNKNOWN_TOPIC_OR_PARTITION");
    world.send("POST /topics", json!({"name": "a b"})).error(400, "INVALID_TOPIC_EXCEPTION");
    world
        .send(
            "POST /topics",
            json!({"name": "t", "partitions": 2, "settings": {"max.message.bytes": "5000"}}),
        )
        .ok();
    world.send("POST /topics", json!({"name": "t"})).error(409, "TOPIC_ALREADY_EXISTS");
    let setting = |path: &str, name: &str| {
        world
            .get(path)
            .ok()
            .as_array()
            .unwrap()
            .iter()
            .find(|it| it["name"] == name)
            .unwrap()
            .clone()
    };
    let size = setting("/topics/t/settings", "max.message.bytes");
    assert_eq!(
        (&size["value"], &size["default"], &size["overridden"]),
        (&json!("5000"), &json!("1048588"), &json!(true))
    );
    let large =
        json!({"key": {"type": "null"}, "value": {"type": "text", "text": "x".repeat(6_000)}});
    world.send("POST /topics/t/records", large).error(400, "MESSAGE_TOO_LARGE");
    world
        .send("PATCH /topics/t/settings", json!({"changes": {"retention.ms": "soon"}}))
        .error(400, "retention.ms");
    world
        .send(
            "PATCH /topics/t/settings",
            json!({"changes": {"retention.ms": "86400000", "max.message.bytes": null}}),
        )
        .ok();
    wait_for("the change is visible", || {
        (setting("/topics/t/settings", "max.message.bytes")["overridden"] == false).then_some(())
    });
    world.send("POST /topics/t/partitions", json!({"total": 3})).ok();
    world.produce((0..3).map(|partition| Record::new("t", "a").with_partition(partition)));
    world.send("POST /topics/t/empty", json!({"partitions": [0, 2]})).ok();
    let stats = world.get("/topics/t").ok()["stats"].take();
    assert_eq!((&stats["records"], &stats["retention_ms"]), (&json!(1), &json!(86_400_000)));
    assert_eq!(world.scan("t", "").positions(), [(1, 0)]);

    let brokers = world.get("/brokers").ok();
    assert_eq!(
        (
            &brokers["brokers"][0]["leaders"],
            &brokers["brokers"][0]["log_directories"][0]["replicas"]
        ),
        (&json!(3), &json!(3))
    );
    assert_eq!(
        (&brokers["quorum"]["leader"], &brokers["brokers"][0]["bytes_in"]),
        (&brokers["brokers"][0]["id"], &Value::Null)
    );
    let path = format!("/brokers/{}/settings", brokers["brokers"][0]["id"]);
    world.send(&format!("PATCH {path}"), json!({"changes": {"max.connections": "999"}})).ok();
    wait_for("the change is visible", || {
        (setting(&path, "max.connections")["value"] == "999").then_some(())
    });
    world.get("/brokers/99/settings").error(404, "No broker 99");
    world.send("DELETE /topics/t", Value::Null).ok();
    wait_for("the topic is gone", || {
        (world.get("/names").ok()["topics"] == json!([])).then_some(())
    });
}

#[test]
fn users_and_quotas_are_set_and_removed() {
    let world = World::new(TestBroker::builder(), &[]);
    let shows = |list: &str, expected: Value| {
        wait_for(list, || (world.get("/access").ok()[list] == expected).then_some(()))
    };
    world.send("PUT /access/users", json!({"name": "a/b", "password": "p"})).ok();
    shows("users", json!([{"name": "a/b", "mechanisms": ["SCRAM-SHA-256", "SCRAM-SHA-512"]}]));
    let only_one = json!({"name": "a/b", "password": "q", "mechanism": "SCRAM-SHA-512"});
    world.send("PUT /access/users", only_one).ok();
    shows("users", json!([{"name": "a/b", "mechanisms": ["SCRAM-SHA-512"]}]));
    world.send("DELETE /access/users?name=a%2Fb", Value::Null).ok();
    shows("users", json!([]));
    let quota =
        |values: Value| json!({"entity": {"user": "a", "client-id": null}, "values": values});
    for values in [json!({"producer_byte_rate": 1000.0}), json!({"consumer_byte_rate": 5.0})] {
        world.send("PUT /access/quotas", quota(values)).ok();
    }
    let both = json!({"producer_byte_rate": 1000.0, "consumer_byte_rate": 5.0});
    shows("quotas", json!([quota(both.clone())]));

    let mut removal = quota(json!({"producer_byte_rate": null, "consumer_byte_rate": null}));
    removal["seen"] = json!({"producer_byte_rate": 1000.0, "consumer_byte_rate": 4.0});
    world
        .send("PUT /access/quotas", removal.clone())
        .error(409, "consumer_byte_rate was changed to 5");
    world.send("PUT /access/quotas", quota(json!({}))).error(400, "null removes");
    removal["seen"] = both;
    world.send("PUT /access/quotas", removal).ok();
    let of_address =
        json!({"entity": {"ip": "192.0.2.1"}, "values": {"connection_creation_rate": 9.0}});
    world.send("PUT /access/quotas", of_address.clone()).ok();
    shows("quotas", json!([of_address]));
    assert_eq!(world.get("/access").ok()["acls_error"]["kind"], "unsupported");
    assert_eq!(
        world
            .get("/access/check?principal=a&operation=read&resource_type=topic&resource_name=t")
            .ok()["verdict"],
        "allowed"
    );
}

#[test]
fn saved_searches_outlast_a_restart_and_a_file_of_version_1_opens() {
    let mut world = World::new(TestBroker::builder().topic("t", 1), &[]);
    let search = |query: &str| json!({"name": "Late", "topic": "t", "query": query});
    world.send("PUT /saved", search("filter=a")).ok();
    world.send("PUT /saved", search("filter=b")).ok();
    world.restart();
    assert_eq!(world.get("/saved").ok(), json!([search("filter=b")]));
    world.send("DELETE /saved?name=Late&topic=t", Value::Null).ok();
    assert_eq!(world.get("/saved").ok(), json!([]));
    let cluster = std::fs::read_dir(world.directory.join("headwater-state"))
        .unwrap()
        .next()
        .unwrap()
        .unwrap()
        .path();
    std::fs::write(
        cluster.join("console/saved-searches.json"),
        include_str!("../../testdata/saved-searches-1.json"),
    )
    .unwrap();
    assert_eq!(world.get("/saved").ok(), json!([search("filter=value.delay+%3E+30")]));
}

#[test]
fn every_address_has_the_page_under_a_strict_policy() {
    let world = World::new(TestBroker::builder(), &[]);
    let page = world.raw("GET /topics/a.b", "", b"");
    assert!(
        page.header("content-type").starts_with("text/html")
            && page.header("content-security-policy").contains("frame-ancestors 'none'")
    );
    let html = page.text();
    let tag = page.header("etag");
    let policy = html
        .split("content=\"")
        .find(|text| text.starts_with("default-src"))
        .unwrap()
        .split('"')
        .next()
        .unwrap();
    let scripts =
        policy.split(';').find(|directive| directive.trim().starts_with("script-src")).unwrap();
    assert!(
        !scripts.contains("unsafe") && !policy.contains("http") && !policy.contains('*'),
        "{policy}"
    );
    assert_eq!(world.raw("GET /", &format!("If-None-Match: {tag}\r\n"), b"").status, 304);

    let path = html
        .split('"')
        .find(|text| text.starts_with("/_app/immutable/") && text.ends_with(".js"))
        .unwrap();
    let compressed = world.raw(&format!("GET {path}"), "Accept-Encoding: br, gzip\r\n", b"");
    let mut script = Vec::new();
    flate2::read::GzDecoder::new(&*compressed.body).read_to_end(&mut script).unwrap();
    assert!(
        script == world.raw(&format!("GET {path}"), "", b"").body
            && compressed.header("cache-control").contains("immutable")
    );
    assert!(script == world.raw(&format!("GET {path}"), "Accept-Encoding: gzip;q=0\r\n", b"").body);
    for path in ["/_app/absent.js", "/api/absent", "/_app/../../Cargo.toml"] {
        world.raw(&format!("GET {path}"), "", b"").error(404, "not_found");
    }
    assert!(
        world.get("/topics").header("content-security-policy").starts_with("default-src 'none'")
    );
}

#[test]
fn the_refusals_of_a_protected_topic_name_its_setting() {
    let world = World::new(TestBroker::builder(), &[]);
    let topic = json!({"name": "t", "settings": {"headwater.delete.protection": "true"}});
    world.send("POST /topics", topic).ok();

    for request in ["POST /topics/t/empty", "DELETE /topics/t"] {
        world.send(request, json!({})).error(400, "set headwater.delete.protection=false");
    }
}
