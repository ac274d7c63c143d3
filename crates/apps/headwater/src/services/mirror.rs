//! Runs the mirroring connectors in a dedicated Connect worker, and reports their progress.

use std::collections::BTreeMap;
use std::io::Write as _;
use std::time::{Duration, Instant};

use headwater_client::config::Properties;
use headwater_connector_mirror::migration::{self, GroupState, Monitor, Progress, Request, Status};
use headwater_operations::Observer as _;
use serde_json::json;

use crate::failure::Failure;
use crate::terminal::{self, OutputFormat};

/// The minimum interval between two mirroring progress reports that differ only in their counts.
pub(super) const REPORT_INTERVAL: Duration = Duration::from_secs(5);
/// `--until-ready` fails after this many consecutive status checks that report a problem needing
/// user action. One check is not enough, because it is not an atomic snapshot.
const MAX_BLOCKED_CHECKS: usize = 6;

/// Mirrors a cluster until a signal or a failure, or with `until_ready` until consumers can switch
/// to the target cluster. `source` and `target` are client properties. Returns whether consumers
/// could switch at the end.
pub fn run_mirror(
    source: Properties,
    target: Properties,
    settings: Properties,
    format: OutputFormat,
    until_ready: bool,
    wait_for_sinks: bool,
    accept_differences: bool,
) -> Result<bool, Failure> {
    let request = Request { source, target, settings };
    let ignores_running_sinks = until_ready && !wait_for_sinks && !request.selects_sink_groups();
    let connectors =
        headwater_client::run(async |_| request.connectors().await.map_err(Failure::of))?;

    let mut reporter = Reporter { format, last: None };
    let mut blocked = None;
    let monitor = async |worker: headwater_connect::EmbeddedWorker| {
        let mut blocked_checks = 0;
        let watch = Monitor::watch_status(
            &connectors[0],
            async || worker.offsets(&connectors[0]).await,
            |outcome| match outcome {
                Ok(mut status) => {
                    if accept_differences {
                        status.accept_differences();
                    }
                    if ignores_running_sinks {
                        status.ignore_running_sinks();
                    }

                    reporter.report(&status);
                    blocked_checks = if status.is_blocked() { blocked_checks + 1 } else { 0 };
                    !(until_ready && (status.can_switch() || blocked_checks == MAX_BLOCKED_CHECKS))
                }
                Err(outage) => {
                    tracing::warn!(cause = %outage, "cannot compare the clusters; retrying");
                    true
                }
            },
        );
        watch.await?;
        blocked = reporter.last.take_if(|(_, status)| status.is_blocked());
        Ok(())
    };

    let outcome = headwater_connect::run_connectors(
        headwater_connector_table::CONNECTORS,
        request.target.clone(),
        &connectors,
        monitor,
    );

    if let Some((_, status)) = blocked {
        return Err(Failure(refusal(&status)));
    }
    outcome.map_err(Failure::of)?;
    Ok(reporter.last.is_some_and(|(_, status)| status.can_switch()))
}

fn refusal(status: &Status) -> String {
    let mut lines = vec!["Consumers cannot switch."];
    lines.extend(status.failures.iter().chain(&status.differences).map(String::as_str));
    if status.failures.is_empty() {
        lines.push("To switch anyway, add --accept-differences.");
    }
    lines.join("\n")
}

/// Runs the final steps of a migration: compares the clusters (`--verify`) and, unless that fails,
/// applies the topic settings to the target cluster (`--apply-settings`).
pub fn finish_mirror(
    source: Properties,
    target: Properties,
    settings: Properties,
    format: OutputFormat,
    verify: bool,
    apply_settings: bool,
) -> Result<(), Failure> {
    let request = Request { source, target, settings };
    headwater_client::run(async |_| {
        let [connector, _] = request.connectors().await.map_err(Failure::of)?;
        if verify {
            let outcome = migration::verify(&connector).await.map_err(Failure::of)?;
            print_outcome("records", &outcome.results, &outcome.failures, format)?;
        }
        if apply_settings {
            let outcome = migration::apply_settings(&connector).await.map_err(Failure::of)?;
            print_outcome("settings", &outcome.results, &outcome.failures, format)?;
        }
        Ok(())
    })
}

