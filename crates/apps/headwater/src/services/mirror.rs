//! The mirror's connectors in a worker of their own, and the reports of their progress.

use std::collections::BTreeMap;
use std::io::Write as _;
use std::time::{Duration, Instant};

use headwater_client::config::Properties;
use headwater_connector_mirror::migration::{GroupState, Monitor, Progress, Request};
use serde_json::json;

use crate::failure::Failure;
use crate::terminal::OutputFormat;

/// The least time between two reports in which only the counts differ.
const REPORT_INTERVAL: Duration = Duration::from_secs(5);

/// Runs until a signal or a failure, or with `until_ready` until consumers can switch. `source` and `target` are client properties.
pub fn run_mirror(
    source: Properties,
    target: Properties,
    settings: Properties,
    format: OutputFormat,
    until_ready: bool,
) -> Result<(), Failure> {
    let request = Request { source, target, settings };
    let connectors = headwater_client::run(async |_| {
        request.connectors().await.map_err(|error| Failure(error.to_string()))
    })?;
    let mut reporter = Reporter { format, last: None };
    let monitor = async |worker: headwater_connect::EmbeddedWorker| {
        let watch = Monitor::watch(
            &connectors[0],
            async || worker.offsets(&connectors[0]).await,
            |outcome| match outcome {
                Ok(progress) => {
                    reporter.report(&progress);
                    !(until_ready && progress.can_switch())
                }
                Err(outage) => {
                    tracing::warn!(cause = %outage, "cannot compare the clusters; retrying");
                    true
                }
            },
        );
        watch.await.map_err(|error| error.to_string())
    };
    headwater_connect::run_connectors(
        headwater_connector_table::CONNECTORS,
        request.target.clone(),
        &connectors,
        monitor,
    )
    .map_err(Failure)
}

struct Reporter {
    format: OutputFormat,
    last: Option<(Instant, Progress)>,
}

impl Reporter {
    fn report(&mut self, progress: &Progress) {
        let last = self.last.as_ref().map(|(_, last)| last);
        let is_news = last.is_none_or(|last| {
            last.groups != progress.groups
                || last.is_caught_up != progress.is_caught_up
                || last.topics != progress.topics
        });
        let is_due = self
            .last
            .as_ref()
            .is_some_and(|(time, last)| last != progress && time.elapsed() >= REPORT_INTERVAL);
        if !is_news && !is_due {
            return;
        }
        let report = match self.format {
            OutputFormat::Json => as_json(progress),
            OutputFormat::Text => as_text(progress, last),
        };
        // The mirror continues if its output is closed.
        let _ = writeln!(std::io::stdout(), "{report}");
        self.last = Some((Instant::now(), progress.clone()));
    }
}

fn as_json(progress: &Progress) -> String {
    let name = |state: &GroupState| match state {
        GroupState::Active => "active",
        GroupState::Waiting => "waiting",
        GroupState::Ready => "ready",
        GroupState::Switched => "switched",
    };
    let groups = BTreeMap::from_iter(progress.groups.iter().map(|(group, state)| (group, name(state))));
    let Progress { topics, partitions, total, lag, is_caught_up, .. } = progress;
    json!({"topics": topics, "partitions": partitions, "total": total, "lag": lag, "caught_up": is_caught_up, "groups": groups, "can_switch": progress.can_switch()}).to_string()
}

/// The counts, and a line for each change since `last`.
fn as_text(progress: &Progress, last: Option<&Progress>) -> String {
    let Progress { topics, partitions, total, lag, .. } = progress;
    let mut lines = vec![match topics {
        0 => "No topic of the source matches. Waiting for one.".to_owned(),
        _ => format!(
            "Topics: {topics}, partitions: {partitions}, mirrored: {} of {total}, lag: {lag}",
            total - lag
        ),
    }];
    for (group, state) in progress
        .groups
        .iter()
        .filter(|(group, state)| last.and_then(|it| it.groups.get(*group)) != Some(state))
    {
        lines.push(match state {
            GroupState::Active => {
                format!("Group {group} has members in the source. Stop them when you want it to switch.")
            }
            GroupState::Waiting => continue,
            GroupState::Ready => format!("Group {group} can switch."),
            GroupState::Switched => format!("Group {group} has switched."),
        });
    }
    if progress.can_switch() && !last.is_some_and(Progress::can_switch) {
        lines.push(
            "Consumers can switch: the target has caught up, and it has the offsets of every group."
                .to_owned(),
        );
    }
    lines.join("\n")
}
