//! Failover tests: work such as connectors and queries must continue after the loss of the node on
//! which it was created.

use std::fs;

use headwater_testkit::wait_until;
use serde_json::Value;

use super::{Platform, create_file_sink, create_stream, register};
use crate::living::signal;

/// Stopped processes, which are killed on drop.
struct Frozen([u32; 2]);

impl Frozen {
    /// Stops a node and its services, as if their machine hung.
    fn node(listed: &Value) -> Self {
        let pids = [pid_of(listed), listed["servicesPid"].as_u64().unwrap() as u32];
        pids.iter().for_each(|pid| signal("-STOP", *pid));
        Self(pids)
    }
}

impl Drop for Frozen {
    fn drop(&mut self) {
        // The services come first, because they end with their node.
        self.0.iter().rev().for_each(|pid| signal("-KILL", *pid));
    }
}

/// Starts three nodes with a schema, a query and a sink, and passes a row through them.
fn start_pipeline() -> Platform {
    let platform = Platform::start("--cluster 3 --topic orders");
    platform.expect(200, "admin", &register("a-value", "\"int\""));
    platform.expect(
        200,
        "admin",
        &(create_stream("orders", "orders") + "CREATE STREAM copied AS SELECT * FROM orders;"),
    );
    platform.expect(201, "admin", &create_file_sink("COPIED"));
    pass_row(&platform, "", 1001);
    platform
}

/// Produces a row, and waits until it has passed through the query and the sink.
fn pass_row(platform: &Platform, options: &str, number: u32) {
    let (command, row) = (format!("produce orders {options}"), format!("{{\"n\": {number}}}\n"));
    wait_until("the topic has a leader", || platform.run(&command, row.as_bytes()).0);

    let file = platform.home.path("data/node-1.services/connect-files/out.txt");
    wait_until("the sink has the row", || {
        fs::read_to_string(&file).is_ok_and(|text| text.contains(&number.to_string()))
    });
}

/// What `headwater list` says about the node with this data directory.
fn listed(platform: &Platform, directory: &str) -> Value {
    let nodes: Vec<Value> = serde_json::from_str(&platform.ok("list --format json")).unwrap();
    nodes.into_iter().find(|node| node.to_string().contains(directory)).unwrap()
}

fn pid_of(node: &Value) -> u32 {
    node["pid"].as_u64().unwrap() as u32
}

#[test]
fn queries_connectors_and_the_registry_continue_while_the_first_node_is_frozen() {
    let platform = start_pipeline();
    let second = listed(&platform, "node-2");
    let _frozen = Frozen::node(&listed(&platform, "node-1"));

    let login = "--command-config data/node-2/client.properties";
    let broker = second["listeners"][0].as_str().unwrap().split_once("://").unwrap().1;
    pass_row(&platform, &format!("-s {broker} {login}"), 1002);

    // The first node has been the registry's leader.
    fs::write(platform.home.path("b.avsc"), "\"long\"").unwrap();
    let url = second["services"].as_str().unwrap();
    let command = format!("schemas register b-value b.avsc --registry {url}/registry {login}");
    wait_until("the registry has a leader", || platform.run(&command, b"").0);

    // Without an address, the commands choose a node that responds.
    assert!(platform.ok("topics").contains("orders"));
    assert!(platform.ok("schemas").contains("b-value"));
    assert!(platform.ok_with("sql", "SHOW STREAMS;").contains("COPIED"));
}

#[test]
fn queries_and_connectors_continue_without_the_first_node() {
    let platform = start_pipeline();
    signal("-KILL", pid_of(&listed(&platform, "node-1")));
    wait_until("the node is gone", || !platform.ok("list").contains("node-1"));
    // The surviving nodes' services must take over although they have never received a request.
    pass_row(&platform, "", 1002);

    fs::write(platform.home.path("b.avsc"), "\"long\"").unwrap();
    wait_until("the registry has a leader", || {
        platform.run("schemas register b-value b.avsc", b"").0
    });
    assert!(platform.ok("schemas").contains("a-value"));
    assert!(platform.ok("connectors").contains("file"));
    assert!(platform.ok_with("sql", "SHOW QUERIES;").contains("CSAS_COPIED_0"));
    for (group, timeout) in [("_headwater-sql-default_-1-CSAS_COPIED_0", 6_000), ("mine", 45_000)] {
        let settings: Vec<Value> =
            serde_json::from_str(&platform.ok(&format!("groups config {group} --format json")))
                .unwrap();
        let setting =
            settings.iter().find(|it| it["setting"] == "streams.session.timeout.ms").unwrap();
        assert_eq!(setting["value"], timeout.to_string());
    }
}
