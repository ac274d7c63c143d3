//! Tests the intentional differences from Apache Kafka in the limits of CreateTopics and
//! CreatePartitions.

use std::collections::BTreeMap;

use headwater_base::ErrorCode;
use headwater_controller::Bootstrap;
use headwater_metadata::MetadataVersion;
use headwater_protocol::messages::create_partitions_request::{
    CreatePartitionsRequest, CreatePartitionsTopic,
};
use headwater_protocol::messages::create_topics_request::{
    CreatableTopic, CreatableTopicConfig, CreateTopicsRequest,
};

use crate::world::{World, config};

fn one_broker() -> World {
    let mut world = World::new(config(1, true, &[]));
    world.activate(Bootstrap::new(MetadataVersion::DEFAULT, &BTreeMap::new(), &BTreeMap::new()));
    world.start_broker(1);
    world
}

/// A CreateTopics entry with one replica and a `retention.ms` override.
fn topic(name: &str, num_partitions: i32) -> CreatableTopic {
    let configs =
        vec![CreatableTopicConfig { name: "retention.ms".to_owned(), value: Some("1".to_owned()) }];
    CreatableTopic {
        name: name.to_owned(),
        num_partitions,
        replication_factor: 1,
        configs,
        ..CreatableTopic::default()
    }
}

/// Creates topics and returns the error message of the first one.
fn create(world: &mut World, topics: Vec<CreatableTopic>, validate_only: bool) -> Option<String> {
    let request = CreateTopicsRequest { topics, validate_only, ..CreateTopicsRequest::default() };
    world.run(request).answer.topics.remove(0).error_message
}

#[test]
fn one_request_creates_ten_thousand_partitions_and_a_refusal_names_the_limit() {
    let mut world = one_broker();
    assert_eq!(create(&mut world, vec![topic("a", 10_000)], true), None);
    assert_eq!(create(&mut world, vec![topic("a", 9_999), topic("b", 1)], true), None);
    assert_eq!(
        create(&mut world, vec![topic("a", 10_001)], true).as_deref(),
        Some("Excessively large number of partitions per request. The limit is 10000.")
    );
    let many = (0..5_001).map(|number| topic(&number.to_string(), 1)).collect();
    let refusal = create(&mut world, many, true).expect("refused");
    assert!(refusal.ends_with("The limit is 10000 topics and topic settings."), "{refusal}");
}

#[test]
fn the_topics_of_coordinators_cannot_grow() {
    let mut world = one_broker();
    for (name, expected) in [
        ("__consumer_offsets", ErrorCode::InvalidTopicException),
        ("__transaction_state", ErrorCode::InvalidTopicException),
        ("__other", ErrorCode::None),
    ] {
        assert_eq!(create(&mut world, vec![topic(name, 3)], false), None);
        let topics =
            vec![CreatePartitionsTopic { name: name.to_owned(), count: 7, assignments: None }];
        let decision =
            world.run(CreatePartitionsRequest { topics, ..CreatePartitionsRequest::default() });
        let result = &decision.answer.results[0];
        assert_eq!(result.error_code, expected.code(), "{name}");
        assert_eq!(decision.records.is_empty(), expected != ErrorCode::None, "{name}");
        assert!(
            result.error_message.as_ref().is_none_or(|it| it.contains("would no longer be found"))
        );
    }
}
