//! The responses of a Connect worker as text for a terminal.

use std::path::Path;

use headwater_operations::doctor::word;
use headwater_platform::connect::{
    ConnectorStatus, Listing, PluginInfo, RunProgress, RunState, RunStatus, ValidationResult,
};
use headwater_platform::gaps::{ConnectorGap, GapState};
use headwater_tools::table::{Cell, Screen, Table};

pub(super) fn list(connectors: &Listing) -> String {
    if connectors.is_empty() {
        return "There are no connectors.\n".to_owned();
    }
    let mut table = Table::new(&["CONNECTOR", "TYPE", "STATE", "TASKS", "LAG", "NOTE"]);
    for (name, entry) in connectors {
        let status = entry.status.clone().unwrap_or_default();
        let running = status.tasks.iter().filter(|task| task.state == RunState::Running).count();
        let note = status
            .runs()
            .find_map(|run| run.causes().next().map(printable))
            .or_else(|| status.gaps.first().map(|gap| printable(&format!("gap: {}", gap.cause))))
            .or_else(|| status.runs().find_map(|run| notes(run, &[]).into_iter().next()))
            .or_else(|| java_note(&status))
            .unwrap_or_default();
        table.row([
            printable(name).into(),
            status.kind.as_str().into(),
            state_cell(status.first_in(RunState::Failed).unwrap_or(&status.connector).state),
            format!("{running}/{}", status.tasks.len()).into(),
            Cell::lag(entry.lag.flatten().map_or("-".to_owned(), |lag| lag.to_string())),
            note.into(),
        ]);
    }
    table.leave_out_unused(&["LAG", "NOTE"]);
    table.render(Screen::of_process())
}

pub(super) fn status(status: &ConnectorStatus, lag: Option<i64>) -> String {
    let lag = lag.map(|lag| format!(", lag {lag}")).unwrap_or_default();
    let mut lines = String::new();
    for run in status.runs() {
        let state = run.state;
        lines += &match (run.id, run.worker_id.as_deref().unwrap_or_default()) {
            (None, _) => format!("{} ({}): {state}{lag}\n", printable(&status.name), status.kind),
            (Some(id), "") => format!("  task {id}: {state}\n"),
            (Some(id), worker) => format!("  task {id}: {state} on {worker}\n"),
        };
        let gauges = run
            .details
            .gauges
            .iter()
            .map(|(name, value)| format!("{}: {value}", name.replace('_', " ")));
        let notes = notes(run, &status.gaps).into_iter().chain(gauges);
        lines.extend(notes.map(|note| format!("    {note}\n")));
    }
    lines.extend(status.gaps.iter().map(|it| gap(&status.name, it)));
    lines.extend(java_note(status).map(|note| format!("  {note}\n")));
    lines
}

/// The lines that describe an open gap, with the commands that end it.
pub(super) fn gap(connector: &str, gap: &ConnectorGap) -> String {
    let ConnectorGap { id, cause, remedy, position, first_position, occurrences, .. } = gap;
    let arguments = format!("{} {id}", word(connector));

    let mut notes = Vec::new();
    match (position.is_empty(), occurrences) {
        (true, _) => {}
        (false, 0 | 1) => notes.push(format!("at {position}")),
        (false, _) => {
            notes.push(format!("{occurrences} times, from {first_position} to {position}"))
        }
    }
    notes.extend((!remedy.is_empty()).then(|| remedy.clone()));
    notes.extend(gap.repair_error.iter().map(|error| format!("the last repair failed: {error}")));

    if gap.state == GapState::Repairing {
        notes.push("a repair is requested or running".to_owned());
    } else {
        if gap.is_repairable {
            notes.push(format!("to repair it: headwater connectors repair {arguments}"));
        }
        notes.push(format!("to acknowledge it: headwater connectors acknowledge {arguments}"));
    }

    let head = format!("  {}\n", printable(&format!("gap {id}: {cause}")));
    notes.iter().fold(head, |lines, note| format!("{lines}    {}\n", printable(note)))
}

fn java_note(status: &ConnectorStatus) -> Option<String> {
    let connector = &status.connector.details;
    let reason =
        connector.worker_reason.as_ref().map(|reason| format!(" because of {}", printable(reason)));
    (connector.worker.as_deref() == Some("java"))
        .then(|| format!("runs on the Java worker{}", reason.unwrap_or_default()))
}

