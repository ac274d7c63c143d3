//! `headwater connectors verify`: starts a verification on the worker, or joins the running one, and shows its progress and result.

use std::time::{Duration, Instant};

use headwater_tools::table::{Screen, Table};
use serde_json::{Value, json};

use super::Worker;
use super::text::printable;
use crate::failure::Failure;

const POLL_INTERVAL: Duration = Duration::from_millis(250);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(2);

/// Returns whether something was compared and no difference remains.
pub(super) fn run(worker: &Worker, name: &str, repair: bool, force: bool) -> Result<bool, Failure> {
    let path = ["connectors", name, "verification"];
    let mut report = worker.call("POST", &path, &format!("?repair={repair}&force={force}"), None)?;
    let mut shown = String::new();
    let mut shown_at = Instant::now();
    while report["state"] == "RUNNING" {
        let progress = format!(
            "{name}: {} ({} rows and {} records read)",
            text(&report["step"]),
            report["rows_read"],
            report["records_read"]
        );
        if shown_at.elapsed() >= PROGRESS_INTERVAL && progress != shown {
            eprintln!("{}", printable(&progress));
            shown = progress;
            shown_at = Instant::now();
        }
        std::thread::sleep(POLL_INTERVAL);
        report = worker.get(&path, "")?;
    }
    if let Some(error) = report["error"].as_str() {
        return Err(Failure(printable(error)));
    }
    let (is_equal, verdict) = verdict(&report);
    worker.format.print(&format!("{}{verdict}\n", details(&report)), &report)?;
    Ok(is_equal)
}

pub(super) fn cancel(worker: &Worker, name: &str) -> Result<(), Failure> {
    worker.call("DELETE", &["connectors", name, "verification"], "", None)?;
    worker.format.print(
        &format!("Cancelled any verification of connector {name}.\n"),
        &json!({"name": name, "result": "cancelled"}),
    )
}

fn destinations(report: &Value) -> impl Iterator<Item = (&String, &Value)> {
    report["destinations"].as_object().into_iter().flatten()
}

fn details(report: &Value) -> String {
    let mut counts = Table::new(&["DESTINATION", "EQUAL", "MISSING", "EXTRA", "DIFFERENT", "NOT-COMPARED"]);
    for (name, keys) in destinations(report) {
        let numbers =
            ["equal", "missing", "extra", "different", "not_compared"].map(|field| keys[field].to_string());
        counts.row([printable(name)].into_iter().chain(numbers));
    }
    let mut lines =
        destinations(report).next().map(|_| counts.render(Screen::of_process()) + "\n").unwrap_or_default();
    let differences = items(&report["differences"]).map(|it| {
        let columns = Vec::from_iter(items(&it["columns"]).map(text)).join(", ");
        format!("{} in {}: {} {columns}", text(&it["kind"]), text(&it["destination"]), text(&it["key"]))
    });
    let notes = items(&report["notes"]).map(|note| format!("note: {}", text(note)));
    lines.extend(differences.chain(notes).map(|line| printable(line.trim_end()) + "\n"));
    lines
}

fn verdict(report: &Value) -> (bool, String) {
    let total = |field: &str| destinations(report).filter_map(|(_, keys)| keys[field].as_u64()).sum::<u64>();
    let differences = total("missing") + total("extra") + total("different");
    let repaired = total("repaired");
    let listed = items(&report["differences"]).count() as u64;
    match differences {
        0 if destinations(report).next().is_none() || (total("equal") == 0 && total("not_compared") > 0) => {
            (false, "Nothing could be compared.".to_owned())
        }
        0 => (true, "No differences were found.".to_owned()),
        _ if report["repair"] == true => {
            (repaired == differences, format!("Differences: {differences}, repaired: {repaired}."))
        }
        _ if listed < differences => (false, format!("Differences: {differences}, listed: {listed}.")),
        _ => (false, format!("Differences: {differences}.")),
    }
}

fn items(array: &Value) -> impl Iterator<Item = &Value> {
    array.as_array().into_iter().flatten()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
