//! Bugs that are planted must be found, or the checker checks nothing.

use headwater_sim::faults::Swarm;
use headwater_sim::{Planted, run, run_with};

/// Any change of the product shifts all schedules, so this is many times what any of the bugs takes.
const SEARCH: u64 = 1_000;

/// Plays seeds until the invariant finds the bug.
pub fn finds(invariant: &str, planted: Planted) {
    let found =
        (0..SEARCH).find(|seed| run(*seed, planted).violations.iter().any(|it| it.invariant == invariant));
    println!("{planted:?}: seed {found:?}");
    assert!(found.is_some(), "{invariant} does not find {planted:?} in {SEARCH} seeds");
}

#[test]
fn sync_taken_out_loses() {
    finds("no_acknowledged_record_lost", Planted::SyncsLie);
}

#[test]
fn memory_taken_for_disk_loses() {
    finds("no_acknowledged_record_lost", Planted::MemoryTakenForDisk);
}

#[test]
fn sequences_taken_out_duplicate() {
    finds("no_duplicate", Planted::NoSequences);
}

#[test]
fn sync_of_offsets_taken_out_loses_commits() {
    finds("commits_stay", Planted::OffsetsSyncsLie);
}

#[test]
fn a_partition_dealt_twice_is_seen() {
    finds("one_owner_in_a_generation", Planted::AssignsTwice);
}

#[test]
fn records_that_go_too_early_are_missed() {
    for planted in [Planted::KeepsTooLittle, Planted::KeepsTooShortly] {
        finds("nothing_goes_too_early", planted);
    }
}

#[test]
fn records_that_do_not_go_are_seen() {
    finds("old_records_go", Planted::KeepsTooMuch);
}

#[test]
fn sync_of_log_starts_taken_out_brings_records_back() {
    finds("deleted_stays_deleted", Planted::StartsSyncsLie);
}

#[test]
fn partitions_that_go_astray_are_found() {
    finds("lies_where_it_was_moved", Planted::MovesElsewhere);
}

/// Only a job that stands still in the middle of a sync lets anybody write meanwhile.
#[test]
fn appends_that_a_sync_forgets_are_missed_where_jobs_have_steps() {
    let found = |steps, seeds| {
        let swarm = Swarm { power_losses: true, steps, ..Swarm::none(12) };
        let mut reports = (0..seeds).map(|seed| run_with(seed, Planted::SyncsForget, |_| swarm.clone()));
        let losses = |violations: &[headwater_sim::Violation]| {
            violations.iter().any(|violation| violation.invariant == "no_acknowledged_record_lost")
        };
        reports.any(|report| losses(&report.violations))
    };
    assert!(!found(0, 60), "nothing comes between");
    assert!(found(1, SEARCH));
}
