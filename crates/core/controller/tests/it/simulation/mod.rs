//! A seeded simulation of a controller with brokers that start, stop, crash and lag. The controller
//! fails over partway through its decisions. Brokers have no logs: the simulation tracks only which
//! of them have all committed records of a partition.
//!
//! `play.rs` has the simulated actions, `quorum.rs` the controllers, and `invariants.rs` the
//! checks.

mod invariants;
mod play;
mod quorum;

use headwater_base::PlantedBug;

use invariants::Violation;
use play::Play;

/// The simulation must detect each deliberately injected bug within this many seeds.
const SEEDS_FOR_A_BUG: u64 = 200;

fn first_violation(seeds: u64, planted: PlantedBug) -> Option<(u64, Violation)> {
    (0..seeds).find_map(|seed| Some((seed, Play::run(seed, planted).err()?)))
}

#[test]
fn invariants_hold() {
    let seeds = headwater_testkit::seed_count(100);
    if let Some((seed, Violation { invariant, what })) = first_violation(seeds, PlantedBug::Nothing)
    {
        panic!("seed {seed}: {invariant}: {what}");
    }
}

#[test]
fn planted_bugs_are_found() {
    for (bug, invariant) in [
        (PlantedBug::ElectsOutOfSync, "elections_are_clean"),
        (PlantedBug::EligibleAfterCrash, "candidates_have_all"),
        (PlantedBug::EligibleWhileCommitting, "candidates_have_all"),
        (PlantedBug::EligibleUnderOtherMinimum, "candidates_have_all"),
        (PlantedBug::EligibleWithoutLog, "candidates_are_replicas"),
        (PlantedBug::IsrOfOldIncarnation, "candidates_have_all"),
        (PlantedBug::IsrOfOldPartitionEpoch, "candidates_have_all"),
        (PlantedBug::FailoverWithoutSessions, "the_silent_are_fenced"),
        (PlantedBug::MetadataTransactionLeftOpen, "transactions_are_whole"),
    ] {
        let found = first_violation(SEEDS_FOR_A_BUG, bug);
        assert_eq!(
            found.as_ref().map(|(_, it)| it.invariant),
            Some(invariant),
            "{bug:?}: {found:?}"
        );
    }
}
