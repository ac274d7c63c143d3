//! Verifies that the invariants detect planted bugs.

use headwater_sim::faults::Swarm;
use headwater_sim::{Planted, run, run_with};

/// The maximum number of random seeds to try until the simulation detects an injected bug. Any code
/// change alters every seed's schedule, so this is many times the number that any bug needs.
const SEARCH: u64 = 1_000;

/// Runs seeds until the invariant detects the bug.
pub fn finds(invariant: &str, planted: Planted) {
    let found = (0..SEARCH)
        .find(|seed| run(*seed, planted).violations.iter().any(|it| it.invariant == invariant));
    println!("{planted:?}: seed {found:?}");
    assert!(found.is_some(), "{invariant} does not find {planted:?} in {SEARCH} seeds");
}

#[test]
fn ignored_syncs_lose_records() {
    finds("no_acknowledged_record_lost", Planted::SyncsLie);
}

#[test]
fn memory_mode_treated_as_durable_loses_records() {
    finds("no_acknowledged_record_lost", Planted::MemoryTakenForDisk);
}

#[test]
fn missing_sequences_cause_duplicates() {
    finds("no_duplicate", Planted::NoSequences);
}

#[test]
fn ignored_offset_syncs_lose_commits() {
    finds("commits_stay", Planted::OffsetsSyncsLie);
}

#[test]
fn a_partition_assigned_twice_is_detected() {
    finds("one_owner_in_a_generation", Planted::AssignsTwice);
}

#[test]
fn records_deleted_too_early_are_detected() {
    for planted in [Planted::KeepsTooLittle, Planted::KeepsTooShortly] {
        finds("nothing_goes_too_early", planted);
    }
}

#[test]
fn records_kept_past_retention_are_detected() {
    finds("old_records_go", Planted::KeepsTooMuch);
}

#[test]
fn ignored_log_start_syncs_restore_deleted_records() {
    finds("deleted_stays_deleted", Planted::StartsSyncsLie);
}

#[test]
fn moves_to_the_wrong_directory_are_detected() {
    finds("lies_where_it_was_moved", Planted::MovesElsewhere);
}

/// The simulation must detect an injected bug that loses appends made during a sync. This needs
/// interleaved I/O jobs, because a write can overlap a sync only if the job yields.
#[test]
fn appends_lost_during_a_sync_are_detected_with_interleaved_jobs() {
    let found = |steps, seeds| {
        let swarm = Swarm { power_losses: true, steps, ..Swarm::none(12) };
        let mut reports =
            (0..seeds).map(|seed| run_with(seed, Planted::SyncsForget, |_| swarm.clone()));
        let losses = |violations: &[headwater_sim::Violation]| {
            violations.iter().any(|violation| violation.invariant == "no_acknowledged_record_lost")
        };
        reports.any(|report| losses(&report.violations))
    };
    assert!(!found(0, 60), "nothing comes between");
    assert!(found(1, SEARCH));
}
