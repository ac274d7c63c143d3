//! `cargo run -p headwater-sim -- [--clusters [--tiered [--hazards]] | --shares | --aged |
//! --keys] [--journal] --seeds N --from S`: runs seeds and reports the failures.

use std::io::Write as _;
use std::process::ExitCode;

use clap::Parser;
use headwater_sim::cluster::{self, Hazard, Plan};
use headwater_sim::faults::Swarm;
use headwater_sim::seeds::run_many;
use headwater_sim::{Planted, journal, run_with};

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
    /// Clusters in which writers race on the keys of a topic with key versions.
    #[arg(long, conflicts_with_all = ["clusters", "shares", "aged"])]
    keys: bool,
    /// Turns the journal on.
    #[arg(long)]
    journal: bool,
    /// How many seeds.
    #[arg(long, default_value_t = 100)]
    seeds: u64,
    /// The first seed.
    #[arg(long, default_value_t = 0)]
    from: u64,
}

fn main() -> ExitCode {
    let Arguments { clusters, tiered, hazards, shares, aged, keys, journal, seeds, from } =
        Arguments::parse();
    let flags = [
        (clusters, " --clusters"),
        (tiered, " --tiered"),
        (hazards, " --hazards"),
        (shares, " --shares"),
        (aged, " --aged"),
        (keys, " --keys"),
        (journal, " --journal"),
    ];
    let kind: String = flags.iter().filter(|(is_set, _)| *is_set).map(|(_, flag)| *flag).collect();

    let play = |seed| {
        let change = |plan: &mut Plan| {
            if journal {
                journal::enable(seed, &mut plan.shape);
            }
        };
        match (clusters, shares) {
            (true, _) if tiered => {
                cluster::run_with_hazard(seed, hazards.then(|| Hazard::of_seed(seed)), change)
            }
            (true, _) => cluster::run_with(seed, change),
            (_, true) => cluster::run_shares(seed, |plan, _| change(plan)),
            _ if keys => cluster::run_key_versions(seed, change),
            _ if aged => cluster::run_aged(seed, change),
            _ => run_with(seed, Planted::Nothing, |swarm| Swarm { journal, ..swarm }),
        }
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