pub(super) fn print_outcome(
    subject: &str,
    results: &[String],
    failures: &[String],
    format: OutputFormat,
) -> Result<(), Failure> {
    let mut output = terminal::Reporter::new(format);
    results.iter().for_each(|result| output.say(result));
    if format == OutputFormat::Json {
        output.json(&json!({"compared": subject, "results": results, "failures": failures}));
    }
    if !failures.is_empty() {
        return Err(Failure(format!(
            "The {subject} of the clusters differ.\n{}",
            failures.join("\n")
        )));
    }
    output.say(&format!("The target has the {subject} of the source."));
    Ok(())
}

struct Reporter {
    format: OutputFormat,
    last: Option<(Instant, Status)>,
}

impl Reporter {
    fn report(&mut self, status: &Status) {
        let is_due = self.last.as_ref().is_none_or(|(time, last)| {
            let mut recounted = last.clone();
            recounted.progress.total = status.progress.total;
            recounted.progress.lag = status.progress.lag;
            recounted != *status || (last != status && time.elapsed() >= REPORT_INTERVAL)
        });
        if !is_due {
            return;
        }
        let last = self.last.take().map(|(_, last)| last).unwrap_or_default();
        let report = match self.format {
            OutputFormat::Json => as_json(status),
            OutputFormat::Text => as_text(status, &last),
        };
        // Ignore write errors, so that mirroring continues if standard output is closed.
        let _ = writeln!(std::io::stdout(), "{report}");
        self.last = Some((Instant::now(), status.clone()));
    }
}

fn as_json(status: &Status) -> String {
    let Status { progress, failures, differences, notes, omitted_groups, .. } = status;
    let name = |state: &GroupState| match state {
        GroupState::Active => "active",
        GroupState::Waiting => "waiting",
        GroupState::Ready => "ready",
        GroupState::Switched => "switched",
    };
    let groups =
        BTreeMap::from_iter(progress.groups.iter().map(|(group, state)| (group, name(state))));
    let Progress { topics, partitions, total, lag, is_caught_up, .. } = progress;
    json!({
        "topics": topics, "partitions": partitions, "total": total, "lag": lag, "caught_up": is_caught_up,
        "groups": groups, "can_switch": status.can_switch(),
        "failures": failures, "differences": differences, "notes": notes, "omitted_groups": omitted_groups,
    })
    .to_string()
}

pub(super) fn counts(topics: usize, partitions: usize, total: i64, lag: i64) -> String {
    match topics {
        0 => "No topic of the source matches. Waiting for one.".to_owned(),
        _ => format!(
            "Topics: {topics}, partitions: {partitions}, mirrored: {} of {total}, lag: {lag}",
            total - lag
        ),
    }
}

/// Formats the mirror's progress counts, and one line for each status change since the `last`
/// report.
fn as_text(status: &Status, last: &Status) -> String {
    let progress = &status.progress;
    let mut lines =
        vec![counts(progress.topics, progress.partitions, progress.total, progress.lag)];

    lines.extend(status.notes.difference(&last.notes).map(|note| format!("Note: {note}")));
    let omitted =
        Vec::from_iter(status.omitted_groups.difference(&last.omitted_groups).map(String::as_str));
    if !omitted.is_empty() {
        lines.push(format!("Note: These groups are not mirrored: {}.", omitted.join(", ")));
    }
    let problems = status
        .failures
        .difference(&last.failures)
        .chain(status.differences.difference(&last.differences));
    lines.extend(problems.map(|problem| format!("Warning: {problem}")));

    for (group, state) in progress
        .groups
        .iter()
        .filter(|(group, state)| last.progress.groups.get(*group) != Some(state))
    {
        lines.push(match state {
            GroupState::Active => {
                format!(
                    "Group {group} has members in the source. Stop them when you want it to switch."
                )
            }
            GroupState::Waiting => continue,
            GroupState::Ready => format!("Group {group} can switch."),
            GroupState::Switched => format!("Group {group} has switched."),
        });
    }

    if status.can_switch() && !last.can_switch() {
        let groups = if progress.running_sinks().next().is_some() {
            "the mirrored groups, except those of running sink connectors"
        } else if status.omitted_groups.is_empty() {
            "every group"
        } else {
            "the mirrored groups"
        };
        lines.push(format!(
            "Consumers can switch: the target has caught up, and it has the offsets of {groups}."
        ));
    }
    lines.join("\n")
}
