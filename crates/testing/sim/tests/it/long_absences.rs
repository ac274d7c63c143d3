//! Clusters in which weeks pass while a broker is away. `./test --full aged` runs many more seeds.

use headwater_base::PlantedBug;
use headwater_sim::cluster::run_aged;
use headwater_sim::seeds::run_many;

use crate::planted_replication::finds_with;

#[test]
fn replicas_have_the_same_committed_view_after_a_long_absence() {
    let sums = run_many(
        1,
        headwater_testkit::seed_count(4),
        |seed| run_aged(seed, |_| {}),
        |report| println!("seed {}: {:#?}", report.seed, report.violations),
    );
    assert!(sums.failed.is_empty(), "seeds that failed: {:?}", sums.failed);
    assert!(sums.counts.rebuilds > 0, "{}", sums.line());
}

#[test]
fn followers_that_ignore_missed_tombstones_are_detected() {
    finds_with(&["in_sync_serve_same"], PlantedBug::MissedTombstonesIgnored, |seed, planted| {
        run_aged(seed, |plan| plan.ground.planted = planted)
    });
}
