//! Seeded simulations of a topic with key versions, and the bugs that their invariants must detect.

use headwater_base::PlantedBug;
use headwater_sim::cluster::{Fault, run_key_versions};
use headwater_sim::seeds::{run_caught, run_many};

use crate::clusters::only;

const USUALLY: u64 = 5;
/// The maximum number of seeds to try when searching for an injected bug. It is many times what a
/// bug currently needs, because every code change alters the simulated schedules.
const SEARCH: u64 = 100;

#[test]
fn each_keys_history_is_linearizable() {
    let seeds = headwater_testkit::seeds(USUALLY);
    let count = seeds.end - seeds.start;
    let play = |seed| run_key_versions(seed, |_| {});
    let sums = run_many(seeds.start, count, play, |report| {
        println!("seed {}: {:#?}", report.seed, report.violations)
    });
    println!("{}", sums.line());
    assert!(sums.failed.is_empty(), "seeds that failed: {:?}", sums.failed);
    let counts = sums.counts;
    assert!(counts.acknowledged > 20 * count && counts.seen > count, "{counts:?}");
    assert!(counts.failovers > count && counts.erased > count, "{counts:?}");
}

/// Searches for a seed that violates an invariant with this prefix with the bug, and none without it.
fn finds(bug: PlantedBug, fault: Fault, prefix: &str) {
    let play = |seed, planted| {
        let run = |seed| {
            run_key_versions(seed, |plan| {
                only(fault, plan);
                (plan.ground.planted, plan.count, plan.reassignments) = (planted, 6, false);
            })
        };
        run_caught(seed, run).violations
    };
    let found = (0..SEARCH).find(|seed| {
        play(*seed, bug).iter().any(|it| it.invariant.starts_with(prefix))
            && play(*seed, PlantedBug::Nothing).is_empty()
    });
    println!("{bug:?}: seed {found:?}");
    assert!(found.is_some(), "no invariant finds {bug:?} in {SEARCH} seeds");
}

#[test]
fn a_check_against_an_index_that_lags() {
    finds(PlantedBug::StaleKeyVersions, Fault::Kill, "key_");
}

#[test]
fn an_index_that_ignores_a_truncation() {
    finds(PlantedBug::KeyVersionsOutliveTruncation, Fault::Isolation, "key_");
}

#[test]
fn an_erasure_that_skips_the_active_segment() {
    finds(PlantedBug::ErasureSkipsActiveSegment, Fault::Kill, "key_erasure_removes");
}
