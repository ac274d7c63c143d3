//! AlterReplicaLogDirs moves the replicas of followers as well as those of leaders.

use std::collections::BTreeMap;

use headwater_base::PlantedBug;
use headwater_client::{Admin, PartitionIndex, TopicPartition};
use headwater_log::disk::Disk;
use headwater_sim::server::{Roles, Shape};

use crate::three::{TOPIC, ThreeNodes};

#[test]
fn every_replica_of_a_broker_moves_to_each_of_its_directories_under_load() {
    let roles = Roles {
        voters: vec![1, 2, 3],
        brokers: vec![1, 2, 3],
        static_voters: false,
        features: BTreeMap::new(),
    };
    let shape =
        |_| Shape { cores: 1, directories: 2, overrides: BTreeMap::new(), transaction_version: 0 };
    let three = ThreeNodes::with_roles(1, PlantedBug::Nothing, &roles, shape);
    three.create_topic();
    (0..3).for_each(|partition| three.write(partition));
    three.pause_ms();

    let node = &three.nodes[0];
    for (path, disk) in node.directories().into_iter().zip(node.disks()) {
        let clients = three.clients.clone();
        let config = three.client();
        let id = node.id().0;
        let outcomes = three.sim.run_until(async move {
            let name = |index| TopicPartition {
                topic: TOPIC.to_owned(),
                partition: PartitionIndex(index),
            };
            let moves = (0..3).map(|index| (name(index), id, path.clone())).collect();
            Admin::from_properties(&clients, &config).unwrap().alter_replica_log_dirs(moves).await
        });
        assert!(outcomes.iter().all(|(_, outcome)| outcome.is_ok()), "{outcomes:?}");

        three.until(|it| {
            (0..3).all(|index| disk.exists(&format!("{TOPIC}-{index}")).unwrap())
                && it.all_in_sync()
        });
        three.pause_ms();
    }
}
