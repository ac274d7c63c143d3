//! Seeds of whole clusters. `./test --full clusters` plays many more.

use headwater_sim::cluster::{self, Fault, Plan};
use headwater_sim::history::Counts;
use headwater_sim::seeds::run_many;

fn hold(seeds: u64, change: impl Fn(&mut Plan)) -> Counts {
    let sums = run_many(
        1,
        seeds,
        |seed| cluster::run_with(seed, &change),
        |report| println!("seed {}: {:#?}", report.seed, report.violations),
    );
    println!("{}", sums.line());
    assert!(sums.failed.is_empty(), "seeds that failed: {:?}", sums.failed);
    // A run in which little happens proves little.
    assert!(sums.counts.acknowledged > 10 * seeds, "{:?}", sums.counts);
    sums.counts
}

/// Records on disk, and one kind of fault.
pub fn only(fault: Fault, plan: &mut Plan) {
    (plan.faults, plan.count) = (vec![fault], 10);
    (plan.groups, plan.transactions, plan.churn, plan.reassignments, plan.deletions) =
        (0, None, false, false, false);
    plan.ground.step_one_in = 0;
    plan.topics.truncate(1);
    plan.topics[0].partitions = 3;
    plan.topics[0].configs.retain(|name, _| name == "min.insync.replicas");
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
fn n6_connections_are_reset() {
    hold(1, |plan| only(Fault::Resets, plan));
}
