//! Seeded cluster simulations. `./test --full clusters` runs many more.

use headwater_sim::cluster::{self, Fault, Plan};
use headwater_sim::history::Counts;
use headwater_sim::seeds::run_many;

const USUALLY: u64 = 12;

/// Runs the cluster simulation for `seeds` seeds, applying `change` to each run's parameters, and
/// asserts that no invariant is violated.
pub fn hold(seeds: u64, change: impl Fn(&mut Plan)) -> Counts {
    let sums = run_many(
        1,
        seeds,
        |seed| cluster::run_with(seed, &change),
        |report| println!("seed {}: {:#?}", report.seed, report.violations),
    );
    println!("{}", sums.line());
    assert!(sums.failed.is_empty(), "seeds that failed: {:?}", sums.failed);
    // Guard against runs with too little activity to test anything.
    assert!(sums.counts.acknowledged > 10 * seeds, "{:?}", sums.counts);
    assert!(sums.counts.unprotected <= seeds / 4, "too many seeds ended early: {:?}", sums.counts);
    sums.counts
}

/// Restricts a cluster simulation to one kind of fault and one three-partition topic, whose only
/// setting override is `min.insync.replicas`.
pub fn only(fault: Fault, plan: &mut Plan) {
    (plan.faults, plan.in_rounds, plan.count) = (vec![fault], false, 10);
    (plan.groups, plan.transactions, plan.churn, plan.reassignments, plan.deletions) =
        (0, None, false, false, false);
    (plan.ground.step_one_in, plan.idle_topic) = (0, false);
    plan.topics.truncate(1);
    plan.topics[0].partitions = 3;
    plan.topics[0].configs.retain(|name, _| name == "min.insync.replicas");
}

#[test]
fn all_invariants_hold_in_clusters() {
    let seeds = headwater_testkit::seed_count(USUALLY);
    let counts = hold(seeds, |_| {});
    let each = [counts.failovers, counts.reassignments, counts.commits, counts.transactions];
    assert!(each.iter().all(|count| *count >= seeds / 2), "{counts:?}");
}

#[test]
fn x1_nodes_are_killed_again_and_again() {
    hold(1, |plan| only(Fault::Kill, plan));
}

#[test]
fn x2_leaders_freeze_and_resume() {
    hold(1, |plan| only(Fault::Freeze, plan));
}

#[test]
fn x6_nodes_are_restarted_under_load() {
    hold(1, |plan| only(Fault::Stop, plan));
}

#[test]
fn d2_all_nodes_lose_their_power() {
    hold(1, |plan| only(Fault::Blackout, plan));
}

#[test]
fn n1_a_minority_is_cut_off() {
    hold(1, |plan| only(Fault::Isolation, plan));
}

#[test]
fn n2_links_fail_in_one_direction() {
    hold(1, |plan| only(Fault::OneWayCuts, plan));
}

#[test]
fn n8_packets_are_late() {
    hold(1, |plan| only(Fault::SlowLinks, plan));
}

#[test]
fn d13_syncs_take_seconds() {
    hold(1, |plan| only(Fault::SlowDisk, plan));
}

#[test]
fn n6_connections_are_reset() {
    hold(1, |plan| only(Fault::Resets, plan));
}

#[test]
fn b2_partitions_are_reassigned_while_brokers_are_killed() {
    let counts = hold(1, |plan| {
        only(Fault::Kill, plan);
        plan.roles.brokers = vec![1, 2, 3, 4];
        plan.reassignments = true;
    });
    assert!(counts.reassignments > 0);
}

#[test]
fn d14_voters_and_brokers_come_back_with_empty_disks() {
    hold(1, |plan| {
        only(Fault::LostDisk, plan);
        (plan.roles.voters, plan.roles.static_voters, plan.count) = (vec![1, 2, 3], false, 3);
    });
}
