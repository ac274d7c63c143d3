//! Tests the replication of new topics for which nothing is chosen.

use std::collections::BTreeMap;

use headwater_base::config::node::cluster_level_defaults;
use headwater_controller::Bootstrap;
use headwater_metadata::MetadataVersion;
use headwater_protocol::messages::broker_heartbeat_request::BrokerHeartbeatRequest;
use headwater_protocol::messages::create_topics_request::{CreatableTopic, CreateTopicsRequest};

use crate::world::{World, config, registration};

const ELIGIBLE_LEADERS: &str = "eligible.leader.replicas.version";

fn cluster(brokers: i32, file: &[(&str, &str)], eligible_leaders: i16) -> World {
    let mut world = World::new(config(1, true, file));
    let features = BTreeMap::from([(ELIGIBLE_LEADERS.to_owned(), eligible_leaders)]);
    world.activate(Bootstrap::new(MetadataVersion::DEFAULT, &features, &BTreeMap::new()));
    for id in 1..=brokers {
        world.start_broker(id);
    }
    world
}

/// Creates a topic, and returns its replication factor and `min.insync.replicas`.
fn create(mut world: World, replication_factor: i16) -> (i16, i32) {
    let name = "t".to_owned();
    let topic =
        CreatableTopic { name, num_partitions: 1, replication_factor, ..Default::default() };
    let request = CreateTopicsRequest { topics: vec![topic], ..Default::default() };

    let created = world.run(request).answer.topics.remove(0);
    let minimum = created.configs.iter().flatten().find(|it| it.name == "min.insync.replicas");
    let minimum = minimum.and_then(|it| it.value.as_ref()?.parse().ok());
    (created.replication_factor, minimum.expect("the response has the minimum"))
}

#[test]
fn a_new_topic_survives_the_loss_of_a_broker_where_the_brokers_allow_it() {
    for eligible_leaders in [0, 1] {
        for (brokers, expected) in [(1, (1, 1)), (2, (2, 1)), (3, (3, 2)), (5, (3, 2))] {
            assert_eq!(create(cluster(brokers, &[], eligible_leaders), -1), expected);
        }
        assert_eq!(create(cluster(3, &[], eligible_leaders), 2), (2, 1));
        assert_eq!(create(cluster(5, &[], eligible_leaders), 4), (4, 2));
    }
}

#[test]
fn a_written_setting_keeps_its_meaning() {
    for eligible_leaders in [0, 1] {
        for (setting, expected) in [
            (("default.replication.factor", "1"), (1, 1)),
            (("default.replication.factor", "3"), (3, 2)),
            (("min.insync.replicas", "1"), (3, 1)),
            (("min.insync.replicas", "3"), (3, 3)),
        ] {
            assert_eq!(create(cluster(3, &[setting], eligible_leaders), -1), expected);
        }
    }
}

#[test]
fn a_cluster_of_headwater_start_keeps_its_defaults_until_it_is_grown() {
    let mut world = World::new(config(1, true, &[]));
    let defaults = cluster_level_defaults(1);
    world.activate(Bootstrap::new(MetadataVersion::DEFAULT, &BTreeMap::new(), &defaults));
    for id in 1..=3 {
        world.start_broker(id);
    }

    assert_eq!(create(world, -1), (1, 1));
}

#[test]
fn a_broker_that_is_shutting_down_costs_a_new_topic_no_replica() {
    let mut world = cluster(2, &[], 1);
    let broker_epoch = world.run(registration(3, 1, &[3])).answer.broker_epoch;
    let heartbeat = |world: &mut World, want_shut_down| {
        let current_metadata_offset = world.end().0;
        let request = BrokerHeartbeatRequest {
            broker_id: 3,
            broker_epoch,
            current_metadata_offset,
            want_shut_down,
            ..Default::default()
        };
        world.run(request).answer
    };
    heartbeat(&mut world, false);

    // A broker that leads no partition would be fenced at once.
    let name = "led".to_owned();
    let led =
        CreatableTopic { name, num_partitions: 3, replication_factor: 3, ..Default::default() };
    world.run(CreateTopicsRequest { topics: vec![led], ..Default::default() });
    assert!(!heartbeat(&mut world, true).is_fenced);

    assert_eq!(create(world, -1), (3, 2));
}
