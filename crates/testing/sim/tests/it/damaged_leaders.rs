//! Tests partition leadership when several replicas have lost the same segment and the controller
//! keeps running preferred leader elections.

use std::time::Duration;

use headwater_base::NodeId;

use crate::lost_logs::Cluster;

const TOPIC: &str = "large";

/// Creates a stopped cluster in which the `damaged` nodes lack a log segment. Fetches are so small
/// that repairing the segment outlasts several preferred leader elections.
fn without_segment(replicas: [i32; 3], damaged: &[i32]) -> Cluster {
    let cluster = Cluster::with_settings(&[
        ("leader.imbalance.check.interval.seconds", "2"),
        ("replica.fetch.max.bytes", "1"),
    ]);
    cluster.create(TOPIC, &replicas, &[("internal.segment.bytes", "12000")]);
    while cluster.segments(1, TOPIC).len() < 2 {
        cluster.write(TOPIC);
    }
    cluster.stop_in_order();
    damaged.iter().for_each(|id| cluster.delete_segment(*id, TOPIC, 0));
    cluster
}

fn is_repaired(cluster: &Cluster, id: i32) -> bool {
    cluster.replica(id, TOPIC).damage().is_empty()
}

/// Builds a cluster in which only node 1 has an intact log, and starts that node after the two
/// damaged replicas have failed to repair each other. Returns once node 1 leads, so that they can
/// repair from it.
fn during_repair(replicas: [i32; 3]) -> Cluster {
    let cluster = without_segment(replicas, &[2, 3]);
    cluster.start(&[2, 3]);
    cluster.three.sim.run_for(Duration::from_secs(15));
    cluster.start(&[1]);
    let took_ms = cluster.three.until(|_| cluster.replica(1, TOPIC).leads());
    assert!(took_ms < 8_000, "{replicas:?}: {took_ms} ms");
    cluster
}

#[test]
fn the_complete_replica_leads_until_a_slow_repair_ends() {
    for replicas in [[3, 2, 1], [2, 3, 1], [3, 1, 2], [1, 2, 3]] {
        let cluster = during_repair(replicas);
        let took_ms = cluster.three.until(|_| {
            assert!(cluster.replica(1, TOPIC).leads(), "{replicas:?}");
            is_repaired(&cluster, if replicas[0] == 2 { 2 } else { 3 })
        });
        assert!(took_ms > 7_000, "the repair is too fast for this test: {took_ms} ms");
        cluster.three.until(|_| {
            (2..=3).all(|id| is_repaired(&cluster, id))
                && cluster.replica(replicas[0], TOPIC).leads()
        });
    }
}

#[test]
fn a_replica_under_repair_rejoins_the_isr_when_writes_need_it() {
    let cluster = during_repair([3, 2, 1]);
    cluster.records_with(TOPIC, &[1, 2]);
    let took = cluster.write(TOPIC);
    assert!(took < Duration::from_secs(2), "{took:?}");
    cluster.stop(2);
    cluster.records_with(TOPIC, &[1, 3]);
    assert!(!is_repaired(&cluster, 3));
    cluster.write(TOPIC);
    cluster.three.until(|_| is_repaired(&cluster, 3));
}

#[test]
fn the_leader_stops_changing_if_all_replicas_lack_the_segment() {
    let cluster = without_segment([3, 2, 1], &[1, 2, 3]);
    cluster.start(&[1, 2, 3]);
    cluster.three.sim.run_for(Duration::from_secs(20));
    let settled = cluster.partition(TOPIC).unwrap();
    assert_eq!((settled.leader, settled.isr.len()), (NodeId(3), 3));
    cluster.three.sim.run_for(Duration::from_secs(70));
    assert_eq!(cluster.partition(TOPIC).unwrap().partition_epoch, settled.partition_epoch);
}
