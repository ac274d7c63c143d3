//! Replication bugs planted in whole nodes. The simulation in `core/replica` covers bugs in the
//! replication rules.

use headwater_base::PlantedBug;
use headwater_sim::Report;
use headwater_sim::cluster::{self, Fault, Plan};
use headwater_sim::seeds::run_caught;

use crate::clusters::only;

/// The maximum number of seeds tried to detect an injected bug. It is many times more than needed,
/// because any code change alters what each seed simulates.
const SEARCH: u64 = 300;
/// The invariants that fail when replicas disagree about committed records. A run ends at the first
/// failure.
const REPLICAS: &[&str] =
    &["committed_stays", "leader_has_committed", "in_sync_have_committed", "watermark_never_falls"];
/// The invariants that fail when replicas agree with each other but contradict an acknowledgement.
const TOLD: &[&str] =
    &["leader_has_acknowledged", "no_acknowledged_record_lost", "acknowledged_where_told"];

/// Runs seeds with one kind of fault until one of `invariants` detects the injected bug; see
/// [`finds_in`].
fn finds(invariants: &[&str], bug: PlantedBug, fault: Fault, change: fn(&mut Plan)) {
    finds_in(invariants, bug, |plan| {
        only(fault, plan);
        change(plan);
    });
}

/// Checks that one of `invariants` detects the injected `bug`: searches for a seed that violates it
/// with the bug, and violates no invariant without the bug.
pub fn finds_in(invariants: &[&str], bug: PlantedBug, change: impl Fn(&mut Plan)) {
    finds_with(invariants, bug, |seed, planted| {
        cluster::run_with(seed, |plan| {
            change(plan);
            plan.ground.planted = planted;
        })
    });
}

/// Asserts that some seed makes the simulation violate one of `invariants` with `bug` injected, and
/// none without it. Like [`finds_in`], but the caller supplies the simulation as `run`.
pub fn finds_with(invariants: &[&str], bug: PlantedBug, run: impl Fn(u64, PlantedBug) -> Report) {
    let play = |seed, planted| run_caught(seed, |seed| run(seed, planted)).violations;
    let found = (0..SEARCH).find(|seed| {
        play(*seed, bug).iter().any(|it| invariants.contains(&it.invariant))
            && play(*seed, PlantedBug::Nothing).is_empty()
    });
    println!("{bug:?}: seed {found:?}");
    assert!(found.is_some(), "{invariants:?} do not find {bug:?} in {SEARCH} seeds");
}

#[test]
fn leaders_that_commit_alone() {
    finds(REPLICAS, PlantedBug::CommitsAlone, Fault::Isolation, |_| {});
}

#[test]
fn leaders_that_do_not_wait_for_a_joining_replica() {
    finds(&["leader_waits_for_isr"], PlantedBug::JoiningNotCounted, Fault::SlowLinks, |_| {});
}

#[test]
fn leaders_that_shrink_the_isr_alone() {
    finds(&["leader_waits_for_isr"], PlantedBug::ShrinksAlone, Fault::Isolation, |_| {});
}

#[test]
fn followers_that_fetch_before_syncing() {
    finds(&["committed_is_on_disk"], PlantedBug::FetchesBeforeSync, Fault::SlowDisk, |plan| {
        plan.ground.slow_job_one_in = 1;
    });
}

#[test]
fn followers_that_do_not_name_their_last_epoch() {
    finds(REPLICAS, PlantedBug::EpochUnsaid, Fault::Isolation, |_| {});
}

#[test]
fn idle_partitions_that_miss_a_wake_up() {
    // The broker's comparison of each fetch with a full scan is an assertion.
    finds_with(&["no_panic"], PlantedBug::MissedWakeUp, |seed, planted| {
        cluster::run_with(seed, |plan| {
            only(Fault::SlowDisk, plan);
            plan.ground.planted = planted;
        })
    });
}

#[test]
fn restarts_that_truncate_to_their_high_watermark() {
    finds(REPLICAS, PlantedBug::TruncatesToWatermark, Fault::Blackout, |plan| {
        plan.ground.slow_job_one_in = 1;
    });
}

#[test]
fn sequences_that_outlive_a_truncation() {
    finds(
        &["producers_match_log"],
        PlantedBug::ProducersOutliveTruncation,
        Fault::Isolation,
        |plan| {
            plan.reassignments = true;
        },
    );
}

#[test]
fn restarts_that_commit_everything() {
    finds(REPLICAS, PlantedBug::RestartCommitsAll, Fault::Blackout, |plan| {
        plan.ground.slow_job_one_in = 1;
    });
}

#[test]
fn elections_that_commit_everything() {
    finds(REPLICAS, PlantedBug::ElectionCommitsAll, Fault::Isolation, |plan| {
        plan.reassignments = true;
    });
}

#[test]
fn followers_that_commit_alone() {
    finds(REPLICAS, PlantedBug::FollowerCommitsAlone, Fault::Isolation, |_| {});
}

#[test]
fn deposed_leaders_that_acknowledge() {
    finds(TOLD, PlantedBug::DeposedAcknowledges, Fault::Isolation, |_| {});
}

#[test]
fn reassigned_replicas_that_stay() {
    finds(&["converges"], PlantedBug::ReassignedStays, Fault::Resets, |plan| {
        (plan.roles.brokers, plan.reassignments) = (vec![1, 2, 3, 4], true);
    });
}

#[test]
fn flushes_that_count_as_commits() {
    finds(TOLD, PlantedBug::FlushForCommit, Fault::Isolation, |plan| {
        plan.topics[0].configs.insert("flush.messages".to_owned(), "1".to_owned());
    });
}
