//! Cordoned log directories (KIP-1066): their effect on new partitions, replica moves, restarts and
//! metrics.

use headwater_protocol::ApiKey;
use headwater_protocol::messages::create_topics_request::{CreatableTopic, CreateTopicsRequest};
use headwater_protocol::messages::create_topics_response::CreateTopicsResponse;
use headwater_testkit::wait_until;

use crate::client::{Client, batch};
use crate::configuration;
use crate::log_directories::{alter, folders, lying, path, start};
use crate::metrics::scrape;
use crate::node::{Node, TestDir};

/// Sets this broker's `cordoned.log.dirs`, or deletes it for `None`.
fn cordon(client: &mut Client, value: Option<&str>) {
    assert_eq!(configuration::alter(client, 4, "1", "cordoned.log.dirs", value), None);
}

/// Creates a topic and returns the error code.
fn create(client: &mut Client, name: &str) -> i16 {
    let topic = CreatableTopic {
        name: name.to_owned(),
        num_partitions: 1,
        replication_factor: 1,
        ..CreatableTopic::default()
    };
    let request = CreateTopicsRequest {
        topics: vec![topic],
        timeout_ms: 10_000,
        ..CreateTopicsRequest::default()
    };
    let answer: CreateTopicsResponse = client.call(ApiKey::CreateTopics, 7, &request);
    answer.topics[0].error_code
}

fn counts(folder: &TestDir) -> Vec<usize> {
    (0..3).map(|number| folders(folder, number).len()).collect()
}

#[test]
fn cordoned_directories_get_no_new_partitions() {
    let folder = TestDir::new();
    let node = start(&folder, 3);
    let mut client = node.client();
    client.create_topic("a", 3, &[]);

    cordon(&mut client, Some(&path(&folder, 1)));
    client.create_topic("b", 4, &[]);
    assert_eq!(counts(&folder), [3, 1, 3]);
    assert_eq!(alter(&mut client, "b", &path(&folder, 1)), 39, "INVALID_REPLICA_ASSIGNMENT");

    let in_cordon =
        |client: &mut Client| lying(client, "a").into_iter().find(|it| it.0 == "d1").map(|it| it.1);
    let index = in_cordon(&mut client).expect("one lies there");
    let parts = [(index, batch(&["what lies there is served"]))];
    assert_eq!(client.produce("a", -1, &parts)[0].error_code, 0);

    node.kill();
    let node = start(&folder, 3);
    let mut client = node.client();
    assert_eq!(in_cordon(&mut client), Some(index));
    client.create_topic("c", 2, &[]);
    assert_eq!(counts(&folder), [4, 1, 4], "a restart forgets no cordon");

    cordon(&mut client, Some("*"));
    // Retry until topic creation is rejected: the controller learns of cordoned log directories
    // only from the next heartbeat.
    wait_until("the refusal", || {
        let error = create(&mut client, "d");
        if error == 0 {
            client.delete_topic("d");
        }
        error == 38
    });

    cordon(&mut client, Some(""));
    wait_until("the end of it", || create(&mut client, "d") == 0);
    wait_until("one more folder", || counts(&folder) == [4, 2, 4]);

    // The dynamic setting overrides the static one, which applies again when the dynamic one is
    // deleted.
    node.stop();
    let dirs = [0, 1, 2].map(|number| path(&folder, number));
    let file = [
        format!("log.dirs={}", dirs.join(",")),
        format!("cordoned.log.dirs={},{}", dirs[1], dirs[2]),
    ];
    let node = Node::start_with(&folder, &[&file[0], &file[1]]);
    let mut client = node.client();
    client.create_topic("e", 2, &[]);
    assert_eq!(counts(&folder), [4, 4, 4]);

    cordon(&mut client, None);
    client.create_topic("f", 3, &[]);
    assert_eq!(counts(&folder), [7, 4, 4]);
}

#[test]
fn static_cordons_apply_from_the_first_partition() {
    let folder = TestDir::new();
    let dirs = [0, 1, 2].map(|number| path(&folder, number));
    let file = [
        format!("log.dirs={}", dirs.join(",")),
        format!("cordoned.log.dirs={},{}", dirs[0], dirs[2]),
    ];
    let node = Node::start_with(&folder, &[&file[0], &file[1]]);
    node.client().create_topic("a", 3, &[]);
    assert_eq!(counts(&folder), [0, 3, 0]);
    let metrics = scrape(node.metrics(&folder));
    assert_eq!(metrics.get("kafka_log_logmanager_cordonedlogdirectorycount", &[]), 2.0);
    for (dir, cordoned) in dirs.iter().zip([1.0, 0.0, 1.0]) {
        let name = "kafka_log_logmanager_logdirectorycordoned";
        assert_eq!(metrics.get(name, &[("logDirectory", dir.as_str())]), cordoned, "{dir}");
    }
    node.stop();
    // Restart with all log directories cordoned. The first heartbeat tells the controller, so topic
    // creation fails.
    let all = [&file[0], "cordoned.log.dirs=*"];
    let node = Node::start_with(&folder, &all);
    let mut client = node.client();
    assert_eq!(create(&mut client, "b"), 38);
    assert_eq!(lying(&mut client, "a").len(), 3);
}
