//! Runs generated chains of up to four persistent SQL queries on the Streams library in the
//! simulation, with backlogs, restarts, kills and varied caches and commit intervals. A
//! materialized view may join their tables; `views` generates all other kinds, and `transactions`
//! checks each of their commits.
//!
//! At rest, each query's topic and store must equal a batch evaluation of its definition, and it
//! must have counted the records that it dropped. That evaluation knows no timing and no query
//! boundaries, so neither can change a result.
//!
//! Two of three cases have the default dialect, and the third has ksqlDB's.
//!
//! `HEADWATER_SEEDS` sets the number of cases, and `HEADWATER_FIRST_SEED` the first. A failure is
//! shrunk with up to `HEADWATER_SHRINK_RUNS` further runs. With `HEADWATER_PLAN_FORMAT=2` the plans
//! are those of release 0.2.0, whose faults the cases must find. `HEADWATER_PLANTED_BUG` brings back
//! a bug of the Streams library, such as `UnforwardedLookup`.

#![allow(clippy::unwrap_used, clippy::print_stdout)]

mod batch;
mod case;
mod check;
mod cluster;
mod coverage;
mod generate;
mod lost_nodes;
mod named;
mod planning;
mod shrink;
mod transactions;
mod views;

use case::Case;
use check::difference;
use headwater_streams::topology::KafkaStreamsBug;
use planning::PlanFormat;

fn variable(name: &str, default: u64) -> u64 {
    std::env::var(name).map_or(default, |text| text.parse().unwrap())
}

#[test]
fn generated_pipelines_equal_their_batch_evaluation() {
    let format_of = |seed: u64| match variable("HEADWATER_PLAN_FORMAT", 3) {
        1 => PlanFormat::First,
        2 => PlanFormat::Second,
        _ if seed.is_multiple_of(3) => PlanFormat::Current,
        _ => PlanFormat::Standard,
    };

    let planted = Vec::from_iter(std::env::var("HEADWATER_PLANTED_BUG").ok().map(|name| {
        let bug = KafkaStreamsBug::ALL.iter().find(|bug| format!("{bug:?}") == name);
        *bug.expect("HEADWATER_PLANTED_BUG names a variant of KafkaStreamsBug")
    }));

    for seed in headwater_testkit::seeds(4) {
        let format = format_of(seed);
        let case = Case { planted: planted.clone(), ..generate::case(seed) };
        if let Some(found) = difference(&case, format) {
            let runs = variable("HEADWATER_SHRINK_RUNS", 80) as usize;
            let (case, found) = shrink::shrink((case, found), runs, |it| difference(it, format));
            panic!("seed {seed}: {found}\n{case}");
        }
    }
}
