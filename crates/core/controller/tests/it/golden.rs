//! Compares responses with those recorded from Apache Kafka.

use std::collections::BTreeMap;
use std::path::Path;

use headwater_controller::Bootstrap;
use headwater_metadata::MetadataVersion;
use headwater_testkit::script::{Format, check_recording};

use crate::world::{World, config};
use crate::{administration, laws, requests, script};

fn check(name: &str) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata/kafka");
    let properties =
        std::fs::read_to_string(folder.join("broker.properties")).expect("can be read");
    let pairs: Vec<(&str, &str)> =
        properties.lines().filter_map(|line| line.split_once('=')).collect();
    let mut config = config(1, true, &pairs);
    // Use `kraft.version` 0, because the expected responses were recorded from a Kafka node with a
    // static voter set.
    config.kraft_version = 0;

    let mut world = World::new(config);
    let features = BTreeMap::from([("eligible.leader.replicas.version".to_owned(), 1)]);
    world.activate(Bootstrap::new(MetadataVersion::DEFAULT, &features, &BTreeMap::new()));
    world.start_broker(1);

    check_recording(&folder.join(name), Format::Dashes, |command| {
        let command = &script::lines(command)[..];
        if let Some(decision) = administration::run(&mut world, command) {
            return decision.answer;
        }

        if command[0][0] == "create" {
            let response = world.run(requests::create_request(command)).answer;
            let lines = requests::create_answer(command, &response, &mut world.ids);
            // Strip the partition limit from the error message, because Kafka's message omits it.
            // `limits.rs` checks that ours includes it.
            lines.into_iter().map(|line| line.replace(" The limit is 10000.", "")).collect()
        } else {
            let response = world.run(requests::delete_request(command, &world.ids)).answer;
            requests::delete_answer(command, &response, &world.ids)
        }
    });

    laws::replay(&world);
}

#[test]
fn create_topics_answers_as_apache_kafka() {
    check("create_topics.txt");
}

#[test]
fn administration_answers_as_apache_kafka() {
    check("administration.txt");
}

#[test]
fn delete_topics_answers_as_apache_kafka() {
    check("delete_topics.txt");
}

#[test]
fn topic_keys_are_checked_as_apache_kafka_does() {
    check("topic_configs.txt");
}
