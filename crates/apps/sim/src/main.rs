//! `cargo run -p headwater-sim -- [--clusters] --seeds N --from S`: plays seeds and tells of those that fail.

use std::io::Write as _;
use std::process::ExitCode;

use headwater_sim::seeds::run_many;
use headwater_sim::{Planted, cluster, run};

const USAGE: &str = "headwater-sim [--clusters] [--seeds N] [--from SEED]";

fn main() -> ExitCode {
    let (mut count, mut first) = (100, 0);
    let mut arguments = std::env::args().skip(1).peekable();
    let clusters = arguments.next_if_eq("--clusters").is_some();
    let play = |seed| if clusters { cluster::run(seed) } else { run(seed, Planted::Nothing) };
    while let Some(name) = arguments.next() {
        let value = arguments.next().and_then(|text| text.parse().ok());
        match (name.as_str(), value) {
            ("--seeds", Some(value)) => count = value,
            ("--from", Some(value)) => first = value,
            _ => {
                say(USAGE);
                return ExitCode::from(2);
            }
        }
    }
    let sums = run_many(first, count, play, |report| {
        for violation in &report.violations {
            say(&format!("FAIL seed {}: {violation}", report.seed));
        }
        let kind = if clusters { " --clusters" } else { "" };
        say(&format!("replay: cargo run -p headwater-sim --{kind} --from {} --seeds 1", report.seed));
    });
    say(&sums.line());
    say(&format!("{} passed, {} failed", sums.seeds - sums.failed.len() as u64, sums.failed.len()));
    if sums.failed.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn say(line: &str) {
    // Nobody to talk to is no reason to stop.
    let _ = writeln!(std::io::stdout(), "{line}");
}