pub(super) fn plugins(plugins: Vec<PluginInfo>) -> String {
    let mut table = Table::new(&["CLASS", "TYPE"]);
    for plugin in plugins {
        table.row([plugin.class, plugin.kind]);
    }
    table.render(Screen::of_process())
}

/// Formats the errors and warnings from a connector configuration's validation, without duplicates.
pub(super) fn problems(file: &Path, validation: &ValidationResult) -> String {
    let values = || validation.configs.iter().filter_map(|setting| setting.value.as_ref());
    let errors = values().flat_map(|value| &value.errors).map(|message| ("error", message));
    let warnings = values().flat_map(|value| &value.warnings).map(|message| ("warning", message));
    let mut lines = Vec::new();
    for (label, message) in errors.chain(warnings) {
        let line = format!("{}: {label}: {}\n", file.display(), printable(message));
        lines.extend((!lines.contains(&line)).then_some(line));
    }
    lines.concat()
}

/// The status lines to print for a connector or task: its failure causes, then the errors being
/// retried, its progress, and the warnings that do not repeat one of `gaps`.
fn notes(run: &RunStatus, gaps: &[ConnectorGap]) -> Vec<String> {
    let retrying = run.details.retrying.iter().map(|cause| format!("retrying: {cause}"));
    let progress =
        run.details.progress.clone().map(|RunProgress { description, done, total }| match total {
            Some(total) if total >= done.max(1) => {
                format!(
                    "{description}: {done} of about {total} ({}%)",
                    u128::from(done) * 100 / u128::from(total)
                )
            }
            _ => format!("{description}: {done}"),
        });
    let warnings = run.warnings_besides(gaps).iter().map(|warning| format!("warning: {warning}"));
    run.causes()
        .map(str::to_owned)
        .chain(retrying)
        .chain(progress)
        .chain(warnings)
        .map(|note| printable(&note))
        .collect()
}

fn state_cell(state: RunState) -> Cell {
    match state {
        RunState::Running => Cell::good(state.to_string()),
        RunState::Failed => Cell::bad(state.to_string()),
        _ => Cell::warn(state.to_string()),
    }
}

/// Replaces control characters with spaces. Connect messages can quote records, whose control
/// characters must not reach the terminal.
pub(super) fn printable(text: &str) -> String {
    text.replace(char::is_control, " ")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_status_shows_each_gap_once_with_the_commands_that_end_it() {
        let gap = ConnectorGap {
            id: "1f".to_owned(),
            cause: "Rows are missing.".to_owned(),
            remedy: "Read them again.".to_owned(),
            position: "LSN 9".to_owned(),
            first_position: "LSN 2".to_owned(),
            occurrences: 3,
            is_repairable: true,
            ..ConnectorGap::default()
        };
        let warnings = ["Rows are missing. Read them again.", "A guess."];
        let body = json!({
            "name": "my shop",
            "type": "source",
            "connector": {"state": "RUNNING"},
            "tasks": [{"id": 0, "state": "RUNNING", "warnings": warnings, "gap_warnings": 1}],
            "gaps": [gap],
        });
        let shown = status(&serde_json::from_value(body).expect("a status"), None);
        let expected = [
            "my shop (source): RUNNING",
            "  task 0: RUNNING",
            "    warning: A guess.",
            "  gap 1f: Rows are missing.",
            "    3 times, from LSN 2 to LSN 9",
            "    Read them again.",
            "    to repair it: headwater connectors repair 'my shop' 1f",
            "    to acknowledge it: headwater connectors acknowledge 'my shop' 1f",
        ];
        assert_eq!(Vec::from_iter(shown.lines()), expected);
    }

    #[test]
    fn a_status_shows_lag_causes_and_progress() {
        let tasks = json!([
            {
                "id": 0,
                "state": "FAILED",
                "worker_id": "a:1",
                "trace": "Outer\n\tat Frame\nCaused by: Inner\u{1b}"
            },
            {
                "id": 1,
                "state": "RUNNING",
                "worker_id": "a:1",
                "progress": {"description": "snapshot", "done": 25, "total": 100}
            },
        ]);
        let body =
            json!({"name": "c", "type": "sink", "connector": {"state": "RUNNING"}, "tasks": tasks});
        let shown = status(&serde_json::from_value(body).expect("a status"), Some(7));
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
