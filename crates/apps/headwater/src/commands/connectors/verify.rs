//! `headwater connectors verify`: starts a verification on the worker, or joins the running one,
//! and shows its progress and result.

use std::time::{Duration, Instant};

use headwater_platform::verification::{Counts, Report, State};
use headwater_tools::table::{Screen, Table};
use serde_json::json;

use super::text::printable;
use super::{Worker, parse};
use crate::failure::Failure;

const POLL_INTERVAL: Duration = Duration::from_millis(250);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(2);
const INCOMPLETE: &str = "Not everything could be compared; see the notes.";

/// Runs a connector's verification and waits for it. Returns true if everything was compared and no
/// difference remains.
pub(super) fn run(worker: &Worker, name: &str, repair: bool, force: bool) -> Result<bool, Failure> {
    let path = ["connectors", name, "verification"];
    let mut body = worker.call("POST", &path, &format!("?repair={repair}&force={force}"), None)?;
    let mut report: Report = parse(&body)?;
    let mut shown = String::new();
    let mut shown_at = Instant::now();
    while report.state == State::Running {
        let progress = format!(
            "{name}: {} ({} rows and {} records read)",
            report.step, report.rows_read, report.records_read
        );
        if shown_at.elapsed() >= PROGRESS_INTERVAL && progress != shown {
            eprintln!("{}", printable(&progress));
            shown = progress;
            shown_at = Instant::now();
        }
        std::thread::sleep(POLL_INTERVAL);
        body = worker.get(&path, "")?;
        report = parse(&body)?;
    }
    if let Some(error) = &report.error {
        return Err(Failure(printable(error)));
    }
    let (is_equal, verdict) = verdict(&report);
    worker.format.print(&format!("{}{verdict}\n", details(&report)), &body)?;
    Ok(is_equal)
}

pub(super) fn cancel(worker: &Worker, name: &str) -> Result<(), Failure> {
    worker.call("DELETE", &["connectors", name, "verification"], "", None)?;
    worker.format.print(
        &format!("Cancelled any verification of connector {name}.\n"),
        &json!({"name": name, "result": "cancelled"}),
    )
}

fn details(report: &Report) -> String {
    let mut counts =
        Table::new(&["DESTINATION", "EQUAL", "MISSING", "EXTRA", "DIFFERENT", "NOT-COMPARED"]);
    for (name, keys) in &report.destinations {
        let numbers = [keys.equal, keys.missing, keys.extra, keys.different, keys.not_compared]
            .map(|it| it.to_string());
        counts.row([printable(name)].into_iter().chain(numbers));
    }
    let mut lines = if report.destinations.is_empty() {
        String::new()
    } else {
        counts.render(Screen::of_process()) + "\n"
    };
    let differences = report.differences.iter().map(|it| {
        let columns = it.columns.join(", ");
        format!("{} in {}: {} {columns}", it.kind, it.destination, it.key)
    });
    let notes = report.notes.iter().map(|note| format!("note: {note}"));
    lines.extend(differences.chain(notes).map(|line| printable(line.trim_end()) + "\n"));
    lines
}

fn verdict(report: &Report) -> (bool, String) {
    let total = |count: fn(&Counts) -> u64| report.destinations.values().map(count).sum::<u64>();
    let differences = total(|it| it.missing) + total(|it| it.extra) + total(|it| it.different);
    let repaired = total(|it| it.repaired);
    let listed = report.differences.len() as u64;
    match differences {
        0 if report.destinations.is_empty()
            || (total(|it| it.equal) == 0 && total(|it| it.not_compared) > 0) =>
        {
            (false, "Nothing could be compared.".to_owned())
        }
        0 if report.omissions > 0 => (false, INCOMPLETE.to_owned()),
        0 => (true, "No differences were found.".to_owned()),
        _ if report.repair => {
            let counts = format!("Differences: {differences}, repaired: {repaired}.");
            match report.omissions {
                0 => (repaired == differences, counts),
                _ => (false, format!("{counts} {INCOMPLETE}")),
            }
        }
        _ if listed < differences => {
            (false, format!("Differences: {differences}, listed: {listed}."))
        }
        _ => (false, format!("Differences: {differences}.")),
    }
}
