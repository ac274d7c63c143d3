//! Failover tests: work such as connectors and queries must continue after the loss of the node on
//! which it was created.

use std::fs;

use headwater_testkit::wait_until;
use serde_json::Value;

use super::{Platform, create_file_sink, create_stream, register};
use crate::living::signal;

#[test]
fn queries_and_connectors_continue_without_the_first_node() {
    let platform = Platform::start("--cluster 3 --topic orders");
    platform.expect(200, "admin", &register("a-value", "\"int\""));
    platform.expect(
        200,
        "admin",
        &(create_stream("orders", "orders") + "CREATE STREAM copied AS SELECT * FROM orders;"),
    );
    platform.expect(201, "admin", &create_file_sink("COPIED"));
    let passes_through = |number: u32| {
        let row = format!("{{\"n\": {number}}}\n");
        wait_until("the topic has a leader", || platform.run("produce orders", row.as_bytes()).0);
        let file = platform.home.path("data/node-1.services/connect-files/out.txt");
        wait_until("the sink has the row", || {
            fs::read_to_string(&file).is_ok_and(|text| text.contains(&number.to_string()))
        });
    };
    passes_through(1001);

    let nodes: Vec<Value> = serde_json::from_str(&platform.ok("list --format json")).unwrap();
    let first = nodes.iter().find(|node| node.to_string().contains("node-1")).unwrap();
    signal("-KILL", first["pid"].as_u64().unwrap() as u32);
    wait_until("the node is gone", || !platform.ok("list").contains("node-1"));
    // The surviving nodes' services must take over although they have never received a request.
    passes_through(1002);

    fs::write(platform.home.path("b.avsc"), "\"long\"").unwrap();
    wait_until("the registry has a leader", || {
        platform.run("schemas register b-value b.avsc", b"").0
    });
    assert!(platform.ok("schemas").contains("a-value"));
    assert!(platform.ok("connectors").contains("file"));
    assert!(platform.ok_with("sql", "SHOW QUERIES;").contains("CSAS_COPIED_0"));
    for (group, timeout) in [("_headwater-sql-default_-1-CSAS_COPIED_0", 10_000), ("mine", 45_000)]
    {
        let settings: Vec<Value> =
            serde_json::from_str(&platform.ok(&format!("groups config {group} --format json")))
                .unwrap();
        let setting =
            settings.iter().find(|it| it["setting"] == "streams.session.timeout.ms").unwrap();
        assert_eq!(setting["value"], timeout.to_string());
    }
}
