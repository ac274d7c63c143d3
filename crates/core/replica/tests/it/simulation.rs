//! Runs [`World`] with many seeds: the invariants hold, and each planted bug violates the expected
//! invariant.

use headwater_base::PlantedBug;

use crate::world::World;

/// The maximum number of random seeds that the simulation tries in order to detect each injected
/// bug; far more than any bug needs.
const SEARCH: u64 = 20_000;

#[test]
fn all_invariants_hold_for_all_seeds() {
    let seeds = headwater_testkit::seed_count(1_000);
    for seed in 1..=seeds {
        assert_eq!(World::play(seed, PlantedBug::Nothing), Ok(()), "seed {seed}");
    }
}

#[test]
fn planted_bugs_are_found() {
    let bugs = [
        (PlantedBug::CommitsByCount, "in_sync_have_committed"),
        (PlantedBug::CommitsUnheld, "in_sync_have_committed"),
        (PlantedBug::JoiningNotCounted, "in_sync_have_committed"),
        (PlantedBug::UnheardNotCounted, "in_sync_have_committed"),
        (PlantedBug::JoinsWithoutBrokerEpoch, "in_sync_have_committed"),
        (PlantedBug::JoinsBeforeEpochStart, "in_sync_have_committed"),
        (PlantedBug::JoinsBelowWatermark, "in_sync_have_committed"),
        (PlantedBug::ShrinksAlone, "in_sync_have_committed"),
        (PlantedBug::UnansweredForgotten, "in_sync_have_committed"),
        (PlantedBug::OutdatedForgotten, "in_sync_have_committed"),
        (PlantedBug::OlderRegistrationTaken, "in_sync_have_committed"),
        (PlantedBug::TwoProposals, "in_sync_have_committed"),
        (PlantedBug::CommitsUnderMinIsr, "enough_have_committed"),
        (PlantedBug::LaggardsStay, "converges"),
    ];
    for (bug, invariant) in bugs {
        let found = (1..=SEARCH).any(|seed| World::play(seed, bug) == Err(invariant));
        assert!(found, "{invariant} does not find {bug:?}");
    }
}
