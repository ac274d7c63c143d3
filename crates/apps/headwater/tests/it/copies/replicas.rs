//! Tests that a mirror connector without settings outlasts a stopped node of its target.

use std::fs;
use std::io::Write as _;

use crate::membership::{User, says, succeeded};

#[test]
fn a_mirror_has_three_replicas_and_says_when_it_waits_for_them() {
    const SMALL: &str = "--background --override offsets.topic.num.partitions=1 --override \
        transaction.state.log.num.partitions=1";
    const TARGET: &str = "--bootstrap-server HOST:9092";
    const STATUS: &str = "connectors status east --url http://HOST:9021/connect";

    let user = User::with_own_address();
    user.ok(&format!(
        "start --data target --cluster 3 --listen HOST:9092 --services HOST:9021 {SMALL}"
    ));
    user.ok(&format!("start --data source --listen HOST:9192 --services off {SMALL}"));
    let produce = |value: &str| {
        let mut producer = user.spawn("produce orders --bootstrap-server HOST:9192");
        writeln!(producer.stdin.take().unwrap(), "{value}").unwrap();
        succeeded(producer);
    };
    let await_copy = |value| user.until(&format!("consume east.orders {TARGET}"), value);

    produce("first");
    let connector = r#"{"name": "east", "config": {"connector.class": "MirrorSourceConnector",
        "source.cluster.alias": "east", "source.cluster.bootstrap.servers": "HOST:9192",
        "target.cluster.alias": "west", "target.cluster.bootstrap.servers": "HOST:9092"}}"#;
    fs::write(user.folder.path().join("east.json"), connector.replace("HOST", &user.host)).unwrap();
    succeeded(user.spawn("connectors create east.json --url http://HOST:9021/connect"));
    await_copy("first");
    let described = user.ok(&format!("kafka-topics --describe --topic east.orders {TARGET}"));
    says(&described, &["ReplicationFactor: 3", "min.insync.replicas=2"]);

    user.ok("stop 9094");
    produce("second");
    await_copy("second");

    let require = |replicas: u8| {
        let setting = format!("--add-config min.insync.replicas={replicas}");
        succeeded(
            user.spawn(&format!("kafka-configs --alter --topic east.orders {setting} {TARGET}")),
        );
        user.wait_for_metadata(9092..=9093);
    };
    require(3);
    produce("third");
    user.until(STATUS, "have not acknowledged");

    require(2);
    await_copy("third");
}
