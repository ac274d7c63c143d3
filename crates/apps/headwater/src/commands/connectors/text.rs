//! The responses of a Connect worker as text for a terminal.

use std::path::Path;

use headwater_tools::table::{Cell, Screen, Table};
use serde_json::Value;

pub(super) fn list(connectors: &Value) -> String {
    let Some(connectors) = connectors.as_object().filter(|it| !it.is_empty()) else {
        return "There are no connectors.\n".to_owned();
    };
    let mut table = Table::new(&["CONNECTOR", "TYPE", "STATE", "TASKS", "LAG", "NOTE"]);
    for (name, entry) in connectors {
        let status = &entry["status"];
        let states = states(status);
        let running = states[1..].iter().filter(|state| **state == "RUNNING").count();
        let note = parts(status)
            .find_map(|part| notes(part).into_iter().next())
            .or_else(|| java_note(status))
            .unwrap_or_default();
        table.row([
            printable(name).into(),
            text(&status["type"]).into(),
            state_cell(if states.contains(&"FAILED") { "FAILED" } else { states[0] }),
            format!("{running}/{}", states.len() - 1).into(),
            Cell::lag(entry["lag"].as_i64().map_or("-".to_owned(), |lag| lag.to_string())),
            note.into(),
        ]);
    }
    table.leave_out_unused(&["LAG", "NOTE"]);
    table.render(Screen::of_process())
}

pub(super) fn status(status: &Value, lag: &Value) -> String {
    let lag = lag.as_i64().map(|lag| format!(", lag {lag}")).unwrap_or_default();
    let mut lines = String::new();
    for part in parts(status) {
        let state = text(&part["state"]);
        lines += &match (part["id"].as_i64(), text(&part["worker_id"])) {
            (None, _) => {
                format!("{} ({}): {state}{lag}\n", printable(text(&status["name"])), text(&status["type"]))
            }
            (Some(id), "") => format!("  task {id}: {state}\n"),
            (Some(id), worker) => format!("  task {id}: {state} on {worker}\n"),
        };
        let gauges = part["gauges"]
            .as_object()
            .into_iter()
            .flatten()
            .map(|(name, value)| format!("{}: {value}", name.replace('_', " ")));
        lines.extend(notes(part).into_iter().chain(gauges).map(|note| format!("    {note}\n")));
    }
    lines.extend(java_note(status).map(|note| format!("  {note}\n")));
    lines
}

fn java_note(status: &Value) -> Option<String> {
    let connector = &status["connector"];
    let reason =
        connector["worker_reason"].as_str().map(|reason| format!(" because of {}", printable(reason)));
    (connector["worker"] == "java").then(|| format!("runs on the Java worker{}", reason.unwrap_or_default()))
}

pub(super) fn plugins(plugins: &Value) -> String {
    let mut table = Table::new(&["CLASS", "TYPE"]);
    for plugin in items(plugins) {
        table.row([text(&plugin["class"]), text(&plugin["type"])]);
    }
    table.render(Screen::of_process())
}

/// The errors and warnings of a validation, each once.
pub(super) fn problems(file: &Path, validation: &Value) -> String {
    let mut lines = Vec::new();
    for (field, label) in [("errors", "error"), ("warnings", "warning")] {
        for message in items(&validation["configs"]).flat_map(|config| items(&config["value"][field])) {
            let line = format!("{}: {label}: {}\n", file.display(), printable(text(message)));
            lines.extend((!lines.contains(&line)).then_some(line));
        }
    }
    lines.concat()
}

/// The state of the connector, and then those of its tasks.
pub(super) fn states(status: &Value) -> Vec<&str> {
    parts(status).map(|part| text(&part["state"])).collect()
}

fn parts(status: &Value) -> impl Iterator<Item = &Value> {
    std::iter::once(&status["connector"]).chain(items(&status["tasks"]))
}

/// The messages of a connector or task, the most urgent first. A Java stack trace is reduced to its first line and its causes.
fn notes(part: &Value) -> Vec<String> {
    let trace = text(&part["trace"]).lines().filter(|line| !line.starts_with('\t')).map(str::to_owned);
    let retrying = part["retrying"].as_str().map(|cause| format!("retrying: {cause}"));
    let progress = part["progress"]["done"].as_u64().map(|done| {
        match (text(&part["progress"]["description"]), part["progress"]["total"].as_u64()) {
            (what, Some(total)) if total >= done.max(1) => {
                format!("{what}: {done} of about {total} ({}%)", u128::from(done) * 100 / u128::from(total))
            }
            (what, _) => format!("{what}: {done}"),
        }
    });
    let warnings = items(&part["warnings"]).map(|warning| format!("warning: {}", text(warning)));
    trace.chain(retrying).chain(progress).chain(warnings).map(|note| printable(&note)).collect()
}

fn state_cell(state: &str) -> Cell {
    match state {
        "RUNNING" => Cell::good(state),
        "FAILED" => Cell::bad(state),
        _ => Cell::warn(state),
    }
}

/// Messages can quote records, whose control characters must not reach the terminal.
pub(super) fn printable(text: &str) -> String {
    text.replace(char::is_control, " ")
}

pub(super) fn items(array: &Value) -> impl Iterator<Item = &Value> {
    array.as_array().into_iter().flatten()
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_status_shows_lag_causes_and_progress() {
        let tasks = json!([
            {"id": 0, "state": "FAILED", "worker_id": "a:1", "trace": "Outer\n\tat Frame\nCaused by: Inner\u{1b}"},
            {"id": 1, "state": "RUNNING", "worker_id": "a:1", "progress": {"description": "snapshot", "done": 25, "total": 100}},
        ]);
        let shown = status(
            &json!({"name": "c", "type": "sink", "connector": {"state": "RUNNING"}, "tasks": tasks}),
            &json!(7),
        );
        let expected = [
            "c (sink): RUNNING, lag 7",
            "  task 0: FAILED on a:1",
            "    Outer",
            "    Caused by: Inner ",
            "  task 1: RUNNING on a:1",
            "    snapshot: 25 of about 100 (25%)",
        ];
        assert_eq!(Vec::from_iter(shown.lines()), expected);
    }
}
