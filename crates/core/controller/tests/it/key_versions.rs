//! Tests the topic setting `headwater.key.versions`.

use std::collections::BTreeMap;

use headwater_base::ErrorCode;
use headwater_base::key_versions::SETTING;
use headwater_controller::{
    AlterConfigOp, AlterConfigs, AlterMode, Bootstrap, ConfigChange, ConfigReplacement,
    IncrementalAlterConfigs, features,
};
use headwater_metadata::{ConfigResource, MetadataVersion};
use headwater_protocol::messages::broker_heartbeat_request::BrokerHeartbeatRequest;
use headwater_protocol::messages::broker_registration_request::Feature;
use headwater_protocol::messages::create_partitions_request::{
    CreatePartitionsRequest, CreatePartitionsTopic,
};
use headwater_protocol::messages::create_topics_request::{
    CreatableTopic, CreatableTopicConfig, CreateTopicsRequest,
};
use headwater_protocol::metadata::MetadataRecord;

use crate::world::{World, config, registration};

const ON: (&str, &str) = (SETTING, "true");

/// A cluster with one broker, which supports key versions.
fn world() -> World {
    let mut world = World::new(config(1, true, &[("remote.log.storage.system.enable", "true")]));
    let none = BTreeMap::new();
    world.activate(Bootstrap::new(MetadataVersion::DEFAULT, &none, &Default::default()));

    let mut request = registration(1, 1, &[1]);
    request.features = Vec::from_iter(features::registered().map(|(name, range)| Feature {
        name: name.to_owned(),
        min_supported_version: range.min,
        max_supported_version: range.max,
    }));
    let broker_epoch = world.run(request).answer.broker_epoch;
    let current_metadata_offset = world.end().0;
    world.run(BrokerHeartbeatRequest {
        broker_id: 1,
        broker_epoch,
        current_metadata_offset,
        ..Default::default()
    });
    world
}

/// The settings that metadata records change, with `-` for a removal.
fn changes(records: &[MetadataRecord]) -> Vec<String> {
    let configs = records.iter().filter_map(|record| match record {
        MetadataRecord::Config(it) => {
            Some(format!("{}={}", it.name, it.value.as_deref().unwrap_or("-")))
        }
        _ => None,
    });
    configs.collect()
}

type Outcome = Result<Vec<String>, String>;

fn create(world: &mut World, name: &str, settings: &[(&str, &str)]) -> Outcome {
    let configs = settings.iter().map(|(name, value)| CreatableTopicConfig {
        name: (*name).to_owned(),
        value: Some((*value).to_owned()),
    });
    let topics = vec![CreatableTopic {
        name: name.to_owned(),
        num_partitions: 1,
        replication_factor: 1,
        configs: configs.collect(),
        ..CreatableTopic::default()
    }];
    let decision = world.run(CreateTopicsRequest { topics, ..CreateTopicsRequest::default() });
    let result = &decision.answer.topics[0];
    match result.error_code {
        0 => Ok(changes(&decision.records)),
        _ => Err(result.error_message.clone().unwrap_or_default()),
    }
}

/// Sets or removes a setting of the topic `t`.
fn alter(world: &mut World, key: &str, value: Option<&str>) -> Outcome {
    let operation = if value.is_some() { AlterConfigOp::Set } else { AlterConfigOp::Delete };
    let operations = BTreeMap::from([(key.to_owned(), (operation, value.map(str::to_owned)))]);
    let change = ConfigChange { resource: ConfigResource::topic("t"), operations };
    let decision =
        world.run(IncrementalAlterConfigs { changes: vec![change], mode: AlterMode::default() });
    match &decision.answer[0].1 {
        Ok(()) => Ok(changes(&decision.records)),
        Err(error) => Err(error.message.clone().unwrap_or_default()),
    }
}

fn add_partition(world: &mut World) -> i16 {
    let topics = vec![CreatePartitionsTopic { name: "t".to_owned(), count: 2, assignments: None }];
    let request = CreatePartitionsRequest { topics, ..Default::default() };
    world.run(request).answer.results[0].error_code
}

#[test]
fn retention_is_unlimited_unless_it_is_set_and_tiers_are_refused() {
    let mut world = world();
    let refusal = create(&mut world, "t", &[ON, ("remote.storage.enable", "true")]).unwrap_err();
    assert!(refusal.contains("cannot be combined with remote.storage.enable"), "{refusal}");
    assert!(create(&mut world, "__consumer_offsets", &[ON]).unwrap_err().contains("internal"));

    let stored = create(&mut world, "t", &[ON]).unwrap();
    assert_eq!(stored, ["headwater.key.versions=true", "retention.bytes=-1", "retention.ms=-1"]);
    assert_eq!(alter(&mut world, "retention.ms", Some("5")).unwrap(), ["retention.ms=5"]);
    assert!(alter(&mut world, "remote.storage.enable", Some("true")).is_err());
    assert_eq!(alter(&mut world, "retention.ms", None).unwrap(), ["retention.ms=-1"]);
    assert!(alter(&mut world, "cleanup.policy", Some("compact")).is_ok());
}

#[test]
fn versions_end_only_with_the_value_false() {
    let mut world = world();
    create(&mut world, "t", &[]).unwrap();
    let stored = alter(&mut world, SETTING, Some("true")).unwrap();
    assert_eq!(stored, ["headwater.key.versions=true", "retention.bytes=-1", "retention.ms=-1"]);
    assert_eq!(add_partition(&mut world), ErrorCode::InvalidPartitions.code());
    assert!(alter(&mut world, SETTING, None).unwrap_err().contains("set it to false"));

    let configs = BTreeMap::from([("segment.ms".to_owned(), "5".to_owned())]);
    let replacements = vec![ConfigReplacement { resource: ConfigResource::topic("t"), configs }];
    let replaced = world.run(AlterConfigs { replacements, mode: AlterMode::default() });
    assert_eq!(changes(&replaced.records), ["segment.ms=5"]);

    // The topic keeps its unlimited retention.
    let stored = alter(&mut world, SETTING, Some("false")).unwrap();
    assert_eq!(stored, ["headwater.key.versions=false"]);
    assert_eq!(add_partition(&mut world), 0);
}

#[test]
fn versions_exclude_a_broker_that_would_not_check_them() {
    let mut world = world();
    create(&mut world, "t", &[ON]).unwrap();
    let refused = world.run(registration(2, 1, &[2])).answer;
    assert_eq!(refused.error_code, ErrorCode::InvalidRegistration.code());

    alter(&mut world, SETTING, Some("false")).unwrap();
    world.start_broker(2);
    assert!(alter(&mut world, SETTING, Some("true")).unwrap_err().contains("node 2 lacks it"));
    assert!(create(&mut world, "u", &[ON]).unwrap_err().contains("node 2 lacks it"));
}
