//! Simulation tests of the failure cases in `docs/development/failures.md`. Each test is named
//! after its case number.

use std::time::Duration;

use headwater_sim::faults::Swarm;
use headwater_sim::history::Counts;
use headwater_sim::{Planted, run_with};

fn play(seeds: std::ops::Range<u64>, swarm: &Swarm) -> Counts {
    let mut counts = Counts::default();
    for seed in seeds {
        let report =
            run_with(seed, Planted::Nothing, |_| Swarm { steps: seed % 2 * 4, ..swarm.clone() });
        assert!(report.violations.is_empty(), "seed {seed}: {:#?}", report.violations);
        counts.add(&report.counts);
    }
    counts
}

/// kill -9 at any moment during appends loses no acknowledged record, even in memory mode.
#[test]
fn d1_kill_in_the_middle_of_appends() {
    let swarm = Swarm { kills: true, slow_appends: true, ..Swarm::none(5) };
    let counts = play(0..12, &swarm);
    assert!(counts.kills >= 50 && counts.acknowledged > 1_000, "{counts:?}");
    assert_eq!(counts.lost_rightly, 0, "a kill takes nothing, whatever was promised");
}

/// Runs simulations with hundreds of power losses in total, each of which affects all replicas at
/// once, and checks the invariants.
#[test]
fn d2_power_loss() {
    let swarm = Swarm { power_losses: true, early_deaths: true, ..Swarm::none(8) };
    let counts = play(0..30, &swarm);
    assert!(counts.power_losses >= 200 && counts.acknowledged > 1_000, "{counts:?}");
}

/// Power fails between the disk operations of segment rolls, checkpoints, renames and creations.
#[test]
fn d3_power_loss_between_changes() {
    let max_uptime = Duration::from_millis(40);
    let swarm = Swarm { power_losses: true, stops: true, max_uptime, ..Swarm::none(8) };
    let counts = play(1_000..1_020, &swarm);
    assert!(counts.power_losses >= 50, "{counts:?}");
}

/// Indexes, snapshots, epoch files and checkpoints are missing or corrupt, and are rebuilt from the
/// logs.
#[test]
fn d11_auxiliary_files_are_missing_or_corrupt() {
    let swarm =
        Swarm { kills: true, stops: true, power_losses: true, damage: true, ..Swarm::none(5) };
    play(2_000..2_025, &swarm);
}

/// Writes are rejected while the disk is full, and accepted again when there is space.
#[test]
fn d6_a_full_disk_recovers_by_itself() {
    let swarm = Swarm { kills: true, full_disk: true, ..Swarm::none(4) };
    let counts = play(3_000..3_012, &swarm);
    assert!(counts.disk_faults > 0, "{counts:?}");
}

/// Reads, writes and syncs fail: acknowledged records survive, and failed writes are not
/// acknowledged later.
#[test]
fn d4_d5_the_disk_fails() {
    let swarm = Swarm { kills: true, power_losses: true, disk_errors: true, ..Swarm::none(5) };
    let counts = play(4_000..4_030, &swarm);
    assert!(counts.disk_faults > 0, "{counts:?}");
}

/// Moves partitions, including compacted ones, between log directories while injecting power
/// losses. The moved logs must be as durable as the originals.
#[test]
fn moved_partitions_survive_power_losses() {
    let swarm = Swarm { power_losses: true, moves: true, ..Swarm::none(6) };
    let counts = play(5_000..5_020, &swarm);
    assert!(counts.moves > 100 && counts.power_losses > 50, "{counts:?}");
}

/// Injects power losses, kills and disk errors at any step of a transaction. The transaction must
/// still commit or abort atomically, across all its partitions and consumer offsets.
#[test]
fn t6_everything_fails_at_any_step_of_a_transaction() {
    let swarm = Swarm {
        kills: true,
        power_losses: true,
        disk_errors: true,
        transactions: true,
        ..Swarm::none(6)
    };
    let counts = play(7_000..7_020, &swarm);
    assert!(
        counts.transactions > 30 && counts.power_losses > 30 && counts.disk_faults > 10,
        "{counts:?}"
    );
}

/// DeleteRecords and retention advance log start offsets across kills, stops and power losses.
#[test]
fn log_start_offsets_follow_deletions_and_retention() {
    let swarm =
        Swarm { kills: true, stops: true, power_losses: true, shrinks: true, ..Swarm::none(5) };
    let counts = play(6_000..6_020, &swarm);
    assert!(counts.deletions > 40 && counts.retained > 5, "{counts:?}");
}
