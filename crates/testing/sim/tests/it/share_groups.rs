//! Seeded share group simulations, and the bugs that their invariants must detect.
//! `./test --full shares` runs many more.

use headwater_base::PlantedBug;
use headwater_sim::cluster::{Fault, run_shares};
use headwater_sim::seeds::{run_caught, run_many};
use headwater_sim::shares::SharePlan;

use crate::clusters::only;

const USUALLY: u64 = 5;
/// The maximum number of seeds to try when searching for an injected bug. It is many times what any
/// bug currently needs, because every code change alters the simulated schedules.
const SEARCH: u64 = 100;

#[test]
fn all_invariants_hold_for_share_groups() {
    let seeds = headwater_testkit::seed_count(USUALLY);
    let play = |seed| run_shares(seed, |_, _| {});
    let sums = run_many(1, seeds, play, |report| {
        println!("seed {}: {:#?}", report.seed, report.violations)
    });
    println!("{}", sums.line());
    assert!(sums.failed.is_empty(), "seeds that failed: {:?}", sums.failed);
    assert!(sums.counts.seen > 50 * seeds && sums.counts.failovers > seeds, "{:?}", sums.counts);
}

#[test]
fn a_group_that_starts_at_the_end_gets_all_records_of_added_partitions() {
    for seed in 0..3 {
        let report = run_shares(seed, |plan, shares| {
            only(Fault::Kill, plan);
            shares.starts_at_latest = true;
            shares.added_partitions = 2;
            shares.dead_letters = true;
            shares.deletes_records = false;
        });
        assert!(report.violations.is_empty(), "seed {seed}: {:#?}", report.violations);
    }
}

/// Checks that `invariant` detects the injected `bug`: searches for a seed, with broker kills, that
/// violates it with the bug and violates no invariant without the bug.
fn finds(invariant: &str, bug: PlantedBug, change: fn(&mut SharePlan)) {
    let play = |seed, planted| {
        let run = |seed| {
            run_shares(seed, |plan, shares| {
                only(Fault::Kill, plan);
                (plan.ground.planted, plan.count) = (planted, 6);
                (shares.dead_letters, shares.deletes_records) = (true, false);
                change(shares);
            })
        };
        run_caught(seed, run).violations
    };
    let found = (0..SEARCH).find(|seed| {
        play(*seed, bug).iter().any(|it| it.invariant == invariant)
            && play(*seed, PlantedBug::Nothing).is_empty()
    });
    println!("{bug:?}: seed {found:?}");
    assert!(found.is_some(), "{invariant} does not find {bug:?} in {SEARCH} seeds");
}

#[test]
fn acknowledgements_that_are_not_written() {
    finds("share_accepted_never_returns", PlantedBug::ShareStateNotWritten, |_| {});
}

#[test]
fn a_new_leader_that_skips_unfinished_records() {
    finds("share_no_record_skipped", PlantedBug::ShareHolesSkipped, |plan| {
        plan.deliver_at = true;
        plan.added_partitions = 0;
    });
}

#[test]
fn an_added_partition_that_starts_at_its_end() {
    let skips_first_record = |seed| {
        let report = run_shares(seed, |plan, shares| {
            only(Fault::Kill, plan);
            plan.count = 6;
            plan.ground.planted = PlantedBug::ShareHolesSkipped;
            shares.partitions = 1;
            shares.added_partitions = 1;
            shares.starts_at_latest = true;
            shares.dead_letters = true;
            shares.deletes_records = false;
            shares.deliver_at = false;
            shares.order_by_key = false;
        });
        report.violations.iter().any(|it| it.to_string().contains("(1, 0) is finished after []"))
    };
    assert!((0..SEARCH).any(skips_first_record));
}

#[test]
fn records_that_are_archived_without_their_dead_letter() {
    finds("share_archived_has_letter", PlantedBug::ShareArchivesWithoutLetter, |plan| {
        plan.partitions = 3
    });
}

#[test]
fn a_new_leader_that_ignores_keys() {
    finds("share_keys_in_order", PlantedBug::ShareKeysForgotten, |plan| plan.order_by_key = true);
}

#[test]
fn a_new_leader_that_ignores_delivery_times() {
    finds("share_nothing_early", PlantedBug::ShareDeliveryTimesForgotten, |plan| {
        plan.deliver_at = true
    });
}

#[test]
fn a_closed_session_that_releases_the_records_of_other_members() {
    finds("share_one_owner", PlantedBug::ShareReleasesAllMembers, |plan| {
        (plan.partitions, plan.consumers) = (1, 5)
    });
}
