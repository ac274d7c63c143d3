//! The behavior of a node that is partitioned from part of the cluster, and of the other nodes
//! meanwhile.

use std::time::Duration;

use headwater_base::{NodeId, PlantedBug};
use headwater_client::admin::NewTopic;
use headwater_metadata::Partition;
use headwater_sim::server::Server;

use crate::three::{POLL_INTERVAL, TOPIC, ThreeNodes, start};

const SECOND: Duration = Duration::from_secs(1);

fn is_active(node: &Server) -> bool {
    node.broker().is_some_and(|broker| broker.quorum.status().is_active)
}

/// Starts a test cluster with producers writing to one topic. Node 1 is the only controller, node 2
/// leads the topic's partitions, and node 3 follows.
fn leader_and_follower(unclean_elections: bool) -> ThreeNodes {
    let three = ThreeNodes::with_voters(1, &[], PlantedBug::Nothing, vec![1]);
    let mut topic = NewTopic::new(TOPIC);
    topic.assignments = (0..3).map(|partition| (partition, vec![2, 3])).collect();
    topic.configs.push(("min.insync.replicas".to_owned(), Some("1".to_owned())));
    topic
        .configs
        .push(("unclean.leader.election.enable".to_owned(), Some(unclean_elections.to_string())));
    three.create(topic);
    (0..3).for_each(|partition| three.write(partition));
    three.pause_ms();
    three
}

#[test]
fn x3_a_controller_that_was_frozen_commits_nothing() {
    let three = ThreeNodes::under_load(1);
    let old = three.find(true).unwrap();
    let others: Vec<&Server> = three.nodes.iter().filter(|node| node.id() != old.id()).collect();
    let link =
        |is_up| others.iter().for_each(|other| three.sim.set_link(old.node(), other.node(), is_up));
    let knows_all_alive = |node: &Server| {
        let image = node.broker().unwrap().image();
        others.iter().all(|other| image.cluster.is_active(other.id()))
    };
    three.sim.set_frozen(old.node(), true);
    link(false);
    three.sim.run_for(20 * SECOND);
    assert!(others.iter().any(|other| is_active(other)));

    // Resume the old controller. By its clock the other brokers' sessions have expired, but they
    // must not be fenced.
    three.sim.set_frozen(old.node(), false);
    three.until(|_| !is_active(old));
    assert!(three.nodes.iter().all(knows_all_alive));
    link(true);
    three.until(|it| {
        assert!(it.nodes.iter().all(knows_all_alive));
        it.all_in_sync()
    });
    three.pause_ms();
}

#[test]
fn n3_a_leader_without_a_controller_acknowledges_only_with_its_whole_isr() {
    let three = leader_and_follower(false);
    let [controller, leader, follower] = &three.nodes[..] else { panic!("three nodes") };
    three.sim.set_link(leader.node(), controller.node(), false);
    three.sim.run_for(2 * SECOND);
    assert!(three.pause_ms() < 100);

    follower.kill();
    three.sim.run_for(10 * POLL_INTERVAL);
    let acknowledged = three.acknowledged();
    // No write may be acknowledged while the leader cannot reach the controller, even after
    // `replica.lag.time.max.ms` plus its check interval.
    three.sim.run_for(50 * SECOND);
    assert_eq!(three.acknowledged(), acknowledged);

    three.sim.set_link(leader.node(), controller.node(), true);
    three.pause_ms();
}

#[test]
fn n4_a_flapping_link_causes_no_election() {
    for down in [SECOND, 10 * SECOND] {
        let three = ThreeNodes::under_load(1);
        let active = three.find(true).unwrap();
        let standby = three.find(false).unwrap();
        let epoch = || active.broker().unwrap().quorum.status().epoch;
        let before = epoch();
        for _ in 0..6 {
            for (is_up, lasts) in [(false, down), (true, SECOND)] {
                three.sim.set_link(active.node(), standby.node(), is_up);
                three.sim.run_for(lasts);
            }
        }
        three.until(ThreeNodes::all_in_sync);
        assert_eq!(epoch(), before, "down for {down:?}");
    }
}

/// Sets up an offline partition whose only live replica is out of sync: the follower is killed, the
/// leader accepts more records and loses power, and the follower restarts.
fn without_the_last_replica_in_sync(unclean_elections: bool) -> ThreeNodes {
    let three = leader_and_follower(unclean_elections);
    let [_, leader, follower] = &three.nodes[..] else { panic!("three nodes") };
    follower.kill();
    three.until(|it| it.all_partitions(|partition| *partition.isr == [leader.id()]));
    three.pause_ms();
    leader.power_loss();
    three.until(|it| it.all_partitions(is_offline));
    start(follower);
    three.until(|it| it.image().is_some_and(|image| image.cluster.is_active(follower.id())));
    three
}

fn is_offline(partition: &Partition) -> bool {
    partition.leader == NodeId::NONE
}

#[test]
fn b5_a_partition_waits_for_its_last_replica_in_sync() {
    let three = without_the_last_replica_in_sync(false);
    three.sim.run_for(30 * SECOND);
    assert!(three.all_partitions(is_offline));
    let last = &three.nodes[1];
    start(last);
    three.until(|it| {
        it.all_partitions(|partition| partition.leader == last.id() && partition.isr.len() == 2)
    });
    three.pause_ms();
}

#[test]
fn b5_an_unclean_election_does_not_wait() {
    let three = without_the_last_replica_in_sync(true);
    three.until(|it| it.all_partitions(|partition| partition.leader == three.nodes[2].id()));
}
