//! Runs many seeds sequentially.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::{Duration, Instant};

use crate::history::Counts;
use crate::invariants::Violation;
use crate::scenario::Report;

/// One in this many seeds is run twice and the event traces are compared, to check that the
/// simulation is deterministic.
const TWICE_ONE_IN: u64 = 10;

/// The combined results of simulation runs with many seeds: summed counters, the seeds that failed,
/// and the elapsed time.
#[derive(Clone, Debug, Default)]
pub struct Totals {
    /// The number of seeds run.
    pub seeds: u64,
    /// The number of random seeds that were simulated twice, to check that the simulation is
    /// deterministic.
    pub twice: u64,
    /// The number of seeds in which records were read from remote storage.
    pub with_remote_reads: u64,
    /// Seeds with violations.
    pub failed: Vec<u64>,
    /// The simulation's counters, summed over all seeds.
    pub counts: Counts,
    /// The elapsed wall-clock time.
    pub took: Duration,
}

impl Totals {
    /// Runs per minute of wall-clock time.
    #[must_use]
    pub fn per_minute(&self) -> f64 {
        (self.seeds + self.twice) as f64 * 60.0 / self.took.as_secs_f64().max(1e-9)
    }

    /// A one-line summary.
    #[must_use]
    pub fn line(&self) -> String {
        let counts = &self.counts;
        let of_clusters = match counts.faults {
            0 => String::new(),
            all => format!(
                ", {all} faults in all, {} replaced disks, {} failed directories, {} full disks, \
                 {} flipped bits, {} lost segments, {} rollbacks, {} rebuilds, {} failovers, \
                 {} unclean elections, {} reassignments, {} seeds ended early",
                counts.replaced_disks,
                counts.failed_directories,
                counts.full_disks,
                counts.flipped_bits,
                counts.lost_segments,
                counts.rollbacks,
                counts.rebuilds,
                counts.failovers,
                counts.unclean_elections,
                counts.reassignments,
                counts.unprotected
            ),
        };
        let of_tiers = match (counts.store_faults, counts.remote_read_bytes) {
            (0, 0) => String::new(),
            (faults, bytes) => format!(
                "; {faults} store faults, {bytes} bytes read from remote storage in {} seeds, {} \
                 follower restarts from remote storage, {} lost objects, {} switches of tiering",
                self.with_remote_reads,
                counts.remote_restarts,
                counts.lost_objects,
                counts.tiering_switches
            ),
        };

        format!(
            "{} seeds ({} twice), {} failed; {} starts, {} power losses, {} kills, {} clean stops, \
             {} disk faults{of_clusters}{of_tiers}; {} records acknowledged, {} read, {} lost \
             without a durability guarantee; {} assignments, {} offsets committed, {} \
             transactions; in I/O jobs: {} overlaps with another job, {} writes to a file being \
             synced, {} crashes, {} contended locks; {:.1} s, {:.0} seeds a minute",
            self.seeds,
            self.twice,
            self.failed.len(),
            counts.starts,
            counts.power_losses,
            counts.kills,
            counts.clean_stops,
            counts.disk_faults,
            counts.acknowledged,
            counts.seen,
            counts.lost_rightly,
            counts.assignments,
            counts.commits,
            counts.transactions,
            counts.meetings.jobs_met,
            counts.meetings.writes_in_syncs,
            counts.meetings.cut_off,
            counts.meetings.locks_met,
            self.took.as_secs_f64(),
            self.per_minute(),
        )
    }
}

/// Runs a seed and reports a panic as a violation.
#[must_use]
pub fn run_caught(seed: u64, play: impl Fn(u64) -> Report) -> Report {
    match catch_unwind(AssertUnwindSafe(|| play(seed))) {
        Ok(report) => report,
        Err(panic) => {
            let text = panic.downcast_ref::<String>().cloned();
            let text = text.or_else(|| panic.downcast_ref::<&str>().map(|text| (*text).to_owned()));
            let what = text.unwrap_or_else(|| "a panic without a message".to_owned());
            Report {
                seed,
                trace_hash: 0,
                trace_events: 0,
                counts: Counts::default(),
                violations: vec![Violation { invariant: "no_panic", what }],
            }
        }
    }
}

/// Runs a seed. Every tenth seed runs twice, and differing traces are a violation.
#[must_use]
pub fn run_checked(seed: u64, play: impl Fn(u64) -> Report) -> (Report, bool) {
    let mut report = run_caught(seed, &play);
    let twice = seed.is_multiple_of(TWICE_ONE_IN);
    if twice {
        let again = run_caught(seed, &play);
        if again != report {
            report.violations.push(Violation {
                invariant: "same_seed_same_trace",
                what: format!(
                    "{:x} of {} events, then {:x} of {}",
                    report.trace_hash, report.trace_events, again.trace_hash, again.trace_events
                ),
            });
        }
    }
    (report, twice)
}

/// Runs `count` seeds starting at `first`, and calls `failed` for each failure.
pub fn run_many(
    first: u64,
    count: u64,
    play: impl Fn(u64) -> Report,
    mut failed: impl FnMut(&Report),
) -> Totals {
    let began = Instant::now();
    let mut sums = Totals::default();
    for seed in first..first + count {
        let (report, twice) = run_checked(seed, &play);
        sums.seeds += 1;
        sums.twice += u64::from(twice);
        sums.with_remote_reads += u64::from(report.counts.remote_read_bytes > 0);
        sums.counts.add(&report.counts);
        if !report.violations.is_empty() {
            sums.failed.push(seed);
            failed(&report);
        }
    }
    sums.took = began.elapsed();
    sums
}
