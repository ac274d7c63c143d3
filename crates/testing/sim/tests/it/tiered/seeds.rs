//! Seeded simulations with tiered storage, and the bugs that they must detect.
//! `./test --full tiered-clusters` runs many more.

use headwater_base::PlantedBug;
use headwater_runtime::Random;
use headwater_sim::cluster::{Fault, Plan, run_hazardous, run_tiered};
use headwater_sim::seeds::run_many;
use headwater_sim::store::StoreFault;
use headwater_sim::workload::transactions;

use crate::clusters::only;
use crate::planted_replication::finds_with;

#[test]
fn all_invariants_hold() {
    let seeds = headwater_testkit::seed_count(5);
    let sums = run_many(
        0,
        seeds,
        |seed| run_tiered(seed, |_| {}),
        |it| println!("seed {}: {:#?}", it.seed, it.violations),
    );
    println!("{}", sums.line());
    assert!(sums.failed.is_empty(), "seeds that failed: {:?}", sums.failed);
    assert!(2 * sums.with_remote_reads > seeds && sums.counts.store_faults > seeds);
}

#[test]
fn all_invariants_hold_with_hazards() {
    let (mut lost_objects, mut tiering_switches) = (0, 0);
    let mut seeds = 0..headwater_testkit::seed_count(8);

    // Whether a seed has a remote object to lose depends on its timing, which any change to the
    // broker can shift. So each further round runs one more seed of each hazard.
    for _ in 0..6 {
        let sums = run_many(seeds.start, seeds.end - seeds.start, run_hazardous, |it| {
            println!("seed {}: {:#?}", it.seed, it.violations)
        });
        println!("{}", sums.line());
        assert!(sums.failed.is_empty(), "seeds that failed: {:?}", sums.failed);

        lost_objects += sums.counts.lost_objects;
        tiering_switches += sums.counts.tiering_switches;
        if lost_objects > 0 && tiering_switches > 0 {
            return;
        }
        seeds = seeds.end..seeds.end + 4;
    }
    panic!("{lost_objects} lost objects and {tiering_switches} switches of tiering");
}

/// Asserts that `invariant` detects the injected `bug` in short simulation runs with one tiered
/// partition, one kind of node fault and one kind of object store fault.
fn finds(invariant: &str, bug: PlantedBug, faults: (Fault, StoreFault), change: fn(&mut Plan)) {
    finds_with(&[invariant], bug, |seed, planted| {
        run_tiered(seed, |plan| {
            only(faults.0, plan);
            (plan.count, plan.store_faults, plan.ground.planted) =
                (5, Some(vec![faults.1]), planted);
            (plan.roles.voters, plan.roles.brokers, plan.topics[0].partitions) =
                (vec![1], vec![1, 2, 3], 1);
            let configs = [
                ("remote.storage.enable", "true"),
                ("local.retention.bytes", "1"),
                ("segment.ms", "100"),
            ];
            plan.topics[0]
                .configs
                .extend(configs.map(|(name, value)| (name.to_owned(), value.to_owned())));
            change(plan);
        })
    });
}

#[test]
fn a_failed_upload_that_counts_as_a_copy_is_detected() {
    finds(
        "copying_catches_up",
        PlantedBug::StartedCopyCounts,
        (Fault::Resets, StoreFault::Error),
        |_| {},
    );
}

#[test]
fn an_unverified_upload_is_detected() {
    finds(
        "remote_segments_intact",
        PlantedBug::CopyUnverified,
        (Fault::Resets, StoreFault::FlippedBit),
        |_| {},
    );
}

#[test]
fn a_follower_without_remote_producer_state_is_detected() {
    finds(
        "producers_outlive_local_log",
        PlantedBug::RemoteProducersForgotten,
        (Fault::LostDisk, StoreFault::Error),
        |_| {},
    );
}

#[test]
fn a_read_that_ignores_later_abort_markers_is_detected() {
    finds(
        "all_or_nothing",
        PlantedBug::LaterAbortsIgnored,
        (Fault::Resets, StoreFault::Error),
        |plan| {
            let mut topic = plan.topics.remove(0);
            topic.configs.insert("segment.ms".to_owned(), "20".to_owned());
            let workload = transactions::Plan {
                topic,
                ids: 3,
                late_requests: true,
                ..transactions::Plan::roll(&mut Random::new(0))
            };
            plan.shape
                .overrides
                .insert("transaction.state.log.num.partitions".to_owned(), "1".to_owned());
            plan.shape.transaction_version = workload.level;
            (plan.count, plan.transactions) = (2, Some(workload));
        },
    );
}
