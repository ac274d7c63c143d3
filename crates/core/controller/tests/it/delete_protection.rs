//! Tests the topic setting `headwater.delete.protection`.

use std::collections::BTreeMap;

use headwater_base::ErrorCode;
use headwater_base::config::delete_protection::SETTING;
use headwater_controller::{
    AlterConfigOp, AlterConfigs, AlterMode, Bootstrap, ConfigChange, ConfigReplacement,
    DeleteTopics, IncrementalAlterConfigs,
};
use headwater_metadata::{ConfigResource, MetadataVersion};
use headwater_protocol::messages::create_topics_request::{CreatableTopic, CreateTopicsRequest};
use headwater_protocol::messages::delete_topics_request::{DeleteTopicState, DeleteTopicsRequest};

use crate::world::{World, config};

/// A cluster with the protected topic `orders` and the unprotected topic `scratch`.
fn world() -> World {
    let mut world = World::new(config(1, true, &[]));
    world.activate(Bootstrap::new(
        MetadataVersion::DEFAULT,
        &Default::default(),
        &Default::default(),
    ));
    world.start_broker(1);

    let topic = |name: &str| CreatableTopic {
        name: name.to_owned(),
        num_partitions: 1,
        replication_factor: 1,
        ..CreatableTopic::default()
    };
    let topics = vec![topic("orders"), topic("scratch")];
    world.run(CreateTopicsRequest { topics, ..CreateTopicsRequest::default() });
    assert_eq!(alter(&mut world, AlterConfigOp::Set, Some(" TRUE")), ErrorCode::None);
    world
}

/// Changes the setting of `orders` with IncrementalAlterConfigs.
fn alter(world: &mut World, operation: AlterConfigOp, value: Option<&str>) -> ErrorCode {
    let operations = BTreeMap::from([(SETTING.to_owned(), (operation, value.map(str::to_owned)))]);
    let changes = vec![ConfigChange { resource: ConfigResource::topic("orders"), operations }];

    let decision = world.run(IncrementalAlterConfigs { changes, mode: AlterMode::default() });
    decision.answer[0].1.as_ref().err().map_or(ErrorCode::None, |error| error.code)
}

/// Replaces all settings of `orders` with AlterConfigs, and returns the number of records.
fn replace(world: &mut World, key: &str, value: &str) -> usize {
    let configs = BTreeMap::from([(key.to_owned(), value.to_owned())]);
    let resource = ConfigResource::topic("orders");
    let replacements = vec![ConfigReplacement { resource, configs }];

    let decision = world.run(AlterConfigs { replacements, mode: AlterMode::default() });
    assert!(decision.answer[0].1.is_ok());
    decision.records.len()
}

/// Deletes a topic by name, and returns the error code.
fn delete(world: &mut World, name: &str) -> i16 {
    let topic_names = vec![name.to_owned()];
    let request = DeleteTopicsRequest { topic_names, ..DeleteTopicsRequest::default() };
    world.run(DeleteTopics { request, version: 5 }).answer.responses[0].error_code
}

#[test]
fn a_protected_topic_is_deleted_neither_by_name_nor_by_id() {
    let mut world = world();
    let topic_names = vec!["orders".to_owned(), "scratch".to_owned()];
    let request = DeleteTopicsRequest { topic_names, ..DeleteTopicsRequest::default() };

    let decision = world.run(DeleteTopics { request, version: 5 });
    assert_eq!(decision.records.len(), 1, "the other topic of the request is deleted");
    let responses = decision.answer.responses;
    let refused = responses.iter().find(|it| it.error_code != 0).expect("one topic is refused");
    assert_eq!(refused.name.as_deref(), Some("orders"));
    assert_eq!(refused.error_code, ErrorCode::PolicyViolation.code());
    assert!(refused.error_message.as_ref().is_some_and(|it| it.contains(SETTING)));

    let topics = vec![DeleteTopicState { name: None, topic_id: refused.topic_id }];
    let request = DeleteTopicsRequest { topics, ..DeleteTopicsRequest::default() };
    let decision = world.run(DeleteTopics { request, version: 6 });
    assert_eq!(decision.answer.responses[0].error_code, ErrorCode::PolicyViolation.code());
    assert!(decision.records.is_empty());
}

#[test]
fn removing_the_setting_does_not_lift_the_protection() {
    let mut world = world();

    assert_eq!(alter(&mut world, AlterConfigOp::Delete, None), ErrorCode::InvalidConfig);
    assert_eq!(alter(&mut world, AlterConfigOp::Set, None), ErrorCode::InvalidConfig);
    assert_eq!(alter(&mut world, AlterConfigOp::Set, Some("")), ErrorCode::InvalidConfig);
    assert_eq!(replace(&mut world, "retention.ms", "1000"), 1, "only retention.ms is written");

    assert_eq!(delete(&mut world, "orders"), ErrorCode::PolicyViolation.code());
}

#[test]
fn an_explicit_false_lifts_the_protection() {
    let mut altered = world();
    assert_eq!(alter(&mut altered, AlterConfigOp::Set, Some("false")), ErrorCode::None);
    assert_eq!(alter(&mut altered, AlterConfigOp::Delete, None), ErrorCode::None);
    assert_eq!(delete(&mut altered, "orders"), 0);

    let mut replaced = world();
    assert_eq!(replace(&mut replaced, SETTING, "false"), 1);
    assert_eq!(delete(&mut replaced, "orders"), 0);
}
