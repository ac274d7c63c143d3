//! `cargo run -p headwater-sim -- [--clusters [--tiered [--hazards]] | --shares | --aged] --seeds N
//! --from S`: runs seeds and reports the failures.

use std::io::Write as _;
use std::process::ExitCode;

use clap::Parser;
use headwater_sim::seeds::run_many;
use headwater_sim::{Planted, Report, cluster, run};

/// Plays seeds of the simulation, and tells of those that fail.
#[derive(Parser)]
struct Arguments {
    /// Whole clusters instead of single nodes.
    #[arg(long)]
    clusters: bool,
    /// Adds tiered topics and an object store with faults to each cluster.
    #[arg(long, requires = "clusters")]
    tiered: bool,
    /// Adds small disks, lost objects, old timestamps or switches of tiering, in turn.
    #[arg(long, requires = "tiered")]
    hazards: bool,
    /// Clusters with a share group.
    #[arg(long, conflicts_with = "clusters")]
    shares: bool,
    /// Clusters in which weeks pass while a broker is away.
    #[arg(long, conflicts_with_all = ["clusters", "shares"])]
    aged: bool,
    /// How many seeds.
    #[arg(long, default_value_t = 100)]
    seeds: u64,
    /// The first seed.
    #[arg(long, default_value_t = 0)]
    from: u64,
}

fn main() -> ExitCode {
    let Arguments { clusters, tiered, hazards, shares, aged, seeds, from } = Arguments::parse();
    let (kind, play): (&str, fn(u64) -> Report) = match (clusters, shares) {
        (true, _) if hazards => (" --clusters --tiered --hazards", cluster::run_hazardous),
        (true, _) if tiered => (" --clusters --tiered", |seed| cluster::run_tiered(seed, |_| {})),
        (true, _) => (" --clusters", cluster::run),
        (_, true) => (" --shares", |seed| cluster::run_shares(seed, |_, _| {})),
        _ if aged => (" --aged", |seed| cluster::run_aged(seed, |_| {})),
        _ => ("", |seed| run(seed, Planted::Nothing)),
    };
    let sums = run_many(from, seeds, play, |report| {
        for violation in &report.violations {
            say(&format!("FAIL seed {}: {violation}", report.seed));
        }
        say(&format!(
            "replay: cargo run -p headwater-sim --{kind} --from {} --seeds 1",
            report.seed
        ));
    });
    say(&sums.line());
    say(&format!("{} passed, {} failed", sums.seeds - sums.failed.len() as u64, sums.failed.len()));
    if tiered && !hazards && sums.counts.remote_read_bytes == 0 {
        say("FAIL: no record was read from remote storage");
        return ExitCode::FAILURE;
    }
    if sums.failed.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn say(line: &str) {
    // Ignore write errors, so that a closed stdout does not stop the run.
    let _ = writeln!(std::io::stdout(), "{line}");
}
